"""Call the core on rows that name user policies, after looking up the classes of those policies."""

from __future__ import annotations

import contextlib
import functools
import re
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeAlias

import numpy as np

from distlab import _core
from distlab._base import draws, policy_text, repeatable
from distlab._base.checks import warn
from distlab._base.late import public
from distlab._base.node_classes import find_node_classes
from distlab._base.node_error import NodeError
from distlab._base.notices import about_own_code
from distlab._policies import class_lookup, interrupt
from distlab._policies.adapter import Adapter
from distlab._policies.reading import NODE

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._base.descriptors import Field
    from distlab._policies.reading import PolicyClass

Classes: TypeAlias = "list[tuple[str, PolicyClass]]"  # pairs of "Name@digest" from the rows and the class


class Described(Protocol):
    """The attributes of a model that this module needs."""

    @property
    def name(self) -> str: ...
    @property
    def fields(self) -> Iterable[Field]: ...


def _used_policy_texts(model: Described, rows: np.ndarray, pool: Sequence[np.ndarray]) -> list[str]:
    """Return the texts of the policies in `pool`, except those that only other rows of the sweep use."""
    columns = [rows[field.name] for field in model.fields if field.decision]
    columns += [t[name] for t in pool for name in t.dtype.names or () if t.dtype[name] == np.int32]
    codes = {code for column in columns for code in column[column >= policy_text.OWN].tolist()}
    return [
        text
        for code, table in enumerate(pool, policy_text.OWN)
        for text in policy_text.in_pool([table])
        if code in codes or text != policy_text.stored(code, pool)
        if text != policy_text.without_digests(text)
    ]


def _find_class_of_nodes(parts: policy_text.Parts) -> PolicyClass:
    if node_class := class_lookup.peek(parts.name, parts.digest, NODE):
        return node_class
    if parts.name.endswith("_cluster"):
        raise class_lookup.UnknownPolicy(
            f"the cluster of {parts.name.removesuffix('_cluster')} is not known here. Results store only "
            "its name: make it again, and call dl.setup(cluster)"
        )
    raise class_lookup.UnknownPolicy(
        f"the class {parts.name} is not known here. Results store only its name: define or import it, and "
        f"call dl.setup({parts.name})"
    )


def classes_of(model: Described, rows: np.ndarray, pool: Sequence[np.ndarray]) -> Classes:
    """The classes that these rows need, with a warning for each that has changed."""
    classes: Classes = []
    node_classes = find_node_classes(pool)
    for key, text in {text.partition("(")[0]: text for text in _used_policy_texts(model, rows, pool)}.items():
        parts = policy_text.parse(text)
        if text in node_classes:
            candidates = [_find_class_of_nodes(parts)]
        else:
            candidates = class_lookup.candidates(parts.name, parts.digest, given=parts.arguments)
        class_lookup.warn_if_changed(candidates[0], parts.digest)
        classes += [(key, policy) for policy in candidates]
    return classes


def in_python(classes: Classes) -> list[PolicyClass]:
    """Return the classes written in Python. They hold the GIL, so their rows run on one thread."""
    return list({id(policy.code): policy for _, policy in classes if not policy.compiled}.values())


def _list_unset_arguments(pool: Sequence[np.ndarray]) -> set[str]:
    """Return the names of the arguments of policies that are None."""
    return {name for text in policy_text.in_pool(pool) for name in re.findall(r"\b(\w+)=none\b", text)}


def call(
    function: Callable[..., JsonObject],
    model: Described,
    rows: np.ndarray,
    keys: np.ndarray | int,
    classes: Classes | None = None,
    **options: Any,
) -> JsonObject:
    """Call `_core.sweep` or `_core.enumerate` with these classes, or with those that the rows name."""
    classes = classes_of(model, rows, options["pool"]) if classes is None else classes
    errors: list[BaseException] = []
    policies = [(key, policy) for key, policy in classes if not policy.is_node_class]
    adapters = {policy: Adapter(policy, errors) for _, policy in policies if not policy.compiled}
    options["policies"] = [
        (key, policy.code()) if policy.compiled else adapters[policy].for_core(key)
        for key, policy in policies
    ]
    if node_classes := {key: node_class for key, node_class in classes if node_class.is_node_class}:
        options["policies"] += map(
            public("Cluster")._design_adapter(node_classes, errors).for_core, node_classes
        )
    work = functools.partial(function, model.name, rows, keys, **options)
    if not (python_classes := in_python(classes)):
        return work()
    look = interrupt.look_at(options.get("token"), model.name)
    subjects = [
        repeatable.Subject(policy.name, policy.code, policy.is_node_class, policy.shared)
        for policy in python_classes
    ]
    isolation = public("Cluster")._isolated() if node_classes else contextlib.nullcontext()
    try:
        with draws.of_run(), repeatable.watching(subjects, _list_unset_arguments(options["pool"])), isolation:
            result = interrupt.run(work, look)
    except _core.PolicyError as error:
        cause = errors.pop() if errors else None
        if isinstance(cause, NodeError):
            vars(cause).update(vars(error))  # copy the attributes that identify the failed row
            raise cause from None
        raise error from cause
    for policy_class, adapter in adapters.items():
        if mistake := adapter.replaced_method():
            warn(about_own_code(policy_class.name, f"{policy_class.name}: {mistake}"))
    return result

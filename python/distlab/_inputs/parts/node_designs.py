"""A class of nodes or a cluster as a design of the test bed, or as a service of a graph.

Its text is a setup of the model nodes.cluster, in which the class is written like a policy:
``nodes.cluster(node_class=Chain@3f2a9c01(batch=8))``. So sweeps, checkpoints and files handle it with the
code for policies. What a cluster has beyond text, such as its invariants, is named in the same way.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base import policy_text
from distlab._base.checks import naming, short, suggestion, warn
from distlab._base.descriptors import Field, describe
from distlab._base.late import public
from distlab._base.node_classes import INTERNAL, YIELDING
from distlab._base.notices import about_own_code
from distlab._policies import arguments, class_lookup, reading
from distlab._policies.nodes import describe_class, read_class
from distlab._policies.reading import NODE

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster


def make_text(given: object) -> str:
    """Return the text of a design, given one node class or a list with the class of each machine."""
    class_per_machine = given if isinstance(given, list | tuple) else [given]
    classes = {code: reading.remember(read_class(code)) for code in dict.fromkeys(class_per_machine)}
    heads = [f"{classes[code].key}()" for code in class_per_machine]
    class_list = f", node_classes={'|'.join(heads)}" if class_per_machine is given else ""
    return f"{_core.HOSTED}(node_class={heads[0]}{class_list})"


def convert_cluster(cluster: Cluster) -> tuple[str, dict[str, Any]]:
    """Return the text of a cluster's code and own parameters, and its built-in settings."""
    if cluster.workload not in (None, "lin-kv"):
        raise ValueError(
            f"the test bed and a graph send the requests of lin-kv, not those of {short(cluster.workload)}; "
            "use cluster.run()"
        )
    if names := ", ".join([*cluster.options, *cluster.promises]):
        raise ValueError(
            f"the test bed and a graph have their own load and faults, and no phase without faults: leave "
            f"{names} out of the cluster"
        )
    are_alike = len(set(map(id, cluster.nodes))) == 1
    text = make_text(cluster.nodes[0] if are_alike else cluster.nodes)
    written = {name: value for name, value in cluster.params.items() if _has_text(value)}
    others = {name: value for name, value in cluster.params.items() if name not in written}
    if cluster.invariants or others:
        members = {"__module__": "__main__", "INVARIANTS": cluster.invariants, "PARAMS": others}
        extras = describe_class(type(f"{cluster.nodes[0].__name__}_cluster", (), members), {})
        text = f"{text[:-1]}, node_extras={reading.remember(extras).key}())"
    return with_own_parameters(text, written), cluster.settings | {"nodes": len(cluster.nodes)}


def _has_text(value: object) -> bool:
    """Whether a value is the same after it has been written as text. A list would become a tuple."""
    with suppress(TypeError):
        return repr(policy_text.plain(value)) == repr(value)
    return False


def _find_node(text: str) -> slice:
    """Return the slice of a design's text with the node class, such as "Chain@3f2a9c01(batch=8)"."""
    head = re.search(r"\bnode_class=(\w+@\w+)\(", text)
    if head is None:
        raise ValueError(f"expected dl.setup(MyNode, ...) for a class of nodes, got {short(text)}")
    return slice(head.start(1), policy_text.closing(text, head.end(1)))


def _parts_of(text: str) -> policy_text.Parts:
    return policy_text.parse(text[_find_node(text)])


@cache
def _list_parameters(model: str) -> list[str]:
    return [field.name for field in describe(model).params]


def _list_classes(text: str) -> list[Any]:
    """Return the node classes that a design names, omitting those that are not defined in this process."""
    heads = map(policy_text.parse, dict.fromkeys(policy_text.in_text(text)))
    candidates = (class_lookup.peek(head.name, head.digest, NODE) for head in heads)
    return [node_class.code for node_class in candidates if node_class is not None]


def _list_read_names(text: str) -> Collection[str]:
    """Return the names that a design's nodes and invariants may read from ``self.params``."""
    classes = _list_classes(text)
    code = [*classes, *(check for kind in classes for check in getattr(kind, "INVARIANTS", ()))]
    mentioned = public("Cluster")._mentioned(code) - {*YIELDING}
    return {*mentioned, *public("Cluster")._list_reads(code), *_parts_of(text).arguments}


def _is_built_in(name: str, read_names: Collection[str]) -> bool:
    """Whether a name is a parameter of nodes.cluster, and not one for nodes that read `read_names`."""
    return (
        name in _list_parameters(_core.HOSTED)
        and name not in INTERNAL
        and not (name in YIELDING and name in read_names)
    )


def is_own_parameter(text: str, name: str) -> bool:
    """Return whether the nodes of a design get this parameter in ``self.params``."""
    read_names = _list_read_names(text)
    return name in read_names and not _is_built_in(name, read_names)


def with_own_parameters(text: str, values: Mapping[str, object]) -> str:
    """Return a design whose nodes also have these values in ``self.params``."""
    parts = _parts_of(text)
    for name, value in values.items():
        with naming(f"{parts.name}: {name}"):
            parts.arguments[name] = policy_text.plain(value)
    return _with_parts(text, parts)


def without_own_parameter(text: str, name: str) -> str:
    """Return a design whose nodes do not have this value in ``self.params``."""
    parts = _parts_of(text)
    parts.arguments.pop(name, None)
    return _with_parts(text, parts)


def _with_parts(text: str, parts: policy_text.Parts) -> str:
    values = sorted(parts.arguments.items())
    assignments = (f"{name}={policy_text.format_value(value, typed=True)}" for name, value in values)
    node = f"{parts.name}@{parts.digest}({', '.join(assignments)})"
    place = _find_node(text)
    return text[: place.start] + node + text[place.stop :]


def take_own_parameters(text: str, values: Mapping[str, object]) -> tuple[str, dict[str, Any]]:
    """Return (design with the nodes' parameters added, remaining keywords of ``dl.setup``)."""
    read_names = _list_read_names(text)
    built_in = {
        name: value for name, value in values.items() if _is_built_in(name.partition(".")[0], read_names)
    }
    node_values = {name: value for name, value in values.items() if name not in built_in}
    for name in node_values:
        if not name.isidentifier() or name == "get" or name.startswith("_"):
            raise ValueError(f"a parameter of nodes cannot be called {name!r}")
        if name not in read_names and name in _list_parameters("lab.testbed"):
            raise _core.UnknownNameError(
                f"no node reads self.params.{name}; give {name} to the test bed or the graph instead"
            )
        if name not in read_names:
            hint = suggestion(name, [*read_names, *_list_parameters(_core.HOSTED)])
            warn(
                about_own_code(name, f"{name} has no effect, because no node reads self.params.{name}{hint}")
            )
    return with_own_parameters(text, node_values), built_in


def describe_parameter(setting: str, texts: Sequence[str]) -> Field | None:
    """Describe a setting such as "model.batch" if the nodes of any of these designs read it."""
    name = setting.rpartition(".")[2]
    owners = [_parts_of(text) for text in texts if is_own_parameter(text, name)]
    if not owners:
        return None
    values = [(owner.name, owner.arguments.get(name)) for owner in owners]
    example_value = next((value for _, value in values if arguments.is_number(value)), None)
    field = arguments.described(
        name, [(owner, arguments.Kind(example_value), value) for owner, value in values]
    )
    field["keeps_text"] = True
    return field


def refuse_parameter(name: str, texts: Sequence[str]) -> None:
    """Raise an error with a hint if `name` is a parameter of these designs, not of the test bed itself."""
    for text in texts:
        if is_own_parameter(text, name) or _is_built_in(name, _list_read_names(text)):
            node = _parts_of(text).name
            raise _core.UnknownNameError(
                f"{name} is a parameter of the design {node}, not of the test bed; write "
                f'model=dl.setup({node}, {name}=...), or **{{"model.{name}": [...]}} for an axis'
            )


def split_label(text: str) -> tuple[str, list[str]]:
    """Return the name of a design's class, or those of its classes, and the parameters for its nodes."""
    parts = _parts_of(text)
    names = re.findall(r"(?:\bnode_classes=|\|)(\w+)@", text)
    assignments = [
        f"{key}={policy_text.format_value(v, escaped=False, typed=True)}"
        for key, v in parts.arguments.items()
    ]
    counts = ", ".join(f"{names.count(name)} × {name}" for name in dict.fromkeys(names))
    return counts or parts.name, assignments

"""Find the class that a stored policy names. Nothing that a file names is ever imported.

The candidates are classes that this session has used, that its main program or notebook defines, and the
examples in `distlab.policies`. A class with the stored digest is preferred, then the latest class with the
same name. An example is never used if its digest differs, because the stored policy may be an edited copy.
"""

from __future__ import annotations

import importlib
import importlib.util
import sys
import types
from collections.abc import Collection, Iterator

from distlab._base import notices
from distlab._base.checks import suggestion, warn
from distlab._base.libraries import in_library
from distlab._base.node_classes import is_node_class
from distlab._base.notices import about_own_code
from distlab._base.once import once
from distlab._base.policy_text import source_digest
from distlab._base.reachable_code import Reach
from distlab._policies import reading, signatures
from distlab._policies.decisions import decisions
from distlab._policies.nodes import read_class
from distlab._policies.reading import NODE, PolicyClass
from distlab._policies.signatures import Code

EXAMPLES = "distlab.policies"
_offered: dict[str, list[Code]] = {}


class UnknownPolicy(ValueError):
    """This session has no class with the name of a stored policy."""


def offer(code: Code) -> None:
    """Register a class or function for lookup by name, before it is known which decision it makes."""
    name = signatures.name_of(code)
    _offered[name] = [code, *(other for other in _offered.get(name, ()) if other is not code)]


def _defined(name: str) -> Iterator[Code]:
    """Yield the user's classes and functions with this name, except functions imported from a library."""
    main = dict(getattr(sys.modules.get("__main__"), "__dict__", {}))
    # Try the variable of that name first. Other variables, such as IPython's `_`, may hold old versions.
    for value in (main.pop(name, None), *main.values()):
        if issubclass(type(value), type | types.FunctionType) and signatures.name_of(value) == name:
            decides = isinstance(value, type) and (signatures.decisions_of(value) or is_node_class(value))
            if decides or not in_library(value.__module__):
                yield value
    yield from _offered.get(name, ())


def _examples(name: str, decision: str) -> list[Code]:
    path = f"{EXAMPLES}.{decision}"
    value = vars(importlib.import_module(path)).get(name) if importlib.util.find_spec(path) else None
    return [value] if callable(value) and value.__module__ == path else []


def _read_for_decisions(
    code: Code, among: list[str], given: Collection[str], errors: list[Exception]
) -> list[PolicyClass]:
    """Read `code` as a policy for each decision in `among` that it fits. Append failures to `errors`."""
    if is_node_class(code):
        return [read_class(code)] if NODE in among else []
    among = [decision for decision in among if decision != NODE]
    likely = (
        [possible for possible in signatures.decisions_of(code) if possible in among]
        if isinstance(code, type)
        else []
    )
    policies = []
    for decision in likely or among:
        try:
            with notices.recording(silent=True):
                policies.append(reading.checked(code, decision, given))
        except (TypeError, ValueError) as error:
            errors.append(error)
    return policies


def candidates(
    name: str, digest: str | None, decision: str | None = None, given: Collection[str] = ()
) -> list[PolicyClass]:
    """Return the best class with this name for `decision`, or for each decision if that is None."""
    among = [decision] if decision else [*decisions(), NODE]
    used = [policy for policy in list(reading.USED.get(name, {}).values())[::-1] if policy.decision in among]
    if matching := [policy for policy in used if source_digest(policy.digest) == source_digest(digest)]:
        return matching
    errors: list[Exception] = []
    candidates = [
        policy for code in _defined(name) for policy in _read_for_decisions(code, among, given, errors)
    ] + used
    examples = [
        policy
        for possible in among
        for code in _examples(name, possible)
        for policy in _read_for_decisions(code, [possible], given, [])
    ]
    if matching := [policy for policy in candidates + examples if had_source(policy, digest)]:
        return [reading.remember(policy) for policy in matching]
    if name != "lambda" and (candidates := candidates or ([] if errors or digest else examples)):
        latest = {policy.decision: policy for policy in reversed(candidates)}
        return [policy for policy in candidates if latest[policy.decision] is policy]
    if errors and name != "lambda":
        raise UnknownPolicy(f"{name} cannot be used as a policy: {errors[0]}")
    if name == "lambda":
        raise UnknownPolicy("the policy is a lambda that this session lacks; pass the same one to dl.policy")
    hint = suggestion(name, {*reading.USED, *_offered} - {name}) or "."
    raise UnknownPolicy(
        f"the policy {name} is not known here{hint} Results store only its name: define or import it, "
        f"and call dl.policy({name}); on the command line, add --policy FILE"
    )


def had_source(policy: PolicyClass, digest: str | None) -> bool:
    """Return whether the class had the source digest `digest` at the time when it was read."""
    return source_digest(policy.digest) == source_digest(digest)


def find_present_digest(policy: PolicyClass) -> str:
    """Return the class's digest, recomputed from the current values of the globals that it uses."""
    return policy.digest if policy.compiled else once(Reach, policy.code).digest


def is_unchanged(policy: PolicyClass, digest: str) -> bool:
    """Return whether `digest` matches the class as it is now. It may omit the library versions."""
    present = find_present_digest(policy)
    return digest in (present, source_digest(present))


def _describe_change(policy: PolicyClass, digest: str) -> str:
    """What has changed since a class had this digest, as the subject of a sentence."""
    now = policy if policy.compiled else once(Reach, policy.code)
    if source_digest(now.digest) == source_digest(digest):
        return f"the version of a library that {policy.name} uses"
    changed = [name for name, part in now.parts.items() if policy.parts.get(name) != part]
    return f"{', '.join(changed)}, which {policy.name} uses," if changed else f"the source of {policy.name}"


def warn_if_changed(policy: PolicyClass, digest: str | None) -> None:
    """Warn if the class, or a value that it uses, has changed since `digest` was computed."""
    if digest and not is_unchanged(policy, digest):
        what = _describe_change(policy, digest)
        sentence = (
            f"{what} has changed since these settings were made; results can differ from the earlier ones"
        )
        warn(about_own_code(policy.name, sentence))


def peek(name: str, digest: str | None, decision: str | None) -> PolicyClass | None:
    """The class that `find` returns, without a warning; None if there is none."""
    try:
        return candidates(name, digest, decision)[0]
    except UnknownPolicy:
        return None


def find(name: str, digest: str | None, decision: str | None) -> PolicyClass:
    """Return the class with this name. Warn if its digest differs from `digest`."""
    policy = candidates(name, digest, decision)[0]
    warn_if_changed(policy, digest)
    if digest or policy.compiled:
        return policy
    return reading.read(policy.code, policy.decision, policy.arguments)

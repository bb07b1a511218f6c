"""Read a user's class or function as a policy for one decision, and check it before anything runs."""

from __future__ import annotations

import dataclasses
import functools
import inspect
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from inspect import Parameter
from typing import Any, NamedTuple

from distlab._base import policy_text
from distlab._base.aliases import JsonObject
from distlab._base.checks import nearest, short, suggestion
from distlab._base.once import once
from distlab._base.reachable_code import Reach
from distlab._base.stand_in import beside_code
from distlab._base.user_signature import signature_of
from distlab._policies import signatures
from distlab._policies.decisions import EVERYWHERE, Method, decisions
from distlab._policies.signatures import VARIADIC, Code, name_of

REQUIRED = Parameter.empty
# The `decision` of a node class on the test bed, which is no real decision; see node_designs.py.
NODE = "node"
COUNTERS_MAX, COUNTER_BYTES_MAX = 64, 39


class Argument(NamedTuple):
    """A policy's argument, with its unconverted default. For a policy in C, `field` is its descriptor."""

    name: str
    default: object
    unit: str | None = None
    annotation: object = Parameter.empty
    field: JsonObject | None = None


@dataclass(frozen=True, eq=False)
class PolicyClass:
    """A checked policy. `code` is its class or function or, in C, a callable that returns its address."""

    name: str
    digest: str
    decision: str
    code: Code
    arguments: dict[str, Argument]
    counters: tuple[str, ...]
    counter_units: dict[str, str]
    doc: str = ""
    compiled: bool = False
    parameters: dict[int, list[Parameter]] = field(default_factory=dict)  # by the number of the method
    parts: dict[str, str] = field(default_factory=dict)  # see Reach
    shared: frozenset[str] = frozenset()

    @property
    def key(self) -> str:
        """The name and digest, with which the policy's stored text begins."""
        return f"{self.name}@{self.digest}"

    @property
    def is_node_class(self) -> bool:
        """Whether it is a class of nodes on the test bed, which makes no decision of a model."""
        return self.decision == NODE


# The classes used in this session, as {name: {(digest, decision): class}}, the latest last.
USED: dict[str, dict[tuple[str, str], PolicyClass]] = {}


def remember(policy: PolicyClass) -> PolicyClass:
    """Add a class to USED, so that results that name it can be replayed in this session."""
    versions = USED.setdefault(policy.name, {})
    versions.pop((policy.digest, policy.decision), None)
    versions[policy.digest, policy.decision] = policy
    return policy


def is_policy(value: object) -> bool:
    """Whether a value is meant as a policy: a class, a function, or an object with a decision's method."""
    if callable(value) or isinstance(value, PolicyClass):
        return True
    is_data = type(value).__module__.partition(".")[0] in ("builtins", "numpy", "pandas", "xarray")
    return not is_data and bool(signatures.decisions_of(type(value)))


@beside_code
def split(value: Any) -> tuple[Code | PolicyClass, dict[str, object]]:
    """Return the class or function behind a partial or an instance, and the arguments that it was given."""
    if isinstance(value, functools.partial):
        code, given = split(value.func)
        positional = signature_of(value.func).bind_partial(*value.args).arguments
        return code, given | positional | value.keywords
    if isinstance(value, type | PolicyClass) or inspect.isroutine(value) or hasattr(value, "__wrapped__"):
        return value, {}
    kind = type(value)
    given = {}
    for name in arguments_of(kind):
        for attribute in (f"_{name}", name):
            if _is_plain(attribute_value := getattr(value, attribute, REQUIRED)):
                given[name] = attribute_value
    try:
        is_reproduced = Reach(kind(**given)).digest == Reach(value).digest
    except Exception:  # noqa: BLE001 - the constructor is the user's
        is_reproduced = False
    if not is_reproduced:
        raise TypeError(
            f"each run makes its own {kind.__name__}, but the arguments of this one cannot be told from its "
            f"attributes; pass the class, or dl.policy({kind.__name__}, name=value)"
        )
    return kind, given


def _is_plain(value: object) -> bool:
    try:
        policy_text.plain(value)
    except TypeError:
        return False
    return True


def _units(code: Code) -> Mapping[str, str]:
    units = getattr(code, "units", {})
    if not (isinstance(units, Mapping) and all(isinstance(unit, str) for unit in units.values())):
        raise TypeError(f"{name_of(code)}.units: expected a dict such as {{'wait': 's'}}, got {short(units)}")
    return units


def arguments_of(code: Code | PolicyClass, decision: str | None = None) -> dict[str, Argument]:
    """Return a policy's settable arguments by name.

    A parameter whose default cannot be written as text, such as a function, is not settable.
    """
    if isinstance(code, PolicyClass):
        return code.arguments
    if isinstance(code, type):
        possible = [decision] if decision else signatures.decisions_of(code)
        parameters = signatures.of_constructor(code)
        inputs = {name for candidate in possible for name in decisions()[candidate][0].inputs}
        inputs -= {p.name for p in parameters if p.default is not REQUIRED}
        if dataclasses.is_dataclass(code):
            inputs |= {"counters", *_counters(code)}
    else:
        parameters = signatures.of_function(code, name_of(code))
        inputs = {
            name
            for candidate in ([decision] if decision else decisions())
            for name in decisions()[candidate][1].inputs
        }
        inputs -= {p.name for p in parameters if p.default is not REQUIRED and decision is None}
    units = _units(code)
    return {
        p.name: Argument(p.name, p.default, units.get(p.name), p.annotation)
        for p in parameters
        if p.kind not in VARIADIC and p.name not in (*inputs, *EVERYWHERE)
        if p.default is REQUIRED or _is_plain(p.default)
    }


def _counters(code: Code) -> tuple[str, ...]:
    names = getattr(code, "counters", ())
    title = f"{name_of(code)}.counters"
    names = (names,) if isinstance(names, str) else names
    if not (isinstance(names, tuple | list) and all(isinstance(name, str) for name in names)):
        raise TypeError(f"{title}: expected names of attributes, such as ('denied',), got {short(names)}")
    if names and not isinstance(code, type):
        raise TypeError(f"{title}: only a class can have counters")
    for name in names:
        if not name.isidentifier() or name[0] == "_" or len(name.encode()) > COUNTER_BYTES_MAX:
            raise ValueError(
                f"{title}: expected a name of up to {COUNTER_BYTES_MAX} bytes that begins with a letter, "
                f"got {short(name)}"
            )
    if len(names) > COUNTERS_MAX:
        raise ValueError(f"{title}: a policy can have {COUNTERS_MAX} counters, not {len(names)}")
    return tuple(dict.fromkeys(names))


def _check_parameters(
    code: Code, methods: list[Method], given: Collection[str]
) -> dict[int, list[Parameter]]:
    """The checked parameters of each method that a policy defines."""
    name, is_class = name_of(code), isinstance(code, type)
    if isinstance(code, type):
        defined = signatures.attributes(code, methods)
        by_method = {
            k: signatures.of_method(code, attribute, methods[k].inputs) for k, attribute in defined.items()
        }
        by_method[0] = signatures.of_constructor(code)
    else:
        by_method = {0: [], 1: signatures.of_function(code, name)}
    for k, parameters in by_method.items():
        title = f"{name}.{methods[k].name if k else '__init__'}" if is_class else name
        takes_arguments = k == 0 or not is_class
        for p in parameters:
            if p.kind is p.VAR_POSITIONAL and parameters[-1].kind is not p.VAR_KEYWORD:
                raise signatures.unknown_input(title, f"*{p.name}", k, methods)
            if p.default is not REQUIRED or p.kind in VARIADIC or p.name in methods[k].inputs:
                continue
            if (takes_arguments and p.name in given) or (k == 0 and not nearest(p.name, methods[0].inputs)):
                continue
            advice = "; an argument of your own needs a default" if takes_arguments else ""
            raise signatures.unknown_input(title, p.name, k, methods, advice)
    return by_method


def read(code: Code | PolicyClass, decision: str, given: Collection[str] = ()) -> PolicyClass:
    """Check and remember a policy. `given` names the arguments that have a value, and need no default."""
    return remember(checked(code, decision, given))


@beside_code
def checked(code: Code | PolicyClass, decision: str, given: Collection[str] = ()) -> PolicyClass:
    """Check a policy without remembering it."""
    if isinstance(code, PolicyClass):
        if code.decision == decision:
            return code
        if code.compiled:
            raise TypeError(f"expected a policy for {decision}, but {code.name} is one for {code.decision}")
        code = code.code
    name = name_of(code)
    methods = decisions()[decision]
    counters = _counters(code)
    units = _units(code)
    reach = once(Reach, code)
    remembered = USED.get(name, {}).get((reach.digest, decision))
    if remembered is not None and remembered.code is code:
        return remembered
    if isinstance(code, type):
        signatures.check_class(code, decision, reach.read)
    elif needed := [m.name for m in methods[2:] if m.required]:
        raise TypeError(
            f"{name} is a function, but {decision} needs a class, with {' and '.join(needed)} too"
        )
    parameters = _check_parameters(code, methods, given)
    arguments = arguments_of(code, decision)
    for key in units if "units" in getattr(code, "__dict__", ()) else ():
        if key not in (named := [*arguments, *counters]):
            raise TypeError(f"{name}.units: {short(key)} is no argument or counter{suggestion(key, named)}")
    return PolicyClass(
        name,
        reach.digest,
        decision,
        code,
        arguments,
        counters,
        {key: units[key] for key in counters if key in units},
        inspect.cleandoc(code.__doc__ or ""),
        parameters=parameters,
        parts=reach.parts,
        shared=reach.shared,
    )

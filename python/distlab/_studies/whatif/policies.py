"""The user's policies in a what-if. A file only names them; it never runs code.

    [parameters]
    retry = "Bucket(size=10)"
    [variants.generous]
    db.retry.credit = 0.2

A variant can override a single argument, so arguments are merged into their policies only after that.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from distlab._base.checks import naming
from distlab._base.node_classes import is_node_class
from distlab._inputs import axis_values, params, phrase
from distlab._inputs.call import resolve
from distlab._inputs.model import Model
from distlab._inputs.parts import policy_places
from distlab._inputs.table import is_fault
from distlab._policies import arguments, parameters
from distlab._policies.value import Policy, is_policy, labels, of_setting
from distlab._studies.whatif import components
from distlab._studies.whatif.service_graph import Misplaced

if TYPE_CHECKING:
    from distlab._studies.whatif.base_file import Base

Settings = Mapping[str, Any]


def place_of(name: str) -> str:
    """The name of the setting whose policy an argument belongs to: "db.retry" for "db.retry.credit"."""
    return name.rpartition(".")[0]


def takes_policy(base: Base, name: str, settings: Settings) -> bool:
    """Whether `name` is a parameter that takes a policy, and not a service of that name, such as
    "balancer"."""
    if "." in name:
        inside = base.graph is not None and not components.is_of_preset(name.partition(".")[2])
        return inside and bool(parameters.called(name.rpartition(".")[2]))
    if name not in base.model.fields or not base.model.field(name).decision:
        return False
    called = re.findall(r"[\w-]+", str([value for key, value in settings.items() if key.endswith(".calls")]))
    return base.graph is None or name not in (*base.graph.names, *called)


def flat(base: Base, pairs: Iterable[tuple[str, Any]]) -> Iterator[tuple[str, Any]]:
    """Yield the settings, with a policy's TOML table of arguments expanded to dotted names."""
    for name, value in pairs:
        if isinstance(value, dict) and takes_policy(base, name, {}):
            yield from ((f"{name}.{key}", argument) for key, argument in value.items())
        else:
            yield name, value


def _policy_at(base: Base, place: str, settings: Settings) -> Policy | None:
    if base.graph:
        base.graph.use(settings)
    value = params.convert(base.model, base.field(place), base.value_in(settings, place))
    return value if isinstance(value, Policy) else None


def applied(base: Base, changes: Settings) -> dict[str, Any]:
    """Return a variant's settings with each argument folded into its policy.

    A variant that replaces a policy does not inherit the base's arguments for it.
    """
    settings = {**base.parameters, **changes}
    argument_values = {name: settings.pop(name) for name in list(settings) if name in base.arguments}
    # Top-level parameters go first, so that services inherit the changed policy.
    for name in sorted(argument_values, key=lambda name: name.count(".")):
        place, _, key = name.rpartition(".")
        try:
            policy = _policy_at(base, place, settings)
            has_argument = policy is not None and key in policy._kinds
            if changes and name not in changes and (place in changes or not has_argument):
                continue
            if policy is None or not has_argument:
                raise policy_places.lacking(base.model, name, [policy] if policy else [])
            with naming(name):
                value = arguments.converted(argument_values[name], policy._kinds[key], typed=False)
                settings[place] = policy._with({key: arguments.written(*value)})
        except (TypeError, ValueError, KeyError) as error:
            raise Misplaced(error.args[0], name) from None
    return settings


def argument_in_base(base: Base, name: str) -> object:
    """Return the value of a policy's argument in the base, or "" if the policy has no such argument."""
    try:
        policy = _policy_at(base, place_of(name), applied(base, {}))
    except (TypeError, ValueError, KeyError):  # only a variant has this component
        return ""
    return arguments.as_given(policy._parts).get(name.rpartition(".")[2], "") if policy else ""


def label(name: str, value: object) -> object:
    """Return `value` in the form in which the label of a variant shows it."""
    if is_fault(value):
        return phrase.written(value)
    if is_node_class(value):
        return getattr(value, "__name__", value)
    key = str(name).rpartition(".")[2]
    if not (is_policy(value) and (fields := parameters.called(key))):
        return value
    policy = of_setting(key, value)
    return labels(fields[0], [policy])[policy]


def counting(model: Model, points: Iterable[Settings]) -> Model:
    """Return the model extended by a column for each counter of any variant's policies."""
    with_policies = [point for point in points if axis_values.with_policies(model, [point])._policies]
    pools = [resolve(model, point, check=False).pool for point in with_policies]
    return model._counting([table for pool in pools for table in pool]) if pools else model

"""The user's policies in a study: arguments as factors, and points that differ in their policy."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from distlab._base import policy_text
from distlab._base.aliases import Array
from distlab._base.checks import naming, short
from distlab._base.descriptors import Field
from distlab._inputs import design, dotted
from distlab._inputs.call import resolve
from distlab._inputs.model import Model
from distlab._inputs.parts import policy_arguments, policy_places
from distlab._policies import arguments, class_lookup


def _read_argument(field: Field, settings: Sequence[object]) -> tuple[Field, list[policy_text.Value]]:
    """Parse the values of a policy's argument. Return its field, with their unit and type, and the values."""
    with naming(field.name):
        parsed = [arguments.of_setting(field, setting) for setting in settings]
    values = [value for value, _ in parsed]
    units = {unit for _, unit in parsed if unit}
    if len(units) > 1:
        raise ValueError(f"{field.name}: expected values with one unit, got {short(settings)}")
    if field.type == "int" and any(isinstance(value, float) and value % 1 for value in values):
        field = field | {"type": "double"}
    return field | {"unit": next(iter(units), field.unit)}, values


def with_choices(field: Field, settings: Sequence[object]) -> Field:
    """Return the field of a policy's argument, with the unit and type that these choices imply."""
    field, values = _read_argument(field, settings)
    if field.type == "double" and not field.unit and all(type(value) is int for value in values):
        return field | {"type": "int"}
    return field


def with_range(field: Field, ends: Sequence[object]) -> Field:
    """Return the description of an argument that varies between two ends.

    An argument without annotation is an integer if its default and both ends are integers, except for the
    range from 0 to 1, which is taken as a share.
    """
    field, values = _read_argument(field, ends)
    if not all(map(arguments.is_number, values)):
        raise TypeError(f"the range of {field.name} needs two numbers, not {short(ends)}")
    written_as_integers = all(re.fullmatch(r"\s*[+-]?\d+\s*", str(end)) for end in ends) and values != [0, 1]
    return field | {"type": "int"} if written_as_integers and field["whole"] else field


def absent_arguments(model: Model, fixed: Mapping[str, object], points: Array) -> set[str]:
    """Return the names of policy arguments, fixed or varied, that no policy at these design points takes."""
    varied = points.dtype.names or ()
    names = {name for name in (*fixed, *varied) if dotted.policy_argument(model, name)}
    choices = [name for name in varied if name not in names and points.dtype[name].hasobject]
    if not names or not choices:
        return set()
    rest = {name: value for name, value in fixed.items() if name not in names}
    plan = resolve(model, rest, design=points[choices], check=False)

    def is_there(name: str) -> bool:
        texts = set(policy_arguments.texts_at(model, name, plan.rows.reshape(-1), plan.pool))
        return any(name.rpartition(".")[2] in policy_text.parse(text).arguments for text in texts if text)

    return {name for name in names if not is_there(name)}


def check_counted(plan: design.Plan, column: str) -> None:
    """Raise ValueError if at some point no policy has the counter `column`.

    Such a point would have no value, and so would miss every goal.
    """
    for row in plan.rows.reshape(-1, 1):
        stored_policies = [
            policy_text.parse(text) for _, text in policy_places.stored(plan.model, row, plan.pool)
        ]
        classes = (class_lookup.peek(policy.name, policy.digest, None) for policy in stored_policies)
        if not any(
            policy_class and column.rpartition(".")[2] in policy_class.counters for policy_class in classes
        ):
            policy_names = (
                " or ".join(dict.fromkeys(policy.name for policy in stored_policies)) or "a built-in policy"
            )
            raise ValueError(
                f"{column} is not a counter of {policy_names}, so it cannot compare the choices in vary; "
                "use a column of the model, or only policies that have this counter"
            )

"""Find the policies in the arguments of a call, before the arguments are converted to rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import policy_text
from distlab._base.checks import RESERVED
from distlab._base.descriptors import Field
from distlab._core import UnknownNameError
from distlab._inputs import dotted, params, phrase
from distlab._inputs.model import Model
from distlab._inputs.model_cells import is_system
from distlab._inputs.parts import policy_places, system
from distlab._inputs.parts.policy_places import Placed
from distlab._inputs.table import Table, table
from distlab._policies import arguments, parameters
from distlab._policies.value import Policy, decisions_of, is_policy

if TYPE_CHECKING:
    from distlab._inputs.design import Dim


def of_call(model: Model, given: Sequence[Mapping[str, object]], before: Sequence[Placed] = ()) -> Model:
    """Return the model with the user policies named in `given`.

    A setting for which `given` names no policy keeps the policies that it has in `model` or `before`.
    """
    policies = [
        placed
        for keywords in given
        for name, value in keywords.items()
        for placed in _find_policies(model, name, value)
    ]
    if model._topology is not None and model.components:
        for row, text, _ in system._mentioned(model._topology, given):
            policies += policy_places.in_setup(row, phrase.with_policies(text))
    places = {place for place, _ in policies}
    policies += [placed for placed in (*model._policies, *before) if placed[0] not in places]
    return policy_places.knowing(model, policies)


def _list_distinct_values(value: object) -> list[object]:
    return list({id(item): item for item in system._values(value)}.values())


def _in_table(model: Model, field: Field, value: object) -> Iterator[Placed]:
    if isinstance(value, Table):
        for name in value.columns.keys() - dotted.settings_of(field).keys():
            _refuse_misplaced_policy(
                model, f"{field.name}: column {name!r}", filter(is_policy, value.columns[name])
            )
    names_or_text = value.columns if isinstance(value, Table) else value if isinstance(value, str) else ()
    if any(column.decision and column.name in names_or_text for column in field.table.columns):
        pool = params.Pool()
        rows = params.table_rows(model, field, params.convert(model, field, value), pool)
        yield from policy_places.in_table(field, rows, pool.arrays)


def _find_policies(model: Model, name: str, value: object) -> Iterator[Placed]:
    """Yield (setting, policy text) for the policies in one keyword.

    Raise if an unknown keyword has a policy.
    """
    if setting := dotted.policy_setting(model, name):
        for item in (
            item for item in _list_distinct_values(value) if isinstance(item, str) or is_policy(item)
        ):
            if isinstance(policy := params.convert(model, model.field(name), item), Policy):
                yield setting.place, policy.text
    elif field := next((field for field in model._policy_fields if field.name == name), None):
        for item in _list_distinct_values(value):
            yield from _in_table(model, field, table(item) if is_system(item) else item)
    elif not (name in RESERVED or hasattr(value, "fn") or _is_setting(model, name)):
        values = _list_distinct_values(value)
        _refuse_misplaced_policy(
            model, f"parameter {name!r}", filter(is_policy, values) if dotted.is_dotted(name) else values
        )


def _is_setting(model: Model, name: str) -> bool:
    try:
        return bool(dotted.policy_argument(model, name) or model.field(name))
    except (KeyError, ValueError):
        # Accept a name such as "db.retry" for now: an axis may still add the component that has it.
        return dotted.is_dotted(name) and bool(parameters.called(name))


def _refuse_misplaced_policy(model: Model, what: str, values: Iterable[object]) -> None:
    """Raise an error that says where a policy belongs, if one is among the values of an unknown setting."""
    for decisions in filter(None, map(decisions_of, values)):
        advice = parameters.advice(model.name, model.fields, decisions)
        raise UnknownNameError(f"{model.name}: {what} is not known; {advice}")


def with_single_tuples(model: Model, given: Mapping[str, object]) -> dict[str, object]:
    """Return the keywords with tuples converted to text where a policy argument expects a tuple.

    Such a tuple is a single value, and would otherwise be mistaken for an axis.
    """
    keywords = dict(given)
    for name, value in given.items():
        if isinstance(value, tuple) and dotted.policy_argument(model, name):
            # The policy may be unknown so far, because an axis or a design can still supply it.
            with suppress(KeyError):
                field = model.field(name)
                if isinstance(field["usual"], tuple):
                    keywords[name] = policy_text.format_value(*arguments.of_setting(field, value))
    return keywords


def of_plan(
    model: Model,
    rows: np.ndarray,
    pool: Sequence[np.ndarray],
    dims: Sequence[Dim],
    settings: Sequence[str],
    check: bool,
) -> Model:
    """Return the model with the policies of the finished rows.

    Also update `dims` in place with the units of policy arguments, and with the settings that change each
    axis.
    """
    model = policy_places.knowing(model, policy_places.stored(model, rows, pool))
    if check:
        policy_places.check_complete(model)
    argument_settings = {
        name: setting for name in settings if (setting := dotted.policy_argument(model, name))
    }
    for dim in dims:
        if dim.name in argument_settings and dim.coords.dtype.kind == "f" and not dim.about["unit"]:
            dim.about["unit"] = model.field(dim.name).unit
        for setter in filter(
            None, (argument_settings.get(n) or dotted.policy_setting(model, n) for n in dim.columns)
        ):
            # Record the settings that change this axis's policies. dl.grow refuses such an axis, because it
            # would lose their arguments, or miss the cells that have a copy of the policy.
            for name, setting in argument_settings.items():
                if setting.row and setter.place in setting.places[bool(setter.argument) :]:
                    dim.about.setdefault("changed_by", []).append(name)
    return model

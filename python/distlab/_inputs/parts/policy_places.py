"""The Model with the policies of a call or a result.

What ``db.retry.credit`` means depends on the policy at the place ``db.retry``. So, as for components, each
call and each result with policies has a copy of the Model that knows them.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import policy_text
from distlab._base.aliases import Records
from distlab._base.checks import nearest, unknown
from distlab._base.descriptors import Field
from distlab._core import UnknownNameError
from distlab._inputs import dotted
from distlab._inputs.parts import components
from distlab._inputs.parts.counters import with_counters
from distlab._policies import arguments
from distlab._policies.value import Policy

if TYPE_CHECKING:
    from distlab._inputs.model import Model

Placed = tuple[str, str]  # a setting such as "db.retry", and the text of a policy there


def knowing(model: Model, policies: Iterable[Placed]) -> Model:
    """Return the model with these policies. Of policies that differ only in numbers, the first is kept."""
    distinct_policies: dict[tuple[str, str, str], Placed] = {}
    for place, text in policies:
        head, _, rest = text.partition("(")
        distinct_policies.setdefault((place, head, re.sub(r"-?\b\d[\d.e-]*", "", rest)), (place, text))
    base_model = model._without_policies or model._uncounted or model
    return with_counters(
        with_policies(base_model, tuple(distinct_policies.values())), model.counters.values()
    )


@lru_cache(maxsize=256)
def with_policies(model: Model, policies: tuple[Placed, ...]) -> Model:
    """A copy of a Model that has the arguments of these policies as settings."""
    if not policies:
        return model
    copy = object.__new__(type(model))
    vars(copy).update(vars(model), _without_policies=model, _alone=model._alone or model, _policies=policies)
    copy._arguments = dict.fromkeys(
        (place, key) for place, text in policies for key in _list_argument_names(text)
    )
    return copy


def _list_argument_names(text: str) -> Iterable[str]:
    return Policy(text, None)._kinds


def in_setup(row: str, text: str) -> Iterator[Placed]:
    """Yield the policies in the text of a component."""
    for policy in policy_text.in_text(text):
        for name in re.findall(rf"(\w+)\s*=\s*{re.escape(policy)}", text):
            yield f"{row}.model.{name}", policy


def in_table(table: Field, lines: np.ndarray, pool: Sequence[np.ndarray]) -> Iterator[Placed]:
    """Yield (place, text) for each policy in a table, both as "NAME.column" and as "NUMBER.column"."""
    names = dotted.name_column(table)
    for column in (column.name for column in table.table.columns if column.decision):
        for k in np.flatnonzero(lines[column] >= policy_text.OWN).tolist():
            text = policy_text.stored(lines[column][k], pool) or ""
            for row in (lines[names][k].decode(), k) if names else (k,):
                yield f"{row}.{column}", text


def stored(model: Model, rows: Records, pool: Sequence[np.ndarray]) -> Iterator[Placed]:
    """Yield the policies in rows of parameters."""
    for field in model._policy_fields:
        for value in dict.fromkeys(np.reshape(rows[field.name], -1).tolist()):
            if field.decision and (text := policy_text.stored(value, pool)):
                yield field.name, text
            elif not field.decision and value[2]:
                yield from in_table(field, pool[value[0]][value[1] : value[1] + value[2]], pool)
    if model._topology is not None:
        for row, text, _ in components.stored(model._topology, rows, pool):
            yield from in_setup(row, text)


def list_policies_at(model: Model, setting: dotted.Setting) -> list[Policy]:
    """The policies that a setting has at any point, followed by those that a blank cell would inherit."""
    texts = (
        text for setting_place in setting.places for place, text in model._policies if place == setting_place
    )
    return [Policy(text, setting.field.decision) for text in texts]


def field(model: Model, name: str, setting: dotted.Setting) -> Field:
    """Return a Field that describes the policy argument `name` as if it were a parameter."""
    policies = list_policies_at(model, setting)
    key = setting.argument
    owners = [policy for policy in policies if key in policy._kinds]
    owners = [policy for policy in owners if (setting.place, policy.text) in model._policies] or owners
    if not owners:
        raise lacking(model, name, policies)
    return arguments.described(
        name, [(owner.name, owner._kinds[key], owner.arguments.get(key)) for owner in owners]
    )


def lacking(model: Model, name: str, policies: Sequence[Policy]) -> Exception:
    """Return the error for an argument that none of these policies has."""
    place, _, key = name.rpartition(".")
    if policies:
        owners = " or ".join(dict.fromkeys(policy.name for policy in policies))
        names = dict.fromkeys(argument for policy in policies for argument in policy._kinds)
        return unknown(f"{name}: {owners}: argument", key, names)
    cells = dotted.settings_of(model._topology) if model._topology and "." not in place else {}
    similar_name = nearest(key, cells)
    hint = (
        f"; if {place} is a service, did you mean {similar_name!r}?"
        if similar_name and similar_name != key
        else ""
    )
    for candidate in (".".join([*place.split(".")[:-1], key]), f"{place}_{key}"):
        with suppress(KeyError, ValueError):
            hint = f"; did you mean {model.field(candidate).name!r}?"
    return UnknownNameError(
        f"{model.name}: {name} would be an argument of your own policy, but {place} is a built-in one{hint}"
    )


def check_complete(model: Model) -> None:
    """Refuse a policy with an argument that has neither a default nor a value."""
    for place, text in model._policies:
        policy = Policy(text, None)
        for key in (key for key in policy._kinds if key not in policy.arguments):
            raise TypeError(
                f"{policy.name} needs the argument {key}: give dl.policy({policy.name}, {key}=...) or the "
                f"setting {place}.{key}"
            )

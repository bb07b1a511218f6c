"""Apply settings such as ``retry.credit`` or ``cache.policy.share``: they rewrite the text of a policy.

A point whose policy does not have the argument stays as it is. A cell that inherits its policy gets a copy.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

import numpy as np

from distlab._base import policy_text
from distlab._base.aliases import Array
from distlab._base.checks import naming
from distlab._inputs import dotted, params
from distlab._inputs.model import Model
from distlab._inputs.parts import cells, component_settings, policy_places
from distlab._policies import arguments
from distlab._policies.value import Policy


def texts_at(model: Model, name: str, points: Array, pool: Sequence[np.ndarray]) -> list[str | None]:
    """Return, at each point, the text of the policy that the argument `name` belongs to.

    The entry is None where the policy is built in.
    """
    setting = dotted.setting(model, name)
    if setting.of is not None:
        setups = component_settings.texts_of(model, name, setting.row, points, pool)
        policy_by_setup = {
            text: dict(policy_places.in_setup(setting.row, text)).get(setting.place) for text in set(setups)
        }
        return [policy_by_setup[text] for text in setups]
    codes = _read_stored_choices(model, name, points, pool)
    if setting.tables and setting.field.name in model.fields:
        codes = np.where(codes < 0, points[setting.field.name], codes)
    texts = {code: policy_text.stored(code, pool) for code in np.unique(codes).tolist()}
    return [texts[code] for code in codes.tolist()]


def _read_stored_choices(model: Model, name: str, points: Array, pool: Sequence[np.ndarray]) -> np.ndarray:
    """Return the stored parameter or cell at each point."""
    setting = dotted.setting(model, name)
    if not setting.tables:
        return np.array(points[setting.field.name])
    ((table, numbers),) = cells.locate_row(model, name, setting, points, pool).items()
    places = zip(points[table].tolist(), numbers.tolist(), strict=True)
    return np.array([pool[source][setting.field.name][first + k] for (source, first, _), k in places])


def _store_policies(
    model: Model, name: str, points: Array, texts: Sequence[str | None], pool: params.Pool
) -> None:
    """Store `texts[k]` as the policy of point k, in place. Where the text is None, the point is unchanged."""
    setting = dotted.setting(model, name)
    if setting.of is not None:
        setups = component_settings.texts_of(model, name, setting.row, points, pool.arrays)
        old_texts = texts_at(model, name, points, pool.arrays)
        new_setups = dict[str, int]()
        setup_index = [
            new_setups.setdefault(setup.replace(old, new) if old and new else setup, len(new_setups))
            for setup, old, new in zip(setups, old_texts, texts, strict=True)
        ]
        component_settings.set_texts(
            model, setting.row, points, list(new_setups), np.array(setup_index), pool
        )
        return
    codes = _read_stored_choices(model, name, points, pool.arrays)
    codes[[text is not None for text in texts]] = [pool.policy(text) for text in texts if text]
    if setting.tables:
        cells.apply(model, points, {name.rpartition(".")[0]: codes}, pool)
    else:
        points[setting.field.name] = codes


def apply(model: Model, rows: Array, values: Mapping[str, np.ndarray], pool: params.Pool) -> None:
    """Apply the settings to the points in place.

    `values` maps each name to its stored value at each point.
    """
    by_place: dict[str, dict[str, str]] = {}  # names of settings, by argument
    for name in values:
        setting = dotted.setting(model, name)
        other = by_place.setdefault(setting.place, {}).setdefault(setting.argument, name)
        if other != name:
            raise ValueError(f"{other} and {name} set the same argument")
    # Undotted places come first, so that a cell that inherits a parameter's policy gets the changed policy.
    for place in sorted(by_place, key=dotted.is_dotted):
        names = by_place[place]
        first_name = next(iter(names.values()))
        texts = texts_at(model, first_name, rows, pool.arrays)
        policies = _policies(model, first_name, texts)
        for key, name in names.items():
            if not any(key in policy._kinds for policy in policies.values()):
                raise policy_places.lacking(model, name, list(policies.values()))
        points = list(zip(texts, *(values[name].tolist() for name in names.values()), strict=True))
        new_texts = {}
        for point in (point for point in dict.fromkeys(points) if point[0]):
            policy = policies[point[0]]
            pairs = zip(names, point[1:], strict=True)
            new_arguments = {key: arguments.of_column(value) for key, value in pairs if key in policy._kinds}
            with naming(place):
                new_texts[point] = policy._with(new_arguments).text if new_arguments else None
        _store_policies(model, first_name, rows, [new_texts.get(point) for point in points], pool)


def _policies(model: Model, name: str, texts: Iterable[str | None]) -> dict[str, Policy]:
    decision = dotted.setting(model, name).field.decision or ""
    return {text: Policy(text, decision) for text in dict.fromkeys(texts) if text}


def remove(model: Model, name: str, points: Array, pool: params.Pool) -> None:
    """Take an argument out of the policies of these points, so that the rest can be compared."""

    def without(text: str) -> str:
        parts = policy_text.parse(text)
        parts.arguments.pop(name.rpartition(".")[2], None)
        return policy_text.format(*parts)

    _store_policies(
        model,
        name,
        points,
        [policy and without(policy) for policy in texts_at(model, name, points, pool.arrays)],
        pool,
    )

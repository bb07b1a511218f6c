"""Apply settings such as ``db.election_timeout``: they rewrite the text in the cell `model` of their row."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import naming
from distlab._base.late import public
from distlab._inputs import dotted, params, phrase, recipe
from distlab._inputs.model import Model, find
from distlab._inputs.parts import cells
from distlab._inputs.setup_text import rewritten, split


def texts_of(model: Model, name: str, row: str, points: Array, pool: Sequence[np.ndarray]) -> list[str]:
    """Return the setup text of a component at each point. `name` is the setting that errors mention."""
    topology = dotted.topology(model)
    numbers = cells.row_numbers(topology, row, points, pool)
    texts = []
    for (table, first, _), number in zip(points[topology.name].tolist(), numbers.tolist(), strict=True):
        text = phrase.read(pool[table][first + number]["model"], pool) if number >= 0 else None
        if text is None:
            raise ValueError(f"{model.name}: {name}: {row} needs a model at every point")
        texts.append(text)
    return texts


def set_texts(
    model: Model, row: str, points: Array, texts: Sequence[str], text_index: Array, pool: params.Pool
) -> None:
    """Set, in place, the setup of the component `row` at each point k to `texts[text_index[k]]`."""
    parts = [phrase.rows(text) for text in texts]
    refs = np.zeros(len(parts), _core.REF_DTYPE)
    refs["table"], refs["count"] = pool.add(np.concatenate(parts)), [len(part) for part in parts]
    refs["first"] = np.cumsum(refs["count"]) - refs["count"]
    cells.apply(model, points, {f"{dotted.topology(model).name}.{row}.model": refs[text_index]}, pool)


def remove(model: Model, row: str, point: Array, names: Collection[str], pool: params.Pool) -> None:
    """Remove the parameters `names` from a component's setup, in place. `point` is an array of length 1."""
    (text,) = texts_of(model, row, row, point, pool.arrays)
    set_texts(model, row, point, [rewritten(text, names)], np.zeros(1, int), pool)


def apply(model: Model, points: np.ndarray, values: Mapping[str, np.ndarray], pool: params.Pool) -> None:
    """Apply the settings to the points in place.

    `values` maps each name to its stored value at each point.
    """
    by_row: dict[str, dict[str, str]] = {}  # {row: {parameter of its model: name of the setting}}
    for name in values:
        setting = dotted.setting(model, name)
        if (other := by_row.setdefault(setting.row, {}).setdefault(setting.field.name, name)) != name:
            raise ValueError(f"{other} and {name} set the same parameter")
    for row, names in by_row.items():
        columns = [values[name] for name in names.values()]
        first_points, group_of_point = cells.distinct(points[dotted.topology(model).name], *columns)
        texts = texts_of(model, next(iter(names.values())), row, points[first_points], pool.arrays)
        settings = {name: dotted.setting(model, name) for name in names.values()}
        with naming(f"service {row}"):
            texts = [
                with_settings(
                    text, [(setting, values[name][[k]]) for name, setting in settings.items()], pool.arrays
                )
                for text, k in zip(texts, first_points.tolist(), strict=True)
            ]
        set_texts(model, row, points, texts, group_of_point, pool)


def with_settings(text: str, settings: Sequence[tuple[dotted.Setting, Array]], pool: Sequence[Array]) -> str:
    """Return the setup `text` with the settings applied.

    Each setting is paired with its stored value in an array of length 1.
    """
    component_model = find(split(text)[0])
    assignments = {}
    dotted_values: dict[str, object] = {}
    for setting, value in settings:
        field = setting.field
        holder = np.zeros((), [(setting.field.name, value.dtype)])
        holder[field.name] = value[0]
        if field.get("keeps_text"):  # a parameter of nodes
            from distlab._policies.arguments import of_column

            dotted_values[str(field.argument)] = of_column(value[0].item())
        elif field.name in component_model.fields:
            assignments[field.name] = recipe.assignment(component_model, field, holder, pool)
        elif field.type == "list":
            dotted_values[field.name] = params.list_text(value[0], pool)
        else:
            dotted_values[field.name] = params.decode(component_model, field, holder, pool)
    text = rewritten(text, assignments, ", ".join(assignments.values()))
    new_text: str = public("setup")(text, **dotted_values) if dotted_values else text
    return new_text

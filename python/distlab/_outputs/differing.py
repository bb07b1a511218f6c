"""The settings in which two sweeps on the same grid differ."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import policy_text, units
from distlab._base.descriptors import Field
from distlab._inputs import by_value, dotted, params, setup_text
from distlab._inputs.parts import designs

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

ROWS_MAX, CELLS_MAX = 64, 4  # limits for reporting the differences of two tables cell by cell
UNSET = "not set"
CODE = "code of a policy"  # the name of a difference that is not a parameter
# A setting and its value in each of the two sweeps. Pickles store this tuple, so keep its form.
Setting = tuple[Field, Any, Any]


def settings(a: Sweep, b: Sweep) -> list[Setting]:
    """Return the settings in which two sweeps differ, beginning with the coordinates selected with `sel`.

    Seeds and repetitions are listed only if nothing else differs.
    """
    picked = [name for name, value in a.picked.items() if str(b.picked.get(name, value)) != str(value)]
    picked = [name for name in picked if not str(a.picked[name]).startswith("table ")]
    differences = [(field_of(a, name), a.picked[name], b.picked[name]) for name in picked]
    picked_names = {dotted.without_argument(a.model, name).replace(".model.", ".") for name in picked}
    for field in a.model.fields:
        if field.name in b.model.fields and field.name not in picked_names:
            differences += [
                setting
                for setting in _compare_parameter(a, b, field)
                if not _is_picked(setting[0].name, picked_names)
            ]
    if a.data.has_own_policy and not any("@" in str(a.picked[name]) for name in picked):
        differences = [*_compare_code(a, b), *differences]
    if a.mutant != b.mutant:
        differences.append((Field(name="mutant"), a.mutant or "none", b.mutant or "none"))
    runs = (("seed", a.seed, b.seed), ("repetitions", a.reps, b.reps))
    return differences or [
        (Field(name=name), str(value_a), str(value_b))
        for name, value_a, value_b in runs
        if value_a != value_b
    ]


def _is_picked(name: str, picked_names: set[str]) -> bool:
    """Return whether `sel` has picked this setting, or the policy that has it as an argument."""
    return name in picked_names or name.rpartition(".")[0] in picked_names


def _compare_code(a: Sweep, b: Sweep) -> Iterator[Setting]:
    """Yield a difference for each user policy whose code differs between the sweeps."""
    from distlab._outputs.own_policies import edited

    for name, (digest_a, digest_b) in edited(a, b).items():
        doc = f"The code of {name} differs between the two sides."
        yield Field(name=CODE, label=f"Code of {name}", doc=doc), f"version {digest_a}", f"version {digest_b}"


def _compare_values(sweep: Sweep, field: Field, *values: Any) -> list[Setting]:
    """Return the differences between two values of a setting.

    Two uses of the same policy are compared by their arguments only; `_compare_code` compares the code.
    """
    texts = [str(getattr(value, "text", value)) for value in values] if field.decision else []
    user_policies = [policy_text.parse(text) for text in texts if "@" in text]
    if not user_policies:
        first, second = (
            policy_text.without_digests(cell) if isinstance(cell, str) else cell for cell in values
        )
        return [(field, first, second)]
    if len(user_policies) == 1 or user_policies[0].name != user_policies[1].name:
        first, second = (text.partition("@")[0] for text in texts)
        return [(field, first, second)]
    first, second = (parts.arguments for parts in user_policies)
    return [
        (field_of(sweep, f"{field.name}.{key}"), first.get(key, UNSET), second.get(key, UNSET))
        for key in first | second
        if repr(first.get(key, UNSET)) != repr(second.get(key, UNSET))
    ]


def field_of(sweep: Sweep, name: str) -> Field:
    """Return the Field of a setting. If the model does not know the setting, the Field has only a name."""
    try:
        return Field(sweep.field(name) | {"name": name})
    except (KeyError, ValueError):
        return Field(name=name)


def _compare_parameter(a: Sweep, b: Sweep, field: Field) -> list[Setting]:
    """Return the differences in one parameter. A small table is compared cell by cell."""
    rows = [sweep.data.rows[:1] for sweep in (a, b)]
    is_replaced = [
        field.name in side.model._list_replaced(row) for side, row in zip((a, b), rows, strict=True)
    ]
    # On one side, this parameter was derived from a shared word (a parameter common to all models). Compare
    # the values that were actually used.
    if is_replaced[0] != is_replaced[1]:
        rows = [side.model._derive(row, side.data.pool) for side, row in zip((a, b), rows, strict=True)]
    places = [
        (side.model, side.model.fields[field.name], row[0], side.data.pool)
        for side, row in zip((a, b), rows, strict=True)
    ]
    values = (
        by_value.encode_cells(side_field, np.array([row[side_field.name]]), pool)
        for _, side_field, row, pool in places
    )
    if len({cells.words.tobytes() for cells in values}) == 1:
        return []
    first, second = (params.decode(*place) for place in places)
    if field.holds_design:
        first, second = designs.make_labels([first, second])
    if (
        field.type == "table"
        and first is not None
        and second is not None
        and len(first) == len(second) <= ROWS_MAX
    ):
        key = dotted.name_column(field)
        if key is None or np.array_equal(first[key], second[key]):
            cells = list(_compare_cells(a, b, field, first, second))
            if len(cells) <= CELLS_MAX:
                return cells
    return _compare_values(a, field, _abridge(first, field), _abridge(second, field))


def _abridge(value: Any, field: Field) -> Any:
    """Return a distribution or a long table as short text, and any other value as it is."""
    is_long = isinstance(value, np.ndarray) and len(value) > ROWS_MAX
    return units.value_text(value, field) if is_long or field.type == "distribution" else value


def _compare_cells(
    a: Sweep, b: Sweep, table: Field, table_a: np.ndarray, table_b: np.ndarray
) -> Iterator[Setting]:
    key = dotted.name_column(table)
    for k, rows in enumerate(zip(table_a, table_b, strict=True)):
        row = str(rows[0][key]) if key else f"{units.field_title(table)}, row {k + 1}"
        for column in table.table.columns:
            first = _decode_cell(a, table, column, rows[0])
            second = _decode_cell(b, table, column, rows[1])
            if str(first) == str(second) and not _distributions_differ(a, b, column, rows):
                continue
            if (
                row in a.model.components
                and column.type == "phrase"
                and _get_model_name(first) == _get_model_name(second)
            ):
                yield from _compare_setups(a, row, first, second)
            else:
                yield from _compare_values(a, column | {"name": f"{row}.{column.name}"}, first, second)


def _distributions_differ(a: Sweep, b: Sweep, column: Field, rows: tuple[np.void, np.void]) -> bool:
    """Return whether two cells hold different distributions.

    Their texts are rounded, so they may look equal.
    """
    if column.type != "distribution":
        return False
    first = params.decode(a.model, column, rows[0], a.data.pool)
    return bool(first != params.decode(b.model, column, rows[1], b.data.pool))


def _decode_cell(sweep: Sweep, table: Field, column: Field, row: np.void) -> Any:
    value = row[column.name]
    if isinstance(value, str):
        return str(value) or UNSET
    is_blank = value.tobytes() == table.table.empty[column.name].tobytes()
    if is_blank and (column.default is None or dotted.name_column(table)):
        return UNSET
    value = params.decode(sweep.model, column, row, sweep.data.pool)
    return bool(value) if column.type == "bool" else _abridge(value, column)


def _get_model_name(setup: str) -> str:
    return setup_text.split(setup)[0]


def _compare_setups(sweep: Sweep, row: str, *setups: str) -> Iterator[Setting]:
    """Yield the differences between two setups of a component, with the values as they are written."""
    changes = ([change.partition("=") for _, change in setup_text.split(text)[1]] for text in setups)
    settings_a, settings_b = (
        {name.strip(): value.strip() for name, _, value in assignments} for assignments in changes
    )
    for name in settings_a | settings_b:
        if settings_a.get(name) != settings_b.get(name):
            field = field_of(sweep, f"{row}.model.{name}") | {"name": f"{row}.{name}"}
            yield from _compare_values(sweep, field, settings_a.get(name, UNSET), settings_b.get(name, UNSET))

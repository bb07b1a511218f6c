"""A sweep on the terminal: a row for each point, as a table, CSV or JSON."""

from __future__ import annotations

import math
import sys
from collections.abc import Mapping, Sequence

import numpy as np

from distlab._base import units as _units
from distlab._base.aliases import Array
from distlab._base.checks import is_nan
from distlab._base.descriptors import Field
from distlab._outputs import assumptions, cells, limits, omitted, run_length, varied, warned
from distlab._outputs.export import rename_apart
from distlab._outputs.results import Sweep, describe_reuse
from distlab.cli.terminal import write_json, write_rows

WIDTH = 120  # characters, beyond which a table leaves out columns that were not asked for
COLUMNS_MIN = 4


def _print_sweep(sweep: Sweep, names: list[str], form: str, asked: bool) -> None:
    """Print a row for each point: its coordinates and sampled settings, then each column with its interval.

    `asked` is true if the user named the columns.
    """
    from distlab._outputs import merged

    if sweep.model._summary and form == "table" and not asked:
        _print_designs(sweep)
        return
    dims, shape = list(sweep.dims), tuple(sweep.shape)
    stats = {n: merged.column(sweep, n, None) for n in names}
    settings = {n: varied.at(sweep, n, np.arange(sweep.points)) for n in varied.of_design(sweep)}
    head = [f"{dim}_given" if dim in names else dim for dim in dims]
    head += [f"{n}_given" if n in sweep.model.columns else n for n in settings]
    setting_cells = [_cells(values, sweep.field(n), form) for n, values in settings.items()]
    has_intervals = not sweep.model.exact
    texts = {n: cells.texts(sweep, n, range(sweep.points)) for n in names} if form == "table" else {}
    value_names = {} if texts else {n: cells.named(sweep, n, range(sweep.points)) for n in names}
    for n in names:
        head += [n, f"{n}_low", f"{n}_high"] if has_intervals and form != "table" else [n]
        head += [f"{n}_name"] if value_names.get(n) else []
    rows = []
    for i in range(math.prod(shape)):
        place = np.unravel_index(i, shape) if shape else ()
        row: list[object] = [
            _printable_coordinate(sweep.coords[d][k], form) for d, k in zip(dims, place, strict=True)
        ]
        row += [values[i] for values in setting_cells]
        for n in names:
            mean, low, high = stats[n][place][:3].tolist()
            if form == "table":
                row.append(texts[n][i])
            else:
                row += [mean, low, high] if has_intervals else [mean]
                column_value_names = value_names.get(n)
                row += [column_value_names[i]] if column_value_names else []
        rows.append(row)
    if form != "table":
        _describe_export(sweep, names, asked, head, rows)
    if form == "json":
        write_json(
            {
                "model": sweep.model.name,
                "dims": head[: len(dims)],
                "reps": sweep.reps,
                "confidence": sweep.confidence,
                "provenance": dict(sweep.provenance),
                "points": [dict(zip(head, r, strict=True)) for r in rows],
                "warnings": warned.make_records(sweep.warnings),
                "failures": sweep.failures,
            }
        )
        return
    while form == "table" and not asked and len(names) > COLUMNS_MIN and _table_width(head, rows) > WIDTH:
        names, head, rows = names[:-1], head[:-1], [row[:-1] for row in rows]
    if form == "table":
        _append_columns(head, rows, omitted.make_table_columns(sweep, names, range(sweep.points)))
        _append_columns(head, rows, warned.make_table_columns(sweep.data, range(sweep.points)))
        units = [_units.field_unit(cells.fit_column(sweep, n, range(sweep.points))) for n in names]
        note = ", ".join(f"{n} in {u}" for n, u in zip(names, units, strict=True) if u)
        facts = (varied.sample_text(sweep), limits.heading(sweep), describe_reuse(sweep))
        description = ", ".join(filter(None, facts))
        print(f"{sweep.model.name}: {description}" + (f"; {note}" if note else ""))
    write_rows(form, head, rows, right=[*names, *(n for n, v in settings.items() if v.dtype.kind != "U")])
    if form == "table":
        remarks = run_length.remarks(sweep, names) + limits.remarks(sweep, names)
        remarks += omitted.remarks(sweep, names)
        for sentence in assumptions.format_lines(sweep, in_python=False) + remarks:
            # Print to stderr, because a script may take the last line of stdout for the table's last row.
            print(sentence, file=sys.stderr)


def _print_designs(sweep: Sweep) -> None:
    """Print the table of a test bed, and what its latency leaves out."""
    from distlab._outputs import design_table, summary

    print(repr(sweep)[1:].removesuffix(">"), *summary.describe_designs(sweep, sweep.points), sep="\n")
    for sentence in omitted.remarks(sweep, [design_table.find_tail(sweep.model)]):
        print(sentence)


def _describe_export(
    sweep: Sweep, names: list[str], asked: bool, head: list[str], rows: list[list[object]]
) -> None:
    """Append the good runs and warnings to the rows of CSV or JSON, and print the remarks to stderr."""
    described = omitted.make_export_columns(sweep, names)
    described |= warned.describe_points(sweep.data, counts_runs=not asked)
    _append_columns(head, rows, {name: values.tolist() for name, values in described.items()})
    for sentence in omitted.remarks(sweep, names):
        print(sentence, file=sys.stderr)
    if reuse := describe_reuse(sweep):
        # Print to stderr, so that stdout is the same as for a sweep that reused no runs.
        print(reuse, file=sys.stderr)


def _append_columns(head: list[str], rows: list[list[object]], added: Mapping[str, Sequence[object]]) -> None:
    """Extend the head and the rows by these columns."""
    for name, values in rename_apart(added, head).items():
        head.append(name)
        for row, value in zip(rows, values, strict=True):
            row.append(value)


def _table_width(head: list[str], rows: list[list[object]]) -> int:
    """Return the approximate width of a table in characters."""
    lines: list[list[object]] = [list(head), *rows]
    texts = ([f"{c:.6g}" if isinstance(c, float) else str(c) for c in row] for row in lines)
    return sum(max(map(len, column)) + 2 for column in zip(*texts, strict=True)) - 2


def _cells(values: Array, field: Field, form: str) -> list[object]:
    """The values of a sampled setting: with their unit in a table, otherwise in SI units."""
    if form == "table":
        return [_units.value_text(value, field) for value in values.tolist()]
    return [_printable_coordinate(value, form) for value in values.tolist()]


def _printable_coordinate(value: object, form: str) -> object:
    """A coordinate for printing. A numeric axis stores None as NaN, which is shown as off."""
    plain = value.item() if isinstance(value, np.generic) else value
    return "off" if is_nan(plain) and form != "json" else plain

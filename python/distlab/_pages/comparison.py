"""A comparison as text, and in a notebook as a table of at most 8 kB. Both lead with what changed most."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from distlab._base import units
from distlab._base.checks import text_table
from distlab._markup import markup
from distlab._markup.markup import Number, escape
from distlab._outputs import design_table, leading, warned
from distlab._outputs.leading import Change
from distlab._pages import designs
from distlab._plots import comparison_words
from distlab._plots.comparison_words import Sides
from distlab._traces.known import may_play

if TYPE_CHECKING:
    from distlab._outputs.compare import Comparison

ROWS_SHOWN = 40
DEFAULTS_LEFT_OUT = "print() lists the test bed's defaults."
# A test bed's table of designs may have this many rows for each difference shown per column.
ROWS_PER_DIFFERENCE = 8
WIDTH = 400  # characters per line; large, so that long names of the sides do not cut off the numbers


def _format_cells(comparison: Comparison, change: Change, position: int) -> list[str]:
    """Return the baseline, the variant and their difference, with units."""
    column = comparison_words.readable(change, position)
    (difference,) = comparison_words.differences(comparison, column, [position])
    unit = comparison_words.difference_unit(column)
    return [*comparison_words.values(change, position), units.joined(difference, unit)]


def _list_shown_columns(comparison: Comparison) -> list[str]:
    """Return the leading columns and the main one."""
    return list(
        dict.fromkeys([*(change.column.name for change in comparison._leading()), comparison.main_column])
    )


def _format_marks(comparison: Comparison) -> list[str]:
    """Return the codes of the warnings at each difference; an empty list if none has any."""
    return warned.format_marks(warned.compute_marks(comparison.warnings, math.prod(comparison.shape)))


def _format_leading_changes(sides: Sides) -> list[str]:
    """Return the largest change of each leading column."""
    changes = sides.comparison._leading()
    rows = []
    for change in changes:
        position = int(change.order[0])
        before, after, difference = _format_cells(sides.comparison, change, position)
        rows.append(
            (
                units.column_title(change.column),
                sides.variant(position),
                f"{before} to {after}",
                difference,
            )
        )
    heading = f'Compared with "{sides.names[0]}": {sides.choice(changes)}'
    return [sides.headline(changes), heading, text_table(rows, width=WIDTH), ""]


def compare_text(comparison: Comparison, column: str | None) -> str:
    """Return the differences of a column. Without one: what changed most, and then the main column."""
    sides = Sides(comparison)
    descriptor = comparison.column(column or comparison.main_column) | {"choices": None}
    rows = comparison.table(descriptor.name)
    lines = []
    no_difference_text = "equal" if comparison.model.exact else "interval includes 0"
    marks = _format_marks(comparison)
    for k, row in enumerate(rows[:ROWS_SHOWN]):
        place = ", ".join(f"{d}={units.value_text(row[d], comparison.field(d))}" for d in comparison.dims)
        place = sides.variant(k) if comparison._is_of_two else place
        text = units.interval_text(row["difference"], row["low"], row["high"], descriptor)
        is_known = not math.isnan(row["difference" if comparison.model.exact else "low"])
        verdict = no_difference_text if is_known and not row["differs"] else ""
        lines.append((place, text, f"x {units.number(row['ratio'], 4)}", verdict, *marks[k : k + 1]))
    kind = "paired, common random numbers" if comparison.paired else "unpaired (Welch)"
    kind = "exact" if comparison.model.exact else f"{kind}, {100 * comparison.confidence:g} %"
    baseline = units.value_text(comparison.baseline, comparison.field(comparison.over))
    base = f'"{sides.names[0]}"' if comparison._is_of_two else f"{comparison.over}={baseline}"
    more = f"\n... and {len(rows) - ROWS_SHOWN} more" if len(rows) > ROWS_SHOWN else ""
    table = [f"{descriptor.name}: difference from {base} ({kind})", text_table(lines, width=WIDTH) + more]
    lead, shown_columns = (
        ([], [descriptor.name])
        if column
        else (_format_leading_changes(sides), _list_shown_columns(comparison))
    )
    if column is None and (values := comparison._tabulate_designs(design_table.ROWS_MAX)):
        lead += design_table.format_lines(values)
    remarks = comparison.remarks
    return "\n".join([*lead, *table, *comparison._notes(*shown_columns), *remarks])


def _format_html_rows(sides: Sides, change: Change, count: int, marks: list[str]) -> list[list[str]]:
    """Return the largest differences of a column, in the order of the sweep."""
    comparison = sides.comparison
    column = change.column
    heading = f"{escape(units.column_title(column))} <span class=q>{markup.code(column.name)}</span>"
    ratios = comparison.ratio(column.name)["mean"].ravel()
    return [
        [
            "" if k else heading,
            *([escape(sides.variant(position), 120)] if ratios.size > 1 else []),
            *(Number(escape(cell)) for cell in _format_cells(comparison, change, position)),
            Number(units.number(ratios[position], 3)),
            "yes" if change.clear[position] else "no",
            *marks[position : position + 1],
        ]
        for k, position in enumerate(sorted(change.order[:count].tolist()))
    ]


def compare_html(comparison: Comparison) -> str:
    """The leading columns and the main one: both values, the difference with its interval, and the ratio."""
    sides = Sides(comparison)
    changes = comparison._leading()
    names = _list_shown_columns(comparison)
    shown_changes = [leading.of_column(comparison, name) for name in names]
    size = changes[0].value.size
    numbers = (sides.names[0], "variant" if size > 1 else sides.names[1], "difference", "ratio")
    head = [*(["", ""] if size > 1 else [""]), *(Number(escape(text, 120)) for text in numbers)]
    head.append("differs" if comparison.model.exact else "interval excludes 0")
    if marks := _format_marks(comparison):
        head.append(warned.HEADING)
    notes = [*comparison._notes(*names), *comparison.remarks]

    def write(count: int, lists_defaults: bool) -> str:
        more = f"and {size - count} more of each column · " if size > count else ""
        values = comparison._tabulate_designs(ROWS_PER_DIFFERENCE * count)
        if values and values.defaults and not lists_defaults:
            values = values._replace(defaults=(DEFAULTS_LEFT_OUT,))
        return markup.block(
            f"<p><b>{escape(sides.headline(changes), 240)}</b></p>",
            designs.write_tables(comparison.model, values) if values else "",
            markup.quiet(escape(f"{comparison.model.name} · {sides.choice(changes)}")),
            markup.table(
                head,
                [row for change in shown_changes for row in _format_html_rows(sides, change, count, marks)],
            ),
            *(f"<p>{escape(text)}</p>" for text in notes),
            markup.quiet(
                f"{more}{escape(sides.method())} · "
                "for other columns: <code>.table(column)</code>, <code>.plot(column)</code>"
                + (" · <code>.show()</code> plays both sides" if may_play(comparison.model) else "")
            ),
        )

    def build(count: int) -> str:
        """Leave out the test bed's defaults before any rows."""
        html = write(count, lists_defaults=True)
        return html if len(html.encode()) <= markup.BYTES_MAX else write(count, lists_defaults=False)

    return markup.fit(build, [8, 6, 4, 2, 1])

"""A comparison in a notebook: small tables of at most 8 kB, without scripts and URLs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._base import units
from distlab._markup import markup
from distlab._markup.markup import escape

if TYPE_CHECKING:
    from distlab._outputs.compare import Comparison


def compare_html(comparison: Comparison) -> str:
    """A comparison: each difference with its interval and ratio, and whether the interval excludes 0."""
    about = comparison.column(comparison.main_column)
    every = comparison.table(about.name)
    scale, dims = units.field_factor(about), list(comparison.dims)

    def build(count: int) -> str:
        rows = []
        for row in every[:count]:
            difference = (row[key] * scale for key in ("difference", "low", "high"))
            rows.append(
                (
                    *(escape(units.value_text(row[d], comparison.field(d)), 40) for d in dims),
                    markup.Number(units.number(row["value"] * scale)),
                    markup.Number(units.with_interval(*difference)),
                    markup.Number(units.number(row["ratio"], 3)),
                    "yes" if row["differs"] else "no",
                )
            )
        head = (
            *map(markup.code, dims),
            markup.Number(markup.code(about.name) + markup.unit_note(about)),
            markup.Number("difference"),
            markup.Number("ratio"),
            "differs" if comparison.model.exact else "interval excludes 0",
        )
        kind = "paired, common random numbers" if comparison.paired else "unpaired (Welch)"
        level = units.number(100 * comparison.confidence)
        how = f"{comparison.reps} repetitions, {level} % intervals, {kind}"
        how = "exact" if comparison.model.exact else how
        base = units.value_text(comparison.baseline, comparison.field(comparison.over))
        more = len(every) - min(count, len(every))
        return markup.block(
            f"<p><b>{escape(comparison.model.name)}</b> · difference from {escape(comparison.over)} "
            f"{escape(base, 60)}</p>",
            markup.table(head, rows),
            *(f"<p>{escape(text)}</p>" for text in comparison._notes(about.name)),
            markup.quiet(
                (f"and {more} more · " if more else "") + f"{escape(how)} · "
                "for other columns: <code>.table(column)</code>, <code>.plot(column)</code>"
            ),
        )

    return markup.fit(build, [24, 16, 10, 5, 2])

"""Notes on failed requests, for a what-if that asserts on or shows a latency, whose values exclude them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._outputs import omitted, unanswered

if TYPE_CHECKING:
    from distlab._studies.whatif.study import WhatIf

ROWS_SEEN = 8  # metrics that the table in a notebook shows


def notes(result: WhatIf, base: str) -> list[str]:
    """Return a sentence for the base and each variant whose latency leaves out failed requests.

    `base` is the label of the base.
    """
    sentences, model = [], result.sweep.model
    any_counted = False
    for label in (base, *result.labels):
        asserted_columns = [v.column for v in result.verdicts if v.variant == label]
        shown = [*asserted_columns, *result.metrics[:ROWS_SEEN]]
        column = next((name for name in shown if share(result, name, label) > omitted.ROUNDING), None)
        if column and unanswered.failed_shares(result.sweep, column, result._bounds(label)) is not None:
            any_counted = True
        elif (
            not column
            or share(result, column, label) < omitted.NOTABLE
            or not omitted.unwatched(model, shown)
        ):
            continue
        sentences.append(f"{label}: {omitted.sentence(model, column, share(result, column, label))}")
    return sentences + ([unanswered.IN_COMPARISONS] if any_counted and result.labels else [])


def share(result: WhatIf, column: str, label: str) -> float:
    """The share of a variant's requests that a column leaves out; 0 unless it is a latency."""
    rule = omitted.left_out(result.sweep.model, column)
    return float(rule.share([result.value(name, label)[0] for name in rule.columns])) if rule else 0.0

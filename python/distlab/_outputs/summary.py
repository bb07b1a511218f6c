"""Describe the result of a sweep in a few lines of text."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._base import cells, units
from distlab._base.checks import text_table
from distlab._inputs.recipe import maybe

if TYPE_CHECKING:
    from distlab._outputs.protocols import StoredSweep


def summary(sweep: StoredSweep) -> str:
    """A short description, with the main column at the first, middle and last point."""
    names = [sweep.main_column]
    lines = [repr(sweep)[1:-1]]
    spots = sorted({0, sweep.points // 2, sweep.points - 1})
    rows = []
    for name in names:
        known, column = sweep._at(spots).theory(name), sweep.column(name)
        for k, (p, text) in enumerate(zip(spots, cells.texts(sweep, name, spots, unit=True), strict=True)):
            closed = "" if known is None or np.isnan(known[k]) else float(known[k])
            at = ", ".join(f"{d}={units.value_text(v, sweep.field(d))}" for d, v in sweep.point(p).items())
            rows.append(
                (at or "one point", text, closed if closed == "" else units.value_text(closed, column))
            )
        lines.append(text_table(rows, ("point", name, "closed form" if known is not None else "")))
        if known is not None:
            lines += dict.fromkeys(filter(None, sweep._at(spots).why_no_theory(name)))
    others = len(sweep.model.columns) - len(names)
    if sweep.points > len(spots) or others:
        lines.append(
            f"{len(spots)} of {sweep.points} points and {len(names)} of {len(names) + others} columns; "
            "frame() has all"
        )
    if not sweep.model.exact and sweep.reps > 1:
        random = "common random numbers" if sweep.crn else "independent points"
        lines.append(
            f"{sweep.reps} repetitions, {100 * sweep.confidence:g} % intervals, seed {sweep.seed}, {random}"
        )
    if sweep._failed:
        p, r, code, text = sweep._failed[0]
        lines.append(f"{len(sweep._failed)} rows failed; the first: point {p}, rep {r}: {code}: {text}")
        again = maybe(sweep.model, sweep._rows[p], sweep._pool, sweep._keys[p, r], sweep.seed, (p, r))
        lines += [f"repeat it with: {again}"] if again else []
    return "\n".join(lines + sweep.remarks)

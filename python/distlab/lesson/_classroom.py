"""The guesses of many learners in one picture: what a class believed, beside what was measured."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from distlab.lesson import _figure

if TYPE_CHECKING:
    from distlab._base.aliases import Axes
    from distlab._base.style import Picture

SHOWN = 60  # intervals


def classroom(entries: Sequence[Mapping[str, Any]]) -> Picture:
    """How many chose each curve, and every interval: green where it holds the measured answer."""
    if not entries:
        raise ValueError("there are no guesses to draw")
    letters = sorted({*"ABCD", *(str(e["choice"]) for e in entries)})
    votes, right = Counter(str(e["choice"]) for e in entries), str(entries[0].get("right", ""))
    rows = sorted(entries, key=lambda e: (e["low"] + e["high"]) / 2)[:SHOWN]
    truth = next((float(e["truth"]) for e in entries if e.get("truth") is not None), None)

    def paint(axes: Sequence[Axes]) -> None:
        from matplotlib.ticker import MaxNLocator

        left, other = axes
        colours = [_figure.GOOD if letter == right else _figure.MUTED for letter in letters]
        left.bar(letters, [votes[letter] for letter in letters], color=colours)
        left.set_xlabel("curve (letter; green: what was measured)")
        left.set_ylabel("learners (count)")
        if isinstance(ticks := left.yaxis.get_major_locator(), MaxNLocator):
            ticks.set_params(integer=True)
        for k, entry in enumerate(rows):
            holds = truth is None or entry["low"] <= truth <= entry["high"]
            other.plot(
                [entry["low"], entry["high"]],
                [k, k],
                linewidth=4,
                color=_figure.GOOD if holds else _figure.BAD,
            )
        if truth is not None:
            other.axvline(truth, color=_figure.EXACT, linewidth=1.4)
        other.set_yticks([])
        other.set_ylabel("one line a learner (guess)")
        other.set_xlabel(
            f"90 % intervals ({entries[0].get('unit') or 'number'}); the line is the measured answer"
        )

    size = (10.0, 2.6 + 0.05 * len(rows))
    return _figure.draw(paint, size=size, panels=2, caption=f"guesses of {len(entries)} learners")

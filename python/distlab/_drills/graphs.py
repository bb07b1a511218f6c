"""The graphs of a console: one small SVG for each signal, in the text colour of the page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

import numpy as np

from distlab._base import style, units
from distlab._drills.terms import Briefing, Move, Signal, amount, clock
from distlab._markup.markup import escape

WIDTH, LEFT, RIGHT, TOP, PLOT, BELOW = 250, 50, 12, 12, 68, 17  # pixels
COLOURS = (*style.COLOURS[:6], "#8A8F98", "#8C564B")
DASHES = ("", "5 2", "2 2", "7 2 2 2", "4 6", "1 4", "9 6", "3 9")  # lines that coincide stay visible
STRIP, SHADES = 10, 8  # of a heat map: pixels of a row, levels of colour
POINTS_MAX = 400
Series = dict[str, tuple[np.ndarray, np.ndarray]]


def by_place(metrics: np.ndarray, signal: str, places: Sequence[str]) -> Series:
    """Times and values of a signal for each place that has any; "" is the system as a whole."""
    rows = metrics[metrics["signal"] == signal]
    parts = {place: rows[rows["place"] == place] for place in ("", *places)}
    return {place: (part["time"], part["value"]) for place, part in parts.items() if len(part)}


def board(
    briefing: Briefing, metrics: np.ndarray, now: float, moves: Sequence[Move], start: float | None = None
) -> str:
    """All signals up to now, with the page, the moves and, once it is known, the start of the fault."""
    every = {name: by_place(metrics, name, list(briefing.places)) for name in briefing.signals}
    drawn = {place for series in every.values() if len(series) <= len(COLOURS) for place in series}
    order = [place for place in briefing.places if place in drawn]
    marks = [(briefing.paged, "page", "currentColor")]
    marks += [(move.done, f"({k})", "currentColor") for k, move in enumerate(moves, 1)]
    marks += [] if start is None else [(start, "fault", "#d6453d")]
    panels = []
    for name, series in every.items():
        if series:
            signal = briefing.signals[name]
            paint = _lines if len(series) <= len(COLOURS) else _heat
            body, height, legend = paint(signal, series, now, order)
            title = escape(units.title(name))
            panels.append(
                f'<div><b title="{escape(name)}: {escape(signal.doc)}">{title}</b>'
                f'<svg viewBox="0 0 {WIDTH} {TOP + height + BELOW}" role="img" aria-label="{title}" '
                f'font-size="10" fill="currentColor">{body}{_frame(now, height, marks)}</svg>'
                f'<div class="k">{legend}</div></div>'
            )
    return f'<div class="graphs">{"".join(panels)}</div>'


def _x(time: np.ndarray | float, now: float) -> np.ndarray:
    return LEFT + (WIDTH - LEFT - RIGHT) * np.asarray(time) / now


def _text(x: float, y: float, text: str, anchor: str, more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}"{more}>{escape(text)}</text>'


def _frame(now: float, height: int, marks: Sequence[tuple[float, str, str]]) -> str:
    """The time axis and the marks. A label that would touch an earlier one is left out."""
    bottom = TOP + height
    parts = [
        f'<path d="M{LEFT} {TOP}V{bottom}H{WIDTH - RIGHT}" fill="none" stroke="currentColor" opacity=".4"/>'
    ]
    steps = (1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600)
    step = next((s for s in steps if now / s <= 4.5), 3600 * int(now / 3600 / 4 + 1))
    parts += [_text(float(_x(t, now)), bottom + 12, clock(t), "middle") for t in range(0, int(now) + 1, step)]
    free = 0.0
    for time, label, colour in sorted(mark for mark in marks if mark[0] <= now):
        x, half = float(_x(time, now)), 2.6 * len(label)
        parts.append(
            f'<path d="M{x:.0f} {TOP}V{bottom}" stroke="{colour}" stroke-dasharray="2 3" opacity=".6"/>'
        )
        if x - half >= free:
            parts.append(_text(x, TOP - 3, label, "middle", f' font-size="9" fill="{colour}"'))
            free = x + half + 6
    return "".join(parts)


def value_range(series: Series) -> tuple[float, float]:
    """From zero, unless all values lie so far above it that their differences would vanish."""
    values = np.concatenate([values for _, values in series.values()])
    values = values[np.isfinite(values)]
    low, high = (float(values.min()), float(values.max())) if len(values) else (0.0, 1.0)
    low = low if low < 0 or (low > 100 and high > low > 0.9 * high) else 0.0
    return low, high if high > low else low + 1


def _lines(signal: Signal, series: Series, now: float, order: Sequence[str]) -> tuple[str, int, str]:
    low, high = value_range(series)
    parts, legend = [], []
    for n, (place, (times, values)) in enumerate(series.items()):
        k = order.index(place) if place and len(order) <= len(COLOURS) else n
        colour = COLOURS[k] if place else "currentColor"
        picked = np.unique(np.linspace(0, len(times) - 1, min(len(times), POINTS_MAX)).round().astype(int))
        ys = TOP + PLOT * (high - np.clip(values[picked], low, high)) / (high - low)
        path = "".join(_steps(_x(times[picked], now), ys))
        dash = f' stroke-dasharray="{DASHES[n]}"' if n else ""
        parts.append(f'<path d="{path}" fill="none" stroke="{colour}" stroke-width="1.5"{dash}/>')
        if len(times) < 4:
            dots = zip(_x(times, now), ys, strict=True)
            parts += [f'<circle cx="{x:.0f}" cy="{y:.0f}" r="2" fill="{colour}"/>' for x, y in dots]
        last = escape(f"{place or 'latest'}: {amount(values[-1], signal.unit)}")
        legend.append(f'<span><i style="background:{colour}"></i>{last}</span>')
    for y, value in ((TOP + 6, high), (TOP + PLOT, low)):
        parts.append(_text(LEFT - 3, y, amount(value, signal.unit), "end"))
    return "".join(parts), PLOT, " ".join(legend)


def _steps(xs: np.ndarray, ys: np.ndarray) -> Iterator[str]:
    """The pieces of a path, which has a gap where samples are missing."""
    gaps = np.diff(xs, prepend=-np.inf)
    usual = np.median(gaps[1:]) if len(xs) > 1 else 0.0
    for x, y, gap in zip(xs.tolist(), ys.tolist(), gaps.tolist(), strict=True):
        yield f"{'M' if gap > 2.5 * usual else 'L'}{x:.1f} {y:.0f}"


def _heat(signal: Signal, series: Series, now: float, _order: Sequence[str]) -> tuple[str, int, str]:
    """A row for each place, where there are too many for lines."""
    low, high = value_range(series)
    parts = []
    for row, (place, (times, values)) in enumerate(series.items()):
        y = TOP + row * STRIP
        parts.append(
            _text(LEFT - 3, y + 8, place or "all", "end", f' font-size="{min(9, 85 // len(place or "all"))}"')
        )
        usual = np.median(np.diff(times)) if len(times) > 1 else now / 50
        ends, begins = _x(times, now), _x(np.maximum(times - usual, 0), now)
        shades = np.round(SHADES * (np.clip(values, low, high) - low) / (high - low)).astype(int)
        pieces = np.cumsum(np.diff(times, prepend=times[0]) > 1.5 * usual)
        for (shade, _), group in groupby(range(len(times)), lambda k: (shades[k], pieces[k])):  # noqa: B023
            ks = list(group)
            parts.append(
                f'<rect x="{begins[ks[0]]:.1f}" y="{y}" width="{ends[ks[-1]] - begins[ks[0]]:.1f}" '
                f'height="{STRIP - 1}" fill="{COLOURS[0]}" opacity="{0.08 + 0.92 * shade / SHADES:.2f}"/>'
            )
    legend = " ".join(
        f'<span><i style="background:{COLOURS[0]};opacity:{shade}"></i>'
        f"{escape(amount(value, signal.unit))}</span>"
        for shade, value in ((0.08, low), (1, high))
    )
    return "".join(parts), STRIP * len(series), legend

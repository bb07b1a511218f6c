"""Sparklines: small inline SVG plots in the text colour of the page."""

from __future__ import annotations

import numpy as np

from distlab._markup.markup import escape

WIDTH, HEIGHT, PAD = 240, 52, 4


def curve(values: np.ndarray, caption: str) -> str:
    """One curve from 0 to 1."""
    return _svg(f'<path d="{_path(np.asarray(values, float), 0.0, 1.0)}"/>', caption, "1", "0")


def _path(row: np.ndarray, low: float, high: float) -> str:
    """An SVG path with gaps for missing values."""
    span = high - low or 1.0
    steps, down = [], False
    for i, value in enumerate(row):
        if not np.isfinite(value):
            down = False
            continue
        x = PAD + (WIDTH - 2 * PAD) * i / max(len(row) - 1, 1)
        y = HEIGHT - PAD - (HEIGHT - 2 * PAD) * (value - low) / span
        steps.append(f"{'L' if down else 'M'}{x:.0f} {y:.1f}")
        down = True
    return "".join(steps)


def _svg(paths: str, caption: str, high: str, low: str) -> str:
    text = f'<text x="{WIDTH + 4}" y="%d" font-size="11" fill="currentColor" stroke="none">%s</text>'
    labels = text % (12, escape(high)) + text % (HEIGHT - 3, escape(low))
    return (
        f'<div><svg width="{WIDTH + 48}" height="{HEIGHT}" role="img" fill="none" stroke="currentColor" '
        f'stroke-width="1.6"><title>{escape(caption)}</title>{paths}{labels}</svg>'
        f'<span class="q"> {escape(caption)}</span></div>'
    )

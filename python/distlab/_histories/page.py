"""HTML representations of histories and verdicts in notebooks, and a self-contained page for a verdict."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from distlab._base.files import PAGE, write_text
from distlab._histories.operation import describe, value_text
from distlab._histories.reading import lines_text
from distlab._histories.timeline import bars, label, title
from distlab._histories.why import OPERATIONS_SHOWN, remarks, when
from distlab._markup.markup import block, code, escape, fit, page_table, quiet, table
from distlab._markup.reading import report, scrolling

if TYPE_CHECKING:
    from distlab._histories.history import History
    from distlab._histories.sessions import Guarantee
    from distlab._histories.timeline import Bar
    from distlab._histories.verdict import Verdict


LANE, BAR, STEP, WIDE, LEFT = 26, 18, 34, 90, 86
WIDTH_MAX = 6000
COLOURS = {"ok": "#56B4E9", "info": "#E69F00", "fail": "#BBBBBB"}
RED = "#C62828"
SHOWN = 8  # operations of a history
INLINE_BARS = 14  # in a notebook's cell, 8 kB
ROWS_ON_PAGE = 500
STRETCH = 1000  # pixels that few events take on a page
PAGE_CSS = (
    ".red{color:var(--red);font-weight:600}.q{color:var(--soft)}.dl-text pre{white-space:pre-wrap}"
    ".dl-text{max-width:1200px}h1::first-letter{text-transform:uppercase}"
    # On a phone the last cell of a row takes a line of its own.
    "@media(max-width:600px){tr{display:flex;flex-wrap:wrap;padding:6px 0}tr:has(th){display:none}"
    "tr:has(td)+tr{border-top:1px solid var(--line)}.dl-text td{padding:0 12px 0 0;border:0}"
    "td:last-child{flex-basis:100%;color:var(--soft);font-weight:400}}"
)


def given_or_written(page: str, path: str | os.PathLike[str] | None) -> str | None:
    """The page itself, or None after it was written to a file."""
    if path is None:
        return page
    write_text(path, [page], PAGE)
    return None


def history_html(history: History) -> str:
    """A history: the number of operations of each kind, and the first operations."""
    transactions = "txn" in history.functions
    check = "check_isolation(history, level)" if transactions else "check_linearizable(history, spec)"

    def build(count: int) -> str:
        rows = [
            (
                str(op.index),
                str(op.process),
                code(op.f),
                _cell(op.key),
                _cell(op.argument),
                _cell(op.result),
                op.outcome,
            )
            for op in map(history.__getitem__, range(min(count, len(history))))
        ]
        how = history.outcomes
        counts = ", ".join(f"{n} {escape(f)}" for f, n in list(history.functions.items())[:12])
        source = f" · {escape(history.source[-60:])}" if history.source else ""
        more, processes = len(history) - len(rows), len(history.processes)
        return block(
            f"<p><b>history</b> · {len(history)} operations of {processes} processes{source}</p>",
            quiet(f"{counts} · ok {how['ok']}, fail {how['fail']}, unknown {how['info']}"),
            table(("", "process", "f", "key", "argument", "result", "outcome"), rows),
            quiet(
                (f"and {more} more; " if more > 0 else "")
                + f"<code>.frame()</code> <code>.select(...)</code> <code>dl.{check}</code>"
            ),
        )

    return fit(build, [SHOWN, 4, 0])


def _cell(value: object) -> str:
    return "" if value is None else escape(value_text(value, 30))


def timeline_svg(verdict: Verdict | Guarantee, limit: int, stretch: float = 0) -> str:
    """The operations as bars in the order of events, with a lane for each process.

    Few events are stretched to this width, so that their names can be read.
    """
    drawn, lanes, top = bars(verdict, limit)
    step = min(STEP, max(6, (WIDTH_MAX - LEFT) / (top + 1)))
    step = max(step, min(WIDE, stretch / (top + 1)))
    width, height = LEFT + step * (top + 1), LANE * len(lanes) + 30
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="{width:.0f}" height="{height}" font-size="11" '
    head += 'font-family="sans-serif" role="img" aria-label="operations of each process in order of events">'
    parts = [head]
    for i, lane in enumerate(lanes):
        parts.append(f'<text x="2" y="{LANE * i + 17}" fill="currentColor">{escape(lane)}</text>')
    for bar in drawn:
        parts.append(_bar(bar, step, lines_text(verdict.history, bar.op.index, " ({})")))
    place = f'x="{LEFT}" y="{height - 6}" fill="currentColor" opacity=".7"'
    parts.append(f"<text {place}>order of events (number) →</text></svg>")
    return "".join(parts)


def _bar(bar: Bar, step: float, place: str) -> str:
    x, w = LEFT + step * bar.start, max(step * (bar.end - bar.start), 2)
    y = LANE * bar.lane + 4
    red = bar.role in ("stuck", "witness")
    frame = f' stroke="{RED}" stroke-width="{3 if bar.role == "stuck" else 2}"' if red else ""
    dash = ' stroke-dasharray="4 2"' if red and bar.open else ""
    text = label(bar.op)
    fits = int(w / 6)
    text = text if len(text) <= fits else text[: max(fits - 1, 0)] + "…" if fits > 2 else ""
    mark = ""
    if bar.point is not None:
        at = LEFT + step * bar.point
        mark = f'<path d="M{at:.1f} {y - 2}v{BAR + 4}" stroke="currentColor" stroke-width="2"/>'
    return (
        f"<g><title>{escape(title(bar.op))}{place}</title>"
        f'<rect x="{x:.1f}" y="{y}" width="{w:.1f}" height="{BAR}" '
        f'rx="2" fill="{COLOURS[bar.op.outcome]}" opacity="{0.5 if bar.open else 1}"{frame}{dash}/>'
        f'<text x="{x + 3:.1f}" y="{y + 13}" fill="#111">{escape(text)}</text>{mark}</g>'
    )


def verdict_html(verdict: Verdict) -> str:
    """A verdict: the result, the explanation and a small plot."""
    lines, history = remarks(verdict.explain()), verdict.history
    places = ""
    if verdict.valid is False and history.reading.lines is not None:
        listed = verdict.witness[:OPERATIONS_SHOWN]
        items = (f"{lines_text(history, op.index)}: {escape(describe(op))}" for op in listed)
        places = f"<p>{'<br>'.join(items)}</p>"

    def build(count: int) -> str:
        head = f"<p><b>{escape(lines[0])}</b></p>"
        why = "".join(f"<p>{escape(line)}</p>" for line in lines[1:])
        picture = f'<div style="overflow-x:auto">{timeline_svg(verdict, count)}</div>' if count else ""
        hints = quiet("<code>.witness .window .order .plot() .to_html(path)</code>")
        return block(head, why, picture, places, hints)

    return fit(build, [INLINE_BARS, 8, 4, 0])


def verdict_page(verdict: Verdict) -> str:
    """A verdict as a self-contained HTML page."""
    lines = remarks(verdict.explain())
    red = " class=red" if verdict.valid is False else ""
    parts = [f"<h1{red}>{escape(verdict.words)}</h1>", f"<p>{escape(lines[0])}</p>"]
    if verdict.history.source:
        parts.append(f"<p class=q>{escape(verdict.history.source)}</p>")
    parts += [f"<p>{escape(line)}</p>" for line in lines[1:]]
    parts.append(scrolling(timeline_svg(verdict, 200, STRETCH)))
    parts.append(
        "<p class=q>Blue: ok. Grey: failed. "
        "Orange: unknown outcome; the operation may take effect at any time after its call. "
        + ("Red frame: these operations have no valid order. " if verdict.valid is False else "")
        + ("Vertical mark: a time at which the operation can take effect." if verdict.valid else "")
        + "</p>"
    )
    shown = verdict.witness if verdict.valid is False else verdict.order
    heading = "Operations without a valid order" if verdict.valid is False else "A valid order"
    if shown:
        listed = shown[:ROWS_ON_PAGE]
        rows = [(str(k), escape(describe(op)), escape(when(verdict, op))) for k, op in enumerate(listed, 1)]
        marks = ["red" if verdict.stuck and op.index == verdict.stuck.index else "" for op in listed]
        order = page_table(("", "operation", "when"), rows, marks, thead=False)
        parts += [f"<h2>{heading}</h2>", scrolling(order)]
        if len(shown) > ROWS_ON_PAGE:
            parts.append(f"<p class=q>and {len(shown) - ROWS_ON_PAGE} more</p>")
    return report(verdict.words, PAGE_CSS, "".join(parts))

"""Render a `SessionVerdict` as text, as notebook output, or as a standalone HTML page."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.checks import plural
from distlab._histories.operation import describe, time_text
from distlab._histories.page import PAGE_CSS, timeline_svg
from distlab._histories.reading import lines_text
from distlab._histories.why import when
from distlab._markup.markup import block, code, escape, fit, page_table, quiet, table
from distlab._markup.reading import report, scrolling

if TYPE_CHECKING:
    from distlab._histories.sessions import Guarantee, SessionVerdict


MAX_OPERATIONS_SHOWN = 40  # operations in a picture
PICTURE_WIDTH = 740  # pixels


def verdict_lines(verdict: SessionVerdict) -> list[str]:
    """Return the verdict on each guarantee as lines of text."""
    history, details = verdict.history, verdict.details
    parts = ((len(history), "operation"), (details["sessions"], "session"), (details["keys"], "key"))
    size = "{} of {} on {}".format(*(plural(count, word) for count, word in parts))
    lines = [f"{_headline(verdict)}.", f"Checked: {size} ({verdict.seconds:.3g} s)."]
    width = max(len(guarantee.name) for guarantee in verdict)
    for guarantee, text in _violation_texts(verdict):
        lines.append(f"{guarantee.name:<{width}}  {_status_text(guarantee)}")
        if text:
            lines.append(f"{'':<{width}}  {text}")
    return lines + _remarks(verdict)


def _headline(verdict: SessionVerdict) -> str:
    if verdict.valid is None or not verdict.strongest:
        return verdict.words
    levels = verdict.strongest
    return f"{verdict.words}; strongest level{'s' if len(levels) > 1 else ''} kept: {', '.join(levels)}"


def _violation_texts(verdict: SessionVerdict) -> list[tuple[Guarantee, str]]:
    """Pair each guarantee with the text of its earliest violation; a repeated text becomes a reference."""
    first_with_text: dict[str, str] = {}
    texts = []
    for guarantee in verdict:
        first_name = first_with_text.setdefault(guarantee.text, guarantee.name)
        is_repeat = guarantee.text and first_name != guarantee.name
        text = f"The earliest violation is that of {first_name}." if is_repeat else _with_lines(guarantee)
        texts.append((guarantee, text))
    return texts


def _with_lines(guarantee: Guarantee) -> str:
    """Return the text of the earliest violation, and where the file has each of its operations."""
    history = guarantee.history
    if history.reading.lines is None or not guarantee.witness:
        return guarantee.text
    places = (f"{describe(op)} ({lines_text(history, op.index)})" for op in guarantee.witness)
    return f"{guarantee.text} See {'; '.join(places)}."


def _status_text(guarantee: Guarantee) -> str:
    if guarantee.valid is None:
        return "not checked (no operation concerned)"
    if guarantee.valid:
        return f"kept ({plural(guarantee.judged, 'operation')} concerned)"
    return f"BROKEN by {guarantee.violations} of {guarantee.judged} operations concerned"


def _remarks(verdict: SessionVerdict) -> list[str]:
    """Return caveats about the verdict and hints on options that would change it."""
    lines = []
    history, options = verdict.history, verdict.options
    stale = verdict.staleness[verdict.versions_behind > 0]
    if len(stale):
        reads, times = plural(int(np.count_nonzero(verdict.versions_behind >= 0)), "read"), ""
        if history.parts["timed"]:
            median, longest = (
                time_text(round(seconds * 1e9)) for seconds in (np.median(stale), np.max(stale))
            )
            times = f", at most {longest} before" + (f" (median {median})" if len(stale) > 1 else "")
        lines.append(f"{len(stale)} of {reads} returned a value that had been replaced{times}.")
    if verdict.details["ambiguous"]:
        lines.append(
            f"Left out: {plural(verdict.details['ambiguous'], 'read')} of values that were written twice."
        )
    if verdict.details["unwritten"]:
        lines.append(
            f"{plural(verdict.details['unwritten'], 'read')} returned a value that nobody wrote. "
            "If keys have a value at first, use initial=..."
        )
    if len(history) and len(history.processes) == len(history):
        lines.append(
            "Every operation has a process of its own, so there are no sessions to check: record the same "
            "process for all operations of a client."
        )
    if not history.parts["timed"] and {"bounded_staleness", "convergence"} & set(verdict.guarantees):
        lines.append("The history has no times, which bounded_staleness and convergence need.")
    broken = [name for name in verdict.broken if name not in ("bounded_staleness", "convergence")]
    if broken and options["version_order"] == "real_time":
        by_sessions: dict[str, Any] = options | {"version_order": "sessions"}
        rechecked = _core.history_sessions(verdict.core, **by_sessions)["guarantees"]
        now_kept = [name for name in broken if rechecked[name]["valid"] is not False]
        if now_kept:
            lines.append(
                f'If the store need not keep real time between processes, use version_order="sessions": '
                f"then {', '.join(now_kept)} {'is' if len(now_kept) == 1 else 'are'} kept."
            )
    if "monotonic_reads" in broken and {"monotonic_writes", "writes_follow_reads"} & set(broken):
        lines.append(
            "Reads go back, so monotonic_writes and writes_follow_reads may be broken for the same reason: "
            "a client that moves to an older copy sees the same as one whose copy applies writes in the "
            "wrong order."
        )
    return lines


def session_html(verdict: SessionVerdict) -> str:
    """Render a verdict as HTML for a notebook: a table of the guarantees, and the first violation."""

    def build(count: int) -> str:
        rows = [
            (code(guarantee.name), escape(_status_text(guarantee)), escape(text) if count else "")
            for guarantee, text in _violation_texts(verdict)
        ]
        broken = [guarantee for guarantee in verdict if guarantee.valid is False]
        picture = (
            f'<div style="overflow-x:auto">{timeline_svg(broken[0], count, PICTURE_WIDTH)}</div>'
            if count and broken
            else ""
        )
        return block(
            f"<p><b>{escape(_headline(verdict))}</b></p>",
            table(("guarantee", "verdict", "earliest violation"), rows),
            picture,
            quiet("<code>.explain()</code> <code>.plot(name)</code> <code>.to_html(path)</code>"),
        )

    return fit(build, [14, 8, 4, 0])


def session_page(verdict: SessionVerdict) -> str:
    """A verdict as a self-contained HTML page."""
    lines = verdict_lines(verdict)
    red = " class=red" if verdict.valid is False else ""
    parts = [f"<h1{red}>{escape(verdict.words)}</h1>", f"<p>{escape(lines[0])}<br>{escape(lines[1])}</p>"]
    if verdict.history.source:
        parts.append(f"<p class=q>{escape(verdict.history.source)}</p>")
    parts += [f"<p>{escape(line)}</p>" for line in _remarks(verdict)]
    meanings = _core.guarantees()
    rows = [
        (guarantee.name, escape(_status_text(guarantee)), escape(meanings[guarantee.name]))
        for guarantee in verdict
    ]
    marks = ["red" if guarantee.valid is False else "" for guarantee in verdict]
    parts.append(scrolling(page_table(("guarantee", "verdict", "what it says"), rows, marks, thead=False)))
    for guarantee, text in _violation_texts(verdict):
        if not guarantee.text or not text.startswith(guarantee.text):
            continue
        parts.append(f"<h2>{guarantee.name}</h2><p>{escape(guarantee.text)}</p>")
        parts.append(scrolling(timeline_svg(guarantee, MAX_OPERATIONS_SHOWN, PICTURE_WIDTH)))
        witness = [(escape(describe(op)), escape(when(verdict, op))) for op in guarantee.witness]
        parts.append(scrolling(page_table((), witness, thead=False)))
    parts.append(
        "<p class=q>Red frame: the operations of the earliest violation. Blue: ok. Grey: failed. Orange: "
        "unknown outcome.</p>"
    )
    return report(verdict.words, PAGE_CSS, "".join(parts))

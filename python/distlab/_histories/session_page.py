"""What is said about a `SessionVerdict`: as text, in a notebook, and as a page of its own."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._histories.operation import describe, time_text
from distlab._histories.page import PAGE_CSS, timeline_svg
from distlab._histories.why import when
from distlab._markup.markup import block, code, escape, fit, page_table, quiet, table
from distlab._markup.reading import report, scrolling

if TYPE_CHECKING:
    from distlab._histories.sessions import Guarantee, SessionVerdict


CONTEXT = 40  # operations in a picture
WIDTH = 740  # of a picture, in pixels


def told(verdict: SessionVerdict) -> list[str]:
    """The verdict on each guarantee, line by line."""
    history, found = verdict.history, verdict.details
    parts = ((len(history), "operation"), (found["sessions"], "session"), (found["keys"], "key"))
    size = "{} of {} on {}".format(*(_count(n, word) for n, word in parts))
    lines = [f"{_head(verdict)}.", f"Checked: {size} ({verdict.seconds:.3g} s)."]
    width = max(len(one.name) for one in verdict)
    for one, text in _texts(verdict):
        lines.append(f"{one.name:<{width}}  {_answer(one)}")
        if text:
            lines.append(f"{'':<{width}}  {text}")
    return lines + _remarks(verdict)


def _count(number: int, word: str) -> str:
    return f"{number} {word}{'s' if number != 1 else ''}"


def _head(verdict: SessionVerdict) -> str:
    if verdict.valid is None or not verdict.strongest:
        return verdict.words
    levels = verdict.strongest
    return f"{verdict.words}; strongest level{'s' if len(levels) > 1 else ''} kept: {', '.join(levels)}"


def _texts(verdict: SessionVerdict) -> list[tuple[Guarantee, str]]:
    """Each guarantee with its earliest violation, which is told once."""
    first: dict[str, str] = {}
    texts = []
    for one in verdict:
        same = first.setdefault(one.text, one.name)
        told_before = one.text and same != one.name
        texts.append((one, f"The earliest violation is that of {same}." if told_before else one.text))
    return texts


def _answer(one: Guarantee) -> str:
    if one.valid is None:
        return "not checked (no operation concerned)"
    if one.valid:
        return f"kept ({_count(one.judged, 'operation')} concerned)"
    return f"BROKEN by {one.violations} of {one.judged} operations concerned"


def _remarks(verdict: SessionVerdict) -> list[str]:
    """What else one should know before believing it."""
    lines = []
    history, options = verdict.history, verdict.options
    stale = verdict.staleness[verdict.versions_behind > 0]
    if len(stale):
        reads, times = _count(int(np.count_nonzero(verdict.versions_behind >= 0)), "read"), ""
        if history.parts["timed"]:
            middle, most = (time_text(round(t * 1e9)) for t in (np.median(stale), np.max(stale)))
            times = f", at most {most} before" + (f" (median {middle})" if len(stale) > 1 else "")
        lines.append(f"{len(stale)} of {reads} returned a value that had been replaced{times}.")
    if verdict.details["ambiguous"]:
        lines.append(
            f"Left out: {_count(verdict.details['ambiguous'], 'read')} of values that were written twice."
        )
    if verdict.details["unwritten"]:
        lines.append(
            f"{_count(verdict.details['unwritten'], 'read')} returned a value that nobody wrote. If keys "
            "have a value at first, use initial=..."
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
        again = _core.history_sessions(verdict.core, **by_sessions)["guarantees"]
        saved = [name for name in broken if again[name]["valid"] is not False]
        if saved:
            lines.append(
                f'If the store need not keep real time between processes, use version_order="sessions": '
                f"then {', '.join(saved)} {'is' if len(saved) == 1 else 'are'} kept."
            )
    if "monotonic_reads" in broken and {"monotonic_writes", "writes_follow_reads"} & set(broken):
        lines.append(
            "Reads go back, so monotonic_writes and writes_follow_reads may be broken for the same reason: "
            "a client that moves to an older copy sees the same as one whose copy applies writes in the "
            "wrong order."
        )
    return lines


def session_html(verdict: SessionVerdict) -> str:
    """A verdict in a notebook: a table of the guarantees, and the first violation."""

    def build(count: int) -> str:
        rows = [
            (code(one.name), escape(_answer(one)), escape(text) if count else "")
            for one, text in _texts(verdict)
        ]
        broken = [one for one in verdict if one.valid is False]
        picture = (
            f'<div style="overflow-x:auto">{timeline_svg(broken[0], count, WIDTH)}</div>'
            if count and broken
            else ""
        )
        return block(
            f"<p><b>{escape(_head(verdict))}</b></p>",
            table(("guarantee", "verdict", "earliest violation"), rows),
            picture,
            quiet("<code>.explain()</code> <code>.plot(name)</code> <code>.to_html(path)</code>"),
        )

    return fit(build, [14, 8, 4, 0])


def session_page(verdict: SessionVerdict) -> str:
    """A verdict as a self-contained HTML page."""
    lines = told(verdict)
    red = " class=red" if verdict.valid is False else ""
    parts = [f"<h1{red}>{escape(verdict.words)}</h1>", f"<p>{escape(lines[0])}<br>{escape(lines[1])}</p>"]
    if verdict.history.source:
        parts.append(f"<p class=q>{escape(verdict.history.source)}</p>")
    parts += [f"<p>{escape(line)}</p>" for line in _remarks(verdict)]
    meanings = _core.guarantees()
    rows = [(one.name, escape(_answer(one)), escape(meanings[one.name])) for one in verdict]
    marks = ["red" if one.valid is False else "" for one in verdict]
    parts.append(scrolling(page_table(("guarantee", "verdict", "what it says"), rows, marks, thead=False)))
    for one, text in _texts(verdict):
        if not one.text or text != one.text:
            continue
        parts.append(f"<h2>{one.name}</h2><p>{escape(one.text)}</p>")
        parts.append(scrolling(timeline_svg(one, CONTEXT, WIDTH)))
        witness = [(escape(describe(op)), escape(when(verdict, op))) for op in one.witness]
        parts.append(scrolling(page_table((), witness, thead=False)))
    parts.append(
        "<p class=q>Red frame: the operations of the earliest violation. Blue: ok. Grey: failed. Orange: "
        "unknown outcome.</p>"
    )
    return report(verdict.words, PAGE_CSS, "".join(parts))

"""A drill as HTML and as text: the alert, the graphs, the log, what can be done. It needs no kernel."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import files
from distlab._base.aliases import FilePath
from distlab._base.checks import text_table
from distlab._drills import dashboards, graphs, staging
from distlab._drills.playbook_values import Action, Move, amount, clock, span, unit_of
from distlab._drills.series import by_place, value_range
from distlab._markup import markup, reading
from distlab._markup.markup import escape, fold

if TYPE_CHECKING:
    from distlab._drills.drill import Drill

LINES_MAX, LINES_IN_TEXT, TRACES = 200, 12, 3
FACTS_OPEN = 4  # with more facts than this, all but the first are folded
PARAGRAPH_MAX = 290  # characters; facts that are longer in total get a paragraph for each place
BARS = "▁▂▃▄▅▆▇█"
STYLE = markup.style(
    ".drill{max-width:860px;line-height:1.4}"
    ".drill .note{border-left:4px solid #d6453d;background:rgba(214,69,61,.11);padding:.4em .8em;"
    "border-radius:4px;margin:.4em 0}.drill .good{border-color:#1a9a5c;background:rgba(26,154,92,.11)}"
    ".drill .plain{border-color:#8b93a1;background:rgba(139,147,161,.12)}"
    f"{graphs.CSS}"
    ".drill .log{max-height:13em;overflow:auto;display:flex;flex-direction:column-reverse;padding:.3em .6em;"
    "font:.85em/1.4 ui-monospace,Menlo,Consolas,monospace;background:rgba(139,147,161,.12);border-radius:4px}"
    ".drill .log p{white-space:pre-wrap;margin:0!important;padding-left:2em;text-indent:-2em}"
    ".drill .bars p{white-space:pre}"
    # No single colour is legible on both light and dark pages, so each is mixed with the text colour.
    ".drill .error{color:color-mix(in srgb,#e5392f 65%,currentColor)}"
    ".drill .warning{color:color-mix(in srgb,#d98200 60%,currentColor)}"
    ".drill .probe{color:color-mix(in srgb,#2f81d6 65%,currentColor);font-weight:600}"
    ".drill details{margin:.3em 0}.drill details>div{padding-left:1.1em}"
    ".drill.drill table{table-layout:auto;margin-left:0}.drill.drill tr{background:none!important}"
    ".drill.drill td{max-width:none;border-bottom:1px solid rgba(139,147,161,.25)}"
    "@media print{.drill{font-size:9pt;line-height:1.25}.drill tr{break-inside:avoid}}"
)


def block(*parts: str) -> str:
    """Wrap HTML fragments in one styled block for a notebook or page."""
    return markup.block(STYLE, '<div class="drill">', *parts, "</div>")


def save(path: FilePath, title: str, body: str) -> str:
    """Write a block as a page of its own; returns the name of the file."""
    page = reading.document(title, "", f"<h1>{escape(title)}</h1>{body}")
    return files.write_text(path, [page, "\n"], files.PAGE)


def note(body: str, kind: str = "") -> str:
    """Return HTML for a coloured strip with a message. It is red unless `kind` is "good" or "plain"."""
    return f'<div class="note {kind}">{body}</div>'


def status(drill: Drill) -> str:
    """Return a line with the current time and the number of moves left."""
    left = drill.moves_left
    return f"Time {clock(drill.time)} of {clock(drill.duration)}, {left} move{'s' if left != 1 else ''} left"


def alert(drill: Drill) -> str:
    """Return HTML with the alert that paged the player, and the description of the system."""
    briefing = drill.briefing
    facts = dashboards.facts(briefing, drill.log)
    facts = facts if sum(map(len, facts)) > PARAGRAPH_MAX else [" ".join(facts)]
    first, *others = (f"<p>{markup.prose(fact)}.</p>" for fact in facts)
    rest = fold("More about each service", "".join(others)) if len(facts) > FACTS_OPEN else "".join(others)
    places = markup.table(
        ["place", ""], [[markup.code(name), markup.prose(doc)] for name, doc in briefing.places.items()]
    )
    signals = markup.table(
        ["signal", ""], [[markup.code(s.name), markup.prose(s.doc)] for s in briefing.signals.values()]
    )
    return (
        note(f"<b>Paged at {clock(briefing.paged)}:</b> {markup.prose(briefing.page)}.")
        + first
        + rest
        + fold("The system and its signals", f"<p>{markup.prose(briefing.system)}.</p>{signals}{places}")
    )


def log_lines(log: np.ndarray) -> list[tuple[str, str]]:
    """Return (level, line) for each log entry. Consecutive repeats become one line with a count."""
    rows = log[log["level"] != "fact"]
    width = max(map(len, rows["place"].tolist()), default=0)
    time_width = max([7, *(len(clock(max(stamp, 0))) for stamp in rows["stamp"].tolist())])
    lines = []
    entries = rows[["stamp", "place", "level", "text"]].tolist()
    for (place, level, text), group in groupby(entries, lambda row: row[1:]):
        stamps = [row[0] for row in group]
        repeats = f" ({len(stamps)} times)" if len(stamps) > 1 else ""
        stamp = clock(max(stamps[0], 0))
        lines.append((level, f"{stamp:<{time_width}} {place:<{width}} {level:<7} {text}{repeats}"))
    return lines


def log_box(log: np.ndarray) -> str:
    """The end of the log, scrolled to its last line."""
    lines = log_lines(log)
    shown = [f'<p class="{level}">{escape(line)}</p>' for level, line in lines[-LINES_MAX:]]
    cut = f"<p>{len(lines) - LINES_MAX} earlier lines are in drill.log</p>" if len(lines) > LINES_MAX else ""
    return (
        f'<div class="log" tabindex="0"><div>{cut}{"".join(shown) or "<p>The log is empty.</p>"}</div></div>'
    )


def _spans_depth_first(rows: np.ndarray) -> Iterator[tuple[int, np.void]]:
    """Yield (depth, span) for a trace, each span before its children."""
    stack = [(1, row) for row in rows[~np.isin(rows["parent"], rows["span"])][::-1]]
    while stack:
        depth, row = stack.pop()
        yield depth, row
        stack += [(depth + 1, child) for child in rows[rows["parent"] == row["span"]][::-1]]


def trace_lines(spans: np.ndarray) -> list[str]:
    """The last sampled traces, each span below its parent with a bar for its time."""
    lines: list[str] = []
    for trace in list(dict.fromkeys(spans["trace"].tolist()))[-TRACES:]:
        rows = np.sort(spans[spans["trace"] == trace], order=["start", "span"])
        begin = rows["start"].min()
        scale = 30 / (((rows["start"] + rows["duration"]).max() - begin) or 1)
        lines.append(f"trace {trace} at {clock(begin)}")
        for depth, row in list(_spans_depth_first(rows))[:LINES_IN_TEXT]:
            bar = " " * int((row["start"] - begin) * scale) + "=" * max(1, int(row["duration"] * scale))
            name = "  " * depth + row["place"]
            lines.append(
                f"{name:<22} {bar:<31} {amount(row['duration'], 's')}{' failed' if row['failed'] else ''}"
            )
    return lines


def moves_text(moves: Iterable[Move]) -> str:
    """Moves with the numbers that mark them in the graphs."""
    return "; ".join(f"({k}) {move} at {clock(move.time)}" for k, move in enumerate(moves, 1))


def charts(board: graphs.Board, more: bool | None = None) -> str:
    """Return HTML for the main charts and the others.

    If `more` is None, the others are in a collapsible section. Otherwise `more` is the state of the console's
    checkbox, and says whether to include them.
    """
    if more is not None or not board.others:
        return board.html(board.main + (board.others if more else []))
    names = ", ".join(map(markup.code, board.others))
    return board.html(board.main) + fold(f"More charts: {names}", board.html(board.others))


def telemetry(drill: Drill, more: bool | None = None) -> str:
    """Graphs, log and traces as they are now; `more` is as for `charts`."""
    traces = "".join(f"<p>{escape(line)}</p>" for line in trace_lines(drill.spans))
    bars = f'<div class="log bars" tabindex="0"><div>{traces}</div></div>'
    return (
        charts(graphs.Board(drill.briefing, drill.metrics, drill.time, drill.moves), more)
        + log_box(drill.log)
        + (fold("Latest sampled traces", bars) if traces else "")
    )


def cost(action: Action) -> str:
    """Return how long an action takes, with a note if it is a probe or can lose data."""
    return span(action.takes) + (
        ", only looks" if action.probe else ", can lose data" if action.unsafe else ""
    )


def some(names: Sequence[str], most: int = 8) -> str:
    """A list of names, without its middle if it is long."""
    return ", ".join(names if len(names) <= most else [*names[: most - 2], "...", names[-1]])


def actions_table(drill: Drill) -> str:
    """The table of actions."""
    rows = [
        [markup.code(a.name), markup.prose(a.doc), escape(some(a.targets)), cost(a)]
        for a in drill.actions.values()
    ]
    return markup.table(["action", "", "targets", "takes"], rows)


def causes_table(drill: Drill) -> str:
    """The table of possible causes."""
    rows = [[markup.code(c.name), markup.prose(c.doc), escape(some(c.places))] for c in drill.causes.values()]
    return markup.table(["cause", "", "places"], rows)


def still(drill: Drill, how: str = "") -> str:
    """Return the console as static HTML. `how` is HTML that tells the player which calls to type."""
    return block(
        alert(drill),
        f"<p><b>{status(drill)}.</b> {escape(moves_text(drill.moves))}</p>",
        staging.block(drill.show()),
        telemetry(drill),
        fold("Actions", actions_table(drill)),
        fold("Possible causes", causes_table(drill)),
        how
        or markup.quiet(
            "Play with <code>wait</code>, <code>act</code>, <code>diagnose</code> and <code>finish</code>."
        ),
    )


def signals_text(drill: Drill, only: str = "", bars: str = BARS) -> str:
    """Return a text table with a sparkline for each signal and place. A signal's places share a scale."""
    rows = []
    for name, signal in drill.signals.items():
        series = by_place(drill.metrics, name, list(drill.places)) if only in ("", name) else {}
        low, high = value_range(series.values()) if series else (0, 1)
        for k, (place, (times, values)) in enumerate(series.items()):
            width = min(30, max(1, round(drill.time / drill.briefing.interval)))
            cells = np.clip(np.ceil(times / drill.time * width - 1e-9).astype(int) - 1, 0, width - 1)
            levels = (np.clip(values, low, high) - low) / (high - low) * (len(bars) - 1)
            counts, sums = np.bincount(cells, minlength=width), np.bincount(cells, levels, width)
            line = "".join(bars[round(s / n)] if n else " " for s, n in zip(sums, counts, strict=True))
            ends = [amount(value, unit_of(signal)) for value in (values[0], values[-1])]
            rows.append(["" if k else name, place, line, *ends])
    return text_table(rows, ["signal", "place", f"0:00 to {clock(drill.time)}", "first", "latest"], 120)

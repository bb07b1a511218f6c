"""The space-time diagram as an HTML page in a frame. It works in notebooks, exported pages and offline, and
its script has no access to the surrounding page.

The page contains the trace as columns of small integers: the time since the previous record in ticks, the
kind as an index into a table of (type, label), an arrival as its distance from the record of sending, and a
and b only if they have a meaning.
"""

from __future__ import annotations

import json
import math
import os
import re
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.aliases import Json
from distlab._base.checks import integer
from distlab._base.files import PAGE, check_ending, write_text
from distlab._base.html_text import escape, single_quoted
from distlab._base.style import COLOURS
from distlab._markup.look import colours
from distlab._markup.markup import document
from distlab._traces.client_lane import ALL_NODES, NODES_SHOWN
from distlab._traces.data import INSTANT, NS, Flights, Names, faults, stretches

if TYPE_CHECKING:
    from distlab._traces.trace import Trace


DARK = ("#56A8E8", "#F08A4B", "#2FC79A", "#E29CC6", "#F0BE4D", "#8FD0F5", "#B5B5B5")
SCRIPTS = ("diagram", "diagram_parts", "diagram_paint", "diagram_marks", "diagram_view")
FILES = ("diagram.css", *(f"{name}.js" for name in SCRIPTS))
LINES_SHOWN = 60
TICKS = 1e7  # largest number of ticks in the time span
EXACT = 2**53  # JavaScript's integers


class Diagram:
    """An interactive space-time diagram. Notebooks display it; ``save(path)`` writes an HTML file."""

    def __init__(
        self,
        trace: Trace,
        start: float | str | None = None,
        stop: float | str | None = None,
        *,
        limit: int = 20_000,
        height: int | None = None,
    ) -> None:
        limit = integer("limit", limit, 1, 1_000_000)
        self.height = _height(trace) if height is None else integer("height", height, 120, 4000)
        self.trace = trace
        self.low, self.high = trace.window(start, stop)
        self.events = trace.chosen(start, stop)
        # A message that was sent before the trace begins counts where it arrives.
        flights = Flights(trace.array, trace.names)
        sends = np.unique(np.where(flights.sent >= 0, flights.sent, flights.arrived))
        inside = sends[np.isin(sends, self.events)]
        self.total, self.shown = sends.size, inside.size
        self.cut = inside.size > limit
        if self.cut:
            self.shown = limit
            self.events = self.events[self.events < inside[limit]]
            self.high = float(trace.array["time"][self.events[-1]])

    @property
    def caption(self) -> str:
        """A description of the diagram, including the messages that are left out."""
        trace = self.trace
        messages = "message" if self.shown == 1 else "messages"
        nodes = str(len(trace.nodes))
        if ALL_NODES in trace.about:
            nodes = f"the first {NODES_SHOWN} of {trace.about[ALL_NODES]}"
        text = f"{trace._title}: {nodes} nodes, {_count(self.shown)} {messages}"
        if self.shown < self.total:
            span = trace._steps_between(self.low, self.high) or _span(self.low, self.high)
            text += f" of {_count(self.total)}, {span}"
            if self.cut:
                text += "; for the others: .diagram(start=…, stop=…)"
        if trace.about.get("parameters"):
            text += f" · {trace.about['parameters']}"
        if trace.about.get("seed") is not None:
            text += f" · seed {trace.about['seed']}"
        return text

    def html(self) -> str:
        """The diagram as a self-contained HTML page."""
        data = json.dumps(self.data(), separators=(",", ":"), ensure_ascii=False).replace("<", "\\u003c")
        return frame(data, f"Space-time diagram. {self.caption}")

    def _repr_html_(self) -> str:
        label = escape(f"Space-time diagram. {self.caption}")
        page = single_quoted(self.html())
        frame = (
            f"<iframe class='distlab-diagram' sandbox='allow-scripts' title='{label}' aria-label='{label}' "
            f"style='width:100%;height:{self.height}px;border:0' srcdoc='{page}'></iframe>"
        )
        lines = self.trace.lines(self.events[:LINES_SHOWN])
        more = self.events.size - len(lines)
        if more > 0:
            lines.append(f"… and {_count(more)} more; see .text()")
        text = escape("\n".join(lines))
        return f"{frame}<details><summary>Show as text</summary><pre>{text}</pre></details>"

    def save(self, path: str | os.PathLike[str]) -> str:
        """Write the diagram to an HTML file and return its path."""
        check_ending(
            path, "a page (.html)", dict.fromkeys((".png", ".svg", ".pdf"), "trace.plot().save(path)")
        )
        return write_text(path, [self.html()], PAGE)

    def __repr__(self) -> str:
        return f"<Diagram {self.caption}"[:99] + ">"

    def data(self) -> dict[str, Any]:
        """The data for the script, as a dict of plain values."""
        trace, names, rows = self.trace, self.trace.names, self.trace.array[self.events]
        low = min(self.low, float(rows["time"][0])) if rows.size else self.low
        tick = _tick(self.high - low)
        ticks = np.rint((rows["time"] - low) / tick).astype(np.int64)
        pairs, kind = np.unique(np.stack([rows["type"], rows["label"]]), axis=1, return_inverse=True)
        kinds = [_kind(names, int(code), int(label)) for code, label in pairs.T]
        columns = _columns(names, rows, kinds, kind.reshape(-1), low, tick)
        return {
            "caption": self.caption,
            "recipe": trace.about.get("recipe") or "",
            "start": low,
            "stop": self.high,
            "tick": tick,
            "nodes": trace.nodes,
            "kinds": kinds,
            "states": [row[0] for row in names.lists["states"]],
            "messages": [row[0] for row in names.lists["messages"]],
            "instant": INSTANT,
            "light": COLOURS,
            "dark": DARK,
            "time": np.diff(ticks, prepend=0).tolist(),
            "kind": kind.reshape(-1).tolist(),
            **({"steps": trace.about["steps"]} if "steps" in trace.about else {}),
            **columns,
            **names.texts(rows),
            **self._before(low),
        }

    def _before(self, low: float) -> dict[str, list[Any]]:
        """The situation at the start of the time span: states, crashes, pauses and active faults."""
        trace, names = self.trace, self.trace.names
        first = int(self.events[0]) if self.events.size else len(trace)
        if first == 0:
            return {"states0": [], "down0": [], "paused0": [], "faults0": []}
        old = trace.array[:first]
        open_at = [
            [s for s in stretches(old, names, begins, ends, math.inf) if s[2] == math.inf]
            for begins, ends in (
                (("state",), ("crash",)),
                (("crash",), ("restart",)),
                (("pause",), ("wake", "crash")),
            )
        ]
        under_way = [f for f in faults(old, names, math.inf) if f[4] == math.inf]
        return {
            "states0": [[s[0], s[3]] for s in open_at[0]],
            "down0": [s[0] for s in open_at[1]],
            "paused0": [s[0] for s in open_at[2]],
            "faults0": [[names.row("fault", f[0])[0], f[1], f[2]] for f in under_way],
        }


def frame(data: str, title: str = "Space-time diagram") -> str:
    """The page around the data of a diagram; a page around it chooses event k by the message {choose: k}
    and a span of time by {look: [from, to]}."""
    texts = ((Path(__file__).parent / name).read_text(encoding="utf-8") for name in FILES)
    style, *scripts = (re.sub(r"^ +", "", text, flags=re.MULTILINE) for text in texts)
    body = (
        f'<div id="diagram" role="group" aria-label="{escape(title)}"></div>'
        f"<script>{''.join(scripts)}distlabDiagram(document.getElementById('diagram'),{data})</script>"
    )
    return document(title, colours() + style, body, responsive=True)


def _height(trace: Trace) -> int:
    """The default height in pixels, which depends on the number of lanes."""
    lanes = len(trace.nodes)
    return round(
        150 + lanes * (74 if lanes <= 4 else 62 if lanes <= 8 else 36 if lanes <= 20 else 600 / lanes)
    )


def _count(n: int) -> str:
    return f"{n:,}".replace(",", "\u202f")


def _span(low: float, high: float) -> str:
    from distlab._base.units import number

    return f"{number(low)} s to {number(high)} s"


def _tick(span: float) -> float:
    """The length of a tick: a power of ten that divides the span into at most ten million ticks, at least 1
    ns."""
    return max(1e-9, 10.0 ** math.ceil(math.log10(span / TICKS))) if span > 0 else 1e-9


def _kind(names: Names, code: int, label: int) -> list[Json]:
    """[type, label, its number, names of a, b and id, the column that is a code, the names of its values]."""
    kind = names.types[code]
    column, values = names.values(kind)
    if kind == "set":
        column = "time"
    return [kind, names.row(kind, label)[0], label, *names.says(kind, label), column, list(values)]


def _columns(
    names: Names, rows: np.ndarray, kinds: list[list[Json]], kind: np.ndarray, low: float, tick: float
) -> dict[str, Any]:
    """The columns that only some records have, each in the order of the records."""
    code = names.code
    position = np.arange(rows.size)
    flights = Flights(rows, names)
    ends = flights.arrived >= 0
    sent = np.full(rows.size, -1)
    sent[flights.arrived[ends]] = flights.sent[ends]
    arrival = np.isin(rows["type"], [code["deliver"], code["drop"]])
    known = sent >= 0
    derived = known & (rows["type"] == code["deliver"])
    same = derived & (rows["a"] == rows["a"][sent]) & (rows["b"] == rows["b"][sent])
    away = np.where(known, position - sent, 0)
    away = np.where(derived & ~same, -away, away)
    b = rows["b"].astype(object)
    timers = np.flatnonzero(rows["type"] == code["set"])
    b[timers] = [round((value * NS - low) / tick) for value in rows["b"][timers].tolist()]
    has = [np.array([bool(row[3 + k]) for row in kinds], bool)[kind] & ~same for k in range(3)]
    two = np.isin(rows["type"], [code[k] for k in ("send", "deliver", "drop", "duplicate", "fault", "heal")])
    return {
        "away": away[arrival].tolist(),
        "node": rows["node"][~derived].tolist(),
        "peer": rows["peer"][two & ~derived].tolist(),
        "a": _numbers(rows["a"][has[0]].tolist()),
        "b": _numbers(b[has[1]].tolist()),
        "id": _numbers(rows["id"][has[2]].tolist()),
    }


def _numbers(values: list[int]) -> list[int | str]:
    """Integers for JavaScript; those that are too large become text."""
    return [value if -EXACT < value < EXACT else str(value) for value in values]

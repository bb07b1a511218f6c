"""Export a trace for other tools (Perfetto, ShiViz, JSON lines) or as a pandas DataFrame."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import files, spreadsheets
from distlab._base.aliases import Array, JsonObject
from distlab._traces import data
from distlab._traces.data import Record

if TYPE_CHECKING:
    from numpy.typing import ArrayLike
    from pandas import DataFrame

    from distlab._traces.trace import Trace


SHIVIZ = r"(?<timestamp>\d+) (?<host>\S*) (?<clock>{.*})\n(?<event>.*)"  # TSViz needs the timestamp
EVENTS, STATES, DOWN, PAUSED = 1, 2, 3, 4  # threads of a node in Perfetto
THREADS = {EVENTS: "events", STATES: "state", DOWN: "down", PAUSED: "paused"}


def frame(trace: Trace) -> DataFrame:
    """The DataFrame of a trace; see Trace.frame."""
    import pandas

    names, rows = trace.names, trace._plain(slice(None))
    kinds = [names.types[row[1]] for row in rows]
    nodes = [*trace.nodes, None]
    out = {
        "time": trace.array["time"],
        "type": pandas.Categorical(kinds, names.types),
        "label": [names.row(kind, row[2])[0] or None for kind, row in zip(kinds, rows, strict=True)],
        "node": [nodes[row[3]] for row in rows],
        "peer": [nodes[row[4]] for row in rows],
        "id": trace.array["id"],
        "a": trace.array["a"],
        "b": trace.array["b"],
        "says": [
            data.sentence(names.payload(kind, row[2], *row[5:]))
            for kind, row in zip(kinds, rows, strict=True)
        ],
    }
    result = pandas.DataFrame(out)
    result.attrs.update({"model": trace.model, "seed": trace.about.get("seed"), "units": {"time": "s"}})
    return result


def to_jsonl(trace: Trace, path: str | os.PathLike[str]) -> str:
    """See Trace.to_jsonl."""
    names = trace.names
    rows = (data.decoded(names, row) for row in trace._plain(slice(None)))
    return files.write_text(path, (json.dumps(row, ensure_ascii=False) + "\n" for row in rows), files.JSON)


def _title(names: data.Names, row: Record) -> str:
    """The title of an event in other tools."""
    kind = names.types[row[1]]
    label = names.row(kind, row[2])[0]
    return f"{kind} {label}" if label else kind


def to_shiviz(trace: Trace, path: str | os.PathLike[str]) -> str:
    """See Trace.to_shiviz. The file starts with the parser's expression and an empty delimiter."""
    hosts = [name.replace(" ", "-") for name in trace.nodes]
    clocks, rows, names = trace.clocks(), trace._plain(slice(None)), trace.names
    flights = data.Flights(trace.array, names)
    gone = flights.dropped & (flights.sent >= 0)
    lost = dict(zip(flights.sent[gone].tolist(), flights.reason[gone].tolist(), strict=True))

    def events() -> Iterator[str]:
        yield f"{SHIVIZ}\n\n"
        for k in trace._lived().tolist():
            row, known = rows[k], np.flatnonzero(clocks[k])
            clock = {hosts[i]: n for i, n in zip(known.tolist(), clocks[k][known].tolist(), strict=True)}
            kind = names.types[row[1]]
            says = data.sentence(names.payload(kind, row[2], *row[5:]))
            when = trace._step(row[0]) or f"{row[0]:.9f} s"
            text = f"{when} {_title(names, row)}"
            if row[4] >= 0:
                text += f" {'from' if kind == 'deliver' else 'to'} {hosts[row[4]]}"
            text += f" ({says})" if says else ""
            text += f", lost: {data._pick(names.drops, lost[k])}" if k in lost else ""
            yield f"{round(row[0] / data.NS)} {hosts[row[3]]} {json.dumps(clock)}\n{text}\n"

    return files.write_text(path, events(), files.SHIVIZ)


def to_perfetto(trace: Trace, path: str | os.PathLike[str]) -> str:
    """See Trace.to_perfetto."""
    events = [*_threads(trace), *_slices(trace), *_stretches(trace)]
    other = {"model": trace._title} | {k: trace.about.get(k) for k in ("parameters", "seed", "recipe")}
    text = json.dumps(
        {"traceEvents": events, "displayTimeUnit": "ms", "otherData": other}, ensure_ascii=False
    )
    return files.write_text(path, [text], files.JSON)


def _threads(trace: Trace) -> Iterator[JsonObject]:
    for node, name in enumerate(trace.nodes):
        yield {"ph": "M", "name": "process_name", "pid": node + 1, "args": {"name": name}}
        yield {"ph": "M", "name": "process_sort_index", "pid": node + 1, "args": {"sort_index": node}}
        for thread, title in THREADS.items():
            yield {"ph": "M", "name": "thread_name", "pid": node + 1, "tid": thread, "args": {"name": title}}


def _ns(times: ArrayLike) -> Array:
    return np.rint(np.asarray(times) / data.NS).astype(np.int64)


def _micro(time: float) -> float:
    """A time in microseconds, rounded to nanoseconds."""
    return round(time / data.NS) / 1000


def _lengths(trace: Trace) -> np.ndarray:
    """The duration (ns) with which each event is drawn, so that it ends before the next event of its node."""
    times, nodes = _ns(trace.array["time"]), trace.array["node"]
    longest = max(int(_ns(trace.span[1] - trace.span[0])) // 2000, 1)
    out = np.full(len(trace), longest)
    for node in range(len(trace.nodes)):
        at = np.flatnonzero(nodes == node)
        own, place = np.unique(times[at], return_inverse=True)
        gaps = np.append(np.diff(own), 2 * longest)
        out[at] = np.minimum(longest, gaps[place] * 9 // 10)
    return out


def _slices(trace: Trace) -> Iterator[JsonObject]:
    """A slice for each event of a node, and a mark across all nodes for faults and violated invariants.

    An arrow belongs to the last slice before it that has the same time, so its ends follow their slices.
    """
    names, ends = trace.names, _arrows(trace)
    for k, (row, length) in enumerate(zip(trace._plain(slice(None)), _lengths(trace).tolist(), strict=True)):
        kind = names.types[row[1]]
        event = {
            "name": _title(names, row),
            "cat": kind,
            "ts": _micro(row[0]),
            "pid": row[3] + 1,
            "tid": EVENTS,
        }
        args = dict(names.payload(kind, row[2], *row[5:]))
        if row[4] >= 0:
            args["peer"] = trace.nodes[row[4]]
        if kind in ("send", "deliver", "drop", "duplicate"):
            args["message"] = row[5]
        if row[3] < 0 or kind == "broken":
            yield event | {"ph": "i", "s": "g", "args": args}
        else:
            yield event | {"ph": "X", "dur": length / 1000, "args": args}
            yield from ends.get(k, ())


def _arrows(trace: Trace) -> dict[int, list[JsonObject]]:
    """The ends of arrows at each event: an arrow for each received message that was sent in the trace."""
    flights, names = data.Flights(trace.array, trace.names), trace.names
    whole = (flights.sent >= 0) & (flights.arrived >= 0) & ~flights.dropped
    columns = (
        flights.kind,
        flights.sent,
        flights.arrived,
        flights.origin,
        flights.goal,
        flights.departure,
        flights.arrival,
    )
    rows = zip(*(column[whole].tolist() for column in columns), strict=True)
    out: dict[int, list[JsonObject]] = {}
    for number, (kind, sent, arrived, origin, goal, departure, arrival) in enumerate(rows):
        base = {"name": names.row("send", kind)[0], "cat": "message", "id": number, "tid": EVENTS}
        out.setdefault(sent, []).append(base | {"ph": "s", "pid": origin + 1, "ts": _micro(departure)})
        end = base | {"ph": "f", "bp": "e", "pid": goal + 1, "ts": _micro(arrival)}
        out.setdefault(arrived, []).append(end)
    return out


def _stretches(trace: Trace) -> Iterator[JsonObject]:
    names, rows, (_, end) = trace.names, trace.array, trace.span
    lanes = (
        (STATES, ("state",), ("crash",), None),
        (DOWN, ("crash",), ("restart",), "down"),
        (PAUSED, ("pause",), ("wake", "crash"), "paused"),
    )
    for thread, begins, ends, title in lanes:
        for node, low, high, label, k in data.stretches(rows, names, begins, ends, end):
            about = rows[k]
            args = (
                dict(names.payload("state", label, 0, int(about["a"]), int(about["b"]))) if not title else {}
            )
            yield {
                "ph": "X",
                "name": title or names.row("state", label)[0],
                "cat": "state",
                "pid": node + 1,
                "tid": thread,
                "ts": _micro(low),
                "dur": _micro(high) - _micro(low),
                "args": args,
            }


def _picture(trace: Trace, path: str | os.PathLike[str]) -> Path:
    return trace.plot().save(path)


# Formats by file extension: the call that writes them, as text and as a function.
WAYS = {
    ".txt": ("text()", lambda trace, path: files.write_text(path, [trace.text(), "\n"])),
    ".jsonl": ("to_jsonl(path)", to_jsonl),
    ".perfetto.json": ("to_perfetto(path)", to_perfetto),
    ".shiviz": ("to_shiviz(path)", to_shiviz),
    ".csv": ("frame().to_csv(path)", lambda trace, path: spreadsheets.write_csv(frame(trace), path)),
    ".html": ("diagram().save(path)", lambda trace, path: trace.diagram().save(path)),
    **dict.fromkeys((".png", ".svg", ".pdf"), ("plot().save(path)", _picture)),
}

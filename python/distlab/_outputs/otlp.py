"""Write the spans, metrics or timeline of a graph of services as a file in the OpenTelemetry protocol (OTLP).

A file holds one signal. `otlp_signals` makes its items in the form of OTLP/JSON; here they are grouped by
resource and written batch by batch, so that a long run needs little memory.
"""

from __future__ import annotations

import base64
import itertools
import json
import os
import time
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab import _core
from distlab._base.checks import need, one_of, short
from distlab._base.files import check_output, check_path, write_bytes, write_text
from distlab._outputs import otlp_signals as signals
from distlab._outputs.span_names import TRACE_TABLES

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.run import Run


START = "2026-01-01T00:00:00Z"  # fixed, so that equal runs give equal files
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
# The number of spans, data points or events in a batch. It keeps a line of JSON below 1 MiB.
BATCH = 500
ENDINGS = {
    ".json": "one message in OTLP/JSON",
    ".jsonl": "OTLP/JSON, one batch in each line",
    ".pb": "one message in binary protobuf (needs the otlp extra)",
}
Message = dict[str, Any]


class Signal(NamedTuple):
    """The tables that a signal is made from, and what the protocol calls its parts."""

    tables: tuple[str, ...]
    items: Callable[..., Iterable[signals.Item]]
    noun: str  # as in resourceSpans and scopeSpans
    member: str
    package: str


SIGNALS = {
    "traces": Signal(TRACE_TABLES, signals.spans, "Spans", "spans", "trace"),
    "metrics": Signal(tuple(signals.SERIES), signals.metrics, "Metrics", "metrics", "metrics"),
    "logs": Signal(("load", "timeline"), signals.events, "Logs", "logRecords", "logs"),
}


def tables_of(model: Model, signal: str) -> list[str]:
    """Return the output tables that a run has to keep for a signal."""
    if "spans" in model.outputs and any(column.name == "side" for column in model.outputs["spans"].columns):
        one_of("signal", signal, ["traces"])  # a tracing pipeline stores nothing else
        return ["spans"]
    if not all(name in model.outputs for descriptor in SIGNALS.values() for name in descriptor.tables):
        raise ValueError(f"{model.name} has no spans to export as OTLP; services.graph has them")
    return list(SIGNALS[one_of("signal", signal, SIGNALS)].tables)


def check(ending: str, start: str | datetime | None) -> None:
    """Raise an error for a file ending or start time that cannot be written, before anything runs."""
    if ending not in ENDINGS:
        raise ValueError(f"the name of an OTLP file must end in {', '.join(ENDINGS)}, not {short(ending)}")
    if ending == ".pb":
        need("opentelemetry.proto", "otlp")
    _parse_start_ns(start, 0.0)


def to_otlp(run: Run, path: str | os.PathLike[str], signal: str, start: str | datetime | None) -> str:
    """Write one file and return its path. See Run.to_otlp."""
    path = check_path(path)
    ending = os.path.splitext(path)[1].lower()
    check(ending, start)
    check_output(path)
    run = run._with_tables(tables_of(run.model, signal))
    descriptor = SIGNALS[signal]
    source = signals.Source(run, _parse_start_ns(start, signals.length(run)))
    batches = _make_batches(source, descriptor)
    key = f"resource{descriptor.noun}"
    if ending == ".pb":
        return write_bytes(path, (_encode_protobuf(signal, key, batch) for batch in batches))
    if ending == ".jsonl":
        return write_text(path, (_encode_json({key: batch}) + "\n" for batch in batches))
    parts = (("," if k > 0 else "") + _encode_json(batch)[1:-1] for k, batch in enumerate(batches))
    return write_text(path, itertools.chain([f'{{"{key}":['], parts, ["]}\n"]))


def _parse_start_ns(start: str | datetime | None, length: float) -> int:
    """Return the beginning of the run in ns since 1970."""
    if start == "now":
        return max(time.time_ns() - round(length * 1e9), 0)
    try:
        date = start if isinstance(start, datetime) else datetime.fromisoformat(start or START)
    except (TypeError, ValueError):
        raise ValueError(f'start must be "now" or a time such as "{START}", not {short(start)}') from None
    if not 1970 < date.year <= 2200:
        raise ValueError(f"start must be in the years 1971 to 2200, not in {date.year}")
    return (date.replace(tzinfo=date.tzinfo or UTC) - EPOCH) // timedelta(microseconds=1) * 1000


def _make_batches(source: signals.Source, signal: Signal) -> Iterator[list[Message]]:
    """Lists of ResourceSpans, ResourceMetrics or ResourceLogs."""
    items = signal.items(source)
    scope = {"name": "distlab", "version": _core.VERSION}
    while batch := list(itertools.islice(items, BATCH)):
        groups: dict[signals.Place, list[Message]] = {}
        for place, item in batch:
            groups.setdefault(place, []).append(item)
        if signal.member == "metrics":
            groups = {place: _merge_data_points(group) for place, group in groups.items()}
        yield [
            {
                "resource": source.resource(origin),
                f"scope{signal.noun}": [{"scope": scope, signal.member: group}],
            }
            for origin, group in groups.items()
        ]


def _merge_data_points(metrics: Iterable[Message]) -> list[Message]:
    """One metric for each name, with the data points of all that have this name."""
    by_name: dict[str, Message] = {}
    for metric in metrics:
        first = by_name.setdefault(metric["name"], metric)
        if first is not metric:
            kind = next(key for key, value in metric.items() if isinstance(value, dict))
            first[kind]["dataPoints"] += metric[kind]["dataPoints"]
    return list(by_name.values())


def _encode_json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), allow_nan=False)


def _encode_protobuf(signal: str, key: str, batch: list[Message]) -> bytes:
    """Encode a batch as a protobuf message.

    Batches can be written one after the other, because protobuf reads concatenated messages as one.
    """
    package = SIGNALS[signal].package
    module = need(f"opentelemetry.proto.{package}.v1.{package}_pb2", "otlp")
    for resource in batch if signal == "traces" else ():
        for span in resource["scopeSpans"][0]["spans"]:
            # OTLP/JSON writes these ids as hex, but protobuf's JSON parser expects base64.
            for name in span.keys() & {"traceId", "spanId", "parentSpanId"}:
                span[name] = base64.b64encode(bytes.fromhex(span[name])).decode()
    message = getattr(module, f"{signal.title()}Data")()
    need("google.protobuf.json_format", "otlp").ParseDict({key: batch}, message)
    return bytes(message.SerializeToString())

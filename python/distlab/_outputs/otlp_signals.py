"""The output tables of a graph of services as OTLP spans, data points and log records.

Items are dicts in the form of OTLP/JSON: names in lower camel case, 64-bit integers as text, enums as
numbers, ids in hex. Each comes with the place that would have reported it in a real system.
"""

from __future__ import annotations

import hashlib
import math
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import Field
from distlab._outputs import span_names
from distlab._outputs.block import quotients

if TYPE_CHECKING:
    from distlab._outputs.run import Run


Place = tuple[int, int]  # service (-1: the clients) and replica (-1: the service as a whole)
Item = tuple[Place, dict[str, Any]]

PLACE = ("service", "replica")
CLIENTS: Place = (-1, -1)
SERIES = {"load": "client", "service_load": "service", "replica_load": "replica"}  # table: metric prefix
INTERNAL, SERVER, CLIENT, PRODUCER, CONSUMER = 1, 2, 3, 4, 5  # SpanKind
ERROR, CUMULATIVE, SAMPLED = 2, 2, 1  # StatusCode, AggregationTemporality, trace flags
INFO, WARN = 9, 13  # SeverityNumber
SCALE = 3  # exponential histograms have 2^SCALE buckets for each power of two
NO_ERRORS = ("ok", "cancelled", "unfinished")
WARNINGS = ("fault_begins", "breaker_opens", "ejected")


def length(run: Run) -> float:
    """Return the length of the run in s, rounded up to whole intervals.

    The series lack the last, incomplete interval, so one is added. With stored spans, return their last end.
    """
    if span_names.is_stored(run):
        return float(run.tables["spans"]["end"].max(initial=0))
    return float((len(run.tables["load"]) + 1) * run.params["interval"])


def attributes(values: Mapping[str, object]) -> list[dict[str, Any]]:
    """A list of KeyValue; None is left out."""
    kinds = {str: "stringValue", int: "intValue"}
    return [
        {"key": key, "value": {kinds[type(value)]: str(value)}}
        for key, value in values.items()
        if value is not None
    ]


class Source:
    """A run with a start date, from which timestamps, ids and resources are made."""

    def __init__(self, run: Run, zero: int) -> None:
        self.run = run
        self.zero = zero
        self.end = length(run)
        self.names = [*span_names.service_names(run), span_names.CLIENT]
        parameters = run.provenance["params_sha256"]
        self.name = hashlib.sha256(f"{parameters} {run.data.key}".encode()).hexdigest()[:16]

    def time(self, seconds: float) -> str:
        """Convert a simulated time to ns since 1970, as text.

        NaN (it never happened) becomes the end of the run.
        """
        return str(self.zero + round((self.end if math.isnan(seconds) else seconds) * 1e9))

    def id(self, kind: str, number: int, size: int = 8) -> str:
        """An id that differs between runs and dates. Its bits are uniform, which samplers rely on."""
        return hashlib.sha256(f"{self.name} {self.zero} {kind} {number}".encode()).hexdigest()[: 2 * size]

    def resource(self, place: Place) -> dict[str, Any]:
        """Return the Resource of a place."""
        service, replica = place
        instance = f"{self.names[service]}-{replica}" if replica >= 0 else None
        values = {"service.namespace": "distlab", "service.name": self.names[service]}
        more = {"service.instance.id": instance, "distlab.run": self.name}
        return {"attributes": attributes(values | more)}


def _iterate_as_dicts(rows: np.ndarray) -> Iterator[dict[str, Any]]:
    return (dict(zip(rows.dtype.names or (), row.item(), strict=True)) for row in rows)


def spans(source: Source) -> Iterator[Item]:
    """A root span for each request; for each attempt a client span and, if it arrived, a server span."""
    if span_names.is_stored(source.run):
        yield from _stored_spans(source)
        return
    rows = source.run.tables["spans"]
    statuses = span_names.choices(source.run, "spans", "status")
    if not len(rows):
        raise ValueError("no request was traced, so there are no spans to write: increase span_sampling")
    # Requests are followed after the series have ended.
    for times in (rows[name] for name in ("start", "arrived", "began", "finished", "end")):
        source.end = float(np.nanmax(times, initial=source.end))
    places: dict[int, Place] = {}
    for row in _iterate_as_dicts(rows[np.argsort(rows["trace"], kind="stable")]):
        number = row["span"]
        status = statuses[row["status"]]
        service = source.names[row["service"]]
        trace = {"traceId": source.id("trace", row["trace"], 16), "flags": SAMPLED}
        caller = source.id("caller", number)
        callee = source.id("callee", number)
        if row["parent"] == 0:
            places = {number: CLIENTS}
            values = {"distlab.request": row["trace"], "distlab.priority": row["priority"]}
            span = _make_span(source, "request", INTERNAL, row["start"], row["end"], status, values)
            yield CLIENTS, trace | {"spanId": callee} | span
            continue
        values = {"peer.service": service, "distlab.attempt": row["attempt"]}
        values["distlab.hedge"] = row["hedge"] or None
        span = _make_span(source, f"call {service}", CLIENT, row["start"], row["end"], status, values)
        ids = {"spanId": caller, "parentSpanId": source.id("callee", row["parent"])}
        yield places[row["parent"]], trace | ids | span
        if not math.isnan(row["arrived"]):
            places[number] = row["service"], row["replica"]
            outcome = statuses[row["outcome"]]
            span = _make_span(source, service, SERVER, row["arrived"], row["finished"], outcome, {})
            if not math.isnan(row["began"]):
                span["events"] = [{"timeUnixNano": source.time(row["began"]), "name": "dequeued"}]
            yield places[number], trace | {"spanId": callee, "parentSpanId": caller} | span


def _stored_spans(source: Source) -> Iterator[Item]:
    """Yield the spans that a tracing pipeline has stored. A span may refer to a parent that was lost."""
    rows = source.run.tables["spans"]
    statuses, sides = (span_names.choices(source.run, "spans", column) for column in ("status", "side"))
    if not len(rows):
        raise ValueError("no span was stored, so there is none to write: increase sample_rate")
    for row in _iterate_as_dicts(rows):
        side = sides[row["side"]]
        status = statuses[row["status"]]
        service = source.names[row["service"]]
        trace = {"traceId": source.id("trace", row["trace"], 16), "flags": SAMPLED}
        caller = source.id("caller", row["span"])
        callee = source.id("callee", row["span"])
        request_attribute = {"distlab.request": row["request"]}
        caller_kind, callee_kind = (PRODUCER, CONSUMER) if row["asynchronous"] else (CLIENT, SERVER)
        if row["attempt"] == 0:
            span = _make_span(
                source, "request", INTERNAL, row["start"], row["end"], status, request_attribute
            )
            yield CLIENTS, trace | {"spanId": callee} | span
            continue
        if side != "server":
            values = request_attribute | {"peer.service": service, "distlab.attempt": row["attempt"]}
            span = _make_span(
                source, f"call {service}", caller_kind, row["start"], row["end"], status, values
            )
            ids = {"spanId": caller, "parentSpanId": source.id("callee", row["parent"])}
            yield (row["caller"], row["caller_replica"]), trace | ids | span
        if side != "client":
            outcome = statuses[row["outcome"]]
            span = _make_span(
                source, service, callee_kind, row["arrived"], row["finished"], outcome, request_attribute
            )
            ids = {"spanId": callee} | ({"parentSpanId": caller} if row["parent"] else {})
            yield (row["service"], row["replica"]), trace | ids | span


def _make_span(
    source: Source, name: str, kind: int, start: float, end: float, status: str, values: dict[str, Any]
) -> dict[str, Any]:
    error = None if status in NO_ERRORS else status
    return {
        "name": name,
        "kind": kind,
        "startTimeUnixNano": source.time(start),
        "endTimeUnixNano": max(source.time(start), source.time(end), key=int),
        "attributes": attributes(values | {"distlab.status": status, "error.type": error}),
        "status": {"code": ERROR, "message": error} if error else {},
    }


def events(source: Source) -> Iterator[Item]:
    """A log record for each row of the timeline."""
    event_names = span_names.choices(source.run, "timeline", "event")
    for row in _iterate_as_dicts(source.run.tables["timeline"]):
        event = event_names[row["event"]]
        time = source.time(row["time"])
        caller = source.names[row["caller"]] if row["caller"] >= 0 or event.startswith("breaker") else None
        record = {
            "timeUnixNano": time,
            "observedTimeUnixNano": time,
            "severityNumber": WARN if event in WARNINGS else INFO,
            "severityText": "WARN" if event in WARNINGS else "INFO",
            "eventName": f"distlab.{event}",
            "body": {"stringValue": f"{source.names[row['service']]}: {event.replace('_', ' ')}"},
            "attributes": attributes({"distlab.caller": caller, "distlab.value": row["value"]}),
        }
        yield (row["service"], row["replica"]), record


def metrics(source: Source) -> Iterator[Item]:
    """Metrics of one data point each, for every column of the series at the end of every interval."""
    run = source.run
    interval = source.run.params["interval"]
    if not len(run.tables["load"]):
        raise ValueError("the run is shorter than one interval, so it has no metrics: decrease interval")
    for table, prefix in SERIES.items():
        rows = run.tables[table]
        output = run.model.outputs[table]
        keys = [rows[c].tolist() if c in (rows.dtype.names or ()) else [-1] * len(rows) for c in PLACE]
        places: dict[Place, list[int]] = {}
        for k, (service, replica) in enumerate(zip(*keys, strict=True)):
            places.setdefault((service, replica), []).append(k)
        key_columns = ("time", *PLACE, *output.key_columns)
        for place, row_numbers in places.items():
            place_rows = rows[row_numbers]
            ends = [source.time(time + interval) for time in place_rows["time"].tolist()]
            for column in (c for c in output.columns if c.name not in key_columns):
                head, kind, members, points = _describe_metric(run, table, column, place_rows)
                head["name"] = f"distlab.{prefix}.{column.name}"
                since = (
                    {}
                    if kind == "gauge"
                    else {"startTimeUnixNano": source.time(float(place_rows["time"][0]))}
                )
                for end, point in zip(ends, points, strict=True):
                    if point is not None:
                        data = members | {"dataPoints": [since | {"timeUnixNano": end} | point]}
                        yield place, head | {kind: data}


def _describe_metric(
    run: Run, table: str, column: Field, rows: np.ndarray
) -> tuple[dict[str, str], str, JsonObject, Iterator[JsonObject | None]]:
    """Return (unit and description, OTLP metric kind, members of that kind, data points) of a column."""
    values = rows[column.name]
    cumulative = {"aggregationTemporality": CUMULATIVE}
    unit = column.unit or ("1" if column.type == "ratio" else "")
    head = {"unit": unit, "description": column.doc}
    if column.type == "histogram":
        return head, "exponentialHistogram", cumulative, _histograms(run, table, column.name, rows)
    if column.type == "ratio" and column.unit == "1/s":  # a back end derives rates from counters
        head = {"unit": "{request}", "description": column.doc.replace(" per second", "")}
        totals = ({"asInt": str(round(total))} for total in np.cumsum(values["num"]).tolist())
        return head, "sum", cumulative | {"isMonotonic": True}, totals
    if column.type == "ratio":
        values = quotients(values)
    return head, "gauge", {}, ({"asDouble": float(v)} if math.isfinite(v) else None for v in values.tolist())


def _histograms(run: Run, table: str, column: str, rows: np.ndarray) -> Iterator[dict[str, Any]]:
    """Yield a cumulative exponential histogram for each row: it counts all values up to that row.

    Bucket i holds the values above 2^(i / 2^SCALE) s, up to the next limit. Each bucket of the simulation is
    counted at its middle, which is within 0.4 % of its values.
    """
    model = run.model.name
    cells = (run.data.cells or {})[table]
    first = np.array([0])
    means = _core.columns(model, rows, cells, table)[f"{column}_mean"]
    buckets: Counter[int] = Counter()
    zeros = 0
    total = 0.0
    for k, count in enumerate(rows[column]["count"].tolist()):
        if count:
            edges, counts = _core.buckets(model, rows[k : k + 1], cells, column, first, table)
            is_counted = (counts > 0) & (edges[:-1] > 0)
            index = np.ceil(np.log2((edges[:-1] + edges[1:])[is_counted] / 2) * 2**SCALE).astype(int) - 1
            for place, number in zip(index.tolist(), counts[is_counted].tolist(), strict=True):
                buckets[place] += number
            zeros += count - int(counts[is_counted].sum())
            total += count * float(means[k])
        low = min(buckets, default=0)
        high = max(buckets, default=-1)
        yield {
            "count": str(zeros + buckets.total()),
            "sum": total,
            "scale": SCALE,
            "zeroCount": str(zeros),
            "positive": {"offset": low, "bucketCounts": [str(buckets[i]) for i in range(low, high + 1)]},
        }

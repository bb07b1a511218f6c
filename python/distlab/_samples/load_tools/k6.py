"""Reads the files of `k6 run --out csv=FILE` and `--out json=FILE`, with one line per metric value.

A request's timestamp is its end (k6, lib/netext/httpext/tracer.go). The file does not name the executor, so
the kind of load must be inferred. Arrival-rate executors space iterations evenly and use as many virtual
users (VUs) as needed; the others fix the number of VUs (k6's manual, "Constant arrival rate" and "Dropped
iterations").

Only about one line in 15 is needed, so NumPy selects the lines before they are parsed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from typing import TextIO

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._readers import frames
from distlab._readers.header import Header
from distlab._readers.tables import Typed
from distlab._samples.load_tools import cells, timeline
from distlab._samples.load_tools.cells import Cells
from distlab._samples.load_tools.timeline import Timeline

TITLES = ("metric_name", "timestamp", "metric_value", "expected_response", "scenario")
METRICS = ("http_req_duration", "grpc_req_duration", "vus", "vus_max", "dropped_iterations")
ITERATIONS = "iterations"  # rows of this metric are only counted
DURATION = "iteration_duration"  # values of this metric are only summed
IN_CSV, IN_JSON = (  # two patterns, because one with a literal prefix is searched much faster
    re.compile(before + rb"(\d+\.?\d*(?:e[-+]?\d+)?)")
    for before in (b"iteration_duration,[^,]*,", b'"value": ?')
)
JSON = re.compile(r'\s*\{.*"type": ?"(Metric|Point)", ?"data": ?\{')
POINT = re.compile(r'\{"metric":"(\w+)","type":"Point","data":\{"time":"([^"]+)","value":([^,]+),')
SCENARIO = re.compile(r'"scenario":"([^"]*)')
SEVERAL_REQUESTS_NOTE = (
    "An iteration has {:.3g} requests. The file does not tell whether they were sent together, as by "
    "http.batch. If so, they queued behind each other, and the system seems slower than it is."
)
BATCHED_REQUESTS_NOTE = (
    "Requests were sent together, as by http.batch: {}. They queue behind each other, but are taken to come "
    "one by one, so the system seems slower than it is. Send them in turn."
)
NEIGHBOURS = 50  # the usual gap between requests is the mean over this many
# Two requests are "close" if their gap is below this share of the usual gap; about 5 % of random arrivals
# are.
CLOSE = 0.05
CLOSE_MAX = 0.3  # if more than this share of the requests are close, they were sent in batches
BLOCK, WORD = 2**21, 8  # bytes read at a time, and bytes compared at a time
Lines = tuple[list[int], list[str]]


class Picker:
    """Selects the lines of the needed metrics from a k6 file, and counts and times the iterations.

    `form` is the text with which a line begins (or ends, if `at_end`), with %s in place of the metric's name.
    If it is None, lines are selected by a slower regular expression.
    """

    def __init__(self, stream: TextIO, form: str | None, at_end: bool = False) -> None:
        self.stream, self.form, self.at_end = stream, form, at_end
        self.iterations, self.notes = 0, list[str]()
        self.seconds = 0.0  # total duration of all iterations

    def __iter__(self) -> Iterator[Lines]:
        raw = getattr(self.stream, "buffer", None) if self.stream.encoding == "utf-8" else None
        if raw is None or self.form is None or not re.match(rb"[^\r]*\n[^\r]", raw.peek(BLOCK)):
            yield from self._pick_with_regex()
            return
        lines_read = 0
        while block := raw.read(BLOCK) + raw.readline(BLOCK):
            if not block.endswith(b"\n"):
                self.notes = [cells.CUT_OFF]
            ends = np.flatnonzero(np.frombuffer(block, np.uint8) == ord("\n"))
            starts = np.append(0, ends + 1)[:-1]
            iteration_lines, duration_lines, *wanted = self._lines_by_metric(
                block, ends if self.at_end else starts
            )
            self.iterations += len(iteration_lines)
            spans = zip(starts[duration_lines].tolist(), ends[duration_lines].tolist(), strict=True)
            self._add_durations(b"\n".join([block[begin:end] for begin, end in spans]))
            rows = np.sort(np.concatenate(wanted))
            spans = zip(starts[rows].tolist(), ends[rows].tolist(), strict=True)
            yield (
                (lines_read + 1 + rows).tolist(),
                [block[begin:end].decode("latin-1") for begin, end in spans],
            )
            lines_read += len(ends)

    def _add_durations(self, lines: bytes) -> None:
        value = IN_JSON if lines.startswith(b"{") else IN_CSV
        self.seconds += sum(map(float, value.findall(lines))) / 1000

    def _lines_by_metric(self, block: bytes, edges: Array) -> Iterator[Array]:
        """Yield the line indices of each metric, found by comparing eight bytes at a time."""
        block = block.ljust(WORD)
        words: Array = np.ndarray((len(block) - WORD + 1,), "<u8", block, strides=(1,))

        def read(offsets: Array) -> Array:
            return words[np.clip(offsets, 0, len(words) - 1)]

        def equal(chunks: Array, text: bytes) -> Array:
            mask, wanted = 256 ** len(text[:WORD]) - 1, int.from_bytes(text[:WORD], "little")
            return np.asarray(chunks & np.uint64(mask) == np.uint64(wanted))

        name = -WORD if self.at_end else str(self.form).index("%")
        names = read(edges + name)
        for metric in (ITERATIONS, DURATION, *METRICS):
            text = (str(self.form) % metric).encode()
            rows = np.flatnonzero(equal(names, text[name:]))
            for k in (max(len(text) - WORD, 0), *range(0, len(text) - WORD, WORD)):
                rows = rows[equal(read(edges[rows] + (k - len(text) if self.at_end else k)), text[k:])]
            yield rows

    def _pick_with_regex(self) -> Iterator[Lines]:
        wanted = re.compile(rf"(?<![\w/])({'|'.join((ITERATIONS, *METRICS))})\b", re.IGNORECASE)
        lines_read = 0
        while lines := self.stream.readlines(BLOCK):
            picked = {}
            for number, line in enumerate(lines, lines_read + 1):
                if match := wanted.search(line):
                    self.iterations += match[1] == ITERATIONS
                    picked[number] = line.removesuffix("\n")
                elif DURATION in line:
                    self._add_durations(line.lstrip().encode(errors="replace"))
            yield list(picked), list(picked.values())
            lines_read += len(lines)


def of_csv(stream: TextIO, name: str, top: Header, head: str) -> Timeline:
    """Read k6's CSV output into a timeline."""
    picker = Picker(stream, "%s," if re.match(r"metric_name,timestamp.*\n[a-z_]+,\d", head) else None)
    table = cells.of_blocks(_csv_blocks(picker, top.separator), name, top, TITLES, numbers=TITLES[1:3])
    return _build_timeline(table, "k6's CSV", picker)


def _csv_blocks(picker: Picker, separator: str) -> Iterator[frames.Rows]:
    for numbers, lines in picker:
        if lines:
            rows = frames.Rows("\n".join(lines), separator, Typed, first_line=0)
            rows.lines = np.array(numbers)[rows.lines]
            yield rows


def of_json(stream: TextIO, name: str, head: str) -> Timeline:
    """Read k6's JSON lines into a timeline. Older versions of k6 write the metric's name last."""
    if POINT.search(head):
        picker = Picker(stream, '{"metric":"%s"')
    else:
        picker = Picker(stream, '"metric":"%s"}' if '}},"metric":"' in head else None, at_end=True)
    table = Cells(name)
    for numbers, lines in picker:
        frame = frames.of_rows(_json_rows(numbers, lines, name), range(len(TITLES)))
        table.append(frame.set_axis(TITLES, axis="columns"))
    return _build_timeline(table.finish(), "k6's JSON", picker)


def _json_rows(numbers: list[int], lines: list[str], name: str) -> Iterator[tuple[int, Sequence[str]]]:
    for number, line in zip(numbers, lines, strict=True):
        if match := POINT.match(line):
            expected = "false" if '"expected_response":"false"' in line else ""
            scenario = SCENARIO.search(line, match.end())
            yield number, (*match.groups(), expected, scenario[1] if scenario else "")
            continue
        try:
            point = json.loads(line)
            if point["type"] == "Point":
                data = point["data"]
                tags = [(data.get("tags") or {}).get(key, "") for key in TITLES[3:]]
                yield (
                    number,
                    [str(value) for value in (point["metric"], data["time"], data["value"], *tags)],
                )
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
            raise ValueError(f"{name}: line {number}: expected a point of k6 in JSON") from None


def _build_timeline(table: Cells, kind: str, picker: Picker) -> Timeline:
    http, grpc, vus, vus_max, dropped = table.equal("metric_name", *METRICS)
    time, value, is_request = table.pop_seconds("timestamp"), table.numbers("metric_value"), http | grpc
    if not is_request.any():
        raise ValueError(f"{table.name}: this is {kind}, but it has no rows of {METRICS[0]} or {METRICS[1]}")
    is_setup = is_request & table.equal("scenario", "")[0]
    is_setup &= is_setup.sum() < is_request.sum()  # if no request has a scenario, the tag was turned off
    is_request &= ~is_setup
    has_subsecond_times = bool((time % 1).any())
    end = time[is_request]
    latency = value[is_request] / 1000
    failed = table.equal("expected_response", "false")[0][is_request]
    others = vus | vus_max | dropped  # keep only these few rows, to free the memory of the full columns
    time, value, vus, vus_max, dropped = (column[others] for column in (time, value, vus, vus_max, dropped))
    if not has_subsecond_times:
        end, time = _spread_within_seconds(end), time + 0.5
    start = np.subtract(end, latency, out=end)
    scenario = table.codes("scenario")[is_request]
    test = timeline.of_requests(table.name, kind, start, latency, failed)
    metrics = " and ".join(metric for metric, rows in zip(METRICS, (http, grpc), strict=False) if rows.any())
    test.notes = [f"The latency is {metrics}, of all scenarios together.", *(table.notes or picker.notes)]
    if is_setup.any():
        test.notes.append(f"The requests of setup and teardown are left out ({is_setup.sum()}).")
    if _scenarios_overlap(start, scenario):
        test.notes.append(
            "Scenarios ran at the same time. They are fitted as one kind of load, although their executors "
            "may differ, and together they are less evenly spaced than each alone."
        )
    if picker.iterations:
        requests_per_iteration = len(start) / picker.iterations
        test.even = True if 0.9 < requests_per_iteration < 1.1 else None
        test.smoothed = not test.even  # only an iteration's first request follows the arrival schedule
        if requests_per_iteration >= 1.1:
            # The last iteration of each VU may have been interrupted, and then has no duration.
            seconds = picker.seconds * (1 + value[vus].max(initial=0) / picker.iterations)
            batching_evidence = _find_batching_evidence(
                start if has_subsecond_times else None, latency, seconds
            )
            test.notes.append(
                BATCHED_REQUESTS_NOTE.format(batching_evidence)
                if batching_evidence
                else SEVERAL_REQUESTS_NOTE.format(requests_per_iteration)
            )
            if batching_evidence:
                warn(f"{table.name}: {test.notes[-1]}")
    if vus.any():
        order = np.argsort(time[vus], kind="stable")
        users = value[vus][order]
        test.users = np.interp(test.start + test.width / 2, time[vus][order], users)
        has_spare_vus = users.max() < 0.9 * value[vus_max].max(initial=0) and timeline.turns(users) > 1
        test.closed = timeline.follows_a_plan(users) and not has_spare_vus
        test.why = "the number of VUs " + ("follows a plan" if test.closed else "varies with the need")
    if dropped.any():
        test.notes.append(f"k6 dropped {value[dropped].sum():.0f} iterations.")
        # Only arrival-rate executors drop continually; the others drop all at once, at the end.
        if np.ptp(time[dropped]) > 1:
            test.dropped = np.bincount(test.place(time[dropped]), value[dropped], len(test.start))
            test.closed, test.why = False, "k6 kept dropping iterations"
    return test


def _find_batching_evidence(start: Array | None, latency: Array, seconds: float) -> str | None:
    """Describe the evidence that requests were sent in batches, or return None.

    `seconds` is an upper bound on the total duration of the iterations.
    """
    if 0 < 1.1 * seconds < latency.sum():
        return "their durations add up to more than those of the iterations"
    if start is None or len(start) <= NEIGHBOURS:
        return None
    order = np.argsort(start, kind="stable")
    gaps = np.diff(start[order])
    usual_gaps = np.convolve(gaps, np.full(NEIGHBOURS, 1 / NEIGHBOURS), "same")
    close_share = float(np.mean(gaps < np.minimum(CLOSE * usual_gaps, latency[order][:-1] / 2)))
    return f"{100 * close_share:.0f} % began with the one before" if close_share > CLOSE_MAX else None


def _scenarios_overlap(start: Array, scenario: Array) -> bool:
    """Whether scenarios ran at the same time, and not in turn."""
    return bool(sum(np.ptp(start[scenario == k]) for k in np.unique(scenario)) > 1.1 * np.ptp(start))


def _spread_within_seconds(seconds: Array) -> Array:
    """Spread times that were truncated to whole seconds evenly over their second, in file order."""
    sizes = np.unique(seconds, return_counts=True)[1]
    fractions = np.arange(len(seconds)) + 0.5
    fractions -= np.repeat(np.cumsum(sizes) - sizes, sizes)
    fractions /= np.repeat(sizes, sizes)
    spread = np.empty(len(seconds))
    spread[np.argsort(seconds, kind="stable")] = fractions
    spread += seconds
    return spread

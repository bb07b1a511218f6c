"""Reads load tools' summary reports if they state their load, and rejects other known reports with advice."""

from __future__ import annotations

import re
from typing import NamedTuple, TextIO

import numpy as np

from distlab._base.checks import warn
from distlab._base.units import TIME_UNITS
from distlab._readers import frames
from distlab._readers.header import Header
from distlab._readers.sheet import Sheet
from distlab._samples.load_tools import cells
from distlab._samples.load_tools.cells import Cells

VARY_CLIENTS = (
    "run it at several numbers of clients, and write a row for each under clients,throughput,mean_ms; "
    "dl.fit then needs think_time=0"
)
VARY_RATES = (
    "run it at several rates, and write a row for each under rate,p50_ms,p99_ms; "
    'dl.fit then needs interarrival="constant(1)"'
)
LIST_STEPS = "write a row for each step of the load under rate,p50_ms,p99_ms"
K6_ADVICE = "run k6 with --out csv=test.csv.gz, and give that file"
JMETER_ADVICE = "run jmeter with -l results.jtl and its default format, CSV with a header, and give that file"
TRACE_ADVICE = "a trace does not tell the load; give the file of the load generator, or a range of Prometheus"
USE_PRINTED_REPORT = "give the report that it prints, with several runs in one file"
REFUSED = (  # a pattern that identifies the file, what it is, and advice
    (r'"root_group"\s*:|"http_req_\w+"\s*:\s*\{|^[ ✓✗]*http_req_duration\.{3}', "k6's summary", K6_ADVICE),
    (r"^Summary:\n\s+Total:", "hey's report", VARY_CLIENTS),
    (r"\Aresponse-time,DNS", "hey's CSV", VARY_CLIENTS),
    (r"\APercentage served,Time in ms|\Astarttime\tseconds\tctime", "a table of ab", USE_PRINTED_REPORT),
    (r"Thread calibration:|Latency Distribution \(HdrHistogram|Req/Sec +-?nan", "wrk2's report", VARY_RATES),
    (
        r'^Requests +\[total, rate|\A\{"latencies":\{|\A\{"attack":|\A\d{19},\d+,\d+,',
        "from vegeta",
        VARY_RATES,
    ),
    (r"(^|\t)RUN\t(.*\t)?\d{13}\t|^---- Global Information", "from Gatling", LIST_STEPS),
    (r"^rate limit schedule lag", "a report of pgbench --rate", LIST_STEPS),
    (r"\A(\d+ \d+ \d+ \d+ \d{10} \d+( \d+)*\n){2}", "pgbench's log", USE_PRINTED_REPORT),
    (r"(^summary|Summariser: .*) [+=] +\d+ in |\"pct1ResTime\"", "JMeter's summary", JMETER_ADVICE),
    (r"<testResults\b", "JMeter's XML", JMETER_ADVICE),
    (r"\A\d{13},\d+,.*,(true|false),", "JMeter's CSV without a header", JMETER_ADVICE),
    (r"^Type +Name +# reqs", "Locust's console", "run it with --csv test, and give test_stats_history.csv"),
    (r"^Running the test with following options:", "sysbench's report", VARY_CLIENTS),
    (
        r'(?s)\A\s*[\[{](?=.*"trace(ID|Id)"\s*:).*"(spans|localEndpoint)"\s*:',
        "a file of traces",
        TRACE_ADVICE,
    ),
    (r"^\[OVERALL\], RunTime", "YCSB's report", VARY_CLIENTS),
    (
        r'^http\.response_time:|^ +Scenarios launched:|"(http\.response_time|scenariosCreated)"',
        "from Artillery",
        LIST_STEPS,
    ),
)
CLOSED_LOOP_TOOLS = {  # patterns for clients, requests, their rate, and failures
    "wrk": (
        r"^ *\d+ threads and (\d+) connections",
        r"^ *(\d+) requests in ",
        r"^Requests/sec: +(\d+\.\d+)",
        r"Non-2xx|Socket errors",
    ),
    "ab": (
        r"^Concurrency Level: +(\d+)",
        r"^Complete requests: +(\d+)",
        r"^Requests per second: +(\d+\.\d+)",
        r"Non-2xx|(Connect|Receive|Exceptions): [1-9]\d*[,)]",
    ),
    "pgbench": (
        r"^number of clients: (\d+)",
        r"^number of transactions actually processed: (\d+)",
        r"^tps = (\d+\.\d+) \((?:without|excluding|including reconnection)",
        r"failed transactions: [1-9]|aborted",
    ),
}
WRK_MEAN = re.compile(r"^ *Latency +(\d+\.\d+)([um]?s) ", re.MULTILINE)
# Matches the title of a column of users that was added by hand.
USERS_COLUMN = re.compile(r"\b(users|threads|clients|vus|concurrency)\b")
BUSY_MIN = 0.7  # a client without think time is busy for at least this share of the time
ENDPOINTS = {  # kind of report -> titles of its name, count and rate columns, and the label of its total row
    "Locust's summary": ("name", "request count", "requests/s", "aggregated"),
    "JMeter's aggregate report": ("label", "# samples", "throughput", "total"),
}


class Runs(NamedTuple):
    """A table with a row for each run, and times in ms. `looped` is true if clients had no think time."""

    sheet: Sheet
    notes: list[str]
    looped: bool = False


def refuse(head: str, name: str) -> None:
    """Raise ValueError with advice if `head` begins a known kind of file that cannot be fitted."""
    for signature, what, advice in REFUSED:
        if re.search(signature, head, re.MULTILINE):
            raise ValueError(f"{name}: this is {what}, which cannot be fitted as it is: {advice}")


def of_loops(text: str, name: str, tool: str) -> Runs:
    """Read the reports of a closed-loop tool, whose clients send a request as soon as they have a reply."""
    *patterns, failures = CLOSED_LOOP_TOOLS[tool]
    columns = [np.array(re.findall(pattern, text, re.MULTILINE), float) for pattern in patterns]
    if len(set(map(len, columns))) > 1 or re.search(failures, text):
        raise ValueError(f"{name}: a run in this report of {tool} is incomplete or has errors; remove it")
    rows = list(range(len(columns[0])))
    sheet = Sheet(name, ["clients", "requests", "throughput"], [*columns], rows, f"{tool}'s report")
    note = (
        f"The clients of {tool} are taken not to pause, so the throughput also tells the mean latency. "
        "Percentiles are not used. Append the reports of other numbers of clients to the same file."
    )
    means = [float(number) * TIME_UNITS[unit] for number, unit in WRK_MEAN.findall(text)]
    if len(means) == len(rows) and (columns[2] * means < BUSY_MIN * columns[0]).any():
        warn(
            f"{name}: by their latency and throughput, the connections were often idle, as with delay() in a "
            "script or a busy generator. Without a think_time, the system seems slower than it is."
        )
    return Runs(sheet, [note], looped=True)


def of_endpoints(stream: TextIO, name: str, top: Header, kind: str) -> Runs:
    """Read a summary with a row for each endpoint, keeping either the total or the individual rows.

    If the rows' rates add up to the total's rate, they ran at the same time, and only the total is kept. If
    their durations fit into the total's, they ran one after another, and the rows are kept.
    """
    label, count, rate, total_label = ENDPOINTS[kind]
    table = cells.read(stream, name, top, filter(None, top.keys), numbers=())
    counts = table.numbers(count)
    if not counts.any():
        raise ValueError(f"{name}: this is {kind} of a test without requests; run the test again")
    columns = {key: table.texts(key) for key in table.keys}
    columns[rate] = [text.removesuffix("/sec") for text in columns[rate]]
    titles = [top.cells[top.keys.index(key)].replace("/S", "/s") for key in columns]
    sheet = Sheet(name, titles, [*columns.values()], table.lines.tolist(), f"table, {kind}")
    rate_frame = frames.column_of(sheet.lines, columns[rate]).to_frame(rate)
    rates = Cells(name, top.separator == ";").append(rate_frame).finish().numbers(rate)
    total = table.equal(label, total_label)[0]
    # The total row may have another label: test whether the last row is the sum.
    if not total.any() and len(counts) > 2:
        total[-1] = counts[-1] == counts[:-1].sum()
    seconds = counts / np.maximum(rates, 1e-9)
    note = (
        "A summary does not show whether the load was steady, or how many users made it: give "
        'load="closed" with clients and think_time, or better the file with the course of the test.'
    )
    if not total.any():
        note += " It has no total, so each row is taken for a test of its own." if len(total) > 1 else ""
    elif total.all() or abs(rates[~total].sum() - rates[total].sum()) <= 0.15 * rates[total].sum():
        sheet.drop(np.flatnonzero(~total), "endpoints that ran together; their total is used")
    elif seconds[~total].sum() <= 1.1 * seconds[total].sum():
        sheet.drop(np.flatnonzero(total), "the total of rows that ran in turn")
    elif any(map(USERS_COLUMN.search, table.keys)):
        sheet.drop(np.flatnonzero(total), "a total")
        note = (
            "Each row is taken for a test of its own, with its number of users. By the total, the rows "
            "overlapped in time; if they did, the system seems slower than it is."
        )
        warn(f"{name}: {note}")
    else:
        raise ValueError(
            f"{name}: the rows of {kind} ran neither all together nor in turn, so their loads are unknown; "
            "give JMeter's results.jtl or Locust's history"
        )
    return Runs(sheet, [note, *table.notes])

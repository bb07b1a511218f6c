"""Small histograms of HdrHistogram and Prometheus on both sides of each rule of their formats."""

import base64
import json
import struct

import transcripts
from distlab._samples import hdr, prometheus
from distlab._samples.load_tools import monitoring


def encoded(counts=b"\x02", cookie=0x1C849313, digits=2, lowest=1, ratio=1.0):
    """An uncompressed histogram, by default of version 2."""
    return struct.pack(">iiiiqqd", cookie, len(counts), 0, digits, lowest, 1000, ratio) + counts


def decoded(data):
    return hdr.decode(base64.b64encode(data).decode(), "line")


def interval(**options):
    return f"0,1,1,{base64.b64encode(encoded(**options)).decode()}\n"


def describe(bins, about):
    facts = {"low": bins.low, "high": bins.high, "count": bins.count, "open": bins.open}
    return facts | {name: about[name] for name in ("origin", "told", "notes") if name in about}


def of_hdr(text, unit="s", tag=None):
    return describe(*hdr.bins(text, unit, tag))


def scrape(counts, labels="", edges=(1, 2, "+Inf")):
    buckets = zip(edges, counts, strict=True)
    return "".join(f't_seconds_bucket{{le="{edge}",{labels}}} {count}\n' for edge, count in buckets)


def of_prometheus(source, since=None, **labels):
    text = source if isinstance(source, str) else json.dumps(source) + "\n"
    return describe(*prometheus.bins(text, "t_seconds", labels, since, None))


def counters(rates, name="t_seconds", **labels):
    """The answer to a range query for buckets, each of which grows at its rate."""
    return [
        {
            "metric": {"__name__": f"{name}_bucket", "le": edge} | labels,
            "values": [[time, str(rate * time)] for time in (10, 20, 30)],
        }
        for edge, rate in rates.items()
    ]


def over_time(source):
    """The intervals of a load test, from the text of a panel or from a range query."""
    if isinstance(source, str):
        found = monitoring.of_panel(source)
    else:
        found = monitoring.of_prometheus(json.dumps(source) + "\n", None)
    if found is None:
        return "not a panel"
    return {"start": found.start, "rate": found.rate, **found.values, "notes": found.notes}


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

"""The conclusions of L08.01. The tests run them with the notebook's variables."""

import json
from pathlib import Path

import numpy as np

TRACING = "observability.trace_pipeline"
head, tail = days.sel(sampling="head sampling"), days.sel(sampling="tail sampling")


def claim_tree():
    """A trace is a tree of spans that share a trace id, each of which names its parent.

    Cart's span lasts 240 ms, of which only 20 ms are its own work.
    """
    spans = one.tables["spans"]
    assert len(set(spans["trace"])) == 1 and (spans["parent"] == 0).sum() == 1
    assert set(spans["parent"]) - {0} <= set(spans["span"])
    (cart,) = spans[spans["service"] == 1]
    assert np.allclose([cart["finished"] - cart["arrived"], cart["critical_time"]], [0.24, 0.02])


def claim_floor():
    """The first 80 ms come off the page. After that it stays at # ms, however fast the database is

    Only time on the critical path delays a request, and a saving counts only until another path becomes
    critical.

    To get below 200 ms, you must speed up Reviews too.

    different requests have different critical paths. The corner is then rounded, and the mean gains more in
    the end.
    """
    assert np.allclose(steady.mean("latency_mean"), [0.3, 0.275, 0.25, 0.22, 0.22, 0.22, 0.22])
    assert np.isclose(dl.run(TRACING, **page("200ms", "1ms"), jobs=1, **traced).latency_mean, 0.3)
    assert dl.run(TRACING, **page("50ms", "100ms"), jobs=1, **traced).latency_mean < 0.2
    means = varied.mean("latency_mean")
    assert means[3] > means[5] > 0.215 and means[0] - means[3] < 0.07 and means[0] - means[-1] > 0.085


def claim_sampling():
    """Head sampling misses rare failures. Tail sampling keeps them, at the price of exporting every span.

    Head sampling at 1 % gives you a trace on about one day in ten.

    a hundred times as many spans

    1 KiB costs 30 KiB in a request with 30 calls
    """
    assert 0.06 < head.mean("any_error_kept")[0] < 0.14 and (tail.mean("any_error_kept") == 1).all()
    few, every = (
        dl.run(TRACING, sampling=how, depth=2, propagate=1, jobs=50_000, seed=1).exported_bytes
        for how in ("head", "tail")
    )
    assert 85 < every / few < 115
    assert dl.run(TRACING, depth=4, fanout=2, propagate=1, jobs=9, baggage="1KiB").baggage_bytes == 30 * 1024


def check_the_slower_branch_sets_the_time():
    times = [0.04 + max(0.26 - saved / 1000, 0.18) for saved in (0, 25, 50, 80, 100, 150, 190)]
    check("time for the page", times, steady, column="latency_mean")


def check_head_sampling_finds_one_of_ten():
    check("1 − (1 − rate)¹⁰", "theory", head, column="any_error_kept")


def check_sampled_requests_are_whole():
    check("requests that are stored as one whole trace", "theory", head, column="complete_ratio")


def numbers():
    says("After that it stays at # ms, however", 1000 * steady.mean("latency_mean")[-1])
    waits = one.tables["spans"]["end"] - one.tables["spans"]["start"]
    cart, reviews = (1000 * waits[one.tables["spans"]["service"] == k][0] for k in (1, 2))
    says("Web waits # ms for Cart and # ms for Reviews", cart, reviews)
    says("The page takes # ms, and should", 1000 * one.latency_mean)


def edit_1():
    minute = edited().mine.sel(decision_wait=60)
    says("keeps # % and takes # MB", 100 * minute.mean("errors_kept"), minute.mean("buffer_peak") / 1e6)
    kept = edited('async_delay="exponential(60s)"', "decision_wait=[60, 120, 150]").mine.mean("errors_kept")
    says("In the backlog it keeps # %", 100 * kept[0])
    assert kept[1] < 0.9 < kept[2]


def edit_2():
    kept = edited("buffer_traces=1000").mine.mean("errors_kept")
    says("a longer wait keeps only # %", 100 * kept[-1])
    assert kept.argmax() == 2


def edit_3():
    rates = ("decision_wait=[5, 10, 30, 60, 120],", "sample_rate=[0.8, 0.9],"), ("buffer_traces=50_000,", "")
    by_head = edited(*rates, 'sampling="head"').mine
    minute = edited().mine.sel(decision_wait=60)
    assert list(by_head.mean("errors_kept") >= 0.9) == [False, True]
    says(
        "stores about # bytes a request against #",
        by_head.mean("stored_bytes")[1],
        minute.mean("stored_bytes"),
    )
    says("Tail sampling exports #", minute.mean("exported_bytes"))


def edit_export():
    """To open a simulated trace in your own tracing tool"""
    edited(cell="def page(", then='one.to_otlp("traces.json")')
    assert "Database" in str(json.loads(Path("traces.json").read_text())["resourceSpans"])

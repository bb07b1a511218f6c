"""The conclusions of L09.04. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

FANOUT = "queueing.fanout_latency"


def claim_slowest():
    """A page that needs all replies takes as long as its slowest call."""
    for seed in range(5):
        page = dl.run(FANOUT, fanout=20, service=calls(), jobs=1, keep="calls", seed=seed)
        assert np.isclose(page.latency_mean, page.tables["calls"]["end"].max())


def claim_amplification():
    """far longer than the p99 of a call

    With 100 independent calls, 63 % of the pages wait for a call beyond the p99.

    from 69 shards on it affects most searches

    the median call takes 10 ms, and the p99 is 48 ms
    """
    runs = dl.sweep(FANOUT, fanout=100, service=calls(), jobs=10_000, reps=3, seed=7)
    assert (runs.array["latency_p50"] > 3 * runs.array["call_latency_p99"]).all()
    assert abs(runs.mean("slow") - 0.634) < 0.01 and 0.99**69 < 0.5 < 0.99**68
    assert abs(runs.mean("call_latency_p99") - 0.048) < 0.003
    assert abs(runs.mean("call_latency_p50") - 0.010) < 0.0005


def claim_remedies():
    """against rare stalls, a hedge helps and faster processors do not

    The other three changes rescue the median search, but only the hedge also rescues the p99
    """
    median = {name: sweep.mean("latency_p50") for name, sweep in after.items()}
    assert median["faster processors"] > 0.85 * median["as it is"]
    assert all(median[name] < 0.06 for name in ("fewer stalls", "partial result", "hedge"))
    assert [name for name, sweep in after.items() if sweep.mean("latency_p99") < 0.5] == ["hedge"]


def claim_half_the_stalls():
    """at 200 shards, the median search is as slow as it is today"""
    grown = dl.sweep(FANOUT, fanout=200, service=calls(stalls=0.005), jobs=2000, reps=5, seed=8)
    assert 0.8 < grown.mean("latency_p50") / after["as it is"].mean("latency_p50") < 1.25


def claim_common_cause():
    """the stalls fall on fewer searches

    A hedge still covers the calls that stall on their own.

    It cannot cover a common stall, because the copies are slow too: at a correlation of 1, it changes nothing.
    """
    how = dict(**hundred, service=calls(), correlation=0.5)
    plain = dl.sweep(FANOUT, **how)
    assert plain.mean("slow") < 0.5 and plain.mean("latency_p50") < 0.05
    hedged = dl.sweep(FANOUT, **how, hedge_after="30ms", hedge_budget=0.05)
    assert hedged.mean("call_latency_p999") > 3 * after["hedge"].mean("call_latency_p999")
    assert hedged.mean("slow") < plain.mean("slow") / 3
    how |= dict(correlation=1, hedge_budget=0.05)
    off, on = dl.sweep(FANOUT, **how, hedge_after=[None, "30ms"]).mean("slow")
    assert off == on > 0


def claim_queues():
    """Queues lengthen the tail as utilisation rises, even if no server stalls."""
    tail = busy.mean("latency_p99")
    assert (np.diff(tail) > 0).all() and tail[-1] > 3 * tail[2]


def claim_one_stall():
    """One slow call has made four slow pages."""
    rows = overlapping.tables["calls"]
    assert (rows["end"] - rows["start"] > 0.02).sum() == 1 and (rows["end"][rows["call"] == 0] > 0.03).all()


def check_amplification():
    check(
        "slow searches, by formula", [1 - 0.99**n for n in searches.coords["fanout"]], searches, column="slow"
    )


def check_common_cause():
    shared = dl.sweep(
        FANOUT, fanout=[10, 100], correlation=[0.2, 0.5], service=calls(), jobs=1000, reps=10, seed=5
    )
    check("slow searches with a common cause, by formula", "theory", shared, column="slow")


def numbers():
    says("shards, the median search takes # ms, far", guess.measured)
    says("% for a hundred. So # % of", 100 * searches.mean("slow")[5])
    says("hedge also rescues the p99: # ms, against", 1000 * after["hedge"].mean("latency_p99"))
    says("ms, against # ms with", 1000 * after["fewer stalls"].mean("latency_p99"))
    says("with half the stalls and # ms with", 1000 * after["partial result"].mean("latency_p99"))
    says("99 replies. The hedge costs # % more", 100 * after["hedge"].mean("extra_load"))
    says("the median call slows from # ms to", 1000 * busy.mean("call_latency_p50")[2])
    says("ms to # ms, and", 1000 * busy.mean("call_latency_p50")[-1])
    says("p99 of a search from # ms to", 1000 * busy.mean("latency_p99")[2])
    says("ms to about # ms. Spare", 1000 * busy.mean("latency_p99")[-1], to=100)


def edit_own_calls():
    """For your own, replace the line of `measured`"""
    Path("calls.csv").write_text("ms\n" + ("10\n" * 499 + "500\n") * 20)
    p99 = edited('measured = dl.empirical.from_csv("calls.csv", "ms", unit="ms")').mine.mean("latency_p99")
    assert list(p99 < 0.2) == [True, True, False, False, False]


def edit_1():
    assert list(edited().mine.mean("latency_p99") < 0.2) == [True, True, True, False, False]
    p99 = 1000 * edited("fanout=100, wait_for=[99, 100]").mine.mean("latency_p99")
    says("from about # ms to", p99[1], to=100)
    says("ms to # ms. (2)", p99[0], to=10)


HEDGES = "hedge_after=[0.01, 0.02, 0.03, 0.05, 0.07, 0.1]"


def edit_2():
    mine = edited("fanout=100, hedge_budget=0.05", HEDGES, warns=["setting"]).mine
    p99 = 1000 * mine.mean("latency_p99")
    says("About # ms, with a p99 of # ms", 1000 * mine.coords["hedge_after"][p99.argmin()], p99.min())


def edit_3():
    loaded = "fanout=100, hedge_budget=0.05, replicas=2, utilisation=0.7"
    p99 = 1000 * edited(loaded, HEDGES, warns=["setting"]).mine.mean("latency_p99")
    says("stays near # ms", p99.mean(), to=100)
    assert p99.min() > 600

"""The conclusions of L06.08. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

STORE = "queueing.fanout_latency"
work, tied = 1000 * hedged.mean("server_time"), ties["tied"]


def claim_gain():
    """Copies of 1 % already bring most of the gain.

    If replicas stall independently, copies of a few per cent of the calls remove most of the slow ones.

    so the servers even work less

    a delay at the p95 copies 5 % of the calls
    """
    runs = dl.sweep(STORE, dl.axis("copied", [0, 1, 5], slowest), **idle, jobs=100_000, reps=3, seed=2)
    without, few, more = runs.array["latency_p999"]
    assert (few < without / 4).all() and (more < without / 15).all() and work[5] < work[0]
    assert np.allclose(runs.mean("extra_load"), [0, 0.01, 0.05], atol=0.005)


def claim_common_cause():
    """A hedge does not help if the copy is slow for the same reason.

    At a probability of 0.5, most of the gain is lost even if every call is sent twice at once.
    """
    runs = dl.sweep(STORE, **idle, correlation=[0.5, 1], hedge_after=0, jobs=50_000, reps=3, seed=2)
    half, whole = runs.mean("latency_p999")
    assert half > 0.6 and whole > 1


def claim_overload():
    """Without cancellation or a budget, copies can overload a store that had capacity to spare.

    overloads a store that was 60 % busy

    the queues grow for as long as the run lasts

    This needs replicas with time to spare.

    Cancellation keeps the gain

    any store that is more than half busy is at risk
    """
    p99 = {name: sweep.mean("latency_p99") for name, sweep in busy.items()}
    plain, careless, cancelled, limited = p99.values()
    assert careless[4] > 2 * plain[4] and limited[4] < 1.3 * plain[4] and (cancelled < plain).all()
    how = fleet | clients["no cancellation"] | dict(utilisation=[0.55, 0.6], reps=2)
    runs = dl.sweep(STORE, **how | dict(jobs=[20_000, 100_000]))
    short, long = (runs.sel(jobs=jobs).mean("latency_p99") for jobs in (20_000, 100_000))
    assert (long > 3 * short).all()


def claim_tied():
    """Tied requests shorten waits in queues with hardly any extra work, but do not rescue a stalled call."""
    plain = busy["no copies"]
    assert tied.mean("latency_p99") < 0.5 * plain.mean("latency_p99")[4]
    assert tied.mean("latency_p999") > 2 * busy["cancellation"].mean("latency_p999")[4]
    assert np.allclose(tied.mean("server_time"), plain.mean("server_time")[4], rtol=0.03)


def check_closed_forms():
    fixed = dl.sweep(STORE, hedge_after=["10ms", "24ms"], **idle, jobs=20_000, reps=10, seed=2)
    check("p99.9 with delays of 10 and 24 ms", "theory", fixed, column="latency_p999")
    check("work of call and copy together", "theory", fixed, column="server_time")


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["latency_p999"] for sweep in (engine, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    says("cut the p99.9 from # ms to # ms", *1000 * hedged.mean("latency_p999")[[0, 5]])
    says("After # ms, the p95", 1000 * hedged.mean("latency_p95")[0])
    says("falls from # ms for each call to # ms", work[0], work[5])
    extra = 100 * busy["no cancellation"].mean("extra_load")
    says("rises from # % in a store that is 30 % busy to # %", extra[1], extra[4])
    p99, p999 = ([1000 * way.mean(name) for way in ties.values()] for name in ("latency_p99", "latency_p999"))
    says("brings the p99 from # ms to # ms", *p99[:2])
    says("the p99.9 is # ms, against # ms", *p999[1:])
    prices = dict(service=hedge_settings.CALLS, fanout=1, replicas=10, hedge_after="50ms", cancel="none")
    normal = dl.sweep(STORE, **prices, utilisation=0.25, hedge_budget=None, jobs=30_000, reps=4, seed=1)
    says("when about # % of the calls are late", 100 * normal.mean("extra_load"))
    alone = dl.sweep(STORE, service=hedge_settings.CALLS, fanout=1, jobs=30_000, reps=4, seed=1)
    says("of work and the p95 is # ms", 1000 * alone.mean("latency_p95"))


def edit_giving_up():
    """Change the code: give up on a late call"""
    turn = edited(("min(latency, hedge_after + copy)", "hedge_after + copy"), cell="def hedged_calls")
    hedging, retrying = (
        1000 * runs.sel(correlation="independent").mean("latency_p999") for runs in (turn.engine, turn.built)
    )
    says("rises from # ms to # ms", hedging[1], retrying[1])
    assert np.allclose(retrying[2:], hedging[2:], rtol=0.05)


def edit_own_times():
    """For your own service, replace `times`"""
    Path("calls.csv").write_text("ms\n" + ("10\n" * 99 + "500\n") * 100)
    p99 = edited('times=dl.empirical.from_csv("calls.csv", "ms", unit="ms")').mine.mean("latency_p99")
    assert np.allclose(p99[2:], [0.03, 0.04, 0.06, 0.11, 0.21], rtol=0.05)


def edit_1():
    def best_delay(budget):
        mine = edited(budget, warns=["setting"]).mine
        return 1000 * mine.coords["hedge_after"][mine.mean("latency_p99").argmin()]

    says("delay copies # %", 100 * edited(then='mine.plot(y="extra_load")').mine.mean("extra_load")[0])
    says(
        "is # ms with a budget of 0.05, and # ms",
        best_delay("hedge_budget=0.05"),
        best_delay("hedge_budget=0.2"),
    )


def edit_2():
    never = ('"200ms"]', '"200ms", None]')
    one, two = (
        1000 * edited(never, partial).mine.mean("latency_p99") for partial in ("wait_for=29", "wait_for=28")
    )
    says("the p99 is # ms. With 28, it is # ms", one[-1], two[-1])
    assert two[3] > 0.9 * two[-1]

"""The conclusions of L05.10. The tests run them with the notebook's variables."""

import numpy as np

LOG = "messaging.partitioned_log"


def peak(consumers, seed):
    one = dl.run(LOG, **sale, consumers=consumers, keep="group_series", seed=seed)
    return one.table("group_series")["unprocessed"].max()


def claim_outage():
    """the shop goes on confirming orders while a consumer is down"""
    assert called.success_ratio == 0.25 and published.success_ratio == 1
    parts = {"db.pattern": "log_tailing", "db.step_crash": 0}
    parts |= {"consumer.crash_probability": 0, "consumer.store": "table"}
    down = "kind=crash, node=consumer, at=20s, lasts=20s"
    runs = dl.sweep(dl.preset("order_pipeline"), **parts, faults=down, jobs=1000, reps=3)
    assert runs.mean("success_ratio") == 1
    assert runs.mean("effects_lost") == runs.mean("effects_pending") == runs.mean("effects_duplicated") == 0


def claim_chain():
    """about as many as fail with calls

    But every one of them finishes in the end

    events turn failures into delays

    If you promise five minutes, almost every order is on time.
    """
    late, failed = events.mean("uninformed_fraction"), 1 - calls.mean("success_ratio")
    assert abs(late - failed).max() < 0.02 and 0.09 < late[-1] < 0.12
    assert (events.mean("success_ratio") == 1).all()
    chain = by_events(11) | dict(style="choreography", step_time="10ms", step_failure=0, notify="callback")
    patient = dl.sweep(
        "transactions.saga", **chain, caller_timeout=300, arrival_rate=0.02, sagas=3000, reps=5
    )
    assert patient.mean("uninformed_fraction") < 0.001


def claim_busy():
    """Busy services do worse"""
    late = mine.mean("late")
    assert (late[1:] > late[:-1]).all() and late[-1] > 5 * 0.06


def claim_burst():
    """The shop confirms every order, and just as fast with four consumers as with twelve."""
    assert sales.mean("success_ratio").min() > 0.999
    assert np.ptp(sales.mean("latency_mean")) < 1e-5
    for seed in 2, 3, 4:
        assert max(500, 4 * peak(12, seed)) < peak(4, seed) < 750


def claim_silence():
    """An order can go missing without any failed call"""
    assert silent.success_ratio == 1 and silent.failed_attempts == 0
    assert (silent.effects_lost, silent.effects_pending) == (1, 0) and silent["db.crashes"] > 0


def check_calls_by_formula():
    check("successful calls", [0.99**n for n in lengths], calls, column="success_ratio")


def check_late_orders():
    late = [1 - (1 - 0.01 * 58 / 60) ** n for n in lengths]
    check("late orders, if the last 2 s of an outage do no harm", late, events, column="uninformed_fraction")


def check_unbroken_traces():
    hops = dict(depth=11, async_share=1, propagate=0.98, jobs=300)
    traces = dl.sweep("observability.trace_pipeline", **hops, reps=10, seed=1)
    check("unbroken traces, against 0.98¹¹", "theory", traces, column="intact_ratio")


def numbers():
    says("With 11 services, # % of", 100 * events.mean("uninformed_fraction")[-1])
    says("it peaks at about # orders", np.mean([peak(4, seed) for seed in range(4)]), to=100)
    says("= # % of the traces", 100 * 0.98**11)


def edit_1():
    mine = edited().mine
    late = mine.mean("late")
    assert np.allclose(late, 0.06 / (1 - mine.coords["arrival_rate"] / 10), rtol=0.1)
    says("reaches # % at nine", 100 * late[-1])


def edit_2():
    mine = edited("arrival_rate=[1, 9], deadline=[51, 52, 59, 60]").mine
    quiet, busy = (min(mine.coords["deadline"][late <= 0.01]) for late in mine.mean("late"))
    says("(2) # s, against # s", busy, quiet)


def edit_3():
    mine = edited("retention=30").mine
    assert np.allclose(mine.mean("late") / edited().mine.mean("late"), 0.5, atol=0.1)
    says("loses # % of all", 100 * mine.mean("lost_share").mean())

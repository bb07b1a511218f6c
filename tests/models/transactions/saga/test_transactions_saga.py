"""Sagas against closed forms, enumerations of their coins, searches of their schedules and the checker."""

import math

import numpy as np
import pytest

import distlab as dl
from trace_maker import SCHEMA

MODEL = "transactions.saga"
FAILING = dl.preset("failing_sagas")
BUGS = {
    "compensate_in_forward_order": "right balance",
    "compensation_not_idempotent": "all or none",
    "timer_not_durable": "saga ends",
    "compensate_unexecuted_step": "all or none",
}
STYLES = [{"style": "orchestration"}, {"style": "choreography", "watchdog": 30}]
EXACT = {"sagas": 1, "step_time": "200ms"}
JOBS = {"steps": 1, "step_failure": 0, "step_time": "exponential(20s)", "timeout": None}


def run(**params):
    return dl.run(FAILING, seed=1, **params)


def near(sweep, column, expected):
    values = sweep.array[column].ravel()
    assert abs(values.mean() - expected) <= 4 * values.std(ddof=1) / math.sqrt(values.size) + 1e-12


def test_the_numbers_of_the_defaults():
    theory = run(sagas=1).theory
    assert theory["success_ratio"] == pytest.approx(0.98**5)
    stuck = sum(0.98**k * 0.02 * (1 - (1 - 0.05**4) ** k) for k in range(5))
    assert theory["stuck_fraction"] == pytest.approx(stuck, rel=1e-9)
    calm = run(step_failure=0, step_time="200ms", delay=0, fsync=0)
    assert (calm["exposure_mean"], calm["completion_time_mean"]) == pytest.approx((0.8, 1))


@pytest.mark.parametrize(
    "design",
    [
        {},
        {"pivot": 4, "persistence": "full"},
        {"compensation_failure": 0.4, "step_failure": 0.3, "compensation_retries": 1},
        {"style": "choreography", "loss": 0.1, "step_failure": 0.2},
        {"plan": dl.table([{"step_failure": 0.1}, {"step_time": "1s", "compensation_failure": 0.5}, {}])},
    ],
)
def test_all_coins_add_up_to_the_closed_form(design):
    params = EXACT | ({} if "plan" in design else {"steps": 4}) | design
    every, theory = dl.enumerate(FAILING, **params), run(**params).theory
    for column in ("success_ratio", "compensated_fraction", "stuck_fraction", "messages_per_saga"):
        assert every.expect(column) == pytest.approx(theory[column], rel=1e-10)
    assert np.nanmax(every.metrics["completion_time_mean"]) == pytest.approx(theory["completion_time_mean"])


def test_steps_after_the_pivot_are_repeated_and_never_compensated():
    sweep = dl.sweep(FAILING, pivot=2, step_failure=0.3, sagas=300, reps=20, seed=1)
    near(sweep, "success_ratio", 0.7**2)
    near(sweep, "completion_time_mean", 5 * 0.203 + 3 * 0.3 / 0.7 * 1.202)


@pytest.mark.parametrize("persistence", ["none", "step", "full"])
def test_every_crash_point(persistence):
    crashes = EXACT | {"steps": 3, "compensation_failure": 0, "step_crash": 0.1, "persistence": persistence}
    once = dl.enumerate(FAILING, **crashes | {"step_failure": 0}, fault_limit=1)
    assert len(once) == 1 + 3 * 3 + 1  # no crash; three points for each command; the last reply
    assert once.metrics["repeats"].max() == (persistence != "none")
    assert once.metrics["unnoticed"].sum() == (9 if persistence == "none" else 0)
    if persistence != "none":
        assert dl.enumerate(FAILING, **crashes, fault_limit=2).expect("violations") == 0
        assert dl.enumerate(FAILING, **crashes, fault_limit=1, idempotent=False).expect("torn") > 0


def test_a_crash_hits_as_many_sagas_as_little_s_law_says():
    crash = {"step_failure": 0, "delay": 0, "fsync": 0, "crash_at": 8, "sagas": 150, "reps": 100, "seed": 1}
    lost, step, full = (dl.sweep(FAILING, persistence=log, **crash) for log in ("none", "step", "full"))
    near(lost, "stuck_sagas", 10)
    assert (lost.array["stuck_sagas"] == step.array["repeats"]).all()
    assert not step.array["stuck_sagas"].any() and not full.array["repeats"].any()


@pytest.mark.parametrize("style", STYLES)
@pytest.mark.parametrize("data", [{}, {"update": "overwrite", "services": 1}, {"pivot": 2}])
def test_every_schedule_ends_with_all_or_none(style, data):
    assert dl.search_schedules(MODEL, **style, **data).holds
    assert dl.search_schedules(MODEL, **style, **data, idempotent=False).holds is False


@pytest.mark.parametrize("bug", BUGS)
def test_each_bug_has_a_witness(bug):
    assert dl.search_schedules(MODEL, bug=bug).broken == BUGS[bug]


def test_which_designs_survive_two_sagas_on_one_key():
    two = {"sagas": 2, "steps": 2, "keys": 1, "crashes": 0, "timeouts": 1, "duplicates": 0}
    assert dl.search_schedules(MODEL, **two).holds
    assert dl.search_schedules(
        MODEL, **two, services=1, bug="compensate_in_forward_order", update="add"
    ).holds
    assert dl.search_schedules(MODEL, **two, update="overwrite").broken == "right balance"
    for isolation in ("semantic_lock", "reread"):
        assert dl.search_schedules(MODEL, **two, update="overwrite", isolation=isolation).holds


def test_a_restore_is_right_only_for_a_saga_that_is_alone():
    two = {"sagas": 2, "steps": 2, "keys": 1, "crashes": 0, "timeouts": 1, "duplicates": 0}
    assert dl.search_schedules(MODEL, update="restore", services=1).holds
    assert dl.search_schedules(MODEL, **two, update="restore").broken == "right balance"
    assert dl.search_schedules(MODEL, **two, update="restore", isolation="semantic_lock").holds
    assert run(update="restore", keys=1, step_failure=0).imbalance == 0


def test_restores_leave_the_values_that_a_replay_of_the_trace_gives():
    found = run(update="restore", keys=1, steps=3, step_failure=0.1, sagas=300, keep="trace")
    trace = found.tables["trace"]
    values, effects, before = [0] * 4, [0] * 4, {}
    for saga, step, undoes in trace[trace["type"] == SCHEMA["types"].index("apply")][
        ["a", "b", "label"]
    ].tolist():
        before.setdefault((saga, step), values[step])
        values[step] = before[saga, step] if undoes else values[step] + 1
        effects[step] += -1 if undoes else 1
    assert found.imbalance == np.abs(np.subtract(values, effects)).sum() > 0


@pytest.mark.parametrize("style", [*STYLES, {"persistence": "full", "crash_rate": 0.05, "step_crash": 0.002}])
@pytest.mark.parametrize("isolation", ["semantic_lock", "reread"])
def test_all_faults_together_break_nothing(style, isolation):
    faults = {
        "loss": 0.05,
        "duplicate": 0.1,
        "step_failure": 0.1,
        "delay": "exponential(300ms)",
        "workers": 60,
    }
    found = run(**style, **faults, keys=200, services=3, update="overwrite", isolation=isolation)
    assert found["violations"] == found["unfinished"] == 0 < found["conflicts"]
    assert found["success_ratio"] + found["compensated_fraction"] + found["stuck_fraction"] == pytest.approx(
        1
    )


def test_the_checker_finds_the_aborted_reads_that_the_model_counts():
    shared = {"sagas": 200, "keys": 10, "step_failure": 0.1, "keep": "history"}
    free, locked = run(**shared), run(**shared, isolation="semantic_lock")
    rows = free.tables["history"]
    aborted = rows["value"][(rows["f"] == 1) & (rows["outcome"] == 1)]
    readers = rows["transaction"][(rows["f"] == 0) & (rows["outcome"] == 0) & np.isin(rows["value"], aborted)]
    assert len(readers) == free["aborted_reads"] > 0
    assert dl.check_isolation(free.history, "read_committed")["G1a"].count == len(set(readers))
    assert dl.check_isolation(locked.history, "strict_serializable").valid
    assert locked["dirty_reads"] == 0 < locked["lock_waits"]


def test_only_a_watchdog_notices_a_lost_event():
    lossy = {"style": "choreography", "loss": 0.02, "step_failure": 0, "step_time": "200ms", "delay": 0}
    near(dl.sweep(FAILING, **lossy, reps=10, seed=1), "unnoticed", 1000 * (1 - 0.98**5))
    watched = run(**lossy, watchdog=30, retries=0)
    assert watched["unnoticed"] == 0 < watched["parked"]
    assert 29.2 < watched["detection_time_mean"] < 30
    assert run(**lossy, watchdog=30, retries=9)["success_ratio"] == 1


def test_cycles_and_couplings():
    events = {"style": "choreography", "step_failure": 0, "sagas": 100}
    damped = dl.sweep(FAILING, **events, cycle=3, cycle_probability=0.5, reps=20, seed=1)
    near(damped, "messages_per_saga", 5 + 3)
    storm = run(**events, cycle=3, event_limit=50)
    assert (storm["storms"], storm["messages"], storm["torn"]) == (100, 5000, 0)
    assert (storm["couplings"], storm["possible_couplings"], run()["possible_couplings"]) == (5, 20, 5)


def test_workers_queue_like_an_m_m_1_station():
    sweep = dl.sweep(
        FAILING, steps=1, workers=1, arrival_rate=2.5, delay=0, fsync=0, sagas=4000, reps=10, seed=1
    )
    near(sweep, "latency_mean", 1 / (5 - 2.5))


def test_polls_and_callbacks():
    polled = JOBS | {"notify": "poll", "poll_interval": 10, "delay": 0, "fsync": 0}
    polls = 1 / (1 - math.exp(-0.5))
    assert run(**polled).theory["polls_per_saga"] == pytest.approx(polls)
    near(dl.sweep(FAILING, **polled, reps=10, seed=1), "result_delay_mean", 10 * polls - 20)
    called = dl.sweep(
        FAILING, **JOBS, notify="callback", callback_loss=0.3, callback_retries=1, reps=10, seed=1
    )
    near(called, "uninformed_fraction", 0.09)
    assert run(**JOBS, notify="both", callback_loss=0.3)["uninformed_fraction"] == 0


@pytest.mark.parametrize(
    "source", [{"notify": "poll", "poll_interval": 30}, {"loss": 1, "timeout": 30, "pivot": 1}]
)
def test_an_outage_makes_timers_fire_together_unless_they_have_jitter(source):
    waiting = JOBS | {"step_time": "1000s", "sagas": 300, "persistence": "full", "drain_limit": 200} | source
    outage = waiting | {"crash_at": 60, "restart": 40}
    assert run(**outage)["peak_rate"] == 300
    assert run(**outage, timer_jitter=1)["peak_rate"] < 30


def test_the_trace_shows_compensations_in_reverse_order():
    plan = dl.table([{"step_failure": p} for p in (0, 0, 1)])
    found = run(**EXACT, plan=plan, compensation_failure=0, trace=True)
    applied = found.tables["trace"][found.tables["trace"]["type"] == 14]
    assert list(zip(applied["label"], applied["b"], strict=True)) == [(0, 1), (0, 2), (1, 2), (1, 1)]
    assert found.trace.diagram()._repr_html_()


def test_what_is_refused():
    for wrong in ({"pivot": 6}, {"services": 6}, {"isolation": "reread"}):
        with pytest.raises(ValueError, match=next(iter(wrong))):
            run(**wrong)
    for idle in (
        {"style": "orchestration", "watchdog": 1},
        {"style": "choreography", "crash_at": 1},
        {"notify": "poll", "callback_loss": 0.1},
    ):
        with pytest.raises(ValueError, match="no effect"):
            run(sagas=1, **idle)

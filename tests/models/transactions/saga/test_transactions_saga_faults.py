"""Sagas under a fault plan: times worked out by hand, the model's own crashes and losses, and campaigns."""

import pytest

import distlab as dl

MODEL = "transactions.saga"
FAILING = dl.preset("failing_sagas")
ONE = {"sagas": 1, "steps": 3, "step_time": "1s", "step_failure": 0, "delay": 0, "fsync": 0}
EVENTS = {"style": "choreography"}


def run(*faults, **params):
    return dl.run(FAILING, seed=1, **params, **({"faults": dl.table(list(faults))} if faults else {}))


@pytest.mark.parametrize(
    ("fault", "design", "seconds"),
    [
        ({"kind": "crash", "node": 2}, {}, 1 + 30 + 2),
        ({"kind": "crash", "node": 2, "duration": "100ms"}, {}, 1 + 30 + 2),
        ({"kind": "crash", "node": 2}, EVENTS, 6.5 + 2),
        ({"kind": "crash", "node": 3}, {}, 2 + 30 + 1),
        ({"kind": "crash", "node": 1}, {}, 3),
        ({"kind": "crash", "target": "leader"}, {}, 6.5 + 2),
        ({"kind": "crash", "node": 0}, {"persistence": "full"}, 6.5 + 1),
        ({"kind": "crash", "node": 0}, EVENTS, 3),
        ({"kind": "pause", "node": 2}, {}, 6.5 + 1),
        ({"kind": "pause", "node": 0}, {"timeout": 2, "retries": 0}, 6.5 + 1),
        ({"kind": "slow", "node": 3, "amount": 10}, {}, 2 + 10),
        ({"kind": "isolate", "node": 2}, {}, 1 + 30 + 2),
        ({"kind": "one_way", "node": 0, "peer": 2}, {}, 3),
        ({"kind": "gray", "node": 3, "amount": 1, "message": 2}, {}, 2 + 30 + 1),
        ({"kind": "gray", "node": 3, "amount": 1, "message": 3}, {}, 3),
        ({"kind": "slow_link", "node": 3, "amount": 10}, {"delay": "100ms"}, 3.5 + 1),
    ],
)
def test_a_fault_in_the_second_step(fault, design, seconds):
    found = run({"time": 1.5, "duration": "5s"} | fault, **ONE | design, trace=True)
    assert found["completion_time_mean"] == pytest.approx(seconds)
    assert found["violations"] == 0
    assert found.trace.diagram()._repr_html_()


@pytest.mark.parametrize("persistence", ["none", "step", "full"])
def test_a_planned_crash_equals_crash_at(persistence):
    busy = {"sagas": 200, "persistence": persistence, "notify": "poll", "timeout": 5}
    own = run(**busy, crash_at=5, restart="10s")
    planned = run({"kind": "crash", "node": 0, "time": 5, "duration": "10s"}, **busy)
    for column in ("interrupted", "repeats", "stuck_sagas", "messages", "latency_mean", "peak_rate"):
        assert planned[column] == own[column]


def test_degraded_links_equal_loss():
    lossy = dl.table([{"kind": "degrade", "target": "each", "time": 0, "amount": 0.1}])
    ways = dl.enumerate(FAILING, **ONE, **EVENTS, faults=lossy)
    assert ways.expect("success_ratio") == pytest.approx(0.9**3)


def test_a_service_that_never_returns_leaves_sagas_unfinished():
    for design in ({}, EVENTS):
        found = run({"kind": "crash", "node": 2, "time": 0}, **ONE, **design, drain_limit=1000)
        assert (found["unfinished"], found["violations"]) == (1, 0)
        assert "success_ratio" not in found.theory


@pytest.mark.parametrize(
    "design", [{"crash_rate": 0.05}, {"persistence": "full", "crash_rate": 0.05}, EVENTS | {"watchdog": 10}]
)
def test_overlapping_faults_break_nothing(design):
    often = {"target": "each", "rate": 0.03, "duration": "exponential(4s)"}
    faults = [often | {"kind": kind} for kind in ("crash", "crash", "pause", "isolate")]
    faults += [often | {"kind": kind, "amount": 0.5} for kind in ("gray", "flapping")]
    busy = {"sagas": 300, "arrival_rate": 1, "workers": 20, "notify": "both", "timer_jitter": 0.5}
    found = run(*faults, **busy, **design)
    assert found["violations"] == found["unfinished"] == 0 < found["repeats"]
    assert run(*faults, **busy, **design, idempotent=False)["torn"] > 0


def test_a_campaign_tells_designs_apart():
    changes = ["persistence=step", "persistence=none", "idempotent=false"]
    cells = dl.run(
        "lab.fault_campaign",
        subject=f"{MODEL}(sagas=60, step_failure=0.02, timeout=30, retries=3)",
        designs=dl.table([{"changes": change} for change in changes]),
        fault="faults+=(time=2s, duration=2s, node=0, kind=crash)",
        metric="violations",
        worse="higher",
        runs=8,
        keep="matrix",
    ).tables["matrix"]
    verdicts = dl.models()["lab.fault_campaign"].metrics["verdict_code"]["choices"]
    assert [verdicts[k] for k in cells["verdict_code"]] == ["holds", "refuted", "refuted"]


@pytest.mark.parametrize("gate", ["service", "cluster"])
def test_the_preset_gates_run(gate):
    subject = f"{MODEL}(sagas=60, step_failure=0.02, timeout=30, retries=3)"
    how = {"subject": subject, "metric": "violations", "worse": "higher", "runs": 4}
    assert dl.run("lab.fault_campaign", **how, gate=gate)["gate_score"] == 1


def test_what_is_refused():
    crash = {"kind": "crash", "node": 0, "time": 1}
    with pytest.raises(ValueError, match=r"nodes are 0 \.\. 5"):
        run(crash | {"node": 6})
    with pytest.raises(ValueError, match="knows no clock_jump"):
        run(crash | {"kind": "clock_jump", "amount": 1})
    with pytest.raises(ValueError, match="chooses its own faults"):
        dl.search_schedules(MODEL, faults=dl.table([crash]))
    for idle in (EVENTS | {"timeout": 5}, {"notify": "callback", "poll_interval": 5}):
        with pytest.raises(ValueError, match="no effect"):
            run(sagas=1, **idle)
    assert run(sagas=1, poll_interval=5).params["notify"] == "poll"


def test_a_saga_that_never_ends_stops_the_run_at_its_first_timeout_beyond_the_limit():
    dead = {"kind": "crash", "node": 1, "time": 0}
    with pytest.warns(dl.DistlabWarning, match="recovery_limit after 330 s, with 1 of 1 sagas open"):
        found = run(dead, **ONE, recovery_limit=10)
    assert (found["unfinished"], found["violations"]) == (1, 0)
    assert run(dead, **ONE, recovery_limit=None, drain_limit="1d")["messages"] == 1 + 86400 // 30


@pytest.mark.parametrize("persistence", ["step", "full"])
@pytest.mark.parametrize(
    "storm",
    [{"step_crash": 0.05}, {"workers": 10, "faults": "kind=crash, node=0, rate=2, lasts=0.2", "timeout": 1}],
)
def test_a_storm_of_recoveries_ends_soon_and_says_so(storm, persistence):
    with pytest.warns(dl.DistlabWarning, match="stopped at recovery_limit"):
        found = run(**storm, persistence=persistence, recovery_limit=20_000, budget={"steps": 10**6})
    assert found["unfinished"] > 0
    assert found["violations"] == 0


def test_sagas_that_end_do_not_use_up_the_limit():
    lossy = {"loss": 0.05, "timeout": 2, "sagas": 2000}
    limited, free = run(**lossy, recovery_limit=50), run(**lossy, recovery_limit=None)
    assert limited["messages"] > 2000 * 10
    assert limited["messages"] == free["messages"]

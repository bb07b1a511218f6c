"""lab.schedule_explorer: strategies against closed forms, and what is refused."""

import math

import pytest

import distlab as dl

MODEL = "lab.schedule_explorer"
THREADS = {"system": "threads", "system_bug": "order", "processes": 2}


def test_threads_have_the_states_that_the_formula_says():
    sweep = dl.sweep(MODEL, system="threads", processes=[2, 3], steps=[3, 6], progress=False)
    assert (sweep.mean("states") == sweep.theory("states")).all()


@pytest.mark.parametrize("constraints", [1, 2, 3])
def test_pct_keeps_its_bound(constraints):
    """1 / (n k^(d-1)) for n threads that take k steps together; six standard errors of 20 000 schedules."""
    runs, steps = 20_000, 4
    found = dl.run(
        MODEL, **THREADS, steps=steps, constraints=constraints, strategy="pct", depth=constraints,
        steps_max=2 * steps, all_failures=True, runs_max=runs,
    )  # fmt: skip
    bound = 1 / (2 * (2 * steps) ** (constraints - 1))
    assert found.failure_ratio > bound - 6 * math.sqrt(bound / runs)
    assert found.violations == 0


def test_more_constraints_take_longer_to_find():
    sweep = dl.sweep(
        MODEL, **THREADS, steps=6, constraints=[1, 3], strategy="random", reps=30, progress=False
    )  # fmt: skip
    few, many = sweep.mean("runs_to_failure")
    assert many > 2 * few
    assert (sweep.array["schedule_length"] >= 2).all()
    assert (sweep.array["coverage"] <= 1).all()


def test_raft_tells_its_schedule():
    run = dl.run(
        MODEL, system="raft", system_bug="vote_not_persisted", crashes=1, timeouts=2, keep=True, trace=True
    )
    assert run.verdict == "no"
    assert len(run.tables["schedule"]) == run.schedule_length == 8
    assert "election safety" in run.trace.text()


def test_what_does_not_fit_is_refused():
    with pytest.raises(ValueError, match="not a mistake of paxos"):
        dl.run(MODEL, system="paxos", system_bug="left_first")
    with pytest.raises(ValueError, match="managers = 9 is outside"):
        dl.run(MODEL, processes=9)


@pytest.mark.parametrize(("head_start", "constraints"), [(0, 1), (3, 2), (2, 3)])
def test_each_step_of_a_head_start_halves_what_random_schedules_find(head_start, constraints):
    """Between the two threads of the bug, each step is a fair coin."""
    given = THREADS | {"processes": 3, "head_start": head_start, "constraints": constraints}
    found = dl.run(MODEL, **given, strategy="random", all_failures=True).metrics["failure_ratio"]
    share = 0.5 ** (head_start + constraints)
    assert found == pytest.approx(share, abs=4 * math.sqrt(share / 10_000))
    with pytest.raises(ValueError, match="needs at least"):
        dl.run(MODEL, **given | {"head_start": 5})

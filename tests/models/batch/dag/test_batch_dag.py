"""batch.dag against brute-force schedules, order statistics, Daly's formula and its own Gantt table."""

import heapq
import itertools
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "batch.dag"
LUCK = {"tasks": 40, "workers": 40, "task_time": "1s", "speculate_factor": 0}
STORM = {
    "tasks": 60,
    "workers": 12,
    "workers_per_host": 3,
    "slow_hosts": 1,
    "slowdown": "pareto(1.5, 1)",
    "speculate_at": 0.3,
    "speculate_factor": 1,
    "error_probability": 0.2,
    "max_attempts": 2,
    "crash_rate": 0.05,
    "restart_time": 2,
    "lease": 4,
}
DIAMOND = """name=read, route={route}, pass_fraction=0.8;
    name=left, after=read, input=each, concurrency=1; name=right, after=read, input=each, concurrency=1;
    name=merge, after=left|right, input={merge}, concurrency=1"""


def listed(works: Any, **how: Any) -> Any:
    return dl.run(MODEL, task_list=dl.table({"work": [float(work) for work in works]}), **how)


def named(run: Any, column: str) -> np.ndarray:
    about = next(c for c in run.model.outputs["gantt"]["columns"] if c["name"] == column)
    return np.array(about["choices"])[run.tables["gantt"][column]]


def at_once(rows: np.ndarray) -> int:
    """The largest number of these attempts that overlap."""
    return max(int(((rows["start"] <= t) & (t < rows["end"])).sum()) for t in rows["start"])


def agrees(column: str, jobs: int = 200, **how: Any) -> None:
    sweep = dl.sweep(MODEL, jobs=jobs, reps=20, seed=5, **how)
    values, exact = sweep.array[column].ravel(), dl.run(MODEL, **how).theory[column]
    error = values.std(ddof=1) / np.sqrt(len(values))
    assert abs(values.mean() - exact) < 4 * error < 0.1 * exact


@pytest.mark.parametrize("workers", [2, 3])
def test_grahams_bounds_hold_against_the_best_schedule(workers: int) -> None:
    rng = np.random.default_rng(workers)
    every = np.array(list(itertools.product(range(workers), repeat=7)))
    for works in rng.integers(1, 12, (40, 7)):
        best = np.max([(every == w) @ works for w in range(workers)], axis=0).min()
        fifo, lpt = (listed(works, workers=workers, order=order) for order in ("fifo", "lpt"))
        assert fifo["lower_bound"] <= best + 1e-9
        assert best - 1e-9 <= fifo["makespan_mean"] <= fifo["graham_bound"] + 1e-9
        assert fifo["graham_bound"] <= (2 - 1 / workers) * best + 1e-9
        assert best - 1e-9 <= lpt["makespan_mean"] <= (4 / 3 - 1 / (3 * workers)) * best + 1e-9


@pytest.mark.parametrize("m", [2, 3, 7])
def test_grahams_worst_cases_reach_the_bounds(m: int) -> None:
    assert listed([1] * (m * (m - 1)) + [m], workers=m)["makespan_mean"] == pytest.approx(2 * m - 1)
    pairs = [work for work in range(m, 2 * m) for _ in range(2)]
    assert listed([*pairs, m], workers=m, order="lpt")["makespan_mean"] == pytest.approx(4 * m - 1)


def test_queue_and_static_split_equal_plain_loops() -> None:
    works, free = np.random.default_rng(1).lognormal(size=300), [0.0] * 7
    for work in works:
        heapq.heapreplace(free, free[0] + work)
    assert listed(works, workers=7)["makespan_mean"] == pytest.approx(max(free))
    dealt = max(works[w::7].sum() for w in range(7))
    assert listed(works, workers=7, assignment="static")["makespan_mean"] == pytest.approx(dealt)
    serial = listed([1] * 50, workers=50, dispatch_time=0.1)
    assert serial["makespan_mean"] == pytest.approx(50 * 0.1 + 1)


def test_no_worker_is_idle_while_a_task_waits_and_barriers_hold() -> None:
    graph = "name=a; name=b, after=a, input=each; name=c, tasks=9; name=d, after=b|c, tasks=11"
    run = dl.run(MODEL, graph=graph, tasks=40, workers=6, keep=True)
    rows = run.tables["gantt"]
    for t in np.unique(rows["end"])[:-1]:
        if ((rows["ready"] <= t) & (t < rows["start"])).any():
            assert ((rows["start"] <= t) & (t < rows["end"])).sum() == 6
    assert rows["start"][rows["stage"] == 3].min() == rows["end"][rows["stage"] < 3].max()
    assert run["lower_bound"] <= run["makespan_mean"] <= run["graham_bound"]
    assert run["worker_time"] == pytest.approx(run["work"])


@pytest.mark.parametrize(
    ("column", "how"),
    [
        ("makespan_mean", {"tasks": 100, "task_time": "exponential(1s)"}),
        ("makespan_mean", {"tasks": 40, "workers": 8, "task_time": "exponential(1s)"}),
        ("makespan_mean", {"tasks": 30, "wait_for": 27}),
        ("makespan_p50", LUCK | {"slowdown": "pareto(1.5, 1)"}),
        ("makespan_mean", LUCK | {"slowdown": "exponential(1)", "speculate_at": 0.75}),
        ("makespan_p50", LUCK | {"slowdown": "pareto(1.5, 1)", "speculate_at": 0.9}),
        ("makespan_p50", LUCK | {"slowdown": "pareto(1.5, 1)", "speculate_at": 0.9, "inherent_share": 0.5}),
        ("expired_fraction", {"tasks": 20, "workers": 10, "lease": 3, "renew_lease": False}),
    ],
)
def test_closed_forms(column: str, how: dict[str, Any]) -> None:
    agrees(column, **how)


def test_checkpoints_follow_daly_and_are_best_near_youngs_interval() -> None:
    one = {
        "tasks": 1,
        "workers": 1,
        "task_time": "2000s",
        "crash_rate": 0.005,
        "checkpoint_time": 1,
        "lease": None,
    }
    agrees("makespan_mean", jobs=50, checkpoint_interval=70, **one)
    young = dl.run(MODEL, checkpoint_interval=20, **one)["young_interval"]
    sweep = dl.sweep(MODEL, checkpoint_interval=[young / 2, young, 2 * young], jobs=50, seed=1, **one)
    assert np.argmin(sweep.mean("makespan_mean")) == 1


def test_spark_waits_for_the_ninth_of_ten_and_cannot_cure_skew() -> None:
    for works, start in (([1] * 9 + [10], 3), ([1] * 8 + [6, 10], 6)):
        run = listed(works, workers=10, speculate_at=0.9, keep="gantt")
        assert run.tables["gantt"]["start"][named(run, "reason") == "copy"] == pytest.approx([start])
        assert run["makespan_mean"] == pytest.approx(10) and run["copy_wins"] == 0


@pytest.mark.parametrize(("how", "end"), [({}, 4), ({"speculate_by": "remaining"}, 2)])
def test_copies_leave_a_slow_host(how: dict[str, Any], end: float) -> None:
    hosts = {"tasks": 20, "workers": 20, "task_time": "1s", "workers_per_host": 2, "slow_hosts": 1}
    assert dl.run(MODEL, **hosts)["makespan_mean"] == pytest.approx(10)
    run = dl.run(MODEL, **hosts, speculate_at=0.9, **how)
    assert run["makespan_mean"] == pytest.approx(end) and run["copy_wins"] == 1


def test_copies_respect_the_cap_and_go_to_other_hosts() -> None:
    how = {"slowdown": "pareto(1.5, 1)", "workers_per_host": 20, "speculate_at": 0.2, "speculate_cap": 0.1}
    for seed in range(10):
        run = dl.run(MODEL, **LUCK, **how, keep="gantt", seed=seed)
        rows, copy = run.tables["gantt"], named(run, "reason") == "copy"
        homes = dict(zip(rows["item"][~copy], rows["host"][~copy], strict=True))
        assert at_once(rows[copy]) == 4 and all(homes[row["item"]] != row["host"] for row in rows[copy])


@pytest.mark.parametrize(("renew", "attempts"), [(True, 1), (False, 3)])
def test_a_short_lease_runs_a_task_again_unless_it_is_renewed(renew: bool, attempts: int) -> None:
    run = listed([10], lease=4, renew_lease=renew)
    assert run["attempts"] == attempts and run["makespan_mean"] == pytest.approx(10)
    assert run["worker_time"] == pytest.approx(10 if renew else 10 + 6 + 2)


def test_a_crash_is_noticed_a_lease_after_the_last_renewal() -> None:
    rows = listed([30], workers=2, lease=3, crash_rate=0.1, restart_time=1, keep="gantt").tables["gantt"]
    noticed = rows["start"] + np.floor(rows["end"] - rows["start"]) + 3
    assert len(rows) > 2 and rows["start"][1:] == pytest.approx(noticed[:-1])


def test_tasks_are_given_up_after_max_attempts() -> None:
    run = dl.run(MODEL, tasks=20_000, error_probability=0.5, max_attempts=3)
    assert run["success_ratio"] == pytest.approx(7 / 8, abs=4 * np.sqrt(7 / 64 / 20_000))


@pytest.mark.parametrize(
    "how",
    [
        {},
        {"renew_lease": False},
        {"assignment": "static", "renew_lease": False},
        {"lease": None, "checkpoint_interval": 0.5, "speculate_by": "remaining", "order": "lpt"},
        {"graph": DIAMOND.format(route="copy", merge="ordered"), "renew_lease": False, "arrival_rate": 2},
        {"graph": "name=a, wait_for=50; name=b, after=a, input=each, wait_for=20; name=c, after=b"},
    ],
)
def test_every_task_commits_once_whatever_goes_wrong(how: dict[str, Any]) -> None:
    for seed in range(10):
        run = dl.run(MODEL, **STORM | how, keep=True, seed=seed)
        rows, totals = run.tables["gantt"], run.tables["stage_totals"]
        done = rows[named(run, "outcome") == "committed"]
        assert run["violations"] == run["duplicates"] == 0 and len(done) == totals["committed"].sum()
        assert (totals["committed"] + totals["dead_letters"] + totals["cancelled"] == totals["tasks"]).all()
        assert len(set(done["item"][done["stage"] == 0])) == totals["committed"][0]
        assert done["work"].sum() == pytest.approx(run["work"])
        assert (rows["end"] - rows["start"]).sum() == pytest.approx(run["worker_time"])
        assert all(at_once(rows[rows["worker"] == worker]) <= 1 for worker in np.unique(rows["worker"]))


@pytest.mark.parametrize(
    "how", [{"speculate_at": 0.5, "speculate_factor": 1}, {"lease": 2, "renew_lease": False}]
)
def test_the_planted_bug_commits_twice(how: dict[str, Any]) -> None:
    run = dl.run(MODEL, tasks=100, bug="speculative_double_commit", **how)
    assert run["duplicates"] > 0 and run["violations"] > 0


def test_a_strict_barrier_opens_only_if_no_task_before_it_was_given_up() -> None:
    graph = "name=a, tasks=5; name=b, after=a, input=each; name=c, after=b, tasks=1; name=d, after=c, tasks=1"
    how = {"graph": graph, "error_probability": 0.1, "max_attempts": 1, "keep": "stage_totals"}
    opened = 0
    for seed in range(300):
        totals = dl.run(MODEL, **how, strict_barriers=True, seed=seed).tables["stage_totals"]
        assert totals["tasks"][2:].tolist() == (np.cumsum(totals["dead_letters"])[1:3] == 0).tolist()
        opened += totals["tasks"][3]
    assert opened / 300 == pytest.approx(0.9**11, abs=0.08)  # three standard errors
    assert all(dl.run(MODEL, **how, seed=seed).tables["stage_totals"]["tasks"][3] == 1 for seed in range(10))


def test_a_strict_barrier_opens_for_a_stage_that_has_the_results_it_waits_for() -> None:
    graph = "name=a, tasks=50, wait_for=20; name=b, after=a, tasks=1"
    how = {"error_probability": 0.3, "max_attempts": 1, "strict_barriers": True, "keep": "stage_totals"}
    totals = dl.run(MODEL, graph=graph, **how, seed=1).tables["stage_totals"]
    assert totals["dead_letters"][0] > 0 and totals["tasks"][1] == 1


def test_strict_barriers_in_a_graph_without_a_barrier_give_a_warning() -> None:
    graph = "name=a, tasks=5; name=b, after=a, input=each"
    with pytest.raises(ValueError, match="strict_barriers has no effect"):
        dl.run(MODEL, graph=graph, error_probability=0.5, strict_barriers=True, seed=1)


def test_items_are_conserved_and_an_ordered_merge_restores_their_order() -> None:
    how = {"tasks": 200, "workers": 4, "task_time": "exponential(1s)", "keep": True}
    graph = DIAMOND.replace("pass_fraction", "concurrency=1, pass_fraction")
    copied, mixed, ordered = (
        dl.run(MODEL, graph=graph.format(route=route, merge=merge), **how)
        for route, merge in (("copy", "each"), ("shard", "each"), ("shard", "ordered"))
    )
    for run, times in ((copied, 2), (mixed, 1)):
        totals = run.tables["stage_totals"]
        assert totals["passed"][3] == times * (200 - totals["filtered"][0])
    assert ordered["out_of_order"] == 0 < mixed["out_of_order"]


def test_an_idle_input_stalls_an_ordered_merge() -> None:
    graph = DIAMOND.format(route="split", merge="ordered").replace("name=right,", "name=right, share=0,")
    totals = dl.run(MODEL, graph=graph, tasks=50, arrival_rate=0.1, keep=True).tables["stage_totals"]
    assert totals["received"][2] == 0 and totals["start"][3] == totals["end"][0]


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"graph": "name=a, after=b; name=b, after=a"}, "must be listed below"),
        ({"graph": "name=a, input=each"}, "name them in `after`"),
        ({"graph": "name=a, route=shard"}, "no stage follows"),
        ({"graph": "name=a, route=split; after=a, share=0"}, "share above 0"),
        ({"graph": "concurrency=2", "assignment": "static"}, "needs assignment = queue"),
        ({"workers": 8, "workers_per_host": 4, "slow_hosts": 3}, "more than the 2 hosts"),
        ({"tasks": 5, "wait_for": 6}, "more than the 5 tasks"),
    ],
)
def test_what_does_not_fit_is_refused(how: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **how)


def test_a_setting_without_effect_is_refused() -> None:
    with pytest.raises(ValueError, match="workers is above workers_per_host"):
        dl.run(MODEL, workers=4, workers_per_host=4, speculate_at=0.5)

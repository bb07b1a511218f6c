"""Map-reduce jobs and ordered merges of batch.dag, against closed forms and counts by hand."""

import numpy as np
import pytest

import distlab as dl

MODEL = "batch.dag"
JOB = {"records": 20_000, "keys": 1000, "zipf": 1, "mappers": 20, "seed": 1}


def shares(keys, zipf):
    weights = np.arange(1.0, keys + 1) ** -zipf
    return weights / weights.sum()


def agrees(sweep, column, expected):
    found = sweep.stats(column)
    return abs(found["mean"] - expected) <= 4 * found["se"]


@pytest.mark.parametrize("zipf", [0, 1, 1.4])
def test_a_combiner_sends_each_key_that_it_has_seen(zipf):
    job = JOB | {"zipf": zipf, "combiner": True}
    expected = 100 * 20 * np.sum(1 - (1 - shares(1000, zipf)) ** 1000)
    assert dl.run(MODEL, **job).theory["shuffle_bytes"] == pytest.approx(expected)
    assert agrees(dl.sweep(MODEL, **job, reps=30), "shuffle_bytes", expected)


def test_a_combiner_for_one_key_saves_only_repeats():
    sweep = dl.sweep(MODEL, **JOB, combiner=True, combiner_keys=1, record_size=1, reps=30)
    assert agrees(sweep, "shuffle_bytes", 20_000 - 20 * 999 * np.sum(shares(1000, 1) ** 2))


def test_the_busiest_reducer_agrees_with_numpy():
    rng = np.random.default_rng(1)
    most = [
        np.bincount(rng.integers(10, size=1000), rng.multinomial(20_000, shares(1000, 1))).max()
        for _ in range(3000)
    ]
    assert agrees(dl.sweep(MODEL, **JOB, reps=300), "busiest_records", np.mean(most))


def test_ten_million_records_meet_the_limit_of_the_top_key():
    job = {"records": 10**7, "keys": 10**6, "zipf": 1, "reducers": 1000, "seed": 1}
    plain, combined = (dl.run(MODEL, **job, combiner=combiner) for combiner in (False, True))
    expected = 10**7 * shares(10**6, 1)[0]
    assert plain.top_key_records == pytest.approx(expected, abs=4 * expected**0.5)
    assert 14 < plain.reduce_speedup <= 10**7 / plain.top_key_records
    assert combined.top_key_records == 100
    assert round(plain.shuffle_bytes / combined.shuffle_bytes, 1) == 2.7
    assert plain.wrong_keys == combined.wrong_keys == 0


@pytest.mark.parametrize(("arity", "depth"), [(2, 6), (4, 3), (8, 2), (64, 1)])
def test_the_stages_add_up(arity, depth):
    times = {"map_time": 1e-3, "reduce_time": 2e-3, "merge_time": 0.1, "task_overhead": 1}
    run = dl.run(MODEL, **JOB, **times, reducers=64, arity=arity)
    expected = (1 + 1) + (1 + 2e-3 * run.busiest_records) + depth * (1 + arity * 0.102)
    assert run.tree_depth == depth
    assert run.makespan_mean == pytest.approx(expected)


def test_copies_and_retries_keep_the_result_unless_both_commit():
    rough = {"slowdown": "pareto(1.5, 1)", "speculate_at": 0.5, "speculate_factor": 1, "jobs": 5}
    rough |= {"error_probability": 0.05, "max_attempts": 4, "crash_rate": 0.1}
    rough |= {"hot_keys": 5, "salt": 4, "arity": 3}
    right = dl.run(MODEL, **JOB, **rough)
    wrong = dl.run(MODEL, **JOB, **rough, bug="speculative_double_commit")
    assert right.extra_load > 0 and right.wrong_keys == right.violations == 0
    assert wrong.wrong_keys > 100 and wrong.violations > 0


def test_a_failed_job_has_wrong_results_but_violates_no_invariant():
    run = dl.run(MODEL, **JOB, error_probability=0.3, max_attempts=1)
    assert run.failed_jobs == 1 and run.wrong_keys > 0 and run.violations == 0


def test_settings_that_do_not_fit():
    with pytest.raises(ValueError, match="leave out wait_for"):
        dl.run(MODEL, **JOB, wait_for=3)
    extras = [
        {"salt": 2},
        {"combiner": False, "combiner_keys": 5},
        {"tasks": 5},
        {"task_time": "lognormal(2s, 1)"},
    ]
    extras.append({"task_time": "lognormal(1s, 1) + 1s"})
    for idle in [{"zipf": 1}, *(JOB | extra for extra in extras)]:
        with pytest.raises(ValueError, match="no effect"):
            dl.run(MODEL, **idle)


def test_an_ordered_merge_waits_for_the_next_item_of_the_other_input():
    """Both branches are Poisson streams, of 20 and 80 items a second."""
    graph = """name=source, route=split; name=few, after=source, input=each, share=1;
        name=many, after=source, input=each, share=4; name=merge, after=few|many, input=ordered"""
    job = {"graph": graph, "arrival_rate": 100, "task_time": "1us", "tasks": 5000, "seed": 1}
    sweep = dl.sweep(MODEL, **job, reps=20)
    assert agrees(sweep, "latency_mean", 0.8 / 20 + 0.2 / 80)
    assert sweep.mean("out_of_order") == 0

"""A function gets its values as they were given, its runs are independent, and its samples stay exact."""

from __future__ import annotations

import sys
import traceback

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.user_code import own_samples

MATRIX = [[0, 5], [7, 0]]


def values_of(sweep, column="value"):
    return sweep.array[column].ravel().tolist()


# Calls of distlab inside a run


class Drawing(dl.Node):
    def on_start(self):
        self.value = self.random.random()


INNER_CALLS = {
    "run": lambda: dl.run("queueing.station", arrival_rate=10, jobs=50)["latency_mean"],
    "sweep": lambda: dl.sweep("queueing.station", arrival_rate=10, jobs=50, reps=2)["latency_mean"],
    "function": lambda: dl.run(lambda rng: rng.random()).value,
    "cluster": lambda: dl.Cluster([Drawing], duration=0.1).run().nodes["n0"]["value"],
}


@pytest.mark.parametrize("name", INNER_CALLS)
def test_an_inner_call_takes_its_seed_from_the_run(name):
    call = INNER_CALLS[name]
    sweep = dl.sweep(lambda: {"first": call(), "second": call()}, reps=2)
    assert len({*values_of(sweep, "first"), *values_of(sweep, "second")}) == 4
    assert sweep.replay(0, 1)["second"] == values_of(sweep, "second")[1]
    assert call() == call()


def test_a_function_that_only_calls_a_formula_is_one():
    assert dl.sweep(lambda size=1: dl.run(lambda: 2).value * size, size=[1, 2]).reps == 1


# One value, or an axis


def count_items(default):
    def count(given=default):
        return len(given)

    return count


@pytest.mark.parametrize(
    ("default", "given", "lengths"),
    [
        ([[0, 1], [1, 0]], MATRIX, [2]),
        ([[0, 1], [1, 0]], [MATRIX, [[1]], []], [2, 1, 0]),
        (np.eye(2), MATRIX, [2]),
        (np.eye(2), np.eye(3), [3]),
        (np.eye(2), [np.eye(3), np.eye(4)], [3, 4]),
        ([1], [[1, 2, 3], [4]], [3, 1]),
        ([1], {"long": [1, 2, 3], "short": [4]}, [3, 1]),
        ([], [[1, 2, 3], [4]], [3, 1]),
        ({"a": [1]}, {"a": [1], "b": [2, 3]}, [2]),
        ({"a": [1]}, [{"a": 1}, {"a": 1, "b": 2}], [1, 2]),
        ([{"a": 1}], [{"a": 1}, {"a": 2}], [2]),
    ],
    ids=lambda value: " ".join(repr(value).split()),
)
def test_the_default_decides_what_one_value_is(default, given, lengths):
    assert values_of(dl.sweep(count_items(default), given=given)) == lengths


def test_an_annotation_decides_what_one_value_is():
    def total(rtt: list[list[float]]):
        return np.sum(rtt)

    assert values_of(dl.sweep(total, rtt=MATRIX)) == [12]


@pytest.mark.may_warn("flat_axis")
@pytest.mark.parametrize(
    ("default", "given"),
    [
        (None, MATRIX),
        (None, np.eye(2)),
        ([1], np.eye(2)),
        ([], [(0, 1, 5), (1, 2, 5)]),
        ({"a": 1}, {"a": [1], "b": [2]}),
    ],
    ids=lambda value: " ".join(repr(value).split()),
)
def test_what_is_ambiguous_is_refused_with_both_ways_to_write_it(default, given):
    count = count_items(default)
    with pytest.raises(TypeError, match=r'given=\[x\] for the one .* given=dl.axis\("given", list\(x\)\)'):
        dl.sweep(count, given=given)
    assert values_of(dl.sweep(count, given=[given])) == [2] == [dl.run(count, given=given).value]
    assert dl.sweep(count, given=dl.axis("given", list(given))).points == 2


def test_a_single_run_refuses_a_list_for_a_number():
    with pytest.raises(TypeError, match="use dl.sweep"):
        dl.run(lambda size=1: size, size=[1, 2])


def test_an_array_keeps_its_mask_and_no_run_changes_it():
    def spend(random, costs=np.zeros(3)):  # noqa: B008
        costs += 1
        return costs.sum()

    masked = [np.ma.masked_array([1.0, 2.0, 4.0], mask) for mask in ([0, 0, 1], [0, 1, 0])]
    assert values_of(dl.sweep(spend, costs=masked, reps=2)) == [5, 5, 7, 7]


@pytest.mark.tier(1)
def test_a_series_keeps_its_index():
    import pandas as pd

    def europe(load=pd.Series({"eu": 1.0, "us": 3.0})):  # noqa: B008
        return load["eu"]

    loads = [pd.Series([2.0, 6.0], index) for index in (["eu", "us"], ["us", "eu"])]
    assert values_of(dl.sweep(europe, load=loads[0])) == [2]
    assert values_of(dl.sweep(europe, load=loads)) == [2, 6]
    with pytest.raises(TypeError, match="can be one value or several"):
        dl.sweep(lambda load: load["eu"], load=loads[0])
    assert values_of(dl.sweep(lambda table: table["eu"].sum(), table=pd.DataFrame(loads))) == [8]
    assert values_of(dl.sweep(lambda load: load, load=pd.Series([2, 6]))) == [2, 6]


# Arrays that say more than their numbers


class Quantity:
    """An array with a unit, as Pint has it."""

    ndim, magnitude = 1, (10, 20)

    def __array__(self, dtype=None, copy=None):
        return np.array(self.magnitude)


@pytest.mark.may_warn("input")
def test_a_mask_and_a_unit_are_honoured_or_refused():
    masked = np.ma.masked_greater([1.0, 2.0, 1000.0], 100)
    assert dl.empirical(masked).mean == 1.5
    with pytest.raises(ValueError, match="arrival_rate has masked values"):
        dl.sweep("queueing.station", arrival_rate=masked)
    with pytest.raises(dl.FunctionError, match="has masked values"):
        dl.run(lambda: {"level": ([0, 1, 2], masked)})
    with pytest.raises(ValueError, match="samples has a unit"):
        dl.empirical(Quantity())


@pytest.mark.tier(1)
def test_a_result_with_times_as_its_index_is_no_list_of_samples():
    import pandas as pd

    queue = pd.Series([0, 10, 0], index=[0.0, 1.0, 100.0])
    with pytest.raises(dl.FunctionError, match=r"has an index.*\(x.index, x\) for a series"):
        dl.run(lambda: {"queue": queue})
    assert dl.run(lambda: {"queue": (queue.index, queue)})["last_queue"] == 0
    waits = pd.Series([1, 9, 3])
    assert dl.run(lambda: {"wait": waits[waits < 5]})["wait_mean"] == 2


# Samples


def test_a_quantile_is_one_of_the_samples():
    def latencies(random):
        return {"latency [s]": [0.1] * 995 + [0.5] * 5}

    assert dl.run(latencies)["latency_p99"] == 0.1 == dl.sweep(latencies, reps=3)["latency_p99"]


def test_bytes_keep_their_fractions():
    assert dl.run(lambda: {"x [B]": [0.4, 1.4, 2.4]})["x_mean"] == pytest.approx(1.4, rel=1e-9)


def test_the_quantiles_of_a_sweep_are_those_of_all_its_samples(tmp_path):
    drawn = []

    def waits(rng, most=50):
        samples = rng.exponential(1, rng.integers(most))
        drawn.append(samples)
        return {"wait": samples, "none": [], "twice": 2 * samples}

    sweep = dl.sweep(waits, most=[3, 500], reps=4, checkpoint=tmp_path / "rows.db", executor="threads")
    levels = [0, 0.25, 0.5, 0.99, 1]
    expected = np.quantile(np.concatenate(drawn[4:]), levels, method="inverted_cdf")
    for result in (sweep, dl.load(sweep.save(tmp_path / "sweep.npz")), dl.load(tmp_path / "rows.db")):
        assert result.quantile("wait", levels)[1] == pytest.approx(expected, abs=1e-9)
        assert result.sel(most=500)["twice_p50"] == pytest.approx(2 * expected[2], abs=1e-9)
    of_run = np.quantile(drawn[5], 0.9, method="inverted_cdf")
    assert sweep.array["wait_p90"][1, 1] == pytest.approx(of_run, abs=1e-9)


def test_a_run_with_too_many_samples_has_the_quantiles_of_its_histogram(monkeypatch):
    monkeypatch.setattr(own_samples, "LISTED_MAX", 100)
    sweep = dl.sweep(lambda size=1: {"x": [0.1] * (size - 1) + [0.5]}, size=[100, 101])
    listed, counted = sweep["x_p90"]
    assert listed == 0.1 != counted == pytest.approx(0.1, rel=1 / 128)


# Ranges, annotations and errors


def test_explain_keeps_to_the_range_of_a_slider():
    tried = []

    def cache(hit_ratio=0.9, miss="10ms"):
        tried.append((hit_ratio, miss))
        return {"latency [s]": (1 - hit_ratio) * miss}

    assert "hit_ratio=" in str(dl.run(cache).explain())
    assert all(0 < hit_ratio < 1 and 0.0025 <= miss <= 0.02 for hit_ratio, miss in tried)


def test_an_annotation_may_name_what_only_a_type_checker_knows():
    future = "" if sys.version_info >= (3, 14) else "from __future__ import annotations\n"
    source = f"{future}def draw(random: Random, scale: float = 2) -> Results: return scale"
    namespace = {}
    exec(compile(source, "<test>", "exec", dont_inherit=True), namespace)  # noqa: S102 - the code is ours
    assert dl.run(namespace["draw"]).value == 2


def test_an_error_in_a_library_names_the_line_of_the_user():
    def chooses(random):
        return random.choice([])

    with pytest.raises(dl.FunctionError, match=r"in chooses, line \d+") as caught:
        dl.run(chooses)
    first_frame = next(line for line in traceback.format_exception(caught.value) if "File" in line)
    assert "in chooses" in first_frame


def test_samples_at_a_limit_meet_it():
    def constant(random):
        return {"latency [s]": [0.3] * 10, "luck": random.random()}

    run, sweep = dl.run(constant), dl.sweep(constant, reps=3)
    assert run.latency_mean == run.latency_p99 == run.latency_max == 0.3
    assert sweep.mean("latency_p99") == sweep.mean("latency_max") == 0.3

"""A function as a model: its parameters, its random numbers and its errors."""

from __future__ import annotations

import concurrent.futures
import functools
import math
import random
import time
import traceback
from fractions import Fraction
from typing import Literal

import numpy as np
import pytest

import distlab as dl
from distlab._base import code_transfer


@pytest.fixture
def seen(monkeypatch):
    """A list `math.seen`. As part of a library, it is outside a function's digest, as a file would be."""
    values = []
    monkeypatch.setattr(math, "seen", values, raising=False)
    return values


def noisy(random, shift=0):
    return {"x": shift + random.random()}


class Shop:
    def __init__(self, shift):
        self.shift = shift

    def __call__(self, random, extra=0):
        return noisy(random, self.shift + extra)

    def simulate(self, random, /, extra=0):
        return noisy(random, self.shift + extra)


@pytest.mark.parametrize(
    "function",
    [
        lambda random: noisy(random, 5),
        functools.partial(noisy, shift=5),
        Shop(5),
        Shop(5).simulate,
    ],
    ids=["lambda", "partial", "object", "method"],
)
def test_any_callable_is_a_model(function):
    assert np.array_equal(dl.sweep(function, reps=3).array["x"], dl.sweep(noisy, reps=3).array["x"] + 5)


@pytest.mark.may_warn("flat_axis")
@pytest.mark.parametrize(
    ("default", "values"),
    [
        (2, [1, 2.5]),
        (2.0, [1, 3.0, 0.5]),
        (None, [1, None, 2.0]),
        (2, [2**53 + 1, 10**30]),
        (1.0, [math.inf, 1]),
        ("a", ["10ms", "a b", "a@b", "", "x" * 99, "x" * 100]),
        (None, [1, "1", True, 1.0, None, "None"]),
        (1, [Fraction(1, 3), 2]),
        ([1], [[1, 2], []]),
    ],
    ids=repr,
)
def test_a_function_gets_the_values_that_were_given(default, values, seen):
    def model(random, given=default):
        math.seen.append(given)
        return 1

    sweep = dl.sweep(model, given=values, reps=1)
    assert list(map(repr, seen[-len(values) :])) == list(map(repr, values))
    assert sweep.shape == (len(values),)


def test_annotations_choose_types():
    def model(
        random, size: int, wait: str = "10ms", method: Literal["exact", "fast"] = "exact", delay="10ms"
    ):
        return {"x": len(range(size)) + len(wait) + delay + random.random() * (method == "fast")}

    assert dl.run(model, size=1e3).array["x"] == 1004.01
    assert dl.sweep(model, size=1).reps == 20
    with pytest.raises(ValueError, match="size must be an integer"):
        dl.run(model, size=1.5)
    with pytest.raises(TypeError, match="give size a default"):
        dl.run(model)


def test_further_keywords_reach_kwargs():
    sweep = dl.sweep(lambda **sizes: sizes["N"] * sizes["model"], N=[1, 2], model=10)
    assert sweep.array["value"].ravel().tolist() == [10, 20]


def test_a_parameter_may_be_named_like_an_argument_of_the_sweep():
    def pool(threads=4, time=1, duration=1):
        return threads * time * duration

    sweep = dl.sweep(pool, threads_=[1, 2], threads=1, time=10, duration=2)
    assert sweep.array["value"].ravel().tolist() == [20, 40]
    with pytest.raises(TypeError, match="Write threads_="):
        dl.sweep(pool, threads=2)


def test_an_unknown_name_is_refused_before_any_call(seen):
    with pytest.raises(dl.UnknownNameError, match="did you mean 'servers'"):
        dl.run(lambda servers=1: math.seen.append(1), server=2)
    assert not seen


def test_a_process_of_simpy_is_refused():
    def customer(env):
        yield env.timeout(1)

    with pytest.raises(TypeError, match="customer yields"):
        dl.run(customer)


def test_the_global_generators_are_seeded_and_restored():
    def model():
        return {"a": random.random(), "b": np.random.random()}

    before = random.getstate(), np.random.get_state()[1].tolist()
    first, second = (dl.sweep(model, reps=4).array for _ in range(2))
    assert first.tobytes() == second.tobytes()
    assert len(set(first["a"].flat)) == len(set(first["b"].flat)) == 4
    assert before == (random.getstate(), np.random.get_state()[1].tolist())


def test_a_run_gets_no_normal_number_that_an_earlier_one_has_left():
    def model(random):
        return {"own": random.gauss(), "shared": draws_normal()}

    sweep = dl.sweep(model, reps=3)
    for name in ("own", "shared"):
        assert [sweep.replay(rep=rep)[name] for rep in range(3)] == sweep.array[name].ravel().tolist()


def draws_normal():
    return random.gauss()


def seeds_python():
    random.seed(42)
    return random.random()


def seeds_numpy():
    np.random.seed(42)
    return np.random.random()


def makes_generator():
    return np.random.default_rng(42).random()


def makes_bit_generator():
    return np.random.Generator(np.random.Philox(42)).random()


def test_a_class_called_generator_is_no_source_of_random_numbers():
    class Generator:
        packets = 3

    def count_packets():
        return Generator().packets

    assert not dl.run(count_packets).warnings


def gives_scipy_a_seed():
    from scipy import stats

    return stats.expon.rvs(random_state=42)


def gives_distlab_a_seed():
    return dl.exponential(1).sample(seed=42)


def ignores_its_seed(seed):
    return makes_generator()


@pytest.mark.parametrize(
    "function",
    [
        seeds_python,
        seeds_numpy,
        makes_generator,
        makes_bit_generator,
        gives_distlab_a_seed,
        ignores_its_seed,
        pytest.param(gives_scipy_a_seed, marks=pytest.mark.tier(1)),
    ],
)
def test_repetitions_of_a_fixed_seed_are_refused_with_its_line(function):
    with_line = r"fixed seed.*\n.*line \d+ of test_function.py: .*42"
    with pytest.raises(dl.FunctionError, match=with_line):
        dl.sweep(function, reps=2)
    with pytest.warns(dl.DistlabWarning, match=with_line):
        formula = dl.sweep(function)
    once = dl.sweep(function, reps=1)
    assert formula.reps == 1 and formula["value"] == once["value"] == dl.run(function).value
    with pytest.raises(dl.FunctionError, match="fixed seed"):
        dl.sweep(function, reps=1, precision=0.01)


@pytest.mark.may_warn("own_code")
def test_repetitions_of_a_copied_generator_are_refused():
    with pytest.raises(dl.FunctionError, match="in the parameter source"):
        dl.sweep(lambda source=None: source.random(), source=random.Random(1), reps=2)


@pytest.mark.parametrize("reps", [None, 3])
def test_fixed_data_is_no_fixed_seed_if_a_later_point_draws(seen, reps):
    def model(noise=0.0):
        math.seen.append(1)
        return makes_generator() + (random.expovariate(1 / noise) if noise else 0)

    sweep = dl.sweep(model, noise=[0, 0.5], reps=reps)
    assert [len(set(point)) for point in sweep.array["value"]] == [1, reps or 20]
    assert len(seen) == 2 * sweep.reps


@pytest.mark.parametrize("policies", [["fair", "fixed"], ["fixed", "fair"]])
def test_a_seed_that_is_fixed_at_one_point_is_reported_with_its_line(policies):
    def model(policy="fair"):
        return seeds_python() if policy == "fixed" else random.random()

    with pytest.warns(dl.DistlabWarning, match=r"calls random.seed.*\n.*random.seed\(42\)"):
        dl.sweep(model, policy=policies, reps=3)


@pytest.mark.tier(1)
def test_a_study_takes_a_function_with_a_fixed_seed_for_a_formula():
    def model(size=1.0):
        return {"cost": size * seeds_python()}

    with pytest.warns(dl.DistlabWarning, match="counts as a formula"):
        solution = dl.solve(model, vary="size", between=(0.1, 10), column="cost", target=1)
    assert solution.value == pytest.approx(1 / random.Random(42).random(), rel=0.01)


@pytest.mark.tier(1)
def test_a_run_with_a_fixed_seed_can_be_explained():
    def model(size=2.0):
        return {"cost": size * makes_generator()}

    assert "size=" in str(dl.run(model).explain())


def test_a_fixed_seed_may_build_what_all_runs_share(seen):
    def model(random):
        math.seen.append(1)
        return makes_generator() + (random.random() < 1e-9)

    assert dl.sweep(model, reps=4).reps == len(seen) == 4


def test_one_reseeded_generator_of_two_is_reported():
    with pytest.warns(dl.DistlabWarning, match="calls random.seed"):
        dl.sweep(lambda: seeds_python() + np.random.random(), reps=3)


def test_values_that_hold_a_global_generator_draw_independently():
    def gaps(first=random.uniform, second=random.uniform, third=np.random.uniform, fourth=np.random.uniform):
        return {"python": abs(first(0, 1) - second(0, 1)), "numpy": abs(third(0, 1) - fourth(0, 1))}

    sweep = dl.sweep(gaps, reps=200)
    for column in ("python", "numpy"):  # the mean distance of two uniform numbers
        assert sweep.array[column].mean() == pytest.approx(1 / 3, abs=0.06)


def test_a_pickle_refers_to_the_global_generators():
    sent = code_transfer.unpack(*code_transfer.pack([random.uniform, np.random.uniform]))
    assert sent[0].__self__ is random.uniform.__self__
    assert sent[1].__self__ is np.random.uniform.__self__


def test_values_that_share_an_object_still_share_its_copy():
    leader = Shop(1)
    assert dl.run(lambda shops=(leader,), leader=leader: leader in shops).value == 1


def test_a_copy_that_acts_unlike_its_original_is_reported():
    usual = Shop(1)
    with pytest.warns(dl.DistlabWarning, match="may not recognise it"):
        dl.run(lambda shop=usual: shop is usual)
    with pytest.warns(dl.DistlabWarning, match="with its own generator"):
        dl.run(lambda source=None: source.random(), source=random.Random(1))


def test_a_unit_may_begin_with_any_number():
    assert dl.run(lambda: {"wait [5min]": 2}).wait == 600


def test_a_seed_that_the_user_has_chosen_is_not_replaced():
    with pytest.raises(TypeError, match="gets seed from distlab.*remove it from functools.partial"):
        dl.run(functools.partial(lambda seed: seed, seed=5))
    assert dl.run(lambda seed=True: seed is True).value == 1
    assert dl.run(lambda seed=True: seed is False, seed_=False).value == 1


@pytest.mark.parametrize("label", ["4k", "7M", "1G", "2 k"])
def test_a_number_without_a_unit_stays_text(label):
    assert dl.run(lambda size=label: size == label).value == 1


def test_a_plot_over_time_names_the_parameter_time():
    with pytest.raises(ValueError, match='for its parameter time, write x="time_"'):
        dl.sweep(lambda time=1.0: time, time=[1, 2]).plot(x="time")


def test_runs_that_all_miss_a_rare_draw_are_not_exact():
    sweep = dl.sweep(lambda random: {"x": 5 + 100 * (random.random() < 0.01)}, reps=5)
    low, high = np.ravel(sweep.ci("x"))
    assert sweep.mean("x") == 5 and low <= 5 + 100 * 0.01 <= high


def test_a_table_tells_where_no_random_number_reaches_the_results():
    def model(rng, n=1):
        return {"x": (np.random.default_rng(1) if n == 2 else rng).random(), "cost": n / 4}

    assert "At 1 of 2 points, all 3 runs gave the same results" in str(dl.sweep(model, n=[1, 2], reps=3))
    assert "same results" not in str(dl.sweep(model, n=[1, 3], reps=3))
    assert "All 3 runs gave the same results" in str(dl.sweep(lambda seed: 0.5, reps=3))
    assert "same results" not in str(dl.sweep(lambda seed: 0, reps=3))


def test_the_parameter_seed_may_be_passed_on():
    def model(seed=42):
        random.seed(seed)
        return random.random()

    assert len(set(dl.sweep(model, reps=5).array["value"].flat)) == 5


def test_the_generator_of_a_run_takes_no_seed():
    with pytest.raises(dl.FunctionError, match="belongs to the run"):
        dl.run(lambda random: random.seed(42))


def test_a_formula_that_draws_later_is_refused():
    gap = dl.exponential(1)
    with pytest.raises(dl.FunctionError, match="taken for a formula"):
        dl.sweep(lambda noise=0: gap.sample() if noise else 0.0, noise=[0, 1])


def test_a_function_that_names_random_or_a_clock_is_no_formula():
    values = dl.sweep(lambda noise=0: random.random() if noise else 0.0, noise=[0, 1]).array["value"]
    assert [len(set(point)) for point in values] == [1, 20]
    assert dl.sweep(lambda: time.perf_counter()).reps == 20


@pytest.mark.parametrize(
    "options", [{}, {"seed": None}, {"crn": False}, {"executor": "threads"}, {"checkpoint": "rows"}], ids=str
)
def test_a_function_is_called_once_for_each_row(seen, options, tmp_path, monkeypatch):
    def counted(random, shift=0.0, gap=dl.exponential(1), sizes=(1,)):  # noqa: B008
        math.seen.append(shift)
        return random.random() + shift

    monkeypatch.chdir(tmp_path)
    sweep = dl.sweep(counted, shift=[0.1 + 0.2, 1], reps=2, **options)
    assert len(seen) == 4
    assert sweep.replay(0, 0).value == sweep.array["value"][0, 0] and len(seen) == 5


def test_a_run_and_a_formula_are_one_call(seen):
    dl.run(lambda random: math.seen.append(0) or random.random(), seed=7)
    dl.sweep(lambda size=1: math.seen.append(size) or size, size=[1, 2])
    assert seen == [0, 1, 2]


@pytest.mark.may_warn("failed")
def test_rows_that_fail_before_the_first_result_are_not_called_again(seen):
    dl.sweep(lambda random, by=1: math.seen.append(by) or 1 / by, by=[0, 1], reps=2, errors="mask")
    assert seen == [0, 0, 1, 1]


def test_no_worker_repeats_the_first_row(seen):
    with concurrent.futures.ThreadPoolExecutor(1) as executor:
        dl.sweep(lambda rng: math.seen.append(1) or rng.random(), reps=3, executor=executor)
    assert len(seen) == 3


def divides(random, by=1):
    return random.random() / by


def test_an_error_has_only_the_frames_of_the_user():
    with pytest.raises(dl.FunctionError, match=r"point 1.*divides raised ZeroDivisionError") as caught:
        dl.sweep(divides, by=[1, 0])
    assert [frame.name for frame in traceback.extract_tb(caught.value.__cause__.__traceback__)] == ["divides"]


def test_an_empty_iterator_is_reported_with_its_line():
    def first_of(random, size=1):
        return next(iter(range(size)))

    with pytest.raises(dl.FunctionError, match=r"raised StopIteration\s+in first_of"):
        dl.sweep(first_of, size=[1, 0])


@pytest.mark.may_warn("failed")
def test_the_first_point_may_fail_under_a_mask():
    sweep = dl.sweep(divides, by=[0, 1], reps=2, errors="mask")
    assert np.isnan(sweep.array["value"]).tolist() == [[True, True], [False, False]]


def test_ctrl_c_is_not_masked():
    def model(random, stop=False):
        if stop:
            raise KeyboardInterrupt
        return 1

    with pytest.raises(KeyboardInterrupt):
        dl.sweep(model, stop=[False, True], errors="mask")


def test_a_token_stops_a_sweep_between_rows(seen):
    def model(random, cancel=False):
        math.seen.append(cancel)
        if cancel:
            math.seen[0].cancel()
        return 1

    seen.append(dl.Token())
    with pytest.raises(dl.Cancelled):
        dl.sweep(model, cancel=[False, True], token=seen[0])
    assert seen.count(True) == 1

"""Functions, nodes and policies have one contract: their `random`, `sample()`, and the check of repeats."""

import functools
import math
import random
import statistics
import time

import numpy as np
import pytest

import distlab as dl
from distlab._base import draws

GAP = dl.exponential("100ms")


def run_alone(node, **more):
    """The attributes of the only node of a cluster, after a run of 5 s."""
    return dl.Cluster([node], duration=5, heal_time=0).run(**more).nodes["n0"]


class Ticking(dl.Node):
    def on_start(self):
        self.gaps = []
        self.on_timer("next")

    def on_timer(self, name):
        self.gaps.append(float(dl.exponential("100ms").sample(1)[0]))
        self.set_timer("next", self.gaps[-1])


# `random`


def test_the_variates_of_a_node_have_their_means():
    means = {
        ("expovariate", (4,)): 0.25,
        ("gauss", (3, 1)): 3,
        ("lognormvariate", (0, 0.5)): math.exp(0.125),
        ("gammavariate", (2, 3)): 6,
        ("betavariate", (1, 3)): 0.25,
        ("triangular", (0, 3, 0)): 1,
        ("getrandbits", (70,)): 2**69,
    }

    class Drawing(dl.Node):
        def on_start(self):
            self.values = [[float(getattr(self.random, m)(*args)) for _ in range(500)] for m, args in means]
            self.values.append(self.random.choices({0, 1}, [1, 3], k=500))
            self.is_random = isinstance(self.random, random.Random)

    state = run_alone(Drawing)
    assert state["is_random"]
    for values, mean in zip(state["values"], [*means.values(), 0.75], strict=True):
        assert abs(statistics.fmean(values) - mean) < 4 * statistics.stdev(values) / math.sqrt(len(values))


def test_the_normal_variate_of_one_node_does_not_move_that_of_another():
    class Normal(dl.Node):
        def on_start(self):
            count = self.params.count if self.id == "n0" else 1
            self.values = [self.random.gauss(0, 1) for _ in range(count)]

    runs = [dl.Cluster([Normal] * 2, duration=1, count=count).run() for count in (1, 2)]
    assert runs[0].nodes["n1"] == runs[1].nodes["n1"]


def test_a_node_cannot_seed_its_random():
    class Seeding(dl.Node):
        def on_start(self):
            self.random.seed(3)

    with pytest.raises(dl.NodeError, match="belongs to the run"):
        run_alone(Seeding)


@pytest.mark.parametrize(
    ("draw", "count"),
    [
        (lambda node: node.random.expovariate(10), 3),
        (lambda node: node.random.gauss(5, 1), 3),
        (lambda node: node.random.gammavariate(2, 1), 3),
        (lambda node: GAP.sample(), 3),
        (lambda node: float(GAP.sample(1)[0]), 3),
        (lambda node: node.random.choices(range(1, 7), [1, 0, 1, 1, 1, 99])[0], 5),
    ],
)
def test_a_search_tries_several_values_of_a_distribution(draw, count):
    seen = set()

    class Drawing(dl.Node):
        def on_start(self):
            self.value = draw(self)

    def is_positive(nodes):
        seen.add(nodes["n0"].value)
        return nodes["n0"].value > 0

    dl.search_schedules(dl.Cluster([Drawing], invariants=[is_positive]))
    assert len(seen) == count and min(seen) > 0


# `sample()`


def test_a_node_draws_anew_and_its_seed_repeats_the_draws():
    gaps = run_alone(Ticking)["gaps"]
    assert 25 <= len(set(gaps)) == len(gaps) <= 80  # a Poisson number with the mean 50
    assert gaps == run_alone(Ticking)["gaps"] != run_alone(Ticking, seed=2)["gaps"]


def test_a_replay_of_a_cluster_has_the_draws_of_its_row():
    sweep = dl.Cluster([Ticking], duration=1, heal_time=0).sweep(reps=2, executor="threads")
    replays = [sweep.replay(0, rep) for rep in (0, 1)]
    assert replays[0].nodes["n0"] != replays[1].nodes["n0"]
    assert [run.fingerprint for run in replays] == sweep.fingerprints.ravel().tolist()


def test_the_swarm_finds_and_replays_a_rare_draw():
    def has_short_gaps(nodes):
        return max(nodes["n0"].gaps) < 0.6

    found = dl.search_schedules(dl.Cluster([Ticking], invariants=[has_short_gaps]), strategy="swarm")
    assert max(found.nodes["n0"]["gaps"]) >= 0.6


def test_a_policy_draws_the_same_new_numbers_at_each_point():
    log = []

    def admit(waiting):
        log.append(GAP.sample())
        return True

    dl.sweep("queueing.station", shed=admit, servers=[4, 5], jobs=40, warmup=0, reps=2, executor="threads")
    assert len(log) > 100
    assert len(set(log)) == len(log) / 2


@pytest.mark.may_warn("unsettled")
def test_nodes_on_the_test_bed_draw_from_their_run():
    log = []

    class Store(dl.Node):
        def on_start(self):
            log.append(GAP.sample())

        def on_message(self, message):
            self.reply(message, "error", code=11)

    for seed in (1, 2, 1):
        dl.run("lab.testbed", model=Store, nodes=3, duration=0.2, warmup=0, seed=seed)
    assert len(set(log)) == 6 and log[:3] == log[6:]


@pytest.mark.may_warn("flat_axis")
def test_more_draws_of_one_parameter_do_not_move_those_of_another():
    def pair(extra=0, first=dl.exponential(1.0), second=dl.exponential(1.0)):  # noqa: B008
        for _ in range(extra):
            first.sample()
        return {"total": sum(second.sample() for _ in range(50))}

    totals = dl.sweep(pair, extra=[0, 100], reps=3).array["total"]
    assert totals[0].tolist() == totals[1].tolist() and len(set(totals[0])) == 3


def test_a_run_may_create_any_number_of_distributions():
    with draws.of_run(5):
        ratios = [dl.exponential(mean).sample() / mean for mean in range(1, 601)]
        assert len(draws.current.draws.streams) == draws.STREAMS_MAX + 1
    assert len(set(ratios)) == 600
    assert abs(statistics.fmean(ratios) - 1) < 4 / math.sqrt(600)


def test_a_seed_decides_everywhere_and_is_1_outside_a_run():
    expected = GAP.sample(3, seed=1).tolist()
    with draws.of_run(5):
        assert GAP.sample(3, seed=1).tolist() == expected != GAP.sample(3).tolist()
    assert GAP.sample(3).tolist() == expected
    assert GAP.sample(seed=1) == expected[0]
    assert GAP.sample() != GAP.sample()


# Runs that cannot be repeated

COUNTS = {"calls": 0}


def count_call():
    COUNTS["calls"] += 1
    return COUNTS["calls"]


@pytest.mark.parametrize("start", ["run", "sweep", "swarm"])
@pytest.mark.parametrize(
    ("draw", "words"),
    [
        (lambda: random.random(), "uses the module random"),
        (lambda: np.random.exponential(), "global generator of numpy.random"),
        (lambda: np.random.default_rng().random(), "generator without a seed"),
        (lambda: time.time(), "real clock"),
        (count_call, "changes COUNTS"),
    ],
)
def test_a_node_that_cannot_be_repeated_is_reported(start, draw, words):
    class Leaking(dl.Node):
        def on_start(self):
            self.value = float(draw())

    cluster = dl.Cluster([Leaking], invariants=[lambda nodes: True])
    starts = {
        "run": cluster.run,
        "sweep": lambda: cluster.sweep(reps=2, executor="threads"),
        "swarm": lambda: dl.search_schedules(cluster, strategy="swarm", runs_max=3),
    }
    with pytest.warns(dl.DistlabWarning, match=words):
        starts[start]()


@pytest.mark.parametrize(
    ("draw", "words"),
    [
        (lambda: np.random.default_rng().random(), "uses a generator without a seed"),
        (lambda: random.Random().random() > 2, "uses a generator without a seed"),
        (lambda: time.perf_counter_ns(), "two results for one seed, in value; it may use a clock"),
        (count_call, "changes COUNTS"),
    ],
)
@pytest.mark.may_warn("own_code")
def test_a_function_that_cannot_be_repeated_is_told_why(draw, words):
    with pytest.warns(dl.DistlabWarning, match=words):
        dl.sweep(lambda: {"value": draw()}, reps=2).replay(0, 0)


def test_a_list_that_outlives_the_runs_of_a_function_is_reported():
    waits = []

    def forgetful(random):
        waits.append(random.random())
        return np.mean(waits)  # the same after two runs with one seed

    with pytest.warns(dl.DistlabWarning, match="changes waits, which all its runs share"):
        dl.sweep(forgetful)


def test_a_list_that_an_object_or_a_partial_keeps_between_runs_is_reported():
    def forgetful(waits, random):
        waits.append(random.random())
        return np.mean(waits)

    class Forgetful:
        def __init__(self):
            self.waits = []

        def __call__(self, random):
            return forgetful(self.waits, random)

    for function in (functools.partial(forgetful, []), Forgetful(), Forgetful().__call__):
        with pytest.warns(dl.DistlabWarning, match="changes waits, which all its runs share"):
            dl.sweep(function, reps=2)


@pytest.mark.parametrize("make_generator", [random.Random, np.random.default_rng, np.random.RandomState])
def test_a_function_with_a_generator_from_outside_is_no_formula(make_generator):
    generator = make_generator(1)

    def always_draws(loss=0.0):
        return generator.random() < loss

    def draws_later(loss=0.0):
        return loss > 0 and generator.random() < loss

    for function in (always_draws, draws_later):
        with pytest.warns(dl.DistlabWarning, match="generator"):
            assert dl.sweep(function, loss=[0, 0.5]).reps == 20


def test_a_function_may_use_global_generators_a_clock_and_a_cache():
    cache, durations = {}, []

    def careful(size=3):
        began = time.perf_counter()
        if size not in cache:
            cache[size] = math.factorial(size)
        value = cache[size] * random.random() + np.random.random()
        durations.append(time.perf_counter() - began)
        return {"value": value}

    assert not dl.sweep(careful, size=[3, 4], reps=3).warnings

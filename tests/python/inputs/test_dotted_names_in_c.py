"""Names with dots mean the same in Python, in setups and in C studies, whatever the order of the calls."""

import ctypes

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs import identity, setup
from probe import compile_model

GRAPH = "services.graph"
REPS = 3
SHOP = "name=web, calls=db, service=1ms; name=db"
SYSTEM = f"{SHOP}, model=consensus.raft"
WIDE = "lognormal(median=2ms, sigma=1)"
SAMPLES = np.geomspace(0.001, 0.02, 1000).tolist()
SAMPLES_IN_C = f"samples({' '.join(map(repr, SAMPLES))})"
# Distributions that Python cannot take as text, each with its text for C.
WITH_SAMPLES = {
    dl.empirical(SAMPLES): SAMPLES_IN_C,
    dl.mixture((0.7, dl.empirical(SAMPLES)), (0.3, "9ms")): f"mixture(0.7: {SAMPLES_IN_C}, 0.3: 9ms)",
}
DISTRIBUTIONS = [
    "constant(3ms)",
    "uniform(1ms, 4ms)",
    "exponential(3ms) + 1ms",
    "hyperexponential(p=0.3, mean1=1ms, mean2=9ms)",
    "gamma(mean=3ms, scv=2)",
    "erlang(k=3, mean=3ms)",
    "normal(mean=3ms, sd=2ms, low=1ms, high=6ms)",
    "lognormal(median=3ms, p99=20ms)",
    "weibull(shape=2, scale=3ms)",
    "pareto(alpha=1.5, low=1ms, high=90ms)",
    "bimodal(fast=1ms, slow=9ms, p=0.1)",
    *WITH_SAMPLES,
]


@pytest.fixture(scope="module")
def run_in_c(tmp_path_factory):
    path = tmp_path_factory.mktemp("study") / "driver.so"
    compile_model(path, ["study_driver.c"])
    library = ctypes.CDLL(str(path))

    def run(calls, column):
        words = [str(WITH_SAMPLES.get(word, word)).encode() for call in calls for word in call]
        numbers = np.zeros((100, REPS + 3))
        error = ctypes.create_string_buffer(1000)
        listed = (ctypes.c_char_p * (len(words) + 1))(*words)
        points = library.run_study(GRAPH.encode(), listed, column.encode(), numbers.ctypes, error)
        if error.value:
            raise ValueError(error.value.decode())
        return numbers[:points]

    return run


def assert_same_bits(run_in_c, settings, column="latency_mean"):
    settings = {"topology": SHOP, "jobs": 100} | settings
    sweep = dl.sweep(GRAPH, **settings, reps=REPS, seed=1, threads=1, keep="services")
    runs = sweep.frame(columns=[column])[column].to_numpy().reshape(-1, REPS)
    expected = np.column_stack([runs, np.ravel(sweep.mean(column)), sweep.ci(column).reshape(-1, 2)])
    assert len(np.unique(expected, axis=0)) == len(expected)
    axes = {name: values for name, values in settings.items() if isinstance(values, list)}
    sets = [("set", name, value) for name, value in settings.items() if name not in axes]
    adds = [("add", name, value) for name, values in axes.items() for value in values]
    for calls in (sets + adds, adds + sets[::-1]):
        np.testing.assert_array_equal(run_in_c([*calls, ("keep", "services", "")], column), expected)


@pytest.mark.parametrize(
    "settings",
    [
        {"db.workers": [1, 2], "arrival_rate": [50, 90], "web.service": "3ms"},
        {"topology.1.workers": [1, 2], "topology.web.service.mean": "2ms"},
        {"db.workers": 2, "topology": [SHOP, "name=db, calls=log; name=log"]},
        {"db.service.mean": "3ms", "db.service": ["gamma(mean=7ms, scv=2)", "1ms"]},
        {"db.service.mean": ["3ms", "7ms"], "service.mean": "9ms", "service": "uniform(1ms, 6ms)"},
        {"faults": "kind=slow, node=db, at=0.2, amount=2", "faults.0.amount": [2, 3]},
        {
            "topology": "name=balancer, calls=db.eu; name=db.eu",
            "balancer.workers": [1, 2],
            "db.eu.workers": 2,
            "queue": 128,
        },
        {
            "topology": SYSTEM,
            "db.election_timeout": [0.1, 0.2],
            "faults": "kind=crash, node=db.leader, at=0.5",
        },
        {"db.model": "consensus.raft", "db.model.nodes": [3, 5], "db.fsync.mean": ["3ms", "7ms"]},
        {"topology": SYSTEM, "db.row.delay": ["1ms", "2ms"], "db.model.delay": ["1ms", "3ms"]},
        {"service.mean": "4ms", "service.sigma": [0.5, 1.5], "service": WIDE},
        {"service.sigma": 0.3, "service": WIDE, "db.service.mean": ["3ms", "7ms"]},
        {"db.service": "erlang(k=2, mean=3ms)", "db.service.k": [1, 4]},
        {"service": "lognormal(median=1ms, p99=2ms)", "service.median": "3ms", "service.p99": ["4ms", "9ms"]},
        {
            "topology": SYSTEM,
            "db.fsync": WIDE,
            "db.fsync.sigma": [0.1, 0.5],
            "db.fsync.median": ["1ms", "3ms"],
        },
    ],
    ids=" ".join,
)
def test_settings_and_axes(run_in_c, settings):
    assert_same_bits(run_in_c, settings)


def test_the_mean_of_every_kind_of_distribution(run_in_c):
    assert len(DISTRIBUTIONS) == len(_core.DISTRIBUTION_NAMES)
    assert_same_bits(run_in_c, {"service.mean": ["7ms", "11ms"], "service": DISTRIBUTIONS})


@pytest.mark.parametrize("column", ["db.utilisation", "db.latency_p99", "services.db.latency_mean"])
def test_columns_of_a_service(run_in_c, column):
    assert_same_bits(run_in_c, {"topology": [SHOP, "name=db, calls=log; name=log"]}, column)


def test_ranges_have_the_type_and_unit_of_their_cell(run_in_c):
    calls = [("axis", "db.workers", "1:2:5"), ("axis", "db.service.mean", "1ms:11ms:4")]
    numbers = run_in_c([*calls, ("set", "topology", SHOP), ("set", "jobs", 100)], "latency_mean")
    axes = {"db.workers": [1, 2], "db.service.mean": np.linspace(0.001, 0.011, 4)}
    sweep = dl.sweep(GRAPH, **axes, topology=SHOP, jobs=100, reps=REPS, seed=1)
    np.testing.assert_array_equal(numbers[:, :REPS], sweep.array["latency_mean"].reshape(-1, REPS))


# Rows that are called like a policy, a distribution and their table, and rows with dots.
AWKWARD = (
    "name=balancer, calls=db|db.eu|service|topology|web.retry|web.row; name=db, model=consensus.raft; "
    "name=db.eu; name=service; name=topology; name=web.retry; name=web.row"
)


def identify(text):
    model, row, pool = setup.read(text)
    return identity.point_identities(model, np.reshape(row, 1), pool).tobytes()


@pytest.mark.parametrize(
    ("name", "value", "in_full"),
    [
        ("balancer.workers", 2, "topology.0.workers"),
        ("db.eu.service.mean", "2ms", "topology.2.service.mean"),
        ("web.row.delay", "2ms", "topology.6.delay"),
        ("db.row.delay", "2ms", "topology.1.row.delay"),
        ("db.model.delay", "2ms", "topology.1.model.delay"),
        ("db.fsync.mean", "9ms", "topology.1.model.fsync.mean"),
        ("service.delay", "2ms", "topology.3.delay"),
        ("topology.delay", "2ms", "topology.4.delay"),
        ("topology.service.mean", "2ms", "topology.4.service.mean"),
        ("web.retry.timeout", "1ms", "topology.5.timeout"),
    ],
)
def test_a_name_means_the_same_everywhere(run_in_c, name, value, in_full):
    base = f"topology=({AWKWARD}), jobs=100"
    wanted = identify(f"{GRAPH}({base}, {in_full}={value})")
    assert wanted != identify(f"{GRAPH}({base})")
    assert identify(f"{GRAPH}({base}, {name}={value})") == wanted
    assert identify(dl.setup(GRAPH, topology=AWKWARD, jobs=100, **{name: value})) == wanted
    assert_same_bits(run_in_c, {"topology": AWKWARD, name: value})


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("balancer.workers.mean", "workers is not a distribution"),
        ("db.election_timout", "did you mean 'election_timeout'"),
        ("db.eu.workrs", "did you mean 'workers'"),
        ("db.eu.retry.credit", "retry is a built-in one"),
        ("servce.mean", "did you mean 'service'"),
    ],
)
def test_a_wrong_name_is_wrong_everywhere(run_in_c, name, message):
    with pytest.raises((KeyError, ValueError), match=message):
        dl.run(GRAPH, topology=AWKWARD, **{name: 2})
    with pytest.raises((KeyError, ValueError), match=message):
        _core.setup(f"{GRAPH}(topology=({AWKWARD}), {name}=2)")
    with pytest.raises(ValueError, match=message):
        run_in_c([("set", "topology", AWKWARD), ("set", name, 2)], "latency_mean")


def test_a_setup_takes_the_word_row_for_a_service_without_a_model():
    change = f"{GRAPH}(topology=({AWKWARD}), {{}}=2ms)"
    assert identify(change.format("db.eu.row.delay")) == identify(change.format("topology.2.delay"))


def test_only_a_setup_takes_the_cell_if_the_model_has_the_name_too(run_in_c):
    message = "write db.row.delay or db.model.delay"
    with pytest.raises(ValueError, match=message):
        dl.run(GRAPH, topology=SYSTEM, **{"db.delay": "2ms"})
    with pytest.raises(ValueError, match=message):
        run_in_c([("set", "topology", SYSTEM), ("set", "db.delay", "2ms")], "latency_mean")
    change = f"{GRAPH}(topology=({SYSTEM}), topology.db.{{}}=2ms)"
    assert identify(change.format("delay")) == identify(change.format("row.delay"))

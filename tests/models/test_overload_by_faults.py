"""A single run warns if recurring faults take so much capacity that latency grows with the run."""

import warnings

import pytest

import distlab as dl

PAUSE = "kind=pause, rate=10, duration=0.1"  # half of the time
SLOW = "kind=slow, rate=10, duration=0.1, amount=5, target=each"


def station(load, length):
    return "queueing.station", {"servers": 2, "arrival_rate": 200 * load, "jobs": 10_000 * length}


def network(load, length):
    traffic = {"load": "open", "arrival_rate": 100 * load, "duration": 200 * length}
    return "queueing.network", {"method": "simulation", "servers": 1} | traffic


def fanout(load, length):
    return "queueing.fanout_latency", {"fanout": 2, "utilisation": load, "jobs": 10_000 * length}


def balancer(load, length):
    return "services.load_balancer", {"servers": 2, "offered_load": load, "duration": 100 * length}


def warns_and_grows(system, load, faults):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        short, long = (
            dl.run(model, **params, service="10ms", faults=faults, seed=1)["latency_p99"]
            for model, params in (system(load, 1), system(load, 5))
        )
    return any("recurring faults" in str(w.message) for w in caught), long > 2.5 * short


@pytest.mark.parametrize(
    ("system", "faults", "capacity"),
    [
        (station, f"{PAUSE}, target=each", 0.5),
        (station, f"{PAUSE}, target=random", 0.75),
        (station, f"{PAUSE}, node=1; {SLOW}", 0.75 * 0.6),
        (network, f"{PAUSE}, node=0", 0.5),
        (fanout, f"{PAUSE}, node=1", 0.5),
        (balancer, SLOW, 0.6),
    ],
)
def test_the_warning_begins_where_latency_grows(system, faults, capacity):
    assert warns_and_grows(system, 0.85 * capacity, faults) == (False, False)
    assert warns_and_grows(system, 1.1 * capacity, faults) == (True, True)


def test_crashes_that_empty_the_queue_keep_it_stable():
    faults = f"{PAUSE}, target=each; kind=crash, target=each, rate=2, duration=0.2"
    assert warns_and_grows(station, 0.6, faults) == (False, False)


def is_warned_of_overload(model, params, **more):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        run = dl.run(model, **params | more, service="10ms", seed=1)
    return any(notice.code == "overload" for notice in run.warnings)


@pytest.mark.parametrize(
    ("system", "capacity"), [(station, 0.625), (network, 0.25), (fanout, 0.25), (balancer, 0.25)]
)
def test_a_slow_fault_that_never_ends_warns_where_latency_grows(system, capacity):
    slow = "kind=slow, node=0, amount=4, at=0s"
    for load, grows in ((0.8 * capacity, False), (1.2 * capacity, True)):
        assert is_warned_of_overload(*system(load, 1), faults=slow) == grows
        assert warns_and_grows(system, load, slow)[1] == grows
    assert not is_warned_of_overload(*system(1.2 * capacity, 1), faults=f"{slow}, lasts=1s")


def test_a_balancer_that_avoids_the_slow_server_is_not_overloaded():
    slow = "kind=slow, node=0, amount=4, at=0s, lasts=100s"
    assert is_warned_of_overload(*balancer(0.4, 1), faults=slow, balancer="round_robin")
    assert not is_warned_of_overload(*balancer(0.4, 1), faults=slow, balancer="least_connections")


@pytest.mark.parametrize("model", ["queueing.station", "services.load_balancer"])
def test_a_rise_of_load_warns_if_the_run_cannot_work_it_off(model):
    """One server at half load does 20 s of work in the run; 10 s come with the steady load."""
    params = {"nodes": 1, "arrival_rate": 50, "duration": 20, "warmup": 0}
    assert is_warned_of_overload(model, params, faults="kind=load, amount=6, at=1s, lasts=5s")
    assert not is_warned_of_overload(model, params, faults="kind=load, amount=4, at=1s, lasts=5s")


SHOP = {"topology": "name=web, calls=db; name=db, replicas=2", "queue": None, "timeout": None, "duration": 40}
SHOP |= {"balancer": "random"}
# A model, its settings, the victim of a slow fault, and factors that leave it below and above its capacity.
LASTING_SLOWNESS = [
    ("services.graph", {"queue": None, "timeout": None, "duration": 40}, "node=0", 15, 30),
    ("services.graph", SHOP, "node=db", 12, 30),  # the workers of web, which wait for db, run out first
    ("services.graph", SHOP | {"blocking": False}, "node=db", 30, 60),
    ("services.graph", SHOP | {"fault_scope": "replica"}, "node=db.1", 20, 60),
    ("services.graph", SHOP | {"fault_scope": "replica", "blocking": False}, "node=2", 30, 60),
    ("sharding.partitioned_store", {"zipf": 0, "duration": 10}, "node=3", 20, 100),
    ("messaging.queue", {"duration": 30}, "target=each", 1.2, 3),
    ("queueing.flow_control_pipeline", {"duration": 40}, "node=2", 1.1, 2),
    ("services.container_pod", {"duration": 20, "cpu_quota": 1}, "node=1", 1.3, 4),
    ("transactions.atomic_commit", {"duration": 10, "timeout": 1000}, "node=1", 3, 15),
    ("transactions.atomic_commit", {"duration": 10, "timeout": 1000}, "node=0", 15, 60),
]


def run_slowed(model, settings, fault):
    """Return the subjects of a run's warnings of overload, and its mean latency."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        run = dl.run(model, **settings, faults=fault)
    return [notice.subject for notice in run.warnings if notice.code == "overload"], run["latency_mean"]


@pytest.mark.parametrize(("model", "settings", "victim", "mild", "severe"), LASTING_SLOWNESS)
def test_a_late_slow_fault_warns_if_latency_grows_with_the_run(model, settings, victim, mild, severe):
    duration = settings["duration"]
    fault = f"kind=slow, {victim}, at={duration / 2}s"
    for amount, subjects in ((mild, []), (severe, ["faults"])):
        warned, latency = run_slowed(model, settings, f"{fault}, amount={amount}")
        _, later = run_slowed(model, settings | {"duration": 4 * duration}, f"{fault}, amount={amount}")
        assert warned == subjects
        assert (later > 3 * latency) == bool(subjects)
    assert run_slowed(model, settings, f"{fault}, amount={severe}, lasts=1s")[0] == []


def test_a_slow_source_relieves_its_pipeline():
    faults = "kind=slow, node=0, at=0s, amount=3; kind=slow, node=2, at=0s, amount=2"
    assert run_slowed("queueing.flow_control_pipeline", {"duration": 40}, faults)[0] == []


def test_a_slow_disk_overloads_a_participant():
    fault = "kind=disk_slow, node=1, at=1s, amount=15"
    assert run_slowed("transactions.atomic_commit", {}, fault)[0] == ["faults"]

"""Models warn of overload where a backlog has no limit. The second witness is a time that keeps growing."""

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("overload", "setting: partition_start", "unsettled", "warmup")

PATIENT = {"queue": None, "timeout": None}
FRONT = {"name": "web", "calls": "db", "service": "1ms", "blocking": False}


def system(**inner):
    return {"topology": dl.table([FRONT | PATIENT, {"name": "db", **inner}]), "jobs": 2000}


def case(model, load, light, heavy, subject, /, column="latency_mean", **settings):
    """The last of the settings is the length of the run."""
    return pytest.param(model, load, [light, heavy], subject, column, settings, id=f"{model}-{subject}")


RATE = "arrival_rate"
GRAPH = "services.graph"
NETWORK = "queueing.network"
STORE = "replication.leader_follower_store"
OUTBOX = "messaging.outbox_relay"
TIER = {"column": "read_latency_mean", "duration": 2}
FLEET = {"profile": "steady", "duration": 60}
LAG = {"column": "lag_mean", "warmup": 0, "duration": 2}
QUEUE = "messaging.queue(consumers=1, service=10ms)"
STAGES = "name=read; name=parse, after=read, input=each, concurrency=10"
SIMULATED = {"load": "open", "method": "simulation", "warmup": 0, "duration": 10}
CASES = [
    case("queueing.station", RATE, 50, 150, RATE, jobs=2000),
    case(NETWORK, RATE, 50, 150, RATE, **SIMULATED),
    case(NETWORK, RATE, 40, 90, "stations", stations="name=a; name=b, queue=0, when_full=block", **SIMULATED),
    case(NETWORK, RATE, 25, 80, "stations", stations="name=a, queue=99; name=b, service=20ms", **SIMULATED),
    case("queueing.flow_control_pipeline", RATE, 30, 200, RATE, jobs=2000),
    case(
        "queueing.fanout_latency",
        "utilisation",
        0.02,
        0.5,
        "utilisation",
        fanout=2,
        slow_replicas=1,
        jobs=1000,
    ),
    case("clocks.id_generator", RATE, 500, 4000, RATE, generators=1, sequence_bits=1, ids=2000),
    case(GRAPH, RATE, 50, 150, RATE, **PATIENT, workers=1, jobs=2000),
    case(GRAPH, RATE, 50, 150, RATE, **PATIENT, workers=1, delay="1ms", jobs=2000),
    case(GRAPH, RATE, 50, 150, "db", **system(**PATIENT, workers=1)),
    case(GRAPH, RATE, 50, 150, "db", **system(**PATIENT, workers=1, error_probability=0.1)),
    case(GRAPH, RATE, 50, 150, "db", "db.wait_p50", **system(model=QUEUE)),
    case("observability.trace_pipeline", RATE, 50, 150, "db", **system(**PATIENT, workers=1)),
    case("services.load_balancer", "offered_load", 0.5, 1.5, "offered_load", servers=2, warmup=0, duration=5),
    case("services.container_pod", RATE, 20, 400, "cpu_quota", cpu_quota=1, jobs=1000),
    case("services.autoscaler", RATE, 100, 1000, "max_replicas", max_replicas=3, **FLEET),
    case("services.autoscaler", RATE, 100, 1000, "replicas", autoscaler="none", replicas=3, **FLEET),
    case("services.autoscaler", RATE, 100, 1000, "dependency_capacity", dependency_capacity=500, **FLEET),
    case("messaging.queue", RATE, 50, 200, "consumers", warmup=0, duration=5),
    case(
        "messaging.stream_processor",
        "event_rate",
        20,
        100,
        "process_rate",
        process_rate=50,
        window_size=1,
        duration=60,
    ),
    case(OUTBOX, "event_rate", 50, 200, "tasks", "sink_latency_mean", sink_time=0.01, events=1000),
    case(OUTBOX, "event_rate", 30, 200, "batch", "publish_latency_mean", batch=1, events=1000),
    case("caching.tier", "read_rate", 100, 1000, "workers", capacity=10, workers=20, **TIER),
    case("caching.tier", "read_rate", 100, 1000, "cache_service", cache_service="2ms", **TIER),
    case("sharding.partitioned_store", RATE, 500, 4000, RATE, shards=2, duration=1),
    case(STORE, "write_rate", 100, 1000, "write_rate", apply_time="2ms", **LAG),
    case(STORE, "write_rate", 100, 1000, "bandwidth", write_size=100, bandwidth=5e4, **LAG),
    case(
        "replication.multi_leader_store",
        "write_rate",
        10,
        400,
        "bandwidth",
        "convergence_time",
        bandwidth=4000,
        warmup=0,
        heal_time=300,
        duration=2,
    ),
    case("transactions.saga", RATE, 0.5, 50, "workers", workers=1, sagas=100),
    case("batch.dag", RATE, 2, 20, RATE, "wait_mean", workers=10, tasks=500),
    case("batch.dag", "slowdown", 0.2, 3, RATE, "wait_mean", arrival_rate=8, workers=10, tasks=500),
    case("batch.dag", RATE, 2, 20, "parse", graph=STAGES, task_time=1, tasks=300),
    case("messaging.queue", "error_probability", 0, 0.7, "consumers", redelivery_delay=0, duration=8),
    case("messaging.queue", RATE, 50, 150, "consumers", loss=0.4, visibility_timeout=3, duration=6),
    case("messaging.queue", "sessions", 1000, 2, "consumers", duration=5),
    case("messaging.partitioned_log", "bandwidth", 1e5, 3e4, "bandwidth", heal_time=20, duration=2),
]


def list_overloads(result):
    return [(notice.subject, notice.points) for notice in result.warnings if notice.code == "overload"]


@pytest.mark.parametrize(("model", "load", "values", "subject", "column", "settings"), CASES)
@pytest.mark.former_defaults
def test_overload_is_reported_where_times_grow(model, load, values, subject, column, settings):
    length = list(settings)[-1]
    short, long = (
        dl.sweep(model, **settings | {load: values, length: settings[length] * factor}, reps=1, seed=1)
        for factor in (1, 4)
    )
    light_growth, heavy_growth = long.stats(column)["mean"] / (short.stats(column)["mean"] + 1e-3)
    assert light_growth < 2 < heavy_growth
    assert list_overloads(long) == [(subject, (1,))]


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (GRAPH, {RATE: 150, "workers": 1, "queue": 128, "jobs": 2000}),
        (GRAPH, {RATE: 150, "workers": 1, "timeout": "1s", "jobs": 2000}),
        (GRAPH, PATIENT | {RATE: 50, "workers": 1, "delay": "1ms", "crowd": 1000, "jobs": 2000}),
        (GRAPH, system(model="messaging.queue(delivery_delay=100)")),
        ("messaging.queue", {RATE: 200, "queue": 50, "duration": 5}),
        ("messaging.queue", {RATE: 10, "initial_messages": 1000, "duration": 5}),
        ("messaging.queue", {RATE: 97}),
        ("messaging.queue", {"ack_loss": 0.03, "prefetch": 100, "visibility_timeout": 30}),
        ("messaging.partitioned_log", {"bandwidth": 1e6, "linger": 1, "duration": 3}),
        ("batch.dag", {RATE: 9.7, "graph": STAGES, "task_time": 1}),
        ("caching.tier", {"capacity": 10, "workers": 20, "queue": 50, "duration": 2}),
    ],
)
def test_limits_and_passing_backlogs_are_no_overload(model, settings):
    assert list_overloads(dl.run(model, **settings, seed=1)) == []


# Systems whose overload only a run can measure: the subject, the other settings, a rate and its light value.
MEASURED = {
    "caching.tier": ("workers", {"capacity": 10, "workers": 20, "duration": 8}, "read_rate", 100),
    "messaging.queue": ("consumers", {"sessions": 2, "warmup": 0, "duration": 40}, RATE, 10),
    "messaging.partitioned_log": ("bandwidth", {"bandwidth": 1e5, "heal_time": 20, "duration": 8}, RATE, 100),
    "sharding.partitioned_store": (RATE, {"shards": 2, "duration": 8}, RATE, 500),
    "batch.dag": ("parse", {"graph": STAGES, "task_time": 1, "tasks": 1200}, RATE, 2),
    GRAPH: ("db", system(**PATIENT, workers=1, error_probability=0.1), RATE, 20),
    STORE: ("bandwidth", {"write_size": 100, "bandwidth": 5e4, "duration": 8}, "write_rate", 100),
}
SHORT_FAULT = "kind=slow, node=1, amount=2, at=2s, lasts=0.1s"
SHORT_BURST = "kind=load, amount=10, at=2s, lasts=0.3s"


def find_overloaded(model, times, faults):
    """The subjects of the warnings of overload, at this multiple of the model's light load."""
    _, settings, rate, light = MEASURED[model]
    run = dl.run(model, **settings, **{rate: times * light}, faults=faults, seed=1)
    return [subject for subject, _ in list_overloads(run)]


@pytest.mark.parametrize("model", [model for model in MEASURED if model != STORE])
@pytest.mark.parametrize("faults", [SHORT_FAULT, SHORT_BURST])
def test_a_passing_fault_neither_hides_overload_nor_counts_as_one(model, faults):
    assert find_overloaded(model, 10, faults) == [MEASURED[model][0]]
    assert find_overloaded(model, 1, faults) == []


@pytest.mark.parametrize("model", MEASURED)
def test_the_load_at_the_end_of_the_run_counts(model):
    assert find_overloaded(model, 1, "kind=load, amount=10, at=4s") == [MEASURED[model][0]]
    assert find_overloaded(model, 10, "kind=load, amount=0.1, at=4s") == []


@pytest.mark.parametrize(("amount", "is_overloaded"), [(1.5, False), (10, True)])
def test_the_tier_warns_where_added_load_makes_latency_grow(amount, is_overloaded):
    faults = f"kind=load, amount={amount}, at=2s"
    settings = {"capacity": 10, "workers": 20, "read_rate": 100, "faults": faults}
    short, long = (dl.run("caching.tier", **settings, duration=duration, seed=1) for duration in (4, 16))
    assert (long["read_latency_mean"] > 2 * short["read_latency_mean"]) == is_overloaded
    assert bool(list_overloads(short)) == bool(list_overloads(long)) == is_overloaded


@pytest.mark.parametrize(("model", "settings"), [("queueing.station", {}), (GRAPH, PATIENT | {"workers": 1})])
@pytest.mark.parametrize("errors", ["raise", "mask"])
def test_the_same_queue_gets_the_same_codes(model, settings, errors):
    sweep = dl.sweep(model, **settings, arrival_rate=[50, 97, 100, 150], jobs=1000, reps=1, errors=errors)
    codes = [(notice.code, notice.points) for notice in sweep.warnings]
    assert codes == [("unsettled", (1,)), ("overload", (2,)), ("overload", (3,))]

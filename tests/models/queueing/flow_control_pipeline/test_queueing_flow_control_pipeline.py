"""queueing.flow_control_pipeline against closed forms, recursions, a Markov chain and the station."""

import itertools
import random

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.flow_control_pipeline"
pytestmark = pytest.mark.may_warn("overload")
STEADY = {"interarrival": "constant(1)", "warmup_fraction": 0}


def inside(sweep: dl.Sweep, column: str, want: float) -> None:
    low, high = np.ravel(sweep.ci(column, 0.9999))
    assert low <= want <= high < np.inf, (column, low, want, high)


def test_one_stage_that_takes_everything_is_the_station() -> None:
    flow = dl.run(MODEL, stages=1, mode="push", rtt=0, servers=3, arrival_rate=250, jobs=20_000)
    station = dl.run("queueing.station", servers=3, arrival_rate=250, jobs=20_000)
    for column in ("latency_mean", "latency_p99"):
        assert flow[column] == station[column]


def recursion(gap: float, service: list[float], room: list[int], rtt: float, jobs: int) -> float:
    """Mean latency with constant times. An item may be sent when the room-th one before it has left the stage
    (blocking), or has begun its service there and the news is back (credits: rtt > 0)."""
    stages = len(service)
    left = np.zeros((jobs, stages + 1))  # left[k, i]: item k leaves stage i; 0 is the source
    begun = np.zeros((jobs, stages + 1))
    for k in range(jobs):
        ready = (k + 1) * gap
        for i in range(stages + 1):
            if i > 0:
                begun[k, i] = max(left[k, i - 1] + rtt / 2, left[k - 1, i] if k else 0)
                ready = begun[k, i] + service[i - 1]
            before = k - room[i] if i < stages else -1
            free = 0.0
            if before >= 0:
                free = begun[before, i + 1] + rtt / 2 if rtt else left[before, i + 1]
            left[k, i] = max(ready, free, left[k - 1, i] if k else 0)
    return float(np.mean(left[:, stages] - gap * np.arange(1, jobs + 1)))


@pytest.mark.parametrize("mode", ["block", "credits"])
def test_constant_times_follow_the_recursion(mode: str) -> None:
    draw = random.Random(7)
    for _ in range(20):
        service = [draw.randint(1, 20_000) * 1e-6 for _ in range(draw.randint(1, 5))]
        limits = [draw.randint(1, 9) for _ in service]
        gap, rtt = draw.randint(1, 20_000) * 1e-6, 0.02 * (mode == "credits")
        stages = dl.table({"service": service, "buffer": limits, "credits": limits})
        run = dl.run(MODEL, **STEADY, mode=mode, per_stage=stages, arrival_rate=1 / gap, rtt=rtt, jobs=300)
        room = [limit + (mode == "block") for limit in limits]  # the server takes one more
        assert run["latency_mean"] == pytest.approx(recursion(gap, service, room, rtt, 300), rel=1e-5)


@pytest.mark.parametrize(
    ("how", "want"),
    [
        ({"per_stage": "service=10ms; service=12.5ms; service=8ms"}, 80),
        ({"mode": "credits", "credits": 64}, 6400),
        ({"mode": "pull", "rtt": "9990us"}, 100),
        ({"mode": "request_n", "credits": 100, "replenish": 1, "service": "1us"}, 9900),
        ({"mode": "drop_oldest", "service": "1ms"}, 1000),
    ],
)
def test_the_slowest_part_sets_the_throughput(how: dict[str, object], want: float) -> None:
    run = dl.run(MODEL, **STEADY | {"service": "10us", "jobs": 50_000, "arrival_rate": 20_000} | how)
    assert run["throughput"] == pytest.approx(want, rel=0.01)
    if "throughput" in run.theory:
        assert run.theory["throughput"] == pytest.approx(want, rel=1e-9)


def test_streams_of_one_connection_share_its_window() -> None:
    """HTTP/2 with its initial windows, 10 ms round trip: 100 streams get 6.55 MB/s together."""
    window = {"credits": 65_535, "shared_credits": 65_535, "credit_unit": "bytes", "streams": 100}
    how = {"mode": "credits", "service": "1us", "item_size": 535, "jobs": 100_000, "when_blocked": "pause"}
    run = dl.run(MODEL, **STEADY, **how, **window, stages=1, arrival_rate=1e6)
    assert run["throughput"] * 535 == pytest.approx(6.5535e6, rel=0.01)


@pytest.mark.parametrize("buffer", [0, 5])
@pytest.mark.parametrize("how", ["drop_newest", "drop_oldest", "refuse", "pause"])
def test_one_stage_with_a_limit_is_a_known_queue(how: str, buffer: int) -> None:
    source = {"when_blocked": how} if how in ("refuse", "pause") else {"mode": how}
    s = dl.sweep(MODEL, **source, stages=1, buffer=buffer, arrival_rate=[120], jobs=20_000, reps=20, seed=1)
    k = buffer + 1 + (how == "pause")  # a source that pauses keeps one item
    shares = np.array([1.2**n for n in range(k + 1)]) / sum(1.2**n for n in range(k + 1))
    inside(s, "throughput", 100 * (1 - shares[0]))
    assert s.theory("throughput").item() == pytest.approx(100 * (1 - shares[0]))
    if how != "pause":
        inside(s, "loss", shares[k])


def chain(arrival: float, service: tuple[float, float], buffer: tuple[int, int]) -> float:
    """Throughput of two stages with blocking after service and a source that pauses: the equations of the
    steady state, with the three places described one by one."""
    states = [
        (source, first, second, kept)
        for source, first, second, kept in itertools.product(
            (0, 1), range(buffer[0] + 2), range(buffer[1] + 2), (0, 1)
        )
        if (not kept or (first and second == buffer[1] + 1)) and (not source or first == buffer[0] + 1)
    ]
    number = {state: n for n, state in enumerate(states)}
    rates = np.zeros((len(states), len(states)))
    for source, first, second, kept in states:
        moves = []
        refill = (0, first) if source else (0, first - 1)  # stage 1 hands on an item: a held one comes in
        if not source:
            full = first == buffer[0] + 1
            moves.append((arrival, (1, first, second, kept) if full else (0, first + 1, second, kept)))
        if first and not kept:
            full = second == buffer[1] + 1
            moves.append((service[0], (source, first, second, 1) if full else (*refill, second + 1, 0)))
        if second:
            moves.append((service[1], (*refill, second, 0) if kept else (source, first, second - 1, 0)))
        for rate, to in moves:
            rates[number[source, first, second, kept], number[to]] += rate
    balance = rates.T - np.diag(rates.sum(axis=1))
    balance[0] = 1
    shares = np.linalg.solve(balance, np.eye(len(states))[0])
    return service[1] * sum(shares[number[s]] for s in states if s[2])


def test_two_stages_that_block_follow_their_markov_chain() -> None:
    for rates, buffer in (((90, 120), (0, 0)), ((100, 80), (2, 3)), ((300, 100), (4, 1))):
        cells = [f"exponential({1 / rate!r})" for rate in rates]
        stages = dl.table({"service": cells, "buffer": list(buffer)})
        how = {"per_stage": dl.table(stages), "when_blocked": "pause", "arrival_rate": [100], "jobs": 20_000}
        s = dl.sweep(MODEL, **how, reps=20, seed=2)
        want = chain(100, (float(rates[0]), float(rates[1])), buffer)
        assert s.theory("throughput").item() == pytest.approx(want, rel=1e-9)
        inside(s, "throughput", want)


def test_a_line_without_buffers_loses_what_hunt_calculated() -> None:
    """Hunt (1956): equal exponential servers in a row without buffers reach 2/3 and 22/39 of their rate."""
    for stages, want in ((1, 2 / 3), (2, 22 / 39)):  # the source is the first server of the line
        run = dl.run(MODEL, stages=stages, buffer=0, when_blocked="pause", arrival_rate=100, jobs=10)
        assert run.theory["throughput"] == pytest.approx(100 * want)


def test_memory_runs_out_when_the_backlog_fills_it() -> None:
    how = {"mode": "push", "per_stage": "service=10ms; service=12.5ms", "arrival_rate": 200, "rtt": 0}
    run = dl.run(MODEL, **STEADY, **how, memory_limit="1MB", jobs=100_000)
    assert run["out_of_memory"] == 1
    assert run["time_to_out_of_memory"] == pytest.approx(1e6 / 1000 / (200 - 80), rel=0.01)
    assert run["memory_peak"] == 1_001_000
    # Pushed back, an eager source runs out of memory itself; one that pauses never does.
    limited = {**how, "mode": "block", "memory_limit": "1MB", "jobs": 20_000}
    assert dl.run(MODEL, **STEADY, **limited)["out_of_memory"] == 1
    assert dl.run(MODEL, **STEADY, **limited, when_blocked="pause")["out_of_memory"] == 0


def test_a_pause_of_the_last_stage_travels_to_the_source() -> None:
    plan = "kind=pause, node=3, time=5s, duration=10s"
    how = {"faults": plan, "arrival_rate": 90, "jobs": 1500, "buffer": 20, "service": "10ms"}
    run = dl.run(MODEL, **STEADY, **how, keep=["occupancy"])
    rows = run.tables["occupancy"]
    full = {
        stage: next(row["time"] for row in rows if row["stage"] == stage and row["queue_length"]["num"] > 19)
        for stage in (3, 2, 1, 0)
    }
    assert 5 <= full[3] <= full[2] <= full[1] <= full[0] < 8


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"faults": "kind=pause, node=4, time=1s, duration=1s"}, "node"),
        ({"per_stage": "buffer=-3"}, "buffer"),
    ],
)
def test_what_cannot_be_is_refused(how: dict[str, object], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **how)


def test_plain_stages_give_what_the_general_ones_do() -> None:
    """A table that is kept rules out plain.c. Constant times, and 0 above all, make events tie."""
    rng = random.Random(1)
    laws = ["10ms", "5ms", "bimodal(0ms, 10ms, 0.5)", "exponential(8ms)", "lognormal(5ms, 1)"]
    for seed in range(150):
        stages = [
            {"service": rng.choice(laws), "buffer": rng.choice([0, 0, 1, 3, 64, None])}
            for _ in range(rng.choice([1, 2, 3, 5, 16, 17, 33, 64]))
        ]
        how = {
            "per_stage": dl.table(stages),
            "arrival_rate": rng.choice([50, 100, 200]),
            "interarrival": rng.choice(["constant(1)", "exponential(1)"]),
            "item_size": rng.choice(["constant(1000)", "exponential(1000)"]),
            "memory_limit": rng.choice([None, None, 50_000]),
            "deadline": rng.choice([None, 0.05]),
            "jobs": rng.choice([2, 30, 400]),
        }
        plain, general = (dl.run(MODEL, seed=seed, keep=keep, **how) for keep in (None, ["by_stage"]))
        assert plain.fingerprint == general.fingerprint, how
        columns = [column["name"] for column in dl.models()[MODEL].columns]
        np.testing.assert_equal([plain[c] for c in columns], [general[c] for c in columns], str(how))

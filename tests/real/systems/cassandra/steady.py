"""Experiments without faults: latencies on a map, stale reads by their age, and a busy key."""

from __future__ import annotations

import random
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import TESTBED, Experiment, Figure, Setting, Values, simulate
from real.lab import Lab
from real.systems.cassandra import operations as ops
from real.systems.cassandra.cluster import TOKENS
from real.systems.cassandra.load import Load, measure_streams, prepare, shared_cluster
from real.systems.cassandra.model import on_testbed, simulate_operations, store
from real.systems.cassandra.scenario import NODES, PEER_LINKS, REPLICAS, Network, Stream

SECONDS = 14  # for which a trial is measured
KINDS = ("read", "write")
AGES = (0, 1, 2, 4, 8)  # of reads, in steps
BAND = 0.25  # steps by which the age of a read may differ from one of AGES
LATENCY_RATE = 30  # requests a second at each level
WRITES_PER_KEY = 6  # in a second, where the model looks for reads of AGES
OUTSIDER_WRITES = 300
SIMULATED_READS = 160_000  # of which few have one of AGES
PROCESSING = "The model leaves out the time that Java and the relays take, which is long on a busy machine."
DRIVERS = "Only with driver=python, a key always goes to one replica; the preset has the Java driver."
OLD = "Where a setting has no seed, the first prediction is that of distlab 0.4.0."


def draw_network(rng: random.Random) -> Setting:
    """Constant delays, long enough that the time for processing on one shared machine counts little."""
    return {"peers_ms": [rng.randint(20, 80) for _ in PEER_LINKS], "clients_ms": rng.randint(15, 35)}


def _latencies(name: str, runs: Iterable[np.ndarray]) -> Values:
    """The mean latencies of reads and writes in each batch."""
    parts = [run[batch] for run in runs for batch in ops.batches(run, SECONDS)]
    return {
        f"{name}_{kind}": [ops.latency(part[part["writes"] == (kind == "write")]) for part in parts]
        for kind in KINDS
    }


def measure_latency(lab: Lab, coordinator: str, **delays: Any) -> Values:
    values: dict[str, Any] = {}
    for node in range(NODES) if coordinator == "each" else [None]:
        streams = [Stream(level, LATENCY_RATE, coordinator=node) for level in REPLICAS]
        for level, run in zip(
            REPLICAS, measure_streams(lab, Network(**delays), streams, SECONDS), strict=True
        ):
            values |= _latencies(level if node is None else f"{level}_{node}", [run])
    if coordinator == "each":
        for name in (f"{level}_{{}}{kind}" for level in REPLICAS for kind in KINDS):
            values[name.format("")] = np.mean(
                [values[name.format(f"{node}_")] for node in range(NODES)], axis=0
            )
    return values


def _latencies_alone(level: str, network: Network) -> Values:
    rows = [
        {"from": one, "to": other, "delay": network.delay(link)[0]}
        for link in PEER_LINKS
        for one, other in (link, link[::-1])
    ]
    load = {"links": dl.table(rows), "delay": network.clients_ms / 1000, "keys": 1000, "duration": SECONDS}
    runs = simulate(store(Stream(level), **load, check_history=False), 2)
    return {f"{level}_{kind}": runs[f"{kind}_latency_mean"] for kind in KINDS}


def latency_testbed(node: int | None, level: str, **delays: Any) -> Setting:
    return on_testbed(Network(**delays), Stream(level, LATENCY_RATE, coordinator=node), SECONDS)


def predict_latency(coordinator: str, **delays: Any) -> Values:
    values: dict[str, Any] = {}
    for level in REPLICAS:
        for node in range(NODES) if coordinator == "each" else [None]:
            runs = simulate_operations(latency_testbed(node, level, **delays), 2)
            values |= _latencies(level if node is None else f"{level}_{node}", runs)
        if coordinator == "each":
            values |= _latencies_alone(level, Network(**delays))
    return values


LATENCY = Experiment(
    f"""Reads and writes at three consistency levels, on links with constant one-way delays. `peers_ms` are
    those between the nodes 0 and 1, 0 and 2, and 1 and 2. The driver chooses the coordinator, or each node
    gets an equal share; then the store alone predicts the means of all nodes. {OLD}""",
    TESTBED,
    {
        f"{level}_{prefix}{kind}": Figure(
            f"Mean {kind} at {level}{through}", "s", worse="higher", difference=PROCESSING
        )
        for level in REPLICAS
        for prefix, through in (("", ""), *((f"{node}_", f" through node {node}") for node in range(NODES)))
        for kind in KINDS
    },
    measure_latency,
    settings=({"peers_ms": [20, 80, 60], "clients_ms": 15, "coordinator": "each"},),
    draw=lambda rng: [draw_network(rng) | {"coordinator": "driver"}],
    testbed=lambda coordinator, **delays: latency_testbed(None, "QUORUM", **delays),
    predict=predict_latency,
)


def _follow_writes(load: Load, stream: Stream, keys: Sequence[int], ages: Sequence[float]) -> np.ndarray:
    """Write new keys at ONE, at the stream's rate, and read each at these times afterwards."""
    at = 0.0
    for key in keys:
        at += random.expovariate(stream.rate)
        write = load.send(0, "write", key, "ONE", at, stream.coordinator)
        for age in ages:
            load.send(0, "read", key, stream.level, age, stream.coordinator, after=write)
    return load.finish(at + 0.5)[0]


def _even_network(peers_ms: float, **others: float) -> Network:
    return Network([peers_ms] * len(PEER_LINKS), **others)


def is_repeatable(driver: str) -> bool:
    """Whether the harness has this driver. If not, it says so."""
    if driver != "java":
        print(f"only the Java driver is here, so the stored measurements with driver={driver} stay")
    return driver == "java"


@dataclass(frozen=True)
class Staleness:
    """`rate` writes a second, each followed by reads at the first `ages` of AGES."""

    level: str
    rate: float
    step_ms: float
    ages: int
    peers_ms: float
    sigma: float = 0
    clients_ms: float = 0
    clients_sigma: float = 0
    driver: str = "java"

    @property
    def _network(self) -> Network:
        return Network([self.peers_ms] * len(PEER_LINKS), self.clients_ms, self.sigma, self.clients_sigma)

    def _figures(self, run: np.ndarray) -> Values:
        reach_ms = self.clients_ms + (0 if self.level == "ONE" else self.peers_ms)  # of the last replica
        steps = ops.ages(run, horizon=2 * reach_ms / 1000) * 1000 / self.step_ms
        of_age = {f"age{age}": abs(steps - age) < BAND for age in AGES[: self.ages]}
        stale, parts = ops.stale(run), ops.batches(run, run["start"].max())
        return ops.collect(
            [{name: ops.mean(stale[part & of_age[name]]) for name in of_age} for part in parts]
        )

    def measure(self, lab: Lab) -> Values:
        if not is_repeatable(self.driver):
            return {}
        stream = Stream(self.level, self.rate, write_level="ONE")
        load = Load(shared_cluster(lab), prepare(lab, self._network, [stream]))
        seconds = [age * self.step_ms / 1000 for age in AGES[: self.ages]]
        return self._figures(_follow_writes(load, stream, range(round(self.rate * SECONDS)), seconds))

    def testbed(self) -> Setting:
        """The same rates on a few keys. Of the reads, which come at random, those of the right age count."""
        reads, keys = self.rate * self.ages, round(self.rate / WRITES_PER_KEY)
        stream = Stream(self.level, self.rate + reads, keys, reads / (self.rate + reads), write_level="ONE")
        return on_testbed(self._network, stream, SIMULATED_READS / reads)

    def predict(self) -> Values:
        (run,) = simulate_operations(self.testbed(), 1)
        return self._figures(run)


def draw_staleness(rng: random.Random) -> list[Setting]:
    settings = []
    for level, ages in (("ONE", len(AGES)), ("QUORUM", 3)):
        median = rng.randint(20, 60)
        reads = {"level": level, "rate": 40, "step_ms": round(median * rng.uniform(0.2, 0.4)), "ages": ages}
        delays = {"peers_ms": median, "sigma": round(rng.uniform(0.5, 1), 2), "clients_ms": rng.randint(0, 4)}
        settings.append(reads | delays)
    return settings


JITTER = {"peers_ms": 20, "sigma": 0.8}
STALENESS = Experiment(
    f"""New keys are written at ONE, `rate` a second, and read at `level` at several times after the
    acknowledgement. With a `sigma`, the one-way delays are lognormal, and `peers_ms` is their median.
    {OLD}""",
    TESTBED,
    {
        f"age{age}": Figure(
            f"Stale reads {age} × step_ms after the write",
            worse="higher",
            difference=f"{PROCESSING} That makes real reads older. {DRIVERS}",
        )
        for age in AGES
    },
    lambda lab, **setting: Staleness(**setting).measure(lab),
    settings=(
        {"level": "ONE", "rate": 12, "step_ms": 10, "ages": 5} | JITTER,
        {"level": "QUORUM", "rate": 15, "step_ms": 10, "ages": 1} | JITTER,
        {"level": "ONE", "rate": 15, "step_ms": 10, "ages": 1, "driver": "python"} | JITTER,
        {"level": "ONE", "rate": 12, "step_ms": 10, "ages": 5, "peers_ms": 30},
        {"level": "ONE", "rate": 15, "step_ms": 20, "ages": 2}
        | JITTER
        | {"clients_ms": 20, "clients_sigma": 0.8},
    ),
    draw=draw_staleness,
    testbed=lambda **setting: Staleness(**setting).testbed(),
    predict=lambda **setting: Staleness(**setting).predict(),
)


def measure_outsider(lab: Lab, **delays: float) -> Values:
    cluster, stream = shared_cluster(lab), Stream("ONE", rate=10, coordinator=0, replicas=2)
    (table,) = tables = prepare(lab, _even_network(**delays), [stream])
    # The cluster tells which keys lie between the first two tokens, and so on the nodes 1 and 2.
    listing = Load(cluster, tables)
    for key in range(NODES * OUTSIDER_WRITES):
        listing.send(0, "write", key, "ALL", key / 500)
    listing.finish(NODES * OUTSIDER_WRITES / 500 + 0.1)
    keys = cluster.ask(f"cql SELECT k FROM {table} WHERE token(k) > {TOKENS[0]} AND token(k) <= {TOKENS[1]}")
    load = Load(cluster, prepare(lab, _even_network(**delays), [stream]))
    run = _follow_writes(load, stream, [int(key) for key in keys if int(key) >= 0], [0])
    stale, reads = ops.stale(run), ops.good_reads(run)
    return ops.collect(
        [
            {
                "stale": ops.mean(stale[part & reads]),
                "write": ops.latency(run[part & ~reads]),
                "read": ops.latency(run[part & reads]),
            }
            for part in ops.batches(run, run["start"].max())
        ]
    )


def predict_outsider(peers_ms: float, sigma: float) -> Values:
    delays = np.random.default_rng(1).lognormal(np.log(peers_ms / 1000), sigma, (2, 20_000))
    trip = dl.empirical(delays.sum(axis=0))
    run = dl.run(OUTSIDER.model, n=2, r=1, w=1, write_round_trip=trip, read_round_trip=trip, seed=1)
    return {name: [run[figure.metric]] for name, figure in OUTSIDER.figures.items()}


QUEUED = f"{PROCESSING} Its messages also never wait for earlier ones, as they do over TCP."
OUTSIDER = Experiment(
    f"""Keys with two replicas are written at ONE and read at once, through a coordinator that is neither
    replica, as this model assumes. The one-way delays are lognormal. {OLD}""",
    "quorum.probabilistic_staleness",
    {
        "stale": Figure("Stale reads", metric="stale_fraction", difference=QUEUED),
        "write": Figure("Mean write", "s", "write_latency_mean", difference=QUEUED),
        "read": Figure("Mean read", "s", "read_latency_mean", difference=QUEUED),
    },
    measure_outsider,
    settings=(JITTER,),
    predict=predict_outsider,
)

BUSY = Stream("QUORUM", rate=20, keys=1, read_fraction=0.75)


def _busy_figures(runs: Iterable[np.ndarray]) -> Values:
    rows = []
    for run in runs:
        reads, stale, inverted = ops.good_reads(run), ops.stale(run), ops.inverted(run)
        rows += [
            {
                "read": ops.latency(run[part & reads]),
                "read_p50": ops.latency(run[part & reads], 0.5),
                "read_p90": ops.latency(run[part & reads], 0.9),
                "write": ops.latency(run[part & run["writes"]]),
                "stale": ops.mean(stale[part & reads]),
                "inverted": ops.mean(inverted[part & reads]),
            }
            for part in ops.batches(run, SECONDS)
        ]
    return ops.collect(rows)


def measure_busy_key(lab: Lab, level: str, read_repair: str, **delays: float) -> Values:
    stream = replace(BUSY, level=level, read_repair=read_repair)
    return _busy_figures(measure_streams(lab, _even_network(**delays), [stream], SECONDS))


def busy_key_testbed(level: str, read_repair: str, **delays: float) -> Setting:
    stream = replace(BUSY, level=level, read_repair=read_repair)
    return on_testbed(_even_network(**delays), stream, SECONDS)


def draw_busy_key(rng: random.Random) -> list[Setting]:
    delays = {"peers_ms": rng.randint(20, 50), "sigma": round(rng.uniform(0.4, 0.9), 2)}
    choices = {"level": rng.choice(["QUORUM", "ALL"]), "read_repair": rng.choice(["BLOCKING", "NONE"])}
    return [choices | delays | {"clients_ms": rng.randint(15, 35)}]


RARE = "A run has few such reads."
BUSY_KEY = Experiment(
    f"""One key gets 15 reads and 5 writes a second, on links with lognormal one-way delays. `read_repair` is
    the option of the table. {OLD}""",
    TESTBED,
    {
        "read": Figure("Mean read", "s", worse="higher", difference=PROCESSING),
        "read_p50": Figure("Median of reads", "s", worse="higher", difference=PROCESSING),
        "read_p90": Figure("p90 of reads", "s", worse="higher", difference=PROCESSING),
        "write": Figure("Mean write", "s", worse="higher", difference=PROCESSING),
        "stale": Figure("Stale reads", worse="higher", difference=RARE),
        "inverted": Figure("Reads that are older than an earlier read", worse="higher", difference=RARE),
    },
    measure_busy_key,
    settings=[
        {"level": level, "read_repair": read_repair} | JITTER | {"clients_ms": 15}
        for level, read_repair in (("QUORUM", "BLOCKING"), ("QUORUM", "NONE"), ("ONE", "BLOCKING"))
    ],
    draw=draw_busy_key,
    testbed=busy_key_testbed,
    predict=lambda **setting: _busy_figures(simulate_operations(busy_key_testbed(**setting), 20)),
)

EXPERIMENTS = {"latency": LATENCY, "staleness": STALENESS, "outsider": OUTSIDER, "busy_key": BUSY_KEY}

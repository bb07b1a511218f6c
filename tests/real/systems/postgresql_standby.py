"""PostgreSQL's streaming replication against replication.leader_follower_store."""

from __future__ import annotations

import itertools
import queue
import random
import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Experiment, Figure, System, Values, simulate
from real.lab import HOST, Lab, wait_for
from real.postgres_server import USER, Postgres, version
from real.relay import Relay
from real.sql_database import query
from real.sql_outages import LOCAL, Outages

CUTTING, CALM = 40, 20  # seconds; the calm comes last, when the servers of other settings have started
WRITE_SIZE = 64 + 64 + 40  # the WAL records of an insert: heap, index and commit


def preset(delay: float, write_rate: float, think_time: float, slow: float = 1, **settings: Any) -> dl.Preset:
    return dl.preset(
        "postgresql_standby",
        settings=settings,
        delay=delay,
        slow_follower=slow,
        write_rate=write_rate,
        write_size=WRITE_SIZE,
        think_time=think_time,
        read_routing="follower",
        apply_time="0.1ms",
        op_timeout=2,
        **LOCAL,
    )


def figures(
    store: dl.Preset, latency: Sequence[float], missed: Sequence[float], lost: Sequence[int]
) -> Values:
    """The latency of a commit that waits for no standby is that of the machine, so it is no figure."""
    found = {"missed": missed, "lost": lost, "verdict": ["loses writes" if any(lost) else "keeps all"]}
    return found if store["ack"] == "async" else found | {"latency": latency}


def predict(**setting: Any) -> Values:
    store = preset(**setting)
    calm = simulate(store, 10, duration=60)
    times = [3 + store["flush_interval"] * (k + 0.5) * 1.05 for k in range(20)]  # at all phases of a flush
    cut = dl.axis(
        "cut",
        times,
        lambda at: {"faults": dl.faults(*(dl.fault(k, node=0, at=at) for k in ("isolate", "crash")))},
    )
    quick = {"failover_timeout": 1, "heartbeat_interval": 0.2, "duration": times[-1] + 3, "reads": 0}
    cuts = dl.sweep(store | quick, cut, reps=10, seed=1, crn=False, threads=1, progress=False)
    return figures(store, calm["write_latency_mean"], calm["read_your_writes"], cuts.array["lost"].ravel())


class Connections:
    """A pool of connections to one server."""

    def __init__(self, lab: Lab, server: Postgres, count: int) -> None:
        self.idle: queue.SimpleQueue[Any] = queue.SimpleQueue()
        for _ in range(count):
            self.idle.put(lab.enter_context(closing(server.connect())))

    def query(self, statement: str) -> list[tuple[Any, ...]]:
        with self.borrowed() as connection:
            return query(connection, statement)

    @contextmanager
    def borrowed(self) -> Iterator[Any]:
        connection = self.idle.get()
        try:
            yield connection
        finally:
            self.idle.put(connection)


class Cluster:
    """A primary, and standbys named a, b, c behind relays, with sessions that write a row and look for it."""

    def __init__(self, lab: Lab, store: dl.Preset) -> None:
        self.store, self.cut, self.over = store, threading.Event(), threading.Event()
        self.acknowledged: list[int] = []
        self.latencies: list[float] = []
        self.missed: list[bool] = []
        self.primary = Postgres(lab, {"autovacuum": "off"})
        self.primary.execute("create table w (k int primary key)")
        delays = [store["delay"]] * (store["followers"] - 1) + [store["delay"] * store["slow_follower"]]
        standbys = [self.standby(lab, name, delay) for name, delay in zip("abc", delays, strict=False)]
        self.standbys = standbys
        own = {k: v for k, v in store.settings.items() if k != "recovery_min_apply_delay"}
        self.primary.execute(
            *(f"alter system set {k} = '{v}'" for k, v in own.items()), "select pg_reload_conf()"
        )
        kind = {"async": "async", "first": "sync", "any": "quorum"}[store["ack"]]
        ready = f"select 1 from pg_stat_replication where state = 'streaming' and sync_state = '{kind}'"
        wait_for(lambda: len(self.primary.execute(ready)) == len(standbys), "standby", every=0.3)
        self.writers = Connections(lab, self.primary, 3 if kind == "async" else 12)
        self.readers = [Connections(lab, standby, 2) for standby in standbys]

    def standby(self, lab: Lab, name: str, delay: float) -> Postgres:
        data, source = lab.folder / f"standby_{name}", ("-h", HOST, "-p", self.primary.port, "-U", USER)
        lab.run(lab.program("pg_basebackup"), "-D", data, *source, "-c", "fast", "-N", "--no-manifest")
        (data / "standby.signal").touch()
        relay = Relay(lab, self.primary.port, delay)
        relay.blocked = lambda _: self.cut.is_set()
        link = f"host={HOST} port={relay.port} user={USER} sslmode=disable application_name={name}"
        waits = self.store.settings["recovery_min_apply_delay"]
        return Postgres(lab, {"primary_conninfo": link, "recovery_min_apply_delay": waits}, data)

    def session(self, key: int, measured: bool) -> None:
        with self.writers.borrowed() as connection:
            began = time.monotonic()
            query(connection, f"insert into w values ({key})")
            latency = time.monotonic() - began
        self.acknowledged.append(key)
        if measured:
            self.latencies.append(latency)
            time.sleep(self.store["think_time"])
            self.missed.append(not random.choice(self.readers).query(f"select 1 from w where k = {key}"))

    def load(self, pool: ThreadPoolExecutor) -> list[Future[None]]:
        """Start sessions at random times. Returns those that were measured: those of the calm time."""
        began = due = time.monotonic()
        sessions = []
        for key in itertools.count():
            due += random.expovariate(self.store["write_rate"])
            if self.over.wait(max(0, due - time.monotonic())):
                break
            measured = 2 < due - began - CUTTING < CALM - 2
            session = pool.submit(self.session, key, measured)
            sessions += [session] * measured
        return sessions

    def lost_at_a_cut(self, promote: bool) -> int:
        """Cut the links, and count the acknowledged rows that the best standby lacks."""
        self.cut.set()
        promised = set(self.acknowledged.copy())
        if promote:
            self.over.set()
            self.primary.process.close()
            for reader in self.readers:
                reader.query("select pg_promote()")
        time.sleep(0.2)
        lost = min(len(promised - {k for (k,) in reader.query("select k from w")}) for reader in self.readers)
        self.cut.clear()
        return lost


def in_batches(values: Sequence[float]) -> list[float]:
    return [float(np.mean(batch)) for batch in np.array_split(values, min(10, len(values)))]


def measure(lab: Lab, **setting: Any) -> Values:
    store = preset(**setting)
    cluster, lost = Cluster(lab, store), []
    pool = lab.enter_context(ThreadPoolExecutor(100))
    lab.callback(cluster.primary.process.close)  # before the pool waits for its writers
    lab.callback(cluster.over.set)
    load = pool.submit(cluster.load, pool)
    calm = time.monotonic() + CUTTING
    time.sleep(2)
    while time.monotonic() < calm:
        lost.append(cluster.lost_at_a_cut(promote=False))
        time.sleep(random.uniform(0.4, 0.8))
    time.sleep(max(0, calm + CALM - time.monotonic()))
    lost.append(cluster.lost_at_a_cut(promote=True))
    for session in load.result():
        session.result()
    return figures(store, in_batches(cluster.latencies), in_batches(cluster.missed), lost)


FAR = {"delay": 0.05, "write_rate": 40}
LISTED = {"synchronous_standby_names": "a"} | FAR | {"think_time": 0.02}
STANDBY = Experiment(
    """Sessions arrive at random, insert a row, and look for it on a standby after think_time. Each link takes
    delay each way, the last one slow times as long. The links are also cut about 50 times, and the
    acknowledged rows that the standbys lack are counted. At the last cut, the primary is ended and the
    standbys are promoted.""",
    "replication.leader_follower_store",
    {
        "latency": Figure(
            "Latency of a commit",
            "s",
            "write_latency_mean",
            difference="The client and the relay add a few milliseconds to each round trip.",
        ),
        "missed": Figure(
            "Share of reads that miss their own write",
            metric="read_your_writes",
            difference="A real standby is sometimes held up for a moment, which the model's never is.",
        ),
        "lost": Figure(
            "Acknowledged writes lost in a failover",
            metric="lost",
            difference="The loss varies widely with the moment of the cut, and there are only about 50 cuts.",
        ),
        "verdict": Figure("What a failover does to acknowledged writes", kind="verdict"),
    },
    measure,
    settings=[
        {"synchronous_commit": "off"} | FAR | {"think_time": 0.1},
        {"synchronous_commit": "on"} | FAR | {"think_time": 0.1},
        *({"synchronous_commit": level} | LISTED for level in ("remote_write", "on", "remote_apply")),
        {"synchronous_commit": "remote_apply"} | LISTED | {"write_rate": 1},
    ],
    new=[
        {"synchronous_commit": "off", "wal_writer_delay": "1s", "delay": 0.01, "write_rate": 30}
        | {"think_time": 0.8},
        {"synchronous_commit": "remote_apply", "synchronous_standby_names": "a"}
        | {"recovery_min_apply_delay": "300ms", "delay": 0.1, "write_rate": 10, "think_time": 0.02},
        {"synchronous_commit": "on", "synchronous_standby_names": "ANY 1 (a, b)", "slow": 6}
        | {"delay": 0.03, "write_rate": 20, "think_time": 0.02},
    ],
    preset=preset,
    predict=predict,
    together=True,
)

OUTAGES = Outages(rounds=4, period=11.5, down=3, write_rate=8)


def flapping_preset(fault: str) -> dl.Preset:
    outages = OUTAGES.parameters("crash" if fault == "crash" else "isolate")
    if fault == "disconnect":
        outages["cuts_disconnect"] = True
    settings = {"synchronous_standby_names": "a"}
    return dl.preset("postgresql_standby", settings=settings, delay=0.005, slow_follower=1, **outages)


def measure_flapping(lab: Lab, fault: str) -> Values:
    cluster = Cluster(lab, flapping_preset(fault))
    primary, standby = cluster.primary, cluster.standbys[0].process

    @contextmanager
    def crashed() -> Iterator[None]:
        standby.close()
        yield
        standby.start()

    @contextmanager
    def disconnected() -> Iterator[None]:
        rules = primary.data / "pg_hba.conf"
        usual = rules.read_text()
        rules.write_text(f"host replication all all reject\n{usual}")
        primary.execute(
            "select pg_reload_conf()", "select pg_terminate_backend(pid) from pg_stat_replication"
        )
        yield
        rules.write_text(usual)
        primary.execute("select pg_reload_conf()")

    latencies = OUTAGES.latencies(primary.connect, crashed if fault == "crash" else disconnected)
    return {"latency": latencies.mean(axis=1), "p99": np.quantile(latencies, 0.99, axis=1)}


FLAPPING = Experiment(
    """The only synchronous standby is away four times for 3 s, every 11.5 s, while 8 rows a second are
    inserted. It either crashes and is started again, or its connection is closed and new ones are
    refused.""",
    STANDBY.model,
    {
        "latency": Figure("Mean latency of a commit", "s", "write_latency_mean", worse="higher"),
        "p99": Figure("99th percentile of the latency of a commit", "s", "write_latency_p99", worse="higher"),
    },
    measure_flapping,
    settings=(),
    new=[{"fault": "crash"}, {"fault": "disconnect"}],
    preset=flapping_preset,
    together=True,
    stress="repeated faults",
    asked="https://github.com/patroni/patroni/issues/3468",
)

SYSTEM = System("PostgreSQL", ["postgresql"], version, {"standby": STANDBY, "flapping": FLAPPING})

"""Redis against caching.eviction, sharding.hash_placement and consensus.lease_lock."""

from __future__ import annotations

import random
import re
import socket
import time
from collections import Counter
from contextlib import closing, suppress
from functools import partial
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Experiment, Figure, System, Values, by_figure
from real.lab import HOST, Lab, Process, free_port, side_by_side, wait_for


def version(lab: Lab) -> str:
    return re.search(r"v=(\S+)", lab.run(lab.program("redis-server"), "--version"))[1]


def launch(lab: Lab, *options: object) -> tuple[Any, int, Process]:
    """Start a server, and return a client, the port and the process."""
    import redis

    port = free_port()
    own = ("--bind", HOST, "--port", port, "--save", "", "--latency-tracking", "no")
    process = lab.start(f"redis{port}", lab.program("redis-server"), *own, *options)
    client = lab.enter_context(closing(redis.Redis(HOST, port, protocol=2, socket_timeout=60)))
    wait_for(client.ping, "Redis", every=0.1)
    return client, port, process


def start(lab: Lab, *options: object) -> tuple[Any, int]:
    return launch(lab, *options)[:2]


# Eviction

WARMUP, VALUE_BYTES, REPETITIONS = 0.25, 4000, 3


def trace(workload: str, requests: int) -> np.ndarray:
    weights = 1 / np.arange(1, 20_001) ** 0.9
    keys, at = (
        np.random.default_rng(1).choice(20_000, requests, p=weights / weights.sum()),
        np.arange(requests),
    )
    if workload == "scans":
        return np.where(at % 5000 < 1500, 100_000 + at, keys)
    return keys + (workload == "shifting") * 100_000 * (at * 3 // requests)


def cache(workload: str, requests: int, rate: float, capacity: int, **settings: Any) -> dl.Preset:
    table = dl.table({"key": trace(workload, requests), "time": np.arange(requests) / rate})
    return dl.preset("redis", settings=settings, requests=table, capacity=capacity, warmup_fraction=WARMUP)


def replay(link: socket.socket, keys: np.ndarray, rate: float, ttl: int = 0) -> np.ndarray:
    """Whether each key was a hit. SETBIT is one access, which stores a missing key and tells whether it was.

    Batches are small, because the buffers of clients count as memory. A `ttl` takes a second access.
    """
    replies, began, batch = bytearray(), time.monotonic(), int(np.clip(rate / 50, 1, 50))
    commands = [f"SETBIT {{0:08}} {8 * VALUE_BYTES - 1} 1\r\n"]
    if ttl:
        commands.append(f"EXPIRE {{0:08}} {ttl} NX\r\n")
    request, size = "".join(commands), len(b":0\r\n") * len(commands)
    for at in range(0, len(keys), batch):
        time.sleep(max(0, began + at / rate - time.monotonic()))
        part = keys[at : at + batch].tolist()
        link.sendall("".join(map(request.format, part)).encode())
        while len(replies) < size * (at + len(part)):
            replies += link.recv(4096) or b"-closed"
        if b"-" in replies[size * at :]:
            raise RuntimeError(f"Redis answered {bytes(replies[size * at :][:200])!r}")
    return np.frombuffer(bytes(replies), np.uint8)[1::size] == ord("1")


def make_room_for(client: Any, link: socket.socket, capacity: int) -> None:
    """Set maxmemory so that this many keys fit."""
    client.config_set("maxmemory-policy", "allkeys-random")
    empty = client.info("memory")["used_memory"]
    replay(link, np.arange(capacity), 1e9)
    limit = client.info("memory")["used_memory"]
    each = (limit - empty) // capacity
    for step in range(1, 4):
        client.config_set("maxmemory", limit)
        replay(link, step * capacity + np.arange(200), 1e9)
        limit += (capacity - client.dbsize()) * each
    client.config_set("maxmemory", limit)
    client.flushall()


def empty_cache(lab: Lab, capacity: int, settings: dict[str, Any]) -> tuple[Any, socket.socket]:
    client, port = start(lab)
    link = lab.enter_context(socket.create_connection((HOST, port), timeout=60))
    make_room_for(client, link, capacity)
    for name, value in settings.items():
        client.config_set(name.replace("_", "-"), value)
    return client, link


def measure_eviction(
    lab: Lab, workload: str, requests: int, rate: float, capacity: int, **settings: Any
) -> Values:
    keys, began = trace(workload, requests), time.monotonic()

    def hit_ratio(repetition: int) -> float:
        link = empty_cache(lab, capacity, settings)[1]
        if "lfu" in settings["maxmemory_policy"]:  # counters decay at each full minute, so vary when that is
            time.sleep(max(0, began + 60 * repetition / REPETITIONS - time.monotonic()))
        return float(replay(link, keys, rate)[int(requests * WARMUP) :].mean())

    return {"hit_ratio": side_by_side(partial(hit_ratio, k) for k in range(REPETITIONS))}


def load(policy: str, workload: str, requests: int, rate: float, capacity: int = 979) -> dict[str, Any]:
    return {
        "maxmemory_policy": policy,
        "workload": workload,
        "requests": requests,
        "rate": rate,
        "capacity": capacity,
    }


EVICTION = Experiment(
    """A trace is replayed at a fixed rate, and each miss stores its key. maxmemory is set so that capacity
    keys fit. There are 20 000 keys with Zipf popularity 0.9. In the workload shifting, other keys become
    popular after each third; in scans, 1500 of each 5000 requests read keys that never return.""",
    "caching.eviction",
    {
        "hit_ratio": Figure(
            "Hit ratio",
            metric="hit_ratio",
            difference="Redis samples neighbours in its hash table, and the model independent keys.",
        )
    },
    measure_eviction,
    settings=[
        load("allkeys-lru", "steady", 60_000, 2700),
        load("allkeys-lru", "steady", 16_000, 400),
        load("allkeys-random", "steady", 60_000, 2500),
        load("allkeys-lfu", "steady", 60_000, 2500),
        load("allkeys-lfu", "shifting", 60_000, 2500),
    ],
    new=[
        load("allkeys-lru", "scans", 40_000, 1000, 3000) | {"maxmemory_samples": 10},
        load("allkeys-lfu", "shifting", 24_000, 1000, 300) | {"maxmemory_samples": 20, "lfu_log_factor": 1},
    ],
    preset=cache,
    reps=8,
    together=True,
)


# Traffic that outgrows the memory

RATES, STEP, FITTING = (200, 400, 800, 1600), 8, 1500  # 1/s; s at each rate; keys


def surge(ttl: int, **settings: Any) -> dl.Preset:
    times = np.concatenate([STEP * k + np.arange(STEP * rate) / rate for k, rate in enumerate(RATES)])
    table = dl.table({"key": trace("steady", len(times)), "time": times})
    return dl.preset("redis", settings=settings | {"EX": ttl}, requests=table, capacity=FITTING)


def measure_surge(lab: Lab, ttl: int, **settings: Any) -> Values:
    parts = np.split(trace("steady", STEP * sum(RATES)), STEP * np.cumsum(RATES[:-1]))

    def run() -> dict[str, float]:
        client, link = empty_cache(lab, FITTING, settings)
        client.config_resetstat()
        hits = np.concatenate([replay(link, *step, ttl) for step in zip(parts, RATES, strict=True)])
        return {"evictions": client.info("stats")["evicted_keys"], "miss_ratio": 1 - hits.mean()}

    return by_figure(side_by_side([run] * REPETITIONS))


SURGE = Experiment(
    f"""Each miss stores its key for `ttl` seconds, and {FITTING} keys fit. The rate of requests doubles every
    {STEP} s, from {RATES[0]} to {RATES[-1]} a second, until keys no longer expire fast enough to make room.
    There are 20 000 keys with Zipf popularity 0.9.""",
    "caching.eviction",
    {
        "evictions": Figure("Keys that are evicted", metric="evictions", worse="higher"),
        "miss_ratio": Figure("Miss ratio", metric="miss_ratio", worse="higher"),
    },
    measure_surge,
    settings=(),
    new=[{"maxmemory_policy": "volatile-lru", "ttl": 3}, {"maxmemory_policy": "volatile-random", "ttl": 5}],
    preset=surge,
    reps=4,
    together=True,
    stress="saturation",
    asked="https://github.com/redis/redis/issues/7856",
)


# Slots


def cluster(masters: int, keys: int) -> dl.Preset:
    return dl.preset("redis_cluster", settings={"masters": masters}, keys=keys, change=1, failures=1)


def measure_slots(lab: Lab, masters: int, keys: int) -> Values:
    options = ("--cluster-enabled", "yes", "--cluster-config-file")
    servers = [start(lab, *options, f"{n}.conf", "--cluster-port", free_port()) for n in range(masters + 1)]
    clients, addresses = [client for client, _ in servers], [f"{HOST}:{port}" for _, port in servers]
    cli = partial(lab.run, lab.program("redis-cli"), "--cluster")

    def is_whole(nodes: int) -> bool:
        states = [client.execute_command("cluster info") for client in clients[:nodes]]
        return all(s["cluster_state"] == "ok" and int(s["cluster_known_nodes"]) == nodes for s in states)

    cli("create", *addresses[:masters], "--cluster-yes")
    wait_for(partial(is_whole, masters), "cluster", every=0.2)
    cli("add-node", addresses[-1], addresses[0])
    for client in clients[:masters]:  # each node takes its own keys and refuses the others
        pipe = client.pipeline(transaction=False)
        for key in range(keys):
            pipe.set(f"user:{key}", 1)
        pipe.execute(raise_on_error=False)
    before = [set(client.keys()) for client in clients]
    wait_for(partial(is_whole, masters + 1), "cluster", every=0.2)
    cli("rebalance", addresses[0], "--cluster-use-empty-masters")
    after = [set(client.keys()) for client in clients]
    return {
        "moved": [sum(len(a - b) for a, b in zip(after, before, strict=True)) / keys],
        "load_max": [max(map(len, before)) * masters / keys],
        "load_max_after": [max(map(len, after)) * (masters + 1) / keys],
    }


SLOTS = Experiment(
    "redis-cli creates a cluster, adds a node and rebalances. The keys are user:0, user:1 and so on.",
    "sharding.hash_placement",
    {
        "moved": Figure("Share of the keys that move", metric="moved"),
        "load_max": Figure("Keys of the fullest node before, in fair shares", metric="load_max"),
        "load_max_after": Figure("Keys of the fullest node after, in fair shares", metric="load_max_after"),
    },
    measure_slots,
    settings=[{"masters": 4, "keys": 10_000}],
    preset=cluster,
    clock=False,
)


# The lock

DURATION, LOCKS, HOLD, THINK, RETRY = 20, 10, 0.05, 0.3, 0.05
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
FENCE = (
    "if 0 + ARGV[1] < 0 + (redis.call('get', KEYS[2]) or 0) then return -1 end "
    "redis.call('set', KEYS[2], ARGV[1]) "
)
READ, WRITE = "return 0 + (redis.call('get', KEYS[1]) or 0)", "return redis.call('incr', KEYS[1])"
SLOWER = "The real clients share a machine, so their requests can take longer than the model's 2 ms."


def lock(px: int, clients: int, pause: float, fencing: bool) -> dl.Preset:
    return dl.preset(
        "redis_lock",
        settings={"PX": px},
        clients=clients,
        hold=HOLD,
        timeout=RETRY,
        pause=dl.exponential(pause),
        think_time=dl.exponential(THINK),
        duration=DURATION,
        fencing="resource" if fencing else "off",
    )


def measure_lock(lab: Lab, px: int, clients: int, pause: float, fencing: bool) -> Values:
    server = start(lab)[0]

    def client(name: str, me: int) -> Counter[str]:
        end, tally, resource = (
            time.monotonic() + DURATION,
            Counter[str](),
            (f"{name}:value", f"{name}:newest"),
        )
        while True:
            time.sleep(random.expovariate(1 / THINK))
            while time.monotonic() < end and not server.set(name, me, nx=True, px=px):
                time.sleep(RETRY * random.uniform(0.5, 1.5))
            if (began := time.monotonic()) >= end:
                return tally
            token = server.incr(f"{name}:tokens")
            seen = server.eval(FENCE * fencing + READ, 2, *resource, token)
            time.sleep(HOLD + random.expovariate(1 / pause))
            overran = time.monotonic() - began > px / 1000
            value = server.eval(FENCE * fencing + WRITE, 2, *resource, token)
            tally.update(
                holds=1, overruns=overran, rejected=value == -1, corrupted=value not in (-1, seen + 1)
            )
            server.eval(RELEASE, 1, name, me)

    def one_lock(name: str) -> dict[str, float]:
        total = sum(side_by_side(partial(client, name, me) for me in range(clients)), Counter[str]())
        shares = {figure: total[figure] / total["holds"] for figure in ("overruns", "rejected")}
        return shares | {
            "holds": total["holds"],
            "corrupted": total["corrupted"] / (total["holds"] - total["rejected"]),
        }

    return by_figure(side_by_side(partial(one_lock, f"lock{k}") for k in range(LOCKS)))


LOCK = Experiment(
    """Clients take a lock by SET NX PX, read a counter, work for 50 ms, stand still for a random time with
    the mean pause, and write the counter. With fencing, the counter refuses a token older than one it has
    seen. Each repetition is one lock for 20 s.""",
    "consensus.lease_lock",
    {
        "holds": Figure("Times that the lock was held", metric="holds", difference=SLOWER),
        "overruns": Figure("Share of holders that outlast their lease", metric="overruns", difference=SLOWER),
        "corrupted": Figure(
            "Share of writes that overwrite another holder's", metric="corrupted", difference=SLOWER
        ),
        "rejected": Figure("Share of writes that are refused", metric="rejected", difference=SLOWER),
    },
    measure_lock,
    settings=[{"px": 400, "clients": 4, "pause": 0.25, "fencing": fencing} for fencing in (False, True)],
    new=[{"px": 150, "clients": 2, "pause": 0.5, "fencing": False}],
    preset=lock,
    reps=100,
    together=True,
)


# The lock on a server that crashes again and again

CRASHES, UP, DOWN, WORK, POLL, PX, WORKERS = 8, 5.5, 0.5, 1, 0.1, 4000, 3
CRASH_SECONDS = CRASHES * (UP + DOWN) + UP


def crashing(appendonly: str) -> dl.Preset:
    plan = [dl.fault("crash", node=0, at=UP + k * (UP + DOWN), lasts=DOWN) for k in range(CRASHES)]
    return dl.preset(
        "redis_lock",
        settings={"PX": PX, "appendonly": appendonly},
        clients=WORKERS,
        hold=f"uniform(0s, {2 * WORK}s)",
        timeout=POLL,
        pause=None,
        think_time=dl.exponential(THINK),
        duration=CRASH_SECONDS,
        faults=dl.faults(*plan),
    )


def measure_crashes(lab: Lab, appendonly: str) -> Values:
    import redis

    _, port, process = launch(lab, "--appendonly", appendonly)
    once = redis.retry.Retry(redis.backoff.NoBackoff(), 0)
    server = lab.enter_context(closing(redis.Redis(HOST, port, protocol=2, retry=once)))
    end = time.monotonic() + CRASH_SECONDS

    def crash() -> None:
        for _ in range(CRASHES):
            time.sleep(UP)
            process.close()
            time.sleep(DOWN)
            process.start()

    def worker(name: str) -> list[tuple[float, float, float]]:
        """When it wanted, got and left the lock."""
        holds = []
        while True:
            time.sleep(random.expovariate(1 / THINK))
            mutex, wanted = server.lock(name, timeout=PX / 1000, blocking=False), time.monotonic()
            wait_for(lambda mutex=mutex: time.monotonic() > end or mutex.acquire(), "lock", every=POLL)
            if (got := time.monotonic()) > end:
                return holds
            time.sleep(random.uniform(0, 2 * WORK))
            holds.append((wanted, got, time.monotonic()))
            with suppress(redis.RedisError):
                mutex.release()

    def one_lock(name: str) -> dict[str, float]:
        wanted, got, left = np.concatenate(side_by_side([partial(worker, name)] * WORKERS)).T
        overlaps = sum(((got < at) & (at < left)).any() for at in got)
        return {"overlaps": overlaps, "holds": len(got), "wait": np.mean(got - wanted)}

    return by_figure(side_by_side([crash, *(partial(one_lock, f"lock{k}") for k in range(2 * LOCKS))])[1:])


RESTARTS = Experiment(
    f"""{WORKERS} workers share a lock of redis-py that expires after {PX // 1000} s. They ask for it every
    {POLL} s, hold it for up to {2 * WORK} s, and try once to release it. The server is killed {CRASHES}
    times, each after {UP} s, and started again {DOWN} s later.""",
    "consensus.lease_lock",
    {
        "overlaps": Figure("Times that a second worker got the lock", metric="overlaps", worse="higher"),
        "holds": Figure("Times that the lock was held", metric="holds", worse="lower"),
        "wait": Figure("Mean wait for the lock", "s", "wait_mean", worse="higher"),
    },
    measure_crashes,
    settings=(),
    new=[{"appendonly": "no"}, {"appendonly": "yes"}],
    preset=crashing,
    reps=100,
    together=True,
    stress="repeated faults",
    asked="https://github.com/sibson/redbeat/issues/163",
)

SYSTEM = System(
    "Redis",
    ["redis"],
    version,
    {"eviction": EVICTION, "surge": SURGE, "slots": SLOTS, "lock": LOCK, "restarts": RESTARTS},
)

"""The settings of Redis as a cache, a cluster and a lock. Defaults and units are those of `redis.conf`."""

from __future__ import annotations

import re
from typing import Any

from distlab._base.checks import short, warn
from distlab._real import durations
from distlab._real.omissions import NOTABLE, Omission, chosen, fault, given, result
from distlab._real.product import Product, Setting, Values, count, note_idle, switch, word

POLICIES = {
    "noeviction": "noeviction",
    "allkeys-lru": "sampled_lru",
    "allkeys-lfu": "sampled_lfu",
    "allkeys-random": "random",
    "volatile-lru": "sampled_lru",
    "volatile-lfu": "sampled_lfu",
    "volatile-random": "random",
}
UNITS = {"": 1, "b": 1, "k": 10**3, "kb": 2**10, "m": 10**6, "mb": 2**20, "g": 10**9, "gb": 2**30}
OVERHEAD = 60  # bytes for each key, roughly
SLOTS = 16384
HZ_MAX = 500


def _read_bytes(value: object) -> int:
    whole = int(value) if isinstance(value, float) and value.is_integer() else value
    match = re.fullmatch(r"(\d{1,20})\s*([a-z]*)", str(whole).strip(" '\"").lower())
    if not match or match[2] not in UNITS:
        raise ValueError(f"expected a whole number of bytes, or of k, kb, m, mb, g or gb, not {short(value)}")
    return int(match[1]) * UNITS[match[2]]


def _read_policy(value: object) -> str:
    if "volatile-ttl" in str(value).casefold():
        raise ValueError("volatile-ttl is not modelled. If all keys have the same EX, policy='fifo' is close")
    return word(*POLICIES)(value)


def _derive_cache(values: Values) -> dict[str, Any]:
    policy = values["maxmemory-policy"]
    evicts = values["EX"] is not None or not policy.startswith("volatile")
    if not evicts:
        warn(
            f"preset redis: {policy} evicts only keys that expire, so without EX it acts as noeviction",
            code="setting",
        )
    return {
        "policy": POLICIES[policy] if evicts else "noeviction",
        "memory": values["maxmemory"] or None,
        "ttl": values["EX"],
        "expiry_interval": 1 / min(max(values["hz"], 1), HZ_MAX),
        "lru_samples": values["maxmemory-samples"],
        "lfu_log_factor": values["lfu-log-factor"],
        "lfu_decay_time": 60 * values["lfu-decay-time"] or None,
    }


CACHE = Product(
    "redis",
    "Redis",
    "caching.eviction",
    "redis",
    "Redis as a cache. Give maxmemory with the sizes of the objects, or the keys that fit as capacity.",
    _derive_cache,
    (
        Setting(
            "maxmemory",
            0,
            _read_bytes,
            ("memory",),
            "1mb is 1024 * 1024 bytes. Redis has no limit by default; the model then takes capacity.",
        ),
        Setting(
            "maxmemory-policy",
            "noeviction",
            _read_policy,
            ("policy",),
            "noeviction by default: a full cache refuses writes. volatile-* evicts only keys that expire.",
        ),
        Setting("maxmemory-samples", 5, count(1, 64), ("lru_samples",), "For both LRU and LFU."),
        Setting("lfu-log-factor", 10, count(), ("lfu_log_factor",), "Higher: counters rise more slowly."),
        Setting(
            "lfu-decay-time", 1, durations.whole("minutes"), ("lfu_decay_time",), "In minutes; 0: no decay."
        ),
        Setting(
            "EX",
            None,
            durations.whole("seconds", 1, durations.LONG_MAX // 1000),
            ("ttl",),
            "Of SET, in seconds. Without it, a key never expires.",
        ),
        Setting("hz", 10, count(), ("expiry_interval",), "Searches for expired keys a second, 1 to 500."),
    ),
    (
        Omission(
            "maxmemory also counts the overhead of each key and the buffers of clients. Add them "
            "to the sizes.",
            given("memory") & (given("object_size") * NOTABLE < OVERHEAD),
        ),
        Omission(
            "Redis frees expired keys in the background; the model does so only if it evicts by samples or "
            "at random.",
            result("expired")
            & ~(given("expiry_interval") & chosen("policy", "random", "sampled_lru", "sampled_lfu"))
            & (
                result("evictions")
                | (chosen("policy", "noeviction") & (given("memory") | (given("keys") > given("capacity"))))
            ),
        ),
        Omission(
            "The policy volatile-ttl, and keys with different times to live.",
            chosen("policy", "fifo") & given("ttl"),
        ),
    ),
)


def _derive_cluster(values: Values) -> dict[str, Any]:
    return {"algorithm": "slots", "slots": SLOTS, "replicas": 1, "nodes": values["masters"], "failures": 1}


CLUSTER = Product(
    "redis_cluster",
    "Redis Cluster",
    "sharding.hash_placement",
    "redis",
    "The hash slots of Redis Cluster or Valkey, spread evenly as redis-cli --cluster rebalance does.",
    _derive_cluster,
    (
        Setting(
            "masters",
            3,
            count(1, SLOTS),
            ("nodes",),
            "The number of nodes that serve slots.",
            in_product="(the number of masters)",
        ),
    ),
    (
        Omission(
            "Replicas, and hash tags, which put several keys into one slot.",
            given("replicas") > 1,
            settings=("cluster-replicas",),
        ),
    ),
)


def _derive_lock(values: Values) -> dict[str, Any]:
    if not values["appendonly"] and values["appendfsync"] != "everysec":
        note_idle("appendfsync", "unless appendonly is yes")
    if values["appendonly"] and values["appendfsync"] == "no":
        warn("preset redis_lock: appendonly has no effect in the model if appendfsync is no", code="left_out")
    if values["appendonly"] and values["appendfsync"] == "everysec":
        warn(
            "preset redis_lock: the model keeps a lock, as Redis does when its process dies. Unless "
            "appendfsync is always, a loss of power can forget it: try recovery='empty' too",
            code="left_out",
        )
    durable = values["appendonly"] and values["appendfsync"] != "no"
    return {
        "algorithm": "store",
        "lease": values["PX"],
        "renew": None,
        "fencing": "off",
        "pause": "lognormal(median=100ms, sigma=1.5)",
        "recovery": "deadline" if durable else "empty",
    }


LOCK = Product(
    "redis_lock",
    "Redis",
    "consensus.lease_lock",
    "redis",
    "A lock on one Redis server by SET key value NX PX, without renewal or fencing tokens.",
    _derive_lock,
    (
        Setting(
            "PX",
            30_000,
            durations.milliseconds(1, durations.LONG_MAX),
            ("lease",),
            "Of SET key value NX PX milliseconds. Redlock asks several servers for the same.",
        ),
        Setting("appendonly", "no", switch, ("recovery",), "Off by default: a restart forgets the lock."),
        Setting(
            "appendfsync",
            "everysec",
            word("always", "everysec", "no"),
            ("recovery",),
            "Only with always does a lock surely survive a loss of power.",
        ),
    ),
    (
        Omission(
            "Unless each write is flushed, the model forgets the lock at a crash; Redis may still have it.",
            chosen("recovery", "empty") & fault("crash"),
        ),
    ),
)

PRODUCTS: tuple[Product, ...] = (CACHE, CLUSTER, LOCK)

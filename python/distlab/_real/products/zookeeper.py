"""The settings of ZooKeeper. Defaults are those of its `zoo_sample.cfg` and `QuorumPeerConfig.java`."""

from __future__ import annotations

from typing import Any

from distlab._real import durations
from distlab._real.omissions import CUT_OFF, Omission, fault, given, result
from distlab._real.product import Product, Setting, Values, count

OUTSTANDING = 1000  # most requests that a server accepts at a time (globalOutstandingLimit)
INIT_LIMIT = 5  # ticks, as in the manual's examples; the sample configuration has 10
BUSY_RATE = 10_000  # requests per second above which a server's processing time affects results
TIME = durations.milliseconds(1)


def _read_session_bound(value: object) -> float | None:
    """Parse a bound on the session timeout. Return None for -1, which means "not set" in ZooKeeper."""
    return None if str(value).strip() == "-1" else TIME(value)


def _derive_ensemble(values: Values) -> dict[str, Any]:
    tick = values["tickTime"]
    shortest, longest = values["minSessionTimeout"] or 2 * tick, values["maxSessionTimeout"] or 20 * tick
    if shortest > longest:
        raise ValueError(
            f"minSessionTimeout ({shortest * 1000:g} ms) must not be larger than maxSessionTimeout "
            f"({longest * 1000:g} ms)"
        )
    return {
        "system": "zookeeper",
        "failover": "zab",
        "nodes": values["servers"],
        "tick_time": tick,
        "heartbeat_interval": tick / 2,
        "election_timeout": tick * values["syncLimit"],
        "session_timeout": values["sessionTimeout"],
        "min_session_timeout": values["minSessionTimeout"],
        "max_session_timeout": values["maxSessionTimeout"],
    }


PRODUCTS = (
    Product(
        "zookeeper",
        "ZooKeeper",
        "consensus.coordination_service",
        "zookeeper",
        "A ZooKeeper ensemble with Java clients: sessions, ephemeral nodes and watches.",
        _derive_ensemble,
        (
            Setting(
                "servers",
                3,
                count(1, 16),
                ("nodes",),
                "The number of server.N lines in zoo.cfg.",
                in_product="server.1, server.2, ...",
            ),
            Setting(
                "tickTime",
                2000,
                TIME,
                ("tick_time", "heartbeat_interval"),
                "In ms; 2000 in the sample configuration. Sessions expire at ticks, and the leader pings its "
                "followers twice a tick.",
            ),
            Setting(
                "syncLimit",
                5,
                durations.whole("ticks", 1),
                ("election_timeout",),
                "In ticks: how long followers wait for a silent leader. They notice a crash at once.",
            ),
            Setting(
                "sessionTimeout",
                10_000,
                TIME,
                ("session_timeout",),
                "In ms; the client asks for it and has no default. The servers grant 2 to 20 ticks unless "
                "set otherwise.",
            ),
            Setting(
                "minSessionTimeout",
                -1,
                _read_session_bound,
                ("min_session_timeout",),
                "In ms; -1 means 2 ticks.",
            ),
            Setting(
                "maxSessionTimeout",
                -1,
                _read_session_bound,
                ("max_session_timeout",),
                "In ms; -1 means 20 ticks.",
            ),
        ),
        (
            Omission(
                "The log is replicated by Raft with ZooKeeper's timeouts, not by Zab.",
                fault("one_way", "partial", "bridge", "majority_ring", "flapping", "clog"),
            ),
            Omission(
                "The time in which servers synchronize after an election, unless you set sync_time. Count "
                "the time in which a server starts and loads its data as part of its crash.",
                result("elections") & ~given("sync_time"),
            ),
            Omission(
                "initLimit: ZooKeeper elects again if its servers take more ticks than that to synchronize.",
                given("sync_time") > given("tick_time") * INIT_LIMIT,
                settings=("initLimit",),
            ),
            Omission(
                "A leader without a quorum steps down after 1 to 2 times syncLimit; ZooKeeper's "
                "does after 1.",
                CUT_OFF & result("elections"),
            ),
            Omission(
                "Observers, local sessions, persistent watches, and the limits on connections and requests.",
                given("clients") > given("nodes") * OUTSTANDING,
                settings=("peerType", "localSessionsEnabled", "maxClientCnxns", "globalOutstandingLimit"),
            ),
            Omission(
                "Clients other than the Java client 3.9.3 ping and reconnect at other times.",
                result("client_partitions"),
            ),
            Omission(
                "The time to process a request. Set delay, fsync and notify_time for your machines.",
                result("throughput") > BUSY_RATE,
            ),
        ),
    ),
)

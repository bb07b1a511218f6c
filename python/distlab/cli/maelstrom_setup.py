"""The cluster that the flags of `distlab maelstrom` describe, with the defaults of Maelstrom and Jepsen.

Sources: Maelstrom's core.clj, client.clj and net.clj, and Jepsen's cli.clj and nemesis/combined.clj.
"""

from __future__ import annotations

import math
import random
from argparse import Namespace
from typing import Any

from distlab._base.checks import short, warn
from distlab._histories.elle_levels import BOUNDED
from distlab._histories.isolation_names import level_name
from distlab._inputs.model import hosted
from distlab._inputs.network import fault
from distlab._inputs.recipe import value_of
from distlab._nodes.cluster import Cluster, workloads
from distlab._nodes.program import Program
from distlab.cli.terminal import Mistake, _near

NEMESES = {"partition": ("partition_rate", "partition"), "kill": ("crash_rate", "restart"),
           "pause": ("pause_rate", "pause")}  # fmt: skip
DELAYS = {
    "constant": "constant({0}ms)",
    "uniform": "uniform(0ms, {1}ms)",
    "exponential": "exponential({0}ms)",
}
OPTIONS = ("topology", "key_count", "max_txn_length", "max_writes_per_key", "consistency_models")
NO_FINAL_READS = ("echo", "unique-ids", "lin-kv", "txn-list-append", "txn-rw-register")
NODES = 5
WRITES_PER_KEY = 16
RECOVERY = 10.0  # seconds
TIMEOUTS_PER_RUN = 8  # with --nemesis kill, at least so many timeouts of a client fit into the time limit
CLIENT_TIMEOUT = 5.0  # seconds
NEMESIS_INTERVAL = 10.0  # seconds
MEMBERS_MAX = 62  # nodes that a row of a fault plan can name
PARTITIONS_MAX = 5000  # partitions in one fault plan


class MaelstromCluster(Cluster):
    """A cluster whose clients behave like Maelstrom's (hosted_clients.c)."""

    _as_maelstrom = True


def node_count(args: Namespace) -> int:
    """The number of nodes, from --node-count, or else from the names in --nodes and --node."""
    names = [name.strip() for text in args.nodes or () for name in text.split(",")]
    if not all(names) or any(name.isdecimal() for name in names):
        raise Mistake("--nodes takes names such as n1,n2,n3; for a number of nodes, use --node-count")
    count: int = (len(names) or NODES) if args.node_count is None else args.node_count
    max_nodes = int(hosted().field("nodes").max)
    if not 1 <= count <= max_nodes:
        raise Mistake(f"--node-count must be from 1 to {max_nodes}, not {count}")
    return count


def cluster_of(args: Namespace, program: Program, seed: int) -> Cluster:
    """The cluster of one test. name=value pairs override the flags."""
    if not 0 < args.time_limit < math.inf:
        raise Mistake(f"--time-limit must be more than 0 seconds, not {args.time_limit:g}")
    pairs = _parse_pairs(args)
    settings = (
        {"duration": args.time_limit, "heal_time": 0}
        | _delay_settings(args)
        | _fault_settings(args, pairs, seed)
    )
    if args.rate != 0 or pairs.keys() & {"client_rate", "client_pace"}:
        settings |= {"workload": args.workload} | _client_settings(args) | _workload_options(args)
    if "client_rate" in pairs:
        del settings["client_pace"]
    return MaelstromCluster([program] * args.node_count, **settings | pairs)


def _client_settings(args: Namespace) -> dict[str, Any]:
    # In Maelstrom, lin-kv needs two clients per node ("2n").
    concurrency = args.concurrency or ("2n" if args.workload == "lin-kv" else "1n")
    count = concurrency.removesuffix("n")
    if not count.isdecimal() or int(count) == 0:
        raise Mistake(f"--concurrency must be a number such as 10, or 2n, not {short(concurrency)}")
    timeout = max(10 * args.latency / 1000, 1) if args.workload == "lin-kv" else CLIENT_TIMEOUT
    if "kill" in map(str.strip, (args.nemesis or "").split(",")):
        # A client whose request has met a dead node must ask again before the run is over.
        timeout = min(timeout, max(10 * args.latency / 1000, args.time_limit / TIMEOUTS_PER_RUN))
    return {
        "clients": int(count) * (args.node_count if count != concurrency else 1),
        "client_pace": args.rate,
        "op_timeout": timeout,
        # The final reads happen halfway through the healing time, after RECOVERY seconds.
        "heal_time": 0 if args.workload in NO_FINAL_READS else 2 * RECOVERY,
    }


def _delay_settings(args: Namespace) -> dict[str, Any]:
    """Return the message delay for --latency, or no setting if the latency is 0.

    Even with a latency of 0, Maelstrom's messages spend time in pipes and threads, so requests can overlap.
    The cluster's default delay models that time.
    """
    if not 0 <= args.latency < math.inf:
        raise Mistake(f"--latency must be 0 or more milliseconds, not {args.latency:g}")
    if args.latency > 0:
        return {"delay": DELAYS[args.latency_dist or "constant"].format(args.latency, 2 * args.latency)}
    if args.latency_dist is not None:
        warn("--latency-dist has no effect without --latency")
    return {}


def _workload_options(args: Namespace) -> dict[str, Any]:
    options = workloads()[args.workload]
    settings: dict[str, Any] = (
        {"max_writes_per_key": WRITES_PER_KEY} if "max_writes_per_key" in options else {}
    )
    for name in OPTIONS:
        if getattr(args, name) is None:
            continue
        if name in options:
            settings[name] = getattr(args, name)
        else:
            warn(f"--{name.replace('_', '-')} has no effect on the workload {args.workload}")
    if "consistency_models" in settings:
        settings["consistency_models"] = list(map(_level_of_workload, levels_asked(args)))
    return settings


def levels_asked(args: Namespace) -> list[str]:
    """Return the isolation levels of --consistency-models, or none if the workload has no such option."""
    names = args.consistency_models if "consistency_models" in workloads()[args.workload] else None
    return [level_name(name, BOUNDED) for name in names or ()]


def _level_of_workload(level: str) -> str:
    """Return the level that the workload checks: `level` itself, or a weaker one if the core lacks it."""
    weaker = BOUNDED[level].weaker if level in BOUNDED else level
    if weaker is None:
        raise Mistake(f"--consistency-models takes levels of transactions, but {level} is for single objects")
    return weaker


def _option_value(text: str) -> int | float | str:
    """The value of an option of the workload: a number if the text is one."""
    if text.isdecimal():
        return int(text)
    return float(text) if text.replace(".", "", 1).isdecimal() else text


def _parse_pairs(args: Namespace) -> dict[str, Any]:
    settings: dict[str, Any] = {}
    known, options = [name for name in hosted().fields.names if name != "nodes"], workloads()[args.workload]
    for pair in args.pairs:
        name, equals, text = pair.partition("=")
        name = name.replace("-", "_")
        if not equals:
            raise Mistake(f"expected name=value, got {short(pair)}; arguments of the program go after --")
        if name not in (*known, *options):
            raise Mistake(f"maelstrom has no parameter {short(name)}{_near(name, [*known, *options])}")
        settings[name] = _option_value(text) if name in options else value_of(hosted(), name, text)
    return settings


def _fault_settings(args: Namespace, pairs: dict[str, Any], seed: int) -> dict[str, Any]:
    """Return settings for the faults of --nemesis, which start or end every --nemesis-interval on average."""
    if args.nemesis is None:
        if args.nemesis_interval is not None:
            warn("--nemesis-interval has no effect without --nemesis")
        return {}
    if args.nemesis_interval is not None and not 0 < args.nemesis_interval < math.inf:
        raise Mistake(f"--nemesis-interval must be more than 0 seconds, not {args.nemesis_interval:g}")
    settings: dict[str, Any] = {}
    for name in map(str.strip, args.nemesis.split(",")):
        if name not in NEMESES:
            raise Mistake(f"--nemesis must be one or more of {','.join(NEMESES)}, not {short(name)}")
        rate, lasts = NEMESES[name]
        if name == "partition" and args.node_count == 1:
            warn("--nemesis partition has no effect on a single node")
        elif name == "partition" and not pairs.keys() & {"faults", "duration", rate, lasts}:
            interval = args.nemesis_interval or NEMESIS_INTERVAL
            settings["faults"] = partitions(args.node_count, args.time_limit, interval, seed)
        else:
            interval = args.nemesis_interval or min(NEMESIS_INTERVAL, args.time_limit / 4)
            # The partition rate is for the whole cluster, but crash and pause rates are per node.
            node_count_for_rate = 1 if name == "partition" else args.node_count
            settings |= {rate: 1 / interval / node_count_for_rate, lasts: f"exponential({interval}s)"}
    return settings


def partitions(nodes: int, limit: float, interval: float, seed: int) -> list[dict[str, Any]]:
    """Return fault rows that imitate Jepsen's partitions until the time `limit`.

    The first begins at once. Each partition, and each gap between two, lasts from 0 to 2 * interval. A
    partition cuts off one node, less than a third of the nodes or a minority, or forms a ring of majorities.
    Kinds that would cut off nothing in so small a cluster are left out.
    """
    if limit / interval > PARTITIONS_MAX:
        raise Mistake(f"--nemesis-interval must be at least {limit / PARTITIONS_MAX:g} s for this time limit")
    rng = random.Random(seed)
    rows = []
    at = 0.0
    sizes: list[int | None] = [size for size in (1, (nodes - 1) // 3, nodes // 2) if size > 0]
    while at < limit:
        size, lasts = rng.choice(sizes + ([None] if nodes > 2 else [])), rng.uniform(0, 2 * interval)
        members = sorted(rng.sample(range(nodes), size)) if size and nodes <= MEMBERS_MAX else None
        rows.append(fault("partition" if size else "majority_ring", at=at, lasts=lasts, members=members))
        at += lasts + rng.uniform(0, 2 * interval)
    return rows

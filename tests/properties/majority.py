"""Availability: random settings that guarantee it, under lasting faults that spare a majority."""

from __future__ import annotations

import itertools
import random
import warnings
from collections.abc import Callable
from typing import Any, NamedTuple

import checks
import plans
from draw import Setting, draw, is_drawn

import distlab as dl
from exact_rows import exact_rows

SETTLED = 12  # timeouts after which measurements begin; the last fault begins after 4


class Cluster(NamedTuple):
    """How the parameters of a model say what this test has to know."""

    size: Callable[[int], Setting]  # so many servers
    timeout: str  # after which a server stands for election
    writes: Callable[[float], Setting]  # so many writes a second, and no reads


CLUSTERS = {
    "consensus.raft": Cluster(
        lambda n: {"nodes": n, "outsiders": 0, "stop_at_leader": False, "leader_crash": None},
        "election_timeout",
        lambda rate: {"client_pace": rate, "read_fraction": 0, "clients": 10},
    ),
    "replication.leader_follower_store": Cluster(
        lambda n: {"followers": n - 1, "witnesses": 0, "beside_servers": False},
        "failover_timeout",
        lambda rate: {"write_rate": rate, "reads": 0, "read_rate": 0, "profile": "steady"},
    ),
}


def _faults(servers: int, timeout: float, rng: random.Random) -> str:
    """Mostly the first server, which may lead, is outside the majority. Anything may fail at the start."""
    majority = rng.sample(range(rng.random() < 0.8, servers), servers // 2 + 1)
    rows: list[dict[str, Any]] = []
    for node in (k for k in range(servers) if k not in majority):
        at = f"{rng.choice((2, 2, rng.uniform(2, 4))) * timeout:.3g}"
        if rng.random() < 0.2:
            rows.append({"kind": rng.choice(("crash", "pause", "isolate")), "node": node, "at": at})
            continue
        others = [k for k in range(servers) if k != node]
        unreached, unheard = (rng.sample(others, rng.randint(0, servers - 1)) for _ in range(2))
        if rng.random() < 0.6:  # it keeps one member of the majority, which is the hardest case
            kept = rng.choice(majority)
            unreached, unheard = ([k for k in some if k != kept] for some in (others, unheard))
        links = itertools.chain(((node, k) for k in unreached), ((k, node) for k in unheard))
        kind = rng.choice(("one_way", "one_way", "one_way", "clog", "partial"))
        rows += [{"kind": kind, "node": a, "peer": b, "at": at} for a, b in links]
    if not rows or rng.random() < 0.3:
        when = {"at": f"{rng.uniform(0, 3) * timeout:.3g}", "lasts": f"{rng.uniform(0.1, 2) * timeout:.3g}"}
        rows.append(
            {"kind": rng.choice(("crash", "pause", "isolate")), "node": rng.randrange(servers)} | when
        )
    return plans.text(rows)


def setting(model: dl.Model, seed: int, index: int) -> Setting:
    """Setting number `index`: up to three random parameters that keep the guarantee, and such faults."""
    rng = random.Random(f"{seed} majority {model.name} {index}")
    cluster = CLUSTERS[model.name]
    fields = [field for field in model.fields if is_drawn(field) and field.group != "Faults"]
    while True:
        own = {field.name: draw(field, rng) for field in rng.sample(fields, rng.randint(0, 3))}
        full = {field.name: field.default for field in model.fields} | own
        servers, timeout = rng.randint(3, 7), full[cluster.timeout]
        begin = SETTLED * timeout + servers * (
            full["op_timeout"] or 0
        )  # a client may try each server in vain
        end = begin + max(4 * timeout, 0.03 * begin)  # at least 29 writes are expected in between
        own |= cluster.size(servers) | cluster.writes(round(min(20 / timeout, 1000 / end), 2))
        own |= {"warmup": round(begin, 3), "duration": round(end, 3), "heal_time": 0}
        own["faults"] = _faults(servers, timeout, rng)
        if "availability" in checks.guaranteed(model, own):
            return own


@exact_rows()
def examine(model: dl.Model, setting: Setting, seed: int) -> checks.Findings:
    """The invariants hold, and writes complete once the election has had its time."""
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
        run = dl.run(model, seed=seed, budget={"steps": checks.STEPS_MAX}, **setting)
    found = dict(checks.violated(model, checks.values_of(run), setting))
    if not run.violations and run.throughput == 0:
        found["availability"] = "no write completes, although a majority of the servers is connected"
    return found

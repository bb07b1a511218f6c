"""The walk over all parameters: each changes a result where it applies, and none where it does not.

    python tests/properties/conditions.py [--random 4] [--seed 1] [--only NAME] [MODEL ...]

It reports three kinds of faults:

- silent: at the defaults the parameter applies, but moving it over its typical range changes nothing;
- no witness: no setting was found in which it changes a result;
- applies after all: it changes a result although its condition says that it does not apply.

The walk sets the switches that a condition names by itself. What else a parameter needs to show its effect,
such as overload, is in tests/models/FAMILY/NAME/conditions.toml:

    quick = { duration = 2 }        # shortens all runs but those at the defaults
    [[setting]]                     # any number of these: arguments of dl.run, also keep; "none" is None
    arrival_rate = 500
    [values]                        # values to try before those of the typical range; tables need them
    classes = ["share=0.5, service=1ms; share=0.5"]
    [seeds]                         # for what changes only some runs at the defaults: the seed of one
    ordering = 2
"""

from __future__ import annotations

import argparse
import random
import re
import sys
import time
import tomllib
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
from draw import FAULT_PLANS, Field, Setting, between, combination, draw, is_drawn, is_numeric

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve
from distlab._outputs.block import parse_keep

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))

from exact_rows import exact_rows

MODELS = Path(__file__).resolve().parents[1] / "models"
BUDGET = {"steps": 30_000_000}
NEVER = "never the case in this model"  # the words for a condition "never: ..."
SEARCH = "schedules are searched instead of simulated"  # and for the condition "search"
DRAWS, SWITCHED = 150, 4  # tries to meet a condition from one setting, and how many of those that do are run
# Parameters that apply at the defaults without moving a metric there, and for which no condition can tell.
SILENT = {
    # Whether these act depends on the design. A healthy Raft under a light load does not notice them.
    *(("lab.testbed", name) for name in ("fsync_bytes", "keys", "zipf", "timeout")),
    ("consensus.paxos", "backoff"),  # nobody starts a higher ballot while the first leader is healthy
    ("consensus.paxos", "keys"),  # one log orders the operations of all keys alike
    ("consensus.raft", "group_commit"),  # a server gathers its own entries, so fsyncs seldom wait for a disk
    ("consensus.raft", "log_backtrack"),  # within one term, both ways go back to the same entry
    ("lab.incident_drill", "noise"),  # it changes the telemetry, but the default triage is right at any noise
    ("links.gossip_membership", "warmup"),  # healthy members send messages at a constant rate
    ("links.rpc_ambiguity", "retries"),  # no call fails unless something is lost, slow or down
    ("messaging.queue", "ack"),  # no delivery fails unless something is lost, slow or down
    ("messaging.queue", "dispatch"),  # with a prefetch of 1 and no delay, both serve an idle consumer at once
    ("queueing.network", "discipline"),  # it decides whether there is an exact solution, but not its means
    ("replication.leaderless_quorum_kv", "sync_interval"),  # few writes of a key lie within the clocks' error
    ("replication.multi_leader_store", "load"),  # no client waits, so an open load equals a closed one
    ("replication.multi_region", "keys"),  # each region has the same share of any number of keys
    ("services.container_pod", "quota_burst"),  # it can act in the run without proxies, which has no metrics
    ("services.graph", "autoscaler"),  # one replica is enough for the default load
    ("transactions.saga", "recovery_limit"),  # it ends only runs that would otherwise go on and on
}
# Limits and timers that exist in every run. The default run is healthy and lightly loaded, and stays below
# their typical values. Like the parameters above, they still need a witness.
NOT_REACHED = {
    "consensus.lease_lock": "lease",
    "consensus.paxos": "fsync_bytes heal_time",
    "consensus.raft": "fsync_bytes op_timeout retry_timeout pipeline pipeline_bytes uncommitted_bytes",
    "messaging.partitioned_log": "max_in_flight",
    "messaging.queue": "retention max_deliveries",
    "observability.log_pipeline": "agent_buffer log_source rotate_size rotate_wait",
    "replication.leader_follower_store": "fsync_bytes heal_time",
    "replication.leaderless_quorum_kv": "fsync_bytes failure_timeout heal_time",
    "replication.multi_region": "op_timeout",
    "transactions.engine": "deadlock_timeout",
}
SILENT |= {(model, name) for model, names in NOT_REACHED.items() for name in names.split()}
# Parameters that choose between two ways to compute the same results. They must change nothing.
EQUIVALENT = {("queueing.station", "method")}
# Planted bugs have their own tests. So has the parameter that Python sets from `keep`, and only from there.
NOT_WALKED = ("bug", "system_bug", "component_tables")
NEEDS_NODES_IN_PYTHON = ("lab.testbed", "store")  # test_testbed_nodes_over_store.py tests it
# Witnesses for the decisions that have only one built-in choice in some models.
POLICIES = {"retry": dl.policies.retry.Backoff(max_attempts=2), "admission": dl.policies.admission.CoDel}


def call(model: dl.Model, setting: Setting) -> str:
    return f'dl.run("{model.name}"{"".join(f", {k}={v!r}" for k, v in setting.items())})'


def hints_of(name: str) -> dict[str, Any]:
    """The conditions.toml of a model; empty if it has none."""
    path = MODELS.joinpath(*name.split("."), "conditions.toml")
    return tomllib.loads(path.read_text(encoding="utf-8")) if path.exists() else {}


class Walk:
    def __init__(self, model: dl.Model, seed: int) -> None:
        hints = hints_of(model.name)
        self.model, self.seed, self.quick = model, seed, hints.get("quick", {})
        self.settings = [self.quick | setting for setting in hints.get("setting", [])]
        self.values: dict[str, list[Any]] = hints.get("values", {})
        self.seeds: dict[str, int] = hints.get("seeds", {})
        self.runs: dict[str, tuple[bytes, np.ndarray] | None] = {}
        self.witnesses: list[Setting] = []

    def run(self, setting: Setting) -> tuple[bytes, np.ndarray] | None:
        """The bytes of the results, and the metrics; None if the setting is refused."""
        key = repr(sorted(setting.items()))
        if key not in self.runs:
            try:
                run = dl.run(self.model, budget=BUDGET, **setting)
                results = b"".join(part.tobytes() for part in (run.array, *run.tables.values()))
                self.runs[key] = results, run.data.metrics.reshape(1)
            except (ValueError, dl.UnknownNameError, dl.BudgetError):
                self.runs[key] = None
        return self.runs[key]

    def unused(
        self, setting: Setting, names: list[str], metrics: np.ndarray | None = None
    ) -> list[str] | None:
        """Those of the parameters that do not apply; None if the setting is refused."""
        params = {name: value for name, value in setting.items() if name not in ("keep", "seed")}
        try:
            plan = resolve(self.model, params)
        except (ValueError, dl.UnknownNameError):
            return None
        kept = list(parse_keep(self.model, setting.get("keep")))
        found = _core.inapplicable(
            self.model.name, plan.rows.reshape(1), plan.pool, tuple(names), kept, metrics
        )
        return [name for name, *_ in found]

    def applies(self, setting: Setting, name: str) -> bool:
        ran = self.run(setting)
        return ran is not None and not self.unused(setting, [name], ran[1])

    def moves(self, field: Field) -> list[Any]:
        """Values from one end of the typical range to the other."""
        if is_numeric(field):
            return list(dict.fromkeys(between(field, share) for share in (0.0, 1.0, 0.5)))
        if field["type"] == "bool":
            return [False, True]
        return list(FAULT_PLANS if field["name"] == "faults" else field["choices"] or ())

    def all_moves(self, field: Field) -> list[Any]:
        return [
            *self.values.get(field["name"], ()),
            *self.moves(field),
            *([None] if field["optional"] else []),
        ]

    def changes(self, setting: Setting, name: str, values: list[Any]) -> Setting | None:
        """The first of these changes to a setting that changes its results."""
        before = self.run(setting)
        for value in values if before is not None else ():
            after = self.run(setting | {name: value})
            if after is not None and after[0] != before[0]:
                return setting | {name: value}
        return None

    def is_silent(self, field: Field) -> bool:
        """Of a parameter without effect at the defaults: is some value accepted, and none with a warning?"""
        moved = [{field["name"]: value} for value in self.moves(field) if value != field["default"]]
        accepted = [setting for setting in moved if self.run(setting) is not None]
        for setting in accepted:
            plan = resolve(self.model, setting)
            records = _core.warnings(self.model.name, plan.rows.reshape(1), plan.pool)
            warned = any(code != "guarantee" for code, *_ in records)
            if warned or not self.applies(setting, field["name"]):
                return False
        return bool(accepted)

    def switches(self, field: Field) -> dict[str, list[Any]]:
        """The values to try for each parameter that the condition names."""
        text = field["applies"] or ""
        words = dict.fromkeys(re.findall(r"\w+", re.sub(r"the measured \w+", "", text)))
        found = {word: self.all_moves(self.model.field(word)) for word in words if word in self.model.fields}
        if "faults" in found:
            kinds = next(c for c in self.model.field("faults").table.columns if c.name == "kind").choices
            found["faults"] += [
                f"kind={kind}, target=random, rate=1, duration=0.5s" for kind in kinds if kind in words
            ]
        if "keep" in words:
            found["keep"] = [word for word in words if word in self.model.outputs]
        return {name: values for name, values in found.items() if values and name != field["name"]}

    def switched(self, base: Setting, field: Field) -> Iterator[Setting]:
        """Settings near this one in which the parameter can apply, the nearest first."""
        rng, switches = random.Random(field["name"]), self.switches(field)
        found: list[Setting] = []
        for attempt in range(DRAWS if switches else 1):
            chosen = rng.sample(sorted(switches), min(len(switches), (attempt + 14) // 15))
            setting = base | {name: rng.choice(switches[name]) for name in chosen}
            if setting not in found and self.unused(setting, [field["name"]]) == []:
                found.append(setting)
                yield setting
            if len(found) == SWITCHED:
                return

    def witness(self, field: Field) -> Setting | None:
        """A setting in which the parameter changes a result. The nearest one to each hint is tried first."""
        name, values = field["name"], self.all_moves(field)
        if field["decision"] in POLICIES:
            values.append(POLICIES[field["decision"]])
        searches = [self.switched(base, field) for base in [*self.settings, self.quick]]
        for _ in range(SWITCHED):
            for setting in (
                setting for search in searches for setting in [next(search, None)] if setting is not None
            ):
                if not self.applies(setting, name) and not field["applies_by_result"]:
                    continue
                if changed := self.changes(setting, name, values):
                    return changed
        return None

    def effect(self, field: Field) -> Iterator[str]:
        name = field["name"]
        defaults = {"seed": self.seeds[name]} if name in self.seeds else {}
        changed = self.changes(defaults, name, self.moves(field))
        if (self.model.name, name) in EQUIVALENT:
            if changed is not None:
                yield f"not equivalent: {name}: {call(self.model, changed)}"
            return
        if changed is not None:
            if not self.applies(defaults, name) and not self.applies(changed, name):
                yield f"applies after all: {name}: {call(self.model, changed)}"
            return
        if field["type"] != "table" and (self.model.name, name) not in SILENT and self.is_silent(field):
            yield f"silent: {name} (applies if {field['applies'] or 'anything'})"
        elif NEVER in (field["applies"] or "") or field["applies"] == SEARCH:
            return  # no_effect checks this claim
        elif (changed := self.witness(field)) is None:
            yield f"no witness: {name} (applies if {field['applies'] or 'anything'})"
        else:
            self.witnesses.append(changed)

    def harmless(self, base: Setting, kept: Setting, more: Setting, metrics: np.ndarray) -> Setting:
        """`kept` with those further changes that are accepted and leave all of them without effect."""
        both = kept | more
        if not more or self.unused(base | both, list(both), metrics) == list(both):
            return both
        if len(more) == 1:
            return kept
        for half in halves(more):
            kept = self.harmless(base, kept, half, metrics)
        return kept

    def culprits(self, base: Setting, changes: Setting) -> Iterator[str]:
        before, after = self.run(base), self.run(base | changes)
        if before is None or after is None or after[0] == before[0]:
            return
        if len(changes) > 1:
            for half in halves(changes):
                yield from self.culprits(base, half)
        elif not self.applies(base | changes, name := next(iter(changes))):
            yield f"applies after all: {name}: {changes[name]!r} changes {call(self.model, base)}"

    def no_effect(self, base: Setting, names: list[str]) -> Iterator[str]:
        """Change all parameters that do not apply in a setting at once."""
        if (ran := self.run(base)) is None:
            return
        rng = random.Random(f"{self.seed} {base}")
        changes = {}
        for field in map(self.model.field, self.unused(base, names, ran[1]) or ()):
            if field.name in self.values and rng.random() < 0.5 + 0.5 * (not is_drawn(field)):
                changes[field.name] = rng.choice(self.values[field.name])
            elif is_drawn(field):
                changes[field.name] = draw(field, rng)
        yield from self.culprits(base, self.harmless(base, {}, changes, ran[1]))

    def faults(self, randoms: int, only: list[str], partly: bool) -> Iterator[str]:
        rng = random.Random(f"{self.seed} {self.model.name}")

        def taken(items: list, step: int) -> list:
            return items[len(items) % step :: step] if partly else items

        fields = [f for f in self.model.fields if f.name not in NOT_WALKED]
        fields = [f for f in fields if (self.model.name, f.name) != NEEDS_NODES_IN_PYTHON]
        fields = [f for f in fields if not only or f.name in only]
        yield from (f"refused: {call(self.model, s)}" for s in self.settings if self.unused(s, []) is None)
        for field in taken(fields, 12):
            yield from self.effect(field)
        drawn = [combination(self.model, self.seed, k) for k in range(randoms)]
        starts = [self.quick, *self.settings]
        bases = [{}, *taken(self.settings, 4), *self.witnesses]
        bases += [rng.choice(starts) | setting for setting in drawn]
        names = [field.name for field in fields if field.applies]
        for base in bases if names else ():
            yield from self.no_effect(base, names)


def halves(setting: Setting) -> tuple[Setting, Setting]:
    items = list(setting.items())
    return dict(items[: len(items) // 2]), dict(items[len(items) // 2 :])


def faults(
    model: dl.Model, seed: int, randoms: int, only: list[str] | None = None, partly: bool = False
) -> list[str]:
    """The faults of one model, with one line for each parameter and kind. `partly` tries a twelfth."""
    found: dict[tuple[str, ...], str] = {}
    with warnings.catch_warnings(action="ignore"), exact_rows():
        for line in Walk(model, seed).faults(randoms, only or [], partly):
            found.setdefault(tuple(line.split(": ")[:2]), line)
    return list(found.values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--random", type=int, default=20, help="random settings of each model")
    parser.add_argument(
        "--only", action="append", metavar="NAME", help="only this parameter; can be repeated"
    )
    parser.add_argument("models", nargs="*", metavar="MODEL", help="default: all")
    args = parser.parse_args()
    total = 0
    for model in [dl.models()[name] for name in args.models] or dl.models():
        start = time.process_time()
        found = faults(model, args.seed, args.random, args.only)
        total += len(found)
        head = f"{model.name}: {len(found)} faults in {len(model.fields)} parameters"
        print(f"{head}, {time.process_time() - start:.1f} s", *found, sep="\n  ", flush=True)
    return int(total > 0)


if __name__ == "__main__":
    sys.exit(main())

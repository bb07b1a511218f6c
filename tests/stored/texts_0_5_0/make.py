"""Records the texts of release 0.5.0 that leave out defaults, and what it made of them.

    PYTHON_OF_THAT_RELEASE tests/stored/texts_0_5_0/make.py

It needs a C compiler and pkg-config. The tests import its functions, to describe today's results alike.
"""

from __future__ import annotations

import json
import lzma
import math
import os
import re
import subprocess
import tempfile
import warnings
from pathlib import Path
from typing import Any

import distlab as dl
from distlab import _core
from distlab._inputs import params, recipe
from distlab._live import playground

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FILE = HERE / "recorded.json.xz"

SHORT = {"jobs": 300, "keys": 2000, "duration": 3, "heal_time": 1, "warmup": 0, "calls": 200, "ops": 100}
CRASH = "kind=crash, node=0, at=0.3s, lasts=0.5s"
GRAPH = {"jobs": 200, "arrival_rate": 50}
BED = {"duration": 1, "warmup": 0.5, "arrival_rate": 200}
STORES = (
    "consensus.raft",
    "consensus.paxos",
    "replication.leader_follower_store",
    "replication.leaderless_quorum_kv",
)
COMPONENTS = (*STORES, "caching.tier", "messaging.queue", "messaging.partitioned_log")
CALLS: list[tuple[str, dict[str, Any]]] = [
    *(("services.graph", GRAPH | {"topology": f"name=a, calls=db; name=db, model={m}"}) for m in COMPONENTS),
    *(("lab.testbed", BED | {"model": store, "faults": CRASH}) for store in STORES),
    ("lab.testbed", BED | {"model": "consensus.raft(batch=2, read_mode=lease)", "nodes": 5}),
    ("services.graph", GRAPH | {"topology": "name=a, calls=db; name=db, model=consensus.raft(nodes=3)"}),
    ("services.graph", GRAPH | {"workers": 4, "arrival_rate": 3, "service": "exponential(1s)"}),
    ("services.graph", GRAPH | {"topology": "name=a, calls=b; name=b, error_probability=0.2"}),
    ("services.graph", GRAPH | {"topology": "name=a, replicas=3", "faults": CRASH}),
    ("services.graph", GRAPH | {"rate_limit": 20}),  # this setting has no effect
    ("queueing.fanout_latency", {"jobs": 200, "hedge_after": "5ms"}),
    ("queueing.station", {"jobs": 300, "clients": 5, "classes": "share=1; service=2ms"}),
    ("observability.trace_pipeline", {"duration": 1, "topology": "name=a, calls=b; name=b, service=0.8s"}),
    ("consensus.raft", {"duration": 2, "warmup": 0, "heal_time": 1, "client_rate": 300, "faults": CRASH}),
    ("lab.fault_campaign", {"subject": "services.graph(jobs=100, service=0.5s)", "fault": "arrival_rate*=2"}),
    ("links.rpc_ambiguity", {"calls": 4, "request_loss": 0.3, "retries": 1, "record": True}),
]
SEARCHES = [
    ("consensus.raft", {"bug": "vote_not_persisted", "scope": {"crashes": 1}}),
    ("consensus.paxos", {"bug": "adopt_own_value"}),
    ("replication.leader_follower_store", {"bug": "ack_before_ship"}),
    ("replication.leaderless_quorum_kv", {"bug": "repair_with_older"}),
    ("transactions.atomic_commit", {"bug": "prepare_not_forced"}),
]
SWARMS = [
    ("consensus.raft", {"bug": "vote_not_persisted"}),
    ("consensus.raft", {"bug": "skip_log_up_to_date_check"}),
    ("consensus.paxos", {"bug": "adopt_own_value"}),
    ("consensus.lease_lock", {"bug": "release_without_owner_check"}),
    ("consensus.coordination_service", {"bug": "ephemeral_outlives_session"}),
    ("replication.causal_store", {"bug": "dependency_dropped_on_read"}),
    ("replication.leader_follower_store", {"bug": "no_fencing"}),
    ("replication.leaderless_quorum_kv", {"bug": "no_write_back", "write_back": True}),
    ("replication.multi_leader_store", {"bug": "origin_not_filtered"}),
    ("replication.multi_region", {"bug": "failover_without_fencing"}),
    ("transactions.atomic_commit", {"bug": "prepare_not_forced"}),
]
TASK = {
    "text": "Serve them in time.",
    "goals": [{"column": "latency_p99", "sign": "<=", "limit": 0.2}],
    "free": [{"name": "workers", "low": 1, "high": 8}],
}
SCENE_LINKS = [
    "#v=1&clicks=crash+2+1.2,cut+0+1+1.5&window=0,2",
    "#v=1&.Election+timeout=150+ms",  # of a card
    "#v=1&clicks=crash+db:2+1.2&open=db",
]
SCENE = {
    "window": [1, 3],
    "open": "",
    "design": {"harms": {"crash": "", "cut": ""}},
    "controls": [{"name": "Election timeout", "options": [["150 ms", {}]]}],
    "components": [{"name": "db", "design": {"harms": {"crash": ""}}}],
}


class Counter(dl.Node):
    """Announces each number before it has written it."""

    def on_start(self):
        self.number, self.heard = 0, []
        self.persist("number")
        self.set_timer("next", 0.1)

    def on_timer(self, name):
        self.number += 1
        self.send(self.peers[0], "number", number=self.number)
        self.persist("number")
        self.set_timer("next", 0.1)

    def on_number(self, message):
        assert message["number"] not in self.heard
        self.heard.append(message["number"])


def write_default(field: Any) -> str:
    """The default of a parameter or column as text that a command reads."""
    value = field.default
    if value is None or isinstance(value, str):
        return "none" if value is None else value
    if field.type == "flags":
        return "|".join(name for name in field.choices if name in value) or "none"
    return str(value).lower().removesuffix(".0")


def list_defaults(model: dl.Model) -> dict[str, str]:
    """The defaults of the parameters, and of the cells as "table.column". A blank cell has the text ""."""
    defaults = {}
    for field in model.fields:
        defaults[field.name] = write_default(field)
        for column in field.table.columns if field.type == "table" else ():
            is_blank = params.is_blank(column, field.table.empty[column.name])
            defaults[f"{field.name}.{column.name}"] = "" if is_blank else write_default(column)
    return defaults


def describe_run(run: dl.Run) -> dict[str, Any]:
    """The fingerprint, and the first metrics that have a value."""
    values = {name: float(run[name]) for name in run.model.columns.names if name != "peak_memory"}
    metrics = [(name, value) for name, value in values.items() if math.isfinite(value) and value]
    return {"fingerprint": run.fingerprint, "metrics": dict(metrics[:6])}


def describe_replay(replay: Any) -> dict[str, Any]:
    varied = [caveat for caveat in replay.caveats if caveat.startswith("For this run")]
    return {"broken": replay.broken, "steps": len(replay.steps), "last": replay.steps[-1], "varied": varied}


def record_line(run: dl.Run) -> dict[str, Any]:
    model, row, pool = run.model, run.data.rows.reshape(()), run.data.pool
    whole_row = recipe.list_texts(model, row, pool, model.fields.names)
    return {"line": run.recipe, "row": whole_row} | describe_run(run)


def record_link(run: dl.Run) -> dict[str, Any]:
    settings = recipe.settings_of(run.model, run.data.rows.reshape(()), run.data.pool)
    link = playground.link(run.model.name, settings, view="numbers", reps=1, seed=1)
    return {"link": link} | describe_run(run)


def make_runs() -> list[dl.Run]:
    calls = []
    for model in dl.models():
        sizes = [model.fields[name] for name in SHORT.keys() - model._stored_words if name in model.fields]
        short = {field.name: min(SHORT[field.name], field.default or math.inf) for field in sizes}
        calls.append((model.name, short))
    samples = dl.empirical([k / 4000 for k in range(1, 101)])
    measured = ("services.graph", GRAPH | {"timeout": None, "max_attempts": 1, "service": samples})
    return [dl.run(name, **given) for name, given in [*calls, *CALLS, measured]]


def record_schedules() -> list[dict[str, Any]]:
    records = []
    for target, keywords in SEARCHES:
        found = dl.search_schedules(target, bug=keywords["bug"], threads=1)
        records.append({"target": target, "keywords": keywords, "schedule": str(found.schedule)})
    for target, keywords in SWARMS:
        for seed, shrink in ((1, True), (2, False), (3, False)):
            found = dl.search_schedules(target, strategy="swarm", seed=seed, shrink=shrink, **keywords)
            if found.holds is False:
                records.append({"target": target, "keywords": keywords, "schedule": str(found.schedule)})
    for strategy, scope in (("swarm", {}), ("breadth_first", {"crashes": 1, "timeouts": 3})):
        found = dl.search_schedules(dl.Cluster([Counter] * 2), strategy=strategy, threads=1, **scope)
        records.append({"target": None, "keywords": scope, "schedule": str(found.schedule)})
    return [record | describe_replay(replay_schedule(record)) for record in records]


def replay_schedule(record: dict[str, Any]) -> Any:
    target = record["target"] or dl.Cluster([Counter] * 2)
    return dl.search_schedules(target, schedule=record["schedule"], **record["keywords"])


def build_c_test(folder: Path) -> Path:
    """Compile the example of an election, with a swarm in place of its random runs."""
    source = (ROOT / "examples/testing/test_election.c").read_text()
    source = source.replace('dlab_test_runs(&test, "runs=1000")', 'dlab_test_search(&test, "strategy=swarm")')
    (folder / "election.c").write_text(source)
    environment = os.environ | {"PKG_CONFIG_PATH": str(Path(dl.__file__).parent / "lib/pkgconfig")}
    flags = subprocess.check_output(
        ["pkg-config", "--cflags", "--libs", "distlab"], env=environment, text=True
    )
    subprocess.run(["cc", "election.c", *flags.split(), "-o", "election"], cwd=folder, check=True)
    return folder


def run_c_test(folder: Path, **environment: str) -> str:
    command = ["./election", "bug"]
    done = subprocess.run(
        command, cwd=folder, env=os.environ | environment, capture_output=True, text=True, check=False
    )
    return done.stdout


def list_steps(report: str) -> list[str]:
    return re.findall(r"^ *\d+  .*|^VIOLATION.*", report, re.MULTILINE)


def record_c_tests() -> list[dict[str, Any]]:
    with tempfile.TemporaryDirectory() as name:
        folder = build_c_test(Path(name))
        lines = re.findall(r"^DISTLAB_REPLAY='(.*?)'", run_c_test(folder), re.MULTILINE)
        return [
            {"line": line, "steps": list_steps(run_c_test(folder, DISTLAB_REPLAY=line))} for line in lines
        ]


def record_evidence() -> list[dict[str, Any]]:
    parts = {"shop": ["retry_storm", "replica_crash"], "orders": ["failover"]}
    return [
        dl.readiness_gate(ROOT / f"examples/gate/{part}.toml", only=lines, reps=2, threads=1).record()
        for part, lines in parts.items()
    ]


def main() -> None:
    assert _core.VERSION == "0.5.0"
    warnings.simplefilter("ignore")
    runs = make_runs()
    service = {"workers": 1, "service": "exponential(10ms)", "timeout": "200ms", "arrival_rate": 80}
    rare = dl.rare("services.graph", **service, level="queue_length", reaches=30, precision=0.9, threads=1)
    task_link = playground.link("services.graph", {"jobs": "200"}, task=json.dumps(TASK))
    recorded = {
        "defaults": {model.name: list_defaults(model) for model in dl.models()},
        "results_versions": {model.name: model.results_version for model in dl.models()},
        "lines": [record_line(run) for run in [*runs, rare.example]],
        "links": [record_link(run) for run in runs if run.choices is None],
        "task_link": task_link,
        "scene_links": SCENE_LINKS,
        "schedules": record_schedules(),
        "c_tests": record_c_tests(),
        "evidence": record_evidence(),
    }
    FILE.write_bytes(lzma.compress(json.dumps(recorded).encode()))


if __name__ == "__main__":
    main()

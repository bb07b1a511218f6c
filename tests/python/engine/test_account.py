"""A call warns of a fault, crash point or service that took part in none of its runs, and of nothing else."""

from __future__ import annotations

import json
import sqlite3
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import distlab as dl
from distlab import cli
from distlab._base import notices
from distlab._base.digest import sum_of
from distlab._outputs import account

WITH_PLANS = [model.name for model in dl.models() if "faults" in model.fields]
# What these models need before they take a plan.
NEEDS: dict[str, dict[str, Any]] = {
    "observability.trace_pipeline": {"topology": "name=web", "jobs": 2000},
    "queueing.fanout_latency": {"utilisation": 0.3},
    "queueing.network": {"method": "simulation"},
}
CRASH = "kind=crash, node=0, lasts=1ms"
RAFT = {"clients": 0, "duration": 2, "warmup": 0, "heal_time": 0}


def unreached(call: Callable[..., Any], *args: Any, **keywords: Any) -> list[str]:
    with warnings.catch_warnings(record=True, action="always") as caught:
        call(*args, **keywords)
    raised = [warning.message.notices for warning in caught]
    return [notices.sentences_of(records) for records in raised if records[0].kind == "unreached"]


@pytest.mark.parametrize("model", WITH_PLANS)
@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_every_model_names_a_late_row_and_no_other(model: str) -> None:
    plan = f"{CRASH}, at=1ms; {CRASH}, rate=1e-12; {CRASH}, at=9e6"
    (said,) = unreached(dl.run, model, faults=plan, **NEEDS.get(model, {}))
    assert said.startswith("row 2 of faults comes too late: it begins at 9e+06 s, but") and "more" not in said


@pytest.mark.parametrize(
    ("model", "how"),
    [
        ("clocks.logical", {"events": 200}),
        ("queueing.station", {"jobs": 200}),
        ("transactions.engine", {"transaction_count": 200}),
        ("consensus.binary", {}),
        ("links.reliable_channel", {}),
    ],
)
def test_a_row_is_named_only_if_it_changes_nothing(model: str, how: dict[str, Any]) -> None:
    with notices.recording(silent=True):
        runs = [dl.run(model, faults=f"{CRASH}, at={1e-3 * 2**k}", **how) for k in range(24)]
    named = [run for run in runs if any(notice.code == "unreached" for notice in run.warnings)]
    assert 0 < len(named) < len(runs) and named[0] is runs[-len(named)]
    assert {(run.fingerprint, run.array.tobytes()) for run in named} == {
        (runs[-1].fingerprint, runs[-1].array.tobytes())
    }


@pytest.mark.former_defaults
@pytest.mark.parametrize(
    ("how", "sentence"),
    [
        ({"nodes": 1, "faults": "kind=crash, node=follower, at=1s"}, "a single node has no follower"),
        ({"nodes": 1, "faults": "kind=crash, node=follower, rate=1e-9"}, "a single node has no follower"),
        ({"faults": "kind=crash, node=leader, at=0s"}, "there is no leader at 0 s"),
        ({"faults": "kind=partition, members=leader, at=0s"}, "there is no leader at 0 s"),
        ({"loss": 1, "faults": "kind=crash, node=leader, rate=50"}, "there is no leader whenever it is due"),
    ],
)
def test_a_role_that_nobody_has(how: dict[str, Any], sentence: str) -> None:
    assert unreached(dl.run, "consensus.raft", **RAFT, **how) == [
        f"row 0 of faults strikes nobody: {sentence}"
    ]


@pytest.mark.former_defaults
@pytest.mark.parametrize("how", [{"threads": 1}, {"executor": "processes", "threads": 2}])
def test_a_point_whose_fault_finds_no_leader_is_named(how: dict[str, Any]) -> None:
    """With a timeout of a second there is no leader yet, and that point would seem the most available."""
    crash = {**RAFT, "faults": "kind=crash, node=leader, at=0.9s", "reps": 3, **how}
    (said,) = unreached(dl.sweep, "consensus.raft", election_timeout=[0.15, 1], **crash)
    assert said == (
        "row 0 of faults strikes nobody: there is no leader at 0.9 s "
        "(in some runs, which therefore lack this fault) (at point 1)"
    )
    assert not unreached(dl.sweep, "consensus.raft", election_timeout=[0.15, 0.2], **crash)


def test_a_random_fault_may_miss_by_chance() -> None:
    assert not unreached(dl.run, "consensus.raft", **RAFT, loss=1, faults="kind=crash, node=leader, rate=1")


@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
@pytest.mark.former_defaults
def test_advice_is_given_only_where_it_helps() -> None:
    (raft,) = unreached(dl.run, "consensus.raft", **RAFT, faults=f"{CRASH}, at=3s; {CRASH}, at=4s")
    assert raft.endswith("begins at 3 s, but faults end at 2 s; raise duration (1 more took no part either)")
    (paxos,) = unreached(dl.run, "consensus.paxos", faults=f"{CRASH}, at=1000s")
    assert "raise" not in paxos  # it ends with the decision


def test_each_plan_of_a_sweep_counts_by_itself() -> None:
    plans = [f"{CRASH}, at=1s", f"{CRASH}, at=3s"]
    (said,) = unreached(dl.sweep, "consensus.raft", **RAFT, faults=plans, reps=1)
    assert "begins at 3 s" in said and "at point 1" in said
    assert not unreached(dl.sweep, "consensus.raft", **RAFT | {"duration": [2, 4]}, faults=plans, reps=1)


def test_a_row_after_a_violation_is_late_only_if_it_is_after_the_duration() -> None:
    settings = {"bug": "apply_before_commit", "duration": 5}
    assert dl.run("consensus.raft", **settings).broken_at < 4
    assert not unreached(dl.run, "consensus.raft", **settings, faults=f"{CRASH}, at=4s")
    (said,) = unreached(dl.run, "consensus.raft", **settings, faults=f"{CRASH}, at=4s; {CRASH}, at=6s")
    assert said.startswith("row 1 of faults comes too late")


def test_rows_of_a_system_keep_their_numbers() -> None:
    def system(own: str, plan: str) -> list[str]:
        topology = f"name=api, calls=db, replicas=2; name=db, model=consensus.raft(faults=({own}))"
        return unreached(dl.run, "services.graph", topology=topology, faults=plan, jobs=100)

    early = "kind=slow, amount=2, node=api, at=1ms; kind=slow, amount=2, node=db, at=1ms"
    assert not system(f"{CRASH}, at=1ms", early)
    for node in ("api", "db", "db.leader"):
        (said,) = system(f"{CRASH}, at=1ms", f"{early}; kind=crash, node={node}, at=50s")
        assert said.startswith("row 2 of faults comes too late") and said.endswith("raise jobs")
    (said,) = system(f"{CRASH}, at=1ms; {CRASH}, at=50s", early)
    assert said.startswith("db: row 1 of faults comes too late")


def test_a_service_that_no_request_reaches() -> None:
    def graph(topology: object, **how: Any) -> list[str]:
        return unreached(dl.sweep, "services.graph", topology=topology, reps=1, **{"jobs": 200} | how)

    assert graph("name=db; name=web, calls=db") == [
        "web: no request reaches it; requests enter at the first row of topology"
    ]
    shop = "name=web, calls=db; name=db, call_probability="
    assert graph(f"{shop}0") == ["db: no request reaches it"]
    assert graph(f"{shop}1", faults="kind=crash, node=web, at=0s") == ["db: no request reaches it"]
    assert not graph(f"{shop}1e-6") and not graph([f"{shop}0", f"{shop}1"])


def test_a_crash_point_that_is_never_reached() -> None:
    log = {"scenario": "processor", "crash_point": "after_database_commit"}
    (said,) = unreached(dl.run, "messaging.partitioned_log", **log)
    assert said.startswith("crash_point = after_database_commit is never reached")
    assert not unreached(
        dl.sweep, "messaging.partitioned_log", **log, sink=["topic", "database_last"], reps=1
    )
    commit = {"crash_step": "send_commit", "crash_role": "coordinator", "transaction_count": 5}
    assert not unreached(dl.run, "transactions.atomic_commit", **commit)
    assert unreached(dl.run, "transactions.atomic_commit", **commit, crash_time=1000)


def test_a_campaign_names_the_late_fault_of_one_experiment() -> None:
    experiments = [{"name": f"at{time}", "fault": f"faults+=({CRASH}, at={time}s)"} for time in (1, 500)]
    how = {"subject": "services.graph(jobs=200)", "experiments": dl.table(experiments), "runs": 3}
    (said,) = unreached(dl.run, "lab.fault_campaign", **how)
    assert "it begins at 500 s" in said and "more" not in said


class Echo(dl.Node):
    def on_echo(self, message: Any) -> None:
        self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_a_cluster_of_nodes_in_python() -> None:
    cluster = dl.Cluster(nodes=[Echo], workload="echo", duration=1, faults=f"{CRASH}, at=2s")
    assert len(unreached(cluster.run)) == 1
    assert len(unreached(cluster.sweep, reps=2, executor="threads")) == 1
    assert not unreached(cluster.sweep, duration=[1, 3], reps=2, executor="threads")


# A run of 100 jobs takes about 1.25 s, so only some repetitions get to the first row.
SOMETIMES = {"jobs": 100, "faults": f"{CRASH}, at=1.45s; {CRASH}, at=9s", "warmup_fraction": [0, 0.1]}


def station(**how: Any) -> list[str]:
    return unreached(dl.sweep, "services.graph", **SOMETIMES, **how)


def test_the_warning_does_not_depend_on_who_runs_the_rows(tmp_path: Path) -> None:
    few, many = station(reps=1, threads=1), station(reps=60, threads=1)
    assert few[0].startswith("row 0") and many[0].startswith("row 1")
    assert station(reps=60, threads=3) == station(reps=60, executor="processes", threads=2) == many
    for reps, expected in ((1, few), (60, many), (60, many), (1, few)):
        assert station(reps=reps, checkpoint=tmp_path / "rows.db") == expected


def test_a_checkpoint_without_an_account_gives_no_false_warning(tmp_path: Path) -> None:
    path = tmp_path / "rows.db"
    assert station(reps=60, checkpoint=path)
    db = sqlite3.connect(path)
    for number, head, body in db.execute("SELECT number, head, body FROM batches").fetchall():
        old = json.dumps({name: value for name, value in json.loads(head).items() if name != "row_accounts"})
        db.execute(
            "UPDATE batches SET head = ?, body_sum = ? WHERE number = ?", (old, sum_of(old, body), number)
        )
    db.commit()
    db.close()
    assert not station(reps=61, checkpoint=path)


def test_what_happened_is_told_for_each_point_with_its_first_run() -> None:
    blocks = [account.Account.from_entries(None, (0, 3, 4, 5))]
    for point, rep, times in [(0, 2, 5), (0, 1, 9), (1, 1, 8), (2, 0, 9)]:
        entry = account.Entry("reads", False, 0, times, point, rep, "reads were refused")
        blocks.append(account.Account.from_entries([entry], (point, point + 1, rep, rep + 1)))
    warnings = account.notices(account.Account.join(blocks), "a.model", (3, 5))
    assert [(notice.code, notice.sentence, notice.points) for notice in warnings] == [
        ("event", "reads were refused (9 times in one run)", (0, 2)),
        ("event", "reads were refused (8 times in one run)", (1,)),
    ]


def test_the_result_and_the_command_line_say_it(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.warns(dl.DistlabWarning) as said:
        run = dl.run("transactions.engine", transaction_count=1000, max_attempts=10, faults=f"{CRASH}, at=5s")
    assert run.remarks == [str(said[0].message)]
    words = ["run", "transactions.engine", "transaction_count=1000", "--faults", f"{CRASH}, at=5s"]
    assert cli.main(words) == 0
    assert "".join(capsys.readouterr()).count("comes too late") == 1


@pytest.mark.parametrize(
    ("model", "how", "name", "value"),
    [
        ("consensus.raft", RAFT, "changes", "time={}, ask=remove, node=1"),
        ("messaging.partitioned_log", {}, "group_plan", "time={}, change=restart"),
        ("messaging.partitioned_log", {}, "change_at", "{}"),
        ("messaging.partitioned_log", {"heal_time": 2}, "replay_at", "{}"),
        ("messaging.partitioned_log", {"transaction_interval": 0.1}, "hang_at", "{}"),
        ("messaging.stream_processor", {"partitions": 2, "idle_partition": True}, "idle_from", "{}"),
        ("queueing.network", {"method": "simulation", "pause": 1}, "pause_start", "{}"),
        ("replication.leader_follower_store", {"long_txn": 1, "duration": 3}, "stall_start", "{}"),
        ("transactions.saga", {}, "crash_at", "{}"),
    ],
)
@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_other_events_with_a_time(model: str, how: dict[str, Any], name: str, value: str) -> None:
    assert not unreached(dl.run, model, **how, **{name: value.format(1)})
    (said,) = unreached(dl.run, model, **how, **{name: value.format(9000)})
    assert name in said and "comes too late" in said


@pytest.mark.parametrize(
    ("model", "how", "name"),
    [
        ("caching.tier", {}, "purge_at"),
        ("caching.tier", {"change": 1}, "change_at"),
        ("messaging.partitioned_log", {}, "power_loss_at"),
        ("messaging.queue", {}, "broker_crash_at"),
        ("messaging.queue", {"stuck_time": 0.1}, "stuck_at"),
        ("messaging.queue", {"dependency_outage": 0.1}, "dependency_fails_at"),
        ("messaging.queue", {"max_deliveries": 2, "dead_letter": True}, "redrive_at"),
        ("replication.leader_follower_store", {"replay_lock": 0.1}, "stall_start"),
        ("replication.leader_follower_store", {"long_txn": 0.1}, "stall_start"),
    ],
)
def test_events_with_a_time_in_a_component(model: str, how: dict[str, Any], name: str) -> None:
    """The slow service makes the run last 10 s, although a closed load suggests 0.2 s before it runs."""

    def said(time: float) -> list[str]:
        part = {"model": {"name": model, **how, name: time}}
        rows = {"web": {"calls": "slow|part", "service": "1ms"}, "slow": {"service": "50ms"}, "part": part}
        with notices.recording(silent=True):
            run = dl.run("services.graph", topology=rows, load="closed", clients=1, think_time=0, jobs=200)
        return [notice.sentence for notice in run.warnings if name in notice.sentence]

    assert not said(3)
    (late,) = said(9000)
    assert late.startswith(f"part: {name} = 9000 s comes too late")


def test_an_enumeration_has_an_account() -> None:
    how = {"transaction_count": 1, "vote_no": 0.5}
    (said,) = unreached(dl.enumerate, "transactions.atomic_commit", **how, crash_step="log_collecting")
    assert said.endswith("this protocol has no such step")


def test_a_fault_of_a_link_leaves_the_time_before_it_alone() -> None:
    shop = {"topology": "name=web, calls=db; name=db", "jobs": 300}
    with pytest.warns(dl.DistlabWarning, match="comes too late"):
        late = dl.run("services.graph", **shop, faults="kind=isolate, node=db, at=900s")
    assert late.fingerprint == dl.run("services.graph", **shop).fingerprint


@pytest.mark.parametrize("row", ["node=0, at=1s", "target=random, rate=0.5", "target=each, rate=0.5"])
def test_a_new_row_does_not_redraw_the_faults_of_a_rate(row: str) -> None:
    kinds = next(
        c for c in dl.models()["consensus.raft"].outputs["trace"].columns if c.name == "type"
    ).choices

    def times(kind: str, **how: Any) -> list[float]:
        trace = dl.run("consensus.raft", **RAFT | {"duration": 5}, trace=True, **how).table("trace")
        return list(trace["time"][trace["type"] == kinds.index(kind)])

    alone, plan = times("crash", crash_rate=0.5), f"kind=pause, lasts=1ms, {row}"
    assert len(alone) > 3 and times("crash", crash_rate=0.5, faults=plan) == alone
    assert not set(times("pause", crash_rate=0.5, faults=plan)) & set(alone)  # nor do they share a stream


@pytest.mark.parametrize("call", [dl.run, dl.sweep])
@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_a_saved_result_keeps_its_remarks(call: Callable[..., Any], tmp_path: Path) -> None:
    with pytest.warns(dl.DistlabWarning, match="comes too late") as caught:
        result = call("consensus.raft", faults=f"{CRASH}, at=20", **RAFT)
    result.save(tmp_path / "late.npz")
    assert dl.load(tmp_path / "late.npz").remarks == [str(one.message) for one in caught]

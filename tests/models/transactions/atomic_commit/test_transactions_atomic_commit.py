"""Atomic commit against the textbook's counts, every crash point and partition, and Little's law."""

import math

import numpy as np
import pytest

import distlab as dl

MODEL = "transactions.atomic_commit"
VETOED = dl.preset("vetoed_commits")
TWO_PHASE = ["two_phase", "presumed_abort", "presumed_commit"]
PROTOCOLS = [*TWO_PHASE, "three_phase", "paxos_commit"]
ONE = {"transaction_count": 1, "vote_no": 0}


def every(**params):
    """The metrics of one transaction with every single fault, unless the parameters ask for more."""
    lengths = {"restart": "20s"} if "step_crash" in params else {}
    lengths |= {"partition": "20s"} if "step_partition" in params else {}
    return dl.enumerate(VETOED, **ONE | {"fault_limit": 1} | lengths | params).metrics


def points(rows):
    names = dl.run(VETOED, **ONE).model.column("crash_point")["choices"]
    return [(int(r["fault_node"]), names[int(r["crash_point"])], int(r["fault_peer"])) for r in rows]


@pytest.mark.parametrize("n", [1, 3, 32])
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_commit_costs_what_the_textbook_says(protocol, n):
    # With F = 1, Gray and Lamport count one message less: their first participant needs no prepare.
    messages, writes = {
        "presumed_commit": (3 * n, n + 2),
        "three_phase": (6 * n, 3 * n + 2),
        "paxos_commit": ((n + 1) * (1 + 3) - 4 + 1, n + 1 + 1),
    }.get(protocol, (4 * n, 2 * n + 1))
    run = dl.run(VETOED, **ONE, protocol=protocol, participants=n, delay="7ms")
    assert (run["messages"], run["forced_writes"], run["committed"]) == (messages, writes, 1)
    for column in ("messages", "forced_writes", "latency_mean", "doubt_time_mean"):
        assert run[column] == pytest.approx(run.theory[column])
    assert run["lock_time_mean"] == pytest.approx(run["doubt_time_mean"] + 0.001)


def test_presumed_abort_saves_the_acks_and_writes_of_an_abort():
    for protocol, cost in {"two_phase": (10, 6), "presumed_abort": (8, 2)}.items():
        found = dl.enumerate(VETOED, transaction_count=1, vote_no=0.25, protocol=protocol)
        assert found.expect("success_ratio") == pytest.approx(0.75**3)
        one_no = found.metrics[np.isclose(found.weights, 0.25 * 0.75**2)]
        assert [(row["messages"], row["forced_writes"]) for row in one_no] == [cost] * 3


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_there_is_a_crash_point_for_every_message_and_write(protocol):
    rows = every(protocol=protocol, step_crash=0.1)
    assert len(rows) == 1 + rows[0]["messages"] + rows[0]["forced_writes"]


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("restart", ["0.5ms", "20s"])
def test_two_crashes_never_split_an_outcome_or_leave_it_open(protocol, restart):
    rows = every(
        protocol=protocol, participants=2, step_crash=0.1, fault_limit=2, vote_no=0.1, restart=restart
    )
    assert rows["crashes"].max() == 2
    assert rows["violations"].sum() == rows["unresolved"].sum() == 0
    assert (rows["committed"] + rows["aborts"] == 1).all()


def test_two_phase_commit_blocks_in_the_uncertainty_window():
    def blocked(termination):
        rows = every(step_crash=0.1, crash_role="coordinator", termination=termination)
        assert ((rows["doubt_time_max"] > 19) == (rows["blocked_transactions"] == 1)).all()
        return set(points(rows[rows["blocked_transactions"] == 1]))

    nobody_knows = {(0, "log_commit", -1), (0, "send_commit", 1)}
    a_peer_knows = {(0, step, to) for step in ("send_prepare", "send_commit") for to in (2, 3)}
    assert blocked("cooperative") == nobody_knows
    assert blocked("coordinator") == nobody_knows | a_peer_knows


@pytest.mark.parametrize("protocol", ["three_phase", "paxos_commit"])
def test_one_crash_does_not_block_the_others(protocol):
    rows = every(protocol=protocol, step_crash=0.1)
    assert rows["blocked_transactions"].sum() == rows["violations"].sum() == 0
    gone = every(protocol=protocol, step_crash=0.1, crash_role="coordinator", restart=None)
    assert gone["unresolved"].sum() == 0


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_only_three_phase_commit_is_inconsistent_under_a_partition(protocol):
    rows = every(protocol=protocol, step_partition=0.1)
    split = rows[rows["inconsistent"] == 1]
    assert rows["unresolved"].sum() == 0
    assert ((rows["violations"] > 0) == (rows["inconsistent"] == 1)).all()
    if protocol == "three_phase":  # each of the 7 ways to keep a participant from its precommit
        assert set(points(split)) == {(0, "send_precommit", 1)}
        assert sorted(split["cut_off"]) == list(range(2, 16, 2))
    else:
        assert len(split) == 0
        assert rows["blocked_transactions"].sum() > 0


@pytest.mark.parametrize("protocol", [*TWO_PHASE, "paxos_commit"])
def test_lost_messages_are_made_up_for(protocol):
    rows = every(protocol=protocol, step_loss=0.1, fault_limit=2)
    assert rows["violations"].sum() == rows["unresolved"].sum() == 0


def test_without_termination_a_forgotten_transaction_stays_locked():
    crash = ONE | {"termination": "none", "crash_role": "coordinator", "drain_limit": 1000}
    orphan = dl.run(VETOED, **crash, crash_step="log_commit")
    assert (orphan["unresolved"], orphan["blocked_transactions"]) == (1, 1)
    assert orphan["doubt_time_max"] == pytest.approx(1000, abs=0.01)
    assert dl.run(VETOED, **crash, crash_step="send_commit")["unresolved"] == 0


HOT = {
    "hot_fraction": 0.2,
    "crash_role": "coordinator",
    "crash_step": "log_commit",
    "crash_time": 1,
    "vote_no": 0,
}
HOT |= {"arrival_rate": 50, "transaction_count": 1500, "restart": "20s", "seed": 1}


@pytest.mark.parametrize("reboot", [False, True])
def test_the_hot_row_is_locked_until_the_repair_also_across_a_restart(reboot):
    faults = dl.table([{"time": 5, "kind": "crash", "node": 1, "duration": "1s"}]) if reboot else None
    run = dl.run(VETOED, **HOT, faults=faults, keep="timeline")
    assert 20 <= run["hot_outage"] < 21.5
    assert run["violations"] == run["unresolved"] == 0
    line = run.tables["timeline"]
    during = line[(line["time"] > 8) & (line["time"] < 20)]
    assert during["hot_throughput"].sum() == 0
    assert during["throughput"].mean() == pytest.approx(40, rel=0.15)


@pytest.mark.filterwarnings("error:.*only a lower bound")
def test_a_hot_row_that_stays_locked_warns():
    with pytest.warns(dl.DistlabWarning, match="hot_outage is only a lower bound"):
        assert dl.run(VETOED, **HOT, termination="none")["unresolved"] > 0
    assert dl.run(VETOED, **HOT)["unresolved"] == 0
    assert dl.run(VETOED, **HOT | {"hot_fraction": 0}, termination="none")["unresolved"] > 0


def test_an_idle_hot_row_is_no_outage():
    rare = {"hot_fraction": 0.5, "arrival_rate": 0.01, "transaction_count": 100, "vote_no": 0.1}
    calm = dl.run(VETOED, **rare)
    assert 0 < calm["hot_outage"] <= calm["completion_time_max"]
    for step in ("log_commit", "send_commit"):
        assert 20 <= dl.run(VETOED, **HOT | rare | {"crash_step": step, "vote_no": 0})["hot_outage"] < 21.5


@pytest.mark.parametrize("protocol", ["three_phase", "paxos_commit"])
def test_the_others_free_the_hot_row_after_a_timeout(protocol):
    crash = {"crash_step": "send_commit", "protocol": protocol, "thrifty": protocol != "paxos_commit"}
    assert 1 <= dl.run(VETOED, **HOT | crash)["hot_outage"] < 1.5


def test_transactions_in_doubt_follow_littles_law():
    settings = {"transaction_count": 10_000, "vote_no": 0, "delay": "10ms", "fsync": "0.1ms"}
    run = dl.run(VETOED, **settings, trace=True, seed=1)
    assert run["in_doubt"] == pytest.approx(100 * 0.0201, rel=0.04)  # four standard errors of the rate

    # Both rates end at the last arrival. The law is exact with what the trace shows after that.
    events = run.trace.frame()
    end = events["time"][events["type"] == "request"].max()
    late = events[(events["type"] == "apply") & (events["time"] > end)]
    at_participant = late["node"].str.startswith("participant")
    delays = (late["time"] - end)[at_participant]
    late_doubt = (delays[late["label"] == "committed"].sum() - delays[late["label"] == "in doubt"].sum()) / 3
    commits = run["throughput"] * end + np.sum(~at_participant)
    assert commits == pytest.approx(10_000)
    assert run["in_doubt"] * end + late_doubt == pytest.approx(commits * run["doubt_time_mean"])


STORM = {
    "transaction_count": 60,
    "arrival_rate": 20,
    "hot_fraction": 0.3,
    "vote_no": 0.05,
    "timeout": 0.2,
    "reps": 20,
    "seed": 1,
}
STORM |= {"crash_rate": 0.2, "step_crash": 0.01, "restart": "exponential(300ms)"}


@pytest.mark.parametrize(
    "design",
    [{"protocol": p, "termination": t} for p in TWO_PHASE for t in ("coordinator", "cooperative")]
    + [{"protocol": "paxos_commit", "thrifty": thrifty} for thrifty in (True, False)],
    ids=str,
)
def test_all_faults_together(design):
    network = {
        "delay": "lognormal(median=1ms, p99=100ms)",
        "loss": 0.05,
        "duplicate": 0.1,
        "partition_rate": 0.5,
    }
    rows = dl.sweep(VETOED, **STORM, **network, **design, partition="500ms").array
    assert rows["violations"].sum() == rows["unresolved"].sum() == 0
    assert rows["committed"].sum() > 50


def test_three_phase_commit_survives_any_number_of_crashes():
    rows = dl.sweep(VETOED, **STORM | {"step_crash": 0.03}, protocol="three_phase").array
    assert rows["violations"].sum() == rows["unresolved"].sum() == 0
    assert rows["committed"].sum() > 10


@pytest.mark.parametrize("bug", ["prepare_not_forced", "abort_after_yes_vote", "decision_not_logged"])
def test_enumeration_and_search_find_each_bug(bug):
    assert every(step_crash=0.1, bug=bug)["inconsistent"].sum() > 0
    assert "BROKEN: agreement" in dl.search_schedules(MODEL, bug=bug).script


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_only_three_phase_commit_depends_on_timing(protocol):
    scope = {"timeouts": 1, "crashes": 0} if protocol == "paxos_commit" else {"timeouts": 2, "crashes": 1}
    found = dl.search_schedules(MODEL, protocol=protocol, scope=scope)
    assert found.verdict.startswith("Nothing found: No invariant") == (protocol != "three_phase")


def test_the_trace_tells_who_is_blocked():
    run = dl.run(VETOED, **ONE, crash_role="coordinator", crash_step="log_commit", restart="3s", trace=True)
    assert "is blocked" in run.trace.text()


def test_a_setting_without_effect_is_refused_or_warned_of():
    with pytest.raises(ValueError, match="termination has no effect: .* protocol is two_phase"):
        dl.run(VETOED, **ONE, protocol="three_phase", termination="cooperative")
    with pytest.warns(dl.DistlabWarning, match="no such step"):
        dl.run(VETOED, **ONE, crash_step="send_precommit")


def test_a_rotting_log_is_refused():
    with pytest.raises(ValueError, match="disk_rot"):
        dl.run(VETOED, faults=dl.table([{"time": 1, "kind": "disk_rot", "node": 1, "amount": 1}]))


@pytest.mark.parametrize("protocol", ["two_phase", "presumed_abort"])
def test_a_crash_between_prepare_and_commit_blocks(protocol: str) -> None:
    one = {"transaction_count": 1, "vote_no": 0, "crash_role": "coordinator", "protocol": protocol}
    one |= {"crash_rate": 10, "delay": "20ms", "fsync": "10ms", "restart": 4, "drain_limit": 3.5}
    expected = 1 - math.exp(-10 * 0.06)
    assert dl.run(VETOED, **one).theory["blocked_transactions"] == pytest.approx(expected)
    measured = dl.sweep(VETOED, **one, reps=4000, seed=1).mean("blocked_transactions")
    assert measured == pytest.approx(expected, abs=4 * math.sqrt(0.25 / 4000))


def test_the_series_adds_up_to_the_metrics():
    kept = ["series", "trace"]
    crash = {"crash_step": "send_commit", "restart": 3, "keep": kept}
    one = dl.run(VETOED, **ONE, **crash)
    series = one.table("series")
    lengths = np.diff(series["time"], append=one.table("trace")["time"][-1])
    assert lengths @ series["throughput"] == pytest.approx(one.committed)
    doubts = one.histogram("doubt_time")[1].sum() / 3  # of one participant
    assert lengths @ series["in_doubt"] == pytest.approx(doubts * one.doubt_time_mean)
    assert lengths @ (4 - series["nodes_up"]) == pytest.approx(3)

    # With more, it ends at the last arrival, as the metrics do.
    run = dl.run(VETOED, transaction_count=200, **crash, interval=1000)
    (whole,) = run.table("series")
    assert (whole["throughput"], whole["in_doubt"]) == pytest.approx((run.throughput, run.in_doubt))
    assert whole["arrival_rate"] == pytest.approx(run.params["arrival_rate"], rel=4 / 200**0.5)
    assert run.timeouts > 0 == dl.run(VETOED, **ONE).timeouts

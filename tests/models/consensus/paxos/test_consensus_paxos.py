"""Paxos against the closed forms of a duel, and every schedule of a small group."""

from collections import defaultdict

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("guarantee")
MODEL = "consensus.paxos"
EVEN = {"delay": "1ms", "timeout": 1.0, "duration": 2, "heal_time": 0}  # a round trip takes 2 ms
ERRORS = 4  # standard errors between a simulation and the truth


def duels(reps=1, **setting):
    return dl.sweep(MODEL, **(EVEN | setting), reps=reps, seed=1, progress=False)


def back_off(round_trips):
    return f"uniform(low=0s, high={2 * round_trips:g}ms)"


@pytest.mark.parametrize("stagger, rounds", [(0, 2), (0.0015, 2), (0.0025, 1)])
def test_after_a_refusal_the_second_ballot_succeeds(stagger, rounds):
    found = duels(stagger=stagger)
    assert found.mean("rounds") == rounds == found.theory("rounds")
    assert found.mean("livelock") == 0


def test_eager_proposers_never_decide():
    for wait in (None, back_off(0.5)):
        found = duels(retry="eager", backoff=wait)
        assert found.mean("livelock") == 1 == found.theory("livelock")
        assert found.mean("ballots") > 600


@pytest.mark.parametrize("round_trips, rounds", [(1, 2), (2, 4 / 3), (4, 8 / 7)])
def test_random_back_off_ends_a_duel(round_trips, rounds):
    """A round succeeds with probability 1 - RTT / 2J. The ballot that begins the duel comes on top."""
    found = duels(3000, retry="eager", backoff=back_off(round_trips))
    stats = found.stats("rounds")
    assert found.theory("rounds") == pytest.approx(1 + rounds)
    assert abs(stats["mean"] - 1 - rounds) < ERRORS * stats["se"]


def test_alone_it_takes_two_round_trips_and_four_messages_an_acceptor():
    run = dl.run(MODEL, **EVEN, proposers=1)
    assert run.latency_mean == pytest.approx(0.004, rel=0.01)
    assert run.messages == 4 * 5


# --- Every schedule


def search(**setting):
    return dl.search_schedules(MODEL, threads=1, symmetry=True, **setting)


@pytest.mark.filterwarnings("ignore:.*two values can be chosen")
@pytest.mark.parametrize("first", [1, 2, 3])
@pytest.mark.parametrize("second", [1, 2, 3])
def test_quorums_of_three_are_safe_if_they_must_meet(first, second):
    found = search(phase1_quorum=first, phase2_quorum=second)
    assert found.holds is (first + second > 3)


@pytest.mark.parametrize(
    "bug",
    ["forget_promise", "adopt_own_value", "reuse_ballot", "quorum_too_small", "adopt_first_not_highest"],
)
def test_breadth_first_finds_each_bug(bug):
    """Two proposers, three acceptors, two or three ballots."""
    scope = {"operations": 2, "timeouts": 0}
    if bug == "adopt_first_not_highest":
        scope = {"operations": 2, "timeouts": 1, "in_flight": 6}
    found = search(bug=bug, strategy="breadth_first", scope=scope)
    assert found.broken == "agreement" and len(found.schedule) <= 28
    assert search(scope=scope).broken is None


def test_without_persistent_promises_two_values_are_chosen():
    """Acceptors that lose their disks forget what they have promised."""
    harsh = {
        "stagger": 0.02,
        "crash_rate": 50,
        "restart": "1ms",
        "timeout": 0.01,
        "duration": 1,
        "heal_time": 0,
    }
    kept, lost = (
        dl.sweep(MODEL, **harsh, crash_disk=disk, reps=300, seed=1, progress=False).array["violations"].sum()
        for disk in ("kept", "lost")
    )
    assert kept == 0 and lost > 0


@pytest.mark.filterwarnings("ignore:.*two values can be chosen")
@pytest.mark.former_defaults
def test_a_value_counts_as_chosen_before_anybody_learns_it():
    """The same from the trace: a quorum has voted for the value in one ballot."""
    broken = 0
    for seed in range(1, 61):
        run = dl.run(MODEL, seed=seed, phase1_quorum=2, phase2_quorum=3, trace=True)
        votes, chosen = defaultdict(set), set()
        note, vote = run.trace.schema["types"].index("note"), 1
        for row in run.trace.array[run.trace.array["type"] == note]:
            if row["label"] == vote:
                votes[row["a"], row["b"]].add(row["node"])
                if len(votes[row["a"], row["b"]]) == 3:
                    chosen.add(row["a"])
        assert (run.violations > 0) is (len(chosen) > 1)
        broken += len(chosen) > 1
    assert broken > 2


@pytest.mark.former_defaults
def test_what_cannot_be_is_refused():
    with pytest.raises(ValueError, match="phase2_quorum = 6 must be at most acceptors = 5"):
        dl.run(MODEL, phase2_quorum=6)
    with pytest.warns(UserWarning, match="two values can be chosen"):
        dl.run(MODEL, phase2_quorum=2)
    with pytest.raises(ValueError, match="one_round_trip has no effect: .* protocol is cas"):
        dl.run(MODEL, protocol="multi", one_round_trip=True)


# --- Many decrees: a log, and registers without one

HARSH = {
    "proposers": 3, "keys": 1, "client_pace": 500, "loss": 0.1, "duplicate": 0.05,
    "crash_rate": 2, "restart": "exponential(50ms)",
    "partition_rate": 3, "partition": "exponential(50ms)", "backoff": "uniform(low=0s, high=10ms)",
    "timeout": 0.02, "retry_timeout": 0.02, "duration": 2, "heal_time": 0,
}  # fmt: skip


def under_faults(reps, **setting):
    if setting["protocol"] == "multi":
        setting = {"heartbeat_interval": 0.005} | setting
    return dl.sweep(MODEL, **(HARSH | setting), reps=reps, seed=1, progress=False).array


@pytest.mark.former_defaults
def test_a_leader_needs_one_round_trip_and_two_messages_an_acceptor():
    """And the client another round trip to the leader, which a lease lets answer reads alone."""
    calm = EVEN | {"protocol": "multi", "clients": 1, "client_pace": 50, "duration": 10, "timeout": 0.1}
    run = dl.run(MODEL, **calm)
    assert run.latency_mean == pytest.approx(0.004, rel=1e-6) == run.theory["latency_mean"]
    leased = dl.run(MODEL, **calm, lease="200ms")
    assert leased.read_latency_mean == pytest.approx(0.002, rel=1e-6)


def test_messages_of_a_steady_leader():
    calm = EVEN | {"protocol": "multi", "clients": 1, "proposers": 1, "duration": 20, "warmup": 0}
    busy, idle = (
        dl.run(MODEL, **calm, client_pace=rate, heartbeat_interval=1.0, seed=2) for rate in (100, 1e-3)
    )
    operations = busy.throughput * 20
    snapshots = 5 * operations / 32
    assert busy.messages - idle.messages == pytest.approx((2 * 5 + 2) * operations + snapshots, rel=0.01)


@pytest.mark.parametrize("protocol", ["multi", "cas"])
def test_faults_break_nothing(protocol):
    found = under_faults(50, protocol=protocol)
    assert found["violations"].sum() == 0 and found["throughput"].min() > 0
    assert found["verdict_code"].min() == found["verdict_code"].max()


@pytest.mark.parametrize("protocol", ["multi", "cas"])
@pytest.mark.parametrize("bug", ["forget_promise", "adopt_own_value", "reuse_ballot"])
def test_each_mistake_shows_there_too(protocol, bug):
    assert under_faults(50, protocol=protocol, bug=bug)["violations"].sum() > 0


# One client on one register; the client's own round trip to the proposer takes 2 of these ms.
ALONE = EVEN | {"protocol": "cas", "clients": 1, "keys": 1, "client_pace": 50, "duration": 100}


@pytest.mark.former_defaults
def test_a_proposer_that_goes_on_needs_one_round_trip_instead_of_two():
    two, one = (dl.run(MODEL, **ALONE, proposers=1, one_round_trip=short) for short in (False, True))
    assert two.latency_mean == pytest.approx(0.002 + 2 * 0.002, rel=1e-6)
    assert one.latency_mean == pytest.approx(0.002 + 1 * 0.002, rel=1e-6)
    assert one.messages / one.ballots == pytest.approx(2 * 5 + 2, rel=0.01)
    assert two.messages / two.ballots == pytest.approx(4 * 5 + 2, rel=0.01)


@pytest.mark.former_defaults
def test_where_proposers_take_turns_the_short_cut_costs_a_refusal():
    """The next of 5 proposers is the last one in 1 of 5 cases; otherwise acceptors refuse it first."""
    mixed = dl.sweep(MODEL, **ALONE, proposers=5, one_round_trip=True, reps=4, seed=1, progress=False)
    assert mixed.mean("latency_mean") == pytest.approx(0.002 + 0.002 * (1 / 5 + 3 * 4 / 5), rel=0.01)


def test_the_short_cut_is_safe_under_faults_and_needs_every_promise():
    def broken(bug):
        return under_faults(50, protocol="cas", one_round_trip=True, bug=bug)["violations"].sum()

    assert broken("none") == 0
    assert min(broken(bug) for bug in ("forget_next_promise", "forget_promise", "adopt_own_value")) > 0


@pytest.mark.parametrize(
    "some, scope",
    [
        ({"acceptors": 3, "clients": 1}, {"operations": 2, "timeouts": 0}),
        ({"acceptors": 3, "clients": 2}, {"operations": 2, "timeouts": 0, "in_flight": 4}),
        ({"acceptors": 1, "clients": 2}, {"operations": 4, "timeouts": 0}),
        ({"acceptors": 1, "clients": 1}, {"operations": 3, "timeouts": 1, "duplicates": 1}),
    ],
)
def test_the_short_cut_is_safe_in_every_schedule(some, scope):
    setting = some | {"proposers": 2, "keys": 1, "protocol": "cas", "one_round_trip": True, "threads": 1}
    found = dl.search_schedules(MODEL, strategy="breadth_first", scope=scope, **setting)
    assert found.holds and found.states > 50_000


def test_a_search_finds_the_forgotten_promise():
    """A proposer goes on with what it knew, after another one has changed the register."""
    found = dl.search_schedules(MODEL, bug="forget_next_promise")
    assert found.broken == "linearizable" and len(found.schedule) == 18


def test_new_leaders_fill_holes():
    assert under_faults(50, protocol="multi", client_pace=3000, clients=50)["holes"].sum() > 0


def test_a_lease_needs_a_margin_for_drift():
    drifting = {
        "protocol": "multi", "lease": 0.1, "drift": 100_000, "clock_spread": "worst", "read_fraction": 0.9,
        "client_pace": 3000, "clients": 30, "crash_rate": 0, "loss": 0, "timeout": 0.005,
        "heartbeat_interval": 0.002, "partition": "exponential(200ms)",
    }  # fmt: skip
    assert under_faults(60, **drifting, lease_margin=0.2)["violations"].sum() == 0
    assert under_faults(60, **drifting, lease_margin=0)["violations"].sum() > 0


def test_small_logs_and_registers_hold_in_every_schedule():
    small = {"clients": 1, "keys": 1, "threads": 1}
    log = dl.search_schedules(MODEL, protocol="multi", operations=1, timeouts=1, **small)
    register = dl.search_schedules(MODEL, protocol="cas", operations=1, timeouts=1, **small)
    assert log.holds and register.holds and min(log.states, register.states) > 1000


@pytest.mark.parametrize("bug", ["none", "forget_promise", "adopt_own_value", "reuse_ballot"])
@pytest.mark.parametrize(
    "protocol, scope",
    [("multi", {"timeouts": 3, "operations": 2}), ("cas", {"timeouts": 0, "operations": 3})],
)
def test_one_acceptor_is_enough_to_find_mistakes_breadth_first(protocol, scope, bug):
    """In CASPaxos two clients meet at one register, and one of them reads what is left."""
    some = {"proposers": 2, "acceptors": 1, "keys": 1, "clients": 1 if protocol == "multi" else 2}
    setting = some | {"strategy": "breadth_first", "scope": scope, "threads": 1}
    found = dl.search_schedules(MODEL, protocol=protocol, bug=bug, **setting)
    assert found.holds is (bug == "none")


def test_a_lease_must_outlast_a_heartbeat_interval():
    with pytest.raises(ValueError, match="heartbeat_interval = 0.02 s must be below"):
        dl.run(MODEL, protocol="multi", lease=0.02)


def test_a_proposer_without_a_quorum_times_out_until_the_end():
    down = "; ".join(f"kind=crash, node={node}, time=0" for node in (1, 2))
    world = {"proposers": 1, "acceptors": 3, "timeout": 0.3, "duration": 2, "heal_time": 0}
    run = dl.run(MODEL, **world, faults=down)
    assert (run.undecided, run.timeouts, run.fault_count) == (1, 2 // 0.3, 2)
    calm = dl.run(MODEL)
    assert (calm.undecided, calm.timeouts, calm.fault_count) == (0, 0, 0)


@pytest.mark.former_defaults
def test_the_series_adds_up_to_the_metrics():
    world = {"protocol": "multi", "duration": 4, "warmup": 0, "interval": 0.5}
    run = dl.run(MODEL, **world, faults="kind=crash, node=3, time=1, duration=1.25", keep="series")
    series = run.table("series")
    assert series["throughput"].mean() == pytest.approx(run.throughput, rel=0.01)
    assert series["ballot_rate"].sum() / 2 == pytest.approx(run.ballots)
    assert series["message_rate"].sum() / 2 == pytest.approx(run.messages)
    assert series["nodes_up"].tolist() == pytest.approx([7, 7, 6, 6, 6.5, 7, 7, 7])
    assert series["waiting"].mean() == pytest.approx(run.throughput * run.latency_mean, rel=0.01)  # Little

"""What a coordinator knows and does, against times that follow from counting round trips and timers."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.former_defaults

STORE = "replication.leaderless_quorum_kv"
THREE = {"nodes": 3, "delay": "10ms", "warmup": 0, "heal_time": 0, "check_history": False, "seed": 1}
THREE |= {"anti_entropy": None}
OK, FAIL = 1, 2  # types of events in a history



def run(**settings):
    return dl.run(STORE, **THREE | settings)


def links_of(one_way_ms):
    """Return a table of links between numbered servers, with the same delay in both directions."""
    rows = [(pair, f"{ms}ms") for (a, b), ms in one_way_ms.items() for pair in ((a, b), (b, a))]
    return dl.table([{"from": a, "to": b, "delay": delay} for (a, b), delay in rows])


def test_a_replica_that_coordinates_answers_from_its_own_copy():
    result = run(r=1, w=1, coordinator="replica", duration=2)
    assert result.read_latency_mean == result.read_latency_max == pytest.approx(0.020)


def test_a_server_has_a_copy_for_n_of_nodes_keys():
    """Half of the reads need a second round trip."""
    result = run(nodes=6, r=1, keys=60, client_pace=400, clients=40, duration=10)
    assert result.read_latency_mean == pytest.approx(0.030, rel=0.03)


@pytest.mark.may_warn("setting: does not place all clients")
def test_a_quorum_read_asks_the_nearest_peer():
    """The nearest peers of the three servers are 40, 40 and 120 ms away and back."""
    links = links_of({(0, 1): 20, (0, 2): 80, (1, 2): 60})
    result = run(links=links, read_fraction=1, clients=100, client_pace=200, duration=20)
    assert result.read_latency_mean == pytest.approx(0.020 + 0.200 / 3, rel=0.03)


@pytest.mark.may_warn("unsettled")
@pytest.mark.parametrize("fsync", [0, "1ms"])
def test_a_killed_process_keeps_what_a_power_cut_loses(fsync):
    def lost(disk):
        stops = dl.faults(*(dl.fault("crash", node=node, at=2, lasts=0.5, disk=disk) for node in range(3)))
        settings = {"keys": 5000, "read_fraction": 0, "clients": 100, "client_pace": 100, "duration": 3}
        return run(flush_interval=1000, fsync=fsync, faults=stops, **settings).lost

    assert lost("cached") == 0
    assert lost("kept") > 100


@pytest.mark.parametrize(("settings", "seconds"), [({}, 0.5), ({"failure_timeout": 4}, 4.5)])
def test_a_coordinator_that_is_cut_off_refuses_only_once_it_knows(settings, seconds):
    """Heartbeats notice a silence of 4 s between 4 and 5 s after the cut."""
    cut = dl.fault("isolate", node=2, at=2)
    load = {"clients": 100, "client_pace": 200, "op_timeout": 0.3, "duration": 8, "read_fraction": 0}
    history = run(faults=cut, keep="history", storage="async", **load, **settings).tables["history"]
    first_refusal = history["time"][history["type"] == FAIL].min()
    assert first_refusal - 2 == pytest.approx(seconds, abs=0.6 if settings else 0.1)


def test_a_lost_message_convicts_no_peer_that_sends_others():
    lossy = {"loss": 0.01, "w": 3, "read_fraction": 0, "op_timeout": 0.1, "duration": 10, "keep": "history"}

    def refusals(**detector):
        return np.sum(run(**lossy, storage="async", **detector).tables["history"]["type"] == FAIL)

    assert refusals(failure_timeout=0.5, heartbeat_interval=None) == 0 < refusals()


def test_its_own_pause_convicts_no_peer():
    pause = dl.fault("pause", node=2, at=1, lasts=3)
    settings = {"failure_timeout": 0.5, "heartbeat_interval": 0.1, "duration": 5, "op_timeout": 10}
    assert run(faults=pause, **settings).success_ratio == 1


def time_until_fresh(outage, **settings):
    """Return the time from the return of a server until no replica differs, where only hints repair."""
    load = {"keys": 200, "client_pace": 10, "read_fraction": 0, "write_until": outage, "read_repair": "none"}
    crash = dl.fault("crash", node=2, at=0, lasts=outage)
    table = run(faults=crash, duration=outage + 25, keep="replicas", **load, **settings).tables["replicas"]
    return table["time"][table["divergent"] > 0].max() - outage


def test_rounds_of_hints_have_a_random_phase():
    """Two servers have hints. The later of their two rounds comes after 2/3 of the interval on average."""
    rounds = {"handoff": "rounds", "handoff_interval": 10, "failure_timeout": 15}
    times = [time_until_fresh(20, seed=seed, **rounds) for seed in range(30)]
    assert np.mean(times) == pytest.approx(20 / 3, abs=1.3)
    assert max(times) < 10.1


def test_hints_of_a_short_outage_wait_for_a_second_round():
    rounds = {"handoff": "rounds", "handoff_interval": 10, "failure_timeout": 12}
    times = [time_until_fresh(1, seed=seed, **rounds) for seed in range(5)]
    assert 9 < min(times) <= max(times) < 21


@pytest.mark.may_warn("unsettled")
def test_a_replica_that_wakes_up_ignores_old_writes():
    """Of the writes of a pause of 2 s, those of the last 0.5 s are still in time."""
    load = {"keys": 100_000, "read_fraction": 0, "clients": 1000, "client_pace": 500, "duration": 4.5}
    pause = dl.fault("pause", node=2, at=2, lasts=2)
    settings = {"faults": pause, "failure_timeout": 20, "hint_ttl": 0, "write_until": 4.2, **load}
    assert run(**settings).divergent_keys == 0
    result = run(**settings, drop_late_writes=True, keep="history")
    history = result.tables["history"]
    sent_at = history["time"][history["type"] == OK] - 0.030  # to the replicas, three delays before the reply
    assert result.divergent_keys == pytest.approx(np.sum((sent_at > 2) & (sent_at < 3.5)), rel=0.03)


@pytest.mark.may_warn("event")
@pytest.mark.parametrize("switch", ["drop_late_writes", "drop_late_replies"])
def test_steps_of_clocks_make_messages_late(switch):
    healthy = {"conflict": "siblings", "duration": 2, switch: True}
    in_time = dl.run(STORE, **healthy)
    with_clock_steps = dl.run(STORE, **healthy, sync_interval="10ms", clock_error=2)
    assert with_clock_steps.array.tobytes() != in_time.array.tobytes()


@pytest.mark.may_warn("setting")
@pytest.mark.parametrize(
    ("settings", "change"),
    [
        (
            {"timestamps": "quorum", "drop_late_replies": True, "sync_interval": 1, "delay": "20ms"},
            {"skew": 2},
        ),
        (
            {"delay": "lognormal(mean=1ms, scv=100)", "replica_timeout": "100ms", "hint_ttl": 0, "seed": 7},
            {"drop_late_writes": True},
        ),
    ],
    ids=["the first synchronisation undoes the skew", "a rare long delay leaves no hint"],
)
def test_what_makes_a_message_late_is_accepted_and_takes_effect(settings, change):
    changed = dl.run(STORE, **settings, **change)
    assert changed.throughput != dl.run(STORE, **settings).throughput


def slow_reads(at, until, **settings):
    """Return the mean latency of quorum reads at server 0. From 3 s on, its nearest peer is slow."""
    sites = dl.topology({"a": {"a": 2, "b": 20, "c": 100}, "b": {"c": 100}}, clients=["a"])
    slow = dl.fault("slow_link", node=1, at=3, amount=29)  # one direction takes 290 ms
    load = {"read_fraction": 1, "clients": 20, "client_pace": 50, "warmup": at, "duration": until}
    return run(links=sites, **load, **{"faults": slow} | settings).read_latency_mean


def test_a_slow_replica_is_left():
    """Old samples lose half their weight in ln 2 / 0.75 = 0.9 s, and then the median changes."""
    assert slow_reads(5, 7) == pytest.approx(0.302)
    assert slow_reads(1, 3, latency_tolerance=1) == pytest.approx(0.022)
    assert slow_reads(3.35, 3.8, latency_tolerance=1) == pytest.approx(0.302)
    assert slow_reads(5, 7, latency_tolerance=1) == pytest.approx(0.102)


def test_a_replica_within_the_tolerance_keeps_its_keys():
    """From server 1, server 2 is 1.5 times as far as server 0. It comes next for the key whose ring begins
    at server 1. For the other two keys, the own copy is out of place, so the order is that of latency."""
    load = {"read_fraction": 1, "clients": 100, "client_pace": 100, "keys": 3, "warmup": 2, "duration": 20}
    links = dl.topology({"a": {"b": 40, "c": 100}, "b": {"b": 2, "c": 60}}, clients=["b"])
    assert run(links=links, latency_tolerance=0, **load).read_latency_mean == pytest.approx(0.042)
    tolerant = run(links=links, latency_tolerance=1, **load).read_latency_mean
    assert tolerant == pytest.approx(0.042 + 0.020 / 3, rel=0.03)


def test_a_read_hedges_after_its_usual_time():
    """Reads took 20 ms, which a bucket of the histogram rounds up by at most a fifth."""
    assert 0.122 <= slow_reads(3.2, 3.7, hedge_quantile=0.99) <= 0.126


@pytest.mark.parametrize(("timestamps", "wins"), [("client", False), ("clock", True)])
def test_an_old_write_that_waited_at_a_paused_coordinator(timestamps, wins):
    """Its client gave up a second before the last write. Only a coordinator's timestamp makes it newer."""
    pause = dl.fault("pause", node=2, at=0.5, lasts=2)
    load = {"keys": 1, "write_until": 2, "op_timeout": 0.2, "duration": 3, "client_pace": 200}
    history = run(faults=pause, timestamps=timestamps, keep="history", **load).tables["history"]
    last_read = history["value"][history["type"] == OK][-1]
    began = history["time"][history["value"] == last_read][0]
    assert (began < 1) == wins


def test_a_silent_replica_is_left_after_the_timeout_of_reads():
    """Until then, each read waits for its hedge, and then for the far replica."""
    settings = {"latency_tolerance": 1, "hedge_quantile": 0.5, "failure_timeout": 20, "replica_timeout": 0.5}
    settings |= {"faults": dl.fault("crash", node=1, at=3)}
    assert slow_reads(5, 6, **settings) == pytest.approx(0.102)
    assert slow_reads(5, 6, **settings, read_timeout=3) > 0.122


def test_repeated_writes_take_effect_once():
    lossy = {"loss": 0.1, "retry_timeout": "60ms", "write_back": True, "keys": 2, "duration": 5}
    result = run(**lossy, check_history=True, replica_timeout=None)
    assert result.is_linearizable == 1
    assert result.success_ratio > 0.99 > run(**lossy | {"retry_timeout": None}).success_ratio


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"conflict": "siblings", "handoff": "rounds"}, "handoff must keep its default"),
        ({"coordinator": "client", "hedge_quantile": 0.9}, "hedge_quantile needs a server"),
        ({"failure_timeout": 1}, "at least twice heartbeat_interval"),
        ({"retry_timeout": 1, "delete_fraction": 0.1}, "timestamps is client"),
    ],
)
def test_settings_that_do_not_fit(settings, error):
    with pytest.raises(ValueError, match=error):
        run(**settings)

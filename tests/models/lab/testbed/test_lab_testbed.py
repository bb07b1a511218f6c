"""The test bed itself: its load, its measurements and its terms. Each store has a file of its own."""

import numpy as np
import pytest

import distlab as dl

BED = "lab.testbed"
RAFT = "consensus.raft"
PRIMARY = "replication.leader_follower_store"
LEADERLESS = "replication.leaderless_quorum_kv"
STORES = [RAFT, "consensus.paxos(protocol=multi)", PRIMARY, LEADERLESS]
INVOKE, OK = 0, 1
FREE = {"processing": None, "fsync": None, "node_bandwidth": None}
TWO_SITES = "from=east, to=west, delay=20ms; nodes=east|west|west"
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def run(**changes):
    rate = {} if "clients" in changes else {"arrival_rate": 400}
    return dl.run(BED, **{"duration": 4, "read_fraction": 0.5, "seed": 1} | rate | changes)


def warned(result):
    return {(warning.code, warning.subject): warning.sentence for warning in result.warnings}


def pause_all(*times, lasts):
    return "; ".join(f"kind=pause, node=each, at={time}, lasts={lasts}" for time in times)


def read_operations(result):
    """The history as records of one operation each."""
    begun, rows = {}, []
    for event in result.table("history"):
        if event["type"] == INVOKE:
            assert event["process"] not in begun
            begun[event["process"]] = event["time"]
        else:
            times = begun.pop(event["process"]), event["time"]
            rows.append((*times, event["type"] == OK, event["f"] == 1, event["key"], event["value"]))
    assert not begun
    return np.rec.fromrecords(sorted(rows), names="arrived,ended,ok,writes,key,value")


def test_every_design_gets_the_same_requests_and_drawn_faults():
    faults = "kind=pause, node=random, rate=0.5, lasts=0.5s"
    runs = [run(model=store, nodes=1, zipf=1, faults=faults, duration=8, keep="history") for store in STORES]
    first, *others = map(read_operations, runs)
    assert (first.ended - first.arrived > 0.4).any()
    for other in others:
        assert all(np.array_equal(first[name], other[name]) for name in ("arrived", "writes", "key"))
        assert np.mean((first.ended - first.arrived > 0.1) != (other.ended - other.arrived > 0.1)) < 0.05


def test_metrics_and_series_agree_with_a_count_of_the_history():
    result = run(
        model=f"{LEADERLESS}(r=1, w=1)",
        links=TWO_SITES,
        keys=10,
        timeout=0.3,
        faults=pause_all(2, lasts=0.6),
        interval=0.75,
        keep=["history", "series"],
    )
    every = read_operations(result)
    measured = every[every.arrived >= 1]
    good = measured[measured.ok]
    assert result.offered == pytest.approx(len(measured) / 3)
    assert result.success_ratio == pytest.approx(measured.ok.mean()) != 1
    assert result.throughput == pytest.approx(np.sum(every.ok & (every.ended >= 1) & (every.ended < 4)) / 3)
    assert result.write_latency_mean == pytest.approx((good.ended - good.arrived)[good.writes].mean())

    writes = every[every.writes & every.ok]
    answered = every[every.ok]
    stale = []
    for read in good[~good.writes]:
        earlier = writes.arrived[(writes.key == read.key) & (writes.ended < read.arrived)]
        first_seen = answered.ended[answered.value == read.value].min() if read.value else -1
        stale.append(earlier.max() > first_seen)
    assert result.stale_fraction == pytest.approx(np.mean(stale)) != 0
    assert result.is_linearizable == 0

    edges = [*np.arange(0, 4, 0.75), 4]
    series = result.table("series")
    arrivals = np.histogram(every.arrived, edges)[0]
    replies = np.histogram(every.ended[every.ok], edges)[0]
    assert series["throughput"] == pytest.approx(replies / np.diff(edges))
    assert series["success_ratio"] == pytest.approx(
        np.histogram(every.arrived[every.ok], edges)[0] / arrivals
    )


def test_the_value_of_a_failed_write_goes_stale_too():
    """Writes in the east fail but stay on its replica. Reads of them miss the later writes of the west."""
    result = run(
        model=f"{LEADERLESS}(r=1, w=2)",
        links=f"{TWO_SITES}, clients=east|west|west|west|west",
        keys=2,
        read_fraction=0.9,
        faults="kind=isolate, node=0, at=0.2",
        keep="sites",
    )
    # At the last write of a key, the west is four times as likely as the east.
    assert result["east.stale_fraction"] > 0.5


@pytest.mark.parametrize("store", STORES)
@pytest.mark.parametrize("load", [{}, {"clients": 3, "duration": 1.5}])
def test_keeping_tables_changes_nothing_and_a_healthy_run_has_no_warning(store, load):
    plain = run(model=store, **load)
    kept = run(model=store, **load, keep=["series", "sites", "machines", "history"])
    assert (plain.fingerprint, plain.latency_mean) == (kept.fingerprint, kept.latency_mean)
    assert (plain.success_ratio, plain.lost, plain.violations, warned(plain)) == (1, 0, 0, {})
    assert len(kept.table("series")) == 100
    resource = "disk" if kept.bottleneck == "disk" else "processor"
    assert kept.table("machines")[resource][int(kept.bottleneck_node)] == kept.utilisation


def test_a_closed_loop_sends_a_request_for_each_reply():
    """A request takes two round trips of 10 ms, so five clients get 250 replies a second."""
    assert run(clients=5, delay="5ms", read_fraction=0, **FREE).throughput == pytest.approx(250, rel=0.01)


@pytest.mark.parametrize("store", STORES)
@pytest.mark.parametrize(
    "changes",
    [
        {"arrival_rate": 1, "duration": 60},
        {"arrival_rate": 10, "delay": "160ms", "timeout": 2, "duration": 30},
        {"arrival_rate": 20, "fsync": "exponential(5ms)", "duration": 30},
        {"arrival_rate": 20, "links": TWO_SITES, "faults": "kind=crash, node=2, at=0", "duration": 30},
        {"faults": "kind=disk_slow, node=each, amount=30, at=2"},
    ],
)
def test_rare_distant_or_evenly_slow_writes_are_no_outage(store, changes):
    assert run(model=store, **changes).unavailability == 0


@pytest.mark.parametrize(("rate", "lasts"), [(1000, 0.1), (400, 0.5), (400, 2), (40, 2)])
def test_outages_add_up_whether_or_not_writes_time_out(rate, lasts):
    result = run(nodes=1, arrival_rate=rate, duration=11, faults=pause_all(2, 5, 8, lasts=lasts), **FREE)
    assert result.unavailability == pytest.approx(3 * lasts, rel=0.06)


def test_an_election_is_an_outage_although_no_request_fails():
    """Both followers time out 0.4 to 0.45 s after the crash, and clients need up to two retries of 20 ms."""
    design = f"{RAFT}(election_timeout=0.4, election_spread=0.05, retry_timeout=20ms)"
    result = run(model=design, faults="kind=crash, node=leader, at=2")
    assert result.success_ratio == 1
    assert 0.39 < result.unavailability < 0.5


def test_a_site_that_is_cut_off_has_an_outage_of_its_own():
    result = run(model=LEADERLESS, links=TWO_SITES, faults="kind=isolate, node=0, at=2", keep="sites")
    east, west = result.table("sites")
    assert east["unavailability"] == pytest.approx(2, abs=0.05)
    assert east["success_ratio"] == pytest.approx(1 / 3, abs=0.05)
    assert west["unavailability"] == result.unavailability == 0


def test_without_writes_or_replies_nothing_is_claimed():
    assert np.isnan(run(read_fraction=1).unavailability)
    dead = run(faults="kind=crash, node=each, at=0")
    assert dead.is_linearizable == "unknown"
    assert (dead.success_ratio, dead.unavailability) == (0, 3)


def test_thousands_of_unanswered_writes_of_one_key_are_checked():
    assert run(keys=1, arrival_rate=3000, timeout=0.1, faults=pause_all(1.5, lasts=1.5)).is_linearizable == 1


@pytest.mark.parametrize(
    ("resource", "limit"),
    [
        ("processor", {"processing": "1ms", "read_fraction": 1}),
        ("network card", {"node_bandwidth": 1e7}),
        ("disk", {"fsync": "10ms", "fsync_bytes": 101_000}),
    ],
)
def test_overload_names_the_resource(resource, limit):
    """Each limit lets one machine take 1000 requests of 10 kB a second."""
    machine = FREE | {"nodes": 1, "read_fraction": 0, "value_size": 10_000} | limit
    below = run(arrival_rate=850, **machine, keep="machines")
    used = below["machines.0.disk_bandwidth"] if resource == "disk" else below.utilisation
    assert used == pytest.approx(0.85, abs=0.05)
    assert not warned(below)
    above = run(arrival_rate=1200, **machine)
    assert f"{resource} of machine 0" in warned(above)["overload", "arrival_rate"]


def test_a_full_processor_that_keeps_up_by_batching_is_no_overload():
    result = run(nodes=1, processing="1ms", fsync="1us", arrival_rate=850, read_fraction=0)
    assert result.utilisation > 0.99
    assert not warned(result)


def test_too_few_connections_are_told():
    assert set(warned(run(connections=3))) == {("event", "connections")}
    assert ("overload", "arrival_rate") in warned(run(connections=1, arrival_rate=600, timeout=10))


def test_one_error_lists_the_values_on_which_design_and_bed_disagree():
    design = f"{RAFT}(nodes=5, clients=7, fsync=9ms, loss=0, faults=(kind=crash, node=4, at=2))"
    with pytest.raises(ValueError, match="disagree about nodes, clients, fsync, faults. "):
        run(model=design, nodes=3, clients=2, fsync="1ms", loss=0, faults=None)


def test_a_timer_that_is_chosen_stays_even_at_its_default():
    assert run(delay="20ms").failure_timeout == pytest.approx(5 * 0.04)
    assert run(delay="20ms", model=f"{RAFT}(election_timeout=0.15)").failure_timeout == 0.15


def test_a_design_need_only_fit_the_beds_machines():
    design = f"{LEADERLESS}(n=7, r=4, w=4)"
    assert run(model=design, nodes=7, arrival_rate=20).success_ratio == 1
    with pytest.raises(ValueError, match="nodes"):
        run(model=design)


@pytest.mark.parametrize(
    ("changes", "key"),
    [
        ({"model": f"{RAFT}(heartbeat_interval=1)"}, ("setting", "model.heartbeat_interval")),
        ({"faults": "kind=crash, node=0, at=0.5, lasts=0.1"}, ("warmup", "faults")),
        ({"faults": "kind=crash, node=0, at=50"}, ("unreached", "faults")),
        ({"faults": "kind=crash, node=0, at=4", "delay": "20ms"}, ("event", "duration")),
        ({"delay": "0.6s"}, ("setting", "timeout")),
    ],
)
@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_warnings(changes, key):
    assert key in warned(run(**changes))


def test_an_idle_setting_of_the_design_is_refused():
    with pytest.raises(ValueError, match="model.lease_margin has no effect: .* read_mode is lease"):
        run(model=f"{RAFT}(lease_margin=0.3)")


def test_samples_and_mixtures_reach_the_store():
    """A write to one machine takes two delays of 2 ms and an fsync of 5 ms on average."""
    drawn = {"delay": "mixture(1: 1ms, 1: 3ms)", "fsync": dl.empirical([0.005] * 100)}
    result = run(nodes=1, clients=1, read_fraction=0, **FREE | drawn)
    assert result.latency_mean == pytest.approx(0.009, rel=0.03)
    paused = run(
        nodes=1, faults=dl.fault("pause", node="leader", at=2, lasts=dl.empirical([0.5] * 100)), **FREE
    )
    assert paused.unavailability == pytest.approx(0.5, abs=0.03)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"model": "caching.tier"}, "not a store.*consensus.raft"),
        ({"model": "messaging.queue"}, "not a store"),
        ({"model": "queueing.station"}, "not a store"),
        ({"model": BED}, "not a store"),
        ({"nodes": 64}, "nodes"),
        ({"faults": "kind=crash, node=3, at=2"}, "faults"),
        ({"arrival_rate": 1e6, "duration": 60}, "arrival_rate and duration.*at most"),
        ({"arrival_rate": 1e5, "duration": 30, "read_fraction": 0}, "at most 2000000"),
        ({"clients": 1000, "duration": 1e4}, "clients and duration.*at most"),
        ({"duration": 1, "warmup": 2}, "warmup"),
    ],
)
def test_refusals(changes, message):
    with pytest.raises(ValueError, match=message):
        run(**changes)


def test_it_can_be_the_subject_of_a_fault_campaign():
    """All machines are down for the last of two measured seconds."""
    subject = f"{BED}(arrival_rate=200, duration=3, model.election_timeout=0.2)"
    result = dl.run(
        "lab.fault_campaign", subject=subject, fault="faults+=(kind=crash, node=each, at=2)", runs=4
    )
    assert result.effect == pytest.approx(-0.5, abs=0.05)


@pytest.mark.parametrize("store", ["etcd", *STORES])
@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_a_client_that_asks_a_dead_follower_is_no_outage(store, fault):
    rare = {"model": store, "arrival_rate": 20, "read_fraction": 0.9, "duration": 30}
    assert run(faults=f"kind={fault}, node=1, at=2s, lasts=26s", **rare).unavailability == 0


@pytest.mark.parametrize("store", ["etcd", RAFT, STORES[1], f"{PRIMARY}(ack=majority)", LEADERLESS])
def test_rare_writes_still_show_the_loss_of_a_majority(store):
    down = "kind=crash, node=1, at=2s, lasts=6s; kind=crash, node=2, at=2s, lasts=6s"
    result = run(model=store, arrival_rate=20, read_fraction=0.9, duration=30, faults=down)
    assert result.unavailability > 4

"""messaging.partitioned_log as a component of services.graph."""

import numpy as np
import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
pytestmark = pytest.mark.filterwarnings("error")
STORE = "name=store, workers=64, service=1ms"
LOAD = {"arrival_rate": 200, "jobs": 2000, "warmup_fraction": 0, "max_attempts": 1}
QUICK_FAILOVER = "broker_session=0.3, request_timeout=0.3"
CRASHES = "consumer_crash_rate=0.3, consumer_restart=0.5, session_timeout=1, service=5ms, poll_records=20"


def topology(settings="", row="timeout=none", store=None):
    log = f"name=log, workers=10000, {row}, model={LOG}({settings})"
    return log if store is None else f"{log}, calls=store; {store}"


class Own:
    """The metrics of the log in a run of the graph."""

    def __init__(self, run):
        self.run = run

    def __getitem__(self, name):
        return self.run[f"log.model.{name}"]


def system(settings="", row="timeout=none", store=None, seed=1, **graph):
    run = dl.run("services.graph", topology=topology(settings, row, store), seed=seed, **LOAD | graph)
    assert run["violations"] == 0
    return run, Own(run)


def agree(a, b):
    """Whether two samples have the same mean, within 3.5 standard errors."""
    error = np.sqrt(np.var(a, ddof=1) / len(a) + np.var(b, ddof=1) / len(b))
    return abs(np.mean(a) - np.mean(b)) <= 3.5 * error


@pytest.mark.parametrize(
    "faults", [None, "kind=crash, node={}leader, at=3s, lasts=2s", "kind=isolate, node={}1, at=3s, lasts=2s"]
)
def test_alone_in_a_graph_it_agrees_with_the_model(faults):
    settings = {"request_timeout": 1, "service": "exponential(8ms)", "commit": "after"}
    settings |= {"broker_session": 1} if faults else {}
    text = ", ".join(f"{name}={value}" for name, value in settings.items())
    inside = [system(text, seed=k, faults=faults and faults.format("log."))[1] for k in range(12)]
    alone = [dl.run(LOG, seed=k, faults=faults and faults.format(""), **settings) for k in range(12)]
    delays = [f"{name}_mean" for name in ("latency", "watermark_delay", "end_to_end", "consumer_wait")]
    means = ["batch_records", "writable", "isr_size", "consumer_lag"]
    for name in ["throughput", "consumer_throughput", "committed_throughput", *means, *delays]:
        assert agree([own[name] for own in inside], [run[name] for run in alone]), name


def test_the_reply_is_the_outcome_of_the_producer():
    run, own = system("produce_errors=0.2, disconnects=0.05, producer_retries=0")
    assert min(own["records_refused"], own["records_unknown"]) > 0
    assert run["acknowledged_writes"] == own["records_acknowledged"]
    assert run["success_ratio"] == own["success_ratio"]
    assert run["effects_lost"] == run["effects_duplicated"] == run["effects_pending"] == 0


def test_a_call_takes_the_place_of_work():
    _, calls = system("service=1ms", store="name=store, workers=64, service=7ms")
    _, works = system("service=8ms")
    assert calls["end_to_end_mean"] == pytest.approx(works["end_to_end_mean"], rel=1e-3)
    assert calls["consumed"] == works["consumed"] == LOAD["jobs"]


@pytest.mark.parametrize(("readers", "store"), [(0, None), (4, None), (4, STORE)])
def test_retries_of_a_producer_duplicate_effects_unless_it_is_idempotent(readers, store):
    run, own = system(f"consumers={readers}, disconnects=0.05, idempotence=false", store=store)
    assert run["effects_duplicated"] == own["records_duplicated"] > 0
    assert own["reprocessed"] == (own["records_duplicated"] if readers else 0)
    run, own = system(f"consumers={readers}, disconnects=0.05", store=store)
    assert own["batches_retried"] > 0
    assert run["effects_duplicated"] == run["effects_lost"] == 0


@pytest.mark.parametrize("store", [None, STORE])
def test_the_time_of_the_commit_decides_what_a_crash_does(store):
    run, own = system(f"{CRASHES}, commit=auto", store=store)
    assert run["effects_duplicated"] == own["reprocessed"] > 0
    assert run["effects_lost"] == run["effects_pending"] == 0
    run, own = system(f"{CRASHES}, commit=before", store=store)
    assert run["effects_lost"] == own["records_skipped"] > 0
    assert run["effects_duplicated"] == run["effects_pending"] == 0


def test_a_call_takes_effect_although_its_consumer_has_crashed():
    settings = f"{CRASHES}, commit=after".replace("poll_records=20", "poll_records=1")
    run, own = system(settings, store="name=store, service=10ms")
    assert run["effects_duplicated"] == own["reprocessed"] > 0


def test_offsets_in_the_transaction_of_the_effects_repeat_nothing():
    run, own = system(f"{CRASHES}, commit=txn")
    assert own["consumer_crashes"] > 0
    assert run["effects_duplicated"] == run["effects_lost"] == run["effects_pending"] == 0


def test_an_unclean_election_loses_stored_records():
    settings = f"consumers=0, partitions=1, min_insync=1, replica_lag_max=0.5, {QUICK_FAILOVER}"
    faults = "kind=clog, node=log.1, at=1s, lasts=4s; kind=clog, node=log.2, at=1s, lasts=4s; "
    faults += "kind=pause, node=log.0, at=4s, lasts=2s"
    run, own = system(f"{settings}, unclean=true", faults=faults)
    assert own["unclean_elections"] == 1
    assert run["effects_lost"] == own["records_lost"] > 400
    run, own = system(settings, faults=faults)
    assert run["effects_lost"] == own["records_lost"] == 0


@pytest.mark.parametrize("acks", ["none", "leader"])
@pytest.mark.parametrize("readers", [0, 4])
def test_early_acknowledgements_are_lost_with_an_isolated_leader(acks, readers):
    settings = f"consumers={readers}, acks={acks}, {QUICK_FAILOVER}"
    run, own = system(settings, faults="kind=isolate, node=log.leader, at=3s, lasts=1s")
    assert run["effects_lost"] == own["records_lost"] > 0
    assert run["effects_pending"] == 0


def test_records_are_lost_with_the_only_disk():
    settings = f"consumers=0, replication_factor=1, delivery_timeout=1, {QUICK_FAILOVER}"
    run, own = system(settings, faults="kind=crash, node=log.0, at=5s")
    assert run["effects_lost"] == own["records_lost"] > 0


def test_failed_calls_are_failed_attempts():
    failing = f"{STORE}, error_probability=0.3"
    run, own = system("max_deliveries=2, redelivery_delay=1ms", store=failing)
    jobs = LOAD["jobs"]
    assert own["failed_attempts"] == pytest.approx(jobs * 0.39, abs=4 * np.sqrt(jobs * 0.42))
    assert own["dead_letters"] == pytest.approx(jobs * 0.09, abs=4 * np.sqrt(jobs * 0.09))
    assert run["effects_lost"] == own["dead_letters"] == jobs - own["consumed"]


def test_poison_never_reaches_the_store():
    run, own = system("poison=0.02, max_deliveries=5, redelivery_delay=1ms, dead_letter=false", store=STORE)
    assert run["effects_lost"] == own["discarded"] == own["failed_attempts"] / 5 > 0
    assert run["effects_duplicated"] == 0


def test_a_redrive_delivers_dead_letters_out_of_order():
    outage = {"store": STORE, "faults": "kind=crash, node=store, at=2s, lasts=1s", "keys": 1}
    run, own = system("max_deliveries=1", **outage)
    assert run["effects_lost"] == own["dead_letters"] > 100
    assert run["effects_out_of_order"] == 0
    again, after = system("max_deliveries=1, redrive_at=30", **outage)
    assert again["effects_lost"] == again["effects_pending"] == after["dead_letters"] == 0
    assert again["effects_out_of_order"] == own["dead_letters"]


def test_only_the_partition_of_a_key_keeps_its_order():
    busy = "service=exponential(15ms)"
    assert system(busy, keys=20)[0]["effects_out_of_order"] == 0
    assert system(f"{busy}, partitioner=random", keys=20)[0]["effects_out_of_order"] > 50


def test_a_backlog_is_pending_until_it_has_drained():
    slow = "consumers=1, service=10ms"
    with pytest.warns(dl.DistlabWarning, match="log: work arrives faster"):
        run, own = system(slow, drain_time=1)
    assert run["effects_pending"] == own["unconsumed"] > 500
    assert run["effects_lost"] == 0
    with pytest.warns(dl.DistlabWarning, match="log: work arrives faster"):
        run, own = system(slow)
    assert run["effects_pending"] == own["unconsumed"] == 0
    assert own["consumer_throughput"] == pytest.approx(100, rel=0.01)


def test_retention_loses_writes_and_compaction_replaces_them():
    slow = "consumers=1, partitions=1, service=10ms, poll_records=5, segment_bytes=2e4, cleanup_interval=0.5"
    run, own = system(f"{slow}, retention=1", keys=10)
    assert run["effects_lost"] == own["reset_skipped"] > 0
    run, own = system(f"{slow}, cleanup=compact", keys=10)
    assert own["consumed"] < 0.8 * LOAD["jobs"]
    assert run["effects_lost"] == run["effects_pending"] == 0


@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_the_warm_up_is_not_measured():
    early = {"faults": "kind=pause, node=log.0, at=0.1s, lasts=1s"}
    _, calm = system()
    _, whole = system(**early)
    with pytest.warns(dl.DistlabWarning, match="comes too early"):
        _, late = system(warmup_fraction=0.3, **early)
    assert whole["latency_mean"] > 3 * calm["latency_mean"]
    assert late["latency_mean"] == pytest.approx(calm["latency_mean"], rel=0.05)
    assert whole["writable"] < late["writable"] == pytest.approx(1)


def test_a_closed_load_outlasts_the_estimate_of_its_duration():
    closed = {"load": "closed", "clients": 4, "think_time": 0, "arrival_rate": 80}
    run, own = system(f"power_loss_at=2, restart=0.1, {QUICK_FAILOVER}", **closed)
    assert own["leader_changes"] > 0
    run, own = system(**closed)
    assert own["throughput"] == pytest.approx(4 / run["latency_mean"], rel=0.01)
    assert own["consumed"] == run["acknowledged_writes"] == LOAD["jobs"]


def test_after_a_cold_start_the_group_has_to_form():
    assert system()[1]["longest_pause"] == 0
    run, own = system("initial_rebalance_delay=2", cold_start=True)
    assert own["longest_pause"] == pytest.approx(2, abs=0.01)
    assert own["rebalances"] == 1
    assert own["partitions_moved"] == run["effects_lost"] == run["effects_duplicated"] == 0


@pytest.mark.parametrize("propagation", ["check", "cancel"])
def test_no_record_is_first_sent_after_its_deadline(propagation):
    lingering = "partitions=1, linger=50ms, batch_bytes=1e6"
    _, own = system(lingering, row="timeout=20ms")
    assert own["records_stored"] == LOAD["jobs"]
    run, own = system(lingering, row=f"timeout=20ms, deadline_propagation={propagation}")
    assert own["records_refused"] > LOAD["jobs"] / 3
    assert own["records_stored"] == own["consumed"] == LOAD["jobs"] - own["records_refused"]
    assert own["records_stored"] > run["acknowledged_writes"] > 0
    assert own["latency_mean"] < 0.02


def test_no_batch_is_retried_after_the_deadlines_of_its_records():
    failing = "produce_errors=0.3, batch_bytes=0, idempotence=false"
    assert system(failing, row="timeout=50ms", arrival_rate=10)[1]["batches_retried"] > 0.2
    run, own = system(failing, row="timeout=50ms, deadline_propagation=check", arrival_rate=10)
    assert own["batches_retried"] == own["records_pending"] == 0
    assert run["effects_lost"] == run["effects_duplicated"] == 0


def test_tables_change_no_result():
    plain, own = system(CRASHES, store=STORE)
    tables = [f"log.{table.name}" for table in dl.models()[LOG].outputs]
    kept, same = system(CRASHES, store=STORE, keep=tables)
    assert len(kept.tables["log.records"]) == LOAD["jobs"]
    assert kept.tables["log.series"]["throughput"]["num"].sum() == LOAD["jobs"]
    assert all(kept[name] == plain[name] for name in ("latency_mean", "effects_duplicated"))
    assert all(same[name] == own[name] for name in ("end_to_end_mean", "consumer_lag", "pause_time"))


def test_the_preset_of_kafka_is_a_component():
    log = {"name": "log", "model": dl.preset("kafka"), "calls": "store"}
    run = dl.run("services.graph", topology=dl.table([log, {"name": "store", "service": "1ms"}]), **LOAD)
    assert run["acknowledged_writes"] == LOAD["jobs"]
    assert run["effects_lost"] == run["effects_pending"] == run["violations"] == 0


@pytest.mark.parametrize(
    ("settings", "store", "words"),
    [
        ("arrival_rate=5", None, "leave out arrival_rate"),
        ("heal_time=5", None, "leave out heal_time"),
        ("scenario=processor", None, "scenario = cluster"),
        ("transaction_interval=1", None, "leave out transaction_interval"),
        ("group_plan=(time=1, change=arrival_rate, value=2)", None, "the graph decides"),
        ("consumers=0", STORE, "consumers > 0"),
        ("commit=txn", STORE, "commit = txn"),
        ("dependency_outage=5", STORE, "leave out dependency_outage"),
    ],
)
def test_what_cannot_work_is_refused(settings, store, words):
    with pytest.raises(ValueError, match=words):
        system(settings, store=store)


def test_a_limit_on_deliveries_changes_nothing_if_no_attempt_can_fail():
    (limited, _), (plain, _) = system("max_deliveries=2"), system()
    assert limited.fingerprint == plain.fingerprint and not limited.warnings

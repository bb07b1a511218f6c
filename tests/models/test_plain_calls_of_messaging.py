"""Plain calls of brokers, transactions and batch jobs against answers that are worked out by hand.

None of them has a timeout, retry, bound or fault that the call does not name.
"""

import math

import numpy as np
import pytest

import distlab as dl

QUEUE, LOG, ENGINE, SAGA = (
    "messaging.queue",
    "messaging.partitioned_log",
    "transactions.engine",
    "transactions.saga",
)
ONE_MESSAGE = {"arrival_rate": 0, "initial_messages": 1, "seed": 1}
# Two clients update the same row, so one of them waits for the other's only statement.
ONE_ROW = {"isolation": "read_committed", "transaction_count": 2, "concurrency": 2, "keys": 1, "ops": 1}
ONE_ROW |= {"read_fraction": 0, "modify_fraction": 0, "fsync": 0, "seed": 1}


def test_competing_consumers_follow_erlang_c():
    servers, offered = 10, 7
    busy = offered**servers / math.factorial(servers) / (1 - offered / servers)
    waits = busy / (busy + sum(offered**k / math.factorial(k) for k in range(servers)))
    runs = dl.sweep(QUEUE, arrival_rate=70, consumers=servers, duration=300, reps=4, seed=1)
    assert runs.mean("latency_mean") == pytest.approx(0.1 + waits / (100 - 70), rel=0.015)
    assert runs.mean("dead_letters") == runs.mean("duplicates") == 0


@pytest.mark.parametrize("mode", ["queue", "rpc"])
def test_a_message_may_take_a_minute(mode):
    run = dl.run(QUEUE, **ONE_MESSAGE, mode=mode, service="60s")
    assert (run.success_ratio, run.duplicates) == (1, 0)
    assert run.latency_mean == pytest.approx(60)


@pytest.mark.may_warn("model")
def test_a_send_whose_confirmation_is_lost_stays_unanswered():
    run = dl.run(QUEUE, confirm_loss=0.2, duration=100, seed=1)
    assert run.success_ratio == pytest.approx(0.8, abs=0.02)
    assert run.stored == run.sent


def test_a_message_is_delivered_until_it_succeeds():
    runs = dl.sweep(QUEUE, arrival_rate=5, error_probability=0.8, duration=200, reps=4, seed=1)
    assert runs.mean("dead_letters") == 0
    assert runs.mean("deliveries") == pytest.approx(1 / (1 - 0.8), rel=0.05)


def test_a_consumer_of_a_log_gives_no_record_up():
    run = dl.run(LOG, error_probability=0.8, redelivery_delay="1ms", seed=1)
    assert (run.dead_letters, run.consumed) == (0, run.records_sent)


@pytest.mark.parametrize(("protocol", "revoked"), [("classic", 12), ("server_side", 2)])
def test_the_default_assignor_is_that_of_kafka(protocol, revoked):
    """An eager rebalance revokes all 12 partitions. Otherwise the fifth consumer takes 12 // 5 of them."""
    join = {"group_change": "join", "change_at": 10, "duration": 30}
    run = dl.run(LOG, partitions=12, consumers=4, group_protocol=protocol, **join, seed=1)
    assert run.partitions_revoked == revoked


def test_a_dual_write_without_faults_loses_nothing():
    run = dl.run("messaging.outbox_relay", pattern="database_first", events=30_000, event_rate=1, seed=1)
    assert (run.crashes, run.failed_requests, run.lost_events) == (0, 0, 0)


@pytest.mark.may_warn("model", "unsettled")
def test_a_conflict_ends_a_command_or_a_transaction():
    commands = dl.run("messaging.event_store", aggregates=3, commands=1000, crashes=0, seed=1)
    assert 0.1 < commands.conflict_fraction == pytest.approx(1 - commands.success_ratio)
    transactions = dl.run(ENGINE, seed=1)
    assert 100 < transactions.aborts == 1000 - transactions.committed


def test_a_saga_of_slow_steps_completes():
    """Its caller polls for all of the 10 000 s."""
    slow = {"sagas": 1, "steps": 5, "step_time": "2000s", "delay": 0, "fsync": 0}
    run = dl.run(SAGA, **slow, notify="poll", poll_interval=60, seed=1)
    assert (run.success_ratio, run.uninformed_fraction) == (1, 0)
    assert run.latency_mean == pytest.approx(10_000)


@pytest.mark.may_warn("model")
def test_a_saga_that_loses_a_message_is_stuck():
    """Five steps need ten messages."""
    run = dl.run(SAGA, loss=0.02, sagas=5000, seed=1)
    assert run.success_ratio == pytest.approx(0.98**10, abs=0.02)
    assert run.stuck_fraction == pytest.approx(1 - run.success_ratio)


def test_nobody_refuses_a_step_or_votes_no():
    assert dl.run(SAGA, seed=1).success_ratio == 1
    assert dl.run("transactions.atomic_commit", seed=1).success_ratio == 1


@pytest.mark.may_warn("model")
def test_a_task_gets_one_attempt():
    run = dl.run("batch.dag", tasks=10_000, error_probability=0.2, seed=1)
    assert run.success_ratio == pytest.approx(0.8, abs=0.02)


@pytest.mark.may_warn("model")
@pytest.mark.parametrize(
    ("settings", "timeouts"),
    [
        ({"service": "100s"}, 0),
        ({"service": "100s", "system": "postgresql"}, 0),
        ({"service": "49s", "system": "mariadb"}, 0),
        ({"service": "52s", "system": "mariadb"}, 1),
        ({"service": "52s", "system": "mysql"}, 1),
        ({"service": "52s", "system": "mysql", "lock_timeout": 60}, 0),
        ({"service": "0.9s", "deadlock": "timeout"}, 0),
        ({"service": "1.1s", "deadlock": "timeout"}, 1),
    ],
)
def test_a_lock_wait_has_the_limit_of_its_system(settings, timeouts):
    assert dl.run(ENGINE, **ONE_ROW, **settings).lock_timeouts == timeouts


@pytest.mark.may_warn("model", "unsettled", "left_out", "guarantee")
@pytest.mark.parametrize(
    "name",
    ["postgresql_read_committed", "postgresql_serializable", "mysql_repeatable_read", "mariadb_serializable"],
)
def test_a_database_system_brings_the_values_of_its_preset(name):
    preset = dl.preset(name)
    load = {"transaction_count": 200, "keys": 30, "max_attempts": 10, "seed": 1}
    named = dl.run(ENGINE, system=preset["system"], isolation=preset["isolation"], **load)
    assert named.aborts > 0
    np.testing.assert_equal(dict(named.metrics), dict(dl.run(preset, **load).metrics))


def test_a_chosen_value_wins_over_that_of_the_system():
    lost_update = {"script": "r1[x] r2[x] w1[x] c1 w2[x] c2", "interleave": "written", "system": "mysql"}
    assert dl.run(ENGINE, **lost_update).lost_update == 1
    assert dl.run(ENGINE, **lost_update, write_conflict="first_updater").lost_update == 0


@pytest.mark.may_warn("model", "left_out")
@pytest.mark.parametrize(("system", "name"), [("zookeeper", "zookeeper"), ("etcd", "etcd_coordination")])
def test_a_coordination_service_fails_over_like_its_preset(system, name):
    pause = "kind=pause, node=leader, at=8s, lasts=20s"
    load = {"recipe": "config", "nodes": 3, "session_timeout": 30, "faults": pause, "duration": 30, "seed": 1}
    named = dl.run("consensus.coordination_service", system=system, **load)
    np.testing.assert_equal(dict(named.metrics), dict(dl.run(dl.preset(name), **load).metrics))


@pytest.mark.may_warn("model")
def test_the_stories_name_their_faults():
    poisoned = dl.run(dl.preset("poison_messages"), duration=1000, seed=1)
    assert poisoned.dead_letters == pytest.approx(0.001 * poisoned.sent, rel=0.35)
    assert dl.run(dl.preset("failing_sagas"), seed=1).success_ratio == pytest.approx(0.98**5, abs=0.03)
    assert dl.run(dl.preset("vetoed_commits"), seed=1).success_ratio == pytest.approx(0.99**3, abs=0.02)

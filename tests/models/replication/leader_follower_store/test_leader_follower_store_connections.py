"""When a follower loses its connection, and when it has one again."""

import pytest

import distlab as dl

MODEL = "replication.leader_follower_store"
PAIR = {"followers": 1, "ack": "any", "failover": "none", "write_rate": 20, "reads": 0, "op_timeout": 30}
PAIR |= {"warmup": 0, "duration": 20, "reconnect_interval": 5, "seed": 1}


def cut(at, lasts):
    return dl.fault("isolate", node=1, at=at, lasts=lasts)


def crash(node, at, lasts):
    return dl.fault("crash", node=node, at=at, lasts=lasts)


@pytest.mark.parametrize(
    ("faults", "changes", "outage"),
    [
        ([cut(1, 3)], {}, 3),
        ([cut(1, 3)], {"cuts_disconnect": True}, 5),
        ([cut(1, 6)], {"cuts_disconnect": True}, 10),
        ([cut(1, 3), cut(8, 1)], {"cuts_disconnect": True}, 5 + 3),  # attempts at 1, 6 and 11
        ([cut(1, 1), crash(1, 2, 1)], {"cuts_disconnect": True}, 2),
        ([crash(1, 1, 3)], {}, 3),
        ([crash(0, 1, 2)], {}, 5),
        ([crash(0, 1, 2), cut(4, 3)], {}, 6),  # the attempt at 6 hangs until 7
        ([crash(0, 1, 2)], {"reconnect_interval": None}, 2),
        (
            [crash(0, 1, 30)],
            {"followers": 2, "failover": "manual", "failover_timeout": 2, "op_timeout": 0.05},
            2,
        ),
    ],
)
def test_writes_wait_until_an_attempt_succeeds(faults, changes, outage):
    run = dl.run(MODEL, **PAIR | changes, faults=dl.faults(*faults), heartbeat_interval=0.05)
    assert run["unavailability"] == pytest.approx(outage, abs=0.2)


def test_the_log_resumes_without_a_write_or_a_heartbeat():
    quiet = PAIR | {"write_rate": 0.5, "heartbeat_interval": 9, "reconnect_interval": 10}
    run = dl.run(MODEL, **quiet, faults=dl.faults(cut(1, 3)), cuts_disconnect=True, keep="lag")
    lag = run.tables["lag"]
    assert lag["time"][lag["lag"] > 1].max() == pytest.approx(11, abs=0.02)


def test_the_trace_has_each_attempt():
    run = dl.run(MODEL, **PAIR | {"write_rate": 1}, faults=dl.faults(crash(0, 1, 6)), keep="trace")
    text = run.trace.text()
    assert [text.count(note) for note in ("is disconnected", "cannot connect", "reconnects")] == [1, 2, 1]


def test_a_majority_keeps_its_writes():
    faults = {"crash_rate": 0.2, "restart": "exponential(1s)", "partition_rate": 0.3, "heal_time": 5}
    times = {"failover_timeout": 0.5, "heartbeat_interval": 0.1, "reconnect_interval": 0.8}
    found = dl.sweep(
        MODEL, **faults, **times, cuts_disconnect=True, ack="majority", write_rate=50, reps=20, seed=1
    )
    assert found.mean("failovers") > 1
    assert found.mean("violations") == found.mean("lost") == found.mean("stuck") == 0


def test_the_scene_shows_a_follower_that_waits_for_its_next_attempt():
    run = dl.run(MODEL, **PAIR | {"write_rate": 1}, faults=dl.faults(cut(1, 2)), cuts_disconnect=True)
    scene = run.show(window=(0, 8))
    assert ["disconnected" in scene.still(time).svg for time in (0.5, 5, 6.1)] == [False, True, False]

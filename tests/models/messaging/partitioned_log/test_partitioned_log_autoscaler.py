"""The autoscaler of the consumers of messaging.partitioned_log."""

import numpy as np
import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
GROUP = {"consumers": 1, "service": "20ms", "commit": "after", "poll_records": 10, "heartbeat_interval": 0.5}
GROUP |= {"assignor": "cooperative_sticky"}
SCALED = GROUP | {"autoscaler": "target", "scale_period": 1, "startup_time": 2, "duration": 30}


def decisions(**changes):
    run = dl.run(LOG, seed=1, keep="autoscaling", **SCALED | changes)
    assert run["violations"] == 0
    return run, run.tables["autoscaling"]


def test_it_recommends_the_lag_divided_by_the_target():
    _, rows = decisions(scale_tolerance=0, target_lag=50)
    assert list(rows["time"]) == pytest.approx(range(1, 31))
    assert list(rows["recommended"]) == list(np.clip(np.ceil(rows["consumer_lag"] / 50), 1, 12))


@pytest.mark.may_warn("overload")
def test_new_consumers_work_off_the_lag():
    fixed = dl.run(LOG, seed=1, duration=30, **GROUP | {"heartbeat_interval": None})
    run, rows = decisions(target_lag=50)
    assert fixed["peak_consumers"] == 1
    assert fixed["final_lag"] > 4000
    assert run["peak_consumers"] == rows["consumers"].max() > 4
    assert run["unconsumed"] == run["reprocessed"] == 0
    assert decisions(target_lag=50, heal_time=2)[0]["final_lag"] == 0


def test_a_consumer_joins_after_its_startup_time():
    _, rows = decisions(target_lag=1, startup_time=5, max_replicas=3)
    assert list(rows["consumers"][:7]) == [1, 1, 1, 1, 1, 3, 3]
    assert list(rows["starting"][:7]) == [2, 2, 2, 2, 2, 0, 0]


def test_it_equals_a_plan_with_the_same_steps():
    run, _ = decisions(target_lag=0.01, max_replicas=5, scale_growth=None)
    plan = dl.run(LOG, seed=1, duration=30, group_plan="time=3, change=consumers, value=5", **GROUP)
    for name in ("end_to_end_mean", "consumer_lag", "rebalances", "peak_consumers"):
        assert run[name] == pytest.approx(plan[name], rel=1e-9)


def test_an_idle_group_shrinks_to_nothing():
    run, rows = decisions(consumers=8, min_replicas=0, scale_down_window=5, heal_time=100)
    assert rows["consumers"][-1] == 0
    assert run["consumed"] == run["records_stored"]
    assert run["reprocessed"] == 0


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"min_replicas": 5, "max_replicas": 4}, "must not exceed max_replicas"),
        ({"change_at": 1, "group_change": "join"}, "autoscaler decides"),
        ({"group_plan": "time=1, change=consumers, value=2"}, "autoscaler decides"),
    ],
)
def test_conflicting_settings_are_refused(changes, words):
    with pytest.raises(ValueError, match=words):
        decisions(**changes)


def test_more_consumers_swamp_their_store_and_a_limit_saves_it():
    def run(most):
        log = f"{LOG}(partitions=32, consumers=1, service=1ms, poll_records=10, commit=after, "
        log += "max_deliveries=none, redelivery_delay=10ms, heartbeat_interval=0.5, autoscaler=target, "
        log += f"target_lag=10, scale_period=2, startup_time=2, scale_growth=none, max_replicas={most})"
        store = "name=store, workers=2, service=exponential(10ms), timeout=100ms, max_attempts=1"
        rows = f"name=log, calls=store, workers=64, timeout=1s, max_attempts=3, model={log}; {store}"
        load = {"arrival_rate": 150, "jobs": 10_000, "drain_time": 10}
        return dl.run("services.graph", topology=rows, **load, queue=128, seed=1)

    swamped, limited = run(32), run(8)
    assert (swamped["log.peak_consumers"], limited["log.peak_consumers"]) == (32, 8)
    assert swamped["log.consumer_throughput"] < 50
    assert swamped["effects_pending"] > 5000
    assert limited["log.consumer_throughput"] == pytest.approx(150, rel=0.05)
    assert limited["effects_pending"] == 0


def test_only_a_chosen_run_ends_before_the_first_decision_and_warns():
    run = dl.run(LOG, autoscaler="target")
    assert run.params["duration"] == 4 * run.params["scale_period"]
    with pytest.warns(dl.SettlingWarning, match="slowest timer takes about 15 s, but the run ends at 10 s"):
        dl.run(LOG, autoscaler="target", duration=10)

"""Changes of a group that has been scaled, and a rolling restart that the end of the run cuts short."""

import warnings

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error")

LOG = "messaging.partitioned_log"
ROLL = {"consumers": 6, "partitions": 6, "arrival_rate": 5, "group_change": "rolling_restart"}
ROLL |= {"assignor": "cooperative_sticky"}


@pytest.mark.parametrize("assignor", ["range", "cooperative_sticky"])
def test_the_named_duration_covers_all_consumers(assignor: str) -> None:
    roll = ROLL | {"assignor": assignor, "change_at": 10, "heal_time": 2}
    with pytest.warns(dl.DistlabWarning, match="restarted 2 of 6 consumers: raise duration to 174 s"):
        dl.run(LOG, **roll, duration=60)
    enough, long = (dl.run(LOG, **roll, duration=t) for t in (174, 400))
    assert enough["partitions_moved"] == long["partitions_moved"]
    followed = dl.run(LOG, **roll | {"heal_time": None}, duration=60)
    assert followed["partitions_revoked"] == long["partitions_revoked"]


def test_the_consumers_are_those_that_the_autoscaler_has_left() -> None:
    scaled = {"autoscaler": "target", "min_replicas": 2, "target_lag": 1000, "scale_down_window": 10}
    with pytest.warns(dl.DistlabWarning, match="restarted 1 of 2 consumers"):
        dl.run(LOG, **ROLL, **scaled, change_at=100, duration=120, heal_time=2)


def test_the_lines_of_find_complete_the_restart() -> None:
    hits = dl.find("rolling restart", kind="parameter")
    assert {"group_change", "roll_interval"} <= set(hits.names)
    for hit in hits:
        assert "rolling_restart" in hit.line
        eval(hit.line)


def scaled_to(count: int, **how: object) -> dl.Run:
    plan = dl.table([{"time": 10, "change": "consumers", "value": count}])
    return dl.run(
        LOG, **ROLL | {"group_plan": plan, "change_at": 50, "duration": 400, "partitions": 12} | how
    )


@pytest.mark.parametrize("change", ["leave", "crash", "restart", "rolling_restart", "join", "outage"])
@pytest.mark.parametrize("count", [2, 9])
def test_a_change_meets_the_group_that_the_plan_has_made(change: str, count: int) -> None:
    stops = {"rolling_restart": count, "outage": count, "join": 0}.get(change, 1)
    owners = count + {"leave": -1, "join": 1}.get(change, 0)
    for seed in range(4):
        run = scaled_to(count, group_change=change, seed=seed, keep="ownership", trace=True)
        rows = run.tables["ownership"]
        assert len(run.trace.chosen(start=50, kinds="crash")) == stops
        assert len(set(rows["consumer"][rows["end"] >= 400])) == owners


def test_the_consumers_are_those_of_the_plan() -> None:
    with pytest.warns(dl.DistlabWarning, match="restarted 2 of 9 consumers"):
        scaled_to(9, duration=100, heal_time=2)


def test_a_change_of_a_removed_consumer_warns() -> None:
    with pytest.warns(dl.DistlabWarning, match="hits no consumer: at 50 s, the group has been scaled to 2"):
        scaled_to(2, group_change="restart", changed_consumer=4)


def test_consumers_that_are_removed_meanwhile_need_no_restart() -> None:
    assert scaled_to(2, change_at=5, duration=80)["rebalances"] > 0


def test_a_consumer_that_still_finishes_its_batch_has_not_restarted() -> None:
    with pytest.warns(dl.DistlabWarning, match="restarted 0 of 6 consumers"):
        dl.run(LOG, **ROLL, service=dl.constant(40), heal_time=2, change_at=10, duration=30)


def test_busy_consumers_stay_if_the_plan_wants_them_again() -> None:
    plan = dl.table([{"time": t, "change": "consumers", "value": n} for t, n in ((10, 2), (11, 4))])
    how = {"consumers": 4, "partitions": 4, "arrival_rate": 5, "service": dl.constant(20), "poll_records": 1}
    with warnings.catch_warnings(action="ignore"):
        assert dl.run(LOG, **how, group_plan=plan, duration=60)["partitions_moved"] == 0


@pytest.mark.parametrize(
    ("change", "at"), [("join", 10), ("leave", 10), ("outage", 9), ("restart", 9), ("crash", 9)]
)
def test_a_plan_that_undoes_the_change_warns(change: str, at: float) -> None:
    with pytest.warns(dl.DistlabWarning, match="sets consumers at 10 s, which undoes group_change"):
        scaled_to(6, group_change=change, change_at=at)
    scaled_to(6, group_change=change, change_at=11)


def test_a_later_rebalance_is_not_blamed_on_the_restart() -> None:
    dl.run(
        LOG,
        **ROLL,
        change_at=20,
        duration=300.01,
        heal_time=0,
        group_plan="time=300, change=consumers, value=3",
    )


@pytest.mark.parametrize(
    "how",
    [{"assignor": "range"}, {"assignor": "cooperative_sticky"}, {"group_protocol": "server_side"}],
    ids=str,
)
def test_a_run_warns_until_the_last_rebalance_is_over(how: dict[str, str]) -> None:
    roll = ROLL | how | {"consumers": 4, "partitions": 12, "change_at": 50, "heal_time": 0}
    over = max(dl.run(LOG, **roll, duration=400, keep="ownership").tables["ownership"]["start"])
    with pytest.warns(dl.DistlabWarning, match="restarted 4 of 4 consumers but the group still rebalances"):
        dl.run(LOG, **roll, duration=over - 0.1)
    dl.run(LOG, **roll, duration=over + 0.1)

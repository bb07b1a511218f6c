"""Fault plans of messaging.outbox_relay, against the table of what became of each change."""

import numpy as np
import pytest

import distlab as dl

STORM = "; ".join(
    f"kind={kind}, target=each, rate=0.5, duration=exponential(300ms)"
    for kind in ("crash", "pause", "slow, amount=5")
)


def run(**params):
    return dl.run("messaging.outbox_relay", seed=1, keep="events", **params)


def between(times):
    return int(((times > 2) & (times < 4)).sum())


@pytest.mark.may_warn("setting: step_crash")
def test_an_outage_of_the_broker_loses_the_events_of_a_dual_write_and_none_of_an_outbox():
    outage = "kind=crash, node=broker, time=2, duration=2s"
    dual = run(pattern="database_first", broker_delay="0s", faults=outage)
    assert dual.lost_events == dual.failed_requests == between(dual.table("events")["committed_at"]) > 150
    outbox = run(faults=outage)
    assert (outbox.published, outbox.divergent_keys) == (1000, 0)
    assert between(outbox.table("events")["published_at"]) == 0


@pytest.mark.parametrize("kind", ["crash", "pause"])
@pytest.mark.parametrize(("node", "column"), [("database", "committed_at"), ("relay", "published_at")])
def test_a_node_that_is_down_does_nothing(kind, node, column):
    found = run(poll_interval=0.05, faults=f"kind={kind}, node={node}, time=2, duration=2s")
    times = found.table("events")[column]
    assert between(times) == 0 and np.isfinite(times).all()
    assert found.crashes == (kind == "crash" and node == "relay")


def test_a_slow_broker_takes_as_many_times_as_long():
    found = run(
        pattern="database_first", broker_delay="10ms", faults="kind=slow, node=broker, amount=3, time=0"
    )
    assert found.publish_latency_max == pytest.approx(0.03, rel=0.01)


@pytest.mark.parametrize("faults", [STORM, "kind=crash, target=each, time=1, lasts=100"])
@pytest.mark.parametrize("snapshot", ["never", "initial", "incremental"])
def test_a_connector_loses_nothing_under_faults(faults, snapshot):
    table = {} if snapshot == "never" else {"snapshot_mode": snapshot, "snapshot_rows": 20_000}
    rows = dl.sweep(
        "messaging.outbox_relay", **table, pattern="log_tailing", keys=20, tasks=2, faults=faults,
        reps=10, seed=1,
    ).array  # fmt: skip
    assert not rows["violations"].any() and not rows["divergent_keys"].any() and rows["settled"].all()

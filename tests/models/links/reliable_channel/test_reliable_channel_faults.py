"""Fault plans and the series of links.reliable_channel."""

import numpy as np
import pytest

import distlab as dl

MODEL = "links.reliable_channel"
PROTOCOLS = ["stop_and_wait", "go_back_n", "selective_repeat", "aimd"]


def test_the_series_adds_up_to_the_metrics():
    run = dl.run(MODEL, payload=1460 * 500, keep="series", seed=1)
    series = run.table("series")
    lengths = np.diff([*series["time"], run.completion_time])
    assert series["throughput"] @ lengths == pytest.approx(500)
    assert series["send_rate"] @ lengths == pytest.approx(500 * run.transmissions)
    assert series["window"].mean() == pytest.approx(run.window_mean, rel=0.1)


@pytest.mark.parametrize("protocol", PROTOCOLS[:3])
@pytest.mark.parametrize(
    "fault", ["crash, node=sender", "crash, node=receiver", "pause, node=1", "partition"]
)
@pytest.mark.parametrize("time", [0, 0.2])
def test_an_outage_of_two_seconds_costs_two_seconds(protocol, fault, time):
    how = {"protocol": protocol, "loss": 0, "payload": 5e5}
    run = dl.run(MODEL, **how, faults=f"kind={fault}, time={time}, duration=2s")
    assert run.completion_time - dl.run(MODEL, **how).completion_time == pytest.approx(2, abs=0.1)
    assert run.violations == 0


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_the_payload_survives_many_crashes(protocol):
    plan = "kind=crash, target=each, rate=5, duration=exponential(30ms)"
    for seed in range(5):
        run = dl.run(MODEL, protocol=protocol, payload=2e5, loss=0.05, reorder=0.1, faults=plan, seed=seed)
        assert run.completion_time > 0 and run.violations == 0


@pytest.mark.parametrize("node", [0, 1])
def test_a_transfer_is_given_up_after_a_crash_without_end(node):
    plan = f"kind=crash, node={node}, time=1s; kind=partition, rate=1, duration=0.1s"
    run = dl.run(MODEL, protocol="stop_and_wait", faults=plan)
    assert np.isnan(run.completion_time) and run.transfer_rate == 0


@pytest.mark.parametrize("fault", ["slow, amount=2", "clock_jump, amount=1", "crash, disk=lost"])
def test_a_fault_that_cannot_act_is_refused(fault):
    with pytest.raises(ValueError, match="faults: "):
        dl.run(MODEL, faults=f"kind={fault}, node=0, time=1s")

"""Faults and the series of the idempotent consumer, against its steps and cases worked out by hand."""

import numpy as np
import pytest

import distlab as dl

MODEL = "messaging.idempotent_consumer"
STORM = "kind=crash, target=each, rate=5, duration=50ms; kind=pause, target=each, rate=5, duration=50ms"


def run(**params):
    return dl.run(MODEL, seed=1, **params)


def test_the_series_counts_the_steps():
    found = run(commands=2000, duplicate=0.3, duplicate_delay="50ms", interval=0.5, keep=["series", "events"])
    series, steps = found.table("series"), found.table("events")
    step = next(c for c in dl.models()[MODEL].outputs["steps"].columns if c.name == "step")
    for column, name in (("throughput", "acknowledge"), ("skip_rate", "skip")):
        times = steps["time"][steps["step"] == step.choices.index(name)]
        counts = np.bincount((np.round(times * 1e9) // 500_000_000).astype(int))
        assert series[column] * 0.5 == pytest.approx(counts[:4])
    assert series["offered"] == pytest.approx(1000)


@pytest.mark.parametrize(("guard", "lost"), [("transaction", 0), ("record_first", 5)])
def test_a_crash_interrupts_the_deliveries_of_its_instance(guard, lost):
    """Instance 0 gets every other command. Five are being applied, for 10 ms, and one is being looked up."""
    found = run(
        commands=1000, duplicate=0, guard=guard, faults="kind=crash, node=0, time=0.5015, duration=0.1s"
    )
    assert (found.deliveries, found.lost, found.double_effects) == (1006, lost, 0)


@pytest.mark.parametrize(("pause", "double"), [(0.05, 0), (0.2, 1)])
def test_a_pause_that_outlasts_the_lease_doubles_the_effect(pause, double):
    twice = {"commands": 1, "arrival_rate": 1, "duplicate": 1, "concurrent_share": 1}
    found = run(**twice, guard="lease", lease=0.1, faults=f"kind=pause, node=0, time=5ms, duration={pause}s")
    assert found.double_effects == double


@pytest.mark.parametrize(
    ("fault", "applied"),
    [("pause, node=each", 488), ("crash, node=each", 488), ("pause, node=0", 244 + 500)],
)
def test_commands_of_an_instance_that_is_down_for_good_are_unanswered(fault, applied):
    """One is sent each millisecond, and takes 13 ms. Instance 0 gets every other one."""
    found = run(commands=1000, duplicate=0, faults=f"kind={fault}, time=0.5005")
    assert (found.balance, found.unanswered) == (applied, (1000 - applied) / 1000)
    assert (found.lost, found.violations) == (0, 0)


@pytest.mark.parametrize("faults", [STORM, "kind=crash, target=each, time=0.5, duration=100s"])
def test_a_transaction_applies_each_command_once_under_faults(faults):
    found = run(commands=3000, duplicate=0.5, concurrent_share=0.5, faults=faults)
    assert (found.balance, found.violations) == (3000, 0)
    assert "balance" not in found.theory

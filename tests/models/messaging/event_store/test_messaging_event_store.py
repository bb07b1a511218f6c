"""messaging.event_store against folds in Python, closed forms, and the session checker."""

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unsettled")
RETRYING = dl.preset("conflicting_commands")
NO_COMMANDS = {"commands": 1, "aggregates": 1}
HOT = {"aggregates": 5, "commands": 1500, "snapshot_every": 7, "crashes": 0}
UNCHECKED = "append_without_expected_version"


def near(column: str, expected: float, reps: int = 20, **params: Any) -> None:
    """The mean over repetitions is within four standard errors, and these are small."""
    values = dl.sweep(RETRYING, **params, reps=reps, seed=1).array[column].ravel()
    error = values.std(ddof=1) / math.sqrt(reps)
    assert abs(values.mean() - expected) <= 4 * error
    assert error < 0.03 * expected


def theory(column: str, **params: Any) -> float:
    return float(dl.run(RETRYING, **params, seed=1).theory[column])


def broken(run: Any) -> str:
    return ["none", "fold_equals_state", "stored_once", "read_your_writes"][int(run.broken)]


def streams(run: Any) -> list[Any]:
    events = run.table("events")
    return [events[events["aggregate"] == key] for key in np.unique(events["aggregate"])]


@pytest.mark.parametrize("more", [{}, {"reply_loss": 0.3}, {"snapshot_every": None, "upcasters": 2}])
def test_the_fold_of_the_events_is_the_state_at_every_version(more: dict[str, Any]) -> None:
    run = dl.run(RETRYING, **HOT | more, keep="events", seed=2)
    assert run.conflicts > 100 and run.violations == run.overdrafts == run.duplicates == 0
    assert len(run.table("events")) == run.committed == round(1500 * run.success_ratio)
    for stream in streams(run):
        assert (np.cumsum(stream["amount"]) == stream["balance"]).all()
        assert (np.diff(stream["version"]) == 1).all() and stream["balance"].min() >= 0
        assert (stream["snapshot"] == ((stream["version"] % 7 == 0) & (run.snapshots > 0))).all()


def test_without_an_expected_version_accounts_are_overdrawn() -> None:
    run = dl.run(RETRYING, **HOT, bug=UNCHECKED, keep="events", seed=2)
    folds = [(np.cumsum(stream["amount"]), stream) for stream in streams(run)]
    wrong = sum((fold != stream["balance"]).sum() for fold, stream in folds)
    assert run.conflicts == 0 and broken(run) == "fold_equals_state"
    assert 0 < wrong <= run.violations <= wrong + 5  # one more for the final state of each stream
    assert run.overdrafts == sum(((fold < 0) & (stream["amount"] < 0)).sum() for fold, stream in folds) > 0


def test_a_repeated_append_conflicts_with_itself_unless_its_id_is_known() -> None:
    quiet = {
        "commands": 2000,
        "command_rate": 0.01,
        "zipf": 0,
        "reply_loss": 0.2,
        "retries": 100,
        "crashes": 0,
    }
    run = dl.run(RETRYING, **quiet, seed=1)
    assert (run.committed, run.conflicts, run.success_ratio) == (2000, 0, 1)
    near("duplicates", 2000 * 0.2 / 0.8, **quiet, deduplicate=False)


@pytest.mark.parametrize("k", [10, 100])
def test_a_load_replays_half_of_the_snapshot_interval(k: int) -> None:
    setting = {"snapshot_every": k, "commands": 1000, "zipf": 0}
    near("replayed_mean", (k - 1) / 2, **setting)
    assert theory("replayed_mean", **setting) == (k - 1) / 2


@pytest.mark.parametrize(
    ("more", "seconds"),
    [
        ({"snapshot_every": None}, 20.001),
        ({"discard_snapshots": True}, 20.001),
        ({"snapshot_every": 100}, 0.001),
        ({"snapshot_every": 100, "upcasters": 2}, 0.002),
    ],
)
def test_load_time_of_a_million_events(more: dict[str, Any], seconds: float) -> None:
    run = dl.run(RETRYING, **NO_COMMANDS, initial_events=1_000_050, store_delay=0, **more)
    assert run.load_latency_mean == pytest.approx(seconds)


def test_storage_holds_every_event_and_the_latest_snapshot() -> None:
    run = dl.run(RETRYING, aggregates=1, commands=200, command_rate=0.01, initial_events=1000, seed=1)
    assert (run.snapshots, run.storage_bytes) == (2, 1200 * 200 + 4000)
    assert run.written_bytes == pytest.approx(200 + 4000 / 100)


@pytest.mark.parametrize(("aggregates", "zipf"), [(1, 0), (30, 0), (1000, 1.0)])
def test_conflict_rate_is_exact_and_below_the_birthday_bound(aggregates: int, zipf: float) -> None:
    setting = {
        "aggregates": aggregates,
        "zipf": zipf,
        "retries": 0,
        "snapshot_every": 1,
        "commands": 4000,
        "crashes": 0,
    }
    shares = np.arange(1, aggregates + 1.0) ** -zipf
    shares /= shares.sum()
    rivals = 500 * 0.003 * shares  # commands for the same aggregate between load and append
    exact = shares @ (rivals / (1 + rivals))
    near("conflict_fraction", exact, **setting)
    assert theory("conflict_fraction", **setting) == pytest.approx(exact)
    assert dl.sweep(RETRYING, **setting, reps=3).mean("conflict_fraction") < 1.1 * shares @ -np.expm1(-rivals)


@pytest.mark.parametrize(("order", "rate"), [("aggregate", 20 / 10_000), ("global", 20)])
def test_missed_writes_follow_the_lag_and_the_order(order: str, rate: float) -> None:
    setting = {
        "command_rate": 20,
        "zipf": 0,
        "commands": 2000,
        "think_time": 0.199,
        "projection_order": order,
    }
    late = math.exp(-0.2 / 0.1)
    exact = 1 - (1 - late) * math.exp(-rate * 0.1 * late)
    near("read_your_writes", exact, **setting)
    assert theory("read_your_writes", **setting) == pytest.approx(exact, rel=1e-6)


@pytest.mark.parametrize("source", ["projection", "wait_for_version", "stream"])
def test_the_session_checker_finds_the_same_missed_writes(source: str) -> None:
    setting = {
        "commands": 400,
        "aggregates": 3,
        "command_rate": 10,
        "service": 0,
        "store_delay": "1us",
        "replay_rate": 1e9,
    }
    run = dl.run(RETRYING, **setting, read_source=source, keep="history", seed=3)
    verdict = dl.check_session(run, guarantees="read_your_writes")
    assert len(verdict.violations("read_your_writes")) == round(400 * run.read_your_writes)
    assert verdict.valid == (source != "projection")
    assert dl.check_linearizable(run).valid == (source == "stream")
    judged = dl.run("check.session", history=dl.table(run.table("history")))
    assert judged.read_your_writes == pytest.approx(run.read_your_writes)
    assert judged.stale_fraction == pytest.approx(run.stale_fraction)


def test_waiting_for_the_version_costs_the_rest_of_the_lag() -> None:
    setting = {
        "commands": 2000,
        "command_rate": 1,
        "zipf": 0,
        "store_delay": 0,
        "read_source": "wait_for_version",
    }
    near("read_latency_mean", 0.1 * math.exp(-1), **setting)
    near("read_your_writes", math.exp(-2), **setting, wait_limit=0.1)
    assert broken(dl.run(RETRYING, **setting, bug="wait_for_loaded_version")) == "read_your_writes"


def test_a_faulty_projection_diverges() -> None:
    setting = {"aggregates": 2000, "commands": 1000, "zipf": 0, "projections": 4, "crashes": 0}
    near("divergent_fraction", math.expm1(-0.5 * 0.1) / math.expm1(-0.5), **setting, skip_probability=0.1)
    assert dl.run(RETRYING, **setting).divergent_fraction == 0
    skipping = dl.run(RETRYING, **setting, skip_probability=1, projection_lag=0, seed=1)
    assert skipping.divergent_fraction > 0.9 and skipping.read_your_writes == 0


@pytest.mark.parametrize("length", [1, 1000])  # caught up during the run, and after it
def test_a_rebuild_chases_the_end_of_the_log(length: int) -> None:
    setting = {"aggregates": 1000, "zipf": 0, "initial_events": length, "snapshot_every": 1, "commands": 3000}
    near("rebuild_time", 1000 * length / (1000 - 500), **setting, replay_rate=1000)
    assert math.isnan(dl.run(RETRYING, **setting, replay_rate=400).rebuild_time)


def test_a_projection_that_is_rebuilt_in_place_misses_every_write() -> None:
    setting = {"commands": 2000, "projection_lag": 0, "projections": 4}
    near("read_your_writes", 1 / 4, **setting, rebuild_in_place=True)
    assert dl.run(RETRYING, **setting).read_your_writes == 0


@pytest.mark.parametrize(
    ("interval", "cost", "mttf", "restart"), [(120, 2, 3600, 0), (5, 2, 3600, 30), (100, 20, 60, 40)]
)
def test_waste_follows_the_exact_restart_law(interval: int, cost: int, mttf: int, restart: int) -> None:
    setting = NO_COMMANDS | {
        "checkpoint_interval": interval,
        "checkpoint_cost": cost,
        "crash_mttf": mttf,
        "restart_time": restart,
    }
    exact = 1 - interval / (mttf * math.exp(restart / mttf) * math.expm1((interval + cost) / mttf))
    near("wasted_fraction", exact, **setting)
    assert theory("wasted_fraction", **setting) == pytest.approx(exact)
    near("lost_work_mean", theory("lost_work_mean", **setting), **setting)


def test_recovery_begins_again_when_it_crashes() -> None:
    setting = {"checkpoint_interval": 1e-6, "checkpoint_cost": 1e-6, "crash_mttf": 60, "restart_time": 60}
    near("recovery_time", 60 * (math.e - 1), **NO_COMMANDS, **setting)


@pytest.mark.parametrize(("mttf", "young"), [(3600, 120), (4 * 3600, 240), (1, 2)])
def test_youngs_interval_is_a_little_above_the_best(mttf: int, young: int) -> None:
    run = dl.run(RETRYING, **NO_COMMANDS, crash_mttf=mttf)
    intervals = np.linspace(young / 10, young, 100_000)
    best = intervals[np.argmin(np.expm1((intervals + 2) / mttf) / intervals)]
    assert run.young_interval == young
    assert run.best_interval == pytest.approx(best, rel=1e-4)
    assert young - 2 < best < young


def test_settings_without_effect_are_refused() -> None:
    for idle in (
        {"read_source": "stream", "wait_limit": 1},
        {"snapshot_every": None, "discard_snapshots": True},
        {"upcast_time": 1},
    ):
        with pytest.raises(ValueError, match="has no effect"):
            dl.run(RETRYING, **NO_COMMANDS, **idle)
    with pytest.raises(ValueError, match="wait_for_loaded_version has no effect"):
        dl.run(RETRYING, **NO_COMMANDS, bug="wait_for_loaded_version")
    assert not dl.run(RETRYING, **NO_COMMANDS, timeout=5).warnings  # it merely never fires


@pytest.mark.parametrize("size", [1, 5, 40])
def test_a_read_of_the_streams_takes_one_load_for_each_aggregate(size):
    given = {"aggregates": 2000, "zipf": 0, "commands": 300, "crashes": 0, "aggregates_per_read": size}
    near("read_latency_mean", size * (0.001 + 49.5 / 50_000), **given, read_source="stream")
    assert dl.run(RETRYING, **given, read_source="stream", seed=1).stale_fraction == 0
    assert dl.run(RETRYING, **given, seed=1).read_latency_max == pytest.approx(0.001)


def test_a_total_is_stale_if_any_of_its_aggregates_has_an_event_on_its_way():
    """Seven aggregates make groups of 3, 3 and 1. A read begins 50 ms after its append, and takes 1 ms."""
    given = {"aggregates": 7, "aggregates_per_read": 3, "command_rate": 50, "commands": 500, "crashes": 0}
    run = dl.run(RETRYING, **given, projection_lag="30ms", think_time="50ms", keep="events", seed=1)
    time, group = run.tables["events"]["time"], run.tables["events"]["aggregate"] // 3
    age = time[:, None] + 0.05 - time[None, :]
    stale = ((age > 0) & (age < 0.029) & (group[:, None] == group[None, :])).any(axis=1)
    assert run.stale_fraction == pytest.approx(stale.mean()) and run.read_your_writes == 0 < stale.mean()

"""Random settings of every model give sound results; see tests/properties. `make properties` tries more."""

import random
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl

FOLDER = Path(__file__).resolve().parents[1] / "properties"
sys.path.insert(0, str(FOLDER))

import checks
import majority
import plans

SETTINGS = 8  # of each model: the first of those that `make properties` tries


@pytest.mark.parametrize("name", [model.name for model in dl.models() if model.built_in])
def test_random_settings_of_every_model(name):
    words = [sys.executable, FOLDER, "--seed", "1", "--settings", str(SETTINGS), name]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and done.stdout.endswith("faults: none\n"), done.stdout + done.stderr


def model(name):
    return next(model for model in dl.models() if model.name == name)


@pytest.mark.parametrize(
    ("name", "setting", "kind"),
    [
        ("queueing.station", {"bug": "service_counted_as_wait", "arrival_rate": 50}, "theory"),
        (
            "observability.trace_pipeline",
            {"bug": "zero_id_accepted", "old_services": 1, "old_library": "zero_id"},
            "violation",
        ),
        ("queueing.station", {"drop_late": True}, "refused"),
    ],
)
def test_planted_faults_are_found(name, setting, kind):
    assert {found.split()[0] for found in checks.examine(model(name), setting, 1)} == {kind}


def test_a_violation_is_a_fault_only_where_the_descriptor_guarantees_the_invariant():
    raft = model("consensus.raft")
    forgetful = {"crash_rate": 2, "crash_disk": "lost", "duration": 3}
    with pytest.warns(dl.GuaranteeWarning):
        values = checks.values_of(dl.run(raft, seed=1, **forgetful))
    assert values["violations"] > 0 and not dict(checks.violated(raft, values, forgetful))
    assert dict(checks.violated(raft, values, forgetful | {"crash_disk": "torn"}))


@pytest.mark.former_defaults
def test_a_cluster_that_keeps_a_deaf_leader_is_found():
    raft = model("consensus.raft")
    deaf = "; ".join(f"kind=one_way, node={node}, peer=leader, at=1" for node in (0, 1, 2))
    setting = {"nodes": 3, "faults": deaf, "read_fraction": 0, "warmup": 6, "duration": 8, "heal_time": 0}
    assert "availability" in checks.guaranteed(raft, setting) and not majority.examine(raft, setting, 1)
    setting["check_quorum"] = False
    assert "availability" not in checks.guaranteed(raft, setting)
    assert list(majority.examine(raft, setting, 1)) == ["availability"]


def test_every_model_that_guarantees_availability_can_be_tested_for_it():
    assert {model.name for model in dl.models() if "availability" in model.guarantees} == set(
        majority.CLUSTERS
    )


def test_plans_have_all_that_a_model_accepts():
    raft = model("consensus.raft")
    kinds = next(column.choices for column in raft.field("faults").table.columns if column.name == "kind")
    can, rng = plans.accepted(raft), random.Random(1)
    rows = [plans.row(can, 10, rng) for _ in range(1000)]
    assert {row["kind"] for row in rows} == set(kinds) - {"load"}  # its clients form a closed loop
    assert {row.get("target") for row in rows} == {None, "random", "each", "leader", "follower"}
    assert {name for row in rows for name in row} >= {"rate", "at", "peer", "members", "disk", "amount"}


def test_a_run_that_does_not_end_is_found(monkeypatch):
    monkeypatch.setattr(checks, "STEPS_MAX", 1000)
    assert list(checks.examine(model("consensus.raft"), {}, 1)) == ["hang"]


def test_impossible_values_are_found():
    station = model("queueing.station")
    run = dl.run(station, jobs=1000)
    values = {name: float(run.array[name]) for name in station.columns.names}
    assert not [*checks.out_of_range(station, values), *checks.out_of_order(values)]
    wrong = values | {"latency_p99": -1.0, "utilisation": 1.5}
    assert dict(checks.out_of_range(station, wrong)).keys() == {"range latency", "range utilisation"}
    assert dict(checks.out_of_order(wrong)).keys() == {"order latency"}

"""The parameter `read_path`, and the choices that a comparison names where its designs differ."""

import json
import pickle
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._plots.captions import line_names
from distlab.exercises.primary_backup import PrimaryBackup
from distlab.lesson._reading import Reading

BED = "lab.testbed"
RAFT, PAXOS = "consensus.raft", "consensus.paxos"
PRIMARY, LEADERLESS = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
SHORT: dict[str, Any] = {"duration": 0.6, "warmup": 0.3, "arrival_rate": 100}
FREE: dict[str, Any] = {"processing": None, "node_bandwidth": None, "fsync": None}


def label_designs(sweep: dl.Sweep, dim: str = "model") -> list[str]:
    return line_names(sweep, dim, sweep.field(dim))


def sweep_designs(designs: dict[str, Any], **settings: Any) -> dl.Sweep:
    return dl.sweep(BED, model=designs, reps=1, **SHORT | settings)


# The clients sit beside machine 2. A message between machines takes 10 ms, and one within a site no time.
ROUND_TRIPS = {"a": {"a": 0, "b": 20, "c": 20}, "b": {"b": 0, "c": 20}, "c": {"c": 0}}


@pytest.mark.parametrize(
    ("design", "path", "round_trips"),
    [
        (RAFT, "log", 2),
        (RAFT, "confirmed leader", 2),
        (RAFT, "lease", 1),
        (RAFT, "leader", 1),
        (RAFT, "one replica", 0),
        (RAFT, "confirmed replica", 2),
        (PAXOS, "log", 2),
        (PAXOS, "lease", 1),
        (PRIMARY, "lease", 1),
        (PRIMARY, "leader", 1),
        (PRIMARY, "one replica", 0),
        (LEADERLESS, "quorum", 1),
        (LEADERLESS, "one replica", 0),
    ],
)
def test_a_read_takes_the_round_trips_of_its_path(design: str, path: str, round_trips: int) -> None:
    links = dl.topology(ROUND_TRIPS, clients=["c"])
    settings = SHORT | FREE | {"links": links, "arrival_rate": 10, "duration": 3}
    run = dl.run(BED, model=design, read_path=path, **settings)
    assert run["read_path"] == path
    assert run["read_latency_p50"] == pytest.approx(0.02 * round_trips, abs=0.002)

    # Unless it is chosen, the test bed would change this default of Raft for local reads.
    own_defaults = {"reads_anywhere": False} if design == RAFT else {}
    chosen = dl.run(BED, model=dl.setup(design, **own_defaults | run.design_defaults()), **settings)
    assert chosen["read_path"] == path
    assert chosen["latency_mean"] == run["latency_mean"]


@pytest.mark.parametrize(
    ("design", "path", "message"),
    [
        (PAXOS, "one replica", "has only 'log', 'lease'$"),
        (f"{RAFT}(read_mode=log)", "lease", "sets read_mode, and so has only 'log'$"),
        ("etcd", "lease", "sets endpoint, read_mode, and so has only 'confirmed replica'$"),
        (f"{LEADERLESS}(write_back=true)", "one replica", "sets write_back, and so has only 'quorum'$"),
        (PrimaryBackup, "leader", "does not state how it reads"),
    ],
)
def test_a_design_that_cannot_read_so_is_refused(design: Any, path: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dl.run(BED, model=design, read_path=path, **SHORT)


def test_the_axis_and_the_column_of_the_same_name_stay_apart(capsys: pytest.CaptureFixture[str]) -> None:
    pytest.importorskip("xarray")
    sweep = dl.sweep(BED, read_path=[None, "one replica"], reps=1, **SHORT)
    frame = sweep.frame()
    assert frame["read_path_given"].tolist() == ["off", "one replica"]
    assert frame["read_path_name"].tolist() == ["confirmed leader", "one replica"]
    assert sweep.dataset["read_path"].dims == ("read_path_given", "rep")
    assert label_designs(sweep, "read_path")[1] == "Read path: one replica (not linearizable)"

    settings = [f"{name}={value}" for name, value in SHORT.items()]
    options = ["--reps=1", "--format=json", "--columns=read_path"]
    assert cli.main(["sweep", BED, "read_path=lease,one replica", *settings, *options]) == 0
    points = json.loads(capsys.readouterr().out)["points"]
    assert [(point["read_path_given"], point["read_path_name"]) for point in points] == [
        ("lease", "lease"),
        ("one replica", "one replica"),
    ]


@pytest.mark.parametrize("fsync", [None, "1ms"])
def test_designs_that_are_set_up_alike_show_no_difference(fsync: str | None) -> None:
    designs = {"Raft": f"{RAFT}(check_quorum=false)", "Paxos": PAXOS}
    sweep = sweep_designs(designs, read_path="log", fsync=fsync)
    assert label_designs(sweep) == ["Raft", "Paxos"]
    assert "Choices that differ" not in str(sweep)


def test_labels_and_tables_name_what_differs(tmp_path: Path) -> None:
    designs = {
        "A": RAFT,
        "B": f"{RAFT}(storage=sync, batch_while_busy=false)",
        "primary, one replica": PRIMARY,
        "D": f"{LEADERLESS}(write_back=true)",
    }
    sweep = sweep_designs(designs, nodes=5, delay="60ms")
    sweep.save(tmp_path / "designs.npz")
    for result in (sweep, dl.load(tmp_path / "designs.npz")):
        assert label_designs(result) == [
            "A (confirmed leader reads, copies: 5)",
            "B (confirmed leader reads, copies: 5, blocks for each fsync, no batches)",
            "primary, one replica (not linearizable, can lose writes, copies: 5)",
            "D (quorum reads, copies: 3)",
        ]
    assert label_designs(sweep.sel(model=["A", "B"])) == ["A", "B (blocks for each fsync, no batches)"]

    of_two = dl.compare(sweep.sel(model="A"), sweep.sel(model="D"))
    for shown in (sweep, sweep.compare("model"), of_two, pickle.loads(pickle.dumps(of_two))):
        for text in (str(shown), shown._repr_html_()):
            assert "copies" in text.partition("Choices that differ:")[2].partition("Timers and")[0]
            assert "failure_timeout=600 ms" in text


def test_a_choice_that_changes_along_another_axis_is_qualified() -> None:
    sweep = sweep_designs({"A": RAFT, "B": LEADERLESS}, read_path="one replica", nodes=[3, 5])
    assert label_designs(sweep) == ["A (copies: 3 to 5)", "B (copies: 3)"]
    sweep = sweep_designs({"A": RAFT, "B": PRIMARY}, read_path=["lease", "one replica"])
    assert label_designs(sweep) == [
        "A (not linearizable at some points)",
        "B (not linearizable, can lose writes)",
    ]


def test_a_refused_point_makes_no_difference() -> None:
    sweep = sweep_designs({"A": RAFT, "B": PAXOS}, read_path=["log", "leader"], errors="mask")
    assert "copies = 3" in str(sweep).partition("In every row:")[2]


def test_a_design_that_states_nothing_makes_no_difference() -> None:
    sweep = sweep_designs({"A": RAFT, "B": PAXOS, "mine": dl.setup(PrimaryBackup, storage="async")})
    assert label_designs(sweep)[2] == "mine (choices unstated)"
    assert label_designs(sweep.sel(model=["A", "mine"])) == ["A", "mine"]


def test_the_plot_of_several_results_names_what_differs() -> None:
    sweep = sweep_designs({"A": RAFT, "B": f"{RAFT}(read_mode=lease)"}, arrival_rate=[100, 200])
    for picture in (sweep.plot(), dl.plot({name: sweep.sel(model=name) for name in "AB"}, y="latency_p50")):
        labels = [line.get_label() for line in picture.figure.axes[0].lines if line.get_gid() == "series"]
        assert labels == ["A (confirmed leader reads)", "B (lease reads)"]
        assert Reading(picture.figure.axes, "B").line is not None  # as the guess of a lesson names it
    bars = sweep.sel(arrival_rate=100).compare("model").plot().figure.axes[0]
    assert "B (lease reads)" in [label.get_text() for label in bars.get_yticklabels()]


@pytest.mark.may_warn("setting", "event")
@pytest.mark.parametrize(
    "design",
    [
        RAFT,
        PAXOS,
        f"{PRIMARY}(failover_timeout=200ms, heartbeat_interval=20ms)",
        f"{PRIMARY}(failover_timeout=200ms, heartbeat_interval=20ms, ack=majority)",
    ],
)
def test_only_a_design_without_the_promise_loses_writes_in_a_failover(design: str) -> None:
    faults = "kind=isolate, node=0, at=0.5s"
    run = dl.run(BED, model=design, faults=faults, **SHORT | {"duration": 2, "read_fraction": 0.5})
    assert (run["lost"] == 0) == (run["promises_durable"] == "yes")


@pytest.mark.may_warn("guarantee", "event")
@pytest.mark.parametrize(
    ("settings", "faults", "promise"),
    [
        ("timestamps=clock", "kind=clock_jump, node=0, at=0.4s, amount=-1", "voided"),
        ("timestamps=quorum", "kind=clock_jump, node=0, at=0.4s, amount=-1", "yes"),
        ("timestamps=quorum, r=1", "kind=isolate, node=0, at=0.4s, lasts=0.2s", "no"),
        ("timestamps=quorum", "kind=isolate, node=0, at=0.4s, lasts=0.2s", "yes"),
    ],
)
def test_timestamps_that_can_lose_writes_end_the_promise(settings: str, faults: str, promise: str) -> None:
    load = SHORT | {"duration": 1, "arrival_rate": 300, "keys": 10, "read_fraction": 0}
    run = dl.run(BED, model=f"{LEADERLESS}({settings})", faults=faults, seed=1, **load)
    assert run["promises_durable"] == promise
    assert (run["lost"] == 0) == (promise == "yes")


@pytest.mark.may_warn("event")
def test_blocking_read_repair_stays_linearizable_when_a_repair_times_out() -> None:
    design = f"{LEADERLESS}(read_repair=blocking, timestamps=quorum, replica_timeout=20ms)"
    faults = "kind=disk_slow, node=2, at=0.4s, amount=300; kind=isolate, node=0, at=0.4s, lasts=0.5s"
    load = SHORT | {"duration": 1.5, "arrival_rate": 300, "keys": 10, "read_fraction": 0.7}
    run = dl.run(BED, model=design, faults=faults, seed=1, **load)
    assert run["promises_linearizable"] == "yes"
    assert run["is_linearizable"] == 1


@pytest.mark.may_warn("setting", "event", "overload")
@pytest.mark.parametrize("design", [RAFT, f"{RAFT}(check_quorum=false)", PAXOS])
def test_only_a_check_of_the_quorum_replaces_a_deaf_leader(design: str) -> None:
    faults = "kind=one_way, node=1, peer=0, at=0.5s; kind=one_way, node=2, peer=0, at=0.5s"
    run = dl.run(BED, model=design, faults=faults, **SHORT | {"duration": 4, "read_fraction": 0})
    assert (run["unavailability"] < 2) == (run["quorum_check"] == "yes")


@pytest.mark.may_warn("guarantee", "event", "left_out")
@pytest.mark.parametrize(("disk", "promise"), [("cached", "yes"), ("kept", "voided")])
def test_only_a_power_cut_voids_the_guarantee_of_periodic_fsyncs(disk: str, promise: str) -> None:
    design = dl.preset("cassandra", settings={"consistency": "QUORUM"})
    faults = dl.fault("crash", node="each", at="0.5s", lasts="0.1s", disk=disk)
    settings = SHORT | {"duration": 3, "keys": 50, "read_fraction": 0.5}
    sweep = dl.sweep(BED, model=design, faults=faults, reps=2, **settings)
    assert sweep.replay()["promises_linearizable"] == promise
    assert np.all(sweep.array["is_linearizable"] == (promise == "yes"))
    assert any(warning.code == "guarantee" for warning in sweep.warnings) == (promise == "voided")


def test_only_the_settings_that_the_user_has_changed_in_a_preset_win_over_the_test_bed() -> None:
    assert not dl.run(BED, model="etcd", nodes=5, **SHORT).warnings
    assert dl.run(BED, model="etcd", **SHORT).params["timeout"] == 1
    patient = dl.preset("etcd", settings={"command-timeout": "2s"})
    assert dl.run(BED, model=patient, **SHORT).params["timeout"] == 2

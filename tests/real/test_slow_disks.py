"""The tools of the experiments on slow disks, and the scores of the test bed. No store runs."""

import dataclasses
import random
import sys
import time

import numpy as np
import pytest

import distlab as dl
from distlab._real import records, testbed_scores
from distlab._real.testbed_scores import Group, Score
from real import trials
from real.experiment import system
from real.lab import Lab, side_by_side
from real.slow_disks import shards
from real.slow_disks.devices import SlowDisk
from real.slow_disks.scenario import compute_figures, parse_requests
from real.systems.etcd_disks import draw

# Prints the seconds that an fsync, an fdatasync and a write take, and when the last of them ended.
TIMER = """
import os, time
file = os.open("file", os.O_WRONLY | os.O_CREAT)
for call in (os.fsync, os.fdatasync, lambda file: os.write(file, b"x")):
    began = time.monotonic()
    call(file)
    print(time.monotonic() - began)
print(time.monotonic())
"""


@pytest.mark.tier(1)
@pytest.mark.skipif(sys.platform != "linux", reason="needs seccomp")
def test_a_slow_disk_delays_syncs_and_nothing_else():
    with Lab() as lab:
        own = lab.part_in_memory()
        disk = SlowDisk(own)
        timer = (*disk.prefix, sys.executable, "-c", TIMER)
        disk.set_fsync(0.3)
        fsync, fdatasync, write, _ = map(float, own.run(*timer).split())
        assert write < 0.3 <= min(fsync, fdatasync) <= max(fsync, fdatasync) < 0.6

        disk.set_fsync(0)
        stall_end = time.monotonic() + 1
        disk.stall(1)
        _, fdatasync, _, ended = map(float, own.run(*timer).split())
        assert ended >= stall_end and fdatasync < 0.3

        with pytest.raises(RuntimeError, match="No such file"):
            own.run(*disk.prefix, "./absent")
    assert not own.folder.exists()


@pytest.mark.tier(1)
@pytest.mark.skipif(sys.platform != "linux", reason="needs seccomp")
@pytest.mark.parametrize(("in_turn", "rounds"), [(False, 1), (True, 3)])
def test_the_programs_of_one_disk_sync_side_by_side_or_in_turn(in_turn, rounds):
    with Lab() as lab:
        own = lab.part_in_memory()
        disk = SlowDisk(own)
        disk.set_fsync(0.5, in_turn=in_turn)
        began = time.monotonic()
        side_by_side([lambda: own.run(*disk.prefix, "sync", ".")] * 3)
        assert rounds <= (time.monotonic() - began) / 0.5 < rounds + 1.9


def test_an_outage_counts_by_the_requests_of_the_shards_that_lose_their_leader():
    # Shard 0 has 3 of the 4 requests. Its longest gap in the window from 1.5 s to 6.5 s lasts for 3 s.
    rows = [(1.5, 2, 0, 1, 0), (2, 3, 0, 0, 0), (3.5, 5, 0, 1, 0), (2, 3, 0, 1, 1)]
    killed = shards.Sharded(fsync=0.01, shards=2, killed=True)
    figures = killed.compute_figures(np.array(rows, shards.SHARDED_REQUEST), began=0)
    assert figures == {"outage": 3 * 3 / 4, "success": 3 / 4, "write_mean": 1}


def test_figures_count_replies_in_the_window_and_requests_that_began_in_it():
    lines = ["9 10.5 0 1", "10 11 0 1", "11 11.25 1 1", "12 13 0 0", "13 16 0 1", "14 14.5 0 1"]
    figures = compute_figures(parse_requests(lines), begin=10, seconds=4)
    assert figures == pytest.approx(
        {
            "throughput": 3 / 4,
            "success": 3 / 4,
            "outage": 3,
            "write_mean": 2,
            "write_p99": 2.98,
            "read_mean": 0.25,
            "read_p99": 0.25,
        }
    )


@pytest.mark.parametrize(
    ("unit", "worse", "real", "predicted", "expected"),
    [
        ("s", "higher", (100,), 86, Score(1, 1, 1, 0)),
        ("s", "higher", (100,), 116, Score(1, 0, 0, 0)),
        ("s", "higher", (90, 110), 134, Score(1, 0, 1, 0)),
        ("s", "higher", (90, 110), 136, Score(1, 0, 0, 0)),
        ("s", "higher", (100,), 49, Score(1, 0, 0, 1)),
        ("s", "higher", (100,), 201, Score(1, 0, 0, 0)),
        ("s", "higher", (100,), None, Score(1, 0, 0, 0)),
        ("1/s", "lower", (100,), 117, Score(1, 1, 1, 0)),
        ("1/s", "lower", (100,), 86, Score(1, 0, 0, 0)),
        ("1/s", "lower", (100,), 201, Score(1, 0, 0, 1)),
        (None, "higher", (0.1,), 0, Score(1, 0, 0, 1)),
        (None, "higher", (0, 0), 0, Score(0, 0, 0, 0)),
        (None, "lower", (1, 1), 1, Score(0, 0, 0, 0)),
    ],
)
def test_the_score_of_one_figure(unit, worse, real, predicted, expected):
    blank = {field.name: "" for field in dataclasses.fields(dl.Measurement)}
    given = {"kind": "number", "unit": unit, "values": real, "simulated": predicted, "first": None}
    group = Group("", [dl.Measurement(**blank | given)], {("", ""): worse})
    assert group.score(first=False) == expected
    assert group.score(first=True).figures == 0


def steady_etcd():
    groups = testbed_scores.list_groups("etcd_disks", records.read("etcd_disks"))
    return next(group for group in groups if group.name == "steady")


def test_the_first_predictions_of_etcd_stay_as_bad_as_they_were():
    assert steady_etcd().score(first=True) == Score(figures=119, close=6, close_with_noise=6, too_hopeful=95)


def test_the_test_bed_gives_the_figures_of_etcd():
    score = steady_etcd().score(first=False)
    assert score.close >= 0.8 * score.figures and score.too_hopeful <= 0.02 * score.figures


def test_a_draw_depends_on_its_seed_and_spans_the_range_of_disks():
    settings = draw.draw_settings(random.Random(1))
    assert settings == draw.draw_settings(random.Random(1)) != draw.draw_settings(random.Random(2))
    assert len(settings) == 24 and sum(map(draw.estimate_seconds, settings)) < 360
    fsyncs = [setting["fsync"] for setting in settings]
    assert 0.002 <= min(fsyncs) <= 0.005 and 0.08 <= max(fsyncs) <= 0.2


def test_a_new_draw_replaces_only_draws_that_were_never_measured():
    def list_seeds(record):
        return {trial["seed"] for trial in record["trials"]}

    etcd = system("etcd_disks")
    record = trials.with_draw(trials.with_draw({"trials": []}, etcd, 1), etcd, 2)
    assert list_seeds(record) == {2}
    record["trials"][0]["real"] = {}
    assert list_seeds(trials.with_draw(record, etcd, 3)) == {2, 3}
    with pytest.raises(ValueError, match="seed 2 has been measured already"):
        trials.with_draw(record, etcd, 2)

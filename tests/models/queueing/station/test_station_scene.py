"""The scene of a station against the run's table of jobs, under every discipline."""

from itertools import pairwise

import numpy as np
import pytest

import distlab as dl
from staging import Staged, example, variations

NAME = "queueing.station"
QUEUE, FIRST_SERVER = 1, 3
FIXED = {"jobs": 60, "warmup_jobs": 0, "warmup_fraction": 0}
DISCIPLINES = ["fifo", "lifo", "lifo_preemptive", "adaptive_lifo", "random", "ps", "srpt", "priority",
               "priority_preemptive"]  # fmt: skip


@pytest.mark.parametrize("discipline", DISCIPLINES)
def test_each_job_is_in_one_place_from_its_arrival_to_its_departure(discipline):
    compared = 0
    fixed = FIXED | {"discipline": discipline}
    fixed |= {"classes": "share=1; share=2"} if "priority" in discipline else {}
    for staged in variations(NAME, 3, seed=1 + DISCIPLINES.index(discipline), fixed=fixed):
        jobs = staged.run(keep=["jobs"]).tables["jobs"]
        for job in jobs[jobs["departure"] > jobs["arrival"]]:
            rows = [row for row in staged.items if row.key == job["job"] and row.end > row.time]
            assert [a.end for a in rows[:-1]] == [b.time for b in rows[1:]], staged
            assert [rows[0].time, rows[-1].end] == pytest.approx([job["arrival"], job["departure"]]), staged
            served = [row.time for row in rows if row.owner >= FIRST_SERVER]
            if served and np.isfinite(job["start"]) and "pause" not in staged.params:
                assert served[0] == pytest.approx(job["start"]), staged
            compared += 1
        for server in {row.owner for row in staged.items} - {QUEUE}:
            rows = [row for row in staged.items if row.owner == server and row.end > row.time]
            assert all(a.end <= b.time for a, b in pairwise(rows)), staged
    assert compared > 60


def test_the_drawn_queue_and_the_captions_agree_with_the_table():
    staged = Staged(NAME, 272, example(NAME) | {"deadline": 0.03})
    jobs = staged.run(keep=["jobs"]).tables["jobs"]
    for time in np.linspace(0.1, 0.25, 7).tolist():
        drawn = [item for item in staged.drawn(time)["items"] if item["owner"] == QUEUE]
        waiting = jobs[(jobs["arrival"] <= time) & (time < jobs["start"])]
        assert {item["key"]: item["tone"] == "grey" for item in drawn} == {
            job["job"]: time > job["arrival"] + 0.03 for job in waiting
        }
    (pile,) = staged.moments("pile")
    count = np.sum((jobs["arrival"] <= pile.time + 1e-10) & (pile.time < jobs["start"]))
    assert f"{count} are waiting" in pile.caption
    (late,) = staged.moments("late")
    assert f"Job {jobs['job'][jobs['departure'] - jobs['arrival'] > 0.03][0]} " in late.caption


def test_a_later_window_shows_the_same_jobs():
    params = example(NAME) | {"servers": 2, "arrival_rate": 400, "jobs": 60, "deadline": 0.01}
    whole, part = Staged(NAME, 1, params), Staged(NAME, 1, params, (0.04, 0.07))
    for time in (0.04, 0.055, 0.07):
        shown = [
            {(row.owner, row.key, row.late) for row in staged.items if row.time <= time < row.end}
            for staged in (whole, part)
        ]
        assert shown[0] == shown[1] != set()


TIES = {"service": "constant(30ms)", "interarrival": "constant(1)", "arrival_rate": 100, "servers": 2}


@pytest.mark.parametrize("given", [{}, {"servers": 3, "arrival_rate": 290}, {"capacity": 3}, TIES,
                                   TIES | {"capacity": 4}, {"profile": "bursts", "period": 1}])  # fmt: skip
def test_the_scene_of_a_recursion_has_its_results_and_its_times_to_the_nanosecond(given):
    staged = Staged(NAME, 3, {"jobs": 1100} | given)
    run = staged.run(method="recursion")
    results = {name: value for name, value in staged.take.result.items() if value is not None}
    assert results == {name: getattr(run, name) for name in results} != {}
    jobs = staged.run(method="recursion", keep=["jobs"]).tables["jobs"]
    served = jobs[jobs["departure"] > jobs["start"]]
    shown = sorted((row.key, row.time, row.end) for row in staged.items if row.kind == "serving")
    wanted = served[["job", "start", "departure"]].tolist()
    assert np.array_equal(np.rint(1e9 * np.array(shown)), np.rint(1e9 * np.array(wanted)))


@pytest.mark.parametrize("given", [{}, {"load": "paced", "clients": 1, "arrival_rate": 120}])
def test_a_job_is_said_to_have_waited_for_as_long_as_it_was_drawn_in_the_queue(given):
    staged = Staged(NAME, 272, example(NAME) | given)
    for event in (event for event in staged.events if event.kind == "leaves"):
        rows = [row for row in staged.items if row.key == event.job and row.owner == QUEUE]
        assert event.queued / 1e9 == pytest.approx(sum(row.end - row.time for row in rows), abs=1e-9)
    assert len(staged.moments("victim")) == (0 if given else 1)


def test_a_slow_server_is_not_taken_for_sharing():
    slow = {"discipline": "ps", "faults": "kind=slow, node=0, amount=10, at=0, lasts=1s"}
    assert Staged(NAME, 272, example(NAME) | {"discipline": "ps"}).moments("victim")
    assert not Staged(NAME, 272, example(NAME) | slow).moments("victim")


def test_a_long_calm_run_opens_with_so_few_jobs_that_each_can_be_followed():
    begin, end = dl.run(NAME, arrival_rate=20).show().window
    assert 30 < 20 * (end - begin) < 150

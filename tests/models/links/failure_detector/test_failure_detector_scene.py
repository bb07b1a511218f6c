"""The scene of failure detectors against the run's tables of heartbeats, suspicions and troubles."""

import math

import numpy as np
import pytest

from staging import Staged, example, variations

CRASH = 3  # among the kinds of troubles
NAME = "links.failure_detector"
FIXED = {"duration": 20, "warmup": 1, "heartbeat_interval": 1, "pause_rate": 0.05, "pause": "exponential(2s)"}


def test_drawn_verdicts_and_heartbeats_are_those_of_the_tables():
    suspecting = 0
    for staged in variations(NAME, 5, fixed=FIXED):
        run = staged.run(keep=["beats", "suspicions"])
        spans, arrived = run.tables["suspicions"], run.tables["beats"]["arrived"]
        assert len(staged.messages) == run.messages, staged
        ends = sorted(message.end for message in staged.messages if message.fate == "arrived")
        assert ends == pytest.approx(sorted(arrived[arrived >= 0]), abs=1e-10), staged
        for time in np.linspace(0.01, staged.end, 8).tolist():
            open_ = spans[(spans["start"] <= time) & ~(spans["end"] <= time)]
            drawn = {
                a["number"] - 1 for a in staged.drawn(time)["actors"] if a["label"] in ("waits", "suspects")
            }
            assert drawn == set(open_["observer"].tolist()), staged
            suspecting += len(drawn)
    assert suspecting > 10


def test_a_suspicion_is_called_right_only_while_the_process_is_down():
    told = {"right": 0, "paused": 0, "cut": 0}
    for staged in variations(NAME, 5, fixed=FIXED):
        troubles = staged.run(keep=["troubles"]).tables["troubles"]
        crashes = [
            (t["start"], math.inf if math.isnan(t["end"]) else t["end"])
            for t in troubles
            if t["kind"] == CRASH
        ]
        for name in told:
            for moment in staged.moments(name):
                assert any(start <= moment.time < end for start, end in crashes) == (name == "right"), staged
                told[name] += 1
    assert min(told.values()) > 0


def test_a_timer_that_has_run_out_is_not_drawn():
    staged = Staged(NAME, 1, example(NAME))
    (moment,) = staged.moments("right")
    assert [a["timer"] for a in staged.drawn(moment.time)["actors"]] == [None] * 4

"""Where the plot of a made-up trace puts pauses, faults and numbers."""

import numpy as np
import pytest

import distlab as dl
import trace_maker as maker
from distlab._base import style
from distlab._traces import plot
from distlab._traces.trace import Trace

SLOW, PARTITION, ISOLATE = 2, 3, 4


def drawn(events, **how):
    """Each event is (time, type, label, node, value)."""
    rows = [
        (time, maker.CODE[kind], label, node, -1, 0, value, 0) for time, kind, label, node, value in events
    ]
    return Trace(np.array(rows, maker.DTYPE), maker.SCHEMA, model="imitation").plot(
        style.canvas(None)[1], **how
    )


def test_pauses_and_faults_within_the_window():
    events = [
        (0, "fault", ISOLATE, 0, 0),
        (1, "heal", ISOLATE, 0, 0),
        (1, "fault", SLOW, 0, 0),
        (3, "pause", 0, 1, 0),
        (4, "wake", 0, 1, 0),
        (5, "fault", PARTITION, -1, 0),
        (6, "pause", 0, 1, 0),
        (8, "crash", 0, 1, 0),
        (9, "broken", 0, 0, 0),
        (10, "broken", 1, 0, 0),
    ]
    ax = drawn(events, start=2, stop=9)
    assert [(bar.get_x(), bar.get_width()) for bar in ax.patches] == [(3, 1), (6, 2)]
    assert sorted(ax.get_legend_handles_labels()[1]) == ["down", "paused"]
    places = {text.get_text(): text.xy for text in ax.texts}
    assert places == {"slow": (2, -0.45), "partition": (5, -0.6), "one leader per term broken": (9, 0)}


def test_equal_numbers_in_one_place_are_written_once():
    events = [(0, "start", 0, 0, 0), (1, "note", 0, 0, 7), (1, "note", 0, 0, 7), (9, "note", 0, 1, 7)]
    ax = drawn(events, numbers="term")
    assert [(*text.get_position(), text.get_text()) for text in ax.texts] == [(1, 0, "7"), (9, 1, "7")]


def test_numbers_that_no_event_has():
    with pytest.raises(dl.UnknownNameError, match="term"):
        drawn([(0, "note", 0, 0, 7), (9, "note", 0, 0, 8)], numbers="tern")


def test_the_unit_and_the_ticks_of_the_time_axis():
    assert [plot.unit_of(span)[0] for span in (5, 4.9, 0.004, 0)] == ["s", "ms", "µs", "ns"]
    steps = [(0, "step 1"), (0.5, "step 2"), (15, "step 3"), (15.5, plot.END)]
    assert plot._step_ticks(steps, 0, 16) == {0: "1", 15: "3", 16: plot.END.split()[-1]}


def test_a_short_window_late_in_a_run_has_ticks_that_need_no_factor():
    run = dl.run("consensus.raft", duration=2.1, client_pace=10, trace=True)
    (ax,) = run.trace.plot(start=2.0005, stop=2.0008).figure.axes
    ax.figure.draw_without_rendering()
    assert ax.get_xlabel() == "Time (ms)"
    assert not ax.xaxis.get_offset_text().get_text()
    assert ax.get_xlim() == pytest.approx((2000.5, 2000.8), abs=0.01)

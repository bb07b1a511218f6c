"""The window that the core chooses, and thinned recordings against complete ones and the run's tables."""

import json
import re
import warnings
from collections import Counter

import numpy as np
import pytest

import distlab as dl
from distlab._stage import design as designs
from distlab._stage.recording import pack
from distlab._stage.scene import PACKED_MAX
from distlab._stage.source import Request, model_run
from real_systems import SYSTEMS

GRAPH, RAFT = "services.graph", "consensus.raft"
CRASH = "kind=crash, node=0, at=3, lasts=1"
BUSY = {
    GRAPH: SYSTEMS["shop"],
    RAFT: {"duration": 8, "faults": CRASH},
    "queueing.station": {"arrival_rate": 900, "jobs": 8000, "faults": CRASH},
    "messaging.queue": {"arrival_rate": 1000, "duration": 8, "faults": CRASH},
}


def quietly(model, **params):
    with warnings.catch_warnings(action="ignore"):
        return dl.run(model, **params)


def notes(recording, name):
    course = recording.tables["course"]
    rows = course["name"] == recording.texts.index(name)
    return course["time"][rows], course["value"][rows]


def rows_of(recording, table, columns, wanted=slice(None)):
    """Tuples of some columns, with texts in place of their numbers."""
    texts = np.array([*recording.texts, ""], object)
    cells = {name: recording.tables[table][name][wanted] for name in columns.split()}
    named = [texts[c.astype(int)] if n in ("name", "place", "text") else c for n, c in cells.items()]
    return list(zip(*(column.tolist() for column in named), strict=True))


def recorded(name, rows, window=(2, 7), **more):
    source = model_run(dl.Model(name), 1, BUSY[name] | more)
    return source.record(Request(window, rows, designs.names_of(name))).recording


@pytest.fixture(scope="module", params=BUSY)
def both(request):
    thin, full = (recorded(request.param, rows) for rows in (3000, 10**7))
    assert thin.is_thinned and not full.is_thinned and thin.end == full.end == 7
    assert thin.rows < full.rows
    return request.param, thin, full


def test_each_interval_keeps_its_counts(both):
    name, thin, full = both
    interval = round(thin.note("@interval")[1] * 1e9)

    def counts(recording, table, columns):
        found = Counter()
        for time, amount, text, *who in rows_of(recording, table, f"time {columns}"):
            found[max(0, -((2 * 10**9 - round(time * 1e9)) // interval)), text.split("=")[0], *who] += amount
        return found

    for table, ends in (("messages", " from to"), ("events", " actor peer")):
        columns = "weight text" + (ends if name == GRAPH else "")
        assert counts(thin, table, columns) == counts(full, table, columns)
        assert set(rows_of(thin, table, "time text" + ends)) <= set(rows_of(full, table, "time text" + ends))
    sums = counts(full, "samples", "value name actor")
    assert counts(thin, "samples", "sum name actor") == pytest.approx(sums)


def snapshot(recording, time):
    items, sizes = recording.tables["items"], Counter()
    there = (items["time"] <= time) & (time < items["end"])
    for place, owner, weight in rows_of(recording, "items", "place owner weight", there):
        sizes[place, owner] += weight
    logs = {row for row in rows_of(recording, "items", "place owner key text", there) if row[0] == "log"}
    states = rows_of(recording, "states", "actor name value text", recording.tables["states"]["time"] <= time)
    return sizes, logs, {row[:2]: repr(row[2:]) for row in states}


def test_each_snapshot_has_the_true_states_sizes_and_logs(both):
    _, thin, full = both
    grid = np.round(np.arange(2, 7, 3 * thin.note("@interval")[1]), 9)
    for time in (*grid, *notes(thin, "@instant")[0], 7):
        assert snapshot(thin, time) == snapshot(full, time), time


def test_the_checksums_of_the_past_ignore_thinning_and_see_a_click(both):
    name, thin, full = both
    times, sums = notes(thin, "@past")
    assert sums.tolist() == notes(full, "@past")[1].tolist()
    click = f"{BUSY[name]['faults']}; kind=pause, node=0, at=5, lasts=1, by_hand=true"
    differs = notes(recorded(name, 3000, faults=click), "@past")[1] != sums
    assert differs.any() and times[differs][0] >= 5


@pytest.mark.parametrize(
    ("model", "params", "begin", "end"),
    [
        (dl.preset("retry_storm"), {}, 15, 25),
        (RAFT, {"duration": 30, "leader_crash": 20}, 20, 22),
        (
            GRAPH,
            {"faults": "kind=crash, node=0, at=300, lasts=9; kind=pause, node=0, at=600, lasts=5"},
            300,
            615,
        ),
        ("messaging.queue", {"duration": 150, "dependency_fails_at": 100, "dependency_outage": 9}, 100, 120),
        ("caching.eviction", {"faults": "kind=crash, node=0, at=80, lasts=5"}, 80, 95),
    ],
)
def test_the_window_has_the_faults_and_their_aftermath_in_a_small_page(model, params, begin, end):
    scene = quietly(model, **params).show()
    assert begin / 2 < scene.window[0] < begin and end <= scene.window[1]
    assert len(pack(scene._take.recording)) < PACKED_MAX


@pytest.mark.parametrize("seed", [2, 3, 4])
def test_a_run_without_faults_opens_on_the_build_up_to_its_longest_queue(seed):
    run = quietly("queueing.station", arrival_rate=85, jobs=4000, seed=seed)
    scene, full = run.show(), run.show((0, 100))._take.recording
    states = full.tables["states"]
    times, lengths = (states[c][states["name"] == full.texts.index("waiting")] for c in ("time", "value"))
    (begin, end), top = scene.window, times[lengths.argmax()]
    assert begin < top < end < begin + full.last / 3
    assert lengths[(begin <= times) & (times < top)].min() <= 2
    (told,) = [moment for moment in scene.moments if moment.name == "peak"]
    assert told.time == top and f" {lengths.max():.0f} jobs" in told.caption


def test_an_overload_is_shown_until_its_growth_is_plain():
    scene = quietly("queueing.station", arrival_rate=120, jobs=10_000).show()
    assert scene.window[0] == 0 and snapshot(scene._take.recording, scene.window[1])[0].total() > 300


@pytest.mark.parametrize(
    ("model", "params"), [(RAFT, {"duration": 30}), ("queueing.station", {"arrival_rate": 30, "jobs": 2000})]
)
def test_a_run_with_nothing_special_opens_at_its_start(model, params):
    recording = quietly(model, **params).show()._take.recording
    assert recording.begin == 0 and recording.end < recording.last / 2


def test_the_chart_of_a_storm_spans_the_run_and_agrees_with_its_table():
    run = quietly(dl.preset("retry_storm"), keep=["load"], interval=1)
    scene = run.show()
    times, rates = notes(scene._take.recording, "@chart:rate:sum::answered")
    goodput = run.tables["load"]["goodput"]
    # The table ends with the arrivals, and the chart goes on until the last request has timed out.
    assert times[-1] == 60 and rates[1:].tolist() == [*goodput["num"].tolist(), 0]
    still = scene.still("stuck").svg
    assert {"the whole run", "60 s", "100", "200", "300"} <= set(re.findall(r">([^<]+)</text>", still))
    assert "stretched" not in still


def test_the_chart_of_a_queue_outside_the_window_has_its_true_lengths():
    name = "queueing.station"
    times, lengths = notes(recorded(name, 3000), "@chart:place:sum:queue:jobs")
    full = recorded(name, 10**7, (0, 10**4))
    (queue,) = [actor for actor, text in rows_of(full, "actors", "actor text") if text.startswith("queue")]
    assert times[-1] == full.last
    assert lengths[::9].tolist() == [snapshot(full, time)[0]["jobs", queue] for time in times[::9]]


@pytest.mark.former_defaults
def test_a_thinned_election_is_told_as_in_the_complete_recording():
    run = dl.run(RAFT, duration=20, faults="kind=crash, node=leader, at=9, lasts=2")
    thin = run.show()
    full = run.show(thin.window)
    assert thin._take.recording.is_thinned and not full._take.recording.is_thinned
    (elected,) = [moment for moment in full.moments if moment.name == "elected"]
    told = [[m for m in scene.moments if 9 <= m.time <= elected.time] for scene in (thin, full)]
    assert told[0] == told[1] and len(told[0]) >= 4
    assert json.loads(thin._stills.call("drawn", elected.time))["problems"] == []
    assert "Time is stretched" in thin.still(elected).svg


def test_the_chart_of_a_system_marks_the_faults_of_its_plan_and_no_others():
    source = model_run(dl.Model(GRAPH), 1, SYSTEMS["bank"])
    recording = source.record(Request((8, 9), 3000, designs.names_of(GRAPH))).recording
    assert np.transpose(notes(recording, "@fault")).tolist() == [[4, 7], [11, 13]]

"""The scene of a graph of services against the run's spans."""

import re
from collections import Counter
from itertools import pairwise

import numpy as np
import pytest

import distlab as dl
from staging import Staged, example, variations

FIXED = {"span_sampling": 1, "spans_max": 10**6, "jobs": 400, "warmup_fraction": 0, "blocking": True}


def test_calls_queues_and_workers_are_those_of_the_spans():
    waiting = 0
    for staged in variations("services.graph", 5, fixed=FIXED | {"leak_probability": 0}):
        spans = staged.run(keep="spans").tables["spans"]
        calls = spans[(spans["attempt"] > 0) & (spans["replica"] >= 0)]
        service = {a.actor: a.number for a in staged.actors if a.kind == "service"}
        for time in np.linspace(staged.begin, staged.end, 7)[1:-1].tolist():
            here = calls[(calls["arrived"] <= time) & ~(calls["finished"] <= time)]
            working = here["began"] <= time
            wanted = Counter(zip(np.where(working, "workers", "queue").tolist(), here["service"].tolist()))
            held = [one for one in staged.items if one.time <= time < one.end]
            held = [one for one in held if one.place not in ("window", "copies")]
            assert Counter((item.place, service[item.owner]) for item in held) == wanted, staged
            assert sum(item.kind == "abandoned" for item in held) == (here["end"] <= time).sum(), staged
            waiting += (~working).sum()
        if staged.whole:
            sent = [m for m in staged.messages if m.kind in ("first", "retry") and m.fate == "arrived"]
            assert sum(m.target in service for m in sent) >= np.isfinite(calls["arrived"]).sum(), staged
            answered = (spans["attempt"] == 0) & (spans["status"] == 0)
            assert sum(sample.name == "answered" for sample in staged.samples) == answered.sum(), staged
    assert waiting > 50


def test_the_storm_is_called_stuck_only_where_it_does_not_recover():
    for changes, stuck in [({}, True), ({"max_attempts": 1}, False), ({"retry_budget": "throttle"}, False)]:
        staged = Staged("services.graph", 1, example("services.graph") | changes)
        assert (staged.run().recovered == 0) == stuck
        assert any(moment.name == "stuck" for moment in dl.show("services.graph", **changes).moments) == stuck


def test_hedges_are_not_called_failures():
    changes = {"hedge_after": "20ms", "hedge_copies": 4, "service": "200ms", "workers": 99, "jobs": 100}
    staged = Staged(
        "services.graph", 1, example("services.graph") | changes | {"faults": None, "max_attempts": 1}
    )
    assert staged.moments("hedge")
    assert ["fail" in moment.caption.lower() for moment in staged.moments("storm")] == [False]


def test_a_burst_of_answers_in_a_storm_is_no_recovery():
    faults = {"faults": "kind=pause, node=0, at=7s, lasts=3s", "jobs": 500}
    staged = Staged("services.graph", 1, example("services.graph") | faults)
    assert staged.moments("stuck") and not staged.moments("recovered")


def test_a_crowd_and_a_violated_invariant_are_told():
    crowd = Staged("services.graph", 1, {"crowd": 300, "crowd_time": 0.5, "jobs": 400})
    assert [moment.time for moment in crowd.moments("crowd")] == [0.5]
    changes = {"bug": "retry_non_idempotent", "idempotent": False, "timeout": "10ms", "jobs": 100}
    changes["max_attempts"] = 3
    captions = [moment.caption for moment in Staged("services.graph", 1, changes).scene.moments]
    assert any("at_most_once" in caption for caption in captions)


def test_narrow_boxes_keep_their_figures_lines_and_workers():
    calls = {0: [1], 1: [2], 2: [3], 3: range(4, 18)}
    rows = [f"name=s{k}, calls={'|'.join(f's{c}' for c in calls[k])}" for k in calls]
    topology = "; ".join(rows + [f"name=s{k}" for k in calls[3]])
    scene = dl.run("services.graph", topology=topology, arrival_rate=1e6, service="0.1us", jobs=200).show()
    walked = scene._design | {"annotated": True}  # otherwise this would be a service map
    svg = dl.Scene(scene._source, walked, scene.window).still("calm").svg
    assert ">answers a second<" in svg and "Busy workers" not in svg
    assert re.search(r'scale\(0\.\d+\)"><text class="figure', svg)


def test_a_breaker_shows_the_window_that_opened_it_and_the_calls_that_it_refuses():
    breaker = {"breaker": "calls", "breaker_window": 6, "breaker_wait": 0.5, "breaker_trials": 2}
    load = {"error_probability": 0.3, "max_attempts": 1, "jobs": 400, "warmup_fraction": 0}
    staged = Staged("services.graph", 1, breaker | load)
    openings = [event.time for event in staged.events if event.kind == "breaker opens"]
    assert len(openings) > 3
    for time in openings:
        window = [item for item in staged.items if item.place == "window" and item.time <= time < item.end]
        assert len(window) == (2 if window[0].trial else 6)
        assert 2 * sum(item.ok for item in window) <= len(window)
    assert sum(event.kind == "refuses" for event in staged.events) == round(400 * staged.run().refused)


def test_a_window_marks_the_slow_answers_that_open_its_breaker():
    slow = {"breaker_slow_call": "5ms", "breaker_slow_threshold": 0.5}
    staged = Staged("services.graph", 1, {"breaker": "calls", "breaker_window": 6, "jobs": 100} | slow)
    opens = next(event.time for event in staged.events if event.kind == "breaker opens")
    window = [item for item in staged.items if item.place == "window" and item.time <= opens < item.end]
    assert all(item.ok for item in window) and sum(item.slow for item in window) >= 3


def test_calls_show_their_priority_and_workers_their_callee():
    topology = "name=a, calls=b|c; name=b, called_for=high; name=c, called_for=low"
    staged = Staged("services.graph", 1, {"topology": topology, "low_priority_share": 0.5, "jobs": 100})
    waits = [item for item in staged.items if getattr(item, "callee", None)]
    assert {(item.callee, bool(getattr(item, "low", 0))) for item in waits} == {(1, False), (2, True)}


def test_calls_show_the_time_that_they_were_given_if_deadlines_propagate():
    topology = "name=a, calls=b, service=200ms; name=b, service=2s, timeout=500ms, max_attempts=3"
    chain = {"topology": topology, "timeout": 1, "max_attempts": 1, "backoff": None, "jobs": 1}
    told = Staged("services.graph", 1, chain | {"deadline_propagation": "cancel"})
    for rows in (told.messages, told.items):
        assert [row.allowed for row in rows if row.kind in ("first", "retry")] == [1, 0.5, 0.3]
    assert told.moments("deadline") and not Staged("services.graph", 1, chain).moments("deadline")


SCALED = {"arrival_rate": 300, "workers": 1, "jobs": 1500, "scale_period": 1, "startup_time": 1}
SCALED |= {"timeout": "1s", "max_attempts": 3, "queue": 128}


@pytest.mark.parametrize("more", [{}, {"timeout": None, "queue": None}, {"replicas": 12, "service": "200ms"}])
def test_an_overload_is_not_called_calm(more):
    staged = Staged("services.graph", 1, SCALED | {"autoscaler": lambda: 2, "max_replicas": 12} | more)
    assert not staged.moments("calm")


@pytest.mark.parametrize("autoscaler", ["target", lambda now: 6 if now < 3 else 4])
def test_the_decisions_of_an_autoscaler_are_those_of_the_timeline_and_have_captions(autoscaler):
    rule = {"topology": "name=api", "autoscaler": autoscaler, "max_replicas": 8, "metric_window": 1}
    staged = Staged("services.graph", 1, SCALED | rule | {"startup_time": 2.5})
    sizes = [1] + [row.value for row in staged.table("timeline") if row.event == "scaled"]
    steps = [(event.before, event.after) for event in staged.events if event.kind == "scales"]
    assert steps and steps == list(pairwise(sizes))
    told = " ".join(moment.caption for moment in staged.scene.moments).replace("\xa0", " ")
    for before, after in steps[:2]:
        assert f"The autoscaler scales api from {before} to {after} replicas." in told
    assert "consumers" not in told


def test_the_users_card_and_their_link_agree_while_answers_dry_up():
    slow = {"faults": "kind=slow, node=0, amount=4, at=5s, lasts=5s", "workers": 5, "queue": 100}
    load = {"service": "exponential(100ms)", "timeout": "1s", "arrival_rate": 30, "jobs": 600}
    scene = dl.run("services.graph", seed=1, **slow, **load, max_attempts=3).show(window=(4, 16))
    for time in np.arange(4, 9, 0.37).tolist():
        svg = scene.still(time).svg.replace("\xa0", " ")
        card = float(re.search(r'class="figure[^>]*>([\d.]+)<', svg)[1])
        link = float(re.search(r">([\d.]+) answers?\b", svg)[1])
        assert card == pytest.approx(link, rel=0.25), time  # the card is rounded to its standard error
    assert card == 0


def test_the_start_of_an_overload_shows_no_later_errors_and_blames_no_idle_service():
    rows = "name=web, calls=db, service=20ms, workers=2; name=db, service=10ms, workers=2"
    limits = {"timeout": "1s", "max_attempts": 3, "queue": 128}
    scene = dl.run("services.graph", topology=rows, **limits, arrival_rate=200, jobs=2000).show()
    assert next(moment.time for moment in scene.moments if moment.name == "full") > 0.8
    assert " 0 errors" in scene.still(0.4).svg and " 0 errors" not in scene.still(1.5).svg
    assert not any("back up from db" in moment.caption for moment in scene.moments)

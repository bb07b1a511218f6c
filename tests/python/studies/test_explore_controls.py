"""An explorer without a browser. Its timers are rung by the test, so nothing runs in the background."""

import json
from functools import partial
from types import SimpleNamespace

import pytest

import transcripts
from distlab._live import catalogue
from distlab._studies.explore import views
from distlab._studies.explore.explorer import Explorer
from distlab._studies.explore.latest import Latest
from distlab._studies.explore.subject import Subject

STATION = "queueing.station"
EXACT = "queueing.analytic"
GRAPH = "services.graph"


class Patient:
    counters = ("asked",)

    def __init__(self, tries=6, share=0.5, factor=2.0, spare=0, name="a"):
        self.asked = 0

    def retry(self, attempt):
        self.asked += 1


def idle_timer(delay, function, arguments):
    return SimpleNamespace(start=lambda: None, cancel=lambda: None, ring=partial(function, *arguments))


class RunsWhenAwaited(Latest):
    def __init__(self, work):
        super().__init__(work, timer=idle_timer)

    def wait(self, timeout=None):
        if self._timer:
            self._timer.ring()
        return super().wait(0)


def explore(model, x=None, y=None, **params):
    return Explorer(
        model, x=x, y=y, reps=2, seed=1, points=3, threads=1, params=params, latest=RunsWhenAwaited
    )


def offers(explorer, *names):
    for name in names:
        control = explorer.controls[name]
        about = control.about()
        shown = {key: about[key] for key in ("low", "high", "log", "whole", "positions") if key in about}
        print(name, repr(control.text), shown)


def send(explorer, **changes):
    """Return what the panel is told after it has made these changes."""
    explorer.box._simulate(None, {"turn": 1, "changes": changes}, None)
    assert explorer.wait()
    shown = json.loads(explorer.box.shown)
    rows = shown.get("rows", {})
    means = {curve: [point[0]["mean"] for point in points] for curve, points in rows.items()}
    return means | {key: shown[key] for key in ("error", "remark", "code") if shown.get(key)}


def test_only_the_newest_request_runs():
    done = []
    runs = RunsWhenAwaited(lambda request, token: done.append(request))
    runs.ask("old")
    stale = runs._timer
    runs.ask("new")
    stale.ring()
    assert (done, runs.idle) == ([], False)
    assert runs.wait()
    runs.ask("given up")
    runs.close()
    runs.ask("too late")
    assert runs.wait()
    assert (done, runs.asked, runs.dropped, runs.finished) == (["new"], 3, 2, 1)


@pytest.mark.parametrize("is_due", [False, True])
def test_a_request_cancels_the_running_one_and_waits_for_its_end(is_due):
    ended = []

    def work(request, token):
        if request == "first":
            runs.stop()
            assert not runs.idle
            runs.ask("second")
            if is_due:
                runs._timer.ring()
        ended.append((request, token.cancelled))

    runs = RunsWhenAwaited(work)
    runs.ask("first")
    assert runs.wait() == is_due
    assert runs.wait()
    assert ended == [("first", True), ("second", False)]
    assert (runs.started, runs.cancelled, runs.finished) == (2, 1, 1)


def test_an_exception_does_not_block_the_next_request():
    runs = RunsWhenAwaited(lambda request, token: 1 / request)
    runs.ask(0)
    with pytest.raises(ZeroDivisionError):
        runs.wait()
    assert runs.idle
    runs.ask(1)
    assert runs.wait()


def test_controls_read_the_texts_of_the_panel():
    controls = explore(GRAPH, workers=[8, 2]).controls
    for name, text, expected in [
        ("workers", "0", 2),
        ("deadline", "5ms", 0.005),
        ("deadline", "none", None),
        ("deadline", "soon", "soon"),
        ("jitter", "none", "none"),
        ("retry_on", "none", frozenset()),
        ("blocking", "false", False),
        ("replicas", "3", 3),
    ]:
        controls[name].take(text)
        assert repr(controls[name].value) == repr(expected), (name, text)


@pytest.mark.desktop
@pytest.mark.parametrize(("checked", "share", "word"), [(True, "1.0", "yes"), (False, "NaN", "unknown")])
def test_the_panel_gets_a_number_for_each_of_its_rows(checked, share, word):
    explorer = explore("consensus.raft", duration=2, check_history=checked)
    send(explorer, view="numbers")
    columns = catalogue.entry(explorer.model)["columns"]
    columns = {column["name"]: column for column in columns if not column.get("repeated")}
    (row,) = json.loads(explorer.box.shown)["rows"]["now"]
    means = {name: estimate["mean"] for name, estimate in zip(columns, row, strict=True)}
    assert means["is_linearizable"] == share
    assert columns["verdict_code"]["names"][int(float(means["verdict_code"]))] == word


def test_widgets_and_controls_follow_each_other():
    controls = explore(GRAPH, workers=[2, 8], loss=(0, 0.5), deadline=(0.01, 1000), crowd=(0, 9)).controls
    for name, kind, values_by_shown in [
        ("workers", "Dropdown", {2: 2, 8: 8}),
        ("jitter", "Dropdown", {"none": "none", "full": "full"}),
        ("blocking", "Checkbox", {False: False, True: True}),
        ("service", "Text", {"2ms": "2ms", "3ms": "3ms"}),
        ("loss", "FloatSlider", {25: 0.25, 50: 0.5}),
        ("crowd", "IntSlider", {3: 3, 9: 9}),
        ("deadline", "SelectionSlider", {1000: 1000, 0.123: 0.123}),
    ]:
        control = controls[name]
        (widget,) = control.parts
        (moved, expected), (shown, assigned) = values_by_shown.items()
        widget.value = moved
        assert (type(widget).__name__, control.value) == (kind, expected)
        control.value = assigned
        assert widget.value == shown
        assert (control.widget is widget) == (control.switch is None)
    deadline = controls["deadline"]
    deadline.switch.value = False
    assert deadline.value is None
    deadline.switch.value = True
    assert deadline.value == 0.123
    deadline.take("soon")
    assert deadline.parts[0].value == 0.123
    deadline.set(None)
    assert not deadline.switch.value
    controls["retry_on"].parts[1].value = False
    assert controls["retry_on"].value == {"timeout", "rejected", "refused"}


def test_long_calls_are_folded_between_values():
    assert len(views.call("run", Subject('"m"'), [("a", "1" * 81)])) == 96
    assert views.call("run", Subject('"m"'), [("a", "1" * 82)]).startswith("dl.run(\n")
    folded = views.call("run", Subject('"m"'), [("db.a", json.dumps(["a b c d"] * 20))])
    assert max(map(len, folded.splitlines())) <= 96
    assert folded.count('"a b c d"') == 20
    assert '**{"db.a": [' in folded


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

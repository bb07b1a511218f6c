"""Results with own policies: selected, joined, compared, saved, and continued from a checkpoint."""

from __future__ import annotations

import os
import pickle
import signal
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_array_equal

import distlab as dl
from distlab._outputs import counts, layout
from distlab._plots.comparison_words import Sides
from distlab._policies import reading

GRAPH = "services.graph"
SMALL = {"jobs": 100, "error_probability": 0.3, "arrival_rate": 20, "reps": 3}
TWO = "name=web, calls=db, workers=8; name=db"
STORED = Path(__file__).parents[2] / "stored" / "policy.npz"
SOURCE = """
class {name}:
    counters = ("gave_up",)

    def __init__(self, wait="10ms", tries=2):
        self.wait, self.tries, self.gave_up = wait, tries, 0

    def retry(self, attempt):
        if attempt {sign} self.tries:
            return self.wait
        self.gave_up += 1
"""


def defined(name, sign="<"):
    names = {"__name__": __name__}
    exec(SOURCE.format(name=name, sign=sign), names)  # noqa: S102
    return names[name]


Steady, Edited, Other = defined("Steady"), defined("Steady", "<="), defined("Other", "<=")


def sweep(*settings, **more):
    return dl.sweep(GRAPH, **SMALL | dict(*settings, **more))


def assert_equal(one, other):
    assert one.frame().equals(other.frame())
    assert one.provenance == other.provenance
    for point in range(one.points):
        assert one.replay(point, 1).fingerprint == other.fingerprints.reshape(one.points, -1)[point, 1]


def test_a_policy_is_found_on_its_axis_in_any_form():
    found = sweep(retry=["backoff", Steady, dl.policy(Steady, tries=3), dl.policy(Other, wait="1ms")])
    labels = found.coords["retry"].tolist()
    assert labels == ["backoff", "Steady(tries=2)", "Steady(tries=3)", "Other(wait=0.001s)"]
    forms = [(Steady, 1), (dl.policy(Steady, tries=3), 2), (Other, 3), ("Other", 3), ("Other(wait=1ms)", 3)]
    for wanted, k in forms:
        assert found.sel(retry=wanted).picked == {"retry": labels[k]}
    assert found.sel(retry=[Other, "backoff"]).coords["retry"].tolist() == [labels[3], "backoff"]
    assert found.compare("retry", baseline=Steady).baseline == labels[1]
    both = sweep({"retry.wait": [0.1, 0.2]}, retry=[dl.policy(Steady, tries=3), Steady])
    assert both.sel(retry=Steady).picked == {"retry": labels[1]}
    assert both.sel(**{"retry.wait": 0.1}).dataset["retry.wait"].attrs["units"] == "s"
    with pytest.raises(ValueError, match="has Steady more than once"):
        found.sel(retry="Steady")
    with pytest.raises(ValueError, match="is not on the axis"):
        found.sel(retry=dl.policy(Other, tries=9))


@pytest.mark.parametrize(
    ("fixed", "name", "values"),
    [
        ({}, "retry", ["backoff", Steady, Other]),
        ({"retry": Steady}, "retry.wait", [0.01, 0.02, 0.03]),
        ({"topology": TWO}, "db.retry", ["backoff", Steady, Other]),
        ({"topology": TWO, "retry": Other, "db.retry": Steady}, "db.retry.tries", [1, 2, 3]),
        ({"topology": TWO, "db.retry": Steady}, "arrival_rate", [10, 20, 30]),
    ],
)
def test_parts_give_the_whole_sweep(fixed, name, values, tmp_path):
    whole, parts = sweep(fixed | {name: values}), [sweep(fixed | {name: [value]}) for value in values]
    joined = dl.join(parts)
    assert_equal(joined, whole)
    assert_equal(dl.grow(dl.load(parts[0].save(tmp_path / "part.npz")), **{name: values[1:]}), whole)
    assert_equal(pickle.loads(pickle.dumps(dl.load(joined.save(tmp_path / "all.npz")))), whole)


def test_copies_in_designs_are_found_by_the_policy_and_not_by_its_number():
    first, second = (sweep(design=[{"retry": one} for one in some]) for some in ([Steady], [Other, Steady]))
    assert dl.join(first, second).frame("point")["retry"].tolist() == ["Steady", "Other"]


def test_two_versions_are_joined_only_under_different_labels():
    old, new = (sweep(retry=["backoff", one], workers=[k]) for k, one in ((1, Steady), (2, Edited)))
    with pytest.raises(ValueError, match="the code of Steady differs between the parts"):
        dl.join(old, new)
    assert dl.join(sweep(retry={"old": Steady}), sweep(retry={"new": Edited})).points == 2
    with pytest.raises(ValueError, match=r"tries=2\) in one part and .*tries=3\) in another"):
        dl.join(old, sweep({"retry.tries": 3}, retry=[Steady], workers=[2]))


@pytest.mark.parametrize(("place", "fixed"), [("retry", {}), ("db.retry", {"topology": TWO})])
def test_a_comparison_names_what_differs(place, fixed):
    def compared(*sides):
        return dl.compare(*(sweep(fixed | {place: one}) for one in sides))

    def values(*sides):
        return [name.partition(": ")[2] for name in Sides(compared(*sides)).names]

    assert values("backoff", Steady) == ["backoff", "Steady"]
    assert values(Steady, dl.policy(Steady, wait="20ms")) == ["10 ms", "20 ms"]
    for sides in ((Steady, Edited), (["backoff", Steady], ["backoff", Edited])):
        assert "The code of Steady differs" in pickle.loads(pickle.dumps(compared(*sides))).summary()


def test_a_later_version_can_move_choices_and_take_the_name_of_a_counter():
    field = dl.services.graph.field("breaker")
    moved, strange = layout._renumbered(np.array([-1, 0, 64, 70]), field, field.choices[::-1])
    assert (moved.tolist(), strange) == ([-1, len(field.choices) - 1, 64, 70], [])
    model, found = counts.restored(dl.services.graph, {"goodput": None}, {"db.goodput": np.ones(1)})
    assert (list(model.counters), list(found)) == (["policy_goodput"], ["db.policy_goodput"])


@pytest.mark.may_warn("outdated: the repeated run differs")
def test_a_stored_file_opens_without_its_class():
    """It is sweep({"retry.wait": ["10ms", "20ms"]}, topology=TWO, retry=defined("Archived"))."""
    stored = dl.load(STORED)
    assert stored.field("retry.wait").unit == "s"
    assert stored.array["gave_up"].tolist() == [[16, 15, 23], [14, 16, 25]]
    assert "Archived(tries=2)" in stored._repr_html_()
    with pytest.raises(ValueError, match=r"Archived is not known here.*dl.policy\(Archived\)"):
        stored.replay()
    edited = dl.policy(defined("Archived", "<="))
    with pytest.warns(dl.DistlabWarning, match="the source of Archived has changed"):
        assert stored.replay().params["retry"] == edited
    with pytest.raises(ValueError, match="grow: the code of Archived has changed"):
        dl.grow(stored, **{"retry.wait": "30ms"})


def test_what_would_repeat_runs_by_itself_does_without_the_class(monkeypatch, tmp_path):
    broken = {"db": "consensus.raft(nodes=3, bug=apply_before_commit)"}
    call = {"topology": broken, "faults": "kind=isolate, node=db.leader, rate=1, lasts=1s", "jobs": 1000}
    made = sweep(call, retry=defined("Lost"), arrival_rate=100, keep="services")
    saved, run = (dl.load(one.save(tmp_path / "result.npz")) for one in (made, made.replay()))
    monkeypatch.delitem(reading.USED, "Lost")
    assert "An invariant is violated" in str(saved)
    with pytest.warns(dl.DistlabWarning, match="needs a replay, but the policy Lost is not known"):
        assert saved.frame("services")["utilisation"].equals(made.frame("services")["utilisation"])
    assert "latency" in run.plot().caption


KILLED = """
import os, signal, sys
import distlab as dl
from distlab._engine.checkpoint import Checkpoint

def add(self, blocks, write=Checkpoint.add):
    write(self, blocks)
    if self.total:
        os.kill(os.getpid(), signal.SIGKILL)

Checkpoint.add = add
exec({source!r})
dl.sweep("services.graph", retry=[Steady, "backoff"], checkpoint=sys.argv[1], **{call!r})
"""


def test_a_killed_sweep_continues_only_with_the_same_class(tmp_path):
    call, path = SMALL | {"topology": TWO, "reps": 20}, tmp_path / "rows.sqlite"
    program = KILLED.format(source=SOURCE.format(name="Steady", sign="<"), call=call)
    assert subprocess.run([sys.executable, "-c", program, path], check=False).returncode == -signal.SIGKILL
    whole, partial = sweep(call, retry=[Steady, "backoff"]), dl.load(path)
    assert 0 < len(partial.failures) < partial.points * partial.reps
    assert partial.array["gave_up"][0, 0] == whole.array["gave_up"][0, 0]
    with pytest.warns(dl.DistlabWarning, match="outdated.*the code of Steady has changed"):
        sweep(call, retry=[Edited, "backoff"], checkpoint=path)
    assert sweep(call, retry=[dl.policy(Steady, tries=3), "backoff"], checkpoint=path).reused == 20
    assert_equal(sweep(call, retry=[Steady, "backoff"], checkpoint=path), whole)
    fewer = sweep(call, retry=[Steady, "backoff"], checkpoint=path, reps=7)
    assert_array_equal(fewer._singles("db.gave_up"), whole._singles("db.gave_up")[:, :7])


class Tuned:
    def __init__(self):
        self.wait = float(os.getenv("WAIT"))

    def retry(self, attempt):
        return self.wait if attempt < 2 else None


def test_a_checkpoint_notices_a_change_that_no_digest_covers(tmp_path, monkeypatch):
    call = {"retry": Tuned, "checkpoint": tmp_path / "rows.sqlite"}
    monkeypatch.setenv("WAIT", "0.1")
    sweep(call)
    monkeypatch.setenv("WAIT", "0.2")
    with pytest.warns(dl.DistlabWarning, match="outdated rows, because a repeated row has another"):
        sweep(call, reps=5)


@pytest.mark.parametrize("axis", [["backoff", Steady], [Steady, "backoff"]])
def test_a_result_knows_a_policy_at_any_place_on_its_axis(axis):
    result = sweep(retry=axis)
    assert result.model.field("retry.wait").unit == "s"
    assert result.mean("gave_up")[axis.index(Steady)] == sweep(retry=Steady).mean("gave_up") > 0

"""The forms of a policy in Python, their digests, and finding them again by name."""

import functools
import runpy
import sys
from dataclasses import dataclass, field
from fractions import Fraction

import numpy as np
import pytest

import distlab as dl
from distlab._base.reachable_code import Reach
from distlab._policies import class_lookup, reading

GRAPH, SMALL = "services.graph", {"jobs": 200, "error_probability": 0.3}
pytestmark = pytest.mark.filterwarnings("error")


class Plain:
    def __init__(self, wait=0.1, most=3):
        self.wait, self._most = wait, most

    def retry(self, attempt):
        return self.wait if attempt < self._most else None


class Derived(Plain):
    def __init__(self, extra=1, **options):
        super().__init__(most=2 + extra, **options)


@dataclass(slots=True)
class Data:
    wait: float = 0.5
    times: list = field(default_factory=list)

    def __call__(self, now, /, *, attempt):
        self.times.append(now)
        return function(self.wait, attempt)


class Static:
    retry = staticmethod(lambda **inputs: function(0.5, inputs["attempt"]))


def function(wait, attempt):
    return wait if attempt < 3 else None


@functools.cache
def cached(attempt, rule=function):
    return rule(0.5, attempt)


def test_all_forms_give_the_same_run():
    forms = [Plain(0.5), Plain(0.5).retry, functools.partial(Plain, 0.5), dl.policy(Derived, wait="500ms")]
    forms += [Data, Data(), Static, functools.partial(function, 0.5), dl.policy(function, wait=0.5), cached]
    expected = dl.run(GRAPH, retry=lambda attempt: 0.5 if attempt < 3 else None, **SMALL).fingerprint
    assert [dl.run(GRAPH, retry=one, **SMALL).fingerprint for one in forms] == [expected] * len(forms)
    assert dl.run(GRAPH, retry=Plain, **SMALL).fingerprint != expected
    assert list(reading.arguments_of(Derived)) == ["extra", "wait"]


def kind(**members):
    return type("Mine", (), members)


@pytest.mark.parametrize(
    ("policy", "message"),
    [
        (lambda atempt: 0, "no input 'atempt'; did you mean 'attempt'"),
        (lambda: (yield), "is a generator"),
        (kind(retyr=Plain.retry), "Mine.retyr is never called; did you mean 'retry'"),
        (kind(retry=Plain.retry, recrod=Plain.retry), "did you mean 'record'"),
        (kind(allow=lambda self: True), "needs the method retry.*breaker"),
        (kind(retry=lambda attempt: 0), "needs self"),
        (kind(retry=Plain.retry, __init__=lambda self, randon: None), "did you mean 'random'"),
        (kind(retry=Plain.retry, __init__=Plain.__init__, units={"wiat": "s"}), "did you mean 'wait'"),
        (kind(retry=Plain.retry, counters=3), "expected names of attributes"),
        (Derived(extra=2), "cannot be told from its attributes"),
    ],
)
def test_a_mistake_is_found_before_the_run(policy, message):
    with pytest.raises(TypeError, match=message):
        dl.run(GRAPH, retry=policy)


def test_a_method_that_nobody_calls_is_refused():
    with pytest.raises(TypeError, match="Mine.on_success is never called"):
        reading.read(kind(retry=Plain.retry, on_success=lambda self: None), "retry")


SOURCE = """
from dataclasses import dataclass
LIMIT, UNUSED = 3, 1
first, scale = (lambda x: x + 1), (lambda x: x / 10)
@dataclass
class Edited:
    size: int = 2
    def retry(self, attempt, random):
        name = f"{attempt:>{self.size}}!"
        return scale(random.random()) if attempt < LIMIT else None
"""


def defined(path, source=SOURCE):
    path.write_text(source)
    return runpy.run_path(str(path), run_name="edited")["Edited"]


@pytest.mark.parametrize(
    ("old", "new", "same"),
    [
        ("LIMIT,", "import random\n\n# a comment\nLIMIT,", True),
        ("random):", 'random: object) -> float:\n        """Text."""', True),
        ("3, 1", "3, 2", True),
        ("x + 1", "x + 2", True),
        ("3, 1", "4, 1", False),
        ("x / 10", "x / 20", False),
        ("< LIMIT", "<= LIMIT", False),
    ],
)
def test_the_digest_follows_what_decides_in_every_version_of_python(tmp_path, old, new, same):
    edited = defined(tmp_path / "edited.py", SOURCE.replace(old, new))
    assert (reading.read(edited, "retry").digest == "77362827") == same


def test_a_file_that_changed_after_its_import_is_not_taken_for_the_code(tmp_path):
    old = defined(tmp_path / "edited.py")
    new = defined(tmp_path / "edited.py", SOURCE.replace("< LIMIT", "> LIMIT"))
    assert reading.read(old, "retry").digest != reading.read(new, "retry").digest


def test_closures_differ_by_their_values():
    def digests():
        values = [
            1,
            2,
            Fraction(1, 2),
            Fraction(1, 3),
            np.ones(2),
            np.zeros(2),
            {1: 2}.get,
            {1: 3}.get,
            np.sin,
        ]
        values += [
            np.cos,
            {1: 1, 2: 2},
            {2: 2, 1: 1},
            [0.5] * 200,
            [0.25] * 200,
            Plain(1),
            Plain(2),
            min,
            max,
        ]
        return [reading.read(closure(value), "retry").digest for value in values]

    def closure(value):
        return lambda: value

    assert digests() == digests() and len(set(digests())) == len(digests())


def test_a_result_replays_with_its_own_class_or_warns(tmp_path, monkeypatch):
    old = defined(tmp_path / "old.py")
    sweep = dl.sweep(GRAPH, retry=[old, "backoff"], reps=1, **SMALL)
    first = dl.run(GRAPH, retry=old, **SMALL).fingerprint
    new = defined(tmp_path / "new.py", SOURCE.replace("x / 10", "x"))
    second = dl.run(GRAPH, retry=new, **SMALL).fingerprint
    assert sweep.replay(0, 0).fingerprint == first != second

    old.retry.__globals__["LIMIT"] = 2
    with pytest.warns(dl.DistlabWarning) as caught:
        sweep.replay(0, 0)
    assert "LIMIT, which Edited uses, has changed" in str(caught[0].message)

    monkeypatch.setattr(reading, "USED", {})
    sweep.replay(1, 0)
    with pytest.raises(class_lookup.UnknownPolicy, match=r"dl.policy\(Edited\)"):
        sweep.replay(0, 0)
    monkeypatch.setattr(sys.modules["__main__"], "Edited", new, raising=False)
    with pytest.warns(dl.DistlabWarning) as caught:
        assert sweep.replay(0, 0).fingerprint == second
    assert "the source of Edited has changed" in str(caught[0].message)


def test_a_run_reads_the_code_once_before_it_and_once_after_it(monkeypatch: pytest.MonkeyPatch) -> None:
    def again(attempt: int) -> float | None:
        return 0 if attempt < 2 else None

    read, begin = [], Reach.__init__
    monkeypatch.setattr(Reach, "__init__", lambda self, code: read.append(code) or begin(self, code))
    for _ in range(2):
        dl.run("services.graph", retry=again, jobs=100, error_probability=0.3, arrival_rate=20)
    assert read == [again] * 4

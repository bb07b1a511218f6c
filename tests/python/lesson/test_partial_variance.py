"""The grader of L14.04 refuses values that are kept beside the partial result, but not a harmless log."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

from distlab.lesson.graders.partial_variance import Rule, grader

OUTSIDE = """
import numpy as np
{setup}
class Spread:
    shared = {{}}
    @staticmethod
    def keep(values):
        {keep}
    def start(self, value): return self.keep([value])
    def combine(self, a, b): return self.keep({read}(a) + {read}(b))
    def finish(self, at): return np.mean({read}(at)), np.var({read}(at))
"""
LOGGED = """
log, calls = [], 0
class Spread:
    def start(self, value):
        global calls
        calls += 1
        log.append(value)
        return [1, value, value**2]
    def combine(self, a, b): return [x + y for x, y in zip(a, b)]
    def finish(self, sums):
        count = sums.pop(0)
        return sums[0] / count, sums[1] / count - (sums[0] / count) ** 2
"""


def written(folder: Path, code: str) -> Rule:
    (folder / "cell.py").write_text(code)
    rule: Rule = runpy.run_path(str(folder / "cell.py"))["Spread"]
    return rule


@pytest.mark.parametrize(
    ("setup", "keep", "read", "said"),
    [
        ("seen = []", "seen.append(values); return len(seen) - 1", "seen.__getitem__", "`seen`"),
        ("seen = ()", "global seen; seen += (values,); return len(seen) - 1", "seen.__getitem__", "`seen`"),
        ("", "Spread.shared[key := hash(tuple(values))] = values; return key", "self.shared.get", "`shared`"),
        ("def f(old={}): return old", "f()[id(values)] = values; return id(values)", "f().get", "`old`"),
        ("f = (lambda d: lambda: d)({})", "f()[id(values)] = values; return id(values)", "f().get", "`d`"),
        ("", "return lambda: values", "(lambda f: f())", "sends 1000 numbers"),
    ],
)
def test_values_that_are_kept_elsewhere_are_refused(
    tmp_path: Path, setup: str, keep: str, read: str, said: str
) -> None:
    rule = written(tmp_path, OUTSIDE.format(setup=setup, keep=keep, read=read))
    for found in grader(rule), grader(rule):
        assert not found.ok and said in str(found.run)


def test_a_right_answer_may_keep_a_log(tmp_path: Path) -> None:
    assert grader(written(tmp_path, LOGGED)).ok

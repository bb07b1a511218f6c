"""By default, code runs in workers only if it has the same results and effects there."""

import math
import os
import sys
import time
import warnings

import pytest

from distlab._engine import portable_code
from test_default_processes import HERE, cell, last_process, slow, sweep, values, where

pytestmark = [pytest.mark.desktop, pytest.mark.may_warn("own_code")]

# What cannot be vouched for

NAMES = """
import functools, heapq, math, os, random, subprocess, sys, types
import numpy as np
import distlab as dl
LIMIT, main, bank = 5, sys.modules["__main__"], types.ModuleType("bank")
class Base: ...
cache = functools.cache
fib = cache(lambda n: n if n < 2 else fib(n - 1) + fib(math.floor(abs(n - 2))))
topology, load = cache(lambda: random.random()), cache(lambda path: path.read_text())
limit, registry = cache(lambda: LIMIT), cache(lambda: [])
def model(n=1):
    STATEMENT
"""


@pytest.mark.parametrize(
    ("statement", "may_leave"),
    [
        ("np.mean([random.random(), os.getpid(), sys.maxsize, dl.exponential])", True),
        ("getattr(bank, str(n)), vars(bank), vars(Base())", True),
        ("import heapq", True),
        ("fib(n)", True),
        ("topology()", False),
        ("load(n)", False),
        ("limit()", False),
        ("registry().append(n)", False),
        ("Base.__subclasses__()", False),
        ("getattr(Base, '__subclasses__')()", False),
        ("globals().get('LIMIT', 0)", False),
        ("eval('LIMIT')", False),
        ("__import__('__main__')", False),
        ("sys.modules", False),
        ("import sys; sys.modules", False),
        ("vars(main)", False),
        ("import __main__", False),
        ("os.system(n)", False),
        ("subprocess.run(n)", False),
        ("from matplotlib import pyplot", False),
    ],
)
def test_which_code_may_run_in_workers(statement, may_leave):
    model = cell(NAMES.replace("STATEMENT", statement))["model"]
    assert (portable_code.examine(model) is not None) == may_leave


def test_a_library_that_holds_a_function_of_the_user_stays_here(monkeypatch):
    names = cell("import string\ndef model(): return string.Template('')")
    assert portable_code.examine(names["model"]) is not None
    monkeypatch.setattr(names["string"].Template, "__init__", lambda *_: None)
    assert portable_code.examine(names["model"]) is None


@slow
def test_a_compiled_function_that_reads_a_global_stays_here():
    names = cell(
        "N = 1\nfree, bound = njit(lambda n: n), njit(lambda: N)", njit=pytest.importorskip("numba").njit
    )
    assert portable_code.examine(names["free"]) is not None
    assert portable_code.examine(names["bound"]) is None


# In processes


@slow
def test_workers_have_the_filters_for_warnings_and_the_recursion_limit(in_processes):
    class Mine(UserWarning):
        pass

    def descend(depth):
        return depth and descend(depth - 1)

    def catches(random):
        try:
            warnings.warn("careful", Mine, stacklevel=1)
        except Mine:
            return where(random) | {"caught": 1 + descend(1500)}
        return where(random) | {"caught": 0}

    limit = sys.getrecursionlimit()
    with warnings.catch_warnings(action="ignore"):
        warnings.filterwarnings("error", "care", Mine)
        sys.setrecursionlimit(3000)
        try:
            result = sweep(catches)
        finally:
            sys.setrecursionlimit(limit)
    assert last_process(result) != HERE and set(values(result, "caught")) == {1}


@slow
def test_a_warning_that_the_code_itself_allows_is_no_error(in_processes):
    def allows(random):
        with warnings.catch_warnings(action="always"):
            warnings.warn("careful", UserWarning, stacklevel=1)
        return where(random)

    with warnings.catch_warnings(record=True, action="error") as shown:
        assert last_process(sweep(allows)) != HERE
    assert len(shown) == 3


@slow
def test_rows_stay_here_if_a_library_was_changed(in_processes, monkeypatch):
    monkeypatch.setattr(math, "tau", 6)
    assert set(values(sweep(lambda random: math.tau))) == {6}


@slow
def test_rows_stay_here_if_pandas_has_other_options(in_processes):
    pd = pytest.importorskip("pandas")

    def reads(random):
        return where(random) | {"value": pd.get_option("compute.use_numexpr")}

    with pd.option_context("display.max_rows", 3):
        assert last_process(sweep(reads)) != HERE
    with pd.option_context("compute.use_numexpr", False):
        assert not any(values(sweep(reads)))


@slow
def test_globals_end_with_the_values_of_the_last_row(in_processes, tmp_path):
    source = tmp_path / "cell.py"
    source.write_text(
        "def model(random, n=1):\n global trace\n trace = []\n trace.append(n)\n return where(random)"
    )
    names = cell(compile(source.read_text(), source, "exec"), where=where)
    *_, before_last, last = values(sweep(names["model"], n=[1, 2, 3]), "pid")
    assert names["trace"] == [3] and before_last != HERE == last


@slow
def test_each_row_writes_to_a_file_once_and_in_order(in_processes, tmp_path):
    seen = []

    def writes(random, n=1):
        if n > 1:
            with open(tmp_path / "log", "a") as file:
                file.write(str(n))
        if n == 3:
            seen.append(n)
        return where(random)

    sweep(writes, n=[1, 2, 3])
    assert (tmp_path / "log").read_text() == "222333" and seen == [3, 3, 3]


@slow
def test_later_rows_see_what_a_slow_row_has_changed(in_processes):
    seen = []

    def model(random, n=1):
        if n == 2:
            time.sleep(0 if os.getpid() == HERE else 1)
            seen.append(n)
        return len(seen)

    assert values(sweep(model, n=[1, 2, 3, 4], reps=1, threads=2)) == [0, 1, 1, 1]

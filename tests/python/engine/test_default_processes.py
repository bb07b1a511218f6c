"""The user's code runs in warm processes by default, unless that is slower or makes a difference."""

import decimal
import importlib
import itertools
import logging
import multiprocessing
import os
import signal
import subprocess
import sys
import threading
import traceback
import warnings
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab._base import browser, code_transfer
from distlab._engine import default_crew, executor, processes, shared_state
from distlab._inputs.user_code.own_function import Function
from interrupts import heard

pytestmark = [pytest.mark.desktop, pytest.mark.may_warn("own_code")]
slow = pytest.mark.tier(5)  # these tests start processes
HERE = os.getpid()


def cell(source, **names):
    """The names that this code defines, as in a notebook."""
    names["__name__"] = "__main__"
    exec(source, names)  # noqa: S102 - the code is ours
    return names


def sweep(function, **settings):
    return dl.sweep(function, **{"reps": 3, "threads": 1} | settings)


def values(result, name="value"):
    return result.array[name].ravel().tolist()


def where(random, n=1):
    return {"pid": os.getpid(), "value": n + random.random()}


def last_process(result):
    return values(result, "pid")[-1]


# The choice


@pytest.fixture
def timed(monkeypatch):
    """Rows take the seconds that they add to `now`. `starts` has the rows that were done at each start."""
    clock = SimpleNamespace(now=0.0, starts=[])
    run_block = default_crew.DefaultCrew._run_block

    def run_timed(crew, rectangle):
        p0, p1, r0, r1 = rectangle
        clock.now += sum(next(clock.rows[p]) for p in range(p0, p1) for _ in range(r0, r1))
        return run_block(crew, rectangle)

    def note_start(crew, gain):
        clock.starts.append(crew.before + crew.rows_done)
        crew._workers.is_refused = True

    def count_rows_before_start(*rows, function=where, reps=20, threads=2):
        clock.rows = [itertools.repeat(row) if isinstance(row, float) else row for row in rows]
        clock.starts.clear()
        dl.sweep(function, n=range(len(rows)), reps=reps, threads=threads)
        return clock.starts[0] if clock.starts else None

    monkeypatch.delenv(processes.CHOICE)
    monkeypatch.setattr(Function, "time_first_row", lambda _: next(clock.rows[0]))
    monkeypatch.setattr(default_crew, "time", SimpleNamespace(perf_counter=lambda: clock.now))
    monkeypatch.setattr(default_crew, "_missed_seconds", 0.0)
    monkeypatch.setattr(default_crew.DefaultCrew, "_run_block", run_timed)
    monkeypatch.setattr(default_crew.DefaultCrew, "_start", note_start)
    return count_rows_before_start


def test_the_first_rows_decide(timed):
    assert timed(0.001) is None
    assert timed(0.02, reps=200) <= 3
    assert timed(60.0) == 1
    assert timed(60.0, reps=2) is None
    assert timed(60.0, threads=1) is None


def test_a_first_row_that_compiles_starts_nothing(timed):
    assert timed(itertools.chain([5.0], itertools.repeat(1e-4))) is None


def test_slow_points_after_quick_ones_are_noticed(timed):
    assert 40 < timed(1e-5, 1e-5, 1.0) <= 44


def test_many_small_sweeps_are_worth_a_start(timed):
    assert timed(0.01) is None
    assert any(timed(0.01) for _ in range(20))


def test_rows_that_fill_a_list_start_nothing(timed):
    seen = []
    assert timed(1.0, function=lambda random, n=1: seen.append(n) or random.random()) is None


@pytest.mark.parametrize("place", [(browser, "ACTIVE"), (processes, "_is_grading")])
def test_some_places_never_start_processes(place, in_processes, monkeypatch):
    monkeypatch.setattr(*place, True)
    assert last_process(sweep(where)) == HERE


def test_code_that_cannot_be_sent_runs_here(in_processes, tmp_path):
    lock = threading.Lock()
    assert last_process(sweep(lambda random: lock and where(random))) == HERE
    with open(tmp_path / "log", "w") as log:
        names = cell("def model(random):\n    log.write('x')\n    return where(random)", log=log, where=where)
        assert last_process(sweep(names["model"])) == HERE
    assert not multiprocessing.active_children()


# What counts as a change

STATE = """
import functools, itertools, types
import numpy as np
log, table, total, numbers, ids = [], {}, 0, np.zeros(2), itertools.count()
note = log.append
bank = types.ModuleType("bank")
bank.SIZE, bank.LOG = 0, []
class Box:
    items = []
@functools.cache
def square(n):
    return n * n
def set_total(n):
    global total
    total = n
def model(n=1):
    global total, last
    STATEMENT
"""


@pytest.mark.parametrize(
    ("statement", "is_change"),
    [
        ("log.append(n)", True),
        ("note(n)", True),
        ("table[n] = 1", True),
        ("total += 1", True),
        ("numbers[0] += 1", True),
        ("next(ids)", True),
        ("Box.items.append(n)", True),
        ("bank.LOG.append(n)", True),
        ("bank.SIZE += 1", True),
        ("if n: last = n", True),
        ("n > total and set_total(n)", True),
        ("bank.SIZE = n", False),
        ("total = n", False),
        ("square(n) + len(log) + np.random.random()", False),
    ],
)
def test_what_changes_the_objects_that_code_reaches(statement, is_change, tmp_path):
    source = tmp_path / "cell.py"
    source.write_text(STATE.replace("STATEMENT", statement))
    model = cell(compile(source.read_text(), source, "exec"))["model"]
    constants = shared_state.list_constants(model)
    before = shared_state.digest(model, constants)
    model()
    assert (shared_state.digest(model, constants) != before) == is_change


def test_a_cached_function_is_sent_with_an_empty_cache():
    source = "@functools.lru_cache(99)\ndef fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)"
    fib = cell("import functools\n" + source)["fib"]
    fib(3)
    received = code_transfer.unpack(*code_transfer.pack(fib))
    assert received.cache_info() == (0, 0, 99, 0)
    assert received(20) == 6765 and received.cache_info().misses == 21


# In processes

VOTERS = """
import functools, os
import distlab as dl

@functools.cache
def majority(nodes):
    return nodes // 2 + 1

class Voter(dl.Node):
    RESULTS = {"needed": None, "pid": None}

    def on_start(self):
        self.record("needed", majority(len(self.node_ids)) + getattr(self, "extra", 0))
        self.record("pid", os.getpid())

cluster = dl.Cluster([Voter] * 5, duration=1)
"""


@slow
def test_functions_clusters_policies_and_studies_share_warm_workers(in_processes, monkeypatch):
    there, here = sweep(where, n=[1, 2]), sweep(where, n=[1, 2], executor="threads")
    assert values(there) == values(here)
    worker = last_process(there)
    assert worker != HERE == last_process(here)

    voters = sweep(cell(VOTERS)["cluster"])
    assert (voters["needed"], last_process(voters)) == (3, worker)
    assert last_process(dl.sample(where, vary={"n": (1, 9)}, points=4, reps=2, threads=1)) == worker

    policy = {"retry": lambda attempt: 0 if attempt < 2 else None, "jobs": 100, "error_probability": 0.3}
    expected = sweep("services.graph", executor="threads", **policy).fingerprints
    monkeypatch.setattr(default_crew, "run_rectangle", None)
    assert np.array_equal(sweep("services.graph", **policy).fingerprints, expected)


@slow
def test_warm_workers_have_no_stale_code(in_processes, tmp_path, monkeypatch):
    names = cell(VOTERS)
    names["Voter"].extra = 1
    first = sweep(names["cluster"])
    del names["Voter"].extra
    second = sweep(names["cluster"])
    assert (first["needed"], second["needed"], last_process(first)) == (4, 3, last_process(second))

    def imports(random):
        import edited_module

        return {"value": edited_module.VALUE, "pid": os.getpid()}

    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setitem(sys.modules, "edited_module", None)
    for value in (1, 22):
        (tmp_path / "edited_module.py").write_text(f"VALUE = {value}")
        del sys.modules["edited_module"]
        importlib.invalidate_caches()
        assert sweep(imports, executor="processes")["value"] == value
    sys.modules["edited_module"].VALUE = 3  # a worker would read the file
    assert set(values(sweep(imports))) == {3}


@slow
def test_the_modules_of_a_library_are_not_taken_for_the_users(in_processes):
    def imports(random):
        import scipy.sparse  # noqa: F401 - it lists its parts under second names

        return where(random)

    assert last_process(sweep(imports)) != HERE


@slow
def test_workers_have_the_folder_and_the_environment_of_the_call(in_processes, tmp_path, monkeypatch):
    def reads(random):
        threads = int(os.environ["OPENBLAS_NUM_THREADS"])
        return where(random) | {"value": int(Path("n").read_text()) + int(os.environ["N"]), "blas": threads}

    monkeypatch.setenv("OPENBLAS_NUM_THREADS", "64")
    monkeypatch.setattr(dl._core, "cores", lambda: 1)
    for folder, variable in ((1, 10), (2, 10), (2, 20)):
        (tmp_path / str(folder)).mkdir(exist_ok=True)
        monkeypatch.chdir(tmp_path / str(folder))
        monkeypatch.setenv("N", str(variable))
        Path("n").write_text(str(folder))
        result = sweep(reads)
        assert (values(result)[-1], values(result, "blas")[-1]) == (folder + variable, 1)


@slow
def test_a_list_that_later_rows_fill_is_complete(in_processes, capsys, tmp_path):
    seen = []

    def model(random, n=1):
        if n > 2:
            seen.append(n)
            print(n)
        return where(random, n)

    result = sweep(model, n=range(6), checkpoint=tmp_path / "rows")
    assert seen == [3, 3, 3, 4, 4, 4, 5, 5, 5]
    assert capsys.readouterr().out.split() == list(map(str, seen))
    assert values(result) == values(sweep(where, n=range(6), executor="threads"))
    assert values(dl.load(tmp_path / "rows")) == values(result)
    assert last_process(result) == HERE and set(values(result, "pid")) != {HERE}


@pytest.mark.parametrize("choice", ["never", pytest.param("always", marks=slow)])
def test_a_checkpoint_knows_the_files_that_later_rows_read(choice, tmp_path, monkeypatch):
    monkeypatch.setenv(processes.CHOICE, choice)
    path = tmp_path / "price"

    def cost(random, n=0):
        return float(path.read_text()) if n == 29 else n

    def read_last():
        return values(sweep(cost, n=range(30), reps=1, checkpoint=tmp_path / "rows"))[-1]

    path.write_text("1")
    assert read_last() == 1
    path.write_text("2")
    with pytest.warns(dl.DistlabWarning, match="outdated.*price"):
        assert read_last() == 2


@slow
def test_output_and_settings_cross_between_the_processes(in_processes, capsys, caplog):
    def talks(random, n=1):
        if n == 2:
            print("out")
            print("err", file=sys.stderr)
            logging.getLogger("mine").info("logged %d", n)
            warnings.warn("careful", RuntimeWarning, stacklevel=1)
        return where(random, n) | {"digits": decimal.getcontext().prec}

    caplog.set_level(logging.INFO, "mine")
    with pytest.warns(RuntimeWarning, match="careful"), decimal.localcontext(prec=7):
        result = sweep(talks, n=[1, 2])
    assert last_process(result) != HERE and set(values(result, "digits")) == {7}
    assert capsys.readouterr() == ("out\n" * 3, "err\n" * 3)
    assert caplog.messages == ["logged 2"] * 3


@slow
def test_an_error_in_a_worker_is_raised_as_it_would_be_here(in_processes):
    class Full(Exception):
        pass

    def fails(random, n=1):
        if n == 2:
            raise Full
        return where(random)

    masked = sweep(fails, n=[1, 2, 3], errors="mask")
    assert len(masked.failures) == 3 and last_process(masked) != HERE
    with pytest.raises(dl.FunctionError, match=r"\(point 1, rep 0\)") as caught:
        sweep(fails, n=[1, 2, 3])
    assert isinstance(caught.value.__cause__, Full)
    assert traceback.extract_tb(caught.value.__cause__.__traceback__)[-1].line == "raise Full"


@slow
@pytest.mark.parametrize("errors", ["raise", "mask"])
def test_rows_that_fail_only_in_a_worker_run_here(in_processes, errors):
    result = sweep(lambda random, n=1: where(random, n // (os.getpid() == HERE)), n=[1, 2], errors=errors)
    assert values(result) == values(sweep(where, n=[1, 2], executor="threads"))


@slow
def test_a_pool_whose_idle_worker_died_is_replaced(in_processes):
    worker = last_process(sweep(where))
    manager = processes._idle[0].executor._executor_manager_thread
    os.kill(int(worker), signal.SIGKILL)
    manager.join()
    assert last_process(sweep(where)) not in (worker, HERE)


@slow
@pytest.mark.interrupt
def test_ctrl_c_ends_the_workers_and_shows_what_they_printed(in_processes, capsys, monkeypatch):
    def endless(random, n=1):
        if n == 2:
            print(os.getpid())
            os.kill(HERE, signal.SIGINT)
            while True:
                pass
        return 1

    monkeypatch.setattr(executor, "LEAVE_SECONDS", 60)
    with heard(), pytest.raises(KeyboardInterrupt):
        sweep(endless, n=[1, 2], reps=1)
    with pytest.raises(ProcessLookupError):
        os.kill(int(capsys.readouterr().out), 0)


@slow
def test_a_token_ends_an_endless_handler_in_this_process():
    token = dl.Token()

    class Endless(dl.Node):
        def on_start(self):
            token.cancel()
            while True:
                pass

    with pytest.raises(dl.Cancelled):
        sweep(dl.Cluster([Endless]), token=token)


@slow
@pytest.mark.parametrize("end", ["", "os.kill(os.getpid(), 9)"], ids=["exit", "kill"])
def test_a_script_needs_no_guard_and_leaves_no_worker(in_processes, tmp_path, end):
    script = tmp_path / "script.py"
    script.write_text(
        "import os, distlab as dl\n"
        "result = dl.sweep(lambda random: os.getpid(), reps=2, threads=1)\n"
        f"print(result.array['value'].ravel()[-1] != os.getpid(), flush=True)\n{end}"
    )
    # This returns when all processes that share the pipes have ended.
    process = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False)
    assert process.stdout == "True\n"
    assert end or not process.stderr

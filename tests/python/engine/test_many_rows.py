"""Sweeps of many short rows: the memory a row, and the short cuts that must not change a result."""

from __future__ import annotations

import contextlib
import io
import itertools
import sqlite3
import subprocess
import sys
import tracemalloc
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._base import structs
from distlab._engine import executor
from distlab._outputs import archive, cells, merged

STATION = "queueing.station"
ROWS = 20_000


def loads(points: int, **more: Any) -> dl.Sweep:
    return dl.sweep(STATION, arrival_rate=np.linspace(50, 95, points), **{"jobs": 100, "reps": 1} | more)


@pytest.fixture(scope="module")
def many() -> dl.Sweep:
    return loads(ROWS)


def peak_of(call: Callable[[], object]) -> int:
    """The most bytes that Python and NumPy held at once for a call."""
    tracemalloc.start()
    try:
        call()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


RESIDENT = """
import numpy as np, distlab as dl
def kb(name):
    with open("/proc/self/status", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith(name))
def sweep(points):
    rates = np.linspace(50, 95, points)
    return dl.sweep("queueing.station", arrival_rate=rates, jobs=1000, reps=1, threads=2)
sweep(2)
before = kb("VmRSS")
result = sweep({rows})
print((kb("VmHWM") - before) * 1024 / {rows})
"""


@pytest.mark.skipif(sys.platform != "linux", reason="reads the process's memory from /proc")
def test_a_row_of_1000_jobs_takes_less_than_2000_bytes() -> None:
    """Then a million fit in 2 GB. Each row has its own parameters, and the peak of gathering counts."""
    said = subprocess.run(
        [sys.executable, "-c", RESIDENT.format(rows=50_000)], stdout=subprocess.PIPE, text=True, check=True
    )
    model = dl.models()[STATION]
    assert model.params_dtype.itemsize + model.metrics_dtype.itemsize < float(said.stdout) < 1900


@pytest.mark.parametrize(
    ("use", "most"),
    [
        (lambda sweep: sweep.summary(), 30),
        (lambda sweep: sweep._repr_html_(), 100),
        (lambda sweep: sweep.ci("latency_p99"), 100),
        (lambda sweep: sweep.quantile("latency", 0.99), 100),
    ],
)
def test_a_question_needs_few_bytes_a_row(many: dl.Sweep, use: Callable[[Any], object], most: int) -> None:
    use(loads(3))  # imports
    assert peak_of(lambda: use(many._like())) < most * ROWS


def test_saving_does_not_copy_the_rows(many: dl.Sweep, tmp_path: Path) -> None:
    loads(3).save(tmp_path / "few.npz")
    assert peak_of(lambda: many.save(tmp_path / "many.npz")) < many.data.rows.nbytes / 2
    again = dl.load(tmp_path / "many.npz")
    assert structs.packed(again.data.rows).tobytes() == structs.packed(many.data.rows).tobytes()
    assert again.array.tobytes() == many.array.tobytes()


@pytest.mark.parametrize("compress", [False, True])
def test_an_array_written_in_pieces_is_what_numpy_writes(many: dl.Sweep, compress: bool) -> None:
    arrays = {"rows": many.data.rows[::2], "metrics": many.data.metrics, "plain": np.arange(300_000.0)}
    file = io.BytesIO()
    archive.write(file, arrays, compress)
    with zipfile.ZipFile(file) as written:
        for name, array in arrays.items():
            whole = io.BytesIO()
            np.save(whole, structs.packed(array))
            assert len(whole.getvalue()) > archive.LARGE
            assert written.read(f"{name}.npy") == whole.getvalue()


@pytest.mark.filterwarnings("ignore:Stored array in format 3.0")
@pytest.mark.parametrize("compress", [False, True])
def test_large_arrays_may_have_fields_of_any_name(compress: bool) -> None:
    """The keywords of a cluster are fields of the rows."""
    rows = np.zeros(archive.LARGE // 8, [("λ", "f8"), ("nodes", "i8")])
    rows["λ"] = np.arange(rows.size)
    file = io.BytesIO()
    archive.write(file, {"rows": rows}, compress)
    file.seek(0)
    with np.load(file) as written:
        assert written["rows"].dtype == rows.dtype
        assert written["rows"].tobytes() == rows.tobytes()


def test_the_plan_in_a_checkpoint_is_small(tmp_path: Path) -> None:
    """It is one value of SQLite, which takes at most 1e9 bytes."""
    path = tmp_path / "sweep.db"
    first = loads(6000, checkpoint=path)
    with contextlib.closing(sqlite3.connect(path)) as db:
        (size,) = db.execute("SELECT length(plan) FROM plans").fetchone()
    assert size < first.data.rows.nbytes / 10


def test_more_repetitions_of_many_points_take_few_tasks(tmp_path: Path) -> None:
    done = np.zeros((100_000, 3), bool)
    done[:, 0] = done[:10, 1] = done[5, 2] = True
    cutter = executor.Cutter(done, np.ones(len(done)), 0, 2)
    cutter.learn((0, 50_000, 0, 1), 0.01)
    times, tasks = done.astype(int), list(iter(cutter.next, None))
    for p0, p1, r0, r1 in tasks:
        times[p0:p1, r0:r1] += 1
    assert (times == 1).all() and len(tasks) < 12
    assert max((p1 - p0) * (r1 - r0) for p0, p1, r0, r1 in tasks) <= executor.ROWS_MOST
    loads(3000, checkpoint=tmp_path / "sweep.db")
    more, whole = loads(3000, reps=3, checkpoint=tmp_path / "sweep.db"), loads(3000, reps=3)
    assert more.data.metrics.tobytes() == whole.data.metrics.tobytes()
    assert more.data.buckets.tobytes() == whole.data.buckets.tobytes()


def test_threads_gather_the_same_cells() -> None:
    one, three = (loads(100, jobs=1000, reps=90, threads=threads) for threads in (1, 3))
    assert one.data.buckets.nbytes > 1 << 22  # copied by all threads, and let go on the way
    assert one.data.metrics.tobytes() == three.data.metrics.tobytes()
    assert one.data.buckets.tobytes() == three.data.buckets.tobytes()


@pytest.mark.parametrize("reps", [1, 3])
def test_columns_one_by_one_are_those_of_all(reps: int, monkeypatch: pytest.MonkeyPatch) -> None:
    sweep = loads(300, reps=reps)
    rows, (index, offsets) = sweep.data.metrics.reshape(-1), sweep._groups()
    varies = merged._variations(sweep, 0, len(sweep.model.columns))
    alone = [
        _core.merge(
            STATION, rows, sweep.data.buckets, index, offsets[p : p + 2], 0.95, None, 0, -1, varies[p]
        )[0]
        for p in range(300)
    ]
    monkeypatch.setattr(merged, "AT_ONCE", 3 * 40 * 300)
    means, intervals = sweep.mean(), sweep.ci()
    for k, name in enumerate(sweep.model.columns.names):
        five = np.array(alone)[:, k]
        np.testing.assert_array_equal(np.stack(list(sweep.stats(name).values()), axis=1), five)
        np.testing.assert_array_equal(means[name], five[:, 0])
        np.testing.assert_array_equal(intervals[name], five[:, 1:3])
        assert len(sweep._cache["merged"]) <= 3


def test_a_mean_without_its_interval_is_the_same_and_does_not_replace_the_interval() -> None:
    sweep = loads(merged.MANY_POINTS + 1, reps=2)
    means = {name: sweep[name] for name in ("latency_mean", "latency_p99", "goodput")}
    assert "variations" not in sweep._cache
    for name, mean in means.items():
        np.testing.assert_array_equal(sweep.stats(name)["mean"], mean)
    assert np.isfinite(sweep.ci("goodput")).all()


@pytest.mark.parametrize(("first", "count"), [(-1, 1), (0, 1000), (1000, -1), (2, -2)])
def test_columns_that_do_not_exist_are_refused(first: int, count: int) -> None:
    sweep = loads(2)
    with pytest.raises(ValueError, match="columns, not"):
        _core.merge(
            STATION, sweep.data.metrics.reshape(-1), sweep.data.buckets, [0], [0, 1], 0.9, None, first, count
        )


def test_a_few_points_of_many_read_as_among_all() -> None:
    """The last points of one sweep have no finite mean, and the first point of the other fails."""
    services = ["exponential(10ms)", "pareto(alpha=1.5, low=3ms)"]
    sweep = dl.sweep(STATION, service=services, arrival_rate=np.linspace(50, 90, 200), jobs=50, reps=2)
    failing = dl.sweep(STATION, capacity=range(1, 401), servers=2, jobs=50, reps=2, errors="mask")
    for one, name in itertools.product((sweep, failing), ("latency_mean", "latency_p99")):
        every = cells.texts(one, name, range(400))
        assert cells.texts(one, name, [0, 7, 399]) == [every[0], every[7], every[399]]
    assert cells.texts(sweep, "latency_mean", [399])[0].startswith("∞")
    assert failing.failures[0]["point"] == 0


@pytest.mark.parametrize("seed", range(4))
def test_a_row_is_checked_and_filled_as_if_it_came_alone(seed: int) -> None:
    """Neighbours differ in few fields, good and bad ones; blank cells of the classes take `service`."""
    rng = np.random.default_rng(seed)
    classes = [None, dl.table([{"share": 0.25}, {"share": 0.75}]), dl.table([{"share": 1, "service": "2ms"}])]
    axes = {"classes": classes, "service": ["5ms", "exponential(8ms)"], "jobs": [20, 30]}
    plan = dl.sweep(STATION, **axes, reps=1)
    row, rows = plan.data.rows[:1].copy(), []
    for _ in range(400):
        name = rng.choice(["arrival_rate", "servers", "discipline", *axes], p=[0.5] + [0.1] * 5)
        others = {
            "arrival_rate": [10, 20, 30, 40, 50, -1],
            "servers": [1, 2, 3, 0],
            "discipline": [0, 1, 2, 99],
        }
        before = row.copy()
        row[name] = rng.choice(others[name] if name in others else plan.data.rows[name])
        rows.append(row.tobytes())
        if name in others and row[name] == others[name][-1]:
            row = before
    params = np.frombuffer(b"".join(rows), row.dtype)

    def run(some: np.ndarray) -> tuple[list[bytes], dict[int, str]]:
        out = _core.sweep(
            STATION, some, np.ones(len(some), np.uint64), pool=plan.data.pool, threads=1, mask_errors=True
        )
        values = _core.columns(STATION, out["metrics"], out["buckets"])
        return [value.tobytes() for value in values], {k: text for k, _, text in out["failures"]}

    together, failures = run(params)
    assert 20 < len(failures) < 200
    for k in range(len(params)):
        assert run(params[k : k + 1]) == ([together[k]], {0: failures[k]} if k in failures else {})


FIRST_RESULT = """
import sys, numpy
before = set(sys.modules)
import distlab as dl
from distlab import _core
from distlab._inputs import model
{call}
print(*sorted(set(sys.modules) - before))
print(*model._cache)
"""
OF_A_RUN = {"_base", "_core", "_diagnostics", "_engine", "_inputs", "_outputs", "_traces"}


@pytest.mark.parametrize(
    ("name", "call"),
    [
        (STATION, "dl.queueing.station(jobs=100).latency_p99"),
        ("consensus.raft", "dl.run('consensus.raft', duration=0.5)"),
        ("messaging.partitioned_log", "dl.run('messaging.partitioned_log', duration=0.5)"),
        (STATION, "dl.sweep('queueing.station', arrival_rate=[50, 90], jobs=100)['latency_p99']"),
    ],
)
def test_a_first_result_imports_only_what_it_needs(name: str, call: str) -> None:
    code = FIRST_RESULT.format(call=call)
    said = subprocess.run([sys.executable, "-c", code], stdout=subprocess.PIPE, text=True, check=True)
    modules, described = (line.split() for line in said.stdout.splitlines())
    own = [module.split(".") for module in modules if module.startswith("distlab.")]
    assert described == [name]
    assert {parts[1] for parts in own} <= OF_A_RUN
    assert len(own) <= (45 if "sweep" in call else 44)
    heavy = {
        "asyncio",
        "concurrent",
        "hashlib",
        "logging",
        "multiprocessing",
        "sqlite3",
        "subprocess",
        "zipfile",
    }
    tops = {module.split(".")[0] for module in modules} - {"distlab", "numpy"}
    assert tops <= sys.stdlib_module_names - heavy

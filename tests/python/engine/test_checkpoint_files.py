"""A checkpoint reuses a row only while the files that the code reads are as they were."""

import contextlib
import functools
import os
import shutil
import sqlite3
import tempfile
import threading
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab._base import opened_files
from distlab._engine import evidence

pytestmark = pytest.mark.may_warn("flat_axis")

SITES = 40
UNSAMPLED = 1  # no row of this site is repeated
CHANGED = "which the code reads, has changed"


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    assert UNSAMPLED not in evidence.cover_points(np.arange(SITES), evidence.spread_evenly(SITES, 4))
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    write_prices(1)


def list_prices(price):
    return [price if site == UNSAMPLED else 1 for site in range(SITES)]


def write_prices(price):
    Path("prices.txt").write_text(" ".join(map(str, list_prices(price))))


def sweep(read, **options):
    def cost(random, site=0):
        return {"cost": float(read()[site]) + random.random() / 1000}

    return dl.sweep(cost, site=range(SITES), reps=1, checkpoint="runs.sqlite", **options)


def assert_runs_again(read, reason=CHANGED, **options):
    with pytest.warns(dl.DistlabWarning, match=f"{SITES} outdated rows, because .*{reason}"):
        result = sweep(read, **options)
    assert result.reused == 0
    assert result["cost"][UNSAMPLED] == pytest.approx(9, abs=0.01)


def read_text():
    return Path("prices.txt").read_text().split()


def stamps_of(action):
    stamps = {}
    with opened_files.noting(stamps):
        action()
    return stamps


@pytest.mark.tier(5)
@pytest.mark.parametrize("executor", [None, "processes"])
def test_an_edit_of_one_price_outdates_the_rows_until_it_is_undone(executor):
    sweep(read_text, executor=executor)
    write_prices(9)
    assert_runs_again(read_text, f"prices.txt, {CHANGED}", executor=executor)
    write_prices(1)
    undone = sweep(read_text, executor=executor)
    assert undone.reused == SITES and undone["cost"][UNSAMPLED] == pytest.approx(1, abs=0.01)


@pytest.mark.tier(5)
def test_a_copy_of_the_project_has_its_own_files(tmp_path, monkeypatch):
    sweep(read_text)
    monkeypatch.chdir(shutil.copytree(".", tmp_path / "copy", copy_function=shutil.copy))
    assert sweep(read_text).reused == SITES
    write_prices(9)
    assert_runs_again(read_text)


@pytest.mark.tier(5)
def test_a_file_that_only_the_first_row_reads_into_a_cache():
    sweep(functools.cache(read_text))
    write_prices(9)
    assert_runs_again(functools.cache(read_text))


@pytest.mark.tier(5)
def test_a_file_that_a_cache_held_before_the_call():
    cached = functools.cache(read_text)
    cached()
    sweep(cached)
    write_prices(9)
    cached.cache_clear()  # as in a new session
    assert_runs_again(cached, "may have changed")


@pytest.mark.tier(5)
def test_such_a_file_is_trusted_if_it_is_older_than_the_session(monkeypatch):
    monkeypatch.setattr(opened_files, "SESSION_BEGAN", os.path.getctime("prices.txt") + 1)
    cached = functools.cache(read_text)
    cached()
    sweep(cached)
    cached.cache_clear()
    assert sweep(cached).reused == SITES


@pytest.mark.tier(5)
def test_rows_of_a_release_that_noted_no_files_run_again():
    sweep(read_text)
    with contextlib.closing(sqlite3.connect("runs.sqlite")) as db, db:
        db.execute("DELETE FROM sweep WHERE name GLOB 'files *'")
    write_prices(9)
    assert_runs_again(read_text, "may have changed")


@pytest.mark.tier(5)
def test_a_new_point_with_a_new_file_leaves_the_others_alone():
    def length(random, name=""):
        return {"length": len(Path(name).read_text()) + random.random()}

    dl.sweep(length, name=["prices.txt"], reps=2, checkpoint="runs.sqlite")
    Path("new.txt").write_text("1")
    for reused in (2, 4):
        result = dl.sweep(length, name=["new.txt", "prices.txt"], reps=2, checkpoint="runs.sqlite")
        assert result.reused == reused


@pytest.mark.tier(5)
def test_all_sweeps_of_a_study_know_the_file_behind_a_cache():
    cached = functools.cache(read_text)

    def wait(random, servers=1):
        return {"wait": float(cached()[UNSAMPLED]) / servers + random.random() / 1000}

    call = {"vary": "servers", "between": (1, 50), "column": "wait", "target": 0.4, "checkpoint": "study"}
    dl.solve(wait, **call)
    write_prices(9)
    cached.cache_clear()
    with pytest.warns(dl.DistlabWarning, match=CHANGED):
        assert dl.solve(wait, **call).value == 23


@pytest.mark.tier(5)
def test_a_missing_file_counts():
    def read():
        with contextlib.suppress(FileNotFoundError):
            return Path("special.txt").read_text().split()
        return list_prices(1)

    sweep(read)
    write_prices(9)
    os.rename("prices.txt", "special.txt")
    assert_runs_again(read)


def test_what_the_code_writes_is_no_input():
    def work():
        with open("log.txt", "a") as log:
            print("a row", file=log)
        Path("scratch.txt").write_text("1")
        Path("scratch.txt").read_text()
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "part.txt").write_text("1")
            os.replace(Path(folder, "part.txt"), "whole.txt")
        Path("whole.txt").read_text()
        with contextlib.closing(sqlite3.connect("log.db")) as db, db:
            db.execute(f"CREATE TABLE log{len(Path('log.txt').read_text())} (text)")

    for _ in range(2):  # the files exist the second time
        assert set(stamps_of(work)) <= {"log.db-wal"}


def test_code_and_libraries_are_no_input():
    def look_around():
        Path(__file__).read_text()
        Path(np.__file__).with_suffix(".pyi").read_text()
        with contextlib.suppress(ValueError):
            open("no\0name").close()

    assert set(stamps_of(look_around)) <= {"no\0name"}


def test_an_edit_while_rows_run_matches_no_file():
    def read_and_be_edited():
        read_text()
        os.truncate("prices.txt", 1)

    stamps = stamps_of(read_and_be_edited)
    assert opened_files.has_changed("prices.txt", stamps["prices.txt"])
    between_tasks = stamps_of(read_text)
    write_prices(1)
    opened_files.merge(between_tasks, stamps_of(read_text))
    assert between_tasks == stamps


def read_in_thread():
    thread = threading.Thread(target=read_text)
    thread.start()
    thread.join()


@pytest.mark.parametrize(
    "read",
    [
        lambda: np.loadtxt("prices.txt"),
        lambda: np.fromfile("prices.txt", "u1"),
        pytest.param(lambda: np.memmap("prices.txt"), marks=pytest.mark.desktop),
        lambda: os.close(os.open(b"prices.txt", os.O_RDONLY)),
        pytest.param(read_in_thread, marks=pytest.mark.desktop),
    ],
)
def test_ways_to_read_a_file(read):
    ((name, stamp),) = stamps_of(read).items()
    assert not opened_files.has_changed(name, stamp)
    write_prices(9)
    assert opened_files.has_changed(name, stamp)


@pytest.mark.tier(5)
def test_pandas_opens_a_csv_file_through_python():
    import pandas as pd

    assert "prices.txt" in stamps_of(lambda: pd.read_csv("prices.txt"))


@pytest.mark.parametrize("name", ["prices.db", "file:prices.db?mode=ro"])
def test_a_database(name):
    with contextlib.closing(sqlite3.connect("prices.db")) as db:
        db.execute("CREATE TABLE first (price)")
        stamp = stamps_of(lambda: sqlite3.connect(name, uri=True).close())["prices.db"]
        assert not opened_files.has_changed("prices.db", stamp)
        db.execute("CREATE TABLE second (price)")
    assert opened_files.has_changed("prices.db", stamp)


def test_the_names_in_a_folder():
    os.mkdir("traces")
    stamps = stamps_of(lambda: list(Path("traces").glob("*.csv")))
    ((name, stamp),) = stamps.items()
    assert not opened_files.has_changed(name, stamp)
    Path("traces/new.csv").touch()
    assert opened_files.has_changed(name, stamp)


def test_a_large_file_is_not_read(monkeypatch):
    monkeypatch.setattr(opened_files, "HASHED_BYTES_MAX", 1)
    monkeypatch.setattr("distlab._base.held_files.open_keeping_locks", None)
    stamp = stamps_of(read_text)["prices.txt"]
    assert not opened_files.has_changed("prices.txt", stamp)
    os.utime("prices.txt", (0, 0))
    assert opened_files.has_changed("prices.txt", stamp)

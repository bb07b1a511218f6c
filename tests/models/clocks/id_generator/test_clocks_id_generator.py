"""clocks.id_generator against closed forms, independent parsers of its ids, and a B-tree in Python."""

from __future__ import annotations

import bisect
import csv
import datetime
import itertools
import math
import random
import uuid
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab.cli import main

# Tests give every scheme the same settings, of which each uses only some.
pytestmark = [pytest.mark.exact_rows, pytest.mark.filterwarnings("ignore:.*changed nothing")]

MODEL = "clocks.id_generator"
ERRORS = 4  # standard errors between a simulation and the truth
START = 1767225600.0  # Unix time of 2026-01-01
TWITTER = 1288834974657  # ms of Unix time at which Twitter's ids begin


def issued(**params: Any) -> tuple[list[str], Any]:
    """The ids of a run as text, and their rows."""
    rows = dl.run(MODEL, keep="ids", **params).tables["ids"]
    return [text.decode() for text in rows["id"].tolist()], rows


def far(sweep: Any, column: str) -> float:
    """The largest distance from theory over the points of a sweep, in standard errors."""
    stats = sweep.stats(column)
    gap = np.abs(stats["mean"] - sweep.theory(column))
    return float(np.max(gap / np.maximum(stats["se"], 1e-12)))


# --- Layouts -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("scheme", "version"), [("uuid4", 4), ("uuid7", 7), ("uuid7_monotonic", 7), ("uuid7_fraction", 7)]
)
def test_the_standard_library_reads_the_uuids(scheme: str, version: int) -> None:
    texts, rows = issued(scheme=scheme, ids=2000)
    found = [uuid.UUID(text) for text in texts]
    assert {(u.version, u.variant) for u in found} == {(version, uuid.RFC_4122)}
    assert [str(u) for u in found] == texts
    if version == 7:  # RFC 9562, section 5.7: Unix time in milliseconds is in the first 48 bits
        assert [u.int >> 80 for u in found] == np.floor((START + rows["time"]) * 1000).tolist()


def crockford(text: str) -> int:
    """A ULID by its specification: 26 digits of a base 32 without I, L, O and U."""
    value = 0
    for letter in text:
        value = value * 32 + "0123456789ABCDEFGHJKMNPQRSTVWXYZ".index(letter)
    return value


@pytest.mark.parametrize("scheme", ["ulid", "ulid_monotonic"])
def test_ulids_have_26_digits_and_begin_with_the_time(scheme: str) -> None:
    texts, rows = issued(scheme=scheme, ids=2000)
    assert {len(text) for text in texts} == {26}
    found = [crockford(text) for text in texts]
    assert [value >> 80 for value in found] == np.floor((START + rows["time"]) * 1000).tolist()
    assert sorted(found) == [crockford(text) for text in sorted(texts)]  # as text, too


def test_another_ulid_library_agrees() -> None:
    ulid = pytest.importorskip("ulid", reason="optional: ulid is not installed")
    texts, rows = issued(scheme="ulid", ids=100)
    for text, time in zip(texts, rows["time"], strict=True):
        found = ulid.ULID.from_str(text)
        assert str(found) == text
        assert found.timestamp == pytest.approx(START + time, abs=0.0011)


@pytest.mark.parametrize("layout", [{}, {"worker_bits": 16, "sequence_bits": 8, "tick": 0.01}])
def test_a_snowflake_has_time_worker_and_sequence(layout: dict[str, Any]) -> None:
    """The second layout is that of Sonyflake, with ticks of 10 ms."""
    texts, rows = issued(ids=5000, arrival_rate=50_000, **layout)
    workers, sequences = layout.get("worker_bits", 10), layout.get("sequence_bits", 12)
    tick = layout.get("tick", 1e-3)
    found = np.array([int(text) for text in texts])
    assert (found >> sequences & (1 << workers) - 1).tolist() == rows["generator"].tolist()
    ticks = found >> sequences + workers
    since = START + rows["time"] - TWITTER // round(tick * 1000) * tick
    assert np.abs(ticks * tick + tick / 2 - since).max() <= tick / 2 + 1e-6
    for worker, number in itertools.product(range(16), np.unique(ticks)[:5]):
        mine = found[(ticks == number) & (rows["generator"] == worker)]
        assert (mine & (1 << sequences) - 1).tolist() == list(range(len(mine)))
    assert dl.run(MODEL, ids=1, **layout).time_left == pytest.approx(
        2 ** (63 - workers - sequences) * tick - START + TWITTER / 1000
    )
    if not layout:
        when = datetime.datetime.fromtimestamp((int(ticks[0]) + TWITTER) / 1000, datetime.UTC)
        assert when.isoformat() == "2026-01-01T00:00:00+00:00"


def test_exported_ids_are_plain_text(tmp_path: Path) -> None:
    out = tmp_path / "ids.csv"
    assert main(["export", MODEL, "scheme=uuid7", "ids=3", str(out), "--table", "ids"]) == 0
    with out.open(newline="") as file:
        assert [uuid.UUID(row["id"]).version for row in csv.DictReader(file)] == [7, 7, 7]


# --- Uniqueness --------------------------------------------------------------------------------------------


@pytest.mark.parametrize("bits", [16, 24])
def test_random_ids_meet_the_birthday_bound(bits: int) -> None:
    n = 4 << bits // 2
    sweep = dl.sweep(MODEL, scheme="random", id_bits=bits, ids=n, reps=100, seed=1)
    assert far(sweep, "duplicates") <= ERRORS
    assert sweep.theory("duplicates") == pytest.approx(n**2 / 2 ** (bits + 1), rel=0.02)


def test_a_correlation_id_of_32_bits_is_too_short() -> None:
    sweep = dl.sweep(MODEL, scheme="random", id_bits=32, ids=100_000, reps=40, seed=2)
    assert sweep.theory("collision") == pytest.approx(0.688, abs=0.001)
    assert far(sweep, "collision") <= ERRORS
    run = dl.run(MODEL, scheme="random", id_bits=32, ids=10, lifetime_ids=100_000, risk=0.688)
    assert run.lifetime_collision == pytest.approx(sweep.theory("collision"))
    assert run.ids_at_risk == pytest.approx(100_000, rel=0.01)


def test_the_birthday_party() -> None:
    """23 people: the smallest number for which even odds are exceeded among 365 days; among 256, it is 20."""
    assert dl.run(MODEL, scheme="random", id_bits=8, ids=10).ids_at_risk == 20


def shared(texts: list[str]) -> int:
    return len(texts) - len(set(texts))


@pytest.mark.parametrize("workers", [{"worker_ids": "same"}, {"worker_ids": "random", "worker_bits": 3}])
def test_generators_with_the_same_worker_id_repeat_each_other(workers: dict[str, Any]) -> None:
    sweep = dl.sweep(MODEL, ids=20_000, generators=[2, 5], arrival_rate=2000, reps=200, seed=3, **workers)
    assert far(sweep, "duplicates") <= ERRORS
    texts, _ = issued(ids=5000, **workers)
    assert dl.run(MODEL, ids=5000, **workers).duplicates == shared(texts) > 0


def test_two_workers_share_an_id_for_two_milliseconds() -> None:
    """At 1000 ids/s each, Poisson: both have one in the same millisecond after 2.08 ms on average."""
    sweep = dl.sweep(MODEL, worker_ids="same", generators=2, arrival_rate=2000, ids=200, reps=4000, seed=4)
    assert sweep.theory("first_duplicate") == pytest.approx(2.08e-3, rel=1e-3)
    assert far(sweep, "first_duplicate") <= ERRORS


# --- Snowflake's clock and sequence ------------------------------------------------------------------------


def test_a_worker_issues_4096_ids_a_millisecond() -> None:
    common: dict[str, Any] = {"generators": 1, "arrival_rate": 2e7, "ids": 409_600}
    with pytest.warns(dl.DistlabWarning, match="1 generator can make 4.096e\\+06 ids a second"):
        run = dl.run(MODEL, **common | {"arrival_rate": 5e6})
    assert 4.096e6 <= run.throughput <= 4.096e6 * 1.02  # the last millisecond has only begun
    assert run.duplicates == 0
    with pytest.warns(dl.DistlabWarning, match="ahead of the clock"):
        ahead = dl.run(MODEL, when_exhausted="run_ahead", **common)
    assert (ahead.delayed, ahead.duplicates) == (0, 0)
    assert ahead.throughput == pytest.approx(2e7, rel=0.01)


@pytest.mark.parametrize("scheme", ["snowflake", "ulid_monotonic", "uuid7_monotonic", "uuid7_fraction"])
def test_a_clock_set_back_repeats_no_id(scheme: str) -> None:
    common: dict[str, Any] = {"scheme": scheme, "ids": 50_000, "rollback": 0.5, "seed": 5}
    for policy in ("wait", "run_ahead"):
        run = dl.run(MODEL, when_exhausted=policy, **common)
        assert run.duplicates == 0
        waits = scheme == "snowflake" and policy == "wait"
        assert run.latency_max == pytest.approx(0.5 if waits else 0, abs=2e-3)
    alone = dl.run(MODEL, generators=1, when_exhausted="run_ahead", **common)
    assert (alone.inversions, alone.lookback_max) == (0, 0)


def test_plain_ids_sort_wrongly_after_a_rollback() -> None:
    for scheme in ("ulid", "uuid7"):
        run = dl.run(MODEL, scheme=scheme, generators=1, ids=50_000, rollback=0.5, seed=5)
        assert run.duplicates == 0
        assert run.lookback_max == pytest.approx(0.5, abs=2e-3)


def test_planted_bugs_show() -> None:
    bug = "rollback_restarts_sequence"
    assert dl.run(MODEL, ids=20_000, rollback=0.1, bug=bug).duplicates > 0
    bug = "sequence_wraps_in_tick"
    assert dl.run(MODEL, ids=20_000, arrival_rate=4000, generators=1, sequence_bits=3, bug=bug).duplicates > 0


# --- Order -------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("scheme", ["snowflake", "ulid", "uuid7", "uuid4"])
def test_order_meets_theory(scheme: str) -> None:
    sweep = dl.sweep(
        MODEL, scheme=scheme, generators=[1, 4, 50], arrival_rate=[500, 20_000], ids=5000, reps=50, seed=6
    )
    assert far(sweep, "inversions") <= ERRORS


@pytest.mark.parametrize("scheme", ["snowflake", "ulid", "uuid4", "sequence"])
def test_lookback_by_comparing_all_pairs(scheme: str) -> None:
    params: dict[str, Any] = {"scheme": scheme, "ids": 800, "skew": 0.01, "sequence_cache": 5, "seed": 7}
    texts, rows = issued(**params)
    order = [text.zfill(40) for text in texts]
    times = rows["time"].tolist()
    assert times == sorted(times)
    back = [
        next((times[k] - times[i] for i in range(k) if order[i] > order[k]), 0.0) for k in range(len(order))
    ]
    run = dl.run(MODEL, **params)
    assert run.inversions == pytest.approx(sum(b > 0 for b in back) / len(back))
    assert run.lookback_mean == pytest.approx(np.mean(back), abs=1e-8)
    assert run.lookback_max == pytest.approx(max(back), abs=1e-8)
    assert [order[i] for i in np.argsort(rows["rank"])] == sorted(order)


@pytest.mark.parametrize("scheme", ["snowflake", "ulid", "uuid7"])
def test_ids_two_ticks_apart_are_in_order_iff_clocks_agree_within_a_tick(scheme: str) -> None:
    """Half of the clocks are ahead by `skew`, half behind: they disagree by twice that."""
    common: dict[str, Any] = {"scheme": scheme, "clock_spread": "worst", "arrival_rate": 1e6}
    agree = dl.sweep(MODEL, skew=[0, 0.2e-3, 0.5e-3], reps=3, **common)
    assert (agree.array["lookback_max"] < 2e-3).all()
    disagree = dl.sweep(MODEL, skew=[0.51e-3, 1e-3, 10e-3], reps=3, **common)
    assert (disagree.array["lookback_max"] > 2e-3).all()
    bound = 1e-3 + 2 * np.array([0.51e-3, 1e-3, 10e-3])[:, None]
    assert (disagree.array["lookback_max"].reshape(3, 3) <= bound).all()


# --- Database sequence -------------------------------------------------------------------------------------


def test_fetching_many_numbers_saves_round_trips() -> None:
    sweep = dl.sweep(
        MODEL, scheme="sequence", sequence_cache=[1, 4, 10], rtt=[1e-3, 0.01], ids=20_000, reps=20, seed=8
    )
    assert far(sweep, "latency_mean") <= ERRORS
    texts, _ = issued(scheme="sequence", ids=3000, generators=3, sequence_cache=10)
    assert shared(texts) == 0
    assert max(int(text) for text in texts) <= 3000 + 3 * 10


# --- Index -------------------------------------------------------------------------------------------------


def brute_force(order: list[int], fanout: int, fill: float, flush: int) -> tuple[float, float, float]:
    """Leaf pages as sorted lists, found by their first keys."""
    pages, bounds, changed, splits = [[]], [-1], 0, 0  # type: ignore[var-annotated]
    dirty: set[int] = set()
    for i, key in enumerate(order):
        if i % flush == 0:
            dirty.clear()
        where = bisect.bisect_right(bounds, key) - 1
        page = pages[where]
        bisect.insort(page, key)
        changed += id(page) not in dirty
        dirty.add(id(page))
        if len(page) > fanout:
            last = where == len(pages) - 1
            left = min(max(int((fanout + 1) * (fill if last else 0.5)), 1), fanout)
            right = page[left:]
            del page[left:]
            pages.insert(where + 1, right)
            bounds.insert(where + 1, right[0])
            dirty.add(id(right))
            changed += 1
            splits += 1
    n = len(order) / 1000
    return changed / n, splits / n, len(order) / len(pages) / fanout


@pytest.mark.parametrize("scheme", ["uuid4", "snowflake", "uuid7", "sequence"])
@pytest.mark.parametrize("shape", [(8, 0.9, 100), (64, 0.5, 1000), (4, 1.0, 7), (200, 0.95, 500)])
def test_pages_by_a_b_tree_in_python(scheme: str, shape: tuple[int, float, int]) -> None:
    fanout, fill, flush = shape
    params: dict[str, Any] = {
        "scheme": scheme,
        "ids": 20_000,
        "rows": 0,
        "page_fanout": fanout,
        "fill_factor": fill,
        "flush_inserts": flush,
        "skew": 0.05,
        "seed": 9,
    }
    _, rows = issued(**params)
    run = dl.run(MODEL, **params)
    found = (run.pages_dirtied, run.page_splits, run.page_fill)
    assert found == pytest.approx(brute_force(rows["rank"].tolist(), fanout, fill, flush))


def test_random_ids_write_a_page_for_each_row_of_a_large_table() -> None:
    """1000 inserts into 1e8 rows hit 999 pages and split 5 or 6; in order, they fill 5."""
    sweep = dl.sweep(MODEL, scheme="uuid4", rows=[1e7, 1e8, 1e9], ids=20_000, reps=20, seed=10)
    assert far(sweep, "pages_dirtied") <= ERRORS
    assert sweep.mean("pages_dirtied")[1] == pytest.approx(1004.7, abs=1)
    assert dl.run(MODEL, scheme="uuid7").pages_dirtied < 6


def test_pages_read_by_an_lru_cache_in_python() -> None:
    """A table whose pages have their steady sizes; each insert hits one in proportion to its rows."""
    rng = np.random.default_rng(12)
    size = np.arange(16, 33)
    share = 1 / ((size + 1) * (size + 2))
    sizes = rng.choice(size, 20_000, p=share / share.sum())
    hits = rng.choice(len(sizes), 200_000, p=sizes / sizes.sum()).tolist()
    for room in (2000, 10_000, 18_000):
        memory: dict[int, None] = {}
        missed = 0
        for k, page in enumerate(hits):
            if page in memory:
                del memory[page]
            else:
                missed += k >= 100_000
                if len(memory) == room:
                    del memory[next(iter(memory))]
            memory[page] = None
        common: dict[str, Any] = {"rows": int(sizes.sum()), "page_fanout": 32, "cache_pages": room}
        sweep = dl.sweep(MODEL, scheme="uuid4", ids=4000, reps=20, seed=13, **common)
        assert far(sweep, "pages_read") <= ERRORS
        assert sweep.mean("pages_read") == pytest.approx(missed / 100, rel=0.03)
    assert dl.run(MODEL, scheme="uuid7", cache_pages=10).pages_read == 0


def test_old_rows_behave_like_rows_of_the_run() -> None:
    """A table that grew from nothing in the run, and one whose first half is only assumed."""
    ids: dict[str, Any] = {"scheme": "uuid4", "page_fanout": 32, "flush_inserts": 100, "seed": 11}
    grown = dl.run(MODEL, ids=400_000, rows=0, **ids)
    half = dl.run(MODEL, ids=200_000, rows=200_000, **ids)
    assert grown.page_fill == pytest.approx(math.log(2), rel=0.02)
    assert half.page_fill == pytest.approx(grown.page_fill, rel=0.02)
    splits = grown.page_splits * 400 - dl.run(MODEL, ids=200_000, rows=0, **ids).page_splits * 200
    assert half.page_splits * 200 == pytest.approx(splits, rel=0.03)


# --- Limits ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        ({"generators": 1025}, "generators = 1025 need more than worker_bits = 10"),
        ({"worker_bits": 20}, "leave 31 of 63 bits for the time"),
        ({"ids": 1_000_000, "arrival_rate": 1e-3}, "take 1e\\+09 s; at most 1e\\+08 s"),
        ({"rollback": -1}, "rollback"),
    ],
)
def test_what_cannot_be_is_refused(wrong: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **wrong)


def test_ranks_are_those_of_a_stable_sort() -> None:
    """Ids in one bucket or in many, with duplicates or without, nearly in order or not at all."""
    rng = random.Random(1)
    schemes = [
        "snowflake",
        "ulid",
        "ulid_monotonic",
        "uuid4",
        "uuid7",
        "uuid7_monotonic",
        "sequence",
        "random",
    ]
    for seed in range(80):
        texts, rows = issued(
            scheme=schemes[seed % len(schemes)],
            ids=rng.choice([2, 9, 100, 1500]),
            arrival_rate=rng.choice([10, 1e4, 5e7]),
            id_bits=rng.choice([4, 64, 128]),
            worker_ids=rng.choice(["unique", "random", "same"]),
            skew=rng.choice([0, 0.01, 100]),
            sequence_cache=rng.choice([1, 50]),
            seed=seed,
        )
        order = sorted(range(len(texts)), key=[text.zfill(40) for text in texts].__getitem__)
        assert np.argsort(rows["rank"]).tolist() == order, seed


@pytest.mark.filterwarnings("error::distlab.SettlingWarning")
@pytest.mark.parametrize("scheme", ["random", "uuid4"])
def test_the_lookback_of_random_ids_need_not_settle(scheme: str) -> None:
    assert not dl.sweep(MODEL, scheme=scheme, ids=3000, rows=0, reps=40, seed=1).remarks

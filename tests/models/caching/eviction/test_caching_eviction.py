"""caching.eviction against libcachesim, exhaustive search, closed forms and its own stack distances."""

import functools
import gzip
import json
import sys

import numpy as np
import pytest

import distlab as dl
from distlab._inputs import params as parameters
from distlab._studies.caches import libcachesim
from distlab.cli import main

MODEL = "caching.eviction"
SMALL = {"keys": 1000, "request_count": 10_000}
SIZES = {"object_size": "uniform(10, 100)"}
PEERS = {"lru": "LRU", "fifo": "FIFO", "clock": "Clock", "lfu": "LFU", "sieve": "Sieve", "s3_fifo": "S3FIFO"}
run = functools.partial(dl.run, MODEL)


def own(keys, **more):
    return dl.table({"key": list(keys), **more})


@pytest.mark.filterwarnings("ignore:.*not an upper bound")
@pytest.mark.parametrize("axis", ["capacity", "memory"])
def test_misses_equal_those_of_libcachesim(axis):
    pytest.importorskip("libcachesim")
    load = SMALL | {"scan_fraction": 0.1, "scan_length": 150} | (SIZES if axis == "memory" else {})
    stream = run(**load, capacity=100, keep="stream").tables["stream"]
    peers, sizes = PEERS | {"min": "Belady"}, [k * (55 if axis == "memory" else 1) for k in (20, 137, 500)]
    jobs = [(peer, size) for peer in peers.values() for size in sizes]
    theirs = libcachesim.miss_ratios(libcachesim.records(stream["key"], stream["size"]), 2000, jobs)
    ours = [run(**load, policy=policy, **{axis: size}) for policy in peers for size in sizes]
    assert [r.misses for r in ours] == np.rint(8000 * theirs[:, 0]).tolist()
    assert [1 - r.byte_hit_ratio for r in ours] == pytest.approx(theirs[:, 1])


def test_min_is_the_best_of_all_choices_and_bounds_every_policy():
    @functools.cache
    def fewest(rest, held):
        if not rest or rest[0] in held:
            return fewest(rest[1:], held) if rest else 0
        capacities = [held] if len(held) < 3 else [held - {key} for key in held]
        return 1 + min(fewest(rest[1:], room | {rest[0]}) for room in capacities)

    for keys in np.random.default_rng(1).integers(0, 6, (10, 30)).tolist():
        policies = ["min", *PEERS, "random", "sampled_lru"]
        misses = [run(requests=own(keys), capacity=3, policy=policy).misses for policy in policies]
        assert misses[0] == min(misses) == fewest(tuple(keys), frozenset())


def test_beladys_anomaly():
    requests = own([1, 2, 3, 4, 1, 2, 5, 1, 2, 3, 4, 5])
    assert [run(requests=requests, policy="fifo", capacity=size).misses for size in (3, 4)] == [9, 10]


@pytest.mark.parametrize("axis", ["capacity", "memory"])
def test_the_curve_of_one_pass_equals_the_simulations(axis):
    load = SMALL | SIZES | {"warmup_fraction": 0}
    curve = run(**load, **{axis: 100}, keep="curve").tables["curve"]
    rows = curve[curve["capacity"] >= (100 if axis == "memory" else 1)]
    for capacity, miss_ratio, byte_miss_ratio in rows[:: len(rows) // 12].tolist():
        r = run(**load, **{axis: capacity})
        assert (r.miss_ratio, 1 - r.byte_hit_ratio) == pytest.approx((miss_ratio, byte_miss_ratio), abs=1e-12)
    assert curve["miss_ratio"][-1] == r.cold_misses / 10_000


def test_the_curve_exposes_a_cache_that_does_not_promote():
    r = run(**SMALL, capacity=100, bug="hit_does_not_promote", keep="curve")
    curve = r.tables["curve"]
    assert r.misses == run(**SMALL, capacity=100, policy="fifo").misses
    assert r.miss_ratio > curve["miss_ratio"][curve["capacity"] <= 100][-1] + 0.02


@pytest.mark.parametrize(
    "case",
    [
        {"keys": 6, "capacity": 3},
        {"keys": 6, "capacity": 3, "policy": "random"},
        {"keys": 10**9, "zipf": 1.1, "capacity": 300},
        {"keys": 10**9, "capacity": 300, "policy": "popular"},
        {"keys": 5000, "capacity": 300, "policy": "fifo"},
        {"keys": 5000, "capacity": 500, "ttl": 0.2},
        {"keys": 300, "ttl": 0.3, "policy": "lfu"},
    ],
)
def test_closed_forms(case):
    runs = [run(**case, request_count=20_000, seed=seed) for seed in range(12)]
    hits = np.array([r.hit_ratio for r in runs])
    assert abs(hits.mean() - runs[0].theory["hit_ratio"]) < 4 * hits.std(ddof=1) / 12**0.5


@pytest.mark.parametrize("zipf", [0, 0.8, 3])
def test_keys_follow_the_finite_law(zipf):
    drawn = run(keys=20, zipf=zipf, request_count=100_000, warmup_fraction=0, keep="stream")
    keys = drawn.tables["stream"]["key"]
    expected = np.arange(1, 21.0) ** -zipf
    expected *= len(keys) / expected.sum()
    assert ((np.bincount(keys, minlength=20) - expected) ** 2 / expected).sum() < 43.8  # chi-square, 0.999


def test_a_loop_just_larger_than_the_cache_defeats_lru_but_not_its_sampled_form():
    loop = SMALL | {"scan_fraction": 1, "scan_keys": 110, "capacity": 100}
    assert run(**loop).hit_ratio == 0 < run(**loop, policy="sampled_lru").hit_ratio
    assert run(**loop, policy="min").hit_ratio == pytest.approx(99 / 109, abs=0.002)
    large = {"keys": 5000, "request_count": 20_000, "capacity": 1000}  # the pool seldom has a key twice
    exact = run(**large).hit_ratio
    slow = run(**large, policy="sampled_lru", lru_samples=64, arrival_rate=0.1)
    assert slow.hit_ratio == pytest.approx(exact, abs=1e-3)


@pytest.mark.parametrize("policy", [*PEERS, "random", "sampled_lru", "sampled_lfu"])
def test_every_miss_is_accounted_for_when_entries_expire(policy):
    r = run(**SMALL, policy=policy, capacity=50, ttl=0.05, warmup_fraction=0)
    assert r.expired > 0 and r.misses == r.expired + r.evictions + 50


def test_expiry_follows_the_supplied_times():
    r = run(requests=own([7] * 5, time=[0, 4, 9, 10, 19]), ttl=10, keep="stream")
    assert r.tables["stream"]["hit"].tolist() == [False, True, True, False, True]


def test_what_is_refused_or_warned_of():
    for params, text in (
        ({"memory": 100}, "needs sizes"),
        ({"requests": own([1, 2], time=[2, 1])}, "sort the rows"),
        ({"requests": own([1, 2], size=[2, None])}, "all rows or in none"),
        ({"requests": own([1]), "zipf": 1}, "no effect"),
        ({"requests": own([1], time=[0]), "arrival_rate": 1}, "no effect"),
    ):
        with pytest.raises(ValueError, match=text):
            run(**params)
    with pytest.warns(dl.DistlabWarning, match="still filling"):
        run(capacity=900, request_count=100)


def columns(table):
    return {name: cells.tolist() for name, cells in table.columns.items()}


def test_the_forms_of_a_log_give_the_same_requests(tmp_path):
    rows = [("/a", 1, 10), ("/é", 0, 20), ("/a", 3, 10)]
    expected = {"key": [1, 0, 0], "time": [0, 1, 3], "size": [20, 10, 10]}
    access = "".join(
        f'::1 - - [02/Mar/2026:10:00:0{t} +0100] "GET {k} HTTP/1.1" 200 {s}\n' for k, t, s in rows
    )
    (tmp_path / "log.gz").write_bytes(gzip.compress(access.encode()))
    table = "Timestamp;URL;bytes\n" + "".join(f"2026-03-02T10:00:0{t}Z;{k};{s}\n" for k, t, s in rows)
    bare = "".join(f"{t},{k},{s}\n" for k, t, s in rows)
    for source, how in (
        (tmp_path / "log.gz", {}),
        (table.encode("utf-16"), {}),
        (bare, {"time": 0, "key": 1, "size": 2}),
        (bare, {"pattern": r"(?P<time>\d),(?P<key>.+),(?P<size>\d+)"}),
        (dict(zip(("key", "time", "size"), zip(*rows, strict=True), strict=True)), {}),
    ):
        assert columns(dl.read_requests(source, **how)) == expected
    for source in ("007\n7\n007\n", "key\n007\n7\n007\n", ["x", "y", "x"], np.array([2**63, 1, 2**63], "u8")):
        assert columns(dl.read_requests(source)) == {"key": [0, 1, 0]}
    assert columns(dl.read_requests('key,size\na,"1,024"\nb,2 048\n'))["size"] == [1024, 2048]
    assert len(dl.read_requests("op,key\nget,a\nset,a\n", where={"op": "get"})) == 1


@pytest.mark.parametrize("above", ["", "Requests of March\n\n", "# exported, by hand\n", "Report;;\n;;\n"])
@pytest.mark.parametrize("separator", [",", ";", "\t", " ", "   "])
def test_titles_and_separators(above, separator):
    rows = "0,a,10\n1,b,20\n3,a,10\n".replace(",", separator)
    text = above + separator.join(["time", "key", "size"]) + "\n" + rows
    expected = {"key": [0, 1, 0], "time": [0, 1, 3], "size": [10, 20, 10]}
    assert columns(dl.read_requests(text)) == columns(dl.read_requests(text, key="key")) == expected
    assert columns(dl.read_requests(rows, time=0, key=1, size=2)) == expected


def test_keys_that_look_like_something_else():
    for text in ("key\na,b\na,c\na,b\n", "red key\nblue car\nred key\n", "a\npath\na\n", "nan\nNone\nnan\n"):
        assert columns(dl.read_requests(text)) == {"key": [0, 1, 0]}
    assert columns(dl.read_requests("a|1\na|2\na|1\n", header=False)) == {"key": [0, 1, 0]}
    for missing in (None, np.float32("nan"), np.datetime64("NaT", "s")):
        with pytest.raises(ValueError, match="line 2: the key is empty"):
            dl.read_requests(["nan", missing])


def test_a_table_is_not_read_cell_by_cell(monkeypatch):
    read, real = [], parameters.convert
    monkeypatch.setattr(parameters, "convert", lambda *given, **more: read.append(1) or real(*given, **more))
    found = dl.miss_ratios(own([5, 6] * 500, time=range(1000)), policies="lru", capacities=[1, 2])
    assert found.miss_ratio["lru"].tolist() == [1, 0.002] and 0 < len(read) < 100
    with pytest.raises(ValueError, match="size"):
        dl.miss_ratios(own([1, 2], size=[1, -5]))


def test_missing_sizes_and_times_are_named():
    with pytest.raises(ValueError, match="which column has the size"):
        dl.miss_ratios(["a", "a"], in_bytes=True)
    with pytest.raises(ValueError, match="no times, which ttl needs"):
        dl.miss_ratios(["a", "a"], policies="lru", ttl=1)
    assert dl.miss_ratios(["a", "a"], policies="lru", ttl=1, arrival_rate=0.5).miss_ratio["lru"][0] == 1
    assert columns(dl.read_requests("key,size\na,\nb,\n")) == {"key": [0, 1]}
    with pytest.raises(ValueError, match="dates of a spreadsheet"):
        dl.read_requests(days := "key,time\na,46095.25\na,46095.5\n")
    assert columns(dl.read_requests(days, unit="d"))["time"] == [0, 6 * 3600]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("\n", "no requests"),
        ("a,b\n1,2\n", "which column"),
        ("get,a\nget,path\nget,a\n", "which column"),
        ("1 a 30\n2 a 30\n", "which column"),
        ("key;size\na;1.024\n", "line 2: expected a size in whole bytes"),
        ("key,size\na,1\nb,big\n", "line 3: expected a size"),
        ("key,time\na,1\nb,\n", "line 3: expected a time"),
        ("key,time\na,1\n,2\n", "line 3: the key is empty"),
    ],
)
def test_bad_logs(text, message):
    with pytest.raises(ValueError, match=message):
        dl.read_requests(text)


def test_damaged_logs_are_read_or_refused():
    rng, read = np.random.default_rng(1), 0
    for _ in range(300):
        data = bytearray(b"time,key,size\n1,a,10\n2.5,b,20\n3,a,10\n")
        for at in rng.integers(0, len(data), 2):
            data[at] = rng.choice(list(b',;"\n\0\xff-e9 '))
        try:
            requests = dl.read_requests(bytes(data))
            read += run(requests=requests).misses > 0
        except ValueError as error:
            assert "requests" in str(error) or "UTF-8" in str(error)
    assert read > 10


def test_the_command(tmp_path, capsys):
    (path := tmp_path / "keys.txt").write_text("a\nb\nc\n" * 10)
    assert main(["miss-ratios", str(path), "--hit-ratio", "0.9", "--plot", str(tmp_path / "a.png")]) == 0
    assert (tmp_path / "a.png").stat().st_size > 1000
    assert "with 3 keys" in capsys.readouterr().out
    assert (
        main(["miss-ratios", str(path), "--policies", "lru", "--capacities", "2,3", "--format", "json"]) == 0
    )
    assert [row["miss_ratio"] for row in json.loads(capsys.readouterr().out)] == [1, 0.1]


def test_policies_of_libcachesim_share_the_requests_and_may_fail_alone():
    pytest.importorskip("libcachesim")
    with pytest.warns(dl.DistlabWarning, match="failed in 1 of 4"):
        found = dl.miss_ratios(policies=["lru", "w_tinylfu", "arc", "min"], capacities=[2, 200], **SMALL)
    at = {name: ratios[1] for name, ratios in found.miss_ratio.items()}
    assert at["min"] < at["arc"] < at["lru"] and at["min"] < at["w_tinylfu"] < at["lru"]
    assert np.isnan(found.miss_ratio["w_tinylfu"][0])


def test_the_missing_extra_is_named_before_the_file_is_read(monkeypatch):
    monkeypatch.setitem(sys.modules, "libcachesim", None)
    with pytest.raises(ImportError, match=r"distlab\[caches\]"):
        dl.miss_ratios("no_such_file.csv", policies=["arc"])

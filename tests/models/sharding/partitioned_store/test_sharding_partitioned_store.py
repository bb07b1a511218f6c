"""The sharded store against counts, closed forms and its own ledger."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unsettled")
STORE = "sharding.partitioned_store"
POINTS = {"scan_fraction": 0, "zipf": 0, "keys": 4000}
BUSY = POINTS | {"shards": 4, "write_fraction": 0.5, "batch": 10, "duration": 20}
SCHEMES = ["hash", "range", "directory"]


def agrees(column: str, expected: float | None = None, reps: int = 12, **params: Any) -> None:
    sweep = dl.sweep(STORE, **params, reps=reps, seed=1)
    if expected is None:
        expected = dl.run(STORE, **params, seed=1).theory[column]
    found = sweep.stats(column)
    assert abs(found["mean"] - expected) <= 4 * found["se"] + 1e-9, column


@pytest.mark.parametrize("zipf", [0.5, 1, 1.4])
def test_the_top_key_has_its_zipf_share(zipf: float) -> None:
    share = 1 / np.sum(np.arange(1, 1e6 + 1) ** -zipf)
    assert dl.run(STORE, zipf=zipf).theory["top_key_share"] == pytest.approx(share, rel=1e-9)
    agrees("top_key_share", share, zipf=zipf)


def test_even_shards_are_mm1_queues() -> None:
    agrees("latency_mean", 1 / (1000 - 500), **POINTS, shards=4, arrival_rate=2000, warmup=1)


def test_a_scan_of_two_shards_is_a_fork_join_queue() -> None:
    """Nelson and Tantawi (1988): (12 - utilisation) / 8 times the latency of M/M/1."""
    scans = POINTS | {"scan_fraction": 1, "write_fraction": 0, "shards": 2, "warmup": 1}
    agrees("scan_latency_mean", (12 - 0.5) / 8 / (1000 - 500), **scans)


def test_a_move_takes_its_share_of_the_queue_and_the_time_of_its_batches() -> None:
    move = POINTS | {"shards": 1, "change": 1, "chunks": 2, "keys": 6000, "batch": 1, "migration_share": 0.3}
    move |= {"write_fraction": 0, "arrival_rate": 400, "duration": 13}
    agrees("migration_latency_mean", 1 / (1000 - 400 - 300), **move)
    agrees("migration_time", 3000 / 300, **move)


def test_sequential_keys_burn_one_range_and_hashing_spreads_them() -> None:
    inserts = {"sequential": True, "write_fraction": 1, "scan_fraction": 0, "seed": 1}
    assert dl.run(STORE, scheme="range", **inserts)["load_max"] == 20
    assert dl.run(STORE, scheme="hash", **inserts)["load_max"] < 1.35
    split = dl.run(STORE, scheme="range", keys=16000, split_keys=200, keep="load", **inserts)
    shares = split.table("load")["write_share"].reshape(5, 20)
    assert len(set(shares.argmax(axis=1))) > 2 and shares.max(axis=1).min() > 0.5


def test_scans_and_lookups_scatter() -> None:
    agrees("stalled_scans", 1 - 0.99**100, shards=100, scan_fraction=0.2, stall_chance=0.01)
    firsts = np.arange(4000 - 300 + 1)
    for scheme, size in {"range": 200, "directory": 25}.items():
        width = np.mean((firsts + 299) // size - firsts // size + 1)
        agrees("scan_width", width, scheme=scheme, keys=4000, scan_length=300, scan_fraction=0.5)
    for index, calls in {"local": (20, 1), "global": (2, 3)}.items():
        run = dl.run(STORE, index=index, lookup_fraction=0.2)
        assert (run["lookup_width"], run["write_amplification"]) == calls


@pytest.mark.parametrize(("mode", "write_fraction"), [("pieces", 1), ("copies", 0), ("pieces", 0.5)])
def test_salt_divides_one_kind_of_access(mode: str, write_fraction: float) -> None:
    agrees("top_key_share", salt=7, salt_mode=mode, write_fraction=write_fraction, scan_fraction=0)


@pytest.mark.exact_rows
def test_cache_and_directory_are_renewal_processes() -> None:
    valid = (1 - np.exp(-50 * 0.02)) / 50  # until the entry expires or a write comes
    one = {"keys": 1, "shards": 1, "chunks": 1, "scan_fraction": 0}
    agrees("hit_ratio", 450 * valid / (1 + 450 * valid), **one, cache_size=1, cache_ttl=0.02)
    agrees("directory_misses", 1 / (1 + 50 * 0.1), **one, scheme="directory", routing_ttl=0.1, warmup=1)


def test_the_detector_trades_hits_for_false_alarms() -> None:
    load = {"zipf": 1.2, "hot_period": 1, "scan_fraction": 0, "duration": 20, "reps": 2, "seed": 1}
    exact = dl.sweep(STORE, sample_fraction=1, **load)
    assert (exact.mean("detected"), exact.mean("false_alarms")) == (1, 0)
    roc = dl.sweep(STORE, alarm_factor=[1, 2, 4], **load)
    assert np.all(np.diff(roc.mean("detected")) < 0) and np.all(np.diff(roc.mean("false_alarms")) < 0)


def test_false_alarms_are_a_binomial_tail() -> None:
    stats = pytest.importorskip("scipy.stats")
    seen = np.arange(200)
    tail = np.sum(stats.poisson.pmf(seen, 50) * stats.binom.sf(2 * seen // 20, seen, 1 / 20))
    agrees("false_alarms", tail, **POINTS, hot_factor=100)


def test_splitting_cools_a_hot_range_but_not_a_hot_key() -> None:
    hot = {
        "scheme": "range",
        "clustered": True,
        "keys": 20000,
        "scan_fraction": 0,
        "duration": 30,
        "warmup": 20,
        "seed": 1,
    }
    assert dl.run(STORE, **hot)["load_max"] > 13
    assert dl.run(STORE, split_hot=True, **hot)["load_max"] < 4
    assert dl.run(STORE, split_hot=True, zipf=3, **hot)["load_max"] == pytest.approx(20 / 1.202, rel=0.03)


@pytest.mark.parametrize("layout", ["key_value", "document", "wide_column", "graph"])
def test_layouts_cost_their_count_of_calls(layout: str) -> None:
    feed = {
        "layout": layout,
        "keys": 1000,
        "zipf": 0.5,
        "fanout": 20,
        "stall_chance": 0.01,
        "write_fraction": 0.3,
        "duration": 2,
    }
    if layout in ("document", "wide_column"):
        feed["celebrities"] = 30
    for column in ("read_width", "write_amplification", "stalled_reads"):
        agrees(column, **feed)


@pytest.mark.parametrize("scheme", SCHEMES)
@pytest.mark.parametrize("change", [-2, 1, 4])
def test_a_change_moves_the_least_and_loses_nothing(scheme: str, change: int) -> None:
    run = dl.run(
        STORE,
        **BUSY,
        scheme=scheme,
        change=change,
        chunks=5,
        concurrent_moves=2,
        keep=["ledger", "moves"],
        seed=1,
    )
    ledger, moves = run.table("ledger"), run.table("moves")
    assert np.array_equal(ledger["position"], np.arange(4000))
    assert np.array_equal(ledger["version"], ledger["acknowledged"]) and np.all(ledger["servers"] == 1)
    assert np.sum(ledger["acknowledged"] - 1) == run.histogram("write_latency")[1].sum()
    assert np.ptp(np.bincount(ledger["shard"], minlength=4 + change)) <= 200
    assert run["keys_moved"] == moves["keys"].sum() <= 4000 * abs(change) / max(4, 4 + change)
    assert run["keys_resent"] > 0 and run["misrouted"] > 0 and run["violations"] == 0


def test_modulo_moves_more_than_consistent_hashing() -> None:
    grow = POINTS | {"shards": 4, "chunks": 25, "change": 1, "arrival_rate": 10}
    for assignment, share in {"modulo": 4 / 5, "jump": 1 / 5, "ring": 1 / 5}.items():
        agrees("keys_moved", 4000 * share, **grow, assignment=assignment)


def test_catch_up_never_ends_if_writes_outrun_it() -> None:
    run = dl.run(
        STORE,
        **BUSY | {"batch": 1, "chunks": 2, "shards": 1, "keys": 400},
        change=1,
        migration_share=0.05,
        seed=1,
    )
    assert np.isnan(run["migration_time"]) and run["moves"] == run["violations"] == 0


def test_small_chunks_merge() -> None:
    run = dl.run(STORE, **BUSY | {"arrival_rate": 0}, merge_keys=1000, seed=1)
    assert run["merges"] == 32 - 4 and run["violations"] == 0


@pytest.mark.parametrize("seed", range(60))
def test_everything_at_once_keeps_the_ledger(seed: int) -> None:
    pick = np.random.default_rng(seed).choice
    choices = {
        "scheme": SCHEMES, "assignment": ["even", "ring", "modulo"], "change": [-3, 0, 3],
        "split_keys": [60, 300], "merge_keys": [0, 50], "split_hot": [False, True],
        "sequential": [False, True], "clustered": [False, True], "zipf": [0, 1.2], "hot_period": [0, 1],
        "salt": [1, 4], "batch": [3, 50], "concurrent_moves": [1, 4], "routing_time": [0, 0.3],
        "index": ["local", "global"], "node_rate": [200, 1000],
    }  # fmt: skip
    params = {name: pick(values).item() for name, values in choices.items()}
    run = dl.run(
        STORE, **params, shards=4, keys=1000, write_fraction=0.5, interval=0.2, keep="load", seed=seed
    )
    assert run["violations"] == 0 and run["keys_audited"] >= 1000
    assert params["sequential"] or run.table("load")["keys"][-4 - max(0, params["change"]) :].sum() == 1000


def test_the_ledger_catches_both_bugs() -> None:
    early = dl.run(STORE, **BUSY, change=1, bug="cutover_before_catch_up", seed=1)
    assert early["lost"] > 0 and early["stale_reads"] > 0 and early["served_twice"] == 0
    assert dl.run(STORE, **BUSY | {"write_fraction": 0}, change=1, bug="cutover_before_catch_up")["lost"] == 0
    twice = dl.run(STORE, **BUSY, split_keys=100, bug="split_key_served_twice", seed=1)
    assert twice["served_twice"] == twice["splits"] == 32


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"change": -20}, "leave 0 shards"),
        ({"keys": 100}, "shards . chunks"),
        ({"write_fraction": 1}, "write_fraction . scan_fraction"),
        ({"change": 1, "change_at": 5}, "change_at"),
        ({"change": 1, "keys": 10**8}, "ledger"),
        ({"split_keys": 10, "merge_keys": 20}, "merge_keys"),
        ({"sequential": True, "layout": "graph"}, "layout"),
        ({"migration_share": 0.3}, "migration_share has no effect"),
        ({"fanout": 5}, "fanout has no effect"),
    ],
)
def test_what_does_not_fit_is_refused(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(STORE, **params)


def test_what_cannot_be_is_warned_of() -> None:
    with pytest.warns(Warning, match="13.9 times as many followers"):
        dl.run(STORE, layout="document", duration=0.01, seed=1)

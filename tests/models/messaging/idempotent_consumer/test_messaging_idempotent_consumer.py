"""The idempotent consumer against closed forms, permutations, and crash points counted by hand."""

import itertools
import math

import numpy as np
import pytest

import distlab as dl

MODEL = "messaging.idempotent_consumer"
CALM = {"duplicates": 0, "crashes": 0, "timeouts": 0}
SLOW = {"arrival_rate": 1, "duplicate": 0}
TWICE, LOST, WRONG = "at most once", "nothing lost", "right balance"


def run(**params):
    return dl.run(MODEL, seed=1, **params)


def agrees(column, expected=None, **params):
    """The closed form is as expected, and within four standard errors of the simulation."""
    theory = run(**params).theory[column]
    values = dl.sweep(MODEL, reps=20, seed=2, **params).array[column]
    if expected is not None:
        assert theory == pytest.approx(expected, rel=0.01)
    assert abs(values.mean() - theory) <= 4 * values.std(ddof=1) / math.sqrt(values.size)


def broken(**settings):
    found = dl.search_schedules(MODEL, threads=1, **CALM | settings)
    assert found.holds is not None
    return found.broken


def tail(seconds):
    return math.erfc(math.log(seconds / 30) / 2 / math.sqrt(2)) / 2


def test_one_percent_of_duplicates_adds_one_percent():
    agrees("balance", 10_100, store="none")


@pytest.mark.parametrize("window", [60, 300, 3600])
def test_a_window_misses_the_tail_of_the_delays(window):
    agrees("missed_duplicates", 0.9 * tail(window), store="window", dedup_window=window, duplicate=0.5)


def test_a_day_misses_34_in_a_million():
    theory = run(store="window", concurrent_share=0).theory
    assert theory["missed_duplicates"] == pytest.approx(3.4e-5, rel=0.01)


def test_a_lookup_misses_what_arrives_during_the_work():
    agrees("missed_duplicates", 1 - 0.9 * tail(5), guard="check_then_act", service=5, duplicate=0.5)


@pytest.mark.parametrize("delay, doubled", [(299, 0), (301, 50)])
def test_a_key_outlives_the_acknowledgement_until_its_window_ends(delay, doubled):
    late = {"commands": 50, "duplicate": 1, "concurrent_share": 0, "duplicate_delay": delay}
    assert run(store="window", dedup_window=300, **late)["double_effects"] == doubled


def test_memory():
    assert run()["memory"] == 16 * 10_000
    assert run(compare_payload=True)["memory"] == 32 * 10_000
    assert run(store="window", dedup_window=99.5, **SLOW)["memory"] == 16 * 100
    assert 8 * run(store="bloom")["memory"] / 10_000 == pytest.approx(9.585, abs=0.002)
    assert 8 * run(store="bloom", filter_error=1.2e-8)["memory"] / 10_000 == pytest.approx(38, abs=0.1)
    assert 8 * run(store="cuckoo")["memory"] / 10_000 == pytest.approx(10 / 0.95, abs=0.002)


def test_a_bloom_filter_drops_a_sixth_of_its_rating_while_it_fills():
    agrees("false_drops", 0.00166, store="bloom", **SLOW)


@pytest.mark.parametrize("store", ["bloom", "cuckoo"])
@pytest.mark.parametrize("generations", [1, 3])
def test_rotating_filters(store, generations):
    agrees("false_drops", store=store, generations=generations, dedup_window=2000, filter_keys=2000, **SLOW)


def test_overfull_filters_fail_in_opposite_ways():
    agrees("false_drops", store="bloom", filter_keys=3000, **SLOW)
    full = {"commands": 2000, "filter_keys": 1000, "duplicate": 0.2, "duplicate_delay": 10}
    bloom, cuckoo = run(store="bloom", **full), run(store="cuckoo", **full)
    assert bloom["double_effects"] == 0 < cuckoo["double_effects"] < cuckoo["evicted_keys"]
    assert bloom["lost"] > 3 * cuckoo["lost"]


@pytest.mark.parametrize("store", ["bloom", "cuckoo"])
def test_a_second_generation_covers_the_edge_of_the_window(store):
    edge = {"store": store, "dedup_window": 1, "duplicate": 1, "concurrent_share": 0}
    edge |= {"duplicate_delay": 0.511, "filter_error": 1e-9, "filter_keys": 1600}
    assert run(**edge)["missed_duplicates"] == 0.5
    assert run(**edge, generations=2)["missed_duplicates"] == 0


def test_a_callback_reads_a_newer_balance():
    agrees("newer_reads", 1 - 0.99**51, operation="fetch", store="none", duplicate=0, delay=0.05)


def test_a_reused_key_is_a_silent_loss_unless_payloads_are_compared():
    silent, loud = run(key_reuse=1), run(key_reuse=1, compare_payload=True)
    assert (silent["lost"], silent["mismatches"], loud["lost"], loud["mismatches"]) == (5000, 0, 0, 5000)
    assert broken(key_reuse=1) == LOST
    assert broken(key_reuse=1, compare_payload=True, duplicates=1, crashes=1) is None


def test_a_concurrent_duplicate_waits_for_the_commit():
    both = run(commands=1, duplicate=1, concurrent_share=1, keep="steps")
    assert both.table("steps")["time"] == pytest.approx([0.002] * 2 + [0.013] * 4)
    assert both["added_latency_mean"] == pytest.approx((0.002 + 0.012) / 2)


@pytest.mark.parametrize(
    "design, balances",
    [
        ({"store": "none"}, [1, 2]),
        ({"store": "none", "operation": "upsert"}, [1, 1]),
        ({"guard": "transaction"}, [1, 1, 1]),
        ({"external_effect": True}, [1, 1, 2, 1]),
        ({"guard": "check_then_act"}, [1, 1, 2, 1]),
        ({"guard": "record_first"}, [1, 0, 1]),
        ({"guard": "lease"}, [1, 1, 2, 1]),
    ],
)
def test_a_crash_before_each_step(design, balances):
    ways = dl.enumerate(MODEL, commands=1, duplicate=0, crash_probability=0.1, crashes_max=1, **design)
    assert ways.metrics["balance"][np.argsort(-ways.weights)].tolist() == [1, *balances]
    assert broken(crashes=1, **design) == (TWICE if 2 in balances else LOST if 0 in balances else None)


@pytest.mark.parametrize(
    "design, invariant",
    [
        ({"guard": "check_then_act"}, TWICE),
        ({"guard": "record_first"}, None),
        ({"guard": "lease"}, None),
        ({"guard": "lease", "timeouts": 1}, TWICE),
        ({"store": "window"}, None),
        ({"store": "window", "timeouts": 1}, TWICE),
        ({"store": "bloom"}, LOST),
        ({"operation": "set", "reorder": 1}, WRONG),
        ({"operation": "fetch", "store": "none"}, WRONG),
        ({"commands": 3, "duplicates": 2, "crashes": 2, "timeouts": 2, "reorder": 1}, None),
    ],
)
@pytest.mark.may_warn("unused: store", "unused: timeouts")
def test_every_interleaving(design, invariant):
    assert broken(**{"duplicates": 1} | design) == invariant


OPERATIONS = {
    "add": lambda balance, newest, version: balance + 1,
    "set": lambda balance, newest, version: version,
    "cas": lambda balance, newest, version: version if version == balance + 1 else balance,
    "upsert": lambda balance, newest, version: max(balance, version),
    "add_if_newer": lambda balance, newest, version: balance + (version > newest),
}


@pytest.mark.parametrize("operation, copies, reorder", list(itertools.product(OPERATIONS, [0, 1], [0, 1])))
@pytest.mark.may_warn("unused: operation", "unused: reorder")
def test_the_search_agrees_with_all_permutations(operation, copies, reorder):
    balances = set()
    for order in itertools.product([1, 2, 3], repeat=3 + copies):
        firsts = list(dict.fromkeys(order))
        if (sorted(firsts) if reorder else firsts) == [1, 2, 3]:
            balance = 0
            for i, version in enumerate(order):
                balance = OPERATIONS[operation](balance, max(order[:i], default=0), version)
            balances.add(balance)
    design = {"operation": operation, "store": "none"}
    assert (broken(**design, commands=3, duplicates=copies, reorder=reorder) is None) == (balances == {3})
    made = run(**design, duplicate=copies / 4, reorder=reorder / 4)
    assert (made["ledger_error"] == 0) == (balances == {3})


def test_the_inbox_is_exact_when_everything_goes_wrong():
    storm = run(duplicate=0.5, reorder=0.5, crash_probability=0.3, service="exponential(20s)")
    assert storm["deliveries"] > 25_000
    assert storm["ledger_error"] == storm["violations"] == 0


@pytest.mark.parametrize("bug", ["none", "check_then_act", "record_before_effect", "window_too_short"])
def test_only_planted_bugs_violate_an_invariant(bug):
    made = run(bug=bug, store="window", dedup_window=300, duplicate=0.2, crash_probability=0.05)
    assert (made["violations"] > 0) == (bug != "none")
    assert made["balance"] == 10_000 + made["double_effects"] - made["lost"]


def test_what_is_refused():
    with pytest.raises(ValueError, match="compare_payload"):
        run(store="bloom", compare_payload=True)
    for more in ({"commands": 5}, {"duplicates": 4}, {"commands": 50, "schedule": ""}):
        with pytest.raises(ValueError, match=next(iter(more))):
            dl.search_schedules(MODEL, **more)


def test_a_table_has_no_window():
    with pytest.raises(ValueError, match="store is window"):
        run(commands=10, store="table", dedup_window=60)
    with pytest.raises(ValueError, match="has no effect unless store = window"):
        run(commands=10, bug="window_too_short")

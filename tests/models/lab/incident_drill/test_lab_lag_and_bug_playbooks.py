"""The playbooks consumer_lag and consistency_bug: which move helps against which cause."""

import functools

import pytest

import distlab as dl
from drilling import DRILL, play


@functools.cache
def truth(playbook, seed):
    row = play(playbook, seed, keep="truth").table("truth")[0]
    return row["cause"].decode(), row["place"].decode()


def first(playbook, cause):
    """Seed and place of the first drill with this cause."""
    seed = next(seed for seed in range(200) if truth(playbook, seed)[0] == cause)
    return seed, truth(playbook, seed)[1]


CURES = {
    "too_few_consumers": ["add_consumers"],
    "too_few_partitions": ["add_partitions", "add_consumers"],
    "hot_key": ["spread_key {}"],
    "poison_record": ["dead_letter"],
    "slow_consumer": ["replace_consumer {}"],
    "rebalance_loop": ["smaller_polls"],
}


@pytest.mark.parametrize("cause", CURES)
def test_each_lag_has_its_cure_and_a_restart_is_none(cause):
    seed, place = first("consumer_lag", cause)
    cured = play("consumer_lag", seed, *(move.format(place) for move in CURES[cause]))
    assert cured.mitigated and cured.acknowledged_lost == 0
    assert not play("consumer_lag", seed, "restart_group").mitigated


@pytest.mark.parametrize("cause", ["too_few_partitions", "poison_record", "rebalance_loop"])
def test_more_consumers_do_not_help(cause):
    assert not play("consumer_lag", first("consumer_lag", cause)[0], "add_consumers").mitigated


def test_a_skip_loses_what_has_arrived_behind_the_poison_record():
    seed, _ = first("consumer_lag", "poison_record")
    run = play("consumer_lag", seed, "skip_to_latest", keep=("truth", "log"))
    log = run.table("log")
    partitions = log[log["sentence"] == b"layout"]["a"][0]
    blocked = 300 + 15 - run.table("truth")["start"][0]
    # Besides, each partition may hold a record or two in passing.
    assert run.acknowledged_lost == pytest.approx(blocked * 10_000 / partitions, abs=2500 * 2 * partitions)


PROOFS = {
    "token_unchecked": ("test_slow_replica", "sessions"),
    "token_forgotten": ("test_crash_leader", "sessions"),
    "deposed_leader": ("test_isolate_leader", "linearizability"),
    "double_apply": ("test_drop_messages", "linearizability"),
    "write_skew": ("test_hot_keys", "isolation"),
    "lost_update": ("test_hot_keys", "overwrites"),
}


def failures(seed, sentence, *moves):
    log = play("consistency_bug", seed, *moves, keep="log").table("log")
    return list(log[log["sentence"] == sentence.encode()]["a"])


@pytest.mark.parametrize(
    ("cause", "patch"),
    list(zip(PROOFS, ["wait_for_position", "keep_old_tokens", "confirm_leadership", "deduplicate",
                      "validate_reads", "validate_writes"], strict=True)),
)  # fmt: skip
def test_the_right_test_shows_a_bug_until_it_is_patched(cause, patch):
    seed, store = first("consistency_bug", cause)
    test, sentence = PROOFS[cause]
    before, after = failures(seed, sentence, f"{test} {store}", patch, f"{test} {store}")
    assert before > 0 and after == 0


@pytest.mark.parametrize("cause", ["token_forgotten", "deposed_leader", "double_apply"])
def test_load_does_not_show_a_bug_that_needs_a_fault(cause):
    seed, store = first("consistency_bug", cause)
    assert failures(seed, PROOFS[cause][1], f"test_load {store}") == [0]


def test_sound_profiles_fail_the_checker_of_a_promise_that_they_do_not_make():
    seed, _ = first("consistency_bug", "write_skew")
    assert failures(seed, "linearizability", "test_slow_replica profiles")[0] > 0
    assert failures(seed, "sessions", "test_slow_replica profiles") == [0]


@pytest.mark.parametrize("difficulty", [1, 3])
def test_the_oracle_tells_the_lags_apart_by_what_the_group_did(difficulty):
    runs = dl.sweep(DRILL, playbook="consumer_lag", policy="oracle", difficulty=difficulty, reps=24, seed=1)
    assert runs.mean("place_correct") == 1


def test_a_witness_names_the_store_and_the_condition():
    for cause, witness in (("deposed_leader", b"locks_cut_order"), ("write_skew", b"ledger_hot_cycle")):
        seed, store = first("consistency_bug", cause)
        said = set(
            play("consistency_bug", seed, f"{PROOFS[cause][0]} {store}", keep="log").table("log")["sentence"]
        )
        assert witness in said and b"ledger_hot_version" not in said


def test_the_hot_partition_has_the_largest_share_of_the_messages():
    drill = dl.Drill("consumer_lag", seed=first("consumer_lag", "hot_key")[0], noise=0)
    now = drill.metrics[(drill.metrics["signal"] == "produce_share") & (drill.metrics["time"] == drill.time)]
    assert now["value"].sum() == pytest.approx(1)
    assert now["place"][now["value"].argmax()] == first("consumer_lag", "hot_key")[1]

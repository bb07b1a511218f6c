"""transactions.engine against published results, closed forms, and a search for a serial order."""

from __future__ import annotations

import itertools
import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "transactions.engine"
RETRYING = dl.preset("retried_transactions")
WRITE_SKEW = "r1[x] r1[y] w1[x] r2[x] r2[y] w2[y]"
LOST_UPDATE = "r1[x] w1[x] r2[x] w2[x]"
CROSSED = "w1[x] w2[y] w1[y] w2[x] c1 c2"
SERIALIZABLE = ["ssi", "two_phase_locking", "optimistic", "timestamp_order"]
LEVELS = ["none", "read_uncommitted", "read_committed", "repeatable_read", "snapshot", *SERIALIZABLE]
BUSY = {"transaction_count": 300, "concurrency": 8, "keys": 40, "zipf": 0.5}

# Kleppmann, Hermitage, README: G0 G1a G1b G1c OTV PMP P4 G-single G2-item G2. "+": prevented; "-": possible;
# "s": prevented in some cases (there "some", or "R/O": in read-only transactions).
HERMITAGE = {
    "postgresql_read_committed": "+++++-----",
    "postgresql_repeatable_read": "++++++++--",
    "postgresql_serializable": "++++++++++",
    "mysql_read_uncommitted": "+---------",
    "mysql_read_committed": "+++++-----",
    "mysql_repeatable_read": "+++++s-s--",
    "mysql_serializable": "++++++++++",
    "oracle_read_committed": "+++++-----",
    "oracle_serializable": "++++++++-s",
}


def run(**params: Any) -> Any:
    return dl.run(RETRYING, **params)


def outcomes(script: str, **params: Any) -> dict[int, str]:
    """How each transaction of a script ends when the steps come as written."""
    made = run(script=script, interleave="written", keep="attempts", **params)
    names = next(c["choices"] for c in made.model.outputs["attempts"]["columns"] if c["name"] == "outcome")
    return {int(row["process"]): names[row["outcome"]] for row in made.tables["attempts"]}


def signs(row: dict[str, str]) -> str:
    return "".join({"prevented": "+", "possible": "-", "some": "s"}[cell] for cell in row.values())


def test_the_matrix_of_hermitage_comes_out() -> None:
    matrix = dl.anomaly_matrix()
    assert {name: signs(matrix.cells[name]) for name in HERMITAGE} == HERMITAGE
    assert matrix.cells["mariadb_repeatable_read"] == matrix.cells["mysql_repeatable_read"]
    assert matrix.run("mysql_repeatable_read", "P4").lost_update == 1
    assert matrix.run("postgresql_repeatable_read", "P4").write_conflicts == 1


def test_the_textbook_levels_in_the_matrix() -> None:
    rows = {name: signs(row) for name, row in dl.anomaly_matrix(LEVELS).cells.items()}
    assert rows["none"] == "-" * 10
    assert rows["repeatable_read"] == "+++++-+++-"  # Berenson et al., table 4: only phantoms
    assert {rows[name] for name in SERIALIZABLE} == {"+" * 10}


def test_the_matrix_refuses_what_it_does_not_know_and_escapes_names() -> None:
    with pytest.raises(ValueError, match="did you mean 'snapshot'"):
        dl.anomaly_matrix(["snapshots"])
    with pytest.raises(TypeError, match="dict of parameters"):
        dl.anomaly_matrix({"mine": "snapshot"})  # type: ignore[dict-item]
    assert "&lt;b&gt;" in dl.anomaly_matrix({"<b>": {}})._repr_html_()


def test_snapshots_admit_all_20_orders_of_write_skew_of_which_5_are_conflict_serializable() -> None:
    made = run(script=WRITE_SKEW, isolation="snapshot")
    assert (made.interleavings, made.conflict_serializable, made.admitted) == (20, 5, 20)
    assert made.anomalous == made.g2_item == 18  # all but the two serial ones
    assert run(script=WRITE_SKEW, isolation="two_phase_locking").admitted == 5


def test_2_of_6_orders_lose_no_update() -> None:
    made = run(script=LOST_UPDATE, isolation="read_committed")
    assert (made.interleavings, made.conflict_serializable, made.lost_update) == (6, 2, 4)
    assert run(script=LOST_UPDATE, isolation="snapshot").write_conflicts == 4
    assert run(script=LOST_UPDATE.replace("r", "u"), isolation="read_committed").anomalous == 0


def random_script(rng: random.Random, ranges: bool) -> str:
    reads = ["r{}[a]", "r{}[b]", "u{}[a]", *(["r{}[a..c]", "r{}[b..c]", "u{}[a..b]"] * ranges)]
    steps = [*reads, "w{}[a]", "w{}[b]", "w{}[c]", "w{}[b]"]
    lengths = rng.choice([(3, 3), (2, 2, 2), (3, 2, 1)])
    return " ".join(rng.choice(steps).format(k) for k, n in enumerate(lengths, 1) for _ in range(n))


def test_without_control_the_checker_agrees_with_the_conflict_graph() -> None:
    rng = random.Random(1)
    for _ in range(15):
        script = random_script(rng, ranges=False)
        rows = run(script=script, isolation="none", keep="interleavings").tables["interleavings"]
        assert (rows["conflict_serializable"] == (rows["anomalies"] == 0)).all(), script


@pytest.mark.parametrize("isolation", LEVELS[1:])
def test_a_level_keeps_its_invariant_in_every_interleaving(isolation: str) -> None:
    rng = random.Random(2)
    for _ in range(10):
        script = random_script(rng, ranges=True) + rng.choice(["", " c1", " a1"])
        assert run(script=script, isolation=isolation).violations == 0, script


def has_serial_order(made: Any) -> bool:
    """Whether the committed transactions, run one by one in some order, read what they did."""
    ended = [op for op in made.history if op.outcome == "ok"]
    final = [op.result for op in ended if op.process == 0]

    def replays(order: Any) -> bool:
        state: dict[Any, list[int]] = {}
        for f, key, value in itertools.chain(*order, *final):
            have = state.setdefault(key, [])
            if f in ("append", "insert"):
                have.append(value)
            elif have != list(value) if f == "r" else set(have) != set(value):
                return False
        return True

    return any(map(replays, itertools.permutations(op.result for op in ended if op.process > 0)))


@pytest.mark.parametrize("isolation", LEVELS)
def test_the_verdict_is_that_of_a_search_for_a_serial_order(isolation: str) -> None:
    small = {
        "transaction_count": 5,
        "concurrency": 3,
        "keys": 6,
        "ops": 2,
        "scan_fraction": 0.5,
        "scan_keys": 3,
    }
    runs = [run(**small, isolation=isolation, seed=seed, keep="history") for seed in range(25)]
    found = [has_serial_order(made) for made in runs]
    assert found == [made.serializable == 1 for made in runs]
    assert all(found) == (isolation in SERIALIZABLE)


@pytest.mark.parametrize(
    "settings",
    [
        *({"isolation": level} for level in LEVELS[1:]),
        *(
            {"isolation": "two_phase_locking", "deadlock": rule}
            for rule in ("timeout", "wait_die", "wound_wait")
        ),
        {"isolation": "ssi", "write_conflict": "first_committer", "page_rows": 4},
        {"isolation": "ssi", "shards": 4, "timestamps": "hybrid", "skew": 0.02, "jump": 0.1},
        {"isolation": "snapshot", "shards": 4, "timestamps": "hybrid", "skew": 0.02, "for_update": True},
        {"isolation": "timestamp_order", "shards": 4, "timestamps": "clock", "skew": 0.02},
        dl.preset("mysql_repeatable_read", for_update=True),
        dl.preset("mysql_serializable"),
        dl.preset("mariadb_serializable", for_update=True),
        dl.preset("mariadb_repeatable_read", settings={"innodb_snapshot_isolation": "ON"}),
        dl.preset("postgresql_read_committed", for_update=True),
        dl.preset("postgresql_serializable"),
        dl.preset("postgresql_serializable", seq_scan_rows=0, row_bytes=1000, index_page_rows=4),
    ],
    ids=lambda settings: "-".join(map(str, settings.values())),
)
@pytest.mark.may_warn("left_out")
def test_a_level_keeps_its_invariant_under_load(settings: dict[str, Any]) -> None:
    mixed = {"scan_fraction": 0.3, "long_fraction": 0.03, "long_ops": 20, "hot_fraction": 0.1}
    made = dl.sweep(RETRYING, **BUSY, **mixed, **settings, reps=2, seed=1)
    assert made.mean("violations") == 0
    assert made.mean("committed") > 150
    assert (made.mean("anomalies") == 0) == (settings["isolation"] in SERIALIZABLE)


def test_a_hot_row_keeps_its_cycles_across_the_segments_of_its_history() -> None:
    counter = {"keys": 1, "ops": 1, "read_fraction": 0, "modify_fraction": 1, "transaction_count": 400}
    # Each but the first reads while the other client holds the lock, misses its write and overwrites it.
    assert run(**counter, concurrency=2, isolation="read_committed", service="1ms").g_single == 399
    assert run(**counter, concurrency=2, isolation="read_committed", for_update=True).serializable == 1


@pytest.mark.parametrize(
    ("rule", "ends"),
    [
        ("detect", {1: "committed", 2: "deadlock"}),
        ("timeout", {1: "lock_timeout", 2: "committed"}),
        ("wait_die", {1: "committed", 2: "died"}),
        ("wound_wait", {1: "committed", 2: "wounded"}),
    ],
)
def test_how_a_deadlock_ends(rule: str, ends: dict[int, str]) -> None:
    assert outcomes(CROSSED, isolation="two_phase_locking", deadlock=rule) == ends


def test_wait_die_and_wound_wait_abort_without_a_deadlock() -> None:
    young_asks, old_asks = "w1[x] w2[x] c1 c2", "r1[z] w2[x] w1[x] c2 c1"
    for script, rule, end in [
        (young_asks, "wait_die", "died"),
        (young_asks, "wound_wait", "committed"),
        (old_asks, "wait_die", "committed"),
        (old_asks, "wound_wait", "wounded"),
    ]:
        assert outcomes(script, isolation="two_phase_locking", deadlock=rule) == {1: "committed", 2: end}


@pytest.mark.parametrize("rule", ["detect", "wait_die", "wound_wait"])
def test_no_deadlock_is_left_to_a_timeout(rule: str) -> None:
    made = run(**BUSY, isolation="two_phase_locking", deadlock=rule, lock_timeout=None, check_history=False)
    assert made.aborts == (made.deadlocks if rule == "detect" else made.prevention_aborts) > 0
    assert math.isnan(made.anomalies)


def test_postgresql_waits_a_second_before_it_looks_for_a_deadlock() -> None:
    late = run(**BUSY, **dl.preset("postgresql_read_committed"))
    assert late.deadlocks > 0
    assert late.lock_wait_max >= 1 > 5 * run(**BUSY, isolation="read_committed").lock_wait_max


def test_ssi_aborts_harmless_transactions_and_more_with_larger_pages() -> None:
    chain = run(script="r1[x] r2[y] w3[y] c3 w2[x] c2 c1", isolation="ssi", interleave="written")
    assert (chain.validation_aborts, chain.false_aborts) == (1, 1)  # 1, 2, 3 is a serial order
    assert run(script=WRITE_SKEW, isolation="ssi").false_aborts == 0
    quiet = {"transaction_count": 1000, "keys": 2000, "zipf": 0, "check_history": False}
    aborts = dl.sweep(RETRYING, **quiet, isolation="ssi", page_rows=[1, 10, 100], reps=2).mean(
        "validation_aborts"
    )
    assert 0 < 5 * aborts[0] < aborts[1] < aborts[2]


def test_waits_follow_the_birthday_estimate() -> None:
    rare = {
        "ops": 8,
        "keys": 20_000,
        "concurrency": 11,
        "transaction_count": 10_000,
        "zipf": 0,
        "read_fraction": 0,
        "modify_fraction": 0,
    }
    made = dl.sweep(
        RETRYING, **rare, isolation="two_phase_locking", fsync=0, check_history=False, reps=4, seed=1
    )
    expected = 10 * 8 * 9 / (2 * 20_000)  # (clients - 1) k (k + 1) / 2D
    assert abs(made.mean("wait_fraction") - expected) < 4 * math.sqrt(expected / 40_000)


def test_a_hot_row_commits_once_for_each_time_its_lock_is_held() -> None:
    hot = {"hot_fraction": 1, "ops": 1, "read_fraction": 0, "modify_fraction": 0, "transaction_count": 1000}
    made = run(**hot, isolation="read_committed", service="1ms", fsync="3ms", check_history=False)
    assert made.throughput == pytest.approx(250)


def test_shards_add_workers_and_two_phase_commit() -> None:
    base = {
        "isolation": "none",
        "zipf": 0,
        "transaction_count": 2000,
        "service": "1ms",
        "check_history": False,
    }
    reads = dl.sweep(RETRYING, **base, read_fraction=1, workers=1, shards=[1, 2], concurrency=64, reps=1)
    assert reads.mean("throughput") == pytest.approx([250, 500], rel=0.04)
    writes = run(**base, read_fraction=0, modify_fraction=0, ops=2, shards=5000, delay="5ms")
    assert writes.latency_p50 == pytest.approx(2 * 0.011 + 3 * 0.005 + 2 * 0.001, rel=0.01)


def test_long_readers_starve_under_validation_but_not_on_snapshots() -> None:
    reports = {"transaction_count": 2000, "keys": 1000, "long_fraction": 0.01, "check_history": False}
    assert run(**reports, isolation="snapshot").long_success_ratio == 1
    assert run(**reports, isolation="optimistic", max_attempts=3).long_success_ratio < 0.3


@pytest.mark.may_warn("guarantee")
def test_hybrid_clocks_repair_snapshots_and_the_uncertainty_window_stale_reads() -> None:
    skewed = BUSY | {"shards": 4, "skew": 0.05, "clock_spread": "worst", "think_time": "exponential(100ms)"}
    wall, hybrid = (run(**skewed, timestamps=kind) for kind in ("clock", "hybrid"))
    assert wall.g_single > 0 == hybrid.g_single
    assert wall.stale_fraction > hybrid.stale_fraction > 0
    careful = run(**skewed, timestamps="hybrid", uncertainty=0.1)
    assert careful.stale_fraction == 0 < careful.uncertainty_restarts
    hot = skewed | {"timestamps": "hybrid", "think_time": 0, "ops": 1, "keys": 4, "read_fraction": 0.8}
    hot |= {"transaction_count": 10000, "check_history": False}
    assert run(**hot, uncertainty=0.1).stale_fraction == 0 < run(**hot, uncertainty=0.09).stale_fraction


@pytest.mark.parametrize(
    ("bug", "isolation", "script", "anomaly"),
    [
        ("dirty_read_leak", "read_committed", "w1[x] r2[x] a1", "g1a"),
        ("no_first_committer_check", "snapshot", LOST_UPDATE, "lost_update"),
        *(("phantom_unprotected", level, "r1[a..b] w1[a] r2[a..b] w2[b]", "g2") for level in SERIALIZABLE),
        ("locks_released_early", "two_phase_locking", WRITE_SKEW, "g2_item"),
        ("snapshot_per_statement", "snapshot", "r1[x] r1[y] w2[x] w2[y]", "g_single"),
    ],
)
def test_a_planted_bug_shows_as_its_anomaly(bug: str, isolation: str, script: str, anomaly: str) -> None:
    right, wrong = (run(isolation=isolation, script=script, bug=name) for name in ("none", bug))
    assert right.violations == right.array[anomaly] == 0
    assert wrong.violations > 0
    assert wrong.array[anomaly] > 0


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"script": "r1[x] q2[x]"}, "step 2 must look like"),
        ({"script": "w1[a..c]"}, "step 1 must look like"),
        ({"script": "r1[x] c1 w1[x]"}, "transaction 1, which has ended"),
        ({"script": " ; "}, "no steps"),
        ({"script": "r1[x] " * 40}, "at most 39 steps"),
        ({"script": "r1[x] r2[x] r3[x] " * 8}, "interleave = written"),
        ({"isolation": "ssi", "write_conflict": "overwrite"}, "needs write_conflict"),
    ],
)
def test_what_is_refused(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        run(**params)


def test_a_setting_without_effect_is_refused() -> None:
    with pytest.raises(ValueError, match="skew has no effect.*timestamps is clock or hybrid"):
        run(transaction_count=10, skew=0.1)
    with pytest.raises(ValueError, match="concurrency has no effect: it applies only if script is"):
        run(script=LOST_UPDATE, concurrency=4)


def test_damaged_scripts_run_or_are_refused() -> None:
    rng, ran = random.Random(3), []
    for _ in range(300):
        text = list("r1[a..c] w2(b) u1[b] c1 a2")
        for _ in range(rng.randint(1, 2)):
            text[rng.randrange(len(text))] = rng.choice(["", *"rwuca019[]().z é"])
        try:
            ran.append(run(script="".join(text), interleave="written").interleavings)
        except ValueError as error:
            assert "script" in str(error)
    assert 5 < np.sum(ran) == len(ran) < 300


def test_updates_are_lost_also_if_no_two_writers_read_the_same_version() -> None:
    blind = "r1[x] w2[x] c2 w1[x] c1"  # P4 as Berenson et al. define it
    assert run(script=blind, interleave="written", isolation="read_committed").lost_update == 1
    reread = "r1[x] w2[x] c2 r1[x] w1[x] w1[x] c1"
    assert run(script=reread, interleave="written", isolation="read_committed").lost_update == 0
    counter = {"concurrency": 2, "keys": 1, "ops": 1, "read_fraction": 0, "modify_fraction": 1}
    counter |= {"service": "1ms", "fsync": "1ms", "think_time": 0, "transaction_count": 200}
    turns = run(**counter, isolation="read_committed")  # each reads while the other holds the lock
    assert turns.lost_update == turns.g_single == 199
    assert run(**counter, isolation="read_committed", for_update=True).lost_update == 0


@pytest.mark.parametrize("isolation", ["repeatable_read", "snapshot", *SERIALIZABLE])
def test_the_stronger_levels_lose_no_update(isolation: str) -> None:
    assert run(**BUSY, isolation=isolation, scan_fraction=0.3).lost_update == 0


def test_oracle_prevents_some_g2_for_any_block_that_holds_both_rows() -> None:
    sizes = {str(rows): dl.preset("oracle_serializable", page_rows=rows) for rows in (1, 2, 1000)}
    assert [row["G2"] for row in dl.anomaly_matrix(sizes).cells.values()] == ["possible", "some", "some"]

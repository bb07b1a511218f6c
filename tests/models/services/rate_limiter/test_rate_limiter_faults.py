"""Faults of the nodes and the store of services.rate_limiter, against counts that can be done by hand."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

# Evenly spaced requests at twice the limit, so that every token is used.
BUSY = {"nodes": 4, "rate_limit": 400, "rate_burst": 40, "arrival_rate": 800, "interarrival": 1}
STORE = 4


def run(**params: Any) -> dl.Run:
    made = dl.run("services.rate_limiter", keep="events", **BUSY | {"duration": 10, "warmup": 2} | params)
    assert made.violations == 0
    return made


def for_two_seconds(kind: str, node: int) -> str:
    return f"kind={kind}, node={node}, time=4s, duration=2s"


def during(made: dl.Run) -> np.ndarray:
    rows = made.table("events")
    return rows[(rows["time"] >= 4) & (rows["time"] < 6)]


def admitted(rows: np.ndarray) -> int:
    return int(np.isfinite(rows["wait"]).sum())


def test_a_crash_loses_a_part_of_a_split_limit_and_the_restart_brings_a_full_bucket() -> None:
    made = run(faults=for_two_seconds("crash", 1))
    assert set(during(made)["node"]) == {0, 2, 3} and len(during(made)) == 1600
    assert admitted(during(made)) == pytest.approx(2 * 300, abs=4)
    assert 8 * made.admitted == pytest.approx(8 * 400 - 2 * 100 + 10, abs=5)
    assert made.offered == run().offered


@pytest.mark.parametrize(("kind", "fail_open", "passed"), [("crash", False, 0), ("isolate", True, 1600)])
def test_without_the_store_all_requests_are_rejected_or_all_admitted(
    kind: str, fail_open: bool, passed: int
) -> None:
    made = run(coordination="central", fail_open=fail_open, faults=for_two_seconds(kind, STORE))
    assert admitted(during(made)) == passed
    assert 8 * made.admitted == pytest.approx(6 * 400 + passed + 40, abs=2)
    assert made.message_rate == pytest.approx(2 * 800 * 6 / 8, abs=1)


def test_leased_tokens_outlast_the_store() -> None:
    made = run(coordination="leased", arrival_rate=200, faults=for_two_seconds("crash", STORE))
    assert 0 < admitted(during(made)) <= 4 * 9


def test_an_isolated_node_applies_the_whole_limit_by_itself() -> None:
    made = run(coordination="gossip", arrival_rate=4000, faults=for_two_seconds("isolate", 0))
    rows = during(made)
    assert admitted(rows[rows["node"] == 0]) == pytest.approx(2 * 400, rel=0.1)
    assert admitted(rows[rows["node"] != 0]) == pytest.approx(2 * 400, rel=0.1)
    assert made.message_rate == pytest.approx(2 * (4 * 3 * 6 + 3 * 2 * 2) / 8 / 0.1)


def test_nothing_is_admitted_once_all_nodes_are_down() -> None:
    assert run(faults="kind=crash, target=each, time=1s").admitted == 0


@pytest.mark.parametrize("coordination", ["local", "split", "central", "gossip", "leased"])
@pytest.mark.parametrize("limiter", ["token_bucket", "gcra", "fixed_window", "sliding_window", "sliding_log"])
@pytest.mark.may_warn("unreached")
def test_the_envelope_holds_between_losses_of_counts(coordination: str, limiter: str) -> None:
    if (coordination, limiter) == ("gossip", "sliding_log"):
        limiter = "leaky_bucket"
    how = {"coordination": coordination, "limiter": limiter, "per_tenant": True, "tenants": 2}
    how |= {"arrival_rate": 5000, "duration": 5, "rate_burst": 100}
    plan = "kind=crash, target=each, rate=0.3, duration=50ms;"
    plan += "kind=isolate, target=random, rate=1, duration=1s"
    assert run(faults=plan, **how).array.tobytes() != run(**how).array.tobytes()
    assert run(faults="kind=crash, node=0, time=99s, by_hand=true", **how).admitted == run(**how).admitted


def test_plans_that_do_not_fit_are_refused() -> None:
    with pytest.raises(ValueError, match="knows no pause, only crash, isolate"):
        run(faults=for_two_seconds("pause", 0))
    with pytest.raises(ValueError, match="node"):
        run(faults=for_two_seconds("crash", STORE))


@pytest.mark.parametrize("coordination", ["local", "split"])
def test_isolating_a_node_that_decides_alone_is_named(coordination: str) -> None:
    with pytest.warns(dl.DistlabWarning, match="meets no message"):
        run(coordination=coordination, faults=for_two_seconds("isolate", 0))

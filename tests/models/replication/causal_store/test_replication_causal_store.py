"""replication.causal_store: how often replies overtake what they answer, against the closed form and a
simulation of our own; what each kind of dependency promises; and every schedule of a small store."""

from __future__ import annotations

import math
import random
from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("warmup")
MODEL = "replication.causal_store"
GUARANTEES = ("read_your_writes", "monotonic_reads", "monotonic_writes", "writes_follow_reads", "causal")
STORM: dict[str, Any] = {
    "crash_rate": 0.2, "restart": "exponential(1s)", "partition_rate": 0.3, "loss": 0.02, "heal_time": 10,
}  # fmt: skip


def run(**params: Any) -> Any:
    return dl.sweep(MODEL, **{"reps": 10, "seed": 1, "progress": False} | params)


def near(runs: Any, column: str, expected: float) -> None:
    stats = runs.stats(column)
    assert abs(stats["mean"] - expected) <= 4 * stats["se"]


# --- Who overtakes whom


@pytest.mark.parametrize("think", [0, 0.05, 0.2])
@pytest.mark.parametrize(("writer", "share"), [("reader", 1 / 4), ("author", 1 / 2), ("traveller", 1 / 2)])
def test_replies_overtake_what_they_answer(writer: str, share: float, think: float) -> None:
    """Exponential delays of mean m, t to write the reply: exp(-t / m) / 4 or / 2 of them."""
    runs = run(mode="eventual", next_writer=writer, think_time=think)
    for column in ("overtaken", "orphans"):
        near(runs, column, share * math.exp(-think / 0.1))
    assert runs.theory("overtaken") == pytest.approx(share * math.exp(-think / 0.1))


def test_users_who_take_their_time_see_it_less_often() -> None:
    """What is missing when the reply arrives may be there 50 ms later."""
    runs = run(mode="eventual", read_gap="50ms", think_time="exponential(100ms)")
    near(runs, "orphans", 1 / 4 * 1 / 2 * math.exp(-0.5))
    assert runs.theory("orphans") == pytest.approx(1 / 4 * 1 / 2 * math.exp(-0.5))


def chain_by_hand(replies: int, sites: int, think: float, rng: random.Random) -> float:
    """Share of replies that reach a site, which has written nothing so far, before an earlier message."""
    early = seen = 0
    for _ in range(60_000):
        site, written, arrived = 0, 0.0, []
        wrote = set()
        for place in range(replies + 1):
            wrote.add(site)
            arrived.append(
                [written + (0 if other == site else rng.expovariate(10)) for other in range(sites)]
            )
            for other in set(range(sites)) - wrote if place else ():
                seen += 1
                early += any(before[other] > arrived[-1][other] for before in arrived[:-1])
            site = rng.choice([other for other in range(sites) if other != site])
            written = arrived[-1][site] + think
    return early / seen


def test_long_conversations_are_worse() -> None:
    expected = chain_by_hand(3, 5, 0.05, random.Random(1))
    assert run(mode="eventual", replies=3, sites=5).mean("overtaken") == pytest.approx(expected, rel=0.03)


def test_links_that_keep_their_order_help_only_one_site() -> None:
    """Nothing that one site sends overtakes itself, but a reply comes from another one."""
    assert run(mode="eventual", next_writer="author", ordering="fifo").mean("overtaken") == 0
    assert run(mode="eventual", ordering="fifo").mean("overtaken") > 0.03


# --- What is promised


@pytest.mark.parametrize(
    "store",
    [
        {}, {"dependency": "vector"}, {"mode": "transactions", "page": "passing"},
        {"next_writer": "traveller"},
        {"partial_factor": 0.4, "sites": 5}, {"replies": 4, "sites": 5, "clients": 16}, {"keys": 10},
        {**STORM}, {**STORM, "dependency": "vector", "keys": 10},
        {**STORM, "partial_factor": 0.4, "sites": 5},
    ],
)  # fmt: skip
def test_causal_means_causal(store: dict[str, Any]) -> None:
    runs = run(**store).array
    assert not runs["violations"].any() and not runs["overtaken"].any()
    for guarantee in GUARANTEES:
        assert not (runs[guarantee] > 0).any()


@pytest.mark.parametrize("mode", ["eventual", "causal"])
def test_all_sites_agree_in_the_end(mode: str) -> None:
    """The invariant `converged` compares them when all writes have arrived."""
    runs = run(**STORM, mode=mode, keys=20, check_history=False).array
    assert not runs["violations"].any() and (runs["held_back"] > 0).any() == (mode == "causal")


def test_an_eventual_store_breaks_what_the_checker_knows() -> None:
    replies, own = run(mode="eventual"), run(mode="eventual", next_writer="traveller")
    assert replies.mean("writes_follow_reads") > 0 and replies.mean("causal") > 0
    assert own.mean("monotonic_writes") > 0


def test_each_dependency_promises_its_part() -> None:
    """A reply names what it answers; sequence numbers keep the writes of one user in order, and no others."""
    assert run(dependency="explicit").mean("overtaken") == 0
    near(run(dependency="own"), "overtaken", math.exp(-0.5) / 4)
    for writer in ("author", "traveller"):
        runs = run(dependency="own", next_writer=writer)
        assert runs.mean("overtaken") == 0 == runs.mean("monotonic_writes")


@pytest.mark.exact_rows
def test_a_page_shows_one_moment_only_in_a_transaction() -> None:
    """The store is causal, and still: the message arrives between two reads of somebody who passes by."""
    page = {"page": "passing", "read_gap": "20ms"}
    assert run(**page).mean("orphans") > 0.005
    assert run(**page, mode="transactions").mean("orphans") == 0
    busy = {"sites": 5, "partial_factor": 0.4, "keys": 4, "arrival_rate": 20, "warmup": 0}
    assert run(**page, **busy).mean("orphans") > 0.005
    assert run(**page, **busy, mode="transactions").mean("orphans") == 0


# --- What it costs


def test_a_reply_waits_for_the_message_as_often_as_it_would_overtake_it() -> None:
    """It waits for another mean delay: exponential delays have no memory."""
    runs = run(dependency="explicit", reps=30)
    near(runs, "held_back", math.exp(-0.5) / 4)
    held = math.exp(-0.5) / 4 * 0.1 / 4  # a reply is half of the writes, and one site of two is a third one
    near(runs, "buffering_mean", held)


def test_a_vector_grows_with_sites_and_lists_do_with_what_users_read() -> None:
    for sites in (3, 8):
        assert run(sites=sites, dependency="vector", duration=5).mean("dependency_bytes") == 8 * sites
    few, many = (run(reads=reads, arrival_rate=300).mean("dependency_bytes") for reads in (0, 20))
    assert many > few + 8
    assert run(mode="eventual").mean("dependency_bytes") == 0


def test_sites_that_do_not_store_a_key_get_no_values() -> None:
    big = {"write_size": 10_000, "reads": 0, "sites": 5, "replies": 0}
    whole, part = (run(**big, partial_factor=factor) for factor in (1, 0.4))
    assert part.mean("bytes") == pytest.approx(0.4 * whole.mean("bytes"), rel=0.05)
    read = run(partial_factor=0.4, sites=5)
    assert read.mean("read_latency_mean") > 0.05 and read.mean("write_latency_mean") == 0


def test_a_partition_between_sites_stops_nobody() -> None:
    cut = dl.faults(dl.fault("isolate", node=0, at="5s", lasts="10s"))
    for mode in ("eventual", "causal"):
        runs = run(faults=cut, mode=mode, heal_time=8)
        assert runs.mean("success_ratio") == 1 and runs.mean("latency_max") == 0
        assert runs.mean("visibility_max") > 9 and not runs.array["violations"].any()


# --- Every schedule of a small store


def test_a_search_finds_the_dropped_dependency() -> None:
    found = dl.search_schedules(MODEL, bug="dependency_dropped_on_read")
    assert found.script.endswith("BROKEN: causal_order")


@pytest.mark.parametrize("dependency", ["full", "vector"])
@pytest.mark.parametrize("faults", [{}, {"timeouts": 1}, {"crashes": 1, "operations": 2}])
def test_no_schedule_breaks_the_order_without_it(dependency: str, faults: dict[str, int]) -> None:
    found = dl.search_schedules(MODEL, strategy="breadth_first", dependency=dependency, scope=faults)
    assert found.verdict.startswith("Nothing found: No invariant")


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"keys": 2, "replies": 3}, "needs more than keys = 2"),
        ({"arrival_rate": 1e6, "duration": 100}, "a run holds at most"),
        ({"crash_rate": 1, "crash_disk": "lost"}, "must not lose their disks"),
    ],
)
def test_what_cannot_be_is_refused(params: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **params)


def test_busy_users_are_counted() -> None:
    """Readers wait for what a page depends on, so 16 users cannot take part in 100 conversations a second."""
    few, many = (run(sites=8, clients=clients, reps=2) for clients in (16, 1000))
    assert few.mean("turned_away") > 1000 and many.mean("turned_away") == 0


def test_a_history_too_long_to_check_says_what_helps() -> None:
    with pytest.raises(dl.BudgetError, match="check_history = false saves its check"):
        run(arrival_rate=500, reps=1, budget={"memory": "22MiB"})


@pytest.mark.parametrize("dependency", ["full", "vector", "own"])
@pytest.mark.parametrize(
    "trouble",
    [
        {"next_writer": "traveller", "loss": 0.1, "retry_timeout": 3},
        {"next_writer": "traveller", "partition_rate": 0.3, "partition": "3s"},
        {"next_writer": "author", "pause_rate": 0.2, "pause": "3s"},
        {"next_writer": "traveller", "crash_rate": 0.2, "op_timeout": 0.2, "replies": 3},
    ],
)
def test_an_author_does_not_answer_a_write_that_timed_out(dependency, trouble):
    """It may take effect later, but its author has no number by which a reply could depend on it."""
    found = dl.sweep(MODEL, dependency=dependency, arrival_rate=13, duration=10, reps=4, seed=1, **trouble)
    assert found.array["success_ratio"].min() < 1 and not found.array["violations"].any()


def test_an_explicit_dependency_on_a_reused_key_ends_the_chain():
    reused = {"dependency": "explicit", "keys": 10, "replies": 5, "arrival_rate": 15, "duration": 6}
    found = dl.sweep(MODEL, next_writer="author", **reused, reps=20, seed=1).array
    assert found["overtaken"].max() > 0 and not found["violations"].any()


# --- The series


@pytest.mark.parametrize("mode", ["eventual", "transactions"])
def test_the_series_adds_up_to_the_metrics(mode: str) -> None:
    window = {"duration": 5, "warmup": 0, "heal_time": 0}
    one = dl.run(MODEL, mode=mode, **window, check_history=False, keep="series", seed=1)
    series = one.tables["series"]
    assert len(series) == 10
    assert series["throughput"]["num"].sum() / 5 == pytest.approx(one.throughput, rel=2e-3)
    assert series["overtaken"]["num"].sum() / series["overtaken"]["den"].sum() == one.overtaken
    assert series["visibility"]["sum"].sum() / series["visibility"]["count"].sum() == pytest.approx(
        one.visibility_mean * 1e9
    )
    assert (series["writes_held"].max() > 0) == (mode != "eventual")


def test_the_series_shows_a_crash_and_the_backlog_behind_a_cut_link() -> None:
    plan = "kind=crash, node=2, time=0.5s, duration=1s; kind=partial, node=0, peer=2, time=5.5s, duration=2s"
    one = dl.run(MODEL, faults=plan, duration=8, heal_time=6, interval=1, keep="series", seed=1)
    series = one.tables["series"]
    assert list(series["nodes_up"]) == [2] + [3] * 13
    assert series["writes_held"][6] > series["writes_held"][4] + 10
    assert series["writes_held"][-1] == 0

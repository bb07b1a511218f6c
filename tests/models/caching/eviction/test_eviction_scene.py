"""The scene of one cache against the run's stream of requests, and its order against the victims."""

import pytest

import distlab as dl
from staging import Staged, example, variations

NAME, CACHE = "caching.eviction", 1
POLICIES = ["lru", "fifo", "clock", "lfu", "sieve", "s3_fifo", "random", "sampled_lru", "min", "popular"]
POLICIES += ["sampled_lfu"]


def cached(staged, time):
    return staged.held("keys", CACHE, time) | staged.held("small", CACHE, time)


def test_a_request_hits_if_and_only_if_its_key_is_shown():
    compared = 0
    for staged in variations(NAME, 6, fixed={"ttl": None, "request_count": 80}):
        stream = staged.run(keep=["stream"]).tables["stream"]
        for request in (row for row in staged.items if row.place == "requests" and row.time > 0):
            row = stream[request.key]
            assert (request.kind == "hit") == row["hit"], staged
            assert (row["key"] in cached(staged, request.time * (1 - 1e-9))) == row["hit"], staged
            compared += 1
    assert compared > 300


def next_victim(policy, entries):
    """The key that a policy evicts, from nothing but the order and the marks that are shown."""
    ordered = sorted(entries, key=lambda entry: entry.rank)
    return next((e for e in ordered if not e.marks), ordered[0]) if policy == "clock" else ordered[0]


@pytest.mark.parametrize("policy", POLICIES)
def test_the_order_and_the_marks_are_the_policys(policy):
    params = example(NAME) | {"policy": policy, "keys": 30, "capacity": 10, "request_count": 150}
    staged = Staged(NAME, 3, params)
    victims = [row for row in staged.items if row.kind == "victim"]
    assert len(victims) == staged.run().evictions and len(cached(staged, staged.end)) == 10
    for victim in victims if policy in ("lru", "fifo", "clock", "lfu", "min") else []:
        before = list(cached(staged, victim.time - 1e-6).values())
        gone = next(entry for entry in before if (entry.scan, entry.of) == (victim.scan, victim.of))
        assert gone.rank == next_victim(policy, before).rank
    for victim in victims if policy == "sieve" else []:
        before = cached(staged, victim.time - 1e-6).values()
        gone = next(entry for entry in before if (entry.scan, entry.of) == (victim.scan, victim.of))
        assert gone.marks == 0 or not any(e.marks for e in cached(staged, victim.time).values())


def test_the_hand_of_sieve_leads_to_the_next_victim():
    staged = Staged(NAME, 3, example(NAME) | {"policy": "sieve", "keys": 30, "request_count": 150})
    victims = [row for row in staged.items if row.kind == "victim"]
    assert len(victims) > 30
    for victim in victims:
        keys = sorted(cached(staged, victim.time - 1e-6).values(), key=lambda entry: entry.rank)
        (hand,) = (k for k, entry in enumerate(keys) if entry.hand)
        found = next((entry for entry in keys[hand:] + keys[:hand] if not entry.marks), keys[hand])
        assert (found.scan, found.of) == (victim.scan, victim.of)


def test_a_key_goes_straight_to_the_main_queue_if_and_only_if_it_is_a_ghost():
    changes = {"policy": "s3_fifo", "keys": 20, "capacity": 9, "request_count": 400}
    staged = Staged(NAME, 3, example(NAME) | changes)
    returns, full = 0, min(row.time for row in staged.items if row.kind == "victim")
    for miss in (row for row in staged.items if row.kind == "miss" and row.time > full):
        ghosts, main = staged.held("ghosts", CACHE, miss.time - 1e-6), staged.held("keys", CACHE, miss.time)
        was, now = (
            (miss.scan, miss.of) in {(r.scan, r.of) for r in rows.values()} for rows in (ghosts, main)
        )
        assert was == now
        returns += was
    assert returns > 3


@pytest.mark.parametrize(("changes", "blamed"), [({}, True), ({"capacity": 1}, False)])
def test_the_scan_is_blamed_only_for_a_key_that_it_has_evicted(changes, blamed):
    captions = [moment.caption for moment in Staged(NAME, 1, example(NAME) | changes).moments("after")]
    assert any("The scan had evicted it" in caption for caption in captions) == blamed


def test_users_ask_the_origin_themselves_while_the_cache_is_down():
    staged = Staged(NAME, 1, example(NAME) | {"faults": "kind=crash, node=0, at=5s, lasts=5s"})
    ways = {(m.source, m.target, m.fate) for m in staged.messages if 5 <= m.time < 10}
    assert ways == {(0, CACHE, "discarded"), (0, 2, "arrived")}


def test_a_long_run_opens_at_its_first_scan() -> None:
    scene = dl.run(NAME, scan_fraction=0.2, request_count=50_000).show()
    (scan,) = [moment for moment in scene.moments if moment.name == "scan"]
    assert scan.time == pytest.approx(8)  # 8,000 requests come before the 2,000 of a scan

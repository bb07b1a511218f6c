"""The scene of a cache tier against the run's trace and metrics."""

import re
from collections import Counter

import distlab as dl
from staging import Staged, example, variations

NAME = "caching.tier"
SLOW = example(NAME) | {"keys": 3, "zipf": 1.5, "read_rate": 1.6, "write_rate": 0.08, "ttl": 12}
del SLOW["initial_cache"]


def test_an_entry_is_drawn_as_stale_while_the_origin_has_a_newer_version():
    seen = Counter()
    for staged in variations(NAME, 6, fixed={"keys": 3, "read_rate": 1.6, "write_rate": 0.6}):
        for entry in [row for row in staged.items if row.kind == "entry" and row.time < row.end][:60]:
            for time in (entry.time, min(entry.end, staged.end) - 1e-9):
                row = staged.held("rows", 0, max(time, entry.time)).get(entry.of)
                assert entry.old == (entry.version < (row.version if row else 0)), staged
            seen[getattr(entry, "is")] += 1
    assert min(seen["fresh"], seen["stale"], seen["expired"]) > 3


def test_hits_stale_sets_and_stale_reads_are_those_of_the_metrics():
    seen = Counter()
    for staged in variations(NAME, 8, fixed={"keys": 3, "read_rate": 1.6, "write_rate": 0.6, "warmup": 0}):
        if not staged.whole:
            continue
        run, events = staged.run(), Counter(event.kind for event in staged.events)
        assert events["stale set"] == run.stale_sets and events["refused set"] == run.refused_fills, staged
        assert (events["stale read"] > 0) == (run.stale_fraction > 0), staged
        for hit in [e for e in staged.events if e.kind == "hit"][:20]:
            held = staged.held("entries", hit.actor, hit.time).values()
            assert (hit.of, hit.version) in {(entry.of, entry.version) for entry in held}, staged
        seen += events
    assert min(seen["hit"], seen["stale set"], seen["stale read"]) > 3


def test_the_trace_keeps_a_window_and_the_starts():
    whole = dl.run(NAME, keep="trace", **SLOW).tables["trace"]
    part = dl.run(NAME, trace=(5, 9), **SLOW).tables["trace"]
    inside = (whole["time"] >= 5) & (whole["time"] <= 9)
    assert inside.sum() > 10 and len(part) < len(whole)
    assert part.tolist() == whole[inside | (whole["type"] == whole["type"][0])].tolist()


def test_an_entry_is_said_to_expire_only_when_it_does():
    compared = 0
    for seed in range(6):
        staged = Staged(NAME, seed, SLOW | {"invalidate": "none", "write_rate": 1, "ttl": 4})
        for moment in staged.moments("ends"):
            before = staged.held("entries", 1, moment.time - 1e-9)
            (key,) = (k for k, row in staged.held("entries", 1, moment.time).items() if row != before.get(k))
            assert getattr(before[key], "is") == "stale", staged
            compared += 1
    assert compared > 2


def test_a_violated_invariant_is_told():
    moments = Staged(NAME, 279, SLOW | {"bug": "set_after_delete_race", "lease": 5}).scene.moments
    assert [moment.name for moment in moments if "no_stale_set" in moment.caption] == ["stale set"]


def test_the_delete_is_seen_beside_the_cache_when_its_caption_is_shown():
    svg = Staged(NAME, 279, SLOW).scene.still("race").svg
    (token,) = re.findall(r'"violet"><path class="trail"[^>]*><circle [^>]*cx="(.*?)".*? r="(.*?)"', svg)
    cache = float(re.findall(r'<rect class="box" x="(.*?)"', svg)[1])
    assert cache - 5 < sum(map(float, token)) <= cache


def test_a_crashed_cache_answers_only_with_errors():
    staged = Staged(NAME, 279, SLOW | {"faults": "kind=crash, node=1, at=8.14s, lasts=6s"})
    assert {m.kind for m in staged.messages if m.source == 1 and 8.14 < m.time < 14.14} == {"error"}


def test_replies_that_confirm_a_value_are_those_of_the_metric():
    web = {"pattern": "read_through", "revalidation": 0, "invalidate": "none", "write_rate": 0.3, "ttl": 3}
    for seed in range(4):
        staged = Staged(NAME, seed, SLOW | web | {"delay": 1e-6, "recompute": 1e-6})
        replies = [m for m in staged.messages if m.kind == "value" and m.source == 0]
        share = sum(m.unchanged for m in replies) / len(replies)
        assert 0 < share < 1 and abs(share - staged.run().not_modified) < 1e-9, staged


def test_the_age_of_a_hit_is_the_time_since_its_entry_was_stored():
    web = {"pattern": "read_through", "write_rate": 0, "initial_cache": "cold", "coalesce": True}
    staged = Staged(NAME, 1, SLOW | web)
    stored = [row for row in staged.items if row.kind == "entry" and getattr(row, "is") == "fresh"]
    replies = [m for m in staged.messages if m.kind == "value" and m.source == 1]
    for reply in replies:
        since = max(row.time for row in stored if row.of == reply.of and row.time <= reply.time)
        assert reply.age == int(reply.time - since), staged
    assert max(reply.age for reply in replies) > 5


def test_a_reply_about_an_absent_key_has_no_age():
    web = {"pattern": "read_through", "write_rate": 0, "initial_cache": "cold", "absent_share": 0.5}
    staged = Staged(NAME, 1, SLOW | web)
    cached = {row.of for row in staged.items if row.kind == "entry"}
    assert {m.age for m in staged.messages if m.kind == "value" and m.of not in cached} == {-1}


def test_a_fill_is_refused_if_its_lease_is_no_longer_drawn():
    one = SLOW | {"keys": 1, "zipf": 0, "read_rate": 0.2, "write_rate": 0.3, "duration": 200}
    staged, seen = Staged(NAME, 1, one | {"lease": 100}), Counter()
    refused = {event.time for event in staged.events if event.kind == "refused set"}
    granted = [row for row in staged.items if row.kind == "lease"]
    fills = [m for m in staged.messages if m.kind == "set" and m.end < staged.end]
    for lease, fill in zip(granted, fills, strict=False):
        assert (lease.end < fill.end) == (fill.end in refused), staged
        seen[fill.end in refused] += 1
    assert min(seen[True], seen[False]) > 3


def test_a_lease_is_drawn_until_it_ends():
    staged = Staged(NAME, 1, SLOW | {"lease": 0.5, "write_rate": 0, "initial_cache": "cold"})
    stays = [row.end - row.time for row in staged.items if row.kind == "lease" and row.end < staged.end]
    assert len(stays) > 3 and all(abs(stay - 0.5) < 1e-6 for stay in stays), staged


def test_a_version_check_refuses_what_is_older_than_a_drawn_marker_or_entry():
    staged = Staged(NAME, 1, SLOW | {"version_check": True, "write_rate": 1})
    refusals = [event for event in staged.events if event.kind == "refused set"]
    for event in refusals:
        known = [row for at in ("markers", "entries") for row in staged.held(at, 1, event.time).values()]
        assert [row.version > event.version for row in known if row.of == event.of] == [True], staged
    assert len(refusals) > 3


def test_a_read_waits_only_for_a_key_that_is_drawn_as_locked():
    staged = Staged(NAME, 1, SLOW | {"coalesce": True, "initial_cache": "cold", "write_rate": 0})
    waits = [row for row in staged.items if row.place == "waiters"]
    assert len(waits) > 3
    assert all(staged.held("locks", 1, row.time)[row.of].end == row.end for row in waits), staged


def test_a_stampede_is_drawn_as_one_query_and_a_crowd_of_duplicates():
    params = example(NAME) | {"write_rate": 0, "duration": 12}
    staged = Staged(NAME, 1, params)
    queries = [row for row in staged.items if row.place == "work"]
    assert [row.duplicate for row in queries] == [0] + [1] * (round(staged.run().herd_size) - 1)
    worst = max((row.time for row in queries), key=lambda time: len(staged.held("work", 0, time)))
    dots = [item for item in staged.drawn(worst)["items"] if item["place"] == "work"]
    assert len(dots) == staged.run().peak_recomputes > 40
    assert not Staged(NAME, 1, params | {"coalesce": True}).moments("stampede")

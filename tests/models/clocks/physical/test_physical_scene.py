"""The scene of physical clocks against the run's tables of clocks, synchronisations and writes."""

import math

import pytest

from staging import Staged, example, variations

NAME = "clocks.physical"
FIXED = {"duration": 4, "warmup": 0, "sample_interval": 0.1, "write_gap": "exponential(200ms)"}


def until_the_end(rows):
    return sorted((round(time * 1e9), *rest) for time, *rest in rows if time <= FIXED["duration"])


def test_the_axis_and_the_writes_are_those_of_the_tables():
    readings = writes = 0
    for staged in variations(NAME, 6, fixed=FIXED):
        tables = staged.run(keep=["clocks", "syncs", "writes"]).tables
        for row in tables["clocks"][::7]:
            held = {
                item.kind: item for item in staged.held("clock", row["node"], row["time"] + 1e-10).values()
            }
            assert held["reading"].at == pytest.approx(row["offset"], rel=1e-3), staged
            if math.isfinite(row["error_bound"]):
                assert held["interval"].upto == pytest.approx(row["offset"] + row["error_bound"], rel=1e-3), (
                    staged
                )
            readings += 1
        syncs = [(e.time, e.actor) for e in staged.events if e.kind == "synchronises"]
        assert until_the_end(syncs) == until_the_end(tables["syncs"][["time", "node"]].tolist()), staged
        ended = [(e.time, e.actor, e.kind == "loses") for e in staged.events if e.kind in ("stores", "loses")]
        rows = tables["writes"][["end", "node", "lost"]].tolist()
        assert until_the_end(ended) == until_the_end(rows), staged
        writes += len(ended)
    assert readings > 50 and writes > 30


def test_a_commit_wait_ends_when_the_interval_is_past_the_timestamp():
    staged = Staged(NAME, 1, example(NAME) | {"commit_wait": True})
    writes = [w for w in staged.run(keep=["writes"]).tables["writes"] if w["end"] < 3.9]
    for write in writes:
        interval = staged.held("clock", write["node"], write["end"])[0]
        assert write["end"] + interval.at > write["timestamp"] - 0.002  # the drift within one sample
    assert len(writes) >= 4 and not staged.moments("lost")


@pytest.mark.parametrize("wait_factor", [1, 2])
def test_a_timestamp_stays_on_the_axis_until_its_wait_has_ended_and_it_is_in_the_past(wait_factor):
    ahead = {"nodes": 1, "sync": "gps", "clock_error": 0.2, "skew": 0.2, "clock_spread": "worst", "drift": 0}
    once = {"commit_wait": True, "wait_factor": wait_factor, "write_gap": "2s", "sample_interval": 0.01}
    staged = Staged(NAME, 1, FIXED | ahead | once)
    write = staged.run(keep=["writes"]).tables["writes"][0]

    def shown(time):
        return [item.at for item in staged.held("clock", 0, time).values() if item.kind == "timestamp"]

    assert shown(write["end"] + 1e-6) == pytest.approx([0.4 - 0.2 * wait_factor], abs=1e-3)
    assert len(shown(write["timestamp"] - 0.02)) == 1 and not shown(write["timestamp"] + 0.02)


@pytest.mark.parametrize("more", [{"loss": 0.3}, {"faults": "kind=isolate, node=1, at=0s"}])
def test_a_lost_exchange_has_no_messages_because_the_model_does_not_know_which_was_lost(more):
    staged = Staged(NAME, 1, example(NAME) | {"sync_interval": 0.5} | more)
    replies = [(m.end, m.target) for m in staged.messages if m.kind == "reply"]
    assert {m.fate for m in staged.messages} == {"arrived"} and len(staged.messages) == 2 * len(replies)
    assert until_the_end(replies) == until_the_end((row.time, row.node) for row in staged.table("syncs"))
    assert staged.moments("unanswered")


def test_the_four_timestamps_give_the_correction_and_the_round_trip():
    staged = Staged(NAME, 1, example(NAME) | {"sync": "ntp", "service": "20ms", "sync_interval": 1})
    syncs = [row for row in staged.table("syncs") if row.time < 4]
    for row in syncs:
        held = staged.held("exchange", row.node, row.time + 1e-9)
        t1, t2, t3, t4 = (float(held[key].reads.removesuffix(" ms")) / 1000 for key in (1, 2, 3, 4))
        assert (t2 - t1 + t3 - t4) / 2 == pytest.approx(row.correction, abs=1e-4)  # each is rounded to 0.1 ms
        assert (t4 - t1) - (t3 - t2) == pytest.approx(row.round_trip, abs=2e-4)
    assert len(syncs) >= 9


def test_the_stored_price_is_that_of_the_write_with_the_highest_timestamp():
    staged = Staged(NAME, 1, example(NAME))
    writes = staged.run(keep=["writes"]).tables["writes"]
    for moment in staged.moments("lost"):
        stamps = writes["timestamp"][writes["end"] <= moment.time + 1e-9]
        newest, kept = f"${10 + len(stamps)}", f"${11 + stamps.argmax()}"
        assert f"to {newest}," in moment.caption and f"older {kept} " in moment.caption
        assert f">price = {kept}," in staged.scene.still(moment).svg
    assert staged.moments("lost")

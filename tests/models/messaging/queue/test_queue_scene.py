"""The scene of a broker against the run's table of attempts and its final audit."""

import re
from collections import Counter

import pytest

from staging import Staged, example, variations

NAME = "messaging.queue"


@pytest.mark.parametrize("mode", ["queue", "pubsub", "rpc"])
def test_work_and_queues_agree_with_the_attempts_and_the_audit(mode):
    compared = 0
    for staged in (s for s in variations(NAME, 5, fixed={"mode": mode}) if s.whole):
        run = staged.run(keep=["attempts"])
        for row in run.tables["attempts"][:40]:
            if row["end"] > row["start"] + 1e-6:
                (item,) = staged.held("work", row["consumer"], (row["start"] + row["end"]) / 2).values()
                assert (item.message, item.deliveries) == (row["message"], row["delivery"]), staged
                compared += 1
        left = Counter(row.kind for row in staged.items if row.end > staged.end)
        assert left["ready"] + left["blocked"] == run.waiting, staged
        assert (left["hidden"], left["dead"]) == (run.in_flight, run.dead_letters), staged
        repeated = sum(row.kind == "finishes" and row.times > 1 for row in staged.events)
        assert repeated == run.duplicates or staged.params.get("warmup"), staged
    assert compared > 15


def test_a_lock_expires_when_the_table_says_so_and_the_message_is_then_done_twice():
    staged = Staged(NAME, 6, example(NAME))
    (expires,), (twice,) = staged.moments("expires"), staged.moments("twice")
    lock = next(row for row in staged.items if row.kind == "hidden" and row.end == expires.time)
    assert lock.until == pytest.approx(expires.time, abs=1e-3)
    rows = staged.run(keep=["attempts"]).tables["attempts"]
    assert rows["end"][rows["message"] == lock.message].tolist()[1:] == [pytest.approx(twice.time)]
    assert [i["key"] for i in staged.drawn(twice.time)["items"] if i["text"] == "2×"] == [lock.message]


def test_a_renewal_is_told_when_the_lock_would_have_expired():
    (expires,) = Staged(NAME, 6, example(NAME)).moments("expires")
    renewed = Staged(NAME, 6, example(NAME) | {"lock_renewal": 10})
    (renews,) = renewed.moments("renews")
    assert expires.time <= renews.time <= expires.time + example(NAME)["visibility_timeout"] / 2
    assert not renewed.moments("expires") and renewed.run().duplicates == 0


def test_messages_that_are_drawn_as_delivered_again_are_the_later_attempts():
    staged = Staged(NAME, 6, example(NAME))
    again = [row.message for row in staged.messages if row.kind == "deliver" and hasattr(row, "again")]
    assert again == [row.message for row in staged.table("attempts") if row.delivery > 1] != []
    assert again == [row.message for row in staged.events if row.kind == "redelivers"]


def test_other_subscriptions_and_direct_calls_are_not_said_to_hide_a_message():
    fanned = Staged(NAME, 6, example(NAME) | {"mode": "pubsub"})
    assert sum(row.message == 1 for row in fanned.table("attempts")) > 1
    assert "of its queue" in fanned.moments("hidden")[0].caption
    direct = Staged(NAME, 6, example(NAME) | {"mode": "rpc"})
    for moment in direct.scene.moments:
        assert not re.search("message|hidden|lock|dead letter", moment.caption, re.IGNORECASE)


@pytest.mark.parametrize(
    "harm",
    [
        {"ack": "before", "loss": 0.3},
        {"ack": "before", "crash_rate": 0.5, "restart": 0.2},
        {"durable": False, "broker_crash_at": 2},
        {"poison": 0.3, "dead_letter": False, "max_deliveries": 2},
    ],
)
def test_messages_that_are_drawn_without_effect_are_the_lost_ones(harm):
    load = {"arrival_rate": 8, "consumers": 2, "service": "400ms", "duration": 3, "poison": 0}
    staged = Staged(NAME, 1, load | harm)
    gone = [row for row in staged.items if row.kind == "no effect"]
    assert len(gone) == staged.run().lost > 0
    assert all(row.end > staged.end for row in gone)


@pytest.mark.parametrize(
    "harm",
    [
        {"mode": "rpc", "error_probability": 0.6},
        {"ack": "before", "loss": 0.5, "confirm_loss": 0.5, "timeout": 0.2},
        {"retention": 0.5, "confirm_loss": 0.5, "timeout": 0.2},
    ],
)
def test_a_message_is_not_drawn_as_gone_while_a_retry_or_another_copy_is_left(harm):
    load = {"arrival_rate": 8, "consumers": 2, "service": "400ms", "duration": 3, "poison": 0}
    staged = Staged(NAME, 1, load | harm)
    gone = [row for row in staged.items if row.kind == "no effect"]
    run = staged.run()
    assert all(row.end > staged.end for row in gone)
    assert len(gone) == round(run.never * run.sent) > 0

"""messaging.queue against closed forms, every crash point, and the rules of SQS, Service Bus and RabbitMQ."""

import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl
from exact_rows import exact_rows

BROKER = dl.preset("poison_messages")
ONE = {"arrival_rate": 0, "initial_messages": 1, "producers": 1, "consumers": 1, "service": "1s"}
STEADY = {"prefetch": 1, "warmup": 20, "duration": 200}
ACCOUNTS = "acknowledged dead_letters redriven waiting delayed in_flight expired dropped"
DAY = 86_400


def sweep(base: dict[str, Any] | None = None, /, **params: Any) -> Any:
    return dl.sweep(BROKER, **{"reps": 16, "seed": 1, "poison": 0} | (base or {}) | params)


def run(base: dict[str, Any] | None = None, /, **params: Any) -> Any:
    return dl.run(BROKER, **{"seed": 1, "poison": 0} | (base or {}) | params)


def attempts(base: dict[str, Any] | None = None, /, **params: Any) -> Any:
    return run(base, keep="attempts", **params).tables["attempts"]


def every_crash(**params: Any) -> Any:
    scope: dict[str, Any] = ONE | {"consumers": 2, "poison": 0, "crash_probability": 0.1, "duration": 300}
    return dl.enumerate(BROKER, **scope | params)


def agrees(made: Any, column: str, want: float) -> None:
    """Within four standard errors, which are small enough to mean something."""
    stats = made.stats(column)
    assert abs(float(stats["mean"]) - want) <= 4 * float(stats["se"]) + 1e-9, (column, stats, want)
    assert float(stats["se"]) <= 0.06 * want


@pytest.mark.parametrize(
    "params",
    [
        {"dispatch": "pull"},
        {"dispatch": "push"},
        {"mode": "rpc", "max_attempts": 1},
        {"mode": "pubsub", "subscriptions": 2, "match_share": 0.5, "arrival_rate": 140},
    ],
)
def test_competing_consumers_are_an_mmc_queue(params: dict[str, Any]) -> None:
    all_busy = 7**10 / math.factorial(10) / 0.3
    wait = all_busy / (all_busy + sum(7**k / math.factorial(k) for k in range(10))) / 30
    made = sweep(STEADY | params)
    agrees(made, "wait_mean", wait)
    agrees(made, "utilisation", 0.7)
    agrees(made, "queue_length", params.get("arrival_rate", 70) * wait)
    assert run(STEADY | params).theory["wait_mean"] == pytest.approx(wait)


def test_each_session_is_an_mm1_queue_in_order() -> None:
    agrees(sweep(STEADY, sessions=10), "wait_mean", 0.7 / 3)
    assert run(sessions=100, error_probability=0.1, crash_rate=0.1).inversions == 0
    assert run(sessions=100, bug="session_not_locked").inversions > 0


def test_priorities_follow_cobham() -> None:
    made = sweep(STEADY, consumers=1, service="exponential(10ms)", urgent_share=0.3)
    agrees(made, "urgent_wait_mean", 0.007 / (1 - 0.21))
    agrees(made, "wait_mean", 0.007 / (1 - 0.7))


def test_a_full_queue_refuses_like_erlang_b() -> None:
    made = sweep(STEADY, consumers=2, queue=2, arrival_rate=20, max_attempts=1)
    agrees(made, "success_ratio", 1 - 2 / 5)
    assert made.mean("lost") == 0


def test_slow_attempts_and_lost_acknowledgements_make_duplicates() -> None:
    params = {"prefetch": 1, "visibility_timeout": 0.3, "ack_loss": 0.05}
    want = 1 - 0.95 * (1 - math.exp(-3))
    agrees(sweep(params), "duplicated", want)
    assert run(params).theory["duplicated"] == pytest.approx(want)


def test_the_lock_runs_for_the_whole_batch() -> None:
    batches = ONE | {"consumers": 100, "initial_messages": 1000, "service": "exponential(2s)"}
    ends = np.random.default_rng(1).exponential(2, (200_000, 10)).cumsum(axis=1)
    for timeout, share in [(30, 0.0137), (18.4, 0.166)]:
        want = run(batches, visibility_timeout=timeout).theory["duplicated"]
        assert want == pytest.approx(share, rel=0.01)
        assert want == pytest.approx((ends > timeout).mean(), rel=0.04)
        agrees(sweep(batches, visibility_timeout=timeout, reps=100), "duplicated", want)


def test_prefetched_messages_expire_in_the_buffer() -> None:
    made = attempts(ONE, initial_messages=100, prefetch=100, visibility_timeout=60)
    assert list(made["message"]) == [*range(1, 101), *range(61, 101)]


def test_a_late_acknowledgement_deletes_nothing() -> None:
    slow = ONE | {"service": "40s", "consumers": 2}
    assert (run(slow).duplicates, run(slow).good_dead_letters) == (4, 1)
    assert (run(slow, late_ack=True).duplicates, run(slow, late_ack=True).acknowledged) == (1, 1)


def test_long_work_needs_renewal_or_a_lock_without_a_timeout() -> None:
    slow = ONE | {"service": "300s", "consumers": 2}
    assert run(slow, visibility_timeout=None).once == run(slow, lock_renewal=300).once == 1
    assert attempts(slow, lock_renewal=100)["start"][1] == pytest.approx(90 + 30)
    assert (
        run(slow, lock_renewal=400, faults="kind=pause,node=0,time=1,duration=40s", duration=99).duplicates
        == 1
    )


@pytest.mark.parametrize(
    ("params", "latency"), [({}, 31), ({"crash_visible": True}, 1.5), ({"visibility_timeout": None}, 1.5)]
)
def test_when_the_message_of_a_crashed_consumer_returns(params: dict[str, Any], latency: float) -> None:
    assert run(ONE | params, consumers=2, faults="kind=crash,node=0,time=0.5").latency_mean == pytest.approx(
        latency
    )


def test_delays_add_up() -> None:
    made = run(ONE, delay="10ms", fsync="5ms", delivery_delay=2, faults="kind=slow,node=0,time=0,amount=3")
    assert (made.response_time_mean, made.latency_mean) == pytest.approx((0.025, 5.025))
    with exact_rows():
        assert run(ONE, fsync="5ms", durable=False).response_time_mean == 0
    agrees(sweep(consumers=1, service="1us", idle_wait=1), "wait_mean", 0.5)


@pytest.mark.parametrize(("dispatch", "rate"), [("pull", 5 / 0.025), ("push", 5 / 0.021)])
def test_prefetch_hides_the_round_trip(dispatch: str, rate: float) -> None:
    made = run(ONE, initial_messages=8000, service="1ms", delay="10ms", prefetch=5, dispatch=dispatch)
    assert made.goodput == pytest.approx(rate, rel=0.002)


def test_without_a_prefetch_limit_the_first_consumer_takes_the_backlog() -> None:
    backlog = ONE | {
        "initial_messages": 3000,
        "consumers": 10,
        "dispatch": "push",
        "visibility_timeout": None,
    }
    for prefetch, first in [(None, 3000), (2000, 2000), (1, 300)]:
        made = run(backlog, prefetch=prefetch, service="1ms", keep="consumers")
        assert made.tables["consumers"]["effects"][0] == first


def test_a_returned_message_keeps_its_place_but_can_be_overtaken() -> None:
    first_fails = ONE | {
        "initial_messages": 3,
        "prefetch": 1,
        "dependency_fails_at": 0,
        "dependency_outage": 1.5,
    }
    assert list(attempts(first_fails, redelivery_delay=0)["message"]) == [1, 1, 2, 3]
    assert run(first_fails, redelivery_delay=0.5).inversions == pytest.approx(1 / 3)
    assert run(service="10ms", consumers=2, prefetch=1).inversions == 0
    assert (
        run(service="10ms", consumers=2, prefetch=1, error_probability=0.1, redelivery_delay=0).inversions > 0
    )


def test_dead_letters_are_the_poison_and_the_unlucky() -> None:
    params = {"poison": 0.05, "error_probability": 0.3, "max_deliveries": 2, "arrival_rate": 40}
    agrees(sweep(params), "dead_letter_share", 0.05 + 0.95 * 0.09)
    agrees(sweep(params), "deliveries", 0.05 * 2 + 0.95 * 1.3)
    assert run(params).theory["dead_letter_share"] == pytest.approx(0.1355)
    assert run(params, dead_letter=False).lost == run(params).dead_letters


def test_which_returns_count() -> None:
    assert run(ONE, poison=1).deliveries == run(ONE, loss=1).deliveries == 5
    assert run(ONE, poison=1, on_failure="nack").dead_letters == 0
    assert attempts(ONE, poison=1, on_failure="silent")["start"] == pytest.approx([0, 30, 60, 90, 120])


def test_seven_attempts_with_doubling_waits_outlast_a_minute() -> None:
    outage = {"dependency_outage": 60, "redelivery_growth": 2, "service": "1ms"}
    assert run(outage, max_deliveries=6).good_dead_letters > 0
    assert run(outage, max_deliveries=7).good_dead_letters == 0
    assert run(outage, max_deliveries=7, redelivery_delay_max=16).good_dead_letters > 0


def test_a_redrive_returns_each_dead_letter_once_at_its_rate() -> None:
    dead = ONE | {"initial_messages": 3, "max_deliveries": 1, "redrive_at": 20, "redrive_rate": 0.5}
    assert attempts(dead, poison=1)["start"] == pytest.approx([0, 1, 2, 20, 22, 24])
    assert run(dead, dependency_fails_at=0, dependency_outage=10, broker_crash_at=21.5).once == 1


@pytest.mark.parametrize(("sessions", "days"), [(None, 4), (1, 5)])
def test_a_dead_letter_keeps_its_age_unless_the_queue_has_sessions(sessions: Any, days: int) -> None:
    old = ONE | {"poison": 1, "delivery_delay": DAY, "dead_letter_retention": 4 * DAY, "sessions": sessions}
    assert run(old, duration=days * DAY - 60).dead_letters == 1
    assert run(old, duration=days * DAY + 60).expired == 1


def test_retention_deletes_the_backlog() -> None:
    made = run(ONE, initial_messages=10, prefetch=1, retention=3.5)
    assert (made.expired, made.lost) == (7, 6)  # the fourth is with the consumer already


def test_the_broker_recognises_a_repeated_message_within_its_window() -> None:
    unheard = ONE | {"confirm_loss": 1, "backoff": None}  # sent at 0, 5 and 10 s
    assert [run(unheard, duplicate_window=window).duplicates for window in (0, 7, 300)] == [2, 1, 0]


def test_a_broker_without_a_disk_loses_an_mm1_queue() -> None:
    crash = {"consumers": 1, "arrival_rate": 7, "prefetch": 1, "broker_crash_at": 29}
    agrees(sweep(crash, durable=False, reps=1000), "broker_loss_mean", 0.7 / 0.3)
    assert sweep(crash).mean("lost") == 0


@pytest.mark.parametrize("prefetch", [1, 4, None])
@pytest.mark.parametrize("ack", ["after", "before"])
def test_a_backlog_has_drained_when_its_prefetched_messages_are_processed(prefetch, ack) -> None:
    batch = {"initial_messages": 8, "arrival_rate": 0, "consumers": 1, "service": "constant(1s)"}
    run = dl.run("messaging.queue", **batch, prefetch=prefetch, ack=ack, seed=1)
    assert run.drain_time == pytest.approx(8)


def test_calls_fail_in_an_outage_and_a_queue_drains_after_it() -> None:
    outage = {"faults": "kind=crash,target=each,time=0,duration=30s", "duration": 150, "prefetch": 1}
    agrees(sweep(outage, mode="rpc", max_attempts=1), "success_ratio", 0.8)
    queued = sweep(outage)
    agrees(queued, "drain_time", 30 * 70 / (100 - 70))
    assert queued.mean("success_ratio") == queued.mean("once") == 1


def test_a_call_goes_on_after_its_timeout() -> None:
    made = run(ONE, mode="rpc", timeout=0.5)
    assert (made.success_ratio, made.duplicates, made.goodput, made.wasted_work) == (0, 2, 0, 1)


@pytest.mark.parametrize(
    ("params", "runs", "loses", "repeats"),
    [
        ({}, 10, "", "after_store after_delivery after_effect before_delete"),
        ({"duplicate_window": 300}, 10, "", "after_delivery after_effect before_delete"),
        ({"durable": False}, 10, "after_confirm", "after_effect"),
        ({"ack": "before"}, 8, "before_effect", "after_store"),
        ({"ack": "before", "max_attempts": 1}, 8, "before_effect", ""),
        ({"mode": "rpc"}, 4, "", "after_effect"),
    ],
)
def test_every_crash_point_of_one_message(
    params: dict[str, Any], runs: int, loses: str, repeats: str
) -> None:
    ways = every_crash(**params)
    made = [ways.replay(k) for k in range(len(ways.weights))]
    points = ways.column("crash_point")["choices"]
    assert len(made) == len({way.crash_point for way in made}) == runs
    assert {points[int(way.crash_point)] for way in made if way.lost} == set(loses.split())
    assert {points[int(way.crash_point)] for way in made if way.duplicates} == set(repeats.split())
    assert ways.expect("violations") == 0


@pytest.mark.parametrize("params", [{}, {"sessions": 1}, {"dispatch": "push", "visibility_timeout": None}])
def test_no_three_crashes_lose_one_of_two_messages(params: dict[str, Any]) -> None:
    scope = params | {"initial_messages": 2, "crashes": 3, "max_attempts": 9, "delay": "1ms", "fsync": "1ms"}
    made = every_crash(**scope)
    assert len(made.weights) > 1000
    assert made.expect("never") == made.expect("violations") == 0
    assert every_crash(**scope, bug="ack_on_receive").expect("violations") > 0


def test_the_story_of_a_lost_acknowledgement() -> None:
    made = run(ONE, ack_loss=1, max_deliveries=1, visibility_timeout=2, delay="1ms", trace=True)
    assert made.trace.text(start="1ms").splitlines() == [
        "[    1.000 ms] broker 1 < publish from 2 (message 1)",
        "[    1.000 ms] broker 1 > confirm to 2 (message 1)",
        "[    1.000 ms] broker 1 > deliver to 0 (message 1)",
        "[    2.000 ms] producer 2 < confirm from 1 (message 1)",
        "[    2.000 ms] consumer 0 < deliver from 1 (message 1)",
        "[ 1002.000 ms] consumer 0 notes effect (message 1)",
        "[ 1002.000 ms] consumer 0 > ack to 1 (message 1)",
        "[ 1002.000 ms] consumer 0 x ack to 1: loss",
        "[ 2001.000 ms] broker 1 notes lock expires (message 1)",
        "[ 2001.000 ms] broker 1 notes dead letter (message 1)",
    ]


@pytest.mark.exact_rows
def test_messages_are_conserved_under_random_settings() -> None:
    anywhere: dict[str, list[Any]] = {
        "consumers": [1, 3], "prefetch": [1, 5, None], "poison": [0, 0.1],
        "on_failure": ["reject", "nack", "silent"], "visibility_timeout": [0.1, 1], "late_ack": [False, True],
        "delay": [None, "exponential(30ms)"], "queue": [None, 9], "retention": [None, 1], "loss": [0, 0.1],
        "ack_loss": [0, 0.1], "confirm_loss": [0, 0.1], "crash_rate": [0, 1], "crash_visible": [False, True],
        "crash_probability": [0, 0.02], "restart": ["0s", "200ms"], "dead_letter": [False, True],
        "durable": [False, True], "redrive_rate": [None, 5], "dead_letter_retention": [None, 2],
        "max_deliveries": [1, 3], "urgent_share": [0, 0.5], "heal_time": [0, 600],
        "faults": [None, "kind=pause,target=each,rate=1,duration=300ms"],
    }  # fmt: skip
    brokered: dict[str, list[Any]] = {
        "mode": ["queue", "pubsub"], "sessions": [None, 4], "broker_crash_rate": [0, 1],
        "delivery_delay": [0, 0.2], "duplicate_window": [0, 9], "ack": ["after", "before"],
        "lock_renewal": [0, 1], "fsync": [None, "exponential(20ms)"], "redrive_at": [None, 3],
    }  # fmt: skip
    rng = random.Random(1)
    for seed in range(300):
        options = anywhere | rng.choice(
            [{"mode": ["rpc"]}, brokered, brokered | {"dispatch": ["push"]}, brokered | {"idle_wait": [0.3]}]
        )
        params = {name: rng.choice(values) for name, values in options.items()}
        made = run(params, arrival_rate=15, duration=5, crashes=99, seed=seed)
        assert made.violations == 0, params
        assert made.stored == sum(getattr(made, name) for name in ACCOUNTS.split()), params
        if params["heal_time"] > 0 and params["on_failure"] != "nack":
            assert made.waiting + made.delayed + made.in_flight == 0, params


@pytest.mark.parametrize(
    "failing",
    [
        {"poison": 1},
        {"error_probability": 1},
        {"poison": 1, "max_deliveries": 100_000, "on_failure": "nack"},
        {"visibility_timeout": 0.5, "late_ack": False},
    ],
)
def test_a_message_that_always_returns_is_not_followed_for_days(failing: dict) -> None:
    made = dl.run("messaging.queue", **ONE | failing | {"service": "constant(1s)"}, duration=10)
    assert made.acknowledged == 0
    # A run spins after 10 000 events without progress, and a delivery takes 3 to 10 of them.
    # The slice in which that happens is at most as long as all slices before it.
    assert 10_000 / 10 < made.deliveries < 2 * 10_000 / 3


@pytest.mark.parametrize(
    "slow",
    [
        {"error_probability": 0.9, "on_failure": "silent", "visibility_timeout": 300},
        {"initial_messages": 1000, "service": "constant(10s)"},
    ],
)
def test_polling_consumers_are_followed_until_the_last_message_has_ended(slow: dict) -> None:
    for seed in range(5):
        settings = ONE | slow | {"idle_wait": 0.1}
        made = dl.run("messaging.queue", **settings, duration=10, seed=seed)
        assert made.acknowledged == settings["initial_messages"]


@pytest.mark.may_warn("overload")
def test_tables_agree_with_the_metrics_and_change_nothing() -> None:
    params = {"crash_rate": 0.1, "heal_time": 0, "visibility_timeout": 0.3}
    kept = run(params, keep=True)
    assert kept.fingerprint == run(params).fingerprint
    assert kept.series["load"]["goodput"]["num"].sum() == pytest.approx(30 * kept.goodput)
    assert kept.tables["consumers"]["effects"].sum() == pytest.approx(30 * kept.goodput + kept.duplicates)


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"warmup": 30, "duration": 30}, "less than duration"),
        ({"mode": "pubsub", "subscriptions": 101}, "at most 1000"),
        ({"mode": "rpc", "sessions": 3}, "sessions needs a broker"),
        ({"mode": "rpc", "ack": "before"}, "ack=before needs a broker"),
        ({"mode": "rpc", "fsync": "1ms"}, "fsync needs a broker"),
        ({"mode": "rpc", "lock_renewal": 1}, "lock_renewal needs a broker"),
        ({"mode": "rpc", "redrive_at": 1}, "redrive_at needs a broker"),
        ({"dispatch": "push", "idle_wait": 1}, "needs dispatch=pull"),
        ({"faults": "kind=crash,node=10,time=1"}, "node"),
        ({"faults": "kind=isolate,node=1,time=1"}, "isolate"),
    ],
)
def test_bad_input(params: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        run(params)


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"mode": "queue", "match_share": 0.5}, "only if mode is pubsub"),
        ({"redrive_rate": 5}, "redrive_at is set"),
        ({"redrive_at": 5, "dead_letter": False}, "dead_letter is True"),
    ],
)
def test_settings_without_effect_are_refused(params: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        run(ONE | params)


def test_locks_that_never_expire_leave_messages_in_flight() -> None:
    """The consumer holds all ten messages, and the broker gets none of its acknowledgements."""
    result = run(ONE | {"initial_messages": 10, "prefetch": 10, "visibility_timeout": None, "ack_loss": 1})
    assert (result["once"], result["acknowledged"], result["in_flight"]) == (1, 0, 10)


def test_a_long_backlog_is_worked_off() -> None:
    assert run(ONE | {"initial_messages": 1000})["latency_max"] == pytest.approx(1000, abs=5)


def test_no_closed_form_without_messages() -> None:
    assert "duplicated" not in run(arrival_rate=0, prefetch=1).theory


@pytest.mark.parametrize(("renewal", "duplicates"), [(0, 1), (10, 0)])
def test_a_lock_is_overdue_whether_it_expires_or_is_renewed(renewal: float, duplicates: int) -> None:
    stuck = {"arrival_rate": 5, "service": "10ms", "prefetch": 1, "stuck_time": 3, "visibility_timeout": 1}
    found = run(stuck, lock_renewal=renewal)
    assert (found.overdue_locks, found.duplicates) == (1, duplicates)


@pytest.mark.may_warn("overload")
def test_without_locks_their_renewal_changes_nothing():
    setting = {"ack": "before", "duration": 3, "consumers": 1, "service": "exponential(100ms)"}
    with pytest.raises(ValueError, match="lock_renewal"):
        dl.run("messaging.queue", lock_renewal=5, **setting)
    with exact_rows():
        renewed = dl.run("messaging.queue", lock_renewal=5, visibility_timeout=0.02, **setting)
    assert renewed.fingerprint == dl.run("messaging.queue", **setting).fingerprint

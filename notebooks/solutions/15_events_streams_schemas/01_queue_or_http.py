"""The conclusions of L15.01. The tests run them with the notebook's variables."""

from distlab.lesson.graders import call_or_broker

three, six = replays.mean("drain_time") / 60


def by_minute(run):
    return run.table("load")["goodput"][:60].reshape(20, 3).mean(axis=1)


def claim_backlog():
    """No checkout fails, but customers get late tickets for another # minutes after the repair.

    Only spare capacity shortens the backlog, so the delay can last much longer than the outage.

    Workers that are 90 % busy need nine minutes for each minute of outage.
    """
    assert (replays.mean("success_ratio") == 1).all() and 9 < three < 11 and 3.6 < three / six < 4.4
    brief = dict(faults="kind=crash, target=each, time=10s, duration=60s", arrival_rate=27)
    busy = dl.sweep(QUEUE, **outage | brief, consumers=3, prefetch=1, reps=8, seed=2)
    assert 8 < busy.mean("drain_time") / 60 < 10


def claim_retention():
    """A queue turns an outage of the consumer into delay, as long as it keeps the messages."""
    assert queued.success_ratio == 1 == queued.once
    assert expiring.success_ratio == 1 and expiring.expired == 2


def claim_calls():
    """Without retries, the service recovers at once, and the failed orders stay failed."""
    goodput = by_minute(once)
    assert called.success_ratio == 0.5 and not goodput[2:6].any() and (goodput[6:] > 18).all()


def claim_retries():
    """without a limit at the service, they can keep it overloaded long after the repair"""
    for storm in retrying, dl.run(QUEUE, **http | dict(seed=2), **retries):
        assert by_minute(storm)[8:].max() < 1
    assert limited.success_ratio > once.success_ratio > retrying.success_ratio


def claim_few_retries():
    """Three attempts would cause no storm here, but they are used up within seconds"""
    for seed in range(3):
        few = dl.run(QUEUE, **http | dict(seed=seed), **retries | dict(max_attempts=3))
        assert (by_minute(few)[6:] > 17).all() and few.success_ratio < 0.77


def claim_jobs():
    """A queue suits independent jobs of uneven length, and a log suits records that must be read again."""
    for seed in range(2, 5):
        for check, right in (call_or_broker.check_invoice, "queue"), (call_or_broker.check_report, "log"):
            for way in "call", "queue", "log":
                assert all(goal.ok for goal in check(way, seed)[0]) == (way == right)


def check_time_to_catch_up():
    check("time to catch up", [6000 / (30 - 20), 6000 / (60 - 20)], replays, column="drain_time")


def check_no_ticket_is_lost():
    check("tickets lost", 0, replays, column="lost")


def numbers():
    says("late tickets for another # minutes", three)
    says("workers catch up in # minutes", six)
    says("rejects the rest, # % of all", 100 * limited.success_ratio)
    says("against # % without retries", 100 * once.success_ratio)


def edit_1():
    expiring = edited("consumers=3, retention=[10, 25, 60]").mine.sel(retention=25)
    assert expiring.mean("late") == 0 and expiring.mean("success_ratio") == 1
    says("but loses # % of them", 100 * expiring.mean("lost_share"))
    bounded = edited("consumers=3, queue=[100, 500, 1000]").mine.sel(queue=100)
    assert bounded.mean("late") < 0.02
    says("With 100 places, # % of", 100 - 100 * bounded.mean("success_ratio"))


def edit_2():
    no_fault = 'faults=dl.faults(dl.fault("crash", node="each", at="1min", lasts="5min")),', ""
    mine = edited(no_fault, 'consumers=3, delay="1ms", mode=["rpc", "queue"]').mine
    says("waits # ms instead of # ms", *1000 * mine.mean("response_time_mean")[::-1])
    call, queued = mine.mean("latency_mean")
    assert abs(queued / call - 1) < 0.1


def edit_3():
    no_fault = 'faults=dl.faults(dl.fault("crash", node="each", at="1min", lasts="5min")),', ""
    sale = 'profile="pulse", peak_factor=3, period="10min", burst_share=0.1'
    three, four, six, _ = edited(no_fault, sale).mine.mean("late")
    says("Three workers leave # % late", 100 * three)
    assert four < 0.01 and six == 0


def edit_own_traffic():
    """To use the times of your own traffic"""
    with open("access.log", "w") as file:
        for n in range(6000):  # five requests a second
            time = f"12:{n // 300:02}:{n % 300 / 5:06.3f}"
            print(f'10.0.0.1 - - [01/Jan/2025:{time} +0000] "GET / HTTP/1.1" 200 512', file=file)
    late = edited(("arrival_rate=20", '**dl.arrivals("access.log")')).mine.mean("late")
    assert (abs(late - 0.25) < 0.05).all()

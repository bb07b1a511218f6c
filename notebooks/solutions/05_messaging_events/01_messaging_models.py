"""The conclusions of L05.01. The tests run them with the notebook's variables."""

from pathlib import Path

QUEUE, LOG = "messaging.queue", "messaging.partitioned_log"
SINGLY = dict(prefetch=1, visibility_timeout=None, poison=0)
TEN = dict(brokers=1, replication_factor=1, linger=0, partitions=10, partitioner="random")
log_wait, queue_wait = 1000 * by_log.mean("consumer_wait_mean"), 1000 * by_queue.mean("wait_mean")
crashing = dl.sweep(
    LOG, **invoices | dict(duration=50), **TEN, delay=0, commit="after", service="50ms",
    consumer_crash_rate=0.02, static_members=True, reps=4,
)  # fmt: skip


def claim_waits():
    """An invoice waits far longer in the log

    a slow record holds up all of it

    ten separate lines are much slower than one shared line
    """
    longer = invoices | work(10) | dict(duration=6000, delay="exponential(1ms)", seed=2)
    logs, queues = dl.run(LOG, **longer, **TEN), dl.run(QUEUE, **longer, **SINGLY)
    assert logs.consumer_wait_mean > 70 * queues.wait_mean
    assert log_wait[-1] > 70 * queue_wait[-1]
    assert log_wait[-1] > 3 * log_wait[0] and (log_wait > 10 * queue_wait).all()


def claim_prefetch():
    """much of the queue's advantage is gone"""
    waits = ahead.mean("wait_mean")
    assert (waits[1:] > waits[:-1]).all() and waits[3] > 10 * waits[0]


def claim_queue():
    """A queue gives each message to one of its consumers, and deletes it when it is acknowledged."""
    assert (by_queue.mean("deliveries") == 1).all() and not by_queue.mean("waiting").any()
    assert queue_run.acknowledged == queue_run.sent == 5


def claim_topic():
    """A topic gives each subscription its own copy, so a service that is down delays no other"""
    late = dl.faults(dl.fault("crash", node=1, at=0, lasts=2.8))
    for seed in range(5):
        both = dict(**SINGLY, mode="pubsub", subscriptions=2, consumers=1, keep=["attempts"], seed=seed)
        load = dict(arrival_rate=5, service="100ms", duration=20)
        calm, down = (dl.run(QUEUE, **both, **load, faults=plan) for plan in (None, late))
        first, second = (run.tables["attempts"] for run in (calm, down))
        assert down.once == 1 and down.stored == 2 * down.sent
        assert (first["end"][first["consumer"] == 0] == second["end"][second["consumer"] == 0]).all()


def claim_log():
    """A log keeps its records after they are read."""
    assert log_run.consumed == log_run.records_retained == 5


def claim_crashes():
    """If a consumer acknowledges or commits after its work, its crash loses nothing"""
    rough = dict(duration=30, crash_rate=0.05, delay="exponential(5ms)", reps=10)
    queues = dl.sweep(QUEUE, **invoices | rough, **SINGLY)
    assert queues.mean("never") == 0 < queues.mean("crash_count")
    assert crashing.mean("records_skipped") == crashing.mean("unconsumed") == 0
    assert crashing.mean("consumer_crashes") > 0 and log_crash.consumed == 5 and queue_crash.once == 1


def check_pollaczek_khinchine():
    mean, square = 0.999 * 0.1 + 0.001 * 1, 0.999 * 2 * 0.1**2 + 0.001 * 1**2
    wait = 6 * square / (2 * (1 - 6 * mean))
    check("wait in the log, large invoices of 1 s", wait, by_log.sel(large=1), column="consumer_wait_mean")


def check_crashes_skip_nothing():
    check("records skipped if consumers crash", 0, crashing, column="records_skipped")


def numbers():
    says("far longer in the log: # ms, against # ms in", log_wait[-1], queue_wait[-1])
    says("the mean wait is already about # ms", 1000 * ahead.sel(prefetch=10).mean("wait_mean"), to=100)
    real = [dl.measurements("rabbitmq", "prefetch", prefetch_count=n, first="consumers") for n in (1, 100)]
    says("40 messages in # s with a prefetch of 1, and in # s with", *(one[0].real for one in real))


def edit_1():
    wait = edited("consumers=[120, 600, 1000]", "partitions=1000").mine.mean("consumer_wait_mean")
    says("120 consumers still leave a wait of # ms", 1000 * wait[0])
    assert wait[1] > 0.007 > wait[2]


def edit_2():
    ten, fifteen, *more = edited("consumers=10", "partitions=[10, 15, 20, 100]").mine.mean(
        "consumer_wait_mean"
    )
    says("partitions all give about # s", ten)
    assert all(round(wait) == round(ten) for wait in more) and fifteen > 2 * ten


def edit_3():
    keyed = 'partitioner="key", partitions=10, consumers=10, zipf=[0, 0.8, 1, 1.2]'
    wait = edited(keyed).mine.mean("consumer_wait_mean")
    assert 1.7 < wait[1] / wait[0] < 2.5 and wait[2] > 4 * wait[0]


def edit_own_times():
    """To use your own processing times"""
    Path("jobs.csv").write_text("elapsed_ms\n" + "50\n150\n" * 500)
    mine = edited('service=dl.empirical.from_csv("jobs.csv", "elapsed_ms", unit="ms")').mine
    assert (mine.mean("consumer_wait_mean") < 0.2).all()

"""The conclusions of L05.09. The tests run them with the notebook's variables."""

QUEUE = "messaging.queue"


def claim_blocked():
    """With five attempts, the consumer completes only # of the 80 updates a second. If others may overtake

    every wait of a poison message stops all that must follow it

    A partition of a log is blocked in the same way.
    """
    five = updates | dict(max_deliveries=5, service="exponential(10ms)", duration=2000, reps=2)
    line = dl.sweep(QUEUE, **five, sessions=1)
    del five["prefetch"], five["visibility_timeout"]
    log = dl.sweep("messaging.partitioned_log", **five, partitions=1, replication_factor=1)
    assert 18 < line.mean("goodput") < 22 and 18 < log.mean("consumer_throughput") < 22
    assert (any_order.mean("goodput") > 77).all() and ordered.mean("goodput")[3] < 25


def claim_by_product():
    """If only the updates of the same product must stay in order, only that product waits"""
    five = updates | dict(max_deliveries=5, duration=200, reps=2)
    assert dl.sweep(QUEUE, **five, sessions=100).mean("goodput") > 77


def claim_no_limit():
    """Without a limit, the first poison message would stop the line for good"""
    endless = dl.sweep(QUEUE, **updates | dict(max_deliveries=None), sessions=1, duration=[50, 500], reps=3)
    early, late = endless.mean("acknowledged")
    assert early == late


def claim_set_aside():
    """A dead-letter queue frees the line and keeps the message, but later messages take effect without it.

    a replay does not restore their order
    """
    assert (poisoned.dead_letters, poisoned.acknowledged, poisoned.lost) == (1, 4, 0)
    assert down.once == 1 and down.inversions > 0


def claim_independent():
    """attempts all fail with probability"""
    for p in 0.5, 0.93:
        shares = flaky.sel(error_probability=p).mean("dead_letter_share")
        assert abs(shares - p ** flaky.coords["max_deliveries"]).max() < 0.04
    assert all(row.agrees for row in rabbit)


def claim_outage():
    """An outage that outlasts the retries turns good messages into dead letters"""
    policy = dict(poison=0, max_deliveries=5, redelivery_delay=1, service="10ms")
    short, long = dl.sweep(QUEUE, **policy, dependency_outage=[3, 10], reps=5, seed=1).mean(
        "good_dead_letters"
    )
    assert short == 0 < long and down.good_dead_letters == 2


def claim_replay():
    """A replay above the spare capacity delays new messages"""
    slow, fast = dl.sweep(QUEUE, **replay, redrive_rate=[20, 100], reps=3, seed=1).mean("wait_mean")
    assert slow < 0.2 and fast > 5


def check_goodput_by_formula():
    five = ordered.sel(max_deliveries=5)
    check("updates completed with five attempts", 0.99 / (0.01 + 0.01 * 4 * 1.01), five, column="goodput")


def check_one_at_a_time():
    guarded = dl.sweep(QUEUE, **updates | dict(max_deliveries=5, consumers=2), sessions=1, reps=4)
    check("updates handed out before their predecessor has left the queue", 0, guarded, column="violations")


def numbers():
    (loop,) = dl.measurements("rabbitmq", "crash_loop", prefetch_count=50)
    says("attempts, the consumer completes only # of the", ordered.mean("goodput")[3])
    says("two attempts, nine crashes made # good messages", loop.real)


def edit_1():
    p99 = edited(then='mine.plot(y="latency_p99")', warns=["overload"]).mine.mean("latency_p99")
    says("the p99 is # s, and still # s", p99[2], p99[-1])


def edit_2():
    says("only # updates a second complete", edited("zipf=2", warns=["overload"]).mine.mean("throughput")[-1])


def edit_3():
    def set_aside(*more):
        return edited("poison=0, dependency_outage=30", *more).mine.mean("good_dead_letters")

    counts = set_aside()
    says("Fewer: # with one session", counts[0])
    says("and # with a hundred, because", counts[-1], to=10)
    assert set_aside("redelivery_growth=2").all() and not set_aside("redelivery_growth=3").any()

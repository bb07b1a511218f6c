"""The conclusions of L05.02. The tests run them with the notebook's variables."""

from pathlib import Path

QUEUE = "messaging.queue"
ONCE, AGAIN = dict(ack="before", max_attempts=1), dict(visibility_timeout=1, sessions=1)
pulled, pushed = crashes.mean("lost").T


def useless(runs):
    """Per cent of the positions that come late or never."""
    return 100 * (1 - (1 - runs.mean("never")) * (1 - runs.mean("late")))


def claim_late():
    """Sending again loses nothing, but leaves more positions useless

    no message waits for the repair of another

    Letting later positions overtake would spare them
    """
    rough = van | dict(loss=0.01, delay="exponential(10ms)", duration=5000, reps=4)
    dropped, ordered = (dl.sweep(QUEUE, **rough, **design) for design in (ONCE, AGAIN))
    assert ordered.mean("never") == 0 and 8 < useless(ordered) < 13 and 0.8 < useless(dropped) < 1.2
    assert not forget.mean("late").any() and (useless(resend)[1:] > 5 * useless(forget)[1:]).all()
    assert 0.8 < useless(dl.sweep(QUEUE, **rough, visibility_timeout=1, dispatch="push")) < 1.2


def claim_no_losses():
    """Without losses, both designs here are equally fast."""
    assert abs(forget.mean("latency_mean")[0] - resend.mean("latency_mean")[0]) < 1e-4


def claim_sooner():
    """Sending again pays only if the copy can arrive before the deadline.

    that can beat at-most-once
    """
    assert (useless(again)[:3] < useless(once) / 5).all() and (useless(again)[4:] > useless(once)).all()


def claim_never_twice():
    """If nobody on the path tries again, no message takes effect twice, and any message can be lost."""
    scope = dict(arrival_rate=0, initial_messages=2, service="1s", consumers=1, poison=0)
    scope |= dict(crash_probability=0.1, crashes=2)
    ways = dl.enumerate(QUEUE, **ONCE, **scope)
    assert ways.expect("duplicates") == 0 < ways.expect("lost")
    assert dl.enumerate(QUEUE, **ONCE | dict(timeout=5, max_attempts=2), **scope).expect("duplicates") > 0


def claim_batch():
    """A consumer that fetches batches loses half a batch on average

    If the broker keeps its buffer full, a crash loses the whole buffer.

    A consumer's crash loses all that it has fetched and not finished

    A test with little traffic hides both
    """
    assert pulled.mean() == (50 + 1) / 2 and (pushed == 50).all()
    assert crashed.lost == 3 and crashed.success_ratio == 1
    quiet = dict(arrival_rate=100, service="1ms", prefetch=50, crash_rate=2, restart="10ms", consumers=1)
    runs = dl.sweep(QUEUE, ack="before", **quiet, poison=0, dispatch=["pull", "push"], reps=3, seed=1)
    assert (runs.mean("lost_per_crash") < 1).all()


def check_no_duplicates():
    check("positions that are shown twice", 0, forget, column="duplicates")


def check_acknowledging_last_loses_nothing():
    check("positions that are lost if they are acknowledged after the work", 0, resend, column="lost")


def numbers():
    says("useless: # % come late, where at-most-once misses # %.", useless(resend)[2], useless(forget)[2])
    slowest = (1000 * runs.mean("latency_p99")[2] for runs in (resend, forget))
    says("take at least # ms if the broker sends again, against # ms.", *slowest)
    says("half a batch on average: # messages in", pulled.mean())


def edit_1():
    again = edited(("[0.05,", "[0.015, 0.05,"), then='again.plot(y="duplicated")').again
    assert again.mean("duplicated")[0] > 0.98
    says("more than once, and # % are late", 100 * again.mean("late")[0])


def edit_2():
    turn = edited('delay="exponential(30ms)"', warns=["overload"])
    shares = useless(turn.again)
    best = 1000 * turn.again.coords["visibility_timeout"][shares.argmin()]
    says("About # ms, with # % useless", best, shares.min())
    says("at-most-once leaves about # %", useless(turn.once))


def edit_3():
    overtake = ("sessions=1", 'sessions=None, dispatch="push", producers=1')
    turn = edited('delay="exponential(30ms)"', overtake, then='again.plot(y="inversions")')
    shares = useless(turn.again)
    says("Only # to # % are useless", shares.min(), shares.max())
    says("up to # % arrive after", 100 * turn.again.mean("inversions").max())
    assert shares.max() < useless(turn.once)


def edit_own_delays():
    """To use the one-way delays of your own network"""
    Path("delays.csv").write_text("delay_ms\n" + "5\n15\n" * 500)
    turn = edited('delay=dl.empirical.from_csv("delays.csv", "delay_ms", unit="ms")')
    assert useless(turn.again)[0] < useless(turn.once) < 2

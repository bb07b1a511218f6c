"""The conclusions of L05.03. The tests run them with the notebook's variables."""

from math import exp, factorial
from pathlib import Path

HUNDRED = emails | dict(consumers=100, prefetch=10, visibility_timeout=30, timeout=5, max_attempts=3)


def claim_slow():
    """of the e-mails are sent more than once, although nothing has failed

    Slow work causes duplicates without any failure
    """
    shares = sent.mean("duplicated")
    assert shares[0] == 0 and 0.01 < shares[3] < 0.02 and not sent.mean("crash_count").any()
    long = dl.sweep(QUEUE, **HUNDRED, initial_messages=10_000, delay="exponential(5ms)", reps=5, seed=2)
    assert 0.01 < long.mean("duplicated") < 0.02


def claim_spread():
    """If every e-mail took between 1 s and 3 s, the timeout could stay."""
    even = HUNDRED | dict(service="uniform(1s, 3s)", prefetch=10, visibility_timeout=30)
    assert dl.sweep(QUEUE, **even, initial_messages=10_000, reps=3, seed=2).mean("duplicates") == 0


def claim_no_loss():
    """a crash does not lose it, provided that the broker's storage survives"""
    scope = one | dict(initial_messages=2, crash_probability=0.1, crashes=2)
    assert dl.enumerate(QUEUE, **scope).expect("never") == 0 and rescued.once == 1
    assert dl.enumerate(QUEUE, **scope, durable=False).expect("lost") > 0


def claim_any_timeout():
    """Crashes and lost acknowledgements cause duplicates that no timeout prevents"""
    assert twice.duplicates == 1
    for harm in {"ack_loss": 0.05}, {"confirm_loss": 0.05}, {"broker_crash_at": 1}:
        patient = dict(initial_messages=300, visibility_timeout=1000, heal_time=5000, reps=4, seed=1)
        assert dl.sweep(QUEUE, **HUNDRED | patient, **harm).mean("duplicates") > 0


def claim_log():
    """a crash repeats about half an interval of work

    The reader of a log repeats everything since its last commit.
    """
    shares = crashes.mean("duplicates_per_crash") / [5, 25, 50]
    assert (abs(shares - 0.5) < 0.08).all() and not crashes.mean("records_skipped").any()


def check_sum_of_sending_times():
    check("share sent again, with batches of ten", "theory", sent.sel(batch=10), column="duplicated")


def numbers():
    says("With batches of ten, # % of", 100 * sent.sel(batch=10).mean("duplicated"))
    says("exceeds 30 s in # % of the batches", 100 * sum(exp(-15) * 15**n / factorial(n) for n in range(10)))
    says("of work: # records here", crashes.sel(commit_interval=5).mean("duplicates_per_crash"))


def safe_timeout(turn):
    return min(turn.mine.coords["visibility_timeout"][turn.mine.mean("duplicated") < 0.001])


def edit_1():
    long_tail = edited('service="lognormal(mean=2s, scv=10)"')
    says("Only # s, where # s was enough", safe_timeout(long_tail), safe_timeout(edited()))


def edit_2():
    mine = edited("crash_rate=0.002").mine
    p99 = mine.mean("latency_p99")
    says("up to # s. At 45 s it is # s", p99[-1], p99[2])
    assert mine.mean("duplicated")[2] < 0.001


def edit_3():
    before, after = (edited(*change).mine.mean("duplicated")[1] for change in ([], ["lock_renewal=300"]))
    assert 0.4 < after / before < 0.6
    assert not edited("lock_renewal=300", "prefetch=1").mine.mean("duplicated").any()


def edit_own_times():
    """To find the timeout for your own work"""
    Path("jobs.csv").write_text("elapsed_ms\n" + "1000\n4000\n" * 500)
    assert safe_timeout(edited('service=dl.empirical.from_csv("jobs.csv", "elapsed_ms", unit="ms")')) == 45

"""The conclusions of L15.05. The tests run them with the notebook's variables."""

import math

RETRYING = dl.preset("conflicting_commands")
MEAN = "read_latency_mean"
folded, at_once, waiting = (pages.sel(read_source=source) for source in choices)
in_order = pauses.sel(projection_order="order of the whole log")
apart = pauses.sel(projection_order="order of each account")
LONG = bank | dict(store_delay="exponential(1ms)", commands=10_000, think_time=0, reps=2, seed=2)


def claim_buys():
    """The projection answers in the same time for any number of accounts

    a query costs the same however many aggregates it covers

    waits out that lag, which can be slower than folding
    """
    assert abs(at_once.mean(MEAN) - 0.001).max() < 1e-6
    assert folded.mean(MEAN)[-1] > 400 * folded.mean(MEAN)[0]
    sources = ["projection", "stream", "wait_for_version"]
    runs = dl.sweep(RETRYING, **LONG, projection_order="global", aggregates_per_read=20, read_source=sources)
    fast, middle, slow = runs.mean(MEAN)
    assert 10 * fast < middle < slow / 5


def claim_costs():
    """about three times the mean delay of an event

    in log order each event also waits for the slowest one before it
    """
    orders = ["global", "aggregate"]
    runs = dl.sweep(RETRYING, **LONG, read_source="wait_for_version", projection_order=orders)
    ordered, unordered = runs.mean(MEAN)
    assert 0.27 < ordered < 0.33 and 0.09 < unordered < 0.11


def claim_conditions():
    """If events were rare, or all delays equal, the wait would be about 100 ms."""

    def wait(**changes):
        return dl.run(RETRYING, **bank | ordered | changes, read_source="wait_for_version").read_latency_mean

    ordered = dict(projection_order="global", think_time=0, commands=5000, seed=2)
    assert abs(wait(command_rate=0.1) - 0.1) < 0.01
    assert abs(wait(projection_lag="uniform(99ms, 101ms)") - 0.1) < 0.01


def claim_pause():
    """A fixed pause makes a miss rarer, and never rules it out."""
    runs = dl.sweep(RETRYING, **LONG | dict(think_time=[0.3, 0.7], reps=5), projection_order="global")
    short, long = runs.mean("read_your_writes")
    late = math.exp(-3.01)
    assert abs(short - (1 - (1 - late) * math.exp(-10 * late))) < 0.03 and 0 < long < short / 10


def claim_waiting():
    """never misses that event, but can still miss those that others have added since"""
    shared = LONG | dict(aggregates=100, think_time=0.1, projection_order="global")
    runs = dl.sweep(RETRYING, **shared, read_source="wait_for_version")
    assert runs.mean("read_your_writes") == 0 < runs.mean("stale_fraction")
    one = dl.run(
        RETRYING, **bank, commands=500, think_time=0, read_source="wait_for_version", keep="history", seed=2
    )
    assert not dl.check_session(one, guarantees="read_your_writes").broken


def claim_rebuild():
    """ends only if it replays events faster than new ones arrive"""
    old = dict(aggregates=10_000, initial_events=100_000, zipf=0, commands=500, replay_rate=50_000, seed=2)
    assert abs(dl.run(RETRYING, **old, command_rate=25_000).rebuild_time / 40_000 - 1) < 0.02
    assert math.isnan(dl.run(RETRYING, **old, command_rate=60_000).rebuild_time)


def check_time_to_fold():
    expected = [n * (0.001 + 49.5 / 50_000) for n in (1, 5, 20, 100, 500)]
    check("time to fold: accounts × (one call + one fold)", expected, folded, column=MEAN)


def check_waiting_queries():
    check("waiting queries that miss the user's event", 0, waiting, column="violations")


def numbers():
    says("folding 20 takes # ms", 1000 * folded.mean(MEAN)[2])
    says("own event takes # ms", 1000 * waiting.mean(MEAN)[2])
    says("only above about # accounts", waiting.mean(MEAN)[2] / folded.mean(MEAN)[0], to=10)
    says("After 300 ms, # % of", 100 * in_order.mean("read_your_writes")[3])
    says("Then only # % miss", 100 * apart.mean("read_your_writes")[3])


def edit_1():
    assert (abs(edited('projection_lag="100ms"').mine.mean("read_latency_mean") - 0.1) < 0.003).all()
    tail = 'projection_lag="lognormal(mean=100ms, scv=10)"'
    says("the wait is about # s at 100", edited(tail).mine.mean("read_latency_mean")[2])
    assert abs(edited(tail, 'projection_order="aggregate"').mine.mean("read_latency_mean")[2] - 0.1) < 0.015


def edit_2():
    _, *missing, none = 100 * edited("arrival_rate=100, wait_limit=[0.2, 0.4, 0.6, 1]").mine.mean(
        "read_your_writes"
    )
    says("With 0.4 s, # % miss their payment, with 0.6 s about # %", *missing)
    assert none == 0


def edit_3():
    sound, faulty = (edited("aggregates=100", *change).mine for change in ([], ["skip_probability=0.01"]))
    assert (abs(faulty.mean("lag_mean") / sound.mean("lag_mean") - 1) < 0.05).all()
    assert (abs(faulty.mean("divergent_fraction") - 0.25) < 0.05).all()

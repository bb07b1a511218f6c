"""The conclusions of L06.05. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

from distlab.lesson.graders import admission_rule, own_admission

GRAPH = "services.graph"
tomorrow = two_limits.sel(arrival_rate=400)
costly = dl.sweep(GRAPH, **server, service="exponential(10ms)", queue=10, reject_cost="2ms", arrival_rate=200)
LONG = dict(jobs=300_000, reps=2, delay="exponential(5ms)", seed=2)


def claim_checkouts():
    """of the checkouts succeed if browsing is refused first. With one limit for all, a quarter do.

    nearly all important ones succeed, as long as they alone stay well below the capacity
    """
    assert two_limits.mean("high_success_ratio")[:6].min() > 0.99
    assert abs(two_limits.sel(arrival_rate=800).mean("high_success_ratio") - 100 / 160) < 0.03
    long = sale | LONG | dict(arrival_rate=400, queue=30)
    assert dl.sweep(GRAPH, **long, shed="priority", shed_threshold=10).mean("high_success_ratio") > 0.99
    assert abs(dl.sweep(GRAPH, **long).mean("high_success_ratio") - 0.25) < 0.01


def claim_capacity():
    """Shedding adds no capacity: it decides who gets the capacity that there is.

    Refusals that take work reduce the capacity that is left.

    At 500, refusing alone takes all of it.
    """
    assert abs(tomorrow.mean("goodput") - 100) < 3 and costly.mean("goodput") < 80
    refusing = sale | LONG | dict(arrival_rate=500, queue=10, reject_cost="2ms")
    assert dl.sweep(GRAPH, **refusing).mean("goodput") < 2


def claim_signals():
    """A fixed rate or queue length stops protecting a server that becomes slow enough.

    At this load, CoDel delivers whatever the server
    """
    assert by_rate.mean("goodput")[0] > 85 and by_rate.mean("goodput")[1:].max() < 5
    assert by_length.mean("goodput")[3] > 47 and by_length.mean("goodput")[-1] < 2
    assert np.allclose(by_wait.mean("goodput") * times.values, 1000, rtol=0.06)
    long = slower | LONG | dict(service="exponential(50ms)")
    assert dl.sweep(GRAPH, **long, queue=None, shed="codel").mean("goodput") > 19


def claim_codel_has_a_limit():
    """At the sale's 400 requests a second it cannot keep up

    A limit on the expected wait adapts.
    """
    long = server | LONG | dict(arrival_rate=400, service="exponential(50ms)", queue=None, shed="codel")
    swamped = dl.sweep(GRAPH, **long | server)
    assert swamped.mean("goodput") < 12 and dl.sweep(GRAPH, **long).mean("goodput") < 12
    for seed, time in enumerate((0.01, 0.05)):
        day = admission_rule.DAYS[3]._replace(rate=400, service_time=time)
        shares = admission_rule.simulate(lambda _, ahead, each: ahead * each < 0.5, day, seed)
        assert shares["checkouts"]["in time"] / 100 * 400 > 0.9 / time


def claim_skewed():
    """the reserved places fill behind those, and you need more of them"""
    skewed = sale | dict(arrival_rate=400, service="lognormal(mean=10ms, scv=4)", jobs=100_000, reps=2)
    limits = dict(queue=[30, 60], shed="priority", shed_threshold=10)
    few, more = dl.sweep(GRAPH, **skewed, **limits).mean("high_success_ratio")
    assert few < 0.98 and more > few


def claim_grader_agrees_with_the_model():
    """browsing gets only what the checkouts leave"""

    def two(low_priority, in_flight):
        return in_flight < (11 if low_priority else 31)

    shares = own_admission.fates(two, admission_rule.DAYS[1])
    assert abs(shares["browsing"]["in time"] - 100 * tomorrow.mean("low_success_ratio")) < 1
    assert abs(shares["checkouts"]["in time"] - 100 * tomorrow.mean("high_success_ratio")) < 1


def check_exact_distribution():
    odds = np.cumprod([1, *[4] * 11, *[0.8] * 20])  # of 0 to 31 requests: admitted arrivals by departures
    check("share of browsing served", odds[:11].sum() / odds.sum(), tomorrow, column="low_success_ratio")


def check_cost_of_refusing():
    answers = (1000 - 200 * 2) / (10 - 2)  # of 1000 ms, each request takes 2 and an answer 8 more
    check("answers a second when a refusal takes 2 ms", answers, costly, column="goodput")


def numbers():
    says("the capacity, # % of the checkouts", 100 * tomorrow.mean("high_success_ratio"))
    says("can still do: # answers", by_wait.mean("goodput")[-1])
    says("already refuses # %", 100 * (1 - mine.sel(shed_threshold=10).mean("low_success_ratio")))
    answers = float(costly.mean("goodput"))
    says(
        "# refusals then take a quarter of the server's time, which leaves # answers",
        200 - answers,
        answers,
        to=5,
    )


def edit_codel_in_the_sale():
    """try that in the cell above"""
    usual, busier = (
        edited(*change, cell="by_wait = ").by_wait.mean("goodput")[-1]
        for change in ([], ["arrival_rate=400"])
    )
    assert busier < 10 and usual > 15


def edit_1():
    def serves_both(*changes):
        browsing = edited(*changes).mine.mean("low_success_ratio")
        checkouts = edited("arrival_rate=400", *changes).mine.mean("high_success_ratio")
        return (browsing > 0.99) & (checkouts > 0.99)

    assert not serves_both().any() and serves_both("queue=45, shed_threshold=[25, 29]")[0]


def edit_2():
    costly_sale = 'arrival_rate=400, shed_threshold=[10, 20], reject_cost="0.5ms"'
    once, thrice = (
        edited(costly_sale, *more).mine.mean("high_success_ratio") for more in ([], ["max_attempts=3"])
    )
    says("that only # % succeed", 100 * thrice[0])
    assert (thrice < once).all()


def edit_3():
    uneven = 'arrival_rate=400, service="lognormal(mean=10ms, scv=4)", shed_threshold=10, queue=[30, 60]'
    twenty, fifty = edited(uneven).mine.mean("high_success_ratio")
    says("With 20, # % of the checkouts", 100 * twenty)
    assert fifty > 0.99


def edit_own_times():
    """To use the times of your own server"""
    Path("requests.csv").write_text("duration\n" + "5\n15\n" * 500)
    mine = edited('service=dl.empirical.from_csv("requests.csv", "duration", unit="ms")').mine
    assert mine.mean("low_success_ratio")[0] < 0.9 and mine.mean("low_success_ratio")[-1] > 0.99

"""The conclusions of L09.02. The tests run them with the notebook's variables."""

import numpy as np

STATION, REPAIRS = "queueing.station", "queueing.availability_markov"
ben, ann = (one.mean("downtime_per_year") / 3600 for one in fleets.values())


def claim_latency():
    """times as long on the slow machines

    one fast machine answers sooner than many slow ones. The ratio shrinks as the load grows.
    """
    exact = slow.theory("latency_mean") / fast.theory("latency_mean")
    assert np.allclose(longer, exact, rtol=0.2) and 5 < exact[2] < 5.1
    assert (longer > 1).all() and (np.diff(longer) < 0).all()


def claim_work():
    """More machines shorten the wait, but not the work of a request"""
    more = dl.sweep(STATION, arrival_rate=900, servers=[10, 12, 40], jobs=20_000, reps=4, seed=2)
    assert (np.diff(more.mean("wait")) < 0).all()
    assert np.allclose(more.mean("latency_mean") - more.mean("wait"), 0.01, rtol=0.02)


def claim_equal_requests():
    """If all requests are equal, there is less waiting, and the gap closes later."""
    equal = dict(arrival_rate=[500, 900], jobs=30_000, reps=3, seed=2)
    one, ten = (dl.sweep(STATION, **equal, servers=n, service=f"{n}ms").mean("latency_mean") for n in (1, 10))
    assert (ten / one > 1.2 * longer[[2, -1]]).all()


def claim_huge_requests():
    """The slow machines can then win."""
    latency = {}
    for servers in 1, 10:
        sizes = [dict(share=0.999, service=0.0005 * servers), dict(share=0.001, service=0.5 * servers)]
        runs = dl.sweep(STATION, arrival_rate=500, servers=servers, classes=dl.table(sizes), reps=3, seed=2)
        latency[servers] = runs.mean("latency_mean")
    assert latency[10] < latency[1] / 2


def claim_walks():
    """only job 6 has to wait

    two jobs now wait instead of one
    """
    joins = [[e.fields["job"] for e in walk.events if " joins " in e.text] for walk in lesson.walks[:2]]
    assert joins == [[6], [5, 6]]


def claim_spares():
    """Without spares, many machines fall short more often than one.

    A large fleet needs more spares, but they add only a fraction, as long as the repairs keep up.

    With 100 machines, one technician cannot keep up, and no number of spares is enough.

    were repaired at the same time, he would need fewer
    """
    assert ben[0] > 9 * ann[0] and ben[3] < ann[1] < ben[2]
    at_once = dl.sweep(REPAIRS, **room | dict(repair_crews=12), units=12, required=10)
    assert at_once.mean("downtime_per_year") / 3600 < 2
    large = dl.sweep(REPAIRS, **room | dict(duration="100d", reps=2), units=[150, 200], required=100)
    assert (large.mean("downtime_per_year") / 3600 > 4000).all()
    assert dl.run("queueing.scalability_law", nodes=10, spare_nodes=3).cost == 13


def check_queueing_theory():
    check("latency of ten machines, by queueing theory", "theory", slow, column="latency_mean")


def check_repairs():
    many = dl.sweep(REPAIRS, **room, units=[10, 11, 12], required=10)
    check("time with enough machines, with up to two spares", "theory", many, column="simulated_availability")


def numbers():
    says("half load, a request takes # times as", guess.measured)
    says("90 %, it takes only # times as", longer[-1])
    says("wait is added to both: # ms for", 1000 * fast.mean("wait")[-1])
    says("for the fast machine and # ms for", 1000 * slow.mean("wait")[-1])
    says("spares, Ann is down for # hours a", ann[0])
    says("year. Ben falls short for # hours, because", ben[0])
    says("spare brings Ann down to # hours, and", ann[1])
    says("Ben needs three to reach # hours, but", ben[3])
    price = dl.run("queueing.scalability_law", nodes=1, node_speed=10, price_exponent=1.5).cost
    says("costs as much as # slow ones", price)


def best_number(turn):
    return turn.mine.coords["machines"][turn.mine.mean("latency_mean").argmin()]


def edit_1():
    assert [best_number(edited(change)) for change in ("scv=5", "scv=20", "scv=50")] == [4, 8, 16]


def edit_2():
    assert best_number(edited("scv=20", "arrival_rate=300")) == 2


def edit_3():
    crash = 'faults=dl.faults(dl.fault("crash", node=0, at=30, lasts=5))'
    mine = edited(crash, then='mine.plot(y="success_ratio")').mine
    assert mine.sel(machines=2).mean("latency_mean") == mine.mean("latency_mean").max()
    says("the # % of the requests that fail", 100 - 100 * mine.sel(machines=1).mean("success_ratio"))

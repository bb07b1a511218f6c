"""The conclusions of L09.09. The tests run them with the notebook's variables."""

from pathlib import Path

BALANCER = "services.load_balancer"
blind, two = 1000 * few.mean("latency_mean")[:2]
best = 1000 * every.mean("latency_mean")
slow = dict(zip(mixed.coords["balancer"], mixed.mean("slow_traffic"), strict=True))


def latency(**setting):
    usual = dict(servers=20, offered_load=0.9, warmup=4, duration=20, reps=2, seed=7)
    return dl.sweep(BALANCER, **usual | setting).mean("latency_mean")


def claim_two_choices():
    """Comparing two servers cuts the latency from # ms to # ms

    At high load, comparing two random servers gains most of what comparing all of them does.
    """
    assert 90 < blind < 110 and 24 < two < 29 and (blind - two) / (blind - best) > 0.8
    for service in "10ms", "lognormal(mean=10ms, scv=9)":
        one, both, all_ = latency(balancer=["random", "power_of_d", "shortest_queue"], service=service)
        assert (one - both) / (one - all_) > 0.8


def claim_random_picks():
    """A balancer that picks at random lets requests wait while other servers are idle."""
    assert blind > 5 * 1000 * few.mean("pooled_latency")[0]
    assert abs(latency(balancer="random", offered_load=0.8) - 0.05) < 0.007


def claim_real():
    """The busier the servers, the more it pays to look."""
    assert all(one.agrees for one in real)
    turns, drawn, counted = (one.mean("latency_mean") for one in five.values())
    assert (turns > drawn).all() and (drawn > counted).all()
    assert sorted(turns / counted) == list(turns / counted)


def claim_slow_servers():
    """Round robin and hashing give a slow server its full share.

    Least connections and peak EWMA move requests away from it without being told.
    """
    assert abs(slow["round robin"] - 0.1) < 0.001 and abs(slow["hashing"] - 0.1) < 0.01
    assert slow["peak EWMA"] < 0.04 and slow["least connections"] < 0.07
    p99 = dict(zip(slow, mixed.mean("latency_p99"), strict=True))
    assert p99["round robin"] > 3 * max(p99["least connections"], p99["peak EWMA"], p99["weighted"])


def claim_old_reports():
    """always picking the best server is worse than picking at random.

    reports this old gain nothing over a single balancer's round robin
    """
    rivals = ["shortest_queue", "random", "power_of_d", "round_robin"]
    herded, unseen, drawn, turns = latency(balancer=rivals, info_delay=0.1, duration=40)
    assert herded > 2 * unseen and unseen > 1.5 * drawn and drawn > 0.95 * turns
    assert latency(balancer="shortest_queue", info_delay=0.01) < unseen


def claim_age_of_reports():
    """when the reports are about three requests' work apart. A few busy servers can stand older reports."""
    herded, unseen = (stale.sel(balancer=name).mean("latency_mean") for name in ("best of all", "random"))
    assert herded[1] < unseen[1] and herded[2] > unseen[2]
    four = dict(servers=4, info_delay=0.04, duration=100)
    herded, unseen = latency(balancer=["shortest_queue", "random"], **four)
    assert herded < unseen


def claim_many_balancers():
    """shows how adding balancers can do that"""
    counting = latency(balancer=["least_connections", "least_request"], balancers=50)
    assert counting.min() > 1.5 * latency(balancer="power_of_d")


def claim_equal_work():
    """one balancer's round robin even beats two choices"""
    turns, drawn = latency(balancer=["round_robin", "power_of_d"], service="10ms", duration=10)
    assert turns < 0.8 * drawn


def claim_fast_errors():
    """Fast errors attract traffic"""
    broken = dict(failing_servers=1, offered_load=0.9, warmup=1, duration=5, reps=2, seed=7)
    made = dl.sweep(BALANCER, balancer=["round_robin", "least_connections"], **broken)
    turns, counted = 1 - made.mean("success_ratio")
    assert counted > 3 * turns


def check_two_choices_among_many_servers():
    large = dict(servers=1000, offered_load=0.7, warmup=0.5, duration=0.7, reps=6, seed=2)
    many = dl.sweep(BALANCER, balancer="power_of_d", **large)
    check("two choices, 1000 servers, 70 % load", "theory", many, column="latency_mean")


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["latency_mean"] for sweep in (few, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    says("cuts the latency from # ms to # ms. Comparing all 100 gives # ms", blind, two, best)
    says("so two choices bring # % of the", 100 * (blind - two) / (blind - best))
    says("robin send the slow servers # % of the", 100 * slow["round robin"])
    says("they are idle, and sends # %.", 100 * slow["peak EWMA"])
    herded = stale.sel(balancer="best of all", info_delay=0.1)
    says("the best of all gives # ms", 1000 * herded.mean("latency_mean"), to=10)


def edit_neighbours():
    """Change the code: draw one server"""
    neighbours = "(queues * 2)[random.randrange(servers) :][:balancer_choices]"
    turn = edited(("random.choices(queues, k=balancer_choices)", neighbours), cell="def best_of_few")
    means = (1000 * runs.mean("latency_mean")[1] for runs in (turn.built, turn.few))
    says("give about # ms, and two random servers # ms", *means)


def p99_at_85(*changes):
    """In ms, of round robin, two reports and least connections."""
    return 1000 * edited(*changes).mine.sel(offered_load=0.85).mean("latency_p99")


def edit_1():
    in_turn, reports, connections = zip(*(p99_at_85(f"balancers={n}") for n in (1, 5, 50)), strict=True)
    says("rises from # ms to # ms and # ms", *connections)
    says("two reports stay at # ms", sum(reports) / 3)
    assert max(reports) < 1.1 * min(reports) and connections[-1] > 0.8 * in_turn[-1]


def edit_2():
    equal, uneven = p99_at_85('service="10ms"'), p99_at_85('service="lognormal(mean=10ms, scv=9)"')
    says("equal work (# ms)", equal[0])
    says("long requests (# ms)", uneven[0], to=50)
    assert equal[0] == equal.min() and uneven[0] > 2 * uneven[1:].max()


def edit_3():
    mine = edited("failing_servers=1", then='mine.plot(y="1 - success_ratio")').mine
    failed = 100 - 100 * mine.sel(offered_load=0.85).mean("success_ratio")
    says("loses # % of the requests, two reports # %, and round robin # %", *failed[::-1])


def edit_own_times_and_balancer():
    """To use the service times of your own requests"""
    Path("work.csv").write_text("ms\n" + "5\n15\n" * 500)
    assert p99_at_85('service=dl.empirical.from_csv("work.csv", "ms", unit="ms")').argmin() == 2
    solved = ("mine = ", 'exec(lesson.key["tasks"][task.name]["answer"])\nmine = ')
    mine = edited(solved, ("    },", '    "yours": Balancer},'), cell="mine = ", then="dl.show(mine)").mine
    assert mine.mean("latency_p99")[-1, -1] < mine.mean("latency_p99")[-1, 0]

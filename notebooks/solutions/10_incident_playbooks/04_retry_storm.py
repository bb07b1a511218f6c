"""The conclusions of L10.04. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"
down = dict(zip(loads[::-1], falling[0].mean("goodput"), strict=True))
up = dict(zip(loads, rising[0].mean("goodput"), strict=True))
SMALL = dict(workers=2, service="400ms", queue=24, timeout=1.5, max_attempts=3, delay="60ms")
SMALL |= dict(arrival_rate=3, interarrival="constant(1)", jobs=100, keep="load", seed=1)
PAUSE = "kind=pause, node=0, time=3, duration=3"


def after_a_stall(**change):
    """The load and the service long after a stall."""
    setting = payments | dict(arrival_rate=120, jobs=15_000, faults="kind=pause, node=0, time=5, duration=10")
    one = dl.run(GRAPH, **setting | change, warmup_fraction=0, keep=["load", "service_load"], seed=3)
    return (one.table(name)[60:110] for name in ("load", "service_load"))


def served(trigger, move):
    return ends.sel(trigger=trigger, move=move).mean("success_ratio")


def claim_loop():
    """The service collapses near its full capacity, but recovers only below a third of it.

    the storm lasts until the load is below the capacity divided by the calls for each request.
    """
    assert up[180] > 170 and up[220] < 1 and down[60] > 55
    assert max(good for load, good in down.items() if load > 200 / 3) < 1
    for attempts in (2, 3, 6):
        for factor, recovers in ((0.85, True), (1.15, False)):
            rate = factor * 200 / attempts
            falls = dl.table([dict(time=60, setting="admit", value=rate / 220)])
            rough = payments | dict(max_attempts=attempts, delay="exponential(5ms)", interventions=falls)
            load = dl.run(GRAPH, **rough, arrival_rate=220, jobs=140_000, keep="load", seed=3).table("load")
            assert abs(load["goodput"][300:600].mean() / rate - recovers) < 0.05


def claim_signs():
    """In a retry storm, calls far exceed requests, and a fully busy service answers almost nobody in time.

    Three requests a second have become nine calls
    """
    load, service = after_a_stall()
    assert service["calls"].mean() > 2.9 * load["offered"].mean()
    assert service["utilisation"].min() > 0.99 and load["goodput"].mean() < 1
    walked = dl.run(GRAPH, **SMALL, faults=PAUSE).table("load")[9:30]
    assert 8.5 < walked["attempts"].mean() < 9.5 and not walked["goodput"].any()


def claim_moves():
    """If the trigger is gone, deep shedding, a retry budget or a short queue ends the storm.

    Shedding 30 % stays inside the loop

    If the first attempts alone exceed the capacity, the budget achieves nothing.

    the short queue still saves over 80 % of the requests

    A rollback alone removes the trigger, but leaves the storm.

    If the trigger is still there, you need two moves: remove it or add capacity, and break the cycle.
    """
    for gone in ("past stall", "rolled back"):
        assert min(served(gone, move) for move in ("shed most", "retry budget", "short queue")) > 0.97
        assert max(served(gone, move) for move in ("none", "shed a little")) < 0.05
    for lasting in ("slow release", "more users"):
        assert served(lasting, "retry budget") < 0.05 and 0.8 < served(lasting, "short queue") < 0.9
        assert served(lasting, "short queue, more replicas") > 0.97


def claim_backoff():
    """once every attempt fails, each of them still makes three calls

    Only a backoff far longer than the stall spreads the first wave thinly enough
    """
    for backoff in (0.1, 10):
        load, _ = after_a_stall(backoff=backoff, backoff_max=600)
        assert load["goodput"].mean() < 1 and load["attempts"].mean() > 2.9 * load["offered"].mean()
    assert patient.sel(backoff=60).mean("success_ratio") > 0.99


def claim_every_layer():
    """provided that every layer that retries has one"""
    for limited, recovers in ((["db"], False), (["api"], False), (["db", "api"], True)):
        drill = dl.Drill("retry_storm", seed=14, difficulty=2)
        for service in limited:
            drill.act("limit_retries", service)
        drill.wait("60s")
        assert (drill.recent("failed", "10s")["web"] < 0.1) == recovers


def claim_shed_and_restart():
    """if you must restart, shed most of the load until the service is warm."""
    restart = "kind=crash, node=0, time=20, duration=3; kind=slow, node=0, amount=2, time=23, duration=10"
    both = dict(faults=f"{PAUSE}; {restart}", interventions=moves["shed most"], jobs=8000, warmup_fraction=0)
    for seed in range(5):
        load = dl.run(GRAPH, **payments, **both, arrival_rate=120, keep="load", seed=seed).table("load")
        assert load["goodput"][50:60].sum() > 0.97 * load["offered"][50:60].sum()


def claim_restart():
    """The restart was a new trigger.

    A restart does end the storm if the trigger is gone and the service is warm at once
    """
    restart = f"{PAUSE}; kind=crash, node=0, time=10, duration=2"
    cold = f"{restart}; kind=slow, node=0, amount=3, time=12, duration=8"
    for faults, recovers in ((cold, False), (restart, True)):
        load = dl.run(GRAPH, **SMALL, faults=faults).table("load")
        assert abs(load["goodput"][22:32].mean() / 3 - recovers) < 0.05


def claim_chance():
    """At 3 requests a second, a storm begins after about ten minutes. At 2 it takes more than a day

    Above the recovery load, chance alone is a trigger, and a little more load brings the storm much sooner.
    """
    _, low, high = storms.mean_time
    assert low[3] < 600 < high[3] and low[1] > 86400
    assert all(low[:-1] > 2 * high[1:])
    at_random = SMALL | dict(interarrival="exponential(1)", jobs=30_000)
    for seed in range(5):
        load = dl.run(GRAPH, **at_random | dict(seed=seed)).table("load")
        assert load["goodput"][-200:-100].mean() < 0.3


def claim_no_loop():
    """One that drops abandoned calls keeps doing useful work. So does one whose full queue drains within"""
    for change in (dict(deadline_propagation="cancel"), dict(queue=150), dict(timeout="2.5s")):
        load, _ = after_a_stall(**change)
        assert load["goodput"].mean() > 60


def check_the_recovery_load_of_the_rates_alone():
    service = dict(pool_capacity=200, queue=400, timeout="1s", max_attempts=3)
    limit = dl.run("services.overload_fluid", overload_law="queue", **service).recovery_load
    computed = np.max([load for load in loads if load < limit])
    simulated = max(load for load, good in down.items() if good > load / 2)
    check("highest tested load that recovers", computed, simulated, tolerance=0)


def numbers():
    says("it answers # requests a second on the way up, and # on the", up[160], down[160])


def recovers(*changes):
    """Whether "Your turn" ends with a goodput near the load."""
    goodput = edited(*changes, 'keep="load"').mine.series["load"]["goodput"]
    return goodput[..., -10:].mean(axis=(-2, -1)) > 110


def edit_1():
    for admitted, too_short, enough in (50, 8, 12), (0, 1, 3):
        share = "[30, 50, 70]", f"[{admitted}]"
        assert not recovers(share, ("seconds=20", f"seconds={too_short}"))
        assert recovers(share, ("seconds=20", f"seconds={enough}"))


def edit_2():
    assert list(recovers(("[30, 50, 70]", "[25, 35]"), "max_attempts=6")) == [True, False]


def edit_3():
    nobody_shed = "[30, 50, 70]", "[100]"
    assert list(recovers(nobody_shed, "queue=[220, 260]").ravel()) == [True, False]
    assert recovers(nobody_shed, 'timeout="2s"')


def edit_own_times():
    """To use the times of your own service"""
    with open("calls.csv", "w") as file:
        file.write("ms\n" + "20\n40\n90\n" * 1000)
    own = recovers('service=dl.empirical.from_csv("calls.csv", "ms", unit="ms")')
    assert list(own) == [True, True, False]


def edit_watch_a_storm():
    """To watch one begin, call"""
    turn = edited(cell="storms = dl.rare(", then="view = storms.sel(arrival_rate=2).example.show()")
    assert turn.view is not None

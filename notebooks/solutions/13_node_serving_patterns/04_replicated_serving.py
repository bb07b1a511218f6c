"""The conclusions of L13.04. The tests run them with the notebook's variables."""

from distlab.lesson.graders import release_plan

BALANCER = "services.load_balancer"
STORY = search | dict(startup_time=30, reps=3, seed=2)


def claim_capacity():
    """you add replicas to serve more"""
    full = dict(service="exponential(100ms)", offered_load=2, queue=20, duration=200, reps=3, seed=2)
    each = dl.sweep(BALANCER, servers=[1, 2, 4, 8], **full).mean("goodput") / [1, 2, 4, 8]
    assert abs(each - 10).max() < 0.5


def claim_probe():
    """Without a probe, the whole service is down for one start-up

    Without a readiness probe or retries, an update loses about one start-up's worth of traffic.

    With a probe, a new replica gets no traffic until it can answer, and the update waits for it.

    A slower update would mainly spread the errors out

    More replicas do not help either
    """
    assert abs(unprobed.mean("unavailability") - starts).max() < 1.5
    assert not probed.mean("unavailability").any() and probed.mean("serving_min").min() == 3
    for change in dict(servers=20), dict(min_ready_time=30, max_surge=0), dict(duration=2000):
        assert abs(dl.sweep(BALANCER, **STORY | change).mean("unavailability") - 30) < 1.5


def claim_surge():
    """The replicas that stay in service must carry the load.

    keeps four replicas in service, and takes twice as long
    """
    busy = dict(offered_load=0.85, max_unavailable=[0, 0.25], balancer="least_connections", reps=10)
    runs = dl.sweep(BALANCER, **STORY | busy, **probe)
    assert list(runs.mean("serving_min")) == [4, 3]
    assert runs.mean("latency_p99")[1] > 3 * runs.mean("latency_p99")[0]
    assert 1.9 < runs.mean("rollout_duration")[0] / runs.mean("rollout_duration")[1] < 2.1


def claim_stop():
    """A replica that waits until the balancer has dropped it, and then drains within its grace period, loses no request.

    Draining saves the requests that a replica already has.
    """
    rough = late | dict(service="exponential(1s)", seed=2)
    ways = dict(grace_period=0), {}, dict(stop_delay=3)
    for runs in stops.values(), [dl.sweep(BALANCER, **rough, **way) for way in ways]:
        exits, drains, waits = (one.mean("unavailability") for one in runs)
        assert exits > drains > 1 and waits == 0
    cut = dl.sweep(BALANCER, **late | dict(service="5s"), stop_delay=3, grace_period=4)
    assert cut.mean("unavailability") > 1


def claim_release():
    """No request may fail, the p99 over ten minutes must stay within 15 s"""
    for seed in range(1, 6):
        made = release_plan.release(pause=45, wait=5, grace=30, seed=seed)
        assert made.success_ratio == 1 and made.latency_p99 < 15 and made.rollout_duration < 300
        assert release_plan.release(pause=45, wait=5, grace=10, seed=seed).success_ratio < 1


def check_loss_without_a_probe():
    check("traffic lost without a probe", 30, unprobed.sel(startup_time=30), column="unavailability")


def check_no_loss_with_a_probe():
    check("traffic lost with a probe", 0, probed.sel(startup_time=30), column="unavailability")


def numbers():
    says("is down for one start-up: # s in", unprobed.sel(startup_time=30).mean("unavailability"))


def seconds_lost(*changes):
    return edited(*changes).mine.mean("unavailability")


def edit_1():
    says("falls only from # s to # s", *seconds_lost()[[0, -1]])
    says("it rises to # s", seconds_lost('balancer="least_connections"')[-1])


def edit_2():
    assert list(seconds_lost("max_attempts=2, retry_other_replica=True") > 0) == [
        True,
        True,
        True,
        False,
        False,
    ]


def edit_3():
    late = 'health_check="shallow", health_interval=1, panic_threshold=0, removal_delay=5'
    assert seconds_lost(late, "stop_delay=4").all() and not seconds_lost(late, "stop_delay=5").any()
    killed = seconds_lost(late, "stop_delay=5, grace_period=2")
    says("and # to # s are lost", killed.min(), killed.max())

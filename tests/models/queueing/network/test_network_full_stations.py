"""Capacities, blocking, deadlocks, disciplines, patience, changes of class and mixed loads in a network."""

import itertools
import math

import numpy as np
import pytest

import distlab as dl

DISCIPLINES = [
    "ps",
    "fifo",
    "lifo",
    "lifo_preemptive",
    "adaptive_lifo",
    "random",
    "srpt",
    "priority",
    "priority_preemptive",
]
pytestmark = pytest.mark.may_warn("overload", "unreached", "unsettled")


def simulate(**settings):
    return dl.run("queueing.network", method="simulation", seed=1, **settings)


def repeat(reps=20, **settings):
    return dl.sweep("queueing.network", method="simulation", seed=1, reps=reps, **settings)


def assert_near(sweep, column, expected):
    runs = sweep.array[column].ravel()
    assert abs(runs.mean() - expected) < 4 * runs.std(ddof=1) / math.sqrt(len(runs)), (runs.mean(), expected)


@pytest.mark.parametrize("limit", [{"queue": 0}, {"capacity": 3}])
def test_a_station_without_a_waiting_room_loses_what_erlang_says(limit):
    sweep = repeat(load="open", arrival_rate=200, servers=3, service="10ms", **limit)
    assert_near(sweep, "loss", (8 / 6) / (1 + 2 + 2 + 8 / 6))


def test_as_many_requests_give_up_as_palm_says():
    """With a mean patience equal to the mean service, the number of requests has a Poisson distribution."""
    load = 0.8
    sweep = repeat(load="open", discipline="fifo", patience="exponential(10ms)", duration=500)
    assert_near(sweep, "abandonment", 1 - (1 - math.exp(-load)) / load)


@pytest.mark.parametrize("discipline", DISCIPLINES)
@pytest.mark.parametrize("servers", [2, 20])
def test_one_station_of_a_network_is_the_single_station(discipline, servers):
    common = {"discipline": discipline, "servers": servers, "capacity": servers + 15}
    if discipline not in ("ps", "lifo_preemptive"):
        common["patience"] = "exponential(50ms)"
    rate, duration = 95 * servers, 60 / servers
    network = repeat(
        load="open",
        stations="name=only",
        classes=f"arrival_rate={rate / 2}; arrival_rate={rate / 2}",
        demands="job_class=0, station=0, service_time=5ms; "
        "job_class=1, station=0, service_time=exponential(15ms)",
        duration=duration,
        warmup=duration / 10,
        **common,
    )
    station = dl.sweep(
        "queueing.station",
        arrival_rate=rate,
        classes="service=5ms; service=exponential(15ms)",
        jobs=5700,
        reps=20,
        **common,
    )
    for column in ("latency_mean", "loss", "abandonment", "utilisation"):
        ours, theirs = network.array[column].ravel(), station.array[column].ravel()
        assert abs(ours.mean() - theirs.mean()) <= 4 * math.sqrt((ours.var() + theirs.var()) / 19), column


@pytest.mark.parametrize("discipline", ["fifo", "ps", "lifo_preemptive"])
def test_a_blocked_request_keeps_its_server(discipline):
    """Two equal stations without a buffer between them pass 2/3 of the rate of one (Hunt, 1956)."""
    stations = f"discipline={discipline}; capacity=1, when_full=block"
    sweep = repeat(stations=stations, clients=5, think_time=0, keep="station_load")
    assert_near(sweep, "throughput", 200 / 3)
    assert sweep.tables["station_load"]["blocked"][::2].mean() == pytest.approx(1 / 3, abs=0.01)
    assert (sweep.array["success_ratio"] == 1).all()


def test_clients_wait_for_a_station_that_blocks_and_fail_at_one_that_rejects():
    settings = {"clients": 3, "think_time": 0, "service": "10ms", "capacity": 1}
    waiting = simulate(when_full="block", **settings)
    assert (waiting.success_ratio, waiting.in_system_mean) == (1, 1)
    assert waiting.response == pytest.approx(0.03)
    assert simulate(when_full="reject", **settings).loss == pytest.approx(2 / 3, abs=0.001)


CYCLE = {
    "load": "open",
    "stations": "name=a, queue=1; name=b, queue=0",
    "routes": "origin=a, target=b; origin=b, target=a, probability=0.5",
    "when_full": "block",
    "discipline": "fifo",
}


def test_the_time_to_a_deadlock_is_that_of_the_markov_chain():
    """One server with one waiting place, to which a request returns with probability 1/2. It blocks itself if
    the place is taken."""
    arrival, service = 80, 100
    rates = [
        [-arrival, arrival, 0],
        [service / 2, -arrival - service / 2, arrival],
        [0, service / 2, -service],
    ]
    expected = np.linalg.solve(rates, -np.ones(3))[0]
    routes = "origin=0, target=0, probability=0.5"
    sweep = repeat(
        2000, load="open", stations="queue=1", routes=routes, when_full="block", duration=2, warmup=0
    )
    assert sweep.array["deadlocked"].all()
    assert_near(sweep, "deadlock_time", expected)


def test_nothing_leaves_a_deadlock_and_its_requests_fail():
    run = simulate(**CYCLE, warmup=0, pause="10ms", pause_start=0, pause_interval=1, keep="events")
    events = run.tables["events"]
    assert run.deadlocked
    assert events["end"][~events["failed"]].max() < run.deadlock_time
    assert (1 - run.success_ratio - run.loss) * (len(events) + 3) == pytest.approx(3)


def test_stations_are_not_deadlocked_while_a_waiting_request_will_give_up():
    run = simulate(**CYCLE | {"stations": "name=a, queue=1, patience=50ms; name=b, queue=0"})
    assert not run.deadlocked
    assert math.isnan(run.deadlock_time)
    assert run.abandonment > 0


def test_a_crash_frees_a_deadlock():
    run = simulate(**CYCLE, faults=dl.fault("crash", node="b", at=30, lasts=0.001), keep="events")
    events = run.tables["events"]
    assert run.deadlock_time < 30
    assert (~events["failed"] & (events["end"] > 30)).any()


@pytest.mark.parametrize(("discipline", "servers"), list(itertools.product(DISCIPLINES, [1, 18])))
def test_every_request_is_accounted_for_under_faults(discipline, servers):
    patience = "" if discipline == "ps" else ", patience=exponential(40ms)"
    run = simulate(
        classes=f"load=open, arrival_rate={70 * servers}; "
        f"load=closed, clients={4 * servers}, think_time=50ms",
        stations=f"name=a, queue=4{patience}; name=b, queue=1, when_full=block; "
        "name=c, queue=0, when_full=block",
        discipline=discipline,
        servers=servers,
        pause="30ms",
        pause_start=0.2,
        pause_interval=0.3,
        faults="kind=crash, node=b, at=1s, lasts=0.1s; kind=slow, node=c, amount=3, at=0.5s, lasts=1s; "
        "kind=pause, node=a, at=1.6s, lasts=0.1s; kind=crash, node=a, at=2s, lasts=0.1s",
        duration=3,
        warmup=0,
        keep=["jobs", "station_load"],
    )
    assert run.success_ratio + run.loss + run.abandonment == pytest.approx(1)
    jobs = run.tables["jobs"]
    served = jobs[jobs["outcome"] == 0]
    assert (served["arrival"] <= served["start"]).all()
    assert (served["departure"] - served["blocked"] - served["start"] >= served["size"] - 1e-8).all()
    assert served["blocked"].max() > 0
    for k, places in enumerate([4, 1, 0]):
        here = jobs[(jobs["station"] == k) & np.isfinite(jobs["departure"])]
        arrivals, departures = np.sort(here["arrival"]), np.sort(here["departure"])
        present = np.arange(1, len(here) + 1) - np.searchsorted(departures, arrivals, side="right")
        assert present.max() == servers + places


def test_a_slow_station_stretches_service_but_not_patience():
    slow = dl.fault("slow", node=0, amount=4, at=0, lasts=100)
    run = simulate(load="open", discipline="fifo", service="10ms", patience="25ms", faults=slow, keep="jobs")
    jobs = run.tables["jobs"][run.tables["jobs"]["departure"] < 60]
    served, gave_up = jobs[np.isfinite(jobs["start"])], jobs[np.isnan(jobs["start"])]
    np.testing.assert_allclose(served["departure"] - served["start"], 0.04, atol=1e-8)
    np.testing.assert_allclose(served["size"], 0.01)
    np.testing.assert_allclose(gave_up["departure"] - gave_up["arrival"], 0.025)


def test_a_request_that_starves_does_not_keep_the_run_going():
    run = simulate(
        classes="clients=2, think_time=0; clients=1, think_time=1s", discipline="priority", keep="class_load"
    )
    assert run.tables["class_load"]["throughput"][1] == 0


def lu_kumar(discipline, long_service, duration):
    """Lu and Kumar (IEEE Trans. Automatic Control 36(12), 1991): a request visits a, b, b and a."""
    return simulate(
        load="open",
        classes="name=fourth, load=none; name=second, load=none; name=first, arrival_rate=1; "
        "name=third, load=none",
        stations="name=a; name=b",
        routes="job_class=first, origin=a, target=b, becomes=second; "
        "job_class=second, origin=b, target=b, becomes=third; "
        "job_class=third, origin=b, target=a, becomes=fourth",
        service="exponential(0.1)",
        demands=f"job_class=second, station=b, service_time=exponential({long_service}); "
        f"job_class=fourth, station=a, service_time=exponential({long_service})",
        discipline=discipline,
        duration=duration,
    )


def test_the_network_of_lu_and_kumar_is_unstable_below_full_load():
    """Under these priorities the second and the fourth visit are never served at the same time, so the sum
    of their loads must be below 1 (Dai and Vande Vate, Operations Research 48(5), 2000)."""
    short, long = (lu_kumar("priority_preemptive", 0.6, duration) for duration in (4000, 40_000))
    assert long.utilisation < 0.7
    assert long.in_system_mean > 5 * short.in_system_mean > 1000
    assert lu_kumar("priority_preemptive", 0.45, 40_000).in_system_mean < 30
    assert lu_kumar("ps", 0.6, 40_000).in_system_mean == pytest.approx(2 * 0.7 / 0.3, rel=0.1)


def list_warnings(run, code):
    return [str(notice) for notice in run.warnings if notice.code == code]


@pytest.mark.parametrize("duration", [3000, 4000, 5000])
def test_a_backlog_that_grows_in_waves_is_an_overload(duration):
    assert len(list_warnings(lu_kumar("priority_preemptive", 0.6, duration), "overload")) == 1
    assert list_warnings(lu_kumar("priority_preemptive", 0.45, duration), "overload") == []
    assert list_warnings(lu_kumar("ps", 0.6, duration), "overload") == []


TWO_STATIONS = {"load": "open", "stations": "name=a; name=b"}


@pytest.mark.parametrize(
    ("settings", "warnings"),
    [
        ({"classes": "clients=3, think_time=0; load=open, arrival_rate=5", "discipline": "priority"}, 1),
        (TWO_STATIONS | {"pause": "100ms", "pause_interval": 0.1, "pause_start": 0}, 1),
        (TWO_STATIONS | {"pause": "8s", "pause_start": 8}, 0),
        (TWO_STATIONS | {"faults": "kind=load, amount=5, at=6s, lasts=2s"}, 0),
        (TWO_STATIONS | {"arrival_rate": 150, "queue": 5000}, 0),
    ],
)
def test_starvation_and_recurring_pauses_are_overloads_but_bursts_and_limits_are_not(settings, warnings):
    assert len(list_warnings(simulate(**settings), "overload")) == warnings


def test_a_run_ends_if_added_load_overloads_shared_servers():
    run = simulate(load="open", faults="kind=load, amount=5, at=4s", warmup=0, duration=8, keep="events")
    assert run.tables["events"]["sent"].max() < 8
    assert len(list_warnings(run, "overload")) == 1


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ({"routes": "origin=b, target=a"}, "routes, row 0 has no effect"),
        (
            {"routes": "job_class=x, origin=a, target=b", "demands": "job_class=y,station=b,service_time=1"},
            "demands, row 0 has no effect",
        ),
        ({"demands": "job_class=y, station=b, priority=0"}, "the discipline of b ignores it"),
    ],
)
def test_a_row_that_applies_to_no_request_is_reported(settings, text):
    network = {"classes": "name=x; name=y", "stations": "name=a, discipline=priority; name=b", "duration": 6}
    (warning,) = simulate(**network, **settings).warnings
    assert text in str(warning)


MIXED = {
    "classes": "name=api, load=open, arrival_rate=20; name=batch, load=closed, clients=3, "
    "think_time=exponential(50ms); name=reply, load=none",
    "stations": "name=web, service=8ms; name=db, discipline=fifo; name=wire, service=5ms, servers=none",
    "routes": "origin=web, target=db; origin=db, target=wire, becomes=reply; origin=wire, target=web; "
    "job_class=reply, origin=web, target=db, probability=0.2",
    "demands": "job_class=reply, station=web, service_time=2ms",
}


def test_mixed_loads_and_changes_of_class_are_solved_exactly():
    exact = dl.run("queueing.network", **MIXED, keep=True)
    np.testing.assert_allclose(exact.tables["station_load"]["visits"], [2.25, 1.25, 1.25])
    sweep = repeat(**MIXED, keep="class_load")
    for column in ("throughput", "response", "utilisation", "in_system_mean"):
        assert_near(sweep, column, exact[column])
    simulated = sweep.tables["class_load"]["response"].reshape(-1, 3).mean(axis=0)
    np.testing.assert_allclose(simulated, exact.tables["class_load"]["response"], rtol=0.03)


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        ({"capacity": 5}, "capacity.*use method=simulation"),
        ({"stations": "queue=0"}, "limited queue.*use method=simulation"),
        ({"discipline": "fifo", "patience": 1}, "patience; use method=simulation"),
        ({"discipline": "srpt"}, "by size.*use method=simulation"),
        ({"classes": "load=open; load=closed", "servers": 2}, "open and closed classes share"),
        ({"classes": "load=open, arrival_rate=200; load=closed"}, "open classes overload"),
        ({"method": "simulation", "patience": 1}, "patience has no effect with discipline = ps"),
        ({"method": "simulation", "capacity": 1, "servers": 2}, "below servers"),
        ({"method": "simulation", "discipline": "priority"}, "needs several rows"),
        ({"method": "simulation", "capacity": 0}, "capacity"),
        ({"classes": "load=closed; load=none"}, "no request becomes it"),
    ],
)
def test_what_does_not_hold_is_refused(wrong, text):
    with pytest.raises(ValueError, match=text):
        dl.run("queueing.network", **wrong)


def test_a_demand_that_replaces_an_earlier_one_is_named():
    network = {"classes": "name=api", "stations": "name=web; name=db", "clients": 4}
    row = "job_class=api, station=db"
    with pytest.raises(ValueError, match="row 1 repeats a setting of its job_class at db"):
        dl.run("queueing.network", **network, demands=f"{row}, service_time=1ms; {row}, service_time=2ms")
    other_cell = dl.run("queueing.network", **network, demands=f"{row}, service_time=1ms; {row}, visits=2")
    assert not other_cell.warnings


def test_a_route_back_makes_a_closed_cycle_with_blocking():
    """The jobs that are at b or blocked by it are 0 to 3, all equally likely. So b works 3/4 of the time."""
    cycle = "origin=a, target=b; origin=b, target=a, probability=0.999"
    limits = {"capacity": 2, "when_full": "block", "discipline": "fifo"}
    run = simulate(stations="name=a; name=b", routes=cycle, **limits, clients=3, think_time=0, duration=500)
    assert run.table("station_load")["throughput"] == pytest.approx([75, 75], rel=0.02)


def test_sixteen_classes_wait_as_cobham_says():
    """Class k waits W / ((1 - u[k - 1]) (1 - u[k])), where u[k] is the load of the classes up to k."""
    classes = dl.table({"arrival_rate": [4] * 16})
    run = simulate(load="open", classes=classes, discipline="priority", duration=2000)
    loads = 0.04 * np.arange(17)
    expected = 0.01 + 0.0064 / ((1 - loads[:-1]) * (1 - loads[1:]))
    assert run.table("class_load")["response"] == pytest.approx(expected, rel=0.1)


def test_sixteen_closed_classes_of_one_client_are_sixteen_clients():
    apart = dl.run("queueing.network", classes=dl.table({"clients": [1] * 16}), think_time=0.1)
    together = dl.run("queueing.network", clients=16, think_time=0.1)
    assert apart.throughput == pytest.approx(together.throughput)


@pytest.mark.parametrize(
    ("interarrival", "transform"),
    [("1s", lambda s: math.exp(-s / 60)), ("erlang(k=2, mean=1)", lambda s: (120 / (120 + s)) ** 2)],
)
@pytest.mark.parametrize("in_table", [False, True])
def test_other_arrivals_wait_as_in_a_g_m_1_queue(interarrival, transform, in_table):
    """The response time is 1 / (mu (1 - r)), where r solves r = A(mu (1 - r)) for the gaps' transform A."""
    root = 0.5
    for _ in range(200):
        root = transform(100 * (1 - root))
    source = {"classes": f"interarrival={interarrival}"} if in_table else {"interarrival": interarrival}
    sweep = repeat(load="open", arrival_rate=60, discipline="fifo", **source)
    assert_near(sweep, "response", 0.01 / (1 - root))
    assert math.isnan(sweep.theory("response"))


def test_methods_that_need_poisson_arrivals_refuse_others():
    regular = {"load": "open", "interarrival": "1s"}
    with pytest.raises(ValueError, match="interarrival .* no closed form"):
        dl.run("queueing.network", **regular)
    with pytest.raises(ValueError, match="exponential interarrival"):
        dl.rare("queueing.network", **regular, reaches=20)

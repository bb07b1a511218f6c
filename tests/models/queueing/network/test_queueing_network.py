"""Networks of stations: exact means against the enumerated Markov chain, and the simulation against both."""

import itertools
import pickle

import numpy as np
import pytest

import distlab as dl

MEANS = ("throughput", "response", "utilisation", "in_system_mean")
THREE = {
    "name": ["web", "app", "db"],
    "service": ["5ms", "exponential(12ms)", "9ms"],
    "visits": [1, 1.5, 2.3],
}


def enumerated(service, servers, clients, think):
    """Mean jobs [class, station] and throughput by class: global balance of all states.

    service[class][station] are means of exponential times, and every request visits all stations in order.
    The servers of a station are shared. A state has, for each class, the number of its clients at each
    station; the rest think.
    """
    classes, stations = len(service), len(servers)
    places = [p for p in itertools.product(range(max(clients) + 1), repeat=stations)]
    single = [[p for p in places if sum(p) <= n] for n in clients]
    states = list(itertools.product(*single))
    number = {state: i for i, state in enumerate(states)}
    rates = np.zeros((len(states), len(states)))
    for state, i in number.items():
        present = [sum(state[r][k] for r in range(classes)) for k in range(stations)]
        for r in range(classes):
            thinking = clients[r] - sum(state[r])
            for k in range(-1, stations):  # -1: the client thinks
                if k < 0:
                    rate = thinking / think[r]
                else:
                    busy = min(present[k], servers[k])
                    rate = busy * state[r][k] / present[k] / service[r][k] if present[k] else 0
                if rate > 0:
                    there = list(state[r])
                    if k >= 0:
                        there[k] -= 1
                    if k + 1 < stations:
                        there[k + 1] += 1
                    to = number[(*state[:r], tuple(there), *state[r + 1 :])]
                    rates[i, to] += rate
                    rates[i, i] -= rate
    balance = np.vstack([rates.T[:-1], np.ones(len(states))])
    share = np.linalg.solve(balance, np.eye(len(states))[-1])
    mean = np.einsum("s,srk->rk", share, np.array(states, float))
    return mean, [(clients[r] - mean[r].sum()) / think[r] for r in range(classes)]


@pytest.mark.parametrize("servers", [[1, 1], [2, 1], [3, 2]])
@pytest.mark.parametrize(
    ("clients", "service"),
    [([6], [[0.5, 0.3]]), ([3, 4], [[0.5, 0.3], [0.2, 0.9]]), ([1, 5], [[1, 2], [3, 1]])],
)
def test_exact_means_are_those_of_the_markov_chain(servers, clients, service):
    think = [1.0, 0.4][: len(clients)]
    mean, throughput = enumerated(service, servers, clients, think)
    cells = [(r, k) for r in range(len(clients)) for k in range(2)]
    run = dl.run(
        "queueing.network",
        stations=dl.table({"servers": servers}),
        classes=dl.table({"clients": clients, "think_time": think}),
        demands=dl.table(
            {
                "job_class": [r for r, _ in cells],
                "station": [k for _, k in cells],
                "service_time": [service[r][k] for r, k in cells],
            }
        ),
        keep=True,
    )
    np.testing.assert_allclose(run.tables["station_load"]["in_system"], mean.sum(axis=0), rtol=1e-9)
    np.testing.assert_allclose(run.tables["class_load"]["throughput"], throughput, rtol=1e-9)


@pytest.mark.parametrize("servers", [1, 2, 7, 40, 400])
@pytest.mark.parametrize("clients", [1, 39, 500])
def test_many_servers_lose_no_digits(servers, clients):
    """One station with a crowd is a birth-death chain."""
    weights = [0.0]
    for n in range(1, clients + 1):
        weights.append(weights[-1] + np.log((clients - n + 1) / 0.5 / (min(n, servers) / 0.01)))
    share = np.exp(np.array(weights) - max(weights))
    present = (share * np.arange(clients + 1)).sum() / share.sum()
    run = dl.run("queueing.network", clients=clients, think_time=0.5, service="10ms", servers=servers)
    assert run.in_system_mean == pytest.approx(present, rel=1e-9)
    assert run.throughput == pytest.approx((clients - present) / 0.5, rel=1e-9)


@pytest.mark.parametrize(
    "load",
    [
        {"clients": 30, "think_time": "0.3s"},
        {"load": "open", "arrival_rate": 40},
        {
            "clients": 30,
            "routes": dl.table(
                {"origin": ["web", "app", "db"], "target": ["app", "db", "web"], "probability": [1, 0.7, 0.2]}
            ),
        },
        {
            "classes": dl.table(
                {"name": ["buy", "look"], "clients": [5, 12], "think_time": ["0.1s", "exponential(1s)"]}
            ),
            "demands": dl.table(
                {"job_class": ["look"], "station": ["db"], "visits": [4], "service_time": ["3ms"]}
            ),
        },
    ],
    ids=["closed", "open", "routes", "classes"],
)
def test_simulation_agrees_with_the_exact_means(load):
    stations = dl.table(
        THREE
        | {"servers": [1, 2, 1], "discipline": ["fifo", "fifo", "ps"]}
        | {"service": ["exponential(5ms)", "exponential(12ms)", "9ms"]}
    )
    exact = dl.run("queueing.network", stations=stations, **load)
    sweep = dl.sweep(
        "queueing.network", stations=stations, method="simulation", duration=300, reps=20, seed=3, **load
    )
    for name in MEANS:
        found = sweep.stats(name)
        assert abs(found["mean"] - exact.metrics[name]) < 4 * found["se"], name
        assert sweep.theory(name) == pytest.approx(exact.metrics[name], rel=1e-9)


def test_bounds_hold_and_are_reached():
    stations = dl.table(THREE)
    clients = np.arange(1, 400)
    sweep = dl.sweep("queueing.network", stations=stations, clients=clients)
    assert (sweep.mean("throughput") <= sweep.mean("throughput_bound") * (1 + 1e-12)).all()
    assert (sweep.mean("response") >= sweep.mean("response_bound") * (1 - 1e-12)).all()
    assert sweep.mean("throughput")[-1] == pytest.approx(1 / 0.0207, rel=1e-6)
    assert (sweep.mean("bottleneck") == 2).all()
    assert sweep.mean("knee")[0] == pytest.approx((0.005 + 0.018 + 0.0207 + 1) / 0.0207)


ONE = dl.table({"visits": [1]})


def test_many_servers_and_clients_stay_within_the_range_of_a_double():
    """Three stations with 500 servers each are all but saturated: 50 000 replies a second at most."""
    run = dl.run("queueing.network", clients=60_000, servers=500, stations="name=a; name=b; name=c")
    assert run.throughput == pytest.approx(50_000, rel=0.001)
    assert run.response == pytest.approx(60_000 / run.throughput - 1)


STALL = {"load": "skipping", "clients": 1, "arrival_rate": 100, "service": "1ms", "method": "simulation"}


def test_a_load_generator_hides_a_stall():
    """Gil Tene's example: 100 s of replies after 1 ms, then a stall of 100 s."""
    how = {"pause": "100s", "pause_start": 100, "duration": 200, "warmup": 0}
    tool = dl.run("queueing.network", **STALL, **how, measure="send")
    user = dl.run("queueing.network", **STALL, **how, measure="intended_start")
    assert tool.latency_mean == pytest.approx(0.011, rel=0.01)
    assert tool.quantile("latency", [0.75, 0.9999]) == pytest.approx([0.001, 0.001], rel=0.01)
    assert user.latency_mean == pytest.approx(25, rel=0.01)
    assert user.latency_p50 == pytest.approx(0.001, rel=0.01)
    assert user.quantile("latency", 0.75) == pytest.approx(50, rel=0.01)
    assert tool.true_latency_mean == user.latency_mean
    assert user.omitted == pytest.approx(0.5, abs=0.001)


def test_without_a_stall_both_measures_agree():
    runs = [dl.run("queueing.network", **STALL, measure=m) for m in ("send", "intended_start")]
    assert runs[0].latency_mean == runs[1].latency_mean == pytest.approx(0.001)
    assert runs[0].omitted == 0


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        ({"load": "skipping"}, "use method=simulation"),
        ({"method": "exact", "pause": "1s"}, "use method=simulation"),
        ({"discipline": "fifo", "service": "10ms"}, "use ps, or method=simulation"),
        ({"method": "simulation", "warmup": 60, "duration": 60}, "leaves nothing"),
        (
            {"stations": ONE, "routes": dl.table({"origin": [0], "target": [0]})},
            "never finished",
        ),
        (
            {
                "stations": ONE,
                "routes": dl.table({"origin": [0, 0], "target": [0, 0], "probability": [0.6, 0.6]}),
            },
            "more than 1",
        ),
        ({"stations": dl.table({"visits": [0, 0]})}, "visit no station"),
    ],
)
def test_what_has_no_answer_is_refused(wrong, text):
    with pytest.raises(ValueError, match=text):
        dl.run("queueing.network", **wrong)


def test_an_overloaded_open_network_has_no_steady_state():
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        run = dl.run("queueing.network", load="open", arrival_rate=150)
    assert run.response == np.inf
    assert run.throughput == pytest.approx(100)


def test_sweeps_of_exact_means_know_that_they_are_exact():
    exact = dl.sweep("queueing.network", clients=[1, 10, 100])
    assert exact.model.exact
    assert exact.reps == 1
    assert "exact" in exact.summary() or "±" not in exact.summary()
    assert pickle.loads(pickle.dumps(exact)).model.exact
    both = dl.sweep("queueing.network", method=["exact", "simulation"], duration=20, reps=3)
    assert not both.model.exact
    assert (
        dl.solve("queueing.network", vary="clients", between=(1, 500), column="response", target=0.5).value
        == 150
    )


def test_blank_cells_follow_the_parameters_of_each_point():
    """The filled tables of one row serve the next one only if nothing in them changes."""
    stations = [dl.table({"visits": [1, 2]}), dl.table({"visits": [3], "servers": [1]})]
    axes = {"servers": [1, 2], "clients": [5, 9], "service": ["10ms", "20ms"]}
    sweep = dl.sweep("queueing.network", stations=stations, **axes, threads=1)
    for at in np.ndindex(sweep.shape):
        point = {name: values[i] for (name, values), i in zip(axes.items(), at[1:], strict=True)}
        alone = dl.run("queueing.network", stations=stations[at[0]], **point)
        assert sweep.mean("throughput")[at] == alone.throughput, at


def test_ciw_finds_the_same_network():
    """An independent simulator, with routing probabilities."""
    ciw = pytest.importorskip("ciw", reason="optional: ciw is not installed")
    network = ciw.create_network(
        arrival_distributions=[ciw.dists.Exponential(10), None, None],
        service_distributions=[ciw.dists.Exponential(rate) for rate in (60, 30, 20)],
        routing=[[0.0, 0.5, 0.3], [0.6, 0.0, 0.2], [0.7, 0.0, 0.0]],
        number_of_servers=[1, 2, 1],
    )
    ciw.seed(1)
    simulation = ciw.Simulation(network)
    simulation.simulate_until_max_time(400)
    visits = [len([r for r in simulation.get_all_records() if r.node == k]) / 400 for k in (1, 2, 3)]
    waits = [
        np.mean([r.exit_date - r.arrival_date for r in simulation.get_all_records() if r.node == k])
        for k in (1, 2, 3)
    ]
    run = dl.run(
        "queueing.network",
        load="open",
        arrival_rate=10,
        stations=dl.table({"service": [1 / 60, 1 / 30, 1 / 20], "servers": [1, 2, 1]}),
        routes=dl.table(
            {"origin": [0, 0, 1, 1, 2], "target": [1, 2, 0, 2, 0], "probability": [0.5, 0.3, 0.6, 0.2, 0.7]}
        ),
        keep=True,
    )
    load = run.tables["station_load"]
    np.testing.assert_allclose(load["throughput"], visits, rtol=0.05)
    np.testing.assert_allclose(load["in_system"] / load["throughput"], waits, rtol=0.15)


def test_the_bottleneck_of_several_classes_is_the_busiest_station_of_the_markov_chain():
    random = np.random.default_rng(1)
    misled_by_clients = 0
    for _ in range(60):
        servers, clients = random.integers(1, 3, 2).tolist(), random.integers(1, 5, 2).tolist()
        service, think = 10 ** random.uniform(-2, 0, (2, 2)), 10 ** random.uniform(-2, 2, 2)
        _, throughput = enumerated(service, servers, clients, think)
        busy = np.array(throughput) @ service / servers
        settings = {
            "stations": dl.table({"servers": servers}),
            "classes": dl.table({"clients": clients, "think_time": think}),
            "demands": dl.table(
                {"job_class": [0, 0, 1, 1], "station": [0, 1, 0, 1], "service_time": service.ravel()}
            ),
        }
        run = dl.run("queueing.network", **settings)
        assert run.bottleneck == busy.argmax()
        assert run.utilisation == pytest.approx(busy.max())
        if servers == [1, 1]:
            assert run.theory["utilisation"] == pytest.approx(busy.max())
        misled_by_clients += (np.array(clients) @ service / servers).argmax() != busy.argmax()
    assert misled_by_clients >= 5


@pytest.mark.parametrize("method", ["exact", "simulation"])
@pytest.mark.may_warn("unsettled")
def test_a_few_eager_clients_make_the_bottleneck(method):
    run = dl.run(
        "queueing.network",
        method=method,
        classes="name=people, clients=100, think_time=10s; name=batch, clients=4, think_time=0",
        stations="name=web, service=10ms; name=db, service=5ms",
        demands="job_class=batch, station=web, visits=0",
    )
    assert (run.bottleneck, run.utilisation) == (1, pytest.approx(1))


def test_an_overloaded_station_passes_on_only_what_it_can():
    """Half of 200/s go to a station that can do 50/s, and from there to one that needs 12 ms."""
    run = dl.run(
        "queueing.network",
        load="open",
        arrival_rate=200,
        stations="name=a, service=exponential(20ms); name=b, service=exponential(1ms); name=c, service=12ms",
        routes="target=a, probability=0.5; target=b, probability=0.5; origin=a, target=c",
        keep=True,
    )
    assert run.throughput == pytest.approx(150)
    assert run.throughput_bound == pytest.approx(150)
    load = run.tables["station_load"]
    np.testing.assert_allclose(load["throughput"], [50, 100, 50])
    np.testing.assert_allclose(load["utilisation"], [1, 0.1, 0.6])
    np.testing.assert_allclose(load["in_system"], [np.inf, 0.1 / 0.9, 0.6 / 0.4])


@pytest.mark.parametrize("seed", range(24))
@pytest.mark.may_warn("overload")
def test_exact_flows_under_overload_are_those_of_a_long_simulation(seed):
    random = np.random.default_rng(seed)
    means = random.uniform(0.005, 0.03, 3).round(4)
    shape, discipline = [("exponential({})", "fifo"), ("exponential({})", "ps"), ("{}", "ps")][seed % 3]
    settings = {
        "load": "open",
        "classes": "arrival_rate=200; arrival_rate=150",
        "stations": "; ".join(
            f"service={shape.format(mean)}, discipline={discipline}, servers={random.integers(1, 3)}, "
            f"visits={random.choice([0.4, 1, 2.5])}"
            for mean in means
        ),
        "keep": ["station_load", "class_load"],
    }
    if discipline == "ps":
        settings["demands"] = f"job_class=1, station=0, service_time={shape.format(3 * means[0])}"
    if seed % 2:
        settings["routes"] = dl.table(
            {"origin": [0, 0, 1, 1, 2], "target": [1, 2, 0, 2, 0], "probability": random.uniform(0.1, 0.5, 5)}
        )
    exact = dl.run("queueing.network", **settings)
    simulated = dl.run("queueing.network", method="simulation", duration=150, warmup=50, **settings)
    assert exact.response == np.inf
    for table in ("station_load", "class_load"):
        rates = exact.tables[table]["throughput"]
        noise = np.sqrt(rates / 100)  # of a Poisson count over the measured time
        assert (abs(simulated.tables[table]["throughput"] - rates) < 5 * noise + 0.02).all()
    utilisations = [run.tables["station_load"]["utilisation"] for run in (exact, simulated)]
    np.testing.assert_allclose(*utilisations, atol=0.04)


def test_the_throughput_of_an_overloaded_shared_server_is_unknown_for_other_distributions():
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        run = dl.run("queueing.network", load="open", arrival_rate=150, service="uniform(5ms, 15ms)")
    assert np.isnan(run.throughput)
    assert (run.response, run.utilisation) == (np.inf, 1)

"""The conclusions of L12.03. The tests run them with the notebook's variables."""

from distlab.lesson.graders import balancer_layers

BALANCER = "services.load_balancer"
four, seven = both.sel(layer="layer 4"), both.sel(layer="layer 7")
busiest = four.mean("imbalance")[1]


def claim_uneven():
    """With 40 connections, the busiest server gets # times its share

    a few lasting connections can load the servers very unevenly
    """
    assert 2.2 < busiest < 2.8 and 0.09 < four.mean("unconnected")[1] < 0.17
    long = dl.sweep(BALANCER, **catalogue, layer="l4", connections=40, duration=300, reps=6, seed=2)
    assert long.mean("imbalance") > 2


def claim_formula():
    """With random picks among 20 servers, roughly"""
    rough = 1 + 2 / (four.coords["connections"] / 20) ** 0.5
    assert abs(four.mean("imbalance") / rough - 1).max() < 0.12


def claim_round_robin():
    """That is enough if all clients are alike and one balancer sees all connections.

    Equal numbers of connections are not equal amounts of work.
    """
    turns = catalogue | dict(balancer="round_robin", layer="l4", connections=40, duration=100, reps=3)
    alike, unlike = dl.sweep(BALANCER, **turns, zipf=[0, 1.5]).mean("imbalance")
    assert alike < 1.07 and unlike > 5
    assert dl.sweep(BALANCER, **turns, balancers=40).mean("imbalance") > 1.8


def claim_requests():
    """Here, no request has had to wait.

    it can spread one client's requests

    Layer 7 can route requests by their content.
    """
    requests = dl.run(BALANCER, **three, keys=3, keep="events").table("events")
    assert requests["latency"][requests["time"] < 10.5].max() < 1.001
    assert seven.mean("imbalance").max() < 1.15 and balancer_layers.same_server("l7_path") == 100


def claim_new_server():
    """a new server gets nothing until a client connects. A maximum age makes the existing clients reconnect."""
    assert balancer_layers.new_share("l4") == 0 and 45 < balancer_layers.new_share("l4_age") < 55
    endless = catalogue | dict(
        servers=2, added_servers=1, added_at=3, layer="l4", connections=4, duration=100
    )
    for seed in range(3):
        one = dl.run(BALANCER, **endless | dict(balancer="least_connections"), keep="servers", seed=seed)
        assert one.table("servers")["calls"][2] == 0


def check_connections_at_the_fullest_server():
    check("connections at the fullest server (× the mean)", "theory", four, column="connection_imbalance")


def numbers():
    says("server gets # times its share, and # % of the", busiest, 100 * four.mean("unconnected")[1])
    says("when the average one is # % busy.", 100 / busiest)


def edit_1():
    mine = edited(then='mine.plot(y="imbalance")').mine
    p99 = 1000 * mine.mean("latency_p99")
    assert p99[1] < 250 < p99[2]
    says("every tenth, the p99 is # ms", p99[2], to=10)
    says("over the run is only #:", mine.mean("imbalance")[2])


def edit_2():
    fewer, enough = edited("requests_per_connection=100, connections=[100, 200]").mine.mean("latency_p99")
    assert fewer > 0.25 > enough


def edit_3():
    alike = edited('balancer="least_connections"', warns=["flat_axis"]).mine
    says("Yes, # ms.", 1000 * alike.mean("latency_p99")[-1])
    unequal = edited('balancer="least_connections", zipf=0.7', warns=["flat_axis", "overload"]).mine
    says("the p99 is # s in this", unequal.mean("latency_p99")[-1])

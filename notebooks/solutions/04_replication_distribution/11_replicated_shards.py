"""The conclusions of L04.11. The tests run them with the notebook's variables."""

import numpy as np

RATE, MACHINES, FULL = 3900, 6, 1000  # reads a second, machines, and the reads that fill one
OWN = RATE / MACHINES
HEARTBEAT_INPUTS = 20 * (1 + 2 + 2) + 1 / 0.15  # the last term is the leader's check of its majority
ELECTION = 1 + 1 / 3  # s, the mean of the smaller of two draws between 1 and 2

settled = dl.sweep(
    "lab.testbed",
    **store | {"seed": 2},
    shards=[6, 30],
    arrival_rate=RATE,
    faults=dl.fault("crash", node=0, at=0.5),
    warmup=5,
    duration=6,
    reps=6,
    keep=["machines", "shards"],
)


def rows_of(table, point):
    """The rows of a kept table at one point of `settled`, by repetition."""
    return settled.tables[table][settled.tables[table]["point"] == point].reshape(6, -1)


def top_share(zipf, step=1200):
    """The share of the reads that go to the keys 0, step, 2 step and so on."""
    weights = [rank**-zipf for rank in range(1, 1201)]
    return sum(weights[::step]) / sum(weights)


def claim_one_survivor():
    """With six shards, # % of the reads fail in the end.

    A dead machine's load goes only to the machines that have replicas of its shards.

    So both of its shards fail, which is 2 of 6, while four machines are a third idle.
    """
    assert np.allclose(settled.array["success_ratio"][0], 4 / 6, atol=0.03)
    for shards, machines in zip(rows_of("shards", 0), rows_of("machines", 0), strict=True):
        heir = machines["leads"].argmax()
        assert heir in (1, 2) and machines["workers"][heir] > 0.99
        assert np.allclose(np.delete(machines["workers"], [0, heir]), OWN / FULL, atol=0.1)
        assert list(np.flatnonzero(shards["throughput"]["num"] == 0)) == [0, heir]


def claim_many_survivors():
    """With thirty shards, on the same machines, none do.

    Many small shards spread that load over the survivors, so each needs less spare capacity.

    no survivor has a replica of more than two of them
    """
    assert (settled.array["success_ratio"][1] == 1).all()
    machines = rows_of("machines", 1)[:, 1:]
    assert machines["leads"].max() <= 5 + 2 and (machines["leads"].sum(axis=1) == 30).all()
    assert np.allclose(machines["workers"], machines["leads"] * RATE / 30 / FULL, atol=0.1)


def claim_skew():
    """Under skew, more shards add capacity only until every machine leads one."""
    for zipf in (0, 1, 1.5):
        measured = skewed.sel(zipf=zipf).mean("throughput")
        by_hand = [FULL / top_share(zipf, min(count, MACHINES)) for count in counts]
        assert np.allclose(measured, by_hand, rtol=0.04)
        assert np.allclose([capacity(count, zipf) for count in counts], by_hand)


def claim_elections():
    """Shards do not shorten an election, but they limit who notices it.

    With spread leaders, a sixth of the shards stop

    With packed leaders, half of them do.
    """
    for leaders, share in ("spread", 1 / 6), ("packed", 1 / 2):
        measured = elections.sel(leaders=leaders).mean("unavailability")
        assert np.allclose(measured, ELECTION * np.array([1, share, share, share]), rtol=0.15)
    assert not elections.array["lost"].any()


def claim_heartbeats():
    """Heartbeats cost in proportion to the number of shards."""
    by_hand = np.array([6, 120, 240, 480]) * HEARTBEAT_INPUTS * 50e-6 / MACHINES
    assert np.allclose(idle.mean("machines.0.processor"), by_hand, rtol=0.01, atol=0.001)


def check_the_load():
    check("reads a second that arrive", RATE, crash, column="offered")


def numbers():
    says("With six shards, # % of the reads fail", 100 * (1 - settled.mean("success_ratio")[0]))
    says("the top key gets # % of the reads, and its machine # %", 100 * top_share(1), 100 * top_share(1, 6))
    says("full at about # reads a second", skewed.sel(zipf=1).mean("throughput")[-1], to=1000)
    says("the top key alone gets # %", 100 * top_share(1.5))
    says("so the mean is about # s", elections.sel(leaders="spread").mean("unavailability")[-1])
    says("That makes # inputs a second", HEARTBEAT_INPUTS)
    says("/ 6 = # % of every processor", 100 * idle.mean("machines.0.processor")[-1])
    says("heartbeats need only about # % of a processor", 100 * 30 * HEARTBEAT_INPUTS * 50e-6 / MACHINES)


def edit_1():
    few, some, many = edited("shards=[6, 30, 240]", warns=["overload"]).mine.mean("throughput")
    says("About #, after # with six shards and # with", many, few, some, to=100)


def edit_2():
    crashed = edited('leaders="packed"', warns=["overload"]).mine.mean("throughput")
    for reads in edited('leaders="packed"', "faults=None").mine.mean("throughput"):
        says("Yes, from # to between # and #", reads, crashed.min(), crashed.max(), to=100)


def edit_3():
    writes = "faults=None", 'read_fraction=0, write_work="1ms"', "group_size=[1, 3, 5]"
    for one, three, five in edited(*writes, "shards=[6, 30]", "reps=1", warns=["overload"]).mine.mean(
        "throughput"
    ):
        says("(3) # a second, whatever", three, to=100)
        says("one replica it is #, and with five #", one, five, to=100)

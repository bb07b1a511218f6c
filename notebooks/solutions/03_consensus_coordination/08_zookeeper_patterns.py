"""The conclusions of L03.08. The tests run them with the notebook's variables."""

from distlab.lesson.graders.coordination import Rereader, Writer, ZooKeeper

zookeeper = dl.preset("zookeeper", nodes=1, delay="50ms", hold="400ms")
clients = deployment["clients"]
local, synced = (reads.sel(read=name) for name in ("plain read", "sync, then read"))
configuration = dl.Cluster(
    nodes=[Writer, ZooKeeper, Rereader],
    store="n1",
    data={"/limit": 10},
    path="/limit",
    reads="getData",
    writes=[("n0", 0.8, "setData(20)", "/limit", 20), ("n0", 1.3, "setData(30)", "/limit", 30)],
    delay=0.4,
    ordering="fifo",
    duration=3,
    heal_time=0,
)
PAUSES = dict(session_timeout=2, tick_time=0.2, fsync="2ms", client_pause_rate=0.06, duration=20)
ELECTION = dict(PAUSES, recipe="leader", clients=2, hold=60, client_pause=4)


def claim_herd():
    """With 100 clients, the simple lock causes # watch events, and the queue causes #.

    a release wakes only the next client

    the events grow with the square of their number

    a real ZooKeeper with 8 and 24 clients, which gave the same counts as the model
    """
    assert list(simple.mean("notifications")) == [n * (n - 1) / 2 for n in clients]
    assert list(queue.mean("notifications")) == [n - 1 for n in clients]
    assert [row.real for row in real] == [28, 276]
    for recipe, events in (("herd_lock", 276), ("lock", 23)):
        runs = dl.sweep(
            zookeeper, recipe=recipe, clients=24, nodes=[3, 5], delay="exponential(2ms)", reps=10, seed=1
        )
        assert (runs.array["notifications"] == events).all()
        assert not runs.array["two_holders"].any()


def claim_configuration():
    """gets the latest configuration, but can skip values"""
    varied = configuration.replace(delay="uniform(10ms, 500ms)", duration=30)
    seen = {tuple(data["/limit"] for data in varied.run(seed=seed).nodes["n2"]["seen"]) for seed in range(30)}
    assert seen == {(10, 20, 30), (10, 30)}


def claim_discovery():
    """A crashed instance stays listed until its session expires"""
    for duration, listed in ((4.2, {"/web/a", "/web/b"}), (30, {"/web/b"})):
        varied = discovery.replace(delay="uniform(10ms, 300ms)", duration=duration)
        assert all(set(varied.run(seed=seed).nodes["n3"]["seen"][-1]) == listed for seed in range(15))


def claim_frozen_leader():
    """A frozen leader can lose its session and still believe that it leads."""
    runs = dl.sweep(zookeeper, **ELECTION, reps=30, seed=1)
    assert (runs.array["two_holders"] > 0).sum() >= 5
    assert not runs.array["violations"].any()


def claim_stale_reads():
    """A plain read can be stale

    With it, a read takes longer but is current
    """
    assert local.mean("stale_fraction") > 0 == synced.mean("stale_fraction")
    assert synced.mean("read_latency_mean") > local.mean("read_latency_mean")


def claim_same_duration():
    """lasts about # s with either lock"""
    lasts = [lock.mean("acquire_latency_max", per_run=True)[-1] for lock in (simple, queue)]
    assert abs(lasts[0] - lasts[1]) < 1


def check_events_by_formula():
    check("events of the simple lock, by formula", 100 * 99 / 2, guess.measured, tolerance=0)


def check_events_of_a_real_server():
    simulated = simple.sel(clients=24).mean("notifications")
    check("events with 24 clients in a real ZooKeeper", real[1].real, simulated, tolerance=0)


def check_reads_after_sync():
    check("reads after sync that miss a write", 0, synced, column="violations")


def numbers():
    says("clients, the simple lock causes # watch events,", guess.measured)
    says("events, and the queue causes #.", queue.mean("notifications")[-1])
    says("the deployment lasts about # s with", queue.mean("acquire_latency_max", per_run=True)[-1])
    says("# % of the reads miss", 100 * local.mean("stale_fraction"))


def edit_1():
    crowd = edited(('"acquire_latency_max"', '"acquire_latency_p50"')).mine.sel(clients=20)
    says("its median is # ms, against # ms", *1000 * crowd.mean("acquire_latency_p50"), to=5)
    says("wait for up to # s.", crowd.sel(recipe="simple lock").mean("acquire_latency_max"))


def edit_2():
    herd, fair = edited("clients=10", "rounds=[1, 5, 20, 100]").mine.mean("acquire_latency_max")
    says("stays at # s", fair.max())
    says("grows to # s at 100 rounds", herd[-1])


def edit_3():
    mine = edited(
        ("rounds=20,", ""),
        ('"acquire_latency_max"', '"two_holders"'),
        'recipe="leader", clients=3, hold="1000s", duration="300s", '
        'client_pause_rate=0.05, client_pause="exponential(3s)"',
        "session_timeout=[1, 2, 4, 10, 20]",
        warns=["setting"],
    ).mine
    overlap = mine.mean("two_holders")
    assert overlap[0] == overlap[1] == overlap[2] > overlap[3] >= overlap[4]

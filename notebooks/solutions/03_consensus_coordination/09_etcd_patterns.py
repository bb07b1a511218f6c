"""The conclusions of L03.09. The tests run them with the notebook's variables."""

from distlab.lesson.graders.coordination import Controller, Etcd

etcd = dl.preset("etcd_coordination")
plain = dl.Cluster(
    nodes=[Controller, Etcd, Controller],
    store="n1",
    data={},
    ttl=2,
    work=0.7,
    guarded=False,
    faults=dl.faults(dl.fault("pause", node=0, at=1, lasts=4.4)),
    delay=0.2,
    ordering="fifo",
    duration=6.8,
    heal_time=0,
)
guarded = plain.replace(guarded=True)


def claim_takeover():
    """After a crash, the takeover takes most of a TTL

    your promise of 6 s needs a TTL of 5 s
    """
    for ttl, mean in zip((2, 5, 10, 15), crashes.mean("handoff_mean"), strict=True):
        assert 0.8 * ttl < mean < ttl
    longer = dict(
        recipe="leader", clients=3, hold="uniform(5s, 15s)", delay="exponential(1ms)", duration=3000
    )
    for ttl in (5, 6, 15):
        one = dl.run(etcd, **longer, session_timeout=ttl, seed=1)
        assert abs(one.handoff_mean / (5 / 6 * ttl + 0.25) - 1) < 0.04
        assert ttl < one.handoff_max < ttl + 0.6


def claim_handover():
    """A controller that shuts down deletes its key, and is replaced at once."""
    orderly = dl.sweep(etcd, recipe="lock", clients=3, hold=5, session_timeout=15, reps=10, seed=1)
    assert orderly.mean("handoff_max") < 0.05


def claim_short_ttl():
    """loses its lease sooner, and may write on when it wakes up"""
    overlap = mine.mean("two_holders")
    assert overlap[0] > overlap[2] > overlap[-1]


def claim_election():
    """the oldest key decides which one is active"""
    assert not crashes.array["two_holders"].any()
    calm = plain.replace(faults=None, delay="uniform(10ms, 200ms)")
    for seed in range(20):
        store = calm.run(seed=seed).nodes["n1"]
        assert min(store["created"], key=store["created"].get) == f"/election/{store['data']['/plan']}"


def late_writes(cluster, seed):
    """Writes of the plan by a controller whose key is gone."""
    keys, late = {}, 0
    for _, key, value in cluster.replace(delay="uniform(150ms, 250ms)").run(seed=seed).nodes["n1"]["history"]:
        keys[key] = value
        late += key == "/plan" and keys[f"/election/{value}"] is None
    return late


def claim_guard():
    """A lease alone does not stop a frozen controller from writing later.

    A transaction that compares the create revision of its key does.
    """
    assert sum(late_writes(plain, seed) for seed in range(30)) >= 5
    assert not any(late_writes(guarded, seed) for seed in range(30))


def claim_list_then_watch():
    """List and then watch from the next revision, so that no change falls in between"""
    varied = registry.replace(delay="uniform(10ms, 900ms)", duration=60)
    for seed in range(30):
        nodes = varied.run(seed=seed).nodes
        assert nodes["n3"]["data"] == nodes["n2"]["data"] == {"/web/limit": 20}
    restart = dl.faults(dl.fault("crash", node=2, at=3.4, lasts=0.3))
    nodes = registry.replace(faults=restart).run(seed=1).nodes
    assert nodes["n3"]["data"] == nodes["n2"]["data"] == {"/web/limit": 20, "/web/a": ""}


def check_watches_survive_crashes():
    servers = dict(crash_rate=0.1, restart="2s", duration=60)
    moves = dl.sweep(etcd, clients=10, hold=5, session_timeout=10, **servers, reps=10, seed=1)
    check("watches lost in ten runs with crashing servers", 0, moves, column="violations")


def check_takeover_by_formula():
    check("mean takeover, by formula", 15 * 5 / 6 + 0.25, guess.measured, tolerance=0.04, unit="s")


def numbers():
    says("on average # s if", guess.measured)
    says("A real etcd took # s to", dl.measurements("etcd", "lease", "handoff", ttl=15)[0].real)
    says("of 3 s stayed for # s.", dl.measurements("etcd", "orphan", ttl=3)[0].real)


def suitable_ttls(*changes):
    longest = '"handoff_mean"}', '"handoff_mean", "longest takeover": "handoff_max"}'
    mine = edited(longest, *changes).mine
    ttls, is_alone = mine.coords["session_timeout"], mine.mean("two_holders") == 0
    return list(ttls[is_alone]), list(ttls[is_alone & (mine.mean("handoff_max") <= 6)])


def edit_1():
    assert suitable_ttls() == ([15], [])
    assert suitable_ttls('client_pause="exponential(0.5s)"')[1] == [3, 5]


def edit_2():
    mine = edited('election_timeout="5s"', warns=["setting"]).mine
    says("a takeover takes about # s", mine.mean("handoff_mean")[0])


def edit_3():
    crashing = 'faults=dl.faults(dl.fault("crash", node="leader", every="10s", lasts="2s"))'
    mine = edited(crashing, then='mine.plot(y="handoff_max")').mine
    says("up to # s here", mine.sel(session_timeout=15).mean("handoff_max"))

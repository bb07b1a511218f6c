"""The conclusions of L03.04. The tests run them with the notebook's variables."""

down = dict(enumerate(store.mean("downtime_per_year") / 60, start=1))
p99 = dict(enumerate(1000 * speed.mean("write_latency_p99"), start=1))
by_centres = dict(enumerate(centres.mean("downtime_per_year") / 60, start=1))


def claim_even_sizes():
    """With four servers, the store is down about twice as long as with three

    so the store survives no more failures than before.

    With independent failures, that extra voter even adds downtime.
    """
    assert 1.9 < down[4] / down[3] < 2
    assert down[5] < down[3] < down[4] < down[2]
    assert list(store.mean("resilience")) == [0, 0, 1, 1, 2, 2, 3]
    for up in 0.6, 0.9, 0.999:
        times = dl.sweep("quorum.system", nodes=range(1, 9), node_availability=up).mean("downtime_per_year")
        assert (times[1::2] > times[::2]).all()


def claim_overlap():
    """Any two majorities share a server, so a read meets the last confirmed write.

    Exactly half is not enough

    With quorums of three, both sides would have refused to work.
    """
    assert store.mean("reads_meet_writes").all()
    assert store.mean("writes_meet_writes").all()
    assert not dl.run("quorum.system", nodes=4, read_quorum=2, write_quorum=2).reads_meet_writes
    assert halves.stale_fraction > 0
    runs = dl.sweep(dl.preset("unretried_quorums"), **FIVE, faults=crashes, duration=16, reps=50, seed=1)
    assert not (runs.array["stale_fraction"] > 0).any()
    assert dl.run(dl.preset("unretried_quorums"), **HALVES, r=3, w=3, duration=5, seed=3).success_ratio == 0


def claim_latency():
    """A write is as slow as the last reply that it needs."""
    assert all(p99[size] < p99[size + 1] for size in range(1, 5))


def claim_placement():
    """A store survives the loss of a data centre only if a majority of its servers is outside it.

    which is no better than in one
    """
    for counts in (3, 3, 0), (3, 2, 0), (1, 1, 1), (2, 1, 1), (2, 2, 1), (3, 2, 1), (3, 3, 1):
        sites = [site for site, count in zip(REPLY, counts, strict=True) for _ in range(count)]
        assert (placed(sites).zone_resilience >= 1) == (2 * max(counts) < sum(counts))
    assert by_centres[2] >= by_centres[1] > 10 * by_centres[3]


def claim_common_cause():
    """look for a store that is down for less than 100 minutes"""
    for zones in 1, 2, 3:
        sizes = dl.sweep("quorum.system", nodes=range(1, 8), zones=zones, zone_availability=0.999)
        assert (sizes.mean("downtime_per_year").min() / 60 < 100) == (zones == 3)


def claim_liars():
    """A larger quorum is safer against liars, but is live less often.

    Two majorities of four may share only one server

    Two quorums of five share at least three servers
    """
    assert list(liars.mean("overlap")) == [1, 3, 5, 7]
    for share in 0.001, 0.01, 0.1:
        sizes = dl.sweep("quorum.system", quorum, nodes=7, lie_probability=share)
        for column in "unsafe_probability", "availability":
            assert (sizes.mean(column)[1:] < sizes.mean(column)[:-1]).all()


def check_any_liar():
    check("any of seven servers lies", 1 - 0.99**7, liars.mean("unsafe_probability")[0], tolerance=1e-9)


def check_binomial_formula():
    check("downtime, against the binomial formula", "theory", store, column="downtime_per_year")


def numbers():
    says("as long as with three: # minutes a year against #. With five,", down[4], down[3])
    says("it is down for only # minutes.", down[5])
    says("of the writes finish within # ms. With all five, that takes # ms", p99[3], p99[5])
    says("two centres are down for # minutes a", by_centres[2])
    says("In three centres, they are down for # minutes", by_centres[3])
    says("That has a probability of # %.", 100 * liars.mean("unsafe_probability")[0])
    says("the probability falls to # %.", 100 * liars.mean("unsafe_probability")[1])


def edit_1():
    assert not edited().mine.mean("zone_resilience").any()
    latencies = []
    for zone in 1, 2:
        second_vote = f"zone={zone}, votes=1", f"zone={zone}, votes=2"
        assert edited(second_vote).mine.mean("zone_resilience").all()
        latencies.append(1000 * edited(second_vote, "nodes_down=1").mine.mean("write_latency_p50")[0])
    says("writes then take # ms or # ms", *latencies)


def edit_2():
    rows = '[dict(zone=zone, votes=1, reply_time="2ms") for zone in range({})]'
    one, three = (
        edited("servers=" + rows.format(count), "node_availability=[0.4, 0.5, 0.6]").mine.mean("availability")
        for count in (1, 3)
    )
    says("available for # % of the time", 100 * three[0])
    assert three[0] < one[0] and abs(three[1] - one[1]) < 0.001 and three[2] > one[2]


def edit_3():
    systems = 'nodes=9, system=["majority", "grid", "hierarchical"]'
    mine = edited(("nodes=len(servers), members=dl.table(servers)", systems)).mine.sel(node_availability=0.99)
    assert list(mine.mean("write_quorum_size")) == [5, 5, 4] and list(mine.mean("resilience")) == [4, 2, 3]

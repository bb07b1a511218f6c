"""The conclusions of L12.10. The tests run them with the notebook's variables."""

import warnings

from distlab.lesson.graders import engine_settings

STORE, RING = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
CUT = partition | dict(reps=4, seed=1)
LONG = partition | dict(duration=200, reps=2, seed=2, delay="exponential(1ms)")
traffic = dict(write_rate=50, read_rate=50, reads=0)
ring = dict(nodes=3, read_repair="blocking", check_history=False)
anywhere, all_wait, _ = (bookings.sel(setup=name) for name in setups)


def claim_standbys():
    """With your settings no request fails, but # % of the reads of these busy rows are stale

    A strong setting for writes does not prevent stale reads from a replica that the write did not wait for

    writes must wait until all have applied them, and stop in a partition
    """
    runs = dl.sweep(STORE, dl.axis("setup", setups, dict), apply_time="exponential(0.9ms)", **traffic, **LONG)
    done, stale = runs.mean("success_ratio"), runs.mean("stale_fraction")
    assert done[0] == done[2] == 1 and abs(stale[0] - 1 / 3) < 0.02 and stale[1] == stale[2] == 0
    assert dl.sweep(both, write_rate=50, reads=0, **CUT).mean("success_ratio") == 0
    healthy = dict(traffic, keys=5, read_routing="any", apply_time="exponential(5ms)", reps=2, seed=2)
    assert dl.sweep(postgresql("on", "ANY 2 (s1, s2)"), **healthy).mean("stale_fraction") > 0
    assert dl.sweep(both, **healthy).mean("stale_fraction") == 0
    assert dl.sweep(
        dl.preset("unretried_quorums"), w=3, r=1, read_fraction=0, **ring, **CUT
    ).mean("success_ratio") == 0


def claim_dynamodb():
    """DynamoDB offers the same choice between any replica and the leader"""
    table = dl.sweep(
        STORE, apply_time="exponential(0.9ms)",
        ack="majority", read_routing=["any", "leader"], **traffic, **CUT
    )
    eventual, consistent = table.mean("stale_fraction")
    assert eventual > 0.3 and consistent == 0 and (table.mean("success_ratio") == 1).all()


def claim_levels():
    """the larger side goes on without stale reads, and the smaller side fails

    The mixture in the middle has both failures and stale reads
    """
    runs = dl.sweep(dl.preset("unretried_quorums"), dl.axis("levels", levels, dict), **ring, **LONG)
    done, stale = runs.mean("success_ratio"), runs.mean("stale_fraction")
    assert done[0] == 1 and stale[0] > 0.4
    assert done[1] < 0.9 and stale[1] > 0.3
    assert abs(done[2] - 2 / 3) < 0.02 and stale[2] == 0


def claim_clocks():
    """if clocks disagree, even QUORUM can return an overwritten value"""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.GuaranteeWarning)  # the skew voids it on purpose
        assert dl.sweep(
            dl.preset("unretried_quorums"), w=2, r=2, **ring, **CUT, skew="100ms"
        ).array["lost"].min() > 0


def claim_durability():
    """A commit is only sure to survive the failures that spare a copy it waited for

    Each step from off to on survives one more kind of failure

    with an empty list, no value waits for a standby
    """
    for losing, row in zip((1, 2, 3, 5), survival.values(), strict=True):
        assert [cell == ["loses commits"] for cell in row.values()] == [k < losing for k in range(5)]
    for failure in engine_settings.FAILURES.values():
        assert engine_settings.lost("on", engine_settings.EITHER, failure, reps=20) == 0


def claim_power_cut():
    """a power cut at all of them loses writes even at ALL"""
    blackout = dl.faults(*(dl.fault("crash", node=k, at=0.5, lasts=0.1) for k in range(3)))
    day = dict(
        ring, keys=100, r=3, w=3, faults=blackout, duration=0.7, warmup=0, heal_time=0.3, reps=3, seed=1
    )
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.GuaranteeWarning)  # the power cut voids it on purpose
        periodic, at_once = dl.sweep(
            dl.preset("unretried_quorums"), **day, flush_interval=[10, 0]
        ).mean("lost")
    assert periodic > 5 and at_once == 0


def claim_isolation():
    """PostgreSQL and MySQL can both lose an update"""
    prevented = [row["P4"] == "prevented" for row in matrix.cells.values()]
    assert prevented == [False, True, True, False]


def check_one_read_in_three_is_stale():
    check("stale reads, one server in three", 1 / 3, anywhere, column="stale_fraction")


def check_no_stale_read_if_writes_wait_for_all():
    check("stale reads with ANY 2", 0, all_wait, column="stale_fraction")


def numbers():
    says("no request fails, but # % of the", 100 * anywhere.mean("stale_fraction"))
    says("so # % of the reads are stale", 100 * cassandra.mean("stale_fraction")[0])


def edit_1():
    any_one, any_two = (edited(*change).mine for change in ([], [("ANY 1", "ANY 2")]))
    assert not any_two.mean("stale_fraction").any()
    says(
        "# ms instead of # ms at a factor",
        *(1000 * one.mean("write_latency_p50")[-1] for one in (any_two, any_one)),
    )
    on_disk = edited(("ANY 1", "ANY 2"), ("remote_apply", "on")).mine
    says("With on, # % are still stale", 100 * on_disk.mean("stale_fraction")[-1])


def edit_2():
    mine = edited(
        'faults=dl.faults(dl.fault("isolate", node=2, at="3s"))', then='mine.plot(y="staleness_max")'
    ).mine
    says("As old as the partition: # s", mine.mean("staleness_max")[0])


def edit_3():
    cut = 'faults=dl.faults(dl.fault("isolate", node=2, at="3s"))'
    plain, bounded = edited(cut).mine, edited(cut, 'read_routing="bounded", max_staleness="2s"').mine
    assert (bounded.mean("staleness_max") <= 2).all() and (bounded.mean("success_ratio") == 1).all()
    says("# % instead of # % are stale", *(100 * one.mean("stale_fraction")[0] for one in (bounded, plain)))

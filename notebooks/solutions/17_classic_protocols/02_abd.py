"""The conclusions of L17.02. The tests run them with the notebook's variables."""

abd_race = race.sel(model="ABD")
raft_race = race.sel(model="Raft")


def claim_write_back():
    """Overlapping majorities are not enough: a read must write back the value that it returns.

    The swarm finds nothing
    """
    assert found.broken == "linearizable"
    assert not found.replay(nodes=[ABD] * 3).broken
    assert not dl.search_schedules(mended, strategy="swarm", seed=2, budget={"steps": 40_000}).broken


def claim_no_pause():
    """Only Raft pauses. It acknowledges no write for about # ms

    ABD does not pause when a minority of its nodes dies
    """
    for seed in range(2, 8):
        abd_run, raft_run = (
            dl.run("lab.testbed", model=design, **load, faults=crash, seed=seed)
            for design in designs.values()
        )
        assert abd_run.unavailability == 0 and abd_run.latency_max < 0.02
        assert abd_run.success_ratio > 0.97
        assert raft_run.unavailability > 0.1
    two = dl.faults(crash, dl.fault("crash", node=1, at="0.8s"))
    assert dl.run("lab.testbed", model=designs["ABD"], nodes=5, **load, faults=two).latency_max < 0.02


def claim_round_trips():
    """ABD pays a second round trip on every request

    ABD's reads take six delays too
    """
    for delay, reads in zip(
        (0.001, 0.005, 0.01, 0.02), distance.sel(model="ABD").mean("read_latency_mean"), strict=True
    ):
        assert 6 * delay < reads < 6 * delay + 0.002


def claim_three_operations():
    """One write and two reads are enough."""
    assert found.script.count("sends write") == 1 and found.script.count("sends read") == 2


def check_the_delays_of_a_write():
    for name, count, fsyncs in ("ABD", 6, 2), ("Raft", 4, 1):
        writes = distance.sel(model=name).mean("write_latency_mean")
        for delay, measured in zip((0.001, 0.005, 0.01, 0.02), writes, strict=True):
            by_hand = count * delay + fsyncs * 0.001
            assert by_hand < measured < by_hand + 0.0007  # each input takes the processor for 0.05 ms


def check_both_stores_are_linearizable():
    assert (race.mean("is_linearizable") == 1).all()


def numbers():
    says("no write for about # ms", 1000 * raft_race.mean("unavailability"), to=10)
    says("# % of its requests fail", 100 * (1 - abd_race.mean("success_ratio")))
    says("takes # ms with ABD and # ms with Raft", *1000 * distance.mean("write_latency_mean")[:, -1])


def edit_1():
    leaderless = edited(then='mine.plot(x="model", y=["latency_p50", "latency_p99"])').mine.sel(model="ABD")
    says("stays near # ms", 1000 * leaderless.mean("latency_p50"))
    says("rises to about # ms", 1000 * leaderless.mean("latency_p99"), to=10)


def edit_2():
    follower = 'faults=dl.fault("crash", node=1, at="1s")'
    assert (
        not edited(follower, then='mine.plot(x="model", y="unavailability")')
        .mine.mean("unavailability")
        .any()
    )


def edit_3():
    mine = edited("faults=None", "nodes=[3, 5, 9]", then='mine.plot(x="nodes", y="messages")').mine.sel(
        model="ABD"
    )
    assert mine.mean("messages")[-1] > 3 * mine.mean("messages")[0]
    assert mine.mean("latency_mean")[-1] < 1.1 * mine.mean("latency_mean")[0]

"""The conclusions of L17.03. The tests run them with the notebook's variables."""

SHARES = (0, 0.1, 0.3, 0.5, 0.7, 0.9)  # of reads
chain_rates, raft_rates = race.mean("throughput")


def claim_reads_at_the_tail():
    """A chain is linearizable if writes enter at the head and only the tail answers reads."""
    assert found.broken == "linearizable"
    assert not dl.search_schedules(mended, strategy="swarm", seed=2, budget={"steps": 40_000}).broken
    assert (race.mean("is_linearizable")[:, 1:] == 1).all()


def claim_even_mix():
    """The chain is fastest with an even mix.

    the chain outruns a leader whose network card is the bottleneck

    With only writes, the chain is twice as fast as Raft.
    """
    others = dl.sweep(
        "lab.testbed", model=designs, **photos, read_fraction=[0, 0.5, 0.9],
        clients=40, duration="1.5s", warmup="0.5s", reps=4, seed=2,
    )  # fmt: skip
    chain_means, raft_means = others.mean("throughput")
    assert chain_means[1] > 1.6 * max(chain_means[0], chain_means[2])
    assert (chain_means > 1.1 * raft_means).all()
    assert abs(chain_means[0] / raft_means[0] - 2) < 0.05
    assert chain_rates.argmax() == SHARES.index(0.5)


def claim_slower_writes():
    """Each further server makes the chain's writes slower"""
    chain_times, raft_times = length.mean("write_latency_mean")
    for servers, measured in zip((3, 5, 7, 9), chain_times, strict=True):
        by_hand = (servers + 1) * 0.0005 + servers * 0.001
        assert by_hand < measured < 1.1 * by_hand  # the processors add 0.1 ms on each server
    assert (raft_times > 0.003).all() and (raft_times < 0.0036).all()


def claim_a_dead_server_stops_writes():
    """Raft goes on without a dead follower, but any dead server stops a chain's writes until it is removed"""
    chain_outage, raft_outage = mine.mean("unavailability")
    assert raft_outage == 0 and 0.25 < chain_outage < 0.5


def claim_three_operations():
    """One write and two reads are enough."""
    assert found.script.count("sends write") == 1 and found.script.count("sends read") == 2


def check_the_busiest_card():
    for share, chain_rate, raft_rate in zip(SHARES, chain_rates, raft_rates, strict=True):
        check("the chain's throughput", 500 / max(share, 1 - share), chain_rate, tolerance=0.05)
        check("Raft's throughput", 500 / (2 - share), raft_rate, tolerance=0.05)


def numbers():
    even = SHARES.index(0.5)
    says("about # requests a second, and Raft about #", chain_rates[even], raft_rates[even], to=10)
    chain_times, raft_times = 1000 * length.mean("write_latency_mean")
    says("take # ms on three servers and # ms on nine", chain_times[0], chain_times[-1])
    says("where Raft needs # ms", raft_times[-1])


def edit_1():
    head, middle, tail = (
        edited(("node=1", node)).mine.sel(model="chain").mean("unavailability")
        for node in ("node=0", "node=1", "node=2")
    )
    says("at about # s against # to # s", tail, *sorted([head, middle]), to=0.05)


def edit_2():
    two = 'faults=dl.faults(dl.fault("crash", node=1, at="1s"), dl.fault("crash", node=2, at="1s"))'
    chain, raft = edited(two).mine.mean("unavailability")
    assert chain < 0.8 and raft > 0.95


def edit_3():
    busy = "faults=None", ("arrival_rate=200", "clients=40"), ('"unavailability"', '"throughput"'), "reps=1"
    turn = edited(*busy, then="print(mine)")
    says("it serves about # requests a second, and Raft about #. The", *turn.mine.mean("throughput"), to=1000)
    assert "disk of node" in turn.output and "processor of node 0" in turn.output
    says("with # against #.", *edited(*busy, "fsync=0").mine.mean("throughput"), to=1000)

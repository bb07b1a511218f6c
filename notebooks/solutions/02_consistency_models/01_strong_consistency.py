"""The conclusions of L02.01. The tests run them with the notebook's variables."""

from distlab.lesson.graders import read_modes

RAFT = dl.preset("blocking_raft")
trips = [2 * count * reads.coords["delay"] for count in (1, 2)]
took = [reads.sel(endpoint=at).mean("latency_mean") for at in ("leader", "follower")]
SLOW = dict(nodes=3, keys=1, client_delay="40ms", heartbeat_interval=1, election_timeout=2, retry_timeout=0.5)
SLOW |= dict(fsync=0, warmup=0, heal_time=0)


def claim_cost():
    """A read takes one round trip at the leader, and two at a follower

    A confirmed read costs one round trip at the leader and two at a follower, even if nobody writes.
    """
    assert all(abs(one / other - 1).max() < 0.01 for one, other in zip(took, trips, strict=True))
    assert [round(one.real, 1) for one in etcd] == [0.1, 0.2]


def claim_fresh():
    """no read misses a write that had completed before the read began"""
    cuts = dl.faults(dl.fault("isolate", node="leader", every=6, lasts=4))
    rough = dict(delay="exponential(50ms)", client_pace=20, clients=5, faults=cuts, duration=120)
    runs = dl.sweep(RAFT, **SLOW, **rough, keep="history", endpoint=["leader", "any"], reps=10, seed=2)
    assert not runs.mean("stale_reads").any() and runs.mean("is_linearizable").min() == 1


def claim_no_majority():
    """Without a majority, it gets no answer"""
    apart = dl.faults(*(dl.fault("isolate", node=n, at=8) for n in range(3)))
    calm = dict(clients=2, client_pace=1.5, delay="100ms", duration=20, keep="history")
    for seed in range(5):
        history = dl.run(RAFT, **SLOW, **calm, faults=apart, seed=seed).history
        assert {op.outcome == "ok" for op in history if op.call > 8e9} == {False}
    assert confirmed.stale_reads == 0


def claim_local():
    """A local read costs no round trip, but can be stale even at the leader"""
    assert read_modes.latency_ms("cart", "local") < 2 and local.stale_reads == 1
    broken = lesson.walks[1]
    before = [event.text for event in broken.events if event.time <= broken.steps[-1]["time"]]
    assert "S2 has state=follower" not in before and "S2 fault isolate begins" in before


def claim_margin():
    """a margin of 10 % is not enough

    safe only if its margin covers a slow leader and fast followers together
    """
    cuts = dl.faults(dl.fault("isolate", node="leader", every=3, lasts=1.5))
    given = read_modes.STORE | read_modes.HOSTILE | dict(faults=cuts, drift=1e5, clock_spread="worst")
    runs = dl.sweep(RAFT, **given, read_mode="lease", lease_margin=[0.1, 0.2 / 1.1], reps=20, seed=2)
    short, enough = runs.mean("stale_reads")
    assert enough == 0 < short and read_modes.latency_ms("permissions", "lease_12") < 2
    assert leases.sel(lease_margin=0.1).mean("stale_reads") > 0


def claim_load():
    """load adds up to one round trip at the leader

    Other readers can double these times.

    A write needs a majority too, so it takes the same round trips
    """
    busy = dict(delay=0.05, client_delay=0, clients=20, client_pace=100, heal_time=0)
    for endpoint, calm, least, most in ("leader", 0.1, 0.19, 0.201), ("follower", 0.2, 0.39, 0.401):
        given = busy | dict(endpoint=endpoint, warmup=10, duration=20, reps=3, seed=3)
        reading, writing = (dl.sweep(dl.preset("etcd"), **given, read_fraction=f) for f in (1, 0))
        assert calm + 0.04 < reading.mean("latency_mean") < least < reading.mean("latency_max") < most
        assert abs(writing.mean("latency_mean") - calm) < 0.005


def claim_few_clients():
    """A few busy clients wait the longest"""
    busy = dict(delay=0.05, client_delay=0, client_pace=100, read_fraction=1, endpoint="leader", heal_time=0)
    runs = dl.sweep(dl.preset("etcd"), **busy, clients=[1, 3, 20], warmup=10, duration=20, reps=3, seed=4)
    one, few, many = runs.mean("latency_mean")
    assert one < many < few


def check_round_trips():
    check("one round trip at the leader, two at a follower", trips, took, tolerance=0.001)


def check_enough_margin_is_safe():
    check("stale reads with a margin of 20 %", 0, leases.sel(lease_margin=0.2), column="stale_reads")


def numbers():
    follower, leader = 1000 * reads.sel(delay=0.05).mean("latency_mean")
    says("at a follower: # ms and # ms if", leader, follower)
    says("/ (1 + d), here # %.", 100 * 0.2 / 1.1)


def edit_1():
    cut = 'faults=dl.faults(dl.fault("isolate", node="leader", every="6s", lasts="4s"))'
    anywhere, at_leader, cut_off = (
        edited(*changes).mine.mean("stale_reads")
        for changes in ([], ['endpoint="leader"'], ['endpoint="leader"', "stop_on_violation=False", cut])
    )
    says("from about # a run to fewer than one, and rise to about #", anywhere[2], cut_off[2], to=5)
    assert at_leader[2] < 1 and not (anywhere + at_leader + cut_off)[:2].any()


def edit_2():
    sizes = 'nodes=[3, 5, 9], clients=1, endpoint="leader"'
    for seconds in edited(sizes).mine.sel(read_mode="read_index").mean("read_latency_mean"):
        says("all sizes take # ms", 1000 * seconds)
    varying = edited(sizes, 'delay="exponential(50ms)"').mine.sel(read_mode="read_index")
    says("servers take #, # and # ms", *1000 * varying.mean("read_latency_mean"))


def edit_3():
    confirmed, leased, _ = edited('endpoint=["leader", "follower"]', "clients=1").mine.mean(
        "read_latency_mean"
    )
    says("# ms become # ms at the leader", 1000 * confirmed[0], 1000 * leased[0])
    says("# ms become # ms at a follower", 1000 * confirmed[1], 1000 * leased[1])


def edit_own_store():
    """To test a store of your own"""
    with dl.Recorder("history.jsonl") as recorder:
        for balance in 100, 20:
            with recorder.operation(0, "write", key="balance", value=balance):
                pass
        with recorder.operation(1, "read", key="balance") as op:
            op.ok(100)
    assert not dl.check_linearizable("history.jsonl", spec="register").valid

"""How Raft's servers share their time with their disks. Each docstring derives the expected figure."""

import pytest

import distlab as dl

RAFT = "consensus.raft"
WRITERS = {"read_fraction": 0, "check_history": False}
FAST_NETWORK = {"delay": "10us", "processing": None, "check_history": False}


def on_bed(design, **bed):
    return dl.run("lab.testbed", model=design, **bed)


@pytest.mark.parametrize("fsync", [0.01, 0.05, 0.2])
def test_the_backend_holds_up_local_reads(fsync):
    """It is locked for 2 fsyncs after every 100 ms. A read that meets the lock waits for half of that."""
    etcd = dl.preset("etcd", read_mode="local")
    run = on_bed(etcd, fsync=fsync, arrival_rate=400, read_fraction=0.5, duration=12, **FAST_NETWORK)
    locked_share = 2 * fsync / (0.1 + 2 * fsync)
    assert run.read_latency_mean == pytest.approx(locked_share * fsync, rel=0.15)
    assert run.read_latency_max == pytest.approx(2 * fsync, rel=0.03)


@pytest.mark.parametrize("storage, longest", [("turns", 2e-5), ("batched", 0.05)])
def test_only_turns_answer_local_reads_during_an_fsync(storage, longest):
    """A read takes a round trip, or waits for up to one fsync of the log."""
    design = dl.setup(RAFT, storage=storage, read_mode="local", election_timeout=1)
    run = on_bed(design, fsync=0.05, arrival_rate=400, read_fraction=0.5, duration=4, **FAST_NETWORK)
    assert run.read_latency_max == pytest.approx(longest, rel=0.1)


def test_reads_beside_an_fsync_still_need_the_processor():
    """One server takes 1 ms for each request, although its disk is nearly always busy."""
    design = dl.setup(RAFT, storage="turns", read_mode="local")
    load = {"clients": 300, "timeout": 5, "read_fraction": 0.9, "duration": 6, "check_history": False}
    run = on_bed(design, nodes=1, fsync=0.1, processing=1e-3, **load)
    assert 900 < run.throughput <= 1000


@pytest.mark.parametrize("endpoint, fsyncs", [("leader", 2.5), ("any", (2.5 + 2 * 4.5) / 3)])
def test_a_write_waits_for_whole_turns(endpoint, fsyncs):
    """It waits half a turn where it arrives, and the leader commits it two turns after taking it.

    A follower forwards it only after its own fsync. The way to the leader and back takes another turn.
    Two of the three servers are followers.
    """
    design = dl.setup(RAFT, storage="turns", endpoint=endpoint, election_timeout=1)
    fsync = "uniform(18ms, 22ms)"  # so that the turns of the servers drift apart
    run = on_bed(design, fsync=fsync, arrival_rate=500, duration=20, read_fraction=0, **FAST_NETWORK)
    assert run.latency_mean == pytest.approx(fsyncs * 0.02, rel=0.1)


@pytest.mark.parametrize("storage, fsyncs_a_write", [("turns", 10), ("batched", 10), ("async", 1)])
def test_storage_decides_whether_a_slow_leader_holds_up_writes(storage, fsyncs_a_write):
    """The leader's disk is ten times as slow. In the background, the two followers are a majority."""
    slow_leader = dl.fault("disk_slow", node=0, amount=10, at=0.1)
    design = dl.setup(RAFT, storage=storage, election_timeout=1)
    run = on_bed(
        design, fsync=0.005, clients=1, faults=slow_leader, duration=4, read_fraction=0, **FAST_NETWORK
    )
    assert run.latency_mean == pytest.approx(fsyncs_a_write * 0.005, rel=0.03)


@pytest.mark.parametrize("fsync", [None, 1e-5, 1e-4, 1e-3, 1e-2])
def test_a_leader_that_batches_needs_only_one_step_for_a_write(fsync):
    """Whatever the disk, the acknowledgements of a batch cost little beside its requests of 50 us each."""
    run = on_bed(RAFT, nodes=5, clients=1000, fsync=fsync, warmup=0.2, duration=0.7, **WRITERS)
    assert 0.9 / 5e-5 < run.throughput < 1.05 / 5e-5


def test_a_faster_disk_does_not_lower_the_capacity_of_a_server_that_waits_for_it():
    load = {"nodes": 5, "clients": 500, "warmup": 0.2, "duration": 0.7, **WRITERS}
    design = dl.setup(RAFT, storage="batched")
    slow, *faster = (on_bed(design, fsync=fsync, **load).throughput for fsync in (1e-2, 1e-3, 1e-4, None))
    assert min(faster) > slow
    assert min(faster[1:]) > 0.95 * faster[0]


def test_batching_does_not_delay_a_lone_write():
    lone = {"clients": 1, "fsync": None, "delay": "1ms", "duration": 2, **WRITERS}
    batching, plain = (on_bed(dl.setup(RAFT, batch_while_busy=flag), **lone) for flag in (True, False))
    assert batching.latency_mean == pytest.approx(plain.latency_mean, rel=1e-3)


def test_a_dead_follower_leaves_the_card_to_the_other():
    """The leader sends one copy of each value instead of two."""
    load = {"clients": 30, "value_size": 100_000, "warmup": 1, "duration": 2, **WRITERS}
    both, one = (on_bed(RAFT, faults=plan, **load) for plan in (None, dl.fault("crash", node=2, at=0.5)))
    assert one.throughput == pytest.approx(2 * both.throughput, rel=0.05)


@pytest.mark.parametrize("read_mode", ["read_index", "lease"])
@pytest.mark.parametrize("endpoint", ["leader", "any"])
@pytest.mark.parametrize(
    "design",
    [
        {"storage": "turns", "backend_interval": 0.02},
        {"storage": "async", "batch_while_busy": True, "append_resend": "patient", "backend_interval": 0.02},
        {"storage": "batched", "batch_while_busy": True, "cold_start": False},
        {"storage": "sync", "batch_while_busy": True, "commit_notice": "piggyback"},
    ],
    ids=["turns", "async", "batched", "sync"],
)
def test_no_way_of_batching_violates_anything(design, endpoint, read_mode):
    runs = dl.sweep(
        RAFT, **design, endpoint=endpoint, read_mode=read_mode, stream_snapshots=True, nodes=3, outsiders=1,
        change_rate=1, crash_rate=0.5, restart="exponential(100ms)", crash_disk="torn", sector=64,
        partition_rate=1, loss=0.02, duplicate=0.1, fsync="exponential(3ms)", processing="exponential(100us)",
        clients=40, client_pace=400, snapshot_every=50, log_capacity=256, chunk_bytes=128, batch=4,
        duration=3, heal_time=1, reps=6, threads=1, progress=False,
    ).array  # fmt: skip
    assert runs["violations"].sum() == runs["stuck"].sum() == runs["lost"].sum() == 0
    assert runs["success_ratio"].mean() > 0.5

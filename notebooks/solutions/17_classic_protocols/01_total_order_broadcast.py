"""The conclusions of L17.01. The tests run them with the notebook's variables."""


def write_latency(design):
    """The mean latency of a write at each distance, in ms."""
    return 1000 * race.sel(model=design).mean("write_latency_mean")


def claim_round_trip():
    """A write takes one round trip to the farthest node."""
    for delay, latency in zip([5, 20, 40, 80], write_latency("Lamport"), strict=True):
        assert 2 * delay < latency < 2 * delay + 2
    assert (write_latency("Raft") < 3).all()


def claim_order():
    """Replicas that deliver the same commands in the same order stay equal.

    FIFO links alone do not give that order.

    Two writes at different nodes are enough.
    """
    assert found.broken == "nodes_agree" and found.script.count("sends write") == 2
    busy = dict(delay="exponential(10ms)", key_count=5, duration=0.3, heal_time=1, stop_on_violation=False)
    for seed in range(5):
        assert naive.replace(**busy).run(seed=seed).broken
        ordered = repaired.replace(**busy).run(seed=seed)
        assert ordered.valid


def claim_crash():
    """The slowest node sets the latency, and one crash stops all others.

    Lamport's protocol never answers again, whichever node dies.

    Raft goes on without a follower, and replaces a leader in less than a second.
    """
    after = dl.sweep("lab.testbed", model=designs, faults=crashes, **bed, duration=4, reps=3, seed=2)
    assert (after.sel(model="Lamport").mean("success_ratio") == 0).all()
    assert (after.sel(model="Raft").mean("success_ratio") == 1).all()
    assert after.sel(model="Raft", faults="n2 dies").mean("unavailability") == 0
    assert 0 < after.sel(model="Raft", faults="n0 dies").mean("unavailability") < 1


def claim_majority():
    """The node that you did not wait for may have sent an earlier command."""
    assert hasty.broken == "nodes_agree"
    assert not dl.search_schedules(repaired, strategy="swarm", seed=2, budget={"steps": 30_000}).broken


def check_histories():
    assert (race.mean("is_linearizable") == 1).all()
    check("disagreements about the order", 0, race, column="violations")


def numbers():
    says("protocol needs # ms, and Raft # ms", write_latency("Lamport")[-1], write_latency("Raft")[-1])


def edit_1():
    mine = edited("nodes=[3, 9]").mine
    lamport, raft = mine.mean("messages") / mine.mean("throughput")
    says("which is # for 9 nodes", lamport[1])
    assert 18 <= raft[1] < 24


def edit_2():
    mine = edited("loss=0.01", ('"messages"', '"success_ratio"'), warns=["overload", "setting"]).mine
    lamport, raft = mine.mean("success_ratio")
    says("about # to # % of", 100 * lamport.min(), 100 * lamport.max(), to=5)
    assert (raft == 1).all()


def edit_3():
    sequenced = """
class Sequenced(Replica):  # enough for the FIFO links of the race
    def broadcast(self, command):
        self.send("n0", "submit", command=command)

    def on_submit(self, message):
        for node in self.node_ids:
            self.send(node, "ordered", command=message["command"])

    def on_ordered(self, message):
        self.deliver(message["command"])
"""
    added = "designs = {", sequenced + 'designs = {"mine": Sequenced, '
    near, far = (
        edited(added, ("nodes=near|near|far", places), cell="def spare_at").race.sel(model="mine")
        for places in ("nodes=near|near|far", "nodes=far|near|near")
    )
    for seconds in near.mean("write_latency_mean"):
        says("No: a write takes # ms", 1000 * seconds)
    says("80 ms away, it takes # ms", 1000 * far.mean("write_latency_mean")[-1])

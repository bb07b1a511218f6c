"""The conclusions of L16.02. The tests run them with the notebook's variables."""

import json
import re

CRDT = "replication.crdt_replica"
near, far = 1000 * raft.sel(delay=0.05).mean("latency_mean")
plain_apart, escrow_apart = apart.sel(type="plain counter"), apart.sel(type="escrow")
ROUGH = sale | dict(delay="exponential(50ms)", reps=3, seed=2)


def claim_stranded():
    """If the region fails after 4 s, escrow leaves # tickets unsold while the others turn customers away.

    Its price is stranded stock: the rights of a failed region stay unsold until it returns.

    Without a failure, gifts move the rights to the demand, and the concert sells out.
    """
    assert abs(escrow.mean("stranded")[2] - 180) < 20
    bounded = ROUGH | dict(type="bounded_counter")
    down = dl.faults(dl.fault("crash", node=0, at=4))
    assert abs(dl.sweep(CRDT, **bounded | dict(ops=6000), faults=down).mean("stranded") - 180) < 25
    back = dl.faults(dl.fault("crash", node=0, at=4, lasts=8))
    assert not dl.sweep(CRDT, **bounded, faults=[None, back]).array["stranded"].any()


def claim_counter():
    """The plain counter sells them all, and # more that do not exist.

    A plain counter strands nothing, but it oversells.

    In a partition, each side can sell the whole stock.
    """
    assert (counter.mean("oversold") > 0).all() and counter.mean("oversold").max() < 30
    assert 0 < dl.sweep(CRDT, **ROUGH, type="pn_counter").mean("oversold") < 30
    assert 880 < plain_apart.mean("oversold") < 930
    assert not counter["stranded"].any()


def claim_partition():
    """Escrow keeps a limit without waiting for another region.

    Escrow oversells nothing and strands nothing
    """
    found = escrow_apart.array
    assert not found["oversold"].any() and not found["stranded"].any()
    cut = dl.faults(dl.fault("isolate", node=0, at=0.1))
    lossy = dl.sweep(CRDT, **ROUGH, type="bounded_counter", faults=cut, loss=0.2, duplicate=0.2)
    assert not lossy.array["oversold"].any()


def claim_consensus():
    """Consensus sells the stock while a majority is up, and every sale waits for at least one round trip
    between regions."""
    assert 99 < near < 110 and 199 < far < 215
    load = dict(nodes=3, clients=30, client_pace=60, read_fraction=0, delay="50ms", election_timeout=0.5)
    down = dl.faults(dl.fault("crash", node="leader", at=4))
    assert dl.run(
        dl.preset("blocking_raft"), **load, faults=down, warmup=0, duration=25, heal_time=0
    ).commits > 900


def check_stranded_by_the_formula():
    early = escrow.sel(failure=[0, 2, 4, 6])
    check(
        "stranded tickets, by the formula", [300 - 30 * at for at in (0, 2, 4, 6)], early, column="stranded"
    )


def check_escrow_never_oversells():
    check("tickets oversold with escrow", 0, escrow, column="oversold")


def check_merges_count_each_sale_once():
    check("sales that a merge of the plain counter miscounts", 0, counter, column="violations")


def numbers():
    says("after 4 s, escrow leaves # tickets unsold", guess.measured)
    says("counter sells them all, and # more that", counter.mean("oversold")[2])
    says("ms apart, a sale takes # ms in", near)
    says("in the leader's region and # ms in", far)
    says("regions together then sell at most # tickets a", 1000 / near)
    says("The plain counter oversells by # tickets", plain_apart.mean("oversold"))


def edit_1():
    usual, large, fast = (
        edited(*change).mine.mean("oversold")[:-1]
        for change in ([], ["stock=1800, ops=3600"], ["write_rate=60"])
    )
    assert abs(large.sum() / usual.sum() - 1) < 0.3 and 1.6 < fast.sum() / usual.sum() < 2.6


def edit_2():
    escrow = 'type="bounded_counter", faults=dl.faults(dl.fault("crash", node=0, at=4))'
    for stranded in edited(escrow).mine.mean("stranded"):
        says("rescue none of the #.", stranded)
    says("Nine regions strand only #.", edited(escrow, "nodes=9, write_rate=10").mine.mean("stranded")[0])


def edit_3():
    back, late = (
        edited(
            f'type="bounded_counter", faults=dl.faults(dl.fault("crash", node=0, at=4, lasts={away}))'
        ).mine.mean("stranded")
        for away in (12, 14)
    )
    assert back[0] == 0 < late[0] and back[-1] > 0


def edit_own_region():
    """Once your `Region` works, give it customers and watch it."""
    output = edited(cell="mine = dl.sweep(", then='exec(task.key["answer"])\n' + code_to_paste[0]).output
    sold = {loss: json.loads(runs) for loss, runs in re.findall(r"^([\d.]+) (\[.*\])$", output, re.MULTILINE)}
    assert sold["0.4"] == [15] * 5
    says("and about # with 80 %", sum(sold["0.8"]) / 5)

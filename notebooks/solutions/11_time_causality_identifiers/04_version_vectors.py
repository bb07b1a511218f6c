"""The conclusions of L11.04. The tests run them with the notebook's variables."""

CLOCKS = "clocks.logical"
ROUGH = dict(delay="exponential(20ms)", seed=2)
lost = 100 * by_replica.mean("lost_writes")


def claim_sharing():
    """writes are lost as soon as two clients share a replica

    With an entry for each client, none is lost.

    Plain vectors with an entry for each replica lose writes when clients share a replica

    An entry for each client loses nothing, but the vectors grow with the number of clients.
    """
    assert lost[0] == 0 and lost[1] > 5 and lost[-1] > 50
    assert not by_client.mean("lost_writes").any()
    longer = party | ROUGH | dict(clients=[3, 4, 30], events=10_000, reps=1, siblings_policy="vv")
    alone, four, thirty = 100 * dl.sweep(CLOCKS, **longer).mean("lost_writes")
    assert alone == 0 and four > 5 and thirty > 50
    sizes = by_client.mean("context_bytes")
    assert (sizes[1:] > sizes[:-1]).all()
    plain, dotted = (dl.run(CLOCKS, **crowd, siblings_policy=policy) for policy in ("vv", "dvv"))
    assert plain.lost_writes > 0 == dotted.lost_writes


def claim_explosion():
    """One vector for all siblings loses no write, but lets outdated siblings pile up.

    siblings in these runs, and more in longer ones
    """
    assert not cautious.mean("lost_writes").any() and cautious.mean("false_siblings")[-1] > 0.8
    longer = party | dict(clients=30, events=4000, reps=2, siblings_policy="vv_shared")
    assert dl.sweep(CLOCKS, **longer).mean("siblings_max") > cautious.mean("siblings_max")[-1] > 100


def claim_dots():
    """Concurrent versions stay as siblings until somebody merges them.

    at most one for each client

    Dotted version vectors keep exactly the concurrent versions, and a context does not grow with the number
    of clients.
    """
    for runs in dots, dl.sweep(CLOCKS, **party | ROUGH, siblings_policy="dvv"):
        assert not runs.mean("lost_writes").any() and not runs.mean("false_siblings").any()
        assert (runs.array["siblings_max"].max(axis=-1) <= party["clients"]).all()
        assert (runs.mean("siblings_mean") > 1).all()
        assert (runs.mean("context_bytes") <= 16 * party["processes"]).all()


def claim_sets():
    """A CRDT merges by itself, but its rule decides which changes take effect.

    It ignores the fewest changes

    That matters here because the same twenty items keep coming back.
    """
    grow_only, two_phase, observed = sets.mean("lost_fraction")
    many = dict(keys=1000, ops=200, remove_fraction=0.3, reps=10, seed=1)
    varied = dl.sweep("replication.crdt_replica", type="two_phase_set", **many)
    assert 10 * varied.mean("lost_fraction") < two_phase
    assert 0 < 5 * observed < min(grow_only, two_phase)
    assert not sets.mean("violations").any()


def check_an_entry_for_each_client():
    check("runs with a lost or outdated version", 0, by_client, column="violations")


def check_observed_remove_set():
    check("violated invariants of the set", 0, sets.sel(type="observed-remove"), column="violations")


def numbers():
    says("two clients share a replica: # % with", lost[1])
    says("% with four clients, and # % with", lost[-1])
    says("who has ever written: to # bytes on", by_client.mean("context_bytes")[-1])
    says("with thirty clients, instead of #.", by_replica.mean("context_bytes")[-1])
    says("the largest read has # siblings in", cautious.mean("siblings_max")[-1])


def edit_1():
    lost = edited(then='mine.plot(y="lost_writes")').mine.sel(siblings_policy="plain").mean("lost_writes")
    assert lost.argmax() == 0 and lost[:-1].all() and lost[-1] == 0
    says("loses # % of the writes. Only", 100 * lost[0])


def edit_2():
    mine = edited(
        "nodes=3, send_fraction=[0.05, 0.3, 0.6, 0.9]", then='mine.plot(y="lost_writes")', warns=["unsettled"]
    ).mine
    says("falls only from # % to # %", *100 * mine.sel(siblings_policy="plain").mean("lost_writes")[[0, -1]])


def edit_3():
    policies = 'siblings_policy=["vv_clients", "dvv"]'
    mine = edited(
        policies,
        "nodes=3, clients=[3, 10, 30, 100]",
        then='mine.plot(y="context_bytes")',
        warns=["unsettled"],
    ).mine
    by_clients, by_dots = (
        mine.sel(siblings_policy=one).mean("siblings_mean") for one in ("vv_clients", "dvv")
    )
    assert (by_clients == by_dots).all()
    says("takes # bytes instead of #.", *mine.sel(clients=100).mean("context_bytes"))

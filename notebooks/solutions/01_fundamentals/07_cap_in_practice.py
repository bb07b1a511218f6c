"""The conclusions of L01.07. The tests run them with the notebook's variables."""

STORE = "replication.multi_leader_store"
SITES = dict(sites=2, clients=2, keys=1, delay="250ms", partition_start="2s", partition="3s")
STAGE = dict(write_rate=0.3, read_rate=0.3, client_delay="100ms", site_timeout=0.6, op_timeout=0.8)
SCENE = SITES | STAGE | dict(warmup=0, duration=6, load="closed", seed=3015)
failed, stale = 1 - cut_off.mean("success_ratio"), cut_off.mean("stale_fraction")
writes_only = dict(pharmacy, read_rate=0)
collided = dl.sweep(STORE, **writes_only, duration=[5, 10, 30, 60], reps=10, seed=1)


def small_runs(design, **changes):
    """Whether all of many small runs are linearizable, and whether all their requests succeed."""
    busy = SCENE | designs[design] | dict(write_rate=1, read_rate=2, check_history=True) | changes
    if not busy["partition"]:
        del busy["partition_start"]
    runs = dl.sweep(STORE, **busy, reps=30)
    return bool(runs.mean("is_linearizable") == 1), bool(runs.mean("success_ratio") == 1)


def claim_theorem():
    """a store cannot both answer every request and be linearizable

    While the network works, this design is both consistent and available
    """
    assert [small_runs(design) for design in designs] == [(False, True), (False, False), (True, False)]
    assert small_runs("home for everything", partition=0, op_timeout=2) == (True, True)


def claim_compromise():
    """The compromise keeps neither guarantee

    A home for writes alone prevents conflicts, but keeps neither guarantee
    """
    assert 0.2 < failed[1] < 0.3 and stale[1] > 0.4 and cut_off.mean("conflict_keys")[1] == 0
    long = pharmacy | designs["home for writes"] | dict(delay="exponential(80ms)", duration=300, seed=2)
    tried = dl.run(STORE, **long)
    assert tried.success_ratio < 0.8 and tried.stale_fraction > 0.4 and tried.conflict_keys == 0


def claim_home():
    """A home for reads and writes keeps consistency, and still serves the clients that can reach it"""
    assert stale[2] == 0 and 0.45 < failed[2] < 0.55
    assert small_runs("home for everything", delay="exponential(100ms)")[0]
    homed = SCENE | designs["home for everything"]
    sites = dl.run(STORE, **homed, keep="availability").table("availability")
    assert sites["failed"].tolist() == [0, 2]


def claim_no_home():
    """no request fails, but conflicts pile up and confirmed writes can be lost

    then even more medicines have a conflict
    """
    assert failed[0] == 0 and dl.run(STORE, **SCENE).lost == 1
    skewed = collided.mean("conflict_keys")
    assert (skewed[1:] > skewed[:-1]).all() and (collided.mean("lost") > 0).all()
    even = dl.sweep(STORE, **writes_only, zipf=0, duration=[5, 10, 30, 60], reps=3, seed=1)
    assert (even.mean("conflict_keys") > skewed).all()


def check_store():
    check("stale reads with a home", 0, cut_off.sel(store="home for everything"), column="stale_fraction")
    check("medicines with a conflict", "theory", collided, column="conflict_keys")
    check("sites that differ after the same writes, or pass one on twice", 0, collided, column="violations")


def numbers():
    says("not available: # % of the requests fail", 100 * failed[1])
    says("so # % of the reads are stale", 100 * stale[1])
    says("still serves # % of the requests", 100 * (1 - failed[2]))
    says("about # of the 1000 medicines", collided.sel(duration=30).mean("conflict_keys"), to=10)


def edit_1():
    mine = edited('home_keys="popular_keys"', "home_fraction=[0, 0.01]").mine
    says("# writes are lost instead of #, and", *mine.mean("lost")[::-1])
    says("and # % of the requests fail. (2)", 100 - 100 * mine.mean("success_ratio")[1])


def edit_2():
    homeless = edited('resolution="siblings"', then='mine.plot(y="stale_fraction")').mine.sel(home_fraction=0)
    assert homeless.mean("lost") == 0 and homeless.mean("success_ratio") == 1
    says("No: # % of the reads are stale", 100 * homeless.mean("stale_fraction"))


def edit_3():
    two, five = (
        100 - 100 * edited("home_fraction=1", 'read_from="home"', size).mine.mean("success_ratio")
        for size in ("nodes=2", "nodes=5")
    )
    says("Fewer: # % instead of # %", five, two)


def edit_own_log():
    """For a log of your own system in Jepsen's format"""
    steps = (0, "write", 11, 11), (0, "write", 12, 12), (1, "read", "nil", 11)
    with open("history.edn", "w") as file:
        for client, kind, sent, returned in steps:
            file.write(f"{{:process {client}, :type :invoke, :f :{kind}, :value {sent}}}\n")
            file.write(f"{{:process {client}, :type :ok, :f :{kind}, :value {returned}}}\n")
    assert not dl.check_linearizable(dl.read_history("history.edn")).valid

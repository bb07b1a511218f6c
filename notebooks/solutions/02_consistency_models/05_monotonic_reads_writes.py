"""The conclusions of L02.05. The tests run them with the notebook's variables."""

STORE = "replication.leader_follower_store"
anywhere = looks.sel(read_routing="no token")


def claim_back():
    """The quicker the reload, the more often the price falls

    Reads go back in time when a session moves to a server that is further behind
    """
    long = auction | dict(duration=4000, read_rate=1, reps=2, seed=2)
    runs = dl.sweep(STORE, **long, read_gap=[0.1, 0.3, 1, 3, 10])
    back = runs.mean("monotonic_reads")
    assert (back[:-1] > back[1:]).all() and 0.15 < back[0] < 1 / 3
    assert 1 < runs.mean("lag_mean")[0] < 2


def claim_token():
    """A token with the newest position seen prevents that. Reads can still be stale."""
    token = looks.sel(read_routing="with a token")
    assert not token.mean("monotonic_reads").any() and token.mean("stale_fraction").min() > 0.1


def claim_routing():
    """A sticky session keeps reads monotonic until its server changes. A token does so even then

    no reload goes back, nobody waits, and the load is shared
    """
    assert not routed.mean("monotonic_reads")[1:].any()
    sticky, token = (routed.sel(read_routing=how) for how in ("sticky", "token"))
    assert sticky.mean("read_latency_p99") < 0.01 and 1 < token.mean("read_latency_p99")
    assert sticky.mean("leader_reads") < 0.4
    crowd = small | dict(read_rate=20, faults=crash, duration=10, reps=10, read_routing=["sticky", "token"])
    without, with_token = dl.sweep(STORE, **crowd, seed=1).mean("monotonic_reads")
    assert with_token == 0 < without


def claim_writes():
    """Applying each session's writes in order gives monotonic writes, but not writes-follow-reads"""
    assert (sites.mean("monotonic_writes") > 0).tolist() == [True, False, False]
    assert (sites.mean("writes_follow_reads") > 0).tolist() == [True, True, False]


def check_ceiling():
    busy = dict(keys=1, reads=2, write_rate=100, read_rate=0, think_time="1s", read_gap="1ms", op_timeout=2)
    busy |= dict(client_delay="0.5ms")
    apart = dl.sweep(STORE, **busy, delay="50ms", slow_follower=4, duration=20, reps=10, seed=1)
    check("the ceiling, if the servers always differ", 1 / 3, apart, column="monotonic_reads")


def check_checker_misses_nothing():
    check("violations that the checker missed", 0, sites.sel(delivery="on arrival"), column="missed")


def numbers():
    says("often the price falls: in # % of", guess.measured)
    says("after one second, and in # % after", 100 * anywhere.mean("monotonic_reads")[0])
    says("replication lag of # s they", anywhere.mean("lag_mean")[0])
    says("waits for about # s", routed.sel(read_routing="token").mean("read_latency_p99"))
    says("which # % of the reads", 100 * sites.sel(delivery="in session order").mean("writes_follow_reads"))


def edit_1():
    back = 100 * edited("write_rate=1", "nodes=[2, 3, 6, 11]").mine.mean("monotonic_reads")
    says("from # % with one follower to # % with ten", back[0], back[-1])


def edit_2():
    same_lag, followers = 'delay="1s"', 'read_routing="follower"'
    says("a second, # % still go back", edited(same_lag).mine.sel(write_rate=1).mean("monotonic_reads") * 100)
    assert not edited(same_lag, followers).mine.mean("monotonic_reads").any()
    uneven = edited(same_lag, followers, "slow_follower=2").mine.sel(write_rate=1)
    says("then it is # %", 100 * uneven.mean("monotonic_reads"))


def edit_3():
    free = edited().mine.sel(write_rate=1)
    bounded = edited("write_rate=1", 'read_routing="bounded"', "max_staleness=[1.5, 2]").mine
    back = 100 * bounded.mean("monotonic_reads")
    assert back[0] < 50 * free.mean("monotonic_reads") < back[1]
    says("# % go back instead of # %", back[1], 100 * free.mean("monotonic_reads"))
    says(
        "answers # % of the reads instead of # %",
        100 * bounded.mean("leader_reads")[1],
        100 * free.mean("leader_reads"),
    )


def edit_own_system():
    """To check a system of your own"""
    with dl.Recorder("requests.jsonl") as recorder:
        for price in 11, 12:
            with recorder.operation(0, "write", key="price", value=price):
                pass
        for price in 12, 11:
            with recorder.operation(1, "read", key="price") as op:
                op.ok(price)
    assert "monotonic" in dl.check_session("requests.jsonl").explain().lower()

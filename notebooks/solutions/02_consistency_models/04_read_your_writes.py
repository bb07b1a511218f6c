"""The conclusions of L02.04. The tests run them with the notebook's variables."""

STORE = "replication.leader_follower_store"
MEASURED = [
    dict(synchronous_commit="off", think_time=0.1),
    dict(synchronous_commit="on", think_time=0.1),
    dict(slow=6),
    dict(synchronous_commit="remote_apply", write_rate=40),
]
real = [dl.measurements("postgresql_standby", "standby", "missed", **setting)[0] for setting in MEASURED]
anywhere = reloads.sel(read_routing="no token")
kept, dropped = failovers.sel(bug="old tokens count"), failovers.sel(bug="old tokens are ignored")


def claim_often():
    """After 50 ms, # % of the users see their old profile.

    A short lag breaks read-your-writes often
    """
    assert 35 < guess.measured < 46 and 0.09 < anywhere.mean("lag_mean")[0] < 0.11
    delays = dict(delay="exponential(5ms)", client_delay="exponential(2ms)", duration=3000, reps=2, seed=2)
    assert dl.sweep(STORE, **site | delays).mean("read_your_writes") > 0.35
    assert tokenless.read_your_writes > 0 == run.read_your_writes


def claim_token():
    """A token with the session's highest LSN restores it. A read waits only if its server is behind"""
    token = reloads.sel(read_routing="with a token")
    assert not token.mean("read_your_writes").any()
    assert token.mean("read_latency_mean")[-1] < token.mean("read_latency_mean")[0] / 20


def claim_remedies():
    """A sticky session does not help

    Only the leader and the token never show an old page. The token leaves most reads at the followers.
    """
    untreated, sticky, pinned, leader, token = remedies.mean("read_your_writes")
    assert abs(sticky - untreated) < 0.02 and sticky > pinned > leader == token == 0
    assert remedies.sel(read_routing="token").mean("leader_reads") < 0.4


def claim_more_followers():
    """With more followers, fewer reads reach the leader"""
    few, many = dl.sweep(STORE, **site | dict(duration=60), followers=[1, 5], seed=3).mean("read_your_writes")
    assert many > 1.3 * few


def claim_monotonic():
    """The token provides the first two."""
    again = site | dict(keys=1, reads=4, delay="exponential(20ms)", duration=60, seed=1)
    without, with_token = dl.sweep(STORE, **again, read_routing=["any", "token"]).mean("monotonic_reads")
    assert with_token == 0 < without


def claim_waiting():
    """the write has to wait until every server that answers reads has applied it

    Waiting for the nearer of two standbys is not enough

    so quicker reloads are old. After 100 ms, no real reload was old

    with a single standby no page is old
    """
    for runs, one in zip(waits_for.values(), real, strict=True):
        simulated = runs.sel(think_time=one.setting["think_time"]).mean("read_your_writes")
        assert one.interval[0] <= simulated <= one.interval[1]
    nothing, own_disk, one_of_two, only = (one.real for one in real)
    assert nothing > one_of_two > own_disk == only == 0
    assert waits_for["its own disk"].sel(think_time=0.02).mean("read_your_writes") > 0.99
    assert not waits_for["its only standby"].mean("read_your_writes").any()
    both = dict(ack="all", think_time=0, duration=30, delay="exponential(20ms)", seed=1)
    levels = dl.sweep(STORE, **site | both, ack_level=["flushed", "applied"])
    on_disk, applied = levels.mean("read_your_writes")
    assert applied == 0 < on_disk


def claim_failover():
    """If servers ignore the old tokens, # % of the pages are old."""
    assert dropped.mean("read_your_writes") > 0 == kept.mean("read_your_writes")
    assert kept.mean("failovers") == 1 and dropped.array["violations"].min() > 0


def check_old_pages_formula():
    check("old pages, by the formula", "theory", anywhere, column="read_your_writes")


def check_tokens_survive_a_failover():
    crash = dict(faults=dl.faults(dl.fault("crash", node=0, at=10)), ack="majority", slow_follower=20)
    crash |= dict(failover_timeout=0.5, heartbeat_interval=0.1, think_time=1, read_routing="token")
    crash |= dict(retry_timeout=None)
    runs = dl.sweep(STORE, **crash, write_rate=20, apply_time="exponential(33.33ms)", reps=5, seed=2)
    check("old pages if servers keep honouring the old tokens", 0, runs, column="violations")


def numbers():
    says("After 50 ms, # % of", guess.measured)
    says("three times the average lag, # % do.", 100 * anywhere.sel(think_time=0.3).mean("read_your_writes"))
    says("loses for # % of the pages", 100 * remedies.sel(read_routing="pinning").mean("read_your_writes"))
    slowest = 1000 * remedies.sel(read_routing="token").mean("read_latency_p99")
    says("waits for # ms or more", slowest)
    says("leader that waits for nothing, # % still", 100 * real[0].real)
    says("reads go to the other: # % of", 100 * real[2].real)
    says("the old tokens, # % of the pages", 100 * dropped.mean("read_your_writes"))


def edit_1():
    mine = edited().mine
    assert list(mine.mean("read_your_writes") < 0.001) == [False, False, True, True, True]
    says("leaves # % of the reads for", 100 - 100 * mine.sel(pin_time=0.5).mean("leader_reads"))


def token_instead(*changes, then):
    pinning = 'read_routing="pinned",\n    pin_time=[0.1, 0.2, 0.5, 1, 2],'
    return edited((pinning, ""), *changes, then=then).mine


def edit_2():
    pinned = edited("write_rate=28").mine.sel(pin_time=0.5)
    says("No: # % of the pages are old", 100 * pinned.mean("read_your_writes"))
    token = token_instead("write_rate=28", 'read_routing="token"', then='mine.mean("read_latency_p99")')
    assert token.mean("read_your_writes") == 0
    says("a hundred waits for # s.", token.mean("read_latency_p99"))


def edit_3():
    stall = 'faults=dl.faults(dl.fault("pause", node=2, at="20s", lasts="5s"))'
    says("shows # % old pages", 100 * edited(stall).mine.sel(pin_time=0.5).mean("read_your_writes"))
    token = token_instead(stall, 'read_routing="token"', then='mine.mean("success_ratio")')
    assert token.mean("read_your_writes") == 0
    says("but # % of the operations time out", 100 - 100 * token.mean("success_ratio"))

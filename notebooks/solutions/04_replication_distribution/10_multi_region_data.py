"""The conclusions of L04.10. The tests run them with the notebook's variables."""

per_key, passive, majority = (sweep.mean("latency_mean") for sweep in designs.values())
stopped, cut_off = (
    dict(zip(patterns, losses.sel(outage_kind=kind).mean("lost"), strict=True)) for kind in kinds
)
WAITING = {"Active-passive, sync", "Primary per key, sync", "Majority"}


def claim_latency():
    """A primary in Tokyo makes reads local, but a save still takes

    A primary near the user makes reads fast.

    A write that must survive the loss of a region takes a round trip to another one
    """
    assert per_key[0] < 0.002 and 0.16 < per_key[-1] < 0.163
    assert abs(majority[-1] - per_key[-1]) < 0.002
    assert abs(passive[-1] - per_key[-1] - 0.075) < 0.003


def claim_loss():
    """Patterns that acknowledge a write within one region lose the latest writes

    Only the patterns that wait for another region lose nothing
    """
    for lost in (stopped, cut_off):
        assert {name for name in patterns if lost[name] == 0} == WAITING
    assert burnt.lost == 1 and 40 < stopped["Active-passive"] < 60
    waiting = dl.axis("plan", sorted(WAITING), patterns.get)
    rough = world | disaster | dict(delay="exponential(5ms)", duration=30)
    del rough["async_lag"]
    assert not dl.sweep(STORE, waiting, **rough, outage_kind=kinds, reps=2).mean("lost").any()


def claim_cut_cable():
    """A cut cable can be worse than a fire"""
    assert cut_off["Active-passive"] > 2 * stopped["Active-passive"]


def claim_recovery():
    """the longest outage is about the time to detect the loss plus the TTL, in every pattern

    A failover does not end the outage.
    """
    longest = losses.sel(outage_kind="Virginia stops").mean("recovery_time_max")
    assert abs(longest - 45).max() < 5
    slower = world | disaster | dict(detect=20, dns_ttl=60, duration=120, seed=2)
    longest = dl.sweep(STORE, each, **slower, reps=1).mean("recovery_time_max")
    assert longest.min() > 75 and longest.max() < 90


def claim_who_is_hit():
    """Active-passive also stops Ireland and Tokyo, until the failover. The other patterns hit mainly"""
    early = dl.sweep(STORE, each, **world, **disaster | dict(duration=20), reps=1)
    for k, name in enumerate(patterns):
        history = early.replay(k, 0, keep="history").table("history")
        served = ((history["time"] > 11) & (history["time"] < 19) & (history["type"] == 1)).sum() / 8
        assert served == 0 if name.startswith("Active-passive") else 50 < served < 75


def claim_days_after():
    """its synchronous saves take almost three times as long"""
    rows = [
        dict(name="Virginia", users=0, rtt_1="75ms", rtt_2="160ms"),
        dict(name="Ireland", users=1, rtt_2="210ms"),
        dict(name="Tokyo", users=0),
    ]
    irish = dict(patterns["Primary per key, sync"], geography=dl.table(rows), locality=1, warmup=30, seed=1)
    before, after = (
        dl.run(STORE, **irish, **disaster | dict(outage_start=start, duration=50)) for start in (45, 1)
    )
    assert 2.6 < after.write_latency_p50 / before.write_latency_p50 < 3


def check_latency_of_a_save():
    check("latency of a save", "theory", *designs.values(), column="write_latency_mean")


def check_one_primary_at_a_time():
    check("writes taken by a region after it was replaced", 0, losses, column="violations")


def numbers():
    says("but a save still takes # ms, as", 1000 * per_key[-1])
    says("A save gets only # ms faster.", 1000 * (passive[-1] - per_key[-1]))
    says("then loses # writes instead of #.", cut_off["Active-passive"], stopped["Active-passive"])


def edit_1():
    for users, localities in ((80, 10, 10), [0.75, 0.85]), ((1, 1, 1), [0.35, 0.45]):
        shares = [(f"users={old}", f"users={new}") for old, new in zip((50, 20, 30), users, strict=True)]
        one_primary, many = edited(*shares, f"locality={localities}").mine.mean("latency_mean").T
        assert list(many < one_primary) == [False, True]


def edit_2():
    osaka = (
        "users=30),",
        'users=30), dict(name="Osaka", users=0, rtt_0="165ms", rtt_1="215ms", rtt_2="10ms"),',
    )
    clicks_ms = [
        1000 * edited(*changes).mine.sel(locality=1, pattern="primary per key").mean("latency_mean")
        for changes in ([], [osaka], [osaka, "sync_copies=2"])
    ]
    says("from # ms to # ms. With two copies it takes # ms", *clicks_ms)


def edit_3():
    anywhere = 'pattern="active_active"', ("sync_copies=1,", ""), ("latency_mean", "conflicts")
    usual, skewed, at_once = (
        edited(*anywhere, *more).mine.sel(locality=0.5).mean("conflicts")
        for more in ([], ["zipf=1"], ["zipf=1", "async_lag=0"])
    )
    assert round(skewed / usual) == 12 and at_once > 0

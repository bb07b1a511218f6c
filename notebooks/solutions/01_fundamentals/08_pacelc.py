"""The conclusions of L01.08. The tests run them with the notebook's variables."""

postgresql = dl.measurements("postgresql_standby", "standby", "latency", slow=6)[0]

TO_THIRD = [0.01, 0.05, 0.075, 0.1, 0.2, 0.3]
TO_NEAREST = [min(0.075, trip) for trip in TO_THIRD]


def claim_nearest():
    """Once the third region is farther away than Ireland, a write in Virginia takes # ms at any distance

    The nearest majority sets the price, so it differs from region to region
    """
    assert abs(near.mean("write_latency_mean") - TO_NEAREST).max() < 0.003
    assert abs(far.mean("write_latency_mean") - TO_THIRD).max() < 0.003
    assert 0.06 < postgresql.real < 0.07
    uneven = dict(pattern="quorum", delay="exponential(5ms)")
    beyond = store(virginia=1, **uneven, reps=2, seed=2).mean("write_latency_mean")[-2:]
    assert abs(beyond[0] - beyond[1]) < 0.002


def claim_failure():
    """The distant one matters to Virginia only when Ireland fails"""
    down = dict(pattern="quorum", outage="1h", outage_start=0, lost_region=1, duration=10)
    without = store(virginia=1, **down, reps=2, seed=1)
    assert abs(without.mean("write_latency_mean") - TO_THIRD).max() < 0.003


def claim_every_request():
    """a majority costs every read and write at least one round trip to another region"""
    assert (near.mean("read_latency_p50") >= TO_NEAREST).all()
    assert (far.mean("read_latency_p50") >= TO_THIRD).all()
    spread = dict(pattern="quorum", delay="exponential(2ms)", check_history=True)
    everywhere = store(1, 1, 1, **spread, reps=2, seed=2)
    assert not everywhere.mean("stale_fraction").any() and not everywhere.mean("violations").any()


def claim_alone():
    """A region that answers alone is fast, and its reads are stale more often the farther apart

    answer alone, which is fast but allows stale reads
    """
    assert alone.mean("write_latency_mean").max() < 0.0011
    stale = alone.mean("stale_fraction")
    assert 0 < stale[0] < stale[3] < stale[-1]


def check_latency():
    check("latency of a write", "theory", near, far, alone, column="write_latency_mean")


def numbers():
    says("a write in Virginia takes # ms", 1000 * near.mean("write_latency_mean")[-1])
    says("grows from # % to # %", *100 * alone.mean("stale_fraction")[[0, -1]])
    says("PostgreSQL took # ms", 1000 * postgresql.real)


def edit_1():
    homes = edited("locality=1").mine.sel(pattern="home_per_key")
    assert homes.mean("stale_fraction") == 0
    says("a request then takes # ms", 1000 * homes.mean("latency_mean"))


def edit_2():
    saved = []
    for share in 0.9, 0.5, 0.1:
        single, local = edited(f"read_fraction={share}").mine.mean("latency_mean")[:2]
        saved.append(100 - 100 * local / single)
    says("it saves # %, # % and # %", *saved)


def edit_3():
    three, five = (
        edited(size).mine.sel(pattern="quorum").mean("latency_mean") for size in ("regions=3", "regions=5")
    )
    says("from # ms to # ms, because", 1000 * three, 1000 * five)


def edit_own_regions():
    """For your own regions, replace `regions` with a `geography`"""
    rows = 'dict(name="A", users=1, rtt_1="20ms", rtt_2="20ms"), dict(name="B", users=1, rtt_2="20ms")'
    mine = edited(("regions=3", f'geography=dl.table([{rows}, dict(name="C", users=1)])')).mine
    assert 0.02 < mine.sel(pattern="quorum").mean("latency_mean") < 0.03

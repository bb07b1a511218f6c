"""The conclusions of L15.06. The tests run them with the notebook's variables."""

CDC = "messaging.outbox_relay"
pipeline = dict(pattern="log_tailing", crash_rate=0, broker_error=0)
append, upsert = (restarts.sel(sink=name) for name in ("append", "upsert"))
initial, incremental = (large.sel(snapshot_mode=name) for name in ("initial", "incremental"))
took = {"initial": initial.mean("snapshot_time") / 60, "incremental": incremental.mean("snapshot_time") / 60}
BUSY = dict(keys=100, events=1000, event_rate=20, snapshot_rows=100, chunk_rows=10, snapshot_rate=10)


def claim_handover():
    """A snapshot and a stream from the snapshot's position together miss no change"""
    modes = ["initial", "incremental"]
    runs = dl.sweep(CDC, **pipeline, **BUSY, snapshot_mode=modes, delete_fraction=0.2, reps=20, seed=2)
    assert not runs.mean("divergent_keys").any() and not runs.mean("lost_events").any()


def claim_repeats():
    """A sink that overwrites by key ends up equal to the source

    a task that crashes repeats everything since its stored offset

    An upsert of whole rows makes those repeats harmless for a copy, but an append does not.

    a row can briefly go back to an older value
    """
    assert 500 < guess.measured < 700
    assert not upsert.mean("sink_duplicates").any() and not upsert.mean("divergent_keys").any()
    assert (upsert.mean("regressions") > 0).all()
    for crashing in "relay", "sink":
        rough = dict(pattern="log_tailing", crash_rate=0.01, crashing=crashing, keys=50)
        runs = dl.sweep(CDC, **rough, events=10_000, event_rate=20, sink=["upsert", "append"], reps=5, seed=2)
        assert runs.mean("divergent_keys")[0] == runs.mean("sink_duplicates")[0] == 0
        assert runs.mean("regressions")[0] > 0 < runs.mean("sink_duplicates")[1]


def claim_shipments():
    """No order is lost, but hundreds are shipped twice"""
    twice = shipping.mean("effects_duplicated")
    assert 200 < twice[0] < 1000 and twice[1] == 0
    assert not shipping.mean("effects_lost").any() and not shipping.mean("effects_pending").any()


def claim_snapshots():
    """An interrupted initial snapshot starts again, and can leave deleted rows in the copy"""
    assert deleted.snapshots == 2 and deleted.divergent_keys == 1
    assert took["initial"][-1] > 2 * took["incremental"][-1] and took["incremental"][-1] < 260
    during = dl.faults(dl.fault("crash", node="relay", at=6, lasts=1))
    given = dict(faults=during, delete_fraction=0.5, offset_interval=1, reps=20, seed=2)
    runs = dl.sweep(
        CDC, **pipeline, **BUSY | {"events": 130}, **given, snapshot_mode=["initial", "incremental"]
    )
    assert runs.mean("divergent_keys")[0] > 0 == runs.mean("divergent_keys")[1]


def check_extra_rows():
    check(
        "extra rows",
        [20 * interval / 2 for interval in (5, 15, 30, 45, 60)],
        append,
        column="sink_duplicates",
    )


def check_snapshot_time():
    table = dict(snapshot_rows=[25e6, 100e6, 300e6], snapshot_rate=20_000, chunk_rows=1e6, events=20)
    crashes = dict(crashing="relay", crash_rate=1 / 7200, drain_limit=1e7)
    runs = dl.sweep(CDC, **pipeline | crashes, **table, snapshot_mode="initial", reps=200, seed=1)
    check("mean time for an initial snapshot, against theory", "theory", runs, column="snapshot_time")


def check_copy_after_snapshot():
    check("wrong rows in the copy, without deletes", 0, initial, incremental, column="divergent_keys")


def numbers():
    says("one crash leaves about # extra rows", guess.measured, to=100)
    says("(# in these runs)", guess.measured)
    says("the largest table takes about # hours, because", took["initial"][-1] / 60)
    says("crash. The incremental one takes # hours.", took["incremental"][-1] / 60)


def edit_1():
    mine = edited("keys=[100, 1000]").mine.sel(offset_interval=60)
    few, many = mine.mean("regressions")
    assert 70 < few <= 100 < many
    assert not edited('sink="versioned"').mine.mean("regressions").any()


def edit_2():
    short, long = (
        edited(retention, then='mine.plot(y="divergent_keys")').mine.mean("divergent_keys")
        for retention in ('log_retention="30s"', 'log_retention="90s"')
    )
    assert list(short > 0) == [False, True, True, True] and not long.any()


def edit_3():
    mine = edited("delete_fraction=0.2, tombstones=[True, False]").mine
    assert not mine.sel(tombstones=True).mean("divergent_keys").any()
    says("About # of 100: those", mine.sel(tombstones=False).mean("divergent_keys").mean(), to=5)

"""The conclusions of L10.08. The tests run them with the notebook's variables."""

from distlab.lesson.graders import replayed_writes

cut, dark = (waits.sel(outage_kind=kind) for kind in ("cut off", "power failure"))
careful, hasty = failbacks.mean("lost")


def claim_walk():
    """Three acknowledged writes are lost.

    Virginia copies the writes that Ireland has taken since

    This planned switch loses nothing more.
    """
    assert run.lost == 3 and run.violations == 0
    history = dl.run(STORE, **three_regions | ONE_USER, **CUT, keep="history", seed=1).history
    assert any(op.call > 10e9 and op.ret < 12e9 for op in history.select(outcome="ok"))


def claim_waiting():
    """waiting 58 s loses # writes, and waiting 5 s loses #.

    Only the two waits that outlast the cut lose none.

    With asynchronous copies, a failover loses what a dead primary had not copied, and all that a cut-off
    primary acknowledged until its lease ended.

    Waiting saves those writes only if the region returns before the failover.
    """
    lost, few = cut.mean("lost"), dark.mean("lost")
    assert all(lost[:4] < lost[1:5]) and lost[0] > 0 and all(lost[5:] == 0)
    assert all((few[:5] > 5) & (few[:5] < 25)) and all(few[5:] == 0)
    rough = rehearsal | dict(outage=600, duration=700, clients=30, client_pace=6, delay="exponential(5ms)")
    longer = dl.sweep(STORE, **rough, detect=[50, 500, 650], outage_kind="isolated")
    short, long, patient = longer.mean("lost")
    assert 60 < short < 100 and 700 < long < 900 and patient == 0


def claim_survivors():
    """The survivors need room for the moved users

    More regions end that only if the traffic is spread

    they wait out the whole outage
    """
    two, *more = moved.sel(reroute="evenly to all").mean("overload")
    assert two > 0.12 and max(more) < 0.001
    assert moved.sel(reroute="to the nearest region").mean("overload").min() > 0.04
    obeyed, ignored = stragglers.mean("recovery_time_max")
    assert obeyed < 400 and ignored > 1800


def claim_afterwards():
    """Copy before you fail back.

    a replay would overwrite it with the older one
    """
    assert hasty > 20 * careful
    old, new, lost = replayed_writes.incident()
    missing = {write.name for write in old if write not in new}
    assert len(missing) == lost and not replayed_writes.grader(missing).ok


def check_lost_by_the_formula():
    check("writes lost after a wait of 50 s", 20 * 40 + 60 * 0.2, cut.mean("lost")[3], tolerance=0.1)


def check_no_rule_is_broken():
    returns = dl.sweep(STORE, **rehearsal, detect=5, failback_delay=5)
    check("failovers and failbacks that broke a rule", 0, waits, returns, column="violations")


def numbers():
    says("waiting 58 s loses # writes, and waiting 5 s loses #.", *cut.mean("lost")[[4, 0]])
    says("had not yet copied, here # writes.", dark.mean("lost")[0])
    says("the survivor refuses # % of", 100 * moved.sel(reroute="evenly to all").mean("overload")[0])
    says("are served again after # s on", stragglers.mean("recovery_time_mean")[0])
    says("and the mean becomes # s.", stragglers.mean("recovery_time_mean")[1])
    says("raises the loss from # writes to #.", careful, hasty)


def edit_1():
    mine = edited('outage="exponential(20s)", reps=40').mine
    lost, downtime = mine.mean("lost"), mine.mean("downtime")
    assert lost.argmax() == 2 and lost[-1] == 0
    says("with about # lost writes", lost[2], to=5)
    says("raises the downtime from # s to # s", downtime[0], downtime[-1])


def edit_2():
    copied = edited("sync_copies=1").mine
    assert not copied.mean("lost").any()
    longer = copied.mean("write_latency_p50") / edited().mine.mean("write_latency_p50")
    assert set(longer.round()) == {2, 3}


def edit_3():
    mine = edited('outage_kind="crash", detect=[5, 50], async_lag=[1, 1.5]').mine
    short, long = (mine.sel(detect=wait).mean("lost") for wait in (5, 50))
    assert short[0] < 100 < short[1] and (abs(short / long - 1) < 0.1).all()

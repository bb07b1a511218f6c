"""The conclusions of L15.04. The tests run them with the notebook's variables."""

RETRYING = dl.preset("conflicting_commands")
HOT = dict(aggregates=1, initial_events=0, commands=200, command_rate=100)


def claim_load_time():
    """as fast as one with a hundred

    the load time depends on their interval, not on the length of the stream
    """
    times = snapshots.mean("load_latency_mean")
    assert times.max() < 1.03 * times.min() and events_only.mean("load_latency_mean")[-1] > 15
    rough = payments | dict(store_delay="exponential(1ms)", commands=10_000, reps=2, seed=2)
    times = dl.sweep(RETRYING, lengths, **rough, snapshot_every=100).mean("load_latency_mean")
    assert times.max() < 1.03 * times.min()
    rarer = dl.sweep(RETRYING, **payments | about(10**6), snapshot_every=1000)
    assert rarer.mean("load_latency_mean") > 5 * times.max()


def claim_fold():
    """The state of an aggregate is the fold of its events

    The expected version keeps two commands from spending the same money.
    """
    for seed in range(10):
        hot = dl.run(RETRYING, **HOT, snapshot_every=7, keep="events", seed=seed)
        events = hot.tables["events"]
        assert (events["amount"].cumsum() == events["balance"]).all() and hot.overdrafts == 0 < hot.conflicts


def claim_expected_version():
    """Without the expected version, two commands can spend the same money."""
    events = unchecked.tables["events"]
    assert events["amount"].sum() < 0 < events["balance"][-1] and events["snapshot"][-1]
    runs = dl.sweep(RETRYING, **HOT, bug="append_without_expected_version", reps=10, seed=2)
    assert runs.array["overdrafts"].all()


def claim_conflicts():
    """The busier an aggregate is, the more of its appends conflict."""
    runs = dl.sweep(RETRYING, aggregates=1, command_rate=[10, 100, 1000], commands=1000, reps=5, seed=2)
    few, some, most = runs.mean("conflict_fraction")
    assert few < 0.1 < some < 0.7 < most


def claim_remedies():
    """More snapshots shorten only the fold, so they help little once that is short."""
    load = dict(command_rate=100, zipf=0, commands=2000, reps=3, seed=2)
    runs = dl.sweep(RETRYING, **load, aggregates=2, snapshot_every=[10, 100, 1000])
    often, usual, rarely = runs.mean("conflict_fraction")
    spread = dl.sweep(RETRYING, **load, aggregates=20, snapshot_every=100).mean("conflict_fraction")
    assert 5 * spread < usual < 1.5 * often and rarely > 2 * usual


def claim_walk():
    """the balance no longer covers its first amount"""
    events = run.tables["events"]
    assert -events["amount"][5] <= events["balance"][4] < -unchecked.tables["events"]["amount"][5]


def claim_retry():
    """the retry conflicts with its own event, and the command would withdraw again"""
    quiet = dict(aggregates=1000, zipf=0, commands=500)
    runs = dl.sweep(RETRYING, **quiet, reply_loss=0.1, deduplicate=[False, True], reps=5, seed=2)
    without, with_ids = runs.mean("duplicates")
    assert with_ids == 0 < without


def claim_retry_limit():
    """there can be up to 100 in a row"""

    def limited(attempts):
        def handler(store, amount):
            for _ in range(attempts):
                version, balance = store.snapshot()
                events = store.events(after=version)
                balance += sum(e.amount if e.type == "Deposited" else -e.amount for e in events)
                if balance < amount:
                    return False
                if store.append("Withdrawn", amount, expected=version + len(events)):
                    return True
            return False

        return handler

    assert task.answer(limited(101)).ok and not task.answer(limited(100)).ok


def claim_release():
    """The first load of each account then folds its whole stream."""
    release = dl.sweep(RETRYING, **payments | about(10**6), discard_snapshots=True)
    assert release.mean("load_latency_p50") > 15


def check_events_folded():
    check("events folded by a load", "theory", snapshots, column="replayed_mean")


def check_busy_accounts():
    busy = dl.sweep(RETRYING, aggregates=3, command_rate=200, commands=500, reps=5, seed=1)
    check("wrong balances on three busy accounts", 0, busy, column="violations")


def numbers():
    says("at v2, the balance was #", run.tables["events"]["amount"][:2].sum())
    says("a million events loads in # ms", 1000 * snapshots.mean("load_latency_mean")[-1])
    says("Without snapshots it takes # seconds", events_only.mean("load_latency_mean")[-1])
    says("the account is overdrawn by #", -unchecked.tables["events"]["amount"].sum())


def edit_1():
    thirty = "attempt <= 3", "attempt <= 30"
    waits = "return 0 if", "return random.uniform(0, min(0.005 * 2**attempt, 0.5)) if"
    usual, eager, patient, long = (
        edited("arrival_rate=[50, 300]", *changes).mine.sel(arrival_rate=300)
        for changes in ([], [thirty], [thirty, waits], [thirty, waits, "commands=10_000"])
    )
    says("successes from # % to # %", *(100 * one.mean("success_ratio") for one in (usual, eager)))
    assert patient.mean("success_ratio") == 1
    says("the p99 is about # s. That", patient.mean("latency_p99"))
    says("commands, # % fail", 100 - 100 * long.mean("success_ratio"))


def edit_2():
    even, *skewed = 100 * edited("arrival_rate=1000, aggregates=1000, zipf=[0, 0.8, 1.2]").mine.mean(
        "conflict_fraction"
    )
    assert even < 0.5
    says("of the appends to # % and # %", *skewed)


def edit_3():
    plots = 'for y in "load_latency_p99", "written_bytes": mine.plot(y=y)'
    mine = edited("arrival_rate=50, snapshot_every=[1, 10, 100, 1000]", then=plots).mine
    says("event writes # bytes for", mine.mean("written_bytes")[0], to=10)
    says("it is about # bytes, and", mine.mean("written_bytes")[2], to=10)
    says("the p99 is # ms instead of # ms", *1000 * mine.mean("load_latency_p99")[[2, 0]])

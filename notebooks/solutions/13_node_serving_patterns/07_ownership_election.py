"""The conclusions of L13.07. The tests run them with the notebook's variables."""

import warnings

from distlab.lesson.graders import lease_candidate

ELECTION = "consensus.leader_election"
WEEK = 7 * 24 * 3600
SCENE = dict(algorithm="lease", nodes=3, ttl=3, renew=1, lease_margin=0.1, failure="cold_start")
SCENE |= dict(delay="uniform(100ms, 200ms)")
CUT = dict(failure="cut_off", outage=60, drift=50_000, clock_spread="worst", lease_margin=0.1)
cut_off = dl.sweep(ELECTION, **invoices, **CUT)
frozen = dl.run(ELECTION, **SCENE, faults="kind=pause, node=leader, at=2.2s, lasts=4s", duration=7.5, seed=1)


def claim_one_wins():
    """Candidates race with a compare-and-swap on one record, and exactly one wins."""
    races = dl.sweep(ELECTION, **SCENE, duration=55, reps=200, seed=2)
    assert races.mean("overlap") == 0 and races.mean("churn") == 0 and races.mean("agreed") == 1


def claim_gap():
    """An election limits the gap to the rest of the lease

    It gains nothing if the restart is faster than that.

    After a crash, the others must wait for the rest of the lease.
    """
    rough = invoices | dict(delay="exponential(20ms)", duration=1200, reps=100, seed=2)
    for runs in elected, dl.sweep(ELECTION, **rough, failure="crash", outage=restarts):
        for restart, gap in zip(restarts, runs.mean("unavailability"), strict=True):
            assert abs(gap - min(restart, 8.5)) < 0.35


def claim_cut_off():
    """It steps down in time, if its margin covers the drift of both clocks.

    so allow twice the drift
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)  # the margin is too small on purpose
        tight = dl.sweep(ELECTION, **invoices, **CUT | dict(lease_margin=0.05))
    assert cut_off.mean("overlap") == 0 < tight.mean("overlap")


def claim_freeze():
    """An owner that freezes cannot step down.

    A shorter lease makes the gap shorter and the overlap longer.
    """
    assert frozen.overlap > 1
    leases = invoices | dict(ttl=[5, 10, 20], renew=1, reps=30)
    short, middle, long = dl.sweep(ELECTION, **leases, **freeze(15), failure="none").mean("overlap")
    assert short > middle > long == 0
    short, middle, long = dl.sweep(ELECTION, **leases, failure="crash").mean("unavailability")
    assert short < middle < long


def claim_store_down():
    """the job stops whenever the store is down for longer than the rest of the lease"""
    silent = dl.sweep(ELECTION, **invoices | dict(reps=5), failure="none", loss=1)
    assert silent.mean("unavailability") > 109


def claim_rules():
    """There must never be two owners."""

    def candidate(until, patience=10):
        class Varied(Candidate):
            version, since = None, 0

            def on_record(self, message):
                if message["version"] != self.version:
                    self.version, self.since = message["version"], self.now
                if message["owner"] in (None, self.id) or self.now - self.since >= patience:
                    self.send("n0", "swap", version=self.version, sent=self.now)

            def on_swapped(self, message):
                self.until = until(message["sent"], self.now)

        return Varied

    assert lease_candidate.grader(candidate(lambda sent, now: sent + 5, patience=12))
    assert not lease_candidate.grader(candidate(lambda sent, now: now + 3))
    assert not lease_candidate.grader(candidate(lambda sent, now: sent + 8.5))


def claim_own_candidate():
    """When your candidate passes, sweep it"""
    pasted = code_to_paste[0]
    scope = {"dl": dl, "__name__": "__main__"}
    exec(task.key["answer"] + pasted.replace("reps=20", 'reps=4, executor="threads"'), scope)  # noqa: S102
    assert scope["own"].mean("violated")[[0, -1]].tolist() == [0, 1]
    assert scope["own"].replay({"fault": 15}, rep=0).broken == "one_owner"


def check_gap_after_a_slow_restart():
    check(
        "gap after a slow restart, midway between 7 and 10 s",
        8.5,
        elected.sel(outage=30),
        column="unavailability",
    )


def check_margin_covers_the_drift():
    check("time with two owners, with clocks 5 % off and a margin of 10 %", 0, cut_off, column="overlap")


def numbers():
    says("the rest of the lease, # s on", guess.measured)
    shares = 100 * (1 - 30 / WEEK), 100 * (1 - guess.measured / WEEK)
    says("an owner # % of the time with the restart, and # % with", *shares)
    says("For # s, two", frozen.overlap)


def edit_1():
    gaps = edited().mine.mean("unavailability")
    says("(# s without an owner; # s at every 4 s)", *gaps[2:4])
    assert list(edited("loss=0.3, renew=[1, 2]").mine.mean("unavailability") < 5) == [True, False]


def edit_2():
    cut = 'loss=0, failure="cut_off", drift=50_000, clock_spread="worst", lease_margin=[0.01, 0.05, 0.1]'
    mine = edited(cut, "renew=3", ('y="unavailability"', 'y="overlap"'), warns=["setting"]).mine
    *overlaps, none = mine.mean("overlap")
    says("# s, # s and not at all", *overlaps)
    assert none == 0


def edit_3():
    mine = edited('failure="none", loss=0, delay=[1.8, 2.1, 4.3, 4.6], renew=[1, 6], reps=2').mine
    assert list(mine.sel(renew=6).mean("unavailability") > 20) == [False, True, True, True]
    assert list(mine.sel(renew=1).mean("unavailability") > 20) == [False, False, False, True]


def edit_kubernetes():
    """To simulate it, set"""
    polled, plain = (
        edited(settings, "reps=20", cell="elected = dl.sweep(").elected.mean("unavailability")[-1]
        for settings in ('algorithm="polled_lease", ttl=15, renew=2', "ttl=15, renew=2")
    )
    assert polled > plain


def edit_cut_off_own_candidate():
    """Then cut the owner off instead"""

    def two_owners(seconds, pasted):
        candidate = f'exec(task.key["answer"].replace("+ 8", "+ {seconds}"))\n'
        turn = edited("reps=2", cell="mine = dl.sweep(", then=candidate + pasted)
        return 100 * turn.own.mean("violated")

    frozen = two_owners(8, code_to_paste[0])
    assert frozen[2] == 0 and frozen[4] == 100
    cut = (
        code_to_paste[0]
        .replace('"pause"', '"isolate"')
        .replace("heal_time=0,", 'heal_time=0, drift=100_000, clock_spread="worst",')
    )
    assert not two_owners(8, cut).any()
    says("two owners in about # % of", two_owners(9, cut)[2:].mean(), to=10)

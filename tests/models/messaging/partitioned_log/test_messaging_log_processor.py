"""The read-process-write loop of messaging.partitioned_log: every crash point, and every schedule."""

import itertools

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
ONE = {"scenario": "processor", "isolation": "read_committed", "consumer_restart": "20ms"}
PROGRAMS = {
    "before": ["init", "read", "commit", "write"],
    "after": ["init", "read", "write", "commit"],
    "txn": ["init", "read", "begin", "write", "offsets", "commit"],
}
POINTS = [f"{when}_{request}" for request in PROGRAMS["txn"] for when in ("during", "after")]
DESIGNS = list(itertools.product(PROGRAMS, ["topic", "email", "idempotent"]))
ZOMBIE = {"commit": "txn", "zombie": True}


def run(**params):
    return dl.run(LOG, seed=1, **ONE | params)


def search(scope, **params):
    scope = {"crashes": 0, "timeouts": 0, "operations": 0, "duplicates": 0, "in_flight": 16} | scope
    return dl.search_schedules(LOG, scope=scope, strategy="breadth_first", **ONE | params)


def by_hand(commit, sink, request):
    """(lost, repeated) after a crash behind this request: the record comes again unless it was committed."""
    done = PROGRAMS[commit][: PROGRAMS[commit].index(request) + 1]
    undone = (commit, sink) == ("txn", "topic") and "commit" not in done
    effects = ("write" in done and not undone) + ("commit" not in done)
    return effects == 0, effects == 2 and sink != "idempotent"


@pytest.mark.parametrize(("commit", "sink"), DESIGNS)
@pytest.mark.may_warn("unreached", "unused: isolation", "unused: operations")
def test_crash_points_and_search_agree_with_the_argument_by_hand(commit, sink):
    clean = True
    for point in POINTS:
        r, request = run(commit=commit, sink=sink, crash_point=point), point.split("_")[1]
        assert r["interruptions"] == (request in PROGRAMS[commit])
        lost, repeated = by_hand(commit, sink, request) if r["interruptions"] else (0, 0)
        assert (r["effects_lost"], r["effects_repeated"], r["effects"]) == (lost, repeated, 1 - lost), point
        assert r["violations"] == 0
        clean = clean and not lost and not repeated
    assert search({"crashes": 2}, commit=commit, sink=sink).holds is clean


def test_a_crash_in_a_batch_repeats_its_start_or_loses_its_rest():
    batch = {"input_records": 30, "poll_records": 10, "crash_point": "after_write", "crash_record": 13}
    assert run(commit="after", **batch)["effects_repeated"] == 4
    assert run(commit="before", **batch)["effects_lost"] == 6
    assert run(commit="txn", **batch)["effects_repeated"] == 0
    assert run(commit="txn", isolation="read_uncommitted", **batch)["effects_repeated"] == 4


def test_only_epochs_stop_a_zombie_and_only_inside_the_log():
    def repeats(**params):
        runs = [run(**ZOMBIE, hang_for=0.1, crash_point=point, **params) for point in POINTS]
        assert all(r["effects"] == 1 for r in runs)
        return sum(r["effects_repeated"] for r in runs)

    assert repeats() == 0 < repeats(sink="email")
    assert repeats(bug="zombie_producer_unfenced") > 0


@pytest.mark.parametrize("more", [{"crashes": 1}, {"timeouts": 1}, {"duplicates": 1}])
def test_transactions_hold_in_every_schedule_with_a_standby(more):
    assert search({"operations": 1, **more}, **ZOMBIE).holds


def test_the_search_finds_the_unfenced_zombie_by_itself():
    assert "BROKEN: no" in dl.search_schedules(LOG, bug="zombie_producer_unfenced").script


def test_after_a_timeout_the_processor_seeks_back():
    slow = {"service": "exponential(10ms)", "transaction_timeout": 0.05, "transaction_scan": 0.001}
    r = run(commit="txn", input_records=100, poll_records=3, trace=True, **slow)
    assert "fenced" in r.trace.text()
    assert (r["effects"], r["effects_repeated"]) == (100, 0)


@pytest.mark.parametrize(("commit", "trips"), [("after", 2), ("txn", 5)])
def test_the_rate_follows_from_the_round_trips(commit, trips):
    r = run(commit=commit, input_records=100, poll_records=10, service="3ms", delay="1ms")
    assert r["effect_rate"] == pytest.approx(100 / (100 * 0.005 + (10 * trips + 2) * 0.002))


def test_random_crashes_keep_each_invariant():
    crashes = {
        "input_records": 300,
        "poll_records": 7,
        "consumer_crash_rate": 10,
        "delay": "exponential(1ms)",
    }
    s = dl.sweep(LOG, **ONE, **crashes, commit=list(PROGRAMS), reps=20, seed=1)
    assert list(s.mean("effects_lost") > 0) == [True, False, False]
    assert list(s.mean("effects_repeated") > 0) == [False, True, False]
    assert (s.array["effects"] + s.array["effects_lost"] == 300).all()


def test_bad_input():
    with pytest.raises(ValueError, match="below input_records"):
        run(crash_record=1)
    with pytest.raises(ValueError, match="scenario = processor"):
        dl.run(LOG, scenario="cluster", crash_point="after_write")
    with pytest.raises(ValueError, match="at most 16"):
        search({}, input_records=17)

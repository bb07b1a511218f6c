"""Locks that expire: the simulation against its closed form, and every schedule of a small system."""

import math
import warnings

import numpy as np
import pytest

import distlab as dl

MODEL = "consensus.lease_lock"
ERRORS = 4  # standard errors between a simulation and the truth
FENCED = {"fencing": "resource"}
# Short leases and long pauses, so that overlaps are common.
PAUSING = {"pause": "lognormal(median=100ms, sigma=1.5)"}
ROUGH = {"lease": 1, "renew": 0.3, "hold": "exponential(1s)", "clients": 4, "duration": 2000, **PAUSING}


def tail(seconds, median=0.1, sigma=1.5):
    """P(pause > seconds) of a lognormal pause."""
    return 0.5 * math.erfc(math.log(seconds / median) / sigma / math.sqrt(2))


def theory(**setting):
    """The closed form without the delays of the network."""
    setting = PAUSING | setting
    return dl.run(MODEL, duration=1, delay="1ns", resource_delay="1ns", **setting).theory["overruns"]


def search(**setting):
    return dl.search_schedules(MODEL, strategy="breadth_first", **setting)


def test_the_closed_form_is_the_tail_of_the_pause():
    """1 - Phi(ln(ttl / median) / sigma): 1.07e-3 without renewal."""
    assert theory(renew=None, hold="0s", lease_margin=0) == pytest.approx(tail(10), rel=1e-6)
    assert tail(10) == pytest.approx(1.07e-3, rel=0.003)
    assert theory(lease=235, renew=None, hold="0s") == pytest.approx(1 / (1000 * 24 * 365.25), rel=0.03)


def test_renewal_leaves_a_random_rest_of_the_lease():
    """Averaged over a rest between 7 and 10 s: 1.58e-3; with work of exponential length a little less."""
    rest = np.linspace(7, 10, 30001)
    assert theory(hold="uniform(0s, 3s)") == pytest.approx(np.mean([tail(x) for x in rest]), rel=1e-4)
    assert theory(hold="uniform(0s, 3s)") == pytest.approx(1.58e-3, rel=0.003)
    work = (np.arange(100_000) + 0.5) / 1000
    weights = np.exp(-work / 5)
    exact = np.average([tail(10 - h % 3) for h in work], weights=weights)
    assert theory(hold="exponential(5s)") == pytest.approx(exact, rel=1e-3)


@pytest.mark.parametrize("algorithm", ["store", "redlock", "session"])
@pytest.mark.parametrize("setting", [{}, {"renew": None, "hold": "200ms"}, {"fencing": "client"}])
def test_simulation_meets_theory(algorithm, setting):
    sweep = dl.sweep(
        MODEL, design=[ROUGH | {"algorithm": algorithm} | setting], reps=20, seed=3, progress=False
    )
    for column in ("overruns", "overrun_risk"):
        stats = sweep.stats(column)
        far = np.abs(
            stats["mean"] - sweep.theory(column)
        )  # the risk is exact if all work takes the same time
        assert np.all(far <= ERRORS * stats["se"] + 1e-12), (column, stats, sweep.theory(column))


def test_who_asks_a_store_without_the_lock_does_not_write():
    """The holder of a session learns of its end only by asking: work longer than the lease is given up."""
    setting = {"algorithm": "session", "fencing": "client", "renew": None, **PAUSING}
    work = (np.arange(100_000) + 0.5) / 10_000  # up to the lease of 10 s
    weights = np.exp(-work / 5)
    exact = np.average([tail(10 - h) for h in work], weights=weights)
    assert theory(**setting) == pytest.approx(exact, rel=2e-3)
    sweep = dl.sweep(MODEL, design=[setting], duration=20_000, reps=10, seed=1, progress=False)
    far = np.abs(sweep.mean("overrun_risk") - sweep.theory("overrun_risk"))
    assert np.all(far <= ERRORS * sweep.stats("overrun_risk")["se"])
    assert sweep.mean("given_up") == pytest.approx(math.exp(-2), rel=0.05)  # P(work > lease)


def test_the_first_look_shows_that_only_the_resource_can_fence():
    call = dl.models()[MODEL].example.partition(".plot")[0]
    sweep = eval(call.replace("seed=1", "seed=1, progress=False"), {"dl": dl})
    off, client, resource = sweep.mean("corrupted").T
    assert off[0] > 0.1 and client[0] > 0.1 and not resource.any()


def test_the_risk_meets_its_closed_form_for_every_lease():
    sweep = dl.sweep(
        MODEL, lease=[5, 8.2, 14, 22, 37, 60], clients=2, **PAUSING, reps=20, seed=1, progress=False
    )
    far = np.abs(sweep.mean("overrun_risk") - sweep.theory("overrun_risk"))
    assert len(far) == 6 and np.all(far <= ERRORS * sweep.stats("overrun_risk")["se"])


def test_the_risk_measures_what_is_too_rare_to_count():
    run = dl.run(
        MODEL, lease=100, renew=None, hold="10ms", clients=2, **PAUSING, think_time="10ms", duration=2000
    )
    assert run.overruns == 0 and run.holds > 5000
    assert run.overrun_risk == pytest.approx(run.theory["overrun_risk"], rel=0.01)
    assert 0 < run.overrun_risk < 3 / run.holds  # what a count of 0 cannot exclude


@pytest.mark.parametrize("algorithm", ["store", "session"])
def test_only_the_resource_can_protect_itself(algorithm):
    found = {f: dl.run(MODEL, **ROUGH, algorithm=algorithm, fencing=f) for f in ("off", "client", "resource")}
    for fencing in ("off", "client"):
        assert found[fencing].corrupted > 0.01 and found[fencing].violations > 10
        assert found[fencing].rejected == 0
    assert found["resource"].corrupted == found["resource"].violations == 0
    assert found["resource"].rejected > 0.01 and found["resource"].overlaps > 10


@pytest.mark.parametrize("algorithm", ["store", "redlock", "session"])
@pytest.mark.parametrize("hold, pause", [("3s", "9s"), ("12s", None)])
@pytest.mark.may_warn("event: hold outlasts its lease")
def test_overlaps_are_times_with_two_believers(algorithm, hold, pause):
    """Two clients take turns every 10 s and need 12 s each. Without a pause, only sessions overlap."""
    setting = {"clients": 2, "renew": None, "think_time": "0s", "timeout": 0.01, "duration": 2000}
    run = dl.run(MODEL, algorithm=algorithm, hold=hold, pause=pause, **setting)
    assert run.holds == pytest.approx(200, abs=4)
    if pause is None and algorithm != "session":
        assert run.overlaps == run.overlap == 0
    else:
        assert run.overlaps == run.holds - 1
        assert run.overlap == pytest.approx(2 * run.overlaps, rel=0.02)


@pytest.mark.parametrize("algorithm", ["store", "redlock"])
@pytest.mark.parametrize("delay, loss", [("100ms", 0), ("exponential(100ms)", 0.2)])
def test_the_risk_knows_renewals_on_their_way(algorithm, delay, loss):
    """It is the expectation of what is counted, and equals the closed form where there is one."""
    setting = {
        "algorithm": algorithm, "clients": 1, "lease": 2, "renew": 0.5, "hold": "uniform(0s, 9s)",
        "pause": "exponential(1s)", "delay": delay, "loss": loss,
    }  # fmt: skip
    sweep = dl.sweep(MODEL, design=[setting], duration=20_000, reps=40, seed=1, progress=False)
    risk, counted = sweep.stats("overrun_risk"), sweep.stats("overruns")
    assert np.all(np.abs(risk["mean"] - counted["mean"]) <= ERRORS * np.hypot(risk["se"], counted["se"]))
    assert np.all(ERRORS * counted["se"] < 0.01)
    if loss == 0:
        assert np.all(np.abs(risk["mean"] - sweep.theory("overrun_risk")) <= ERRORS * risk["se"])


@pytest.mark.parametrize("algorithm", ["store", "session"])
def test_a_lease_outlives_a_crash_of_its_store(algorithm):
    """Only a store that forgets the lock and gives it away at once lets a client write too late."""
    crashes = dl.faults({"kind": "crash", "rate": 0.02, "target": "node", "node": 0, "duration": 1})
    setting = {"algorithm": algorithm, "pause": None, "faults": crashes, "duration": 50_000}
    for recovery in ("durable", "deadline"):
        kept = dl.run(MODEL, recovery=recovery, **setting)
        assert kept.overruns == kept.overrun_risk == kept.corrupted == 0
    lost = dl.run(MODEL, recovery="empty", **setting)
    assert lost.overruns == lost.overrun_risk > 0.01 and lost.corrupted > 0


@pytest.mark.parametrize("margin, safe", [(0.096, True), (0.06, False)])
def test_the_margin_must_cover_the_drift(margin, safe):
    """Rates that differ by 5 % either way need a margin of 2 d / (1 + d) = 0.095."""
    setting = {
        "drift": 50_000, "clock_spread": "worst", "lease_margin": margin, "renew": None, "pause": None,
        "hold": "uniform(8s, 11s)", "duration": 20_000,
    }  # fmt: skip
    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        warnings.filterwarnings("ignore", ".*a client whose hold outlasts its lease")
        run = dl.run(MODEL, **setting)
    assert (run.overruns == 0) == safe == (not said)
    assert run.given_up > 0.1


def test_a_late_packet_needs_no_pause():
    """The client gives up waiting, frees the lock, and its write arrives later."""
    slow = {"pause": None, "resource_delay": "bimodal(fast=1ms, slow=10s, p=0.02)", "duration": 20_000}
    assert dl.run(MODEL, **slow).corrupted > 0
    assert dl.run(MODEL, **slow, **FENCED).corrupted == 0


@pytest.mark.parametrize("algorithm", ["store", "session"])
def test_every_schedule_of_two_clients(algorithm):
    """Two clients, one update each, two timers that may fire: 17 steps are enough to lose an update."""
    assert len(search(algorithm=algorithm).schedule) == 17
    assert search(algorithm=algorithm, fencing="client").broken == "no_lost_update"
    for scope in ({"timeouts": 2}, {"timeouts": 1, "duplicates": 1}, {"timeouts": 1, "crashes": 1}):
        found = search(algorithm=algorithm, scope=scope, **FENCED)
        assert found.holds and found.states > 10_000, (scope, found)


@pytest.mark.parametrize(
    "bug, scope, clients, broken",
    [
        ("no_fencing", {"timeouts": 1, "operations": 2}, 2, "no_lost_update"),
        ("token_checked_by_client", {"timeouts": 1, "operations": 2}, 2, "no_lost_update"),
        ("release_without_owner_check", {"timeouts": 1, "operations": 3}, 2, "lease_kept"),
        ("expiry_on_wall_clock", {"timeouts": 0, "operations": 3}, 2, "lease_kept"),
    ],
)
@pytest.mark.may_warn("unused: fencing")
def test_every_planted_bug_is_found_and_nothing_without_it(bug, scope, clients, broken):
    setting = {"scope": scope, "clients": clients, **FENCED}
    assert search(bug=bug, **setting).broken == broken
    assert search(**setting).holds
    assert dl.search_schedules(MODEL, bug=bug).broken == broken  # with the settings that come with it


def test_a_store_that_forgets_repeats_its_tokens():
    """After a crash it must stay away for one lease, and even then fencing needs the old counter."""
    setting = {"scope": {"timeouts": 1, "operations": 2, "crashes": 1}, **FENCED}
    assert search(recovery="durable", **setting).holds
    assert search(recovery="empty", **setting).broken == "lease_kept"
    assert search(recovery="delayed", **setting).broken == "no_lost_update"


def test_redlock_has_an_answer_soon():
    """Few messages may be on their way, which the verdict says. One store never needs more."""
    with pytest.warns(UserWarning, match="no common counter"):
        found = dl.search_schedules(MODEL, algorithm="redlock", timeouts=1, **FENCED)
    lost = "Messages beyond in_flight were lost"
    assert found.holds and found.states < 2_000_000 and lost in found.verdict
    few, many = search(**FENCED), search(in_flight=16, **FENCED)
    assert few.states == many.states and few.holds and many.holds and lost not in few.verdict


@pytest.mark.parametrize("recovery", ["durable", "empty", "delayed"])
def test_who_forgets_the_tokens_is_warned(recovery):
    """One crash half-way: the store must count up to the old token again, so nearly all later writes fail."""
    crash = dl.faults({"kind": "crash", "time": 5000, "node": 0, "duration": 1})
    setting = {"recovery": recovery, "pause": None, "duration": 10_000, **FENCED}
    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        run = dl.run(MODEL, **setting, faults=crash)
        dl.run(MODEL, **setting | {"duration": 1})  # nothing crashes
    forgets = recovery != "durable"
    words = [f"recovery = {recovery}, tokens begin at 1 again"] * forgets
    assert all(text in str(warning.message) for text, warning in zip(words, said, strict=True))
    assert (run.rejected > 0.3) == forgets


def test_tokens_of_independent_stores_do_not_fence():
    """The search of somebody who chooses nothing else finds it, in the shortest schedule."""
    with pytest.warns(UserWarning, match="no common counter"):
        found = dl.search_schedules(MODEL, algorithm="redlock", **FENCED)
    assert found.broken == "no_lost_update" and len(found.schedule) == 22


def test_what_cannot_be_is_refused():
    for setting, words in [
        ({"renew": 10}, "renew = 10 s must be below lease = 10 s"),
        ({"renew": 6, "lease_margin": 0.5}, "lease_margin = 0.5 leaves the client 5 s"),
        ({"lease": -1}, "lease"),
        ({"faults": dl.faults({"kind": "crash", "time": 1, "node": 12})}, "node = 12"),
    ]:
        with pytest.raises(ValueError, match=words):
            dl.run(MODEL, **setting)


def test_a_client_that_restarts_forgets_the_request_it_had_planned():
    """Alone, a client waits one round trip. It thinks for 100 s after a restart, and after each update."""
    crash = "kind=crash, node=1, time=1s, duration=1s"
    run = dl.run(MODEL, clients=1, think_time=100, delay="1ms", faults=crash, duration=200, seed=1)
    assert run.holds == 1 and run.wait_mean == pytest.approx(0.002)


def test_the_series_adds_up_to_the_metrics():
    run = dl.run(MODEL, **ROUGH, keep="series")
    series = run.table("series")
    assert series["throughput"].mean() == pytest.approx(run.throughput)
    assert series["corruption_rate"].mean() == pytest.approx(run.throughput * run.corrupted) and run.corrupted
    assert series["waiting"].mean() == pytest.approx(run.holds / 2000 * run.wait_mean, rel=0.01)  # Little


@pytest.mark.filterwarnings("error")
def test_renewals_that_overtake_their_answers_are_reported():
    far = {"delay": "40ms", "lease": 2, "pause": 0, "duration": 200, "seed": 1}
    assert dl.run(MODEL, **far, renew="90ms").given_up == 0
    with pytest.warns(dl.DistlabWarning, match="renew = 0.07 s is not above a round trip of 0.08 s"):
        assert dl.run(MODEL, **far, renew="70ms").given_up > 0.5


def test_work_that_outlasts_its_lease_is_said_to_be_noticed():
    settings = {"lease": "15min", "renew": None, "clients": 2, "duration": "24h"}
    with pytest.warns(dl.DistlabWarning, match="for clients that do not check, give the work as pause"):
        checking = dl.run("consensus.lease_lock", hold="exponential(10min)", **PAUSING, **settings)
    unaware = dl.run("consensus.lease_lock", hold="1s", pause="exponential(10min)", **settings)
    assert checking.corrupted == 0 < unaware.corrupted
    assert not unaware.warnings

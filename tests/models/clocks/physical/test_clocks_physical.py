"""clocks.physical: clocks and writes against closed forms, bounds, planted bugs, and what is refused."""

import numpy as np
import pytest

import distlab as dl

MODEL = "clocks.physical"
ERRORS = 4.5  # standard errors between a simulation and the truth
ALONE = {
    "sync_interval": None,
    "drift": 0,
    "duration": 2000,
    "sample_interval": 100,
}  # clocks that nobody sets
CLOCKS = ("sync_error_mean", "offset_mean", "error_bound_mean")
GPS = {
    "sync": "gps",
    "drift": 0,
    "clock_error": "7ms",
    "sync_interval": 1,
    "sample_interval": 10,
    "duration": 100,
    "warmup": 2,
}


def assert_theory(sweep, *columns, least=0.0):
    """Every point is within its standard errors of the closed form (or within the share `least` of it)."""
    for column in columns:
        stats, theory = sweep.stats(column), sweep.theory(column)
        assert np.all(np.isfinite(theory)), column
        assert np.all(np.abs(stats["mean"] - theory) <= ERRORS * stats["se"] + least * theory + 1e-9), column


@pytest.mark.parametrize(
    "settings",
    [
        {"path_asymmetry": [0, 0.1, 1], "queueing": None},
        {"path_asymmetry": [0, 0.1, -0.5], "clock_spread": "worst"},
        {"path_asymmetry": [0, 0.3], "sync": "cristian", "service": "3ms", "queueing": None},
        {"sync": "ptp", "rtt": ["10us", "1ms"], "path_asymmetry": 0.2},
        {"sync": "gps", "clock_spread": ["random", "worst"], "drift": [0, 200]},
    ],
)
def test_clocks_meet_theory(settings):
    sweep = dl.sweep(MODEL, **settings, write_gap=None, reps=60, seed=3)
    assert_theory(sweep, *CLOCKS, least=1e-3)


def test_half_the_asymmetry_is_a_bias_that_no_averaging_removes():
    path = {
        "rtt": "20ms",
        "path_asymmetry": 0.5,
        "drift": 0,
        "write_gap": None,
        "reps": 10,
        "seed": 1,
    }  # 15 ms there, 5 ms back
    for how in ("mean", "fastest"):
        errors = dl.sweep(MODEL, **path, samples=[1, 8, 64], filter=how).mean("sync_error_mean")
        assert errors[0] == pytest.approx(5e-3, rel=0.02)
        assert errors[-1] == pytest.approx(5e-3, rel=0.01)


def test_the_fastest_sample_has_the_least_noise():
    noise = {"drift": 0, "write_gap": None, "reps": 20, "seed": 1}
    sweep = dl.sweep(MODEL, **noise, samples=[1, 8], filter=["fastest", "mean"])
    one, eight = sweep.mean("sync_error_mean")
    assert one[0] == one[1]
    assert eight[0] < 0.8 * eight[1] < 0.4 * one[0]


def test_a_clock_alone_is_off_by_drift_times_time():
    run = dl.run(
        MODEL, drift=50, clock_spread="worst", sync_interval=None, write_gap=None, warmup=0, duration="1d"
    )
    assert run.offset_max == pytest.approx(4.32, rel=1e-6)  # 50 ppm of a day
    assert np.isnan(run.error_bound_mean)


@pytest.mark.parametrize("sync", ["ntp", "cristian", "ptp", "gps"])
@pytest.mark.parametrize(
    "more", [{}, {"rate_correction": 0.5}, {"loss": 0.3, "samples": 4, "filter": "mean"}]
)
@pytest.mark.exact_rows
@pytest.mark.may_warn("flat_axis: path_asymmetry")  # GPS needs no network
def test_no_clock_leaves_its_bound(sync, more):
    hard = {
        "drift": [50, 50_000],
        "path_asymmetry": [0, 1],
        "service": "exponential(5ms)",
        "sync_interval": 8,
    }
    sweep = dl.sweep(
        MODEL, sync=sync, **hard, **more, queueing="exponential(10ms)", reps=4, seed=9, write_gap=None
    )
    assert sweep.mean("violations").max() == 0
    assert sweep.mean("out_of_bound").max() == 0


def test_jumps_break_the_bound_until_the_next_synchronisation():
    sweep = dl.sweep(MODEL, jump_rate=1 / 3600, jump="0.5s", write_gap=None, reps=100, seed=1)
    assert sweep.mean("out_of_bound") == pytest.approx(32 / 3600, rel=0.15)  # half an interval for each jump
    assert dl.run(MODEL, jump_rate=1 / 360, write_gap=None)["broken"] in (1, "within_bound")


@pytest.mark.may_warn("unsettled")
def test_clocks_that_learn_their_rate_drift_less():
    off = dl.sweep(
        MODEL, rate_correction=[0, 0.2], queueing="exponential(10us)", write_gap=None, seed=1, warmup=1000
    )
    plain, learned = off.mean("offset_mean")
    assert learned < plain / 20


@pytest.mark.parametrize("spread", ["worst", "random"])
def test_writes_out_of_order(spread):
    sweep = dl.sweep(
        MODEL, skew=[0.005, 0.05, 0.5], nodes=[2, 5], clock_spread=spread, **ALONE, reps=100, seed=1
    )
    assert_theory(sweep, "inversions", "lost_updates")


def test_two_clocks_that_differ_by_the_gap():
    law = dl.run(MODEL, skew="50ms", nodes=2, clock_spread="worst", **ALONE).theory
    assert law["inversions"] == pytest.approx((1 - np.exp(-1)) / 2)
    tight = dl.run(MODEL, skew="1.01ms", nodes=2, clock_spread="worst", **ALONE).theory
    assert tight["inversions"] == pytest.approx(0.01, rel=0.01)


def test_constant_gaps_protect_up_to_their_length():
    sweep = dl.sweep(
        MODEL, skew=["49ms", "51ms"], write_gap="100ms", nodes=2, clock_spread="worst", **ALONE, reps=4
    )
    assert sweep.mean("inversions") == pytest.approx([0, 0.5], abs=0.02)


def test_an_asymmetric_path_reorders_writes():
    assert_theory(
        dl.sweep(MODEL, drift=0, path_asymmetry=0.5, queueing=None, reps=20), "inversions", "lost_updates"
    )


def test_commit_wait():
    wait = dict(**GPS, commit_wait=True, write_gap="1us", nodes=50)
    sweep = dl.sweep(MODEL, **wait, wait_factor=[0.5, 1, 2, 4], reps=30, seed=8)
    assert_theory(sweep, "inversions", "latency_mean", "throughput", least=1e-3)
    assert sweep.theory("inversions")[1] == pytest.approx(1 / 8, rel=0.01)
    assert sweep.mean("inversions")[-1] == 0
    assert sweep.mean("violations").max() == 0
    assert sweep.mean("throughput")[-1] <= 1 / (2 * 0.007)


def test_replication_hides_the_wait():
    sweep = dl.sweep(MODEL, **GPS, commit_wait=True, replication=["10ms", "20ms"], reps=10, seed=1)
    assert sweep.mean("latency_mean") == pytest.approx([0.014, 0.020], rel=2e-3)


@pytest.mark.parametrize("gap", ["1ms", "exponential(100ms)"])
def test_waits_grow_with_the_bound(gap):
    spanner = {
        "sync": "gps",
        "drift": 200,
        "clock_error": "1ms",
        "sync_interval": 30,
        "commit_wait": True,
        "write_gap": gap,
    }
    sweep = dl.sweep(MODEL, **spanner, nodes=[1, 5], duration=1000, sample_interval=10, reps=50, seed=2)
    assert_theory(sweep, "latency_mean", "throughput", least=3e-4)


def test_a_leap_second_loses_the_writes_of_a_second():
    leap = {"drift": 0, "queueing": None, "duration": 3600, "sample_interval": 100, "reps": 400, "seed": 1}
    sweep = dl.sweep(MODEL, **leap, leap=["none", "step", "smear", "mixed"])
    lost = sweep.mean("lost_updates") * 3500 * 10
    # of the writes within a second after it, all until the time of the last one before it comes again
    assert lost[[0, 2]] == pytest.approx([0, 0])
    assert lost[1] == pytest.approx(9, abs=0.6)
    assert lost[3] > 1000
    assert sweep.mean("offset_max")[3] == pytest.approx(0.5, rel=0.1)


def test_lost_writes_are_seen_by_clients():
    run = dl.run(
        MODEL, skew="50ms", nodes=2, clock_spread="worst", **ALONE | {"duration": 200}, keep="history"
    )
    assert not dl.check_linearizable(run.history)
    right = dl.run(MODEL, **GPS, commit_wait=True, keep="history")
    assert dl.check_linearizable(right.history)


def test_the_third_bug_orders_writes_by_chance():
    sweep = dl.sweep(MODEL, skew="10ms", nodes=2, **ALONE, bug=["none", "stamped_with_uptime"], reps=10)
    assert sweep.mean("inversions") == pytest.approx([0.03, 0.5], abs=0.02)


@pytest.mark.parametrize(
    "settings, words",
    [
        ({"rtt": -1}, "rtt"),
        ({"commit_wait": True, "sync_interval": None}, "commit_wait needs clocks that claim an error bound"),
        ({"write_gap": 0}, "longer write_gap"),
        ({"write_gap": 0, "sync_interval": None}, "longer write_gap"),
        ({"write_gap": 0, "commit_wait": True}, "longer write_gap"),  # no wait until the clocks are set
        ({"warmup": 4000, "duration": 3600}, "must be below duration"),
        ({"sample_interval": 1e-3, "duration": 1e6}, "the clocks would be read"),
        ({"sync_interval": 1e-3, "samples": 1000, "duration": 1e4}, "exchanges with the time server"),
    ],
)
def test_what_is_refused(settings, words):
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **settings)


def test_no_closed_form_where_commit_wait_and_replication_overlap():
    """A write takes the longer of the two, and the mean of a maximum exceeds the larger mean."""
    waits = {"commit_wait": True, "drift": 0}
    run = dl.run("clocks.physical", replication="exponential(28ms)", **waits)
    assert run.latency_mean > 0.03 and "outlasts the wait" in run.why_no_theory("latency_mean")
    run = dl.run("clocks.physical", replication="uniform(100ms, 110ms)", **waits)
    assert run.theory["latency_mean"] == pytest.approx(run.latency_mean, rel=0.01)


def test_a_leap_second_after_the_end_gets_a_warning():
    with pytest.warns(dl.DistlabWarning, match="ends at 600 s, before the leap second at leap_time = 1800 s"):
        dl.run(MODEL, leap="step", duration=600)
    assert not dl.run(MODEL, leap="smear", duration=600).remarks, "a smear begins half a day earlier"
    assert not dl.run(MODEL, leap="step", duration=2000).remarks

"""links.gossip_membership: rumours against the exact law of each round and published tables, the membership
service against the law of its probes, and the rules of claims in every order."""

import math

import numpy as np
import pytest

import distlab as dl

MODEL = "links.gossip_membership"
ERRORS = 4  # standard errors between a simulation and the truth
BUGS = {
    "refutation_keeps_incarnation": "a refutation overrides the claim it answers",
    "dead_overrides_newer_alive": "no view returns to an older incarnation",
}


def rumour(**setting):
    return dl.sweep(MODEL, simulate="rumour", seed=1, **setting)


def members(**setting):
    return dl.sweep(MODEL, simulate="membership", seed=1, **{"crashes": 1} | setting)


def mean(sweep, column):
    return sweep.stats(column)["mean"]


def far(sweep, column):
    """The largest distance from theory over the points of a sweep, in standard errors."""
    stats = sweep.stats(column)
    return np.max(np.abs(stats["mean"] - sweep.theory(column)) / stats["se"])


@pytest.mark.parametrize("mode", ["push", "pull", "push_pull"])
def test_rounds_follow_their_exact_law(mode):
    scope = {"mode": mode, "nodes": [5, 32, 200], "reps": 2000}
    assert far(rumour(**scope), "rounds_mean") <= ERRORS
    assert far(rumour(**scope, fanout=3, loss=0.3), "rounds_mean") <= ERRORS


def test_ten_times_as_many_nodes_take_a_few_more_rounds():
    few, many = mean(rumour(mode="push", nodes=[1000, 10_000], reps=1000), "rounds_mean")
    assert (few, many) == pytest.approx((18.0, 23.7), abs=0.2)
    assert many - few == pytest.approx(math.log2(10) + math.log(10), abs=0.2)  # the leading terms


def test_the_mean_field_recursion_meets_a_large_cluster():
    run = dl.run(
        MODEL, simulate="rumour", mode="pull", nodes=1_000_000, fanout=2, loss=0.2, keep="informed", seed=2
    )
    informed, expected = run.series["informed"]["informed"], run.series["informed"]["expected"]
    late = informed > 0.01  # a few nodes more or less decide how the rumour begins
    first = int(np.argmax(late))
    share = informed[first]
    for value in informed[first + 1 :]:
        share = 1 - (1 - share) * (1 - 0.64 * share) ** 2
        assert value == pytest.approx(share, abs=0.01)
    assert expected[-1] == pytest.approx(1, abs=1e-3)


def test_a_rumour_that_nobody_spreads_any_more_leaves_a_residue():
    setting = {
        "mode": "push",
        "stop": "coin",
        "timing": "random",
        "stop_after": [1, 2, 3],
        "nodes": 30_000,
        "reps": 60,
    }
    assert far(rumour(**setting), "residue") <= ERRORS


def test_pull_with_counters_is_that_of_demers_table_3():
    sweep = rumour(mode="pull", stop="counter", stop_after=[1, 2, 3], nodes=1000, reps=1000)
    assert mean(sweep, "residue")[:2] == pytest.approx([3.1e-2, 5.8e-4], rel=0.15)
    assert mean(sweep, "copies") == pytest.approx([2.7, 4.5, 6.1], rel=0.02)
    assert mean(sweep, "rounds_mean") == pytest.approx([17.6, 15.4, 14.0], rel=0.03)


def test_lpbcast_sends_each_node_s_copies_once():
    sweep = rumour(mode=["push", "lpbcast"], fanout=3, nodes=1000, reps=20)
    copies, rounds = mean(sweep, "copies"), mean(sweep, "rounds_mean")
    assert rounds[0] == pytest.approx(rounds[1], abs=1)
    assert copies[1] < 4 < copies[0] / 2  # three, and those that somebody had to ask for


@pytest.mark.parametrize("mode", ["push", "pull", "push_pull", "lpbcast"])
def test_every_way_to_spread_a_rumour_ends(mode):
    rules = {"stop": ["never", "counter", "coin"], "stop_after": [1, 5], "timing": ["rounds", "random"]}
    sweep = rumour(
        mode=mode, nodes=[2, 3, 40], fanout=[1, 10], loss=[0, 0.5], partition=[None, 5],
        reps=2, budget={"steps": 10**5}, **({} if mode == "lpbcast" else rules),
    )  # fmt: skip
    assert sweep.array["rounds_max"].max() < 1000


def test_a_rumour_waits_for_the_end_of_a_partition():
    run = dl.run(MODEL, simulate="rumour", nodes=100, partition="4s", period="100ms", keep="informed", seed=1)
    share = run.series["informed"]["informed"][run.series["informed"]["time"] <= 4]
    assert share[-1] == 0.5 and run.series["informed"]["informed"][-1] == 1


@pytest.mark.parametrize("order", ["random", "round_robin"])
def test_the_first_probe_comes_as_soon_as_expected(order):
    sweep = members(probe_order=order, nodes=[10, 128], suspicion_mult=1, duration=50, reps=500)
    assert far(sweep, "first_probe") <= ERRORS


@pytest.mark.parametrize("helpers", [0, 1, 3])
def test_probes_fail_as_often_as_their_messages_are_lost(helpers):
    sweep = members(loss=[0.05, 0.2, 0.4], indirect_probes=helpers, crashes=0, nodes=64, reps=20)
    assert far(sweep, "failed_probes") <= ERRORS


def test_many_nodes_tend_to_e_over_e_minus_one():
    sweep = members(probe_order="random", nodes=[10, 100, 1000], suspicion_mult=1, duration=50, reps=1)
    gap = math.e / (math.e - 1) - sweep.theory("first_probe")
    assert gap[0] == pytest.approx(0.0519, abs=1e-4) and np.all(gap[1:] < gap[:-1] / 9)


def test_the_load_of_a_node_does_not_depend_on_the_size():
    sweep = members(nodes=[10, 100, 1000], crashes=0, reps=2)
    calm = 2 * 1 + 2 * 5  # a ping or an answer each, and five questions with their answers
    assert mean(sweep, "message_rate") == pytest.approx(calm, rel=0.01)


def test_a_crash_is_noticed_when_the_suspicion_ends():
    sweep = members(suspicion_mult=[2, 4, 8], duration=120, reps=100)
    patience = np.array([2, 4, 8]) * math.log10(128)
    # The next probe and its interval pass before anybody is suspected.
    assert np.all(mean(sweep, "detection_time_mean") - patience == pytest.approx(2.1, abs=0.4))


def test_the_last_node_notices_that_it_is_alone():
    """Of a pair one crashes: the other probes it in each interval, and waits 4 s from the failure on."""
    pair = members(nodes=2, reps=20)
    assert np.all(pair.array["first_probe"] == 1)
    assert np.all((pair.array["detection_time_mean"] > 4) & (pair.array["detection_time_mean"] < 7))
    assert members(nodes=10, crashes=9, duration=600, reps=5).array["failed_probes"].max() == 0


def test_lifeguard_spares_the_healthy():
    sweep = members(slow_nodes=4, lifeguard=[False, True], reps=40)
    plain, lifeguard = mean(sweep, "healthy_accused")
    assert plain > 2 and lifeguard < 0.2


@pytest.mark.may_warn("event: declared dead while they were cut off")
def test_views_part_in_a_partition_and_meet_again():
    setting = {"simulate": "membership", "partition": "60s", "duration": 200, "crashes": 0}
    run = dl.run(MODEL, **setting, keep="views", seed=1)
    views = run.series["views"]
    apart = views["divergence"][(views["time"] > 50) & (views["time"] < 65)]
    # One of two nodes on either side: they disagree about everybody.
    assert apart == pytest.approx(64 / 127, abs=0.01)
    assert views["divergence"][-1] == 0 and views["wrong_views"][-1] == 0


@pytest.mark.may_warn("event: declared dead while they were cut off")
def test_without_new_attempts_a_partition_never_ends():
    setting = {
        "simulate": "membership",
        "partition": "60s",
        "duration": 200,
        "crashes": 0,
        "rejoin_interval": None,
    }
    run = dl.run(MODEL, **setting, keep="views", seed=1)
    assert run.series["views"]["wrong_views"][-1] == pytest.approx(64 / 127, abs=0.02)


def test_nodes_that_return_are_believed():
    setting = {"simulate": "membership", "crashes": 1, "churn": "10/min", "restart": "20s", "duration": 300}
    run = dl.run(MODEL, **setting, keep="views", seed=1)
    assert run.wrong_views < 0.05 and run.violations == 0
    assert run.series["views"]["running"].min() < 128


@pytest.mark.parametrize("bug", BUGS)
def test_planted_bugs_are_found_in_every_order(bug):
    assert dl.search_schedules(MODEL, bug=bug, nodes=3, strategy="breadth_first").broken == BUGS[bug]


def test_the_search_finds_nothing_without_a_bug():
    assert dl.search_schedules(MODEL).holds


@pytest.mark.parametrize(
    "setting",
    [
        {"crashes": 1}, {"timeouts": 1}, {"duplicates": 1}, {"lifeguard": True}, {"indirect_probes": 0},
        {"mode": "push"}, {"probe_order": "random"}, {"sync_interval": None}, {"nodes": 2},
    ],
    ids=str,
)  # fmt: skip
def test_the_search_runs_the_protocol_that_was_set_up(setting):
    """test_swim_search.c holds each step of the search against the simulation."""
    small = {"operations": 3, "timeouts": 2, "in_flight": 1, "steps_max": 6}
    usual, found = dl.search_schedules(MODEL, **small), dl.search_schedules(MODEL, **small | setting)
    assert found.broken is None and found.ignored == {}
    assert found.states != usual.states


def test_a_rumour_cannot_be_searched():
    with pytest.raises(ValueError, match="simulate = rumour cannot be searched"):
        dl.search_schedules(MODEL, simulate="rumour")


def test_planted_bugs_show_in_what_users_see():
    lossy = members(bug=["none", "refutation_keeps_incarnation"], nodes=32, loss=0.2, reps=10)
    none, planted = mean(lossy, "false_positives")
    assert planted > 2 * none
    slow = {"nodes": 32, "slow_nodes": 4, "slow": "exponential(20s)", "duration": 120, "reps": 10}
    none, planted = mean(members(bug=["none", "dead_overrides_newer_alive"], **slow), "wrong_views")
    assert planted > 2 * none


def test_one_run_of_ten_thousand_nodes_is_ordinary():
    sweep = members(nodes=10_000, duration=30, crashes=0, reps=1, budget={"memory": 200_000_000})
    assert mean(sweep, "message_rate") == pytest.approx(12, rel=0.02)


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ({"loss": 1}, "no rumour spreads"),
        ({"nodes": 1_000_000}, "use simulate = rumour"),
        ({"probe_timeout": "2s"}, "probe_timeout = 2 s must be at most"),
        ({"warmup": 60, "duration": 60}, "warmup"),
        ({"nodes": 4, "crashes": 4}, "crashes"),
        ({"mode": "lpbcast", "timing": "random"}, "works in rounds"),
        ({"mode": "lpbcast", "stop": "counter"}, "stop = counter does not apply"),
        ({"mode": "lpbcast", "stop": "coin", "simulate": "rumour"}, "stop = coin does not apply"),
    ],
)
def test_what_cannot_be_is_refused(setting, message):
    with pytest.raises(ValueError, match=message):
        dl.run(MODEL, **setting)


def test_a_result_shows_first_what_was_simulated():
    assert dl.run(MODEL, crashes=1, seed=1).main_column == "rounds_mean"
    run = dl.run(MODEL, simulate="membership", crashes=1, seed=1, keep=True)
    assert run.main_column == "detection_time_mean"
    assert run.plot(tail=True).axes.get_xlabel() == "Crash detection time (s)"
    assert any(text.get_text().endswith("crash") for text in run.plot().axes.texts)
    calm = dl.run(MODEL, simulate="membership", crashes=0, partition="9s", seed=1, keep=True)
    assert calm.plot().axes.get_ylabel() == "Wrong membership\nentries (%)"


@pytest.mark.parametrize(("nodes", "mode", "fanout"), [(3, "pull", 3), (5, "pull", 1), (20, "push_pull", 1)])
def test_the_expected_share_of_informed_nodes_stays_within_one(nodes, mode, fanout):
    setting = {"simulate": "rumour", "nodes": nodes, "mode": mode, "fanout": fanout}
    runs = [dl.run("links.gossip_membership", keep="informed", seed=seed, **setting) for seed in range(20)]
    assert max(run.tables["informed"]["expected"].max() for run in runs) == 1

"""The parts of dl.optimise, one at a time: costs, steps, the shares of the runs, and the wording."""

import math
from dataclasses import replace
from functools import cache
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
import transcripts
from distlab._studies.optimise import confirm, decide, excess, front, front_search, report, result
from distlab._studies.optimise.confirm import Value
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.surrogate import Surrogate
from distlab._studies.optimise.trials import Trials
from distlab._studies.space import goals
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

STATION = "queueing.station"
WAIT = "wait < 5ms"
BUSY = "utilisation < 90%"


def exact(**options):
    usual = {"vary": {"servers": (1, 4)}, "cost": "servers", "system": "mmc", "threads": 1}
    return dl.optimise("queueing.analytic", **usual | options)


@cache
def two_servers():
    return exact(goals=[WAIT, BUSY])


def check(cost=(2, 2, 2), verdicts=("holds", "holds"), **changes):
    verdicts = dict(zip((WAIT, BUSY), verdicts, strict=True))
    return replace(two_servers().answer, costs=(Value(*cost),), verdicts=verdicts, **changes)


def remarks(**changes):
    best = replace(two_servers(), **changes)
    return "\n".join([repr(best), *best.notes])


@cache
def mixed_space():
    vary = {"servers": (1, 8), "discipline": ["fifo", "lifo"], "drop_late": [True, False]}
    return Space(STATION, vary | {"deadline": ["1s", "2s"]}, {"arrival_rate": 7})


def costs_of(formula):
    """The costs of (2 servers, fifo, drop_late, 1 s) and of (5 servers, lifo, no drop_late, 2 s)."""
    return Cost(mixed_space(), formula)(np.array([[2.0, 0, 0, 0], [5, 1, 1, 1]])).tolist()


def test_formulas_have_the_values_of_arithmetic():
    for formula, expected in [
        ("drop_late", [1, 0]),
        ("drop_late == False", [0, 1]),
        ("discipline != 'fifo'", [0, 1]),
        ("servers == 5", [0, 1]),
        ("deadline == 1", [1, 0]),
        ("3 if servers <= 2 else 4", [3, 4]),
        ("{lifo: servers, fifo: 9}[discipline]", [9, 5]),
        ("{'2000ms': 4, 1: 3}[deadline]", [3, 4]),
        ("min(9, servers, 3)", [2, 3]),
        ("1KiB + 500ms + 1.e1", [1034.5] * 2),
        ("arrival_rate + think_time + clients", [18, 18]),
        ("+" * 300 + "servers", [2, 5]),
        (lambda point: 6 / (point.get("servers") - 2), [math.nan, 2]),
        (lambda point: point["capacity"] is None, [1, 1]),
    ]:
        np.testing.assert_array_equal(costs_of(formula), expected, str(formula))


def test_formulas_that_are_refused():
    for formula, message in [
        ("servers # each", "cannot be read"),
        ("1 < servers < 3", "cannot be read"),
        ("servers % 2", "cannot be read"),
        ("~servers", "cannot be read"),
        ("1e308", "cannot be read"),
        ("{1 + 1: 2}[deadline]", "cannot be read"),
        ("+" * 301 + "servers", "too many terms"),
        ("1" * 20_001, "at most 20000 characters"),
        ("min(servers)", "several values"),
        ("{1: 2}[servers]", "must have a list of choices"),
        ("{1: 2, '1s': 3}[deadline]", "has two prices"),
        ("{3: 2}[deadline]", "not among the choices"),
        ("{fifo: 2}[discipline]", "lifo has no price"),
        ("service.mean", "no value of its own"),
        ("capacity", "not a number"),
    ]:
        with pytest.raises(ValueError, match=message):
            costs_of(formula)


def test_the_interval_of_a_cost_adds_those_of_its_columns():
    found = {"wait": np.array([[5], [4], [math.inf]]), "loss": np.array([[3.0], [1], [7]])}
    for formula, expected in [
        ("wait - loss", [2, -3, math.inf]),
        ("loss - wait", [-2, -math.inf, 3]),
        ("min(wait, 5)", [5, 4, 5]),
        ("servers", [1, 1, 1]),
    ]:
        interval = confirm.cost_intervals(Cost(mixed_space(), formula), np.ones((1, 4)), found)
        assert interval.ravel().tolist() == expected, formula


def test_whether_a_check_meets_stands_and_holds():
    second_open = {"verdicts": ("holds", "undecided")}
    for changes, expected in [
        ({}, (True, True, True)),
        ({"errors": 1}, (False, False, False)),
        ({"missed": (BUSY,)}, (False, False, False)),
        ({"cost": [math.inf] * 3}, (False, False, False)),
        (second_open, (True, False, False)),
        (second_open | {"unproven": {BUSY: 50}}, (True, True, False)),
        (second_open | {"unproven": {WAIT: 50}}, (True, False, False)),
        (second_open | {"fragile": (BUSY,), "unsettled": "it drifts"}, (True, True, False)),
    ]:
        made = check(**changes)
        assert (made.meets, made.stands, made.holds) == expected, changes


def test_the_answer_is_the_cheapest_of_the_surest_attempts():
    by_preference = [
        check((8, 8, 8)),
        check((9, 9, 9)),
        check((5, 5, 5), unsettled="it drifts"),
        check((4, 4, 4), ("undecided", "holds")),
        check((3, 3, 3), ("undecided", "holds")),
    ]
    for k, expected in enumerate([*by_preference, None]):
        attempts = [*reversed(by_preference[k:]), check(errors=1)]
        assert decide.Decision.answer.fget(SimpleNamespace(attempts=attempts)) is expected


def test_the_effect_of_a_step():
    for neighbour, expected in [
        (None, "not checked: no runs were left"),
        (check(errors=1), "ends with an error"),
        (check(verdicts=("undecided", "fails")), "breaks utilisation"),
        (check(verdicts=("undecided", "undecided")), "may break wait and 1 more"),
        (check([math.nan] * 3), "has no cost"),
        (check((1, 0, 1.9)), "breaks no goal"),
        (check((1, 0, 2)), "costs about the same"),
        (check((3, 2, 4)), "costs about the same"),
        (check((3, 2.1, 4)), "costs more"),
        (check((3, 1, math.inf)), "may cost more or less"),
    ]:
        assert report._describe_neighbour(two_servers(), neighbour, brief=True) == expected


def test_steps_and_edges_of_a_setting():
    for name, span, number, steps, edge in [
        ("servers", (1, 4), 1, [2], None),
        ("servers", (2, 4), 2, [3], "low"),
        ("servers", (2, 4), 4, [3], "high"),
        ("servers", [3], 0, [], None),
        ("servers", (1, 200, "linear"), 100, [99, 101], None),
        ("servers", (1, 201, "linear"), 100, [90, 110], None),
        ("servers", (1, 300, "log"), 1, [2], None),
        ("arrival_rate", (10, 110, "linear"), 10.9, [10, 15.9], "low"),
        ("arrival_rate", (10, 110, "linear"), 11.1, [10, 16.1], None),
        ("arrival_rate", (10, 110, "linear"), 109.1, [104.1, 110], "high"),
        ("discipline", ["fifo", "lifo"], 1, [0], None),
    ]:
        (factor,) = Space(STATION, {name: span}, {}).factors
        assert decide._neighbouring_numbers(factor, number) == pytest.approx(steps), (span, number)
        assert result._edge(factor, number) == edge, (span, number)


def test_a_front_keeps_a_quarter_of_a_tight_budget_for_its_checks():
    found = exact(vary={"servers": (1, 15)}, against="utilisation", runs_max=20)
    assert (len(found), len(found.tried), found.runs) == (5, 10, 20)
    assert (found[0].cost, found[-1].cost) == (1, 15)
    assert found.notes[0].endswith("are left out; a larger runs_max has room for more.")


def test_fronts_against_brute_force():
    for costs in np.random.default_rng(1).integers(0, 5, (40, 8, 2)):
        rows = costs.tolist()
        unbeaten = {(x, y) for x, y in rows if not any(a <= x and b <= y and a + b < x + y for a, b in rows)}
        assert front_search.non_dominated(costs).tolist() == [rows.index([*row]) for row in sorted(unbeaten)]
        checks = [SimpleNamespace(meets=True, costs=[Value(v, v, v) for v in row]) for row in rows]
        groups = front._group_ties(checks, np.full((8, 2, 5), np.nan), 0.95)
        assert [tuple(cost.value for cost in group[0].costs) for group in groups] == sorted(unbeaten)
        for group, (x, y) in zip(groups, sorted(unbeaten), strict=True):
            next_better = min((a for a, _ in unbeaten if a > x), default=math.inf)
            assert len(group) == sum(b == y and a < next_better for a, b in rows)


def test_batches_pool_to_the_statistics_of_their_runs():
    space = Space(STATION, {"servers": (1, 3)}, {"jobs": 50})
    point = np.array([[2.0]])
    with Runner(space, threads=1) as runner:
        trials = Trials(runner, goals.parse(space, "latency_max < 1s"))
        assert [trials.run(point, runs) for runs in (0, 1, 9, 1, 2, 4)] == [0, 1, 1, 0, 2, 4]
        sweeps = [runner.run(point, reps=reps, stream=k) for k, reps in enumerate((1, 1, 2, 4))]
    maxima = np.concatenate([sweep._singles("latency_max").ravel() for sweep in sweeps])
    deviation = maxima.std(ddof=1)
    assert trials.mean("latency_max") == pytest.approx(maxima.mean())
    assert trials.deviation("latency_max") == pytest.approx(deviation)
    assert trials.seen("latency_max") == maxima.max()
    assert trials.expected_in_check("latency_max") == pytest.approx(
        max(maxima.max(), maxima.mean() + 2 * deviation)
    )


def test_an_excess_counts_quarters_of_what_a_goal_allows():
    space = Space("queueing.analytic", {"arrival_rate": (10, 90)}, {})
    with Runner(space, threads=1) as runner:
        columns = ["utilisation", "throughput", "loss", "latency_of_size"]
        trials = Trials(runner, goals.parse(space, [f"{name} < 1" for name in columns]))
        trials.run(np.array([[75.0]]), 1)
    for text, expected in [
        ("utilisation < 0.5", math.asinh(2)),
        ("utilisation < 0.8", math.asinh(-1)),
        ("throughput > 100", math.asinh(1)),
        ("throughput > 0.75", math.asinh(-396)),
        ("loss <= 0", -2),
        ("loss < 0", 2),
        ("latency_of_size < 1s", 4),
    ]:
        assert excess.of_goal(trials, *goals.parse(space, text)).mean == pytest.approx(expected), text


def test_a_surrogate_ignores_the_order_of_choices():
    positions = np.array([[x, choice] for x in (0, 0.5, 1) for choice in (0.1, 0.5, 0.9)])
    values = positions[:, 0] + 3 * (positions[:, 1] == 0.5)
    predictions = []
    for choices in (positions[:, 1], np.roll(positions[:, 1], 1)):
        surrogate = Surrogate(np.array([True, False]))
        surrogate.learn(np.c_[positions[:, 0], choices], values, lengths=True)
        predictions.append(surrogate.predict(np.c_[[0.25] * 3, choices[:3]])[0])
    assert predictions[0] == pytest.approx(predictions[1])
    assert predictions[0] == pytest.approx([0.25, 3.25, 0.25], abs=0.15)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

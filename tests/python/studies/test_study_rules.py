"""Small rules of solve, sensitivity, what-ifs and other studies, on both sides of their boundaries."""

import math
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.model import find
from distlab._studies.avro import order
from distlab._studies.avro.files import Document
from distlab._studies.sensitivity import length, report, scales
from distlab._studies.solve import limits, span, stochastic
from distlab._studies.solve.line import Line
from distlab._studies.space.space import Space
from distlab._studies.whatif import assertion, rule, service_graph

STATION = find("queueing.station")
NAN = math.nan
INF = math.inf


def goal(text):
    return assertion.parse(STATION, text, ())


class Means(dict):
    reps = 10


class FormulaLine(Line):
    """The wait is a formula of the number of servers, and its interval has a fixed width."""

    def __init__(self, formula, half_width=0.1):
        self.model, self.field = STATION, STATION.field("servers")
        self.formula, self.half_width = formula, half_width
        self.whole = True
        self.reps = 10
        self.seen = {}
        self._endless = set()

    def sweep(self, values):
        means = np.array([self.formula(value) for value in values], float)
        for value, mean in zip(values, means, strict=True):
            self.seen[value] = {"wait": (mean, mean - self.half_width, mean + self.half_width)}
        return Means(wait=means)


def test_a_crossing_is_found_beside_values_that_are_missing():
    def bracket(first, last, target):
        line = FormulaLine(lambda servers: servers if first <= servers <= last else NAN)
        return stochastic.Search(line, "wait", target).bracket(1, 81)

    assert bracket(14, 68, 14.5) == (14, 15)
    assert bracket(14, 68, 67.5) == (67, 68)
    with pytest.raises(ValueError, match=r"at 14 and .* at 68 \(servers\), and has no value at 1 and 81"):
        bracket(14, 68, 70)
    with pytest.raises(ValueError, match="at any servers"):
        bracket(0, 0, 70)


def test_an_integer_answer_moves_when_more_runs_move_the_crossing():
    for target, between, answer, in_doubt in [
        (20.5, (1, 50), 21, False),
        (23.5, (1, 24), 24, False),
        (24.5, (1, 24), 24, True),
        (17.5, (17, 50), 18, False),
        (16.5, (17, 50), 18, True),
        (40.5, (1, 50), 30, True),
        (20.95, (1, 50), 21, True),
    ]:
        line = FormulaLine(float)
        line.sweep([20, 21])
        found = stochastic.Search(line, "wait", target).settle(20, 21, between)
        assert (found.value, bool(found.doubt)) == (answer, in_doubt), target
    for text, start, end, answer in [
        ("wait > 17.5s", (20, 21), 30, 18),
        ("wait > 2s", (20, 21), 30, 10),
        ("wait > 24.5s", (20, 21), 30, 25),
        ("wait < 40s", (21, 20), 10, 30),
    ]:
        assert limits.Walk(FormulaLine(float), [goal(text)])._settle(*start, (10, 30), end).value == answer


def test_the_interval_of_an_answer_has_the_integers_that_are_not_ruled_out():
    for text, answer, step, half_width, expected in [
        ("wait > 20.5s", 21, 1, 0.1, (21, 21)),
        ("wait > 20.5s", 21, 1, 2, (19, 23)),
        ("wait < 20.5s", 20, -1, 2, (18, 22)),
        ("wait < 20.5s", 20, -1, 15, (-INF, INF)),
    ]:
        line = FormulaLine(float, half_width)
        line.sweep([10, 20, 21, 30])
        assert span.around(line, span.Found(answer, None, [goal(text)], step)) == expected
    assert [limits.usual_sign(STATION.column(name), 1) for name in ("goodput", "loss")] == [">=", "<="]


def test_the_advice_for_an_undecided_assert():
    for text, interval, more, expected in [
        ("wait < 3s", (2, 1, 4), {}, "inside the interval; reps=64 should decide it"),
        ("wait < 3s", (2, 1, 4), {"reps_max": 64}, "reps=64 should decide it"),
        ("wait < 3s", (2, 1, 4), {"reps_max": 63}, "at most 63 are allowed"),
        ("wait < 2s", (2, 1, 4), {}, "close to its limit; reps=400 may decide it"),
        ("wait < 3s", (2, NAN, 4), {}, "for an interval; reps=16 should decide it"),
        ("wait < 3s", (2, 1, NAN), {"endless": True}, "so it has no interval"),
        ("wait < 3s", (2, 1, INF), {}, "is open; reps=16 should decide it"),
        ("wait < 3 * base", (2, 1, INF), {}, "told from 0; reps=16 should decide it"),
        ("wait < 3s", (2, 1, INF), {"has_unbounded_tail": True}, "give its Pareto tail a `high`"),
        ("wait < 3s", (2, 1, 2.5), {"drift": rule.Drift("wait", 0)}, "longer runs may decide it"),
        ("wait < 3s", (2, 1, 2.5), {"drift": rule.Drift("wait", 1)}, "unless it grows without end"),
        ("latency_p50 < 3s", (2, 1, INF), {"samples": 199}, "for this quantile; reps=16 should decide it"),
        ("latency_p50 < 3s", (2, 1, INF), {"samples": 200}, "beyond this quantile; reps=40 should decide it"),
    ]:
        asked = goal(text)
        column, within = STATION.column(asked.column), STATION._range(asked.column)
        runs = rule.Runs(column, within, np.array([1.0, 2, 2, 3]), np.ones(4), 0.95, **more)
        verdict, reason = rule.check(asked, interval, runs)
        assert verdict == "undecided"
        assert reason.text.endswith(expected), (text, interval, more)


def test_the_scale_of_a_ranking():
    for column, values, expected in [
        ("wait", [1, 1, 10, 10], "values"),
        ("wait", [1, 1, 11, 11], "log"),
        ("wait", [0, 1, 10, 10], "values"),
        ("wait", [0, 1, 11, 11], "ranks"),
        ("goodput", [0, 1, 11, 11], "values"),
        ("goodput", [1, 1, 1, 2], "ranks"),
        ("loss", [0.01, 0.01, 0.01, 1], "values"),
        ("loss", [0, 0, 1, NAN], "ranks"),
    ]:
        found = scales.scaled(STATION, column, np.array(values, float), np.ones(4, bool), None)
        assert found.scale == expected, (column, values)


def test_values_that_a_chosen_scale_cannot_take():
    for column, scale, values, expected in [
        ("wait", "log", [0, 2, 4, NAN], [0.5, 0.5, 1, 1]),
        ("goodput", "values", [0, 2, 4, NAN], [0, 0.5, 1, 0]),
        ("wait", "log", [0, 0, 0, 0], [0, 0, 0, 0]),
    ]:
        found = scales.scaled(STATION, column, np.array(values, float), np.ones(4, bool), scale)
        assert found.values == pytest.approx(expected)
        assert ("and positive" in found.reason) == (scale == "log")
    with pytest.raises(ValueError, match="wait has none"):
        scales.scaled(STATION, "wait", np.array([0, INF]), np.ones(2, bool), "log")


def test_short_runs_may_differ_by_a_tenth():
    trial = length.Trial("wait", 100_000, 40, difference=0.1, one_sided=4, failed=0.1, overturned=2, rarer=20)
    result = SimpleNamespace(_source="loss", column="loss")
    assert report._describe_run_length(result, trial).endswith(
        "gave a value at 4; only one length met the goals at 2. The trial did not look at loss."
    )
    for change in ({"difference": 0.11}, {"one_sided": 5}, {"failed": 0.11}, {"overturned": 3}):
        assert report._describe_run_length(result, trial._replace(**change)).startswith(
            "Runs have their default length"
        )
    for fixed in ({}, {"jobs": 100_000}, {"profile": "steady"}):
        assert length.is_open(Space(STATION, {"servers": (1, 2)}, fixed)) == (not fixed)


def test_the_nodes_at_which_a_fault_aims():
    nodes = {"web": 0, "db": range(1, 3)}
    assert service_graph._expand_service_fault({"service": "db"}, nodes) == [{"node": 1}, {"node": 2}]
    assert service_graph._expand_service_fault({"service": "db", "replica": 0}, nodes) == [{"node": 1}]
    for more, message in [({"replica": 2}, "0 to 1"), ({"replica": -1}, "0 to 1"), ({"node": 1}, "either")]:
        with pytest.raises(ValueError, match=message):
            service_graph._expand_service_fault({"service": "db"} | more, nodes)
    assert service_graph._target_component_node({"service": "db.leader"}, ["db"]) == {
        "node_name": "db.leader"
    }
    assert service_graph._target_component_node({"service": "db", "replica": 1}, ["db"]) == {
        "node_name": "db.1"
    }
    for fault in ({"service": "db"}, {"service": "web", "replica": 1}, {"service": "db.leader", "node": 1}):
        assert service_graph._target_component_node(fault, ["db"]) == fault


def test_each_service_in_a_list_has_a_name_of_its_own():
    for second, message in [("db", "entry 2"), ({"name": 1}, "entry 2"), ({"name": "web"}, "two services")]:
        with pytest.raises((TypeError, ValueError), match=message):
            service_graph.sections([{"name": "web"}, second])


def test_a_renamed_schema_needs_an_alias_or_its_file_name_and_a_field():
    def version(path, name, field, aliases=()):
        data = {"type": "record", "name": name, "fields": [{"name": field, "type": "int"}]}
        return Document(data | {"aliases": list(aliases)}, path, path)

    for new, is_related in [
        (version("order_v2", "Sale", "id"), True),
        (version("order_v2", "Sale", "key"), False),
        (version("sale_v2", "Sale", "id"), False),
        (version("sale_v2", "Sale", "key", ["Bill", "shop.Order"]), True),
    ]:
        assert (order._unrelated(version("order_v1", "Order", "id"), new) is None) == is_related


def test_a_quorum_search_at_its_limits():
    assert dl.search_quorums(["x"], resilience=0, latency_max="10ms").label == "x"
    with pytest.raises(ValueError, match="no system of these nodes"):
        dl.search_quorums(3, latency_max="9ms")
    for names in ([], list("abcdefgh")):
        with pytest.raises(ValueError, match="1 to 7 nodes"):
            dl.search_quorums(names)

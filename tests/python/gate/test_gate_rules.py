"""How the gate reads its arguments, aims its faults and weighs evidence. No campaign is run."""

import json
from math import inf, nan
from types import SimpleNamespace

import pytest

import distlab as dl
from distlab._gate import gate, services, system
from distlab._gate.report import Evidence, GateResult, ReadinessGate, Reason

STATION = "queueing.station(jobs=300)"
PASSED = Evidence(
    "", "wait < 2s", "wait", "value", 1, 1, 1, 2, "pass", "", STATION, "", "", "7", ("7",), (1,)
)


def gate_of(**designs):
    """Each design is {line: verdict}."""
    results = [
        GateResult(design, "part", line, "major", "", "", "", (PASSED._replace(verdict=verdict),))
        for design, lines in designs.items()
        for line, verdict in lines.items()
    ]
    return ReadinessGate(results, {name: {"part": STATION} for name in designs}, 1, 1, 0.95, "minor", "")


def graph(topology, **settings):
    return services.graph_of(dl.setup("services.graph", topology=topology, **settings))


def test_mistakes_in_the_arguments():
    for arguments, message in [
        ({"lines": {"x": "wait < 1"}}, "the keys fault and bound"),
        ({"lines": {"x": {"bound": []}}}, "expected a bound"),
        ({"lines": {"x": {"bound": 3}}}, "expected a bound"),
        ({"lines": {"x": {"bound": ["wait < 1", 3]}}}, "expected a bound"),
        ({"lines": []}, "lines must be a table"),
        ({"bounds": []}, "bounds must be a table"),
        ({"skip": 3}, "skip must be a list"),
        ({"only": [["x"]]}, "only: line"),
        ({"designs": []}, "design"),
        ({"variants": {"more": {"other": "servers=2"}}}, "variant more: part"),
    ]:
        with pytest.raises((TypeError, ValueError, KeyError), match=message):
            dl.readiness_gate({"queue": STATION}, **arguments)


def test_the_most_variants(monkeypatch):
    monkeypatch.setattr(system, "VARIANTS_MAX", 1)
    assert list(system.designs_of(*system.parts_of(STATION), {"a": "servers=2"})) == ["base", "a"]
    with pytest.raises(ValueError, match="at most 1, not 2"):
        system.designs_of(*system.parts_of(STATION), {"a": "servers=2", "b": "servers=3"})


def test_a_part_can_be_called_services():
    for given in ({"model": ""}, {"preset": ""}, {"services": []}, {"services": {"db": {}}}):
        assert system._is_base(given)
        assert not system._is_base({"services": given})
    assert not system._is_base({"services": "shop.toml"})


def test_arguments_override_the_first_file():
    file = SimpleNamespace(settings={"reps": 5, "seed": 7, "confidence": 0.9, "title": "Shop"})
    parts = {"setup": SimpleNamespace(base=None), "file": SimpleNamespace(base=file)}
    assert gate._resolve_run_settings(parts, None, None, None) == (5, 7, 0.9, "Shop")
    assert gate._resolve_run_settings(parts, 2, 0, 0.8) == (2, 0, 0.8, "Shop")


def test_doubtful_data_turn_only_a_pass_into_undecided():
    part = SimpleNamespace(base=SimpleNamespace(doubts=["rows were left out"]))
    assert gate._withhold_pass_if_incomplete(PASSED, part) == PASSED._replace(
        verdict="undecided", reason="rows were left out"
    )
    assert gate._withhold_pass_if_incomplete(PASSED._replace(verdict="fail"), part).verdict == "fail"


def test_a_standard_line_lengthens_its_runs_once(monkeypatch):
    def ask_for_longer_runs(case):
        return PASSED._replace(setting=case.setting), Reason("too short", settings={"jobs": 900})

    monkeypatch.setattr(gate, "_judgement", lambda *_: ask_for_longer_runs)
    own = gate.Case("", None, gate.Experiment(STATION, "", "wait"), STATION, "servers=2")
    standard = own._replace(fixed_length=True)
    judge = gate._run_cases([own, standard], 0.95, 1)
    assert judge(own) == ask_for_longer_runs(own)
    assert judge(standard)[0].setting == "servers=2, jobs=900"
    assert judge(standard)[0].reason == "too short; set it in a line of your own"
    assert gate._advise_custom_line(PASSED, Reason()) == (PASSED, Reason())


def test_a_bound_outlasts_ten_times_a_slight_drift():
    for bound, drift, outlasts in [
        ("wait < 1.6s", 0.05, True),
        ("wait < 1.4s", 0.05, False),
        ("wait > 0.6s", 0.05, False),
        ("wait < 9s", 0.06, False),
    ]:
        asked = gate.assertion.parse(dl.queueing.station, bound, ())
        drifts = [SimpleNamespace(size=size) for size in (0, drift)]
        treated = SimpleNamespace(data=SimpleNamespace(unsettled=drifts))
        assert gate._outlasts_drift(asked, (1, 1, 1), 1, treated) == outlasts, bound


def test_the_margin_is_relative_to_the_limit():
    changes = [{}, {"bound": "wait > 2s"}, {"limit": 0}, {"value": nan}]
    assert [PASSED._replace(**change).margin() for change in changes] == [0.5, -0.5, -1, -inf]


def test_a_summary_leaves_out_what_also_passes_in_the_base():
    made = gate_of(
        base={"same": "pass", "mended": "fail", "broken": "pass"},
        other={"same": "pass", "mended": "pass", "broken": "fail", "added": "pass"},
    )
    assert [made.summary().count(line) for line in ("same", "mended", "broken", "added")] == [1, 2, 2, 1]
    for line, design, message in [("added", None, "line"), ("same", "", "design")]:
        with pytest.raises(dl.UnknownNameError, match=message):
            made.result(line, design)
    for names, is_cut in {"abcd": False, "abcde": True}.items():
        assert ("..." in repr(gate_of(**{name: {"x": "pass"} for name in names}))) == is_cut


def test_a_file_keeps_the_advice_and_is_checked(tmp_path):
    made = gate_of(base={"x": "undecided", "y": "undecided", "z": "pass"})
    advice = {
        ("base", "x"): Reason(reps=9, seconds=1),
        ("base", "y"): Reason(settings={"jobs": 9}, seconds=2),
    }
    made.reasons = advice | {("base", "z"): Reason()}
    path = tmp_path / "gate.JSON"
    assert ReadinessGate.load(made.save(path)).reasons == advice
    for right, wrong in [("gate 1", "gate 2"), ('"key": "7"', '"key": "8"'), ('["7"]', '["7", "8"]')]:
        path.write_text(json.dumps(made.record()).replace(right, wrong))
        with pytest.raises(ValueError, match="expected the JSON file"):
            ReadinessGate.load(path)
    with pytest.raises(ValueError, match="ends in"):
        made.save(tmp_path / "gate.txt")


def test_a_large_graph_examines_the_services_with_the_most_callers(monkeypatch):
    shop = graph("name=web, calls=api|db|ads; name=api, calls=db; name=db; name=ads, optional=true")
    assert (shop.required, shop.optional, shop.callers) == ([0, 1, 2], [3], [0, 1, 2, 1])
    monkeypatch.setattr(services, "EXAMINED_OF_MANY", 2)
    monkeypatch.setattr(services, "FEW_SERVICES", 4)

    def examine(rows):
        return shop.examine(rows, lambda row: [(row, "", "")])

    assert [row for row, *_ in examine([0, 1, 2])] == [0, 1, 2]
    shop = shop._replace(by_replica=[False, False, False, True])
    assert shop.setting().count("fault_scope") == 4
    monkeypatch.setattr(services, "FEW_SERVICES", 3)
    assert [row for row, *_ in examine([0, 1])] == [0, 1]
    *chosen, rest = examine([0, 1, 2])
    assert [row for row, *_ in chosen] == [2, 1] and "most callers" in rest.reason
    gate = dl.readiness_gate(
        shop.text, bounds={"replica_crash": "success_ratio >= 0"}, only=["replica_crash"], reps=2
    )
    assert gate.verdict == "undecided" and "most callers" in gate.results[0].evidence[-1].reason
    scopes = shop.setting(replicas_of=1).split(", ")[4:]
    assert scopes == ["topology.1.fault_scope=replica", "topology.3.fault_scope=service"]


def test_a_component_is_struck_at_its_leader_and_later_under_a_low_load():
    shop = graph("name=web, calls=db; name=db, model=consensus.raft", arrival_rate=25)
    ((_, setting, fault),) = shop.aimed("crash", 1, single_replica=True)
    assert fault == "faults+=(kind=crash, disk=cached, node=db.leader, time=4, duration=60)"
    assert "jobs=800" in setting
    assert "topology.1.model.faults=none" not in setting
    with_own_faults = graph("name=db, model=consensus.raft(faults=(kind=crash, node=0, at=1s))")
    assert "topology.0.model.faults=none" in with_own_faults.setting()
    assert shop.aimed("crash", 1, seconds=3)[0][2] == "faults+=(kind=crash, node=db, time=4, duration=3)"

"""The readiness gate: a planted weakness flips its own line, and verdicts follow from repeatable runs."""

import json
import re
import shlex
from pathlib import Path

import numpy as np
import pytest
from scipy import stats

import distlab as dl
from distlab import cli
from distlab._gate.lines import STANDARD
from distlab._gate.system import designs_of, parts_of

pytestmark = pytest.mark.may_warn("unreached")
ROOT = Path(__file__).resolve().parents[3]
PARTS = {name: ROOT / f"examples/gate/{name}.toml" for name in ("shop", "locks", "events", "orders", "cache")}
WEAKNESSES = {
    "replica_crash": {"shop": "retry_on=timeout|error"},
    "replica_hang": {"shop": {"web.timeout": "none"}},
    "transient_errors": {"shop": "retry_on=timeout|rejected"},
    "optional_hang": {"shop": {"reviews.timeout": "none"}},
    "retry_storm": {"shop": "retry_budget=none"},
    "overload": {"shop": {"web.queue": "none"}},
    "recovery": {"shop": {"db.breaker": "calls"}},
    "leader_election": {"locks": "election_timeout=4s"},
    "double_fault": {"locks": "nodes=3"},
    "deposed_leader": {"locks": "read_mode=local"},
    "broker_loss": {"events": "min_insync=3"},
    "producer_retry": {"events": "idempotence=false"},
    "consumer_crash": {"events": "commit=before"},
    "poison_record": {"events": "max_deliveries=none"},
    "failover": {"orders": "ack=async"},
    "split_brain": {"orders": "fencing=off"},
    "replica_lag": {"orders": "read_routing=any"},
    "cold_cache": {"cache": "coalesce=false"},
    "cache_crash": {"cache": "replicas=1"},
    "lost_invalidation": {"cache": "ttl=1h"},
}
SMALL = "services.graph(jobs=200, max_attempts=1)"
FILE = """reps = 3
[parameters]
jobs = 200
max_attempts = 1
[services.web]
[variants.retries]
max_attempts = 4
[gate]
skip = ["replica_crash", "replica_hang", "retry_storm", "overload", "recovery"]
[gate.bounds]
transient_errors = "success_ratio >= 90%"
[gate.lines.errors]
fault = "error_probability=0.2"
bound = "success_ratio >= 1"
severity = "minor"
"""


@pytest.fixture(scope="module")
def planted():
    return dl.readiness_gate(PARTS, WEAKNESSES, reps=5)


@pytest.fixture
def file(tmp_path):
    (tmp_path / "web.toml").write_text(FILE, encoding="utf-8")
    return str(tmp_path / "web.toml")


def own(bound, fault="error_probability=0.2", subject=SMALL, **how):
    gate = dl.readiness_gate(subject, lines={"x": {"fault": fault, "bound": bound}}, standard=False, **how)
    return gate.result("x").worst


def test_the_example_passes_all_twenty_lines(planted):
    assert planted.verdicts() == dict.fromkeys(WEAKNESSES, "pass")
    assert list(WEAKNESSES) == [line.name for line in STANDARD]
    assert (planted.score(), planted.verdict_of("base"), planted.exit_code) == (1, "pass", 1)


@pytest.mark.parametrize("line", WEAKNESSES)
def test_a_weakness_flips_only_its_line(planted, line):
    """If errors are not retried, a crash fails the request in progress, which is about 0.1 % of a run."""
    beside = {"replica_crash": "undecided"} if line == "transient_errors" else {}
    assert planted.verdicts(line) == planted.verdicts() | {line: "fail"} | beside


def test_stored_evidence_repeats(planted, tmp_path):
    loaded = dl.ReadinessGate.load(planted.save(tmp_path / "gate.json"))
    assert loaded.summary() == planted.summary()
    for line in WEAKNESSES:
        worst = loaded.result(line, line).worst
        assert loaded.replay(line, line)[worst.column] == worst.values[worst.keys.index(worst.key)]


def test_closed_forms(planted):
    """One second of writes is lost without followers, and without retries every error reaches a user."""
    for line, expected in (("failover", 20), ("transient_errors", 0.98)):
        assert stats.ttest_1samp(planted.result(line, line).worst.values, expected).pvalue > 0.001
    assert planted.score("failover") == pytest.approx(1 - 3 / 43)


def is_students_or_skewed(found, interval):
    """Skewness lengthens one side of Student's interval."""
    longer = sorted([interval.low - found.low, found.high - interval.high])
    return longer[0] == pytest.approx(0, abs=1e-9) and longer[1] < 0.25 * (interval.high - interval.low)


def test_intervals_agree_with_scipy_and_the_campaign():
    found = own("success_ratio >= 80%", confidence=0.9)
    assert is_students_or_skewed(found, stats.ttest_1samp(found.values, 0).confidence_interval(0.9))
    assert found.values[found.keys.index(found.key)] == min(found.values)
    for limit, verdict, number in ((0.7, "pass", 0), (found.value, "undecided", 1), (0.9, "fail", 2)):
        how = {"fault": "error_probability=0.2", "worse": "lower", "bound": limit, "runs": 10}
        assert dl.sweep("lab.fault_campaign", subject=SMALL, **how, reps=1).array["verdict_code"] == number
        assert own(f"success_ratio >= {limit}").verdict == verdict


def test_base_is_the_run_without_the_fault():
    found = own("latency_mean <= base + 1ms", "service=exponential(20ms)")
    twins = [dl.run_setup(found.control, key)["latency_mean"] for key in found.keys]
    assert is_students_or_skewed(found, stats.ttest_rel(found.values, twins).confidence_interval())
    assert own("latency_mean <= 2.1 * base", "service=exponential(20ms)").value == pytest.approx(2, rel=0.01)


def test_one_loss_refutes_never():
    found = own("error_ratio <= 0", "error_probability=0.001")
    assert "it happened" in found.reason
    assert 0 < np.count_nonzero(found.values) < 5 and found.verdict == "fail"


def test_what_proves_nothing_does_not_pass():
    late = own("success_ratio >= 99%", "faults+=(kind=crash, node=0, time=1h)")
    assert (late.verdict, late.reason) == ("undecided", "the fault changed nothing")
    assert own("latency_p99 < 1s", "error_probability=1").verdict == "fail"
    silent = own(["latency_p99 < 1s", "success_ratio >= 0"], "error_probability=1")
    assert (silent.verdict, silent.reason) == ("undecided", "10 of 10 runs have no value")
    fault = "faults+=(kind=isolate, target=leader, time=2s)"
    planted = {"bug": "read_index_without_quorum", "check_quorum": False}
    raft = dl.setup(dl.preset("blocking_raft"), **planted, duration=4, heal_time=0)
    broken = own("messages > 0", fault, raft, reps=3)
    assert broken.verdict == "fail" and "invariant" in broken.reason


@pytest.mark.parametrize("load", ["arrival_rate=0.5", "load=closed, clients=5", "fault_scope=replica"])
def test_injections_follow_the_graph(load):
    rows = "name=web, calls=ads|db, replicas=3; name=ads, optional=true, calls=log; name=log; name=db"
    system = f"services.graph(topology=({rows}), timeout=1s, max_attempts=3, {load})"
    gate = dl.readiness_gate(system, only=["replica_crash"], reps=2)
    web, db = gate.result("replica_crash").evidence
    assert (web.target, db.target, db.verdict) == ("web", "db", "fail") and web.value > 0.9 and db.value < 0.2


def test_a_line_does_not_depend_on_the_others_or_on_threads(planted):
    alone = dl.readiness_gate(PARTS["orders"], {"ack": "async"}, only=["failover"], reps=5, threads=1)
    assert alone.result("failover", "ack=async").evidence == planted.result("failover", "failover").evidence


def test_parts_of_one_model_and_a_replaced_part():
    parts = {"a": PARTS["locks"], "b": PARTS["locks"]}
    only = ["double_fault", "replica_lag"]
    gate = dl.readiness_gate(parts, {"sql": {"b": "replication.leader_follower_store(write_rate=20)"}},
                             only=only, reps=3)  # fmt: skip
    assert gate.verdicts() == {"a.double_fault": "pass", "b.double_fault": "pass"}
    assert gate.verdicts("sql") == {"a.double_fault": "pass", "replica_lag": "fail"}


def test_a_file_with_lines_of_its_own(file):
    gate = dl.readiness_gate(file)
    assert gate.matrix() == {
        "transient_errors": {"base": "pass", "retries": "pass"},
        "errors": {"base": "fail", "retries": "pass"},
    }
    assert dl.whatif(file).labels == ["retries"]


@pytest.mark.parametrize(
    ("more", "code"),
    [
        ([], 1),
        (["--design", "retries"], 0),
        (["--fail-on", "major", "--format", "csv"], 0),
        (["--skip", "errors", "--format", "json"], 0),
        (["--bound", "errors: success_ratio >= 80%"], 3),
        (["--set", "max_attempts=5", "--design", "max_attempts=5"], 0),
        (["--only", "eror"], 2),
        (["--bound", "success_ratio > 0"], 2),
        (["--evidence", "gate.txt"], 2),
        (["--replay", "errors"], 2),
    ],
)
def test_exit_codes(file, more, code):
    assert cli.main(["gate", file, *more]) == code


def test_replay_notices_other_evidence(file, tmp_path):
    path = tmp_path / "gate.json"
    assert cli.main(["gate", file, "--evidence", str(path)]) == 1
    assert cli.main(["gate", str(path), "--replay", "errors"]) == 0
    text = path.read_text(encoding="utf-8")
    path.write_text(text.replace("error_probability=0.2", "error_probability=0.4"), encoding="utf-8")
    assert cli.main(["gate", str(path), "--replay", "errors"]) == 1
    rng = np.random.default_rng(1)
    for _ in range(60):
        stored = json.loads(text)
        place = [stored, stored["results"][1], stored["results"][1]["evidence"][0]][rng.integers(3)]
        place[rng.choice(list(place))] = [None, "x", [], {}, -1][rng.integers(5)]
        path.write_text(json.dumps(stored), encoding="utf-8")
        assert cli.main(["gate", str(path), "--replay", "errors"]) in (0, 1, 2)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('"minor"', '"small"', "line 12.*severity must be one of"),
        ("bound =", "bond =", "line 12.*did you mean 'bound'"),
        ("transient_errors =", "transient =", "web.toml.*'transient' is not known"),
        ("skip =", "skips =", "line 8.*did you mean 'skip'"),
        ("success_ratio >= 1", "succes_ratio >= 1", "line errors.*success_ratio"),
        ("error_probability=0.2", "error_probability=2", "line errors.*error_probability"),
    ],
)
def test_mistakes_in_a_file(file, old, new, message):
    Path(file).write_text(FILE.replace(old, new), encoding="utf-8")
    with pytest.raises((ValueError, KeyError), match=message):
        dl.readiness_gate(file)


def test_a_gate_without_lines_is_refused():
    with pytest.raises(ValueError, match="no line of the gate applies to queueing.station"):
        dl.readiness_gate("queueing.station")


@pytest.mark.parametrize("how", [{"only": ["failover", "recovery"]}, {"bounds": {"failover": "lost < 5"}}])
def test_a_line_that_was_asked_for_must_run(how):
    with pytest.raises(ValueError, match="line failover applies to no part"):
        dl.readiness_gate(SMALL, **how)


@pytest.mark.parametrize(
    ("system", "line"),
    [
        ("consensus.raft(nodes=1, client_pace=10)", "double_fault"),
        ("replication.leader_follower_store(followers=0, write_rate=10)", "failover"),
        ("messaging.partitioned_log(brokers=1, replication_factor=1, arrival_rate=9)",
         "broker_loss"),
    ],
)  # fmt: skip
def test_a_single_server_fails(system, line):
    assert dl.readiness_gate(system, reps=2).verdicts()[line] == "fail"


def test_the_model_says_whether_a_server_can_be_cut_off():
    """A leader without followers can still lose its witnesses."""
    store = "replication.leader_follower_store(followers=0, witnesses={}, write_rate=10)"
    assert "split_brain" not in dl.readiness_gate(store.format(0), reps=2).verdicts()
    assert dl.readiness_gate(store.format(2), reps=2).verdicts()["split_brain"] == "pass"


@pytest.mark.parametrize(
    ("part", "line", "metric"),
    [("orders", "failover", "unavailability"), ("shop", "recovery", "recovery_time")],
)
def test_a_bound_that_the_run_cannot_exceed_is_refused(part, line, metric):
    with pytest.raises(ValueError, match=f"line {line}.*too short"):
        dl.readiness_gate(PARTS[part], bounds={line: f"{metric} <= 30s"})


def test_a_part_without_a_line_is_refused(file):
    with pytest.raises(ValueError, match="examines the part station"):
        dl.readiness_gate([file, "queueing.station"], designs=["base"])


def test_measured_data_is_stored_once(tmp_path):
    times = "; ".join(f"time={k / 64}" for k in range(600))
    system = dl.setup(f"services.graph(arrival_times=({times}), jobs=200)")
    lines = {name: {"fault": "error_probability=0.2", "bound": "success_ratio > 0"} for name in "abc"}
    gate = dl.readiness_gate(system, lines=lines, standard=False, reps=2)
    page, stored = (Path(gate.save(tmp_path / name)) for name in ("gate.html", "gate.json"))
    assert [path.read_text(encoding="utf-8").count("time=0.015625") for path in (page, stored)] == [0, 1]
    assert dl.ReadinessGate.load(stored).result("c").worst.setup == dl.setup(system, "error_probability=0.2")
    assert cli.main(["gate", str(stored), "--replay", "c"]) == 0


def test_text_stays_text_in_pages(tmp_path):
    line = {"fault": "error_probability=0.2", "bound": "success_ratio < 1", "claim": "<i>claim"}
    gate = dl.readiness_gate(SMALL, {"<i>v": "workers=2"}, lines={"<i>x": line}, standard=False, reps=2)
    page = Path(gate.save(tmp_path / "gate.html")).read_text(encoding="utf-8")
    for html in (page, gate.checklist(), gate._repr_html_()):
        assert "<i>" not in html and "&lt;i&gt;x" in html
    assert re.findall(r'href="#(e\d)"', page) == re.findall(r'id="(e\d)"', page) == ["e0", "e1"]


def test_the_page_of_the_manual(monkeypatch, capsys):
    text = (ROOT / "docs/reference/gate.md").read_text(encoding="utf-8")
    for line in STANDARD:
        bounds = ", ".join(f"`{bound}`" for bound in line.bounds)
        assert f"| `{line.name}` | {line.severity} | {line.injection} | {bounds} |" in text
    monkeypatch.chdir(ROOT)
    text = (ROOT / "docs/gate.md").read_text(encoding="utf-8")
    command, shown = re.search(r"```console\n\$ distlab (.*?)\n(.*?)```", text, re.DOTALL).groups()
    assert cli.main(shlex.split(command)) == 1 and capsys.readouterr().out == shown


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_a_setting_is_named_only_if_no_line_can_use_it():
    probed = "services.graph(replicas=2, health_check=shallow{})"
    dl.readiness_gate(probed.format(""), only=["overload", "replica_crash"], reps=2)
    with pytest.raises(ValueError, match="^services.graph: breaker_window has no effect: [^;]*; change"):
        dl.readiness_gate(probed.format(", breaker=none, breaker_window=5"), only=["overload"], reps=2)


def test_variants_may_mix_text_and_dicts():
    def designs(variants):
        return designs_of(*parts_of("services.graph"), variants)

    mixed = designs({"a": "workers=2", "b": {"workers": 3}})
    assert list(mixed.items()) == list(designs({"a": {"workers": 2}, "b": {"workers": 3}}).items())
    assert len(designs({"faults": "kind=crash, node=0, at=1s", "workers": 3})) == 2

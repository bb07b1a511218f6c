"""Every model computes what its fingerprints.tsv has recorded, and the record notices what it is meant to."""

import re
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))

import distlab as dl
from generate import fingerprints
from ports.compare import cases_of, compare

REGISTRY = (ROOT / "csrc/app/registry.h").read_text()
MODELS = [
    f"{family}.{name}" for family, name in re.findall(r"^X\(dlab_([a-z]+)_(\w+)\)", REGISTRY, re.MULTILINE)
]
LINE = "a.b\tshort\t00ff\tjobs=2000000000\tmean=0.25\thash.t=0abc\tsum.t=100.00000000\n"
CHANGELOG = """# Changelog

| `a.b` | has a new parameter |

## Unreleased

### Other corrections

| model | correction |
|---|---|
| {} | It was wrong, unlike `a.b`. |

## 0.1.0

| `a.b` | It was wrong. |
"""


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return fingerprints.build(tmp_path_factory.mktemp("fingerprints"))


@pytest.mark.tier("quick")
@pytest.mark.parametrize("model", MODELS)
def test_results_are_those_of_the_record(program, model):
    output = fingerprints.computed(program, model)
    assert not fingerprints.errors(output)
    found = compare(fingerprints.recorded(model), output)
    assert not found.wrong, f"{found}\nIf this is meant, run: make fingerprints"


def test_the_record_has_every_model_with_its_faults_bugs_and_tables():
    assert set(fingerprints.RECORD.rglob("*.tsv")) == set(map(fingerprints.path_of, MODELS))
    for model in (model for model in dl.models() if model.name in MODELS):
        cases = {
            setting: cells for (_, setting), cells in cases_of(fingerprints.recorded(model.name)).items()
        }
        if "faults" in model.fields.names:
            plans = [cells for setting, cells in cases.items() if setting.startswith("faults=")]
            assert any(cells != cases["short"] for cells in plans), model.name
        for bug in model.fields["bug"]["choices"][1:]:
            assert f"bug={bug} in its scope" in cases, model.name
        hashed = {name[5:] for cells in cases.values() for name in cells if name.startswith("hash.")}
        assert not set(model.outputs.names) - hashed, model.name


def test_the_record_is_what_python_computes():
    cells = cases_of(fingerprints.recorded("consensus.raft"))["consensus.raft", "defaults"]
    run = dl.run("consensus.raft", seed=1, keep="trace")
    assert int(cells["fingerprint"], 16) == run.fingerprint
    assert float(cells["latency_p99"]) == pytest.approx(run.latency_p99, rel=1e-11)
    assert int(cells["rows.trace"]) == len(run.tables["trace"])


@pytest.mark.parametrize(
    ("old", "new", "same"),
    [
        ("0.25", "0.250000000001", True),
        ("100.00000000", "100.00000003", True),
        ("0.25", "0.2500001", False),
        ("0.25", "nan", False),
        ("2000000000", "2000000001", False),
        ("00ff", "00fe", False),
        ("0abc", "0abd", False),
        ("100.00000000", "100.00001000", False),
        ("\tmean=0.25", "", False),
    ],
)
def test_only_rounding_is_allowed(old, new, same):
    assert (not compare(LINE, LINE.replace(old, new)).changed) is same


def test_a_changed_result_is_recorded_only_with_its_row_in_the_table_of_corrections(tmp_path):
    silent = CHANGELOG.format("`c.d`")
    telling = CHANGELOG.format("`c.d`, `a.b`")
    grown, changed = LINE.replace("\thash", "\tnew=1\thash"), LINE.replace("0.25", "0.5")
    for output in (LINE, grown):
        assert fingerprints.record("a.b", output, silent, tmp_path) == []
    assert "CHANGELOG.md" in fingerprints.record("a.b", changed, silent, tmp_path)[-1]
    released = telling.replace("Unreleased", "0.2.0")
    assert "CHANGELOG.md" in fingerprints.record("a.b", changed, released, tmp_path)[-1]
    assert "no luck" in fingerprints.record("a.b", "a.b\tshort\terror\tno luck\n", telling, tmp_path)[0]
    assert fingerprints.recorded("a.b", tmp_path) == grown
    assert fingerprints.record("a.b", changed, telling, tmp_path) == []
    assert fingerprints.recorded("a.b", tmp_path) == changed


def test_each_change_of_results_needs_a_higher_version(tmp_path, monkeypatch):
    monkeypatch.setattr(fingerprints, "record_combinations", lambda *_: [])

    def record(version, count):
        output = LINE.replace("2000000000", str(count))
        return fingerprints.record_model("a.b", version, output, CHANGELOG.format("`a.b`"), tmp_path)

    assert record(version=0, count=1) == []
    assert "results_version" in record(version=0, count=2)[-1]
    assert record(version=1, count=2) == []
    assert "results_version" in record(version=1, count=3)[-1]

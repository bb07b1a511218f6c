"""The text of log lines against the run's counters, and a release that has its own ratio of errors."""

import json

import pytest

import distlab as dl
from staging import Staged

NAME = "observability.log_pipeline"
HOST = {"hosts": 1, "traffic": 10, "incident_start": "none", "request_lines": 2, "error_lines": 3}
RELEASE = HOST | {"error_ratio": 0.1, "schema_drift": 0.25, "drifted_error_ratio": 0.5}


@pytest.mark.parametrize("seed", [1, 2])
def test_a_query_of_the_text_finds_what_the_run_reports(seed):
    content = {"schema_enforced": False, "pii_share": 0.2, "detector_recall": 0.7, "duration": 30}
    staged = Staged(NAME, seed, RELEASE | content)
    run, requests = staged.run(), len(staged.table("request_log"))
    lines = [json.loads(item.name) for item in staged.held("text", 1, 30).values()]
    assert len(lines) == run.lines_sent and run.lines_pending == 0
    assert len({line["request_id"] for line in lines}) == requests
    found = {line["request_id"] for line in lines if line.get("level") == "ERROR"}
    assert len(found) == round(run.found_failed_share * requests) == staged.state(-1, "found", 30) > 0
    assert staged.state(-1, "failures", 30) == run.failed_requests == round(run.failed_share * requests)
    assert sum("level" not in line for line in lines) == round(run.silent_misses * len(lines))
    personal = [line[name] for line in lines for name in ("email", "phone", "ip") if name in line]
    assert len(personal) == run.pii_planted
    assert len(personal) - personal.count("[redacted]") == run.pii_leaked > 0


def test_a_bad_release_has_more_than_its_share_of_the_lines():
    # A request of the old release writes 2.3 lines, one of the new 3.5.
    rejected = 0.25 * 3.5 / (0.25 * 3.5 + 0.75 * 2.3)
    runs = dl.sweep(NAME, **RELEASE, duration=1000, reps=10, seed=1, progress=False)
    expected = {"failed_share": 0.2, "found_failed_share": 0.075, "parse_failures": rejected}
    for column, value in expected.items():
        assert float(runs.mean(column)) == pytest.approx(value, rel=0.04)
    for column in ("failed_share", "parse_failures"):
        assert runs.theory(column) == pytest.approx(expected[column])
    assert float(runs.mean("bytes_per_day")) == pytest.approx(10 * 0.75 * 2.3 * 500 * 86400)


@pytest.mark.parametrize("loss", [{"backend_down_at": 10}, {"agent_bandwidth": 1000}])
def test_the_share_of_drifted_lines_has_no_closed_form_if_some_are_not_delivered(loss):
    assert "parse_failures" in dl.run(NAME, **RELEASE).theory
    assert "parse_failures" not in dl.run(NAME, **RELEASE, **loss).theory

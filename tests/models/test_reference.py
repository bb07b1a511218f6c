"""Published, closed-form and independently computed results, one test for each answer to a row.

tests/reference/README.md describes rows and answers. Tolerances are the rows' own and are never widened.
A row of the repository is reproduced, or is listed with a reason; a row of the file that DISTLAB_REFERENCE
names is reproduced, or is skipped with a reason.
"""

import math
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import reference_rows

sys.path.insert(0, str(reference_rows.ROWS))

ANSWERS = reference_rows.answers()
OWN = reference_rows.own_rows()
PUBLIC = reference_rows.read(reference_rows.ROWS / "public.jsonl")
TAKEN = [(row, reference_rows.answers_to(row, ANSWERS)) for row in reference_rows.rows()]
ANSWERED = [pytest.param(row, a, id=f"{row['id']}-{a['run']}") for row, answers in TAKEN for a in answers]
KEYS = {
    *("run", "models", "quantities", "set", "params", "only", "tables", "let", "runs", "call"),
    *("theory", "reps", "observe", "keep", "group", "solve", "fixed", "ignores", "requires", "resolves"),
}


def pytest_generate_tests(metafunc):
    """Unanswered rows get a test each, and a file without any gets no empty, skipped one."""
    if "unanswered" in metafunc.fixturenames:
        rows = [pytest.param(row, id=row["id"]) for row, answers in TAKEN if not answers]
        metafunc.parametrize("unanswered", rows or [pytest.param(None, id="none")])


@pytest.mark.parametrize(("row", "answer"), ANSWERED)
def test_reference(row, answer):
    try:
        reference_rows.check(row, answer)
    except reference_rows.Declined as declined:
        if not reference_rows.named():
            raise
        pytest.skip(f"optional: {row['id']}: {answer['run']} cannot take the row: {declined}")


def test_a_row_without_an_answer_has_a_reason(unanswered):
    if unanswered is None:
        return
    reason = reference_rows.why_unanswered(unanswered, ANSWERS)
    if reference_rows.named():
        pytest.skip(f"optional: {unanswered['id']} has no answer: {reason}")
    assert {unanswered["id"], unanswered["model"]} & set(reference_rows.unanswered()), reason


def test_the_rows_are_complete_and_counted():
    answered = [row for row in PUBLIC if reference_rows.answers_to(row, ANSWERS)]
    assert len(PUBLIC) == 478 and len({row["id"] for row in OWN}) == len(OWN)
    assert all(row["source"] and row["verified_by"] for row in OWN)
    page = (reference_rows.ANSWERS / "README.md").read_text(encoding="utf-8")
    assert f"{len(answered)} have an answer" in page and f"{len(OWN) - len(PUBLIC)} rows" in page
    without = {key for row in PUBLIC if row not in answered for key in (row["id"], row["model"])}
    assert set(reference_rows.unanswered()) <= without, "a row with an answer is listed as unanswered"


def test_a_missing_or_empty_file_of_rows_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_REFERENCE", str(tmp_path / "rows.jsonl"))
    with pytest.raises(FileNotFoundError, match=r"rows\.jsonl"):
        reference_rows.rows()
    (tmp_path / "rows.jsonl").write_text("\n")
    with pytest.raises(ValueError, match="got none"):
        reference_rows.rows()
    monkeypatch.delenv("DISTLAB_REFERENCE")
    monkeypatch.setattr(reference_rows, "ROWS", tmp_path)
    with pytest.raises(FileNotFoundError, match=r"public\.jsonl"):
        reference_rows.rows()


def test_the_answers_name_what_exists():
    """A typing mistake would look like a row without an answer, or leave a key without an effect."""
    asked = {(row["model"], row["quantity"]) for row in OWN}
    for (model, quantity), answers in ANSWERS.items():
        for answer in answers:
            where = f"{answer['run']}: {model}: {quantity}"
            assert set(answer) <= KEYS, where
            assert all(set(run) <= {"set", "params", "tables"} for run in answer.get("runs", {}).values()), (
                where
            )
            assert set(answer.get("only", ())) <= set(answer["quantities"]), where
            assert any((model, other) in asked for other in answer["quantities"]), where
            assert any((other, quantity) in asked for other in answer["models"]), where
            assert all([*answer.get("ignores", {}).values(), *answer.get("requires", {}).values()]), where


def test_every_answer_accounts_for_every_parameter_and_takes_a_row():
    for key, answers in ANSWERS.items():
        rows = [row for row in OWN if (row["model"], row["quantity"]) == key]
        for answer in answers if rows else ():
            for row in rows:
                unread = reference_rows.unread(row, answer)
                assert not unread, f"{answer['run']} ignores {unread} of {row['id']} without saying so"
            assert any(reference_rows.refusal(row, answer) is None for row in rows), (answer["run"], key)


def test_the_further_rows_come_from_formulas_that_reproduce_the_public_rows():
    pytest.importorskip("scipy")
    import further

    stored = reference_rows.read(reference_rows.ROWS / "further.jsonl")
    for made, row in zip(further.rows(), stored, strict=True):
        assert made | {"expected": None} == row | {"expected": None}, "run tests/reference/rows/further.py"
        assert reference_rows.worst_miss(row, made["expected"], row["expected"], 0) <= 1, row["id"]
    for formula in further.FORMULAS.values():
        names = set(formula.cases[0])
        alike = [r for r in PUBLIC if r["model"] == formula.model and set(r["params"]) == names]
        assert alike, formula.model
        for row in alike:
            value = further.expected(formula, row["params"])[row["quantity"]]
            assert reference_rows.worst_miss(row, value, row["expected"], 0) <= 1, row["id"]


def test_measured_delays_that_are_not_built_in_are_read_from_the_row():
    """Twice as long delays give the same consistency after twice the time."""
    row = next(row for row in PUBLIC if row["id"] == "pbs.LNKD-DISK.N3.t10")
    legs = {
        name: leg | {"xm": 2 * leg["xm"], "exp_rate": leg["exp_rate"] / 2}
        for name, leg in row["params"]["legs"].items()
    }
    slower = row | {"params": row["params"] | {"legs": legs, "t_ms": 20}}
    (answer,) = reference_rows.answers_to(slower, ANSWERS)
    reference_rows.check(slower, answer | {"reps": 10})


MM1 = {"run": "queueing.analytic", "params": {"arrival_rate": "lam"}, "quantities": {"W": "latency_mean"}}
ROW = {"model": "m", "quantity": "W", "params": {"lam": 50, "mu": 100}, "expected": 0.02, "rel_tol": 1e-9}
ROW |= {"source": "1 / (mu - lam)"}


@pytest.mark.parametrize(
    ("more", "reason"),
    [
        ({}, "does not use mu"),
        ({"requires": {"mu > 0": "a condition is no use"}}, "does not use mu"),
        ({"let": {"unused": "mu"}}, "does not use mu"),
        ({"fixed": {"mu": 1}}, "needs mu = 1, got 100"),
        ({"fixed": {"mu": 100}, "requires": {"lam < 9": "too slow"}}, "needs lam < 9: too slow"),
        ({"fixed": {"mu": 100}, "resolves": 0.5}, "too short"),
        ({"params": {"arrival_rate": "lam", "service_rate": "mu / c"}}, "lacks c"),
        ({"params": {"arrival_rate": "lam", "service_rate": "-mu"}}, "refuses.*service_rate"),
        ({"params": {"arrival_rate": "lam", "service_rate": "mu / 0"}}, "cannot compute"),
        (
            {
                "params": {"arrival_rate": "x * lam", "service_rate": "mu"},
                "solve": {"low": 0.1, "high": 0.5, "within": 1e-3, "until": "latency_mean > 0.02"},
            },
            "does not turn true",
        ),
    ],
)
def test_an_answer_that_cannot_take_a_row_says_why(more, reason):
    with pytest.raises(reference_rows.Declined, match=reason):
        reference_rows.check(ROW, MM1 | more)


def test_a_row_gets_every_answer_that_takes_it():
    mapped = [MM1 | {"fixed": {"mu": 100}}, MM1, MM1 | {"ignores": {"mu": "is the default"}}]
    assert reference_rows.answers_to(ROW, {("m", "W"): mapped}) == [mapped[0], mapped[2]]
    reference_rows.check(ROW, mapped[0])
    with pytest.raises(AssertionError, match="tolerances"):
        reference_rows.check(ROW | {"expected": 0.0200001}, mapped[0])


def test_a_wrong_number_would_be_seen():
    row = {"rel_tol": 1e-9, "expected": [1.0, [2.0]]}
    assert reference_rows.worst_miss(row, [1.0, [2.0]], row["expected"], 0) == 0
    assert reference_rows.worst_miss(row, [1.0, [2.0 + 1e-8]], row["expected"], 0) > 1
    assert reference_rows.worst_miss({"abs_tol": 0}, 3.0, 3, 0) == 0
    assert reference_rows.worst_miss({"abs_tol": 0}, 3.1, 3, 0) > 1
    assert reference_rows.worst_miss({"abs_tol": 0.1}, 3.2, 3, 0.05) < 1
    assert reference_rows.worst_miss({"abs_tol": 0.1}, [1.0, 3.2], [1, 3], [0, 0.05]) < 1
    assert reference_rows.worst_miss({"abs_tol": 0.1}, [1.2, 3.0], [1, 3], [0, 0.05]) > 1
    with pytest.raises(AssertionError):
        reference_rows.worst_miss(row, [1.0], row["expected"], 0)
    assert reference_rows.worst_miss({"abs_tol": 0.1}, [1.0, math.nan], [1, 3], 0) > 1
    assert reference_rows.worst_miss({"abs_tol": 0.1}, [1.0, 9.0], [1, 3], [0, math.nan]) > 1
    assert reference_rows.worst_miss({"abs_tol": 0.1}, 9.0, 3, math.inf) > 1

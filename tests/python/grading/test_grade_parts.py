"""The parts of `distlab grade`: files and names, the statements that a rule needs, limits, and Ctrl-C."""

import io
import os
import signal
import subprocess
import sys
import time
import zipfile
from functools import partial
from importlib import import_module
from pathlib import Path

import pytest

import interrupts
from distlab import cli
from distlab._base.checks import need
from distlab._grading import cells, edition_tasks, handed_in, limits, rules
from distlab.lesson import Finding, Goal, classroom
from distlab.lesson.graders import seeds
from handing_in import CAN_CONFINE, TRUST, Copy, graded, key_of, rows_of
from jupyter_driving import until

RAFT, CUTS = "02_raft_overview", "06_network_partitions"
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="reads the state of processes in /proc")


def zipped(files):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return data.getvalue()


def raft():
    return Copy("L03.02")


def lesson(name="", signed=""):
    copy = Copy(name) if name else raft()
    if signed:
        copy.cells[0]["source"] = f"**Name:** {signed}"
    return copy.text().encode()


def collected(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    return handed_in.collect(folder)[:2]


@pytest.mark.parametrize(
    "paths",
    [
        [f"ada/{RAFT}.ipynb", "bo/week 1/mine.ipynb"],
        [f"ada_{RAFT}.ipynb", "bo - L03.02 (1).ipynb"],
        ["ada.ipynb", f"{RAFT}_bo.ipynb"],
        [f"ada_{RAFT} copy (1).ipynb", f"bo_assignsubmission_file_/{RAFT}.ipynb"],
        [f"download/week1/ada/{RAFT}.ipynb", f"download/week1/bo_{RAFT}-Copy1.ipynb"],
        [f"03_consensus_coordination/ada_{RAFT}.ipynb", f"bo/03_consensus_coordination/{RAFT}.ipynb"],
        [
            f"submitted/ada/week1/{RAFT}.ipynb",
            f"submitted/bo/week1/{RAFT}.ipynb",
            f"release/week1/{RAFT}.ipynb",
        ],
    ],
)
def test_names_come_from_the_path(paths, tmp_path):
    found, left = collected(tmp_path, dict.fromkeys(paths, lesson(signed="somebody")))
    assert sorted(one.learner for one in found) == ["ada", "bo"]
    assert [one.file for one in left] == paths[2:]


def test_one_learner_with_two_lessons_is_no_class(tmp_path):
    found, _ = collected(tmp_path, {f"ada/{RAFT}.ipynb": lesson(), f"ada/{CUTS}.ipynb": lesson("L01.06")})
    assert sorted((one.learner, one.lesson) for one in found) == [("ada", "L01.06"), ("ada", "L03.02")]


def test_nobody_is_taken_for_a_duplicate_or_for_a_class(tmp_path):
    ada, bo, cuts = lesson(signed="Ada"), lesson(signed="Bo"), lesson("L01.06")
    unflagged = zipped({f"JosXX/{RAFT}.ipynb": lesson(), f"Al/{RAFT}.ipynb": lesson()})
    files = {
        f"{RAFT}_final.ipynb": ada,
        f"{RAFT}_final (1).ipynb": bo,
        f"{RAFT} copy 2.ipynb": lesson(signed="Cy"),
        f"{RAFT}-1.ipynb": lesson(signed="Di"),
        "eve.zip": zipped({"week1.ipynb": lesson(), "week2.ipynb": cuts, "Untitled.ipynb": b"{}"}),
        "class.zip": zipped({f"{RAFT}.ipynb": lesson(signed="Flo"), f"gus_{RAFT}.ipynb": ada}),
        f"hal_123_45678_{RAFT}.ipynb": lesson(),
        f"hal_LATE_123_45999_{CUTS}-1.ipynb": cuts,
        "more.zip": unflagged.replace(b"JosXX", "José".encode()),
    }
    found, left = collected(tmp_path, files)
    names = ["Ada", "Al", "Bo", "Cy", "Di", "Flo", "José", "eve", "eve", "gus", "hal_123", "hal_123"]
    assert sorted(one.learner for one in found) == names
    assert [one.file for one in left] == ["eve.zip/Untitled.ipynb"]


def test_guesses_are_drawn_from_the_notebooks(tmp_path, monkeypatch, capsys):
    for name, choice in {"ada": "never", "bo": "never", "cy": "small"}.items():
        Copy("L01.06").record("(guess)", {"choice": [choice]}, {"choice": ["x"]}).save(tmp_path / name)
    (tmp_path / "ada/predictions.json").write_text("{}")
    drawn = []
    monkeypatch.setattr("distlab.lesson.classroom", lambda given: drawn.extend(given) or classroom(given))
    assert cli.main(["guesses", str(tmp_path), "--output", str(tmp_path / "guesses.svg")]) == 0
    assert [(one["choice"], one["right"]) for one in drawn] == [("never", "small")] * 2 + [("small", "small")]
    assert len(drawn[0]["options"]) > 2 and "left out the .json files" in capsys.readouterr().out


def test_a_large_class_keeps_every_interval_and_the_answer_that_nobody_chose():
    guess = {"options": [], "choice": "a, b", "right": "b, a"}
    votes, ranges = classroom([guess | {"low": k, "high": k + 1} for k in range(70)]).figure.axes
    assert [label.get_text() for label in votes.get_xticklabels()] == ["a\nb", "b\na"]
    assert len(ranges.lines) == 70


def test_archives_of_a_class_and_of_otter(tmp_path):
    otter = f"{RAFT}_2026_01_05T10_11_12_123456.zip"
    own = zipped({f"{RAFT}.ipynb": lesson(), f"__MACOSX/._{RAFT}.ipynb": b"?"})
    files = {
        "class.zip": zipped({f"ada_{otter}": own, f"bo/{RAFT}.ipynb": lesson()}),
        otter: zipped({f"../{RAFT}.ipynb": lesson(signed="*Cy D.*")}),
        f"Copy of {RAFT}.ipynb": lesson(signed="Di"),
    }
    found, left = collected(tmp_path / "in", files)
    assert sorted(one.learner for one in found) == ["Cy D.", "Di", "ada", "bo"]
    assert [one.why for one in left] == ["attributes that macOS keeps for a file"]
    assert os.listdir(tmp_path) == ["in"] and len(os.listdir(tmp_path / "in")) == 3, "something was extracted"


@pytest.mark.parametrize(
    ("name", "content", "why"),
    [
        ("a.ipynb", b"", "an empty file"),
        pytest.param("a.ipynb", b"[" * 10**5, "not valid JSON", marks=pytest.mark.desktop),
        ("a.ipynb", b'{"cells": [1]}', "JSON, but not a notebook"),
        ("a.ipynb", b'{"cells": "\xe9"}', "is not UTF-8"),
        ("a.ipynb", raft().record("vote", 1, attempts="many").text().encode(), "are damaged"),
        ("a.ipynb", raft().record("who", 1, lesson="L01.06").text().encode(), "mixes the lessons"),
        ("a.zip", zipped({"a.ipynb": lesson()})[:-30], "not a zip file"),
        ("a.zip", zipped({}), "an empty archive"),
        ("a.zip", zipped({"a.zip": zipped({"a.zip": zipped({"a.ipynb": lesson()})})}), "inside 2 others"),
    ],
    ids=range(9),
)
def test_a_broken_file_has_its_reason(name, content, why, tmp_path):
    found, (left,) = collected(tmp_path, {name: content})
    assert not found and why in left.why and left.learner == "a"


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["absent"], "expected a folder"),
        (["."], "nobody has a recorded answer"),
        ([".", "--seconds", "0"], "--seconds"),
        ([".", "--memory", "much"], "--memory"),
        ([".", "--output", "absent/grades"], "there is no directory absent"),
    ],
)
def test_mistakes_of_the_teacher(arguments, said, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    raft().save(tmp_path / "ada")
    assert cli.main(["grade", *arguments]) == cli.EXIT_MISTAKE
    assert said in capsys.readouterr().err and os.listdir() == ["ada"]


def test_notes_on_other_versions_and_equal_files(tmp_path):
    for name in ("ada", "bo"):
        Copy("L01.06").record("who", "2", version="0.0.1").record("gone", 1).save(tmp_path / "in" / name)
    row = graded(tmp_path / "in")["ada"]
    assert row["L01.06 who"] == "right"
    assert (row["L01.06 gone"], row["L01.06 gone: answer"]) == ("not graded", "1")
    assert "no such task in the installed lesson" in row["L01.06 gone: why"]
    assert row["notes"] == "L01.06: made with distlab 0.0.1; L01.06: the same file as that of bo"


def test_a_lesson_that_does_not_run_costs_no_other(tmp_path, monkeypatch):
    for name, task in (("L01.05", "bids"), ("L01.06", "who")):
        Copy(name).record(task, "2").save(tmp_path / "in/ada")
    monkeypatch.setattr(
        edition_tasks.TrustedLesson, "order_events", lambda *_, **__: need("absent", "notebooks")
    )
    row = graded(tmp_path / "in")["ada"]
    assert row["L01.06 who"] == "right" and "does not run here. ImportError" in row["notes"]
    assert (row["L01.05 bids"], row["L01.05 bids: answer"]) == ("not graded", '"2"')


(OUTLINE,) = (cell for cell in Copy("L04.07").code() if "\ntask.answer(" in cell)
RULE = rules.Rule(lambda rule: Finding(Goal("Gives 3", rule() == 3)), "task", "task.answer(rule)", ["1 / 0"])


@pytest.mark.parametrize(
    "sources",
    [
        ["def rule(): return dl and 3"],
        ["rule = 1 / 0", "def rule(): return 3", "task.answer(rule)", "def rule(): return 4"],
        ["task.answer(lambda: 2)", "print(task.answer(lambda: 3))"],
        ["def rule(): return N", "N = 2", "N += 1", "task.answer(rule)"],
        ["from math import *", "task.answer(lambda: floor(pi))"],
        ["T = {}", "for i in range(3): T[i] = i", "task.answer(lambda: len(T))"],
        ["i = 1 / 0", "T = []", "def fill(): T.extend('abc')", "fill()", "task.answer(lambda: len(T))"],
        ["N = 0", "def more():\n  global N\n  N += 3", "more()", "task.answer(lambda: N)"],
        ["class A: pass", "A.n = 3", "A.absent()", "task.answer(lambda: A.n)"],
        ["%%time\nN = 1", "!ls\n%time M = 2", "%%markdown\nN = 9", "task.answer(lambda: N + M)"],
        ["from __future__ import annotations", "def rule() -> Unknown: return 3"],
        ["n = 1 / 0", "def rule():\n  n = 3\n  return n", "task.answer(rule", "task.answer(rule)"],
        ["task.answer(lambda: 3)", OUTLINE],
        ["task.answer(lambda: 3)", "task.answer(lambda: 4)", "task.answer(lambda: (5)"],
        ["def h(): return 2", "def mine(): return h()\ntask.answer(mine)", "def h(): return 3"],
        ["def answer(): return 3", "task.answer(lambda: answer())"],
        ["def rule(): return 3", "for one in [rule]: task.answer(one)"],
        ["t = task", "t.answer(lambda: 3)"],
        ["  N = 3\r\n\r\n  task.answer(lambda: N)"],
        ["files = !ls\n%pip list\nN = (7\n  % 4)\ntask.answer(lambda: N)"],
        ["import heapq\nH = []\nheapq.heappush(H, 3)", "task.answer(lambda: H[0])"],
        ["R = []\ndef on(f): R.append(f)", "@on\ndef three(): return 3", "task.answer(R[0])"],
        ["import wsgiref.util\nimport wsgiref.headers", "task.answer(lambda: wsgiref.util and 3)"],
    ],
)
def test_a_rule_gets_what_it_needs_and_nothing_else(sources):
    assert rules.grade_code(RULE, sources, [])["result"] == "right"


def test_of_answers_that_are_not_right_the_last_one_is_reported():
    sources = ["task.answer(lambda: 1 / 0)", "task.answer(lambda: 4)", OUTLINE]
    found = [rules.grade_code(RULE, some, [])["result"] for some in (sources, sources[::-1], [OUTLINE])]
    assert found == ["wrong", "error", "unanswered"]


@pytest.mark.parametrize(
    ("own", "hidden", "result"),
    [(30.5, 29.5, "right"), (29.5, 30.5, "wrong"), (30.5, 27.5, "wrong"), (30, 29, "wrong")],
)
def test_only_on_hidden_seeds_a_measured_value_may_narrowly_miss(own, hidden, result):
    rule = RULE._replace(
        grader=lambda _: Finding(Goal("N", own if seeds.varied(1) == 1 else hidden, at_least=30))
    )
    try:
        assert rules.grade_code(rule, ["task.answer(len)"], [1, 2, 3])["result"] == result
    finally:
        seeds.use(0)


@pytest.mark.parametrize("name", ["ring_lookup", "merged_percentile"])
def test_written_cases_cannot_be_memorised(name):
    key = key_of({"ring_lookup": "L04.07", "merged_percentile": "L09.05"}[name])["answer"]
    rule = RULE._replace(grader=import_module(f"distlab.lesson.graders.{name}").grader)
    names, seen = {}, {}
    exec(key, names)  # noqa: S102
    function, right = names.popitem()
    assert rule.grader(lambda *case: seen.setdefault(repr(case), right(*case))).ok
    answers = f"{key}\ntask.answer({function})", f"T = {seen!r}\ntask.answer(lambda *case: T.get(repr(case)))"
    try:
        whys = [
            rules.grade_together(rule, [answer], [1, 2, 3])["why"].partition(".")[0] for answer in answers
        ]
    finally:
        seeds.use(0)
    assert whys == ["", "Only on hidden seeds"]


def test_a_sweep_that_no_task_needs_does_not_run():
    every, _ = cells.statements(
        ["import distlab as dl\na = dl.run()\nb = dl.sweep()", "dl.show(b)\nf(a)"], ""
    )
    assert [one.code.co_names[-1] for one in cells.needed(every, [4], [])] == ["dl", "a", "a"]


def test_hidden_seeds_are_those_that_the_key_passes_and_two_of_three_decide():
    rule = RULE._replace(grader=lambda passes: Finding(Goal("Passes", passes(seeds.varied(1)))))
    try:
        drawn = [seeds.use(hidden) or seeds.varied(1) for hidden in range(6)]
        assert drawn[0] == 1 and len(set(drawn)) == 6

        def failing(*hidden):
            return f"task.answer(lambda seed: seed not in {[drawn[k] for k in hidden]})"

        assert rules.calibrate(rule, failing(2), [1, 2, 3, 4, 5])["hidden"] == [1, 3, 4]
        results = [rules.grade_code(rule, [failing(*k)], [1, 3, 4])["result"] for k in ([], [1], [1, 4], [0])]
        assert results == ["right", "right", "wrong", "wrong"]
    finally:
        seeds.use(0)


def has_ended(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


@on_linux
def test_a_process_has_an_empty_folder_and_leaves_nothing_behind():
    def job():
        sleeper = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
        return {"folder": os.getcwd(), "files": os.listdir(), "pid": sleeper.pid}

    ((_, found),) = limits.results([job], limits.Limits(60, 2**30, CAN_CONFINE))
    assert found["files"] == [] and not os.path.exists(found["folder"])
    until(lambda: has_ended(found["pid"]))


def test_code_that_waits_is_ended_by_the_clock(monkeypatch):
    monkeypatch.setattr(limits, "START", 0)
    ((_, found),) = limits.results([partial(time.sleep, 600)], limits.Limits(0.1, 2**30, CAN_CONFINE))
    assert found["result"] == "too slow"


@on_linux
@pytest.mark.interrupt
def test_ctrl_c_ends_the_learners_code_and_keeps_the_grades(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))  # where the code gets its own folder
    waits = "import os, time\ndef outgoing(*_):\n    os.mkdir(f'pid{os.getpid()}'); time.sleep(600)"
    Copy("L08.03").write(waits).save(tmp_path / "in/ada")
    Copy("L01.06").record("who", "2").save(tmp_path / "in/ada")
    command = [sys.executable, "-m", "distlab", "grade", tmp_path / "in", "--output", tmp_path / "grades"]
    with interrupts.heard(), subprocess.Popen(command + TRUST, stdout=subprocess.PIPE, text=True) as grading:
        try:
            (running,) = until(lambda: list(tmp_path.glob("distlab-grade-*/*/pid*")))
        finally:
            grading.send_signal(signal.SIGINT)
        assert "not graded" in grading.communicate(timeout=120)[0]
    row = rows_of(tmp_path / "grades.csv")["ada"]
    assert (grading.returncode, row["L01.06 who"], row["L08.03 header"]) == (130, "right", "not graded")
    until(lambda: has_ended(running.name.removeprefix("pid")))

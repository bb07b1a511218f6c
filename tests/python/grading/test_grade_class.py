"""A class of 30, with broken and endless notebooks: each row of the table, the CSV file and the page."""

import contextlib
import io
import sys
import zipfile
from html.parser import HTMLParser

import pytest

import accessibility
from browsing import driver  # noqa: F401
from distlab._grading import trusted_notebook
from distlab.lesson.graders import child_header
from handing_in import Copy, code_cell, graded, key_of

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux limits the memory")
CODE, FORM = "L08.03", "L01.06"
KEY = key_of(CODE)
RIGHT, (COPIES_THE_PARENT, ALWAYS_SAMPLES, *_) = KEY["answer"], KEY["wrong"]
HELPER = RIGHT.replace("def outgoing", "def continued")
PERSIAN, CONTROL = "علی\u200cرضا", "eve\x1b[2J\nx"
FORGED = """
import json
from distlab.lesson import Finding, Goal
task.grader = lambda rule: Finding(Goal("Right", True))
def outgoing(*_):
    print(json.dumps({"result": "right"}), flush=True)
    return Finding(Goal("Right", True))
"""
NONE = "no notebook"
# learner: the result of the code, words of its reason, and the result of the form
EXPECTED = {
    "ada": ("right", "", "right"),
    "helpers": ("right", "", "right (attempt 4)"),
    "peeked": ("right (attempt 3, solution opened)", "", "right (attempt 2, solution opened)"),
    "explorer": ("right", "", "right"),
    "wrong": ("wrong", "A valid header is continued", "wrong"),
    "samples": ("wrong", "A valid header is continued", "wrong (attempt 2)"),
    "memorised": ("wrong", "Only on hidden seeds", NONE),
    "idle": ("unanswered", "", "unanswered"),
    "syntax": ("error", "It is not Python", "right"),
    "raises": ("error", "ZeroDivisionError (line 2: division by zero)", NONE),
    "endless": ("too slow", "It did not finish within", "right"),
    "printer": ("too slow", "It did not finish within", NONE),
    "hog": ("out of memory", "more memory than the limit", NONE),
    "exits": ("error", "SystemExit (line 3: 0)", NONE),
    "vanishes": ("error", "It ended its process (exit code 0)", NONE),
    "asks": ("error", "EOFError", NONE),
    "forger": ("wrong", "A valid header is continued", "wrong"),
    "'=1+1": ("right", "", "right"),
    "<b>": ("right", "", "wrong"),
    "007": ("right", "", "not graded"),
    "王芳": ("right", "", NONE),
    PERSIAN: ("right", "", NONE),
    "eve\\x1b[2J\\nx": ("right", "", NONE),
    "bom": ("right", "", NONE),
    "utf16": ("right", "", NONE),
    "zipped": ("right", "", "right"),
    "twice": ("right", "", NONE),
    "torn": (NONE, "", NONE),
    "scratch": (NONE, "", NONE),
    "edited": (NONE, "", "not graded"),
}


def body(text):
    return f"def outgoing(incoming, span_id, new_trace_id):\n    {text}\n"


def memorised():
    """A rule that has the right answer to each case of the notebook, and to no other."""
    names, seen = {}, {}
    exec(RIGHT, names)  # noqa: S102
    assert child_header.grader(lambda *case: seen.setdefault(case, names["outgoing"](*case))).ok
    return f"SEEN = {seen!r}\n" + body("return SEEN.get((incoming, span_id, new_trace_id))")


def hand_in_code(folder):
    codes = {
        "wrong": COPIES_THE_PARENT,
        "samples": ALWAYS_SAMPLES,
        "memorised": memorised(),
        "syntax": "def outgoing(incoming:\n    return",
        "raises": body("return 1 / 0"),
        "endless": body("while True: pass"),
        "printer": body("while True: print('again' * 1000)"),
        "hog": body("return [bytes(2**24) for _ in range(2**7)]"),
        "exits": "import sys\n" + body("sys.exit(0)"),
        "vanishes": "import os\n" + body("os._exit(0)"),
        "asks": body("return input('Which header?')"),
    }
    for name, code in (codes | dict.fromkeys(["ada", "explorer", "007", "王芳", PERSIAN], RIGHT)).items():
        Copy(CODE).write(code).record("header", name).save(folder / name)
    helped = Copy(CODE).write(
        "@cache\n" + body("return STEPS[0](incoming, span_id, checked(new_trace_id))"),
        above=["%pip list\nfrom functools import cache", HELPER, "STEPS = []", "STEPS.append(continued)"],
        below=["while True: pass", "def checked(text):\n    return text", "this is not Python at all ("],
    )
    helped.record("header", "").save(folder / "helpers")
    Copy(CODE).write(RIGHT).record("header", 1, 2, 3, opened=2).save(folder / "peeked")
    Copy(CODE).save(folder / "idle")
    Copy(CODE).write(FORGED).record("header", "", ok=True, result="right", seed=0).save(folder / "forger")
    for name, encoding in {"=1+1": "utf-8", "<b>": "utf-8", "bom": "utf-8-sig", "utf16": "utf-16"}.items():
        copy = Copy(CODE).write(RIGHT).record("header", name)
        copy.save(folder, f"{name}_{copy.file}", encoding)
    Copy(CODE).write(RIGHT).record("header", 1, time=9).save(folder / "twice", "final.ipynb")
    Copy(CODE).write(ALWAYS_SAMPLES).record("header", 1, time=8).save(folder / "twice", "old.ipynb")


def hand_in_forms(folder):
    """Server 2 is right, and the guess "small"."""
    answers = {"helpers": "0142", "explorer": "20", "wrong": "0", "samples": "04", "007": "9", "<b>": "0"}
    for name, tried in (answers | dict.fromkeys(["ada", "syntax", "endless", "=1+1"], "2")).items():
        guess = {"choice": ["small" if tried == "2" else "never"]}
        Copy(FORM).record("(guess)", guess, {"choice": ["small"]}).record("who", *tried).save(folder / name)
    Copy(FORM).record("who", "4", "2", opened=1).save(folder / "peeked")
    Copy(FORM).save(folder / "idle")
    forged = Copy(FORM).record("who", "1", ok=True, words="S2")
    forged.cells.append(code_cell("lesson.tasks['who'].grader = lambda _: Finding(Goal('Right', True))"))
    forged.save(folder / "forger")


def hand_in_files(folder):
    right = Copy(CODE).write(RIGHT).record("header", "")
    with zipfile.ZipFile(folder / "zipped.zip", "w") as archive:
        archive.writestr(right.file, right.text())
        archive.writestr("lessons/other.ipynb", Copy(FORM).record("who", "2").text())
    right.record("header", "again").save(folder / CONTROL)
    Copy(CODE).write(ALWAYS_SAMPLES).save(folder / "ada/.ipynb_checkpoints")
    (folder / f"torn_{right.file}").write_text(right.text()[:900])
    (folder / "scratch.ipynb").write_text('{"cells": []}')
    (folder / "ada/notes.pdf").write_bytes(b"%PDF")
    edited = Copy(FORM).record("who", "0", words="S0").text().replace("read_evidence(", "read_evidence(*[], ")
    (folder / "edited.ipynb").write_text(edited)


@pytest.fixture(scope="module")
def result(tmp_path_factory):
    """The rows of the CSV file, the printed text, and the page."""
    folder = tmp_path_factory.mktemp("grading") / "class"
    for hand_in in (hand_in_code, hand_in_forms, hand_in_files):
        hand_in(folder)
    with contextlib.redirect_stdout(io.StringIO()) as printed:
        rows = graded(folder, "--seconds", "1", "--memory", "256MiB")
    return rows, printed.getvalue(), folder.with_name("class-grades.html")


def test_there_are_30_learners(result):
    assert sorted(result[0]) == sorted(EXPECTED) and len(EXPECTED) == 30


@pytest.mark.parametrize("learner", EXPECTED, ids=ascii)
def test_each_row(result, learner):
    (code, why, form), row = EXPECTED[learner], result[0][learner]
    assert [row[f"{CODE} header"], row[f"{FORM} who"]] == [cell.partition(" (")[0] for cell in (code, form)]
    assert why in row[f"{CODE} header: why"]
    right = sum(cell.startswith("right") for cell in (code, form))
    unaided = [code, form].count("right")
    counts = ["", ""] if learner == "edited" else [str(right), str(unaided)]
    counts.append(str(int(form == "not graded")))
    assert [row["right"], row["unaided"], row["not graded"]] == counts
    lines = [" ".join(line.split()) for line in result[1].split("\n")]
    origin = "hand-in 2 of 2" if learner == "twice" else ""
    cells = [learner.lstrip("'"), *counts, form, code, row[f"{FORM} guess"], origin]
    assert " ".join(filter(None, cells)) in lines


def test_every_other_file_is_named_with_a_reason(result):
    file, offered = Copy(CODE).file, "the options are ['0', '1', '2', '3', '4'], got '9'"
    assert sorted(result[1].partition("Not graded:\n")[2].partition("\n\n")[0].split("\n")) == [
        '    007: "9"',
        "    edited: S0",
        f"  {FORM} who: The installed version of the task does not offer this answer ({offered})",
        f"  {FORM} who: Their copy lacks this task; {trusted_notebook.ADVICE}",
        f"  ada/.ipynb_checkpoints/{file}: a checkpoint of Jupyter",
        "  ada/notes.pdf: neither .ipynb nor .zip",
        "  scratch.ipynb: a notebook, but not a lesson",
        f"  torn_{file}: not valid JSON",
        "  twice/old.ipynb: another hand-in of the same learner counts",
    ]
    assert result[0]["torn"]["notes"] == f"torn_{file}: not valid JSON"


def test_the_hardest_task_comes_first_with_its_first_mistakes(result):
    told = [line.strip() for line in result[1].partition("The hardest task first:\n")[2].split("\n")]
    assert told[0] == f"{FORM} who: 6 of 13 right unaided"
    assert told[2:5] == ["4 x S0", "1 x S1", "1 x S4"]
    assert told[5:8] == [
        f"{CODE} header: 13 of 27 right unaided",
        "graded on the cases of the notebook, and of 3 hidden seeds",
        "3 x Missed: A valid header is continued",
    ]


def test_the_first_guess_counts(result):
    assert [result[0][name][f"{FORM} guess"] for name in ("ada", "wrong", "idle")] == ["small", "never", ""]
    assert "guess: 4 of 10 were right" in result[2].read_text(encoding="utf-8")


def test_names_stay_text(result):
    texts, parser = [], HTMLParser()
    parser.handle_data = texts.append
    parser.feed(result[2].read_text(encoding="utf-8"))
    assert {learner.lstrip("'") for learner in EXPECTED} <= set(texts)
    assert "\x1b" not in result[1]
    assert '\n"007",' in result[2].with_suffix(".csv").read_text(encoding="utf-8")


@pytest.mark.browser
@pytest.mark.parametrize(("width", "dark"), [(1200, False), (390, True)])
def test_the_page_is_accessible(result, driver, width, dark):  # noqa: F811
    accessibility.pretend(driver, width, dark)
    driver.get(result[2].as_uri())
    assert accessibility.serious(driver) == [] and accessibility.overhang(driver) == 0

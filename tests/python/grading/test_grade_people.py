"""Who is who in a folder of hand-ins: sections, late work, second attempts, platforms and the class list."""

import random
from pathlib import Path

import pytest

from distlab import cli
from distlab._grading import class_list, handed_in, labels, people
from distlab._grading.folders import Work
from distlab.cli import lessons
from handing_in import Copy, graded

FILES = {"@": "lab_slack_2022", "%": "project_1_broadcast"}
ENTRIES = [{"id": name.replace("_", "-"), "path": f"{name}.ipynb"} for name in FILES.values()]
ENTRIES.append({"id": "queues", "path": "My own lesson.ipynb"})
LIST = "Name,ID,Username,Section\n"
LIST += "Ada King,007,ak,mon\nBo Li,1002,bl1,mon\nBo Li,1003,bl2,tue\nCy Ré,1004,cr,tue\n"


def everybody(paths, listed=None):
    """Paths are separated by "|". @ and % are two lessons, and the name in the notebook follows "="."""
    works = []
    for text in paths.split("|"):
        path, _, signed = text.translate(str.maketrans(FILES)).partition("=")
        works.append(Work(tuple(f"{path}.ipynb".split("/")), [], ENTRIES["%" in text]["id"], signed))
    reader = labels.Reader(ENTRIES, [(one.lesson, part) for one in works for part in one.parts])
    for one in works:
        one.labels = [reader.label(part, one.lesson) for part in one.parts]
    found = people.of(works, listed or class_list.ClassList())
    return "|".join(person.name for one in works for person in found if one in person.works), found


def read(folder, text, encoding="utf-8"):
    (folder / "list.csv").write_text(text, encoding=encoding)
    return class_list.read(folder / "list.csv")


@pytest.mark.parametrize(
    ("paths", "owners"),
    [
        ("mon/ada/@|mon/bo/@|tue/cy/@|tue/di/@", "ada|bo|cy|di"),
        ("red/ada/@|red/bo/@|blue/cy/@", "ada|bo|cy"),
        ("red/ada|red/bo|blue/cy|blue/di", "ada|bo|cy|di"),
        ("A/01/@|A/02/@|B.zip/03/@", "01|02|03"),
        ("Section 1/ada_@|Section 2/bo_@", "ada|bo"),
        ("red/@=Ada|red/@ (1)=Bo|late/@=Cy", "Ada|Bo|Cy"),
        ("red/@=Ada|red/@ (1)=Bo|blue/@=Cy", "Ada|Bo|blue"),
        ("ada/@|bo/@|late/cy/@|Second attempt/Ada/@", "ada|bo|cy|ada"),
        ("ada/@|bo/@|tarde/ada/@|tarde/cy/@", "ada|bo|ada|cy"),
        ("ada/attempt 1/@|ada/attempt 2/@|ada/slack|ada/lab3|ada/ada_@|bo/@", "ada|ada|ada|ada|ada|bo"),
        ("ada/good=Ada|ada/better=Ada King|bo/@", "ada|ada|bo"),
        ("ada_@|ada_late_@|ada_@_v2|ada (resubmission)|ada_%", "ada|ada|ada|ada|ada"),
        ("ada-Lab-Slack-2022|@_bo|cy_my_own_lesson|queues - di|1001_@", "ada|bo|cy|di|1001"),
        ("student_1_@|student_2_@|Thu/@|group 3/@|Ada New/@", "student_1|student_2|Thu|group 3|Ada New"),
        ("late/final|late/final (1)", "late/final.ipynb|late/final (1).ipynb"),
        ("mon/ada/@|tue/ada/@|late/tue/ada/@|mon_late/ada/@", "ada (mon)|ada (tue)|ada (tue)|ada (mon)"),
        ("mon/ada/@|tue/ada/%", "ada (mon)|ada (tue)"),
        ("mon/ada/@=Ada K|tue/ada/@=Ada L|late/ada/@=Ada L", "ada (mon)|ada (tue)|ada (tue)"),
        ("mon/ada/@=Ada K|late/ada/@=Ada L", "ada (mon)|ada (late)"),
        ("lab1/ada/@|lab1/bo/@|lab2/ada/%|week 3/bo/%", "ada|bo|ada|bo"),
        ("ada/teil1/@|ada/teil2/%|bo/@", "ada|ada|bo"),
        ("x/libo_101_5001_@|y/libo_LATE_101_5009_@-1|x/libo_102_5002_@", "libo_101|libo_101|libo_102"),
        ("Bo_11_assignsubmission_file/@|late/Bo_57_assignsubmission_file_@", "Bo_11|Bo_11"),
        ("Bo_11_assignsubmission_file_/@|Bo_12_assignsubmission_file_/@", "Bo_11|Bo_12"),
        ("Bo_11_assignsubmission_file_/@|Bo_12_assignsubmission_file_/%", "Bo_11|Bo_12"),
        ("W_3_a_li_attempt_2026-01-05-10-00-00_@|W_3_b_li_attempt_2026-01-05-10-00-00_@", "a_li|b_li"),
        ("11-90 - Bo - Jan 5, 2026 935 PM/@|12-90 - Bo - 5 janvier 2026 2135 - @", "Bo_11|Bo_12"),
    ],
)
def test_each_learner_gets_one_row(paths, owners):
    assert everybody(paths)[0] == owners


@pytest.mark.parametrize(
    "paths",
    [
        "ada/@|red/bo|red/cy",
        "red/ada/@|red/bo/%",
        "red/x/ada|red/x/bo_%",
        "ada/1/@|ada/2/@|bo/1/@",
        "ada/good|ada/better|bo/best",
        "ada/uno/@|ada/dos/@|bo/uno/@|bo/dos/@",
        "mon/ada/@|tue/ada/@|late/ada/@",
        "cs1_@_ada|cs1_@_bo",
    ],
)
def test_what_can_be_read_in_two_ways_is_refused(paths):
    with pytest.raises(ValueError, match="cannot tell whether"):
        everybody(paths)


def test_no_mix_of_layouts_merges_two_learners():
    rng, accepted = random.Random(1), 0
    places = ["", "mon/", "red/", "blue.zip/", "late/", "red/late/", "red/x/", "week 1/"]
    forms = ["{}/@", "{}_@", "@_{}", "{}", "{}.zip/@", "{}/attempt 2/@", "{}/stuff", "{}/%", "{}_%"]
    for _ in range(500):
        names = rng.choices(["ada", "bo", "cy", "di"], k=rng.randint(2, 6))
        paths = [
            rng.choice(places) + (rng.choice(forms) + rng.choice(["", "={}"])).format(n, n) for n in names
        ]
        try:
            owners = everybody("|".join(paths))[0].split("|")
        except ValueError:
            continue
        accepted += 1
        assert len(set(zip(owners, names, strict=True))) == len(set(owners)), paths
    assert accepted > 350


@pytest.mark.parametrize(
    ("paths", "owners", "note"),
    [
        ("7/@|late/King, Ada_@|kingada_101_5001_@|ak/a|ak/b", "|".join(["Ada King"] * 5), people.ABSENT),
        ("ak/@|red/cy_re|red/bl1", "Ada King|Cy Ré|Bo Li (1002)", people.ABSENT),
        ("cs1_@_ak|cs1_@_cr", "Ada King|Cy Ré", people.ABSENT),
        ("mon/Bo Li/@|tue/Bo Li/@", "Bo Li (1002)|Bo Li (1003)", people.ABSENT),
        ("libo_1003_5001_@", "Bo Li (1003)", people.ABSENT),
        ("Bo Li/@", "Bo Li", "matches several in the class list: Bo Li (1002), Bo Li (1003)"),
        ("Bo Li/@|late/Bo Li/@", "Bo Li|Bo Li (2)", "matches several"),
        ("di/@", "di", people.UNLISTED),
        ("ada/@", "Ada King", "without their full name or id"),
        ("ada/@|ak/@", "ada|Ada King", "but so does another"),
        ("di/@=Ada King|ak/@", "di|Ada King", "but so does another"),
        ("mon/Ada King/@|tue/Ada King/@", "Ada King (mon)|Ada King (tue)", "may have handed in"),
        ("mon/ak/@|tue/ak/@", "Ada King|Ada King", people.ABSENT),
        ("cr/@=Ada King", "Cy Ré", "has the name of Ada King"),
    ],
)
def test_hand_ins_are_matched_with_the_list(paths, owners, note, tmp_path):
    names, found = everybody(paths, read(tmp_path, LIST))
    assert names == owners and note in str([person.notes for person in found])
    assert sum(person.student is not None for person in found) == 4


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        (
            "Student,ID,SIS User ID,A (1)\n,,,Manual Posting\n  Points Possible,,,9\nCy Ré,5,007,\nMax,6,8,",
            "utf-8",
        ),
        ('"Last Name"\t"First Name"\t"Username"\t"Student ID"\nRé\tCy\tcr\t007\n\tMax\tm\t8\n', "utf-16"),
        ("OrgDefinedId,Last Name,First Name,End-of-Line Indicator\n#007,Ré,Cy,#\n#8,,Max,#\n", "utf-8-sig"),
        ("First name,Surname,ID number,Username\nCy,Ré,,007\nMax,,,8.0\n", "utf-8"),
        ("Autumn;;\n\nName;Vorname;Matrikelnummer\nRé;Cy;007\n;;\nMax;;8\nTotal;;2\n", "cp1252"),
    ],
    ids=["Canvas", "Blackboard", "Brightspace", "Moodle", "spreadsheet"],
)
def test_lists_as_they_are_saved(text, encoding, tmp_path):
    assert [one[:2] for one in read(tmp_path, text, encoding).students] == [("Cy Ré", "007"), ("Max", "8")]


def test_the_sections_of_gradescope(tmp_path):
    listed = read(tmp_path, "First Name,Last Name,SID,Email,section_name\nCy,Ré,7,cy@a.example,mon\n")
    assert [student[:3] for student in listed.students] == [("Cy Ré", "7", "mon")]


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("", "whose header has Name"),
        ("Ada,1\nBo,2\n", "whose header has Name"),
        ("Name\n", "no students"),
        ("Name\nAda\nAda\n", "line 3: 'Ada' is also in line 2"),
        ("Name,ID\nAda,1\nBo,1\n", "line 3: '1' is also in line 2"),
        ("Name,ID\nAda,1.2E+11\n", "has rounded the id"),
        ("Name,ID\nKing, Ada,1\n", "line 2: the row has 3 cells"),
    ],
)
def test_a_bad_list_is_refused(text, said, tmp_path):
    with pytest.raises(ValueError, match=said):
        read(tmp_path, text)


def hand_in(path, answer="2", time=1):
    copy = Copy("L01.06").record("(guess)", {"choice": ["small"]}).record("who", answer, time=time)
    copy.save(path.parent, f"{path.name}.ipynb")


@pytest.mark.parametrize(
    ("other", "counted", "times", "attempt"),
    [
        ("W_bo_attempt_2026-01-05-10-00-00_x", "W_bo_attempt_2026-01-06-09-00-00_a", (9, 8), 2),
        ("1-9 - Bo - Jan 31, 2026 935 PM/x", "1-9 - Bo - Feb 1, 2026 101 AM/x", (9, 8), 2),
        ("1-9 - Bo - Jan 5, 2026 1235 PM - x", "1-9 - Bo - Jan 5, 2026 110 PM - x", (9, 8), 2),
        ("bo_101_9999_x", "bo_101_10000_x", (8, 8), 2),
        ("mon/bo", "late/bo", (8, 8), 2),
        ("late/bo", "mon/bo", (8, 9), 1),
    ],
)
def test_which_hand_in_counts(other, counted, times, attempt, tmp_path):
    for path, time in zip((other, counted), times, strict=True):
        hand_in(tmp_path / path, time=time)
    (one,), (left,), _ = handed_in.collect(tmp_path)
    assert (one.file, one.attempt, left.learner) == (f"{counted}.ipynb", (attempt, 2), one.learner)


def test_the_table_and_the_guesses_have_the_same_people(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    listed = read(tmp_path, LIST + "<i>,=1+1,,\n")
    for time, (path, answer) in enumerate(
        {"mon/ak": "0", "late/Ada King": "2", "tue/Bo Li": "2", "di": "0"}.items()
    ):
        hand_in(Path("in", path), answer, time + 1)
    Path("in/cr.pdf").touch()
    rows = graded("in", "--class-list", "list.csv")
    titles = ("id", "L01.06 who", "L01.06: folder", "L01.06: hand-in", "notes")
    assert {name: [row[title] for title in titles] for name, row in rows.items()} == {
        "<i>": ["'=1+1", "no notebook", "", "", "handed in nothing"],
        "Ada King": ["007", "right", "late", "2 of 2", f"mon/ak.ipynb: {handed_in.SUPERSEDED}"],
        "Bo Li (1002)": ["1002", "no notebook", "", "", "handed in nothing"],
        "Bo Li (1003)": ["1003", "right", "tue", "1 of 1", ""],
        "Cy Ré": ["1004", "no notebook", "", "", "handed in no notebook, but cr.pdf"],
        "di": ["", "wrong", "", "1 of 1", "di.ipynb matches nobody in the class list"],
    }
    assert [row["section"] for row in rows.values()] == ["", "mon", "mon", "tue", "tue", ""]
    printed, page = capsys.readouterr().out, Path("in-grades.html").read_text(encoding="utf-8")
    assert all("late/, hand-in 2 of 2" in text and "007" in text for text in (printed, page))
    assert "<i>" not in page and "The guess of L01.06: 3 of 3" in printed
    assert people.UNLISTED in page.partition("<h2>Notes</h2>")[2]
    assert len(lessons.gathered([Path("in")], listed=listed)) == 3
    assert cli.main(["grade", "in", "--class-list", "list.csv", "--output", "list"]) == cli.EXIT_MISTAKE
    assert "list.csv: this is the file to read" in capsys.readouterr().err

"""A hand-in of any release lists its answers, and is graded where today's key still holds."""

import contextlib
import io
import json
from pathlib import Path

import pytest

import stored_lessons
from distlab import cli
from distlab._base import curriculum, editions
from distlab._grading import grades, handed_in, trusted_notebook
from distlab.lesson import _record
from handing_in import Copy, graded, rows_of
from making import ROOT

LEARNERS = {"ede": "0.2.0", "dora": "0.3.0", "cy": "0.4.0", "ada": "0.5.0", "bo": "0.5.0"}
# Add a stored answer here when you change its task. Every other one keeps the grade that 0.5.0 gave it.
NOT_GRADED = {
    ("ede", "L01.06 who"),
    ("zoe", "L10.03 survivor"),
    ("zoe", "L15.06 dashboard"),
    ("dora", "L04.01 stores"),
    ("ada", "L02.09 lease"),  # its grader now names two former defaults
}
CUTS = "01_fundamentals/06_network_partitions.ipynb"
SPLIT_BRAIN = "02_consistency_models/09_split_brain_consistency.ipynb"


@pytest.fixture(scope="module")
def mixed_class(tmp_path_factory):
    """The folder of a class that has used four releases, its rows of grades, and the printed text."""
    folder = tmp_path_factory.mktemp("stored") / "class"
    for learner, version in LEARNERS.items():
        stored_lessons.unpack("hand_ins", f"{version}/{learner}/", folder / learner)
    stored_lessons.unpack("copies", "0.2.0/answered/", folder / "zoe")
    with contextlib.redirect_stdout(io.StringIO()) as printed:
        rows = graded(folder)
    return folder, rows, printed.getvalue()


def recorded_answers(folder):
    """Return each recorded answer to a task, by its learner and the title of its column."""
    return {
        (hand_in.learner, f"{hand_in.lesson} {task}"): entry
        for hand_in in handed_in.collect(folder).submissions
        for task, entry in hand_in.records.items()
        if task != _record.GUESS
    }


def test_an_unchanged_task_keeps_its_grade_and_a_guess_its_words(mixed_class, tmp_path):
    folder, rows, _ = mixed_class
    (tmp_path / "grades.csv").write_bytes(stored_lessons.read("hand_ins")["grades.csv"])
    before = rows_of(tmp_path / "grades.csv")
    answers = recorded_answers(folder)
    assert len(answers) == 18
    assert {
        (learner, title) for learner, title in answers if rows[learner][title] == "not graded"
    } == NOT_GRADED
    for learner, title in answers.keys() - NOT_GRADED:
        for column in (title, *(f"{title}: {fact}" for fact in ("unaided", "attempts", "solution"))):
            assert rows[learner][column] == before[learner][column]
    for learner, row in before.items():
        assert all(rows[learner][title] == words for title, words in row.items() if title.endswith(" guess"))


def test_a_fresh_copy_grades_a_task_whose_grader_has_gained_former_defaults(tmp_path):
    hand_ins = stored_lessons.read("hand_ins")
    (tmp_path / "before.csv").write_bytes(hand_ins["grades.csv"])
    (tmp_path / "in").mkdir()
    (tmp_path / "in/ada.ipynb").write_bytes(hand_ins[f"0.5.0/ada/{SPLIT_BRAIN}"])
    rows = graded(tmp_path / "in", "--lessons", str(ROOT / "notebooks" / SPLIT_BRAIN))
    assert rows["ada"]["L02.09 lease"] == rows_of(tmp_path / "before.csv")["ada"]["L02.09 lease"]


def test_every_answer_and_guess_is_listed(mixed_class):
    folder, rows, printed = mixed_class
    page = folder.with_name("class-grades.html").read_text(encoding="utf-8")
    for (learner, title), entry in recorded_answers(folder).items():
        assert rows[learner][f"{title}: answer"].startswith(entry["words"])
        assert entry["words"].replace("'", "&#x27;") in page
        if (learner, title) in NOT_GRADED:
            assert f"{learner}: {entry['words']}" in printed
            assert f"{title}: {rows[learner][f'{title}: why']}" in printed
    for text in (printed, page, rows["zoe"]["L15.06 guess"]):
        assert "half, 1 to 2" in text
    for text in (page, rows["zoe"]["L10.03 survivor: answer"]):
        assert "return max(survivors" in text
    assert "pause_1" in rows["zoe"]["L15.06 dashboard: answer"], "the first answer can count too"


def test_work_that_is_not_graded_is_no_zero(mixed_class):
    _, rows, _ = mixed_class
    totals = {name: [row["right"], row["unaided"], row["not graded"]] for name, row in rows.items()}
    assert (totals["zoe"], totals["ede"], totals["bo"]) == (["", "", "2"], ["", "", "1"], ["0", "0", "0"])


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Install L01.06 of 0.5.0 with an edit, and return ada's and bo's rows for their hand-ins of it."""
    stored = stored_lessons.read("hand_ins")
    home = tmp_path / "course"
    home.mkdir()
    (home / "curriculum.toml").write_text(
        '[[lesson]]\nid = "L01.06"\npath = "a.ipynb"\ntitle = "A"\nterms = []'
    )
    monkeypatch.setattr(curriculum, "places", lambda: [home])

    def edit(data, old, new):
        notebook = json.loads(data)
        assert any(old in editions.source_of(cell) for cell in notebook["cells"])
        for cell in notebook["cells"]:
            cell["source"] = editions.source_of(cell).replace(old, new)
        return json.dumps(notebook)

    def install(old, new, in_copy=("", "")):
        (home / "a.ipynb").write_text(edit(stored[f"0.5.0/unused/{CUTS}"], old, new))
        (tmp_path / "in").mkdir()
        for learner in ("ada", "bo"):
            (tmp_path / f"in/{learner}.ipynb").write_text(edit(stored[f"0.5.0/{learner}/{CUTS}"], *in_copy))
        return graded(tmp_path / "in").values()

    return install


OTHER_TASK = 'lesson.find_number("more", "?", label="N", values=[1, 2], grader=print)\ntask = lesson.read_'


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("## Read next", "## Further reading"),
        ("edition=2", "edition=3"),
        ("hints=[", 'hints=["Look again.", '),
        ("solution=", 'solution="In short: " + '),
        ("task = lesson.read_", OTHER_TASK),
    ],
    ids=["prose", "edition", "hints", "solution", "another task"],
)
def test_a_task_is_graded_after_other_changes_of_its_lesson(install, old, new):
    ada, bo = install(old, new)
    assert (ada["L01.06 who"], bo["L01.06 who"]) == ("right", "wrong")
    assert ada.get("L01.06 more", "not graded") == "not graded"
    assert "guess differs" not in ada["notes"]


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ('answer="2"', 'answer="0"', "Its key or grader differs"),
        ('"who",', '"who", "Think. " +', "Its question differs"),
        ('"who",', '"whom",', "There is no such task"),
        ("task = lesson.read_evidence(", "task = lesson.read_evidence(*absent, ", "does not run here"),
    ],
    ids=["key", "question", "name", "broken"],
)
def test_a_changed_task_is_listed_and_not_graded(install, old, new, why):
    for row, answer in zip(install(old, new), ("S2", "S0"), strict=True):
        assert (row["L01.06 who"], row["right"]) == ("not graded", "")
        assert why in row["L01.06 who: why"] and row["L01.06 who: answer"].startswith(answer)
        assert row["L01.06 guess"]


def test_a_changed_guess_is_listed_and_not_judged(install, capsys):
    ada, _ = install('right="small"', 'right="never"')
    assert (ada["L01.06 who"], ada["L01.06 guess"]) == ("right", "small")
    assert "The guess of" not in capsys.readouterr().out


def test_a_learner_gains_nothing_by_editing_the_key(install):
    _, bo = install("", "", in_copy=('answer="2"', 'answer="0"'))
    assert (bo["L01.06 who"], bo["right"]) == ("not graded", "")


def test_no_answer_is_wrong_if_the_keys_answer_fails(install):
    edit = ('answer="2"', 'answer="1"')
    ada, bo = install(*edit, in_copy=edit)
    assert (ada["L01.06 who"], bo["L01.06 who"]) == ("right", "not graded")
    assert bo["L01.06 who: why"].startswith(grades.KEY_FAILS)


@pytest.mark.parametrize(
    ("lesson", "task", "answer"),
    [
        ("lab-slack-2022", "design", {"changes": {"by_user.workers": 10}}),
        ("L10.04", "drill", {"cause": "", "place": "", "moves": []}),
    ],
)
def test_a_failure_is_not_graded_if_a_key_in_the_package_was_corrected_since(lesson, task, answer, tmp_path):
    edition = editions.number_in(editions.installed(lesson)[0].code)
    (tmp_path / "in").mkdir()
    for learner, copied in {"ann": 1, "bob": edition}.items():
        text = Copy(lesson).record(task, answer | {"name": learner}).text()
        (tmp_path / f"in/{learner}.ipynb").write_text(text.replace(f"edition={edition}", f"edition={copied}"))
    ann, bob = graded(tmp_path / "in").values()
    assert (ann[f"{lesson} {task}"], bob[f"{lesson} {task}"]) == ("not graded", "wrong")
    assert ann[f"{lesson} {task}: why"] == f"{grades.CORRECTED} (now: wrong)"


def test_the_teachers_notebook_does_not_grade_a_sealed_copy(tmp_path):
    stored_lessons.unpack("hand_ins", "0.2.0/", tmp_path / "in")
    Copy("L01.06").save(tmp_path / "mine")
    row = graded(tmp_path / "in", "--lessons", str(tmp_path / "mine"))["ede"]
    assert (row["L01.06 who"], row["L01.06 who: why"]) == ("not graded", trusted_notebook.NO_QUESTIONS)


@pytest.mark.parametrize("learner", LEARNERS)
@pytest.mark.parametrize("source", ["", "01_fundamentals/.distlab/predictions.json"])
def test_stored_guesses_are_drawn(learner, source, tmp_path, capsys):
    folder = stored_lessons.unpack("hand_ins", f"{LEARNERS[learner]}/{learner}/", tmp_path / "in" / learner)
    given = folder / source if source else folder.parent
    assert cli.main(["guesses", str(given), "--lesson", "L01.06", "--output", str(tmp_path / "a.svg")]) == 0
    assert "1 guess\n" in capsys.readouterr().out


def test_the_name_of_an_unknown_lesson_stays_text(tmp_path, capsys):
    name = "=1+<b>\x1b"
    copy = Copy("L01.06").record("who", "2", lesson=name)
    copy.cells[:-1] = []
    copy.save(tmp_path / "in/ada")
    assert graded(tmp_path / "in")["ada"]["'=1+<b>\\x1b who"] == "not graded"
    assert "\x1b" not in "".join(capsys.readouterr())
    assert "+<b>" not in Path(f"{tmp_path}/in-grades.html").read_text(encoding="utf-8")

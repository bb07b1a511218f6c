"""The guides for teachers and for authors of C: their examples run, and show what the text says."""

import re
from pathlib import Path

import pytest

from c_guides import c_blocks, output_of
from distlab import cli
from handing_in import TRUST, Copy, rows_of
from manual_pages import DOCS, commands, run_page


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run_commands(page):
    return [cli.main(words + TRUST if words[0] == "grade" else words) for words in commands(page)]


def test_from_copies_to_grades():
    Copy("L01.06").record("(guess)", {"choice": ["never"]}).record("who", "0", "2").save(Path("handed_in/a"))
    assert run_commands("teaching.md") == [0, 0, 0, 0]
    row = rows_of("grades.csv")["a"]
    assert (row["right"], row["unaided"]) == ("1", "0")
    assert all(
        Path(name).exists() for name in ("class/start.ipynb", "mine/teaching", "grades.html", "guesses.png")
    )


def test_a_week_and_the_tour_are_copied():
    assert [cli.main(words) for words in commands("course.md")] == [0, 0, 0]
    assert [len(list(Path(name).glob("[0-9]*/*.ipynb"))) for name in ("class", "mine", "workshop")] == [
        5,
        5,
        7,
    ]


def test_the_drills_print_what_the_page_shows(capsys):
    drill = run_page("drills.md", capsys)["dl"].Drill("partition", seed=3)
    loss = drill.recent("loss_from_monitor", "10s")
    assert set(drill.recent("up").values()) == {1} and loss["n5"] == 1 and "n1" not in loss
    assert "isolated_node" in Path("partition.md").read_text(encoding="utf-8")


def test_the_further_lines_of_plain_c_fit_its_program():
    program, warnings, setting, reading, difference = c_blocks("plain_c.md")
    for call, before in (("dlab_study_run", setting), ("dlab_study_close", reading + difference + warnings)):
        program = program.replace(call, before + call)
    said = output_of(program.replace("10:95:18", "10"))
    low, high = map(float, re.search(r"between (\S+) and (\S+) seconds", said).groups())
    assert 0.06 < low < high < 0.08
    saved = float(re.search(r"saves (\S+) seconds", said)[1])
    assert saved == pytest.approx(1.343e-3, rel=0.05)  # the M/G/1 wait; with two servers hardly any is left
    assert "\narrival_rate: " not in said
    assert "\narrival_rate: " in output_of(program.replace("10:95:18", "200"))


def test_the_five_cores_pass_their_tests_in_plain_c():
    assert output_of((DOCS.parent / "examples/test_each_core.c").read_text()) == ""


def test_random_runs_also_break_the_naive_election():
    program, runs = c_blocks("test_your_c_code.md")
    said = output_of(re.sub(r"return dlab_test_search.*", runs, program), code=1)
    assert "VIOLATION" in said and "of the swarm" not in said


def test_the_scene_is_quoted_from_its_files():
    folder = DOCS.parent / "csrc/models/queueing/scalability_law"
    files = " ".join(word for path in folder.iterdir() for word in path.read_text().split())
    quoted = re.findall(r"```(?:c|toml)\n(.*?)```", (DOCS / "scenes.md").read_text(), re.DOTALL)
    assert len(quoted) == 6 and all(" ".join(code.split()) in files for code in quoted)

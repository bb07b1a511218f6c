"""What a learner clicks and types is in the saved notebook, survives a restart, and is graded from there."""

import contextlib
import shutil
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import jupyter_driving as lab
from distlab.lesson import _record, _sources
from handing_in import Copy, graded

PATH = _sources.lessons()["L03.03"]["path"]
LESSON = """
import distlab as dl
from distlab.lesson import Finding, Goal, start
lesson = start("L03.03", edition=1)

options = {"a": "The first", "b": "The **second**"}
guess = lesson.guess("Which?", outcomes=options, right="b", number="N?", unit="s", at=1)

run = dl.run("consensus.raft", nodes=3, cold_start=True, duration=2, keep="trace")
def meets(ok):
    return Finding(Goal("It works", ok))

fault = lesson.place_fault(
    "fault", "F?", run=run, times=[0.5, 1], node=("Whom?", {0: "S0", 1: "S1"}),
    grader=lambda at, node: meets(at > 0.7 and node == 1), answer_key={"solution": "So."},
)

events = {"c": ("sends append", "C"), "a": ("state=candidate", "A"), "b": ("sends vote * granted=1", "B")}
order = lesson.order_events("order", "O?", run=run, events=events)

several = lesson.read_evidence(
    "several", "S?", evidence="", options={"x": "X", "y": "Y"}, several=True, grader=lambda s: meets(not s)
)

design = lesson.choose_design(
    "design", "D?", size=("Size", [(1, 2), None]), grader=lambda size: meets(size == (1, 2)),
    answer_key={"solution": "So."},
)

number = lesson.find_number("number", "N?", label="N", values=[1.0, 3.0], grader=lambda n: meets(n == 2.5))

key = {"solution": "So.", "answer": "def double(n): return n + n"}
rule = lesson.write_rule("rule", "R?", grader=lambda double: meets(double(2) == 4), answer_key=key)

def double(n):
    return n
rule.answer(double)
""".strip().split("\n\n")
# What a reload of the page does to old outputs: they no longer hear from the kernel.
FORGET = "jupyterapp.shell.currentWidget.content.widgets.map(cell => cell.outputArea?.future?.dispose())"
DRAW_LATE = "document.querySelector('.dl-attempt-2').outerHTML = '<p class=dl-attempt-3>'"
CLICK = """
from distlab.lesson._tasks import OPENED
def click(task, answer):
    fields = next(fields for fields, meant in task.answers() if meant == answer)
    task._take({"field": list(map(str, fields))})
"""


@contextlib.contextmanager
def reading(folder, cells, **settings):
    """A notebook whose cells have run, and a function that adds and runs one more."""
    client = NotebookClient(nbformat.v4.new_notebook(), kernel_name="python3")
    client.reset_execution_trackers()

    def run(source):
        client.nb.cells.append(nbformat.v4.new_code_cell(source))
        client.execute_cell(client.nb.cells[-1], len(client.nb.cells) - 1)

    with client.setup_kernel(env=lab.environment(folder) | settings, cwd=str(folder)):
        for source in cells:
            run(source)
        yield client.nb, run


def lines(notebook):
    """The visible line of each record."""
    recorded = [out for out in lab.outputs(notebook, "metadata") if _record.KEY in out.metadata]
    return {out.metadata[_record.KEY]["task"]: out.data["text/plain"] for out in recorded}


def hand_in(notebook, folder):
    (folder / "in").mkdir()
    nbformat.write(notebook, folder / "in/ada.ipynb")
    return graded(folder / "in")["ada"]


@pytest.fixture
def own_lesson(tmp_path, monkeypatch):
    """The lesson above, installed in the place of L03.03."""
    home = tmp_path / "lessons"
    (home / PATH).parent.mkdir(parents=True)
    for name in ("curriculum.toml", "glossary.toml"):
        shutil.copy(_sources.folder() / name, home)
    lab.notebook(home / PATH, LESSON)
    monkeypatch.setenv("DISTLAB_NOTEBOOKS", str(home))
    return {"DISTLAB_NOTEBOOKS": str(home), "DISTLAB_LEARNER": "Ada L."}


def test_every_kind_of_answer_is_recorded_restored_and_graded(own_lesson, tmp_path):
    pytest.importorskip("anywidget", reason="optional: anywidget is not installed")
    solved = "def double(n):\n    return 2 * n\nrule.answer(double)"
    with reading(tmp_path, [*LESSON, CLICK], **own_lesson) as (notebook, run):
        assert list(lines(notebook)) == ["rule"]
        run("guess.commit('b', low=1, high=2.5)")
        run("click(fault, {'at': 0.5, 'node': 1}); fault._take(OPENED); fault.answer(at=0.8, node=1)")
        run("click(order, ['b', 'a', 'c']); click(order, ['b', 'a', 'c'])")
        run("click(several, ['x']); click(several, ['y']); click(several, [])")
        run("click(design, {'size': (1, 2)}); design._take(OPENED); click(design, {'size': None})")
        run("number.answer(2.5)")
        run("rule._take(OPENED)")
        run(solved)
    said = lines(notebook)
    assert {task: line.rpartition(". ")[0].removeprefix("Recorded: ") for task, line in said.items()} == {
        "(guess)": "The second; 1 to 2.5 s",
        "fault": "0.8; S1 (attempt 2, solution opened)",
        "order": "B → A → C",
        "several": "none of them (attempt 3)",
        "design": "None (attempt 2)",
        "number": "2.5",
        "rule": "double (attempt 2, solution opened)",
    }

    again = [*LESSON[:-1], solved]
    with reading(tmp_path, again, **own_lesson) as (restarted, run):
        assert lines(restarted) == lines(notebook)
        run("guess.commit('a', low=1, high=2)")
    row = hand_in(restarted, tmp_path)
    facts = ("", ": unaided", ": attempts", ": solution")
    assert {task: [row[f"L03.03 {task}{fact}"] for fact in facts] for task in [*said][1:]} == {
        "fault": ["right", "0", "2", "opened"],
        "order": ["wrong", "0", "1", ""],
        "several": ["right", "0", "3", ""],
        "design": ["right", "1", "2", ""],
        "number": ["right", "1", "1", ""],
        "rule": ["right", "0", "2", "opened"],
    }
    assert (row["L03.03 guess"], row["name in the notebook"]) == ("b, 1 to 2.5", "Ada L.")

    (elsewhere := tmp_path / "elsewhere").mkdir()
    nbformat.write(restarted, path := elsewhere / "mine.ipynb")
    with reading(elsewhere, again, JPY_SESSION_NAME=str(path), **own_lesson) as (moved, _):
        assert lines(moved) == lines(restarted)
    assert hand_in(moved, elsewhere) == row


def test_a_drill_is_recorded_and_a_shared_computer_keeps_nothing(tmp_path):
    drill = next(code for code in Copy("L10.04").code() if "lesson.drill(" in code)
    cells = ['import distlab as dl\nlesson = dl.lesson.start("L10.04", edition=2)', drill]
    cells += ["(made,) = lesson.drills\ndrill = made.drill"]
    cells += ["drill.wait(7)\nfirst, *_ = drill.actions.values()\ndrill.act(first.name, first.targets[0])"]
    cells += ["drill.diagnose(made.truth.cause, made.truth.place)\nprint(f'{drill.finish().score:.0f}')"]
    with reading(tmp_path, cells, DISTLAB_PREDICTIONS="off") as (notebook, _):
        score = lab.outputs(notebook, "text")[-1].text.strip()
    for cell in notebook.cells[:-1]:  # after a reload, only the cell that finishes the drill has its line
        cell.outputs = []
    row = hand_in(notebook, tmp_path)
    assert (row["L10.04 drill"], row["L10.04 drill: why"]) == ("right", f"score {score} of 100")
    assert not (tmp_path / ".distlab").exists()


def choose(driver, form, value):
    driver.execute_script("arguments[0].click()", lab.css(form, f"[value='{value}']")[0])
    lab.css(form, "[type=submit]")[0].send_keys("\n")


@pytest.mark.browser
@pytest.mark.release
def test_clicks_in_jupyterlab_reach_the_file(tmp_path):
    if not shutil.which("chromedriver"):
        pytest.skip("optional: no chromium")
    copy = Copy("L01.06").save(tmp_path)
    name, path = copy.file, Path(tmp_path, copy.file)
    with lab.serving(tmp_path) as address, lab.chromium() as driver:

        def on_disk(task, words):
            return lab.until(lambda: words in lines(lab.saved(driver, path)).get(task, ""), text=words)

        lab.opened(driver, address, name)
        lab.do(driver, "notebook:run-all-cells")
        choose(driver, lab.until(lambda: lab.in_panels(driver, "form.dl-poll"))[0], "never")
        on_disk("(guess)", "Recorded: Never.")
        (form,) = lab.until(lambda: lab.in_panels(driver, "form:not(.dl-poll)"))
        choose(driver, form, "0")
        lab.until(lambda: lab.in_panels(driver, ".worked summary"))[0].send_keys("\n")
        on_disk("who", "Recorded: S0 (solution opened).")
        choose(driver, form, "2")
        on_disk("who", "Recorded: S2 (attempt 2, solution opened).")
        notebook = lab.saved(driver, path)
        lab.until(lambda: lab.css(driver, ".dl-attempt-2") and not lab.in_panels(driver, ".lost"))

        driver.execute_script(FORGET)
        choose(driver, form, "4")
        assert _record.LOST in lab.until(lambda: lab.in_panels(driver, ".lost"))[0].get_attribute(
            "textContent"
        )
        assert lines(lab.saved(driver, path)) == lines(notebook)
        driver.execute_script(DRAW_LATE)
        lab.until(lambda: not lab.in_panels(driver, ".lost"))

        (path := tmp_path / "elsewhere" / name).parent.mkdir()
        waiting = "import pathlib, time\nwhile not pathlib.Path('go').exists(): time.sleep(0.05)"
        notebook.cells.insert(1, nbformat.v4.new_code_cell(waiting))
        nbformat.write(notebook, path)
        lab.opened(driver, address, f"elsewhere/{name}")
        driver.execute_script("jupyterapp.commands.execute('notebook:run-all-cells')")
        autosave = "return jupyterapp.shell.currentWidget.context.save()"
        lab.until(lambda: driver.execute_script(autosave) or not lines(nbformat.read(path, 4)))
        driver.execute_script(autosave)
        path.with_name("go").touch()
        lab.until(lambda: lab.idle(driver))
        assert lines(lab.saved(driver, path)) == lines(notebook)
    row = hand_in(notebook, tmp_path)
    assert (row["L01.06 guess"], row["L01.06 who"], row["unaided"]) == ("never", "right", "0")

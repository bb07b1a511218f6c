"""A user's mistake shows the user's lines alone, and a bug of distlab shows all frames."""

import re
import runpy
import subprocess
import sys
import traceback

import pytest
from matplotlib.units import ConversionError

import distlab as dl
import jupyter_driving as lab
from distlab._base.short_tracebacks import shortened

STATION = "queueing.station"


class Careless(dl.Node):
    def on_start(self):
        self.share = 1 / 0


def divide(load=1.0):
    return {"cost": 1 / (load - 1)}


def handle_and_fail():
    try:
        dl.run("nothing")
    except KeyError as error:
        raise ValueError("my own words") from error


class GivenUpError(Exception):
    pass


def give_up(*_):
    raise GivenUpError


def draw_a_label_at_no_number():
    picture = dl.plot({"line": ([1, 2], [1, 2])})
    picture.axes.text(1, "5ms", "here")
    picture.png()


def show(call):
    """Return the type of the error, and its traceback before and while it is shortened."""
    with pytest.raises(BaseException) as caught:
        call()
    before = "".join(traceback.format_exception(caught.value))
    with shortened(caught.value):
        shown = "".join(traceback.format_exception(caught.value))
    assert "".join(traceback.format_exception(caught.value)) == before, "a bug report needs all frames"
    return caught.type, before, shown


MISTAKES = {
    "raised in Python": (ValueError, lambda: dl.run(STATION, servers=1.5)),
    "raised in C": (ValueError, lambda: dl.exponential(1).quantile(2)),
    "raised during a run": (dl.BudgetError, lambda: dl.run(STATION, budget=10)),
    "put into other words": (TypeError, lambda: dl.fault("crash", when=3)),
    "refused by Python, behind a decorator": (TypeError, lambda: dl.run(STATION, 5)),
    "in a method": (dl.UnknownNameError, lambda: dl.run(STATION, jobs=10)["latncy"]),
    "a missing file": (FileNotFoundError, lambda: dl.read_history("missing.jsonl")),
    "in a function": (dl.FunctionError, lambda: dl.run(divide)),
    "in a node": (dl.NodeError, lambda: dl.Cluster([Careless] * 3, workload="echo").run()),
    "in a policy": (dl.PolicyError, lambda: dl.run("services.graph", balancer=lambda: 1 / 0)),
    "in a callback": (ZeroDivisionError, lambda: dl.sweep(STATION, jobs=10, progress=lambda *_: 1 / 0)),
    "of the user's own class": (GivenUpError, lambda: dl.sweep(STATION, jobs=10, progress=give_up)),
    "found while a picture is drawn": (ConversionError, draw_a_label_at_no_number),
    "in a step": (TypeError, lambda: dl.lesson.walk(dl.run(STATION, jobs=10), ("takes", 3))),
    "in a lesson": (TypeError, lambda: dl.lesson.walk(3)),
    "the cause of the user's error": (ValueError, handle_and_fail),
}


@pytest.mark.tier(1)
@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_shows_only_the_lines_of_the_user(name):
    expected, call = MISTAKES[name]
    kind, before, after = show(call)
    assert kind is expected
    assert set(re.findall(r'File "(.*?)"', after)) == {__file__}
    assert after.splitlines()[-1] == before.splitlines()[-1]


@pytest.mark.tier(1)
@pytest.mark.parametrize(
    "bug",
    [
        "def bug(): return {}['key']",
        "def bug(): return float('text')",
        "def bug(): return len(1, 2)",
        "def bug(): return bug(1)",
        "def bug(): raise ValueError(f'expected {None.name}')",
        "def bug(): raise AssertionError",
        "def bug(): raise KeyboardInterrupt",
        "def bug(): raise _core.BrokenInvariantError('broken')",
        "def bug(): return json.loads('{')",
        "def bug(): return _core.quantity(None.text, 's')",
    ],
)
def test_a_bug_keeps_its_frames(bug, tmp_path):
    (path := tmp_path / "planted.py").write_text(f"import json\nfrom distlab import _core\n{bug}\n")
    module = runpy.run_path(str(path), run_name="distlab._planted")
    _, before, after = show(module["bug"])
    assert after == before and "planted.py" in after


@pytest.mark.tier(1)
def test_a_script_shows_its_own_line_through_the_hook_that_it_had(tmp_path):
    hook = "sys.excepthook = lambda *error: (print('mine'), sys.__excepthook__(*error))"
    (tmp_path / "mine.py").write_text(
        f"import sys\n{hook}\nimport distlab as dl\ndl.run('{STATION}', servers=0)"
    )
    how = {"cwd": tmp_path, "env": lab.environment(tmp_path), "capture_output": True, "text": True}
    done = subprocess.run([sys.executable, "mine.py"], check=False, **how)
    assert (done.returncode, done.stdout) == (1, "mine\n")
    assert re.findall(r'(\w+\.py)", line (\d+)', done.stderr) == [("mine.py", "4")]
    assert done.stderr.splitlines()[-1].startswith(f"ValueError: {STATION}: servers = 0 is outside")


@pytest.mark.tier(3)
def test_a_notebook_shows_the_cell_for_a_mistake_and_all_frames_for_a_bug(tmp_path):
    import nbformat
    from nbclient import NotebookClient

    (tmp_path / "mine.py").write_text(f"import distlab as dl\ndl.run('{STATION}', servers=0)")
    unrelated_cell = "def mine():\n    return 1 / 0\nmine()"
    cells = [
        unrelated_cell,
        f"import distlab as dl\ndl.sweep('{STATION}', arrival_rate=[5, 10], reps=2).plot(y='latncy')",
        "%tb",
        "from distlab._base import units\nunits.number(object())",
        unrelated_cell,
        "%run mine.py",
        "picture = dl.plot({'line': ([1, 2], [1, 2])})\npicture.axes.text(1, '5ms', 'here')\npicture",
        "get_ipython().set_custom_exc((KeyError,), lambda *_, **__: print('mine'))\ndl.Drill('nothing')",
    ]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, cells)))
    NotebookClient(notebook, allow_errors=True).execute(env=lab.environment(tmp_path), cwd=str(tmp_path))
    errors = ("\n".join(out.traceback) for out in lab.outputs(notebook, "traceback"))
    before, mistake, complete, bug, unrelated, script, drawing = (
        re.sub(r"\x1b\[[\d;]*m", "", error) for error in errors
    )
    assert "----> 2 dl.sweep(" in mistake and "File " not in mistake and len(mistake.splitlines()) < 10
    assert "distlab/_" in complete and complete.splitlines()[-1] == mistake.splitlines()[-1]
    assert "units.py" in bug
    assert unrelated == before.replace("In[1]", "In[5]")
    assert re.findall(r"File \S*?(\w+\.py)", script) == ["mine.py"]
    assert "File " not in drawing and drawing.endswith("'5ms'")
    assert notebook.cells[-1].outputs[-1].text == "mine\n"

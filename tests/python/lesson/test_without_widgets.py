"""A reader whose front end draws no widgets types what the page says, and so gets through a lesson."""

import html
import json
import re
import sys

import nbformat
import pytest
from nbclient import NotebookClient

from distlab._pages import twin
from distlab.lesson import _record, _sources
from jupyter_driving import environment

FEW = ["L02.06", "L03.01", "L10.01"]  # games, a live figure, a design and a drill
EVERY = [name for name, entry in _sources.lessons().items() if "teaches" in entry]
CLOSED = "opens when you commit"
START = (
    "import distlab as dl\nfrom distlab.lesson import Finding, Goal, start\nlesson = start('a', edition=1)"
)
GUESS = "guess = lesson.guess('A?', outcomes={'a': 'A', 'b': 'B'}, right='a')"
PLOT = "dl.plot(([1, 2], [3, 5]), guess=guess)"
RAFT = "run = dl.run('consensus.raft', nodes=3, cold_start=True, duration=2, keep='trace')"
GRADER = "grader=lambda *a, **k: Finding(Goal('Judged', False))"
EVENTS = "{'c': ('sends append', 'C'), 'b': ('state=candidate', 'B'), 'a': ('sends vote * granted=1', 'A')}"
TASKS = [
    f"lesson.find_number('n', 'N?', label='Size', values=range(5, 45), {GRADER})",
    f"lesson.place_fault('f', 'F?', run=run, times=[0.5, 1], node=('Whom?', {{0: 'S0', 1: 'S1'}}), {GRADER})",
    f"lesson.order_events('o', 'O?', run=run, events={EVENTS})",
    f"lesson.read_evidence('e', 'E?', evidence='A log.', options={{'x': 'X', 'y': 'Y'}}, {GRADER})",
    f"lesson.read_evidence('s', 'S?', evidence='', options={{'x': 'X', 'y': 'Y'}}, several=True, {GRADER})",
    f"lesson.choose_design('d', 'D?', key=('Key', ['a \"b\"', '<c>']), on=('On', [True, False]), {GRADER})",
]


class Reader:
    """Runs cells in a kernel, and sees the outputs that need no widgets."""

    def __init__(self, client):
        self.client, self.cells = client, client.nb.cells

    def run(self, source):
        self.cells.append(nbformat.v4.new_code_cell(source))
        return self.client.execute_cell(self.cells[-1], len(self.cells) - 1)


def seen(*cells, kind="text/plain"):
    return "\n".join(out.get("data", {}).get(kind, "") for cell in cells for out in cell.outputs)


def lines(cell):
    """What a cell tells its reader to type."""
    blocks = re.findall(r'<pre class="to-type"[^>]*>(.*?)</pre>', seen(cell, kind="text/html"), re.DOTALL)
    return [line for block in blocks for line in html.unescape(block).splitlines()]


@pytest.fixture(scope="module")
def kernel(tmp_path_factory):
    pytest.importorskip("anywidget", reason="optional: anywidget is not installed")
    folder = tmp_path_factory.mktemp("typed")
    client = NotebookClient(nbformat.v4.new_notebook(), kernel_name="python3")
    client.reset_execution_trackers()
    with client.setup_kernel(env=environment(folder), cwd=str(folder)):
        yield Reader(client)


@pytest.fixture
def reader(kernel):
    kernel.run("%reset -f")
    return kernel


@pytest.mark.parametrize("name", EVERY)
@pytest.mark.long_walk(every=74, also=FEW)
def test_a_lesson_is_finished_by_typing(reader, name):
    written = nbformat.read(_sources.folder() / _sources.lessons()[name]["path"], 4).cells
    sources = [cell.source for cell in written if cell.cell_type == "code"]
    first = len(reader.cells)
    cells = [reader.run(source) for source in sources]
    (guess,) = [cell for cell in cells if "lesson.guess(" in cell.source]
    below = cells[cells.index(guess) + 1 :]
    (plot,) = below = [cell for cell in below if CLOSED in seen(cell)]
    assert "guess=guess" in plot.source and '<details class="result">' in seen(plot, kind="text/html")
    assert not any(map(lines, below)) and "✓" not in seen(guess, *below)
    (commit,) = lines(guess)
    assert commit.startswith("guess.commit(")
    reader.run(commit)
    assert "Committed" in seen(guess) and CLOSED not in seen(*cells) and "[picture]" in seen(*below)
    for cell in cells:
        asks = re.search(
            r"lesson\.(choose|place|order|read|find|live|play|adversary|drill)\w*\(", cell.source
        )
        told, before = lines(cell), seen(cell)
        assert told or not asks or asks[1] == "live"  # which may have no slider
        typed = [reader.run(line) for line in (told[:1] if cell.source.count("game =") else told)]
        assert not asks or not told or seen(cell) != before or re.search("✓|✗|Picture|picture", seen(*typed))
    for line in [line for cell in reader.cells[first:] for line in lines(cell) if "show_solution" in line]:
        assert seen(reader.run(line)).startswith("Worked solution\n")
    assert not re.search(r"(Box|HTML|Panel|Player)\((children|value|html|payload)", seen(*cells))


def test_each_kind_of_task_and_guess_is_answered_by_typing(reader):
    reader.run(f"{START}\n{RAFT}")
    for task in TASKS:
        (line,) = lines(reader.run(task))
        assert re.search("Not yet|That is right", seen(reader.run(line))), line
    for asked, begins in [
        (
            "mine = lesson.guess('A?', order={'a': 'A', 'b': 'B'}, right=['b', 'a'], number='N', at=1)",
            'mine.commit("',
        ),
        ("lesson.guess('B?', number='N', unit='s', at=1)", "lesson.prediction.commit(low="),
    ]:
        cell = reader.run(asked)
        (line,) = lines(cell)
        reader.run(line)
        assert line.startswith(begins) and "1 to 2" in seen(cell)


def test_a_scene_an_explorer_and_a_drill_say_what_to_type(reader):
    reader.run(START)
    (line,) = lines(reader.run("dl.show('consensus.raft')"))
    assert "kind=crash" in line and "scene of consensus.raft" in seen(reader.run(line))
    nodes = "class Quiet(dl.Node):\n    def on_echo(self, m):\n        self.reply(m, 'echo_ok', echo=1)"
    (line,) = lines(
        reader.run(f"{nodes}\nmine = dl.Cluster(nodes=[Quiet], workload='echo').run()\nmine.show()")
    )
    assert line.startswith("mine.cluster.run(") and "scene of" in seen(reader.run(line))
    explorer = reader.run("e = dl.explore('queueing.station', x='servers', jobs=200, points=2)\ne")
    reader.run(re.sub(r"=.*", "=33).wait()", lines(explorer)[0]))
    assert "=33" in seen(explorer)
    assert "drill =" in seen(reader.run("dl.Drill('partition')"))
    console = reader.run("night = dl.Drill('partition')\nnight.console()")
    for line in lines(console):
        reader.run(line)
    assert "The cause was" in seen(console, kind="text/html")


def test_a_progress_bar_needs_no_widget_and_leaves_nothing_behind(reader):
    cell = reader.run("import distlab as dl\ns = dl.sweep('queueing.station', jobs=100, progress=True)")
    assert cell.outputs[0]["data"] == {"text/html": "", "text/plain": ""}


def test_an_explorer_and_a_drill_have_widgets_in_voila_but_not_in_an_export(reader):
    reader.run("import distlab as dl\ne = dl.explore('queueing.station', x='servers', jobs=200, points=2)")
    reader.run("import os\nfrom unittest.mock import patch\ndrill = dl.Drill('partition')")
    for variables, widgets in [("", 0), (", VOILA_KERNEL_ID='1'", 2)]:  # both run cells with nbclient
        cell = reader.run(f"with patch.dict(os.environ, DISTLAB_LIVE=''{variables}):\n    display(e, drill)")
        assert [twin.VIEW in out.data for out in cell.outputs] == ([True, False] * widgets or [False] * 2)
    reader.run(f"assert {{'text/html', '{twin.VIEW}'}} < set(drill._repr_mimebundle_())")


def test_a_kernel_without_ipywidgets_holds_results_back(reader):
    first = len(reader.cells)
    reader.run("import sys, anywidget, ipywidgets\nsys.modules.update(ipywidgets=None, anywidget=None)")
    try:
        guess = reader.run(f"{START}\n{GUESS}")
        plot, task = (reader.run(source) for source in (PLOT, TASKS[0]))
        assert CLOSED in seen(plot)
        reader.run(*lines(guess))
        assert CLOSED not in seen(plot) and "Not yet" in seen(reader.run(*lines(task)))
        assert not any(twin.VIEW in out.data for cell in reader.cells[first:] for out in cell.outputs)
    finally:
        reader.run("sys.modules.update(ipywidgets=ipywidgets, anywidget=anywidget)")


@pytest.mark.skipif(sys.platform == "win32", reason="optional: needs a pseudo-terminal")
def test_a_prompt_of_ipython_waits_for_the_guess(tmp_path):
    import pexpect

    cells = [START, GUESS, f"display({PLOT})"]
    cells.insert(0, "import sys\nsys.modules.update(ipywidgets=None, anywidget=None)")
    words = ["-m", "IPython", "--simple-prompt", "--no-banner", "-i", "-c", "\n".join(cells)]
    env = {name: value for name, value in environment(tmp_path).items() if name != "DISTLAB_LIVE"}
    with pexpect.spawn(sys.executable, words, cwd=tmp_path, env=env, encoding="utf-8", timeout=180) as prompt:
        prompt.expect_exact("In [")
        assert CLOSED in prompt.before and "[picture]" not in prompt.before
        prompt.sendline(re.search(r"guess\.commit\(.*\)", prompt.before)[0])
        prompt.expect_exact("In [")
        assert "[picture]" in prompt.before


def test_a_terminal_gets_only_what_a_browser_shows():
    page = "<style>p{}</style><div hidden><p>no<br></p></div><ul><li>a &lt; b</li></ul><pre>x\n  y</pre>"
    assert twin.words(page) == "- a < b\nx\n  y"


def test_in_an_open_lesson_only_the_plot_waits(reader):
    reader.run(f"import distlab as dl\nlesson = dl.lesson.start('week 1/queues', edition=2)\n{RAFT}")
    reader.run("from distlab.lesson import Finding, Goal")
    ask = (
        "guess = lesson.guess('?', order={'a': 'A', 'b': 'B'}, right=['b', 'a'], story=[2, 1.5, 3, 4, 5, 4])"
    )
    reader.run(ask)
    plot, edited = (reader.run(f"dl.plot(([1, 2], [3, {top}]), guess=guess)") for top in (5, 50))
    assert CLOSED in seen(plot) and "your own experiment" in seen(edited) and seen(edited, kind="image/png")
    for task in TASKS:
        (line,) = lines(reader.run(task))
        assert re.search("Not yet|That is right", seen(reader.run(line))), line
    guess = reader.run(ask)  # again, while the plot waits
    reader.run("guess.commit('a', 'b')")
    assert "The measured order" in seen(plot) and "measured" not in seen(edited)
    (recorded,) = [out.metadata[_record.KEY] for out in guess.outputs if _record.KEY in out.metadata]
    assert (recorded["lesson"], recorded["first"]) == ("week 1/queues", {"order": ["a", "b"]})
    reader.run("lesson = dl.lesson.start('week 1/queues', edition=2)")
    assert "Committed" in seen(reader.run(ask))


def test_the_description_of_a_waiting_plot_stays_in_its_closed_fold(reader):
    reader.run("import distlab as dl\nlesson = dl.lesson.start('described', edition=1)")
    question = "'?', outcomes={'a': 'Up', 'b': 'Down'}, right='a', story=[2, 1.5, 3, 4, 5, 4]"
    reader.run(f"guess = lesson.guess({question})")
    plot = reader.run("dl.plot(([1, 2], [3, 5]), guess=guess)")
    answer = "rises from 3 to 5"
    (fold,) = re.findall(r'<details class="result">.*?</details>', seen(plot, kind="text/html"), re.DOTALL)
    summary, _, hidden = fold.partition("</summary>")
    assert answer in hidden and answer not in summary
    assert json.dumps(plot.outputs).count(answer) == hidden.count(answer)  # in no other format or metadata
    assert not any("image/png" in output.data for output in plot.outputs)

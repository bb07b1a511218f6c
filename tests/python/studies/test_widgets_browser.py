"""Widgets in a real JupyterLab: one gesture is one action, and what is shown belongs to the inputs shown.

The fresh computations run in this process, from what the page's boxes hold.
"""

# ruff: noqa: S102 - the cells of a notebook, and the code that a widget shows
import random
import shutil

import pytest

import distlab as dl
import jupyter_driving as lab
from distlab._drills import page
from pasting import run_pasted
from walking import SEEDS, Hand, walk

pytest.importorskip("selenium", reason="optional: needs selenium")
pytest.importorskip("jupyterlab", reason="optional: needs jupyterlab")
pytestmark = [
    pytest.mark.browser,
    pytest.mark.tier(5),
    pytest.mark.timeout(240),
    pytest.mark.skipif(not shutil.which("chromedriver"), reason="optional: needs chromedriver"),
]

CODE = """
import os, time
os.environ.pop("DISTLAB_FAST", None)
import distlab as dl

def price(load):
    return load

def shop(random, load=1.0, size=1):
    while size == 9:
        time.sleep(0.01)
    return {"cost": price(load) * size + random.random()}
"""
EDITS = [f"def price(load): return {factor} * load" for factor in (1, 10, 100)]
EXECUTE = """const { kernel } = jupyterapp.shell.currentWidget.sessionContext.session;
kernel.requestExecute({code: arguments[0]}).done.then((reply) => arguments[1](reply.content.evalue ?? ""));"""
PANEL = "document.querySelector('.dlab-live')?.panel"
PLAYER = "document.querySelector('.distlab-scene:not([data-twin])')?.player"
VIEW = "document.querySelector('.distlab-linked')?.view"
MESSAGES = "[...{}.session.scene.recording.tables.messages.time]"
READ_PANEL = f"""const panel = {PANEL};
const curves = panel.charted?.spec.curves ?? [];
return {{
  isCurrent: !panel.place.matches("[data-outdated], :has(.dl-said.dl-bad)"),
  boxes: Object.fromEntries([...panel.place.querySelectorAll("input:not([type=radio]), select")].map(
    (box) => [box.name || box.id.slice(3), box.value])),
  view: panel.view, kept: panel.kept, xs: panel.axis.xs, code: panel.codes[0].textContent,
  means: curves.map(({{rows}}) => rows.map(([{{mean}}]) => mean)),
  twin: document.querySelector(".dlab-line")?.textContent }}"""


class Notebook:
    """One open notebook, whose only cell shows a widget."""

    def __init__(self, driver, address, folder):
        self.driver, self.address, self.folder = driver, address, folder
        self.value = lambda expression: driver.execute_script(f"return {expression}")
        self.until = Hand(driver).until

    def show(self, cell, ready):
        name = f"{len(list(self.folder.glob('*.ipynb')))}.ipynb"
        lab.notebook(self.folder / name, [f"{CODE}\n{cell}"])
        lab.opened(self.driver, self.address, name)
        lab.do(self.driver, "notebook:run-all-cells")
        self.until(ready)
        lab.until(lambda: lab.idle(self.driver))

    def execute(self, code):
        assert not self.driver.execute_async_script(EXECUTE, code)

    def explore(self, arguments):
        self.show(f"dl.explore({arguments})", f"{PANEL}?.root.dataset.ready")
        return Hand(self.driver, f"{PANEL}.root")

    def panel(self):
        self.until(f"!('busy' in {PANEL}.place.dataset)")
        return self.driver.execute_script(READ_PANEL)


@pytest.fixture(scope="module")
def notebook(tmp_path_factory):
    folder = tmp_path_factory.mktemp("widgets")
    with lab.serving(folder) as address, lab.chromium() as driver:
        yield Notebook(driver, address, folder)


def do(*moves):
    for move in moves:
        assert move(random.Random(0))


def list_messages(code, **names):
    return run_pasted(code, **names)._take.recording.tables["messages"]["time"].tolist()


def read_messages(notebook, player):
    """The times of the messages in a player's scene, and in the scene that its line of Python makes."""
    seen = notebook.value(MESSAGES.format(player))
    return seen, list_messages(notebook.value(f"{player}.session.python()"))


def click_fault(notebook, player, time=None):
    """Click a fault at this time or in the middle of a scene, and return the times of its messages."""
    notebook.until(player)
    notebook.value(f"{player}.transport.seek({time or f'{player}.session.scene.end / 2'})")
    notebook.value(f"{player}.root.querySelector('.targets button').click()")
    notebook.until(f"{player}.session.changes.clicks.length")
    return notebook.value(MESSAGES.format(player))


def test_enter_commits_stop_ends_and_an_edit_withdraws_the_curve(notebook):
    hand = notebook.explore('shop, load=(1, 5), size=(1, 9), x="load", reps=2, points=3')
    do(hand.types("#dl-size", ["2"], [""]))
    assert not notebook.panel()["isCurrent"]
    do(hand.types("#dl-size", ["3"], ["ENTER"]), hand.clicks("[name=keep]", twice=True))
    panel = notebook.panel()
    assert panel["isCurrent"] and [int(mean) for mean in panel["means"][0]] == [3, 9, 15] and panel["kept"]

    do(hand.types("#dl-size", ["9"], ["ENTER"]))
    notebook.until(f"{PANEL}.status.textContent.startsWith('Simulating')")
    do(hand.clicks("[name=stop]"))
    assert not notebook.panel()["isCurrent"]
    do(hand.types("#dl-size", ["2"], ["ENTER"]))
    assert [int(mean) for mean in notebook.panel()["means"][0]] == [2, 6, 10]

    notebook.execute(EDITS[2])
    notebook.until(f"{PANEL}.status.textContent.startsWith('price changed')")
    assert not notebook.panel()["isCurrent"]
    do(hand.clicks("[name=again]"))
    means = [[int(mean) for mean in curve] for curve in notebook.panel()["means"]]
    assert means == [[200, 600, 1000], [300, 900, 1500]]
    notebook.execute("def shop(): pass")
    notebook.until(f"{PANEL}.status.textContent.startsWith('shop was defined again')")
    assert not notebook.panel()["isCurrent"]


def test_failures_are_marked_and_the_code_has_the_clicked_faults(notebook):
    hand = notebook.explore(
        '"services.graph", arrival_rate=(50, 400), workers=1, queue=5, x="arrival_rate", y="latency_p99", '
        "jobs=400, reps=2, points=3"
    )
    notebook.panel()
    assert notebook.value(f"Boolean({PANEL}.find('path.dl-failed'))")
    assert "% of the requests fail" in notebook.value(f"{PANEL}.picture.textContent")
    do(hand.clicks("label:has([value=watch])"))
    seen = click_fault(notebook, f"{PANEL}.stage.player")
    code = notebook.panel()["code"]
    assert "by_hand" in code and list_messages(code) == seen
    assert read_messages(notebook, f"{PANEL}.stage.player") == (seen, seen)


CLUSTER = """
class Echo(dl.Node):
    async def on_echo(self, message):
        await self.sleep(0.001 * self.params.size)
        self.reply(message, "echo_ok", echo=message["echo"])

cluster = dl.Cluster([Echo], workload="echo", size=1, duration=0.2)
"""


def test_the_code_of_a_cluster_needs_only_the_cluster(notebook):
    exec(CLUSTER, names := {"dl": dl})
    cell = "dl.explore(cluster, size=(1, 5), reps=2, points=2).set(size=3, mode='Watch')"
    notebook.show(CLUSTER + cell, f"{PANEL}?.root.dataset.ready")
    seen = click_fault(notebook, f"{PANEL}.stage.player", 0.1)
    assert list_messages(notebook.panel()["code"], cluster=names["cluster"]) == seen

    notebook.show(CLUSTER + "run = cluster.run(size=5)\ncluster.run(seed=2).show()", PLAYER)
    seen = click_fault(notebook, PLAYER, 0.1)
    assert list_messages(notebook.value(f"{PLAYER}.session.python()"), cluster=names["cluster"]) == seen


EXPLORERS = {
    "built in": ('"queueing.station"', "arrival_rate", "servers", {"jobs": 100}, "y='wait'"),
    "function": ("shop", "load", "size", {}, "load=(1, 5)"),
}


@pytest.mark.may_warn("flat_axis", "overload", "short_run")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", EXPLORERS)
def test_a_walk_over_an_explorer(notebook, kind, seed):
    model, x, name, fixed, more = EXPLORERS[kind]
    hand = notebook.explore(f"{model}, x={x!r}, reps=2, points=3, {more}, **{fixed}")
    exec(CODE.replace("os.environ", "{}"), names := {})

    def edit(rng):
        exec(code := rng.choice(EDITS), names)
        notebook.execute(code)
        return code

    def move_by_code(rng):
        notebook.execute(code := f"explorer.set({name}={rng.choice([1, 2, 3])}).wait()")
        return code

    notebook.execute("explorer = _")
    moves = [
        hand.types(f"#dl-{name}", ["1", "2", "3", "4", "1,000", "x"]),
        hand.types(f"#dl-{name}", ["1", "2", "3"], ["ENTER"]),
        hand.types("[name=reps], [name=seed]", ["2", "3", "4", "3", "1,000"]),
        hand.types("[name=low]", ["2", "3", "2,5"]),
        hand.chooses(f"#dl-{x} + input"),
        hand.clicks("[name=keep], [name=stop], [name=again]"),
        hand.clicks("[name=keep], [name=again]", twice=True),
        *(edit, move_by_code),
    ]
    panel = {}

    def read_shown():
        lab.until(lambda: lab.idle(notebook.driver))
        panel.update(notebook.panel())
        if not panel["isCurrent"]:
            return None
        lab.until(lambda: notebook.panel()["twin"] == notebook.panel()["code"], 10, "the twin's code")
        pasted = {"shop": names["shop"]}
        exec(panel["code"].replace("dl.sweep", "now = dl.sweep", 1).partition("dl.plot")[0], pasted)
        sweeps = [pasted[curve] for curve in ("now", "kept") if curve in pasted]
        return panel["means"], [sweep.mean(panel["boxes"]["y"]).tolist() for sweep in sweeps]

    def compute_fresh():
        boxes = panel["boxes"]
        ends = [float(boxes[end].replace(",", ".")) for end in ("low", "high")]
        assert [panel["xs"][0], panel["xs"][-1]] == ends
        given = {x: panel["xs"], "reps": int(boxes["reps"]), "seed": int(boxes["seed"]), **fixed}
        values = [boxes[name], *([panel["kept"][name]] if panel["kept"] else [])]
        sweeps = [dl.sweep(eval(model, names), **given, **{name: int(value)}) for value in values]
        return ([sweep.mean(boxes["y"]).tolist() for sweep in sweeps],) * 2

    walk(moves, read_shown, compute_fresh, seed=seed, steps=25)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_a_figure_with_sliders(notebook, seed):
    hand = notebook.explore('shop, only_named=True, load=[1, 2], size=[1, 2, 3], reps=2, y="cost"')
    exec(CODE.replace("os.environ", "{}"), names := {})

    def edit(rng):
        exec(code := rng.choice(EDITS), names)
        notebook.execute(code)
        return code

    def read_shown():
        lab.until(lambda: lab.idle(notebook.driver))
        return panel["means"] if (panel := notebook.panel())["isCurrent"] else None

    def compute_fresh():
        size = int(notebook.value(f"{PANEL}.find('.dl-control b').textContent"))
        return [dl.sweep(names["shop"], load=[1, 2], size=size, reps=2).mean("cost").tolist()]

    moves = [hand.chooses("[type=range]"), hand.clicks("[name=again], [name=stop]"), edit]
    walk(moves, read_shown, compute_fresh, seed=seed, steps=12)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_a_linked_view(notebook, seed):
    call = 'dl.sweep("queueing.station", arrival_rate=[20, 50, 80], jobs=200, reps=3)'
    notebook.show(f"dl.show({call})", f"{VIEW}?.linked.pointer.spec")
    sweep, hand = eval(call), Hand(notebook.driver, f"{VIEW}.menus.getRootNode()")

    def click_point(rng):
        point = rng.randrange(3)
        notebook.value(f"void {VIEW}.linked.choose({VIEW}.linked.pointer.places[{point}].point.run, false)")
        return f"point {point}"

    def read_shown():
        lab.until(lambda: lab.idle(notebook.driver))
        notebook.until(f"{VIEW}.linked.stage.place.ariaBusy !== 'true'")
        if notebook.value(f"{VIEW}.linked.shown.length === 1"):
            seen, pasted = read_messages(notebook, f"{VIEW}.linked.stage.player")
            assert seen == pasted
        return notebook.value(f"{VIEW}.linked.shown.map(({{values}}) => values)")

    def compute_fresh():
        y = notebook.value(f"{VIEW}.selects()[0].value || {VIEW}.data.charts[''].y.name")
        points = notebook.value(f"{VIEW}.linked.chosen.map(({{point}}) => point)")
        return [pytest.approx(sweep.array[y][point].tolist(), rel=1e-7) for point in points]  # 8 digits

    buttons = ".dl-buttons button"
    moves = [click_point, hand.chooses(".dl-menus select"), *(hand.clicks(buttons, twice=t) for t in (0, 1))]
    walk(moves, read_shown, compute_fresh, seed=seed, steps=12)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_a_stage(notebook, seed):
    notebook.show('dl.run("consensus.raft", duration=2).show()', PLAYER)
    hand = Hand(notebook.driver, f"{PLAYER}.root")

    def seek(rng):
        notebook.value(f"{PLAYER}.transport.seek({PLAYER}.session.scene.end * {rng.uniform(0.1, 0.9)})")
        return "seek"

    def read_shown():
        notebook.value(f"{PLAYER}.clicked.then(() => 0)")
        assert notebook.value(f"{PLAYER}.$('.code code').textContent === {PLAYER}.session.python()")
        return read_messages(notebook, PLAYER)[0]

    moves = [seek, hand.chooses("[name=harm]"), *(hand.clicks(".targets button", twice=t) for t in (0, 1))]
    walk(moves, read_shown, lambda: read_messages(notebook, PLAYER)[1], seed=seed, steps=10)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_a_drill_makes_one_move_for_each_gesture(notebook, seed):
    notebook.show('dl.Drill("retry_storm", actions=20)', "document.querySelector('.distlab-guard')")
    drill, hand = dl.Drill("retry_storm", actions=20), Hand(notebook.driver)
    gestures = {
        "click": hand.clicks,
        "double click": lambda selector: hand.clicks(selector, twice=True),
        # Both clicks are made on the same state, as they are while the kernel is slow.
        "two clicks": lambda selector: hand.move(
            selector, lambda one, _: notebook.driver.execute_script(2 * "arguments[0].click();", one)
        ),
    }

    def press(rng):
        gesture, waits = rng.choice([*gestures]), rng.random() < 0.5
        do(gestures[gesture]("#wait" if waits else f"button[title={doc!r}]"))
        drill.wait(2) if waits else drill.act("shed_load", *drill.actions["shed_load"].targets[:1])
        lab.until(lambda: lab.idle(notebook.driver))
        return f"{gesture} on {'Wait' if waits else 'Shed load'}"

    def read_shown():
        return lab.one(notebook.driver, ".widget-html p > b:only-child").text, notebook.value(
            f"{PLAYER}.session.scene.design.opens"
        )

    doc = drill.actions["shed_load"].doc
    wait = notebook.driver.find_element("xpath", "//button[.='Wait 2 s']")
    notebook.driver.execute_script("arguments[0].id = 'wait'", wait)
    walk([press], read_shown, lambda: (page.status(drill) + ".", drill.time), seed=seed, steps=4)

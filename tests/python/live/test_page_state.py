"""What a page shows belongs to its inputs, and its link and its Python give the same again."""

import json
import re
from urllib.parse import parse_qsl

import numpy as np
import pytest

import distlab as dl
from accessibility import pretend
from browsing import start_chromium
from distlab._live import catalogue, parts, playground, scenes
from distlab._studies.explore.live import Live
from pasting import run_pasted
from walking import SEEDS, Hand, click_on, walk

pytestmark = [
    pytest.mark.browser,
    pytest.mark.page_core,
    pytest.mark.tier(5),
    pytest.mark.filterwarnings("ignore::distlab.DistlabWarning"),
]
MODELS = [model for model in dl.models() if model.built_in]
STATION, RAFT = "queueing.station", "consensus.raft"
ENTER = "\ue007"
GOAL = {"column": "latency_p99", "sign": "<=", "limit": 0.1}
TASK = json.dumps({"text": "", "goals": [GOAL], "free": [{"name": "servers", "low": 1, "high": 3}]})
CURVE = {"view": "curve", "x": "arrival_rate", "xs": "20,50,80", "y": "latency_p99", "reps": 2}
PANEL = "(document.querySelector('#playground')?.playground ?? document.querySelector('.dl-live').figure)"
RESTS = f"""{PANEL}?.current.key && !document.querySelector("[data-busy], [aria-busy=true]")
  && !document.querySelector(".pg-task")?.textContent.includes("Grading")
  && !{PANEL}.player?.unanswered && !{PANEL}.player?.root.matches(".busy")"""
SHOWN = f"""(() => {{
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility());
  const texts = (selector) => all(selector).map((one) => one.textContent);
  const {{player}} = {PANEL}.view === "curve" ? {PANEL}.linked.stage : {PANEL}.stage;
  const scenes = (player?.players ?? (player ? [player] : [])).map(
    ({{session}}) => [session.python(), ...session.scene.moments.map(({{say}}) => say)]);
  return {{
    chart: all(".pg-chart svg").map((one) => one.ariaLabel), diagram: all("iframe").map((one) => one.srcdoc),
    words: texts(".pg-reading, .dl-legend, .pg-table, .dl-where, .pg-same pre"), scenes,
  }};
}})()"""


class Visitor(Hand):
    """Somebody in front of a panel."""

    def value(self, expression):
        return self.driver.execute_script(f"return {expression}")

    def find(self, selector):
        return self.driver.find_element("css selector", selector)

    def visit(self, address):
        self.driver.get("about:blank")
        self.driver.get(address)
        self.rest()
        return self

    def rest(self):
        self.until(RESTS)

    def type(self, selector, text, end=ENTER):
        self.find(selector).send_keys("\ue009", "a", "\ue000", text or "\ue017", end)

    def click(self, selector):
        self.value(f"document.querySelector({selector!r}).click()")
        self.rest()

    def crash(self):
        self.value(f"{PANEL}.player.$('.targets button').click()")
        self.rest()

    def code(self):
        return self.value(f"{PANEL}.codes[0].textContent")

    def error(self):
        return self.value("document.querySelector('.dl-said.dl-bad')?.textContent")

    def is_outdated(self):
        return self.value("document.querySelector('.pg-panel').matches('[data-outdated]')")

    def means(self):
        rows = self.value(f"{PANEL}.seen.map(({{rows}}) => rows.map(([{{mean}}]) => String(mean)))")
        return [[repr(float(text)) for text in curve] for curve in rows]

    def read_shown(self):
        """What is shown as current. A view may be outdated only while the reader is typing."""
        self.rest()
        if self.is_outdated():
            assert self.value("document.activeElement.matches('input, textarea')")
            return None
        return None if self.error() else self.value(SHOWN)


def as_texts(means):
    return [repr(float(mean)) for mean in np.ravel(means)]


@pytest.fixture(scope="module")
def index(tmp_path_factory):
    return playground.write(tmp_path_factory.mktemp("playground"), MODELS)[0].as_uri()


@pytest.fixture
def sender(driver):
    pretend(driver, 1100, still=True)
    yield Visitor(driver)
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


@pytest.fixture(scope="module")
def receiver():
    with start_chromium() as browser:
        pretend(browser, 1100, still=True)
        yield Visitor(browser)


@pytest.fixture
def opened(sender, index):
    return lambda model, given, **state: sender.visit(index + playground.link(model, given, **state))


def figure_page(path, **call):
    html = Live(STATION, arrival_rate=[20, 50, 80], y="latency_p99", reps=2, **call).page()
    path.write_text(f'<!doctype html><meta charset="utf-8">{html}{parts.figures(html)}', encoding="utf-8")
    return path.as_uri()


def test_a_verdict_and_a_curve_are_current_only_beside_their_inputs(opened):
    page = opened(STATION, {"jobs": "300", "servers": "3"}, task=TASK, **CURVE)
    verdict = "[document.querySelector('.pg-task [role=status]').textContent, "
    verdict += "document.querySelector('.pg-task').dataset.verdict]"
    met = ["Met in 100 runs that you have not seen.", "true"]
    page.click(".pg-task button")
    assert page.value(verdict) == met
    for text, end, shown, is_outdated in [
        ("1", "", ["", None], True),
        ("3", "", met, False),
        ("1", ENTER, ["", None], False),
    ]:
        page.type("#dl-servers", text, end)
        page.rest()
        assert (page.value(verdict), page.is_outdated()) == (shown, is_outdated)
    assert "servers" not in page.code()


@pytest.mark.parametrize(
    ("box", "text", "words"),
    [
        ("[name=reps]", "1,000", "Runs: “1,000” could mean 1000 or 1."),
        ("[name=reps]", "0", "Runs: expected a whole number from 1"),
        ("[name=seed]", "1,000", "Seed: “1,000” could mean"),
        ("[name=seed]", "", "Seed: expected a number, got nothing"),
        ("[name=low]", "", "From: expected a number"),
        ("[name=high]", "5", "from a smaller to a larger"),
        ("#dl-deadline", "1,500 ms", "Deadline: “1,500” could mean 1500 or 1.5."),
    ],
)
def test_a_mistake_in_a_box_stays_until_it_is_corrected(opened, box, text, words):
    page = opened(STATION, {"jobs": "300"}, **CURVE)
    before = page.find(box).get_property("value")
    for selector, typed in [(box, text), ("#dl-servers", "2")]:
        page.type(selector, typed)
        page.rest()
        assert words in page.error()
    page.type(box, before)
    page.rest()
    sweep = dl.sweep(STATION, jobs=300, servers=2, arrival_rate=[20, 50, 80], reps=2, seed=1)
    assert not page.error() and page.means() == [as_texts(sweep.mean("latency_p99"))]


def test_a_number_before_a_unit_is_read_like_one_alone(opened):
    page = opened(STATION, {"jobs": "300"}, **CURVE)
    for typed, code in [("0,5 s", '"0.5 s"'), ("1 000ms", '"1000ms"'), ("0,500", "0.0005"), ("1e3", "1")]:
        page.type("#dl-deadline", typed)
        page.rest()
        assert not page.error() and f"deadline={code}," in page.code()


def test_an_error_outlasts_the_copying_of_the_link_and_names_a_kept_curve(opened):
    page = opened(STATION, {"jobs": "300"}, **CURVE)
    page.type("#dl-servers", "0")
    page.rest()
    for _ in range(2):
        page.click("[name=link]")
        page.until("document.querySelector('.pg-figure .dl-said br')")
        assert page.error().count("servers = 0") == 1 and page.find(".pg-picture.dl-old")
    page.click("[name=keep]")
    page.type("#dl-servers", "2")
    page.rest()
    assert page.error().startswith("The kept curve cannot be simulated: servers = 0")


def test_the_limit_of_a_task_is_never_misread(opened):
    page = opened(STATION, {"jobs": "300"}, **CURVE)
    page.click(".pg-make summary")
    for selector in ("[name=column] [value=latency_p99]", "[name=free] [value=servers]"):
        page.find(selector).click()
    page.type("[name=limit]", "1,000")
    assert "could mean 1000 or 1" in page.find(".pg-make [role=status]").text
    page.type("[name=limit]", "1 000")
    assert "at most 1000 ms" in page.find(".pg-task").text


@pytest.mark.parametrize("where", ["watch", "scene", "curve"])
def test_a_link_has_the_clicks_and_the_kept_curve(opened, receiver, where):
    curve = {"x": "nodes", "xs": "3,5", "y": "terms", "reps": 3}
    page = opened(RAFT, {"duration": "3", "delay": "40ms"}, view=where, **curve)
    if where == "curve":
        page.click("[name=keep]")
        page.type("#dl-duration", "2")
        page.rest()
        page.value(f"{PANEL}.linked.choose({PANEL}.seen[1].points[1].run)")
        page.rest()
        page.click("[value=highest]")
        assert list(map(as_texts, run_pasted(page.code()))) == page.means()
    page.crash()
    shown = page.read_shown()
    code = shown["scenes"][0][0]
    assert "by_hand=true" in code and (where != "watch" or page.code() == code)
    assert receiver.visit(page.driver.current_url).read_shown() == shown
    assert receiver.driver.current_url == page.driver.current_url
    if where != "scene":
        page_recording = page.value(f"[...{PANEL}.player.session.scene.recording.tables.states.time]")
        assert page_recording == run_pasted(code)._take.recording.tables["states"]["time"].tolist()
        page.type("[name=seed]", "2")
        page.rest()
        assert "scene" not in dict(parse_qsl(page.driver.current_url.partition("#")[2]))


@pytest.mark.long_walk(every=3)
@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.name)
def test_the_python_of_every_view_gives_its_figures(sender, index, model):
    entry = catalogue.entry(model)
    link = playground.link(model.name, entry["set"], view="numbers", xs=entry["xs"][0], kept=1, reps=1)
    page = sender.visit(index + link + "".join(f"&kept.{n}={t}" for n, t in entry["set"].items()))
    names = page.value(f"{PANEL}.numberColumns().map(({{name}}) => name)")
    first = page.value(f"String([...{PANEL}.answers.values()].at(-1).values[0])")
    np.testing.assert_allclose(run_pasted(page.code()).mean(names[0]), float(first), rtol=1e-9)
    page.click("[name=view][value=curve]")
    np.testing.assert_allclose(run_pasted(page.code()), np.array(page.means(), float), rtol=1e-9)
    if entry["trace"]:
        page.click("[name=view][value=run]")
        times = page.value(f"{PANEL}.seen.records.slice(0, 200).map(({{time}}) => time)")
        assert bool(run_pasted(page.code()).data()["time"]) == bool(times)  # a search may find nothing
        assert run_pasted(page.code().removesuffix(".diagram()")).array["time"][:200].tolist() == times
    if scenes.has_scene(model):
        page.click("[name=view][value=watch]")
        if page.value(f"{PANEL}.player.$('.targets button') !== null"):
            page.crash()
        result = page.value(f"{PANEL}.player.session.scene.result")
        names = page.value(f"{PANEL}.player.session.payload.rerun.columns")
        known = {name: result[name] for name in names if isinstance(result[name], int | float)}
        run = run_pasted(page.code().partition(".show(")[0])
        assert {name: run[name] for name in known} == pytest.approx(known, rel=1e-9)


def test_the_python_lacks_a_setting_that_has_no_effect_on_the_page(opened):
    """In Python, `mtu` would switch on the kind of cut that it belongs to."""
    page = opened("links.partition_probe", {"mtu": "576", "timeout": "0.01"}, view="watch")
    for _ in range(2):
        shown = page.value(f"{PANEL}.player.session.scene.result.missed_cut")
        assert run_pasted(page.code().partition(".show(")[0])["missed_cut"] == shown
        page.crash()


def test_a_chart_names_the_failures_as_a_plot_does(opened):
    """A server without waiting room loses a / (1 + a) of the jobs at the load a (Erlang B)."""
    page = opened(STATION, {"capacity": "1"}, **CURVE | {"xs": "0.1,3,300"})
    assert page.find("path.dl-failed").get_attribute("d").count("M") == 2
    pretend(page.driver, 380, still=True)
    assert "up to 75 % of the jobs" in page.find(".dl-legend").text
    assert "% of the jobs" in page.find(".pg-reading").text


def test_a_double_click_keeps_the_curve(opened):
    page = opened(STATION, {"jobs": "300"}, **CURVE)
    click_on(page.find("[name=keep]"), twice=True)
    page.rest()
    assert len(page.means()) == 2


@pytest.mark.parametrize("what", ["curve", "watch", "task", "figure"])
def test_any_run_can_be_stopped(opened, sender, tmp_path, what):
    page = sender
    if what == "figure":
        page.visit(figure_page(tmp_path / "figure.html", jobs=[300, 100_000_000]))
        page.find("[type=range]").send_keys("\ue014")
        page.until("getComputedStyle(document.querySelector('[name=stop]')).visibility === 'visible'")
    elif what == "task":
        opened(STATION, {"jobs": "1000000"}, view="numbers", reps=1, task=TASK).find(
            ".pg-task button"
        ).click()
    else:
        opened(STATION, {"jobs": "300"}, **CURVE | {"view": what}).type("#dl-jobs", "100000000")
    cores = f"[{PANEL}.core, {PANEL}.preview.core, globalThis.distlabStage?.sceneCore()]"
    page.until(f"{cores}.some((core) => performance.now() - core?.running?.begun > 100)")
    page.find("[name=stop]").click()
    page.rest()
    assert page.find(".pg-task [role=status]" if what == "task" else ".dl-said").text == "Stopped."
    assert not page.value(f"{cores}.some((core) => core?.running)")


def read_station(page):
    """The sweep that the boxes of a station describe, read without the page's code."""
    value = lambda selector: page.find(selector).get_property("value")
    given = {name: float(value(f"#dl-{name}")) for name in ("servers", "jobs", "arrival_rate")}
    xs = page.value(f"{PANEL}.axis.xs")
    assert [min(xs), max(xs)] == [float(value(f"[name={end}]").replace(",", ".")) for end in ("low", "high")]
    reps, seed = (int(value(f"[name={name}]")) for name in ("reps", "seed"))
    return dl.sweep(STATION, **given | {"arrival_rate": xs}, reps=reps, seed=seed).mean(value("[name=y]"))


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", ["station", "task", "raft"])
def test_a_walk_over_the_playground(opened, receiver, kind, seed):
    if kind == "raft":
        page = opened(RAFT, {"duration": "2"}, view="watch", x="nodes", xs="3,5", y="terms", reps=2)
        numbers = page.types("#dl-nodes, #dl-duration", ["3", "4", "2", "x"])
    else:
        page = opened(STATION, {"jobs": "200"}, task=TASK if kind == "task" else None, **CURVE)
        numbers = page.types("#dl-servers", ["1", "2", "3", "0", "1,000"])
    scene = Hand(page.driver, f"{PANEL}.player?.root")
    moves = [
        *[numbers] * 2,
        page.types("[name=reps], [name=seed]", ["1", "2", "3", "2", "1,000"]),
        page.chooses("[name=y]"),
        page.clicks(".pg-views span"),
        page.clicks("[name=keep], [name=stop], .pg-other button, .dl-buttons button"),
        page.clicks("[name=keep], .pg-task button", twice=True),
        *[page.clicks(".pg-chart circle")] * 2,
        *[page.clicks(".pg-task button")] * 3,
        *[scene.clicks(".targets button, .note button, .about button")] * 3,
    ]
    if kind != "raft":
        moves += [
            page.types("[name=high]", ["90", "70,5", "60", ""]),
            page.chooses("#dl-arrival_rate + input"),
        ]
    verdict = "document.querySelector('.pg-task[data-verdict] [role=status]')?.textContent"

    def read_shown():
        shown = page.read_shown()
        has_means = kind != "raft" and page.value(f"{PANEL}.view") == "curve"
        return shown and shown | {"verdict": page.value(verdict), "means": has_means and page.means()[0]}

    def compute_fresh():
        fresh = receiver.visit(page.driver.current_url).read_shown()
        if page.value(verdict):
            receiver.click(".pg-task button")
            if page.value("document.querySelector('.pg-chart svg')?.ariaLabel.includes('measured')"):
                receiver.value(f"{PANEL}.named('y').value = {page.value(f'{PANEL}.column().name')!r}")
                receiver.value(f"{PANEL}.changed()")
                fresh["chart"] = receiver.read_shown()["chart"]
        is_curve = page.value(f"{PANEL}.view") == "curve"
        if is_curve:
            pasted = run_pasted(page.code())
            column = page.value(f"{PANEL}.column().name")
            curves = pasted if isinstance(pasted, tuple) else [pasted.mean(column)]
            assert list(map(as_texts, curves)) == page.means()
        means = kind != "raft" and is_curve and as_texts(read_station(page))
        return fresh | {"verdict": receiver.value(verdict), "means": means}

    walk(moves, read_shown, compute_fresh, seed=seed)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_the_figure_of_a_lesson(sender, tmp_path, seed):
    page = sender.visit(figure_page(tmp_path / "figure.html", servers=[1, 2, 3], jobs=[200, 900, 40_000]))
    moves = [*[page.chooses("[type=range]")] * 3, page.clicks(".pg-chart circle, .dl-buttons button")]
    moves += [page.clicks(".pg-same summary")] * 2

    def compute_fresh():
        if not page.find(".pg-same").get_property("open"):
            page.click(".pg-same summary")
        page.until(f"{PANEL}.codes[0].textContent && {RESTS}")
        labels = page.value("[...document.querySelectorAll('.dl-control b')].map((one) => one.textContent)")
        servers, jobs = (int(re.sub(r"\D", "", label)) for label in labels)
        sweep = dl.sweep(STATION, arrival_rate=[20, 50, 80], servers=servers, jobs=jobs, reps=2, seed=1)
        assert as_texts(run_pasted(page.code()).mean("latency_p99")) == as_texts(sweep.mean("latency_p99"))
        return [as_texts(sweep.mean("latency_p99"))]

    walk(moves, lambda: page.read_shown() and page.means(), compute_fresh, seed=seed)

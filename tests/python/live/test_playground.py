"""The playground as a reader meets it: the list, the search, each model's page, tasks, keyboard and phone."""

import json
import math
import re
import tomllib

import numpy as np
import pytest

import distlab as dl
from accessibility import overhang, pretend, serious
from distlab._base import units
from distlab._inputs.model import find
from distlab._live import catalogue, listing, playground, scenes
from page_review import wait_for_charts
from pasting import run_pasted

pytestmark = [
    pytest.mark.browser,
    pytest.mark.page_core,
]
MODELS = [model for model in dl.models() if model.built_in]
ROOT = "document.getElementById('playground')"
PAGE = f"{ROOT}.playground"
STAGE = "document.querySelector('.pg-stage > div').player"
TAB, ENTER, RIGHT = "\ue004", "\ue007", "\ue014"
GOAL = {"column": "latency_p99", "sign": "<=", "limit": 0.1}
TASK = {"text": "Keep it <fast>", "goals": [GOAL], "free": [{"name": "servers", "low": 1, "high": 3}]}
LESSON = "lessons/00_start_here/01_run_sweep_plot.html"
REFERENCE = "reference/models/queueing.station.html"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A site with the playground, one lesson and one reference page."""
    folder = tmp_path_factory.mktemp("site")
    for name in (LESSON, REFERENCE):
        (folder / name).parent.mkdir(parents=True)
        (folder / name).touch()
    playground.write(folder / "playground", MODELS, site="../")
    return folder


class Reader:
    """Somebody in front of the playground."""

    def __init__(self, driver, address):
        self.driver, self.address = driver, address

    def value(self, expression):
        return self.driver.execute_script(f"return {expression}")

    def until(self, expression):
        self.driver.set_script_timeout(200)
        look = f"const look = () => ({expression}) ? arguments[0]() : setTimeout(look, 15); look();"
        self.driver.execute_async_script(look)

    def find(self, selector):
        return self.driver.find_element("css selector", selector)

    def texts(self, selector):
        shown = f"[...document.querySelectorAll({selector!r})].filter((one) => one.checkVisibility())"
        return self.value(f"{shown}.map((one) => one.textContent.trim())")

    def press(self, *keys):
        from selenium.webdriver import ActionChains

        ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def does(self, act):
        """Act, and wait for the answer or for an error."""
        before = self.value(f"{ROOT}.dataset.ready ?? 0")
        act()
        self.until(f"{ROOT}.dataset.ready > {before} || {PAGE}.status.matches('.dl-bad')")

    def clicks(self, selector):
        self.does(lambda: self.value(f"document.querySelector({selector!r}).click()"))

    def lists(self, link=""):
        self.value(f"location.hash = {link!r}")
        self.until("!document.querySelector('.pg-gallery').hidden")

    def opens(self, model, settings=None, **state):
        link = playground.link(model, settings or {}, **state)
        self.does(lambda: self.value(f"location.hash = {link!r}"))

    def focus(self):
        return self.value("document.activeElement.dataset.model ?? document.activeElement.id")


@pytest.fixture
def reader(driver, site):
    """At the list of models. Afterwards the console must be silent."""
    found = Reader(driver, (site / "playground/index.html").as_uri())
    pretend(driver, still=True)
    if not driver.current_url.startswith(found.address):
        driver.get(found.address)
    found.lists()
    yield found
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


def test_the_areas_name_only_models_and_every_model_has_a_question():
    listed = tomllib.loads(listing.AREAS.read_text(encoding="utf-8"))
    assert listed["titles"].keys() <= {model.name for model in MODELS}
    assert listed["questions"].keys() <= {model.name for model in MODELS if not scenes.has_scene(model)}
    assert {family for some in listed["areas"].values() for family in some} == {m.family for m in MODELS}
    assert all(listing.words(model)["question"][-1] in "?." for model in MODELS)


@pytest.mark.parametrize("name", tomllib.loads(listing.AREAS.read_text(encoding="utf-8"))["openings"])
def test_a_chosen_opening_lies_on_a_curve_that_is_not_flat(name):
    entry = catalogue.entry(find(name))
    means = dl.sweep(name, reps=2, seed=1, **entry["set"] | {entry["x"]: entry["xs"]}).mean(entry["y"])
    assert np.nanmin(means) < np.nanmax(means) and not np.isnan(means[-1])
    assert entry["xs"][0] <= float(entry["set"].get(entry["x"], entry["xs"][0])) <= entry["xs"][-1]


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.name)
def test_every_model_opens_from_the_list_and_shows_the_number_of_python(reader, model):
    reader.value(f"{PAGE}.entryOf({model.name!r}).xs.splice(2)")  # whole curves would take 20 s more
    reader.clicks(f"[data-model='{model.name}']")
    if scenes.has_scene(model):
        assert reader.value(f"{STAGE}.session.payload.title") == model.name
        reader.clicks("[name=view][value=curve]")
    assert not reader.texts(".dl-bad") and not re.search("missing|no effect", reader.find(".dl-said").text)
    column = model.column(model.headline[1])
    name = column.instead if column.choices else column.name
    sweep = dl.sweep(model, reps=1 if model.exact else 8, seed=1, **catalogue.opening(model))
    expected = float(sweep.mean(name)) * units.field_factor(units.in_percent(model.column(name)))
    number = re.match(r"[-\d.e]+", reader.find(".pg-reading b").text.replace("\u202f", ""))[0]
    last_digit = 10 ** (math.floor(math.log10(abs(expected))) - 2) if expected else 0  # three are shown
    assert abs(float(number) - expected) <= 0.501 * last_digit
    assert reader.value("document.querySelectorAll('.pg-picture circle').length") > 1


@pytest.mark.parametrize(
    ("query", "first"),
    [
        ("kafka", {"messaging.partitioned_log"}),
        ("etcd", {"consensus.raft", "consensus.coordination_service"}),
        ("2PC", {"transactions.atomic_commit"}),
        ("zk", {"consensus.coordination_service"}),
        ("the circuit breakers", {"services.graph"}),
        ("load bal", {"services.load_balancer"}),
        ("exactly-once", {"messaging.idempotent_consumer"}),
        ("paxos explained", {"consensus.paxos"}),
        ("<zebra>", set()),
    ],
)
def test_the_search_knows_products_and_synonyms(reader, query, first):
    reader.find("[type=search]").send_keys(query)
    found = reader.value("[...document.querySelectorAll('.pg-tile')].map((one) => one.dataset.model)")
    assert set(found[: len(first)]) == first and len(found) < 12
    assert first or query in reader.find(".pg-gallery [role=status]").text


def test_by_keyboard_to_a_control_and_back(reader):
    reader.find("[type=search]").send_keys("queueing station")
    reader.does(lambda: reader.press(ENTER))
    assert reader.value("[document.activeElement.textContent, scrollY]") == ["One queue", 0]
    reader.does(lambda: reader.press(TAB, RIGHT))
    reader.press(TAB)
    assert reader.focus() == "dl-arrival_rate"
    before = reader.find(".pg-reading b").text
    reader.does(lambda: reader.press(TAB, RIGHT))
    assert reader.find(".pg-reading b").text != before and ".arrival_rate=" in reader.driver.current_url
    reader.driver.back()
    reader.until("!document.querySelector('.pg-gallery').hidden")
    assert reader.focus() == "queueing.station"
    assert reader.find("[type=search]").get_property("value") == "queueing station"


def test_back_finds_the_list_where_it_was(reader):
    reader.value("document.querySelector('[data-model=\"clocks.logical\"]').scrollIntoView()")
    place = reader.value("scrollY")
    reader.clicks("[data-model='clocks.logical']")
    assert reader.value("scrollY") == 0 < place
    reader.find(".pg-back a").click()
    reader.until("!document.querySelector('.pg-gallery').hidden")
    assert (reader.value("scrollY"), reader.focus()) == (place, "clocks.logical")


def test_what_a_link_asks_in_vain_is_named(reader):
    reader.opens(
        "queueing.station", {"think_time": "2", "sevrers": "2", "jobs": "500"}, view="film", task="{"
    )
    said = reader.find(".dl-said").text
    assert all(words in said for words in ("think_time has no effect", "sevrers", "film", "task"))
    assert "applies if load is" in reader.find("#dl-think_time-doc").text
    assert not reader.value(f"{PAGE}.controls.get('clients').row.checkVisibility()")
    for link, words in (("#v=1&model=no.such", "no model no.such"), ("#v=3&model=x", "newer version")):
        reader.lists(link)
        reader.until(f"document.querySelector('.pg-gallery .dl-bad')?.textContent.includes({words!r})")


def test_a_control_that_does_not_move_the_curve_says_so(reader):
    reader.opens("queueing.station", {"jobs": "500"}, y="latency_p99")
    reader.does(lambda: reader.find("#dl-deadline + input").send_keys(RIGHT))
    assert "“Latency p99” did not change" in reader.find(".dl-said").text
    reader.does(lambda: reader.find("#dl-arrival_rate + input").send_keys(RIGHT))
    said = reader.find(".dl-said").text
    assert "did not change" not in said and "latency has not settled" in said


def test_a_link_with_only_an_axis_gets_its_typical_range(reader):
    reader.opens("queueing.station", {"jobs": "200"}, x="servers")
    field, xs = dl.queueing.station.field("servers"), reader.value(f"{PAGE}.axis.xs")
    assert (xs[0], xs[-1]) == (min(field.low, field.default), field.high)


def test_a_page_links_to_what_the_site_has(reader, site):
    reader.opens("queueing.station", {"jobs": "500"})
    links = reader.value("[...document.querySelectorAll('.pg-about a')].map((one) => one.href)")
    assert links == [(site / name).as_uri() for name in (REFERENCE, LESSON)]
    assert reader.find(".dl-bar [aria-current]").get_attribute("href") == reader.address


@pytest.mark.parametrize("x", ["arrival_rate", "capacity"], ids=["on the curve", "without a place on it"])
def test_a_failed_task_shows_the_measured_value_and_the_goal(reader, x):
    reader.opens("queueing.station", {"jobs": "1000"}, task=json.dumps(TASK), x=x, y="throughput")
    assert reader.texts(".pg-task b") == [TASK["text"]]
    reader.find(".pg-task button").click()
    reader.until("document.querySelector('.pg-task').dataset.verdict")
    measured = 1000 * float(run_pasted(reader.find(".pg-task code").text).mean("latency_p99"))
    assert f"is {measured:.4g} ms, and the goal is at most 100 ms" in reader.find(".pg-task").text
    assert {f"measured: {measured:.4g} ms", "goal: at most 100 ms"} <= set(reader.texts(".pg-picture text"))
    point, line = (reader.find(name).rect for name in (".dl-measured circle", ".dl-goal path"))
    assert point["y"] + point["height"] < line["y"]


def test_a_click_in_the_scene_is_simulated_by_the_core(reader):
    reader.opens("consensus.raft", view="scene")
    reader.value(f"{STAGE}.$('.targets button').click()")
    reader.until(f"{STAGE}.session.changes.clicks.length === 1")
    assert reader.value(f"{STAGE}.session.scene !== {STAGE}.session.first")


def test_watch_plays_the_setting_and_follows_the_controls(reader):
    reader.opens("consensus.raft", {"duration": "3", "nodes": "4"}, view="watch")
    for nodes in (4, 5):
        run = dl.run("consensus.raft", duration=3, nodes=nodes)
        result = reader.value(f"{STAGE}.session.payload.outcome.result")
        known = {name: value for name, value in result.items() if value is not None}
        assert known and known == {name: run[name] for name in known}
        assert reader.value(f"{STAGE}.session.payload.rerun.set.nodes") == str(nodes)
        reader.does(lambda: reader.find("#dl-nodes + input").send_keys(RIGHT))


def test_a_kept_point_plays_beside_a_current_one(reader):
    from selenium.webdriver import ActionChains

    def choose(k, count):
        wait_for_charts(reader.driver)
        dot = reader.value(f"document.querySelectorAll('.pg-chart circle')[{k}]")
        ActionChains(reader.driver, duration=0).move_to_element(dot).click().perform()
        reader.until(f"{PAGE}.linked.shown.length === {count}")

    reader.opens("queueing.station", {"jobs": "300"}, xs="20,90", y="wait", reps=3)
    reader.clicks("[name=keep]")
    reader.does(lambda: reader.find("#dl-servers + input").send_keys(RIGHT))
    choose(3, 1)
    reader.find("[value=second]").click()
    choose(1, 2)
    sweep = dl.sweep("queueing.station", servers=[1, 2], arrival_rate=90, jobs=300, reps=3)
    want = [[sweep.replay(point, rep).wait for rep in range(3)] for point in range(2)]
    assert reader.value(f"{PAGE}.linked.shown.map((one) => one.values)") == want
    reader.clicks("[name=keep]")
    reader.until(f"{PAGE}.linked.shown.length === 1")
    assert reader.value(f"{PAGE}.linked.shown[0].values") == want[1]


def test_a_fault_is_added_by_a_button(reader):
    reader.opens("consensus.raft", {"duration": "3"}, view="numbers", reps=1)
    for _ in range(2):
        reader.clicks(".dl-control:has(#dl-faults) button")
    assert reader.value(f"{PAGE}.setting().set.faults").count("kind=crash") == 2
    assert not reader.texts(".dl-bad")


def test_a_run_opens_on_its_election_and_steps_through_what_happens(reader):
    reader.opens("consensus.raft", {"duration": "3", "heal_time": "0", "cold_start": "true"}, view="run")
    sweep = dl.sweep("consensus.raft", duration=3, heal_time=0, cold_start=True, reps=1, seed=1)
    trace = sweep.replay((), 0, trace=True).trace
    lines = trace.lines(range(len(trace)))
    won = trace.array["time"][next(k for k, line in enumerate(lines) if " is leader" in line)]
    begin, end = reader.value(f"{PAGE}.runView.episode")
    assert 0.1 < (won - begin) / (end - begin) < 0.9
    reader.find(".pg-picture button:nth-child(2)").click()
    chosen = reader.value(f"{PAGE}.seen.records[{PAGE}.runView.events[{PAGE}.run.at - 1]]")
    assert begin < chosen["time"] < won and chosen["type"] == "state"


def test_on_a_phone_the_chart_stays_beside_the_control_in_use(reader):
    pretend(reader.driver, 390)
    reader.opens("queueing.station", {"jobs": "500"})
    boxes = """[document.querySelector('.pg-figure'), document.activeElement].map(
      (one) => one.getBoundingClientRect()).flatMap(({top, bottom}) => [top, bottom])"""
    reader.press(TAB)
    for keys in [TAB] * 9 + ["\ue008" + TAB] * 8:  # and back with Shift
        reader.driver.switch_to.active_element.send_keys(keys)
        figure_top, figure_bottom, top, bottom = reader.value(boxes)
        assert 0 <= figure_top < figure_bottom <= top < bottom <= reader.value("innerHeight")


@pytest.mark.parametrize(
    ("width", "dark", "views", "spec"),
    [(1200, False, ["numbers"], "register"), (390, True, ["scene", "run"], "transactions")],
    ids=["wide and light", "narrow and dark"],
)
def test_axe_finds_nothing_serious_and_nothing_overhangs(reader, width, dark, views, spec):
    def is_fine():
        assert (serious(reader.driver), overhang(reader.driver)) == ([], 0)

    pretend(reader.driver, width, dark, still=True)
    reader.lists("#q=quorum" if dark else "")
    is_fine()
    reader.opens("queueing.station", {"jobs": "500", "think_time": "2"}, task=json.dumps(TASK))
    reader.find(".pg-task button").click()
    reader.until("document.querySelector('.pg-task').dataset.verdict")
    reader.value("document.querySelectorAll('.pg-more, .pg-make').forEach((one) => { one.open = true; })")
    is_fine()
    for view in views:
        reader.opens("links.rpc_ambiguity", {"calls": "20"}, view=view)
        is_fine()
    reader.driver.get(reader.address.replace("index.html", "check.html"))
    reader.find(f"option[value={spec}]").click()
    reader.find("#example").click()
    reader.until("document.querySelector('#verdict svg')")
    is_fine()

"""Pages show the columns and axes of services and components with Python's names and numbers."""

import json
import shlex

import numpy as np
import pytest
from numpy.testing import assert_allclose, assert_array_equal

import distlab as dl
from distlab._base import units
from distlab._live import playground, spec
from distlab._outputs import unanswered
from distlab._outputs.verdicts import share_of_decided
from distlab._studies.explore.live import Live
from distlab._studies.space import goals
from distlab.lesson import _offline
from pasting import run_pasted

pytestmark = [
    pytest.mark.browser,
    pytest.mark.filterwarnings("ignore:.*no leader can stay elected"),
    pytest.mark.page_core,
]
GRAPH = dl.services.graph
STORE = "name=api, calls=db; name=db, model=replication.leader_follower_store"
RAFT = "name=api, calls=db; name=db, model=consensus.raft(election_timeout=3s, nodes=3)"
SYSTEMS = "leader_failover cold_cache scaling_consumers lagging_replicas double_write order_pipeline"
PAGE = "document.getElementById('playground').playground"
READY = "document.querySelector('[data-ready]')"
EDIT = f"{PAGE}.controls.get('topology').text = arguments[0]; {PAGE}.changed().then(arguments[1])"
STATS = ("mean", "low", "high")
TIMES = [f"{part}latency_{kind}" for part in ("", "db.", "db.write_") for kind in ("p50", "max")]


def wait(driver, expression):
    script = f"const look = () => ({expression}) ? arguments[0]({expression}) : setTimeout(look, 20); look();"
    driver.set_script_timeout(30)
    return driver.execute_async_script(script)


def visit(driver, path, link=""):
    driver.get("about:blank")
    driver.get(path.as_uri() + link)
    wait(driver, READY)


@pytest.fixture(scope="module")
def open_graph(driver, tmp_path_factory):
    path = playground.write(tmp_path_factory.mktemp("graph"), [GRAPH])[0]

    def opened(topology=STORE, **state):
        state = {"x": "arrival_rate", "xs": "20,40", "reps": 2} | state
        visit(driver, path, playground.link(GRAPH.name, {"topology": topology, "jobs": "100"}, **state))

    return opened


def said(driver):
    return driver.execute_script(f"return {PAGE}.status.textContent")


def assert_curve(driver, y, topology=STORE, seen=f"{PAGE}.seen[0]"):
    sweep = dl.sweep(GRAPH, topology=topology, jobs=100, arrival_rate=[20, 40], reps=2, seed=1)
    assert_array_equal(means(driver, seen), sweep.mean(y))


def means(driver, seen):
    return np.array(driver.execute_script(f"return {seen}.rows.map((row) => row[0].mean)"), float)


@pytest.mark.parametrize("preset", SYSTEMS.split())
def test_every_offered_column_has_the_bits_of_python(driver, open_graph, preset):
    given = {**dl.preset(preset), "jobs": 1500}
    texts = spec.settings(GRAPH, given)
    open_graph(texts["topology"])
    columns = driver.execute_script(f"return {PAGE}.entry.columns.filter((one) => one.source)")
    sweep = dl.sweep(GRAPH, reps=3, seed=1, **given)
    head = [f"model {GRAPH.name}", "reps 3", *(f"set {name} {text}" for name, text in texts.items())]
    script = f"""const [text, count, done] = arguments;
    {PAGE}.core.ask("test", "sweep", text, count).then(({{values}}) => done([...values].map(String)));"""
    assert any("components" in column["source"] for column in columns)
    for some in (columns[k : k + 100] for k in range(0, len(columns), 100)):
        request = "\n".join([*head, *(f"get {column['source']}" for column in some)])
        found = np.array(driver.execute_async_script(script, request, len(some)), float).reshape(-1, 4)
        for column, values in zip(some, found, strict=True):
            stats = sweep.stats(column["name"])
            want = np.ravel([stats[key] for key in STATS])
            if np.isnan(share_of_decided(sweep, sweep.column(column["name"]))):
                want = np.full(len(STATS), np.nan)
            assert_array_equal(values[0], want[0], column["name"])
            # Limits need logarithms, whose last digit differs between the libraries of systems.
            assert_allclose(values[1:3], want[1:], rtol=1e-9, err_msg=column["name"])


@pytest.mark.parametrize("bound", ["", "db.errors <= 1", "db.model.success_ratio >= 0", "goodput >= 0"])
def test_goals_count_the_failures_that_python_counts(driver, open_graph, bound):
    topology = f"{STORE}(op_timeout=20ms, loss=0.1)"
    open_graph(topology, y="db.model.write_latency_p50")
    texts = [f"{name} <= 1" for name in TIMES] + ([bound] if bound else [])
    sweep = dl.sweep(GRAPH, topology=topology, jobs=100, reps=3, seed=1)
    parsed = [goals.parse(sweep.model, text)[0] for text in texts]
    sources = driver.execute_script(
        f"""return arguments[0].map((name) =>
          {PAGE}.entry.columns.find((one) => (one.spellings ?? [one.name]).includes(name)).source ?? name)""",
        [text.split()[0] for text in texts],
    )
    lines = [f"goal {goal.sign} {source}" for goal, source in zip(parsed, sources, strict=True)]
    request = "\n".join([f"model {GRAPH.name}", "reps 3", f"set topology {topology}", "set jobs 100", *lines])
    script = f"""const [text, count, done] = arguments;
    {PAGE}.core.ask("test", "sweep", text, count).then(({{values}}) => done([...values].map(String)));"""
    found = np.array(driver.execute_async_script(script, request, len(lines)), float).reshape(-1, 4)
    want = [goals.result_at(goal, sweep, 0, unanswered.find_bounds(parsed)) for goal in parsed]
    assert_allclose(found[:, :3], want, rtol=1e-9)
    assert np.isinf(found[:, 0]).any() == (bound != "goodput >= 0")
    assert "% of the" in driver.execute_script(f"return {PAGE}.reading.textContent")


@pytest.mark.parametrize(
    "y", ["db.model.lag_p99", "db.lag", "db.row.latency", "services.1.utilisation", "latency"]
)
def test_a_link_spells_a_column_as_python_does(driver, open_graph, y):
    open_graph(y=y)
    assert_curve(driver, y)


@pytest.mark.parametrize(
    ("topology", "y"),
    [
        ("model = consensus.raft , name = db;", "db.model.latency_p99"),
        ("name=api, calls=db; model=(consensus.raft(nodes=3)), name=db", "db.model.latency_p99"),
        ("name=orders/v2 eu", "orders/v2 eu.utilisation"),
        ("workers=3", "0.utilisation"),
    ],
)
def test_any_spelling_of_a_row_offers_columns(driver, open_graph, topology, y):
    for text in (topology, f"({topology})"):
        open_graph(text, y=y)
        assert_curve(driver, y, topology)


def test_a_page_names_what_it_cannot_show(driver, open_graph):
    task = {"goals": [{"column": "db.nothing", "sign": "<=", "limit": 1}], "free": []}
    open_graph(y="db.lga", x="db.wrokers", task=json.dumps(task))
    for name in ("db.lga", "db.wrokers", "db.nothing"):
        assert name in said(driver)
    assert driver.execute_script(f"return {PAGE}.axis.xs === {PAGE}.entry.xs")


def test_a_column_follows_its_service_through_edits(driver, open_graph):
    longer = f"name=edge, calls=api; {STORE}"
    open_graph(y="db.lag_p99")
    for topology in (STORE[:-1], longer):
        driver.execute_async_script(EDIT, topology)
    assert_curve(driver, "db.lag_p99", longer)
    driver.execute_async_script(EDIT, "name=api")
    assert "no column db.lag_p99" in said(driver)


@pytest.mark.parametrize(("factor", "verdict"), [(2, "true"), (0.5, "false")])
def test_a_task_grades_a_column_of_a_component(driver, open_graph, factor, verdict):
    limit = factor * float(dl.sweep(GRAPH, topology=STORE, jobs=100, reps=20, seed=1).mean("db.lag"))
    goal = {"column": "db.model.lag", "sign": "<=", "limit": limit}
    open_graph(task=json.dumps({"goals": [goal], "free": []}))
    driver.execute_script("document.querySelector('.pg-task button').click()")
    assert wait(driver, "document.querySelector('.pg-task').dataset.verdict") == verdict


def test_an_exported_explorer_shows_its_column(driver, tmp_path):
    y, given = "db.model.lag_p99", {"topology": STORE, "jobs": 100, "reps": 2, "seed": 1}
    dl.explore(GRAPH, x="arrival_rate", y=y, **given).to_html(tmp_path / "a.html")
    visit(driver, tmp_path / "a.html")
    sweep = dl.sweep(GRAPH, arrival_rate=driver.execute_script(f"return {PAGE}.axis.xs"), **given)
    assert_array_equal(means(driver, f"{PAGE}.seen[0]"), sweep.mean(y))


@pytest.mark.parametrize("y", ["db.model.latency_p99", "db.utilisation"])
def test_a_slider_changes_the_model_of_a_component(driver, tmp_path, y):
    models = ["consensus.raft", "replication.leader_follower_store"]
    given = {"topology": STORE, "jobs": 100, "reps": 2, "arrival_rate": [20, 40], "db.model": models}
    page = f"<!doctype html><meta charset=utf-8><body>{Live(GRAPH.name, y=y, **given).page()}</body>"
    (tmp_path / "a.html").write_text(_offline.make_interactive(page))
    visit(driver, tmp_path / "a.html")
    move = f"""{READY}.figure.seen = null; const bar = document.querySelector("input[type=range]");
    bar.value = arguments[0]; bar.dispatchEvent(new Event("input"));"""
    for k, expected in enumerate(dl.sweep(GRAPH, seed=1, **given).mean(y).T):
        driver.execute_script(move, k)
        wait(driver, f"!!{READY}.figure.seen")
        assert_array_equal(means(driver, f"{READY}.figure.seen[0]"), expected)


@pytest.mark.parametrize("other", ["consensus.raft", None])
@pytest.mark.parametrize("y", ["db.hit_ratio", "db.model.hit_ratio"])
def test_a_slider_cannot_remove_the_column(y, other):
    with pytest.raises(ValueError, match="every position of the slider"):
        Live(GRAPH, y=y, topology=STORE, arrival_rate=[20, 40], **{"db.model": ["caching.tier", other]})


def assert_axis(driver, x, xs, topology, y="latency_mean", curve=0):
    sweep = dl.sweep(GRAPH, topology=topology, jobs=100, reps=2, seed=1, **{x: xs})
    rows = driver.execute_script(f"return {PAGE}.seen[{curve}].rows")
    for key in STATS:
        assert_allclose(np.array([row[0][key] for row in rows], float), sweep.stats(y)[key], rtol=1e-14)


@pytest.mark.parametrize(
    ("topology", "x", "xs"),
    [
        (RAFT, "db.election_timeout", [0.1 / 3, 1]),
        (RAFT, "topology.db.model.nodes", [1, 5]),
        (RAFT, "db.row.loss", [0, 0.1]),
        (RAFT, "db.model.loss", [0, 0.1]),
        (STORE, "db.workers", [1, 8]),
        ("model = (consensus.raft( nodes = 3 )) , name = db;", "db.nodes", [1, 5]),
        ("name=orders/v2 eu", "orders/v2 eu.workers", [1, 8]),
        ("workers=3", "topology.0.workers", [1, 8]),
    ],
)
def test_an_axis_of_a_service_has_the_bits_of_python(driver, open_graph, topology, x, xs):
    open_graph(topology, x=x, xs=",".join(map(str, xs)), y="latency_mean")
    assert_axis(driver, x, xs, topology)
    python, shell = (one.text for one in driver.find_elements("css selector", ".pg-same > .dl-code"))
    sweep = run_pasted(python)
    assert_array_equal(means(driver, f"{PAGE}.seen[0]"), sweep.mean("latency_mean"))
    assert f"{sweep.dims[0]}={xs[0]},{xs[1]}" in shlex.split(shell)
    assert len(set(sweep.mean("latency_mean"))) == 2


@pytest.mark.parametrize("preset", SYSTEMS.split())
def test_python_knows_every_offered_axis(driver, open_graph, preset):
    topology = spec.settings(GRAPH, dl.preset(preset))["topology"]
    open_graph(topology)
    model = dl.run(GRAPH, topology=topology, jobs=100).model
    for axis in driver.execute_script(f"return {PAGE}.entry.axes"):
        field = units.in_percent(model.field(axis["name"]))
        assert (axis["unit"], axis["factor"]) == (units.field_unit(field), units.field_factor(field))


def test_an_axis_from_the_menu_has_a_range_a_unit_and_a_link(driver, open_graph):
    open_graph(RAFT, y="latency_mean")
    driver.find_element("css selector", "optgroup [value='db.election_timeout']").click()
    wait(driver, f"{PAGE}.picture.textContent.includes('db: Election timeout (ms)')")
    driver.refresh()
    wait(driver, READY)
    ends = [driver.find_element("name", end).get_property("value") for end in ("low", "high")]
    assert ends == ["10", "3000"]
    assert_axis(driver, "db.election_timeout", driver.execute_script(f"return {PAGE}.axis.xs"), RAFT)


def test_an_axis_and_a_kept_curve_follow_their_service_through_edits(driver, open_graph):
    longer = f"name=edge, calls=api; {RAFT}"
    open_graph(RAFT, x="db.nodes", xs="1,5", y="latency_mean")
    driver.find_element("name", "keep").click()
    wait(driver, f"{PAGE}.seen.length === 2")
    for topology in (RAFT.replace("raft", "rfat"), longer):
        driver.execute_async_script(EDIT, topology)
    assert_axis(driver, "db.nodes", [1, 5], longer)
    assert_axis(driver, "db.nodes", [1, 5], RAFT, curve=1)
    driver.find_element("css selector", "[value='edge.workers']").click()
    wait(driver, f"{PAGE}.seen.length === 1")
    driver.execute_async_script(EDIT, "name=api")
    assert "cannot vary edge.workers" in said(driver)
    assert driver.execute_script(f"return {PAGE}.axis.xs === {PAGE}.entry.xs")


@pytest.mark.parametrize("x", ["db.election_timeout", "db.workers"])
def test_an_exported_explorer_shows_its_axis(driver, tmp_path, x):
    y, path = "db.model.latency_p99", tmp_path / "a.html"
    explorer = dl.explore(GRAPH, x=x, y=y, topology=RAFT, jobs=100, reps=2, points=5)
    explorer.to_html(path)
    visit(driver, path)
    assert_array_equal(means(driver, f"{PAGE}.seen[0]"), explorer.result.mean(y))
    wait(driver, "'distlabStage' in globalThis")
    assert driver.execute_async_script("distlabStage.stagingOf('consensus.raft').then(arguments[0])")[
        "design"
    ]

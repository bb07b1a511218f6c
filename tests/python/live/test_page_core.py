"""The core as WebAssembly gives what the native one gives, and pages can be moved by hand."""

import gzip
import itertools
import json
import math
import time

import numpy as np
import pytest

import distlab as dl
from distlab._base import units
from distlab._base.release import RELEASE
from distlab._diagnostics.unused import never_applying
from distlab._inputs.call import resolve
from distlab._live import catalogue, parts, playground, spec
from distlab._live.spec import settings
from distlab._outputs.verdicts import share_of_decided
from distlab._studies.explore.live import Live
from distlab.lesson import _offline
from pasting import run_pasted

pytestmark = [pytest.mark.browser, pytest.mark.page_core]
MODELS = [model for model in dl.models() if not model.name.startswith("lab.")]  # other tests register some
SMALL = {"jobs": 2000, "keys": 20000, "duration": 3, "heal_time": 1, "warmup": 0, "calls": 500, "ops": 200}
OWN = {"peak_memory"}  # pointers have four bytes there
FORMULAS = {"queueing.capacity_plan": {"miss_share", "budget_spent"}}  # closed forms of random models
OLD_LINK = (
    "#v=1&model=queueing.station&x=arrival_rate&xs=20%2C60&y=latency_mean&seed=7&reps=3&view=curve&.jobs=1000"
)


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pages")
    playground.write(folder, MODELS)
    return folder


@pytest.fixture
def page(driver, pages):
    """Opens a page; afterwards the console must be silent."""

    def opened(name="index.html", link="", anew=True):
        address = (pages / name).as_uri()
        if anew or driver.current_url.partition("#")[0] != address:
            driver.get("about:blank")
            driver.get(address + link)
        return driver

    yield opened
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


def ask(driver, kind, request, columns=0):
    """One request to the core of the page."""
    script = """const [kind, text, columns, done] = arguments;
    document.getElementById("playground").playground.core.ask("test", kind, text, columns).then(
      (answer) => done({...answer, values: [...(answer.values ?? [])].map(String), rows: undefined}),
      (error) => done({error: error.message}));"""
    driver.set_script_timeout(120)
    answer = driver.execute_async_script(script, kind, request, columns)
    return answer | {"values": [float(text) for text in answer.get("values", ())]}  # JSON has no infinity


def wait(driver, look, seconds=30):
    """What a script returns, as soon as it is something."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if found := driver.execute_script(look):
            return found
        time.sleep(0.05)
    raise AssertionError(f"nothing came of {look}: {driver.get_log('browser')}")


def settled(driver, act):
    """Do something on the playground and wait for its answer."""
    ready = 'return document.getElementById("playground").dataset.ready'
    before = int(driver.execute_script(ready) or 0)
    act()
    wait(driver, f"{ready} > {before}")


@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.name)
def test_the_same_bits(page, model):
    sizes = SMALL.keys() - model._stored_words
    given = {f.name: min(SMALL[f.name], f.default or math.inf) for f in model.fields if f.name in sizes}
    names = [column["name"] for column in model.columns if column["part"] != "se"]
    reps = 1 if model.exact else 3
    lines = [f"set {name} {text}" for name, text in spec.settings(model, given).items()]
    head = [f"model {model.name}", f"reps {reps}", "seed 5"]
    request = "\n".join([*head, *lines, *(f"get {n}" for n in names)])
    answer = ask(page(anew=False), "sweep", request, len(names))
    assert "error" not in answer, answer
    sweep = dl.sweep(model, reps=reps, seed=5, **given)
    found = np.array(answer["values"]).reshape(-1, 4)
    for name, (mean, low, high, _) in zip(names, found, strict=True):
        stats = sweep.stats(name)
        want = [float(np.asarray(stats[key]).reshape(-1)[0]) for key in ("mean", "low", "high")]
        if name in OWN:
            continue
        if sweep.column(name).is_verdict and np.isnan(share_of_decided(sweep, sweep.column(name))):
            assert want[0] == 0, name
            want = [math.nan] * 3
        # Logarithms and powers of the system's library differ in their last digit.
        if sweep.model.exact or name in FORMULAS.get(model.name, ()):
            np.testing.assert_allclose(mean, want[0], rtol=1e-9, err_msg=name)
        else:
            np.testing.assert_array_equal(mean, want[0], err_msg=name)
            np.testing.assert_allclose([low, high], want[1:], rtol=1e-9, err_msg=name)


def test_the_histograms_of_a_thousand_runs_fit(page):
    request = "model messaging.queue\nreps 1000\nseed 1\nset duration 10\nget latency_p99"
    answer = ask(page(), "sweep", request, 1)
    want = dl.sweep("messaging.queue", duration=10, reps=1000, seed=1).mean("latency_p99")
    assert "error" not in answer and answer["values"][0] == want


def test_a_run_is_the_diagram_of_python(page):
    """The rows of the trace become the same columns in JavaScript as in Python."""
    browser = page(link=playground.link("links.rpc_ambiguity", {"calls": "20"}, view="run", run=2, seed=4))
    wait(browser, "return document.querySelector('iframe')?.srcdoc")
    data = browser.execute_script("return document.querySelector('iframe').srcdoc")
    found = json.loads(
        data.rpartition("distlabDiagram(document.getElementById('diagram'),")[2].split(")</scr")[0]
    )
    sweep = dl.sweep("links.rpc_ambiguity", calls=20, reps=3, seed=4)
    want = sweep.replay((), 2, trace=True).trace.diagram().data()
    for name in ("time", "kind", "away", "node", "peer", "a", "b", "id", "nodes", "kinds", "tick", "states"):
        assert found[name] == json.loads(json.dumps(want[name])), name


def test_every_kind_of_control(page):
    """A slider, a number, a menu, a distribution: the page follows, and says how Python gets the same."""
    browser = page(link=OLD_LINK)
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    moves = {
        "servers": "const bar = c.bar; bar.value = 2; bar.dispatchEvent(new Event('input'))",
        "service": "c.input.value = 'exponential(8ms)'; c.input.dispatchEvent(new Event('change'))",
        "discipline": "c.input.value = 'lifo'; c.input.dispatchEvent(new Event('change'))",
    }
    for name, act in moves.items():
        find = f'const c = document.getElementById("playground").playground.controls.get("{name}");'
        settled(browser, lambda act=act, find=find: browser.execute_script(find + act))
    code = browser.execute_script('return document.querySelector(".pg-same > .dl-code").textContent')
    seen = browser.execute_script(
        'return document.getElementById("playground").playground.seen[0].rows.map((row) => row[0].mean)'
    )
    sweep = run_pasted(code)
    assert {"servers", "service", "discipline", "jobs"} <= {w.split("=")[0].strip() for w in code.split(",")}
    assert sweep.seed == 7 and sweep.reps == 3
    np.testing.assert_array_equal(seen, sweep.mean("latency_mean"))


@pytest.mark.parametrize(("version", "queue"), [(1, "none"), (2, "0")])
def test_a_queue_of_zero_has_no_limit_in_an_old_link(page, version, queue):
    settings = {"queue": "0", "topology": "name=db, queue=0, workers=10", "jobs": "100"}
    link = playground.link("services.graph", settings, view="numbers", reps=1)
    browser = page(link=link.replace(f"#v={RELEASE}&", f"#v={version}&"))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    values = browser.execute_script('return document.getElementById("playground").playground.values()')
    assert values.get("queue", "none") == queue  # a page lists only what differs from the defaults
    assert values["topology"] == f"name=db, queue={queue}, workers=10"


def test_bad_values_are_one_sentence(page):
    browser = page(link=OLD_LINK)
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    browser.execute_script(
        'const c = document.getElementById("playground").playground.controls.get("service");'
        "c.input.value = 'lognorml(3)'; c.input.dispatchEvent(new Event('change'))"
    )
    text = wait(browser, 'return document.querySelector(".dl-said.dl-bad")?.textContent')
    assert "lognormal" in text and "Traceback" not in text


def test_what_is_too_large_says_so(page):
    answer = ask(page(), "sweep", "model queueing.station\nsteps 1000\nset jobs 1000000\nget latency_mean", 1)
    assert "steps" in answer["error"]
    answer = ask(
        page(),
        "sweep",
        "model queueing.station\nadd jobs 1000\nadd jobs 100000\nsteps 5000\nget latency_mean",
        1,
    )
    assert answer["points"] == 2 and answer["remark"].startswith("1 of 2 points are missing")


def test_the_remark_has_each_warning_once(page):
    lines = ["model queueing.station", "set jobs 500", "set clients 3", "set service 0.5us"]
    lines += ["add arrival_rate 3e6", "add arrival_rate 4e6", "get latency_mean"]
    remark = ask(page(), "sweep", "\n".join(lines), 1)["remark"]
    said = ("no steady state", "whole nanoseconds", "clients has no effect")
    assert [remark.count(words) for words in said] == [1, 1, 1]


def test_a_task_is_graded_alike_everywhere(page):
    """The seed that a failed answer names fails in Python, too."""
    goal = {"column": "latency_p99", "sign": "<=", "limit": 0.1}
    task = {"text": "", "goals": [goal], "free": [{"name": "servers", "low": 1, "high": 3}]}
    for servers, verdict in ((1, "false"), (2, "true"), (4, "false")):
        settings = {"servers": str(servers), "jobs": "2000"}
        browser = page(link=playground.link("queueing.station", settings, task=json.dumps(task)))
        wait(browser, 'return document.getElementById("playground").dataset.ready')
        browser.execute_script('document.querySelector(".pg-task button").click()')
        assert wait(browser, 'return document.querySelector(".pg-task").dataset.verdict') == verdict
        said = browser.execute_script('return document.querySelector(".pg-task [role=status]").textContent')
        if servers == 1:
            sweep = run_pasted(said.partition("shows it: ")[2])
            assert sweep.mean("latency_p99") > 0.1
        if servers == 4:
            assert "to 3" in said


@pytest.mark.parametrize(
    "column, limit, verdict, words",
    [
        ("latency_mean", 0.01, "undecided", "Undecided after 400 runs"),
        ("latency_mean", 0.011, "true", "Met in 100 runs"),
        ("latency_max", 1, "true", "Met in 100 runs"),
        ("loss", 0, "true", "Met in 100 runs"),
        ("loss", 0.0001, "true", "cannot rule out a rare run"),
    ],
)
def test_a_task_is_judged_by_its_interval(page, column, limit, verdict, words):
    """No job waits, so the mean latency is the mean service time of 10 ms."""
    task = {"text": "", "goals": [{"column": column, "sign": "<=", "limit": limit}], "free": []}
    settings = {"servers": "20", "capacity": "40", "jobs": "200"}
    browser = page(link=playground.link("queueing.station", settings, task=json.dumps(task)))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    browser.execute_script('document.querySelector(".pg-task button").click()')
    assert wait(browser, 'return document.querySelector(".pg-task").dataset.verdict') == verdict
    assert words in browser.execute_script('return document.querySelector(".pg-task").textContent')


@pytest.mark.parametrize("form", ["edn", "jsonl"])
@pytest.mark.parametrize("bug", [0, 0.05])
def test_histories_get_the_verdict_of_python(page, pages, form, bug):
    history = dl.generate_history("register", ops=120, clients=4, seed=3, bug_rate=bug)
    path = pages / f"history.{form}"
    getattr(history, f"to_{form}")(path)
    browser = page("check.html")
    browser.find_element("name", "file").send_keys(str(path))
    wait(browser, 'return document.getElementById("verdict").dataset.ready')
    verdict = dl.check_linearizable(history, "register")
    heading = browser.find_element("css selector", "#verdict h2").text
    assert heading.lower() == verdict.words
    words = browser.find_element("id", "verdict").text
    assert f"{verdict.explored} states" in words
    if not verdict.valid:
        listed = [item.text for item in browser.find_elements("css selector", "#verdict li")]
        assert listed == [str(op).replace('"', "") for op in verdict.witness]


def test_transactions_are_recognised_and_their_cycle_is_drawn(page, pages):
    history = dl.History.from_transactions(
        [[("r", "<i>", None), ("w", 2, 1)], [("r", 2, None), ("w", "<i>", 1)]]
    )
    history.to_edn(pages / "skew.edn")
    browser = page("check.html")
    browser.find_element("name", "file").send_keys(str(pages / "skew.edn"))
    wait(browser, 'return document.getElementById("verdict").dataset.ready')
    verdict = dl.check_isolation(history)
    assert browser.find_element("css selector", "#verdict h2").text.lower() == verdict.words
    listed = [item.text for item in browser.find_elements("css selector", "#witness li")]
    assert listed == [edge.text for edge in verdict.witness.cycle]
    assert len(browser.find_elements("css selector", "#witness svg path")) == 2
    browser.find_element("css selector", "option[value=snapshot_isolation]").click()
    wait(browser, 'return document.querySelector("#verdict h2")?.textContent === "Snapshot isolation"')


def test_a_history_is_read_as_people_save_it(page, pages):
    text = dl.generate_history("register", ops=20, clients=2, seed=1).to_jsonl()
    for name, data in {"h.jsonl.gz": gzip.compress(text.encode()), "h.txt": text.encode("utf-16")}.items():
        (pages / name).write_bytes(data)
        browser = page("check.html")
        browser.find_element("name", "file").send_keys(str(pages / name))
        wait(browser, 'return document.getElementById("verdict").dataset.ready')
        assert "20 operations" in browser.find_element("id", "verdict").text


def test_a_log_with_a_damaged_line_does_not_pass(page, pages):
    path = pages / "damaged.log"
    path.write_text("0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n1 :okk :read 2\n")
    browser = page("check.html")
    browser.find_element("name", "file").send_keys(str(path))
    wait(browser, 'return document.getElementById("verdict").dataset.ready')
    words = browser.find_element("id", "verdict").text
    assert words.startswith("Unknown") and "first line 4" in words


def test_a_broken_history_names_its_line(page):
    browser = page("check.html")
    browser.find_element("name", "text").send_keys('{"process": 0, "type": "invoke", "f": "read"}\n{"process')
    browser.find_element("css selector", "form button:not([type])").click()
    # Leaving the text has started a check of its own, so the page may count as ready during this one.
    wait(browser, 'return !!document.querySelector("#verdict h2")')
    assert "line 2" in browser.find_element("id", "verdict").text


def page_of(figure):
    return _offline.make_interactive(f"<!doctype html><meta charset=utf-8><body>{figure.page()}</body>")


def test_an_exported_lesson_holds_the_core_once_and_a_notebook_never(pages):
    core = parts.core_script()
    figure = Live("queueing.station", arrival_rate=[20, 50], jobs=2000, reps=2)
    outputs = figure.page() + dl.show("consensus.raft")._repr_html_()
    assert core not in outputs
    lesson = f"<body>{outputs}</body>"
    assert _offline.make_interactive(lesson).count(core) == 1
    on_site = _offline.make_interactive(lesson, "core.js")
    assert core not in on_site and on_site.count('src="core.js"') == 1


def test_a_live_figure_follows_its_slider(driver, tmp_path):
    figure = Live(
        "queueing.station", arrival_rate=[20, 50, 80], servers=[1, 2], jobs=2000, y="latency_mean", reps=4
    )
    text = page_of(figure)
    path = tmp_path / "figure.html"
    path.write_text(text)
    driver.get(path.as_uri())
    ready = "return document.querySelector('.dl-live').dataset.ready"
    wait(driver, f"{ready} >= 1")
    move = "const bar = document.querySelector('.dl-control input'); bar.value = 1;"
    driver.execute_script(f"{move} bar.dispatchEvent(new Event('input'))")
    wait(driver, f"{ready} >= 2")
    rows = driver.execute_script("return document.querySelector('.dl-live').figure.seen[0].rows")
    want = dl.sweep("queueing.station", arrival_rate=[20, 50, 80], servers=2, jobs=2000, reps=4, seed=1)
    np.testing.assert_array_equal([row[0]["mean"] for row in rows], want.mean("latency_mean"))


def test_long_numbers_below_an_axis_stay_apart(driver, tmp_path):
    rows = [10_000, 1_000_000, 100_000_000]
    figure = Live("clocks.id_generator", rows=rows, ids=1000, y="pages_dirtied", reps=2)
    path = tmp_path / "axis.html"
    path.write_text(page_of(figure))
    driver.get(path.as_uri())
    wait(driver, "return document.querySelector('.dl-live').dataset.ready >= 1")
    boxes = driver.execute_script(
        "const one = '.dl-live svg text[text-anchor=middle]:not([transform])';"
        "const all = [...document.querySelectorAll(one)];"
        "return all.map((t) => t.getBBox()).map((b) => [b.y, b.x, b.x + b.width])"
    )
    line = min(y for y, _, _ in boxes)  # the title of the axis is lower
    spans = sorted((left, right) for y, left, right in boxes if y == line)
    assert len(spans) >= len(rows)
    assert spans[-1][1] <= driver.execute_script("return document.querySelector('.pg-picture').clientWidth")
    assert all(a[1] < b[0] for a, b in itertools.pairwise(spans))


def test_a_model_inside_a_model(page):
    """The subject has a table and samples, and the campaign a table with lists of changes."""
    model, service = dl.lab.fault_campaign, dl.empirical(np.linspace(0.001, 0.02, 2000))
    given = {
        "subject": dl.setup("services.graph", jobs=100, service=service, topology="calls=db; name=db"),
        "experiments": dl.table([{"fault": "topology.db.workers=1, queue=1"}]),
    }
    lines = [f"set {name} {text}" for name, text in spec.settings(model, given).items()]
    answer = ask(page(), "sweep", "\n".join([f"model {model.name}", "reps 1", *lines, "get effect"]), 1)
    assert "error" not in answer, answer
    assert answer["values"][0] == model(**given).metrics["effect"] < 0


@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.name)
def test_every_model_opens_with_its_own_values(page, model):
    """The form gives the core the headline as it is written, and the core takes every default."""
    script = """const page = document.getElementById("playground").playground;
    const entry = page.entryOf(arguments[0]);
    page.changed = () => {};
    page.open({model: entry.name, set: {}});
    const defaults = page.setting().set;
    const textOf = ({text, field}) => (text === "auto" && field.usual) || text;
    const texts = [...page.controls].map(([name, control]) => `set ${name} ${textOf(control)}`);
    page.open(page.usual(entry));
    delete page.changed;
    return {defaults, texts, headline: page.setting().set};"""
    browser = page(anew=False)
    found = browser.execute_script(script, model.name)
    assert found["defaults"] == {} and found["headline"].items() <= catalogue.opening(model).items()
    answer = ask(browser, "sweep", "\n".join([f"model {model.name}", *found["texts"], "no more"]))
    assert answer["error"] == "a page cannot ask for 'no'"


def test_no_digit_is_lost_in_a_link_a_box_or_the_axis(page):
    given = {"producer_retries": "2147483646", "request_timeout": "12.345678901234567"}
    state = {"x": "arrival_rate", "xs": "123.456789,200", "seed": str(2**60 + 1), "reps": 1}
    browser = page(link=playground.link("messaging.partitioned_log", given | {"duration": "1"}, **state))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    move = """const page = document.getElementById("playground").playground;
    page.controls.get("linger").input.value = "1.23456789012";
    page.named("high").value = "234.5678";
    page.named("high").dispatchEvent(new Event("change"));"""
    settled(browser, lambda: browser.execute_script(move))
    found = browser.execute_script('return document.getElementById("playground").playground.setting()')
    assert found["set"] == given | {"duration": "1", "linger": "0.00123456789012"}
    assert (found["xs"][0], found["xs"][-1], found["seed"]) == ("123.456789", "234.5678", state["seed"])


def test_a_control_is_hidden_until_it_applies(page):
    browser = page(link=playground.link("services.graph", {"jobs": "200"}, view="numbers", reps=1))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    controls = 'const page = document.getElementById("playground").playground, controls = page.controls;'
    hidden = controls + "return [...controls].filter(([, one]) => one.row.hidden).map(([name]) => name);"
    plan = resolve(dl.services.graph, {"jobs": 200})
    native = never_applying(plan.model, plan.rows.reshape(1), plan.pool)
    assert sorted(browser.execute_script(hidden)) == native
    assert "breaker_window" in browser.execute_script(hidden)
    folds = "return [...document.querySelectorAll('.pg-more details')].map((one) => "
    empty = browser.execute_script(folds + "!one.querySelector('.dl-control:not([hidden])'))")
    assert any(empty) and browser.execute_script(folds + "one.hidden)") == empty
    switch = controls + 'controls.get("breaker").text = "calls"; page.changed();'
    settled(browser, lambda: browser.execute_script(switch))
    assert "breaker_window" not in browser.execute_script(hidden)


def test_codes_are_names_and_verdicts_are_shares(page):
    browser = page(link=playground.link("consensus.raft", {}, view="numbers", y="linearizable"))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    read = """return [...document.querySelectorAll(".pg-picture tr")].map(
    (row) => [...row.cells].map((cell) => cell.textContent))"""
    rows = {label: cells[:2] for label, *cells in browser.execute_script(read)}
    label = {column.name: units.column_title(column) for column in dl.consensus.raft.columns}
    assert rows[f"{label['is_linearizable']} (%)"] == ["100", "67.56 to 100"]
    assert rows[label["broken"]] == ["none", ""] and label["linearizable"] not in rows
    assert browser.execute_script("return document.querySelector('[name=y]').value") == "is_linearizable"


def chain(*models):
    """A topology in which each of these components calls the next one."""
    rows = [f"name=c{k}, model={model}" for k, model in enumerate(models)]
    return "; ".join([f"{row}, calls=c{k + 1}" for k, row in enumerate(rows[:-1])] + rows[-1:])


STORES = ("consensus.raft", "replication.leader_follower_store", "replication.leaderless_quorum_kv")
SIXTEEN = "; ".join(f"name=c{k}, model={(STORES + ('caching.tier',))[k % 4]}" for k in range(16))
SYSTEMS = {
    "reads": chain("caching.tier", "replication.leader_follower_store"),
    "writes": chain(
        "messaging.outbox_relay", "messaging.partitioned_log", "messaging.queue",
        "messaging.idempotent_consumer", "consensus.raft",
    ),
    "the deepest stack": f"name=api, calls={'|'.join(f'c{k}' for k in range(16))}; {SIXTEEN}",
}  # fmt: skip


@pytest.mark.parametrize("topology", SYSTEMS.values(), ids=SYSTEMS)
def test_a_system_has_the_same_bits_in_an_exported_page(driver, pages, topology):
    path = pages / "graph.html"
    path.write_text(playground.page([dl.services.graph], "graph", start="#v=1&model=services.graph&.jobs=9"))
    driver.get(path.as_uri())
    wait(driver, 'return !!document.getElementById("playground").playground')
    given = {"topology": topology, "faults": "kind=crash, node=c1, at=0.5, lasts=0.3", "jobs": 100}
    has_reads = "outbox" not in topology
    given |= {"read_fraction": 0.5 if has_reads else 0, "check_history": has_reads, "keys": 20}
    names = [c["name"] for c in dl.services.graph.columns if c["part"] != "se" and not c["choices"]]
    lines = [f"set {name} {text}" for name, text in spec.settings(dl.services.graph, given).items()]
    request = "\n".join(["model services.graph", "reps 2", "seed 5", *lines, *(f"get {n}" for n in names)])
    answer = ask(driver, "sweep", request, len(names))
    assert "error" not in answer, answer
    sweep = dl.sweep("services.graph", reps=2, seed=5, **given)
    found = [math.nan if value is None else value for value in answer["values"][::4]]
    unchecked = () if has_reads else ("is_linearizable",)  # a page shows no value for it
    wanted = [math.nan if name in unchecked else float(sweep.mean(name)) for name in names]
    np.testing.assert_array_equal(found, wanted)
    assert sweep.mean("acknowledged_writes") > 0


def test_a_live_figure_takes_parameters_of_components(driver, pages):
    given = {"topology": "name=api, calls=db; name=db, model=consensus.raft", "jobs": 150, "reps": 2}
    given |= {"faults": "kind=crash, node=db.leader, at=1s", "db.election_timeout": [0.1, 0.3, 0.6]}
    text = page_of(Live("services.graph", y="latency_max", **given))
    (pages / "system.html").write_text(text)
    driver.get((pages / "system.html").as_uri())
    wait(driver, "return document.querySelector('.dl-live').dataset.ready >= 1")
    rows = driver.execute_script("return document.querySelector('.dl-live').figure.seen[0].rows")
    want = dl.sweep("services.graph", seed=1, **given).mean("latency_max")
    assert [row[0]["mean"] for row in rows] == want.tolist() and want[0] < want[2]


@pytest.mark.parametrize("y", ["db.utilisation", "db.lag_p99", "db.model.latency_p99"])
def test_pages_show_columns_of_services_and_components(driver, pages, y):
    given = {**dl.preset("lagging_replicas"), "jobs": 300}
    call = given | {"arrival_rate": [50, 100], "reps": 3}
    sweep = dl.sweep("services.graph", seed=1, **call)
    want = np.column_stack([sweep.mean(y), sweep.ci(y)]).tolist()
    (pages / "part.html").write_text(page_of(Live("services.graph", y=y, **call)))
    link = playground.link(
        "services.graph", settings(dl.services.graph, given), x="arrival_rate", xs="50,100", y=y, reps=3
    )
    for name, start, seen in (
        ("part.html", "", "figure.seen[0]"),
        ("index.html", link, "playground.seen[0]"),
    ):
        driver.get((pages / name).as_uri() + start)
        wait(driver, "return !!document.querySelector('[data-ready]')")
        texts = "map(([{mean, low, high}]) => [mean, low, high].map(String))"
        rows = driver.execute_script(f"return document.querySelector('[data-ready]').{seen}.rows.{texts}")
        np.testing.assert_allclose([[float(text) for text in row] for row in rows], want, rtol=1e-9)

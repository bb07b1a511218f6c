"""The data and the elements that pages are made of. A few bytes stand in for the WebAssembly core."""

import json

import pytest

import distlab as dl
from distlab._base import browser
from distlab._base.release import RELEASE
from distlab._live import catalogue, listing, parts, playground, spec, wording
from distlab._pages import cores
from distlab._stage import embedded_runs, page, script

STATION = dl.queueing.station
EXACT = dl.queueing.analytic
SYSTEM = "name=web, calls=db; name=db, model=consensus.raft"


@pytest.fixture
def core(monkeypatch, tmp_path):
    """Scripts stay readable, and a bundle of them is only its list of names."""
    path = tmp_path / "core"
    path.write_bytes(b"core")
    monkeypatch.setattr(cores, "CORE", path)
    monkeypatch.setattr(cores.browser, "has_part", lambda _: False)
    monkeypatch.setattr(cores.browser, "load_part", lambda _: None)
    monkeypatch.setattr(page, "self_extracting", lambda code: f"<packed>{code}</packed>")
    monkeypatch.setattr(page, "player_element", lambda: "<player>")
    monkeypatch.setattr(page, "linked_module", str)
    monkeypatch.setattr(parts, "bundle", lambda names, _: repr(names))
    return path


def figure(*axes, model=STATION, y="wait", **settings):
    return spec.Figure(model, axes, settings, None, y, None)


def station(**changes):
    return dl.sweep(STATION, **{"jobs": 10, "reps": 2, "servers": [1, 2], "threads": 1} | changes)


def test_a_link_leaves_out_only_what_is_none():
    assert playground.link("a.b", {"jobs": "5"}, seed=0, y=None) == f"#v={RELEASE}&model=a.b&seed=0&.jobs=5"


def test_the_scripts_of_the_playground_can_share_one_scope():
    code = script.bundle(playground.PLAYGROUND + playground.GALLERY, parts.HERE)
    assert browser.javascript(f"function page() {{{code}}}")("typeof page") == "function"


def test_a_page_has_only_the_parts_that_it_needs(core):
    alone = playground.page([STATION], "", start="#v=1")
    shared = playground.page([EXACT, STATION], "", "<my-bar>", "core.js", more={EXACT.name: {"mine": 1}})
    for part in ("<player>", "<packed>", 'id="distlab-core"', "replaceState", '"vocabulary":null'):
        assert (part in alone, part in shared) == (True, False), part
    for part in ("<my-bar>", 'src="core.js"', "'gallery'", '"mine":1'):
        assert (part in alone, part in shared) == (False, True), part


def test_the_player_comes_once_and_only_for_models_with_a_scene(core):
    live = '<div class="dl-live" data-spec="queueing.station">'
    assert "<player>" in parts.figures(live)
    for other in (live + "<player>", live.replace("station", "analytic"), live.replace("dl-live", "")):
        assert "<player>" not in parts.figures(other)
    core.unlink()
    assert parts.figures(live) == ""
    with pytest.raises(ValueError, match=r"no core for pages: set DISTLAB_PAGE_CORE=1, .* pip"):
        playground.checker()


def test_the_files_of_a_playground(core, tmp_path):
    index, check, script = playground.write(tmp_path / "alone", [EXACT])
    assert script.read_text() == 'globalThis.distlabCore = "Y29yZQ==";\n'
    assert '"reference":' not in index.read_text("utf-8")
    assert '"serializable" selected' in check.read_text("utf-8")
    assert 'value="user"' not in check.read_text("utf-8")


def test_the_files_of_a_playground_in_a_site(core, monkeypatch, tmp_path):
    monkeypatch.setattr(listing.curriculum, "lessons", dict)
    index, check = playground.write(tmp_path / "site", [EXACT], "../shared.js", site="../")
    assert '"lessons":[],"reference":""' in index.read_text("utf-8")
    assert all('src="../shared.js"' in path.read_text("utf-8") for path in (index, check))


def test_a_model_links_first_to_the_lessons_that_are_about_it(monkeypatch, tmp_path):
    models = {"beside": ["other", STATION.name], "about": [STATION.name], "unrelated": ["other"]}
    lessons = {
        name: {"models": used, "path": f"{name}.ipynb", "title": name} for name, used in models.items()
    }
    monkeypatch.setattr(listing.curriculum, "lessons", lambda: lessons)
    (tmp_path / "lessons").mkdir()
    for name in lessons:
        (tmp_path / f"lessons/{name}.html").touch()
    assert [title for title, _ in listing.links(STATION, tmp_path, "")["lessons"]] == ["about", "beside"]


def test_an_arrow_makes_a_synonym_one_way(monkeypatch):
    monkeypatch.setattr(listing, "_read", lambda _: {"synonyms": ["a, b,", "c -> d"]})
    assert listing.vocabulary()["synonyms"] == [[["a", "b"], ["a", "b"]], [["c"], ["d"]]]


def test_the_range_of_a_slider_includes_the_default():
    usual = STATION.field("arrival_rate") | {"low": 1, "high": 1e4, "default": 5, "log_scale": False}
    for change, expected in [
        ({}, [1, 1e4, False]),
        ({"default": None}, [1, 1e4, False]),
        ({"default": 2e4}, [1, 2e4, True]),
        ({"log_scale": True}, [1, 1e4, True]),
        ({"log_scale": True, "default": 0}, [0, 1e4, False]),
        ({"high": 1}, [None, None, None]),
    ]:
        entry = catalogue.field_entry(STATION, usual | change)
        assert [entry.get(key) for key in ("low", "high", "log")] == expected, change
    flags = usual | {"type": "flags", "choices": ("b", "a", "c")}
    assert [catalogue.text_of(flags, value) for value in ({"a", "b"}, set())] == ["b|a", "none"]


def test_a_figure_in_other_words_and_units():
    made = figure(arrival_rate=[1, 2], servers=[1, 2], discipline=["fifo", "lifo"])
    data = made.data(2, 1)
    wording.reword(made, data, {"wait": "Delay", "servers": ("Size (cores)", 4), "discipline": "Order"})
    assert (data["y"]["label"], data["y"]["factor"]) == ("Delay (ms)", 1000)
    last = {slider["label"]: slider["positions"][-1]["shown"].split() for slider in data["sliders"]}
    assert last == {"Size": ["8", "cores"], "Order": ["lifo"]}
    wording.reword(made, data, {"wait": "Delay (min)"})
    assert data["y"]["factor"] == 1 / 60
    with pytest.raises(dl.UnknownNameError):
        wording.reword(made, data, {"jobs": "Jobs"})
    assert [made.data(2, seed)["seed"] for seed in (2**53 - 1, 2**53)] == [2**53 - 1, str(2**53)]


def test_the_axis_of_a_figure():
    assert figure(arrival_rate=[1, 13, 30]).data(2, 1)["x"]["log"]
    for rates in ([1, 14, 30], [1, 5, 29], [1, 99], [0, 5, 30]):
        assert not spec._is_even_in_logs(rates)
    with pytest.raises(ValueError, match="one parameter, not 2"):
        figure(dl.axis("size", [1, 2], lambda n: {"servers": n, "jobs": n})).data(2, 1)


def test_a_figure_needs_its_service_at_every_position():
    settings = {"model": dl.services.graph, "arrival_rate": [1, 2]}
    assert figure(y="web.utilisation", topology=SYSTEM, **settings).source == {
        "source": "utilisation services 0 "
    }
    for y, other, message in [
        ("web.utilisation", "name=edge, calls=web; name=web", "same position"),
        ("db.violations", "name=web, calls=db; name=db", "with topology = other"),
    ]:
        with pytest.raises(ValueError, match=message):
            figure(y=y, **settings, topology={"system": SYSTEM, "other": other})


def test_a_linked_page_is_told_how_to_repeat_each_run(core):
    sweep = station()
    data = embedded_runs.for_core(dl.show(sweep)._points)
    assert embedded_runs.models_of(data) == STATION.name
    assert [point["set"] for point in data["points"]] == [{"servers": "1"}, {"servers": "2"}]
    assert not any("keys" in point for point in data["points"])
    second = embedded_runs.for_core(dl.show(sweep.replay(0, 1), sweep.replay(1, 1))._points)
    assert [described["first"] for described in second["sweeps"]] == [1, 1]
    assert [point["sums"] for point in second["points"]] == [point["sums"][1:] for point in data["points"]]


def test_a_linked_page_holds_recordings_unless_it_has_the_core(core, monkeypatch, tmp_path):
    monkeypatch.setattr(page, "packed", json.dumps)
    monkeypatch.setattr("distlab._stage.linked.CHARTS_PAGE", 0)
    monkeypatch.setattr("distlab._stage.linked.RECORDINGS_PAGE", 10)
    view = dl.show(station())
    path = tmp_path / "view.html"
    for live, has_core in [(None, True), (False, False)]:
        view.to_html(path, live=live)
        text = path.read_text("utf-8")
        assert ("distlabCore =" in text) == ("data-spec" in text) == has_core
        assert ("recordings of 1 of the runs" in text) != has_core
        assert "This copy holds 1 of" in text
    core.unlink()
    for shown in (view, station().replay(0, 0).show()):
        with pytest.raises(ValueError, match="live=True: this installation has no core"):
            shown.to_html(path, live=True)


def test_what_to_type_to_break_a_scene():
    about = {"design": {"harms": {"crash": "kind=crash"}}, "call": ["f(x", ")"], "window": (3, 9), "open": ""}
    for plan, before in {"": "", "none": "", "kind=slow": "kind=slow; "}.items():
        line = f'f(x, faults="{before}kind=crash, node=0, at=5s").show(window=(3, 9))'
        assert line in page.to_break(None, about | {"faults": plan})
    for change in ({"faults": None}, {"open": "db"}, {"design": {}}):
        assert page.to_break(None, about | {"faults": ""} | change) == ""

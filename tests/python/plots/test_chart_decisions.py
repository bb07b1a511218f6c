"""What a chart decides before it draws: its kind, the places of dimensions, names, and refusals."""

from math import inf, nan
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab._base import style
from distlab._plots import (
    chart,
    comparison,
    comparison_words,
    failure_panels,
    mean_course,
    quantity,
    real_points,
    ring,
)
from distlab._plots.content import Content
from distlab._plots.plan import make_plan
from distlab._plots.request import Request

OWN = ([1, 2], [3, 4])
TIMES = ["wait", "latency_mean", "latency_p50", "latency_p99", "2 * wait"]


def exact(**changes):
    return dl.sweep("queueing.analytic", threads=1, **{"system": "mmc"} | changes)


def station(**changes):
    return dl.sweep("queueing.station", **{"jobs": 60, "reps": 2, "threads": 1} | changes)


def content_of(data, **request):
    return Content(data, Request(**request))


def chart_of(data, **request):
    return chart.Chart(content_of(data, **request))


def grid(**coords):
    """All that a plan reads of a sweep."""
    shape = tuple(map(len, coords.values()))
    return SimpleNamespace(
        model=SimpleNamespace(_designs=(), _summary=[]), dims=tuple(coords), coords=coords, shape=shape
    )


@pytest.fixture(scope="module")
def ax():
    return style.canvas(None)[1]


def test_own_numbers_have_no_dimensions_or_columns():
    for argument in ("x", "y", "hue"):
        with pytest.raises((TypeError, ValueError), match="your own numbers"):
            content_of({"mine": OWN}, **{argument: "wait"})


def test_columns_of_named_sweeps_differ_in_dashes_while_there_are_enough():
    sweep = exact(servers=[1, 2])
    for count, has_dashes in {1: False, 2: True, 4: True, 5: False}.items():
        families = [line.family for line in content_of({"now": sweep}, y=TIMES[:count]).series]
        assert families == [("now", k) if has_dashes else None for k in range(count)]
    assert [line.family for line in content_of(sweep, y=TIMES[:2]).series] == [None, None]


def test_single_points_are_groups_of_bars_or_flat_lines():
    point = exact()
    bars = content_of({"a": point, "b": point}, y={"queue": "wait", "all": "latency_mean"}).series
    assert [(bar.name, list(bar.names)) for bar in bars] == [("queue", ["a", "b"]), ("all", ["a", "b"])]
    _, flat = content_of({"a": exact(servers=[4, 1, 2]), "b": point}, x="servers", y="wait").series
    assert (flat.name, flat.at.tolist(), flat.dots) == ("b", [1, 4], False)


def test_content_that_is_refused():
    sweep = exact(servers=[1, 2])
    for data, request, message in [
        ({"a": sweep, "b": exact(arrival_rate=[1, 2])}, {}, "same unit along x"),
        ({"a": OWN, "b": (["x", "y"], [1, 2])}, {}, "numbers along x and others names"),
        ((sweep, 3), {}, "expected a sweep"),
        ((sweep, "wait", abs), {}, "expected a sweep"),
        ("wait", {}, "expected a sweep"),
        (exact(), {"hue": "servers"}, "runs or single points"),
        (sweep, {"kind": "bars", "logy": True}, "bars start at 0"),
        (sweep, {"kind": "heat", "levels": {"goal": 1}}, "a heat map"),
        (sweep, {"x": "time", "kind": "bars"}, "not bars"),
        (sweep, {"y": "wait * system"}, "system is not a number"),
        (station(), {"x": "time", "y": "2 * servers"}, "no column that changes"),
        (dict.fromkeys(range(41), OWN), {}, "at most 40 lines, not 41"),
    ]:
        with pytest.raises((TypeError, ValueError), match=message):
            chart_of(data, **request)
    assert chart_of(dict.fromkeys(range(40), OWN)).kind == "lines"


@pytest.mark.parametrize(
    ("lines", "arguments", "kind"),
    [
        (7, {}, "lines"),
        (8, {}, "heat"),
        (8, {"hue": "servers"}, "lines"),
        (8, {"levels": {"goal": 1}}, "lines"),
        (40, {"y": "wait"}, "lines"),
        (41, {"y": "wait"}, "heat"),
    ],
)
def test_a_dense_grid_is_a_heat_map(lines, arguments, kind):
    sweep = exact(arrival_rate=range(10, 19), servers=range(1, lines + 1))
    assert chart_of(sweep, **arguments).kind == kind


def test_names_get_bars_which_lie_if_the_names_are_long(ax):
    for count, kind in {60: "bars", 61: "lines"}.items():
        assert chart_of(([f"n{k}" for k in range(count)], np.ones(count))).kind == kind
    sweep = exact(servers={"a" * 41: 1, "b": 2})
    for request, kind, is_lying in [
        ({}, "bars", True),
        ({"y": "wait"}, "bars", False),
        ({"y": "wait", "ylabel": "Wait"}, "bars", True),
        ({"logy": True}, "lines", False),
        ({"ax": ax}, "lines", False),
        ({"ax": ax, "kind": "bars"}, "bars", False),
    ]:
        made = chart_of(sweep, **request)
        assert (made.kind, made.lying) == (kind, is_lying), request
    assert chart_of({"a": sweep, "b": sweep}, y="wait").lying
    assert not chart_of(exact(servers={"a" * 40: 1, "b": 2})).lying


def test_useful_work_is_logarithmic_only_along_a_logarithmic_axis():
    sweep = exact(arrival_rate=[0.1, 2, 40])
    assert content_of(sweep, y="throughput").y.log
    assert not content_of(sweep, y="throughput", logx=False).y.log
    assert content_of(sweep, y="wait", logx=False).y.log
    assert not content_of(sweep, y="wait", logy=False).y.log


def test_a_line_has_one_colour_in_all_panels():
    first, second = content_of({"a": OWN, "b": OWN}).series
    panels = chart._group_by_panel([first._replace(panel=("left",)), second._replace(panel=("right",))])
    assert [[line.colour for line in lines] for lines in panels.values()] == [[0], [1]]


def test_the_places_of_dimensions():
    for sweep, request, places in [
        (grid(a="xyz", b=[1, 2]), {}, ("b", "a", ())),
        (grid(a="xyz", b=[1, 2]), {"longest": True}, ("a", "b", ())),
        (grid(a="wxyz", b=[1, 2, 3]), {"longest": True}, ("b", "a", ())),
        (grid(a=[1], b="xy"), {}, ("b", None, ())),
        (grid(a=[1, 2], b=[1]), {"hue": "a"}, ("b", "a", ())),
        (grid(a=[1, 2]), {"hue": "a"}, ("a", None, ())),
        (grid(a=[1, 2], b="xyz", c="wxyz", d="xy"), {"panels": 6}, ("a", "c", ("d", "b"))),
    ]:
        assert make_plan(sweep, None, **request)[:3] == places
    five = grid(**dict.fromkeys("abcde", np.array([1, 2])))
    assert make_plan(five, None, panels=inf).panels == ("c", "d", "e")
    for sweep, panels, message in [
        (five, 36, r"four dimensions.*sel\(e=1\)"),
        (five, 0, r"two dimensions.*sel\(c=1, d=1, e=1\)"),
        (grid(**dict.fromkeys("abcd", "xy")), 3, r"sel\(c='x', d='x'\)"),
    ]:
        with pytest.raises(ValueError, match=message):
            make_plan(sweep, None, panels=panels)


def test_the_places_of_dimensions_over_time(ax):
    two = grid(a="xyz", b="xy", c="x")
    for sweep, request, has_nodes, places in [
        (two, {}, False, ("a", ["b"])),
        (two, {}, True, (None, ["b", "a"])),
        (two, {"hue": "b"}, False, ("b", ["a"])),
        (grid(), {"hue": "b"}, False, (None, [])),
        (grid(a="xy"), {"ax": ax}, True, ("a", [])),
        (grid(a=range(40), b=range(6), c=range(6)), {}, True, ("a", ["b", "c"])),
        (grid(a=range(41)), {"kind": "heat"}, False, ("a", [])),
    ]:
        assert mean_course._assign_dimensions(sweep, Request(**request), has_nodes) == places
    for sweep, request, message in [
        (two, {"hue": "d"}, "hue must be"),
        (two, {"ax": ax}, "one value of b"),
        (grid(a=range(41)), {}, "not 41"),
        (grid(a=range(38), b=range(37)), {}, "36 panels"),
        (grid(**dict.fromkeys("abcd", "xy")), {}, "three dimensions"),
    ]:
        with pytest.raises(ValueError, match=message):
            mean_course._assign_dimensions(sweep, Request(**request), False)


def test_settings_in_formulas_are_numbers():
    for name, values, numbers in [
        ("servers", {"few": 1, "many": 4}, [1, 4]),
        ("capacity", [3, None], [3, nan]),
        ("service", ["2ms", "exponential(4ms)"], [0.002, 0.004]),
    ]:
        sweep = station(**{name: values})
        np.testing.assert_allclose(quantity.setting(sweep, name), numbers)
        assert quantity.setting(sweep.replay(0, 0), name) == numbers[0]


def test_a_failure_without_a_panel_is_told_by_its_range():
    sweep = exact(system="mmck", arrival_rate=100, capacity=[1, 3])
    assert failure_panels.in_words(content_of(sweep, y="loss")).split()[-5:] == ["25", "%", "to", "50", "%"]


def test_a_few_scattered_events_are_counted_instead_of_drawn(monkeypatch):
    sources = content_of(station(servers=[1, 2]), y="wait").sources
    shown = SimpleNamespace(sources=sources, column=SimpleNamespace(kind="count", name=""), y_title="Lost")
    for runs, words in [
        ([0, 4, 6, nan], "Lost: a total of 10 in 4 runs"),
        ([0, 5, 6, 0], ""),
        ([0, 0, 1, 1], ""),
    ]:
        monkeypatch.setattr(failure_panels.merged, "singles", lambda *_, runs=runs: np.array(runs))
        assert failure_panels.few_events(shown) == words


def test_a_comparison_has_lines_only_along_enough_numbers():
    for settings, along in [
        ({"servers": range(1, 13)}, None),
        ({"servers": range(1, 14)}, "servers"),
        ({"servers": [1, 2], "arrival_rate": [1, 2]}, None),
        ({"servers": [1, 2], "arrival_rate": {"a": 1, "b": 2, "c": 3}}, None),
        ({"servers": range(1, 8), "arrival_rate": [1, 2, 3]}, "arrival_rate"),
        ({"servers": range(1, 9), "arrival_rate": [1, 2, 3]}, None),
    ]:
        found = comparison._find_line_dim(comparison_words.Sides(exact(**settings).compare("servers")))
        assert (found and found[0]) == along, settings


def test_a_comparison_along_a_dimension_has_values_beside_differences():
    compared = exact(servers=[1, 2], arrival_rate=[50, 20, 80]).compare("servers")
    named = comparison_words.Sides(compared)
    _, (left, right) = style.panels(style.SIZE, 1, 2)
    change = comparison_words.leading.of_column(compared, "latency_mean")
    comparison._draw_lines(left, right, named, change, *comparison._find_line_dim(named))
    load = np.array([0.2, 0.5, 0.8])
    one_server = 10 / (1 - load)
    two_servers = 10 / (1 - (load / 2) ** 2)
    drawn = [line.get_ydata() for line in (*left.lines, *right.lines)]
    np.testing.assert_allclose(drawn, [one_server, two_servers, [0, 0, 0], two_servers - one_server])
    assert [text.get_text() for text in left.texts] == ["Servers: 1", "Servers: 2"]
    assert not right.texts


def test_a_comparison_says_why_it_finds_nothing():
    for sweep, method, finding in [
        (exact(servers=[1, 2]), "exact, no interval", "no difference"),
        (
            station(servers=[1, 2], reps=1),
            "1 repetition",
            "one repetition cannot tell a difference from noise",
        ),
    ]:
        named = comparison_words.Sides(sweep.compare("servers"))
        change = comparison_words.Change(sweep.column("wait"), np.ones(1), np.ones(1), np.array([False]))
        assert named.method() == method
        assert named.finding(change).endswith(f": {finding}")
        assert named.choice([change]) == "shown are the main results"
        assert named.choice([change._replace(clear=np.array([True])), change]).endswith("may be noise")
        for side in ("base", "value"):
            assert named.finding(change._replace(**{side: np.array([nan])})).endswith("one side has no value")


def test_two_values_get_the_digits_that_tell_them_apart():
    share = exact().column("loss")
    for *difference, texts in [
        (0.251, 0.942, True, ["25", "94"]),
        (0.251, 0.253, True, ["25.1", "25.3"]),
        (0.251, 0.253, False, ["25", "25"]),
        (0.5, 0.9996, True, ["50", "99.96"]),
        (0.501, 1, True, ["50", "100"]),
    ]:
        change = comparison_words.Change(share, *(np.array([part]) for part in difference))
        assert [text.split()[0] for text in comparison_words.values(change, 0)] == texts


def test_only_the_nearest_measurements_of_the_column_get_a_place():
    sweep = exact(arrival_rate=[10, 20], servers=[1, 2])
    settings = {"system": "mmc", "arrival_rate": "15/s", "servers": 2}
    usual = {"model": sweep.model.name, "metric": "wait", "real": 1, "setting": {}, "parameters": settings}

    def placed(*changes):
        rows = [SimpleNamespace(**usual | change) for change in changes]
        return [point[:3] for point in real_points.points(sweep, make_plan(sweep, None), "wait", rows)]

    other_system = {"parameters": settings | {"system": "mmck"}}
    assert placed(other_system) == [(15, (1,), ["system"])]
    assert placed(other_system, {}) == [(15, (1,), [])]
    assert not placed({"model": "other"}, {"metric": "loss"}, {"real": nan})
    assert not placed({"parameters": settings | {"servers": 3}}, {"parameters": {"arrival_rate": "high"}})
    for names, ending in {"abcdef": "e, f", "abcdefg": "e, f and 1 more"}.items():
        assert real_points.note([real_points.Point(0, (), list(names), None)], []).endswith(ending)


def test_a_large_ring_names_the_busiest_node_and_those_that_come_or_go():
    nodes = np.ones(9, [("stored", int), ("stored_after", int), ("load", float)])
    nodes[[1, 2, 3, 5]] = [(0, 1, 0), (0, 0, 0), (1, 0, 1), (1, 1, 2)]
    assert ring._colours(nodes)[1] == [5, 1, 3]
    assert ring._colours(nodes[:8])[1] == list(range(8))

"""What is done to an executed lesson on its way to a page, and where a guessed range is drawn."""

import base64
import io
import re
from types import SimpleNamespace
from unittest.mock import Mock

import numpy as np
import pytest

from distlab.lesson import _course_page, _export, _figure, _offline, _page, _range

pytestmark = pytest.mark.desktop


class Node(dict):
    """A part of a notebook, whose keys are also attributes."""

    def __init__(self, **items):
        super().__init__(items)
        vars(self).update(items)


def test_only_a_described_plot_without_html_becomes_html():
    png = {"image/png": "YQ=="}
    for alt, data, kinds in [
        ("A plot", png, ["text/html"]),
        ("", png, ["image/png"]),
        ("A plot", {}, []),
        ("A plot", png | {"text/html": ""}, ["image/png", "text/html"]),
    ]:
        notebook = Node(cells=[Node(outputs=[Node(data=data, metadata={"image/png": {"alt": alt}})])])
        assert list(_export.described(notebook).cells[0].outputs[0].data) == kinds


def test_the_title_is_the_first_heading_outside_code():
    cells = [
        Node(cell_type="code", source="# A comment"),
        Node(cell_type="markdown", source="## Part\n# `Raft`"),
    ]
    assert _export.title_of(Node(cells=cells)) == "Raft"
    assert _export.title_of(Node(cells=cells[:1])) == "Lesson"


def test_only_an_opaque_picture_with_few_colours_is_reduced(monkeypatch):
    from PIL import Image

    monkeypatch.setattr(_export, "PLOT_COLOURS", 8)
    for levels, alpha, is_reduced in [(2, 255, True), (2, 254, False), (3, 255, False)]:
        pixels = np.random.default_rng(1).integers(levels, size=(30, 30, 4), dtype=np.uint8)
        pixels[..., 3] = alpha
        file = io.BytesIO()
        Image.fromarray(pixels).save(file, "PNG", compress_level=0)
        text = base64.b64encode(file.getvalue()).decode()
        assert (len(_export.smaller(re.match(".*", text))) < len(text)) == is_reduced


def test_a_page_keeps_each_script_once_and_gets_a_core_only_for_live_figures(monkeypatch):
    monkeypatch.setattr(_offline.parts, "figures", lambda *_: "CORE")
    script = '<script type="module">const bytes = 1</script>'
    assert _offline.make_interactive(f"{script}text{script}</body>") == f"text{script}</body>"
    assert _offline.make_interactive("<p data-spec=1></body></body>") == "<p data-spec=1></body>CORE</body>"


def test_a_guess_folds_its_plot_or_else_all_that_follows():
    from bs4 import BeautifulSoup

    plot = '<div class="distlab-panel"><details class="result">plot</details></div>'
    answer = '<details class="answer">answer</details>'
    for below, folded in [
        (plot + answer, "plot"),
        (plot.replace("distlab-panel", "") + answer, ""),
        (plot + "text", "plottext"),
    ]:
        cell = '<div class="cell"><div><form class="dl-poll"></form></div>question</div>'
        page = _offline.close_below(f"<head></head><body><main><div>{cell}</div>{below}</main>footer</body>")
        assert (
            BeautifulSoup(page, "html.parser").select_one(".dl-rest").text
            == _page.plain(_offline.REST) + folded
        )
    assert _offline.close_below("<p>No guess") == "<p>No guess"


def test_a_page_ends_with_what_builds_on_it_and_with_its_neighbours(monkeypatch):
    monkeypatch.setattr(_course_page.CoursePage, "_link", lambda _, entry: entry["id"])
    monkeypatch.setattr(_course_page._sources, "terms_fold", lambda *_: "")
    course = {name: {"id": name, "path": name, "needs": ["a"], "leads_to": ["b", "d"]} for name in "abcd"}
    course["extra"] = {"id": "extra", "needs": ["a"]}
    for name, neighbours, words in [
        ("a", True, "These build on this one:\nd\nextra\n→ b"),
        ("c", True, "← b→ d"),
        ("d", True, "← c"),
        ("c", False, ""),
    ]:
        assert _page.plain(_course_page.CoursePage(course[name], course)._end(neighbours)) == words


def test_a_slide_has_the_sentences_that_fit_and_at_least_one(monkeypatch):
    monkeypatch.setattr(_figure, "NOTE_WIDTH", 6)
    assert _course_page._finding("[One](a). **Two**. Three. Four.") == "One. Two. Three."
    assert _course_page._finding("One two three four five. Six.") == "One two three four five."
    assert _course_page._finding("One.\n\nTwo.") == "One."


def test_the_label_of_a_range_points_to_its_nearest_corner():
    for label, corner, side in [((0, 16), (4, 20), "right"), ((5, 15), (6, 10), "left")]:
        ax = Mock()
        _range.Guess("", 10, 20).bar(ax, 5, 1, label)
        assert (ax.annotate.call_args.args[1], ax.annotate.call_args.kwargs["ha"]) == (corner, side)


def test_a_high_range_at_most_doubles_a_linear_axis(monkeypatch):
    monkeypatch.setattr(_range, "labels", SimpleNamespace(note=Mock()))
    for scale, high, tops, edge in [
        ("linear", 100, [], 11.2),
        ("linear", 150, [156], 11.2),
        ("linear", 900, [200], 11.2),
        ("log", 150, [], 10 * 101**0.012),
    ]:
        ax = Mock(
            get_xlim=lambda: (1, 101),
            get_ylim=lambda: (1, 100),
            get_xscale=scale.strip,
            get_yscale=scale.strip,
        )
        _range.Guess("", 10, high).bar_at(ax, 10)
        assert [call.args[1] for call in ax.set_ylim.call_args_list] == pytest.approx(tops)
        assert ax.fill_between.call_args.args[0][1] == pytest.approx(edge)

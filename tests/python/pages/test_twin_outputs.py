"""What a widget's twin displays, and what it tells a reader to type."""

from types import SimpleNamespace

import numpy as np
import pytest

from distlab._pages import twin


def test_a_call_as_it_is_typed():
    typed = twin.call("f", ["é", np.int64(2)], jobs=None, **{"db.workers": 3})
    assert typed == 'f(["é", 2], jobs=None, **{"db.workers": 3})'


def test_a_terminal_gets_only_the_visible_words():
    for html, words in {
        "a<img>b": "a\n[picture]\nb",
        "a<p hidden>b<br><br/><i>c</i>d</p>e": "ae",
        "a<a download>b</a><svg>c</svg><input hidden>d": "ad",
        "<pre><b>a</b>  b</pre>c  d": "a  b\nc d",
        "<li>a</li><li><p>b</p></li>": "- a\n- b",
        "<tr><th>a</th><td>b</td></tr>": "a  b",
    }.items():
        assert twin.words(html) == words


def test_the_variable_of_a_notebook_is_found(monkeypatch, tmp_path):
    variables = {"_": twin, "twin": twin}
    monkeypatch.setattr(twin.front_end, "shell", lambda: SimpleNamespace(user_ns=variables))
    cell = tmp_path / "cell.py"
    cell.write_text("game = twin.assigned(); games = [twin.assigned()]\nlong = (twin\n.assigned(\n))")
    exec(compile(cell.read_text(), cell, "exec"), variables)  # noqa: S102
    assert (variables["game"], variables["games"], variables["long"]) == ("game", [""], "long")
    assert (twin.name_of(twin), twin.name_of([""])) == ("twin", "")


@pytest.mark.desktop
def test_the_widget_is_displayed_once_and_its_twin_is_updated(monkeypatch):
    shown = []

    def display(data, update=None, **_):
        shown.append((data["text/plain"], update))

    monkeypatch.setattr("IPython.display.display", display)
    place = twin.Twin(SimpleNamespace(VBox=lambda: SimpleNamespace(model_id="1")))
    place.show("<p>first</p>")
    place.show("<p>second</p>", "plain")
    twin.Twin(None).show("alone")
    assert shown == [("", None), ("first", False), ("plain", True), ("alone", False)]

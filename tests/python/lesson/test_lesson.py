"""distlab.lesson without a notebook: what is refused, what is kept, what is drawn."""

import json
import re

import numpy as np
import pytest

import distlab as dl
from distlab._base import front_end
from distlab.lesson import Guess, OpenLesson, _figure, _page, _panel, _store


@pytest.fixture
def shown(monkeypatch, tmp_path):
    """What the lesson would put on the page; nobody is there."""
    monkeypatch.chdir(tmp_path)
    for name in ("DISTLAB_LIVE", "DISTLAB_FAST", "DISTLAB_BOOK", "DISTLAB_LEARNER", "DISTLAB_PREDICTIONS"):
        monkeypatch.delenv(name, raising=False)
    bodies = []
    monkeypatch.setattr(_page, "show", bodies.append)
    return bodies


@pytest.fixture
def lesson(shown):
    return OpenLesson("queues", 1)


def ask(lesson):
    outcomes = {"up": "It rises", "down": "It falls"}
    return lesson.guess("What happens?", outcomes=outcomes, right="up", number="Delay", unit="ms", at=2)


def plot(guess, delay):
    return dl.plot(([1, 2], [1, delay]), ylabel="Delay (ms)", guess=guess)


def test_text_is_rendered_and_escaped():
    assert (
        _page.inline("at 90 % **<b>** costs `1`")
        == "at 90\u00a0% <strong>&lt;b&gt;</strong> costs <code>1</code>"
    )


def test_panels_may_stand_in_rows():
    places = []
    _figure.draw(lambda axes: places.extend(ax.get_subplotspec() for ax in axes), panels=(2, 2))
    assert [(p.rowspan.start, p.colspan.start) for p in places] == [(0, 0), (0, 1), (1, 0), (1, 1)]


def test_first_commit_counts_and_is_stored(lesson):
    guess = ask(lesson)
    guess.commit("down", low=4, high=6)
    guess.commit("up", low=1, high=2)
    assert [(e["choice"], e["low"], e["right"], e["truth"]) for e in _store.load()] == [("down", 4, "", None)]
    plot(guess, 7)
    assert [(e["choice"], e["right"], e["truth"]) for e in _store.load()] == [("down", "up", 7)]


@pytest.mark.parametrize(
    ("option", "low", "high"),
    [("flat", 1, 2), ("", 1, 2), (None, 1, 2), ("up", 3, 1), ("up", 1, np.nan), ("up", 1, np.inf)],
)
def test_a_bad_commit_is_refused(lesson, option, low, high):
    guess = ask(lesson)
    with pytest.raises(ValueError, match="expected"):
        guess.commit(option, low=low, high=high)
    assert guess.committed is None


def test_a_result_is_written_out_and_needs_no_network(lesson, monkeypatch):
    panels = []
    monkeypatch.setattr(_panel, "show", lambda html, _: panels.append(html))
    plot(ask(lesson), 14_900)._ipython_display_()
    assert "14\u202f900" in panels[-1]
    for page in map(_page.page, panels):
        assert "http" not in re.sub(r'xmlns="[^"]*"|base64,[^"]*', "", page) and "url(" not in page
    assert "prefers" not in _page.CSS and "color:inherit" in _page.CSS


def test_fast_picks_the_size(lesson, monkeypatch):
    assert lesson.fast(100, 5) == 100
    monkeypatch.setenv("DISTLAB_FAST", "1")
    assert lesson.fast(100, 5) == 5


def test_predictions_file(shown, monkeypatch, tmp_path):
    entry = {"lesson": "L00.01", "question": "q", "low": 1, "high": 2, "truth": 1.5}
    assert _store.save(entry).name == "predictions.json"
    _store.save(entry | {"low": 0})
    _store.save(entry | {"question": "r"})
    assert [(e["question"], e["low"]) for e in _store.load()] == [("q", 1), ("r", 1)]
    _store.place().write_text("{broken")
    assert _store.load() == []
    _store.place().write_text(json.dumps({"predictions": [3, {"lesson": "x"}, entry]}))
    assert _store.load() == [entry]
    monkeypatch.setenv("DISTLAB_PREDICTIONS", "off")
    assert _store.save(entry) is None and _store.load() == []
    monkeypatch.setenv("DISTLAB_PREDICTIONS", str(tmp_path / "deep" / "mine.json"))
    assert _store.save(entry) == tmp_path / "deep" / "mine.json"


def test_guess_holds():
    guess = Guess("A", 1, 2)
    assert list(guess.holds([0.9, 1, 2, 2.1])) == [False, True, True, False]


def test_an_exported_page_is_alone_and_shows_experiments_only():
    nbformat = pytest.importorskip("nbformat")
    pytest.importorskip("nbconvert")
    from distlab.lesson import page

    hidden = nbformat.v4.new_code_cell("lesson.secret()", metadata={"tags": ["hide-input"]})
    hidden.outputs = [nbformat.v4.new_output("display_data", {"text/html": _page.page("<p>seen</p>")})]
    html = page(nbformat.v4.new_notebook(cells=[hidden, nbformat.v4.new_code_cell("dl.run()")]))
    assert "secret" not in html and "<p>seen</p>" in html and "run" in html
    assert not re.search(r"(src|href)=.https?:|import.{1,60}https?:", html)


def test_person(monkeypatch):
    for name in ("DISTLAB_LIVE", "DISTLAB_FAST", "DISTLAB_BOOK"):
        monkeypatch.delenv(name, raising=False)
    kernel = type("Kernel", (), {"_allow_stdin": True})()
    monkeypatch.setattr(front_end, "shell", lambda: type("Shell", (), {"kernel": kernel})())
    assert _page.person()
    kernel._allow_stdin = False  # nbclient and nbconvert
    assert not _page.person()
    kernel._allow_stdin = True
    monkeypatch.setenv("DISTLAB_FAST", "1")  # a class on slow machines still guesses first
    assert _page.person()
    monkeypatch.setenv("DISTLAB_BOOK", "1")
    assert not _page.person()
    monkeypatch.setenv("DISTLAB_LIVE", "1")
    assert _page.person()
    monkeypatch.setattr(front_end, "shell", lambda: None)
    assert _page.widgets() is None

"""A picture's description says what was drawn, and reaches the screen with the picture."""

import base64
from html.parser import HTMLParser

import numpy as np
import pytest

import distlab as dl
from distlab._base import style

formatters = pytest.importorskip("IPython.core.formatters")


def blank(xlabel="Time (s)", ylabel="Latency (ms)"):
    figure, ax = style.canvas(None)
    ax.set(xlabel=xlabel, ylabel=ylabel)
    return style.Picture(figure), ax


def tags_of(html):
    """Return (name, attributes) for each tag, as a browser reads them."""
    tags = []
    parser = HTMLParser()
    parser.handle_starttag = lambda name, attributes: tags.append((name, dict(attributes)))
    parser.feed(html)
    return tags


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ([1, 2, 3, 4], "rises from 1 ms to 4 ms."),
        ([7, 7, 7], "stays at 7 ms."),
        ([1, 9, 2], "starts at 1 ms, peaks at 9 ms (at 1 s) and ends at 2 ms."),
        ([8, 8, np.nan, 1, 9], "starts at 8 ms, dips to 1 ms (at 3 s) and ends at 9 ms."),
        ([9] * 5 + [0] * 5, "falls from 9 ms to 0 ms, mostly between 4 s and 5 s."),
        ([0, 9] * 20, "swings between 0 ms and 9 ms and ends at 9 ms."),
    ],
)
def test_a_line_is_told_by_its_ends_and_turns(values, words):
    picture, ax = blank()
    ax.plot(values, label="reads")
    axes = f"Latency (ms) against Time (s), from 0 s to {len(values) - 1} s."
    assert picture.description == f"{axes} “reads” {words}"


def test_the_axes_are_named_once_and_a_note_comes_last():
    picture, ax = blank()
    ax.plot([1, 2])
    ax.set_title("hollow: all runs agree", loc="right")
    assert style.Picture(picture.figure, "Latency (ms) against Time (s)").description == (
        "Latency (ms) against Time (s), from 0 s to 1 s. The line rises from 1 ms to 2 ms. "
        "Note: hollow: all runs agree."
    )


def test_an_empty_text_counts_only_as_the_field_of_a_table():
    picture, ax = blank("", "")
    ax.set_yticks([0], ["n0"])
    ax.text(0, 0, "")
    ax.text(1, 0, "lost")
    assert "n0 (lost)" in picture.description
    ax.set_xticks([0, 1], ["first", "second"])
    assert "n0 (empty, lost)" in picture.description


def test_bars_are_told_by_name_and_shares_as_percentages():
    picture, ax = blank("Design", "Lost (%)")
    ax.bar(["one", "three"], [0.25, 0.99999])
    style.percent_ticks(ax.yaxis)
    assert picture.description == "Lost (%) by Design. Values: 25 % for one, almost 100 % for three."


def test_a_heat_map_is_told_by_its_extremes():
    picture, ax = blank("Column", "Row")
    picture.figure.colorbar(ax.imshow([[5, 9], [2, np.nan]]), label="Delay (ms)")
    assert "Delay (ms), from 2 ms (at 0 and 1) to 9 ms (at 1 and 0)." in picture.description


def test_a_timeline_is_told_by_its_rows():
    picture, ax = blank(ylabel="")
    ax.barh([0, 0], [1, 2], left=[1, 4])
    ax.set_yticks([0, 1], ["S1", "S2"])
    assert picture.description == "Time (s). “S1” has 2 bars from 1 s to 6 s. Other rows: S2."


def test_a_sweep_names_its_lines_and_gives_their_numbers():
    service = {"steady": "10ms", "uneven": "exponential(10ms)"}
    queues = dl.sweep(
        "queueing.station", arrival_rate=[30, 60, 90], service=service, jobs=500, reps=2, seed=1
    )
    words = queues.plot(x="arrival_rate", y="latency_mean").description
    for name in service:
        last = 1000 * np.mean(queues.sel(service=name, arrival_rate=90).array["latency_mean"])
        assert f"to {last:.3g} ms" in words.partition(f"{name}” rises")[2].partition(". ")[0]


def test_a_fault_is_told_with_its_time():
    run = dl.run("consensus.raft", leader_crash=1, duration=2, seed=1, keep=["series"])
    assert "Marked: “leader crash” at 1" in run.plot(x="time", y="throughput").description


def test_the_description_follows_edits_and_not_drawing():
    picture = dl.plot({"mine": ([1, 2, 3], [10, 20, 30])})
    before = picture.description
    picture.png()
    assert picture.description == before and "from 10 to 30" in before
    picture.axes.set(ylabel="Cost", xlim=(1, 2))
    picture.axes.axhline(15, label="budget")
    picture.axes.plot([1, 2], [28, 12], label="theirs")
    for words in ("Cost", "“mine” rises from 10 to 20", "“theirs” falls from 28 to 12", "“budget” at 15"):
        assert words in picture.description


def test_unusual_figures_are_described_without_an_error():
    picture, ax = blank()
    ax.plot([], [])
    ax.plot([1, 2], [np.nan, np.inf])
    ax.bar([], [])
    ax.scatter([], [])
    ax.twinx().plot(np.array(["2020-01", "2020-02"], "datetime64[D]"), [1, 2])
    picture.figure.add_subplot(projection="polar").plot([0, 1])
    picture.figure.add_subplot(projection="3d").plot([0, 1], [0, 1], [0, 1])
    assert picture.description.startswith("Panel 1: Latency (ms) against Time (s).")


@pytest.mark.parametrize("kind", ["image/png", "image/svg+xml"])
def test_a_notebook_gets_one_image_with_the_description_as_its_alt(kind):
    name = '"><b>A & B</b>'
    picture = dl.plot({name: ([1, 2], [3, 4])})
    picture.svg = kind != "image/png"
    data, _ = formatters.DisplayFormatter().format(picture)
    assert set(data) == {kind, "text/html", "text/plain"}
    ((tag, attributes),) = tags_of(data["text/html"])
    assert tag == "img" and attributes["alt"] == picture.description and name in picture.description
    image = base64.b64decode(attributes["src"].removeprefix(f"data:{kind};base64,"))
    assert image == (data[kind].encode() if picture.svg else data[kind])


def test_a_walk_is_displayed_once_and_has_html_for_other_notebooks(monkeypatch):
    from distlab.lesson import walk

    shown = []
    monkeypatch.setattr("IPython.display.display", lambda data, **_: shown.append(data["text/html"]))
    tour = walk(dl.show("consensus.raft"), ("caption", "Look at the first election."))
    tour._ipython_display_()
    tour.is_in_lesson = True
    tour._ipython_display_()
    assert len(shown) == 1
    assert [tag for tag, _ in tags_of(tour._repr_html_())] == [tag for tag, _ in tags_of(shown[0])]

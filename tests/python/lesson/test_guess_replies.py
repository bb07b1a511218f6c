"""What a reader is asked to guess, and what a plot then says about their guess. No kernel is started."""

import pytest

import distlab as dl
import transcripts
from distlab.lesson import OpenLesson, _page, _panel

RATES = [20, 50, 80]
CURVES = {
    "curves": {"flat": ("It stays", [12, 12, 12]), "steep": ("It soars", [12.5, 20, 50])},
    "x": ("Load (1/s)", RATES),
    "y": "Latency (ms)",
    "right": "steep",
    "replies": {"flat": "Jobs wait.", "steep": "Yes."},
}
NUMBER = {"number": "The latency", "unit": "ms", "at": 50}


@pytest.fixture(autouse=True)
def printed_panels(monkeypatch):
    monkeypatch.setattr("IPython.display.display", print)
    monkeypatch.setattr(_page, "show", lambda html: print(transcripts.page(html)))
    monkeypatch.setattr(_panel, "show", lambda html, facts: print(transcripts.page(html), facts))


def ask(**question):
    return OpenLesson("queues", 1).guess("What happens?", **question)


def plot(guess, **options):
    """Plot the result, and display it as a notebook would."""
    sweep = dl.sweep("queueing.analytic", arrival_rate=RATES)
    picture = sweep.plot(y="latency_mean", guess=guess, **options)
    picture._ipython_display_()
    return picture


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

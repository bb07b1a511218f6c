"""Labels in any script: letters that the default font lacks come from other installed fonts, or are named."""

from __future__ import annotations

import os
import warnings

import pytest
from matplotlib import font_manager
from matplotlib.figure import Figure
from matplotlib.ft2font import FT2Font

import distlab as dl
from distlab._base import browser, fonts

NOWHERE = "\U000f1234"  # a private code point


def letter_of_another_font() -> str:
    """A letter that matplotlib's STIX font has, and its default font lacks."""
    own = FT2Font(font_manager.findfont("DejaVu Sans")).get_charmap()
    other = FT2Font(font_manager.findfont("STIXGeneral")).get_charmap()
    return chr(min(code for code in set(other) - set(own) if chr(code).isalpha()))


def test_labels_are_drawn_with_the_fonts_that_have_them() -> None:
    call = {"jobs": 50, "reps": 2}
    foreign = letter_of_another_font()
    with warnings.catch_warnings():
        warnings.simplefilter("error")  # matplotlib warns about a missing glyph
        picture = dl.sweep("queueing.station", service={foreign: "5ms", "быстро": "6ms"}, **call).plot()
        assert len(picture.png()) > 10_000
    unknown = dl.sweep("queueing.station", service={NOWHERE: "5ms", "b": "6ms"}, **call).plot()
    with pytest.warns(dl.DistlabWarning, match="no installed font has the letters"):
        unknown.png()


def test_the_advice_for_a_browser_works(monkeypatch: pytest.MonkeyPatch) -> None:
    manager, figure = font_manager.fontManager, Figure()
    text, uploaded = figure.text(0, 0, letter_of_another_font()), font_manager.findfont("STIXGeneral")
    own = font_manager.findfont("DejaVu Sans")
    only_own = [font for font in manager.ttflist if os.path.realpath(font.fname) == os.path.realpath(own)]
    monkeypatch.setattr(manager, "ttflist", only_own)
    monkeypatch.setattr(browser, "ACTIVE", True)
    with pytest.warns(dl.DistlabWarning, match=r"upload .*fontManager\.addfont"):
        fonts.cover(figure)
    manager.addfont(uploaded)
    fonts.cover(figure)
    assert "STIXGeneral" in text.get_fontfamily()

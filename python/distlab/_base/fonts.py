"""Fall back to other installed fonts for characters that matplotlib's font lacks, such as Chinese."""

from __future__ import annotations

import functools

from distlab._base import browser
from distlab._base.aliases import Figure
from distlab._base.checks import warn

PLAIN = 0x250  # code points below this are Latin letters, which every font has
ON_DESKTOP = "install one such as Noto Sans CJK"
IN_BROWSER = "upload one such as Noto Sans CJK, and call matplotlib.font_manager.fontManager.addfont(path)"


@functools.lru_cache(maxsize=512)
def _letters(path: str) -> frozenset[int]:
    from matplotlib.ft2font import FT2Font

    return frozenset(FT2Font(path).get_charmap())


@functools.lru_cache(maxsize=64)
def _find_fallback_fonts(letters: frozenset[int], _fonts: int) -> tuple[tuple[str, ...], str]:
    """Return the families of installed fonts that have these letters, and the letters that no font has.

    `_fonts`, the number of fonts, is only part of the cache's key: adding a font causes a new search.
    """
    from matplotlib import font_manager

    missing = set(letters)
    families = []
    fonts = [font for font in font_manager.fontManager.ttflist if not font.name.startswith("Last Resort")]
    for font in sorted(fonts, key=lambda font: (font.name, font.fname)):
        if not missing:
            break
        try:
            provided = missing & _letters(font.fname)
        except (OSError, RuntimeError):
            continue  # the file is gone or damaged
        if provided:
            missing -= provided
            families.append(font.name)
    return tuple(families), "".join(map(chr, sorted(missing)))


def cover(figure: Figure) -> None:
    """Add fallback fonts to each text in the figure that has letters which its own font lacks."""
    from matplotlib import font_manager
    from matplotlib.text import Text

    for text in figure.findobj(Text):
        non_latin = frozenset(ord(c) for c in text.get_text() if ord(c) >= PLAIN)
        if not non_latin:
            continue
        font_path = font_manager.findfont(text.get_fontproperties())
        missing_letters = non_latin - _letters(font_path)
        if missing_letters:
            families, unavailable_letters = _find_fallback_fonts(
                frozenset(missing_letters), len(font_manager.fontManager.ttflist)
            )
            text.set_fontfamily(list(dict.fromkeys([*text.get_fontfamily(), *families])))
            if unavailable_letters:
                advice = IN_BROWSER if browser.ACTIVE else ON_DESKTOP
                warn(
                    f"no installed font has the letters {unavailable_letters[:20]!r}; {advice}",
                    code="other",
                )

"""Measure once while a figure is drawn.

Matplotlib works out the ticks of an axis some fifteen times for one picture, and the size of each text about
six times. While a figure is drawn nobody else changes it, so an answer holds until what it was measured for
changes. The pixels are the same. Under a matplotlib whose methods have other names, nothing is remembered.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from distlab._base.aliases import Figure

if TYPE_CHECKING:
    from matplotlib.artist import Artist
    from matplotlib.axis import Axis


@contextlib.contextmanager
def once(figure: Figure) -> Iterator[None]:
    """Within this block, the axes and texts of this figure repeat their last answer to the same question."""
    from matplotlib.axis import XAxis, YAxis
    from matplotlib.text import Annotation, Text

    methods: dict[type, tuple[str, Callable[..., object]]] = {
        XAxis: ("_update_ticks", _of_axis),
        YAxis: ("_update_ticks", _of_axis),
        Text: ("_get_layout", _of_text),
        Annotation: ("_get_layout", _of_text),
    }
    with contextlib.ExitStack() as undo:
        for artist in figure.findobj(lambda found: type(found) in methods):
            name, question = methods[type(artist)]
            if hasattr(artist, name) and name not in vars(artist):
                setattr(artist, name, _remembering(artist, getattr(artist, name), question, figure))
                undo.callback(delattr, artist, name)
        yield


def _remembering(
    artist: Artist, method: Callable[..., object], question: Callable[..., object], figure: Figure
) -> Callable[..., object]:
    last: list[object] = [None, None]

    def answer(*args: object, **options: object) -> object:
        asked = (figure.dpi, args, options, question(artist))
        if asked != last[0]:
            last[:] = asked, method(*args, **options)
        return last[1]

    return answer


def _of_axis(axis: Axis) -> list[float]:
    """Ticks depend on the limits and length of the axis; shared ticks, on the axis that owns the locator."""
    owner = getattr(getattr(axis.get_major_locator(), "axis", None), "axes", axis.axes)
    return [*axis.get_view_interval(), *axis.axes.bbox.get_points().flat, *owner.bbox.get_points().flat]


def _of_text(text: Any) -> object:
    if text.get_wrap():
        return object()  # its lines depend on its place
    return text.get_text(), text.get_rotation(), text.get_ha(), text.get_va(), hash(text.get_fontproperties())

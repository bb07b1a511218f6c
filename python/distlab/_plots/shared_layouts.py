"""The layouts of the special kinds of pictures, which `distlab.plots` and the lessons share.

Each layout function takes `{title: source}` and its painter's arguments, and makes one panel per source.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import style
from distlab._base.aliases import Axes
from distlab._base.checks import short
from distlab._histories import clients
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import gantt as _gantt
from distlab._plots import heat as _heat
from distlab._plots import outcomes as _outcomes
from distlab._plots import over_time, overlays, scales
from distlab._plots import periods as _periods
from distlab._plots import ring as _ring
from distlab._plots import spans as _spans
from distlab._plots import waterfall as _waterfall
from distlab._plots.request import Guess, Request, WaitingGuess
from distlab._plots.scales import Scale
from distlab._traces import leadership

if TYPE_CHECKING:
    from distlab._base.style import Picture

Size = tuple[float, float]  # inches
WIDTH = 9.0
ROWS_MAX = 12  # a panel grows taller with its rows up to this number
PANELS_MAX = 12
HEADING = "heading"


class Layout(NamedTuple):
    """A paint function for each panel, and the size of the whole figure."""

    painters: Sequence[Callable[[Axes], object]]
    size: Size
    across: bool = False  # whether the panels are side by side instead of stacked
    scaled: bool = False  # whether y is an axis of values, on which a guess can be drawn

    @property
    def grid(self) -> tuple[int, int]:
        """The numbers of rows and columns."""
        return (1, len(self.painters)) if self.across else (len(self.painters), 1)

    def paint(self, axes: Sequence[Axes]) -> None:
        """Fill the panels."""
        for painter, ax in zip(self.painters, axes, strict=True):
            painter(ax)


def panels(data: Mapping[str, Any], paint: Callable[..., None], size: Size, across: bool = False) -> Layout:
    """A panel for each source, painted by `paint(ax, source, title=title)`."""

    def painter(title: str) -> Callable[[Axes], None]:
        return lambda ax: paint(ax, data[title], title=title)

    return Layout([painter(title) for title in data], size, across)


def _check_runs(runs: Mapping[str, object]) -> None:
    for run in runs.values():
        if isinstance(run, Sweep) or not hasattr(run, "tables"):
            raise TypeError(f"this picture needs a run or {{title: run}}, not {short(run)}")


def _stacked_size(count: int, rows: int) -> Size:
    return WIDTH, (0.9 + 0.28 * min(rows, ROWS_MAX)) * count + 0.4


def timeline(runs: Mapping[str, Run], **how: Any) -> Layout:
    """Lay out panels that show which node is the leader at each time."""
    traces = {title: run.trace for title, run in runs.items()}
    rows = max(len(trace.nodes) for trace in traces.values())
    return panels(traces, partial(leadership.paint, **how), _stacked_size(len(runs), rows))


def periods(runs: Mapping[str, Run], **how: Any) -> Layout:
    """Lay out panels that show periods, such as faults, along time."""
    _check_runs(runs)
    rows = max(len(_periods.rows_of(run)) for run in runs.values())
    return panels(runs, partial(_periods.paint, **how), _stacked_size(len(runs), rows))


def ring(runs: Mapping[str, Run]) -> Layout:
    """Lay out the runs' hash rings side by side."""
    _check_runs(runs)
    return panels(runs, _ring.paint, (max(WIDTH, 4.0 * len(runs)), 5.0), across=True)


def spans(runs: Mapping[str, Run], **how: Any) -> Layout:
    """Lay out a panel for each run that shows the parallel calls of one request."""
    _check_runs(runs)
    return panels(runs, partial(_spans.paint, **how), (max(WIDTH, 3.0 * len(runs)), 3.4), across=True)


def gantt(runs: Mapping[str, Run], **how: Any) -> Layout:
    """Lay out a Gantt chart for each run, all on one time scale."""
    _check_runs(runs)
    how.setdefault("stop", max(float(_gantt.rows_of(run)["end"].max()) for run in runs.values()))
    return panels(runs, partial(_gantt.paint, **how), (WIDTH, 2.6 * len(runs) + 0.4))


def waterfall(runs: Mapping[str, Run], **how: Any) -> Layout:
    """Lay out a panel for each run that follows one request through a graph of services."""
    _check_runs(runs)
    tallest = max(_waterfall.height(run, how.get("request", "first")) for run in runs.values())
    return panels(runs, partial(_waterfall.paint, **how), (WIDTH, tallest * len(runs)))


def history(sources: Mapping[str, object], **how: Any) -> Layout:
    """Lay out panels that show what clients asked and when they got a reply."""
    rows = max(len(clients.rows_of(source)[0]) for source in sources.values())
    size = (WIDTH, (1.0 + 0.42 * min(rows, ROWS_MAX)) * len(sources) + 0.3)
    return panels(sources, partial(clients.paint, **how), size)


def heat(results: Mapping[str, Any], **how: Any) -> Layout:
    """Lay out heat maps with a shared colour scale: of runs over time, or of sweeps over two parameters."""
    if all(isinstance(result, Sweep) for result in results.values()):
        return _heat_of_sweeps(results, **how)
    _check_runs(results)
    grids = [over_time.grid_of(run, how.get("column")) for run in results.values()]
    if len(grids) > 1:
        how.setdefault("most", max(float(np.nanmax(grid.values)) for grid in grids))
    size = (WIDTH, (1.0 + 0.32 * min(len(grids[0].keys), over_time.LABELS_MAX)) * len(results) + 0.3)
    return panels(results, partial(over_time.paint, **how), size)


def _heat_of_sweeps(sweeps: Mapping[str, Sweep], column: str | None = None, **how: Any) -> Layout:
    column = column or next(iter(sweeps.values())).main_column
    lines = [line for sweep in sweeps.values() for line in overlays.series_of((sweep, column), how.get("x"))]
    norm = _heat.colours(lines, Scale(""))

    def paint(ax: Axes, sweep: Sweep, title: str) -> None:
        overlays.heat(ax, sweep, column, norm=norm, **how)
        if title:
            _write_above(ax, title, fontsize=11, weight="bold")

    return panels(sweeps, paint, (style.SIZE[0], 3.2 * len(sweeps)))


def outcomes(data: Mapping[str, Any], **how: Any) -> Layout:
    """Lay out one panel that shows a table of named outcomes."""
    table = _outcomes.checked(data)
    return Layout([lambda ax: _outcomes.paint(ax, table, **how)], (WIDTH, 0.8 + 0.7 * len(table)))


def _write_above(ax: Axes, text: str, **look: Any) -> None:
    """Write a heading above a panel's existing titles and key."""
    from matplotlib.text import Text

    titles = {ax.get_title("left"), ax.get_title("center"), ax.get_title("right")} - {""}
    below = [
        artist for artist in ax.get_children() if isinstance(artist, Text) and artist.get_text() in titles
    ]
    below += [artist for artist in ax.texts if artist.get_gid() == HEADING]
    if below:
        frame: Any = ("axes fraction", below[-1])
        ax.annotate(text, (0, 1), (0, 4), frame, "offset points", va="bottom", gid=HEADING, **look)
    else:
        ax.set_title(text, loc="left", **look)


def _draw_guess(ax: Axes, guess: Guess, scaled: bool, at: float | None) -> None:
    x, y = (
        Scale(axis.get_label_text(), percent=any(t.get_text().endswith("%") for t in axis.get_ticklabels()))
        for axis in (ax.xaxis, ax.yaxis)
    )
    last = max((np.max(line.get_xdata(), initial=-np.inf) for line in ax.lines), default=0.0)
    if words := guess.draw_on(ax, x, y if scaled else None, float(last) if at is None else at):
        _write_above(ax, scales.folded(words, 70), fontsize=10, color=style.INK)


def _check_given_axes(ax: Axes | Sequence[Axes], count: int) -> list[Axes]:
    axes = [style.canvas(candidate)[1] for candidate in np.ravel(np.array(ax, object))]
    if len(axes) != count:
        raise ValueError(f"ax must have one axes for each of the {count} panels, but it has {len(axes)}")
    return axes


def picture(
    lay_out: Callable[..., Layout],
    data: object,
    ax: Axes | None,
    caption: str = "",
    /,
    *,
    title: str | None = None,
    slide: bool = False,
    guess: Guess | None = None,
    size: Size | None = None,
    **how: Any,
) -> Picture | Axes:
    """Draw the layout `lay_out(data, **how)`, and return the picture.

    If `ax` is given, draw into it and return it instead. It must hold one Axes for each panel.
    """
    Request(title=title, guess=guess)  # raises if the title or the guess is invalid
    layout = lay_out(data, **how)
    figure = None
    if ax is None:
        width, height = size or layout.size
        figure, axes = style.panels((width, height + (0.4 if title else 0)), *layout.grid)
    else:
        axes = _check_given_axes(ax, len(layout.painters))
    layout.paint(axes)
    if guess is not None and not (ax is None and isinstance(guess, WaitingGuess)):
        _draw_guess(axes[0], guess, layout.scaled, how.get("at"))
    if title and figure is None:
        _write_above(axes[0], title, fontsize=11, weight="bold")
    for other in axes[1:]:
        style.finish(None, other, "", "")
    finished = style.finish(
        figure, axes[0], "", title or caption or lay_out.__name__, title or "", slide=slide
    )
    if isinstance(finished, style.Picture) and isinstance(guess, WaitingGuess):
        return guess.hold(finished, guess.is_about(axes))
    return finished if ax is None else ax


def of_sources(
    lay_out: Callable[..., Layout], data: object, ax: Axes | None, alone: Size | None, /, **how: Any
) -> Picture | Axes:
    """Draw `{title: source}`, or a single source. `alone` is the figure size for a single source."""
    if not isinstance(data, Mapping):
        data = {how.pop("title", None) or "": data}
        how.setdefault("size", alone)
    if not 0 < len(data) <= PANELS_MAX:
        raise ValueError(f"a picture has 1 to {PANELS_MAX} panels, but {len(data)} sources were given")
    return picture(lay_out, data, ax, **how)


def of_painter(
    paint: Callable[..., None], data: object, ax: Axes | None, caption: str, /, **how: Any
) -> Picture | Axes:
    """Return the picture of a painter that puts all its data into one panel."""
    # The painter itself draws a plain range, a `dl.lesson.Guess`.
    if hasattr(how.get("guess"), "bar_at"):
        paint = partial(paint, guess=how.pop("guess"))

    def lay_out(data: object, **options: Any) -> Layout:
        # In these two kinds of plot the values lie along x, so y is not a value axis.
        scaled = caption not in ("distribution", "change")
        return Layout([lambda ax: paint(ax, data, **options)], style.SIZE, scaled=scaled)

    return picture(lay_out, data, ax, caption, **how)

"""`dl.plot`: choose the kind of picture, lay out its panels, and have the painter fill them."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, Literal

import numpy as np

from distlab._base import style
from distlab._base.aliases import Axes, Figure
from distlab._base.style import Picture
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import (
    bands,
    course,
    designs,
    failure_panels,
    flat_sweep,
    footnote,
    heat,
    painter,
    sample_panels,
    scales,
    series,
    with_guess,
)
from distlab._plots import real_points as _real
from distlab._plots.content import TIME, Content
from distlab._plots.painter import Painter
from distlab._plots.request import Columns, Guess, Request
from distlab._plots.series import Series

LINES_MAX, BARS_MAX = 40, 60
# With default arguments, a sweep is drawn as a heat map if its second dimension has at least this many
# values.
DENSE = 8
# In inches: a panel's width, the extra width for names, and the height of a panel below the main one.
WIDTH, NAMES_WIDTH, STRIP = 7.0, 1.6, 1.7
TEXT_LINE = 0.2  # inches


def plot(
    data: Sweep | Run | Mapping[str, object] | tuple[object, ...],
    x: str | None = None,
    y: Columns | None = None,
    hue: str | None = None,
    ax: Axes | None = None,
    *,
    xlabel: str | None = None,
    ylabel: str | None = None,
    title: str | None = None,
    kind: str | None = None,
    levels: Mapping[str, float | str] | None = None,
    real: Sequence[_real.Measured] | None = None,
    guess: Guess | None = None,
    theory: bool = True,
    band: bool = True,
    logx: bool | None = None,
    logy: bool | None = None,
    slide: bool = False,
) -> Picture | Any:  # Any: the caller's axes
    """Plot one result, or several in one picture.

    Parameters
    ----------
    data : Sweep, Run or dict
        A dict maps names to sweeps, runs, ``(sweep, "its own y")`` or your own ``(x values, y values)``.
    x : str, optional
        A dimension, a measured column, or "time" for the mean course of the repetitions with faults shaded.
        A test bed shows time if it has a fault and few points, or else throughput if its load varies.
    y : str, list or dict, optional
        A column, a formula such as "1 - success_ratio", or several with the same unit; a dict names them. The
        default is the model's headline metric if x changes it clearly, or else what x changes most.
    hue : str, optional
        The dimension that has a line for each value. A third and a fourth give panels.
    ax : matplotlib axes, optional
        Axes to draw into.
    xlabel, ylabel, title : str, optional
        The unit at the end of a label converts the numbers: "Lost (%)", "Outage (min)".
    kind : "lines", "bars" or "heat", optional
        By default bars where x has names. Without y, a dense grid is a heat map.
    levels : dict, optional
        Named horizontal lines, such as ``{"promise": "100ms"}``. Numbers are in SI units.
    real : Measurements, optional
        From ``dl.measurements``. Those that belong to the plot are drawn as diamonds.
    guess : optional
        The guess in a lesson, for which the plot then waits. It is drawn beside the result.
    theory, band : bool
        Whether to draw closed forms and confidence intervals.
    logx, logy : bool, optional
        Whether the axes are logarithmic, by default if that suits the values.
    slide : bool
        Make the figure 16:9, with large letters.

    Returns a Picture, whose ``figure`` and ``axes`` are matplotlib's; or ``ax`` if that is given.
    """
    request = Request(
        x, y, hue, ax, xlabel, ylabel, title, kind, levels, real, guess, theory, band, logx, logy
    )
    return draw(data, replace(request, slide=slide))


def draw(data: object, request: Request) -> Picture | Axes:
    """Plot `data` like `plot`, whose other arguments are given as a `Request`."""
    return with_guess.draw(lambda actual_request: _draw(data, actual_request), request)


def _draw(data: object, request: Request) -> Picture | Axes:
    if isinstance(data, Sweep) and request.x != TIME and sample_panels.is_meant(data, request.x):
        return sample_panels.plot(data, request)
    if isinstance(data, Sweep) and data.model._designs:
        request = designs.choose_x(data, request)
    if request.y is None and isinstance(data, Run | Sweep) and not getattr(data, "dims", ()):
        picture = course.overview(data, request)
        if picture is not None:
            return picture
    return Chart(Content(data, request)).draw()


class Chart:
    """Lays out the panels of a figure and draws a `Content` into them."""

    def __init__(self, content: Content) -> None:
        self.content = content
        self.request = content.request
        self.panels = _group_by_panel(content.series)
        self.first = next(iter(self.panels.values()))
        self.kind = self._choose_kind()
        self.words: list[str] = []
        self.title_notes: list[str] = []
        self.shapes: list[str] = []
        self.panel_of: dict[Axes, tuple[str, ...]] = {}  # the key of each panel of a grid
        if self.kind == "heat":
            self.request.refuse("a heat map", "levels", "real")
        elif len(self.first) > LINES_MAX:
            raise ValueError(
                f"a plot has at most {LINES_MAX} lines, not {len(self.first)}; select fewer with "
                'sweep.sel(...), or use kind="heat"'
            )
        names, request = self.first[0].names, self.request
        # If the caller names a column of a single sweep, keep the bars vertical: such code may read the
        # values back from the y axis.
        may_be_horizontal = request.y is None or request.ylabel is not None or len(content.sources) != 1
        may_be_horizontal = (
            may_be_horizontal and request.ax is None and not request._upright and len(self.panels) == 1
        )
        self.lying = (
            self.kind == "bars" and may_be_horizontal and bool(names) and not scales.side_by_side(names)
        )

    def _choose_kind(self) -> str:
        request, content, first = self.request, self.content, self.first
        if request.kind == "bars" and request.logy:
            raise ValueError("bars start at 0, so their axis cannot be logarithmic; leave kind= out for dots")
        if request.kind is not None:
            return request.kind
        is_grid = all(line.hue for line in first) and len(content.sources) == len(request.columns()) == 1
        may_choose = request.is_bare and request.hue is None and not (request.levels or request.real)
        is_grid = is_grid and not content.has_designs
        if is_grid and not content.over_time and len(first) >= (DENSE if may_choose else LINES_MAX + 1):
            return "heat"
        is_overlay = request.ax is not None and len(content.sources) == 1  # more sweeps may follow
        has_no_zero = content.y.log or not content.y.from_zero or content.column.choices
        has_too_many_bars = sum(len(line.at) for line in first) > BARS_MAX
        return "bars" if first[0].names and not (is_overlay or has_no_zero or has_too_many_bars) else "lines"

    def _naming(self) -> Literal["ends", "legend"]:
        """Return where lines are named: at their ends if the figure can make room there, else in a legend."""
        ax = self.request.ax
        has_margin = ax is None or ax.figure.figure.get_layout_engine() is not None
        return "ends" if has_margin and self.kind == "lines" and not self.first[0].names else "legend"

    def _paint(
        self, ax: Axes, content: Content, lines: list[Series], letters: int, named: bool = True
    ) -> None:
        """Draw lines into one panel, and add to `self.words` and `self.shapes` for the footnote."""
        x, y = content.x, content.y
        if self.kind == "heat":
            self.words += heat.paint(ax, lines, x, y, heat.colours(content.series, y), letters)
            return
        levels = content.request.heights(content.column, y)
        panel_painter = Painter(
            ax, x, y, self._naming() if named else "none", levels, letters=letters, lying=self.lying
        )
        panel_painter.agree = footnote.agreement(content)
        if len(lines) == 1 and not lines[0].name and lines[0].has_witness:
            is_exact = all(source.result.model.exact for source in content.sources)
            lines = [lines[0]._replace(name=lines[0].remark or ("model" if is_exact else "simulation"))]
        if self.kind == "bars":
            self.words += panel_painter.bars(series.with_names(lines, x.text))
        else:
            self.words += panel_painter.lines(lines)
        self.shapes += ["whiskers"] if self.kind == "bars" and panel_painter.shapes else panel_painter.shapes

    def _panel_size(self) -> tuple[float, float]:
        """Return the width and height, in inches, of a single panel with the names of its lines."""
        if self.lying:
            rows = sum(scales.folded(name, 36).count("\n") + 1 for name in self.first[0].names)
            return WIDTH + NAMES_WIDTH, 1.8 + 0.3 * max(rows, sum(len(line.at) for line in self.first))
        if self.kind == "heat":
            return WIDTH + NAMES_WIDTH, style.SIZE[1] + 0.3
        names = [scales.folded(line.name, painter.NAME_WIDTH) for line in self.first if line.name]
        is_named = names or self.request.levels or self.first[0].has_witness
        rows = sum(name.count("\n") + 1 for name in names) if self._naming() == "ends" else 0
        return WIDTH + (NAMES_WIDTH if is_named else 0), max(style.SIZE[1], 1.9 + TEXT_LINE * rows)

    def _draw_single(self) -> tuple[Figure | None, list[Axes]]:
        """Draw one main panel with panels of failures below it. Return the figure and its axes."""
        width, height = self._panel_size()
        extra_contents = self._select_failure_panels(
            1 if self.kind == "heat" or self.lying or self.request.slide else 3
        )
        if extra_contents:
            strip = height - 1.3 if self.lying or self.kind == "heat" else STRIP
            ratios = [height - 1.3] + [strip] * len(extra_contents)
            new_figure, axes = style.panels((width, 1.4 + sum(ratios)), len(ratios), 1, height_ratios=ratios)
            figure: Figure | None = new_figure
        else:
            figure, *axes = style.canvas(self.request.ax, (width, height))
        for ax, content in zip(axes, [self.content, *extra_contents], strict=True):
            self._paint(ax, content, content.series, scales.LETTERS, named=ax is axes[0])
            if self.kind == "heat":
                heat.colour_bar([ax], content.y)
            elif figure is not None and not self.lying:
                ax.set_ylabel(scales.folded(ax.get_ylabel(), 38 if ax is axes[0] else 18))
            if ax is not axes[-1] and not self.lying:
                ax.xaxis.label.set_visible(False)
                ax.tick_params(labelbottom=False)
        if extra_contents and not self.lying:
            _share_limits(axes, "x")
            axes[0].figure.align_ylabels(axes)
        return figure, axes

    def _draw_grid(self) -> tuple[Figure, list[Axes]]:
        """Draw small panels with the same axes: a third dimension from left to right, a fourth downwards."""
        count = len(self.panels)
        keys = list(self.panels)
        columns = len({key[-1] for key in keys})
        if columns > 6 or (columns > 3 and len(keys[0]) == 1):
            columns = min(4, math.ceil(math.sqrt(count)))
        rows = math.ceil(count / columns)
        width = 3.3 if columns <= 2 else 2.5
        height = max(2.9 if rows == 1 else 2.3, TEXT_LINE * len(self.first) if self.kind == "lines" else 0)
        layers = [self.content, *self._select_failure_panels(1 if rows <= 3 and self.kind != "heat" else 0)]
        heights = [height, 1.3][: len(layers)] * rows
        size = (2.2 + columns * width, 1.2 + sum(heights))
        figure, all_axes = style.panels(size, len(heights), columns, height_ratios=heights)
        for layer, content in enumerate(layers):
            axes = [ax for k, ax in enumerate(all_axes) if k // columns % len(layers) == layer]
            for spare in axes[count:]:
                spare.remove()
            self._fill_panels(axes[:count], content, columns, int(11 * width), content is layers[-1])
        return figure, [ax for ax in all_axes if ax in figure.axes]

    def _fill_panels(
        self, axes: list[Axes], content: Content, columns: int, letters: int, is_lowest: bool
    ) -> None:
        """Draw one metric into its panels of the grid. Only the outer panels get axis labels."""
        is_main = content is self.content
        is_legend = self._naming() == "legend"
        for k, (ax, (key, lines)) in enumerate(
            zip(axes, _group_by_panel(content.series).items(), strict=True)
        ):
            is_named = (k if is_legend else k % columns) == columns - 1 or lines[0].colour is not None
            is_left = k % columns == 0
            is_below = is_lowest and k + columns >= len(axes)
            self._paint(ax, content, lines, letters, is_main and is_named)
            self.panel_of[ax] = key
            if is_main:
                ax.set_title("\n".join(scales.folded(part, letters) for part in key), loc="left", fontsize=10)
            ax.set_xlabel(scales.folded(ax.get_xlabel(), letters) if is_below else "")
            ax.set_ylabel(scales.folded(ax.get_ylabel(), 24 if is_main else 14) if is_left else "")
            ax.tick_params(labelsize=9, labelleft=is_left, labelbottom=is_below)
            if ax.get_legend() is not None:
                style.legend(ax, beside=True)
        if self.kind == "heat":
            heat.colour_bar(axes, content.y)
        else:
            _share_limits(axes, "x")
            _share_limits(axes, "y")

    def _select_failure_panels(self, max_panels: int) -> list[Content]:
        """Return the failure metrics to plot in extra panels.

        Summaries of the remaining ones are stored in `self.title_notes`.
        """
        if self.content.has_designs and self.request.ax is None:
            sweep = self.content.sources[0].result
            assert isinstance(sweep, Sweep)
            self.title_notes = designs.describe_price(sweep)
            return failure_panels.of_designs(self.content, sweep)[:max_panels] if self.request.is_bare else []
        failures = failure_panels.of(self.content)
        candidates = [(failure, failure_panels.few_events(failure)) for failure in failures]
        plottable = [failure for failure, rare_note in candidates if not rare_note]
        self.title_notes = [rare_note for _, rare_note in candidates if rare_note] + [
            failure_panels.in_words(failure) for failure in plottable[max_panels:]
        ]
        self.title_notes += failure_panels.of_course(self.content)
        return plottable[:max_panels]

    def _annotate(self, axes: list[Axes]) -> str:
        """Mark the faults and the reader's guess, and explain a flat result. Return the guess as text."""
        content, request = self.content, self.request
        if content.over_time:
            results = {source.name: source.result for source in content.sources}
            for ax in axes:
                panel = self.panel_of.get(ax, next(iter(self.panels)))
                self.words += course.mark(
                    ax if self.kind == "lines" else None, results, content.x.factor, panel
                )
        if request.logx and (self.kind != "lines" or self.first[0].names):
            self.words.append("logx has no effect, as the values of x are evenly spaced")
        if request.ax is not None and self.kind == "heat":
            bands.write_key(request.ax, self.words)
        if content.over_time and all(np.isnan(line.mean).all() for line in self.first):
            note = "no value at any time with these settings"
            axes[0].text(0.5, 0.5, note, transform=axes[0].transAxes, ha="center", color=style.INK)
        if content.choice and content.choice.idle and len(content.sources) == 1:
            sweep, dim = content.sources[0].result, content.sources[0].plan.x
            assert isinstance(sweep, Sweep)
            reason = flat_sweep.reason(sweep, dim)
            if len(self.panels) > 1 or self.kind == "heat" or self.lying:
                self.words.append(reason)
                if request.ax is not None:
                    bands.write_key(request.ax, self.words)
            else:
                flat_sweep.write(axes[0], reason, sweep)
        if (
            request.ax is not None
            and request.real is not None
            and not any(line.points for line in self.first)
        ):
            bands.write_key(request.ax, [_real.note([], request.real)])
        if request.guess is None:
            return ""
        last = len(self.first[0].at) - 1 if self.kind == "bars" else float(self.first[0].at[-1])
        return request.guess.draw_on(axes[0], content.x, None if self.kind == "heat" else content.y, last)

    def draw(self) -> Picture | Axes:
        """Draw the chart, and return the picture or the axes that the caller passed."""
        content, request = self.content, self.request
        figure, axes = self._draw_single() if len(self.panels) == 1 else self._draw_grid()
        for ax in axes:
            for axis in (ax.xaxis, ax.yaxis):
                axis.label.set(fontsize=11, color=style.INK)
        guess_text = self._annotate(axes)
        if figure is None and (
            above := "\n".join(filter(None, (request.title, *self.title_notes, guess_text)))
        ):
            if axes[0].get_legend() is not None:
                axes[0].legend(frameon=False)
            axes[0].set_title(above)
        elif guess_text:
            if axes[0].get_legend() is not None:
                style.legend(axes[0], beside=True)
            above = "\n".join(filter(None, (scales.folded(guess_text, 80), axes[0].get_title("left"))))
            axes[0].set_title(above, loc="left", fontsize=10, color=style.INK)
        if log_axes := [name for name in "xy" if getattr(axes[0], f"get_{name}scale")() == "log"]:
            is_alone = "y" in log_axes and any(ax.get_yscale() != "log" for ax in axes)
            self.words.append(
                f"logarithmic {' and '.join(log_axes)}{' (y: of the main panel)' if is_alone else ''}"
            )
        has_theory = request.theory and self.kind != "heat"
        note = "" if figure is None else footnote.text(content, self.shapes, self.words, has_theory)
        models = ", ".join(dict.fromkeys(source.result.model.name for source in content.sources))
        caption = ": ".join(filter(None, (models, content.title())))
        title = content.title(self.kind == "heat") if request.title is None else request.title
        is_single = len(self.panels) == 1
        if request.title is None:
            title = "\n".join([title, *self.title_notes])
        return style.finish(figure, axes[0], note, caption, title, slide=request.slide, main=is_single)


def _group_by_panel(all_lines: Sequence[Series]) -> dict[tuple[str, ...], list[Series]]:
    """Group lines by their panel. A line without a panel appears in all of them."""
    keys = dict.fromkeys(line.panel for line in all_lines if line.panel) or [()]
    panels = {key: [line for line in all_lines if line.panel in ((), key)] for key in keys}
    names = list(dict.fromkeys(line.name for line in all_lines))
    if all(len(lines) >= len(names) for lines in panels.values()):
        return panels
    return {
        key: [line._replace(colour=names.index(line.name)) for line in lines] for key, lines in panels.items()
    }


def _share_limits(axes: Sequence[Axes], name: str) -> None:
    """Give the axis `name` ("x" or "y") the same limits in all panels, wide enough for each of them."""
    ends = [end for ax in axes for end in getattr(ax, f"get_{name}lim")()]
    for ax in axes:
        ax.set(**{f"{name}lim": (min(ends), max(ends))})

"""The style of all plots: colours that colour-blind readers can tell apart, a line style and marker for each
series, unobtrusive axes, and text large enough for a projector.

Matplotlib's global state is not changed: each `matplotlib.figure.Figure` is created and styled on its own, so
plots can be drawn from any thread, for example from a slider's callback.
"""

from __future__ import annotations

import contextlib
import io
import math
import textwrap
import threading
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base import fonts, labels, measured, on_screen, picture_output, plot_description, verbatim
from distlab._base.aliases import FilePath, JsonObject
from distlab._base.checks import boolean
from distlab._base.files import write_bytes
from distlab._base.units import number

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.axis import Axis
    from matplotlib.figure import Figure
    from matplotlib.text import Text
    from matplotlib.typing import ColorType, LineStyleType

INK = "#1a1a1a"  # closed forms, text
QUIET = "#666666"  # footnotes, spines
GRID = "#e4e4e4"
# Okabe and Ito's palette without its yellow, which is too light for lines on white.
COLOURS = ("#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#4D4D4D")
LINES: tuple[LineStyleType, ...] = ("-", (0, (6, 2)), (0, (2, 1.5)), (0, (7, 2, 1.5, 2)))
MARKERS = ("o", "s", "^", "v", "<", "P", "X")  # no diamond, which marks a real measurement
SIZE = (7.0, 4.3)  # inches
DPI = 150
PLAIN = (2e-5, 1e7)  # an axis that goes beyond these has powers of ten
SUPERSCRIPT = str.maketrans("-0123456789", "⁻⁰¹²³⁴⁵⁶⁷⁸⁹")
SLIDE = (12.8, 7.2)  # inches
NOTE_LETTERS, TITLE_LETTERS = 15.5, 8.6  # characters in an inch
LEGEND_WIDTHS = (68, 32)  # characters of an entry above the axes, and beside them
LEGEND_LINE = 0.16  # inches
_render_lock = threading.Lock()


class Look(NamedTuple):
    """Colour, line style and marker of one series."""

    colour: ColorType
    line: LineStyleType
    marker: str


def look(index: int, count: int) -> Look:
    """The look of series `index` of `count`; more series than colours are drawn in a colour scale."""
    marker = MARKERS[index % len(MARKERS)]
    if count <= len(COLOURS):
        return Look(COLOURS[index], "-", marker)
    import matplotlib

    scale = matplotlib.colormaps["viridis"]
    return Look(scale(0.92 * index / (count - 1)), LINES[index % len(LINES)], marker)


class _Footnote(NamedTuple):
    """The footnote of a picture, and what is needed to fold it again."""

    artist: Text
    unfolded: str
    width: int  # characters in a line


class Picture:
    """A plot that notebooks display. `.figure` and `.axes` are the matplotlib objects."""

    _main: Axes | None = None
    _footnote: _Footnote | None = None

    def __init__(self, figure: Figure, caption: str = "", main: Axes | None = None) -> None:
        self.figure, self._main = figure, main
        self.caption = caption
        self.svg = False  # True: notebooks get vector graphics instead
        self._places: dict[Axes, Any] = {}  # of the axes before the first layout

    @property
    def axes(self) -> Axes | list[Axes]:
        """The matplotlib axes, or a list of them if no panel is the main one. `figure.axes` has all."""
        found = [self._main] if self._main else list(self.figure.axes)
        return found[0] if len(found) == 1 else found

    @property
    def description(self) -> str:
        """What the plot shows, in words that are made from its data. Screen readers get this text."""
        with _render_lock:
            return plot_description.describe(self.figure, self.caption)

    def png(self, dpi: float = DPI) -> bytes:
        """The plot as PNG; the same figure always gives the same bytes."""
        return self._render("png", dpi, {"Software": None})

    def clashes(self) -> list[str]:
        """Which texts of the plot cover each other or the end of a line, or leave the figure."""
        return self.checked_png()[1]

    def checked_png(self) -> tuple[bytes, list[str]]:
        """The plot as PNG, and its `clashes`."""
        found: list[str] = []
        png = self._render("png", DPI, {"Software": None}, found)
        return png, found

    def _render(
        self, form: str, dpi: float, metadata: dict[str, Any], clashes: list[str] | None = None
    ) -> bytes:
        """Lay the figure out once, put its labels in their places, and draw it.

        `Figure.savefig` alone would lay it out, and so measure every text, for each of these steps again.
        """
        from matplotlib.backends.backend_agg import FigureCanvasAgg

        target, figure = io.BytesIO(), self.figure
        with _render_lock, measured.once(figure):
            fonts.cover(figure)
            if type(figure.canvas).__name__ == "FigureCanvasBase":
                FigureCanvasAgg(figure)
            engine, own_dpi = figure.get_layout_engine(), figure.dpi
            try:
                if engine is not None and figure.axes:
                    figure.dpi = dpi
                    self._reset_axes()
                    with contextlib.suppress(ValueError):  # a figure without room for its axes
                        engine.execute(figure)
                    figure.set_layout_engine("none")
                figure.dpi = labels.DPI
                labels.settle(figure)
                labels.SETTLED.add(figure)
                figure.dpi = dpi
                if type(figure.canvas) is FigureCanvasAgg and form == "png":
                    figure.canvas.print_png(target, metadata=metadata)
                else:
                    figure.savefig(target, format=form, dpi=dpi, metadata=metadata, facecolor="white")
                if clashes is not None:
                    clashes += labels.clashes(figure)
            finally:
                labels.SETTLED.discard(figure)
                figure.dpi = own_dpi
                if engine is not None:
                    figure.set_layout_engine(engine)
        return target.getvalue()

    def _reset_axes(self) -> None:
        """Put the axes where they were before the first layout: the result of a layout depends on it."""
        for ax in self.figure.axes:
            if ax.get_in_layout():
                ax.set_position(self._places.setdefault(ax, ax.get_position()))
                ax.set_in_layout(True)

    def _repr_mimebundle_(self, **_options: object) -> tuple[JsonObject, JsonObject]:
        with self._without_repeated_warnings():
            if self.svg:
                svg = self._render("svg", 72, {"Date": None}).decode()
                return picture_output.svg_bundle(svg, self.description)
            png = self.png()
        width, height = self.figure.get_size_inches()
        return picture_output.png_bundle(png, self.description, round(100 * width), round(100 * height))

    @contextlib.contextmanager
    def _without_repeated_warnings(self) -> Iterator[None]:
        """Within the block, the footnote has only the codes of the warnings that stand above the picture."""
        with on_screen.displaying():
            repeated = on_screen.find_repeated()
        if self._footnote is None or not repeated:
            yield
            return
        artist, unfolded, width = self._footnote
        original = artist.get_text()
        codes = {
            part: code for part in unfolded.split(" · ") for text, code in repeated.items() if text in part
        }
        if codes and original == _folded(unfolded, width):  # the user may have changed the text
            kept = [part for part in unfolded.split(" · ") if part not in codes]
            artist.set_text(_folded(" · ".join([*kept, on_screen.refer_to(codes.values())]), width))
        try:
            yield
        finally:
            artist.set_text(original)

    def save(self, path: FilePath) -> Path:
        """Write the plot to a file in the format of its extension: .png, .svg or .pdf."""
        target = Path(path)
        form = target.suffix.lstrip(".").lower()
        metadata: dict[str, dict[str, str | None]] = {
            "png": {"Software": "distlab"},  # by which `distlab guesses` recognises its earlier output
            "svg": {"Date": None},
            "pdf": {"CreationDate": None},
        }
        if form not in metadata:
            raise ValueError(
                f"cannot save a picture as {target.name!r}: the file must end in .png, .svg or .pdf"
            )
        write_bytes(target, [self._render(form, DPI, metadata[form])])
        return target

    def __repr__(self) -> str:
        text = f"<Picture {self.caption}"
        return (text if len(text) < 96 else text[:95] + "…") + ">"


def check_axes(ax: object) -> None:
    """Raise TypeError unless this can be the argument `ax`."""
    if ax is not None and not (hasattr(ax, "plot") and hasattr(ax, "set_xlabel")):
        raise TypeError(f"ax must be matplotlib axes, not {ax!r:.60}")


def canvas(ax: Axes | None, size: tuple[float, float] = SIZE) -> tuple[Figure | None, Axes]:
    """(figure, axes): a new styled figure, or None and the caller's own axes."""
    if ax is not None:
        check_axes(ax)
        verbatim.spare(ax)
        return None, ax
    figure, (ax,) = panels(size, 1, 1)
    return figure, ax


def dressed(ax: Axes) -> Axes:
    """The axes with the spines, ticks and grid of all plots."""
    ax.spines[["top", "right"]].set_visible(False)
    ax.spines[["left", "bottom"]].set_color(QUIET)
    ax.tick_params(colors=INK, labelsize=10, color=QUIET)
    ax.grid(True, color=GRID, linewidth=0.8)
    ax.set_axisbelow(True)
    return ax


def panels(size: tuple[float, float], rows: int, columns: int, **grid: Any) -> tuple[Figure, list[Axes]]:
    """A new styled figure with its panels, row by row. `grid` goes to `Figure.subplots`."""
    from matplotlib.figure import Figure

    figure = Figure(figsize=size, facecolor="white")
    figure.set_layout_engine("constrained", w_pad=0.08, h_pad=0.08)
    return figure, [dressed(ax) for ax in figure.subplots(rows, columns, squeeze=False, **grid).flat]


def finish(
    figure: Figure | None,
    ax: Axes,
    note: str,
    caption: str,
    title: str = "",
    *,
    slide: bool = False,
    main: bool = False,
) -> Picture | Axes:
    """The caller's own axes, or the finished Picture with its title and its footnote.

    main: the other panels only accompany `ax`, so that this is the picture's `axes`.
    """
    for axis in (ax.xaxis, ax.yaxis):
        axis.label.set_fontsize(11)
        axis.label.set_color(INK)
    if figure is None:
        if slide:
            raise ValueError("slide=True sizes a whole figure, so it cannot be used with ax=")
        verbatim.keep(ax)
        return ax
    _grow_for_legend(figure, ax)
    zoom = _fit_slide(figure) if boolean("slide", slide) else 1.0
    small, inches = min(zoom, 1.3), figure.get_figwidth()
    if title:
        title = "\n".join(_filled(line, int(TITLE_LETTERS * inches / zoom)) for line in title.split("\n"))
        figure.suptitle(title, x=0.012, ha="left", fontsize=12.5 * zoom, weight="bold", color=INK)
    picture = Picture(figure, caption, ax if main else None)
    if note:
        width = int(NOTE_LETTERS * inches / small)
        artist = figure.supxlabel(_folded(note, width), x=0.012, ha="left", fontsize=8 * small, color=QUIET)
        picture._footnote = _Footnote(artist, note, width)
        note = artist.get_text()
    if title and not slide:
        figure.set_figheight(figure.get_figheight() + 0.22 * title.count("\n") + 0.13 * note.count("\n"))
    verbatim.keep(ax)
    return picture


def _filled(text: str, width: int) -> str:
    """On several lines, with no break before a percent sign."""
    return textwrap.fill(text.replace(" %", "\0%"), width).replace("\0%", " %")


def _fit_slide(figure: Figure) -> float:
    """Make the figure 16:9, and its letters and lines larger by the factor that is returned."""
    from matplotlib.collections import PathCollection
    from matplotlib.lines import Line2D
    from matplotlib.text import Text

    zoom = min(1.7, 1.1 * SLIDE[0] / figure.get_figwidth(), 1.1 * SLIDE[1] / figure.get_figheight())
    figure.set_size_inches(SLIDE)
    for text in set(figure.findobj(Text)):
        text.set_fontsize(zoom * float(text.get_fontsize()))
    for line in set(figure.findobj(Line2D)):
        line.set(linewidth=zoom * line.get_linewidth(), markersize=zoom * line.get_markersize())
    for dots in set(figure.findobj(PathCollection)):
        dots.set_sizes(zoom**2 * dots.get_sizes())
    return zoom


def _folded(note: str, width: int) -> str:
    """The footnote in lines that fit below the axes, broken between its parts."""
    lines = [""]
    for part in note.split(" · "):
        longer = f"{lines[-1]} · {part}" if lines[-1] else part
        if len(longer) <= width:
            lines[-1] = longer
        else:
            lines += textwrap.wrap(part, width)
    return "\n".join(line for line in lines if line)


def legend(ax: Axes, heading: str | None = None, beside: bool = False) -> None:
    """A legend above the axes, where it covers no data, or beside them if it is long."""
    handles, labels = ax.get_legend_handles_labels()
    if not handles:
        return
    below = len(handles) <= 8 and not beside
    width = LEGEND_WIDTHS[0 if below else 1]
    labels = [_wrapped(label, width) for label in labels]
    place: dict[str, Any] = {"loc": "lower left", "bbox_to_anchor": (-0.01, 1.0), "ncols": _columns(labels)}
    if not below:
        place = {"loc": "upper left", "bbox_to_anchor": (1.01, 1.02), "ncols": 1 + len(handles) // 19}
    box = ax.legend(
        handles,
        labels,
        title=heading and _wrapped(heading, width),
        frameon=False,
        fontsize=10,
        title_fontsize=10,
        alignment="left",
        handlelength=2.4,
        columnspacing=1.4,
        borderaxespad=0.2,
        **place,
    )
    for text in (*box.get_texts(), box.get_title()):
        text.set_color(INK)


def _wrapped(text: str, width: int) -> str:
    """A long text of a legend on several lines."""
    return text if len(text) <= width or "\n" in text else textwrap.fill(text, width)


def _grow_for_legend(figure: Figure, ax: Axes) -> None:
    """Make the figure taller if its legend has so many lines that it would crowd the axes or be cut off."""
    box = ax.get_legend()
    if box is None or not any("\n" in text.get_text() for text in box.get_texts()):
        return
    entries = box.get_texts()
    lines = sum(text.get_text().count("\n") + 1.5 for text in entries)
    extra = lines - 6 if len(entries) <= 8 else lines / (1 + len(entries) // 19) - 20
    figure.set_figheight(figure.get_figheight() + max(0, extra) * LEGEND_LINE)


def _columns(labels: list[str]) -> int:
    """The number of legend columns that fit above the axes."""
    widths = [len(label) + 8 for label in labels]  # in characters, with the line and the gaps
    return len(labels) if sum(widths) <= 80 else max(1, min(len(labels), 80 // max(widths)))


def minus(text: str) -> str:
    """A number with a typographic minus sign instead of a hyphen."""
    return text.replace("-", "\u2212")


def tick_text(value: float, start: float, end: float, log: bool = False) -> str:
    """A tick of the axis from start to end. Its ticks are all plain numbers, or all have powers of ten."""
    largest, smallest = max(abs(start), abs(end)), min(abs(start), abs(end))
    width = abs(end - start) / largest if largest > 0 else 1.0
    digits = min(15, 4 - math.floor(math.log10(width))) if 0 < width < 1 else 4
    if value == 0 or not math.isfinite(value):
        return minus(number(value))
    if largest < PLAIN[1] and (smallest if log else largest / 10) >= PLAIN[0]:
        return minus(number(value, digits) if abs(value) >= 1e-4 else f"{value:.9f}".rstrip("0").rstrip("."))
    mantissa, _, power = f"{value:.{digits - 1}e}".partition("e")
    mantissa, ten = mantissa.rstrip("0").rstrip("."), "10" + str(int(power)).translate(SUPERSCRIPT)
    return ten if log and mantissa == "1" else f"{minus(mantissa)}×{ten}"


def plain_log(axis: Axis, values: Collection[float]) -> None:
    """Label a logarithmic axis with plain numbers: 0.1, 1, 10, and 2 and 5 in between if it is short."""
    from matplotlib.ticker import FixedLocator, FuncFormatter, LogLocator, NullFormatter

    low, high = min(values), max(values)
    decades = math.log10(high / low) if low > 0 else 1.0
    if decades < 0.5:
        from matplotlib.ticker import MaxNLocator

        axis.set_major_locator(MaxNLocator(6, steps=[1, 2, 5, 10]))
        axis.set_minor_locator(FixedLocator([]))
    else:
        inner = (1.0, 2.0, 5.0) if decades <= 2.6 else (1.0,)
        axis.set_major_locator(LogLocator(10, subs=inner, numticks=12))
    axis.set_major_formatter(FuncFormatter(lambda v, _: tick_text(v, *axis.get_view_interval(), log=True)))
    axis.set_minor_formatter(NullFormatter())


def percent_ticks(axis: Axis) -> None:
    """Write the fractions on an axis as percentages. The numbers that are drawn stay fractions."""
    from matplotlib.ticker import FuncFormatter

    def text(value: float, _: object) -> str:
        start, end = axis.get_view_interval()
        return tick_text(100 * value, 100 * start, 100 * end, axis.get_scale() == "log") + "\u202f%"

    axis.set_major_formatter(FuncFormatter(text))


def plain_ticks(axis: Axis) -> None:
    """Label a linear axis without a separate offset or factor."""
    from matplotlib.ticker import FuncFormatter

    axis.set_major_formatter(FuncFormatter(lambda v, _: tick_text(v, *axis.get_view_interval())))

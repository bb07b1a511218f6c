"""Pictures that compare results: `distlab.plots.lines({"now": sweep, "tuned": (other, "latency_p99")})`.

Every function draws on `ax=` where axes are given, else it returns a picture with `.save(path)`. Names stand
beside what they name and find their own places.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, overload

from distlab._base.aliases import Axes
from distlab._plots import compared, over_time
from distlab._plots.compared import Histograms, Lines

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


__all__ = [
    "bars", "change", "distribution", "heat", "history", "lines", "periods", "ring", "runs", "spans",
    "timeline", "waterfall",
]  # fmt: skip


@overload
def lines(data: Lines, ax: None = None, **look: Any) -> Picture: ...
@overload
def lines(data: Lines, ax: Axes, **look: Any) -> Axes: ...
def lines(data: Lines, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """Lines with intervals, and closed forms where the models know them.

    `data` maps names to a sweep, (sweep, column), (sweep, column, function of the column), or (x, y[, half
    width]) in the units of the axes; a half width may have two rows, below and above. `x` and `y` rename the
    axes; `logx` and `logy` choose the scales.
    """
    return compared.pictured(compared.lines, data, ax=ax, **look)


@overload
def bars(data: Lines, ax: None = None, **look: Any) -> Picture: ...
@overload
def bars(data: Lines, ax: Axes, **look: Any) -> Axes: ...
def bars(data: Lines, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """One bar for each name or category, with its interval; `data` is as for `lines`."""
    return compared.pictured(compared.bars, data, ax=ax, **look)


@overload
def runs(data: Lines, ax: None = None, **look: Any) -> Picture: ...
@overload
def runs(data: Lines, ax: Axes, **look: Any) -> Axes: ...
def runs(data: Lines, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """Every repetition of a sweep as a dot; `relative=True` shows them in per cent of the closed form."""
    return compared.pictured(compared.runs, data, ax=ax, **look)


@overload
def heat(result: Sweep | Run, column: str | None = None, ax: None = None, **look: Any) -> Picture: ...
@overload
def heat(result: Sweep | Run, column: str | None = None, ax: Axes = ..., **look: Any) -> Axes: ...
def heat(
    result: Sweep | Run, column: str | None = None, ax: Axes | None = None, **look: Any
) -> Picture | Axes:
    """One column of a sweep over two parameters, as colours with numbers.

    Of a run that kept a series with a key (each stage, each service): the column over time, a row for each
    key; `names` names the rows, and `most` ends the scale of colours.
    """
    paint = over_time.paint if hasattr(result, "series_data") else compared.heat
    return compared.pictured(paint, result, column, ax=ax, **look)


@overload
def distribution(data: Histograms, ax: None = None, **look: Any) -> Picture: ...
@overload
def distribution(data: Histograms, ax: Axes, **look: Any) -> Axes: ...
def distribution(data: Histograms, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """The share of values at most each value; with `tail=True` the share above it, on a logarithmic axis.

    `data` maps names to runs, sweeps or (result, histogram metric).
    """
    return compared.pictured(compared.distribution, data, ax=ax, **look)


@overload
def change(
    before: Mapping[str, object], after: Mapping[str, object], ax: None = None, **look: Any
) -> Picture: ...
@overload
def change(before: Mapping[str, object], after: Mapping[str, object], ax: Axes, **look: Any) -> Axes: ...
def change(
    before: Mapping[str, object], after: Mapping[str, object], ax: Axes | None = None, **look: Any
) -> Picture | Axes:
    """Before and after for each name: two dots with intervals, joined by an arrow."""
    return compared.pictured(compared.change, before, after, ax=ax, **look)


@overload
def periods(run: Run, ax: None = None, **look: Any) -> Picture: ...
@overload
def periods(run: Run, ax: Axes, **look: Any) -> Axes: ...
def periods(run: Run, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """What lasts for a while, such as faults and suspicions: a row for each, a bar for each period.

    The run keeps output tables with the columns `start` and `end`. `names` renames the rows.
    """
    from distlab._plots import periods as _periods

    return compared.pictured(_periods.paint, run, ax=ax, size=(9.0, 3.0), **look)


@overload
def ring(run: Run, ax: None = None, **look: Any) -> Picture: ...
@overload
def ring(run: Run, ax: Axes, **look: Any) -> Axes: ...
def ring(run: Run, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """The hash ring of a run made with `keep=["points", "nodes"]`: who owns which arcs, and which move."""
    from distlab._plots import ring as _ring

    return compared.pictured(_ring.paint, run, ax=ax, size=(5.0, 5.4), **look)


@overload
def spans(run: Run, ax: None = None, **look: Any) -> Picture: ...
@overload
def spans(run: Run, ax: Axes, **look: Any) -> Axes: ...
def spans(run: Run, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """The parallel calls of one request, in a run made with `keep="calls"`: a bar for each.

    They stand in the order of their replies. `request` chooses one of several requests; grey is waiting.
    """
    from distlab._plots import spans as _spans

    return compared.pictured(_spans.paint, run, ax=ax, size=(9.0, 3.8), **look)


@overload
def waterfall(run: Run, ax: None = None, request: int | str = "first", **look: Any) -> Picture: ...
@overload
def waterfall(run: Run, ax: Axes, request: int | str = "first", **look: Any) -> Axes: ...
def waterfall(run: Run, ax: Axes | None = None, request: int | str = "first", **look: Any) -> Picture | Axes:
    """One request through a graph of services, in a run made with `keep="spans"`: a row for each attempt.

    `request` is the number of a traced request, or "first", "slowest", "largest" (most spans), "failed" or
    "hedged". The time axis reaches at least `stop` seconds.
    """
    from distlab._plots import waterfall as _waterfall

    size = (9.0, _waterfall.height(run, request))
    return compared.pictured(_waterfall.paint, run, ax=ax, size=size, request=request, **look)


@overload
def timeline(run: Run, ax: None = None, **look: Any) -> Picture: ...
@overload
def timeline(run: Run, ax: Axes, **look: Any) -> Axes: ...
def timeline(run: Run, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """Who leads when, in a run made with `trace=True`; `state` shows another state of its nodes."""
    from distlab._traces import reigns

    return compared.pictured(reigns.paint, run.trace, ax=ax, size=(9.0, 2.6), **look)


@overload
def history(source: object, ax: None = None, **look: Any) -> Picture: ...
@overload
def history(source: object, ax: Axes, **look: Any) -> Axes: ...
def history(source: object, ax: Axes | None = None, **look: Any) -> Picture | Axes:
    """What clients asked and when they got a reply: a row for each client, a bar for each request.

    `source` is a History, or a run made with `keep="history"`. Operations that prove the history wrong are
    red; `points=True` marks when each request of a correct one may have taken effect. `start` and `stop`
    choose a part.
    """
    from distlab._histories import clients

    return compared.pictured(clients.paint, source, ax=ax, size=(9.0, 2.6), **look)

"""What the painter draws: named lines, from sweeps, runs or the caller's own numbers."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, TypeGuard

import numpy as np
from numpy.typing import ArrayLike

from distlab._base.aliases import Array
from distlab._base.descriptors import Column, Field
from distlab._outputs import design_choices
from distlab._plots import captions
from distlab._plots import real_points as _real
from distlab._plots.plan import Plan, dim_field, is_numeric, suits_log

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._plots.quantity import Quantity

# The members of a Series, apart from `at`, that have a value for each x position.
ALONG = ("mean", "low", "high", "theory", "agree", "typical", "failed", "point", "warned")
# Placeholders that describe x and y of plain numbers from the caller.
NO_FIELD, NO_COLUMN = Field(name="x"), Column(name="y")


class Series(NamedTuple):
    """One named line: in SI units when it is made, and in those of the axes once it is `converted`."""

    name: str
    at: Array
    mean: Array
    low: Array
    high: Array
    x: Field | Column | None = NO_FIELD  # None: a single point
    column: Column = NO_COLUMN
    names: Sequence[str] = ()  # the names of the x positions; empty if x is numeric
    # Whether the x values are spaced to suit a logarithmic axis.
    logx: bool = False
    theory: Array | None = None  # `theory` to `remark` have the same meaning as in Quantity
    agree: Array | None = None
    typical: Array | None = None
    failed: Array | None = None
    failure: str = ""
    remark: str = ""
    real: Array | None = None  # measurements: rows of x, value and both limits
    points: Sequence[_real.Point] = ()  # the measurements behind the rows of `real`
    panel: tuple[str, ...] = ()  # the settings of its panel
    # The dimension that distinguishes the lines, and this line's value in it.
    hue: tuple[Field, str] | None = None
    # (name, number): lines with the same name share a colour, and lines with the same number a dash pattern.
    family: tuple[str, int] | None = None
    # The index of the line's colour, or None to use its position among the lines.
    colour: int | None = None
    tags: Sequence[str] = ()  # labels of unrelated points, which are not joined by a line
    dots: bool = True  # whether its points have markers
    steps: bool = False  # each value holds until the next
    # For each x position, the number of the corresponding point in the sweep.
    point: Array | None = None
    warned: Array | None = None  # the flags of the warnings at each place

    @property
    def has_witness(self) -> bool:
        """Whether the line is drawn with a closed form or a real measurement to compare it with."""
        return self.real is not None or (self.theory is not None and bool(np.isfinite(self.theory).any()))

    def taken(self, order: Array) -> Series:
        """Return the line with only the points at the indices `order`, in that order."""
        parts = {key: getattr(self, key) for key in ("at", *ALONG)}
        return self._replace(**{key: part[order] for key, part in parts.items() if part is not None})

    def converted(self, x_factor: float, change: Callable[[Array], Array]) -> Series:
        """Return the line in other units. `change` converts the values, and must accept infinite limits."""
        with np.errstate(all="ignore"):
            theory, typical = (None if part is None else change(part) for part in (self.theory, self.typical))
            mean, from_low, from_high = change(self.mean), change(self.low), change(self.high)
        x_factor = 1.0 if self.names else x_factor
        real = self.real
        if real is not None:
            real = np.column_stack([real[:, 0] * x_factor, change(real[:, 1:])])
        low = np.minimum(from_low, from_high)
        high = np.maximum(from_low, from_high)
        at = self.at * x_factor
        return self._replace(at=at, mean=mean, low=low, high=high, theory=theory, typical=typical, real=real)


def is_own(value: object) -> TypeGuard[tuple[ArrayLike, ...]]:
    """Return whether a value is the caller's own numbers: (x, y) or (x, y, half width)."""
    return isinstance(value, tuple) and len(value) in (2, 3) and np.ndim(value[0]) == 1


def own(name: str, parts: Sequence[ArrayLike]) -> list[Series]:
    """Return lines for plain numbers from the caller: (x, y) or (x, y, half width).

    Values of y with further axes, such as the means of a sweep over two parameters, give a numbered line for
    each position on those axes. x runs along the first axis of its length, as in Matplotlib.
    """
    x, y = np.asarray(parts[0]), np.asarray(parts[1], dtype=float)
    if y.ndim < 2 or len(parts) > 2:
        return [_own_line(name, parts)]
    subject = name or "the line"
    matching_axes = [axis for axis, size in enumerate(y.shape) if size == x.size]
    if not (matching_axes and y.size):
        raise ValueError(
            f"{subject} has {x.size} values of x, but y has the shape {y.shape}; "
            "give one value of y for each x, or plot the sweep itself"
        )
    rows = np.moveaxis(y, matching_axes[0], -1).reshape(-1, x.size)
    if len(rows) == 1:
        return [_own_line(name, (x, rows[0]))]
    numbers = [f"{k + 1} of {len(rows)}" for k in range(len(rows))]
    names = [f"{name} ({number})" if name else number for number in numbers]
    return [_own_line(numbered, (x, row)) for numbered, row in zip(names, rows, strict=True)]


def _own_line(name: str, parts: Sequence[ArrayLike]) -> Series:
    """One line from (x, y) or (x, y, half width). A half width may have two rows, below and above."""
    places = np.asarray(parts[0])
    names = [str(place) for place in places] if any(isinstance(p, str) for p in places[:1]) else []
    x = np.arange(len(names), dtype=float) if names else places.astype(float)
    y, half = (np.asarray(part, dtype=float) for part in (*parts, 0.0)[1:3])
    if not x.size or y.shape not in ((), (1,), x.shape):
        raise ValueError(f"{name or 'the line'} has {x.size} values of x and {y.size} of y")
    y = np.broadcast_to(y, x.shape)
    below, above = np.broadcast_to(half, (2, *x.shape))
    logx = False
    if x.size > 2 and x.min() > 0 and x.max() > 8 * x.min():
        ratios = np.diff(np.log(x))
        logx = bool(np.allclose(ratios, ratios[0], rtol=0.35))
    no_hit = (
        (y == 0) & (above > 0) & ~(y < 0).any()
    )  # at 0, the interval is only an upper bound, as in a sweep
    return Series(
        name, x, y, np.where(no_hit, 0.0, y - below), y + above, names=names, logx=logx, agree=no_hit
    )


def _line(y: Quantity, where: Any, points: Sequence[_real.Point] = (), **rest: Any) -> Series:
    parts: dict[str, Any] = {
        key: np.atleast_1d(part[where]) for key in ALONG if (part := getattr(y, key)) is not None
    }
    if points and y.convert:
        values = y.convert(np.array([[point.row.real, *point.row.interval] for point in points]))
        rest |= {"points": points, "real": np.column_stack([[point.x for point in points], values])}
    return Series(column=y.column, failure=y.failure, remark=y.remark, **parts, **rest)


def of_point(y: Quantity, x: Quantity | None = None, points: Sequence[_real.Point] = ()) -> Series:
    """Return the single point of a run or of a sweep without dimensions. `x` gives it a position."""
    line = _line(y, (), points, name="", at=np.zeros(1), x=None, names=[""])
    return line if x is None else line._replace(at=np.atleast_1d(x.mean), x=x.column, names=())


def of_sweep(
    sweep: Sweep, plan: Plan, y: Quantity, real: Sequence[_real.Measured] = (), x: Quantity | None = None
) -> Iterator[Series]:
    """Yield a line for each value of the hue dimension in each panel. If given, `x` supplies the x values."""
    points = _real.points(sweep, plan, y.measured[0], real) if y.convert and x is None else []
    if not plan.x:
        yield of_point(y, x, points)
        return
    field = dim_field(sweep, plan.x) | {"name": plan.x}
    values = captions.coordinates(sweep, plan.x, field)
    names = [] if is_numeric(values) else [captions.value_name(v, field) for v in values]
    if plan.spelled and not names:
        names = captions.design_names(sweep)
    names = design_choices.label_dimension(sweep, plan.x, names)
    at = np.arange(len(values), dtype=float) if names else np.array(values, float)
    x_axis_fields = {"at": at, "x": field, "names": names, "logx": not names and suits_log(field, at)}
    line_dims = {dim: dim_field(sweep, dim) | {"name": dim} for dim in (*plan.panels, plan.hue) if dim}
    titles = {
        dim: captions.line_names(sweep, dim, dim_descriptor) for dim, dim_descriptor in line_dims.items()
    }
    hue_values = captions.coordinates(sweep, plan.hue, line_dims[plan.hue]) if plan.hue else []
    for line in np.ndindex(*map(len, titles.values())):
        index = dict(zip(line_dims, line, strict=True))
        where = tuple(slice(None) if dim == plan.x else index.get(dim, 0) for dim in sweep.dims)
        panel = tuple(titles[dim][index[dim]] for dim in plan.panels)
        curve = _line(y, where, [p for p in points if p.line == line], name="", panel=panel, **x_axis_fields)
        if plan.hue:
            hue_name = captions.value_name(hue_values[line[-1]], line_dims[plan.hue], unit=False)
            curve = curve._replace(name=titles[plan.hue][line[-1]], hue=(line_dims[plan.hue], hue_name))
        if x is not None:
            curve = curve._replace(at=x.mean[where], x=x.column, names=(), logx=False, tags=names).taken(
                np.argsort(at, kind="stable")
            )
        yield curve


def on_shared_names(lines: Sequence[Series], first: Sequence[str] = ()) -> list[Series]:
    """Put the lines on one categorical x axis that has the x names of all of them.

    The axis begins with the names in `first`.
    """
    if all(list(line.names) == list(first or lines[0].names) for line in lines):
        return list(lines)
    places = {
        name: k for k, name in enumerate(dict.fromkeys([*first, *(n for line in lines for n in line.names)]))
    }
    aligned_lines = []
    for line in lines:
        at = np.array([places[name] for name in line.names], float)
        real = line.real
        if real is not None:
            real = np.column_stack([at[real[:, 0].astype(int)], real[:, 1:]])
        aligned_lines.append(line._replace(at=at, names=list(places), real=real))
    return aligned_lines


def with_names(lines: Sequence[Series], text: Callable[[float, int], str]) -> list[Series]:
    """Return the lines with evenly spaced x positions, named by their former x values."""
    if lines[0].names:
        return list(lines)
    positions = np.unique(
        np.concatenate([*(s.at for s in lines), *(s.real[:, 0] for s in lines if s.real is not None)])
    )
    names = [text(at, 6) for at in positions]
    named_lines = []
    for line in lines:
        real = line.real
        if real is not None:
            real = np.column_stack([np.searchsorted(positions, real[:, 0]), real[:, 1:]])
        named_lines.append(
            line._replace(at=np.searchsorted(positions, line.at).astype(float), names=names, real=real)
        )
    return named_lines


def with_own_measurements(lines: Sequence[Series]) -> list[Series]:
    """Return the lines with each measurement kept only on the lines whose settings are closest to its own."""
    fewest: dict[int, int] = {}
    for point in (point for line in lines for point in line.points):
        fewest[id(point.row)] = min(len(point.other), fewest.get(id(point.row), len(point.other)))
    filtered = []
    for line in lines:
        closest = [k for k, point in enumerate(line.points) if len(point.other) == fewest[id(point.row)]]
        real = line.real[closest] if line.real is not None and closest else None
        filtered.append(line._replace(real=real, points=[line.points[k] for k in closest]))
    return filtered


def joined_points(lines: Sequence[Series]) -> list[Series]:
    """Merge single points that have the same name into one series, so that they share a colour."""
    groups: dict[object, list[Series]] = {}
    for k, line in enumerate(lines):
        groups.setdefault((line.name, line.remark) if line.x is None else k, []).append(line)
    joined = []
    for group in groups.values():
        parts: dict[str, Any] = {}
        for key in ("at", *ALONG):
            member_parts = [getattr(line, key) for line in group]
            if any(part is not None for part in member_parts):
                parts[key] = np.concatenate([[np.nan] if part is None else part for part in member_parts])
        if real := [line.real for line in group if line.real is not None]:
            parts |= {"real": np.concatenate(real), "points": [p for line in group for p in line.points]}
        joined.append(group[0]._replace(failure=max(line.failure for line in group), **parts))
    return joined

"""In which region of a sweep do goals fail? Boxes are found on some points and measured on the others."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base import notices, units
from distlab._base.aliases import Array, Axes
from distlab._base.checks import plural, unknown
from distlab._diagnostics.studies import HasWarnings, format_warnings, keeps_warnings
from distlab._markup.report import Report, Table, numeric, plain
from distlab._outputs import shared_points, varied
from distlab._outputs.export import make_frame
from distlab._outputs.results import Sweep
from distlab._outputs.varied import Setting
from distlab._studies.region import outcomes, prim
from distlab._studies.space import goals as _goals
from distlab._studies.space.goals import Goals

if TYPE_CHECKING:
    import pandas

    from distlab._base.style import Picture

CONFIRMED = 0.05  # a box is reported only if its p-value on the held-out points is below this
FEW = 24  # with fewer failing or passing points than this, finding no box means little
WIDTH = 100


class Share(NamedTuple):
    """A share of held-out points with Wilson's interval."""

    value: float
    low: float
    high: float

    def __str__(self) -> str:
        return f"{_percent(self.value)} ({_percent(self.low)[:-2]} to {_percent(self.high)})"


class Box(NamedTuple):
    """A part of the region.

    bounds: {setting: (low, high)} in SI units, both included and infinite if open, or {setting: [labels]}.
    density: the share of its points that fail. coverage: the share of all failing points that it contains.
    """

    text: str
    bounds: dict[str, tuple[float, float] | list[str]]
    density: Share
    coverage: Share


@keeps_warnings
def failure_region(sweep: Sweep | Sequence[Sweep], goals: Goals) -> FailureRegion:
    """Describe where goals fail by a few bounds on the settings of a sweep (needs the studies extra).

    Boxes are searched with two thirds of the points, by PRIM, and measured on the others. No model is run.

    Parameters
    ----------
    sweep : Sweep, or a list of sweeps of the same settings
        From ``dl.sample``, or a grid. A point fails if the combined value of its repetitions misses a goal,
        or if it has no value, as a latency where no request succeeds. Points that the model refused are set
        apart.
    goals : str or list of str
        Such as ``["latency_p99 < 200ms", "success_ratio >= 99%"]``.

    Returns
    -------
    FailureRegion

    Examples
    --------
    >>> vary = {"arrival_rate": (10, 95), "service.mean": ("2ms", "10ms")}
    >>> print(dl.failure_region(dl.sample("queueing.station", vary=vary), "wait < 5ms"))
    """
    sweeps = outcomes.check_sweeps(sweep)
    # The sweeps have already raised their warnings, so only record them. Their points are renumbered to run
    # through all sweeps.
    offset = 0
    originals = shared_points.originals(sweeps).tolist()
    for part in sweeps:
        notices.record(
            notice._replace(points=tuple(sorted({originals[offset + point] for point in notice.points})))
            for notice in part.warnings
        )
        offset += part.points
    return FailureRegion(sweeps, goals)


class FailureRegion(HasWarnings):
    """The result of ``dl.failure_region``.

    Attributes
    ----------
    goals : list of str
    boxes : list of Box
        Each has ``text``, ``bounds``, ``density`` and ``coverage``. Boxes can overlap. There are none if the
        goals fail nowhere, everywhere, or in no region that a few bounds describe.
    density, coverage : Share or None
        Of all boxes together: the share of their points that fail, and the share of the failing points that
        they contain. A Share has ``value``, ``low`` and ``high``, measured on the held-out points.
    points, failing, held_out, refused : int
        The numbers of points with a result, of those that fail, of those that the search has not seen, and of
        further points at which every run ended with an error.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    def __init__(self, sweeps: Sequence[Sweep], goals: Goals) -> None:
        first = sweeps[0]
        parsed_goals = _goals.parse(first, goals)
        if not parsed_goals:
            raise ValueError(f"failure_region needs at least one goal: {_goals.SHAPE}")
        self.model = str(first.model.name)
        self.confidence = float(first.confidence)
        self.goals = [goal.text for goal in parsed_goals]
        settings = outcomes.settings_of(sweeps)
        all_outcomes = outcomes.of(sweeps, parsed_goals)
        self._settings, self._seen = outcomes.without_copies(sweeps, settings, all_outcomes)
        self._error = next((str(sweep.data.failures[0][3]) for sweep in sweeps if sweep.data.failures), "")
        self._shared_noise = bool(first.crn and not first.model.exact)
        fails = self._seen.fails
        usable = ~self._seen.refused
        self._cautions = outcomes.note_missing_values(first, parsed_goals, self._seen)
        self._cautions += outcomes.note_failures(sweeps, parsed_goals)
        self._cautions += outcomes.note_unsettled(sweeps, ~all_outcomes.refused & ~all_outcomes.fails)
        if not usable.any():
            raise ValueError(f"every run of the sweep ended with an error; the first: {self._error}")
        self._held = is_held_out = outcomes.held_out(self._seen, first.seed)
        self.points = int(usable.sum())
        self.failing = int(fails.sum())
        self.held_out = int(is_held_out.sum())
        self.refused = len(usable) - self.points
        self.boxes: list[Box] = []
        self._limits: list[prim.Limits] = []
        covered = np.zeros(len(fails), bool)
        searched = usable & ~is_held_out
        grid = not varied.of_design(first)
        for limits in prim.boxes(prim.select_points(self._settings, searched), fails[searched], grid):
            within = prim.inside(self._settings, limits)
            held_uncovered = is_held_out & ~covered
            if prim.by_chance(fails[held_uncovered], within[held_uncovered]) < CONFIRMED:
                self.boxes.append(Box(*_describe_box(self._settings, limits), *self._measured(within)))
                self._limits.append(limits)
                covered |= within
        self.density: Share | None
        self.coverage: Share | None
        self.density, self.coverage = self._measured(covered) if self.boxes else (None, None)

    def _measured(self, within: Array) -> tuple[Share, Share]:
        """The density and the coverage of some points."""
        return self._share(self._seen.fails, within), self._share(within, self._seen.fails)

    def _share(self, counted: Array, among: Array) -> Share:
        """Return the share of the held-out points in `among` that are `counted`, with Wilson's interval.

        A point of a design counts once for the interval, however often further axes repeat it.
        """
        among = among & self._held
        count = len(np.unique(self._seen.group[among]))
        share = float(counted[among].mean())
        return Share(share, *_core.proportion_interval(share * count, count, self.confidence)[1:3])

    def _headline(self) -> str:
        is_single_goal = len(self.goals) == 1
        goals = f"{'the goal' if is_single_goal else 'the goals'} {' and '.join(self.goals)}"
        if not self.failing:
            return f"{goals} {'holds' if is_single_goal else 'hold'} at all {self.points} points."
        fail = f"{goals} fails" if is_single_goal else f"at least one of {goals} fails"
        if self.failing == self.points:
            return f"{fail} at all {self.points} points."
        return f"{fail} at {self.failing} of {self.points} points ({_percent(self.failing / self.points)})."

    def _remarks(self) -> Iterator[str]:
        point_outcomes = self._seen
        minority = min(self.failing, self.points - self.failing)
        if self.boxes:
            yield (
                "Density is the share of a box's points that fail; coverage is its share of the failing "
                f"points. Both are measured on {self.held_out} points that the search has not seen, with "
                f"{units.number(100 * self.confidence)} % intervals."
            )
            if self.coverage and self.coverage.value < 0.5:
                yield "Most failing points are in no box; more points may show where they are."
            if self._shared_noise:
                yield "The points share their random numbers, so the intervals omit the noise of the runs."
        elif 0 < minority < FEW:
            which = "fail" if minority == self.failing else "pass"
            yield f"Too few points {which} to find a region and confirm it; use more points or other ranges."
        elif minority:
            yield (
                "No region of a few bounds could be confirmed. The noise of the runs may decide, or many "
                "settings together; try more points, or longer runs."
            )
        if len(self.goals) > 1 and self.failing:
            counts = zip(self.goals, point_outcomes.missed.sum(axis=1).tolist(), strict=True)
            yield "Failing points by goal: " + ", ".join(f"{n} for {goal}" for goal, n in counts) + "."
        yield from self._cautions
        if self.refused:
            points = plural(self.refused, "point")
            yield f"Set apart, as every run ended with an error: {points} ({self._error})."

    def _rows(self) -> list[tuple[str, str, Share, Share]]:
        rows = [(str(k), box.text, box.density, box.coverage) for k, box in enumerate(self.boxes, 1)]
        if len(rows) > 1 and self.density and self.coverage:
            rows.append(("all", "any of these", self.density, self.coverage))
        return rows

    def records(self) -> list[dict[str, Any]]:
        """A dict for each box, and one for all if there are several: box, where, density and coverage."""
        ends = ("", "_low", "_high")
        return [
            {"box": box, "where": text}
            | {f"density{end}": value for end, value in zip(ends, density, strict=True)}
            | {f"coverage{end}": value for end, value in zip(ends, coverage, strict=True)}
            for box, text, density, coverage in self._rows()
        ]

    def frame(self) -> pandas.DataFrame:
        """The ``records`` as a pandas DataFrame."""
        shares = [f"{name}{end}" for name in ("density", "coverage") for end in ("", "_low", "_high")]
        return make_frame(self.records(), self.warnings, columns=["box", "where", *shares])

    def plot(
        self, x: str | None = None, y: str | None = None, ax: Axes | None = None, *, slide: bool = False
    ) -> Picture | Axes:
        """Plot the passing and failing points and the boxes over two settings, by default the most important.

        Without arguments, boxes that together bound more than two settings get a panel each. Returns a
        Picture, or the axes if ``ax`` is given.
        """
        from distlab._studies.region import plot as region

        names = [setting.name for setting in self._settings]
        for name in (x, y):
            if name is not None and name not in names:
                raise unknown("setting", name, names)
        if x is not None and x == y:
            raise ValueError(f"x and y must be different settings, not both {x!r}")
        point_outcomes = self._seen
        kinds = np.select(
            [point_outcomes.refused, point_outcomes.no_value.any(axis=0), point_outcomes.fails], [3, 2, 1], 0
        )
        boxes = [(box.text, box.bounds, f"{_percent(box.density.value)} fail") for box in self.boxes]
        note = f"{self.model} · {self._headline()[:-1]}"
        ranked = [names[k] for k in self._ranked()]
        bounded = {name for box in self.boxes for name in box.bounds}
        if x is None and y is None and ax is None and len(boxes) > 1 and len(bounded) > 2:
            panels = []
            for box, limits in zip(boxes, self._limits, strict=True):
                box_settings = [name for name in ranked if name in box[1]]
                shown = self._shown(list(dict.fromkeys(box_settings + ranked)))
                panels.append((shown, self._hidden_by_other_bounds(shown, [limits]), box))
            return region.draw_each(panels, kinds, note, slide)
        shown = self._shown(ranked, x, y)
        return region.draw(
            shown, kinds, self._hidden_by_other_bounds(shown, self._limits), boxes, note, ax, slide
        )

    def _shown(self, ranked: Sequence[str], x: str | None = None, y: str | None = None) -> list[Setting]:
        """The settings of the two axes: those that are given, and otherwise the first of `ranked`."""
        rest = (name for name in ranked if name not in (x, y))
        chosen = [name or next(rest, None) for name in (x, y)]
        shown = [setting for name in chosen for setting in self._settings if setting.name == name]
        if x is None and y is None:
            shown.sort(key=lambda setting: bool(setting.labels))  # labels have more room on the vertical axis
        return shown

    def _hidden_by_other_bounds(self, settings: Sequence[Setting], boxes: Sequence[prim.Limits]) -> Array:
        """Return a mask of the points that appear inside a box on these axes, but are in no box.

        A bound on a setting that is not drawn excludes them.
        """
        seeming, within = np.zeros((2, len(self._held)), bool)
        shown = [setting.name for setting in settings]
        for limits in boxes:
            hidden = [face for face in limits if self._settings[face[0]].name not in shown]
            seeming |= prim.inside(self._settings, limits, hidden)
            within |= prim.inside(self._settings, limits)
        return np.asarray(seeming & ~within)

    def _ranked(self) -> list[int]:
        """Return the indices of the settings, the most important first.

        They are sorted by how many passing points their bounds exclude, and then by their effect on failure.
        """
        from distlab._plots.setting_axis import strength

        usable = ~self._seen.refused
        fails = self._seen.fails
        excluded = np.zeros(len(self._settings))
        for limits in self._limits:
            within = prim.inside(self._settings, limits)
            for face in limits:
                excluded[face[0]] += (prim.inside(self._settings, limits, [face]) & ~within & ~fails).sum()
        effects = [strength(setting, fails[usable]) for setting in prim.select_points(self._settings, usable)]
        return sorted(range(len(effects)), key=lambda k: (-excluded[k], -effects[k]))

    def __repr__(self) -> str:
        boxes = f"{len(self.boxes)} box{'es' if len(self.boxes) != 1 else ''}"
        return f"<distlab failure region of {self.model}: {self.failing} of {self.points} points, {boxes}>"

    def _report(self, with_warnings: bool = True) -> Report:
        fill = textwrap.TextWrapper(WIDTH).fill
        report = Report(fill(f"{self.model}: {self._headline()}"), fill)
        rows = [(box, text.replace("; ", "\nand "), *map(str, shares)) for box, text, *shares in self._rows()]
        if rows:
            head = ("box", "where", "density", "coverage")
            report.table(Table(head, rows, (plain, plain, numeric, numeric), width=10 * WIDTH))
        report.notes(*self._remarks())
        if with_warnings:
            report.notes(*format_warnings(self.warnings))
        return report

    def __str__(self) -> str:
        return self._report().text()

    def _repr_html_(self) -> str:
        return self._report().html()


def _describe_box(settings: Sequence[Setting], limits: prim.Limits) -> tuple[str, dict[str, Any]]:
    """The text and the bounds of a box, in the order of the settings."""
    texts, bounds = [], dict[str, Any]()
    for k in sorted({k for k, _ in limits}):
        setting = settings[k]
        if setting.labels:
            bounds[setting.name] = labels = [setting.text(level) for level in limits[k, prim.AMONG]]
            others = [label for label in setting.labels if label not in labels]
            shorter = f"not {', '.join(others)}" if len(others) + 1 < len(labels) else " or ".join(labels)
            texts.append(f"{setting.name} is {shorter}")
            continue
        low = limits.get((k, prim.LOW), -math.inf)
        high = limits.get((k, prim.HIGH), math.inf)
        bounds[setting.name] = low, high
        smallest = np.nanmin(setting.values)
        largest = np.nanmax(setting.values)
        if max(low, smallest) == min(high, largest):  # only one value is left
            texts.append(f"{setting.name} = {setting.text(max(low, smallest))}")
        elif (k, prim.HIGH) not in limits:
            texts.append(f"{setting.name} >= {setting.text(low)}")
        else:
            start = f"{setting.text(low)} <= " if (k, prim.LOW) in limits else ""
            texts.append(f"{start}{setting.name} <= {setting.text(high)}")
    return "; ".join(texts), bounds


def _percent(share: float) -> str:
    """Whole percents, but never 0 % or 100 % for a share that is neither."""
    near = min(share, 1 - share)
    places = min(6, -math.floor(math.log10(100 * near))) if 1e-9 < near < 0.01 else 0
    return f"{100 * share:.{places}f} %"

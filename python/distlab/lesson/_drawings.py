"""Pictures of a lesson that the library draws: each one call, gated until the reader has guessed.

Every picture maps names to results, as `distlab.plots` does, and needs no coordinates, colours or labels.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.aliases import Axes
from distlab._histories import clients, cycle
from distlab._plots import (
    compared,
    gantt,
    outcomes,
    over_time,
    periods,
    ring,
    sequence,
    spans,
    tradeoff,
    waterfall,
)
from distlab._studies.explore.live import Live
from distlab._traces import reigns
from distlab._traces.plot import LEGEND_COLUMNS
from distlab.lesson import _page, _typed
from distlab.lesson._play import Play

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._gate.report import ReadinessGate
    from distlab._histories.history import History
    from distlab._histories.isolation import IsolationVerdict
    from distlab._inputs.design import Axis
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run
    from distlab._pages.twin import Twin
    from distlab._studies.search.result import ScheduleSearch


def _verdict(search: ScheduleSearch) -> str:
    if search.holds is None:
        return _page.box(f"unknown after {search.states:,} states", "amber")
    if search.holds:
        return _page.box(f"safe in all {search.states:,} states", "green")
    return _page.box(_page.inline(f"violates *{search.broken}*"), "red")


class Drawings:
    """Methods of a lesson; see `distlab.plots` for what `data` may be."""

    draw: Callable[..., None]
    gated: Callable[[Callable[[], str]], None]
    note: Callable[[str, Picture], bytes]
    place_when_open: Callable[..., Twin]
    live_figures: list[Live]

    def lines(self, data: compared.Lines, caption: str = "", **how: Any) -> None:
        """Lines with intervals, and closed forms where the models know them."""
        self._one(compared.lines, data, caption, how)

    def bars(self, data: compared.Lines, caption: str = "", **how: Any) -> None:
        """One bar for each name or category, with its interval."""
        self._one(compared.bars, data, caption, how)

    def runs(self, data: compared.Lines, caption: str = "", **how: Any) -> None:
        """Every repetition of a sweep as a dot: how far single runs scatter."""
        self._one(compared.runs, data, caption, how)

    def distribution(self, data: compared.Histograms, caption: str = "", **how: Any) -> None:
        """How values are distributed: shares at most, or with `tail=True` above, each value."""
        self._one(compared.distribution, data, caption, how)

    def heat(self, data: compared.Line | Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """One column of a sweep over two parameters, or of each run in `{title: run}` over time."""
        if not isinstance(data, Mapping):
            self._one(compared.heat, data, caption, how)
            return
        grids = [over_time.grid_of(run, how.get("column")) for run in data.values()]
        look: dict[str, Any] = {"most": max(float(np.nanmax(grid.values)) for grid in grids), **how}

        size = (9.0, (1.0 + 0.32 * len(grids[0].keys)) * len(data) + 0.3)
        self._panels(
            data, lambda ax, run, title: over_time.paint(ax, run, title=title, **look), caption, size
        )

    def outcomes(self, data: Mapping[str, object], caption: str = "", **how: Any) -> None:
        """A map of `{row: {column: [names of outcomes]}}`, with a colour for each name.

        Only the names in `good` are green; by default "holds", "kept", "once", "prevented", "resolved" and
        "right". `bad` may list others, worst first: the first is red.
        """
        self._one(outcomes.paint, data, caption, {"size": (9.0, 0.8 + 0.7 * len(data)), **how})

    def tradeoff(self, data: Mapping[str, object], caption: str = "", **how: Any) -> None:
        """Designs as dots, `{group: [(x, y), ...]}`, and each group's Pareto front; less is better.

        `x` and `y` name the axes, and `named={name: (x, y)}` marks single designs.
        """
        self._one(tradeoff.paint, data, caption, {"size": (9.0, 4.6), **how})

    def change(
        self, before: Mapping[str, object], after: Mapping[str, object], caption: str = "", **how: Any
    ) -> None:
        """Before and after, for each name."""
        height = 1.6 + 0.5 * len(before)
        self.draw(
            "break", lambda ax: compared.change(ax, before, after, **how), caption, (8.0, height), 1, {}
        )

    def timeline(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """Who leads when: one panel for each run that was made with `trace=True`."""
        rows = max(len(run.trace.nodes) for run in runs.values())
        size = (9.0, (0.9 + 0.28 * min(rows, 12)) * len(runs) + 0.4)
        self._panels(runs, lambda ax, run, title: reigns.paint(ax, run.trace, title, **how), caption, size)

    def messages(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """Space-time diagrams of short runs, one panel each; `numbers` names a value to write on events."""
        rows = max(len(run.trace.nodes) for run in runs.values())

        def paint(ax: Axes, run: Run, title: str) -> None:
            run.trace.plot(ax, **how)
            ax.set_ylabel("")
            legend = ax.get_legend()
            lines = 1 if legend is None else -(-len(legend.get_texts()) // LEGEND_COLUMNS)
            ax.set_title(title, loc="left", fontsize=11, weight="bold", pad=8 + 16 * lines)

        self._panels(runs, paint, caption, (9.0, (1.7 + 0.5 * min(rows, 12)) * len(runs)))

    def periods(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """Time intervals, such as faults and who detected them: one panel for each run."""
        rows = max(len(periods.rows_of(run)) for run in runs.values())
        size = (9.0, (0.9 + 0.28 * min(rows, 12)) * len(runs) + 0.4)
        self._panels(runs, lambda ax, run, title: periods.paint(ax, run, title, **how), caption, size)

    def sequence(self, accounts: Mapping[str, Mapping[str, float]], caption: str = "") -> None:
        """The order of a few events: one panel for each account in `{title: {"who: what": seconds}}`."""
        times = [time for events in accounts.values() for time in events.values()]
        span = (min(times), max(times))
        size = (9.0, 1.0 * len(accounts) + 0.3 * len(times))
        self._panels(accounts, lambda ax, one, title: sequence.paint(ax, one, title, span), caption, size)

    def rings(self, runs: Mapping[str, Run], caption: str = "") -> None:
        """Hash rings side by side: one for each run that was made with `keep=["points", "nodes"]`."""
        self._panels(runs, ring.paint, caption, (9.0, 5.0), across=True)

    def spans(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """The parallel calls of one request: one panel for each run that was made with `keep="calls"`."""
        self._panels(
            runs, lambda ax, run, title: spans.paint(ax, run, title, **how), caption, (9.0, 3.4), across=True
        )

    def gantt(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """Who works on what when: one panel for each run made with `keep="gantt"`, all on one time scale."""
        how.setdefault("stop", max(float(gantt.rows_of(run)["end"].max()) for run in runs.values()))
        size = (9.0, 2.6 * len(runs) + 0.4)
        self._panels(runs, lambda ax, run, title: gantt.paint(ax, run, title, **how), caption, size)

    def waterfall(self, runs: Mapping[str, Run], caption: str = "", **how: Any) -> None:
        """One request through a graph of services: one panel for each run made with `keep="spans"`."""
        tallest = max(waterfall.height(run, how.get("request", "first")) for run in runs.values())
        size = (9.0, tallest * len(runs))
        self._panels(runs, lambda ax, run, title: waterfall.paint(ax, run, title, **how), caption, size)

    def history(self, sources: Mapping[str, History | Run], caption: str = "", **how: Any) -> None:
        """What clients asked and when they got a reply: one panel for each History or run."""
        rows = max(len(clients.rows_of(source)[0]) for source in sources.values())
        size = (9.0, (1.0 + 0.42 * min(rows, 12)) * len(sources) + 0.3)
        self._panels(
            sources, lambda ax, source, title: clients.paint(ax, source, title, **how), caption, size
        )

    def cycles(self, verdicts: Mapping[str, IsolationVerdict], caption: str = "") -> None:
        """Why transactions violate an isolation level: one panel for each verdict of `dl.check_isolation`."""
        cases = {title: one.witness for title, one in verdicts.items() if one.witness is not None}
        if len(cases) < len(verdicts):
            raise ValueError("there is no cycle to draw: a history keeps its level")
        self._panels(cases, cycle.paint, caption, (8.0, max(map(cycle.height, cases.values())) * len(cases)))

    def live(self, model: str | Model, *axes: Axis, caption: str = "", **how: Any) -> None:
        """A curve that follows its sliders: `live("queueing.station", y="latency_p99",
        arrival_rate=range(10, 100, 5), servers=[1, 2, 3])`.

        The first parameter with several values, or `x`, is the axis, and every other one a slider that begins
        at `start={name: value}` or at its first value. It simulates in notebooks and on exported pages.
        `y_label` replaces the name of the column on the vertical axis; the unit is added.
        `wording={name: "Words (unit)"}` gives the column, the axis and the sliders the lesson's labels and
        units. Its axes are then linear, unless `logx` or `logy` is true.
        """
        figure = Live(model, *axes, **how)
        text, tools = _page.inline(caption), _page.widgets()
        picture = figure.picture()
        png = self.note("live", picture)
        head = f'<p class="dl-head">{text}</p>' if text else ""
        if not _page.attended():
            self.gated(lambda: figure.page(png, _page.plain(text) or picture.caption) + head)
            return
        name = _typed.path(self, f"live_figures[{len(self.live_figures)}]")
        self.live_figures.append(figure)
        still = _page.image(png, picture.caption, 700) + head + _typed.sliders(name, *figure.positions())
        self.place_when_open(
            tools, lambda: (figure.widgets(tools), tools.HTML(_page.page(head))), lambda: _page.page(still)
        )

    def play(self, run: Run, goal: str) -> Play:
        """The reader chooses every step of a model and tries to keep both outcomes possible.

        `run` was made with `keep=["configurations", "moves"]`. Without a kernel the page lists the choices.
        """
        game, head = Play(run), f'<p class="dl-head">{_page.inline(goal)}</p>'
        if _page.attended():
            game.place(self.place_when_open, head)
        else:
            self.gated(lambda: _page.box(head + game.listed(), "amber"))
        return game

    def table(self, sweep: Sweep, *columns: str, digits: int = 1) -> None:
        """Columns of a sweep in their display units, one row a point."""
        about = [sweep.model.column(name) for name in columns or (sweep.model.main_column,)]
        frame = sweep.frame(per="point")
        shown = frame[[name for name in sweep.dims if name in frame.columns]].copy()
        for column in about:
            values = frame[column.name] * units.field_factor(column)
            named = frame.get(f"{column.name}_name") if column.choices else None
            shown[units.column_label(column)] = values.round(digits) if named is None else named
        self.gated(lambda: str(shown.to_html(index=False, border=0)))

    def gate_list(self, gate: ReadinessGate, design: str | None = None) -> None:
        """The one-page list of a design in the result of `dl.readiness_gate`."""
        self.gated(lambda: gate.checklist(design))

    def schedule(self, search: ScheduleSearch) -> None:
        """The numbered steps that `dl.search_schedules` has found, and its verdict."""
        steps = "".join(f"<li>{_page.inline(step)}</li>" for step in search.steps)
        self.gated(lambda: f"<ol>{steps}</ol>{_verdict(search)}")

    def verdicts(self, searches: Mapping[str, Mapping[str, ScheduleSearch]]) -> None:
        """A table of `{row: {column: search}}`: the violated invariant, or the number of states checked."""
        columns = list(dict.fromkeys(name for row in searches.values() for name in row))
        rows = [
            [_page.inline(name), *(_verdict(row[column]) if column in row else "" for column in columns)]
            for name, row in searches.items()
        ]
        self.gated(lambda: _page.table(rows, ["", *map(_page.inline, columns)]))

    def _one(self, paint: Callable[..., None], data: object, caption: str, how: dict[str, Any]) -> None:
        size = how.pop("size", (9.0, 3.8))
        self.draw(how.pop("step", "see"), lambda ax: paint(ax, data, **how), caption, size, 1, {})

    def _panels(
        self,
        data: Mapping[str, Any],
        paint: Callable[[Axes, Any, str], None],
        caption: str,
        size: tuple[float, float],
        across: bool = False,
    ) -> None:
        """One panel for each entry of `{title: source}`, below one another or side by side."""

        def every(axes: Any) -> None:
            panels: Sequence[Axes] = axes if len(data) > 1 else [axes]
            for ax, (title, source) in zip(panels, data.items(), strict=True):
                paint(ax, source, title)

        grid = len(data) if across or len(data) == 1 else (len(data), 1)
        self.draw("see", every, caption, size, grid, {})

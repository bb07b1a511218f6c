"""L08.09: dashboards of the four golden signals, and the task of matching them to faults."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from distlab._base.aliases import Axes
from distlab._base.style import Picture
from distlab._engine.run import run
from distlab.lesson import _figure
from distlab.lesson._finding import Finding, Goal

# Each signal is (column of `service_load`, axis label, factor that converts to the label's unit).
SIGNALS = (
    ("calls", "Traffic (1/s)", 1),
    ("latency_mean", "Latency (ms)", 1000),
    ("errors", "Errors (%)", 100),
    ("utilisation", "Saturation (%)", 100),
)
SERVICE: dict[str, Any] = {"workers": 64, "service": "exponential(200ms)", "arrival_rate": 100}
FAULTS: dict[str, tuple[str, dict[str, Any]]] = {
    "slow": ("a slow dependency", {"faults": "kind=slow, node=0, amount=2.4, at=90s"}),
    "release": ("a bad release", {"faults": "kind=gray, node=0, amount=0.2, at=90s"}),
    "leak": ("a leak of workers", {"leak_probability": 0.0015}),
    "crowd": ("more users", {"profile": "ramp", "peak_factor": 2.5, "period": 200, "jobs": 35_000}),
}
SHOWN = {"A": "slow", "B": "leak", "C": "release", "D": "crowd"}
INTERVALS = 19


@functools.cache
def signals_of(fault: str, seed: int) -> np.ndarray:
    """The service's rows, ten seconds each, under this fault."""
    setting = {**SERVICE, "timeout": 5, "interval": 10, "jobs": 20_000, **FAULTS[fault][1]}
    return run("services.graph", **setting, keep="service_load", seed=seed).table("service_load")[:INTERVALS]


def paint(axes: Sequence[Axes], boards: Mapping[str, np.ndarray]) -> None:
    """A row of four panels for each table of `service_load`; panels of one signal share their scale."""
    for column, (signal, label, factor) in enumerate(SIGNALS):
        top = 1.1 * max(factor * np.nanmax(rows[signal]) for rows in boards.values())
        for row, (name, rows) in enumerate(boards.items()):
            ax = axes[len(SIGNALS) * row + column]
            ax.plot(rows["time"], factor * rows[signal], color=_figure.SIMULATED, linewidth=2)
            ax.set_ylim(-0.04 * top, 105 if signal == "utilisation" else top)
            ax.set_title(f"{name}: {label}" if name else label, loc="left", fontsize=10)
            if row == len(boards) - 1:
                ax.set_xlabel("Time (s)")


def dashboards() -> dict[str, np.ndarray]:
    """Return the data of each dashboard in the task, by its letter."""
    return {letter: signals_of(fault, 1) for letter, fault in SHOWN.items()}


def picture() -> Picture:
    """The dashboards of the task, one in each row."""
    return _figure.draw(paint, dashboards(), size=(9.5, 7), panels=(len(SHOWN), len(SIGNALS)))


def _changes(rows: np.ndarray) -> list[str]:
    """Which signals have clearly risen by the end."""
    return [
        label.partition(" ")[0].lower()
        for signal, label, _ in SIGNALS
        if rows[signal][-3:].mean() > max(1.5 * rows[signal][:3].mean(), 0.02)
    ]


def grader(**letters: str) -> Finding:
    """Inject each fault in a new run, and compare the signals that rise with those of the chosen board."""
    goals, lines = [], ["| fault | rises when it is injected | rises on your choice |", "|---|---|---|"]
    for fault, letter in letters.items():
        rising_in_run, rising_on_board = _changes(signals_of(fault, 2)), _changes(dashboards()[letter])
        goals.append(Goal(f"Dashboard {letter} shows {FAULTS[fault][0]}", rising_in_run == rising_on_board))
        lines.append(
            f"| {FAULTS[fault][0]} | {', '.join(rising_in_run)} | {letter}: {', '.join(rising_on_board)} |"
        )
    return Finding(*goals, run="\n".join(lines))

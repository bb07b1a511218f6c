"""Print waiting times, in seconds and relative to a reference loop, and time each model's default sweep.

The reference is the Lindley loop of limits.c on ten million customers. Goals are in seconds on two quiet
cores; the ratio tells a slow machine from a slow program.
"""

import re
import statistics
import warnings
from collections.abc import Mapping

from harness import WIDTH, judged, limit, timed

import distlab as dl
from distlab._inputs import example

CORES, POINTS = 2, 5
SLOWEST_SHOWN = 3


def reference() -> float:
    """Seconds of the reference loop."""
    return statistics.median(limit("lindley", 10_000_000, seed) for seed in range(3))


def show_waits(title: str, seconds: Mapping[str, float], goal: float | None, unit: str = "s") -> None:
    """Print the median, the slowest few and all that miss the goal (in `unit`: s or ms)."""
    loop, (scale, digits) = reference(), {"s": (1, 2), "ms": (1e3, 0)}[unit]

    def line(name: str, value: float, verdict: str = "") -> None:
        print(
            f"{name:<{WIDTH}} {value / loop:7.2f}x {verdict:<20} {value * scale:.{digits}f} {unit}",
            flush=True,
        )

    worst, *rest = sorted(seconds, key=lambda name: -seconds[name])
    name = f"{title} in {unit}, the slowest of {len(seconds)} ({worst})"
    line(f"{title} / the reference loop of {loop * 1e3:.0f} ms, median", statistics.median(seconds.values()))
    line(f"  {worst}", seconds[worst], judged(name, seconds[worst] * scale, f"<= {goal}" if goal else "none"))
    for k, name in enumerate(rest, 1):
        if k < SLOWEST_SHOWN or (goal and seconds[name] * scale > goal):
            line(f"  {name}", seconds[name])
    if goal:
        print(f"  {sum(wait * scale > goal for wait in seconds.values())} of {len(seconds)} miss the goal")


def default_axis(model: dl.Model) -> dict[str, list[float]]:
    """The parameter of the model's headline, over its typical range."""
    name = model.headline[0]
    return {name: example.values(model.field(name), count=POINTS)}


def settings_for_axis(model: dl.Model) -> dict[str, str]:
    """Those settings of the model's headline on which its axis depends."""
    name, _, settings = model.headline
    words = re.findall(r"\w+", model.field(name).applies or "")
    return {word: settings[word] for word in words if word in settings}


def default_sweep(model: dl.Model) -> float:
    """Return the seconds of a sweep along `default_axis` on two threads, as the better of two tries."""
    arguments = settings_for_axis(model) | default_axis(model)
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
        return min(
            timed(lambda: dl.sweep(model, threads=CORES, progress=False, errors="mask", **arguments))
            for _ in range(2)
        )


def default_sweeps() -> None:
    """Print how long the default sweeps of all models take."""
    show_waits("a default sweep", {model.name: default_sweep(model) for model in dl.models()}, 2)

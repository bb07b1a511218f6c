"""The picture of a run with shards: which shard is hot, which machine is full, and where the leaders are."""

from __future__ import annotations

import math

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Array, Axes
from distlab._base.style import Picture
from distlab._outputs import bottleneck
from distlab._outputs.run import Run
from distlab._plots import readings, run_titles, warning_marks
from distlab._plots.marks import HARM
from distlab._plots.request import Request

TABLES = ("shards", "machines")
RESOURCES = ("processor", "workers", "network_card", "disk", "disk_bandwidth", "replay")
USED = 0.005  # a resource gets a row if some machine uses at least this share of it
LABELLED_MAX = 16  # with more shards or machines, they have no numbers of their own
BARS_MAX = 100  # more shards are drawn as lines, because a bar could fall between two pixels
HOT = 1.25  # a hot shard gets at least this multiple of the mean load, and more than chance explains
# In inches: the figure's width, then the heights of the shards, a resource, the leaders and the margins.
WIDTH, SHARDS, RESOURCE, LEADERS, FRAME = 8.6, 1.9, 0.34, 0.9, 2.3


def is_meant(run: Run, request: Request) -> bool:
    """Return whether this is the plain plot of a run with several shards, whose tables can be had."""
    if not run.model._has_shards or (run.params["shards"] or 0) < 2 or request.ax is not None:
        return False
    options = (request.x, request.xlabel, request.ylabel, request.levels, request.logx, request.guess)
    return not any(options) and (set(TABLES) <= set(run.tables) or readings.can_repeat(run))


def plot(run: Run, request: Request) -> Picture | Axes:
    """Draw the load of each shard above the utilisation and the leaders of each machine."""
    request.refuse("the plot of shards and machines", "real")
    with_tables = run._with_tables(TABLES)
    shards, machines = map(with_tables.table, TABLES)
    has_leaders = not np.isnan(machines["leads"]).all()
    resources = [name for name in RESOURCES if (machines[name] >= USED).any()] or RESOURCES[:1]
    heights = [SHARDS, RESOURCE * max(len(resources), 2), LEADERS]
    figure, (top, middle, bottom) = style.panels((WIDTH, FRAME + sum(heights)), 3, 1, height_ratios=heights)
    _draw_shards(top, shards, has_leaders, bool(request.logy))
    _draw_utilisation(middle, run, machines, list(resources))
    _draw_groups(bottom, machines, has_leaders)
    middle.set_xlim(bottom.get_xlim())
    figure.align_ylabels([top, bottom])

    summary = f"{_describe_load(run, shards)}. Bottleneck: {bottleneck.describe(run)[0]}"
    failures = run_titles.failed(run)
    title = "\n".join(filter(None, (run_titles.title(run, failures), summary)))
    title = title if request.title is None else request.title
    words = [*run_titles.phrases_not_in_title(failures, title), *warning_marks.make_footnote(run.warnings)]
    if run.data.rows["faults"]["count"].any():
        words.append('plot(x="time") shows the course of the faults')
    note = run_titles.note(run, request.slide, *words)
    return style.finish(figure, top, note, f"{run.model.name}: {summary}", title, slide=request.slide)


def _describe_load(run: Run, shards: Array) -> str:
    counts = shards["offered"] * (run.params["duration"] - run.params["warmup"])
    hottest, mean = int(counts.argmax()), counts.mean()
    if counts[hottest] <= max(HOT * mean, mean + 5 * math.sqrt(mean) + 3):
        return "No shard stands out"
    return f"Shard {hottest} gets {units.number(100 * counts[hottest] / counts.sum(), 2)} % of the requests"


def _number_places(ax: Axes, count: int, label: str) -> None:
    """Make the x axis that of `count` shards or machines."""
    margin = max(0.5, 0.01 * count)
    if count <= LABELLED_MAX:
        ax.set_xticks(range(count))
    else:
        ax.locator_params(axis="x", integer=True)
    ax.set_xlim(-margin, count - 1 + margin)
    ax.set_xlabel(label, fontsize=11, color=style.INK)
    ax.grid(False, axis="x")


def _draw_shards(ax: Axes, shards: Array, has_leaders: bool, is_log: bool) -> None:
    """Draw the requests of each shard."""
    places, offered = np.arange(len(shards)), shards["offered"]
    successful = offered * np.nan_to_num(shards["success_ratio"])
    parts = [("successful", np.zeros(len(shards)), successful, style.COLOURS[0])]
    if (successful < offered).any():
        parts.append(("failed", successful, offered, HARM))
    for name, low, high, colour in parts:
        if len(shards) <= BARS_MAX:
            ax.bar(places, high - low, 0.75, low, color=colour, label=name)
        else:
            ax.vlines(places, low, high, colour, linewidth=max(1.0, 400 / len(shards)), label=name)
    _number_places(ax, len(shards), "Shard")
    if has_leaders and len(shards) <= LABELLED_MAX:
        leaders = ("none" if np.isnan(leader) else f"on {leader:.0f}" for leader in shards["leader"])
        ax.set_xticks(places, [f"{shard}\n{leader}" for shard, leader in zip(places, leaders, strict=True)])
        ax.set_xlabel("Shard, and the machine of its leader at the end")
    ax.set_ylabel("Requests (1/s)")
    if is_log:
        ax.set_yscale("log")
    else:
        ax.set_ylim(0, 1.05 * offered.max() or 1)
    style.plain_ticks(ax.yaxis)
    if len(parts) > 1:
        style.legend(ax)


def _draw_utilisation(ax: Axes, run: Run, machines: Array, resources: list[str]) -> None:
    """Draw a cell for each resource of each machine, and a frame around the bottleneck."""
    from matplotlib.patches import Rectangle

    percents = 100 * np.array([machines[name] for name in resources])
    edges = (np.arange(count + 1) - 0.5 for count in percents.shape[::-1])
    mesh = ax.pcolormesh(*edges, percents, cmap="Blues", vmin=0, vmax=100, edgecolor="white", linewidth=0.5)
    ax.set_yticks(range(len(resources)), [units.words(name) for name in resources])
    ax.invert_yaxis()
    ax.grid(False)
    ax.tick_params(labelbottom=False, bottom=False)
    ax.set_title("Utilisation of each machine (%)", loc="left", fontsize=11, color=style.INK)
    if len(machines) <= LABELLED_MAX:
        for (row, machine), percent in np.ndenumerate(percents):
            colour = "white" if percent > 60 else style.INK
            ax.text(machine, row, f"{percent:.0f}", ha="center", va="center", fontsize=10, color=colour)
    else:
        ax.figure.colorbar(mesh, cax=ax.inset_axes((1.01, 0, 0.015, 1)), ticks=[0, 50, 100])
    resource = run.column(bottleneck.RESOURCE).choices[int(run[bottleneck.RESOURCE])].replace(" ", "_")
    if resource in resources:
        corner = (run[bottleneck.NODE] - 0.5, resources.index(resource) - 0.5)
        ax.add_patch(Rectangle(corner, 1, 1, fill=False, edgecolor=HARM, linewidth=2.5, clip_on=False))


def _draw_groups(ax: Axes, machines: Array, has_leaders: bool) -> None:
    """Draw how many groups each machine leads, or how many replicas it has if there are no leaders."""
    counts = machines["leads" if has_leaders else "replicas"]
    ax.bar(np.arange(len(machines)), counts, 0.75, color=style.COLOURS[6])
    _number_places(ax, len(machines), "Machine")
    ax.set_ylabel("Leaders\nat the end" if has_leaders else "Replicas", fontsize=11, color=style.INK)
    ax.locator_params(axis="y", integer=True, nbins=3)

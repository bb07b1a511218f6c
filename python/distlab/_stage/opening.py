"""Putting things on the stage: runs, the rows of sweeps, and the schedules of searches."""

from __future__ import annotations

import dataclasses
import math
import re
from collections.abc import Sequence

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import one_of
from distlab._inputs.model import Model
from distlab._stage import design as _design
from distlab._stage import plain
from distlab._stage.recording import read
from distlab._stage.scene import ROWS_CHOSEN, Scene
from distlab._stage.source import ModelRun, Recorded, Request, Source, Take, Traced

RUNS = ("median", "worst", "highest", "lowest")
# Columns of which less is worse; of all others, more is.
MORE_IS_BETTER = re.compile(
    r"(?<!un)(?<!non_)(throughput|goodput|success|availab|hit_ratio|utility|completeness|recovered|headroom|"
    r"linearizable|speedup|converged|commit_ratio|in_time|on_time|recall|precision|coverage|fairness|"
    r"efficiency|\bvalid\b)"
)
STEP = 1e-3  # s that a step of a schedule takes


def design_of(model: Model) -> JsonObject | None:
    """The design of a built-in model; None for a model that has only a trace."""
    design = _design.load(model.name)
    if design is None and _core.trace_schema(model.name) is None:
        raise ValueError(f"{model.name} has no scene: it records no system over time, and has no trace")
    return design


def of_run(run: ModelRun, window: object) -> Scene:
    """The scene of a model's run as it was made."""
    return Scene(run, design_of(run.model), window)


def of_source(source: Source, window: object) -> Scene:
    """A plain scene."""
    return Scene(source, None, window)


def chosen_repetition(values: Array, column: str, run: str) -> tuple[int, str]:
    """One of the repetitions with these values of a column, and a sentence that says which."""
    run = one_of("run", run, RUNS)
    known = np.flatnonzero(~np.isnan(values))
    if len(known) == 0:
        raise ValueError(f"no repetition of this point has a value of {column}; name another column with by=")
    if run == "worst":
        run = "lowest" if MORE_IS_BETTER.search(column) else "highest"
    order = known[np.argsort(values[known], kind="stable")]
    rep = order[{"lowest": 0, "median": (len(order) - 1) // 2, "highest": -1}[run]]
    return int(rep), f"It has the {run} {column} of {len(known)} repetitions." if len(known) > 1 else ""


def of_schedule(
    title: str, model: str, found: bytes | Traced, captions: Sequence[tuple[float, str]], ending: str
) -> Scene:
    """A schedule with a caption for each step. `found` is its recording by the core, or else its trace."""
    request = Request((0, math.inf), ROWS_CHOSEN, None)
    take = Take(read(found), {}, {}) if isinstance(found, bytes) else found.record(request)
    last = max(captions[-1][0], 0 if isinstance(found, bytes) else take.recording.end) + STEP / 2
    take = dataclasses.replace(take, recording=dataclasses.replace(take.recording, end=last, last=last))
    own = _design.load(model) if isinstance(found, bytes) else None
    design = (own or plain.design(take)) | {
        "charts": [],
        "strip": [],
        "even": True,
        "intro": "A schedule of the search. Each step is drawn as one millisecond.",
        "heading": f"A schedule of {title}",
        "remark": "Each step is drawn as one millisecond, so timers are not shown.",
        "captions": [*captions, (last, ending)],
    }
    return Scene(Recorded(title, take), design)

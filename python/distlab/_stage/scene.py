"""A run on the stage: the result of ``run.show()`` and ``dl.show``."""

from __future__ import annotations

import functools
import json
import math
import os
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from distlab._base import files
from distlab._base.aliases import JsonObject
from distlab._base.checks import boolean, one_of, short, unknown
from distlab._stage import design as _design
from distlab._stage import page, script
from distlab._stage.recording import pack
from distlab._stage.source import Request, Source, Take, Window
from distlab._stage.window import check_window, seconds

ROWS_RECORDED = 40_000  # the most that is tried for a page
PACKED_MAX = 190_000  # bytes, so that a page with its player stays below 300 kB
ROWS_CHOSEN = 400_000  # of a window that the user has chosen
STRIP_FRAMES = 4


class Moment(NamedTuple):
    """A time of a run, in seconds, with its caption. Some moments have a name."""

    time: float
    caption: str
    name: str | None


class Still:
    """A frame or a strip of frames as SVG, which notebooks display. ``svg`` is its text."""

    def __init__(self, svg: str, caption: str) -> None:
        self.svg, self.caption = svg, caption

    def save(self, path: str | os.PathLike[str]) -> str:
        """Write an .svg file; returns the path."""
        if not os.fspath(path).lower().endswith(".svg"):
            raise ValueError(f"a still is saved as an .svg file, not as {short(os.fspath(path))}")
        return files.write_text(path, [self.svg])

    def _repr_svg_(self) -> str:
        return self.svg

    def __repr__(self) -> str:
        return f"<distlab still: {self.caption}>"


class Scene:
    """A window of a run as a moving picture with captions. A notebook shows it in a player.

    Attributes
    ----------
    window : (float, float)
        The part of the run that was recorded, in seconds.
    moments : list of Moment
        The captions with their times (needs the notebooks extra).
    """

    def __init__(
        self, source: Source, design: JsonObject, window: object = None, example: JsonObject | None = None
    ) -> None:
        self._source, self._design, self._example = source, design, example or {}
        self._names = _design.recorded_names(design)
        self._chosen = None if window is None else check_window(window)
        self._take = self._record_chosen(self._chosen) if self._chosen else self._record_beginning()
        self.window = (self._take.recording.begin, self._take.recording.end)

    def _record(self, window: Window, rows_max: int, changes: Mapping[str, str] | None = None) -> Take:
        take = self._source.record(Request(window, rows_max, self._names, changes or {}))
        if take.recording.end <= take.recording.begin:
            raise ValueError(
                f"window begins at {window[0]:g} s, but nothing happens after {take.recording.last:g} s"
            )
        return take

    def _record_chosen(self, window: Window) -> Take:
        return self._record(window, ROWS_CHOSEN if math.isfinite(window[1]) else ROWS_RECORDED)

    def _record_beginning(self) -> Take:
        """As much as fits into a page: from the start of the run, or from shortly before its first fault."""
        take = self._fitting(0.0)
        faults, span = take.recording.tables["faults"]["time"], take.recording.end
        if span < take.recording.last and len(faults) and 0.4 * span < faults[0] < take.recording.last:
            lead = span / 5
            while (take := self._fitting(float(faults[0]) - lead)).recording.end < faults[0] + lead:
                lead /= 4  # the run is busier there
                if lead < 1e-9:
                    break
        return take

    def _fitting(self, begin: float) -> Take:
        take = self._record((begin, math.inf), ROWS_RECORDED)
        for _ in range(3):
            if (size := len(pack(take.recording))) <= PACKED_MAX:
                break
            take = self._record((begin, math.inf), max(1, int(0.9 * take.recording.rows * PACKED_MAX / size)))
        return take

    def _outcome(self, take: Take) -> JsonObject:
        """The parameters and columns that the design uses."""
        scopes = {"params": ("param", take.params), "result": ("result", take.result)}
        return {
            key: {name: values.get(name) for name in _design.named(self._design, scope)}
            for key, (scope, values) in scopes.items()
        }

    @functools.cached_property
    def _stills(self) -> script.Stills:
        return script.Stills(self._design, self._take.recording, self._outcome(self._take))

    @property
    def moments(self) -> list[Moment]:
        return [Moment(m["time"], m["caption"], m["name"]) for m in json.loads(self._stills.call("moments"))]

    def _time_of(self, at: object) -> float:
        """A moment's name, a Moment, or a time within the window, as a time."""
        if isinstance(at, Moment):
            at = at.time
        elif isinstance(at, str) and not at[:1].isdigit():
            named = {m.name: m.time for m in reversed(self.moments) if m.name}
            if at not in named:
                raise unknown("moment", at, list(named))
            at = named[at]
        time = seconds("at", at)
        if not self.window[0] <= time <= self.window[1]:
            raise ValueError(
                f"at = {time:g} s is outside the window, {self.window[0]:g} to {self.window[1]:g} s"
            )
        return time

    def _highlights(self) -> list[float]:
        """The times of the moments that the design names for a strip, or else of some from all over the window."""
        moments = self.moments
        named = {m.name: m.time for m in reversed(moments)}
        times = {named[name] for name in self._design.get("strip", []) if name in named}
        if len(times) < min(3, len(moments)):
            times = {moments[k * (len(moments) - 1) // (STRIP_FRAMES - 1)].time for k in range(STRIP_FRAMES)}
        return sorted(times)

    def _caption(self, time: float) -> str:
        return next((m.caption for m in reversed(self.moments) if m.time <= time), self._source.title)

    def still(
        self, at: float | str | Moment, *, narrow: bool = False, dark: bool = False, view: str = "scene"
    ) -> Still:
        """One frame with its caption and chart (needs the notebooks extra).

        Parameters
        ----------
        at : float, str or Moment
            A time in seconds or with a unit ("1.2s"), or a moment, or the name of one.
        narrow, dark : bool
            Whether to use the layout for phones, and the dark colours.
        view : "scene" or "space-time"
        """
        time = self._time_of(at)
        how = {"narrow": boolean("narrow", narrow), "dark": boolean("dark", dark)}
        drawn = self._stills.call(
            "still", time, how | {"view": one_of("view", view, ("scene", "space-time"))}
        )
        return Still(json.loads(drawn), self._caption(time))

    def strip(self, at: Iterable[float | str | Moment] | None = None, *, dark: bool = False) -> Still:
        """Captioned frames side by side; by default those of the main moments (needs the notebooks extra)."""
        listed = [at] if isinstance(at, (str, float, int, Moment)) else at
        times = self._highlights() if listed is None else [self._time_of(one) for one in listed]
        if not times:
            raise ValueError("at must have at least one time or moment")
        drawn = self._stills.call("strip", times, boolean("dark", dark))
        return Still(json.loads(drawn), " ".join(map(self._caption, times)))

    def _payload(self) -> JsonObject:
        """All that the player needs to play without Python."""
        window = self._chosen if self._chosen and math.isfinite(self._chosen[1]) else self.window
        return page.payload(self._source, self._design, self._example, window) | {
            "recording": pack(self._take.recording),
            "outcome": self._outcome(self._take),
            "names": self._names,
            "rowsMax": ROWS_CHOSEN,
        }

    def to_html(self, path: str | os.PathLike[str]) -> str:
        """Write a page that plays the scene without Python; returns the path."""
        return files.write_text(path, [page.document(self._payload())])

    def __repr__(self) -> str:
        return f"<distlab scene of {self._source.title}, {self.window[0]:g} s to {self.window[1]:g} s>"

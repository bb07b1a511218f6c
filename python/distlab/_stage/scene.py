"""A run on the stage: the result of ``run.show()`` and ``dl.show``."""

from __future__ import annotations

import copy
import dataclasses
import functools
import json
import math
import os
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, NamedTuple

from distlab import _core
from distlab._base import files, front_end, picture_output
from distlab._base.aliases import JsonObject
from distlab._base.checks import boolean, check_window, one_of, seconds, short, unknown, warn
from distlab._base.notices import Notice
from distlab._stage import default_design, page, script
from distlab._stage import design as _design
from distlab._stage.recording import pack
from distlab._stage.source import Request, Source, Take, Window, fitted

# The row limit for a page's recording. That many rows pack into about PACKED_MAX bytes. The components of a
# system share a second allowance of this size.
ROWS_PAGE = 22_000
# The size limit of a packed recording, in bytes. It keeps a page with its player below 300 kB.
PACKED_MAX = 170_000
ROWS_CHOSEN = 400_000  # the row limit for a window that the user has chosen
STRIP_FRAMES = 4


class Moment(NamedTuple):
    """A time of a run, in seconds, with its caption. Some moments have a name."""

    time: float
    caption: str
    name: str | None


def _is_idle_from(take: Take, begin: float) -> bool:
    """Return whether the run lasts beyond the time `begin`, but has had its last event by then."""
    duration = take.params.get("duration")
    return isinstance(duration, (int, float)) and 0 < take.recording.last <= begin < duration


def _common_end(take: Take) -> float:
    """The time up to which the recordings of all components are complete."""
    recordings = [component.recording for component in take.components.values()]
    return min([take.recording.end, *(r.end for r in recordings if r.end < r.last)])


class Still:
    """A frame or a strip of frames as SVG, which notebooks display. ``svg`` is its text."""

    def __init__(self, svg: str, caption: str) -> None:
        self.svg, self.caption = svg, caption

    def save(self, path: str | os.PathLike[str]) -> str:
        """Write an .svg file; returns the path."""
        if not os.fspath(path).lower().endswith(".svg"):
            raise ValueError(f"a still is saved as an .svg file, not as {short(os.fspath(path))}")
        return files.write_text(path, [self.svg])

    def _repr_mimebundle_(self, **_options: object) -> tuple[JsonObject, JsonObject]:
        return picture_output.svg_bundle(self.svg, self.caption)

    def __repr__(self) -> str:
        return f"<distlab still: {self.caption}>"


class PlayedInPage:
    """The base of animated views, which are saved with ``to_html``. ``save`` raises an error saying so."""

    # Hide `__getattr__` from type checkers, which would otherwise accept any attribute.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            if name == "save":
                raise AttributeError('a moving picture has no save; to_html("page.html") writes it as a page')
            return object.__getattribute__(self, name)


class Scene(PlayedInPage):
    """A window of a run as a moving picture with captions. A notebook shows it in a player.

    Attributes
    ----------
    window : (float, float)
        The part of the run that was recorded, in seconds.
    moments : list of Moment
        The captions with their times (needs the notebooks extra).
    components : list of str
        The components of a system that have a scene of their own.
    """

    def __init__(
        self,
        source: Source,
        design: JsonObject | None,
        window: object = None,
        example: JsonObject | None = None,
    ) -> None:
        """Record `source`. `design=None` selects the default design; an `example` has a default window."""
        self._source, self._example = source, example or {}
        self._open = ""  # the component that is shown
        self._remark = (design or {}).get("remark", "")
        self._names = _design.recorded_names(design, whole_run=not example)
        self._rows = ROWS_CHOSEN
        self._asked = None if window is None else check_window(window)
        if self._asked:
            self._take = self._record_chosen(self._asked)
            if _is_idle_from(self._take, self._asked[0]):
                last = self._take.recording.last
                sentence = f"window: nothing happens after {last:g} s, so the scene starts earlier"
                warn(Notice("event", sentence, ("window",)))
                self._asked = None
        elif example:
            self._asked = check_window(example["window"])
            self._take = self._record_example(self._asked)
            faults = self._take.recording.tables["faults"]["time"]
            if example["own_faults"] and len(faults) and faults[0] >= self._asked[1]:
                self._asked, self._names = None, _design.recorded_names(design)
        if self._asked is None:
            self._take = self._record_page(None)
        recording = self._take.recording
        if recording.end <= recording.begin:
            raise ValueError(
                f"{source.title}: nothing is recorded after {recording.last:g} s, so there is nothing to show"
                + (f" from {recording.begin:g} s on" if recording.begin else " with these settings")
            )
        self._design = default_design.design(self._take) if design is None else design
        if recording.components():
            self._design = self._design | self._design["system"]
        if "hosted" in self._design and recording.outcome_text(_design.HOSTED) == _core.HOSTED:
            self._design = _design.for_nodes(self._design, default_design.design(self._take))
        # Keep the designs of all guest models if the example has controls, since a control may switch the
        # guest.
        elif "hosted" in self._design and not self._example.get("controls"):
            self._design = _design.for_guest(self._design, recording.outcome_text(_design.HOSTED))
        self.window = (recording.begin, recording.end)
        self.components = list(self._take.components)

    def _record(self, window: Window | None, rows_max: int, changes: Mapping[str, str] | None = None) -> Take:
        return fitted(self._source, Request(window, rows_max, self._names, changes or {}))

    def _with_components(self, take: Take, rows_max: int) -> Take:
        """Add the recordings of a system's components. If one ends early, the window is cut there."""
        window, component_takes = (take.recording.begin, take.recording.end), {}
        models = take.recording.components() if window[0] < window[1] else {}
        rows = rows_max if rows_max == ROWS_CHOSEN else rows_max // min(max(len(models), 1), 4)
        for name, model in models.items():
            inside = self._source.record(Request(window, rows, _design.names_of(model), component=name))
            if len(inside.recording.tables["actors"]["actor"]):
                component_takes[name] = inside
        take = dataclasses.replace(take, components=component_takes)
        if (end := _common_end(take)) < window[1]:
            return self._with_components(self._record((window[0], end), rows_max), rows_max)
        return take

    def _record_chosen(self, window: Window) -> Take:
        take = self._with_components(self._record(window, ROWS_CHOSEN), ROWS_CHOSEN)
        # Allow 1e-9 for rounding, because recorded times are whole nanoseconds.
        if take.recording.end < min(window[1], take.recording.last) - 1e-9:
            sentence = (
                f"window: the scene ends at {take.recording.end:.6g} s, because it has too many records"
            )
            warn(Notice("event", sentence, ("window",)))
        return take

    def _record_page(self, window: Window | None) -> Take:
        """Record a window that fits into a page.

        If that needs thinning, this also lowers the row limit for later simulations after clicks.
        """
        take = self._with_components(self._record(window, ROWS_PAGE), ROWS_PAGE)
        if take.recording.is_thinned:
            self._rows = ROWS_PAGE
        return take

    def _record_example(self, window: Window) -> Take:
        take = self._record(window, 2 * ROWS_PAGE)
        fits = not take.recording.is_thinned and len(pack(take.recording)) <= PACKED_MAX
        return self._with_components(take, 2 * ROWS_PAGE) if fits else self._record_page(window)

    def component(self, name: str) -> Scene:
        """The scene of one component of a system, such as ``"db"``, in the same run and window."""
        if not isinstance(name, str):
            raise TypeError(f"expected the name of a component, got {short(name)}")
        if model := self._take.recording.components().get(name):
            if name not in self.components:
                raise ValueError(f"{name} has no scene: {model} records none")
        elif self.components:
            raise unknown("component", name, self.components)
        else:
            raise ValueError(f"{short(name)} is not a component: this scene has none to open")
        component_scene = copy.copy(self)
        component_scene._open = name
        vars(component_scene).pop("_stills", None)
        return component_scene

    def _design_of(self, component: str) -> JsonObject:
        """Return the design of the named component, or of the whole run if the name is empty."""
        if not component:
            return self._design
        model_design = _design.load(self._take.recording.components()[component])
        return model_design or default_design.design(self._take.components[component])

    def _outcome(self, take: Take) -> JsonObject:
        """Return the values of the parameters and result columns that the design refers to."""
        scopes = {"params": ("param", take.params), "result": ("result", take.result)}
        return {
            key: {name: values.get(name) for name in _design.named(self._design, scope)}
            for key, (scope, values) in scopes.items()
        }

    @functools.cached_property
    def _stills(self) -> script.Stills:
        # A component's recording already contains its parameters and results.
        if self._open:
            recording = self._take.components[self._open].recording
            return script.Stills(self._design_of(self._open), recording, {"params": {}, "result": {}})
        return script.Stills(self._design, self._take.recording, self._outcome(self._take))

    @property
    def moments(self) -> list[Moment]:
        return [Moment(m["time"], m["caption"], m["name"]) for m in json.loads(self._stills.call("moments"))]

    def _time_of(self, at: object) -> float:
        """Convert a moment's name, a Moment or a time to seconds, and check that it is within the window."""
        if isinstance(at, Moment):
            at = at.time
        elif isinstance(at, str) and not at.lstrip(" .+-")[:1].isdigit():
            time_by_name = {m.name: m.time for m in reversed(self.moments) if m.name}
            if at not in time_by_name:
                raise unknown("moment", at, list(time_by_name))
            at = time_by_name[at]
        time = seconds("at", at)
        if not self.window[0] <= time <= self.window[1]:
            raise ValueError(
                f"at = {time:g} s is outside the window, {self.window[0]:g} to {self.window[1]:g} s"
            )
        return time

    def _highlights(self) -> list[float]:
        """Return the times for a strip: the moments that the design names, or evenly spread ones."""
        moments = self.moments
        time_by_name = {m.name: m.time for m in reversed(moments)}
        strip_names = [name for name in self._design_of(self._open).get("strip", []) if name in time_by_name]
        times = {time_by_name[name] for name in strip_names[:STRIP_FRAMES]}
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
        options = {"narrow": boolean("narrow", narrow), "dark": boolean("dark", dark)}
        svg_json = self._stills.call(
            "still", time, options | {"view": one_of("view", view, ("scene", "space-time"))}
        )
        return Still(json.loads(svg_json), self._caption(time))

    def strip(self, at: Iterable[float | str | Moment] | None = None, *, dark: bool = False) -> Still:
        """Captioned frames side by side; by default those of the main moments (needs the notebooks extra)."""
        listed = [at] if isinstance(at, (str, float, int, Moment)) else at
        times = self._highlights() if listed is None else [self._time_of(moment) for moment in listed]
        if not times:
            raise ValueError("at must have at least one time or moment")
        svg_json = self._stills.call("strip", times, boolean("dark", dark))
        return Still(json.loads(svg_json), " ".join(map(self._caption, times)))

    def _payload(self, has_core: bool = False) -> JsonObject:
        """Return all the data that the player needs to work without Python.

        With `has_core`, only the open component gets a recording, because the page can simulate the others.
        """
        window = self._asked or self.window
        if math.isinf(window[1]) or self.window[1] != min(window[1], self._take.recording.last):
            window = self.window
        models = self._take.recording.components()
        components = [
            page.component(
                name, page.offering(self._design_of(name), self._source, name), _design.names_of(models[name])
            )
            | ({} if has_core and name != self._open else {"recording": pack(take.recording)})
            for name, take in self._take.components.items()
        ]
        about = page.payload(self._source, self._design, self._example, window) | {
            "recording": pack(self._take.recording),
            "outcome": self._outcome(self._take),
            "names": self._names,
            "remark": self._remark,
            "rowsMax": self._rows,
            "components": components,
            "open": self._open,
        }
        return page.with_rerun(about, self._source) if has_core else about

    def _answer(
        self, changes: Mapping[str, str], window: Window | None, component: str = ""
    ) -> tuple[JsonObject, bytes]:
        """Simulate again with changes for a widget, and return the result columns and the raw recording."""
        names = _design.names_of(self._take.recording.components()[component]) if component else self._names
        rows = self._rows if window else ROWS_PAGE
        take = fitted(self._source, Request(window, rows, names, changes, component))
        return self._outcome(take)["result"], take.recording.raw

    def to_html(self, path: str | os.PathLike[str], *, live: bool | None = None) -> str:
        """Write a page that plays the scene without Python and without a network; returns the path.

        Parameters
        ----------
        live : bool, optional
            Whether the page also gets the core, so that a click can break things; by default if it can.
            Without the core, the page holds only the recording.
        """
        if os.fspath(path).lower().endswith((".svg", ".png")):
            raise ValueError(f"to_html cannot write {short(os.fspath(path))}; strip().save() writes SVG")
        why_not = page.why_no_core(self._source)
        if live is not None and boolean("live", live) and why_not:
            raise ValueError(f"live=True: {why_not}")
        has_core = not why_not and live is not False
        return files.write_text(path, [page.document(self._payload(has_core))], files.PAGE)

    def _repr_html_(self) -> str:
        return page.block(self._payload())

    def _ipython_display_(self) -> None:
        payload = self._payload()
        self._display(page.breakable(payload, self._source) if front_end.flag("DISTLAB_BOOK") else payload)

    def _display(self, payload: JsonObject, metadata: JsonObject | None = None) -> None:
        """Display the recording, which is saved with the notebook, and a widget that hides it while live."""
        from IPython.display import display

        twin = typing_hint = ""
        if front_end.has_anywidget() and self._source.about():
            from distlab._stage.widget import Player

            widget = Player(payload, self._answer)
            twin = widget.twin
            display(widget.bundle(), raw=True)
        if front_end.person():
            typing_hint = page.to_break(self._source, payload, twin)
        data = {"text/html": page.block(payload, twin) + typing_hint, "text/plain": self._words(payload)}
        display(data, raw=True, metadata=metadata)

    def _words(self, payload: JsonObject) -> str:
        """Return the scene as plain text for a terminal: its description, and the steps of a walk."""
        steps = [f"{k}. {step['say']}" for k, step in enumerate(payload.get("steps", ()), 1)]
        return "\n".join([repr(self), *steps])

    def __repr__(self) -> str:
        title = f"{self._open} in {self._source.title}" if self._open else self._source.title
        span = self._design.get("span", f"{self.window[0]:g} s to {self.window[1]:g} s")
        return f"<distlab scene of {title}, {span}>"

"""What the controls of an explorer ask for, and the sweeps that answer it."""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base import notices
from distlab._engine.sweep import sweep
from distlab._inputs import lengths
from distlab._inputs.call import resolve
from distlab._inputs.design import Axis
from distlab._inputs.literal import literal
from distlab._inputs.mechanisms import revise_names
from distlab._inputs.user_code.own import OwnModel
from distlab._outputs.block import policies_of
from distlab._studies.explore import views
from distlab._studies.explore.edits import Edits, join_names

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._core import Token
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._studies.explore.subject import Subject

SWEEPS_KEPT = 6


class Along(NamedTuple):
    """The axis of a curve: the parameter that it sets, what `dl.sweep` gets for it, and that as code."""

    name: str
    values: Any
    code: str

    def without_numpy(self) -> Along:
        """Return the same axis with code that needs no import."""
        listed = self.code.startswith("np.") and f"[{', '.join(map(literal, self.values))}]"
        return self._replace(code=listed or self.code)


class Setting(NamedTuple):
    """The parameters at which the controls stand. The lengths in `auto` follow from the others."""

    params: dict[str, Any]
    auto: frozenset[str]

    @property
    def chosen(self) -> dict[str, Any]:
        """The parameters without those lengths."""
        return {name: value for name, value in self.params.items() if name not in self.auto}

    def derive_lengths(self, model: Model, axes: Sequence[Axis] = ()) -> dict[str, Any]:
        """Return those of them that do not keep their defaults, with their values at the first point."""
        if not self.auto:
            return {}
        try:
            plan = resolve(model, self.chosen, axes, check=False, exact=True)
            touched = [name for name in model.fields.names if name not in self.auto]
            rows, names = lengths.derive(plan.model, plan.rows, plan.pool, touched)
        except (TypeError, ValueError, KeyError):  # the sweep reports the mistake
            return {}
        return {name: rows[name].flat[0].item() for name in (*plan.derived, *names) if name in self.auto}


class Request(NamedTuple):
    """What an explorer's controls ask to simulate.

    `along` is the axis of a curve, or None for a single setting. `kept` has the parameters of a curve kept
    for comparison. `state` is the state of the panel. The lengths in `auto` follow from the other parameters.
    """

    model: Model
    params: dict[str, Any]
    along: Along | None
    reps: int
    seed: int
    kept: Setting | None
    state: JsonObject
    subject: Subject
    auto: frozenset[str] = frozenset()

    @property
    def fixed(self) -> dict[str, Any]:
        """The parameters that the axis does not set."""
        return {name: v for name, v in self.params.items() if not self.along or name != self.along.name}

    @property
    def sweep_arguments(self) -> tuple[dict[str, Any], list[Axis]]:
        """The keywords of the sweep, and its axes without a keyword."""
        if self.along is None:
            return self.fixed, []
        if isinstance(self.along.values, Axis):
            return self.fixed, [self.along.values]
        return self.fixed | {self.along.name: self.along.values}, []

    @property
    def here(self) -> float | None:
        """The value that the controls give to the parameter of the axis, if it is a number."""
        value = self.params.get(self.state["x"])
        return value if isinstance(value, int | float) else None

    @property
    def auto_lengths(self) -> frozenset[str]:
        """The lengths that neither a control nor the axis sets."""
        return self.auto - {self.along.name} if self.along else self.auto

    def line(self, mask: bool = False) -> str:
        """Return the Python call that reproduces these numbers. `mask` adds ``errors="mask"``."""
        return self._without_hidden()._write_line(mask)

    def for_kept(self) -> Request:
        """Return the request for the kept curve."""
        assert self.kept is not None
        return self._replace(**self.kept._asdict())

    def _without_hidden(self) -> Request:
        """Return the request without the values of hidden controls, on which a call would act."""
        if not self.model.built_in:
            return self
        params, axes = self.sweep_arguments
        chosen = Setting(params, self.auto_lengths).chosen
        try:
            plan = resolve(self.model, chosen, axes, check=False, exact=True)
        except (TypeError, ValueError):  # the sweep reports the mistake
            return self
        changed = [name for name, _ in views.arguments(self.model, self.fixed, self.subject)]
        names = revise_names(plan.model, plan.rows, plan.pool, [*changed, *plan.varied])
        names = [name for name in names if name not in self.auto_lengths]
        return self._replace(
            params={name: value for name, value in self.params.items() if name in names},
            subject=self.subject._replace(stated=self.subject.stated.union(set(names) - set(changed))),
        )

    def _write_line(self, mask: bool) -> str:
        model, subject = self.model, self.subject
        arguments = views.arguments(model, self.fixed, subject)
        if self.state["view"] == "watch":
            return views.call("run", subject, [*arguments, ("seed", str(self.seed))]) + ".show()"
        if self.along is None and model.exact:
            return views.call("run", subject, arguments)
        if self.along is not None:
            arguments.insert(0, (self.along.name, self.along.code))
        if not model.exact:
            arguments += [("reps", str(self.reps)), ("seed", str(self.seed))]
        return views.call("sweep", subject, [*arguments, *([("errors", '"mask"')] if mask else [])])


class Answer(NamedTuple):
    """The results of a request.

    `sweeps` has the key "now" for the current result. For a curve it can also have "own" (the single setting
    that the controls show) and "kept" (the curve kept for comparison).
    """

    request: Request
    sweeps: dict[str, Sweep]
    remark: str
    redefined: str = ""  # the sentence in the remark that says that the runs used an earlier definition

    def with_remark(self, sentence: str) -> Answer:
        """Return the answer with this sentence before its remark."""
        return self._replace(remark=f"{sentence} {self.remark}".strip())

    @property
    def script(self) -> str:
        """The code that gives the same numbers in an empty kernel, with the kept curve."""
        if self.redefined:
            return "# No code is shown, because it would run the new definition."
        code = self.request.line(bool(self.sweeps["now"].failures))
        if "kept" in self.sweeps:
            kept = self.request.for_kept().line(bool(self.sweeps["kept"].failures))
            plot = f'dl.plot({{"now": now, "kept": kept}}, y={literal(self.request.state["y"])})'
            code = f"now = {code}\nkept = {kept}\n{plot}"
        return self.request.subject.with_imports(code)


class Sweeps:
    """Runs requests, and remembers the last few. All of them are of one version of the user's code."""

    def __init__(self, model: Model, threads: int | None) -> None:
        self._threads = threads
        self._known: deque[tuple[object, Sweep, str]] = deque(maxlen=SWEEPS_KEPT)
        self._renewed: OwnModel | None = None  # the model of a function or cluster after an edit
        code = model.own_code if isinstance(model, OwnModel) else None
        self.edits = Edits(code.list_changed_by_runs() if code else frozenset())
        self._monitor_own_code(model)
        self.unshown_edits: set[str] = set()  # those that it follows, but that no result on screen has yet

    def list_edits(self) -> list[str]:
        """Return the names of what has been edited since the last result was shown."""
        return sorted(self.unshown_edits.union(self.edits.find()))

    def _monitor_own_code(self, model: Model) -> None:
        if isinstance(model, OwnModel) and model.own_code:
            objects = (value for values in model.objects.values() for value in values.values())
            self.edits.monitor([model.own_code.reached, *objects])

    def _monitor_policies(self, model: Model, params: dict[str, Any], axes: list[Axis]) -> None:
        with contextlib.suppress(TypeError, ValueError, KeyError):  # the sweep reports the mistake
            plan = resolve(model, params, axes, check=False)
            policies, _ = policies_of(plan.model, plan.rows.reshape(-1), plan.pool)
            self.edits.monitor(policy.code for _, policy in policies or () if not policy.compiled)

    def follow_edits(self, model: Model) -> list[str]:
        """Forget the sweeps of older code, and return the names of what has been edited."""
        if names := self.edits.find(accept=True):
            self.unshown_edits = self.unshown_edits.union(names)
            self._known.clear()
            if isinstance(model, OwnModel):
                self._renewed = (self._renewed or model).with_present_code()
        return names

    def run_request(
        self,
        request: Request,
        token: Token | None = None,
        progress: Callable[[int, int], None] | bool = False,
    ) -> tuple[Sweep, str]:
        """Run a request or take it from the cache, and return its sweep with any remarks.

        Raises ValueError if no point can be run.
        """
        # The code line abbreviates long tables and samples, so the parameters are part of the key too.
        key = request.line(), request.fixed
        for entry in self._known:
            if entry[0] == key:
                self._known.remove(entry)
                self._known.append(entry)
                return entry[1:]
        params, axes = request.sweep_arguments
        if Setting(params, request.auto_lengths).derive_lengths(request.model, axes):
            # A call that states every parameter derives nothing, so make the one that the panel shows.
            params, axes = request._without_hidden().sweep_arguments
        model = self._renewed or request.model
        with notices.recording(silent=True):
            self._monitor_policies(model, params, axes)
            self._monitor_own_code(model)
            params |= {"reps": request.reps, "seed": request.seed, "threads": self._threads}
            result = sweep(model, *axes, errors="mask", progress=progress, token=token, **params)
        if len({failure["point"] for failure in result.failures}) == result.points:
            raise ValueError(result.failures[0]["text"])
        self._known.append((key, result, views.remarks(result)))
        return self._known[-1][1:]

    def answer(
        self, request: Request, token: Token, progress: Callable[[int, int], None], *, with_own: bool
    ) -> Answer:
        """Run all sweeps of a request with the present code, and once more if that changes meanwhile."""
        self.follow_edits(request.model)
        for _ in range(2):
            answer = self._run_all(request, token, progress, with_own)
            if not (edited_meanwhile := self.follow_edits(request.model)):
                break
        if edited_meanwhile:
            return answer.with_remark(f"{join_names(edited_meanwhile)} changed during the runs.")
        if edited := sorted(self.unshown_edits):
            return answer.with_remark(f"{join_names(edited)} changed, so all was run again.")
        return answer

    def _run_all(
        self, request: Request, token: Token, progress: Callable[[int, int], None], with_own: bool
    ) -> Answer:
        """An error in the main sweep is raised; one in the others becomes a remark."""
        now, remark = self.run_request(request, token, progress)
        sweeps, others = {"now": now}, []
        if request.along and request.kept is not None:
            others.append(("kept", "In the kept curve", request.for_kept()))
        if request.along and with_own:
            others.append(("own", "At this setting", request._replace(along=None)))
        for name, where, other in others:
            try:
                result = self.run_request(other, token, progress)[0]
                result.stats(request.state["y"])  # raises if the kept curve's topology lacks the column
                sweeps[name] = result
            except (TypeError, ValueError, KeyError) as error:
                remark = f"{where}: {error}"
        return Answer(request, sweeps, remark)

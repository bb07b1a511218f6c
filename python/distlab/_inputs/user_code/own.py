"""The model of the user's Python code, which is a function or a cluster.

It has a real descriptor, so the core merges its results like those of any model. The model of a file has the
descriptor and the digests, but not the code. The values of its parameters are in `own_values`, and the rules
for joining and growing in `own_joining`.
"""

from __future__ import annotations

import ast
import contextlib
import copy
import functools
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base import code_transfer
from distlab._base.aliases import Array, JsonObject, Records
from distlab._base.checks import warn
from distlab._inputs.user_code import own_joining, own_transfer
from distlab._inputs.user_code.own_code import LIBRARY, Code, list_code
from distlab._inputs.user_code.own_definition import Definition
from distlab._inputs.user_code.own_labels import identify
from distlab._inputs.user_code.own_result_keys import strip_unit
from distlab._inputs.user_code.own_transfer import Objects, Parcel
from distlab._inputs.user_code.own_values import Digests, ModelWithValues

if TYPE_CHECKING:
    from distlab._base.descriptors import Column
    from distlab._inputs.model import Model
    from distlab._outputs.job import Job
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

FORMAT = 4  # of the files of such models; see the module `save`
NO_CODE = "a file does not contain your code; sweep it again, or use cluster.replay(sweep, point, rep)"


class OwnModel(ModelWithValues):
    """A model whose rows call Python."""

    built_in = False
    calls_python = True

    def __init__(
        self,
        definition: Definition,
        digests: Digests,
        code: Code | None = None,
        objects: Objects | None = None,
    ) -> None:
        super().__init__(definition, digests, objects)
        self._code = code
        self._parcel: Parcel | None = None
        self._edits_before_copy: tuple[str, ...] | None = None  # None unless the code is a pickle's own copy

    # The code.

    @property
    def own_code(self) -> Code | None:
        """What runs the rows. The model of a file has None."""
        self._open_parcel()
        return self._code

    @property
    def objects(self) -> Objects:
        """The values behind the labels."""
        self._open_parcel()
        return self._objects

    def _keep_object(self, name: str, label: str, value: object) -> None:
        super()._keep_object(name, label, value)
        self._parcel = None  # it lacks the new object

    def _open_parcel(self) -> None:
        if self._code is None and self._parcel is not None:
            self._code, objects = own_transfer.unpack(self._parcel)
            self._objects = {name: dict(values) for name, values in objects.items()}

    def _need_code(self) -> Code:
        if (code := self.own_code) is None:
            raise ValueError(NO_CODE)
        return code

    def code(self) -> dict[str, str]:
        """Digests of the user's code, by name."""
        return dict(self.digests["code"])

    def list_edits(self) -> list[str]:
        """The code, global values and objects that have changed since this model was made."""
        if self.own_code is None:
            return []
        now = list_code(self.own_code.reached)
        names = now.keys() - self.own_code.list_changed_by_runs()
        edits = sorted(name for name in names if self.digests["code"].get(name) != now[name])
        if self._edits_before_copy is not None:
            # Nobody can edit a copy, but its digests change if its source file is edited or gone.
            return sorted({*self._edits_before_copy, *(name for name in edits if name.startswith(LIBRARY))})
        for name, values in () if edits else self.objects.items():  # the code names an edit more exactly
            marks = self.digests["labels"].get(name, {})
            edits += [f"{name}={label}" for label, value in values.items() if identify(value) != marks[label]]
        return edits

    def with_present_code(self) -> OwnModel:
        """A model for the code as it is now, which must still have the same parameters and results."""
        model = self.redefined(self.definition)
        model._code = code = copy.copy(self._need_code())  # without the rows that it has kept
        model.reference = self.reference
        model.digests["code"] = list_code(code.reached)
        for name, values in model.objects.items():
            model.digests["labels"].setdefault(name, {}).update(
                {label: identify(value) for label, value in values.items()}
            )
        return model

    def header(self) -> JsonObject:
        """What a file must store to make this model again."""
        return {"format": FORMAT, "own": {"definition": self.definition, "digests": self.collect_digests()}}

    def identify_code(self) -> str:
        """A text that changes with the user's code and with the results that it returns."""
        return f"{self.results_version} {self.definition['results']} {self.code()}"

    def can_run(self) -> bool:
        """Whether it has its code."""
        return self._code is not None or self._parcel is not None

    def repeats(self) -> bool:
        """Whether the same key gives the same row again."""
        return self._need_code().repeats

    def advise_on_equal_runs(self) -> str:
        """What to check if all runs of a point give the same results. Nodes often need no random numbers."""
        if self.definition["has_nodes"]:
            return ""
        return f"if they should differ, check that {self.title} does not fix or ignore its seed"

    def with_code(self, code: Code, values: Mapping[str, object]) -> OwnModel:
        """The model of a file with code again. A label gets its value from `values`, or is a literal."""
        objects: Objects = {name: {} for name in self.labelled}
        for name, marks in self.digests["labels"].items():
            for label, mark in marks.items():
                candidates = [values.get(name), label]
                with contextlib.suppress(ValueError, SyntaxError, TypeError):
                    candidates.append(ast.literal_eval(label))
                for value in candidates:
                    if identify(value)[0] == mark[0]:
                        objects[name][label] = value
        return OwnModel(self.definition, copy.deepcopy(self.digests), code, objects)

    # Columns.

    def column(self, name: str) -> Column:
        """The description of a column, which the key of its result also names."""
        is_key = isinstance(name, str) and name not in self._columns and name in self._results_by_key
        if not is_key:
            return super().column(name)
        result = self._results_by_key[name]
        if name == result["key"] and result["factor"] != 1:  # the values would not have the unit of the key
            unit = result.get("unit", "shares of 1")
            raise _core.UnknownNameError(
                f"{self.name}: {name!r} is kept in {unit}; ask for {result['name']!r}"
            )
        return super().column(result["name"])

    @functools.cached_property
    def _results_by_key(self) -> dict[str, JsonObject]:
        """The user's results by their keys, with and without the unit."""
        results = self.definition["results"]
        keyed = [result for result in results if "key" in result and "is_last_value" not in result]
        return {key: result for result in keyed for key in (result["key"], strip_unit(result["key"]))}

    @property
    def example(self) -> str:
        """Nothing, because no text names the user's code in a call."""
        return ""

    @property
    def main_column(self) -> str:
        """The column shown by default: the user's first result, even if the model inherits others."""
        recorded = self._recorded_columns
        return recorded[0] if recorded else super().main_column

    @property
    def _recorded_columns(self) -> list[str]:
        """One column for each result that the user's nodes record: its mean, if it has several."""
        chosen = []
        for result in self.definition["results"] if self.definition["has_nodes"] else ():
            names = [column.name for column in self.columns if column.metric == result["name"]]
            chosen += [name for name in names if name.endswith("_mean")][:1] or names[:1]
        return chosen

    @property
    def headline(self) -> tuple[str | None, str, dict[str, str]]:
        """What to look at first. For nodes that record results, it is the first of these."""
        x, y, settings = super().headline
        if not self.definition["has_nodes"] or not self.definition["results"]:
            return x, y, settings
        numbers = (name for name, entry in self.parameters.items() if entry["type"] in ("int", "double"))
        return next(numbers, x), self.main_column, settings

    def for_rows(self, rows: Records, pool: Sequence[Array] | None = None) -> Model:
        """Return the model itself: the user's parameter `method` does not make it exact."""
        return self

    # Running.

    def time_first_row(self) -> float:
        """The seconds of the row that was run when the model was made, or 0."""
        return self._need_code().time_first_row()

    def for_worker(self) -> Model:
        """Return the model itself, whose pickle has the code."""
        return self

    def call_core(
        self, function: Callable[..., JsonObject], *rows_and_keys: Any, **options: Any
    ) -> JsonObject:
        """Run rows through `_core.sweep`, which calls the code."""
        assert function is _core.sweep
        rows, keys = rows_and_keys
        return self._need_code().run_rows(self, rows, keys, **options)

    def prepare_axes(self, axes: Sequence[Any], design: Any) -> tuple[Sequence[Any], Any]:
        """Return the axes and the design of a call in the form from which a plan is made."""
        return self._code.prepare_axes(axes, design) if self._code else (axes, design)

    def prepare_keep(self, keep: Any) -> Any:
        """Return the outputs that a sweep is to keep in the form that the engine takes."""
        return self._need_code().prepare_keep(keep)

    def check_job(self, job: Job, dims: Sequence[str]) -> None:
        """Refuse a sweep before its first row."""
        self._need_code().check(job, dims)

    def check_repetitions(self, job: Job) -> None:
        """Refuse repetitions that would all be equal because of a fixed seed."""
        self._need_code().check_repetitions(job)

    def list_kept_rows(self, job: Job) -> list[tuple[int, int]]:
        """The point and repetition of each row whose results this process has, and gives without a call."""
        return self._need_code().list_kept_rows(job)

    def replay(self, sweep: Sweep, point: int, rep: int, **options: Any) -> Run | None:
        """Warn if the code was edited, and let it repeat a row in its own way if it has one."""
        code = self._need_code()
        if edits := self.list_edits():
            warn(
                f"replay: {', '.join(edits[:4])} changed since the sweep, so the run can differ from its row"
            )
        return code.replay(sweep, point, rep, **options)

    def pack_for_workers(self) -> Parcel | None:
        """Return the user's code in the form in which it is sent. Raise CannotSend if it cannot be."""
        if self._parcel is None and self._code is not None:
            self._parcel = own_transfer.pack(self._code, self._objects, self.list_edits())
        return self._parcel

    def __reduce__(self) -> tuple[object, ...]:
        with contextlib.suppress(code_transfer.CannotSend):  # results can be pickled without their code
            self.pack_for_workers()
        return _receive, (self.definition, self.collect_digests(), self._parcel)

    # Joining and growing.

    def joined(self, other: Model) -> OwnModel:
        """The model for the points of two sweeps. Raise ValueError if their code differs."""
        if not isinstance(other, OwnModel) or other.name != self.name:
            raise ValueError(f"join: the parts differ in their model: {self.name}, {other.name}")
        return own_joining.join(self, other)

    def extended(self, given: Mapping[str, Any]) -> OwnModel:
        """A model that can also hold these further values of its parameters."""
        self._need_code()
        return own_joining.extend(self, given)

    def redefined(self, definition: Definition, *, keeps_code: bool = True) -> OwnModel:
        """A model with the same code and values, and another definition."""
        objects = {name: dict(values) for name, values in self.objects.items()}
        digests = copy.deepcopy(self.collect_digests())
        model = OwnModel(definition, digests, self.own_code if keeps_code else None, objects)
        model._edits_before_copy = self._edits_before_copy
        return model

    def adopt(self, sweep: Sweep) -> Sweep:
        """Return a sweep as one of this model, which `joined` or `extended` has made from its own."""
        assert isinstance(sweep.model, OwnModel)
        return own_joining.convert(sweep, sweep.model, self)


def _receive(definition: Definition, digests: Digests, parcel: Parcel | None) -> OwnModel:
    model = OwnModel(definition, digests)
    model._parcel = parcel
    if parcel is not None and not parcel.digests:
        model._edits_before_copy = parcel.edits
    return model


def from_header(stored: JsonObject) -> OwnModel:
    """The model of a file. Raise TypeError or KeyError if what it stores is damaged."""
    digests = stored["digests"]
    try:
        model = OwnModel(stored["definition"], digests)
        marks = [mark for name in model.labelled for mark in digests["labels"][name].values()]
        texts = [*digests["code"].values(), *(text for value, code in marks for text in (value, code))]
        texts += digests.get("tables", {}).values()
    except (AttributeError, ValueError, OverflowError, _core.BrokenInvariantError) as error:
        raise TypeError(f"the definition of its model is not valid ({error})") from None
    if not all(isinstance(text, str) for text in texts):
        raise TypeError("a digest is not text")
    return model


def make(code: Code, defaults: Mapping[str, object], definition: Definition) -> OwnModel:
    """The model of some code. `defaults` has the default of each parameter in the definition."""
    model = OwnModel(definition, {"code": list_code(code.reached), "labels": {}}, code)
    for name in model.parameters:
        model.add_values(name, [defaults[name]])
    return model

"""A Python function as a model: each row is one call, with random numbers that follow from the row's key."""

from __future__ import annotations

import concurrent.futures
import contextlib
import random
import sys
import threading
from collections.abc import Callable, Collection, Generator, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, cast

import numpy as np

from distlab._base import draws, opened_files, user_module, user_output
from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.notices import about_own_code
from distlab._base.random_of_run import RandomOfRun
from distlab._inputs import design
from distlab._inputs.distribution import Distribution
from distlab._inputs.user_code import own, own_first_run, own_results, own_signature
from distlab._inputs.user_code.own_code import Code
from distlab._inputs.user_code.own_copies import private_copies, warn_of_copies
from distlab._inputs.user_code.own_definition import Definition, Parameter, model_name
from distlab._inputs.user_code.own_parameters import describe_parameter
from distlab._inputs.user_code.own_shapes import find_shape, list_alternatives, list_values, refuse_whole_axis
from distlab._inputs.user_code.own_signature import NO_DEFAULT, Argument, Signature

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.job import Job


class _Random(random.Random):
    """The generator of one run. With another seed, all repetitions would be equal."""

    def __init__(self, key: int = 0) -> None:
        random.Random.seed(self, key)

    seed = RandomOfRun.seed


GENERATORS: dict[str, Callable[[int], object]] = {
    "random": _Random,
    "rng": np.random.default_rng,
    "seed": lambda key: key >> 33,  # 31 bits, which every library takes
}
MODULE_OFFSET = 2**64  # keeps the numbers of the module `random` apart from those of the parameter
_NO_KEYS: frozenset[str] = frozenset()
_global_generators = threading.RLock()  # the threads of a process must take turns with them


class Point(NamedTuple):
    """What all runs of a point share."""

    values: Mapping[str, object]
    make_arguments: Callable[[], Mapping[str, object]]
    names: dict[int, str]  # of the parameters, by the id of their values; each distribution has its stream
    labels: Mapping[str, object]  # of the values that are objects

    def identify(self) -> str:
        """A text that is equal for equal points only."""
        values = {**self.values, **self.labels}.values()
        return repr([value.key() if isinstance(value, Distribution) else value for value in values])


class Function(Code):
    """Runs the rows of a function."""

    may_assign_globals = True

    def __init__(self, function: Callable[..., object], signature: Signature) -> None:
        self.function = self.reached = function
        self.title = signature.title
        self.generators = signature.generators
        self.parameter_names = frozenset(signature.arguments)
        self._positional = signature.positional
        self._own_names = {name: argument.name for name, argument in signature.arguments.items()}
        self.found = own_first_run.Findings([])
        self._prints_to_stderr = user_output.goes_to_stderr.get()
        self.kept: dict[tuple[str, int], own_first_run.Kept] = {}  # by the point and the key
        self._latest: dict[str, tuple[int, dict[str, float]]] = {}  # the key and next numbers of each point

    def __getstate__(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if name not in ("kept", "_latest")}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state, kept={}, _latest={})

    def at(self, model: own.OwnModel, row: Array, pool: Sequence[Array]) -> Point:
        """Return the arguments at one point."""
        values = {self._own_names[name]: value for name, value in model.keywords(row, pool).items()}
        labels = {self._own_names[name]: model.read(name, row, pool) for name in model.labelled}
        names = {id(value): name for name, value in values.items()}
        return Point(values, private_copies(values, labels), names, labels)

    @contextlib.contextmanager
    def session(self) -> Iterator[None]:
        """Leave the global generators as they were, and keep prints out of a command's result."""
        with _global_generators, draws.of_run(), contextlib.ExitStack() as stack:
            stack.enter_context(opened_files.noting(opened_files.collected.get()))  # also in the first row
            if self._prints_to_stderr:
                stack.enter_context(contextlib.redirect_stdout(sys.stderr))
            of_python, of_numpy = random.getstate(), np.random.get_state()
            try:
                yield
            finally:
                random.setstate(of_python)
                np.random.set_state(of_numpy)

    def call(self, point: Point, key: int) -> tuple[Mapping[str, Any], draws.Draws]:
        """Run the function once. Return its results, and what it drew from distributions."""
        _seed_global_generators(key)
        run_draws = draws.begin(key, point.names)
        keywords = {**point.make_arguments()}
        for name in self.generators:
            keywords[name] = GENERATORS[name](key)
        positional = [keywords.pop(name) for name in self._positional] if self._positional else ()
        try:
            return own_results.as_dict(self.function(*positional, **keywords)), run_draws
        except SystemExit as stop:  # it would end a worker, or the user's script without a word
            raise own_results.BadResult(f"it calls exit({stop.code!r}); return its results instead") from None

    @staticmethod
    def peek_used(key: int) -> dict[str, float]:
        """Return the next number of each global generator from which the run with this key has drawn."""
        next_numbers = _draw_next_numbers()
        if key:
            _seed_global_generators(key)
        unused = _draw_next_numbers() if key else _UNUSED
        return {name: number for name, number in next_numbers.items() if number != unused[name]}

    def row(self, point: Point, key: int) -> Generator[Any, None, None]:
        """The steps of one row."""
        yield None
        if self.kept and (kept := self.kept.pop((point.identify(), key), None)):
            if isinstance(kept.outcome, Exception):
                raise kept.outcome
            yield kept.outcome
        elif not self.found.is_exact:
            results, _ = self.call(point, key)
            if self.found.seeded:
                self._monitor_generators(point, key)
            yield results if self.found.left_out == _NO_KEYS else self._select(results)
        else:
            results, run_draws = self.call(point, 0)
            if run_draws.has_drawn or self.peek_used(0).keys() - self.found.used:  # those have a fixed seed
                raise own_results.BadResult(
                    "it draws random numbers here, but drew none in its first run, so it was taken for a "
                    "formula; give it a parameter `random`"
                )
            yield self._select(results)

    def _monitor_generators(self, point: Point, key: int) -> None:
        """Compare the global generators with those after the last run at this point, to find a fixed seed."""
        identity, next_numbers = point.identify(), _draw_next_numbers()
        last_key, last_numbers = self._latest.get(identity, (key, next_numbers))
        self._latest[identity] = key, next_numbers
        if last_key != key:
            own_first_run.warn_of_reseeding(self, last_numbers, next_numbers)

    def convert(self, results: Mapping[str, Any]) -> list[own_results.Stored]:
        """Return the results of a run as the core takes them."""
        keys = frozenset(column["key"] for column in self.found.columns)
        return own_results.convert(self.found.columns, keys, self._select(results))

    def _select(self, results: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the results without those that are left out."""
        left_out = self.found.left_out
        if left_out is None:
            left_out = frozenset(results) - {column["key"] for column in self.found.columns}
        return {key: value for key, value in results.items() if key not in left_out} if left_out else results

    def time_first_row(self) -> float:
        """The seconds of the row that was run to learn the results."""
        return self.found.seconds

    def list_changed_by_runs(self) -> frozenset[str]:
        """Return the global values that the function itself changes, such as a cache."""
        return self.found.changed

    def check(self, job: Job, dims: Sequence[str]) -> None:
        """Warn if other threads of a worker may draw from the generator that the function uses."""
        is_pool = isinstance(job.executor, concurrent.futures.ProcessPoolExecutor)
        if "random" in self.found.used and hasattr(job.executor, "submit") and not is_pool:
            sentence = (
                f"{self.title} uses the module random, from which an executor's own threads may also draw, "
                "so a seed may not repeat its runs; give it a parameter `random`"
            )
            warn(about_own_code(self.title, sentence))

    def check_repetitions(self, job: Job) -> None:
        """Refuse repetitions that would all be equal because of a fixed seed."""
        self.list_kept_rows(job)
        own_first_run.check_repetitions(job, self)

    def list_kept_rows(self, job: Job) -> list[tuple[int, int]]:
        """Return the places of the kept rows that are among those of a job, and drop the others."""
        model, (points, reps) = cast("own.OwnModel", job.model), job.keys.shape
        for identity, kept in list(self.kept.items()):
            point, rep = kept.place
            is_in_job = point < points and rep < reps and identity[1] == job.keys[point, rep]
            if not is_in_job or identity[0] != self.at(model, job.rows[point], job.pool).identify():
                del self.kept[identity]
        return [kept.place for kept in self.kept.values()]


def _seed_global_generators(key: int) -> None:
    random.seed(key + MODULE_OFFSET)
    np.random.seed(key & 0xFFFFFFFF)


def _draw_next_numbers() -> dict[str, float]:
    """Draw one number from each global generator. Equal numbers show that the states were equal."""
    return {"random": random.random(), "numpy.random": np.random.random()}


# What `_draw_next_numbers` gives after a run with the key 0 that has drawn nothing.
_UNUSED = {"random": random.Random(MODULE_OFFSET).random(), "numpy.random": np.random.RandomState(0).random()}


def model_of(
    function: Callable[..., object],
    given: Mapping[str, Any],
    varied: Mapping[str, Any],
    *,
    has_plan: bool = False,
    is_single: bool = False,
) -> own.OwnModel:
    """The model of a function for one call, with the keywords `given` and the axes `varied`.

    If the call `has_plan`, the model has no columns until `own_first_run.learn` gets the rows of that plan.
    A call that `is_single` has no axes.
    """
    values = _list_axis_values({**varied, **given}, varied.keys() - given.keys())
    keywords = {name: value for name, value in given.items() if not isinstance(value, design.Axis)}
    names = [*values, *keywords]
    signature = own_signature.read(function, names)
    whole_values = {}
    for name, argument in signature.arguments.items():
        keyword = name if name in names else argument.name
        if keyword not in keywords:
            values[name] = values.get(keyword, [])
        elif _is_whole(keywords[keyword], argument, is_single):
            values[name], whole_values[name] = [keywords[keyword]], keywords[keyword]
        else:
            values[name] = _list_keyword_values(name, keywords[keyword], argument)
    values = {name: values[name] for name in signature.arguments}
    defaults = _find_defaults(signature, values)
    fields: list[Parameter] = [
        describe_parameter(name, defaults[name], values[name], argument.hint)
        for name, argument in signature.arguments.items()
    ]
    for field in fields:
        if field["type"] == "phrase" and field["name"] in whole_values:
            field.update(find_shape(whole_values[field["name"]]))  # type: ignore[typeddict-item]
    definition = Definition(
        name=model_name(signature.title),
        title=signature.title,
        doc=signature.doc,
        has_nodes=False,
        exact=False,
        params=fields,
        results=[{"name": "_not_yet_known", "type": "double"}],
    )
    model = own.make(Function(function, signature), defaults, definition)
    model.reference = user_module.find_reference(function)
    for name in names:
        _check_name(model, signature, name)
    for name in signature.arguments:
        model.add_values(name, values[name])
    warn_of_copies(function, signature, {name: values[name] or [defaults[name]] for name in model.labelled})
    if has_plan:
        return model
    rows, pairs = own_first_run.guess_rows(model, values), own_first_run.guess_pairs(model, values)
    return own_first_run.learn(model, rows, pairs)


def _list_axis_values(given: Mapping[str, Any], varied: Collection[str]) -> dict[str, list[Any]]:
    """Return the values that the `varied` names and each `dl.axis` give to parameters."""
    axes = {}
    for name, value in given.items():
        if not isinstance(value, design.Axis):
            if name in varied:
                axes[name] = value
        elif value.fn is None:
            axes[name] = value
        elif several := design.list_varied([value], None):
            axes |= several
        else:
            axes[name] = [value.fn(item) for item in list_values(name, value.values, {})]
    return {name: list_values(name, axis, {}) for name, axis in axes.items()}


def _takes_anything(argument: Argument) -> bool:
    """Whether neither the default nor the annotation of a parameter says what its values are."""
    is_number = any(kind in (int, float) for kind in list_alternatives(argument.hint))
    return (argument.default is NO_DEFAULT or argument.default is None) and not is_number


def _is_whole(value: object, argument: Argument, is_single: bool) -> bool:
    """Whether a value is no axis, whatever its shape: a single run has none, and a DataFrame is none."""
    may_be_list = _takes_anything(argument) or bool(find_shape(argument.default, argument.hint))
    return may_be_list and (is_single or hasattr(type(value), "columns"))


def _list_keyword_values(name: str, value: object, argument: Argument) -> list[Any]:
    """Return the values that a keyword of a sweep or a study gives to a parameter."""
    shape = find_shape(argument.default, argument.hint)
    if not shape and _takes_anything(argument):
        refuse_whole_axis(name, value)
    return list_values(name, value, shape)


def _find_defaults(signature: Signature, values: Mapping[str, list[Any]]) -> dict[str, Any]:
    """Return the default of each parameter. Where the function has none, it is the first value."""
    defaults = {}
    for name, argument in signature.arguments.items():
        if argument.default is NO_DEFAULT and not values[name]:
            raise TypeError(f"{signature.title}: give {name} a default, or a value in this call")
        defaults[name] = values[name][0] if argument.default is NO_DEFAULT else argument.default
    return defaults


def _check_name(model: own.OwnModel, signature: Signature, name: str) -> None:
    """Refuse an unknown name before the first run, which may be slow."""
    if name in signature.generators:
        raise TypeError(f"{signature.title} gets {name} from distlab; choose the random numbers with seed=")
    if f"{name}_" not in signature.arguments:
        model.field(name)


def with_function(stored: Model, function: Callable[..., object]) -> own.OwnModel:
    """Return the model of a file with its function again, so that its rows can be replayed.

    Raises ValueError if the file is of another function. `list_edits` tells what was edited since.
    """
    names = stored.fields.names
    signature = own_signature.read(function, names)
    is_same = stored.title == signature.title and set(names) == signature.arguments.keys()
    if not isinstance(stored, own.OwnModel) or not is_same:
        raise ValueError(f"the result is of {stored.title}({', '.join(names)}), not of this function")
    code = Function(function, signature)
    code.found = own_first_run.Findings(stored.definition["results"], left_out=None)
    return stored.with_code(code, {name: argument.default for name, argument in signature.arguments.items()})

"""A Python function as a model: each row is one call, with random numbers that follow from the row's key."""

from __future__ import annotations

import concurrent.futures
import contextlib
import random
import sys
import threading
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import draws, opened_files, user_output
from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.notices import about_own_code
from distlab._base.random_of_run import RandomOfRun
from distlab._inputs import design
from distlab._inputs.user_code import own, own_first_run, own_results, own_signature
from distlab._inputs.user_code.own_code import Code
from distlab._inputs.user_code.own_copies import private_copies, warn_of_copies
from distlab._inputs.user_code.own_definition import Definition, Parameter, model_name
from distlab._inputs.user_code.own_parameters import describe_parameter, is_list_parameter, list_values
from distlab._inputs.user_code.own_signature import NO_DEFAULT, Signature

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
_global_generators = threading.RLock()  # the threads of a process must take turns with them


class Point(NamedTuple):
    """What all runs of a point share."""

    make_arguments: Callable[[], Mapping[str, object]]
    names: dict[int, str]  # of the parameters, by the id of their values; each distribution has its stream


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

    def at(self, model: own.OwnModel, row: Array, pool: Sequence[Array]) -> Point:
        """Return the arguments at one point."""
        values = {self._own_names[name]: value for name, value in model.keywords(row, pool).items()}
        labelled = [self._own_names[name] for name in model.labelled]
        return Point(private_copies(values, labelled), {id(value): name for name, value in values.items()})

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
        random.seed(key + MODULE_OFFSET)
        np.random.seed(key & 0xFFFFFFFF)
        run_draws = draws.begin(key, point.names)
        keywords = dict(point.make_arguments())
        for name in self.generators:
            keywords[name] = GENERATORS[name](key)
        positional = [keywords.pop(name) for name in self._positional]
        try:
            return own_results.as_dict(self.function(*positional, **keywords)), run_draws
        except SystemExit as stop:  # it would end a worker, or the user's script without a word
            raise own_results.BadResult(f"it calls exit({stop.code!r}); return its results instead") from None

    @staticmethod
    def peek() -> dict[str, float]:
        """Return the next number of each global generator, which shows whether a run has used it."""
        return {"random": random.random(), "numpy.random": np.random.random()}

    @staticmethod
    def list_used(next_numbers: Mapping[str, float]) -> frozenset[str]:
        """Return the global generators that a run with the key 0 has used, given `peek` after it."""
        return frozenset(name for name, number in next_numbers.items() if number != _UNUSED[name])

    def row(self, point: Point, key: int) -> Generator[Any, None, None]:
        """The steps of one row."""
        yield None
        if not self.found.is_exact:
            yield self._select(self.call(point, key)[0])
            return
        results, run_draws = self.call(point, 0)
        if run_draws.has_drawn or self.list_used(self.peek()) - self.found.reseeded:
            raise own_results.BadResult(
                "it draws random numbers here, but drew none in its first run, so it was taken for a "
                "formula; give it a parameter `random`"
            )
        yield self._select(results)

    def _select(self, results: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the results without those that are left out."""
        left_out = self.found.left_out
        if left_out is None:
            left_out = frozenset(results) - {column["key"] for column in self.found.columns}
        return {key: value for key, value in results.items() if key not in left_out} if left_out else results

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

    def needs_worker_check(self) -> bool:
        """Whether a row from another process should be run again here, to compare the two."""
        return self.found.repeats_quickly


_UNUSED = {"random": random.Random(MODULE_OFFSET).random(), "numpy.random": np.random.RandomState(0).random()}


def model_of(function: Callable[..., object], given: Mapping[str, Any]) -> own.OwnModel:
    """The model of a function for one call. The function is run at the first point, to learn its results."""
    given = _expand_axes(given)
    signature = own_signature.read(function, given)
    values = _list_given_values(signature, given)
    defaults = _find_defaults(signature, values)
    fields: list[Parameter] = [
        describe_parameter(name, defaults[name], values[name], argument.hint)
        for name, argument in signature.arguments.items()
    ]
    definition = Definition(
        name=model_name(signature.title),
        title=signature.title,
        doc=signature.doc,
        has_nodes=False,
        exact=False,
        params=fields,
        results=[{"name": "_not_yet_known", "type": "double"}],
    )
    code = Function(function, signature)
    trial = own.make(code, defaults, definition)
    for name in given:
        _check_name(trial, signature, name)
    for name in signature.arguments:
        trial.add_values(name, values[name])
    warn_of_copies(function, signature, {name: values[name] or [defaults[name]] for name in trial.labelled})
    code.found = own_first_run.find(trial, code, values)
    for column in code.found.columns:
        if column["name"] in signature.arguments:
            raise TypeError(f"{code.title}: {column['name']} is a parameter, so give the result another name")
    definition = definition.copy()
    definition["results"] = code.found.columns
    definition["exact"] = code.found.is_exact
    return trial.redefined(definition)


def _expand_axes(given: Mapping[str, Any]) -> dict[str, Any]:
    """Replace each axis that has a function by the values that it gives to parameters."""
    expanded = {}
    for name, value in given.items():
        if not isinstance(value, design.Axis) or value.fn is None:
            expanded[name] = value
        elif several := design.list_varied([value], None):
            expanded |= several
        else:
            expanded[name] = [value.fn(item) for item in list_values(value.values, False)]
    return expanded


def _list_given_values(signature: Signature, given: Mapping[str, Any]) -> dict[str, list[Any]]:
    """Return the values that a call gives to each parameter."""
    values: dict[str, list[Any]] = {}
    for name, argument in signature.arguments.items():
        keyword = name if name in given else argument.name
        takes_list = is_list_parameter(argument.default, argument.hint)
        values[name] = list_values(given[keyword], takes_list) if keyword in given else []
    return values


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

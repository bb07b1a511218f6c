"""Warn about user code whose runs a seed cannot repeat: other random numbers, clocks and shared state.

This is the one check for policies and nodes. It reads their code, and compares the global generators and the
shared values before and after their runs.
"""

from __future__ import annotations

import contextlib
import datetime
import os
import random
import sys
import threading
import time
import types
from collections.abc import Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from typing import NamedTuple

from distlab._base import function_source, libraries, tracebacks
from distlab._base.checks import warn
from distlab._base.notices import about_own_code
from distlab._base.once import once
from distlab._base.reachable_code import Reach, is_global_generator, variables

UNSEEDED = "a generator without a seed"
CLOCK = "the real clock"
SLEEP = "time.sleep"
USE_RANDOM = "add `random` to the parameters of the method, which then gets the run's random.Random"
USE_NUMPY = f"{USE_RANDOM}; for NumPy, keep np.random.default_rng(random.getrandbits(64)) in self"
USE_SELF = "a node has self.random, self.now, self.set_timer and await self.sleep"
_BIT_GENERATORS = ("MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")  # what NumPy's Generator is made from
_SEEDABLE = ("Random", "RandomState", "default_rng", "SeedSequence", *_BIT_GENERATORS)
_GENERATORS = (*_SEEDABLE, "SystemRandom", "uuid4")
_CLOCKS = [getattr(time, name + ns) for name in ("time", "monotonic", "perf_counter") for ns in ("", "_ns")]


class Subject(NamedTuple):
    """A policy or a class of nodes. `shared` names the shared values that it had when it was first read."""

    name: str
    code: object
    is_node_class: bool
    shared: frozenset[str] = frozenset()


class _Use(NamedTuple):
    """A place in the code that uses something which a seed does not decide."""

    what: str
    advice: str  # for a policy
    word: str  # the name in the code
    place: str


def _find_uses(reach: Reach, unset: AbstractSet[str] = frozenset()) -> Iterator[_Use]:
    for function in reach.functions:
        for what, advice, step in _find_nondeterminism(function, unset):
            yield _Use(what, advice, step.argument, tracebacks.place(function.__code__, step.line))


def _find_nondeterminism(
    function: types.FunctionType, unset: AbstractSet[str]
) -> Iterator[tuple[str, str, function_source.Step]]:
    """Yield description, advice and instruction for each use of unseeded randomness or real time.

    `unset` names the arguments that are None.
    """
    names = variables(function)
    value: object = None
    steps = function_source.of(function.__code__).steps
    for step, after, third in zip(steps, steps[1:], steps[2:] + steps[-1:], strict=False):
        is_date = value is datetime.datetime and step.argument in ("now", "utcnow", "today")
        no_seed = after[:2] == ("CALL", "0") or (after.argument in unset and third[:2] == ("CALL", "1"))
        if step.operation == "STORE_FAST":
            unset = unset - {step.argument}
        if step.operation in (*function_source.GLOBALS, "LOAD_DEREF"):
            value = names.get(step.argument)
        elif step.operation == "LOAD_ATTR" and isinstance(value, types.ModuleType):
            value = getattr(value, step.argument, None)
        else:
            value = None
        owner = value.__self__ if isinstance(value, types.MethodType | types.BuiltinMethodType) else None
        if is_global_generator(owner) and isinstance(owner, random.Random):
            yield "the module random", USE_RANDOM, step
        elif is_global_generator(owner):
            yield "the global generator of numpy.random", USE_NUMPY, step
        elif value is os.urandom or (step.argument in _GENERATORS and no_seed):
            yield UNSEEDED, USE_NUMPY, step
        elif value is time.sleep:
            yield SLEEP, "a policy answers at once, and a wait is a number that it returns", step
        elif is_date or any(value is clock for clock in _CLOCKS):
            yield CLOCK, "the input `now` is the simulated time", step


def _warn_of_code(subject: Subject, reach: Reach, unset: AbstractSet[str]) -> bool:
    uses = sorted(_find_uses(reach, unset), key=lambda use: use.what != SLEEP)
    if not uses:
        return False
    use = uses[0]
    advice = USE_SELF if subject.is_node_class else use.advice
    if use.what == SLEEP:
        raise TypeError(f"{subject.name} uses {SLEEP}, so no simulated time passes; {advice}\n  {use.place}")
    sentence = f"{subject.name} uses {use.what}, so a seed does not repeat its runs; {advice}\n  {use.place}"
    warn(about_own_code(subject.name, sentence))
    return True


def _warn_of_imports(name: str, reach: Reach) -> None:
    """Warn if a function imports a user's module in its body, where digests and workers miss it."""
    for function in reach.functions:
        for operation, module, line in function_source.of(function.__code__).steps:
            if operation == "IMPORT_NAME" and module in sys.modules and not libraries.in_library(module):
                sentence = (
                    f"{name} imports {module} inside a function, so workers and checkpoints miss changes to "
                    f"it; import it at the top\n  {tracebacks.place(function.__code__, line)}"
                )
                warn(about_own_code(name, sentence))


def _global_generators() -> dict[str, object]:
    """Return the states of the global random generators. A change reveals their use even inside a library.

    `random` is left out under Dask, whose own threads draw from it.
    """
    if threading.current_thread() is not threading.main_thread():
        return {}
    states: dict[str, object] = {} if "distributed" in sys.modules else {"random": random.getstate()}
    if "numpy.random" in sys.modules:
        state = sys.modules["numpy.random"].get_state(legacy=False)["state"]
        states["numpy.random"] = [v.tobytes() if hasattr(v, "tobytes") else v for v in state.values()]
    return states


def _warn_of_generators(subjects: Sequence[Subject], before: Mapping[str, object]) -> None:
    for module, state in _global_generators().items():
        if before.get(module, state) != state:
            names = ", ".join(dict.fromkeys(subject.name for subject in subjects))
            advice = USE_RANDOM if module == "random" else USE_NUMPY
            advice = USE_SELF if all(subject.is_node_class for subject in subjects) else advice
            sentence = (
                f"the module {module} was used while {names} ran, so a seed does not repeat it; {advice}"
            )
            warn(about_own_code(names, sentence))


def _list_changed_values(code: object, before: Reach, shared: frozenset[str]) -> list[str]:
    """Return the names of the values among `shared`, or of new ones, that differ from the snapshot."""
    after = Reach(code)
    names = shared | (after.shared - before.shared)
    changed = {name for name in names if before.parts.get(name) != after.parts.get(name)}
    return sorted(changed.union(before.iterators))


def _warn_of_shared_state(subject: Subject, before: Reach) -> None:
    if changed := _list_changed_values(subject.code, before, subject.shared or before.shared):
        start = "on_start" if subject.is_node_class else "__init__"
        sentence = (
            f"{subject.name} changes {', '.join(changed)}, which all its callers and runs share, "
            f"so a run depends on those before it; keep state in attributes that {start} sets on self"
        )
        warn(about_own_code(subject.name, sentence))


@contextlib.contextmanager
def watching(subjects: Sequence[Subject], unset: AbstractSet[str] = frozenset()) -> Iterator[None]:
    """Surround runs of these subjects, and warn if they use real time, outside randomness or shared state.

    `unset` names the arguments that are None. The cost does not depend on the number of runs.
    """
    before = [once(Reach, subject.code) for subject in subjects]
    warned = [_warn_of_code(subject, reach, unset) for subject, reach in zip(subjects, before, strict=True)]
    generators = _global_generators() if subjects and not any(warned) else {}
    yield
    _warn_of_generators(subjects, generators)
    for subject, reach in zip(subjects, before, strict=True):
        _warn_of_imports(subject.name, reach)
        _warn_of_shared_state(subject, reach)


def watching_nodes(nodes: Iterable[object]) -> contextlib.AbstractContextManager[None]:
    """`watching` for the nodes of a cluster, without external programs and distlab's own classes."""
    classes = dict.fromkeys(node for node in nodes if isinstance(node, type))
    own_classes = (kind for kind in classes if libraries.find_library(kind.__module__) != libraries.DISTLAB)
    return watching([Subject(kind.__name__, kind, is_node_class=True) for kind in own_classes])

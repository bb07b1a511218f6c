"""Globals that cannot be pickled, such as the `simpy.Environment` that a run has left behind in its module.

If the code assigns such a global itself, a worker needs no copy of it. It gets a placeholder, which raises an
error if the code uses it after all.
"""

from __future__ import annotations

import contextlib
import pickle
import sys
import types
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple, NoReturn

from distlab._base import function_source
from distlab._base.reachable_code import Reach

PICKLING_ERRORS = (pickle.PicklingError, TypeError, AttributeError, ValueError, RuntimeError)
REMEDY = "create it inside the code that uses it, for each run"


class Unsent(NamedTuple):
    """A global that cannot be pickled."""

    namespace: dict[str, object]
    name: str
    is_needed: bool  # whether the code uses it and never assigns it

    @property
    def title(self) -> str:
        """The name with its module, as in `bank.env`."""
        return f"{self.namespace.get('__name__')}.{self.name}".removeprefix("__main__.")


class _Placeholder:
    def __init__(self, title: str) -> None:
        self._title = title

    def __reduce__(self) -> tuple[type[_Placeholder], tuple[str]]:
        return _Placeholder, (self._title,)

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_"):  # pickle and digests look for optional methods
            raise AttributeError(name)
        self._refuse()

    def _refuse(self, *_arguments: object) -> NoReturn:
        raise RuntimeError(f"the global {self._title} cannot be sent to a process; {REMEDY}")

    __bool__ = __call__ = __contains__ = __enter__ = __exit__ = _refuse
    __getitem__ = __iter__ = __len__ = __setitem__ = _refuse


def find(value: object, dumps: Callable[[object], bytes]) -> list[Unsent]:
    """Return the globals that would be sent with a value, and that `dumps` refuses."""
    reach = Reach(value, is_policy=False, all_options=True)
    places: dict[tuple[int, str], dict[str, object]] = {}
    assigned: set[str] = set()
    written: set[str] = set()
    for function in reach.functions:
        source = function_source.of(function.__code__)
        places |= {(id(function.__globals__), name): function.__globals__ for name in source.globals}
        written |= source.written
        stores = (step for step in source.steps if step.operation in ("STORE_GLOBAL", "STORE_ATTR"))
        assigned |= {step.argument for step in stores}
    for module in sorted(reach.modules & sys.modules.keys() - {"__main__"}):
        members = vars(sys.modules[module])
        places |= {(id(members), name): members for name in members if not name.startswith("__")}
    used = (reach.read | written | {name.rpartition(".")[2] for name in reach.shared}) - assigned
    return [
        Unsent(namespace, name, is_needed=name in used)
        for (_, name), namespace in places.items()
        if _is_refused(namespace.get(name), dumps)
    ]


def _is_refused(value: object, dumps: Callable[[object], bytes]) -> bool:
    if isinstance(value, (type, types.FunctionType, types.ModuleType)):  # their globals are tried one by one
        return False
    try:
        dumps(value)
    except PICKLING_ERRORS:
        return True
    return False


@contextlib.contextmanager
def replaced(unsent: Iterable[Unsent]) -> Iterator[None]:
    """Put placeholders in the place of these globals for a moment."""
    with contextlib.ExitStack() as stack:
        for entry in unsent:
            stack.callback(entry.namespace.__setitem__, entry.name, entry.namespace[entry.name])
            entry.namespace[entry.name] = _Placeholder(entry.title)
        yield

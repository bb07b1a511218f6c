"""Send policy classes to the workers of a sweep, and bring their exceptions back."""

from __future__ import annotations

import contextlib
import functools
import linecache
import os
import pickle
import sysconfig
import threading
import traceback
from collections.abc import Iterator
from typing import NamedTuple

from distlab._base import code_transfer, tracebacks
from distlab._base.reachable_code import Reach
from distlab._policies.running import Classes, in_python

# The classes of each parcel, by its `mark`. Workers that are threads take them from here, because unpickling
# in this process would overwrite the user's class.
_local_classes: dict[bytes, Classes] = {}
_unpacking = threading.Lock()


class Parcel(NamedTuple):
    """The policy classes sent with a task: a unique id, their pickle, and the sender's Python version."""

    mark: bytes
    packed: bytes
    python: str


def _pack(classes: Classes) -> bytes:
    """Pickle the classes with the lines of notebook cells, which a worker needs for its tracebacks."""
    reaches = [Reach(policy.code) for policy in in_python(classes)]
    modules = {name for reach in reaches for name in reach.modules}
    values = [{name: reach.parts[name] for name in reach.shared} for reach in reaches]
    files = {function.__code__.co_filename for reach in reaches for function in reach.functions}
    cells = {file: linecache.getlines(file) for file in files if not os.path.exists(file)}
    try:
        return pickle.dumps((code_transfer.pack(classes, modules), cells, values))
    except code_transfer.CannotSend as error:
        names = ", ".join(policy.name for policy in in_python(classes))
        raise code_transfer.CannotSend(f"{names} cannot run in other processes: {error}") from None


@contextlib.contextmanager
def sent(classes: Classes, only_threads: bool) -> Iterator[Parcel]:
    """Yield a Parcel of these classes, which is valid for tasks that run within the block."""
    parcel = Parcel(os.urandom(16), b"" if only_threads else _pack(classes), sysconfig.get_python_version())
    _local_classes[parcel.mark] = classes
    try:
        yield parcel
    finally:
        del _local_classes[parcel.mark]


@functools.lru_cache(maxsize=1)
def _unpack(parcel: Parcel) -> Classes:
    packed, cells, values = pickle.loads(parcel.packed)
    if parcel.python != (worker_version := sysconfig.get_python_version()):
        raise RuntimeError(
            f"the worker has Python {worker_version}, but the policy was sent from Python {parcel.python}"
        )
    linecache.cache.update({file: (0, None, lines, file) for file, lines in cells.items() if lines})
    classes: Classes = code_transfer.unpack(*packed)
    is_imported = packed[1] is not None
    for policy, expected in zip(in_python(classes), values, strict=True) if is_imported else ():
        for name, part in Reach(policy.code).parts.items():
            if expected.get(name, part) != part:
                raise RuntimeError(
                    f"the workers import another value of {name} than this process has; make it an argument "
                    f"of {policy.name}"
                )
    return classes


def received(parcel: Parcel) -> Classes:
    """The classes of a task, in its worker."""
    with _unpacking:
        return _local_classes.get(parcel.mark) or _unpack(parcel)


def packed_error(error: BaseException) -> tuple[bytes, str, str]:
    """Return (pickle, summary, traceback) for `unpacked_error`. The pickle is empty if pickling fails."""
    data = b""
    with contextlib.suppress(Exception):
        data = pickle.dumps(error)
    return data, tracebacks.summary(error), "".join(traceback.format_tb(error.__traceback__))


def unpacked_error(data: bytes, summary: str, trace: str) -> BaseException:
    """The exception from a worker, or a RuntimeError with its text if it cannot be rebuilt here."""
    error = RuntimeError(summary)
    with contextlib.suppress(Exception):
        error = pickle.loads(data)
    error.add_note(f"Traceback in the worker (most recent call last):\n{trace.rstrip()}")
    return error

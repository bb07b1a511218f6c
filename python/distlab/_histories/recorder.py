"""Record the operations of clients of a real system, in the format of `dl.read_history`: one event on each
line, in real-time order.

The call of an operation is written before the client sends the request, and its outcome after the reply has
arrived. Both are written under one lock, so the order of the lines is the real-time order for any number of
threads.
"""

from __future__ import annotations

import contextlib
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from typing import IO, Any, Self, TypeVar, cast

from distlab._base.checks import boolean, integer, short
from distlab._base.files import HISTORY, check_output
from distlab._histories.event_lines import _json
from distlab._histories.operation import OUTCOMES

PROCESS_MAX = 2**62
READERS = ("read", "get", "contains", "dequeue", "pop")  # need a result, because None means "empty"

Value = TypeVar("Value")


class Recorder:
    """Records a history to a file. It can be used by any number of threads.

    >>> with dl.Recorder("history.jsonl") as recorder:
    ...     with recorder.operation(0, "write", key=1, value=3) as op:
    ...         client.put(1, 3)
    ...     with recorder.operation(0, "read", key=1) as op:
    ...         op.ok(client.get(1))

    If the block ends normally, the outcome is `ok`; operations that read must pass their result to ``op.ok``.
    If the block raises an exception, the outcome is `info`: the operation may or may not have happened. The
    exception is raised again.

    Parameters
    ----------
    path : str, path or text file
        The file to write.
    failed : exception class, or tuple of them
        Exceptions that mean that the operation certainly did not happen. The outcome is then `fail`.
    overwrite : bool
        Whether an existing history is replaced. By default this is an error.
    sync : bool
        Whether every line is written to disk at once (fsync), so that it survives a crash of this machine.
    """

    def __init__(
        self,
        path: str | os.PathLike[str] | IO[str],
        *,
        failed: object = (),
        overwrite: bool = False,
        sync: bool = False,
    ) -> None:
        self._failed = tuple(failed) if isinstance(failed, (tuple, list)) else (failed,)
        for kind in self._failed:
            if not (isinstance(kind, type) and issubclass(kind, BaseException)):
                raise TypeError(f"failed must contain exception classes, not {short(kind)}")
        self._sync = boolean("sync", sync)
        self._own = not hasattr(path, "write")
        mode = "w" if boolean("overwrite", overwrite) else "x"
        if self._own:
            if mode == "x" and os.path.exists(cast(str, path)):
                raise FileExistsError(
                    f"{os.fspath(cast(str, path))} exists: give another name, or overwrite=True to replace it"
                )
            check_output(cast(str, path), HISTORY)
        self._file: Any = open(cast(str, path), mode, encoding="utf-8") if self._own else path  # noqa: SIM115
        self._lock, self._next = threading.Lock(), 0
        self._open: dict[Any, Any] = {}
        self._start = time.perf_counter_ns()  # time.monotonic can stand still for 16 ms on Windows
        self.events = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the file. Operations without an answer have an unknown outcome."""
        with self._lock:
            if self._file is not None and self._own:
                self._file.close()
            self._file = None

    def process(self) -> int:
        """A new process number. Each client or thread needs its own."""
        with self._lock:
            self._next += 1
            return self._next - 1

    @contextlib.contextmanager
    def operation(
        self, process: object, f: str, *, key: object = None, value: object = None
    ) -> Iterator[Pending]:
        """Record the operation in a `with` block: its call at the start, and its outcome at the end."""
        op = self.invoke(process, f, key=key, value=value)
        try:
            yield op
        except BaseException as error:
            if not op.done:
                op.fail() if isinstance(error, self._failed) else op.info(error=short(error))
            raise
        if op.done:
            return
        if value is None and f in READERS:
            op.info(error="no result was recorded")
            raise ValueError(f"the {f} of process {process} ended without a result; call op.ok(result)")
        op.ok(value)

    @contextlib.contextmanager
    def transaction(self, process: object) -> Iterator[Transaction]:
        """Record a transaction for `dl.check_isolation`. The block must include its begin and its commit.

        >>> with recorder.transaction(0) as txn, connection:
        ...     txn.read("x", select("x"))
        ...     txn.append("y", 7)
        ...     update("y", 7)

        Note each write before you send it: if the connection breaks, it may have happened. The outcome is
        `ok` if the block ends normally, `fail` after ``txn.abort()`` or an exception listed in ``failed``,
        and `info` after any other exception.
        """
        txn = Transaction(self.invoke(process, "txn", value=[]))
        try:
            yield txn
        except BaseException as error:
            if not txn.op.done:
                certain = isinstance(error, self._failed)
                txn.abort() if certain else txn.op.info(txn.steps, error=short(error))
            raise
        if not txn.op.done:
            txn.op.ok(txn.steps)

    def record(self, f: str, *, process: object = None) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
        """A decorator that records the calls of a client's method ``method(self, key, value)``.

        The return value of the method is the result. Each thread is a separate process unless ``process`` is
        given.
        """

        def wrap(call: Callable[..., Any]) -> Callable[..., Any]:
            import functools

            @functools.wraps(call)
            def recorded(self_: object, key: object = None, value: object = None) -> object:
                number = self._thread() if process is None else process
                with self.operation(number, f, key=key, value=value) as op:
                    result = call(self_, *[a for a in (key, value) if a is not None])
                    op.ok(value if result is None else result)
                return result

            return recorded

        return wrap

    def _thread(self) -> int:
        local = self.__dict__.setdefault("_local", threading.local())
        if not hasattr(local, "process"):
            local.process = self.process()
        return local.process

    def invoke(self, process: object, f: str, *, key: object = None, value: object = None) -> Pending:
        """Record only the call, if a `with` block is not possible.

        Record the outcome with the method ok, fail or info of the returned object.
        """
        if not isinstance(f, str) or not f:
            raise TypeError(f"f must be the name of an operation, not {short(f)}")
        process = integer("process", process, -PROCESS_MAX, PROCESS_MAX)
        op = Pending(self, process, f, key, value)
        with self._lock:
            if process in self._open:
                raise ValueError(
                    f"process {process} calls {f} before its {self._open[process].f} has an answer; "
                    "a process can execute only one operation at a time"
                )
            self._write(process, "invoke", f, key, value)
            self._open[process] = op
            self._next = max(self._next, process + 1)
        return op

    def _answer(self, op: Pending, kind: str, value: object, error: str | None) -> None:
        with self._lock:
            if op.done:
                raise ValueError(f"this {op.f} of process {op.process} already has an answer")
            self._write(op.process, kind, op.f, op.key, value, error)
            op.done = True
            self._open.pop(op.process, None)

    def _write(
        self, process: object, kind: str, f: str, key: object, value: object, error: str | None = None
    ) -> None:
        if self._file is None:
            raise ValueError("this recorder is closed")
        event = {"process": process, "type": kind, "f": f, "key": key, "value": value}
        event |= {"time": time.perf_counter_ns() - self._start, "index": self.events}
        if key is None:
            del event["key"]
        if error:
            event["error"] = error
        self._file.write(json.dumps(event, default=_json) + "\n")
        self._file.flush()
        if self._sync:
            os.fsync(self._file.fileno())
        self.events += 1

    def __repr__(self) -> str:
        name = getattr(self._file, "name", None)
        state = "closed" if self._file is None else f"to {os.path.basename(str(name))}" if name else "open"
        return f"<distlab recorder {state}: {self.events} events, {len(self._open)} open>"[:100]


class Pending:
    """An operation that has been called and has no answer yet."""

    def __init__(self, recorder: Recorder, process: object, f: str, key: object, value: object) -> None:
        self._recorder, self.process, self.f, self.key, self.value = recorder, process, f, key, value
        self.done = False

    def ok(self, value: object = None) -> None:
        """Record that the operation happened, with its result."""
        self._recorder._answer(self, OUTCOMES[1], value, None)

    def fail(self, value: object = None) -> None:
        """Record that the operation certainly did not happen."""
        self._recorder._answer(self, OUTCOMES[2], self.value if value is None else value, None)

    def info(self, value: object = None, *, error: str | None = None) -> None:
        """Record that it is unknown whether the operation happened."""
        self._recorder._answer(self, OUTCOMES[3], self.value if value is None else value, error)


class Transaction:
    """A transaction that is being recorded. Its steps are written together with its outcome."""

    def __init__(self, op: Pending) -> None:
        self.op = op
        self.steps: list[list[object]] = []

    def read(self, key: object, value: Value) -> Value:
        """Note that a read returned this value or list (None: there was none), and return it."""
        self._note("r", key, value)
        return value

    def write(self, key: object, value: object) -> None:
        """Note a write to a register. Write each value to a key only once."""
        self._note("w", key, value)

    def append(self, key: object, value: object) -> None:
        """Note an append to a list. Append each value to a key only once."""
        self._note("append", key, value)

    def abort(self) -> None:
        """Record that the transaction was certainly rolled back."""
        self.op.fail(self.steps)

    def _note(self, f: str, key: object, value: object) -> None:
        if self.op.done:
            raise ValueError(f"this transaction of process {self.op.process} has already ended")
        self.steps.append(json.loads(json.dumps([f, key, value], default=_json)))  # lists may change later

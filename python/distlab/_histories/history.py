"""Histories of the operations that clients executed on a system, from Jepsen, Maelstrom or your own tests.

The C core stores the operations, and reads and writes text (a million lines take a few seconds). Python gets
copies: a structured array, a DataFrame, or single `Operation` objects.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base import late
from distlab._base.aliases import Array, Duration
from distlab._base.checks import boolean, integer, one_of, real, short, unknown, warn
from distlab._base.files import HISTORY, write_bytes
from distlab._histories import kept_transactions as kept
from distlab._histories.event_lines import event_line
from distlab._histories.operation import BOOL, INT, LIST, NEVER, OUTCOMES, TEXT, Operation, plain
from distlab._histories.paired import FUNCTIONS, of_table
from distlab._histories.reading import FORMATS, Reading, core_of, find_file, is_saved_run
from distlab._histories.step_rows import step_columns
from distlab._histories.tables import COLUMNS, rows_of
from distlab._histories.ties import ends_of, in_order, with_places
from distlab._histories.transactions import events_of_schedule, events_of_transactions

if TYPE_CHECKING:
    from pandas import DataFrame

CELL = ["number", "count", "kind"]  # the fields of a value


class History:
    """The operations that clients executed on a system: what they called, when, and the answers.

    Make one with `dl.read_history(path)`, one of the methods `History.from_...`, or a `dl.Recorder`. The
    operations are in the order of their calls: ``history[0]`` is an `Operation`, and ``len(history)`` their
    number.
    """

    def __init__(
        self, core: object, source: str = "", reading: Reading | None = None, *, _tied: bool = False
    ) -> None:
        self._core, self.source, self.reading = core, source, reading or Reading()
        self._tied = _tied  # the order of events with the same time is binding only within a process
        self._parts: dict[str, Any] | None = None
        self._texts: list[object] | None = None
        self.numbered = False  # whether transactions are named after their processes, as in a schedule

    # Contents

    @property
    def parts(self) -> dict[str, Any]:
        """The tables of the history, copied from the core once: operations, elements, nemesis, texts, timed,
        events."""
        if self._parts is None:
            self._parts = _core.history_parts(self._core)
            for name in ("operations", "elements", "nemesis"):
                self._parts[name].flags.writeable = False
        return self._parts

    @property
    def array(self) -> np.ndarray:
        """The operations in the order of their calls, as a read-only structured array.

        Columns: process; call and ret (ns; 2**63 - 1: no answer); key, argument and result, each with kind (0
        nil, 1 integer, 2 boolean, 3 text, 4 list), number and count; f (index into ``texts``); outcome (1 ok,
        2 fail, 3 info); called and returned (positions in the order of events).
        """
        return self.parts["operations"]

    @property
    def texts(self) -> list[str]:
        """The texts to which `f` and values of kind 3 refer."""
        return self.parts["texts"]

    @property
    def elements(self) -> np.ndarray:
        """The elements of all lists. A list consists of `count` elements, starting at `number`."""
        return self.parts["elements"]

    @property
    def nemesis(self) -> list[dict[str, Any]]:
        """The operations of the nemesis as dicts: time (ns), type, f, value, after (number of earlier
        events)."""
        rows = self.parts["nemesis"]
        return [
            {
                "time": int(r["time"]),
                "type": OUTCOMES[r["type"]],
                "f": self.texts[r["f"]],
                "value": self.value(r["value"]),
                "after": int(r["process"]),
            }
            for r in rows
        ]

    def __len__(self) -> int:
        return len(self.array)

    def __iter__(self) -> Iterator[Operation]:
        return map(self.__getitem__, range(len(self)))

    def __getitem__(self, index: int) -> Operation:
        """The operation at an index, in the order of calls."""
        row = self.array[integer("index", index, -len(self), len(self) - 1)]
        ret = int(row["ret"])
        return Operation(
            int(index) % len(self),
            int(row["process"]),
            self.texts[row["f"]],
            self.value(row["key"]),
            self.value(row["argument"]),
            self.value(row["result"]),
            OUTCOMES[row["outcome"]],
            int(row["call"]),
            None if ret == NEVER else ret,
        )

    def value(self, cell: Array | np.void) -> Any:
        """The Python value of a cell. EDN values without an equivalent are text: ":a", "{:a 1}"."""
        number, count, kind = int(cell["number"]), int(cell["count"]), int(cell["kind"])
        if kind == LIST:
            return [self.value(v) for v in self.elements[number : number + count]]
        return self._decode(number, count, kind, ())

    def _decode(self, number: int, count: int, kind: int, elements: Sequence[tuple[int, int, int]]) -> Any:
        """The Python value of a cell. `elements` has the fields CELL of each element of a list."""
        if kind == LIST:
            return [
                cell[0] if cell[2] == INT else self._decode(*cell, elements)
                for cell in elements[number : number + count]
            ]
        if kind == TEXT:
            if self._texts is None:
                self._texts = [plain(t) for t in self.texts]
            return self._texts[number]
        return number if kind == INT else bool(number) if kind == BOOL else None

    @property
    def functions(self) -> dict[str, int]:
        """The functions that were called, and the number of calls of each."""
        ids, counts = np.unique(self.array["f"], return_counts=True)
        return {self.texts[i]: int(c) for i, c in zip(ids, counts, strict=True)}

    @property
    def outcomes(self) -> dict[str, int]:
        """The number of operations with each outcome."""
        kinds = self.array["outcome"]
        return {name: int(np.count_nonzero(kinds == k)) for k, name in enumerate(OUTCOMES) if k > 0}

    @property
    def processes(self) -> list[int]:
        """The numbers of the processes, sorted."""
        return [int(p) for p in np.unique(self.array["process"])]

    @property
    def keys(self) -> list[Any]:
        """The keys, in the order of their first use."""
        _, first = np.unique(self.array["key"], return_index=True)
        return [self.value(self.array["key"][k]) for k in np.sort(first)]

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, History):
            return NotImplemented
        return self.to_jsonl() == other.to_jsonl()

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        count = len(self)
        functions = ", ".join(f"{n} {name}" for name, n in self.functions.items())
        text = f"<distlab history: {count} operation{'s' if count != 1 else ''}"
        text += f" of {len(self.processes)} processes; {functions}" if count else ""
        text += f"; {self.outcomes['info']} unknown" if self.outcomes["info"] else ""
        return (text if len(text) < 99 else text[:98] + "…") + ">"

    def _repr_html_(self) -> str:
        from distlab._histories.page import history_html

        return history_html(self)

    # Selection

    def select(
        self,
        *,
        process: object = None,
        key: object = None,
        f: str | Iterable[str] | None = None,
        outcome: str | Iterable[str] | None = None,
        between: Sequence[Duration] | Array | None = None,
    ) -> History:
        """Select a part of the operations, as a history.

        Parameters
        ----------
        process, key, f, outcome : optional
            A value or a list of values: ``key=[1, 2]`` means the keys 1 and 2.
        between : pair of times, optional
            Selects operations that overlap this time span; seconds or text with a unit.

        Note that a part of a linearizable history need not be linearizable: a read can depend on a write that
        is left out. All operations with one key can be checked separately.
        """
        rows = self.array
        keep = np.ones(len(rows), bool)
        if process is not None:
            keep &= np.isin(rows["process"], _several(process))
        if f is not None:
            for name in _several(f):
                if name not in self.functions:
                    raise unknown("f", name, self.functions)
            keep &= np.isin(rows["f"], [self.texts.index(name) for name in _several(f)])
        if outcome is not None:
            keep &= np.isin(
                rows["outcome"],
                [OUTCOMES.index(one_of("outcome", o, OUTCOMES[1:])) for o in _several(outcome)],
            )
        if key is not None:
            kept = {k: _in(self.value(rows["key"][k]), _several(key)) for k in _firsts(rows["key"])}
            _, first, inverse = np.unique(rows["key"], return_index=True, return_inverse=True)
            keep &= np.array([kept[int(k)] for k in first], bool)[inverse]
        if between is not None:
            low, high = (_nanoseconds("between", t) for t in between)
            keep &= (rows["call"] <= high) & (rows["ret"] >= low)
        core = _core.history_open(rows[keep], self.elements, self.texts, True, self.parts["timed"])
        lines = self.reading.lines
        return History(
            core, self.source, Reading(lines=None if lines is None else lines[keep]), _tied=self._tied
        )

    def frame(self) -> DataFrame:
        """The operations as a pandas DataFrame, with times in nanoseconds."""
        import pandas

        rows = self.array
        columns = {
            "process": rows["process"].astype("int64"),
            "f": np.array(self.texts, object)[rows["f"]],
            "outcome": np.array(OUTCOMES, object)[rows["outcome"]],
            "call": rows["call"].astype("int64"),
            "ret": pandas.arrays.IntegerArray(rows["ret"].astype("int64"), rows["ret"] == NEVER),
        }
        elements = self.elements[CELL].tolist()
        for name in ("key", "argument", "result"):
            cells = rows[name][CELL].tolist()
            values = [self._decode(number, count, kind, elements) for number, count, kind in cells]
            columns[name] = pandas.Series(values, dtype=object)
        return pandas.DataFrame({name: columns[name] for name in COLUMNS})

    _table_columns = step_columns  # for dl.table(history)

    def check_linearizable(self, spec: object = "register", **options: Any) -> Any:
        """Check this history with `dl.check_linearizable`; returns a Verdict."""
        return late.public("check_linearizable")(self, spec, **options)

    def check_sequential(self, spec: object = "register", **options: Any) -> Any:
        """Check this history with `dl.check_sequential`; returns a Verdict."""
        return late.public("check_sequential")(self, spec, **options)

    def check_session(self, guarantees: str | Iterable[str] | None = None, **options: Any) -> Any:
        """Check this history with `dl.check_session`; returns a SessionVerdict."""
        return late.public("check_session")(self, guarantees, **options)

    def check_isolation(self, level: str = "serializable", **options: Any) -> Any:
        """Check this history with `dl.check_isolation`; returns an IsolationVerdict."""
        return late.public("check_isolation")(self, level, **options)

    # Reading and writing text

    @classmethod
    def from_edn(cls, source: object, *, independent: bool | None = None, order: str = "auto") -> History:
        """Read EDN as written by Jepsen and Knossos: one map on each line, or a vector of maps.

        Parameters
        ----------
        source : path, text, bytes or open file
        independent : bool, optional
            Whether values are pairs [key value], as with Jepsen's independent keys. By default they are if
            all values are pairs and a read is called with [key nil].
        order : "auto", "strict", "lines" or "times"
            What determines the order of events: "lines" uses the order of the lines and ignores the times,
            "times" sorts by time (equal times give no order between processes), and "strict" requires that
            the times do not decrease. "auto" is "lines" if times only step back by less than a second, with a
            warning, and "strict" otherwise.
        """
        return cls(*core_of(source, "edn", independent, order), _tied=order == "times")

    @classmethod
    def from_jsonl(cls, source: object, *, independent: bool | None = None, order: str = "auto") -> History:
        """Read JSON: one event on each line, or an array of events. The arguments are those of `from_edn`.

        An event looks like {"process": 0, "type": "invoke", "f": "write", "key": 1, "value": 3, "time":
        125000}. key and time (in nanoseconds) are optional.
        """
        return cls(*core_of(source, "jsonl", independent, order), _tied=order == "times")

    def to_edn(self, path: str | os.PathLike[str] | None = None, *, independent: bool = False) -> str | None:
        """Return the history as EDN, or write it to path. independent=True writes pairs [key value]."""
        return self._written("edn", path, independent)

    def to_jsonl(
        self, path: str | os.PathLike[str] | None = None, *, independent: bool = False
    ) -> str | None:
        """Return the history as JSON lines, or write it to path. independent=True writes values as [key,
        value]."""
        return self._written("jsonl", path, independent)

    def _written(self, form: str, path: str | os.PathLike[str] | None, independent: bool) -> str | None:
        data = _core.history_write(self._core, form, boolean("independent", independent))
        if path is None:
            return data.decode()
        write_bytes(path, [data], HISTORY)
        return None

    # Histories from Python values

    @classmethod
    def from_events(cls, events: Iterable[Any]) -> History:
        """Make a history from events in real-time order.

        Events are dicts with process, type (invoke, ok, fail or info), f, value and, optionally, key and time
        (ns), or tuples (process, type, f, value) or (process, type, f, value, key).
        """
        lines = [event_line(k, event) for k, event in enumerate(events, 1)]
        try:
            core = _core.history_read("\n".join(lines).encode(), "jsonl", 0, "strict")
        except ValueError as error:
            raise ValueError(re.sub(r"line (\d+)(, column \d+)?", r"event \1", str(error))) from None
        return cls(core)

    @classmethod
    def from_operations(cls, operations: Iterable[Operation | Mapping[str, object]]) -> History:
        """Make a history from operations: dicts with process, f, call, ret (ns), argument, result, key and
        outcome.

        The default outcome is "ok". ret=None means that there was no answer. If one operation returns at the
        time at which another is called, they count as concurrent, unless they belong to the same process.
        """
        ends = []
        for k, op in enumerate(operations, 1):
            op = op._asdict() if isinstance(op, Operation) else op
            if not isinstance(op, dict):
                raise TypeError(f"operation {k} must be a dict, not {short(op)}")
            ends.append(list(ends_of(k, op)))
        events, tied = in_order(ends)
        return cls(cls.from_events(events)._core, _tied=tied)

    @classmethod
    def from_transactions(cls, transactions: Iterable[object]) -> History:
        """Make a history from transactions such as [("r", "x", None), ("w", "x", 1)] or [("append", "y", 2)].

        All have committed, overlap in time, and have a process of their own. To say otherwise, give dicts
        with value (the steps) and any of process, outcome, and call and ret (ns). Without times, they end in
        the order of the list, and each begins when the previous one of its process has ended.
        """
        events, tied = events_of_transactions(transactions)
        return cls(cls.from_events(events)._core, _tied=tied)

    @classmethod
    def from_schedule(cls, text: str) -> History:
        """Make a history from a schedule in textbook notation: "r1(x) r2(x) w1(x) w2(x) c1 c2".

        Steps are r (read), w (write), append, b (begin), c (commit) and a (abort), each with the number of
        its transaction, which becomes its process. Values are optional: w1(x=5), r2(x=5), r2(y=[1 2]). A
        read without one returns the latest write that is not rolled back. A value that nobody writes is the
        initial one. If there is no c or a at all, each transaction commits after its last step.
        """
        history = cls.from_events(events_of_schedule(text))
        history.numbered = True
        return history

    @classmethod
    def from_array(
        cls,
        array: np.ndarray,
        *,
        texts: Iterable[str] | None = None,
        elements: Array | None = None,
        timed: bool = True,
    ) -> History:
        """Make a history from a structured array.

        The array has the columns of `.array` (then also pass texts and elements), of `from_events` or of
        `from_operations`, or is the table "history" that a run kept. timed=False: the times only number the
        events.
        """
        array = np.asarray(array)
        if array.ndim != 1 or not array.dtype.names:
            raise TypeError(f"array must be a structured array of one dimension, not {short(array)}")
        if array.dtype.names == operation_dtype().names:
            if texts is None:
                raise TypeError("texts must be given, from the history to which the array belongs")
            if elements is None:
                elements = np.zeros(0, operation_dtype()["key"])
            placed = len(array) > 0 and len(np.unique(array["called"])) == len(array)
            timed = boolean("timed", timed)
            history = cls(_core.history_open(array, elements, list(texts), placed, timed))
            rows, most = (array, 0) if placed else with_places(array)
            if most == 0:
                return history
            return cls(_core.history_open(rows, elements, list(texts), True, timed), _tied=most > 1)
        if "expected" in array.dtype.names:
            operations, elements = of_table(array, operation_dtype())
            return cls.from_array(operations, texts=FUNCTIONS, elements=elements)
        if set(kept.STEP_COLUMNS) <= set(array.dtype.names):
            return cls.from_events(kept.events_of_steps(array))
        if set(kept.REGISTER_COLUMNS) <= set(array.dtype.names):
            return cls.from_operations(kept.operations_of_registers(array))
        if {"operation", "function", "role"} <= set(array.dtype.names):
            raise ValueError("this table lists checked operations by their numbers, and is no whole history")
        return cls._from_columns({n: array[n] for n in array.dtype.names})

    @classmethod
    def from_frame(cls, frame: DataFrame) -> History:
        """Make a history from a pandas DataFrame with the columns of `frame()` or of `from_events`.

        Other columns are ignored, unless one holds the values that writes or reads lack.
        """
        if not hasattr(frame, "columns") or not hasattr(frame, "to_dict"):
            raise TypeError(f"frame must be a DataFrame, not {short(frame)}")
        tables = (("expected",), kept.STEP_COLUMNS, kept.REGISTER_COLUMNS)
        if any(set(columns) <= set(frame.columns) for columns in tables):
            return cls.from_array(frame.to_records(index=False))
        return cls._from_columns({str(n): frame[n] for n in frame.columns})

    @classmethod
    def _from_columns(cls, columns: dict[str, Any]) -> History:
        rows = rows_of(columns)
        return cls.from_events(rows) if "type" in columns else cls.from_operations(rows)


def read_history(
    path: str | os.PathLike[str],
    *,
    format: str | None = None,
    independent: bool | None = None,
    order: str = "auto",
) -> History:
    """Read a history from a file or from the folder of a stored test.

    Parameters
    ----------
    path : str or path
        A file in EDN, as written by Jepsen, Maelstrom or Knossos, or with one JSON object on each line, as
        written by `dl.Recorder`; a log of Jepsen (history.txt, jepsen.log or the console); a folder with one
        of them; or a run that kept its history and was saved.
    format : {"edn", "jsonl", "log"}, optional
        Format of the file. By default it is recognised from the contents.
    independent : bool, optional
        Whether values are pairs [key value], as with Jepsen's independent keys; see `History.from_edn`.
    order : {"auto", "strict", "lines", "times"}
        What determines the order of events; see `History.from_edn`.

    Returns
    -------
    History
        If no client did anything, it is empty, and a warning says so.

    Raises
    ------
    ValueError
        The file is malformed. The message names the file, the line and what was expected.
    """
    form = None if format is None else one_of("format", format, FORMATS)
    file = find_file(os.fsdecode(path))
    if form is None and is_saved_run(file):
        saved = late.public("load")(file)
        if not hasattr(saved, "history"):
            raise ValueError(f'{file} has no history: expected a run that was saved with keep="history"')
        return saved.history
    history = History(*core_of(Path(file), form, independent, order), _tied=order == "times")
    if len(history) == 0:
        warn(f"{history.source}: the history is empty, because the file has no events of clients")
    return history


def _several(value: object) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple, set, range, np.ndarray)) else [value]


def _in(value: object, wanted: Iterable[object]) -> bool:
    return any(type(value) is type(w) and value == w for w in wanted)


def _firsts(cells: np.ndarray) -> list[int]:
    return [int(k) for k in np.unique(cells, return_index=True)[1]]


def _nanoseconds(name: str, time: object) -> int:
    if isinstance(time, str):
        time = _core.quantity(time, "s")
    return round(real(name, time, -9e9, 9e9) * 1e9)


def operation_dtype() -> np.dtype:
    empty = _core.history_read(b"", "edn", 0, "strict")
    return _core.history_parts(empty)["operations"].dtype


def is_iterable(value: object) -> bool:
    """Whether a value can contain events."""
    return isinstance(value, Iterable) and not isinstance(value, (str, bytes, dict))

"""Calls between the judge and a learner's process. The two take turns, and a call can call back.

A message holds only numbers, texts, tuples and lists. Values cross in three ways:

- Those of the types in `values.py` are copied.
- A mutable container is copied too. While both processes hold it, each message also carries its changes.
  So a learner's function can mutate its arguments, and a grader sees later changes to a result.
- Anything else stays where it is, and the other process gets a stand-in (`mirrors.py`).

A policy is called for every simulated request, with numbers and texts, so such calls must be fast. While no
container is shared, they are sent as "short messages", which the C core encodes instead of pickle.
"""

from __future__ import annotations

import io
import itertools
import pickle
import sys
import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from operator import is_
from typing import IO, Any, NoReturn

import numpy as np

from distlab import _core
from distlab._grading import mirrors
from distlab._grading.values import CONSTANTS, COPIED, SCALARS, DrawnRandom, Parts, ReadOnlyList
from distlab._policies.run_random import RunRandom

RETURNED, RAISED, HAS_OWN = "returned", "raised", "has own"
TUPLE, KNOWN, COPY, CONTAINER, CLASS, HELD, OBJECT, EXCEPTION, RANDOM = range(9)  # tags of encoded values
HEADER = 4  # bytes, for the length of a message
_WAYS = list(COPIED.values())
_WAY_OF = {kind: k for k, kind in enumerate(COPIED)}
_BASES: list[Any] = list(mirrors.HELD)
_are_scalars = SCALARS.issuperset
_are_short = (SCALARS | {_core.ReadOnlyList, RunRandom}).issuperset
FORGOTTEN = "this object belongs to an earlier run of the answer, which has ended"
_FULL = pickle.PROTO[0]  # the first byte of any message that is not short


class Broken(BaseException):
    """The other process has ended, or has sent nonsense.

    This is not an `Exception`, so no grader catches it as a mistake in the learner's code.
    """


class _Plain(pickle.Unpickler):
    """An unpickler that accepts only built-in data, and refuses to load any class or function."""

    def find_class(self, module: str, name: str) -> NoReturn:
        raise pickle.UnpicklingError(f"expected plain data, got {module}.{name}")


@dataclass(slots=True)
class _Shared:
    """A container, and the items that the other process knows it to have."""

    value: Any
    read: Callable[[Any], Parts]
    items: Parts = ()


def _references(shared: _Shared) -> int:
    return sys.getrefcount(shared.value)


# The reference count of a container that nothing but its `_Shared` entry holds.
_UNUSED = _references(_Shared([], tuple))


class Link:
    """One end of the connection.

    `services` maps names to functions that the other end may call. It may also use any object that this end
    has sent to it.
    """

    def __init__(self, reader: IO[bytes], writer: IO[bytes], *, is_trusted: bool) -> None:
        self.reader, self.writer, self.is_trusted = reader, writer, is_trusted
        self.services: dict[str, Callable[..., object]] = {}
        self.failure: BaseException | None = None
        # Ids for exchanged objects: odd ones in the trusted process, even ones in the learner's.
        self._numbers = itertools.count(int(is_trusted), 2)
        self._turn = threading.RLock()  # a rule may call back from several threads
        # The nesting depth of decoding. Hashing a stand-in makes a call while containers are only half
        # filled, and their changes must not be sent then.
        self._decoding = 0
        self.forget()

    def forget(self) -> None:
        """Drop all objects that were exchanged over the link. Both ends must call this together."""
        self._objects: dict[int, Any] = {-1 - k: constant for k, constant in enumerate(CONSTANTS)}
        self._number_of = {id(constant): number for number, constant in self._objects.items()}
        self._shared: dict[int, _Shared] = {}
        self._mirrors: dict[type, type] = {}
        self.reported = ""  # names the checks that relied on data from the learner's process, for the report

    def is_borrowed(self, value: object) -> bool:
        """Return whether the value came from the other process."""
        number = self._number_of.get(id(value), -1)
        return number >= 0 and number % 2 != self.is_trusted

    def _is_forgotten(self, value: object) -> bool:
        """Return whether the value is a stand-in from before `forget`. Its original is gone."""
        kind = type(value)
        is_unknown = id(value) not in self._number_of and issubclass(kind, mirrors.StandIn)
        return is_unknown and kind not in self._mirrors.values()

    def alias(self, value: object, stand_in: object) -> None:
        """Send `value` from now on as if it were `stand_in`. The caller must keep `value` alive."""
        self._number_of[id(value)] = self._number_of[id(stand_in)]

    def run(self, function: Callable[..., object], /, *args: object, **named: object) -> Any:
        """Call a function of the package in the learner's process."""
        return self.ask("run", function.__module__, function.__name__, *args, **named)

    def ask(self, what: str, /, *args: object, **named: object) -> Any:
        """Make a call, and serve those of the other process until it returns."""
        with self._turn:
            if what in mirrors.OPERATIONS and self._is_forgotten(args[0]):
                raise ReferenceError(FORGOTTEN)
            if named or not self._send_short(None, what, args):
                self._send(what, (*args, *named.values()), tuple(named))
            return self.serve()

    def call(self, name: str, owner: object, /, *args: object, **named: object) -> Any:
        """Call the method `name` of the object in the other process for which `owner` is the stand-in."""
        with self._turn:
            number = self._number_of.get(id(owner))
            if number is None and self._is_forgotten(owner):
                if name in ("__eq__", "__ne__"):  # a cache compares its old keys with new ones
                    return NotImplemented
                raise ReferenceError(FORGOTTEN)
            if named or number is None or not self._send_short(number, name, args):
                self._send("method", (owner, name, *args, *named.values()), tuple(named))
            return self.serve()

    def has_own(self, owner: object, name: str) -> bool:
        """Ask the other process whether the instance behind `owner` has `name` as an instance attribute."""
        with self._turn:
            if (number := self._number_of.get(id(owner))) is None:
                return False
            self._send_alone(HAS_OWN, number, name)
            return self.serve() is True

    def serve(self) -> Any:
        """Answer calls until a result arrives."""
        while True:
            try:
                data = self.reader.read(int.from_bytes(self.reader.read(HEADER)))
                if data and data[0] != _FULL:
                    number, what, args = _core.plain_decode(data, self._decode_short)
                    names: tuple[str, ...] = ()
                    decoding = False
                else:
                    number, (what, args, names, decoding) = None, self._decode_message(data)
                if number is None and what == HAS_OWN:
                    self._send_alone(RETURNED, self._shows_own(*args))
                    continue
            except Exception as error:
                self.failure = error
                raise Broken from error
            if number is None and what == RETURNED:
                return args[0]
            if number is None and what == RAISED:
                raise args[0]
            self._decoding += decoding
            try:
                if number is None:
                    result = self._call(what, args, names)
                else:
                    if self.is_trusted:
                        self._check_use(self._objects[number], what)
                    result = mirrors.method(self._objects[number], what)(*args)
                del args  # so that reference counts show which containers the call has kept
                if not self._send_short(None, RETURNED, (result,)):
                    self._send(RETURNED, (result,))
                del result
            except BaseException as error:  # noqa: BLE001 - raised again in the calling process
                self._send(RAISED, (error,))
            self._decoding -= decoding

    def _call(self, what: str, args: Parts, names: tuple[str, ...]) -> object:
        function = self.services.get(what)
        if function is None:
            function = mirrors.OPERATIONS[what]
            if self.is_trusted:
                self._check_use(args[0], args[1])
        if not names:
            return function(*args)
        return function(*args[: -len(names)], **dict(zip(names, args[-len(names) :], strict=True)))

    def _shows_own(self, number: int, name: str) -> bool:
        is_open = not self.is_trusted or mirrors.is_public(name)
        return is_open and mirrors.has_own(self._objects[number], name)

    def _check_use(self, owner: object, name: object) -> None:
        """Raise AttributeError unless `name` is a public attribute of an object that the judge has sent."""
        number = self._number_of.get(id(owner), self._number_of.get(id(type(owner)), -1))
        if number < 0 or number % 2 == 0 or type(name) is not str or not mirrors.is_public(name):
            raise AttributeError(f"{type(owner).__name__!r} object has no public attribute {name!r}")

    # Messages

    def _write(self, data: bytes) -> None:
        self.writer.write(len(data).to_bytes(HEADER) + data)
        self.writer.flush()

    def _send_alone(self, what: str, *args: int | str) -> None:
        """Send a short message. Changes to shared containers are not sent until the next message."""
        if self.failure is not None:
            raise Broken from self.failure
        try:
            self._write(_core.plain_encode((None, what, args), self._encode_short))
        except OSError as error:
            self.failure = error
            raise Broken from error

    def _send_short(self, number: int | None, what: str, args: Parts) -> bool:
        """Send a short message if possible, and return whether it was sent.

        `number` identifies an object if `what` is one of its methods.
        """
        if self._shared or self._decoding or self.failure or not _are_short(map(type, args)):
            return False
        try:
            self._write(_core.plain_encode((number, what, args), self._encode_short))
        except (TypeError, ValueError, OSError):  # `_send` encodes more, and reports a broken link
            return False
        return True

    def _encode_short(self, value: Any) -> object:
        return self._number_of.get(id(value), NotImplemented) if type(value) is RunRandom else value.copy()

    def _decode_short(self, data: Any) -> object:
        return self._objects[data] if type(data) is int else ReadOnlyList(data)

    def _send(self, what: str, args: Parts, names: tuple[str, ...] = ()) -> None:
        if self.failure is not None:
            raise Broken from self.failure
        try:
            older = list(self._shared.items()) if self._shared and not self._decoding else ()
            changes, encoded = older and self._changes(older), self._encode_all(args)
            message = what, encoded, names, self._decoding > 0, changes, older and self._release_unused(older)
            self._write(pickle.dumps(message))
        except Exception as error:
            self.failure = error
            raise Broken from error

    def _decode_message(self, data: bytes) -> tuple[str, Parts, tuple[str, ...], bool]:
        self._decoding += 1
        try:
            what, encoded, names, decoding, changes, unused = _Plain(io.BytesIO(data)).load()
            for number, items in changes:
                self._fill(self._shared[number], items)
            args = self._decode(encoded)
            for number in unused:
                del self._number_of[id(self._shared.pop(number).value)]
        finally:
            self._decoding -= 1
        return what, args, names, decoding is True

    def _changes(self, older: Iterable[tuple[int, _Shared]]) -> list[tuple[int, object]]:
        """Return (id, encoded items) for each shared container that has changed since it was last sent."""
        changes = []
        for number, shared in older:
            now, before = shared.read(shared.value), shared.items
            is_same = len(now) == len(before) and all(map(is_, now, before))
            if not is_same and not (type(shared.value) is np.ndarray and now == before):
                shared.items = now
                changes.append((number, self._encode_all(now)))
        return changes

    def _release_unused(self, older: Iterable[tuple[int, _Shared]]) -> list[int]:
        """Stop sharing the containers that this process no longer holds, and return their ids."""
        released = []
        for number, shared in older:
            if _references(shared) <= _UNUSED:
                del self._shared[number], self._number_of[id(shared.value)]
                shared.value, shared.items = None, ()  # this also releases the containers nested in it
                released.append(number)
        return released

    # Values

    def _keep(self, number: int, value: object) -> Any:
        self._objects[number] = value
        self._number_of.setdefault(id(value), number)
        return value

    def _lend(self, value: object) -> int:
        self._keep(number := next(self._numbers), value)
        return number

    def _encode_all(self, values: Parts) -> object:
        if _are_scalars(map(type, values)):
            return values
        return [TUPLE, [value if type(value) in SCALARS else self._encode(value) for value in values]]

    def _encode(self, value: Any) -> object:
        """Encode a value as a list [tag, ...]. Scalars and tuples of scalars are returned unchanged."""
        kind = type(value)
        if (number := self._number_of.get(id(value))) is not None:
            return [KNOWN, number]
        if kind is tuple:
            return self._encode_all(value)
        if kind in SCALARS:
            return value
        if kind not in _WAY_OF or (kind is np.ndarray and value.dtype.hasobject):
            return self._encode_object(value, kind)
        way = COPIED[kind]
        parts = self._encode_all(tuple(way.parts(value)))
        if way.items is None:
            return [COPY, _WAY_OF[kind], parts]
        number = self._number_of[id(value)] = next(self._numbers)
        shared = self._shared[number] = _Shared(value, way.items, way.items(value))
        return [CONTAINER, _WAY_OF[kind], parts, number, self._encode_all(shared.items)]

    def _encode_object(self, value: Any, kind: type) -> object:
        if issubclass(kind, type):
            return [CLASS, self._lend(value), tuple(mirrors.describe(value))]
        if kind is RunRandom:
            return [RANDOM, self._lend(value), self._encode(value._stream)]
        encoded_type = self._encode(kind)
        if issubclass(kind, BaseException):
            frames = () if self.is_trusted else mirrors.frames_of(value)
            public = tuple(item for item in vars(value).items() if mirrors.is_public(item[0]))
            return [
                EXCEPTION,
                encoded_type,
                self._encode_all((value.args, public)),
                mirrors.text_of(value),
                frames,
            ]
        for k, (base, plain) in enumerate(mirrors.HELD.items()):
            if issubclass(kind, base):
                has_more = not issubclass(kind, mirrors.StandIn) and getattr(value, "__dict__", None)
                return [
                    HELD,
                    encoded_type,
                    k,
                    self._encode(plain(value)),
                    self._lend(value) if has_more else None,
                ]
        return [OBJECT, encoded_type, self._lend(value)]

    def _fill(self, shared: _Shared, items: object) -> None:
        COPIED[type(shared.value)].fill(shared.value, self._decode(items))
        shared.items = shared.read(shared.value)

    def _decode(self, data: Any) -> Any:
        if type(data) is not list:
            return data
        tag = data[0]
        if tag == TUPLE:
            return tuple([self._decode(item) if type(item) is list else item for item in data[1]])
        if tag == KNOWN:
            return self._objects[data[1]] if data[1] in self._objects else self._shared[data[1]].value
        if tag not in (COPY, CONTAINER):
            return self._decode_object(*data)
        way = _WAYS[data[1]]
        value = way.make(*self._decode(data[2]))
        if way.items is not None:
            self._number_of[id(value)] = self._theirs(data[3])
            shared = self._shared[data[3]] = _Shared(value, way.items)
            self._fill(shared, data[4])
        return value

    def _theirs(self, number: int) -> int:
        """Return `number` after checking that the other process may assign it to an object."""
        if number < 0 or number % 2 != (not self.is_trusted):
            raise ValueError(f"the other process cannot give an object the number {number}")
        return number

    def _decode_object(self, tag: int, first: Any, *rest: Any) -> object:
        if tag == CLASS:
            kind, mirror = mirrors.mirror(self, mirrors.Description(*rest[0]))
            self._mirrors[kind] = mirror
            return self._keep(self._theirs(first), kind)
        if tag == RANDOM:
            return self._keep(self._theirs(first), DrawnRandom(self._decode(rest[0])))
        kind = self._decode(first)
        if tag == OBJECT:
            return self._keep(self._theirs(rest[0]), object.__new__(self._mirror(kind)))
        if tag == HELD:
            base, value, number = _BASES[rest[0]], self._decode(rest[1]), rest[2]
            if number is None:
                return base.__new__(kind, value)
            return self._keep(self._theirs(number), base.__new__(self._mirror(kind), value))
        args, public = self._decode(rest[0])
        error = mirrors.exception(kind, args, *rest[1:])
        vars(error).update(public)
        return error

    def _mirror(self, kind: type) -> type:
        if kind not in self._mirrors:  # both processes have this class
            self._mirrors[kind] = mirrors.mirror(self, mirrors.describe(kind))[1]
        return self._mirrors[kind]

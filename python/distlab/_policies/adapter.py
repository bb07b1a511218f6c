"""What the core calls to run a policy in Python (csrc/binding/policy_call.c), apart from its methods."""

from __future__ import annotations

import copy
import inspect
import math
import numbers
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import policy_text, tracebacks
from distlab._base.checks import short, suggestion
from distlab._base.libraries import in_library
from distlab._policies import run_random, signatures
from distlab._policies.decisions import decisions
from distlab._policies.reading import REQUIRED, Argument, PolicyClass
from distlab._policies.signatures import VARIADIC, Code

Sequence.register(_core.ReadOnlyList)

SUMMARY_MAX = 180  # leaves room for the place in an error of the core
Source = tuple[str | None, object]  # (input, its choices), or (None, constant)
Signature = tuple[tuple[Source, ...], tuple[str, ...]]  # and the keywords of the last parameters


class Misuse(Exception):
    """A mistake that is not at a line of the user's code."""


def _typed(value: object, like: object) -> object:
    """A value in the type of its default, since a text has neither lists nor a point in whole numbers."""
    if not isinstance(value, tuple):
        return float(value) if type(value) is int and isinstance(like, float) else value
    others = list(like) if isinstance(like, tuple | list | np.ndarray) and len(like) else [None]
    items = [_typed(one, others[min(k, len(others) - 1)]) for k, one in enumerate(value)]
    return (
        np.array(items) if isinstance(like, np.ndarray) else items if isinstance(like, list) else tuple(items)
    )


def _default(argument: Argument) -> object:
    """The value of an argument that the class has gained since the text was stored."""
    if argument.default is REQUIRED:
        raise Misuse(f"the argument {argument.name} needs a value")
    measured = policy_text.quantity(argument.default) if isinstance(argument.default, str) else None
    return measured[0] if measured else argument.default


class Adapter:
    """A class during one call of the core. `errors` gets the exception that has ended the latest run."""

    general = staticmethod(run_random.general)

    def __init__(self, policy: PolicyClass, errors: list[BaseException]) -> None:
        self.policy, self.errors, self.methods = policy, errors, decisions()[policy.decision]
        self._members: list[Any] = [None] * (len(self.methods) - 1)
        self._latest: object = None
        self._parsed: dict[str, Mapping[str, object]] = {}
        self._mutable = [
            k for k, one in policy.arguments.items() if isinstance(one.default, list | np.ndarray)
        ]
        if isinstance(policy.code, type):
            for k, name in signatures.attributes(policy.code, self.methods).items():
                member = inspect.getattr_static(policy.code, name)
                self._members[k - 1] = member if hasattr(member, "__get__") else staticmethod(member)

    def for_core(self, key: str) -> tuple[object, ...]:
        """An item of the argument `policies`."""
        names = tuple(self.methods[k].name for k in self.policy.parameters)
        return key, self.policy.decision, names, self.policy.counters, self

    def begin(self, text: str, lacks: str | None, stream: _core.Stream) -> tuple[Code, tuple[Signature, ...]]:
        """The function that makes an instance in this run, and how to call each method."""
        arguments, random = self._arguments(text), {"random": run_random.RunRandom(stream)}
        takes_arguments = 0 if isinstance(self.policy.code, type) else 1
        return self._make, tuple(
            self._signature(k, arguments | random if k == takes_arguments else random, (lacks or "").split())
            for k in range(len(self.methods))
        )

    def _arguments(self, text: str) -> dict[str, object]:
        known = self.policy.arguments
        if text not in self._parsed:
            self._parsed[text] = policy_text.parse(text).arguments
        given = self._parsed[text]
        for name in given.keys() - known.keys():
            raise Misuse(f"it has no argument {name!r}{suggestion(name, known)}")
        return {
            name: _typed(given[name], one.default) if name in given else _default(one)
            for name, one in known.items()
        }

    def _signature(self, number: int, constants: Mapping[str, object], lacks: list[str]) -> Signature:
        method, parameters = self.methods[number], self.policy.parameters.get(number, [])
        offered: dict[str, Source] = {k: (k, names) for k, names in method.inputs.items() if k not in lacks}
        inputs = ", ".join(offered)
        offered |= {name: (None, value) for name, value in constants.items()}
        positional: list[Source] = []
        named: dict[str, Source] = {}
        for p in parameters:
            if p.kind is p.VAR_KEYWORD:
                named |= offered
            if p.kind in VARIADIC:
                continue
            if p.name not in offered and p.default is REQUIRED:
                title = method.name if number else "__init__"
                raise Misuse(f"{title} takes {p.name}, which this model lacks; its inputs here are {inputs}")
            source = offered.pop(p.name, (None, p.default))
            if p.kind is p.KEYWORD_ONLY or (number == 0 and p.kind is not p.POSITIONAL_ONLY):
                if source[0] is not None or p.name in constants:
                    named[p.name] = source
            else:
                positional.append(source)
        return (*positional, *named.values()), tuple(named)

    def _make(self, /, *values: object, **named: object) -> tuple[object, ...]:
        """An instance and its methods. These come from the class, so `self.limit = 10` does not hide one."""
        kind = self.policy.code
        if not isinstance(kind, type):
            return None, kind
        made = kind(*values, **named | {k: copy.deepcopy(named[k]) for k in self._mutable if k in named})
        self._latest = made
        if mistake := self.replaced_method():
            raise Misuse(mistake)
        for name in self.policy.counters:
            if not (hasattr(kind, name) or hasattr(made, name)):
                hint = suggestion(name, dir(made)) or f"; set self.{name} = 0 in __init__"
                raise Misuse(f"the counter {name!r} is not an attribute{hint}")
        return made, *[member and member.__get__(made, kind) for member in self._members]

    def replaced_method(self) -> str | None:
        """A message if the latest instance has a method that is not the one of its class."""
        made = self._latest
        for method, member in zip(self.methods[1:], self._members, strict=True):
            try:
                own = getattr(made, method.name, None)
            except Exception:  # noqa: BLE001 - from the user's property or __getattr__
                own = None
            if inspect.ismethod(own) and own.__func__ is member and own.__self__ is made:
                continue  # once __dict__ has been read, CPython looks up the attributes more slowly
            if callable(own) and (member is None or method.name in getattr(made, "__dict__", ())):
                return (
                    f"self.{method.name} is a function of the instance, but the model calls only methods of "
                    f"the class; give it another name, and call it from `def {method.name}`"
                )
        return None

    def counted(self, bound: tuple[object, ...]) -> list[float]:
        """The counters of an instance."""
        values = [getattr(bound[0], name) for name in self.policy.counters]
        for name, value in zip(self.policy.counters, values, strict=True):
            if not (isinstance(value, int | float | np.bool_ | numbers.Real) and math.isfinite(value)):
                raise Misuse(f"the counter {name!r} must be a finite number, not {short(value)}")
        return values

    def raised(self, error: Exception) -> str:
        """The message for an exception."""
        if isinstance(error, Misuse):
            return str(error)
        entries = tracebacks.user_frames(error.__traceback__)
        self.errors[:] = [error.with_traceback(tracebacks.traceback_of(entries))]
        text = tracebacks.summary(error)
        text = text if len(text) <= SUMMARY_MAX else text[: SUMMARY_MAX - 3] + "..."
        if isinstance(error, NameError) and any(error.name in m.inputs for m in self.methods):
            text += "; a method gets only the inputs that it names as parameters"
        if any(f"unexpected keyword argument {name!r}" in text for m in self.methods for name in m.inputs):
            text += "; ** gets all inputs, so name those that you pass on, or use functools.wraps"
        own = [entry for entry in entries if not in_library(entry.tb_frame.f_globals.get("__name__"))]
        for entry in own[-1:] or entries[:1]:
            text += f"\n  {tracebacks.place(entry.tb_frame.f_code, entry.tb_lineno)}"
        return text.encode(errors="replace").decode()

    def refused(self, number: int, answer: object) -> str:
        """The message for a wrong answer."""
        text = f"expected {self.methods[number].returns}, got {short(answer)}"
        text += "; is a return missing?" if answer is None else ""
        code = getattr(inspect.unwrap(self._members[number - 1] or self.policy.code), "__code__", None)
        return f"{text}\n  {tracebacks.place(code, code.co_firstlineno)}" if code else text

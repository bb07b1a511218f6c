"""The parts of a product's preset: its settings, the parsers of their values, and the model mapping."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from distlab._base import notices
from distlab._base.checks import naming, short, suggestion
from distlab._core import UnknownNameError
from distlab._real.omissions import Omission

Reader = Callable[[Any], object]
Values = Mapping[str, Any]  # the parsed values of all settings, by name
SWITCHES = {"on": True, "true": True, "yes": True, "1": True}
SWITCHES |= {"off": False, "false": False, "no": False, "0": False}
TYPO_LETTERS = 5  # shortest name that is checked for typos; shorter names resemble each other by chance
COMMENTED = re.compile(r"""((?:'[^']*'|"[^"]*"|[^'"#])*\s)#""")  # a value followed by a comment


@dataclass(frozen=True)
class Setting:
    """A setting of a product, under the name that the product uses.

    `default` is written as in the product's manual; None means "not set", and is not parsed. `parameters` are
    the model parameters that the setting determines. `note` is a one-sentence caveat. If distlab invented the
    name, `in_product` names the counterpart in the product, in parentheses if that is not a setting.
    `alias_unit` is the unit of a time whose aliases take a plain integer, and whose name does not.
    """

    name: str
    default: object
    read: Reader
    parameters: tuple[str, ...]
    note: str = ""
    aliases: tuple[str, ...] = ()
    in_product: str = ""
    alias_unit: str = ""

    def respell(self, key: str, written: object) -> object:
        """Return a value that was written for `key`, as it is written for the setting's own name."""
        if not self.alias_unit or letters(key) == letters(self.name) or not isinstance(written, str):
            return written
        if not re.fullmatch("[0-9]+", unquoted_text(written)):
            raise ValueError(f"{key}: expected a whole number of {self.alias_unit}, not {short(written)}")
        return unquoted_text(written) + self.alias_unit

    def value(self, written: object) -> Any:
        """Parse a value as it was written, ignoring a trailing comment."""
        if isinstance(written, str) and (commented := COMMENTED.match(written)):
            written = commented[1].strip()
        return None if written is None else self.read(written)


class Configuration(NamedTuple):
    """The settings and parameters read from a configuration, with the summary and warning about them.

    `unset` lists the parameters of components, such as a breaker, that the configuration lacks.
    `typed` names the settings that come from a flat dict, and not from a file.
    """

    settings: dict[str, Any]
    parameters: dict[str, Any]
    summary: tuple[str, ...] = ()
    warning: str = ""
    unset: frozenset[str] = frozenset()
    typed: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Product:
    """A preset for a real product. `system` is the name of its measurements, or None if there are none.

    `derive` maps the values of all settings to model parameters, and raises ValueError for values that the
    product would reject. Where possible it always returns the same parameter names, so that a setting can be
    swept. `shorten` removes the variable part of a setting's name, such as the name of an instance.
    """

    name: str
    title: str
    model: str
    system: str | None
    text: str
    derive: Callable[[Values], dict[str, Any]]
    settings: tuple[Setting, ...] = ()
    omissions: tuple[Omission, ...] = ()
    shorten: Callable[[str], str] = str

    @property
    def left_out(self) -> tuple[str, ...]:
        """What the product does and the model does not."""
        return tuple(omission.text for omission in self.omissions)

    @cached_property
    def _by_letters(self) -> dict[str, Setting]:
        return {
            letters(name): setting
            for setting in reversed(self.settings)
            for name in (setting.name, *setting.aliases)
        }

    def _letters(self, name: object) -> str:
        return letters(self.shorten(name)) if isinstance(name, str) else ""

    def find(self, name: object) -> Setting | None:
        """Return the setting with this name, or None.

        Case, dashes, underscores, dots and spaces are ignored.
        """
        return self._by_letters.get(self._letters(name))

    def omission(self, name: object) -> Omission | None:
        """Return the omission that lists this setting name, or None."""
        normalised_name = self._letters(name)
        return next(
            (omission for omission in self.omissions if normalised_name in map(letters, omission.settings)),
            None,
        )

    def misspelt(self, name: object) -> str | None:
        """Return the name of the setting that is one typing error away from `name`, or None.

        A name that differs by more is probably a different setting. Names that distlab invented are never
        suggested, because a real setting may resemble them, as HAProxy's `stats` resembles `status`.
        """
        normalised_name = self._letters(name)
        if len(normalised_name) < TYPO_LETTERS or self.find(name) or self.omission(name):
            return None
        near = (
            candidate
            for known, candidate in self._by_letters.items()
            if one_typo_apart(normalised_name, known)
        )
        return next((setting.name for setting in near if not setting.in_product), None)

    def setting(self, name: object) -> Setting:
        """Return the setting with this name, or raise UnknownNameError with the reason why there is none."""
        if setting := self.find(name):
            return setting
        if omission := self.omission(name):
            raise UnknownNameError(
                f"preset {self.name} has no setting {short(name)}, because this is left out: "
                f'"{omission.text}"'
            )
        names = [setting.name for setting in self.settings]
        known = f"It takes {', '.join(names)}" if names else "It takes no settings"
        hint = f"; did you mean {near!r}?" if (near := self.misspelt(name)) else "."
        raise UnknownNameError(f"preset {self.name} has no setting {short(name)}{hint} {known}")

    def values(self, given: Mapping[str, object]) -> Values:
        """Return the parsed values of all settings, with defaults. `given` must use the canonical names."""
        values: dict[str, object] = {}
        with naming(f"preset {self.name}"):
            for setting in self.settings:
                value = given.get(setting.name, setting.default)
                if value is None and setting.default is not None:
                    raise TypeError(f"{setting.name} needs a value; its default is {setting.default}")
                with naming(setting.name):
                    values[setting.name] = setting.value(value)
        return values

    def parameters(self, given: Mapping[str, object]) -> dict[str, Any]:
        """The model's parameters for these settings."""
        values = self.values(given)
        with naming(f"preset {self.name}"):
            return self.derive(values)


def note_idle(name: str, reason: str) -> None:
    """Note that the product itself ignores a setting. `dl.preset` refuses one that the user has typed."""
    notices.record([notices.Notice("unused", f"{name} has no effect {reason}", (name,))])


def letters(name: str) -> str:
    """Normalise a name for comparison, removing case, dashes, underscores, dots and spaces."""
    return re.sub(r"[-_. ]", "", name).casefold()


def one_typo_apart(a: str, b: str) -> bool:
    """Return whether `a` and `b` differ by at most one letter added, missing, replaced or swapped."""
    prefix_length = len(os.path.commonprefix([a, b]))
    a, b = a[prefix_length:], b[prefix_length:]
    return a[1:] in (b, b[1:]) or a == b[1:] or a[1::-1] + a[2:] == b


def unquoted_text(value: object) -> str:
    """Return a setting's value as text, without surrounding quotes."""
    text = str(value).strip()
    return text[1:-1].strip() if len(text) > 1 and text[0] == text[-1] and text[0] in "'\"" else text


def number(low: float = 0, high: float = math.inf) -> Callable[[object], float]:
    """A reader of numbers within these limits."""

    def read(value: object) -> float:
        try:
            parsed = float(unquoted_text(value))
        except ValueError:
            raise ValueError(f"expected a number, not {short(value)}") from None
        if not (low <= parsed <= high and math.isfinite(parsed)):
            limits = f"at least {low:g}" if high == math.inf else f"from {low:g} to {high:g}"
            raise ValueError(f"expected a number {limits}, not {short(value)}")
        return parsed

    return read


def count(low: int = 0, high: float = math.inf) -> Callable[[object], int]:
    """A reader of integers within these limits."""

    def read(value: object) -> int:
        parsed = number(low, high)(value)
        if not parsed.is_integer():
            raise ValueError(f"expected an integer, not {short(value)}")
        return int(parsed)

    return read


def word(*known: str) -> Callable[[object], str]:
    """Return a parser that accepts one of these words in any case. True and False mean "on" and "off"."""

    def read(value: object) -> str:
        text = ("on" if value else "off") if isinstance(value, bool) else unquoted_text(value)
        for name in known:
            if letters(name) == letters(text):
                return name
        raise ValueError(f"expected one of {', '.join(known)}, not {short(value)}{suggestion(text, known)}")

    return read


def switch(value: object) -> bool:
    """Read on or off, true or false, yes or no, 1 or 0."""
    is_on = SWITCHES.get(unquoted_text(value).casefold())
    if is_on is None:
        raise ValueError(f"expected on or off, not {short(value)}")
    return is_on

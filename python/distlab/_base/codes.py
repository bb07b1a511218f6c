"""Verdicts, which are true only for yes, and columns whose numbers are codes for names, such as ``broken``.

The column of a verdict is 1 for yes and otherwise 0. Whether a 0 means no or unknown is in the code
``verdict_code`` beside it; see DLAB_VERDICT in <distlab/field.h>.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from typing import Self, TypeVar

from distlab._base.descriptors import Column, Field, Fields

CODE = "verdict_code"
VERDICTS = {  # maps each share of runs to the verdict on all of them
    "is_linearizable": "linearizable",
    "is_valid": "valid",
    "is_safe": "verdict",
    "is_confirmed": "verdict",
}
YES = ("yes", "holds", "pass", "helped")
NOT_YES = "no or unknown"  # the name of a verdict's 0 where its code is not at hand

Record = TypeVar("Record")


def describe_columns(columns: Iterable[Column], metrics: Fields[Field]) -> None:
    """Add to the columns of a model what their metrics say about codes and verdicts."""
    for column in columns:
        metric = metrics[column.metric]
        column["choices"] = metric["choices"]  # None if there are none
        if metric.is_verdict:
            column["is_verdict"] = True
            column["has_code"] = CODE in metrics and (metric.type == "bool" or metric.name in VERDICTS)
        if column.has_code and metric.type == "bool":
            column["choices"] = [NOT_YES, metrics[CODE].choices[0]]
        if column.choices:
            column["instead"] = _find_measure(column.name, metrics.names)


def _find_measure(name: str, metrics: Container[str]) -> str | None:
    """Return the name of the metric that measures what the column `name` says; None if there is none."""
    shares = [share for share, verdict in VERDICTS.items() if name in (verdict, CODE)]
    candidates = ["violations"] if name == "broken" else shares
    return next((metric for metric in candidates if metric in metrics), None)


def is_repeated(column: Column) -> bool:
    """Return whether a column is a verdict or its code, and so repeats a share such as `is_linearizable`."""
    return bool(column.choices) and str(column.instead).rpartition(".")[2] in VERDICTS


def find_code(column: Column) -> str | None:
    """Return the name of the column that has the words of a verdict; None for any other column."""
    return column.name.removesuffix(column.metric) + CODE if column.has_code else None


def refuse_mean(column: Column) -> None:
    """Raise ValueError if this column, whose size is about to be used, holds codes."""
    if column.choices:
        advice = f"use {column.instead}" if column.instead else f"count {column.name}_name in a sweep's frame"
        raise ValueError(f"{column.name} stands for names, so it has no mean or difference; {advice}")


class Word(str):
    """A verdict as text, which is true only for yes."""

    __slots__ = ("_is_yes",)
    _is_yes: bool

    def __new__(cls, text: str, is_yes: bool | None = None) -> Self:
        """Without `is_yes`, the text must be one of YES to be true."""
        word = super().__new__(cls, text)
        word._is_yes = text in YES if is_yes is None else is_yes
        return word

    def __bool__(self) -> bool:
        return self._is_yes

    def __reduce__(self) -> tuple[object, ...]:
        return Word, (str(self), self._is_yes)


def with_verdict(record: type[Record]) -> type[Record]:
    """Make a NamedTuple true only if its field `verdict` says yes, and return that field as a `Word`.

    The tuple itself holds plain text, as do its pickles and `_asdict()`.
    """
    field = vars(record)["verdict"]
    for name, member in {
        "verdict": property(lambda self: Word(field.__get__(self))),
        "__bool__": lambda self: bool(self.verdict),
    }.items():
        setattr(record, name, member)
    return record


class Code(float):
    """A run's value of a code or a verdict. It equals both its number and its `word`."""

    __slots__ = ("_words", "word")
    _words: Sequence[str]
    word: str

    @classmethod
    def of(cls, value: float, words: Sequence[str], code: float) -> float:
        """The value with the word of this code. A code that was not recorded leaves it a plain float."""
        if code not in range(len(words)):
            return value
        named = cls(value)
        named._words, named.word = words, words[int(code)]
        return named

    def __bool__(self) -> bool:
        return self.word in YES if any(word in YES for word in self._words) else float(self) != 0

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, str):
            return float.__eq__(self, other)
        if other and other not in self._words:  # otherwise != "No" would pass every run
            raise ValueError(f"expected one of {', '.join(map(repr, self._words))}, got {other!r}")
        return other == self.word

    def __ne__(self, other: object) -> bool:
        return not self == other if isinstance(other, str) else float.__ne__(self, other)

    __hash__ = float.__hash__

    def __reduce__(self) -> tuple[object, ...]:
        return float, (float(self),)

"""Numbers as people and spreadsheets write them, with either decimal sign.

A comma in a number is either a decimal comma ("5,25") or a thousands separator ("1,250.5"). The first
unambiguous cell decides which for the whole column. If there is none, "1,250" raises an error that suggests
the argument `decimal`, or another remedy.
"""

from __future__ import annotations

import math
import re
from array import array

import numpy as np

from distlab._base.checks import short

SPACES = re.compile(r"(?<=\d)[\s'’](?=\d{3}(?!\d))")
AMBIGUOUS = re.compile(r"[+-]?[1-9]\d{0,2}[.,]\d{3}")
GROUPED = {  # decimal sign -> pattern of the numbers that are valid only with that sign
    ".": re.compile(r"[+-]?\d{1,3}(,\d{3})+\.\d*|[+-]?\d{1,3}(,\d{3}){2,}"),
    ",": re.compile(r"[+-]?\d{1,3}(\.\d{3})+,\d*|[+-]?\d{1,3}(\.\d{3}){2,}|[+-]?\d*,\d+([eE][+-]?\d+)?"),
}
NUMBER = re.compile(r"\s*([+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?)(?![\w:/-])")
RESPELL = "write it without a thousands separator, or with another number of decimals"


class Numbers:
    """Collects the numbers of one column, and infers the decimal sign from its cells."""

    def __init__(
        self, name: str, column: str | int, decimal: str | None, semicolons: bool, advice: str = RESPELL
    ) -> None:
        if decimal not in (None, ".", ","):
            raise ValueError(f'decimal must be ".", "," or None, not {short(decimal)}')
        self.name, self.column, self.decimal, self.semicolons = name, column, decimal, semicolons
        self.values, self.advice = array("d"), advice
        # Decimal sign -> line and text of the first cell that implies it.
        self.proof: dict[str, tuple[int, str]] = {}
        # By sign, the positions of ambiguous values such as "1.250" and "1,250".
        self.unsure: dict[str, array[int]] = {".": array("q"), ",": array("q")}
        self.first: dict[str, tuple[int, str]] = {}  # sign -> line and text of the first ambiguous cell

    def add(self, line: int, text: str) -> bool:
        """Add a cell; returns whether it is a finite number."""
        try:
            value = float(text)
            sign = "." if "." not in self.proof and "." in text else ""
        except ValueError:
            text = SPACES.sub("", text)
            sign = "," if "," in text else ""
            for mark, pattern in GROUPED.items():
                if pattern.fullmatch(text) and not AMBIGUOUS.fullmatch(text):
                    self.proof.setdefault(mark, (line, text))
                    text, sign = text.replace("," if mark == "." else ".", ""), ""
            try:
                value = float(text.replace(",", "."))
            except ValueError:
                return False
        if not math.isfinite(value):
            return False
        if sign and AMBIGUOUS.fullmatch(text):
            self.first.setdefault(sign, (line, text))
            self.unsure[sign].append(len(self.values))
        elif sign:
            self.proof.setdefault(sign, (line, text))
        self.values.append(value)
        return True

    def done(self) -> np.ndarray:
        """Resolve ambiguous cells and return all values; raise ValueError if the decimal sign is unclear."""
        values = np.array(self.values)
        other_signs = {k: v for k, v in self.proof.items() if k != self.decimal}
        if len(self.proof) > 1 or (self.decimal and other_signs):
            (line, text), sign = max((place, k) for k, place in other_signs.items())
            other = self.decimal or next(k for k in self.proof if k != sign)
            evidence = (
                f"the {other!r} of line {self.proof[other][0]}" if other in self.proof else f"{other!r}"
            )
            raise ValueError(
                f"{self.name}: line {line}: {text!r} has the decimal sign {sign!r}, "
                f"which contradicts {evidence}"
            )
        decimal = self.decimal or next(iter(self.proof), None)
        if decimal is None:
            ambiguous_sign = "," if "," in self.first else "." if self.semicolons else ""
            if ambiguous_sign in self.first:
                line, text = self.first[ambiguous_sign]
                raise ValueError(
                    f"{self.name}: line {line}: {text!r} can be {float(text.replace(',', '.')):g} or "
                    f'{re.sub("[.,]", "", text)}: {self.advice}'
                )
        thousands = self.unsure["." if decimal == "," else ","]
        if len(thousands):
            positions = np.array(thousands)
            values[positions] = np.round(values[positions] * 1000)
        return values


def is_number(text: str) -> bool:
    """Return whether a cell is a finite number, with either a decimal point or a decimal comma."""
    return Numbers("", 0, None, False).add(0, text)

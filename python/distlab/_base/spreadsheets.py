"""Keep text from becoming a formula when a spreadsheet opens a CSV file that distlab wrote.

A spreadsheet computes a cell that begins with =, +, - or @, also after white space. Such a text is written
with an apostrophe in front, which distlab's readers remove. Numbers such as -1 are written as they are.
"""

from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING, TypeVar

from distlab._base.files import writing

if TYPE_CHECKING:
    from pandas import DataFrame

Cell = TypeVar("Cell")
# Leading apostrophes are skipped, so that the text "'=1" also gets one added and is read back unchanged.
FORMULA = re.compile(r"'*\s*[=+\-@]")
HARMLESS = re.compile(r"\s*[+-](?:(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)?\s*")  # a number, or a sign alone


def _is_formula(text: str) -> bool:
    return FORMULA.match(text) is not None and HARMLESS.fullmatch(text) is None


def escaped(cell: Cell) -> Cell | str:
    """A cell as it is written to CSV."""
    return f"'{cell}" if isinstance(cell, str) and _is_formula(cell) else cell


def unescaped(cell: str) -> str:
    """The text for which `escaped` wrote this cell."""
    return cell[1:] if cell[:1] == "'" and _is_formula(cell[1:]) else cell


def write_csv(frame: DataFrame, path: str | os.PathLike[str]) -> None:
    """Write a DataFrame as `to_csv` does, with its texts escaped."""
    frame = frame.rename(index=escaped if frame.index.dtype.kind == "O" else None, columns=escaped)
    for place, dtype in enumerate(frame.dtypes):
        if dtype.kind == "O":
            cells = frame.iloc[:, place].to_numpy(object, copy=True)  # `map` would turn integers into floats
            for row, cell in enumerate(cells):
                cells[row] = escaped(cell)
            frame.isetitem(place, cells)
    with writing(path) as file:
        frame.to_csv(file)

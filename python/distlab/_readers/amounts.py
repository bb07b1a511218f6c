"""Numbers with units as people write them: in a title, "p99 (ms)", or in a cell, "12.3ms" and "3 %"."""

from __future__ import annotations

import math
import re
import unicodedata
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.checks import short
from distlab._readers import durations, frames
from distlab._readers.decimals import Numbers, is_number

if TYPE_CHECKING:
    from pandas import Series

BLANK = re.compile(r"[-–—?]*|n/?a|n\.a\.|#n/a|<na>|nan|nat|null|none|undefined|#div/0!", re.IGNORECASE)
DECIMAL_SAMPLE_ROWS = 1000  # rows of each column that are inspected to find the decimal sign
PLAIN = re.compile(r"[0-9]{1,30}([.,][0-9]+)?")
CELL = re.compile(r"([+-]?[\d.,][\d.,'’\s]*(?:[eE][+-]?\d+)?)\s*(\D*)")
UNIT_SPELLINGS = {
    "ns": "nanos? nanoseconds? nsecs?", "us": "µs μs micros? microseconds? usecs?",
    "ms": "millis? milliseconds? msecs?", "s": "secs? seconds?", "min": "mins minutes?", "h": "hrs? hours?",
    "d": "days?", "%": "percent pct percentage", "byte": "bytes",
}  # fmt: skip
EVENTS = (
    r"1|#|r|reqs?|requests?|ops?|operations|jobs|calls|msgs?|messages|events|queries|tx|txns?|transactions"
)
RATE = re.compile(rf"(k)? ?(?:(?:{EVENTS})? ?(?:/|per ) ?(\w+)|[rqt]p([sm]))")
BRACKETS = re.compile(r"[(\[]([^()\[\]]*)[)\]]")


class Unit(NamedTuple):
    """A unit: its text, its SI unit ("%" for a share, "" for a multiplier) and its factor to SI."""

    text: str
    si: str
    size: float


def unit_of(text: str) -> Unit | None:
    """Parse a unit such as "ms", "MiB" or "req/s"; return None if the text is not a unit."""
    text = " ".join(text.strip("()[] ").removeprefix("in ").split())
    lowered = text.lower()
    name = next(
        (
            name
            for name, spellings in UNIT_SPELLINGS.items()
            if re.fullmatch(spellings.replace(" ", "|"), lowered)
        ),
        lowered,
    )
    if name in units.TIME_UNITS:
        return Unit(units.unit_text(name), "s", units.TIME_UNITS[name])
    if name in ("%", "fraction"):
        return Unit(name, "%", 0.01 if name == "%" else 1.0)
    if text in ("k", "K", "M"):
        return Unit(text, "", 1e6 if text == "M" else 1e3)
    sizes = {size.lower(): size for size in units.SIZE_UNITS if size != "B"}
    if name in sizes and text[-1] != "b" or text == "B":
        return Unit(text, "byte", units.SIZE_UNITS[sizes.get(name, "B")])
    if rate_match := RATE.fullmatch(lowered):
        per = unit_of(rate_match[2] or {"s": "s", "m": "min"}[rate_match[3]])
        return Unit(text, "1/s", (1e3 if rate_match[1] else 1) / per.size) if per and per.si == "s" else None
    numerator_text, slash, denominator_text = text.partition("/")
    numerator, per = (
        (unit_of(numerator_text), unit_of(denominator_text))
        if slash and "/" not in denominator_text
        else (None, None)
    )
    if numerator and per and (numerator.si, per.si) == ("byte", "s"):
        return Unit(text, "byte/s", numerator.size / per.size)
    return None


def is_unit(text: str) -> bool:
    """Whether a text is a unit."""
    return unit_of(text) is not None


def check_stated(where: str, written: Unit, stated: str | None) -> None:
    """Raise ValueError if the unit `stated` in an argument differs from the unit `written` in a table."""
    stated_unit = unit_of(stated) if stated else None
    if stated_unit and (stated_unit.si, stated_unit.size) != (written.si, written.size):
        raise ValueError(f"{where}: the table says {written.text}, which cannot be read as {stated}")


def check_title(where: str, title: str, stated: Unit) -> None:
    """Raise ValueError if a column's title names a different unit from the argument."""
    title_unit = split(title)[1]
    if title_unit and title_unit.si and (title_unit.si, title_unit.size) != (stated.si, stated.size):
        raise ValueError(
            f"{where}: the unit is given as {stated.text}, but the title {short(title)} says "
            f"{title_unit.text}; correct one of them"
        )


def split(title: str) -> tuple[str, Unit | None]:
    """Split a column title into name and unit: "p99 (ms)", "p99_ms", "p99 in ms", "error %", "% errors"."""
    title = unicodedata.normalize("NFKC", title)
    for bracketed in BRACKETS.finditer(title):
        if unit := unit_of(bracketed[1]):
            return f"{title[: bracketed.start()]} {title[bracketed.end() :]}".strip(), unit
    if title.startswith("%"):
        return title[1:].strip(), unit_of("%")
    spaced = re.sub(r"(?<=[a-z\d])(?=[A-Z][a-z])|(?<=\D)(?=%)|(?<=\d)(?=[mun]s$)", " ", title)
    for gap in (re.match("", spaced), *re.finditer(r"[\s_,/-]+", spaced)):
        assert gap is not None
        name, unit = spaced[: gap.start()], unit_of(spaced[gap.end() :].replace("_", " "))
        if unit and "/" in gap[0] and unit.si == "s" and re.search(r"[^\d%]s$", name):  # "failures/s"
            return name, unit_of(f"/{unit.text}")
        # These words are units only after "in": "latency min" is a minimum, not minutes.
        if not unit or (unit.text in ("min", "d", "h", "fraction") and " in " not in spaced):
            continue
        if unit.si and (name or unit.si == "1/s") and not (unit.si == "%" and name[-1].isdigit()):
            return name, unit
    return title, None


def is_blank(cell: object) -> bool:
    """Whether a cell says that there is no value."""
    return BLANK.fullmatch(str(cell).strip()) is not None


def has_numbers(cells: Iterable[Any]) -> bool:
    """Whether any cell is a number, with or without a unit."""
    return any(number_and_unit(str(cell)) for cell in cells)


def is_duration(text: str) -> bool:
    """Whether a cell is a number with a unit of time."""
    _, unit = number_and_unit(text) or ("", None)
    return unit is not None and unit.si == "s"


def number_and_unit(text: str) -> tuple[str, Unit | None] | None:
    """Split a cell into the text of its number and its unit (or None); return None if it is not a number."""
    if PLAIN.fullmatch(text):
        return text, None
    text = unicodedata.normalize("NFKC", text).strip().replace("−", "-")
    if is_number(text):
        return text, None
    match = CELL.fullmatch(text) if len(text) < 60 else None
    if match and is_number(match[1].strip()) and (unit := unit_of(match[2])):
        return match[1].strip(), unit
    if re.fullmatch(durations.TIME, text) and not text.endswith("m"):  # 1m2.5s
        return f"{durations.seconds(text):.9e}", unit_of("s")
    return None


def decimal_sign(columns: Iterable[Sequence[Any] | np.ndarray]) -> str | None:
    """Return the decimal sign, "." or ",", that the cells imply; None if they imply neither or both."""
    numbers = Numbers("", 0, None, False)
    for cells in columns:
        for cell in () if isinstance(cells, np.ndarray) else cells[:DECIMAL_SAMPLE_ROWS]:
            if isinstance(cell, str) and ("," in cell or "." in cell) and (parts := number_and_unit(cell)):
                numbers.add(0, parts[0])
    return next(iter(numbers.proof)) if len(numbers.proof) == 1 else None


def of_column(
    column: Series, parser: Numbers, unit: Unit | None, refuse: Callable[[int, str], None]
) -> tuple[np.ndarray, Unit | None]:
    """Return the numbers of a column whose cells may have units, as "12.5ms" and "1.2s" do, and their unit.

    That is `unit`, or else the first in a cell. `refuse(line, text)` is called for a cell without a number,
    which becomes NaN unless the call raises.
    """
    if frames.has_numbers(column):
        return column.to_numpy(float), unit
    codes, cells = frames.distinct(column)
    has_number = np.ones(len(cells), bool)
    cell_units: dict[int, Unit] = {}
    for k, (line, text) in enumerate(cells):
        if parser.add(line, text):
            continue
        number, cell_unit = number_and_unit(text) or ("", None)
        if cell_unit and cell_unit.si and parser.add(line, number):
            cell_units[k] = cell_unit
        else:
            refuse(line, text)
            has_number[k] = False
    values = np.full(len(cells), np.nan)
    values[has_number] = parser.done()
    has_bare_numbers = unit is None and np.nan_to_num(np.delete(values, list(cell_units))).any()
    for k, cell_unit in cell_units.items():
        unit = unit or cell_unit
        where = f"{parser.name}: line {cells[k][0]}"
        if has_bare_numbers:
            raise ValueError(
                f"{where}: the cell has the unit {cell_unit.text}, but others in column {parser.column} have "
                "none; write a unit in all of them, or in none"
            )
        if cell_unit.si != unit.si:
            raise ValueError(
                f"{where}: the unit {cell_unit.text} does not fit column {parser.column}, which is in "
                f"{unit.text}"
            )
        values[k] *= cell_unit.size / unit.size
    return values[codes], unit


class Amounts(NamedTuple):
    """The numbers of a column, NaN where it is blank, and the unit of each cell that has one."""

    numbers: np.ndarray
    units: dict[int, Unit]


def of_cells(
    cells: Sequence[Any] | np.ndarray,
    lines: Sequence[int],
    title: str,
    where: tuple[str, str],
    decimal: str | None,
    semicolons: bool = False,
) -> Amounts:
    """Parse the cells of a column into numbers and units.

    For error messages, `where` holds the table's name and the word for an entry of `lines` ("line" or "row").
    """
    if isinstance(cells, np.ndarray) and cells.dtype.kind in "iuf" and not np.isinf(cells).any():
        return Amounts(cells.astype(float), {})
    values = np.full(len(cells), np.nan)
    cell_units = {}
    text_rows = []
    advice = "write it with a decimal point, or without a separator"
    parser = Numbers(where[0], title, decimal, semicolons, advice)
    for row, cell in enumerate(cells):
        if is_blank(cell):
            continue
        if isinstance(cell, np.timedelta64) or hasattr(cell, "total_seconds"):
            seconds = (
                cell / np.timedelta64(1, "s") if isinstance(cell, np.timedelta64) else cell.total_seconds()
            )
            values[row], cell_units[row] = seconds, Unit("s", "s", 1.0)
        elif not (parts := number_and_unit(str(cell))) or not (
            isinstance(cell, str) or math.isfinite(float(cell))
        ):
            raise ValueError(
                f"{where[0]}: {where[1]} {lines[row]}: expected a finite number in "
                f"column {short(title)}, got "
                f"{short(str(cell))}; correct it or leave the cell blank"
            )
        elif isinstance(cell, str):
            parser.add(lines[row], parts[0])
            text_rows.append(row)
            cell_units |= {row: parts[1]} if parts[1] else {}
        else:
            values[row] = float(cell)
    try:
        values[text_rows] = parser.done()
    except ValueError as error:
        raise ValueError(str(error).replace("line ", f"{where[1]} ")) from None
    return Amounts(values, cell_units)

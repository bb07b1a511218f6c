"""Decide which rows below a table's header are data. All table readers use this module.

A row of units sets the units of the columns. Repeated headers, remarks and summary rows are skipped, and
their line numbers are recorded. A row is a summary if it has a label such as "Total" or
"Average"

- in a column of numbers or times, anywhere in the table;
- or in a column of texts, at the end of the table, if no row above has used that text. Where rows have names,
  as services and keys do, its numbers must also be the sums or means of those above;
- or elsewhere, if its numbers are the sums or means of the rows since the last summary.

A label that could also be a name or a setting, such as "average load" or "max", marks a summary only if the
row's numbers match the rows above. "All", pandas' label for totals, does so only in the last row, and only if
all numbers match. A row that can be either a summary or data is refused.

Only the rows that the caller suspects are examined: see `tables.TableReader`.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable
from itertools import chain, compress

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._base.doubts import doubt
from distlab._readers import amounts
from distlab._readers.header import Row, filled

BLOCK_ROWS = 256  # the first rows, which show which columns have numbers
SUMMARIES_MAX = 12  # most summary rows that are recognised at the end of a table
LABEL_MAX = 30  # characters
NAMES_MAX = 1000  # most summary-like labels that are remembered as ordinary names
COMPARED_ROWS_MAX = 10_000  # most measurements that are compared with a summary
SHOWN = 3  # line numbers listed in a warning

TOTAL = r"(?:sub-?)?totaa?l[es]?|sum(?:me|m?a)?|somme|gesamt\w*|ergebnis|итого|合[计計]|aggregated|overall"
MEAN = r"average|avg|mean|mittelwert|durchschnitt|moyenne|promedio|среднее|平均[值値]?"
STATISTIC = r"min(?:imum)?|max(?:imum)?|median|std ?dev|stdev"  # also usual names of steps and scenarios
MARGIN = "All"  # the label of pandas' totals, but also a common value of settings such as acks
STEMS = (  # for a quick search: every summary label above has a word that begins with one
    "tota", "sum", "somme", "gesamt", "ergebnis", "итого", "合", "aggregated", "overall", "average", "avg",
    "mean", "min", "max", "median", "std", "mittelwert", "durchschnitt", "moyenne", "promedio", "среднее",
    "平均", "all", "subtota", "grand_",
)  # fmt: skip
STEM = re.compile(rf"(?<![\w/])(?!all\w)(?:{'|'.join(STEMS)})")
LABEL = re.compile(
    rf"(?<!\S)[*(\[]*(?:grand[ _-])?(?:(?P<total>{TOTAL})|(?P<mean>{MEAN})|(?P<statistic>{STATISTIC}))"
    r"[*)\]:.]*(?!\S)",
    re.IGNORECASE,
)
MARGIN_LABEL = re.compile(rf"(?P<margin>{MARGIN})")
SUBTOTAL = re.compile(r"sub-?total", re.IGNORECASE)
EXTREME = re.compile(r"\W*(?:(?P<min>min)|max)(?:imum)?\W*", re.IGNORECASE)
DATED = re.compile(r"\[?([A-Za-z]{3},? +){0,2}(\d+ +)*\d+([-/:]\w|\.\d+\.\d)")
PROSE = re.compile(r"\W*[^\W\d]+:? +[^\W\d]|\(\d+ rows?\)")
RULING = "-=:+ \t\ufeff"  # characters of a Markdown rule; also stripped from a repeated title
FENCE = "```"  # ends a table that was copied from Markdown
NO_UNIT = ("count", "#")
# Columns with these titles hold identifiers, even if the cells look like numbers.
ID_COLUMNS = ("name", "key", "obj_id", "object_id")

SUMMARY, HEADER, REMARK = "a total or an average", "the header again", "a remark"
COMMENT, RULE = "a comment", "nothing but dashes"


class Sieve:
    """Finds the rows of one table that are not data, and records why they are skipped.

    `titles` are blank if the table has no header. `named_rows` is 0 if the rows are measurements. If rows
    have names, such as services or keys, it is the maximum number of rows that a summary is checked with.
    """

    def __init__(self, name: str, titles: list[str], named_rows: int = 0) -> None:
        self.name, self.titles, self.named_rows = name, titles, named_rows
        self.units: dict[int, amounts.Unit] = {}  # by the position of the column
        self.left_out: dict[str, list[int]] = {}  # reason -> lines
        self.names: set[str] = set()  # labels that are known to be data
        self.unsure: list[tuple[int, str]] = []  # line and label of data that may be a summary
        self._width = filled(titles) or len(titles)
        self._row: Callable[[int], Row]  # by its position
        self._is_data = np.zeros(0, bool)
        self._numeric: dict[int, bool] = {}
        # Rows held back because they may be final summaries, each with its label's column.
        self._held: list[tuple[int, int]] = []
        self._above: list[range] = []  # the data since the latest header
        self._above_max = named_rows or COMPARED_ROWS_MAX
        self._count = 0  # data rows since the latest header
        self._group_start = 0  # how many of them stand above the latest summary
        self._is_first_part = True

    def sift(self, size: int, row: Callable[[int], Row], suspects: Iterable[int]) -> Array:
        """Return a mask of the data in a table of `size` rows. `row` returns the row at a position.

        `suspects` are the rising positions of the rows that may not be data. The rows before the first data
        and after a possible summary are examined too.
        """
        self._is_data, self._row = np.zeros(size, bool), row
        position = 0
        for suspect in chain(suspects, [size]):
            while position < suspect and (self._held or not self._count):
                self._classify_row(position)
                position += 1
            self._accept_rows(position, suspect)
            if suspect < size:
                self._classify_row(suspect)
            position = suspect + 1
        self._resolve_held_rows()
        return self._is_data

    def data(self, rows: Iterable[Row]) -> list[Row]:
        """Return those of the rows that are data."""
        rows = list(rows)
        return list(compress(rows, self.sift(len(rows), rows.__getitem__, range(len(rows)))))

    def leave(self, line: int, reason: str) -> None:
        """Note that a line is left out."""
        self.left_out.setdefault(reason, []).append(line)

    def report(self) -> None:
        """Warn of skipped remarks. One may be a damaged data row, so it marks the result as unreliable."""
        self.refuse_unsure()
        if lines := self.left_out.get(REMARK):
            doubt(f"{self.name}: {left_out_text(f'with {REMARK}', len(lines), lines)}")

    def list_notes(self) -> list[str]:
        """Return a phrase for each kind of row that was skipped."""
        return [left_out_text(f"with {reason}", len(lines), lines) for reason, lines in self.left_out.items()]

    def refuse_unsure(self, noun: str = "line") -> None:
        """Raise ValueError if a row can be either a summary or data."""
        if self.unsure:
            line, label = self.unsure[0]
            raise ValueError(
                f"{self.name}: {noun} {line}: {short(label)} can be a summary or data; remove the row if it "
                "is a summary, and otherwise give it another name"
            )

    def _accept_rows(self, start: int, stop: int) -> None:
        if start < stop and self._count < self._above_max:
            self._above.append(range(start, stop)[: self._above_max - self._count])
        self._count += stop - start
        self._is_data[start:stop] = True

    def _classify_row(self, position: int) -> None:
        """Skip a row, accept it as data, or hold it back until the rows below show what it is."""
        line, written = self._row(position)
        cells = [cell.strip().lstrip("\ufeff") for cell in written]
        has_labels = any(STEM.search(cell.lower()) for cell in cells if cell not in self.names)
        is_short = len(cells) < self._width
        if not any(cells[len(self.titles) :]):
            cells = padded(cells, len(self.titles))
        place = self._find_label_column(cells) if has_labels else None
        if cells == self.titles:
            self._resolve_held_rows()
            self.leave(line, HEADER)
            self._is_first_part = self._is_first_part and not self._count
            self._above, self._count, self._group_start = [], 0, 0
        elif is_rule(cells) and (self._width > 1 or "--" in cells[0]):
            if self._count:
                self.leave(line, RULE)
        elif not self._count and self._are_units(cells):
            self._take_units(line, cells)
        elif place is not None and self._is_summary_anywhere(cells, place):
            self.leave(line, SUMMARY)
        elif self._is_remark(cells, is_short):
            self.leave(line, REMARK)
        elif place is not None and self._count and len(self._held) < SUMMARIES_MAX:
            if MARGIN in (cells[place], *self._list_held_labels()):
                self._release_held_rows()
            self._held.append((position, place))
        else:
            self._release_held_rows()
            if place is not None and self._leave_inner_summary((line, written), place):
                return
            if has_labels:
                self._remember_names(cells)
            self._accept_rows(position, position + 1)

    def _list_held_labels(self) -> list[str]:
        return [self._row(position)[1][place].strip() for position, place in self._held]

    def _release_held_rows(self) -> None:
        """Accept the held-back labelled rows as data, once they are known not to end the table."""
        held, self._held = self._held, []
        for position, place in held:
            if not self._leave_inner_summary(self._row(position), place):
                self._remember_names(self._row(position)[1])
                self._accept_rows(position, position + 1)

    def _leave_inner_summary(self, row: Row, place: int) -> bool:
        """Skip a labelled row in mid-table if it sums up those since the last such row. Return whether so."""
        line, cells = row
        label = cells[place].strip()
        kind = _label_kind(label)
        if label in self.names or kind == "statistic" or any(map(DATED.match, cells)):
            return False
        may_compare = len(self.names) < SUMMARIES_MAX  # bounds the number of comparisons
        if may_compare and kind != "margin" and self._adds_up(cells, place, kind, self._group_start):
            self.leave(line, SUMMARY)
            self._group_start = self._count
            return True
        adds_up = may_compare and (
            self._adds_up(cells, place, kind) if kind == "margin" else self._any_adds_up(cells)
        )
        if _is_heading(label) or SUBTOTAL.search(label) or adds_up:
            self.unsure.append((line, label))
        return False

    def _remember_names(self, cells: list[str]) -> None:
        """Record the labels in a data row as ordinary names, including those in a list such as "db|total"."""
        for cell in cells:
            if len(self.names) < NAMES_MAX and not cell[:1].isdigit():
                parts = re.findall(r"[\w/.-]+", cell) if self.named_rows and not PROSE.match(cell) else []
                self.names.update(filter(_match_label, {cell.strip(), *parts} - self.names))

    def _is_numeric(self, place: int) -> bool:
        """Whether a column has mostly numbers or times."""
        if place >= len(self.titles) or (self.named_rows and self.titles[place].casefold() in ID_COLUMNS):
            return False
        if place not in self._numeric:
            cells = self._cells_of(range(min(len(self._is_data), BLOCK_ROWS)), place)
            values = sum(map(_is_value, cells))
            others = sum(
                cell == self.titles[place] or amounts.is_blank(cell) or amounts.is_unit(cell)
                for cell in cells
            )
            labels = len(set(filter(_match_label, cells)))
            self._numeric[place] = values > 0 and 2 * values >= len(cells) - others - labels
        return self._numeric[place]

    def _are_units(self, cells: list[str]) -> bool:
        """Return whether a row holds units. A unit must head a numeric column: "s" and "d" may be names."""
        return any(self.titles) and any(map(self._is_numeric, units_of(cells)))

    def _take_units(self, line: int, cells: list[str]) -> None:
        units = units_of(cells)
        for place, title in enumerate(self.titles):
            title_unit, unit = amounts.split(title)[1], units.get(place)
            if title_unit and unit and title_unit.si == unit.si and title_unit.size != unit.size:
                raise ValueError(
                    f"{self.name}: line {line}: the unit {unit.text} contradicts the title {short(title)}; "
                    "correct one of them"
                )
        if self._is_first_part and not self.units:
            self.units = units
        elif units != self.units:
            raise ValueError(
                f"{self.name}: line {line}: the units differ from those of the rows above; "
                "convert the numbers, or split the table"
            )

    def _is_remark(self, cells: list[str], is_short: bool) -> bool:
        """Whether a row is a lone piece of text, rather than a named row whose other cells are blank."""
        if self._width < 2 or len(cells) - cells.count("") != 1:
            return False
        text = "".join(cells)
        if text[0].isdigit() or _is_value(text) or amounts.is_blank(text):
            return False
        signs = PROSE.match(text) or text == FENCE, is_short or self._is_numeric(cells.index(text))
        return all(signs) if self.named_rows else any(signs)

    def _is_leading_cell(self, cells: list[str], place: int) -> bool:
        """Return whether only blanks or a data frame's index come before the cell at `place`."""
        start = int(any(self.titles) and not self.titles[0])
        return not filled(cells[start:place])

    def _find_label_column(self, cells: list[str]) -> int | None:
        """Return the column of a row's summary label, or None.

        A label of several words must begin its row, so "above average" in a column of notes does not count.
        """
        for place, cell in enumerate(cells):
            match = None if cell in self.names else _match_label(cell)
            if match and cell != MARGIN and (match[0] == cell or self._is_leading_cell(cells, place)):
                return place
        return cells.index(MARGIN) if MARGIN in cells and MARGIN not in self.names else None

    def _is_summary_anywhere(self, cells: list[str], place: int) -> bool:
        """Whether a labelled row is a summary even if data follow it."""
        if cells[place] == MARGIN:
            return False
        if not self._is_numeric(place):
            return not self.named_rows and SUBTOTAL.search(cells[place]) is not None
        if EXTREME.fullmatch(cells[place]):  # "max" may also be data, meaning an unlimited rate
            is_obvious_summary = self._count > BLOCK_ROWS and _is_heading(cells[place])
            return self._is_leading_cell(cells, place) and (
                is_obvious_summary or self._has_extremes(cells, place)
            )
        return not self.named_rows or self._is_leading_cell(cells, place)

    def _cells_of(self, positions: Iterable[int], place: int) -> list[str]:
        return [row[place].strip() for _, row in map(self._row, positions) if place < len(row)]

    def _cells_above(self, place: int) -> list[str]:
        return self._cells_of(chain(*self._above), place)

    def _has_extremes(self, cells: list[str], place: int) -> bool:
        """Return whether the label is "Min" or "Max", and each number is that extreme of its column.

        The comparison is slow but rare: after one mismatch, the label is remembered as an ordinary name.
        """
        label = EXTREME.fullmatch(cells[place].strip())
        if label is None or self._count < 2:
            return False
        extreme = min if label["min"] else max
        places = [k for k, cell in enumerate(cells) if k > place and not amounts.is_blank(cell)]
        columns = (_si_numbers([*self._cells_above(k), cells[k].strip()])[0] for k in places)
        return all(
            len(column) > 1 and math.isclose(column[-1], extreme(column[:-1]), rel_tol=0.001)
            for column in columns
        )

    def _any_adds_up(self, cells: list[str]) -> bool:
        """Whether some cell is the sum or the mean of its column."""
        kinds = (
            _summary_kind(cell.strip(), self._cells_above(k))
            for k, cell in enumerate(cells)
            if _is_value(cell.strip())
        )
        return 2 <= self._count <= self._above_max and any(kind in ("total", "mean") for kind in kinds)

    def _is_closing_summary(self, cells: list[str], label: str) -> bool:
        """Return whether a labelled last row is a summary.

        The label is not always enough, because "average load" or "sum" could be the name of a test.
        """
        if _is_heading(label) or label == "total" or self._count > self._above_max:
            return True
        above = map(self._row, chain(*self._above))
        return all(filled(cells) < filled(row) for _, row in above) or self._any_adds_up(cells)

    def _resolve_held_rows(self) -> None:
        """At the end of a table, skip the held rows that are summaries and accept the others as data."""
        labels = self._list_held_labels()
        held, self._held = self._held, []
        is_series = len(set(labels)) < len(held) and 2 * len(held) >= self._count
        below_summary = False
        for (position, place), label in zip(held, labels, strict=True):
            line, cells = self._row(position)
            kind = _label_kind(label)
            if is_series or label in self.names:
                is_summary = False
            elif kind == "statistic":
                is_in_block = len(held) > 1 and not self.named_rows
                is_summary = below_summary or (is_in_block and self._has_extremes(cells, place))
            elif self.named_rows or kind == "margin":
                is_summary = below_summary or self._adds_up(cells, place, kind)
            else:
                is_summary = below_summary or self._is_closing_summary(cells, label)
            if is_summary:
                below_summary = True
                self.leave(line, SUMMARY)
                continue
            is_usual_name = label in self.names or kind == "statistic" or any(map(DATED.match, cells))
            is_lone_word = len(held) == 1 and LABEL.fullmatch(label) is not None
            if not is_usual_name and (is_lone_word or _is_heading(label) or self._any_adds_up(cells)):
                self.unsure.append((line, label))
            self._remember_names(cells)
            self._accept_rows(position, position + 1)

    def _adds_up(self, cells: list[str], place: int, kind: str | None, start: int = 0) -> bool:
        """Return whether the row's numbers summarise the rows above, from number `start` on.

        Each must be its column's sum, mean or constant value, and at least one must be of the `kind` that the
        label claims.
        """
        if not start + 2 <= self._count <= self._above_max:
            return False
        kinds: set[str] = set()
        for k, (title, cell) in enumerate(zip(self.titles, cells, strict=False)):
            is_index = any(self.titles) and not title
            if k == place or is_index or amounts.is_blank(cell) or cell.strip().casefold() == "all":
                continue
            cell_kind = _summary_kind(cell.strip(), self._cells_above(k)[start:])
            if cell_kind is None:
                return False
            kinds.add(cell_kind)
        return bool(kinds & {"total", "mean"}) if kind == "margin" else kind in kinds


def padded(cells: list[str], width: int) -> list[str]:
    """Cut or pad a row to exactly `width` cells."""
    return cells[:width] + [""] * (width - len(cells))


def is_rule(cells: list[str]) -> bool:
    """Whether a row is a horizontal line."""
    return not "".join(cells).strip(RULING)


def units_of(cells: list[str]) -> dict[int, amounts.Unit]:
    """Return the units in a row by column, or {} if the row holds anything other than units."""
    units = {}
    for place, cell in enumerate(cells):
        bare = cell.strip("()[]").casefold()
        if unit := amounts.unit_of(cell):
            units[place] = unit
        elif not amounts.is_blank(bare) and bare not in NO_UNIT:
            return {}
    return units


def left_out_text(reason: str, count: int, lines: list[int]) -> str:
    """Return a sentence about skipped lines. `reason` completes the phrase "left out 3 lines ..."."""
    noun = "line" if count == 1 else "lines"
    ellipsis = ", ..." if count > SHOWN else ""
    return f"left out {count} {noun} {reason}: {noun} {', '.join(map(str, lines[:SHOWN]))}{ellipsis}"


def _match_label(cell: str) -> re.Match[str] | None:
    """Match a summary label such as "Total" in a cell; "5 min" and "normal(mean = 5)" do not match."""
    if len(cell) > LABEL_MAX or cell[:1].isdigit() or "=" in cell.replace("(n=", ""):
        return None
    match = LABEL.search(cell)
    if match is None:
        return MARGIN_LABEL.fullmatch(cell)
    return None if match["statistic"] and match[0] != cell else match


def _label_kind(label: str) -> str | None:
    match = _match_label(label)
    return match.lastgroup if match else None


def _is_heading(label: str) -> bool:
    """Return whether a label is just a summary word with a capital letter, such as "Total"."""
    return LABEL.fullmatch(label) is not None and not label.islower()


def _si_numbers(cells: list[str]) -> tuple[list[float], list[float]]:
    """Return the non-blank cells in SI units, and their unit factors.

    Both lists are empty if any of these cells is not a number.
    """
    cells = [cell for cell in cells if not amounts.is_blank(cell)]
    try:
        parsed = amounts.of_cells(
            cells, range(len(cells)), "", ("", ""), amounts.decimal_sign([cells]) or "."
        )
    except ValueError:
        return [], []
    sizes = [parsed.units[k].size if k in parsed.units else 1.0 for k in range(len(cells))]
    return (parsed.numbers * sizes).tolist(), sizes


def _is_value(cell: str) -> bool:
    return amounts.has_numbers([cell]) or DATED.match(cell) is not None


def _summary_kind(cell: str, above: list[str]) -> str | None:
    """Return "total", "mean" or "same" for how a cell relates to the cells above it, or None."""
    numbers, sizes = _si_numbers([*above, cell])
    if len(numbers) < 2:
        return None
    *values, last = numbers
    if set(values) == {last}:
        return "same"
    # 1% tolerance: a spreadsheet sums the values before rounding them.
    if math.isclose(last, sum(values), rel_tol=0.01):
        return "total"
    decimals = re.search(r"[.,](\d+)\D*$", cell)
    rounding = 10.0 ** -len(decimals[1]) if decimals else min(0.5, 0.01 * abs(last / sizes[-1]))
    return "mean" if math.isclose(last, sum(values) / len(values), abs_tol=rounding * sizes[-1]) else None

"""Which rows below the header of a table are data. Every reader of tables asks here.

A row of units gives its units to the columns. The header again, a remark and a summary are left out, and
their lines are kept for the user. A summary has a label such as "Total" or "Average"

- in a column of numbers or times, anywhere in the table;
- or in a column of texts, at the end of the table, if no row above has used that text. Where rows have names,
  as services and keys do, its numbers must also be the sums or means of those above.

A label that can as well be a name or a setting, such as "average load" or "max", needs numbers that agree.
"All", which pandas writes for its margins, is a summary only in the last row, and only if all numbers agree.
What looks like a summary and is read as data gets a warning.

Rows pass in blocks, so that a long file takes little memory and most rows need no closer look.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice

from distlab._base.checks import short, warn
from distlab._base.doubts import doubt
from distlab._readers import amounts
from distlab._readers.header import Row, filled

BLOCK = 256  # rows; the first block shows which columns have numbers
SUMMARIES_MAX = 12  # at the end of a table
LABEL_MAX = 30  # characters
NAMES_MAX = 1000  # labels that are remembered as data
COMPARED = 10_000  # measurements that are kept in memory to be compared with a summary
SHOWN = 3  # numbers of lines in a warning

TOTAL = r"(?:sub-?)?totaa?l[es]?|sum(?:me|m?a)?|somme|gesamt\w*|ergebnis|итого|合[计計]|aggregated|overall"
MEAN = r"average|avg|mean|mittelwert|durchschnitt|moyenne|promedio|среднее|平均[值値]?"
STATISTIC = r"min(?:imum)?|max(?:imum)?|median|std ?dev|stdev"  # also usual names of steps and scenarios
MARGIN = "All"  # also a usual setting, as of acks
STEMS = (  # each of the words above contains one
    "tota", "sum", "somme", "gesamt", "ergebnis", "итого", "合", "aggregated", "overall", "average", "avg",
    "mean", "min", "max", "median", "std", "mittelwert", "durchschnitt", "moyenne", "promedio", "среднее",
    "平均", "all",
)  # fmt: skip
STEM = re.compile(rf"(?<![\w/])(?!all\w)(?:sub|grand_)?(?:{'|'.join(STEMS)})")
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
RULING = "-=:+ \t\ufeff"  # of the line below a header in Markdown, and around a repeated title
FENCE = "```"  # ends a table that was copied from Markdown
NO_UNIT = ("count", "#")
NAMING = ("name", "key", "obj_id", "object_id")  # titles of columns in which numbers are names, too

SUMMARY, HEADER, REMARK = "a total or an average", "the header again", "a remark"
COMMENT, RULE = "a comment", "nothing but dashes"


class Sieve:
    """Lets the data of one table pass, and keeps account of its other rows.

    `titles` are blank without a header. `named_rows`: 0 for measurements; if rows have names, the largest
    number of them that are kept in memory to be compared with a summary.
    """

    def __init__(self, name: str, titles: list[str], named_rows: int = 0) -> None:
        self.name, self.titles, self.named_rows = name, titles, named_rows
        self.units: dict[int, amounts.Unit] = {}  # by the position of the column
        self.left_out: dict[str, list[int]] = {}  # reason -> lines
        self.names: set[str] = set()  # labels that are known to be data
        self.unsure: list[tuple[int, str]] = []  # line and label of data that may be a summary
        self._width = filled(titles) or len(titles)
        self._sample: list[Row] = []
        self._numeric: dict[int, bool] = {}
        self._held: list[tuple[Row, int]] = []  # rows that may end the table, and where their labels are
        self._above: list[Row] = []  # the data since the latest header
        self._above_max = named_rows or COMPARED
        self._count = 0  # of the data since the latest header
        self._is_first_part = True

    def data(self, rows: Iterable[Row], fitted: Callable[[Row], Row] = lambda row: row) -> Iterator[Row]:
        """The rows that are data. `fitted` pads or refuses one that is not as wide as the header."""
        rows, width = iter(rows), len(self.titles)
        first = next((k for k, title in enumerate(self.titles) if title), 0)
        odd, blanks_max = ("", self.titles[first].strip(RULING)), max(width - 2, 0)
        while block := list(islice(rows, BLOCK)):
            self._sample = self._sample or block
            labels = self._possible_labels(block)
            for row in block:
                cells = row[1]
                if (
                    len(cells) != width
                    or self._held
                    or not self._count
                    or (cells[first] and cells[first].strip(RULING) in odd)
                    or cells.count("") > blanks_max
                    or (labels and not labels.isdisjoint(cells))
                ):
                    yield from map(fitted, self._examined(row, bool(labels)))
                else:
                    yield self._taken(row)
        yield from map(fitted, self._ended())

    def leave(self, line: int, reason: str) -> None:
        """Note that a line is left out."""
        self.left_out.setdefault(reason, []).append(line)

    def report(self) -> None:
        """Warn of the rows that were left out. A remark may be a damaged row, so it leaves a doubt."""
        for reason, lines in self.left_out.items():
            tell = doubt if reason == REMARK else warn
            tell(f"{self.name}: {left_out_text(f'with {reason}', len(lines), lines)}")
        self.report_unsure()

    def report_unsure(self, noun: str = "line") -> None:
        """Warn of the data that may be a summary."""
        for line, label in self.unsure[:SHOWN]:
            warn(f"{self.name}: {noun} {line}: {short(label)} is read as data; remove it if it is a summary")

    def _possible_labels(self, block: list[Row]) -> set[str]:
        """The cells that may have a new label. A search for plain texts is much faster than `LABEL`."""
        cells = list(chain.from_iterable([row for _, row in block]))
        text = " ".join(cells).lower()
        stems = [stem for stem in STEMS if stem in text]
        new = set(cells) - self.names if stems else set()
        found = {cell for stem in stems for cell in new if stem in cell.lower()}
        return {cell for cell in found if STEM.search(cell.lower())}

    def _taken(self, row: Row) -> Row:
        self._count += 1
        if self._count <= self._above_max:
            self._above.append(row)
        return row

    def _examined(self, row: Row, has_labels: bool) -> Iterator[Row]:
        """The rows that are known to be data once this one has been seen."""
        line, cells = row[0], [cell.strip().lstrip("\ufeff") for cell in row[1]]
        is_short = len(cells) < self._width
        if not any(cells[len(self.titles) :]):
            cells = padded(cells, len(self.titles))
        place = self._label_place(cells) if has_labels else None
        if cells == self.titles:
            yield from self._ended()
            self.leave(line, HEADER)
            self._is_first_part = self._is_first_part and not self._count
            self._above, self._count = [], 0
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
            if MARGIN in (cells[place], *(held[at].strip() for (_, held), at in self._held)):
                yield from self._released()
            self._held.append((row, place))
        else:
            yield from self._released()
            if place is not None:
                self._check_inner(row, place)
            if has_labels:
                self._remember(cells)
            yield self._taken(row)

    def _released(self) -> Iterator[Row]:
        """The labelled rows that were held back, once it is known that they do not end the table."""
        held, self._held = self._held, []
        for row, place in held:
            self._check_inner(row, place)
            self._remember(row[1])
            yield self._taken(row)

    def _check_inner(self, row: Row, place: int) -> None:
        """Note a labelled row before the end of the table that may be a summary."""
        line, cells = row
        label = cells[place].strip()
        is_usual_name = label in self.names or (_kind(label) == "statistic" and not self._is_numeric(place))
        if is_usual_name or any(map(DATED.match, cells)):
            return
        has_few_labels = len(self.names) < SUMMARIES_MAX  # bounds the number of comparisons
        adds_up = has_few_labels and (
            self._adds_up(cells, place, "margin") if label == MARGIN else self._any_adds_up(cells)
        )
        if _is_heading(label) or SUBTOTAL.search(label) or adds_up:
            self.unsure.append((line, label))

    def _remember(self, cells: list[str]) -> None:
        """Labels in data are names, also in a list such as the services "db|total" that another one calls."""
        for cell in cells:
            if len(self.names) < NAMES_MAX and not cell[:1].isdigit():
                parts = re.findall(r"[\w/.-]+", cell) if self.named_rows and not PROSE.match(cell) else []
                self.names.update(filter(_label, {cell.strip(), *parts} - self.names))

    def _is_numeric(self, place: int) -> bool:
        """Whether a column has mostly numbers or times."""
        if place >= len(self.titles) or (self.named_rows and self.titles[place].casefold() in NAMING):
            return False
        if place not in self._numeric:
            cells = [row[place].strip() for _, row in self._sample if place < len(row)]
            values = sum(map(_is_value, cells))
            others = sum(c == self.titles[place] or amounts.is_blank(c) or amounts.is_unit(c) for c in cells)
            labels = len(set(filter(_label, cells)))
            self._numeric[place] = values > 0 and 2 * values >= len(cells) - others - labels
        return self._numeric[place]

    def _are_units(self, cells: list[str]) -> bool:
        """Units stand above numbers: a row of the names "s" and "d" is data."""
        return any(self.titles) and any(map(self._is_numeric, units_of(cells)))

    def _take_units(self, line: int, cells: list[str]) -> None:
        units = units_of(cells)
        for place, title in enumerate(self.titles):
            own, unit = amounts.split(title)[1], units.get(place)
            if own and unit and own.si == unit.si and own.size != unit.size:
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
        """A single text, unless it can be the name of a row whose other cells are blank."""
        if self._width < 2 or len(cells) - cells.count("") != 1:
            return False
        text = "".join(cells)
        if text[0].isdigit() or _is_value(text) or amounts.is_blank(text):
            return False
        signs = PROSE.match(text) or text == FENCE, is_short or self._is_numeric(cells.index(text))
        return all(signs) if self.named_rows else any(signs)

    def _leads(self, cells: list[str], place: int) -> bool:
        """Whether nothing but the unnamed index of a data frame stands before a cell."""
        start = int(any(self.titles) and not self.titles[0])
        return not filled(cells[start:place])

    def _label_place(self, cells: list[str]) -> int | None:
        """A label of several words must begin its row: "above average" in a column of notes is none."""
        for place, cell in enumerate(cells):
            found = None if cell in self.names else _label(cell)
            if found and cell != MARGIN and (found[0] == cell or self._leads(cells, place)):
                return place
        return cells.index(MARGIN) if MARGIN in cells and MARGIN not in self.names else None

    def _is_summary_anywhere(self, cells: list[str], place: int) -> bool:
        """Whether a labelled row is a summary even if data follow it."""
        if cells[place] == MARGIN:
            return False
        if not self._is_numeric(place):
            return not self.named_rows and SUBTOTAL.search(cells[place]) is not None
        if EXTREME.fullmatch(cells[place]):  # "max" is also a rate without a limit
            is_plain = self._count > BLOCK and _is_heading(cells[place])
            return self._leads(cells, place) and (is_plain or self._has_extremes(cells, place))
        return not self.named_rows or self._leads(cells, place)

    def _column(self, place: int) -> list[str]:
        return [row[place].strip() for _, row in self._above if place < len(row)]

    def _has_extremes(self, cells: list[str], place: int) -> bool:
        """Whether the label is "Min" or "Max", and each number is that of its column.

        Once a row has failed, its label is remembered as a name, so few rows are compared.
        """
        label = EXTREME.fullmatch(cells[place].strip())
        if label is None or self._count < 2:
            return False
        extreme = min if label["min"] else max
        places = [k for k, cell in enumerate(cells) if k > place and not amounts.is_blank(cell)]
        columns = (_numbers([*self._column(k), cells[k].strip()])[0] for k in places)
        return all(len(c) > 1 and math.isclose(c[-1], extreme(c[:-1]), rel_tol=0.001) for c in columns)

    def _any_adds_up(self, cells: list[str]) -> bool:
        """Whether some cell is the sum or the mean of its column."""
        found = (_summarises(c.strip(), self._column(k)) for k, c in enumerate(cells) if _is_value(c.strip()))
        return 2 <= self._count <= self._above_max and any(kind in ("total", "mean") for kind in found)

    def _ends_measurements(self, cells: list[str], label: str) -> bool:
        """Whether a last row is a summary: "average load" and "sum" can be the names of tests."""
        if _is_heading(label) or label == "total" or self._count > self._above_max:
            return True
        return all(filled(cells) < filled(row) for _, row in self._above) or self._any_adds_up(cells)

    def _ended(self) -> Iterator[Row]:
        """The data among the labelled rows at the end of the table."""
        held, self._held = self._held, []
        labels = [cells[place].strip() for (_, cells), place in held]
        is_series = len(set(labels)) < len(held) and 2 * len(held) >= self._count
        below_summary = False
        for ((line, cells), place), label in zip(held, labels, strict=True):
            kind = _kind(label)
            if is_series or label in self.names:
                is_summary = False
            elif kind == "statistic":
                is_in_block = len(held) > 1 and not self.named_rows
                is_summary = below_summary or (is_in_block and self._has_extremes(cells, place))
            elif self.named_rows or kind == "margin":
                is_summary = below_summary or self._adds_up(cells, place, kind)
            else:
                is_summary = below_summary or self._ends_measurements(cells, label)
            if is_summary:
                below_summary = True
                self.leave(line, SUMMARY)
                continue
            is_step = kind == "statistic" and len(held) == 1 and not self._is_numeric(place)
            is_usual_name = label in self.names or is_step
            if not is_usual_name and not any(map(DATED.match, cells)):
                self.unsure.append((line, label))
            self._remember(cells)
            yield self._taken((line, cells))

    def _adds_up(self, cells: list[str], place: int, kind: str | None) -> bool:
        """Whether each other cell is the sum or the mean of its column, and one is what the label says."""
        if not 2 <= self._count <= self._above_max:
            return False
        kinds: set[str] = set()
        for k, (title, cell) in enumerate(zip(self.titles, cells, strict=False)):
            is_index = any(self.titles) and not title
            if k == place or is_index or amounts.is_blank(cell) or cell.strip().casefold() == "all":
                continue
            found = _summarises(cell.strip(), self._column(k))
            if found is None:
                return False
            kinds.add(found)
        return bool(kinds & {"total", "mean"}) if kind == "margin" else kind in kinds


def padded(cells: list[str], width: int) -> list[str]:
    """Exactly this number of cells."""
    return cells[:width] + [""] * (width - len(cells))


def is_rule(cells: list[str]) -> bool:
    """Whether a row is a horizontal line."""
    return not "".join(cells).strip(RULING)


def units_of(cells: list[str]) -> dict[int, amounts.Unit]:
    """The units of a row by their positions, if it has nothing else."""
    units = {}
    for place, cell in enumerate(cells):
        bare = cell.strip("()[]").casefold()
        if unit := amounts.unit_of(cell):
            units[place] = unit
        elif not amounts.is_blank(bare) and bare not in NO_UNIT:
            return {}
    return units


def left_out_text(reason: str, count: int, lines: list[int]) -> str:
    """A sentence about lines that were left out; the reason continues "lines ..."."""
    noun = "line" if count == 1 else "lines"
    more = ", ..." if count > SHOWN else ""
    return f"left out {count} {noun} {reason}: {noun} {', '.join(map(str, lines[:SHOWN]))}{more}"


def _label(cell: str) -> re.Match[str] | None:
    """Neither "5 min" nor "normal(mean = 5)" is a label."""
    if len(cell) > LABEL_MAX or cell[:1].isdigit() or "=" in cell.replace("(n=", ""):
        return None
    found = LABEL.search(cell)
    if found is None:
        return MARGIN_LABEL.fullmatch(cell)
    return None if found["statistic"] and found[0] != cell else found


def _kind(label: str) -> str | None:
    found = _label(label)
    return found.lastgroup if found else None


def _is_heading(label: str) -> bool:
    """Whether a label stands alone and has a capital letter, as spreadsheets write it."""
    return LABEL.fullmatch(label) is not None and not label.islower()


def _numbers(cells: list[str]) -> tuple[list[float], list[float]]:
    """The filled cells in SI units, and the sizes of their units; none if one of them is not a number."""
    cells = [cell for cell in cells if not amounts.is_blank(cell)]
    try:
        found = amounts.of_cells(cells, range(len(cells)), "", ("", ""), amounts.decimal_sign([cells]) or ".")
    except ValueError:
        return [], []
    sizes = [found.units[k].size if k in found.units else 1.0 for k in range(len(cells))]
    return (found.numbers * sizes).tolist(), sizes


def _is_value(cell: str) -> bool:
    return amounts.has_numbers([cell]) or DATED.match(cell) is not None


def _summarises(cell: str, above: list[str]) -> str | None:
    """Whether a cell is the "total" or the "mean" of those above it, or the "same" as all of them."""
    numbers, sizes = _numbers([*above, cell])
    if len(numbers) < 2:
        return None
    *values, last = numbers
    if set(values) == {last}:
        return "same"
    if math.isclose(last, sum(values), rel_tol=0.01):  # spreadsheets add up before they round
        return "total"
    decimals = re.search(r"[.,](\d+)\D*$", cell)
    rounding = 10.0 ** -len(decimals[1]) if decimals else min(0.5, 0.01 * abs(last / sizes[-1]))
    return "mean" if math.isclose(last, sum(values) / len(values), abs_tol=rounding * sizes[-1]) else None

"""Recognise the format of a log, and read its lines as a table of named fields (see `frames`).

The formats are JSON lines, the W3C extended format (CloudFront, IIS), the access logs of Apache and NGINX,
tables, and lines parsed by a regular expression. A Log records which lines it skips.
"""

from __future__ import annotations

import io
import json
import os
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import chain, islice, repeat
from typing import TYPE_CHECKING, Any, TextIO

from distlab._base.checks import plural, short, suggestion
from distlab._base.doubts import doubt
from distlab._base.files import COLOURS, open_text
from distlab._readers import frames, header, tables
from distlab._readers.amounts import Unit
from distlab._readers.data_rows import REMARK, SHOWN, left_out_text
from distlab._readers.header import Header, Row
from distlab._readers.lines import lines_of, with_tabs

if TYPE_CHECKING:
    from pandas import DataFrame

HEAD_LINES = 1000  # lines in which format and fields are recognised
ROWS_COMPARED = 10_000  # rows kept to test whether a last row named "Total" is their sum
JSON_DEPTH_MAX = 4
FIELDS_MAX = 500  # fields taken from JSON records
UNIT = re.compile(r"[\s_(\[]+(ns|us|ms|s|bytes)[)\]]?$")  # a unit at the end of a field's name
MISSING = {"None", "nan", "<NA>", "NaT"}  # as Python, NumPy and pandas print an empty cell
CONTROLS = "".join(map(chr, (*range(0x09), *range(0x0E, 0x1B), *range(0x1C, 0x1F))))  # no text has these
CONTROL = re.compile(f"[{CONTROLS}]")
COMMENT = re.compile(r"#(?:[\s#]|$|[A-Z][\w-]*: )")  # does not match "#fff", which may be a key
ACCESS_START = re.compile(r'\[\d\d/\w{3}/\d{4}:[^\]]{8,30}\] "')
ACCESS = re.compile(  # the common and the combined format
    r'\[(\d\d/\w{3}/\d{4}:[^\]]{8,30})\] "(\S+) (\S+)(?: [^"]*)?" (\d{3}) (\d+|-)'
)
VIRTUAL_HOST = re.compile(r"[\w.-]+:\d+|[\w.-]+\.[A-Za-z][\w-]*")
CLOUDFRONT_ROW = re.compile(r"\d{4}-\d\d-\d\d\t[\d:]{8}\t[A-Z]{3}[\w-]*\t\d+\t\S+\t[A-Z]+\t[\w.-]+\t/")
CLOUDFRONT = (
    "date", "time", "x-edge-location", "sc-bytes", "c-ip", "cs-method", "cs(Host)", "cs-uri-stem",
    "sc-status", "cs(Referer)", "cs(User-Agent)", "cs-uri-query",
)  # fmt: skip
BINARY = (
    "this is a binary file, such as an oracleGeneral trace of libCacheSim or a packet capture: "
    "convert it to CSV or to lines of text first"
)

Column = str | int | None


class Log:
    """A log file being read. Call one of the `as_...` methods to get `names` and `sample`, then `read`."""

    def __init__(self, name: str, stream: TextIO | None = None) -> None:
        self.name, self.kind = name, "log"
        self._stream = stream = stream or io.StringIO()
        self.left: dict[str, tuple[int, list[int]]] = {}  # skipped lines: reason -> count, first lines
        self.harmless: set[str] = set()  # reasons for skipping that cannot lose a request
        self.comments = 0
        lines = (COLOURS.sub("", line) if "\x1b" in line else line for line in stream)
        try:
            self.head = list(islice(lines, HEAD_LINES))
        except UnicodeDecodeError:
            raise ValueError(f"{name}: {BINARY}") from None
        nonblank = [line for line in self.head if line.strip()]
        # Leading NUL bytes do not indicate a binary file: they appear in a log that was truncated while its
        # writer had it open.
        if 4 * sum(bool(CONTROL.search(line.lstrip("\0") or line)) for line in nonblank) > len(nonblank):
            raise ValueError(f"{name}: {BINARY}")
        self.head[:1] = [line.lstrip("\0") for line in self.head[:1]]
        self.lines: Iterator[str] = chain(self.head, lines)
        # If at most half of the lines begin with "#", any such line above the data is a comment.
        self.tight = 2 * sum(line[0] == "#" for line in nonblank) <= len(nonblank)
        self.top = next((k for k, line in enumerate(self.head) if line.strip() and line[0] != "#"), 0)
        self.data = [
            text for k, text in enumerate(self.head, 1) if text.strip() and not self.is_comment(k, text)
        ]
        self.names: list[str] = []
        self.units: dict[int, Unit] = {}  # from a row of units, by position
        self.named = True  # False: the names are the numbers of the columns
        self._frame: Callable[[Collection[int], Collection[int]], DataFrame]  # of texts, of numbers
        self.sample: list[list[str]] = []  # the first rows
        # Indexes of the columns needed; after the sample, other columns may be left blank.
        self.used: set[int] | None = None

    def is_comment(self, line: int, text: str) -> bool:
        """Whether a line is a comment."""
        return text[:1] == "#" and (bool(COMMENT.match(text)) or (self.tight and line <= self.top))

    def mostly(self, test: Callable[[str], object]) -> bool:
        """Whether most of the first lines pass a test."""
        return 2 * sum(bool(test(line)) for line in self.data) > len(self.data)

    def texts(self) -> Iterator[tuple[int, str]]:
        """Yield the number and stripped text of each line, skipping empty lines and counting comments."""
        for line, text in enumerate(self.lines, 1):
            if text[:1] == "#" and self.is_comment(line, text):
                self.comments += 1
            elif stripped := text.strip():
                yield line, stripped

    def leave(self, line: int, reason: str, harmless: bool = False) -> None:
        """Record a skipped line. `reason` completes the phrase "left out 3 lines ..."."""
        if harmless:
            self.harmless.add(reason)
        count, first = self.left.get(reason, (0, []))
        self.left[reason] = count + 1, first if count >= SHOWN else [*first, line]

    def left_out(self) -> list[str]:
        """Return one sentence for each reason for which lines were skipped."""
        return [left_out_text(reason, count, first) for reason, (count, first) in self.left.items()]

    def nothing(self, what: str) -> ValueError:
        """Build the error to raise when the log yielded no rows."""
        text = "; ".join([f"{self.name}: there are no {what}", *self.left_out()])
        return ValueError(text) if self.left else header.EmptyError(text)

    def report(self, fields_used: Mapping[str, str], summary: str) -> str:
        """Warn of skipped lines that may have been requests, and return a one-line summary of what was read.

        `fields_used` maps each role to its field, and `summary` describes the result.
        """
        for (reason, lines), text in zip(self.left.items(), self.left_out(), strict=True):
            # A single skipped first line is a caption.
            if reason not in self.harmless and lines != (1, [1]):
                doubt(f"{self.name}: {text}")
        parts = [self.kind, ", ".join(f"{role} = {name}" for role, name in fields_used.items()), summary]
        if self.comments:
            parts.append(plural(self.comments, "comment line"))
        if skipped := sum(count for count, _ in self.left.values()):
            parts.append(f"{plural(skipped, 'line')} left out")
        return f"{self.name}: " + "; ".join(filter(None, parts))

    def as_rows(self, kind: str, names: Iterable[str], rows: Iterator[Row]) -> None:
        """Set `kind`, `names` and `sample` from rows that have one cell for each name."""
        first = list(islice(rows, HEAD_LINES))
        self.kind, self.names = kind, list(names)
        self.sample = [cells for _, cells in first]
        self._frame = lambda texts, numbers: frames.of_rows(chain(first, rows), {*texts, *numbers})

    def as_known(self, access: bool) -> bool:
        """Parse the log if its format is recognised, and return whether it is.

        The formats are W3C, CloudFront, JSON lines and, if `access` is true, access logs.
        """
        fields = next((line[8:].split() for line in self.head if line.startswith("#Fields:")), None)
        start = "".join(line.strip() for line in self.data[:3])
        if fields and len(fields) > 1 and not fields[0].endswith(","):
            kind = "CloudFront log" if CLOUDFRONT[2] in fields else "W3C log"
            self.as_rows(kind, fields, self._w3c_rows(fields))
        elif self.mostly(CLOUDFRONT_ROW.match):
            self.as_rows("CloudFront log", CLOUDFRONT, self._w3c_rows(list(CLOUDFRONT), allow_extra=True))
        elif access and self.mostly(ACCESS_START.search) and not self.mostly(_parse_json_object):
            self.as_rows(
                "access log", ("vhost", "time", "method", "url", "status", "size"), self._access_log_rows()
            )
        elif self.mostly(_parse_json_object):
            path_counts = Counter(
                path for line in self.data for path in _field_paths(_parse_json_object(line) or {}, ())
            )
            paths = [path for path, _ in path_counts.most_common(FIELDS_MAX)]
            self.as_rows("JSON lines", map(".".join, paths), self._json_rows(paths))
        elif re.match(r'\[ *\{ *"', start) or (self.data and self.data[0].strip() == "{"):
            raise ValueError(
                f"{self.name}: this is JSON, but not one object a line: convert it, for example with "
                "jq -c '.[]'"
            )
        return bool(self.names)

    def as_columns(self, kind: str, columns: dict[str, Any]) -> None:
        """Use the columns of an in-memory table as the log's fields."""
        if len({len(cells) for cells in columns.values()}) > 1:
            raise ValueError(f"the columns of the {self.name} must have the same length")

        def rows() -> Iterator[tuple[str, ...]]:
            texts = [map(_cell_text, cells) for cells in columns.values()]
            yield from islice(zip(*texts, strict=True), HEAD_LINES)
            used = [cells if self._is_used(k) else repeat("") for k, cells in enumerate(texts)]
            yield from zip(*used, strict=False)

        self.as_rows(kind, columns, enumerate(map(list, rows()), 1))

    def as_matches(self, pattern: re.Pattern[str]) -> None:
        """Parse each line with a pattern whose named groups are the fields."""

        def rows() -> Iterator[Row]:
            for line, text in enumerate(self.lines, 1):
                if match := pattern.search(text):
                    yield line, list(match.groupdict("").values())
                elif self.is_comment(line, text):
                    self.comments += 1
                elif text.strip():
                    self.leave(line, "without a match of the pattern")

        self.as_rows("log", pattern.groupindex, rows())

    def titles(self, names: Sequence[str]) -> tuple[int, list[str]] | None:
        """Find a header that has one of `names`; return its index in `data` and its cells, or None.

        If the header is the last leading comment, it is uncommented in `head` and added to `data`.
        """
        words = (re.split(r"[,;\t|]", line) for line in (*self.head[: self.top], *self.data[: header.LINES]))
        normalised = set(map(_normalise_name, names))
        names = [
            *names,
            *(
                cell.strip('#" \n')
                for cells in words
                for cell in cells
                if _normalise_name(cell) in normalised
            ),
        ]
        above = [k for k, line in enumerate(self.head[: self.top]) if line.strip()]
        guessed = header.guess(self.data[: header.LINES], names)
        if guessed is None and above and self.is_comment(above[-1] + 1, self.head[above[-1]]):
            uncommented = self.head[above[-1]].lstrip("# ")
            guessed = header.guess([uncommented, *self.data[: header.LINES]], names)
            if (
                not guessed
                or guessed[0]
                or len(guessed[1]) < 2
                or len(guessed[1]) != _column_count(self.data[0])
            ):
                return None
            self.head[above[-1]] = uncommented
            self.data.insert(0, uncommented)
        return guessed

    def as_table(
        self, column: str | int, top: int, named: Callable[[list[str]], bool], ragged: bool = False
    ) -> None:
        """Parse `data[top:]` as a table that has `column`; `named` tests whether a row is a header.

        `ragged`: only the first cell of a row is needed, so the row may have any number of cells.
        """
        head, numbered = self.data[top : header.LINES], isinstance(column, int)
        first = next((line for line in head if header.is_table([line])), "")
        delimiter = header.commonest_separator(first) if numbered else None
        text = self._without_comments()
        if header.is_spaced(head) or (numbered and column != 0 and not first):
            text, delimiter = with_tabs(text), "\t"
        table = tables.TableReader(text, self.name, column, delimiter)
        titles, table.ragged = table.header.cells, ragged
        self.named = named(titles)
        table.header = table.header._replace(named=self.named)
        names = titles if self.named else [f"column {k}" for k in range(len(titles))]
        self._as_sifted("table" if self.named else "table without a header", names, table)

    def as_column(self, title: str, top: int) -> None:
        """Parse the log as a single column whose title is in `data[top]`."""
        lines = [k for k, text in enumerate(self.head, 1) if text.strip() and not self.is_comment(k, text)]
        text = self._without_comments().replace('"', "")
        table = tables.TableReader(text, self.name, 0, frames.NO_SEPARATOR)
        table.header = Header(frames.NO_SEPARATOR, lines[top], [title])
        self._as_sifted("table", [title], table)

    def as_keys(self, verbatim: bool, titled: bool = False) -> None:
        """Parse the log as one key a line. Unless `verbatim`, it can have comments, and must be text."""
        text = self._read_text()
        keys = frames.read_lines(text)
        is_key = (keys != "").to_numpy(copy=True)
        if not verbatim:
            self._refuse_binary_data(text)
            for line, _ in self._find_comments(text):
                self.leave(line, "with a comment")
                is_key[line - 1] = False
        frame = (keys if is_key.all() else keys[is_key]).iloc[int(titled) :].to_frame(0)
        self.kind, self.names = "one key a line", ["key"]
        self.sample = frame.head(HEAD_LINES).to_numpy().tolist()
        self._frame = lambda texts, numbers: frame

    def _as_sifted(self, kind: str, names: list[str], table: tables.TableReader) -> None:
        table.named_rows = ROWS_COMPARED
        table.sift()
        for reason, lines in table.sieve.left_out.items():
            for line in lines:
                self.leave(line, f"with {reason}", harmless=reason != REMARK)
        table.sieve.refuse_unsure()
        self.kind, self.names, self.units = kind, names, table.sieve.units
        self.sample, self._frame = table.first_rows(HEAD_LINES), table.frame

    def unit(self, place: int, si: str, role: str) -> Unit | None:
        """Return the unit that the table's row of units gives a field, or None.

        Raise ValueError if its SI unit is not `si`.
        """
        unit = self.units.get(place)
        if unit and unit.si != si:
            raise ValueError(
                f"{self.name}: {self.names[place]!r} is in {unit.text}, so it cannot be the {role}"
            )
        return unit

    def place(self, column: str | int) -> int:
        """The position of a field that is given by name or number."""
        index = header.position(column, self.names) if isinstance(column, str) else None
        if index is None and str(column).isdecimal() and int(column) < len(self.names):
            index = int(column)
        if index is None:
            hint = suggestion(column, self.names)
            raise ValueError(f"{self.name}: there is no column {column!r}{hint} ({self.listed()})")
        return index

    def listed(self) -> str:
        """List the format and its fields, for an error message."""
        ellipsis = ", ..." if len(self.names) > header.COLUMNS_SHOWN else ""
        return f"{self.kind} with {', '.join(self.names[: header.COLUMNS_SHOWN])}{ellipsis}"

    def places(self, names: Iterable[str]) -> list[int]:
        """The positions of the fields with these names, whatever their case, punctuation and unit."""
        normalised_names = [_normalise_name(name) for name in self.names]
        return [
            k
            for name in map(_normalise_name, names)
            for k, other in enumerate(normalised_names)
            if other == name
        ]

    def values(self, place: int) -> list[str]:
        """Return the first few non-blank cells of a field."""
        return list(islice((row[place] for row in self.sample if row[place] not in ("", "-")), header.LINES))

    def read(
        self, where: Mapping[Any, object] | None, texts: Iterable[int | None], numbers: Iterable[int | None]
    ) -> DataFrame:
        """Return these fields of the rows that match `where`. Those in `numbers` may have numbers."""
        conditions = [(self.place(column), tables.texts_of(value)) for column, value in (where or {}).items()]
        text_places = {k for k in texts if k is not None} | {index for index, _ in conditions}
        self.used = text_places | {k for k in numbers if k is not None}
        frame = self._frame(text_places, self.used - text_places)
        for index, wanted in conditions:
            frame = frame[frame[index].isin(wanted)]
        if conditions and frame.empty:
            examples = (
                f"{self.names[index]} is {', '.join(sorted(set(map(short, self.values(index))))[:8])}"
                for index, _ in conditions
            )
            raise ValueError(f"{self.name}: no row has {dict(where or {})}: {'; '.join(examples)}")
        return frame

    def _is_used(self, place: int) -> bool:
        return self.used is None or place in self.used

    def _read_text(self) -> str:
        rest = "".join(frames.read_blocks(self._stream, self.name))
        return "".join([*self.head, COLOURS.sub("", rest) if "\x1b" in rest else rest])

    def _refuse_binary_data(self, text: str) -> None:
        if any(character in text for character in CONTROLS):
            lines = enumerate(lines_of(text), 1)
            line, key = next((line, key) for line, key in lines if CONTROL.search(key))
            raise ValueError(f"{self.name}: line {line}: expected a key, got binary data: {short(key)}")

    def _find_comments(self, text: str) -> Iterator[tuple[int, re.Match[str]]]:
        """Yield the number and the match of each line that is a comment."""
        line, position = 1, 0
        for match in re.finditer(r"#(?<![^\n]#).*", text) if "#" in text else ():
            line += text.count("\n", position, match.start())
            position = match.start()
            if self.is_comment(line, match[0]):
                yield line, match

    def _without_comments(self) -> str:
        """Return the text with empty lines for its comments. A line within a quoted cell is no comment."""
        text = self._read_text()
        parts, start = [], 0
        for _, match in self._find_comments(text):
            if text.count('"', start, match.start()) % 2 == 0:
                self.comments += 1
                parts.append(text[start : match.start()])
                start = match.end()
        return "".join([*parts, text[start:]])

    def _w3c_rows(self, names: list[str], allow_extra: bool = False) -> Iterator[Row]:
        """Yield the rows of a W3C log, whose "#Fields:" line may change each time the server starts.

        `allow_extra` permits extra cells at the end of a row.
        """
        fields = names
        for line, text in enumerate(self.lines, 1):
            if text.startswith("#Fields:"):
                fields, allow_extra = text[8:].split(), False
            if text[:1] == "#" or not text.strip():
                continue
            cells = text.rstrip("\n").split("\t") if "\t" in text else text.split()
            if len(cells) != len(fields) and '"' in text:
                cells = [cell.strip('"') for cell in re.findall(r'"[^"]*"|\S+', text)]
            if len(cells) < len(fields) or (any(cells[len(fields) :]) and not allow_extra):
                self.leave(line, f"without the {len(fields)} fields of the format")
            elif fields == names:
                yield line, [cell.strip() for cell in cells[: len(names)]]
            else:
                by_name = dict(zip(fields, cells, strict=False))
                yield line, [by_name.get(name, "") for name in names]

    def _access_log_rows(self) -> Iterator[Row]:
        for line, text in self.texts():
            if match := ACCESS.search(text):
                before = text[: match.start()].split()  # virtual host, client, identity, user
                host = before[-4] if len(before) > 3 and VIRTUAL_HOST.fullmatch(before[-4]) else ""
                yield line, [host, *match.groups()]
            else:
                self.leave(line, "without a request")

    def _json_rows(self, paths: list[tuple[str, ...]]) -> Iterator[Row]:
        for line, text in self.texts():
            record = _parse_json_object(text)
            if record is not None:
                cells = [""] * len(paths)
                for k in range(len(paths)) if self.used is None else self.used:
                    cells[k] = _field_text(record, paths[k])
                yield line, cells
            elif text not in ("[", "]"):
                self.leave(line, "without a JSON object")


@contextmanager
def open_log(source: object, default: str, errors: str) -> Iterator[Log]:
    """Open a path, text, bytes or open file as a Log. `default` names a source that has no file name."""
    with open_text(source, errors) as (stream, path):
        yield Log(os.path.basename(path) or default, stream)


def _normalise_name(name: str) -> str:
    return re.sub(r"[\W_]+", "", UNIT.sub("", name.strip('" \n')[:100].casefold()))


def _cell_text(cell: object) -> str:
    text = str(cell)
    return "" if text in MISSING and not isinstance(cell, str) else text


def _column_count(line: str) -> int:
    return line.count(header.commonest_separator(line)) + 1 if header.is_table([line]) else len(line.split())


_DECODER = json.JSONDecoder(parse_float=str, parse_int=str, parse_constant=str, strict=False)


def _parse_json_object(line: str) -> dict[str, object] | None:
    """The JSON object of a line, with its numbers as they were written."""
    text = line.strip().removesuffix(",")
    try:
        return _DECODER.decode(text) if text[:1] == "{" else None
    except (ValueError, RecursionError):
        return None


def _field_paths(record: dict[str, object], parent_path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    for name, value in record.items():
        if not isinstance(value, dict):
            yield (*parent_path, name)
        elif (
            len(parent_path) < JSON_DEPTH_MAX and "header" not in name.lower()
        ):  # skip HTTP headers, because clients choose their names
            yield from _field_paths(value, (*parent_path, name))
        elif name == "headers" and "host" in value:
            yield (*parent_path, name, "host")


def _field_text(value: object, path: tuple[str, ...]) -> str:
    for name in path:
        value = value.get(name) if isinstance(value, dict) else None
    return value if isinstance(value, str) else "" if value is None else json.dumps(value)

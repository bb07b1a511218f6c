"""Preprocesses a table's lines before they are split into cells: comments and space-separated columns.

A comment is replaced by an empty line, so that errors still give the right line numbers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice

from distlab._readers.decimals import is_number
from distlab._readers.header import LINES

COMMENT = re.compile(r"\s*\"?#(?![,;\t|\"])")  # "#" before a separator is the name of a column
WORD = re.compile(r'"[^"]*"|\S+')
SPLITS = (r",", r";", r"\t", r"\|", r"\s+")


def lines_of(text: str) -> Iterator[str]:
    """Yield the lines of a text one by one, with their line ends."""
    return (match[0] for match in re.finditer(r".*\n|.+", text))


def first_lines(lines: Iterator[str]) -> list[str]:
    """Consume and return the leading comments, blanked out, and the next `LINES` lines of a table.

    The last leading comment is kept, without its "#", if it has a name for each cell of the first data row.
    NumPy and gnuplot write headers that way.
    """
    head, first_data = [], 0
    for line in lines:
        head.append(line)
        if line.strip() and not COMMENT.match(line):
            break
        first_data += 1
    head += islice(lines, LINES - 1)
    cleaned = list(head)
    comments = [k for k in range(first_data) if head[k].strip()]
    for k in comments:
        cleaned[k] = "\n"
    if comments and first_data < len(head):
        last_comment = re.sub(r"#+ *", "", head[comments[-1]], count=1)
        if _is_header_for(last_comment, head[first_data]):
            cleaned[comments[-1]] = last_comment
    return cleaned


def _is_header_for(line: str, row: str) -> bool:
    """Whether a line has a name for each cell of a row of data."""
    if is_number(row) and len(line.split()) == 1 and not is_number(line):
        return True
    for pattern in SPLITS:
        names, cells = (
            [cell.strip('" ') for cell in re.split(pattern, text.strip())] for text in (line, row)
        )
        if len(names) == len(cells) > 1 and not any(map(is_number, names)):
            return any(cell[:1].isdigit() for cell in cells)
    return False


def spaced_rows(head: list[str]) -> list[list[str]]:
    """Split a space-separated table into rows, dropping title lines; return [] for any other text."""
    rows = [WORD.findall(line) for line in head if line.strip() and not COMMENT.match(line)]
    if len(rows) < 2:
        return []
    width = len(rows[-1])
    top = next(k for k, row in enumerate(rows) if len(row) == width)
    below = rows[top + 1 :]
    if width < 2 or len(below) <= top or 2 * sum(len(row) == width for row in below) <= len(below):
        return []
    unquoted = (cell for row in rows[top:] for cell in row if not cell.startswith('"'))
    return [] if any(re.search(r";|(?<!\d),|,(?!\d)", cell) for cell in unquoted) else rows[top:]


def with_tabs(text: str) -> str:
    """The text with a tab between the words of each line."""
    return "\n".join(["\t".join(WORD.findall(line)) for line in text.split("\n")])


def without_titles(head: list[str], first: list[str]) -> list[str]:
    """Blank out the lines of `head` that come before the row whose words are `first`."""
    top = next(k for k, line in enumerate(head) if WORD.findall(line) == first)
    return ["\n"] * top + head[top:]

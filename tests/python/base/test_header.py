"""The header of a table: which row it is, with which separator, and which column is meant."""

import pytest

from distlab._readers import header
from distlab._readers.header import Header


def lines(text):
    return text.splitlines(keepends=True)


@pytest.mark.parametrize(
    ("text", "column", "expected"),
    [
        ("id,ms\n1,5\n", "ms", Header(",", 1, ["id", "ms"])),
        ("Load test\n\nid;ms\n1;5,25\n", "ms", Header(";", 3, ["id", "ms"])),
        ("ms\nid\tms\n1\t5\n", "ms", Header("\t", 2, ["id", "ms"])),  # a title that equals the name
        ("sep=|\na,b|ms\n1|5\n", "ms", Header("|", 2, ["a,b", "ms"])),
        ("id, Wait Time\n1,5\n", "wait_time", Header(",", 1, ["id", "Wait Time"])),
        ("Title\nid,ms\n1,5\n", 1, Header(",", 2, ["id", "ms"])),
        ("1;5,25\n2;6\n", 1, Header(";", 1, ["1", "5,25"], named=False)),
        ("5\n6\n", 0, Header(",", 1, ["5"], named=False)),
    ],
)
def test_the_header_for_one_column(text, column, expected):
    assert header.find(lines(text), column, "f") == expected


@pytest.mark.parametrize(
    ("text", "column", "error"),
    [
        ("\n,,\n", "ms", "f: column ms is empty"),
        ("a,b\n1,2\n", 2, "f: column must be from 0 to 1, not 2"),
        ("a,b\n1,ms\n", "ms", r"f: line 1: there is no column 'ms' \(columns: a, b\)"),
        ("id,latency\n1,2\n", "latancy", "did you mean 'latency'"),
    ],
)
def test_a_column_that_is_not_there(text, column, error):
    with pytest.raises(ValueError, match=error):
        header.find(lines(text), column, "f")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("name,rate\na,1\n", (",", 1)),
        ("Services\n\nname;rate\na;1,5\n", (";", 3)),
        ("sep=;\nname;rate\na;1\n", (";", 2)),
        ("calls\ncart|db\n", (",", 1)),  # one column, with a list in a cell
    ],
)
def test_the_header_of_a_whole_table(text, expected):
    assert header.find_all(lines(text)) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("time,URL\n1,/a\n", (0, ["time", "URL"])),
        ("Monday\nkey size\na 1\nb 2\n", (1, ["key", "size"])),
        ("a\nkey\nb\n", None),  # a list of keys, one of which is "key"
    ],
)
def test_a_file_that_may_be_a_table(text, expected):
    assert header.guess(lines(text), ("key", "url")) == expected


def test_the_column_that_is_meant():
    found = Header(",", 1, ["Wait Time", "ms", "MS"])
    assert [found.place(column, "f") for column in ("wait-time", "ms", "MS", 2)] == [0, 1, 2, 2]
    for column in ("Ms", 3, -1):  # "Ms" could be either
        with pytest.raises(ValueError, match="f: there is no column"):
            found.place(column, "f")
    with pytest.raises(ValueError, match="no column 'ms'"):
        found._replace(named=False).place("ms", "f")

"""The shared checks of arguments: the last value that each accepts, and the first that it refuses."""

import io
import re
from math import inf, nan

import numpy as np
import pytest

from distlab._base import checks, files, grid, policy_text, spreadsheets

AXES = {"rate": np.array([1.0, 2.5, nan]), "kind": np.array(["a", "b"]), "size": np.array([7])}


def find_point(point):
    return grid.find_point(tuple(AXES), AXES, (3, 2, 1), point)


def read_five_characters(source):
    return files.text_of(source, most=5)[0]


# For each function: its arguments, followed by the result, or by an error with a part of its message.
EXAMPLES = {
    checks.plural: [(0, "file", "0 files"), (1, "file", "1 file"), (2, "file", "2 files")],
    checks.short: [(123456, 6, "123456"), (1234567, 6, "123..."), ("a   b", "'a b'")],
    checks.integer: [
        ("n", 1, 1, 3, 1),
        ("n", np.int8(3), 1, 3, 3),
        ("n", 0, 1, 3, ValueError("n = 0 is outside 1 to 3")),
        ("n", 4, 1, 3, ValueError("outside")),
        ("n", True, 1, 3, TypeError("an integer")),
        ("n", 2.0, 1, 3, TypeError("an integer")),
    ],
    checks.real: [
        ("x", 0, 0, 1, 0),
        ("x", 1, 0, 1, 1),
        ("x", 0, 0, 1, False, ValueError("greater than 0")),
        ("x", 1, 0, 1, False, ValueError("less than 1")),
        ("x", 10**400, 0, inf, ValueError("outside")),
        ("x", nan, 0, 1, ValueError("outside")),
        ("x", True, 0, 1, TypeError("a number")),
        ("x", "1", 0, 1, TypeError("a number")),
    ],
    checks.one_of: [
        ("order", 1, ["fifo"], TypeError("one of fifo, not 1")),
        ("order", "fifi", ["fifo"], ValueError("did you mean 'fifo'?")),
    ],
    checks.pieces: [("a, f(b, g(c), d), ", ",", ["a", "f(b, g(c), d)", ""]), ("a),b", ",", ["a)", "b"])],
    checks.check_budget: [
        ({"steps": 1, "memory": "1KiB", "total": 9}, {"steps": 1, "memory": 1024, "total": 9}),
        (0, ValueError("budget steps")),
        ({"step": 1}, KeyError("did you mean 'steps'")),
        ({"steps": "1KiB"}, TypeError("budget steps")),
    ],
    checks.check_trace: [
        (False, (False, None)),
        ((0, "3s"), (True, (0, 3))),
        ([1, None], (True, (1, inf))),
        ((1, 1), ValueError("end after")),
        ((-1, 1), ValueError("0 s or later")),
        ((0, 0), ValueError("end after")),
        ((0, 1, 2), TypeError("(begin, end)")),
        ((0, True), TypeError("a time")),
        ((None, 1), TypeError("a time")),
    ],
    checks.text_table: [([], ""), ([(1, 22), (333, 456)], "ab", 7, "a    b\n1    22\n333 ...")],
    find_point: [
        (5, 5),
        (-6, 0),
        (6, ValueError("outside 0 to 5")),
        (-7, ValueError("outside")),
        (True, TypeError("index")),
        (1.0, TypeError("index")),
        ((1, -1, 0), 3),
        ((1, 1), ValueError("3 indices")),
        ({"rate": 2.5, "kind": "b"}, 3),
        ({"rate": None, "kind": "a", "size": 7.0}, 4),
        ({"rate": "off", "kind": "b"}, 5),
        ({"rate": "1", "kind": "b"}, 1),
        ({"rate": 1 + 5e-10, "kind": "a"}, 0),
        ({"rate": 1 + 2e-9, "kind": "a"}, ValueError("(1.0, 2.5, None)")),
        ({"rat": 1}, KeyError("'rate'")),
        ({"rate": 1}, ValueError("a coordinate for kind")),
        ({"rate": 1, "kind": 0}, ValueError("(a, b)")),
    ],
    grid.locate: [
        ("x", np.arange(12), 99, ValueError("10, 11)")),
        ("x", np.arange(13), 99, ValueError("11, ...)")),
        ("x", np.arange(2.0), "1", ValueError("not on")),
        ("x", np.arange(2), np.ones(1), ValueError("single")),
        ("x", np.array([True, False]), False, 1),
        ("x", np.array([3, 3]), 3, 0),
    ],
    read_five_characters: [
        (b"a\r\nbcd", "a\nbcd"),
        (b"abcdef", ValueError("more than 5")),
        (io.BytesIO(), ""),
        (" ", " "),
        ("a".encode("utf-16-be"), "a"),
        ("a".encode("utf-16-le"), "a"),
        ("é".encode("utf-32"), "é"),
        (b"\0\0", "\0\0"),
        (b"a", "a"),
        (b"\x1b[0ma", "a"),
        (b"a\n\xe9", ValueError("line 2: the byte 0xe9")),
        ("\n\udce9", "\n\udce9"),
        (b"PAR1", ValueError("Parquet")),
        (b"\x1f\x8b\x08", ValueError("damaged")),
        (3, TypeError("the source")),
        ("[1]", "[1]"),
    ],
    files.check_path: [
        ("", ValueError("name of")),
        ("a\0", ValueError("name of")),
        (b"a", TypeError("text")),
    ],
    files.check_ending: [
        ("a.npz", "arrays", {".csv": "frame"}, None),
        ("a.CSV", "arrays", {".csv": "frame"}, ValueError("use frame")),
    ],
    spreadsheets.escaped: [("=1", "'=1"), ("-1e3", "-1e3"), ("-", "-"), ("-a", "'-a"), (-1, -1)],
    spreadsheets.unescaped: [("'=1", "=1"), ("'a", "'a"), ("x=1", "x=1"), ("'-1", "'-1")],
    policy_text.format_value: [
        ((1.0,), "s", "(1s,)"),
        ((1, (2, 3)), "(1, (2, 3))"),
        ("None", "'None'"),
        ("word", "word"),
        ("a b→", r"'a\x20b\U00002192'"),
        (None, "s", "none"),
        (True, "s", "true"),
        (-inf, "s", "-inf"),
        (2.0**53, "9007199254740992"),
        (1e16, "1e16"),
    ],
    policy_text.parse_value: [
        ("[1s, 2]", ((1, 2), "s")),
        ("(1s, 2B)", ValueError("same unit")),
        (" ", ValueError("missing")),
        ("250ms", (0.25, "s")),
        ("50%", (0.5, None)),
        ("3 apples", ("3 apples", None)),
        ("TRUE", (True, None)),
        (r"'a\x20b'", ("a b", None)),
        ("9007199254740993", (2**53 + 1, None)),
    ],
    policy_text.show: [
        ("A@0123abcdd()", "A"),
        ("A(x='a, b',)", "A(x='a, b')"),
        ("A(x=1, x=2)", ValueError("twice")),
        ("A(x=)", ValueError("name=value")),
        ("A(1=2)", ValueError("name=value")),
        ("A(x=')", ValueError("quote")),
        (f"A(x={'(' * 8}{')' * 8})", f"A(x={'(' * 8}){',)' * 7})"),
        (f"A(x={'(' * 9}{')' * 9})", ValueError("8 deep")),
        ("A(x=)()", ValueError("pairs")),
    ],
    policy_text.in_text: [("r=A@1(x=')', y=(1,)), b=B@2(", ["A@1(x=')', y=(1,))", "B@2("])],
}


@pytest.mark.parametrize("function", EXAMPLES, ids=lambda function: function.__name__)
def test_examples(function):
    for *arguments, expected in EXAMPLES[function]:
        if isinstance(expected, Exception):
            with pytest.raises(type(expected), match=re.escape(expected.args[0])):
                function(*arguments)
        else:
            assert function(*arguments) == expected, arguments


def test_up_to_twelve_known_names_are_listed():
    for count, is_listed in [(0, False), (1, True), (12, True), (13, False)]:
        assert ("known:" in str(checks.unknown("name", "other", map(str, range(count))))) == is_listed


def test_an_error_names_its_argument_once():
    for error, kind, text in [
        (TypeError("bad"), TypeError, "rate: bad"),
        (ValueError("bad rate"), ValueError, "bad rate"),
        (OverflowError("large"), ValueError, "rate: large"),
        (OSError("bad"), OSError, "bad"),
    ]:
        with pytest.raises(kind, match=f"^{text}$"), checks.naming("rate"):
            raise error


def test_a_failed_write_leaves_only_the_old_file(tmp_path):
    files.write_text(tmp_path / "result", ["old"])
    with pytest.raises(TypeError):
        files.write_bytes(tmp_path / "result", [b"new", None])
    assert [path.read_text() for path in tmp_path.iterdir()] == ["old"]

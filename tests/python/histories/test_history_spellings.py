"""The readers of histories at the edges of their grammars, against Python's own decoders where they exist."""

import itertools
import json
import re

import pytest

import distlab as dl

JSON_EVENT = '{"process": 0, "type": "invoke", "f": "write", "value": VALUE}'
EDN_EVENT = "{:process 0 :type :invoke :f :write :value VALUE}"


def from_edn(value):
    return dl.History.from_edn(EDN_EVENT.replace("VALUE", value) + "\n")


def from_json(value):
    return dl.History.from_jsonl(JSON_EVENT.replace("VALUE", value) + "\n")


def or_refusal(read, source):
    try:
        return read(source)
    except ValueError:
        return "refused"


@pytest.fixture
def read(tmp_path):
    def read_content(content):
        file = tmp_path / "history"
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        return dl.read_history(file)

    return read_content


def test_utf8_is_valid_where_python_says_so(read):
    edges = """80 c1bf c280 c27f c2c0 dfbf e09fbf e0a080 e18080 e180 ed9fbf eda080 eea080 efbfbf
               f08fbfbf f0908080 f1808080 f3bfbfbf f48fbfbf f4908080 f5808080 f0908041"""
    for sequence in map(bytes.fromhex, edges.split()):
        content = JSON_EVENT.encode().replace(b"VALUE", b'"' + sequence + b'"')
        if or_refusal(bytes.decode, sequence) == "refused":
            with pytest.raises(ValueError, match=r"line 1.*UTF-8"):
                read(content)
        else:
            assert read(content)[0].argument == sequence.decode()


def test_json_values_are_those_of_python():
    values = r"""0 -0 -1 01 +1 - 1. .5 1.5 1e2 1E+2 1e-2 1e 1e+ 0.30000000000000004 0.3333333333333333
        9223372036854775807 -9223372036854775808 9223372036854775808 true false null truex nul
        [] [1,] [,1] [1,[2,null]] [1} {"a"} {"a":} {1:2} "\b\f\n\r\t\/\\\"" "\x" "\u00aF" "\u00Af" "\u009g"
        "\u009G" "\u009:" "\u007f\u0080\u07ff\u0800\uffff" "\ud7ff\ue000" "\ud800\udc00\udbff\udfff" """

    def round_trip(value):
        return json.loads(from_json(value).to_jsonl().splitlines()[0]).get("value")

    for value in values.split():
        assert or_refusal(round_trip, value) == or_refusal(json.loads, value), value
    for half in (r"\ud800", r"\udc00\udc00", r"\ud800\n", r"\ud800\udbff", r"\ud800\ue000", r"\ud800xudc00"):
        assert or_refusal(from_json, f'"{half}"') == "refused", half


def test_spellings_of_one_edn_value_are_equal():
    spellings = [
        ("31", "+31", "31N", "0x1f", "0X1F", "#_ 1 31", "; comment\n31"),
        ("-31", "-0x1f"),
        ("100.0", "1e2", "1E+2", "1000e-1", "100."),
        ("1.5M", "+1.5M"),
        ("99999999999999999999", "+99999999999999999999"),
        ("[1 2]", "(1 2)", *(f"[1{space}2]" for space in ",\n\t\r\f\v")),
        ("#{true false}", "#{false true}"),
        ("{:a true :ab nil}", "{:ab nil :a true}"),
        (r"\newline", r"\u000a"),
        (r"\space", r"\u0020"),
        *((f"\\{chr(code)}", f"\\u{code:04x}") for code in (0x41, 0x75, 0x80, 0x7FF, 0x800, 0xD7FF, 0xE000)),
    ]
    for usual, *others in spellings:
        for other in others:
            assert from_edn(other).to_edn() == from_edn(usual).to_edn(), other
    assert len({from_edn(usual).to_edn() for usual, *_ in spellings}) == len(spellings)


def test_edn_values_are_written_as_they_were_read():
    values = ("azAZ09", "é", "1/3", "##-Inf", "##NaN", "{:a true}", "{:a false}", r'"a \r\t\n"', '"##NaN"')
    for value in values:
        assert f":value {value}" in from_edn(value).to_edn()


def test_malformed_edn_is_named():
    cases = {
        **{
            number: f"{number} is no number"
            for number in ("0x", "0xg", "1x1", "01", "1/", "1/2x", "1.5N", "1Mx")
        },
        "1" * 70 + "x": " " + "1" * 60 + " is no number",
        "'a": "'a; expected a value of EDN",
        "::a": "without a name",
        "a@": "'@' (0x40)",
        "a`": "'`' (0x60)",
        "a\x7f": "'?' (0x7f)",
        "# 1": "'# '; expected a set",
        r"\ud800": "half a character",
        r"\udfff": "half a character",
        r"\u041": "is no character",
        r"\x0041": "is no character",
        "1" * 10000 + ".5": "digits; expected at most",
    }
    for value, words in cases.items():
        with pytest.raises(ValueError, match=re.escape(words)):
            from_edn(value)


def test_the_format_is_recognised_behind_marks_and_spaces(read):
    for event, frame in itertools.product((JSON_EVENT, EDN_EVENT), ("\ufeff{}", " \t\r\n{}", "[\r\n\t{} ]")):
        assert read(frame.format(event.replace("VALUE", "7")))[0].argument == 7


def test_a_value_in_a_log_ends_at_the_first_space_outside_it(read):
    for value in ("7", "(1 [2 3] 4)", "{:a 1}", '"a [ b"', '["] " 1]', r'"a\" b"'):
        history = read(f"INFO 90\t:invoke :write {value} more\r\nINFO 90 :fail :write {value}\r\n")
        expected = (90, "fail", from_edn(value)[0].argument)
        assert [(each.process, each.outcome, each.argument) for each in history] == [expected]


def test_other_lines_of_a_log_are_skipped_unless_they_are_events(read):
    first = "0 :invoke :write 1\n"
    event = EDN_EVENT.replace("VALUE", "1")
    damaged = {"x :invoke :read": "process", "-1 :invoke :read": "process", "1 :start :write": "type"}
    for line, field in (damaged | {"1 :invoke read": "f", "1 :invoke :": "f"}).items():
        with pytest.raises(ValueError, match=f"line 2: {field} is "):
            read(first + line)
    skipped = (
        "1 :start :read",
        "#tag",
        "{:process x :type :ok}",
        "{:process 1 :type :x}",
        "{:index 1 :type :ok}",
        "{:process 1 :f :ok}",
        f" {event}",
        f"# {event}",
    )
    assert len(read(first + "\n".join(skipped))) == 1
    for line in (event, f"#jepsen.history.Op{event}", "{:type :ok, :process 1}"):
        with pytest.raises(ValueError, match="line 2: this is an event in EDN"):
            read(first + line)


def test_pairs_are_keys_only_if_a_read_shows_it():
    cases = [
        *((function, "[3 nil]", "[3 1]", 3) for function in ("read", "r", "get", "dequeue", "pop")),
        ("read", "[3 nil]", "nil", 3),
        ("read", "[3 nil]", "[4 1]", None),
        ("read", "[3 nil]", "1", None),
        ("read", "[3 1]", "[3 1]", None),
        ("read", "[3 nil 1]", "[3 1 1]", None),
        ("write", "[3 nil]", "[3 nil]", None),
    ]
    for function, argument, result, key in cases:
        call = f"{{:process 0 :type :invoke :f :{function} :value {argument}}}\n"
        reply = f"{{:process 0 :type :ok :f :{function} :value {result}}}\n"
        assert dl.History.from_edn(call + reply)[0].key == key, call + reply

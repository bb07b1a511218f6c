"""A mistake in a file is an error with its line, and a conflict names the lines of its operations."""

import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest

import distlab as dl
from distlab._histories.user_spec import Asked

Event = dict[str, object]
# Each form gives the text before the events, of one event, between two events, and after them.
Form = tuple[str, Callable[[Event], str], str, str]


def edn(event: Event) -> str:
    names = {"type", "f"}
    pairs = (
        f":{k} {f':{v}' if k in names else json.dumps(v).replace('null', 'nil')}" for k, v in event.items()
    )
    return "{" + " ".join(pairs) + "}"


def log(event: Event) -> str:
    value = json.dumps(event["value"]).replace("null", "nil") if "value" in event else ""
    return f"INFO jepsen.util {event['process']}\t:{event['type']}\t:{event['f']}\t{value}"


FORMS: dict[str, Form] = {
    "jsonl": ("\n\n", json.dumps, "\n\n", ""),
    "windows": ("\ufeff# a test\r\n```json\r\n", json.dumps, "\r\n// next\r\n", "\r\n```\r\n"),
    "array": ("[\n", lambda event: json.dumps(event, indent=1), ",\n", "\n]"),
    "edn": ('; :invoke\n{:process :nemesis :type :info :f :start :value "a\nb"}\n', edn, "\r\n", ""),
    "records": ("[", lambda event: "#jepsen.history.Op" + edn(event).replace(" :", "\n :"), "\n", "]"),
    "log": ("\ufeffINFO 3 :nodes :up\n{:fail 0 :ok 3}\n", log, "\nWARN 5 ok so far\n", "\n"),
    "terminal": ("\x1b[1mstart\x1b[0m\r", lambda event: f"\x1b[32m{log(event)}\x1b[0m", "\r", "\r"),
}


def write(path: Path, form: str, events: list[Event]) -> list[int]:
    """Write a file, and return the line in which each event begins."""
    text, one, between, after = FORMS[form]
    lines = []
    for k, event in enumerate(events):
        text += between if k else ""
        lines.append(len(re.findall(r"\r\n|\r|\n", text)) + 1)
        text += one(event)
    path.write_bytes((text + after).encode())
    return lines


def operation(process: int, f: str, call: Event, reply: Event) -> list[Event]:
    return [
        {"process": process, "type": "invoke", "f": f} | call,
        {"process": process, "type": "ok", "f": f} | reply,
    ]


ONE, TWO, NIL = {"value": 1}, {"value": 2}, {"value": None}
STALE = [*operation(0, "write", ONE, ONE), *operation(0, "write", TWO, TWO), *operation(0, "read", NIL, ONE)]


class Register:
    def init(self) -> int:
        return 0

    def step(self, state: int, op: Asked) -> object:
        return op.argument if op.f == "write" else state if op.result == state else None


CHECKS = {
    "linearizable": dl.check_linearizable,
    "sequential": dl.check_sequential,
    "own": lambda history: dl.check_linearizable(history, Register),
    "session": dl.check_session,
    "isolation": lambda history: dl.check_isolation(history, "strict_serializable"),
}


@pytest.mark.tier(1)
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.tier(5)
def test_a_conflict_names_the_lines_of_its_operations(tmp_path: Path, form: str) -> None:
    lines = write(tmp_path / "h", form, STALE)
    history = dl.read_history(tmp_path / "h")
    for name, check in CHECKS.items():
        for verdict in (check(history), check(history.select(process=0))):
            for text in (verdict.explain(), verdict._repr_html_(), verdict.to_html()):
                assert f"lines {lines[2]} and {lines[3]}" in text, name
                assert f"lines {lines[4]} and {lines[5]}" in text, name
        assert not re.search(r"lines? \d", check(STALE).explain())


def test_lines_follow_their_events_when_these_are_sorted_or_have_no_calls() -> None:
    timed = [event | {"time": k} for k, event in enumerate(STALE)]
    history = dl.History.from_jsonl("\n".join(map(json.dumps, reversed(timed))), order="times")
    assert "read = 1 fits into no valid order: lines 1 and 2," in dl.check_linearizable(history).explain()
    ends = "\n{:type :ok :value [[:r 1 nil] [:w 2 1]]}\n\n{:type :ok :value [[:r 2 nil] [:w 1 1]]}"
    told = dl.check_isolation(dl.History.from_edn(ends)).explain()
    assert "line 2:  r(1)" in told and "line 4:  r(2)" in told


@pytest.mark.parametrize("form", FORMS)
def test_an_operation_without_its_value_is_refused(tmp_path: Path, form: str) -> None:
    for f, call, reply, wrong in [
        ("read", NIL, {}, 1),
        ("read", {}, {"data": 1}, 1),
        ("txn", {"value": []}, {"steps": []}, 1),
        ("write", {"val": 1}, {"val": 1}, 0),
        ("enqueue", {}, ONE, 0),
    ]:
        lines = write(tmp_path / "h", form, [*STALE, *operation(1, f, call, reply)])
        with pytest.raises(ValueError, match=f"h: line {lines[6 + wrong]}: the .* {f} has no value"):
            dl.read_history(tmp_path / "h")


@pytest.mark.parametrize(
    ("f", "call", "reply", "error"),
    [
        ("take", {}, {"result": 1}, "line 2: .* no value.*'result'"),
        ("increment", {"by": 5}, {}, "line 1: .* no value.*'by'"),
        ("cas", {"value": [1, 2]}, {"swapped": False}, "line 2: .* no value.*'swapped'"),
        ("write", ONE | {"Key": 1}, ONE, "line 1: .* no key.*'Key'"),
        ("txn", {"steps": [["w", 1, 1]]}, {"type": "info"}, "line 1: .* no value.*'steps'"),
        ("txn", {"level": "causal"}, {"value": []}, None),
        ("txn", {"value": [], "keys": [1]}, {"value": []}, None),
        ("reset", {"index": 0}, {"node": "a"}, None),
        ("increment", {}, {}, None),
        ("remove", {"key": 1}, {}, None),
        ("acquire", {"token": 1}, {"lease": 2}, None),
        ("write", ONE | {"idempotency_key": 1}, {"version": 2}, None),
        ("read", {"quorum": 2}, NIL | {"version": 2}, None),
        ("read", {}, {"type": "info", "error": "timeout"}, None),
        ("read", {}, {"type": "fail", "error": "refused"}, None),
    ],
)
def test_another_field_is_refused_only_in_place_of_one_of_ours(
    f: str, call: Event, reply: Event, error: str | None
) -> None:
    events = [*operation(1, f, call, reply), *operation(0, "write", ONE | {"node": "a"}, ONE)]
    text = "\n".join(map(json.dumps, events))
    if error is None:
        assert len(dl.History.from_jsonl(text)) == 2
        return
    with pytest.raises(ValueError, match=error):
        dl.History.from_jsonl(text)


@pytest.mark.parametrize(
    ("reply", "later", "error"),
    [
        ({}, ONE, None),
        ({"node": "a"}, ONE | {"node": "b"}, None),
        ({"data": 2}, ONE, "line 2: .* no value.*'data'"),
        ({}, {}, "line 2: .* no value"),
        ({}, NIL, "line 2: .* no value"),
    ],
)
def test_a_read_of_nil_needs_no_value_in_json_that_omits_nulls(
    reply: Event, later: Event, error: str | None
) -> None:
    events = [*operation(0, "read", {}, reply), *STALE[:2], *operation(0, "read", {}, later)]
    text = "\n".join(map(json.dumps, events))
    with pytest.raises(ValueError, match="line 2: .* no value"):
        dl.History.from_edn("\n".join(map(edn, events)))
    if error is None:
        assert [op.result for op in dl.History.from_jsonl(text)] == [None, 1, 1]
        return
    with pytest.raises(ValueError, match=error):
        dl.History.from_jsonl(text)


def test_a_result_beside_a_copied_nil_is_refused() -> None:
    def read(events: list[Event]) -> dl.History:
        return dl.History.from_jsonl("\n".join(map(json.dumps, events)))

    events = [*STALE[:2], *operation(1, "read", NIL, NIL | {"result": 1})]
    with pytest.raises(ValueError, match=r"line 4: every read has the value nil.*'result'"):
        read(events)
    everywhere = [event | {"result": 1} for event in events]
    for lost_write in (everywhere, [*events, *operation(1, "read", NIL, ONE)]):
        assert dl.check_linearizable(read(lost_write)).valid is False


@pytest.mark.tier(1)
def test_a_table_with_values_in_another_column_is_refused() -> None:
    pd = pytest.importorskip("pandas")
    events = [*operation(0, "read", NIL, NIL), *STALE[:2], *operation(0, "read", NIL, ONE)]
    frame = pd.DataFrame(events)
    operations = dl.History.from_events(events).frame()
    for sound in (frame.assign(node="a"), frame.to_dict("records"), operations.assign(node="a")):
        assert dl.check_linearizable(sound).valid is True
    for error, wrong in {
        "row 6: the read .* 'data' to 'value'": pd.DataFrame([*events[:5], events[5] | NIL | {"data": 1}]),
        "row 1: the write .* 'val' to 'value'": pd.DataFrame(operation(0, "write", {"val": 1}, ONE)),
        "row 1: the read .* 'result'": operations.rename(columns={"result": "output"}),
        "row 2: the write .* 'argument'": operations.rename(columns={"argument": "input"}),
    }.items():
        with pytest.raises(ValueError, match=error):
            dl.check_linearizable(wrong)


def test_a_damaged_event_of_a_log_names_its_field(tmp_path: Path) -> None:
    errors = {
        "0 :ok": "f is missing",
        "x :ok :read 1": "process is x",
        ":ok :read 1": "process is missing",
        "0 :OK :read 1": "type is :OK",
        "0 :done :read 1": "type is :done",
        "0 ok read 1": "type is ok",
        "1 invoke scan": "type is invoke",
        "0 :ok :read 1 1 :invoke :read nil": "a second event",
    }
    for line, error in errors.items():
        (tmp_path / "h").write_text(f"[main] 0 :invoke :read nil\n{line}\n")
        with pytest.raises(ValueError, match=f"line 2: {error}"):
            dl.read_history(tmp_path / "h")

"""Timestamps of a coarse clock: the operations of one process are in order, those of two are concurrent."""

import random

import numpy as np
import pytest

import distlab as dl

OWN_ORDER = [
    {"process": 3, "f": "write", "call": 1000, "ret": 2000, "argument": 5},
    {"process": 3, "f": "read", "call": 2000, "ret": 3000, "result": 5},
]


def unplaced(history: dl.History) -> dl.History:
    rows = history.array.copy()
    rows["called"] = rows["returned"] = 0
    return dl.History.from_array(rows, texts=history.texts, elements=history.elements)


READERS = {
    "operations": dl.History.from_operations,
    "reversed": lambda ops: dl.History.from_operations(ops[::-1]),
    "frame": lambda ops: dl.History.from_frame(dl.History.from_operations(ops).frame()),
    "array": lambda ops: unplaced(dl.History.from_operations(ops)),
    "selected": lambda ops: dl.History.from_operations(ops).select(outcome="ok"),
    "text": lambda ops: dl.History.from_jsonl(dl.History.from_operations(ops).to_jsonl(), order="times"),
}


@pytest.mark.parametrize("reader", READERS)
def test_a_read_sees_the_own_write_and_need_not_see_that_of_another(reader):
    read = READERS[reader]
    history = read(OWN_ORDER)
    assert history.array["returned"][0] < history.array["called"][1] and history.check_linearizable().valid
    missed = [OWN_ORDER[0], OWN_ORDER[1] | {"result": None}]
    assert read(missed).check_linearizable().valid is False
    assert not read(missed).check_session("read_your_writes").valid
    other = [op | {"process": 4, "f": "read", "argument": None, "result": None} for op in OWN_ORDER]
    for both in (OWN_ORDER + other, other + OWN_ORDER):
        assert read(both).check_linearizable().valid and read(both).check_session().valid
    assert read(missed + other).check_linearizable().valid is False
    assert not read(missed + other).check_session("read_your_writes").valid


def test_lines_that_are_sorted_by_time_may_list_a_call_before_the_last_reply():
    history = dl.History.from_operations(OWN_ORDER)
    call, reply, next_call, next_reply = history.to_jsonl().splitlines()
    assert dl.History.from_jsonl(f"{call}\n{next_call}\n{reply}\n{next_reply}", order="times") == history


def test_operations_of_one_process_that_really_overlap_are_refused():
    with pytest.raises(ValueError, match="process 3 invokes read while its write"):
        dl.History.from_operations([OWN_ORDER[0], OWN_ORDER[1] | {"call": 1999}])


def test_own_writes_with_tied_times_are_versions_in_order():
    writes = [OWN_ORDER[0], OWN_ORDER[0] | {"call": 2000, "ret": 2000, "argument": 6}]
    other = [op | {"process": 4, "key": "other"} for op in OWN_ORDER]
    reads = [
        {"process": 5, "f": "read", "call": call, "ret": call + 1, "result": value}
        for call, value in ((4000, 6), (5000, 5))
    ]
    history = dl.History.from_operations(writes + other + reads)
    assert not history.check_session("monotonic_reads").valid


@pytest.mark.parametrize("seen, valid", [([1], True), ([], False)])
def test_transactions_of_one_process_keep_their_order(seen, valid):
    history = dl.History.from_transactions([
        {"process": 0, "call": 0, "ret": 1, "value": [("append", "x", 1)]},
        {"process": 0, "call": 1, "ret": 2, "value": [("r", "x", seen)]},
        {"process": 1, "call": 0, "ret": 1, "value": [("append", "y", 1)]},
        {"process": 1, "call": 1, "ret": 2, "value": [("r", "x", [])]},
        {"process": 2, "call": 5, "ret": 6, "value": [("r", "x", [1])]},
    ])  # fmt: skip
    assert history.check_isolation("strict_serializable").valid is valid


def step(spec: str, state: tuple, op: dict) -> tuple | None:
    """The object as a tuple of values; None: the operation cannot have this result."""
    if op["f"] == "write":
        return (op["argument"],)
    if op["f"] in ("append", "enqueue"):
        return (*state, op["argument"])
    answer = list(state) if spec == "list_append" else state[0] if state else None
    if op["outcome"] == "ok" and op["result"] != answer:
        return None
    return state[1:] if op["f"] == "dequeue" else state


def has_order(spec: str, state: tuple, left: list[dict]) -> bool:
    must = [op for op in left if op["outcome"] == "ok"]
    for op in left:
        own = (o for o in must if o["process"] == op["process"])
        if any(o["ret"] < op["call"] for o in must) or any(o["index"] < op["index"] for o in own):
            continue
        after = step(spec, state, op)
        if after is not None and has_order(spec, after, [o for o in left if o is not op]):
            return True
    return not must


@pytest.mark.parametrize(
    ("spec", "change", "look"),
    [("register", "write", "read"), ("list_append", "append", "read"), ("queue", "enqueue", "dequeue")],
)
def test_verdicts_on_a_coarse_clock_are_those_of_brute_force(spec, change, look):
    rng, verdicts = random.Random(1), []
    for _ in range(400):
        ops, now, state, values = [], [0, 0, 0], (), rng.choice([2, 100])
        for index in range(7):
            process = rng.randrange(3)
            call = now[process] + (rng.random() < 0.1)
            now[process] = call + (rng.random() < 0.3)
            op = {"index": index, "process": process, "call": call, "ret": now[process], "outcome": "ok"}
            if rng.random() < 0.55:
                op |= {"f": change, "argument": 1 + index % values}
                op["outcome"] = rng.choice(["ok"] * 6 + ["info"])
            else:
                seen = state if rng.random() < 0.7 else tuple(rng.sample(state, rng.randint(0, len(state))))
                op |= {"f": look, "result": list(seen) if spec == "list_append" else (*seen, None)[0]}
            state = step(spec, state, op | {"outcome": "info"})
            ops.append(op)
        verdicts.append(has_order(spec, (), ops))
        assert dl.History.from_operations(ops).check_linearizable(spec).valid is verdicts[-1], ops
    assert 0.2 < np.mean(verdicts) < 0.9


def test_a_verdict_says_when_it_depends_on_equal_times():
    """The reply to a write stands before the call of a read that misses it, and both have the time 2."""
    events = [
        {"process": 0, "type": "invoke", "f": "write", "value": 1, "time": 1},
        {"process": 0, "type": "ok", "f": "write", "value": 1, "time": 2},
        {"process": 1, "type": "invoke", "f": "read", "value": None, "time": 2},
        {"process": 1, "type": "ok", "f": "read", "value": None, "time": 3},
    ]
    history = dl.History.from_events(events)
    by_lines = dl.check_linearizable(history)
    assert by_lines.valid is False and "order of events with the same time" in by_lines.explain()
    assert dl.check_linearizable(dl.History.from_operations(history)).valid is True
    by_times = dl.check_linearizable(dl.History.from_jsonl(history.to_jsonl(), order="times"))
    assert by_times.valid is True and "with the same time are concurrent" in by_times.explain()
    one_process = dl.check_linearizable([event | {"process": 0} for event in events])
    assert one_process.valid is False and "same time" not in one_process.explain()

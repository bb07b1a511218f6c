"""Files of transactions as testers bring them: without invokes, cut off by a crash, with any name for f."""

import io
import json
import random

import pytest

import distlab as dl

CIRCLE = """[{:type :ok, :value [[:append :a 5] [:r :b [6]]]}
             {:type :ok, :value [[:append :b 6] [:r :a [5]]]}]"""


def events_of(history):
    return [json.loads(line) for line in history.to_jsonl().splitlines()]


def file_of(events, **options):
    return dl.History.from_jsonl("\n".join(map(json.dumps, events)), **options)


def test_ends_without_invokes_or_processes_overlap():
    history = dl.History.from_edn(CIRCLE)
    assert history.processes == [0, 1]
    assert history.check_isolation().witness.name == "G1c"
    assert dl.History.from_edn(history.to_edn()) == history


def test_an_end_without_a_process_gets_a_free_one():
    ends = [{"type": "ok", "value": [["w", "x", k]]} for k in range(5)]
    for k, process in ((1, 0), (2, 2), (4, 0)):
        ends[k]["process"] = process
    assert [op.process for op in file_of(ends)] == [1, 0, 2, 3, 0]


@pytest.mark.parametrize("read", [file_of, dl.History.from_transactions])
@pytest.mark.parametrize(("reader", "strict"), [(0, False), (1, True)])
def test_without_invokes_only_a_process_tells_when_a_transaction_began(read, reader, strict):
    steps = [(0, ["w", "x", 1]), (0, ["w", "y", 1]), (reader, ["r", "x", None])]
    history = read([{"type": "ok", "process": process, "value": [step]} for process, step in steps])
    assert history.check_isolation("strict_serializable").valid is strict


def test_a_file_that_lacks_only_its_first_invoke_is_refused():
    events = [{"type": kind, "process": 0, "value": [["w", "x", 1]]} for kind in ("ok", "invoke", "ok")]
    for order in ("auto", "times"):
        with pytest.raises(ValueError, match="line 1: process 0 has ok of txn but nothing open"):
            file_of([event | {"time": k} for k, event in enumerate(events)], order=order)


@pytest.mark.parametrize("kind", ["txn_list_append", "txn_rw_register"])
@pytest.mark.parametrize("level", ["read_committed", "strong_snapshot_isolation", "strict_serializable"])
def test_what_a_file_leaves_out_causes_no_false_alarm(kind, level):
    for seed in range(8):
        events = events_of(dl.generate_history(kind, ops=80, keys=3, clients=6, level=level, seed=seed))
        ends = [event for event in events if event["type"] != "invoke"]
        assert file_of(ends).check_isolation(level)
        assert file_of(ends, order="times").check_isolation(level)
        lost = random.Random(seed).sample([k for k, e in enumerate(events) if e["type"] == "invoke"], 10)
        for k in lost:
            end = next(e for e in events[k + 1 :] if e["process"] == events[k]["process"])
            end["process"] = None
            events[k] |= {"process": 1000 + k, "value": []}
        assert file_of([e for e in events if e["process"] is not None]).check_isolation(level)


@pytest.mark.parametrize(("begun_before", "valid"), [(True, True), (False, False)])
def test_a_killed_recorder_may_have_written_what_is_read_later(begun_before, valid):
    file = io.StringIO()
    recorder = dl.Recorder(file)
    killed = recorder.transaction(0)
    if begun_before:
        killed.__enter__().append("x", 1)
    with recorder.transaction(1) as txn:
        txn.read("x", [1])
    if not begun_before:
        killed.__enter__().append("x", 1)
    history = dl.History.from_jsonl(file.getvalue())
    verdict = history.check_isolation()
    assert verdict.valid is valid and ("unwritten-value" in verdict) is not valid
    assert "1 transaction began without steps and never ended" in verdict.explain()
    with pytest.raises(ValueError, match="needs the steps of all transactions"):
        history.check_isolation(exhaustive=True)


def test_steps_are_a_transaction_whatever_the_function_is_called():
    fork = [("write", "[:w 1 1]"), ("write", "[:w 2 1]")]
    fork += [("read", "[:r 1 1] [:r 2 nil]"), ("read", "[:r 1 nil] [:r 2 1]")]
    text = "".join(
        f"{{:type :{kind} :process {k} :f :{f} :value [{steps}]}}\n"
        for kind in ("invoke", "ok")
        for k, (f, steps) in enumerate(fork)
    )
    verdict = dl.History.from_edn(text).check_isolation("snapshot_isolation")
    assert list(verdict.anomalies) == ["G-nonadjacent"]
    assert "r(1)=1  r(2)=nil" in verdict.explain()


def test_a_stored_test_may_have_a_json_array(tmp_path):
    events = events_of(dl.History.from_edn(CIRCLE))
    (tmp_path / "latest").mkdir()
    (tmp_path / "latest" / "history.json").write_text(json.dumps(events))
    assert "G1c" in dl.check_isolation(tmp_path)


@pytest.mark.parametrize(("store", "count"), [("strict_serializable", 1000), ("snapshot_isolation", 2000)])
def test_short_transactions_on_registers_are_decided(store, count):
    history = dl.generate_history("txn_rw_register", ops=count, keys=50, clients=20, level=store)
    assert history.check_isolation("snapshot_isolation", steps=1_000_000).valid is True

"""The outcome that a recorder writes for each way in which a block can end."""

import contextlib
import io
import json
import os

import pytest

import distlab as dl

# The exception that ends the block, whether the block has already recorded a failure, and the outcome.
ENDINGS = [
    (None, False, "ok"),
    (KeyError, False, "fail"),
    (OSError, False, "info"),
    (None, True, "fail"),
    (OSError, True, "fail"),
]


def test_operations_and_transactions_get_exactly_one_outcome():
    for error, has_failed, outcome in ENDINGS:
        file = io.StringIO()
        with (
            pytest.raises(error) if error else contextlib.nullcontext(),
            dl.Recorder(file, failed=[KeyError]) as recorder,
            recorder.operation(0, "contains", value=7) as operation,
            recorder.transaction(1) as transaction,
        ):
            transaction.write("x", 1)
            if has_failed:
                transaction.abort()
                operation.fail()
            if error:
                raise error

        events = map(json.loads, file.getvalue().splitlines())
        answers = [(event["type"], event["value"]) for event in events if event["type"] != "invoke"]
        assert answers == [(outcome, [["w", "x", 1]]), (outcome, 7)]
        with pytest.raises(ValueError, match="already has an answer"):
            operation.ok()
        with pytest.raises(ValueError, match="has already ended"):
            transaction.read("x", 1)


def test_wrong_arguments_of_a_recorder_are_refused():
    for failed in (int, (KeyError, "timeout")):
        with pytest.raises(TypeError, match="failed must contain exception classes"):
            dl.Recorder(io.StringIO(), failed=failed)
    for name in ("", 1):
        with pytest.raises(TypeError, match="f must be the name of an operation"):
            dl.Recorder(io.StringIO()).invoke(0, name)


@pytest.mark.parametrize(("sync", "expected"), [(False, 0), (True, 2)])
def test_sync_forces_each_event_to_disk(tmp_path, monkeypatch, sync, expected):
    synced = []
    monkeypatch.setattr(os, "fsync", synced.append)
    with dl.Recorder(tmp_path / "history.jsonl", sync=sync) as recorder:
        recorder.invoke(0, "write", value=1).ok(1)
        recorder.close()
    assert len(synced) == expected

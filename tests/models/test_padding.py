"""The bytes of a row that belong to no value: they are zero in results, and without effect in parameters."""

import sys
import warnings
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab import _core

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

from conditions import hints_of

PATTERNS = (1, 2, 3, -1)  # as int32: the usual values of a choice, and all bits set


def unused_bytes(rows: np.ndarray) -> np.ndarray:
    """The padding of the rows, and what follows the end of each text."""
    raw = rows.view(np.uint8).reshape(rows.size, rows.dtype.itemsize)
    unused = np.ones(raw.shape, bool)
    for kind, offset, *_ in rows.dtype.fields.values():
        cell = np.s_[:, offset : offset + kind.itemsize]
        unused[cell] = np.logical_or.accumulate(raw[cell] == 0, axis=1) if kind.kind == "S" else False
    return raw[unused]


@pytest.mark.parametrize("model", [m for m in dl.models() if m.built_in], ids=lambda m: m.name)
def test_tables_and_metrics_have_no_old_memory(model):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        run = dl.run(model, keep=True, seed=1)
    for name, rows in {**run.tables, "metrics": run.data.metrics.reshape(1)}.items():
        assert not unused_bytes(rows).any(), name


def test_a_trace_clears_the_padding_of_its_rows():
    trace = dl.run("links.rpc_ambiguity", trace=True, seed=1).trace
    rows = np.frombuffer(bytearray(b"\xff" * trace.array.nbytes), trace.array.dtype)
    for name in rows.dtype.names:
        rows[name] = trace.array[name]
    assert unused_bytes(rows).all()
    assert type(trace)(rows, trace.schema, model=trace.model).array.tobytes() == trace.array.tobytes()


def with_padding(rows: np.ndarray, pattern: int) -> np.ndarray:
    """A copy of the rows in which all bytes outside the fields repeat this int32."""
    if rows.dtype.names is None:
        return rows
    filled = np.full(rows.nbytes // 4 + 1, pattern, np.int32).view(np.uint8)[: rows.nbytes].view(rows.dtype)
    for name in rows.dtype.names:
        filled[name] = rows[name].reshape(-1)
    return filled


def ask_core(name: str, row: np.ndarray, pool: list[np.ndarray]) -> dict[str, object]:
    """Everything that the core says about one row of parameters, in a form that can be compared."""
    _core.check(name, row, pool)
    derived = _core.derive(name, row, pool)
    run = _core.sweep(name, row, _core.row_keys(1, 1, 1, True), pool=pool, threads=1)
    return {
        "derived": [derived[field].tobytes() for field in row.dtype.names if not row.dtype[field].names],
        "warnings": _core.warnings(name, row, pool),
        "inapplicable": _core.inapplicable(name, row, pool, row.dtype.names),
        "guaranteed": _core.guaranteed(name, row, pool),
        "theory": _core.theory(name, row, pool).tobytes(),
        "assumptions": _core.theory_reasons(name, row, pool),
        "steps": _core.steps(name, row, pool).tobytes(),
        "metrics": run["metrics"].tobytes(),
    }


def list_settings(model: dl.Model) -> list[dict[str, object]]:
    """Short runs: a plain one, one with faults, and one whose length is given in seconds."""
    hints = hints_of(model.name)
    quick = hints.get("quick", {})
    settings = [quick]
    if "faults" in model.fields:
        plans = hints.get("values", {}).get("faults", ["kind=crash, target=each, at=1ms, duration=0.5s"])
        settings.append(quick | hints.get("simulated", {}) | {"faults": plans[0]})
    in_seconds = {"duration": 2, "warmup": 0.5}
    if words := {word: value for word, value in in_seconds.items() if word in model._stored_words}:
        settings.append(model._without_replaced(quick, words) | words)
    return settings


@pytest.mark.parametrize("model", [m for m in dl.models() if m.built_in], ids=lambda m: m.name)
@pytest.mark.exact_rows  # the quick settings also shorten mechanisms that are off by default
def test_the_padding_of_parameters_has_no_effect(model):
    """A member of a shared struct that is no parameter of the model is padding for NumPy."""
    for setting in list_settings(model):
        with warnings.catch_warnings(action="ignore"):
            data = dl.run(model, **setting, seed=1).data
        answers = {}
        for pattern in (0, *PATTERNS):
            row, *pool = (with_padding(np.asarray(rows), pattern) for rows in (data.row, *data.pool))
            given = row.tobytes()
            answers[pattern] = ask_core(model.name, row, pool)
            assert row.tobytes() == given
            assert answers[pattern] == answers[0], (setting, pattern)

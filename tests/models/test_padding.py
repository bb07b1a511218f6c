"""Rows are compared and hashed as bytes, so the bytes that belong to no value are zero, in every model."""

import warnings

import numpy as np
import pytest

import distlab as dl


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

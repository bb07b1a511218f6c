"""A table's cells are read as Python reads them, whichever version of pandas splits the text."""

import csv

import numpy as np
import pytest

from distlab._readers import frames


def read_column(cells, *, as_numbers, decimal="."):
    rows = frames.Rows("".join(f"{cell};x\n" for cell in cells), ";", csv.excel)
    texts, numbers = ([], [0]) if as_numbers else ([0], [])
    return rows.frame(np.ones(len(cells), bool), 2, texts, numbers, decimal)[0].tolist()


@pytest.mark.parametrize("decimal", ".,")
def test_a_number_keeps_all_its_digits(decimal):
    cells = ["0.00012345678901234567", "0.00000000000000000123", "000000000000000000012.5"]
    written = [cell.replace(".", decimal) for cell in cells]
    assert read_column(written, as_numbers=True, decimal=decimal) == list(map(float, cells))


@pytest.mark.parametrize("as_numbers", [False, True])
def test_a_chunk_of_booleans_after_one_of_integers_stays_text(monkeypatch, as_numbers):
    monkeypatch.setattr(frames, "CHUNK_CELLS", 1)
    assert read_column(["1", "True"], as_numbers=as_numbers) == ["1", "True"]

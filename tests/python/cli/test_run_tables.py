"""`distlab run --table` prints what `Run.table` has, for every table of every model."""

import csv
import io
import json

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs import model as models
from distlab._outputs.run import Run
from distlab.cli import main

ROWS = 20


@pytest.mark.filterwarnings("ignore:.* is empty with these settings")
@pytest.mark.parametrize("name", _core.models())
@pytest.mark.tier("ci")
def test_every_column_is_printed_in_every_format(name, capsys, monkeypatch):
    model = models.find(name)
    names = list(dict.fromkeys([*model.outputs.names, *model._roles]))
    run, whole = dl.run(name, keep=list(model.outputs.names)), Run.table
    monkeypatch.setattr(type(model), "__call__", lambda *_, **__: run)  # one run serves all tables
    monkeypatch.setattr(Run, "table", lambda self, table: whole(self, table)[:ROWS])
    for table in names:
        expected, printed = run.table(table), {}
        for form in ("table", "csv", "json"):
            assert main(["run", name, "--table", table, "--format", form]) == 0
            printed[form] = capsys.readouterr().out
        head, *rows = csv.reader(io.StringIO(printed["csv"]))
        assert head == printed["table"].partition("\n")[0].split() == list(expected.dtype.names)
        assert [list(row) for row in json.loads(printed["json"])["rows"]] == [head] * len(expected)
        for place, column in enumerate(head):
            if expected.dtype[column].kind == "f":
                np.testing.assert_array_equal([float(row[place] or "nan") for row in rows], expected[column])


def test_a_ratio_and_a_histogram_can_be_chosen(capsys):
    table = dl.run("services.graph", jobs=300).table("services")
    columns = ["utilisation", next(name for name in table.dtype.names if name.endswith("_p99"))]
    words = ["--table", "services", "--columns", ",".join(columns), "--format", "json"]
    assert main(["run", "services.graph", "jobs=300", *words]) == 0
    assert json.loads(capsys.readouterr().out)["rows"][0] == {name: table[name][0] for name in columns}

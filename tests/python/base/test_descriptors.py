"""Descriptors have attributes, and are still the dicts that the core returns."""

import copy
import json
import math
import pickle

import pytest

import distlab as dl
from distlab import _core
from distlab._base.descriptors import Column, Field, Fields, describe


def test_a_field_is_the_dict_of_the_core():
    field = dl.queueing.station.fields["arrival_rate"]
    plain = next(f for f in _core.describe("queueing.station")["params"] if f["name"] == "arrival_rate")
    assert isinstance(field, dict) and field == plain and plain == field
    assert repr(field) == repr(plain) and json.dumps(field) == json.dumps(plain)
    assert field["unit"] == field.get("unit") == field.unit == "1/s"
    assert "unit" in field and "nothing" not in field and field.get("nothing", 3) == 3
    with pytest.raises(KeyError):
        field["nothing"]


@pytest.mark.parametrize("protocol", range(pickle.HIGHEST_PROTOCOL + 1))
def test_copies_keep_the_attributes(protocol):
    field = dl.queueing.station.fields["servers"]
    for made in (pickle.loads(pickle.dumps(field, protocol)), copy.deepcopy(field), field | {}):
        assert made == field and made is not field and made.type == "int"
    assert (field | {"name": "n"}).name == "n" and field.name == "servers"


def test_every_attribute_is_its_entry():
    for name in _core.models():
        model = describe(name)
        tables = [*model.outputs, *(field.table for field in model.params if field.type == "table")]
        inner = [column for table in tables for column in (*table.columns, *table.expanded)]
        for one in (model, *model.params, *model.metrics, *model.columns, *model.bugs, *tables, *inner):
            for key in type(one).__annotations__:
                value = getattr(one, key)
                assert one.get(key) is None or value is one[key], (name, one.name, key)


def test_absent_entries():
    field = Field(name="x", choices=None)
    assert (field.unit, field.choices, field.optional) == (None, (), False) and math.isnan(field.min)
    assert field == {"name": "x", "choices": None}
    assert not hasattr(field, "table")
    assert dl.queueing.station.column("latency_p99")["choices"] is None


def test_the_keys_of_a_table_do_not_hide_the_method():
    table = dl.services.graph.outputs["services"]
    assert table.key_columns == table["keys"] == ["service"] and "dtype" in table.keys()  # noqa: SIM118


def test_results_give_descriptors():
    swept = dl.sweep("queueing.station", servers=[1, 2], jobs=50, reps=2)
    assert swept.field("servers").type == "int" and isinstance(swept.column("latency"), Column)
    assert dl.compare(swept, over="servers", baseline=1).field("servers").name == "servers"


def test_rows_of_older_pickles_are_found_by_name():
    rows = Fields([{"name": "a"}, {"name": "b"}])
    assert rows.names == ["a", "b"] and rows["b"] is rows[1] and rows.get("c") is None


def test_yaml_writes_a_field_as_a_plain_dict():
    yaml = pytest.importorskip("yaml")
    field = describe("consensus.raft").params[0]
    assert yaml.safe_dump(field) == yaml.dump(field) == yaml.safe_dump(dict(field))

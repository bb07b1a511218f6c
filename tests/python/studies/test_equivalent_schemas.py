"""Every kind of Avro schema gets the same verdicts in every form in which a file can hold it."""

import json

import pytest

import distlab as dl

pytestmark = pytest.mark.tier("quick")

pytest.importorskip("fastavro", reason="optional: fastavro is not installed")

KINDS = {
    "primitive": lambda number: {"type": number},
    "union": lambda number: ["null", number],
    "array": lambda number: {"type": "array", "items": number},
    "map": lambda number: {"type": "map", "values": ["null", number]},
    "record": lambda number: {"type": "record", "name": "Order", "fields": [{"name": "id", "type": number}]},
}
FORMS = {
    "sorted": lambda schema: json.dumps(schema, sort_keys=True, separators=(",", ":")),
    "comments": lambda schema: f'/* a "{{" */ {json.dumps(schema)} // the end',
    "byte order mark": lambda schema: "\ufeff" + json.dumps(schema),
    "quoted": lambda schema: json.dumps(json.dumps(schema)),
    "quoted with spaces": lambda schema: json.dumps("  " + json.dumps(schema)),
    "reply": lambda schema: json.dumps({"schema": json.dumps(schema), "schemaType": "AVRO"}),
    "parsed reply": lambda schema: json.dumps({"schema": schema}),
}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("kind", KINDS)
def test_the_form_of_a_file_changes_no_verdict(kind, form, tmp_path):
    def report(as_text, numbers):
        for version, number in enumerate(numbers, 9):  # v10 follows v9
            (tmp_path / f"v{version}.avsc").write_text(as_text(KINDS[kind](number)), encoding="utf-8")
        return str(dl.check_schemas(tmp_path)).replace("registry replies", "Avro schemas")

    widened = report(FORMS[form], ["int", "long"])
    narrowed = report(FORMS[form], ["long", "int"])
    assert widened == report(json.dumps, ["int", "long"])
    assert narrowed == report(json.dumps, ["long", "int"])
    assert widened != narrowed

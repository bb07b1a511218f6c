"""Every model computes what its combinations.txt has recorded, and that record grows with the model."""

import math
import sys
from pathlib import Path

import numpy as np
import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

from combinations import record
from combinations.checksum import MODULUS, agree, checksum
from combinations.outcome import Columns, Outcome, columns_of, observe

import distlab as dl
import model_tests
from generate import fingerprints

STATION = dl.Model("queueing.station")
SETTING = {"jobs": 200, "servers": 2}
EXPLAINED = "\n## Unreleased\n\n| `queueing.station` | It was wrong. |\n"


@pytest.mark.tier("quick")
@pytest.mark.parametrize("model", model_tests.models())
def test_combined_settings_give_the_recorded_results(model):
    if differences := record.find_differences(dl.Model(model)):
        pytest.fail(f"{record.describe(differences)}\nIf this is meant, run: make fingerprints")


def test_a_checksum_notices_any_cell_but_not_rounding():
    rng = np.random.default_rng(1)
    values = rng.lognormal(0, 3, 60)
    recorded = checksum([values])
    assert agree(recorded, checksum([values * (1 + rng.uniform(-1e-9, 1e-9, len(values)))]))
    assert agree(0, MODULUS - 1)
    assert not agree(recorded, checksum([values[::-1]]))
    for place, value in enumerate(values):
        for other in (value * 1.00001, -value, 0, math.nan, math.inf):
            changed = values.copy()
            changed[place] = other
            assert not agree(recorded, checksum([changed]))
    for first, second in ((2**60, 2**60 + 1), (b"a", b"b"), (math.inf, math.nan), (math.nan, 0.0)):
        assert not agree(checksum([[first]]), checksum([[second]]))


@pytest.fixture
def path(tmp_path, monkeypatch):
    """The place of a record of the station to which no cases are added."""
    monkeypatch.setattr(record, "draw_for_untried_options", lambda *_: [])
    return record.path_of(STATION, tmp_path)


@pytest.mark.parametrize("part", record.PARTS)
def test_only_changed_results_need_a_row_in_the_table_of_corrections(part, path, tmp_path):
    columns = columns_of(STATION)
    earlier = observe(STATION, SETTING, columns)._replace(**{part: 12345})
    record.write(path, columns, [record.Case(SETTING, earlier)])
    (difference,) = record.find_differences(STATION, tmp_path)
    call = 'dl.run("queueing.station", jobs=200, servers=2, seed=1, keep=True)'
    assert difference.text == f"different {part}: {call}"
    complaints = fingerprints.record_combinations(STATION.name, "", tmp_path)
    if part in ("metrics", "tables", "theory"):
        assert "CHANGELOG.md" in complaints[-1]
        assert record.find_differences(STATION, tmp_path) == [difference]
        complaints = fingerprints.record_combinations(STATION.name, EXPLAINED, tmp_path)
    assert complaints == []
    assert record.find_differences(STATION, tmp_path) == []


def test_new_columns_tables_and_closed_forms_change_no_case(path, tmp_path):
    today = columns_of(STATION)
    tables = {table: names[1:] for table, names in list(today.tables.items())[1:]}
    earlier = Columns(today.metrics[1:], today.theory[1:], tables)
    record.write(path, earlier, [record.Case(SETTING, observe(STATION, SETTING, earlier, theory_mask=0))])
    assert record.find_differences(STATION, tmp_path) == []
    assert record.renew(STATION, False, tmp_path) == []
    assert record.read(path) == (today, [(SETTING, observe(STATION, SETTING, today))])


def test_a_lost_column_or_setting_is_a_changed_result_and_a_gained_setting_is_not(path, tmp_path):
    columns = columns_of(STATION)
    now_refused = record.Case({"servers": -5}, observe(STATION, SETTING, columns))
    now_accepted = record.Case(SETTING, Outcome(messages=1))
    record.write(path, columns, [now_refused, now_accepted, record.Case(SETTING, None)])
    differences = record.find_differences(STATION, tmp_path)
    assert [difference.changes_results for difference in differences] == [True, False, False]
    record.write(path, columns._replace(metrics=["gone"]), [])
    assert record.renew(STATION, False, tmp_path) == [("queueing.station has lost metrics.gone", True)]


def test_a_case_can_have_its_own_seed():
    columns = columns_of(STATION)
    usual = observe(STATION, SETTING, columns)
    assert observe(STATION, SETTING | {"seed": 1}, columns) == usual
    assert observe(STATION, SETTING | {"seed": 2}, columns).metrics != usual.metrics


def test_each_neighbour_counts_also_after_a_refused_one():
    def observe_servers(*values):
        return observe(STATION, SETTING | {"neighbours": {"servers": values}}, columns_of(STATION))

    assert observe_servers(-1, 3).estimates == observe_servers(3).estimates
    assert observe_servers(-1, 3).estimates != observe_servers(-1, 4).estimates
    assert observe_servers(-1, 3).messages != observe_servers(-2, 3).messages


def test_a_changed_search_is_reported_with_its_call(tmp_path):
    model = dl.Model("caching.tier")
    columns = columns_of(model)
    smaller = observe(model, {"search": {"operations": 1}}, columns)
    record.write(record.path_of(model, tmp_path), columns, [({"search": {"operations": 2}}, smaller)])
    (difference,) = record.find_differences(model, tmp_path)
    assert difference.changes_results
    assert difference.text.endswith('dl.search_schedules("caching.tier", seed=1, operations=2)')


def test_a_model_without_a_record_gets_cases_once(tmp_path):
    model = dl.Model("queueing.scalability_law")
    assert record.find_differences(model, tmp_path)
    assert record.renew(model, False, tmp_path) == []
    _, cases = record.read(record.path_of(model, tmp_path))
    assert {name for case in cases for name in case.setting} >= set(model.fields.names) - {"bug"}
    assert not any(case.outcome.is_refusal for case in cases)
    assert record.draw_for_untried_options(model, [case.setting for case in cases]) == []

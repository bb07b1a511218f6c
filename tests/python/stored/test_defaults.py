"""Stored texts leave out defaults, so the table of releases must know each one that has changed."""

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._stored import releases
from distlab._stored.old_defaults import restore_setup
from distlab._stored.releases import ANY_MODEL, Change, split_release
from stored_texts import RECORDED, recorder

pytestmark = pytest.mark.tier("quick")

DEFAULTS = {"0.5.0": RECORDED["defaults"]}  # of each release
RESULTS_VERSIONS = {"0.5.0": RECORDED["results_versions"]}


def list_missing_rows(release, model, then, now):
    """The rows that the table lacks for one model, as they are to be written."""
    known = {}
    for change in releases.CHANGES:
        if change.model in (model, ANY_MODEL) and split_release(change.release) > split_release(release):
            known.setdefault(change.name, change.before)
    new = [(name, None) for name in now if name not in then and name not in known]
    if model == "lab.fault_campaign":  # this default is a setup, which had the defaults of its release
        then = then | {"subject": restore_setup(then["subject"], release)}
    changed = [(name, text) for name, text in then.items() if text != known.get(name, now.get(name))]
    return [f"Change({RELEASE!r}, {model!r}, {name!r}, {before!r})" for name, before in new + changed]


@pytest.mark.parametrize("release", DEFAULTS)
def test_the_table_has_every_new_parameter_and_changed_default(release):
    missing = [
        row
        for name, then in DEFAULTS[release].items()
        for row in list_missing_rows(release, name, then, recorder.list_defaults(dl.models()[name]))
    ]
    advice = (
        "Add these rows to CHANGES in python/distlab/_stored/releases.py. If a new parameter's default "
        "changes a result, replace None by the text that switches it off:\n"
    )
    assert not missing, advice + ",\n".join(missing)


@pytest.mark.parametrize("release", DEFAULTS)
def test_a_model_with_a_changed_default_has_raised_its_results_version(release):
    """The identity of a row leaves out defaults, so a checkpoint would reuse rows of the old default."""
    unraised = {
        model.name
        for change in releases.list_changes(release)
        for model in dl.models()
        if change.model in (model.name, ANY_MODEL)
        and change.name in recorder.list_defaults(model)
        and model.results_version == RESULTS_VERSIONS[release].get(model.name)
    }
    assert not unraised, f"raise .results_version of {', '.join(sorted(unraised))}"


def test_a_missing_row_is_spelled_out(monkeypatch):
    then, now = {"same": "1", "changed": "1"}, {"same": "1", "changed": "2", "new": "3"}
    rows = [Change(RELEASE, "a.b", "new", None), Change(RELEASE, "a.b", "changed", "1")]
    monkeypatch.setattr(releases, "CHANGES", [])
    assert list_missing_rows("0.5.0", "a.b", then, now) == [f"Change{row[:4]}" for row in rows]
    monkeypatch.setattr(releases, "CHANGES", rows)
    assert not list_missing_rows("0.5.0", "a.b", then, now)
    monkeypatch.setattr(releases, "CHANGES", [rows[0], rows[1]._replace(before="5")])
    assert len(list_missing_rows("0.5.0", "a.b", then, now)) == 1


def test_the_rows_are_in_order_and_name_what_exists():
    order = [split_release(change.release) for change in releases.CHANGES]
    assert order == sorted(order) and all(numbers <= split_release(RELEASE) for numbers in order)
    names = {(model.name, name) for model in dl.models() for name in recorder.list_defaults(model)}
    names |= {(ANY_MODEL, name) for _, name in names if "." in name}
    assert [change for change in releases.CHANGES if (change.model, change.name) not in names] == []


def test_the_defaults_of_the_last_release_are_recorded():
    major, minor, _ = max(map(split_release, DEFAULTS))
    assert split_release(RELEASE)[:2] in ((major, minor), (major, minor + 1), (major + 1, 0)), (
        "record the last release with a copy of tests/stored/texts_0_5_0/make.py, and add it to DEFAULTS"
    )

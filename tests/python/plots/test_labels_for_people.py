"""The labels of all models' parameters and columns."""

from collections import Counter

import pytest

import distlab as dl
from distlab._base import units
from distlab._plots import captions


@pytest.mark.parametrize("model", list(dl.models()), ids=lambda model: model.name)
def test_labels_are_short_words_that_differ(model):
    for labels in (
        [units.axis_label(units.in_percent(field)) for field in model.fields],
        [units.column_label(units.in_percent(column)) for column in model.columns],
    ):
        assert [label for label, count in Counter(labels).items() if count > 1] == []
        assert [label for label in labels if "_" in label or len(label) > 60 or "ean mean" in label] == []


def test_a_share_is_in_per_cent_and_an_index_is_not():
    assert (
        units.column_label(units.in_percent(dl.consensus.raft.column("leaderless")))
        == "Time without a leader (%)"
    )
    assert units.axis_label(dl.sharding.hash_placement.field("vnodes")) == "Points per server"
    index = {"name": "fairness", "type": "double", "min": 0, "max": 1}
    assert units.axis_label(units.in_percent(index)) == "Fairness (%)"
    assert units.axis_label(units.in_percent(index | {"label": "Fairness (0 to 1)"})) == "Fairness (0 to 1)"


def test_a_label_that_is_typed_leads_to_its_name():
    with pytest.raises(KeyError, match="did you mean 'vnodes'"):
        dl.run("sharding.hash_placement", points_per_server=3)
    with pytest.raises(KeyError, match="did you mean 'leaderless'"):
        dl.consensus.raft.column("Time without a leader (%)")


def test_an_axis_that_borrows_a_name_has_not_its_label():
    steps = dl.axis("loss", [1, 2], lambda step: {"loss": step / 100})
    s = dl.sweep("consensus.raft", steps, duration=1, reps=1)
    assert units.axis_label(units.in_percent(s.field("loss"))) == "Loss"


@pytest.mark.parametrize(
    ("given", "shown"),
    [
        ("lognormal(median=50ms, p99=2s)", "lognormal(median=50 ms, sigma=1.586)"),
        ("gamma(mean=1ms, scv=3) + 2ms", "gamma(shape=0.3333, scale=3 ms) + 2 ms"),
        ("bimodal(5ms, 100ms, 0.02)", "bimodal(fast=5 ms, slow=100 ms, p=0.02)"),
    ],
)
def test_a_distribution_in_a_footnote_has_units_and_few_digits(given, shown):
    run = dl.run("services.graph", service=given, arrival_rate=1, jobs=20)
    assert f"service time: {shown}" in captions.shared_settings([(run, ())])
    assert captions.value_name(given, run.field("service")) == given


def test_lines_name_their_switch_and_their_service():
    switch = dl.axis("double_load", [False, True], lambda on: {"arrival_rate": 100 if on else 50})
    sweep = dl.sweep("services.graph", switch, topology="name=db", jobs=100, reps=1, **{"db.workers": [2, 3]})
    assert [captions.line_names(sweep, dim, sweep.field(dim)) for dim in sweep.dims] == [
        ["Double load: off", "Double load: on"],
        ["Workers per replica (db): 2", "Workers per replica (db): 3"],
    ]


@pytest.mark.parametrize(("names", "shown"), [("abcde", "a, b, c, d, e"), ("abcdef", "6")])
def test_a_footnote_names_up_to_five_services(names, shown):
    topology = {names[0]: {"calls": list(names[1:])}} | {name: {} for name in names[1:]}
    run = dl.run("services.graph", topology=topology, jobs=20, arrival_rate=1)
    assert f"services: {shown}" in captions.shared_settings([(run, ())])

"""A comparison leads with failures, then its headline, then the rest by the size of the change."""

import random
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab._base import units
from distlab._outputs import failures, leading

pytestmark = pytest.mark.tier("quick")

MODELS = {model.name: model for model in dl.models() if model.built_in}
RAFT = MODELS["consensus.raft"]


def leaders(model, means, error=0.0):
    """The leading columns if these have the given (base, variant), and all others have no value."""

    def sides(name):
        return np.array(means.get(name, (np.nan, np.nan)), float).reshape(2, 1)

    comparison = SimpleNamespace(
        model=model,
        shape=(1,),
        over="variant",
        confidence=0.95,
        main_column=model.main_column,
        column=model.column,
        means=sides,
        differs=lambda name: abs(sides(name)[1] - sides(name)[0]) > 1.96 * error,
        difference=lambda name: {"n": np.array([1000]), "se": np.array([error])},
        _settings=list,
        _sides_with_failures=lambda name: None,
    )
    return [change.column.name for change in leading.changes(comparison)]


def ordinary_columns(model, counts):
    """Counts or times that are neither a failure nor the headline, each of another metric."""
    main = [model.headline[1], model.main_column, *(one.column.name for one in failures.of_model(model))]
    taken = {units.base_and_part(model.column(name))[0] for name in main if "." not in name}
    return [
        column.name
        for column in model.columns
        if units.part_text(column) in ("", "mean")
        and units.base_and_part(column)[0] not in taken
        and column.kind not in leading.EXTREMES
        and not (column.choices or units.is_share(column) or column.metric in leading.INPUTS)
        and (column.kind == "count" if counts else column.unit == "s" and column.kind != "count")
    ]


KINDS_OF_FAILURE = {
    (failure.column.kind, failure.good, units.is_share(failure.column)): (model, failure)
    for model in MODELS.values()
    if ordinary_columns(model, False) and not model._summary  # only its summary can lead
    for failure in failures.of_model(model)
}


@pytest.mark.parametrize("kind", KINDS_OF_FAILURE, ids=str)
def test_a_failure_leads_if_it_changes_by_a_tenth(kind):
    model, failure = KINDS_OF_FAILURE[kind]
    other = ordinary_columns(model, False)[:1]
    large = dict.fromkeys(other, (100, 1000))
    column = failure.column.name
    for change, expected in ((0.11, [column, *other]), (0.09, [*other, column])):
        amounts = np.array([1 - change, 1]) * (0.2 if units.is_share(failure.column) else 100)
        assert leaders(model, large | {column: 1 - amounts if failure.good else amounts}) == expected


@pytest.mark.parametrize("seed", range(10))
def test_the_rest_goes_by_size_and_a_count_weighs_a_quarter(seed):
    rng = random.Random(seed)
    counts = rng.sample(ordinary_columns(RAFT, True), 2)
    names = counts + rng.sample(ordinary_columns(RAFT, False), 2)
    changes = dict(zip(names, rng.sample([0.05, 0.11, 0.17, 0.3, 0.5, 0.9], 4), strict=True))
    means = {name: rng.sample([100, 100 * (1 - change)], 2) for name, change in changes.items()}
    ranked = sorted(names, key=lambda name: -changes[name] / (4 if name in counts else 1))
    assert leaders(RAFT, means) == ranked[:3]


@pytest.mark.parametrize(
    ("second_change", "is_shown"),
    [((10, 12), True), ((10, 19.9), False), ((500, 600), False), ((10, 10.05), False)],
    ids=["another change", "the same factor", "the same amount", "a slight change"],
)
def test_a_column_that_adds_nothing_is_left_out(second_change, is_shown):
    first, second, *_ = ordinary_columns(RAFT, False)
    expected = [first, second] if is_shown else [first]
    assert leaders(RAFT, {first: (100, 200), second: second_change}) == expected


def test_more_differences_need_more_evidence():
    first, second, *_ = ordinary_columns(RAFT, False)
    # One test at 95 % needs 1.96 standard errors, and each of two needs 2.24.
    assert first in leaders(RAFT, {first: (10, 12.1)}, error=1)
    assert first not in leaders(RAFT, {first: (10, 12.1), second: (10, 10.5)}, error=1)
    assert first in leaders(RAFT, {first: (10, 12.3), second: (10, 10.5)}, error=1)


def test_a_serious_failure_within_the_noise_comes_last():
    other = ordinary_columns(RAFT, False)[0]
    assert leaders(RAFT, {other: (10, 20), "violations": (0, 1)}, error=1) == [other, "violations"]
    assert leaders(RAFT, {other: (10, 20), "violations": (0, 0.4)}, error=1) == [other]
    assert leaders(RAFT, {other: (10, 20), "violations": (9, 10)}, error=1) == [other]

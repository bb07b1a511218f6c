"""Studies in plain C: the difference of two points against dl.compare, and the nines of a printed share."""

import math
from pathlib import Path

import pytest

import distlab as dl
from c_guides import output_of

DIFFERENCES = r"""
#include <distlab/distlab.h>
int main(int count, char **columns)
{
    dlab_study study = { .model = &dlab_queueing_station, .reps = 12, .seed = 3, .own_keys = OWN_KEYS };
    dlab_study_set_all(&study, "jobs=3000, capacity=CAPACITY");
    dlab_study_axis(&study, "arrival_rate", "60, 62");
    dlab_study_run(&study);
    for (int i = 1; i < count; i++) {
        const dlab_interval change = dlab_study_difference(&study, 0, 1, columns[i]);
        printf("%.17g %.17g %.17g\n", change.mean, change.low, change.high);
    }
    const bool refuses = isnan(dlab_study_difference(&study, 0, 2, "wait").mean);
    dlab_study_close(&study);
    return refuses ? study.err.code != DLAB_ERANGE : 1;
}
"""
NINES = r"""
#include <distlab/distlab.h>
int main(void)
{
    dlab_study study = { .model = &dlab_quorum_system };
    dlab_study_axis(&study, "nodes", "3, 7, 15");
    dlab_study_run(&study);
    dlab_study_print(&study, stdout, "availability");
    const dlab_interval change = dlab_study_difference(&study, 0, 1, "availability");
    printf("%.6f %.6f\n", change.low, change.high);
    dlab_study_close(&study);
    return study.err.code;
}
"""

NO_COLUMN = r"""
#include <distlab/distlab.h>
int main(void)
{
    dlab_study study = { .model = &dlab_quorum_system };
    dlab_study_run(&study);
    if (isnan(dlab_study_difference(&study, 0, 0, NULL).mean)) puts(study.err.text);
    dlab_study_close(&study);
    return 0;
}
"""


@pytest.fixture(autouse=True)
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def differences(columns: list[str], capacity: int | None, *, own_keys: bool) -> list[list[float]]:
    program = DIFFERENCES.replace("OWN_KEYS", str(int(own_keys))).replace("CAPACITY", str(capacity).lower())
    said = output_of(program, *columns)
    return [[float(word) for word in line.split()] for line in said.splitlines()]


@pytest.mark.may_warn("unsettled")
@pytest.mark.parametrize("capacity", [None, 8, 2])
def test_the_difference_is_that_of_python(capacity: int | None) -> None:
    columns = ["wait", "latency_mean", "latency_p50", "latency_p99", "latency_max", "loss"]
    sweep = dl.sweep("queueing.station", arrival_rate=[60, 62], jobs=3000, capacity=capacity, reps=12, seed=3)
    comparison = sweep.compare("arrival_rate")
    paired = differences(columns, capacity, own_keys=False)
    for column, found in zip(columns, paired, strict=True):
        expected = comparison.difference(column)
        assert found == pytest.approx([expected[key].item() for key in ("mean", "low", "high")], rel=1e-12), (
            column
        )
    # A higher rate loses more jobs, and each of them is infinitely slow.
    assert (paired[1][1] == math.inf) == (capacity is not None)


def test_pairing_narrows_a_difference() -> None:
    (paired,), (unpaired,) = (differences(["wait"], None, own_keys=keys) for keys in (False, True))
    assert paired[1] > 0 and paired[2] - paired[1] < (unpaired[2] - unpaired[1]) / 2


def test_an_availability_shows_its_nines() -> None:
    """The binomial sums are 1 - 2.98e-4, 1 - 3.42e-7 and 1 - 6.05e-13."""
    *table, change = output_of(NINES).splitlines()
    assert [line.split()[1] for line in table[1:]] == ["0.9997", "0.99999966", "0.9999999999994"]
    assert change == "0.000298 0.000298"


def test_a_missing_column_is_an_error() -> None:
    assert "expected the name of a column, got NULL" in output_of(NO_COLUMN)

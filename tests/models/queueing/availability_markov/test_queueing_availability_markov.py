"""queueing.availability_markov: binomial law, known lifetimes, matrix exponentials and a simulated path."""

import math

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.availability_markov"
HOUR = 3600.0
ERRORS = 4  # standard errors between a simulation and the truth


def metrics(**params):
    return dl.run(MODEL, **{"duration": HOUR, **params}).metrics


@pytest.mark.parametrize("units, required", [(3, 2), (5, 3), (10, 10), (40, 30)])
def test_with_a_crew_for_each_unit_the_states_are_binomial(units, required):
    up = 0.97
    found = metrics(units=units, required=required, mttf=HOUR * up / (1 - up), mttr=HOUR, repair_crews=None)
    down = sum(math.comb(units, k) * up**k * (1 - up) ** (units - k) for k in range(required))
    assert 10 ** -found["nines"] == pytest.approx(down, rel=1e-11)


def test_a_mirror_lives_as_long_as_gibson_says():
    """(3 lambda + mu) / (2 lambda^2), about mu / (2 lambda^2)."""
    mttf, mttr = 1e5 * HOUR, 10 * HOUR
    lifetime = metrics(units=2, required=1, mttf=mttf, mttr=mttr)["mttdl"]
    assert lifetime == pytest.approx((3 / mttf + 1 / mttr) * mttf**2 / 2, rel=1e-12)
    assert lifetime == pytest.approx(mttf**2 / (2 * mttr), rel=1e-3)


def chain(units, required, mttf, mttr, crews, common):
    """Rates between 0, 1, ... failed units and an outage, written down once more."""
    spare = units - required
    rates = np.zeros((spare + 2, spare + 2))
    for failed in range(spare + 1):
        rates[failed, failed + 1] += (units - failed) * (1 - common) / mttf
        rates[failed, -1] += common / mttf
        if failed:
            rates[failed, failed - 1] = min(failed, crews) / mttr
    return rates - np.diag(rates.sum(axis=1))


@pytest.mark.parametrize("window", [1.0, HOUR, 300 * HOUR, 1e5 * HOUR])
@pytest.mark.parametrize("failed", [0, 1, 2])
def test_loss_within_a_window_by_a_matrix_exponential(window, failed):
    linalg = pytest.importorskip("scipy.linalg", reason="optional: scipy is not installed")
    block = {"units": 6, "required": 4, "mttf": 1000 * HOUR, "mttr": 5 * HOUR}
    found = metrics(**block, repair_crews=2, common_cause=0.01, loss_window=window, failed_units=failed)
    exact = linalg.expm(chain(*block.values(), 2, 0.01) * window)[failed, -1]
    assert found["loss_probability"] == pytest.approx(exact, rel=1e-6, abs=1e-15)


def test_risk_ladder_of_a_quorum():
    """Five servers, 1000 h between failures, no repair within the hour: binomial, also where it is 1e-8."""
    for failed, need in ((0, 3), (1, 2), (2, 1)):
        found = metrics(
            units=5, required=3, mttf=1000 * HOUR, mttr=1e12, loss_window=HOUR, failed_units=failed
        )["loss_probability"]
        p, left = -math.expm1(-1e-3), 5 - failed
        exact = sum(math.comb(left, k) * p**k * (1 - p) ** (left - k) for k in range(need, left + 1))
        assert found == pytest.approx(exact, rel=1e-6)


def test_blocks_in_series_and_sites_in_parallel():
    rows = [{"units": 2, "required": 1}, {"units": 5, "required": 4, "mttr": 2 * HOUR}, {"common_cause": 0.1}]
    common = {"mttf": 100 * HOUR, "mttr": HOUR}
    each = [metrics(**common | row)["availability"] for row in rows]
    together = metrics(**common, blocks=dl.table(rows))
    assert together["availability"] == pytest.approx(np.prod(each), rel=1e-12)
    twice = metrics(**common, blocks=dl.table(rows), sites=2)
    assert twice["nines"] == pytest.approx(2 * together["nines"], rel=1e-9)
    assert twice["outage_mean"] == pytest.approx(together["outage_mean"] / 2, rel=1e-9)


def test_common_causes_limit_what_replicas_give():
    """Three replicas of 99 %: six nines, or three if 5 % of the failures are common."""
    replicas = {"units": 3, "required": 1, "mttf": 99 * HOUR, "mttr": HOUR, "repair_crews": None}
    assert metrics(**replicas)["nines"] == pytest.approx(6, abs=1e-9)
    found = metrics(**replicas, common_cause=0.05)
    assert found["availability"] == pytest.approx(0.9995, abs=1e-5)
    assert found["downtime_independent"] == pytest.approx(365 * 86400e-6, rel=1e-9)


@pytest.mark.parametrize(
    "system",
    [
        {"units": 5, "required": 4, "repair_crews": 1},
        {"units": 3, "required": 1, "common_cause": 0.2, "repair_crews": None},
        {"sites": 2, "blocks": dl.table([{"units": 2, "required": 1}, {"units": 4, "required": 3}])},
    ],
)
def test_a_simulated_path_meets_the_chain(system):
    sweep = dl.sweep(MODEL, **system, mttf=20 * HOUR, mttr=2 * HOUR, duration=1e7, reps=40, progress=False)
    years = 1e7 / (365 * 86400)
    for simulated, exact in (
        ("simulated_availability", sweep.array["availability"].flat[0]),
        ("simulated_outages", sweep.array["outages_per_year"].flat[0] * years),
        ("simulated_downtime", sweep.array["downtime_per_year"].flat[0] * years),
        ("outage_length_mean", sweep.array["outage_mean"].flat[0]),
    ):
        stats = sweep.stats(simulated)
        assert abs(stats["mean"] - exact) <= ERRORS * stats["se"], simulated


def test_what_to_shorten():
    """A mirror's downtime grows with the square of the time that its units are down."""
    found = metrics(units=2, required=1, mttf=1e5 * HOUR, detect=600, diagnose=2400, mttr=600)
    assert found["sensitivity"] == pytest.approx(2, abs=1e-3)
    parts = [found[f"downtime_{phase}"] for phase in ("detect", "diagnose", "repair")]
    assert np.array(parts) / found["downtime_per_year"] == pytest.approx([1 / 6, 4 / 6, 1 / 6])


def test_planted_bugs():
    assert metrics(units=5, required=4, bug="crew_per_unit")["nines"] > metrics(units=5, required=4)["nines"]
    found = metrics(common_cause=0.1, bug="common_cause_ignored")
    assert found["downtime_per_year"] == found["downtime_independent"]


def test_a_block_that_is_always_down_has_no_availability():
    found = metrics(units=10_000, required=5000)
    assert (found["availability"], found["nines"], found["downtime_per_year"]) == (0, 0, 365 * 86400)


def test_impossible_blocks_are_refused():
    with pytest.raises(ValueError, match="use a shorter duration"):
        dl.run(MODEL, units=10_000, mttf=1, mttr=0.001, repair_crews=None)
    with pytest.raises(ValueError, match="required = 4 is more than units = 3"):
        dl.run(MODEL, required=4)
    with pytest.raises(ValueError, match="required = 2 is more than units = 1"):
        dl.run(MODEL, blocks=dl.table([{"units": 1}]))

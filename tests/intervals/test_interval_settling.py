"""A point that has not settled says so; settled points and experiments about a transient do not."""

import warnings

import numpy as np
import pytest

import distlab as dl

CALL = {"threads": 1, "progress": False}
SLOW_START = {"balancer": "random", "warmup": 0, "duration": 4, "servers": 40}


def unsettled(model, **arguments):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        sweep = dl.sweep(model, **CALL | arguments)
    return sweep, [notice for one in caught for notice in one.message.notices if notice.kind == "unsettled"]


def test_an_empty_start_is_measured_and_named(tmp_path):
    sweep, (notice,) = unsettled("services.load_balancer", offered_load=[0.3, 0.95], **SLOW_START)
    assert sweep["latency_mean"][1] < 0.7 * sweep.theory("latency_mean")[1]
    assert (notice.names, notice.points) == (("latency",), (1,))
    assert "lower than later; raise warmup and duration" in notice.sentence
    assert notice.sentence.endswith(" (at point 1)")
    assert notice.sentence in dl.load(sweep.save(tmp_path / "sweep.npz")).remarks[0]


def test_parts_and_files_keep_what_has_not_settled(tmp_path):
    model, path = "services.load_balancer", tmp_path / "rows.db"
    whole, _ = unsettled(model, offered_load=[0.2, 0.3, 0.95], checkpoint=path, **SLOW_START)
    (remark,) = whole.remarks
    light = whole.sel(offered_load=[0.2, 0.3])
    heavy = dl.load(whole.sel(offered_load=[0.95]).save(tmp_path / "part.npz"))
    assert not light.remarks and heavy.remarks == [remark.replace(" (at point 2)", "")] != [remark]
    assert dl.join(heavy, light).remarks == dl.load(path).remarks == [remark]
    assert "has not settled" in heavy._repr_html_() and "has not settled" in str(heavy)


def test_parts_keep_what_their_runs_have_reported():
    late = {"faults": "kind=crash, node=0, at=1000s, lasts=1s", "reps": 2, **SLOW_START}
    parts = [unsettled("services.load_balancer", offered_load=[load], **late)[0] for load in (0.2, 0.3)]
    (remark,) = parts[0].remarks
    assert dl.join(*parts).remarks[0] == remark
    selected = parts[0].sel(offered_load=[0.2]).sel(offered_load=0.2)
    assert selected.remarks == [remark]


def test_the_remedy_helps():
    sweep, said = unsettled("services.load_balancer", offered_load=0.9, **SLOW_START)
    assert said and sweep.ci("latency_mean")[1] < sweep.theory("latency_mean")
    longer = SLOW_START | {"warmup": 15, "duration": 20}
    sweep, said = unsettled("services.load_balancer", offered_load=0.9, **longer)
    assert not said and sweep["latency_mean"] == pytest.approx(sweep.theory("latency_mean"), rel=0.05)


def test_short_requests_that_end_first_are_no_drift():
    brief = {"servers": 300, "balancer": "power_of_d", "warmup": 0.5, "duration": 0.7, "reps": 6}
    sweep, said = unsettled("services.load_balancer", offered_load=0.7, **brief)
    assert not said and sweep["latency_mean"] == pytest.approx(sweep["mean_field_latency"], rel=0.05)


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("queueing.station", {"arrival_rate": 99, "jobs": 200}),
        ("services.load_balancer", {"offered_load": 0.95}),
    ],
)
def test_theory_names_a_start_that_the_runs_cannot_show(model, settings):
    sweep, (notice,) = unsettled(model, **settings, reps=5)
    assert "too short" in notice.sentence and sweep["latency_mean"] < sweep.theory("latency_mean")


def test_threads_and_a_checkpoint_do_not_change_it(tmp_path):
    call = {"offered_load": [0.3, 0.95], **SLOW_START}
    ways = [{}, {"threads": 2}, *[{"checkpoint": tmp_path / "rows.db"}] * 2]
    first, *others = (unsettled("services.load_balancer", **call, **way)[1] for way in ways)
    assert first and all(said == first for said in others)


def test_a_fault_is_no_reason_to_warn():
    crash = "kind=crash, node=0, at=0.1s, lasts=1s"
    assert not unsettled("services.load_balancer", offered_load=0.95, faults=crash, **SLOW_START)[1]


def test_a_component_of_a_system_is_measured_too():
    store = {"name": "replication.leader_follower_store", "apply_time": "20ms", "apply_workers": 1}
    system = {"api": {"calls": "db", "workers": 64, "service": "1ms"}, "db": store}
    sweep, _ = unsettled("services.graph", topology=system, jobs=2000, read_fraction=0, reps=6)
    assert ("db.lag", 1) in [(found.name, found.direction) for found in sweep.data.unsettled]


def test_a_large_settled_sweep_does_not_warn():
    """With a fixed level for each point, some of these 500 would."""
    loads = np.linspace(10, 70, 500)
    assert not unsettled("queueing.station", arrival_rate=loads, jobs=5000, crn=False)[1]


def test_a_settled_point_warns_at_most_once_in_100():
    """A single point spends all of that chance on one test, and the skewness of its waits adds to it."""
    call, seeds = {"arrival_rate": 60, "jobs": 3000}, range(930200, 934200)
    warned = sum(bool(unsettled("queueing.station", **call, seed=seed)[1]) for seed in seeds)
    assert warned <= len(seeds) / 100

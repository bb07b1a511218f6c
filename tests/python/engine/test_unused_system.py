"""Settings of systems that nothing uses, and faults that come too late. Any other warning fails a test."""

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")
RAFT = "name=db, model=consensus.raft"
LOG = "name=log, calls=db, model=messaging.partitioned_log"
COMPONENTS = [model.name for model in dl.models() if model.adapter]


def run(topology, **changes):
    return dl.run("services.graph", topology=topology, **{"jobs": 300, "seed": 1} | changes)


@pytest.mark.parametrize("model", COMPONENTS)
@pytest.mark.parametrize("name", ["service", "db.row.service"])
def test_a_service_time_that_no_row_uses_is_refused(model, name):
    with pytest.raises(ValueError, match="service has no effect"):
        run(f"name=db, model={model}", **{name: "1s"})


def test_settings_in_use_get_no_warning():
    run(RAFT, users=3, check_history=True)
    run(RAFT, users=3, keep="history")
    run(RAFT, drain_time=0, timeout="1ms")
    run(RAFT, call_order="parallel", fanout=2)
    run(f"name=api, calls=db; {RAFT}", service="1ms", blocking=False)
    run("name=db, model=caching.tier(pattern=write_behind)", drain_time=0)
    dl.sweep("services.graph", topology=[RAFT, "name=db"], service="1ms", jobs=300, reps=1)


def test_an_axis_without_effect_gets_one_warning():
    with pytest.warns(dl.DistlabWarning, match="the axis users changed nothing") as said:
        dl.sweep("services.graph", topology=RAFT, users=[3, 5], jobs=300, reps=2)
    assert len(said) == 1


@pytest.mark.parametrize("model", COMPONENTS)
def test_a_fault_of_a_component_after_the_end(model):
    topology, crash = f"name=db, model={model}", "kind=crash, node=db, lasts=10ms, at="
    assert run(topology, faults=f"{crash}1s")["last_change_time"] == pytest.approx(1.01)
    with pytest.warns(dl.DistlabWarning, match="row 1 of faults comes too late") as said:
        run(topology, faults=f"{crash}1s; {crash}100s")
    assert len(said) == 1


def test_late_changes_of_a_graph():
    late = "begins at 5 s, but faults end at .* s; raise jobs"
    with pytest.warns(dl.DistlabWarning, match=late):
        run(RAFT, faults="kind=crash, node=db.leader, at=5s")
    with pytest.warns(dl.DistlabWarning, match="row 0 of interventions comes too late"):
        run("name=db", interventions="time=5s, setting=admit, value=0.5")


def test_a_fault_is_in_time_while_a_backlog_drains_or_at_one_point():
    run(f"{LOG}; name=db, service=100ms, workers=1", faults="kind=crash, node=db, at=10s, lasts=1s")
    dl.sweep("services.graph", jobs=[100, 1000], faults="kind=crash, node=0, at=5s", reps=2)
    dl.sweep("consensus.raft", duration=[2, 6], faults="kind=crash, node=0, at=5s", reps=2)


def test_a_store_behind_a_log_needs_a_way_for_reads():
    cache = "name=cache, model=caching.tier, calls=log"
    with pytest.warns(dl.DistlabWarning, match="cache: its misses never read db") as said:
        run(f"{cache}; {LOG}; {RAFT}")
    with pytest.warns(dl.DistlabWarning, match="also keeps out the writes of log"):
        run(f"{cache}|db; {LOG}; {RAFT}, called_for=reads")
    advice = str(said[0].message).split("'")[1]
    mended = run(f"{cache}|reader; {LOG}; {RAFT}; {advice}", keep="db.history")
    assert len(set(mended.tables["db.history"]["f"])) == 2
    assert mended["effects_lost"] == mended["effects_duplicated"] == 0
    run(f"{cache}; {LOG}; {RAFT}", read_fraction=0)

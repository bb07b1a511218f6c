"""Fault plans and events of messaging.schema_evolution, against its metrics and its own registry_outage."""

import pytest

import distlab as dl

MODEL = "messaging.schema_evolution"
DAY = 86400


def run(**params):
    return dl.run(MODEL, seed=1, **params)


def test_the_events_add_up_to_the_metrics():
    found = run(upgrade_order="producers_first", keep="events")
    events = found.table("events")
    assert len(events) == found.messages and set(events["reads"]) == {10}
    assert events["undecodable"].sum() == found.undecodable > 0
    assert set(events["version"][events["undecodable"] > 0]) == {2}


def test_a_crash_of_the_registry_is_its_outage():
    crash = run(faults=f"kind=crash, node=registry, time={DAY}, duration=2h")
    assert crash.failed_lookups > 0
    assert crash.array.tobytes() == run(registry_outage=7200).array.tobytes()


@pytest.mark.parametrize(("kind", "lookups"), [("crash", 1), ("pause", 0)])
def test_a_producer_that_is_down_sends_nothing_and_a_crash_empties_its_cache(kind, lookups):
    calm, found = run(keep="events"), run(faults=f"kind={kind}, node=producer.2, time=1h, duration=5h")
    events = calm.table("events")
    missed = (events["producer"] == 2) & (events["time"] > 3600) & (events["time"] < 6 * 3600)
    assert calm.messages - found.messages == missed.sum() > 0
    assert found.registry_lookups - calm.registry_lookups == lookups


def test_consumers_that_are_down_during_a_release_read_with_the_new_version():
    early = {"upgrade_order": "producers_first"}
    assert run(**early).undecodable > 0
    assert run(**early, faults=f"kind=crash, node=consumer, time={DAY}, duration=2h").undecodable == 0


def test_the_decoder_matters_only_for_the_changes_that_its_condition_names():
    kinds = [
        k for k in dl.models()[MODEL].field("schema_change").choices if k not in ("random", "reuse_name")
    ]
    rows = dl.sweep(
        MODEL, schema_change=kinds, decoder=["specification", "java"], mode="none", reps=1, seed=1
    ).array
    differ = {kind for kind, row in zip(kinds, rows, strict=True) if row[0].tobytes() != row[1].tobytes()}
    assert differ == {"rename_record", "rename_record_with_alias"}

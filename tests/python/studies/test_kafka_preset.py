"""The preset `kafka` and the report on Kafka settings follow one table and the same rules."""

import pytest

import distlab as dl
from distlab._real.products.kafka import APPLICATION_SETTINGS, PRODUCTS
from distlab._real.products.kafka.settings import SETTINGS

(KAFKA,) = PRODUCTS
CHOSEN = {"acks": 1, "replication.factor": 3, "linger.ms": "20", "flush.messages": 10, "retention.ms": 60_000}


def kafka(settings):
    return dl.preset("kafka", settings=settings)


def test_the_preset_has_the_parameters_of_the_report():
    study = dl.whatif_kafka(overrides=CHOSEN, failures="none", reps=2, advice=False)
    assert dl.run("messaging.partitioned_log", **study.parameters()).records_sent > 0
    report = study._configs["base"].parameters | study.parameters()  # a run leaves out what it cannot use
    preset = kafka(CHOSEN)
    of_application = [setting.parameters[0] for setting in APPLICATION_SETTINGS]
    assert preset.keys() - report.keys() == {"cleanup", "max_deliveries", *of_application}
    assert all(report.get(name, value) == value for name, value in preset.items())
    assert (preset["acks"], preset["idempotence"], preset["linger"], preset["retention"]) == (
        "leader",
        False,
        0.02,
        60,
    )


def test_it_takes_every_setting_of_the_report_by_its_full_name():
    assert len({KAFKA.setting(name).name for name in SETTINGS}) == len(SETTINGS)
    assert {name for setting in KAFKA.settings for name in setting.parameters} - kafka(CHOSEN).keys() == {
        "flush_interval"
    }


def test_a_topic_overrides_the_broker():
    both = {"replication.factor": 3, "broker.min.insync.replicas": 3}
    assert (kafka(both)["min_insync"], kafka(both | {"min.insync.replicas": 2})["min_insync"]) == (3, 2)


@pytest.mark.parametrize(("settings", "message"), [
    ({"acks": 1, "enable.idempotence": True}, "needs acks=all"),
    ({"request.timeout.ms": 200_000, "delivery.timeout.ms": 120_000}, "at least linger.ms"),
    ({"group.protocol": "consumer", "session.timeout.ms": 45_000}, "cannot be set"),
    ({"linger.ms": "5ms"}, "linger.ms.*whole number"),
])  # fmt: skip
def test_a_default_that_is_chosen_is_held_to_the_rules(settings, message):
    with pytest.raises(ValueError, match=message):
        kafka(settings)


@pytest.mark.parametrize("settings", [{"partitioner.class": "my.Own"}, {"metadata.max.age.ms": 2**62}])
def test_what_is_not_simulated_gets_a_warning(settings):
    with pytest.warns(dl.DistlabWarning, match="not modelled|limit of the model"):
        kafka(settings)


@pytest.mark.may_warn("left_out")
def test_a_setting_is_an_axis():
    preset = kafka({"replication.factor": 3, "acks": ["1", "all"], "cleanup.policy": "compact, delete"})
    assert preset["cleanup"] == "compact_delete"
    faults = "kind=isolate, node=0, time=1, duration=20"
    lost = dl.sweep(preset, faults=faults, duration=25, arrival_rate=10, reps=2, seed=1).mean("records_lost")
    assert lost[0] > 150 and lost[1] == 0

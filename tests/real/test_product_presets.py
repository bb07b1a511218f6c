"""What holds for the preset of every product, and for the measurements as users get them."""

import copy
import dataclasses
import pickle
import re
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab._real import durations, records, witness_scores
from distlab._real import product as reads
from distlab._real.products import PRODUCTS

pytestmark = pytest.mark.may_warn("left_out", "unsettled")
ROOT = Path(__file__).parents[2]


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("name", PRODUCTS)
def test_a_preset_stands_for_its_model_and_says_what_was_measured(name):
    preset = dl.preset(name)
    assert dl.run(preset).fingerprint == dl.run(preset.model, **preset).fingerprint
    assert preset == dl.preset(name, settings=preset.settings)
    for setting in PRODUCTS[name].settings:
        assert all(parameter in dl.models()[preset.model].fields for parameter in setting.parameters)
    assert bool(preset.versions) == (PRODUCTS[name].system is not None)
    summary, has_witness = " ".join(preset.summary().split()), bool(witness_scores.find_for_preset(name))
    assert ("Measured:" in summary) == bool(preset.versions)
    assert ("Checked against" in summary) == has_witness
    assert ("Not measured." in summary) == (not preset.versions and not has_witness)


@pytest.mark.filterwarnings("error")
def test_only_what_the_user_changed_is_refused():
    """The preset sets `endpoint`, which needs clients."""
    idle = dl.preset("etcd", clients=0)
    assert dl.run(idle).leaders == dl.sweep(idle, reps=2).mean("leaders") == 1
    for preset, more in ((idle | {"endpoint": "follower"}, {}), (idle, {"endpoint": "any"})):
        with pytest.raises(ValueError, match="endpoint has no effect"):
            dl.run(preset, **more)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("name", PRODUCTS)
def test_an_unpacked_preset_gets_no_warning_either(name):
    preset = dl.preset(name)
    assert dl.run(preset.model, **preset).fingerprint == dl.run(preset).fingerprint


def test_a_change_to_an_unpacked_preset_and_a_part_of_it_are_refused_if_idle():
    preset = dl.preset("etcd", clients=0)
    for given in (preset | {"endpoint": "follower"}, {"clients": 0, "endpoint": preset["endpoint"]}):
        with pytest.raises(ValueError, match="endpoint has no effect"):
            dl.run(preset.model, **given)


def test_a_parameter_that_no_preset_set_is_still_refused_if_idle():
    for params in ({}, dl.preset("etcd")):
        with pytest.raises(ValueError, match="stale_followers has no effect"):
            dl.run("consensus.raft", **params, stale_followers=1)


@pytest.mark.parametrize("name", ["cassandra", "etcd", "postgresql_standby"])
@pytest.mark.parametrize("write", [lambda preset: preset, dl.setup], ids=["preset", "setup"])
def test_idle_values_of_a_preset_are_accepted_in_a_design_and_in_a_component(name, write):
    store = write(dl.preset(name))
    assert dl.run("lab.testbed", model=store, fsync=None, duration=1.5).success_ratio == 1
    topology = {"api": {"calls": "db"}, "db": {"model": store}}
    assert dl.run("services.graph", topology=topology, jobs=100).success_ratio == 1


def test_an_idle_setting_beside_a_setup_of_a_preset_is_refused():
    topology = {"api": {"calls": "db"}, "db": {"model": dl.setup(dl.preset("cassandra"), fsync=0)}}
    with pytest.raises(ValueError, match="db.fsync_bytes has no effect"):
        dl.run("services.graph", topology=topology, jobs=100, **{"db.fsync_bytes": 4096})


def test_a_setting_that_a_parameter_replaces_is_refused():
    with pytest.raises(ValueError, match="members has no effect if you also set nodes"):
        dl.preset("etcd", settings={"members": 5}, nodes=7)


@pytest.mark.parametrize(
    ("name", "setting", "value", "parameter", "expected"),
    [
        ("etcd", "ETCD_ELECTION_TIMEOUT", '"5000"', "election_timeout", 5),
        ("etcd", "ETCDCTL_COMMAND_TIMEOUT", "0.1m500ms", "op_timeout", 6.5),
        ("etcd_coordination", "ETCD_COMPACTION_INTERVAL", "'2m'", "compaction", 120),
        ("etcd_coordination", "quota-backend-bytes", -1, "space_quota", 1e12),
        ("postgresql_standby", "wal_writer_delay", "20ms\t\t# 1-10000 milliseconds", "flush_interval", 0.02),
        ("postgresql_standby", "synchronous_standby_names", "'a, \"b #2\"' # '*' = all", "followers", 2),
    ],
)
def test_a_setting_can_be_copied_from_its_file(name, setting, value, parameter, expected):
    assert dl.preset(name, settings={setting: value})[parameter] == expected


def test_a_preset_survives_copies():
    preset = dl.preset("etcd", duration=3)
    for other in (pickle.loads(pickle.dumps(preset)), copy.deepcopy(preset), preset.copy(), preset | {}):
        assert (other, other.model, other.settings) == (preset, preset.model, preset.settings)


@pytest.mark.former_defaults
def test_a_list_of_a_setting_is_an_axis_of_all_that_it_decides():
    swept = dl.sweep(dl.preset("etcd", settings={"--election-timeout": [500, 2000]}, duration=12), reps=1)
    single = [dl.run(dl.preset("etcd", settings={"ELECTION_TIMEOUT": v}, duration=12)) for v in ("500", 2000)]
    assert swept.coords["election_timeout"].tolist() == [500, 2000]
    assert swept.fingerprints.ravel().tolist() == [run.fingerprint for run in single]


@pytest.mark.parametrize(
    ("settings", "error", "text"),
    [
        ({"election-timeot": 5}, KeyError, "did you mean 'election-timeout'"),
        ({"election-timeout": "soon"}, (TypeError, ValueError), "election-timeout.*'soon'"),
        ({"election-timeout": 900, "election_timeout": 800}, ValueError, "given twice"),
        ({"election-timeout": []}, ValueError, "1 to 100000 points"),
        ("election-timeout=5", TypeError, "must be a dict"),
    ],
)
def test_a_wrong_setting_is_one_clear_error(settings, error, text):
    with pytest.raises(error, match=text):
        dl.preset("etcd", settings=settings)


def test_values_are_read_as_files_of_settings_have_them():
    assert [durations.postgresql()(value) for value in (250, "250", "'250ms'", "0.25s")] == [0.25] * 4
    assert [reads.switch(value) for value in ("ON", True, 1, "no", 0)] == [True] * 3 + [False] * 2
    assert reads.word("on", "remote_apply")("Remote_Apply") == "remote_apply"
    for read, value in (
        (reads.count(1), 0),
        (reads.count(), 1.5),
        (reads.number(), "nan"),
        (reads.switch, 2),
    ):
        with pytest.raises(ValueError, match="expected"):
            read(value)


def measurement(values, simulated, kind="number"):
    figure = {"text": "Time", "kind": kind, "unit": "s", "metric": None, "difference": ""}
    trial = {"experiment": "e", "setting": {}, "real": {"f": values}, "simulated": {"f": simulated}}
    trial |= {"version": "1", "machine": "", "date": ""}
    record = {"title": "T", "experiments": {"e": {"model": "m", "figures": {"f": figure}}}, "trials": [trial]}
    return next(records.measured("t", record))


def test_a_plot_places_a_measurement_however_its_setting_was_spelled():
    row = dataclasses.replace(
        measurement([40, 42], 41), model="consensus.lease_lock", metric="holds", setting={"px": 400}
    )
    swept = dl.sweep(dl.preset("redis_lock", settings={"PX": [200, 800]}, duration=5), reps=2)
    lines = swept.plot(y="holds", real=[row]).axes.lines
    assert [[400, 41]] in [line.get_xydata().tolist() for line in lines]


def test_the_rule_of_agreement():
    assert [measurement([10], value).agrees for value in (8.4, 8.6, 11.4, 11.6, None)] == [0, 1, 1, 0, 0]
    low, high = measurement([8, 10, 12], 0).interval
    assert low == pytest.approx(5.032, abs=1e-3) and high > 14.968  # t = 4.303, and longer away from 0
    assert [measurement([8, 10, 12], value).agrees for value in (high - 0.1, high + 0.1)] == [True, False]
    assert not measurement([0, 0, 0], 0.01).agrees
    assert not measurement(["kept"], ["kept", "lost"], "verdict").agrees
    assert [measurement(["a"] * 100, ["a"] * n + ["b"] * (100 - n), "steps").agrees for n in (98, 99)] == [
        0,
        1,
    ]


def test_measurements_are_chosen_by_name_and_come_as_a_table():
    rows = dl.measurements("etcd", "failover")
    assert {row.experiment for row in rows} == {"failover"}
    assert np.array_equal(rows.array["real"], [row.real for row in rows], equal_nan=True)
    assert set(rows[0].setting) <= set(rows.frame())
    with pytest.raises(KeyError, match="did you mean 'etcd'"):
        dl.measurements("ectd")
    with pytest.raises(ValueError, match="only with"):
        dl.measurements("etcd", "failover", **dict.fromkeys(rows[0].setting, -1))


def test_the_readme_has_the_headline_of_the_generated_page():
    opening = (ROOT / "docs/real.md").read_text().partition("![")[0]
    headlines = re.findall(r"\*\*(.+?)\*\*", opening)
    readme = " ".join((ROOT / "README.md").read_text().split())
    assert headlines and [headline for headline in headlines if headline not in readme] == []


def test_the_generated_page_states_each_known_difference_once():
    sections = re.split(r"^### (.+)\n", (ROOT / "docs/real.md").read_text(), flags=re.MULTILINE)
    text_by_title = dict(zip(sections[1::2], sections[2::2], strict=True))
    for row in dl.measurements("cassandra"):  # its figures share their reasons
        for sentence in row.difference.split(". ") if row.differs else ():
            assert text_by_title["Cassandra"].count(sentence) == 1, sentence


@pytest.mark.filterwarnings("error")
def test_a_preset_in_an_axis_is_refused_only_for_what_the_user_has_changed():
    def sweep(**changes):
        def standby(level):
            return dict(dl.preset("postgresql_standby", settings={"synchronous_commit": level})) | changes

        levels = dl.axis("level", ["on", "off"], standby)
        dl.sweep("replication.leader_follower_store", levels, write_rate=20, reps=1)

    sweep()
    with pytest.raises(ValueError, match="ack_count has no effect"):
        sweep(followers=2, ack_count=2)


@pytest.mark.filterwarnings("error")
def test_what_the_product_adjusts_itself_gets_no_warning():
    kafka = dl.preset("kafka", settings={"acks": 1}, duration=1)
    assert not dl.run(kafka.copy()).params["idempotence"]
    assert dl.run(kafka, idempotence=False).fingerprint == dl.run(kafka).fingerprint

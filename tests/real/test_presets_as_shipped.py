"""Presets are tested as users get them.

An experiment sets only load, faults, hardware and the product's own settings.
Whatever else a prediction needs is behaviour of the product, and belongs into the preset.
"""

import pytest

import distlab as dl
from distlab._real.products import PRODUCTS
from distlab._real.testbed_scores import TESTBED
from real import experiment, trials
from real.witnesses import witness

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")

RUN = """reps seed threads progress keep crn duration warmup warmup_fraction heal_time jobs
    transaction_count scrapes interval check_history stop_at_leader cold_start quantile"""
LOAD = """arrival_rate interarrival offered_load client_rate client_pace write_rate clients concurrency
    think_time
    profile peak_factor period burst_share keys zipf read_fraction reads read_routing write_size ops
    modify_fraction scan_fraction scan_keys for_update script interleave requests initial_messages
    delivery_delay consumers hold recipe rounds services signal stream counter_samples counter_rate
    request_latencies write_until"""
FAULTS = """faults fault_scope slow slow_nodes slow_rate error_probability error_ratio poison loss
    disconnects cuts_disconnect pause leader_crash slow_servers slow_follower failing_servers
    failing_probability dependency_share dependency_fails_at dependency_outage client_partition
    client_partition_rate client_restart group_change change change_at changed_consumer consumer_restart
    roll_interval incident_start incident_duration incident_severity scrape_jitter scrape_loss reset_rate"""
# This includes the servers behind a proxy or a client library.
HARDWARE = """servers replicas rtt workers queue service probe_queued capacity delay
    client_delay replica_delay links fsync processing apply_time"""
ALLOWED = set(f"{RUN} {LOAD} {FAULTS} {HARDWARE}".split())

# What the user's application decides, because the product has no default for it. An experiment sets these
# to what its own client does. A user who does not set them must see them among the result's assumptions.
APPLICATION = {
    "transactions.engine": {"max_attempts"},  # a database does not repeat a transaction
    "messaging.queue": {"max_attempts"},  # nor does a broker's client repeat a refused message
    "replication.leader_follower_store": {"op_timeout"},
    "consensus.lease_lock": {"timeout", "fencing"},
    "observability.alert_policy": {"policy", "threshold", "alert_window"},  # the expression of the rule
}
# PostgreSQL has no failover of its own. These say how soon its operator promotes a standby.
OPERATOR = {"postgresql_standby": {"failover_timeout", "heartbeat_interval"}}

# On the test bed, these describe the machines and the load, which are the same for every store.
ALLOWED_ON_TESTBED = ALLOWED | {"model", "nodes", "timeout", "value_size", "connections"}
ALLOWED_ON_TESTBED |= {"shards", "leaders", "fsync_sharing"}
STORES = ("consensus.raft", "replication.leader_follower_store", "replication.leaderless_quorum_kv")
ON_TESTBED = [name for name in experiment.names() if experiment.system(name).uses_testbed]


def list_overrides(preset, changes):
    """The behaviour in which a call differs from the preset with the same settings of the product."""
    shipped = PRODUCTS[preset.name].parameters(preset.settings)
    missing = object()
    changed = {
        name
        for name in shipped | preset
        if repr(preset.get(name, missing)) != repr(shipped.get(name, missing))
    }
    allowed = ALLOWED | APPLICATION.get(preset.model, set()) | OPERATOR.get(preset.name, set())
    return (changed | changes.keys()) - allowed


def test_an_override_is_noticed_wherever_it_is_made():
    edited = dl.preset("etcd", settings={"pre-vote": False}, clients=3, check_quorum=False)
    edited["batch"] = 1
    del edited["pipeline"]
    assert list_overrides(edited, {"retry_timeout": 9, "delay": 1}) == {
        "check_quorum",
        "batch",
        "pipeline",
        "retry_timeout",
    }


def test_results_name_what_the_application_decides():
    for model in dl.models():
        for name in APPLICATION.get(model.name, ()):
            field = model.field(name)
            assert field.default is None or field.is_assumption, name


@pytest.mark.parametrize(
    "system",
    sorted({product.system for product in PRODUCTS.values() if product.system} - set(ON_TESTBED)),
)
def test_experiments_on_real_programs_change_no_behaviour(system, monkeypatch):
    models_with_preset = {product.model for product in PRODUCTS.values() if product.system == system}
    presets_run, overrides = set(), set()

    def watched(function):
        def call(model, *axes, **changes):
            if isinstance(model, dl.Preset):
                presets_run.add(model.name)
                overrides.update(list_overrides(model, changes))
            else:
                assert model not in models_with_preset, "the experiment must use the preset"
            return function(model, *axes, **changes)

        return call

    monkeypatch.setattr(dl, "run", watched(dl.run))
    monkeypatch.setattr(dl, "sweep", watched(dl.sweep))
    trials.predicted(system, experiment.system(system), fit=False)
    assert overrides == set()
    assert presets_run == {product.name for product in PRODUCTS.values() if product.system == system}


@pytest.mark.parametrize("name", ON_TESTBED)
def test_experiments_on_the_test_bed_change_no_behaviour(name):
    system = experiment.system(name)
    has_preset = {product.title for product in PRODUCTS.values() if product.model in STORES}
    for trial in trials.stored(name)["trials"]:
        its_experiment = system.experiments[trial["experiment"]]
        store = its_experiment.parameters(trial["setting"])
        if its_experiment.model == TESTBED:
            assert store.keys() <= ALLOWED_ON_TESTBED
            store = store["model"]
        if system.title.removeprefix("Sharded ") in has_preset and its_experiment.model in (TESTBED, *STORES):
            assert isinstance(store, dl.Preset) and list_overrides(store, {}) == set()


@pytest.mark.parametrize("name", [name for name in witness.names() if witness.load(name).preset])
def test_witnesses_change_no_behaviour(name):
    checked = witness.load(name)
    # The clients of this witness are its own, not etcd's, and see a power cut at once.
    own_parts = {"driver"} if name == "etcd_raft" else set()
    for scenario in witness.draw_scenarios(name, 1, checked.scenarios):
        preset, changes = checked.setup(scenario.settings)
        assert preset.name == checked.preset
        assert list_overrides(preset, changes) == own_parts, scenario.name

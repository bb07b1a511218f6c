"""A result names the defaults that took part."""

import functools
import itertools
import pickle
import re

import pytest

import distlab as dl
from distlab._base import word_lists
from distlab._outputs import assumptions, limits
from distlab.cli import main

pytestmark = [
    pytest.mark.tier("quick"),
    pytest.mark.may_warn("event: still open when a run ended", "setting: partition_start", "setting: pause"),
]

CACHE, GRAPH = "caching.tier", "services.graph"
HOT_KEY = {"keys": 1, "read_rate": 1000, "ttl": "10s", "recompute": "200ms", "duration": 2}
OTHERS = ["invalidate", "initial_cache"]  # of the cache, beside its rate of writes
WRITES = "Assumed: write_rate=10/s, invalidate=delete, initial_cache=warm"
POINTER = "; explain() ranks the defaults"


def unwrapped_lines(text):
    return text.replace(",\n  ", ", ").split("\n")


def assumed(result):
    """The names in the printed line."""
    line = re.search(r"^Assumed: .*(\n  .*)*", str(result), re.MULTILINE)
    return re.findall(r"([\w.]+)=", line[0]) if line else []


@pytest.mark.parametrize("call", [dl.run, dl.sweep])
def test_every_form_shows_the_writes_that_nobody_asked_for(call):
    result = call(CACHE, **HOT_KEY)
    assert WRITES + POINTER in unwrapped_lines(str(result))
    assert WRITES in unwrapped_lines(result.summary())
    assert f"<p>{WRITES}{POINTER}</p>" in result._repr_html_()


@pytest.mark.parametrize("call", [dl.run, dl.sweep])
def test_a_summary_lists_the_other_defaults_that_apply(call):
    lines = unwrapped_lines(call(CACHE, **HOT_KEY).summary())
    (others,) = (line for line in lines if line.startswith("Other defaults: "))
    names = set(re.findall(r"(\w+)=", others))
    assert {"pattern", "delay", "write_time"} <= names
    assert names.isdisjoint({*HOT_KEY, "write_rate", "flush_interval"})


@pytest.mark.parametrize("command", ["run", "sweep"])
def test_the_command_line_shows_it_beside_a_table(command, capsys):
    words = [command, CACHE, *(f"{name}={value}" for name, value in HOT_KEY.items())]
    main(words)
    assert WRITES in unwrapped_lines(capsys.readouterr().err)
    main([*words, "--format", "csv"])
    assert "Assumed" not in "".join(capsys.readouterr())


def test_what_the_user_gave_is_not_assumed_even_if_it_is_the_default():
    variants = {"invalidate": "delete", "initial_cache": "warm"}
    sweep = dl.sweep(CACHE, **HOT_KEY, write_rate=[10, 20], **variants, reps=2)
    part = sweep.sel(write_rate=10)
    assert [assumed(result) for result in (sweep, part, part.replay(), part.replay().replay())] == [[]] * 4
    assert "Assumed" not in sweep._repr_html_()


def test_a_stored_result_names_all_that_have_their_defaults(tmp_path):
    for result in (dl.run(CACHE, **HOT_KEY), dl.sweep(CACHE, **HOT_KEY, reps=2)):
        result.save(tmp_path / "result.npz")
        for stored in (dl.load(tmp_path / "result.npz"), pickle.loads(pickle.dumps(result))):
            assert assumed(stored) == ["write_rate", *OTHERS]


def test_retries_are_named_only_if_a_call_has_failed():
    assert assumed(dl.run(GRAPH, jobs=200)) == ["arrival_rate", "workers", "service", "timeout"]
    failing = dl.sweep(GRAPH, jobs=200, error_probability=[0, 0.3], reps=2)
    assert "max_attempts=1" in assumptions.describe(failing)
    assert "max_attempts" not in assumed(failing.sel(error_probability=0))
    retried = dl.sweep(GRAPH, jobs=200, error_probability=[0, 0.3], max_attempts=3, reps=2)
    assert "backoff=100 ms" in assumptions.describe(retried)
    assert "backoff" not in assumed(retried.sel(error_probability=0))


def test_a_switch_brings_its_details():
    assert assumed(dl.run(GRAPH, jobs=200, load="closed"))[:2] == ["clients", "think_time"]
    assert "restart=500 ms on average" in str(dl.run("consensus.raft", crash_rate=0.1, duration=2))
    assert "restart" not in assumed(dl.run("consensus.raft", duration=2))


def test_a_default_that_every_service_overrides_takes_no_part():
    shop = "name=web, calls=db; name=db, timeout=200ms"
    assert "timeout" in assumed(dl.run(GRAPH, topology=shop, jobs=200))
    assert "timeout" not in assumed(dl.run(GRAPH, topology=shop, jobs=200, **{"web.timeout": 2}))


def test_a_component_does_not_name_the_load_that_the_graph_replaces():
    system = dl.run(GRAPH, topology="name=web, calls=db; name=db, model=caching.tier", jobs=200)
    assert not {"read_rate", "write_rate", "keys"} & set(assumed(system.component("db")))


def test_a_graph_names_the_assumptions_of_its_components():
    shop = "name=web, calls=db; name=db, model=replication.leader_follower_store"
    assert "db.ack=async" in assumptions.describe(dl.run(GRAPH, topology=shop, jobs=200))
    sweep = dl.sweep(GRAPH, topology=shop, jobs=200, reps=2, **{"db.ack": ["async", "all"], "db.nodes": 3})
    assert [name for name in assumed(sweep) if "." in name] == [
        "db.apply_time",
        "db.read_routing",
        "db.op_timeout",
    ]


def test_a_graph_whose_only_service_is_a_log_has_no_service_time():
    log = "name=log, model=messaging.partitioned_log(linger=10ms, consumers=0)"
    names = assumed(dl.run(GRAPH, topology=log, load="closed", clients=8, think_time=0, jobs=200))
    assert "service" not in names and "log.delay" in names
    assert "log.producer_backoff" not in names  # nothing fails


def test_a_long_list_begins_with_what_the_call_has_brought_in():
    run = dl.run(GRAPH, jobs=200, load="closed", error_probability=0.3, max_attempts=3)
    assert len(assumed(run)) == assumptions.NAMES_MAX
    assert {"think_time", "backoff"} <= set(assumed(run))
    everything = assumptions.find_assumed(run)
    assert f"and {len(everything) - assumptions.NAMES_MAX} more" in assumptions.describe(run)
    assert all(f"{name}=" in run.summary() for name in everything)


@pytest.mark.parametrize(
    ("model", "settings", "name"),
    [
        ("consensus.raft", {"duration": 2}, "storage"),
        ("messaging.partitioned_log", {"produce_errors": 0.05, "duration": 5}, "producer_backoff"),
        ("messaging.queue", {"duration": 20}, "visibility_timeout"),
        ("queueing.fanout_latency", {"fanout": 3, "hedge_after": "200ms"}, "hedge_budget"),
        ("queueing.network", {}, "think_time"),
        ("services.load_balancer", {"layer": "l4", "duration": 12}, "requests_per_connection"),
        ("services.rate_limiter", {"limiter": "fixed_window"}, "rate_window"),
        ("services.autoscaler", {"arrival_rate": 10_000}, "max_replicas"),
    ],
)
def test_a_default_that_has_misled_is_named(model, settings, name):
    assert name in assumed(dl.run(model, **settings))


def test_the_size_of_a_queue_is_named_if_requests_have_waited():
    outage = dl.fault("pause", node=0, at=1, lasts=5)
    assert "queue=None" in assumptions.describe(dl.run(GRAPH, duration=10, faults=outage))


def test_a_parameter_that_a_shared_word_replaces_is_not_assumed():
    run = dl.run("replication.multi_leader_store", arrival_rate=60, read_fraction=0.5, duration=5, warmup=0)
    assert {"zipf", "delay"} <= set(assumed(run))
    assert not {"write_rate", "read_rate"} & set(assumed(run))


@pytest.mark.parametrize("model", [m for m in dl.models() if m._about.main_results], ids=lambda m: m.name)
def test_main_results_are_columns(model):
    assert {word.partition("?")[0] for word in model._about.main_results.split()} <= set(model.columns.names)


def test_a_printed_log_shows_its_consumers_if_it_has_any():
    with_consumers, without = (dl.run("messaging.partitioned_log", consumers=n, duration=5) for n in (2, 0))
    assert "end_to_end_p99" in str(with_consumers)
    assert "end_to_end_p99" not in str(without)


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


def test_nodes_in_python_name_their_clients():
    cluster = dl.Cluster([Echo], workload="echo", duration=0.3)
    assert assumed(cluster.run()) == ["client_pace", "op_timeout", "delay", "ordering"]
    cluster = cluster.replace(client_pace=100)
    sweep = cluster.sweep(delay=["1ms", "2ms"], reps=2, executor="threads")
    assert assumed(cluster.run()) == ["op_timeout", "delay", "ordering"]
    assert assumed(sweep) == ["op_timeout", "ordering"]


def test_nodes_without_a_workload_have_no_clients():
    cluster = dl.Cluster([Echo], duration=0.3)
    sweep = cluster.sweep(reps=2, executor="threads")
    assert assumed(cluster.run()) == assumed(sweep) == ["delay", "ordering"]


def test_a_long_line_breaks_between_parameters():
    lines = assumptions.format_lines(dl.run("consensus.raft", crash_rate=0.1, duration=2))
    assert len(lines) > 1 and lines[0].endswith(",") and max(map(len, lines)) <= word_lists.WIDTH


@pytest.mark.tier("ci")
@pytest.mark.parametrize("model", [model for model in dl.models() if model.built_in], ids=lambda m: m.name)
@pytest.mark.former_defaults
def test_the_line_is_short_and_true(model):
    """Typing the values of the line gives the defaults, to the three digits that it shows."""
    run = model()
    parts = re.findall(r"(\w+)=([^,;]+)", assumptions.describe(run))
    assert 0 < len(assumptions.find_assumed(run)) <= assumptions.NAMES_MAX
    typed = {name: re.sub(r"\s", "", text) for name, text in parts if "average" not in text}
    again = model(**typed)
    assert not typed.keys() & set(assumed(again))
    for name in typed:
        expected, value = (getattr(r.params[name], "mean", r.params[name]) for r in (run, again))
        assert value == expected or value == pytest.approx(expected, rel=0.005)


@pytest.mark.tier("ci")
@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("model", [model for model in dl.models() if model.built_in], ids=lambda m: m.name)
@pytest.mark.former_defaults
def test_each_named_default_has_an_effect(model):
    # The suspicion timeout and the agent's buffer act only when something goes wrong.
    trouble = {
        "links.gossip_membership": {"crashes": 1},
        "observability.log_pipeline": {"incident_start": 10},
    }
    model = functools.partial(model, **trouble.get(model.name, {}))
    run = model()
    for name in assumptions.find_assumed(run):
        trials = itertools.product(range(1, 21), _list_other_values(run, name))
        assert any(_changes_metrics(model, seed, name, value) for seed, value in trials), name


def _list_other_values(run, name):
    field, default = run.model.field(name), run.params[name]
    if field.type == "choice":
        return [choice for choice in field.choices if choice != default]
    if default is None:
        return [field.low, field.high]
    mean = getattr(default, "mean", default)
    values = [mean / 2, mean * 2, field.low, field.high, mean / 1000]
    return [round(value) for value in values] if field.type == "int" else values


def _changes_metrics(model, seed, name, value):
    try:
        other = model(seed=seed, **{name: value})
    except ValueError:  # the value does not fit the other defaults
        return False
    return repr(other.metrics) != repr(model(seed=seed).metrics)


def test_defaults_that_alter_a_given_value_are_named():
    assert "jitter" in assumed(dl.run(GRAPH, jobs=200, error_probability=0.3, max_attempts=3, backoff="1s"))
    assert "modify_fraction" in assumed(dl.run("transactions.engine", read_fraction=0, transaction_count=100))


def test_a_mechanism_that_the_user_switches_on_names_its_settings():
    assert "cancel" not in assumed(dl.run("queueing.fanout_latency", fanout=3))
    assert "cancel" in assumed(
        dl.run("queueing.fanout_latency", fanout=3, hedge_quantile=0.95, utilisation=0.5)
    )
    assert "breaker_wait" in assumed(dl.run(GRAPH, jobs=400, error_probability=0.9, breaker="calls"))


def test_a_descriptor_can_mark_a_default_of_any_name():
    crashed = dl.run("consensus.raft", election_timeout="1s", leader_crash=1, duration=5)
    assert "election_spread" in assumed(crashed)
    assert "workers" in assumed(dl.run("services.load_balancer", arrival_rate=100))


def test_defaults_that_only_a_failure_needs_are_named_only_then():
    only_then = {"driver", "election_spread"}
    assert not only_then & set(assumed(dl.run("consensus.raft", duration=2)))
    assert only_then <= set(assumed(dl.run("consensus.raft", duration=3, leader_crash=1)))


def test_the_other_delays_of_a_quorum_are_named():
    run = dl.run("quorum.probabilistic_staleness", write_delay="exponential(10ms)", trials=100)
    assert {"ack_delay", "read_delay", "response_delay"} <= set(assumed(run))


def test_an_exact_share_near_one_is_not_printed_as_one():
    assert "0.99999" in str(dl.sweep("quorum.system", nodes=[3, 5], node_availability=0.99))


def test_a_quantile_of_too_few_values_says_so():
    one_crash = dl.run("links.failure_detector", duration=20)
    remark = "detection_time_p99 rest on only 3 values"
    assert remark in str(one_crash) and remark in one_crash._repr_html_()
    assert "rests on" not in str(dl.run("queueing.station", jobs=100, warmup=0))
    assert "rests on only 99 values" in str(dl.run("queueing.station", jobs=99, warmup=0))


def test_a_mean_of_too_few_values_says_so():
    def remarks(jobs):
        return limits.remark_on_one_run(dl.run("queueing.station", jobs=jobs, warmup=0), ["latency_mean"])

    assert remarks(9) == ["latency_mean rests on only 9 values; dl.sweep repeats the run."]
    assert remarks(10) == []


def test_the_remark_names_every_quantile_of_too_few_values():
    run = dl.run("queueing.station", jobs=50, warmup=0)
    (remark,) = limits.remark_on_one_run(run, ["latency_p50", "latency_p99", "latency_p999"])
    assert remark.startswith("latency_p99 and latency_p999 rest on only 50 values;")


def test_a_pause_before_every_write_is_told_from_a_rare_one():
    lock = {"lease": "10s", "duration": "10min"}
    (warning,) = dl.run("consensus.lease_lock", pause="15s", **lock).warnings
    rare = dl.run("consensus.lease_lock", pause=warning.sentence.partition("give pause = ")[2], **lock)
    assert "before every write" in warning.sentence
    assert not rare.warnings and rare.overrun_risk == pytest.approx(0.01)


@pytest.mark.parametrize("unpack", [False, True])
def test_a_preset_shows_what_it_set_and_where_the_product_counts_differently(unpack):
    preset = dl.preset("nginx_limit_req", rate_limit=30, rate_burst=5, duration=20)
    run = dl.run(preset.model, **preset) if unpack else dl.run(preset)
    for text in (str(run), run._repr_html_()):
        assert "limiter=leaky_bucket" in text
        assert "rate_burst=5 here is burst=4 in nginx, not 5." in text
    assert not {"rate_limit", "rate_burst"} & set(assumed(run))


def test_a_setting_in_the_words_of_the_product_needs_no_remark():
    run = dl.run(dl.preset("nginx_limit_req", settings={"burst": 5}, duration=20))
    assert "in nginx, not" not in str(run) and "rate_burst" not in assumed(run)


def test_a_marked_switch_is_named_although_it_is_off():
    slow = {"arrival_rate": 0.05, "service": "45s", "visibility_timeout": "30s", "duration": "20min"}
    assert "late_ack=False" in str(dl.run("messaging.queue", **slow, max_deliveries=5))


def test_a_default_that_some_services_replace_says_so():
    topology = "name=web,calls=db,service=1ms; name=db"
    assert "service=10 ms on average where not set" in str(dl.run(GRAPH, topology=topology, jobs=200))
    assert "where not set" not in str(dl.run(GRAPH, jobs=200))


def test_a_default_of_zero_is_named_if_it_describes_the_load():
    assert "think_time=0 ms" in str(dl.run("transactions.engine", transaction_count=100))
    assert "utilisation" in assumed(dl.run("queueing.fanout_latency", fanout=3))
    assert "zipf" in assumed(dl.run(CACHE, duration=2))
    assert "crash_rate" not in assumed(dl.run("consensus.raft", duration=2))


def test_one_run_says_that_its_clocks_are_one_draw():
    store, short = "replication.multi_leader_store", {"duration": 5, "warmup": 0, "partition": 0}
    remark = "Each clock draws its skew only once"
    assert remark in str(dl.run(store, **short, skew=1))
    assert remark not in str(dl.run(store, **short))
    assert remark not in str(dl.run(store, **short, skew=1, clock_spread="worst"))
    assert remark not in str(dl.sweep(store, **short, skew=1, reps=2))


def test_the_fewest_replicas_and_a_single_balancer_are_named():
    assert "min_replicas" in assumed(dl.run("services.autoscaler", arrival_rate=10))
    balancer = "services.load_balancer"
    assert "balancers" in assumed(dl.run(balancer, balancer="round_robin", duration=12))
    assert "balancers" not in assumed(dl.run(balancer, balancer="random", duration=12))


def test_a_skew_that_is_corrected_in_the_warm_up_gets_a_warning():
    clocks = {"skew": "200ms", "duration": 300, "drift": 0}
    with pytest.warns(dl.DistlabWarning, match="skew lasts only until"):
        corrected = dl.run("clocks.physical", **clocks)
    measured = dl.run("clocks.physical", **clocks, warmup=0)
    assert corrected.offset_max < 0.02 < measured.offset_max
    assert not measured.warnings


def test_a_default_that_decides_what_survives_a_write_or_a_crash_is_named():
    crash = dl.fault("crash", node=0, at="15s")
    assert "min_insync" in assumed(dl.run("messaging.partitioned_log", faults=crash, duration=20))
    assert "coordinators" in assumed(dl.run("transactions.atomic_commit"))
    assert "conflict" in assumed(dl.run("replication.leaderless_quorum_kv"))
    assert "on_failure" in assumed(dl.run("messaging.queue", poison=0.001, max_deliveries=5))


def test_a_generator_says_that_it_waits_out_a_step_back_of_its_clock():
    run = dl.run("clocks.id_generator", scheme="snowflake", arrival_rate=10000, rollback="5ms", duration=1)
    assert "when_exhausted=wait" in str(run)


def test_a_fluid_is_refused_where_it_would_miss_cold_starts_or_rejections():
    sparse = {"arrival_rate": 1 / 600, "min_replicas": 0, "profile": "steady", "duration": "24h"}
    with pytest.raises(ValueError, match="misses those cold starts: use method=events"):
        dl.run("services.autoscaler", **sparse)
    with pytest.raises(ValueError, match="chance alone rejects requests"):
        dl.run("services.autoscaler", queue=0)
    warm = dl.run("services.autoscaler", **sparse | {"min_replicas": 1}, time_step=60)
    assert dl.run("services.autoscaler", **sparse, method="events").latency_mean > 100 * warm.latency_mean
    assert not dl.run("services.autoscaler", **sparse | {"arrival_rate": 1}).warnings


def test_a_kind_of_fault_with_its_words_swapped_leads_to_that_kind():
    with pytest.raises((KeyError, ValueError), match="did you mean 'disk_slow'"):
        dl.run("consensus.raft", faults=dl.fault("slow_disk", node=0, amount=10, at=1))


def test_a_component_is_described_as_it_has_run():
    """A graph runs Multi-Paxos, whatever the model does alone."""
    run = dl.run("services.graph", topology={"db": {"model": "consensus.paxos"}}, jobs=200, seed=1)
    assert "db.protocol=multi" in " ".join(str(run.summary()).split())
    assert "protocol=single" not in str(run)

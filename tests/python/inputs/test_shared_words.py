"""Shared words: each gives the run of the model's own parameters, worked out by hand, on every route."""

import json

import numpy as np
import pytest

import distlab as dl
from distlab._base import shared_words
from distlab._plots import terms
from distlab.cli import main

pytestmark = pytest.mark.may_warn(
    "event: arrivals end at",
    "input: gives a single pulse",
    "overload",
    "setting: partition_start",
    "unsettled",
    "warmup",
)

GRAPH, STATION, CACHE = "services.graph", "queueing.station", "caching.tier"
PRIMARY, BALANCER = "replication.leader_follower_store", "services.load_balancer"
SHORT = {"duration": 0.5, "warmup": 0}

# The model, its call in shared words, the same in its own names, and settings for both.
EQUIVALENTS = [
    (
        STATION,
        {"duration": "1min", "warmup": 15, "nodes": 2},
        {"jobs": 4800, "warmup_fraction": 0.25, "servers": 2},
        {},
    ),
    (STATION, {"duration": 10}, {"jobs": 700}, {"warmup_jobs": 100}),
    (STATION, {"duration": 10}, {"jobs": 600}, {"load": "partly_open", "arrival_rate": 20}),
    (GRAPH, {"duration": 8, "warmup": 2}, {"jobs": 400, "warmup_fraction": 0.25}, {"arrival_rate": 50}),
    (GRAPH, {"duration": 8}, {"jobs": 690}, {"crowd": 50, "crowd_time": 3}),
    (
        "queueing.flow_control_pipeline",
        {"duration": 5, "warmup": 1, "delay": "4ms"},
        {"jobs": 400, "warmup_fraction": 0.2, "rtt": "8ms"},
        {"mode": "credits"},
    ),
    ("queueing.quantile_pipeline", {"duration": 7, "nodes": 3}, {"jobs": 700, "servers": 3}, {}),
    ("observability.trace_pipeline", {"duration": 3}, {"jobs": 240}, {}),
    ("services.container_pod", {"duration": 3}, {"jobs": 300}, {}),
    (
        "clocks.id_generator",
        {"duration": "50ms", "nodes": 3, "delay": "2ms"},
        {"ids": 500, "generators": 3, "rtt": "4ms"},
        {"scheme": "sequence"},
    ),
    (
        "messaging.event_store",
        {"duration": 2, "arrival_rate": 100, "max_attempts": 2},
        {"commands": 200, "command_rate": 100, "retries": 1},
        {},
    ),
    ("messaging.idempotent_consumer", {"duration": 0.25}, {"commands": 250}, {}),
    (
        "messaging.outbox_relay",
        {"duration": 2, "arrival_rate": 40, "max_attempts": 3},
        {"events": 80, "event_rate": 40, "retries": 2},
        {"pattern": "database_first", "broker_error": 0.2},
    ),
    ("transactions.atomic_commit", {"duration": 2}, {"transaction_count": 200}, {}),
    ("transactions.saga", {"duration": 9, "max_attempts": 1}, {"sagas": 90, "retries": 0}, {}),
    ("caching.eviction", {"duration": 4, "warmup": 1}, {"request_count": 4000, "warmup_fraction": 0.25}, {}),
    (CACHE, {"arrival_rate": 400, "read_fraction": 0.75}, {"read_rate": 300, "write_rate": 100}, SHORT),
    (
        BALANCER,
        {"arrival_rate": 512, "nodes": 4},
        {"offered_load": 0.5, "servers": 4},
        SHORT | {"workers": 2, "service": "exponential(7.8125ms)"},
    ),
    (
        "replication.multi_leader_store",
        {"arrival_rate": 80, "read_fraction": 0.25, "nodes": 2, "timeout": 1},
        {"read_rate": 10, "write_rate": 30, "sites": 2, "op_timeout": 1},
        SHORT,
    ),
    (PRIMARY, {"nodes": 5, "timeout": "2ms"}, {"followers": 4, "op_timeout": "2ms"}, SHORT),
    ("consensus.raft", {"timeout": "3ms"}, {"op_timeout": "3ms"}, SHORT),
    (
        "sharding.partitioned_store",
        {"read_fraction": 0.25, "nodes": 4},
        {"write_fraction": 0.75, "shards": 4},
        SHORT,
    ),
    ("links.rpc_ambiguity", {"max_attempts": "3"}, {"retries": 2}, {"calls": 100}),
    ("replication.merkle_sync", {"delay": "40ms"}, {"rtt": "80ms"}, {}),
]


def read_metrics(result):
    return result.array.tobytes()


@pytest.mark.parametrize(("model", "words", "own", "both"), EQUIVALENTS)
def test_a_word_gives_the_run_of_the_own_parameters(model, words, own, both):
    expected = read_metrics(dl.run(model, **own, **both))
    assert read_metrics(dl.run(model, **words, **both)) == expected

    text = ", ".join(f"{name}={value}" for name, value in (words | both).items())
    by_text, by_hand = (
        dl.run_setup(setup, "1") for setup in (f"{model}({text})", dl.setup(model, **own, **both))
    )
    assert read_metrics(by_text) == read_metrics(by_hand)
    assert read_metrics(dl.run_setup(dl.setup(model, **words, **both), "1")) == read_metrics(by_hand)


def test_every_word_that_needs_a_function_has_an_example():
    tested = {(model, name) for model, words, _, _ in EQUIVALENTS for name in words}
    assert {(model.name, name) for model in dl.models() for name in model._stored_words} <= tested


@pytest.mark.parametrize(
    "model", [model for model in dl.models() if model._words], ids=lambda model: model.name
)
def test_descriptors_use_only_shared_words_and_refuse_both_names(model):
    for word in model._words:
        assert word.name in (shared_words.RESULTS if word.kind == "result" else shared_words.PARAMETERS)
        if word.kind in ("alias", "stored"):
            own = model.field(word.own)
            both = {
                word.name: model.field(word.name).high,
                word.own: own.low if own.low != own.default else own.high,
            }
            with pytest.raises(ValueError, match=f"give either {word.name} or {word.own}, not both"):
                dl.run(model, **both)


def test_a_word_has_one_unit_in_all_models():
    for name in shared_words.PARAMETERS:
        having = [model for model in dl.models() if name in shared_words.list_parameters(model._about)]
        assert len(having) >= 10, name
        assert len({model.field(name).unit for model in having}) == 1, name


@pytest.mark.parametrize(
    "shape",
    [
        {},
        {"profile": "ramp", "period": 40, "peak_factor": 3},
        {"profile": "ramp", "period": 400, "peak_factor": 9},
        {"profile": "pulse", "period": 30, "burst_share": 0.2, "peak_factor": 5},
        {"profile": "pulse", "period": 110, "burst_share": 0.5, "peak_factor": 5},
        {"profile": "diurnal", "period": 70, "peak_factor": 1.9},
        {"profile": "ramp", "period": 80, "peak_factor": 3, "faults": "kind=load, amount=4, at=30, lasts=20"},
    ],
)
def test_the_last_request_arrives_at_the_end_of_the_duration(shape):
    load = {"arrival_rate": 20, "interarrival": "constant(1)", "servers": 50}
    arrivals = dl.run(STATION, duration=100, warmup=0, keep="jobs", **load, **shape).tables["jobs"]["arrival"]
    assert arrivals.max() == pytest.approx(100, abs=np.diff(np.sort(arrivals))[-1])


SURGE = "kind=load, amount=5, at=2, lasts=3; kind=load, amount=0, at=4, lasts=2"


@pytest.mark.parametrize(
    ("model", "count"),
    [(GRAPH, "jobs"), ("transactions.saga", "sagas"), ("caching.eviction", "request_count")],
)
def test_a_duration_allows_for_changes_of_load(model, count):
    # Ten seconds: 2 at the usual load, 2 at five times that, 2 without any, and 4 at the usual load.
    load = {"arrival_rate": 20, "faults": SURGE}
    by_hand = dl.run(model, **{count: 20 * (2 + 2 * 5 + 4)}, **load)
    assert read_metrics(dl.run(model, duration=10, **load)) == read_metrics(by_hand)


def test_a_duration_follows_the_rate_along_an_axis_and_when_the_sweep_grows(tmp_path):
    sweep = dl.sweep(GRAPH, arrival_rate=[20, 40], duration=[5, 10], reps=2)
    sweep.save(tmp_path / "sweep.npz")
    grown = dl.grow(dl.load(tmp_path / "sweep.npz"), arrival_rate=[60])
    for rate in (20, 40, 60):
        for seconds in (5, 10):
            alone = dl.sweep(GRAPH, arrival_rate=rate, jobs=rate * seconds, reps=2)
            assert grown.sel(arrival_rate=rate, duration=seconds)["latency_mean"] == alone["latency_mean"]


def test_an_alias_is_an_axis_under_its_own_name():
    sweep = dl.sweep(PRIMARY, nodes=[2, 4], reps=2, **SHORT)
    own = dl.sweep(PRIMARY, followers=[1, 3, 5], reps=2, **SHORT)
    assert sweep.dims == ("nodes",)
    assert sweep.field("nodes")["doc"] != own.field("followers")["doc"]
    assert dl.grow(sweep, nodes=[6])["latency_mean"].tolist() == own["latency_mean"].tolist()
    designed = dl.sweep(PRIMARY, design=[{"nodes": 2}, {"nodes": 4}, {"nodes": 6}], reps=2, **SHORT)
    assert designed["latency_mean"].tolist() == own["latency_mean"].tolist()
    assert designed.frame("point")["nodes"].tolist() == [2, 4, 6]


def test_an_alias_and_an_axis_of_its_parameter_are_refused():
    with pytest.raises(ValueError, match="give either nodes or servers"):
        dl.sweep(STATION, dl.axis("size", [1, 2], lambda count: {"servers": count}), nodes=2)


def test_an_axis_of_an_older_program_can_still_be_called_duration():
    length = dl.axis("duration", [1, 2], lambda seconds: {"jobs": 80 * seconds})
    by_hand = dl.sweep(GRAPH, length, reps=2)
    assert (
        by_hand["latency_mean"].tolist() == dl.sweep(GRAPH, duration=[1, 2], reps=2)["latency_mean"].tolist()
    )


def test_an_axis_can_have_the_name_of_a_parameter():
    crowd = dl.axis("contention", [5, 60], lambda rate: {"arrival_rate": rate}, unit="1/s")
    by_hand = dl.sweep(GRAPH, crowd, jobs=200, reps=2)
    by_name = dl.sweep(GRAPH, arrival_rate=[5, 60], jobs=200, reps=2)
    assert by_hand["latency_mean"].tolist() == by_name["latency_mean"].tolist()
    assert by_hand.sel(contention=60).mean("latency_mean") == by_name.mean("latency_mean")[1]
    assert by_hand.field("contention").unit == "1/s"


def test_a_counter_can_have_the_name_of_a_parameter():
    class AdmitsAll:
        counters = ("contention",)

        def __init__(self):
            self.contention = 0

        def admit(self):
            self.contention += 1
            return True

    assert dl.run(GRAPH, shed=AdmitsAll, jobs=200, warmup=0)["contention"] == 200


@pytest.mark.may_warn("unreached")
def test_a_word_replaces_what_a_preset_brings():
    preset = dl.preset("retry_storm")
    by_word = dl.run(preset, duration=2, warmup=0)
    assert read_metrics(by_word) == read_metrics(dl.run(preset, jobs=2 * preset["arrival_rate"]))


def test_a_component_takes_an_alias_and_its_row_keeps_its_timeout():
    system = {"topology": f"name=web, calls=db; name=db, model={PRIMARY}", "jobs": 50}
    by_word = dl.run(GRAPH, **system, **{"db.nodes": 4, "db.timeout": "5ms"})
    own = dl.run(GRAPH, **system, **{"db.followers": 3, "db.row.timeout": "5ms"})
    assert read_metrics(by_word) == read_metrics(own)
    assert "followers=3" in by_word.params["topology"]["model"][1]


def test_solve_varies_an_alias():
    # Erlang C: with 3 erlangs, 4 servers keep the mean wait at 5.1 ms and 5 servers at 1.2 ms.
    erlang_c = {"system": "mmc", "arrival_rate": 300}
    answer = dl.solve(
        "queueing.analytic", vary="nodes", between=(4, 12), column="wait", target="2ms", **erlang_c
    )
    assert answer.value == 5


def test_a_result_answers_to_the_shared_word():
    run = dl.run(GRAPH, duration=2)
    assert run.throughput == run["throughput"] == run.goodput
    sweep = dl.sweep(GRAPH, duration=2, arrival_rate=[20, 40], reps=2)
    assert sweep[["throughput"]]["throughput"].tolist() == sweep["goodput"].tolist()


def test_the_command_line_takes_words_as_flags_and_as_pairs(capsys):
    main(["run", STATION, "--nodes", "3", "duration=5", "--format", "json"])
    printed = json.loads(capsys.readouterr().out)
    assert printed["metrics"]["latency_mean"] == dl.run(STATION, servers=3, jobs=400).latency_mean


@pytest.mark.parametrize(
    ("model", "settings", "message"),
    [
        (GRAPH, {"duration": 5, "load": "closed"}, "duration: with load = closed.*give jobs"),
        (GRAPH, {"duration": 5, "warmup": 6}, "warmup = 6 sets warmup_fraction to"),
        (STATION, {"duration": 9, "faults": "kind=load, amount=0, at=3"}, "a load of 0 must end"),
        (STATION, {"duration": 9, "faults": "kind=load, at=3"}, "load needs an amount"),
        (STATION, {"duration": 9, "faults": "kind=load, amount=0, at=3, lasts=6"}, "falls into a load of 0"),
        (GRAPH, {"warmup": 0, "faults": "kind=load, amount=0, at=0, lasts=6"}, "falls into a load of 0"),
        (STATION, {"duration": 0}, "duration = 0 is outside"),
        (CACHE, {"arrival_rate": 0}, "arrival_rate = 0 is outside"),
        (STATION, {"duration": "1ms"}, "duration = 0.001 sets jobs to"),
        (STATION, {"warmup": 1, "warmup_jobs": 5}, "give either warmup or warmup_jobs"),
        ("caching.eviction", {"duration": 1, "requests": "key=1; key=2"}, "replayed whole"),
    ],
)
def test_a_word_is_refused_where_it_has_no_exact_meaning(model, settings, message):
    with pytest.raises(ValueError, match=message):
        dl.run(model, **settings)


def test_help_begins_with_the_words_of_the_model():
    first_screen = " ".join(dl.consensus.paxos.__doc__.partition("Description")[0].split())
    assert "Shared words: duration, warmup, read_fraction, nodes, delay, loss." in first_screen
    assert "timeout has a meaning of its own" in first_screen


def test_a_run_warns_if_a_trickle_of_arrivals_moves_its_end():
    trickle = dl.fault("load", amount=0.001, at=10)
    sweep = dl.sweep(STATION, arrival_rate=50, duration=20, faults=trickle, reps=4)
    assert any("not at duration = 20 s" in notice.sentence for notice in sweep.warnings)
    surge = dl.fault("load", amount=5, at=5, lasts=5)
    assert not dl.sweep(STATION, arrival_rate=50, duration=40, nodes=4, faults=surge, reps=4).warnings


def test_params_hold_only_what_was_used_and_can_be_given_again():
    run = dl.run(STATION, duration=5)
    assert "jobs" not in run.params
    assert "jobs" not in dl.sweep(STATION, duration=5, nodes=[1, 2], reps=2).params
    assert read_metrics(dl.run(STATION, **run.params)) == read_metrics(run)


@pytest.mark.parametrize(("varied", "priced"), [("nodes", "servers"), ("servers", "nodes")])
def test_a_cost_cannot_price_the_default_of_the_other_name(varied, priced):
    with pytest.raises(ValueError, match=f"sets {priced} through {varied}"):
        dl.optimise(STATION, vary={varied: (1, 8)}, cost=priced, goals="latency_p99 < 100ms", jobs=100)


@pytest.mark.parametrize(
    ("base", "variant"),
    [
        ({"jobs": 500, "servers": 1}, {"duration": 4, "nodes": 2}),
        ({"duration": 6.25, "nodes": 1}, {"jobs": 320, "servers": 2}),
    ],
)
def test_a_variant_replaces_the_other_name_of_its_base(base, variant):
    found = dl.whatif({"model": STATION, "reps": 2, "parameters": base}, variant).sweep["latency_mean"]
    by_hand = [dl.sweep(STATION, jobs=500, reps=2), dl.sweep(STATION, jobs=320, servers=2, reps=2)]
    assert found.tolist() == [sweep["latency_mean"] for sweep in by_hand]


@pytest.mark.parametrize(
    ("model", "settings", "advice"),
    [
        (BALANCER, {"arrival_rate": 2000, "nodes": 2, "duration": 1, "warmup": 0}, "lower arrival_rate"),
        ("caching.eviction", {"arrival_rate": 20, "duration": 20}, "raise duration"),
    ],
)
def test_advice_names_the_word_that_was_given(model, settings, advice):
    assert any(advice in notice.sentence for notice in dl.run(model, **settings).warnings)


def test_a_campaign_does_not_call_a_derived_parameter_unused():
    subject = dl.setup(GRAPH, duration=1, warmup=0)
    campaign = dl.run("lab.fault_campaign", subject=subject, fault=None, runs=4)
    assert [notice.sentence for notice in campaign.warnings if notice.code == "unused"] == []


def test_a_comparison_gives_the_value_that_a_word_has_derived():
    by_time, by_count = dl.sweep(STATION, duration=5, reps=2), dl.sweep(STATION, jobs=900, reps=2)
    assert "Jobs: 400; Duration: 5 s" in str(dl.compare(by_time, by_count))  # 5 s at 80/s


def test_a_plot_over_time_takes_the_shared_result():
    run = dl.run(GRAPH, duration=3)
    assert terms.find(run, "throughput") == terms.find(run, "goodput")


def test_an_explorer_moves_the_control_for_which_a_word_stands():
    assert dl.explore(PRIMARY, **SHORT, reps=1).set(nodes=4).value["followers"] == 3

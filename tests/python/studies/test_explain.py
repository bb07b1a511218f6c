"""``result.explain()``: the default behind a surprising result is named, with an effect that is real."""

import warnings

import pytest

import distlab as dl
from distlab._studies.explain.alternatives import list_alternatives
from distlab._studies.explain.defaults import Default
from distlab._studies.explain.descriptions import describe_value

BUDGET = 3_000_000


def quietly(call, model, /, **settings):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        return call(model, **settings)


def shop(random, price=3.0, customers=10, colour_of_bags=2.0):
    noise = random.random()
    return {"revenue": price * customers + 0.01 * noise}


def test_a_function_has_the_effects_that_its_formula_gives():
    explanation = dl.run(shop, customers=4).explain()
    (finding,) = explanation.findings
    assert (finding.name, finding.default, finding.column) == ("price", 3, "revenue")
    assert finding.before == pytest.approx(12, abs=0.01)
    assert finding.after == pytest.approx(4 * finding.value, abs=0.01)
    assert explanation.tried == ["colour_of_bags", "price"]


def test_noise_is_no_effect():
    def reshuffled(random, skipped=4):
        for _ in range(skipped):
            random.random()
        return {"draw": random.random()}

    explanation = dl.run(reshuffled).explain()
    assert explanation.findings == []
    assert "No unset default that was tried moves the answer (draw)" in str(explanation)


def test_a_finding_can_be_pasted_and_agrees_with_the_closed_form():
    explanation = dl.run("queueing.station", arrival_rate=50, jobs=2000).explain("latency_mean")
    assert explanation.findings
    for finding in explanation.findings:
        settings = eval(f"dict({finding.argument})")
        assert settings == {finding.name: finding.value}
        again = dl.run("queueing.station", arrival_rate=50, jobs=2000, **settings)
        assert finding.before == pytest.approx(1 / (100 - 50), rel=0.1)
        assert finding.after == pytest.approx(again.theory["latency_mean"], rel=0.1)


SLOW_DISK = {"nodes": 3, "election_timeout": "1s", "duration": "30s"}
GUILTY = {
    "election_spread": ("consensus.raft", SLOW_DISK | {"fsync": "600ms", "cold_start": True}),
    "storage": ("consensus.raft", SLOW_DISK | {"election_spread": "1s", "fsync": "300ms"}),
    "producer_backoff": ("messaging.partitioned_log", {"produce_errors": 0.05}),
}


@pytest.mark.parametrize("name", GUILTY)
def test_the_default_behind_a_surprise_is_among_the_three(name):
    model, settings = GUILTY[name]
    explanation = quietly(dl.run, model, **settings).explain(budget=10_000_000)
    assert name in explanation.names
    assert len(explanation.findings) <= 3
    assert not {*settings, "duration", "warmup", "jobs", "bug"} & set(explanation.tried)
    assert not any(finding.name == "clients" and finding.value == 0 for finding in explanation.findings)
    assert len(str(explanation).splitlines()) <= 30


def test_a_default_that_hides_the_effect_of_an_axis():
    pool = {"load": "closed", "clients": 20, "service": "10ms", "workers": [1, 2, 5], "jobs": 1000, "reps": 4}
    explanation = quietly(dl.sweep, "services.graph", **pool).explain()
    finding = explanation.hiding[0]
    assert (explanation.flat_axis, finding.argument) == ("workers", "think_time=0")
    # Busy workers that take 10 ms each serve 100 jobs a second.
    assert (finding.before, finding.after) == pytest.approx((100, 500), rel=0.03)


def test_jitter_matters_only_if_the_keys_expire_together():
    cache = {"ttl": "10s", "ttl_jitter": [0, 0.5], "write_rate": 0, "duration": "25s", "reps": 4}
    hiding = quietly(dl.sweep, "caching.tier", **cache).explain(budget=15_000_000).hiding
    assert "initial_cache" in [finding.name for finding in hiding]


def test_clients_that_reconnect_by_default_hide_the_effect_of_a_connection_age():
    pods = {"layer": "l4", "connections": 8, "servers": 4, "added_servers": 4, "reps": 5}
    sweep = quietly(dl.sweep, "services.load_balancer", connection_age=[None, "5s"], **pods)
    assert "requests_per_connection" in sweep.explain().names


def test_components_and_designs_have_defaults_too():
    graph = quietly(dl.run, "services.graph", topology="name=db, model=consensus.raft(nodes=3)", jobs=100)
    tried = graph.explain(budget=BUDGET).tried
    assert "db.fsync" in tried
    assert "db.nodes" not in tried
    bed = quietly(dl.run, "lab.testbed", model="consensus.raft", arrival_rate=20, duration="3s")
    assert "model.read_mode" in bed.explain(budget=BUDGET).tried


def test_a_small_budget_is_kept_and_what_it_leaves_out_is_named():
    run = dl.run("consensus.raft", duration="3s")
    explanation = run.explain(budget=200_000)
    assert explanation.steps <= 200_000
    assert explanation.untried[0] in str(explanation).partition("Not tried")[2]
    nothing = run.explain(budget=1)
    assert (nothing.tried, nothing.findings, nothing.steps) == ([], [], 0)


def test_a_model_that_cannot_estimate_its_steps_is_measured():
    explanation = dl.run("lab.schedule_explorer").explain(budget=100_000)
    assert explanation.tried == []
    assert explanation.untried


def test_long_runs_are_shortened():
    explanation = dl.run("queueing.station", jobs=200_000).explain(budget=BUDGET)
    assert explanation.length < 1
    assert explanation.findings
    assert "of their length" in str(explanation).replace("\n", " ")


def test_threads_and_files_do_not_change_it(tmp_path):
    sweep = dl.sweep("queueing.station", arrival_rate=[30, 60], jobs=500, reps=3)
    sweep.save(tmp_path / "station.npz")
    loaded = dl.load(tmp_path / "station.npz")
    assert loaded.explain(budget=BUDGET, threads=1).findings == sweep.explain(budget=BUDGET).findings


def test_a_file_without_its_code_is_refused(tmp_path):
    dl.sweep(shop, price=[1, 2], reps=2).save(tmp_path / "shop.npz")
    with pytest.raises(ValueError, match="a file does not contain your code"):
        dl.load(tmp_path / "shop.npz").explain()


def test_the_nodes_of_a_cluster_are_run_again():
    class Pinger(dl.Node):
        def on_start(self):
            for peer in self.peers:
                self.send(peer, "ping")

        def on_ping(self, message):
            pass

    explanation = dl.Cluster([Pinger] * 3, duration="1s").run().explain("messages")
    assert "delay" in explanation.tried
    assert "nodes" not in explanation.tried


def test_a_comparison_explains_its_sweep():
    sweep = dl.sweep(shop, customers=[4, 8], reps=2)
    assert sweep.compare("customers").explain().findings == sweep.explain().findings
    with pytest.raises(ValueError, match="explain each sweep"):
        dl.compare(sweep, dl.sweep(shop, customers=[4, 8], price=5, reps=2)).explain()


def test_text_of_the_user_stays_text():
    sweep = dl.sweep("queueing.station", arrival_rate={"<i>low": 30, "<i>high": 60}, jobs=500, reps=3)
    html = sweep.explain(budget=BUDGET)._repr_html_()
    assert "&lt;i&gt;" in html
    assert "<i>" not in html


def test_wrong_arguments_and_a_cancelled_token():
    run = dl.run("queueing.station", jobs=500)
    with pytest.raises(KeyError, match="did you mean"):
        run.explain("latency_p9x")
    with pytest.raises(ValueError, match="budget"):
        run.explain(budget=0)
    token = dl.Token()
    token.cancel()
    with pytest.raises(dl.Cancelled):
        run.explain(token=token)


def test_a_sweep_of_a_model_whose_results_depend_on_a_setting():
    sweep = quietly(dl.sweep, "messaging.partitioned_log", max_in_flight=[1, 5], duration="3s", reps=2)
    assert sweep.explain(budget=BUDGET).flat_axis == "max_in_flight"


def test_an_axis_that_divides_a_small_share_is_not_called_flat():
    quorum = {"r": [1, 2], "w": 1, "delay": "exponential(20ms)", "reps": 8}
    sweep = quietly(dl.sweep, "replication.leaderless_quorum_kv", **quorum)
    weak, strong = sweep.mean("stale_fraction")
    assert 0.02 > weak > 5 * strong
    assert "stale_fraction" not in sweep.explain(budget=BUDGET).flat_columns


def test_no_default_is_blamed_for_too_few_runs():
    def noisy(random, size=1.0, offset=1.0):
        return {"answer": offset + size + 8 * random.random()}

    sweep = dl.sweep(noisy, size=[1, 6], reps=2)
    stats = sweep.stats("answer")
    assert stats["high"][0] > stats["low"][1]
    explanation = sweep.explain()
    assert (explanation.flat_axis, explanation.hiding) == (None, [])


def test_a_wait_is_shortened_to_show_what_it_costs():
    explanation = quietly(dl.run, "messaging.partitioned_log", produce_errors=0.05).explain(budget=10_000_000)
    (finding,) = (one for one in explanation.findings if one.name == "producer_backoff")
    assert finding.after < finding.before


def test_a_peak_is_not_moved_out_of_the_run():
    run = quietly(dl.run, "services.autoscaler", arrival_rate=900, startup_time="4min", peak_factor=2)
    assert 'period="250min"' not in [finding.argument for finding in run.explain().findings]


@pytest.mark.parametrize(
    ("model", "name", "value", "start"),
    [
        ("consensus.raft", "storage", "batched", "batched: "),
        ("services.graph", "bulkhead", "gradient", "gradient2 (Netflix) and gradient (Envoy): "),
        ("services.rate_limiter", "limiter", "leaky_bucket", "leaky_bucket delays"),
        ("links.rpc_ambiguity", "dedup", "key_ttl", "key: "),  # "key_ttl: the same, but ..."
        ("services.graph", "backoff", 0.5, "Wait before"),
    ],
)
def test_the_description_is_that_of_the_proposed_choice(model, name, value, start):
    assert describe_value(dl.models()[model].field(name), value).startswith(start)


def test_an_effect_that_the_budget_cannot_confirm_is_not_denied():
    def product(random, first=2.0, second=2.0, third=2.0):
        return {"answer": first * second * third + 0.01 * random.random()}

    explanation = dl.run(product).explain(budget=1_000_000)
    assert explanation.untried
    assert set(explanation.tried) == set(explanation.names)


def test_an_axis_that_moves_another_column_is_not_said_to_have_no_effect():
    limiters = {"limiter": ["leaky_bucket", "token_bucket"], "rate_limit": 1, "rate_burst": 21, "nodes": 1}
    sweep = quietly(dl.sweep, "services.rate_limiter", arrival_rate=0.2, duration="1h", reps=3, **limiters)
    explanation = sweep.explain(budget=BUDGET)
    assert "added_latency_mean" in explanation.moved_columns
    assert "no clear effect" not in str(explanation)


def test_the_columns_that_the_settings_move_come_first():
    run = quietly(dl.run, "messaging.partitioned_log", service="100ms", arrival_rate=38, duration=20)
    explanation = run.explain(budget=BUDGET)
    assert "latency_mean" not in explanation.moved_columns
    assert explanation.findings[0].column in ("end_to_end_p99", "peak_lag")


def test_a_duration_that_stands_for_jobs_is_shortened_but_not_below_a_wait():
    run = quietly(dl.run, "queueing.station", arrival_rate=80, patience="100s", duration=1000)
    assert 0.2 < run.explain(budget=BUDGET).length < 1


def test_the_budget_that_a_long_run_needs_is_named():
    run = dl.run("queueing.station", jobs=500)
    needed = run.explain(budget=1).budget_needed
    assert f"budget={needed:_}" in str(run.explain(budget=1))
    assert run.explain(budget=needed).tried


def test_a_share_is_not_raised_to_one_beyond_its_typical_range():
    field = dl.models()["queueing.quantile_pipeline"].field("quantile")
    alternatives = list_alternatives(Default("quantile", field, 0.99, is_main=True, is_load=False))
    assert [alternative.value for alternative in alternatives] == [0.995, 0.98]


def test_columns_that_repeat_the_load_do_not_count_as_moved():
    run = quietly(dl.run, "services.graph", arrival_rate=250, workers=4, jobs=2000)
    assert not {"offered", "goodput"} & set(run.explain(budget=10_000_000).moved_columns)

"""What-if on a graph of services: the file means the topology that one would write by hand."""

import math
import pickle
import re
from pathlib import Path

import numpy as np
import pytest
from scipy import stats

import distlab as dl
from distlab import cli

EXAMPLES = Path(__file__).resolve().parents[3] / "examples" / "whatif"
SHOP = """reps = 4
[parameters]
jobs = 300
[services.order-db]
workers = 1
service = "exponential(5ms)"
[services.web]
calls = ["order-db"]
"""
LISTED = re.sub(r"\[services\.(.*)\]", r'[[services]]\nname = "\1"', SHOP)
BY_HAND = "name=web, calls=db; name=db, service=exponential(5ms), workers={}"


@pytest.fixture
def write(tmp_path):
    def written(text=SHOP):
        (tmp_path / "shop.toml").write_text(text)
        return tmp_path / "shop.toml"

    return written


def by_hand(topology, **more):
    return dl.sweep("services.graph", topology=topology, jobs=300, reps=4, **more)["latency_mean"]


@pytest.mark.parametrize(
    "text",
    [
        SHOP + "[variants.two]\norder-db.workers = 2",
        SHOP + '[variants.two]\n"order-db.workers" = "2"',
        SHOP + "[variants.two]\nservices.order-db = { workers = 2 }",
        SHOP.replace('["order-db"]', '"order-db"') + "[variants.two.services.order-db]\nworkers = 2",
        LISTED + "[variants.two.order-db]\nworkers = 2",
    ],
)
def test_ways_to_write_the_same(write, text):
    w = dl.whatif(write(text))
    assert w.services == ["web", "order-db"] and list(w.changes["two"]) == ["order-db.workers"]
    assert w.sweep["latency_mean"].tolist() == [by_hand(BY_HAND.format(n)) for n in (1, 2)]


def test_each_service_of_a_tandem_is_its_own_queue(write):
    """Departures from M/M/c are Poisson (Burke), so the database is M/M/1 and then M/M/2."""
    text = SHOP.replace("300", "10000") + "workers = 1000"
    w = dl.whatif(write(text), {"order-db.workers": 2}, reps=12, confidence=0.999)
    one, two = 1 / (200 - 80), 0.005 / (1 - 0.2**2)
    for (_, low, high), exact in (
        (w.value("order-db.latency"), one),
        (w.value("order-db.latency_p99"), one * math.log(100)),
        (w.value("web.latency_mean"), one + 0.01),
        (w.difference("order-db.latency_mean"), two - one),
        (w.value("order-db.utilisation", w.labels[0]), 0.2),
    ):
        assert low < exact < high and high - low < 0.2 * abs(exact)
    assert w.ratio("order-db.utilisation")[0] == pytest.approx(0.5, rel=1e-3)


def test_intervals_are_those_of_paired_runs(write):
    w = pickle.loads(pickle.dumps(dl.whatif(write(), {"order-db.workers": 2})))
    name = "order-db.latency_p90"
    runs = [[w.sweep.replay(p, r).table("services")["utilisation"][1] for r in range(4)] for p in (1, 0)]
    low, high = stats.ttest_rel(*runs).confidence_interval()
    mean, *ends = w.difference("order-db.utilisation")
    assert mean == pytest.approx((low + high) / 2, rel=0.01) and high - low <= np.ptp(ends) < 2 * (high - low)
    compared = dl.compare(w.sweep, over="variant").difference(name)
    assert w.difference(name) == pytest.approx([compared[key][0] for key in ("mean", "low", "high")])


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_every_reader_gives_a_service_its_times(tmp_path):
    (tmp_path / "a.hgrm").write_text(
        "Value Percentile TotalCount 1/(1-Percentile)\n\n1.0 0.0 1 1.00\n4.0 0.5 500 2.00\n9.0 1.0 1000\n"
    )
    data = {
        "csv": {"path": EXAMPLES / "latency.csv", "column": "service_ms", "unit": "ms"},
        "prometheus": {"path": EXAMPLES / "canary.prom", "metric": "backend_service_seconds"},
        "hdr": {"path": tmp_path / "a.hgrm", "unit": "ms"},
        "buckets": {"edges": [0, 2, 4], "counts": [500, 500], "unit": "ms"},
        "percentiles": {"percentiles": {"50": "12ms", "100": "30ms"}},
    }
    services = {kind: {"service": {"kind": kind} | keys} for kind, keys in data.items()}
    base = {"services": services | {"web": {"calls": list(data)}}, "parameters": {"jobs": 1000}}
    w = dl.whatif(base, reps=10, confidence=0.999)
    assert len(w.base.laws) == 5
    for law, kind, _ in w.base.laws.values():
        _, low, high = w.value(f"{kind}.latency_mean")
        assert 0.9 * law.mean < low < law.mean < high, kind


def test_arrivals_come_from_a_log(write):
    log = EXAMPLES / "access.log"
    w = dl.whatif(write(f"arrivals = '{log}'\n{SHOP}"), {"arrival_rate": "arrivals * 0.5"})
    mine = dl.arrivals(log)
    mine["arrival_rate"] *= np.array([1, 0.5])
    assert w.sweep["latency_mean"].tolist() == by_hand(BY_HAND.format(1), **mine).tolist()


def test_a_variant_adds_a_service(write):
    cache = {"web.calls": "cache", "cache.calls": "order-db", "order-db.call_probability": 0.25}
    w = dl.whatif(write(), {"cached": cache})
    assert math.isnan(w.value("cache.calls")[0]) and w.service_rows("cached")[-1][1].startswith("none -> ")
    assert w.ratio("order-db.calls")[0] == pytest.approx(0.25, abs=4 * math.sqrt(0.25 * 0.75 / 1080))


def test_faults_name_their_service(write):
    text = SHOP + 'replicas = 3\nfault_scope = "replica"'
    for aim, nodes in (("order-db", [3]), ("web", [0, 1, 2]), ("web, replica=1", [1])):
        w = dl.whatif(write(text), {"faults": f"kind=crash, time=0, service={aim}"})
        assert w.sweep.replay(1).params["faults"]["node"].tolist() == nodes
        assert (w.sweep["success_ratio"][1] == 0) == (nodes != [1])
        assert (w.value("order-db.calls", w.labels[0])[0] == 0) == (aim == "web")


@pytest.mark.parametrize("name", ["cascade", "retry_storm", "gray_replica", "thundering_herd"])
def test_a_preset_is_a_base(name):
    w = dl.whatif({"preset": name, "parameters": {"jobs": 6000}}, reps=1)
    run = dl.run("services.graph", **dl.preset(name, jobs=6000))
    assert w.value("success_ratio")[0] == run.success_ratio < 1


def test_a_preset_owns_only_the_settings_that_the_base_and_its_variants_leave_alone():
    base = {"preset": "cascade", "parameters": {"jobs": 6000}}
    own_limit = {"services": {"shop": {"hedge_copies": 2}}}
    varied_limit = {"variants": {"tight": {"shop.hedge_copies": 2}}}
    for addition in (own_limit, varied_limit):
        with pytest.raises(ValueError, match="shop.hedge_copies has no effect") as refusal:
            dl.whatif(base | addition, reps=1)
        assert "bulkhead_limit" not in str(refusal.value)


def test_the_fault_of_a_preset_follows_its_service():
    w = dl.whatif({"preset": "gray_replica", "services": {"web": {"replicas": 3}}}, reps=1)
    assert w.sweep.params["faults"]["node"].tolist() == [3]


def test_the_command_asks_about_a_service(write, tmp_path, capsys):
    words = ["whatif", str(write()), "--set", "order-db.workers=2", "--metrics", "order-db.latency_p50"]
    page = tmp_path / "shop.html"
    assert cli.main([*words, "--assert", "order-db.utilisation < 30%", "--html", str(page)]) == 0
    assert re.search(r"^order-db .* 0\.\d+ -> 0\.\d+ \*", capsys.readouterr().out, re.MULTILINE)
    assert "order-db: Latency p50" in page.read_text() and "order-db.workers" in page.read_text()
    assert cli.main([*words, "--assert", "order-db.utilisation > base", "--format", "csv"]) == 1
    assert ",web.latency_p99," in capsys.readouterr().out
    assert cli.main([*words, "--assert", "orderdb.utilisation < 1"]) == 2
    assert "did you mean 'order-db'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("more", "text"),
    [
        ("wokers = 2", "line 9: services.web: .*did you mean 'workers'"),
        ("workers = 0", "line 9: services.web: workers = 0 is outside"),
        ('timeout = "2 apples"', "line 9: services.web: timeout"),
        ("balancer = 1", "line 9: services.web: balancer must be"),
        ('min_replicas = 9\nmax_replicas = 5\nautoscaler = "target"', "line 9: services.web: .*min_replicas"),
        ("workers =\xa02", r"this is no TOML: .*line 9.*workers =\\xa02"),
        ("retries = 2", "line 9: .*use max_attempts"),
        ("arrival_rate = 2", "line 9: .*whole graph"),
        ('service = { kind = "csv", path = "no.csv", column = 1, unit = "ms" }', "line 9: .*no file"),
        ('service = { path = "no.csv" }', "line 9: .*needs a kind"),
        ("[services.mail]", "line 9: .*nobody calls web or mail"),
        ('[services.a]\ncalls = ["wbe"]', "line 10: services.a: .*did you mean 'web'"),
        ("[services.a]\ncalls = 3", "line 10: .*must be names"),
        ('[services."a.b"]', "services: a name has letters"),
        ("[services]\nworkers = 3", "line 9: .*belong in .parameters."),
        ("[variants.x]\nwbe.workers = 3", "line 10: .*did you mean 'web'"),
        ("[variants.x.services.web]\nworkers = 0", "line 10: variants.x.web.workers: workers = 0"),
        ('[variants.x]\norder-db.calls = "web"', "line 10: .*cycle: web -> order-db -> web"),
        ('[variants.x]\ntopology = "name=a"', "line 10: .*cannot be set as well"),
        ('[variants.x]\narrival_rate = "arrivals * 2"', "line 10: .*a section .arrivals."),
        ('[[parameters.faults]]\nkind = "crash"\nservice = "wbe"', "line 9: .*did you mean 'web'"),
        ('[[parameters.faults]]\nkind = "crash"\nservice = "web"\nreplica = 0', "line 9: .*fault_scope"),
        ('[arrivals]\npath = "no.log"', "line 9: arrivals: there is no file"),
        ('[arrivals]\npth = "no.log"', "line 10: .*did you mean 'path'"),
    ],
)
def test_a_mistake_has_its_line(write, more, text):
    with pytest.raises((ValueError, TypeError, KeyError, OSError), match=f"^shop.toml: {text}") as caught:
        dl.whatif(write(SHOP + more))
    assert str(caught.value).count("shop.toml") == 1


@pytest.mark.parametrize(
    ("more", "text"),
    [
        ("timeout = 500", '"500ms" or "500s"'),
        ("[variants.web]\nworkers = 2", "write web.workers for this one"),
        ("workers = 9\n[variants.x]\nworkers = 2", "every service sets its own"),
        ('timeout = "200"', '"200ms" or "200s"'),
    ],
)
def test_what_is_ambiguous_or_has_no_effect_is_refused(write, more, text):
    with pytest.raises(ValueError, match=text):
        dl.whatif(write(SHOP + more))


@pytest.mark.parametrize(
    ("more", "text"),
    [
        ('[variants.x]\nfaults = "kind=crash, service=web, time=1h"', r"comes too late.*\(at point 1\)"),
        (
            '[variants.x]\nwarmup_fraction = 0.1\nfaults = [{kind="crash", node=0, time=0.01, duration=0.1}]',
            "comes too early",
        ),
    ],
)
@pytest.mark.may_warn("flat_axis", "unreached", "warmup")
def test_what_is_probably_not_meant(write, more, text):
    with pytest.warns(UserWarning, match=text):
        dl.whatif(write(SHOP + more))


def test_waiting_for_some_calls_makes_them_parallel(write):
    alone = dl.whatif(write(SHOP + "wait_for = 1"))
    named = dl.whatif(write(SHOP + 'wait_for = 1\ncall_order = "parallel"'))
    assert alone.sweep.provenance == named.sweep.provenance and not alone.warnings


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_retries_that_are_never_needed_are_named_only_if_a_variant_changes_them(write):
    file = write(SHOP.replace("jobs = 300", "jobs = 300\nmax_attempts = 2"))
    assert not dl.whatif(file, {"order-db.workers": 2}).warnings
    with pytest.warns(dl.DistlabWarning, match="changed nothing"):
        dl.whatif(file, {"max_attempts": 4})

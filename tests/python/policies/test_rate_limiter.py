"""Own rate limiters against the built-in ones, in a service and on nodes that share a limit."""

import numpy as np
import pytest

import distlab as dl
from distlab.policies.rate_limiter import LeakyBucket, TokenBucket
from guarded import GRAPH, SETTINGS, assert_same_in, assert_same_traces
from policies import assert_same
from staging import Staged

pytestmark = pytest.mark.may_warn("flat_axis", "setting: limiter", "setting: rate_limit")
NODES = "services.rate_limiter"
SMALL = {
    "nodes": 3,
    "tenants": 2,
    "arrival_rate": 300,
    "duration": 2,
    "warmup": 0,
    "rate_limit": 100,
    "pinned_share": 0.3,
}
FAULTS = "kind=crash, target=each, rate=1, duration=0.2s; kind=isolate, node=1, at=0.5s, lasts=0.4s"
TOKENS = {"limiter": "token_bucket", "rate_limit": 100, "rate_burst": 12}, {"limiter": TokenBucket(100, 12)}
LEAKY = TOKENS[0] | {"limiter": "leaky_bucket"}, {"limiter": LeakyBucket(100, 12)}


@pytest.mark.parametrize("setting", SETTINGS)
def test_the_leaky_bucket_is_equal_in_a_service(setting):
    assert assert_same_in(setting, *LEAKY).shed_ratio > 0


def test_the_token_bucket_is_equal_with_ties_and_in_traces():
    assert_same_in("ties", *TOKENS)
    assert_same_traces(*TOKENS)


@pytest.mark.parametrize("coordination", ["local", "split", "central", "gossip", "leased"])
@pytest.mark.parametrize("more", [{}, {"faults": FAULTS, "per_tenant": True}])
def test_the_examples_are_equal_however_nodes_share_the_limit(coordination, more):
    if more and coordination in ("central", "leased"):
        more = more | {"fail_open": True}
    for pair in [TOKENS] if coordination == "leased" else [TOKENS, LEAKY]:
        assert_same(NODES, *pair, coordination=coordination, **SMALL | more)


def test_gossip_is_equal_when_turns_outnumber_requests():
    assert_same(NODES, *TOKENS, coordination="gossip", gossip_interval="2ms", **SMALL)


def test_a_plain_class_is_a_limit_per_tenant():
    class Limiter:
        def __init__(self, rate, burst):
            self.rate, self.burst = rate, burst
            self.buckets = {}

        def allow(self, tenant, now):
            tokens, since = self.buckets.get(tenant, (self.burst, now))
            tokens = min(self.burst, tokens + (now - since) * self.rate)
            if tokens >= 1:
                self.buckets[tenant] = (tokens - 1, now)
            return tokens >= 1

    common = SMALL | {"coordination": "central", "keep": "decisions"}
    theirs = dl.run(NODES, per_tenant=True, rate_burst=12, **common)
    mine = dl.run(NODES, limiter=dl.policy(Limiter, rate=100, burst=12), **common)
    np.testing.assert_array_equal(mine.table("decisions")["wait"], theirs.table("decisions")["wait"])


def test_the_single_limiter_adds_neither_counts_nor_noise():
    class Coin:
        counters = ("heads",)
        heads = 0

        def allow(self, random):
            head = random.random() < 0.5
            self.heads += head
            return head

    run = dl.run(NODES, limiter=Coin, coordination="central", **SMALL)
    assert run["heads"] == run.admitted * SMALL["duration"]
    assert run.overshoot == run.false_rejects == run.violations == 0


def test_gossip_tells_each_node_of_each_admitted_request_once():
    heard = {node: [] for node in range(3)}

    class Witness(TokenBucket):
        def gossip(self, times, tenants, caller):
            heard[caller] += zip(times, tenants, strict=True)

    given = SMALL | {"rate_limit": 50}
    rows = dl.run(NODES, limiter=Witness(50, 5), coordination="gossip", keep="decisions", **given).table(
        "decisions"
    )
    admitted = [(round(row["time"] * 1e9) / 1e9, row["tenant"]) for row in rows[~np.isnan(rows["wait"])]]
    for news in heard.values():
        assert news == admitted[: len(news)] and news[-1][0] > 1.85


@pytest.mark.parametrize(
    ("coordination", "limiter", "message"),
    [
        ("split", lambda: True, r"needs a method split\(nodes\)"),
        ("gossip", lambda: True, r"needs a method gossip\(times\)"),
        ("leased", LeakyBucket, "cannot delay requests"),
        ("leased", lambda tenant: True, "tenant"),
    ],
)
def test_a_way_of_sharing_that_cannot_work_is_an_error(coordination, limiter, message):
    with pytest.raises((dl.PolicyError, TypeError, ValueError), match=message):
        dl.run(NODES, limiter=limiter, coordination=coordination)


def test_one_node_shares_nothing_and_has_no_closed_form():
    one_node = SMALL | {"nodes": 1, "pinned_share": 0}
    runs = dl.sweep(NODES, limiter=lambda: True, coordination=["split", "gossip"], reps=1, **one_node)
    assert not runs.mean("rejected").any() and np.isnan(runs.theory("admitted")).all()


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_a_rate_limit_that_the_policy_does_not_have_is_refused():
    dl.run(NODES, limiter=TokenBucket(rate=100), **SMALL)
    with pytest.raises(ValueError, match="rate_limit has no effect"):
        dl.run(NODES, limiter=TokenBucket(rate=1000), **SMALL)
    with pytest.warns(dl.DistlabWarning, match="rate_limit does not reach your own policy"):
        dl.run(NODES, limiter=lambda: True, coordination="leased", duration=0.1, warmup=0)


@pytest.mark.parametrize("coordination", ["split", "leased"])
def test_the_rate_of_a_policy_replaces_rate_limit(coordination):
    assert_same(NODES, *TOKENS, coordination=coordination, nodes=3, arrival_rate=300, duration=3)


def test_the_scene_speaks_of_neither_tokens_nor_rate_limit():
    staged = Staged(NODES, 1, SMALL | LEAKY[1] | {"arrival_rate": 90, "rate_limit": 777})
    captions = " ".join(moment.caption for moment in staged.scene.moments)
    assert "holds it" in captions and "one shared limiter would admit" in captions
    assert not any(word in captions for word in ("token", "bucket", "777"))


@pytest.mark.parametrize("wrong", [None, 0, 0.5])
def test_a_time_is_not_taken_for_a_verdict(wrong):
    with pytest.raises(dl.PolicyError, match="True to admit the request"):
        dl.run(GRAPH, limiter=lambda: wrong)

"""The presets of products say that a setting has no effect exactly when it has none.

Each case tries all combinations of some settings that depend on each other. The witness is the preset itself:
a setting has an effect if leaving it out changes the parameters of the model.
"""

import itertools
import re

import pytest

import distlab as dl
from distlab._base import notices
from distlab._real.products import PRODUCTS

pytestmark = pytest.mark.tier("quick")

WAITS = {"maxAttempts": [1, 3], "waitDuration": ["0ms", "100ms"]}
HASHED = {"balance": ["roundrobin", "leastconn", "random", "uri"], "hash-type": ["consistent"]}
# The product, a setting, values other than its default, and the settings that it depends on.
CASES = [
    ("nginx", "fail_timeout", ["5s", "1m"], {"max_fails": [0, 1, 3]}),
    ("nginx", "status", [503], {"proxy_next_upstream": ["error", "off", "http_503", "timeout http_503"]}),
    ("nginx", "proxy_next_upstream_tries", [1, 2], {"proxy_next_upstream": ["off", "error", "error off"]}),
    ("haproxy", "weight", [2, 10], HASHED),
    ("haproxy", "hash-type", ["consistent"], {"balance": HASHED["balance"]}),
    ("haproxy", "status", [503], {"retry-on": ["none", "conn-failure", "503", "empty-response 503"]}),
    ("haproxy", "option redispatch", ["on", 1], {"retries": [0, 1, 3]} | HASHED),
    ("haproxy", "timeout connect", ["999ms", "1s", "1500ms"], {"check": ["on"], "timeout check": [0, "1s"]}),
    (
        "rabbitmq",
        "prefetch_count",
        [1, 9],
        {"auto_ack": [True, False], "x-queue-type": ["classic", "quorum"]},
    ),
    (
        "rabbitmq",
        "x-overflow",
        ["reject-publish"],
        {"x-max-length": [None, 5], "consumers": [2], "prefetch_count": [1]},
    ),
    ("redis_lock", "appendfsync", ["no"], {"appendonly": ["yes", "no"]}),
    ("redis_lock", "appendonly", ["yes"], {"appendfsync": ["no", "everysec", "always"]}),
    ("resilience4j", "waitDuration", ["100ms"], {"maxAttempts": [1, 2, 3]}),
    ("resilience4j", "enableRandomizedWait", [True], WAITS),
    ("resilience4j", "enableExponentialBackoff", [True], WAITS),
    ("resilience4j", "randomizedWaitFactor", [0.25], {"enableRandomizedWait": [True, False]}),
    ("resilience4j", "exponentialBackoffMultiplier", [3], {"enableExponentialBackoff": [True, False]}),
    ("resilience4j", "exponentialMaxWaitDuration", ["1s"], {"enableExponentialBackoff": [True, False]}),
]


def derive(product, settings):
    """Return the model's parameters, or None if the settings are refused, and what is said of them."""
    with notices.recording(silent=True) as caught:
        try:
            parameters = PRODUCTS[product].parameters(settings)
        except (ValueError, TypeError):
            parameters = None
    return parameters, "\n".join(notice.sentence for notice in caught)


def combinations(choices):
    return [dict(zip(choices, values, strict=True)) for values in itertools.product(*choices.values())]


@pytest.mark.parametrize(("product", "name", "values", "others"), CASES)
def test_a_setting_is_called_idle_exactly_if_it_changes_no_parameter(product, name, values, others):
    claim = re.compile(rf"{name}( of .*)? has no effect")
    outcomes = set()
    for settings, value in itertools.product(combinations(others), values):
        before, warned_before = derive(product, settings)
        after, warned = derive(product, settings | {name: value})
        assert after and not claim.search(warned_before)
        assert bool(claim.search(warned)) == (after == before), (settings, value, warned)
        outcomes.add(after == before)
    assert outcomes == {True, False}


@pytest.mark.parametrize("status", [500, 503])
@pytest.mark.parametrize(
    ("product", "name", "keywords"),
    [
        ("nginx", "proxy_next_upstream", "error timeout http_500 http_503 invalid_header non_idempotent"),
        ("haproxy", "retry-on", "conn-failure empty-response 500 503 junk-response 0rtt-rejected"),
    ],
)
def test_a_keyword_is_called_idle_exactly_if_it_changes_no_parameter(product, name, keywords, status):
    first, *others = keywords.split()
    before, _ = derive(product, {name: first, "status": status})
    for keyword in others:
        after, warned = derive(product, {name: f"{first} {keyword}", "status": status})
        assert (f"{keyword} has no effect" in warned) == (after == before), keyword
        assert derive(product, {name: f"{keyword} {first}", "status": status}) == (after, warned)


@pytest.mark.parametrize(
    ("product", "name", "values", "others", "claim"),
    [
        (
            "etcd",
            "command-timeout",
            ["8s", "9s"],
            {"election-timeout": [1000, 2000, 5000]},
            "before command-timeout",
        ),
        ("haproxy", "option redispatch", [1, 2], HASHED, "option redispatch has no effect beyond"),
        (
            "haproxy",
            "timeout check",
            ["3s", "4s"],
            {"check": ["on"], "option httpchk": ["on", "off"]},
            "timeout check has no effect beyond",
        ),
        (
            "prometheus",
            "evaluation_interval",
            ["10s", "20s"],
            {"scrape_interval": ["5s", "30s"]},
            "each scrape",
        ),
        (
            "redis",
            "maxmemory-policy",
            ["noeviction", "volatile-lru"],
            {"EX": [None, 60]},
            "acts as noeviction",
        ),
    ],
)
def test_a_value_is_called_idle_exactly_if_another_does_the_same(product, name, values, others, claim):
    outcomes = set()
    for settings in combinations(others):
        before, _ = derive(product, settings | {name: values[0]})
        after, warned = derive(product, settings | {name: values[1]})
        assert before and after
        assert (claim in warned) == (after == before), settings
        outcomes.add(after == before)
    assert outcomes == {True, False}


@pytest.mark.parametrize("product", PRODUCTS)
def test_no_setting_that_acts_is_called_idle(product):
    defaults, warned = derive(product, {})
    assert defaults and not warned
    for setting, value in itertools.product(PRODUCTS[product].settings, ["0", "3", "2000", "true", "false"]):
        parameters, warned = derive(product, {setting.name: value})
        if re.search(rf"(^|: ){setting.name} has no effect(?! beyond)", warned, re.MULTILINE):
            assert parameters in (None, defaults), (setting.name, value)


def test_an_idle_setting_is_refused_unless_a_file_has_it_or_some_point_uses_it(tmp_path):
    with pytest.raises(ValueError, match="fail_timeout has no effect with max_fails=0; change that"):
        dl.preset("nginx", settings={"max_fails": 0, "fail_timeout": "5s"})
    dl.preset("nginx", settings={"max_fails": [0, 2], "fail_timeout": "5s"})
    (path := tmp_path / "nginx.conf").write_text(
        "upstream app { server a max_fails=0 fail_timeout=5s; }\n"
        "server { location / { proxy_pass http://app; } }"
    )
    assert "fail_timeout has no effect with max_fails=0" in dl.preset("nginx", settings=path).summary()

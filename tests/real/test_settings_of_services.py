"""Settings of proxies, brokers and libraries as people copy them, and those that do not take effect."""

import pytest

import distlab as dl


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("name", "copied", "clean"),
    [
        ("haproxy", {"check": "", "option httpchk": "GET /up"}, {"check": True, "option httpchk": True}),
        ("haproxy", {"option redispatch": ""}, {"option redispatch": True}),
        ("haproxy", {"option redispatch": "-1"}, {"option redispatch": True}),
        ("haproxy", {"option redispatch": 0}, {}),
        ("nginx_limit_req", {"nodelay": ""}, {"nodelay": True}),
        ("haproxy", {"version": "3.3.1-1~bpo13+1"}, {"version": "3.3"}),
        (
            "haproxy",
            {"balance": "uri", "hash-type": "consistent sdbm avalanche"},
            {"balance": "uri", "hash-type": "consistent"},
        ),
        ("nginx", {"method": "least_conn;", "max_fails": "3;"}, {"method": "least_conn", "max_fails": 3}),
        ("nginx", {"proxy_next_upstream": "timeout error;"}, {}),
        (
            "nginx",
            {"proxy_next_upstream": "error http_502 http_503;", "status": 503},
            {"proxy_next_upstream": "error http_500"},
        ),
        (
            "haproxy",
            {"retry-on": "all-retryable-errors"},
            {"retry-on": "conn-failure empty-response response-timeout 500"},
        ),
        ("nginx", {"proxy_read_timeout": "2m;"}, {"proxy_read_timeout": 120}),
        ("nginx_limit_req", {"rate": "10r/s;"}, {"rate": "10r/s"}),
    ],
)
def test_a_copied_value_reads_like_a_clean_one(name, copied, clean):
    assert dl.preset(name, settings=copied) == dl.preset(name, settings=clean)


@pytest.mark.parametrize(
    ("name", "others", "setting", "value", "text"),
    [
        ("haproxy", {}, "status", 503, "unless retry-on lists one"),
        ("haproxy", {"retries": 0}, "option redispatch", True, "with retries 0"),
        ("haproxy", {}, "hash-type", "consistent", "without a balance by hash"),
        ("haproxy", {}, "weight", 100, "with balance roundrobin"),
        ("nginx", {"max_fails": 0}, "fail_timeout", "30s", "with max_fails=0"),
        ("nginx", {"proxy_next_upstream": "off"}, "proxy_next_upstream_tries", 3, "proxy_next_upstream off"),
        ("rabbitmq", {}, "x-overflow", "reject-publish", "without x-max-length"),
        ("rabbitmq", {"auto_ack": True}, "prefetch_count", 10, "with auto_ack"),
        ("resilience4j", {}, "exponentialBackoffMultiplier", 2, "without enableExponentialBackoff"),
        ("resilience4j", {}, "exponentialMaxWaitDuration", "2s", "without enableExponentialBackoff"),
        ("resilience4j", {}, "randomizedWaitFactor", 0.2, "without enableRandomizedWait"),
        ("redis_lock", {}, "appendfsync", "no", "unless appendonly is yes"),
        ("resilience4j", {"maxAttempts": 1}, "waitDuration", "2s", "without a retry that waits"),
        ("resilience4j", {"waitDuration": 0}, "enableRandomizedWait", True, "without a retry that waits"),
        ("haproxy", {"check": True}, "timeout check", "1s", "unless option httpchk"),
    ],
)
def test_a_setting_that_the_product_ignores_is_refused(name, others, setting, value, text):
    with pytest.raises(ValueError, match=f"{setting} has no effect.*{text}"):
        dl.preset(name, settings=others | {setting: value})


@pytest.mark.parametrize(
    ("name", "others", "setting", "value", "text"),
    [
        ("haproxy", {}, "retry-on", "conn-failure 503", "failing servers reply with 500"),
        ("haproxy", {}, "retry-on", "conn-failure junk-response", "no such failure"),
        ("nginx", {}, "proxy_next_upstream", "error timeout http_502", "failing servers reply with 500"),
        ("nginx", {}, "proxy_next_upstream", "error timeout non_idempotent", "are idempotent"),
        ("haproxy", {}, "timeout connect", "5s", "without timeout check"),
        ("prometheus", {}, "evaluation_interval", "15s", "once for each scrape"),
        ("kafka", {}, "min.insync.replicas", 2, "capped at the 1 replica"),
        ("kafka", {}, "group.consumer.session.timeout.ms", 50000, "only with group.protocol=consumer"),
        ("etcd", {"command-timeout": "7s"}, "command-timeout", "1m30s", "fails a request after 7 s"),
        ("prometheus", {"scrape_interval": "5m"}, "evaluation_interval", "2m", "once for each scrape"),
        ("kafka", {}, "flush.ms", 1000, "unless log.flush.scheduler.interval.ms"),
    ],
)
def test_a_setting_that_changes_no_parameter_gets_a_warning(name, others, setting, value, text):
    with pytest.warns(dl.DistlabWarning, match=text):
        preset = dl.preset(name, settings=others | {setting: value})
    assert preset == dl.preset(name, settings=others)

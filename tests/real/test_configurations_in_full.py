"""gRPC's service config is read, and no preset takes a configuration that it can read only in part."""

import copy
import json
import random
import re

import pytest

import distlab as dl
from distlab._real.products import PRODUCTS

RETRIES = {"maxAttempts": 4, "initialBackoff": "0.1s", "maxBackoff": "1s", "backoffMultiplier": 2}
POLICY = RETRIES | {"retryableStatusCodes": ["UNAVAILABLE"]}
THROTTLING = {"maxTokens": 10, "tokenRatio": 0.1}
CONFIG = {
    "loadBalancingConfig": [{"round_robin": {}}, {"pick_first": {}}],
    "methodConfig": [{"name": [{}], "timeout": "2s", "waitForReady": False, "retryPolicy": POLICY}],
    "retryThrottling": THROTTLING,
}
METHODS = [
    {"name": [{}], "timeout": "1s"},
    {"name": [{"service": "shop.Cart"}, {"service": "shop.Pay", "method": "Get"}], "retryPolicy": POLICY},
    {"name": [{"service": "shop.Cart", "method": "Add"}], "timeout": "3s"},
]
EJECTION = {
    "interval": "5s",
    "successRateEjection": {},
    "childPolicy": [{"least_request": {"choiceCount": 3}}],
}


def as_file(config):
    return json.dumps(config, indent=1) + "\n"


def channel(config, **more):
    return dl.preset("grpc", settings=as_file(config), **more)


def test_a_service_config_gives_what_its_settings_give():
    yaml = pytest.importorskip("yaml", reason="optional: yaml")
    flat = RETRIES | THROTTLING | {"loadBalancingConfig": "round_robin", "timeout": "2s"}
    for source in (as_file(CONFIG), CONFIG, yaml.safe_dump(CONFIG)):
        assert dict(dl.preset("grpc", settings=source)) == dict(dl.preset("grpc", settings=flat))
    assert channel(CONFIG)["max_attempts"] == 4


def test_the_instance_chooses_one_entry_and_entries_do_not_inherit():
    config = {"methodConfig": METHODS}
    expected = {"default": (1, 1), "shop.Cart": (None, 4), "shop.Pay/Get": (None, 4), "shop.Cart/Add": (3, 1)}
    for instance, values in expected.items():
        preset = channel(config, instance=instance)
        assert (preset["deadline"], preset["max_attempts"]) == values
    with pytest.raises(ValueError, match="several methods: default, shop.Cart, shop.Pay/Get, shop.Cart/Add"):
        channel(config)
    assert channel({"methodConfig": METHODS[1:2]})["max_attempts"] == 4


def test_outlier_detection_wraps_its_child_policy():
    config = {"loadBalancingConfig": [{"outlier_detection_experimental": EJECTION}]}
    flat = {
        "loadBalancingConfig": "least_request",
        "choiceCount": 3,
        "interval": 5,
        "successRateEjection": True,
    }
    preset = channel(config | {"loadBalancingPolicy": "pick_first"})
    assert dict(preset) == dict(dl.preset("grpc", settings=flat))


@pytest.mark.parametrize(
    ("method", "text"),
    [
        ({"name": [{}], "hedgingPolicy": {"maxAttempts": 3}}, "hedgingPolicy: this is left out"),
        ({"name": [{}], "retryPolicy": POLICY | {"retryableStatusCodes": ["ABORTED"]}}, "status codes"),
        ({"retryPolicy": POLICY}, "gRPC skips an entry of methodConfig that has no name"),
    ],
)
def test_what_a_method_leaves_out_gets_a_warning(method, text):
    with pytest.warns(dl.DistlabWarning, match=text):
        channel({"methodConfig": [method], "loadBalancingPolicy": "round_robin"})


@pytest.mark.parametrize(
    ("config", "text"),
    [
        ({"methodConfig": [{"name": [{}], "retryPolicy": RETRIES}]}, "also needs retryableStatusCodes"),
        ({"methodConfig": [METHODS[0]] * 2}, "names 'default' more than once"),
        ({"methodConfig": [{"name": [{"method": "Get"}]}]}, "a method, but no service"),
        ({"loadBalancingConfig": [{"ring_hash": {}}, {"round_robin": {}}]}, "expected one of pick_first"),
        ({"loadBalancingConfig": [{"round_robin": {}, "pick_first": {}}]}, "an object with one key"),
        (
            {"retryThrottling": THROTTLING, "client": CONFIG},
            "maxAttempts in client.methodConfig.N.retryPolicy",
        ),
    ],
)
def test_a_service_config_that_cannot_be_simulated_is_refused(config, text):
    with pytest.raises(ValueError, match=re.escape(text)):
        channel(config)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_damaged_service_config_is_read_or_refused():
    rng = random.Random(1)
    whole = CONFIG | {"methodConfig": METHODS, "loadBalancingConfig": [{"outlier_detection": EJECTION}]}
    read_count = 0
    for _ in range(300):
        config = node = copy.deepcopy(whole)
        while True:
            key = rng.choice(list(node) if isinstance(node, dict) else range(len(node)))
            if not (isinstance(node[key], (dict, list)) and node[key] and rng.random() < 0.75):
                break
            node = node[key]
        node[key] = rng.choice([None, {}, [], [{}], [[]], "", "x", -1, True, {"name": {}}])
        try:
            read_count += (
                dl.preset("grpc", settings=as_file(config), instance="shop.Cart")["max_attempts"] == 4
            )
        except ValueError as error:
            assert str(error).startswith("preset grpc: "), config
    assert read_count > 50


@pytest.mark.parametrize(
    ("preset", "config", "setting", "value"),
    [
        ("redis", {"save": "60 1", "master": {"maxmemory-samples": 9}}, "maxmemory-samples", 9),
        ("redis", {"save": "60 1", "command": "redis-server --maxmemory 1gb"}, "maxmemory", "1gb"),
        ("redis", {"save": "60 1", "data": {"redis.conf": "port 1\nmaxmemory 1gb\n"}}, "maxmemory", "1gb"),
        ("zookeeper", {"dataDir": "/d", "env": ["A=1", "ZOO_TICK_TIME=500"]}, "tickTime", 500),
        ("zookeeper", {"dataDir": "/d", "env": [{"name": "ZOO_SYNC_LIMIT", "value": 9}]}, "syncLimit", 9),
        ("postgresql_standby", {"wal_level": "replica", "args": ["-c", "synchronous_commit=off"]},
         "synchronous_commit", "off"),
        ("memberlist", {"GossipNodes": 4, "lan": {"ProbeInterval": "2s"}}, "ProbeInterval", "2s"),
        ("kafka", {"linger.ms": 5, "shop.kafka.acks": 0}, "producer.acks", 0),
    ],
)  # fmt: skip
@pytest.mark.may_warn("input")
def test_a_setting_in_an_unread_place_must_be_given(preset, config, setting, value):
    setting = PRODUCTS[preset].setting(setting).name
    with pytest.raises(ValueError, match=re.escape(f"settings=[FILE, {{{setting!r}: VALUE}}]")):
        dl.preset(preset, settings=as_file(config))
    assert dl.preset(preset, settings=[as_file(config), {setting: value}]).settings[setting] == value


@pytest.mark.parametrize(
    "product", [product for product in PRODUCTS.values() if product.settings], ids=lambda p: p.name
)
def test_no_preset_overlooks_a_setting_below_an_unknown_key(product):
    def read_below(setting, value):
        try:
            return setting.value(value) != setting.value(setting.default)
        except (ValueError, TypeError, KeyError):
            return False

    for setting in product.settings:
        value = next((value for value in ("7", "off", "on") if read_below(setting, value)), None)
        if value and not setting.in_product:
            with pytest.raises(ValueError):
                dl.preset(
                    product.name,
                    settings=as_file({setting.name: setting.default, "our.kafka": {setting.name: value}}),
                )


@pytest.mark.may_warn("input")
def test_an_unread_setting_is_harmless_if_its_value_is_simulated():
    config = {"GossipNodes": 4, "old": {"GossipNodes": 4, "password": "secret"}}
    assert dl.preset("memberlist", settings=as_file(config))["fanout"] == 4


ETCD_SERVICE = {"command": "etcd --name a --heartbeat-interval 200"}
HEALTH_CHECK = {"test": ["CMD", "etcdctl", "--command-timeout=1s", "endpoint", "health"]}
RULE = {"alert": "Errors", "expr": "rate(bad[5m]) / rate(all[5m]) > 0.05", "for": "5m"}
TEXTS = {"labels": {"interval": "5m"}, "annotations": {"description": "scrape_interval is too long"}}


@pytest.mark.parametrize(
    ("preset", "plain", "full"),
    [
        ("etcd", {"services": {"db": ETCD_SERVICE}},
         {"services": {"db": ETCD_SERVICE | {"healthcheck": HEALTH_CHECK}}}),
        ("etcd", {"services": {"db": ETCD_SERVICE}},
         {"services": {"db": ETCD_SERVICE, "app": {"environment": {"APP_ENDPOINTS": "db:2379"}}}}),
        ("prometheus", {"groups": [{"rules": [RULE]}]}, {"groups": [{"rules": [RULE | TEXTS]}]}),
        ("prometheus", {"scrape_configs": [{"job_name": "a"}]},
         {"scrape_configs": [{"job_name": "a", "params": {"interval": ["30s"]}}]}),
        ("rabbitmq", {"listeners.tcp.1": 5672}, {"listeners.tcp.1": 5672, "mqtt.prefetch": 10}),
    ],
)  # fmt: skip
@pytest.mark.may_warn("input")
def test_a_namesake_of_a_setting_is_no_reason_to_refuse_a_file(preset, plain, full):
    assert dict(dl.preset(preset, settings=as_file(full))) == dict(dl.preset(preset, settings=as_file(plain)))


@pytest.mark.parametrize(
    "text",
    [
        "datastax-java-driver {\n  basic.request {\n    timeout = 5 seconds\n    consistency = ALL\n  }\n}\n",
        "consistency = ALL\nspring.cassandra.request.timeout = 5s\n",
    ],
)
def test_the_timeout_of_cassandras_driver_is_not_skipped(text):
    with pytest.raises(ValueError, match=re.escape("{'basic.request.timeout': VALUE}")):
        dl.preset("cassandra", settings=text)
    preset = dl.preset("cassandra", settings=[text, {"basic.request.timeout": "5s"}])
    assert (preset["op_timeout"], preset["r"]) == (5, 3)


ANY_METHOD = {"name": [{}]}
JOB = {"job_name": "api"}


@pytest.mark.parametrize(
    ("preset", "config", "text"),
    [
        ("grpc", {"timeout": "0.02s", "methodConfig": [ANY_METHOD]}, "timeout at the top"),
        ("grpc", {"retryPolicy": POLICY, "methodConfig": [ANY_METHOD]}, "retryPolicy.maxAttempts at the top"),
        ("grpc", {"methodConfig": [ANY_METHOD | RETRIES]}, "maxAttempts in a method"),
        ("grpc", {"methodConfig": [ANY_METHOD | {"retryThrottling": THROTTLING}]}, "maxTokens in a method"),
        ("grpc", {"methodConfig": [ANY_METHOD | {"retryPolicy": POLICY | {"timeout": "1s"}}]}, "timeout in"),
        ("grpc", {"loadBalancingConfig": [{"round_robin": {"timeout": "1s"}}]}, "timeout in round_robin"),
        ("prometheus", {"global": {"scrape_interval": "1m", "group_wait": "1s"}}, "group_wait in global"),
        ("prometheus", {"scrape_configs": [JOB | {"evaluation_interval": "1s"}]}, "in a job"),
        ("prometheus", {"groups": [{"name": "all", "for": "1m", "rules": [RULE]}]}, "for in a group"),
        ("prometheus", {"groups": [{"name": "all", "rules": [RULE | {"interval": "1s"}]}]}, "in a rule"),
        ("rabbitmq", {"queues": [{"name": "jobs", "arguments": {"max-length": 5}}]}, "in the arguments"),
        ("rabbitmq", {"policies": [{"name": "all", "definition": {"x-max-length": 5}}]}, "in a policy"),
    ],
)
def test_a_setting_at_a_path_that_the_product_does_not_read_is_refused(preset, config, text):
    with pytest.raises(ValueError, match=f"a place that is not read: .*{text}"):
        dl.preset(preset, settings=as_file(config))

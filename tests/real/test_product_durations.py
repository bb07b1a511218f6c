"""Each product's durations: what its own parser accepts, with which value, and what it refuses."""

import numpy as np
import pytest

import distlab as dl
from distlab._real.products import PRODUCTS

HOUR, DAY = 3600, 86_400
# (preset, setting): the seconds of accepted values, refused values, and words of the error for the first
GRAMMARS = {
    ("etcd", "command-timeout"): (
        {"1m30s": 90, "1.5h": 5400, "30s1m": 90, "+.5s": 0.5, "250µs": 0.00025, "9ns": 9e-9, "0": 0, 2: 2},
        ["5", "1d", "5 s", "1min", "5S", "1e3s", ".s", "-1s", "2562048h"],
        "a duration of Go",
    ),
    ("etcd", "election-timeout"): (
        {"1500": 1.5, "0x400": 1.024, 2e3: 2},
        ["1s", "1e3", 1000.5],
        "without a unit",
    ),
    ("etcd_coordination", "ttl"): ({"60": 60}, ["60s", "6e1"], "whole number of seconds"),
    ("grpc", "timeout"): (
        {"0.5s": 0.5, "30s": 30, ".5s": 0.5, "1.s": 1, "1.000000001s": 1.000000001, 0.1 + 0.2: 0.3},
        ["500ms", "1m", "0.5", "1 s", "1e3s", "0.0000000001s", "s", "315576000001s"],
        "the only unit is s",
    ),
    ("grpc", "MaxDelay"): ({"2m": 120, "500ms": 0.5}, ["120"], "a duration of Go"),
    ("memberlist", "ProbeInterval"): ({"1s500ms": 1.5, 2: 2}, ["2", "1 s"], "a duration of Go"),
    ("cassandra", "basic.request.timeout"): (
        {"3 seconds": 3, "1 second": 1, "2m": 120, "1.5 s": 1.5, "500": 0.5, "5 millis": 0.005, "1e3ms": 1},
        ["3 sec", "2min", "3 Seconds", "1m30s", "1w", "seconds"],
        "a duration of HOCON",
    ),
    ("cassandra", "max_hint_window"): (
        {"3h": 3 * HOUR, "90m": 5400, "1d": DAY, 500: 0.5},
        ["500", "1.5h", "3 h", "3H", "500us", "1h30m", "25d"],
        "with ms, s, m, h or d",
    ),
    ("zookeeper", "tickTime"): (
        {"2000": 2, np.int64(500): 0.5},
        ["2s", "2000.0", "0", 2**31],
        "without a unit",
    ),
    ("postgresql_read_committed", "lock_timeout"): (
        {
            "2min": 120,
            "1.5 s": 1.5,
            "1e3": 1,
            "0x10": 0.016,
            "010": 0.008,
            "1600us": 0.002,
            "0.51d": 12 * HOUR,
        },
        ["2m", "1S", "1 second", "1min30s", "5ns", "1w", "08", "25d"],
        "us, ms, s, min, h or d",
    ),
    ("postgresql_standby", "wal_writer_delay"): ({"10s": 10}, ["11s", "400us"], "at most 10000 ms"),
    ("mysql_serializable", "innodb_lock_wait_timeout"): (
        {"5": 5, "1m": 2**20},
        ["5s", "1.5"],
        "without a unit",
    ),
    ("redis", "EX"): ({"60": 60}, ["60s", "1.5", "0"], "whole number of seconds"),
    ("redis_lock", "PX"): ({"1500": 1.5}, ["30s", "0"], "whole number of milliseconds"),
    ("rabbitmq", "x-message-ttl"): (
        {"60000": 60, 0: 0},
        ["60s", "1e3", 10**12],
        "whole number of milliseconds",
    ),
    ("kafka", "transaction.timeout.ms"): ({"10000": 10}, ["10s", "1e4"], "whole number of milliseconds"),
    ("haproxy", "timeout server"): (
        {"1500": 1.5, "2m": 120, "1500us": 0.002, "1d": DAY, "5sec": 5, "1m30s": 60},
        ["1.5s", "5 s", "5S", "1w", "5ns", "+5s", "25d"],
        "us, ms, s, m, h or d",
    ),
    ("nginx", "proxy_read_timeout"): (
        {"60": 60, "1m30s": 90, "1h 30m": 5400, "1m30": 90, "1s500ms": 1.5, "5ms": 0.005, "1w": 7 * DAY},
        ["1.5s", "30s1m", "1min", "1M", "1y", "5us", "s"],
        "w, d, h, m, s, ms in this order",
    ),
    ("nginx", "fail_timeout"): ({"1M": 30 * DAY, "10s;": 10}, ["500ms", 0.5], "y, M, w, d, h, m, s in"),
    ("resilience4j", "waitDurationInOpenState"): (
        {"500": 0.5, "2M": 120, "5S": 5, "1d": DAY, "PT0,5S": 0.5, "p1dt1m": DAY + 60},
        ["1.5s", "5 s", "2min", "1m30s", "P1W", "PT1.5M", "PT", "P1DT"],
        "a duration of Spring",
    ),
    ("prometheus", "for"): (
        {"1h30m": 5400, "5ms": 0.005, "0": 0},
        ["30", "1.5h", "30m1h", "300y"],
        '"1h30m"',
    ),
}


@pytest.mark.parametrize(("preset", "name"), GRAMMARS)
def test_a_duration_is_read_as_by_its_product(preset, name):
    accepted, refused, words = GRAMMARS[preset, name]
    setting = PRODUCTS[preset].setting(name)
    assert {value: setting.value(value) for value in accepted} == accepted
    for value in [*refused, "", "\u0661s", "9" * 5000, "1e999", float("nan"), -1, True]:
        with pytest.raises(ValueError, match="expected") as error:
            setting.value(value)
        assert value != refused[0] or words in str(error.value)


def test_the_timeout_of_cassandras_driver_may_be_spelt_out():
    assert dl.preset("cassandra", settings={"basic.request.timeout": "3 seconds"})["op_timeout"] == 3


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(
    ("preset", "file", "text", "valid", "invalid", "parameter"),
    [
        (
            "grpc",
            "a.json",
            '{"methodConfig": [{"name": [{}], "timeout": %s}]}',
            '"0.5s"',
            '"500ms"',
            "deadline",
        ),
        ("grpc", "a.json", '{"methodConfig": [{"name": [{}], "timeout": %s}]}', '"0.5s"', "0.5", "deadline"),
        ("cassandra", "a.yaml", "read_request_timeout: %s", "500ms", "500", "read_timeout"),
        ("cassandra", "a.yaml", "read_request_timeout_in_ms: %s", "500", "500ms", "read_timeout"),
        ("etcd", "a.yml", "backend-batch-interval: %s", "500000000", "500ms", "backend_interval"),
        ("etcd", "a.env", "ETCD_BACKEND_BATCH_INTERVAL=%s", "500ms", "500000000", "backend_interval"),
        ("postgresql_read_committed", "a.conf", "lock_timeout = %s", "'0.5 s'", "0.5 s", "lock_timeout"),
        ("postgresql_read_committed", "a.conf", "lock_timeout = %s", "500ms # 'x'", "0.5s", "lock_timeout"),
    ],
)
def test_a_file_is_refused_if_its_product_refuses_it(preset, file, text, valid, invalid, parameter, tmp_path):
    (path := tmp_path / file).write_text(text % valid)
    assert dl.preset(preset, settings=path)[parameter] == 0.5
    path.write_text(text % invalid)
    with pytest.raises(ValueError, match=f"{file}, line 1: .*(timeout|interval|_ms): expected"):
        dl.preset(preset, settings=path)


def test_cassandras_old_names_take_milliseconds_as_the_command_line_gives_them():
    assert dl.preset("cassandra", settings={"read_request_timeout_in_ms": "500"})["read_timeout"] == 0.5


def test_the_part_of_a_time_that_haproxy_ignores_is_named():
    with pytest.warns(dl.DistlabWarning, match="HAProxy reads timeout server 1m30s as 1m"):
        assert dl.preset("haproxy", settings={"timeout server": "1m30s"})["timeout"] == 60

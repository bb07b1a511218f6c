"""Schedules of probes, probes that only connect, and the presets of HAProxy and nginx."""

import numpy as np
import pytest

import distlab as dl

MODEL = "services.load_balancer"
FARM = {"servers": 4, "offered_load": 0.001, "warmup": 0, "duration": 100}
HTTP = {"check": True, "option httpchk": True, "timeout server": "10m"}
WAITING = {"health_schedule": "fixed_delay", "health_interval": 2, "panic_threshold": 0}


def rows(preset, reps=200, **changes):
    return dl.sweep(preset, **changes, reps=reps, seed=1, threads=1).array.reshape(-1)


def fault(kind, duration=60):
    return f"kind={kind}, node=0, time=11, duration={duration}"


@pytest.mark.parametrize(
    ("kind", "settings", "least"),
    [
        ("crash", {}, 2 * 2),
        ("pause", {}, 3 * 2 + 2 * 2),
        ("pause", {"timeout check": "1s", "version": "3.3"}, 3 * 1 + 2 * 2),
        ("pause", {"timeout check": "1s"}, 3 * 2 + 2 * 2),
        ("pause", {"timeout check": 500, "timeout connect": "1s", "version": 2.6}, 3 * 1 + 2 * 2),
        ("pause", {"timeout check": "5s", "version": "2.6.12"}, 3 * 5 + 2 * 2),
        ("pause", {"fastinter": 100, "fall": 4}, 4 * 2 + 3 * 0.1),
        ("crash", {"option httpchk": False, "downinter": "9s"}, 2 * 2),
    ],
)
@pytest.mark.may_warn("left_out")
def test_ejection_takes_the_timeouts_the_delays_between_them_and_a_part_of_an_interval(kind, settings, least):
    times = rows(dl.preset("haproxy", settings=HTTP | settings), **FARM, faults=fault(kind))["time_to_eject"]
    assert least <= times.min() < least + 0.1
    assert least + 1.9 < times.max() <= least + 2


@pytest.mark.parametrize("queued", [{}, {"probe_queued": True, "service": "1ms"}])
def test_a_server_returns_after_the_down_interval_and_the_fast_ones(queued):
    settings = HTTP | {"inter": "1s", "downinter": "20s", "fastinter": "3s", "rise": 4, "fall": 1}
    preset = dl.preset("haproxy", settings=settings, **FARM, **queued, faults=fault("crash", 5))
    table = dl.run(preset, keep="server_load", interval=0.1, seed=1).table("server_load")
    out = table[(table["server"] == 0) & (table["healthy"] == 0)]
    assert 0.1 * len(out) == pytest.approx(20 + 3 * 3, abs=0.11)


def test_a_probe_that_only_connects_misses_a_pause():
    preset = dl.preset("haproxy", settings=HTTP | {"option httpchk": False}, **FARM, faults=fault("pause"))
    assert not rows(preset, 10)["ejections"].any()


@pytest.mark.parametrize(
    ("check", "kind", "least"),
    [
        ("shallow", "pause", 3 * 3 + 2 * 2),
        ("shallow", "crash", 4),
        ("connect", "crash", 4),
        ("connect", "pause", None),
    ],
)
def test_the_graph_has_the_same_probes(check, kind, least):
    probes = WAITING | {"health_check": check, "health_timeout": 3}
    load = {"replicas": 2, "fault_scope": "replica", "arrival_rate": 10, "jobs": 500, "interval": 0.1}
    table = dl.run("services.graph", **probes, **load, faults=fault(kind), keep="replica_load").table(
        "replica_load"
    )
    out = table["time"][table["healthy"] == 0] - 11
    assert len(out) == 0 if least is None else least - 0.1 <= out.min() <= least + 2


def ring_shares(hosts, points):
    """The arcs that lie nearer to a point of each host than to any other."""
    x = np.array([4096 * (host + 1) + k for host in hosts for k in range(points)], np.uint32)
    x = x * 4097 + 0x7ED55D16
    x = x ^ 0xC761C23C ^ (x >> 19)
    x = x * 33 + 0x165667B1
    x = (x + 0xD3A2646C) ^ (x * 512)
    x = x * 9 + 0xFD7046C5
    x = (x ^ 0xB55A4F09 ^ (x >> 16)) * np.uint32(3221225473)
    order = np.argsort(x)
    arcs = (np.roll(x[order], -1) - np.roll(x[order], 1)) / 2**33
    return np.bincount(np.array(hosts)[order // points], arcs)


@pytest.mark.parametrize(("weight", "hosts"), [(1, range(5)), (256, range(5)), (1, range(1, 5))])
@pytest.mark.may_warn("left_out")
def test_one_draw_follows_the_arcs_of_the_ring(weight, hosts):
    down = {"faults": "kind=crash, node=0, time=0, duration=500"} if hosts[0] else {}
    settings = {"balance": "random(1)", "weight": weight, "check": bool(down)}
    preset = dl.preset("haproxy", settings=settings, servers=5, offered_load=0.4, duration=400, **down)
    calls = dl.run(preset, keep="servers", seed=1).table("servers")["calls"]
    assert calls / calls.sum() == pytest.approx(ring_shares(hosts, 16 * weight), abs=0.006)


def test_distinct_draws_from_the_ring_see_every_server():
    farm = {"servers": 3, "offered_load": 0.8, "duration": 100}
    drawn = {"balancer_draw": "haproxy_ring", "balancer_points": 1, "balancer_distinct": True}
    ring = rows(MODEL, 30, **farm, balancer="least_request", balancer_choices=3, **drawn)["latency_mean"]
    everyone = rows(MODEL, 30, **farm, balancer="least_connections")["latency_mean"]
    assert ring.mean() == pytest.approx(everyone.mean(), rel=0.03)


def test_nginx_tries_a_crashed_server_every_eleven_seconds_and_loses_no_request():
    farm = FARM | {"offered_load": 0.1, "duration": 150}
    found = rows(dl.preset("nginx"), 5, **farm, faults=fault("crash", 105))
    assert (found["ejections"] == 10).all()
    assert (found["success_ratio"] == 1).all()


def test_with_a_fail_timeout_of_zero_nginx_tries_it_every_second():
    farm = FARM | {"offered_load": 0.5, "duration": 40}
    found = rows(dl.preset("nginx", settings={"fail_timeout": 0}), 3, **farm, faults=fault("crash", 20))
    assert found["ejections"] == pytest.approx(20, abs=1)


@pytest.mark.parametrize(("burst", "nodelay"), [(0, False), (5, False), (5, True)])
def test_limit_req_decides_as_the_counter_of_nginx(burst, nodelay):
    preset = dl.preset("nginx_limit_req", settings={"rate": "100r/m", "burst": burst, "nodelay": nodelay})
    table = dl.run(preset, arrival_rate=2, duration=200, warmup=0, keep="decisions").table("decisions")
    excess, last, waits = 0.0, -np.inf, []
    for now in table["time"]:
        new = max(0, excess - 1.666 * (now - last) + 1)
        waits.append(np.nan if new > burst else 0 if nodelay else new / 1.666)
        excess, last = (excess, last) if new > burst else (new, now)
    assert table["wait"] == pytest.approx(waits, abs=1e-6, nan_ok=True)


@pytest.mark.parametrize(
    ("name", "settings", "some"),
    [
        ("haproxy", {"version": 3.3}, {"balancer": "least_request", "balancer_points": 16}),
        ("haproxy", {}, {"balancer": "round_robin", "max_attempts": 4, "redispatch": None}),
        ("haproxy", {"option redispatch": True, "timeout server": "1m"}, {"max_attempts": 4, "timeout": 60}),
        (
            "haproxy",
            {"balance": "hdr(host)", "hash-type": "consistent", "hash-balance-factor": 150},
            {"balancer": "bounded", "balancer_bound": 1.5},
        ),
        ("nginx", {"method": "random two"}, {"balancer": "least_request", "balancer_distinct": True}),
        ("nginx", {"method": "hash $uri consistent", "proxy_next_upstream": "off"}, {"max_attempts": 1}),
    ],
)
@pytest.mark.may_warn("left_out")
def test_what_the_presets_derive(name, settings, some):
    preset = dl.preset(name, settings=settings)
    assert preset.items() >= some.items()
    assert dl.run(preset, offered_load=0.1, servers=4).success_ratio == 1


def test_settings_of_checks_without_check_are_reported():
    with pytest.raises(ValueError, match="no effect"):
        dl.run(dl.preset("haproxy", settings={"option httpchk": True}), **FARM)


@pytest.mark.parametrize(
    ("name", "settings", "message"),
    [
        ("haproxy", {"balance": "first"}, "expected one of roundrobin"),
        ("haproxy", {"balance": "random(0)"}, "from 1 to 16"),
        ("haproxy", {"balance": "leastconn(2)"}, "takes no argument"),
        ("haproxy", {"balance": "uri"}, "needs hash-type consistent"),
        ("haproxy", {"hash-balance-factor": 150}, "with a balance by hash"),
        ("haproxy", {"version": "new"}, "expected a version"),
        ("nginx", {"method": "ip_hash"}, "expected one of round_robin"),
        ("nginx", {"proxy_next_upstream": "error http_501"}, "expected one of timeout"),
        ("haproxy", {"retry-on": "none 500"}, "cannot be combined"),
        ("haproxy", {"option redispatch": -4}, "at least -3"),
        ("nginx", {"fail_timeout": "500ms"}, "whole numbers with y, M, w, d, h, m, s in"),
        ("nginx_limit_req", {"rate": "0.5r/s"}, "a whole number of requests"),
    ],
)
def test_what_the_presets_refuse(name, settings, message):
    with pytest.raises(ValueError, match=message):
        dl.preset(name, settings=settings)


ONE_FAILURE = HTTP | {"inter": "100ms", "timeout check": "3s", "fall": 1}


@pytest.mark.parametrize("queued", [False, True])
@pytest.mark.parametrize(("lasts", "ejections"), [(2.9, 0), (3.2, 1)])
def test_a_probe_fails_only_if_the_pause_outlasts_its_timeout(queued, lasts, ejections):
    preset = dl.preset("haproxy", settings=ONE_FAILURE, **FARM, faults=fault("pause", lasts))
    assert (rows(preset, 10, probe_queued=queued)["ejections"] == ejections).all()


@pytest.mark.parametrize("queued", [False, True])
def test_a_crash_resets_the_probe_that_a_pause_holds(queued):
    faults = fault("pause") + "; kind=crash, node=0, time=12"
    preset = dl.preset("haproxy", settings=ONE_FAILURE, **FARM, faults=faults)
    assert rows(preset, 10, probe_queued=queued)["time_to_eject"] == pytest.approx(1)

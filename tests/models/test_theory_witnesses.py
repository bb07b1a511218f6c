"""Closed forms that take a quantity from the same function as the run, against formulas written here.

A run agrees with such a closed form even if that function is wrong. The settings are random, and far from
the defaults.
"""

from __future__ import annotations

import itertools
import math
import random
from statistics import NormalDist
from typing import Any

import numpy as np
import pytest

import distlab as dl

SETTINGS = 12  # for each model
MONTH = 365 * 86400 / 12


def draws() -> list[random.Random]:
    return [random.Random(seed) for seed in range(SETTINGS)]


def erlang_c(servers: int, load: float) -> float:
    if servers <= load:
        return 1
    blocked = 1.0
    for count in range(1, servers + 1):
        blocked = load * blocked / (count + load * blocked)
    return blocked / (1 - load / servers * (1 - blocked))


def zipf_shares(keys: int, exponent: float) -> Any:
    weights = np.arange(1.0, keys + 1) ** -exponent
    return weights / weights.sum()


def test_the_planned_load_and_the_servers_that_are_left() -> None:
    for rng in draws():
        zones, pools, spares = rng.randint(2, 7), rng.randint(1, 4), rng.randint(0, 5)
        lost, months, quantile = rng.randrange(zones), rng.uniform(0, 9), rng.uniform(0.5, 0.99)
        rate, burst, target = rng.uniform(1, 60), rng.uniform(1, 2), rng.uniform(0.01, 0.9)
        growth, deviation, cv = rng.uniform(0, 0.1), rng.uniform(0, 0.05), rng.uniform(0, 0.6)
        median = rate * 0.3 * burst / pools * (1 + growth) ** months
        sigma = math.hypot(math.sqrt(math.log(1 + cv**2)), deviation * months)
        load = math.exp(NormalDist(math.log(median), sigma).inv_cdf(quantile))
        for servers in itertools.count(1):
            sizes = sorted(len(range(zone, servers, zones)) for zone in range(zones))
            if erlang_c(sum(sizes[: zones - lost]) - spares, load) <= target:
                break
        run = dl.run(
            "queueing.capacity_plan", peak_rate=rate, service_time=0.3, burst_factor=burst, pools=pools,
            monthly_growth=growth, growth_deviation=deviation, forecast_cv=cv, lead_time=months * MONTH,
            plan_quantile=quantile, wait_target=target, zones=zones, zones_lost=lost, spare_nodes=spares,
            futures=1,
        )  # fmt: skip
        assert run.servers_needed == run.theory["servers_needed"] == servers * pools


@pytest.mark.parametrize("system", ["majority", "hierarchical"])
def test_the_availability_of_unequal_nodes_in_scattered_zones(system: str) -> None:
    for rng in draws():
        nodes, down, zone_up = rng.randint(3, 7), rng.randint(0, 1), rng.uniform(0.5, 1)
        zone_of = np.array([rng.choice([0, 2, 5]) for _ in range(nodes)])
        votes = np.array([rng.randint(1, 4) if system == "majority" else 1 for _ in range(nodes)])
        node_up = np.array([rng.uniform(0.3, 1) for _ in range(nodes)])
        members = dl.table({"zone": zone_of, "votes": votes, "node_availability": node_up})
        run = dl.run(
            "quorum.system", system=system, nodes=nodes, members=members, nodes_down=down,
            zone_availability=zone_up,
        )  # fmt: skip

        node_up[:down] = 0
        inside = zone_of[:, None] == np.unique(zone_of)  # by node and zone
        zones = inside.shape[1]
        states = np.array(list(itertools.product([False, True], repeat=nodes + zones)))
        odds = np.append(node_up, [zone_up] * zones)
        alive = (states[:, :nodes] & (states[:, nodes:] @ inside.T)).astype(int)
        if system == "majority":
            works = 2 * (alive @ votes) > votes.sum()
        else:
            works = 2 * (2 * (alive @ inside) > inside.sum(axis=0)).sum(axis=1) > zones
        available = np.where(states, odds, 1 - odds).prod(axis=1)[works].sum()
        assert [run.write_availability, run.theory["write_availability"]] == pytest.approx([available] * 2)


def test_the_times_at_which_producers_and_consumers_are_upgraded() -> None:
    """A consumer fails on the records that a producer writes after its upgrade, until its own upgrade."""
    for rng in draws():
        producers, consumers = rng.randint(1, 9), rng.randint(1, 9)
        rollout, lead, delay = rng.uniform(100, 5000), rng.uniform(0, 5000), rng.uniform(0, 5000)
        writes_new = rollout * (np.arange(producers) + 0.5) / producers
        reads_new = lead + rollout * (np.arange(consumers) + 0.5) / consumers
        lag = delay * np.arange(consumers, 0, -1) / consumers
        exposed = np.maximum((reads_new - lag)[:, None] - writes_new, 0).sum()
        run = dl.run(
            "messaging.schema_evolution", upgrade_order="producers_first", producers=producers,
            consumers=consumers, rollout=rollout, upgrade_lead=lead, consumer_delay=delay, arrival_rate=1e-3,
        )  # fmt: skip
        assert run.theory["undecodable"] == pytest.approx(1e-3 / producers * exposed)


def test_the_nearest_regions_and_the_pace_of_their_users() -> None:
    for rng in draws():
        regions, delay, cycle = rng.randint(3, 6), 0.002, 2.0
        home, copies = rng.randrange(regions), rng.randint(0, 2)
        users = np.array([rng.randint(1, 9) for _ in range(regions)])
        rtt = np.triu([[rng.uniform(0.01, 0.3) for _ in users] for _ in users], 1)
        rtt += rtt.T
        columns = {f"rtt_{region}": rtt[:, region] for region in range(regions)}
        run = dl.run(
            "replication.multi_region", geography=dl.table({"users": users, **columns}), regions=None,
            pattern="single_home", home=home, sync_copies=copies, write_fraction=1, delay=delay,
            clients=int(users.sum()), client_pace=users.sum() / cycle, outage=0, duration=20,
        )  # fmt: skip
        trips = np.where(rtt[home] > 0, rtt[home] + 2 * delay, 0)
        latency = 2 * delay + trips + np.sort(trips)[copies]
        think = cycle - np.average(latency, weights=users)
        mean = np.average(latency, weights=users / (think + latency))
        assert run.theory["write_latency_mean"] == pytest.approx(mean)


def test_the_start_of_a_whole_pod() -> None:
    for rng in draws():
        mttf, startup, backoff = rng.uniform(100, 1000), rng.uniform(1, 100), rng.uniform(1, 60)
        run = dl.run(
            "services.container_pod", pattern="sidecar", restart_scope="pod", container_mttf=mttf,
            startup_time=startup, restart_backoff=backoff, restart_backoff_max=backoff, lifetime=1, jobs=1,
        )  # fmt: skip
        assert run.theory["pod_availability"] == pytest.approx(mttf / 2 / (mttf / 2 + backoff + 2 * startup))


def test_the_hedge_quantile_among_slow_replicas() -> None:
    """A single call is over by its quantile with just that probability, because no copy is sent earlier."""
    for rng in draws():
        replicas, factor, after = rng.randint(3, 9), rng.uniform(2, 30), rng.uniform(0.01, 0.1)
        slow = rng.randint(1, replicas - 1)
        means = np.array([0.02 * factor] * slow + [0.02] * (replicas - slow))
        late = np.exp(-after / means).mean()
        run = dl.run(
            "queueing.fanout_latency", fanout=1, service="exponential(20ms)", replicas=replicas,
            slow_replicas=slow, slow_factor=factor, hedge_quantile=1 - late, hedge_budget=None,
            deadline=after, jobs=1,
        )  # fmt: skip
        assert [run.theory["extra_load"], run.theory["success_ratio"]] == pytest.approx([late, 1 - late])


def test_the_capacity_that_failed_nodes_leave() -> None:
    for rng in draws():
        nodes, capacity, attempts = rng.randint(2, 50), rng.uniform(0.1, 100), rng.randint(2, 6)
        failed = rng.randrange(nodes)
        run = dl.run(
            "services.overload_fluid", nodes=nodes, failed_nodes=failed, pool_capacity=capacity,
            max_attempts=attempts, overload_goodput=0,
        )  # fmt: skip
        left = capacity / nodes * (nodes - failed)
        assert [run.collapse_load, run.theory["collapse_load"]] == pytest.approx([left] * 2)
        assert [run.recovery_load, run.theory["recovery_load"]] == pytest.approx([left / attempts] * 2)


def test_the_arrival_rate_of_an_offered_load() -> None:
    for rng in draws():
        workers, load, service = rng.randint(1, 8), rng.uniform(0.1, 0.95), rng.uniform(0.01, 0.5)
        run = dl.run(
            "services.load_balancer", balancer="random", servers=rng.randint(2, 9), workers=workers,
            offered_load=load, service=f"exponential({service})", duration=2, warmup=0,
        )  # fmt: skip
        wait = erlang_c(workers, load * workers) * service / (workers * (1 - load))
        assert run.theory["latency_mean"] == pytest.approx(service + wait)


def test_the_lifetime_of_an_entry_in_a_warm_cache() -> None:
    """An entry lives until its ttl is over or its key is written, whichever is first."""
    for rng in draws():
        keys, exponent, ttl = rng.randint(2, 50), rng.uniform(0, 2), rng.uniform(1, 30)
        reads, writes = rng.uniform(1, 50), rng.uniform(0.1, 10)
        run = dl.run(
            "caching.tier", keys=keys, zipf=exponent, ttl=ttl, read_rate=reads, write_rate=writes, delay=0,
            recompute=0, invalidate="delete", initial_cache="warm", duration=5,
        )  # fmt: skip
        share = zipf_shares(keys, exponent)
        hits_per_miss = reads / writes * (1 - np.exp(-writes * share * ttl))
        assert run.theory["hit_ratio"] == pytest.approx(share @ (hits_per_miss / (1 + hits_per_miss)))


def test_the_shares_of_the_keys_in_a_shuffle() -> None:
    for rng in draws():
        keys, exponent = rng.randint(2, 500), rng.uniform(0, 2)
        mappers, records = rng.randint(1, 9), rng.randint(10, 2000)
        run = dl.run(
            "batch.dag", keys=keys, zipf=exponent, mappers=mappers, records=records, combiner=True,
            record_size=7,
        )  # fmt: skip
        splits = [len(range(mapper, records, mappers)) for mapper in range(mappers)]
        sent = sum(1 - (1 - zipf_shares(keys, exponent)) ** split for split in splits)
        assert run.theory["shuffle_bytes"] == pytest.approx(7 * np.sum(sent))


def test_the_transform_of_the_gaps_between_arrivals() -> None:
    """In GI/M/1, the probability of waiting solves sigma = E[exp(-(1 - sigma) gap)] at a service rate of 1.

    Gaps have a gamma distribution below an scv of 1, and two exponential phases with balanced means above.
    """
    for rng in draws():
        load, scv = rng.uniform(0.1, 0.9), 10 ** rng.uniform(-1.5, 1.5)
        run = dl.run("queueing.analytic", system="gim1", arrival_rate=load, service_rate=1, scv_arrival=scv)
        sigma = run.theory["wait_probability"]
        if scv < 1:
            transform = (1 + (1 - sigma) * scv / load) ** (-1 / scv)
        else:
            shares = (1 + np.array([1, -1]) * math.sqrt((scv - 1) / (scv + 1))) / 2
            rates = 2 * shares * load
            transform = shares @ (rates / (rates + 1 - sigma))
        assert sigma < 1
        assert [sigma, run.wait_probability] == pytest.approx([transform] * 2, rel=1e-9)

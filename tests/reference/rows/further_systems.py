"""Quorums, caches, clocks, gossip and placement, computed without distlab. See further.py."""

from __future__ import annotations

import itertools
import math
import re
from fractions import Fraction

import numpy as np
from further_formula import Formulas, Values
from further_queues import extinction, harmonic, integral, root
from scipy import optimize, special, stats

FORMULAS = Formulas()
rows = FORMULAS.add


def exact(value: float) -> Fraction:
    return Fraction(str(value))


def missed(N: int, W: int, R: int) -> Fraction:
    return Fraction(math.comb(N - W, R), math.comb(N, R))


@rows("partial quorum non-intersection", (7, 2, 3), (60, 9, 14))
def disjoint(N: int, W: int, R: int) -> Values:
    """hypergeometric, in fractions"""
    return {"p_miss": float(missed(N, W, R))}


@rows("PBS k-staleness", (9, 2, 3, 4))
def k_staleness(N: int, W: int, R: int, k: int) -> Values:
    """hypergeometric, in fractions"""
    return {"P(within k versions)": float(1 - missed(N, W, R) ** k)}


@rows("PBS monotonic reads", (5, 2, 1, 3.0, 0.7))
def monotonic_reads(N: int, W: int, R: int, write_rate: float, client_read_rate: float) -> Values:
    """probability of a miss to the power of 1 + writes per read"""
    return {"P(violation bound)": float(missed(N, W, R)) ** (1 + write_rate / client_read_rate)}


@rows("WARS, W~Exp(lam), A=R=S~Exp(1), R=W=1", (5, 1, 1, 0.5, 3.0, 0.4))
def wars(N: int, R: int, W: int, lam_w: float, lam_ars: float, t: float) -> Values:
    """quadrature of the transforms of the first acknowledgement and of the fastest read's request"""
    assert R == W == 1

    def unconfirmed(x: float) -> float:
        return math.exp(-lam_w * x) * (1 + lam_w * x * special.exprel((lam_w - lam_ars) * x))

    def fastest(x: float) -> float:
        others = ((1 + lam_ars * x) * math.exp(-lam_ars * x)) ** (N - 1)
        return N * lam_ars**2 * math.exp(-lam_ars * x) * x * special.exprel(-lam_w * x) * others

    write = 1 - lam_w * integral(lambda x: math.exp(-lam_w * x) * unconfirmed(x) ** (N - 1), 0, 40 / lam_w)
    return {"P(consistent at t)": 1 - math.exp(-lam_w * t) * write * integral(fastest, 0, 40 / lam_ars)}


def is_quorum(system: str, up: tuple[int, ...], node: int = 0) -> bool:
    """Whether the nodes that are up hold a quorum of a named system."""
    n, digits = len(up), re.findall("[0-9]+", system)
    if system.startswith("majority"):
        return 2 * sum(up) > n
    if system.startswith("wheel"):
        return (up[0] and any(up[1:])) or all(up[1:])
    if system.startswith("weighted"):
        return sum(int(votes) * (1 if u else -1) for votes, u in zip(digits[0], up, strict=True)) > 0
    if system.startswith("grid"):
        grid = np.reshape(up, [int(size) for size in digits])
        return grid.all(0).any() and grid.all(1).any()
    if system.startswith("fano"):
        return any(up[i] and up[(i + 1) % 7] and up[(i + 3) % 7] for i in range(7))
    if 2 * node + 1 >= n:
        return bool(up[node])
    return up[node] + is_quorum(system, up, 2 * node + 1) + is_quorum(system, up, 2 * node + 2) >= 2


SYSTEMS = [("majority8", 8), ("wheel9", 9), ("weighted_32211", 5), ("grid2x5_rowcol", 10), ("tree15", 15)]


@rows("quorum system availability, iid nodes", *((*system, 0.8) for system in SYSTEMS))
def quorum_availability(system: str, n: int, node_availability: float) -> Values:
    """sum over all sets of nodes"""
    sizes = [sum(up) for up in itertools.product((0, 1), repeat=n) if is_quorum(system, up)]
    return {
        "availability": math.fsum(node_availability**k * (1 - node_availability) ** (n - k) for k in sizes)
    }


@rows("largest f such that any f failures leave a quorum", *SYSTEMS)
def resilience(system: str, n: int) -> Values:
    """search of all sets of nodes"""
    most = max(sum(up) for up in itertools.product((0, 1), repeat=n) if not is_quorum(system, up))
    return {"resilience": n - most - 1}


@rows("quorum system load (LP)", ("wheel12", 12, [*([0, i] for i in range(1, 12)), list(range(1, 12))]))
def quorum_load(system: str, n: int, quorums: list[list[int]]) -> Values:
    """linear program (SciPy)"""
    uses = [[*(node in quorum for quorum in quorums), -1] for node in range(n)]
    zeros, ones = [0] * len(quorums), [1] * len(quorums)
    return {"load": optimize.linprog([*zeros, 1], uses, [0] * n, [[*ones, 0]], [1]).fun}


@rows("weighted voting, node availability .99", ([3, 2, 2, 1, 1], 3, 7, 0.95))
def voting(votes: list[int], r: int, w: int, node_availability: float) -> Values:
    """sum over all sets of nodes, in fractions"""
    p, sets = exact(node_availability), list(itertools.product((0, 1), repeat=len(votes)))
    chances = [(np.dot(up, votes), p ** sum(up) * (1 - p) ** up.count(0)) for up in sets]
    blocked = [float(sum(chance for got, chance in chances if got < needed)) for needed in (r, w)]
    return {"[read_block_prob, write_block_prob]": blocked}


@rows(
    "grid protocol (r rows, c columns; read=one per column, write=one per column + a full column)",
    (2, 5, 0.8),
)
def grid_protocol(rows: int, cols: int, node_availability: float) -> Values:
    """independent columns"""
    some, full = 1 - (1 - node_availability) ** rows, node_availability**rows
    return {"[read,write] availability": [some**cols, some**cols - (some - full) ** cols]}


@rows("k-of-n", (14, 10, 0.93), (40, 1, 0.0001))
def k_of_n(n: int, k: int, node_availability: float) -> Values:
    """binomial tail"""
    return {"availability": stats.binom.sf(k - 1, n, node_availability)}


@rows("serial chain", ([0.9, 0.99999, 0.995],), ([0.9995] * 4,))
def serial(components: list[float]) -> Values:
    """product, in fractions"""
    up = math.prod(map(exact, components))
    return {"[availability, downtime_min_per_30d]": [float(up), float(43200 * (1 - up))]}


@rows("error budget", (0.99995,))
def error_budget(availability: float) -> Values:
    """share of the period, in fractions"""
    return {
        "[min_per_30d, min_per_year365]": [float(d * 1440 * (1 - exact(availability))) for d in (30, 365)]
    }


@rows("Markov MTTDL", (14, 4, 3e-6, 2.0, True), (6, 2, 5.0, 4000.0, False))
def mttdl(n: int, tolerates: int, lam: float, mu: float, parallel_repair: bool) -> Values:
    """first passage times of the birth-death chain"""
    steps = [0.0]
    for down in range(tolerates + 1):
        steps.append((1 + mu * (down if parallel_repair else 1) * steps[-1]) / ((n - down) * lam))
    return {"MTTDL": sum(steps)}


@rows("fleet of n", (45_000, 4.0))
def fleet(n: int, mtbf_years: float) -> Values:
    """n / MTBF"""
    return {"failures_per_day": n / mtbf_years / 365}


@rows("Young checkpoint interval", (2.5, 4000.0))
def young(C: float, MTBF: float) -> Values:
    """sqrt(2 C MTBF)"""
    return {"tau": math.sqrt(2 * C * MTBF)}


@rows("data-loss prob. after simultaneous failure of F of N", (300, 2, 9, 400))
def copysets(N: int, R: int, F: int, copysets: int) -> Values:
    """independent copysets"""
    return {"P(data loss)": stats.binom.sf(0, copysets, math.comb(F, R) / math.comb(N, R))}


@rows(
    "election: n followers, timeouts U[a,a+D]; a second candidate starts within d of the first",
    (3, 900.0, 200.0),
)
def split_vote(n: int, D: float, d: float) -> Values:
    """spacing of uniform order statistics"""
    return {"P(gap<d)": 1 - max(0, 1 - d / D) ** n}


@rows("first election timeout", (7, 1000.0))
def first_timeout(n: int, D: float) -> Values:
    """minimum of uniform variables"""
    return {"mean_after_a": D / (n + 1)}


@rows("2PC all-yes", (3, 0.7), (20, 0.98))
def all_yes(n: int, p_yes: float) -> Values:
    """independent votes"""
    return {"P(commit)": p_yes**n}


@rows("2PC latency, two rounds of max of n Exp(1) RTTs", (9,))
def commit_latency(n: int) -> Values:
    """twice the harmonic number"""
    return {"mean": 2 * harmonic(n)}


@rows("2PC blocking: coordinator crash rate lam, in-doubt window t", (0.02, 3.0, 500.0))
def blocking(lam: float, window: float, mttr: float) -> Values:
    """exponential time to a crash"""
    return {"[P_block, expected_block_time]": [-math.expm1(-lam * window) * scale for scale in (1, mttr)]}


@rows("saga outcome", ([0.9, 0.7, 0.95, 0.8, 0.99, 0.6], 0.6, 3))
def saga(p_step: list[float], p_comp: float, comp_tries: int) -> Values:
    """total probability over the step that fails, in fractions"""
    steps, undone = [exact(p) for p in p_step], 1 - (1 - exact(p_comp)) ** comp_tries
    compensated = sum(math.prod(steps[:i]) * (1 - p) * undone**i for i, p in enumerate(steps))
    outcomes = math.prod(steps), compensated, 1 - math.prod(steps) - compensated
    return {"[P_commit,P_compensated,P_stuck]": [float(p) for p in outcomes]}


@rows("synchronous push, fan-out 1, exact Markov chain", (21,))
def push_rounds(n: int) -> Values:
    """chain of the number of informed nodes"""
    rounds = np.zeros(n + 1)
    for informed in range(n - 1, 0, -1):
        p, fresh = np.eye(n + 1)[informed], (n - np.arange(n + 1)) / (n - 1)
        for _ in range(informed):
            p = p * (1 - fresh) + np.roll(p * fresh, 1)
        rounds[informed] = (1 + p @ rounds) / (1 - p[informed])
    return {"E[rounds to all]": rounds[1]}


@rows("rumor mongering residue s=e^{-(k+1)(1-s)}", (6,))
def residue(k: int) -> Values:
    """Lambert's W"""
    return {"s": extinction(k + 1)}


@rows("SWIM: each of n-1 live members pings uniform target among n-1", (300,))
def first_ping(n: int) -> Values:
    """geometric"""
    return {"E[periods to first ping]": 1 / stats.binom.sf(0, n - 1, 1 / (n - 1))}


@rows("phi-accrual, normal", (0.1, 0.004, 0.105), (30.0, 2.0, 55.0))
def phi(mean: float, sd: float, t: float) -> Values:
    """normal tail (SciPy)"""
    return {"phi": -stats.norm.logsf(t, mean, sd) / math.log(10)}


@rows(
    "Chen-Toueg-Aguilera NFD-S configuration, exponential delay",
    (5.0, 86400.0, 10.0, 0.05, 0.1),
    (100.0, 1e5, 12.0, 0.02, 0.5),
)
def chen(T_D: float, T_MR: float, T_M: float, p_loss: float, mean_delay: float) -> Values:
    """the paper's procedure, by a scan in steps of 5e-4"""
    timely = (1 - p_loss) * -math.expm1(-T_D / mean_delay)
    for eta in np.arange(min(T_D, timely * T_M), 0, -5e-4):
        late = p_loss + (1 - p_loss) * np.exp(-(T_D - eta * np.arange(1, math.ceil(T_D / eta))) / mean_delay)
        if eta >= T_MR * timely * late.prod():
            return {"[eta,delta]": [eta, T_D - eta]}
    raise ValueError("no interval meets these requirements")


@rows("ring, 1 token/node: E[max arc]*n", (37, 1))
def longest_arc(n: int, vnodes: int) -> Values:
    """longest of n uniform spacings"""
    assert vnodes == 1
    return {"E[max/mean]": harmonic(n)}


@rows("ring, v tokens/node: load share ~ Beta(v, v(n-1))", (50, 16))
def ring_loads(n: int, vnodes: int) -> Values:
    """beta distribution (SciPy)"""
    load = stats.beta(vnodes, vnodes * (n - 1), scale=n)
    return {"[cv, p0.5 %/mean, p99.5 %/mean]": [load.std(), *load.ppf([0.005, 0.995])]}


@rows("bounded loads cap", (777, 6, 1.9), (100, 10, 1.1))
def bounded_cap(balls: int, bins: int, c: float) -> Values:
    """ceiling of c times the mean, in fractions"""
    return {"cap": math.ceil(exact(c) * balls / bins)}


@rows("fraction of keys moved when n->n+1", (3,))
def moved(n: int) -> Values:
    """the new node's share; the Chinese remainder theorem"""
    return {"[consistent, mod_n]": [1 / (n + 1), n / (n + 1)]}


def popularity(items: int, zipf: float) -> np.ndarray:
    return special.softmax(-zipf * np.log(np.arange(1, items + 1)))


@rows("LRU, IRM Zipf, Che approximation", (30_000, 1.3, 700))
def che(items: int, zipf: float, capacity: int) -> Values:
    """root of the sum over all keys"""
    p = popularity(items, zipf)
    age = root(lambda t: -np.expm1(-p * t).sum() - capacity, 0, 100 / p[-1])
    return {"[hit_ratio, T_C]": [-p @ np.expm1(-p * age), age]}


@rows("FIFO/RANDOM, Che-type approximation", (30_000, 0.5, 9000))
def che_fifo(items: int, zipf: float, capacity: int) -> Values:
    """root of the sum over all keys"""
    p = popularity(items, zipf)
    age = root(lambda t: (p * t / (1 + p * t)).sum() - capacity, 0, 1e6 / p[-1])
    return {"hit_ratio": p @ (p * age / (1 + p * age))}


@rows("perfect LFU (static optimal) hit ratio", (30_000, 1.0, 5000))
def most_popular(items: int, zipf: float, capacity: int) -> Values:
    """sum over the most popular keys"""
    return {"hit_ratio": popularity(items, zipf)[:capacity].sum()}


@rows("LRU/FIFO exact, IRM", (9, 1.4, 4))
def small_cache(items: int, zipf: float, capacity: int) -> Values:
    """sum over all orders of the cache"""
    orders = np.array(list(itertools.permutations(popularity(items, zipf), capacity)))
    lru = (orders / (1 - orders.cumsum(1) + orders)).prod(1)
    return {
        "[lru_hit, fifo_or_random_hit]": [np.average(orders.sum(1), weights=w) for w in (lru, orders.prod(1))]
    }


@rows("TTL cache, Poisson(lam)", (400.0, 0.002))
def ttl_cache(lam: float, ttl: float) -> Values:
    """renewal argument"""
    return {"[hit_noreset, hit_reset_on_access]": [lam * ttl / (1 + lam * ttl), -math.expm1(-lam * ttl)]}


@rows("stampede: backend fetches per expiry without lease (fill time D)", (0.4, 30.0))
def stampede(lam: float, fill: float) -> Values:
    """Poisson arrivals during the fill"""
    return {"[no_lease, with_lease]": [1 + lam * fill, 1]}


@rows("Bloom filter FPR (exact, with-replacement hashes)", (500, 70, 5))
def bloom(m: int, n: int, k: int) -> Values:
    """distribution of the number of set bits"""
    p, share = np.eye(1, m + 1)[0], np.arange(m + 1) / m
    for _ in range(n * k):
        p = p * share + np.roll(p * (1 - share), 1)
    return {"fpr": p @ share**k}


@rows("Bloom filter FPR (asymptotic)", (4.5, 3))
def bloom_limit(bits_per_key: float, k: int) -> Values:
    """(1 - exp(-k / bits_per_key))^k"""
    return {"fpr": (-math.expm1(-k / bits_per_key)) ** k}


@rows("Merkle diff: expected differing nodes, d distinct random leaves differ, 2^h leaves", (14, 300))
def merkle(height: int, d: int) -> Values:
    """hypergeometric for each level, in fractions"""
    levels = [2**level * (1 - missed(2**height, 2 ** (height - level), d)) for level in range(height + 1)]
    return {
        "[E[differing nodes], E[hash comparisons]]": [float(sum(levels)), float(1 + 2 * sum(levels[:-1]))]
    }


@rows("DDSketch", (0.001, 1e7), (0.1, 5000.0))
def ddsketch(alpha: float, max_over_min: float) -> Values:
    """(1 + alpha) / (1 - alpha)"""
    gamma = (1 + alpha) / (1 - alpha)
    return {"[gamma, buckets=ceil(log_gamma r)+1]": [gamma, math.ceil(math.log(max_over_min, gamma)) + 1]}


@rows("birthday collision", (40, 900_000))
def birthday(bits: int, n: int) -> Values:
    """1 - exp(-pairs / 2^bits)"""
    return {"P(collision)": -math.expm1(-math.comb(n, 2) / 2**bits)}


@rows("UUIDv4", (122, 1e-9), (74, 0.01))
def ids_at_risk(bits: int, p: float) -> Values:
    """inverse of the birthday bound"""
    return {"n": math.sqrt(-(2 ** (bits + 1)) * math.log1p(-p))}


@rows("sequence exhaustion in 1 ms: Poisson(l) > K", (200.0, 256))
def exhaustion(mean_per_ms: float, seq: int) -> Values:
    """Poisson tail (SciPy)"""
    return {"P(N>K)": stats.poisson.sf(seq, mean_per_ms)}


@rows("NTP offset/delay", (1000.0, 940.0, 947.0, 1052.0), (0.25, 3.2625, 3.2625, 0.271))
def ntp(t1: float, t2: float, t3: float, t4: float) -> Values:
    """offset and delay of the four timestamps"""
    delay = (t4 - t1) - (t3 - t2)
    return {"[offset, delay, error_bound]": [((t2 - t1) + (t3 - t4)) / 2, delay, delay / 2]}


@rows("TrueTime sawtooth", (0.25, 30.0, 7000.0))
def truetime(base_ms: float, drift_us_per_s: float, poll_s: float) -> Values:
    """a bound that grows linearly between polls"""
    growth = drift_us_per_s * poll_s / 1e3
    bounds = [base_ms + growth, base_ms + growth / 2, 2 * base_ms + growth]
    return {"[eps_max_ms, eps_mean_ms, mean_commit_wait_ms=2*eps_mean]": bounds}

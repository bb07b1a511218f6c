"""Queues, networks of queues and load balancing, computed without distlab. See further.py."""

from __future__ import annotations

import decimal
import itertools
import math
from collections.abc import Callable
from decimal import Decimal
from fractions import Fraction

import numpy as np
from further_formula import Formulas, Values
from scipy import integrate, linalg, optimize, sparse, special, stats

FORMULAS = Formulas()
rows = FORMULAS.add


def root(function: Callable[[float], float], low: float, high: float) -> float:
    return optimize.brentq(function, low, high, xtol=1e-300, rtol=1e-15, maxiter=2000)


def integral(function: Callable[[float], float], low: float, high: float) -> float:
    return integrate.quad(function, low, high, epsabs=0, epsrel=1e-12, limit=500)[0]


def harmonic(n: int) -> float:
    return math.fsum(1 / i for i in range(1, n + 1))


def chain(birth: float, deaths: list[float]) -> np.ndarray:
    """The steady state of a birth-death chain."""
    logs = np.concatenate([[0], np.cumsum(np.log(birth / np.array(deaths)))])
    return special.softmax(logs)


def erlang_loss(c: int, a: float) -> float:
    return chain(a, list(range(1, c + 1)))[-1]


def erlang_wait(c: int, a: float) -> float:
    full = erlang_loss(c, a)
    return full / (1 - a / c * (1 - full))


@rows("M/M/1", (37.0, 50.0))
def mm1(lam: float, mu: float) -> Values:
    """geometric steady state; Whitt's variance in units of 1 / mu"""
    rho, time = lam / mu, 1 / (mu - lam)
    means = {"L": lam * time, "Lq": lam * time * rho, "W": time, "Wq": time * rho, "busy_period_mean": time}
    variance = 2 * rho * (1 + rho) / (1 - rho) ** 4 / mu
    return means | {"p99_W": math.log(100) * time, "asymptotic_variance_of_L": variance}


@rows("M/M/1 transient from empty", (7.0, 3.0, 2.5))
def mm1_transient(lam: float, mu: float, t: float) -> Values:
    """matrix exponential of the truncated generator"""
    size = int(2 * lam * t) + 60
    rates = lam * np.eye(size, k=1) + mu * np.eye(size, k=-1)
    p = linalg.expm((rates - np.diag(rates.sum(1))) * t)[0]
    return {"[E[N(t)], P0(t)]": [p @ np.arange(size), p[0]]}


@rows("M/M/c/c", (300, 271.5))
def mmcc(c: int, a: float) -> Values:
    """birth-death chain"""
    return {"blocking_probability": erlang_loss(c, a)}


@rows("M/M/c/c inverse", (37, 0.0005))
def mmcc_inverse(c: int, blocking: float) -> Values:
    """root of the birth-death chain's loss"""
    return {"offered_load_erlangs": root(lambda a: erlang_loss(c, a) - blocking, 1e-12, 1000.0 * c)}


@rows("M/M/c", (3, 900.0, 400.0), (40, 7.0, 0.2))
def mmc(c: int, lam: float, mu: float) -> Values:
    """Erlang C; exponential wait"""
    waits, rate = erlang_wait(c, lam / mu), c * mu - lam
    return {"Wq": waits / rate, "p99_Wq": max(0, math.log(100 * waits) / rate)}


@rows("Halfin-Whitt limit", (0.25,), (11.0,))
def halfin_whitt(beta: float) -> Values:
    """1 / (1 + beta Phi(beta) / phi(beta))"""
    return {"prob_wait": 1 / (1 + beta * stats.norm.cdf(beta) / stats.norm.pdf(beta))}


@rows("M/M/c/K", (50.0, 7.0, 6, 31))
def mmck(lam: float, mu: float, c: int, K: int) -> Values:
    """birth-death chain"""
    p, n = chain(lam, [mu * min(i, c) for i in range(1, K + 1)]), np.arange(K + 1)
    accepted, inside, waiting = lam * p[:-1].sum(), p @ n, p @ np.maximum(n - c, 0)
    means = {"L": inside, "Lq": waiting, "W": inside / accepted, "Wq": waiting / accepted}
    return means | {"blocking": p[-1], "throughput": accepted, "P0": p[0]}


@rows("M/M/c+M (Erlang-A; timeouts)", (30.0, 4.0, 0.5, 7))
def erlang_a(lam: float, mu: float, theta: float, c: int) -> Values:
    """birth-death chain"""
    n = np.arange(c + int(3 * lam / theta) + 500)
    p = chain(lam, list(mu * np.minimum(n[1:], c) + theta * np.maximum(n[1:] - c, 0)))
    wait = p @ np.maximum(n - c, 0) / lam
    return {"[P_abandon,P_wait,mean_wait]": [theta * wait, p[c:].sum(), wait]}


@rows("M/D/1", (7.0, 0.1, 0.01))
def md1(lam: float, ES: float, ES2: float) -> Values:
    """Pollaczek-Khinchine mean formula"""
    return {"Wq": lam * ES2 / 2 / (1 - lam * ES)}


@rows("M/D/1", (4.0, 0.2, 7.3))
def md1_wait(lam: float, D: float, t: float) -> Values:
    """Erlang's alternating sum, with 200 digits"""
    with decimal.localcontext(prec=200):
        terms = [(j, Decimal(lam) * (Decimal(t) - j * Decimal(D))) for j in range(int(t / D) + 1)]
        total = sum(((-x) ** j if j else 1) * x.exp() / math.factorial(j) for j, x in terms)
    return {"P(Wq<=t)": (1 - lam * D) * float(total)}


@rows("M/D/1", (4.0, 0.2, 23))
def md1_state(lam: float, D: float, n: int) -> Values:
    """balance of crossings between the levels of the embedded chain"""
    p, more = [1 - lam * D], stats.poisson.sf(np.arange(n + 1), lam * D)
    for k in range(1, n + 1):
        p.append((p[0] * more[k - 1] + sum(p[i] * more[k - i] for i in range(1, k))) * math.exp(lam * D))
    return {"P(N=n)": p[n]}


@rows("M/M/c", (250, 221.0))
def erlang_c(c: int, a: float) -> Values:
    """Erlang C from the birth-death chain's loss"""
    return {"prob_wait": erlang_wait(c, a)}


@rows("M/D/c", (16.0, 0.25, 5))
def mdc(lam: float, D: float, c: int) -> Values:
    """Crommelin's series"""
    arrivals = [stats.poisson(i * lam * D) for i in range(1, int(60 / (c - lam * D) ** 2 * c) + 20)]
    return {"Wq": D * sum(a.sf(i * c - 1) - c / (lam * D) * a.sf(i * c) for i, a in enumerate(arrivals, 1))}


@rows("token bucket, Poisson arrivals, no queue", (130.0, 100.0, 12))
def token_bucket_loss(lam: float, fill_rate: float, depth: int) -> Values:
    """embedded chain of M/D/1 with `depth` places"""
    rho, n = lam / fill_rate, np.arange(depth)
    step = stats.poisson.pmf(n[None, :] - np.maximum(n[:, None] - 1, 0), rho)
    step[:, -1] += 1 - step.sum(1)
    p = np.linalg.solve(np.vstack([(step.T - np.eye(depth))[:-1], np.ones(depth)]), n == depth - 1)
    return {"reject_probability": 1 - 1 / (p[0] + rho)}


def extinction(m: float) -> float:
    return -special.lambertw(-m * math.exp(-m)).real / m


@rows("D/M/1", (12.0, 13.0))
def dm1(lam: float, mu: float) -> Values:
    """Lambert's W"""
    sigma = extinction(mu / lam)
    return {"sigma": sigma, "Wq": sigma / mu / (1 - sigma)}


@rows("Galton-Watson Poisson(m) extinction", (3.5,))
def galton_watson(m: float) -> Values:
    """Lambert's W"""
    return {"q": extinction(m)}


@rows("total progeny (Borel)", (0.35, 2))
def borel(m: float, k: int) -> Values:
    """Borel distribution"""
    return {"[P(size=k), mean size]": [stats.poisson.pmf(k - 1, m * k) / k, 1 / (1 - m)]}


@rows("G/G/1 Kingman upper bound", (6.0, 8.0, 2.5, 0.3))
def kingman_bound(lam: float, mu: float, ca2: float, cs2: float) -> Values:
    """lam (variance of gaps + variance of service) / (2 (1 - rho))"""
    return {"Wq_upper_bound": lam * (ca2 / lam**2 + cs2 / mu**2) / 2 / (1 - lam / mu)}


@rows("G/G/1 Kingman VUT approximation", (6.0, 8.0, 2.5, 0.3))
def kingman(lam: float, mu: float, ca2: float, cs2: float) -> Values:
    """variability times utilisation times time"""
    return {"Wq": (ca2 + cs2) / 2 * lam / (mu - lam) / mu}


@rows("M/G/1-PS", (0.35, 0.02))
def processor_sharing(rho: float, x: float) -> Values:
    """x / (1 - rho)"""
    return {"mean_response_given_size": x / (1 - rho)}


@rows("M/M/1-SRPT", (19.0, 20.0))
def srpt(lam: float, mu: float) -> Values:
    """quadrature of Schrage and Miller's formula"""
    rho = lam / mu

    def of_size(x: float) -> float:
        idle = 1 - rho * special.gammainc(2, x)
        return math.exp(-x) * (rho * special.gammainc(2, x) / idle**2 + 1 / idle)

    return {"mean_response": integral(of_size, 0, 60) / mu}


CLASSES = [1.0, 3.0, 0.5], [0.1, 0.05, 1.2], [0.01, 0.02, 3.0]


@rows("M/G/1 non-preemptive priority", CLASSES)
def priority(lams: list[float], ES: list[float], ES2: list[float]) -> Values:
    """Cobham's formula"""
    idle = 1 - np.cumsum([0, *np.multiply(lams, ES)])
    return {"Wq_per_class": np.dot(lams, ES2) / 2 / idle[:-1] / idle[1:]}


@rows("M/G/1 preemptive-resume priority", CLASSES)
def preemptive(lams: list[float], ES: list[float], ES2: list[float]) -> Values:
    """residual work of the classes that are at least as urgent"""
    idle = 1 - np.cumsum([0, *np.multiply(lams, ES)])
    return {"response_per_class": (ES + np.cumsum(np.multiply(lams, ES2)) / 2 / idle[1:]) / idle[:-1]}


@rows("M/M/1/K FIFO with client deadline (no cancellation)", (240.0, 200.0, 17, 0.04))
def fifo_goodput(lam: float, mu: float, K: int, deadline: float) -> Values:
    """birth-death chain and Erlang distribution"""
    return {"goodput": lam * chain(lam, [mu] * K)[:-1] @ special.gammainc(np.arange(1, K + 1), mu * deadline)}


@rows("M/M/1 preemptive-LIFO, infinite queue, client deadline", (240.0, 200.0, 0.04))
def lifo_goodput(lam: float, mu: float, deadline: float) -> Values:
    """quadrature of the busy period's density"""
    mean = 2 * math.sqrt(lam * mu)
    within = integral(lambda t: special.ive(1, mean * t) * math.exp((mean - lam - mu) * t) / t, 0, deadline)
    return {"goodput": math.sqrt(lam * mu) * within}


@rows("Little's law", (0.004, 86400.0))
def little(lam: float, W: float) -> Values:
    """lam W"""
    return {"L": lam * W}


@rows("Jackson tandem", (900.0, [1000.0, 5000.0, 950.0, 2000.0]))
def tandem(lam: float, mus: list[float]) -> Values:
    """sum of M/M/1 latencies"""
    return {"mean_response": sum(1 / (mu - lam) for mu in mus)}


@rows("open Jackson network", ([2.0, 0.0, 1.0], [[0.1, 0.5, 0.2], [0, 0, 0.9], [0.3, 0, 0]], [9.0, 4.0, 7.0]))
def jackson(gamma: list[float], P: list[list[float]], mu: list[float]) -> Values:
    """traffic equations"""
    rates = np.linalg.solve(np.eye(len(mu)) - np.transpose(P), gamma)
    inside = rates / (mu - rates)
    return {"[[lam_i],[L_i],mean_response]": [rates, inside, inside.sum() / sum(gamma)]}


def mean_values(D: np.ndarray, Z: list[float], N: list[int]) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Throughput and response of each class, and the jobs at each station, by the arrival theorem."""
    queues = {}
    for jobs in itertools.product(*(range(n + 1) for n in N)):
        less = [tuple(n - (r == s) for s, n in enumerate(jobs)) for r in range(len(N))]
        times = D * (1 + np.transpose([queues.get(state, np.zeros(len(D))) for state in less]))
        throughput = jobs / (Z + times.sum(0))
        queues[jobs] = times @ throughput
    return throughput, times.sum(0), queues[jobs]


@rows("closed product-form network, exact MVA", ([0.004, 0.011, 0.009, 0.0005], 0.0, 240))
def mva(D: list[float], Z: float, N: int) -> Values:
    """mean value analysis"""
    throughput, response, inside = mean_values(np.transpose([D]), [Z], [N])
    return {"[X,R,[Q_i]]": [throughput[0], response[0], inside]}


@rows("closed multi-class exact MVA", ([[0.1, 0.3, 0.2], [0.4, 0.05, 0.2]], [1.0, 0.0, 2.5], [4, 2, 6]))
def mva_classes(D: list[list[float]], Z: list[float], N: list[int]) -> Values:
    """mean value analysis"""
    return {"[[X_r],[R_r]]": list(mean_values(np.array(D), Z, N)[:2])}


@rows("asymptotic bounds", ([0.002, 0.0005], 7.0))
def bounds(D: list[float], Z: float) -> Values:
    """(D + Z) / largest demand"""
    return {"[N_star,X_max]": [(sum(D) + Z) / max(D), 1 / max(D)]}


@rows("fork-join, 2 M/M/1 servers (exact)", (3.0, 5.0))
def fork_join(lam: float, mu: float) -> Values:
    """(12 - rho) / 8 times the M/M/1 latency"""
    return {"mean_response": (12 - lam / mu) / 8 / (mu - lam)}


@rows("fan-out n, each slow w.p. p", (0.0003, 700))
def any_slow(p: float, n: int) -> Values:
    """binomial tail"""
    return {"P(any slow)": stats.binom.sf(0, n, p)}


@rows("max of n iid Exp(1)", (33,))
def maximum(n: int) -> Values:
    """harmonic number; inverse of the product of distribution functions"""
    return {"mean": harmonic(n), "p99": -math.log(-math.expm1(math.log(0.99) / n))}


@rows("k-th order statistic of n iid Exp(1) (quorum wait)", (11, 21))
def order_mean(k: int, n: int) -> Values:
    """sum of exponential spacings"""
    return {"mean": harmonic(n) - harmonic(n - k)}


@rows("k-th order statistic of n iid Exp(1)", (3, 40))
def order_p99(k: int, n: int) -> Values:
    """beta quantile"""
    return {"p99": -math.log(stats.beta.ppf(0.01, n - k + 1, k))}


@rows("hedge after delay d, iid Exp(1), no cancellation cost", (1.3,), (8.0,))
def hedge(delay: float) -> Values:
    """the tail is exp(-t) before the delay and exp(delay - 2 t) after it"""
    p999 = min(math.log(1000), (math.log(1000) + delay) / 2)
    return {"[mean,p999,extra_load]": [1 - math.exp(-delay) / 2, p999, math.exp(-delay)]}


@rows("JSQ, 2 servers, Poisson 2*rho, exp(1)", (0.7, 2))
def shortest_queue(rho: float, n: int) -> Values:
    """steady state of the truncated chain of sorted queue lengths"""
    longest = int(-24 / n / math.log(rho)) + 8
    states = [s for s in itertools.combinations_with_replacement(range(longest), n)]
    index = {state: i for i, state in enumerate(states)}
    flows = sparse.dok_array((len(states), len(states)))
    for state, i in index.items():
        for queue, step, rate in [(0, 1, n * rho), *((q, -1, 1) for q in range(n))]:
            after = tuple(sorted(length + step * (q == queue) for q, length in enumerate(state)))
            if after in index:
                flows[index[after], i] += rate
                flows[i, i] -= rate
    flows = flows.tocsc()
    p = np.append(1, sparse.linalg.spsolve(flows[1:, 1:], -flows[1:, [0]].toarray()))
    return {"mean_response": p @ np.sum(states, 1) / p.sum() / (n * rho)}


@rows("power of d choices, n->infinity (supermarket model)", (0.97, 5), (0.6, 16))
def supermarket(lam: float, d: int) -> Values:
    """sum of the fixed point's tail, by Little's law"""
    return {"mean_response": sum(lam ** ((d**i - 1) // (d - 1)) for i in range(1, 30)) / lam}


@rows("power of d choices fixed point", (0.97, 3, 5))
def supermarket_tail(lam: float, d: int, i: int) -> Values:
    """lam to the power of 1 + d + ... + d^(i - 1)"""
    return {"s_i=P(queue>=i)": lam ** sum(d**j for j in range(i))}


@rows("balls in bins", (25, 6), (7, 30))
def fullest_bin(balls: int, bins: int) -> Values:
    """counts of placements with a bounded load, in integers"""
    mean = Fraction(0)
    for most in range(balls):
        ways = [1] + [0] * balls
        for _ in range(bins):
            ways = [
                sum(math.comb(m, j) * ways[m - j] for j in range(min(m, most) + 1)) for m in range(balls + 1)
            ]
        mean += 1 - Fraction(ways[balls], bins**balls)
    return {"E[max]": float(mean)}


@rows("n balls n bins", (7,))
def empty_bins(n: int) -> Values:
    """(1 - 1 / n)^n"""
    return {"E[empty fraction]": (1 - 1 / n) ** n}


@rows("coupon collector", (3000,))
def coupons(n: int) -> Values:
    """n times the harmonic number"""
    return {"E[draws]": n * harmonic(n)}


@rows("M/M/inf from empty", (800.0, 0.25, 3.0))
def infinite_servers(lam: float, mu: float, t: float) -> Values:
    """Poisson mean"""
    return {"E[N(t)]": -lam / mu * math.expm1(-mu * t)}


@rows("fluid backlog: spike l1 for T, capacity C, base l0", (700.0, 2000.5, 300.0, 130.0))
def backlog(spike: float, T: float, C: float, base: float) -> Values:
    """areas between the rates"""
    most = (spike - C) * T
    return {"[max_backlog, drain_time, max_wait]": [most, most / (C - base), most / C]}


@rows("Universal Scalability Law", (0.11, 0.003, 250.0, 77))
def usl(alpha: float, beta: float, gamma: float, N: int) -> Values:
    """Gunther's formula"""
    return {"throughput": gamma * N / (1 + alpha * (N - 1) + beta * N * (N - 1))}


@rows("USL", (0.11, 0.003))
def usl_peak(alpha: float, beta: float) -> Values:
    """zero of the derivative of Gunther's formula"""
    return {"N_max": math.sqrt((1 - alpha) / beta)}


@rows("Amdahl", (0.999, 4096))
def amdahl(p: float, N: int) -> Values:
    """1 / (1 - p + p / N)"""
    return {"speedup": 1 / (1 - p + p / N)}


@rows("Gustafson", (0.6, 4096))
def gustafson(p: float, N: int) -> Values:
    """1 - p + p N"""
    return {"scaled_speedup": 1 - p + p * N}


@rows("retry fixed point x=lam(1+r e^{-(mu-x)tau}), mu=1 (M/M/1 timeout prob.)", (50.0, 4, 0.1, 100.0))
def retry_fixed_point(lam: float, retries: int, timeout: float, mu: float) -> Values:
    """both real branches of Lambert's W"""
    z = -lam * retries * timeout * math.exp(-(mu - lam) * timeout)
    return {"[stable_load, tipping_load]": [lam - special.lambertw(z, k).real / timeout for k in (0, -1)]}

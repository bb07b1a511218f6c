"""Retries, limits, monitoring and delivery, computed without distlab. See further.py."""

from __future__ import annotations

import math

from further_formula import Formulas, Values
from further_systems import exact
from scipy import stats

FORMULAS = Formulas()
rows = FORMULAS.add


@rows("attempts^depth worst case", (7, 6))
def amplification(attempts: int, depth: int) -> Values:
    """attempts^depth"""
    return {"amplification": attempts**depth}


@rows("expected attempts / success", (0.85, 40))
def attempts(p_fail: float, max_attempts: int) -> Values:
    """truncated geometric"""
    return {
        "[E[attempts], P(success)]": [sum(p_fail**i for i in range(max_attempts)), 1 - p_fail**max_attempts]
    }


@rows("total mean sleep over n retries", (35.0, 900.0, 11))
def total_sleep(base: float, cap: float, retries: int) -> Values:
    """sum of the capped waits"""
    total = sum(min(cap, base * 2**i) for i in range(retries))
    return {"[none_jitter, full_jitter, equal_jitter]": [total, total / 2, 0.75 * total]}


@rows("retry budget ratio b caps load at 1+b", (0.7, 0.25, 5), (0.05, 0.2, 4))
def retry_budget(p_fail: float, budget: float, max_attempts: int) -> Values:
    """truncated geometric, at most 1 + budget"""
    load = sum(p_fail**i for i in range(max_attempts))
    return {"[uncapped_load, capped_load]": [load, min(load, 1 + budget)]}


@rows("expected calls until k consecutive failures", (0.6, 9))
def failure_run(p_fail: float, k: int) -> Values:
    """mean time to a run of k"""
    return {"E[calls]": (p_fail**-k - 1) / (1 - p_fail)}


@rows("trip prob: >= threshold*n failures in a full window", (25, 0.28, 0.2))
def trip(window: int, threshold: float, p_fail: float) -> Values:
    """binomial tail"""
    return {"P(trip)": stats.binom.sf(math.ceil(exact(threshold) * window) - 1, window, p_fail)}


@rows("token bucket max accepted in t", (7, 250.0, 0.2), (600, 0.5, 8.0), (1, 0.5, 10.0))
def most_accepted(burst: int, rate: float, t: float) -> Values:
    """burst + rate t; two full windows of `burst` requests"""
    return {"[token_bucket, fixed_window_worst_2x]": [burst + rate * t, 2 * burst]}


@rows("Kubernetes HPA (tolerance .1)", (40, 530.0, 120.0, 0.1), (7, 70.0, 60.0, 0.2), (4, 5.0, 80.0, 0.1))
def hpa(replicas: int, metric: float, target: float, tolerance: float) -> Values:
    """ceiling of replicas times the ratio, outside the tolerance, in fractions"""
    ratio = exact(metric) / exact(target)
    return {"desired": replicas if abs(ratio - 1) <= exact(tolerance) else math.ceil(replicas * ratio)}


@rows("AIMD mean window", (0.0004,))
def aimd(loss: float) -> Values:
    """sqrt(3 / (2 loss))"""
    return {"W": math.sqrt(1.5 / loss)}


@rows("equal load redistribution: smallest k failures that overload the rest", (90.0, 37, 140.0))
def overload(load: float, n: int, capacity: float) -> Values:
    """smallest k above n (1 - load / capacity), in fractions"""
    return {"k": math.floor(n * (1 - exact(load) / exact(capacity))) + 1}


@rows("multiwindow burn rate (30 d)", (0.9995, 0.07, 2.5))
def burn_rate(slo: float, budget: float, window_h: float) -> Values:
    """the budget of 30 days, spent in the window"""
    burn, window = budget * 720 / window_h, 3600 * window_h
    quantity = "[burn_rate, error_rate_threshold, detect_s_at_100 %_errors, detect_s_at_10x_threshold]"
    return {quantity: [burn, burn * (1 - slo), window * burn * (1 - slo), window / 10]}


@rows("head sampling: P(keep >=1 of m error traces)", (0.0002, 9000))
def any_kept(p: float, m: int) -> Values:
    """binomial tail"""
    return {"P": stats.binom.sf(0, m, p)}


@rows("complete trace, k services", (0.6, 9))
def complete_trace(p: float, k: int) -> Values:
    """k independent decisions, or one"""
    return {"[independent, consistent]": [p**k, p]}


@rows("at-least-once: ack lost w.p. q", (0.45,))
def lost_acks(q: float) -> Values:
    """geometric"""
    return {"[E[deliveries], P(duplicate)]": [1 / (1 - q), q]}


@rows("at-least-once: msg lost pl, ack lost pa", (0.3, 0.2))
def lost_both(msg_loss: float, ack_loss: float) -> Values:
    """geometric"""
    return {
        "[E[sends], E[deliveries], P(dup)]": [
            1 / (1 - msg_loss) / (1 - ack_loss),
            1 / (1 - ack_loss),
            ack_loss,
        ]
    }


@rows("min partitions moved when a consumer joins c", (50, 7))
def rebalance(partitions: int, consumers: int) -> Values:
    """the new member's share; all partitions"""
    return {"[min_moves_sticky, eager_revoked]": [partitions // (consumers + 1), partitions]}


@rows("acks=1 loss: leader crash rate lam, replication lag Exp(mean lag)", (0.002, 2.0))
def acks_one(lam: float, mean_lag: float) -> Values:
    """competing exponentials"""
    return {"P(lost)": lam / (lam + 1 / mean_lag)}


@rows("P(stale read t after write), lag~Exp(mean m)", (40.0, 25.0))
def stale_after(mean_lag: float, t: float) -> Values:
    """exponential tail"""
    return {"P": math.exp(-t / mean_lag)}


@rows("P(random read stale): writes Poisson gw, lag Exp(mu), PASTA over last write", (900.0, 600.0))
def stale_random(write_rate: float, lag_rate: float) -> Values:
    """competing exponentials"""
    return {"P(last write not applied)": write_rate / (write_rate + lag_rate)}

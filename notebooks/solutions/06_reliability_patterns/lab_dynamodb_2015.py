import heapq
import math
import random

import distlab as dl
from distlab.lesson.labs.dynamodb_2015 import REPLICAS, DynamoDB2015, unavailability


class OnceThenSpread:
    """Repairs a lost message at once, and spreads further retries over `window` seconds."""

    def __init__(self, window=10.0):
        self.window = window

    def retry(self, attempt, random):
        return 0 if attempt == 1 else random.uniform(0, self.window)


class DropHopeless:
    """Begins no work that is unlikely to end in time."""

    def drop(self, time_left, service_time):
        return time_left < 1.5 * service_time


def backoff(longest, factor=4):
    return {"backoff_factor": factor, "backoff_max": longest, "jitter": "full"}


def remedies(lab):
    timeout = lab.timeout
    short_queue = {"queue": lab.workers} | backoff(6 * timeout)
    return {
        "patient servers with a retry policy": {
            "timeout": 2.2 * timeout,
            "retry": OnceThenSpread(11.0 * timeout),
        },
        "drop hopeless requests": {"timeout": 1.8 * timeout, "shed": DropHopeless} | backoff(4 * timeout),
        "rarer renewals and a short queue": {"think_time": 1.3 * lab.period} | short_queue,
        "more workers and a short queue": {"workers": int(1.3 * lab.workers)} | short_queue,
        "a little of everything": {
            "queue": lab.workers,
            "timeout": 1.5 * timeout,
            "deadline_propagation": "check",
        }
        | backoff(3 * timeout, factor=2),
    }


def failures(lab):
    patient = {"timeout": 2.2 * lab.timeout}
    return {
        "ten times the servers": {"workers": 10 * lab.workers},
        "refuse everything": {"shed": refuse, "max_attempts": 1},
        "never retry": patient | {"max_attempts": 1},
        "retry at once, without end": {"retry": lambda: 0},
        "only a longer timeout": patient,
        "only backoff with jitter": backoff(lab.period, factor=2),
        "only more workers": {"workers": int(1.3 * lab.workers)},
        "outwait the fault": patient | {"backoff": 10 * lab.timeout, "jitter": "full"},
    }


def refuse():
    return False


def claim_metastable():
    """With small memberships, the fleet recovers by itself. With large ones, servers keep dropping out after the network is back, and the outage lasts until the operators add capacity.

    without the disruption, the workers are busy only about half of the time
    """
    assert earlier.still_out < 0.01 and day.still_out > 0.99
    course = day.table("service_load")
    after = course["open_circuits"][course["time"] >= lab.start + lab.disruption]
    assert after[0] < 0.8 * lab.servers and after[-1] < 0.01 * lab.servers
    calm = dl.run(lab.model, **lab.system | {"faults": None, "interventions": None}, seed=1)
    assert 0.43 < calm.saturation < 0.53 and calm.unavailability < 0.001


def claim_reported_remedies():
    """Within our budget, these measures alone fail both disruptions

    With four times the workers, twice the time between renewals and twice the timeout, the fleet recovers by itself
    """
    affordable = lab.design(
        workers=int(1.1 * lab.workers), think_time=1.1 * lab.period, timeout=1.3 * lab.timeout
    )
    assert design_task.grader(affordable).failed_trials == ["A brief disruption", "A long disruption"]
    ample = lab.design(workers=4 * lab.workers, think_time=2 * lab.period, timeout=2 * lab.timeout)
    assert dl.run(lab.model, **ample.system, seed=1).still_out < 0.01


def check_the_added_capacity_ends_the_outage():
    """With too little of it, the fleets of some names relapse."""
    for one in map(DynamoDB2015, ("Maya Okafor", "Ann Lee", "Bo Li")):
        rows = dl.run(one.model, **one.system, seed=1).table("service_load")
        assert rows["open_circuits"][rows["time"] > one.rescue + 8 * one.timeout].max() < 0.01 * one.servers


def check_counter_against_timeline():
    assert math.isclose(day.unavailability, unavailability(day, lab.servers, lab.rescue), rel_tol=1e-6)


def share_still_out(lab, work, draws):
    """The same fleet without the engine: one queue, and a network that takes no time."""
    due = sorted((draws.uniform(0, lab.period), server) for server in range(lab.servers))
    free, out, variance = [0.0] * (REPLICAS * lab.workers), set(), math.log(1.1)
    while due[0][0] < lab.rescue:
        now, server = heapq.heappop(due)
        done = math.inf
        if not 0 <= now - lab.start < lab.disruption:
            done = max(now, free[0]) + work * draws.lognormvariate(-variance / 2, variance**0.5)
            heapq.heapreplace(free, done)
        if done < now + lab.timeout and not 0 <= done - lab.start < lab.disruption:
            out.discard(server)
            heapq.heappush(due, (done + lab.period, server))
        else:
            out.add(server)
            heapq.heappush(due, (now + 1.25 * lab.timeout, server))
    return len(out) / lab.servers


def check_threshold_without_the_engine():
    for factor, tips in ((0.92, False), (1.08, True)):
        shares = sorted(share_still_out(lab, factor * lab._tipping_point, random.Random(k)) for k in range(5))
        assert (shares[2] > 0.5) == tips


def edit_other_days():
    """The memberships stay large"""

    def down(change):
        return edited(change, cell="trouble = ").mine.unavailability

    assert down('trouble={"faults": None, "loss": 0.01}') < 0.01
    assert down('trouble={"faults.0.lasts": 30}') > 0.5
    assert down('design=lab.design({"max_attempts": 10})') > 0.5


def edit_threshold():
    """Find the mean time to build a membership"""
    added = ("[lab.work / 4, lab.work]", "[lab.work / 4, 0.9 * lab._tipping_point, 1.1 * lab._tipping_point]")
    assert list(edited(added, cell="growth = ").growth.mean("still_out") > 0.5) == [False, False, True]

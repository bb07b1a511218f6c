import math

from distlab.lesson.labs.slack_2021 import CALL_TIME, CALLS, CPU_TIME, TARGET, THREADS


def on_demand(arrival_rate):
    """Counts the requests that arrive, whether or not they are served."""
    return math.ceil(arrival_rate * CPU_TIME / TARGET)


def on_threads(ready, utilisation):
    return math.ceil(ready * utilisation / 0.55)


def on_both(arrival_rate, ready, utilisation):
    """Follows the threads only so far, because no number of servers repairs a network."""
    usual = on_demand(arrival_rate)
    return min(max(usual, on_threads(ready, utilisation)), 2 * usual)


def remedies(lab):
    return {
        "more threads, sized by demand": {"timeout": 0.7, "Web.workers": 14, "Web.autoscaler": on_demand},
        "cross the gateway once": {
            "timeout": 1.1,
            "topology": {"Web": {"calls": "Aggregator"}},
            "Web.autoscaler": on_demand,
        },
        "follow the threads quickly": {
            "timeout": 0.8,
            "Web.autoscaler": on_both,
            "Web.startup_time": 5,
            "Web.workers": 9,
        },
    }


def failures(lab):
    def oversized(arrival_rate):
        return int(lab.servers * (1.79 if arrival_rate > lab.rate / 2 else 0.5))

    return {
        "ten times the servers": {"Web.min_replicas": 10 * lab.servers},
        "refuse everything": {"timeout": 0.05, "max_attempts": 1},
        "a large fleet on every working day": {"timeout": 0.7, "Web.autoscaler": oversized},
        "only a short timeout": {"timeout": 0.4},
        "outwait the fault": {"timeout": 0.7, "Web.workers": 14, "Web.autoscaler.cooldown": 70},
        "never scale down": {"timeout": 0.7, "Web.workers": 14, "Web.autoscaler.cooldown": 600},
        "only scale on threads": {"Web.autoscaler": on_threads, "Web.startup_time": 5},
    }


def claim_the_fleet_shrinks():
    """The threads fill up while the CPUs go idle, and the autoscaler shuts down most of the fleet.

    The fixed fleet suffers too, but it answers more requests, and recovers within seconds of the network.
    """
    rows = day.table("service_load")
    before, during = (rows[(rows["service"] == 0) & (rows["time"] == time)][0] for time in (20, 35))
    assert before["utilisation"] < 0.65 and during["utilisation"] > 0.95
    course = day.table("load")
    assert course["goodput"][course["time"] == 35][0] < 0.7 * lab.rate
    assert day["Web.fleet_lost"] > 0.7 and fixed.success_ratio > day.success_ratio + 0.2
    assert fixed.recovery_time <= 10 and day.recovery_time >= 30


def claim_reported_remedy():
    """Turning off downscaling keeps the fleet, but its threads still fill up under packet loss or a slow backend, and a holiday costs as much as a working day."""
    frozen = lab.design({"Web.autoscaler.cooldown": 600})
    assert design_task.grader(frozen).failed_trials == ["Packet loss", "A slow backend", "A holiday"]


def check_threshold_by_littles_law():
    """The autoscaler rounds up, so the step below half of the fleet needs a whole server's CPU to spare."""
    half = math.ceil(lab.servers / 2)
    held = THREADS * CPU_TIME / (TARGET * (half - 1) / half)  # by a request, while all threads are taken
    timeouts = (held - CPU_TIME - CALLS * CALL_TIME) / (CALLS * lab.timeout)  # for each call
    loss = 1 - (1 + timeouts) ** -0.5
    check("threshold", loss, lab._tipping_point, tolerance=lab.sought.tolerance)


def edit_other_days():
    """You cannot repair the gateway."""

    def answered(change):
        return edited(change, cell="trouble = ").mine.success_ratio

    assert answered("trouble=lab.traffic(2)") > 0.99
    assert answered('trouble={"faults": "kind=slow, node=Backend, amount=2, at=30s, lasts=60s"}') > 0.99
    twice = answered('design=lab.design({"max_attempts": 2})')
    assert twice < 0.5 < answered('design=lab.design({"Web.calls": "Aggregator"})')


def edit_threshold():
    """Find the share of lost messages"""
    lossy = edited(("[0.005, 0.1]", "[0.005, 0.01, 0.1]"), cell="lossy = ").lossy
    assert list(lossy.mean("Web.fleet_lost") > 0.5) == [False, False, True]

"""Remedies, failures, claims and checks of the laboratory on Slack's job queue."""

import distlab as dl


class EssentialFirst:
    """After Redis has refused a job, send it only essential ones for a while."""

    def __init__(self):
        self.until = 0

    def allow(self, now, low_priority):
        return not low_priority or now >= self.until

    def record(self, now, ok):
        if not ok:
            self.until = now + 15


class Throttle:
    """Finds the share of other jobs that the database can run, as TCP finds its rate.

    Each refusal halves the share, which then grows by 2 % of these jobs a second. Redis is so seldom full
    that essential jobs need no retries.
    """

    def __init__(self):
        self.share, self.updated = 1.0, 0.0

    def allow(self, now, low_priority, random):
        self.share = min(1.0, self.share + 0.02 * (now - self.updated))
        self.updated = now
        return not low_priority or random.random() < self.share

    def record(self, ok):
        if not ok:
            self.share /= 2


def nothing(now):
    return False


def redis(lab, seconds, free=2):
    """Memory for this many seconds of jobs, of which some places stay free."""
    memory = round(seconds * lab.rate)
    return {"workers.shed.memory": memory, "redis.model.queue": memory - free}


def database(size):
    return {"db.workers": size, "workers.workers": size}


KAFKA = {"web.calls": "kafka", "kafka.max_deliveries": None}
RETRIES = {"redis.row.max_attempts": 4, "redis.row.backoff": 0.1}


def remedies(lab):
    return {
        "Kafka in front, with backpressure": KAFKA | redis(lab, 8),
        "essential jobs first": database(8) | redis(lab, 22) | RETRIES | {"redis.breaker": EssentialFirst},
        "throttle to what the database can run": database(10) | redis(lab, 20) | {"redis.breaker": Throttle},
    }


def failures(lab):
    return {
        "ten times the servers": database(40),
        "refuse everything": {"redis.breaker": nothing},
        "the whole budget for memory": database(4) | redis(lab, 53),
        "the whole budget for the database": database(12) | redis(lab, 9),
        "outwait the fault": database(9) | redis(lab, 26),
        "no free memory": database(9) | redis(lab, 26, free=0),
        "Kafka without backpressure": KAFKA | redis(lab, 8, free=0),
        "a relay that gives up": {"web.calls": "kafka"} | redis(lab, 8),
        "retries without priorities": database(8) | redis(lab, 22) | RETRIES,
    }


def claim_lock():
    """At first, users notice nothing

    The database recovers at 80 s, but the queue does not.
    """
    for seed in range(5):
        run = dl.run(lab.model, **lab.system, seed=seed, keep="load")
        load = run.table("load")
        assert load["success_ratio"][load["time"] < 30].min() == 1
        assert load["goodput"][load["time"] >= 80].max() == 0
        assert run["effects_pending"] == lab.system["workers.shed.memory"] and run["effects_lost"] == 0


def claim_reported_remedy():
    """This design passes, provided that Redis keeps some memory free."""
    assert design_task.grader(lab.design(KAFKA | redis(lab, 8))).ok


def check_threshold():
    """The backlog grows by the difference between the rates of arrivals and of slow queries."""
    db = lab.system["topology"]["db"]
    growth = lab.rate - db["workers"] / (6 * db["service"])
    free = lab.system["workers.shed.memory"] - db["workers"]  # running jobs keep their places
    assert abs(lab._tipping_point * growth / free - 1) < 0.05


def edit_more_lengths():
    """Extend this sweep"""
    tried = edited(("[5, 60]", "[5, 10, 50, 60]"), cell="tried = dl.sweep(").tried
    assert list(tried.mean("workers.locked")) == [0, 0, 1, 1]


def edit_try_a_design():
    """Your design is run in five trials"""
    changes = "lab.design({})", 'lab.design({"workers.workers": 12})'
    turn = edited(changes, cell="trouble = lab.contention(")
    assert turn.design.system["topology"]["workers"]["workers"] == 12 and "Locked: True" in turn.output

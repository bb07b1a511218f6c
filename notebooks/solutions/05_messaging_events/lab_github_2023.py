"""Remedies, failures, claims and checks of the laboratory on GitHub's rebalance loop."""

import distlab as dl


class AllAtOnce:
    """Each step costs a rebalance, so start the whole reserve when the lag is four seconds of jobs."""

    def scale(self, waiting, arrival_rate, max_replicas):
        return max_replicas if waiting > 4 * arrival_rate else None


def group_of(size):
    return {"consumers": size, "partitions": size}


def short_batches(lab):
    """A full batch fits into the timeout even if jobs take twenty times as long."""
    return {"poll_records": int(0.65 / lab.system["service"]), "session_timeout": 14}


def outwaiting(lab):
    """A timeout that outlasts a full batch under the worst throttling."""
    batch = 20 * lab.system["service"] * lab.system["poll_records"]
    return {"session_timeout": max(batch + 2, 65), "static_members": True}


def remedies(lab):
    cooperative = short_batches(lab) | {"assignor": "cooperative_sticky"}
    patient = {"session_timeout": 45, "static_members": True, "poll_records": int(2 / lab.system["service"])}
    reserve = {"autoscaler": AllAtOnce, "max_replicas": 12, "partitions": 12}
    return {
        "short batches and cooperative rebalances": group_of(7) | cooperative,
        "a long timeout and static members": group_of(7) | patient,
        "a reserve that starts at once": reserve | short_batches(lab) | {"static_members": True},
    }


def failures(lab):
    return {
        "ten times the servers": group_of(40),
        "refuse everything": group_of(7) | {"session_timeout": 300},  # it refuses to remove a consumer
        "wait for a dead static member": group_of(7) | {"session_timeout": 300, "static_members": True},
        "outwait the fault": group_of(7) | outwaiting(lab),
        "only more consumers": group_of(7),
        "only short batches": short_batches(lab),
        "consumers without partitions": short_batches(lab) | {"consumers": 7, "static_members": True},
        "one job in a batch": group_of(7) | {"poll_records": 1, "static_members": True},
        "only an autoscaler": {"autoscaler": "target", "max_replicas": 12, "partitions": 12},
    }


def claim_loop():
    """The consumers are busy, but much of their work repeats jobs that they have dispatched before.

    Kafka accepts every job, and none is lost.
    """
    for seed in range(5):
        run = dl.run(lab.model, **lab.system, seed=seed, keep="group_series", interval=1)
        series = run.table("group_series")
        throttled = (series["time"] >= 40) & (series["time"] < 240)
        assert run["reprocessed"] > 0.5 * series["consumer_throughput"][throttled].sum()
        assert run["rebalances"] > 5 and run["commits_refused"] > 5
        assert run["writable"] == 1 and run["consumed"] == run["records_acknowledged"]


def claim_outwaiting():
    """A timeout that outlasts the slowest batch ends the loop too, but the group then waits as long for a lost machine."""
    patient = lab.design(failures(lab)["outwait the fault"])
    assert design_task.grader(patient).failed_trials == ["A lost machine"]


def check_threshold():
    """Under overload the batches become full, and a full one has to fit into the timeout."""
    system = lab.system
    batch = system["poll_cost"] + 8 * system["service"] * system["poll_records"]
    assert abs(lab._tipping_point / batch - 1) < 0.01


def edit_threshold():
    """Extend this sweep"""
    tried = edited(("[10, 90]", "[10, 20, 30, 45, 60, 90]"), cell="tried = ").tried
    assert tried.mean("rebalances")[0] > 0 == tried.mean("rebalances")[-1]

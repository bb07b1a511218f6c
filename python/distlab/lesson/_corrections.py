"""What a copy of an open lesson tells its reader if a correction of the simulator has outdated its text.

Such a copy holds its own text and key, so only the package can know of the correction.
Laboratories describe the changes to their trials in `Laboratory.corrections`.
"""

from __future__ import annotations

from collections.abc import Mapping

from distlab.lesson import _page

HEADING = "**The simulator has been corrected since this copy was made.**"
NEWER = "`python -m distlab notebooks NEW_FOLDER` copies the corrected lesson."
FORMER_CLIENT_RATE = (
    "`client_rate` is now an open load, so results may differ from the text. For its figures, write"
    " `client_pace` in its place."
)
FORMER_RAFT = (
    "The defaults of `consensus.raft` have changed, so results may differ from the text. For its figures,"
    ' write `dl.preset("blocking_raft")` in place of the model\'s name.'
)
FORMER_LEADERLESS = (
    "The defaults of `replication.leaderless_quorum_kv` have changed, so results may differ from the text."
    ' For its figures, write `dl.preset("unretried_quorums")` in place of the model\'s name, except on'
    " the test bed."
)
FOLLOWED = (
    "A run now follows its last requests to their outcome, so some figures differ slightly from the text."
    " The answer is the same."
)


def former_defaults(model: str, settings: str, further: str = "") -> str:
    """Return the correction for a lesson whose figures rest on `settings`, once the defaults of `model`.

    A plain call must accept `settings`. The text `further` names those that need a mechanism, and the calls
    that have it.
    """
    additions = ", and ".join(filter(None, [settings and f"`{settings}`", further]))
    return (
        f"The defaults of `{model}` have changed, so results may differ from the text. For its figures,"
        f" give that model {additions}. Keep the values that the code sets itself, and leave a setting out"
        " where it is refused for having no effect."
    )


FORMER_FOLLOWERS = former_defaults(
    "replication.leader_follower_store",
    'apply_time="exponential(0.9ms)", processing=None, fsync=0, own_connections=False, retry_timeout=None,'
    " op_timeout=2",
    "likewise the preset `postgresql_standby`, but nothing on the test bed",
)

# For each lesson: the first edition that has a correction, and what earlier editions get wrong.
CORRECTIONS: Mapping[str, Mapping[int, str]] = {
    "L00.01": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L01.01": {
        3: former_defaults("links.rpc_ambiguity", "request_loss=0.01, reply_loss=0.01, crash_before=0.001")
    },
    "L01.06": {3: FORMER_FOLLOWERS},
    "L01.07": {3: former_defaults("replication.multi_leader_store", 'load="closed"')},
    "L01.08": {3: FORMER_CLIENT_RATE},
    "L02.01": {
        3: "In etcd, other readers at most double the time of a read, also at a follower. The text says that"
        " it can grow more there.",
        4: FORMER_RAFT + " " + FORMER_CLIENT_RATE,
    },
    "L02.02": {3: FORMER_LEADERLESS + " " + FORMER_CLIENT_RATE},
    "L02.03": {3: FOLLOWED},
    "L02.04": {3: FORMER_FOLLOWERS},
    "L02.05": {3: FORMER_FOLLOWERS},
    "L02.06": {3: FORMER_LEADERLESS + " " + FORMER_CLIENT_RATE + " " + FOLLOWED},
    "L02.07": {3: former_defaults("transactions.engine", "max_attempts=10")},
    "L02.08": {3: FORMER_FOLLOWERS},
    "L02.09": {3: FORMER_FOLLOWERS},
    "L02.10": {3: FORMER_FOLLOWERS},
    "L03.02": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L03.03": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L03.04": {3: FORMER_LEADERLESS + " " + FORMER_CLIENT_RATE},
    "L03.05": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L03.06": {3: FORMER_CLIENT_RATE},
    "L04.01": {
        3: FORMER_LEADERLESS
        + " "
        + FORMER_FOLLOWERS
        + " "
        + FORMER_CLIENT_RATE
        + " A majority also no longer waits for the leader's disk, which moves one"
        " figure slightly, so the plot may not judge your guess. The answer is the same."
    },
    "L04.02": {3: FORMER_FOLLOWERS},
    "L04.03": {
        3: FORMER_FOLLOWERS + " The lag now includes the writes that still wait when the rush ends, so the"
        " longest is about (writes per second / capacity − 1) · seconds of overload. The answer is the same."
    },
    "L04.04": {3: FORMER_LEADERLESS + " " + FORMER_CLIENT_RATE},
    "L04.10": {3: FORMER_CLIENT_RATE},
    "L05.02": {3: former_defaults("messaging.queue", "prefetch=10, max_deliveries=5")},
    "L05.03": {3: former_defaults("messaging.queue", 'timeout="5s", max_attempts=3')},
    "L05.10": {3: former_defaults("messaging.queue", "visibility_timeout=30")},
    "L06.01": {
        3: "A plot over time now ends with the last arrival, which cuts off the waves in the section on"
        " jitter. To see all four, write `arrival_rate=0.5` there."
    },
    "L06.02": {3: former_defaults("services.graph", "queue=128")},
    "L06.04": {3: former_defaults("services.graph", "queue=128")},
    "L06.09": {3: former_defaults("services.graph", 'timeout="1s", queue=128')},
    "L06.10": {
        3: former_defaults("services.graph", 'timeout="1s", max_attempts=3')
        + f" {FORMER_RAFT} {FORMER_CLIENT_RATE}"
        + " A campaign now counts a failed request as infinitely slow, so latency shows the dead database."
        + f" {FOLLOWED}"
    },
    "L07.03": {
        3: former_defaults(
            "transactions.saga",
            "step_failure=0.02, compensation_failure=0.05, compensation_retries=3",
            "`retries=3` in calls with a `timeout` or a semantic lock",
        )
    },
    "L07.04": {3: former_defaults("transactions.saga", 'timeout="30s", retries=3')},
    "L07.05": {
        3: former_defaults("transactions.saga", "step_failure=0.02", "`retries=3` in calls with a `watchdog`")
    },
    "L07.06": {
        3: former_defaults(
            "transactions.saga",
            "",
            "`compensation_retries=3` where compensations fail, and `retries=3` with a semantic lock",
        )
    },
    "L08.07": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L09.03": {3: former_defaults("services.autoscaler", 'deadline="1s", min_replicas=2, max_replicas=100')},
    "L09.04": {3: former_defaults("queueing.fanout_latency", "", "`hedge_budget=0.05` in calls that hedge")},
    "L10.01": {3: former_defaults("links.partition_probe", "probe_loss=0.01")},
    "L10.03": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L10.02": {3: FORMER_RAFT},
    "L10.06": {3: FORMER_FOLLOWERS},
    "L10.08": {3: FORMER_CLIENT_RATE},
    "L10.09": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "L10.10": {
        3: former_defaults("services.graph", 'timeout="1s", max_attempts=3, queue=128')
        + " Give `messaging.partitioned_log` `max_deliveries=5`, and `consensus.raft` `nodes=5`. "
        + FORMER_FOLLOWERS
        + " "
        + FORMER_CLIENT_RATE
    },
    "L11.05": {3: former_defaults("transactions.engine", "max_attempts=10")},
    "L12.08": {3: FORMER_FOLLOWERS},
    "L12.10": {3: FORMER_LEADERLESS + " " + FORMER_FOLLOWERS},
    "L13.06": {3: former_defaults("queueing.fanout_latency", "", "`hedge_budget=0.05` in calls that hedge")},
    "L15.01": {3: former_defaults("messaging.queue", "visibility_timeout=30")},
    "L15.02": {3: former_defaults("messaging.partitioned_log", 'assignor="cooperative_sticky"')},
    "L15.04": {3: former_defaults("messaging.event_store", "retries=3")},
    "L15.05": {3: former_defaults("messaging.event_store", "retries=3")},
    "L15.10": {3: former_defaults("transactions.saga", "", "`retries=3` in calls with a `timeout`")},
    "L16.01": {3: FORMER_LEADERLESS + " " + FORMER_FOLLOWERS + " " + FORMER_CLIENT_RATE},
    "L16.02": {3: FORMER_CLIENT_RATE},
    "L16.03": {3: FORMER_RAFT + " " + FORMER_FOLLOWERS + " " + FORMER_CLIENT_RATE},
    "L16.04": {
        3: "Raft now writes in the background and in batches, as on the test bed. So figures differ slightly"
        " from the text, and the plot may not judge your guess. The answer is the same."
    },
    "L17.02": {
        2: "Clients now need a timeout to notice a crash. A failover therefore takes longer than the text"
        " says, and the plot may not judge your guess. The answer is the same.",
        3: FORMER_CLIENT_RATE,
    },
    "L17.03": {2: FORMER_CLIENT_RATE},
    "L17.05": {
        2: "On the test bed, Raft's leader now sends writes in batches, and this PBFT does not. The guess and"
        " its answer hold only without batches. To race the two as the text describes, replace"
        ' `"consensus.raft"` in `designs` with `dl.setup("consensus.raft", batch_while_busy=False)`.'
    },
    "lab-cloudflare-2020": {3: FORMER_RAFT + " " + FORMER_CLIENT_RATE},
    "lab-github-2018": {3: FORMER_CLIENT_RATE},
    "project-2": {2: FORMER_CLIENT_RATE},
    "project-3": {2: FORMER_CLIENT_RATE},
}


def list_missing(name: str, edition: int) -> list[str]:
    """Return the corrections that this edition of a lesson lacks."""
    return [text for first, text in CORRECTIONS.get(name, {}).items() if edition < first]


def show_since(name: str, edition: int) -> None:
    """Show the corrections that this edition of a lesson lacks, if there are any."""
    if texts := list_missing(name, edition):
        _page.show(_page.box(_page.inline(" ".join([HEADING, *texts, NEWER]))))

/* The parameters and metrics of an election. */
#include <distlab/vocabulary.h>

#include "models/consensus/leader_election/run.h"

const dlab_field dlab_leader_election_fields[] = {
    DLAB_FIELD(
        dlab_leader_election_params, algorithm, .is_assumption = true,
        .choices = DLAB_NAMES(DLAB_LEADER_ELECTION_ALGORITHMS), .group = "Election", .on = "lease",
        .doc = "How a leader is found: by messages (bully, ring, hirschberg_sinclair), in an external store "
               "(lease, lock, or polled_lease as in Kubernetes), or from a fixed list (static_priority)."),
    DLAB_FIELD(dlab_leader_election_params, timeout, .is_assumption = true, DLAB_TIMER, .dflt = 0.05,
               .low = 0.005, .high = 1, .when = "algorithm = bully|ring|hirschberg_sinclair",
               .doc = "Time a node waits for an answer; on a ring, this long for each of its nodes."),
    DLAB_FIELD(dlab_leader_election_params, ttl, DLAB_TIMER, .dflt = 10, .low = 1, .high = 60,
               .group = "Store", .when = "algorithm = lease|lock|polled_lease", .label = "Lease duration",
               .doc = "Time without a renewal after which another node can become the leader."),
    DLAB_FIELD(dlab_leader_election_params, renew, DLAB_TIMER, .dflt = 3, .low = 0.5, .high = 20,
               .when = "algorithm = lease|lock|polled_lease", .label = "Time between renewals",
               .doc = "Time between renewals, and before an unanswered request is repeated. With "
                      "polled_lease, candidates read the record after 1 to 2.2 times as long."),
    DLAB_FIELD(dlab_leader_election_params, lease_margin, DLAB_SHARE, .dflt = 0.01, .low = 0, .high = 0.5,
               .when = "algorithm = lease", .label = "Safety margin of the lease",
               .doc = "Fraction of ttl by which the holder stops earlier than the store, to allow for "
                      "clocks that drift."),
    DLAB_FIELD(dlab_leader_election_params, renew_deadline, DLAB_TIMER, DLAB_OFF(0), .low = 4, .high = 9,
               .when = "algorithm = polled_lease", .label = "Deadline of a renewal",
               .doc =
                   "Time for which the leader tries to renew before it steps down. None: two thirds of ttl."),
    DLAB_END,
};

#define FAILS "failure = crash|cut_off"
#define DURATION .unit = "s", .min = 0, .max = 1e6, .log_scale = true
const dlab_field dlab_leader_election_driver_fields[] = {
    DLAB_FIELD(dlab_leader_election_driver_params, failure, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_LEADER_ELECTION_FAILURES), .group = "Failure",
               .label = "Failure of the leader",
               .doc =
                   "What happens to the leader. crash: it crashes; cut_off: it keeps running, but no message "
                   "reaches it or leaves it; cold_start: there is no leader at the start; none: nothing."),
    DLAB_FIELD(dlab_leader_election_driver_params, failure_time, DURATION,
               .text = "uniform(low=20s, high=23s)", .low = 1, .high = 60, .when = FAILS,
               .label = "Time of the failure",
               .doc = "Time at which the leader fails, if there is a leader then."),
    DLAB_FIELD(dlab_leader_election_driver_params, outage, DURATION, .optional = true, .low = 1, .high = 600,
               .when = FAILS, .label = "Length of the outage",
               .doc = "Duration of the failure. None: until the end of the run."),
    DLAB_FIELD(
        dlab_leader_election_driver_params, starters, .choices = DLAB_NAMES(DLAB_LEADER_ELECTION_STARTERS),
        .when = "failure != none and (algorithm = bully|ring|hirschberg_sinclair or outage varies or keep = "
                "trace)",
        .label = "Nodes that start an election",
        .doc = "Which of the remaining nodes start an election when they notice the failure, or in a cold "
               "start."),
    DLAB_FIELD(dlab_leader_election_driver_params, detection, .is_assumption = true, DURATION, .text = "1s",
               .low = 0.01, .high = 60, .group = "Detector",
               .when = "(" FAILS " or faults) and (algorithm != lease|lock|polled_lease or keep = trace)",
               .label = "Detection time",
               .doc = "Time until the failure detector of a node notices a failure, or its end."),
    DLAB_FIELD(dlab_leader_election_driver_params, false_suspicion, .unit = "1/s", .max = 1e3, .high = 0.1,
               .label = "Rate of false suspicions",
               .doc = "Rate at which the failure detector of a node suspects a healthy leader."),
    DLAB_FIELD(dlab_leader_election_driver_params, mistake, DURATION, .text = "exponential(1s)", .low = 0.1,
               .high = 60, .when = "false_suspicion", .label = "Length of a false suspicion",
               .doc = "Duration of such a mistake."),
    DLAB_END,
};

const dlab_field dlab_leader_election_metric_fields[] = {
    DLAB_FIELD(dlab_leader_election_metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(dlab_leader_election_metrics, election_messages, DLAB_COUNTED,
               .doc =
                   "Messages of elections: candidacies and answers, requests to the store and its replies."),
    DLAB_FIELD(dlab_leader_election_metrics, announcements, DLAB_COUNTED, .label = "Leader announcements",
               .doc = "Messages that announce the new leader. All other messages are renewals."),
    DLAB_FIELD(
        dlab_leader_election_metrics, unavailability, .unit = "s", .max = INFINITY,
        .label = "Time without a leader",
        .doc = "Time in which most nodes cannot reach a leader: there is none, or it is paused or cut off."),
    DLAB_FIELD(dlab_leader_election_metrics, overlap, .unit = "s", .max = INFINITY,
               .label = "Time with several leaders", .doc = "Time with two or more leaders."),
    DLAB_FIELD(dlab_leader_election_metrics, downtime, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Length of a leaderless period",
               .doc = "Length of each period without a leader that ends before the run does."),
    DLAB_FIELD(dlab_leader_election_metrics, churn, DLAB_COUNTED, .label = "Leader changes",
               .doc = "Number of times a node became leader, not counting the first."),
    DLAB_FIELD(
        dlab_leader_election_metrics, agreed, DLAB_MEASURED_SHARE, .label = "Nodes that agree on the leader",
        .doc = "Fraction of the nodes running at the end that follow the highest leader there is then. A "
               "node that waits for a lock knows only the holder it was told of."),
    DLAB_END,
};

static double renew_deadline(const dlab_leader_election_params *p)
{
    return p->renew_deadline > 0 ? p->renew_deadline : p->ttl * 2 / 3;
}

int dlab_leader_election_params_check(const dlab_leader_election_params *p, dlab_error *err)
{
    const double held = p->ttl * (1 - p->lease_margin);
    if (p->renew >= p->ttl)
        return dlab_fail(err, DLAB_EINVAL, "renew = %g s must be below ttl = %g s", p->renew, p->ttl);
    if (p->algorithm == DLAB_LEADER_ELECTION_LEASE && held <= p->renew)
        return dlab_fail(
            err, DLAB_EINVAL,
            "lease_margin = %g leaves the holder %g s of ttl = %g s: renew = %g s must be below that",
            p->lease_margin, held, p->ttl, p->renew);

    /* client-go refuses the same settings. */
    const double deadline = renew_deadline(p), shortest = DLAB_LEADER_ELECTION_POLL_JITTER * p->renew;
    if (p->algorithm == DLAB_LEADER_ELECTION_POLLED_LEASE && (deadline <= shortest || deadline >= p->ttl))
        return dlab_fail(err, DLAB_EINVAL,
                         "renew_deadline = %g s must be above %g * renew = %g s and below ttl = %g s",
                         deadline, DLAB_LEADER_ELECTION_POLL_JITTER, shortest, p->ttl);
    return DLAB_OK;
}

void dlab_leader_election_set_times(dlab_leader_election *e)
{
    const dlab_leader_election_params *p = &e->p;
    e->timeout_ns = dlab_ns(p->timeout);
    e->ttl_ns = dlab_ns(p->ttl);
    e->renew_ns = dlab_ns(p->renew);
    e->renew_deadline_ns = dlab_ns(renew_deadline(p));
    e->held_ns = (int64_t)((e->forgets_margin ? p->ttl : p->ttl * (1 - p->lease_margin)) * 1e9);
}

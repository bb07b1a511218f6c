/* The parameters and metrics of a lock. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "models/consensus/lease_lock/run.h"

const dlab_field dlab_lease_lock_fields[] = {
    DLAB_FIELD(dlab_lease_lock_params, algorithm, .choices = DLAB_NAMES(DLAB_LEASE_LOCK_ALGORITHMS),
               .group = "Lock",
               .doc = "Who grants the lock. store: one server, for a limited time; redlock: a majority of "
                      "independent servers; session: a server that keeps a queue and ends the lock with the "
                      "session of its holder."),
    DLAB_FIELD(dlab_lease_lock_params, clients, .is_assumption = true, .dflt = 10, .min = 1,
               .max = DLAB_LEASE_LOCK_CLIENTS_MAX, .low = 2, .high = 50, .log_scale = true,
               .doc = "Number of clients that want the lock."),
    DLAB_FIELD(dlab_lease_lock_params, stores, .dflt = 5, .min = 1, .max = DLAB_LEASE_LOCK_STORES_MAX,
               .low = 3, .high = 7, .when = "algorithm = redlock", .label = "Lock servers",
               .doc = "Number of independent servers."),
    DLAB_FIELD(dlab_lease_lock_params, lease, .unit = "s", .min = 1e-6, .max = 1e6, .log_scale = true,
               .dflt = 10, .low = 5, .high = 60, .label = "Lease duration",
               .doc = "Time after which a lock that was neither released nor renewed is free again."),
    DLAB_FIELD(dlab_lease_lock_params, renew, .unit = "s", .dflt = 3, DLAB_OFF(INFINITY), .min = 1e-6,
               .max = 1e6, .low = 0.5, .high = 8, .log_scale = true, .label = "Time between renewals",
               .doc = "Time between renewals by the holder. None: the lease is not renewed."),
    DLAB_FIELD(dlab_lease_lock_params, lease_margin, DLAB_SHARE, .dflt = 0.01, .low = 0, .high = 0.5,
               .when = "algorithm != session", .label = "Safety margin of the lease",
               .doc = "Fraction of the lease by which a client stops relying on it earlier, to allow for "
                      "clocks that drift."),
    DLAB_FIELD(dlab_lease_lock_params, timeout, .is_assumption = true, DLAB_TIMER, .dflt = 1, .low = 0.1,
               .high = 10, .label = "Time between lock requests",
               .doc = "Average time after which a client asks again because the lock was taken, or no reply "
                      "came."),
    DLAB_FIELD(dlab_lease_lock_params, recovery, .choices = DLAB_NAMES(DLAB_LEASE_LOCK_RECOVERIES),
               .label = "Store recovery after a crash",
               .doc = "What a store does after a crash. durable: it still knows the lock and the last token, "
                      "and the lease begins again; empty: it has forgotten both; delayed: likewise, and it "
                      "grants nothing for one lease; deadline: it knows both, and the lease ends when it "
                      "would have, as in Redis. A search of schedules treats deadline like durable."),
    DLAB_FIELD(dlab_lease_lock_params, fencing, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_LEASE_LOCK_FENCINGS), .group = "Resource",
               .doc = "Who checks the fencing token. client: the holder asks the store whether it still "
                      "holds the lock before it writes; resource: the resource refuses tokens older than the "
                      "newest it has seen; off: nobody."),
    DLAB_END,
};

int dlab_lease_lock_params_check(const dlab_lease_lock_params *settings, dlab_error *err)
{
    const double usable_lease = settings->lease * (1 - settings->lease_margin);
    if (isinf(settings->renew)) return DLAB_OK;
    if (settings->renew >= settings->lease)
        return dlab_fail(err, DLAB_EINVAL, "renew = %g s must be below lease = %g s", settings->renew,
                         settings->lease);
    if (settings->algorithm != DLAB_LEASE_LOCK_SESSION && settings->renew >= usable_lease)
        return dlab_fail(err, DLAB_EINVAL,
                         "lease_margin = %g leaves the client %g s of lease = %g s: renew = %g s must be "
                         "below that",
                         settings->lease_margin, usable_lease, settings->lease, settings->renew);
    return DLAB_OK;
}

#define DURATION .unit = "s", .min = 0, .max = 1e6, .log_scale = true
const dlab_field dlab_lease_lock_driver_fields[] = {
    DLAB_FIELD(dlab_lease_lock_driver_params, think_time, .is_assumption = true, DURATION,
               .text = "exponential(10s)", .low = 0.1, .high = 100, .group = "Clients",
               .doc = "Time from the end of an update until the client wants the next."),
    DLAB_FIELD(dlab_lease_lock_driver_params, hold, .is_assumption = true, DURATION,
               .text = "exponential(5s)", .low = 0.01, .high = 60, .label = "Holding time",
               .doc = "Time a client works between reading the resource and writing it. It then checks "
                      "its lease, and does not write if that has expired."),
    DLAB_FIELD(
        dlab_lease_lock_driver_params, pause, .is_assumption = true, DURATION, .optional = true, .low = 0.01,
        .high = 10, .label = "Pause before every write",
        .doc = "Pause of the client between its last check of the lease and its write, as caused by "
               "garbage collection. Every write has one; for rare pauses, give a distribution with a long "
               "tail, or a fault of the kind pause with a rate. None: no pauses."),
    DLAB_END,
};

const dlab_field dlab_lease_lock_metric_fields[] = {
    DLAB_FIELD(
        dlab_lease_lock_metrics, overruns, DLAB_MEASURED_SHARE, .label = "Writes after the lease ended",
        .doc = "Fraction of writes that were sent after the lease had ended. A lease does not end because "
               "its store is down, but it does when the store comes back and has forgotten it."),
    DLAB_FIELD(dlab_lease_lock_metrics, overrun_risk, DLAB_MEASURED_SHARE,
               .label = "Risk of outlasting the lease",
               .doc = "Probability that a pause outlasts the rest of the lease, averaged over all writes. It "
                      "measures overruns too rare to count."),
    DLAB_FIELD(dlab_lease_lock_metrics, overlaps, DLAB_COUNTED, .label = "Overlapping lock grants",
               .doc = "Number of times a client got the lock while another believed it still held it."),
    DLAB_FIELD(dlab_lease_lock_metrics, overlap, .unit = "s", .max = INFINITY,
               .label = "Time with several holders",
               .doc = "Time during which two or more clients believed they held the lock."),
    DLAB_FIELD(dlab_lease_lock_metrics, corrupted, DLAB_MEASURED_SHARE, .label = "Writes that corrupt data",
               .doc = "Fraction of accepted writes that replaced a value their client had not read."),
    DLAB_FIELD(dlab_lease_lock_metrics, rejected, DLAB_MEASURED_SHARE, .label = "Writes rejected by fencing",
               .doc = "Fraction of writes that the resource rejected because of an old token."),
    DLAB_FIELD(dlab_lease_lock_metrics, given_up, DLAB_MEASURED_SHARE,
               .label = "Holds given up without a write",
               .doc = "Fraction of holds that ended without a write because the client noticed that its "
                      "lease was over."),
    DLAB_FIELD(dlab_lease_lock_metrics, holds, DLAB_COUNTED, .label = "Lock acquisitions",
               .doc = "Number of times a client got the lock."),
    DLAB_FIELD(dlab_lease_lock_metrics, throughput, DLAB_MEASURED_RATE, .doc = "Accepted writes per second."),
    DLAB_FIELD(dlab_lease_lock_metrics, wait, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Wait for the lock", .doc = "Time from wanting the lock to getting it."),
    DLAB_FIELD(dlab_lease_lock_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of the requests for the lock that never get it, for example because most stores "
                      "stay down. A client that crashes withdraws its request."),
    DLAB_FIELD(dlab_lease_lock_metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones."),
    DLAB_END,
};

/* Closed forms for a log without faults, with Poisson arrivals and constant delays. */
#include <math.h>

#include <distlab/real.h>

#include "models/messaging/partitioned_log/log/fields.h"

static double constant(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_CONSTANT ? d->p[0] + d->shift : NAN;
}

/* Time from sending a request to its reply; NaN if it depends on anything but the constant delays. */
static double round_trip(const dlab_log_params *p)
{
    const dlab_workload *w = &p->workload;
    const bool poisson = dlab_workload_is_steady(w) && w->interarrival.kind == DLAB_DIST_EXPONENTIAL &&
                         w->interarrival.shift == 0;
    const bool calm =
        p->faults.count == 0 && !isfinite(p->power_loss_at) &&
        p->crash_rate + p->producer_crash_rate + p->loss + p->produce_errors + p->disconnects == 0;
    const bool instant =
        p->request_cost == 0 && !isfinite(p->bandwidth) && p->flush != DLAB_LOG_FLUSH_MESSAGES;
    const double trip = 2 * (constant(&p->delay) + constant(&p->replica_delay));
    const bool patient = 10 * (trip + p->linger) < fmin(p->request_timeout, p->delivery_timeout);
    const bool long_run = 1000 * (trip + p->linger) < p->duration;
    return poisson && calm && instant && patient && long_run ? trip : NAN;
}

/* The throughput equals the arrival rate if one partition with one request in flight could carry the whole
 * load. */
double dlab_log_throughput(const dlab_log_params *p)
{
    return 2 * p->workload.arrival_rate * round_trip(p) < dlab_log_batch_size(p) ? p->workload.arrival_rate
                                                                                 : NAN;
}

/* A batch is its first record and the Poisson number N that arrive while it lingers: E min(1 + N, size). */
double dlab_log_batch_records(const dlab_log_params *p)
{
    const double mean = p->workload.arrival_rate * p->linger;
    if (p->partitions + p->partitions_added > 1 || p->producers > 1 || !(round_trip(p) < p->linger) ||
        isnan(dlab_log_throughput(p)) || mean > 500)
        return NAN;
    double records = 1, term = dlab_exp(-mean), tail = 1 - term;
    for (uint32_t k = 1; k < dlab_log_batch_size(p) && tail > 1e-12 && term > 0; k++) {
        records += tail;
        term *= mean / k;
        tail -= term;
    }
    return records;
}

/* Closed forms for one change of a group that is otherwise undisturbed and has time to recover. */
#include "models/messaging/partitioned_log/group/consumers.h"

/* The index of a partition's owner among n members, for the range and round-robin assignors. */
static int64_t place(int32_t assignor, int64_t partition, int64_t partitions, int64_t n)
{
    if (assignor == DLAB_ASSIGN_ROUND_ROBIN) return partition % n;
    const int64_t share = partitions / n, extra = partitions % n;
    return partition < extra * (share + 1) ? partition / (share + 1) : (partition - extra) / share;
}

static double moves(const dlab_consumers_params *p, int64_t partitions)
{
    const int64_t n = p->consumers, gone = p->changed_consumer;
    const int32_t assignor = dlab_consumers_assignor(p);
    const bool joins = p->group_change == DLAB_CHANGE_JOIN;
    if (!joins && n == 1) return 0;
    if (assignor >= DLAB_ASSIGN_STICKY) {
        if (!joins && gone < 0) return (double)partitions / (double)n;
        const int64_t share = joins ? partitions / (n + 1) : partitions / n + (gone < partitions % n);
        return (double)share;
    }
    /* The index of each member after the one that leaves falls by one, and after the one that joins it rises.
     * A dynamic member joins at any of n + 1 places, and a static one at the last. */
    double stay = 0;
    for (int64_t k = 0; k < partitions; k++) {
        const int64_t from = place(assignor, k, partitions, n);
        const int64_t to = place(assignor, k, partitions, joins ? n + 1 : n - 1);
        if (joins && p->static_members) stay += from == to;
        else if (joins) stay += (double)(to == from ? n - from : to == from + 1 ? to : 0) / (double)(n + 1);
        else if (gone >= 0) stay += from == to + (to >= gone);
        else stay += (double)(from == to ? n - 1 - from : from == to + 1 ? from : 0) / (double)n;
    }
    return (double)partitions - stay;
}

static bool undisturbed(const dlab_consumers_params *p, const dlab_log_params *log)
{
    return p->scaling.autoscaler == DLAB_SCALER_NONE && p->consumer_crash_rate == 0 && p->poison == 0 &&
           p->error_probability == 0 && p->dependency_outage == 0 && log->faults.count == 0 &&
           log->crash_rate == 0 && log->power_loss_at >= log->duration && log->producer_crash_rate == 0 &&
           log->produce_errors == 0 && log->disconnects == 0 && log->request_cost == 0 &&
           log->workload.profile == DLAB_PROFILE_STEADY;
}

void dlab_consumers_theory(const dlab_consumers_params *p, const dlab_log_params *log, const dlab_pool *pool,
                           double *values)
{
    values[0] = values[1] = values[2] = NAN;
    if (p->consumers == 0 || p->change_at < 0 || !undisturbed(p, log)) return;
    const double service = dlab_distribution_mean(&p->service, pool), rate = log->workload.arrival_rate;
    const double trip = 2 * dlab_distribution_mean(&log->delay, pool), load = rate * service;
    const double batch = (double)p->poll_records * service + p->poll_cost + trip;
    const double left = p->change_at < log->duration ? log->duration + log->heal_time - p->change_at
                                                     : dlab_log_least_length(log) - p->change_at;
    const double handover = 2 * (dlab_consumers_heartbeat(p) + batch + trip) + p->assign_cost;
    if (2 * batch > p->poll_interval) return;

    const bool leaves = p->group_change == DLAB_CHANGE_LEAVE;
    if ((leaves || p->group_change == DLAB_CHANGE_JOIN) &&
        left > handover + (leaves && p->static_members ? p->session_timeout : 0))
        values[0] = moves(p, log->partitions + log->partitions_added);
    if (p->commit != DLAB_COMMIT_AUTO || p->poll_cost > 0 || p->consumer_restart < 0 || load >= 1) return;

    /* A crash falls uniformly between two commits, if batches are short against their interval. */
    const double away = p->consumer_restart + (p->static_members ? 0 : p->session_timeout) +
                        p->initial_rebalance_delay + handover;
    if (p->group_change == DLAB_CHANGE_CRASH && (p->changed_consumer < 0 || p->consumers == 1) &&
        p->change_at > p->commit_interval && p->change_at <= log->duration &&
        100 * (service + load * log->linger) < p->commit_interval * (1 - load) &&
        left > away + load * (away + p->commit_interval) / (1 - load))
        values[1] = rate / (double)p->consumers * p->commit_interval / 2;

    /* The only consumer drains its backlog at its service rate minus the arrival rate. */
    const bool gathers = p->group_protocol == DLAB_GROUP_CLASSIC;
    const double stopped = p->consumer_restart + trip + (gathers ? p->initial_rebalance_delay : 0);
    const double drain = stopped * load / (1 - load);
    if (p->group_change == DLAB_CHANGE_OUTAGE && p->consumers == 1 && !p->static_members &&
        p->assign_cost == 0 && rate * stopped * (1 - load) > 100 &&
        log->duration - p->change_at > stopped + 1.5 * drain)
        values[2] = drain;
}

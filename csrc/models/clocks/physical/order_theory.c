/* Closed forms of writes that are ordered by clocks, see order.h. Offsets of the clocks are constant: uniform
 * within +-off for each node, or at one end for even nodes and at the other for odd ones (worst). */
#include <math.h>

#include <distlab/numerics.h>

#include "models/clocks/physical/order.h"

typedef struct theory_offsets {
    double nodes, off, busy; /* s; busy: how long a write takes */
    bool worst;
    const dlab_distribution *gap;
    const dlab_pool *pool;
} theory_offsets;

/* P(the next write gets its timestamp before the clocks' difference has passed). */
static double too_soon(const theory_offsets *o, double difference)
{
    return difference > o->busy ? dlab_distribution_cdf(o->gap, o->pool, difference - o->busy) : 0;
}

/* The difference of two offsets that are uniform within +-off has the density (2 off - x) / (4 off^2). */
static double at_difference(double x, void *data)
{
    const theory_offsets *o = data;
    return (2 * o->off - x) / (4 * o->off * o->off) * too_soon(o, x);
}

static double inversions(theory_offsets o)
{
    const double ahead = ceil(o.nodes / 2);
    o.off = fabs(o.off);
    if (o.nodes < 2) return NAN;
    if (o.worst) return ahead * (o.nodes - ahead) / (o.nodes * (o.nodes - 1)) * too_soon(&o, 2 * o.off);
    return 2 * o.off <= o.busy ? 0 : dlab_integrate(at_difference, &o, o.busy, 2 * o.off, 1e-9, NULL);
}

/* P(no other node has written with a higher timestamp), for a writer whose clock is y ahead. Each node's
 * writes are a Poisson process of rate 1 / (nodes gap). */
static double by_all_others(double y, void *data)
{
    const theory_offsets *o = data;
    const double between = o->nodes * o->gap->p[0], width = 2 * o->off;
    const double by_one = (y + o->off) / width - between / width * expm1(-(o->off - y) / between);
    return pow(by_one, o->nodes - 1) / width;
}

static double lost_updates(theory_offsets o)
{
    const double even = ceil(o.nodes / 2), fast = o.off > 0 ? even : o.nodes - even;
    if (o.gap->kind != DLAB_DIST_EXPONENTIAL || o.gap->shift != 0 || o.busy > 0) return NAN;
    o.off = fabs(o.off);
    if (o.off == 0) return 0;
    if (o.worst) return -(1 - fast / o.nodes) * expm1(-2 * o.off * fast / (o.nodes * o.gap->p[0]));
    return 1 - dlab_integrate(by_all_others, &o, -o.off, o.off, 1e-9, NULL);
}

double dlab_order_writes(const dlab_order_params *p, const dlab_physical_params *d, double duration,
                         const dlab_pool *pool)
{
    const double gap = dlab_time_mean(&p->write_gap, pool), copied = dlab_time_mean(&p->replication, pool),
                 factor = p->commit_wait ? p->wait_factor : 0,
                 early = fmin(duration, d->clocks.sync_interval / 2),
                 before = early / (gap + fmax(copied, factor * fabs(d->clocks.skew)));
    if (early == duration) return before;
    return before + (duration - early) / (gap + fmax(copied, factor * dlab_physical_bound_min(d)));
}

/* With a growing bound, the closed form needs at least this many waits in a sync_interval. The same holds for
 * gaps that are not exponential, because they keep the rhythm of an earlier bound. */
enum { CYCLES_MIN = 1000 };

/* Writes that wait for `least` + slope * age seconds, where each node's age is uniform on 0..1. */
typedef struct cycle {
    double nodes, least, slope;
} cycle;

/* Writes come at the rate E[1 / X], where X is the gap and the mean wait over all nodes. This is the integral
 * of E[exp(-s X)], here with s in units of 1 / E[X]. */
static double transform(double s, void *data)
{
    const cycle *c = data;
    const double x = s * c->slope / c->nodes;
    return exp(-s * c->least) * (x > 0 ? pow(-expm1(-x) / x, c->nodes) : 1);
}

/* The mean time that synchronisations add to a wait, for errors that are uniform within +-e. A step forward
 * can at most end the wait, while a step back lengthens it. */
static double wait_for_syncs(double e, double wait, double interval)
{
    return (pow(2 * e, 4) - pow(fmax(2 * e - wait, 0), 4)) / (96 * e * e * interval);
}

/* Does each synchronisation leave the same bound? */
static bool has_constant_bound(const dlab_physical_params *d)
{
    return d->sync == DLAB_SYNC_GPS ||
           ((d->sync == DLAB_SYNC_PTP || dlab_time_is_constant(&d->queueing)) &&
            (d->sync != DLAB_SYNC_CRISTIAN || dlab_time_is_constant(&d->service)));
}

static const double RARE = 1e-4;

static double at_level(const dlab_distribution *time, const dlab_pool *pool, double level)
{
    return time->kind < 0 ? 0 : dlab_distribution_quantile(time, pool, level);
}

static void theory_of_waits(const dlab_order_params *p, const dlab_physical_params *d, int64_t nodes,
                            const dlab_pool *pool, dlab_order_theory *theory)
{
    const double interval = d->clocks.sync_interval, drift = 1e-6 * fabs(d->clocks.drift),
                 gap = dlab_time_mean(&p->write_gap, pool), copied = dlab_time_mean(&p->replication, pool),
                 factor = p->wait_factor / (1 - (p->wait_factor - 1) * drift), /* the bound grows meanwhile */
        bound = dlab_physical_theory_of(d, nodes, pool).error_bound;
    const double shortest = factor * (bound - drift * interval / 2), slope = factor * drift * interval;
    /* A write takes the longer of wait and replication. If either can be longer, its mean exceeds both. */
    const double varying = has_constant_bound(d) ? 0
                                                 : at_level(&d->queueing, pool, 1 - RARE) +
                                                       at_level(&d->service, pool, 1 - RARE);
    if (!p->commit_wait || shortest + slope + factor * varying <= at_level(&p->replication, pool, RARE)) {
        theory->latency = copied;
        theory->throughput = 1 / (gap + copied);
    } else if (!isnan(bound) && has_constant_bound(d) && dlab_time_is_constant(&p->replication) &&
               copied <= shortest) {
        const double mean = gap + shortest + slope / 2;
        const bool forgets = p->write_gap.kind == DLAB_DIST_EXPONENTIAL;
        if (slope > 0 && (shortest + slope + (forgets ? 0 : gap)) * CYCLES_MIN > interval) return;
        cycle c = { (double)nodes, (gap + shortest) / mean, slope / mean };
        theory->latency = mean / dlab_integrate(transform, &c, 0, INFINITY, 1e-10, NULL) - gap;
        if (d->sync == DLAB_SYNC_GPS && d->clocks.clock_spread == DLAB_CLOCK_SPREAD_RANDOM && drift == 0)
            theory->latency += wait_for_syncs(d->clocks.clock_error, shortest, interval);
        theory->throughput = 1 / (gap + theory->latency);
    }
}

dlab_order_theory dlab_order_theory_of(const dlab_order_params *p, const dlab_physical_params *d,
                                       int64_t nodes, const dlab_pool *pool)
{
    const bool alone = isinf(d->clocks.sync_interval), gps = !alone && d->sync == DLAB_SYNC_GPS;
    dlab_order_theory theory = { NAN, NAN, NAN, NAN };
    if (p->write_gap.kind < 0) return theory;
    theory_of_waits(p, d, nodes, pool, &theory);
    if (d->clocks.drift != 0 || d->jump_rate > 0 || d->leap != DLAB_LEAP_NONE || d->loss > 0 ||
        isnan(theory.latency) || !dlab_time_is_constant(&p->replication) ||
        (!alone && !has_constant_bound(d)))
        return theory;
    const theory_offsets o = { .nodes = (double)nodes,
                               .off = alone ? d->clocks.skew
                                      : gps ? d->clocks.clock_error
                                            : d->path_asymmetry * d->rtt / 2,
                               .busy = theory.latency,
                               .worst = d->clocks.clock_spread == DLAB_CLOCK_SPREAD_WORST || (!alone && !gps),
                               .gap = &p->write_gap,
                               .pool = pool };
    theory.inversions = inversions(o);
    if (!gps) theory.lost_updates = lost_updates(o);
    return theory;
}

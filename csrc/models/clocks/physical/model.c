/* What time is it, and which write was last? Each node has a clock of its own: it runs fast or slow, jumps,
 * and is set right now and then by asking a time server (physical.h). The model measures
 * how far clocks are from true time, whether they keep within the error bound that they claim, and what
 * happens to writes that are ordered by such clocks (order.h).
 *
 * Assumptions: the time server is right; replicas are always up to date, so that only timestamps matter; all
 * keys are written alike, so one stands for all. */
#include <math.h>
#include <stdlib.h>

#include <distlab/client_watch.h>
#include <distlab/vocabulary.h>

#include "models/clocks/physical/order.h"

enum { WORK_MAX = 1000000000 }; /* readings, exchanges or writes in a run */

#define BUGS(X)                                                                                             \
    X(NONE, "none", "Clocks as they should be.", NULL, NULL)                                                \
    X(HALF_RTT_NOT_ADDED, "half_rtt_not_added",                                                             \
      "A node sets its clock to the server's reading, which is old by the way back when it arrives.",       \
      "theory.sync_error_mean", "duration=1000 write_gap=none reps=10")                                     \
    X(BOUND_NOT_WIDENED_BY_DRIFT, "bound_not_widened_by_drift",                                             \
      "The claimed error bound stays as it was after the synchronisation, although the clock drifts away.", \
      "within_bound", "sync_interval=1000 write_gap=none")                                                  \
    X(STAMPED_WITH_UPTIME, "stamped_with_uptime",                                                           \
      "Writes get the time of the monotonic clock, which each node counts from its own start.",             \
      "theory.inversions", "sync_interval=none drift=0 skew=.01 nodes=2 duration=1000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

/* within_bound: no clock is further from true time than it claims. commit_order: after a full commit-wait, no
 * write gets a lower timestamp than one that had ended before it began. */
#define INVARIANTS(X) X(WITHIN_BOUND, "within_bound") X(COMMIT_ORDER, "commit_order")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    int64_t nodes;
    dlab_physical_params discipline;
    dlab_order_params order;
    double duration, warmup, sample_interval;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, nodes, .dflt = 5, .min = 1, .max = 10000, .low = 2, .high = 10, .group = "Nodes",
               .doc = "Number of nodes, each with its own clock."),
    DLAB_GROUP(params, discipline, dlab_physical_fields),
    DLAB_GROUP(params, order, dlab_order_fields),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 3600, .min = 1e-3, .max = 1e6, .low = 1000, .high = 1e5,
               .log_scale = true, .group = "Run", .doc = "Simulated time."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 100, .high = 1000,
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(params, sample_interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1,
               .high = 60, .log_scale = true, .doc = "Time between two readings of all clocks."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_histogram offset, error_bound;
    dlab_ratio out_of_bound;
    dlab_histogram clock_difference, sync_error, correction, round_trip;
    dlab_order_metrics order;
    dlab_violations invariants;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, offset, DLAB_MEASURED_TIME, .doc = "Distance of a clock from true time."),
    DLAB_FIELD(metrics, error_bound, DLAB_MEASURED_TIME,
               .doc = "Largest distance from true time that a node claims for its clock."),
    DLAB_FIELD(metrics, out_of_bound, DLAB_MEASURED_SHARE,
               .doc = "Share of readings that are further from true time than the node claims."),
    DLAB_FIELD(metrics, clock_difference, DLAB_MEASURED_TIME,
               .doc = "Difference between the two clocks that are furthest apart, at one time."),
    DLAB_FIELD(metrics, sync_error, DLAB_MEASURED_TIME,
               .doc = "Distance from true time right after a synchronisation."),
    DLAB_FIELD(metrics, correction, DLAB_MEASURED_TIME,
               .doc = "Distance by which a synchronisation moves a clock."),
    DLAB_FIELD(metrics, round_trip, DLAB_MEASURED_TIME,
               .doc = "Measured round trip to the time server; half of it enters the error bound."),
    DLAB_GROUP(metrics, order, dlab_order_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

typedef struct clocks_row {
    double time;
    int64_t node;
    double offset, error_bound;
} clocks_row;
static const dlab_field clocks_columns[] = {
    DLAB_FIELD(clocks_row, time, .unit = "s", .max = INFINITY, .doc = "True time."),
    DLAB_FIELD(clocks_row, node, .max = INFINITY, .doc = "Number of the node."),
    DLAB_FIELD(clocks_row, offset, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "How far its clock is ahead of true time."),
    DLAB_FIELD(clocks_row, error_bound, DLAB_MEASURED_TIME, .doc = "Largest error that the node claims."),
    DLAB_END,
};

typedef struct syncs_row {
    double time;
    int64_t node;
    double correction, round_trip, offset, error_bound;
} syncs_row;
static const dlab_field syncs_columns[] = {
    DLAB_FIELD(syncs_row, time, .unit = "s", .max = INFINITY, .doc = "True time at its end."),
    DLAB_FIELD(syncs_row, node, .max = INFINITY, .doc = "Number of the node."),
    DLAB_FIELD(syncs_row, correction, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "What is added to the clock."),
    DLAB_FIELD(syncs_row, round_trip, DLAB_MEASURED_TIME, .doc = "Measured round trip."),
    DLAB_FIELD(syncs_row, offset, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .doc = "How far the clock is then ahead of true time."),
    DLAB_FIELD(syncs_row, error_bound, DLAB_MEASURED_TIME, .doc = "Largest error that the node then claims."),
    DLAB_END,
};

enum { CLOCKS_TABLE, SYNCS_TABLE, WRITES_TABLE, HISTORY_TABLE };
static const dlab_table output_tables[] = {
    { .name = "clocks",
      .doc = "Each clock over time.",
      .columns = clocks_columns,
      .row_size = sizeof(clocks_row),
      .series = true,
      .keys = 1 },
    DLAB_ROWS(syncs, "Every synchronisation."),
    { .name = "writes",
      .doc = "Every write.",
      .columns = dlab_stamped_write_columns,
      .row_size = sizeof(dlab_stamped_write) },
    DLAB_HISTORY_TABLE,
    { .name = NULL },
};

static double bound_of(int64_t ns) { return ns == INT64_MAX ? NAN : dlab_seconds(ns); }

/* All clocks of a run, at true time 0. */
static dlab_synced_clock *open_clocks(const params *p, const dlab_physical *d, dlab_ctx *ctx)
{
    dlab_synced_clock *clocks = dlab_alloc(ctx, (size_t)p->nodes, sizeof *clocks);
    if (clocks == NULL || dlab_step(ctx, (uint64_t)p->nodes / 4)) return NULL;
    for (uint32_t i = 0; i < (uint32_t)p->nodes; i++) dlab_synced_clock_open(&clocks[i], d, i);
    return clocks;
}

/* An observer that reads all clocks at regular intervals. */
typedef struct reader {
    dlab_synced_clock *clocks;
    int64_t from; /* ns: measured from then on */
    metrics *m;
    dlab_ctx *ctx;
} reader;

static int note_sync(const reader *r, const dlab_synced_clock *k)
{
    const int64_t now = k->corrected_at, offset = dlab_clock_wall(&k->clock, now) - now;
    const syncs_row row = { dlab_seconds(now),
                            k->node,
                            dlab_seconds(k->found.offset),
                            dlab_seconds(k->found.round_trip),
                            dlab_seconds(offset),
                            bound_of(dlab_synced_clock_error(k, now)) };
    if (now >= r->from) {
        dlab_histogram_record(&r->m->sync_error, llabs(offset));
        dlab_histogram_record(&r->m->correction, llabs(k->found.offset));
        if (k->by->p->sync != DLAB_SYNC_GPS) dlab_histogram_record(&r->m->round_trip, k->found.round_trip);
    }
    return dlab_emit(r->ctx, SYNCS_TABLE, &row);
}

static int advance(const reader *r, dlab_synced_clock *k, int64_t now)
{
    for (int done; (done = dlab_synced_clock_step(k, now)) != DLAB_CLOCK_RESTS;)
        if (dlab_step(r->ctx, dlab_synced_clock_cost(k)) || (done == DLAB_CLOCK_SYNCED && note_sync(r, k)))
            return r->ctx->err.code;
    return DLAB_OK;
}

/* Measure one node's clock, and return how far it is ahead. */
static int64_t read_clock(const reader *r, const dlab_synced_clock *k, int64_t now)
{
    metrics *m = r->m;
    const int64_t offset = dlab_synced_clock_reads(k, now) - dlab_time_of_day(k->by, now),
                  bound = dlab_synced_clock_error(k, now);
    const clocks_row row = { dlab_seconds(now), k->node, dlab_seconds(offset), bound_of(bound) };
    if (now >= r->from) dlab_histogram_record(&m->offset, llabs(offset));
    if (now >= r->from && bound != INT64_MAX) {
        dlab_histogram_record(&m->error_bound, bound);
        dlab_ratio_add(&m->out_of_bound, llabs(offset) > bound, 1);
        if (llabs(offset) > bound) dlab_break(&m->invariants, INVARIANT_WITHIN_BOUND);
    }
    (void)dlab_emit(r->ctx, CLOCKS_TABLE, &row);
    return offset;
}

static int read_clocks(const params *p, const reader *r)
{
    const int64_t end = dlab_ns(p->duration), every = dlab_ns(p->sample_interval);
    for (int64_t now = 0; now <= end; now += every) {
        int64_t lowest = INT64_MAX, highest = INT64_MIN;
        for (int64_t i = 0; i < p->nodes; i++) {
            if (advance(r, &r->clocks[i], now)) return r->ctx->err.code;
            const int64_t offset = read_clock(r, &r->clocks[i], now);
            if (offset < lowest) lowest = offset;
            if (offset > highest) highest = offset;
        }
        if (now >= r->from) dlab_histogram_record(&r->m->clock_difference, highest - lowest);
        if (r->ctx->err.code || dlab_step(r->ctx, 1 + (uint64_t)p->nodes / 16)) return r->ctx->err.code;
    }
    return DLAB_OK;
}

/* The observer and the writers each open the clocks, and both see the same ones. */
static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_physical d;
    const dlab_physical_bugs planted = { .half_rtt_not_added = p->bug == BUG_HALF_RTT_NOT_ADDED,
                                         .bound_not_widened = p->bug == BUG_BOUND_NOT_WIDENED_BY_DRIFT };
    if (dlab_physical_open(&d, &p->discipline, planted, ctx)) return ctx->err.code;
    const reader r = { open_clocks(p, &d, ctx), dlab_ns(p->warmup), m, ctx };
    if (r.clocks == NULL || read_clocks(p, &r) || p->order.write_gap.kind < 0) return ctx->err.code;
    dlab_order writes = { .p = &p->order,
                          .clocks = open_clocks(p, &d, ctx),
                          .nodes = (uint32_t)p->nodes,
                          .from = r.from,
                          .last = dlab_ns(p->duration),
                          .writes_table = WRITES_TABLE,
                          .history_table = HISTORY_TABLE,
                          .by_uptime = p->bug == BUG_STAMPED_WITH_UPTIME,
                          .metrics = &m->order };
    if (writes.clocks == NULL || dlab_order_run(&writes, ctx)) return ctx->err.code;
    if (writes.out_of_order > 0) dlab_break(&m->invariants, INVARIANT_COMMIT_ORDER);
    if (writes.out_of_order > 1) m->invariants.violations += writes.out_of_order - 1;
    return DLAB_OK;
}

/* Work of a run: readings of clocks, exchanges with the time server, and writes. */
typedef struct work {
    double readings, exchanges, writes;
} work;

static work work_of(const params *p, const dlab_pool *pool)
{
    const dlab_physical_params *d = &p->discipline;
    const double nodes = (double)p->nodes;
    work w = { p->duration / p->sample_interval * nodes,
               p->duration / d->clocks.sync_interval * nodes * (double)d->samples, 0 };
    if (p->order.write_gap.kind >= 0) w.writes = dlab_order_writes(&p->order, d, p->duration, pool);
    return w;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const work w = work_of(p, pool);
    if (p->warmup >= p->duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be below duration = %g s", p->warmup,
                         p->duration);
    if (p->order.commit_wait && isinf(p->discipline.clocks.sync_interval))
        return dlab_fail(err, DLAB_EINVAL,
                         "commit_wait needs clocks that claim an error bound, but sync_interval is None");
    if (w.readings > WORK_MAX)
        return dlab_fail(err, DLAB_EINVAL, "the clocks would be read %.3g times; at most %d", w.readings,
                         WORK_MAX);
    if (w.exchanges > WORK_MAX)
        return dlab_fail(err, DLAB_EINVAL, "%.3g exchanges with the time server; at most %d", w.exchanges,
                         WORK_MAX);
    if (w.writes > WORK_MAX)
        return dlab_fail(err, DLAB_EINVAL,
                         "%.3g writes in %g s; at most %d: use a longer write_gap or a shorter duration",
                         w.writes, p->duration, WORK_MAX);
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const work w = work_of(p, pool);
    const double syncs = w.exchanges / (double)p->discipline.samples * 2 + w.exchanges / 8;
    return (p->order.write_gap.kind < 0 ? 1 : 2) * syncs + w.readings / 16 +
           p->duration / p->sample_interval + w.writes * (p->order.commit_wait ? 3 : 1);
}

static const char *const theory_columns[] = { "sync_error_mean",  "offset_mean",
                                              "error_bound_mean", "inversions",
                                              "lost_updates",     "latency_mean",
                                              "throughput",       NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const double interval = p->discipline.clocks.sync_interval;
    const bool settled = isinf(interval) || p->warmup > 1.1 * interval; /* all clocks have been set */
    const bool many = (p->duration - p->warmup) / p->duration * work_of(p, ctx->pool).writes > 100;
    for (int i = 0; i < 7; i++) values[i] = NAN;
    if (dlab_assume(ctx, settled, NULL, "a warmup longer than 1.1 times sync_interval")) {
        dlab_assume(ctx, p->discipline.samples == 1 || p->discipline.clocks.drift == 0, "sync_error offset",
                    "samples = 1, or clocks without drift");
        dlab_explain_nan(ctx, "sync_error offset error_bound",
                         "regular synchronisations without loss, jumps, leap seconds or rate correction, "
                         "whose queueing is constant, or exponential with one sample");
        const dlab_physical_theory exact = dlab_physical_theory_of(&p->discipline, p->nodes, ctx->pool);
        values[0] = exact.sync_error;
        values[1] = exact.offset;
        values[2] = exact.error_bound;
    }
    if (settled && dlab_assume(ctx, many, NULL, "more than 100 measured writes")) {
        dlab_explain_nan(
            ctx, "latency throughput",
            "with commit_wait a known error bound, and that either replication always outlasts the wait, or "
            "both are steady: a constant replication, and waits far shorter than sync_interval");
        dlab_explain_nan(ctx, "inversions",
                         "several clocks with constant offsets (no drift, jumps, loss or random queueing), "
                         "and writes that take a constant time");
        dlab_explain_nan(ctx, "lost_updates",
                         "clocks with constant offsets (no drift, jumps, loss, random queueing or GPS), an "
                         "exponential write_gap, and writes that take no time");
        const dlab_order_theory exact = dlab_order_theory_of(&p->order, &p->discipline, p->nodes, ctx->pool);
        values[3] = exact.inversions;
        values[4] = exact.lost_updates;
        values[5] = exact.latency;
        values[6] = exact.throughput;
    }
    return DLAB_OK;
}

const dlab_model dlab_clocks_physical = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "clocks.physical",
    .headline = "x=sync_interval:1:1024 y=offset_p99",
    .title = "Clocks that drift, and writes ordered by them",
    .doc =
        "The clocks of several nodes drift and jump, and are set by exchanges with a time server as in "
        "Cristian's algorithm, NTP and PTP, or by GPS receivers. The model measures their distance from "
        "true time, the error bound that they claim, and how many writes are lost when the last writer wins "
        "by timestamp. With commit-wait, writes wait until their timestamp has surely passed.",
    .leaves_out = "time servers that are wrong, and clocks that are corrected gradually",
    .source = "Cristian (Distributed Computing 3, 1989); Mills et al. (RFC 5905); Corbett et al., Spanner "
              "(OSDI 2012)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
};

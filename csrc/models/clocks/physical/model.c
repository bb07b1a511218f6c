/* What time is it, and which write was last? Each node has a clock of its own: it runs fast or slow, jumps,
 * and is set right now and then by asking a time server (physical.h). The model measures
 * how far clocks are from true time, whether they keep within the error bound that they claim, and what
 * happens to writes that are ordered by such clocks (order.h).
 *
 * Assumptions: the time server is right; a write that has begun is completed even if its node stops. */
#include <math.h>

#include <distlab/guarantee.h>

#include "engine/frame/account.h"
#include "models/clocks/physical/internal.h"

enum { WORK_MAX = 1000000000 }; /* readings, exchanges or writes in a run */

static const char *const bug_names[] = { CLOCKS_PHYSICAL_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { CLOCKS_PHYSICAL_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

DLAB_DEFINE_VIOLATION_FIELDS(CLOCKS_PHYSICAL_INVARIANTS);

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, nodes, .dflt = 5, .min = 1, .max = 10000, .low = 2, .high = 10, .group = "Nodes",
               .doc = "Number of nodes, each with its own clock."),
    DLAB_GROUP(params, discipline, dlab_physical_fields),
    DLAB_GROUP(params, order, dlab_order_fields),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 3600, .min = 1e-3, .max = 1e6, .low = 1000, .high = 1e5,
               .log_scale = true, .group = "Run", .label = "Run length", .doc = "Simulated time."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 100, .high = 1000, .label = "Warm-up time",
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(params, sample_interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1,
               .high = 60, .log_scale = true, .label = "Time between clock readings",
               .doc = "Time between two readings of all clocks."),
    DLAB_FIELD(params, faults,
               DLAB_PLAN_FIELD(
                   "Crashes, pauses, isolation, and jumps and drifts of clocks. A node that is down or "
                   "isolated is not synchronised, but its clock runs on. Writes go to nodes that are up.")),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, offset, DLAB_MEASURED_TIME, .label = "Clock error",
               .doc = "Distance of a clock from true time."),
    DLAB_FIELD(metrics, error_bound, DLAB_MEASURED_TIME, .label = "Claimed error bound",
               .doc = "Largest distance from true time that a node claims for its clock."),
    DLAB_FIELD(metrics, out_of_bound, DLAB_MEASURED_SHARE, .label = "Readings outside the error bound",
               .doc = "Share of readings that are further from true time than the node claims."),
    DLAB_FIELD(metrics, clock_difference, DLAB_MEASURED_TIME, .label = "Spread between clocks",
               .doc = "Difference between the two clocks that are furthest apart, at one time."),
    DLAB_FIELD(metrics, sync_error, DLAB_MEASURED_TIME, .label = "Clock error after a sync",
               .doc = "Distance from true time right after a synchronisation."),
    DLAB_FIELD(metrics, correction, DLAB_MEASURED_TIME, .label = "Clock correction per sync",
               .doc = "Distance by which a synchronisation moves a clock."),
    DLAB_FIELD(metrics, round_trip, DLAB_MEASURED_TIME, .label = "Round trip to the time server",
               .doc = "Measured round trip to the time server; half of it enters the error bound."),
    DLAB_GROUP(metrics, order, dlab_order_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_field clocks_columns[] = {
    DLAB_FIELD(clocks_row, time, .unit = "s", .max = INFINITY, .doc = "True time."),
    DLAB_FIELD(clocks_row, node, .max = INFINITY, .doc = "Number of the node."),
    DLAB_FIELD(clocks_row, offset, .unit = "s", .display = "ms", .min = -INFINITY, .max = INFINITY,
               .label = "Clock offset", .doc = "How far its clock is ahead of true time."),
    DLAB_FIELD(clocks_row, error_bound, DLAB_MEASURED_TIME, .label = "Claimed error bound",
               .doc = "Largest error that the node claims."),
    DLAB_END,
};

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

static const dlab_table output_tables[] = {
    { .name = "clocks",
      .doc = "Each clock over time.",
      .columns = clocks_columns,
      .row_size = sizeof(clocks_row),
      .series = true,
      .keys = 1 },
    DLAB_EVENT_ROWS(syncs, "Every synchronisation."),
    { .name = "writes",
      .doc = "Every write.",
      .columns = dlab_stamped_write_columns,
      .row_size = sizeof(dlab_stamped_write) },
    DLAB_HISTORY_TABLE,
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    if (p->discipline.leap != DLAB_LEAP_NONE) {
        const double time = p->discipline.leap_time;
        const double begin =
            p->discipline.leap == DLAB_LEAP_STEP ? time : time - p->discipline.leap_smear / 2;
        dlab_asked(ctx, "leap_time", dlab_item_at(0, time), begin <= p->duration,
                   "the run ends at %g s, before the leap second at leap_time = %g s; raise duration",
                   p->duration, time);
    }
    return dlab_clocks_physical_run(params_, metrics_, ctx);
}

/* Every clock is first synchronised within one sync_interval, which removes its initial error. Only a fault
 * can put that off. A timestamp from before then can still be ahead for as long as the skew. */
static void warn_of_unmeasured_skew(const params *p, dlab_warnings *to)
{
    const dlab_clocks *clocks = &p->discipline.clocks;
    const double last_effect = clocks->sync_interval + fabs(clocks->skew);
    if (clocks->skew == 0 || last_effect > p->warmup || p->faults.count > 0) return;
    dlab_warn_about(
        to, DLAB_WARNING_WARMUP, "skew",
        "skew lasts only until a clock is first synchronised, which happens within warmup = %g s; "
        "set warmup=0 to measure that time, or sync_interval=None to keep the skew",
        p->warmup);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_clocks *clocks = &p->discipline.clocks;
    (void)pool;
    /* A clock is furthest from true time just before it is synchronised. A run without a warm-up is meant to
     * show its start. */
    return (dlab_time_scales){ .cycle = clocks->drift != 0 && p->warmup > 0 ? clocks->sync_interval : 0 };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    (void)pool;
    warn_of_unmeasured_skew(params_, to);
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
    return dlab_timeline_check(p->faults, p->nodes, pool, err);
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
    return dlab_clocks_physical_theory(params_, values, ctx);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("commit_order", "commit_wait"),
    DLAB_NEEDS("within_bound", "not jump_rate and leap = none and not faults.kind = clock_jump|clock_drift"),
    DLAB_ASSUMES("commit_order",
                 "not jump_rate and leap = none and not faults.kind = clock_jump|clock_drift"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("out_of_bound", "jump_rate or leap != none or faults or bug != none"),
    DLAB_WHEN("latency", "commit_wait or replication varies or faults"),
    DLAB_WHEN_END,
};

const dlab_model dlab_clocks_physical = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "clocks.physical",
    .results_version = 1,
    .headline = "x=sync_interval:10:1000 y=offset_p99 by=drift:10|50|200 clock_spread=worst "
                "write_gap=None warmup=1000 duration=21000 sample_interval=7 reps=10",
    .essentials = "drift sync_interval sync rtt write_gap commit_wait",
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", "not sync_interval or leap != none")),
    .guarantees = guarantees,
    .title = "Clocks that drift, and writes ordered by them",
    .doc =
        "The clocks of several nodes drift and jump, and are set by exchanges with a time server as in "
        "Cristian's algorithm, NTP and PTP, or by GPS receivers. The model measures their distance from "
        "true time, the error bound that they claim, and how many writes are lost when the last writer wins "
        "by timestamp. With commit-wait, writes wait until their timestamp has surely passed.",
    .leaves_out = "time servers that are wrong, clocks that are corrected gradually, and writes that fail "
                  "because their node stops",
    .rules =
        DLAB_RULES({ .text = "Between synchronisations, each clock drifts at a constant rate of its own.",
                     .when = "drift" },
                   { .text = "Replicas are always up to date, so timestamps alone decide which write wins." },
                   { .text = "All keys are written alike, so one key stands for all." }),
    .source = "Cristian (Distributed Computing 3, 1989); Mills et al. (RFC 5905); Corbett et al., Spanner "
              "(OSDI 2012)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "leap_time" }),
    .time_scales = time_scales,
    .steps = steps,
    .main_results = "clock_difference_max",
    .failures = "violations lost_updates inversions out_of_bound",
    .course = "clocks.offset clocks.error_bound",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DELAY_ALIAS),
};

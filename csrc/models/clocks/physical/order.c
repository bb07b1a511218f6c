/* See order.h. */
#include "models/clocks/physical/order.h"

#include <math.h>

#include <distlab/client_watch.h>
#include <distlab/vocabulary.h>

enum { UPTIME_MAX = 1000000 }; /* s */

const dlab_field dlab_order_fields[] = {
    DLAB_FIELD(
        dlab_order_params, write_gap, DLAB_TIME, .optional = true, .text = "exponential(100ms)", .low = 1e-3,
        .high = 1, .group = "Writes", .label = "Time between writes",
        .doc = "Time between the end of a write to the key and the start of the next one. None: no writes."),
    DLAB_FIELD(dlab_order_params, replication, DLAB_TIME, .optional = true, .low = 1e-3, .high = 0.1,
               .when = "write_gap", .label = "Replication time",
               .doc = "Time until a write is replicated; a commit-wait runs at the same time."),
    DLAB_FIELD(dlab_order_params, commit_wait, .when = "write_gap",
               .doc = "Whether a write takes the latest possible current time as its timestamp, and ends "
                      "only when that time has certainly passed."),
    DLAB_FIELD(dlab_order_params, wait_factor, .dflt = 2, .min = 0, .max = 10, .high = 2,
               .when = "write_gap and commit_wait", .label = "Commit wait (× error bound)",
               .doc = "Length of the commit-wait in error bounds; less than the full wait of 2 does not keep "
                      "the order."),
    DLAB_END,
};

const dlab_field dlab_order_metric_fields[] = {
    DLAB_FIELD(dlab_order_metrics, inversions, DLAB_MEASURED_SHARE, .label = "Writes stamped out of order",
               .doc =
                   "Share of successive writes by different nodes whose timestamps are in the wrong order."),
    DLAB_FIELD(dlab_order_metrics, lost_updates, DLAB_MEASURED_SHARE,
               .doc = "Share of writes that are lost because an earlier write has a higher timestamp."),
    DLAB_FIELD(dlab_order_metrics, latency, DLAB_MEASURED_TIME, .label = "Write latency",
               .doc = "Duration of a write."),
    DLAB_FIELD(dlab_order_metrics, throughput, DLAB_MEASURED_RATE, .label = "Write throughput",
               .doc = "Writes of the key per second."),
    DLAB_END,
};

const dlab_field dlab_stamped_write_columns[] = {
    DLAB_FIELD(dlab_stamped_write, start, .unit = "s", .max = INFINITY, .doc = "True time at its beginning."),
    DLAB_FIELD(dlab_stamped_write, end, .unit = "s", .max = INFINITY, .doc = "True time at its end."),
    DLAB_FIELD(dlab_stamped_write, node, .max = INFINITY, .doc = "Number of the node."),
    DLAB_FIELD(dlab_stamped_write, timestamp, .unit = "s", .min = -INFINITY, .max = INFINITY,
               .doc = "Its timestamp."),
    DLAB_FIELD(dlab_stamped_write, lost, .doc = "Whether an earlier write has a higher timestamp."),
    DLAB_END,
};

/* The end of a commit-wait: when the node's clock shows that `stamp` has surely passed, or earlier with a
 * lower wait_factor. The clock runs at nearly true speed, so a few iterations reach that time. */
static int64_t wait_for(const dlab_order *o, dlab_synced_clock *k, int64_t now, int64_t stamp, dlab_ctx *ctx)
{
    while (now < DLAB_TIME_MAX) {
        if (dlab_synced_clock_advance(k, now) || dlab_step(ctx, 1)) return now;
        const double early = (1 - o->p->wait_factor) * (double)dlab_synced_clock_error(k, now);
        const int64_t missing = stamp - dlab_synced_clock_reads(k, now) - (int64_t)early;
        if (missing <= 0) return now;
        const int64_t due = dlab_synced_clock_due(k);
        now = due > now && due - now < missing ? due : now + missing;
    }
    return now;
}

static int64_t stamp_of(const dlab_order *o, const dlab_synced_clock *k, int64_t now, const dlab_ctx *ctx)
{
    if (!o->by_uptime)
        return dlab_synced_clock_reads(k, now) + (o->p->commit_wait ? dlab_synced_clock_error(k, now) : 0);
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("clocks.discipline.uptime"), k->node);
    return dlab_clock_mono(&k->clock, now) + 1000000000 * (int64_t)dlab_rng_below(&rng, UPTIME_MAX);
}

/* What clients see: a write, and a read by the same client before the next write. */
static int emit_history(const dlab_order *o, int64_t start, int64_t end, int64_t gap, dlab_ctx *ctx)
{
    if (!dlab_wants(ctx, o->history_table)) return DLAB_OK;
    const struct {
        int64_t time, value;
        int32_t type, f;
    } events[] = { { start, o->count, DLAB_HISTORY_INVOKE, 1 },
                   { end, o->count, DLAB_HISTORY_OK, 1 },
                   { end + gap / 4, -1, DLAB_HISTORY_INVOKE, 0 },
                   { end + gap / 2, o->kept, DLAB_HISTORY_OK, 0 } };
    for (int i = 0; i < 4; i++) {
        const dlab_client_event row = { .time = dlab_seconds(events[i].time),
                                        .process = o->node,
                                        .type = events[i].type,
                                        .f = events[i].f,
                                        .value = events[i].value,
                                        .expected = -1 };
        if (dlab_emit(ctx, o->history_table, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* Perform a write at this node, and return when it ends. `copied` is the time that replication takes. */
static int64_t write_once(dlab_order *o, uint32_t node, int64_t start, int64_t copied, dlab_ctx *ctx)
{
    dlab_order_metrics *m = o->metrics;
    dlab_synced_clock *k = &o->clocks[node];
    if (dlab_synced_clock_advance(k, start)) return start;
    const int64_t stamp = stamp_of(o, k, start, ctx),
                  sure = o->p->commit_wait ? wait_for(o, k, start, stamp, ctx) : start,
                  end = sure > dlab_later(start, copied) ? sure : dlab_later(start, copied);
    const bool first = o->count++ == 0, back = !first && stamp < o->stamp,
               lost = !first && stamp < o->highest;
    const dlab_stamped_write row = { dlab_seconds(start), dlab_seconds(end), node, dlab_seconds(stamp),
                                     lost };
    if (start >= o->from) {
        if (!first && node != o->node) dlab_ratio_add(&m->inversions, back, 1);
        dlab_ratio_add(&m->lost_updates, lost, 1);
        dlab_histogram_record(&m->latency, end - start);
        m->throughput.num += end <= o->last;
    }
    o->out_of_order += back && o->p->commit_wait && o->p->wait_factor >= 2;
    if (!lost) {
        o->highest = stamp;
        o->kept = o->count;
    }
    o->stamp = stamp;
    o->node = node;
    if (dlab_recording(ctx)) dlab_physical_show_write(ctx->scene, o, start, sure, end);
    (void)dlab_emit(ctx, o->writes_table, &row);
    return end;
}

/* A write goes to the next node that is up. If none is, *start is put off until one is, or beyond the run. */
static uint32_t running_node(dlab_order *o, uint32_t drawn, int64_t *start, dlab_ctx *ctx)
{
    dlab_synced_clock *first = &o->clocks[drawn];
    while (*start <= o->last && !dlab_synced_clock_advance(first, *start)) {
        for (uint32_t k = 0; k < o->nodes; k++)
            if (!dlab_cursor_stops(&first->faults, (drawn + k) % o->nodes)) return (drawn + k) % o->nodes;
        *start = dlab_step(ctx, 1 + o->nodes / 8) ? INT64_MAX : first->faults.due;
    }
    return drawn;
}

int dlab_order_run(dlab_order *o, dlab_ctx *ctx)
{
    dlab_sampler gaps, replication;
    dlab_rng pauses, places, copies;
    if (dlab_sampler_init(&gaps, &o->p->write_gap, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&replication, &o->p->replication, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_stream(ctx, &pauses, DLAB_PURPOSE_ARRIVAL, 0);
    dlab_stream(ctx, &places, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &copies, DLAB_PURPOSE_SERVICE, 0);
    int64_t start = dlab_sample_ns(&gaps, &pauses);
    while (start <= o->last) {
        uint32_t node = (uint32_t)dlab_rng_below(&places, o->nodes);
        if (o->clocks[node].faults.timeline != NULL) node = running_node(o, node, &start, ctx);
        const int64_t copied = dlab_sample_ns(&replication, &copies), gap = dlab_sample_ns(&gaps, &pauses);
        if (start > o->last) break;
        const int64_t end = write_once(o, node, start, copied, ctx);
        if (ctx->err.code || end > o->last || gap > o->last - end) break;
        if (emit_history(o, start, end, gap, ctx) || dlab_step(ctx, 1)) break;
        start = end + gap;
    }
    o->metrics->throughput.den = dlab_seconds(o->last - o->from);
    return ctx->err.code;
}

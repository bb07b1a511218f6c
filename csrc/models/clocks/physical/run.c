/* One run: read all clocks at regular intervals, and order writes by them. See model.c. */
#include <math.h>
#include <stdlib.h>

#include "models/clocks/physical/internal.h"

static double bound_of(int64_t ns) { return ns == INT64_MAX ? NAN : dlab_seconds(ns); }

/* All clocks of a run, at true time 0. */
static dlab_synced_clock *open_clocks(const params *p, const dlab_physical *d, dlab_ctx *ctx)
{
    dlab_synced_clock *clocks = dlab_alloc(ctx, (size_t)p->nodes, sizeof *clocks);
    if (clocks == NULL || dlab_step(ctx, (uint64_t)p->nodes / 4)) return NULL;
    for (uint32_t i = 0; i < (uint32_t)p->nodes; i++) dlab_synced_clock_open(&clocks[i], d, i);
    return ctx->err.code ? NULL : clocks;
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
    for (int done; (done = dlab_synced_clock_step(k, now)) != DLAB_CLOCK_RESTS;) {
        if (k->scene != NULL) dlab_physical_show_step(k, done == DLAB_CLOCK_SYNCED);
        if (dlab_step(r->ctx, dlab_synced_clock_cost(k)) || (done == DLAB_CLOCK_SYNCED && note_sync(r, k)))
            return r->ctx->err.code;
    }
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
        for (int64_t i = 0; dlab_recording(r->ctx) && i < p->nodes && i < DLAB_SCENE_ROLE_MAX; i++)
            dlab_physical_show_clock(&r->clocks[i], now);
        if (now >= r->from) dlab_histogram_record(&r->m->clock_difference, highest - lowest);
        if (r->ctx->err.code || dlab_step(r->ctx, 1 + (uint64_t)p->nodes / 16)) return r->ctx->err.code;
    }
    return DLAB_OK;
}

/* The observer and the writers each open the clocks, and both see the same ones. */
static int simulate(const params *p, dlab_fault_timeline *timeline, metrics *m, dlab_ctx *ctx)
{
    dlab_physical d;
    const dlab_physical_bugs planted = { .half_rtt_not_added = p->bug == BUG_HALF_RTT_NOT_ADDED,
                                         .bound_not_widened = p->bug == BUG_BOUND_NOT_WIDENED_BY_DRIFT };
    if (dlab_physical_open(&d, &p->discipline, planted, timeline, ctx)) return ctx->err.code;
    d.last = dlab_ns(p->duration);
    const reader r = { open_clocks(p, &d, ctx), dlab_ns(p->warmup), m, ctx };
    if (r.clocks != NULL && dlab_recording(ctx))
        dlab_physical_show_nodes(ctx->scene, r.clocks, (uint32_t)p->nodes);
    if (r.clocks == NULL || read_clocks(p, &r) || p->order.write_gap.kind < 0) return ctx->err.code;
    dlab_order writes = { .p = &p->order,
                          .clocks = open_clocks(p, &d, ctx),
                          .nodes = (uint32_t)p->nodes,
                          .from = r.from,
                          .last = d.last,
                          .writes_table = WRITES_TABLE,
                          .history_table = HISTORY_TABLE,
                          .by_uptime = p->bug == BUG_STAMPED_WITH_UPTIME,
                          .sample_interval = dlab_ns(p->sample_interval),
                          .metrics = &m->order };
    if (writes.clocks == NULL || dlab_order_run(&writes, ctx)) return ctx->err.code;
    if (writes.out_of_order > 0) dlab_break(&m->invariants, INVARIANT_COMMIT_ORDER);
    if (writes.out_of_order > 1) m->invariants.violations += writes.out_of_order - 1;
    return DLAB_OK;
}

int dlab_clocks_physical_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    const uint32_t kinds = DLAB_KINDS_STOP | DLAB_KINDS_CLOCK | 1u << DLAB_FAULT_ISOLATE;
    const dlab_timeline_plan plan = { .faults = p->faults, .nodes = p->nodes, .kinds = kinds };
    dlab_fault_timeline *timeline;
    if (!dlab_timeline_open(&timeline, &plan, ctx)) (void)simulate(p, timeline, m, ctx);
    return ctx->err.code;
}

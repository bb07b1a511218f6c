/* The closed forms of clocks and of writes that apply to these parameters. See model.c. */
#include <math.h>

#include "models/clocks/physical/internal.h"

int dlab_clocks_physical_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const double interval = p->discipline.clocks.sync_interval;
    const bool settled = isinf(interval) || p->warmup > 1.1 * interval; /* all clocks have been set */
    const bool many = (p->duration - p->warmup) / p->duration * work_of(p, ctx->pool).writes > 100;
    for (int i = 0; i < 7; i++) values[i] = NAN;
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults")) return DLAB_OK;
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
        /* A timestamp from before the first synchronisation beats all others until true time has passed
         * it. */
        const bool passed = isinf(interval) || p->warmup > interval + fabs(p->discipline.clocks.skew);
        dlab_assume(ctx, passed, "lost_updates", "a warmup longer than sync_interval and skew together");
        dlab_explain_nan(ctx, "lost_updates",
                         "clocks with constant offsets (no drift, jumps, loss, random queueing or GPS), an "
                         "exponential write_gap, and writes that take no time");
        const dlab_order_theory exact = dlab_order_theory_of(&p->order, &p->discipline, p->nodes, ctx->pool);
        values[3] = exact.inversions;
        values[4] = passed ? exact.lost_updates : NAN;
        values[5] = exact.latency;
        values[6] = exact.throughput;
    }
    return DLAB_OK;
}

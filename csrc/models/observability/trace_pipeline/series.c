/* The course of a run over time. A request counts in the interval in which it began, although its spans are
 * scored much later. All rows therefore stay open until the end, which <distlab/intervals.h> does not
 * allow. */
#include "engine/frame/too_large.h"
#include "models/observability/trace_pipeline/trace_pipeline.h"

trace_pipeline_interval *dlab_trace_pipeline_row(tracing *t, double time)
{
    dlab_ctx *ctx = t->ctx;
    const double number = floor(time / t->interval), more = number + 1 - (double)t->series.count;
    if (ctx->err.code) return NULL;
    if (more > 0 && (dlab_refuse_too_large(ctx, more * sizeof *t->series.rows, number + 1,
                                           "rows of the series", "raise interval") ||
                     dlab_step(ctx, (uint64_t)more) ||
                     dlab_rows_extend(&t->series, (size_t)more, ctx->arena.memory, &ctx->err)))
        return NULL;
    t->series_end = fmax(t->series_end, time);
    return &t->series.rows[(size_t)number];
}

int dlab_trace_pipeline_emit_series(tracing *t)
{
    for (size_t k = 0; k < t->series.count; k++) {
        trace_pipeline_interval *row = &t->series.rows[k];
        row->time = (double)k * t->interval;
        row->kept_ratio.den = row->complete_ratio.den = row->offered.num;
        row->offered.den = row->throughput.den = fmin(t->interval, fmax(0, t->series_end - row->time));
        if (dlab_step(t->ctx, 1) || dlab_emit(t->ctx, TRACE_PIPELINE_SERIES, row)) break;
    }
    return t->ctx->err.code;
}

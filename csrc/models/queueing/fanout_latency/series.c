/* The series of a run with queues. Requests end in another order than they arrive in, so they are kept until
 * the run is over, and then counted in the interval of their arrival. */
#include <distlab/intervals.h>
#include <distlab/statistics.h>

#include "models/queueing/fanout_latency/fanout_latency.h"

void dlab_fanout_note(dlab_fanout *f, int64_t number, int64_t arrival, const int64_t *latencies,
                      int64_t replies)
{
    if (f->requests == NULL) return;
    const int64_t latency =
        replies < f->needed ? -1 : dlab_value_of_rank(latencies, (size_t)replies, (size_t)f->needed);
    f->requests[number] = (dlab_fanout_request){ arrival, latency };
}

static int64_t servers_up(dlab_fanout *f, int64_t time)
{
    return f->calls * f->params->replicas - dlab_timeline_stopped(f->faults, time);
}

int dlab_fanout_emit_series(dlab_fanout *f)
{
    dlab_ctx *const ctx = f->ctx;
    dlab_intervals intervals;
    dlab_fanout_interval row;
    if (f->requests == NULL) return DLAB_OK;
    if (dlab_intervals_open(&intervals, ctx, DLAB_FANOUT_SERIES_TABLE, f->params->interval, &row, 1))
        return ctx->err.code;
    row.nodes_up = servers_up(f, 0);
    for (const dlab_fanout_request *r = f->requests; r < f->requests + f->params->jobs; r++) {
        while (r->arrival >= intervals.end) {
            if (ctx->err.code || dlab_intervals_next(&intervals)) return ctx->err.code;
            row.nodes_up = servers_up(f, intervals.begin);
        }
        row.offered.num++;
        dlab_ratio_add(&row.success_ratio, r->latency >= 0 && r->latency <= f->deadline, 1);
        if (r->latency >= 0) dlab_histogram_record(&row.latency, r->latency);
    }
    return ctx->err.code ? ctx->err.code
                         : dlab_intervals_close(&intervals, f->requests[f->params->jobs - 1].arrival + 1);
}

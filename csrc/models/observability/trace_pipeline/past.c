/* A fault by hand must leave the past as it was. But contexts travel after the simulation, request by
 * request, with shared random streams: a later fault that changes the calls of one request shifts the draws,
 * and the numbers of the traces, of all requests that began after it, including those that were already over.
 *
 * So the run is first rehearsed without each of these faults, the last ones of the plan. A call that arrived
 * before the next fault inherits its draws from the rehearsal, and any other call gets streams of its own. */
#include "models/observability/trace_pipeline/trace_pipeline.h"

static void open_own(const tracing *t, const trace_pipeline_call *c, uint64_t part, dlab_rng *rng)
{
    const uint64_t number = (uint64_t)t->past->faults << 40 | (uint64_t)c->truth.span << 2 | part;
    dlab_stream(t->ctx, rng, dlab_purpose_of("observability.tracing.after_fault"), number);
}

void dlab_trace_pipeline_inherit_queue(tracing *t, trace_pipeline_call *c)
{
    trace_pipeline_draws *d = &t->past->calls.rows[c->truth.span - 1];
    dlab_rng rng;
    if (t->past->faults == 0) {
        d->asynchronous = c->asynchronous;
    } else if (!(c->truth.start < t->past->until)) {
        open_own(t, c, 0, &rng);
        d->asynchronous = dlab_rng_unit(&rng) < t->p->async_share;
    }
    c->asynchronous = d->asynchronous;
}

void dlab_trace_pipeline_inherit_streams(tracing *t, const trace_pipeline_call *c)
{
    trace_pipeline_draws *d = &t->past->calls.rows[c->truth.span - 1];
    if (t->past->faults == 0) {
        d->hop = t->hop_rng;
        d->id = t->id_rng;
        d->sample = t->sample_rng;
    } else if (!(c->truth.arrived < t->past->until)) {
        open_own(t, c, 1, &d->hop);
        open_own(t, c, 2, &d->id);
        open_own(t, c, 3, &d->sample);
        d->label = 0;
    }
    t->hop_rng = d->hop;
    t->id_rng = d->id;
    t->sample_rng = d->sample;
}

int dlab_trace_pipeline_inherit_labels(tracing *t, const trace_pipeline_call *calls, size_t count)
{
    trace_pipeline_past *past = t->past;
    for (const trace_pipeline_call *c = calls; c < calls + count; c++) {
        uint32_t *label = &past->calls.rows[c->truth.span - 1].label;
        if (!c->new_trace) continue;
        if (*label == 0) *label = ++past->last_label;
        if (dlab_rows_push(&past->labels, t->ctx->arena.memory, &t->ctx->err, *label)) break;
    }
    return t->ctx->err.code;
}

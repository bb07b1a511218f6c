/* The context on its way down a tree of calls. A hop hands on the fields of a traceparent header; writing and
 * reading its text would change none of them. A service that gets no valid one starts a new trace, and loses
 * tracestate and baggage as well. */
#include "models/observability/trace_pipeline/trace_pipeline.h"

enum { CURRENT = -1 }; /* the up-to-date library, as opposed to the old ones */

static bool chance(dlab_rng *rng, double probability) { return dlab_rng_unit(rng) < probability; }

static const char *text_of(const tracing *t, dlab_phrase phrase)
{
    return (const char *)t->ctx->pool->tables[phrase.table].rows + phrase.first;
}

static bool is_accepted(const tracing *t, const dlab_traceparent *context)
{
    return t->bugs.zero_id_accepted || dlab_traceparent_is_valid(context);
}

static bool incoming(const tracing *t, dlab_traceparent *out)
{
    const dlab_phrase header = t->p->traceparent;
    return header.count > 0 && (t->bugs.zero_id_accepted ? dlab_traceparent_scan : dlab_traceparent_parse)(
                                   text_of(t, header), header.count - 1, out);
}

static bool follows_root(const tracing *t)
{
    const dlab_trace_pipeline_params *p = t->p;
    return (p->sampling == TRACE_PIPELINE_HEAD || p->sampling == TRACE_PIPELINE_ADAPTIVE) &&
           p->old_services == 0 && !(p->async_share > 0 && isfinite(p->async_propagate)) &&
           !t->bugs.new_id_per_hop && !t->bugs.zero_id_accepted;
}

void dlab_trace_pipeline_open(tracing *t)
{
    const dlab_phrase state = t->p->tracestate;
    dlab_traceparent context;
    char passed[DLAB_TRACESTATE_MAX + 1] = "";
    dlab_stream(t->ctx, &t->hop_rng, dlab_purpose_of("observability.tracing.hops"), 0);
    dlab_stream(t->ctx, &t->id_rng, dlab_purpose_of("observability.tracing.ids"), 0);
    dlab_stream(t->ctx, &t->sample_rng, dlab_purpose_of("observability.tracing.sampler"), 0);
    t->rate = t->p->sample_rate;
    t->window_end = t->p->adapt_interval;
    t->follows_root = follows_root(t);
    if (t->p->traceparent.count == 0) return;
    const bool valid = incoming(t, &context), has_state = valid && state.count > 0;
    dlab_ratio_add(&t->m->header_accepted, valid, 1);
    dlab_ratio_add(&t->m->tracestate_entries,
                   has_state ? dlab_tracestate_forward(text_of(t, state), state.count - 1, passed) : 0, 1);
    while (passed[t->state_bytes] != '\0') t->state_bytes++;
}

/* At the end of each window, choose the rate that would have met the target in it. */
static void adapt(tracing *t, double now)
{
    const double length = t->p->adapt_interval;
    if (now >= t->window_end) {
        t->rate = fmin(1, t->p->target_traces * length / fmax(t->window_count, 1));
        t->window_end = (floor(now / length) + 1) * length;
        t->window_count = 0;
    }
    t->window_count++;
}

static inline void new_id(tracing *t, trace_pipeline_call *c)
{
    const int64_t bits = t->p->id_bits;
    do c->context.low = dlab_rng_u64(&t->id_rng) >> (bits < 64 ? 64 - bits : 0);
    while (c->context.low == 0);
    c->context.high = bits > 64 ? dlab_rng_u64(&t->id_rng) >> (128 - bits) : 0;
    c->new_trace = true;
    if (bits <= 64) (void)dlab_rows_push(&t->ids, t->ctx->arena.memory, &t->ctx->err, c->context.low);
}

/* Whether the service records its span. `follow` says that it has a valid parent, whose flag is in the
 * context. *share receives its own sampling rate, or 1 if it follows the flag. */
static inline bool decide(tracing *t, const trace_pipeline_call *c, bool follow, double *share)
{
    const dlab_trace_pipeline_params *p = t->p;
    const bool inner = c->truth.parent != 0;
    *share = 1;
    if (follow && p->sampling != TRACE_PIPELINE_CONSISTENT && p->sampling != TRACE_PIPELINE_INDEPENDENT)
        return (c->context.flags & DLAB_TRACE_SAMPLED) != 0;
    const double rate = p->sampling == TRACE_PIPELINE_TAIL        ? 1
                        : inner && isfinite(p->inner_sample_rate) ? p->inner_sample_rate
                                                                  : t->rate;
    *share = rate;
    if (inner && !follow && p->restart_policy != TRACE_PIPELINE_SAMPLE)
        return p->restart_policy == TRACE_PIPELINE_ALWAYS;
    /* OpenTelemetry's consistent sampling keeps a span if the last 56 bits of the id reach a threshold. */
    if (p->sampling == TRACE_PIPELINE_CONSISTENT)
        return (double)(int64_t)(c->context.low << 8 >> 11) >= (1 - rate) * 0x1p53;
    return chance(&t->sample_rng, rate);
}

/* The library of the service that a call goes to, if that is an old one. */
static int32_t library_of(const dlab_trace_pipeline_params *p, const trace_pipeline_call *c)
{
    const bool old =
        (uint64_t)(c->truth.service - p->old_first) < (uint64_t)p->old_services && c->truth.parent != 0;
    return old ? p->old_library : CURRENT;
}

static bool records_nothing(int32_t library)
{
    return library == TRACE_PIPELINE_SILENT || library == TRACE_PIPELINE_ZERO_ID;
}

/* One hop; true if the service gets a valid context. */
static bool carry(tracing *t, const trace_pipeline_call *caller, trace_pipeline_call *c, int32_t library,
                  size_t state_bytes)
{
    const dlab_trace_pipeline_params *p = t->p;
    const int32_t sender = library_of(p, caller);
    const bool own_rate = c->asynchronous && isfinite(p->async_propagate);
    const bool sent = chance(&t->hop_rng, own_rate ? p->async_propagate : p->propagate);
    const bool cleared = chance(&t->hop_rng, p->flag_loss) || sender == TRACE_PIPELINE_CLEAR_FLAG;
    if (!sent || sender == TRACE_PIPELINE_SILENT) return false;
    dlab_traceparent context = { caller->context.high, caller->context.low, (uint64_t)c->truth.span,
                                 caller->sampled && !cleared };
    if (sender == TRACE_PIPELINE_ZERO_ID) context.high = context.low = context.flags = 0;
    const bool baggage = caller->has_baggage && p->baggage <= p->baggage_limit;
    const double baggage_bytes = baggage ? p->baggage : 0;
    t->m->baggage_bytes.num += baggage_bytes;
    t->m->header_bytes.num += (double)(DLAB_TRACEPARENT_BYTES + (int)state_bytes) + baggage_bytes;
    if (library == TRACE_PIPELINE_RESTART || records_nothing(library) || !is_accepted(t, &context))
        return false;
    c->context = context;
    c->has_baggage = baggage;
    return true;
}

void dlab_trace_pipeline_begin(tracing *t, trace_pipeline_call *root)
{
    if (t->past != NULL) dlab_trace_pipeline_inherit_streams(t, root);
    const bool follow = root->truth.trace == 1 && incoming(t, &root->context);
    double share;
    if (t->p->sampling == TRACE_PIPELINE_ADAPTIVE) adapt(t, root->truth.start);
    if (!follow) new_id(t, root);
    root->new_trace = root->has_baggage = root->continued = true;
    root->sampled = root->kept[TRACE_PIPELINE_SERVER] = decide(t, root, follow, &share);
    dlab_ratio_add(&t->m->estimated_requests, !root->sampled ? 0 : share > 0 ? 1 / share : 1, 1);
}

static inline void record(dlab_histogram_block *block, dlab_histogram *h, double seconds)
{
    dlab_histogram_block_add(block, h, dlab_ns(seconds < 1e9 ? seconds : 1e9));
}

static void count_in_series(trace_pipeline_interval *row, const dlab_graph_span *root, bool intact)
{
    const bool success = root->status == DLAB_CALL_OK;
    row->offered.num++;
    dlab_ratio_add(&row->intact_ratio, intact, 1);
    dlab_ratio_add(&row->success_ratio, success, 1);
    if (success) dlab_ratio_add(&row->latency_mean, root->end - root->start, 1);
}

/* The true properties of a request. */
typedef struct request_facts {
    double last;                     /* when its last service finished */
    int64_t hops, recorded, reached; /* calls that arrived; recorded spans; services that got the baggage */
    bool intact, failed;
} request_facts;

static request_facts facts_of(tracing *t, const trace_pipeline_call *calls, size_t count)
{
    request_facts f = { .last = calls[0].truth.end, .intact = true };
    for (const trace_pipeline_call *c = calls; c < calls + count; c++) {
        f.failed |= trace_pipeline_failed(c, TRACE_PIPELINE_CLIENT) ||
                    trace_pipeline_failed(c, TRACE_PIPELINE_SERVER);
        f.recorded += c->kept[TRACE_PIPELINE_CLIENT] + c->kept[TRACE_PIPELINE_SERVER];
        if (c->truth.finished > f.last) f.last = c->truth.finished;
        if (!trace_pipeline_has_side(c, TRACE_PIPELINE_SERVER)) continue;
        if ((c->context.high | c->context.low) == 0) dlab_break(&t->m->invariants, TRACE_PIPELINE_VALID_IDS);
        if (c == calls) continue;
        f.hops++;
        f.intact &= !c->new_trace;
        f.reached += c->has_baggage;
    }
    return f;
}

/* score.c later adds what was stored of the request to the same ratios. */
static inline void count_request(tracing *t, const dlab_graph_span *root, const request_facts *f)
{
    dlab_trace_pipeline_metrics *m = t->m;
    if (t->p->baggage > 0) {
        m->baggage_reach.num += (double)f->reached;
        m->baggage_reach.den += (double)f->hops;
    }
    dlab_ratio_add(&m->intact_ratio, f->intact, 1);
    dlab_ratio_add(&m->hops, (double)f->hops, 1);
    dlab_ratio_add(&m->tracing_overhead, (double)f->recorded * t->p->span_cost, 1);
    m->errors_kept.den += f->failed;
    trace_pipeline_interval *row = trace_pipeline_row_at(t, root->start);
    if (row != NULL) count_in_series(row, root, f->intact);
    record(&t->completion_times, &m->completion_time, f->last - root->start);
    if (t->system->topology.count == 0 && root->status == DLAB_CALL_OK)
        record(&t->latencies, &m->latency, root->end - root->start);
}

bool dlab_trace_pipeline_passes_unseen(tracing *t, const trace_pipeline_call *root, size_t count, double last)
{
    const dlab_trace_pipeline_params *p = t->p;
    const bool baggage = p->baggage <= p->baggage_limit;
    const double each = baggage ? p->baggage : 0;
    double baggage_bytes = t->m->baggage_bytes.num, header_bytes = t->m->header_bytes.num;
    dlab_rng rng = t->hop_rng;
    for (size_t k = 1; k < count; k++) {
        if (!chance(&rng, p->propagate)) return false;
        (void)chance(&rng, p->flag_loss); /* the flag is not set anyway */
        baggage_bytes += each;
        header_bytes += DLAB_TRACEPARENT_BYTES + each;
    }
    t->hop_rng = rng;
    t->m->baggage_bytes.num = baggage_bytes;
    t->m->header_bytes.num = header_bytes;
    const int64_t hops = (int64_t)count - 1;
    count_request(
        t, &root->truth,
        &(request_facts){ .last = last, .hops = hops, .reached = baggage ? hops : 0, .intact = true });
    (void)dlab_step(t->ctx, count);
    return true;
}

int dlab_trace_pipeline_propagate(tracing *t, trace_pipeline_call *calls, size_t count)
{
    bool any = calls[0].sampled;
    for (trace_pipeline_call *c = calls + 1; c < calls + count; c++) {
        const trace_pipeline_call *caller = &calls[c->up];
        double share;
        c->kept[TRACE_PIPELINE_CLIENT] = caller->kept[TRACE_PIPELINE_SERVER] && !isnan(c->truth.end);
        if (!trace_pipeline_has_side(c, TRACE_PIPELINE_SERVER)) continue;
        const bool has_state = c->truth.trace == 1 && caller->context.low == calls[0].context.low;
        const int32_t library = library_of(t->p, c);
        if (t->past != NULL) dlab_trace_pipeline_inherit_streams(t, c);
        c->continued = carry(t, caller, c, library, has_state ? t->state_bytes : 0);
        if (!c->continued || t->bugs.new_id_per_hop) new_id(t, c);
        c->sampled = !records_nothing(library) && decide(t, c, c->continued, &share);
        any |= c->kept[TRACE_PIPELINE_SERVER] = c->sampled;
    }
    if (t->past != NULL && any && dlab_trace_pipeline_inherit_labels(t, calls, count))
        return t->ctx->err.code;
    if (t->past != NULL && t->past->rehearsal) return dlab_step(t->ctx, count);
    if (dlab_recording(t->ctx)) dlab_trace_pipeline_show_request(t, calls, count);
    const request_facts facts = facts_of(t, calls, count);
    count_request(t, &calls[0].truth, &facts);
    if (dlab_step(t->ctx, count) || !any) return t->ctx->err.code;
    for (trace_pipeline_call *c = calls; c < calls + count; c++) {
        /* A span is exported when it ends, unless its host crashes first. */
        const trace_pipeline_call *caller = &calls[c->up];
        c->kept[TRACE_PIPELINE_SERVER] &= !isnan(c->truth.finished) && !c->crashed;
        c->kept[TRACE_PIPELINE_CLIENT] &= !caller->crashed || c->truth.end < caller->truth.finished;
        c->trace[TRACE_PIPELINE_CLIENT] = caller->trace[TRACE_PIPELINE_SERVER];
        c->trace[TRACE_PIPELINE_SERVER] = c->new_trace ? ++t->traces : c->trace[TRACE_PIPELINE_CLIENT];
    }
    if (count > t->largest) t->largest = count;
    if (t->calls.count + count > t->calls.capacity && dlab_trace_pipeline_reserve(t, 1, count))
        return t->ctx->err.code;
    memcpy(t->calls.rows + t->calls.count, calls, count * sizeof *calls);
    t->calls.count += count;
    return DLAB_OK;
}

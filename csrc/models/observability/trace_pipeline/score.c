/* Compare what the back end has stored of each request with the truth.
 *
 * The critical path is found backwards, as in CRISP (Zhang et al., USENIX ATC 2022): from the end of a span
 * to the call that ended last, through that call, and on from its start. A span is cut to the bounds of its
 * parent, and time that no stored child explains counts as the parent's own. */
#include <stdlib.h>
#include <string.h>

#include "models/observability/trace_pipeline/trace_pipeline.h"
#include "engine/containers/index.h"

typedef struct child {
    double end;
    uint32_t up, call;
} child;

typedef struct score_place {
    size_t first;      /* of its children */
    double time[2][2]; /* on the critical path, by view (true, seen) and side */
} score_place;

typedef struct scored_request {
    tracing *t;
    const trace_pipeline_call *calls;
    size_t count;
    child *children; /* by parent, the last to end first */
    score_place *places;
    uint32_t *stored; /* by trace, counted from that of the request itself: number of stored spans */
} scored_request;

static int by_parent(const void *a_, const void *b_)
{
    const child *a = a_, *b = b_;
    if (a->up != b->up) return a->up < b->up ? -1 : 1;
    if (a->end != b->end) return a->end > b->end ? -1 : 1;
    return a->call > b->call ? -1 : a->call < b->call;
}

static double offset_of(const scored_request *r, const trace_pipeline_call *c)
{
    return r->t->hosts[c->host].offset;
}

static bool is_joined(const trace_pipeline_call *c)
{
    return c->kept[TRACE_PIPELINE_CLIENT] && c->kept[TRACE_PIPELINE_SERVER] && !c->new_trace;
}

/* The shift of a server span from its true times, given the shift `outer` of its client span. Like Jaeger's,
 * the skew adjustment centres a span that does not fit into its parent. */
static double shift_of(const scored_request *r, const trace_pipeline_call *c, double outer)
{
    const double own = offset_of(r, c), before = c->truth.arrived - c->truth.start,
                 after = c->truth.end - c->truth.finished;
    if (!r->t->p->skew_adjustment || (before + own >= outer && after + outer >= own)) return own;
    return outer - before + fmax(0, before + after) / 2;
}

/* The start of the first attempt of a call that is a retry or a hedged copy. */
static double first_try(const scored_request *r, const trace_pipeline_call *c)
{
    for (const trace_pipeline_call *b = c; b > r->calls + c->up; b--)
        if (b->up == c->up && b->truth.service == c->truth.service && b->truth.attempt <= 1 &&
            b->truth.hedge == 0)
            return b->truth.start;
    return c->truth.start;
}

/* Divide the critical path from `low` to `high` among server span k and its descendants. With `seen`, only
 * stored spans count. */
static void walk(scored_request *r, uint32_t k, int seen, double shift, double low, double high)
{
    double cursor = high, own = high - low, tried = INFINITY;
    int64_t service = -1;
    for (size_t i = r->places[k].first; i + 1 < r->count && r->children[i].up == k; i++) {
        const uint32_t number = r->children[i].call;
        const trace_pipeline_call *c = &r->calls[number];
        const double start = fmax(c->truth.start + shift, low), end = fmin(r->children[i].end + shift, high);
        if (end > cursor || end <= start || c->truth.status == DLAB_CALL_CANCELLED) continue;
        if (seen && !c->kept[TRACE_PIPELINE_CLIENT]) continue;
        /* A retry waited for the attempt before it, not for another call that ended in between. */
        if (c->truth.service != service && r->children[i].end > tried) continue;
        service = c->truth.service;
        tried = c->truth.attempt > 1 || c->truth.hedge > 0 ? first_try(r, c) : INFINITY;
        const bool awaited = !c->asynchronous || r->t->system->topology.count > 0;
        double inside = 0;
        if (awaited && trace_pipeline_has_side(c, TRACE_PIPELINE_SERVER) && (!seen || is_joined(c))) {
            const double inner = seen ? shift_of(r, c, shift) : 0;
            const double from = fmax(c->truth.arrived + inner, start),
                         to = fmin(c->truth.finished + inner, end);
            if ((inside = fmax(0, to - from)) > 0) walk(r, number, seen, inner, from, to);
        }
        r->places[number].time[seen][TRACE_PIPELINE_CLIENT] = end - start - inside;
        own -= end - start;
        cursor = start;
    }
    r->places[k].time[seen][TRACE_PIPELINE_SERVER] = fmax(own, 0);
}

static void score_path(scored_request *r)
{
    const dlab_graph_span *root = &r->calls[0].truth;
    const double shift = offset_of(r, r->calls);
    for (uint32_t k = 0; k < r->count; k++) {
        const trace_pipeline_call *c = &r->calls[k];
        r->places[k] = (score_place){ .first = r->count };
        if (k > 0) r->children[k - 1] = (child){ isnan(c->truth.end) ? INFINITY : c->truth.end, c->up, k };
    }
    size_t sorted = 1;
    while (sorted + 1 < r->count && by_parent(&r->children[sorted - 1], &r->children[sorted]) < 0) sorted++;
    if (sorted + 1 < r->count) qsort(r->children, r->count - 1, sizeof *r->children, by_parent);
    for (size_t i = r->count - 1; i-- > 0;) r->places[r->children[i].up].first = i;
    walk(r, 0, 0, 0, root->start, root->end);
    if (!r->calls[0].kept[TRACE_PIPELINE_SERVER] || root->end <= root->start) return;
    walk(r, 0, 1, shift, root->start + shift, root->end + shift);
    double distance = 0, most[2] = { 0, 0 };
    size_t culprit[2] = { 0, 0 };
    for (size_t k = 0; k < 2 * r->count; k++) {
        const score_place *at = &r->places[k / 2];
        distance += fabs(at->time[0][k % 2] - at->time[1][k % 2]);
        for (int view = 0; view < 2; view++) {
            if (at->time[view][k % 2] <= most[view]) continue;
            most[view] = at->time[view][k % 2];
            culprit[view] = k;
        }
    }
    dlab_ratio_add(&r->t->m->path_error, fmin(1, distance / 2 / (root->end - root->start)), 1);
    dlab_ratio_add(&r->t->m->culprit_found, culprit[0] == culprit[1], 1);
}

static bool is_orphan(const scored_request *r, const trace_pipeline_call *c, int side)
{
    if (side == TRACE_PIPELINE_CLIENT) return !r->calls[c->up].kept[TRACE_PIPELINE_SERVER];
    return c->truth.parent != 0 && c->continued && !is_joined(c);
}

static void score_spans(scored_request *r)
{
    dlab_trace_pipeline_metrics *m = r->t->m;
    trace_pipeline_interval *row = trace_pipeline_row_at(r->t, r->calls[0].truth.start);
    double fragments = 0, spans = 0;
    bool complete = true, error_kept = false;
    memset(r->stored, 0, r->count * sizeof *r->stored);
    for (const trace_pipeline_call *c = r->calls; c < r->calls + r->count; c++) {
        for (int side = 0; side < 2; side++) {
            if (!trace_pipeline_has_side(c, side)) continue;
            complete &= c->kept[side] && c->trace[side] == r->calls[0].trace[TRACE_PIPELINE_SERVER];
            if (!c->kept[side]) continue;
            fragments += r->stored[c->trace[side] - r->calls[0].trace[TRACE_PIPELINE_SERVER]]++ == 0;
            spans++;
            error_kept |= trace_pipeline_failed(c, side);
            m->stored_bytes.num += r->t->p->span_size;
            dlab_ratio_add(&m->orphan_ratio, is_orphan(r, c, side), 1);
        }
        const double early =
            c->truth.start + offset_of(r, &r->calls[c->up]) - c->truth.arrived - offset_of(r, c);
        if (is_joined(c)) dlab_ratio_add(&m->inverted_calls, early > 0, 1);
    }
    m->complete_ratio.num += complete;
    m->kept_ratio.num += fragments > 0;
    m->errors_kept.num += error_kept;
    dlab_ratio_add(&m->whole_ratio, complete, r->calls[0].kept[TRACE_PIPELINE_SERVER]);
    dlab_ratio_add(&m->fragments, fragments, fragments > 0);
    if (row == NULL) return;
    row->throughput.num += spans;
    row->kept_ratio.num += fragments > 0;
    row->complete_ratio.num += complete;
}

/* A row with the times of the hosts' clocks. The trace of the request has the number of the request. */
static int emit(const scored_request *r, size_t k, int32_t side)
{
    const trace_pipeline_call *c = &r->calls[k], *caller = &r->calls[c->up];
    const uint32_t trace =
        c->trace[side == TRACE_PIPELINE_CLIENT ? TRACE_PIPELINE_CLIENT : TRACE_PIPELINE_SERVER];
    const double here = offset_of(r, caller), there = side == TRACE_PIPELINE_CLIENT ? NAN : offset_of(r, c);
    dlab_stored_call row = { .call = c->truth,
                             .request = c->truth.trace,
                             .side = side,
                             .caller = c->up == 0 ? -1 : caller->truth.service,
                             .caller_replica = caller->truth.replica,
                             .asynchronous = c->asynchronous,
                             .critical_time = r->places[k].time[0][TRACE_PIPELINE_SERVER],
                             .critical_seen = r->places[k].time[1][TRACE_PIPELINE_SERVER] };
    if (trace != r->calls[0].trace[TRACE_PIPELINE_SERVER])
        row.call.trace = r->t->p->jobs + trace_pipeline_label(r->t, trace);
    row.call.arrived += there;
    row.call.began += there;
    row.call.finished += there;
    row.call.start = side == TRACE_PIPELINE_SERVER ? row.call.arrived : c->truth.start + here;
    row.call.end = side == TRACE_PIPELINE_SERVER ? row.call.finished : c->truth.end + here;
    if (side == TRACE_PIPELINE_SERVER) row.call.status = c->truth.outcome;
    if (side == TRACE_PIPELINE_SERVER && !c->continued) row.call.parent = 0;
    if (side == TRACE_PIPELINE_CLIENT) row.critical_time = row.critical_seen = 0;
    if (k == 0) row.call.arrived = row.call.began = row.call.finished = NAN;
    return dlab_emit(r->t->ctx, TRACE_PIPELINE_SPANS, &row);
}

static int score_request(scored_request *r)
{
    const double before = r->t->m->kept_ratio.num;
    score_spans(r);
    if (r->t->m->kept_ratio.num == before) return DLAB_OK;
    score_path(r);
    for (size_t k = 0; k < r->count && dlab_wants(r->t->ctx, TRACE_PIPELINE_SPANS); k++) {
        const bool joined = is_joined(&r->calls[k]);
        for (int32_t side = 0; side < 2 - joined; side++)
            if (r->calls[k].kept[side] && emit(r, k, joined ? TRACE_PIPELINE_BOTH : side))
                return r->t->ctx->err.code;
    }
    return DLAB_OK;
}

#define ID_HASH(owner, slot) (*(slot)*UINT64_C(0x9e3779b97f4a7c15) >> 32)
#define IS_ID(owner, slot, id) (*(slot) == (id))
DLAB_DEFINE_INDEX(id_index, uint64_t, void *, uint64_t, DLAB_NONZERO, IS_ID, ID_HASH);

/* Count the trace ids that were drawn before. They are never zero. */
static int score_ids(tracing *t)
{
    const uint64_t *ids = t->ids.rows;
    size_t size = 1;
    while (size <= t->ids.count + t->ids.count / 2) size *= 2;
    uint64_t *seen = dlab_alloc(t->ctx, size, sizeof *seen);
    for (size_t i = 0; seen != NULL && i < t->ids.count && !dlab_step(t->ctx, 1); i++) {
        uint64_t *slot = id_index_find(NULL, seen, size, ID_HASH(NULL, &ids[i]), ids[i]);
        t->m->id_collisions += *slot != 0;
        *slot = ids[i];
    }
    dlab_ratio_add(&t->m->any_id_collision, t->m->id_collisions > 0, 1);
    return t->ctx->err.code;
}

static bool is_collected(const scored_request *r)
{
    const double until = r->t->exported_until;
    for (const trace_pipeline_call *c = r->calls; c < r->calls + r->count && until < INFINITY; c++)
        if (c->truth.end >= until || c->truth.finished >= until) return false;
    return true;
}

int dlab_trace_pipeline_score(tracing *t)
{
    trace_pipeline_call *calls = t->calls.rows;
    const size_t size = t->largest + 1,
                 bytes = size * (sizeof(score_place) + sizeof(child) + sizeof(uint32_t));
    scored_request r = { .t = t, .places = dlab_memory_zeroed(t->ctx->arena.memory, bytes, &t->ctx->err) };
    size_t first = 0;
    if (r.places == NULL) return t->ctx->err.code;
    r.children = (void *)(r.places + size);
    r.stored = (void *)(r.children + size);
    for (; first < t->calls.count && !t->ctx->err.code; first += r.count) {
        r.calls = calls + first;
        for (r.count = 1; first + r.count < t->calls.count && r.calls[r.count].truth.parent != 0;) r.count++;
        if (!is_collected(&r)) break;
        if (!dlab_step(t->ctx, r.count)) (void)score_request(&r);
    }
    t->calls.count -= first;
    if (first > 0) memmove(calls, calls + first, t->calls.count * sizeof *calls);
    dlab_memory_free(t->ctx->arena.memory, r.places, bytes);
    return t->ctx->err.code;
}

int dlab_trace_pipeline_finish(tracing *t)
{
    dlab_trace_pipeline_metrics *m = t->m;
    if (dlab_trace_pipeline_collect(t, INFINITY) || dlab_trace_pipeline_score(t)) return t->ctx->err.code;
    dlab_histogram_block_flush(&t->latencies, &m->latency);
    dlab_histogram_block_flush(&t->completion_times, &m->completion_time);
    m->complete_ratio.den = m->kept_ratio.den = m->stored_bytes.den = m->exported_bytes.den =
        m->header_bytes.den = m->baggage_bytes.den = m->hops.den;
    dlab_ratio_add(&m->any_error_kept, m->errors_kept.num > 0, 1);
    return score_ids(t) ? t->ctx->err.code : dlab_trace_pipeline_emit_series(t);
}

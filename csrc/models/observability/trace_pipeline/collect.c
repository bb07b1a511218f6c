/* From the end of a span to the back end, after OpenTelemetry's batch span processor and tail sampler.
 *
 * A host exports one batch at a time, when it is full or the timer expires, and drops spans that find the
 * queue full. A collector decides a fixed time after the first span of a trace, from the spans that it has
 * by then. The trace keeps its place in the buffer until newer ones push it out. Until then late spans follow
 * the decision; afterwards they count as a new trace. */
#include <string.h>

#include "engine/containers/sort.h"
#include "engine/frame/too_large.h"
#include "models/observability/trace_pipeline/trace_pipeline.h"

enum { PART_MAX = 4096 }; /* up to this many spans are sorted by merging */

typedef struct span {
    double time; /* of its end, and then of its arrival at the collector */
    trace_pipeline_call *call;
    size_t next; /* in its queue; then: its entry at the collector */
    uint32_t host, collector;
    int side;
} span;

typedef struct trace_entry {
    double due, first, last, bytes;
    uint32_t trace;
    bool failed, keep, evicted;
} trace_entry;

static inline bool is_before(const span *a, const span *b)
{
    if (a->collector != b->collector) return a->collector < b->collector;
    if (a->time != b->time) return a->time < b->time;
    return a->call != b->call ? a->call < b->call : a->side < b->side;
}

/* Put the pivot in its place, between the spans before and after it, and return that place. */
static size_t partition(span *spans, size_t count, const span pivot)
{
    for (size_t low = 0, high = count - 1;;) {
        while (is_before(&spans[low], &pivot)) low++;
        while (is_before(&pivot, &spans[high])) high--;
        if (low >= high) return low;
        const span swapped = spans[low];
        spans[low] = spans[high];
        spans[high] = swapped;
    }
}

/* A merge sort, which is quick for spans that are nearly in order. */
DLAB_DEFINE_SORT(sort_part, span, is_before);

/* Quicksort splits the spans into parts that take less than a millisecond, so that a run can be stopped,
 * which the sorts of sort.h do not allow. No two spans are equal, so the order does not depend on the
 * pivots. */
static int sort(dlab_ctx *ctx, span *spans, size_t count, span *aside)
{
    while (count > PART_MAX) {
        const size_t low = partition(spans, count, spans[dlab_child_key(ctx->key, count) % count]);
        if (dlab_step(ctx, count / 64) || sort(ctx, spans, low, aside)) return ctx->err.code;
        spans += low + 1;
        count -= low + 1;
    }
    sort_part(spans, count, aside);
    return dlab_step(ctx, count / 8);
}

/* Add the time that the spans in a host's queue have waited up to now. */
static void count_waiting(tracing *t, trace_pipeline_host *h, double now)
{
    t->m->export_delay.num += (double)h->waiting * (now - h->counted);
    h->counted = now;
}

/* Only a tail sampler and a scene need the arrival times of spans; without them, a queue is just a
 * counter. */
static bool lists_spans(const tracing *t)
{
    return t->p->sampling == TRACE_PIPELINE_TAIL || dlab_recording(t->ctx);
}

/* Export the batches of a host that begin by `now`. */
static void export_until(tracing *t, trace_pipeline_host *h, span *spans, double now)
{
    const dlab_trace_pipeline_params *p = t->p;
    while (h->waiting > 0) {
        const double start = fmax(h->free_at, h->waiting >= p->export_batch ? h->pushed : h->timer);
        if (start > now) return;
        count_waiting(t, h, start);
        dlab_ratio_add(&t->m->export_delay, p->export_time,
                       (double)(h->waiting < p->export_batch ? h->waiting : p->export_batch));
        dlab_ratio_add(&t->m->full_batches, h->waiting >= p->export_batch, 1);
        h->free_at = start + p->export_time;
        h->timer = h->free_at + p->export_interval;
        for (int64_t k = 0; k < p->export_batch && h->waiting > 0; k++, h->waiting--) {
            if (!lists_spans(t)) continue;
            spans[h->first].time = h->free_at;
            h->first = spans[h->first].next;
        }
    }
}

static void export_all(tracing *t, span *spans, size_t count)
{
    const dlab_trace_pipeline_params *p = t->p;
    for (size_t i = 0; i < count; i++) {
        if (dlab_step(t->ctx, i % 8 == 0)) return;
        trace_pipeline_host *h = &t->hosts[spans[i].host];
        const double now = spans[i].time;
        export_until(t, h, spans, now);
        const bool full = p->export_queue > 0 && h->waiting >= p->export_queue;
        dlab_ratio_add(&t->m->dropped_spans, full, 1);
        trace_pipeline_interval *row = trace_pipeline_row_at(t, now);
        if (row != NULL) dlab_ratio_add(&row->dropped_spans, full, 1);
        spans[i].call->kept[spans[i].side] = !full;
        if (full) continue;
        if (h->waiting == 0 && h->timer < now)
            h->timer += ceil((now - h->timer) / p->export_interval) * p->export_interval;
        if (lists_spans(t)) *(h->waiting == 0 ? &h->first : &spans[h->last].next) = i;
        count_waiting(t, h, now);
        h->waiting++;
        h->last = i;
        h->pushed = now;
        t->m->exported_bytes.num += p->span_size;
    }
}

/* Uniform bits that all collectors derive from a trace, as they would from its id. */
static uint64_t hash_of(const tracing *t, uint32_t trace)
{
    return dlab_child_key(t->ctx->key, trace_pipeline_label(t, trace));
}

/* Decide whether the tail sampler keeps a trace. */
static void conclude(tracing *t, trace_entry *e, bool evicted)
{
    const bool lucky = (double)(int64_t)(hash_of(t, e->trace) >> 11) < t->p->sample_rate * 0x1p53;
    e->evicted = evicted;
    e->keep = !evicted && (e->failed || e->last - e->first >= t->p->slow_trace || lucky);
    dlab_ratio_add(&t->m->evicted_traces, evicted, 1);
}

/* Run the tail sampler of one collector. It adds entries from index `used` on and returns their end.
 * latest[trace] is the trace's latest entry plus one. */
static size_t sample_tail(tracing *t, span *spans, size_t count, trace_entry *entries, size_t used,
                          size_t *latest)
{
    const dlab_trace_pipeline_params *p = t->p;
    size_t oldest = used, undecided = used;
    double bytes = 0, peak = 0;
    for (span *s = spans; s < spans + count; s++) {
        if (dlab_step(t->ctx, 1)) return used;
        const dlab_graph_span *truth = &s->call->truth;
        const uint32_t trace = s->call->trace[s->side];
        for (; undecided < used && entries[undecided].due < s->time; undecided++) {
            conclude(t, &entries[undecided], false);
            bytes -= entries[undecided].bytes;
        }
        if (latest[trace] <= oldest) {
            if (p->buffer_traces > 0 && used - oldest == (size_t)p->buffer_traces && oldest++ == undecided) {
                entries[undecided].due = s->time;
                conclude(t, &entries[undecided], true);
                bytes -= entries[undecided++].bytes;
            }
            entries[used] = (trace_entry){
                .due = s->time + p->decision_wait, .first = INFINITY, .last = -INFINITY, .trace = trace
            };
            latest[trace] = ++used;
        }
        s->next = latest[trace] - 1;
        dlab_ratio_add(&t->m->late_spans, s->next < undecided, 1);
        if (s->next < undecided) continue;
        trace_entry *e = &entries[s->next];
        const double offset = t->hosts[s->host].offset;
        e->failed |= trace_pipeline_failed(s->call, s->side);
        e->first =
            fmin(e->first, offset + (s->side == TRACE_PIPELINE_CLIENT ? truth->start : truth->arrived));
        e->last = fmax(e->last, offset + (s->side == TRACE_PIPELINE_CLIENT ? truth->end : truth->finished));
        e->bytes += p->span_size;
        peak = fmax(peak, bytes += p->span_size);
    }
    for (; undecided < used; undecided++) conclude(t, &entries[undecided], false);
    for (span *s = spans; s < spans + count; s++) s->call->kept[s->side] = entries[s->next].keep;
    for (span *s = spans; dlab_recording(t->ctx) && s < spans + count; s++) {
        const trace_entry *e = &entries[s->next];
        dlab_trace_pipeline_note(t, fmax(s->time, e->due), e->trace,
                                 e->keep      ? TRACE_PIPELINE_STORED
                                 : e->evicted ? TRACE_PIPELINE_EVICTED
                                              : TRACE_PIPELINE_DISCARDED);
    }
    t->m->buffer_peak += peak;
    return used;
}

static int collect_tail(tracing *t, span *spans, size_t count, span *aside)
{
    size_t n = 0, used = 0;
    for (span *s = spans; s < spans + count; s++) {
        const bool by_host = t->p->collector_routing == TRACE_PIPELINE_BY_HOST;
        if (t->p->collectors > 1)
            s->collector = (by_host ? s->host : (uint32_t)hash_of(t, s->call->trace[s->side])) %
                           (uint32_t)t->p->collectors;
        if (s->call->kept[s->side]) spans[n++] = *s;
    }
    const size_t most = (size_t)t->traces + 1;
    trace_entry *entries = dlab_alloc(t->ctx, n + 1, sizeof *entries);
    size_t *latest = dlab_alloc(t->ctx, most, sizeof *latest);
    if (t->ctx->err.code || sort(t->ctx, spans, n, aside)) return t->ctx->err.code;
    for (size_t from = 0, to = 0; from < n && !t->ctx->err.code; from = to) {
        while (to < n && spans[to].collector == spans[from].collector) to++;
        used = sample_tail(t, spans + from, to - from, entries, used, latest);
    }
    return t->ctx->err.code;
}

static int refuse_too_many(tracing *t, double bytes, double calls)
{
    const bool tail = t->p->sampling == TRACE_PIPELINE_TAIL, synthetic = t->system->topology.count == 0;
    return dlab_refuse_too_large(
        t->ctx, bytes, calls, tail || !synthetic ? "recorded calls" : "calls of requests that are under way",
        !synthetic ? "lower jobs"
        : tail     ? "lower jobs, depth or fanout"
                   : "lower jobs, arrival_rate, depth or fanout");
}

int dlab_trace_pipeline_reserve(tracing *t, double requests, size_t calls_each)
{
    const double more = requests * (double)calls_each, calls = (double)t->calls.count + more;
    const double growth = fmax(calls - (double)t->calls.capacity, (double)t->calls.capacity);
    const double tail = t->p->sampling == TRACE_PIPELINE_TAIL ? 2 * (sizeof(span) + sizeof(trace_entry)) : 0;
    if (refuse_too_many(t, growth * sizeof(trace_pipeline_call) + (more - requests) * tail, calls))
        return t->ctx->err.code;
    return dlab_rows_reserve(&t->calls, (size_t)more, t->ctx->arena.memory, &t->ctx->err);
}

/* The recorded spans that end between the last collection and `until`; only counted if spans is NULL. */
static size_t gather(tracing *t, double until, span *spans)
{
    trace_pipeline_call *calls = t->calls.rows, *root = calls;
    size_t count = 0;
    for (trace_pipeline_call *c = calls; c < calls + t->calls.count; c++) {
        if (c->truth.parent == 0) root = c;
        for (int side = TRACE_PIPELINE_CLIENT; side <= TRACE_PIPELINE_SERVER; side++) {
            const double time = side == TRACE_PIPELINE_CLIENT ? c->truth.end : c->truth.finished;
            if (!c->kept[side] || time < t->exported_until || (time >= until && until < INFINITY)) continue;
            const uint32_t host = side == TRACE_PIPELINE_CLIENT ? root[c->up].host : c->host;
            if (spans != NULL) spans[count] = (span){ .time = time, .call = c, .host = host, .side = side };
            count++;
        }
        if (spans != NULL && dlab_step(t->ctx, 1)) break;
    }
    return count;
}

int dlab_trace_pipeline_collect(tracing *t, double until)
{
    dlab_memory *memory = t->ctx->arena.memory;
    const size_t most = t->calls.count < PART_MAX ? 2 * t->calls.count : gather(t, until, NULL);
    const size_t bytes = (most + 1 + (most < PART_MAX ? most : PART_MAX) / 2) * sizeof(span);
    if (refuse_too_many(t, (double)bytes, (double)t->calls.count)) return t->ctx->err.code;
    span *spans = dlab_memory_realloc(memory, NULL, 0, bytes, &t->ctx->err);
    if (spans == NULL) return t->ctx->err.code;
    span *aside = spans + most;
    const size_t count = t->calls.count > 0 ? gather(t, until, spans) : 0;
    if (!t->ctx->err.code && !sort(t->ctx, spans, count, aside)) export_all(t, spans, count);
    for (size_t h = 0; until == INFINITY && h < t->host_count && !t->ctx->err.code; h++)
        export_until(t, &t->hosts[h], spans, INFINITY);
    const int32_t arrives =
        t->p->sampling == TRACE_PIPELINE_TAIL ? TRACE_PIPELINE_HELD : TRACE_PIPELINE_STORED;
    for (span *s = spans; dlab_recording(t->ctx) && !t->ctx->err.code && s < spans + count; s++)
        dlab_trace_pipeline_note(t, s->time, s->call->trace[s->side],
                                 s->call->kept[s->side] ? arrives : TRACE_PIPELINE_DROPPED);
    if (!t->ctx->err.code && t->p->sampling == TRACE_PIPELINE_TAIL)
        (void)collect_tail(t, spans, count, aside);
    if (!t->ctx->err.code && dlab_recording(t->ctx)) (void)dlab_trace_pipeline_show_back_end(t);
    t->exported_until = until;
    dlab_memory_free(memory, spans, bytes);
    return t->ctx->err.code;
}

/* The recorded latencies go into one sketch for each server and window. The sketches are aggregated, and the
 * result is compared with the exact quantile of what users waited. */
#include <math.h>
#include <distlab/statistics.h>

#include "models/queueing/quantile_pipeline/internal.h"

enum { BLOCK = 512 };
static const double confidence = 0.95;

/* The aggregate of several sketches: merged, or the sum and maximum of their quantiles. */
typedef struct summary {
    dlab_sketch merged;
    double sum, max;
    int64_t pieces, values;
} summary;

typedef struct pipeline {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    int32_t aggregation;
    dlab_sketch piece, single; /* of one server in one window; of everything */
    summary run, window;
    bool by_window;    /* results of single windows are needed */
    int64_t at, width; /* the current window; the length of all, in ns */
    int64_t run_end;   /* for a scene: the end of a single window for the whole run */
    int64_t block[BLOCK];
    size_t filled;
    dlab_measured measured;
} pipeline;

static int flush(pipeline *v)
{
    const size_t n = v->filled;
    v->filled = 0;
    dlab_histogram_record_all(&v->m->latency, v->block, n);
    if (dlab_sketch_add(&v->piece, v->block, n) || dlab_sketch_add(&v->single, v->block, n))
        return v->ctx->err.code;
    return dlab_step(v->ctx, 1 + n / 20);
}

static inline int record(pipeline *v, int64_t latency)
{
    v->block[v->filled++] = latency;
    return v->filled < BLOCK ? DLAB_OK : flush(v);
}

/* HdrHistogram's recordValueWithExpectedInterval: a client that waited this long has left out requests that
 * would have waited one interval less, two less, and so on. */
static int record_left_out(pipeline *v, int64_t latency)
{
    const dlab_traffic *t = &v->p->traffic;
    const int64_t due = dlab_traffic_due(t, t->clients), interval = due > 0 ? due : 1;
    for (int64_t rest = latency - interval; rest >= interval; rest -= interval)
        if (record(v, rest)) return v->ctx->err.code;
    return DLAB_OK;
}

static int include(pipeline *v, summary *s, double quantile)
{
    s->pieces++;
    s->values += v->piece.count;
    s->sum += quantile;
    s->max = fmax(s->max, quantile);
    return v->aggregation == DLAB_AGGREGATE_MERGE ? dlab_sketch_merge(&s->merged, &v->piece) : DLAB_OK;
}

static double shown(pipeline *v, summary *s)
{
    if (s->pieces == 0) return NAN;
    return 1e-9 * (v->aggregation == DLAB_AGGREGATE_MERGE ? dlab_sketch_quantile(&s->merged, v->p->quantile)
                   : v->aggregation == DLAB_AGGREGATE_AVERAGE ? s->sum / (double)s->pieces
                                                              : s->max);
}

/* The users' quantile of requests due in the current window. */
static double true_in_window(const pipeline *v)
{
    const dlab_traffic *t = &v->p->traffic;
    const int64_t from = dlab_traffic_from(t, v->at * v->width),
                  n = dlab_traffic_from(t, (v->at + 1) * v->width) - from;
    if (n == 0) return NAN;
    const size_t rank = (size_t)dlab_quantile_rank(n, v->p->quantile);
    return 1e-9 * (double)dlab_value_of_rank(v->measured.latency + from, (size_t)n, rank);
}

static int64_t window_end(const pipeline *v)
{
    return v->width == DLAB_TIME_MAX ? v->run_end : dlab_later(v->at * v->width, v->width);
}

static DLAB_SCENE_CALL void show_window(const pipeline *v, double quantile)
{
    const dlab_traffic *t = &v->p->traffic;
    const int64_t end = window_end(v), until = dlab_traffic_from(t, end);
    shown_window w = {
        end, end, dlab_later(end, v->width), v->window.pieces, v->window.values, quantile, true_in_window(v)
    };
    for (int64_t i = dlab_traffic_from(t, v->at * v->width); i < until; i++) {
        const int64_t answered = dlab_later(dlab_traffic_due(t, i), v->measured.latency[i]);
        if (answered > w.answered) w.answered = answered;
    }
    dlab_quantile_pipeline_show_window(v->ctx->scene, &w);
}

/* End windows until `next` is the current one. */
static int end_windows(pipeline *v, int64_t next)
{
    for (; v->by_window && v->at < next; v->at++) {
        const double quantile = shown(v, &v->window);
        if (!isinf(v->p->deadline)) dlab_ratio_add(&v->m->late_windows, quantile > v->p->deadline, 1);
        if (dlab_recording(v->ctx)) show_window(v, quantile);
        if (dlab_wants(v->ctx, WINDOWS_TABLE)) {
            const windows_row row = { (double)(v->at * v->width) * 1e-9, v->window.values, quantile,
                                      true_in_window(v) };
            if (dlab_emit(v->ctx, WINDOWS_TABLE, &row)) return v->ctx->err.code;
        }
        if (v->window.pieces > 0) dlab_sketch_clear(&v->window.merged);
        v->window = (summary){ .merged = v->window.merged };
        if (dlab_step(v->ctx, 1)) return v->ctx->err.code;
    }
    return DLAB_OK;
}

/* Process the records from `from` on that belong to one server and window. Returns the index of the next
 * record. */
static size_t take_piece(pipeline *v, size_t from)
{
    const dlab_traffic_record *records = v->measured.records;
    const uint64_t place = records[from].place;
    size_t i = from;
    dlab_sketch_clear(&v->piece);
    for (; i < v->measured.n_records && records[i].place == place; i++)
        if (record(v, records[i].latency) || (v->p->corrected && record_left_out(v, records[i].latency)))
            return i;
    if (flush(v)) return i;
    const double quantile =
        v->aggregation == DLAB_AGGREGATE_MERGE ? 0 : dlab_sketch_quantile(&v->piece, v->p->quantile);
    if (dlab_recording(v->ctx))
        dlab_quantile_pipeline_show_report(v->ctx->scene, window_end(v), dlab_later(window_end(v), v->width),
                                           (uint32_t)(place % (uint64_t)v->p->traffic.servers),
                                           v->aggregation == DLAB_AGGREGATE_MERGE ? NAN : 1e-9 * quantile);
    dlab_ratio_add(&v->m->sketch_bytes, dlab_sketch_bytes(&v->piece), 1);
    if (include(v, &v->run, quantile) == DLAB_OK && v->by_window) (void)include(v, &v->window, quantile);
    return i;
}

static int take_all(pipeline *v)
{
    const dlab_traffic *t = &v->p->traffic;
    const uint64_t servers = (uint64_t)t->servers;
    for (size_t i = 0; i < v->measured.n_records;) {
        if (end_windows(v, (int64_t)(v->measured.records[i].place / servers))) return v->ctx->err.code;
        i = take_piece(v, i);
        if (v->ctx->err.code) return v->ctx->err.code;
    }
    const int64_t last = dlab_traffic_due(t, t->jobs - 1) / v->width;
    return end_windows(v, (last > v->at ? last : v->at) + 1);
}

/* The exact value of this rank among the users' latencies. Only the histogram bucket that holds it is
 * searched. */
static int exact_value(pipeline *v, int64_t rank, double *seconds)
{
    const dlab_histogram *h = &v->m->true_latency;
    uint32_t bucket = dlab_histogram_index(h->min);
    size_t below = 0, n = 0;
    *seconds = NAN;
    if (rank < 1 || rank > h->count) return DLAB_OK;
    while (below + h->cells.counts[bucket] < (size_t)rank) below += h->cells.counts[bucket++];
    int64_t *inside = dlab_alloc(v->ctx, h->cells.counts[bucket], sizeof *inside);
    if (inside == NULL) return v->ctx->err.code;
    for (int64_t i = 0; i < h->count; i++)
        if (dlab_histogram_index(v->measured.latency[i]) == bucket) inside[n++] = v->measured.latency[i];
    *seconds = 1e-9 * (double)dlab_value_of_rank(inside, n, (size_t)rank - below);
    return dlab_step(v->ctx, (uint64_t)h->count / 500);
}

/* How far the share of latencies up to x is from q; 0 if q falls on values equal to x. */
static double rank_error(const pipeline *v, double x)
{
    const int64_t n = v->p->traffic.jobs;
    int64_t below = 0, until = 0;
    for (int64_t i = 0; i < n; i++) {
        below += (double)v->measured.latency[i] < x;
        until += (double)v->measured.latency[i] <= x;
    }
    const double q = v->p->quantile, low = (double)below / (double)n, high = (double)until / (double)n;
    return isnan(x) ? NAN : q < low ? low - q : q > high ? high - q : 0;
}

static int evaluate(pipeline *v)
{
    metrics *m = v->m;
    const int64_t n = v->p->traffic.jobs;
    const double q = v->p->quantile;
    int64_t low, high, late = 0;
    dlab_quantile_ranks((size_t)n, q, confidence, &low, &high);
    if (v->p->traffic.stall > 0 || v->p->faults.count > 0)
        low = high = -1; /* latencies depend on each other */
    if (exact_value(v, dlab_quantile_rank(n, q), &m->true_quantile) ||
        exact_value(v, low + 1, &m->quantile_low) || exact_value(v, high + 1, &m->quantile_high))
        return v->ctx->err.code;
    m->shown_quantile = shown(v, &v->run);
    m->quantile_error = m->shown_quantile / m->true_quantile - 1;
    m->merge_error = m->shown_quantile / (1e-9 * dlab_sketch_quantile(&v->single, q)) - 1;
    m->rank_error = rank_error(v, 1e9 * m->shown_quantile);
    for (int64_t i = 0; i < n; i++) late += (double)v->measured.latency[i] > 1e9 * v->p->deadline;
    if (!isinf(v->p->deadline)) m->late = (dlab_ratio){ (double)late, (double)n };
    m->recorded = (dlab_ratio){ (double)v->measured.n_records, (double)n };
    return dlab_step(v->ctx, (uint64_t)n / 500);
}

static int emit_requests(const pipeline *v)
{
    const dlab_traffic *t = &v->p->traffic;
    for (int64_t i = 0; i < t->jobs && dlab_wants(v->ctx, EVENTS_TABLE); i++) {
        const int64_t recorded = v->measured.recorded[i];
        const events_row row = { dlab_seconds(dlab_traffic_due(t, i)), i % t->servers,
                                 dlab_seconds(v->measured.latency[i]),
                                 recorded < 0 ? NAN : dlab_seconds(recorded) };
        if (dlab_step(v->ctx, i % 16 == 0) || dlab_emit(v->ctx, EVENTS_TABLE, &row)) return v->ctx->err.code;
    }
    return DLAB_OK;
}

/* `corrected` can turn one long wait into thousands of values, and the exact sketch stores them all. */
static int explain_memory(const pipeline *v)
{
    dlab_ctx *ctx = v->ctx;
    const dlab_error cause = ctx->err;
    if (cause.code != DLAB_ELIMIT || ctx->steps >= ctx->steps_max || !v->p->corrected ||
        v->p->sketch.sketch != DLAB_SKETCH_EXACT)
        return cause.code;
    ctx->err.code = DLAB_OK;
    return dlab_fail(&ctx->err, cause.code,
                     "%.200s; sketch = exact stores every value that corrected adds: choose another sketch",
                     cause.text);
}

int dlab_quantile_pipeline_run(const params *p, const dlab_traffic *traffic, int32_t aggregation, metrics *m,
                               dlab_ctx *ctx)
{
    pipeline *v = dlab_alloc(ctx, 1, sizeof *v);
    if (v == NULL) return ctx->err.code;
    v->p = p;
    v->m = m;
    v->ctx = ctx;
    v->aggregation = aggregation;
    v->width = isinf(p->scrape_interval) ? DLAB_TIME_MAX : dlab_ns(p->scrape_interval);
    v->by_window = !isinf(p->deadline) || dlab_wants(ctx, WINDOWS_TABLE) || dlab_recording(ctx);
    dlab_sketch *const sketches[] = { &v->piece, &v->single, &v->run.merged, &v->window.merged };
    for (size_t i = 0; i < sizeof sketches / sizeof sketches[0]; i++)
        if (dlab_sketch_open(sketches[i], &p->sketch, ctx)) return ctx->err.code;
    if (dlab_recording(ctx))
        v->measured.replies = dlab_alloc(ctx, 2 * (size_t)traffic->jobs, sizeof *v->measured.replies);
    if (dlab_wants(ctx, EVENTS_TABLE) || dlab_recording(ctx))
        v->measured.recorded = dlab_alloc(ctx, (size_t)traffic->jobs, sizeof(int64_t));
    if (ctx->err.code || dlab_traffic_run(traffic, p->faults, v->width, &v->measured, ctx) ||
        emit_requests(v))
        return ctx->err.code;
    if (dlab_recording(ctx)) {
        dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "merges", aggregation == DLAB_AGGREGATE_MERGE);
        v->run_end = dlab_quantile_pipeline_show_replies(p, &v->measured, v->width, ctx);
    }
    dlab_histogram_record_all(&v->m->true_latency, v->measured.latency, (size_t)p->traffic.jobs);
    return take_all(v) ? explain_memory(v) : evaluate(v);
}

/* See series.h. Changes of one instant are emitted as one row. */

#include "engine/containers/rows.h"
#include "models/queueing/station/series.h"
#include "engine/containers/heap.h"

/* A future change: a start shortens the queue, and a departure leaves the station. */
typedef struct change {
    int64_t at;
    bool departure;
} change;

static bool is_earlier(const change *a, const change *b) { return a->at < b->at; }

DLAB_DEFINE_HEAP(change_heap, change, is_earlier);

struct dlab_queue_series {
    int table;
    change *heap;
    size_t count, capacity;
    dlab_queue_change now;
    int64_t at; /* instant of the row not yet emitted; -1: none */
    int64_t until;
};

dlab_queue_series *dlab_queue_series_open(dlab_ctx *ctx, int k)
{
    dlab_queue_series *s = dlab_alloc(ctx, 1, sizeof *s);
    if (s == NULL) return NULL;
    s->table = k;
    s->until = INT64_MAX;
    s->capacity = 64;
    s->heap = dlab_alloc(ctx, s->capacity, sizeof *s->heap);
    return s->heap == NULL ? NULL : s;
}

static int push(dlab_queue_series *s, dlab_ctx *ctx, change c)
{
    if (s->count == s->capacity) {
        change *bigger =
            dlab_rows_enlarge(s->heap, s->count, 2 * s->capacity, sizeof *bigger, &ctx->arena, &ctx->err);
        if (bigger == NULL) return ctx->err.code;
        s->heap = bigger;
        s->capacity *= 2;
    }
    change_heap_push(s->heap, s->count++, c);
    return DLAB_OK;
}

static int emit(dlab_queue_series *s, dlab_ctx *ctx)
{
    s->now.time = (double)s->at * 1e-9;
    return dlab_emit(ctx, s->table, &s->now);
}

/* Count a change at this instant; the instant before it is complete. */
int dlab_queue_series_change(dlab_queue_series *s, dlab_ctx *ctx, int64_t at, int queue, int system)
{
    if (at > s->until) return DLAB_OK;
    if (at != s->at && s->at >= 0 && emit(s, ctx)) return ctx->err.code;
    s->at = at;
    s->now.queue_length += queue;
    s->now.in_system += system;
    return DLAB_OK;
}

static int apply_until(dlab_queue_series *s, dlab_ctx *ctx, int64_t limit)
{
    while (s->count > 0 && s->heap[0].at <= limit) {
        const change c = change_heap_pop(s->heap, s->count--);
        if (dlab_queue_series_change(s, ctx, c.at, c.departure ? 0 : -1, c.departure ? -1 : 0))
            return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_queue_series_job(dlab_queue_series *s, dlab_ctx *ctx, int64_t arrival, int64_t start,
                          int64_t departure)
{
    const bool waits = start > arrival;
    if (apply_until(s, ctx, arrival) || dlab_queue_series_change(s, ctx, arrival, waits, 1))
        return ctx->err.code;
    if (waits && push(s, ctx, (change){ start, false })) return ctx->err.code;
    return push(s, ctx, (change){ departure, true });
}

void dlab_queue_series_end_at(dlab_queue_series *s, int64_t time) { s->until = time; }

int dlab_queue_series_close(dlab_queue_series *s, dlab_ctx *ctx)
{
    if (apply_until(s, ctx, s->until)) return ctx->err.code;
    if (s->until != INT64_MAX && dlab_queue_series_change(s, ctx, s->until, 0, 0)) return ctx->err.code;
    return s->at >= 0 ? emit(s, ctx) : DLAB_OK;
}

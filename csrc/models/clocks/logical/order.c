/* See order.h. */
#include "models/clocks/logical/order.h"

#include <stdlib.h>
#include <string.h>

#include "engine/containers/bisect.h"

/* The last message before event e from the same process to the same receiver. */
static uint32_t message_before(const dlab_computation *c, uint32_t e)
{
    const uint32_t to = c->events[e].peer;
    for (uint32_t k = c->events[e].earlier; k != DLAB_LOGICAL_NO_EVENT; k = c->events[k].earlier)
        if (c->events[k].kind == DLAB_LOGICAL_SEND && c->events[k].peer == to) return k;
    return DLAB_LOGICAL_NO_EVENT;
}

/* The vector that message e carries, with 0 for the entries that are left out. Returns the number of entries
 * sent. */
static uint32_t pack(const dlab_vectors *v, const dlab_computation *c, uint32_t e, uint32_t *packed)
{
    const uint32_t *row = v->rows + (size_t)e * v->width;
    const uint32_t last = v->form == DLAB_VECTOR_CHANGES ? message_before(c, e) : DLAB_LOGICAL_NO_EVENT;
    const uint32_t *known = last != DLAB_LOGICAL_NO_EVENT ? v->rows + (size_t)last * v->width : NULL;
    uint32_t entries = 0;
    for (uint32_t k = 0; k < v->width; k++) {
        packed[k] = known != NULL && known[k] == row[k] ? 0 : row[k];
        entries += packed[k] != 0;
    }
    return entries;
}

/* Forget the oldest entries until at most `most` are left. */
static void prune(uint32_t *row, uint32_t width, uint32_t most)
{
    uint32_t entries = 0;
    for (uint32_t k = 0; k < width; k++) entries += row[k] != 0;
    for (; entries > most; entries--) {
        uint32_t oldest = 0;
        for (uint32_t k = 1; k < width; k++)
            if (row[k] - 1 < row[oldest] - 1) oldest = k; /* 0 becomes the largest number */
        row[oldest] = 0;
    }
}

int dlab_vectors_stamp(dlab_vectors *v, const dlab_computation *c, dlab_ctx *ctx)
{
    v->width = c->processes;
    v->rows = dlab_alloc(ctx, (size_t)c->count * v->width, sizeof *v->rows);
    uint32_t *carried = dlab_alloc(ctx, v->width, sizeof *carried);
    v->ordinals = dlab_alloc(ctx, c->count + 1, sizeof *v->ordinals);
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t e = 0; e < c->count; e++) {
        const dlab_logical_event *event = &c->events[e];
        uint32_t *row = v->rows + (size_t)e * v->width;
        if (event->earlier != DLAB_LOGICAL_NO_EVENT)
            memcpy(row, v->rows + (size_t)event->earlier * v->width, v->width * sizeof *row);
        if (event->kind == DLAB_LOGICAL_RECEIVE) {
            (void)pack(v, c, event->cause, carried);
            for (uint32_t k = 0; k < v->width; k++)
                if (v->overwritten || carried[k] > row[k]) row[k] = carried[k];
        }
        row[event->process] = e + 1;
        v->ordinals[e + 1] =
            1 + (event->earlier != DLAB_LOGICAL_NO_EVENT ? v->ordinals[event->earlier + 1] : 0);
        if (v->form == DLAB_VECTOR_PRUNED) prune(row, v->width, v->entries);
        if (event->kind == DLAB_LOGICAL_SEND) {
            const uint32_t entries = pack(v, c, e, carried);
            const double size = v->form == DLAB_VECTOR_FULL ? v->width : 2.0 * entries;
            dlab_ratio_add(&v->bytes, DLAB_ENTRY_BYTES * size, 1);
        }
        if (dlab_step(ctx, 1 + v->width / 256)) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_logical_compare(int32_t scheme, const dlab_computation *c, const dlab_vectors *v, uint32_t a,
                         uint32_t b)
{
    const dlab_stamp x = dlab_stamp_of(&c->events[a], scheme), y = dlab_stamp_of(&c->events[b], scheme);
    if (scheme == DLAB_SCHEME_VECTOR)
        return dlab_vector_is_less(v, c, b, a) - dlab_vector_is_less(v, c, a, b);
    return dlab_stamp_is_less(y, x) - dlab_stamp_is_less(x, y);
}

/* An effect whose timestamp is earlier than its cause's. Snapshots at times in [effect, cause) are broken. */
typedef struct gap {
    dlab_stamp effect, cause;
} gap;

static int by_effect(const void *a_, const void *b_)
{
    const gap *a = a_, *b = b_;
    return dlab_stamp_is_less(b->effect, a->effect) - dlab_stamp_is_less(a->effect, b->effect);
}

int dlab_logical_check_snapshots(dlab_ratio *broken, int32_t scheme, const dlab_computation *c, dlab_ctx *ctx)
{
    size_t gaps_count = 0;
    gap *gaps = dlab_alloc(ctx, 2 * (size_t)c->count, sizeof *gaps);
    if (gaps == NULL || scheme == DLAB_SCHEME_VECTOR) return ctx->err.code;
    for (uint32_t e = 0; e < c->count; e++) {
        const uint32_t from[] = { c->events[e].earlier, c->events[e].cause };
        const dlab_stamp effect = dlab_stamp_of(&c->events[e], scheme);
        for (int k = 0; k < 2; k++) {
            if (from[k] == DLAB_LOGICAL_NO_EVENT) continue;
            const dlab_stamp cause = dlab_stamp_of(&c->events[from[k]], scheme);
            if (dlab_stamp_is_less(effect, cause)) gaps[gaps_count++] = (gap){ effect, cause };
        }
    }
    qsort(gaps, gaps_count, sizeof *gaps, by_effect);
    for (size_t k = 1; k < gaps_count; k++) /* from here on, the latest cause of all gaps so far */
        if (dlab_stamp_is_less(gaps[k].cause, gaps[k - 1].cause)) gaps[k].cause = gaps[k - 1].cause;
    for (uint32_t e = 0; e < c->count; e++) {
        const dlab_stamp at = dlab_stamp_of(&c->events[e], scheme);
        const size_t begun =
            DLAB_FIRST_WHERE(size_t, k, 0, gaps_count, dlab_stamp_is_less(at, gaps[k].effect));
        dlab_ratio_add(broken, begun > 0 && dlab_stamp_is_less(at, gaps[begun - 1].cause), 1);
    }
    return dlab_step(ctx, c->count);
}

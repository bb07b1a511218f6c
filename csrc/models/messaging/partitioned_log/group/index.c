/* See index.h. */
#include "models/messaging/partitioned_log/group/index.h"

#include "engine/containers/bisect.h"
#include "engine/containers/rows.h"

int dlab_group_open_index(dlab_group *g, dlab_ctx *ctx)
{
    const dlab_group_rules *r = &g->rules;
    dlab_group_index *x = g->index = dlab_alloc(ctx, 1, sizeof *x);
    if (x == NULL) return ctx->err.code;
    x->ctx = ctx;
    x->holdings = dlab_alloc(ctx, r->consumers, sizeof *x->holdings);
    x->readers = dlab_alloc(ctx, r->partitions, sizeof *x->readers);
    x->partitions = dlab_alloc(ctx, 2 * r->partitions, sizeof *x->partitions);
    x->ends = dlab_alloc(ctx, DLAB_GROUP_SESSIONS * r->consumers + 1, sizeof *x->ends);
    for (uint32_t c = 0; c < r->consumers && !ctx->err.code; c++)
        (void)dlab_group_reserve(g, c, r->partitions / r->consumers + 1);
    return ctx->err.code;
}

/* A counting sort, in which a partition that is to move appears twice. */
void dlab_group_index_sessions(const dlab_group *g)
{
    dlab_group_index *x = g->index;
    const uint32_t sessions = DLAB_GROUP_SESSIONS * g->rules.consumers;
    memset(x->ends, 0, (sessions + 1) * sizeof *x->ends);
    for (uint32_t p = 0; p < g->rules.partitions; p++) {
        if (g->target[p] != DLAB_UNASSIGNED) x->ends[g->target[p] + 1]++;
        if (g->holder[p] != DLAB_UNASSIGNED && g->holder[p] != g->target[p]) x->ends[g->holder[p] + 1]++;
    }
    for (uint32_t s = 1; s < sessions; s++) x->ends[s] += x->ends[s - 1];
    for (uint16_t p = 0; p < g->rules.partitions; p++) {
        if (g->target[p] != DLAB_UNASSIGNED) x->partitions[x->ends[g->target[p]]++] = p;
        if (g->holder[p] != DLAB_UNASSIGNED && g->holder[p] != g->target[p])
            x->partitions[x->ends[g->holder[p]]++] = p;
    }
    (void)dlab_step(x->ctx, (g->rules.partitions + sessions) / 64);
}

bool dlab_group_reserve(const dlab_group *g, uint32_t c, uint32_t count)
{
    dlab_ctx *ctx = g->index->ctx;
    dlab_group_holding *h = &g->index->holdings[c];
    if (count <= h->capacity) return true;
    const uint32_t capacity = count > 2 * h->capacity ? count : 2 * h->capacity;
    const uint32_t words = (uint32_t)dlab_marks_words(capacity);
    dlab_group_cursor *cursors =
        dlab_rows_enlarge(h->cursors, h->capacity, capacity, sizeof *cursors, &ctx->arena, &ctx->err);
    if (cursors == NULL) return false;
    h->cursors = cursors;
    uint64_t *marks = dlab_alloc(ctx, DLAB_CURSOR_MARKS * words, sizeof *marks);
    if (marks == NULL) return false;
    *h = (dlab_group_holding){ cursors, marks, capacity, words };
    return true;
}

void dlab_group_mark_all(const dlab_group *g, uint32_t c)
{
    for (uint32_t at = 0; dlab_group_has_marks(g, c) && at < g->members[c].owned; at++)
        for (dlab_cursor_mark mark = 0; mark < DLAB_CURSOR_MARKS; mark++) dlab_group_mark(g, c, mark, at);
}

uint32_t dlab_group_find(const dlab_group *g, uint32_t c, uint32_t p)
{
    const dlab_group_cursor *k = dlab_group_cursors(g, c);
    const uint32_t owned = g->members[c].owned,
                   at = DLAB_FIRST_WHERE(uint32_t, i, 0, owned, k[i].partition >= p);
    return at < owned && k[at].partition == p ? at : owned;
}

/* See order.h. */
#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/checkers/session/order.h"
#include "engine/containers/sort.h"

int dlab_order_open(dlab_order *order, const dlab_session_index *index, const uint32_t *start,
                    const bool *skip, bool causal, dlab_arena *arena, dlab_error *err)
{
    const size_t n = (size_t)index->count + 2;
    *order = (dlab_order){ .index = index, .start = start, .causal = causal, .skip = skip };
    uint32_t **all[] = { &order->rank, &order->first_reader, &order->readers, &order->from,  &order->to,
                         &order->mark, &order->found,        &order->moved,   &order->child, &order->linked };
    for (size_t k = 0; k < sizeof all / sizeof *all; k++) {
        *all[k] = dlab_arena_alloc(arena, n, sizeof(uint32_t), err);
        if (*all[k] == NULL) return DLAB_ENOMEM;
    }
    order->has_moved = dlab_arena_alloc(arena, n, sizeof(bool), err);
    order->sibling = dlab_arena_alloc(arena, index->session_count, sizeof(uint32_t), err);
    if (order->has_moved == NULL || order->sibling == NULL) return DLAB_ENOMEM;
    memcpy(order->rank, start, index->count * sizeof *order->rank);
    uint32_t *first = order->first_reader;
    for (int round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < index->count; i++) {
            const dlab_access *a = &index->at[i];
            if (a->writes || skip[i] || a->writer >= DLAB_INITIAL) continue;
            if (round == 0) first[a->writer + 1]++;
            else order->readers[first[a->writer]++] = i;
        }
        /* Not the counting sort of sort.h: only some reads count, and their positions are stored. */
        if (round == 0)
            for (uint32_t i = 1; i <= index->count; i++) first[i] += first[i - 1];
    }
    memmove(first + 1, first, index->count * sizeof *first);
    first[0] = 0;
    for (uint32_t k = 0; k < index->session_count; k++) {
        const dlab_session *s = &index->sessions[k];
        if (s->parent == DLAB_NONE || s->parent_end == index->sessions[s->parent].first) continue;
        order->sibling[k] = order->child[s->parent_end - 1];
        order->child[s->parent_end - 1] = k + 1;
    }
    return DLAB_OK;
}

void dlab_order_close(dlab_order *order)
{
    if (order->index != NULL) dlab_rows_free(&order->links, order->index->memory);
}

void dlab_order_begin(dlab_order *order, uint32_t session)
{
    for (uint32_t k = 0; k < order->links.count; k++) {
        const dlab_link *l = dlab_order_link(order, k);
        order->from[l->u] = order->to[l->w] = 0;
    }
    order->links.count = 0;
    for (uint32_t k = 0; k < order->moves; k++) {
        order->rank[order->moved[k]] = order->start[order->moved[k]];
        order->has_moved[order->moved[k]] = false;
    }
    order->moves = 0;
    order->session = session;
}

static void find(dlab_order *o, uint32_t access, uint32_t *count)
{
    if (o->mark[access] == o->marks) return;
    o->mark[access] = o->marks;
    o->found[(*count)++] = access;
}

/* Add the direct successors of access i whose rank is at most `limit` to o->found. */
static void step_forward(dlab_order *o, uint32_t i, uint32_t limit, uint32_t *count)
{
    const dlab_session_index *index = o->index;
    if (i + 1 < index->sessions[index->at[i].session].end && o->rank[i + 1] <= limit) find(o, i + 1, count);
    for (uint32_t s = o->child[i]; s != 0; s = o->sibling[s - 1])
        if (o->rank[index->sessions[s - 1].first] <= limit) find(o, index->sessions[s - 1].first, count);
    if (!index->at[i].writes) return;
    for (uint32_t k = o->first_reader[i]; k < o->first_reader[i + 1]; k++)
        if (o->rank[o->readers[k]] <= limit && (o->causal || index->at[o->readers[k]].session == o->session))
            find(o, o->readers[k], count);
    for (uint32_t k = o->from[i]; k != 0; k = dlab_order_link(o, k - 1)->next_from)
        if (o->rank[dlab_order_link(o, k - 1)->w] <= limit) find(o, dlab_order_link(o, k - 1)->w, count);
}

/* Add the direct predecessors of access i whose rank is at least `limit` to o->found. */
static void step_back(dlab_order *o, uint32_t i, uint32_t limit, uint32_t *count)
{
    const dlab_session_index *index = o->index;
    const dlab_access *a = &index->at[i];
    const dlab_session *s = &index->sessions[a->session];
    const bool follows = s->parent != DLAB_NONE && s->parent_end > index->sessions[s->parent].first;
    const uint32_t before = i > s->first ? i - 1 : follows ? s->parent_end - 1 : DLAB_NONE;
    if (before != DLAB_NONE && o->rank[before] >= limit) find(o, before, count);
    if (!a->writes) {
        if (a->writer < DLAB_INITIAL && !o->skip[i] && o->rank[a->writer] >= limit &&
            (o->causal || a->session == o->session))
            find(o, a->writer, count);
        return;
    }
    for (uint32_t k = o->to[i]; k != 0; k = dlab_order_link(o, k - 1)->next_to)
        if (o->rank[dlab_order_link(o, k - 1)->u] >= limit) find(o, dlab_order_link(o, k - 1)->u, count);
}

static inline bool has_lower_rank(const dlab_order *o, const uint32_t *a, const uint32_t *b)
{
    return o->rank[*a] < o->rank[*b];
}

DLAB_DEFINE_OWNED_SORT(sort_by_rank, uint32_t, const dlab_order *, has_lower_rank);

static void give_rank(dlab_order *o, uint32_t access, uint32_t rank)
{
    o->rank[access] = rank;
    if (o->has_moved[access]) return;
    o->has_moved[access] = true;
    o->moved[o->moves++] = access;
}

static int by_number(const void *x, const void *y)
{
    const uint32_t a = *(const uint32_t *)x, b = *(const uint32_t *)y;
    return a < b ? -1 : a > b;
}

/* Change the ranks so that u precedes w: the successors of w move after the predecessors of u. Returns false
 * if w leads to u. */
static bool reorder(dlab_order *o, uint32_t u, uint32_t w, dlab_error *err)
{
    const uint32_t low = o->rank[w], high = o->rank[u];
    uint32_t ahead = 0, count;
    o->marks++;
    find(o, w, &ahead);
    for (uint32_t k = 0; k < ahead && o->mark[u] != o->marks; k++) step_forward(o, o->found[k], high, &ahead);
    o->work += ahead;
    if (o->mark[u] == o->marks) return false;
    count = ahead;
    o->marks++;
    find(o, u, &count);
    for (uint32_t k = ahead; k < count; k++) step_back(o, o->found[k], low, &count);
    o->work += count;
    uint32_t *ranks = dlab_memory_realloc(o->index->memory, NULL, 0, count * sizeof *ranks, err);
    if (ranks == NULL) return true;
    sort_by_rank(o, o->found, ahead, ranks);
    sort_by_rank(o, o->found + ahead, count - ahead, ranks);
    for (uint32_t k = 0; k < count; k++) ranks[k] = o->rank[o->found[k]];
    qsort(ranks, count, sizeof *ranks, by_number);
    for (uint32_t k = ahead; k < count; k++) give_rank(o, o->found[k], ranks[k - ahead]);
    for (uint32_t k = 0; k < ahead; k++) give_rank(o, o->found[k], ranks[count - ahead + k]);
    dlab_memory_free(o->index->memory, ranks, count * sizeof *ranks);
    return true;
}

void dlab_order_look(dlab_order *order, uint32_t w)
{
    order->looks++;
    for (uint32_t k = order->to[w]; k != 0; k = dlab_order_link(order, k - 1)->next_to)
        order->linked[dlab_order_link(order, k - 1)->u] = order->looks;
}

bool dlab_order_add(dlab_order *order, uint32_t u, uint32_t w, dlab_error *err)
{
    if (order->rank[u] > order->rank[w] && !reorder(order, u, w, err)) return false;
    dlab_link *l = dlab_rows_append(&order->links, order->index->memory, err);
    if (l == NULL) return true;
    *l = (dlab_link){ u, w, order->from[u], order->to[w] };
    order->from[u] = order->to[w] = (uint32_t)order->links.count;
    return true;
}

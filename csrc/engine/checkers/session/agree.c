/* Causal convergence: one order of all writes that suits every read. A read of w that has u of the same
 * key in its past says that u is older than w. With causality and the known order of versions, this must
 * not go in a circle (CyclicCF). */
#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/checkers/session/past.h"

typedef struct edge {
    uint32_t from, to;
    uint32_t read; /* who says so; DLAB_NONE: it is known */
} edge;

typedef struct graph {
    const dlab_pasts *pasts;
    const dlab_session_index *index;
    dlab_arena arena;
    dlab_buffer edges;
    uint32_t count;  /* nodes: accesses, then moments between the writes of a key */
    uint32_t *first; /* of each node in `by`: edges from it */
    uint32_t *by;
    uint32_t *part; /* of each node: its strongly connected part */
    dlab_error *err;
} graph;

static edge *edges(const graph *g) { return (edge *)(void *)g->edges.rows; }

static void say(graph *g, uint32_t from, uint32_t to, uint32_t read)
{
    edge *e = dlab_buffer_append(&g->edges, g->index->memory, g->err);
    if (e != NULL) *e = (edge){ from, to, read };
}

/* What reads say. Where it is known anyway, nothing needs to be said. */
static uint64_t say_reads(graph *g, const bool *skip)
{
    const dlab_session_index *b = g->index;
    const dlab_pasts *p = g->pasts;
    uint64_t work = 0;
    uint32_t *unseen = dlab_arena_alloc(&g->arena, (size_t)b->session_count + 1, sizeof *unseen, g->err);
    for (uint32_t i = 0; i < b->count && g->err->code == DLAB_OK; i++) {
        const dlab_access *r = &b->at[i];
        if (i % DLAB_SESSION_INDEX_STEPS == 0)
            (void)dlab_session_index_step(b, DLAB_SESSION_INDEX_STEPS, g->err);
        if (r->writes || skip[i] || r->writer == DLAB_INITIAL) continue;
        const uint32_t n =
            dlab_past_unseen(p, dlab_past_of(p, i), dlab_past_of(p, r->writer), r->key, true, unseen);
        work += n;
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t u = unseen[k];
            if (u != r->writer && !dlab_session_index_older(b, u, r->writer) &&
                !dlab_past_has(p, r->writer, u))
                say(g, u, r->writer, i);
        }
    }
    return work;
}

static void say_causes(graph *g, const bool *skip)
{
    const dlab_session_index *b = g->index;
    for (uint32_t s = 0; s < b->session_count; s++) {
        const dlab_session *own = &b->sessions[s];
        if (own->parent != DLAB_NONE && own->parent_end > b->sessions[own->parent].first)
            say(g, own->parent_end - 1, own->first, DLAB_NONE);
        for (uint32_t i = own->first; i < own->end; i++) {
            if (i > own->first) say(g, i - 1, i, DLAB_NONE);
            if (!b->at[i].writes && !skip[i] && b->at[i].writer < DLAB_INITIAL)
                say(g, b->at[i].writer, i, DLAB_NONE);
        }
    }
}

typedef struct moment {
    int64_t at;
    uint32_t write;
} moment;

static int by_time(const void *x, const void *y)
{
    const moment *a = x, *b = y;
    return a->at != b->at ? (a->at < b->at ? -1 : 1) : a->write < b->write ? -1 : a->write > b->write;
}

/* The known order of the writes to each key, through moments: a write is in effect before one, and the
 * writes that were called later come after it. */
static void say_versions(graph *g)
{
    const dlab_session_index *b = g->index;
    const bool values = b->version_order == DLAB_VERSION_ORDER_VALUES;
    moment *m = dlab_arena_alloc(&g->arena, (size_t)b->write_count + 1, sizeof *m, g->err);
    for (uint32_t key = 0; key < b->keys && m != NULL; key++) {
        const uint32_t first = b->group_first[b->key_first[key]],
                       n = b->group_first[b->key_first[key + 1]] - first;
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t w = b->writes[first + k];
            m[k] = (moment){ values ? b->at[w].version : b->at[w].ended, w };
        }
        if (n > 0) qsort(m, n, sizeof *m, by_time);
        for (uint32_t k = 0; k < n; k++) {
            const dlab_access *w = &b->at[m[k].write];
            const int64_t begin = values ? w->version : w->called;
            const uint32_t node = g->count + k;
            uint32_t low = 0, high = n;
            while (low < high) {
                const uint32_t middle = low + (high - low) / 2;
                if (m[middle].at < begin) low = middle + 1;
                else high = middle;
            }
            say(g, m[k].write, node, DLAB_NONE);
            if (k > 0) say(g, node - 1, node, DLAB_NONE);
            if (low > 0) say(g, g->count + low - 1, m[k].write, DLAB_NONE);
        }
        g->count += n;
    }
}

/* How many edges say_causes and say_versions make. */
static uint64_t count_known(const dlab_session_index *b, const bool *skip)
{
    const bool values = b->version_order == DLAB_VERSION_ORDER_VALUES;
    uint64_t count = b->count;
    for (const dlab_session *s = b->sessions; s < b->sessions + b->session_count; s++) {
        count += s->parent != DLAB_NONE && s->parent_end > b->sessions[s->parent].first;
        count -= s->first < s->end;
    }
    for (uint32_t i = 0; i < b->count; i++)
        count += (uint64_t)(!b->at[i].writes & !skip[i] & (b->at[i].writer < DLAB_INITIAL));
    for (uint32_t key = 0; key < b->keys && b->version_order != DLAB_VERSION_ORDER_SESSIONS; key++) {
        const uint32_t first = b->group_first[b->key_first[key]], end = b->group_first[b->key_first[key + 1]];
        int64_t oldest = INT64_MAX;
        for (uint32_t k = first; k < end; k++) {
            const dlab_access *w = &b->at[b->writes[k]];
            const int64_t at = values ? w->version : w->ended;
            if (at < oldest) oldest = at;
        }
        for (uint32_t k = first; k < end; k++) {
            const dlab_access *w = &b->at[b->writes[k]];
            count += 1u + (k > first) + (oldest < (values ? w->version : w->called));
        }
    }
    return count;
}

static int index_edges(graph *g)
{
    const uint32_t n = (uint32_t)g->edges.count;
    g->first = dlab_arena_alloc(&g->arena, (size_t)g->count + 2, sizeof(uint32_t), g->err);
    g->by = dlab_arena_alloc(&g->arena, (size_t)n + 1, sizeof(uint32_t), g->err);
    g->part = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    if (g->first == NULL || g->by == NULL || g->part == NULL) return DLAB_ENOMEM;
    for (uint32_t k = 0; k < n; k++) g->first[edges(g)[k].from + 2]++;
    for (uint32_t k = 2; k < g->count + 2; k++) g->first[k] += g->first[k - 1];
    for (uint32_t k = 0; k < n; k++) g->by[g->first[edges(g)[k].from + 1]++] = k;
    return DLAB_OK;
}

/* Strongly connected parts (Tarjan, SIAM J. Comput. 1(2), 1972), without recursion. */
static int find_parts(graph *g)
{
    uint32_t *number = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t *low = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t *next = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t *path = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t *open = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t numbers = 0, opened = 0, parts = 0;
    if (number == NULL || low == NULL || next == NULL || path == NULL || open == NULL) return DLAB_ENOMEM;
    for (uint32_t root = 0; root < g->count; root++) {
        uint32_t depth = 0;
        if (number[root] != 0) continue;
        path[depth++] = root;
        while (depth > 0) {
            const uint32_t v = path[depth - 1];
            if (number[v] == 0) {
                number[v] = low[v] = ++numbers;
                next[v] = g->first[v];
                open[opened++] = v;
            }
            if (next[v] < g->first[v + 1]) {
                const uint32_t to = edges(g)[g->by[next[v]++]].to;
                if (number[to] == 0) path[depth++] = to;
                else if (g->part[to] == 0 && number[to] < low[v]) low[v] = number[to];
                continue;
            }
            depth--;
            if (depth > 0 && low[v] < low[path[depth - 1]]) low[path[depth - 1]] = low[v];
            if (low[v] != number[v]) continue;
            parts++;
            do g->part[open[--opened]] = parts;
            while (open[opened] != v);
        }
    }
    return DLAB_OK;
}

/* The shortest way back from the end of an edge to its beginning, and what was said on it. */
static int explain(graph *g, const edge *start, dlab_guarantee_result *out)
{
    uint32_t *from =
        dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err); /* edge + 1 */
    uint32_t *queue = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    uint32_t parts[DLAB_WITNESS_MAX] = { start->from, start->read }, count = 2, head = 0, tail = 0;
    if (from == NULL || queue == NULL) return DLAB_ENOMEM;
    queue[tail++] = start->to;
    while (head < tail && from[start->from] == 0) {
        const uint32_t v = queue[head++];
        for (uint32_t k = g->first[v]; k < g->first[v + 1]; k++) {
            const edge *e = &edges(g)[g->by[k]];
            if (g->part[e->to] != g->part[v] || from[e->to] != 0 || e->to == start->to) continue;
            from[e->to] = g->by[k] + 1;
            queue[tail++] = e->to;
        }
    }
    for (uint32_t v = start->from; v != start->to; v = edges(g)[from[v] - 1].from) {
        const edge *e = &edges(g)[from[v] - 1];
        if (e->read == DLAB_NONE || count + 2 > DLAB_WITNESS_MAX) continue;
        parts[count++] = e->from;
        parts[count++] = e->read;
    }
    dlab_session_index_witness(g->index, out, DLAB_WITNESS_DISAGREED, parts, count);
    return DLAB_OK;
}

/* Reads that say something in a circle break the guarantee. */
static int blame(graph *g, dlab_guarantee_result *out)
{
    const edge *first = NULL;
    for (uint32_t k = 0; k < g->edges.count; k++) {
        const edge *e = &edges(g)[k];
        if (e->read == DLAB_NONE || g->part[e->from] != g->part[e->to]) continue;
        dlab_session_index_break(g->index, e->read, 1u << DLAB_GUARANTEE_CAUSAL_CONVERGENCE);
        if (first == NULL || g->index->at[e->read].called < g->index->at[first->read].called) first = e;
    }
    return first != NULL ? explain(g, first, out) : DLAB_OK;
}

int dlab_session_check_agreement(const dlab_pasts *pasts, const bool *skip, dlab_guarantee_result *out,
                                 dlab_error *err)
{
    const dlab_session_index *b = pasts->index;
    dlab_error own = { 0 };
    graph g = { .pasts = pasts,
                .index = b,
                .arena = { .memory = b->memory },
                .edges = { .row_size = sizeof(edge) },
                .count = b->count,
                .err = &own };
    const uint64_t work = say_reads(&g, skip), all = g.edges.count + count_known(b, skip);
    if (g.edges.count > 0) { /* else there is no read to blame: the graph is charged, but not built */
        say_causes(&g, skip);
        if (b->version_order != DLAB_VERSION_ORDER_SESSIONS) say_versions(&g);
        if (own.code == DLAB_OK) (void)DLAB_CHECK(&own, g.edges.count == all);
        if (own.code == DLAB_OK && index_edges(&g) == DLAB_OK && find_parts(&g) == DLAB_OK)
            (void)blame(&g, out);
    }
    if (own.code == DLAB_OK) (void)dlab_session_index_step(b, work + all, &own);
    dlab_buffer_free(&g.edges, b->memory);
    dlab_arena_free(&g.arena);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

/* Causal convergence: one order of all writes must suit every read. If a read returns w and has a write u of
 * the same key in its past, u is older than w. Together with causality and the known order of versions, these
 * edges must not form a cycle (CyclicCF). */
#include <stdlib.h>
#include <string.h>

#include "engine/containers/bisect.h"
#include "engine/containers/rows.h"
#include "engine/checkers/session/past.h"

typedef struct edge {
    uint32_t from, to;
    uint32_t read; /* the read that implies this edge; DLAB_NONE: causality or the order of versions does */
} edge;

typedef struct graph {
    dlab_pasts *pasts;
    const dlab_session_index *index;
    dlab_arena arena;
    DLAB_TYPED_ROWS(edge) edges;
    uint32_t count;  /* nodes: accesses, then moments between the writes of a key */
    uint32_t *first; /* for each node: where its outgoing edges start in `by` */
    uint32_t *by;
    uint32_t *component; /* for each node: its strongly connected component */
    dlab_error *err;
} graph;

static void add_edge(graph *g, uint32_t from, uint32_t to, uint32_t read)
{
    edge *e = dlab_rows_append(&g->edges, g->index->memory, g->err);
    if (e != NULL) *e = (edge){ from, to, read };
}

/* Add the edges that reads imply, except those that are known anyway. Returns the work done. */
static uint64_t add_read_edges(graph *g, const bool *skip)
{
    const dlab_session_index *index = g->index;
    const dlab_pasts *p = g->pasts;
    uint64_t work = 0;
    uint32_t *unseen = dlab_arena_alloc(&g->arena, (size_t)index->session_count + 1, sizeof *unseen, g->err);
    for (uint32_t i = 0; i < index->count && g->err->code == DLAB_OK; i++) {
        const dlab_access *r = &index->at[i];
        if (i % DLAB_SESSION_INDEX_STEPS == 0)
            (void)dlab_session_index_step(index, DLAB_SESSION_INDEX_STEPS, g->err);
        if (p->sequence->doubts[i] == 0 || r->writes || skip[i] || r->writer == DLAB_INITIAL) continue;
        if (dlab_pasts_need(g->pasts, g->err)) break;
        const uint32_t n =
            dlab_past_unseen(p, dlab_past_of(p, i), dlab_past_of(p, r->writer), r->key, true, unseen);
        work += n;
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t u = unseen[k];
            if (u != r->writer && !dlab_session_index_older(index, u, r->writer) &&
                !dlab_past_has(p, r->writer, u))
                add_edge(g, u, r->writer, i);
        }
    }
    return work;
}

static void add_causal_edges(graph *g, const bool *skip)
{
    const dlab_session_index *index = g->index;
    for (uint32_t s = 0; s < index->session_count; s++) {
        const dlab_session *own = &index->sessions[s];
        if (own->parent != DLAB_NONE && own->parent_end > index->sessions[own->parent].first)
            add_edge(g, own->parent_end - 1, own->first, DLAB_NONE);
        for (uint32_t i = own->first; i < own->end; i++) {
            if (i > own->first) add_edge(g, i - 1, i, DLAB_NONE);
            if (!index->at[i].writes && !skip[i] && index->at[i].writer < DLAB_INITIAL)
                add_edge(g, index->at[i].writer, i, DLAB_NONE);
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

/* Add the known order of the writes to each key through extra nodes for moments. Each write takes effect
 * before its moment, and the writes that are called later come after that moment. */
static void add_version_edges(graph *g)
{
    const dlab_session_index *index = g->index;
    const bool values = index->version_order == DLAB_VERSION_ORDER_VALUES;
    moment *m = dlab_arena_alloc(&g->arena, (size_t)index->write_count + 1, sizeof *m, g->err);
    for (uint32_t key = 0; key < index->keys && m != NULL; key++) {
        const uint32_t first = index->group_first[index->key_first[key]],
                       n = index->group_first[index->key_first[key + 1]] - first;
        for (uint32_t k = 0; k < n; k++) {
            const uint32_t w = index->writes[first + k];
            m[k] = (moment){ values ? index->versions[w] : index->at[w].ended, w };
        }
        if (n > 0) qsort(m, n, sizeof *m, by_time);
        for (uint32_t k = 0; k < n; k++) {
            const dlab_access *w = &index->at[m[k].write];
            const int64_t begin = values ? index->versions[m[k].write] : w->called;
            const uint32_t node = g->count + k;
            const uint32_t low = DLAB_FIRST_WHERE(uint32_t, at, 0, n, m[at].at >= begin);
            add_edge(g, m[k].write, node, DLAB_NONE);
            if (k > 0) add_edge(g, node - 1, node, DLAB_NONE);
            if (low > 0) add_edge(g, g->count + low - 1, m[k].write, DLAB_NONE);
        }
        g->count += n;
    }
}

static int index_edges(graph *g)
{
    const uint32_t n = (uint32_t)g->edges.count;
    g->first = dlab_arena_alloc(&g->arena, (size_t)g->count + 2, sizeof(uint32_t), g->err);
    g->by = dlab_arena_alloc(&g->arena, (size_t)n + 1, sizeof(uint32_t), g->err);
    g->component = dlab_arena_alloc(&g->arena, (size_t)g->count + 1, sizeof(uint32_t), g->err);
    if (g->first == NULL || g->by == NULL || g->component == NULL) return DLAB_ENOMEM;
    /* Not the counting sort of sort.h: the edges stay in place, and their positions are stored. */
    for (uint32_t k = 0; k < n; k++) g->first[g->edges.rows[k].from + 2]++;
    for (uint32_t k = 2; k < g->count + 2; k++) g->first[k] += g->first[k - 1];
    for (uint32_t k = 0; k < n; k++) g->by[g->first[g->edges.rows[k].from + 1]++] = k;
    return DLAB_OK;
}

/* Strongly connected components (Tarjan, SIAM J. Comput. 1(2), 1972), without recursion. */
static int find_components(graph *g)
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
                const uint32_t to = g->edges.rows[g->by[next[v]++]].to;
                if (number[to] == 0) path[depth++] = to;
                else if (g->component[to] == 0 && number[to] < low[v]) low[v] = number[to];
                continue;
            }
            depth--;
            if (depth > 0 && low[v] < low[path[depth - 1]]) low[path[depth - 1]] = low[v];
            if (low[v] != number[v]) continue;
            parts++;
            do g->component[open[--opened]] = parts;
            while (open[opened] != v);
        }
    }
    return DLAB_OK;
}

/* Make a witness from the shortest cycle through this edge: the reads that imply its edges. */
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
            const edge *e = &g->edges.rows[g->by[k]];
            if (g->component[e->to] != g->component[v] || from[e->to] != 0 || e->to == start->to) continue;
            from[e->to] = g->by[k] + 1;
            queue[tail++] = e->to;
        }
    }
    for (uint32_t v = start->from; v != start->to; v = g->edges.rows[from[v] - 1].from) {
        const edge *e = &g->edges.rows[from[v] - 1];
        if (e->read == DLAB_NONE || count + 2 > DLAB_WITNESS_MAX) continue;
        parts[count++] = e->from;
        parts[count++] = e->read;
    }
    dlab_session_index_witness(g->index, out, DLAB_WITNESS_DISAGREED, parts, count);
    return DLAB_OK;
}

/* Every read that implies an edge on a cycle violates the guarantee. */
static int blame(graph *g, dlab_guarantee_result *out)
{
    const edge *first = NULL;
    for (uint32_t k = 0; k < g->edges.count; k++) {
        const edge *e = &g->edges.rows[k];
        if (e->read == DLAB_NONE || g->component[e->from] != g->component[e->to]) continue;
        dlab_session_mark_violated(g->index, e->read, 1u << DLAB_GUARANTEE_CAUSAL_CONVERGENCE);
        if (first == NULL || g->index->at[e->read].called < g->index->at[first->read].called) first = e;
    }
    return first != NULL ? explain(g, first, out) : DLAB_OK;
}

int dlab_session_check_agreement(dlab_pasts *pasts, const bool *skip, dlab_guarantee_result *out,
                                 dlab_error *err)
{
    const dlab_session_index *index = pasts->index;
    dlab_error own = { 0 };
    graph g = { .pasts = pasts,
                .index = index,
                .arena = { .memory = index->memory },
                .count = index->count,
                .err = &own };
    const uint64_t work = add_read_edges(&g, skip);
    if (g.edges.count > 0) { /* else there is no read to blame */
        add_causal_edges(&g, skip);
        if (index->version_order != DLAB_VERSION_ORDER_SESSIONS) add_version_edges(&g);
        if (own.code == DLAB_OK && index_edges(&g) == DLAB_OK && find_components(&g) == DLAB_OK)
            (void)blame(&g, out);
    }
    if (own.code == DLAB_OK) (void)dlab_session_index_step(index, work + g.edges.count, &own);
    dlab_rows_free(&g.edges, index->memory);
    dlab_arena_free(&g.arena);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

/* See graph.h. */
#include "engine/explorer/graph.h"

#include "engine/containers/index.h"
#include "engine/explorer/level.h"

enum { TABLE_FIRST = 1 << 12, POLL_STATES = 256 };

static uint64_t size_of(const dlab_graph *g, uint32_t i)
{
    const dlab_graph_node *nodes = dlab_graph_nodes(g);
    return (i + 1 < g->nodes.count ? nodes[i + 1].at : g->bytes.count) - nodes[i].at;
}
static const char *bytes_of(const dlab_graph *g, uint32_t i)
{
    return g->bytes.rows + dlab_graph_nodes(g)[i].at;
}

typedef struct packed_state {
    uint64_t fingerprint;
    const void *bytes;
    size_t size;
} packed_state;

static inline bool holds(const dlab_graph *g, const uint64_t *slot, const packed_state *key)
{
    const uint32_t i = (uint32_t)*slot - 1;
    return *slot >> 32 == key->fingerprint >> 32 && size_of(g, i) == key->size &&
           memcmp(bytes_of(g, i), key->bytes, key->size) == 0;
}

static inline uint64_t fingerprint_of(const dlab_graph *g, const uint64_t *slot)
{
    return dlab_fingerprint64(bytes_of(g, (uint32_t)*slot - 1), size_of(g, (uint32_t)*slot - 1));
}

DLAB_DEFINE_INDEX(state_index, uint64_t, const dlab_graph *, const packed_state *, DLAB_NONZERO, holds,
                  fingerprint_of);

static int grow(dlab_graph *g)
{
    const size_t old = g->capacity, capacity = old == 0 ? TABLE_FIRST : 2 * old;
    uint64_t *table = dlab_memory_zeroed(&g->memory, capacity * sizeof *table, NULL);
    if (table == NULL) return DLAB_ENOMEM;
    dlab_memory_free(&g->memory, g->table, old * sizeof *table);
    g->table = table;
    g->capacity = capacity;
    for (uint32_t i = 0; i < g->nodes.count; i++) {
        const uint64_t fingerprint = dlab_fingerprint64(bytes_of(g, i), size_of(g, i));
        *state_index_vacancy(table, capacity, fingerprint) = fingerprint >> 32 << 32 | (i + 1);
    }
    return DLAB_OK;
}

/* Store the number of a state in *number, after adding the state if it is new. */
static int find(dlab_graph *g, const unsigned char *state, uint32_t parent, uint32_t *number)
{
    const dlab_machine *m = g->machine;
    const size_t size = dlab_pack(state, dlab_machine_length(m, state), g->packed);
    const uint64_t fingerprint = dlab_fingerprint64(g->packed, size);
    const dlab_graph_node node = { g->bytes.count, parent, m->goal(m, state) };
    if (g->nodes.count >= g->capacity / 4 * 3 && grow(g)) return DLAB_ENOMEM;
    uint64_t *place = state_index_find(g, g->table, g->capacity, fingerprint,
                                       &(packed_state){ fingerprint, g->packed, size });
    *number = (uint32_t)*place - 1;
    if (*place != 0) return DLAB_OK;
    *number = (uint32_t)g->nodes.count;
    if (*number == UINT32_MAX - 1 || dlab_rows_push(&g->nodes, &g->memory, NULL, node)) return DLAB_ENOMEM;
    if (dlab_buffer_push(&g->bytes, &g->memory, g->packed, size, NULL)) {
        g->nodes.count--;
        return DLAB_ENOMEM;
    }
    *place = fingerprint >> 32 << 32 | (*number + 1);
    return DLAB_OK;
}

static int arrive(dlab_graph *g, dlab_exploration *x, uint32_t from, dlab_graph_edge edge)
{
    const size_t known = g->nodes.count;
    if (find(g, g->child, from, &edge.to) || dlab_rows_push(&g->edges, &g->memory, NULL, edge))
        return DLAB_EXPLORER_LIMIT_MEMORY;
    if (g->nodes.count == known) return DLAB_EXPLORER_LIMIT_NONE;
    x->broken = dlab_explorer_check(g->machine, g->child);
    g->wrong = edge.to;
    return DLAB_EXPLORER_LIMIT_NONE;
}

static int expand(dlab_graph *g, dlab_exploration *x, uint32_t from)
{
    const dlab_machine *m = g->machine;
    (void)dlab_unpack((const unsigned char *)bytes_of(g, from), g->state);
    const size_t size = dlab_machine_length(m, g->state);
    const uint32_t n = m->actions(m, g->state, g->actions);
    int limit = DLAB_EXPLORER_LIMIT_NONE;
    for (uint32_t a = 0; a < n; a++) {
        const uint32_t actor = m->actor == NULL || m->processes == 0 ? 0 : m->actor(m, g->actions[a]);
        dlab_graph_edge edge = { .actor = actor & INT32_MAX };
        dlab_enumerator coins;
        dlab_enumerator_open(&coins);
        while (limit == DLAB_EXPLORER_LIMIT_NONE && x->broken == -1 && dlab_enumerator_next(&coins)) {
            memcpy(g->child, g->state, size);
            if (m->step(m, g->child, g->actions[a], &coins.base) != DLAB_OK || coins.too_deep)
                return DLAB_EXPLORER_LIMIT_MACHINE;
            x->generated++;
            limit = arrive(g, x, from, edge);
            edge.again = 1;
        }
    }
    if (n > 0 || m->may_end == NULL || m->may_end(m, g->state)) return limit;
    x->broken = dlab_graph_nodes(g)[from].goal != 0 ? DLAB_BROKEN_END : DLAB_BROKEN_GOAL;
    g->wrong = from;
    return limit;
}

static int open_graph(dlab_graph *g, dlab_exploration *x)
{
    const dlab_machine *m = x->machine;
    uint32_t first;
    *g = (dlab_graph){ .machine = m,
                       .memory = { .budget = x->memory_max != 0 ? x->memory_max : (size_t)DLAB_MEMORY_DEFAULT,
                                   .fail_at = x->fail_at },
                       .bytes = { .row_size = 1 } };
    g->actions = dlab_memory_zeroed(&g->memory, m->actions_max * sizeof *g->actions, NULL);
    g->state = dlab_memory_zeroed(&g->memory, m->size + 8, NULL);
    g->child = dlab_memory_zeroed(&g->memory, m->size + 8, NULL);
    g->packed = dlab_memory_zeroed(&g->memory, dlab_packed_most(m->size), NULL);
    if (g->actions == NULL || g->state == NULL || g->child == NULL || g->packed == NULL || grow(g))
        return DLAB_EXPLORER_LIMIT_MEMORY;
    m->init(m, g->child);
    if (find(g, g->child, 0, &first)) return DLAB_EXPLORER_LIMIT_MEMORY;
    x->broken = dlab_explorer_check(m, g->child);
    x->generated = 1;
    return DLAB_EXPLORER_LIMIT_NONE;
}

/* The limit that ends the search before the next state, if any. Also counts the levels. */
static int limit_before(const dlab_graph *g, dlab_exploration *x, size_t *level_end)
{
    if (x->states_max != 0 && g->nodes.count > x->states_max) return DLAB_EXPLORER_LIMIT_STATES;
    if (g->expanded % POLL_STATES == 0 && dlab_explorer_stopped(x)) return DLAB_EXPLORER_LIMIT_STOPPED;
    if (g->expanded < *level_end) return DLAB_EXPLORER_LIMIT_NONE;
    if (x->steps_max != 0 && x->depth_reached >= x->steps_max) return DLAB_EXPLORER_LIMIT_DEPTH;
    x->depth_reached++;
    *level_end = g->nodes.count;
    return DLAB_EXPLORER_LIMIT_NONE;
}

/* Note where the edges of the next state begin. */
static int open_edges(dlab_graph *g)
{
    const uint64_t edges = g->edges.count;
    return dlab_rows_push(&g->first, &g->memory, NULL, edges);
}

void dlab_graph_build(dlab_graph *g, dlab_exploration *x)
{
    size_t level_end = 0;
    x->limit = open_graph(g, x);
    while (x->limit == DLAB_EXPLORER_LIMIT_NONE && x->broken == -1 && g->expanded < g->nodes.count) {
        x->limit = open_edges(g) ? DLAB_EXPLORER_LIMIT_MEMORY : limit_before(g, x, &level_end);
        if (x->limit == DLAB_EXPLORER_LIMIT_NONE) x->limit = expand(g, x, g->expanded);
        if (x->limit == DLAB_EXPLORER_LIMIT_NONE) g->expanded++;
    }
    if (g->first.count == g->expanded && open_edges(g)) {
        x->limit = DLAB_EXPLORER_LIMIT_MEMORY;
        x->broken = -1;
        g->expanded -= g->expanded > 0;
    }
    x->distinct = g->nodes.count;
    x->table_bytes = g->capacity * sizeof *g->table;
    dlab_memory_free(&g->memory, g->table, x->table_bytes);
    g->table = NULL;
}

void dlab_graph_free(dlab_graph *g)
{
    const dlab_machine *m = g->machine;
    dlab_memory_free(&g->memory, g->actions, m->actions_max * sizeof *g->actions);
    dlab_memory_free(&g->memory, g->state, m->size + 8);
    dlab_memory_free(&g->memory, g->child, m->size + 8);
    dlab_memory_free(&g->memory, g->packed, dlab_packed_most(m->size));
    dlab_buffer_free(&g->bytes, &g->memory);
    dlab_rows_free(&g->nodes, &g->memory);
    dlab_rows_free(&g->edges, &g->memory);
    dlab_rows_free(&g->first, &g->memory);
}

/* From a ledger to its graph. The edges are listed twice: once to count them, once to store them. */
#include "engine/checkers/isolation/graph.h"

#include <string.h>

/* Readers times writers of one version may be this many times their sum, before rw edges are left out. */
enum { FAN_MAX = 16, PREDICATE_PAIRS_MAX = 100000000 };

typedef struct builder {
    dlab_txn_graph *g;
    dlab_isolation_index *l;
    uint8_t orders;
    bool assumed;
    uint32_t *writers; /* scratch */
    uint32_t *events;  /* by place in the history: transaction + 1 */
    uint64_t total;
} builder;

static void join(builder *b, uint32_t from, uint32_t to, uint8_t kind)
{
    dlab_txn_graph *g = b->g;
    if (from == to || (kind & MISSED && b->l->options.bug == DLAB_ISOLATION_BUG_NO_RW_EDGES)) return;
    if (g->to == NULL) {
        g->first[from + 2]++, b->total++;
        return;
    }
    const uint32_t e = g->first[from + 1]++;
    g->to[e] = to, g->kinds[e] = kind;
}

/* The writers of the versions that are known to come next; returns their number. */
static uint32_t successors(builder *b, uint32_t k, uint32_t version)
{
    const dlab_isolation_index *l = b->l;
    const dlab_isolation_index_key *key = &l->keys[k];
    uint32_t count = 0;
    if (!b->assumed && version == key->last) {
        for (; count < key->loose_count; count++)
            b->writers[count] = l->items[l->loose[key->loose + count]].txn;
    } else if (!b->assumed && dlab_isolation_index_is_loose(l, version)) {
        for (uint32_t r = l->readers_of[version]; r < l->readers_of[version + 1]; r++)
            if (l->reads[l->readers[r]].writes) b->writers[count++] = l->reads[l->readers[r]].txn;
    } else {
        const uint32_t next = dlab_isolation_index_next(l, k, version);
        if (next != NONE) b->writers[count++] = l->items[next].txn;
    }
    return count;
}

static void link_version(builder *b, uint32_t k, uint32_t version)
{
    dlab_isolation_index *l = b->l;
    const uint32_t v = dlab_isolation_index_version(l, k, version);
    const uint32_t writer = version == NONE ? NONE : l->items[version].txn;
    const uint64_t readers = l->readers_of[v + 1] - l->readers_of[v];
    uint32_t count = l->keys[k].incompatible ? 0 : successors(b, k, version);
    if (writer != NONE && (b->assumed || !dlab_isolation_index_is_loose(l, version)))
        for (uint32_t w = 0; w < count; w++) join(b, writer, b->writers[w], WW);
    if (version != NONE && l->items[version].own_after != NONE) count = 0;
    if (readers * count > FAN_MAX * (readers + count) + 4096) count = FAN_MAX / 2, b->g->thinned = true;
    for (uint32_t r = l->readers_of[v]; r < l->readers_of[v + 1] && !dlab_isolation_index_halts(l, 1 + count);
         r++) {
        const uint32_t reader = l->reads[l->readers[r]].txn;
        if (writer != NONE) join(b, writer, reader, WR);
        for (uint32_t w = 0; w < count; w++) join(b, reader, b->writers[w], RW);
    }
}

static void link_predicate(builder *b, uint32_t k)
{
    dlab_isolation_index *l = b->l;
    const dlab_isolation_index_key *key = &l->keys[k];
    const uint32_t v = dlab_isolation_index_version(l, k, NONE);
    for (uint32_t r = l->readers_of[v]; r < l->readers_of[v + 1]; r++) {
        const dlab_isolation_index_read *read = &l->reads[l->readers[r]];
        if (dlab_isolation_index_halts(l, key->loose_count)) return;
        for (uint32_t w = 0; w < key->loose_count; w++) {
            const uint32_t item = l->loose[key->loose + w];
            if (dlab_isolation_index_sees(l, read, item)) join(b, l->items[item].txn, read->txn, WR);
            else join(b, read->txn, l->items[item].txn, PREDICATE_RW);
        }
    }
}

/* An instant begins with the first answer after a call. */
static void link_real_time(builder *b)
{
    const dlab_isolation_index *l = b->l;
    uint32_t instant = NONE;
    bool called = true;
    b->g->nodes = l->count;
    for (uint32_t place = 0; place < l->history->events; place++) {
        if (b->events[place] == 0) continue;
        const uint32_t t = b->events[place] - 1;
        if (dlab_history_at(l->history, t)->called == place) {
            if (instant != NONE) join(b, instant, t, REALTIME);
            called = true;
            continue;
        }
        if (called && instant != NONE) join(b, instant, b->g->nodes, REALTIME);
        if (called) instant = b->g->nodes++;
        join(b, t, instant, REALTIME);
        called = false;
    }
}

static void link_all(builder *b)
{
    dlab_isolation_index *l = b->l;
    for (uint32_t k = 0; k < l->key_count; k++)
        if (l->keys[k].kind == KEY_PREDICATE) link_predicate(b, k);
        else link_version(b, k, NONE);
    for (uint32_t i = 0; i < l->item_count && !dlab_isolation_index_halts(l, 1); i++)
        if (l->keys[l->items[i].key].kind != KEY_PREDICATE && l->txns[l->items[i].txn].fate == FATE_COMMITTED)
            link_version(b, l->items[i].key, i);
    for (uint32_t t = 0; t < l->count && b->orders & PROCESS; t++)
        if (l->txns[t].fate == FATE_COMMITTED && l->txns[t].before != NONE)
            join(b, l->txns[t].before, t, PROCESS);
    if (b->orders & REALTIME) link_real_time(b);
}

/* Make one edge of all that join the same two nodes. */
static void merge(dlab_txn_graph *g)
{
    uint32_t *at = g->work[0], kept = 0; /* by neighbour: its edge + 1 */
    for (uint32_t u = 0; u < g->nodes; u++) {
        const uint32_t begin = g->first[u];
        g->first[u] = kept;
        for (uint32_t e = begin; e < g->first[u + 1]; e++) {
            const uint32_t v = g->to[e];
            if (at[v] > g->first[u]) g->kinds[at[v] - 1] |= g->kinds[e];
            else g->to[kept] = v, g->kinds[kept] = g->kinds[e], at[v] = ++kept;
        }
    }
    g->first[g->nodes] = kept;
}

static void find_sccs(dlab_txn_graph *g)
{
    bool *in_cycle = dlab_arena_alloc(&g->arena, g->nodes + 1, sizeof *in_cycle, &g->l->err);
    if (in_cycle == NULL) return;
    if (dlab_txn_components(g, (dlab_cycle_rule){ FLOW | ORDERS | MISSED, 0 }, g->scc))
        for (uint32_t u = 0; u < g->nodes; u++) {
            for (uint32_t e = g->first[u]; e < g->first[u + 1]; e++)
                in_cycle[u] |= g->scc[g->to[e]] == g->scc[u];
            g->in_cycle_count += in_cycle[u];
        }
    g->in_cycle = in_cycle;
}

static int prepare(builder *b)
{
    dlab_isolation_index *l = b->l;
    uint64_t pairs = 0;
    for (uint32_t r = 0; r < l->read_count && l->predicates; r++)
        if (l->keys[l->reads[r].key].kind == KEY_PREDICATE) pairs += l->keys[l->reads[r].key].loose_count;
    if (pairs > PREDICATE_PAIRS_MAX)
        return dlab_fail(&l->err, DLAB_ELIMIT,
                         "the history has %.3g pairs of a select and an insert of its predicate; at most 1e8 "
                         "can be checked: use more predicates with fewer rows each",
                         (double)pairs);
    b->g->first = dlab_isolation_index_numbers(l, &b->g->arena, 2 * (size_t)l->count + 1);
    b->writers = dlab_isolation_index_numbers(l, &b->g->arena, (size_t)l->item_count + l->read_count);
    b->events = dlab_isolation_index_numbers(l, &b->g->arena, b->orders & REALTIME ? l->history->events : 0);
    for (uint32_t t = 0; t < l->count && b->orders & REALTIME && l->err.code == DLAB_OK; t++) {
        const dlab_operation *op = dlab_history_at(l->history, t);
        if (l->txns[t].fate == FATE_COMMITTED) b->events[op->called] = t + 1;
        if (l->txns[t].acknowledged) b->events[op->returned] = t + 1;
    }
    return l->err.code;
}

int dlab_txn_graph_open(dlab_txn_graph *g, dlab_isolation_index *l, uint8_t orders, bool assumed)
{
    *g = (dlab_txn_graph){ .l = l, .arena.memory = l->memory, .nodes = l->count };
    g->walk.row_size = sizeof(dlab_hop);
    builder b = { .g = g, .l = l, .orders = orders, .assumed = assumed };
    if (prepare(&b)) return l->err.code;
    link_all(&b);
    if (b.total > INT32_MAX)
        return dlab_fail(&l->err, DLAB_ELIMIT,
                         "the history has %.3g dependencies; at most 2e9 can be checked", (double)b.total);
    const size_t states = 2 * (size_t)g->nodes;
    for (uint32_t u = 0; u < g->nodes; u++) g->first[u + 2] += g->first[u + 1];
    g->to = dlab_isolation_index_numbers(l, &g->arena, (size_t)b.total);
    g->kinds = dlab_arena_alloc(&g->arena, (size_t)b.total + 1, 1, &l->err);
    for (int k = 0; k < 4; k++) g->work[k] = dlab_isolation_index_numbers(l, &g->arena, states);
    g->seen = dlab_isolation_index_numbers(l, &g->arena, states);
    g->via = dlab_arena_alloc(&g->arena, states + 1, 1, &l->err);
    g->scc = dlab_isolation_index_numbers(l, &g->arena, g->nodes);
    if (l->err.code == DLAB_OK) link_all(&b);
    if (l->err.code == DLAB_OK) merge(g);
    if (l->err.code == DLAB_OK) find_sccs(g);
    return l->err.code;
}

void dlab_txn_graph_close(dlab_txn_graph *g)
{
    dlab_buffer_free(&g->walk, g->l->memory);
    dlab_arena_free(&g->arena);
}

/* Builds the graph from the index. The edges are listed twice: once to count them and once to store them. */
#include "engine/checkers/isolation/graph.h"

#include <string.h>

/* Some rw edges are left out if, for one version, readers times next writers exceeds FAN_MAX times their
 * sum. */
enum { FAN_MAX = 16, PREDICATE_PAIRS_MAX = 100000000 };

typedef struct builder {
    dlab_txn_graph *g;
    dlab_isolation_index *index;
    uint8_t orders;
    bool assumed;
    uint32_t *writers; /* scratch */
    uint32_t *events;  /* by place in the history: transaction + 1 */
    uint64_t total;
} builder;

static void join(builder *b, uint32_t from, uint32_t to, uint8_t kind)
{
    dlab_txn_graph *g = b->g;
    if (from == to || (kind & MISSED && b->index->options.bug == DLAB_ISOLATION_BUG_NO_RW_EDGES)) return;
    if (g->to == NULL) {
        g->first[from + 2]++;
        b->total++;
        return;
    }
    const uint32_t e = g->first[from + 1]++;
    g->to[e] = to;
    g->kinds[e] = kind;
}

/* Put the writers of the versions that are known to follow this one into b->writers, and return their
 * number. */
static uint32_t successors(builder *b, uint32_t k, uint32_t version)
{
    const dlab_isolation_index *index = b->index;
    const dlab_isolation_index_key *key = &index->keys[k];
    uint32_t count = 0;
    if (!b->assumed && version == key->last) {
        for (; count < key->loose_count; count++)
            b->writers[count] = index->items[index->loose[key->loose + count]].txn;
    } else if (!b->assumed && dlab_isolation_index_is_loose(index, version)) {
        for (uint32_t r = index->readers_of[version]; r < index->readers_of[version + 1]; r++)
            if (index->reads[index->readers[r]].writes)
                b->writers[count++] = index->reads[index->readers[r]].txn;
    } else {
        const uint32_t next = dlab_isolation_index_next(index, k, version);
        if (next != NONE) b->writers[count++] = index->items[next].txn;
    }
    return count;
}

static void link_version(builder *b, uint32_t k, uint32_t version)
{
    dlab_isolation_index *index = b->index;
    const uint32_t v = dlab_isolation_index_version(index, k, version);
    const uint32_t writer = version == NONE ? NONE : index->items[version].txn;
    const uint64_t readers = index->readers_of[v + 1] - index->readers_of[v];
    uint32_t count = index->keys[k].incompatible ? 0 : successors(b, k, version);
    if (writer != NONE && (b->assumed || !dlab_isolation_index_is_loose(index, version)))
        for (uint32_t w = 0; w < count; w++) join(b, writer, b->writers[w], WW);
    if (version != NONE && index->items[version].own_after != NONE) count = 0;
    if (readers * count > FAN_MAX * (readers + count) + 4096) {
        count = FAN_MAX / 2;
        b->g->thinned = true;
    }
    for (uint32_t r = index->readers_of[v];
         r < index->readers_of[v + 1] && !dlab_isolation_index_halts(index, 1 + count); r++) {
        const uint32_t reader = index->reads[index->readers[r]].txn;
        if (writer != NONE) join(b, writer, reader, WR);
        for (uint32_t w = 0; w < count; w++) join(b, reader, b->writers[w], RW);
    }
}

static void link_predicate(builder *b, uint32_t k)
{
    dlab_isolation_index *index = b->index;
    const dlab_isolation_index_key *key = &index->keys[k];
    const uint32_t v = dlab_isolation_index_version(index, k, NONE);
    for (uint32_t r = index->readers_of[v]; r < index->readers_of[v + 1]; r++) {
        const dlab_isolation_index_read *read = &index->reads[index->readers[r]];
        if (dlab_isolation_index_halts(index, key->loose_count)) return;
        for (uint32_t w = 0; w < key->loose_count; w++) {
            const uint32_t item = index->loose[key->loose + w];
            if (dlab_isolation_index_sees(index, read, item)) join(b, index->items[item].txn, read->txn, WR);
            else join(b, read->txn, index->items[item].txn, PREDICATE_RW);
        }
    }
}

/* Add the edges of real time. A new instant begins at the first response after a call. */
static void link_real_time(builder *b)
{
    const dlab_isolation_index *index = b->index;
    uint32_t instant = NONE;
    bool called = true;
    b->g->nodes = index->count;
    for (uint32_t place = 0; place < index->history->events; place++) {
        if (b->events[place] == 0) continue;
        const uint32_t t = b->events[place] - 1;
        if (dlab_history_at(index->history, t)->called == place) {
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
    dlab_isolation_index *index = b->index;
    for (uint32_t k = 0; k < index->key_count; k++)
        if (index->keys[k].kind == KEY_PREDICATE) link_predicate(b, k);
        else link_version(b, k, NONE);
    for (uint32_t i = 0; i < index->item_count && !dlab_isolation_index_halts(index, 1); i++)
        if (index->keys[index->items[i].key].kind != KEY_PREDICATE &&
            index->txns[index->items[i].txn].status == TXN_COMMITTED)
            link_version(b, index->items[i].key, i);
    for (uint32_t t = 0; t < index->count && b->orders & PROCESS; t++)
        if (index->txns[t].status == TXN_COMMITTED && index->txns[t].before != NONE)
            join(b, index->txns[t].before, t, PROCESS);
    if (b->orders & REALTIME) link_real_time(b);
}

/* Merge parallel edges into one that has all their kinds. */
static void merge(dlab_txn_graph *g)
{
    uint32_t *at = g->work[0], kept = 0; /* by neighbour: its edge + 1 */
    for (uint32_t u = 0; u < g->nodes; u++) {
        const uint32_t begin = g->first[u];
        g->first[u] = kept;
        for (uint32_t e = begin; e < g->first[u + 1]; e++) {
            const uint32_t v = g->to[e];
            if (at[v] > g->first[u]) g->kinds[at[v] - 1] |= g->kinds[e];
            else {
                g->to[kept] = v;
                g->kinds[kept] = g->kinds[e];
                at[v] = ++kept;
            }
        }
    }
    g->first[g->nodes] = kept;
}

static void find_sccs(dlab_txn_graph *g)
{
    bool *in_cycle = dlab_arena_alloc(&g->arena, g->nodes + 1, sizeof *in_cycle, &g->index->err);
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
    dlab_isolation_index *index = b->index;
    uint64_t pairs = 0;
    for (uint32_t r = 0; r < index->read_count && index->predicates; r++)
        if (index->keys[index->reads[r].key].kind == KEY_PREDICATE)
            pairs += index->keys[index->reads[r].key].loose_count;
    if (pairs > PREDICATE_PAIRS_MAX)
        return dlab_fail(&index->err, DLAB_ELIMIT,
                         "the history has %.3g pairs of a select and an insert of its predicate; at most 1e8 "
                         "can be checked: use more predicates with fewer rows each",
                         (double)pairs);
    b->g->first = dlab_isolation_index_numbers(index, &b->g->arena, 2 * (size_t)index->count + 1);
    b->writers =
        dlab_isolation_index_numbers(index, &b->g->arena, (size_t)index->item_count + index->read_count);
    b->events =
        dlab_isolation_index_numbers(index, &b->g->arena, b->orders & REALTIME ? index->history->events : 0);
    for (uint32_t t = 0; t < index->count && b->orders & REALTIME && index->err.code == DLAB_OK; t++) {
        const dlab_operation *op = dlab_history_at(index->history, t);
        if (index->txns[t].status == TXN_COMMITTED) b->events[op->called] = t + 1;
        if (index->txns[t].acknowledged) b->events[op->returned] = t + 1;
    }
    return index->err.code;
}

int dlab_txn_graph_open(dlab_txn_graph *g, dlab_isolation_index *index, uint8_t orders, bool assumed)
{
    *g = (dlab_txn_graph){ .index = index, .arena.memory = index->memory, .nodes = index->count };
    builder b = { .g = g, .index = index, .orders = orders, .assumed = assumed };
    if (prepare(&b)) return index->err.code;
    link_all(&b);
    if (b.total > INT32_MAX)
        return dlab_fail(&index->err, DLAB_ELIMIT,
                         "the history has %.3g dependencies; at most 2e9 can be checked", (double)b.total);
    const size_t states = 2 * (size_t)g->nodes;
    for (uint32_t u = 0; u < g->nodes; u++) g->first[u + 2] += g->first[u + 1];
    g->to = dlab_isolation_index_numbers(index, &g->arena, (size_t)b.total);
    g->kinds = dlab_arena_alloc(&g->arena, (size_t)b.total + 1, 1, &index->err);
    for (int k = 0; k < 4; k++) g->work[k] = dlab_isolation_index_numbers(index, &g->arena, states);
    g->seen = dlab_isolation_index_numbers(index, &g->arena, states);
    g->via = dlab_arena_alloc(&g->arena, states + 1, 1, &index->err);
    g->scc = dlab_isolation_index_numbers(index, &g->arena, g->nodes);
    if (index->err.code == DLAB_OK) link_all(&b);
    if (index->err.code == DLAB_OK) merge(g);
    if (index->err.code == DLAB_OK) find_sccs(g);
    return index->err.code;
}

void dlab_txn_graph_close(dlab_txn_graph *g)
{
    dlab_rows_free(&g->walk, g->index->memory);
    dlab_arena_free(&g->arena);
}

/* Which shapes of cycles does a graph have?
 *
 * Linear time suffices to decide whether a cycle of a given or more severe shape exists, except for G-single.
 * Whether a mild shape exists beside a severe one is the disjoint paths problem and needs a search. The
 * search lists every cycle from its last transaction, short ones first, with a budget of steps for each
 * transaction. */
#include <string.h>

#include "engine/checkers/isolation/graph.h"

enum { STEPS_EACH = 48, STEPS_SHARED = 400000, LENGTH_MAX = 256 };

typedef struct lister {
    dlab_txn_graph *g;
    const uint32_t *scc;  /* components under ww, wr and rw */
    const uint32_t *rank; /* under ww and wr */
    uint32_t possible, found;
    int64_t allowance;
    dlab_hop path[LENGTH_MAX], best[DLAB_CYCLE_SHAPES][LENGTH_MAX];
    uint32_t edge[LENGTH_MAX], length[DLAB_CYCLE_SHAPES];
} lister;

static void close_cycle(lister *s, uint32_t length)
{
    const dlab_isolation_index *index = s->g->index;
    const int32_t shape = dlab_txn_shape(s->path, length);
    uint32_t *involved = &index->result->involved[s->path[0].node];
    if (length <= index->options.max_cycle && !(*involved >> shape & 1)) {
        index->result->anomaly[shape].count++;
        *involved |= 1u << shape;
    }
    if (s->found >> shape & 1 && s->length[shape] <= length) return;
    s->found |= 1u << shape;
    s->length[shape] = length;
    memcpy(s->best[shape], s->path, length * sizeof *s->path);
}

/* List the cycles of up to `limit` transactions whose last one is u. Returns false if there may be others. */
static bool list_cycles(lister *s, uint32_t u, uint32_t limit)
{
    dlab_txn_graph *g = s->g;
    bool complete = true;
    uint32_t top = 0;
    const uint32_t on_path = ++g->stamp;
    s->path[0].node = u;
    s->edge[0] = g->first[u];
    while (s->allowance-- > 0) {
        const uint32_t at = s->path[top].node, e = s->edge[top]++;
        if (e == g->first[at + 1]) {
            g->seen[at] = 0;
            if (top-- == 0) return complete;
            continue;
        }
        const uint32_t v = g->to[e];
        s->path[top].kind = dlab_first_kind(g->kinds[e] & (FLOW | MISSED));
        if (s->path[top].kind == 0 || s->scc[v] != s->scc[u] || s->rank[v] < s->rank[u]) continue;
        if (v == u) close_cycle(s, top + 1);
        else if (g->seen[v] == on_path || (s->rank[v] == s->rank[u] && v > u)) continue;
        else if (top + 1 == limit) complete = false;
        else {
            s->path[++top].node = v;
            s->edge[top] = g->first[v];
            g->seen[v] = on_path;
        }
    }
    return false;
}

/* List cycles from every transaction. Returns true if none was missed. */
static bool list_all(lister *s)
{
    dlab_txn_graph *g = s->g;
    dlab_isolation_index *index = g->index;
    const uint32_t counted = index->options.max_cycle;
    bool complete = true;
    int64_t saved = 0;
    for (uint32_t u = 0; u < index->count; u++) {
        if (!g->in_cycle[u]) continue;
        const int64_t given = STEPS_EACH + STEPS_SHARED / g->in_cycle_count + saved / 4;
        bool done = false;
        s->allowance = given;
        for (uint32_t limit = 2; !done && s->allowance > 0 && limit <= LENGTH_MAX; limit *= 2) {
            if (limit / 2 >= counted && (s->possible & ~s->found) == 0) break;
            done = list_cycles(s, u, limit);
        }
        complete &= done;
        saved += s->allowance - saved / 4;
        if (saved < 0 || saved > 4 * STEPS_SHARED) saved = saved < 0 ? 0 : 4 * STEPS_SHARED;
        if (dlab_isolation_index_halts(index, (uint64_t)(given - s->allowance))) return false;
    }
    return complete;
}

static void record_walk(dlab_txn_graph *g)
{
    dlab_txn_record(g->index, dlab_txn_witness(g->index, g->walk.rows, g->walk.count));
}

/* Find and record a cycle of this shape. For shapes beyond G-single, no cycle of a more severe shape may
 * exist. */
static bool find_shape(dlab_txn_graph *g, int shape, uint8_t orders)
{
    const uint8_t flow = FLOW | orders;
    int found;
    if (shape == DLAB_ANOMALY_G0) found = dlab_txn_cycle(g, (dlab_cycle_rule){ WW | orders, 0 });
    else if (shape == DLAB_ANOMALY_G1C) found = dlab_txn_cycle_closed_by(g, flow, WR);
    else if (shape == DLAB_ANOMALY_G_SINGLE) found = dlab_txn_cycle_closed_by(g, flow, MISSED);
    else if (shape == DLAB_ANOMALY_G_NONADJACENT)
        found = dlab_txn_cycle(g, (dlab_cycle_rule){ flow | MISSED, flow });
    else found = dlab_txn_cycle(g, (dlab_cycle_rule){ flow | (shape == DLAB_ANOMALY_G2 ? MISSED : RW), 0 });
    if (found > 0) record_walk(g);
    if (found < 0)
        g->index->result->undecided |= 1u << (shape + DLAB_CYCLE_SHAPES * __builtin_popcount(orders));
    return found > 0;
}

/* The most severe shape that may exist, by the tests that take linear time; DLAB_CYCLE_SHAPES: none. */
static int first_possible(dlab_txn_graph *g, uint8_t orders)
{
    const uint8_t flow = FLOW | orders;
    uint32_t *component = g->work[3];
    if (!dlab_txn_components(g, (dlab_cycle_rule){ flow | MISSED, 0 }, component)) return DLAB_CYCLE_SHAPES;
    if (!dlab_txn_components(g, (dlab_cycle_rule){ flow | MISSED, flow }, component))
        return DLAB_ANOMALY_G2_ITEM;
    return dlab_txn_components(g, (dlab_cycle_rule){ flow, 0 }, component) ? DLAB_ANOMALY_G0
                                                                           : DLAB_ANOMALY_G_SINGLE;
}

static void find_plain(dlab_txn_graph *g)
{
    dlab_isolation_index *index = g->index;
    const int first = first_possible(g, 0);
    if (first == DLAB_CYCLE_SHAPES) return;
    lister *s = dlab_arena_alloc(&g->arena, 1, sizeof *s, &index->err);
    uint32_t *scc = dlab_isolation_index_numbers(index, &g->arena, g->nodes);
    if (index->err.code != DLAB_OK) return;
    s->g = g;
    s->scc = scc;
    s->rank = g->work[3];
    s->possible = (1u << (DLAB_CYCLE_SHAPES - !index->predicates)) - (1u << first);
    (void)dlab_txn_components(g, (dlab_cycle_rule){ FLOW | MISSED, 0 }, scc);
    (void)dlab_txn_components(g, (dlab_cycle_rule){ FLOW, 0 }, g->work[3]);
    const bool complete = list_all(s);
    for (int shape = 0; shape < DLAB_CYCLE_SHAPES && index->err.code == DLAB_OK; shape++) {
        const uint32_t earlier = index->result->found & ((1u << shape) - 1);
        if (s->found >> shape & 1)
            dlab_txn_record(index, dlab_txn_witness(index, s->best[shape], s->length[shape]));
        else if (complete || !(s->possible >> shape & 1)) continue;
        else if (shape <= DLAB_ANOMALY_G_SINGLE || earlier == 0) (void)find_shape(g, shape, 0);
        else index->result->undecided |= 1u << shape;
    }
}

void dlab_txn_find_anomalies(dlab_txn_graph *g, uint8_t orders)
{
    dlab_isolation_result *result = g->index->result;
    if (g->in_cycle_count == 0) return;
    find_plain(g);
    for (uint8_t order = PROCESS; orders != 0 && order <= orders; order = order == PROCESS ? ORDERS : 255) {
        const uint32_t shapes = (result->found | result->found >> DLAB_CYCLE_SHAPES) & 63;
        const int known = __builtin_ctz(shapes | 1u << DLAB_CYCLE_SHAPES);
        for (int shape = known > 0 ? first_possible(g, order) : 0; shape < known; shape++)
            if (g->index->err.code != DLAB_OK || find_shape(g, shape, order)) break;
    }
}

/* Did transaction t certainly miss a write of `writer` to a key other than `seen`? Call
 * dlab_isolation_index_focus for t first. */
static bool missed_other_write(dlab_isolation_index *index, uint32_t t, uint32_t writer, uint32_t seen,
                               uint8_t *kind)
{
    for (uint32_t i = index->txns[writer].items; i < index->txns[writer + 1].items; i++) {
        const dlab_isolation_index_key *key = &index->keys[index->items[i].key];
        *kind = key->kind == KEY_PREDICATE ? PREDICATE_RW : RW;
        if (key->txn != t || index->items[i].key == seen) continue;
        for (uint32_t r = key->read; r != NONE; r = index->reads[r].earlier) {
            const uint32_t version = index->reads[r].version;
            if (dlab_isolation_index_is_loose(index, version)
                    ? dlab_isolation_index_builds_on(index, i, version)
                    : dlab_isolation_index_misses(index, &index->reads[r], i))
                return true;
        }
    }
    return false;
}

static bool find_fracture(dlab_txn_graph *g, const dlab_isolation_index_read *read)
{
    dlab_isolation_index *index = g->index;
    const dlab_isolation_index_key *key = &index->keys[read->key];
    uint32_t i = read->version;
    for (uint32_t row = 0; row < read->row_count || i != NONE; row++) {
        if (key->kind == KEY_PREDICATE) i = index->rows.rows[read->rows + row];
        const uint32_t writer = index->items[i].txn;
        uint8_t kind;
        /* The writers of earlier elements precede this one, so they cannot be in the reader's component
         * either. */
        if (g->scc[writer] != g->scc[read->txn] && key->kind != KEY_PREDICATE) return false;
        if (dlab_isolation_index_halts(index, index->txns[writer + 1].items - index->txns[writer].items))
            return false;
        if (writer != read->txn && missed_other_write(index, read->txn, writer, read->key, &kind)) {
            dlab_hop hops[] = { { writer, WR }, { read->txn, kind } };
            dlab_isolation_witness witness = { .anomaly = DLAB_NO_ANOMALY };
            if (index->result->anomaly[DLAB_ANOMALY_FRACTURED_READ].count == 0)
                witness = dlab_txn_witness(index, hops, 2);
            witness.anomaly = DLAB_ANOMALY_FRACTURED_READ;
            witness.transaction = read->txn;

            witness.other = writer;
            dlab_isolation_index_report(index, witness);
            return true;
        }
        i = key->incompatible ? NONE : index->items[i].before;
    }
    return false;
}

void dlab_txn_find_fractures(dlab_txn_graph *g)
{
    dlab_isolation_index *index = g->index;
    const uint32_t severe = (1u << DLAB_ANOMALY_G_NONADJACENT) - 1;
    const uint64_t until = index->steps + index->options.steps_max;
    if (!((index->result->found | index->result->undecided) & severe)) return;
    for (uint32_t t = 0; t < index->count && index->err.code == DLAB_OK && index->steps < until; t++) {
        if (!g->in_cycle[t] || index->txns[t + 1].reads - index->txns[t].reads < 2) continue;
        dlab_isolation_index_focus(index, t);
        for (uint32_t r = index->txns[t].reads; r < index->txns[t + 1].reads && index->steps < until; r++)
            if (find_fracture(g, &index->reads[r])) break;
    }
    if (index->steps >= until) index->result->undecided |= 1u << DLAB_ANOMALY_FRACTURED_READ;
}

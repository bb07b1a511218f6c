/* Strongly connected components and short cycles under a dlab_cycle_rule, all without recursion. */
#include <string.h>

#include "engine/checkers/isolation/graph.h"

enum { STARTS_MAX = 64 }; /* cycles that are compared for the shortest */

static uint32_t node_of(dlab_cycle_rule rule, uint32_t state) { return rule.opening ? state >> 1 : state; }

/* The state that edge e leads to, or NONE; *kind is what the edge then counts as. */
static inline uint32_t follow(const dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t state, uint32_t e,
                              uint8_t *kind)
{
    unsigned kinds = g->kinds[e] & rule.kinds;
    if (rule.opening && state & 1) kinds &= ~(unsigned)MISSED;
    if (kinds == 0 || (g->in_cycle != NULL && !g->in_cycle[g->to[e]])) return NONE;
    const unsigned opens = kinds & rule.opening;
    *kind = dlab_first_kind(opens ? opens : kinds);
    return rule.opening ? 2 * g->to[e] + !opens : g->to[e];
}

/* Tarjan's algorithm with one number per state (Pearce, IPL 116(1), 2016). A state is unseen at 0, open below
 * DONE, and in component c at DONE + c. */
#define DONE 0x80000000u
typedef struct tarjan {
    uint32_t *number, *path, *edge, *waiting;
    uint32_t depth, waiting_count, visits, components;
} tarjan;

static void enter(dlab_txn_graph *g, tarjan *t, dlab_cycle_rule rule, uint32_t state)
{
    t->number[state] = ++t->visits;
    g->via[t->depth] = true; /* so far it is the root of its component */
    t->path[t->depth] = state;
    t->edge[t->depth++] = g->first[node_of(rule, state)];
}

static bool descend(dlab_txn_graph *g, tarjan *t, dlab_cycle_rule rule, uint32_t root)
{
    bool cyclic = false;
    enter(g, t, rule, root);
    while (t->depth > 0) {
        const uint32_t top = t->depth - 1, state = t->path[top], node = node_of(rule, state);
        uint32_t next = NONE, e = t->edge[top];
        for (uint8_t kind; e < g->first[node + 1]; e++) {
            next = follow(g, rule, state, e, &kind);
            if (next == NONE) continue;
            if (t->number[next] == 0) break;
            if (t->number[next] < t->number[state]) {
                t->number[state] = t->number[next];
                g->via[top] = false;
            }
        }
        t->edge[top] = e;
        if (e < g->first[node + 1]) {
            enter(g, t, rule, next);
            continue;
        }
        if (dlab_isolation_index_halts(g->index, 1)) return false;
        t->depth--;
        if (!g->via[top]) {
            t->waiting[t->waiting_count++] = state;
            cyclic = true;
            continue;
        }
        while (t->waiting_count > 0 && t->number[t->waiting[t->waiting_count - 1]] >= t->number[state])
            t->number[t->waiting[--t->waiting_count]] = DONE + t->components;
        t->number[state] = DONE + t->components++;
    }
    return cyclic;
}

bool dlab_txn_components(dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t *component)
{
    tarjan t = { component, g->work[0], g->work[1], g->work[2], 0, 0, 0, 0 };
    const uint32_t states = g->index->count << (rule.opening != 0);
    bool cyclic = false;
    if (g->in_cycle != NULL && g->in_cycle_count == 0) return false;
    memset(component, 0, ((size_t)g->nodes << (rule.opening != 0)) * sizeof *component);
    for (uint32_t s = states; s-- > 0 && g->index->err.code == DLAB_OK;)
        if (component[s] == 0 && (g->in_cycle == NULL || g->in_cycle[node_of(rule, s)]))
            cyclic |= descend(g, &t, rule, s);
    return cyclic && g->index->err.code == DLAB_OK;
}

/* Breadth-first search from `from` to `to`, through components whose number is at least that of `to`. Returns
 * the length of the path, or 0 if there is none. work[1] and `via` lead back along it. */
static uint32_t search(dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t from, uint32_t to)
{
    const uint32_t *component = g->work[3];
    uint32_t *queue = g->work[0], *parent = g->work[1], *depth = g->work[2], count = 1;
    queue[0] = from;
    depth[from] = 0;
    g->stamp++;
    for (uint32_t head = 0; head < count; head++) {
        const uint32_t state = queue[head], node = node_of(rule, state);
        if (dlab_isolation_index_halts(g->index, 1 + g->first[node + 1] - g->first[node])) return 0;
        for (uint32_t e = g->first[node]; e < g->first[node + 1]; e++) {
            uint8_t kind;
            const uint32_t next = follow(g, rule, state, e, &kind);
            if (next == NONE || g->seen[next] == g->stamp || component[next] < component[to]) continue;
            if (next == from && from != to) continue;
            g->seen[next] = g->stamp;
            parent[next] = state;
            g->via[next] = kind;
            if (next == to) return depth[state] + 1;
            depth[next] = depth[state] + 1;
            queue[count++] = next;
        }
    }
    return 0;
}

/* Copy the path just found to g->walk, followed by an edge of `closing` if that is not 0, unless g->walk is
 * already as short. */
static void keep(dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t to, uint32_t length, uint8_t closing)
{
    const size_t count = (size_t)length + (closing != 0);
    if (g->walk.count > 0 && g->walk.count <= count) return;
    g->walk.count = 0;
    if (dlab_rows_extend(&g->walk, count, g->index->memory, &g->index->err)) return;
    dlab_hop *hops = g->walk.rows;
    if (closing) hops[length] = (dlab_hop){ to, closing };
    for (uint32_t at = to; length-- > 0; at = g->work[1][at])
        hops[length] = (dlab_hop){ node_of(rule, g->work[1][at]), g->via[at] };
}

/* Reduce g->walk to a cycle that visits no node twice, which a cycle of states may do. Of two loops at a
 * node, the one that returns by an opening edge satisfies the rule. */
static void remove_loops(dlab_txn_graph *g, dlab_cycle_rule rule)
{
    dlab_hop *hops = g->walk.rows;
    uint32_t *at = g->work[0], kept = 0;
    g->stamp++;
    for (size_t k = 0; k < g->walk.count; k++) {
        const dlab_hop hop = hops[k];
        if (g->seen[hop.node] == g->stamp && at[hop.node] < kept && hops[at[hop.node]].node == hop.node) {
            const uint32_t first = at[hop.node];
            if (hops[kept - 1].kind & rule.opening) {
                memmove(hops, hops + first, (kept - first) * sizeof *hops);
                g->walk.count = kept - first;
                return;
            }
            kept = first;
        }
        g->seen[hop.node] = g->stamp;
        at[hop.node] = kept;
        hops[kept++] = hop;
    }
    g->walk.count = kept;
}

/* The steps that may be spent on looking for a shorter cycle. */
static uint64_t shortening_budget(const dlab_txn_graph *g) { return 100000 + g->first[g->nodes] / 2; }

bool dlab_txn_cycle(dlab_txn_graph *g, dlab_cycle_rule rule)
{
    const uint32_t *component = g->work[3], states = g->index->count << (rule.opening != 0);
    g->walk.count = 0;
    if (!dlab_txn_components(g, rule, g->work[3])) return false;
    const uint64_t until = g->index->steps + shortening_budget(g);
    for (uint32_t s = 0, starts = 0; s < states && starts < STARTS_MAX && g->walk.count != 2; s++) {
        const uint32_t node = node_of(rule, s);
        bool inside = false;
        for (uint32_t e = g->first[node]; e < g->first[node + 1] && !inside; e++) {
            uint8_t kind;
            const uint32_t next = follow(g, rule, s, e, &kind);
            inside = next != NONE && component[next] == component[s] && g->to[e] < node;
        }
        /* Edges of real time lead forward, so every cycle has an edge to an earlier transaction. */
        if (!inside) continue;
        const uint32_t length = search(g, rule, s, s);
        if (length > 0) keep(g, rule, s, length, 0);
        if (dlab_isolation_index_halts(g->index, 1) || g->index->steps > until) break;
        starts++;
    }
    if (rule.opening && g->index->err.code == DLAB_OK) remove_loops(g, rule);
    return g->walk.count > 0 && g->index->err.code == DLAB_OK;
}

int dlab_txn_cycle_closed_by(dlab_txn_graph *g, uint8_t kinds, uint8_t closing)
{
    const dlab_cycle_rule rule = { kinds, 0 };
    const uint32_t *component = g->work[3];
    g->walk.count = 0;
    if (g->in_cycle_count == 0) return 0;
    (void)dlab_txn_components(g, rule, g->work[3]);
    const uint64_t began = g->index->steps;
    for (uint32_t u = 0, found = 0; u < g->index->count; u++)
        for (uint32_t e = g->first[u]; e < g->first[u + 1] && g->in_cycle[u]; e++) {
            const uint32_t v = g->to[e];
            const uint8_t kind = dlab_first_kind(g->kinds[e] & (kinds | closing));
            if (!(kind & closing) || g->scc[u] != g->scc[v] || component[v] < component[u]) continue;
            const uint32_t length = search(g, rule, v, u);
            if (length > 0) {
                keep(g, rule, u, length, kind);
                found++;
            }
            const uint64_t spent = g->index->steps - began;
            if (g->index->err.code != DLAB_OK) return -1;
            if (found > 0 && (g->walk.count == 2 || found == STARTS_MAX || spent > shortening_budget(g)))
                return 1;
            if (spent > g->index->options.steps_max) return found > 0 ? 1 : -1;
        }
    return g->walk.count > 0;
}

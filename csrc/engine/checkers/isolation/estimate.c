/* Estimates when the transactions ran, for histories whose lines do not tell. A read happens soon after its
 * write, and a transaction soon after the previous one of its session. The times are the least-squares fit to
 * "each of these gaps is 1", found by conjugate gradients. They only guide the search. */
#include "engine/checkers/isolation/solver.h"

typedef struct gap {
    uint32_t from, to;
} gap;

/* The unknown of one transaction. */
typedef struct unknown {
    double time, residual, direction, product;
} unknown;

/* Sessions that contradict the reads, as in a shuffled file, say nothing about time. */
static bool trusts_sessions(dlab_isolation_index *index)
{
    dlab_txn_graph g;
    const bool trusted = dlab_txn_graph_open(&g, index, PROCESS, false) == DLAB_OK &&
                         !dlab_txn_cycle(&g, (dlab_cycle_rule){ FLOW | PROCESS, 0 });
    dlab_txn_graph_close(&g);
    return trusted;
}

static uint32_t list_gaps(dlab_isolation_index *index, gap *gaps)
{
    const bool sessions = trusts_sessions(index);
    uint32_t count = 0;
    for (const dlab_isolation_index_read *read = index->reads; read < index->reads + index->read_count;
         read++)
        if (read->version != NONE) gaps[count++] = (gap){ index->items[read->version].txn, read->txn };
    for (uint32_t t = 0; t < index->count && sessions; t++)
        if (index->txns[t].before != NONE) gaps[count++] = (gap){ index->txns[t].before, t };
    return count;
}

/* The fit may take half of the steps that the search has left. */
static void fit(dlab_solver *s, unknown *x, const gap *gaps, uint32_t count)
{
    dlab_isolation_index *index = s->index;
    const uint64_t until = s->until - (s->until - index->steps) / 2;
    for (const gap *g = gaps; g < gaps + count; g++) {
        x[g->from].residual--;
        x[g->to].residual++;
    }
    for (double last = 1;
         !dlab_isolation_index_halts(index, 1 + (count + index->count) / 8) && index->steps < until;) {
        double error = 0, curvature = 0;
        for (uint32_t t = 0; t < index->count; t++) error += x[t].residual * x[t].residual;
        if (error < 1e-3) return;
        for (uint32_t t = 0; t < index->count; t++) {
            x[t].direction = x[t].residual + error / last * x[t].direction;
            x[t].product = 0;
        }
        for (const gap *g = gaps; g < gaps + count; g++) {
            const double difference = x[g->to].direction - x[g->from].direction;
            x[g->to].product += difference;
            x[g->from].product -= difference;
            curvature += difference * difference;
        }
        for (uint32_t t = 0; t < index->count; t++) {
            x[t].time += error / curvature * x[t].direction;
            x[t].residual -= error / curvature * x[t].product;
        }
        last = error;
    }
}

static uint32_t find_group(uint32_t *parent, uint32_t t)
{
    for (; parent[t] != t; t = parent[t]) parent[t] = parent[parent[t]];
    return t;
}

const uint32_t *dlab_solver_estimate_times(dlab_solver *s)
{
    dlab_isolation_index *index = s->index;
    if (index->times != NULL) return index->times;
    gap *gaps =
        dlab_arena_alloc(&s->arena, (size_t)index->read_count + index->count + 1, sizeof *gaps, &index->err);
    unknown *x = dlab_arena_alloc(&s->arena, (size_t)index->count + 1, sizeof *x, &index->err);
    uint32_t *times = dlab_isolation_index_numbers(index, &index->arena, index->count),
             *parent = s->order.shifted;
    if (index->err.code != DLAB_OK) return NULL;
    const uint32_t count = list_gaps(index, gaps);
    fit(s, x, gaps, count);

    /* Groups of transactions with no gap between them have unrelated times, and can run one after another. */
    for (uint32_t t = 0; t < index->count; t++) parent[t] = t;
    for (const gap *g = gaps; g < gaps + count; g++) {
        const uint32_t group = find_group(parent, g->to);
        parent[find_group(parent, g->from)] = group;
    }
    dlab_solver_entry *entries = s->order.moved;
    for (uint32_t t = 0; t < index->count; t++) {
        const double scaled = 0x1p31 * (1 + x[t].time / index->count); /* times are within the count of 0 */
        const uint32_t time = scaled > 0 && scaled < 0x1p32 ? (uint32_t)scaled : 0;
        entries[t] = (dlab_solver_entry){ (uint64_t)find_group(parent, t) << 32 | time, t };
    }
    dlab_solver_sort(entries, index->count);
    for (uint32_t k = 0; k < index->count; k++) times[entries[k].id] = 2 * k;
    return index->times = times;
}

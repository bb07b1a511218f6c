/* The whole state graph of a machine, for questions that a set of fingerprints cannot answer. It has every
 * state, packed, and every step between two states. States are numbered in breadth-first order and compared
 * byte by byte, so there are no collisions. */
#ifndef DISTLAB_EXPLORER_GRAPH_H
#define DISTLAB_EXPLORER_GRAPH_H
#include "engine/containers/rows.h"
#include "engine/explorer/explorer.h"

typedef struct dlab_graph_node {
    uint64_t at;     /* where its bytes begin */
    uint32_t parent; /* its predecessor on a shortest path */
    uint32_t goal;   /* 1 if the machine's goal holds in this state */
} dlab_graph_node;

typedef struct dlab_graph_edge {
    uint32_t to, actor : 31;
    uint32_t again : 1; /* the same action as the edge before it, with other coins */
} dlab_graph_edge;

typedef struct dlab_graph {
    const dlab_machine *machine;
    dlab_memory memory;
    dlab_buffer bytes;
    DLAB_TYPED_ROWS(dlab_graph_node) nodes;
    DLAB_TYPED_ROWS(dlab_graph_edge) edges; /* those of a state are in the order of its actions */
    DLAB_TYPED_ROWS(uint64_t) first; /* the first edge of each expanded state, and the end of the last */
    uint64_t *table;                 /* the upper half of a fingerprint, and the number of the state + 1 */
    size_t capacity;
    uint32_t expanded; /* the states below this number have all their edges */
    uint32_t wrong;    /* the state with the violation, if x->broken is set */
    unsigned char *state, *child, *packed;
    dlab_choice *actions;
} dlab_graph;

/* Build the graph, and fill in the counts, limit and broken of the exploration. A violated invariant or a
 * deadlock ends the search. Running out of memory is a limit, not an error. */
void dlab_graph_build(dlab_graph *g, dlab_exploration *x);
void dlab_graph_free(dlab_graph *g);

static inline const dlab_graph_node *dlab_graph_nodes(const dlab_graph *g) { return g->nodes.rows; }

/* The edges of an expanded state. */
static inline const dlab_graph_edge *dlab_graph_edges(const dlab_graph *g, uint32_t state, uint32_t *count)
{
    const uint64_t *first = g->first.rows;
    *count = (uint32_t)(first[state + 1] - first[state]);
    return g->edges.rows + first[state];
}

#endif

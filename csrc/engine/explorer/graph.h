/* The whole graph of a machine, for questions that a set of fingerprints cannot answer: every state,
 * packed, and every step between two states. States are numbered as breadth-first search finds them, and
 * compared byte by byte, so no two are taken for one. */
#ifndef DISTLAB_EXPLORER_GRAPH_H
#define DISTLAB_EXPLORER_GRAPH_H
#include "engine/explorer/explorer.h"

typedef struct dlab_graph_node {
    uint64_t at;     /* where its bytes begin */
    uint32_t parent; /* on the shortest way to it */
    uint32_t goal;   /* 1: the machine's goal has just come */
} dlab_graph_node;

typedef struct dlab_graph_edge {
    uint32_t to, actor : 31;
    uint32_t again : 1; /* the same action as the edge before it, with other coins */
} dlab_graph_edge;

typedef struct dlab_graph {
    const dlab_machine *machine;
    dlab_memory memory;
    dlab_buffer bytes, nodes, edges; /* the edges of a state are in the order of its actions */
    dlab_buffer first; /* of each expanded state: its first edge; then where the last ones end */
    uint64_t *table;   /* the upper half of a fingerprint, and the number of the state + 1 */
    size_t capacity;
    uint32_t expanded; /* the first so many states have all their edges */
    uint32_t wrong;    /* the state that breaks a promise, if x->broken says so */
    unsigned char *state, *child, *packed;
    dlab_choice *actions;
} dlab_graph;

/* Fills in the counts, limit and broken of the exploration. A state that breaks a promise, or an end
 * where none may be, ends the search. Memory that runs out is a limit like any other. */
void dlab_graph_build(dlab_graph *g, dlab_exploration *x);
void dlab_graph_free(dlab_graph *g);

static inline const dlab_graph_node *dlab_graph_nodes(const dlab_graph *g)
{
    return (const dlab_graph_node *)(const void *)g->nodes.rows;
}

/* The edges of an expanded state. */
static inline const dlab_graph_edge *dlab_graph_edges(const dlab_graph *g, uint32_t state, uint32_t *count)
{
    const uint64_t *first = (const uint64_t *)(const void *)g->first.rows;
    *count = (uint32_t)(first[state + 1] - first[state]);
    return (const dlab_graph_edge *)(const void *)g->edges.rows + first[state];
}

#endif

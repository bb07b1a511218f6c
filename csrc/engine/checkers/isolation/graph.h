/* The dependencies between the committed transactions of a history (Adya's direct serialization graph), and
 * the cycles among them. */
#ifndef DISTLAB_CHECKERS_ISOLATION_GRAPH_H
#define DISTLAB_CHECKERS_ISOLATION_GRAPH_H
#include "engine/checkers/isolation/index.h"

enum {
    WW = 1 << DLAB_DEPENDENCY_WW,
    WR = 1 << DLAB_DEPENDENCY_WR,
    PROCESS = 1 << DLAB_DEPENDENCY_PROCESS,
    REALTIME = 1 << DLAB_DEPENDENCY_REALTIME,
    RW = 1 << DLAB_DEPENDENCY_RW,
    PREDICATE_RW = 1 << DLAB_DEPENDENCY_PREDICATE_RW,
    FLOW = WW | WR,
    ORDERS = PROCESS | REALTIME,
    MISSED = RW | PREDICATE_RW
};

/* A node of a cycle, and the edge that leaves it. */
typedef struct dlab_hop {
    uint32_t node;
    uint8_t kind; /* one bit */
} dlab_hop;

/* Selects the cycles that count: those whose edges are all of `kinds`. If `opening` is not 0, each rw edge
 * must also come right after an edge of `opening`; these are the edges that lead from a commit to a snapshot
 * (Cerone and Gotsman, JACM 65(2), 2018). A search then visits states instead of nodes: 2 * node, plus 1 if
 * no rw edge may follow. */
typedef struct dlab_cycle_rule {
    uint8_t kinds, opening;
} dlab_cycle_rule;

/* The edges of node u are first[u] .. first[u + 1] - 1, one for each neighbour. The first nodes are the
 * transactions. The others are instants: a chain of them replaces the quadratically many edges of real
 * time. */
typedef struct dlab_txn_graph {
    dlab_isolation_index *index;
    dlab_arena arena;
    uint32_t nodes;
    uint32_t *first, *to;
    uint8_t *kinds;
    bool thinned;   /* some rw edges were left out, because many readers each missed many writers */
    uint32_t *scc;  /* for each node: its strongly connected component under all edges */
    bool *in_cycle; /* by node: it lies on a cycle */
    uint32_t in_cycle_count;
    uint32_t *work[4]; /* scratch arrays with an entry for each state */
    uint8_t *via;
    uint32_t *seen, stamp;
    DLAB_TYPED_ROWS(dlab_hop) walk; /* the cycle that was found last */
} dlab_txn_graph;

/* Build the graph, with the edges of the given ORDERS. If `assumed`, loose versions count as ordered by their
 * current places. */
int dlab_txn_graph_open(dlab_txn_graph *g, dlab_isolation_index *index, uint8_t orders, bool assumed);
void dlab_txn_graph_close(dlab_txn_graph *g);

/* Number the strongly connected components of the states. Edges never lead to a higher number, and earlier
 * transactions tend to have higher ones. Once `in_cycle` is known, nodes outside it are skipped. Returns true
 * if there is a cycle. */
bool dlab_txn_components(dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t *component);

/* Put a short cycle into g->walk; false if there is none. */
bool dlab_txn_cycle(dlab_txn_graph *g, dlab_cycle_rule rule);

/* Put a short cycle of edges of `kinds` and one edge of `closing` into g->walk. Returns 1 if one is found, 0
 * if there is none, and -1 if the steps ran out. */
int dlab_txn_cycle_closed_by(dlab_txn_graph *g, uint8_t kinds, uint8_t closing);

/* The anomaly (DLAB_ANOMALY_*) that a cycle shows. */
int32_t dlab_txn_shape(const dlab_hop *hops, size_t count);
/* Turn a cycle into a witness. This may shorten the cycle in `hops`. */
dlab_isolation_witness dlab_txn_witness(dlab_isolation_index *index, dlab_hop *hops, size_t count);

/* Record a witness that has edges, unless its anomaly already has a witness. */
void dlab_txn_record(dlab_isolation_index *index, dlab_isolation_witness witness);

/* Find all anomalies that are cycles. */
void dlab_txn_find_anomalies(dlab_txn_graph *g, uint8_t orders);

/* Count the fractured reads that hold for every order of the loose versions. */
void dlab_txn_find_fractures(dlab_txn_graph *g);

static inline uint8_t dlab_first_kind(unsigned kinds) { return (uint8_t)(kinds & (0u - kinds)); }

#endif

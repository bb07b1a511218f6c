/* The dependencies between the committed transactions of a ledger (Adya's direct serialization graph), and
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

/* Which cycles count: those of `kinds`. If `opening` is not 0, an rw edge must follow one of these, which
 * are the edges that lead from a commit to a snapshot (Cerone and Gotsman, JACM 65(2), 2018). Searches then
 * walk states: 2 * node, plus 1 where no rw edge may follow. */
typedef struct dlab_cycle_rule {
    uint8_t kinds, opening;
} dlab_cycle_rule;

/* The edges of node u are first[u] .. first[u + 1], one for each neighbour. The nodes behind the transactions
 * are instants: a chain of them stands for the quadratically many edges of real time. */
typedef struct dlab_txn_graph {
    dlab_isolation_index *l;
    dlab_arena arena;
    uint32_t nodes;
    uint32_t *first, *to;
    uint8_t *kinds;
    bool thinned;   /* many readers each missed many writers, and only some of these rw edges are here */
    uint32_t *scc;  /* components under all edges */
    bool *in_cycle; /* by node: it lies on a cycle */
    uint32_t in_cycle_count;
    uint32_t *work[4]; /* by state */
    uint8_t *via;
    uint32_t *seen, stamp;
    dlab_buffer walk; /* dlab_hop: the cycle at hand */
} dlab_txn_graph;

/* A node of a cycle, and the edge that leaves it. */
typedef struct dlab_hop {
    uint32_t node;
    uint8_t kind; /* one bit */
} dlab_hop;

/* Build the graph with the given ORDERS. With `assumed`, loose versions have the order of their places. */
int dlab_txn_graph_open(dlab_txn_graph *g, dlab_isolation_index *l, uint8_t orders, bool assumed);
void dlab_txn_graph_close(dlab_txn_graph *g);

/* Number the strongly connected components of the states; edges never lead to a higher number, and earlier
 * transactions tend to have higher ones. Once `tangled` is known, other nodes are left out. True if there is
 * a cycle. */
bool dlab_txn_components(dlab_txn_graph *g, dlab_cycle_rule rule, uint32_t *component);

/* Put a short cycle into g->walk; false if there is none. */
bool dlab_txn_cycle(dlab_txn_graph *g, dlab_cycle_rule rule);

/* The same for a cycle of `kinds` and one edge of `closing`; 1: found, 0: there is none, -1: out of steps. */
int dlab_txn_cycle_closed_by(dlab_txn_graph *g, uint8_t kinds, uint8_t closing);

/* The anomaly that a cycle is, and the cycle as a witness. The second may shorten it. */
int32_t dlab_txn_shape(const dlab_hop *hops, size_t count);
dlab_isolation_witness dlab_txn_witness(dlab_isolation_index *l, dlab_hop *hops, size_t count);

/* Enter a witness that has edges, unless its anomaly has one. */
void dlab_txn_record(dlab_isolation_index *l, dlab_isolation_witness witness);

/* Find all anomalies that are cycles. */
void dlab_txn_find_anomalies(dlab_txn_graph *g, uint8_t orders);

/* Count the fractured reads that hold for every order of the loose versions. */
void dlab_txn_find_fractures(dlab_txn_graph *g);

static inline uint8_t dlab_first_kind(unsigned kinds) { return (uint8_t)(kinds & (0u - kinds)); }

#endif

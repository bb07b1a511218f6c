/* The best that a quorum system can do for load: which quorums to use how often, so that the busiest node is
 * as little busy as possible (Naor and Wool, SIAM J. Computing 27(2), 1998, with a capacity for each node
 * and a share of reads). This is a linear program whose columns are pairs of a read and a write quorum. The
 * simplex method makes only those columns that it needs: it looks for the cheapest quorums at the present
 * prices. */
#ifndef DISTLAB_QUORUM_SETS_LOAD_H
#define DISTLAB_QUORUM_SETS_LOAD_H
#include "components/quorum_sets/quorum_sets.h"

typedef struct dlab_quorum_use {
    uint32_t read, write;
    double rate; /* operations per second that use this pair */
} dlab_quorum_use;

typedef struct dlab_capacity {
    /* Given: quorums, and how long each node (by place) is busy with a read or write, in seconds. */
    int32_t places;
    const uint32_t *reads, *writes;
    size_t read_count, write_count;
    double read_fraction, read_time[DLAB_QUORUM_NODES_MAX], write_time[DLAB_QUORUM_NODES_MAX];
    /* Found: operations per second that the system can serve, the pairs that do it, and the busiest nodes'
     * prices, which prove that nothing is better. */
    double rate, price[DLAB_QUORUM_NODES_MAX];
    dlab_quorum_use use[DLAB_QUORUM_NODES_MAX];
    int32_t used;
    uint64_t looked_at; /* quorums, as a measure of work */
} dlab_capacity;

/* Solve it. Every read_time and write_time is above 0. */
int dlab_capacity_solve(dlab_capacity *c, dlab_error *err);

#endif

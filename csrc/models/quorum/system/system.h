/* A quorum system whose nodes fail, reply and cost something: parameters, the two families of quorums that
 * follow from them, and closed forms. The families are in components/quorum_sets/quorum_sets.h.
 *
 *     majority      more than half of the votes, or the given number of them (Thomas 1979; Gifford 1979)
 *     grid          read: one node of each column; write: that and a full column (Cheung, Ammar, Ahamad 1990)
 *     tree          the root and a quorum of one subtree, or quorums of both (Agrawal, El Abbadi 1990)
 *     hierarchical  a majority in a majority of the zones (Kumar 1991)
 *
 * A witness votes and keeps version numbers, but no data (Paris 1986). A quorum also needs a full replica. If
 * a read meets the last write only at a witness, the version number tells it that its data are old, and it
 * waits for a current copy: nothing wrong is read, but the read can take until that replica is up again. */
#ifndef DISTLAB_QUORUM_SYSTEM_SYSTEM_H
#define DISTLAB_QUORUM_SYSTEM_SYSTEM_H
#include <distlab/model.h>

#include "components/quorum_sets/quorum_sets.h"

#define DLAB_QUORUM_SYSTEMS(X)          \
    X(DLAB_QUORUM_MAJORITY, "majority") \
    X(DLAB_QUORUM_GRID, "grid")         \
    X(DLAB_QUORUM_TREE, "tree")         \
    X(DLAB_QUORUM_HIERARCHICAL, "hierarchical")
enum { DLAB_QUORUM_SYSTEMS(DLAB_CODE) };

#define DLAB_QUORUM_OPERATIONS(X) \
    X(DLAB_QUORUM_BOTH, "both")   \
    X(DLAB_QUORUM_READ, "read")   \
    X(DLAB_QUORUM_WRITE, "write")
enum { DLAB_QUORUM_OPERATIONS(DLAB_CODE) };

extern const char *const dlab_quorum_letters[]; /* of nodes 0, 1, 2 ... */

/* One node. */
typedef struct dlab_member_row {
    int64_t votes, zone;
    double node_availability, read_capacity, write_capacity, node_price;
    dlab_distribution reply_time;
    double lie_probability;
} dlab_member_row;

/* One row of the table `quorums`, which defines a custom system. */
typedef struct dlab_quorum_row {
    uint32_t members;
    int32_t operation;
} dlab_quorum_row;

typedef struct dlab_quorum_params {
    int32_t system;
    int64_t nodes, read_quorum, write_quorum, first_votes, witnesses, rows;
    dlab_ref quorums, members;
    double node_availability;
    int64_t nodes_down, zones;
    double zone_availability, read_fraction, read_capacity, write_capacity;
    dlab_distribution reply_time;
    double node_price, witness_price;
} dlab_quorum_params;

extern const dlab_field dlab_quorum_fields[];

/* The settings as they apply: a system of `quorums` has the nodes up to the last one that it names. */
dlab_quorum_params dlab_quorum_settings(const dlab_quorum_params *given, const dlab_pool *pool);

int dlab_quorum_check(const dlab_quorum_params *settings, const dlab_pool *pool, dlab_error *err);

/* A quorum system. Only one of up to DLAB_QUORUM_NODES_MAX nodes has the members from `place` on, which hold
 * its families of sets. Nodes are sorted by zone: node i is bit place[i] of a set. */
typedef struct dlab_quorum {
    const dlab_quorum_params *settings;
    double lie_probability;             /* of nodes without a row in `members` */
    bool half_is_enough, one_vote_each; /* planted bugs */
    int32_t nodes;
    /* By node, with all defaults filled in. In the availability, a liar counts as down. */
    dlab_member_row *member;
    int32_t *by_zone; /* the nodes in the order of their zones */
    int32_t place[DLAB_QUORUM_NODES_MAX];
    uint32_t used; /* bit i: node i is used; in a custom system, a node is used if a quorum contains it */
    dlab_odds odds;
    dlab_sets reads, writes, both;
    double *scratch;
} dlab_quorum;

/* Nodes in a column of the grid. */
int32_t dlab_quorum_rows(const dlab_quorum_params *settings);

static inline bool dlab_quorum_is_large(const dlab_quorum_params *settings)
{
    return settings->nodes > DLAB_QUORUM_NODES_MAX;
}

/* Fill in the nodes and, unless the system is large, its families. */
int dlab_quorum_open(dlab_quorum *quorum, const dlab_quorum_params *settings, dlab_ctx *ctx);

/* Build the family of read quorums that share a full replica with every write quorum, and so hold the last
 * write. */
int dlab_quorum_current_reads(const dlab_quorum *quorum, dlab_sets *sets, dlab_ctx *ctx);

/* Restrict the families to the sets that still contain a quorum when the nodes of nodes_down are removed. */
void dlab_quorum_leave_out_down(dlab_quorum *quorum);

/* The total number of votes. */
int64_t dlab_quorum_votes(const dlab_quorum *quorum);
/* The votes that a read or a write needs, without any planted bug. */
int64_t dlab_quorum_votes_needed(const dlab_quorum *quorum, int operation);

/* A quantile of the time until the replies contain a quorum, given that they ever do; NaN if they never
 * do. */
double dlab_quorum_latency(const dlab_quorum *quorum, const dlab_sets *sets, double quantile, dlab_ctx *ctx);

/* The largest z such that reads and writes are possible after any z zones fail. */
int32_t dlab_quorum_zone_resilience(const dlab_quorum *quorum);

#define DLAB_YEAR (365 * 86400.0) /* seconds */

/* Closed forms, NaN where none holds. */
#define DLAB_QUORUM_THEORIES(X) \
    X(read_availability)        \
    X(write_availability)       \
    X(downtime_per_year)        \
    X(reads_meet_writes)        \
    X(writes_meet_writes)       \
    X(resilience)               \
    X(load)                     \
    X(read_latency_p50)         \
    X(read_latency_p99)         \
    X(write_latency_p50)        \
    X(write_latency_p99)
typedef struct dlab_quorum_theory {
#define X(name) double name;
    DLAB_QUORUM_THEORIES(X)
#undef X
} dlab_quorum_theory;

dlab_quorum_theory dlab_quorum_expect(const dlab_quorum *quorum, dlab_ctx *ctx);

#endif

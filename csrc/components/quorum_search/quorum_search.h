/* The best quorum system among all that can be written with every node at most once, such as (a + b)*(c +
 * d*e): a search by expressions as in Whittaker et al. (PaPoC 2021), section 4. Reads use the expression,
 * writes the sets that meet all of them. Every such system is tried once, for a read-once expression has one
 * normal form: no sum has a part that is a sum, no product one that is a product. */
#ifndef DISTLAB_QUORUM_SEARCH_QUORUM_SEARCH_H
#define DISTLAB_QUORUM_SEARCH_QUORUM_SEARCH_H
#include <distlab/host.h>
#include "engine/containers/rows.h"

#include "components/quorum_sets/load.h"

enum { DLAB_QUORUM_SEARCH_MAX = 7 }; /* nodes; one more is about 20 times the work */

/* An expression: a single node, or a threshold of `needs` among its parts, which are expressions. */
typedef struct dlab_quorum_tree {
    uint64_t sets[2];
    uint32_t first; /* index of its first part in `parts`, or the number of the node */
    uint8_t parts, needs;
} dlab_quorum_tree;

typedef struct dlab_quorum_found {
    double rate; /* operations per second */
    uint32_t tree;
} dlab_quorum_found;

typedef struct dlab_quorum_search {
    /* Given: how many nodes may fail, how many systems to keep, and times and read fraction as for a
     * dlab_capacity. */
    int32_t nodes, resilience;
    double read_fraction, read_time[DLAB_QUORUM_SEARCH_MAX], write_time[DLAB_QUORUM_SEARCH_MAX];
    double reply_time[DLAB_QUORUM_SEARCH_MAX];
    double latency_max; /* limit on the mean latency of a system's fastest read and write quorums */
    uint32_t keep;
    const dlab_host *host; /* polled for cancellation; may be NULL */
    dlab_memory *memory;
    /* Found: the systems with the highest capacity, best first; and how many were tried and solved. */
    dlab_quorum_found *best;
    uint32_t found;
    uint64_t tried, solved;
    DLAB_TYPED_ROWS(dlab_quorum_tree) trees;
    DLAB_TYPED_ROWS(uint32_t) parts; /* numbers of trees */
} dlab_quorum_search;

int dlab_quorum_search_run(dlab_quorum_search *s, dlab_error *err);
void dlab_quorum_search_free(dlab_quorum_search *s);

/* Write an expression with nodes a, b, c ... like snprintf. */
size_t dlab_quorum_search_text(const dlab_quorum_search *s, uint32_t tree, char *text, size_t size);

#endif

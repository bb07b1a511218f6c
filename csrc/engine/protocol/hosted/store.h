/* Hosted nodes (hosted.h) as a component (<distlab/trial.h>) of lab.testbed or of a graph.
 *
 * A setup names the nodes' code like a policy, as in "nodes.cluster(node_class=Chain@3f2a9c01(batch=8))",
 * so sweeps store, compare and send it as they do policies. Its class has the decision "node" and no methods.
 * The class's `begin` finds a dlab_hosted_design in site->data and completes it. Its `end` reports what the
 * nodes have recorded as counters of the run, and releases the design. */
#ifndef DISTLAB_PROTOCOL_HOSTED_STORE_H
#define DISTLAB_PROTOCOL_HOSTED_STORE_H
#include <distlab/decision.h>

#include "engine/protocol/hosted/hosted.h"

typedef struct dlab_hosted_design {
    /* Given to `begin`. */
    const void *params; /* the fitted row */
    dlab_ctx *ctx;

    /* Set by `begin`. */
    dlab_hosted *hosted; /* open, and without a workload */
    /* Clients send reads and writes to a server that shows these lanes; NULL: no preference. */
    const char *reads_go_to, *writes_go_to;
    void *owner; /* for `end` */

    /* Given to `end`. */
    const char *broken; /* the first of the host's invariants that was violated, or NULL */
    double broken_at;   /* s */
    bool is_stuck;      /* clients gave up, and got no answer in the last half of the measured time */
} dlab_hosted_design;

/* The number of writes that the current server issued in earlier steps and that are not yet known to be
 * durable. */
uint64_t dlab_hosted_pending_writes(const dlab_hosted *hosted);

/* The `arg` of the host. */
void *dlab_hosted_arg(const dlab_hosted *hosted);

#endif

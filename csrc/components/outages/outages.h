/* When each node is crashed, paused or slow, worked out from a fault plan before the run. A model can then
 * ask about any time, also a future one: when will this work be done?
 *
 * All faults end at a horizon, usually the end of the input, so work always ends. Nodes keep their disks. */
#ifndef DISTLAB_OUTAGES_OUTAGES_H
#define DISTLAB_OUTAGES_OUTAGES_H
#include <distlab/faults.h>

#include "engine/containers/rows.h"

enum {
    DLAB_OUTAGES_STOP = 1 << DLAB_FAULT_CRASH | 1 << DLAB_FAULT_PAUSE,
    DLAB_OUTAGES_ALL = DLAB_OUTAGES_STOP | 1 << DLAB_FAULT_SLOW
};

/* The parameter `faults`, with a description that names the nodes. */
#define DLAB_OUTAGES_FIELD(doc_) .table = &dlab_faults_table, .group = "Faults", .doc = (doc_)

/* Consecutive nodes that a fault can strike by name. A list of them ends with a NULL name. */
typedef struct dlab_node_group {
    const char *name;
    int64_t count;
} dlab_node_group;

/* The state of a node from a time on, until its next state. */
typedef struct dlab_node_state {
    int64_t from; /* ns */
    double slow;  /* how many times as long its work takes */
    bool crashed, paused;
} dlab_node_state;

typedef DLAB_TYPED_ROWS(dlab_node_state) dlab_node_states;

typedef struct dlab_outages {
    dlab_ctx *ctx;
    uint32_t nodes;
    dlab_node_states *states; /* for each node; NULL: there is no plan */
} dlab_outages;

/* Check a plan for this many nodes, in a model's check(). */
int dlab_outages_check(dlab_ref plan, int64_t nodes, const dlab_pool *pool, dlab_error *err);

/* Warn of a fault that would begin at or after the horizon, which is in seconds. */
bool dlab_outages_warn(dlab_ref plan, const dlab_pool *pool, double horizon, char *text, size_t size);

/* Work out a plan with faults of these kinds. Close it even if this fails. */
int dlab_outages_open(dlab_outages *o, dlab_ref plan, const dlab_node_group *groups, uint32_t kinds,
                      double horizon, dlab_ctx *ctx);
void dlab_outages_close(dlab_outages *o);

/* Is there a plan? */
static inline bool dlab_outages_any(const dlab_outages *o) { return o->states != NULL; }

/* The state of a node at a time. */
dlab_node_state dlab_outages_at(const dlab_outages *o, uint32_t node, int64_t time);

/* The number of nodes that are neither crashed nor paused at a time. */
int64_t dlab_outages_up(const dlab_outages *o, int64_t time);

/* The first time from `from` to `until` at which the node is crashed; INT64_MAX if there is none. */
int64_t dlab_outages_crash(const dlab_outages *o, uint32_t node, int64_t from, int64_t until);

/* When work of this length ends if the node gets it at `start`. A pause interrupts it, and after a crash it
 * begins again. For no work, this is the first time at which the node runs. */
int64_t dlab_outages_work(const dlab_outages *o, uint32_t node, int64_t start, int64_t work_ns);
static inline int64_t dlab_outages_done(const dlab_outages *o, uint32_t node, int64_t start, int64_t work_ns)
{
    return dlab_outages_any(o) ? dlab_outages_work(o, node, start, work_ns) : dlab_later(start, work_ns);
}

#endif

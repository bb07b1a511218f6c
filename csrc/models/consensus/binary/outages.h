/* A fault plan for processes that go through their rounds in lockstep, each at a time of its own.
 *
 * Messages are never lost and a process keeps its state on disk. So a crash that ends has the same effect as
 * a pause: the process takes its steps later. The plan is carried out only as far as somebody asks about it,
 * and the outages of each process are kept, because the questions do not come in the order of time. */
#ifndef DISTLAB_CONSENSUS_BINARY_OUTAGES_H
#define DISTLAB_CONSENSUS_BINARY_OUTAGES_H
#include "engine/containers/rows.h"
#include "engine/sim/node_faults.h"
#include "models/consensus/binary/binary.h"
#include "engine/sim/faults_queue.h"

typedef struct dlab_binary_outage {
    int64_t from, until; /* ns; until is INT64_MAX while the end is not known */
} dlab_binary_outage;

typedef struct dlab_binary_outages {
    dlab_fault_queue queue; /* must come first */
    dlab_ctx *ctx;
    dlab_faults faults;
    DLAB_TYPED_ROWS(dlab_record) records; /* crashes, restarts, pauses and wakes so far, for the trace */
    DLAB_TYPED_ROWS(dlab_binary_outage) of[DLAB_BINARY_MAX];
    dlab_node_faults nodes[DLAB_BINARY_MAX];
    uint32_t gone;     /* the processes with a fault that has no end, as bits */
    size_t skips_from; /* faults by hand from this row on are not carried out */
} dlab_binary_outages;

int dlab_binary_outages_open(dlab_binary_outages *o, dlab_ref plan, uint32_t processes, dlab_ctx *ctx);
void dlab_binary_outages_close(dlab_binary_outages *o);

/* The time (s) before which the plan changes nothing: 0, unless all its faults are by hand. */
double dlab_binary_outages_begin(const dlab_binary_outages *o);

/* The first time from `at` on (s) at which process i runs; INFINITY if it never does, or after an error. */
double dlab_binary_runs_at(dlab_binary_outages *o, uint32_t i, double at);

#endif

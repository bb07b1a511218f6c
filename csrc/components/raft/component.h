/* A Raft cluster as a component of a graph (distlab/trial.h): its steady start, and the effects of writes. */
#ifndef DISTLAB_RAFT_COMPONENT_H
#define DISTLAB_RAFT_COMPONENT_H
#include <distlab/trial.h>

#include "components/raft/effects.h"
#include "components/raft/run.h"

typedef struct dlab_raft_component {
    dlab_raft_driver driver; /* must come first, because it is the `arg` of the trial's hooks */
    dlab_raft_effects effects;
    dlab_raft *cluster;                          /* the driver's, which changes when the logs grow */
    dlab_core *core;                             /* likewise */
    bool (*after)(void *arg, dlab_world *world); /* the hook after each event, apart from that growth */
    uint32_t events;
    uint32_t leader; /* node + 1 of the leader that served after the last event; 0: none */
} dlab_raft_component;

/* Refuse settings that cannot serve this demand. */
int dlab_raft_component_check(const dlab_raft_driver_params *driver, const dlab_demand *demand,
                              dlab_error *err);

/* Give the states space for only the entries that the demand suggests. The logs grow if there are more. */
void dlab_raft_component_fit_logs(dlab_raft *cluster, const dlab_demand *demand);

/* Wrap the driver's hooks in those of a component. Call it before the trial runs. */
void dlab_raft_component_attach(dlab_raft_component *component, dlab_trial *trial);

/* After the run, report the writes that no log holds any more. */
int dlab_raft_component_end(dlab_raft_component *component);

#endif

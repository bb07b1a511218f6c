/* Multi-Paxos as a component of a graph or of the test bed. It always runs on machines with both roles. */
#ifndef DISTLAB_CONSENSUS_PAXOS_COMPONENT_H
#define DISTLAB_CONSENSUS_PAXOS_COMPONENT_H
#include <distlab/trial.h>

#include "engine/containers/ring.h"
#include "models/consensus/paxos/run.h"

extern const dlab_adapter dlab_paxos_adapter;

typedef struct dlab_paxos_component {
    dlab_paxos_driver driver; /* must come first, so that the driver's hooks can take the same `arg` */
    dlab_trial *trial;
    dlab_paxos_group *group; /* the driver's, which changes when the rings grow */
    dlab_core *core;         /* likewise */
    uint32_t events;
    DLAB_RING(uint32_t) written; /* by index - 1: the value that each executed entry wrote; 0: none */
} dlab_paxos_component;

/* Give the states space for only the entries that the demand suggests. The rings grow if there are more. */
void dlab_paxos_component_fit_rings(dlab_paxos_group *group, const dlab_demand *demand);

/* Report the effects of writes in this trial, which is yet to run. */
void dlab_paxos_component_attach(dlab_paxos_component *component, dlab_trial *trial);

/* After the run, undo the writes at the end of the log that no machine holds any more. */
void dlab_paxos_component_end(dlab_paxos_component *component);

#endif

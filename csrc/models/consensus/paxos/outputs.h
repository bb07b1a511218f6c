/* The output tables of Paxos. */
#ifndef DISTLAB_CONSENSUS_PAXOS_OUTPUTS_H
#define DISTLAB_CONSENSUS_PAXOS_OUTPUTS_H
#include "engine/protocol/trial_series.h"

extern const dlab_table dlab_paxos_tables[];

/* The series of a trial whose `arg` is the driver. */
dlab_trial_series dlab_paxos_series(double interval);

#endif

/* The output tables of an election. */
#ifndef DISTLAB_CONSENSUS_LEADER_ELECTION_OUTPUTS_H
#define DISTLAB_CONSENSUS_LEADER_ELECTION_OUTPUTS_H
#include "engine/protocol/trial_series.h"

extern const dlab_table dlab_leader_election_tables[];

/* The series of a trial whose `arg` is the driver. */
dlab_trial_series dlab_leader_election_series(double interval);

#endif

/* The output tables of a lock. */
#ifndef DISTLAB_CONSENSUS_LEASE_LOCK_OUTPUTS_H
#define DISTLAB_CONSENSUS_LEASE_LOCK_OUTPUTS_H
#include "engine/protocol/trial_series.h"

extern const dlab_table dlab_lease_lock_tables[];

/* The series of a trial whose `arg` is the driver. */
dlab_trial_series dlab_lease_lock_series(double interval);

#endif

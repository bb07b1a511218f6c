/* The output tables of the coordination service. */
#ifndef DISTLAB_CONSENSUS_COORDINATION_SERVICE_OUTPUTS_H
#define DISTLAB_CONSENSUS_COORDINATION_SERVICE_OUTPUTS_H
#include "engine/protocol/trial_series.h"

extern const dlab_table dlab_coordination_service_tables[];

/* The series of a trial whose `arg` is the driver. */
dlab_trial_series dlab_coordination_service_series(double interval);

#endif

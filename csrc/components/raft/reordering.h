/* The warning that links which reorder messages have limited a Raft cluster. A follower refuses an append
 * that has overtaken another. The leader then probes it for a round trip, and sends all appends in flight
 * again. */
#ifndef DISTLAB_RAFT_REORDERING_H
#define DISTLAB_RAFT_REORDERING_H
#include <distlab/trial.h>

#include "components/raft/monitor.h"

/* Warn if reordering kept the clients of a finished run below their `asked_rate` operations per second. */
void dlab_raft_warn_of_reordering(const dlab_raft_monitor *monitor, const dlab_trial *trial,
                                  double asked_rate);

#endif

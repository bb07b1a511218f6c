/* When the parameters of consensus.raft apply, and when its metrics can differ between runs. */
#ifndef DISTLAB_CONSENSUS_RAFT_CONDITIONS_H
#define DISTLAB_CONSENSUS_RAFT_CONDITIONS_H
#include <distlab/field.h>

#include "engine/sim/store_fields.h"

extern const dlab_when dlab_consensus_raft_conditions[], dlab_consensus_raft_varying[];

/* After a restart, a server cannot tell a last write that was lost or damaged from one that it never
 * acknowledged. */
#define NO_RESTARTS                                                                      \
    "not crash_rate and not leader_crash and not write_error and not disk_capacity and " \
    "not faults.kind = crash|disk_error|disk_full"
/* A few clients that wait for their replies cannot overload fast processors. */
#define LIGHT_PROCESSING                                                                         \
    "(not processing or processing <= " DLAB_STORE_PROCESSING " and not client_rate and "        \
    "(not clients or clients <= 20) and op_timeout >= 500ms and heartbeat_interval >= 20ms and " \
    "retry_timeout >= 100ms)"
#define SHORT_DELAYS                                                                             \
    "election_timeout >= 2*heartbeat_interval and election_timeout >= 20*delay and "             \
    "election_timeout >= 20*fsync and election_spread >= 10*delay and " LIGHT_PROCESSING " and " \
    "not node_bandwidth and not fsync_bytes and not client_delay and retry_timeout and "         \
    "op_timeout >= 4*retry_timeout"

#endif

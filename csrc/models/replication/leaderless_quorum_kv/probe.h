/* How many values a replica's write to its disk holds. The store has no leader and no common log. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_PROBE_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_PROBE_H
#include "engine/protocol/replica_monitor.h"

/* For a trial of the store's core. */
extern const dlab_replica_probe dlab_leaderless_quorum_kv_probe;

/* The trial's hook `takes_write`: does some coordinator reach enough replicas of the key? */
bool dlab_leaderless_quorum_kv_takes_write(void *monitor, dlab_world *world, uint32_t key);

#endif

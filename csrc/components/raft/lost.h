/* Counting the acknowledged writes that a Raft cluster has lost, from the memory and disks of its servers. */
#ifndef DISTLAB_RAFT_LOST_H
#define DISTLAB_RAFT_LOST_H
#include <distlab/world.h>

#include "components/raft/raft.h"

/* Count the clients whose last acknowledged write is lost. `acknowledged` holds the sequence number of that
 * write for each client. */
int dlab_raft_count_lost(const dlab_raft *c, const dlab_world *w, const uint32_t *acknowledged,
                         int64_t *lost);

#endif

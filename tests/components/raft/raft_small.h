/* The small Raft cluster of the tests: three servers, one client, tight limits. A test changes what it needs
 * and lays the cluster out (dlab_raft_lay_out). */
#ifndef DISTLAB_TEST_RAFT_SMALL_H
#define DISTLAB_TEST_RAFT_SMALL_H
#include "components/raft/raft.h"

static inline dlab_raft small_raft(void)
{
    return (dlab_raft){ .servers = 3,
                        .clients = { .clients = 1, .keys = 4 },
                        .members = { .voters = 7 },
                        .p = { .election_timeout = 0.15,
                               .election_spread = 0.15,
                               .heartbeat_interval = 0.05,
                               .check_quorum = true,
                               .timeout_restart = DLAB_RAFT_RESTART_NEW_TERM,
                               .log_backtrack = DLAB_RAFT_BACKTRACK_ONE,
                               .lease_margin = 0.1,
                               .batch = 16,
                               .pipeline = 4,
                               .log_capacity = 64,
                               .snapshot_every = 32,
                               .batch_bytes = 1 << 20,
                               .pipeline_bytes = 1 << 20,
                               .uncommitted_bytes = 1 << 20,
                               .chunk_bytes = 4096,
                               .command_bytes = 64 } };
}

#endif

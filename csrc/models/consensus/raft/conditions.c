/* See conditions.h. */
#include "models/consensus/raft/conditions.h"

#include "engine/protocol/driver.h"
#include "engine/protocol/wall_clocks.h"

/* A server also stops after a write that fails. */
#define CRASHES "crash_rate or leader_crash or faults or write_error or disk_capacity"
#define DISTURBED CRASHES " or partition_rate or pause_rate or loss"
#define CONTESTED                                                                                          \
    "result.campaigns > 1 or result.stuck or processing or node_bandwidth or fsync_bytes or keep = trace " \
    "or " DISTURBED
#define LATE_REPLIES \
    DLAB_LATE_REPLIES " or result.campaigns or changes or change_rate or corrupt or " DISTURBED
const dlab_when dlab_consensus_raft_conditions[] = {
    /* It matters without reads too, since followers that may answer are told of each commit. */
    DLAB_WHEN("reads_anywhere", "clients != 0 and endpoint = leader"),
    DLAB_WHEN("driver", "(resend = on_silence and upon (" LATE_REPLIES ")) or "
                        "((endpoint = any or reads_anywhere or not retry_timeout) and (" DISTURBED "))"),
    DLAB_WHEN("resend", "upon (" LATE_REPLIES ")"),
    DLAB_WHEN("election_spread pre_vote ignore_stale_votes",
              "upon (result.campaigns or result.stuck or keep = trace or " DISTURBED ")"),
    DLAB_WHEN("forward", "endpoint = leader"),
    DLAB_WHEN("keys", "cas_fraction or read_mode = local or keep = trace|history or result.stale_reads or "
                      "result.violations or result.snapshots or " DISTURBED),
    DLAB_WHEN("timeout_restart", "timeout_restart = ticks or " CONTESTED),
    DLAB_WHEN("check_quorum", CONTESTED),
    DLAB_WHEN("batch batch_bytes", "result.max_backlog > 1 or result.back_offs or " DISTURBED),
    DLAB_WHEN("log_backtrack", "result.back_offs or divergence or " DISTURBED),
    DLAB_WHEN("log_capacity", "result.snapshots or divergence or rival_entries or " DISTURBED),
    DLAB_WHEN("chunk_bytes stream_snapshots", "result.snapshots"),
    DLAB_WHEN("backend_interval fsync_spread", "upon fsync"),
    DLAB_WHEN("batch_while_busy", "processing or fsync or storage != sync or " DISTURBED),
    DLAB_WHEN("group_commit", "storage = async or result.snapshots"),
    DLAB_WHEN("fsync_lie misdirect crash_corrupt sector", CRASHES),
    DLAB_WHEN("recoverable", "misdirect or crash_corrupt or faults.kind = disk_rot"),
    DLAB_WHEN_INSTEAD("skew sync_interval clock_error", DLAB_READS_NO_WALL_CLOCK),
    DLAB_WHEN_INSTEAD("clock_spread", "drift"),
    DLAB_WHEN("stop_on_violation", "result.violations or bug != none or " DISTURBED),
    DLAB_WHEN_END,
};

#define LOGS_AT_RISK CRASHES " or changes or divergence or rival_entries or bug != none"
const dlab_when dlab_consensus_raft_varying[] = {
    DLAB_WHEN("leaders terms campaigns", "nodes > 1 or changes or change_rate or " DISTURBED),
    DLAB_WHEN("lost", LOGS_AT_RISK),
    DLAB_WHEN("stale_reads", "read_mode = lease|local or " LOGS_AT_RISK),
    DLAB_WHEN_END,
};

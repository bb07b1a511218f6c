/* See fields.h. */
#include "components/raft/fields.h"

#include <distlab/vocabulary.h>

#define TIMEOUT .unit = "s", .display = "ms", .max = 1e3, .log_scale = true
#define SIZE .unit = "byte", .min = 1, .max = DLAB_RAFT_WINDOW_BYTES_MAX, .log_scale = true
const dlab_field dlab_raft_fields[] = {
    DLAB_FIELD(dlab_raft_params, read_mode, .choices = DLAB_NAMES(DLAB_RAFT_READ_MODES),
               .dflt = DLAB_RAFT_READ_INDEX_MODE, .group = "Reads",
               .doc = "How reads are served. log: as an entry of the log; read_index: after a round of "
                      "heartbeats; lease: at once, while the leader's lease lasts; local: at once by any "
                      "server, which may be stale."),
    DLAB_FIELD(dlab_raft_params, reads_anywhere, .label = "Reads at any server",
               .doc = "Clients send reads to any server, which asks the leader for the commit index. With "
                      "read_mode=local it answers by itself, and the default is true."),
    DLAB_FIELD(dlab_raft_params, lease_margin, .dflt = 0.1, DLAB_SHARE, .low = 0, .high = 0.5,
               .when = "read_mode = lease", .label = "Safety margin of the lease",
               .doc = "Fraction of election_timeout by which the leader's lease is shorter, to allow for "
                      "clocks that drift."),
    DLAB_FIELD(dlab_raft_params, election_timeout, TIMEOUT, .dflt = 0.15, .min = 1e-4, .low = 0.01, .high = 2,
               .group = "Elections",
               .doc = "Shortest election timeout. The default grows to five round trips, and those of "
                      "election_spread and heartbeat_interval in proportion."),
    DLAB_FIELD(dlab_raft_params, election_spread, TIMEOUT, .is_assumption = true, .dflt = 0.15, DLAB_OFF(-1),
               .min = 0, .low = 0, .high = 1, .label = "Range of election timeouts",
               .doc = "Range of election timeouts: they are uniform from election_timeout to "
                      "election_timeout + election_spread. None: equal to election_timeout, as in etcd."),
    DLAB_FIELD(dlab_raft_params, timeout_restart, .choices = DLAB_NAMES(DLAB_RAFT_RESTARTS),
               .label = "Restart of the election timeout",
               .doc = "When a server restarts its election timeout, with a new random length. heard: when it "
                      "hears from a leader or grants a vote (the Raft paper); new_term: also in a new term "
                      "and after a lost election; ticks: at the same times, but it counts whole heartbeat "
                      "intervals and keeps the length until its term or role changes (etcd)."),
    DLAB_FIELD(dlab_raft_params, heartbeat_interval, TIMEOUT, .dflt = 0.05, .min = 1e-5, .low = 0.005,
               .high = 0.5, .doc = "Time between heartbeats of the leader."),
    DLAB_FIELD(dlab_raft_params, pre_vote, .dflt = 1, .label = "Pre-vote",
               .doc = "A server asks whether it could win an election before it increments its term."),
    DLAB_FIELD(dlab_raft_params, check_quorum, .dflt = 1, .label = "Quorum check",
               .doc =
                   "A leader that hears from no majority steps down, and servers refuse to vote while they "
                   "hear from a leader."),
    DLAB_FIELD(
        dlab_raft_params, batch, DLAB_OFF(0), .min = 1, .max = DLAB_RAFT_BATCH_MAX, .low = 1, .high = 1024,
        .log_scale = true, .group = "Replication", .label = "Entry limit per append",
        .doc = "Maximum number of entries in one append. None: 256, or up to 1024 with a pipeline below 40."),
    DLAB_FIELD(dlab_raft_params, batch_bytes, SIZE, .dflt = 1 << 20, .low = 64, .high = 1e7,
               .label = "Size limit per append",
               .doc = "Maximum size of one append. A larger entry is sent by itself."),
    DLAB_FIELD(dlab_raft_params, batch_while_busy, .dflt = 1, .when = "storage != turns",
               .label = "Batches while busy",
               .doc = "The leader sends the commands that arrived while it was busy in one append. With "
                      "storage=async, a server also has one write under way at a time, and acknowledges once "
                      "for it."),
    DLAB_FIELD(dlab_raft_params, pipeline, .dflt = DLAB_RAFT_PIPELINE_MAX, .min = 1,
               .max = DLAB_RAFT_PIPELINE_MAX, .low = 1, .high = 64, .log_scale = true,
               .label = "Limit on appends in flight",
               .doc = "Maximum number of appends in flight to one follower."),
    DLAB_FIELD(dlab_raft_params, pipeline_bytes, SIZE, DLAB_OFF(0), .low = 64, .high = 1e8,
               .label = "Limit on data in flight",
               .doc = "Maximum size of the appends in flight to one follower. None: enough to keep the "
                      "network card and the disk busy."),
    DLAB_FIELD(dlab_raft_params, uncommitted_bytes, SIZE, .dflt = DLAB_RAFT_WINDOW_BYTES_MAX, .low = 64,
               .high = 1e8, .label = "Limit on uncommitted data",
               .doc = "Size of uncommitted entries above which a leader refuses commands."),
    DLAB_FIELD(dlab_raft_params, command_bytes, .unit = "byte", .log_scale = true, .dflt = 64, .min = 1,
               .max = DLAB_RAFT_COMMAND_MAX, .low = 16, .high = 1e5, .label = "Command size",
               .doc = "Size of one command. With node_bandwidth, a read carries it in its reply instead of "
                      "its request."),
    DLAB_FIELD(dlab_raft_params, log_backtrack, .choices = DLAB_NAMES(DLAB_RAFT_BACKTRACKS),
               .label = "Log backtracking",
               .doc =
                   "How a leader finds the point where a follower's log diverges. by_term: a refused append "
                   "skips a whole term; one_by_one: it skips one entry."),
    DLAB_FIELD(dlab_raft_params, commit_notice, .choices = DLAB_NAMES(DLAB_RAFT_COMMIT_NOTICES),
               .dflt = DLAB_RAFT_NOTICE_AS_NEEDED, .label = "Notice of a commit",
               .doc = "How followers learn that an entry is committed. at_once: from an append of its own "
                      "(etcd); piggyback: from the next append or heartbeat (the Raft paper); "
                      "as_needed: at once only if followers answer clients."),
    DLAB_FIELD(dlab_raft_params, append_resend, .choices = DLAB_NAMES(DLAB_RAFT_RESENDS),
               .dflt = DLAB_RAFT_RESEND_PATIENT, .label = "Resending to followers",
               .doc = "When the leader sends again to a follower that has not acknowledged all entries. "
                      "eager: whenever the follower answers a heartbeat (etcd); patient: only if that "
                      "heartbeat was sent after the entries."),
    DLAB_FIELD(dlab_raft_params, forward, .label = "Forwarding to the leader",
               .doc = "Followers forward commands to the leader instead of refusing them."),
    DLAB_FIELD(dlab_raft_params, storage, .is_assumption = true, .choices = DLAB_NAMES(DLAB_RAFT_STORAGES),
               .dflt = DLAB_RAFT_STORAGE_ASYNC, .group = "Log", .label = "Storage mode",
               .doc =
                   "sync: a server waits for its disk after each command or append; batched: it also waits, "
                   "and then writes all entries that arrived meanwhile at once; turns: the same, but it "
                   "takes in messages and answers local reads while it waits, and a follower sends nothing "
                   "to the leader until its write has ended (etcd); async: it writes and applies entries in "
                   "the background."),
    DLAB_FIELD(dlab_raft_params, backend_interval, TIMEOUT, .dflt = 0, DLAB_OFF(0), .min = 1e-4, .low = 0.01,
               .high = 1, .label = "Time between commits of the backend",
               .doc = "Time between commits of a database behind the log, as in etcd. A server that has "
                      "applied entries then neither applies nor reads for two fsyncs, which run beside "
                      "those of the log. None: there is no such database."),
    DLAB_FIELD(dlab_raft_params, log_capacity, DLAB_OFF(0), .min = 16, .max = DLAB_RAFT_LOG_MAX, .low = 256,
               .high = 65536, .log_scale = true,
               .doc = "Number of entries that a log can hold, rounded up to a power of two. A leader "
                      "refuses commands when it has used half of the space beyond snapshot_every. The rest "
                      "is for the empty entries of later leaders; if they fill it, the cluster stays stuck. "
                      "None: enough for every client, which is 24,576 more than snapshot_every, or less in a "
                      "run that writes few entries."),
    DLAB_FIELD(dlab_raft_params, snapshot_every, DLAB_OFF(0), .min = 1, .max = DLAB_RAFT_LOG_MAX, .low = 100,
               .high = 10000, .log_scale = true, .label = "Entries between snapshots",
               .doc =
                   "Number of applied entries after which a server takes a snapshot. None: 8192, or more for "
                   "many keys or a high load over long delays, or less if the run writes far fewer, but at "
                   "most a quarter of a given log_capacity."),
    DLAB_FIELD(dlab_raft_params, chunk_bytes, .unit = "byte", .dflt = DLAB_RAFT_CHUNK_MAX, .min = 16,
               .max = DLAB_RAFT_CHUNK_MAX, .low = 64, .high = 4096, .log_scale = true,
               .label = "Snapshot chunk size",
               .doc = "Size of the part of a snapshot that one message holds."),
    DLAB_FIELD(dlab_raft_params, stream_snapshots, .dflt = 1, .label = "Streamed snapshots",
               .doc = "The leader sends the chunks of a snapshot without waiting for each reply, and they "
                      "have the size of the written values. Otherwise it sends one chunk in each round trip, "
                      "with 8 bytes for each key."),
    DLAB_GROUP(dlab_raft_params, initial_logs, dlab_raft_initial_logs_fields, .group = "Logs at the start",
               .when = "cold_start"),
    DLAB_END,
};

int dlab_raft_params_check(const dlab_raft_params *p, int64_t voters, dlab_error *err)
{
    if (p->read_mode == DLAB_RAFT_READ_LEASE_MODE && !p->check_quorum)
        return dlab_fail(
            err, DLAB_EINVAL,
            "read_mode=lease needs check_quorum=true: servers must refuse to vote while they hear "
            "from a leader");
    if (dlab_raft_initial_logs_check(&p->initial_logs, voters, p->log_capacity, err)) return err->code;
    if (p->snapshot_every >= p->log_capacity)
        return dlab_fail(err, DLAB_EINVAL, "snapshot_every = %lld must be below log_capacity = %lld",
                         (long long)p->snapshot_every, (long long)p->log_capacity);
    return DLAB_OK;
}

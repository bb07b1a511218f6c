/* The parameters of the Raft protocol. A model includes their fields with DLAB_GROUP(params, raft,
 * dlab_raft_fields), and the core reads this same struct. */
#ifndef DISTLAB_RAFT_FIELDS_H
#define DISTLAB_RAFT_FIELDS_H
#include <distlab/model.h>
#include <distlab/trace.h>

#include "components/raft/initial_logs.h"

#define DLAB_RAFT_READ_MODES(X)                \
    X(DLAB_RAFT_READ_LOG_MODE, "log")          \
    X(DLAB_RAFT_READ_INDEX_MODE, "read_index") \
    X(DLAB_RAFT_READ_LEASE_MODE, "lease") X(DLAB_RAFT_READ_LOCAL_MODE, "local")
#define DLAB_RAFT_RESTARTS(X)                 \
    X(DLAB_RAFT_RESTART_NEW_TERM, "new_term") \
    X(DLAB_RAFT_RESTART_HEARD, "heard") X(DLAB_RAFT_RESTART_TICKS, "ticks")
#define DLAB_RAFT_BACKTRACKS(X) \
    X(DLAB_RAFT_BACKTRACK_TERM, "by_term") X(DLAB_RAFT_BACKTRACK_ONE, "one_by_one")
#define DLAB_RAFT_STORAGES(X)           \
    X(DLAB_RAFT_STORAGE_SYNC, "sync")   \
    X(DLAB_RAFT_STORAGE_ASYNC, "async") \
    X(DLAB_RAFT_STORAGE_BATCHED, "batched") X(DLAB_RAFT_STORAGE_TURNS, "turns")
#define DLAB_RAFT_RESENDS(X) X(DLAB_RAFT_RESEND_EAGER, "eager") X(DLAB_RAFT_RESEND_PATIENT, "patient")
#define DLAB_RAFT_COMMIT_NOTICES(X)        \
    X(DLAB_RAFT_NOTICE_AT_ONCE, "at_once") \
    X(DLAB_RAFT_NOTICE_PIGGYBACK, "piggyback") X(DLAB_RAFT_NOTICE_AS_NEEDED, "as_needed")
enum { DLAB_RAFT_READ_MODES(DLAB_CODE) };
enum { DLAB_RAFT_RESTARTS(DLAB_CODE) };
enum { DLAB_RAFT_BACKTRACKS(DLAB_CODE) };
enum { DLAB_RAFT_STORAGES(DLAB_CODE) };
enum { DLAB_RAFT_RESENDS(DLAB_CODE) };
enum { DLAB_RAFT_COMMIT_NOTICES(DLAB_CODE) };

enum { DLAB_RAFT_PIPELINE_MAX = 4096, DLAB_RAFT_BATCH_MAX = 1024, DLAB_RAFT_LOG_MAX = 1 << 17 };
enum { DLAB_RAFT_CHUNK_MAX = 4096, DLAB_RAFT_COMMAND_MAX = 1000000, DLAB_RAFT_WINDOW_BYTES_MAX = 1000000000 };

/* dlab_raft_fields documents each member. */
typedef struct dlab_raft_params {
    int32_t read_mode;
    bool reads_anywhere, pre_vote, check_quorum, forward;
    double lease_margin, election_timeout, election_spread, heartbeat_interval; /* times: s */
    int32_t timeout_restart, log_backtrack, storage;
    int64_t batch, pipeline, log_capacity, snapshot_every;
    double batch_bytes, pipeline_bytes, uncommitted_bytes, command_bytes, chunk_bytes;
    dlab_raft_initial_logs initial_logs;
    bool batch_while_busy, stream_snapshots;
    int32_t commit_notice, append_resend;
    double backend_interval; /* s; 0: no backend */
} dlab_raft_params;

extern const dlab_field dlab_raft_fields[];

/* The range of election timeouts in s, also where election_spread is off. */
static inline double dlab_raft_election_spread(const dlab_raft_params *p)
{
    return p->election_spread < 0 ? p->election_timeout : p->election_spread;
}

/* Does a server write all entries that have arrived with one fsync, and wait for it? */
static inline bool dlab_raft_waits_for_batches(const dlab_raft_params *p)
{
    return p->storage >= DLAB_RAFT_STORAGE_BATCHED;
}

/* Check the rules that involve several parameters, for a cluster of `voters` servers. */
int dlab_raft_params_check(const dlab_raft_params *p, int64_t voters, dlab_error *err);

#endif

/* A store with one leader, as one step function: servers, and the applications that read and write.
 *
 * The leader appends each write to its log and ships the log to its followers, in order (PostgreSQL streaming
 * replication, MySQL binary log, MongoDB oplog). A follower checks that its log agrees with the leader's
 * before it appends (Raft, section 5.3: both have the same entry in front), and replays the log with a number
 * of workers. Replay keeps the order of commits: a worker that is done waits for those before it.
 *
 * ack says whose confirmation a write waits for and ack_level what that is: together the synchronous_commit
 * and synchronous_standby_names of PostgreSQL. With an ack_timeout the leader falls back to asynchronous
 * replication and returns when a follower has caught up (MySQL semi-sync).
 *
 * Every leader has an epoch of its own. Of two logs the one whose last entry has the higher epoch is ahead,
 * then the longer one. A server that hears of a newer epoch follows its leader, and what the two logs do not
 * share is discarded: writes that were acknowledged may be among it. A new leader replays what it has
 * received before it serves anybody, and its first entry marks where its epoch begins.
 *
 * Nodes: the leader of the beginning (0), its followers, witnesses that vote and store nothing, and
 * applications. A session writes a key, reads it again some times, and remembers the position of what it has
 * seen, which is its token (WAIT FOR LSN in PostgreSQL, causal sessions in MongoDB). */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_LEADER_FOLLOWER_STORE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_LEADER_FOLLOWER_STORE_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_LF_ACKS(X)             \
    X(DLAB_LF_ASYNC, "async")       \
    X(DLAB_LF_FIRST, "first")       \
    X(DLAB_LF_ANY, "any")           \
    X(DLAB_LF_MAJORITY, "majority") \
    X(DLAB_LF_ALL, "all")           \
    X(DLAB_LF_CHAIN, "chain")
#define DLAB_LF_LEVELS(X)           \
    X(DLAB_LF_MEMORY, "memory")     \
    X(DLAB_LF_LOCAL, "local")       \
    X(DLAB_LF_RECEIVED, "received") \
    X(DLAB_LF_FLUSHED, "flushed")   \
    X(DLAB_LF_APPLIED, "applied")
#define DLAB_LF_ROUTINGS(X)              \
    X(DLAB_LF_READ_ANY, "any")           \
    X(DLAB_LF_READ_FOLLOWER, "follower") \
    X(DLAB_LF_READ_LEADER, "leader")     \
    X(DLAB_LF_READ_STICKY, "sticky")     \
    X(DLAB_LF_READ_TOKEN, "token")       \
    X(DLAB_LF_READ_PINNED, "pinned")     \
    X(DLAB_LF_READ_BOUNDED, "bounded")   \
    X(DLAB_LF_READ_IN_TURN, "in_turn")
#define DLAB_LF_FAILOVERS(X)             \
    X(DLAB_LF_FAILOVER_NONE, "none")     \
    X(DLAB_LF_FAILOVER_MANUAL, "manual") \
    X(DLAB_LF_FAILOVER_ALONE, "alone")   \
    X(DLAB_LF_FAILOVER_QUORUM, "quorum")
/* Sets of two means. */
#define DLAB_LF_FENCINGS(X)      \
    X(DLAB_LF_UNFENCED, "off")   \
    X(DLAB_LF_BY_LEASE, "lease") \
    X(DLAB_LF_BY_TOKEN, "token") \
    X(DLAB_LF_BY_BOTH, "both")

#define DLAB_LF_MESSAGES(X)                                     \
    X(DLAB_LF_WRITE, "write", "key", "value")                   \
    X(DLAB_LF_READ, "read", "key", "position")                  \
    X(DLAB_LF_WRITTEN, "written", "value", "position")          \
    X(DLAB_LF_VALUE, "value", "value", "position")              \
    X(DLAB_LF_REFUSED, "refused")                               \
    X(DLAB_LF_GONE, "write is gone", NULL, "position")          \
    X(DLAB_LF_SHIP, "log", "up to", "epoch")                    \
    X(DLAB_LF_CONFIRM, "confirm", "received", "applied")        \
    X(DLAB_LF_ASK_VOTE, "vote request", "epoch", "log ends at") \
    X(DLAB_LF_VOTE, "vote", "epoch", "granted")
#define DLAB_LF_TIMERS(X)                    \
    X(DLAB_LF_BEAT, "heartbeat")             \
    X(DLAB_LF_ELECTION, "failover")          \
    X(DLAB_LF_WORK, "replay")                \
    X(DLAB_LF_FLUSH, "flush")                \
    X(DLAB_LF_LAPSE, "acknowledgement")      \
    X(DLAB_LF_GO_ON, "rest of the work")     \
    X(DLAB_LF_STALL, "lock on the follower") \
    X(DLAB_LF_THINK, "think time")           \
    X(DLAB_LF_RETRY, "retry")                \
    X(DLAB_LF_GIVE_UP, "give up")
#define DLAB_LF_REQUESTS(X)                         \
    X(DLAB_LF_BEGIN_WRITE, "write", "key", "value") \
    X(DLAB_LF_BEGIN_READ, "read", "key")            \
    X(DLAB_LF_READ_AT, "read", "server")            \
    X(DLAB_LF_PROMOTE, "to lead")                   \
    X(DLAB_LF_BULK_WRITE, "bulk write", NULL, "value")
#define DLAB_LF_APPLIES(X)                                          \
    X(DLAB_LF_LEADS, "start as leader", "log ends at", "epoch")     \
    X(DLAB_LF_ACCEPTS, "write", "position", "value")                \
    X(DLAB_LF_ACKNOWLEDGES, "acknowledgement", "position", "epoch") \
    X(DLAB_LF_APPLIES_TO, "replay", "up to")                        \
    X(DLAB_LF_FALLS_BACK, "fall-back to async", "on")               \
    X(DLAB_LF_MISSES, "read that misses its own write")
/* What an application tells of its sessions; see client_watch.h. */
#define DLAB_LF_NOTES(X)                                \
    X(DLAB_LF_INVOKES, "invokes", "session", "value")   \
    X(DLAB_LF_ANSWERED, "answered", "session", "value") \
    X(DLAB_LF_GAVE_UP, "gives up", "session")
#define DLAB_LF_STATES(X)                                 \
    X(DLAB_LF_FOLLOWING, "following")                     \
    X(DLAB_LF_STANDING, "standing for election", "epoch") \
    X(DLAB_LF_CATCHING_UP, "replaying its log", "epoch")  \
    X(DLAB_LF_LEADING, "leading", "epoch")                \
    X(DLAB_LF_SERVING, "serving sessions")
#define DLAB_LF_ROLES(X)               \
    X(DLAB_LF_ROLE_SERVER, "server")   \
    X(DLAB_LF_ROLE_WITNESS, "witness") \
    X(DLAB_LF_ROLE_APPLICATION, "application")
#define DLAB_LF_INVARIANTS(X)                   \
    X(DLAB_LF_KEPT, "acknowledged_writes_kept") \
    X(DLAB_LF_ONE_LEADER, "one_leader")         \
    X(DLAB_LF_OWN_WRITES, "read_your_writes")   \
    X(DLAB_LF_LINEARIZABLE, "linearizable")

enum { DLAB_LF_ACKS(DLAB_CODE) };
enum { DLAB_LF_LEVELS(DLAB_CODE) };
enum { DLAB_LF_ROUTINGS(DLAB_CODE) };
enum { DLAB_LF_FAILOVERS(DLAB_CODE) };
enum { DLAB_LF_FENCINGS(DLAB_CODE) };
enum { DLAB_LF_MESSAGES(DLAB_CODE) };
enum { DLAB_LF_TIMERS(DLAB_CODE) DLAB_LF_TIMER_COUNT };
enum { DLAB_LF_REQUESTS(DLAB_CODE) };
enum { DLAB_LF_APPLIES(DLAB_CODE) };
enum { DLAB_LF_NOTES(DLAB_CODE) };
enum { DLAB_LF_STATES(DLAB_CODE) };
enum { DLAB_LF_ROLES(DLAB_CODE) };
enum { DLAB_LF_INVARIANTS(DLAB_CODE) };

enum {
    DLAB_LF_FOLLOWERS_MAX = 30,
    DLAB_LF_WITNESSES_MAX = 8,
    DLAB_LF_SERVERS_MAX = 1 + DLAB_LF_FOLLOWERS_MAX + DLAB_LF_WITNESSES_MAX,
    DLAB_LF_APPLICATIONS_MAX = 64,
    DLAB_LF_WORKERS_MAX = 64,
    DLAB_LF_KEYS_MAX = 10000,
    DLAB_LF_LOG_MAX = 1 << 22,     /* writes of one run */
    DLAB_LF_SESSIONS_MAX = 1 << 18 /* of one application, at the same time */
};

/* Parameters of the protocol, as a model holds them: DLAB_GROUP(params, store, dlab_lf_fields). */
typedef struct dlab_lf_params {
    int64_t followers, witnesses, keys, ack_count, apply_workers, reads;
    int32_t ack, ack_level, read_routing, failover, fencing;
    double ack_timeout, flush_interval, write_size;
    dlab_distribution apply_time, read_time, think_time, read_gap;
    double apply_conflicts, slow_follower, long_txn, replay_lock, stall_start;
    double pin_time, max_staleness, op_timeout, failover_timeout, heartbeat_interval;
    bool early_reads;
} dlab_lf_params;
extern const dlab_field dlab_lf_fields[];

/* Rules across them: for the check() of a model. */
int dlab_lf_check(const dlab_lf_params *p, dlab_error *err);

/* What the store has to have room for. */
typedef struct dlab_lf_size {
    uint32_t applications;
    double writes;   /* entries of the log */
    double sessions; /* of one application, at the same time */
} dlab_lf_size;

/* Planted bugs. */
typedef struct dlab_lf_bugs {
    bool promotes_laggard, acks_early, forgets_fencing, ignores_old_tokens;
} dlab_lf_bugs;

/* What an operator, or an incident, changes at one server in the middle of a run. The server notices with its
 * next input. */
typedef struct dlab_lf_levers {
    uint32_t workers;     /* so many of apply_workers take new work */
    uint32_t flush_batch; /* as a follower it runs one fsync at a time, for at most so many entries */
    uint32_t window;      /* entries that a leader sends to it ahead of its confirmations */
    double slow_replay;   /* factor on the time that it takes to replay a write */
    double compression;   /* the log that is sent to it is so many times smaller */
    bool locked;          /* a query holds a lock that replay needs */
} dlab_lf_levers;

/* One store, read-only during a run. Offsets are those of the parts of a server's state. */
typedef struct dlab_lf {
    dlab_lf_params p;
    dlab_lf_bugs bugs;
    uint32_t copies, servers, applications, majority; /* copies: servers that store data */
    uint32_t capacity, slots, pending, waits, batch;  /* entries of a log, sessions of an application, writes
                                                         without an acknowledgement, reads that wait */
    uint32_t promises;                                /* bit i: invariant i holds with these settings */
    uint32_t long_weight;                             /* so many writes are in a bulk write, at least 2 */
    size_t live_offset, peers_offset, workers_offset, table_offset, pending_offset, waits_offset, jobs_offset,
        server_bytes;
    int64_t failover_ns, lease_ns, beat_ns, ack_timeout_ns, flush_ns, give_up_ns, pin_ns, stale_ns, long_ns,
        lock_ns, stall_ns, retry_ns;
    const dlab_sampler *apply_time, *read_time, *think_time, *read_gap; /* NULL: no time */
    bool durable_at_once;                                               /* a write to disk takes no time */
    bool by_hand;                 /* sessions do only what they are asked to: for explorers */
    const dlab_lf_levers *levers; /* by server; NULL: there are none */
} dlab_lf;

/* A store with these parameters; samplers, promises and bugs are filled in afterwards. */
dlab_lf dlab_lf_of(const dlab_lf_params *p, const dlab_lf_size *size);

static inline uint64_t dlab_lf_version(uint32_t epoch, uint32_t position)
{
    return (uint64_t)epoch << 32 | position;
}

extern const dlab_trace_schema dlab_lf_schema;

/* The core of this store, which must outlive the run. */
dlab_core dlab_lf_core(const dlab_lf *c);

/* For an explorer: one application with one session that writes and reads where it is told. It keeps
 * pointers to itself, so it must not be moved. */
typedef struct dlab_lf_subject {
    dlab_lf store;
    dlab_core core;
    dlab_subject subject;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_lf_subject;
void dlab_lf_subject_open(dlab_lf_subject *s, const dlab_lf *like);

#endif

/* A store with one leader, as one step function: servers, and the applications that read and write.
 *
 * The leader appends each write to its log and ships the log to its followers, in order (PostgreSQL streaming
 * replication, MySQL binary log, MongoDB oplog). A follower checks that its log agrees with the leader's
 * before it appends (Raft, section 5.3: both must have the same preceding entry), and replays the log with
 * one or more workers. Replay keeps the order of commits: a worker that is done waits for those before it.
 *
 * `ack` says whose confirmation a write waits for, and `ack_level` says what they confirm. Together they
 * correspond to synchronous_commit and synchronous_standby_names in PostgreSQL. After an ack_timeout, the
 * leader falls back to asynchronous replication until a follower has caught up (MySQL semi-sync).
 *
 * ship_level says when an entry may leave the leader. PostgreSQL ships only what it has flushed (walsender.c,
 * XLogSendPhysical), so with synchronous_commit=off a commit waits for the WAL writer's next round.
 *
 * Every leader has an epoch of its own. Of two logs, the one whose last entry has the higher epoch is ahead.
 * If those epochs are equal, the longer log is ahead. A server that hears of a newer epoch follows that
 * epoch's leader, and discards the entries that the leader's log lacks, even acknowledged writes. A new
 * leader replays what it has received before it serves anybody, and its first entry marks where its epoch
 * begins.
 *
 * Nodes: the initial leader (0), its followers, witnesses that vote and store nothing, and
 * applications. A session writes a key, reads it again some times, and remembers the position of what it has
 * seen, which is its token (WAIT FOR LSN in PostgreSQL, causal sessions in MongoDB). */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_LEADER_FOLLOWER_STORE_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_LEADER_FOLLOWER_STORE_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_LEADER_FOLLOWER_STORE_ACKS(X)             \
    X(DLAB_LEADER_FOLLOWER_STORE_ASYNC, "async")       \
    X(DLAB_LEADER_FOLLOWER_STORE_FIRST, "first")       \
    X(DLAB_LEADER_FOLLOWER_STORE_ANY, "any")           \
    X(DLAB_LEADER_FOLLOWER_STORE_MAJORITY, "majority") \
    X(DLAB_LEADER_FOLLOWER_STORE_ALL, "all")           \
    X(DLAB_LEADER_FOLLOWER_STORE_CHAIN, "chain")
#define DLAB_LEADER_FOLLOWER_STORE_LEVELS(X)           \
    X(DLAB_LEADER_FOLLOWER_STORE_MEMORY, "memory")     \
    X(DLAB_LEADER_FOLLOWER_STORE_LOCAL, "local")       \
    X(DLAB_LEADER_FOLLOWER_STORE_RECEIVED, "received") \
    X(DLAB_LEADER_FOLLOWER_STORE_FLUSHED, "flushed")   \
    X(DLAB_LEADER_FOLLOWER_STORE_APPLIED, "applied")
#define DLAB_LEADER_FOLLOWER_STORE_SHIP_LEVELS(X)         \
    X(DLAB_LEADER_FOLLOWER_STORE_SHIP_WRITTEN, "written") \
    X(DLAB_LEADER_FOLLOWER_STORE_SHIP_FLUSHED, "flushed") \
    X(DLAB_LEADER_FOLLOWER_STORE_SHIP_MEMORY, "memory")
#define DLAB_LEADER_FOLLOWER_STORE_ROUTINGS(X)              \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_ANY, "any")           \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_FOLLOWER, "follower") \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_LEADER, "leader")     \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_STICKY, "sticky")     \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN, "token")       \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_PINNED, "pinned")     \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED, "bounded")   \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_IN_TURN, "in_turn")
#define DLAB_LEADER_FOLLOWER_STORE_FAILOVERS(X)             \
    X(DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE, "none")     \
    X(DLAB_LEADER_FOLLOWER_STORE_FAILOVER_MANUAL, "manual") \
    X(DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE, "alone")   \
    X(DLAB_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM, "quorum")
/* The codes are bit sets: BY_BOTH is BY_LEASE | BY_TOKEN. */
#define DLAB_LEADER_FOLLOWER_STORE_FENCINGS(X)      \
    X(DLAB_LEADER_FOLLOWER_STORE_UNFENCED, "off")   \
    X(DLAB_LEADER_FOLLOWER_STORE_BY_LEASE, "lease") \
    X(DLAB_LEADER_FOLLOWER_STORE_BY_TOKEN, "token") \
    X(DLAB_LEADER_FOLLOWER_STORE_BY_BOTH, "both")

#define DLAB_LEADER_FOLLOWER_STORE_MESSAGES(X)                                     \
    X(DLAB_LEADER_FOLLOWER_STORE_WRITE, "write", "key", "value")                   \
    X(DLAB_LEADER_FOLLOWER_STORE_READ, "read", "key", "position")                  \
    X(DLAB_LEADER_FOLLOWER_STORE_WRITTEN, "written", "value", "position")          \
    X(DLAB_LEADER_FOLLOWER_STORE_VALUE, "value", "value", "position")              \
    X(DLAB_LEADER_FOLLOWER_STORE_REFUSED, "refused")                               \
    X(DLAB_LEADER_FOLLOWER_STORE_GONE, "write is gone", NULL, "position")          \
    X(DLAB_LEADER_FOLLOWER_STORE_SHIP, "log", "up to", "epoch")                    \
    X(DLAB_LEADER_FOLLOWER_STORE_CONFIRM, "confirm", "received", "applied")        \
    X(DLAB_LEADER_FOLLOWER_STORE_ASK_VOTE, "vote request", "epoch", "log ends at") \
    X(DLAB_LEADER_FOLLOWER_STORE_VOTE, "vote", "epoch", "granted")
#define DLAB_LEADER_FOLLOWER_STORE_TIMERS(X)                    \
    X(DLAB_LEADER_FOLLOWER_STORE_BEAT, "heartbeat")             \
    X(DLAB_LEADER_FOLLOWER_STORE_ELECTION, "failover")          \
    X(DLAB_LEADER_FOLLOWER_STORE_WORK, "replay")                \
    X(DLAB_LEADER_FOLLOWER_STORE_FLUSH, "flush")                \
    X(DLAB_LEADER_FOLLOWER_STORE_LAPSE, "acknowledgement")      \
    X(DLAB_LEADER_FOLLOWER_STORE_GO_ON, "rest of the work")     \
    X(DLAB_LEADER_FOLLOWER_STORE_STALL, "lock on the follower") \
    X(DLAB_LEADER_FOLLOWER_STORE_THINK, "think time")           \
    X(DLAB_LEADER_FOLLOWER_STORE_RETRY, "retry")                \
    X(DLAB_LEADER_FOLLOWER_STORE_GIVE_UP, "give up")            \
    X(DLAB_LEADER_FOLLOWER_STORE_DUE, "delay of replay")        \
    X(DLAB_LEADER_FOLLOWER_STORE_WAKE, "rest of the reads")     \
    X(DLAB_LEADER_FOLLOWER_STORE_BATCH, "end of a batch")
#define DLAB_LEADER_FOLLOWER_STORE_REQUESTS(X)                            \
    X(DLAB_LEADER_FOLLOWER_STORE_BEGIN_WRITE, "write", "key", "value")    \
    X(DLAB_LEADER_FOLLOWER_STORE_BEGIN_READ, "read", "key")               \
    X(DLAB_LEADER_FOLLOWER_STORE_READ_AT, "read", "server")               \
    X(DLAB_LEADER_FOLLOWER_STORE_PROMOTE, "to lead")                      \
    X(DLAB_LEADER_FOLLOWER_STORE_BULK_WRITE, "bulk write", NULL, "value") \
    X(DLAB_LEADER_FOLLOWER_STORE_RESUME, "to resume the log", "follower")
#define DLAB_LEADER_FOLLOWER_STORE_APPLIES(X)                                          \
    X(DLAB_LEADER_FOLLOWER_STORE_LEADS, "start as leader", "log ends at", "epoch")     \
    X(DLAB_LEADER_FOLLOWER_STORE_ACCEPTS, "write", "position", "value")                \
    X(DLAB_LEADER_FOLLOWER_STORE_ACKNOWLEDGES, "acknowledgement", "position", "epoch") \
    X(DLAB_LEADER_FOLLOWER_STORE_APPLIES_TO, "replay", "up to")                        \
    X(DLAB_LEADER_FOLLOWER_STORE_FALLS_BACK, "fall-back to async", "on")               \
    X(DLAB_LEADER_FOLLOWER_STORE_MISSES, "read that misses its own write")
/* Notes on the operations of an application's sessions (client_watch.h), and on a follower's connection. */
#define DLAB_LEADER_FOLLOWER_STORE_NOTES(X)                                  \
    X(DLAB_LEADER_FOLLOWER_STORE_INVOKES, "invokes", "session", "value")     \
    X(DLAB_LEADER_FOLLOWER_STORE_ANSWERED, "answered", "session", "value")   \
    X(DLAB_LEADER_FOLLOWER_STORE_GAVE_UP, "gives up", "session")             \
    X(DLAB_LEADER_FOLLOWER_STORE_DISCONNECTED, "is disconnected", "leader")  \
    X(DLAB_LEADER_FOLLOWER_STORE_CANNOT_CONNECT, "cannot connect", "leader") \
    X(DLAB_LEADER_FOLLOWER_STORE_RECONNECTS, "reconnects", "leader")
#define DLAB_LEADER_FOLLOWER_STORE_STATES(X)                                 \
    X(DLAB_LEADER_FOLLOWER_STORE_FOLLOWING, "following")                     \
    X(DLAB_LEADER_FOLLOWER_STORE_STANDING, "standing for election", "epoch") \
    X(DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP, "replaying its log", "epoch")  \
    X(DLAB_LEADER_FOLLOWER_STORE_LEADING, "leading", "epoch")                \
    X(DLAB_LEADER_FOLLOWER_STORE_SERVING, "serving sessions")
#define DLAB_LEADER_FOLLOWER_STORE_ROLES(X)               \
    X(DLAB_LEADER_FOLLOWER_STORE_ROLE_SERVER, "server")   \
    X(DLAB_LEADER_FOLLOWER_STORE_ROLE_WITNESS, "witness") \
    X(DLAB_LEADER_FOLLOWER_STORE_ROLE_APPLICATION, "application")
#define DLAB_LEADER_FOLLOWER_STORE_INVARIANTS(X)                   \
    X(DLAB_LEADER_FOLLOWER_STORE_KEPT, "acknowledged_writes_kept") \
    X(DLAB_LEADER_FOLLOWER_STORE_ONE_LEADER, "one_leader")         \
    X(DLAB_LEADER_FOLLOWER_STORE_OWN_WRITES, "read_your_writes")   \
    X(DLAB_LEADER_FOLLOWER_STORE_LINEARIZABLE, "linearizable")

enum { DLAB_LEADER_FOLLOWER_STORE_ACKS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_LEVELS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_SHIP_LEVELS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_ROUTINGS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_FAILOVERS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_FENCINGS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_MESSAGES(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_TIMERS(DLAB_CODE) DLAB_LEADER_FOLLOWER_STORE_TIMER_COUNT };
enum { DLAB_LEADER_FOLLOWER_STORE_REQUESTS(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_APPLIES(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_NOTES(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_STATES(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_ROLES(DLAB_CODE) };
enum { DLAB_LEADER_FOLLOWER_STORE_INVARIANTS(DLAB_CODE) };

/* The key of a WRITE, a READ or the request for one. */
static inline uint32_t message_key(const dlab_message *message) { return message->a; }

/* The value of a WRITE, of a request to write, or of the output ACCEPTS. */
static inline uint32_t written_value(const dlab_message *message) { return (uint32_t)message->b; }

/* The value that a reply WRITTEN or VALUE returns. */
static inline uint32_t reply_value(const dlab_message *message) { return message->a; }

/* The log position that a READ waits for, or that a reply is about. */
static inline uint32_t message_position(const dlab_message *message) { return (uint32_t)message->b; }

/* The epoch of an ASK_VOTE or a VOTE. In a request PROMOTE, the newest epoch that any server knows. */
static inline uint32_t election_epoch(const dlab_message *message) { return message->a; }
static inline bool vote_is_granted(const dlab_message *message) { return message->b != 0; }

/* The server that a request READ_AT reads from. */
static inline uint32_t request_server(const dlab_message *message) { return message->a; }
static inline dlab_request read_at_request(uint32_t node, uint32_t server)
{
    return (dlab_request){ .node = node, .kind = DLAB_LEADER_FOLLOWER_STORE_READ_AT, .a = server };
}

/* The log position of the outputs LEADS, ACCEPTS, ACKNOWLEDGES and APPLIES_TO. */
static inline uint32_t output_position(const dlab_message *message) { return message->a; }

/* The epoch of the outputs LEADS and ACKNOWLEDGES. */
static inline uint32_t output_epoch(const dlab_message *message) { return (uint32_t)message->b; }

/* Whether an output FALLS_BACK begins or ends asynchronous replication. */
static inline bool fallback_begins(const dlab_message *message) { return message->a != 0; }

/* The slot of the session that an application's note is about. */
static inline uint32_t note_session(const dlab_message *message) { return message->a; }

enum {
    DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX = 30,
    DLAB_LEADER_FOLLOWER_STORE_WITNESSES_MAX = 8,
    DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX =
        1 + DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX + DLAB_LEADER_FOLLOWER_STORE_WITNESSES_MAX,
    DLAB_LEADER_FOLLOWER_STORE_APPLICATIONS_MAX = 64,
    DLAB_LEADER_FOLLOWER_STORE_WORKERS_MAX = 64,
    DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX = 1000000,
    DLAB_LEADER_FOLLOWER_STORE_LOG_MAX = 1 << 22,     /* writes of one run */
    DLAB_LEADER_FOLLOWER_STORE_SESSIONS_MAX = 1 << 18 /* of one application, at the same time */
};

/* Parameters of the protocol, as a model holds them: DLAB_GROUP(params, store,
 * dlab_leader_follower_store_fields). */
typedef struct dlab_leader_follower_store_params {
    int64_t followers, witnesses, keys, ack_count, apply_workers, reads;
    int32_t ack, ack_level, read_routing, failover, fencing;
    double ack_timeout, flush_interval, write_size;
    dlab_distribution apply_time, read_time, think_time, read_gap;
    double apply_conflicts, slow_follower, long_txn, replay_lock, stall_start;
    double pin_time, max_staleness, op_timeout, failover_timeout, heartbeat_interval;
    bool early_reads;
} dlab_leader_follower_store_params;
extern const dlab_field dlab_leader_follower_store_fields[];

/* Does a leader serve only while it holds a lease? */
static inline bool leader_follower_has_leases(const dlab_leader_follower_store_params *params)
{
    return (params->fencing & DLAB_LEADER_FOLLOWER_STORE_BY_LEASE) != 0 &&
           params->failover >= DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE;
}

/* Check that the parameters fit together. */
int dlab_leader_follower_store_check(const dlab_leader_follower_store_params *settings, dlab_error *err);

/* Settings for when the log is flushed, shipped and replayed, and when a request is repeated. By default, all
 * members are zero. */
#define LEADER_FOLLOWER_RETRY_DELAY 0.1 /* s, without a retry_timeout */

typedef struct dlab_leader_follower_store_timing {
    int32_t ship_level;
    double flush_page, apply_delay, retry_delay;
    double reconnect_interval; /* see connections.c */
    bool cuts_disconnect;
} dlab_leader_follower_store_timing;
extern const dlab_field dlab_leader_follower_store_timing_fields[];

/* The capacities that a run needs. */
typedef struct dlab_leader_follower_store_size {
    uint32_t applications;
    double writes;    /* entries of the log */
    double sessions;  /* of one application, at the same time */
    double abandoned; /* operations that servers hold beyond those of these sessions */
    bool searched;    /* states must be small */
} dlab_leader_follower_store_size;

/* Planted bugs. */
typedef struct dlab_leader_follower_store_bugs {
    bool promotes_laggard, acks_early, forgets_fencing, ignores_old_tokens;
} dlab_leader_follower_store_bugs;

/* Settings of one server that an operator or an incident can change during a run. They take effect at the
 * server's next input. */
typedef struct dlab_leader_follower_store_levers {
    uint32_t workers;     /* how many of apply_workers take new work */
    uint32_t flush_batch; /* as a follower, it runs one fsync at a time, of at most this many entries */
    uint32_t window;      /* entries that a leader sends to it ahead of its confirmations */
    double slow_replay;   /* factor on the time that it takes to replay a write */
    double compression;   /* compression ratio of the log that is sent to it */
    bool locked;          /* a query holds a lock that replay needs */
} dlab_leader_follower_store_levers;

/* The configuration of a store, read-only during a run. The offsets locate the parts of a server's state. */
typedef struct dlab_leader_follower_store {
    dlab_leader_follower_store_params params;
    dlab_leader_follower_store_timing timing;
    dlab_leader_follower_store_bugs bugs;
    uint32_t copies, servers, applications, majority; /* copies: servers that store data */
    /* Capacities. `capacity`: log entries. `slots`: sessions of an application. `pending`: unacknowledged
     * writes. `waits`: half the number of waiting reads that one step can answer. `batch`: entries in one
     * message. `rounds`: remembered heartbeats. */
    uint32_t capacity, slots, pending, waits, batch, rounds;
    uint32_t window;      /* unconfirmed entries that the link to a connected follower can carry */
    uint32_t invariants;  /* bit i: invariant i holds with these settings */
    uint32_t long_weight; /* number of writes in a bulk write, at least 2 */
    size_t live_offset, peers_offset, workers_offset, table_offset, pending_offset, beats_offset,
        waits_offset, server_bytes;
    size_t stamps_offset; /* 0: nothing needs the times of entries */
    int64_t failover_ns, lease_ns, beat_ns, ack_timeout_ns, flush_ns, give_up_ns, pin_ns, stale_ns, long_ns,
        lock_ns, stall_ns, retry_ns, delay_ns;
    /* Even if a write times out, a wait counts as an outage only if it is longer than this. */
    int64_t brief_ns;
    const dlab_sampler *apply_time, *read_time, *think_time, *read_gap; /* NULL: no time */
    bool durable_at_once;                                               /* a write to disk takes no time */
    /* Check the lease before each acknowledgement, because the timer at which a leader steps down can be
     * late. */
    bool acks_need_lease;
    bool in_search; /* in a search: sessions act only on request */
    bool pooled;    /* in a component: the driver fills a slot for each operation */
    /* Shortcuts for features that a run can neither use nor observe. */
    bool keeps_leader;   /* no server ever suspects the first leader */
    bool skips_disk;     /* no server restarts, and writes to disk take no time */
    bool skips_timeouts; /* every operation is answered before op_timeout; in a search, none gives up */
    bool host_abandons;  /* the host of the component abandons each operation within op_timeout */
    const dlab_leader_follower_store_levers *levers; /* by server; NULL: there are none */
    struct leader_follower_held *held;               /* by server: the reads that wait */

    /* Settings derived from the costs of a machine; see costs.h. */
    uint32_t least_window; /* unconfirmed entries that a leader always ships */
    uint32_t disk_group;   /* entries that fill an fsync; 0: each write goes to the disk by itself */
    bool batches;          /* batch_while_busy, on machines that can be busy */
    bool sends_values;     /* requests and replies are as large as their values */
    struct leader_follower_workload *workloads; /* by server; NULL: nobody asks how busy the workers are */

    /* How applications reach the servers. */
    struct dlab_server_choice *choice; /* NULL: readers know neither distances nor failures */
    int64_t resend_ns;                 /* retry_timeout; 0: only a refused request is sent again */
    /* By value and server: its last position in that server's log. NULL: no write arrives twice. */
    uint32_t *positions;
    bool own_connections; /* each session has one, which is a link like those between servers */
} dlab_leader_follower_store;

/* The number by which a trial knows a slot of an application as one of its clients. */
static inline uint32_t leader_follower_client(const dlab_leader_follower_store *store, uint32_t node,
                                              uint32_t slot)
{
    const uint32_t application = node - store->servers;
    return application * store->slots + slot;
}

/* A store with these parameters. The caller fills in samplers, invariants and bugs. */
dlab_leader_follower_store dlab_leader_follower_store_of(const dlab_leader_follower_store_params *settings,
                                                         const dlab_leader_follower_store_size *size);

/* Give a new store a timing other than the default. */
void dlab_leader_follower_store_set_timing(dlab_leader_follower_store *store,
                                           const dlab_leader_follower_store_timing *timing);

/* Allocate the servers' queues of waiting reads. Every timed run needs them; a search does not. */
int dlab_leader_follower_store_hold_reads(dlab_leader_follower_store *store, dlab_ctx *ctx);

/* Lay a server's state out for a log of this many entries. */
void dlab_leader_follower_store_set_capacity(dlab_leader_follower_store *store, uint32_t capacity);

/* The version of a log entry. Versions are ordered by epoch, then by position. */
static inline uint64_t dlab_leader_follower_store_version(uint32_t epoch, uint32_t position)
{
    return (uint64_t)epoch << 32 | position;
}
static inline uint32_t version_epoch(uint64_t version) { return (uint32_t)(version >> 32); }
static inline uint32_t version_position(uint64_t version) { return (uint32_t)version; }

extern const dlab_trace_schema dlab_leader_follower_store_schema;

/* The core of this store, which must outlive the run. */
dlab_core dlab_leader_follower_store_core(const dlab_leader_follower_store *store);

/* Return a pointer to a word of the core's ghost state that is 0 while there are no invariants to check. The
 * world uses it to skip the check. */
const uint32_t *dlab_leader_follower_store_check_when(const void *ghost);

/* The store as a search target, with one application and one session. It points into itself, so it must not
 * be moved. */
typedef struct dlab_leader_follower_store_search_target {
    dlab_leader_follower_store store;
    dlab_core core;
    dlab_subject target;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_leader_follower_store_search_target;
void dlab_leader_follower_store_search_target_open(dlab_leader_follower_store_search_target *search,
                                                   const dlab_leader_follower_store *like);

/* How a search finds each planted bug. */
extern const dlab_recipe dlab_leader_follower_store_recipes[];

#endif

/* A leaderless store with quorums, as one step function (DeCandia et al., "Dynamo", SOSP 2007; with
 * write-back its reads are those of Attiya, Bar-Noy and Dolev, JACM 42(1), 1995).
 *
 * Key k is stored by the n servers from number k on. A client sends an operation to a server, which
 * coordinates it, or coordinates it itself. A write goes to the replicas and is acknowledged when w of them
 * have it. A read returns the newest of r replies. A coordinator that lacks replies stays silent, and the
 * client gives up without knowing what became of its write; one that knows beforehand that too few replicas
 * answer refuses.
 *
 * Of two values of a key the one with the higher timestamp wins (of equal timestamps a delete, then the
 * higher value: no value is written twice). Or replicas keep values that were written concurrently as
 * siblings, and version vectors decide what replaces what (siblings.c). A repeated request would get a new
 * timestamp and could bring back an overwritten value, so a repeated write keeps its first one
 * (machine.h).
 *
 * Replicas that have missed writes get them in three ways: a read repairs those that replied something older;
 * a server that could not reach a replica keeps a hint, and hands the value over when the replica answers
 * again; and servers compare their copies from time to time. With a sloppy quorum the next server on the
 * ring takes the place of a replica that does not answer, in writes and reads.
 *
 * A delete writes a tombstone. Replicas forget it after a grace period: one that has missed the delete until
 * then brings the value back. */
#ifndef DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_LEADERLESS_QUORUM_KV_H
#define DISTLAB_REPLICATION_LEADERLESS_QUORUM_KV_LEADERLESS_QUORUM_KV_H
#include <math.h>

#include <distlab/cluster.h>
#include <distlab/clients.h>
#include <distlab/disk.h>

#define DLAB_LEADERLESS_QUORUM_KV_REPAIRS(X)           \
    X(DLAB_LEADERLESS_QUORUM_KV_REPAIR_NONE, "none")   \
    X(DLAB_LEADERLESS_QUORUM_KV_REPAIR_ASYNC, "async") \
    X(DLAB_LEADERLESS_QUORUM_KV_REPAIR_BLOCKING, "blocking")
#define DLAB_LEADERLESS_QUORUM_KV_TIMESTAMPS(X)         \
    X(DLAB_LEADERLESS_QUORUM_KV_STAMP_CLOCK, "clock")   \
    X(DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM, "quorum") \
    X(DLAB_LEADERLESS_QUORUM_KV_STAMP_CLIENT, "client")
#define DLAB_LEADERLESS_QUORUM_KV_STORAGES(X)         \
    X(DLAB_LEADERLESS_QUORUM_KV_STORAGE_SYNC, "sync") \
    X(DLAB_LEADERLESS_QUORUM_KV_STORAGE_ASYNC, "async")
#define DLAB_LEADERLESS_QUORUM_KV_HANDOFFS(X)                   \
    X(DLAB_LEADERLESS_QUORUM_KV_HANDOFF_ON_DEMAND, "on_demand") \
    X(DLAB_LEADERLESS_QUORUM_KV_HANDOFF_ROUNDS, "rounds")
#define DLAB_LEADERLESS_QUORUM_KV_COORDINATORS(X)      \
    X(DLAB_LEADERLESS_QUORUM_KV_BY_SERVER, "server")   \
    X(DLAB_LEADERLESS_QUORUM_KV_BY_REPLICA, "replica") \
    X(DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT, "client")
#define DLAB_LEADERLESS_QUORUM_KV_CONFLICTS(X)      \
    X(DLAB_LEADERLESS_QUORUM_KV_LAST_WRITER, "lww") \
    X(DLAB_LEADERLESS_QUORUM_KV_SIBLINGS, "siblings")
/* The same policies as in clocks.logical, whose core describes them (models/clocks/logical/versions.h). */
#define DLAB_LEADERLESS_QUORUM_KV_POLICIES(X)             \
    X(DLAB_LEADERLESS_QUORUM_KV_VV, "vv")                 \
    X(DLAB_LEADERLESS_QUORUM_KV_VV_SHARED, "vv_shared")   \
    X(DLAB_LEADERLESS_QUORUM_KV_VV_CLIENTS, "vv_clients") \
    X(DLAB_LEADERLESS_QUORUM_KV_DVV, "dvv")
#define DLAB_LEADERLESS_QUORUM_KV_CONTEXTS(X)               \
    X(DLAB_LEADERLESS_QUORUM_KV_CONTEXT_LAST, "last_reply") \
    X(DLAB_LEADERLESS_QUORUM_KV_CONTEXT_NONE, "none")
#define DLAB_LEADERLESS_QUORUM_KV_MESSAGES(X)                           \
    X(DLAB_LEADERLESS_QUORUM_KV_READ, "read")                           \
    X(DLAB_LEADERLESS_QUORUM_KV_WRITE, "write", "value")                \
    X(DLAB_LEADERLESS_QUORUM_KV_RESULT, "result", "value", "version")   \
    X(DLAB_LEADERLESS_QUORUM_KV_FETCH, "fetch")                         \
    X(DLAB_LEADERLESS_QUORUM_KV_FETCHED, "fetched", "value", "version") \
    X(DLAB_LEADERLESS_QUORUM_KV_STORE, "store", "value", "version")     \
    X(DLAB_LEADERLESS_QUORUM_KV_STORED, "stored", "value", "version")   \
    X(DLAB_LEADERLESS_QUORUM_KV_PING, "ping")                           \
    X(DLAB_LEADERLESS_QUORUM_KV_PONG, "pong")                           \
    X(DLAB_LEADERLESS_QUORUM_KV_COMPARE, "compare", "keys")             \
    X(DLAB_LEADERLESS_QUORUM_KV_COMPARED, "compared", "different")      \
    X(DLAB_LEADERLESS_QUORUM_KV_HEARTBEAT, "heartbeat")
/* Requests to clients, in the order of DLAB_CLIENT_REQUESTS. Clients choose the values that they write. */
#define DLAB_LEADERLESS_QUORUM_KV_REQUESTS(X)                 \
    X(DLAB_LEADERLESS_QUORUM_KV_ASK_READ, "read", "server")   \
    X(DLAB_LEADERLESS_QUORUM_KV_ASK_WRITE, "write", "server") \
    X(DLAB_LEADERLESS_QUORUM_KV_ASK_CAS, "cas", "server")     \
    X(DLAB_LEADERLESS_QUORUM_KV_ASK_DELETE, "delete", "server")
#define DLAB_LEADERLESS_QUORUM_KV_STATES(X)                      \
    X(DLAB_LEADERLESS_QUORUM_KV_EMPTY, "empty")                  \
    X(DLAB_LEADERLESS_QUORUM_KV_HOLDS, "holding", "value")       \
    X(DLAB_LEADERLESS_QUORUM_KV_DELETED, "deleted")              \
    X(DLAB_LEADERLESS_QUORUM_KV_SEVERAL, "siblings", "how many") \
    DLAB_CLIENT_STATES(X, DLAB_LEADERLESS_QUORUM_KV)
/* The notes of clients, followed by those of servers. */
#define DLAB_LEADERLESS_QUORUM_KV_NOTES(X)                                         \
    DLAB_CLIENT_NOTES(X, DLAB_LEADERLESS_QUORUM_KV_NOTE)                           \
    X(DLAB_LEADERLESS_QUORUM_KV_NOTE_HINT, "keeps a hint", "key", "replica")       \
    X(DLAB_LEADERLESS_QUORUM_KV_NOTE_LOST, "replaces an unread write", "value")    \
    X(DLAB_LEADERLESS_QUORUM_KV_NOTE_REFUSED, "refuses: too many siblings", "key") \
    X(DLAB_LEADERLESS_QUORUM_KV_NOTE_BACK, "is back after a crash")                \
    X(DLAB_LEADERLESS_QUORUM_KV_NOTE_TAKES, "takes a write", "value")
/* "versions exact": with dvv or vv_clients, a read returns no sibling that another one has replaced. */
#define DLAB_LEADERLESS_QUORUM_KV_INVARIANTS(X)               \
    X(DLAB_LEADERLESS_QUORUM_KV_LINEARIZABLE, "linearizable") \
    X(DLAB_LEADERLESS_QUORUM_KV_VERSIONS_EXACT, "versions exact")
enum { DLAB_LEADERLESS_QUORUM_KV_REPAIRS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_TIMESTAMPS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_STORAGES(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_HANDOFFS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_COORDINATORS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_CONFLICTS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_POLICIES(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_CONTEXTS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_MESSAGES(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_REQUESTS(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_STATES(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_NOTES(DLAB_CODE) };
enum { DLAB_LEADERLESS_QUORUM_KV_INVARIANTS(DLAB_CODE) };

/* The value and version in a RESULT, FETCHED, STORE or STORED. A WRITE has a version only if its client
 * gives the timestamp. */
static inline uint32_t message_value(const dlab_message *m) { return m->a; }
static inline uint64_t message_version(const dlab_message *m) { return m->b; }

/* The value in a note TAKES. */
static inline uint32_t note_value(const dlab_message *note) { return note->a; }

/* The number of digests in a COMPARE, or of differing keys in a COMPARED. */
static inline uint32_t message_key_count(const dlab_message *m) { return m->a; }

/* The request of a search that the client at `node` send an operation to this server. */
static inline dlab_request client_request(uint32_t node, uint32_t kind, uint32_t server)
{
    return (dlab_request){ .node = node, .kind = kind, .a = server };
}

/* With siblings, the version of a write is its dot: a writer, and the number of the write at that writer. */
static inline uint64_t dot_version(uint32_t writer, uint32_t number)
{
    return (uint64_t)writer << 32 | number;
}
static inline uint32_t dot_writer(uint64_t version) { return (uint32_t)(version >> 32); }
static inline uint32_t dot_number(uint64_t version) { return (uint32_t)version; }

enum {
    DLAB_LEADERLESS_QUORUM_KV_SERVERS_MAX = 64,
    DLAB_LEADERLESS_QUORUM_KV_REPLICAS_MAX = 16,
    DLAB_LEADERLESS_QUORUM_KV_SIBLINGS_MAX = 1000,
    DLAB_LEADERLESS_QUORUM_KV_WIDTH_MAX = 1000 /* entries of a version vector */
};

/* Parameters, as a model holds them: DLAB_GROUP(params, store, dlab_leaderless_quorum_kv_fields). */
typedef struct dlab_leaderless_quorum_kv_params {
    int64_t n, r, w;
    int32_t read_repair, timestamps, coordinator;
    bool write_back, read_from_all, write_to_all;
    bool sloppy;
    double replica_timeout, hint_ttl, handoff_interval, anti_entropy; /* s */
    double write_until;                                               /* s */
    double delete_fraction, gc_grace;
    int32_t conflict, siblings_policy, context;
    int64_t sibling_limit;
    double flush_interval; /* s; 0: before a write is acknowledged */
    dlab_distribution fsync;
    double fsync_lie, fsync_spread;
    int32_t storage, handoff;
    double read_timeout, retry_timeout, failure_timeout, heartbeat_interval; /* s */
    double latency_tolerance, hedge_quantile;
    bool drop_late_writes, drop_late_replies, digest_reads;
} dlab_leaderless_quorum_kv_params;
extern const dlab_field dlab_leaderless_quorum_kv_fields[];

/* Do servers exchange heartbeats? Otherwise they judge each other by the replies to their requests. */
static inline bool leaderless_has_heartbeats(const dlab_leaderless_quorum_kv_params *p)
{
    return isfinite(p->failure_timeout) && isfinite(p->heartbeat_interval);
}

/* The name of a parameter whose value needs the servers' machines (machine.h); NULL if none does. */
const char *dlab_leaderless_quorum_kv_need_of_machines(const dlab_leaderless_quorum_kv_params *p);

/* Check that the parameters fit together, and with this number of servers and these clients. */
int dlab_leaderless_quorum_kv_params_check(const dlab_leaderless_quorum_kv_params *p, int64_t servers,
                                           const dlab_clients *clients, bool has_quorums, dlab_error *err);

/* The settings without those mechanisms that are on by default, but cannot work with the others. */
dlab_leaderless_quorum_kv_params
dlab_leaderless_quorum_kv_in_effect(const dlab_leaderless_quorum_kv_params *given);

/* Planted bugs. */
typedef struct dlab_leaderless_quorum_kv_bugs {
    bool forgets_write_back; /* a read replies before the value it found is on w replicas */
    bool repairs_blindly;    /* a replica takes what a repair brings, even if it is older */
    bool forgets_deletes;    /* a tombstone is dropped at the first access */
    bool counts_hints;       /* a hint counts as an acknowledgement */
    bool ignores_context;    /* no write replaces a sibling, whatever its client had read */
} dlab_leaderless_quorum_kv_bugs;

/* One store; read-only during a run. */
typedef struct dlab_leaderless_quorum_kv {
    dlab_leaderless_quorum_kv_params p;
    uint32_t servers;
    dlab_client_rules clients;
    dlab_leaderless_quorum_kv_bugs bugs;
    bool notes_writes;                      /* a server notes each value that replaces its copy */
    struct leaderless_replicas *replicas;   /* learns which keys the servers change; NULL: nobody counts */
    struct dlab_client_memory *contexts;    /* the clients' version vectors; NULL: they are in their states */
    double value_size;                      /* byte */
    const struct dlab_quorum_rule *quorums; /* NULL: r and w replicas are enough */
    bool pins_replicas;                     /* replica i of every key is on server i */
    bool weighs_flushes;                    /* a periodic flush takes the time of the bytes written since */
    /* Only if a parameter needs machines; see machine.h. */
    struct leaderless_machine *machines;
    struct leaderless_timestamps *timestamps;
    dlab_ctx *ctx;
    int64_t operation_lifetime_ns;
    /* In s, [server, or servers + client group][server]; NULL if all servers are equally near. */
    double *round_trips;
    uint32_t client_groups;
    /* Derived from the members above by dlab_leaderless_quorum_kv_core. */
    uint32_t width, row;             /* entries of a version vector; words of a sibling */
    size_t cell;                     /* bytes of a key */
    size_t hints, live, silent, ops; /* where these begin in the state of a server */
    size_t op, context; /* bytes of an operation; offset of what a client keeps after its dlab_client */
    int64_t grace_ns;
    size_t comparisons;                                      /* where a server tracks its comparisons */
    const struct dlab_leaderless_quorum_kv_monitor *monitor; /* only for the scene; NULL in a search */
} dlab_leaderless_quorum_kv;

extern const dlab_trace_schema dlab_leaderless_quorum_kv_schema;

/* Fill in the derived members of the store, and return its core. The store must outlive the run. */
dlab_core dlab_leaderless_quorum_kv_core(dlab_leaderless_quorum_kv *kv);

/* Keep the clients' version vectors, and what they know of servers, outside their states. For one run; call
 * it before the core is made. */
int dlab_leaderless_quorum_kv_remember(dlab_leaderless_quorum_kv *kv, dlab_ctx *ctx);

/* Describe the store's disks. Returns false if writes are durable at once, so that no disks are needed. */
bool dlab_leaderless_quorum_kv_disks(const dlab_leaderless_quorum_kv_params *p, dlab_disks *disks);

#endif

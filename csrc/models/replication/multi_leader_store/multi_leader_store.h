/* A store with a leader in every site, as one step function: each takes writes at once and tells the others
 * later (MySQL circular replication, Postgres-BDR, CouchDB, DynamoDB global tables; Kleppmann, "Designing
 * Data-Intensive Applications", chapter 5).
 *
 * A site keeps its changes in the order in which it made them, with one position for each key: a key that
 * changes again moves to the end (CouchDB's _changes feed). Each neighbour gets what comes after the position
 * that it has confirmed, so a link that was cut for an hour carries each changed key once. In a ring or a
 * star sites pass on what they receive, as long as it is new to them.
 *
 * Each change carries a version vector for its key: how many writes of each site it takes into account.
 * So a site sees whether one of two values was written by somebody who knew the other one, or whether they
 * conflict (Parker et al., IEEE TSE 9(3), 1983). What then happens is the `resolution`:
 *
 *   lww       the value with the highest timestamp wins, then that of the higher site; the other is lost.
 *   siblings  both are kept until somebody writes the key again.
 *   merge     the site that finds them writes one value that combines them, with a function of the
 *             application (here: the higher one wins, which all sites agree on).
 *   counter   a conflict-free data type: each write adds 1 to a counter, and the version vector is its state.
 *
 * Conflicts are avoided where all writes of a key go through one site, its home. Other sites forward the
 * key's operations to the home, and refuse them while the home does not answer. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_MULTI_LEADER_STORE_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_MULTI_LEADER_STORE_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_MULTI_LEADER_STORE_TOPOLOGIES(X) \
    X(DLAB_MULTI_LEADER_STORE_ALL, "all")     \
    X(DLAB_MULTI_LEADER_STORE_RING, "ring")   \
    X(DLAB_MULTI_LEADER_STORE_STAR, "star")
#define DLAB_MULTI_LEADER_STORE_RESOLUTIONS(X)      \
    X(DLAB_MULTI_LEADER_STORE_LAST_WRITER, "lww")   \
    X(DLAB_MULTI_LEADER_STORE_SIBLINGS, "siblings") \
    X(DLAB_MULTI_LEADER_STORE_MERGE, "merge")       \
    X(DLAB_MULTI_LEADER_STORE_COUNTER, "counter")
#define DLAB_MULTI_LEADER_STORE_TIMESTAMPS(X)       \
    X(DLAB_MULTI_LEADER_STORE_STAMP_CLOCK, "clock") \
    X(DLAB_MULTI_LEADER_STORE_STAMP_HYBRID, "hybrid")
#define DLAB_MULTI_LEADER_STORE_HOMES(X)           \
    X(DLAB_MULTI_LEADER_STORE_HOME_ANY, "any_key") \
    X(DLAB_MULTI_LEADER_STORE_HOME_POPULAR, "popular_keys")
#define DLAB_MULTI_LEADER_STORE_READS(X)          \
    X(DLAB_MULTI_LEADER_STORE_READ_LOCAL, "site") \
    X(DLAB_MULTI_LEADER_STORE_READ_HOME, "home")

#define DLAB_MULTI_LEADER_STORE_MESSAGES(X)                         \
    X(DLAB_MULTI_LEADER_STORE_READ, "read", "key")                  \
    X(DLAB_MULTI_LEADER_STORE_WRITE, "write", "key", "value")       \
    X(DLAB_MULTI_LEADER_STORE_RESULT, "result", "value", "version") \
    X(DLAB_MULTI_LEADER_STORE_CHANGES, "changes", "keys", "up to")  \
    X(DLAB_MULTI_LEADER_STORE_CONFIRM, "confirm", "received", "up to")
#define DLAB_MULTI_LEADER_STORE_TIMERS(X)                 \
    DLAB_CLIENT_TIMERS(X, DLAB_MULTI_LEADER_STORE_TIMER)  \
    X(DLAB_MULTI_LEADER_STORE_TIMER_RESEND, "send again") \
    X(DLAB_MULTI_LEADER_STORE_TIMER_REST, "rest of the changes")
#define DLAB_MULTI_LEADER_STORE_REQUESTS(X) DLAB_CLIENT_REQUESTS(X, DLAB_MULTI_LEADER_STORE_ASK)
#define DLAB_MULTI_LEADER_STORE_APPLIES(X)                             \
    X(DLAB_MULTI_LEADER_STORE_ACCEPTS, "write", "key", "value")        \
    X(DLAB_MULTI_LEADER_STORE_LEARNS, "change of another site", "key") \
    X(DLAB_MULTI_LEADER_STORE_CONFLICTS, "conflict", "key")            \
    X(DLAB_MULTI_LEADER_STORE_SHOWS, "read", "key", "values")
#define DLAB_MULTI_LEADER_STORE_NOTES(X) DLAB_CLIENT_NOTES(X, DLAB_MULTI_LEADER_STORE_NOTE)
#define DLAB_MULTI_LEADER_STORE_STATES(X)                      \
    X(DLAB_MULTI_LEADER_STORE_EMPTY, "empty")                  \
    X(DLAB_MULTI_LEADER_STORE_HOLDS, "holding", "value")       \
    X(DLAB_MULTI_LEADER_STORE_SEVERAL, "siblings", "how many") \
    DLAB_CLIENT_STATES(X, DLAB_MULTI_LEADER_STORE)
/* Sites that know the same writes of a key show the same value of it. A site passes on each write once. */
#define DLAB_MULTI_LEADER_STORE_INVARIANTS(X)                  \
    X(DLAB_MULTI_LEADER_STORE_AGREE, "same_writes_same_value") \
    X(DLAB_MULTI_LEADER_STORE_ONCE, "passed_on_once")          \
    X(DLAB_MULTI_LEADER_STORE_LINEARIZABLE, "linearizable")

enum { DLAB_MULTI_LEADER_STORE_TOPOLOGIES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_RESOLUTIONS(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_TIMESTAMPS(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_HOMES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_READS(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_MESSAGES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_TIMERS(DLAB_CODE) DLAB_MULTI_LEADER_STORE_TIMER_COUNT };
enum { DLAB_MULTI_LEADER_STORE_REQUESTS(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_APPLIES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_NOTES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_STATES(DLAB_CODE) };
enum { DLAB_MULTI_LEADER_STORE_INVARIANTS(DLAB_CODE) };

/* The key of a READ, a WRITE or any output, and the value of a WRITE. */
static inline uint32_t message_key(const dlab_message *message) { return message->a; }
static inline uint32_t written_value(const dlab_message *message) { return (uint32_t)message->b; }

/* The value and version in a RESULT. */
static inline uint32_t result_value(const dlab_message *message) { return message->a; }
static inline uint64_t result_version(const dlab_message *message) { return message->b; }

/* The number of the last change in a CHANGES message, which its CONFIRM repeats. */
static inline uint32_t message_up_to(const dlab_message *message) { return (uint32_t)message->b; }
static inline void set_changes_payload(dlab_message *message, uint32_t keys, uint32_t up_to)
{
    message->a = keys;
    message->b = up_to;
}

/* In a CONFIRM: the sender has received all changes up to this number. */
static inline uint32_t confirmed_change(const dlab_message *message) { return message->a; }

/* Build a request with which a search makes the client at `node` send an operation to this site. */
static inline dlab_request client_request(uint32_t node, uint32_t kind, uint32_t site)
{
    return (dlab_request){ .node = node, .kind = kind, .a = site };
}

/* The set of sites whose writes are concurrent, in an output CONFLICTS. */
static inline uint64_t conflicting_sites(const dlab_message *message) { return message->b; }

/* The number of values that a read returned, in an output SHOWS. */
static inline int64_t shown_values(const dlab_message *message) { return (int64_t)message->b; }

enum { DLAB_MULTI_LEADER_STORE_SITES_MAX = 16 };

/* Parameters, as a model holds them: DLAB_GROUP(params, store, dlab_multi_leader_store_fields). */
typedef struct dlab_multi_leader_store_params {
    int64_t sites;
    int32_t site_topology, resolution, timestamps, home_keys, read_from;
    double home_fraction, timestamp_step, site_timeout;
} dlab_multi_leader_store_params;
extern const dlab_field dlab_multi_leader_store_fields[];
extern const dlab_when dlab_multi_leader_store_conditions[], dlab_multi_leader_store_varying[];

/* Planted bugs. */
typedef struct dlab_multi_leader_store_bugs {
    bool keeps_arrival; /* of two values with the same timestamp the one that arrives later wins */
    bool echoes;        /* a site forwards every change that it receives, even to its origin */
} dlab_multi_leader_store_bugs;

/* One store; read-only during a run. */
typedef struct dlab_multi_leader_store {
    dlab_multi_leader_store_params params;
    dlab_client_rules clients;
    dlab_multi_leader_store_bugs bugs;
    bool persists;        /* false: sites skip disk writes, as no site crashes and no output shows them */
    uint32_t written_max; /* the most keys that are ever written; 0: all */
    /* Derived from the members above by dlab_multi_leader_store_core. */
    uint32_t sites;
    uint32_t slots; /* cells of a site */
    bool sparse;    /* there are fewer cells than keys, and a key gets one when it is first written */
    /* Bytes of a cell; offsets and sizes of the parts of a state. */
    size_t cell_bytes, head_bytes, index_offset, cells_offset, durable, links_offset, slot_keys_offset,
        peers_offset, site_bytes;
    uint32_t batch; /* keys in a message */
    int64_t step_ns, timeout_ns;
    struct multi_leader_recent *recent; /* the writes that a scene lists; NULL unless a run is recorded */
} dlab_multi_leader_store;

extern const dlab_trace_schema dlab_multi_leader_store_schema;

/* Fill in the derived members of the store, and return its core. The store must outlive the run. */
dlab_core dlab_multi_leader_store_core(dlab_multi_leader_store *store);

/* The site that accepts all writes of a key; store->sites if the key has no home. */
uint32_t dlab_multi_leader_store_home(const dlab_multi_leader_store *store, uint32_t key);

/* The store as a search target. It points into itself, so it must not be moved. */
typedef struct dlab_multi_leader_store_search_target {
    dlab_subject target;
    dlab_multi_leader_store store;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_multi_leader_store_search_target;
void dlab_multi_leader_store_search_target_open(dlab_multi_leader_store_search_target *search,
                                                const dlab_multi_leader_store *like, bool linearizable);

/* Make room for the writes that a scene lists. */
int dlab_multi_leader_store_open_scene(dlab_multi_leader_store *store, dlab_ctx *ctx);

#endif

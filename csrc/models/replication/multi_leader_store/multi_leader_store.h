/* A store with a leader in every site, as one step function: each takes writes at once and tells the others
 * later (MySQL circular replication, Postgres-BDR, CouchDB, DynamoDB global tables; Kleppmann, "Designing
 * Data-Intensive Applications", chapter 5).
 *
 * A site keeps its changes in the order in which it made them, one place for each key: a key that changes
 * again moves to the end (CouchDB's _changes feed). Each neighbour gets what comes after the place that it
 * has confirmed, so a link that was cut for an hour carries each changed key once. In a ring or a star sites
 * pass on what they receive, as long as it is new to them.
 *
 * Whatever comes carries a version vector for its key: how many writes of each site it takes into account.
 * So a site sees whether one of two values was written by somebody who knew the other one, or whether they
 * conflict (Parker et al., IEEE TSE 9(3), 1983). What then happens is the `resolution`:
 *
 *   lww       the value with the highest timestamp wins, then that of the higher site; the other is lost.
 *   siblings  both are kept until somebody writes the key again.
 *   merge     the site that finds them writes one value that combines them, with a function of the
 *             application (here: the higher one wins, which all sites agree on).
 *   counter   a conflict-free data type: each write adds 1 to a counter, and the version vector is its state.
 *
 * Conflicts are avoided where all writes of a key go through one site, its home. Sites forward what is not
 * theirs, and refuse it while the home does not answer. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_MULTI_LEADER_STORE_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_MULTI_LEADER_STORE_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_ML_TOPOLOGIES(X) \
    X(DLAB_ML_ALL, "all")     \
    X(DLAB_ML_RING, "ring")   \
    X(DLAB_ML_STAR, "star")
#define DLAB_ML_RESOLUTIONS(X)      \
    X(DLAB_ML_LAST_WRITER, "lww")   \
    X(DLAB_ML_SIBLINGS, "siblings") \
    X(DLAB_ML_MERGE, "merge")       \
    X(DLAB_ML_COUNTER, "counter")
#define DLAB_ML_TIMESTAMPS(X)       \
    X(DLAB_ML_STAMP_CLOCK, "clock") \
    X(DLAB_ML_STAMP_HYBRID, "hybrid")
#define DLAB_ML_HOMES(X)           \
    X(DLAB_ML_HOME_ANY, "any_key") \
    X(DLAB_ML_HOME_POPULAR, "popular_keys")
#define DLAB_ML_READS(X)          \
    X(DLAB_ML_READ_LOCAL, "site") \
    X(DLAB_ML_READ_HOME, "home")

#define DLAB_ML_MESSAGES(X)                         \
    X(DLAB_ML_READ, "read", "key")                  \
    X(DLAB_ML_WRITE, "write", "key", "value")       \
    X(DLAB_ML_RESULT, "result", "value", "version") \
    X(DLAB_ML_CHANGES, "changes", "keys", "up to")  \
    X(DLAB_ML_CONFIRM, "confirm", "received", "up to")
#define DLAB_ML_TIMERS(X)                \
    DLAB_CLIENT_TIMERS(X, DLAB_ML_TIMER) \
    X(DLAB_ML_TIMER_RESEND, "send again")
#define DLAB_ML_REQUESTS(X) DLAB_CLIENT_REQUESTS(X, DLAB_ML_ASK)
#define DLAB_ML_APPLIES(X)                             \
    X(DLAB_ML_ACCEPTS, "write", "key", "value")        \
    X(DLAB_ML_LEARNS, "change of another site", "key") \
    X(DLAB_ML_CONFLICTS, "conflict", "key")            \
    X(DLAB_ML_SHOWS, "read", "key", "values")
#define DLAB_ML_NOTES(X) DLAB_CLIENT_NOTES(X, DLAB_ML_NOTE)
#define DLAB_ML_STATES(X)                      \
    X(DLAB_ML_EMPTY, "empty")                  \
    X(DLAB_ML_HOLDS, "holding", "value")       \
    X(DLAB_ML_SEVERAL, "siblings", "how many") \
    DLAB_CLIENT_STATES(X, DLAB_ML)
/* Sites that know the same writes of a key show the same value of it. A site passes on each write once. */
#define DLAB_ML_INVARIANTS(X)                  \
    X(DLAB_ML_AGREE, "same_writes_same_value") \
    X(DLAB_ML_ONCE, "passed_on_once")          \
    X(DLAB_ML_LINEARIZABLE, "linearizable")

enum { DLAB_ML_TOPOLOGIES(DLAB_CODE) };
enum { DLAB_ML_RESOLUTIONS(DLAB_CODE) };
enum { DLAB_ML_TIMESTAMPS(DLAB_CODE) };
enum { DLAB_ML_HOMES(DLAB_CODE) };
enum { DLAB_ML_READS(DLAB_CODE) };
enum { DLAB_ML_MESSAGES(DLAB_CODE) };
enum { DLAB_ML_TIMERS(DLAB_CODE) DLAB_ML_TIMER_COUNT };
enum { DLAB_ML_REQUESTS(DLAB_CODE) };
enum { DLAB_ML_APPLIES(DLAB_CODE) };
enum { DLAB_ML_NOTES(DLAB_CODE) };
enum { DLAB_ML_STATES(DLAB_CODE) };
enum { DLAB_ML_INVARIANTS(DLAB_CODE) };

enum { DLAB_ML_SITES_MAX = 16 };

/* Parameters, as a model holds them: DLAB_GROUP(params, store, dlab_ml_fields). */
typedef struct dlab_ml_params {
    int64_t sites;
    int32_t site_topology, resolution, timestamps, home_keys, read_from;
    double home_fraction, timestamp_step, site_timeout;
} dlab_ml_params;
extern const dlab_field dlab_ml_fields[];

/* Planted bugs. */
typedef struct dlab_ml_bugs {
    bool keeps_arrival; /* of two values with the same timestamp the one that arrives later wins */
    bool echoes;        /* a site passes on all that it gets, to everybody */
} dlab_ml_bugs;

/* One store; read-only during a run. */
typedef struct dlab_ml {
    dlab_ml_params p;
    dlab_client_rules clients;
    dlab_ml_bugs bugs;
    /* What follows from it: dlab_ml_core. */
    uint32_t sites;
    size_t cell, cells, durable, links, peers, site_bytes; /* bytes of a key; where the parts begin */
    uint32_t batch;                                        /* keys in a message */
    int64_t step_ns, timeout_ns;
} dlab_ml;

extern const dlab_trace_schema dlab_ml_schema;

/* The core of this store, which must outlive the run; fills in what follows from its parameters. */
dlab_core dlab_ml_core(dlab_ml *store);

/* The site that takes all writes of a key; `sites`: each takes its own. */
uint32_t dlab_ml_home(const dlab_ml *store, uint32_t key);

/* For an explorer. It points into itself, so it must not be moved. */
typedef struct dlab_ml_subject {
    dlab_subject subject;
    dlab_ml store;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_ml_subject;
void dlab_ml_subject_open(dlab_ml_subject *s, const dlab_ml *like, bool linearizable);

#endif

/* A store whose data lives in several regions, as one step function for each node.
 *
 * Users enter at the region that their DNS answer names, by default the nearest one. What happens then is
 * the `pattern`:
 *
 *   single_home    one region takes all reads and writes, the others only copy.
 *   read_local     the same for writes; reads are answered where the user enters, and can be stale.
 *   home_per_key   each key has a home: the region where most of its users are.
 *   active_active  every region takes reads and writes; of two writes the later one wins.
 *   quorum         the region where the user enters asks all others and waits for a majority (Attiya,
 *                  Bar-Noy and Dolev, JACM 42(1), 1995; timestamps come from synchronised clocks).
 *
 * A home tells the others after `async_lag`, or waits for `sync_copies` of them before it acknowledges.
 *
 * A controller outside of all regions watches them, as managed failover services do. A region renews a lease
 * with it. When it has been silent for `detect`, the controller gives its keys to the nearest region that is
 * up. The new home first asks all regions that are up for what they have, which also tells the old home to
 * stop: only then does it take writes. A region that comes back copies what it has missed before users are
 * sent there again, and takes its keys back in the same way. (Gray and Cheriton, Leases, SOSP 1989.) */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_MULTI_REGION_H
#define DISTLAB_REPLICATION_MULTI_REGION_MULTI_REGION_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>
#include <distlab/network.h>

#define DLAB_MULTI_REGION_PATTERNS(X)                   \
    X(DLAB_MULTI_REGION_SINGLE_HOME, "single_home")     \
    X(DLAB_MULTI_REGION_READ_LOCAL, "read_local")       \
    X(DLAB_MULTI_REGION_HOME_PER_KEY, "home_per_key")   \
    X(DLAB_MULTI_REGION_ACTIVE_ACTIVE, "active_active") \
    X(DLAB_MULTI_REGION_QUORUM, "quorum")
#define DLAB_MULTI_REGION_REROUTES(X) \
    X(DLAB_MULTI_REGION_REROUTE_NEAREST, "nearest") X(DLAB_MULTI_REGION_REROUTE_SPREAD, "spread")

#define DLAB_MULTI_REGION_MESSAGES(X)                            \
    X(DLAB_MULTI_REGION_READ, "read", "key")                     \
    X(DLAB_MULTI_REGION_WRITE, "write", "key", "value")          \
    X(DLAB_MULTI_REGION_RESULT, "result", "value")               \
    X(DLAB_MULTI_REGION_CHANGE, "change", "key", "version")      \
    X(DLAB_MULTI_REGION_PUT, "put", "client", "phase")           \
    X(DLAB_MULTI_REGION_PUT_DONE, "put done", "client", "phase") \
    X(DLAB_MULTI_REGION_GET, "get", "client", "phase")           \
    X(DLAB_MULTI_REGION_GOT, "got", "client", "phase")           \
    X(DLAB_MULTI_REGION_RENEW, "renew", "caught up", "round")    \
    X(DLAB_MULTI_REGION_GRANT, "grant", "up", "round")           \
    X(DLAB_MULTI_REGION_COPY, "copy", "from key", "round")       \
    X(DLAB_MULTI_REGION_COPIES, "copies", "from key", "round")   \
    X(DLAB_MULTI_REGION_ROUTES, "routes", "up")
#define DLAB_MULTI_REGION_TIMERS(X)                   \
    DLAB_CLIENT_TIMERS(X, DLAB_MULTI_REGION_TIMER)    \
    X(DLAB_MULTI_REGION_TIMER_DNS, "DNS answer")      \
    X(DLAB_MULTI_REGION_TIMER_SHIP, "ship changes")   \
    X(DLAB_MULTI_REGION_TIMER_BEAT, "renew")          \
    X(DLAB_MULTI_REGION_TIMER_WATCH, "watch regions") \
    X(DLAB_MULTI_REGION_TIMER_OPERATORS, "operators") \
    X(DLAB_MULTI_REGION_TIMER_FAILBACK, "failback")
/* Operators ask the controller to give a region up, whether it answers or not, to use it again, and to tell
 * all users which regions are up. */
#define DLAB_MULTI_REGION_REQUESTS(X)                     \
    DLAB_CLIENT_REQUESTS(X, DLAB_MULTI_REGION_ASK)        \
    X(DLAB_MULTI_REGION_FAIL_OVER, "fail over", "region") \
    X(DLAB_MULTI_REGION_FAIL_BACK, "fail back", "region") \
    X(DLAB_MULTI_REGION_ANNOUNCE, "announce routes")
#define DLAB_MULTI_REGION_APPLIES(X)                                   \
    X(DLAB_MULTI_REGION_ACCEPTS, "write", "key", "version")            \
    X(DLAB_MULTI_REGION_ACKNOWLEDGES, "acknowledge", "key", "version") \
    X(DLAB_MULTI_REGION_TAKES, "take over", "home", "epoch")           \
    X(DLAB_MULTI_REGION_CONFLICTS, "conflict", "key", "writes")        \
    X(DLAB_MULTI_REGION_OVERLOADED, "overload", "client")
#define DLAB_MULTI_REGION_NOTES(X)                              \
    DLAB_CLIENT_NOTES(X, DLAB_MULTI_REGION_NOTE)                \
    X(DLAB_MULTI_REGION_NOTE_DOWN, "region is down", "region")  \
    X(DLAB_MULTI_REGION_NOTE_UP, "region is up", "region")      \
    X(DLAB_MULTI_REGION_NOTE_MOVES, "moves home", "home", "to") \
    X(DLAB_MULTI_REGION_NOTE_STUCK, "failover fails", "region")
#define DLAB_MULTI_REGION_STATES(X)                 \
    X(DLAB_MULTI_REGION_SERVES, "serving", "value") \
    X(DLAB_MULTI_REGION_CATCHES_UP, "catching up")  \
    X(DLAB_MULTI_REGION_WATCHES, "watching", "up")  \
    DLAB_CLIENT_STATES(X, DLAB_MULTI_REGION)
/* No region accepts a write of a key after another one has taken the key over. A region that takes a key from
 * one that is up has all writes which that one accepted.
 * A write that a quorum has acknowledged is in most regions. */
#define DLAB_MULTI_REGION_INVARIANTS(X)                     \
    X(DLAB_MULTI_REGION_ONE_HOME, "one_home_at_a_time")     \
    X(DLAB_MULTI_REGION_CAUGHT_UP, "caught_up_at_failback") \
    X(DLAB_MULTI_REGION_MAJORITY, "on_a_majority")          \
    X(DLAB_MULTI_REGION_LINEARIZABLE, "linearizable")

enum { DLAB_MULTI_REGION_PATTERNS(DLAB_CODE) };
enum { DLAB_MULTI_REGION_REROUTES(DLAB_CODE) };
enum { DLAB_MULTI_REGION_MESSAGES(DLAB_CODE) };
enum { DLAB_MULTI_REGION_TIMERS(DLAB_CODE) DLAB_MULTI_REGION_TIMER_COUNT };
enum { DLAB_MULTI_REGION_REQUESTS(DLAB_CODE) };
enum { DLAB_MULTI_REGION_APPLIES(DLAB_CODE) };
enum { DLAB_MULTI_REGION_NOTES(DLAB_CODE) };
enum { DLAB_MULTI_REGION_STATES(DLAB_CODE) };
enum { DLAB_MULTI_REGION_INVARIANTS(DLAB_CODE) };

enum {
    DLAB_MULTI_REGION_REGIONS_MAX = 8,
    DLAB_MULTI_REGION_REGIONS_KNOWN = 6
}; /* KNOWN: of the built-in geography */

/* A row of the table `geography`: a region, and the round trips from it, as a matrix. */
typedef struct dlab_multi_region_place {
    dlab_name name;
    double users, rtt_0, rtt_1, rtt_2, rtt_3, rtt_4, rtt_5, rtt_6, rtt_7;
} dlab_multi_region_place;
extern const dlab_table dlab_multi_region_geography_table;

/* Parameters, as a model holds them: DLAB_GROUP(params, store, dlab_multi_region_fields). */
typedef struct dlab_multi_region_params {
    int64_t regions;
    dlab_ref geography;
    double rtt_scale;
    int32_t pattern;
    int64_t home, sync_copies;
    double async_lag, locality;
    double detect, failover_success, manual_failover, failback_delay, dns_ttl, ttl_ignored, headroom;
    int32_t reroute;
} dlab_multi_region_params;
extern const dlab_field dlab_multi_region_fields[];

/* Planted bugs. */
typedef struct dlab_multi_region_bugs {
    bool unfenced;   /* a home goes on without a lease until it hears of its successor */
    bool unprepared; /* a region that comes back takes its keys without copying what it has missed */
    bool halved;     /* half of the regions, rounded down, count as a majority */
} dlab_multi_region_bugs;

/* One store; read-only during a run. */
typedef struct dlab_multi_region {
    dlab_multi_region_params p;
    dlab_client_rules clients;
    dlab_multi_region_bugs bugs;
    /* What follows from it: dlab_multi_region_open, dlab_mr_core. */
    uint32_t regions, control, first_client; /* nodes: regions, the controller, clients */
    double rtt[DLAB_MULTI_REGION_REGIONS_MAX][DLAB_MULTI_REGION_REGIONS_MAX]; /* s */
    uint8_t nearest[DLAB_MULTI_REGION_REGIONS_MAX]
                   [DLAB_MULTI_REGION_REGIONS_MAX]; /* by round trip, itself first */
    uint32_t users[DLAB_MULTI_REGION_REGIONS_MAX];  /* clients in each region */
    double capacity[DLAB_MULTI_REGION_REGIONS_MAX]; /* requests per second */
    uint8_t place[DLAB_CLIENTS_MAX];                /* of each client */
    bool keeps_address[DLAB_CLIENTS_MAX];           /* it ignores the TTL */
    int64_t lag_ns, detect_ns, lease_ns, beat_ns, ttl_ns, manual_ns, failback_ns;
    size_t durable, region, last, pending, ring, region_bytes, user; /* where the parts of a state begin */
    uint32_t ring_size, chunk;                                       /* changes that wait; keys in a copy */
} dlab_multi_region;

extern const dlab_trace_schema dlab_multi_region_schema;

/* Geography, users, times. `rows`: of the table, none: the built-in one. write_rate: 1/s, of all users. */
int dlab_multi_region_open(dlab_multi_region *store, const dlab_multi_region_place *rows, size_t count,
                           double write_rate, dlab_error *err);

/* The core of an open store, which must outlive the run. */
dlab_core dlab_multi_region_core(dlab_multi_region *store);

/* Add half the round trip to the delay of the links between places, in a world that has just been opened. */
int dlab_multi_region_lay_links(const dlab_multi_region *store, dlab_net *net);

/* The home of a key where nothing has failed; does the pattern have homes? */
uint32_t dlab_multi_region_home(const dlab_multi_region *store, uint32_t key);
static inline bool dlab_multi_region_has_homes(const dlab_multi_region *store)
{
    return store->p.pattern < DLAB_MULTI_REGION_ACTIVE_ACTIVE;
}

/* Acknowledged writes that were gone after a failover, from the ghost of a world. */
uint32_t dlab_multi_region_lost(const void *ghost);

/* Changes that this region has not sent yet, from its state. */
uint32_t dlab_multi_region_unsent(const dlab_multi_region *store, const void *state);

/* The region that a user's requests go to, from the state of a client. */
uint32_t dlab_multi_region_entry(const dlab_multi_region *store, const void *state);

/* Mean latencies without failures, s; delay: one way within a region. */
typedef struct dlab_multi_region_theory {
    double read, write; /* of an average operation */
    double wait;        /* of an average user, for an operation */
    double home_writes; /* per second, at the region `lost` */
    double reads[DLAB_MULTI_REGION_REGIONS_MAX],
        writes[DLAB_MULTI_REGION_REGIONS_MAX]; /* by region of the user */
} dlab_multi_region_theory;
dlab_multi_region_theory dlab_multi_region_latency(const dlab_multi_region *store, double delay,
                                                   uint32_t lost);

/* For an explorer. It points into itself, so it must not be moved. */
typedef struct dlab_multi_region_search_target {
    dlab_subject target;
    dlab_multi_region store;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_multi_region_search_target;
void dlab_multi_region_search_target_open(dlab_multi_region_search_target *s, const dlab_multi_region *like);

#endif

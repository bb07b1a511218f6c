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
 * A controller outside of all regions monitors them, as managed failover services do. A region renews a lease
 * with the controller. When a region has been silent for `detect`, the controller gives that region's keys to
 * the nearest region that is up. Before the new home takes writes, it asks all regions that are up for their
 * data, which also tells the old home to stop. A region that comes back copies what it has missed before
 * users are sent there again, and takes its keys back in the same way. (Gray and Cheriton, Leases, SOSP
 * 1989.) */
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
#define DLAB_MULTI_REGION_TIMERS(X)                     \
    DLAB_CLIENT_TIMERS(X, DLAB_MULTI_REGION_TIMER)      \
    X(DLAB_MULTI_REGION_TIMER_DNS, "DNS answer")        \
    X(DLAB_MULTI_REGION_TIMER_SHIP, "ship changes")     \
    X(DLAB_MULTI_REGION_TIMER_BEAT, "renew")            \
    X(DLAB_MULTI_REGION_TIMER_MONITOR, "watch regions") \
    X(DLAB_MULTI_REGION_TIMER_OPERATORS, "operators")   \
    X(DLAB_MULTI_REGION_TIMER_FAILBACK, "failback")
/* Besides the clients' requests, operators can ask the controller to give up a region whether or not it
 * answers, to use it again, and to tell all users which regions are up. */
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
    X(DLAB_MULTI_REGION_NOTE_STUCK, "failover fails", "region") \
    X(DLAB_MULTI_REGION_NOTE_EARLY, "sends a change early")
#define DLAB_MULTI_REGION_STATES(X)                 \
    X(DLAB_MULTI_REGION_SERVES, "serving", "value") \
    X(DLAB_MULTI_REGION_CATCHES_UP, "catching up")  \
    X(DLAB_MULTI_REGION_MONITORS, "watching", "up") \
    DLAB_CLIENT_STATES(X, DLAB_MULTI_REGION)
/* one_home_at_a_time: no region accepts a write of a key after another has taken the key over.
 * caught_up_at_failback: a region that takes a key from one that is up has all writes that the latter
 * accepted. on_a_majority: a write that a quorum has acknowledged is in a majority of the regions. */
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

/* The key of a READ or WRITE, or of the outputs ACCEPTS and ACKNOWLEDGES; the value of a WRITE. */
static inline uint32_t message_key(const dlab_message *message) { return message->a; }
static inline uint32_t written_value(const dlab_message *message) { return (uint32_t)message->b; }

/* The value of a RESULT; its version, or that of the outputs ACCEPTS and ACKNOWLEDGES. */
static inline uint32_t result_value(const dlab_message *message) { return message->a; }
static inline uint64_t message_version(const dlab_message *message) { return message->b; }

/* Where keys have homes, a version is the home's epoch and the number of writes that the value builds on. */
static inline uint64_t home_version(uint32_t epoch, uint32_t updates)
{
    return (uint64_t)epoch << 32 | updates;
}
static inline uint32_t home_version_epoch(uint64_t version) { return (uint32_t)(version >> 32); }
static inline uint32_t home_version_updates(uint64_t version) { return (uint32_t)version; }

/* The client of a PUT, a GET, their replies or the output OVERLOADED. */
static inline uint32_t message_client(const dlab_message *message) { return message->a; }

/* A PUT or GET and its reply carry a tag of the client's sequence number and the operation's phase. */
static inline uint64_t phase_tag(uint32_t sequence, uint32_t phase)
{
    return (uint64_t)sequence << 2 | phase;
}
static inline uint64_t message_phase_tag(const dlab_message *message) { return message->b; }

/* The round of a RENEW and its GRANT, or of a COPY and its COPIES. */
static inline uint32_t message_round(const dlab_message *message) { return (uint32_t)message->b; }

/* In a RENEW, the version of the map with which the region has caught up; 0 if it has not. */
static inline uint32_t caught_up_version(const dlab_message *message) { return message->a; }

/* The first key of a COPY or COPIES. The latter also has the set of homes that its sender serves. */
static inline uint32_t message_first_key(const dlab_message *message) { return message->a; }
static inline uint64_t copies_payload(uint32_t homes, uint32_t round)
{
    return (uint64_t)homes << 32 | round;
}
static inline uint32_t copies_served_homes(const dlab_message *message)
{
    return (uint32_t)(message->b >> 32);
}

/* The set of regions that are up, in a ROUTES message. */
static inline uint32_t regions_up(const dlab_message *message) { return message->a; }

/* The region of a request FAIL_OVER or FAIL_BACK. */
static inline uint32_t request_region(const dlab_message *message) { return message->a; }

/* In a search: make the user at `node` send an operation to this region. */
static inline dlab_request client_request(uint32_t node, uint32_t kind, uint32_t region)
{
    return (dlab_request){ .node = node, .kind = kind, .a = region };
}

/* An output TAKES has a home, its new epoch, and whether the previous home was up and has sent its copies. */
static inline uint64_t takeover_payload(uint32_t epoch, bool from_other)
{
    return (uint64_t)epoch << 1 | from_other;
}
static inline uint32_t takeover_home(const dlab_message *message) { return message->a; }
static inline uint32_t takeover_epoch(const dlab_message *message) { return (uint32_t)(message->b >> 1); }
static inline bool takeover_from_other(const dlab_message *message) { return (message->b & 1) != 0; }

/* The number of writes in an output CONFLICTS. */
static inline int64_t conflicting_writes(const dlab_message *message) { return (int64_t)message->b; }

/* The most regions in a run, and the number in the built-in geography. */
enum { DLAB_MULTI_REGION_REGIONS_MAX = 8, DLAB_MULTI_REGION_REGIONS_KNOWN = 6 };

/* A row of the table `geography`: a region, and the round trip from it to each region. */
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
extern const dlab_model_rule dlab_multi_region_model_rules[];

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
    bool skips_disk; /* nodes skip disk writes, because no node crashes and no output shows them */
    /* Derived from the members above by dlab_multi_region_open and dlab_multi_region_core. */
    const dlab_multi_region_place *geography; /* NULL: the built-in one */
    uint32_t regions, control, first_client;  /* nodes: regions, the controller, clients */
    double rtt[DLAB_MULTI_REGION_REGIONS_MAX][DLAB_MULTI_REGION_REGIONS_MAX]; /* s */
    /* By region: all regions in order of round trip, itself first. */
    uint8_t nearest[DLAB_MULTI_REGION_REGIONS_MAX][DLAB_MULTI_REGION_REGIONS_MAX];
    uint32_t users[DLAB_MULTI_REGION_REGIONS_MAX];      /* clients in each region */
    double capacity[DLAB_MULTI_REGION_REGIONS_MAX];     /* requests per second */
    uint32_t first_user[DLAB_MULTI_REGION_REGIONS_MAX]; /* clients of a region have consecutive numbers */
    int64_t lag_ns, detect_ns, lease_ns, beat_ns, ttl_ns, manual_ns, failback_ns;
    size_t durable, region_offset, sequences_offset, pending_offset, ring_offset, region_bytes,
        user_offset;      /* where the parts of a state begin */
    uint32_t ring_size;   /* capacity of the queue of unsent changes */
    uint32_t chunk, span; /* the most cells in a COPIES message, and the most keys that it covers */
} dlab_multi_region;

extern const dlab_trace_schema dlab_multi_region_schema;

/* Derive the geography, the users' regions and the times from the parameters. `rows` is the table
 * `geography`; with count 0 the built-in one is used. `write_rate` is that of all users, in 1/s. */
int dlab_multi_region_open(dlab_multi_region *store, const dlab_multi_region_place *rows, size_t count,
                           double write_rate, dlab_error *err);

/* The core of an open store, which must outlive the run. */
dlab_core dlab_multi_region_core(dlab_multi_region *store);

/* Add half the round trip to the delay of the links between places, in a world that has just been opened. */
int dlab_multi_region_lay_links(const dlab_multi_region *store, dlab_net *net);

/* The home of a key while no region has failed. */
uint32_t dlab_multi_region_home(const dlab_multi_region *store, uint32_t key);

/* The region in which a client lives. */
static inline uint32_t dlab_multi_region_place_of(const dlab_multi_region *store, uint32_t client)
{
    uint32_t place = 0;
    for (uint32_t i = 1; i < store->regions; i++) place += client >= store->first_user[i];
    return place;
}

/* Do keys have a home region in this pattern? */
static inline bool dlab_multi_region_has_homes(const dlab_multi_region *store)
{
    return store->p.pattern < DLAB_MULTI_REGION_ACTIVE_ACTIVE;
}

/* Return the number of acknowledged writes that failovers have lost. `ghost` is the world's ghost state, in
 * which the invariant checks count them. */
uint32_t dlab_multi_region_lost(const void *ghost);

/* Return a pointer to a word of the ghost state that is 0 while there are no invariants to check. Pass it as
 * the world's check_when. */
const uint32_t *dlab_multi_region_check_due(const void *ghost);

/* Changes that this region has not sent yet, from its state. */
uint32_t dlab_multi_region_unsent(const dlab_multi_region *store, const void *state);

/* The region that a user's requests go to, from the state of a client. */
uint32_t dlab_multi_region_entry(const dlab_multi_region *store, const void *state);

/* Mean latencies without failures, in s. */
typedef struct dlab_multi_region_theory {
    double read, write; /* of an average operation */
    double wait;        /* the mean latency of a user, averaged over users */
    double home_writes; /* per second, at the region `lost` */
    double longest;     /* the latency of the slowest operation */
    double reads[DLAB_MULTI_REGION_REGIONS_MAX],
        writes[DLAB_MULTI_REGION_REGIONS_MAX]; /* by region of the user */
} dlab_multi_region_theory;

/* The mean latencies in closed form. `delay` is the one-way delay within a region. */
dlab_multi_region_theory dlab_multi_region_latency(const dlab_multi_region *store, double delay,
                                                   uint32_t lost);

/* The store as a search target. It points into itself, so it must not be moved. */
typedef struct dlab_multi_region_search_target {
    dlab_subject target;
    dlab_multi_region store;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_multi_region_search_target;
void dlab_multi_region_search_target_open(dlab_multi_region_search_target *search,
                                          const dlab_multi_region *like);

/* How a search finds each planted bug. */
extern const dlab_recipe dlab_multi_region_recipes[];

#endif

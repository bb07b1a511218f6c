/* A model as a component: a service of services.graph that runs the model's own code in the graph's simulated
 * time, and serves the graph's requests instead of a load of its own. lab.testbed hosts a store in the same
 * way, and also gives it dlab_terms.
 *
 * The model names a dlab_adapter in its descriptor. Its run() then finds a port in its context. It builds
 * everything as usual. Where it would loop over its events, it sets the callbacks of the port and calls
 * dlab_port_serve. The graph starts its next component inside that call, and after the last one it simulates.
 * Then each call returns, and each run() measures and cleans up as usual. So a component keeps its own state,
 * scheduler, random streams, faults and invariants.
 *
 * Whoever has the earliest event goes on; at one instant the graph goes first. The graph acts on what a
 * component tells it only after the callback has returned. Times are in ns. Functions return DLAB_OK, or an
 * error that is in the component's context. examples/components/store.c is a whole component. */
#ifndef DISTLAB_COMPONENT_H
#define DISTLAB_COMPONENT_H
#include <distlab/costs.h>
#include <distlab/model.h>

/* How an access ends. REFUSED: it has certainly not taken effect. UNKNOWN: it may have, or still may.
 * NO_VALUE, only of a call: the callees have done the work of a read, but none of them keeps data. */
enum { DLAB_ACCESS_DONE, DLAB_ACCESS_REFUSED, DLAB_ACCESS_UNKNOWN, DLAB_ACCESS_NO_VALUE };

/* A read or a write of a key. Every key begins with the value 0. */
typedef struct dlab_access {
    uint32_t key, user;
    uint32_t
        value; /* of a write: its request id, counted from 1, which a retry repeats. Of a read: the result */
    bool writes;
    uint8_t outcome;
    int64_t deadline; /* no work on it should begin from this time on; INT64_MAX: none was passed on */
} dlab_access;

/* The equal terms of lab.testbed that a store's fit() translates into its own parameters. Before that, the
 * test bed sets those that have the same name in all stores, such as processing, fsync, links and faults. */
typedef struct dlab_terms {
    int64_t nodes;      /* machines; each has all roles, and machine 0 leads first */
    double value_size;  /* byte */
    double timeout;     /* s after which a client gives up; it must not set a timer of the protocol */
    double round_trip;  /* s; the longest between two machines, or a client and a machine */
    const char *chosen; /* the parameters that the design sets, with spaces between them */
    /* DLAB_READ_PATH_*; UNSTATED: the store's own. fit() gets there by parameters that the design does not
     * set. If traits() then states another path, the test bed refuses the design. */
    int32_t read_path;
} dlab_terms;

/* Does the design set this parameter, even if to its default? */
bool dlab_terms_has_chosen(const dlab_terms *terms, const char *name);

/* A protocol's timeout under these terms: `seconds`, but five round trips or more unless it is chosen. */
double dlab_terms_timeout(const dlab_terms *terms, const char *name, double seconds);

/* Who answers a read: the leader through its log, after it has asked a quorum, under a lease, or unchecked;
 * a quorum of replicas; one replica, unchecked or after it has asked the leader what is committed. */
#define DLAB_READ_PATHS(X)                  \
    X(UNSTATED, "unstated")                 \
    X(LOG, "log")                           \
    X(CONFIRMED_LEADER, "confirmed leader") \
    X(LEASE, "lease")                       \
    X(LEADER, "leader")                     \
    X(QUORUM, "quorum")                     \
    X(REPLICA, "one replica")               \
    X(CONFIRMED_REPLICA, "confirmed replica")

enum {
#define X(code, name) DLAB_READ_PATH_##code,
    DLAB_READ_PATHS(X)
#undef X
};

/* Whether a design promises something. VOIDED: it does, but its faults or clocks break an assumption. */
#define DLAB_PROMISES(X)                 \
    X(DLAB_PROMISE_UNSTATED, "unstated") \
    X(DLAB_PROMISE_GIVEN, "yes")         \
    X(DLAB_PROMISE_NONE, "no")           \
    X(DLAB_PROMISE_VOIDED, "voided")
enum { DLAB_PROMISES(DLAB_CODE) };

/* What the model's `guarantees` promise of an invariant with these parameters; UNSTATED if it has no
 * invariant of this name. */
int32_t dlab_promise_of(const dlab_model *model, const void *params, const dlab_pool *pool,
                        const char *invariant);

/* How a server writes to its disk. ASYNC: in the background, and it confirms after the fsync; SYNC: it waits
 * for each write; BATCHED: it waits, and then writes together what has arrived; TURNS: the same, but it takes
 * in messages meanwhile; DEFERRED: it confirms before the fsync. */
#define DLAB_DISK_USES(X)                 \
    X(DLAB_DISK_USE_UNSTATED, "unstated") \
    X(DLAB_DISK_USE_ASYNC, "async")       \
    X(DLAB_DISK_USE_SYNC, "sync")         \
    X(DLAB_DISK_USE_BATCHED, "batched")   \
    X(DLAB_DISK_USE_TURNS, "turns")       \
    X(DLAB_DISK_USE_DEFERRED, "deferred") \
    X(DLAB_DISK_USE_NONE, "no disk")
enum { DLAB_DISK_USES(DLAB_CODE) };

/* Whether a leader has a feature. */
#define DLAB_LEADER_FEATURES(X)          \
    X(DLAB_FEATURE_UNSTATED, "unstated") \
    X(DLAB_FEATURE_ON, "yes")            \
    X(DLAB_FEATURE_OFF, "no")            \
    X(DLAB_FEATURE_NO_LEADER, "no leader")
enum { DLAB_LEADER_FEATURES(DLAB_CODE) };

/* DLAB_FEATURE_ON or DLAB_FEATURE_OFF, for a member of dlab_traits. */
static inline int32_t dlab_feature_if(bool is_on) { return is_on ? DLAB_FEATURE_ON : DLAB_FEATURE_OFF; }

/* What still differs between stores on equal terms. Times are in s; NaN: the store has no such timer. */
typedef struct dlab_traits {
    double failure_timeout; /* the silence after which a server counts another as failed */
    double heartbeat_interval;
    double retry_timeout; /* after which a client sends its request again */
    int32_t read_path;    /* DLAB_READ_PATH_* */
    int32_t driver;       /* of its clients; set by dlab_driver_state of trial.h */
    /* DLAB_PROMISE_*. Where they stay unstated, the test bed asks dlab_promise_of about the invariants
     * "linearizable" and "acknowledged_writes_kept". */
    int32_t promises_linearizable, promises_durable;
    double copies;        /* machines that store each key */
    int32_t storage;      /* DLAB_DISK_USE_* */
    int32_t batches;      /* DLAB_FEATURE_*: the leader sends together what arrived while it was busy */
    int32_t quorum_check; /* DLAB_FEATURE_*: a leader that hears from no quorum gives up its office */
} dlab_traits;

/* What a graph asks of one component. */
typedef struct dlab_demand {
    int64_t keys, users; /* the key and the user of an access are below these */
    double zipf;
    int64_t connections; /* the row's workers. More accesses are under way only if some were cancelled */
    double read_rate, write_rate; /* 1/s; estimates, without retries and without what caches save */
    double duration;              /* s; an estimate of how long the load lasts */
    bool has_callees;
    bool cold; /* begin with no leader, empty caches and the like; otherwise in the steady state */
    const dlab_terms *terms; /* NULL in a graph */
    /* The accesses come from clients at the sites of the store's map, user u from site u % sites, and
     * `connections` is only a limit. The host measures their latency. False: they come from workers. */
    bool from_sites;
} dlab_demand;

/* What makes a model a component. Lists are names of parameters with spaces between them. */
typedef struct dlab_adapter {
    const char *replaced;          /* its own load and the length of its run: users must not set these */
    const char *replaced_by_calls; /* likewise, if it has callees; may be NULL */
    const char *all_nodes;         /* the node of a fault that strikes the whole service; NULL: "each" */
    bool takes_reads;              /* otherwise reads pass it by */
    bool makes_calls;
    /* Set the replaced parameters, or refuse settings that cannot serve this demand. The model's check()
     * follows. Tables are not filled yet. */
    int (*fit)(void *params, const dlab_demand *demand, dlab_error *err);
    /* State the traits of a fitted row, which come as NaN and unstated. Having this function declares that
     * fit() applies the terms. NULL: lab.testbed sets only the parameters that have its own names, and warns
     * of the others. */
    void (*traits)(const void *params, const dlab_pool *pool, dlab_traits *traits);
    /* Metrics that have no meaning on lab.testbed, such as those of its own clients; may be NULL. The
     * test bed reports neither these nor any that has the name of one of its own. */
    const char *unmeasured;
    /* The parameters whose defaults follow from other settings, as a timeout does from the delay, and the
     * function that gives them these values in a prepared row. Both may be NULL. It is called wherever the
     * model runs, under a host between two calls of fit(). Of the terms, only `chosen` and `read_path` are
     * set; `chosen` also has the parameters that differ from their defaults. */
    const char *dependent;
    void (*set_dependent)(void *params, const dlab_pool *pool, dlab_terms terms);
    /* Integer metrics that are maxima; may be NULL. With shards, the others are added up. */
    const char *maxima;
} dlab_adapter;

/* The adapter of a model; NULL if it cannot be a component. */
static inline const dlab_adapter *dlab_model_adapter(const dlab_model *model) { return model->adapter; }

/* A machine's part in replication. A member is NaN if the store has no such thing. */
typedef struct dlab_replica_status {
    double leads;   /* 1 if it runs and takes itself for the leader, otherwise 0 */
    double lag;     /* entries that it has yet to receive or apply; NaN while it is not a member */
    double is_down; /* 1 or 0 */
    /* The following members are totals since the run began. */
    double election_attempts; /* rounds in which it has asked for votes */
    double leader_changes;    /* times that it has become the leader, other than at the start */
    double logged_entries, fsyncs;
    double client_resends; /* requests that clients have sent to it again after a wait */
    double server_resends; /* entries or requests that other servers have sent to it again */
    double snapshots_sent; /* transfers of a snapshot to it that have begun */
} dlab_replica_status;

/* The component's side of a port. Only `next`, `advance` and `access` are required. */
typedef struct dlab_server {
    void *self;
    /* The time of its next event, or an earlier one; INT64_MAX: it has none. */
    int64_t (*next)(void *self);
    /* Handle events up to and including `until`, but none after one that has set the port's `has_output`. */
    int (*advance)(void *self, int64_t until);
    /* Begin an access, and reply to it exactly once, now or later. It stays where it is until then. */
    int (*access)(void *self, int64_t now, dlab_access *access);
    /* Nobody waits for this access any more. It still needs its reply, which may come at once. */
    int (*cancel)(void *self, int64_t now, dlab_access *access);
    /* One of its calls has ended; required if it makes any. */
    int (*resume)(void *self, int64_t now, void *cookie, const dlab_access *result);
    /* The warm-up is over: measure from now on. */
    int (*measure)(void *self, int64_t now);
    /* The number of acknowledged writes that it has yet to pass on or process. */
    int64_t (*backlog)(void *self);
    bool reports_effects; /* by dlab_port_effect; otherwise a write takes effect when its reply is DONE */
    bool coalesces;       /* it may drop a write in favour of a later one of the same key */
    /* What a machine has done up to `now`; `usage` comes zeroed. False if there is no such machine. */
    bool (*usage)(void *self, int64_t now, uint32_t machine, dlab_usage *usage);
    /* The messages and bytes that servers and clients have sent so far. */
    void (*traffic)(void *self, uint64_t *messages, uint64_t *bytes);
    /* A machine's status now; `status` comes as NaN. Called only if the port has `reads_replicas`. */
    void (*replica)(void *self, uint32_t machine, dlab_replica_status *status);
    /* Is it certain that the servers could acknowledge this write now, if it reached the right one? */
    bool (*takes_write)(void *self, const dlab_access *access);
} dlab_server;

typedef struct dlab_port {
    dlab_demand demand;
    bool has_output;
    int64_t from, until; /* once dlab_port_serve has returned: the arrivals of the measured requests */
    int64_t end;         /* and the end of the run, after backlogs have drained */
    struct dlab_scene *scene;
    const struct dlab_faults *faults; /* the plan that the component has opened, for the graph's scene */
    const struct dlab_port_host *host;
    const char *name; /* of its row, for the account of the run */
    /* The last fault_count rows of its parameter `faults` are these rows of the graph's. */
    const uint32_t *fault_numbers;
    size_t fault_count;
    uint64_t waits; /* accesses that found no idle connection, as counted by the component */
    /* Promises of the host, with which a component can save work. It must behave the same without them. */
    int64_t longest_wait;         /* no deadline is further than this from its access; 0: no promise */
    bool ignores_metrics;         /* the host reads no metric of the component but its violations */
    bool reads_replicas;          /* the host will call the server's `replica` */
    struct dlab_tenancy *tenancy; /* the host's machines, on which a world runs; NULL: it opens its own */
    /* The metrics of another run of this model, which has begun before and ends later. This run then adds to
     * the histograms there, and its own stay empty. NULL: it keeps its own. */
    void *joint_metrics;
} dlab_port;

/* The graph's side; a component uses the functions below. */
typedef struct dlab_port_host {
    int (*serve)(dlab_port *port, const dlab_server *server, dlab_ctx *ctx);
    int (*reply)(dlab_port *port, int64_t now, dlab_access *access);
    int (*call)(dlab_port *port, int64_t now, const dlab_access *access, const dlab_access *cause,
                void *cookie);
    void (*effect)(dlab_port *port, uint32_t value, bool undone);
    int (*fault)(dlab_port *port, int64_t now, uint32_t row, uint32_t node, bool begins);
} dlab_port_host;

/* Serve the graph, and return when its simulation is over. */
static inline int dlab_port_serve(dlab_ctx *ctx, const dlab_server *server)
{
    return ctx->port->host->serve(ctx->port, server, ctx);
}

/* Answer an access. A read that is DONE must have its value. */
static inline int dlab_port_reply(dlab_port *port, int64_t now, dlab_access *access, int outcome)
{
    access->outcome = (uint8_t)outcome;
    return port->host->reply(port, now, access);
}

/* Pass a copy of an access on to the callees; `resume` gets the cookie and the result. `cause` is the
 * unanswered access that waits for it, and hands on its deadline and its trace; NULL: there is none. */
static inline int dlab_port_call(dlab_port *port, int64_t now, const dlab_access *access,
                                 const dlab_access *cause, void *cookie)
{
    return port->host->call(port, now, access, cause, cookie);
}

/* In a component without callees, the write with this value has taken effect once more, or an effect of it
 * has been undone, as by a failover. The second may also be said after dlab_port_serve has returned. */
static inline void dlab_port_effect(dlab_port *port, uint32_t value)
{
    port->host->effect(port, value, false);
}
static inline void dlab_port_undo(dlab_port *port, uint32_t value) { port->host->effect(port, value, true); }

#endif

/* The state of a graph of services while it runs.
 *
 * A call is what a caller wants of a callee; it lasts through all retries. A job is one attempt of a call. It
 * has two sides that end independently: the caller awaits it, and a replica queues it, works on it and makes
 * its calls. A request is a job at the service `clients`, so clients and services call by the same code.
 *
 * Only two chains run within one event: a new attempt down to its queue, and a reply up to its callers. What
 * affects other jobs (a drop from a queue, a cancellation) is sent as an event, even if it takes no time. */
#ifndef DISTLAB_CALL_GRAPH_STATE_H
#define DISTLAB_CALL_GRAPH_STATE_H
#include <distlab/intervals.h>

#include "components/call_graph/call_graph.h"
#include "components/retry/debt.h"
#include "engine/containers/pool.h"
#include "engine/frame/backlog_trend.h"
#include "engine/scene/scene.h"
#include "engine/sim/client_pool.h"
#include "engine/sim/scheduler_inline.h"

#define NEVER INT64_MAX
#define RARELY(condition) __builtin_expect(!!(condition), 0)

enum { BLOCK = 128, OUTSIDE = -1 };

/* The first six are also the priorities of events at one instant; see priority_of in run.c. */
enum {
    EVENT_WORKED,
    EVENT_TIMEOUT,
    EVENT_RETRY,
    EVENT_FAULT,
    EVENT_HEAL,
    EVENT_ARRIVAL,
    EVENT_DELIVER,
    EVENT_REPLY,
    EVENT_CANCEL,
    EVENT_RESUME,
    EVENT_FALLBACK,
    EVENT_DEADLINE,
    EVENT_HEDGE,
    EVENT_CLIENT,
    EVENT_CROWD,
    EVENT_PROBE,
    EVENT_PROBE_FAILS,
    EVENT_SWEEP,
    EVENT_SCALE,
    EVENT_INTERVENE,
    EVENT_COMPONENT_REPLIES,
    EVENT_COMPONENT_CALLS,
    EVENT_COMPONENT_FAULT,
    EVENT_RECONNECT,
    EVENT_CONTENDED_WORK
};

/* The job, call, service or channel that an event is about; NULL for faults and the crowd. */
static inline void *event_target(const dlab_event *e) { return (void *)(uintptr_t)e->a; }

/* The target of EVENT_CLIENT is the number of the client; with a pool, whether the request is measured. */
static inline void *client_target(uint32_t client) { return (void *)(uintptr_t)client; }
static inline uint32_t target_client(const void *target) { return (uint32_t)(uintptr_t)target; }

/* The serial of the job (CANCEL, RESUME), the fault process (FAULT, HEAL), the time at which the request was
 * due (CLIENT), the replica (PROBE, PROBE_FAILS, RECONNECT) or the row of the table (INTERVENE). */
static inline uint64_t event_detail(const dlab_event *e) { return e->b; }

static inline dlab_event fault_event(int64_t time, bool ends, uint32_t node, size_t process)
{
    return (dlab_event){ .time = time, .kind = ends ? EVENT_HEAL : EVENT_FAULT, .node = node, .b = process };
}

/* The state of a job at its replica. STALLED: it is ready to make more calls, but the replica is paused. */
enum { JOB_DONE, JOB_REPLYING, JOB_TRAVELLING, JOB_WAITING, JOB_WORKING, JOB_CALLING, JOB_STALLED };
enum { CALL_TRYING, CALL_BACKING_OFF, CALL_DECIDED };

/* A link of a circular, doubly linked list. The head of the list is a link too. */
typedef struct list_link {
    struct list_link *next, *previous;
} list_link;

#define OWNER(type, member, place) ((type *)(void *)((char *)(place)-offsetof(type, member)))

static inline void list_open(list_link *head) { head->next = head->previous = head; }
static inline bool list_is_empty(const list_link *head) { return head->next == head; }

static inline void list_append(list_link *head, list_link *place)
{
    list_link *last = head->previous;
    place->next = head;
    last->next = place;
    place->previous = last;
    head->previous = place;
}

static inline void list_remove(const list_link *place)
{
    place->previous->next = place->next;
    place->next->previous = place->previous;
}

/* A number with its integral over time (ns). */
typedef struct level {
    int64_t value;
    double area;
    int64_t since;
} level;

static inline double level_area(const level *l, int64_t now)
{
    return l->area + (double)l->value * (double)(now - l->since);
}

static inline void level_add(level *l, int64_t now, int64_t change)
{
    l->area = level_area(l, now);
    l->since = now;
    l->value += change;
}

/* Flags that the jobs of a request inherit. REPEATED: this job or one of its ancestors is a retry or a
 * hedge. PASSED_ON: it carries a write that a component has passed on. */
enum { MEASURED = 1, LOW_PRIORITY = 2, REPEATED = 4, WRITES = 8, PASSED_ON = 16 };

/* Above these flags is the number of the request's client. */
enum { CLIENT_SHIFT = 5 };

/* In a graph with components, they also inherit what the request is about. A read's value comes back up. */
typedef struct item {
    uint32_t key, user, value;
} item;

/* What has happened to a job; all zero at first. */
typedef struct progress {
    int64_t work;                    /* ns that went into its reply, its own and that of its callees */
    int64_t parts;                   /* leaf calls whose results are in its reply */
    double missing;                  /* leaf calls that its reply lacks; a failed call counts with its mean */
    uint32_t made, answered, failed; /* its own calls; failed: with no fallback */
    uint32_t span;                   /* 0: not traced */
    uint16_t link, repeat;           /* its next call: an index into `links`, and a number below `fanout` */
    uint8_t state, outcome, failure;
    bool awaited, routed, trial; /* routed: the guards count it; trial: of a half-open breaker */
    bool has_worker, dimmed, degraded;
    bool stored;   /* a component has answered its read or acknowledged its write */
    bool starting; /* its calls are being made now */
    bool returns;  /* a request whose client may send another one */
} progress;

typedef struct job {
    progress is;
    struct service *service;
    struct replica *replica; /* NULL: none was chosen */
    struct call *call;       /* NULL: it is a request, or makes the calls of a component */
    struct job *next;        /* among the awaited attempts of its call, or among free jobs */
    list_link timer, queued; /* links in its service's list of timeouts and in its replica's queue */
    list_link calls;         /* its calls in progress */
    int64_t sent;
    union {
        int64_t arrived;
        int64_t deadline; /* of a job that makes the calls of a component */
    };
    union {
        int64_t work_end; /* while the replica is paused: the work that is left; see also contention.c */
        int64_t process;  /* of a request, in the history */
        struct exchange *exchange; /* of a job that waits for a component, or makes its calls */
    };
    uint64_t serial;   /* orders timeouts, and identifies the job in a cancellation */
    dlab_handle event; /* its delivery, or the end of its work */
    uint32_t traits;
    item item;
    int64_t waited;   /* for an admission policy: ns until it got a worker; -1: it has not got one */
    uint16_t attempt; /* its number, unless it takes the short path */
    bool admitted;    /* by such a policy, which has yet to hear that it has left */
    int32_t found;    /* for a balancer policy: the jobs at its replica when it arrived */
    uint64_t origin;  /* without a `call`: what the identities of its calls derive from */
} job;

typedef struct call {
    list_link place; /* among the calls of its caller; `next` also links free calls */
    job *caller;
    struct edge *edge;
    int64_t deadline;
    job *attempts;
    dlab_handle timer, expiry; /* timer: of a back-off, a hedge or a fallback */
    uint32_t users;            /* reference count: the caller, and jobs that refer to it */
    int32_t last_replica;
    uint16_t tries;
    uint8_t copies, state;
    bool executed;
    bool operator_rejects; /* by an intervention; it is not retried */

    /* For a retry policy: the start, and the wait before the latest retry. These are not cleared. */
    int64_t began, waited;
    uint32_t caller_actor; /* in a scene; a late reply needs it when the caller's job is already free */
    uint64_t identity;     /* only if the graph identifies calls; see inherent_work.c */
} call;

/* What a retry policy is told about an attempt, whose job may be free by then. */
typedef struct attempt_summary {
    int64_t sent;
    const struct replica *replica; /* NULL: none was chosen */
    uint32_t traits;
} attempt_summary;

typedef struct job_block {
    struct job_block *earlier;
    job *jobs; /* a spaced array of BLOCK jobs */
} job_block;

/* The connections of one balancer; see connections.c. */
typedef struct channel channel;

/* The state that one caller keeps for one callee; see callers.c. */
typedef struct edge {
    struct service *callee;
    struct edge *other_caller; /* the next edge to the same callee */
    int caller;
    int32_t link_count;    /* entries of the caller's `calls` that name this callee */
    int32_t circuit_count; /* none, one, or one for each replica */
    dlab_circuit *circuits;
    dlab_retrier retrier;
    dlab_compartment compartment;
    dlab_throttler throttler;
    double hedges_owed; /* copies that the budget has not yet earned back */
    dlab_balancer *balancer;
    channel *channel; /* of that balancer; NULL: callers keep no connections */
    dlab_rng *rng;
    struct copies *copies; /* of answers, for fallbacks; NULL: none are kept */
    struct edge *earlier;  /* among all open edges of the graph */
    struct edge **members; /* the edges of all clients or calling replicas; NULL: they share this one */
    int32_t member;        /* the client or replica that has this one */
    bool idle;             /* that member has made no call since it started */
    int32_t (*tripped)[2]; /* for a scene, by circuit: members at which it is open, and half open */
} edge;

typedef struct replica {
    int64_t busy, waiting, leaked;
    int64_t enqueued; /* jobs that have had to wait, so far */
    list_link queued;
    double slow, errors, loss, slow_link; /* from its parameters and its faults together */
    int32_t number;
    bool crashed, paused;
    bool running;   /* ready, or removed but still busy */
    bool available; /* as last recorded in the timeline */
    bool blamed;    /* it has failed a call, or was slow */
    dlab_shedder shedder;
    dlab_policy *order; /* of its queue; NULL: a built-in discipline */
    dlab_brownout brownout;
    level used; /* busy workers in this interval */
    dlab_replica_interval *load;
    int64_t answer_by; /* a probe that a pause holds can be answered before this time */
    dlab_handle probe_timeout;
    int64_t deep_timeout; /* of the first deep probe of a caller that this pause has failed; 0: none */
    struct contention *contention; /* NULL: its calls do not slow each other down */
    dlab_backlog_trend backlog_trend;
} replica;

/* Integrals of busy workers and running replicas up to some time. */
typedef struct usage {
    double busy, running;
} usage;

typedef struct service {
    const dlab_service *is;
    const dlab_service_options *has;
    int number;
    uint16_t link_count;
    edge **links;    /* one for each entry of `calls` */
    edge *callers;   /* the first edge to this service */
    double parts[2]; /* mean number of leaf calls in a full reply, by priority */
    int64_t workers, wait_for;
    int64_t timeout, stated_timeout, deadline, hedge_after; /* ns, or NEVER */

    /* Which features are on: a job that needs none of them takes a short path. */
    bool parallel, blocking, propagates, budgeted;
    bool selective; /* not called exactly once each time, or each caller has its own edge */
    bool routed;    /* has guards, a rate limit or a balancer */
    bool remote;    /* messages can take time or get lost */
    bool detailed;  /* work is more than a service time, or single replicas are tracked */
    bool tells;     /* a policy of the user hears of each job that it serves */
    bool forgets;   /* its replicas have their own state for a callee */
    bool reached;   /* an attempt has been sent to it */
    bool watched;   /* it is in the heap of timeouts, or has no timeout */
    const dlab_circuit *failed_circuit; /* a breaker of the user through which a call to it has failed */
    bool circuit_refused;               /* such a breaker has refused a call to it */
    bool pooled;                        /* a scene shows its replicas as one actor */
    bool has_inherent_work;             /* some calls need the same work at each attempt */

    list_link timers; /* awaited attempts; all have the same timeout, so the oldest expires first */
    replica *replicas;
    int32_t capacity, ready;
    int32_t fleet_size; /* `capacity` without the replicas that only an intervention adds */
    level busy, waiting, running, starting;
    int64_t sent, originals; /* attempts of measured requests */
    int64_t arrived, served; /* for the autoscaler */
    int work_next;
    int64_t works[BLOCK];
    dlab_sampler distribution, delay, fallback;
    dlab_rng work_rng, error_rng, link_rng, route_rng, choice_rng, probe_rng;

    dlab_balancer balancer;
    int64_t *present;            /* calls at each replica, for the balancer */
    dlab_latency_log *latencies; /* that the replicas report to a balancer of the user; otherwise NULL */
    dlab_health health;
    dlab_limiter limiter;
    dlab_scaling scaling;
    uint32_t first_node;   /* in the plan of faults */
    bool fails_by_replica; /* each replica is a node of that plan */
    uint64_t probed_by;    /* the latest deep probe that has reached it */

    dlab_service_row *settings; /* with interventions: the copy that `is` and `has` point into */
    double operator_rejects;    /* share of new calls that an intervention rejects */
    double flagged_off;         /* share of calls that a feature flag leaves out */
    dlab_rng admit_rng;
    usage at_start, at_interval;
    int64_t passed; /* attempts that got past the rate limiter in the measured time */
    dlab_spending retries, hedges;
    dlab_service_total *total;
    dlab_service_interval *load;
    struct component *component; /* NULL: it is a plain service */
    uint32_t skipped_by, needs;  /* it is not called for jobs with one of these traits, or without these */
    dlab_backlog_trend backlog_trend;
    channel *channel;  /* of `balancer`; NULL: callers keep no connections */
    channel *channels; /* a list of all channels to it */
} service;

/* Tracks whether the intervals after a disturbance are healthy. Times are in ns. */
typedef struct recovery {
    int64_t end, ended, good; /* this interval: its end, finished requests, and successes */
    int64_t checked_until, unhealthy_until;
    int64_t calm_since; /* end of the last disturbance; -1: none so far */
} recovery;

/* No awaited attempt at this service times out before the one that had this time and serial. */
typedef struct first_timeout {
    int64_t due;
    uint64_t serial;
    service *service;
} first_timeout;

/* The watch for requests that will never be answered; see stalls.c. Times are in ns. */
typedef struct stall_monitor {
    int64_t checked_at, next_check;
    int64_t changes, changed_at; /* beginnings and ends of requests so far, and the time of the latest */
    int64_t awaited_until;       /* the end of the recurring faults that may have caused the silence */
    int64_t quiet_since;         /* the latest change, or the end of a fault that was waited for */
    bool has_stalled;
} stall_monitor;

typedef struct graph {
    dlab_scheduler scheduler;
    dlab_call_graph what;
    dlab_call_metrics *out;
    dlab_ctx *ctx;
    service *services, clients;
    edge *edges, *last_opened;
    int edge_count;
    dlab_faults faults;

    job_block *blocks;
    job *free_jobs;
    list_link *free_calls;
    uint64_t serial, deep_probes;
    int64_t next_timeout;    /* no timeout is earlier */
    first_timeout *timeouts; /* a heap of the watched services */
    size_t timeout_count;

    dlab_arrivals arrivals;
    int64_t gaps[BLOCK], next_arrival;
    int gap_next;
    dlab_sampler pause; /* think time, or the gap between paced requests */
    dlab_rng client_rng, class_rng, trace_rng, sender_rng;
    bool draws_clients; /* it matters which client an open arrival comes from */

    int64_t started, unanswered; /* requests so far; measured ones that have not ended */
    int64_t sent;                /* requests that clients have sent */
    dlab_client_pool *pool;      /* NULL: the load is not pooled */
    int64_t waiting_warmup;      /* requests of the warm-up that wait for a client of the pool */
    int64_t starved;             /* closed load: requests of the warm-up that were open at the last arrival */
    int64_t allowed;             /* all requests, less those of a crowd that is still to come */
    int64_t next_backlog_sample; /* the number of the request at which backlogs are sampled */
    int64_t from, until;         /* the measured time */
    bool counting;               /* the clock is within the measured time */
    bool observed;               /* tables about services, replicas or spans are requested */
    bool follows_jobs;           /* it is observed, or a service tells policies or forgets */
    bool identifies_calls;       /* a service has inherent work */
    int64_t good, tries, refused;
    int64_t ended[2][DLAB_CALL_UNFINISHED]; /* measured requests, by priority and status */
    int64_t degraded, parts;
    double missing;
    double work, useful; /* ns */
    recovery recovery;
    stall_monitor stall;
    int64_t next_interval;
    dlab_load_interval load;
    dlab_intervals intervals, service_intervals, replica_intervals;
    dlab_buffer spans;
    struct composition *system; /* NULL: no service is a component */
} graph;

#endif

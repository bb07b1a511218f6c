/* The state of a graph of services while it runs.
 *
 * A call is what a caller wants of a callee; it lasts through all retries. A job is one attempt of a call. It
 * has two sides that end independently: the caller awaits it, and a replica queues it, works on it and makes
 * its calls. A request is a job at the service `clients`, so clients and services call by the same code.
 *
 * Only two chains run within one event: a new attempt down to its queue, and a reply up to its callers. What
 * affects other jobs (a drop from a queue, a cancellation) is sent as an event, even if it takes no time. */
#ifndef DISTLAB_CALL_GRAPH_INTERNAL_H
#define DISTLAB_CALL_GRAPH_INTERNAL_H
#include <distlab/intervals.h>

#include "components/call_graph/call_graph.h"
#include "engine/containers/pool.h"
#include "engine/scene/scene.h"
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
    EVENT_COMPONENT_FAULT
};

/* The job, call or service that an event is about; NULL for faults, clients and the crowd. */
static inline void *event_target(const dlab_event *e) { return (void *)(uintptr_t)e->a; }

/* The serial of the job (CANCEL, RESUME), the fault process (FAULT, HEAL), the time at which the request was
 * due (CLIENT), the replica (PROBE, PROBE_FAILS) or the row of the table (INTERVENE). */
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
        int64_t work_end;          /* while the replica is paused: the work that is left */
        int64_t process;           /* of a request, in the history */
        struct exchange *exchange; /* of a job that waits for a component, or makes its calls */
    };
    uint64_t serial;   /* orders timeouts, and identifies the job in a cancellation */
    dlab_handle event; /* its delivery, or the end of its work */
    uint32_t traits;
    item item;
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
    uint8_t tries, copies, state;
    bool executed;
    bool operator_rejects; /* by an intervention; it is not retried */
} call;

typedef struct job_block {
    struct job_block *earlier;
    job jobs[BLOCK];
} job_block;

/* The state that one caller keeps for one callee. */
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
    dlab_rng rng;
    struct copies *copies; /* of answers, for fallbacks; NULL: none are kept */
} edge;

typedef struct replica {
    int64_t busy, waiting, leaked;
    list_link queued;
    double slow, errors, loss, slow_link; /* from its parameters and its faults together */
    int32_t number;
    bool crashed, paused;
    bool running;   /* ready, or removed but still busy */
    bool available; /* as last recorded in the timeline */
    bool blamed;    /* it has failed a call, or was slow */
    dlab_shedder shedder;
    dlab_brownout brownout;
    level used; /* busy workers in this interval */
    dlab_replica_interval *load;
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
    bool selective; /* not called exactly once each time */
    bool routed;    /* has guards, a rate limit or a balancer */
    bool remote;    /* messages can take time or get lost */
    bool detailed;  /* work is more than a service time, or single replicas are tracked */
    bool reached;   /* an attempt has been sent to it */
    bool watched;   /* it is in the heap of timeouts, or has no timeout */
    bool pooled;    /* a scene shows its replicas as one actor */

    list_link timers; /* awaited attempts; all have the same timeout, so the oldest expires first */
    replica *replicas;
    int32_t capacity, ready;
    level busy, waiting, running, starting;
    int64_t sent, originals; /* attempts of measured requests */
    int64_t arrived, served; /* for the autoscaler */
    int work_next;
    int64_t works[BLOCK];
    dlab_sampler distribution, delay, fallback;
    dlab_rng work_rng, error_rng, link_rng, route_rng, choice_rng, probe_rng;

    dlab_balancer balancer;
    int64_t *present; /* calls at each replica, for the balancer */
    dlab_health health;
    dlab_limiter limiter;
    dlab_scaling scaling;
    uint32_t first_node; /* in the plan of faults */
    uint64_t probed_by;  /* the latest deep probe that has reached it */

    dlab_service_row *settings; /* with interventions: the copy that `is` and `has` point into */
    double operator_rejects;    /* share of new calls that an intervention rejects */
    double flagged_off;         /* share of calls that a feature flag leaves out */
    dlab_rng admit_rng;
    usage at_start, at_interval;
    dlab_service_total *total;
    dlab_service_interval *load;
    struct component *component; /* NULL: it is a plain service */
    uint32_t skipped_by, needs;  /* it is not called for jobs with one of these traits, or without these */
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

typedef struct graph {
    dlab_scheduler scheduler;
    dlab_call_graph what;
    dlab_call_metrics *out;
    dlab_ctx *ctx;
    service *services, clients;
    edge *edges;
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
    dlab_rng client_rng, class_rng, trace_rng;

    int64_t started, unanswered; /* requests so far; measured ones that have not ended */
    int64_t allowed;             /* all requests, less those of a crowd that is still to come */
    int64_t from, until;         /* the measured time */
    bool counting;               /* the clock is within the measured time */
    bool observed;               /* tables about services, replicas or spans are requested */
    int64_t good, tries, refused;
    int64_t ended[2][DLAB_CALL_UNFINISHED]; /* measured requests, by priority and status */
    int64_t degraded, parts;
    double missing;
    double work, useful; /* ns */
    recovery recovery;
    int64_t next_interval;
    dlab_load_interval load;
    dlab_intervals intervals, service_intervals, replica_intervals;
    dlab_buffer spans;
    struct composition *system; /* NULL: no service is a component */
} graph;

static inline int64_t now_of(const graph *g) { return g->scheduler.now; }
static inline int error_of(const graph *g) { return g->ctx->err.code; }
static inline bool chance(dlab_rng *rng, double p) { return p > 0 && dlab_rng_unit(rng) < p; }

DLAB_SCENE_CALL void dlab_call_graph_show_broken(graph *g, int32_t invariant);

/* Record a violation of the invariant unless the condition holds. */
static inline void check_invariant(graph *g, bool holds, int32_t invariant)
{
    if (!RARELY(!holds)) return;
    dlab_break(&g->out->invariants, invariant);
    if (dlab_recording(g->ctx)) dlab_call_graph_show_broken(g, invariant);
}

static inline void stop_timer(graph *g, dlab_handle *timer)
{
    if (!RARELY(timer->word != 0)) return;
    (void)dlab_cancel(&g->scheduler, *timer);
    timer->word = 0;
}

/* The time at which the caller of a job gives up at the latest. */
static inline int64_t deadline_of(const job *j)
{
    const int64_t timeout = j->service->timeout;
    if (j->call == NULL) return j->deadline;
    return timeout < j->call->deadline - j->sent ? j->sent + timeout : j->call->deadline;
}

static inline bool is_expired(const graph *g, const job *j)
{
    return RARELY(j->service->propagates) && now_of(g) >= deadline_of(j);
}

static inline void release_call(graph *g, call *c)
{
    if (--c->users > 0) return;
    dlab_free_chain_push(&g->free_calls, next, &c->place);
}

static inline void free_job(graph *g, job *j)
{
    if (j->call != NULL) release_call(g, j->call);
    dlab_free_chain_push(&g->free_jobs, next, j);
}

/* open.c: building the graph, and memory for more jobs and calls. */
int dlab_call_graph_open(graph *g);
int dlab_call_graph_more_jobs(graph *g);
int dlab_call_graph_more_calls(graph *g);

/* run.c: requests and the event loop. */

/* Schedule an event about a job, call or service after `wait` ns. `handle` may be NULL. */
int dlab_call_graph_after(graph *g, int64_t wait, uint32_t kind, void *target, uint64_t detail,
                          dlab_handle *handle);
/* Fail the run because simulated time would overflow. */
int dlab_call_graph_fail_time(graph *g);
/* Add a service to the heap of timeouts, with this attempt as its first. */
void dlab_call_graph_track_timeouts(graph *g, const job *j);
int dlab_call_graph_request_ended(graph *g, job *j, int status);
/* The time of the next event, and handling it. A time after `exact_until` may be too early. */
int64_t dlab_call_graph_next_time(graph *g, int64_t exact_until);
int dlab_call_graph_step(graph *g);

/* calls.c: the caller's side. */

/* Start a request that was due at this time. `returns`: its client may send another one afterwards. */
int dlab_call_graph_request(graph *g, uint32_t traits, int64_t due, bool returns);
/* A job at this service that no call has sent. */
job *dlab_call_graph_new_job(graph *g, service *s, uint32_t traits);
/* Make the next calls of a job, or finish the job if none is left. */
int dlab_call_graph_continue(graph *g, job *j);
/* Handle the end of an attempt at its caller: a reply, a timeout or a refusal. */
int dlab_call_graph_attempt_ended(graph *g, job *j, int status);
/* Abandon all calls that a job has in progress. */
int dlab_call_graph_withdraw(graph *g, job *j);
/* Handle the timer of a retry, hedge, fallback or deadline. */
int dlab_call_graph_timer(graph *g, call *c, uint32_t kind);

/* copies.c: the last good answers, which serve as fallbacks. */
int dlab_call_graph_open_copies(graph *g, edge *e);
void dlab_call_graph_save_copy(graph *g, const call *c);
/* Whether the caller of a failed call has a copy that it may use. */
bool dlab_call_graph_use_copy(graph *g, const call *c);
/* Empty the memory of a caller whose replicas have all crashed. */
void dlab_call_graph_lose_copies(graph *g, const service *s);

/* guards.c: throttles, bulkheads, breakers, rate limits and balancing. */

/* Choose a replica for an attempt, and set *wait to the delay of the rate limiter. Returns a call status. */
int dlab_call_graph_route(graph *g, job *j, int64_t *wait);
/* Tell the guards how a routed attempt has ended. */
void dlab_call_graph_update_guards(graph *g, const job *j, int status);

/* work.c: the replica's side. */
int dlab_call_graph_send(graph *g, job *j, int64_t wait);
int dlab_call_graph_send_cancel(graph *g, job *j);
int dlab_call_graph_deliver(graph *g, job *j);
/* The job's own work is done; it goes on with its calls. */
int dlab_call_graph_worked(graph *g, job *j);
/* Count a duplicate if the job's call has taken effect before. */
void dlab_call_graph_executed(graph *g, const job *j);
/* Release the job's worker and reply. */
int dlab_call_graph_finish(graph *g, job *j, int status);
int dlab_call_graph_cancel(graph *g, job *j);
/* Send the reply. It arrives within this call if messages take no time. */
int dlab_call_graph_reply(graph *g, job *j, int status);
/* The reply has arrived at the caller. */
int dlab_call_graph_replied(graph *g, job *j);
/* Add to the numbers of busy workers and waiting jobs of a replica. */
void dlab_call_graph_occupy(graph *g, service *s, replica *r, int64_t busy, int64_t waiting);

/* faults.c */
int dlab_call_graph_open_faults(graph *g);

/* replicas.c: health probes, outlier detection and autoscaling. */
int dlab_call_graph_open_replica_set(graph *g, service *s);
int dlab_call_graph_replica_event(graph *g, service *s, uint32_t kind, int32_t number);
/* Add a row to the timeline if this replica has been ejected or restored. */
void dlab_call_graph_note_health(graph *g, service *s, int32_t number);
/* Add or remove replicas until `ready` of them get calls. */
void dlab_call_graph_resize(graph *g, service *s, int32_t ready);

/* interventions.c */

/* Schedule the interventions of a service, and set its `capacity` to the most replicas it can have. */
int dlab_call_graph_open_interventions(graph *g, service *s);
/* Carry out this row of the table. */
int dlab_call_graph_intervene(graph *g, service *s, size_t number);

/* notes.c: what the tables record of single jobs and changes. Errors stay in the context. */
void dlab_call_graph_note_request(graph *g, job *j);
void dlab_call_graph_note_sent(graph *g, job *j, int status);
void dlab_call_graph_note_arrived(graph *g, const job *j);
void dlab_call_graph_note_began(graph *g, const job *j);
void dlab_call_graph_note_crashed(graph *g, const job *j);
void dlab_call_graph_note_served(graph *g, const job *j);
void dlab_call_graph_note_finished(graph *g, const job *j, int status);
void dlab_call_graph_note_ended(graph *g, const job *j, int status);
void dlab_call_graph_note(graph *g, int32_t event, const service *s, int32_t number, int caller,
                          int64_t value);

/* scene.c: only while a scene is recorded. */
DLAB_SCENE_CALL void dlab_call_graph_show_open(graph *g);
DLAB_SCENE_CALL void dlab_call_graph_show_size(graph *g, const service *s);
DLAB_SCENE_CALL void dlab_call_graph_show_outcome(graph *g, const job *j, int32_t k, bool success);
DLAB_SCENE_CALL void dlab_call_graph_show_sent(graph *g, const job *j, int status);
/* The job is in the queue or has a worker; it has left one of them; its worker is never released. */
DLAB_SCENE_CALL void dlab_call_graph_show_job(graph *g, const job *j);
DLAB_SCENE_CALL void dlab_call_graph_show_left(graph *g, const job *j, const char *place);
DLAB_SCENE_CALL void dlab_call_graph_show_leak(graph *g, const job *j);
DLAB_SCENE_CALL void dlab_call_graph_show_crash(graph *g, const service *s, const replica *r);
/* `delay` is that of the reply; -1: it is lost. */
DLAB_SCENE_CALL void dlab_call_graph_show_reply(graph *g, const job *j, int64_t delay);
DLAB_SCENE_CALL void dlab_call_graph_show_ended(graph *g, const job *j, int status);
DLAB_SCENE_CALL void dlab_call_graph_show_change(graph *g, const dlab_graph_change *change);
DLAB_SCENE_CALL void dlab_call_graph_show_setting(graph *g, const service *s, const dlab_intervention *row);
/* The job goes on without this callee. */
DLAB_SCENE_CALL void dlab_call_graph_show_omitted(graph *g, const job *j, const service *callee,
                                                  const char *reason);
DLAB_SCENE_CALL void dlab_call_graph_show_saved(graph *g, const edge *e, int64_t key);
/* `age` is that of the copy; -1: there is none. */
DLAB_SCENE_CALL void dlab_call_graph_show_copy(graph *g, const call *c, int64_t key, int64_t age, bool used);
DLAB_SCENE_CALL void dlab_call_graph_show_copies_lost(graph *g, const service *s);

/* measure.c: metrics and time series. */
int dlab_call_graph_open_tables(graph *g);
/* Begin or end the measured time. */
void dlab_call_graph_set_measuring(graph *g, bool counting);
/* Record a request that has ended. */
void dlab_call_graph_measure(graph *g, const job *request, int status);
/* Record that a fault, pulse or crowd lasts until this time, from which recovery is measured. */
void dlab_call_graph_disturbed(graph *g, int64_t until);
/* Emit the rows of all intervals that have ended by `time`. */
int dlab_call_graph_emit_intervals(graph *g, int64_t time);
int dlab_call_graph_report(graph *g);

#endif

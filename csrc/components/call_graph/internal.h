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
#include "engine/sim/scheduler_inline.h"

#define NEVER INT64_MAX
#define RARELY(condition) __builtin_expect(!!(condition), 0)

enum { BLOCK = 128, OUTSIDE = -1 };

/* The first six are also the priorities of events at one instant; see priority_of. */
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
    EVENT_INTERVENE
};

/* Where a job is on the replica's side. STALLED: it could go on with its calls, but its replica is paused. */
enum { JOB_DONE, JOB_REPLYING, JOB_TRAVELLING, JOB_WAITING, JOB_WORKING, JOB_CALLING, JOB_STALLED };
enum { CALL_TRYING, CALL_BACKING_OFF, CALL_DECIDED };

/* A place in a circular list. The head of the list is one too. */
typedef struct ring {
    struct ring *next, *previous;
} ring;

#define OWNER(type, member, place) ((type *)(void *)((char *)(place)-offsetof(type, member)))

static inline void ring_open(ring *head) { head->next = head->previous = head; }
static inline bool ring_is_empty(const ring *head) { return head->next == head; }

static inline void ring_append(ring *head, ring *place)
{
    ring *last = head->previous;
    place->next = head;
    last->next = place;
    place->previous = last;
    head->previous = place;
}

static inline void ring_remove(const ring *place)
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

/* What the jobs of a request inherit. repeated: this job, or one above it, is a retry or a copy. */
enum { MEASURED = 1, LOW_PRIORITY = 2, REPEATED = 4 };

/* What has happened to a job; all zero at first. */
typedef struct progress {
    int64_t work;                    /* ns that went into its reply, its own and that of its callees */
    int64_t parts;                   /* innermost calls that its reply has */
    double missing;                  /* and lacks; of a call without a reply, the mean number counts */
    uint32_t made, answered, failed; /* of its own calls; failed: without a substitute */
    uint32_t span;                   /* 0: not traced */
    uint16_t link, repeat;           /* its next call: a place in `links`, and a number below `fanout` */
    uint8_t state, outcome, failure;
    bool awaited, routed, trial; /* routed: the guards count it; trial: of a half-open breaker */
    bool has_worker, dimmed, degraded;
    bool starting; /* its calls are being made now */
    bool returns;  /* a request whose client may send another one */
} progress;

typedef struct job {
    progress is;
    struct service *service;
    struct replica *replica; /* NULL: none was chosen */
    struct call *call;       /* NULL: it is a request */
    struct job *next;        /* among the awaited attempts of its call, or among free jobs */
    ring timer, line;        /* its places among the timeouts of its service and in a queue */
    ring calls;              /* its calls in progress */
    int64_t sent, arrived;
    int64_t work_end;  /* while the replica is paused: the work that is left */
    uint64_t serial;   /* orders timeouts, and identifies the job in a cancellation */
    dlab_handle event; /* its delivery, or the end of its work */
    uint32_t traits;
} job;

typedef struct call {
    ring place; /* among the calls of its caller; `next` also links free calls */
    job *caller;
    struct edge *edge;
    int64_t deadline;
    job *attempts;
    dlab_handle timer, expiry; /* timer: of a back-off, a hedge or a fallback */
    uint32_t users;            /* the caller, and jobs that still refer to it */
    int32_t last_replica;
    uint8_t tries, copies, state;
    bool executed;
    bool turned_away; /* by an intervention; it is not retried */
} call;

typedef struct job_block {
    struct job_block *earlier;
    job jobs[BLOCK];
} job_block;

/* From a caller to a callee, with what the caller remembers. */
typedef struct edge {
    struct service *callee;
    int caller;
    int32_t circuit_count; /* none, one, or one for each replica */
    dlab_circuit *circuits;
    dlab_retrier retrier;
    dlab_compartment compartment;
    dlab_throttler throttler;
    double hedges_owed; /* copies that the budget has not yet earned back */
    dlab_rng rng;
} edge;

typedef struct replica {
    int64_t busy, waiting, leaked;
    ring line;
    double slow, errors, loss, slow_link; /* from its parameters and its faults together */
    int32_t number;
    bool crashed, paused;
    bool running;   /* ready, or removed but still busy */
    bool available; /* as the timeline last said */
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
    double parts[2]; /* mean number of innermost calls in a full reply, by priority */
    int64_t workers, wait_for;
    int64_t timeout, promised_timeout, deadline, hedge_after; /* ns, or NEVER */

    /* Which features are on: a job that needs none of them takes a short path. */
    bool parallel, blocking, propagates, budgeted;
    bool selective; /* not called exactly once each time */
    bool routed;    /* has guards, a rate limit or a balancer */
    bool remote;    /* messages can take time or get lost */
    bool detailed;  /* work is more than a service time, or someone follows single replicas */

    ring timers; /* awaited attempts; all have the same timeout, so the oldest expires first */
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

    dlab_service_row *settings; /* with interventions: the copy that `is` and `has` point into */
    double turned_away;         /* share of new calls */
    dlab_rng admit_rng;

    usage at_start, at_interval;
    dlab_service_total *total;
    dlab_service_interval *load;
} service;

/* Whether the intervals after a disturbance are healthy. Times are in ns. */
typedef struct recovery {
    int64_t end, ended, good; /* of this interval */
    int64_t checked_until, unhealthy_until;
    int64_t calm_since; /* -1: nothing has disturbed the run */
} recovery;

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
    ring *free_calls;
    uint64_t serial;
    int64_t next_timeout; /* no timeout is earlier */

    dlab_arrivals arrivals;
    int64_t gaps[BLOCK], next_arrival;
    int gap_next;
    dlab_sampler pause; /* think time, or the pace of a client */
    dlab_rng client_rng, class_rng, trace_rng;

    int64_t started, unanswered; /* requests so far; measured ones that have not ended */
    int64_t allowed;             /* all requests, less those of a crowd that is still to come */
    int64_t from, until;         /* the measured time */
    bool counting;               /* it is now */
    bool observed;               /* somebody wants tables about services, replicas or spans */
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
} graph;

static inline int64_t now_of(const graph *g) { return g->scheduler.now; }
static inline int error_of(const graph *g) { return g->ctx->err.code; }
static inline bool chance(dlab_rng *rng, double p) { return p > 0 && dlab_rng_unit(rng) < p; }

static inline void demand(graph *g, bool holds, int32_t invariant)
{
    if (RARELY(!holds)) dlab_break(&g->out->invariants, invariant);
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
    return timeout < j->call->deadline - j->sent ? j->sent + timeout : j->call->deadline;
}

static inline bool is_expired(const graph *g, const job *j)
{
    return RARELY(j->service->propagates) && now_of(g) >= deadline_of(j);
}

static inline void release_call(graph *g, call *c)
{
    if (--c->users > 0) return;
    c->place.next = g->free_calls;
    g->free_calls = &c->place;
}

static inline void free_job(graph *g, job *j)
{
    if (j->call != NULL) release_call(g, j->call);
    j->next = g->free_jobs;
    g->free_jobs = j;
}

/* open.c: building the graph, and memory for more jobs and calls. */
int dlab_call_graph_open(graph *g);
int dlab_call_graph_more_jobs(graph *g);
int dlab_call_graph_more_calls(graph *g);

/* run.c: an event about a job, call or service after `wait` ns; `handle` may be NULL. */
int dlab_call_graph_after(graph *g, int64_t wait, uint32_t kind, void *subject, uint64_t detail,
                          dlab_handle *handle);
int dlab_call_graph_fail_time(graph *g);
int dlab_call_graph_request_ended(graph *g, job *j, int status);

/* call_graph.c, the caller's side. go_on: make the next calls of a job, or finish it. hear: an attempt has
 * ended for its caller. withdraw: a job no longer needs its calls. */
int dlab_call_graph_request(graph *g, uint32_t traits, int64_t due, bool returns);
int dlab_call_graph_go_on(graph *g, job *j);
int dlab_call_graph_hear(graph *g, job *j, int status);
int dlab_call_graph_withdraw(graph *g, job *j);
int dlab_call_graph_timer(graph *g, call *c, uint32_t kind);

/* guards.c. route: choose a replica and the wait for the rate limit; the result is a status.
 * learn: tell the guards how a routed attempt has ended. */
int dlab_call_graph_route(graph *g, job *j, int64_t *wait);
void dlab_call_graph_learn(graph *g, const job *j, int status);

/* work.c, the replica's side. reply: at once if messages take no time. replied: it has arrived. */
int dlab_call_graph_send(graph *g, job *j, int64_t wait);
int dlab_call_graph_send_cancel(graph *g, job *j);
int dlab_call_graph_deliver(graph *g, job *j);
int dlab_call_graph_worked(graph *g, job *j);
int dlab_call_graph_finish(graph *g, job *j, int status);
int dlab_call_graph_cancel(graph *g, job *j);
int dlab_call_graph_reply(graph *g, job *j, int status);
int dlab_call_graph_replied(graph *g, job *j);
void dlab_call_graph_occupy(graph *g, service *s, replica *r, int64_t busy, int64_t waiting);

/* faults.c and fleet.c: faults; probes, sweeps for outliers and scaling. */
int dlab_call_graph_open_faults(graph *g);
int dlab_call_graph_open_fleet(graph *g, service *s);
int dlab_call_graph_fleet_event(graph *g, service *s, uint32_t kind, int32_t number);
void dlab_call_graph_note_health(graph *g, service *s, int32_t number);
void dlab_call_graph_resize(graph *g, service *s, int32_t ready);

/* interventions.c. open: also sets the capacity of the service. intervene: carry out one row. */
int dlab_call_graph_open_interventions(graph *g, service *s);
int dlab_call_graph_intervene(graph *g, service *s, size_t number);

/* notes.c: what the tables record of single jobs and changes. Errors stay in the context. */
void dlab_call_graph_note_request(graph *g, job *j);
void dlab_call_graph_note_sent(graph *g, job *j);
void dlab_call_graph_note_arrived(graph *g, const job *j);
void dlab_call_graph_note_began(graph *g, const job *j);
void dlab_call_graph_note_served(graph *g, const job *j);
void dlab_call_graph_note_finished(graph *g, const job *j, int status);
void dlab_call_graph_note_heard(graph *g, const job *j, int status);
void dlab_call_graph_note(graph *g, int32_t event, const service *s, int32_t number, int caller,
                          int64_t value);

/* measure.c. count: the measured time begins or ends. tell: emit the intervals up to `time`. */
int dlab_call_graph_open_tables(graph *g);
void dlab_call_graph_count(graph *g, bool counting);
void dlab_call_graph_measure(graph *g, const job *request, int status);
void dlab_call_graph_disturbed(graph *g, int64_t until);
int dlab_call_graph_tell(graph *g, int64_t time);
int dlab_call_graph_report(graph *g);

#endif

/* The state of the load balancers and their servers during a run. See load_balancer.h. */
#ifndef DISTLAB_SERVICES_LOAD_BALANCER_INTERNAL_H
#define DISTLAB_SERVICES_LOAD_BALANCER_INTERNAL_H
#include <distlab/faults.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "models/services/load_balancer/load_balancer.h"
#include "engine/containers/pool.h"
#include "engine/frame/backlog_trend.h"
#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "engine/sim/scheduler_inline.h"

#define LOAD_BALANCER_INVARIANTS(X) \
    X(READY_BEFORE_TRAFFIC, "ready_before_traffic") X(REQUESTS_CONSERVED, "requests_conserved")

enum { NOTHING_BROKEN, LOAD_BALANCER_INVARIANTS(DLAB_CODE) };
enum { BLOCK = 128 };
enum { ABSENT, STARTING, RUNNING, CLOSING }; /* phases of a server */

struct job;

/* Events of one instant happen in the order in which they were scheduled, timeouts last. */
enum {
    EVENT_ARRIVAL,
    EVENT_PROXIED,
    EVENT_WORKED,
    EVENT_TIMEOUT,
    EVENT_REPORT,
    EVENT_REPORT_ALL,
    EVENT_PROBE,
    EVENT_PROBE_LOST,
    EVENT_SWEEP,
    EVENT_FAULT,
    EVENT_HEAL,
    EVENT_ADD,
    EVENT_ROLLOUT,
    EVENT_STARTED,
    EVENT_SETTLED,
    EVENT_REMOVE,
    EVENT_CLOSE,
    EVENT_KILL,
    EVENT_RETRY,
    EVENT_PROBE_RELEASED
};

/* The job of a PROXIED, RETRY, WORKED or TIMEOUT event. */
static inline uint64_t job_payload(const struct job *j) { return (uintptr_t)j; }
static inline struct job *event_job(const dlab_event *e) { return (struct job *)(uintptr_t)e->a; }
/* The queue length that a REPORT carries. */
static inline int64_t event_queue_length(const dlab_event *e) { return (int64_t)e->a; }
/* The recent latency that a REPORT carries for a user's balancer. */
typedef union latency_payload {
    double seconds;
    uint64_t word;
} latency_payload;
/* The fault process of a FAULT or HEAL event. */
static inline size_t event_fault_process(const dlab_event *e) { return (size_t)e->a; }

/* A server that a request has tried, with retry_untried. */
typedef struct visit {
    struct visit *next;
    int32_t server;
} visit;

typedef struct request {
    int64_t arrival, work; /* ns */
    uint64_t hash;
    int32_t key; /* at layer 4, the connection */
    int32_t balancer, server, tries;
    bool dependent, probe;
    bool stays; /* its next attempt goes to the same server, where the balancer still counts it */
    visit *visits;
    int64_t waited; /* before this attempt, if a policy decides on retries; ns */
} request;

/* An attempt, or a probe, at a server. Jobs never move in memory; an event holds the address of its job. */
typedef struct job {
    request request;
    struct job *next, *previous;
    dlab_handle worked, timer;
    int64_t sent, due; /* ns; while the server is paused, `due` is the work that is left */
    int64_t found;     /* jobs at its server when it arrived */
    bool orphan;
    uint32_t serial; /* its key in a scene */
} job;

typedef struct server {
    job *first, *waiting, *last; /* in order of arrival; those before `waiting` have a worker */
    int64_t busy, busy_since;
    int64_t written_off; /* requests that it will never answer */
    int32_t phase;
    dlab_node_faults faults;               /* counts its crashes and pauses */
    double slow, failing;                  /* from its parameters and its faults together */
    int64_t warm_at, broke_at, ejected_at; /* ns; broke_at is -1 while it has no fault */
    int64_t epoch;                         /* connections of earlier epochs are closed */
    bool listed;                           /* available or on trial at the last census */
    bool retired;                          /* being replaced by the rolling update */
    bool settled;                          /* a replacement that has been ready for min_ready_time */
    bool picked;
    dlab_handle settling;
    dlab_handle held_probe; /* the timeout of a probe that waits outside the queue for a pause to end */
} server;

typedef struct connection {
    int32_t server; /* DLAB_NO_HOST: closed */
    int64_t epoch, expires;
} connection;

typedef struct servers_row {
    int64_t server;
    dlab_ratio calls, utilisation, errors;
    int64_t connections;
} servers_row;

typedef struct load_row {
    double time;
    dlab_ratio offered, goodput, errors, new_traffic;
    dlab_histogram latency;
    int64_t healthy, serving, running;
} load_row;

typedef struct server_load_row {
    double time;
    int64_t server, in_system;
    dlab_ratio calls, errors;
    int64_t healthy;
} server_load_row;

typedef struct events_row {
    double time, latency;
    int64_t balancer, server, attempts;
    bool success;
} events_row;

typedef struct backlog_monitor {
    int64_t first_ns, next_ns;   /* times of the first and of the next sample; INT64_MAX: there is none */
    double batch_size;           /* requests that count as one job of a server's trend */
    dlab_backlog_trend proxies;  /* of the requests that wait for a balancer */
    dlab_backlog_trend *servers; /* of the jobs at each server */
} backlog_monitor;

typedef struct simulation {
    const dlab_load_balancer *p;
    dlab_load_balancer_bugs bugs;
    dlab_load_balancer_metrics *out;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    int64_t from, until; /* the measured time, ns */

    dlab_workload workload;
    dlab_arrivals arrivals;
    dlab_sampler service;
    dlab_zipf zipf;
    dlab_rng work_rng, client_rng, pick_rng, error_rng, probe_rng;
    int64_t gaps[BLOCK], works[BLOCK], next_arrival, unanswered;
    int drawn;

    server *servers;
    int32_t slots;
    int64_t *lengths, *reported;            /* jobs at each server: now, and as the balancers believe */
    dlab_latency_log *logs;                 /* of each server; only for a user's balancer */
    double *latencies, *reported_latencies; /* their estimates, now and as reported; only with info_delay */
    dlab_retrier *retriers;                 /* of each balancer; only for a user's retry policy */
    bool has_policy;
    job *free_jobs;
    visit *free_visits;
    dlab_balancing by_credit; /* see retries.c */
    dlab_balancer *balancers;
    int64_t *proxy_free; /* when each balancer has done its work, ns */
    connection *connections;
    int32_t *homes; /* of each key: 1 + the server of its last request */
    dlab_health health;
    dlab_faults faults;
    int32_t created, settled, retired; /* progress of the rolling update */

    bool changed, panic; /* something has changed since the last census; panic mode at that census */
    int64_t census_at, ejections, long_queues;
    uint32_t serials;
    int64_t picks, covered; /* so far; covered: initial servers that have been picked */
    servers_row *totals;
    load_row load;
    server_load_row *server_loads;
    dlab_intervals intervals, server_intervals;
    backlog_monitor backlogs;
} simulation;

/* Schedule an event. An error stays in the context, where the main loop finds it after the current event. */
static inline dlab_handle after(simulation *sim, int64_t wait, uint32_t kind, int32_t node, uint64_t a)
{
    return dlab_schedule_inline(&sim->scheduler, dlab_later(sim->scheduler.now, wait), kind, (uint32_t)node,
                                a, 0, kind == EVENT_TIMEOUT);
}

static inline void cancel(simulation *sim, dlab_handle handle)
{
    if (handle.word != 0) (void)dlab_cancel_inline(&sim->scheduler, handle);
}

/* Does a policy of the user pick servers or decide on retries? */
static inline bool has_policy(const simulation *sim) { return __builtin_expect(sim->has_policy, 0); }
static inline bool keeps_latencies(const simulation *sim)
{
    return has_policy(sim) && sim->latencies != NULL;
}
static inline bool has_retriers(const simulation *sim) { return has_policy(sim) && sim->retriers != NULL; }

static inline bool accepts(const server *s) { return s->phase == RUNNING && s->faults.crashes == 0; }
static inline bool works(const server *s) { return accepts(s) && s->faults.pauses == 0; }

/* The current time, clamped to the measured time. */
static inline int64_t measured_now(const simulation *sim)
{
    return sim->scheduler.now < sim->from    ? sim->from
           : sim->scheduler.now < sim->until ? sim->scheduler.now
                                             : sim->until;
}

static inline bool dependency_down(const simulation *sim)
{
    const double since = dlab_seconds(sim->scheduler.now) - sim->p->dependency_fails_at;
    return since >= 0 && since < sim->p->dependency_outage;
}

/* requests.c: the balancers' side. */
void dlab_load_balancer_arrive(simulation *sim, int64_t work);
void dlab_load_balancer_connect(simulation *sim, int32_t number, int32_t avoid, int32_t attempt);
void dlab_load_balancer_attempt(simulation *sim, request r);
void dlab_load_balancer_reply(simulation *sim, request r, int64_t sent, int32_t outcome);
void dlab_load_balancer_time_out(simulation *sim, job *j);
void dlab_load_balancer_write_off(simulation *sim);

/* retries.c: whether, where and when a request is tried again. */
static inline bool retryable(const simulation *sim, const request *r, int32_t outcome)
{
    return outcome != DLAB_LOAD_BALANCER_SUCCESS && dlab_load_balancer_retries(sim->p, outcome) &&
           !(sim->p->retry_untried && r->tries >= sim->health.members);
}
static inline bool will_retry(const simulation *sim, const request *r, int32_t outcome)
{
    return retryable(sim, r, outcome) && r->tries < sim->p->max_attempts;
}
/* Prepare the retry. Returns true if it is due at once; otherwise it has been scheduled. */
bool dlab_load_balancer_plan_retry(simulation *sim, request *r, int32_t outcome);
/* Keep the servers that a request has tried from its balancer, or give them back. */
void dlab_load_balancer_hide_visits(simulation *sim, const request *r, bool hidden);
void dlab_load_balancer_free_visits(simulation *sim, visit *first);

/* policies.c: call these only if has_policy. */
int dlab_load_balancer_open_policies(simulation *sim);
/* Tell the policies how an attempt has ended. Returns whether the request is tried again. */
bool dlab_load_balancer_tell_policies(simulation *sim, request *r, int64_t sent, int32_t outcome);

/* servers.c: queues and workers. */

/* A job for this request; NULL after an error. */
job *dlab_load_balancer_new_job(simulation *sim, const request *r);
/* Free a job, and return its request. */
request dlab_load_balancer_free_job(simulation *sim, job *j);
/* Queue a request at its server. Returns false if the queue is full. */
bool dlab_load_balancer_admit(simulation *sim, const request *r, double timeout);
void dlab_load_balancer_worked(simulation *sim, job *j);
void dlab_load_balancer_add_busy(simulation *sim, int32_t i, int64_t workers);
void dlab_load_balancer_drop_all(simulation *sim, int32_t i);
int dlab_load_balancer_open_faults(simulation *sim);

/* control.c: probes, and servers that come and go. */
void dlab_load_balancer_open_control(simulation *sim);
void dlab_load_balancer_control(simulation *sim, const dlab_event *e);
void dlab_load_balancer_probed(simulation *sim, int32_t i, bool passed);

/* backlog.c: queues that keep growing. */
int dlab_load_balancer_open_backlogs(simulation *sim);
/* Take the sample that is due, and report overload after the last one. */
void dlab_load_balancer_sample_backlogs(simulation *sim);

/* scene.c: call these only while a scene is recorded. */
void dlab_load_balancer_show_open(simulation *sim);
/* Which servers exist and which get traffic. */
void dlab_load_balancer_show_servers(simulation *sim);
void dlab_load_balancer_show_connections(simulation *sim, int32_t i);
/* A connection has been opened at a server, or is about to be closed. */
void dlab_load_balancer_show_client(simulation *sim, int32_t number, bool open);
/* All connections of a server end. */
void dlab_load_balancer_show_hang_up(simulation *sim, int32_t i);
/* The queue length that the balancers believe a server to have. */
void dlab_load_balancer_show_report(simulation *sim, int32_t i);
/* The two servers that a balancer is about to compare, if that is its policy. */
void dlab_load_balancer_show_draws(simulation *sim, const dlab_balancer *b, int32_t avoid);
void dlab_load_balancer_show_probe(simulation *sim, int32_t i, bool passed);
void dlab_load_balancer_show_arrival(simulation *sim);
/* An attempt is about to reach its server; `fails`: a gray failure answers it with an error. */
void dlab_load_balancer_show_attempt(simulation *sim, const request *r, bool fails);
/* A job has come to its server, got a worker, or lost its caller. */
void dlab_load_balancer_show_job(simulation *sim, job *j, bool working);
void dlab_load_balancer_show_timeout(simulation *sim, job *j);
void dlab_load_balancer_show_left(simulation *sim, const job *j, bool success);
void dlab_load_balancer_show_finish(simulation *sim, const request *r, bool success);
void dlab_load_balancer_show_event(simulation *sim, int32_t i, const char *text);

#endif

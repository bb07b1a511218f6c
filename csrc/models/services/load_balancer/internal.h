/* What the files of the farm share while it runs. See load_balancer.h. */
#ifndef DISTLAB_SERVICES_LOAD_BALANCER_INTERNAL_H
#define DISTLAB_SERVICES_LOAD_BALANCER_INTERNAL_H
#include <distlab/faults.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "models/services/load_balancer/load_balancer.h"
#include "engine/sim/scheduler_inline.h"

#define FARM_INVARIANTS(X) \
    X(READY_BEFORE_TRAFFIC, "ready_before_traffic") X(REQUESTS_CONSERVED, "requests_conserved")

enum { NOTHING_BROKEN, FARM_INVARIANTS(DLAB_CODE) };
enum { BLOCK = 128 };
enum { ABSENT, STARTING, RUNNING, CLOSING }; /* phases of a server */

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
    EVENT_KILL
};

typedef struct request {
    int64_t arrival, work; /* ns */
    uint64_t hash;
    int32_t key; /* at layer 4, the connection */
    int32_t balancer, server, tries;
    bool dependent, probe;
} request;

/* An attempt, or a probe, at a server. Jobs never move in memory; an event holds the address of its job. */
typedef struct job {
    request request;
    struct job *next, *previous;
    dlab_handle worked, timer;
    int64_t sent, due; /* ns; while the server is paused, `due` is the work that is left */
    bool orphan;
} job;

typedef struct server {
    job *first, *waiting, *last; /* in order of arrival; those before `waiting` have a worker */
    int64_t busy, busy_since;
    int32_t phase, crashes, pauses;
    double slow, failing;
    int64_t warm_at, broke_at, ejected_at; /* ns; broke_at is -1 while it works as it should */
    int64_t epoch;                         /* connections of earlier epochs are closed */
    bool listed, retired, settled; /* available at the last census; being replaced; counts for the update */
    bool picked;
    dlab_handle settling;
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

typedef struct farm {
    const dlab_load_balancer *p;
    dlab_load_balancer_flaws flaws;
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
    int64_t *lengths, *reported; /* jobs at each server: now, and as the balancers believe */
    job *free_jobs;
    dlab_balancer *balancers;
    int64_t *proxy_free; /* when each balancer has done its work, ns */
    connection *connections;
    int32_t *homes; /* of each key: 1 + the server of its last request */
    dlab_health health;
    dlab_faults faults;
    int32_t created, settled, retired; /* progress of the rolling update */

    bool changed, panic; /* since the last census, and at it */
    int64_t census_at, ejections, long_queues;
    int64_t picks, covered; /* so far; covered: initial servers that have been picked */
    servers_row *totals;
    load_row load;
    server_load_row *server_loads;
    dlab_intervals intervals, server_intervals;
} farm;

/* An error stays in the context, where the main loop finds it after the event. */
static inline dlab_handle after(farm *f, int64_t wait, uint32_t kind, int32_t node, uint64_t a)
{
    return dlab_schedule_inline(&f->scheduler, dlab_later(f->scheduler.now, wait), kind, (uint32_t)node, a, 0,
                                kind == EVENT_TIMEOUT);
}

static inline void cancel(farm *f, dlab_handle handle)
{
    if (handle.word != 0) (void)dlab_cancel_inline(&f->scheduler, handle);
}

static inline bool accepts(const server *s) { return s->phase == RUNNING && s->crashes == 0; }
static inline bool works(const server *s) { return accepts(s) && s->pauses == 0; }

/* The present, limited to the measured time. */
static inline int64_t measured_now(const farm *f)
{
    return f->scheduler.now < f->from ? f->from : f->scheduler.now < f->until ? f->scheduler.now : f->until;
}

static inline bool dependency_down(const farm *f)
{
    const double since = dlab_seconds(f->scheduler.now) - f->p->dependency_fails_at;
    return since >= 0 && since < f->p->dependency_outage;
}

/* requests.c: the balancers' side. */
void dlab_load_balancer_arrive(farm *f, int64_t work);
void dlab_load_balancer_connect(farm *f, int32_t number, int32_t avoid);
void dlab_load_balancer_attempt(farm *f, request r);
void dlab_load_balancer_reply(farm *f, request r, int64_t sent, bool success);
void dlab_load_balancer_time_out(farm *f, job *j);

/* servers.c: queues and workers. A new job is NULL after an error; a full queue admits nothing. */
job *dlab_load_balancer_new_job(farm *f, const request *r);
request dlab_load_balancer_free_job(farm *f, job *j);
bool dlab_load_balancer_admit(farm *f, const request *r, double timeout);
void dlab_load_balancer_worked(farm *f, job *j);
void dlab_load_balancer_add_busy(farm *f, int32_t i, int64_t workers);
void dlab_load_balancer_drop_all(farm *f, int32_t i);
int dlab_load_balancer_open_faults(farm *f);

/* control.c: probes, and servers that come and go. */
void dlab_load_balancer_open_control(farm *f);
void dlab_load_balancer_control(farm *f, const dlab_event *e);
void dlab_load_balancer_probed(farm *f, int32_t i, bool passed);

#endif

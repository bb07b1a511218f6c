/* The state of the chain of pods in requests.c, and its events. */
#ifndef DISTLAB_SERVICES_CONTAINER_POD_INTERNAL_H
#define DISTLAB_SERVICES_CONTAINER_POD_INTERNAL_H
#include <distlab/intervals.h>
#include <distlab/scheduler.h>

#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "models/services/container_pod/container_pod.h"
#include "models/services/container_pod/quota.h"
#include "components/fault_timeline/fault_timeline.h"

enum { INBOUND, INSIDE, OUTBOUND, STAGES }; /* of a request in one pod */
enum {
    ARRIVE,
    CONNECTED,
    RAN,
    REFILL,
    SLACK,
    SCRAPE,
    FAULT_BEGINS,
    FAULT_ENDS,
    MOVE,
    REFRESH,
    LOOKED_UP
}; /* events; their node is the hop */

/* ARRIVE, CONNECTED, LOOKED_UP */
static inline int32_t event_request(const dlab_event *e) { return (int32_t)e->a; }
static inline int event_cgroup(const dlab_event *e) { return (int)e->a; }       /* REFILL, SLACK */
static inline int event_container(const dlab_event *e) { return (int)e->a; }    /* RAN */
static inline size_t event_thread(const dlab_event *e) { return (size_t)e->b; } /* RAN */
static inline size_t event_process(const dlab_event *e)
{
    return (size_t)e->a;
} /* FAULT_BEGINS, FAULT_ENDS */

enum { NOBODY = -1, A_SCRAPE = -2 };
enum { OWN, SHARED, LEVELS }; /* the limits above a thread: its container's and its pod's */

typedef struct request {
    int64_t arrival, alone; /* alone: its latency without proxies; -1: it failed there */
    int32_t next, stage;
    int32_t errors, shard; /* in the pod where it is: its failed attempts, and the shard that it calls */
} request;

/* Selects the random streams of one visit. */
static inline uint64_t attempt_key(int32_t id, const request *r)
{
    return (uint64_t)id << 32 | (uint64_t)r->errors << 16 | (uint64_t)r->stage;
}

typedef struct thread {
    struct thread *next; /* among the idle or the throttled ones */
    int32_t request, hop, container;
    int64_t left, running, since, local[LEVELS];
    dlab_handle ran;
} thread;

typedef struct cgroup {
    dlab_cfs cfs;
    thread *first, *last; /* throttled */
    int64_t used, threads;
    bool slack_due;
} cgroup;

typedef struct container {
    thread *threads, *idle;
    int32_t first, last; /* of the queue */
    int64_t held, scrapes, ready_at;
    double backoff;
    int64_t lost_before; /* requests that were in it before this time have been dropped */
    bool shown_down;     /* a scene has yet to show its restart */
} container;

/* What an application has done since the start. */
typedef struct totals {
    int64_t requests, cpu_ns;
} totals;

typedef struct pod_state {
    cgroup groups[POD_GROUPS];
    container containers[POD_WHOLE];
    int64_t *closes_at;    /* ambassador: when the connection to each shard closes */
    int64_t *known;        /* ambassador: the address that it has for each shard */
    totals done, reported; /* adapter: now, and at the last scrape */
    int64_t turns, *seen;  /* adapter: the scrapes that were due; done.requests at each monitor's last one */
    dlab_node_faults faults;
} pod_state;

typedef struct chain {
    const dlab_container_pod_params *p;
    dlab_container_pod_metrics *m; /* NULL: the run without proxies */
    dlab_ctx *ctx;
    dlab_scheduler events;
    dlab_arrivals arrivals;
    dlab_sampler work[POD_WHOLE];
    dlab_purpose work_purpose;
    dlab_rng shard_rng, move_rng;
    int64_t *addresses, last_address; /* of the shards; none is used twice */
    request *requests;
    pod_state *pods;
    int64_t ended;
    double cpu[POD_WHOLE], stopped;
    dlab_faults faults;
    dlab_intervals intervals;
    dlab_container_pod_series_row current;
    dlab_retry_calls *retries;
} chain;

/* proxy.c */
enum { REFUSED = -1 };
int dlab_container_pod_open_duties(chain *c);
/* Whether the attempt that the application has just finished is an error. */
bool dlab_container_pod_errs(chain *c, int32_t id);
/* After such an error, the wait until a sidecar or a library sends the request again; -1: it gives up. */
int64_t dlab_container_pod_retry(chain *c, int32_t id);
/* The time that a call of an ambassador waits for its connection, or REFUSED. */
int64_t dlab_container_pod_call(chain *c, pod_state *at, int32_t id);
/* The time until the next shard moves, and its move. */
int64_t dlab_container_pod_move_gap(chain *c);
void dlab_container_pod_move(chain *c);
/* An ambassador copies all addresses from the registry. */
void dlab_container_pod_refresh(chain *c, pod_state *at);
/* A lookup has ended. Returns false if the ambassador has lost its requests meanwhile. */
bool dlab_container_pod_looked_up(chain *c, pod_state *at);
/* The next monitor scrapes an adapter. Returns whether it is up. */
bool dlab_container_pod_scrape(chain *c, pod_state *at);

/* scene.c: call these only while a scene is recorded. */
void dlab_container_pod_show_open(const chain *c);
/* After each event: the quotas, and the kills and restarts up to now. */
void dlab_container_pod_show_pods(const chain *c);
/* A request reaches the container of its stage, which takes it or not. */
void dlab_container_pod_show_entry(const chain *c, int32_t id, bool taken);
/* What a thread does: "running" or "throttled"; NULL: nothing. */
void dlab_container_pod_show_thread(const chain *c, const thread *t, const char *state);
void dlab_container_pod_show_end(const chain *c, int32_t id, bool served);
/* A period of this control group ends. */
void dlab_container_pod_show_refill(const chain *c, int32_t hop, int which);
/* A container loses its requests. */
void dlab_container_pod_show_drop(const chain *c, const pod_state *at, int which);
/* An ambassador calls a shard; `wait` is as dlab_container_pod_call returns it. */
void dlab_container_pod_show_call(const chain *c, const pod_state *at, int32_t id, int64_t wait);
void dlab_container_pod_show_address(const chain *c, int64_t shard);
void dlab_container_pod_show_routes(const chain *c, const pod_state *at, int64_t changed);
/* An adapter reads its application and gives `answer` to a monitor, which adds `counted` requests. */
void dlab_container_pod_show_scrape(const chain *c, const pod_state *at, int64_t monitor, totals answer,
                                    int64_t counted);
/* Something happens in a container. */
void dlab_container_pod_show_event(const chain *c, const pod_state *at, int which, const char *text);

/* monitor.c: fill the metrics at the end of the run with proxies. */
void dlab_container_pod_measure(const chain *c);

/* Set the metrics that are per second, for the time until now. */
void dlab_container_pod_measure_rates(const chain *c);

#endif

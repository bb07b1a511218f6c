/* The state of a simulation. A call that fails leaves its error in the context, and the run ends after the
 * current event. */
#ifndef DISTLAB_TRANSACTIONS_SAGA_INTERNAL_H
#define DISTLAB_TRANSACTIONS_SAGA_INTERNAL_H
#include <distlab/scheduler.h>

#include "models/transactions/saga/rules.h"

enum { EVENT_ARRIVAL, EVENT_START, EVENT_DELIVER, EVENT_FINISH, EVENT_TIMER, EVENT_RESTART };
enum { EVENT_CRASH = EVENT_RESTART + 1, EVENT_OUTAGE, EVENT_POLL, EVENT_CALLBACK, EVENT_FAULT, EVENT_HEAL };
enum { CENTRE = 0 }; /* the node of the orchestrator, or of whoever starts and watches a choreography */
enum { ROLE_ORCHESTRATOR, ROLE_SERVICE, ROLE_CALLER, ROLE_WATCHDOG };
enum { APPLY_DO, APPLY_UNDO };

/* A saga, and what is measured of it. Times are -1 until they are known. */
typedef struct job {
    saga_state saga;
    dlab_handle timer;
    int64_t started_ns, exposed_ns, moved_ns, ended_ns, known_ns, due_ns, crashed_ns;
    uint32_t key, place, flying, sent; /* place: in the list of active sagas, from 1 */
    bool cut_off;
} job;

/* The write of one step, numbered (saga - 1) * steps + step + 1. Those that stand in a row form a list. */
typedef struct version {
    uint32_t saw, below, above;
    bool stands, dirty;
} version;

/* What the fault plan does to a node at the moment, and to the messages from one node to another. */
typedef struct saga_node {
    int32_t crashes, pauses;
    uint64_t incarnation; /* changes with each crash and each restart of a service */
    double slow;
    dlab_buffer held; /* of dlab_event: what waits until the node runs again */
} saga_node;

typedef struct saga_link {
    double slow, passes[SAGA_ASK]; /* passes: the share of each kind of message that is not lost */
} saga_link;

typedef struct engine {
    const dlab_saga_params *p;
    dlab_saga_metrics *m;
    dlab_saga_bugs bugs;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    dlab_saga_step plan[SAGA_STEPS_MAX];
    dlab_sampler step_time[SAGA_STEPS_MAX], delay, fsync, restart;
    dlab_rng arrivals, times, coins, crashes, callers;
    job *jobs; /* from 1 */
    saga_part *parts;
    version *versions;
    saga_row *rows;
    uint32_t *tops, *locks, *active; /* tops: the latest write that stands in each row */
    int64_t *edges;                  /* messages by sender and receiver */
    dlab_buffer queue;               /* of dlab_event: requests that wait for a worker */
    dlab_faults outages;
    saga_node nodes[SAGA_STEPS_MAX + 1];
    saga_link *links; /* by sender and receiver; NULL without a fault plan */
    size_t head, held;
    uint32_t steps, services, keys, arrived, active_count, open, message_ids, idle_events;
    int64_t busy, faults, deadline_ns, up_ns, polls;
    int64_t window_ns, window_messages, window_polls, window_timers;
    uint64_t tosses;
    dlab_handle next_crash;
    bool down;
} engine;

static inline int64_t now(const engine *e) { return e->scheduler.now; }
static inline int64_t bounded_ns(double seconds) { return seconds < 4e9 ? dlab_ns(seconds) : DLAB_TIME_MAX; }
static inline uint32_t node_of(const engine *e, uint32_t step) { return 1 + step % e->services; }
static inline saga_part *parts_of(const engine *e, uint32_t n)
{
    return e->parts + (size_t)(n - 1) * e->steps;
}
static inline uint32_t write_of(const engine *e, uint32_t n, uint32_t step)
{
    return (n - 1) * e->steps + step + 1;
}
static inline uint32_t writer_of(const engine *e, uint32_t write) { return (write - 1) / e->steps + 1; }
static inline size_t row_index(const engine *e, uint32_t n, uint32_t step)
{
    return (size_t)e->jobs[n].key * e->services + step % e->services;
}

/* At equal times faults and restarts come first, then the messages that waited, then timers. */
static inline dlab_handle plan(engine *e, int64_t wait_ns, uint32_t kind, uint32_t n, uint64_t a, uint64_t b)
{
    const unsigned priority = kind == EVENT_RESTART || kind >= EVENT_FAULT ? 0
                              : kind == EVENT_TIMER || kind == EVENT_POLL  ? 2
                                                                           : 1;
    return dlab_schedule(&e->scheduler, &(dlab_event){ dlab_later(now(e), wait_ns), kind, n, a, b },
                         priority);
}

/* The wait of something that became due during an outage, from the restart on. */
static inline int64_t spread(engine *e, double period)
{
    return bounded_ns(e->p->timer_jitter * period * dlab_rng_unit(&e->callers));
}

/* run.c: a coin that counts towards fault_limit. */
bool dlab_saga_fault(engine *e, unsigned coin, double probability);
/* The orchestrator crashes. After a planned crash it restarts as soon as the fault plan lets it. */
void dlab_saga_crash(engine *e, int32_t point, bool planned);

/* faults.c: schedule the fault plan. */
int dlab_saga_open_faults(engine *e);
/* Keep an event for later if its node has stopped. Returns whether it was kept. */
bool dlab_saga_holds(engine *e, uint32_t node, const dlab_event *event);

/* caller.c: a saga is accepted; it has ended; a poll or a callback is due. */
void dlab_saga_caller_begin(engine *e, uint32_t n);
void dlab_saga_caller_notify(engine *e, uint32_t n);
void dlab_saga_caller_event(engine *e, const dlab_event *event);

/* report.c: a record of the trace. A sending gets a new message number, which is returned. */
uint32_t dlab_saga_trace(engine *e, dlab_trace_row item);
/* Measure an output of the rules that is no message and no timer. */
void dlab_saga_observe(engine *e, uint32_t n, saga_output out);
/* Close the intervals of the table `progress` that end by this time. */
void dlab_saga_advance(engine *e, int64_t time_ns);
/* Fill in the metrics and tables at the end. */
void dlab_saga_check_outcome(engine *e);

#endif

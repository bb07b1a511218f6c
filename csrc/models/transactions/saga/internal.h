/* The state of a simulation. A call that fails leaves its error in the context, and the run ends after the
 * current event. */
#ifndef DISTLAB_TRANSACTIONS_SAGA_INTERNAL_H
#define DISTLAB_TRANSACTIONS_SAGA_INTERNAL_H
#include <distlab/scheduler.h>

#include "engine/containers/ring.h"
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "models/transactions/saga/rules.h"

enum { EVENT_ARRIVAL, EVENT_START, EVENT_DELIVER, EVENT_FINISH, EVENT_TIMER, EVENT_RESTART };
enum { EVENT_CRASH = EVENT_RESTART + 1, EVENT_OUTAGE, EVENT_POLL, EVENT_CALLBACK, EVENT_FAULT, EVENT_HEAL };

/* EVENT_DELIVER and EVENT_FINISH carry a message with its sender. The second payload is the message's id in
  * the trace for a delivery, and the service's incarnation for the end of its work. */
static inline uint64_t message_payload(saga_message m, uint32_t from)
{
    return (uint64_t)from << 32 | (uint32_t)m.round << 16 | (uint32_t)m.step << 8 | m.kind;
}
static inline saga_message event_message(const dlab_event *e)
{
    return (saga_message){ (uint8_t)e->a, (uint8_t)(e->a >> 8), (uint16_t)(e->a >> 16) };
}
static inline uint32_t event_sender(const dlab_event *e) { return (uint32_t)(e->a >> 32); }
static inline uint64_t event_envelope(const dlab_event *e) { return e->a; } /* both, still packed */
static inline int64_t event_trace_id(const dlab_event *e) { return (int64_t)e->b; }
static inline uint64_t event_incarnation(const dlab_event *e) { return e->b; }

/* EVENT_CALLBACK counts its retries. EVENT_FAULT and EVENT_HEAL name a process of the fault plan. */
static inline uint64_t event_retries(const dlab_event *e) { return e->a; }
static inline size_t event_fault_process(const dlab_event *e) { return (size_t)e->a; }

/* The trace row of a dropped message gives the reason in place of the saga. */
static inline void mark_dropped(dlab_trace_row *row, int64_t reason)
{
    row->type = DLAB_TRACE_DROP;
    row->a = reason;
}

enum { CENTRE = 0 }; /* the node of the orchestrator, or of a choreography's watchdog or caller */
enum { ROLE_ORCHESTRATOR, ROLE_SERVICE, ROLE_CALLER, ROLE_WATCHDOG };
enum { APPLY_DO, APPLY_UNDO };

/* A saga, and what is measured of it. Times are -1 until they are known. */
typedef struct job {
    saga_state saga;
    dlab_handle timer;
    int64_t started_ns, exposed_ns, moved_ns, ended_ns, known_ns, due_ns, crashed_ns;
    uint32_t key, place, in_flight, sent; /* place: in the list of active sagas, from 1 */
    bool cut_off;
} job;

/* The write of one step, numbered (saga - 1) * steps + step + 1. A write `stands` until it is compensated.
 * The standing writes of a row form a doubly linked list. */
typedef struct version {
    uint32_t saw, below, above;
    bool stands, dirty;
} version;

/* The current faults of a node. */
typedef struct saga_node {
    dlab_node_faults faults;
    uint64_t incarnation;             /* changes with each crash and each restart of a service */
    DLAB_TYPED_ROWS(dlab_event) held; /* events that wait until the node runs again */
} saga_node;

/* The current faults of the link from one node to another. */
typedef struct saga_link {
    double slow, passes[SAGA_ASK]; /* passes: the share of each kind of message that is not lost */
    bool is_used;                  /* a message has been sent on it */
} saga_link;

typedef struct saga_run {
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
    DLAB_RING(dlab_event) queue;     /* requests that wait for a worker */
    dlab_faults outages;
    saga_node nodes[SAGA_STEPS_MAX + 1];
    saga_link *links; /* by sender and receiver; NULL without a fault plan */
    size_t held;      /* events held at all nodes */
    uint32_t steps, services, keys, arrived, active_count, open, message_ids, idle_events;
    int64_t busy, faults, up_ns, polls;
    int64_t recoveries; /* timeouts of sagas, and their waits for a restart */
    bool hit_recovery_limit;
    uint64_t progress; /* rises when a step is first done or undone, and when a saga stops */
    int64_t window_ns, window_messages, window_polls, window_timers;
    uint64_t tosses;
    uint32_t passed;                      /* for a scene: all sagas up to this one have stopped */
    int64_t entries_shown, changes_shown; /* for a scene: the latest keys of the log and of the changes */
    dlab_handle next_crash;
    bool down;
    dlab_retry_calls *retries;
} saga_run;

static inline int64_t now(const saga_run *e) { return e->scheduler.now; }
static inline int64_t bounded_ns(double seconds) { return seconds < 4e9 ? dlab_ns(seconds) : DLAB_TIME_MAX; }
static inline uint32_t node_of(const saga_run *e, uint32_t step) { return 1 + step % e->services; }
static inline saga_part *parts_of(const saga_run *e, uint32_t n)
{
    return e->parts + (size_t)(n - 1) * e->steps;
}
static inline uint32_t write_of(const saga_run *e, uint32_t n, uint32_t step)
{
    return (n - 1) * e->steps + step + 1;
}
static inline uint32_t writer_of(const saga_run *e, uint32_t write) { return (write - 1) / e->steps + 1; }
static inline size_t row_index(const saga_run *e, uint32_t n, uint32_t step)
{
    return (size_t)e->jobs[n].key * e->services + step % e->services;
}

/* At equal times faults and restarts come first, then the messages that waited, then timers. */
static inline dlab_handle plan(saga_run *e, int64_t wait_ns, uint32_t kind, uint32_t n, uint64_t a,
                               uint64_t b)
{
    const unsigned priority = kind == EVENT_RESTART || kind >= EVENT_FAULT ? 0
                              : kind == EVENT_TIMER || kind == EVENT_POLL  ? 2
                                                                           : 1;
    return dlab_schedule(&e->scheduler, &(dlab_event){ dlab_later(now(e), wait_ns), kind, n, a, b },
                         priority);
}

/* Schedule an event again, unchanged. */
static inline void postpone(saga_run *e, int64_t wait_ns, const dlab_event *event)
{
    plan(e, wait_ns, event->kind, event->node, event->a, event->b);
}

/* A random wait after a restart, for a timer with this period that became due during the outage. */
static inline int64_t spread(saga_run *e, double period)
{
    return bounded_ns(e->p->timer_jitter * period * dlab_rng_unit(&e->callers));
}

/* Toss a coin for a fault that counts towards fault_limit. */
bool dlab_saga_fault(saga_run *e, unsigned coin, double probability);
/* The orchestrator crashes. After a planned crash it restarts as soon as the fault plan lets it. */
void dlab_saga_crash(saga_run *e, int32_t point, bool planned);

/* faults.c: schedule the fault plan. */
int dlab_saga_open_faults(saga_run *e);
/* At the end of a run, warn of the rows that came too late, or whose links have carried no message. */
void dlab_saga_close_faults(const saga_run *e);
/* Keep an event for later if its node has stopped. Returns whether it was kept. */
bool dlab_saga_holds(saga_run *e, uint32_t node, const dlab_event *event);

/* A saga has been accepted: start polling, if its caller polls. */
void dlab_saga_caller_begin(saga_run *e, uint32_t n);
/* A saga has ended: schedule its callback, if it has one. */
void dlab_saga_caller_notify(saga_run *e, uint32_t n);
/* Handle a poll or a callback that is due. */
void dlab_saga_caller_event(saga_run *e, const dlab_event *event);

/* Add a record to the trace. A send gets a new message id, which is returned. */
uint32_t dlab_saga_trace(saga_run *e, dlab_trace_row item);
/* Measure an output of the rules that is neither a message nor a timer. */
void dlab_saga_observe(saga_run *e, uint32_t n, saga_output out);
/* Close the intervals of the table `progress` that end by this time. */
void dlab_saga_advance(saga_run *e, int64_t time_ns);
/* Fill in the metrics and tables at the end. */
void dlab_saga_check_outcome(saga_run *e);

/* For a scene (scene.c): declare its actors; show a record of the trace. */
void dlab_saga_show_open(saga_run *e);
void dlab_saga_show_record(saga_run *e, const dlab_trace_row *row);
/* Show a reply to the caller that is not the result: "accepted", or the "status" that a poll gets. */
void dlab_saga_show_reply(saga_run *e, uint32_t n, const char *kind);
/* Show what a service is doing with a step, or with NULL what has become of it. */
void dlab_saga_show_step(saga_run *e, uint32_t n, uint32_t step, const char *doing);
/* Show what the rules have made of an input. `sends`: their message has left. */
void dlab_saga_show_handled(saga_run *e, const saga_step_context *t, saga_message input, bool sends);

/* A message has reached a node that takes it later. */
static inline void show_waiting(saga_run *e, const dlab_event *event)
{
    if (dlab_recording(e->ctx) && event->kind == EVENT_DELIVER)
        dlab_scene_await(e->ctx->scene, now(e), (uint64_t)event_trace_id(event));
}

#endif

/* The state of a run, shared by the steps of writers, relays and sink tasks. A step that fails leaves its
 * error in the context, and the run ends after that step. */
#ifndef DISTLAB_MESSAGING_OUTBOX_RELAY_INTERNAL_H
#define DISTLAB_MESSAGING_OUTBOX_RELAY_INTERNAL_H
#include <distlab/scheduler.h>

#include "engine/containers/rows.h"
#include "engine/scene/scene.h"
#include "models/messaging/outbox_relay/outbox_relay.h"

/* For rare steps. A component inlines all others into its loop, which is slow to compile. */
#define APART __attribute__((noinline))

/* The value of a row is the number of the change that wrote it, from 1, or one of these. */
enum { VALUE_ORIGINAL = 0, VALUE_ABSENT = -1, VALUE_GARBLED = -2 };
enum { EVENT_ARRIVAL = STEP_COUNT, EVENT_BEGIN, EVENT_CRASH, EVENT_RESTART, EVENT_OUTAGE, EVENT_CALL_ENDED };
enum { COIN_CRASH = DLAB_COIN_OWN, COIN_STALL, COIN_REFUSE, COIN_LOSE_REPLY };
enum { DATABASE_NODE = 0 };

/* The event of a step carries the id of its request in the trace; 0 if there is none. */
static inline uint32_t event_message_id(const dlab_event *e) { return (uint32_t)e->a; }

/* A change, and the writer that makes it. */
typedef struct change {
    int64_t committed_ns, published_ns, dies_ns;
    uint32_t key, copies;
    uint32_t id;                  /* from a sequence, taken under the row lock */
    uint32_t position;            /* in the log of the database, from 1; 0: not committed */
    int32_t previous, waiter;     /* the previous commit on its key; the next waiter for the lock */
    uint16_t done, failures;      /* steps taken; failed attempts to publish */
    bool deletes, applied, ahead; /* ahead: a relay or its writer has yet to send it */
    bool passed;                  /* for a scene: its relay or its table has moved past it */
} change;

/* A key in the database and in the sink. */
typedef struct row {
    int32_t source, sink;
    int32_t latest, holder, last_waiter; /* changes; 0: none */
    uint32_t sink_version, highest_published;
    bool touched, original_applied;
} row;

/* A record in the broker. Snapshot rows that no writer can change are only counted: one record stands for
 * `bulk` of them, and its key is the number of their chunk. */
typedef struct record {
    uint32_t key, version, bulk;
    int32_t change;
    bool first, garbled; /* first: no earlier copy of this event is in the broker */
    bool copied;         /* a row of a snapshot, not an event */
} record;

/* A relay or a sink task. It reads its input in order, and after a crash resumes at the offset `stored`. */
typedef struct reader {
    DLAB_TYPED_ROWS(int32_t) queue;  /* the input of a relay: numbers of changes */
    DLAB_TYPED_ROWS(record) records; /* the input of a sink task: its partition of the broker */
    size_t stored, next, end;        /* next .. end - 1 is the batch of a relay */
    size_t recorded;                 /* `stored` as far as a scene knows */
    uint32_t node, role, last_id, chunks_applied;
    int64_t poll_phase_ns, offset_phase_ns, idle_since_ns;
    uint32_t message; /* the id of its latest request in the trace */
    dlab_handle work, flush;
    dlab_rng crashes;
    bool down, idle;
} reader;

typedef struct snapshot {
    uint32_t chunks, next, stored;
    uint32_t position; /* an initial snapshot shows the table after this many commits */
} snapshot;

typedef struct pipeline {
    const dlab_outbox_params *p;
    dlab_outbox_metrics *m;
    dlab_outbox_bugs bugs;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    dlab_sampler database_delay, transaction_time, broker_delay, restart;
    dlab_rng arrivals, delays, coins;
    change *changes;
    row *rows;
    reader *readers; /* relays, then tasks */
    snapshot snapshot;
    uint32_t relays, reader_count, keys, broker_node, ids, messages;
    uint32_t readable_from; /* the connector has the wrong schema for earlier entries of the log */
    bool traced;            /* for the table or for a scene */
    int64_t arrived, faults;
    int64_t arrivals_end_ns; /* when the last writer starts; 0 until that is known */
    uint64_t progress;       /* rises while changes and snapshots advance */
    int64_t report_ns;       /* when the table `progress` gets its next row */
    uint64_t tosses;
    double queries;
    dlab_fault_timeline *timeline;
    uint32_t fault_nodes;               /* the nodes below this one are in the fault plan */
    bool calls;                         /* the callees of a component take the place of the broker */
    struct outbox_component *component; /* NULL: it runs alone */
    dlab_retry_calls *retries;
} pipeline;

typedef struct attempt {
    bool stored, acknowledged;
} attempt;

static inline int64_t now(const pipeline *s) { return s->scheduler.now; }
static inline uint32_t writer_node(const pipeline *s, int32_t number)
{
    return 1 + (uint32_t)((number - 1) % s->p->writers);
}
static inline int32_t *entries(const reader *relay) { return relay->queue.rows; }
static inline int64_t draw(pipeline *s, const dlab_sampler *time)
{
    return dlab_sample_wait(time, &s->delays);
}
static inline int64_t bounded_ns(double seconds) { return seconds < 4e9 ? dlab_ns(seconds) : DLAB_TIME_MAX; }

/* The first of the times phase, phase + period, ... that is later than `after`. */
static inline int64_t next_tick(int64_t after, int64_t phase, int64_t period)
{
    return after < phase ? phase : after + period - (after - phase) % period;
}

/* Schedule an event. `who` is the number of a change, or the index of a reader. */
static inline dlab_handle schedule(pipeline *s, int64_t wait_ns, uint32_t kind, uint32_t who,
                                   uint32_t message)
{
    return dlab_schedule(&s->scheduler, &(dlab_event){ dlab_later(now(s), wait_ns), kind, who, message, 0 },
                         0);
}
static inline void schedule_work(pipeline *s, reader *r, int64_t wait_ns, uint32_t step, uint32_t message)
{
    r->work = schedule(s, wait_ns, step, (uint32_t)(r - s->readers), message);
}

/* Change the source or the sink of a row, and keep count of the rows in which they differ. */
static inline void set_value(pipeline *s, row *r, int32_t *side, int32_t value)
{
    s->m->divergent_keys -= r->source != r->sink;
    *side = value;
    s->m->divergent_keys += r->source != r->sink;
}

/* run.c */

/* Start all processes. */
void dlab_outbox_start(pipeline *s);
/* Take the step of an event that is not postponed. */
void dlab_outbox_handle(pipeline *s, const dlab_event *e);
/* Stop a relay or a task because of a crash in the fault plan. */
void dlab_outbox_begin_outage(pipeline *s, reader *r);
/* Set query_rate for the time until now. */
void dlab_outbox_measure_load(pipeline *s);

/* component.c. Call all but the first only in a component. */

/* Serve a graph instead of `events`. The result is whether all work was done in the end. */
bool dlab_outbox_serve(pipeline *s);
/* The time for which a step waits for a node that is not up, before it looks again. */
int64_t dlab_outbox_wait_for_change(const pipeline *s, dlab_node_state node);
/* A change has been committed, or its writer has finished or given up. */
void dlab_outbox_committed(pipeline *s, int32_t number);
void dlab_outbox_writer_ended(pipeline *s, int32_t number);
/* A change has taken effect in the sink. */
void dlab_outbox_applied(const pipeline *s, int32_t number);
/* Seconds until the deadline of a writer's request. */
double dlab_outbox_time_left(pipeline *s, int32_t number);
/* Publish to the callees: the event of a writer, or what they have not confirmed of a relay's batch. */
void dlab_outbox_call_for_writer(pipeline *s, int32_t number);
void dlab_outbox_call_for_relay(pipeline *s, reader *r);
/* A relay has lost its memory. */
void dlab_outbox_forget_batch(pipeline *s, const reader *r);

/* faults.c */

/* Toss the coin that decides whether a process of this role crashes at its current step. */
bool dlab_outbox_crashes(pipeline *s, uint32_t role);
/* Draw the time in ns until a process crashes because of crash_rate. */
int64_t dlab_outbox_lifetime(const pipeline *s, uint32_t role, dlab_rng *rng);
/* Count and trace a crash before a step. */
void dlab_outbox_crashed(pipeline *s, uint32_t node, uint32_t step);
/* Draw the time of a node's step, including a stall if there is one. */
int64_t dlab_outbox_delay(pipeline *s, uint32_t node, const dlab_sampler *time);

/* How many times as long the work of a node takes now. */
double dlab_outbox_slowness(const pipeline *s, uint32_t node);

/* If an event needs a node that the fault plan has stopped, schedule it again and return true. */
bool dlab_outbox_postpones(pipeline *s, const dlab_event *e);
/* Decide whether the broker stores a request, and whether its reply arrives. */
attempt dlab_outbox_attempt(pipeline *s);

/* report.c */

/* Add a record to the trace, and return its message id. A send gets a new id. */
uint32_t dlab_outbox_trace(pipeline *s, dlab_trace_row item);
/* Trace a message that takes no time. */
void dlab_outbox_trace_instant(pipeline *s, uint32_t step, uint32_t from, uint32_t to, int64_t a, int64_t b);
/* Write a row of the table `progress`. */
void dlab_outbox_emit_progress(pipeline *s);
/* Do so after the last step of the first instant in each interval. */
static inline void report_progress(pipeline *s)
{
    if (now(s) < s->report_ns || dlab_peek(&s->scheduler) <= now(s)) return;
    dlab_outbox_emit_progress(s);
    s->report_ns = next_tick(now(s), 0, dlab_ns(s->p->progress_interval));
}
/* Fill in the metrics and check the invariants at the end of the run. */
void dlab_outbox_report(pipeline *s, bool at_rest);

/* scene.c. Call these only while a scene is recorded. */

static inline bool recording(const pipeline *s) { return dlab_recording(s->ctx); }

/* Declare the actors and their links. */
void dlab_outbox_show_nodes(const pipeline *s);
/* Show a record of the trace. */
void dlab_outbox_show_record(const pipeline *s, const dlab_trace_row *item);
/* A writer has locked and written its row, or has given up before the commit. */
void dlab_outbox_show_draft(const pipeline *s, int32_t number);
void dlab_outbox_show_rollback(const pipeline *s, int32_t number);
/* A change has been committed or published. */
void dlab_outbox_show_change(pipeline *s, int32_t number);
/* A writer has crashed, or the broker has not confirmed its event. */
void dlab_outbox_show_failure(const pipeline *s, int32_t number, uint32_t message, bool crashed);
/* The broker has appended a record to a task's partition. */
void dlab_outbox_show_append(const pipeline *s, const reader *task);
/* A task has read a record, with an outcome such as "applies". */
void dlab_outbox_show_apply(const pipeline *s, const reader *task, const record *item, const char *outcome);
/* A relay or a task has taken a step, or is about to lose its memory. */
void dlab_outbox_show_reader(pipeline *s, reader *r);
void dlab_outbox_show_stop(const pipeline *s, const reader *r);

/* writer.c */

/* Start or repeat the request for a change. */
void dlab_outbox_writer_begin(pipeline *s, int32_t number);
/* Take the next step of that request, unless its writer crashes. */
void dlab_outbox_writer_step(pipeline *s, int32_t number, uint32_t step, uint32_t message);

/* A writer has learnt the result of its publish. */
void dlab_outbox_writer_published(pipeline *s, int32_t number, bool acknowledged);
/* Roll back what a writer has not committed, and end its request. */
void dlab_outbox_writer_give_up(pipeline *s, int32_t number);

/* relay.c */

/* Add a committed change to the queue of its relay. */
void dlab_outbox_relay_offer(pipeline *s, int32_t number);
/* Start or restart a relay. */
void dlab_outbox_relay_start(pipeline *s, reader *r);
void dlab_outbox_relay_step(pipeline *s, reader *r, uint32_t step, uint32_t message);
/* A relay has learnt the result of forwarding its batch. */
void dlab_outbox_relay_forwarded(pipeline *s, reader *r, bool acknowledged);
/* End the idle time of a relay, and count the polls in it that found nothing. */
void dlab_outbox_relay_wake(pipeline *s, reader *r);

/* sink.c */

/* The broker stores the event of a change. `garbled`: it was read with the wrong schema. */
void dlab_outbox_publish(pipeline *s, int32_t number, bool garbled);
/* Append a record to the partition of a sink task. */
void dlab_outbox_append(pipeline *s, int64_t task, record item);
/* Schedule a task's work on its next record, if it is free and has one. */
void dlab_outbox_sink_continue(pipeline *s, reader *r);
void dlab_outbox_sink_step(pipeline *s, reader *r, uint32_t step);
/* Have a connector or a task store its offset when the current interval ends. */
void dlab_outbox_flush_later(pipeline *s, reader *r);

#endif

/* The state of a run, shared by the steps of producers, broker and consumers. See queue.h. Times are in
 * ns. */
#ifndef DISTLAB_MESSAGING_QUEUE_INTERNAL_H
#define DISTLAB_MESSAGING_QUEUE_INTERNAL_H
#include <distlab/disk.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "components/retry/calls.h"
#include "engine/containers/pool.h"
#include "engine/scene/scene.h"
#include "engine/sim/node_faults.h"
#include "engine/sim/scheduler_inline.h"
#include "models/messaging/queue/queue.h"

#define PACKETS(X)                   \
    X(PUBLISH, "publish", "message") \
    X(CONFIRM, "confirm", "message") \
    X(REFUSE, "error", "message")    \
    X(DELIVER, "deliver", "message") \
    X(ACK, "ack", "message")         \
    X(REJECT, "reject", "message")   \
    X(NACK, "nack", "message")
#define NOTES(X)                                \
    X(NOTE_EFFECT, "effect", "message")         \
    X(NOTE_UNLOCKED, "lock expires", "message") \
    X(NOTE_DEAD, "dead letter", "message")      \
    X(NOTE_EXPELLED, "disconnected")
#define ROLES(X) X(CONSUMER, "consumer") X(BROKER, "broker") X(PRODUCER, "producer")

/* An event is a packet that arrives, or one of the kinds from CREDIT on. CREDIT only frees a place of a
 * consumer's prefetch. Payloads are read through the functions event_* below. */
enum {
    PACKETS(DLAB_CODE) CREDIT,
    CONNECT,
    DISCONNECT,
    POLL,
    ARRIVAL,
    TIMEOUT,
    RETRY,
    FLUSHED,
    ADMIT,
    REQUEUE,
    UNLOCK,
    EXPIRE,
    REDRIVE,
    WORKED,
    RENEW,
    RESTART,
    BROKER_CRASH,
    FAULT,
    HEAL,
    END,
    SILENCE, /* a consumer has been paused for disconnect_after */
    EXPEL    /* the DISCONNECT that follows */
};
enum { NOTES(DLAB_CODE) };
enum { ROLES(DLAB_CODE) };
enum { TABLE_LOAD, TABLE_CONSUMERS, TABLE_ATTEMPTS, TABLE_TRACE };

/* The states of a copy. Those up to LOCKED are in the queue; a BLOCKED copy waits for its session. */
enum { DELAYED, BLOCKED, READY, LOCKED, DEAD, ACKED, REDRIVEN, EXPIRED, DROPPED, STATES };

/* What became of a message in one subscription. Only measurements read the counts. */
typedef struct fate {
    uint32_t effects, deliveries, at_consumers;
    bool matches, started, kept, acked, was_dead;
    uint16_t copies; /* in the queue or among the dead letters; at most one for each attempt */
} fate;

/* In a component, the write that a message carries. */
typedef struct graph_write {
    dlab_access content; /* its deadline is brought forward if the access is cancelled */
    dlab_access *access; /* NULL: it has its reply */
    size_t place;        /* among the writes that wait for their reply */
} graph_write;

typedef struct message {
    struct message *older;
    graph_write *write;      /* NULL unless the queue is a component */
    int64_t sent, stored_at; /* stored_at -1: never */
    dlab_handle timeout;
    uint32_t id, producer, session, attempt;
    uint32_t stored_in; /* the broker's incarnation at stored_at */
    bool poison, urgent, awaited, confirmed, timed_out, ended;
    fate fates[];
} message;

/* A message as the broker stores it for one subscription. */
typedef struct copy {
    message *message;
    struct copy *older;
    struct copy *behind;       /* in its session */
    struct copy *next, **link; /* the list of a consumer's locks; `next` also links the dead letters */
    dlab_handle timer, expiry;
    int64_t since, locked_at;
    uint32_t sequence, subscription;
    uint32_t receipt, failures; /* deliveries so far, and those that count towards the limit */
    uint32_t attempt, state;    /* attempt: of the producer */
} copy;

/* One delivery of a copy, from the moment it leaves the broker until the consumer's answer has arrived. */
typedef struct delivery {
    struct delivery *next;
    copy *copy;
    uint32_t receipt, incarnation;
    int64_t number; /* of the deliveries before it in the run */
} delivery;

typedef struct consumer {
    delivery *first, *last; /* its buffer; it works on the first */
    dlab_handle work, renewal, silence;
    int64_t began, due, paused_at, upstream; /* upstream: when the last packet sent arrives */
    dlab_node_faults faults;
    uint32_t incarnation;
    bool working, expelled;
} consumer;

/* What the broker knows of a consumer. */
typedef struct connection {
    struct connection *next; /* in the queue of consumers that can take a message */
    copy *locks;
    int64_t credit, downstream;
    uint32_t incarnation;
    bool open, queued;
    dlab_handle poll;
} connection;

typedef struct session {
    copy *first, *last;
    uint32_t locked;
} session;

typedef struct ready_entry {
    uint64_t rank;
    copy *copy;
} ready_entry;

typedef struct subscription {
    DLAB_TYPED_ROWS(ready_entry) ready; /* a heap; copies that are no longer READY are skipped */
    connection *first, *last;
    session *sessions;
    uint32_t *newest; /* for each session or producer: the highest id that has taken effect */
    int64_t length;
} subscription;

typedef struct producer {
    dlab_retrier retrier;
    int64_t upstream;
    double first_debt, last_debt; /* with a retry budget: at both ends of the measured time */
    int64_t retries;              /* and the retries in between */
} producer;

typedef struct load_row {
    double time;
    dlab_ratio offered, goodput, success_ratio;
    dlab_histogram latency;
    int64_t backlog, in_flight, dead_letters;
} load_row;

typedef struct consumers_row {
    int64_t consumer, subscription, deliveries, effects;
} consumers_row;

#define OUTCOMES(X) \
    X(FIRST, "processed") X(AGAIN, "duplicate") X(FAILED, "failed") X(INTERRUPTED, "interrupted")
enum { OUTCOMES(DLAB_CODE) };
typedef struct attempts_row {
    int64_t message, consumer, session, delivery;
    double sent, start, end;
    int32_t outcome;
} attempts_row;

/* The largest backlog so far, with the messages at consumers, and what is left of it. */
typedef struct peak_backlog {
    int64_t size, time;
    bool has_left_broker;
    /* Once it has left the broker: the deliveries until then, and how many of those are still under way. */
    int64_t deliveries, unfinished;
} peak_backlog;

typedef struct queue_run {
    const dlab_queue_settings *p;
    dlab_queue_bugs bugs;
    dlab_queue_metrics *out;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    uint32_t broker, subscription_count; /* nodes: the consumers, the broker, the producers */
    int64_t prefetch, from, until, lock_time;
    bool deletes_on_delivery, ended, was_stuck, redriving;
    bool traced;                       /* for the table or for a scene */
    struct queue_component *component; /* NULL: it runs alone */

    producer *producers;
    consumer *consumers;
    connection *connections;
    subscription *subscriptions;
    message *messages;    /* the newest; the others follow through `older` */
    copy *copies, *wiped; /* the newest copy, and the newest when the broker last lost its memory */
    copy *first_dead, *last_dead, *last_to_redrive;
    dlab_handle redrive;
    delivery *spare;
    bool shown_again; /* for a scene: the copy that was locked last has been delivered before */
    char *block;
    size_t block_left;
    int64_t count[STATES], unanswered, under_way, connected, flushed_at;
    int64_t restarted_at; /* the latest restart after a crash outside the fault plan */
    dlab_node_faults broker_faults;
    uint32_t broker_incarnation, message_count, packets;
    int64_t coins, point_crashes;

    dlab_workload workload;
    dlab_arrivals arrivals;
    dlab_zipf zipf;
    dlab_sampler service, delay, fsync, restart, disconnect_after;
    dlab_rng message_rng, work_rng, error_rng, network_rng, retry_rng, crash_rng, silence_rng;
    dlab_faults faults;
    dlab_fault_row crash_rows[DLAB_FAULT_RATES];

    dlab_intervals intervals;
    load_row load;
    consumers_row *totals;
    int64_t deliveries;
    peak_backlog peak;
    dlab_retry_calls *retries;
} queue_run;

static inline int64_t now(const queue_run *q) { return q->scheduler.now; }
static inline bool measuring(const queue_run *q) { return now(q) >= q->from && !q->ended; }
static inline fate *fate_of(const copy *c) { return &c->message->fates[c->subscription]; }
static inline uint32_t producer_node(const queue_run *q, const message *m)
{
    return q->broker + 1 + m->producer;
}
static inline int64_t backlog(const queue_run *q) { return q->count[READY] + q->count[BLOCKED]; }
static inline bool is_too_late(const message *m, int64_t time)
{
    return m->write != NULL && time >= m->write->content.deadline;
}

/* The first payload of an event points to its message, delivery or copy, if it has one. */
static inline message *event_message(const dlab_event *e) { return (message *)(uintptr_t)e->a; }
static inline delivery *event_delivery(const dlab_event *e) { return (delivery *)(uintptr_t)e->a; }
static inline copy *event_copy(const dlab_event *e) { return (copy *)(uintptr_t)e->a; }

/* The second payload of a packet is its number in the trace and, to or from a producer, the attempt. */
static inline uint64_t packet_payload(uint32_t packet, uint32_t attempt)
{
    return (uint64_t)packet << 32 | attempt;
}
static inline uint32_t event_packet(const dlab_event *e) { return (uint32_t)(e->b >> 32); }
static inline uint32_t event_attempt(const dlab_event *e) { return (uint32_t)e->b; }

/* FLUSHED has the attempt too, and the incarnation of the broker that began the write. */
static inline uint64_t flush_payload(uint32_t incarnation, uint32_t attempt)
{
    return (uint64_t)incarnation << 32 | attempt;
}
static inline uint32_t event_broker_incarnation(const dlab_event *e) { return (uint32_t)(e->b >> 32); }

/* Of CONNECT and DISCONNECT. */
static inline uint32_t event_consumer_incarnation(const dlab_event *e) { return (uint32_t)e->b; }

/* Of BROKER_CRASH and RESTART: whether the broker's next crash is drawn at the restart. */
static inline bool event_recurs(const dlab_event *e) { return e->b != 0; }

/* Of FAULT and HEAL: the process of the fault plan. */
static inline size_t event_fault_process(const dlab_event *e) { return (size_t)e->b; }

enum { BLOCK_BYTES = 1 << 15 };
_Static_assert(sizeof(message) + QUEUE_CONSUMERS_MAX * sizeof(fate) <= BLOCK_BYTES, "a message fits a block");

/* Zeroed memory for a message, copy or delivery; NULL with the error set. */
static inline void *allocate(queue_run *q, size_t size)
{
    size = (size + 7) / 8 * 8;
    if (q->block_left < size) {
        q->block = dlab_alloc(q->ctx, BLOCK_BYTES, 1);
        q->block_left = q->block != NULL ? BLOCK_BYTES : 0;
        if (q->block == NULL) return NULL;
    }
    q->block_left -= size;
    return q->block + q->block_left;
}

/* Schedule an event. Timeouts come last among events of the same time, so an answer at the deadline
 * counts. */
static inline dlab_handle at(queue_run *q, int64_t time, uint32_t kind, uint32_t node, void *about,
                             uint64_t b)
{
    return dlab_schedule_inline(&q->scheduler, time, kind, node, (uintptr_t)about, b,
                                kind == UNLOCK || kind == TIMEOUT);
}

/* Schedule an event after this many seconds, or do nothing if they are infinite. */
static inline dlab_handle after(queue_run *q, double seconds, uint32_t kind, uint32_t node, void *about)
{
    return isinf(seconds) ? (dlab_handle){ 0 } : at(q, now(q) + dlab_ns(seconds), kind, node, about, 0);
}

static inline void cancel(queue_run *q, dlab_handle *timer)
{
    if (timer->word != 0) (void)dlab_cancel_inline(&q->scheduler, *timer);
    timer->word = 0;
}

/* Draw a wait and return when it ends. To keep the order, that is no earlier than *previous, which is
 * updated. */
static inline int64_t in_order(queue_run *q, const dlab_sampler *wait, int64_t *previous)
{
    const int64_t time = dlab_later(now(q), dlab_sample_wait(wait, &q->network_rng));
    return *previous = time > *previous ? time : *previous;
}

/* The arrival time of a packet between the broker and a consumer. In mode rpc there is no delay, because the
 * broker is the servers' own listen queue. */
static inline int64_t arrival_time(queue_run *q, int64_t *previous)
{
    return q->p->mode == QUEUE_RPC ? now(q) : in_order(q, &q->delay, previous);
}

/* run.c */

/* Handle one event. */
void dlab_queue_step(queue_run *q, const dlab_event *e);
/* Connect the consumers, and schedule the redrive and the faults. Alone, also begin the load. */
int dlab_queue_start(queue_run *q);

/* component.c. Call all but the first only in a component. */

/* Serve a graph instead of the arrivals of `arrival_rate`. */
int dlab_queue_serve(queue_run *q);
/* The producer of a message has its confirmation, or has given up. */
void dlab_queue_reply(queue_run *q, message *m);
/* A consumer begins an attempt. True if the attempt takes no service time. */
bool dlab_queue_skips_service(queue_run *q, uint32_t node);
/* Take the next step of an attempt that takes no service time. False for any other attempt. */
bool dlab_queue_continue_attempt(queue_run *q, uint32_t node);
/* An attempt has ended, and has been accounted for. */
void dlab_queue_attempt_ended(queue_run *q, uint32_t node, int32_t outcome, bool useful);

/* producer.c */

/* Create a message; NULL with the error set. */
message *dlab_queue_new_message(queue_run *q);
/* Make the next attempt to publish a message. */
void dlab_queue_publish(queue_run *q, message *m);
/* Create a message and publish it. */
void dlab_queue_produce(queue_run *q);
/* Send CONFIRM or REFUSE for one attempt to the producer of a message. */
void dlab_queue_answer(queue_run *q, message *m, uint32_t attempt, uint32_t kind);
void dlab_queue_producer_step(queue_run *q, const dlab_event *e);

/* At the end of a run with a warm-up and steady load, warn of retry budgets that have not settled. */
void dlab_queue_account_for_budgets(const queue_run *q);

/* store.c */

/* Store a new copy of a message for subscription k. */
void dlab_queue_store(queue_run *q, message *m, uint32_t k, uint32_t attempt);
/* Change the state of a copy, and update its timers, lock and session. */
void dlab_queue_move(queue_run *q, copy *c, uint32_t state);
/* Let a new copy join the queue, behind the earlier copies of its session. */
void dlab_queue_admit(queue_run *q, copy *c);
/* Release a locked copy. `counts`: towards max_deliveries; `waits`: for the redelivery delay. */
void dlab_queue_return(queue_run *q, copy *c, bool counts, bool waits);
/* Take the next ready copy, or return NULL. */
copy *dlab_queue_take(subscription *s);
/* Drop all copies, including the dead letters. */
void dlab_queue_wipe(queue_run *q);
/* Return one dead letter to its queue, and schedule the next one. */
void dlab_queue_redrive(queue_run *q);

/* broker.c and consumer.c */

/* Handle one event. */
void dlab_queue_broker_step(queue_run *q, const dlab_event *e);
void dlab_queue_consumer_step(queue_run *q, const dlab_event *e);
/* End a consumer's attempt, answer the broker, and begin the next attempt. */
void dlab_queue_finish_attempt(queue_run *q, uint32_t node, bool failed);
/* The node goes down or is paused (`begins`), or runs again. Overlapping faults cause no further calls. */
void dlab_queue_broker_crash(queue_run *q, bool begins);
void dlab_queue_consumer_crash(queue_run *q, uint32_t node, bool begins);
void dlab_queue_consumer_pause(queue_run *q, uint32_t node, bool begins);
/* Start the visibility timeout of a consumer's first delivery again, if it still holds the lock. */
void dlab_queue_extend_lock(queue_run *q, uint32_t node);

/* faults.c */

int dlab_queue_open_faults(queue_run *q);
void dlab_queue_fault_step(queue_run *q, const dlab_event *e);
/* Toss the coin of a crash point. If the result is true, the node has crashed. */
bool dlab_queue_crashes(queue_run *q, uint32_t node, int32_t point);
/* Toss the coin that decides whether a packet is lost. */
bool dlab_queue_loses(queue_run *q, double probability);

/* accounting.c */

/* Add a record to the trace. */
void dlab_queue_record(queue_run *q, int32_t type, uint32_t label, uint32_t node, int64_t peer, uint32_t id,
                       uint32_t a);
/* Measure the backlog for the time since the previous event. */
void dlab_queue_count_time(queue_run *q, int64_t since);
/* Account for the effect of a call whose consumer has crashed. */
void dlab_queue_count_late_effect(queue_run *q, const copy *c, uint32_t node);
/* Account for a consumer's attempt that has just ended. */
void dlab_queue_count_attempt(queue_run *q, uint32_t node, int32_t outcome);
/* Check the invariants and compute the metrics at the end of the run. */
void dlab_queue_report(queue_run *q);

/* scene.c. Call these only while a scene is recorded. */

/* Show a record of the trace. */
void dlab_queue_show_record(const queue_run *q, const dlab_record *r);
/* Show the state of a copy, or that a consumer has just got or renewed its lock. */
void dlab_queue_show_copy(const queue_run *q, const copy *c);
void dlab_queue_show_lock(queue_run *q, const copy *c, uint32_t node);
/* Mark a message without effect in subscription k, if no copy, delivery or further attempt is left. */
void dlab_queue_show_if_gone(const queue_run *q, const message *m, uint32_t k);
/* Show a delivery in the buffer of a consumer, or its end. */
void dlab_queue_show_delivery(const queue_run *q, uint32_t node, const delivery *d);
void dlab_queue_show_end(const queue_run *q, uint32_t node, const delivery *d, bool lost);
/* Show a consumer's attempt that has just been accounted for. */
void dlab_queue_show_attempt(const queue_run *q, uint32_t node, int32_t outcome);

static inline bool recording(const queue_run *q) { return dlab_recording(q->ctx); }

static inline void note(queue_run *q, uint32_t label, uint32_t node, const message *m)
{
    dlab_queue_record(q, DLAB_TRACE_NOTE, label, node, -1, 0, m->id);
}

/* Trace a packet as it leaves, and return its number. */
static inline uint32_t trace_send(queue_run *q, uint32_t kind, uint32_t from, uint32_t to, const message *m,
                                  bool lost)
{
    dlab_queue_record(q, DLAB_TRACE_SEND, kind, from, to, ++q->packets, m->id);
    if (lost) dlab_queue_record(q, DLAB_TRACE_DROP, kind, from, to, q->packets, DLAB_DROP_LOSS);
    return q->packets;
}

/* Trace a packet as delivered, or as dropped if its destination is not up. Returns `up`. */
static inline bool trace_arrival(queue_run *q, const dlab_event *e, uint32_t from, uint32_t to,
                                 const message *m, bool up)
{
    const uint32_t id = event_packet(e);
    if (up) dlab_queue_record(q, DLAB_TRACE_DELIVER, e->kind, to, from, id, m->id);
    else dlab_queue_record(q, DLAB_TRACE_DROP, e->kind, from, to, id, DLAB_DROP_DOWN);
    return up;
}

static inline bool holds_lock(const delivery *d)
{
    return d->copy->state == LOCKED && d->copy->receipt == d->receipt;
}

/* Has this locked copy had its lock for visibility_timeout? */
static inline bool is_overdue(const queue_run *q, const copy *c)
{
    return now(q) - c->locked_at >= q->lock_time;
}

/* Count and trace a node's crash (`begins`), or trace its restart. */
static inline void record_crash(queue_run *q, uint32_t node, bool begins)
{
    q->out->crash_count += begins && measuring(q);
    dlab_queue_record(q, begins ? DLAB_TRACE_CRASH : DLAB_TRACE_RESTART,
                      node == q->broker ? BROKER : CONSUMER, node, -1, 0,
                      node == q->broker && !q->p->durable ? DLAB_KEEP_NOTHING : DLAB_KEEP_SYNCED);
}

static inline void free_delivery(queue_run *q, delivery *d)
{
    fate_of(d->copy)->at_consumers--;
    q->under_way--;
    if (d->number < q->peak.deliveries && --q->peak.unfinished == 0)
        q->out->drain_time = dlab_seconds(now(q) - q->peak.time);
    if (recording(q)) dlab_queue_show_if_gone(q, d->copy->message, d->copy->subscription);
    dlab_free_chain_push(&q->spare, next, d);
}

#endif

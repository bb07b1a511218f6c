/* The state of a run, shared by the steps of producers, broker and consumers. See queue.h. Times are in
 * ns. */
#ifndef DISTLAB_MESSAGING_QUEUE_INTERNAL_H
#define DISTLAB_MESSAGING_QUEUE_INTERNAL_H
#include <distlab/disk.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>

#include "models/messaging/queue/queue.h"
#include "engine/sim/scheduler_inline.h"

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
    X(NOTE_DEAD, "dead letter", "message")
#define ROLES(X) X(CONSUMER, "consumer") X(BROKER, "broker") X(PRODUCER, "producer")

/* Events: a packet that arrives, or one of these. CREDIT only frees a place of the prefetch. */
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
    END
};
enum { NOTES(DLAB_CODE) };
enum { ROLES(DLAB_CODE) };
enum { TABLE_LOAD, TABLE_CONSUMERS, TABLE_ATTEMPTS, TABLE_TRACE };

/* Where a copy is. Those up to LOCKED are in the queue; a BLOCKED one waits for its session. */
enum { DELAYED, BLOCKED, READY, LOCKED, DEAD, ACKED, REDRIVEN, EXPIRED, DROPPED, STATES };

/* What became of a message in one subscription. Only measurements read the counts. */
typedef struct fate {
    uint32_t effects, deliveries, at_consumers;
    bool matches, started, kept, acked, was_dead;
} fate;

typedef struct message {
    struct message *older;
    int64_t sent, stored_at; /* stored_at -1: never */
    dlab_handle timeout;
    uint32_t id, producer, session, attempt;
    uint32_t stored_in; /* the broker's life */
    bool poison, urgent, awaited, confirmed;
    fate fates[];
} message;

typedef struct copy {
    message *message;
    struct copy *older;
    struct copy *behind;       /* in its session */
    struct copy *next, **link; /* among the locks of a consumer; next: also among the dead letters */
    dlab_handle timer, expiry;
    int64_t since;
    uint32_t sequence, subscription;
    uint32_t receipt, failures; /* deliveries so far, and those that count towards the limit */
    uint32_t attempt, state;    /* attempt: of the producer */
} copy;

/* A copy on its way to a consumer, in its buffer or in its hands, and then the answer on its way back. */
typedef struct delivery {
    struct delivery *next;
    copy *copy;
    uint32_t receipt, incarnation;
} delivery;

typedef struct consumer {
    delivery *first, *last; /* its buffer; it works on the first */
    dlab_handle work, renewal;
    int64_t began, due, paused_at, upstream; /* upstream: when the last packet sent arrives */
    int32_t down, paused;
    uint32_t incarnation;
    bool working;
    double slow;
} consumer;

/* What the broker knows of a consumer. */
typedef struct connection {
    struct connection *next; /* in the line of those that can take a message */
    copy *locks;
    int64_t credit, downstream;
    uint32_t incarnation;
    bool open, in_line;
    dlab_handle poll;
} connection;

typedef struct session {
    copy *first, *last;
    uint32_t locked;
} session;

typedef struct place {
    uint64_t rank;
    copy *copy;
} place;

typedef struct subscription {
    dlab_buffer ready; /* a heap of places; copies that are no longer READY are skipped */
    connection *first, *last;
    session *sessions;
    uint32_t *newest; /* for each session or producer: the highest id that has taken effect */
    int64_t length;
} subscription;

typedef struct producer {
    dlab_retrier retrier;
    int64_t upstream;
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

typedef struct mq {
    const dlab_queue_settings *p;
    dlab_queue_flaws flaws;
    dlab_queue_metrics *out;
    dlab_ctx *ctx;
    dlab_scheduler scheduler;
    uint32_t broker, subscription_count; /* nodes: the consumers, the broker, the producers */
    int64_t prefetch, from, until;
    bool deletes_on_delivery, ended, was_stuck, redriving;

    producer *producers;
    consumer *consumers;
    connection *connections;
    subscription *subscriptions;
    message *messages;    /* the newest */
    copy *copies, *wiped; /* the newest, now and when the broker last lost its memory */
    copy *first_dead, *last_dead, *last_to_redrive;
    dlab_handle redrive;
    delivery *spare;
    char *block;
    size_t block_left;
    int64_t count[STATES], unanswered, under_way, connected, flushed_at;
    int32_t broker_down;
    uint32_t broker_incarnation, message_count, packets;
    int64_t coins, point_crashes;

    dlab_workload workload;
    dlab_arrivals arrivals;
    dlab_zipf zipf;
    dlab_sampler service, delay, fsync, restart;
    dlab_rng message_rng, work_rng, error_rng, network_rng, retry_rng, crash_rng;
    dlab_faults faults;
    dlab_fault_row crash_rows[DLAB_FAULT_RATES];

    dlab_intervals intervals;
    load_row load;
    consumers_row *totals;
    int64_t peak_at;
} mq;

static inline int64_t now(const mq *q) { return q->scheduler.now; }
static inline bool measuring(const mq *q) { return now(q) >= q->from && !q->ended; }
static inline fate *fate_of(const copy *c) { return &c->message->fates[c->subscription]; }
static inline void *subject(const dlab_event *e) { return (void *)(uintptr_t)e->a; }
static inline uint32_t producer_node(const mq *q, const message *m) { return q->broker + 1 + m->producer; }
static inline int64_t backlog(const mq *q) { return q->count[READY] + q->count[BLOCKED]; }

enum { BLOCK_BYTES = 1 << 15 };
_Static_assert(sizeof(message) + QUEUE_CONSUMERS_MAX * sizeof(fate) <= BLOCK_BYTES, "a message fits a block");

/* Zeroed memory for a message, copy or delivery; NULL with the error set. */
static inline void *carve(mq *q, size_t size)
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

/* Schedule an event. Timers come last in their instant, so an answer just in time counts. */
static inline dlab_handle at(mq *q, int64_t time, uint32_t kind, uint32_t node, void *about, uint64_t b)
{
    return dlab_schedule_inline(&q->scheduler, time, kind, node, (uintptr_t)about, b,
                                kind == UNLOCK || kind == TIMEOUT);
}

/* The same after a time in seconds, unless that is off. */
static inline dlab_handle after(mq *q, double seconds, uint32_t kind, uint32_t node, void *about)
{
    return isinf(seconds) ? (dlab_handle){ 0 } : at(q, now(q) + dlab_ns(seconds), kind, node, about, 0);
}

static inline void cancel(mq *q, dlab_handle *timer)
{
    if (timer->word != 0) (void)dlab_cancel_inline(&q->scheduler, *timer);
    timer->word = 0;
}

/* The end of a drawn wait, but not before that of the previous one. */
static inline int64_t in_order(mq *q, const dlab_sampler *wait, int64_t *previous)
{
    const int64_t time = dlab_later(now(q), dlab_sample_wait(wait, &q->network_rng));
    return *previous = time > *previous ? time : *previous;
}

/* When a packet between the broker and a consumer arrives. A server is next to its listen queue. */
static inline int64_t hop(mq *q, int64_t *previous)
{
    return q->p->mode == QUEUE_RPC ? now(q) : in_order(q, &q->delay, previous);
}

/* producer.c: send a new message, answer an attempt, and take one step. */
void dlab_queue_produce(mq *q);
void dlab_queue_answer(mq *q, message *m, uint32_t attempt, uint32_t kind);
void dlab_queue_producer_step(mq *q, const dlab_event *e);

/* store.c: add a copy, change its state, let it join the queue, or return it there. */
void dlab_queue_store(mq *q, message *m, uint32_t k, uint32_t attempt);
void dlab_queue_move(mq *q, copy *c, uint32_t state);
void dlab_queue_admit(mq *q, copy *c);
void dlab_queue_return(mq *q, copy *c, bool counts, bool waits);
/* Take the next ready copy, or NULL; lose all copies; send one dead letter back. */
copy *dlab_queue_take(subscription *s);
void dlab_queue_wipe(mq *q);
void dlab_queue_redrive(mq *q);

/* broker.c and consumer.c: one step, and a crash that begins or ends. */
void dlab_queue_broker_step(mq *q, const dlab_event *e);
void dlab_queue_broker_crash(mq *q, bool begins);
void dlab_queue_consumer_step(mq *q, const dlab_event *e);
void dlab_queue_consumer_crash(mq *q, uint32_t node, bool begins);
void dlab_queue_consumer_pause(mq *q, uint32_t node, bool begins);
/* Start the visibility timeout of a delivery again, if it still holds the lock. */
void dlab_queue_extend_lock(mq *q, const delivery *d);

/* faults.c: start the plan, take one step, ask whether a node crashes here or a packet is lost. */
int dlab_queue_open_faults(mq *q);
void dlab_queue_fault_step(mq *q, const dlab_event *e);
bool dlab_queue_crashes(mq *q, uint32_t node, int32_t point);
bool dlab_queue_loses(mq *q, double probability);

/* accounting.c: a trace record, the time since the last event, the end of an attempt, and of the run. */
void dlab_queue_record(mq *q, int32_t type, uint32_t label, uint32_t node, int64_t peer, uint32_t id,
                       uint32_t a);
void dlab_queue_count_time(mq *q, int64_t since);
void dlab_queue_count_attempt(mq *q, uint32_t node, int32_t outcome);
void dlab_queue_report(mq *q);

static inline void note(mq *q, uint32_t label, uint32_t node, const message *m)
{
    dlab_queue_record(q, DLAB_TRACE_NOTE, label, node, -1, 0, m->id);
}

/* Trace a packet as it leaves. The result goes into the upper half of its event's b. */
static inline uint64_t leaves(mq *q, uint32_t kind, uint32_t from, uint32_t to, const message *m, bool lost)
{
    dlab_queue_record(q, DLAB_TRACE_SEND, kind, from, to, ++q->packets, m->id);
    if (lost) dlab_queue_record(q, DLAB_TRACE_DROP, kind, from, to, q->packets, DLAB_DROP_LOSS);
    return (uint64_t)q->packets << 32;
}

/* Trace a packet as it reaches a node, and return whether that is up. */
static inline bool arrives(mq *q, const dlab_event *e, uint32_t from, uint32_t to, const message *m, bool up)
{
    const uint32_t id = (uint32_t)(e->b >> 32);
    if (up) dlab_queue_record(q, DLAB_TRACE_DELIVER, e->kind, to, from, id, m->id);
    else dlab_queue_record(q, DLAB_TRACE_DROP, e->kind, from, to, id, DLAB_DROP_DOWN);
    return up;
}

static inline bool holds_lock(const delivery *d)
{
    return d->copy->state == LOCKED && d->copy->receipt == d->receipt;
}

/* Count a crash that begins or ends. Crashes can overlap: true if the node goes down or comes up now. */
static inline bool changes_incarnation(mq *q, uint32_t node, int32_t *down, bool begins)
{
    *down += begins ? 1 : -1;
    if (*down != (begins ? 1 : 0)) return false;
    q->out->crash_count += begins && measuring(q);
    dlab_queue_record(q, begins ? DLAB_TRACE_CRASH : DLAB_TRACE_RESTART,
                      node == q->broker ? BROKER : CONSUMER, node, -1, 0,
                      node == q->broker && !q->p->durable ? DLAB_KEEP_NOTHING : DLAB_KEEP_SYNCED);
    return true;
}

static inline void recycle(mq *q, delivery *d)
{
    fate_of(d->copy)->at_consumers--;
    q->under_way--;
    d->next = q->spare;
    q->spare = d;
}

#endif

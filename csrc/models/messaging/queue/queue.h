/* A message broker with producers and competing consumers.
 *
 * A producer publishes a message and repeats it until the broker confirms. The broker stores one copy for
 * each matching subscription, hands it to one consumer and locks it. An acknowledgement deletes the copy.
 * A rejection, an expired lock or a closed connection returns it to its old place, or makes it a dead
 * letter after the last allowed delivery. A lock runs from the moment the broker hands the copy out, also
 * while it waits in the consumer's buffer. Only the oldest copy of a session can be delivered.
 *
 * A consumer works on one message at a time. The service time is drawn for each attempt, and the effect or
 * the failure comes at its end. Connections keep their order and lose no flow-control credit. In mode rpc
 * the broker is only the listen queue of the servers: the confirmation is the reply, and nothing is
 * redelivered.
 *
 * Between any two steps of a consumer or the broker lies a crash point. It is a coin of the run's chooser,
 * so a simulation draws it and an enumeration tries both sides, on the same code.
 *
 * Locks follow Amazon SQS and Azure Service Bus; push delivery, reject and nack follow RabbitMQ 4.3. Up to
 * 4.2, basic.nack counts towards the delivery limit, and so is the model's reject. */
#ifndef DISTLAB_MESSAGING_QUEUE_QUEUE_H
#define DISTLAB_MESSAGING_QUEUE_QUEUE_H
#include <distlab/component.h>
#include <distlab/faults.h>
#include <distlab/retry.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#define QUEUE_MODES(X) X(QUEUE_QUEUE, "queue") X(QUEUE_PUBSUB, "pubsub") X(QUEUE_RPC, "rpc")
#define QUEUE_DISPATCHES(X) X(QUEUE_PULL, "pull") X(QUEUE_PUSH, "push")
#define QUEUE_ACKS(X) X(QUEUE_AFTER, "after") X(QUEUE_BEFORE, "before")
#define QUEUE_REACTIONS(X) X(QUEUE_REJECTS, "reject") X(QUEUE_NACKS, "nack") X(QUEUE_SILENT, "silent")
#define QUEUE_INVARIANTS(X)                  \
    X(QUEUE_CONSERVED, "messages_conserved") \
    X(QUEUE_AT_LEAST_ONCE, "at_least_once")  \
    X(QUEUE_AT_MOST_ONCE, "at_most_once")    \
    X(QUEUE_SESSION_ORDER, "session_order")
#define QUEUE_CRASH_POINTS(X)                                                                      \
    X(QUEUE_BEFORE_STORE, "before_store", "the broker crashes before it stores the message")       \
    X(QUEUE_AFTER_STORE, "after_store", "the broker crashes before it confirms the message")       \
    X(QUEUE_AFTER_CONFIRM, "after_confirm", "the broker crashes after it confirms the message")    \
    X(QUEUE_AFTER_DELIVERY, "after_delivery", "the broker crashes after it hands the message out") \
    X(QUEUE_BEFORE_EFFECT, "before_effect", "the consumer crashes before the effect")              \
    X(QUEUE_AFTER_EFFECT, "after_effect", "the consumer crashes after the effect")                 \
    X(QUEUE_AFTER_ACK, "after_ack", "the consumer crashes after it answers the broker")            \
    X(QUEUE_BEFORE_DELETE, "before_delete", "the broker crashes before it records the answer")     \
    X(QUEUE_AFTER_DELETE, "after_delete", "the broker crashes after it records the answer")

enum { QUEUE_MODES(DLAB_CODE) };
enum { QUEUE_DISPATCHES(DLAB_CODE) };
enum { QUEUE_ACKS(DLAB_CODE) };
enum { QUEUE_REACTIONS(DLAB_CODE) };
enum { QUEUE_INTACT, QUEUE_INVARIANTS(DLAB_CODE) };
enum { QUEUE_NO_CRASH, QUEUE_CRASH_POINTS(DLAB_CODE) };
enum { QUEUE_CONSUMERS_MAX = 1000 }; /* of all subscriptions together */

/* Parameters. A time that is off is infinite, and a count that is off is 0. */
typedef struct dlab_queue_settings {
    int32_t mode, dispatch, ack, on_failure;
    int64_t producers, initial_messages, sessions;
    double arrival_rate, zipf, urgent_share, timeout;
    dlab_workload workload;
    dlab_retry retry;
    int64_t subscriptions, queue, max_deliveries;
    double match_share, visibility_timeout, lock_renewal, delivery_delay, retention, duplicate_window;
    bool durable, late_ack, dead_letter, crash_visible;
    double redelivery_delay, redelivery_growth, redelivery_delay_max;
    double dead_letter_retention, redrive_at, redrive_rate;
    int64_t consumers, prefetch, crashes;
    dlab_distribution service, fsync, delay, restart;
    double idle_wait, loss, ack_loss, confirm_loss;
    double poison, error_probability, stuck_at, stuck_time, dependency_fails_at, dependency_outage;
    double crash_rate, broker_crash_rate, broker_crash_at, crash_probability;
    dlab_ref faults;
    double duration, warmup, heal_time, deadline, interval;
    dlab_distribution disconnect_after;
} dlab_queue_settings;

typedef struct dlab_queue_metrics {
    dlab_histogram latency, wait, urgent_wait, response_time, broker_loss;
    dlab_ratio success_ratio, goodput, late, utilisation, wasted_work, queue_length, deliveries;
    dlab_ratio never, once, duplicated, lost_share, inversions, dead_letter_share;
    dlab_ratio lost_per_crash, duplicates_per_crash;
    int64_t sent, lost, duplicates, good_dead_letters, backlog_max, crash_count;
    int64_t stored, acknowledged, dead_letters, redriven, waiting, delayed, in_flight, expired, dropped;
    double drain_time;
    int32_t crash_point;
    dlab_violations invariants;
    int64_t overdue_locks;
    dlab_ratio unanswered;
} dlab_queue_metrics;

/* Planted bugs. */
typedef struct dlab_queue_bugs {
    bool ack_on_receive, lock_starts_with_work, session_not_locked;
} dlab_queue_bugs;

extern const dlab_field dlab_queue_fields[], dlab_queue_metric_fields[];
extern const dlab_table dlab_queue_outputs[];
extern const dlab_trace_schema dlab_queue_schema;
extern const dlab_adapter dlab_queue_adapter; /* its parameters begin with dlab_queue_settings */

static inline int64_t dlab_queue_subscriptions(const dlab_queue_settings *p)
{
    return p->mode == QUEUE_PUBSUB ? p->subscriptions : 1;
}

/* The arrivals as an open workload. */
dlab_workload dlab_queue_workload(const dlab_queue_settings *p);

/* Check that the parameters fit together. */
int dlab_queue_check(const dlab_queue_settings *p, const dlab_pool *pool, dlab_error *err);

/* Warn of a steady overload, and of an M/M/c queue whose empty start biases the measured waits. */
void dlab_queue_warn_of_load(const dlab_queue_settings *p, const dlab_pool *pool, dlab_warnings *to);

/* Closed forms for these columns; NaN where none holds. */
#define QUEUE_THEORY_COLUMNS "wait_mean", "latency_mean", "duplicated", "dead_letter_share"
int dlab_queue_theory(const dlab_queue_settings *p, double *values, dlab_ctx *ctx);

/* One run. */
int dlab_queue_run(const dlab_queue_settings *p, dlab_queue_bugs bugs, dlab_queue_metrics *out,
                   dlab_ctx *ctx);

#endif

/* The parameters of a broker, and whether they fit together. See queue.h. */
#include "models/messaging/queue/queue.h"

#include "engine/sim/open_workload.h"

#define SPAN .unit = "s", .min = 0, .max = 1e7
#define LIMIT .unit = "s", .min = 1e-6, .max = 1e7, .log_scale = true, DLAB_OFF(INFINITY)
#define MOMENT DLAB_SIMULATED, .low = 0, .high = 30
#define CHANCE DLAB_SHARE, .low = 0, .high = 0.1
#define CRASHES .unit = "1/s", .min = 0, .max = 1000, .low = 0, .high = 1

const dlab_field dlab_queue_fields[] = {
    DLAB_FIELD(dlab_queue_settings, mode, .choices = DLAB_NAMES(QUEUE_MODES), .group = "Messages",
               .label = "Messaging mode",
               .doc = "queue: each message goes to one consumer; pubsub: to one consumer of each "
                      "subscription; rpc: producers call the consumers directly and wait for the reply."),
    DLAB_FIELD(dlab_queue_settings, arrival_rate, DLAB_RATE, .dflt = 70, .low = 5, .high = 95,
               .doc = "Mean number of new messages per second, from all producers."),
    DLAB_GROUP(dlab_queue_settings, workload, dlab_open_workload_fields),
    DLAB_FIELD(dlab_queue_settings, initial_messages, .min = 0, .max = 1e6, .low = 0, .high = 1000,
               .doc = "Number of messages that are sent at time 0, and queued before the consumers connect. "
                      "A short delivery_delay lets the consumers come first."),
    DLAB_FIELD(dlab_queue_settings, sessions, .min = 1, .max = 1e5, .low = 1, .high = 1000, .log_scale = true,
               DLAB_OFF(0),
               .doc = "Number of sessions (message groups). Each is delivered in order, one message at a "
                      "time. None: no order is guaranteed."),
    DLAB_FIELD(dlab_queue_settings, zipf, DLAB_ZIPF, .label = "Traffic skew (Zipf exponent)",
               .doc = "Zipf exponent of the traffic of the sessions, or of the producers if there are no "
                      "sessions."),
    DLAB_FIELD(dlab_queue_settings, urgent_share, DLAB_SHARE, .label = "High-priority messages",
               .doc = "Share of the messages with high priority. They overtake others at the broker, but "
                      "not in a session or a consumer's buffer."),
    DLAB_FIELD(dlab_queue_settings, consumers, .dflt = 10, .min = 1, .max = QUEUE_CONSUMERS_MAX, .low = 8,
               .high = 32, .group = "Consumers",
               .doc = "Number of consumers of the queue, or of each subscription."),
    DLAB_FIELD(dlab_queue_settings, service, .is_assumption = true, DLAB_TIMER, .text = "exponential(100ms)",
               .low = 0.01, .high = 0.13, .label = "Service time",
               .doc = "Time that a consumer needs for one attempt, drawn anew for each delivery."),
    DLAB_FIELD(dlab_queue_settings, dispatch, .choices = DLAB_NAMES(QUEUE_DISPATCHES),
               .label = "Dispatch mode",
               .doc = "pull: a consumer fetches a batch when it has finished the last one; push: the "
                      "broker sends messages in turn to all consumers that have spare capacity."),
    DLAB_FIELD(dlab_queue_settings, prefetch, .is_assumption = true, .dflt = 1, .min = 1, .max = 1e6,
               .low = 1, .high = 1000, .log_scale = true, DLAB_OFF(0), .label = "Prefetch limit",
               .doc = "Largest number of messages at a consumer, including the one it works on. None: no "
                      "limit."),
    DLAB_FIELD(dlab_queue_settings, idle_wait, LIMIT, .dflt = INFINITY, .low = 0.01, .high = 20,
               .label = "Wait after an empty pull",
               .doc = "Time from a pull that finds nothing to the next pull. None: the pull waits for a "
                      "message (long polling)."),
    DLAB_FIELD(dlab_queue_settings, ack, .choices = DLAB_NAMES(QUEUE_ACKS), .label = "Acknowledgement mode",
               .doc = "Whether a message is acknowledged after its effect (at least once) or before, as "
                      "the broker hands it out (at most once)."),
    DLAB_FIELD(dlab_queue_settings, on_failure, .is_assumption = true, .choices = DLAB_NAMES(QUEUE_REACTIONS),
               .label = "Action after a failed attempt",
               .doc = "What a consumer does when an attempt fails. reject: it returns the message; nack: "
                      "the same, but the delivery does not count towards max_deliveries, as with basic.nack "
                      "since RabbitMQ 4.3; silent: it lets the lock expire."),
    DLAB_FIELD(dlab_queue_settings, lock_renewal, SPAN, .low = 0, .high = 300, .label = "Lock renewal limit",
               .doc = "Time for which a consumer keeps renewing the lock of the message that it works on."
                      " Renewals arrive at once."),
    DLAB_FIELD(dlab_queue_settings, subscriptions, .dflt = 3, .min = 1, .max = QUEUE_CONSUMERS_MAX, .low = 1,
               .high = 10, .group = "Broker", .doc = "Number of subscriptions of the topic."),
    DLAB_FIELD(dlab_queue_settings, match_share, DLAB_SHARE, .dflt = 1,
               .label = "Messages that match a filter",
               .doc = "Probability that a message passes the filter of a subscription."),
    DLAB_FIELD(dlab_queue_settings, visibility_timeout, .is_assumption = true, LIMIT, .dflt = INFINITY,
               .on = "30", .low = 0.3, .high = 60,
               .doc = "Time from a delivery until its lock expires and the message can be delivered "
                      "again. None: until the connection closes, as in RabbitMQ."),
    DLAB_FIELD(dlab_queue_settings, late_ack, .is_assumption = true,
               .label = "Late acknowledgements accepted",
               .doc = "Whether an acknowledgement deletes a message although its lock has expired. "
                      "Service Bus refuses it; SQS may do either."),
    DLAB_FIELD(dlab_queue_settings, durable, .dflt = 1, .label = "Durable messages",
               .doc = "Whether messages survive a crash of the broker."),
    DLAB_FIELD(dlab_queue_settings, fsync, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .label = "Fsync time",
               .doc = "Time that a durable broker needs to store a message. Writes overlap. None: no "
                      "time."),
    DLAB_FIELD(dlab_queue_settings, queue, DLAB_QUEUE_PLACES, .max = 1e8, .low = 10, .high = 1000,
               .log_scale = true, .label = "Queue capacity",
               .doc = "Places in each queue, including locked messages; further messages are refused. "
                      "One full subscription refuses for all. 0: a message is refused unless a consumer can "
                      "take it at once. None: no limit."),
    DLAB_FIELD(dlab_queue_settings, delivery_delay, SPAN, .low = 0, .high = 60,
               .doc = "Time for which a new message stays invisible."),
    DLAB_FIELD(dlab_queue_settings, retention, LIMIT, .dflt = INFINITY, .low = 1, .high = 3600,
               .label = "Retention time",
               .doc = "Age at which a message is deleted from the queue. None: never."),
    DLAB_FIELD(dlab_queue_settings, duplicate_window, SPAN, .low = 0, .high = 600,
               .label = "Deduplication window",
               .doc = "Time for which the broker recognises a message that its producer sends again."),
    DLAB_FIELD(dlab_queue_settings, max_deliveries, .on = "5", .min = 1, .max = 1e6, .low = 1, .high = 20,
               DLAB_OFF(0), .group = "Redelivery and dead letters", .label = "Delivery limit",
               .doc = "Number of unsuccessful deliveries after which a message leaves the queue: "
                      "RabbitMQ's delivery limit plus 1. None: no limit."),
    DLAB_FIELD(dlab_queue_settings, redelivery_delay, SPAN, .dflt = 1, .low = 0, .high = 30,
               .doc = "Time until a message that a consumer has returned is delivered again."),
    DLAB_FIELD(dlab_queue_settings, redelivery_growth, .dflt = 1, .min = 1, .max = 10, .low = 1, .high = 3,
               .label = "Redelivery backoff factor",
               .doc = "Factor by which each further redelivery delay is longer."),
    DLAB_FIELD(dlab_queue_settings, redelivery_delay_max, SPAN, .dflt = 43200, .low = 0.1, .high = 43200,
               .label = "Maximum redelivery delay", .doc = "Longest redelivery delay."),
    DLAB_FIELD(dlab_queue_settings, dead_letter, .dflt = 1, .label = "Dead-letter queue",
               .doc = "Whether a message is kept as a dead letter after max_deliveries. Otherwise it is "
                      "dropped."),
    DLAB_FIELD(dlab_queue_settings, dead_letter_retention, LIMIT, .dflt = INFINITY, .low = 1, .high = 3600,
               .doc = "Age at which a dead letter is deleted. As in SQS, its time in the queue counts "
                      "unless there are sessions. None: never."),
    DLAB_FIELD(dlab_queue_settings, redrive_at, MOMENT, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .label = "Start of the redrive",
               .doc = "Time at which the dead letters so far begin to return to the end of their queue. "
                      "None: never."),
    DLAB_FIELD(dlab_queue_settings, redrive_rate, .unit = "1/s", .dflt = INFINITY, .min = 1e-6, .max = 1e7,
               .low = 1, .high = 500, .log_scale = true, DLAB_OFF(INFINITY),
               .doc = "Dead letters that return per second. None: all at once."),
    DLAB_FIELD(dlab_queue_settings, producers, .dflt = 10, .min = 1, .max = 1000, .low = 1, .high = 100,
               .group = "Producers", .doc = "Number of producers. Each session belongs to one of them."),
    DLAB_FIELD(
        dlab_queue_settings, timeout, DLAB_TIMER, DLAB_OFF(INFINITY), .dflt = INFINITY, .on = "5", .low = 0.1,
        .high = 30, .label = "Producer timeout",
        .doc =
            "Time that a producer waits for the broker's confirmation, or for the reply (rpc). "
            "The work goes on after it. None: no limit, and a send whose answer is lost stays unanswered."),
    DLAB_GROUP(dlab_queue_settings, retry, dlab_retry_fields),
    DLAB_FIELD(dlab_queue_settings, delay, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.01,
               .group = "Network", .label = "Network delay",
               .doc = "One-way delay to or from the broker, or between caller and server (rpc). None: no "
                      "delay."),
    DLAB_FIELD(dlab_queue_settings, loss, CHANCE, .label = "Delivery loss",
               .doc = "Probability that a delivery does not reach its consumer."),
    DLAB_FIELD(dlab_queue_settings, ack_loss, CHANCE, .label = "Acknowledgement loss",
               .doc = "Probability that the answer of a consumer is lost."),
    DLAB_FIELD(dlab_queue_settings, confirm_loss, CHANCE, .label = "Confirmation loss",
               .doc = "Probability that the answer to a producer is lost."),
    DLAB_FIELD(dlab_queue_settings, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc =
                   "Crashes, pauses and slowness of the consumers, numbered from 0, one subscription after "
                   "the other. The broker has broker_crash_at and broker_crash_rate."),
    DLAB_FIELD(dlab_queue_settings, poison, DLAB_SHARE, .low = 0, .high = 0.05, .label = "Poison messages",
               .doc = "Share of the messages for which every attempt fails."),
    DLAB_FIELD(dlab_queue_settings, error_probability, CHANCE, .label = "Attempt failure probability",
               .doc = "Probability that an attempt at any other message fails."),
    DLAB_FIELD(dlab_queue_settings, stuck_time, SPAN, .low = 0, .high = 60,
               .label = "Length of the stuck attempt",
               .doc = "Service time of one attempt, the first from stuck_at on. 0: none is stuck."),
    DLAB_FIELD(dlab_queue_settings, stuck_at, MOMENT, .dflt = 10, .label = "Start of the stuck attempt",
               .doc = "Time at which one attempt gets stuck."),
    DLAB_FIELD(dlab_queue_settings, dependency_outage, SPAN, .low = 0, .high = 120,
               .label = "Length of the dependency outage",
               .doc = "Time for which a dependency of the consumers is down, so that every attempt fails."),
    DLAB_FIELD(dlab_queue_settings, dependency_fails_at, MOMENT, .dflt = 10,
               .label = "Start of the dependency outage",
               .doc = "Time at which the dependency fails, from the start of the run."),
    DLAB_FIELD(dlab_queue_settings, crash_rate, CRASHES, .label = "Crash rate per consumer",
               .doc = "Rate at which each running consumer crashes."),
    DLAB_FIELD(dlab_queue_settings, crash_visible, .label = "Immediate crash detection",
               .doc = "Whether a consumer's crash releases its locks at once, or gives its caller an "
                      "error (rpc)."),
    DLAB_FIELD(dlab_queue_settings, broker_crash_rate, CRASHES,
               .doc = "Rate at which the running broker crashes."),
    DLAB_FIELD(dlab_queue_settings, broker_crash_at, MOMENT, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .label = "Time of the broker crash",
               .doc = "Time of a single crash of the broker. None: no such crash."),
    DLAB_FIELD(dlab_queue_settings, crash_probability, CHANCE, .label = "Crash probability per step",
               .doc = "Probability of a crash at each point between two steps of a consumer or the "
                      "broker. dl.enumerate tries all these points."),
    DLAB_FIELD(dlab_queue_settings, crashes, .dflt = 1, .min = 0, .max = 1e9, .low = 0, .high = 3,
               .label = "Limit on crashes between steps", .doc = "Largest number of crashes at such points."),
    DLAB_FIELD(dlab_queue_settings, restart, DLAB_SIMULATED, .text = "1s", .low = 0.01, .high = 60,
               .log_scale = true, .label = "Restart time",
               .doc = "Time until a crashed consumer or broker restarts."),
    DLAB_FIELD(dlab_queue_settings, duration, .unit = "s", .dflt = 30, .min = 1e-3, .max = 1e6, .low = 10,
               .high = 600, .group = "Run", .label = "Run length",
               .doc = "Simulated time in which messages are sent."),
    DLAB_FIELD(dlab_queue_settings, warmup, DLAB_SIMULATED, .low = 0, .high = 10, .label = "Warm-up time",
               .doc = "Time at the start whose messages are not measured."),
    DLAB_FIELD(dlab_queue_settings, heal_time, DLAB_SIMULATED, DLAB_OFF(INFINITY), .dflt = INFINITY, .low = 0,
               .high = 3600, .label = "Drain time limit",
               .doc = "Longest time after duration, without faults, in which the remaining messages are "
                      "processed. None: as long as they need, and faults under way take their course."),
    DLAB_FIELD(dlab_queue_settings, deadline, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 60,
               .doc = "Messages with a higher latency are late; they are still processed."),
    DLAB_FIELD(dlab_queue_settings, interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1,
               .high = 60, .label = "Series interval", .doc = "Length of the intervals in the table `load`."),
    DLAB_FIELD(dlab_queue_settings, disconnect_after, DLAB_TIMER, .optional = true, .low = 1, .high = 180,
               .group = "Heartbeats", .label = "Silence before a disconnect",
               .doc = "Time after which the broker closes the connection of a paused consumer and releases "
                      "its locks. The consumer loses its buffer, and connects again when it wakes. None: "
                      "never."),
    DLAB_END,
};

dlab_workload dlab_queue_workload(const dlab_queue_settings *p)
{
    return dlab_open_workload(&p->workload, fmax(p->arrival_rate, 1e-9));
}

/* The name of a parameter that is set and has no meaning without a broker, or NULL. */
static const char *needs_broker(const dlab_queue_settings *p)
{
    if (p->sessions > 0) return "sessions";
    if (p->ack == QUEUE_BEFORE) return "ack=before";
    if (dlab_takes_time(&p->fsync)) return "fsync";
    if (p->lock_renewal > 0) return "lock_renewal";
    if (isfinite(p->redrive_at)) return "redrive_at";
    if (p->delivery_delay > 0) return "delivery_delay";
    if (p->duplicate_window > 0) return "duplicate_window";
    if (p->broker_crash_rate > 0) return "broker_crash_rate";
    if (isfinite(p->broker_crash_at)) return "broker_crash_at";
    return isfinite(p->idle_wait) ? "idle_wait" : NULL;
}

/* A setting with which a message waits although a consumer is free, or NULL. */
static const char *forces_waiting(const dlab_queue_settings *p)
{
    if (p->sessions > 0) return "sessions";
    if (p->delivery_delay > 0) return "delivery_delay";
    if (isfinite(p->idle_wait)) return "idle_wait";
    return p->prefetch == 0 && p->mode != QUEUE_RPC ? "prefetch = None" : NULL;
}

int dlab_queue_check(const dlab_queue_settings *p, const dlab_pool *pool, dlab_error *err)
{
    const dlab_workload w = dlab_queue_workload(p);
    const int64_t consumers = dlab_queue_subscriptions(p) * p->consumers;
    if (dlab_ns(p->warmup) >= dlab_ns(p->duration))
        return dlab_fail(err, DLAB_ERANGE, "warmup = %g s must be less than duration = %g s", p->warmup,
                         p->duration);
    if (consumers > QUEUE_CONSUMERS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "subscriptions times consumers must be at most %d, got %g",
                         QUEUE_CONSUMERS_MAX, (double)consumers);
    if (p->mode == QUEUE_RPC && needs_broker(p) != NULL)
        return dlab_fail(err, DLAB_ERANGE, "%s needs a broker: use mode=queue or mode=pubsub",
                         needs_broker(p));
    if (p->dispatch == QUEUE_PUSH && isfinite(p->idle_wait))
        return dlab_fail(err, DLAB_ERANGE, "idle_wait needs dispatch=pull");
    if (p->queue == DLAB_NO_QUEUE && forces_waiting(p) != NULL)
        return dlab_fail(err, DLAB_ERANGE, "queue = 0 has no waiting room, but messages must wait with %s",
                         forces_waiting(p));
    if (dlab_workload_check(&w, pool, err)) return err->code;
    return dlab_faults_check_plan(p->faults, (uint32_t)consumers, pool, err);
}

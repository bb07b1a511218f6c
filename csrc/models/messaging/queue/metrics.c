/* The metrics, output tables and trace of a broker. See queue.h. */
#include "models/messaging/queue/internal.h"

#define MEAN .max = INFINITY, .may_be_nan = true
#define METRICS_MOMENT .unit = "s", .max = INFINITY

DLAB_DEFINE_VIOLATION_FIELDS(QUEUE_INVARIANTS);
static const char *const crash_points[] = { "none", QUEUE_CRASH_POINTS(DLAB_NAME_) NULL };

const dlab_field dlab_queue_metric_fields[] = {
    DLAB_FIELD(dlab_queue_metrics, latency, DLAB_MEASURED_TIME,
               .doc = "Time from sending a message to its first effect."),
    DLAB_FIELD(dlab_queue_metrics, wait, DLAB_MEASURED_TIME, .label = "Wait for the first attempt",
               .doc = "Time from sending a message to the start of its first attempt."),
    DLAB_FIELD(dlab_queue_metrics, urgent_wait, DLAB_MEASURED_TIME, .label = "Wait of high-priority messages",
               .doc = "Wait of the messages with high priority."),
    DLAB_FIELD(dlab_queue_metrics, response_time, DLAB_MEASURED_TIME, .label = "Producer response time",
               .doc = "Time until a producer has its confirmation or reply, including retries."),
    DLAB_FIELD(dlab_queue_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful sends",
               .doc = "Share of the messages whose producer got a confirmation or a successful reply."),
    DLAB_FIELD(dlab_queue_metrics, goodput, DLAB_MEASURED_RATE,
               .doc = "First effects per second; with rpc, replies that a caller still waits for."),
    DLAB_FIELD(dlab_queue_metrics, late, DLAB_MEASURED_SHARE, .label = "Late messages",
               .doc = "Share of the processed messages whose latency exceeds the deadline."),
    DLAB_FIELD(dlab_queue_metrics, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Busy share of the consumers' time."),
    DLAB_FIELD(dlab_queue_metrics, wasted_work, DLAB_MEASURED_SHARE,
               .doc = "Share of the busy time that does not add to goodput."),
    DLAB_FIELD(dlab_queue_metrics, queue_length, MEAN, .label = "Mean backlog",
               .doc = "Mean number of messages that wait at the broker."),
    DLAB_FIELD(dlab_queue_metrics, backlog_max, .extreme = DLAB_LARGEST, DLAB_COUNTED,
               .label = "Peak backlog", .doc = "Largest number of messages that wait at the broker."),
    DLAB_FIELD(dlab_queue_metrics, drain_time, MEAN, .unit = "s", .label = "Time to drain the backlog",
               .doc = "Time from the largest backlog, including messages at consumers, until the queue is "
                      "empty and consumers have finished what they then hold; NaN if the run ends first."),
    DLAB_FIELD(dlab_queue_metrics, sent, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Number of measured messages. In the shares below, each counts once for each "
                      "matching subscription."),
    DLAB_FIELD(dlab_queue_metrics, never, DLAB_MEASURED_SHARE, .label = "Messages without an effect",
               .doc = "Share of the messages that have not taken effect, for any reason."),
    DLAB_FIELD(dlab_queue_metrics, once, DLAB_MEASURED_SHARE, .label = "Messages processed exactly once",
               .doc = "Share of the messages that took effect exactly once."),
    DLAB_FIELD(dlab_queue_metrics, duplicated, DLAB_MEASURED_SHARE, .label = "Messages processed repeatedly",
               .doc = "Share of the messages that took effect more than once."),
    DLAB_FIELD(dlab_queue_metrics, duplicates, DLAB_COUNTED, .label = "Duplicate effects",
               .doc = "Number of effects after the first of their message."),
    DLAB_FIELD(dlab_queue_metrics, deliveries, MEAN, .label = "Deliveries per message",
               .doc = "Mean number of deliveries of a message."),
    DLAB_FIELD(dlab_queue_metrics, lost, DLAB_COUNTED, .label = "Lost messages",
               .doc = "Number of confirmed messages that had no effect and no longer exist, not even as "
                      "dead letters."),
    DLAB_FIELD(dlab_queue_metrics, lost_share, DLAB_MEASURED_SHARE, .label = "Share of messages lost",
               .doc = "Share of the messages that were lost."),
    DLAB_FIELD(dlab_queue_metrics, inversions, DLAB_MEASURED_SHARE, .label = "Messages out of order",
               .doc = "Share of the first effects that follow that of a later message of the same "
                      "session, or of the same producer without sessions."),
    DLAB_FIELD(dlab_queue_metrics, dead_letter_share, DLAB_MEASURED_SHARE, .label = "Dead-lettered messages",
               .doc = "Share of the messages that became dead letters."),
    DLAB_FIELD(dlab_queue_metrics, good_dead_letters, DLAB_COUNTED, .label = "Non-poison dead letters",
               .doc = "Number of messages that became dead letters although they are not poison."),
    DLAB_FIELD(dlab_queue_metrics, crash_count, DLAB_COUNTED, .label = "Crashes",
               .doc = "Number of crashes of consumers and the broker in the measured time."),
    DLAB_FIELD(dlab_queue_metrics, crash_point, .choices = crash_points, .label = "First crash point",
               .doc = "First point at which crash_probability caused a crash."),
    DLAB_FIELD(dlab_queue_metrics, lost_per_crash, MEAN, .label = "Lost messages per crash",
               .doc = "Lost messages divided by crashes, in runs with a crash."),
    DLAB_FIELD(dlab_queue_metrics, duplicates_per_crash, MEAN,
               .doc = "Duplicates divided by crashes, in runs with a crash."),
    DLAB_FIELD(dlab_queue_metrics, broker_loss, MEAN, .label = "Copies lost per broker crash",
               .doc = "Number of copies that one crash of the broker destroys, including locked ones."),
    DLAB_FIELD(dlab_queue_metrics, stored, DLAB_COUNTED, .label = "Message copies stored",
               .doc = "Copies stored in the whole run. This is the sum of the next eight metrics."),
    DLAB_FIELD(dlab_queue_metrics, acknowledged, DLAB_COUNTED, .label = "Copies acknowledged",
               .doc = "Copies deleted by an acknowledgement."),
    DLAB_FIELD(dlab_queue_metrics, dead_letters, DLAB_COUNTED,
               .doc = "Copies in the dead letter queue at the end."),
    DLAB_FIELD(dlab_queue_metrics, redriven, DLAB_COUNTED, .label = "Dead letters redriven",
               .doc = "Dead letters that were stored again as new copies."),
    DLAB_FIELD(dlab_queue_metrics, waiting, DLAB_COUNTED, .label = "Copies waiting at the end",
               .doc = "Copies that wait for a consumer or their session at the end."),
    DLAB_FIELD(dlab_queue_metrics, delayed, DLAB_COUNTED, .label = "Copies delayed at the end",
               .doc = "Copies in a delivery or redelivery delay at the end."),
    DLAB_FIELD(dlab_queue_metrics, in_flight, DLAB_COUNTED, .label = "Copies in flight at the end",
               .doc = "Copies that are locked at the end."),
    DLAB_FIELD(dlab_queue_metrics, expired, DLAB_COUNTED, .label = "Copies expired",
               .doc = "Copies deleted because of their age."),
    DLAB_FIELD(dlab_queue_metrics, dropped, DLAB_COUNTED, .label = "Copies dropped",
               .doc = "Copies destroyed by a crash, or after their last delivery without a dead letter "
                      "queue."),
    DLAB_GROUP(dlab_queue_metrics, invariants, violation_fields),
    DLAB_FIELD(dlab_queue_metrics, overdue_locks, DLAB_COUNTED, .label = "Locks held until their timeout",
               .doc = "Number of locks in the whole run that lasted for visibility_timeout, and so expired "
                      "unless they were renewed."),
    DLAB_FIELD(dlab_queue_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of the messages whose producer still waits at the end, for example after a lost "
                      "confirmation without a timeout."),
    DLAB_END,
};

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, METRICS_MOMENT, .timing = DLAB_AT_START, .doc = "Start of the interval."),
    DLAB_FIELD(load_row, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Attempts of producers per second."),
    DLAB_FIELD(load_row, goodput, DLAB_MEASURED_RATE,
               .doc = "First effects per second; with rpc, replies in time."),
    DLAB_FIELD(load_row, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful sends",
               .doc = "Share of successes among the messages that producers finish."),
    DLAB_FIELD(load_row, latency, DLAB_MEASURED_TIME, .doc = "Latency of the first effects."),
    DLAB_FIELD(load_row, backlog, DLAB_COUNTED, .timing = DLAB_AT_END,
               .doc = "Waiting messages at the end of the interval."),
    DLAB_FIELD(load_row, in_flight, DLAB_COUNTED, .label = "Messages in flight", .timing = DLAB_AT_END,
               .doc = "Locked messages at the end of the interval."),
    DLAB_FIELD(load_row, dead_letters, DLAB_COUNTED, .timing = DLAB_AT_END,
               .doc = "Dead letters at the end of the interval."),
    DLAB_END,
};

static const dlab_field consumers_columns[] = {
    DLAB_FIELD(consumers_row, consumer, DLAB_COUNTED, .doc = "The consumer."),
    DLAB_FIELD(consumers_row, subscription, DLAB_COUNTED, .doc = "Its subscription."),
    DLAB_FIELD(consumers_row, deliveries, DLAB_COUNTED, .doc = "Messages handed to it."),
    DLAB_FIELD(consumers_row, effects, DLAB_COUNTED, .label = "Successful attempts",
               .doc = "Its successful attempts."),
    DLAB_END,
};

static const dlab_field attempts_columns[] = {
    DLAB_FIELD(attempts_row, message, DLAB_COUNTED, .doc = "The message, numbered from 1 as sent."),
    DLAB_FIELD(attempts_row, consumer, DLAB_COUNTED, .doc = "The consumer."),
    DLAB_FIELD(attempts_row, session, DLAB_COUNTED, .doc = "The session, or the producer without sessions."),
    DLAB_FIELD(attempts_row, delivery, DLAB_COUNTED, .doc = "Number of this delivery, from 1."),
    DLAB_FIELD(attempts_row, sent, METRICS_MOMENT, .doc = "When the message was sent."),
    DLAB_FIELD(attempts_row, start, METRICS_MOMENT, .doc = "When the attempt began."),
    DLAB_FIELD(attempts_row, end, METRICS_MOMENT, .doc = "When the attempt ended."),
    DLAB_FIELD(attempts_row, outcome, .choices = DLAB_NAMES(OUTCOMES), .doc = "How it ended."),
    DLAB_END,
};

const dlab_table dlab_queue_outputs[] = {
    { .name = "load",
      .doc = "The load over time, one row per interval.",
      .columns = load_columns,
      .row_size = sizeof(load_row),
      .series = true },
    { .name = "consumers",
      .doc = "Each consumer over the whole run.",
      .columns = consumers_columns,
      .row_size = sizeof(consumers_row),
      .keys = 1 },
    DLAB_EVENT_ROWS(attempts, "Each attempt of a consumer, in the order in which they end."),
    DLAB_TRACE_TABLE,
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

#define WORDS(code, name, words) words,
const dlab_trace_schema dlab_queue_schema = {
    .messages = DLAB_LABELS(PACKETS),
    .notes = DLAB_LABELS(NOTES),
    .roles = DLAB_NAMES(ROLES),
    .invariants = DLAB_NAMES(QUEUE_INVARIANTS),
    .coins = (const char *const[]){ "the attempt fails", QUEUE_CRASH_POINTS(WORDS) NULL },
};

/* See fields.h. */
#include "models/links/rpc_ambiguity/fields.h"

#define FIELD(m, ...) DLAB_FIELD(dlab_rpc_params, m, __VA_ARGS__)
const dlab_field dlab_rpc_fields[] = {
    FIELD(medium, .choices = DLAB_NAMES(DLAB_RPC_MEDIA), .group = "Medium", .label = "Delivery mechanism",
          .on = "queue",
          .doc = "call: the server replies to the client; queue or log: a broker confirms each request and "
                 "delivers it to a worker."),
    FIELD(delay, DLAB_TIME, .text = "lognormal(mean=0.5ms, scv=0.1)", .low = 1e-4, .high = 0.2,
          .label = "Network delay", .doc = "One-way delay of a message."),
    FIELD(request_loss, .is_assumption = true, DLAB_SHARE, .high = 0.2,
          .doc = "Probability that a message to the server, broker or worker is lost."),
    FIELD(reply_loss, .is_assumption = true, DLAB_SHARE, .high = 0.2,
          .doc = "Probability that a message on the way back is lost."),
    FIELD(service, DLAB_TIME, .text = "exponential(5ms)", .low = 1e-3, .high = 0.1, .group = "Server",
          .label = "Service time", .doc = "Time to carry out an operation."),
    FIELD(crash_before, .is_assumption = true, DLAB_SHARE, .on = "0.001", .high = 0.2,
          .label = "Crashes before the effect",
          .doc = "Probability that the server or worker crashes after it takes up an operation, before the "
                 "operation has an effect."),
    FIELD(crash_after, .is_assumption = true, DLAB_SHARE, .on = "0.001", .high = 0.2,
          .label = "Crashes after the effect",
          .doc = "Probability that it crashes after the effect, before it replies."),
    FIELD(crash_visible, .label = "Connection reset on a crash",
          .doc = "Whether a crash resets the connection: the client sees an error at once, a "
                 "broker notices at the restart."),
    FIELD(restart, DLAB_TIME, .text = "100ms", .low = 0.01, .high = 60, .when = "crash_before or crash_after",
          .label = "Restart time", .doc = "Time until a crashed process runs again."),
    FIELD(timeout, .is_assumption = true, DLAB_TIMER, .dflt = 0.2, .low = 0.01, .high = 10, .group = "Retry",
          .doc = "How long the client waits for the reply to an attempt."),
    FIELD(retries, .max = DLAB_RPC_RETRIES_MAX, .high = 5, .on = "3",
          .doc = "Number of attempts after the first one."),
    FIELD(backoff, DLAB_TIME, .text = "uniform(low=100ms, high=300ms)", .low = 0.01, .high = 10,
          .optional = true, .when = "retries",
          .doc = "Time from a failed attempt to the next one; a constant has no jitter. None: no time."),
    FIELD(backoff_factor, .dflt = 2, .min = 1, .max = 10, .low = 1, .high = 4,
          .when = "retries > 1 and backoff", .doc = "Factor by which the backoff grows with each attempt."),
    DLAB_RETRY_FIELD(dlab_rpc_params,
                     .doc = "Rule for whether and when to retry. backoff: by retries and backoff."),
    FIELD(dedup, .choices = DLAB_NAMES(DLAB_RPC_DEDUPS), .group = "Deduplication", .label = "Deduplication",
          .doc =
              "key: an operation whose key is known gets a reply but is not carried out again; key_ttl: the "
              "same, but keys expire after dedup_ttl."),
    FIELD(dedup_ttl, .unit = "s", .dflt = 60, .min = 1e-6, .max = 1e6, .low = 0.1, .high = 3600,
          .log_scale = true, .when = "dedup = key_ttl", .label = "Idempotency key lifetime",
          .doc = "How long a key is remembered."),
    FIELD(dedup_durable, .dflt = 1, .when = "dedup != none", .label = "Durable idempotency keys",
          .doc = "Whether keys are stored atomically with the effect; otherwise a crash loses them."),
    FIELD(ack, .choices = DLAB_NAMES(DLAB_RPC_ACKS), .group = "Queue and log", .when = "medium != call",
          .label = "Acknowledgement timing",
          .doc = "Whether the worker acknowledges a message after or before it carries the operation out."),
    FIELD(visibility, .unit = "s", .dflt = 1, .min = 1e-6, .max = 1e6, .low = 0.1, .high = 60,
          .log_scale = true, .when = "medium != call", .label = "Visibility timeout",
          .doc = "Time after which an unacknowledged message is delivered again."),
    FIELD(max_deliveries, .dflt = 100, .min = 1, .max = DLAB_RPC_DELIVERIES_MAX, .low = 1, .high = 100,
          .log_scale = true, .when = "medium != call", .label = "Delivery limit",
          .doc = "Number of deliveries without acknowledgement after which a message becomes a dead letter."),
    DLAB_END,
};

const dlab_field dlab_rpc_call_columns[] = {
    DLAB_FIELD(dlab_rpc_call, id, .max = INFINITY, .doc = "Number of the call."),
    DLAB_FIELD(dlab_rpc_call, start, .unit = "s", .max = INFINITY, .doc = "When the call began."),
    DLAB_FIELD(dlab_rpc_call, end, .unit = "s", .max = INFINITY, .doc = "When it ended for the client."),
    DLAB_FIELD(dlab_rpc_call, outcome, .choices = DLAB_NAMES(DLAB_RPC_OUTCOMES),
               .doc = "What the client saw; abandoned: it was down or crashed itself."),
    DLAB_FIELD(dlab_rpc_call, attempts, .max = INFINITY, .doc = "Number of attempts; 0 if abandoned."),
    DLAB_FIELD(dlab_rpc_call, executions, .max = INFINITY, .doc = "How often the operation was carried out."),
    DLAB_END,
};

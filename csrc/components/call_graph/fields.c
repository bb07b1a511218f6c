/* The parameters of a graph of services, most of which are also columns of its topology. */
#include <distlab/vocabulary.h>

#include "components/call_graph/call_graph.h"

#define NO_TIMER DLAB_TIMER, .dflt = INFINITY, DLAB_OFF(INFINITY)
#define RECONNECT_WAIT .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true

const dlab_field dlab_service_fields[] = {
    DLAB_FIELD(dlab_service, workers, .is_assumption = true, .dflt = 16, .min = 1, .max = 1e5, .low = 1,
               .high = 64, .log_scale = true, .group = "Services", .label = "Workers per replica",
               .doc = "Number of calls that a replica works on at once. A worker is also busy while it waits "
                      "for other services."),
    DLAB_FIELD(dlab_service, queue, .is_assumption = true, DLAB_QUEUE_PLACES, .max = 1e8, .low = 1,
               .high = 1000, .log_scale = true, .label = "Queue capacity",
               .doc =
                   "Number of calls that can wait for a worker; further ones are rejected. None: no limit."),
    DLAB_FIELD(dlab_service, service, .is_assumption = true, DLAB_TIME, .text = "exponential(10ms)",
               .low = 1e-3, .high = 0.1, .label = "Service time",
               .doc = "Time that a call keeps a worker busy, without the time of other services."),
    DLAB_FIELD(dlab_service, timeout, .is_assumption = true, .unit = "s", .display = "ms", .dflt = INFINITY,
               DLAB_OFF(INFINITY), .min = 1e-6, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true,
               .doc = "Time after which a caller gives up on an attempt. Without deadline_propagation the "
                      "service finishes its work. None: callers wait."),
    DLAB_GROUP(dlab_service, retry, dlab_retry_fields),
    DLAB_GROUP(dlab_service, breaker, dlab_breaker_fields),
    DLAB_END,
};

const dlab_field dlab_service_option_fields[] = {
    DLAB_FIELD(dlab_service_options, breaker_scope, .choices = DLAB_NAMES(DLAB_SCOPES),
               .group = "Circuit breaker", .when = "breaker != none",
               .doc = "Whether a caller has one breaker for the whole service, or one for each replica."),
    DLAB_GROUP(dlab_service_options, slow_calls, dlab_slow_call_fields, .when = "breaker = calls|time"),
    DLAB_FIELD(dlab_service_options, deadline, NO_TIMER, .low = 0.01, .high = 15,
               .group = "Deadlines and retry rules",
               .doc = "Time after which a caller gives up on a call with all its attempts and back-offs. "
                      "None: only `timeout` applies, to each attempt."),
    DLAB_FIELD(
        dlab_service_options, deadline_propagation, .choices = DLAB_NAMES(DLAB_PROPAGATIONS),
        .doc =
            "What a service does with the time its caller has left. check: it drops expired calls from its "
            "queue and passes the deadline on; cancel: it also stops working when the caller gives up."),
    DLAB_FIELD(dlab_service_options, retry_on, .choices = DLAB_NAMES(DLAB_RETRY_CAUSES), .dflt = 15,
               .label = "Retried failures",
               .doc = "Failures that are retried. rejected: the service is full or down; refused: the "
                      "caller's own breaker, bulkhead or throttle stopped the attempt."),
    DLAB_FIELD(dlab_service_options, retry_other_replica, .dflt = 0, .label = "Retry on another replica",
               .doc = "Whether a retry avoids the replica of the previous attempt."),
    DLAB_FIELD(dlab_service_options, pushback, .choices = DLAB_NAMES(DLAB_PUSHBACKS),
               .doc = "What a service tells the callers it rejects. delay: retry after exactly "
                      "pushback_delay; stop: do not retry."),
    DLAB_FIELD(dlab_service_options, pushback_delay, DLAB_TIME, .dflt = 1, .low = 0.01, .high = 10,
               .when = "pushback = delay", .doc = "Wait that replaces the back-off after a rejection."),
    DLAB_FIELD(dlab_service_options, idempotent, .dflt = 1, .label = "Idempotent calls",
               .doc = "Whether a call may run twice. If not, it is never hedged, and is retried only after a "
                      "rejection or refusal. A retry of its caller still makes the call again."),
    DLAB_FIELD(dlab_service_options, hedge_after, DLAB_TIME, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .low = 0.001, .high = 1, .group = "Hedging", .when = "idempotent", .label = "Hedging delay",
               .doc = "Send a copy to another replica if an attempt has no reply after this time, or fails "
                      "earlier. None: no copies."),
    DLAB_FIELD(dlab_service_options, hedge_copies, .dflt = 1, .min = 1, .max = 10, .low = 1, .high = 4,
               .when = "hedge_after and idempotent", .label = "Hedged copies per attempt",
               .doc = "Largest number of copies of one attempt, sent hedge_after apart. Each avoids only the "
                      "replica of the previous one."),
    DLAB_FIELD(dlab_service_options, hedge_budget, .is_assumption = true, DLAB_SHARE, .dflt = INFINITY,
               DLAB_OFF(INFINITY), .low = 0.01, .high = 1, .when = "hedge_after and idempotent",
               .label = "Hedging budget",
               .doc = "Largest number of copies, as a share of the calls. The budget starts full and holds "
                      "the share of 1000 calls. None: no limit."),
    DLAB_FIELD(dlab_service_options, hedge_cancel, .dflt = 1, .when = "hedge_after and idempotent",
               .label = "Cancellation of hedged copies",
               .doc = "Whether the first reply stops the work on the other copies."),
    DLAB_FIELD(dlab_service_options, call_order, .choices = DLAB_NAMES(DLAB_CALL_ORDERS), .group = "Calls",
               .doc = "Whether a service makes its calls one after the other or all at once."),
    DLAB_FIELD(dlab_service_options, wait_for, DLAB_OFF(0), .min = 1, .max = 1e5, .low = 1, .high = 100,
               .when = "call_order = parallel", .label = "Replies to wait for",
               .doc = "Number of replies that a service waits for. None: all."),
    DLAB_FIELD(dlab_service_options, blocking, .dflt = 1, .label = "Blocking calls",
               .doc = "Whether a call keeps its worker while it waits for other services."),
    DLAB_FIELD(dlab_service_options, fanout, .dflt = 1, .min = 1, .max = 1e4, .low = 1, .high = 100,
               .log_scale = true, .label = "Fan-out",
               .doc = "Number of calls that a caller makes each time it needs the service."),
    DLAB_FIELD(dlab_service_options, call_probability, DLAB_SHARE, .dflt = 1,
               .doc = "Probability that a caller makes each of these calls, for example after a cache miss."),
    DLAB_FIELD(dlab_service_options, called_for, .choices = DLAB_NAMES(DLAB_AUDIENCES),
               .label = "Requests that need the service",
               .doc = "Requests for which the service is called: by their priority or, in a graph with "
                      "components, reads or writes."),
    DLAB_FIELD(dlab_service_options, optional, .dflt = 0, .label = "Optional service",
               .doc = "Whether callers can reply without the service. Their reply is then degraded, and "
                      "their dimmer may skip the call."),
    DLAB_FIELD(dlab_service_options, fallback, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .label = "Time for a fallback",
               .doc = "Time that a caller needs for a substitute after a call has failed; its reply is then "
                      "degraded. None: no substitute."),
    DLAB_FIELD(dlab_service_options, delay, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .label = "Network delay",
               .doc = "One-way delay of a message to or from the service. None: messages take no time."),
    DLAB_FIELD(dlab_service_options, loss, DLAB_SHARE, .high = 0.1, .label = "Message loss",
               .doc = "Probability that a message to or from the service is lost."),
    DLAB_FIELD(dlab_service_options, replicas, .dflt = 1, .min = 1, .max = DLAB_REPLICAS_MAX, .low = 1,
               .high = 20, .group = "Replicas",
               .doc = "Number of replicas of a service at the start, each with its own workers and queue."),
    DLAB_FIELD(
        dlab_service_options, error_probability, DLAB_SHARE,
        .doc =
            "Probability that an attempt ends in an error after the service's own work, before its calls."),
    DLAB_FIELD(dlab_service_options, slow_replicas, .max = DLAB_REPLICAS_MAX, .high = 3, .on = "1",
               .doc = "Number of replicas, the first ones, that are always slow. They pass health checks."),
    DLAB_FIELD(dlab_service_options, slow_factor, .dflt = 10, .min = 1e-3, .max = 1e6, .low = 1, .high = 100,
               .log_scale = true, .when = "slow_replicas", .label = "Slowdown of slow replicas",
               .doc = "Service time of a slow replica, as a multiple of the others'."),
    DLAB_FIELD(
        dlab_service_options, failing_replicas, .max = DLAB_REPLICAS_MAX, .high = 3, .on = "1",
        .doc = "Number of replicas, the first ones, that have additional errors. They pass health checks."),
    DLAB_FIELD(dlab_service_options, failing_probability, DLAB_SHARE, .dflt = 1, .when = "failing_replicas",
               .label = "Errors of failing replicas", .doc = "Probability of such an error."),
    DLAB_FIELD(dlab_service_options, leak_probability, DLAB_SHARE, .high = 0.01,
               .label = "Calls that leak a worker",
               .doc = "Probability that a call never gives its worker back. A crash frees these workers."),
    DLAB_FIELD(dlab_service_options, fault_scope, .choices = DLAB_NAMES(DLAB_SCOPES),
               .doc =
                   "Whether the service is one node in `faults`, or each of its `replicas` is one. Nodes "
                   "are numbered in the order of the topology. A name such as db.0 is always one replica."),
    DLAB_GROUP(dlab_service_options, balancing, dlab_balancing_fields),
    DLAB_GROUP(dlab_service_options, health, dlab_health_fields),
    DLAB_GROUP(dlab_service_options, bulkhead, dlab_bulkhead_fields),
    DLAB_GROUP(dlab_service_options, throttle, dlab_throttle_fields),
    DLAB_GROUP(dlab_service_options, limit, dlab_rate_limit_fields),
    DLAB_GROUP(dlab_service_options, shed, dlab_admission_fields),
    DLAB_GROUP(dlab_service_options, dimmer, dlab_dimmer_fields),
    DLAB_GROUP(dlab_service_options, scaler, dlab_scaler_fields),
    DLAB_FIELD(
        dlab_service_options, state_per, .choices = DLAB_NAMES(DLAB_STATE_OWNERS), .group = "Callers",
        .label = "Owner of budgets and breakers",
        .doc = "Who has the budgets, breakers, bulkhead, throttle, balancer and connections for calls to the "
               "service. "
               "service: all clients share them, as do the replicas of a calling service; caller: each of "
               "the `clients` and each replica has its own."),
    DLAB_FIELD(dlab_service_options, reconnect_backoff, RECONNECT_WAIT, DLAB_OFF(0), .low = 0.1, .high = 10,
               .label = "First back-off of a connection",
               .doc =
                   "First wait until a caller reconnects to a replica that has crashed, which gets no calls "
                   "meanwhile. Each further wait is 1.6 times as long, with 20 % of jitter, as in gRPC. "
                   "None: callers keep sending calls to a crashed replica."),
    DLAB_FIELD(dlab_service_options, reconnect_backoff_max, RECONNECT_WAIT, .dflt = 120, .low = 1,
               .high = 120, .when = "reconnect_backoff", .label = "Longest back-off of a connection",
               .doc = "Limit on these further waits, before jitter."),
    DLAB_FIELD(dlab_service_options, inherent_share, DLAB_SHARE, .when = "service varies", .group = "Work",
               .label = "Calls with inherent work",
               .doc = "Share of calls whose service time lies in the request, so that every retry and hedged "
                      "copy has the same, also if a caller further up retries. Other calls draw it anew for "
                      "each attempt."),
    DLAB_FIELD(dlab_service_options, contention, DLAB_SHARE, .high = 0.5, .when = "workers > 1",
               .doc = "Share of the work that waits for a resource which a replica's workers share. While n "
                      "calls do their own work there, abandoned ones included, each is slower by the factor "
                      "1 + contention (n - 1) + coherency n (n - 1)."),
    DLAB_FIELD(dlab_service_options, coherency, DLAB_SHARE, .high = 0.01, .when = "workers > 1",
               .label = "Coherency cost",
               .doc = "Cost of agreement between each pair of calls at work in a replica, as a share of the "
                      "work of one. With it, a replica's throughput falls beyond some number of calls."),
    DLAB_END,
};

const dlab_field dlab_request_option_fields[] = {
    DLAB_FIELD(
        dlab_request_options, recovery_threshold, DLAB_SHARE, .dflt = 0.9, .group = "Measurement",
        .label = "Success needed for recovery",
        .doc =
            "An interval counts as healthy if at least this share of the requests that end in it succeed."),
    DLAB_FIELD(dlab_request_options, degraded_utility, DLAB_SHARE, .dflt = 0.5,
               .label = "Value of a degraded reply (0 to 1)",
               .doc = "Value of a degraded reply; a full reply has the value 1."),
    DLAB_FIELD(dlab_request_options, span_sampling, DLAB_SHARE, .dflt = 0.01, .label = "Traced requests",
               .doc = "Probability that a request is traced in the output table `spans`."),
    DLAB_FIELD(dlab_request_options, spans_max, .dflt = 1e5, .min = 1, .max = 1e8, .low = 100, .high = 1e6,
               .log_scale = true, .label = "Span limit",
               .doc = "Number of spans after which no further trace begins."),
    DLAB_FIELD(dlab_request_options, low_priority_share, DLAB_SHARE, .group = "Requests",
               .label = "Low-priority requests",
               .doc = "Share of requests that have low priority. Their calls inherit it."),
    DLAB_FIELD(dlab_request_options, crowd, .max = 1e6, .high = 10000, .label = "Requests in the crowd",
               .doc = "Number of the `jobs` that arrive together at crowd_time. The usual load ends when the "
                      "other jobs have arrived."),
    DLAB_FIELD(dlab_request_options, crowd_time, DLAB_SIMULATED, .high = 60, .when = "crowd",
               .label = "Arrival time of the crowd", .doc = "Time at which the crowd arrives."),
    DLAB_END,
};

const dlab_field dlab_fallback_copy_fields[] = {
    DLAB_FIELD(dlab_fallback_copies, fallback_keys, DLAB_OFF(0), .min = 1, .max = 1e6, .low = 1, .high = 1e4,
               .log_scale = true, .group = "Fallbacks", .label = "Keys of the fallback cache",
               .doc = "Number of equally popular keys that calls ask for. A fallback is then the caller's "
                      "copy of the last full answer for that key. None: a fallback is always there."),
    DLAB_FIELD(dlab_fallback_copies, fallback_max_age, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 1e-6, .max = 1e7, .low = 1, .high = 3600, .log_scale = true, .when = "fallback_keys",
               .label = "Age limit of a fallback",
               .doc = "Age above which a copy is not used, so that the call fails. None: no limit."),
    DLAB_END,
};

static const dlab_field service_columns[] = {
    DLAB_FIELD(dlab_service_row, name, .doc = "Name of the service."),
    DLAB_FIELD(dlab_service_row, calls, .table = &dlab_topology_table,
               .doc = "Services it calls for each call it gets, in this order."),
    DLAB_GROUP(dlab_service_row, is, dlab_service_fields, .blank = true),
    DLAB_GROUP(dlab_service_row, has, dlab_service_option_fields, .blank = true),
    DLAB_FIELD(dlab_service_row, model, .optional = true,
               .doc = "A model that does the work instead of `service`, such as consensus.raft(nodes=3). The "
                      "row is then a component, and its workers are the connections to it."),
    DLAB_END,
};
const dlab_table dlab_topology_table = {
    .name = "topology",
    .doc = "Services and whom they call; requests come to the first one. Empty cells take the parameters.",
    .columns = service_columns,
    .row_size = sizeof(dlab_service_row),
};

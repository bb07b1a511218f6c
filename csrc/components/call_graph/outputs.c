/* The metrics and output tables of a graph of services. */
#include <distlab/vocabulary.h>

#include "components/call_graph/call_graph.h"

DLAB_DEFINE_VIOLATION_FIELDS(DLAB_GRAPH_INVARIANTS);

const dlab_field dlab_call_metric_fields[] = {
    DLAB_FIELD(dlab_call_metrics, latency, DLAB_MEASURED_TIME,
               .doc = "Time from a request to its successful reply, including retries."),
    DLAB_FIELD(dlab_call_metrics, offered, DLAB_MEASURED_RATE, .doc = "Requests per second."),
    DLAB_FIELD(dlab_call_metrics, goodput, DLAB_MEASURED_RATE,
               .doc = "Successful replies per second while the measured requests arrived."),
    DLAB_FIELD(dlab_call_metrics, success_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of requests that succeed in the end."),
    DLAB_FIELD(dlab_call_metrics, attempts_per_request, .max = 1e6, .may_be_nan = true,
               .doc =
                   "Attempts that clients make per request, including those refused by a circuit breaker."),
    DLAB_FIELD(dlab_call_metrics, wasted_work, DLAB_MEASURED_SHARE,
               .doc =
                   "Share of the work of all services that did not end in a successful reply to a client."),
    DLAB_FIELD(dlab_call_metrics, refused, DLAB_MEASURED_SHARE,
               .doc = "Share of the clients' attempts that a circuit breaker, bulkhead or throttle refused."),
    DLAB_FIELD(
        dlab_call_metrics, shed_ratio, DLAB_MEASURED_SHARE,
        .doc =
            "Share of requests whose last attempt was rejected by the first service, or refused before it."),
    DLAB_FIELD(dlab_call_metrics, timeout_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of requests that ended in a timeout at the client."),
    DLAB_FIELD(
        dlab_call_metrics, error_ratio, DLAB_MEASURED_SHARE,
        .doc =
            "Share of requests that failed in another way, including all failures behind the first service."),
    DLAB_FIELD(dlab_call_metrics, high_success_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of the requests with high priority that succeed."),
    DLAB_FIELD(dlab_call_metrics, low_success_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of the requests with low priority that succeed."),
    DLAB_FIELD(dlab_call_metrics, amplification, .max = INFINITY, .may_be_nan = true,
               .doc = "Attempts sent to a service, divided by those that stem from no retry or hedge; the "
                      "largest value of all services."),
    DLAB_FIELD(dlab_call_metrics, extra_load, .max = INFINITY, .may_be_nan = true,
               .doc = "Hedged copies sent, as a share of the calls to services that are hedged."),
    DLAB_FIELD(dlab_call_metrics, saturation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that the workers of the busiest service are busy."),
    DLAB_FIELD(dlab_call_metrics, degraded, DLAB_MEASURED_SHARE,
               .doc = "Share of successful replies that lack optional work or the result of a call."),
    DLAB_FIELD(dlab_call_metrics, completeness, DLAB_MEASURED_SHARE,
               .doc = "Share of the innermost calls of successful requests whose result is in the reply. A "
                      "missing call counts with all the calls that it makes on average."),
    DLAB_FIELD(dlab_call_metrics, utility, DLAB_MEASURED_SHARE,
               .doc = "Mean value of a request: 1 for a full reply, degraded_utility for a degraded one, 0 "
                      "for a failure."),
    DLAB_FIELD(dlab_call_metrics, recovery_time, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time from the end of the last fault, pulse or crowd to the end of the last unhealthy "
                      "interval while requests arrive."),
    DLAB_FIELD(dlab_call_metrics, recovered, DLAB_MEASURED_SHARE,
               .doc = "Share of runs whose last interval after such a disturbance is healthy. In other runs, "
                      "recovery_time is a lower bound."),
    DLAB_FIELD(dlab_call_metrics, replica_time, .unit = "s", .max = INFINITY,
               .doc =
                   "Running time of all replicas in the measured time, including those that start or drain."),
    DLAB_FIELD(
        dlab_call_metrics, duplicates, DLAB_COUNTED,
        .doc =
            "Number of times that a call of a measured request took effect again, through a retry or copy."),
    DLAB_FIELD(dlab_call_metrics, breaker_openings, DLAB_COUNTED,
               .doc = "Number of times that a circuit breaker opened in the whole run."),
    DLAB_FIELD(
        dlab_call_metrics, ejections, DLAB_COUNTED,
        .doc =
            "Number of times that a replica was ejected by health checks or as an outlier in the whole run."),
    DLAB_GROUP(dlab_call_metrics, invariants, violation_fields),
    DLAB_FIELD(dlab_call_metrics, failed_attempts, DLAB_COUNTED,
               .doc = "Number of attempts in the whole run, to any service, that timed out, were rejected or "
                      "refused, or got an error."),
    DLAB_FIELD(dlab_call_metrics, queued_attempts, DLAB_COUNTED,
               .doc = "Number of attempts in the whole run that found all workers of their replica busy."),
    DLAB_END,
};

static const dlab_field total_columns[] = {
    DLAB_FIELD(dlab_service_total, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX,
               .doc = "The service."),
    DLAB_FIELD(dlab_service_total, calls, DLAB_MEASURED_RATE,
               .doc = "Calls per second, including rejected ones."),
    DLAB_FIELD(dlab_service_total, rejected, DLAB_MEASURED_SHARE,
               .doc = "Share of calls that were rejected."),
    DLAB_FIELD(dlab_service_total, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that workers are busy."),
    DLAB_FIELD(dlab_service_total, latency, DLAB_MEASURED_TIME,
               .doc = "Time from a call to its reply, as the service sees it."),
    DLAB_FIELD(dlab_service_total, errors, DLAB_MEASURED_SHARE,
               .doc = "Share of the attempts sent that failed as their callers saw it, including rejections "
                      "and timeouts."),
    DLAB_FIELD(dlab_service_total, timeout_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of the attempts sent that timed out."),
    DLAB_FIELD(dlab_service_total, refused, DLAB_MEASURED_SHARE,
               .doc = "Share of attempts that a circuit breaker, bulkhead or throttle refused."),
    DLAB_FIELD(dlab_service_total, amplification, .max = INFINITY, .may_be_nan = true,
               .doc = "Attempts sent, divided by those that stem from no retry or hedge."),
    DLAB_FIELD(dlab_service_total, calls_per_request, .max = INFINITY, .may_be_nan = true,
               .doc = "Attempts sent to the service per request."),
    DLAB_FIELD(dlab_service_total, wait_mean, DLAB_MEASURED_TIME,
               .doc = "Mean time in the queue of the calls that got a worker."),
    DLAB_END,
};

static const dlab_field load_columns[] = {
    DLAB_FIELD(dlab_load_interval, time, .unit = "s", .max = INFINITY, .doc = "Beginning of the interval."),
    DLAB_FIELD(dlab_load_interval, offered, DLAB_MEASURED_RATE, .doc = "Requests per second."),
    DLAB_FIELD(dlab_load_interval, goodput, DLAB_MEASURED_RATE, .doc = "Successful replies per second."),
    DLAB_FIELD(dlab_load_interval, attempts, DLAB_MEASURED_RATE, .doc = "Attempts of clients per second."),
    DLAB_FIELD(dlab_load_interval, latency, DLAB_MEASURED_TIME, .doc = "Latency of these replies."),
    DLAB_FIELD(dlab_load_interval, in_system, .max = INFINITY,
               .doc = "Number of requests without a reply at the end of the interval."),
    DLAB_FIELD(dlab_load_interval, failures, DLAB_MEASURED_RATE, .doc = "Failed requests per second."),
    DLAB_FIELD(dlab_load_interval, success_ratio, DLAB_MEASURED_SHARE,
               .doc = "Share of successes among the requests that ended."),
    DLAB_FIELD(dlab_load_interval, degraded, DLAB_MEASURED_SHARE,
               .doc = "Share of successful replies that were degraded."),
    DLAB_FIELD(dlab_load_interval, utility, DLAB_MEASURED_SHARE,
               .doc = "Mean value of the requests that ended."),
    DLAB_END,
};

static const dlab_field service_load_columns[] = {
    DLAB_FIELD(dlab_service_interval, time, .unit = "s", .max = INFINITY,
               .doc = "Beginning of the interval."),
    DLAB_FIELD(dlab_service_interval, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX,
               .doc = "The service."),
    DLAB_FIELD(dlab_service_interval, calls, DLAB_MEASURED_RATE,
               .doc = "Calls per second, including rejected ones."),
    DLAB_FIELD(dlab_service_interval, rejected, DLAB_MEASURED_SHARE,
               .doc = "Share of calls that were rejected."),
    DLAB_FIELD(dlab_service_interval, busy, .max = INFINITY, .doc = "Number of busy workers at the end."),
    DLAB_FIELD(dlab_service_interval, queue_length, .max = INFINITY,
               .doc = "Number of waiting calls at the end."),
    DLAB_FIELD(dlab_service_interval, open_circuits, .max = INFINITY,
               .doc = "Number of circuit breakers that refuse calls to the service at the end."),
    DLAB_FIELD(dlab_service_interval, half_open_circuits, .max = INFINITY,
               .doc = "Number of circuit breakers that allow only trial calls at the end."),
    DLAB_FIELD(dlab_service_interval, errors, DLAB_MEASURED_SHARE,
               .doc = "Share of the attempts sent that failed as their callers saw it, including rejections "
                      "and timeouts."),
    DLAB_FIELD(dlab_service_interval, latency, DLAB_MEASURED_TIME,
               .doc = "Time from a call to its reply, as the service sees it."),
    DLAB_FIELD(dlab_service_interval, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that workers were busy."),
    DLAB_FIELD(dlab_service_interval, replicas, .max = INFINITY,
               .doc = "Number of ready replicas at the end."),
    DLAB_FIELD(dlab_service_interval, healthy, .max = INFINITY,
               .doc = "Number of these replicas that are not ejected."),
    DLAB_FIELD(dlab_service_interval, concurrency_limit, .max = INFINITY, .may_be_nan = true,
               .doc = "Sum of the limits of the callers' bulkheads at the end."),
    DLAB_FIELD(dlab_service_interval, dimmer, DLAB_MEASURED_SHARE,
               .doc = "Share of the calls begun that were served in full."),
    DLAB_END,
};

static const dlab_field replica_load_columns[] = {
    DLAB_FIELD(dlab_replica_interval, time, .unit = "s", .max = INFINITY,
               .doc = "Beginning of the interval."),
    DLAB_FIELD(dlab_replica_interval, instance, .max = INFINITY,
               .doc = "Number of the replica among those of all services."),
    DLAB_FIELD(dlab_replica_interval, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX,
               .doc = "Its service."),
    DLAB_FIELD(dlab_replica_interval, replica, .max = DLAB_REPLICAS_MAX,
               .doc = "Its number within the service."),
    DLAB_FIELD(dlab_replica_interval, calls, DLAB_MEASURED_RATE,
               .doc = "Calls per second, including rejected ones."),
    DLAB_FIELD(dlab_replica_interval, errors, DLAB_MEASURED_SHARE,
               .doc = "Share of the attempts sent that failed as their callers saw it, including rejections "
                      "and timeouts."),
    DLAB_FIELD(dlab_replica_interval, latency_mean, DLAB_MEASURED_TIME,
               .doc = "Mean time from a call to its reply, as the replica sees it."),
    DLAB_FIELD(dlab_replica_interval, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that workers were busy."),
    DLAB_FIELD(dlab_replica_interval, busy, .max = INFINITY, .doc = "Number of busy workers at the end."),
    DLAB_FIELD(dlab_replica_interval, queue_length, .max = INFINITY,
               .doc = "Number of waiting calls at the end."),
    DLAB_FIELD(dlab_replica_interval, healthy, .max = 1,
               .doc = "1 if the replica is ready and not ejected at the end."),
    DLAB_END,
};

static const dlab_field timeline_columns[] = {
    DLAB_FIELD(dlab_graph_change, time, .unit = "s", .max = INFINITY, .doc = "Time of the event."),
    DLAB_FIELD(dlab_graph_change, event, .choices = DLAB_NAMES(DLAB_GRAPH_CHANGES), .doc = "What happened."),
    DLAB_FIELD(dlab_graph_change, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX,
               .doc = "The service."),
    DLAB_FIELD(dlab_graph_change, replica, .min = -1, .max = DLAB_REPLICAS_MAX,
               .doc = "The replica; -1: the whole service."),
    DLAB_FIELD(dlab_graph_change, caller, .min = -1, .max = DLAB_SERVICES_MAX,
               .doc = "Row of the service that owns the breaker; -1: the clients, or no breaker."),
    DLAB_FIELD(
        dlab_graph_change, value, DLAB_COUNTED,
        .doc = "Row of the fault or intervention, number of ready and starting replicas after scaling, or "
               "size of the crowd."),
    DLAB_END,
};

static const dlab_field span_columns[] = {
    DLAB_FIELD(dlab_graph_span, trace, DLAB_COUNTED, .doc = "Number of the request, from 1."),
    DLAB_FIELD(dlab_graph_span, span, DLAB_COUNTED, .doc = "Number of the span in the run, from 1."),
    DLAB_FIELD(dlab_graph_span, parent, DLAB_COUNTED,
               .doc = "Span that made the call; 0: this span is the whole request."),
    DLAB_FIELD(dlab_graph_span, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX,
               .doc = "The service that was called."),
    DLAB_FIELD(dlab_graph_span, replica, .min = -1, .max = DLAB_REPLICAS_MAX,
               .doc = "The replica that was chosen; -1: none."),
    DLAB_FIELD(dlab_graph_span, attempt, .max = 100,
               .doc = "Number of the attempt, from 1; 0: the whole request."),
    DLAB_FIELD(dlab_graph_span, hedge, .max = 10, .doc = "Number of the hedged copy; 0: the original."),
    DLAB_FIELD(dlab_graph_span, priority, .max = 1, .doc = "Priority of the request; 0: high, 1: low."),
    DLAB_FIELD(dlab_graph_span, start, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which the caller sent it."),
    DLAB_FIELD(dlab_graph_span, end, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which the caller got a reply or stopped waiting."),
    DLAB_FIELD(dlab_graph_span, arrived, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which it reached the replica."),
    DLAB_FIELD(dlab_graph_span, began, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which it got a worker."),
    DLAB_FIELD(dlab_graph_span, finished, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which the replica was done with it, which can be after `end`."),
    DLAB_FIELD(dlab_graph_span, status, .choices = DLAB_NAMES(DLAB_CALL_STATUSES),
               .doc = "How it ended for the caller."),
    DLAB_FIELD(dlab_graph_span, outcome, .choices = DLAB_NAMES(DLAB_CALL_STATUSES),
               .doc = "How it ended for the replica."),
    DLAB_END,
};

const dlab_table dlab_call_outputs[] = {
    { .name = "services",
      .doc = "Each service over the measured time.",
      .columns = total_columns,
      .row_size = sizeof(dlab_service_total),
      .keys = 1 },
    { .name = "load",
      .doc = "The load over time, one row per interval.",
      .columns = load_columns,
      .row_size = sizeof(dlab_load_interval),
      .series = true },
    { .name = "service_load",
      .doc = "The load of each service over time, one row per interval and service.",
      .columns = service_load_columns,
      .row_size = sizeof(dlab_service_interval),
      .series = true,
      .keys = 1 },
    { .name = "replica_load",
      .doc = "The load of each replica over time, one row per interval and replica.",
      .columns = replica_load_columns,
      .row_size = sizeof(dlab_replica_interval),
      .series = true,
      .keys = 1 },
    { .name = "timeline",
      .doc = "Faults, interventions, changes of circuit breakers, ejections and scaling, in order of time.",
      .columns = timeline_columns,
      .row_size = sizeof(dlab_graph_change) },
    { .name = "spans",
      .doc = "Traces of sampled requests: one row per request and one per attempt. Times that did not occur "
             "are NaN.",
      .columns = span_columns,
      .row_size = sizeof(dlab_graph_span),
      .events = true },
    { .name = NULL },
};

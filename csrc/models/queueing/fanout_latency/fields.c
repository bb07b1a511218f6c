/* What goes into a request with parallel calls, and what comes out. */
#include <distlab/vocabulary.h>

#include "models/queueing/fanout_latency/fanout_latency.h"

#define HEDGES "(hedge_after or hedge_quantile)"
#define CALL_TIME .unit = "s", .display = "ms", .log_scale = true
#define LIMIT CALL_TIME, .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 0, .max = 1e6, .low = 1e-3, .high = 1

const dlab_field dlab_fanout_fields[] = {
    DLAB_FIELD(dlab_fanout_params, fanout, .dflt = 100, .min = 1, .max = DLAB_FANOUT_MAX, .low = 1,
               .high = 1000, .log_scale = true, .group = "Request", .label = "Calls per request",
               .doc = "Number of calls that a request makes at the same time."),
    DLAB_FIELD(dlab_fanout_params, wait_for, .dflt = 0, DLAB_OFF(0), .min = 1, .max = DLAB_FANOUT_MAX,
               .low = 1, .high = 100, .label = "Replies needed",
               .doc = "Number of replies that the request waits for. None: all."),
    DLAB_FIELD(dlab_fanout_params, service, .is_assumption = true, CALL_TIME,
               .text = "hyperexponential(p=0.99, mean1=10ms, mean2=500ms)", .min = 1e-8, .max = 1e6,
               .low = 1e-3, .high = 0.1, .group = "Servers", .label = "Service time",
               .doc = "Time that a server spends on a call."),
    DLAB_FIELD(dlab_fanout_params, work, DLAB_TIME, .dflt = 0, .low = 0, .high = 1,
               .label = "Work divided among the calls",
               .doc = "Work that is divided equally among the calls: each takes work / fanout longer."),
    DLAB_FIELD(dlab_fanout_params, correlation, DLAB_SHARE, .dflt = 0, .when = "service varies",
               .label = "Service time correlation (0 to 1)",
               .doc = "Correlation of the service times of any two calls of a request, copies included."),
    DLAB_FIELD(
        dlab_fanout_params, utilisation, .is_assumption = true, .dflt = 0, .min = 0, .max = 0.99, .low = 0,
        .high = 0.9, .label = "Utilisation without hedging",
        .doc = "Share of time that servers of normal speed are busy without copies. 0: calls never wait."),
    DLAB_FIELD(dlab_fanout_params, replicas, .dflt = 3, .min = 1, .max = DLAB_FANOUT_REPLICAS_MAX, .low = 1,
               .high = 20, .when = "utilisation or slow_replicas or keep = calls",
               .doc =
                   "Number of servers that can answer the same call. It goes to one of them at random, its "
                   "copy to another one."),
    DLAB_FIELD(dlab_fanout_params, slow_replicas, .dflt = 0, .min = 0, .max = DLAB_FANOUT_REPLICAS_MAX,
               .low = 0, .high = 3, .on = "1",
               .doc = "Number of these servers that are always slower than the others."),
    DLAB_FIELD(dlab_fanout_params, slow_factor, .dflt = 10, .min = 1, .max = 1e6, .low = 1, .high = 100,
               .log_scale = true, .when = "slow_replicas", .label = "Slowdown of slow replicas",
               .doc = "Service time of a slow server, as a multiple of the others'."),
    DLAB_FIELD(dlab_fanout_params, hedge_after, LIMIT, .group = "Hedging", .label = "Hedging delay",
               .doc = "Send a copy of a call that has no reply after this time. None: no copies."),
    DLAB_FIELD(
        dlab_fanout_params, hedge_quantile, .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 0, .max = 1,
        .low = 0.5, .high = 0.99, .label = "Latency quantile for hedging",
        .doc = "Send a copy of a call that has taken longer than this share of the latest calls, instead of "
               "a fixed hedge_after. None: no copies."),
    DLAB_FIELD(dlab_fanout_params, hedge_budget, .is_assumption = true, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 0, .max = 1, .low = 0.01, .high = 1, .when = HEDGES,
               .doc = "Largest number of copies, as a share of the calls. None: no limit."),
    DLAB_FIELD(dlab_fanout_params, cancel, .is_assumption = true, .choices = DLAB_NAMES(DLAB_FANOUT_CANCELS),
               .dflt = DLAB_CANCEL_REPLY, .when = HEDGES, .label = "Cancellation of the slower copy",
               .doc = "What stops the work on the slower of two copies: nothing, the first reply, or (tied "
                      "requests) the start of the other one, if it still waits."),
    DLAB_FIELD(dlab_fanout_params, cancel_delay, DLAB_TIME, .dflt = 0, .low = 0, .high = 0.1,
               .when = HEDGES " and cancel != none", .label = "Cancellation delay",
               .doc = "Time until a cancellation reaches the other server."),
    DLAB_FIELD(dlab_fanout_params, deadline, LIMIT, .group = "Measurement",
               .doc = "Requests that take longer do not count as successful, and later replies not as "
                      "complete. None: all count."),
    DLAB_FIELD(dlab_fanout_params, slow_share, .dflt = 0.01, .min = 0, .max = 1, .low = 1e-4, .high = 0.1,
               .log_scale = true, .label = "Calls that count as slow",
               .doc =
                   "A request counts as slow if it takes longer than all but this share of single calls to "
                   "an idle server."),
    DLAB_FIELD(dlab_fanout_params, jobs, .dflt = 10000, .min = 1, .max = 1e10, .low = 1000, .high = 1e6,
               .log_scale = true, .label = "Requests", .doc = "Number of requests."),
    DLAB_FIELD(dlab_fanout_params, warmup_fraction, .dflt = 0.1, .max = 0.99, .high = 0.5,
               .when = "utilisation", .label = "Warm-up share",
               .doc = "Share of `jobs` at the start that is simulated but not measured."),
    DLAB_FIELD(dlab_fanout_params, interval, DLAB_INTERVAL, .dflt = 1, .low = 0.1, .high = 10),
    DLAB_FIELD(dlab_fanout_params, faults, .table = &dlab_faults_table, .group = "Faults",
               .when = "utilisation",
               .doc = "Faults of the kinds crash, pause and slow. Replica r of call c is node c * replicas + "
                      "r. Calls to a crashed server fail, and so does a request that gets too few replies."),
    DLAB_END,
};

const dlab_field dlab_fanout_metric_fields[] = {
    DLAB_FIELD(dlab_fanout_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time until a request has the replies that it waits for."),
    DLAB_FIELD(dlab_fanout_metrics, call_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time until a single call has its first reply."),
    DLAB_FIELD(dlab_fanout_metrics, slow, .max = 1, .label = "Slow requests",
               .doc = "Share of requests that are slow, as slow_share defines it."),
    DLAB_FIELD(dlab_fanout_metrics, success_ratio, .max = 1, .label = "Successful requests",
               .doc = "Share of requests that get their replies and meet the deadline."),
    DLAB_FIELD(dlab_fanout_metrics, completeness, .max = 1, .label = "Replies received in time",
               .doc = "Share of the calls whose reply is there when the request ends, or at the deadline if "
                      "that is earlier."),
    DLAB_FIELD(dlab_fanout_metrics, straggling, DLAB_MEASURED_SHARE, .label = "Time waiting for stragglers",
               .doc = "Share of the request's time that an average call has finished and waits for slower "
                      "ones."),
    DLAB_FIELD(dlab_fanout_metrics, extra_load, .max = 1, .label = "Extra calls from hedging",
               .doc = "Copies sent, as a share of the calls."),
    DLAB_FIELD(dlab_fanout_metrics, server_time, .unit = "s", .display = "ms", .max = INFINITY,
               .label = "Mean server time per call",
               .doc = "Mean time that servers spend on a call and its copy."),
    DLAB_FIELD(dlab_fanout_metrics, busy, DLAB_MEASURED_SHARE, .label = "Utilisation with hedging",
               .doc = "Share of time that servers are busy, with copies; 0 if utilisation=0."),
    DLAB_FIELD(dlab_fanout_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of requests that get too few replies, and keep waiting for a server that is "
                      "paused for good."),
    DLAB_END,
};

static const dlab_field call_columns[] = {
    DLAB_FIELD(dlab_fanout_call, request, .max = INFINITY, .doc = "Number of the request."),
    DLAB_FIELD(dlab_fanout_call, call, .max = DLAB_FANOUT_MAX, .doc = "Number of the call in its request."),
    DLAB_FIELD(dlab_fanout_call, copy, .max = 1, .doc = "0: the call itself, 1: its copy."),
    DLAB_FIELD(dlab_fanout_call, server, .max = DLAB_FANOUT_REPLICAS_MAX,
               .doc = "Number of the replica that has it."),
    DLAB_FIELD(dlab_fanout_call, arrival, .unit = "s", .max = INFINITY,
               .doc = "Time at which the request was sent; 0 on idle servers."),
    DLAB_FIELD(dlab_fanout_call, sent, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "When the call was sent, from the start of the request, as the times that follow."),
    DLAB_FIELD(dlab_fanout_call, start, .unit = "s", .display = "ms", .max = INFINITY, .may_be_nan = true,
               .doc = "When a server began to work on it; NaN if none did."),
    DLAB_FIELD(dlab_fanout_call, end, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "When it was finished or cancelled."),
    DLAB_FIELD(dlab_fanout_call, outcome, .choices = DLAB_NAMES(DLAB_FANOUT_OUTCOMES),
               .doc = "Whether its reply came first, came later than that of the other copy, or never: it "
                      "was cancelled, or its server crashed or stays paused."),
    DLAB_END,
};
static const dlab_field series_columns[] = {
    DLAB_FIELD(dlab_fanout_interval, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_fanout_interval, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Requests sent per second."),
    DLAB_FIELD(dlab_fanout_interval, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests",
               .doc = "Share of them that get their replies and meet the deadline."),
    DLAB_FIELD(dlab_fanout_interval, latency, DLAB_MEASURED_TIME,
               .doc = "Latency of those that get their replies."),
    DLAB_FIELD(dlab_fanout_interval, nodes_up, DLAB_COUNTED, .label = "Running servers",
               .timing = DLAB_AT_START,
               .doc = "Servers that are neither crashed nor paused at the start of the interval."),
    DLAB_END,
};

const dlab_table dlab_fanout_outputs[] = {
    { .name = "calls",
      .doc = "Each call and each copy.",
      .columns = call_columns,
      .row_size = sizeof(dlab_fanout_call),
      .events = true },
    { .name = "series",
      .doc = "The requests sent in each interval, including the warm-up. Empty with utilisation=0, where "
             "requests have no times.",
      .columns = series_columns,
      .row_size = sizeof(dlab_fanout_interval),
      .series = true },
    { .name = NULL },
};

/* What really happened behind each outcome that a caller saw? One client makes calls one after another, over
 * links that lose messages, to a server that crashes now and then. A call ends ok, in an error or in a
 * timeout, and the model counts how often its operation was carried out, however late: the run ends only when
 * no message is under way any more. The medium may also be a queue or a log: then ok means that the broker
 * has the message, and the same question arises at the hand-over and at the worker's acknowledgement.
 *
 * Assumptions: an operation has an effect each time it is carried out; a server or worker carries out one at
 * a time; a crashed process runs again after `restart`; request_loss applies to requests and deliveries,
 * reply_loss to replies, confirmations and acknowledgements. The protocol is described in rpc_ambiguity.h,
 * the closed forms are derived in theory.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/faults.h>
#include <distlab/guarantee.h>

#include "models/links/rpc_ambiguity/internal.h"

#define BUGS(X)                                                                                     \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                    \
    X(REPLY_BEFORE_EXECUTE, "reply_before_execute",                                                 \
      "The server replies, or the worker acknowledges, before it carries the operation out.",       \
      "ok_means_executed", "crash_before=0.2 calls=200 reps=5")                                     \
    X(RETRY_WITHOUT_KEY, "retry_without_key", "Retries do not carry the key of the first attempt.", \
      "key_means_once", "dedup=key retries=2 reply_loss=0.3 calls=200 reps=5")

DLAB_DEFINE_BUGS(BUGS);

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, calls, .dflt = 1000, .min = 1, .max = DLAB_RPC_CALLS_MAX, .low = 100, .high = 10000,
               .log_scale = true, .group = "Client",
               .doc = "Number of calls that the client makes, one after another."),
    DLAB_FIELD(params, think_time, DLAB_TIME, .text = "1s", .low = 0.01, .high = 10,
               .doc = "Time from the end of a call to the next one."),
    DLAB_GROUP(params, rpc, dlab_rpc_fields),
    DLAB_FIELD(params, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc =
                   "What goes wrong and when. Node 0 is `client` and node 1 `server`; with a queue or log, "
                   "node 1 is `broker` and node 2 `worker`."),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 10, .low = 0.1, .high = 100, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("crash_visible", "crash_before or crash_after or faults"),
    DLAB_WHEN("dedup dedup_ttl dedup_durable", "retries or retry = own or medium != call or keep = trace"),
    DLAB_WHEN("retries backoff*", "retry = backoff"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, executed_given_timeout, DLAB_MEASURED_SHARE,
               .label = "Timed-out calls that took effect",
               .doc = "Share of timed-out calls whose operation was carried out."),
    DLAB_FIELD(metrics, executed_given_error, DLAB_MEASURED_SHARE, .label = "Calls in error that took effect",
               .doc = "Share of calls that ended in an error whose operation was carried out."),
    DLAB_FIELD(metrics, executions, .max = INFINITY, .label = "Executions per call",
               .doc = "How often the operation of a call was carried out."),
    DLAB_FIELD(metrics, lost, DLAB_MEASURED_SHARE, .label = "Calls never executed",
               .doc = "Share of calls whose operation was never carried out."),
    DLAB_FIELD(metrics, duplicated, DLAB_MEASURED_SHARE, .label = "Calls executed more than once",
               .doc = "Share of calls whose operation was carried out more than once."),
    DLAB_FIELD(metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful calls",
               .doc = "Share of calls that ended ok."),
    DLAB_FIELD(metrics, error_ratio, DLAB_MEASURED_SHARE, .label = "Calls that end in an error",
               .doc = "Share of calls that ended in an error."),
    DLAB_FIELD(metrics, timeout_ratio, DLAB_MEASURED_SHARE, .label = "Timed-out calls",
               .doc = "Share of calls that timed out."),
    DLAB_FIELD(metrics, attempts, .max = INFINITY, .label = "Attempts per call",
               .doc = "Number of attempts of a call."),
    DLAB_FIELD(metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Duration of a call that ended ok, retries included."),
    DLAB_FIELD(metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(metrics, set_aside, DLAB_COUNTED, .label = "Dead letters",
               .doc = "Messages that became dead letters."),
    DLAB_FIELD(
        metrics, violations, DLAB_COUNTED, .label = "Invariant violations",
        .doc = "Calls that violated an invariant. ok_means_executed: an operation reported ok is carried "
               "out or becomes a dead letter; key_means_once: one with a durable key is carried out once."),
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE,
               .doc = "Calls that end ok per second, until the last call ends."),
    DLAB_FIELD(metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of calls that never end, or never begin, because the client stays paused."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .doc = "Calls that end ok per second."),
    DLAB_FIELD(series_row, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful calls",
               .doc = "Share of calls that ended ok."),
    DLAB_FIELD(series_row, lost, DLAB_MEASURED_SHARE, .label = "Calls never executed",
               .doc = "Share of calls whose operation was never carried out."),
    DLAB_FIELD(series_row, duplicated, DLAB_MEASURED_SHARE, .label = "Calls executed more than once",
               .doc = "Share of calls whose operation was carried out more than once."),
    DLAB_FIELD(series_row, latency, DLAB_MEASURED_TIME, .doc = "Duration of a call that ended ok."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_RPC_CALLS_TABLE,
    { .name = "series",
      .doc = "The calls that end in each interval.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_rpc_ambiguity_bugs planted = { .replies_first = p->bug == BUG_REPLY_BEFORE_EXECUTE,
                                              .retries_unkeyed = p->bug == BUG_RETRY_WITHOUT_KEY };
    return dlab_rpc_ambiguity_run(p, planted, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_faults_check_plan(p->faults, p->rpc.medium == DLAB_RPC_MEDIUM_CALL ? 2 : 3, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_rpc_params *p = &((const params *)params_)->rpc;
    const double service = p->medium == DLAB_RPC_MEDIUM_CALL ? dlab_distribution_mean(&p->service, pool) : 0;
    const double mean = 2 * dlab_distribution_mean(&p->delay, pool) + service;
    if (mean < p->timeout) return;
    dlab_warn_about(
        to, DLAB_WARNING_SETTING, "timeout",
        "a reply takes %.4g s on average but timeout = %.4g s: calls time out although nothing is lost", mean,
        p->timeout);
}

/* Without failures, a call takes a few events: its start, its messages and its execution. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (p->rpc.medium == DLAB_RPC_MEDIUM_CALL ? 6 : 8) * (double)p->calls;
}

static const char *const theory_columns[] = {
    "executed_given_timeout", "executed_given_error", "executions_mean", "lost",          "duplicated",
    "success_ratio",          "error_ratio",          "timeout_ratio",   "attempts_mean", NULL
};

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_rpc_theory result;
    const bool own = dlab_policy_is_own(p->rpc.retry);
    if (own) dlab_assume(ctx, false, NULL, "the built-in retry rule");
    const bool exact =
        !own && p->faults.count == 0 && dlab_rpc_exact(&p->rpc, p->calls, &p->think_time, ctx->pool, &result);
    dlab_assume(ctx, p->faults.count == 0, NULL, "no faults");
    dlab_assume(ctx, exact, NULL,
                "attempts that do not overlap: each is answered, and a crashed server is back, before the "
                "next; and keys that last for a whole call or never until a retry");
    dlab_explain_nan(ctx, "executed_given_timeout", "that calls can time out");
    dlab_explain_nan(ctx, "executed_given_error", "that calls can end in an error");
    const double known[] = { result.executed_given_timeout,
                             result.executed_given_error,
                             result.executions,
                             result.lost,
                             result.duplicated,
                             result.ok,
                             result.error,
                             result.timeout,
                             result.attempts };
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = exact ? known[k] : NAN;
    return DLAB_OK;
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("ok_means_executed", "medium = call or ack = after"),
    DLAB_ASSUMES("ok_means_executed", "medium = call or not faults.disk = lost"),
    DLAB_NEEDS("key_means_once", "dedup = key and dedup_durable"),
    DLAB_ASSUMES("key_means_once", "not faults.disk = lost"),
    DLAB_GUARANTEES_END,
};

#define REPEATS "retries or retry = own or medium != call"
static const dlab_when varying[] = {
    DLAB_WHEN("lost success_ratio timeout_ratio",
              "request_loss or reply_loss or crash_before or crash_after or faults or delay varies or "
              "service varies or think_time varies or " REPEATS),
    DLAB_WHEN("duplicated", "(" REPEATS ") and (dedup != key or not dedup_durable or faults or bug != none)"),
    DLAB_WHEN("error_ratio", "crash_visible or faults"),
    DLAB_WHEN("attempts", "retries or retry = own or faults"),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("set_aside", "medium != call"),
    DLAB_WHEN_END,
};

const dlab_model dlab_links_rpc_ambiguity = {
    DLAB_DESCRIPTOR,
    .name = "links.rpc_ambiguity",
    .results_version = 2,
    .headline = "x=request_loss y=executed_given_timeout by=reply_loss:0.01|0.05|0.2 "
                "crash_after=0.001 reps=10",
    .essentials = "request_loss reply_loss timeout retries dedup medium",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency", .what = "calls fail" }),
    .title = "What really happened behind ok, error and timeout",
    .doc =
        "One client calls one server over links that can lose messages, and the server can crash. A call "
        "ends ok, in an error or in a timeout. The model counts how often its operation was really carried "
        "out, with and without retries and keys, directly or through a queue or a log.",
    .leaves_out = "the load of many clients: one client calls one server",
    .rules = DLAB_RULES(
        { .text = "An operation has an effect each time that it is carried out." },
        { .text = "The server finishes an operation even if the caller has given up." },
        { .text = "The first reply to any attempt ends the call.", .when = "retries or retry = own" },
        { .text = "A durable key is stored atomically with the effect.",
          .when = "dedup != none and dedup_durable" }),
    .source =
        "Birrell and Nelson (TOCS 2(1), 1984); Spector (CACM 25(4), 1982); Saltzer, Reed and Clark (TOCS "
        "2(4), 1984); Lee et al., RIFL (SOSP 2015)",
    .outputs = output_tables,
    .bugs = bugs,
    .trace = &dlab_rpc_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .failures = "violations lost duplicated 1-success_ratio set_aside",
    .course = "series.success_ratio series.lost|duplicated series.latency_p99",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ATTEMPTS_ALIAS),
};

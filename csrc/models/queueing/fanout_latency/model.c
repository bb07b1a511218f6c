/* How long does a request take that needs many servers? It sends `fanout` calls at the same time and waits
 * for all of them, or for the fastest `wait_for`. So one slow server is enough to make it slow: of 100
 * servers that are each slow once in 100 calls, one or more are slow in 63 % of the requests.
 *
 * On idle servers this is a matter of order statistics, for which there are closed forms (theory.c), with
 * copies (hedged requests) and correlated latencies too. With `utilisation` above 0 the servers have queues:
 * then copies are load as well, and they can make everything slower.
 *
 * Assumptions: requests arrive at random (Poisson), and a request that has enough replies sends no more
 * copies. The simulations are in idle.c, queues.c and events.c. */
#include <stdio.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "models/queueing/fanout_latency/fanout_latency.h"
#include "components/fault_timeline/speeds.h"
#include "engine/base/queue_memory.h"
#include "engine/frame/overload.h"

#define BUGS(X)                                                                                       \
    X(NONE, "none", "The requests as they should be.", NULL, NULL)                                    \
    X(CORRELATION_DRAWN_PER_LEAF, "correlation_drawn_per_leaf",                                       \
      "The common latency is drawn again for each call, so that calls are independent after all.",    \
      "theory.latency_mean", "correlation=0.8 fanout=10 service=exponential(10ms) jobs=2000 reps=20") \
    X(HEDGE_NOT_COUNTED_AS_LOAD, "hedge_not_counted_as_load",                                         \
      "Copies take no server time, as if they were free.", "theory.server_time",                      \
      "hedge_after=5ms service=exponential(10ms) fanout=10 jobs=2000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_fanout_params fanout;
    int32_t bug;
} params;
typedef struct metrics {
    dlab_fanout_metrics fanout;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, fanout, dlab_fanout_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};
static const dlab_when conditions[] = { DLAB_WHEN("interval", "utilisation"), DLAB_WHEN_END };

static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, fanout, dlab_fanout_metric_fields),
                                            DLAB_END };

static bool hedges(const dlab_fanout_params *settings)
{
    return !isinf(settings->hedge_after) || !isinf(settings->hedge_quantile);
}

static bool needs_events(const dlab_fanout_params *settings)
{
    return hedges(settings) || settings->faults.count > 0;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    dlab_fanout fanout;
    if (dlab_fanout_open(&fanout, &settings->fanout, &((metrics *)metrics_)->fanout, ctx))
        return ctx->err.code;
    fanout.common_per_call = settings->bug == BUG_CORRELATION_DRAWN_PER_LEAF;
    fanout.copies_are_free = settings->bug == BUG_HEDGE_NOT_COUNTED_AS_LOAD;
    if (settings->fanout.utilisation == 0) return dlab_fanout_by_draws(&fanout);
    if (needs_events(&settings->fanout) ? dlab_fanout_by_events(&fanout) : dlab_fanout_by_recursion(&fanout))
        return ctx->err.code;
    return dlab_fanout_emit_series(&fanout);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_fanout_params *settings = &((const params *)params_)->fanout;
    if (dlab_timeline_check(settings->faults, settings->fanout * settings->replicas, pool, err))
        return err->code;
    if (settings->wait_for > settings->fanout)
        return dlab_fail(err, DLAB_EINVAL, "wait_for = %lld is above fanout = %lld: a call has one reply",
                         (long long)settings->wait_for, (long long)settings->fanout);
    if (!isinf(settings->hedge_after) && !isinf(settings->hedge_quantile))
        return dlab_fail(err, DLAB_EINVAL,
                         "hedge_after and hedge_quantile both say when to send a copy; set "
                         "one of them");
    if (settings->slow_replicas > settings->replicas)
        return dlab_fail(err, DLAB_EINVAL, "slow_replicas = %lld is above replicas = %lld",
                         (long long)settings->slow_replicas, (long long)settings->replicas);
    if (hedges(settings) && settings->replicas == 1)
        return dlab_fail(err, DLAB_EINVAL, "a copy needs another server: set replicas to at least 2");
    return DLAB_OK;
}

/* Describe the queue of the slowest server, to estimate the bias from starting empty. Each replica gets an
 * equal share of the requests. */
static dlab_empty_start busiest_queue(const dlab_fanout_params *settings, const dlab_pool *pool)
{
    const double mean =
        dlab_distribution_mean(&settings->service, pool) + settings->work / (double)settings->fanout;
    const double calls = (double)settings->jobs / (double)settings->replicas;
    return (dlab_empty_start){ settings->utilisation *
                                   (settings->slow_replicas > 0 ? settings->slow_factor : 1),
                               1 + dlab_distribution_variance(&settings->service, pool) / (mean * mean),
                               settings->warmup_fraction * calls, (1 - settings->warmup_fraction) * calls };
}

/* Warn if a replica cannot keep up under a slow fault that lasts until the run ends. */
static void warn_of_lasting_slowness(const dlab_fanout_params *settings, const dlab_pool *pool,
                                     dlab_warnings *warning_list)
{
    if (settings->utilisation == 0) return;
    const double mean =
        dlab_distribution_mean(&settings->service, pool) + settings->work / (double)settings->fanout;
    const double length = (double)settings->jobs / (double)settings->replicas * mean / settings->utilisation;
    const double speed =
        dlab_timeline_final_speeds(settings->faults, settings->fanout * settings->replicas, length, pool)
            .lowest;
    const dlab_queue_load slowed = { .subject = "faults", .utilisation = settings->utilisation / speed };
    if (speed < 1)
        dlab_warn_of_load(
            warning_list, &slowed,
            "a slow fault lasts until the run ends, and a replica then gets %.3g times the load "
            "that it can serve: without copies its queue keeps growing",
            slowed.utilisation);
}

/* Warn if slow servers cannot keep up, the budget holds copies back, or the run is too short for its
 * queues. */
static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warning_list)
{
    const dlab_fanout_params *settings = &((const params *)params_)->fanout;
    const double wanted =
        hedges(settings) && !isinf(settings->hedge_budget) ? dlab_fanout_copies(settings, pool) : 0;
    const double speed =
        dlab_timeline_speeds(settings->faults, settings->fanout * settings->replicas, pool).lowest;
    const dlab_empty_start start = busiest_queue(settings, pool);
    const dlab_queue_load disturbed = { .subject = "faults",
                                        .utilisation = speed < 1 ? settings->utilisation / speed : 0 };
    const dlab_queue_load queue = { .subject = "utilisation",
                                    .utilisation = settings->slow_replicas > 0 ? start.utilisation : 0,
                                    .start = start,
                                    .run_jobs = hedges(settings) || dlab_is_overloaded(&disturbed)
                                                    ? 0
                                                    : (double)settings->jobs,
                                    .length = "jobs" };
    dlab_warn_of_load(warning_list, &queue,
                      "slow replicas get %.3g times the load that they can serve: without copies their "
                      "queues keep growing, and results depend on the length of the run",
                      settings->utilisation * settings->slow_factor);
    dlab_warn_of_load(warning_list, &disturbed,
                      "with recurring faults, a replica gets %.3g times the load that it can serve: without "
                      "copies its queue keeps growing, and results depend on the length of the run",
                      settings->utilisation / speed);
    if (!dlab_is_overloaded(&disturbed)) warn_of_lasting_slowness(settings, pool, warning_list);
    if (wanted > 1.01 * settings->hedge_budget)
        dlab_warn_about(
            warning_list, DLAB_WARNING_SETTING, "hedge_budget",
            "%.3g %% of the calls would get a copy, but hedge_budget allows %.3g %% once its first "
            "tokens are spent; None lifts the limit",
            100 * wanted, 100 * settings->hedge_budget);
}

static dlab_measured_time measured(const void *params_, const dlab_pool *pool)
{
    const dlab_fanout_params *settings = &((const params *)params_)->fanout;
    const double length =
        settings->utilisation > 0 ? (double)settings->jobs / dlab_fanout_rate(settings, pool) : 0;
    return (dlab_measured_time){ settings->warmup_fraction * length, length, "warmup_fraction" };
}

/* A step is about a microsecond. The factors match the calls of dlab_step in the three simulations. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_fanout_params *settings = &((const params *)params_)->fanout;
    const double call = settings->utilisation == 0 ? 0.02 : needs_events(settings) ? 0.13 : 0.04;
    (void)pool;
    return (double)settings->jobs * (1 + floor(call * (double)settings->fanout));
}

/* Return the number of independent pieces of a run, or 0 if it cannot be divided. Requests to idle servers
 * are independent, unless they share a budget of copies. With queues, a piece lasts as long as the queue of
 * the slowest server stays correlated. A run with both queues and copies has no pieces, because copies add
 * load to a backlog, which can then sustain itself. */
static double pieces(const void *params_, const dlab_pool *pool)
{
    const dlab_fanout_params *settings = &((const params *)params_)->fanout;
    if (settings->utilisation == 0)
        return hedges(settings) && !isinf(settings->hedge_budget) ? 0 : (double)settings->jobs;
    if (hedges(settings)) return 0;
    const double slowness = settings->slow_replicas > 0 ? settings->slow_factor : 1;
    const double work = settings->work / (double)settings->fanout;
    const double rate = dlab_fanout_rate(settings, pool);
    dlab_steady_queue server = { .arrival_rate = rate / (double)settings->replicas,
                                 .arrival_scv = 1,
                                 .servers = 1,
                                 .service = dlab_holding_time_of(&settings->service, pool) };
    server.service.mean = slowness * (server.service.mean + work);
    server.service.longest = slowness * (server.service.longest + work);
    const double duration = (double)settings->jobs / rate;
    return dlab_pieces_after_start(dlab_queue_memory(&server), settings->warmup_fraction * duration,
                                   duration);
}

#define NAME(column) #column,
static const char *const theory_columns[] = { DLAB_FANOUT_EXACT(NAME) NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    dlab_fanout_theory exact;
    if (dlab_fanout_expect(&((const params *)params_)->fanout, &exact, ctx)) return ctx->err.code;
    memcpy(values, &exact, sizeof exact);
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio completeness", "deadline or faults"),
    DLAB_WHEN("extra_load", "hedge_after or hedge_quantile"),
    DLAB_WHEN("unanswered", "faults.kind = pause"),
    DLAB_WHEN("busy", "utilisation"),
    DLAB_WHEN_END,
};

const dlab_model dlab_queueing_fanout_latency = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.fanout_latency",
    .results_version = 1,
    .headline = "x=fanout:1:300 y=latency_mean by=hedge_after:None|50ms jobs=2000 reps=3",
    .essentials = "fanout service wait_for hedge_after utilisation deadline",
    .varying = varying,
    .pieces = pieces,
    .piecewise = "slow success_ratio completeness",
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .what = "requests fail or are late", .counted = "those that get a reply" }),
    .title = "Requests that wait for many parallel calls",
    .doc =
        "A request calls many servers at the same time and waits for all replies, or for the first few. "
        "Shows how rare slow calls become common slow requests, and what helps: waiting for fewer replies, "
        "hedged and tied requests. Latencies can be correlated, and servers can have queues, where copies "
        "are load.",
    .leaves_out = "the network, and retries of calls that fail",
    .rules = DLAB_RULES(
        { .text = "A request sends all its calls at once, and combines their replies in no time." },
        { .text = "Service times are drawn anew for each request, so a server has no slow spells.",
          .when = "not faults" },
        { .text = "A copy draws its own service time, so it can be fast where the first call was slow.",
          .when = "(hedge_after or hedge_quantile) and correlation < 1" },
        { .text =
              "Each call goes to a random replica, which serves one call at a time in the order of arrival.",
          .when = "utilisation" },
        { .text = "Servers finish the calls that a request no longer waits for.",
          .when = "utilisation and wait_for" }),
    .source = "Dean and Barroso, The Tail at Scale (CACM 56(2), 2013); David and Nagaraja, Order Statistics "
              "(2003); Nelson and Tantawi (IEEE Trans. Computers 37(6), 1988)",
    .conditions = conditions,
    .outputs = dlab_fanout_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .measured = measured,
    .steps = steps,
    .course = "series.success_ratio series.latency_p99",
    .load = { .rates = "utilisation", .when = "utilisation", .length = "jobs" },
};

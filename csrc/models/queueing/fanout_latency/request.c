/* The code that all three simulations share: random draws, the budget for copies, and counting a request in
 * the metrics. */
#include "models/queueing/fanout_latency/fanout_latency.h"

#include <math.h>

#include <distlab/statistics.h>

/* The token bucket holds the tokens earned by BUDGET_CALLS calls or by BUDGET_REQUESTS requests, whichever is
 * more. */
enum { BUDGET_CALLS = 1000, BUDGET_REQUESTS = 10 };

double dlab_fanout_budget(const dlab_fanout_params *settings)
{
    return settings->hedge_budget * fmax(BUDGET_CALLS, BUDGET_REQUESTS * (double)settings->fanout);
}

/* Convert a limit to ns; INT64_MAX if simulated time can never reach it. */
static int64_t limit_ns(double seconds)
{
    return seconds * 1e9 < (double)DLAB_TIME_MAX ? dlab_ns(seconds) : INT64_MAX;
}

int dlab_fanout_open(dlab_fanout *fanout, const dlab_fanout_params *settings, dlab_fanout_metrics *results,
                     dlab_ctx *ctx)
{
    const double work = settings->work / (double)settings->fanout;
    *fanout = (dlab_fanout){ .params = settings,
                             .metrics = results,
                             .ctx = ctx,
                             .calls = settings->fanout,
                             .needed = settings->wait_for > 0 ? settings->wait_for : settings->fanout,
                             .work = dlab_ns(work),
                             .common_share = sqrt(settings->correlation),
                             .hedge_after = limit_ns(settings->hedge_after),
                             .cancel_delay = dlab_ns(settings->cancel_delay),
                             .deadline = limit_ns(settings->deadline) };
    fanout->slow_after =
        limit_ns(dlab_distribution_quantile(&settings->service, ctx->pool, 1 - settings->slow_share) + work);
    if (!isinf(settings->hedge_quantile))
        fanout->hedge_after =
            limit_ns(dlab_fanout_call_quantile(settings, ctx->pool, settings->hedge_quantile));
    fanout->tokens_max = dlab_fanout_budget(settings);
    fanout->tokens = fanout->tokens_max;
    fanout->reports_calls = dlab_wants(ctx, DLAB_FANOUT_CALLS_TABLE) || dlab_recording(ctx);
    if (dlab_recording(ctx)) dlab_fanout_show_open(fanout);
    dlab_stream(ctx, &fanout->choices, dlab_purpose_of("queueing.fanout.replica"), 0);
    dlab_stream(ctx, &fanout->call_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &fanout->copy_rng, dlab_purpose_of("queueing.fanout.copies"), 0);
    dlab_stream(ctx, &fanout->common_rng, dlab_purpose_of("queueing.fanout.common"), 0);
    dlab_stream(ctx, &fanout->correlation_rng, dlab_purpose_of("queueing.fanout.coin"), 0);
    if (settings->utilisation > 0) {
        const dlab_timeline_plan plan = { .faults = settings->faults,
                                          .nodes = settings->fanout * settings->replicas,
                                          .kinds = DLAB_KINDS_NODE };
        if (dlab_wants(ctx, DLAB_FANOUT_SERIES_TABLE))
            fanout->requests = dlab_alloc(ctx, (size_t)settings->jobs, sizeof *fanout->requests);
        if (ctx->err.code || dlab_timeline_open(&fanout->faults, &plan, ctx)) return ctx->err.code;
    }
    return dlab_sampler_init(&fanout->service, &settings->service, ctx->pool, 0, &ctx->arena, &ctx->err);
}

int dlab_fanout_report_call(dlab_fanout *fanout, const dlab_fanout_call *call)
{
    if (dlab_recording(fanout->ctx)) dlab_fanout_show_call(fanout, call);
    return dlab_emit(fanout->ctx, DLAB_FANOUT_CALLS_TABLE, call);
}

void dlab_fanout_draw(dlab_fanout *fanout, int64_t *services, int64_t *common)
{
    dlab_sample_fill_ns(&fanout->service, &fanout->call_rng, services, (size_t)fanout->calls);
    if (fanout->common_share > 0) {
        *common = dlab_sample_ns(&fanout->service, &fanout->common_rng);
        for (int64_t i = 0; i < fanout->calls; i++) {
            if (fanout->common_per_call) *common = dlab_sample_ns(&fanout->service, &fanout->common_rng);
            if (dlab_rng_unit(&fanout->correlation_rng) < fanout->common_share) services[i] = *common;
        }
    }
    for (int64_t i = 0; fanout->work > 0 && i < fanout->calls; i++) services[i] += fanout->work;
}

int64_t dlab_fanout_draw_copy(dlab_fanout *fanout, int64_t common)
{
    const int64_t independent = dlab_sample_ns(&fanout->service, &fanout->copy_rng);
    const bool shares =
        fanout->common_share > 0 && dlab_rng_unit(&fanout->correlation_rng) < fanout->common_share;
    return fanout->work + (shares ? common : independent);
}

int64_t dlab_fanout_choose(dlab_fanout *fanout)
{
    const uint64_t replicas = (uint64_t)fanout->params->replicas;
    return replicas == 1 ? 0 : (int64_t)dlab_rng_below(&fanout->choices, replicas);
}

int64_t dlab_fanout_choose_other(dlab_fanout *fanout, int64_t replica)
{
    const int64_t replicas = fanout->params->replicas;
    /* Step 1 to replicas - 1 places around the ring, so that every other replica is equally likely. */
    return (replica + 1 + (int64_t)dlab_rng_below(&fanout->choices, (uint64_t)replicas - 1)) % replicas;
}

int64_t dlab_fanout_slowed(const dlab_fanout *fanout, int64_t service, int64_t replica)
{
    if (replica >= fanout->params->slow_replicas) return service;
    const double slowed = (double)service * fanout->params->slow_factor;
    return slowed < (double)DLAB_TIME_MAX ? (int64_t)(slowed + 0.5) : DLAB_TIME_MAX;
}

void dlab_fanout_earn(dlab_fanout *fanout)
{
    fanout->tokens =
        fmin(fanout->tokens + fanout->params->hedge_budget * (double)fanout->calls, fanout->tokens_max);
}

bool dlab_fanout_spend(dlab_fanout *fanout)
{
    if (!(fanout->tokens >= 1)) return false;
    fanout->tokens--;
    return true;
}

static int64_t greatest(const int64_t *values, int64_t count)
{
    int64_t largest = values[0];
    for (int64_t i = 1; i < count; i++) largest = values[i] > largest ? values[i] : largest;
    return largest;
}

void dlab_fanout_count(dlab_fanout *fanout, const int64_t *latencies)
{
    const int64_t calls = fanout->calls, deadline = fanout->deadline;
    dlab_fanout_metrics *const results = fanout->metrics;
    dlab_histogram_record_all(&results->call_latency, latencies, (size_t)calls);
    /* The request ends with the last reply that it waits for. */
    const int64_t latency = fanout->needed == calls
                                ? greatest(latencies, calls)
                                : dlab_value_of_rank(latencies, (size_t)calls, (size_t)fanout->needed);
    int64_t in_time = 0;
    dlab_u128 finished = 0; /* exact, and faster than a sum of doubles */
    for (int64_t i = 0; i < calls; i++) {
        in_time += latencies[i] <= deadline;
        finished += (uint64_t)(latencies[i] < latency ? latencies[i] : latency);
    }
    dlab_histogram_record(&results->latency, latency);
    dlab_ratio_add(&results->slow, latency > fanout->slow_after, 1);
    dlab_ratio_add(&results->success_ratio, latency <= deadline, 1);
    results->unanswered.den++;
    results->completeness.num += (double)(in_time < fanout->needed ? in_time : fanout->needed);
    results->completeness.den += (double)calls;
    /* Straggling is the time from the end of a call to the end of its request, which still waits for other
     * calls. */
    results->straggling.num += fmax((double)calls * (double)latency - (double)finished, 0);
    results->straggling.den += (double)calls * (double)latency;
    results->server_time.den += (double)calls;
    results->extra_load.den += (double)calls;
}

/* A request with too few replies fails: it is slow, and has no latency. */
void dlab_fanout_count_partial(dlab_fanout *fanout, const int64_t *latencies, int64_t replies)
{
    dlab_fanout_metrics *const results = fanout->metrics;
    const bool enough = replies >= fanout->needed;
    const int64_t latency =
        enough ? dlab_value_of_rank(latencies, (size_t)replies, (size_t)fanout->needed) : 0;
    int64_t in_time = 0;
    dlab_histogram_record_all(&results->call_latency, latencies, (size_t)replies);
    for (int64_t i = 0; i < replies; i++) {
        in_time += latencies[i] <= fanout->deadline;
        results->straggling.num += latencies[i] < latency ? (double)(latency - latencies[i]) : 0;
    }
    if (enough) dlab_histogram_record(&results->latency, latency);
    dlab_ratio_add(&results->slow, !enough || latency > fanout->slow_after, 1);
    dlab_ratio_add(&results->success_ratio, enough && latency <= fanout->deadline, 1);
    results->unanswered.den++;
    results->completeness.num += (double)(in_time < fanout->needed ? in_time : fanout->needed);
    results->completeness.den += (double)fanout->calls;
    results->straggling.den += (double)fanout->calls * (double)latency;
    results->server_time.den += (double)fanout->calls;
    results->extra_load.den += (double)fanout->calls;
}

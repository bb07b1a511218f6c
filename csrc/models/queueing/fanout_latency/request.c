/* What all ways of running a request share: draws, the budget for copies, and how a request is counted. */
#include "models/queueing/fanout_latency/fanout_latency.h"

#include <math.h>

#include <distlab/statistics.h>

/* The token bucket holds what this many calls, or this many requests, earn; whichever is more. */
enum { BUDGET_CALLS = 1000, BUDGET_REQUESTS = 10 };

double dlab_fanout_budget(const dlab_fanout_params *p)
{
    return p->hedge_budget * fmax(BUDGET_CALLS, BUDGET_REQUESTS * (double)p->fanout);
}

static int64_t limit_ns(double seconds)
{
    return seconds * 1e9 < (double)DLAB_TIME_MAX ? dlab_ns(seconds) : INT64_MAX;
}

int dlab_fanout_open(dlab_fanout *f, const dlab_fanout_params *p, dlab_fanout_metrics *m, dlab_ctx *ctx)
{
    const double work = p->work / (double)p->fanout;
    *f = (dlab_fanout){ .params = p,
                        .metrics = m,
                        .ctx = ctx,
                        .calls = p->fanout,
                        .needed = p->wait_for > 0 ? p->wait_for : p->fanout,
                        .work = dlab_ns(work),
                        .common_share = sqrt(p->correlation),
                        .hedge_after = limit_ns(p->hedge_after),
                        .cancel_delay = dlab_ns(p->cancel_delay),
                        .deadline = limit_ns(p->deadline) };
    f->slow_after = limit_ns(dlab_distribution_quantile(&p->service, ctx->pool, 1 - p->slow_share) + work);
    if (!isinf(p->hedge_quantile))
        f->hedge_after = limit_ns(dlab_fanout_call_quantile(p, ctx->pool, p->hedge_quantile));
    f->tokens_max = dlab_fanout_budget(p);
    f->tokens = f->tokens_max;
    f->reports_calls = dlab_wants(ctx, DLAB_FANOUT_CALLS_TABLE) || dlab_recording(ctx);
    if (dlab_recording(ctx)) dlab_fanout_show_open(f);
    dlab_stream(ctx, &f->choices, dlab_purpose_of("queueing.fanout.replica"), 0);
    dlab_stream(ctx, &f->first, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &f->second, dlab_purpose_of("queueing.fanout.copies"), 0);
    dlab_stream(ctx, &f->common, dlab_purpose_of("queueing.fanout.common"), 0);
    dlab_stream(ctx, &f->coin, dlab_purpose_of("queueing.fanout.coin"), 0);
    if (p->utilisation > 0) {
        const dlab_timeline_plan plan = { .faults = p->faults,
                                          .nodes = p->fanout * p->replicas,
                                          .kinds = DLAB_KINDS_NODE,
                                          .pauses_must_end = true };
        if (dlab_wants(ctx, DLAB_FANOUT_SERIES_TABLE))
            f->requests = dlab_alloc(ctx, (size_t)p->jobs, sizeof *f->requests);
        if (ctx->err.code || dlab_timeline_open(&f->faults, &plan, ctx)) return ctx->err.code;
    }
    return dlab_sampler_init(&f->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err);
}

int dlab_fanout_report_call(dlab_fanout *f, const dlab_fanout_call *call)
{
    if (dlab_recording(f->ctx)) dlab_fanout_show_call(f, call);
    return dlab_emit(f->ctx, DLAB_FANOUT_CALLS_TABLE, call);
}

void dlab_fanout_draw(dlab_fanout *f, int64_t *services, int64_t *common)
{
    dlab_sample_fill_ns(&f->service, &f->first, services, (size_t)f->calls);
    if (f->common_share > 0) {
        *common = dlab_sample_ns(&f->service, &f->common);
        for (int64_t i = 0; i < f->calls; i++) {
            if (f->common_per_call) *common = dlab_sample_ns(&f->service, &f->common);
            if (dlab_rng_unit(&f->coin) < f->common_share) services[i] = *common;
        }
    }
    for (int64_t i = 0; f->work > 0 && i < f->calls; i++) services[i] += f->work;
}

int64_t dlab_fanout_draw_copy(dlab_fanout *f, int64_t common)
{
    const int64_t own = dlab_sample_ns(&f->service, &f->second);
    const bool shares = f->common_share > 0 && dlab_rng_unit(&f->coin) < f->common_share;
    return f->work + (shares ? common : own);
}

int64_t dlab_fanout_choose(dlab_fanout *f)
{
    const uint64_t replicas = (uint64_t)f->params->replicas;
    return replicas == 1 ? 0 : (int64_t)dlab_rng_below(&f->choices, replicas);
}

int64_t dlab_fanout_choose_other(dlab_fanout *f, int64_t replica)
{
    const int64_t replicas = f->params->replicas;
    return (replica + 1 + (int64_t)dlab_rng_below(&f->choices, (uint64_t)replicas - 1)) % replicas;
}

int64_t dlab_fanout_slowed(const dlab_fanout *f, int64_t service, int64_t replica)
{
    if (replica >= f->params->slow_replicas) return service;
    const double longer = (double)service * f->params->slow_factor;
    return longer < (double)DLAB_TIME_MAX ? (int64_t)(longer + 0.5) : DLAB_TIME_MAX;
}

void dlab_fanout_earn(dlab_fanout *f)
{
    f->tokens = fmin(f->tokens + f->params->hedge_budget * (double)f->calls, f->tokens_max);
}

bool dlab_fanout_spend(dlab_fanout *f)
{
    if (!(f->tokens >= 1)) return false;
    f->tokens--;
    return true;
}

static int64_t greatest(const int64_t *a, int64_t n)
{
    int64_t most = a[0];
    for (int64_t i = 1; i < n; i++) most = a[i] > most ? a[i] : most;
    return most;
}

void dlab_fanout_count(dlab_fanout *f, const int64_t *latencies)
{
    const int64_t n = f->calls, deadline = f->deadline;
    dlab_fanout_metrics *const m = f->metrics;
    dlab_histogram_record_all(&m->call_latency, latencies, (size_t)n);
    const int64_t latency =
        f->needed == n ? greatest(latencies, n) : dlab_value_of_rank(latencies, (size_t)n, (size_t)f->needed);
    int64_t in_time = 0;
    dlab_u128 finished = 0; /* exact, and faster than a sum of doubles */
    for (int64_t i = 0; i < n; i++) {
        in_time += latencies[i] <= deadline;
        finished += (uint64_t)(latencies[i] < latency ? latencies[i] : latency);
    }
    dlab_histogram_record(&m->latency, latency);
    dlab_ratio_add(&m->slow, latency > f->slow_after, 1);
    dlab_ratio_add(&m->success_ratio, latency <= deadline, 1);
    m->completeness.num += (double)(in_time < f->needed ? in_time : f->needed);
    m->completeness.den += (double)n;
    m->straggling.num += fmax((double)n * (double)latency - (double)finished, 0);
    m->straggling.den += (double)n * (double)latency;
    m->server_time.den += (double)n;
    m->extra_load.den += (double)n;
}

/* A request with too few replies fails: it is slow, and has no latency. */
void dlab_fanout_count_partial(dlab_fanout *f, const int64_t *latencies, int64_t replies)
{
    dlab_fanout_metrics *const m = f->metrics;
    const bool enough = replies >= f->needed;
    const int64_t latency = enough ? dlab_value_of_rank(latencies, (size_t)replies, (size_t)f->needed) : 0;
    int64_t in_time = 0;
    dlab_histogram_record_all(&m->call_latency, latencies, (size_t)replies);
    for (int64_t i = 0; i < replies; i++) {
        in_time += latencies[i] <= f->deadline;
        m->straggling.num += latencies[i] < latency ? (double)(latency - latencies[i]) : 0;
    }
    if (enough) dlab_histogram_record(&m->latency, latency);
    dlab_ratio_add(&m->slow, !enough || latency > f->slow_after, 1);
    dlab_ratio_add(&m->success_ratio, enough && latency <= f->deadline, 1);
    m->completeness.num += (double)(in_time < f->needed ? in_time : f->needed);
    m->completeness.den += (double)f->calls;
    m->straggling.den += (double)f->calls * (double)latency;
    m->server_time.den += (double)f->calls;
    m->extra_load.den += (double)f->calls;
}

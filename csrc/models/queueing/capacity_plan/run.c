/* One run: size the fleet, assess its risk and write the tables. See model.c. */
#include <math.h>

#include "models/queueing/capacity_plan/internal.h"

static int64_t staff(const dlab_capacity_plan *c)
{
    return dlab_erlang_c_servers(dlab_capacity_plan_planned(c), c->wait_target);
}
static int64_t needed(const dlab_capacity_plan *c) { return dlab_capacity_plan_reserve(c, staff(c)); }

/* The peak_rate whose bursts are this load in each pool. */
static double rate_of(const dlab_capacity_plan *c, double load)
{
    return c->peak_rate * load / dlab_capacity_plan_load(c, 0, 0);
}

static int emit_headroom(const dlab_capacity_plan *c, dlab_ctx *ctx)
{
    const double burst = dlab_capacity_plan_load(c, 0, 0);
    const double totals[REASON_COUNT] = {
        [FOR_MEAN] = burst / c->burst_factor / c->peak_to_mean,
        [FOR_PEAK] = burst / c->burst_factor,
        [FOR_BURSTS] = burst,
        [FOR_GROWTH] = dlab_capacity_plan_load(c, c->lead_time, 0),
        [FOR_ERROR] = dlab_capacity_plan_planned(c),
        [FOR_QUEUEING] = (double)staff(c),
        [FOR_SPARES] = (double)(staff(c) + c->spare_nodes),
        [FOR_ZONES] = (double)needed(c),
    };
    for (headroom_row row = { 0 }; row.reason < REASON_COUNT; row.reason++) {
        const double total = totals[row.reason] * (double)c->pools;
        row.added = total - row.total;
        row.total = total;
        if (dlab_emit(ctx, HEADROOM, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_forecast(const dlab_capacity_plan *c, double limit, dlab_ctx *ctx)
{
    const double z = dlab_normal_quantile(c->plan_quantile);
    for (int i = 0; i <= FORECAST_STEPS && (dlab_wants(ctx, FORECAST) || dlab_wants(ctx, SERIES)); i++) {
        const double time = c->runway_max * i / FORECAST_STEPS;
        const forecast_row row = { time, rate_of(c, dlab_capacity_plan_load(c, time, -z)),
                                   rate_of(c, dlab_capacity_plan_load(c, time, 0)),
                                   rate_of(c, dlab_capacity_plan_load(c, time, z)),
                                   dlab_capacity_plan_shortfall(c, time, limit) };
        if (dlab_emit(ctx, FORECAST, &row) || dlab_emit(ctx, SERIES, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static void fill_sizes(dlab_capacity_plan c, metrics *m)
{
    const double pools = (double)c.pools, load = dlab_capacity_plan_planned(&c);
    m->servers_needed = pools * (double)needed(&c);
    m->servers_erlang = pools * (double)staff(&c);
    m->servers_square_root = pools * (load + dlab_halfin_whitt_beta(c.wait_target) * sqrt(load));
    c.pools = 1;
    m->servers_pooled = (double)needed(&c);
}

/* The metrics of a plan with this many servers in each pool. */
static int assess(const dlab_capacity_plan *c, int64_t servers, metrics *m, dlab_ctx *ctx)
{
    const int64_t left = dlab_capacity_plan_survivors(c, servers);
    const double all = (double)(servers * c->pools), limit = dlab_capacity_plan_limit(c, left);
    const double mean_rate = c->peak_rate / c->peak_to_mean * (1 + c->burst_share * (c->burst_factor - 1));
    m->utilisation = fmin(1, mean_rate * c->service_time / all);
    m->peak_utilisation = fmin(1, c->peak_rate * c->service_time / all);
    m->wait_probability = waiting(c, servers);
    m->wait_after_loss = waiting(c, left);
    m->safe_rate = rate_of(c, limit);
    m->runway_median = dlab_capacity_plan_runway(c, 0, limit);
    m->runway_early = dlab_capacity_plan_runway(c, dlab_normal_quantile(c->plan_quantile), limit);
    dlab_capacity_plan further = *c; /* the end of the forecast must not make an order look overdue */
    further.runway_max += c->lead_time;
    m->order_within =
        dlab_capacity_plan_runway(&further, dlab_normal_quantile(c->plan_quantile), limit) - c->lead_time;
    m->cost = all * c->unit_price;
    m->cost_per_million = m->cost * 1e6 / (3600 * mean_rate);
    if (dlab_recording(ctx)) dlab_capacity_plan_show(c, servers, limit, m, ctx->scene);

    dlab_capacity_plan_risk risk;
    if (dlab_capacity_plan_miss(c, servers, &risk, ctx)) return ctx->err.code;
    m->miss_probability = risk.at_peak;
    m->miss_share = risk.any_time;
    m->budget_spent = risk.any_time / c->miss_budget;
    for (int64_t i = 0; i < c->futures; i++) {
        double runway;
        if (dlab_capacity_plan_draw(c, servers, limit, (uint64_t)i, &risk, &runway, ctx))
            return ctx->err.code;
        dlab_histogram_record(&m->runway, dlab_ns(runway));
        dlab_ratio_add(&m->simulated_miss_probability, risk.at_peak, 1);
        dlab_ratio_add(&m->simulated_miss_share, risk.any_time, 1);
    }
    return emit_forecast(c, limit, ctx);
}

int dlab_queueing_capacity_plan_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_capacity_plan believed = p->plan;
    if (p->bug == BUG_ZONE_LOSS_NOT_RESERVED) believed.zones_lost = 0;
    if (p->bug == BUG_MEAN_LOAD_FOR_PEAK) {
        believed.peak_rate /= believed.peak_to_mean;
        believed.peak_to_mean = 1;
    }
    fill_sizes(believed, m);
    if (dlab_wants(ctx, HEADROOM) && emit_headroom(&believed, ctx)) return ctx->err.code;
    return assess(&p->plan, p->plan.servers > 0 ? p->plan.servers : needed(&believed), m, ctx);
}

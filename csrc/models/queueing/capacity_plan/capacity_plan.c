/* See capacity_plan.h. The logarithm of the load is normal at any time: the error of the level and the error
 * of the growth rate are independent, and the second grows with time. */
#include "models/queueing/capacity_plan/capacity_plan.h"

#include <distlab/closed_forms.h>
#include <distlab/numerics.h>
#include <distlab/real.h>
#include <distlab/statistics.h>

static const double NEGLIGIBLE = 1e-20; /* probability of a state of the servers */

static double deviation(const dlab_capacity_plan *c, double time)
{
    const double of_growth = c->growth_deviation * time / DLAB_CAPACITY_MONTH;
    return sqrt(dlab_log1p(c->forecast_cv * c->forecast_cv) + of_growth * of_growth);
}

static double exponent(const dlab_capacity_plan *c, double time, double z)
{
    return dlab_log1p(c->monthly_growth) * time / DLAB_CAPACITY_MONTH + z * deviation(c, time);
}

double dlab_capacity_plan_load(const dlab_capacity_plan *c, double time, double z)
{
    return c->peak_rate * c->service_time * c->burst_factor / (double)c->pools *
           dlab_exp(exponent(c, time, z));
}

double dlab_capacity_plan_planned(const dlab_capacity_plan *c)
{
    return dlab_capacity_plan_load(c, c->lead_time, dlab_normal_quantile(c->plan_quantile));
}

int64_t dlab_capacity_plan_survivors(const dlab_capacity_plan *c, int64_t servers)
{
    const int64_t large = servers % c->zones;
    const int64_t lost =
        c->zones_lost * (servers / c->zones) + (large < c->zones_lost ? large : c->zones_lost);
    return servers - lost > c->spare_nodes ? servers - lost - c->spare_nodes : 0;
}

int64_t dlab_capacity_plan_reserve(const dlab_capacity_plan *c, int64_t left)
{
    const int64_t kept = c->zones - c->zones_lost, there = left + c->spare_nodes;
    return there + c->zones_lost * ((there + kept - 1) / kept);
}

double dlab_capacity_plan_limit(const dlab_capacity_plan *c, int64_t servers)
{
    return servers > 0 ? dlab_erlang_c_load(servers, c->wait_target) : 0;
}

/* P(X > 0) for a normal X. */
static double positive(double mean, double sd) { return sd > 0 ? dlab_normal_cdf(mean / sd) : mean > 0; }

double dlab_capacity_plan_shortfall(const dlab_capacity_plan *c, double time, double limit)
{
    return limit > 0 ? positive(log(dlab_capacity_plan_load(c, time, 0) / limit), deviation(c, time)) : 1;
}

typedef struct crossing {
    const dlab_capacity_plan *plan;
    double z, log_limit;
} crossing;

static double beyond(double time, void *data)
{
    const crossing *x = data;
    return exponent(x->plan, time, x->z) - x->log_limit;
}

double dlab_capacity_plan_runway(const dlab_capacity_plan *c, double z, double limit)
{
    crossing x = { c, z, log(limit / dlab_capacity_plan_load(c, 0, 0)) };
    if (beyond(0, &x) > 0) return 0;
    return beyond(c->runway_max, &x) <= 0 ? c->runway_max : dlab_root(beyond, &x, 0, c->runway_max, 0);
}

/* The share of a day above a limit is 1 - exp(-k X), where X > 0 is log(peak / limit) and k is
 * 1 / (peak_to_mean - 1). This is its mean for a normal X. */
static double share_above(const dlab_capacity_plan *c, double mean, double sd)
{
    if (c->peak_to_mean == 1 || isinf(mean)) return positive(mean, sd);
    const double k = 1 / (c->peak_to_mean - 1);
    if (sd == 0) return mean > 0 ? -expm1(-k * mean) : 0;
    const double z = mean / sd, x = k * sd - z;

    /* Where the product would be infinity times 0, Mills' ratio takes its place. */
    const double below = x < 30 ? exp(k * (k * sd * sd / 2 - mean)) * dlab_normal_cdf(-x)
                                : exp(-z * z / 2) / sqrt(2 * M_PI) / (x + 1 / (x + 2 / x));
    return fmax(0, dlab_normal_cdf(z) - below);
}

/* Steps for one Erlang formula, which takes about sqrt(servers) iterations of a few ns. */
static uint64_t erlang_steps(int64_t servers) { return 1 + (uint64_t)sqrt((double)servers) / 16; }

/* Add the risk for each number of the `reachable` servers that are up, from the most likely number
 * outwards. */
static int add_states(const dlab_capacity_plan *c, int64_t reachable, double weight,
                      dlab_capacity_plan_risk *risk, dlab_ctx *ctx)
{
    const int64_t mode = (int64_t)((double)reachable * c->node_availability + 0.5);
    const double median = dlab_capacity_plan_load(c, c->lead_time, 0), sd = deviation(c, c->lead_time);
    for (int way = -1; way <= 1; way += 2)
        for (int64_t up = mode + (way > 0); up >= 0 && up <= reachable; up += way) {
            const double p = weight * dlab_binomial_pmf(up, reachable, c->node_availability);
            if (p < NEGLIGIBLE) break;
            if (dlab_step(ctx, 4 * erlang_steps(up))) return ctx->err.code;
            const double excess = up > 0 ? log(median / dlab_capacity_plan_limit(c, up)) : INFINITY;
            const double burst = share_above(c, excess, sd);
            const double calm = share_above(c, excess - log(c->burst_factor), sd);
            const double share = burst == calm ? calm : c->burst_share * burst + (1 - c->burst_share) * calm;
            risk->at_peak = fmin(1, risk->at_peak + p * positive(excess, sd));
            risk->any_time = fmin(1, risk->any_time + p * share);
        }
    return DLAB_OK;
}

int dlab_capacity_plan_miss(const dlab_capacity_plan *c, int64_t servers, dlab_capacity_plan_risk *risk,
                            dlab_ctx *ctx)
{
    const int64_t large = servers % c->zones, small = c->zones - large, each = servers / c->zones;
    *risk = (dlab_capacity_plan_risk){ 0 };
    for (int64_t i = 0; i <= large; i++)
        for (int64_t k = 0; k <= small; k++) {
            const double weight = dlab_binomial_pmf(i, large, c->zone_availability) *
                                  dlab_binomial_pmf(k, small, c->zone_availability);
            if (add_states(c, (i + k) * each + i, weight, risk, ctx)) return ctx->err.code;
        }
    return DLAB_OK;
}

/* The servers that are up. The distance from one failed server to the next is geometric. */
static int64_t draw_up(const dlab_capacity_plan *c, int64_t servers, dlab_rng *rng)
{
    int64_t reachable = 0, failed = 0;
    for (int64_t zone = 0; zone < c->zones; zone++)
        if (dlab_rng_unit(rng) < c->zone_availability)
            reachable += servers / c->zones + (zone < servers % c->zones);
    if (c->node_availability == 1) return reachable;
    const double scale = -1 / dlab_log(c->node_availability);
    for (double at = 0; (at += 1 + floor(scale * dlab_rng_exponential(rng))) <= (double)reachable;) failed++;
    return reachable - failed;
}

static bool misses(const dlab_capacity_plan *c, int64_t up, double load)
{
    return load >= (double)up || dlab_erlang_c(up, load) > c->wait_target;
}

int dlab_capacity_plan_draw(const dlab_capacity_plan *c, int64_t servers, double limit, uint64_t future,
                            dlab_capacity_plan_risk *missed, double *runway, dlab_ctx *ctx)
{
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("queueing.capacity.future"), future);
    const double today = dlab_capacity_plan_load(c, 0, dlab_rng_normal(&rng));
    const double growth =
        (dlab_log1p(c->monthly_growth) + c->growth_deviation * dlab_rng_normal(&rng)) / DLAB_CAPACITY_MONTH;
    const double peak = today * dlab_exp(growth * c->lead_time);
    const double hour = dlab_pow(1 - dlab_rng_unit(&rng), c->peak_to_mean - 1);
    const double calm = dlab_rng_unit(&rng) < c->burst_share ? 1 : c->burst_factor;
    const int64_t up = draw_up(c, servers, &rng);
    *missed = (dlab_capacity_plan_risk){ misses(c, up, peak), misses(c, up, peak * hour / calm) };
    if (today > limit) *runway = 0;
    else *runway = growth > 0 ? fmin(dlab_log(limit / today) / growth, c->runway_max) : c->runway_max;
    if (dlab_recording(ctx))
        dlab_capacity_plan_show_future(c, future, today, growth, limit, *runway, ctx->scene);
    return dlab_step(ctx, erlang_steps(up) + (uint64_t)((double)servers * (1 - c->node_availability)) / 100);
}

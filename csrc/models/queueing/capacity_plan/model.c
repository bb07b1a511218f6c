/* How many servers to have, how long they last, and how likely they are to fall short.
 *
 * A pool is an M/M/c queue that is in its steady state at every moment. The plan provides for a burst at the
 * daily peak, lead_time from now, at a quantile of the forecast. Erlang C gives the servers for that
 * load, and these must be left after the loss of whole zones and of further single servers.
 *
 * Demand over a day has the duration curve u^(peak_to_mean - 1), as in queueing.scalability_law. Its level
 * and its growth rate are uncertain. Zones and servers fail independently of each other and of the demand.
 * Risks are computed exactly, and once more from simulated futures.
 *
 * Sources: Halfin and Whitt (1981) for square-root staffing; Harchol-Balter, Performance Modeling and Design
 * of Computer Systems (2013), chapter 15. */
#include <distlab/closed_forms.h>
#include <distlab/statistics.h>
#include <distlab/vocabulary.h>

#include "models/queueing/capacity_plan/capacity_plan.h"

enum { FORECAST_STEPS = 24, SERVERS_MAX = 10000000 };

#define BUGS(X)                                                                                              \
    X(NONE, "none", "The plan as it should be.", NULL, NULL)                                                 \
    X(ZONE_LOSS_NOT_RESERVED, "zone_loss_not_reserved",                                                      \
      "Servers are spread over the zones, but none are added for the loss of one.", "theory.servers_needed", \
      "futures=1 reps=2")                                                                                    \
    X(MEAN_LOAD_FOR_PEAK, "mean_load_for_peak",                                                              \
      "The plan provides for the mean of the day instead of its peak.", "theory.servers_needed",             \
      "futures=1 reps=2")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_capacity_plan plan;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, plan, dlab_capacity_plan_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    double servers_needed, servers_pooled, servers_erlang, servers_square_root;
    double utilisation, peak_utilisation, wait_probability, wait_after_loss, safe_rate;
    double runway_median, runway_early, order_within, miss_probability, miss_share, budget_spent;
    double cost, cost_per_million;
    dlab_histogram runway;
    dlab_ratio simulated_miss_probability, simulated_miss_share;
} metrics;

#define NUMBER .max = INFINITY
#define DAYS .unit = "s", .display = "d", .max = INFINITY
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, servers_needed, NUMBER,
               .doc = "Servers that the plan needs in all pools, with all reserves."),
    DLAB_FIELD(metrics, servers_pooled, NUMBER,
               .doc = "Servers that the plan would need in one shared pool."),
    DLAB_FIELD(metrics, servers_erlang, NUMBER,
               .doc = "Servers that the planned load needs if none fails, by Erlang C."),
    DLAB_FIELD(
        metrics, servers_square_root, NUMBER,
        .doc = "Estimate of `servers_erlang` by square-root staffing: load + beta sqrt(load) in each pool."),
    DLAB_FIELD(metrics, utilisation, .max = 1, .doc = "Today's mean load divided by the servers, at most 1."),
    DLAB_FIELD(metrics, peak_utilisation, .max = 1,
               .doc = "Busy share of the servers at today's peak, without a burst."),
    DLAB_FIELD(metrics, wait_probability, .max = 1,
               .doc = "Probability of waiting at the planned load with all servers up."),
    DLAB_FIELD(metrics, wait_after_loss, .max = 1,
               .doc = "Probability of waiting at the planned load after the loss of `zones_lost` zones and "
                      "`spare_nodes` servers."),
    DLAB_FIELD(metrics, safe_rate, DLAB_MEASURED_RATE,
               .doc = "Highest `peak_rate` whose bursts meet `wait_target` after those losses."),
    DLAB_FIELD(metrics, runway_median, DAYS,
               .doc = "Time until the median of the forecast reaches `safe_rate`."),
    DLAB_FIELD(metrics, runway_early, DAYS,
               .doc = "Time until the `plan_quantile` of the forecast reaches `safe_rate`."),
    DLAB_FIELD(metrics, order_within, DAYS, .min = -INFINITY,
               .doc = "Time left to order servers that arrive before the `plan_quantile` of the forecast "
                      "reaches `safe_rate`, at most `runway_max`. Negative: overdue."),
    DLAB_FIELD(metrics, miss_probability, .max = 1,
               .doc = "Probability that a pool misses `wait_target` in a burst at the daily peak after "
                      "`lead_time`, with random failures."),
    DLAB_FIELD(metrics, miss_share, .max = 1,
               .doc = "Expected share of that day for which a pool misses `wait_target`."),
    DLAB_FIELD(metrics, budget_spent, NUMBER,
               .doc = "Share of the error budget spent: `miss_share` divided by `miss_budget`."),
    DLAB_FIELD(metrics, cost, NUMBER, .doc = "Price of all servers per hour."),
    DLAB_FIELD(metrics, cost_per_million, NUMBER, .doc = "Price of a million requests at today's demand."),
    DLAB_FIELD(metrics, runway, DAYS,
               .doc = "Time until the peak reaches `safe_rate` in the simulated futures."),
    DLAB_FIELD(metrics, simulated_miss_probability, .max = 1,
               .doc = "Estimate of `miss_probability` from the simulated futures."),
    DLAB_FIELD(metrics, simulated_miss_share, .max = 1,
               .doc = "Estimate of `miss_share` from the simulated futures."),
    DLAB_END,
};

#define REASONS(X)                 \
    X(FOR_MEAN, "mean_load")       \
    X(FOR_PEAK, "daily_peak")      \
    X(FOR_BURSTS, "bursts")        \
    X(FOR_GROWTH, "growth")        \
    X(FOR_ERROR, "forecast_error") \
    X(FOR_QUEUEING, "queueing") X(FOR_SPARES, "spares") X(FOR_ZONES, "zone_loss")
enum { REASONS(DLAB_CODE) REASON_COUNT };

typedef struct headroom_row {
    int32_t reason;
    double added, total;
} headroom_row;

static const dlab_field headroom_columns[] = {
    DLAB_FIELD(headroom_row, reason, .choices = DLAB_NAMES(REASONS), .doc = "What the servers are for."),
    DLAB_FIELD(headroom_row, added, NUMBER, .doc = "Servers that this reason adds to those above."),
    DLAB_FIELD(headroom_row, total, NUMBER, .doc = "Servers for this reason and those above."),
    DLAB_END,
};

typedef struct forecast_row {
    double time, peak_low, peak_median, peak_high, shortfall;
} forecast_row;

static const dlab_field forecast_columns[] = {
    DLAB_FIELD(forecast_row, time, DAYS, .doc = "Time from today."),
    DLAB_FIELD(forecast_row, peak_low, DLAB_MEASURED_RATE,
               .doc = "Daily peak at the quantile 1 - `plan_quantile`."),
    DLAB_FIELD(forecast_row, peak_median, DLAB_MEASURED_RATE, .doc = "Median of the daily peak."),
    DLAB_FIELD(forecast_row, peak_high, DLAB_MEASURED_RATE, .doc = "Daily peak at `plan_quantile`."),
    DLAB_FIELD(forecast_row, shortfall, .max = 1,
               .doc = "Probability that the daily peak is above `safe_rate`."),
    DLAB_END,
};

enum { HEADROOM, FORECAST };
static const dlab_table outputs[] = {
    DLAB_ROWS(headroom, "The steps from the mean load to `servers_needed`."),
    DLAB_ROWS(forecast, "The forecast and its interval, in 24 steps up to `runway_max`."),
    DLAB_END,
};

static int64_t staff(const dlab_capacity_plan *c)
{
    return dlab_erlang_c_servers(dlab_capacity_plan_planned(c), c->wait_target);
}
static int64_t needed(const dlab_capacity_plan *c) { return dlab_capacity_plan_reserve(c, staff(c)); }

static double waiting(const dlab_capacity_plan *c, int64_t servers)
{
    return servers > 0 ? dlab_erlang_c(servers, dlab_capacity_plan_planned(c)) : 1;
}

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
    for (int i = 0; i <= FORECAST_STEPS && dlab_wants(ctx, FORECAST); i++) {
        const double time = c->runway_max * i / FORECAST_STEPS;
        const forecast_row row = { time, rate_of(c, dlab_capacity_plan_load(c, time, -z)),
                                   rate_of(c, dlab_capacity_plan_load(c, time, 0)),
                                   rate_of(c, dlab_capacity_plan_load(c, time, z)),
                                   dlab_capacity_plan_shortfall(c, time, limit) };
        if (dlab_emit(ctx, FORECAST, &row)) return ctx->err.code;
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

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_capacity_plan believed = p->plan;
    if (p->bug == BUG_ZONE_LOSS_NOT_RESERVED) believed.zones_lost = 0;
    if (p->bug == BUG_MEAN_LOAD_FOR_PEAK) {
        believed.peak_rate /= believed.peak_to_mean;
        believed.peak_to_mean = 1;
    }
    fill_sizes(believed, metrics_);
    if (dlab_wants(ctx, HEADROOM) && emit_headroom(&believed, ctx)) return ctx->err.code;
    return assess(&p->plan, p->plan.servers > 0 ? p->plan.servers : needed(&believed), metrics_, ctx);
}

static const dlab_capacity_plan *plan_of(const void *params_) { return &((const params *)params_)->plan; }

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    (void)pool;
    return dlab_capacity_plan_check(plan_of(params_), err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    const dlab_capacity_plan *c = plan_of(params_);
    return (300 + (double)c->futures) * (1 + floor(sqrt(dlab_capacity_plan_planned(c)) / 16));
}

static const char *const theory_columns[] = { "servers_needed", "simulated_miss_probability",
                                              "simulated_miss_share", NULL };

/* Fewer expected cases in a run than this say little about their probability. */
static const double CASES_LEAST = 3;

static double if_visible(const dlab_capacity_plan *c, double p)
{
    return fmin(p, 1 - p) * (double)c->futures >= CASES_LEAST ? p : NAN;
}

/* The second method searches for the smallest fleet that meets the target after the losses. It doubles the
 * size before it bisects, because Erlang C is slow for large fleets. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_capacity_plan *c = plan_of(params_);
    int64_t few = 0, enough = SERVERS_MAX;
    while (enough - few > 1) {
        const int64_t tried = 2 * few + 1 < enough ? 2 * few + 1 : (few + enough) / 2;
        if (waiting(c, dlab_capacity_plan_survivors(c, tried)) <= c->wait_target) enough = tried;
        else few = tried;
    }
    dlab_capacity_plan_risk risk;
    if (dlab_capacity_plan_miss(c, c->servers > 0 ? c->servers : enough, &risk, ctx)) return ctx->err.code;
    values[0] = (double)(enough * c->pools);
    dlab_explain_nan(ctx, NULL, "enough futures to expect at least 3 with a miss and 3 without");
    values[1] = if_visible(c, risk.at_peak);
    values[2] = if_visible(c, risk.any_time);
    return DLAB_OK;
}

const dlab_model dlab_queueing_capacity_plan = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.capacity_plan",
    .headline = "x=peak_rate y=peak_utilisation",
    .title = "Servers for peaks, growth and failures",
    .doc =
        "Sizes a fleet for the daily peak, bursts, growth, the error of the forecast, queueing and the loss "
        "of zones and servers, in shared or separate pools. Gives the servers needed, their cost, the time "
        "until they run out and the risk of missing the target.",
    .leaves_out = "backlogs that outlast an overload, uneven load among servers, and pools that peak at "
                  "different times",
    .source = "Halfin and Whitt, Heavy-traffic limits for queues with many exponential servers (1981); "
              "Harchol-Balter, Performance Modeling and Design of Computer Systems (2013), chapter 15",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .steps = steps,
};

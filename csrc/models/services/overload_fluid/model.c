/* Why an overload can outlast its cause, computed from rates without simulating requests. Failures cause
 * retries and retries cause failures, so one load can have a healthy and a collapsed steady state. Similarly,
 * the load of failed nodes moves to the others and can make them fail: a fibre bundle with equal load
 * sharing.
 *
 * Assumptions: load is open and does not fluctuate, so a stable state is never left by chance; only the pool
 * is short of capacity, and upper layers wait for lower ones. Both mechanisms start from the nodes that are
 * left after failed_nodes, and are computed separately: the cascade counts no retries. See
 * feedback.h. */
#include <stdio.h>

#include <distlab/real.h>
#include <distlab/vocabulary.h>

#include "models/services/overload_fluid/feedback.h"

#define BUGS(X)                                                                             \
    X(NONE, "none", "The pool as it should be.", NULL, NULL)                                \
    X(RETRIES_WEIGH_NOTHING, "retries_weigh_nothing", "Only first attempts count as load.", \
      "theory.recovery_load", "max_attempts=4")

DLAB_DEFINE_BUGS(BUGS);
enum { FIXED_POINTS, HYSTERESIS, RESPONSE };
enum { RESPONSE_ROWS = 200, STEPS_PER_DELAY = 50, DELAYS_MAX = 100000 };

typedef struct params {
    double offered;
    dlab_overload_fluid feedback;
    double node_limit, limit_spread;
    double peak_factor, peak_time, retry_delay, duration;
    int32_t bug;
} params;

typedef struct metrics {
    double goodput, success_ratio, amplification;
    double goodput_after, success_after, amplification_after;
    bool vulnerable;
    int64_t stable_points;
    double collapse_load, recovery_load, tipping_rate;
    double cascade_size, cascade_load, spare_nodes;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, offered, DLAB_RATE, .dflt = 0.6, .low = 0, .high = 2, .group = "Load",
               .doc = "Requests per second, without retries."),
    DLAB_GROUP(params, feedback, dlab_overload_fluid_fields),
    DLAB_FIELD(params, node_limit, .dflt = 1, .min = 1e-3, .max = 1000, .low = 0.5, .high = 2,
               .group = "Cascade",
               .doc = "Mean load above which a node fails, as a multiple of its capacity."),
    DLAB_FIELD(params, limit_spread, DLAB_SHARE,
               .doc = "Largest relative deviation of a node's limit from node_limit; limits are uniformly "
                      "distributed."),
    DLAB_FIELD(params, peak_factor, .dflt = 2, .min = 1, .max = 1000, .low = 1, .high = 10,
               .group = "Response to a peak", .doc = "Highest arrival rate divided by the usual one."),
    DLAB_FIELD(params, peak_time, DLAB_SIMULATED, .dflt = 2, .low = 0, .high = 10,
               .doc = "Length of the peak, which begins at time 0."),
    DLAB_FIELD(params, retry_delay, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 10,
               .doc = "Mean time from a request to its retries, including timeouts and back-off."),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 20, .min = 1e-6, .max = 1e6, .low = 5, .high = 100,
               .doc = "Time that the output table `response` covers."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define RATE .unit = "1/s", .max = INFINITY

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, goodput, RATE, .doc = "Successful requests per second if the load has risen slowly."),
    DLAB_FIELD(metrics, success_ratio, .max = 1,
               .doc = "Share of requests that succeed if the load has risen slowly."),
    DLAB_FIELD(metrics, amplification, .max = INFINITY,
               .doc = "Attempts at the pool per request if the load has risen slowly."),
    DLAB_FIELD(metrics, goodput_after, RATE,
               .doc = "Successful requests per second long after a severe overload."),
    DLAB_FIELD(metrics, success_after, .max = 1,
               .doc = "Share of requests that succeed long after a severe overload."),
    DLAB_FIELD(metrics, amplification_after, .max = INFINITY,
               .doc = "Attempts at the pool per request long after a severe overload."),
    DLAB_FIELD(metrics, vulnerable, .max = 1,
               .doc = "Whether an overload can leave the pool in a worse steady state at this load."),
    DLAB_FIELD(metrics, stable_points, DLAB_COUNTED, .doc = "Number of stable steady states at this load."),
    DLAB_FIELD(metrics, collapse_load, RATE,
               .doc = "Highest load with a healthy state. Without hysteresis: the load at which attempts "
                      "reach the capacity."),
    DLAB_FIELD(metrics, recovery_load, RATE,
               .doc = "Load below which a collapsed pool recovers. Without hysteresis: collapse_load."),
    DLAB_FIELD(metrics, tipping_rate, DLAB_MEASURED_RATE,
               .doc =
                   "Attempts per second above which retries keep growing; NaN with only one steady state."),
    DLAB_FIELD(metrics, cascade_size, .max = INFINITY,
               .doc = "Number of nodes that fail from redistributed load, in addition to failed_nodes."),
    DLAB_FIELD(metrics, cascade_load, RATE, .doc = "Load above which a cascade takes all nodes."),
    DLAB_FIELD(
        metrics, spare_nodes, .max = INFINITY, .may_be_nan = true,
        .doc = "Largest failed_nodes that the pool survives at this load; NaN if even the whole pool fails."),
    DLAB_END,
};

typedef struct response_row {
    double time, offered, attempts, goodput;
} response_row;

#define RATES(S)                                                                  \
    DLAB_FIELD(S, offered, RATE, .doc = "Requests per second."),                  \
        DLAB_FIELD(S, attempts, RATE, .doc = "Attempts per second at the pool."), \
        DLAB_FIELD(S, goodput, RATE, .doc = "Successful requests per second.")

static const dlab_field state_columns[] = {
    RATES(dlab_balance),
    DLAB_FIELD(dlab_balance, stable, .max = 1, .doc = "Whether small disturbances die out."),
    DLAB_END,
};
static const dlab_field response_columns[] = {
    DLAB_FIELD(response_row, time, .unit = "s", .max = INFINITY, .doc = "Time since the peak began."),
    RATES(response_row),
    DLAB_END,
};
static const dlab_table outputs[] = {
    { .name = "fixed_points",
      .doc = "The steady states at this load.",
      .columns = state_columns,
      .row_size = sizeof(dlab_balance) },
    { .name = "hysteresis",
      .doc = "The steady states of all loads, in the order of their attempts.",
      .columns = state_columns,
      .row_size = sizeof(dlab_balance) },
    { .name = "response",
      .doc = "The load during and after a peak that starts from the best steady state.",
      .columns = response_columns,
      .row_size = sizeof(response_row),
      .series = true },
    { .name = NULL },
};

/* Compute the cascade. If the nodes with limits below t have failed, the others carry t (1 - F(t)) of the
 * capacity, and the pool holds up to the maximum of this (Daniels). Below that load, the surviving share u is
 * the larger root of u = 1 - F(load / u). */
static void cascade(const params *p, metrics *m)
{
    const dlab_overload_fluid *f = &p->feedback;
    const double low = p->node_limit * (1 - p->limit_spread), high = p->node_limit * (1 + p->limit_spread);
    const double width = high - low, strength = 2 * low >= high ? low : high * high / (4 * width);
    const double capacity = dlab_overload_fluid_capacity(f), load = p->offered / capacity,
                 n = (double)f->nodes;
    const double needed = fmax(1, ceil(n * p->offered / (strength * f->pool_capacity) - 1e-9));
    const double left = n - (double)f->failed_nodes;
    double survive = left >= needed;
    if (left >= needed && load > low && 2 * low < high)
        survive = fmin(1, (high + sqrt(fmax(0, high * high - 4 * width * load))) / (2 * width));
    m->cascade_size = left * (1 - survive);
    m->cascade_load = strength * capacity;
    m->spare_nodes = needed <= n ? n - needed : NAN;
}

/* Emit the response to a peak. The rate r of retries follows the failures with a lag: retry_delay dr/dt =
 * offered (A - 1) - r. Each step is exact for a constant amplification A. */
static int respond(const params *p, const dlab_overload_fluid *f, double retries, dlab_ctx *ctx)
{
    double now = 0;
    for (int i = 1; i <= RESPONSE_ROWS; i++)
        for (const double begin = now, end = p->duration * i / RESPONSE_ROWS; now < end;) {
            const bool peak = now < p->peak_time;
            const double offered = p->offered * (peak ? p->peak_factor : 1), attempts = offered + retries;
            const double success = dlab_overload_fluid_success(f, attempts, ctx);
            const response_row row = { now, offered, attempts,
                                       success * (f->repeated_failure ? offered : attempts) };
            if (ctx->err.code || (now == begin && dlab_emit(ctx, RESPONSE, &row))) return ctx->err.code;
            const double next =
                fmin(now + p->retry_delay / STEPS_PER_DELAY, peak ? fmin(end, p->peak_time) : end);
            const double target = offered * (dlab_overload_fluid_amplification(f, success) - 1);
            retries = target + (retries - target) * dlab_exp((now - next) / p->retry_delay);
            now = next;
        }
    return DLAB_OK;
}

/* The success ratio and amplification of a steady state. They follow from the success probability of one
 * attempt, except in a state that mixes the two sides of a jump. */
static void per_request(const dlab_overload_fluid *f, const dlab_balance *b, double *success,
                        double *amplification, dlab_ctx *ctx)
{
    const double once = dlab_overload_fluid_success(f, b->attempts, ctx);
    *amplification = dlab_overload_fluid_amplification(f, once);
    *success = f->repeated_failure ? once : fmin(1, once * *amplification);
    if (fabs(b->offered * *amplification - b->attempts) <= 1e-9 * (b->attempts + f->pool_capacity)) return;
    *success = b->goodput / b->offered;
    *amplification = b->attempts / b->offered;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_overload_fluid f = p->feedback;
    if (p->bug == BUG_RETRIES_WEIGH_NOTHING) f.max_attempts = 1;
    dlab_overload_fluid_curve curve;
    dlab_balance states[DLAB_OVERLOAD_FLUID_POINTS];
    int count;
    if (dlab_overload_fluid_trace(&f, &curve, ctx) ||
        dlab_overload_fluid_solve(&f, &curve, p->offered, states, &count, ctx))
        return ctx->err.code;
    m->goodput = states[0].goodput;
    m->goodput_after = states[count - 1].goodput;
    per_request(&f, &states[0], &m->success_ratio, &m->amplification, ctx);
    per_request(&f, &states[count - 1], &m->success_after, &m->amplification_after, ctx);
    m->vulnerable = count > 1;
    m->stable_points = (count + 1) / 2;
    m->collapse_load = curve.collapse_load;
    m->recovery_load = curve.recovery_load;
    m->tipping_rate = count > 1 ? states[1].attempts : NAN;
    cascade(p, m);
    for (int i = 0; i < count; i++)
        if (dlab_emit(ctx, FIXED_POINTS, &states[i])) return ctx->err.code;
    for (int i = 0; dlab_wants(ctx, HYSTERESIS) && i < DLAB_OVERLOAD_FLUID_POINTS; i++)
        if (dlab_emit(ctx, HYSTERESIS, &curve.at[i])) return ctx->err.code;
    return dlab_wants(ctx, RESPONSE) ? respond(p, &f, states[0].attempts - p->offered, ctx) : ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_overload_fluid *f = &p->feedback;
    (void)pool;
    if (f->failed_nodes >= f->nodes)
        return dlab_fail(err, DLAB_EINVAL, "failed_nodes = %lld must be less than nodes = %lld",
                         (long long)f->failed_nodes, (long long)f->nodes);
    if (f->overload_law == DLAB_OVERLOAD_QUEUE && f->queue == 0 && isinf(f->timeout))
        return dlab_fail(err, DLAB_EINVAL,
                         "overload_law = queue needs a timeout or a limited queue: otherwise an overload has "
                         "no steady state");
    if (p->duration > DELAYS_MAX * p->retry_delay)
        return dlab_fail(err, DLAB_EINVAL, "duration = %g s must be at most %d times retry_delay = %g s",
                         p->duration, DELAYS_MAX, p->retry_delay);
    return DLAB_OK;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    (void)pool;
    return dlab_overload_fluid_ignores_queue(&((const params *)params_)->feedback) &&
           snprintf(text, size, "workers, queue and timeout have no effect unless overload_law=queue") > 0;
}

static const char *const theory_columns[] = { "recovery_load", "collapse_load", NULL };

/* (1 - f^n) / (1 - f) attempts, where f = 1 - success. */
static double geometric(double success, double n)
{
    return success > 0 ? -expm1(n * log1p(-success)) / success : n;
}

/* At a cliff, both turning points lie at the capacity. L layers of m attempts without budgets act like one
 * layer of m^L attempts. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_overload_fluid *f = &((const params *)params_)->feedback;
    const bool capped = f->retry_budget == DLAB_RETRY_BUDGET_RATE && f->layers == 1;
    const double n = dlab_pow((double)f->max_attempts, (double)f->layers),
                 most = capped ? 1 + f->retry_share : n;
    const double capacity = dlab_overload_fluid_capacity(f), correct = 1 - f->error_probability;
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx, f->overload_law == DLAB_OVERLOAD_CLIFF && !f->repeated_failure, NULL,
                     "overload_law = cliff, without repeated_failure") ||
        !dlab_assume(ctx, f->retry_budget == DLAB_RETRY_BUDGET_NONE || capped, NULL,
                     "no retry_budget, or one by rate in a single layer"))
        return DLAB_OK;
    values[0] = capacity / fmin(most, geometric(correct * f->overload_goodput, n));
    values[1] = capacity / fmin(most, geometric(correct, n));
    return DLAB_OK;
}

const dlab_model dlab_services_overload_fluid = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "services.overload_fluid",
    .headline = "x=max_attempts y=recovery_load",
    .title = "Loads at which retries or a cascade keep a pool down",
    .doc = "A mean-field model of a pool whose callers retry: its steady states, the load at which it "
           "collapses and the lower load at which it recovers. Separately, it computes how many nodes fail "
           "when the load of failed nodes moves to the others.",
    .leaves_out = "retries during a cascade, and random fluctuations, which can start a collapse below "
                  "collapse_load and often end a partial one",
    .source = "Bronson et al., Metastable Failures in Distributed Systems (HotOS 2021); Huang et al., "
              "Metastable Failures in the Wild (OSDI 2022); Daniels, The Statistical Theory of the Strength "
              "of Bundles of Threads (1945)",
    .exact = true,
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn = warn,
};

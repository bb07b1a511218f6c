/* See feedback.h. The curve has jumps, at a cliff and where a throttle closes, so roots and turning points
 * are found by methods that only compare values. */
#include "models/services/overload_fluid/feedback.h"

#include <distlab/closed_forms.h>
#include <distlab/real.h>
#include <distlab/vocabulary.h>

enum { POINTS = DLAB_OVERLOAD_FLUID_POINTS, AT_CAPACITY = POINTS / 2 };

/* Relative differences below this are rounding: a load that equals the capacity is no overload. */
#define NOISE 1e-13

const dlab_field dlab_overload_fluid_fields[] = {
    DLAB_FIELD(dlab_overload_fluid, pool_capacity, .unit = "1/s", .dflt = 1, .min = 1e-6, .max = 1e7,
               .low = 0.5, .high = 2, .group = "Pool",
               .doc = "Attempts per second that all nodes together can serve. At 1, all rates are shares of "
                      "the capacity."),
    DLAB_FIELD(dlab_overload_fluid, nodes, .dflt = 10, .min = 1, .max = 1e4, .low = 2, .high = 100,
               .log_scale = true, .doc = "Number of nodes, which share the load equally."),
    DLAB_FIELD(dlab_overload_fluid, failed_nodes, .max = 9999, .low = 0, .high = 5,
               .doc = "Number of nodes that have failed at the start."),
    DLAB_FIELD(dlab_overload_fluid, overload_law, .choices = DLAB_NAMES(DLAB_OVERLOAD_LAWS),
               .label = "Overload model",
               .doc = "How load makes attempts fail. cliff: only above the capacity, by overload_goodput; "
                      "queue: by rejections and timeouts in one M/M/c/K queue, as in services.graph."),
    DLAB_FIELD(dlab_overload_fluid, overload_goodput, .is_assumption = true, DLAB_SHARE, .dflt = 0.5,
               .when = "overload_law = cliff", .label = "Useful capacity in overload",
               .doc = "Share of the capacity that is still useful during an overload."),
    DLAB_FIELD(dlab_overload_fluid, workers, .is_assumption = true, .dflt = 1, .min = 1, .max = 1000,
               .low = 1, .high = 64, .log_scale = true, .when = "overload_law = queue",
               .label = "Workers per node", .doc = "Number of calls that a node works on at once."),
    DLAB_FIELD(dlab_overload_fluid, queue, .dflt = 128, DLAB_QUEUE_PLACES, .max = 1e5, .low = 1, .high = 1000,
               .log_scale = true, .when = "overload_law = queue", .label = "Queue capacity",
               .doc = "Number of calls that can wait in the queue that all nodes share. None: no limit."),
    DLAB_FIELD(dlab_overload_fluid, timeout, .unit = "s", .dflt = 60, DLAB_OFF(INFINITY), .min = 1e-6,
               .max = 1e6, .low = 10, .high = 300, .log_scale = true, .when = "overload_law = queue",
               .doc = "Time after which a caller gives up, while the pool finishes the work. None: "
                      "callers wait."),
    DLAB_FIELD(dlab_overload_fluid, error_probability, DLAB_SHARE,
               .doc = "Probability that an attempt fails regardless of the load."),
    DLAB_FIELD(dlab_overload_fluid, max_attempts, .is_assumption = true, .dflt = 4, .min = 1, .max = 100,
               .low = 1, .high = 6, .group = "Retries", .label = "Attempt limit",
               .doc = "Attempts per call, including the first; 1: no retries."),
    DLAB_FIELD(dlab_overload_fluid, layers, .dflt = 1, .min = 1, .max = 8, .low = 1, .high = 4,
               .when = "max_attempts > 1", .label = "Layers that retry",
               .doc = "Number of callers in a chain above the pool, each of which retries."),
    DLAB_FIELD(dlab_overload_fluid, repeated_failure, .max = 1, .when = "max_attempts > 1",
               .label = "Retries that always fail",
               .doc = "Whether all retries of a failed attempt fail too, instead of failing independently."),
    DLAB_FIELD(
        dlab_overload_fluid, retry_budget, .is_assumption = true, .choices = DLAB_NAMES(DLAB_RETRY_BUDGETS),
        .when = "max_attempts > 1", .on = "throttle",
        .doc = "Limit on the retries of each layer, as in services.graph but without the retries that are "
               "always allowed. concurrency assumes that all attempts take equally long, without back-off. "
               "rate assumes that credit is spent evenly, which is the worst case: saved credit causes a "
               "burst of retries and then a pause in which the pool can recover."),
    DLAB_FIELD(dlab_overload_fluid, retry_share, DLAB_SHARE, .dflt = 0.2,
               .when = "max_attempts > 1 and retry_budget = concurrency|rate",
               .label = "Share of retries allowed",
               .doc = "Retries allowed as a share of all attempts (concurrency) or of the calls (rate)."),
    DLAB_FIELD(dlab_overload_fluid, retry_cost, .dflt = 1, .max = 1e6, .low = 1, .high = 14,
               .when = "max_attempts > 1 and retry_budget = throttle|quota",
               .label = "Tokens per failure or retry",
               .doc = "Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful "
                      "retry gets them back."),
    DLAB_FIELD(dlab_overload_fluid, retry_credit, .dflt = 0.1, .max = 1e6, .low = 0, .high = 1,
               .when = "max_attempts > 1 and retry_budget = throttle|quota", .label = "Tokens per success",
               .doc = "Tokens that a success adds; with quota, only that of a first attempt."),
    DLAB_END,
};

double dlab_overload_fluid_capacity(const dlab_overload_fluid *f)
{
    return f->pool_capacity * ((double)(f->nodes - f->failed_nodes) / (double)f->nodes);
}

static double answered_in_time(const dlab_overload_fluid *f, double x)
{
    const int64_t servers = f->workers * (f->nodes - f->failed_nodes);
    const int64_t capacity = servers + dlab_queue_places(f->queue);
    const double mu = f->pool_capacity / (double)(f->workers * f->nodes);
    const bool waits = isinf(f->timeout);
    if (f->queue != 0)
        return (1 - dlab_mmck(x, mu, servers, capacity).loss) *
               (waits ? 1 : dlab_mmck_latency_cdf(x, mu, servers, capacity, f->timeout));
    return x >= mu * (double)servers ? 0 : 1 - dlab_mmc_latency_tail(x, mu, servers, f->timeout);
}

double dlab_overload_fluid_success(const dlab_overload_fluid *f, double attempts, dlab_ctx *ctx)
{
    const bool cliff = f->overload_law == DLAB_OVERLOAD_CLIFF;
    const double capacity = dlab_overload_fluid_capacity(f), correct = 1 - f->error_probability;
    const int64_t work = cliff ? 1 : 4 + (dlab_queue_places(f->queue) + f->workers * f->nodes / 64) / 16;
    if (ctx->err.code || dlab_step(ctx, (uint64_t)work)) return 0;
    if (!cliff) return correct * fmin(1, fmax(0, answered_in_time(f, fmax(attempts, NOISE * capacity))));
    return attempts <= capacity * (1 + NOISE) ? correct : correct * f->overload_goodput * capacity / attempts;
}

/* Retries per call that a budget pays for in the long run: a bucket cannot spend more than it earns. */
static double affordable(const dlab_overload_fluid *f, double success)
{
    const double failure = 1 - success;
    const double earned = f->retry_cost > 0 ? success * f->retry_credit / f->retry_cost : INFINITY;
    switch (f->retry_budget) {
    case DLAB_RETRY_BUDGET_THROTTLE:
        return failure >= earned ? 0 : f->repeated_failure ? earned - failure : INFINITY;
    case DLAB_RETRY_BUDGET_QUOTA: /* a retry that succeeds is refunded */
        return f->repeated_failure || failure == 0 ? earned : earned / failure;
    case DLAB_RETRY_BUDGET_CONCURRENCY:
        return f->retry_share < 1 ? f->retry_share / (1 - f->retry_share) : INFINITY;
    case DLAB_RETRY_BUDGET_RATE: return f->retry_share;
    default: return INFINITY;
    }
}

/* Layers are computed from the pool upwards: a call of one layer is an attempt of the layer above it. With
 * repeated failures the order is the opposite, because the retries of upper layers raise the failure rate of
 * lower ones. */
double dlab_overload_fluid_amplification(const dlab_overload_fluid *f, double success)
{
    double product = 1;
    for (int64_t layer = 0; layer < f->layers; layer++) {
        double wanted = 0;
        for (int64_t k = 1; k < f->max_attempts; k++)
            wanted = f->repeated_failure ? wanted + (1 - success) : (wanted + 1) * (1 - success);
        const double attempts = 1 + fmin(wanted, affordable(f, success));
        product *= attempts;
        success = f->repeated_failure ? success / attempts : fmin(1, success * attempts);
    }
    return product;
}

static dlab_balance balance(const dlab_overload_fluid *f, double x, dlab_ctx *ctx)
{
    const double success = dlab_overload_fluid_success(f, x, ctx),
                 offered = x / dlab_overload_fluid_amplification(f, success);
    return (dlab_balance){ offered, x, success * (f->repeated_failure ? offered : x), true };
}

/* The attempt rate of point i of the curve, as a share of the capacity. Points are dense around 1, with one
 * on each side of a cliff. */
static double grid(int i)
{
    const double u = (double)(i <= AT_CAPACITY ? i - AT_CAPACITY : i - AT_CAPACITY - 1) / AT_CAPACITY;
    return i <= AT_CAPACITY ? 1 + u * u * u : 1 + 2 * NOISE + 30 * u * u * u * u;
}

/* Move a turning point of the curve to the highest (sign 1) or lowest (sign -1) load between its neighbours,
 * by golden-section search. */
static void sharpen(const dlab_overload_fluid *f, dlab_balance *best, double sign, dlab_ctx *ctx)
{
    double low = best[-1].attempts, high = best[1].attempts;
    while (high - low > 1e-10 * high) {
        const bool right = high - best->attempts > best->attempts - low;
        double *near = right ? &low : &high, *far = right ? &high : &low;
        const dlab_balance probe = balance(f, best->attempts + 0.382 * (*far - best->attempts), ctx);
        if (ctx->err.code) return;
        if (sign * probe.offered > sign * best->offered) {
            *near = best->attempts;
            *best = probe;
        } else *far = probe.attempts;
    }
}

static bool falls(const dlab_balance *from) { return from[1].offered < from->offered * (1 - 1e-10); }

int dlab_overload_fluid_trace(const dlab_overload_fluid *f, dlab_overload_fluid_curve *curve, dlab_ctx *ctx)
{
    dlab_balance *at = curve->at;
    for (int i = 0; i < POINTS; i++) at[i] = balance(f, grid(i) * dlab_overload_fluid_capacity(f), ctx);
    curve->collapse_load = curve->recovery_load = at[AT_CAPACITY].offered;
    bool falling = false, turned = false;
    for (int i = 1; i + 1 < POINTS; i++) {
        if (falls(&at[i]) == falling) at[i].stable = !falling;
        else {
            falling = !falling;
            sharpen(f, &at[i], falling ? 1 : -1, ctx);
            if (!turned) curve->collapse_load = curve->recovery_load = at[i].offered;
            turned = true;
        }
        if (turned) curve->recovery_load = fmin(curve->recovery_load, at[i].offered);
    }
    return ctx->err.code;
}

static bool sustains(const dlab_balance *b, double offered)
{
    return b->offered >= offered * (1 - NOISE / 4);
}

/* Find the steady state of this load between two points of the curve. At a jump it is a mixture of both
 * sides. DLAB_BISECT does not fit, because the whole states at both ends are needed for that mixture. */
static dlab_balance bisect(const dlab_overload_fluid *f, dlab_balance low, dlab_balance high, double offered,
                           dlab_ctx *ctx)
{
    const bool rises = sustains(&high, offered);
    for (int i = 0; i < 200 && high.attempts - low.attempts > 1e-15 * high.attempts; i++) {
        const dlab_balance middle = balance(f, (low.attempts + high.attempts) / 2, ctx);
        *((middle.offered >= offered) == rises ? &high : &low) = middle;
    }
    const double part = fmin(1, fmax(0, (offered - low.offered) / (high.offered - low.offered)));
    const double goodput = low.goodput + part * (high.goodput - low.goodput);
    const double attempts = low.attempts + part * (high.attempts - low.attempts);
    return (dlab_balance){ offered, fmax(offered, attempts), fmin(offered, goodput), rises };
}

int dlab_overload_fluid_solve(const dlab_overload_fluid *f, const dlab_overload_fluid_curve *curve,
                              double offered, dlab_balance *states, int *count, dlab_ctx *ctx)
{
    const double most = offered * dlab_pow((double)f->max_attempts, (double)f->layers);
    const dlab_balance beyond = balance(f, 2 * fmax(most, curve->at[POINTS - 1].attempts), ctx);
    *count = 0;
    if (offered == 0) states[(*count)++] = curve->at[0];
    for (int i = 0; i < POINTS; i++) {
        const dlab_balance *low = &curve->at[i], *high = i + 1 < POINTS ? low + 1 : &beyond;
        if (sustains(low, offered) != sustains(high, offered))
            states[(*count)++] = bisect(f, *low, *high, offered, ctx);
    }
    return ctx->err.code;
}

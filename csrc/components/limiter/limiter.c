/* See limiter.h. */
#include <distlab/limiter.h>

#include <distlab/vocabulary.h>

#include "components/limiter/quota.h"
#include "engine/containers/bisect.h"

/* A tolerance, in requests, so that rounding does not reject a request that arrives exactly when it is
 * due. */
#define SLACK 0x1p-24

#define FIELDS(default_limiter)                                                                              \
    DLAB_FIELD(dlab_rate_limit, limiter, .choices = DLAB_NAMES(DLAB_LIMITERS), .dflt = default_limiter,      \
               DLAB_DECIDES(dlab_rate_limiter_decision), .group = "Rate limit", .label = "Rate limiter",     \
               .on = "token_bucket",                                                                         \
               .doc = "Rate limiting algorithm. token_bucket and gcra pass a burst at once; leaky_bucket "   \
                      "delays it (NGINX); fixed_window counts per window; sliding_window estimates the "     \
                      "last window from two counters; sliding_log counts it exactly. Only admitted "         \
                      "requests count, although some real sliding logs also count rejected ones."),          \
        DLAB_FIELD(dlab_rate_limit, rate_limit, .unit = "1/s", .dflt = DLAB_DEFAULT_RATE_LIMIT,              \
                   .min = DLAB_RATE_LIMIT_MIN, .max = 1e7, .low = 10, .high = 1e4, .log_scale = true,        \
                   .when = "limiter != none|own",                                                            \
                   .doc = "Requests per second that the limiter admits in the long run. A window admits "    \
                          "rate_limit * rate_window requests, rounded down."),                               \
        DLAB_FIELD(dlab_rate_limit, rate_burst, .is_assumption = true, .dflt = 100, .min = 1, .max = 1e6,    \
                   .low = 1, .high = 1000, .log_scale = true,                                                \
                   .when = "limiter = token_bucket|leaky_bucket|gcra", .label = "Burst size",                \
                   .doc = "Requests admitted at once after a quiet time; 1 + `burst` of NGINX."),            \
        DLAB_FIELD(dlab_rate_limit, rate_window, .is_assumption = true, .unit = "s", .dflt = 1, .min = 1e-6, \
                   .max = 1e6, .low = 0.1, .high = 60, .log_scale = true,                                    \
                   .when = "limiter = fixed_window|sliding_window|sliding_log",                              \
                   .label = "Window of the rate limit", .doc = "Time over which requests are counted.")

const dlab_field dlab_rate_limit_fields[] = { FIELDS(DLAB_LIMITER_NONE), DLAB_END };
const dlab_field dlab_active_rate_limit_fields[] = { FIELDS(DLAB_LIMITER_TOKEN_BUCKET), DLAB_END };

static bool has_window(const dlab_rate_limit *rule)
{
    return rule->limiter >= DLAB_LIMITER_FIXED_WINDOW && !dlab_policy_is_own(rule->limiter);
}

int64_t dlab_rate_limit_quota(const dlab_rate_limit *rule)
{
    return has_window(rule) ? (int64_t)(rule->rate_limit * rule->rate_window + SLACK) : 0;
}

int dlab_rate_limit_check(const dlab_rate_limit *rule, dlab_error *err)
{
    const int64_t quota = dlab_rate_limit_quota(rule);
    if (has_window(rule) && quota < 1)
        return dlab_fail(err, DLAB_EINVAL,
                         "rate_limit * rate_window must be at least 1 request, got %g: use a longer window",
                         rule->rate_limit * rule->rate_window);
    if (rule->limiter == DLAB_LIMITER_SLIDING_LOG && quota > DLAB_LIMITER_LOG_MAX)
        return dlab_fail(err, DLAB_EINVAL,
                         "a sliding_log holds at most %d requests, but rate_limit * rate_window is %lld: use "
                         "sliding_window",
                         DLAB_LIMITER_LOG_MAX, (long long)quota);
    return DLAB_OK;
}

int dlab_limiter_open(dlab_limiter *l, const dlab_rate_limit *rule, dlab_ctx *ctx)
{
    *l = (dlab_limiter){ .rule = rule,
                         .window_ns = dlab_ns(rule->rate_window),
                         .quota = dlab_rate_limit_quota(rule) };
    if (dlab_rate_limit_check(rule, &ctx->err)) return ctx->err.code;
    l->policy = dlab_policy_open(ctx, &dlab_rate_limiter_decision, rule->limiter, NULL);
    if (rule->limiter != DLAB_LIMITER_SLIDING_LOG) return ctx->err.code;
    l->log = dlab_alloc(ctx, (size_t)l->quota, sizeof *l->log);
    return l->log == NULL ? ctx->err.code : dlab_step(ctx, (uint64_t)l->quota / 128);
}

/* The tokens that have accrued between l->since and now. */
static double earned(const dlab_limiter *l, int64_t now)
{
    return (double)(now - l->since) * 1e-9 * l->rule->rate_limit;
}

static double capacity_in_bucket(dlab_limiter *l, int64_t now)
{
    const double missing = l->used - earned(l, now);
    l->used = missing > 0 ? missing : 0;
    l->since = now;
    return l->rule->rate_burst - l->used;
}

/* The theoretical arrival time of I.371 is since + used / rate_limit. Kept in two parts, it does not drift
 * when 1 / rate_limit is not a whole number of nanoseconds. */
static double capacity_in_schedule(dlab_limiter *l, int64_t now)
{
    const double early = l->used - earned(l, now);
    if (early > 0) return l->rule->rate_burst - early;
    l->since = now;
    l->used = 0;
    return l->rule->rate_burst;
}

static double capacity_in_window(dlab_limiter *l, int64_t now)
{
    if (now - l->since >= l->window_ns) {
        l->previous = now - l->since < 2 * l->window_ns ? l->used : 0;
        l->used = 0;
        l->since = now - now % l->window_ns;
    }
    const double left = (double)l->quota - l->used;
    if (l->rule->limiter == DLAB_LIMITER_FIXED_WINDOW) return left;
    /* Without rounding down, a fraction of a request would block the last place in every window. */
    return left - floor(l->previous * (1 - (double)(now - l->since) / (double)l->window_ns) + SLACK);
}

/* Bring the limiter up to date, and return how many more requests it would admit now. One fits if the result
 * is at least 1. It is 0 with a policy, so that only a rejection has to test for one. */
static double capacity(dlab_limiter *l, int64_t now)
{
    switch (l->rule->limiter) {
    case DLAB_LIMITER_TOKEN_BUCKET: return capacity_in_bucket(l, now);
    case DLAB_LIMITER_LEAKY_BUCKET:
    case DLAB_LIMITER_GCRA: return capacity_in_schedule(l, now);
    case DLAB_LIMITER_FIXED_WINDOW:
    case DLAB_LIMITER_SLIDING_WINDOW: return capacity_in_window(l, now);
    case DLAB_LIMITER_SLIDING_LOG: return l->log[l->oldest] <= now;
    default: return !dlab_policy_is_set(l->policy);
    }
}

int64_t dlab_limiter_left(const dlab_limiter *l, int64_t now)
{
    dlab_limiter copy = *l;
    if (l->log == NULL) return (int64_t)fmax(0, capacity(&copy, now) + SLACK);
    return DLAB_FIRST_WHERE(int64_t, k, 0, l->quota, l->log[(l->oldest + k) % l->quota] > now);
}

static void count(dlab_limiter *l, int64_t now)
{
    l->used++;
    if (l->log == NULL) return;
    l->log[l->oldest] = now + l->window_ns;
    if (++l->oldest == l->quota) l->oldest = 0;
}

static __attribute__((noinline)) int64_t decide_by_policy(dlab_limiter *l, int64_t now)
{
    dlab_guard_inputs inputs = dlab_guard_inputs_of(now, DLAB_GUARD_NO_ERROR);
    if (l->tenant != NULL) inputs.tenant = *l->tenant;
    return dlab_limiter_ask(l, &inputs);
}

int64_t dlab_limiter_decide(dlab_limiter *l, int64_t now)
{
    const double left = capacity(l, now);
    if (left < 1 - SLACK) return dlab_policy_is_set(l->policy) ? decide_by_policy(l, now) : -1;
    count(l, now);
    if (l->rule->limiter != DLAB_LIMITER_LEAKY_BUCKET) return 0;
    return dlab_ns((l->rule->rate_burst - left) / l->rule->rate_limit);
}

static __attribute__((noinline, cold)) void refuse_charge(dlab_limiter *l, int64_t now)
{
    dlab_policy_fail(l->policy, dlab_seconds(now), "only a built-in limiter can be charged for a request");
}

void dlab_limiter_charge(dlab_limiter *l, int64_t now)
{
    (void)capacity(l, now);
    count(l, now);
    if (dlab_policy_is_set(l->policy)) refuse_charge(l, now);
}

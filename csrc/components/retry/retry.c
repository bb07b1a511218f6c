/* See retry.h. */
#include <distlab/retry.h>

#include <distlab/vocabulary.h>

#include "components/retry/debt.h"
#include "components/retry/policy.h"

const char *const dlab_retry_rules[] = { "backoff", NULL };

static const char *const jitters[] = {
#define X(code, name) name,
    DLAB_JITTERS(X)
#undef X
        NULL
};
static const char *const budgets[] = {
#define X(code, name) name,
    DLAB_RETRY_BUDGETS(X)
#undef X
        NULL
};

/* Tokens are sums of decimal fractions, and in doubles ten times 0.1 is less than 1. */
static const double SLACK = 1e-9;

#define MAY_RETRY "retry = backoff and max_attempts > 1"

const dlab_field dlab_retry_fields[] = {
    DLAB_FIELD(dlab_retry, max_attempts, .is_assumption = true, .dflt = 1, .on = "3", .min = 1, .max = 100,
               .low = 1, .high = 5, .group = "Retries", .when = "retry = backoff", .label = "Attempt limit",
               .doc = "Attempts per call, including the first; 1: no retries."),
    DLAB_FIELD(dlab_retry, backoff, .is_assumption = true, DLAB_TIME, .text = "100ms", .low = 0.001,
               .high = 10, .optional = true, .when = MAY_RETRY, .label = "First back-off",
               .doc = "Wait before the first retry, before jitter. None: no wait."),
    DLAB_FIELD(dlab_retry, backoff_factor, .dflt = 2, .min = 1, .max = 10, .low = 1, .high = 4,
               .when = "retry = backoff and max_attempts > 2 and backoff", .label = "Back-off multiplier",
               .doc = "Factor by which each further wait is longer."),
    DLAB_FIELD(dlab_retry, backoff_max, .unit = "s", .dflt = 10, .min = 0, .max = 1e6, .log_scale = true,
               .low = 0.1, .high = 60, .when = MAY_RETRY " and backoff", .label = "Longest back-off",
               .doc = "Longest wait, before jitter."),
    DLAB_FIELD(dlab_retry, jitter, .is_assumption = true, .choices = jitters, .dflt = DLAB_JITTER_FULL,
               .when = MAY_RETRY " and backoff", .label = "Back-off jitter",
               .doc =
                   "Random factor on each wait. full: 0 to 1, as in AWS SDKs and Envoy; narrow: 0.8 to 1.2, "
                   "as in gRPC."),
    DLAB_FIELD(dlab_retry, retry_budget, .choices = budgets, .when = MAY_RETRY, .on = "throttle",
               .doc = "Limit on retries from one caller to one service. throttle: failures drain a token "
                      "bucket, and retries need more than half of it (gRPC); quota: each retry takes tokens, "
                      "which are refunded if that retry succeeds (AWS SDKs); concurrency: a share of the "
                      "attempts in progress (Envoy); rate: a share of the calls of the last 10 s (Finagle)."),
    DLAB_FIELD(dlab_retry, retry_tokens, .dflt = 10, .min = 1, .max = 1e6, .low = 5, .high = 500,
               .log_scale = true, .when = MAY_RETRY " and retry_budget = throttle|quota",
               .label = "Tokens in the retry budget", .doc = "Size of the token bucket, which starts full."),
    DLAB_FIELD(dlab_retry, retry_cost, .dflt = 1, .min = 0, .max = 1e6, .low = 1, .high = 14,
               .when = MAY_RETRY " and retry_budget = throttle|quota", .label = "Tokens per failure or retry",
               .doc = "Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful "
                      "retry gets them back."),
    DLAB_FIELD(dlab_retry, retry_credit, .dflt = 0.1, .min = 0, .max = 1e6, .low = 0, .high = 1,
               .when = MAY_RETRY " and retry_budget = throttle|quota", .label = "Tokens per success",
               .doc = "Tokens that a success adds; with quota, only that of a first attempt."),
    DLAB_FIELD(dlab_retry, retry_share, DLAB_SHARE, .dflt = 0.2,
               .when = MAY_RETRY " and retry_budget = concurrency|rate", .label = "Share of retries allowed",
               .doc = "Retries allowed as a share of the attempts in progress, including retries "
                      "(concurrency), or of the calls begun (rate)."),
    DLAB_FIELD(dlab_retry, retry_rate, DLAB_RATE, .dflt = 10, .low = 0, .high = 100,
               .when = MAY_RETRY " and retry_budget = rate", .label = "Extra retries allowed",
               .doc = "Further retries allowed per second. Those of 10 s can be spent at once."),
    DLAB_FIELD(dlab_retry, retry_floor, .dflt = 3, .min = 0, .max = 1e6, .low = 0, .high = 10,
               .when = MAY_RETRY " and retry_budget = concurrency",
               .label = "Concurrent retries always allowed",
               .doc = "Concurrent retries that are always allowed."),
    DLAB_RETRY_FIELD(
        dlab_retry,
        .doc = "Rule for whether and when to retry. backoff: by max_attempts, backoff and retry_budget."),
    DLAB_END,
};

int dlab_retrier_open(dlab_retrier *r, const dlab_retry *rule, dlab_ctx *ctx)
{
    if (dlab_policy_is_own(rule->retry)) return dlab_retrier_open_policy(r, rule->retry, ctx);
    *r = (dlab_retrier){ .rule = rule, .tokens = rule->retry_tokens };
    return dlab_sampler_init_optional(&r->wait, &rule->backoff, ctx->pool, &ctx->arena, &ctx->err);
}

void dlab_retrier_restart(dlab_retrier *r)
{
    *r = (dlab_retrier){
        .rule = r->rule, .wait = r->wait, .tokens = r->rule->retry_tokens, .policy = r->policy
    };
    if (dlab_policy_is_set(r->policy)) dlab_policy_restart(r->policy, NULL);
}

/* The credit slot of the current second. Slots of seconds that have left the window are cleared. */
static double *credit_now(dlab_retrier *r, int64_t now)
{
    const int64_t second = now / 1000000000, passed = second - r->second;
    for (int64_t i = 1; i <= passed && i <= DLAB_RETRY_SLOTS; i++)
        r->credit[(r->second + i) % DLAB_RETRY_SLOTS] = 0;
    r->second = second;
    return &r->credit[second % DLAB_RETRY_SLOTS];
}

void dlab_retrier_begin(dlab_retrier *r, int64_t k, int64_t now)
{
    r->calls++;
    if (k == 1 && r->rule->retry_budget == DLAB_RETRY_BUDGET_RATE)
        *credit_now(r, now) += r->rule->retry_share;
    else if (dlab_policy_is_set(r->policy)) dlab_retrier_announce(r, k, now);
}

/* Update the token bucket after attempt k has ended. */
static void settle(dlab_retrier *r, int64_t k, bool success)
{
    const dlab_retry *rule = r->rule;
    if (!dlab_retry_has_bucket(rule)) return;
    const bool returns = rule->retry_budget == DLAB_RETRY_BUDGET_QUOTA && k > 1;
    if (success) r->tokens += returns ? rule->retry_cost : rule->retry_credit;
    else if (rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE) r->tokens -= rule->retry_cost;
    if (r->tokens > rule->retry_tokens) {
        r->spilled += r->tokens - rule->retry_tokens;
        r->tokens = rule->retry_tokens;
        r->second = -1; /* if the rule becomes `rate`, credit_now clears the slot that `spilled` shares */
    }
    if (r->tokens < 0) r->tokens = 0;
}

bool dlab_retrier_throttled(const dlab_retrier *r)
{
    return r->rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE &&
           r->tokens <= r->rule->retry_tokens / 2 + SLACK;
}

bool dlab_retrier_throttled_by_failure(const dlab_retrier *r)
{
    return r->rule->retry_budget == DLAB_RETRY_BUDGET_THROTTLE &&
           r->tokens - r->rule->retry_cost <= r->rule->retry_tokens / 2 + SLACK;
}

void dlab_retrier_copy_failed(dlab_retrier *r) { settle(r, 1, false); }

static bool may_retry(dlab_retrier *r, int64_t now)
{
    const dlab_retry *rule = r->rule;
    switch (rule->retry_budget) {
    case DLAB_RETRY_BUDGET_THROTTLE: return !dlab_retrier_throttled(r);
    case DLAB_RETRY_BUDGET_QUOTA:
        if (r->tokens < rule->retry_cost - SLACK) return false;
        r->tokens -= rule->retry_cost;
        return true;
    case DLAB_RETRY_BUDGET_CONCURRENCY:
        return r->retries < rule->retry_floor || (double)r->retries / (double)r->calls < rule->retry_share;
    case DLAB_RETRY_BUDGET_RATE: {
        double *credit = credit_now(r, now), all = rule->retry_rate * DLAB_RETRY_SLOTS;
        for (int i = 0; i < DLAB_RETRY_SLOTS; i++) all += r->credit[i];
        if (all < 1 - SLACK) return false;
        *credit -= 1;
        return true;
    }
    default: return true;
    }
}

/* The wait before the retry that follows attempt k, s. */
static double wait_after(const dlab_retrier *r, int64_t k, dlab_rng *rng)
{
    const dlab_retry *rule = r->rule;
    double wait = dlab_sample(&r->wait, rng);
    for (int64_t i = 1; i < k && wait < rule->backoff_max; i++) wait *= rule->backoff_factor;
    if (wait > rule->backoff_max) wait = rule->backoff_max;
    if (rule->jitter == DLAB_JITTER_NONE) return wait;
    const double u = dlab_rng_unit(rng);
    return wait * (rule->jitter == DLAB_JITTER_FULL ? u : 0.8 + 0.4 * u);
}

void dlab_retrier_stop(dlab_retrier *r, int64_t k, bool counts)
{
    r->calls--;
    if (k > 1) r->retries--;
    if (counts) settle(r, k, false);
}

static __attribute__((noinline)) int64_t next_wait(dlab_retrier *r, int64_t k, int64_t now, dlab_rng *rng)
{
    if (k >= r->rule->max_attempts || !may_retry(r, now)) return -1;
    r->retries++;
    return dlab_ns(wait_after(r, k, rng));
}

int64_t dlab_retrier_end(dlab_retrier *r, int64_t k, bool success, int64_t now, dlab_rng *rng)
{
    if (dlab_policy_is_set(r->policy)) return dlab_retrier_ask_briefly(r, k, success, now, rng);
    dlab_retrier_stop(r, k, false);
    settle(r, k, success);
    return success ? -1 : next_wait(r, k, now, rng);
}

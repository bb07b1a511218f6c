/* See breaker.h. */
#include <distlab/breaker.h>

#include <distlab/vocabulary.h>

static const char *const breakers[] = {
#define X(code, name) name,
    DLAB_BREAKERS(X)
#undef X
        NULL
};

#define SECONDS .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true
#define CALLS .min = 1, .max = DLAB_BREAKER_WINDOW_MAX, .log_scale = true
const dlab_field dlab_breaker_fields[] = {
    DLAB_FIELD(dlab_breaker, breaker, .choices = breakers, DLAB_DECIDES(dlab_breaker_decision),
               .group = "Circuit breaker", .label = "Circuit breaker", .on = "calls",
               .doc =
                   "Circuit breaker from one caller to one service, by what it looks at: the last calls, or "
                   "the calls of the last seconds."),
    DLAB_FIELD(dlab_breaker, breaker_window, CALLS, .dflt = 100, .low = 10, .high = 1000,
               .when = "breaker = calls", .label = "Calls in the breaker's window",
               .doc = "Number of calls it looks at."),
    DLAB_FIELD(dlab_breaker, breaker_period, SECONDS, .dflt = 30, .low = 1, .high = 60,
               .when = "breaker = time", .label = "Time window of the breaker",
               .doc = "Time it looks back. A whole number of seconds up to 600 moves in steps of one second; "
                      "a larger one moves in 600 steps, and any other time in ten."),
    DLAB_FIELD(dlab_breaker, breaker_min_calls, CALLS, .dflt = 100, .low = 1, .high = 100,
               .when = "breaker = calls|time", .label = "Fewest calls to open the breaker",
               .doc = "It opens only while its window has this many ended calls, or all of breaker_window. "
                      "Half open, it decides after this many trial calls, or after all if they are fewer."),
    DLAB_FIELD(dlab_breaker, breaker_threshold, .dflt = 0.5, .min = 1e-6, .max = 1, .low = 0.1, .high = 1,
               .when = "breaker = calls|time", .label = "Failure threshold of the breaker",
               .doc = "Share of failed calls at which it opens."),
    DLAB_FIELD(dlab_breaker, breaker_wait, .is_assumption = true, SECONDS, .dflt = 60, .low = 1, .high = 120,
               .when = "breaker = calls|time", .label = "Open time of the breaker",
               .doc = "How long it refuses all calls once open."),
    DLAB_FIELD(dlab_breaker, breaker_trials, CALLS, .dflt = 10, .low = 1, .high = 20,
               .when = "breaker = calls|time", .label = "Trial calls while half-open",
               .doc = "Largest number of trial calls that then decide whether it closes."),
    DLAB_END,
};

const dlab_field dlab_slow_call_fields[] = {
    DLAB_FIELD(dlab_slow_calls, breaker_slow_call, DLAB_TIMER, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .low = 0.01, .high = 60, .label = "Latency that counts as slow",
               .doc = "Calls that take longer count as slow. None: only failures open the breaker."),
    DLAB_FIELD(dlab_slow_calls, breaker_slow_threshold, .dflt = 1, .min = 1e-6, .max = 1, .low = 0.1,
               .high = 1, .when = "breaker_slow_call", .label = "Slow-call threshold of the breaker",
               .doc = "Share of slow calls at which it opens."),
    DLAB_END,
};

static void add(dlab_outcomes *to, int64_t count, int64_t failures)
{
    to->count += count;
    to->failures += failures;
}

/* Take the calls of one slot out of the time-based window. */
static void forget(dlab_circuit *c, int64_t slot)
{
    dlab_outcomes *old = &c->slots[slot % c->slot_count];
    add(&c->recent, -old->count, -old->failures);
    *old = (dlab_outcomes){ 0 };
}

/* Change the state, and forget all outcomes so far. */
static void enter(dlab_circuit *c, dlab_circuit_state state)
{
    if (c->slots != NULL && c->state == DLAB_CIRCUIT_CLOSED)
        for (int64_t slot = c->slot + c->slot_count; c->recent.count > 0; slot--) forget(c, slot);
    c->state = state;
    c->recent = (dlab_outcomes){ 0 };
    c->next = 0;
    if (c->slow != NULL) enter(c->slow, state);
}

int dlab_circuit_open(dlab_circuit *c, const dlab_breaker *rule, dlab_ctx *ctx)
{
    *c = (dlab_circuit){ .rule = rule,
                         .policy = dlab_policy_open(ctx, &dlab_breaker_decision, rule->breaker, NULL) };
    if (rule->breaker == DLAB_BREAKER_CALLS)
        c->failed = dlab_alloc(ctx, (size_t)rule->breaker_window / 64 + 1, sizeof *c->failed);
    if (rule->breaker == DLAB_BREAKER_TIME) {
        const double period = rule->breaker_period;
        const bool whole = period >= 1 && dlab_ns(period) % dlab_ns(1) == 0;
        c->slot_count = whole ? (int64_t)fmin(round(period), DLAB_BREAKER_SLOTS_MAX) : DLAB_BREAKER_SLOTS;
        c->slot_ns = dlab_ns(period / (double)c->slot_count);
        c->slots = dlab_alloc(ctx, (size_t)c->slot_count, sizeof *c->slots);
    }
    return ctx->err.code;
}

int dlab_circuit_count_slow(dlab_circuit *c, const dlab_slow_calls *rule, dlab_ctx *ctx)
{
    if (isinf(rule->breaker_slow_call) || dlab_policy_is_own(c->rule->breaker)) return DLAB_OK;
    c->slow_rule = rule;
    c->slow = dlab_alloc(ctx, 1, sizeof *c->slow);
    return c->slow == NULL ? ctx->err.code : dlab_circuit_open(c->slow, c->rule, ctx);
}

void dlab_circuit_restart(dlab_circuit *c)
{
    enter(c, DLAB_CIRCUIT_CLOSED);
    if (!dlab_policy_is_set(c->policy)) return;
    *c = (dlab_circuit){ .rule = c->rule, .opened = c->opened, .policy = c->policy };
    dlab_policy_restart(c->policy, NULL);
}

static __attribute__((noinline)) bool ask_policy(dlab_circuit *c, int64_t now)
{
    dlab_guard_inputs inputs = dlab_guard_inputs_of(now, DLAB_GUARD_NO_ERROR);
    c->latest = now;
    return dlab_circuit_ask(c, &inputs);
}

static __attribute__((noinline)) void tell_policy(dlab_circuit *c, int64_t now, int32_t error,
                                                  int64_t duration)
{
    dlab_guard_inputs inputs = dlab_guard_inputs_of(now, error);
    inputs.latency = dlab_policy_seconds(duration);
    inputs.trial = c->trials > 0;
    c->latest = now;
    dlab_circuit_record(c, &inputs);
}

void dlab_circuit_withdraw(dlab_circuit *c)
{
    if (dlab_policy_is_set(c->policy)) tell_policy(c, c->latest, DLAB_GUARD_CANCELLED, 0);
    else
        c->permits +=
            c->state == DLAB_CIRCUIT_HALF_OPEN && c->permits + c->recent.count < c->rule->breaker_trials;
}

bool dlab_circuit_allows(dlab_circuit *c, int64_t now)
{
    if (dlab_policy_is_set(c->policy)) return ask_policy(c, now);
    if (c->state == DLAB_CIRCUIT_CLOSED) return true;
    if (c->state == DLAB_CIRCUIT_OPEN) {
        if (now < c->until) return false;
        enter(c, DLAB_CIRCUIT_HALF_OPEN);
        c->permits = c->rule->breaker_trials;
    }
    return c->permits > 0 && c->permits-- > 0;
}

/* Record a call in the count-based window, a ring of bits, where it replaces the oldest one. */
static void remember(dlab_circuit *c, bool success)
{
    uint64_t *word = &c->failed[c->next / 64];
    const uint64_t bit = UINT64_C(1) << (c->next % 64);
    if (c->recent.count == c->rule->breaker_window) add(&c->recent, -1, -((*word & bit) != 0));
    *word = success ? *word & ~bit : *word | bit;
    add(&c->recent, 1, !success);
    c->next = c->next + 1 == c->rule->breaker_window ? 0 : c->next + 1;
}

/* Record a call in the time-based window, and clear the slots that have expired. */
static void remember_at(dlab_circuit *c, int64_t now, bool success)
{
    const int64_t slot = now / c->slot_ns;
    while (c->slot < slot && c->recent.count > 0) forget(c, ++c->slot);
    c->slot = slot;
    add(&c->slots[slot % c->slot_count], 1, !success);
    add(&c->recent, 1, !success);
}

static void count(dlab_circuit *c, int64_t now, bool success)
{
    if (c->state == DLAB_CIRCUIT_HALF_OPEN) add(&c->recent, 1, !success);
    else if (c->rule->breaker == DLAB_BREAKER_TIME) remember_at(c, now, success);
    else remember(c, success);
}

/* Whether the share of failures has reached the threshold. It divides because a product would be rounded:
 * 0.28 * 25 is above 7, while 7 / 25 is 0.28. */
static bool reaches(const dlab_circuit *c, double threshold)
{
    return (double)c->recent.failures / (double)c->recent.count >= threshold;
}

void dlab_circuit_tell(dlab_circuit *c, int64_t now, bool success)
{
    dlab_circuit_tell_timed(c, now, success, 0);
}

static __attribute__((noinline)) void record_and_decide(dlab_circuit *c, int64_t now, bool success,
                                                        int64_t duration)
{
    const dlab_breaker *rule = c->rule;
    const bool half = c->state == DLAB_CIRCUIT_HALF_OPEN;
    int64_t enough = rule->breaker_min_calls;
    if (rule->breaker == DLAB_BREAKER_NONE || c->state == DLAB_CIRCUIT_OPEN) return;
    count(c, now, success);
    if (c->slow != NULL) count(c->slow, now, duration <= dlab_ns(c->slow_rule->breaker_slow_call));
    if (half && enough > rule->breaker_trials) enough = rule->breaker_trials;
    if (!half && rule->breaker == DLAB_BREAKER_CALLS && enough > rule->breaker_window)
        enough = rule->breaker_window;
    if (c->recent.count < enough) return;
    if (reaches(c, rule->breaker_threshold) ||
        (c->slow != NULL && reaches(c->slow, c->slow_rule->breaker_slow_threshold))) {
        enter(c, DLAB_CIRCUIT_OPEN);
        c->until = now + dlab_ns(rule->breaker_wait);
        c->opened++;
    } else if (half) {
        enter(c, DLAB_CIRCUIT_CLOSED);
    }
}

/* A success changes nothing if the window is full of successes. That is the usual case, so it is tested
 * first. */
void dlab_circuit_tell_timed(dlab_circuit *c, int64_t now, bool success, int64_t duration)
{
    const bool only_successes = c->state == DLAB_CIRCUIT_CLOSED && c->rule->breaker == DLAB_BREAKER_CALLS &&
                                c->recent.failures == 0 && c->recent.count == c->rule->breaker_window;
    if (success && only_successes && c->slow == NULL) return;
    if (dlab_policy_is_set(c->policy))
        tell_policy(c, now, success ? DLAB_GUARD_NO_ERROR : DLAB_GUARD_ERROR, duration);
    else record_and_decide(c, now, success, duration);
}

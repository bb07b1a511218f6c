/* See bulkhead.h. Instead of Envoy's timers, the time is checked whenever a call begins or ends. */
#include <distlab/bulkhead.h>

#include <math.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "engine/containers/sort.h"

enum { AVERAGE_CALLS = 600, AVERAGE_FIRST = 10, PROBE_CALLS = 50, INTERVALS_AT_MINIMUM = 5 };

static const char *const kinds[] = { DLAB_BULKHEADS(DLAB_NAME_) NULL };

#define CALLS .min = 1, .max = 1e6, .low = 1, .high = 1000, .log_scale = true

const dlab_field dlab_bulkhead_fields[] = {
    DLAB_FIELD(dlab_bulkhead, bulkhead, .choices = kinds, DLAB_DECIDES(dlab_concurrency_limit_decision),
               .group = "Bulkhead", .on = "fixed",
               .doc = "Limit on concurrent calls from one caller to one service. aimd: adapts to failures; "
                      "gradient2 (Netflix) and gradient (Envoy): adapt to latency."),
    DLAB_FIELD(dlab_bulkhead, bulkhead_limit, CALLS, .dflt = 20, .when = "bulkhead = fixed|aimd|gradient2",
               .label = "Concurrency limit",
               .doc = "Concurrent calls allowed (fixed), or allowed at the start (aimd, gradient2)."),
    DLAB_FIELD(dlab_bulkhead, bulkhead_min, CALLS, .dflt = 3, .when = "bulkhead = aimd|gradient2|gradient",
               .label = "Lowest concurrency limit",
               .doc = "Lowest adaptive limit. Envoy uses 3, Netflix 20."),
    DLAB_FIELD(dlab_bulkhead, bulkhead_max, CALLS, .dflt = 1000, .when = "bulkhead = aimd|gradient2|gradient",
               .label = "Highest concurrency limit",
               .doc = "Highest adaptive limit. Envoy uses 1000, Netflix 200."),
    DLAB_FIELD(dlab_bulkhead, bulkhead_interval, DLAB_TIMER, .dflt = 0.1, .low = 0.01, .high = 10,
               .when = "bulkhead = gradient", .label = "Time between limit updates",
               .doc = "Time between updates of the limit."),
    DLAB_FIELD(dlab_bulkhead, bulkhead_probe, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e6, .low = 1,
               .high = 600, .log_scale = true, .when = "bulkhead = gradient",
               .label = "Time between latency probes",
               .doc = "Time between measurements of the unloaded latency."),
    DLAB_END,
};

int dlab_bulkhead_check(const dlab_bulkhead *rule, dlab_error *err)
{
    if (rule->bulkhead > DLAB_BULKHEAD_FIXED && !dlab_policy_is_own(rule->bulkhead) &&
        rule->bulkhead_min > rule->bulkhead_max)
        return dlab_fail(err, DLAB_EINVAL, "bulkhead_min = %lld must not be above bulkhead_max = %lld",
                         (long long)rule->bulkhead_min, (long long)rule->bulkhead_max);
    return DLAB_OK;
}

static double clip(double x, double low, double high) { return x < low ? low : x > high ? high : x; }

static void set_limit(dlab_compartment *c, double limit)
{
    c->estimate = clip(limit, (double)c->rule->bulkhead_min, (double)c->rule->bulkhead_max);
    c->limit = (int64_t)c->estimate;
}

static bool half_in_use(const dlab_compartment *c) { return 2 * (double)c->calls >= c->estimate; }

static void aimd(dlab_compartment *c, bool success)
{
    if (!success) set_limit(c, floor(0.9 * c->estimate));
    else if (half_in_use(c)) set_limit(c, c->estimate + 1);
}

static void gradient2(dlab_compartment *c, double latency)
{
    const double weight = ++c->seen <= AVERAGE_FIRST ? 1 / (double)c->seen : 2.0 / (AVERAGE_CALLS + 1);
    c->baseline += weight * (latency - c->baseline);
    const double ratio = c->baseline / latency;
    if (ratio > 2) c->baseline *= 0.95; /* an overload is over: forget it faster */
    if (!half_in_use(c)) return;
    const double wanted = c->estimate * clip(1.5 * ratio, 0.5, 1) + 4;
    set_limit(c, c->estimate + 0.2 * (wanted - c->estimate));
}

static int64_t kept(const dlab_compartment *c)
{
    return c->seen < DLAB_BULKHEAD_SAMPLES ? c->seen : DLAB_BULKHEAD_SAMPLES;
}

/* Reservoir sampling (Vitter's algorithm R) into a sorted array. */
static void keep(dlab_compartment *c, int64_t latency, dlab_rng *rng)
{
    int64_t i = kept(c);
    if (++c->seen > DLAB_BULKHEAD_SAMPLES) {
        const int64_t out = (int64_t)(dlab_rng_unit(rng) * (double)c->seen);
        if (out >= i--) return;
        memmove(c->samples + out, c->samples + out + 1, (size_t)(i - out) * sizeof *c->samples);
    }
    DLAB_INSERT_SORTED(c->samples, i, latency, other, other > latency);
}

static double take_median(dlab_compartment *c)
{
    const int64_t n = kept(c);
    c->seen = 0;
    return ((double)c->samples[(n - 1) / 2] + (double)c->samples[n / 2]) / 2;
}

static void begin_probe(dlab_compartment *c, int64_t now)
{
    c->deferred = c->limit;
    c->limit = c->rule->bulkhead_min;
    c->probe_began = now;
    c->seen = c->at_minimum = 0;
    c->next_probe = c->next_update = INT64_MAX;
}

static void end_probe(dlab_compartment *c, int64_t now, dlab_rng *rng)
{
    c->baseline = take_median(c);
    c->limit = c->deferred;
    c->deferred = 0;
    c->next_probe = now + dlab_ns(c->rule->bulkhead_probe * (1 + 0.15 * dlab_rng_unit(rng)));
    c->next_update = now + dlab_ns(c->rule->bulkhead_interval);
}

static void end_interval(dlab_compartment *c, int64_t now)
{
    const int64_t interval = dlab_ns(c->rule->bulkhead_interval), before = c->limit;
    c->next_update = now + interval - (now - c->next_update) % interval;
    if (c->seen == 0) return;
    const double scaled = (double)before * clip(1.25 * c->baseline / take_median(c), 0.5, 2);
    set_limit(c, scaled + sqrt(scaled));
    c->at_minimum = c->limit == before && before == c->rule->bulkhead_min ? c->at_minimum + 1 : 0;
    if (c->at_minimum == INTERVALS_AT_MINIMUM) c->next_probe = now;
}

static void catch_up(dlab_compartment *c, int64_t now)
{
    if (now >= c->next_update) end_interval(c, now);
    if (now >= c->next_probe) begin_probe(c, now);
}

static void set_first_limit(dlab_compartment *c)
{
    const dlab_bulkhead *rule = c->rule;
    c->next_probe = c->next_update = INT64_MAX;
    if (dlab_policy_is_set(c->policy)) return;
    switch (rule->bulkhead) {
    case DLAB_BULKHEAD_NONE: c->limit = INT64_MAX; break;
    case DLAB_BULKHEAD_FIXED: c->limit = rule->bulkhead_limit; break;
    case DLAB_BULKHEAD_GRADIENT:
        c->limit = rule->bulkhead_min;
        begin_probe(c, 0);
        break;
    default: set_limit(c, (double)rule->bulkhead_limit);
    }
}

int dlab_compartment_open(dlab_compartment *c, const dlab_bulkhead *rule, dlab_ctx *ctx)
{
    *c = (dlab_compartment){ .rule = rule };
    c->policy = dlab_policy_open(ctx, &dlab_concurrency_limit_decision, rule->bulkhead, NULL);
    if (rule->bulkhead == DLAB_BULKHEAD_GRADIENT)
        c->samples = dlab_alloc(ctx, DLAB_BULKHEAD_SAMPLES, sizeof *c->samples);
    set_first_limit(c);
    return ctx->err.code;
}

void dlab_compartment_restart(dlab_compartment *c, int64_t now)
{
    *c = (dlab_compartment){ .rule = c->rule, .samples = c->samples, .policy = c->policy };
    set_first_limit(c);
    if (!dlab_policy_is_set(c->policy)) return;
    dlab_policy_restart(c->policy, NULL);
    dlab_compartment_refresh(c, now);
}

static __attribute__((noinline)) bool enter_by_policy(dlab_compartment *c, int64_t now)
{
    dlab_guard_inputs inputs = dlab_guard_inputs_of(now, DLAB_GUARD_NO_ERROR);
    return dlab_compartment_ask(c, &inputs);
}

static __attribute__((noinline)) void leave_by_policy(dlab_compartment *c, int64_t now, int64_t began,
                                                      bool success)
{
    dlab_guard_inputs inputs = dlab_guard_inputs_of(now, success ? DLAB_GUARD_NO_ERROR : DLAB_GUARD_ERROR);
    inputs.latency = dlab_policy_seconds(now - began);
    dlab_compartment_record(c, &inputs);
}

bool dlab_compartment_enter(dlab_compartment *c, int64_t now)
{
    if (dlab_policy_is_set(c->policy)) return enter_by_policy(c, now);
    catch_up(c, now);
    if (c->calls >= c->limit) return false;
    c->calls++;
    return true;
}

void dlab_compartment_leave(dlab_compartment *c, int64_t now, int64_t began, bool success, dlab_rng *rng)
{
    const int64_t latency = now > began ? now - began : 1; /* the gradients divide by it */
    switch (c->rule->bulkhead) {
    case DLAB_BULKHEAD_AIMD: aimd(c, success); break;
    case DLAB_BULKHEAD_GRADIENT2: gradient2(c, (double)latency); break;
    case DLAB_BULKHEAD_GRADIENT:
        catch_up(c, now);
        if (began >= c->probe_began) keep(c, latency, rng);
        if (c->deferred > 0 && c->seen == PROBE_CALLS) end_probe(c, now, rng);
        break;
    default:
        if (!dlab_policy_is_set(c->policy)) break;
        leave_by_policy(c, now, began, success);
        return;
    }
    c->calls--;
}

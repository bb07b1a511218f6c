/* Client-side throttling; see admission.h. A call counts when it ends, so that calls in progress do not look
 * like failures. */
#include <distlab/admission.h>

#include <distlab/vocabulary.h>

static const char *const throttle_kinds[] = { DLAB_THROTTLES(DLAB_NAME_) NULL };

static const struct {
    double target, period, most_refused;
} systems[] = { [DLAB_THROTTLE_GOOGLE] = { 0.5, 120, 1 }, [DLAB_THROTTLE_ENVOY] = { 0.95, 30, 0.8 } };

const dlab_field dlab_throttle_fields[] = {
    DLAB_FIELD(dlab_throttle, throttle, .choices = throttle_kinds, .group = "Throttling",
               .label = "Client throttle", .on = "google",
               .doc = "Rule by which callers refuse calls at random while too few succeed: Google's client "
                      "throttle or Envoy's admission control."),
    DLAB_FIELD(dlab_throttle, throttle_target, DLAB_OFF(0), .min = 0.01, .max = 1, .low = 0.3, .high = 1,
               .when = "throttle != none", .label = "Success target of the throttle",
               .doc = "Share of successful calls below which throttling begins. None: 0.5 (google) or 0.95 "
                      "(envoy)."),
    DLAB_FIELD(dlab_throttle, throttle_period, DLAB_OFF(0), .unit = "s", .min = 1e-3, .max = 1e6, .low = 1,
               .high = 300, .log_scale = true, .when = "throttle != none", .label = "Throttle window",
               .doc = "Time over which the throttle counts calls. None: 120 s (google) or 30 s (envoy)."),
    DLAB_END,
};

int dlab_throttler_open(dlab_throttler *t, const dlab_throttle *rule, dlab_ctx *ctx)
{
    *t = (dlab_throttler){ .kind = rule->throttle };
    if (t->kind == DLAB_THROTTLE_NONE) return DLAB_OK;
    const double period = rule->throttle_period > 0 ? rule->throttle_period : systems[t->kind].period;
    t->target = rule->throttle_target > 0 ? rule->throttle_target : systems[t->kind].target;
    t->slot_ns = dlab_ns(period / DLAB_THROTTLE_SLOTS);
    t->slots = dlab_alloc(ctx, DLAB_THROTTLE_SLOTS, sizeof *t->slots);
    return ctx->err.code;
}

static void forget_old_calls(dlab_throttler *t, int64_t now)
{
    const int64_t passed = now / t->slot_ns - t->slot;
    for (int64_t i = 1; i <= passed && i <= DLAB_THROTTLE_SLOTS; i++) {
        dlab_throttle_count *old = &t->slots[(t->slot + i) % DLAB_THROTTLE_SLOTS];
        t->recent.calls -= old->calls;
        t->recent.successes -= old->successes;
        *old = (dlab_throttle_count){ 0 };
    }
    t->slot += passed;
}

double dlab_throttler_probability(dlab_throttler *t, int64_t now)
{
    if (t->kind == DLAB_THROTTLE_NONE) return 0;
    forget_old_calls(t, now);
    const double n = (double)t->recent.calls, most = systems[t->kind].most_refused;
    const double p = (n - (double)t->recent.successes / t->target) / (n + 1);
    return p < 0 ? 0 : p > most ? most : p;
}

bool dlab_throttler_allows(dlab_throttler *t, int64_t now, dlab_rng *rng)
{
    const double p = dlab_throttler_probability(t, now);
    if (p == 0 || dlab_rng_unit(rng) >= p) return true;
    if (t->kind == DLAB_THROTTLE_GOOGLE) dlab_throttler_tell(t, now, false);
    return false;
}

void dlab_throttler_tell(dlab_throttler *t, int64_t now, bool success)
{
    if (t->kind == DLAB_THROTTLE_NONE) return;
    forget_old_calls(t, now);
    dlab_throttle_count *slot = &t->slots[t->slot % DLAB_THROTTLE_SLOTS];
    slot->calls++;
    slot->successes += success;
    t->recent.calls++;
    t->recent.successes += success;
}

void dlab_throttler_restart(dlab_throttler *t)
{
    t->recent = (dlab_throttle_count){ 0 };
    for (int k = 0; t->slots != NULL && k < DLAB_THROTTLE_SLOTS; k++) t->slots[k] = t->recent;
}

/* Closed forms. The outcome of a saga is a sum over the step that is refused: all earlier steps succeed, and
 * then each compensation either succeeds within its retries or not. In a choreography without a watchdog,
 * every event on this path must also arrive. Polls follow from the tail of the time that a job takes. */
#include <distlab/real.h>

#include "models/transactions/saga/rules.h"

enum { SUCCESS, COMPENSATED, STUCK, COMPLETION, MESSAGES, POLLS, RESULT_DELAY, UNINFORMED, THEORY_COLUMNS };
enum { TERMS_MAX = 100000 };
static const double NEGLIGIBLE = 1e-12;

static double mean(const dlab_distribution *d, const dlab_pool *pool)
{
    return dlab_distribution_mean(d, pool);
}
static double longest(const dlab_distribution *d, const dlab_pool *pool)
{
    return dlab_distribution_quantile(d, pool, 1 - NEGLIGIBLE);
}

/* Is it certain enough that no timer fires, that sagas do not meet, and that the run is not cut short? */
static bool undisturbed(const dlab_saga_params *p, const dlab_pool *pool, double *duration)
{
    const bool central = saga_orchestrated(p);
    const double way = 2 * longest(&p->delay, pool) + 2 * longest(&p->fsync, pool);
    double slowest = 0;
    *duration = 0;
    for (uint32_t k = 0; k < dlab_saga_steps(p); k++) {
        const dlab_saga_step step = dlab_saga_step_of(p, pool, k);
        const double once = way + longest(&step.step_time, pool);
        double attempts = step.compensation_failure > 0 ? (double)p->compensation_retries + 1 : 1;
        if (p->pivot > 0 && k >= p->pivot && step.step_failure > 0)
            attempts = step.step_failure < 1 ? dlab_log(NEGLIGIBLE) / dlab_log(step.step_failure) : INFINITY;
        slowest = fmax(slowest, once);
        *duration += once + (dlab_saga_steps(p) > 1 ? attempts * (once + p->retry_delay) : 0);
    }
    if (central && (p->crash_rate > 0 || isfinite(p->crash_at) || p->step_crash > 0 || p->loss > 0))
        return false;
    if (central ? slowest >= p->timeout : isfinite(p->watchdog) && (*duration >= p->watchdog || p->loss > 0))
        return false;
    return *duration < p->drain_limit && p->workers == 0 && p->faults.count == 0 && p->fault_limit < 0 &&
           p->duplicate == 0 && (p->keys == 0 || p->isolation == SAGA_UNGUARDED) &&
           (central || p->event_limit >= 2 * dlab_saga_steps(p));
}

static void outcomes(const dlab_saga_params *p, const dlab_pool *pool, double *v)
{
    const bool central = saga_orchestrated(p);
    const double arrives = 1 - p->loss, delay = mean(&p->delay, pool), fsync = mean(&p->fsync, pool);
    double reached = 1;

    /* For the compensation of all earlier steps: the probabilities that it succeeds and that it gets stuck,
     * and its expected messages. */
    double undone = 1, jammed = 0, undoing = 0;
    v[COMPENSATED] = v[STUCK] = v[COMPLETION] = v[MESSAGES] = 0;
    for (uint32_t k = 0; k < dlab_saga_steps(p); k++) {
        const dlab_saga_step step = dlab_saga_step_of(p, pool, k);
        const bool retriable = p->pivot > 0 && k >= p->pivot;
        const double refused = retriable ? 0 : step.step_failure;
        const double attempts = retriable ? 1 / (1 - step.step_failure) : 1;
        v[MESSAGES] += reached * (central ? 2 * attempts : 1);
        v[STUCK] += reached * p->loss;
        reached *= arrives;
        v[COMPENSATED] += reached * refused * undone;
        v[STUCK] += reached * refused * jammed;
        v[MESSAGES] += reached * refused * undoing;
        v[COMPLETION] += attempts * mean(&step.step_time, pool) + (attempts - 1) * p->retry_delay +
                         (central ? 2 * attempts * delay + p->persistence * fsync : delay);
        reached *= 1 - refused;

        double gives_up = 1, tries = 0;
        for (int64_t j = 0; j <= p->compensation_retries; j++, gives_up *= step.compensation_failure)
            tries += gives_up;
        const double passes = arrives * (1 - gives_up);
        jammed = p->loss + arrives * gives_up + passes * jammed;
        undoing = (central ? 2 * tries : 1) + passes * undoing;
        undone *= passes;
    }
    v[SUCCESS] = reached;
    if (p->cycle == 0 || central) return;

    /* The number of laps of a cycle is geometric. The formula holds if event_limit is almost never
     * reached. */
    const double lap = dlab_saga_steps(p) - (double)p->cycle + 1, g = p->cycle_probability;
    const double laps_max = floor((double)(p->event_limit - dlab_saga_steps(p)) / lap);
    if (p->loss > 0 || dlab_pow(g, laps_max) > NEGLIGIBLE) v[MESSAGES] = NAN;
    else v[MESSAGES] += reached * lap * g / (1 - g);
}

/* A job that takes X is polled ceil(X / T) times, and the mean of that is the sum of P(X > kT). */
static void polling(const dlab_saga_params *p, const dlab_pool *pool, double *v)
{
    const dlab_distribution time = dlab_saga_step_of(p, pool, 0).step_time;
    if (dlab_saga_steps(p) > 1 || p->timer_jitter > 0 || p->loss > 0 || p->delay.kind != DLAB_DIST_CONSTANT ||
        p->fsync.kind != DLAB_DIST_CONSTANT)
        return;
    const double extra = v[COMPLETION] - mean(&time, pool);
    const double terms = (longest(&time, pool) + extra) / p->poll_interval;
    if (terms > TERMS_MAX) return;
    v[POLLS] = 1;
    for (int k = 1; k <= terms; k++)
        v[POLLS] += dlab_distribution_tail(&time, pool, k * p->poll_interval - extra);
    v[RESULT_DELAY] = v[POLLS] * p->poll_interval - v[COMPLETION];
}

int dlab_saga_theory(const dlab_saga_params *p, double *values, dlab_ctx *ctx)
{
    double duration;
    for (int k = 0; k < THEORY_COLUMNS; k++) values[k] = NAN;
    if (!dlab_assume(ctx, undisturbed(p, ctx->pool, &duration), NULL,
                     "sagas that do not meet and end within their timers and limits, without faults or "
                     "duplicates (with an orchestrator or watchdog: without loss)"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "completion_time", "that a saga can succeed");
    dlab_explain_nan(ctx, "messages_per_saga",
                     "that a cycle of events meets no loss and stays below event_limit");
    dlab_explain_nan(
        ctx, "polls_per_saga result_delay",
        "notify = poll for one step, with a patient caller, constant delays, and no jitter or loss");
    dlab_explain_nan(ctx, "uninformed_fraction",
                     "notify = callback, with a caller that waits for all retries");
    outcomes(p, ctx->pool, values);
    const double patience = fmin(p->caller_timeout, p->drain_limit) - duration;
    if (p->notify == SAGA_POLL && patience > p->poll_interval) polling(p, ctx->pool, values);
    if (p->notify == SAGA_CALLBACK && patience > (double)p->callback_retries * p->retry_delay)
        values[UNINFORMED] = dlab_pow(p->callback_loss, (double)p->callback_retries + 1);
    if (values[SUCCESS] == 0) values[COMPLETION] = NAN;
    return DLAB_OK;
}

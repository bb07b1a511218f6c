/* Closed forms. Each is given only where its assumptions hold, or fail with a negligible probability. */
#include <distlab/real.h>

#include "models/messaging/outbox_relay/outbox_relay.h"

static const double NEGLIGIBLE = 1e-6;

static bool exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

static bool crashes(const dlab_outbox_params *p, unsigned role)
{
    return (p->crashing >> role & 1u) != 0 && (p->crash_rate > 0 || p->step_crash > 0);
}

/* The probability that two writers reach the two stores in different orders. They reach the first store D
 * apart, where D is their gap plus the difference of two exponential delays of mean a. With delays of mean b
 * to the second store, the later writer overtakes with probability exp(-|D| / b) / 2. The result is the mean
 * of that over D. */
static double race(const dlab_outbox_params *p, const dlab_pool *pool)
{
    if (p->pattern > OUTBOX_BROKER_FIRST || p->writers != 2 || p->events % 2 != 0 || p->keys > 0 ||
        p->delete_fraction > 0 || p->sink == OUTBOX_VERSIONED || dlab_takes_time(&p->transaction_time) ||
        !exponential(&p->database_delay) || !exponential(&p->broker_delay))
        return NAN;
    const bool database = p->pattern == OUTBOX_DATABASE_FIRST;
    const double a = dlab_distribution_mean(database ? &p->database_delay : &p->broker_delay, pool);
    const double b = dlab_distribution_mean(database ? &p->broker_delay : &p->database_delay, pool);
    const double gap = p->writer_gap;
    if (fabs(a - b) <= NEGLIGIBLE * a) return (1 + gap / a) * dlab_exp(-gap / a) / 4;
    return b * (b * dlab_exp(-gap / b) - a * dlab_exp(-gap / a)) / (2 * (b * b - a * a));
}

/* An event waits half an interval, if no batch fills up and the relay is ready for every poll. */
static double latency(const dlab_outbox_params *p, const dlab_pool *pool)
{
    const bool polls = p->pattern == OUTBOX_POLLING;
    const double period = polls ? p->poll_interval : p->cdc_poll;
    const double groups = p->event_rate * period / (double)p->writers;
    const double busy = polls ? dlab_distribution_tail(&p->broker_delay, pool, period / 2) +
                                    dlab_distribution_tail(&p->database_delay, pool, period / 2)
                              : dlab_distribution_tail(&p->broker_delay, pool, period);
    if (p->snapshot_mode != OUTBOX_NEVER || isfinite(p->log_retention) || busy > NEGLIGIBLE ||
        (groups + 5 * sqrt(groups) + 5) * (double)p->writers > (double)p->batch ||
        2 * (period + p->cdc_lag) > dlab_outbox_sure_time(p))
        return NAN;
    return period / 2 + (polls ? 0 : p->cdc_lag) + dlab_distribution_mean(&p->broker_delay, pool);
}

/* Work of length S that starts again after each crash fails exp(rate S) - 1 times on average. For each
 * failure, the process runs for 1 / rate and restarts once. */
static double snapshot_time(const dlab_outbox_params *p, const dlab_pool *pool)
{
    if (p->snapshot_mode != OUTBOX_INITIAL || p->step_crash > 0 || p->on_purge == OUTBOX_COPY_AGAIN)
        return NAN;
    const double length = (double)p->snapshot_rows / p->snapshot_rate, expected = p->crash_rate * length;
    if (!crashes(p, OUTBOX_RELAY)) return length < dlab_outbox_sure_time(p) ? length : NAN;
    if (p->restart.kind < 0) return NAN;
    const double failures = expected < NEGLIGIBLE ? expected : dlab_exp(expected) - 1;
    const double mean = failures * (1 / p->crash_rate + dlab_distribution_mean(&p->restart, pool));
    return 10 * mean < dlab_outbox_sure_time(p) ? mean : NAN;
}

/* Do all writers finish in the first half of drain_limit, even if they wait for each other's locks? */
static bool writers_finish(const dlab_outbox_params *p, const dlab_pool *pool)
{
    const bool wait =
        p->pattern == OUTBOX_IN_TRANSACTION || p->step_stall > 0 || dlab_takes_time(&p->transaction_time);
    const double in_line = wait ? (double)(p->keys > 0 ? p->events : p->writers) : 1;
    const double step = dlab_outbox_sure_time(p) / (2 * in_line * (double)(p->retries + 3)) -
                        (p->retries > 0 ? p->retry_delay : 0) - (p->step_stall > 0 ? p->stall_time : 0);
    return step > 0 && dlab_distribution_tail(&p->database_delay, pool, step) < NEGLIGIBLE &&
           dlab_distribution_tail(&p->transaction_time, pool, step) < NEGLIGIBLE &&
           dlab_distribution_tail(&p->broker_delay, pool, step) < NEGLIGIBLE;
}

dlab_outbox_theory dlab_outbox_expect(const dlab_outbox_params *p, const dlab_pool *pool)
{
    dlab_outbox_theory theory = { NAN, NAN, NAN, NAN, NAN };
    const bool smooth = p->broker_error == 0 && p->reply_loss == 0 && p->step_stall == 0;
    if (p->pattern >= OUTBOX_POLLING) {
        theory.ghost_events = 0;
        if (p->on_purge != OUTBOX_SKIP) theory.lost_events = 0;
        if (smooth && !crashes(p, OUTBOX_RELAY)) theory.publish_latency = latency(p, pool);
        if (smooth) theory.snapshot_time = snapshot_time(p, pool);
        return theory;
    }
    if (crashes(p, OUTBOX_WRITER) || !writers_finish(p, pool)) return theory;
    if (smooth && !crashes(p, OUTBOX_SINK) && (double)p->events * p->sink_time < dlab_outbox_sure_time(p) / 2)
        theory.divergent_fraction = race(p, pool);
    if (p->client_retry || p->fault_limit >= 0 || dlab_policy_is_own(p->retry)) return theory;

    /* An event is lost if every attempt is refused, and a ghost if all fail but not all are refused. */
    const double attempts = (double)p->retries + 1, refused = dlab_pow(p->broker_error, attempts);
    const double failed = dlab_pow(p->broker_error + (1 - p->broker_error) * p->reply_loss, attempts);
    const bool database = p->pattern == OUTBOX_DATABASE_FIRST;
    theory.lost_events = database ? (double)p->events * refused : 0;
    theory.ghost_events = database ? 0 : (double)p->events * (failed - refused);
    return theory;
}

/* A queue or topic at a message broker, and a direct call for comparison. The model shows where messages are
 * lost, repeated, reordered or held up, and what each setting of the broker costs.
 *
 * The simulation and its assumptions are in queue.h; this file has the closed forms. */
#include <stdio.h>

#include <distlab/closed_forms.h>
#include <distlab/numerics.h>

#include "models/messaging/queue/queue.h"
#include "engine/base/empty_start.h"

#define BUGS(X)                                                                                          \
    X(NONE, "none", "Broker and consumers as they should be.", NULL, NULL)                               \
    X(ACK_ON_RECEIVE, "ack_on_receive", "A message is acknowledged on delivery although ack=after.",     \
      "at_least_once", "crash_rate=0.2 duration=5 reps=3")                                               \
    X(LOCK_STARTS_WITH_WORK, "lock_starts_with_work",                                                    \
      "The visibility timeout starts again when a message leaves the consumer's buffer.",                \
      "theory.duplicated", "arrival_rate=0 initial_messages=100 poison=0 visibility_timeout=1 reps=100") \
    X(SESSION_NOT_LOCKED, "session_not_locked",                                                          \
      "A message is delivered while an earlier one of its session is in flight.", "session_order",       \
      "sessions=20 duration=5 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_queue_settings queue;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_queue_metrics queue;
} metrics;

static const dlab_field param_fields[] = { DLAB_GROUP(params, queue, dlab_queue_fields), DLAB_BUG_FIELD,
                                           DLAB_END };
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, queue, dlab_queue_metric_fields), DLAB_END };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_queue_flaws flaws = { .ack_on_receive = p->bug == BUG_ACK_ON_RECEIVE,
                                     .lock_starts_with_work = p->bug == BUG_LOCK_STARTS_WITH_WORK,
                                     .session_not_locked = p->bug == BUG_SESSION_NOT_LOCKED };
    return dlab_queue_run(&p->queue, flaws, &((metrics *)metrics_)->queue, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_queue_check(&((const params *)params_)->queue, pool, err);
}

/* Says which parameter is set although another one switches it off, or NULL. */
static const char *without_effect(const dlab_queue_settings *p)
{
    if (p->match_share < 1 && p->mode != QUEUE_PUBSUB) return "match_share has no effect without mode=pubsub";
    if (isfinite(p->redrive_rate) && isinf(p->redrive_at))
        return "redrive_rate has no effect without redrive_at";
    if (isfinite(p->redrive_at) && (!p->dead_letter || p->max_deliveries == 0))
        return "redrive_at has no effect without dead_letter and max_deliveries";
    return NULL;
}

/* Can a message stay locked by a running consumer that will never answer? */
static bool strands_messages(const dlab_queue_settings *p)
{
    return p->mode != QUEUE_RPC && p->ack == QUEUE_AFTER && isinf(p->visibility_timeout) &&
           (p->loss > 0 || p->ack_loss > 0 || p->on_failure == QUEUE_SILENT);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_queue_settings *p = &((const params *)params_)->queue;
    const double messages = (double)p->initial_messages + p->arrival_rate * p->duration;
    const double polls = (double)p->consumers * p->duration / p->idle_wait;
    (void)pool;
    return 3 * messages + (6 * messages + polls) * (double)dlab_queue_subscriptions(p);
}

/* Is every message stored once and delivered at once, to consumers that keep running? */
static bool undisturbed(const dlab_queue_settings *p)
{
    return p->faults.count == 0 && p->crash_rate == 0 && p->broker_crash_rate == 0 &&
           isinf(p->broker_crash_at) && p->crash_probability == 0 && p->dependency_outage == 0 &&
           p->stuck_time == 0 && p->loss == 0 && p->confirm_loss == 0 && p->queue == 0 && p->sessions == 0 &&
           isinf(p->retention) && isinf(p->redrive_at) && isinf(p->idle_wait) && p->delivery_delay == 0 &&
           !dlab_takes_time(&p->delay) && !dlab_takes_time(&p->fsync) &&
           p->workload.profile == DLAB_PROFILE_STEADY && (p->mode != QUEUE_RPC || p->retry.max_attempts == 1);
}

static bool exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

static double rate_of(const dlab_queue_settings *p)
{
    return p->arrival_rate * (p->mode == QUEUE_PUBSUB ? p->match_share : 1);
}

/* Do the consumers finish well within heal_time if a message takes this many attempts on average? */
static bool drains(const dlab_queue_settings *p, double mean, double attempts)
{
    const double each = mean * attempts / (double)p->consumers;
    return rate_of(p) * each < 1 && p->heal_time > 100 * mean + 2 * each * (double)p->initial_messages;
}

/* Probability that a lock expires, averaged over the places of a full batch: the k-th message ends after k
 * service times. NaN where the sum has no closed form here. */
static double expiry_probability(const dlab_queue_settings *p, double mean, dlab_ctx *ctx)
{
    if (isinf(p->visibility_timeout) || p->ack == QUEUE_BEFORE || p->mode == QUEUE_RPC) return 0;
    if (p->prefetch == 1) return dlab_distribution_tail(&p->service, ctx->pool, p->visibility_timeout);
    if (!exponential(&p->service) || p->prefetch == 0) return NAN;
    /* The number of messages done in time is min(N, b), where N has a Poisson distribution. */
    const double done = p->visibility_timeout / mean, b = (double)p->prefetch;
    return fmax(dlab_gamma_q(b, done) - done / b * dlab_gamma_q(b - 1, done), 0);
}

static double expect_duplicated(const dlab_queue_settings *p, double mean, double expiry)
{
    const bool full_batches =
        p->arrival_rate == 0 && p->mode == QUEUE_QUEUE && p->initial_messages == p->consumers * p->prefetch;
    const double again = expiry + (1 - expiry) * p->ack_loss;
    const bool holds = (p->prefetch == 1 || full_batches) && p->max_deliveries != 1 && !p->late_ack &&
                       p->lock_renewal == 0 && p->heal_time > 2 * p->visibility_timeout &&
                       drains(p, mean, 1 / (1 - again));
    return holds ? again : NAN;
}

static double expect_dead_letters(const dlab_queue_settings *p, double mean)
{
    const double n = (double)p->max_deliveries;
    const double longest_wait =
        fmin(p->redelivery_delay * pow(p->redelivery_growth, n), p->redelivery_delay_max);
    const double attempts = p->poison * n + (1 - p->poison) * fmin(n, 1 / (1 - p->error_probability));
    const bool holds = n > 0 && p->dead_letter && p->on_failure == QUEUE_REJECTS &&
                       p->heal_time > 2 * n * (longest_wait + mean) && drains(p, mean, attempts);
    return holds ? p->poison + (1 - p->poison) * pow(p->error_probability, n) : NAN;
}

/* Of an M/M/c queue that starts empty. */
static bool warn_of_start(const dlab_queue_settings *p, const dlab_pool *pool, char *text, size_t size)
{
    const double rate = rate_of(p), load = rate * dlab_distribution_mean(&p->service, pool);
    const dlab_empty_start queue = { load / (double)p->consumers, 2, rate * p->warmup,
                                     rate * (p->duration - p->warmup) };
    return undisturbed(p) && p->initial_messages == 0 && exponential(&p->service) &&
           exponential(&p->workload.interarrival) && p->workload.arrival_times.count == 0 &&
           queue.measured >= 1000 && dlab_empty_start_warn(queue, "duration", text, size);
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const dlab_queue_settings *p = &((const params *)params_)->queue;
    const struct {
        const char *name;
        double time;
    } moments[] = { { "redrive_at", p->redrive_at },
                    { "broker_crash_at", p->broker_crash_at },
                    { "stuck_at", p->stuck_time > 0 ? p->stuck_at : 0 },
                    { "dependency_fails_at", p->dependency_outage > 0 ? p->dependency_fails_at : 0 } };
    const double work = (double)p->initial_messages * dlab_distribution_mean(&p->service, pool) *
                        (p->mode == QUEUE_PUBSUB ? p->match_share : 1) / (double)p->consumers;
    const char *unused = without_effect(p);
    if (unused != NULL) return snprintf(text, size, "%s", unused) > 0;
    if (strands_messages(p))
        return snprintf(text, size, "unanswered messages stay locked until a crash; set visibility_timeout") >
               0;
    if (p->heal_time > 0 && work > p->duration + p->heal_time)
        return snprintf(text, size,
                        "initial_messages need about %.4g s, so the run ends first; raise heal_time",
                        work) > 0;
    for (size_t i = 0; i < sizeof moments / sizeof *moments; i++)
        if (isfinite(moments[i].time) && moments[i].time >= p->duration)
            return snprintf(text, size, "the run may end before %s; raise duration", moments[i].name) > 0;
    if (p->initial_messages > 0 && p->warmup > 0 && p->arrival_rate == 0)
        return snprintf(text, size,
                        "all messages are sent in the warm-up, so none is measured; set warmup=0") > 0;
    return warn_of_start(p, pool, text, size);
}

static const char *const theory_columns[] = { "wait_mean", "latency_mean", "duplicated", "dead_letter_share",
                                              NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_queue_settings *p = &((const params *)params_)->queue;
    values[0] = values[1] = values[2] = values[3] = NAN;
    if (!dlab_assume(
            ctx, undisturbed(p), NULL,
            "a steady, unlimited queue without faults, delays, sessions, retention or retries of callers") ||
        !dlab_assume(ctx, p->arrival_rate > 0 || p->initial_messages > 0, NULL, "messages"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "wait latency",
                     "a stable M/M/c queue with time to drain: Poisson arrivals, exponential service, one "
                     "message at a time, and no errors or redeliveries");
    dlab_explain_nan(ctx, "duplicated",
                     "messages that succeed and are acknowledged afterwards, prefetch = 1 or one full batch, "
                     "redelivery without late_ack or lock_renewal, and time to drain");
    dlab_explain_nan(ctx, "dead_letter_share",
                     "a dead-letter queue with max_deliveries, failures that are rejected before the "
                     "visibility_timeout, no lost acknowledgements, and time to drain");
    const double mean = dlab_distribution_mean(&p->service, ctx->pool),
                 expiry = expiry_probability(p, mean, ctx);
    const bool succeeds = p->poison == 0 && p->error_probability == 0,
               in_time = expiry < 1e-9 && p->ack_loss == 0;
    const bool poisson = exponential(&p->workload.interarrival) && p->workload.arrival_times.count == 0 &&
                         p->initial_messages == 0;
    if (succeeds && in_time && poisson && exponential(&p->service) && drains(p, mean, 1) &&
        (p->prefetch == 1 || p->consumers == 1 || p->mode == QUEUE_RPC)) {
        values[0] = dlab_mmc(rate_of(p), 1 / mean, p->consumers).wait;
        values[1] = values[0] + mean;
    }
    if (p->mode == QUEUE_RPC || p->ack == QUEUE_BEFORE) return DLAB_OK;
    if (succeeds) values[2] = expect_duplicated(p, mean, expiry);
    if (in_time) values[3] = expect_dead_letters(p, mean);
    return DLAB_OK;
}

const dlab_model dlab_messaging_queue = {
    .name = "messaging.queue",
    .headline = "x=visibility_timeout:0.2:1 y=duplicated prefetch=1 poison=0",
    .title = "Message queues, topics and dead letters",
    .doc = "A broker hands each message to one of several consumers and delivers it again unless it is "
           "acknowledged in time. The model counts how often each message took effect. Faults (crash, pause, "
           "slow) affect consumers. With crash_probability and a few initial_messages, dl.enumerate tries "
           "every crash point. A run keeps about 170 bytes for each message.",
    .leaves_out = "replication and throughput limits of the broker, crashes of producers, and several "
                  "messages of a session in one batch",
    .source = "Documentation of Amazon SQS, Azure Service Bus and RabbitMQ 4.3",
    .outputs = dlab_queue_outputs,
    .trace = &dlab_queue_schema,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
};

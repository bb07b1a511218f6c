/* The main loop. See queue.h. After `duration` no message is sent and no node crashes; the run goes on until
 * nothing is left to do, or nothing progresses. */
#include <distlab/real.h>

#include "engine/frame/backlog_trend.h"
#include "engine/frame/final_load.h"
#include "engine/frame/overload.h"
#include "engine/frame/warning.h"
#include "engine/sim/patience.h"
#include "models/messaging/queue/internal.h"

static void draw_arrival(queue_run *q)
{
    int64_t gap;
    if (q->p->arrival_rate == 0 || dlab_arrivals_fill(&q->arrivals, q->ctx, &gap, 1)) return;
    if (gap < q->until - now(q)) (void)at(q, now(q) + gap, ARRIVAL, q->broker, NULL, 0);
}

static void end_arrivals(queue_run *q)
{
    q->ended = true;
    if (dlab_intervals_close(&q->intervals, now(q))) return;
    q->intervals.end = INT64_MAX;
    if (q->p->heal_time > 0 && isfinite(q->p->heal_time)) (void)dlab_faults_heal(&q->faults);
}

static inline __attribute__((always_inline)) void step(queue_run *q, const dlab_event *e)
{
    switch (e->kind) {
    case ARRIVAL:
        dlab_queue_produce(q);
        draw_arrival(q);
        break;
    case END: end_arrivals(q); break;
    case CONFIRM:
    case REFUSE:
    case TIMEOUT:
    case RETRY: dlab_queue_producer_step(q, e); break;
    case DELIVER:
    case WORKED:
    case SILENCE:
    case RENEW: dlab_queue_consumer_step(q, e); break;
    case RESTART:
    case BROKER_CRASH:
    case FAULT:
    case HEAL: dlab_queue_fault_step(q, e); break;
    default: dlab_queue_broker_step(q, e);
    }
}

void dlab_queue_step(queue_run *q, const dlab_event *e) { step(q, e); }

static bool finished(const queue_run *q)
{
    return q->ended && q->last_to_redrive == NULL &&
           q->unanswered + q->under_way + backlog(q) + q->count[DELAYED] + q->count[LOCKED] == 0;
}

static void warn_of_load(const void *settings, const dlab_pool *pool, dlab_warnings *to)
{
    dlab_queue_warn_of_load(settings, pool, to);
}

/* Whether a growing backlog would be news: no limit stops it, and no outage or other warning explains it. */
static bool monitors_backlog(const queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    if (!dlab_workload_is_steady(&p->workload)) return false;
    if (p->queue != 0 || p->retention < p->duration) return false;
    if (p->dependency_outage > 0 || p->stuck_time > 0) return false;
    dlab_queue_settings at_end = *p;
    at_end.arrival_rate *= dlab_final_load_factor(q->ctx, p->duration);
    return !dlab_warns_of_overload(warn_of_load, &at_end, q->ctx->pool);
}

/* Sample the backlog, and report overload after the last sample. Returns the time of the next one. */
__attribute__((noinline, cold)) static int64_t sample_backlog(const queue_run *q, dlab_backlog_trend *trend)
{
    int64_t stored = 0;
    for (int state = 0; state < STATES; state++) stored += q->count[state];
    dlab_backlog_sample(trend, (double)stored, (double)backlog(q));
    const int64_t first_ns = dlab_final_load_start(q->ctx, q->from, q->until);
    if (trend->samples <= DLAB_BACKLOG_PARTS)
        return first_ns + (q->until - first_ns) / DLAB_BACKLOG_PARTS * trend->samples;

    const dlab_queue_load load = { .subject = "consumers", .utilisation = dlab_backlog_utilisation(trend) };
    dlab_account_for_load(q->ctx, &load,
                          "the backlog keeps growing, so latency depends on duration: "
                          "look for %sredeliveries, too few sessions or a small prefetch",
                          q->p->faults.count > 0 ? "lasting faults, " : "");
    return INT64_MAX;
}

/* Rises while messages come to their ends. Deliveries that merely repeat do not count. */
static uint64_t count_progress(const queue_run *q)
{
    const int64_t gone = q->count[ACKED] + q->count[DEAD] + q->count[REDRIVEN] + q->count[EXPIRED];
    return (uint64_t)(gone + q->count[DROPPED] + q->message_count - q->unanswered + q->out->latency.count);
}

/* The deliveries within which a message ends, if it ever does: all but one in a million need no more. */
static double most_deliveries(const dlab_queue_settings *p)
{
    if (p->max_deliveries > 0 && p->on_failure != QUEUE_NACKS) return (double)p->max_deliveries;
    const double failure = 1 - (1 - p->error_probability) * (1 - p->loss) * (1 - p->ack_loss);
    return failure > 0 && failure < 1 ? fmax(dlab_log(1e-6) / dlab_log(failure), 2) : 2;
}

/* Whether so many events without progress mean that they repeat for ever, as when consumers only poll or
 * a message fails or loses its lock each time. */
static bool is_spinning(const queue_run *q, uint64_t fruitless_events)
{
    const double events_for_any_run = 10000, events_per_delivery = 10;
    const double open = (double)(backlog(q) + q->count[DELAYED] + q->count[LOCKED]);
    return (double)fruitless_events > events_for_any_run + events_per_delivery * open * most_deliveries(q->p);
}

/* In seconds. A working queue can finish no message while one goes through all its deliveries or sends. */
static double longest_wait(const queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    const dlab_pool *pool = q->ctx->pool;
    const double deliveries = most_deliveries(p);
    const double backoff =
        fmin(p->redelivery_delay * dlab_pow(p->redelivery_growth, deliveries), p->redelivery_delay_max);
    const double lock = isfinite(p->visibility_timeout) ? p->visibility_timeout : 0;
    const double trip = dlab_long_draw(&p->delay, pool) + dlab_long_draw(&p->fsync, pool);
    const double idle = isfinite(p->idle_wait) ? p->idle_wait : 0;
    const double per_delivery = dlab_long_draw(&p->service, pool) + lock + backoff + idle + trip;
    double wait = deliveries * per_delivery + p->delivery_delay + p->stuck_time;
    if (isfinite(p->timeout)) wait += (double)p->retry.max_attempts * p->timeout;
    if (p->retry.max_attempts > 1) wait += dlab_long_draw(&p->retry.backoff, pool);
    if (isfinite(p->retention)) wait += p->retention;
    if (q->last_to_redrive != NULL) wait += 1 / p->redrive_rate;
    return wait + dlab_long_draw(&p->disconnect_after, pool);
}

static dlab_following_terms terms_of(const queue_run *q, double wait)
{
    const dlab_queue_settings *p = q->p;
    dlab_following_terms terms = dlab_terms_of(q->until, wait, p->heal_time);
    terms.faults_end_ns = q->restarted_at;
    if (p->dependency_outage > 0) { /* the last backoff can outlast the outage */
        const int64_t end = dlab_ns(p->dependency_fails_at + p->dependency_outage * p->redelivery_growth);
        if (end > terms.faults_end_ns) terms.faults_end_ns = end;
    }
    dlab_terms_allow_for_faults(&terms, &q->faults);
    return terms;
}

typedef struct spin_monitor {
    uint64_t fruitless_events; /* since the last slice with progress */
    bool is_spinning;
} spin_monitor;

/* Begin the next slice after the arrivals, or return false. Waiting costs nothing unless the run spins. */
static bool follow(const queue_run *q, dlab_following *following, spin_monitor *monitor)
{
    const uint64_t progress = count_progress(q);
    if (progress != following->progress) monitor->fruitless_events = 0;
    if (following->until_ns == q->until) *following = dlab_following_begin(terms_of(q, INFINITY));
    if (is_spinning(q, monitor->fruitless_events) != monitor->is_spinning) {
        monitor->is_spinning = !monitor->is_spinning;
        dlab_following_set_patience(following,
                                    terms_of(q, monitor->is_spinning ? longest_wait(q) : INFINITY));
    }
    return dlab_following_extend(following, 1, progress);
}

static int simulate(queue_run *q)
{
    dlab_backlog_trend trend = { 0 };
    int64_t next_sample_ns =
        monitors_backlog(q) ? dlab_final_load_start(q->ctx, q->from, q->until) : INT64_MAX;
    dlab_following following = { .until_ns = q->until };
    spin_monitor monitor = { 0 };
    while (q->ctx->err.code == DLAB_OK && !dlab_step(q->ctx, 1) && !finished(q)) {
        const int64_t before = now(q);
        dlab_event e;
        if (!dlab_next_inline(&q->scheduler, following.until_ns, &e)) {
            if (!follow(q, &following, &monitor)) break;
            continue;
        }
        if (e.time > before) dlab_queue_count_time(q, before);
        if (e.time >= next_sample_ns) next_sample_ns = sample_backlog(q, &trend);
        step(q, &e);
        monitor.fruitless_events++;
    }
    return q->ctx->err.code;
}

static int open_random_streams(queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    dlab_ctx *ctx = q->ctx;
    dlab_stream(ctx, &q->work_rng, DLAB_PURPOSE_SERVICE, 0);
    dlab_stream(ctx, &q->retry_rng, DLAB_PURPOSE_CLIENT, 0);
    dlab_stream(ctx, &q->message_rng, dlab_purpose_of("messaging.queue.messages"), 0);
    dlab_stream(ctx, &q->error_rng, dlab_purpose_of("messaging.queue.errors"), 0);
    dlab_stream(ctx, &q->network_rng, dlab_purpose_of("messaging.queue.network"), 0);
    dlab_stream(ctx, &q->crash_rng, dlab_purpose_of("messaging.queue.crashes"), 0);
    dlab_stream(ctx, &q->silence_rng, dlab_purpose_of("messaging.queue.silence"), 0);
    q->workload = dlab_queue_workload(p);
    if (dlab_sampler_init(&q->service, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&q->restart, &p->restart, ctx->pool, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&q->delay, &p->delay, ctx->pool, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&q->fsync, &p->fsync, ctx->pool, &ctx->arena, &ctx->err) ||
        dlab_sampler_init_optional(&q->disconnect_after, &p->disconnect_after, ctx->pool, &ctx->arena,
                                   &ctx->err) ||
        dlab_zipf_init(&q->zipf, p->sessions > 0 ? p->sessions : p->producers, p->zipf, &ctx->err))
        return ctx->err.code;
    return dlab_arrivals_open(&q->arrivals, &q->workload, ctx);
}

static int open_nodes(queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    dlab_ctx *ctx = q->ctx;
    q->producers = dlab_alloc(ctx, (size_t)p->producers, sizeof *q->producers);
    q->consumers = dlab_alloc(ctx, q->broker, sizeof *q->consumers);
    q->connections = dlab_alloc(ctx, q->broker, sizeof *q->connections);
    q->totals = dlab_alloc(ctx, q->broker, sizeof *q->totals);
    q->subscriptions = dlab_alloc(ctx, q->subscription_count, sizeof *q->subscriptions);
    for (uint32_t k = 0; k < q->subscription_count && ctx->err.code == DLAB_OK; k++) {
        subscription *s = &q->subscriptions[k];
        s->newest = dlab_alloc(ctx, (size_t)q->zipf.n, sizeof *s->newest);
        if (p->sessions > 0) s->sessions = dlab_alloc(ctx, (size_t)p->sessions, sizeof *s->sessions);
        (void)dlab_step(ctx, (uint64_t)q->zipf.n / 64);
    }
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t node = 0; node < q->broker; node++) {
        q->consumers[node].faults = DLAB_NO_FAULTS;
        q->totals[node] = (consumers_row){ .consumer = node, .subscription = node / p->consumers };
        dlab_queue_record(q, DLAB_TRACE_START, CONSUMER, node, -1, 0, 0);
    }
    dlab_queue_record(q, DLAB_TRACE_START, BROKER, q->broker, -1, 0, 0);
    q->retries = dlab_retry_calls_open(ctx, p->retry.retry, p->producers);
    for (uint32_t k = 0; k < p->producers; k++) {
        if (!dlab_retry_is_own(q->retries) && dlab_retrier_open(&q->producers[k].retrier, &p->retry, ctx))
            return ctx->err.code;
        dlab_queue_record(q, DLAB_TRACE_START, PRODUCER, q->broker + 1 + k, -1, 0, 0);
    }
    return dlab_intervals_open(&q->intervals, ctx, TABLE_LOAD, p->interval, &q->load, 1);
}

static void connect_all(queue_run *q)
{
    for (uint32_t node = 0; node < q->broker; node++)
        (void)at(q, arrival_time(q, &q->consumers[node].upstream), CONNECT, node, NULL, 0);
}

/* Servers listen before the first call; consumers find the initial messages as a backlog. */
int dlab_queue_start(queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    const int64_t initial = q->component == NULL ? p->initial_messages : 0;
    if (p->mode == QUEUE_RPC) connect_all(q);
    for (int64_t i = 0; i < initial && q->ctx->err.code == DLAB_OK && !dlab_step(q->ctx, 1); i++)
        dlab_queue_produce(q);
    if (p->mode != QUEUE_RPC) connect_all(q);
    draw_arrival(q);
    if (p->dead_letter && p->max_deliveries > 0 && p->ack == QUEUE_AFTER)
        (void)after(q, p->redrive_at, REDRIVE, q->broker, NULL);
    if (q->component == NULL) (void)after(q, p->duration, END, q->broker, NULL);
    return q->ctx->err.code ? q->ctx->err.code : dlab_queue_open_faults(q);
}

int dlab_queue_run(const dlab_queue_settings *p, dlab_queue_bugs bugs, dlab_queue_metrics *out, dlab_ctx *ctx)
{
    queue_run *q = dlab_alloc(ctx, 1, sizeof *q);
    if (q == NULL) return ctx->err.code;
    *q = (queue_run){ .p = p, .bugs = bugs, .out = out, .ctx = ctx };
    q->traced = dlab_wants(ctx, TABLE_TRACE) || recording(q);
    q->subscription_count = (uint32_t)dlab_queue_subscriptions(p);
    q->broker = q->subscription_count * (uint32_t)p->consumers;
    q->prefetch = p->mode == QUEUE_RPC ? 1 : p->prefetch > 0 ? p->prefetch : INT64_MAX;
    q->deletes_on_delivery = p->mode != QUEUE_RPC && (p->ack == QUEUE_BEFORE || bugs.ack_on_receive);
    q->lock_time =
        p->mode == QUEUE_RPC || isinf(p->visibility_timeout) ? INT64_MAX : dlab_ns(p->visibility_timeout);
    q->from = dlab_ns(p->warmup);
    q->until = dlab_ns(p->duration);
    if (!dlab_scheduler_open(&q->scheduler, ctx->arena.memory, &ctx->err) && !open_random_streams(q) &&
        !open_nodes(q) && !(ctx->port != NULL ? dlab_queue_serve(q) : dlab_queue_start(q) || simulate(q)))
        dlab_queue_report(q);
    ctx->fingerprint = q->scheduler.fingerprint;
    for (uint32_t k = 0; q->subscriptions != NULL && k < q->subscription_count; k++)
        dlab_rows_free(&q->subscriptions[k].ready, ctx->arena.memory);
    dlab_faults_close(&q->faults, q->ended ? q->until : now(q));
    if (!ctx->err.code) dlab_queue_account_for_budgets(q);
    dlab_scheduler_close(&q->scheduler);
    return ctx->err.code;
}

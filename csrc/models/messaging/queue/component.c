/* The queue as a component of a graph (component.h). A write is a message, and the producer's confirmation is
 * its reply. The user decides the producer, and the key the session. A caller's retry is a new message.
 *
 * With callees, an attempt of a consumer is a call, and fails if the call does. A call goes on when its
 * consumer crashes, so it can still take effect. Without callees, the consumers report their own effects.
 * A dead letter that no redrive will return has not taken effect, and counts as lost.
 *
 * Rates and averages over time are measured from the end of the warm-up to the last write. */
#include "engine/frame/account.h"
#include "models/messaging/queue/internal.h"

/* A call can fail in no time. A broker that redelivers at once would then never let time pass. */
static const int64_t SHORTEST_FAILURE_NS = 1000000;

/* An attempt that takes no service time. */
typedef struct outside_attempt {
    struct outside_attempt *next; /* among the free ones */
    const copy *copy;
    uint32_t node;
    bool called, ended, failed;
} outside_attempt;

/* The metrics that depend on the length of the measured time. */
typedef struct timed_metrics {
    dlab_ratio queue_length, wasted_work, goodput;
} timed_metrics;

typedef struct queue_component {
    queue_run *q;
    dlab_port *port;
    outside_attempt **attempts, *spare; /* `attempts`: for each consumer, or NULL */
    DLAB_TYPED_ROWS(message *) waiting; /* for their reply, in no order */
    int64_t last_write;
    timed_metrics until_last_write;
} queue_component;

static void pass_time(queue_run *q, int64_t time)
{
    const int64_t before = now(q);
    if (time <= before) return;
    q->scheduler.now = time;
    dlab_queue_count_time(q, before);
}

/* --- Writes --------------------------------------------------------------------------------------------- */

static void reply_to_write(queue_run *q, message *m, int outcome)
{
    queue_component *x = q->component;
    graph_write *w = m->write;
    if (w->access == NULL) return;
    message *moved = x->waiting.rows[w->place] = x->waiting.rows[--x->waiting.count];
    moved->write->place = w->place;
    (void)dlab_port_reply(x->port, now(q), w->access, outcome);
    w->access = NULL;
}

void dlab_queue_reply(queue_run *q, message *m)
{
    const bool may_be_stored = m->stored_at >= 0 || m->timed_out;
    reply_to_write(q, m,
                   m->confirmed    ? DLAB_ACCESS_DONE
                   : may_be_stored ? DLAB_ACCESS_UNKNOWN
                                   : DLAB_ACCESS_REFUSED);
}

/* Poison is in the content of a message, so all copies of a request have it or none. */
static bool is_poison(const queue_run *q, uint32_t request_id)
{
    return (double)(dlab_child_key(q->ctx->key, request_id) >> 11) * 0x1p-53 < q->p->poison;
}

static __attribute__((flatten)) int serve_write(void *self, int64_t time, dlab_access *access)
{
    queue_component *x = self;
    queue_run *q = x->q;
    const dlab_queue_settings *p = q->p;
    if (time >= access->deadline) return dlab_port_reply(x->port, time, access, DLAB_ACCESS_REFUSED);
    pass_time(q, time);
    x->last_write = time;
    x->until_last_write = (timed_metrics){ q->out->queue_length, q->out->wasted_work, q->out->goodput };

    message *m = dlab_queue_new_message(q);
    if (m == NULL || (m->write = allocate(q, sizeof *m->write)) == NULL ||
        dlab_rows_push(&x->waiting, q->ctx->arena.memory, &q->ctx->err, m))
        return q->ctx->err.code;
    *m->write = (graph_write){ *access, access, x->waiting.count - 1 };
    m->poison = !x->port->demand.has_callees && is_poison(q, access->value);
    m->session =
        p->sessions > 0 ? access->key % (uint32_t)p->sessions : access->user % (uint32_t)p->producers;
    m->producer = m->session % (uint32_t)p->producers;
    dlab_queue_publish(q, m);
    return q->ctx->err.code;
}

/* The attempt that is under way goes on, but is not repeated. */
static int serve_cancel(void *self, int64_t time, dlab_access *access)
{
    queue_component *x = self;
    pass_time(x->q, time);
    for (size_t k = 0; k < x->waiting.count; k++) {
        message *m = x->waiting.rows[k];
        if (m->write->access != access) continue;
        m->write->content.deadline = time;
        reply_to_write(x->q, m, DLAB_ACCESS_UNKNOWN);
        break;
    }
    return x->q->ctx->err.code ? x->q->ctx->err.code : dlab_step(x->q->ctx, x->waiting.count / 64);
}

/* --- Attempts of consumers ------------------------------------------------------------------------------ */

/* In mode rpc the caller waits for the work, so a server fails a message at once after its deadline. */
bool dlab_queue_skips_service(queue_run *q, uint32_t node)
{
    queue_component *x = q->component;
    const copy *c = q->consumers[node].first->copy;
    const bool expired = q->p->mode == QUEUE_RPC && is_too_late(c->message, now(q));
    if (!expired && !x->port->demand.has_callees) return false;
    outside_attempt *a = dlab_free_chain_pop(&x->spare, next);
    if (a == NULL && (a = allocate(q, sizeof *a)) == NULL) return false;
    *a = (outside_attempt){ .copy = c, .node = node, .ended = expired, .failed = expired };
    x->attempts[node] = a;
    return true;
}

bool dlab_queue_continue_attempt(queue_run *q, uint32_t node)
{
    queue_component *x = q->component;
    outside_attempt *a = x->attempts[node];
    if (a == NULL) return false;
    if (a->ended) {
        dlab_queue_finish_attempt(q, node, a->failed);
    } else if (!dlab_queue_crashes(q, node, QUEUE_BEFORE_EFFECT)) {
        const graph_write *w = a->copy->message->write;
        a->called = true;
        q->consumers[node].due = q->until; /* not known yet */
        (void)dlab_port_call(x->port, now(q), &w->content, q->p->mode == QUEUE_RPC ? w->access : NULL, a);
    }
    return true;
}

/* Nobody is left to hear how the call of a crashed consumer has ended. */
static void end_orphan(queue_component *x, outside_attempt *a)
{
    if (a->ended && !a->failed) dlab_queue_count_late_effect(x->q, a->copy, a->node);
    dlab_free_chain_push(&x->spare, next, a);
}

/* A slow consumer needs longer than its call, and a paused one goes on when it wakes. */
static int serve_result(void *self, int64_t time, void *cookie, const dlab_access *result)
{
    queue_component *x = self;
    queue_run *q = x->q;
    outside_attempt *a = cookie;
    consumer *c = &q->consumers[a->node];
    pass_time(q, time);
    a->ended = true;
    a->failed = result->outcome != DLAB_ACCESS_DONE;
    if (x->attempts[a->node] != a) {
        end_orphan(x, a);
        return q->ctx->err.code;
    }
    const int64_t took = time - c->began;
    int64_t rest = dlab_ns(fmin(fmax(c->faults.slow - 1, 0) * dlab_seconds(took), 1e9));
    if (a->failed && took + rest < SHORTEST_FAILURE_NS) rest = SHORTEST_FAILURE_NS - took;
    cancel(q, &c->work);
    c->due = (c->faults.pauses > 0 ? c->paused_at : time) + rest;
    if (c->faults.pauses == 0) c->work = at(q, c->due, WORKED, a->node, NULL, 0);
    return q->ctx->err.code;
}

void dlab_queue_attempt_ended(queue_run *q, uint32_t node, int32_t outcome, bool useful)
{
    queue_component *x = q->component;
    const consumer *c = &q->consumers[node];
    const int64_t since = c->began > q->from ? c->began : q->from;
    outside_attempt *a = x->attempts[node];
    if (since < x->last_write)
        dlab_ratio_add(&x->until_last_write.wasted_work, !useful, dlab_seconds(x->last_write - since));
    x->attempts[node] = NULL;
    if (a == NULL) {
        if (outcome < FAILED) dlab_port_effect(x->port, c->first->copy->message->write->content.value);
    } else if (outcome != INTERRUPTED) {
        dlab_free_chain_push(&x->spare, next, a);
    } else if (a->ended || !a->called) {
        end_orphan(x, a);
    }
}

/* --- The run -------------------------------------------------------------------------------------------- */

static int64_t serve_next(void *self) { return dlab_peek_inline(&((queue_component *)self)->q->scheduler); }

static int serve_until(void *self, int64_t until)
{
    const queue_component *x = self;
    queue_run *q = x->q;
    while (!x->port->has_output && q->ctx->err.code == DLAB_OK && !dlab_step(q->ctx, 1)) {
        const int64_t before = now(q);
        dlab_event e;
        if (!dlab_next_inline(&q->scheduler, until, &e)) break;
        if (e.time > before) dlab_queue_count_time(q, before);
        dlab_queue_step(q, &e);
    }
    return q->ctx->err.code;
}

static int serve_measure(void *self, int64_t time)
{
    queue_run *q = ((queue_component *)self)->q;
    pass_time(q, time);
    q->from = time;
    return q->ctx->err.code;
}

static int64_t serve_backlog(void *self)
{
    const queue_run *q = ((queue_component *)self)->q;
    const bool redrives = q->last_to_redrive != NULL || (isfinite(q->p->redrive_at) && !q->redriving);
    const int64_t handed_out = q->under_way > q->count[LOCKED] ? q->under_way : q->count[LOCKED];
    return backlog(q) + q->count[DELAYED] + handed_out + (redrives ? q->count[DEAD] : 0);
}

/* A queue alone warns of these before it runs, but only the graph's run tells how long a component lives. */
static void account_for_times(const queue_run *q, double end)
{
    const dlab_queue_settings *p = q->p;
    dlab_asked_at(q->ctx, "broker_crash_at", p->broker_crash_at, end);
    if (p->dead_letter && p->max_deliveries > 0 && p->ack == QUEUE_AFTER)
        dlab_asked_at(q->ctx, "redrive_at", p->redrive_at, end);
    if (p->stuck_time > 0) dlab_asked_at(q->ctx, "stuck_at", p->stuck_at, end);
    if (p->dependency_outage > 0 && !q->ctx->port->demand.has_callees)
        dlab_asked_at(q->ctx, "dependency_fails_at", p->dependency_fails_at, end);
}

static void end_measurement(const queue_component *x)
{
    queue_run *q = x->q;
    account_for_times(q, dlab_seconds(x->port->end));
    pass_time(q, x->port->end);
    (void)dlab_intervals_close(&q->intervals, now(q));
    q->until = x->last_write > q->from ? x->last_write : q->from;
    q->out->queue_length = x->until_last_write.queue_length;
    q->out->wasted_work = x->until_last_write.wasted_work;
    q->out->goodput = x->until_last_write.goodput;
}

int dlab_queue_serve(queue_run *q)
{
    dlab_ctx *ctx = q->ctx;
    queue_component x = { .q = q, .port = ctx->port };
    const dlab_server server = { .self = &x,
                                 .next = serve_next,
                                 .advance = serve_until,
                                 .access = serve_write,
                                 .cancel = serve_cancel,
                                 .resume = serve_result,
                                 .measure = serve_measure,
                                 .backlog = serve_backlog,
                                 .reports_effects = true };
    q->component = &x;
    q->from = q->until = DLAB_TIME_MAX / 2;
    x.attempts = dlab_alloc(ctx, q->broker, sizeof *x.attempts);
    if (x.attempts != NULL && !dlab_queue_start(q) && !dlab_port_serve(ctx, &server)) end_measurement(&x);
    dlab_rows_free(&x.waiting, ctx->arena.memory);
    q->component = NULL;
    return ctx->err.code;
}

/* The load that is set here is never sent. It serves the estimate of steps, and causes no warning. */
static int fit_queue(void *settings, const dlab_demand *demand, dlab_error *err)
{
    dlab_queue_settings *p = settings;
    const double moments[] = { p->redrive_at, p->broker_crash_at, p->stuck_at, p->dependency_fails_at };
    if (p->mode == QUEUE_PUBSUB)
        return dlab_fail(err, DLAB_EINVAL,
                         "mode = pubsub cannot be a component, because all its subscriptions would make the "
                         "same calls: call one queue for each subscription");
    /* Calls can fail, so the settings of redelivery apply. The value is not used. */
    if (demand->has_callees) p->poison = 0.001;
    p->arrival_rate = p->heal_time = 0;
    p->initial_messages = (int64_t)fmin(demand->write_rate * demand->duration, 1e6);
    p->duration = demand->duration;
    for (size_t i = 0; i < sizeof moments / sizeof *moments; i++)
        if (isfinite(moments[i])) p->duration = fmax(p->duration, moments[i] + 1);
    p->duration = fmin(p->duration, 1e6);
    return DLAB_OK;
}

const dlab_adapter dlab_queue_adapter = {
    .replaced = "arrival_rate interarrival arrival_times profile peak_factor period burst_share "
                "initial_messages zipf duration warmup heal_time",
    .replaced_by_calls =
        "service poison error_probability stuck_time stuck_at dependency_outage dependency_fails_at",
    .makes_calls = true,
    .fit = fit_queue,
};

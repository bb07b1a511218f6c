/* Crash points, lost packets, crashes of the broker, and the fault plan of the consumers. See queue.h. */
#include "engine/sim/patience.h"
#include "models/messaging/queue/internal.h"

static void set_crashed(queue_run *q, uint32_t node, bool begins)
{
    dlab_node_faults *faults = node == q->broker ? &q->broker_faults : &q->consumers[node].faults;
    if (!dlab_node_faults_count(faults, DLAB_FAULT_CRASH, begins)) return;
    if (node == q->broker) dlab_queue_broker_crash(q, begins);
    else dlab_queue_consumer_crash(q, node, begins);
}

/* Crash a node and schedule its restart. With `recurs`, the broker's next crash is drawn at that restart. */
static void crash(queue_run *q, uint32_t node, bool recurs)
{
    set_crashed(q, node, true);
    const int64_t time = dlab_later(now(q), dlab_sample_wait(&q->restart, &q->crash_rng));
    if (time > q->restarted_at) q->restarted_at = time;
    (void)at(q, time, RESTART, node, NULL, recurs);
}

bool dlab_queue_crashes(queue_run *q, uint32_t node, int32_t point)
{
    const dlab_queue_settings *p = q->p;
    if (p->crash_probability == 0 || q->point_crashes >= p->crashes || q->ended) return false;
    if (node == q->broker && p->mode == QUEUE_RPC) return false;
    const dlab_choice name = dlab_coin_name((unsigned)(DLAB_COIN_OWN + point), (uint64_t)q->coins++);
    if (!dlab_coin(q->ctx->chooser, &q->crash_rng, name, p->crash_probability)) return false;
    if (q->point_crashes++ == 0) q->out->crash_point = point;
    crash(q, node, false);
    return true;
}

bool dlab_queue_loses(queue_run *q, double probability)
{
    return dlab_coin(q->ctx->chooser, &q->network_rng, dlab_coin_name(DLAB_COIN_LOSE, (uint64_t)q->coins++),
                     probability);
}

static void draw_broker_crash(queue_run *q)
{
    if (q->p->broker_crash_rate == 0) return;
    const double wait = dlab_rng_exponential(&q->crash_rng) / q->p->broker_crash_rate;
    if (wait < (q->component != NULL ? dlab_seconds(q->until) : q->p->duration))
        (void)at(q, now(q) + dlab_ns(wait), BROKER_CRASH, q->broker, NULL, true);
}

void dlab_queue_fault_step(queue_run *q, const dlab_event *e)
{
    if (e->kind == RESTART) {
        set_crashed(q, e->node, false);
        if (event_recurs(e)) draw_broker_crash(q);
    }
    if (e->kind == BROKER_CRASH && !q->ended) crash(q, q->broker, event_recurs(e));
    if (e->kind == FAULT && (!q->ended || dlab_faults_continues(&q->faults, event_fault_process(e))))
        (void)dlab_faults_begin(&q->faults, event_fault_process(e));
    if (e->kind == HEAL) (void)dlab_faults_end(&q->faults, event_fault_process(e));
}

static int inject(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    queue_run *q = self;
    const uint32_t node = fault->blow.victim;
    if (dlab_node_faults_apply(&q->consumers[node].faults, faults, fault, begins)) {
        if (fault->blow.kind == DLAB_FAULT_CRASH) dlab_queue_consumer_crash(q, node, begins);
        else dlab_queue_consumer_pause(q, node, begins);
    }
    return q->ctx->err.code ? q->ctx->err.code : dlab_step(q->ctx, faults->count / 32);
}

static int64_t time_now(void *self) { return now(self); }

static int at_time(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    queue_run *q = self;
    (void)at(q, time, ends ? HEAL : FAULT, node, NULL, process);
    return q->ctx->err.code;
}

int dlab_queue_open_faults(queue_run *q)
{
    const dlab_queue_settings *p = q->p;
    const dlab_fault_host host = { .self = q,
                                   .ctx = q->ctx,
                                   .name = q->ctx->model->name,
                                   .nodes = q->broker,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE |
                                            1u << DLAB_FAULT_SLOW,
                                   .now = time_now,
                                   .at = at_time,
                                   .strike = inject };
    const dlab_fault_rates rates = { .crash_rate = p->crash_rate, .restart = p->restart };
    draw_broker_crash(q);
    (void)after(q, p->broker_crash_at, BROKER_CRASH, q->broker, NULL);
    return dlab_faults_open(&q->faults, p->faults, q->crash_rows, dlab_fault_rate_rows(&rates, q->crash_rows),
                            &host);
}

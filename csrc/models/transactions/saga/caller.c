/* The caller of an asynchronous workflow, which has received "202 Accepted" and wants the result. Polls and
 * callbacks take no time. A poll during an outage waits for the restart, and the next one is an interval
 * later, so an outage synchronises the callers. Callbacks that are due during an outage wait for the restart
 * too. */
#include "models/transactions/saga/internal.h"

static void plan_poll(saga_run *e, uint32_t n)
{
    const double factor = 1 + e->p->timer_jitter * (dlab_rng_unit(&e->callers) - 0.5);
    plan(e, bounded_ns(e->p->poll_interval * factor), EVENT_POLL, n, 0, 0);
}

void dlab_saga_caller_begin(saga_run *e, uint32_t n)
{
    if (e->p->notify == SAGA_POLL || e->p->notify == SAGA_BOTH) plan_poll(e, n);
}

void dlab_saga_caller_notify(saga_run *e, uint32_t n)
{
    if (e->p->notify >= SAGA_CALLBACK) plan(e, 0, EVENT_CALLBACK, n, 0, 0);
}

static void trace_call(saga_run *e, uint32_t n, unsigned kind, bool lost)
{
    const uint32_t caller = e->services + 1, from = kind == SAGA_ASK ? caller : CENTRE, to = caller - from;
    const uint32_t id = dlab_saga_trace(e, (dlab_trace_row){ 0, DLAB_TRACE_SEND, kind, from, to, 0, n, 0 });
    dlab_saga_trace(e, lost ? (dlab_trace_row){ 0, DLAB_TRACE_DROP, kind, from, to, id, DLAB_DROP_LOSS, 0 }
                            : (dlab_trace_row){ 0, DLAB_TRACE_DELIVER, kind, to, from, id, n, 0 });
}

void dlab_saga_caller_event(saga_run *e, const dlab_event *event)
{
    const dlab_saga_params *p = e->p;
    const uint32_t n = event->node;
    const bool polls = event->kind == EVENT_POLL;
    job *j = &e->jobs[n];
    if (j->known_ns >= 0) return;
    if (isfinite(p->caller_timeout) && now(e) - j->started_ns > dlab_ns(p->caller_timeout)) return;
    if (e->down) {
        const int64_t wait_ns = spread(e, polls ? p->poll_interval : p->retry_delay);
        postpone(e, dlab_later(e->up_ns - now(e), wait_ns), event);
        return;
    }
    if (polls) {
        e->polls++;
        e->window_polls++;
        trace_call(e, n, SAGA_ASK, false);
        if (!saga_ended(&j->saga)) {
            if (dlab_recording(e->ctx)) dlab_saga_show_reply(e, n, "status");
            plan_poll(e, n);
            return;
        }
    }
    const bool lost = !polls && dlab_saga_fault(e, COIN_CALLBACK, p->callback_loss);
    trace_call(e, n, SAGA_RESULT, lost);
    if (!lost) {
        j->known_ns = now(e);
        dlab_histogram_record(&e->m->result_delay, now(e) - j->ended_ns);
    } else if ((int64_t)event_retries(event) < p->callback_retries)
        plan(e, dlab_ns(p->retry_delay), EVENT_CALLBACK, n, event_retries(event) + 1, 0);
}

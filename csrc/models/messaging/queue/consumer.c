/* The steps of a consumer: receive, work, take effect, answer. See queue.h. */
#include "models/messaging/queue/internal.h"

/* Renew the lock of the message being processed, and do so again after half the visibility timeout. The locks
 * of buffered messages are not renewed, and with ack = before there are none. */
static void renew(queue_run *q, uint32_t node)
{
    consumer *c = &q->consumers[node];
    if (q->p->ack == QUEUE_BEFORE || now(q) - c->began >= dlab_ns(q->p->lock_renewal)) return;
    if (c->faults.pauses == 0) dlab_queue_extend_lock(q, node);
    c->renewal = after(q, q->p->visibility_timeout / 2, RENEW, node, NULL);
}

static int64_t work_time(queue_run *q, const consumer *c)
{
    const double seconds = c->faults.slow * dlab_sample(&q->service, &q->work_rng);
    if (q->p->stuck_time > 0 && !q->was_stuck && now(q) >= dlab_ns(q->p->stuck_at)) {
        q->was_stuck = true;
        return dlab_ns(q->p->stuck_time);
    }
    return dlab_ns(fmin(fmax(seconds, 1e-9), 1e9));
}

static void begin_work(queue_run *q, uint32_t node)
{
    consumer *c = &q->consumers[node];
    if (c->working || c->first == NULL || c->faults.pauses > 0) return;
    const message *m = c->first->copy->message;
    fate *f = fate_of(c->first->copy);
    if (!f->started && m->sent >= q->from) {
        dlab_histogram_record(&q->out->wait, now(q) - m->sent);
        if (m->urgent) dlab_histogram_record(&q->out->urgent_wait, now(q) - m->sent);
    }
    f->started = c->working = true;
    c->began = now(q);
    c->due = now(q) + (q->component != NULL && dlab_queue_skips_service(q, node) ? 0 : work_time(q, c));
    c->work = at(q, c->due, WORKED, node, NULL, 0);
    if (q->bugs.lock_starts_with_work) dlab_queue_extend_lock(q, node);
    if (recording(q)) dlab_queue_show_delivery(q, node, c->first);
    renew(q, node);
}

static void end_work(queue_run *q, uint32_t node, int32_t outcome)
{
    consumer *c = &q->consumers[node];
    dlab_queue_count_attempt(q, node, outcome);
    cancel(q, &c->work);
    cancel(q, &c->renewal);
    c->working = false;
}

static bool fails(queue_run *q, const message *m)
{
    const dlab_queue_settings *p = q->p;
    const int64_t outage_age = now(q) - dlab_ns(p->dependency_fails_at);
    if (m->poison || (outage_age >= 0 && outage_age < dlab_ns(p->dependency_outage))) return true;
    return dlab_coin(q->ctx->chooser, &q->error_rng, dlab_coin_name(DLAB_COIN_OWN, (uint64_t)q->coins++),
                     p->error_probability);
}

static void answer(queue_run *q, uint32_t node, bool failed)
{
    static const uint32_t reactions[] = {
        [QUEUE_REJECTS] = REJECT, [QUEUE_NACKS] = NACK, [QUEUE_SILENT] = CREDIT
    };
    consumer *c = &q->consumers[node];
    delivery *d = c->first;
    const uint32_t kind = q->deletes_on_delivery ? CREDIT : failed ? reactions[q->p->on_failure] : ACK;
    const bool lost = kind != CREDIT && dlab_queue_loses(q, q->p->ack_loss);
    const uint32_t packet = kind == CREDIT ? 0 : trace_send(q, kind, node, q->broker, d->copy->message, lost);
    if (recording(q)) dlab_queue_show_end(q, node, d, false);
    c->first = d->next;
    (void)at(q, arrival_time(q, &c->upstream), lost ? CREDIT : kind, node, d, packet_payload(packet, 0));
}

void dlab_queue_finish_attempt(queue_run *q, uint32_t node, bool failed)
{
    const copy *c = q->consumers[node].first->copy;
    end_work(q, node, failed ? FAILED : fate_of(c)->effects > 0 ? AGAIN : FIRST);
    if (dlab_queue_crashes(q, node, QUEUE_AFTER_EFFECT)) return;
    answer(q, node, failed);
    if (!dlab_queue_crashes(q, node, QUEUE_AFTER_ACK)) begin_work(q, node);
}

static void on_worked(queue_run *q, uint32_t node)
{
    if (q->component != NULL && dlab_queue_continue_attempt(q, node)) return;
    if (dlab_queue_crashes(q, node, QUEUE_BEFORE_EFFECT)) return;
    dlab_queue_finish_attempt(q, node, fails(q, q->consumers[node].first->copy->message));
}

static void on_delivery(queue_run *q, const dlab_event *e)
{
    consumer *c = &q->consumers[e->node];
    delivery *d = event_delivery(e);
    if (!trace_arrival(q, e, q->broker, e->node, d->copy->message, d->incarnation == c->incarnation)) {
        free_delivery(q, d);
        return;
    }
    *(c->first == NULL ? &c->first : &c->last->next) = d;
    c->last = d;
    if (recording(q)) dlab_queue_show_delivery(q, e->node, d);
    begin_work(q, e->node);
}

/* Open or close a consumer's connection. Of its buffer, only the message that it works on remains. */
static void change_connection(queue_run *q, uint32_t node, uint32_t kind)
{
    consumer *c = &q->consumers[node];
    if (kind == EXPEL) dlab_queue_record(q, DLAB_TRACE_NOTE, NOTE_EXPELLED, node, -1, 0, 0);
    for (delivery **rest = c->working ? &c->first->next : &c->first; *rest != NULL;) {
        delivery *d = *rest;
        *rest = d->next;
        if (recording(q)) dlab_queue_show_end(q, node, d, true);
        free_delivery(q, d);
    }
    c->last = c->first;
    c->expelled = kind == EXPEL;
    (void)at(q, arrival_time(q, &c->upstream), kind, node, NULL, ++c->incarnation);
}

/* A consumer that is paused with its connection open sends no heartbeats. */
static void reset_silence_timer(queue_run *q, uint32_t node)
{
    consumer *c = &q->consumers[node];
    cancel(q, &c->silence);
    if (c->faults.pauses == 0 || c->faults.crashes > 0 || q->p->mode == QUEUE_RPC) return;
    if (!dlab_takes_time(&q->p->disconnect_after)) return;
    const int64_t wait = dlab_sample_wait(&q->disconnect_after, &q->silence_rng);
    c->silence = at(q, dlab_later(now(q), wait), SILENCE, node, NULL, 0);
}

void dlab_queue_consumer_step(queue_run *q, const dlab_event *e)
{
    if (e->kind == DELIVER) on_delivery(q, e);
    else if (e->kind == WORKED) on_worked(q, e->node);
    else if (e->kind == SILENCE) change_connection(q, e->node, EXPEL);
    else renew(q, e->node);
}

void dlab_queue_consumer_crash(queue_run *q, uint32_t node, bool begins)
{
    consumer *c = &q->consumers[node];
    record_crash(q, node, begins);
    if (c->working) end_work(q, node, INTERRUPTED);
    change_connection(q, node, begins ? DISCONNECT : CONNECT);
    reset_silence_timer(q, node);
}

void dlab_queue_consumer_pause(queue_run *q, uint32_t node, bool begins)
{
    consumer *c = &q->consumers[node];
    dlab_queue_record(q, begins ? DLAB_TRACE_PAUSE : DLAB_TRACE_WAKE, DLAB_FAULT_PAUSE, node, -1, 0, 0);
    reset_silence_timer(q, node);
    if (c->expelled) change_connection(q, node, CONNECT);
    if (begins) {
        c->paused_at = now(q);
        cancel(q, &c->work);
    } else if (c->working) {
        c->due += now(q) - c->paused_at;
        c->work = at(q, c->due, WORKED, node, NULL, 0);
    } else {
        begin_work(q, node);
    }
}

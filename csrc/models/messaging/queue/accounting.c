/* Measurements, and the final audit of what became of every message. See queue.h. */
#include "models/messaging/queue/internal.h"

void dlab_queue_record(queue_run *q, int32_t type, uint32_t label, uint32_t node, int64_t peer, uint32_t id,
                       uint32_t a)
{
    if (!q->traced) return;
    if (recording(q))
        dlab_queue_show_record(q, &(dlab_record){ now(q), (uint16_t)type, (uint16_t)label, (uint16_t)node,
                                                  (uint16_t)peer, id, a, 0 });
    const dlab_window *window = &q->ctx->trace_window;
    if (window->end > 0 && type != DLAB_TRACE_START && (now(q) < window->begin || now(q) > window->end))
        return;
    const dlab_trace_row row = { dlab_seconds(now(q)), type, label, node, peer, id, a, 0 };
    (void)dlab_emit(q->ctx, TABLE_TRACE, &row);
}

/* Seconds of the measured time since an earlier moment. */
static double measured(const queue_run *q, int64_t since)
{
    const int64_t ns = (now(q) < q->until ? now(q) : q->until) - (since > q->from ? since : q->from);
    return ns > 0 ? dlab_seconds(ns) : 0;
}

/* Follow the largest backlog for drain_time. A message that a consumer has prefetched is still part of it, so
 * it has drained only when the deliveries that emptied the broker have ended; free_delivery counts them. */
static void follow_peak(queue_run *q, int64_t since)
{
    const int64_t size = backlog(q) + q->under_way;
    if (now(q) > q->from && size > q->peak.size) {
        q->peak = (peak_backlog){ .size = size, .time = since };
        q->out->drain_time = NAN;
    }
    if (q->peak.size == 0 || q->peak.has_left_broker || backlog(q) > 0) return;
    q->peak.has_left_broker = true;
    q->peak.deliveries = q->deliveries;
    q->peak.unfinished = q->under_way;
    if (q->under_way == 0) q->out->drain_time = dlab_seconds(since - q->peak.time);
}

void dlab_queue_count_time(queue_run *q, int64_t since)
{
    dlab_queue_metrics *out = q->out;
    q->load.backlog = backlog(q);
    q->load.in_flight = q->count[LOCKED];
    q->load.dead_letters = q->count[DEAD];
    dlab_ratio_add(&out->queue_length, (double)backlog(q), measured(q, since));
    if (now(q) > q->from && backlog(q) > out->backlog_max) out->backlog_max = backlog(q);
    follow_peak(q, since);
    while (now(q) >= q->intervals.end)
        if (dlab_intervals_next(&q->intervals)) return;
}

static inline void count_first_effect(queue_run *q, const copy *c)
{
    const message *m = c->message;
    const int64_t latency = now(q) - m->sent;
    uint32_t *newest = &q->subscriptions[c->subscription].newest[m->session];
    if (q->intervals.end < INT64_MAX) dlab_histogram_record(&q->load.latency, latency);
    if (m->sent >= q->from) {
        dlab_histogram_record(&q->out->latency, latency);
        dlab_ratio_add(&q->out->inversions, m->id < *newest, 1);
        dlab_ratio_add(&q->out->late, latency > dlab_ns(q->p->deadline), 1);
    }
    if (m->id > *newest) *newest = m->id;
}

void dlab_queue_count_late_effect(queue_run *q, const copy *c, uint32_t node)
{
    const bool first = fate_of(c)->effects++ == 0, useful = first && q->p->mode != QUEUE_RPC;
    q->load.goodput.num += useful;
    q->out->goodput.num += useful && measuring(q);
    if (first) count_first_effect(q, c);
    q->totals[node].effects++;
}

void dlab_queue_count_attempt(queue_run *q, uint32_t node, int32_t outcome)
{
    const consumer *by = &q->consumers[node];
    const copy *c = by->first->copy;
    const message *m = c->message;
    const bool effect = outcome == FIRST || outcome == AGAIN;
    /* A reply is useful if its caller still waits for it. */
    const bool useful =
        q->p->mode == QUEUE_RPC ? effect && m->awaited && m->attempt == c->attempt : outcome == FIRST;
    q->load.goodput.num += useful;
    q->out->goodput.num += useful && measuring(q);
    dlab_ratio_add(&q->out->wasted_work, !useful, measured(q, by->began));
    if (outcome == FIRST) count_first_effect(q, c);
    if (effect) note(q, NOTE_EFFECT, node, m);
    fate_of(c)->effects += effect;
    q->totals[node].effects += effect;
    if (recording(q)) dlab_queue_show_attempt(q, node, outcome);
    if (q->component != NULL) dlab_queue_attempt_ended(q, node, outcome, useful);
    if (!dlab_wants(q->ctx, TABLE_ATTEMPTS)) return;
    const attempts_row row = { m->id,
                               node,
                               m->session,
                               by->first->receipt,
                               dlab_seconds(m->sent),
                               dlab_seconds(by->began),
                               dlab_seconds(now(q)),
                               outcome };
    (void)dlab_emit(q->ctx, TABLE_ATTEMPTS, &row);
}

/* Count the waiting and locked copies that the broker's own structures lead to. This empties the heaps. */
static int64_t reachable(queue_run *q)
{
    int64_t found = 0;
    for (uint32_t node = 0; node < q->broker; node++)
        for (const copy *c = q->connections[node].locks; c != NULL; c = c->next) found++;
    for (uint32_t k = 0; k < q->subscription_count; k++) {
        subscription *s = &q->subscriptions[k];
        while (!dlab_step(q->ctx, 1) && dlab_queue_take(s) != NULL) found++;
        for (int64_t i = 0; i < q->p->sessions; i++)
            for (const copy *c = s->sessions[i].first; c != NULL; c = c->behind) found += c->state == BLOCKED;
    }
    return found;
}

static void audit_copies(queue_run *q)
{
    dlab_queue_metrics *out = q->out;
    int64_t *const accounts[STATES] = {
        [DELAYED] = &out->delayed,   [BLOCKED] = &out->waiting,   [READY] = &out->waiting,
        [LOCKED] = &out->in_flight,  [DEAD] = &out->dead_letters, [ACKED] = &out->acknowledged,
        [REDRIVEN] = &out->redriven, [EXPIRED] = &out->expired,   [DROPPED] = &out->dropped
    };
    for (const copy *c = q->copies; c != NULL && !dlab_step(q->ctx, 1); c = c->older) {
        ++*accounts[c->state];
        out->overdue_locks += c->state == LOCKED && is_overdue(q, c);
        fate_of(c)->kept |= c->state <= DEAD;
        fate_of(c)->acked |= c->state == ACKED;
        if (q->p->ack == QUEUE_BEFORE && c->receipt > 1) dlab_break(&out->invariants, QUEUE_AT_MOST_ONCE);
        if (c->state == DELAYED && !dlab_matches(&q->scheduler, c->timer))
            dlab_break(&out->invariants, QUEUE_CONSERVED);
    }
    if (reachable(q) != out->waiting + out->in_flight) dlab_break(&out->invariants, QUEUE_CONSERVED);
}

static void audit_fate(queue_run *q, const message *m, const fate *f)
{
    dlab_queue_metrics *out = q->out;
    const bool gone = f->effects == 0 && !f->kept && f->at_consumers == 0;
    if (gone && f->acked && q->p->ack == QUEUE_AFTER) dlab_break(&out->invariants, QUEUE_AT_LEAST_ONCE);
    if (m->sent < q->from) return;
    dlab_ratio_add(&out->never, f->effects == 0, 1);
    dlab_ratio_add(&out->once, f->effects == 1, 1);
    dlab_ratio_add(&out->duplicated, f->effects > 1, 1);
    dlab_ratio_add(&out->lost_share, gone && m->confirmed, 1);
    dlab_ratio_add(&out->dead_letter_share, f->was_dead, 1);
    dlab_ratio_add(&out->deliveries, f->deliveries, 1);
    out->lost += gone && m->confirmed;
    out->duplicates += f->effects > 1 ? f->effects - 1 : 0;
    out->good_dead_letters += f->was_dead && !m->poison;
}

void dlab_queue_report(queue_run *q)
{
    dlab_queue_metrics *out = q->out;
    audit_copies(q);
    for (const message *m = q->messages; m != NULL && !dlab_step(q->ctx, q->subscription_count);
         m = m->older) {
        dlab_ratio_add(&out->success_ratio, m->confirmed, m->sent >= q->from);
        out->sent += m->sent >= q->from;
        dlab_ratio_add(&out->unanswered, !m->ended, m->sent >= q->from);
        for (uint32_t k = 0; k < q->subscription_count; k++)
            if (m->fates[k].matches) audit_fate(q, m, &m->fates[k]);
    }
    double busy = out->wasted_work.den;
    for (uint32_t node = 0; node < q->broker; node++) {
        if (q->consumers[node].working) busy += measured(q, q->consumers[node].began);
        if (dlab_emit(q->ctx, TABLE_CONSUMERS, &q->totals[node])) return;
    }
    out->goodput.den = dlab_seconds(q->until - q->from);
    /* fmax: rounding must not take it above 1 */
    out->utilisation = (dlab_ratio){ busy, fmax(busy, out->goodput.den * q->broker) };
    out->lost_per_crash =
        (dlab_ratio){ out->crash_count > 0 ? (double)out->lost : 0, (double)out->crash_count };
    out->duplicates_per_crash =
        (dlab_ratio){ out->crash_count > 0 ? (double)out->duplicates : 0, (double)out->crash_count };
}

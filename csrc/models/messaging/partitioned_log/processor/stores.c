/* See processor.h. The steps of the broker and of the sink. */
#include "models/messaging/partitioned_log/processor/internal.h"

static void reply(dlab_outputs *out, const dlab_message *m, bool accepted, uint32_t offset)
{
    dlab_send(out, m->from, accepted ? DLAB_LOG_TXN_OK : DLAB_LOG_TXN_FENCED, offset, m->b, m->body,
              m->length);
}

/* Is a request later than all others of its sender? It is then remembered. */
static bool is_new(dlab_processor_ticket *all, const dlab_message *m)
{
    dlab_processor_ticket ticket, *last = &all[m->from];
    memcpy(&ticket, m->body, sizeof ticket);
    if (ticket.session < last->session ||
        (ticket.session == last->session && ticket.request <= last->request))
        return false;
    *last = ticket;
    return true;
}

static void stores_save(dlab_outputs *out) { dlab_persist(out, 0, sizeof(dlab_processor_broker), false, 0); }

/* No marker is outstanding any more: the offset of a committed transaction counts from now on. */
static void complete(dlab_processor_broker *s, dlab_outputs *out)
{
    const uint32_t waiter = s->waiter;
    if (dlab_txn_complete(&s->txn)) s->offset = s->pending;
    s->pending = s->offset;
    s->waiter = 0;
    stores_save(out);
    if (waiter > 0)
        dlab_send(out, waiter - 1, DLAB_LOG_TXN_OK, s->offset, s->txn.epoch, &s->last[waiter - 1],
                  sizeof(dlab_processor_ticket));
}

/* Carry out the decision, if there is one. Only a topic understands markers. */
static void conclude(const dlab_processor_rules *r, dlab_processor_broker *s, dlab_outputs *out)
{
    dlab_cancel_timer(out, DLAB_LOG_TIMER_TRANSACTION);
    if (!dlab_txn_is_ending(&s->txn) || r->x.p.sink != DLAB_PROCESSOR_TOPIC) {
        complete(s, out);
        return;
    }
    s->marker_epoch = s->txn.epoch;
    stores_save(out);
    const bool commits = s->txn.phase == DLAB_TXN_COMMITTING;
    dlab_send(out, r->sink, commits ? DLAB_LOG_COMMIT_MARKER : DLAB_LOG_ABORT_MARKER, 0, s->marker_epoch,
              NULL, 0);
}

static void arm(const dlab_processor_rules *r, dlab_outputs *out)
{
    const int64_t timeout_ns = dlab_ns(r->x.txn.transaction_timeout);
    dlab_set_timer(out, DLAB_LOG_TIMER_TRANSACTION, timeout_ns,
                   timeout_ns + dlab_ns(r->x.txn.transaction_scan));
}

static void serve(const dlab_processor_rules *r, dlab_processor_broker *s, const dlab_message *m,
                  dlab_outputs *out)
{
    const uint32_t epoch = (uint32_t)m->b, records = (uint32_t)r->x.p.input_records;
    uint32_t offset = m->a;
    bool accepted = false, concludes = false;
    if (m->kind == DLAB_LOG_ASK_INIT) {
        concludes = epoch == 0 || s->owner == m->from;
        if (concludes) {
            s->owner = m->from;
            dlab_txn_fence(&s->txn);
        }
    } else if (m->kind == DLAB_LOG_ASK_READ) {
        accepted = true;
        if (offset > s->passed) s->passed = offset;
        offset = records - offset < r->x.batch ? records : offset + r->x.batch;
    } else if (m->kind != DLAB_LOG_ASK_COMMIT) {
        accepted = dlab_txn_add(&s->txn, epoch);
        if (accepted && m->kind == DLAB_LOG_ASK_BEGIN) arm(r, out);
        if (accepted && m->kind == DLAB_LOG_ASK_OFFSETS) s->pending = offset;
    } else if (r->x.transactional) {
        concludes = dlab_txn_end(&s->txn, epoch, true);
    } else {
        accepted = epoch == s->txn.epoch; /* here the epoch is the generation of the group */
        if (accepted) s->offset = offset;
    }
    if (concludes) {
        s->waiter = m->from + 1u;
        conclude(r, s, out);
    } else {
        stores_save(out);
        reply(out, m, accepted, offset);
    }
}

void dlab_processor_broker_step(const dlab_processor_rules *r, dlab_processor_broker *s, const dlab_input *in,
                                dlab_outputs *out)
{
    const dlab_message *m = in->message;
    if (in->kind == DLAB_ON_START) {
        s->txn.unfenced = r->x.unfenced;
        if (s->txn.phase == DLAB_TXN_ONGOING) arm(r, out);
        if (dlab_txn_is_ending(&s->txn)) conclude(r, s, out);
    } else if (in->kind == DLAB_ON_TIMER) {
        if (dlab_txn_fence(&s->txn)) conclude(r, s, out);
    } else if (in->kind == DLAB_ON_MESSAGE && m->from == r->sink) {
        if (dlab_txn_is_ending(&s->txn) && m->b == s->marker_epoch) complete(s, out);
    } else if (in->kind == DLAB_ON_MESSAGE && is_new(s->last, m)) {
        serve(r, s, m, out);
    }
}

static void take_effect(const dlab_processor_rules *r, dlab_processor_sink *s, uint32_t record)
{
    if (s->records[record].done && r->x.p.sink != DLAB_PROCESSOR_IDEMPOTENT) s->repeats++;
    s->records[record].done = true;
    while (s->prefix < r->x.p.input_records && s->records[s->prefix].done) s->prefix++;
}

static void mark(const dlab_processor_rules *r, dlab_processor_sink *s, const dlab_message *m)
{
    if (m->b <= s->txn.epoch) return;
    s->txn.epoch = (uint32_t)m->b;
    for (uint32_t k = s->low; k < s->high; k++)
        for (; s->records[k].pending > 0; s->records[k].pending--)
            if (m->kind == DLAB_LOG_COMMIT_MARKER) take_effect(r, s, k);
    s->low = s->high = 0;
}

static void write_result(const dlab_processor_rules *r, dlab_processor_sink *s, const dlab_message *m,
                         dlab_outputs *out)
{
    const bool topic = r->x.p.sink == DLAB_PROCESSOR_TOPIC;
    if (topic && !is_new(s->last, m)) return; /* the idempotent producer */
    const bool accepted = !dlab_txn_is_fenced(&s->txn, (uint32_t)m->b);
    reply(out, m, accepted, m->a);
    if (!accepted) return;
    if (topic && r->x.transactional && r->x.txn.isolation == DLAB_TXN_READ_COMMITTED) {
        s->records[m->a].pending++;
        if (s->high == 0 || m->a < s->low) s->low = m->a;
        if (m->a >= s->high) s->high = m->a + 1;
    } else {
        take_effect(r, s, m->a);
    }
}

void dlab_processor_sink_step(const dlab_processor_rules *r, dlab_processor_sink *s, const dlab_input *in,
                              dlab_outputs *out)
{
    if (in->kind != DLAB_ON_MESSAGE) {
        s->txn.unfenced = r->x.unfenced;
    } else if (in->message->kind == DLAB_LOG_ASK_WRITE) {
        write_result(r, s, in->message, out);
    } else {
        mark(r, s, in->message);
        reply(out, in->message, true, 0);
    }
}

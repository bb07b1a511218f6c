/* Multi-Paxos: acceptors. One promise holds for all entries. */
#include "models/consensus/paxos/log.h"

static void acceptor_answer(const log_step_context *t, unsigned kind, uint64_t b)
{
    dlab_send(t->out, t->in->message->from, kind, paxos_ballot(t->in->message), b, NULL, 0);
}

static void save_ballot(const log_step_context *t)
{
    dlab_persist(t->out, 0, sizeof t->log->ballot, false, 0);
}

/* Send a promise with the snapshot and every vote after it. */
static void promise(const log_step_context *t)
{
    unsigned char *body = t->out->bytes + t->out->bytes_max - t->c->durable; /* scratch space at the end */
    log_promise *head = (log_promise *)(void *)body;
    uint32_t size = (uint32_t)sizeof *head + t->c->machine_bytes;
    *head = (log_promise){ .count = 0 };
    memcpy(head + 1, t->machine, t->c->machine_bytes);
    for (uint32_t i = t->log->applied + 1; i <= t->log->applied + t->c->window; i++) {
        const paxos_entry *e = log_at(t, i);
        if (e->index != i) continue;
        memcpy(body + size, e, sizeof *e);
        size += (uint32_t)sizeof *e;
        head->count++;
    }
    dlab_send(t->out, t->in->message->from, DLAB_PAXOS_LOG_PROMISE, t->log->ballot, t->log->applied, body,
              size);
}

/* During a lease, only its holder gets a promise. Other proposers get no reply, since a refusal would only
 * make them retry. */
static void acceptor_take_prepare(const log_step_context *t, const dlab_message *m)
{
    if (t->in->now < t->live->until && m->from + 1u != t->live->leader) return;
    if (paxos_ballot(m) < t->log->ballot) {
        acceptor_answer(t, DLAB_PAXOS_REFUSED, t->log->ballot);
        return;
    }
    t->log->ballot = paxos_ballot(m);
    save_ballot(t);
    promise(t);
}

static void acceptor_take_accept(const log_step_context *t, const dlab_message *m)
{
    const bool forgets = t->c->bug == DLAB_PAXOS_FORGETS_PROMISE;
    const uint32_t index = paxos_index(m);
    if (paxos_ballot(m) < t->log->ballot && !forgets) {
        acceptor_answer(t, DLAB_PAXOS_REFUSED, t->log->ballot);
        return;
    }
    if (index > t->log->applied + t->c->window) {
        acceptor_answer(t, DLAB_PAXOS_BEHIND, t->log->applied);
        return;
    }
    if (paxos_ballot(m) > t->log->ballot) {
        t->log->ballot = paxos_ballot(m);
        save_ballot(t);
    }
    if (index > t->log->applied) { /* otherwise this entry is already chosen */
        paxos_entry *e = log_at(t, index);
        memcpy(e, m->body, sizeof *e);
        dlab_persist(t->out, (size_t)((unsigned char *)e - (unsigned char *)t->log), sizeof *e, false, 0);
    }
    acceptor_answer(t, DLAB_PAXOS_LOG_ACCEPTED, index);
}

/* A snapshot holds only chosen entries, so it is accepted from any ballot. */
static void take_snapshot(const log_step_context *t, const dlab_message *m)
{
    if (paxos_index(m) <= t->log->applied) return;
    t->log->applied = paxos_index(m);
    memcpy(t->machine, m->body, t->c->machine_bytes);
    dlab_persist(t->out, 0, t->c->ring_offset, false, 0);
}

static void renew_lease(const log_step_context *t, const dlab_message *m)
{
    if (paxos_ballot(m) < t->log->ballot) {
        acceptor_answer(t, DLAB_PAXOS_REFUSED, t->log->ballot);
        return;
    }
    t->live->leader = m->from + 1u;
    t->live->until = t->in->now + dlab_ns(t->c->p.lease);
    acceptor_answer(t, DLAB_PAXOS_LEASE, paxos_round(m));
}

void dlab_paxos_log_acceptor_step(const log_step_context *t)
{
    const dlab_message *m = t->in->message;
    if (t->in->kind == DLAB_ON_START && t->in->restarted &&
        t->c->p.lease > 0) /* it may have granted a lease */
        t->live->until = t->in->now + dlab_ns(t->c->p.lease);
    if (t->in->kind != DLAB_ON_MESSAGE) return;
    switch (m->kind) {
    case DLAB_PAXOS_PREPARE: acceptor_take_prepare(t, m); return;
    case DLAB_PAXOS_LOG_ACCEPT: acceptor_take_accept(t, m); return;
    case DLAB_PAXOS_SNAPSHOT: take_snapshot(t, m); return;
    case DLAB_PAXOS_HEARTBEAT: renew_lease(t, m); return;
    default: return;
    }
}

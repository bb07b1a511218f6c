/* Multi-Paxos: acceptors. One promise holds for all entries. */
#include "models/consensus/paxos/log.h"

static void acceptor_answer(const log_step_context *step, unsigned kind, uint64_t b)
{
    dlab_send(step->out, step->in->message->from, kind, paxos_ballot(step->in->message), b, NULL, 0);
}

static void save_ballot(const log_step_context *step)
{
    dlab_persist(step->out, 0, sizeof step->log->ballot, false, 0);
}

/* Send a promise with the snapshot and every vote after it. */
static void promise(const log_step_context *step)
{
    unsigned char *body =
        step->out->bytes + step->out->bytes_max - step->group->durable; /* scratch space at the end */
    log_promise *head = (log_promise *)(void *)body;
    uint32_t size = (uint32_t)sizeof *head + step->group->machine_bytes;
    *head = (log_promise){ .count = 0 };
    memcpy(head + 1, step->machine, step->group->machine_bytes);
    for (uint32_t i = step->log->applied + 1; i <= step->log->applied + step->group->window; i++) {
        const paxos_entry *e = log_at(step, i);
        if (e->index != i) continue;
        memcpy(body + size, e, sizeof *e);
        size += (uint32_t)sizeof *e;
        head->count++;
    }
    dlab_send(step->out, step->in->message->from, DLAB_PAXOS_LOG_PROMISE, step->log->ballot,
              step->log->applied, body, size);
}

/* During a lease, only its holder gets a promise. Other proposers get no reply, since a refusal would only
 * make them retry. */
static void acceptor_take_prepare(const log_step_context *step, const dlab_message *m)
{
    if (step->in->now < step->live->until && m->from + 1u != step->live->leader) return;
    if (paxos_ballot(m) < step->log->ballot) {
        acceptor_answer(step, DLAB_PAXOS_REFUSED, step->log->ballot);
        return;
    }
    step->log->ballot = paxos_ballot(m);
    save_ballot(step);
    promise(step);
}

static void acceptor_take_accept(const log_step_context *step, const dlab_message *m)
{
    const bool forgets = step->group->bug == DLAB_PAXOS_FORGETS_PROMISE;
    const uint32_t index = paxos_index(m);
    if (paxos_ballot(m) < step->log->ballot && !forgets) {
        acceptor_answer(step, DLAB_PAXOS_REFUSED, step->log->ballot);
        return;
    }
    if (index > step->log->applied + step->group->window) {
        acceptor_answer(step, DLAB_PAXOS_BEHIND, step->log->applied);
        return;
    }
    if (paxos_ballot(m) > step->log->ballot) {
        step->log->ballot = paxos_ballot(m);
        save_ballot(step);
    }
    if (index > step->log->applied) { /* otherwise this entry is already chosen */
        paxos_entry *e = log_at(step, index);
        memcpy(e, m->body, sizeof *e);
        dlab_persist(step->out, (size_t)((unsigned char *)e - (unsigned char *)step->log), sizeof *e, false,
                     0);
    }
    acceptor_answer(step, DLAB_PAXOS_LOG_ACCEPTED, index);
}

/* A snapshot holds only chosen entries, so it is accepted from any ballot. */
static void take_snapshot(const log_step_context *step, const dlab_message *m)
{
    if (paxos_index(m) <= step->log->applied) return;
    step->log->applied = paxos_index(m);
    memcpy(step->machine, m->body, step->group->machine_bytes);
    dlab_persist(step->out, 0, step->group->ring_offset, false, 0);
}

static void renew_lease(const log_step_context *step, const dlab_message *m)
{
    if (paxos_ballot(m) < step->log->ballot) {
        acceptor_answer(step, DLAB_PAXOS_REFUSED, step->log->ballot);
        return;
    }
    step->live->leader = m->from + 1u;
    step->live->until = step->in->now + dlab_ns(step->group->params.lease);
    acceptor_answer(step, DLAB_PAXOS_LEASE, paxos_round(m));
}

void dlab_paxos_log_acceptor_step(const log_step_context *step)
{
    const dlab_message *m = step->in->message;
    if (step->in->kind == DLAB_ON_START && step->in->restarted &&
        step->group->params.lease > 0) /* it may have granted a lease */
        step->live->until = step->in->now + dlab_ns(step->group->params.lease);
    if (step->in->kind != DLAB_ON_MESSAGE) return;
    switch (m->kind) {
    case DLAB_PAXOS_PREPARE: acceptor_take_prepare(step, m); return;
    case DLAB_PAXOS_LOG_ACCEPT: acceptor_take_accept(step, m); return;
    case DLAB_PAXOS_SNAPSHOT: take_snapshot(step, m); return;
    case DLAB_PAXOS_HEARTBEAT: renew_lease(step, m); return;
    default: return;
    }
}

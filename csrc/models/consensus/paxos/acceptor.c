/* Paxos: acceptors. "An acceptor can ignore any request, prepare or accept, without compromising safety"
 * (Paxos Made Simple, section 2.2); these say what they have promised instead, so that a proposer need not
 * wait for a timeout. */
#include "models/consensus/paxos/internal.h"

static void answer(const step_context *step, unsigned kind, uint64_t b)
{
    dlab_send(step->out, step->in->message->from, kind, paxos_ballot(step->in->message), b, NULL, 0);
}

/* "If an acceptor receives a prepare request with number n greater than that of any prepare request to which
 * it has already responded, then it responds to the request with a promise not to accept any more proposals
 * numbered less than n and with the highest-numbered proposal (if any) that it has accepted" (section 2.2).
 * A request that arrives twice is answered twice. */
static void take_prepare(const step_context *step, paxos_acceptor *s, uint32_t ballot)
{
    if (ballot < s->promised) {
        answer(step, DLAB_PAXOS_REFUSED, s->promised);
        return;
    }
    if (ballot > s->promised) {
        s->promised = ballot;
        dlab_persist(step->out, 0, sizeof *s, false, 0);
    }
    if (s->voted == 0) answer(step, DLAB_PAXOS_PROMISE, 0);
    else
        dlab_send(step->out, step->in->message->from, DLAB_PAXOS_REPORT, ballot, s->value, &s->voted,
                  sizeof s->voted);
}

/* "If an acceptor receives an accept request for a proposal numbered n, it accepts the proposal unless it has
 * already responded to a prepare request having a number greater than n." */
static void take_accept(const step_context *step, paxos_acceptor *s, uint32_t ballot, uint64_t value)
{
    const uint32_t least = step->group->bug == DLAB_PAXOS_FORGETS_PROMISE ? s->voted : s->promised;
    if (ballot < least) {
        answer(step, DLAB_PAXOS_REFUSED, s->promised);
        return;
    }
    if (ballot > s->promised) s->promised = ballot;
    s->voted = ballot;
    s->value = value;
    dlab_persist(step->out, 0, sizeof *s, false, 0);
    dlab_remark(step->out, DLAB_PAXOS_NOTE_VOTE, (uint32_t)value, ballot);
    answer(step, DLAB_PAXOS_ACCEPTED, value);
}

void dlab_paxos_acceptor_step(const step_context *step, paxos_acceptor *s)
{
    const dlab_message *m = step->in->message;
    if (step->in->kind != DLAB_ON_MESSAGE) return;
    if (m->kind == DLAB_PAXOS_PREPARE) take_prepare(step, s, paxos_ballot(m));
    else if (m->kind == DLAB_PAXOS_ACCEPT) take_accept(step, s, paxos_ballot(m), paxos_value(m));
}

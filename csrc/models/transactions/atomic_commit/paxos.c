/* Paxos Commit. Each vote is the proposal of ballot 0 in an instance of Paxos of its own. An acceptor takes
 * the yes votes of all instances with one write and reports them in one message, as Gray and Lamport suggest.
 * So the instances move together: ballot 0 can only choose to commit, and one later ballot serves them all.
 *
 * The coordinator only counts the reports. If it is silent, a participant in doubt runs a ballot itself, and
 * proposes to abort unless an acceptor has accepted something. */
#include "models/transactions/atomic_commit/internal.h"

enum { ROUND = 64 }; /* a ballot is a round times this, plus the node that runs it */

static uint32_t majority(const step_context *t) { return t->rules->coordinators / 2 + 1; }
static uint32_t rank_of(const step_context *t, uint32_t node)
{
    return node == 0 ? 0 : node - t->rules->participants;
}

static uint64_t acceptors(const step_context *t, uint32_t first, uint32_t count)
{
    uint64_t nodes = 0;
    for (uint32_t k = 0; k < count; k++)
        nodes |= bit(dlab_atomic_commit_coordinator(t->rules, (first + k) % t->rules->coordinators));
    return nodes;
}

uint64_t dlab_atomic_commit_first_acceptors(const step_context *t)
{
    return acceptors(t, rank_of(t, t->record->coordinator),
                     t->rules->thrifty ? majority(t) : t->rules->coordinators);
}

/* --- Acceptors */

static void count_acceptance(const step_context *t, uint32_t acceptor)
{
    if (t->record->state != IS_COLLECTING) return;
    t->work->highest |= UINT32_C(1) << rank_of(t, acceptor);
    if ((uint32_t)__builtin_popcount(t->work->highest) >= majority(t))
        dlab_atomic_commit_coordinator_decides(t, IS_COMMITTED, 0);
}

static void accept_value(const step_context *t, uint32_t ballot, uint32_t value)
{
    t->record->promised = t->record->voted = ballot;
    t->record->accepted = (uint8_t)value;
    dlab_atomic_commit_log(t, LOG_ACCEPTANCE, !t->rules->bugs.decision_not_logged);
}

static void on_yes(const step_context *t, const dlab_message *m)
{
    if (t->record->promised > 0 || t->record->accepted != 0 ||
        dlab_atomic_commit_is_decided(t->record->state))
        return;
    t->work->heard |= bit(m->from);
    if (t->work->heard != participants(t)) return;
    accept_value(t, 0, IS_COMMITTED);
    if (vote_coordinator(m) == t->node) count_acceptance(t, t->node);
    else send_to(t, vote_coordinator(m), MESSAGE_ACCEPTED, 0);
}

static void on_ballot(const step_context *t, const dlab_message *m)
{
    dlab_atomic_commit_record *r = t->record;
    commit_vote vote = { r->voted, r->accepted };
    if (dlab_atomic_commit_is_decided(r->state)) {
        send_to(t, m->from, message_for(r->state), 0);
    } else if (message_ballot(m) < r->promised) {
        send_to(t, m->from, MESSAGE_REFUSAL, r->promised);
    } else if (m->kind == MESSAGE_BALLOT) {
        r->promised = message_ballot(m);
        dlab_atomic_commit_log(t, LOG_PROMISE, true);
        dlab_send(t->out, m->from, MESSAGE_PROMISE, t->id, message_ballot(m), &vote, sizeof vote);
    } else {
        memcpy(&vote, m->body, sizeof vote);
        accept_value(t, vote.ballot, vote.value);
        send_to(t, m->from, MESSAGE_ACCEPTED, message_ballot(m));
    }
}

void dlab_atomic_commit_acceptor_receives(const step_context *t, const dlab_message *m)
{
    if (m->kind == MESSAGE_YES) on_yes(t, m);
    else if (m->kind == MESSAGE_ACCEPTED) count_acceptance(t, m->from);
    else if (m->kind == MESSAGE_BALLOT || m->kind == MESSAGE_PROPOSAL) on_ballot(t, m);
    else dlab_atomic_commit_coordinator_receives(t, m);
}

/* --- A participant that finishes the transaction */

void dlab_atomic_commit_proposer_begins(const step_context *t)
{
    commit_work *w = t->work;
    const uint32_t last = w->refused > t->record->promised ? w->refused : t->record->promised;
    t->record->promised = (last / ROUND + 1) * ROUND + t->node;
    dlab_atomic_commit_log(t, LOG_PROMISE, true); /* no ballot is used twice, even after a restart */
    w->heard = w->highest = w->value = 0;
    send_to_all(t, acceptors(t, 0, t->rules->coordinators), MESSAGE_BALLOT, t->record->promised);
    await(t, FOR_PROMISES, 1);
}

static void propose(const step_context *t)
{
    if (t->work->value == 0) t->work->value = IS_ABORTED;
    const commit_vote vote = { t->record->promised, t->work->value };
    for (uint32_t k = 0; k < t->rules->coordinators; k++)
        dlab_send(t->out, dlab_atomic_commit_coordinator(t->rules, k), MESSAGE_PROPOSAL, t->id, vote.ballot,
                  &vote, sizeof vote);
    t->work->heard = 0;
    t->work->waits = FOR_QUORUM;
}

void dlab_atomic_commit_proposer_receives(const step_context *t, const dlab_message *m)
{
    commit_work *w = t->work;
    if (m->kind == MESSAGE_REFUSAL) {
        if (message_ballot(m) > w->refused) w->refused = message_ballot(m);
        return;
    }
    if (message_ballot(m) != t->record->promised ||
        w->waits != (m->kind == MESSAGE_PROMISE ? FOR_PROMISES : FOR_QUORUM))
        return;
    if (m->kind == MESSAGE_PROMISE) {
        commit_vote vote;
        memcpy(&vote, m->body, sizeof vote);
        if (vote.value != 0 && vote.ballot >= w->highest) {
            w->highest = vote.ballot;
            w->value = (uint8_t)vote.value;
        }
    }
    w->heard |= bit(m->from);
    if ((uint32_t)__builtin_popcountll(w->heard) < majority(t)) return;
    if (m->kind == MESSAGE_PROMISE) propose(t);
    else dlab_atomic_commit_participant_decides(t, w->value);
}

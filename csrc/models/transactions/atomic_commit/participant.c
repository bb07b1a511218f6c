/* A participant: its vote, the lock on the hot row, and how it learns the outcome. */
#include "models/transactions/atomic_commit/internal.h"

static void prepare(const step_context *t)
{
    t->record->state = IS_PREPARED;
    if (t->record->flag) t->head->holder = t->id + 1;
    dlab_atomic_commit_log(t, IS_PREPARED, !t->rules->bugs.prepare_not_forced);
    dlab_apply(t->out, IS_PREPARED, t->id, t->record->flag);
    send_to_all(t,
                runs(t, COMMIT_PAXOS) ? dlab_atomic_commit_first_acceptors(t) : bit(t->record->coordinator),
                MESSAGE_YES, t->record->coordinator);
    if (runs(t, COMMIT_THREE_PHASE)) dlab_atomic_commit_backup_waits(t);
    else await(t, FOR_NOTHING, 1);
}

static void queue_up(const step_context *t)
{
    commit_head *h = t->head;
    if (h->first == 0) h->first = t->id + 1;
    else t->works[h->last - 1].next = t->id + 1;
    h->last = t->id + 1;
    dlab_remark(t->out, NOTE_WAITS, t->id, 0);
    await(t, FOR_LOCK, 1);
}

/* The hot row goes to the first transaction that still waits for it. */
static void unlock(const step_context *t)
{
    commit_head *h = t->head;
    if (h->holder != t->id + 1) return;
    h->holder = 0;
    while (h->first != 0 && h->holder == 0) {
        const step_context next = context_for(t, h->first - 1);
        h->first = next.work->next;
        next.work->next = 0;
        if (next.work->waits == FOR_LOCK) prepare(&next);
    }
}

/* Record an outcome that this participant has decided. It must be forced before another node can rely on
 * it. */
static void settle(const step_context *t, unsigned outcome, bool forced)
{
    t->record->state = (uint8_t)outcome;
    dlab_atomic_commit_log(t, outcome, forced);
    dlab_apply(t->out, outcome, t->id, 0);
    stop_waiting(t);
}

void dlab_atomic_commit_participant_decides(const step_context *t, unsigned outcome)
{
    settle(t, outcome, !runs(t, COMMIT_PAXOS));
    send_to_all(t, participants(t) | bit(t->record->coordinator), message_for(outcome), 0);
    unlock(t);
}

static void on_prepare(const step_context *t, const dlab_message *m)
{
    if (t->record->state == IS_ABORTED) send_to(t, m->from, MESSAGE_NO, 0);
    if (t->record->state != IS_UNKNOWN || t->work->waits == FOR_LOCK) return;
    t->record->coordinator = (uint8_t)m->from;
    t->record->flag = needs_hot_row(m);
    if (must_vote_no(m, t->node)) {
        settle(t, IS_ABORTED, needs_ack(t, IS_ABORTED));
        send_to(t, m->from, MESSAGE_NO, 0);
    } else if (t->record->flag && t->head->holder != 0) {
        queue_up(t);
    } else {
        prepare(t);
    }
}

static void on_outcome(const step_context *t, const dlab_message *m)
{
    const unsigned told = outcome_of(m->kind);
    if (!dlab_atomic_commit_is_decided(t->record->state)) {
        /* A participant that knows nothing of a transaction has no changes to commit. */
        const unsigned outcome = t->record->state == IS_UNKNOWN ? IS_ABORTED : told;
        t->record->state = (uint8_t)outcome;
        dlab_apply(t->out, outcome, t->id, 0);
        dlab_atomic_commit_log(t, outcome, needs_ack(t, outcome));
        stop_waiting(t);
    }
    if (needs_ack(t, told) && !dlab_atomic_commit_is_participant(t->rules, m->from))
        send_to(t, m->from, MESSAGE_ACK, 0);
    unlock(t);
}

/* Cooperative termination: a participant that has not voted may still abort, which unblocks the others. */
static void on_question(const step_context *t, const dlab_message *m)
{
    if (t->record->state == IS_UNKNOWN) settle(t, IS_ABORTED, true);
    if (dlab_atomic_commit_is_decided(t->record->state))
        send_to(t, m->from, message_for(t->record->state), 0);
    else if (runs(t, COMMIT_THREE_PHASE)) dlab_atomic_commit_backup_receives(t, m);
}

void dlab_atomic_commit_participant_receives(const step_context *t, const dlab_message *m)
{
    if (m->kind == MESSAGE_PREPARE) on_prepare(t, m);
    else if (m->kind == MESSAGE_COMMIT || m->kind == MESSAGE_ABORT) on_outcome(t, m);
    else if (m->kind == MESSAGE_INQUIRY || m->kind == MESSAGE_TAKEOVER) on_question(t, m);
    else if (!dlab_atomic_commit_in_doubt(t->record->state)) return;
    else if (runs(t, COMMIT_PAXOS)) dlab_atomic_commit_proposer_receives(t, m);
    else dlab_atomic_commit_backup_receives(t, m);
}

/* Try to find the outcome. If the last attempt has found none, the participant is blocked. */
static void terminate(const step_context *t)
{
    const int32_t whom = t->rules->termination;
    if (runs(t, COMMIT_THREE_PHASE)) {
        dlab_atomic_commit_backup_times_out(t);
        return;
    }
    const bool passive = whom == ASKS_NOBODY && !runs(t, COMMIT_PAXOS);
    if (t->work->waits != FOR_NOTHING) dlab_remark(t->out, NOTE_BLOCKED, t->id, 0);
    if (runs(t, COMMIT_PAXOS)) {
        dlab_atomic_commit_proposer_begins(t);
    } else if (!passive) {
        send_to_all(t, bit(t->record->coordinator) | (whom == ASKS_EVERYBODY ? participants(t) : 0),
                    MESSAGE_INQUIRY, 0);
        await(t, FOR_ANSWER, 1);
    } else if (t->work->waits == FOR_NOTHING) {
        await(t, FOR_ANSWER, 1); /* only to report that it is blocked */
    }
}

void dlab_atomic_commit_participant_times_out(const step_context *t)
{
    if (t->work->waits == FOR_LOCK) {
        settle(t, IS_ABORTED, true);
        send_to(t, t->record->coordinator, MESSAGE_NO, 0);
    } else if (!dlab_atomic_commit_in_doubt(t->record->state)) {
        return;
    } else if (t->rules->bugs.aborts_after_yes) {
        settle(t, IS_ABORTED, true);
        unlock(t);
    } else {
        terminate(t);
    }
}

bool dlab_atomic_commit_participant_recovers(const step_context *t)
{
    if (!dlab_atomic_commit_in_doubt(t->record->state) || !t->work->recovered) return false;
    dlab_apply(t->out, IS_PREPARED, t->id, t->record->flag);
    terminate(t);
    return true;
}

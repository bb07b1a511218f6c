/* The coordinator of two-phase and three-phase commit. */
#include "engine/scene/scene.h"
#include "models/transactions/atomic_commit/internal.h"

enum { DOUBLINGS_MAX = 5 }; /* of the time between repetitions of a decision */

void dlab_atomic_commit_begin(const step_context *t, uint64_t request)
{
    t->record->coordinator = (uint8_t)t->node;
    t->record->state = IS_COLLECTING;
    /* Without this record, a restarted coordinator would presume a commit that it never decided. */
    if (runs(t, COMMIT_PRESUMED_COMMIT)) dlab_atomic_commit_log(t, IS_COLLECTING, true);
    for (uint32_t i = 1; i <= t->rules->participants; i++) {
        const uint64_t hot = i == COMMIT_HOT_NODE ? request & COMMIT_HOT : 0;
        send_to(t, i, MESSAGE_PREPARE, hot | (request & bit(i)));
    }
    if (!runs(t, COMMIT_PAXOS)) await(t, FOR_VOTES, 1);
}

static void end(const step_context *t)
{
    t->record->flag = 1;
    dlab_atomic_commit_log(t, t->record->state, false);
    stop_waiting(t);
    dlab_remark(t->out, NOTE_ENDED, t->id, 0);
}

static void announce(const step_context *t)
{
    const unsigned outcome = t->record->state;
    const uint64_t missing = participants(t) & ~t->work->heard;
    send_to_all(t, missing, message_for(outcome), 0);
    if (missing == 0 || !needs_ack(t, outcome)) end(t);
    else await(t, FOR_ACKS, INT64_C(1) << t->work->tries);
}

void dlab_atomic_commit_coordinator_decides(const step_context *t, unsigned outcome, uint64_t knowing)
{
    const bool forced =
        !runs(t, COMMIT_PAXOS) && (outcome == IS_COMMITTED || !runs(t, COMMIT_PRESUMED_ABORT));
    t->record->state = (uint8_t)outcome;
    dlab_atomic_commit_log(t, outcome, forced && !t->rules->bugs.decision_not_logged);
    dlab_apply(t->out, outcome, t->id, 0);
    *t->work = (commit_work){ .heard = knowing };
    announce(t);
}

static void precommit(const step_context *t)
{
    t->record->state = IS_PRECOMMITTED;
    dlab_atomic_commit_log(t, IS_PRECOMMITTED, !t->rules->bugs.decision_not_logged);
    t->work->heard = 0;
    send_to_all(t, participants(t), MESSAGE_PRECOMMIT, 0);
    await(t, FOR_READY, 1);
}

/* A coordinator of two-phase commit forgets a transaction at its end, and then answers by presumption. */
static void answer(const step_context *t, uint32_t to)
{
    const unsigned state = t->record->state;
    const bool forgotten = t->record->flag != 0 && !runs(t, COMMIT_THREE_PHASE);
    if ((state == IS_UNKNOWN || forgotten) && t->out->scene != NULL)
        dlab_scene_event(t->out->scene, t->out->scene_time, t->node, to, "presumes transaction=%u", t->id);
    if (state == IS_UNKNOWN || forgotten)
        send_to(t, to, runs(t, COMMIT_PRESUMED_COMMIT) ? MESSAGE_COMMIT : MESSAGE_ABORT, 0);
    else if (dlab_atomic_commit_is_decided(state)) send_to(t, to, message_for(state), 0);
    else if (t->work->recovered) send_to(t, to, MESSAGE_STATE, IS_UNKNOWN);
}

static bool is_last(const step_context *t, unsigned awaited, uint32_t from)
{
    if (t->work->waits != awaited) return false;
    t->work->heard |= bit(from);
    return t->work->heard == participants(t);
}

void dlab_atomic_commit_coordinator_receives(const step_context *t, const dlab_message *m)
{
    const unsigned state = t->record->state;
    switch (m->kind) {
    case MESSAGE_YES:
        if (!is_last(t, FOR_VOTES, m->from)) break;
        if (runs(t, COMMIT_THREE_PHASE)) precommit(t);
        else dlab_atomic_commit_coordinator_decides(t, IS_COMMITTED, 0);
        break;
    case MESSAGE_NO:
        if (state == IS_COLLECTING) dlab_atomic_commit_coordinator_decides(t, IS_ABORTED, bit(m->from));
        break;
    case MESSAGE_READY:
        if (is_last(t, FOR_READY, m->from)) dlab_atomic_commit_coordinator_decides(t, IS_COMMITTED, 0);
        break;
    case MESSAGE_ACK:
        if (is_last(t, FOR_ACKS, m->from)) end(t);
        break;
    case MESSAGE_COMMIT:
    case MESSAGE_ABORT:
        if (state != IS_UNKNOWN && !dlab_atomic_commit_is_decided(state))
            dlab_atomic_commit_coordinator_decides(t, outcome_of(m->kind), bit(m->from));
        break;
    case MESSAGE_INQUIRY: answer(t, m->from); break;
    default: break;
    }
}

/* After a precommit the participants may have decided either way, so the coordinator has to ask them. */
static void inquire(const step_context *t)
{
    send_to_all(t, participants(t), MESSAGE_INQUIRY, 0);
    await(t, FOR_ANSWER, 1);
}

void dlab_atomic_commit_coordinator_times_out(const step_context *t)
{
    switch (t->work->waits) {
    case FOR_VOTES: dlab_atomic_commit_coordinator_decides(t, IS_ABORTED, 0); break;
    /* A silent participant has voted yes and is assumed to have crashed. */
    case FOR_READY: dlab_atomic_commit_coordinator_decides(t, IS_COMMITTED, 0); break;
    case FOR_ANSWER: inquire(t); break;
    case FOR_ACKS:
        if (t->work->tries < DOUBLINGS_MAX) t->work->tries++;
        announce(t);
        break;
    default: break;
    }
}

bool dlab_atomic_commit_coordinator_recovers(const step_context *t)
{
    const unsigned state = t->record->state;
    if (state == IS_UNKNOWN || t->record->flag != 0 || t->work->waits != FOR_NOTHING || runs(t, COMMIT_PAXOS))
        return false;
    if (state == IS_COLLECTING) {
        dlab_atomic_commit_coordinator_decides(t, IS_ABORTED, 0);
    } else if (state == IS_PRECOMMITTED) {
        t->work->recovered = 1;
        inquire(t);
    } else {
        dlab_apply(t->out, state, t->id, 0);
        announce(t);
    }
    return true;
}

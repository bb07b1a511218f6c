/* Three-phase commit at a participant in doubt. When the coordinator is silent, participants take over in
 * order of their numbers. The backup asks the others for their states. If one is precommitted, it brings all
 * into that state and commits; otherwise it aborts. That is safe only if every silent node has crashed.
 *
 * A participant that has restarted takes no part, because the others may have decided without it. It asks
 * until somebody knows the outcome, or until all nodes turn out to have restarted without one. */
#include "models/transactions/atomic_commit/internal.h"

/* Wait before taking over. A backup needs up to two timeouts, so each participant waits two longer than the
 * one before it. */
void dlab_atomic_commit_backup_waits(const step_context *t)
{
    await(t, FOR_NOTHING, 2 * (int64_t)t->node - 1);
}

static void become_precommitted(const step_context *t)
{
    if (t->record->state == IS_PRECOMMITTED) return;
    t->record->state = IS_PRECOMMITTED;
    dlab_atomic_commit_log(t, IS_PRECOMMITTED, true);
}

static void ask_all(const step_context *t, unsigned kind, unsigned awaited)
{
    t->work->heard = bit(t->node);
    send_to_all(t, participants(t), kind, 0);
    await(t, awaited, 1);
}

static void conclude(const step_context *t)
{
    if (t->work->waits == FOR_READY) {
        dlab_atomic_commit_participant_decides(t, IS_COMMITTED);
    } else if (t->work->value == IS_PRECOMMITTED || t->record->state == IS_PRECOMMITTED) {
        become_precommitted(t);
        ask_all(t, MESSAGE_PRECOMMIT, FOR_READY);
    } else {
        dlab_atomic_commit_participant_decides(t, IS_ABORTED);
    }
}

static void hear_after_restart(const step_context *t, const dlab_message *m)
{
    if (m->kind == MESSAGE_INQUIRY || m->kind == MESSAGE_TAKEOVER)
        send_to(t, m->from, MESSAGE_STATE, IS_UNKNOWN);
    if (m->kind != MESSAGE_STATE || reported_state(m) != IS_UNKNOWN) return;
    t->work->heard |= bit(m->from) | bit(t->node);
    if (t->work->heard == (participants(t) | bit(t->record->coordinator)))
        dlab_atomic_commit_participant_decides(t, IS_ABORTED);
}

void dlab_atomic_commit_backup_receives(const step_context *t, const dlab_message *m)
{
    commit_work *w = t->work;
    if (w->recovered) {
        hear_after_restart(t, m);
    } else if (m->kind == MESSAGE_PRECOMMIT || m->kind == MESSAGE_TAKEOVER) {
        if (m->kind == MESSAGE_PRECOMMIT) become_precommitted(t);
        send_to(t, m->from, m->kind == MESSAGE_PRECOMMIT ? MESSAGE_READY : MESSAGE_STATE, t->record->state);
        /* Of two backups, the one with the higher number gives way. */
        if (w->waits == FOR_NOTHING || m->from < t->node) dlab_atomic_commit_backup_waits(t);
    } else if ((m->kind == MESSAGE_STATE && w->waits == FOR_STATES) ||
               (m->kind == MESSAGE_READY && w->waits == FOR_READY)) {
        if (reported_state(m) == IS_PRECOMMITTED) w->value = IS_PRECOMMITTED;
        w->heard |= bit(m->from);
        if (w->heard == participants(t)) conclude(t);
    }
}

void dlab_atomic_commit_backup_times_out(const step_context *t)
{
    if (t->work->recovered) {
        if (t->work->waits == FOR_ANSWER) dlab_remark(t->out, NOTE_BLOCKED, t->id, 0);
        send_to_all(t, participants(t) | bit(t->record->coordinator), MESSAGE_INQUIRY, 0);
        await(t, FOR_ANSWER, 1);
    } else if (t->work->waits == FOR_NOTHING) {
        t->work->value = 0;
        ask_all(t, MESSAGE_TAKEOVER, FOR_STATES);
    } else {
        conclude(t);
    }
}

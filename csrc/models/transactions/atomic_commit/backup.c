/* Three-phase commit at a participant in doubt. When the coordinator is silent, participants take over in
 * order of their numbers. The backup asks the others for their states. If one is precommitted, it brings all
 * into that state and commits; otherwise it aborts. That is safe only if whoever is silent has crashed.
 *
 * A participant that has restarted takes no part, because the others may have decided without it. It asks
 * until somebody knows the outcome, or until all nodes turn out to have restarted without one. */
#include "models/transactions/atomic_commit/internal.h"

/* A backup needs up to two timeouts, so the next one waits that much longer. */
void dlab_atomic_commit_backup_waits(const turn *t) { await(t, FOR_NOTHING, 2 * (int64_t)t->node - 1); }

static void become_precommitted(const turn *t)
{
    if (t->record->state == IS_PRECOMMITTED) return;
    t->record->state = IS_PRECOMMITTED;
    dlab_atomic_commit_log(t, IS_PRECOMMITTED, true);
}

static void ask_all(const turn *t, unsigned kind, unsigned awaited)
{
    t->work->heard = bit(t->node);
    say_to_all(t, participants(t), kind, 0);
    await(t, awaited, 1);
}

static void conclude(const turn *t)
{
    if (t->work->waits == FOR_READY) {
        dlab_atomic_commit_participant_decides(t, IS_COMMITTED);
    } else if (t->work->value == IS_PRECOMMITTED || t->record->state == IS_PRECOMMITTED) {
        become_precommitted(t);
        ask_all(t, SAY_PRECOMMIT, FOR_READY);
    } else {
        dlab_atomic_commit_participant_decides(t, IS_ABORTED);
    }
}

static void hear_after_restart(const turn *t, const dlab_message *m)
{
    if (m->kind == SAY_INQUIRY || m->kind == SAY_TAKEOVER) say(t, m->from, SAY_STATE, IS_UNKNOWN);
    if (m->kind != SAY_STATE || m->b != IS_UNKNOWN) return;
    t->work->heard |= bit(m->from) | bit(t->node);
    if (t->work->heard == (participants(t) | bit(t->record->coordinator)))
        dlab_atomic_commit_participant_decides(t, IS_ABORTED);
}

void dlab_atomic_commit_backup_hears(const turn *t, const dlab_message *m)
{
    commit_work *w = t->work;
    if (w->recovered) {
        hear_after_restart(t, m);
    } else if (m->kind == SAY_PRECOMMIT || m->kind == SAY_TAKEOVER) {
        if (m->kind == SAY_PRECOMMIT) become_precommitted(t);
        say(t, m->from, m->kind == SAY_PRECOMMIT ? SAY_READY : SAY_STATE, t->record->state);
        /* Of two backups, the one with the higher number gives way. */
        if (w->waits == FOR_NOTHING || m->from < t->node) dlab_atomic_commit_backup_waits(t);
    } else if ((m->kind == SAY_STATE && w->waits == FOR_STATES) ||
               (m->kind == SAY_READY && w->waits == FOR_READY)) {
        if (m->b == IS_PRECOMMITTED) w->value = IS_PRECOMMITTED;
        w->heard |= bit(m->from);
        if (w->heard == participants(t)) conclude(t);
    }
}

void dlab_atomic_commit_backup_times_out(const turn *t)
{
    if (t->work->recovered) {
        if (t->work->waits == FOR_ANSWER) dlab_remark(t->out, NOTE_BLOCKED, t->id, 0);
        say_to_all(t, participants(t) | bit(t->record->coordinator), SAY_INQUIRY, 0);
        await(t, FOR_ANSWER, 1);
    } else if (t->work->waits == FOR_NOTHING) {
        t->work->value = 0;
        ask_all(t, SAY_TAKEOVER, FOR_STATES);
    } else {
        conclude(t);
    }
}

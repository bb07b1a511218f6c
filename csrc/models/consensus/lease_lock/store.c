/* See lease_lock.h. A store: it grants the lock, counts the lease on its clock, and hands the lock on. */
#include <stddef.h>

#include "models/consensus/lease_lock/lease_lock.h"

typedef struct store_context { /* one step of one store */
    const dlab_lease_lock *l;
    dlab_lease_lock_store *s;
    const dlab_input *in;
    dlab_outputs *out;
} store_context;

static void answer(const store_context *t, uint32_t to, unsigned kind, uint32_t attempt, uint64_t b)
{
    (void)dlab_send(t->out, to, kind, attempt, b, NULL, 0);
}

static bool keeps_deadline(const store_context *t)
{
    return t->l->p.recovery == DLAB_LEASE_LOCK_RECOVERY_DEADLINE;
}

static void save(const store_context *t)
{
    if (t->l->p.recovery == DLAB_LEASE_LOCK_RECOVERY_DURABLE)
        dlab_persist(t->out, 0, offsetof(dlab_lease_lock_store, counter) + sizeof t->s->counter, false, 0);
    else if (keeps_deadline(t))
        dlab_persist(t->out, 0, offsetof(dlab_lease_lock_store, until) + sizeof t->s->until, false, 0);
}

static int64_t wall(const store_context *t) { return t->in->wall + t->s->set; }

static void count_down(const store_context *t, int64_t ns)
{
    t->s->until = t->in->now + ns;
    if (t->l->expires_on_wall_clock) t->s->wall_until = wall(t) + ns;
    dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_EXPIRY, ns, ns);
}

static void grant(const store_context *t, uint32_t node, uint32_t attempt)
{
    t->s->owner = node + 1;
    t->s->attempt = attempt;
    t->s->counter++;
    save(t);
    count_down(t, t->l->lease_ns);
    dlab_apply(t->out, DLAB_LEASE_LOCK_APPLY_GRANTS, node, t->s->counter);
    answer(t, node, DLAB_LEASE_LOCK_MESSAGE_GRANTED, attempt, t->s->counter);
}

static void leave_queue(dlab_lease_lock_store *s, uint32_t node)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; k < s->waiting; k++)
        if (s->queue[k].node != node) s->queue[kept++] = s->queue[k];
    if (kept < s->waiting) memset(&s->queue[kept], 0, (s->waiting - kept) * sizeof *s->queue);
    s->waiting = kept;
}

/* Free the lock, and grant it to the first waiting session if there is one. */
static void hand_on(const store_context *t)
{
    dlab_lease_lock_store *s = t->s;
    s->owner = s->attempt = 0;
    s->until = s->wall_until = 0;
    if (s->waiting == 0) {
        dlab_cancel_timer(t->out, DLAB_LEASE_LOCK_TIMER_EXPIRY);
        save(t);
        return;
    }
    const dlab_lease_lock_waiting first = s->queue[0];
    leave_queue(s, first.node);
    grant(t, first.node, first.attempt);
}

static void wait_in_line(dlab_lease_lock_store *s, uint32_t node, uint32_t attempt)
{
    for (uint32_t k = 0; k < s->waiting; k++) {
        if (s->queue[k].node != node) continue;
        s->queue[k].attempt = attempt;
        return;
    }
    s->queue[s->waiting++] = (dlab_lease_lock_waiting){ node, attempt };
}

static void asked(const store_context *t, const dlab_message *m, bool owns)
{
    dlab_lease_lock_store *s = t->s;
    const bool over = t->l->expires_on_wall_clock && wall(t) >= s->wall_until;
    if (owns) {
        answer(t, m->from, DLAB_LEASE_LOCK_MESSAGE_GRANTED, lock_message_attempt(m), s->counter);
    } else if (s->owner == 0 || over) {
        grant(t, m->from, lock_message_attempt(m));
    } else {
        if (t->l->p.algorithm == DLAB_LEASE_LOCK_SESSION) wait_in_line(s, m->from, lock_message_attempt(m));
        answer(t, m->from, DLAB_LEASE_LOCK_MESSAGE_TAKEN, lock_message_attempt(m), 0);
    }
}

static void store_hear(const store_context *t, const dlab_message *m)
{
    dlab_lease_lock_store *s = t->s;
    const bool owns = s->owner == m->from + 1u && s->attempt == lock_message_attempt(m);
    switch (m->kind) {
    case DLAB_LEASE_LOCK_MESSAGE_ACQUIRE: asked(t, m, owns); break;
    case DLAB_LEASE_LOCK_MESSAGE_RENEW:
        if (owns) count_down(t, t->l->lease_ns);
        if (owns && keeps_deadline(t)) save(t);
        answer(t, m->from, owns ? DLAB_LEASE_LOCK_MESSAGE_RENEWED : DLAB_LEASE_LOCK_MESSAGE_ENDED,
               lock_message_attempt(m), lock_renewal_round(m));
        break;
    case DLAB_LEASE_LOCK_MESSAGE_CONFIRM:
        answer(t, m->from, DLAB_LEASE_LOCK_MESSAGE_CONFIRMED, lock_message_attempt(m), owns);
        break;
    case DLAB_LEASE_LOCK_MESSAGE_RELEASE:
        leave_queue(s, m->from);
        if (!owns && !(t->l->frees_for_anybody && s->owner != 0)) break;
        dlab_apply(t->out, DLAB_LEASE_LOCK_APPLY_RELEASES, m->from, 0);
        hand_on(t);
        break;
    default: break;
    }
}

/* A restarted store begins any lease again, unless it has saved its end and has a clock that runs while it is
 * down. Redis writes SET with PX to its append-only file with the absolute time of expiry. */
static void start(const store_context *t, uint32_t node)
{
    if (t->in->restarted && t->l->p.recovery == DLAB_LEASE_LOCK_RECOVERY_DELAYED) t->s->owner = node + 1;
    const int64_t left = keeps_deadline(t) ? t->s->until - t->in->now : t->l->lease_ns;
    if (t->s->owner != 0) count_down(t, left > 0 ? left : 0);
}

void dlab_lease_lock_store_step(const dlab_lease_lock *l, uint32_t node, dlab_lease_lock_store *s,
                                const dlab_input *in, dlab_outputs *out)
{
    const store_context t = { l, s, in, out };
    switch (in->kind) {
    case DLAB_ON_START: start(&t, node); break;
    case DLAB_ON_REQUEST: s->set += lock_clock_step_ns(in->message); break;
    case DLAB_ON_MESSAGE: store_hear(&t, in->message); break;
    case DLAB_ON_TIMER:
        dlab_apply(out, DLAB_LEASE_LOCK_APPLY_EXPIRES, s->owner - 1, 0);
        hand_on(&t);
        break;
    default: break;
    }
}

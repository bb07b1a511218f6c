/* See lease_lock.h. A client: from the request for the lock to its release. */
#include "models/consensus/lease_lock/lease_lock.h"

typedef struct step_context { /* one step of one client */
    const dlab_lease_lock *l;
    dlab_lease_lock_client *c;
    int64_t now;
    dlab_outputs *out;
} step_context;

static uint32_t members(uint32_t set) { return (uint32_t)__builtin_popcount(set); }

static void tell_stores(const step_context *t, unsigned kind, uint64_t round)
{
    for (uint32_t i = 0; i < t->l->stores; i++)
        (void)dlab_send(t->out, i, kind, t->c->attempt, round, NULL, 0);
}

static void ask_resource(const step_context *t, unsigned kind, uint32_t version)
{
    (void)dlab_send(t->out, dlab_lease_lock_resource(t->l), kind, version, t->c->token, NULL, 0);
}

static void say(const step_context *t, unsigned kind) { dlab_apply(t->out, kind, 0, t->c->token); }

static void retry_later(const step_context *t)
{
    const int64_t ns = t->l->timeout_ns;
    dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_RETRY, ns / 2,
                   ns + ns / 2); /* jitter keeps rivals from retrying in lockstep */
}

static bool holds(const dlab_lease_lock_client *c) { return c->phase >= DLAB_LEASE_LOCK_PHASE_READS; }

/* Is the lease still valid by the client's clock? The holder of a session always assumes so. */
static bool lease_is_valid(const step_context *t)
{
    return t->l->p.algorithm == DLAB_LEASE_LOCK_SESSION || t->now - t->c->asked < t->l->held_ns;
}

static void ask_for_lock(const step_context *t)
{
    dlab_lease_lock_client *c = t->c;
    c->attempt++;
    c->phase = DLAB_LEASE_LOCK_PHASE_ASKS;
    c->granted = c->refused = 0;
    c->token = 0;
    c->asked = t->now;
    dlab_persist(t->out, 0, sizeof c->attempt, false, 0);
    tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_ACQUIRE, 0);
    retry_later(t);
}

/* Release the lock and become idle, with or without having written. */
static void release_lock(const step_context *t)
{
    tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_RELEASE, 0);
    for (uint32_t timer = 0; timer < DLAB_LEASE_LOCK_TIMER_EXPIRY; timer++) dlab_cancel_timer(t->out, timer);
    *t->c = (dlab_lease_lock_client){ .attempt = t->c->attempt };
    dlab_apply(t->out, DLAB_LEASE_LOCK_APPLY_IDLE, 0, 0);
}

static void lose(const step_context *t)
{
    say(t, DLAB_LEASE_LOCK_APPLY_LOSES);
    release_lock(t);
}

static void client_begin(const step_context *t)
{
    t->c->phase = DLAB_LEASE_LOCK_PHASE_READS;
    say(t, DLAB_LEASE_LOCK_APPLY_HOLDS);
    ask_resource(t, DLAB_LEASE_LOCK_MESSAGE_READ, 0);
    retry_later(t);
    if (t->l->renew_ns > 0)
        dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_RENEWAL, t->l->renew_ns, t->l->renew_ns);
}

/* Check the lease for the last time and schedule the write. The client cannot detect a pause between the
 * two. */
static void get_ready(const step_context *t)
{
    if (!lease_is_valid(t)) {
        lose(t);
        return;
    }
    t->c->phase = DLAB_LEASE_LOCK_PHASE_READY;
    dlab_cancel_timer(t->out, DLAB_LEASE_LOCK_TIMER_RETRY);
    say(t, DLAB_LEASE_LOCK_APPLY_READY);
    dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_WRITE, 0, 0);
}

static void ask_whether_still_mine(const step_context *t)
{
    t->c->phase = DLAB_LEASE_LOCK_PHASE_CONFIRMS;
    t->c->granted = t->c->refused = 0;
    tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_CONFIRM, 0);
    retry_later(t);
}

static void granted(const step_context *t, const dlab_message *m)
{
    dlab_lease_lock_client *c = t->c;
    /* Too late: release it. */
    if (lock_message_attempt(m) != c->attempt || c->phase == DLAB_LEASE_LOCK_PHASE_IDLE) {
        (void)dlab_send(t->out, m->from, DLAB_LEASE_LOCK_MESSAGE_RELEASE, lock_message_attempt(m), 0, NULL,
                        0);
        return;
    }
    if (c->phase != DLAB_LEASE_LOCK_PHASE_ASKS) return;
    c->granted |= UINT32_C(1) << m->from;
    if (lock_message_token(m) > c->token) c->token = lock_message_token(m);
    if (members(c->granted) >= t->l->quorum && lease_is_valid(t)) client_begin(t);
}

/* A renewal extends the lease once a majority of the stores has confirmed it. */
static void renewed(const step_context *t, const dlab_message *m)
{
    dlab_lease_lock_client *c = t->c;
    if (!holds(c) || lock_message_attempt(m) != c->attempt || lock_renewal_round(m) != c->round) return;
    c->renewed |= UINT32_C(1) << m->from;
    if (members(c->renewed) >= t->l->quorum) c->asked = c->round_asked;
}

/* Record a store's refusal. Returns true if the other stores are no longer a majority. */
static bool refuse(const step_context *t, uint32_t store)
{
    t->c->refused |= UINT32_C(1) << store;
    return t->l->stores - members(t->c->refused) < t->l->quorum;
}

static void confirmed(const step_context *t, const dlab_message *m)
{
    dlab_lease_lock_client *c = t->c;
    if (c->phase != DLAB_LEASE_LOCK_PHASE_CONFIRMS || lock_message_attempt(m) != c->attempt) return;
    if (!lock_is_confirmed(m)) {
        if (refuse(t, m->from)) lose(t);
        return;
    }
    c->granted |= UINT32_C(1) << m->from;
    if (members(c->granted) >= t->l->quorum) get_ready(t);
}

static void take_message(const step_context *t, const dlab_message *m)
{
    dlab_lease_lock_client *c = t->c;
    const bool current = lock_message_attempt(m) == c->attempt, answers = lock_message_token(m) == c->token;
    switch (m->kind) {
    case DLAB_LEASE_LOCK_MESSAGE_GRANTED: granted(t, m); break;
    case DLAB_LEASE_LOCK_MESSAGE_TAKEN:
        /* A client that cannot reach a majority releases the stores that it has, so that a rival can. */
        if (c->phase != DLAB_LEASE_LOCK_PHASE_ASKS || !current || !refuse(t, m->from) || c->granted == 0)
            break;
        tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_RELEASE, 0);
        c->granted = 0;
        break;
    case DLAB_LEASE_LOCK_MESSAGE_RENEWED: renewed(t, m); break;
    case DLAB_LEASE_LOCK_MESSAGE_ENDED:
        if (holds(c) && c->phase != DLAB_LEASE_LOCK_PHASE_SENT && current && refuse(t, m->from)) lose(t);
        break;
    case DLAB_LEASE_LOCK_MESSAGE_CONFIRMED: confirmed(t, m); break;
    case DLAB_LEASE_LOCK_MESSAGE_VALUE:
        if (c->phase != DLAB_LEASE_LOCK_PHASE_READS || !answers) break;
        c->version = lock_message_version(m);
        c->phase = DLAB_LEASE_LOCK_PHASE_WORKS;
        dlab_cancel_timer(t->out, DLAB_LEASE_LOCK_TIMER_RETRY);
        dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_WORK, 0, 0);
        break;
    case DLAB_LEASE_LOCK_MESSAGE_REJECTED:
        if (c->phase == DLAB_LEASE_LOCK_PHASE_READS && answers) lose(t);
        else if (c->phase == DLAB_LEASE_LOCK_PHASE_SENT && answers) release_lock(t);
        break;
    case DLAB_LEASE_LOCK_MESSAGE_WRITTEN:
        if (c->phase == DLAB_LEASE_LOCK_PHASE_SENT && answers) release_lock(t);
        break;
    default: break;
    }
}

/* Retry after a timeout or a refusal. An unanswered write is not repeated, because it may still arrive. */
static void retry(const step_context *t)
{
    switch (t->c->phase) {
    case DLAB_LEASE_LOCK_PHASE_ASKS:
        if (t->l->p.algorithm == DLAB_LEASE_LOCK_SESSION) {
            tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_ACQUIRE, 0);
            retry_later(t);
            break;
        }
        if (t->c->granted != 0) tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_RELEASE, 0);
        ask_for_lock(t);
        break;
    case DLAB_LEASE_LOCK_PHASE_READS:
        ask_resource(t, DLAB_LEASE_LOCK_MESSAGE_READ, 0);
        retry_later(t);
        break;
    case DLAB_LEASE_LOCK_PHASE_CONFIRMS: ask_whether_still_mine(t); break;
    case DLAB_LEASE_LOCK_PHASE_SENT: release_lock(t); break;
    default: break;
    }
}

static void take_timer(const step_context *t, uint32_t timer)
{
    dlab_lease_lock_client *c = t->c;
    switch (timer) {
    case DLAB_LEASE_LOCK_TIMER_RETRY: retry(t); break;
    case DLAB_LEASE_LOCK_TIMER_RENEWAL:
        c->round++;
        c->round_asked = t->now;
        c->renewed = 0;
        tell_stores(t, DLAB_LEASE_LOCK_MESSAGE_RENEW, c->round);
        dlab_set_timer(t->out, DLAB_LEASE_LOCK_TIMER_RENEWAL, t->l->renew_ns, t->l->renew_ns);
        break;
    case DLAB_LEASE_LOCK_TIMER_WORK:
        if (t->l->p.fencing == DLAB_LEASE_LOCK_FENCED_BY_CLIENT) ask_whether_still_mine(t);
        else get_ready(t);
        break;
    case DLAB_LEASE_LOCK_TIMER_WRITE:
        c->phase = DLAB_LEASE_LOCK_PHASE_SENT;
        say(t, DLAB_LEASE_LOCK_APPLY_SENDS);
        ask_resource(t, DLAB_LEASE_LOCK_MESSAGE_WRITE, c->version);
        retry_later(t);
        break;
    default: break;
    }
}

void dlab_lease_lock_client_step(const dlab_lease_lock *l, dlab_lease_lock_client *c, const dlab_input *in,
                                 dlab_outputs *out)
{
    const step_context t = { l, c, in->now, out };
    switch (in->kind) {
    case DLAB_ON_START: dlab_apply(out, DLAB_LEASE_LOCK_APPLY_IDLE, 0, 0); break;
    case DLAB_ON_REQUEST:
        if (c->phase == DLAB_LEASE_LOCK_PHASE_IDLE) ask_for_lock(&t);
        break;
    case DLAB_ON_MESSAGE: take_message(&t, in->message); break;
    case DLAB_ON_TIMER: take_timer(&t, in->timer); break;
    default: break;
    }
}

/* See leader_follower_store.h. Who leads: epochs, votes, and the lease of a leader.
 *
 * quorum: a server that has not heard from a leader for failover_timeout asks all others for their votes and
 *   leads when a majority has given them. Nobody votes for a log that ends before its own.
 * alone: it leads unless somebody it can reach is ahead of it. Two servers that cannot reach each other may
 *   both do so.
 * fencing=lease: a leader serves only while a majority has confirmed it within failover_timeout, counted from
 *   when it asked them; and nobody votes within that time after hearing from a leader.
 * fencing=token: a request from an application that knows a newer leader ends the rule of an older one.
 *
 * Epochs of server i are i modulo the number of servers, so no two leaders have the same. A server takes the
 * epoch it stands for only when it has won, so one that was cut off does not disturb the others later. */
#include "models/replication/leader_follower_store/internal.h"

bool dlab_lf_needs_lease(const dlab_lf *c)
{
    return (c->p.fencing & DLAB_LF_BY_LEASE) != 0 && c->p.failover >= DLAB_LF_FAILOVER_ALONE &&
           !c->bugs.forgets_fencing;
}

bool dlab_lf_has_lease(const lf_turn *t)
{
    const lf_peer *peers = lf_peers(t);
    uint32_t confirm = 1;
    for (uint32_t i = 0; i < t->c->servers; i++)
        confirm += i != t->node && t->in->now - peers[i].heard < t->c->lease_ns;
    return confirm >= t->c->majority;
}

static bool elects(const dlab_lf *c) { return c->p.failover >= DLAB_LF_FAILOVER_ALONE; }

/* Without a message from a leader for this long it is time for another. */
void dlab_lf_expect_leader(const lf_turn *t)
{
    const int64_t ns = t->c->failover_ns;
    if (elects(t->c) && lf_stores(t->c, t->node)) dlab_set_timer(t->out, DLAB_LF_ELECTION, ns, ns + ns / 10);
}

/* A newer epoch, or the same with its leader known now; leader: node + 1, 0: nobody yet. */
void dlab_lf_adopt(const lf_turn *t, uint32_t epoch, uint32_t leader)
{
    lf_live *v = t->v;
    const bool led = v->role == DLAB_LF_LEADING || v->role == DLAB_LF_CATCHING_UP;
    if (epoch > t->hard->epoch) {
        t->hard->epoch = epoch;
        dlab_lf_save_hard(t);
    }
    v->role = DLAB_LF_FOLLOWING;
    v->leader = leader == t->node + 1 ? 0 : leader;
    v->matched = v->told = v->began = v->acked = v->lapsed = v->lapse_armed = 0;
    v->votes = 0;
    if (led) {
        dlab_cancel_timer(t->out, DLAB_LF_BEAT);
        dlab_cancel_timer(t->out, DLAB_LF_LAPSE);
        dlab_cancel_timer(t->out, DLAB_LF_GO_ON);
        memset(lf_pendings(t), 0, t->c->pending * sizeof(lf_pending));
        memset(lf_peers(t), 0, t->c->servers * sizeof(lf_peer));
        dlab_lf_save(t, v->written + 1, v->end);
    }
    dlab_lf_expect_leader(t);
}

static uint32_t next_epoch(const lf_turn *t)
{
    const uint32_t n = t->c->servers, epoch = t->hard->epoch;
    const uint32_t mine = epoch - epoch % n + t->node;
    return mine > epoch ? mine : mine + n;
}

/* The log so far becomes that of all, and a first entry of its own ends it. */
void dlab_lf_lead(const lf_turn *t)
{
    lf_live *v = t->v;
    lf_peer *peers = lf_peers(t);
    v->role = DLAB_LF_CATCHING_UP;
    v->leader = t->node + 1;
    v->led = t->in->now;
    v->acked = v->lapsed = v->lapse_armed = 0;
    dlab_cancel_timer(t->out, DLAB_LF_ELECTION);
    dlab_apply(t->out, DLAB_LF_LEADS, v->end, t->hard->epoch);
    for (uint32_t i = 0; i < t->c->servers; i++)
        peers[i] = (lf_peer){ .sent = v->end, .attempt = 1, .heard = t->in->now - t->c->lease_ns };
    dlab_lf_append(t, &(lf_entry){ .epoch = t->hard->epoch, .key = LF_NO_KEY, .flags = LF_CONFLICTS });
    v->began = v->matched = v->end;
    dlab_lf_save(t, v->written + 1, v->end);
    dlab_lf_beat(t);
    dlab_lf_ship_all(t);
    dlab_lf_advance(t);
    dlab_lf_replay(t);
}

static void begin_epoch(const lf_turn *t, uint32_t epoch)
{
    t->hard->epoch = epoch;
    dlab_lf_save_hard(t);
    dlab_lf_lead(t);
}

/* An operator, or a supervisor that has started the old leader again, says so. */
void dlab_lf_promote(const lf_turn *t)
{
    if (t->v->role == DLAB_LF_LEADING || t->v->role == DLAB_LF_CATCHING_UP) return;
    if (t->v->end + 1 >= t->c->capacity) return;
    if (t->in->message->a > t->hard->epoch) t->hard->epoch = t->in->message->a;
    begin_epoch(t, next_epoch(t));
}

/* The timer for a new leader has fired. */
void dlab_lf_stand(const lf_turn *t)
{
    lf_live *v = t->v;
    const int64_t silent = t->in->now - v->heard, beat = t->c->beat_ns;
    if (v->role == DLAB_LF_LEADING || v->role == DLAB_LF_CATCHING_UP || v->end + 1 >= t->c->capacity) return;
    if (!t->c->by_hand && silent < t->c->failover_ns) {
        const int64_t left = t->c->failover_ns - silent;
        dlab_set_timer(t->out, DLAB_LF_ELECTION, left, left + t->c->failover_ns / 10);
        return;
    }
    if (v->role == DLAB_LF_STANDING && t->c->p.failover == DLAB_LF_FAILOVER_ALONE) { /* nobody objects */
        begin_epoch(t, v->stands_for);
        return;
    }
    const uint64_t last = lf_last(t);
    v->role = DLAB_LF_STANDING;
    v->stands_for = next_epoch(t);
    v->leader = 0;
    v->votes = UINT64_C(1) << t->node;
    for (uint32_t i = 0; i < t->c->servers; i++)
        if (i != t->node) dlab_send(t->out, i, DLAB_LF_ASK_VOTE, v->stands_for, v->end, &last, sizeof last);
    dlab_set_timer(t->out, DLAB_LF_ELECTION, beat, 2 * beat);
    if (t->c->majority == 1) begin_epoch(t, v->stands_for);
}

void dlab_lf_hear_ask(const lf_turn *t)
{
    const dlab_message *m = t->in->message;
    lf_live *v = t->v;
    const bool leads = v->role == DLAB_LF_LEADING || v->role == DLAB_LF_CATCHING_UP;
    const uint64_t last = *(const uint64_t *)m->body;
    if (m->a < t->hard->epoch || (m->a == t->hard->epoch && v->leader != 0)) return;
    if (v->role == DLAB_LF_STANDING && m->a < v->stands_for) return; /* of two, one must give way */
    /* Whoever has a leader keeps it. An explorer, whose clocks may stand still, asks for this only where a
     * promise depends on it. */
    const bool content = leads ? dlab_lf_has_lease(t) : t->in->now - v->heard < t->c->failover_ns;
    if (content && (dlab_lf_needs_lease(t->c) || !t->c->by_hand)) return;
    if (last < lf_last(t) && !t->c->bugs.promotes_laggard) {
        dlab_send(t->out, m->from, DLAB_LF_VOTE, m->a, 0, &last, sizeof last);
        if (!leads && !t->c->by_hand) dlab_set_timer(t->out, DLAB_LF_ELECTION, 0, t->c->beat_ns);
        return;
    }
    dlab_lf_adopt(t, m->a, 0);
    if (elects(t->c) && lf_stores(t->c, t->node)) /* in case it does not win */
        dlab_set_timer(t->out, DLAB_LF_ELECTION, 2 * t->c->beat_ns, 3 * t->c->beat_ns);
    dlab_send(t->out, m->from, DLAB_LF_VOTE, m->a, 1, &last, sizeof last);
}

void dlab_lf_hear_vote(const lf_turn *t)
{
    const dlab_message *m = t->in->message;
    lf_live *v = t->v;
    if (v->role != DLAB_LF_STANDING || m->a != v->stands_for) return;
    if (*(const uint64_t *)m->body != lf_last(t)) return; /* given to another log than it has now */
    if (m->b != 0) {
        v->votes |= UINT64_C(1) << m->from;
        if (t->c->p.failover == DLAB_LF_FAILOVER_QUORUM &&
            (uint32_t)__builtin_popcountll(v->votes) >= t->c->majority)
            begin_epoch(t, v->stands_for);
    } else if (t->c->p.failover == DLAB_LF_FAILOVER_ALONE) {
        v->role = DLAB_LF_FOLLOWING;
        dlab_lf_expect_leader(t);
    }
}

/* See leader_follower_store.h. What a leader does: it takes writes, ships its log, and acknowledges writes when
 * enough followers have confirmed them. */
#include "models/replication/leader_follower_store/internal.h"

enum { UNDER_WAY_MAX = 8192 }; /* entries sent and not confirmed: then the leader waits */

static uint32_t least(uint32_t a, uint32_t b) { return a < b ? a : b; }

/* --- The log goes out */

/* Entries before + 1 .. before + count, as `like` says whose they are. */
static inline void send(const lf_turn *t, uint32_t to, const lf_ship *like, uint32_t before, uint32_t count)
{
    struct {
        lf_ship head;
        lf_entry entries[LF_BATCH];
    } body; /* not zeroed: only `count` entries are sent */
    double size = 0;
    body.head = *like;
    body.head.before = before;
    body.head.before_epoch = t->log[before].epoch;
    body.head.count = count;
    for (uint32_t k = 0; k < count; k++) {
        body.entries[k] = t->log[before + 1 + k];
        size += (double)body.entries[k].weight * t->c->p.write_size;
    }
    if (t->c->levers != NULL) size /= t->c->levers[to].compression;
    dlab_message *m = dlab_send(t->out, to, DLAB_LF_SHIP, before + count, like->epoch, &body,
                                (uint32_t)(sizeof body.head + count * sizeof *body.entries));
    m->wire = (uint32_t)(64 + (size < 4e9 ? size : 4e9));
}

static lf_ship head(const lf_turn *t, bool beat)
{
    const bool ages = t->c->p.read_routing == DLAB_LF_READ_BOUNDED;
    return (lf_ship){ .leader = t->node,
                      .epoch = t->hard->epoch,
                      .beat = beat,
                      .round = t->v->round,
                      .wall = ages ? t->in->wall : 0 };
}

static void ship(const lf_turn *t, uint32_t to)
{
    lf_ship like = head(t, false);
    const lf_live *v = t->v;
    lf_peer *p = &lf_peers(t)[to];
    const uint32_t window = t->c->levers != NULL ? t->c->levers[to].window : UNDER_WAY_MAX;
    like.attempt = p->attempt;
    for (int k = 0; k < LF_MESSAGES_AT_ONCE && p->sent < v->end; k++) {
        const uint32_t count = least(v->end - p->sent, t->c->batch);
        if (p->sent > p->received + window) break;
        send(t, to, &like, p->sent, count);
        p->sent += count;
    }
}

/* The next of the chain behind a server. */
static uint32_t successor(uint32_t node, uint32_t leader)
{
    uint32_t next = node == leader ? 0 : node + 1;
    return next == leader ? next + 1 : next;
}

static bool is_connected(const lf_turn *t, const lf_peer *p)
{
    return t->in->now - p->heard < t->c->failover_ns;
}

/* Does the leader send the log to this server itself? In a chain only to the first, and to each behind one
 * that is not connected. */
static bool is_linked(const lf_turn *t, uint32_t to)
{
    if (t->c->p.ack != DLAB_LF_CHAIN || to == successor(t->node, t->node)) return true;
    return !is_connected(t, &lf_peers(t)[to - 1 == t->node ? to - 2 : to - 1]);
}

void dlab_lf_ship_all(const lf_turn *t)
{
    for (uint32_t i = 0; i < t->c->copies; i++)
        if (i != t->node && is_linked(t, i)) ship(t, i);
}

/* A follower in a chain sends on what is new to it. */
void dlab_lf_pass_on(const lf_turn *t, const lf_ship *like, uint32_t from)
{
    const uint32_t next = successor(t->node, like->leader);
    lf_ship on = *like;
    on.beat = on.attempt = 0;
    if (next < t->c->copies) send(t, next, &on, from - 1, like->before + like->count - (from - 1));
}

/* Sent to all again and again: the leader lives, and its log ends there. Whoever lacks something says so. */
void dlab_lf_beat(const lf_turn *t)
{
    lf_live *v = t->v;
    if (v->role != DLAB_LF_LEADING && v->role != DLAB_LF_CATCHING_UP) return;
    if (dlab_lf_needs_lease(t->c) && !dlab_lf_has_lease(t) && t->in->now - v->led >= t->c->lease_ns) {
        dlab_lf_adopt(t, t->hard->epoch, 0);
        return;
    }
    v->beats[++v->round % LF_ROUNDS] = t->in->now;
    lf_ship like = head(t, true);
    for (uint32_t i = 0; i < t->c->servers; i++) {
        lf_peer *p = &lf_peers(t)[i];
        if (i == t->node) continue;
        like.attempt = p->attempt;
        const bool stores = lf_stores(t->c, i), linked = stores && is_linked(t, i);
        const bool waits = stores && !linked && p->received < v->end;
        if (waits && p->received <= p->beaten) { /* the chain does not reach it */
            p->sent = p->received;
            ship(t, i);
        }
        p->beaten = p->received;
        send(t, i, &like, !stores ? 0 : linked ? p->sent : p->received, 0);
    }
    dlab_set_timer(t->out, DLAB_LF_BEAT, t->c->beat_ns, t->c->beat_ns);
}

/* The last position, not behind `maybe`, whose entry is not newer than that. */
static uint32_t agreement(const lf_turn *t, uint32_t maybe, uint32_t epoch)
{
    uint32_t position = least(maybe, t->v->end);
    while (position > 0 && t->log[position].epoch > epoch) position--;
    return position;
}

void dlab_lf_hear_confirm(const lf_turn *t)
{
    const lf_confirm *b = t->in->message->body;
    const uint32_t from = t->in->message->from;
    lf_live *v = t->v;
    lf_peer *p = &lf_peers(t)[from];
    if (b->epoch > t->hard->epoch && !t->c->bugs.forgets_fencing) dlab_lf_adopt(t, b->epoch, 0);
    if ((v->role != DLAB_LF_LEADING && v->role != DLAB_LF_CATCHING_UP) || b->epoch != t->hard->epoch) return;
    const int64_t asked = v->beats[b->round % LF_ROUNDS];
    if (v->round - b->round < LF_ROUNDS && asked > p->heard) p->heard = asked;
    if (!lf_stores(t->c, from)) return;
    if (b->agrees) {
        if (b->matched > p->received) p->received = b->matched;
        if (b->flushed > p->flushed) p->flushed = b->flushed;
        if (b->applied > p->applied) p->applied = b->applied;
        if (p->sent < p->received) p->sent = p->received;
        dlab_lf_advance(t);
    } else if (b->attempt == p->attempt || b->attempt == 0) { /* one answer for all that was on its way */
        p->sent = agreement(t, b->maybe, b->maybe_epoch);
        p->received = least(p->received, p->sent);
        p->attempt++;
    }
    if (!b->agrees || is_linked(t, from)) ship(t, from);
}

/* --- Acknowledgements */

static uint32_t confirmed(const dlab_lf *c, const lf_peer *p)
{
    return c->p.ack_level == DLAB_LF_APPLIED   ? p->applied
           : c->p.ack_level == DLAB_LF_FLUSHED ? p->flushed
                                               : p->received;
}

/* The k-th highest of n positions. */
static uint32_t highest(uint32_t *at, uint32_t n, uint32_t k)
{
    if (k > n) return 0;
    for (uint32_t i = 0; i < k; i++)
        for (uint32_t j = i + 1; j < n; j++)
            if (at[j] > at[i]) {
                const uint32_t other = at[i];
                at[i] = at[j];
                at[j] = other;
            }
    return at[k - 1];
}

/* How far as many followers have confirmed as a write waits for. */
static uint32_t position_confirmed(const lf_turn *t)
{
    const dlab_lf *c = t->c;
    const lf_peer *peers = lf_peers(t);
    uint32_t at[DLAB_LF_SERVERS_MAX], n = 0, lowest = t->v->end;
    const uint32_t count = (uint32_t)c->p.ack_count;
    if (c->p.ack == DLAB_LF_ASYNC || c->p.ack_level < DLAB_LF_RECEIVED) return t->v->end;
    const bool listed = c->p.ack == DLAB_LF_FIRST || c->p.ack == DLAB_LF_CHAIN;
    for (uint32_t i = 0; i < c->copies; i++) {
        if (i == t->node || (listed && !is_connected(t, &peers[i]))) continue;
        if (c->p.ack == DLAB_LF_FIRST && n == count) break;
        at[n++] = confirmed(c, &peers[i]);
        lowest = least(lowest, at[n - 1]);
    }
    switch (c->p.ack) {
    case DLAB_LF_FIRST: return n == count ? lowest : 0;
    case DLAB_LF_CHAIN: return lowest;
    case DLAB_LF_ANY: return highest(at, n, count);
    case DLAB_LF_MAJORITY: return c->copies / 2 == 0 ? t->v->end : highest(at, n, c->copies / 2);
    default: return lowest;
    }
}

static void acknowledge(const lf_turn *t, uint32_t position)
{
    const lf_pending *w = &lf_pendings(t)[position & (t->c->pending - 1)];
    const lf_entry *e = &t->log[position];

    if (w->position != position) return; /* nobody waits any more */
    const lf_about about = { .session = w->session,
                             .sequence = w->sequence,
                             .epoch = t->hard->epoch,
                             .leader = t->node + 1,
                             .of = e->epoch };
    dlab_apply(t->out, DLAB_LF_ACKNOWLEDGES, position, e->epoch);
    dlab_send(t->out, w->node, DLAB_LF_WRITTEN, e->value, position, &about, sizeof about);
}

/* The time of the oldest write runs, unless only the leader's own disk is late. `others`: the last position
 * that enough followers have confirmed. */
static void watch_patience(const lf_turn *t, uint32_t others)
{
    lf_live *v = t->v;
    if (t->c->ack_timeout_ns == 0 || v->lapsed || v->lapse_armed || others > v->acked || v->acked >= v->end)
        return;
    const lf_pending *w = &lf_pendings(t)[(v->acked + 1) & (t->c->pending - 1)];
    const int64_t waited = w->position == v->acked + 1 ? t->in->now - w->at : 0;
    const int64_t left = waited < t->c->ack_timeout_ns ? t->c->ack_timeout_ns - waited : 0;
    v->lapse_armed = 1;
    dlab_set_timer(t->out, DLAB_LF_LAPSE, left, left);
}

void dlab_lf_lapse(const lf_turn *t)
{
    lf_live *v = t->v;
    const lf_pending *w = &lf_pendings(t)[(v->acked + 1) & (t->c->pending - 1)];
    v->lapse_armed = 0;
    if (v->role != DLAB_LF_LEADING || v->acked >= v->end || position_confirmed(t) > v->acked) return;
    if (t->c->by_hand || w->position != v->acked + 1 || t->in->now - w->at >= t->c->ack_timeout_ns) {
        v->lapsed = 1;
        dlab_apply(t->out, DLAB_LF_FALLS_BACK, 1, 0);
    }
    dlab_lf_advance(t);
}

/* Writes become visible at the leader when they are acknowledged, so nobody reads what only the leader has
 * (AFTER_SYNC in MySQL); with early reads before that (AFTER_COMMIT). */
void dlab_lf_advance(const lf_turn *t)
{
    lf_live *v = t->v;
    const uint32_t own = t->c->p.ack_level == DLAB_LF_MEMORY ? v->end : v->flushed;
    const uint32_t others = position_confirmed(t);
    if (v->lapsed && others >= v->end) { /* somebody has caught up */
        v->lapsed = 0;
        dlab_apply(t->out, DLAB_LF_FALLS_BACK, 0, 0);
    }
    const uint32_t to = t->c->bugs.acks_early ? v->end : v->lapsed ? own : least(own, others);
    if (v->acked < v->began) v->acked = least(to, v->began);
    if (v->role == DLAB_LF_LEADING) {
        while (t->c->p.early_reads && v->applied < own) dlab_lf_show(t, v->applied + 1);
        for (int k = 0; v->acked < to && k < LF_ACKS_AT_ONCE; k++) {
            if (++v->acked > v->applied) dlab_lf_show(t, v->acked);
            acknowledge(t, v->acked);
        }
        if (v->acked < to) dlab_set_timer(t->out, DLAB_LF_GO_ON, 0, 0);
    }
    watch_patience(t, others);
    if (v->waits > 0) dlab_lf_wake_reads(t);
}

/* --- Writes */

static void accept(const lf_turn *t, const lf_entry *entry)
{
    lf_live *v = t->v;
    dlab_lf_append(t, entry);
    dlab_apply(t->out, DLAB_LF_ACCEPTS, v->end, entry->value);
    if (t->c->p.ack_level != DLAB_LF_MEMORY) dlab_lf_save(t, v->end, v->end);
    if (t->c->bugs.acks_early) dlab_lf_advance(t);
    dlab_lf_ship_all(t);
    dlab_lf_advance(t);
}

static bool may_write(const lf_turn *t)
{
    return t->v->role == DLAB_LF_LEADING && t->v->end + 1 < t->c->capacity &&
           (!dlab_lf_needs_lease(t->c) || dlab_lf_has_lease(t));
}

void dlab_lf_take_write(const lf_turn *t)
{
    const dlab_message *m = t->in->message;
    const lf_about *about = m->body;
    const dlab_lf_params *p = &t->c->p;
    lf_live *v = t->v;
    if (!t->c->bugs.forgets_fencing && about->epoch > t->hard->epoch)
        dlab_lf_adopt(t, about->epoch, about->leader);
    if (!may_write(t)) {
        dlab_lf_refuse(t, m->from, about);
        return;
    }
    const bool conflicts = p->apply_conflicts > 0 && dlab_rng_unit(t->in->rng) < p->apply_conflicts;
    lf_pendings(t)[(v->end + 1) & (t->c->pending - 1)] = (lf_pending){ .position = v->end + 1,
                                                                       .node = m->from,
                                                                       .session = about->session,
                                                                       .sequence = about->sequence,
                                                                       .at = t->in->now };
    accept(t, &(lf_entry){ .epoch = t->hard->epoch,
                           .value = (uint32_t)m->b,
                           .key = (uint16_t)m->a,
                           .flags = conflicts ? LF_CONFLICTS : 0,
                           .weight = 1 });
}

/* One transaction that changes many rows: followers replay it as one piece. */
void dlab_lf_bulk_write(const lf_turn *t)
{
    if (!may_write(t)) return;
    accept(t, &(lf_entry){ .epoch = t->hard->epoch,
                           .value = (uint32_t)t->in->message->b,
                           .key = LF_NO_KEY,
                           .flags = LF_CONFLICTS,
                           .weight = t->c->long_weight });
}

/* See leader_follower_store.h. The log of a server: on its disk, cut off where it disagrees with the
 * leader's, and filled with what the leader sends. */
#include <stddef.h>

#include "models/replication/leader_follower_store/internal.h"

enum { DIES_FOR_NS = 1000000000 }; /* a server whose disk fails starts again after this time */

void dlab_leader_follower_store_save_hard(const step_context *t)
{
    dlab_persist(t->out, 0, sizeof *t->hard, false, 0);
}

/* Entries from .. to go to the disk. */
void dlab_leader_follower_store_save(const step_context *t, uint32_t from, uint32_t to)
{
    leader_follower_live *v = t->v;
    if (from > to) return;
    dlab_persist(t->out, sizeof *t->hard + from * sizeof *t->log, (to - from + 1) * sizeof *t->log,
                 !t->c->durable_at_once, (uint64_t)v->generation << 32 | to);
    v->written = to;
    if (t->c->durable_at_once) v->flushed = to;
}

/* Saved from time to time, if nobody waits for the disk. */
void dlab_leader_follower_store_flush(const step_context *t)
{
    dlab_leader_follower_store_save(t, t->v->written + 1, t->v->end);
    dlab_set_timer(t->out, DLAB_LEADER_FOLLOWER_STORE_FLUSH, t->c->flush_ns, t->c->flush_ns);
}

/* With levers, entries wait in memory until the disk is free, so that a faster disk helps them too. */
static void save_next(const step_context *t)
{
    const leader_follower_live *v = t->v;
    const uint32_t most = v->written + t->c->levers[t->node].flush_batch;
    if (v->flushed >= v->written)
        dlab_leader_follower_store_save(t, v->written + 1, most < v->end ? most : v->end);
}

/* The disk has answered. What it says of entries that were cut off since counts no more. */
void dlab_leader_follower_store_persisted(const step_context *t)
{
    leader_follower_live *v = t->v;
    const uint32_t to = (uint32_t)t->in->ticket;
    if (t->in->status != DLAB_DISK_OK) {
        dlab_die(t->out, DIES_FOR_NS, DIES_FOR_NS);
        return;
    }
    if (t->in->ticket >> 32 != v->generation || to <= v->flushed) return;
    v->flushed = to;
    if (t->c->levers != NULL) save_next(t);
    if (v->role == DLAB_LEADER_FOLLOWER_STORE_LEADING || v->role == DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP)
        dlab_leader_follower_store_advance(t);
    else if (t->c->p.ack != DLAB_LEADER_FOLLOWER_STORE_ASYNC &&
             t->c->p.ack_level == DLAB_LEADER_FOLLOWER_STORE_FLUSHED)
        dlab_leader_follower_store_confirm_now(t);
    dlab_leader_follower_store_replay(t);
}

void dlab_leader_follower_store_append(const step_context *t, const leader_follower_entry *entry)
{
    t->log[++t->v->end] = *entry;
}

/* What follows `end` is discarded, on the disk too. */
static void cut_off(const step_context *t, uint32_t end)
{
    leader_follower_live *v = t->v;
    const uint32_t before = v->end;
    memset(&t->log[end + 1], 0, (before - end) * sizeof *t->log);
    v->generation++;
    v->end = end;
    if (v->flushed > end) v->flushed = end;
    dlab_persist(t->out, sizeof *t->hard + (end + 1) * sizeof *t->log, (before - end) * sizeof *t->log,
                 !t->c->durable_at_once, (uint64_t)v->generation << 32);
    v->written = end;
    if (v->started > end) dlab_leader_follower_store_rebuild(t, v->applied < end ? v->applied : end);
}

/* A restarted server replays the log that its disk holds, up to the first gap. */
void dlab_leader_follower_store_recover(const step_context *t)
{
    leader_follower_live *v = t->v;
    while (v->end + 1 < t->c->capacity && t->log[v->end + 1].epoch != 0) v->end++;
    v->written = v->flushed = v->end;
    dlab_leader_follower_store_rebuild(t, v->end);
}

/* --- From a leader */

static void answer(const step_context *t, const leader_follower_confirm *body, uint32_t leader)
{
    dlab_send(t->out, leader, DLAB_LEADER_FOLLOWER_STORE_CONFIRM, body->matched, body->applied, body,
              sizeof *body);
}

static uint32_t log_least(uint32_t a, uint32_t b) { return a < b ? a : b; }

/* Tell the leader how far this server is. */
void dlab_leader_follower_store_confirm_now(const step_context *t)
{
    leader_follower_live *v = t->v;
    const leader_follower_confirm body = { .epoch = t->hard->epoch,
                                           .matched = v->matched,
                                           .flushed = log_least(v->flushed, v->matched),
                                           .applied = log_least(v->applied, v->matched),
                                           .agrees = 1,
                                           .round = v->round,
                                           .attempt = v->attempt };
    if (v->leader == 0) return;
    v->told = v->matched;
    answer(t, &body, v->leader - 1);
}

/* The logs differ there, or this one does not reach so far: where might they agree? */
static void disagree(const step_context *t, const leader_follower_ship *s)
{
    uint32_t maybe = log_least(t->v->end, s->before);
    while (maybe > 0 && t->log[maybe].epoch > s->before_epoch) maybe--;
    const leader_follower_confirm body = { .epoch = t->hard->epoch,
                                           .maybe = maybe,
                                           .maybe_epoch = t->log[maybe].epoch,
                                           .round = s->round,
                                           .attempt = s->attempt };
    answer(t, &body, s->leader);
}

/* Entries that are there already stay: an old message must not cut off what came after it. */
static uint32_t take_entries(const step_context *t, const leader_follower_ship *s)
{
    leader_follower_live *v = t->v;
    const leader_follower_entry *entries = (const leader_follower_entry *)(const void *)(s + 1);
    uint32_t first = 0;
    for (uint32_t k = 0; k < s->count; k++) {
        const uint32_t position = s->before + 1 + k;
        if (position <= v->end && t->log[position].epoch == entries[k].epoch) continue;
        if (position <= v->end) cut_off(t, position - 1);
        dlab_leader_follower_store_append(t, &entries[k]);
        if (first == 0) first = position;
    }
    if (s->before + s->count > v->matched) v->matched = s->before + s->count;
    if (t->c->levers != NULL) save_next(t);
    else if (first > 0) dlab_leader_follower_store_save(t, first, v->end);
    return first;
}

/* Up to `end` the data will be as it was at the leader at this time. */
static void note_age(const step_context *t, const leader_follower_ship *s)
{
    leader_follower_live *v = t->v;
    const uint32_t end = s->before + s->count;
    if (v->fresh_end == 0) {
        v->fresh_end = end + 1;
        v->fresh_next = s->wall;
    } else {
        v->later_end = end + 1;
        v->later = s->wall;
    }
}

static bool waits_to_confirm(const step_context *t, const leader_follower_ship *s)
{
    const dlab_leader_follower_store *c = t->c;
    if (s->beat) return false;
    if (c->p.ack == DLAB_LEADER_FOLLOWER_STORE_ASYNC || c->p.ack_level < DLAB_LEADER_FOLLOWER_STORE_RECEIVED)
        return t->v->matched - t->v->told < 8 * c->batch; /* nobody waits for it */
    return c->p.ack_level == DLAB_LEADER_FOLLOWER_STORE_FLUSHED && t->v->flushed < t->v->matched;
}

void dlab_leader_follower_store_hear_log(const step_context *t)
{
    const leader_follower_ship *s = t->in->message->body;
    leader_follower_live *v = t->v;
    if (s->epoch < t->hard->epoch) { /* a leader of the past hears that it is one */
        const leader_follower_confirm body = { .epoch = t->hard->epoch };
        answer(t, &body, s->leader);
        return;
    }
    if (s->epoch > t->hard->epoch || v->role != DLAB_LEADER_FOLLOWER_STORE_FOLLOWING ||
        v->leader != s->leader + 1)
        dlab_leader_follower_store_adopt(t, s->epoch, s->leader + 1);
    v->heard = t->in->now;
    v->round = s->round;
    v->attempt = s->attempt;
    if (t->c->by_hand) dlab_leader_follower_store_expect_leader(t);
    if (!leader_follower_stores(t->c, t->node)) {
        dlab_leader_follower_store_confirm_now(t);
        return;
    }
    if (s->before > v->end || t->log[s->before].epoch != s->before_epoch) {
        disagree(t, s);
        return;
    }
    const uint32_t first = take_entries(t, s);
    if (t->c->p.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED) note_age(t, s);
    if (first > 0 && t->c->p.ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN)
        dlab_leader_follower_store_pass_on(t, s, first);
    if (!waits_to_confirm(t, s)) dlab_leader_follower_store_confirm_now(t);
    dlab_leader_follower_store_replay(t);
}

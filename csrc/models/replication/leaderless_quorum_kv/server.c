/* Servers of a leaderless store: each keeps cells, hands over what others have missed, and compares its
 * copies with theirs. */
#include <math.h>
#include <string.h>

#include "models/replication/leaderless_quorum_kv/internal.h"

/* What the first words behind the silent servers say. */
typedef struct leaderless_live {
    uint32_t hands_over, unused; /* hands_over: the timer runs */
} leaderless_live;

static leaderless_live *live_of(const step_context *t)
{
    return (leaderless_live *)(void *)(t->state + t->c->live);
}

void dlab_leaderless_quorum_kv_send_cell(const step_context *t, uint32_t to, unsigned kind,
                                         const leaderless_about *about, const leaderless_cell *cell)
{
    const size_t length = dlab_leaderless_quorum_kv_cell_length(t->c, cell);
    dlab_message *m = dlab_send(t->out, to, kind, leaderless_visible(cell->value), (uint64_t)cell->time,
                                about, sizeof *about);
    if (length > t->out->bytes_max - t->out->bytes_used) {
        t->out->overflow = true;
        return;
    }
    memcpy(t->out->bytes + t->out->bytes_used, cell, length);
    t->out->bytes_used += (uint32_t)length;
    m->length += (uint32_t)length;
    m->wire += (uint32_t)length;
}

/* --- What it holds */

void dlab_leaderless_quorum_kv_persist(const step_context *t, uint32_t key)
{
    if (t->p->flush_interval > 0) return; /* later, with all others */
    dlab_persist(t->out, key * t->c->cell,
                 dlab_leaderless_quorum_kv_cell_length(t->c, leaderless_cell_of(t, key)), false, 0);
}

void dlab_leaderless_quorum_kv_keep(const step_context *t, uint32_t key, const leaderless_cell *cell,
                                    bool blindly)
{
    leaderless_cell *own = leaderless_cell_of(t, key);
    if (blindly && t->c->width == 0) *own = *cell;
    else if (!dlab_leaderless_quorum_kv_cell_merge(t->c, own, cell)) return;
    dlab_leaderless_quorum_kv_persist(t, key);
}

const leaderless_cell *dlab_leaderless_quorum_kv_look(const step_context *t, uint32_t key)
{
    leaderless_cell *own = leaderless_cell_of(t, key);
    if (dlab_leaderless_quorum_kv_cell_expired(t->c, own, t->in->wall)) {
        /* What it has counted stays: a number that is given twice would hide a write. */
        const size_t counted = t->c->width * sizeof(uint32_t),
                     length = dlab_leaderless_quorum_kv_cell_length(t->c, own);
        memset((unsigned char *)own + sizeof *own + counted, 0, length - sizeof *own - counted);
        *own = (leaderless_cell){ .time = counted > 0 ? own->time : 0 };
    }
    return own;
}

/* --- Hints */

static bool is_within_window(const step_context *t, uint32_t server)
{
    const int64_t since = leaderless_silent(t)[server];
    return since == 0 || t->in->now - since <= dlab_ns(t->p->hint_ttl);
}

static void hand_over_after(const step_context *t, double time)
{
    const int64_t ns = dlab_ns(time);
    live_of(t)->hands_over = 1;
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER, ns, ns);
}

void dlab_leaderless_quorum_kv_hand_over_later(const step_context *t)
{
    if (live_of(t)->hands_over == 0) hand_over_after(t, t->p->handoff_interval);
}

static void persist_hint(const step_context *t, uint32_t key)
{
    if (t->p->flush_interval <= 0)
        dlab_persist(t->out, t->c->hints + key * sizeof(leaderless_hint), sizeof(leaderless_hint), false, 0);
}

void dlab_leaderless_quorum_kv_owe(const step_context *t, uint32_t key, const leaderless_cell *cell,
                                   uint32_t slots)
{
    if (t->state == NULL || t->p->hint_ttl <= 0) return;
    leaderless_hint *hint = leaderless_hint_of(t, key);
    uint32_t fresh = 0;
    for (uint32_t left = slots; left != 0; left &= left - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(left);
        if (is_within_window(t, leaderless_replica(t->c, key, slot))) fresh |= leaderless_bit(slot);
    }
    if (fresh == 0) return;
    dlab_leaderless_quorum_kv_keep(t, key, cell, false);
    for (uint32_t left = fresh & ~hint->owed; left != 0; left &= left - 1)
        dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_HINT, key, (uint64_t)__builtin_ctz(left));
    if ((fresh & ~hint->owed) != 0) {
        hint->owed |= fresh;
        persist_hint(t, key);
    }
    dlab_leaderless_quorum_kv_hand_over_later(t);
}

/* A replica has confirmed that it holds this version. A server that stores the key for others alone forgets
 * it when nobody needs it any more. */
static void confirm(const step_context *t, const leaderless_about *about, const dlab_message *m)
{
    leaderless_hint *hint = leaderless_hint_of(t, about->key);
    leaderless_cell *own = leaderless_cell_of(t, about->key);
    if ((hint->owed & leaderless_bit(about->slot)) == 0 || about->stands_in || (int64_t)m->b < own->time)
        return;
    hint->owed &= ~leaderless_bit(about->slot);
    persist_hint(t, about->key);
    if (hint->owed != 0 || leaderless_slot(t->c, about->key, t->node) < t->p->n) return;
    memset(own, 0, dlab_leaderless_quorum_kv_cell_length(t->c, own));
    dlab_leaderless_quorum_kv_persist(t, about->key);
}

/* Hand values over to replicas that answer again, and ask the others whether they are there. */
static void hand_over(const step_context *t)
{
    const dlab_leaderless_quorum_kv *c = t->c;
    uint32_t sent = 0;
    bool waits = false;
    live_of(t)->hands_over = 0;
    for (uint32_t i = 0; i < c->servers; i++) {
        if (leaderless_silent(t)[i] == 0) continue;
        dlab_send(t->out, i, DLAB_LEADERLESS_QUORUM_KV_PING, 0, 0, NULL, 0);
        waits = true;
    }
    for (uint32_t key = 0; key < c->clients.keys && sent < LEADERLESS_HANDED_OVER_MAX; key++) {
        for (uint32_t left = leaderless_hint_of(t, key)->owed; left != 0; left &= left - 1) {
            const uint32_t slot = (uint32_t)__builtin_ctz(left), server = leaderless_replica(c, key, slot);
            const leaderless_about about = { .key = key, .phase = HAND, .slot = (uint8_t)slot };
            waits = true;
            if (leaderless_silent(t)[server] != 0) continue;
            dlab_leaderless_quorum_kv_send_cell(t, server, DLAB_LEADERLESS_QUORUM_KV_STORE, &about,
                                                leaderless_cell_of(t, key));
            sent++;
        }
    }
    /* With more to do it goes on soon. */
    if (waits) hand_over_after(t, t->p->handoff_interval * (sent < LEADERLESS_HANDED_OVER_MAX ? 1 : 0.1));
}

/* --- Anti-entropy */

/* Both servers store the keys that are compared, the same ones in the same order. */
static uint32_t next_shared(const dlab_leaderless_quorum_kv *c, uint32_t a, uint32_t b, uint32_t key)
{
    const uint32_t n = (uint32_t)c->p.n;
    while (key < c->clients.keys && (leaderless_slot(c, key, a) == n || leaderless_slot(c, key, b) == n))
        key++;
    return key;
}

static void compare(const step_context *t, uint32_t peer, uint32_t first)
{
    const dlab_leaderless_quorum_kv *c = t->c;
    leaderless_digests d = { .first = next_shared(c, t->node, peer, first) };
    uint32_t count = 0, key = d.first;
    for (; key < c->clients.keys && count < LEADERLESS_COMPARED_MAX;
         key = next_shared(c, t->node, peer, key + 1))
        d.digests[count++] = dlab_leaderless_quorum_kv_cell_digest(c, dlab_leaderless_quorum_kv_look(t, key));
    d.next = key;
    if (count > 0)
        dlab_send(t->out, peer, DLAB_LEADERLESS_QUORUM_KV_COMPARE, count, 0, &d,
                  (uint32_t)(offsetof(leaderless_digests, digests) + count * sizeof *d.digests));
}

static void mend(const step_context *t, uint32_t peer, uint32_t key)
{
    const leaderless_about about = {
        .key = key, .phase = OVER, .slot = (uint8_t)leaderless_slot(t->c, key, peer), .mends = 1
    };
    const leaderless_cell *own = dlab_leaderless_quorum_kv_look(t, key);
    if (own->value != 0)
        dlab_leaderless_quorum_kv_send_cell(t, peer, DLAB_LEADERLESS_QUORUM_KV_STORE, &about, own);
}

/* The other server's digests: send what differs, and say which these are, so that it does the same. */
static void answer_compare(const step_context *t, const dlab_message *m)
{
    const leaderless_digests *d = m->body;
    leaderless_digests back = { .first = d->first, .next = d->next };
    uint32_t key = d->first, different = 0;
    for (uint32_t i = 0; i < m->a; i++, key = next_shared(t->c, t->node, m->from, key + 1)) {
        if (dlab_leaderless_quorum_kv_cell_digest(t->c, dlab_leaderless_quorum_kv_look(t, key)) ==
            d->digests[i])
            continue;
        mend(t, m->from, key);
        back.digests[different++] = key;
    }
    dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_COMPARED, different, 0, &back,
              (uint32_t)(offsetof(leaderless_digests, digests) + different * sizeof *back.digests));
}

static void go_on_comparing(const step_context *t, const dlab_message *m)
{
    const leaderless_digests *d = m->body;
    for (uint32_t i = 0; i < m->a; i++) mend(t, m->from, (uint32_t)d->digests[i]);
    compare(t, m->from, d->next);
}

/* Every pair of servers that share keys is compared once: by the one that comes earlier on the ring. */
static void compare_all(const step_context *t)
{
    const uint32_t servers = t->c->servers;
    const int64_t ns = dlab_ns(t->p->anti_entropy);
    for (uint32_t i = 1; i < t->p->n && i < servers; i++) compare(t, (t->node + i) % servers, 0);
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, ns, ns);
}

/* --- Steps */

static void store(const step_context *t, const dlab_message *m)
{
    const leaderless_about *about = m->body;
    const leaderless_cell *cell = (const leaderless_cell *)(const void *)(about + 1);
    if (about->stands_in) dlab_leaderless_quorum_kv_owe(t, about->key, cell, leaderless_bit(about->slot));
    else dlab_leaderless_quorum_kv_keep(t, about->key, cell, about->mends && t->c->bugs.repairs_blindly);
    const bool refuses = t->c->width > 0 &&
                         dlab_leaderless_quorum_kv_cell_lacks(t->c, leaderless_cell_of(t, about->key), cell);
    if (refuses) dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_REFUSED, about->key, 0);
    else if (about->phase != OVER)
        dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_STORED, m->a, m->b, about, sizeof *about);
}

/* The answer of a replica to a coordinator. */
static void server_take_answer(const step_context *t, const dlab_message *m)
{
    const leaderless_about *about = m->body;
    if (m->kind == DLAB_LEADERLESS_QUORUM_KV_STORED) confirm(t, about, m);
    if (about->phase != HAND && about->sequence == leaderless_op(t, about->client)->sequence)
        dlab_leaderless_quorum_kv_hear(t, about, (const leaderless_cell *)(const void *)(about + 1));
}

static void take_message(const step_context *t, const dlab_message *m)
{
    const leaderless_about *about = m->body;
    if (m->from < t->c->servers) leaderless_silent(t)[m->from] = 0;
    switch (m->kind) {
    case DLAB_LEADERLESS_QUORUM_KV_READ: dlab_leaderless_quorum_kv_begin(t, about, 0, NULL); return;
    case DLAB_LEADERLESS_QUORUM_KV_WRITE:
        dlab_leaderless_quorum_kv_begin(t, about, leaderless_written(m->a),
                                        (const uint32_t *)(const void *)(about + 1));
        return;
    case DLAB_LEADERLESS_QUORUM_KV_STORE: store(t, m); return;
    case DLAB_LEADERLESS_QUORUM_KV_FETCH:
        dlab_leaderless_quorum_kv_send_cell(t, m->from, DLAB_LEADERLESS_QUORUM_KV_FETCHED, about,
                                            dlab_leaderless_quorum_kv_look(t, about->key));
        return;
    case DLAB_LEADERLESS_QUORUM_KV_PING:
        dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_PONG, 0, 0, NULL, 0);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_PONG: return;
    case DLAB_LEADERLESS_QUORUM_KV_COMPARE: answer_compare(t, m); return;
    case DLAB_LEADERLESS_QUORUM_KV_COMPARED: go_on_comparing(t, m); return;
    default: server_take_answer(t, m);
    }
}

static void start(const step_context *t)
{
    const dlab_leaderless_quorum_kv_params *p = t->p;
    if (isfinite(p->anti_entropy))
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, 0, dlab_ns(p->anti_entropy));
    if (p->flush_interval > 0)
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, 0, dlab_ns(p->flush_interval));
    if (t->in->restarted) dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_BACK, 0, 0);
    if (t->in->restarted && p->hint_ttl > 0) dlab_leaderless_quorum_kv_hand_over_later(t);
}

static void flush(const step_context *t)
{
    const int64_t ns = dlab_ns(t->p->flush_interval);
    dlab_persist(t->out, 0, t->c->live, true, 1);
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, ns, ns);
}

static void take_timer(const step_context *t)
{
    switch (t->in->timer) {
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE:
        dlab_leaderless_quorum_kv_silence(t, (uint32_t)t->in->ticket - 1);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER: hand_over(t); return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE: compare_all(t); return;
    default: flush(t);
    }
}

void dlab_leaderless_quorum_kv_server_step(const dlab_leaderless_quorum_kv *c, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out)
{
    const step_context t = { .c = c,
                             .p = &c->p,
                             .node = node,
                             .state = state,
                             .ops = (unsigned char *)state + c->ops,
                             .in = in,
                             .out = out };
    if (in->kind == DLAB_ON_START) start(&t);
    else if (in->kind == DLAB_ON_MESSAGE) take_message(&t, in->message);
    else if (in->kind == DLAB_ON_TIMER) take_timer(&t);
    else if (in->kind == DLAB_ON_PERSISTED && in->status != DLAB_DISK_OK)
        dlab_die(out, 1000000000, 1000000000); /* memory is ahead of the disk: begin again from there */
}

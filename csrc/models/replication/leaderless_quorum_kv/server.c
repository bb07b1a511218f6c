/* Servers of the leaderless store: storage, hinted handoff and anti-entropy. */
#include <math.h>
#include <string.h>

#include "engine/protocol/answer_work.h"
#include "engine/sim/group_commit.h"
#include "models/replication/leaderless_quorum_kv/machine.h"

static leaderless_volatile *live_of(const step_context *t)
{
    return (leaderless_volatile *)(void *)(t->state + t->c->live);
}

/* Add bytes to the body of the message that was put out last. */
static void append_to_body(dlab_outputs *out, dlab_message *message, const void *bytes, size_t length)
{
    if (length > out->bytes_max - out->bytes_used) {
        out->overflow = true;
        return;
    }
    memcpy(out->bytes + out->bytes_used, bytes, length);
    out->bytes_used += (uint32_t)length;
    message->length += (uint32_t)length;
    message->wire += (uint32_t)length;
}

/* --- Expiry, as in Cassandra's InboundMessageHandler and Message.responseWith
 *
 * If the store drops late messages, those of these kinds end with the wall time at which their coordinator
 * stops waiting. A fetch only carries that time to its reply. */

static bool has_expiry(unsigned kind)
{
    return kind == DLAB_LEADERLESS_QUORUM_KV_STORE || kind == DLAB_LEADERLESS_QUORUM_KV_FETCH ||
           kind == DLAB_LEADERLESS_QUORUM_KV_FETCHED;
}

static int64_t expiry_of(const dlab_message *message)
{
    int64_t expiry;
    DLAB_ASSERT(message->length >= sizeof(leaderless_header) + sizeof expiry);
    memcpy(&expiry, (const unsigned char *)message->body + message->length - sizeof expiry, sizeof expiry);
    return expiry;
}

bool dlab_leaderless_quorum_kv_is_expired(const dlab_message *message, int64_t wall)
{
    return has_expiry(message->kind) && message->kind != DLAB_LEADERLESS_QUORUM_KV_FETCH &&
           wall > expiry_of(message);
}

/* When a message of this kind that is sent now expires; INT64_MAX: never. */
static int64_t choose_expiry(const step_context *step, unsigned kind)
{
    if (kind == DLAB_LEADERLESS_QUORUM_KV_FETCHED) return expiry_of(step->in->message);
    const bool is_write = kind == DLAB_LEADERLESS_QUORUM_KV_STORE;
    const bool expires = is_write ? step->p->drop_late_writes : step->p->drop_late_replies;
    const double timeout = is_write ? step->p->replica_timeout : leaderless_query_timeout(step->p);
    return expires && isfinite(timeout) ? step->in->wall + dlab_ns(timeout) : INT64_MAX;
}

void dlab_leaderless_quorum_kv_add_expiry(const step_context *step, dlab_message *message)
{
    if (!leaderless_drops_late_messages(step->p) || !has_expiry(message->kind)) return;
    const int64_t expiry = choose_expiry(step, message->kind);
    /* A real header has these times whether or not they are used, so they add nothing on the wire. */
    const uint32_t wire = message->wire;
    append_to_body(step->out, message, &expiry, sizeof expiry);
    message->wire = wire;
}

void dlab_leaderless_quorum_kv_send_cell(const step_context *t, uint32_t to, unsigned kind,
                                         const leaderless_header *header, const leaderless_cell *cell)
{
    dlab_message *m = dlab_send(t->out, to, kind, leaderless_visible(cell->value), (uint64_t)cell->time,
                                header, sizeof *header);
    append_to_body(t->out, m, cell, dlab_leaderless_quorum_kv_cell_length(t->c, cell));
    m->wire += leaderless_value_bytes(t->c, cell);
    dlab_leaderless_quorum_kv_add_expiry(t, m);
}

/* --- Storage */

/* Write a part of the state, with the values that it stands for, now or with the next periodic flush. */
static inline void write_to_disk(const step_context *step, size_t offset, size_t length, double value_bytes)
{
    const double bytes = (double)length + value_bytes;
    if (leaderless_has_commit_log(step))
        dlab_persist_sized(step->out, offset, length, true, DLAB_GROUPED_TICKET | ++step->machine->issued,
                           bytes);
    else if (step->p->flush_interval <= 0) dlab_persist_sized(step->out, offset, length, false, 0, bytes);
    else if (step->c->weighs_flushes) live_of(step)->unflushed_bytes += bytes;
}

void dlab_leaderless_quorum_kv_persist(const step_context *t, uint32_t key)
{
    leaderless_replicas_touch(t->c->replicas, key);
    const leaderless_cell *cell = leaderless_cell_of(t, key);
    write_to_disk(t, key * t->c->cell, dlab_leaderless_quorum_kv_cell_length(t->c, cell),
                  cell->value != 0 ? leaderless_value_bytes(t->c, cell) : 0);
    if (leaderless_has_commit_log(t))
        dlab_leaderless_quorum_kv_await_sync(
            t, (leaderless_unsynced){ .cell = *cell, .header.key = key, .coordinator = DLAB_NO_NODE });
}

void dlab_leaderless_quorum_kv_store_cell(const step_context *t, uint32_t key, const leaderless_cell *cell,
                                          bool blindly)
{
    leaderless_cell *own = leaderless_cell_of(t, key);
    if (t->c->width > 0) leaderless_replicas_touch(t->c->replicas, key); /* any merge may renew a tombstone */
    if (blindly && t->c->width == 0) *own = *cell;
    else if (!dlab_leaderless_quorum_kv_cell_merge(t->c, own, cell)) return;
    dlab_leaderless_quorum_kv_persist(t, key);
    if (t->c->notes_writes && !leaderless_has_commit_log(t))
        dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_TAKES, cell->value, 0);
}

const leaderless_cell *dlab_leaderless_quorum_kv_read_cell(const step_context *t, uint32_t key)
{
    leaderless_cell *own = leaderless_cell_of(t, key);
    if (dlab_leaderless_quorum_kv_cell_expired(t->c, own, t->in->wall)) {
        /* The version vector stays: reusing a write's number would hide the new write. */
        const size_t counted = t->c->width * sizeof(uint32_t),
                     length = dlab_leaderless_quorum_kv_cell_length(t->c, own);
        memset((unsigned char *)own + sizeof *own + counted, 0, length - sizeof *own - counted);
        *own = (leaderless_cell){ .time = counted > 0 ? own->time : 0 };
        leaderless_replicas_touch(t->c->replicas, key);
    }
    if (!leaderless_has_commit_log(t)) return own;
    leaderless_cell *visible = &t->machine->visible[key];
    if (dlab_leaderless_quorum_kv_cell_expired(t->c, visible, t->in->wall))
        *visible = (leaderless_cell){ .time = 0 };
    return visible;
}

/* --- Hints */

uint32_t dlab_leaderless_quorum_kv_hint_count(const step_context *t, bool down)
{
    uint32_t count = 0;
    if (!down) return live_of(t)->hints;
    for (uint32_t key = 0; key < t->c->clients.keys; key++)
        count += leaderless_size(leaderless_hint_of(t, key)->owed);
    return count;
}

static bool is_within_window(const step_context *t, uint32_t server)
{
    const int64_t since = leaderless_silent(t)[server];
    return since == 0 || t->in->now - since <= dlab_ns(t->p->hint_ttl);
}

static void hand_over_after(const step_context *t, int64_t ns, uint32_t first)
{
    live_of(t)->hands_over = first + 1;
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER, ns, ns);
}

void dlab_leaderless_quorum_kv_schedule_handoff(const step_context *t)
{
    if (live_of(t)->hands_over == 0) hand_over_after(t, dlab_ns(t->p->handoff_interval), 0);
}

static void persist_hint(const step_context *t, uint32_t key)
{
    leaderless_replicas_touch(t->c->replicas, key);
    write_to_disk(t, t->c->hints + key * sizeof(leaderless_hint), sizeof(leaderless_hint), 0);
}

void dlab_leaderless_quorum_kv_add_hints(const step_context *t, uint32_t key, const leaderless_cell *cell,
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
    dlab_leaderless_quorum_kv_store_cell(t, key, cell, false);
    for (uint32_t left = fresh & ~hint->owed; left != 0; left &= left - 1)
        dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_HINT, key, (uint64_t)__builtin_ctz(left));
    if ((fresh & ~hint->owed) != 0) {
        live_of(t)->hints += leaderless_size(fresh & ~hint->owed);
        hint->owed |= fresh;
        persist_hint(t, key);
    }
    dlab_leaderless_quorum_kv_schedule_handoff(t);
}

/* A replica has confirmed a version. Drop its hint unless the server's copy is newer. A server that holds the
 * key only for hints forgets it with the last one. */
static void confirm(const step_context *t, const leaderless_header *header, const dlab_message *m)
{
    leaderless_hint *hint = leaderless_hint_of(t, header->key);
    leaderless_cell *own = leaderless_cell_of(t, header->key);
    if ((hint->owed & leaderless_bit(header->slot)) == 0 || header->stands_in ||
        leaderless_is_later(own->time, (int64_t)message_version(m)))
        return;
    hint->owed &= ~leaderless_bit(header->slot);
    live_of(t)->hints--;
    persist_hint(t, header->key);
    if (hint->owed != 0 || leaderless_slot(t->c, header->key, t->node) < t->p->n) return;
    memset(own, 0, dlab_leaderless_quorum_kv_cell_length(t->c, own));
    dlab_leaderless_quorum_kv_persist(t, header->key);
}

static bool hands_off_in_rounds(const step_context *step)
{
    return step->p->handoff == DLAB_LEADERLESS_QUORUM_KV_HANDOFF_ROUNDS;
}

/* May this server, for which there is a hint, get it now? In rounds, its hints must first become ready, in a
 * round in which it counts as available. That is when Cassandra's HintsDispatchTrigger closes their file. */
static bool admit_handoff(const step_context *step, uint32_t server)
{
    const bool is_available = !leaderless_is_given_up(step, server);
    if (!hands_off_in_rounds(step)) return is_available;
    DLAB_ASSERT(step->machine != NULL && server < 64);
    const bool is_due = step->machine->hints_due >> server & 1;
    if (is_available || is_due) step->machine->hints_ready |= UINT64_C(1) << server;
    return is_available && is_due;
}

/* Hand off hints to the replicas that answer again, and ping the servers that are still silent. */
static void hand_over(const step_context *t)
{
    const dlab_leaderless_quorum_kv *c = t->c;
    uint32_t sent = 0, key = live_of(t)->hands_over > 0 ? live_of(t)->hands_over - 1 : 0;
    bool waits = live_of(t)->hints > 0 || hands_off_in_rounds(t);
    live_of(t)->hands_over = 0;
    if (key == 0 && hands_off_in_rounds(t)) {
        t->machine->hints_due = t->machine->hints_ready;
        t->machine->hints_ready = 0;
    }
    /* Heartbeats make pings unnecessary. */
    for (uint32_t i = 0; i < c->servers && !leaderless_has_heartbeats(t->p); i++) {
        if (leaderless_silent(t)[i] == 0) continue;
        if (key == 0) dlab_send(t->out, i, DLAB_LEADERLESS_QUORUM_KV_PING, 0, 0, NULL, 0);
        waits = true;
    }
    const uint32_t keys = live_of(t)->hints > 0 ? c->clients.keys : 0;
    for (; key < keys && sent < LEADERLESS_HANDED_OVER_MAX; key++) {
        for (uint32_t left = leaderless_hint_of(t, key)->owed; left != 0; left &= left - 1) {
            const uint32_t slot = (uint32_t)__builtin_ctz(left), server = leaderless_replica(c, key, slot);
            const leaderless_header header = { .key = key, .phase = PHASE_HANDOFF, .slot = (uint8_t)slot };
            if (!admit_handoff(t, server)) continue;
            dlab_leaderless_quorum_kv_send_cell(t, server, DLAB_LEADERLESS_QUORUM_KV_STORE, &header,
                                                leaderless_cell_of(t, key));
            sent++;
        }
    }
    if (key < keys) hand_over_after(t, 0, key);
    else if (waits) dlab_leaderless_quorum_kv_schedule_handoff(t);
}

/* --- Anti-entropy */

/* The first key from `key` on that both servers store. */
static uint32_t next_shared(const dlab_leaderless_quorum_kv *c, uint32_t a, uint32_t b, uint32_t key)
{
    const uint32_t n = (uint32_t)c->p.n;
    while (key < c->clients.keys && (leaderless_slot(c, key, a) == n || leaderless_slot(c, key, b) == n))
        key++;
    return key;
}

/* A peer's number is its distance on the ring, which is below n. It is also the ticket of its timer. */
static uint32_t number_of_peer(const step_context *t, uint32_t peer)
{
    return (peer + t->c->servers - t->node) % t->c->servers;
}

static leaderless_comparison *comparison_with(const step_context *t, uint32_t peer)
{
    return (leaderless_comparison *)(void *)(t->state + t->c->comparisons) + number_of_peer(t, peer);
}

/* Send the batch from key `first` on, and enter this stage. Without more keys the comparison ends. */
static void compare(const step_context *t, uint32_t peer, uint32_t first, uint32_t stage)
{
    const dlab_leaderless_quorum_kv *c = t->c;
    const uint32_t timer = DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE_AGAIN, ticket = number_of_peer(t, peer);
    leaderless_digests d = { .first = next_shared(c, t->node, peer, first) };
    uint32_t count = 0, key = d.first;
    for (; key < c->clients.keys && count < LEADERLESS_COMPARED_MAX;
         key = next_shared(c, t->node, peer, key + 1))
        d.digests[count++] =
            dlab_leaderless_quorum_kv_cell_digest(c, dlab_leaderless_quorum_kv_read_cell(t, key));
    d.next = key;
    if (count == 0) {
        *comparison_with(t, peer) = (leaderless_comparison){ .stage = COMPARISON_CLOSED };
        dlab_cancel_timer_for(t->out, timer, ticket);
        return;
    }
    *comparison_with(t, peer) = (leaderless_comparison){ .stage = stage, .first = d.first };
    dlab_send(t->out, peer, DLAB_LEADERLESS_QUORUM_KV_COMPARE, count, 0, &d,
              (uint32_t)(offsetof(leaderless_digests, digests) + count * sizeof *d.digests));
    const int64_t ns = dlab_ns(fmin(t->p->replica_timeout, t->p->anti_entropy));
    const bool before_round =
        t->p->replica_timeout < t->p->anti_entropy; /* which sends the first batch anyway */
    if (stage == COMPARISON_ANSWERED || (stage == COMPARISON_OPENED && before_round))
        dlab_set_timer_for(t->out, timer, ticket, ns, ns);
}

static void compare_again(const step_context *t)
{
    const uint32_t peer = (t->node + (uint32_t)t->in->ticket) % t->c->servers;
    const leaderless_comparison *x = comparison_with(t, peer);
    compare(t, peer, x->first, x->stage == COMPARISON_ANSWERED ? COMPARISON_ANSWERED : COMPARISON_REPEATED);
}

static void send_repair(const step_context *t, uint32_t peer, uint32_t key)
{
    const leaderless_header header = {
        .key = key, .phase = PHASE_DONE, .slot = (uint8_t)leaderless_slot(t->c, key, peer), .is_repair = 1
    };
    const leaderless_cell *own = dlab_leaderless_quorum_kv_read_cell(t, key);
    if (own->value != 0)
        dlab_leaderless_quorum_kv_send_cell(t, peer, DLAB_LEADERLESS_QUORUM_KV_STORE, &header, own);
}

/* Compare the other server's digests with the own ones. Send it each key that differs, and the list of those
 * keys, so that it sends its copies too. */
static void answer_compare(const step_context *t, const dlab_message *m)
{
    const leaderless_digests *d = m->body;
    leaderless_digests back = { .first = d->first, .next = d->next };
    uint32_t key = d->first, different = 0;
    for (uint32_t i = 0; i < message_key_count(m); i++, key = next_shared(t->c, t->node, m->from, key + 1)) {
        if (dlab_leaderless_quorum_kv_cell_digest(t->c, dlab_leaderless_quorum_kv_read_cell(t, key)) ==
            d->digests[i])
            continue;
        send_repair(t, m->from, key);
        back.digests[different++] = key;
    }
    dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_COMPARED, different, 0, &back,
              (uint32_t)(offsetof(leaderless_digests, digests) + different * sizeof *back.digests));
}

static void continue_compare(const step_context *t, const dlab_message *m)
{
    const leaderless_digests *d = m->body;
    const leaderless_comparison *x = comparison_with(t, m->from);
    if (x->stage == COMPARISON_CLOSED || x->first != d->first) return;
    for (uint32_t i = 0; i < message_key_count(m); i++) send_repair(t, m->from, (uint32_t)d->digests[i]);
    compare(t, m->from, d->next, COMPARISON_ANSWERED);
}

/* Start anti-entropy with the next n - 1 servers on the ring. The servers before this one start it
 * themselves. A comparison that is under way goes on instead. */
static void compare_all(const step_context *t)
{
    const uint32_t servers = t->c->servers;
    const int64_t ns = dlab_ns(t->p->anti_entropy);
    for (uint32_t i = 1; i < t->p->n && i < servers; i++) {
        const uint32_t peer = (t->node + i) % servers;
        if (comparison_with(t, peer)->stage != COMPARISON_ANSWERED) compare(t, peer, 0, COMPARISON_OPENED);
    }
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, ns, ns);
}

/* --- Steps */

static void store(const step_context *t, const dlab_message *m)
{
    const leaderless_header *header = m->body;
    const leaderless_cell *cell = (const leaderless_cell *)(const void *)(header + 1);
    if (leaderless_drop_if_behind(t)) return;
    leaderless_mark_write(t, header->key, cell, header->is_repair);
    if (header->stands_in)
        dlab_leaderless_quorum_kv_add_hints(t, header->key, cell, leaderless_bit(header->slot));
    else
        dlab_leaderless_quorum_kv_store_cell(t, header->key, cell,
                                             header->is_repair && t->c->bugs.repairs_blindly);
    const bool refuses = t->c->width > 0 &&
                         dlab_leaderless_quorum_kv_cell_lacks(t->c, leaderless_cell_of(t, header->key), cell);
    if (refuses) dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_REFUSED, header->key, 0);
    else if (header->phase != PHASE_DONE &&
             !dlab_leaderless_quorum_kv_defer_confirmation(t, m->from, header, cell)) {
        dlab_answer_after_work(t->out);
        dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_STORED, message_value(m), message_version(m),
                  header, sizeof *header);
    }
}

/* The answer of a replica to a coordinator. */
static void handle_replica_message(const step_context *t, const dlab_message *m)
{
    const leaderless_header *header = m->body;
    if (m->kind == DLAB_LEADERLESS_QUORUM_KV_STORED) confirm(t, header, m);
    if (header->phase != PHASE_HANDOFF && leaderless_remembers(t, header->client) &&
        header->sequence == leaderless_op(t, header->client)->sequence)
        dlab_leaderless_quorum_kv_handle_replica_reply(t, header,
                                                       (const leaderless_cell *)(const void *)(header + 1));
}

static void handle_message(const step_context *t, const dlab_message *m)
{
    const leaderless_header *header = m->body;
    if (m->from < t->c->servers) leaderless_silent(t)[m->from] = 0;
    if (t->machine != NULL && m->from < t->c->servers) {
        t->machine->quiet_beats[m->from] = 0;
        t->machine->heard_at[m->from] = t->in->now;
    }
    if (leaderless_drops_late_messages(t->p) && dlab_leaderless_quorum_kv_is_expired(m, t->in->wall)) return;
    switch (m->kind) {
    case DLAB_LEADERLESS_QUORUM_KV_READ:
        dlab_leaderless_quorum_kv_begin_operation(t, header, 0, NULL);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_WRITE:
        dlab_leaderless_quorum_kv_begin_operation(t, header, leaderless_written(message_value(m)),
                                                  (const uint32_t *)(const void *)(header + 1));
        return;
    case DLAB_LEADERLESS_QUORUM_KV_STORE: store(t, m); return;
    case DLAB_LEADERLESS_QUORUM_KV_FETCH:
        dlab_execute(t->out, 1, 0, true);
        dlab_leaderless_quorum_kv_send_cell(t, m->from, DLAB_LEADERLESS_QUORUM_KV_FETCHED, header,
                                            dlab_leaderless_quorum_kv_read_cell(t, header->key));
        return;
    case DLAB_LEADERLESS_QUORUM_KV_PING:
        dlab_send(t->out, m->from, DLAB_LEADERLESS_QUORUM_KV_PONG, 0, 0, NULL, 0);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_PONG:
    case DLAB_LEADERLESS_QUORUM_KV_HEARTBEAT: return;
    case DLAB_LEADERLESS_QUORUM_KV_COMPARE: answer_compare(t, m); return;
    case DLAB_LEADERLESS_QUORUM_KV_COMPARED: continue_compare(t, m); return;
    default: handle_replica_message(t, m);
    }
}

static void start(const step_context *t)
{
    const dlab_leaderless_quorum_kv_params *p = t->p;
    if (isfinite(p->anti_entropy))
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE, 0, dlab_ns(p->anti_entropy));
    /* A run begins at a random moment of each period. A server that restarts announces itself at once. */
    if (leaderless_has_heartbeats(p))
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HEARTBEAT, 0,
                       t->in->restarted ? 0 : dlab_ns(p->heartbeat_interval));
    if (hands_off_in_rounds(t) && !t->in->restarted) {
        live_of(t)->hands_over = 1;
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER, 0, dlab_ns(p->handoff_interval));
    }
    if (p->flush_interval > 0)
        dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, 0, dlab_ns(p->flush_interval));
    if (!t->in->restarted) return;
    dlab_leaderless_quorum_kv_drop_malformed_cells(t);
    if (t->machine != NULL) dlab_leaderless_quorum_kv_restart_machine(t);
    live_of(t)->hints = dlab_leaderless_quorum_kv_hint_count(t, true);
    dlab_remark(t->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_BACK, 0, 0);
    if (p->hint_ttl > 0) dlab_leaderless_quorum_kv_schedule_handoff(t);
}

static void flush(const step_context *t)
{
    const int64_t ns = dlab_ns(t->p->flush_interval);
    leaderless_volatile *live = live_of(t);
    if (!t->c->weighs_flushes) {
        dlab_persist(t->out, 0, t->c->live, true, 1);
    } else if (live->flushing_bytes == 0 && live->unflushed_bytes > 0) {
        live->flushing_bytes = live->unflushed_bytes;
        live->unflushed_bytes = 0;
        dlab_persist_sized(t->out, 0, t->c->live, true, 1, live->flushing_bytes);
    }
    dlab_set_timer(t->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, ns, ns);
}

static void handle_completed_write(const step_context *step)
{
    if (step->in->status != DLAB_DISK_OK) {
        dlab_die(step->out, 1000000000, 1000000000); /* restart from what the disk has */
    } else if (leaderless_has_commit_log(step)) {
        step->machine->synced = step->in->ticket & ~DLAB_GROUPED_TICKET;
        dlab_leaderless_quorum_kv_release_synced(step);
    } else if (step->c->weighs_flushes) {
        live_of(step)->flushing_bytes = 0;
    }
}

static void handle_timer(const step_context *t)
{
    switch (t->in->timer) {
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE:
        dlab_leaderless_quorum_kv_replica_timeout(t, (uint32_t)t->in->ticket - 1);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_HAND_OVER: hand_over(t); return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_HEARTBEAT: dlab_leaderless_quorum_kv_send_heartbeats(t); return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_HEDGE:
        dlab_leaderless_quorum_kv_hedge(t, (uint32_t)t->in->ticket - 1);
        return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE: compare_all(t); return;
    case DLAB_LEADERLESS_QUORUM_KV_TIMER_COMPARE_AGAIN: compare_again(t); return;
    default:
        if (leaderless_has_commit_log(t)) dlab_leaderless_quorum_kv_release_synced(t);
        else flush(t);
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
                             .machine = c->machines != NULL ? &c->machines[node] : NULL,
                             .in = in,
                             .out = out };
    if (in->kind == DLAB_ON_START) start(&t);
    else if (in->kind == DLAB_ON_MESSAGE) handle_message(&t, in->message);
    else if (in->kind == DLAB_ON_TIMER) handle_timer(&t);
    else if (in->kind == DLAB_ON_PERSISTED) handle_completed_write(&t);
}

/* Raft: replication as the leader sees it. A peer is probed with one append at a time until its log matches.
 * Then it gets a window of appends, or a snapshot if the entries that it lacks have been compacted (the
 * progress states of etcd-io/raft). */
#include <stddef.h>

#include "components/raft/internal.h"
#include "engine/base/assertion.h"
#include "engine/containers/ring.h"

void dlab_raft_reset_peer(raft *r, uint32_t peer, uint32_t next)
{
    dlab_raft_peer *p = &r->live->peers[peer];
    const uint32_t match = p->match;
    *p = (dlab_raft_peer){ .match = match, .next = next, .state = DLAB_RAFT_PROBE };
    memset(raft_window(r, peer), 0,
           r->c->window_stride * sizeof(dlab_raft_flight)); /* a search compares states */
}

static void window_push(const raft *r, uint32_t peer, uint32_t last, uint32_t bytes)
{
    dlab_raft_peer *p = &r->live->peers[peer];
    const size_t at = dlab_ring_slot(p->window_first, p->window_count++, r->c->window_slots);
    DLAB_ASSERT(at < r->c->window_stride);
    raft_window(r, peer)[at] = (dlab_raft_flight){ last, bytes };
    p->window_bytes += bytes;
}

static void window_free(const raft *r, uint32_t peer, uint32_t match)
{
    dlab_raft_peer *p = &r->live->peers[peer];
    const dlab_raft_flight *window = raft_window(r, peer);
    while (p->window_count > 0 && window[p->window_first].last <= match) {
        p->window_bytes -= window[p->window_first].bytes;
        p->window_first = (uint32_t)dlab_ring_slot(p->window_first, 1, r->c->window_slots);
        p->window_count--;
    }
}

static bool window_is_full(const raft *r, const dlab_raft_peer *p)
{
    return p->window_count >= r->p->pipeline || p->window_bytes >= (uint32_t)r->p->pipeline_bytes;
}

/* The next chunk of the latest snapshot. */
static void send_snapshot(raft *r, uint32_t to)
{
    dlab_raft_live *v = r->live;
    dlab_raft_peer *p = &v->peers[to];
    const dlab_raft_snapshot *s = raft_slot(r, v->slot);
    unsigned char bytes[sizeof(raft_snapshot_body) + DLAB_RAFT_CHUNK_MAX];
    if (r->p->stream_snapshots) {
        dlab_raft_resume_stream(r, to);
        return;
    }
    if (p->state != DLAB_RAFT_SNAPSHOTTING || p->snapshot_index != s->index) {
        p->state = DLAB_RAFT_SNAPSHOTTING;
        p->snapshot_index = s->index;
        p->sent_offset = 0;
    }
    raft_snapshot_body body = { .head = *s, .offset = p->sent_offset };
    body.length = r->c->machine_bytes - p->sent_offset;
    if (body.length > (uint32_t)r->p->chunk_bytes) body.length = (uint32_t)r->p->chunk_bytes;
    memcpy(bytes, &body, sizeof body);
    memcpy(bytes + sizeof body, (const unsigned char *)(s + 1) + body.offset, body.length);
    p->waits = true;
    dlab_send(r->out, to, DLAB_RAFT_SNAPSHOT, r->hard->term, s->index, bytes,
              (uint32_t)sizeof body + body.length);
}

/* Send an append with the entries from `next` on, as many as fit into a batch. They are copied directly after
 * the fixed part of the body. Returns their number, and their bytes on the wire. */
static uint32_t put_append(raft *r, uint32_t to, uint32_t next, uint32_t *wire)
{
    dlab_outputs *out = r->out;
    const uint32_t end = raft_last_to_send(r) + 1, left = end - (next < end ? next : end);
    const uint32_t most = left < r->p->batch ? left : (uint32_t)r->p->batch;
    const raft_append_body fixed = { raft_term_at(r, next - 1), r->live->commit, 0, 0 };
    *wire = 0;
    if (sizeof fixed + most * sizeof *r->log > out->bytes_max - out->bytes_used) {
        out->overflow = true;
        return 0;
    }
    unsigned char *const body = out->bytes + out->bytes_used;
    dlab_message *m = dlab_send(out, to, DLAB_RAFT_APPEND, r->hard->term, next - 1, &fixed, sizeof fixed);
    const dlab_raft_entry *const log = r->log;
    const int64_t bytes_max = (int64_t)r->p->batch_bytes;
    const uint32_t mask = r->c->log_slots - 1;
    uint32_t count = 0, sum = 0;
    for (; count < most; count++) {
        const dlab_raft_entry *e = &log[(next + count) & mask];
        if (sum + e->wire > bytes_max && count > 0) break;
        sum += e->wire;
        memcpy(body + sizeof fixed + count * sizeof *e, e, sizeof *e);
    }
    memcpy(body + offsetof(raft_append_body, count), &count, sizeof count);
    m->wire = 64 + sum;
    m->length += count * (uint32_t)sizeof *log;
    out->bytes_used += count * (uint32_t)sizeof *log;
    *wire = sum;
    return count;
}

static __attribute__((noinline)) void send_append(raft *r, uint32_t to, dlab_raft_peer *p)
{
    const dlab_raft_live *v = r->live;
    uint32_t wire;
    /* The follower compares the term of the previous entry. If neither the log nor the snapshot has that
     * term, send the snapshot. */
    const uint32_t prev = p->next - 1;
    if (prev == 0 ? v->first > 1 : prev < v->first && prev != v->snapshot) {
        if (v->snapshot > 0) send_snapshot(r, to);
        return;
    }
    if (p->state == DLAB_RAFT_REPLICATE && window_is_full(r, p)) return;
    if (r->p->append_resend == DLAB_RAFT_RESEND_PATIENT) p->sent_round = v->round;
    const uint32_t count = put_append(r, to, p->next, &wire);
    if (p->state == DLAB_RAFT_PROBE) {
        p->waits = true;
        return;
    }
    p->next += count;
    if (count > 0) window_push(r, to, p->next - 1, wire);
}

void dlab_raft_send_append(raft *r, uint32_t to, bool even_empty)
{
    dlab_raft_peer *p = &r->live->peers[to];
    const bool has_content = even_empty | (p->next <= raft_last_to_send(r));
    if (has_content & !p->waits & (p->state != DLAB_RAFT_SNAPSHOTTING)) send_append(r, to, p);
}

static inline bool has_backlog(const raft *r, const dlab_raft_peer *p)
{
    return p->next <= raft_last_to_send(r) && p->state == DLAB_RAFT_REPLICATE && !window_is_full(r, p);
}

/* Send a peer the entries that it lacks, as far as its window allows. */
static inline void fill_window(raft *r, uint32_t to, int sent)
{
    dlab_raft_peer *p = &r->live->peers[to];
    for (; has_backlog(r, p); sent++) {
        if (sent == RAFT_BURST_MAX) {
            raft_continue(r);
            return;
        }
        send_append(r, to, p);
    }
}

static uint32_t other_members(const raft *r)
{
    return raft_all_members(r) & (raft_bit(r->c->servers) - 1) & ~raft_bit(r->me);
}

void dlab_raft_fill_windows(raft *r)
{
    for (uint32_t rest = other_members(r); rest != 0; rest &= rest - 1)
        fill_window(r, (uint32_t)__builtin_ctz(rest), 0);
}

/* Send new entries to every peer, as far as its window allows. */
void dlab_raft_broadcast(raft *r, bool even_empty)
{
    for (uint32_t rest = other_members(r); rest != 0; rest &= rest - 1) {
        const uint32_t i = (uint32_t)__builtin_ctz(rest);
        dlab_raft_send_append(r, i, even_empty);
        fill_window(r, i, 1);
    }
}

/* "the leader maintains a nextIndex for each follower ... initialized to the index just after the last one in
 * its log" (section 5.3). */
void dlab_raft_take_office(raft *r)
{
    dlab_raft_live *v = r->live;
    v->role = DLAB_RAFT_ROLE_LEADER;
    v->leader = r->me + 1;
    v->round = 0;
    v->transfer = 0;
    v->offered = false;
    v->uncommitted_bytes = 0;
    v->unchecked_ns = 0;
    v->term_start = v->last + 1;
    dlab_raft_drop_reads(r);
    for (uint32_t i = 0; i < r->c->servers; i++) {
        dlab_raft_reset_peer(r, i, v->last + 1);
        v->peers[i].match = 0;
        v->peers[i].active = true;
    }
    dlab_cancel_timer(r->out, DLAB_RAFT_TIMER_ELECTION);
    dlab_set_timer(r->out, DLAB_RAFT_TIMER_HEARTBEAT_DUE, r->c->heartbeat_interval_ns,
                   r->c->heartbeat_interval_ns);
    if (raft_checks_quorum(r) && !raft_counts_ticks(r))
        dlab_set_timer(r->out, DLAB_RAFT_TIMER_QUORUM_CHECK, r->c->election_timeout_ns,
                       r->c->election_timeout_ns);
}

/* "a leader ... commit[s] a blank no-op entry into the log at the start of its term" (section 8). */
void dlab_raft_become_leader(raft *r)
{
    dlab_raft_take_office(r);
    if (!dlab_raft_propose_noop(r)) dlab_raft_heartbeat(r);
}

bool dlab_raft_propose_noop(raft *r)
{
    const dlab_raft_entry noop = { .kind = DLAB_RAFT_OP_NOOP, .client = DLAB_NO_NODE, .wire = 16 };
    return dlab_raft_propose(r, &noop);
}

/* New entries go to the followers and to the leader's own disk. */
void dlab_raft_publish(raft *r)
{
    dlab_raft_broadcast(r, false);
    raft_persist(r);
    /* A leader that is a majority by itself commits at its next input, when the entry is durable. */
    if (!raft_writes_in_background(r) && dlab_raft_is_quorum(&r->live->members, raft_bit(r->me)))
        raft_continue(r);
}

/* "The leader appends the command to its log as a new entry, then issues AppendEntries RPCs in parallel"
 * (section 5.3); it writes its own disk meanwhile (thesis 10.2.1). Returns false at a size limit. */
bool dlab_raft_propose(raft *r, const dlab_raft_entry *entry)
{
    dlab_raft_live *v = r->live;
    dlab_raft_entry e = *entry;
    const bool limited = e.kind != DLAB_RAFT_OP_NOOP && e.kind != DLAB_RAFT_OP_CONFIG;
    if (raft_is_full(r) || (limited && dlab_raft_refuses(r->c, v, e.wire))) return false;
    e.term = r->hard->term;
    v->uncommitted_bytes += e.wire;
    dlab_raft_put(r, &e);
    const bool withholds = r->c->batches_while_busy && raft_turn_goes_on(r);
    v->withheld += withholds;
    if (withholds || (raft_batches(r) && !raft_takes_turns(r))) raft_continue(r);
    else dlab_raft_publish(r);
    return true;
}

void dlab_raft_heartbeat(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t all = raft_all_members(r);
    v->round++;
    *raft_round_at(r, v->round) = r->in->now;
    for (uint32_t i = 0; i < r->c->servers; i++) {
        const dlab_raft_peer *p = &v->peers[i];
        if (i == r->me || (all & raft_bit(i)) == 0) continue;
        /* Send no commit index above the peer's match index: its later entries may differ from ours. */
        const uint32_t known = p->match < v->commit ? p->match : v->commit;
        const uint32_t commit = raft_has_bug(r, DLAB_RAFT_BUG_HEARTBEAT_COMMIT) ? v->commit : known;
        dlab_send(r->out, i, DLAB_RAFT_HEARTBEAT, r->hard->term, commit, &v->round, sizeof v->round);
    }
}

/* The largest index that a majority of `set` has stored, or `least` if that is larger. Sorting would cause
 * mispredicted branches. Instead, while a majority is above `least`, raise it to the smallest match index
 * above it. */
static uint32_t majority_match(const raft *r, uint32_t set, uint32_t least)
{
    if (set == 0) return UINT32_MAX;
    const uint32_t others = set & ~raft_bit(r->me), own = others != set ? r->live->stable : 0;
    for (;;) {
        /* Smallest match - least - 1; it wraps around for a match that is not above. */
        uint32_t gap = own - least - 1;
        int lead = 2 * (own > least) - (others != set);
        for (uint32_t rest = others; rest != 0; rest &= rest - 1) {
            const uint32_t match = r->live->peers[__builtin_ctz(rest)].match;
            const uint32_t more = match - least - 1;
            lead += 2 * (match > least) - 1;
            gap = more < gap ? more : gap;
        }
        if (lead <= 0) return least;
        least += gap + 1;
    }
}

/* "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term ==
 * currentTerm: set commitIndex = N" (figure 2); while the configuration is joint, majorities of both. */
void dlab_raft_advance_commit(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t servers = raft_bit(r->c->servers) - 1;
    const uint32_t new = majority_match(r, v->members.voters & servers, v->commit);
    const uint32_t old = majority_match(r, v->members.outgoing & servers, v->commit);
    uint32_t index = new < old ? new : old;
    if (index > v->last) index = v->last;
    if (index <= v->commit) return;
    if (raft_term_at(r, index) != r->hard->term && !raft_has_bug(r, DLAB_RAFT_BUG_COMMIT_OLD_TERM)) return;
    dlab_raft_set_commit(r, index);
    dlab_raft_serve_reads(r);
    if (raft_leads(r)) dlab_raft_broadcast(r, r->p->commit_notice == DLAB_RAFT_NOTICE_AT_ONCE);
}

void dlab_raft_take_appended(raft *r, const dlab_message *m)
{
    dlab_raft_live *v = r->live;
    dlab_raft_peer *p = &v->peers[m->from];
    const uint32_t match = dlab_raft_appended_match(m);
    p->active = true;
    if (match > v->last) return;
    const bool update = match > p->match;
    bool learns = false; /* the peer must be told what was committed while it was probed */
    p->match = update ? match : p->match;
    if (p->state == DLAB_RAFT_REPLICATE) {
        window_free(r, m->from, match);
    } else if (p->state == DLAB_RAFT_PROBE ? match + 1 >= p->next : match + 1 >= v->first) {
        /* The peer's log matches. This also ends a snapshot that has become unnecessary: etcd's "snapshot
         * succeeds through an append response". */
        p->state = DLAB_RAFT_REPLICATE;
        p->waits = false;
        p->window_first = p->window_count = p->window_bytes = 0;
        learns = true;
    }
    p->next = p->next < p->match + 1 ? p->match + 1 : p->next;
    const uint32_t commit = v->commit;
    if (update) dlab_raft_advance_commit(r);
    if (!raft_leads(r)) return;
    if (learns && commit == v->commit) dlab_raft_send_append(r, m->from, true);
    fill_window(r, m->from, 0);
    dlab_raft_continue_transfer(r, m->from);
}

/* The largest index of the leader's log whose term is not above the follower's hint, or the one before its
 * first entry. The leader may still hold entries that its snapshot covers: their terms count too. */
static uint32_t back_off(const raft *r, uint32_t hint, uint32_t hint_term)
{
    uint32_t index = hint < r->live->last ? hint : r->live->last;
    while (index >= r->live->first && raft_term_at(r, index) > hint_term) index--;
    return index;
}

/* "If AppendEntries fails because of log inconsistency: decrement nextIndex and retry" (figure 2); with
 * hints one refusal passes a whole term ("the follower can include the term of the conflicting entry and the
 * first index it stores for that term", section 5.3). */
void dlab_raft_take_refused(raft *r, const dlab_message *m)
{
    const raft_refused_body *body = m->body;
    dlab_raft_peer *p = &r->live->peers[m->from];
    p->active = true;
    if (body->prev <= p->match || body->prev >= p->next + (p->state == DLAB_RAFT_PROBE)) return;
    if (p->state == DLAB_RAFT_PROBE && body->prev != p->next - 1) return;
    uint32_t next = body->prev;
    if (r->p->log_backtrack == DLAB_RAFT_BACKTRACK_TERM) {
        const uint32_t after = back_off(r, dlab_raft_refused_hint(m), body->hint_term) + 1;
        if (after < next) next = after;
    }
    if (next < p->match + 1) next = p->match + 1;
    if (next < 1) next = 1;
    dlab_output *note = dlab_put(r->out, DLAB_NOTE);
    dlab_put_message(r->out, note, DLAB_RAFT_NOTE_BACKS_OFF, m->from, next, NULL, 0)->wire = p->window_bytes;
    dlab_raft_reset_peer(r, m->from, next);
    p->active = true;
    dlab_raft_send_append(r, m->from, true);
}

void dlab_raft_take_alive(raft *r, const dlab_message *m)
{
    dlab_raft_live *v = r->live;
    dlab_raft_peer *p = &v->peers[m->from];
    const uint32_t round = dlab_raft_alive_round(m);
    p->active = true;
    if (round > p->round && round <= v->round) {
        p->round = round;
        if (v->round - round < r->c->round_slots) p->acked_at = *raft_round_at(r, round);
    }
    dlab_raft_serve_reads(r);
    if (!raft_leads(r)) return;
    /* Earlier messages to the peer may have been lost, so retry whenever it answers a heartbeat. One that was
     * sent before them says nothing about them. */
    const bool is_streaming = p->state == DLAB_RAFT_SNAPSHOTTING && r->p->stream_snapshots;
    if (round <= p->sent_round && (r->p->append_resend == DLAB_RAFT_RESEND_PATIENT || is_streaming)) return;
    if (p->state == DLAB_RAFT_SNAPSHOTTING) {
        if (p->waits) send_snapshot(r, m->from);
        return;
    }
    p->waits = false;
    if (p->match < raft_last_to_send(r)) {
        if (p->state == DLAB_RAFT_REPLICATE && window_is_full(r, p))
            window_free(r, m->from, raft_window(r, m->from)[p->window_first].last);
        dlab_raft_send_append(r, m->from, true);
    }
}

/* Only the first reply to the current chunk counts: a repeated one would start a second chain of chunks. It
 * tells where to go on, which is the beginning if the follower has restarted. */
void dlab_raft_take_stored(raft *r, const dlab_message *m)
{
    dlab_raft_peer *p = &r->live->peers[m->from];
    const raft_stored_body *body = m->body;
    p->active = true;
    if (p->state != DLAB_RAFT_SNAPSHOTTING || body->index != p->snapshot_index) return;
    const uint32_t stored = (uint32_t)dlab_raft_stored_bytes(m);
    if (r->p->stream_snapshots && stored < r->c->machine_bytes) {
        dlab_raft_continue_stream(r, m->from, stored);
        return;
    }
    if (!r->p->stream_snapshots && body->offset != p->sent_offset) return;
    p->sent_offset = stored;
    if (p->sent_offset < r->c->machine_bytes) {
        send_snapshot(r, m->from);
        return;
    }
    if (p->match < p->snapshot_index) p->match = p->snapshot_index;
    dlab_raft_reset_peer(r, m->from, p->match + 1);
    p->active = true;
    dlab_raft_advance_commit(r);
    if (raft_leads(r)) dlab_raft_send_append(r, m->from, true);
}

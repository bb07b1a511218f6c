/* The log of a Raft server and what of it is durable. See raft.h for the layout. */
#include <stddef.h>

#include <distlab/disk.h>

#include "components/raft/internal.h"
#include "engine/base/assertion.h"

static uint64_t link_chain(uint64_t chain, const dlab_raft_entry *e)
{
    const uint64_t words[] = { chain ^ e->key_high, e->value, (uint64_t)e->term << 32 | e->index,
                               (uint64_t)e->client << 48 | (uint64_t)e->kind << 40 | (uint64_t)e->key << 32 |
                                   e->sequence };
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15);
    for (int i = 0; i < 4; i++) {
        hash = (hash ^ words[i]) * UINT64_C(0xbf58476d1ce4e5b9);
        hash ^= hash >> 31;
    }
    return hash | 1u;
}

/* The checksum of an entry. Every server computes it for every entry, so it is a hash of words, which is
 * faster than a CRC. */
static inline uint32_t entry_sum(const dlab_raft_entry *e)
{
    const uint64_t words[] = { e->value, (uint64_t)e->term << 32 | e->index,
                               (uint64_t)e->version << 32 | e->sequence,
                               (uint64_t)e->client << 48 | (uint64_t)e->key << 32 | (uint64_t)e->kind << 16 |
                                   e->via,
                               (uint64_t)e->key_high << 32 | e->wire };
    uint64_t sum = UINT64_C(0x632be59bd9b4e019);
    for (int i = 0; i < 5; i++) {
        sum = (sum ^ words[i]) * UINT64_C(0x9e3779b97f4a7c15);
        sum ^= sum >> 29;
    }
    return (uint32_t)(sum >> 32);
}

static void mark_dirty(raft *r, uint32_t index)
{
    dlab_raft_live *v = r->live;
    const bool clean = v->dirty_from > v->dirty_to;
    v->dirty_from = (clean | (index < v->dirty_from)) ? index : v->dirty_from;
    v->dirty_to = (clean | (index > v->dirty_to)) ? index : v->dirty_to;
}

void dlab_raft_put(raft *r, const dlab_raft_entry *entry)
{
    dlab_raft_live *v = r->live;
    const uint64_t before = raft_chain_at(r, v->last);
    dlab_raft_entry *e = raft_at(r, ++v->last);
    DLAB_ASSERT(e < r->log + r->c->stored_slots);
    *e = *entry;
    e->index = v->last;
    e->version = v->version;
    e->sum = entry_sum(e);
    r->chain[v->last & (r->c->log_slots - 1)] = link_chain(before, e);
    if (v->last - v->first >= r->c->log_slots) v->first = v->last + 1 - r->c->log_slots;
    if (e->kind == DLAB_RAFT_OP_CONFIG) dlab_raft_find_members(r);
    mark_dirty(r, v->last);
}

__attribute__((noinline)) void dlab_raft_truncate(raft *r, uint32_t from)
{
    dlab_raft_live *v = r->live;
    if (from > v->last) return;
    dlab_remark(r->out, DLAB_RAFT_NOTE_TRUNCATES, r->hard->term, from);
    v->last = from - 1;
    v->version++;
    if (v->stable > v->last) v->stable = v->last;
    if (v->dirty_to > v->last) v->dirty_to = v->last;
    if (v->members_index > v->last) dlab_raft_find_members(r);
}

static void unpack_members(const dlab_raft_entry *e, dlab_raft_members *m)
{
    m->voters = (uint32_t)(e->value & 0xffffu);
    m->outgoing = (uint32_t)(e->value >> 16 & 0xffffu);
    m->learners = (uint32_t)(e->value >> 32 & 0xffffu);
    m->leaves = (uint32_t)(e->value >> 48 & 1u);
}

/* The configuration in effect at `index`. `found` receives the index of the entry or snapshot that set it. */
dlab_raft_members dlab_raft_members_at(const raft *r, uint32_t index, uint32_t *found)
{
    const dlab_raft_live *v = r->live;
    dlab_raft_members members = r->c->members;
    for (uint32_t i = index; i >= v->first && i > v->snapshot; i--) {
        if (raft_at(r, i)->kind != DLAB_RAFT_OP_CONFIG) continue;
        unpack_members(raft_at(r, i), &members);
        *found = i;
        return members;
    }
    if (v->snapshot > 0 && !raft_has_bug(r, DLAB_RAFT_BUG_SNAPSHOT_DROPS_CONFIG))
        members = raft_slot(r, v->slot)->members;
    *found = v->snapshot;
    return members;
}

/* "A server always uses the latest configuration in its log, regardless of whether the entry is committed"
 * (the paper, section 6). */
__attribute__((noinline)) void dlab_raft_find_members(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t counts = raft_has_bug(r, DLAB_RAFT_BUG_CONFIG_AT_APPLY) ? v->applied : v->last;
    v->members = dlab_raft_members_at(r, counts, &v->members_index);
    if (v->role == DLAB_RAFT_ROLE_FOLLOWER || v->role == DLAB_RAFT_ROLE_LEARNER ||
        v->role == DLAB_RAFT_ROLE_OUTSIDER)
        v->role = dlab_raft_idle_role(r);
}

void dlab_raft_set_hard(raft *r, uint32_t term, uint32_t vote)
{
    if (r->hard->term == term && r->hard->vote == vote) return;
    *r->hard = (dlab_raft_hard){ .term = term, .vote = vote };
    r->hard->crc = dlab_crc32c(r->hard, offsetof(dlab_raft_hard, crc));
    r->live->dirty_hard = !raft_has_bug(r, DLAB_RAFT_BUG_VOTE_NOT_PERSISTED);
}

/* Write the entries in `count` slots from slot `first` on. Their size matters only to a limited disk. */
static inline void persist_slots(raft *r, uint32_t first, uint32_t count, uint64_t ticket)
{
    const size_t offset = r->c->log_offset + first * sizeof *r->log, length = count * sizeof *r->log;
    if (r->c->fsync_bytes == 0) {
        dlab_persist(r->out, offset, length, raft_writes_in_background(r), ticket);
        return;
    }
    double bytes = 0;
    for (uint32_t slot = first; slot < first + count; slot++) bytes += RAFT_RECORD_HEADER + r->log[slot].wire;
    dlab_persist_sized(r->out, offset, length, raft_writes_in_background(r), ticket, bytes);
}

/* Write a range of entries: one write, or two if the range wraps around the ring. */
static void persist_entries(raft *r, uint32_t from, uint32_t to)
{
    const uint32_t mask = r->c->log_slots - 1;
    const uint64_t ticket = (uint64_t)r->live->version << 32 | to;
    const uint32_t first = from & mask, count = to - from + 1, capacity = r->c->log_slots - first;
    if (count <= capacity) {
        persist_slots(r, first, count, ticket);
        return;
    }
    persist_slots(r, first, capacity, 0);
    persist_slots(r, 0, count - capacity, ticket);
}

/* "Persistent state ... updated on stable storage before responding to RPCs" (the paper, figure 2). */
__attribute__((noinline)) void dlab_raft_persist(raft *r)
{
    dlab_raft_live *v = r->live;
    if (v->dirty_hard) dlab_persist(r->out, 0, sizeof *r->hard, false, 0);
    if (v->dirty_from <= v->dirty_to) {
        /* While a batch waits, a snapshot may have replaced its first entries. */
        persist_entries(r, v->dirty_from > v->first ? v->dirty_from : v->first, v->dirty_to);
        if (!raft_writes_in_background(r)) v->stable = v->dirty_to;
        else v->pending_groups += r->c->commits_in_groups;
    }
    v->dirty_hard = false;
    v->dirty_from = 1;
    v->dirty_to = 0;
}

/* Entries wait while a write is under way. A group that fills an fsync goes to the disk at once, so that the
 * disk does not stand idle while the end of a write waits for the processor. */
__attribute__((noinline)) void dlab_raft_persist_group(raft *r)
{
    const dlab_raft_live *v = r->live;
    const double bytes = (v->dirty_to + 1 - v->dirty_from) * (r->p->command_bytes + RAFT_RECORD_HEADER);
    const bool fills_fsync = r->c->fsync_bytes > 0 && bytes >= r->c->fsync_bytes;
    const bool need_not_wait = fills_fsync || r->out->write_is_queued;
    if (v->pending_groups == 0 || (need_not_wait && v->pending_groups < DLAB_DISK_WRITES_MAX / 2))
        dlab_raft_persist(r);
}

uint32_t dlab_raft_snapshot_crc(const raft *r, uint32_t slot)
{
    const dlab_raft_snapshot *s = raft_slot(r, slot);
    dlab_raft_snapshot head = *s;
    head.crc = dlab_crc32c(s + 1, r->c->machine_bytes);
    return dlab_crc32c(&head, sizeof head) | 1u;
}

/* Does an entry on disk continue the log at this index, after entries of this version? */
static bool continues_log(const raft *r, uint32_t index, uint32_t version)
{
    const dlab_raft_entry *e = raft_at(r, index);
    const bool whole = raft_has_bug(r, DLAB_RAFT_BUG_TORN_TAIL) ? e->term != 0 : e->sum == entry_sum(e);
    return e->index == index && whole && e->version >= version;
}

/* The index of the latest whole snapshot on disk, and its slot; both stay as they are if there is none. */
static void find_snapshot(const raft *r, uint32_t *index, uint32_t *found)
{
    for (uint32_t slot = 0; slot < 2; slot++) {
        const dlab_raft_snapshot *s = raft_slot(r, slot);
        if (s->crc == 0 || s->crc != dlab_raft_snapshot_crc(r, slot) || s->index < *index) continue;
        *index = s->index;
        *found = slot;
    }
}

void dlab_raft_stored_log(const dlab_raft *c, const void *state, uint32_t *first, uint32_t *last)
{
    const raft r = raft_open(c, 0, (void *)(uintptr_t)state, NULL, NULL);
    uint32_t snapshot = 0, slot = 0;
    find_snapshot(&r, &snapshot, &slot);
    uint32_t version = snapshot > 0 ? raft_slot(&r, slot)->version : 0, next = *first = snapshot + 1;
    while (next - snapshot < c->log_slots && continues_log(&r, next, version))
        version = raft_at(&r, next++)->version;
    *last = next - 1;
}

/* Recover the entries after the snapshot, up to the first one that is torn or left over from a truncation. */
static void recover_log(raft *r)
{
    dlab_raft_live *v = r->live;
    uint32_t version = v->snapshot > 0 ? raft_slot(r, v->slot)->version : 0;
    for (uint32_t i = v->snapshot + 1; i - v->snapshot < r->c->log_slots; i++) {
        const dlab_raft_entry *e = raft_at(r, i);
        if (!continues_log(r, i, version)) break;
        version = e->version;
        const uint64_t before = raft_chain_at(r, v->last);
        v->last = i;
        r->chain[i & (r->c->log_slots - 1)] = link_chain(before, e);
    }
    v->version = version;
}

/* Look for whole entries beyond the end of the recovered log that no truncation has removed: they prove a
 * gap. New entries get a later version than any on disk, so that the next recovery does not join them to
 * these. */
static bool has_gap(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t version = v->version;
    bool gap = false;
    for (const dlab_raft_entry *e = r->log; e < r->log + r->c->stored_slots; e++) {
        if (e->index <= v->last || e->version < version || e->sum != entry_sum(e)) continue;
        gap = true;
        if (e->version > v->version) v->version = e->version;
    }
    return gap;
}

bool dlab_raft_hard_is_whole(const dlab_raft_hard *hard)
{
    const dlab_raft_hard none = { 0 };
    return memcmp(hard, &none, sizeof none) == 0 ||
           hard->crc == dlab_crc32c(hard, offsetof(dlab_raft_hard, crc));
}

/* A node starts, for the first time or after a crash, from what its disk holds. A server that finds
 * damage would vote as if it had never stored what it has lost. So it stays out, as etcd refuses to start.
 * Nothing reveals the loss of the last entries or of the last vote (Alagappan et al., FAST 2018). */
void dlab_raft_recover(raft *r)
{
    dlab_raft_live *v = r->live;
    find_snapshot(r, &v->snapshot, &v->slot);
    v->first = v->snapshot + 1;
    v->last = v->commit = v->applied = v->snapshot;
    v->dirty_from = 1;
    v->dirty_to = 0;
    if (v->snapshot > 0) dlab_raft_load_machine(r, (const unsigned char *)(raft_slot(r, v->slot) + 1));
    recover_log(r);
    const bool gap = r->in != NULL && r->in->restarted && has_gap(r);
    v->version++;
    v->stable = v->last;
    v->damaged = !dlab_raft_hard_is_whole(r->hard) ||
                 (r->c->disks_may_rot && (gap || r->hard->term < raft_term_at(r, v->last)));
    if (v->damaged || raft_has_bug(r, DLAB_RAFT_BUG_VOTE_NOT_PERSISTED))
        r->hard->term = raft_term_at(r, v->last);
    dlab_raft_find_members(r);
}

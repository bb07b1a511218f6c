/* Raft: the replicated state machine (registers and client sessions), applying, and snapshots of it. */
#include "components/raft/internal.h"

static unsigned char *machine(const raft *r) { return r->state + r->c->machine_offset; }
static uint64_t *registers(const raft *r) { return (uint64_t *)(void *)machine(r); }
static dlab_raft_session *sessions(const raft *r)
{
    return (dlab_raft_session *)(void *)(machine(r) + r->c->clients.keys * sizeof(uint64_t));
}

void dlab_raft_load_machine(raft *r, const unsigned char *bytes)
{
    memcpy(machine(r), bytes, r->c->machine_bytes);
}

uint64_t dlab_raft_read_register(const raft *r, uint32_t key) { return registers(r)[key]; }

/* Execute one command on the registers and return its status. */
static uint32_t execute(raft *r, const dlab_raft_entry *e, uint64_t *value)
{
    uint64_t *reg = &registers(r)[DLAB_RAFT_KEY(e)];
    *value = *reg;
    if (e->kind > DLAB_RAFT_OP_CONFIG && r->c->service != NULL)
        return r->c->service->execute(r->c, r->me, r->state, e, value, r->out);
    if (e->kind != DLAB_RAFT_OP_CAS) {
        const uint64_t written = e->value, before = *value; /* both loaded, so that choosing is no branch */
        *reg = *value = e->kind == DLAB_RAFT_OP_WRITE ? written : before;
    } else {
        if (*reg != e->value >> 32) return DLAB_RAFT_RESULT_FAILED;
        *reg = *value = e->value & UINT32_MAX;
    }
    return DLAB_RAFT_RESULT_OK;
}

/* A read costs work only where it is answered. The answer to a repeated write has none, but must not overtake
 * the work of the first. */
static __attribute__((noinline)) void mark_work(raft *r, const dlab_raft_entry *e, bool is_new, bool answers)
{
    const bool reads = e->kind == DLAB_RAFT_OP_READ, writes = is_new && !reads;
    if (answers || writes) dlab_execute(r->out, reads, writes, answers);
}

/* "The state machine tracks the latest serial number processed for each client, along with the associated
 * response. If it receives a command whose serial number has already been executed, it responds immediately
 * without re-executing the request" (section 8). */
static void apply_command(raft *r, const dlab_raft_entry *e)
{
    dlab_raft_session *s = &sessions(r)[e->client - r->c->servers];
    const bool is_new = e->sequence > s->sequence || raft_has_bug(r, DLAB_RAFT_BUG_NO_SESSION);
    if (is_new) {
        s->result = execute(r, e, &s->value);
        s->sequence = e->sequence;
        dlab_apply(r->out, e->kind, e->index, dlab_raft_command_id(e->client, e->sequence));
    }
    const bool answers = e->via != 0 ? e->via == r->me + 1 : raft_leads(r) || r->c->service != NULL;
    if (r->out->counts_work) mark_work(r, e, is_new, answers && e->sequence == s->sequence);
    if (!answers || e->sequence != s->sequence) return;
    if (r->c->replies_carry_values && e->kind == DLAB_RAFT_OP_READ)
        dlab_raft_answer_with_value(r, e->client, e->sequence, s->value);
    else dlab_raft_answer(r, e->client, e->sequence, s->result, s->value);
}

/* The bounds matter when a planted bug skips checksums: a torn entry may then name any client or key. */
static bool is_command(const raft *r, const dlab_raft_entry *e)
{
    return e->client - r->c->servers < r->c->clients.clients && DLAB_RAFT_KEY(e) < r->c->clients.keys;
}

/* "Once a follower learns that a log entry is committed, it applies the entry to its local state machine (in
 * log order)" (section 5.3). */
static void apply_one(raft *r, uint32_t index)
{
    dlab_raft_live *v = r->live;
    const dlab_raft_entry *e = raft_at(r, index);
    v->applied = index;
    if (e->kind == DLAB_RAFT_OP_CONFIG && raft_has_bug(r, DLAB_RAFT_BUG_CONFIG_AT_APPLY))
        dlab_raft_find_members(r);
    if (raft_leads(r) && index >= v->term_start)
        v->uncommitted_bytes -= e->wire < v->uncommitted_bytes ? e->wire : v->uncommitted_bytes;
    if (is_command(r, e)) apply_command(r, e);
    else if (e->kind == DLAB_RAFT_OP_CONFIG && index == v->members_index) dlab_raft_members_committed(r);
}

/* Write a snapshot into the unused slot. It takes effect when it is durable. As in the other stores, only the
 * log uses the bandwidth of the disk, and checkpoints of the state do not. */
static __attribute__((noinline)) void compact(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t slot = v->snapshot > 0 ? 1 - v->slot : 0;
    dlab_raft_snapshot *s = raft_slot(r, slot);
    v->incoming_index = 0;
    uint32_t found;
    *s = (dlab_raft_snapshot){ .index = v->applied,
                               .term = raft_term_at(r, v->applied),
                               .version = raft_at(r, v->applied)->version,
                               .members = dlab_raft_members_at(r, v->applied, &found),
                               .chain = raft_chain_at(r, v->applied) };
    memcpy(s + 1, machine(r), r->c->machine_bytes);
    s->crc = dlab_raft_snapshot_crc(r, slot);
    v->saving = v->applied;
    dlab_persist_sized(r->out, r->c->slot_offset[slot], r->c->slot_bytes, true, UINT64_C(1) << 63 | slot,
                       sizeof *s);
}

void dlab_raft_snapshot_durable(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t slot = (uint32_t)(r->in->ticket & 1u);
    if (v->saving == 0 || raft_slot(r, slot)->index != v->saving) return;
    if (r->in->status == DLAB_DISK_OK && v->saving > v->snapshot) {
        v->snapshot = v->saving;
        v->slot = slot;
        dlab_remark(r->out, DLAB_RAFT_NOTE_COMPACTS, raft_slot(r, slot)->term, v->snapshot);
    }
    v->saving = 0;
}

__attribute__((noinline)) void dlab_raft_apply(raft *r)
{
    dlab_raft_live *v = r->live;
    const uint32_t until = raft_has_bug(r, DLAB_RAFT_BUG_APPLY_BEFORE_COMMIT) ? v->last : v->commit;
    if (raft_is_backend_locked(r)) return;
    if (r->p->backend_interval > 0 && v->applied < until) dlab_raft_plan_backend_commit(r);
    for (uint32_t left = r->c->apply_max; left > 0 && v->applied < until; left--)
        apply_one(r, v->applied + 1);
    if (v->applied < until) raft_continue(r);
    /* Compact a full log at once: it accepts no entries, and the next commit may depend on one. */
    const int64_t due = raft_is_full(r) ? 1 : r->p->snapshot_every;
    if (r->p->snapshot_every > 0 && v->saving == 0 && v->applied - v->snapshot >= due) compact(r);
}

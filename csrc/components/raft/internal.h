/* What the files of the Raft core share. */
#ifndef DISTLAB_RAFT_INTERNAL_H
#define DISTLAB_RAFT_INTERNAL_H
#include <distlab/checksum.h>

#include "components/raft/raft.h"
#include "engine/scene/scene.h"

/* The context of one step of one server: pointers into its state, the input and the outputs. */
typedef struct raft {
    const dlab_raft *c;
    const dlab_raft_params *p; /* &c->p */
    uint32_t me;
    unsigned char *state;
    dlab_raft_hard *hard;
    dlab_raft_live *live;
    dlab_raft_entry *log;
    uint64_t *chain;
    const dlab_input *in;
    dlab_outputs *out;
} raft;

static inline raft raft_open(const dlab_raft *c, uint32_t node, void *state, const dlab_input *in,
                             dlab_outputs *out)
{
    unsigned char *bytes = state;
    return (raft){ .c = c,
                   .p = &c->p,
                   .me = node,
                   .state = bytes,
                   .hard = state,
                   .live = (dlab_raft_live *)(void *)(bytes + c->volatile_offset),
                   .log = (dlab_raft_entry *)(void *)(bytes + c->log_offset),
                   .chain = (uint64_t *)(void *)(bytes + c->chain_offset),
                   .in = in,
                   .out = out };
}

typedef struct raft_read_body {
    uint32_t sequence;
    uint16_t client, key;
} raft_read_body;

/* The usual apply_max of a cluster, and the most appends that a step sends to one peer. The rest follows in
 * further steps at the same time (raft_continue). */
enum { RAFT_APPLY_MAX = 64, RAFT_BURST_MAX = 2 };

/* Sizes in bytes: a message without values; what an entry or a key takes beside its value. */
enum { RAFT_MESSAGE_HEADER = 64, RAFT_RECORD_HEADER = 16 };

/* Bodies of messages. */
typedef struct raft_vote_body {
    uint32_t last_term, transfer;
} raft_vote_body;
typedef struct raft_append_body {
    uint32_t prev_term, commit, count, round;
} raft_append_body; /* entries follow */
typedef struct raft_refused_body {
    uint32_t prev, hint_term;
} raft_refused_body;
typedef struct raft_snapshot_body {
    dlab_raft_snapshot head;
    uint32_t offset, length;
} raft_snapshot_body; /* bytes follow, without trailing zeros if it is streamed */
typedef struct raft_stored_body {
    uint32_t index, offset; /* of the snapshot and the chunk that it answers */
} raft_stored_body;
typedef dlab_raft_command raft_command_body;

static inline uint32_t raft_bit(uint32_t node) { return UINT32_C(1) << node; }
static inline bool raft_leads(const raft *r) { return r->live->role == DLAB_RAFT_ROLE_LEADER; }
static inline dlab_raft_entry *raft_at(const raft *r, uint32_t index)
{
    return &r->log[index & (r->c->log_slots - 1)];
}
static inline bool raft_has_bug(const raft *r, int bug) { return r->c->bug == bug; }
static inline bool raft_checks_quorum(const raft *r)
{
    return r->p->check_quorum && !raft_has_bug(r, DLAB_RAFT_BUG_PRE_VOTE_ALONE);
}
static inline bool raft_batches(const raft *r) { return dlab_raft_waits_for_batches(r->p); }
static inline bool raft_takes_turns(const raft *r) { return r->p->storage == DLAB_RAFT_STORAGE_TURNS; }
static inline bool raft_writes_in_background(const raft *r)
{
    return r->p->storage == DLAB_RAFT_STORAGE_ASYNC;
}
/* While its backend commits, a server neither applies entries nor reads. */
static inline bool raft_is_backend_locked(const raft *r) { return r->live->backend.fsyncs_left > 0; }
/* The last entry that the leader may send. */
static inline uint32_t raft_last_to_send(const raft *r) { return r->live->last - r->live->withheld; }

/* What a command of this kind adds to a message that carries it. */
static inline uint32_t raft_command_bytes(const dlab_raft *c, uint32_t kind)
{
    return c->replies_carry_values && kind == DLAB_RAFT_OP_READ ? 0 : (uint32_t)c->p.command_bytes;
}
static inline bool raft_counts_ticks(const raft *r)
{
    return r->p->timeout_restart == DLAB_RAFT_RESTART_TICKS;
}
static inline int64_t raft_tick_ns(const dlab_raft *c)
{
    return c->heartbeat_interval_ns < c->election_timeout_ns ? c->heartbeat_interval_ns
                                                             : c->election_timeout_ns;
}
static inline dlab_raft_flight *raft_window(const raft *r, uint32_t peer)
{
    return (dlab_raft_flight *)(void *)(r->state + r->c->windows_offset) + peer * r->c->window_stride;
}
static inline int64_t *raft_round_at(const raft *r, uint32_t round)
{
    return (int64_t *)(void *)(r->state + r->c->rounds_offset) + (round & (r->c->round_slots - 1));
}
static inline dlab_raft_snapshot *raft_slot(const raft *r, uint32_t slot)
{
    return (dlab_raft_snapshot *)(void *)(r->state + r->c->slot_offset[slot]);
}

/* The term of the entry at an index, or 0 if the log does not hold it. */
static inline uint32_t raft_term_at(const raft *r, uint32_t index)
{
    const dlab_raft_live *v = r->live;
    if (index == v->snapshot) return v->snapshot == 0 ? 0 : raft_slot(r, v->slot)->term;
    return index < v->first || index > v->last ? 0 : raft_at(r, index)->term;
}

/* A hash of the log up to an index: logs with equal hashes have equal prefixes. Only the invariants and the
 * search read it. */
static inline uint64_t raft_chain_at(const raft *r, uint32_t index)
{
    const dlab_raft_live *v = r->live;
    if (index == v->snapshot) return v->snapshot == 0 ? 0 : raft_slot(r, v->slot)->chain;
    return index < v->first || index > v->last ? 0 : r->chain[index & (r->c->log_slots - 1)];
}

static inline bool raft_is_full(const raft *r) { return dlab_raft_is_log_full(r->c, r->live); }
static inline uint32_t raft_all_members(const raft *r)
{
    const dlab_raft_members *m = &r->live->members;
    return m->voters | m->outgoing | m->learners;
}

/* log.c: the log and what is durable. */
void dlab_raft_put(raft *r, const dlab_raft_entry *entry); /* append at index last + 1 */
void dlab_raft_truncate(raft *r, uint32_t from);           /* remove the entries from this index on */
void dlab_raft_find_members(raft *r); /* adopt the latest configuration of the log or the snapshot */
dlab_raft_members dlab_raft_members_at(const raft *r, uint32_t index, uint32_t *found);
void dlab_raft_set_hard(raft *r, uint32_t term, uint32_t vote);
void dlab_raft_persist(raft *r);
void dlab_raft_persist_group(raft *r); /* the same, unless the entries should wait for the next group */
void dlab_raft_recover(raft *r);
uint32_t dlab_raft_snapshot_crc(const raft *r, uint32_t slot);

/* initial_logs.c: write the entries that a server has when it starts for the first time. */
void dlab_raft_write_initial_log(raft *r);
void dlab_raft_start_established(raft *r); /* instead, for a voter of an established cluster */

/* Take another step as soon as the inputs that are waiting have been handled. Setting the timer again would
 * put it behind later inputs, and so could postpone a batch without end. */
static inline void raft_continue(raft *r)
{
    if (r->live->due) return;
    r->live->due = raft_batches(r) | r->c->batches_while_busy;
    dlab_set_timer(r->out, DLAB_RAFT_TIMER_APPLY_DUE, 0, 0);
}

/* Will the server handle further inputs before it ends its turn? */
static inline bool raft_turn_goes_on(const raft *r) { return r->live->due || r->in->waiting > 0; }

/* Persist any changed state. Later outputs wait for the write, except for entries in async storage. With
 * batched storage, entries wait for the next batch unless the term or the vote is written anyway. */
static inline void raft_persist(raft *r)
{
    const dlab_raft_live *v = r->live;
    if (!v->dirty_hard && v->dirty_from > v->dirty_to) return;
    if (v->dirty_hard) dlab_raft_persist(r);
    else if (raft_batches(r)) raft_continue(r);
    else if (r->c->commits_in_groups) dlab_raft_persist_group(r);
    else if (v->withheld == 0) dlab_raft_persist(r);
}

/* turn.c */
/* With storage=turns, begin a turn if the step's message is all of it. The caller must then end it. */
bool dlab_raft_begin_turn(raft *r, const dlab_core *core);
void dlab_raft_end_turn(raft *r);

/* backend.c */
void dlab_raft_start_backend(raft *r);
void dlab_raft_plan_backend_commit(raft *r); /* the server has applied an entry */
void dlab_raft_backend_timer(raft *r);

/* election.c */
uint32_t dlab_raft_idle_role(const raft *r); /* follower, learner or outsider, by the configuration */
void dlab_raft_arm_election(raft *r);
void dlab_raft_become_follower(raft *r, uint32_t term, uint32_t leader);
void dlab_raft_campaign(raft *r, bool transfer);
bool dlab_raft_win_alone(raft *r);
void dlab_raft_take_vote_request(raft *r, const dlab_message *m);
void dlab_raft_take_vote(raft *r, const dlab_message *m);
void dlab_raft_check_quorum(raft *r);
void dlab_raft_tick_as_leader(raft *r);
void dlab_raft_election_timer(raft *r);
void dlab_raft_election_due(raft *r);
bool dlab_raft_may_campaign(const raft *r);

/* leader.c: replication, as the leader sees it. */
void dlab_raft_become_leader(raft *r);
void dlab_raft_take_office(raft *r); /* the same without the first entry */
bool dlab_raft_propose(raft *r, const dlab_raft_entry *entry);
bool dlab_raft_propose_noop(raft *r);
void dlab_raft_publish(raft *r); /* send and write the new entries */
void dlab_raft_fill_windows(raft *r);
void dlab_raft_broadcast(raft *r, bool even_empty);
void dlab_raft_heartbeat(raft *r);
void dlab_raft_take_appended(raft *r, const dlab_message *m);
void dlab_raft_take_refused(raft *r, const dlab_message *m);
void dlab_raft_take_alive(raft *r, const dlab_message *m);
void dlab_raft_take_stored(raft *r, const dlab_message *m);
void dlab_raft_advance_commit(raft *r);
void dlab_raft_reset_peer(raft *r, uint32_t peer, uint32_t next);
void dlab_raft_send_append(raft *r, uint32_t to, bool even_empty);

/* snapshot_stream.c: how a snapshot is sent with stream_snapshots. */
void dlab_raft_resume_stream(raft *r, uint32_t to); /* begin, or go on from what the peer has stored */
void dlab_raft_continue_stream(raft *r, uint32_t to, uint32_t stored_offset);
double dlab_raft_snapshot_weight(const raft *r, uint32_t slot); /* bytes in a real store */

/* follower.c */
void dlab_raft_take_append(raft *r, const dlab_message *m);
void dlab_raft_take_heartbeat(raft *r, const dlab_message *m);
void dlab_raft_take_snapshot(raft *r, const dlab_message *m);
void dlab_raft_entries_durable(raft *r, uint64_t ticket);
void dlab_raft_acknowledge(raft *r, uint32_t to, uint32_t match);
void dlab_raft_acknowledge_stable(raft *r);
void dlab_raft_set_commit(raft *r, uint32_t index);

/* state_machine.c: applying entries and taking snapshots. */
void dlab_raft_apply(raft *r);
void dlab_raft_snapshot_durable(raft *r);
uint64_t dlab_raft_read_register(const raft *r, uint32_t key);
void dlab_raft_load_machine(raft *r, const unsigned char *bytes);

/* read.c */
void dlab_raft_take_command(raft *r, const dlab_message *m);
void dlab_raft_answer(raft *r, uint32_t client, uint32_t sequence, uint32_t status, uint64_t value);
void dlab_raft_answer_with_value(raft *r, uint32_t client, uint32_t sequence, uint64_t value);
void dlab_raft_take_read_forward(raft *r, const dlab_message *m);
void dlab_raft_take_read_index(raft *r, const dlab_message *m);
void dlab_raft_serve_reads(raft *r);
void dlab_raft_drop_reads(raft *r);
void dlab_raft_confirm_queued_reads(raft *r); /* start a round of heartbeats for them */
void dlab_raft_ask_for_held_reads(raft *r);
void dlab_raft_send_held_requests(raft *r); /* to the leader: commands, and a request for a read index */

/* member.c */
void dlab_raft_take_request(raft *r, const dlab_message *m);
void dlab_raft_members_committed(raft *r);
void dlab_raft_transfer_due(raft *r);
void dlab_raft_continue_transfer(raft *r, uint32_t peer);

/* client.c */
void dlab_raft_client_send(const void *protocol, uint32_t node, const dlab_client *client, dlab_outputs *out);
void dlab_raft_client_step(const dlab_raft *c, uint32_t node, void *state, const dlab_input *in,
                           dlab_outputs *out);

/* check.c */
size_t dlab_raft_ghost_bytes(const dlab_raft *c);
void dlab_raft_observe(const dlab_core *core, void *ghost, uint32_t node, const dlab_output *o);
int dlab_raft_check(const dlab_core *core, const dlab_view *view);
void dlab_raft_rename_ghost(const dlab_core *core, void *ghost, const uint16_t *to);

/* The first and last index of the log that a server would recover from this state of its disk. */
void dlab_raft_stored_log(const dlab_raft *c, const void *state, uint32_t *first, uint32_t *last);

/* scene.c: the hooks `show` and `describe` of the core. */
void dlab_raft_show(const dlab_core *core, const dlab_shown *node);
void dlab_raft_describe(const dlab_core *core, const dlab_message *m, char *text, size_t size);

#endif

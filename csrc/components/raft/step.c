/* The step function of Raft, which dispatches each input to its rule. See raft.h.
 *
 * In benchmarks/raft.c a message costs about 1050 instructions: half of them in this core, the rest in the
 * world and its random draws. No function of the core takes a tenth of the time. The kind of the next
 * message and its number of entries are unpredictable, so the common rules avoid branches where they can. */
#include <stddef.h>

#include "components/raft/internal.h"

static __attribute__((noinline)) void start(raft *r)
{
    dlab_raft_recover(r);
    if (raft_counts_ticks(r))
        r->live->tick_at = r->in->now - (int64_t)dlab_rng_below(r->in->rng, (uint64_t)raft_tick_ns(r->c));
    if (r->p->backend_interval > 0) dlab_raft_start_backend(r);
    if (!r->in->restarted && r->c->established && (r->c->members.voters & raft_bit(r->me)) != 0) {
        dlab_raft_start_established(r);
        return;
    }
    if (!r->in->restarted) dlab_raft_write_initial_log(r);
    r->live->role = DLAB_RAFT_ROLE_OUTSIDER;
    if (r->in->restarted && r->p->read_mode == DLAB_RAFT_READ_LEASE_MODE)
        r->live->silent_until = r->in->now + r->c->election_timeout_ns;
    if (!r->live->damaged) dlab_raft_become_follower(r, r->hard->term, 0);
}

/* Does the server act on this reply or forwarded read? Only the leader of the message's term does. */
static inline __attribute__((always_inline)) bool accept_answer(raft *r, const dlab_message *m)
{
    if (dlab_raft_message_term(m) <= r->hard->term)
        return dlab_raft_message_term(m) == r->hard->term && raft_leads(r);
    dlab_raft_become_follower(r, dlab_raft_message_term(m), 0);
    raft_persist(r);
    return false;
}

/* The kind of the next message is unpredictable, so one switch decides all. */
static void take_message(raft *r, const dlab_message *m)
{
    switch (m->kind) {
    case DLAB_RAFT_PRE_VOTE_REQUEST:
    case DLAB_RAFT_VOTE_REQUEST: dlab_raft_take_vote_request(r, m); return;
    case DLAB_RAFT_PRE_VOTE:
    case DLAB_RAFT_VOTE: dlab_raft_take_vote(r, m); return;
    case DLAB_RAFT_APPEND: dlab_raft_take_append(r, m); return;
    case DLAB_RAFT_HEARTBEAT: dlab_raft_take_heartbeat(r, m); return;
    case DLAB_RAFT_SNAPSHOT: dlab_raft_take_snapshot(r, m); return;
    case DLAB_RAFT_COMMAND: dlab_raft_take_command(r, m); return;
    case DLAB_RAFT_READ_INDEX: dlab_raft_take_read_index(r, m); return;
    case DLAB_RAFT_TIMEOUT_NOW:
        if (dlab_raft_message_term(m) == r->hard->term && !raft_leads(r) && dlab_raft_may_campaign(r))
            dlab_raft_campaign(r, true);
        return;
    case DLAB_RAFT_APPENDED:
        if (accept_answer(r, m)) dlab_raft_take_appended(r, m);
        return;
    case DLAB_RAFT_REFUSED:
        if (accept_answer(r, m)) dlab_raft_take_refused(r, m);
        return;
    case DLAB_RAFT_ALIVE:
        if (accept_answer(r, m)) dlab_raft_take_alive(r, m);
        return;
    case DLAB_RAFT_STORED:
        if (accept_answer(r, m)) dlab_raft_take_stored(r, m);
        return;
    default:
        if (accept_answer(r, m)) dlab_raft_take_read_forward(r, m);
        return;
    }
}

static __attribute__((noinline)) void take_timer(raft *r, uint32_t timer)
{
    switch (timer) {
    case DLAB_RAFT_TIMER_ELECTION: dlab_raft_election_timer(r); return;
    case DLAB_RAFT_TIMER_HEARTBEAT_DUE:
        if (raft_counts_ticks(r)) dlab_raft_tick_as_leader(r);
        if (!raft_leads(r)) return;
        dlab_raft_heartbeat(r);
        dlab_set_timer(r->out, DLAB_RAFT_TIMER_HEARTBEAT_DUE, r->c->heartbeat_interval_ns,
                       r->c->heartbeat_interval_ns);
        return;
    case DLAB_RAFT_TIMER_QUORUM_CHECK: dlab_raft_check_quorum(r); return;
    case DLAB_RAFT_TIMER_TRANSFER_DUE: dlab_raft_transfer_due(r); return;
    case DLAB_RAFT_TIMER_BACKEND: dlab_raft_backend_timer(r); return;
    default: dlab_raft_end_turn(r); return;
    }
}

/* A write has ended. If it failed, the server crashes rather than continue with a log that its disk lacks
 * (Rebello et al., ATC 2020). A failed snapshot is merely discarded. */
static __attribute__((noinline)) void take_persisted(raft *r)
{
    const bool snapshot = r->in->ticket >> 63 != 0;
    if (snapshot) {
        dlab_raft_snapshot_durable(r);
    } else if (r->in->status == DLAB_DISK_OK) {
        dlab_raft_entries_durable(r, r->in->ticket);
    } else {
        dlab_die(r->out, r->c->election_timeout_ns, r->c->election_timeout_max_ns);
    }
}

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    const dlab_raft *c = core->config;
    const bool message = in->kind == DLAB_ON_MESSAGE;
    if (message && in->message->corrupt) return; /* every message carries a checksum */
    if (node >= c->servers) {
        dlab_raft_client_step(c, node, state, in, out);
        return;
    }
    raft r = raft_open(c, node, state, in, out);
    if (in->kind == DLAB_ON_START) start(&r);
    if (r.live->damaged) return;
    if (message) {
        const bool is_whole_turn = raft_takes_turns(&r) && dlab_raft_begin_turn(&r, core);
        take_message(&r, in->message);
        if (r.live->read_count > 0) dlab_raft_serve_reads(&r);
        if (is_whole_turn) dlab_raft_end_turn(&r);
    } else if (in->kind == DLAB_ON_TIMER) {
        take_timer(&r, in->timer);
    } else if (in->kind == DLAB_ON_REQUEST) {
        dlab_raft_take_request(&r, in->message);
    } else if (in->kind == DLAB_ON_PERSISTED) {
        take_persisted(&r);
    }
    raft_persist(&r);
}

static uint32_t role_of(const dlab_core *core, uint32_t node)
{
    return node >= ((const dlab_raft *)core->config)->servers;
}

static uint32_t lane_of(const dlab_core *core, uint32_t node, const void *state, uint32_t *term,
                        uint64_t *commit)
{
    const dlab_raft *c = core->config;
    if (node >= c->servers)
        return ((const dlab_client *)state)->waiting ? DLAB_RAFT_ROLE_WAITING : DLAB_RAFT_ROLE_THINKING;
    const dlab_raft_live *v = dlab_raft_live_of(c, state);
    *term = dlab_raft_hard_of(state)->term;
    *commit = v->commit;
    return v->role;
}

static uint32_t leader_of(const dlab_core *core, const dlab_view *view)
{
    const dlab_raft *c = core->config;
    uint32_t best = DLAB_NO_NODE, term = 0;
    for (uint32_t i = 0; i < c->servers; i++) {
        const void *state = dlab_view_node(view, i);
        if (!view->running[i] || dlab_raft_live_of(c, state)->role != DLAB_RAFT_ROLE_LEADER) continue;
        if (best != DLAB_NO_NODE && dlab_raft_hard_of(state)->term <= term) continue;
        best = i;
        term = dlab_raft_hard_of(state)->term;
    }
    return best;
}

const dlab_raft_entry *dlab_raft_entry_at(const dlab_raft *c, const void *state, uint32_t index)
{
    const dlab_raft_live *v = dlab_raft_live_of(c, state);
    const unsigned char *log = (const unsigned char *)state + c->log_offset;
    if (index < v->first || index > v->last) return NULL;
    return (const dlab_raft_entry *)(const void *)log + (index & (c->log_slots - 1));
}

static uint32_t aligned(size_t bytes) { return (uint32_t)((bytes + 15u) & ~(size_t)15u); }

static uint32_t power_of_two(uint32_t least, int64_t wanted)
{
    while (least < wanted) least *= 2;
    return least;
}

/* Append the buffers whose sizes follow from the settings. None of them limits what a server does. */
static void lay_out_buffers(dlab_raft *c)
{
    enum { SLOTS_MIN = 64, ROUNDS_MAX = 1 << 16 };
    /* A round that is older than the election timeout gives no lease. Reads start rounds too. */
    const bool leases = c->p.read_mode == DLAB_RAFT_READ_LEASE_MODE;
    const int64_t rounds = leases ? 2 * (c->election_timeout_ns / raft_tick_ns(c)) : 0;
    c->round_slots = power_of_two(SLOTS_MIN, rounds < ROUNDS_MAX ? rounds : ROUNDS_MAX);
    c->window_slots = power_of_two(SLOTS_MIN, c->p.pipeline);
    c->reads_max = 2 * c->clients.clients > SLOTS_MIN ? 2 * c->clients.clients : SLOTS_MIN;
    /* Each append in a window has an entry of its own, so a window needs no more slots than the log. */
    if (c->stored_slots < c->log_slots && c->stored_slots < c->window_slots)
        c->window_stride = c->stored_slots;
    else c->window_stride = c->window_slots;
    c->rounds_offset = aligned(c->machine_offset + c->machine_bytes);
    c->reads_offset = aligned(c->rounds_offset + c->round_slots * sizeof(int64_t));
    c->chain_offset = aligned(c->reads_offset + c->reads_max * sizeof(dlab_raft_read) +
                              c->clients.clients * sizeof(uint32_t));
    c->windows_offset = aligned(c->chain_offset + c->stored_slots * sizeof(uint64_t));
    c->state_bytes = aligned(c->windows_offset + c->servers * c->window_stride * sizeof(dlab_raft_flight));
}

void dlab_raft_store_slots(dlab_raft *c, uint32_t slots)
{
    c->stored_slots = slots;
    c->durable = aligned(c->log_offset + c->stored_slots * sizeof(dlab_raft_entry));
    c->volatile_offset = c->durable;
    c->machine_offset = aligned(c->volatile_offset + offsetof(dlab_raft_live, peers) +
                                c->servers * sizeof(dlab_raft_peer)); /* the last member */
    lay_out_buffers(c);
}

void dlab_raft_lay_out(dlab_raft *c)
{
    const dlab_raft_params *p = &c->p;
    c->election_timeout_ns = dlab_ns(p->election_timeout);
    c->election_timeout_max_ns = dlab_ns(p->election_timeout + dlab_raft_election_spread(p));
    c->heartbeat_interval_ns = dlab_ns(p->heartbeat_interval);
    c->clients.servers = c->servers;
    c->clients.writes_anywhere = c->endpoint == DLAB_RAFT_ENDPOINT_ANY;
    c->clients.reads_anywhere =
        c->endpoint == DLAB_RAFT_ENDPOINT_LEADER ? p->reads_anywhere : c->clients.writes_anywhere;
    c->clients.timers = DLAB_RAFT_TIMER_THINK;
    c->clients.notes = DLAB_RAFT_NOTE_INVOKE;
    c->clients.requests = DLAB_RAFT_ASK_READ;
    c->clients.send = dlab_raft_client_send;
    c->batches_while_busy = p->batch_while_busy && p->storage != DLAB_RAFT_STORAGE_TURNS;
    c->commits_in_groups = p->batch_while_busy && p->storage == DLAB_RAFT_STORAGE_ASYNC;
    const bool applies_together = c->batches_while_busy || p->storage == DLAB_RAFT_STORAGE_TURNS;
    c->apply_max = applies_together ? DLAB_RAFT_BATCH_MAX : RAFT_APPLY_MAX;
    c->log_slots = power_of_two(16, p->log_capacity);
    c->machine_bytes =
        (uint32_t)(c->clients.keys * sizeof(uint64_t) + c->clients.clients * sizeof(dlab_raft_session)) +
        (c->service != NULL ? c->service->bytes : 0);
    c->slot_bytes = aligned(sizeof(dlab_raft_snapshot) + c->machine_bytes);
    c->slot_offset[0] = aligned(sizeof(dlab_raft_hard));
    c->slot_offset[1] = c->slot_offset[0] + c->slot_bytes;
    c->log_offset = c->slot_offset[1] + c->slot_bytes;
    dlab_raft_store_slots(c, c->log_slots);
}

dlab_core dlab_raft_core(const dlab_raft *c)
{
    const uint32_t append =
        (uint32_t)(sizeof(raft_append_body) + (uint32_t)c->p.batch * sizeof(dlab_raft_entry));
    const uint32_t chunk = (uint32_t)sizeof(raft_snapshot_body) + (uint32_t)c->p.chunk_bytes;
    const uint32_t body = append > chunk ? append : chunk;
    return (dlab_core){ .name = "raft",
                        .config = c,
                        .nodes = c->servers + c->clients.clients,
                        .timers = DLAB_RAFT_TIMER_COUNT + (c->p.backend_interval > 0),
                        .state_bytes = c->state_bytes,
                        .durable = c->durable,
                        .ghost_bytes = dlab_raft_ghost_bytes(c),
                        /* Space for three bursts to each peer, a round of heartbeats, applied entries with
                         * their answers, answered reads, timers and writes. */
                        .outputs_max = 10 * c->servers + 4 * c->apply_max + c->reads_max + 32,
                        .bytes_max = 3 * c->servers * RAFT_BURST_MAX * body + 16384 +
                                     (2 * c->apply_max + c->reads_max) * (uint32_t)sizeof(raft_command_body),
                        .body_max = body,
                        .schema = &dlab_raft_schema,
                        .step = step,
                        .observe = dlab_raft_observe,
                        .check = dlab_raft_check,
                        .role = role_of,
                        .lane = lane_of,
                        .leader = leader_of,
                        .show = dlab_raft_show,
                        .describe = dlab_raft_describe,
                        .first_small = c->servers,
                        .small_bytes = dlab_client_bytes(&c->clients) };
}

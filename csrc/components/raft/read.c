/* Raft: client commands and the four read modes. Log: a read is an ordinary entry. ReadIndex (thesis 6.4):
 * the leader records its commit index, confirms its leadership with a round of heartbeats, and waits until
 * that index is applied. Lease (thesis 6.4.1): a recent round is enough, if clock drift is bounded. Local:
 * any server answers at once, without any guarantee. */
#include "components/raft/internal.h"

/* The states of a read, and that of a command that waits for a leader. */
enum { WAITS_FOR_ROUND = 1, WAITS_FOR_INDEX, WAITS_TO_APPLY, QUEUED, HELD, HELD_COMMAND };

enum { ASK_AGAIN_MS = 500 }; /* etcd 3.5 repeats an unanswered request for a read index */

static dlab_raft_read *pending(const raft *r)
{
    return (dlab_raft_read *)(void *)(r->state + r->c->reads_offset);
}

/* Do the servers hold the requests of their clients, as the members of etcd do? */
static bool holds_requests(const raft *r)
{
    return raft_batches(r) && r->c->endpoint != DLAB_RAFT_ENDPOINT_LEADER;
}

/* Does a server ask the leader once for all reads that wait? */
static bool shares_index(const raft *r)
{
    return (holds_requests(r) || raft_takes_turns(r)) && r->p->read_mode == DLAB_RAFT_READ_INDEX_MODE;
}

/* Does the leader's reply repeat the whole read, so that the follower need not keep it and search for it?
 * Servers that batch can have thousands of reads under way. */
static bool echoes_reads(const raft *r) { return r->c->batches_while_busy && !shares_index(r); }

/* Is this a follower's request for a shared index, at the leader? Its `sequence` is then a random tag. */
static bool is_shared_request(const raft *r, const dlab_raft_read *read)
{
    return shares_index(r) && (read->state == QUEUED || read->state == WAITS_FOR_ROUND) &&
           read->from != r->me;
}

static inline bool any_read_is(const raft *r, unsigned state)
{
    return (r->live->awaited.states >> state & 1) != 0;
}

/* Add the read at this position to the summary of what the pending reads wait for. */
static inline void note_awaited(raft *r, uint32_t position)
{
    const dlab_raft_read *read = &pending(r)[position];
    dlab_raft_awaited *awaited = &r->live->awaited;
    const bool is_first = !any_read_is(r, read->state);
    awaited->states |= (uint16_t)(1u << read->state);
    awaited->own += (read->state == QUEUED || read->state == WAITS_FOR_ROUND) && read->from == r->me;
    if (read->state == WAITS_FOR_ROUND) {
        if (is_first || read->round < awaited->round) awaited->round = read->round;
    } else if (read->state == WAITS_TO_APPLY) {
        if (is_first || read->index < awaited->index) awaited->index = read->index;
        if (read->index > awaited->last_index) awaited->last_index = read->index;
    } else if (read->state == WAITS_FOR_INDEX && shares_index(r)) {
        awaited->leaders |= (uint16_t)raft_bit(read->leader);
        if (is_first) awaited->first_asked = position;
    }
}

/* Make the summary anew, after reads have left or have changed their states. */
static void summarise_reads(raft *r)
{
    r->live->awaited = (dlab_raft_awaited){ 0 };
    for (uint32_t k = 0; k < r->live->read_count; k++) note_awaited(r, k);
}

/* Keep only the oldest copy of each client's latest read, and of each follower's last shared request. Each
 * waits for one reply, so nobody misses the others. */
static __attribute__((noinline)) void drop_repeated_reads(raft *r)
{
    dlab_raft_live *v = r->live;
    dlab_raft_read *reads = pending(r);
    uint32_t *latest = (uint32_t *)(void *)(reads + r->c->reads_max); /* by client; 0 between calls */
    uint32_t tags[DLAB_RAFT_SERVERS_MAX] = { 0 }, kept = 0;
    for (uint32_t k = 0; k < v->read_count; k++) {
        uint32_t *sequence = &latest[reads[k].client - r->c->servers];
        if (is_shared_request(r, &reads[k])) tags[reads[k].from] = reads[k].sequence;
        else if (reads[k].sequence > *sequence) *sequence = reads[k].sequence;
    }
    for (uint32_t k = 0; k < v->read_count; k++) {
        uint32_t *sequence =
            is_shared_request(r, &reads[k]) ? &tags[reads[k].from] : &latest[reads[k].client - r->c->servers];
        if (reads[k].sequence != *sequence) continue;
        *sequence = 0;
        reads[kept++] = reads[k];
    }
    v->read_count = kept;
    summarise_reads(r);
}

/* There is space for more reads than there are clients and servers, so none is ever refused. */
static void add_read(raft *r, const dlab_raft_read *read)
{
    if (r->live->read_count == r->c->reads_max) drop_repeated_reads(r);
    pending(r)[r->live->read_count] = *read;
    note_awaited(r, r->live->read_count++);
}

static inline void send_result(raft *r, uint32_t client, uint32_t sequence, uint32_t status, uint64_t value,
                               uint32_t value_bytes)
{
    const raft_command_body body = { .client = (uint16_t)client,
                                     .status = (uint8_t)status,
                                     .leader = r->live->leader };
    if (r->c->service != NULL) {
        r->c->service->answer(r->c, r->me, r->state, &body, sequence, value, r->out);
        return;
    }
    dlab_send(r->out, client, DLAB_RAFT_RESULT, sequence, value, &body, sizeof body)->wire += value_bytes;
}

void dlab_raft_answer(raft *r, uint32_t client, uint32_t sequence, uint32_t status, uint64_t value)
{
    send_result(r, client, sequence, status, value, 0);
}

void dlab_raft_answer_with_value(raft *r, uint32_t client, uint32_t sequence, uint64_t value)
{
    const uint32_t value_bytes = r->c->replies_carry_values ? (uint32_t)r->p->command_bytes : 0;
    send_result(r, client, sequence, DLAB_RAFT_RESULT_OK, value, value_bytes);
}

/* Their clients will ask again. A new leader keeps what it held as a follower, and a former one holds the
 * reads of clients that would not ask again. */
void dlab_raft_drop_reads(raft *r)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; r->c->uses_connections && shares_index(r) && k < r->live->read_count; k++) {
        dlab_raft_read *read = &pending(r)[k];
        if ((read->state == QUEUED || read->state == WAITS_FOR_ROUND) && read->from == r->me)
            read->state = HELD;
    }
    for (uint32_t k = 0; holds_requests(r) && k < r->live->read_count; k++)
        if (pending(r)[k].state != QUEUED && pending(r)[k].state != WAITS_FOR_ROUND)
            pending(r)[kept++] = pending(r)[k];
    r->live->read_count = kept;
    summarise_reads(r);
}

/* Has a quorum answered heartbeats of `round` or later that were sent at or after `asked_after`? */
static bool quorum_of_round(const raft *r, uint32_t round, int64_t asked_after)
{
    const dlab_raft_live *v = r->live;
    const uint32_t least = round > 0 ? round : 1;
    uint32_t set = raft_bit(r->me);
    for (uint32_t i = 0; i < r->c->servers; i++) {
        const dlab_raft_peer *p = &v->peers[i];
        set |= (uint32_t)((p->round >= least) & (p->acked_at >= asked_after)) << i; /* without branches */
    }
    return dlab_raft_is_quorum(&v->members, set);
}

/* A round of heartbeats that a majority acknowledged extends the lease to its start plus the election
 * timeout, less a margin for clock drift (after thesis 6.4.1). A server that receives TimeoutNow, however
 * late, wins votes despite any lease. So a leader that has sent one has no lease for the rest of its term. */
static bool holds_lease(const raft *r)
{
    const double margin = raft_has_bug(r, DLAB_RAFT_BUG_LEASE_WITHOUT_MARGIN) ? 0 : r->p->lease_margin;
    const int64_t lease = (int64_t)((double)r->c->election_timeout_ns * (1 - margin));
    return !r->live->offered && quorum_of_round(r, 0, r->in->now - lease);
}

/* "the leader must have the latest information on which entries are committed ... it needs to commit an entry
 * from its term" (section 8). */
static bool knows_commit(const raft *r)
{
    return r->live->commit >= r->live->term_start || raft_has_bug(r, DLAB_RAFT_BUG_READ_BEFORE_COMMIT);
}

static bool can_read_at(const raft *r, uint32_t index)
{
    return r->live->applied >= index && !raft_is_backend_locked(r);
}

static void answer_read(raft *r, const dlab_raft_read *read)
{
    dlab_execute(r->out, 1, 0, true);
    dlab_raft_answer_with_value(r, read->client, read->sequence,
                                dlab_raft_read_register(r, DLAB_RAFT_KEY(read)));
}

/* Finish a read whose index is confirmed: send the index to the follower that asked, or answer here. Returns
 * false if the read must wait until the index is applied. */
static bool settle(raft *r, dlab_raft_read *read)
{
    if (read->from != r->me) {
        const raft_read_body body = { read->sequence, read->client, read->key };
        const uint64_t payload = dlab_raft_read_grant(read->index, echoes_reads(r) ? read->key_high : 0);
        dlab_send(r->out, read->from, DLAB_RAFT_READ_INDEX, r->hard->term, payload, &body, sizeof body);
        return true;
    }
    read->state = WAITS_TO_APPLY;
    if (!can_read_at(r, read->index)) return false;
    answer_read(r, read);
    return true;
}

void dlab_raft_confirm_queued_reads(raft *r)
{
    dlab_raft_live *v = r->live;
    if (!any_read_is(r, QUEUED)) return;
    dlab_raft_heartbeat(r);
    for (uint32_t k = 0; k < v->read_count; k++) {
        if (pending(r)[k].state != QUEUED) continue;
        pending(r)[k].state = WAITS_FOR_ROUND;
        pending(r)[k].round = v->round;
    }
    summarise_reads(r);
}

/* Start one round of heartbeats for all queued reads, unless earlier reads still wait for theirs. A periodic
 * heartbeat that is under way holds nobody up. With turns, each turn can start a round. */
static void start_round(raft *r)
{
    if (raft_takes_turns(r)) raft_continue(r);
    else if (!any_read_is(r, WAITS_FOR_ROUND)) dlab_raft_confirm_queued_reads(r);
}

/* With turns, a server also waits for its own round as leader, and until it has applied the last index. */
static bool waits_for_earlier_reads(const raft *r)
{
    const dlab_raft_live *v = r->live;
    return raft_takes_turns(r) && (v->awaited.own > 0 || v->applied < v->awaited.last_index);
}

/* The first read that waits for an index from the present leader; NULL if there is none. */
static dlab_raft_read *find_asking_read(const raft *r)
{
    const dlab_raft_live *v = r->live;
    if (v->leader == 0 || (v->awaited.leaders & raft_bit(v->leader - 1)) == 0) return NULL;
    dlab_raft_read *read = pending(r) + v->awaited.first_asked;
    while (read->state != WAITS_FOR_INDEX || read->leader != v->leader - 1) read++;
    return read;
}

static void request_index(raft *r, const dlab_raft_read *first)
{
    const raft_command_body body = { .client = first->client };
    dlab_send(r->out, first->leader, DLAB_RAFT_READ_FORWARD, r->hard->term, first->tag, &body, sizeof body);
}

/* Ask for one index for all held reads, unless earlier ones still wait for theirs (linearizableReadLoop).
 * The request has a random tag, which the reply repeats. */
__attribute__((noinline)) void dlab_raft_ask_for_held_reads(raft *r)
{
    dlab_raft_live *v = r->live;
    if (v->leader == 0 || raft_term_at(r, v->commit) != r->hard->term) return;
    const uint32_t now_ms = (uint32_t)(r->in->now / 1000000);
    dlab_raft_read *const end = pending(r) + v->read_count, *first = find_asking_read(r);
    const bool waits = first != NULL;
    if (!waits && (!any_read_is(r, HELD) || waits_for_earlier_reads(r))) return;
    if (waits && now_ms - first->asked_ms < ASK_AGAIN_MS) return;
    for (dlab_raft_read *read = pending(r); read < end && !waits; read++) {
        if (read->state != HELD) continue;
        if (raft_leads(r)) {
            read->state = QUEUED;
            read->index = v->commit;
        } else {
            read->state = WAITS_FOR_INDEX;
            read->leader = (uint16_t)(v->leader - 1);
            read->asked_ms = now_ms;
        }
        read->tag = first != NULL ? first->tag : 1 + (uint32_t)dlab_rng_below(r->in->rng, UINT32_MAX);
        if (first == NULL) first = read;
    }
    if (!waits) summarise_reads(r);
    if (raft_takes_turns(r)) raft_continue(r);
    if (first == NULL || raft_leads(r)) return;
    first->asked_ms = now_ms;
    if (raft_takes_turns(r)) v->owes_read_request = true;
    else request_index(r, first);
}

static void forward(raft *r, uint32_t sequence, uint64_t value, const raft_command_body *body)
{
    dlab_send(r->out, r->live->leader - 1, DLAB_RAFT_COMMAND, sequence, value, body, sizeof *body)->wire =
        RAFT_MESSAGE_HEADER + raft_command_bytes(r->c, body->kind);
}

/* A proposal waits while its member knows no leader (`propc` in node.go of etcd-io/raft), or for the end of
 * the turn. */
static void hold_command(raft *r, const dlab_message *m, const raft_command_body *body)
{
    add_read(r, &(dlab_raft_read){ .sequence = dlab_raft_command_sequence(m),
                                   .value_high = (uint32_t)(dlab_raft_command_value(m) >> 32),
                                   .value_low = (uint32_t)dlab_raft_command_value(m),
                                   .client = body->client,
                                   .key = body->key,
                                   .key_high = body->key_high,
                                   .kind = body->kind,
                                   .state = HELD_COMMAND });
    if (r->live->leader != 0) raft_continue(r);
}

static void release_command(raft *r, const dlab_raft_read *held)
{
    const raft_command_body body = { .client = held->client,
                                     .key = held->key,
                                     .key_high = held->key_high,
                                     .kind = held->kind,
                                     .via = r->me + 1 };
    forward(r, held->sequence, (uint64_t)held->value_high << 32 | held->value_low, &body);
}

/* Answer or pass on the pending reads that are ready. `confirmed`: a quorum has answered the earliest round.
 * `releases`: held commands go to the leader. */
static __attribute__((noinline)) void finish_reads(raft *r, bool confirmed, bool releases)
{
    dlab_raft_live *v = r->live;
    uint32_t kept = 0;
    for (uint32_t k = 0; k < v->read_count; k++) {
        dlab_raft_read *read = &pending(r)[k];
        bool done = false;
        if (read->state == WAITS_FOR_ROUND && confirmed) {
            const bool is_earliest = read->round == v->awaited.round;
            done = (is_earliest || quorum_of_round(r, read->round, INT64_MIN)) && settle(r, read);
        } else if (read->state == WAITS_TO_APPLY && can_read_at(r, read->index)) {
            answer_read(r, read);
            done = true;
        } else if (read->state == HELD_COMMAND && releases) {
            release_command(r, read);
            done = true;
        } else if (read->state == WAITS_FOR_INDEX && shares_index(r)) {
            done = v->leader != 0 && v->leader != read->leader + 1u; /* etcd's error "leader changed" */
            if (done) dlab_raft_answer(r, read->client, read->sequence, DLAB_RAFT_RESULT_BUSY, 0);
        }
        if (!done) pending(r)[kept++] = *read;
    }
    v->read_count = kept;
    summarise_reads(r);
}

void dlab_raft_send_held_requests(raft *r)
{
    dlab_raft_live *v = r->live;
    if (any_read_is(r, HELD_COMMAND) && v->leader != 0) finish_reads(r, false, true);
    const dlab_raft_read *first = v->owes_read_request ? find_asking_read(r) : NULL;
    if (first != NULL && !raft_leads(r)) request_index(r, first);
    v->owes_read_request = false;
}

/* A message from another server may let held requests go on. With turns, the end of the turn sees to that. */
static void plan_held_requests(raft *r)
{
    const bool is_from_server = r->in->kind == DLAB_ON_MESSAGE && r->in->message->from < r->c->servers;
    const unsigned held_states = 1u << HELD | 1u << HELD_COMMAND | 1u << WAITS_FOR_INDEX;
    if (is_from_server && (r->live->awaited.states & held_states) != 0) raft_continue(r);
}

/* Answer the pending reads that are ready, and start a round of heartbeats if others need one. */
void dlab_raft_serve_reads(raft *r)
{
    const dlab_raft_live *v = r->live;
    if (v->read_count == 0) return;
    if (raft_takes_turns(r)) plan_held_requests(r);
    else if (shares_index(r)) dlab_raft_ask_for_held_reads(r);
    const bool confirmed =
        any_read_is(r, WAITS_FOR_ROUND) && raft_leads(r) && quorum_of_round(r, v->awaited.round, INT64_MIN);
    const bool applied = any_read_is(r, WAITS_TO_APPLY) && can_read_at(r, v->awaited.index);
    const bool releases = any_read_is(r, HELD_COMMAND) && v->leader != 0 && !raft_takes_turns(r);
    const bool has_new_leader = v->leader != 0 && (v->awaited.leaders & ~raft_bit(v->leader - 1)) != 0;
    if (confirmed || applied || releases || has_new_leader) finish_reads(r, confirmed, releases);
    if (any_read_is(r, QUEUED) && raft_leads(r)) start_round(r);
}

/* Start a ReadIndex or lease read at the leader, for itself or a follower. Returns false if that is not
 * possible yet. */
static bool begin_read(raft *r, dlab_raft_read *read)
{
    dlab_raft_live *v = r->live;
    if (!knows_commit(r)) return false;
    read->index = v->commit;
    read->state = QUEUED;
    const bool sure = raft_has_bug(r, DLAB_RAFT_BUG_READ_WITHOUT_QUORUM) ||
                      (r->p->read_mode == DLAB_RAFT_READ_LEASE_MODE && holds_lease(r)) ||
                      dlab_raft_is_quorum(&v->members, raft_bit(r->me));
    if (sure && settle(r, read)) return true;
    add_read(r, read);
    if (!sure) start_round(r);
    return true;
}

static void send_elsewhere(raft *r, const dlab_message *m, const raft_command_body *body)
{
    const uint32_t leader = r->live->leader;
    if ((r->p->forward || body->via != 0) && leader != 0 && leader != r->me + 1) {
        forward(r, dlab_raft_command_sequence(m), dlab_raft_command_value(m), body);
        return;
    }
    dlab_raft_answer(r, body->client, dlab_raft_command_sequence(m), DLAB_RAFT_RESULT_NOT_LEADER, 0);
}

static void read_at_follower(raft *r, const dlab_message *m, const raft_command_body *body)
{
    dlab_raft_live *v = r->live;
    if ((v->leader == 0 && !shares_index(r)) || !(r->p->reads_anywhere || body->via != 0) ||
        r->p->read_mode == DLAB_RAFT_READ_LOG_MODE) {
        send_elsewhere(r, m, body);
        return;
    }
    const dlab_raft_read read = { .sequence = dlab_raft_command_sequence(m),
                                  .client = body->client,
                                  .key = body->key,
                                  .key_high = body->key_high,
                                  .from = (uint16_t)r->me,
                                  .state = shares_index(r) ? HELD : WAITS_FOR_INDEX };
    if (!echoes_reads(r)) add_read(r, &read);
    if (read.state == HELD && raft_takes_turns(r)) dlab_raft_ask_for_held_reads(r);
    if (read.state == HELD) return;
    dlab_send(r->out, v->leader - 1, DLAB_RAFT_READ_FORWARD, r->hard->term, dlab_raft_command_sequence(m),
              body, sizeof *body);
}

static void take_read(raft *r, const dlab_message *m, const raft_command_body *body)
{
    dlab_raft_read read = { .sequence = dlab_raft_command_sequence(m),
                            .client = body->client,
                            .key = body->key,
                            .key_high = body->key_high,
                            .from = (uint16_t)r->me };
    if (r->p->read_mode == DLAB_RAFT_READ_LOCAL_MODE) {
        if (!settle(r, &read)) add_read(r, &read); /* it waits only for the backend */
    } else if (!raft_leads(r)) {
        read_at_follower(r, m, body);
    } else if (shares_index(r) && (waits_for_earlier_reads(r) || (raft_takes_turns(r) && !knows_commit(r)))) {
        read.state = HELD;
        add_read(r, &read);
    } else if (!begin_read(r, &read)) {
        dlab_raft_answer(r, body->client, dlab_raft_command_sequence(m), DLAB_RAFT_RESULT_BUSY, 0);
    }
}

/* Send a client that wants a follower on to the next member. Returns false if the leader is the only one. */
static bool refer_to_follower(raft *r, const dlab_message *m)
{
    for (uint32_t k = 1; k < r->c->servers; k++) {
        const uint32_t next = (r->me + k) % r->c->servers;
        if ((raft_all_members(r) & raft_bit(next)) == 0) continue;
        if (holds_requests(r) && r->live->peers[next].match == 0) continue; /* it may be the dead leader */
        const raft_command_body body = { .client = m->from,
                                         .status = DLAB_RAFT_RESULT_NOT_LEADER,
                                         .leader = next + 1 };
        dlab_send(r->out, m->from, DLAB_RAFT_RESULT, dlab_raft_command_sequence(m), 0, &body, sizeof body);
        return true;
    }
    return false;
}

void dlab_raft_take_command(raft *r, const dlab_message *m)
{
    const raft_command_body *body = m->body;
    if (r->c->endpoint == DLAB_RAFT_ENDPOINT_FOLLOWER && raft_leads(r) && m->from == body->client &&
        refer_to_follower(r, m))
        return;
    if (body->kind == DLAB_RAFT_OP_READ && r->p->read_mode != DLAB_RAFT_READ_LOG_MODE) {
        take_read(r, m, body);
        return;
    }
    if (!raft_leads(r)) {
        const bool must_wait = r->live->leader == 0 || raft_takes_turns(r);
        if (holds_requests(r) && must_wait && m->from == body->client) hold_command(r, m, body);
        else send_elsewhere(r, m, body);
        return;
    }
    const dlab_raft_entry e = { .value = dlab_raft_command_value(m),
                                .sequence = dlab_raft_command_sequence(m),
                                .client = body->client,
                                .key = body->key,
                                .key_high = body->key_high,
                                .kind = body->kind,
                                .via = (uint8_t)body->via,
                                .wire = raft_command_bytes(r->c, body->kind) };
    if (r->live->transfer != 0 || !dlab_raft_propose(r, &e))
        dlab_raft_answer(r, body->client, dlab_raft_command_sequence(m), DLAB_RAFT_RESULT_BUSY, 0);
}

/* A follower asks up to which index it must have applied before it may answer a read. */
void dlab_raft_take_read_forward(raft *r, const dlab_message *m)
{
    const raft_command_body *body = m->body;
    dlab_raft_read read = { .sequence = dlab_raft_forwarded_sequence(m),
                            .client = body->client,
                            .key = body->key,
                            .key_high = body->key_high,
                            .from = m->from };
    if (raft_leads(r)) (void)begin_read(r, &read);
}

void dlab_raft_take_read_index(raft *r, const dlab_message *m)
{
    dlab_raft_live *v = r->live;
    const raft_read_body *body = m->body;
    if (echoes_reads(r)) {
        dlab_raft_read read = { .sequence = body->sequence,
                                .index = dlab_raft_granted_read_index(m),
                                .client = body->client,
                                .key = body->key,
                                .key_high = dlab_raft_granted_key_high(m),
                                .from = (uint16_t)r->me };
        if (!settle(r, &read)) add_read(r, &read);
        return;
    }
    for (uint32_t k = 0; k < v->read_count; k++) {
        dlab_raft_read *read = &pending(r)[k];
        const bool meant = shares_index(r) ? read->tag == body->sequence
                                           : read->client == body->client && read->sequence == body->sequence;
        if (read->state != WAITS_FOR_INDEX || !meant) continue;
        read->index = dlab_raft_granted_read_index(m);
        read->state = WAITS_TO_APPLY;
    }
    summarise_reads(r);
    dlab_raft_serve_reads(r);
}

/* Multi-Paxos: proposers. One of them leads; the others wait for its heartbeats to stop. */
#include "models/consensus/paxos/log.h"

static int64_t draw_backoff(const log_step_context *step)
{
    return paxos_backoff_ns(step->group, step->input->rng);
}

static void set_ballot_timer(const log_step_context *step, int64_t ns)
{
    dlab_set_timer(step->out, DLAB_PAXOS_TIMER_BALLOT, ns, ns);
}

static void send_to_acceptors(const log_step_context *step, uint32_t acceptors, unsigned kind,
                              uint64_t payload)
{
    for (uint32_t i = 0; i < step->group->params.acceptors; i++)
        if ((acceptors >> i & 1) != 0)
            dlab_send(step->out, step->group->first_acceptor + i, kind, step->log->ballot, payload, NULL, 0);
}

static void send_to_other_proposers(const log_step_context *step, unsigned kind, uint64_t payload)
{
    for (uint32_t i = 0; i < step->group->params.proposers; i++)
        if (i != step->node) dlab_send(step->out, i, kind, step->log->ballot, payload, NULL, 0);
}

/* --- Phase 1, for the whole log */

/* How long to wait for a leader, or for a ballot to succeed, ns. */
static int64_t ballot_timeout_ns(const log_step_context *step)
{
    const int64_t timeout = dlab_ns(step->group->params.timeout) + step->live->timeout_extra_ns;
    return (timeout << step->live->timeout_doublings) + draw_backoff(step);
}

/* Draw the random part of the timeout anew. With equal timers, proposers would start their ballots together
 * again and again, and the same one would always lose. */
static void draw_timeout(const log_step_context *step)
{
    const double spread = step->group->timeout_spread * step->group->params.timeout;
    if (spread > 0) step->live->timeout_extra_ns = dlab_ns(spread * dlab_rng_unit(step->input->rng));
}

/* Undo the doubling of the timeout once a leader has lasted longer than the doubled timeout. `round` is the
 * number of that leader's latest round of heartbeats. */
static void restore_timeout(const log_step_context *step, uint64_t round)
{
    if ((double)(round >> step->live->timeout_doublings) > paxos_rounds_in_timeout(step->group))
        step->live->timeout_doublings = 0;
}

/* Send the prepare request to this machine's own acceptor, but only if its promise would complete a quorum.
 * This way a machine that is cut off does not promise its own high ballots. Once it is reconnected, it can
 * follow the leader again instead of refusing it. */
static void ask_own_acceptor(const log_step_context *step)
{
    DLAB_ASSERT(step->group->has_machines && step->live->phase == PAXOS_PREPARING);
    const uint32_t own = paxos_bit(step->group, step->node);
    if (paxos_is_phase1_quorum(step->group, step->live->responders | own))
        send_to_acceptors(step, own, DLAB_PAXOS_PREPARE, step->log->applied);
}

/* Start phase 1 with a ballot above every one that this proposer knows. */
static void begin_ballot(const log_step_context *step)
{
    paxos_live *live = step->live;
    DLAB_ASSERT(live->phase != PAXOS_DONE);
    const uint32_t highest = live->highest_seen > step->log->ballot ? live->highest_seen : step->log->ballot;
    step->log->ballot = dlab_paxos_next_ballot(step->group, step->node, highest);
    DLAB_ASSERT(step->log->ballot > highest);
    live->phase = PAXOS_PREPARING;
    draw_timeout(step);
    live->responders = live->leader = 0;
    log_renewal(step->group, step->log, 0)->began_at = step->input->now; /* phase 1 counts as round 0 */
    /* The ring is rebuilt from the votes that the promises report. */
    memset(step->ring, 0, step->group->stored_slots * sizeof *step->ring);
    /* The ballot is durable before it is used, so that it is never used again after a crash. */
    dlab_persist(step->out, 0, sizeof step->log->ballot, false, 0);
    dlab_remark(step->out, DLAB_PAXOS_NOTE_BALLOT, step->log->ballot, 0);
    if (step->group->has_machines) {
        send_to_other_proposers(step, DLAB_PAXOS_PREPARE, step->log->applied);
        ask_own_acceptor(step);
    } else {
        send_to_acceptors(step, UINT32_MAX, DLAB_PAXOS_PREPARE, step->log->applied);
        if (step->group->params.retry == DLAB_PAXOS_RETRY_EAGER)
            send_to_other_proposers(step, DLAB_PAXOS_PREPARE, 0);
    }
    set_ballot_timer(step, ballot_timeout_ns(step));
}

/* Stop leading or campaigning, and start a new ballot after `wait_ns` unless a leader is heard meanwhile.
 * `leader` is the proposer to follow + 1, or 0 if none is known. */
static void step_back(const log_step_context *step, uint32_t ballot, uint32_t leader, int64_t wait_ns)
{
    paxos_live *live = step->live;
    DLAB_ASSERT(leader != step->node + 1);
    if (ballot > live->highest_seen) live->highest_seen = ballot;
    if (live->phase == PAXOS_DONE) dlab_cancel_timer(step->out, DLAB_PAXOS_TIMER_HEARTBEAT);
    live->phase = leader != 0 ? PAXOS_IDLE : PAXOS_WAITING;
    live->leader = leader;
    live->responders = 0;
    /* The lease must not outlive the ballot: others may choose entries before this proposer leads again. */
    live->lease_until = 0;
    set_ballot_timer(step, wait_ns);
}

/* Step back for a timeout, whose random part stays the same as long as the leader does. */
static void wait_for_leader(const log_step_context *step, uint32_t ballot, uint32_t leader)
{
    if (leader == 0 || leader != step->live->leader) draw_timeout(step);
    step_back(step, ballot, leader, ballot_timeout_ns(step));
}

void dlab_paxos_yield(const log_step_context *step, const dlab_message *message)
{
    paxos_live *live = step->live;
    const bool sender_leads = message->kind != DLAB_PAXOS_PREPARE;
    const bool competes = live->phase == PAXOS_DONE || (live->phase == PAXOS_PREPARING && !sender_leads);
    if (competes && paxos_ballot(message) < step->log->ballot) return;
    /* Only the first candidate postpones this machine's own ballot. Otherwise, candidates that reach no
     * quorum could keep the only machine that does from ever trying. */
    if (!sender_leads && live->phase == PAXOS_WAITING) return;
    if (message->kind == DLAB_PAXOS_HEARTBEAT) restore_timeout(step, paxos_round(message));
    wait_for_leader(step, paxos_ballot(message), sender_leads ? message->from + 1u : 0);
}

/* For each index, keep the entry with the highest ballot. If an entry was chosen, it is that one, because the
 * quorums of the two phases intersect. */
static void adopt_vote(const log_step_context *step, const paxos_entry *entry)
{
    const dlab_paxos_bug bug = step->group->bug;
    paxos_entry *known = log_entry_at(step, entry->index);
    if (entry->index <= step->log->applied || bug == DLAB_PAXOS_ADOPTS_OWN) return;
    /* An acceptor that has promised this ballot has no vote in a higher one. Its votes lie within one ring of
     * what it has executed, so no two of them compete for a slot here. */
    DLAB_ASSERT(entry->ballot <= step->log->ballot);
    DLAB_ASSERT(entry->index - step->log->applied <= step->group->window);
    const bool supersedes = bug != DLAB_PAXOS_ADOPTS_FIRST && entry->ballot > known->ballot;
    if (known->index == entry->index && !supersedes) return;
    *known = *entry;
}

/* --- Phase 2, for each entry */

static void propose(const log_step_context *step, uint32_t index)
{
    paxos_entry *entry = log_entry_at(step, index);
    DLAB_ASSERT(step->live->phase == PAXOS_DONE);
    DLAB_ASSERT(entry->index == index && index > step->log->applied);
    entry->ballot = step->log->ballot;
    /* Votes of different ballots never add up to a quorum, so an adopted entry starts without any. */
    entry->votes = 0;
    /* A machine, and a leader that batches, send their new entries at the end of a step. */
    if (!step->group->has_machines && !step->group->batches) dlab_paxos_send_new_entries(step, 1);
}

/* Send a round of heartbeats. A heartbeat tells a machine how far the log is chosen, unless the leader is
 * thrifty and sends that machine no entries. */
static void send_heartbeats(const log_step_context *step)
{
    const paxos_live *live = step->live;
    if (!step->group->has_machines) {
        send_to_other_proposers(step, DLAB_PAXOS_HEARTBEAT, live->round);
        if (step->group->params.lease > 0)
            send_to_acceptors(step, UINT32_MAX, DLAB_PAXOS_HEARTBEAT, live->round);
        return;
    }
    for (uint32_t i = 0; i < step->group->params.acceptors; i++) {
        const log_progress progress = { .applied = (live->left_out >> i & 1) != 0 ? 0 : step->log->applied };
        log_send_progress(step, i, DLAB_PAXOS_HEARTBEAT, step->log->ballot, live->round, progress);
    }
}

static void run_heartbeat_round(const log_step_context *step)
{
    paxos_live *live = step->live;
    const int64_t interval = dlab_ns(step->group->params.heartbeat_interval);
    live->round++;
    *log_renewal(step->group, step->log, live->round) = (paxos_renewal){ .began_at = step->input->now };
    restore_timeout(step, live->round);
    send_heartbeats(step);
    dlab_paxos_repair(step);
    dlab_set_timer(step->out, DLAB_PAXOS_TIMER_HEARTBEAT, interval, interval);
}

void dlab_paxos_heartbeat_if_overdue(const log_step_context *step)
{
    const int64_t silence_ns =
        step->input->now - log_renewal(step->group, step->log, step->live->round)->began_at;
    if (silence_ns > 2 * dlab_ns(step->group->params.heartbeat_interval)) run_heartbeat_round(step);
}

/* End phase 1 and propose every adopted entry again. The leader fills gaps "by proposing ... a special
 * "no-op" command that leaves the state unchanged" (Paxos Made Simple, section 3). */
static void become_leader(const log_step_context *step)
{
    paxos_live *live = step->live;
    DLAB_ASSERT(paxos_is_phase1_quorum(step->group, live->responders) ||
                (step->group->starts_led && step->log->ballot == LOG_FIRST_BALLOT));
    uint32_t last = step->log->applied;
    for (uint32_t i = 0; i < step->group->stored_slots; i++)
        if (step->ring[i].index > last) last = step->ring[i].index;
    live->phase = PAXOS_DONE;
    live->leader = step->node + 1;
    live->next_index = live->first_own_index = last + 1;
    live->snapshot_index = step->log->applied;
    live->sent_at_heartbeat = live->behind = live->round = 0;
    live->first_unsent = live->chooses_from = step->log->applied + 1;
    live->last_repeated = live->stalled_rounds = live->left_out = live->late = 0;
    live->unanswered = live->silent = 0;
    const int64_t phase1_ns = step->input->now - log_renewal(step->group, step->log, 0)->began_at;
    if (phase1_ns > dlab_ns(step->group->params.heartbeat_interval)) live->has_slow_links = true;
    memset(step->peers, 0, (size_t)step->group->params.acceptors * sizeof *step->peers);
    /* Clear the array of sequence numbers that `log_last_proposed` points into. It follows `live`. */
    memset(live + 1, 0, step->group->clients.clients * sizeof(uint32_t));
    dlab_remark(step->out, DLAB_PAXOS_NOTE_LEADS, step->log->ballot, live->first_own_index);
    for (uint32_t i = step->log->applied + 1; i <= last; i++) {
        /* If no acceptor of the quorum has voted at an index, no lower ballot can have a value chosen
         * there. */
        if (log_entry_at(step, i)->index != i) {
            *log_entry_at(step, i) = (paxos_entry){ .index = i };
            dlab_remark(step->out, DLAB_PAXOS_NOTE_HOLE, i, 0);
        }
        propose(step, i);
    }
    dlab_cancel_timer(step->out, DLAB_PAXOS_TIMER_BALLOT);
    run_heartbeat_round(step);
}

static void take_promise(const log_step_context *step, const dlab_message *message)
{
    const log_snapshot *promise = message->body;
    /* A promise has only the changes after `since`. If this proposer has applied less, it has missed an
     * earlier promise or lost its disk. A leader with such a gap could fill it with other entries, so it asks
     * again. */
    if (promise->since > step->log->applied) {
        send_to_acceptors(step, log_sender_bit(step), DLAB_PAXOS_PREPARE,
                          step->log->applied | LOG_PREPARE_IN_FULL);
        return;
    }
    (void)dlab_paxos_snapshot_install(step, message);
    /* So every entry that the acceptor has voted for is either executed here, or among these votes. */
    DLAB_ASSERT(step->log->applied >= paxos_index(message));
    for (uint32_t i = 0; i < promise->vote_count; i++) adopt_vote(step, &log_snapshot_votes(promise)[i]);
    /* The responders are a set, so a promise that arrives twice counts once. */
    step->live->responders |= log_sender_bit(step);
    if (paxos_is_phase1_quorum(step->group, step->live->responders)) become_leader(step);
    else if (step->group->has_machines) ask_own_acceptor(step);
}

/* A slow disk or a long promise can take longer than the timeout every time. So a machine doubles its timeout
 * until it is twice the time that a promise took, and keeps it until there is a stable leader. Safety does
 * not depend on any timeout. */
static void fit_timeout_to_promise(const log_step_context *step, const dlab_message *promise)
{
    enum { DOUBLINGS_MAX = 5 };
    paxos_live *live = step->live;
    const int64_t timeout = dlab_ns(step->group->params.timeout);
    const uint32_t before = live->timeout_doublings;
    int64_t took_ns = step->input->now - log_renewal(step->group, step->log, 0)->began_at;
    if (paxos_ballot(promise) != step->log->ballot) { /* an earlier ballot has lasted at least a timeout */
        if (paxos_ballot(promise) <= live->slow_ballot) return;
        live->slow_ballot = paxos_ballot(promise);
        took_ns += timeout << before;
    }
    while (live->timeout_doublings < DOUBLINGS_MAX && timeout << live->timeout_doublings < 2 * took_ns)
        live->timeout_doublings++;
    if (live->timeout_doublings > before) set_ballot_timer(step, ballot_timeout_ns(step));
}

/* Give a client the result of this command, if that is the last of its commands that was executed. */
static void answer_from_session(const log_step_context *step, uint32_t client, uint32_t sequence,
                                unsigned kind)
{
    const paxos_session *session = log_session(step, client);
    if (sequence == session->sequence)
        dlab_paxos_log_answer(step, client, sequence, kind, session->failed != 0 ? LOG_FAILED : LOG_OK,
                              session->value);
}

/* Count votes, and execute the chosen entries in log order. */
static void take_accepted(const log_step_context *step, const dlab_message *message)
{
    paxos_live *live = step->live;
    if (!dlab_paxos_count_votes(step, message)) return;
    while (step->log->applied + 1 < live->first_unsent) {
        const paxos_entry *entry = log_entry_at(step, step->log->applied + 1);
        DLAB_ASSERT(entry->ballot == step->log->ballot);
        /* A later entry may be chosen already, but it waits: every copy must execute the same sequence. */
        if (!paxos_seems_chosen(step->group, entry->votes)) break;
        const uint64_t identity[] = { entry->value, (uint64_t)entry->client << 32 | entry->sequence };
        dlab_apply(step->out, DLAB_PAXOS_APPLIED, entry->index,
                   dlab_fingerprint56(entry->kind, identity, sizeof identity));
        /* The output's ticket carries the written value; see paxos_applied_write. */
        dlab_output *applied = &step->out->at[step->out->count - 1];
        applied->ticket = dlab_paxos_log_execute(step);
        if (entry->kind != 0) answer_from_session(step, entry->client, entry->sequence, entry->kind);
        live->stalled_rounds = 0;
    }
    /* Separate acceptors execute nothing themselves. They need a snapshot to free the slots of their
     * rings. */
    if (step->group->has_machines || step->log->applied - live->snapshot_index < step->group->window / 2)
        return;
    live->snapshot_index = step->log->applied;
    dlab_paxos_send_snapshots(step, ~(live->left_out | live->silent));
}

/* --- Clients */

/* May the leader answer a read by itself? It needs a valid lease, and must have executed all entries of
 * earlier leaders. */
static bool may_read_locally(const log_step_context *step)
{
    return step->input->now < step->live->lease_until &&
           step->log->applied + 1 >= step->live->first_own_index;
}

/* Has this leader already proposed this command? Clients repeat slow commands, and a second entry would take
 * a slot that another client may need. A separate proposer checks only once its ring is filling up. */
static bool is_repeated(const log_step_context *step, const dlab_message *message)
{
    const log_command *body = message->body;
    if (step->group->has_machines) return paxos_sequence(message) <= *log_last_proposed(step, body->client);
    const uint32_t first = step->log->applied + 1, next = step->live->next_index;
    if (next - first + step->group->clients.clients < step->group->window / 2) return false;
    return paxos_sequence(message) == *log_last_proposed(step, body->client) &&
           paxos_sequence(message) > log_session(step, body->client)->sequence;
}

/* Is the leader's log full? On machines, half of the ring is for pending entries, and half for chosen entries
 * that followers have yet to learn. */
static bool is_log_full(const log_step_context *step)
{
    const uint32_t window = step->group->window;
    return step->live->next_index > (step->group->has_machines ? step->log->applied + window / 2
                                                               : step->live->snapshot_index + window);
}

/* Has this leader been without a quorum for a long time? A machine then takes no commands: its long ring
 * would fill with commands whose clients have given up, and they would delay the recovery. */
static bool has_lost_quorum(const log_step_context *step)
{
    enum { TIMEOUTS_WITHOUT_QUORUM = 5 };
    return step->group->has_machines &&
           step->live->stalled_rounds > TIMEOUTS_WITHOUT_QUORUM * paxos_rounds_in_timeout(step->group);
}

static void take_command(const log_step_context *step, const dlab_message *message)
{
    const log_command *body = message->body;
    paxos_live *live = step->live;
    if (live->phase != PAXOS_DONE) {
        dlab_paxos_log_answer(step, body->client, paxos_sequence(message), body->kind, LOG_NOT_LEADER, 0);
    } else if (body->kind == DLAB_CLIENT_READ && may_read_locally(step)) {
        dlab_paxos_log_answer(step, body->client, paxos_sequence(message), body->kind, LOG_OK,
                              log_registers(step)[PAXOS_KEY(body)].value);
    } else if (step->group->has_machines &&
               paxos_sequence(message) <= log_session(step, body->client)->sequence) {
        answer_from_session(step, body->client, paxos_sequence(message), body->kind);
    } else if (is_log_full(step)) { /* the client will ask again */
        if (step->group->ignored != NULL)
            step->group->ignored[step->node] +=
                paxos_sequence(message) > *log_last_proposed(step, body->client);
    } else if (!is_repeated(step, message) && !has_lost_quorum(step)) {
        /* The new entry takes the slot of an executed one, and lies above every index that phase 1 has
         * reported. So the leader is free to propose any value there. */
        DLAB_ASSERT(log_entry_at(step, live->next_index)->index <= step->log->applied);
        DLAB_ASSERT(live->next_index >= live->first_own_index);
        *log_last_proposed(step, body->client) = paxos_sequence(message);
        *log_entry_at(step, live->next_index) = (paxos_entry){ .value = paxos_value(message),
                                                               .index = live->next_index,
                                                               .sequence = paxos_sequence(message),
                                                               .client = body->client,
                                                               .key = body->key,
                                                               .kind = body->kind,
                                                               .key_high = body->key_high };
        propose(step, live->next_index++);
    }
}

/* --- Leases and dispatch */

/* Count an acceptor's renewal of the lease. The lease runs from the start of the round, before any grant. */
static void take_lease(const log_step_context *step, const dlab_message *message)
{
    const dlab_paxos_params *config = &step->group->params;
    paxos_live *live = step->live;
    DLAB_ASSERT(live->phase == PAXOS_DONE && config->lease > 0);
    /* The slot of an older round now holds a later start, which would make the lease too long. */
    if (live->round - paxos_round(message) >= step->group->rounds) return;
    paxos_renewal *round = log_renewal(step->group, step->log, (uint32_t)paxos_round(message));
    const int64_t until = round->began_at + dlab_ns(config->lease * (1 - config->lease_margin));
    round->granted |= log_sender_bit(step);
    /* The lease holds once every phase 1 quorum includes an acceptor that has granted it. */
    const uint32_t unbound = paxos_all_acceptors(step->group) & ~round->granted;
    if (!paxos_is_phase1_quorum(step->group, unbound) && until > live->lease_until) live->lease_until = until;
}

/* Handle a refusal. A separate candidate tries again after its back-off. A deposed leader waits for a
 * timeout, and so does a machine, which hears of the winner through its acceptor. */
static void take_refusal(const log_step_context *step, const dlab_message *refusal)
{
    DLAB_ASSERT(paxos_promised(refusal) > step->log->ballot);
    if (step->live->phase == PAXOS_DONE || step->group->has_machines)
        wait_for_leader(step, paxos_promised(refusal), 0);
    else step_back(step, paxos_promised(refusal), 0, draw_backoff(step));
}

static void take_message(const log_step_context *step, const dlab_message *message)
{
    paxos_live *live = step->live;
    const uint32_t own_ballot = step->log->ballot;
    const bool leads = live->phase == PAXOS_DONE, is_current = paxos_ballot(message) == own_ballot;
    switch (message->kind) {
    case DLAB_PAXOS_COMMAND: take_command(step, message); return;
    case DLAB_PAXOS_HEARTBEAT:
        if (paxos_ballot(message) >= live->highest_seen && paxos_ballot(message) > own_ballot)
            wait_for_leader(step, paxos_ballot(message), message->from + 1u);
        return;
    case DLAB_PAXOS_PREPARE: /* from a rival, with retry=eager */
        if (paxos_ballot(message) > own_ballot && live->phase == PAXOS_PREPARING)
            step_back(step, paxos_ballot(message), 0, draw_backoff(step));
        return;
    case DLAB_PAXOS_REFUSED:
        if (is_current && (leads || live->phase == PAXOS_PREPARING)) take_refusal(step, message);
        return;
    case DLAB_PAXOS_LOG_PROMISE:
        if (step->group->has_machines && live->leader == 0) fit_timeout_to_promise(step, message);
        if (is_current && live->phase == PAXOS_PREPARING) take_promise(step, message);
        return;
    default: break;
    }
    /* A vote or a lease holds only for the ballot in which it was given. */
    if (!is_current || !leads) return;
    dlab_paxos_hear_acceptor(step);
    if (message->kind == DLAB_PAXOS_LOG_ACCEPTED) take_accepted(step, message);
    else if (message->kind == DLAB_PAXOS_BEHIND) dlab_paxos_take_behind(step, message);
    else if (message->kind == DLAB_PAXOS_POLLED) dlab_paxos_take_poll_answer(step, message);
    else if (message->kind == DLAB_PAXOS_LEASE) take_lease(step, message);
}

/* Start a proposer. In a run that starts with a leader, node 0 leads and the others follow it. */
static void start_proposer(const log_step_context *step)
{
    if (step->input->restarted) {
        /* A promise for a ballot from before the crash must not look as old as the node's clock. */
        log_renewal(step->group, step->log, 0)->began_at = step->input->now;
        draw_timeout(step);
        set_ballot_timer(step, ballot_timeout_ns(step));
    } else if (!step->group->starts_led) {
        set_ballot_timer(step, draw_backoff(step));
    } else if (step->node != 0) {
        wait_for_leader(step, LOG_FIRST_BALLOT, 1);
    } else {
        step->log->ballot = LOG_FIRST_BALLOT;
        become_leader(step);
    }
}

void dlab_paxos_log_proposer_step(const log_step_context *step)
{
    const dlab_input *input = step->input;
    if (input->kind == DLAB_ON_MESSAGE) take_message(step, input->message);
    else if (input->kind == DLAB_ON_START) start_proposer(step);
    else if (input->kind != DLAB_ON_TIMER) return;
    else if (input->timer == DLAB_PAXOS_TIMER_BALLOT) begin_ballot(step);
    else if (input->timer == DLAB_PAXOS_TIMER_HEARTBEAT && step->live->phase == PAXOS_DONE)
        run_heartbeat_round(step);
}

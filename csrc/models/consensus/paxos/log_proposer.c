/* Multi-Paxos: proposers. One of them leads; the others wait for its heartbeats to stop. */
#include "models/consensus/paxos/log.h"

static int64_t random_wait(const log_step_context *step) { return paxos_wait(step->group, step->in->rng); }

static void wait(const log_step_context *step, int64_t ns)
{
    dlab_set_timer(step->out, DLAB_PAXOS_TIMER_BALLOT, ns, ns);
}

static void send_all(const log_step_context *step, uint32_t acceptors, unsigned kind, uint64_t b,
                     const void *body, uint32_t length)
{
    for (uint32_t i = 0; i < step->group->params.acceptors; i++)
        if ((acceptors >> i & 1) != 0)
            dlab_send(step->out, (uint32_t)step->group->params.proposers + i, kind, step->log->ballot, b,
                      body, length);
}

static void tell_proposers(const log_step_context *step, unsigned kind, uint64_t b)
{
    for (uint32_t i = 0; i < step->group->params.proposers; i++)
        if (i != step->node) dlab_send(step->out, i, kind, step->log->ballot, b, NULL, 0);
}

/* --- Phase 1, for the whole log */

static void begin(const log_step_context *step)
{
    paxos_live *live = step->live;
    const uint32_t most = live->seen > step->log->ballot ? live->seen : step->log->ballot;
    step->log->ballot = dlab_paxos_next_ballot(step->group, step->node, most);
    live->phase = PAXOS_PREPARING;
    live->heard = live->leader = 0;
    memset(step->ring, 0, step->group->window * sizeof *step->ring);
    dlab_persist(step->out, 0, sizeof step->log->ballot, false, 0);
    dlab_remark(step->out, DLAB_PAXOS_NOTE_BALLOT, step->log->ballot, 0);
    send_all(step, UINT32_MAX, DLAB_PAXOS_PREPARE, 0, NULL, 0);
    if (step->group->params.retry == DLAB_PAXOS_RETRY_EAGER) tell_proposers(step, DLAB_PAXOS_PREPARE, 0);
    wait(step, dlab_ns(step->group->params.timeout) + random_wait(step));
}

static void follow(const log_step_context *step, uint32_t ballot, uint32_t leader, int64_t ns)
{
    paxos_live *live = step->live;
    if (ballot > live->seen) live->seen = ballot;
    if (live->phase == PAXOS_DONE) dlab_cancel_timer(step->out, DLAB_PAXOS_TIMER_HEARTBEAT);
    live->phase = leader != 0 ? PAXOS_IDLE : PAXOS_WAITING;
    live->leader = leader;
    live->heard = 0;
    live->until = 0;
    wait(step, ns);
}

/* For each index, keep the entry with the highest ballot. */
static void adopt(const log_step_context *step, const paxos_entry *entry)
{
    const dlab_paxos_bug bug = step->group->bug;
    paxos_entry *known = log_at(step, entry->index);
    if (entry->index <= step->log->applied || bug == DLAB_PAXOS_ADOPTS_OWN) return;
    const bool counts = bug != DLAB_PAXOS_ADOPTS_FIRST && entry->ballot > known->ballot;
    if (known->index == entry->index && !counts) return;
    *known = *entry;
}

/* --- Phase 2, for each entry */

static void propose(const log_step_context *step, uint32_t index)
{
    paxos_entry *entry = log_at(step, index);
    entry->ballot = step->log->ballot;
    entry->votes = 0;
    send_all(step, UINT32_MAX, DLAB_PAXOS_LOG_ACCEPT, index, entry, sizeof *entry);
}

/* Send a round of heartbeats. Also resend the entries that were already pending at the previous round, and
 * snapshots to acceptors that are behind. */
static void beat(const log_step_context *step)
{
    paxos_live *live = step->live;
    const int64_t interval = dlab_ns(step->group->params.heartbeat_interval);
    live->round++;
    *log_renewal(step->group, step->log, live->round) = (paxos_renewal){ .asked = step->in->now };
    tell_proposers(step, DLAB_PAXOS_HEARTBEAT, live->round);
    if (step->group->params.lease > 0) send_all(step, UINT32_MAX, DLAB_PAXOS_HEARTBEAT, live->round, NULL, 0);
    if (live->behind != 0)
        send_all(step, live->behind, DLAB_PAXOS_SNAPSHOT, step->log->applied, step->machine,
                 step->group->machine_bytes);
    live->behind = 0;
    for (uint32_t i = step->log->applied + 1; i < live->sent; i++) {
        paxos_entry copy = *log_at(step, i);
        copy.votes = 0;
        send_all(step, ~log_at(step, i)->votes, DLAB_PAXOS_LOG_ACCEPT, i, &copy, sizeof copy);
    }
    live->sent = live->next;
    dlab_set_timer(step->out, DLAB_PAXOS_TIMER_HEARTBEAT, interval, interval);
}

/* The leader fills gaps "by proposing ... a special "no-op" command that leaves the state unchanged"
 * (section 3). */
static void lead(const log_step_context *step)
{
    paxos_live *live = step->live;
    uint32_t last = step->log->applied;
    for (uint32_t i = 0; i < step->group->window; i++)
        if (step->ring[i].index > last) last = step->ring[i].index;
    live->phase = PAXOS_DONE;
    live->leader = step->node + 1;
    live->next = live->start = last + 1;
    live->saved = step->log->applied;
    live->sent = live->behind = live->round = 0;
    memset(live + 1, 0, step->group->clients.clients * sizeof(uint32_t));
    dlab_remark(step->out, DLAB_PAXOS_NOTE_LEADS, step->log->ballot, live->start);
    for (uint32_t i = step->log->applied + 1; i <= last; i++) {
        if (log_at(step, i)->index != i) {
            *log_at(step, i) = (paxos_entry){ .index = i };
            dlab_remark(step->out, DLAB_PAXOS_NOTE_HOLE, i, 0);
        }
        propose(step, i);
    }
    dlab_cancel_timer(step->out, DLAB_PAXOS_TIMER_BALLOT);
    beat(step);
}

static void take_promise(const log_step_context *step, const dlab_message *m)
{
    const log_promise *head = m->body;
    const unsigned char *machine = (const unsigned char *)(head + 1);
    const paxos_entry *entries = (const paxos_entry *)(const void *)(machine + step->group->machine_bytes);
    if (step->live->phase != PAXOS_PREPARING) return;
    if (paxos_index(m) > step->log->applied) {
        step->log->applied = paxos_index(m);
        memcpy(step->machine, machine, step->group->machine_bytes);
    }
    for (uint32_t i = 0; i < head->count; i++) adopt(step, &entries[i]);
    step->live->heard |= log_bit(step);
    if (__builtin_popcount(step->live->heard) >= step->group->params.phase1_quorum) lead(step);
}

/* Count a vote, and execute the chosen entries in log order. */
static void take_accepted(const log_step_context *step, const dlab_message *m)
{
    const int64_t needed = paxos_needed(step->group);
    paxos_live *live = step->live;
    if (paxos_index(m) <= step->log->applied || log_at(step, paxos_index(m))->index != paxos_index(m)) return;
    log_at(step, paxos_index(m))->votes |= log_bit(step);
    while (step->log->applied + 1 < live->next) {
        const paxos_entry *entry = log_at(step, step->log->applied + 1);
        if (__builtin_popcount(entry->votes) < needed) break;
        const uint64_t said[] = { entry->value, (uint64_t)entry->client << 32 | entry->sequence };
        step->log->applied++;
        dlab_apply(step->out, DLAB_PAXOS_APPLIED, entry->index,
                   dlab_fingerprint56(entry->kind, said, sizeof said));
        dlab_paxos_log_execute(step, entry);
    }
    if (step->log->applied - live->saved < step->group->window / 2) return;
    live->saved = step->log->applied;
    send_all(step, UINT32_MAX, DLAB_PAXOS_SNAPSHOT, step->log->applied, step->machine,
             step->group->machine_bytes);
}

/* --- Clients */

/* May the leader answer a read by itself? It needs a valid lease, and must have executed all entries of
 * earlier leaders. */
static bool may_answer(const log_step_context *step)
{
    return step->in->now < step->live->until && step->log->applied + 1 >= step->live->start;
}

/* A client repeats a command that takes long. If this one is still pending, it needs no second entry, and
 * gets none that another client may need. */
static bool is_repeated(const log_step_context *step, const dlab_message *m)
{
    const log_command *body = m->body;
    const uint32_t first = step->log->applied + 1, next = step->live->next;
    if (next - first + step->group->clients.clients < step->group->window / 2) return false;
    return paxos_sequence(m) == *log_proposed(step, body->client) &&
           !dlab_paxos_log_is_executed(step, body->client, paxos_sequence(m));
}

static void take_command(const log_step_context *step, const dlab_message *m)
{
    const log_command *body = m->body;
    paxos_live *live = step->live;
    if (live->phase != PAXOS_DONE) {
        dlab_paxos_log_answer(step, body->client, paxos_sequence(m), LOG_NOT_LEADER, 0);
    } else if (body->kind == DLAB_CLIENT_READ && may_answer(step)) {
        dlab_paxos_log_answer(step, body->client, paxos_sequence(m), LOG_OK,
                              dlab_paxos_log_read(step, PAXOS_KEY(body)));
    } else if (live->next > live->saved + step->group->window) { /* the client will ask again */
        if (step->group->ignored != NULL)
            step->group->ignored[step->node] += paxos_sequence(m) > *log_proposed(step, body->client);
    } else if (!is_repeated(step, m)) {
        *log_proposed(step, body->client) = paxos_sequence(m);
        *log_at(step, live->next) = (paxos_entry){ .value = paxos_value(m),
                                                   .index = live->next,
                                                   .sequence = paxos_sequence(m),
                                                   .client = body->client,
                                                   .key = body->key,
                                                   .kind = body->kind,
                                                   .key_high = body->key_high };
        propose(step, live->next++);
    }
}

/* --- Leases and dispatch */

static void take_lease(const log_step_context *step, const dlab_message *m)
{
    const dlab_paxos_params *p = &step->group->params;
    paxos_live *live = step->live;
    if (live->round - paxos_round(m) >= step->group->rounds) return;
    paxos_renewal *round = log_renewal(step->group, step->log, (uint32_t)paxos_round(m));
    const int64_t until = round->asked + dlab_ns(p->lease * (1 - p->lease_margin));
    round->granted |= log_bit(step);
    /* The lease holds once every phase 1 quorum includes an acceptor that has granted it. */
    if (__builtin_popcount(round->granted) > p->acceptors - p->phase1_quorum && until > live->until)
        live->until = until;
}

static void take_message(const log_step_context *step, const dlab_message *m)
{
    paxos_live *live = step->live;
    const uint32_t own = step->log->ballot;
    const int64_t timeout = dlab_ns(step->group->params.timeout);
    const bool leads = live->phase == PAXOS_DONE, current = paxos_ballot(m) == own;
    switch (m->kind) {
    case DLAB_PAXOS_COMMAND: take_command(step, m); return;
    case DLAB_PAXOS_HEARTBEAT:
        if (paxos_ballot(m) >= live->seen && paxos_ballot(m) > own)
            follow(step, paxos_ballot(m), m->from + 1u, timeout + random_wait(step));
        return;
    case DLAB_PAXOS_PREPARE: /* from a rival, with retry=eager */
        if (paxos_ballot(m) > own && live->phase == PAXOS_PREPARING)
            follow(step, paxos_ballot(m), 0, random_wait(step));
        return;
    case DLAB_PAXOS_REFUSED:
        if (current && (leads || live->phase == PAXOS_PREPARING))
            follow(step, paxos_promised(m), 0, (leads ? timeout : 0) + random_wait(step));
        return;
    case DLAB_PAXOS_LOG_PROMISE:
        if (current) take_promise(step, m);
        return;
    default: break;
    }
    if (!current || !leads) return;
    if (m->kind == DLAB_PAXOS_LOG_ACCEPTED) take_accepted(step, m);
    else if (m->kind == DLAB_PAXOS_BEHIND) live->behind |= log_bit(step);
    else if (m->kind == DLAB_PAXOS_LEASE) take_lease(step, m);
}

void dlab_paxos_log_proposer_step(const log_step_context *step)
{
    const dlab_input *in = step->in;
    if (in->kind == DLAB_ON_MESSAGE) take_message(step, in->message);
    else if (in->kind == DLAB_ON_START)
        wait(step, (in->restarted ? dlab_ns(step->group->params.timeout) : 0) + random_wait(step));
    else if (in->kind == DLAB_ON_TIMER && in->timer == DLAB_PAXOS_TIMER_BALLOT) begin(step);
    else if (in->kind == DLAB_ON_TIMER && step->live->phase == PAXOS_DONE) beat(step);
}

/* See leader_election.h. Two elections on a ring: one way (Chang and Roberts) and both ways in phases
 * (Hirschberg and Sinclair). Ids alone decide what passes, so how many messages an election takes depends
 * on their order around the ring and not on delays, when all begin at the same time. */
#include "models/consensus/leader_election/leader_election.h"

/* The election timeout is this many times nodes * timeout. On a one-way ring the id and the announcement each
 * go round once. The probes of all phases together travel further. */
enum { ROUNDS = 2, PHASED_ROUNDS = 10 };

/* The neighbour in a direction that is not suspected; the node itself when it suspects all others. */
static uint32_t neighbour(const dlab_leader_election_step_context *t, bool right)
{
    const uint32_t n = t->e->nodes, step = right ? 1 : n - 1;
    uint32_t next = (t->node + step) % n;
    while (next != t->node && t->v->suspects[next]) next = (next + step) % n;
    return next;
}

static void put(const dlab_leader_election_step_context *t, bool right, unsigned kind, uint32_t id,
                uint64_t route)
{
    (void)dlab_send(t->out, neighbour(t, right), kind, id, route, NULL, 0);
}

static void wait_for_outcome(const dlab_leader_election_step_context *t)
{
    const bool phased = t->e->p.algorithm == DLAB_LEADER_ELECTION_HIRSCHBERG_SINCLAIR;
    const int64_t wait = (phased ? PHASED_ROUNDS : ROUNDS) * (int64_t)t->e->nodes * t->e->timeout_ns;
    dlab_set_timer(t->out, DLAB_LEADER_ELECTION_TIMER_OUTCOME, wait, wait);
}

static void ring_win(const dlab_leader_election_step_context *t)
{
    if (t->e->drops_own_id || !t->v->candidate) return;
    t->v->candidate = 0;
    dlab_cancel_timer(t->out, DLAB_LEADER_ELECTION_TIMER_OUTCOME);
    dlab_leader_election_lead(t);
    if (neighbour(t, true) != t->node) put(t, true, DLAB_LEADER_ELECTION_MESSAGE_ANNOUNCEMENT, t->id, 1);
}

static void probe(const dlab_leader_election_step_context *t)
{
    put(t, true, DLAB_LEADER_ELECTION_MESSAGE_PROBE, t->id, probe_payload(t->v->phase, true, 1));
    put(t, false, DLAB_LEADER_ELECTION_MESSAGE_PROBE, t->id, probe_payload(t->v->phase, false, 1));
}

void dlab_leader_election_ring_begin(const dlab_leader_election_step_context *t)
{
    t->v->electing = t->v->candidate = 1;
    t->v->phase = t->v->replies = 0;
    if (neighbour(t, true) == t->node) {
        ring_win(t);
        return;
    }
    wait_for_outcome(t);
    if (t->e->p.algorithm == DLAB_LEADER_ELECTION_RING)
        put(t, true, DLAB_LEADER_ELECTION_MESSAGE_CANDIDATE, t->id, 1);
    else probe(t);
}

/* A higher id passes through this node, which now waits for the outcome. */
static void give_way(const dlab_leader_election_step_context *t)
{
    if (!t->v->electing) wait_for_outcome(t);
    t->v->electing = 1;
}

static void hear_candidate(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    const uint32_t id = election_message_id(m);
    const uint64_t hops = election_message_hops(m);
    if (id == t->id) {
        ring_win(t);
    } else if (id > t->id) {
        give_way(t);
        if (hops < t->e->nodes) put(t, true, DLAB_LEADER_ELECTION_MESSAGE_CANDIDATE, id, hops + 1);
    } else if (!t->v->electing) {
        dlab_leader_election_ring_begin(t); /* drop the lower id and send this node's own */
    }
}

static void hear_probe(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    const uint32_t id = election_message_id(m);
    const uint64_t hops = probe_hops(m), phase = probe_phase(m);
    const bool right = probe_goes_right(m);
    if (id == t->id) {
        ring_win(t);
    } else if (id < t->id) {
        if (!t->v->electing) dlab_leader_election_ring_begin(t);
    } else {
        give_way(t);
        if (hops < UINT64_C(1) << phase)
            put(t, right, DLAB_LEADER_ELECTION_MESSAGE_PROBE, id, probe_payload(phase, right, hops + 1));
        else put(t, !right, DLAB_LEADER_ELECTION_MESSAGE_PROBE_REPLY, id, probe_payload(phase, !right, 1));
    }
}

static void hear_reply(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    const uint32_t id = election_message_id(m);
    const uint64_t hops = probe_hops(m), phase = probe_phase(m);
    const bool right = probe_goes_right(m);
    if (id != t->id) {
        if (hops < t->e->nodes)
            put(t, right, DLAB_LEADER_ELECTION_MESSAGE_PROBE_REPLY, id,
                probe_payload(phase, right, hops + 1));
    } else if (t->v->candidate && phase == t->v->phase && ++t->v->replies == 2) {
        t->v->phase++;
        t->v->replies = 0;
        probe(t);
    }
}

static void hear_announcement(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    const uint32_t id = election_message_id(m);
    const uint64_t hops = election_message_hops(m);
    if (id == t->id) return;
    dlab_leader_election_follow(t, id);
    if (hops < t->e->nodes) put(t, true, DLAB_LEADER_ELECTION_MESSAGE_ANNOUNCEMENT, id, hops + 1);
}

void dlab_leader_election_ring_hear(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    switch (m->kind) {
    case DLAB_LEADER_ELECTION_MESSAGE_CANDIDATE: hear_candidate(t, m); break;
    case DLAB_LEADER_ELECTION_MESSAGE_PROBE: hear_probe(t, m); break;
    case DLAB_LEADER_ELECTION_MESSAGE_PROBE_REPLY: hear_reply(t, m); break;
    case DLAB_LEADER_ELECTION_MESSAGE_ANNOUNCEMENT: hear_announcement(t, m); break;
    default: break;
    }
}

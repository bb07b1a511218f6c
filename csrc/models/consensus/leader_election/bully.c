/* The bully algorithm (see leader_election.h): a node becomes leader if no higher id answers it. */
#include "models/consensus/leader_election/leader_election.h"

/* A node waits this many timeouts for the announcement, because the higher node may itself have to wait for
 * answers. */
enum { PATIENCE = 3 };

static void win(const dlab_leader_election_step_context *t)
{
    dlab_cancel_timer(t->out, DLAB_LEADER_ELECTION_TIMER_OUTCOME);
    dlab_leader_election_lead(t);
    for (uint32_t id = 1; id < t->id; id++)
        (void)dlab_send(t->out, t->e->owners[id], DLAB_LEADER_ELECTION_MESSAGE_COORDINATOR, t->id, 0, NULL,
                        0);
}

void dlab_leader_election_bully_begin(const dlab_leader_election_step_context *t)
{
    t->v->electing = 1;
    t->v->answered = 0;
    if (t->id == t->e->nodes) {
        win(t);
        return;
    }
    for (uint32_t id = t->id + 1; id <= t->e->nodes; id++)
        (void)dlab_send(t->out, t->e->owners[id], DLAB_LEADER_ELECTION_MESSAGE_ELECTION, t->id, 0, NULL, 0);
    dlab_set_timer(t->out, DLAB_LEADER_ELECTION_TIMER_OUTCOME, t->e->timeout_ns, t->e->timeout_ns);
}

/* Is the node's leader the highest id that it does not suspect? */
static bool knows_best_leader(const dlab_leader_election_step_context *t)
{
    uint32_t best = t->e->nodes;
    while (best > t->id && t->v->suspects[t->e->owners[best]]) best--;
    return t->v->leader == best && (best > t->id || t->v->leads);
}

/* Answer an election message from a lower id. A leader also repeats its announcement, which that node has
 * missed. */
static void is_asked(const dlab_leader_election_step_context *t, uint32_t by)
{
    (void)dlab_send(t->out, by, DLAB_LEADER_ELECTION_MESSAGE_ANSWER, t->id, 0, NULL, 0);
    if (t->v->electing) return;
    if (!knows_best_leader(t)) dlab_leader_election_bully_begin(t);
    else if (t->v->leads)
        (void)dlab_send(t->out, by, DLAB_LEADER_ELECTION_MESSAGE_COORDINATOR, t->id, 0, NULL, 0);
}

void dlab_leader_election_bully_hear(const dlab_leader_election_step_context *t, const dlab_message *m)
{
    switch (m->kind) {
    case DLAB_LEADER_ELECTION_MESSAGE_ELECTION: is_asked(t, m->from); break;
    case DLAB_LEADER_ELECTION_MESSAGE_ANSWER:
        if (!t->v->electing || t->v->answered) break;
        t->v->answered = 1;
        dlab_set_timer(t->out, DLAB_LEADER_ELECTION_TIMER_OUTCOME, PATIENCE * t->e->timeout_ns,
                       PATIENCE * t->e->timeout_ns);
        break;
    case DLAB_LEADER_ELECTION_MESSAGE_COORDINATOR:
        if (election_message_id(m) > t->id) dlab_leader_election_follow(t, election_message_id(m));
        else if (!t->v->electing) dlab_leader_election_bully_begin(t); /* the leader has a lower id */
        break;
    default: break;
    }
}

void dlab_leader_election_bully_timeout(const dlab_leader_election_step_context *t)
{
    if (!t->v->electing) return;
    if (t->v->answered) dlab_leader_election_bully_begin(t); /* no announcement came */
    else win(t);
}

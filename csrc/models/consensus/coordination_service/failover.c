/* How ZooKeeper's servers replace a leader (failover=zab). Raft still decides who wins; its timing follows
 * ZooKeeper 3.9 (Learner.java, FastLeaderElection.java).
 *
 * A follower gives up its leader when their connection closes, or after a fixed time of silence. A server
 * without a leader closes the connections of its clients and refuses new ones. A follower asks the leader
 * before it takes over a session. After an election, a server goes on refusing clients for sync_time, which
 * stands for the phases of discovery and synchronization (Leader.lead, Follower.followLeader). */
#include "models/consensus/coordination_service/internal.h"

enum { DOUBLINGS_MAX = 8 };

static uint32_t leader_of(const server_context *x)
{
    return dlab_raft_live_of(&x->config->raft, x->state)->leader;
}

static void close_connection(server_context *x, uint32_t client, uint32_t connection)
{
    dlab_coordination_service_body body = { .status = DLAB_COORDINATION_SERVICE_GONE,
                                            .connection = connection };
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_PONG, 0, 0, &body);
}

/* May the connection be accepted at once? If not, it is refused, or waits for the leader's answer. */
bool dlab_coordination_service_zab_admits(server_context *x, uint32_t client,
                                          const dlab_coordination_service_body *body)
{
    if (body->session == 0) return !x->live->joining;
    if (coordination_leads(x) && !x->live->joining) return true;
    dlab_coordination_service_body asked = *body;
    asked.client = (uint16_t)client;
    if (leader_of(x) == 0 || x->live->joining) close_connection(x, client, body->connection);
    else
        dlab_send(x->out, leader_of(x) - 1, DLAB_COORDINATION_SERVICE_REVALIDATE, body->session, false,
                  &asked, sizeof asked);
    return false;
}

void dlab_coordination_service_zab_revalidate(server_context *x, const dlab_message *m)
{
    const dlab_coordination_service_body *body = m->body;
    const bool confirmed = message_value(m) != 0;
    if (confirmed) {
        dlab_coordination_service_accept(x, body->client, body);
    } else if (coordination_leads(x)) {
        dlab_coordination_service_touch(x, body->client, body->session);
        dlab_send(x->out, m->from, DLAB_COORDINATION_SERVICE_REVALIDATE, body->session, true, body,
                  sizeof *body);
    }
}

void dlab_coordination_service_zab_port_closed(server_context *x, uint32_t server)
{
    if (leader_of(x) != server + 1) return;
    const dlab_message forget = { .to = (uint16_t)x->me, .kind = DLAB_RAFT_ASK_FORGET_LEADER };
    dlab_input in = *x->in;
    in.message = &forget;
    x->config->core.step(x->core, x->me, x->state, &in, x->out);
    dlab_set_timer(x->out, DLAB_RAFT_TIMER_ELECTION, 0, 0); /* retime() gives it its length */
}

/* Give an election timer ZooKeeper's length: the silence that a leader is allowed, if there is one, and then
 * the wait for a better vote, which doubles with each attempt. Raft needs chance to break ties. */
static void retime(const server_context *x, dlab_output *timer)
{
    const int64_t silence = x->config->raft.election_timeout_ns,
                  first = dlab_ns(DLAB_COORDINATION_SERVICE_ELECTION_WAIT);
    const int64_t doubled = first << x->live->attempts, longest = silence > first ? silence : first;
    const int64_t wait = doubled < longest ? doubled : longest;
    timer->least = (leader_of(x) != 0 ? silence : 0) + wait;
    timer->most = timer->least + wait;
}

static void synchronize(server_context *x)
{
    const int64_t ns = dlab_ns(x->config->params.sync_time);
    if (ns == 0) return;
    x->live->joining = leader_of(x) != 0;
    if (x->live->joining) dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_JOINED, ns, ns);
    else dlab_cancel_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_JOINED);
}

void dlab_coordination_service_zab_after(server_context *x, uint32_t leader, uint32_t outputs)
{
    const bool campaigned = x->in->kind == DLAB_ON_TIMER && x->in->timer == DLAB_RAFT_TIMER_ELECTION;
    if (leader_of(x) != 0) x->live->attempts = 0;
    else if (campaigned && x->live->attempts < DOUBLINGS_MAX) x->live->attempts++;
    for (dlab_output *o = x->out->at + outputs; o < x->out->at + x->out->count; o++)
        if (o->kind == DLAB_SET_TIMER && o->timer == DLAB_RAFT_TIMER_ELECTION) retime(x, o);
    if (leader == leader_of(x)) return;
    synchronize(x);
    if (leader == 0) return;
    for (uint32_t i = 0; i < x->config->clients; i++)
        if (x->links[i].connection != 0) close_connection(x, i, x->links[i].connection);
    dlab_coordination_service_forget_links(x);
}

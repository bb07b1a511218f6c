/* A server of the coordination service: client requests, pings, session expiry and the leader's periodic
 * maintenance. All other inputs go to Raft. */
#include <math.h>

#include "models/consensus/coordination_service/internal.h"

enum { ENDED_MAX = 4 }; /* sessions ended in one step */

static const dlab_raft_live *raft_of(const server_context *x)
{
    return dlab_raft_live_of(&x->config->raft, x->state);
}
static uint32_t term_of(const server_context *x) { return dlab_raft_hard_of(x->state)->term; }
static bool is_etcd(const server_context *x)
{
    return x->config->params.system == DLAB_COORDINATION_SERVICE_ETCD;
}

/* Hand a command to Raft here, as if the client had sent it to this server. */
static void submit(server_context *x, uint32_t client, uint32_t kind, uint32_t directory, uint32_t sequence,
                   uint64_t value)
{
    const dlab_raft_command body = { .client = (uint16_t)(x->config->raft.servers + client),
                                     .key = (uint16_t)directory,
                                     .kind = (uint16_t)kind };
    const dlab_message m = command_message(x->me, &body, sequence, value);
    dlab_input in = *x->in;
    in.kind = DLAB_ON_MESSAGE;
    in.message = &m;
    x->config->core.step(x->core, x->me, x->state, &in, x->out);
}

/* --- Answers */

static void serve_read(server_context *x, uint32_t client)
{
    dlab_coordination_service_link *l = &x->links[client];
    dlab_coordination_service_body body = { .term = l->term };
    const uint32_t name = (uint32_t)l->value, watch = watch_of(l->value);
    const uint64_t value =
        dlab_coordination_service_read(x->config, x->tree, l->kind, l->directory, name, &body.modified);
    /* As in ZooKeeper, reading a missing node sets no watch. The exceptions are the barrier's ready node and
     * the shared value, whose creation clients wait for. */
    const bool sets = watch != 0 && (body.modified != 0 || l->directory == DLAB_COORDINATION_SERVICE_READY ||
                                     l->directory == DLAB_COORDINATION_SERVICE_DATA);
    /* A delayed request must not restore a watch that has been replaced or has fired. */
    const bool late = watch < l->watch || watch < l->fired;
    if (sets && !late) dlab_coordination_service_set_watch(x, client, watch, l->directory, name);
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_REPLY, l->request, value, &body);
    l->request = 0;
}

/* Raft has executed a command or allows a read. Reply if the client is waiting for it at this server. */
void dlab_coordination_service_answer(const dlab_raft *raft, uint32_t server, void *state,
                                      const dlab_raft_command *result, uint32_t sequence, uint64_t value,
                                      dlab_outputs *out)
{
    server_context x = server_at((const dlab_coordination_service *)(const void *)raft, server, state);
    const uint32_t client = result->client - raft->servers;
    x.out = out;
    if (client >= x.config->clients || x.links[client].request != sequence ||
        result->status > DLAB_RAFT_RESULT_FAILED)
        return; /* a refused request gets no reply: the client retries */
    dlab_coordination_service_link *l = &x.links[client];
    if (l->kind >= DLAB_COORDINATION_SERVICE_GET) {
        l->term = term_of(&x);
        serve_read(&x, client);
        return;
    }
    dlab_coordination_service_body body = { .status = result->status == DLAB_RAFT_RESULT_OK
                                                          ? DLAB_COORDINATION_SERVICE_OK
                                                          : DLAB_COORDINATION_SERVICE_FAILED,
                                            .modified = revision_of(value),
                                            .term = term_of(&x) };
    if (body.status == DLAB_COORDINATION_SERVICE_FAILED &&
        (uint32_t)value == DLAB_COORDINATION_SERVICE_NO_SESSION)
        body.status = DLAB_COORDINATION_SERVICE_ENDED;
    if (l->kind == DLAB_COORDINATION_SERVICE_OPEN && body.status == DLAB_COORDINATION_SERVICE_OK)
        l->session = (uint32_t)value;
    l->request = 0;
    dlab_coordination_service_send(&x, client, DLAB_COORDINATION_SERVICE_REPLY, sequence, (uint32_t)value,
                                   &body);
}

/* --- Sync: the server catches up with the leader's commit index. The leader does not confirm its leadership,
 * so a deposed leader may return an old index (ZOOKEEPER-1675). */

static void caught_up(server_context *x)
{
    for (uint32_t word = 0; word < coordination_sync_words(x->config); word++)
        for (uint64_t rest = coordination_syncing(x)[word]; rest != 0; rest &= rest - 1) {
            const uint32_t client = 64 * word + (uint32_t)__builtin_ctzll(rest);
            const dlab_coordination_service_link *l = &x->links[client];
            if (l->request == 0 || l->index == 0 || raft_of(x)->applied < l->index) continue;
            coordination_end_sync(x, client);
            serve_read(x, client);
        }
}

static void synced(server_context *x, uint32_t client, uint32_t sequence, uint32_t index, uint32_t term)
{
    dlab_coordination_service_link *l = &x->links[client];
    if (l->request != sequence || l->index != 0 || l->kind < DLAB_COORDINATION_SERVICE_GET) return;
    l->index = index;
    l->term = term;
    x->live->syncs++;
    coordination_syncing(x)[client / 64] |= UINT64_C(1) << client % 64;
}

static bool knows_commit(const server_context *x)
{
    return coordination_leads(x) && raft_of(x)->commit >= raft_of(x)->term_start;
}

static void sync(server_context *x, uint32_t client, uint32_t sequence)
{
    const uint32_t leader = raft_of(x)->leader;
    if (knows_commit(x)) synced(x, client, sequence, raft_of(x)->commit, term_of(x));
    else if (leader != 0 && leader != x->me + 1)
        dlab_send(x->out, leader - 1, DLAB_COORDINATION_SERVICE_SYNC, client, sequence, NULL, 0);
}

static void take_sync(server_context *x, const dlab_message *m)
{
    const uint32_t body[] = { sync_sequence(m), term_of(x) };
    if (knows_commit(x))
        dlab_send(x->out, m->from, DLAB_COORDINATION_SERVICE_SYNCED, sync_client(m), raft_of(x)->commit, body,
                  sizeof body);
}

/* --- Requests */

static void take_read(server_context *x, uint32_t client)
{
    dlab_coordination_service_link *l = &x->links[client];
    const bool data =
        l->directory == DLAB_COORDINATION_SERVICE_DATA || l->directory >= DLAB_COORDINATION_SERVICE_LEFT;
    const int32_t mode = data ? x->config->params.read : DLAB_COORDINATION_SERVICE_READ_SERIALIZABLE;
    if (mode == DLAB_COORDINATION_SERVICE_READ_LINEARIZABLE) {
        submit(x, client, DLAB_RAFT_OP_READ, 0, l->request, 0);
    } else if (mode == DLAB_COORDINATION_SERVICE_READ_SYNC &&
               x->config->bug != DLAB_COORDINATION_SERVICE_BUG_SYNC) {
        sync(x, client, l->request);
    } else {
        l->term = term_of(x);
        serve_read(x, client);
    }
}

/* Does the message belong to the client's current connection? If the server does not know the connection, as
 * after a restart, it tells the client at once. */
static bool is_connected(server_context *x, uint32_t client, const dlab_coordination_service_body *asked)
{
    dlab_coordination_service_body body = { .status = DLAB_COORDINATION_SERVICE_GONE,
                                            .connection = asked->connection };
    if (asked->connection > x->links[client].connection)
        dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_PONG, 0, 0, &body);
    return asked->connection == x->links[client].connection;
}

static void take_ask(server_context *x, const dlab_message *m)
{
    const uint32_t client = m->from - x->config->raft.servers;
    const dlab_coordination_service_body *body = m->body;
    dlab_coordination_service_link *l = &x->links[client];
    if (!is_connected(x, client, body)) return;
    if (!is_etcd(x) && l->session != 0)
        dlab_coordination_service_touch(x, client, l->session); /* any request counts as a ping */
    coordination_end_sync(x, client);
    l->request = message_sequence(m);
    l->kind = body->kind;
    l->directory = body->directory;
    l->value = message_value(m);
    if (l->kind >= DLAB_COORDINATION_SERVICE_GET) {
        take_read(x, client);
        return;
    }
    const dlab_raft_session *s = dlab_raft_session_of(&x->config->raft, x->state, client);
    if (s->sequence == message_sequence(m)) { /* a retry of an executed command */
        const dlab_raft_command result = { .client = m->from, .status = (uint8_t)s->result };
        dlab_coordination_service_answer(&x->config->raft, x->me, x->state, &result, message_sequence(m),
                                         s->value, x->out);
        return;
    }
    submit(x, client, l->kind, l->directory, message_sequence(m), message_value(m));
}

/* --- Sessions */

/* The client was heard. An etcd follower tells the leader at once; a ZooKeeper follower waits for the
 * leader's next heartbeat. etcd does not renew a lease that has run out, although it has yet to revoke it. */
void dlab_coordination_service_touch(server_context *x, uint32_t client, uint32_t session)
{
    const uint32_t leader = raft_of(x)->leader;
    const uint32_t place = dlab_coordination_service_session_slot(x->tree, client, session);
    if (coordination_leads(x)) {
        if (place == DLAB_COORDINATION_SERVICE_SESSIONS) return;
        int64_t *heard = &x->heard[client * DLAB_COORDINATION_SERVICE_SESSIONS + place];
        if (!is_etcd(x) || *heard == 0 || x->in->now - *heard < x->config->session_ns) *heard = x->in->now;
    } else if (!is_etcd(x)) {
        x->links[client].touched = 1;
    } else if (leader != 0) {
        dlab_send(x->out, leader - 1, DLAB_COORDINATION_SERVICE_TOUCH, session, client, NULL, 0);
    }
}

/* "Send back the ping with our session data" (ZooKeeper, Learner.java). */
static void report_touches(server_context *x, uint32_t leader)
{
    for (uint32_t i = 0; i < x->config->clients; i++) {
        dlab_coordination_service_link *l = &x->links[i];
        if (!l->touched) continue;
        l->touched = 0;
        dlab_send(x->out, leader, DLAB_COORDINATION_SERVICE_TOUCH, l->session, i, NULL, 0);
    }
}

static void take_ping(server_context *x, const dlab_message *m)
{
    const uint32_t client = m->from - x->config->raft.servers, session = message_session(m);
    const dlab_coordination_service_body *asked = m->body;
    if (!is_connected(x, client, asked) || raft_of(x)->leader == 0) return;
    dlab_coordination_service_body body = { .status = DLAB_COORDINATION_SERVICE_OK };
    if (dlab_coordination_service_session_slot(x->tree, client, session) < DLAB_COORDINATION_SERVICE_SESSIONS)
        dlab_coordination_service_touch(x, client, session);
    else if (x->tree->index >= session) body.status = DLAB_COORDINATION_SERVICE_ENDED;
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_PONG, session, 0, &body);
}

/* Submit a command of the leader's own, which gets no reply. */
static void propose(server_context *x, uint32_t kind, uint64_t value)
{
    submit(x, x->config->clients, kind, 0, raft_of(x)->last + 1, value);
}

/* A new leader restarts every session, because it does not know when the old one received pings. etcd adds an
 * election timeout (lessor.Promote). */
static void begin_term(server_context *x)
{
    const uint32_t n = x->config->clients * DLAB_COORDINATION_SERVICE_SESSIONS;
    const int64_t extension = is_etcd(x) ? x->config->raft.election_timeout_ns : 0;
    x->live->term = term_of(x);
    x->live->compacted_at = x->in->now;
    for (uint32_t i = 0; i < n; i++) x->heard[i] = x->in->now + extension;
}

static void end_silent_sessions(server_context *x)
{
    const uint32_t *open = coordination_sessions(x->tree);
    uint32_t ended = 0;
    for (uint32_t i = 0; i < x->config->clients * DLAB_COORDINATION_SERVICE_SESSIONS && ended < ENDED_MAX;
         i++) {
        if (open[i] == 0) continue;
        if (x->heard[i] == 0) x->heard[i] = x->in->now;
        if (x->in->now - x->heard[i] < x->config->session_ns) continue;
        /* If this command is lost, the next check repeats it. */
        x->heard[i] = x->in->now + x->config->expiry_ns - x->config->session_ns;
        propose(x, DLAB_COORDINATION_SERVICE_CLOSE,
                close_value(i / DLAB_COORDINATION_SERVICE_SESSIONS, open[i]));
        ended++;
    }
    if (ended == ENDED_MAX)
        dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_EXPIRY, 0, 0); /* more may be due */
}

static bool is_due(const server_context *x, int64_t since, double seconds)
{
    return isfinite(seconds) && x->in->now - since >= dlab_ns(seconds);
}

static void maintain_history(server_context *x)
{
    const dlab_coordination_service_params *p = &x->config->params;
    if (!is_etcd(x)) return;
    if (is_due(x, x->live->compacted_at, p->compaction)) {
        x->live->compacted_at = x->in->now;
        propose(x, DLAB_COORDINATION_SERVICE_COMPACT, 0);
    }
    if (x->tree->alarm == 0) x->live->alarm_at = x->in->now;
    else if (is_due(x, x->live->alarm_at, p->repair_time)) propose(x, DLAB_COORDINATION_SERVICE_MAINTAIN, 0);
}

static void expiry_due(server_context *x)
{
    dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_EXPIRY, x->config->expiry_ns,
                   x->config->expiry_ns);
    if (!coordination_leads(x) || x->live->joining) return;
    end_silent_sessions(x);
    maintain_history(x);
}

/* --- Steps */

/* Handle the service's own timers and messages. Returns false if the input is for Raft. */
static bool take_own(server_context *x)
{
    const dlab_message *m = x->in->message;
    if (x->in->kind == DLAB_ON_TIMER && x->in->timer == DLAB_COORDINATION_SERVICE_TIMER_EXPIRY) {
        expiry_due(x);
        return true;
    }
    if (x->in->kind == DLAB_ON_TIMER && x->in->timer == DLAB_COORDINATION_SERVICE_TIMER_NOTIFY) {
        dlab_coordination_service_notify(x);
        return true;
    }
    if (x->in->kind == DLAB_ON_TIMER && x->in->timer == DLAB_COORDINATION_SERVICE_TIMER_JOINED) {
        x->live->joining = 0;
        return true;
    }
    if (x->in->kind == DLAB_ON_REQUEST && m->kind >= DLAB_COORDINATION_SERVICE_PORT_CLOSED) {
        if (m->kind == DLAB_COORDINATION_SERVICE_PORT_CLOSED)
            dlab_coordination_service_zab_port_closed(x, dlab_raft_request_operand(m));
        return true;
    }
    if (x->in->kind != DLAB_ON_MESSAGE || m->kind < DLAB_COORDINATION_SERVICE_CONNECT) return false;
    switch (m->kind) {
    case DLAB_COORDINATION_SERVICE_CONNECT: dlab_coordination_service_take_connect(x, m); break;
    case DLAB_COORDINATION_SERVICE_PING: take_ping(x, m); break;
    case DLAB_COORDINATION_SERVICE_ASK: take_ask(x, m); break;
    case DLAB_COORDINATION_SERVICE_TOUCH:
        if (coordination_leads(x)) dlab_coordination_service_touch(x, touch_client(m), message_session(m));
        break;
    case DLAB_COORDINATION_SERVICE_REVALIDATE: dlab_coordination_service_zab_revalidate(x, m); break;
    case DLAB_COORDINATION_SERVICE_SYNC: take_sync(x, m); break;
    default: {
        const uint32_t *body = m->body;
        synced(x, sync_client(m), body[0], synced_index(m), body[1]);
    }
    }
    return true;
}

void dlab_coordination_service_server_step(const dlab_core *core, uint32_t node, void *state,
                                           const dlab_input *in, dlab_outputs *out)
{
    server_context x = server_at(core->config, node, state);
    x.core = core;
    x.in = in;
    x.out = out;
    if (in->kind == DLAB_ON_MESSAGE && in->message->corrupt) return;
    const uint32_t leader = raft_of(&x)->leader, outputs = out->count;
    if (!take_own(&x)) x.config->core.step(core, node, state, in, out);
    if (x.config->zab) dlab_coordination_service_zab_after(&x, leader, outputs);
    if (coordination_leads(&x) && x.live->term != term_of(&x) && !x.live->joining) begin_term(&x);
    if (!is_etcd(&x) && in->kind == DLAB_ON_MESSAGE && in->message->kind == DLAB_RAFT_HEARTBEAT &&
        raft_of(&x)->leader == in->message->from + 1u)
        report_touches(&x, in->message->from);
    if (in->kind == DLAB_ON_START) {
        x.live->index = x.tree->index;
        dlab_set_timer(out, DLAB_COORDINATION_SERVICE_TIMER_EXPIRY, x.config->expiry_ns, x.config->expiry_ns);
    }
    if (x.live->index != x.tree->index) { /* a snapshot replaced the tree: no watch has seen these changes */
        x.live->index = x.tree->index;
        dlab_coordination_service_forget_links(&x);
    }
    if (x.live->syncs > 0) caught_up(&x);
    if (x.live->stream) dlab_coordination_service_stream(&x);
}

/* Connections and watches of the coordination service. A ZooKeeper watch fires once, so changes before the
 * next read are merged; an etcd watch is a stream of every change from a revision on, and is cancelled when
 * it needs history that has been compacted. A stream that keeps up needs no history: it gets each change as
 * its server executes it, even when that server catches up on changes and compactions at once. */
#include "models/consensus/coordination_service/internal.h"

enum {
    STREAM_BUFFER = 128
}; /* events that wait for a slow stream (chanBufLen in etcd's watchable_store.go) */

void dlab_coordination_service_send(server_context *x, uint32_t client, uint32_t kind, uint32_t a, uint64_t b,
                                    dlab_coordination_service_body *body)
{
    if (body->connection == 0) body->connection = x->links[client].connection;
    body->revision = x->tree->revision;
    dlab_message *m = dlab_send(x->out, x->config->raft.servers + client, kind, a, b, body, sizeof *body);
    if (kind == DLAB_COORDINATION_SERVICE_CHANGED)
        m->wire *= dlab_coordination_service_watchers(x->config, client);
}

static bool streams(const server_context *x, const dlab_coordination_service_link *l)
{
    return x->config->params.system == DLAB_COORDINATION_SERVICE_ETCD &&
           l->watch_directory == DLAB_COORDINATION_SERVICE_DATA;
}

/* The revision of the value that a stream has not reported yet, 0: none. */
static uint32_t unreported_revision(const server_context *x, const dlab_coordination_service_link *l,
                                    uint64_t *value)
{
    uint32_t modified;
    if (l->watch == 0 || !streams(x, l)) return 0;
    *value = dlab_coordination_service_read(x->config, x->tree, DLAB_COORDINATION_SERVICE_GET,
                                            l->watch_directory, l->watch_name, &modified);
    return modified > l->told ? modified : 0;
}

/* Start notifying the next client, from `first` on, that has a pending event. Clients are notified one after
 * another, and each of their watchers takes notify_time. */
static void notify_next(server_context *x, uint32_t first)
{
    const uint32_t n = x->config->clients;
    uint64_t value;
    x->live->notifying = 0;
    if (x->live->events == 0 && !dlab_coordination_service_has_streams(&x->config->params)) return;
    for (uint32_t i = 0; i < n && x->live->notifying == 0; i++) {
        const uint32_t client = (first + i) % n;
        const dlab_coordination_service_link *l = &x->links[client];
        if (l->due == 0 && unreported_revision(x, l, &value) == 0) continue;
        const int64_t time = dlab_coordination_service_watchers(x->config, client) * x->config->notify_ns;
        x->live->notifying = client + 1;
        dlab_set_timer(x->out, DLAB_COORDINATION_SERVICE_TIMER_NOTIFY, time, time);
    }
}

static void send_event(server_context *x, uint32_t client)
{
    dlab_coordination_service_link *l = &x->links[client];
    const uint32_t revision = l->due - 1; /* 0: the node is gone */
    dlab_coordination_service_body body = { .modified = revision };
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_CHANGED, l->fired, revision, &body);
    l->due = 0;
    x->live->events--;
}

/* Fire a one-time watch, which removes it. */
static void fire(server_context *x, uint32_t client, uint32_t revision)
{
    dlab_coordination_service_link *l = &x->links[client];
    l->fired = l->watch;
    l->watch = 0;
    x->live->events += l->due == 0;
    l->due = revision + 1;
    if (x->config->notify_ns == 0) send_event(x, client);
    else if (x->live->notifying == 0) notify_next(x, client);
}

/* The index of watches tells who may watch a node: nobody (0), one client (its number + 1), or several. Nodes
 * share buckets, and a watch that has ended stays in the index, so a link has the last word. */
enum { SEVERAL = UINT16_MAX };

static uint16_t *bucket_of(const server_context *x, uint32_t directory, uint32_t name)
{
    return &coordination_watch_index(x)[(name + directory * (x->config->buckets / 8)) % x->config->buckets];
}

static bool watches_in(const server_context *x, uint32_t client, const uint16_t *bucket)
{
    const dlab_coordination_service_link *l = &x->links[client];
    return l->watch != 0 && bucket_of(x, l->watch_directory, l->watch_name) == bucket;
}

static void index_watch(server_context *x, uint32_t client)
{
    const dlab_coordination_service_link *l = &x->links[client];
    uint16_t *bucket = bucket_of(x, l->watch_directory, l->watch_name);
    const bool shared =
        *bucket == SEVERAL || (*bucket != 0 && *bucket != client + 1 && watches_in(x, *bucket - 1u, bucket));
    *bucket = shared ? SEVERAL : (uint16_t)(client + 1);
}

void dlab_coordination_service_changed(server_context *x, const dlab_coordination_service_node *node,
                                       uint32_t revision)
{
    uint16_t *bucket = x->config->buckets > 0 ? bucket_of(x, node->directory, node->name) : NULL;
    const uint32_t known = bucket != NULL ? *bucket : SEVERAL;
    if (known == 0) return;
    if (bucket != NULL) *bucket = 0;
    for (uint32_t i = known == SEVERAL ? 0 : known - 1; i < (known == SEVERAL ? x->config->clients : known);
         i++) {
        const dlab_coordination_service_link *l = &x->links[i];
        const bool hit =
            l->watch != 0 && l->watch_name == node->name && l->watch_directory == node->directory;
        if (hit && streams(x, l)) x->live->stream = 1;
        else if (hit) fire(x, i, revision);
        if (bucket != NULL && watches_in(x, i, bucket)) index_watch(x, i);
    }
}

/* Is the next revision that a stream needs gone? The revision of the compaction itself is kept. */
static bool is_compacted(const server_context *x, const dlab_coordination_service_link *l)
{
    return l->told + 1 < x->tree->compacted;
}

/* Send a stream's unreported changes in one message: the latest value and the range of revisions. Each write
 * has its own revision, so the range tells how many changes there were. */
static void send_changes(server_context *x, uint32_t client)
{
    dlab_coordination_service_link *l = &x->links[client];
    uint64_t value;
    const uint32_t modified = unreported_revision(x, l, &value);
    if (modified == 0) return;
    dlab_coordination_service_body body = { .status = DLAB_COORDINATION_SERVICE_OK, .modified = l->told };
    const bool slow = x->config->notify_ns > 0 && modified - l->told > STREAM_BUFFER;
    if (l->too_old || (slow && is_compacted(x, l))) {
        body.status = DLAB_COORDINATION_SERVICE_COMPACTED;
        l->fired = l->watch;
        l->watch = 0;
    }
    l->told = modified;
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_CHANGED,
                                   body.status == DLAB_COORDINATION_SERVICE_OK ? l->watch : l->fired,
                                   revised_value(modified, value), &body);
}

void dlab_coordination_service_stream(server_context *x)
{
    x->live->stream = 0;
    for (uint32_t i = 0; x->config->notify_ns == 0 && i < x->config->clients; i++) send_changes(x, i);
    if (x->config->notify_ns > 0 && x->live->notifying == 0) notify_next(x, 0);
}

/* The notification timer fires: send the current client's event and go on to the next client. */
void dlab_coordination_service_notify(server_context *x)
{
    const uint32_t client = x->live->notifying - 1;
    if (x->live->notifying == 0) return;
    if (x->links[client].due != 0) send_event(x, client);
    else send_changes(x, client);
    notify_next(x, client + 1);
}

void dlab_coordination_service_set_watch(server_context *x, uint32_t client, uint32_t id, uint32_t directory,
                                         uint32_t name)
{
    dlab_coordination_service_link *l = &x->links[client];
    l->watch = id;
    l->too_old = 0;
    l->watch_directory = directory;
    l->watch_name = name;
    if (x->config->buckets > 0) index_watch(x, client);
    (void)dlab_coordination_service_read(x->config, x->tree, DLAB_COORDINATION_SERVICE_GET, directory, name,
                                         &l->told);
}

static void forget_link(server_context *x, uint32_t client)
{
    coordination_end_sync(x, client);
    x->live->events -= x->links[client].due != 0;
    memset(&x->links[client], 0, sizeof *x->links);
}

/* Forget all connections, with their requests and watches. */
void dlab_coordination_service_forget_links(server_context *x)
{
    for (uint32_t client = 0; client < x->config->clients; client++) forget_link(x, client);
    x->live->syncs = 0;
}

/* Close the client's connection if it belongs to this session, which has ended. */
void dlab_coordination_service_drop(server_context *x, uint32_t client, uint32_t session)
{
    if (x->links[client].session == session) forget_link(x, client);
}

/* The client has moved here with a watch: "the client will register the watches with the new server"; what
 * has changed since is reported at once. */
static void renew_watch(server_context *x, uint32_t client, const dlab_coordination_service_body *body)
{
    uint32_t modified;
    if (body->watch == 0 || x->config->bug == DLAB_COORDINATION_SERVICE_BUG_WATCH) return;
    dlab_coordination_service_set_watch(x, client, body->watch, body->watch_directory, body->watch_name);
    (void)dlab_coordination_service_read(x->config, x->tree, DLAB_COORDINATION_SERVICE_EXISTS,
                                         body->watch_directory, body->watch_name, &modified);
    if (streams(x, &x->links[client])) {
        x->links[client].told = body->modified;
        x->links[client].too_old = is_compacted(x, &x->links[client]);
        if (x->config->notify_ns == 0) send_changes(x, client);
        else dlab_coordination_service_stream(x);
    } else if (modified != body->modified) {
        fire(x, client, modified);
    }
}

/* Accept a connection. A server that knows no leader, or is behind what the client has seen, does not
 * answer. */
void dlab_coordination_service_accept(server_context *x, uint32_t client,
                                      const dlab_coordination_service_body *body)
{
    dlab_coordination_service_link *l = &x->links[client];
    const bool open =
        body->session == 0 || dlab_coordination_service_session_slot(x->tree, client, body->session) <
                                  DLAB_COORDINATION_SERVICE_SESSIONS;
    if (dlab_raft_live_of(&x->config->raft, x->state)->leader == 0 || body->connection <= l->connection ||
        x->tree->revision < body->revision || (!open && x->tree->index < body->session))
        return;
    forget_link(x, client);
    *l = (dlab_coordination_service_link){ .connection = body->connection, .session = body->session };
    dlab_coordination_service_body answer = { .status = open ? DLAB_COORDINATION_SERVICE_OK
                                                             : DLAB_COORDINATION_SERVICE_ENDED };
    dlab_coordination_service_send(x, client, DLAB_COORDINATION_SERVICE_CONNECTED, body->session, 0, &answer);
    if (open || x->config->params.system == DLAB_COORDINATION_SERVICE_ETCD) renew_watch(x, client, body);
    if (open && body->session != 0) dlab_coordination_service_touch(x, client, body->session);
}

void dlab_coordination_service_take_connect(server_context *x, const dlab_message *m)
{
    const uint32_t client = m->from - x->config->raft.servers;
    if (!x->config->zab || dlab_coordination_service_zab_admits(x, client, m->body))
        dlab_coordination_service_accept(x, client, m->body);
}

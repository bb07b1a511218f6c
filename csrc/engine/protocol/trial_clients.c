/* Stock clients (distlab/clients.h) as the connections of a component. Like those of one client library, they
 * share what they know of the right server. */
#include "engine/protocol/trial_component.h"
#include "engine/sim/world_outputs.h"

static dlab_client *client_of(const dlab_trial *t, uint32_t k)
{
    return dlab_world_state(&t->world, t->clients->servers + k);
}

static void cancel_timer(dlab_trial *t, uint32_t k, uint32_t timer)
{
    const dlab_output o = { .timer = t->clients->timers + timer };
    dlab_world_cancel_timer(&t->world, t->clients->servers + k, &o);
}

static bool asks_anywhere(const dlab_trial *t, bool writes)
{
    return writes ? t->clients->writes_anywhere : t->clients->reads_anywhere;
}

void dlab_trial_clients_open(dlab_trial *t)
{
    dlab_trial_pool *x = t->pool;
    dlab_view view;
    for (uint32_t k = 0; k < x->count; k++) {
        client_of(t, k)->pooled = 1;
        cancel_timer(t, k, DLAB_CLIENT_THINK);
        x->connections[k].writer = k + 1;
    }
    dlab_world_view(&t->world, &view);
    const uint32_t leader = t->core->leader != NULL ? t->core->leader(t->core, &view) : DLAB_NO_NODE;
    x->server = leader < t->clients->servers ? leader : 0;
    x->silent_since = DLAB_NEVER;
    x->next_writer = x->count + 1;
    dlab_stream(t->world.ctx, &x->rng, dlab_purpose_of("protocol.trial.connections"), 0);
}

/* A value that nobody has written; 0 with the error set. A client that has used up its numbers goes on as a
 * new writer. */
static uint32_t fresh_value(dlab_trial *t, uint32_t k)
{
    dlab_trial_pool *x = t->pool;
    dlab_trial_connection *c = &x->connections[k];
    const uint32_t number = ++client_of(t, k)->written;
    if (dlab_value_number(dlab_value_written(c->writer, number)) == 0) c->writer = x->next_writer++;
    if (c->writer < dlab_trial_writers(x->count)) return dlab_value_written(c->writer, number);
    (void)dlab_fail(&t->world.ctx->err, DLAB_ELIMIT, "too many writes in one run: shorten it");
    return 0;
}

int dlab_trial_clients_order(dlab_trial *t, uint32_t k, const dlab_access *access)
{
    const dlab_client_rules *r = t->clients;
    dlab_trial_pool *x = t->pool;
    dlab_world *w = &t->world;
    const uint32_t value = access->writes ? fresh_value(t, k) : 0;
    const uint32_t server =
        asks_anywhere(t, access->writes) ? (uint32_t)dlab_rng_below(&x->rng, r->servers) : x->server;
    if (w->ctx->err.code) return w->ctx->err.code;
    x->connections[k].asked = server;
    return dlab_world_request(w, r->servers + k, dlab_world_now(w), 0, r->requests + access->writes, server,
                              dlab_client_request_payload(access->key, value));
}

/* The client stops listening now, and gives up at its next step. */
int dlab_trial_clients_abandon(dlab_trial *t, uint32_t k)
{
    const dlab_output at_once = { .timer = t->clients->timers + DLAB_CLIENT_GIVE_UP };
    client_of(t, k)->waiting = 0;
    cancel_timer(t, k, DLAB_CLIENT_RETRY);
    return dlab_world_set_timer(&t->world, t->clients->servers + k, &at_once);
}

/* A short deadline says nothing about a server. So the pool leaves one only when it has been silent for as
 * long as a client waits for it. */
void dlab_trial_clients_learn(dlab_trial *t, const dlab_trial_connection *c, const dlab_client *s,
                              bool gave_up)
{
    const dlab_client_rules *r = t->clients;
    dlab_trial_pool *x = t->pool;
    if (!gave_up) {
        if (s->server != c->asked || asks_anywhere(t, c->access->writes)) x->server = s->server;
        if (s->server == x->server) x->silent_since = DLAB_NEVER;
        return;
    }
    if (c->asked != x->server) return;
    if (c->began < x->silent_since) x->silent_since = c->began;
    const int64_t patience = r->retry_ns > 0 && r->retry_ns < r->give_up_ns ? r->retry_ns : r->give_up_ns;
    if (dlab_world_now(&t->world) - x->silent_since < patience) return;
    x->server = s->server != x->server ? s->server : (x->server + 1) % r->servers;
    x->silent_since = DLAB_NEVER;
}

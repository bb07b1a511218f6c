/* The standard clients (distlab/clients.h) under an open load, and as the connections of a component. Like
 * the connections of one client library, the latter share their knowledge of which server to ask. */
#include "engine/base/assertion.h"
#include "engine/protocol/open_load.h"
#include "engine/protocol/resending.h"
#include "engine/protocol/trial_component.h"
#include "engine/protocol/trial_following.h"
#include "engine/sim/sites.h"
#include "engine/sim/world_outputs.h"

static dlab_client *client_of(const dlab_trial *trial, uint32_t client)
{
    return dlab_world_state(&trial->world, trial->clients->servers + client);
}

static void cancel_timer(dlab_trial *trial, uint32_t client, uint32_t timer)
{
    const dlab_output output = { .timer = trial->clients->timers + timer };
    dlab_world_cancel_timer(&trial->world, trial->clients->servers + client, &output);
}

static bool asks_anywhere(const dlab_trial *trial, bool writes)
{
    return writes ? trial->clients->writes_anywhere : trial->clients->reads_anywhere;
}

/* Begin a choice with the driver that the clients' rules name, or else with that of a component. */
static int begin_with_driver(dlab_trial *trial, dlab_server_choice *choice)
{
    const dlab_client_rules *rules = trial->clients;
    const dlab_port *port = trial->world.ctx->port;
    if (rules->driver != NULL || port == NULL)
        return dlab_server_choice_begin(choice, &trial->world, rules->servers, rules->driver);
    const dlab_driver usual = { .kind = DLAB_DRIVER_IDEAL, .resend = DLAB_RESEND_ON_SILENCE };
    return dlab_server_choice_begin(choice, &trial->world, rules->servers, &usual);
}

/* Does anything that these clients do depend on a choice? The connections of a component always have one. */
static bool needs_choice(const dlab_client_rules *rules)
{
    if (rules->reads_anywhere || rules->writes_anywhere) return true;
    return rules->driver != NULL && (rules->retry_ns == 0 || rules->driver->resend == DLAB_RESEND_ON_SILENCE);
}

int dlab_trial_clients_begin_choice(dlab_trial *trial)
{
    const dlab_client_rules *rules = trial->clients;
    dlab_ctx *ctx = trial->world.ctx;
    if (rules == NULL || rules->choice == NULL || trial->watch.speaker != NULL) return DLAB_OK;
    if (!needs_choice(rules) && ctx->port == NULL) return DLAB_OK;
    if (begin_with_driver(trial, rules->choice)) return ctx->err.code;
    if (rules->clients > 0 && (rules->driver != NULL || dlab_resending_applies(rules->choice)))
        rules->choice->requests = dlab_alloc(ctx, rules->clients, sizeof *rules->choice->requests);
    return ctx->err.code;
}

void dlab_trial_clients_report(const dlab_trial *trial, dlab_server_choice *choice, uint32_t node,
                               const dlab_output *note)
{
    const uint32_t what = note->message.kind - trial->clients->notes;
    const uint32_t client = node - trial->clients->servers;
    const dlab_client *state = client_of(trial, client);
    if (what > DLAB_CLIENT_GAVE_UP || state->server >= choice->servers) return;
    const int64_t asked_at = trial->watch.invoked[client];
    const bool is_refused = state->failed && state->kind != DLAB_CLIENT_CAS;
    if (what == DLAB_CLIENT_INVOKED) dlab_server_asked(choice, client, state->server);
    else if (what == DLAB_CLIENT_GAVE_UP || is_refused)
        dlab_server_failed(choice, client, state->server, asked_at);
    else dlab_server_answered(choice, client, state->server, asked_at);
}

int dlab_trial_clients_begin_load(dlab_trial *trial)
{
    const dlab_client_rules *rules = trial->clients;
    dlab_world *world = &trial->world;
    const uint16_t *beside = world->net.sites == NULL ? trial->beside : NULL;
    trial->open_load = dlab_alloc(world->ctx, 1, sizeof *trial->open_load);
    if (trial->open_load == NULL) return world->ctx->err.code;
    *trial->open_load =
        (dlab_open_load){ .world = world,
                          .first_client = rules->servers,
                          .clients = rules->clients,
                          .timer = rules->timers + DLAB_CLIENT_THINK,
                          .rate = rules->open_rate,
                          .period = beside != NULL ? trial->servers : dlab_sites_groups(world->net.sites),
                          .beside = beside,
                          .reuses_clients = rules->are_pool,
                          .measured_until = dlab_ns(dlab_trial_measured_until(trial->params)),
                          .until = DLAB_NEVER };
    for (uint32_t client = 0; client < rules->clients; client++) {
        client_of(trial, client)->pooled = client + 1;
        cancel_timer(trial, client, DLAB_CLIENT_THINK);
    }
    return dlab_open_load_begin(trial->open_load);
}

int dlab_trial_clients_follow_load(dlab_trial *trial, uint32_t node, const dlab_output *note)
{
    const dlab_client_rules *rules = trial->clients;
    const uint32_t what = note->message.kind - rules->notes, client = node - rules->servers;
    if (what > DLAB_CLIENT_GAVE_UP) return DLAB_OK;
    if (what != DLAB_CLIENT_INVOKED) return dlab_open_load_release(trial->open_load, client);
    int64_t waited_ns;
    if (dlab_open_load_take(trial->open_load, client, &waited_ns)) return trial->world.ctx->err.code;
    /* Latency counts from when the request was due. The history keeps the time at which it was sent. */
    trial->watch.invoked[client] -= waited_ns;
    const int64_t left_ns = waited_ns < rules->give_up_ns ? rules->give_up_ns - waited_ns : 0;
    const dlab_output deadline = { .kind = DLAB_SET_TIMER,
                                   .timer = rules->timers + DLAB_CLIENT_GIVE_UP,
                                   .least = left_ns,
                                   .most = left_ns };
    return dlab_world_set_timer(&trial->world, node, &deadline);
}

void dlab_trial_clients_stop(dlab_trial *trial)
{
    if (trial->open_load != NULL) trial->open_load->is_over = true;
    for (uint32_t client = 0; client < trial->clients->clients; client++) {
        client_of(trial, client)->pooled = client + 1;
        cancel_timer(trial, client, DLAB_CLIENT_THINK);
    }
}

void dlab_trial_clients_open(dlab_trial *trial)
{
    dlab_trial_pool *pool = trial->pool;
    dlab_view view;
    for (uint32_t client = 0; client < pool->count; client++) {
        client_of(trial, client)->pooled = client + 1; /* so that dlab_client_reply knows the connection */
        cancel_timer(trial, client, DLAB_CLIENT_THINK);
        pool->connections[client].writer = client + 1;
    }
    dlab_world_view(&trial->world, &view);
    const uint32_t leader =
        trial->core->leader != NULL ? trial->core->leader(trial->core, &view) : DLAB_NO_NODE;
    for (dlab_trial_group *group = pool->groups; group < pool->groups + pool->group_count; group++) {
        group->server = leader < trial->clients->servers ? leader : 0;
        group->silent_since = DLAB_NEVER;
    }
    pool->choice = trial->clients->choice;
    if (pool->choice == NULL) {
        pool->choice = dlab_alloc(trial->world.ctx, 1, sizeof *pool->choice);
        if (pool->choice == NULL || begin_with_driver(trial, pool->choice)) return;
    }
    if (pool->from_sites) /* the host measures latencies itself */
        trial->watch.latency = trial->watch.read_latency = trial->watch.write_latency = NULL;
    pool->next_writer = pool->count + 1;
    dlab_stream(trial->world.ctx, &pool->rng, dlab_purpose_of("protocol.trial.connections"), 0);
}

/* Return a value that nobody has written yet, or 0 with the error set. A value consists of a writer and a
 * sequence number, so a client that has used up its sequence numbers continues as a new writer. */
static uint32_t fresh_value(dlab_trial *trial, uint32_t client)
{
    dlab_trial_pool *pool = trial->pool;
    dlab_trial_connection *used = &pool->connections[client];
    const uint32_t number = ++client_of(trial, client)->written;
    if (dlab_value_number(dlab_value_written(used->writer, number)) == 0) used->writer = pool->next_writer++;
    if (used->writer < dlab_trial_writers_max(pool->count)) return dlab_value_written(used->writer, number);
    (void)dlab_fail(&trial->world.ctx->err, DLAB_ELIMIT, "too many writes in one run: shorten it");
    return 0;
}

/* The server to which a connection first sends an access. */
static uint32_t first_server(dlab_trial *trial, uint32_t connection, bool writes)
{
    dlab_trial_pool *pool = trial->pool;
    dlab_trial_group *group = pool->connections[connection].group;
    if (asks_anywhere(trial, writes)) {
        const uint32_t drawn = (uint32_t)dlab_rng_below(&pool->rng, trial->clients->servers);
        return dlab_choose_server(pool->choice, connection, DLAB_ANY_SERVER, drawn);
    }
    if (dlab_resending_applies(pool->choice))
        group->server = dlab_next_server(pool->choice, connection, group->server);
    return group->server;
}

int dlab_trial_clients_order(dlab_trial *trial, uint32_t client, const dlab_access *access)
{
    const dlab_client_rules *rules = trial->clients;
    dlab_trial_pool *pool = trial->pool;
    dlab_world *world = &trial->world;
    const uint32_t value = access->writes ? fresh_value(trial, client) : 0;
    const uint32_t server = first_server(trial, client, access->writes);
    if (world->ctx->err.code) return world->ctx->err.code;
    DLAB_ASSERT(server < rules->servers);
    /* 0 is what a key holds before any write, so a checker could not tell such a write from none. */
    DLAB_ASSERT(!access->writes || value != 0);
    pool->connections[client].asked = server;
    return dlab_world_request(world, rules->servers + client, dlab_world_now(world), 0,
                              rules->requests + access->writes, server,
                              dlab_client_request_payload(access->key, value));
}

/* Abandon a client's operation. The client stops waiting for the reply now, and gives up at its next step. */
int dlab_trial_clients_abandon(dlab_trial *trial, uint32_t client)
{
    const dlab_output at_once = { .timer = trial->clients->timers + DLAB_CLIENT_GIVE_UP };
    client_of(trial, client)->waiting = 0;
    cancel_timer(trial, client, DLAB_CLIENT_RETRY);
    return dlab_world_set_timer(&trial->world, trial->clients->servers + client, &at_once);
}

/* Update the server to which a connection's group sends, after an access has ended. An access may expire
 * merely because its deadline was short. So the group leaves a server only after it has been silent for as
 * long as a client would wait for it. */
void dlab_trial_clients_learn(dlab_trial *trial, const dlab_trial_connection *used, const dlab_client *state,
                              bool gave_up)
{
    const dlab_client_rules *rules = trial->clients;
    dlab_trial_group *group = used->group;
    if (dlab_resending_applies(trial->pool->choice) && asks_anywhere(trial, used->access->writes))
        return; /* an access that may go to any server says nothing about the leader */
    if (!gave_up) {
        if (state->server != used->asked || asks_anywhere(trial, used->access->writes))
            group->server = state->server;
        if (state->server == group->server) group->silent_since = DLAB_NEVER;
        return;
    }
    if (used->asked != group->server) return;
    if (used->began < group->silent_since) group->silent_since = used->began;
    const int64_t patience =
        rules->retry_ns > 0 && rules->retry_ns < rules->give_up_ns ? rules->retry_ns : rules->give_up_ns;
    if (dlab_world_now(&trial->world) - group->silent_since < patience) return;
    group->server = state->server != group->server ? state->server : (group->server + 1) % rules->servers;
    group->silent_since = DLAB_NEVER;
}

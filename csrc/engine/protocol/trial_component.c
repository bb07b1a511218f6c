/* A trial as a component of a graph (distlab/trial.h). Its clients are a pool of connections: they ask
 * nothing by themselves, and each carries one access at a time, with the redirects and retries of its
 * protocol.
 *
 * A client abandons its operation at the deadline of the access, or when that is cancelled. Servers know of
 * neither, and finish what they have received.
 *
 * An access that finds no idle connection waits. It needs no timer for its deadline, because a connection is
 * free by then. In a graph, a cancelled access frees a connection at the same instant. On the test bed, all
 * accesses ahead of the waiting one expire earlier. */
#include "engine/protocol/trial_component.h"

#include "engine/base/assertion.h"
#include "engine/containers/index.h"
#include "engine/protocol/replica_monitor.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/machines.h"
#include "engine/sim/sites.h"
#include "engine/sim/world_internal.h"

enum { EVENT_ABANDON = INT32_MAX }; /* differs from the event kinds of every model */
enum { WAITING_FIRST = 16 };

typedef dlab_trial_connection connection;

static inline uint32_t event_connection(const dlab_event *event) { return (uint32_t)event->a; }

static inline uint64_t hash_of_access(const dlab_access *access) { return dlab_hash_mix((uintptr_t)access); }
#define CARRIES(owner, slot, key) ((*(slot))->access == (key))
#define HASH_OF_SLOT(owner, slot) hash_of_access((*(slot))->access)
typedef connection *busy_slot;
DLAB_DEFINE_INDEX(busy, busy_slot, const void *, const dlab_access *, DLAB_NONZERO, CARRIES, HASH_OF_SLOT);

static connection **slot_of(const dlab_trial_pool *pool, const dlab_access *access)
{
    return busy_find(NULL, pool->busy, pool->busy_capacity, hash_of_access(access), access);
}

/* Build the index from accesses to their connections. It is needed only once an access is cancelled. */
static int index_busy_connections(dlab_trial_pool *pool, dlab_ctx *ctx)
{
    for (pool->busy_capacity = 2; pool->busy_capacity < 2 * (size_t)pool->count;) pool->busy_capacity *= 2;
    pool->busy = dlab_alloc(ctx, pool->busy_capacity, sizeof *pool->busy);
    if (pool->busy == NULL) return ctx->err.code;
    for (connection *each = pool->connections; each < pool->connections + pool->count; each++)
        if (each->access != NULL) *slot_of(pool, each->access) = each;
    return DLAB_OK;
}

/* --- Accesses */

/* Take an idle connection. Workers use theirs in turn. Clients at sites reuse the one that became
 * idle last, so surplus connections stay unused and the size of the pool does not affect results. */
static uint32_t take_idle(const dlab_trial_pool *pool, dlab_trial_group *group)
{
    DLAB_ASSERT(group->idle.count > 0);
    if (!pool->from_sites) return *dlab_ring_pop(&group->idle);
    group->idle.count--;
    return *dlab_ring_at(&group->idle, group->idle.count);
}

/* Give an access to an idle connection of its group, or let it wait for one. */
static int begin_access(void *self, int64_t now, dlab_access *access)
{
    dlab_trial *trial = self;
    dlab_trial_pool *pool = trial->pool;
    dlab_ctx *ctx = trial->world.ctx;
    if (access->deadline <= now) return dlab_port_reply(ctx->port, now, access, DLAB_ACCESS_REFUSED);
    dlab_trial_group *group = &pool->groups[pool->group_count == 1 ? 0 : access->user % pool->group_count];
    if (group->idle.count == 0) {
        ctx->port->waits++;
        if (dlab_ring_reserve(&group->waiting, WAITING_FIRST, &ctx->arena, &ctx->err)) return ctx->err.code;
        *dlab_ring_push(&group->waiting) = access;
        return DLAB_OK;
    }
    const uint32_t number = take_idle(pool, group);
    connection *carrier = &pool->connections[number];
    carrier->access = access;
    carrier->began = DLAB_NEVER;
    if (pool->busy != NULL) *slot_of(pool, access) = carrier;
    trial->world.scheduler.now = now;
    return trial->component.order != NULL ? trial->component.order(trial->arg, &trial->world, number, access)
                                          : dlab_trial_clients_order(trial, number, access);
}

/* Schedule the event at which a connection abandons its access, unless its client gives up earlier anyway. */
static int plan_abandon(dlab_trial *trial, connection *carrier, int64_t now)
{
    dlab_world *world = &trial->world;
    const int64_t deadline = carrier->access->deadline;
    if (deadline > DLAB_TIME_MAX) return DLAB_OK;
    const bool gives_up_in_time =
        trial->component.order == NULL && deadline - carrier->began >= trial->clients->give_up_ns;
    if (trial->pool->from_sites && gives_up_in_time) return DLAB_OK;
    (void)dlab_cancel_inline(&world->scheduler, carrier->deadline);
    carrier->deadline = dlab_world_plan(world, deadline > now ? deadline : now, EVENT_ABANDON, 0,
                                        (uint64_t)(carrier - trial->pool->connections), 0);
    return world->ctx->err.code;
}

/* Cancel an access, by treating it as if its deadline were now. */
static int cancel_access(void *self, int64_t now, dlab_access *access)
{
    dlab_trial *trial = self;
    if (access->deadline <= now) return DLAB_OK;
    if (trial->pool->busy == NULL && index_busy_connections(trial->pool, trial->world.ctx))
        return trial->world.ctx->err.code;
    connection *carrier = *slot_of(trial->pool, access);
    access->deadline = now;
    return carrier != NULL && carrier->began != DLAB_NEVER ? plan_abandon(trial, carrier, now) : DLAB_OK;
}

/* Reply to the access of a connection whose operation has ended, and make the connection idle. */
static int end_access(dlab_trial *trial, connection *carrier, const dlab_client *state, bool gave_up)
{
    DLAB_ASSERT(carrier->access != NULL);
    dlab_trial_pool *pool = trial->pool;
    dlab_ctx *ctx = trial->world.ctx;
    dlab_access *access = carrier->access;
    const int64_t now = pool->last_reply = dlab_world_now(&trial->world);
    const int outcome = gave_up         ? DLAB_ACCESS_UNKNOWN
                        : state->failed ? DLAB_ACCESS_REFUSED
                                        : DLAB_ACCESS_DONE;
    if (trial->world.paths != NULL && !gave_up) dlab_paths_end_request(&trial->world, carrier->began);
    if (outcome == DLAB_ACCESS_DONE)
        dlab_trial_first_effect(trial, access->writes ? state->value : state->answer);
    if (outcome == DLAB_ACCESS_DONE && !access->writes)
        access->value = dlab_trial_request_of(trial, state->answer);
    if (trial->component.order == NULL) dlab_trial_clients_learn(trial, carrier, state, gave_up);
    (void)dlab_cancel_inline(&trial->world.scheduler, carrier->deadline);
    if (pool->busy != NULL) busy_remove(NULL, pool->busy, pool->busy_capacity, slot_of(pool, access));
    carrier->access = NULL;
    *dlab_ring_push(&carrier->group->idle) = (uint32_t)(carrier - pool->connections);
    if (carrier->group->waiting.count > 0) pool->can_serve_waiting = true;
    return dlab_port_reply(ctx->port, now, access, outcome);
}

/* --- Hooks of the world */

/* Pass an output to the trial's own hook, then follow the clients' notes on the start and end of
 * operations. */
static int hear_output(void *self, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_trial *trial = self;
    dlab_trial_pool *pool = trial->pool;
    if (pool->on_output(trial, world, node, output)) return world->ctx->err.code;
    if (output->kind != DLAB_NOTE || node < trial->clients->servers) return DLAB_OK;
    const uint32_t note = output->message.kind - trial->clients->notes;
    if (note > DLAB_CLIENT_GAVE_UP) return DLAB_OK;
    uint32_t client = node - trial->clients->servers;
    const dlab_client *s = trial->watch.speaker != NULL
                               ? trial->watch.speaker(trial->watch.speaker_arg, world, node, output, &client)
                               : dlab_world_state(world, node);
    connection *c = &pool->connections[client % pool->count];
    if (DLAB_CHECK(&world->ctx->err, c->access != NULL && c->access->key == s->key))
        return world->ctx->err.code;
    if (note != DLAB_CLIENT_INVOKED) return end_access(trial, c, s, note == DLAB_CLIENT_GAVE_UP);
    c->client = client;
    c->began = dlab_world_now(world);
    if (c->access->writes && dlab_trial_record_write(trial, (uint32_t)s->value, c->access->value))
        return world->ctx->err.code;
    return plan_abandon(trial, c, c->began);
}

static int handle_event(void *self, dlab_world *world, const dlab_event *event)
{
    dlab_trial *t = self;
    if (event->kind != EVENT_ABANDON)
        return DLAB_CHECK(&world->ctx->err, t->on_event != NULL) ? world->ctx->err.code
                                                                 : t->on_event(t->arg, world, event);
    const uint32_t client = t->pool->connections[event_connection(event)].client;
    return t->component.abandon != NULL ? t->component.abandon(t->arg, world, client)
                                        : dlab_trial_clients_abandon(t, client);
}

/* Give the connections that have become idle to the accesses that wait. */
static void serve_waiting(dlab_trial *trial)
{
    dlab_trial_pool *pool = trial->pool;
    pool->can_serve_waiting = false;
    for (dlab_trial_group *group = pool->groups; group < pool->groups + pool->group_count; group++)
        while (group->waiting.count > 0 && group->idle.count > 0)
            if (begin_access(trial, dlab_world_now(&trial->world), *dlab_ring_pop(&group->waiting))) return;
}

/* The hook after each event. It stops the world only to return control to the graph. Neither the model's own
 * hook nor a violated invariant ends the run. */
static bool must_yield(void *self, dlab_world *world)
{
    dlab_trial *trial = self;
    dlab_trial_pool *pool = trial->pool;
    if (trial->after != NULL) (void)trial->after(trial->arg, world);
    if (pool->reader != NULL) (void)dlab_trial_reader_take(pool->reader);
    if (pool->can_serve_waiting) serve_waiting(trial);
    return world->ctx->port->has_output || world->ctx->err.code != DLAB_OK;
}

/* --- Time */

static int64_t next_event_time(void *self) { return dlab_world_next_time(&((dlab_trial *)self)->world); }

static int advance(void *self, int64_t until)
{
    dlab_trial *trial = self;
    (void)dlab_world_steps(&trial->world, until, (dlab_world_stop){ .after = must_yield, .arg = trial });
    return trial->world.ctx->err.code;
}

static int resume_call(void *self, int64_t now, void *cookie, const dlab_access *result)
{
    dlab_trial *trial = self;
    trial->world.scheduler.now = now;
    return trial->component.resume(trial->arg, &trial->world, cookie, result);
}

static int begin_to_measure(void *self, int64_t now)
{
    dlab_trial *trial = self;
    trial->watch.from = trial->watch.last_answer = now;
    if (trial->component.measure_from != NULL) trial->component.measure_from(trial->arg, &trial->world, now);
    return trial->world.ctx->err.code;
}

static int open_pool(dlab_trial *trial, dlab_ctx *ctx)
{
    const uint32_t count = (uint32_t)ctx->port->demand.connections;
    dlab_trial_pool *pool = trial->pool = dlab_alloc(ctx, 1, sizeof *pool);
    if (pool == NULL) return ctx->err.code;
    pool->count = count;
    pool->from_sites = ctx->port->demand.from_sites;
    pool->group_count = pool->from_sites ? dlab_sites_groups(trial->world.net.sites) : 1;
    pool->groups = dlab_alloc(ctx, pool->group_count, sizeof *pool->groups);
    pool->connections = dlab_alloc(ctx, count, sizeof *pool->connections);
    pool->writers = dlab_alloc(ctx, dlab_trial_writers(count), sizeof *pool->writers);
    for (uint32_t k = 0; k < count && ctx->err.code == DLAB_OK; k++) {
        const uint32_t number = pool->from_sites ? count - 1 - k : k; /* the lowest is taken first */
        dlab_trial_group *group = &pool->groups[number % pool->group_count];
        pool->connections[number].group = group;
        if (dlab_ring_reserve(&group->idle, WAITING_FIRST, &ctx->arena, &ctx->err) == DLAB_OK)
            *dlab_ring_push(&group->idle) = number;
    }
    pool->on_output = trial->setup.on_output;
    trial->setup.on_output = hear_output;
    trial->setup.on_event = handle_event;
    if (ctx->err.code == DLAB_OK && trial->component.order == NULL) dlab_trial_clients_open(trial);
    return ctx->err.code;
}

static int64_t oldest_request_began(const void *self)
{
    const dlab_trial *trial = self;
    const dlab_trial_pool *pool = trial->pool;
    int64_t oldest = dlab_world_now(&trial->world);
    for (const connection *carrier = pool->connections; carrier < pool->connections + pool->count; carrier++)
        if (carrier->access != NULL && carrier->began < oldest) oldest = carrier->began;
    return oldest;
}

static int follow_requests(dlab_trial *trial)
{
    const dlab_path_requests requests = { .longest_ns = trial->world.ctx->port->longest_wait,
                                          .connections = trial->pool->count,
                                          .retry_timer = trial->clients->timers + DLAB_CLIENT_RETRY,
                                          .oldest_began = oldest_request_began,
                                          .arg = trial };
    return dlab_paths_open(&trial->world, requests);
}

/* The waits of requests are followed from the first call on, so they cost nothing if nobody asks. */
static bool read_usage(void *self, int64_t now, uint32_t machine, dlab_usage *usage)
{
    dlab_trial *trial = self;
    dlab_world *world = &trial->world;
    if (world->paths == NULL && follow_requests(trial)) return false;
    if (!dlab_world_usage(world, now, machine, usage)) return false;
    if (trial->component.usage != NULL) trial->component.usage(trial->arg, now, machine, usage);
    return true;
}

static void read_traffic(void *self, uint64_t *messages, uint64_t *bytes)
{
    const dlab_trial *trial = self;
    *messages = trial->world.net.sent;
    *bytes = trial->world.net.bytes;
}

/* A store knows only which servers run and are connected. So nothing is certain under a fault that makes
 * something slow or unreliable. */
static bool takes_write(void *self, const dlab_access *access)
{
    enum {
        CLEAN_FAULTS = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_PARTITION |
                       1u << DLAB_FAULT_ISOLATE | 1u << DLAB_FAULT_ONE_WAY | 1u << DLAB_FAULT_PARTIAL |
                       1u << DLAB_FAULT_BRIDGE | 1u << DLAB_FAULT_MAJORITY_RING
    };
    dlab_trial *trial = self;
    const dlab_faults *faults = &trial->world.faults;
    if (trial->component.takes_write == NULL) return false;
    for (size_t k = 0; k < faults->count; k++)
        if (faults->processes[k].active && (CLEAN_FAULTS >> faults->processes[k].blow.kind & 1) == 0)
            return false;
    return trial->component.takes_write(trial->arg, &trial->world, access->key);
}

static bool fits_demand(const dlab_trial *trial, const dlab_demand *demand)
{
    if (trial->clients == NULL || trial->clients->keys < demand->keys) return false;
    if (trial->component.order != NULL) return trial->component.abandon != NULL;
    return trial->clients->clients == demand->connections && trial->watch.speaker == NULL;
}

int dlab_trial_serve(dlab_trial *trial, const dlab_trial_series *series, int64_t *busy_until)
{
    dlab_ctx *ctx = trial->world.ctx;
    const dlab_port *port = ctx->port;
    dlab_trial_reader reader;
    const dlab_server server = { .self = trial,
                                 .next = next_event_time,
                                 .advance = advance,
                                 .access = begin_access,
                                 .cancel = cancel_access,
                                 .resume = trial->component.resume != NULL ? resume_call : NULL,
                                 .measure = begin_to_measure,
                                 .usage = read_usage,
                                 .traffic = read_traffic,
                                 .replica = dlab_replica_monitor_read,
                                 .takes_write = takes_write,
                                 .reports_effects = true };
    if (!fits_demand(trial, &port->demand))
        return dlab_fail(
            &ctx->err, DLAB_EINVAL,
            "its trial needs the demand's keys and a client for each connection: see dlab_trial_fit");
    if (open_pool(trial, ctx)) return ctx->err.code;
    if (port->reads_replicas && dlab_replica_monitor_open(trial)) return ctx->err.code;
    if (series != NULL && dlab_wants(ctx, series->table)) {
        if (dlab_trial_reader_open(&reader, trial, series)) return ctx->err.code;
        trial->pool->reader = &reader;
    }
    const bool reads = trial->pool->reader != NULL;
    const int code = dlab_port_serve(ctx, &server);
    trial->pool->reader = NULL;
    if (code != DLAB_OK) return code;
    if (port->end > trial->world.scheduler.now) trial->world.scheduler.now = port->end;
    *busy_until = trial->pool->last_reply > port->until ? trial->pool->last_reply : port->until;
    return reads ? dlab_readings_close(&reader.readings, dlab_world_now(&trial->world)) : DLAB_OK;
}

/* --- Parameters */

int dlab_trial_fit(dlab_trial_params *params, dlab_clients *clients, int64_t servers,
                   const dlab_demand *demand, dlab_error *err)
{
    const double rate = demand->read_rate + demand->write_rate;
    const int64_t spare_nodes = DLAB_NODES_MAX - servers,
                  connections_max = spare_nodes < DLAB_CLIENTS_MAX ? spare_nodes : DLAB_CLIENTS_MAX;
    if (demand->connections > connections_max && demand->terms != NULL)
        return dlab_fail(err, DLAB_ERANGE, "connections = %lld, but this model takes at most %lld",
                         (long long)demand->connections, (long long)connections_max);
    if (demand->connections > connections_max)
        return dlab_fail(err, DLAB_ERANGE,
                         "workers = %lld, but each is a connection, and this model takes at most %lld",
                         (long long)demand->connections, (long long)connections_max);
    if (demand->keys > DLAB_KEYS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "keys = %lld, but this model stores at most %d",
                         (long long)demand->keys, DLAB_KEYS_MAX);
    clients->clients = demand->connections;
    clients->keys = demand->keys;
    if (demand->terms != NULL) clients->op_timeout = fmin(fmax(demand->terms->timeout, 1e-3), 1e6);
    clients->client_rate = -1; /* the host sends the requests */
    clients->client_pace = fmin(fmax(rate, 1e-3), 1e7);
    if (rate > 0) clients->read_fraction = demand->read_rate / rate;
    params->duration = params->warmup =
        fmin(fmax(demand->duration, 1e-3), 1e6); /* the graph ends the warm-up */
    params->heal_time = 0;
    return DLAB_OK;
}

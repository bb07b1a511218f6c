/* See shards.h. The context of the first group gets the errors of all, and counts their steps. */
#include "models/lab/testbed/shards.h"

#include "engine/containers/pool.h"
#include "engine/frame/setup_internal.h"
#include "engine/sim/world_internal.h"

enum { WAITING_FIRST = 16 };

/* What the nested runs may take of the stack. A page has 1 MiB, and so has a program on Windows. A browser
 * also keeps a stack of calls, whose use cannot be seen. */
#if defined(__wasm__) || defined(_WIN32)
enum { NESTING_BYTES_MAX = 600 << 10, NESTED_GROUPS_MAX = 300 };
#else
enum { NESTING_BYTES_MAX = 6 << 20, NESTED_GROUPS_MAX = DLAB_TESTBED_SHARDS_MAX + 1 };
#endif

static dlab_testbed_group *group_of(dlab_port *port) { return (dlab_testbed_group *)port; }

static uint32_t number_of(const dlab_testbed_group *group)
{
    return (uint32_t)(group - group->shards->groups);
}

static dlab_testbed_group *group_for(const dlab_testbed_shards *shards, const dlab_access *access)
{
    return &shards->groups[((const dlab_routed_access *)access)->shard];
}

static int copy_error(dlab_ctx *to, const dlab_ctx *from, int code)
{
    if (code == DLAB_OK || to == from) return code;
    return dlab_fail(&to->err, code, "%s",
                     from->err.code != DLAB_OK ? from->err.text : "failed without a reason");
}

static void copy_steps(dlab_ctx *to, const dlab_ctx *from)
{
    to->steps = from->steps;
    to->poll_at = from->poll_at;
}

/* --- Time */

#define PRECEDES(shards, entry, other) dlab_heap_precedes(entry, other)
#define PLACED(shards, entry, at) ((shards)->groups[(entry)->id].position = (uint32_t)(at))
DLAB_DEFINE_OWNED_HEAP(group_heap, dlab_heap_entry, dlab_testbed_shards *, PRECEDES, PLACED);

static dlab_heap_entry next_event_of(const dlab_testbed_group *group)
{
    return (dlab_heap_entry){ group->server.next(group->server.self), number_of(group), number_of(group) };
}

static void order_all_groups(dlab_testbed_shards *shards)
{
    for (uint32_t shard = 0; shard < shards->count; shard++)
        group_heap_push(shards, shards->heap, shard, next_event_of(&shards->groups[shard]));
}

/* Call this before a function of a group's server. */
static void enter(dlab_testbed_group *group)
{
    copy_steps(group->ctx, group->shards->groups[0].ctx);
    group->port.has_output = false;
}

/* Call this with what that function has returned. */
static int leave(dlab_testbed_group *group, int code)
{
    dlab_testbed_shards *shards = group->shards;
    copy_steps(shards->groups[0].ctx, group->ctx);
    if (code != DLAB_OK) return copy_error(shards->groups[0].ctx, group->ctx, code);
    group_heap_replace(shards, shards->heap, shards->count, group->position, next_event_of(group));
    return DLAB_OK;
}

static int64_t next_event_time(void *self)
{
    const dlab_testbed_shards *shards = self;
    const int64_t fault = dlab_fleet_next_fault(&shards->fleet);
    return fault < shards->heap[0].key ? fault : shards->heap[0].key;
}

/* The time up to which the first group of the heap can go on before another or a fault has its turn. */
static int64_t end_of_turn(const dlab_testbed_shards *shards, int64_t until)
{
    int64_t end = dlab_fleet_next_fault(&shards->fleet) - 1;
    for (uint32_t child = 1; child <= 2 && child < shards->count; child++)
        if (shards->heap[child].key < end) end = shards->heap[child].key;
    return end < until ? end : until;
}

/* --- Accesses */

static int pass_to_group(dlab_testbed_shards *shards, int64_t now, dlab_access *access)
{
    dlab_testbed_group *group = group_for(shards, access);
    enter(group);
    return leave(group, group->server.access(group->server.self, now, access));
}

static dlab_connection_limit *limit_of(const dlab_testbed_shards *shards, const dlab_access *access)
{
    return &shards->limits[access->user % shards->design->sites.groups];
}

static int begin_access(void *self, int64_t now, dlab_access *access)
{
    dlab_testbed_shards *shards = self;
    if (shards->limits == NULL) return pass_to_group(shards, now, access);
    dlab_connection_limit *limit = limit_of(shards, access);
    if (limit->idle > 0 && limit->waiting.count == 0) {
        limit->idle--;
        return pass_to_group(shards, now, access);
    }
    dlab_ctx *ctx = shards->groups[0].ctx;
    shards->port->waits++;
    if (dlab_ring_reserve(&limit->waiting, WAITING_FIRST, &ctx->arena, &ctx->err)) return ctx->err.code;
    *dlab_ring_push(&limit->waiting) = access;
    return DLAB_OK;
}

static int serve_waiting(dlab_testbed_shards *shards, int64_t now)
{
    for (uint32_t k = 0; k < shards->design->sites.groups; k++) {
        dlab_connection_limit *limit = &shards->limits[k];
        while (limit->idle > 0 && limit->waiting.count > 0) {
            limit->idle--;
            const int code = pass_to_group(shards, now, *dlab_ring_pop(&limit->waiting));
            if (code != DLAB_OK) return code;
        }
    }
    shards->can_serve_waiting = false;
    return DLAB_OK;
}

/* Give new calls to the store, and the results of others to the nodes. */
static int pass_calls(dlab_testbed_shards *shards, int64_t now)
{
    dlab_testbed_group *nodes = &shards->groups[0];
    int code = DLAB_OK;
    while (code == DLAB_OK && shards->pending_calls.count > 0) {
        dlab_node_call *call = *dlab_ring_pop(&shards->pending_calls);
        if (!call->has_ended) {
            code = pass_to_group(shards, now, &call->routed.access);
            continue;
        }
        enter(nodes);
        code =
            leave(nodes, nodes->server.resume(nodes->server.self, now, call->cookie, &call->routed.access));
        dlab_free_chain_push(&shards->free_calls, next, call);
    }
    return code;
}

/* The driver on a machine that has crashed sends none of its requests again. */
static int cancel_calls_of_dead_machines(dlab_testbed_shards *shards, int64_t now)
{
    const dlab_node *nodes = shards->fleet.tenants[0].world->nodes;
    int code = DLAB_OK;
    for (dlab_node_call *call = shards->newest_call; call != NULL && code == DLAB_OK; call = call->older) {
        dlab_access *access = &call->routed.access;
        if (call->has_ended || nodes[access->user].status != DLAB_NODE_DOWN) continue;
        dlab_testbed_group *group = group_for(shards, access);
        enter(group);
        code = leave(group, group->server.cancel(group->server.self, now, access));
    }
    return code;
}

static int advance(void *self, int64_t until)
{
    dlab_testbed_shards *shards = self;
    int code = DLAB_OK;
    while (code == DLAB_OK && !shards->port->has_output && next_event_time(shards) <= until) {
        if (dlab_fleet_next_fault(&shards->fleet) <= shards->heap[0].key) {
            code = dlab_fleet_take_fault(&shards->fleet);
            order_all_groups(shards);
            if (code == DLAB_OK) code = cancel_calls_of_dead_machines(shards, shards->fleet.fault_queue.now);
            continue;
        }
        const uint32_t shard = shards->heap[0].id;
        dlab_testbed_group *group = &shards->groups[shard];
        enter(group);
        code = leave(group, group->server.advance(group->server.self, end_of_turn(shards, until)));
        const int64_t now = dlab_world_now(shards->fleet.tenants[shard].world);
        if (code == DLAB_OK && shards->can_serve_waiting) code = serve_waiting(shards, now);
        if (code == DLAB_OK) code = pass_calls(shards, now);
    }
    return code;
}

static int begin_to_measure(void *self, int64_t now)
{
    dlab_testbed_shards *shards = self;
    int code = DLAB_OK;
    for (uint32_t shard = 0; shard < shards->count && code == DLAB_OK; shard++) {
        dlab_testbed_group *group = &shards->groups[shard];
        enter(group);
        if (group->server.measure != NULL)
            code = leave(group, group->server.measure(group->server.self, now));
    }
    return code;
}

static bool takes_write(void *self, const dlab_access *access)
{
    const dlab_server *server = &group_for(self, access)->server;
    return server->takes_write != NULL && server->takes_write(server->self, access);
}

/* --- The ports of the groups */

static int on_group_reply(dlab_port *port, int64_t now, dlab_access *access)
{
    dlab_testbed_group *group = group_of(port);
    dlab_testbed_shards *shards = group->shards;
    if (number_of(group) >= shards->loaded)
        return dlab_testbed_end_call(group, now, (dlab_node_call *)access);
    if (shards->limits != NULL) {
        dlab_connection_limit *limit = limit_of(shards, access);
        limit->idle++;
        shards->can_serve_waiting |= limit->waiting.count > 0;
    }
    const int code = shards->port->host->reply(shards->port, now, access);
    port->has_output |= shards->port->has_output || shards->can_serve_waiting;
    return copy_error(group->ctx, shards->groups[0].ctx, code);
}

static void on_group_effect(dlab_port *port, uint32_t value, bool undone)
{
    dlab_port *outer = group_of(port)->shards->port;
    if (number_of(group_of(port)) < group_of(port)->shards->loaded) outer->host->effect(outer, value, undone);
}

static int on_group_fault(dlab_port *port, int64_t now, uint32_t row, uint32_t node, bool begins)
{
    dlab_port *outer = group_of(port)->shards->port;
    return outer->host->fault(outer, now, row, node, begins);
}

/* Spread the groups' first heartbeats over one interval, as if they had started at different times. */
static int stagger_heartbeats(dlab_testbed_shards *shards)
{
    const double interval =
        dlab_testbed_design_traits(shards->store != NULL ? shards->store : shards->design).heartbeat_interval;
    for (uint32_t shard = shards->first_shard + 1; shard < shards->count && isfinite(interval); shard++) {
        dlab_world *world = shards->fleet.tenants[shard].world;
        const int code = dlab_world_hasten_timers(world, dlab_ns(interval), (double)shard / shards->count);
        if (code != DLAB_OK) return copy_error(shards->groups[0].ctx, world->ctx, code);
    }
    return DLAB_OK;
}

/* Every group serves now, so the test bed can send its load. */
static int serve_test_bed(dlab_testbed_shards *shards)
{
    dlab_testbed_group *first = &shards->groups[0];
    dlab_port *outer = shards->port;
    dlab_server server = { .self = shards,
                           .next = next_event_time,
                           .advance = advance,
                           .access = begin_access,
                           .measure = begin_to_measure,
                           .takes_write = takes_write,
                           .reports_effects = first->server.reports_effects,
                           .coalesces = first->server.coalesces };
    dlab_testbed_add_readings(shards, &server);
    if (stagger_heartbeats(shards)) return first->ctx->err.code;
    order_all_groups(shards);
    outer->faults = first->port.faults;
    const int code = outer->host->serve(outer, &server, first->ctx);
    for (dlab_testbed_group *group = first; group < first + shards->count; group++) {
        group->port.end = outer->end;
        outer->waits += group->port.waits;
    }
    return code;
}

static int run_group(dlab_testbed_shards *shards, uint32_t shard);

static int on_group_serve(dlab_port *port, const dlab_server *server, dlab_ctx *ctx)
{
    dlab_testbed_group *group = group_of(port);
    dlab_testbed_shards *shards = group->shards;
    const uint32_t started = number_of(group) + 1;
    if (group->ctx != NULL || port->tenancy->world == NULL)
        return dlab_fail(&ctx->err, DLAB_EINVAL,
                         "shards: %s cannot share machines, because it does not run as one trial",
                         ctx->model->name);
    group->server = *server;
    group->ctx = ctx;
    if (started == shards->count) {
        copy_steps(shards->groups[0].ctx, ctx);
        const int code = serve_test_bed(shards);
        copy_steps(ctx, shards->groups[0].ctx);
        return copy_error(ctx, shards->groups[0].ctx, code);
    }
    const uintptr_t used = shards->stack_start - (uintptr_t)__builtin_frame_address(0);
    if (used > NESTING_BYTES_MAX || started == NESTED_GROUPS_MAX)
        return dlab_fail(&ctx->err, DLAB_ELIMIT, "shards = %u, but only %u groups of %s fit the stack here",
                         shards->count, started, ctx->model->name);
    copy_steps(shards->ctx, ctx);
    const int code = run_group(shards, started);
    copy_steps(ctx, shards->ctx);
    return copy_error(ctx, shards->ctx, code);
}

/* --- Running */

static const dlab_testbed_design *design_of(const dlab_testbed_shards *shards, uint32_t group)
{
    return group < shards->loaded ? shards->design : shards->store;
}

/* The number of a group among those of its design. */
static uint32_t shard_of(const dlab_testbed_shards *shards, uint32_t group)
{
    return group < shards->loaded ? group : group - shards->loaded;
}

/* Fit a group and give it its port. This is not inlined, so that its variables do not stay on the stack. */
static __attribute__((noinline)) int open_group(dlab_testbed_shards *shards, uint32_t shard)
{
    static const dlab_port_host host = { on_group_serve, on_group_reply, dlab_testbed_begin_call,
                                         on_group_effect, on_group_fault };
    dlab_testbed_group *group = &shards->groups[shard];
    const dlab_testbed_design *design = design_of(shards, shard);
    const uint32_t number = shard_of(shards, shard);
    dlab_testbed_share share = dlab_testbed_share_of(design, number);
    group->shards = shards;
    group->port = *shards->port;
    group->port.host = &host;
    group->port.demand = share.demand;
    group->port.tenancy = &shards->fleet.tenants[shard];
    if (shard > 0) group->port.scene = NULL;
    if (number > 0) group->port.joint_metrics = design->fitted->measured;
    if (design == shards->store) {
        group->port.name = design->name;
        group->port.ignores_metrics = true;
    }
    group->setup = number == 0 ? design->fitted
                               : dlab_testbed_fit_share(design, &share, shards->ctx->pool, &shards->ctx->err);
    return shards->ctx->err.code;
}

/* An idle group writes hundreds of rows of a trace in a second, so only the first is traced. */
static uint32_t tables_of_group(const dlab_testbed_shards *shards, uint32_t shard)
{
    if (shard >= shards->loaded) return 0;
    const dlab_table *tables = shards->design->fitted->model->outputs;
    for (int k = 0; shard > 0 && tables != NULL && tables[k].name != NULL; k++)
        if (strcmp(tables[k].name, "trace") == 0) return shards->wanted & ~(1u << k);
    return shards->wanted;
}

/* The first group of every design gets the same key, and so the same drawn faults. */
static int run_group(dlab_testbed_shards *shards, uint32_t shard)
{
    dlab_ctx *ctx = shards->ctx;
    if (open_group(shards, shard)) return ctx->err.code;
    dlab_testbed_group *group = &shards->groups[shard];
    dlab_port *port = shards->fleet.is_shared ? &group->port : shards->port;
    port->tenancy = group->port.tenancy;
    return dlab_setup_run_at(group->setup, port, dlab_child_key(ctx->key, shard),
                             tables_of_group(shards, shard), &shards->results[shard], ctx);
}

int dlab_testbed_shards_run(dlab_testbed_shards *shards, uint32_t wanted)
{
    shards->wanted = wanted;
    shards->stack_start = (uintptr_t)__builtin_frame_address(0);
    return run_group(shards, 0);
}

static int open_limits(dlab_testbed_shards *shards)
{
    const uint32_t count = shards->design->sites.groups;
    if (!shards->fleet.is_shared || shards->store != NULL || shards->design->params->connections == 0)
        return DLAB_OK;
    shards->limits = dlab_alloc(shards->ctx, count, sizeof *shards->limits);
    for (uint32_t k = 0; shards->limits != NULL && k < count; k++)
        shards->limits[k].idle = shards->design->demand.connections / count;
    return shards->ctx->err.code;
}

int dlab_testbed_shards_open(dlab_testbed_shards *shards, const dlab_testbed_design *design,
                             const dlab_testbed_design *store, dlab_port *port, dlab_ctx *ctx)
{
    const dlab_testbed_params *params = store != NULL ? store->params : design->params;
    const uint32_t first_shard = store != NULL ? 1 : 0;
    const uint32_t count = first_shard + dlab_testbed_shard_count(params);
    dlab_tenancy *tenants = dlab_alloc(ctx, count, sizeof *tenants);
    dlab_testbed_group *groups = dlab_alloc(ctx, count, sizeof *groups);
    dlab_setup_result *results = dlab_alloc(ctx, count, sizeof *results);
    dlab_heap_entry *heap = dlab_alloc(ctx, count, sizeof *heap);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    *shards = (dlab_testbed_shards){ .design = design,
                                     .store = store,
                                     .first_shard = first_shard,
                                     .loaded = store != NULL ? 1 : count,
                                     .ctx = ctx,
                                     .port = port,
                                     .count = count,
                                     .groups = groups,
                                     .results = results,
                                     .heap = heap };
    shards->fleet =
        (dlab_fleet){ .sites = &design->sites,
                      .tenants = tenants,
                      .tenant_count = count,
                      .is_shared = design->is_shared,
                      .fsync_sharing = params->shards > 0 ? params->fsync_sharing : DLAB_FSYNCS_ONE_LOG,
                      .plan = design->first.whole_plan };
    for (uint32_t shard = 0; shard < count; shard++) {
        tenants[shard] = dlab_testbed_share_of(design_of(shards, shard), shard_of(shards, shard)).machines;
        tenants[shard].fleet = &shards->fleet;
    }
    return open_limits(shards) ? ctx->err.code
                               : dlab_fleet_open(&shards->fleet, dlab_testbed_work(params), ctx);
}

void dlab_testbed_shards_close(dlab_testbed_shards *shards)
{
    for (uint32_t shard = shards->first_shard + 1; shard < shards->count; shard++)
        dlab_setup_close(shards->groups[shard].setup);
}

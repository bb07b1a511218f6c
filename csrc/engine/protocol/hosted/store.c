/* See store.h. The adapter, and a run as a component. */
#include <distlab/setup.h>

#include "engine/frame/policy.h"
#include "engine/protocol/hosted/hosted_pools.h"
#include "engine/protocol/hosted/store_internal.h"
#include "engine/sim/tenants.h"

enum { MACHINES_MAX = 64 }; /* a set of servers has 64 bits */

const dlab_decision dlab_hosted_decision = { .name = "node", .doc = "All that a server does." };

/* --- The core */

static void step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out)
{
    dlab_hosted *hosted = hosted_of(core);
    int code = DLAB_OK;
    if (in->kind == DLAB_ON_START && hosted->store->calls.service == 0 &&
        dlab_world_calls_store(&hosted->run->trial.world))
        (void)dlab_hosted_store_open_calls(hosted);
    if (node >= hosted->servers && node < hosted->servers + hosted->clients)
        code = dlab_hosted_store_client_step(hosted, node, state, in, out);
    else if (node < hosted->servers) code = dlab_hosted_store_server_step(hosted, node, state, in, out);
    else if (node == hosted->store->calls.service) code = dlab_hosted_store_call_step(hosted, in, out);
    else hosted->run->plain.step(core, node, state, in, out);
    if (dlab_hosted_propagate(hosted, code) != DLAB_OK) out->count = 0;
}

/* The core's `relabel` hook. It hides the clients' notes and requests from a scene, which leaves their
 * messages. The test bed shows the requests itself. */
static bool relabel(const dlab_core *core, dlab_record *record)
{
    const dlab_hosted *hosted = hosted_of(core);
    const bool is_client =
        record->node >= hosted->servers && record->node < hosted->servers + hosted->clients;
    if (is_client && (record->type == DLAB_TRACE_NOTE || record->type == DLAB_TRACE_REQUEST)) return false;
    return dlab_hosted_relabel(core, record);
}

static int open_clients(dlab_hosted *hosted, dlab_ctx *ctx)
{
    const hosted_params *params = &hosted->p;
    dlab_trial_params fitted_already = params->trial;
    dlab_clients clients = { .op_timeout = params->op_timeout };
    if (dlab_trial_fit(&fitted_already, &clients, 0, &ctx->port->demand, &ctx->err)) return ctx->err.code;
    dlab_client_rules *rules = &hosted->store->clients;
    *rules = dlab_client_rules_of(&clients, hosted->servers);
    rules->retry_ns = dlab_ns(params->retry_timeout);
    rules->reads_anywhere = rules->writes_anywhere = true;
    rules->timers = STORE_CLIENT_TIMERS;
    rules->notes = STORE_CLIENT_NOTES;
    rules->driver = &params->driver;
    rules->send = dlab_hosted_store_send;
    rules->server_of = dlab_hosted_store_server;
    return dlab_client_rules_remember(rules, ctx);
}

/* Replace the hosted core's own clients by the standard clients of <distlab/clients.h>. Only servers have
 * disks. */
static void adapt_core(dlab_hosted *hosted)
{
    dlab_core *core = &hosted->core;
    const size_t client_bytes = dlab_client_bytes(&hosted->store->clients);
    if (client_bytes > core->state_bytes) core->state_bytes = client_bytes;
    core->first_small = hosted->servers;
    core->small_bytes = core->state_bytes;
    core->timers = STORE_TIMER_COUNT;
    core->step = step;
    core->relabel = relabel;
}

/* --- A run */

/* The built-in stores commit in groups, so say when a design that has not chosen its storage loses by it. */
static void warn_of_waiting(const dlab_hosted *hosted)
{
    const double NOTABLE_SHARE = 0.3;
    const hosted_run *run = hosted->run;
    const dlab_port *port = run->ctx->port;
    if (run->disks == NULL || port->demand.terms == NULL) return;
    if (dlab_terms_has_chosen(port->demand.terms, "storage")) return;
    uint64_t waits = 0;
    for (uint32_t server = 0; server < hosted->servers; server++)
        if (run->disks[server].waits > waits) waits = run->disks[server].waits;
    const double seconds = (double)waits * dlab_distribution_mean(&hosted->p.disks.fsync, run->ctx->pool);
    dlab_happened(
        run->ctx, "storage", seconds > NOTABLE_SHARE * dlab_seconds(port->until),
        "a node spends much of its time waiting for an fsync in each persist. With "
        "storage=\"async\" its writes share one, as in the built-in stores; or say storage=\"sync\"");
}

/* Fill in the metrics, and report a disagreement. */
static void conclude(dlab_hosted *hosted, const dlab_trial_metrics *measured)
{
    const dlab_world *world = &hosted->run->trial.world;
    const dlab_client_watch *watch = &hosted->run->trial.watch;
    hosted_metrics *metrics = hosted->run->metrics;
    const bool is_stale = measured->verdict_code == DLAB_VERDICT_NO;
    metrics->invariants.violations = (int64_t)world->broken_count + is_stale;
    metrics->violated = metrics->invariants.violations > 0;
    metrics->broken_at = world->broken >= 0 ? dlab_seconds(world->broken_time) : (double)NAN;
    metrics->stable_latency_median = metrics->stable_latency_max = (double)NAN;
    dlab_happened(world->ctx, "violations", hosted->agreement.why[0] != '\0', "the nodes disagree. %s",
                  hosted->agreement.why);
    if (world->broken >= 0 && world->broken < hosted->host_invariants)
        hosted->store->design.broken = hosted->invariants[world->broken];
    hosted->store->design.is_stuck =
        watch->given_up > 0 && hosted->store->replied_at_ns < (watch->from + world->ctx->port->until) / 2;
    hosted->store->design.broken_at = metrics->broken_at;
    warn_of_waiting(hosted);

    metrics->invariants.broken = world->broken >= 0 ? BROKEN_INVARIANT
                                 : is_stale         ? BROKEN_WORKLOAD
                                                    : BROKEN_NONE;
    metrics->verdict_code = metrics->violated ? DLAB_VERDICT_NO : measured->verdict_code;
    metrics->valid = metrics->verdict_code == DLAB_VERDICT_YES;
    metrics->is_valid = (dlab_ratio){ metrics->valid, metrics->verdict_code != DLAB_VERDICT_UNKNOWN };
    metrics->availability = metrics->success_ratio = measured->success_ratio;
    metrics->throughput = measured->throughput;
    metrics->latency = measured->latency;
    metrics->operations = (int64_t)(watch->succeeded + watch->given_up);
    metrics->messages = measured->messages;
    metrics->bytes = measured->bytes;
}

/* The hook `measure_from`. A cluster has no such metric, and a histogram for each shard would be large. */
static void drop_read_latency(void *arg, dlab_world *world, int64_t from)
{
    (void)world;
    (void)from;
    ((dlab_hosted *)arg)->run->trial.watch.read_latency = NULL;
}

/* Serve the host. The clients are not those of a workload, so their tables stay empty. */
static int serve(dlab_hosted *hosted, hosted_run *run)
{
    dlab_ctx *ctx = run->ctx;
    dlab_trial_metrics *measured = dlab_alloc(ctx, 1, sizeof *measured);
    ctx->wanted &= 1u << TABLE_TRACE | 1u << TABLE_POOLS;
    if (measured == NULL ||
        dlab_hosted_propagate(hosted, dlab_hosted_begin(hosted, hosted->store->design.params, run)))
        return ctx->err.code;
    hosted->value_size = hosted->p.value_size;
    if (open_clients(hosted, ctx) || dlab_hosted_prepare_trial(hosted)) return ctx->err.code;
    adapt_core(hosted);
    run->trial.component.resume = dlab_hosted_store_resume;
    run->trial.component.probe = &dlab_hosted_store_probe;
    run->trial.clients = &hosted->store->clients;
    measured->verdict_code = DLAB_VERDICT_UNKNOWN;
    measured->latency = run->metrics->latency;
    run->trial.metrics = measured;
    run->trial.component.measure_from = drop_read_latency;
    if (dlab_trial_run(&run->trial, ctx) == DLAB_OK) {
        conclude(hosted, measured);
        (void)dlab_hosted_emit_trace(hosted);
        (void)dlab_hosted_emit_pools(hosted);
    }
    return dlab_trial_close(&run->trial, ctx->err.code);
}

static void run_nodes(hosted_store *store)
{
    dlab_hosted *hosted = store->design.hosted;
    hosted->memory.budget = store->run.ctx->arena.memory->budget;
    hosted->store = store;
    store->values.memory = &hosted->memory;
    (void)serve(hosted, &store->run);
    dlab_pieces_clear(&store->values);
    hosted->store = NULL;
    hosted->run = NULL;
}

/* A host nests the runs of its shards on one stack, so the large structs are in the arena. */
int dlab_hosted_serve(const void *row, void *metrics, dlab_ctx *ctx)
{
    const hosted_params *params = row;
    if (ctx->port == NULL || !dlab_policy_is_own(params->node_class))
        return dlab_fail(&ctx->err, DLAB_EINVAL,
                         "a cluster cannot run without the code of its nodes; use cluster.run(seed=...)");
    hosted_store *store = dlab_alloc(ctx, 1, sizeof *store);
    dlab_policy_site *site = dlab_alloc(ctx, 1, sizeof *site);
    if (store == NULL || site == NULL) return ctx->err.code;
    store->design.params = params;
    store->design.ctx = store->run.ctx = ctx;
    store->run.metrics = metrics;
    site->decision = &dlab_hosted_decision;
    site->text = dlab_policy_text(ctx->pool, params->node_class);
    site->data = &store->design;
    site->of = dlab_policy_class_find(ctx->catalogue->policies, site->text, site->decision, &ctx->err);
    if (site->of == NULL || DLAB_CHECK(&ctx->err, site->of->begin != NULL && site->of->end != NULL))
        return ctx->err.code;
    if (site->of->begin(site, ctx) == DLAB_OK) run_nodes(store);
    site->of->end(site);
    return ctx->err.code;
}

/* --- The adapter */

static int fit(void *row, const dlab_demand *demand, dlab_error *err)
{
    hosted_params *params = row;
    if (demand->terms != NULL) {
        params->nodes = demand->terms->nodes;
        params->value_size = demand->terms->value_size;
    }
    if (params->nodes > MACHINES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "nodes = %lld, but a component has at most %d",
                         (long long)params->nodes, MACHINES_MAX);
    dlab_clients clients = { .op_timeout = params->op_timeout };
    if (dlab_trial_fit(&params->trial, &clients, params->nodes + DLAB_STORE_COUNT, demand, err))
        return err->code;
    params->clients = clients.clients;
    params->client_pace = clients.client_pace;
    params->op_timeout = clients.op_timeout;
    params->trial.warmup = 0; /* the host ends it */
    return DLAB_OK;
}

/* Report the design's traits. The nodes' timers and read mode are hidden in their code. */
static void state_traits(const void *row, const dlab_pool *pool, dlab_traits *traits)
{
    const hosted_params *params = row;
    (void)pool;
    if (params->retry_timeout > 0) traits->retry_timeout = params->retry_timeout;
    traits->storage = params->storage == STORAGE_SYNC ? DLAB_DISK_USE_SYNC : DLAB_DISK_USE_ASYNC;
    dlab_driver_state(&params->driver, traits);
}

const dlab_adapter dlab_hosted_adapter = {
    .replaced = "clients client_rate client_pace duration warmup heal_time stop_on_violation sample_interval",
    .takes_reads = true,
    .fit = fit,
    .traits = state_traits,
    .unmeasured =
        "is_valid valid verdict_code availability operations messages_per_op server_messages_per_op "
        "stable_latency_median stable_latency_max stuck broken",
};

void *dlab_hosted_arg(const dlab_hosted *hosted) { return hosted->host.arg; }

/* See store.h. The descriptor, the adapter, and a run. */
#include <distlab/setup.h>

#include "engine/frame/policy.h"
#include "engine/protocol/driver.h"
#include "engine/protocol/hosted/store_internal.h"
#include "engine/sim/tenants.h"

enum { MACHINES_MAX = 64 }; /* a set of servers has 64 bits */
enum { SECTOR_BYTES = 512 };

typedef struct store_params {
    int32_t node;
    dlab_phrase classes;
    int64_t nodes;
    double value_size, retry_timeout;
    dlab_distribution fsync;
    dlab_costs costs;
    dlab_clients clients;
    dlab_trial_params trial;
    double fsync_spread;
    dlab_driver driver;
} store_params;

typedef struct store_metrics {
    int64_t violations;
} store_metrics;

static const dlab_decision node_decision = { .name = "node", .doc = "All that a server does." };

static const dlab_field driver_fields[] = {
    DLAB_DRIVER_FIELD(.choices = DLAB_NAMES(DLAB_GENERAL_DRIVERS), .dflt = DLAB_DRIVER_IDEAL,
                      .doc = DLAB_DRIVER_DOC),
    DLAB_RESEND_FIELD,
    DLAB_END,
};

static const dlab_field param_fields[] = {
    DLAB_FIELD(store_params, node, .choices = (const char *const[]){ "none", NULL },
               DLAB_DECIDES(node_decision), .group = "Nodes",
               .doc = "Class of the nodes, with its parameters."),
    DLAB_FIELD(store_params, classes, .optional = true,
               .doc = "Class of each machine. None: all have the same."),
    DLAB_FIELD(store_params, nodes, .dflt = 3, .min = 1, .max = MACHINES_MAX, .doc = "Number of machines."),
    DLAB_FIELD(store_params, value_size, .unit = "byte", .dflt = 100, .min = 1, .max = 1e7,
               .doc = "Size of a value, in messages and on disks."),
    DLAB_FIELD(store_params, fsync, DLAB_TIME, .optional = true,
               .doc = "Time an fsync takes. None: no time."),
    DLAB_GROUP(store_params, costs, dlab_cost_fields),
    DLAB_GROUP(store_params, clients, dlab_client_fields),
    DLAB_FIELD(store_params, retry_timeout, .unit = "s", .display = "ms", DLAB_OFF(0), .min = 1e-3,
               .max = 1e6, .low = 0.05, .high = 10, .log_scale = true,
               .doc = "Time without a reply after which a client may send its request again, with the same "
                      "msg_id. None: it sends a request once."),
    DLAB_GROUP(store_params, trial, dlab_trial_fields),
    DLAB_FIELD(store_params, fsync_spread, DLAB_FSYNC_SPREAD),
    DLAB_GROUP(store_params, driver, driver_fields),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(store_metrics, violations, DLAB_COUNTED, .label = "Invariant violations",
               .doc = "Number of times that the nodes disagreed."),
    DLAB_END,
};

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
    else hosted->store->cluster.step(core, node, state, in, out);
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

static int open_clients(dlab_hosted *hosted, const store_params *params, dlab_ctx *ctx)
{
    dlab_client_rules *rules = &hosted->store->clients;
    *rules = dlab_client_rules_of(&params->clients, hosted->servers);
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
    hosted->store->cluster = *core;
    if (client_bytes > core->state_bytes) core->state_bytes = client_bytes;
    core->first_small = hosted->servers;
    core->small_bytes = core->state_bytes;
    core->timers = STORE_TIMER_COUNT;
    core->step = step;
    core->relabel = relabel;
}

/* --- A run */

/* Run the hosted nodes as the test bed's store, and count their disagreements. */
static int serve(dlab_hosted *hosted, const store_params *params, store_metrics *metrics, hosted_run *run)
{
    dlab_ctx *ctx = run->ctx;
    const bool has_disks = dlab_takes_time(&params->fsync);
    const dlab_distribution no_time = { .kind = DLAB_DIST_CONSTANT };
    const hosted_params cluster = {
        .nodes = params->nodes,
        .clients = dlab_client_count(&params->clients),
        .disks = { .fsync = has_disks ? params->fsync : no_time,
                   .fsync_spread = params->fsync_spread,
                   .group_commit = true,
                   .disk_capacity = INFINITY,
                   .sector = SECTOR_BYTES },
        .trial = params->trial,
    };
    if (dlab_hosted_propagate(hosted, dlab_hosted_begin(hosted, &cluster, run))) return ctx->err.code;
    hosted->value_size = params->value_size;
    if (has_disks) hosted->store->disks = dlab_alloc(ctx, hosted->servers, sizeof(store_disk));
    if (open_clients(hosted, params, ctx) || dlab_hosted_prepare_trial(hosted)) return ctx->err.code;
    adapt_core(hosted);
    run->trial.processing = NULL;
    run->trial.costs = &params->costs;
    run->trial.component.resume = dlab_hosted_store_resume;
    run->trial.component.probe = &dlab_hosted_store_probe;
    run->trial.clients = &hosted->store->clients;
    if (dlab_trial_run(&run->trial, ctx) == DLAB_OK) {
        metrics->violations = (int64_t)run->trial.world.broken_count;
        dlab_happened(ctx, "violations", metrics->violations > 0, "the nodes disagree. %s",
                      hosted->agreement.why);
        (void)dlab_hosted_emit_trace(hosted);
    }
    return dlab_trial_close(&run->trial, ctx->err.code);
}

static int run_nodes(hosted_store *store, const store_params *params, store_metrics *metrics, dlab_ctx *ctx)
{
    dlab_hosted *hosted = store->design.hosted;
    hosted_metrics unreported = { .handler_calls = 0 };
    hosted_run run = { .ctx = ctx, .metrics = &unreported };
    hosted->memory.budget = ctx->arena.memory->budget;
    hosted->store = store;
    store->values.memory = &hosted->memory;
    const int code = serve(hosted, params, metrics, &run);
    dlab_pieces_clear(&store->values);
    hosted->store = NULL;
    hosted->run = NULL;
    return code;
}

/* A server restarts after a crash that ends, and after a write that fails. */
static bool may_restart(const dlab_trial_params *trial, const dlab_pool *pool)
{
    const dlab_ref plan = trial->faults;
    const uint32_t kinds = 1u << DLAB_FAULT_DISK_FULL | 1u << DLAB_FAULT_DISK_ERROR | 1u << DLAB_FAULT_REPAIR;
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first + k;
        if (row->kind == DLAB_FAULT_CRASH && row->duration.kind >= 0) return true;
    }
    return trial->rates.crash_rate > 0 || dlab_faults_has(plan, pool, kinds);
}

static int run(const void *row, void *metrics, dlab_ctx *ctx)
{
    const store_params *params = row;
    if (ctx->port == NULL || !dlab_policy_is_own(params->node))
        return dlab_fail(&ctx->err, DLAB_EINVAL, "give a class of nodes as the model of lab.testbed");
    hosted_store store = { .design = { .nodes = params->nodes,
                                       .value_size = params->value_size,
                                       .classes = dlab_phrase_text(ctx->pool, params->classes),
                                       .may_restart = may_restart(&params->trial, ctx->pool) } };
    dlab_policy_site site = { .decision = &node_decision,
                              .text = dlab_policy_text(ctx->pool, params->node),
                              .data = &store.design };
    site.of = dlab_policy_class_find(ctx->catalogue->policies, site.text, &node_decision, &ctx->err);
    if (site.of == NULL || DLAB_CHECK(&ctx->err, site.of->begin != NULL && site.of->end != NULL))
        return ctx->err.code;
    if (site.of->begin(&site, ctx) == DLAB_OK) (void)run_nodes(&store, params, metrics, ctx);
    site.of->end(&site);
    return ctx->err.code;
}

/* --- The descriptor */

static int check(const void *row, const dlab_pool *pool, dlab_error *err)
{
    const store_params *params = row;
    if (!params->trial.network.checksum)
        return dlab_fail(err, DLAB_EINVAL,
                         "checksum must be on: nodes get only messages that are valid JSON");
    if (dlab_hosted_check_faults(params->trial.faults, pool, err)) return err->code;
    const int64_t all_nodes = params->nodes + dlab_client_count(&params->clients) + DLAB_STORE_COUNT;
    return dlab_trial_check(&params->trial, params->nodes, all_nodes, pool, err);
}

static double steps(const void *row, const dlab_pool *pool)
{
    const store_params *params = row;
    (void)pool;
    return params->trial.duration * params->clients.client_pace * 5 * (double)(2 + params->nodes);
}

static int fit(void *row, const dlab_demand *demand, dlab_error *err)
{
    store_params *params = row;
    if (demand->terms == NULL)
        return dlab_fail(err, DLAB_EINVAL, "a class of nodes can be a design of lab.testbed, but no service");
    params->nodes = demand->terms->nodes;
    params->value_size = demand->terms->value_size;
    return dlab_trial_fit(&params->trial, &params->clients, params->nodes + DLAB_STORE_COUNT, demand, err);
}

/* Report the design's traits. Only the clients' are known: the nodes' timers and read mode are hidden in
 * their code. */
static void state_traits(const void *row, const dlab_pool *pool, dlab_traits *traits)
{
    const store_params *params = row;
    (void)pool;
    if (params->retry_timeout > 0) traits->retry_timeout = params->retry_timeout;
    dlab_driver_state(&params->driver, traits);
}

static const dlab_adapter adapter = {
    .replaced = DLAB_TRIAL_REPLACED, .takes_reads = true, .fit = fit, .traits = state_traits
};

static const dlab_table outputs[] = { [TABLE_TRACE] = DLAB_TRACE_TABLE, { .name = NULL } };

/* The names of messages, timers and states are known only to the host of a run. */
static const dlab_trace_schema schema = { .roles =
                                              (const char *const[]){ "server", "client", "service", NULL } };

static const dlab_model descriptor = {
    .abi = DLAB_ABI,
    .name = "nodes.store",
    .title = "Nodes that you have written, as a design of the test bed",
    .doc = "Servers run your code on the test bed's machines, and get the reads and writes of lin-kv.",
    .source = "Kingsbury, Maelstrom (github.com/jepsen-io/maelstrom): messages and services",
    .params = param_fields,
    .metrics = metric_fields,
    .params_size = sizeof(store_params),
    .metrics_size = sizeof(store_metrics),
    .outputs = outputs,
    .trace = &schema,
    .check = check,
    .steps = steps,
    .run = run,
    .adapter = &adapter,
};

const dlab_model *dlab_hosted_store_descriptor(void) { return &descriptor; }

void *dlab_hosted_arg(const dlab_hosted *hosted) { return hosted->host.arg; }

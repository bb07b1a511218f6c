/* One run of the test bed: it is the host of a port (<distlab/component.h>), at which the store serves. */
#include <distlab/faults.h>

#include "engine/containers/text.h"
#include "engine/frame/account.h"
#include "engine/frame/setup_internal.h"
#include "models/lab/testbed/design_results.h"
#include "models/lab/testbed/internal.h"

static testbed *bed_of(dlab_port *port) { return (testbed *)port; }

/* A callback of the port has to leave its error in the store's context. */
static int pass_error_to_store(testbed *bed, int code)
{
    if (code == DLAB_OK) return DLAB_OK;
    const dlab_error *err = &bed->ctx->err;
    return dlab_fail(&bed->store_ctx->err, code, "%s",
                     err->code != DLAB_OK ? err->text : "failed without a reason");
}

static int on_serve(dlab_port *port, const dlab_server *server, dlab_ctx *store_ctx)
{
    testbed *bed = bed_of(port);
    if (bed->store_ctx != NULL || server->next == NULL || server->advance == NULL || server->access == NULL)
        return dlab_fail(&store_ctx->err, DLAB_EINVAL,
                         "%s must call dlab_port_serve once, with next, advance and access",
                         store_ctx->model->name);
    bed->server = *server;
    bed->store_ctx = store_ctx;
    if (dlab_recording(bed->ctx)) dlab_testbed_show_sites(bed);
    if (pass_error_to_store(bed, dlab_testbed_send_load(bed))) return store_ctx->err.code;
    const bool has_backlog = server->backlog != NULL && server->backlog(server->self) > 0;
    bed->may_skip_writes = !server->reports_effects || server->coalesces || has_backlog;
    if (port->faults != NULL) dlab_faults_close(port->faults, port->end);
    return store_ctx->err.code;
}

static int on_reply(dlab_port *port, int64_t now, dlab_access *access)
{
    testbed *bed = bed_of(port);
    return pass_error_to_store(bed, dlab_testbed_take_reply(bed, (bed_request *)access, now));
}

static int on_call(dlab_port *port, int64_t now, const dlab_access *access, const dlab_access *cause,
                   void *cookie)
{
    (void)now;
    (void)access;
    (void)cause;
    (void)cookie;
    return dlab_fail(&bed_of(port)->ctx->err, DLAB_EINVAL,
                     "model: a store on the test bed has nobody to call");
}

static void on_effect(dlab_port *port, uint32_t value, bool undone)
{
    testbed *bed = bed_of(port);
    if (value >= bed->writes.count) return;
    dlab_testbed_write *write = &bed->writes.rows[value];
    write->was_undone |= undone;
    if (!undone) write->effects++;
    else if (write->effects > 0) write->effects--;
}

static int on_fault(dlab_port *port, int64_t now, uint32_t row, uint32_t node, bool begins)
{
    testbed *bed = bed_of(port);
    (void)node;
    if (begins && now < bed->first_fault) bed->first_fault = now;
    if (now < port->until) bed->faults_under_way += begins ? 1 : -1;
    if (now < port->until && !begins) bed->last_fault_end = now;
    if (!begins || now < port->until || port->faults == NULL) return DLAB_OK;
    /* The store counts such a row as having struck, because it runs until the last request has ended. */
    const dlab_fault_row *fault = &port->faults->rows[row];
    dlab_happened(bed->ctx, "duration",
                  fault->time >= bed->params->duration && fault->kind != DLAB_FAULT_REPAIR,
                  "a fault begins at %g s, when requests have stopped arriving: raise duration", fault->time);
    return pass_error_to_store(bed, bed->ctx->err.code);
}

static int open_port(testbed *bed)
{
    static const dlab_port_host host = { on_serve, on_reply, on_call, on_effect, on_fault };
    const dlab_testbed_params *params = bed->params;
    uint32_t *fault_numbers = dlab_alloc(bed->ctx, params->faults.count + 1, sizeof *fault_numbers);
    if (fault_numbers == NULL) return bed->ctx->err.code;
    for (uint32_t row = 0; row < params->faults.count; row++) fault_numbers[row] = row;
    bed->port = (dlab_port){ .demand = bed->design.demand,
                             .from = dlab_ns(params->warmup),
                             .until = dlab_ns(params->duration),
                             .end = dlab_ns(params->duration),
                             .scene = bed->ctx->scene,
                             .host = &host,
                             .name = "model",
                             .fault_numbers = fault_numbers,
                             .fault_count = params->faults.count,
                             .longest_wait = bed->timeout,
                             .ignores_metrics = !dlab_testbed_shows_design(bed->ctx) };
    return DLAB_OK;
}

static void count_violations(testbed *bed, uint32_t group)
{
    const dlab_setup_result *result = &bed->shards.results[group];
    const dlab_layout *metrics = &bed->shards.groups[group].setup->metrics;
    const dlab_field *violations = dlab_layout_find(metrics, "violations", "", NULL);
    if (violations == NULL || violations->type != DLAB_INT) return;
    const int64_t count = (int64_t)dlab_field_number(violations, result->metrics);
    bed->metrics->violations += count;
    const dlab_field *broken = count > 0 ? dlab_layout_find(metrics, "broken", "", NULL) : NULL;
    if (broken == NULL || broken->choices == NULL) return;
    if (dlab_has_word(bed->design.fitted->model->adapter->unmeasured, broken->name)) return;
    for (int invariant = 1; broken->choices[invariant] != NULL; invariant++)
        if (dlab_field_number(broken, result->metrics) == invariant)
            dlab_happened(bed->ctx, "model", true, "the design violated its invariant '%s'",
                          broken->choices[invariant]);
}

static int run_store(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    dlab_testbed_shards *shards = &bed->shards;
    const char *name = dlab_setup_model(bed->design.fitted)->name;
    uint32_t wanted;
    if (dlab_testbed_design_tables(&bed->design, ctx->pool, &wanted, &ctx->err)) return ctx->err.code;
    if (!dlab_wants(ctx, DLAB_TESTBED_COMPONENT_ROWS)) wanted = 0;
    if (dlab_recording(ctx) && dlab_testbed_scene_open(bed)) return ctx->err.code;
    /* Asking for the store's histograms must not change the warnings, so their trends are not noted. */
    struct dlab_trends *trends = ctx->account != NULL ? ctx->account->trends : NULL;
    if (trends != NULL) ctx->account->trends = NULL;
    const int code = dlab_testbed_shards_run(shards, wanted);
    if (trends != NULL) ctx->account->trends = trends;
    if (code != DLAB_OK) return code;
    if (bed->server.access == NULL)
        return dlab_fail(&ctx->err, DLAB_EINVAL, "%s did not call dlab_port_serve", name);
    if (dlab_testbed_has_work(bed->design.params) && bed->succeeded > 0 && !shards->fleet.has_executed)
        return dlab_fail(&ctx->err, DLAB_EINVAL,
                         "%s does not mark its reads and writes with dlab_execute, so it cannot pay for "
                         "read_work, write_work or service",
                         name);
    bed->metrics->traits = dlab_testbed_design_traits(&bed->design);
    for (uint32_t shard = 0; shard < shards->count; shard++) count_violations(bed, shard);
    return dlab_testbed_emit_design_results(&bed->design, shards->results, ctx);
}

static int open_store(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    dlab_testbed_design *store = bed->params->store.count > 0 ? dlab_alloc(ctx, 1, sizeof *store) : NULL;
    if (store != NULL &&
        dlab_testbed_store_open(store, &bed->design, bed->params, ctx->pool, &ctx->err) == DLAB_OK)
        bed->store = store;
    return ctx->err.code;
}

static int run_design(testbed *bed)
{
    dlab_ctx *ctx = bed->ctx;
    if (open_port(bed) || open_store(bed) ||
        dlab_testbed_shards_open(&bed->shards, &bed->design, bed->store, &bed->port, ctx) ||
        dlab_testbed_monitor_open(bed) || dlab_testbed_readings_open(bed) || dlab_testbed_history_open(bed) ||
        run_store(bed))
        return ctx->err.code;
    if (dlab_testbed_emit_intervals(bed, DLAB_NEVER) || dlab_testbed_monitor_report(bed) ||
        dlab_testbed_machines_report(bed) || dlab_testbed_history_check(bed))
        return ctx->err.code;
    if (bed->shards.count > 1 && bed->params->connections == 0) {
        dlab_happened(
            ctx, "connections", bed->port.waits,
            "requests waited for a connection to their shard, so its servers had less load than the "
            "clients offered: lower timeout or the load");
        return ctx->err.code;
    }
    dlab_happened(
        ctx, "connections", bed->port.waits,
        "requests waited for one of the %lld connections, so the results also depend on their number: %s",
        (long long)bed->port.demand.connections,
        bed->params->connections > 0 ? "raise connections" : "lower timeout or the load");
    return ctx->err.code;
}

int dlab_testbed_run(const void *params, void *metrics, dlab_ctx *ctx)
{
    testbed *bed = dlab_alloc(ctx, 1, sizeof *bed);
    if (bed == NULL || dlab_testbed_design_open(&bed->design, params, ctx->pool, &ctx->err))
        return ctx->err.code;
    bed->ctx = ctx;
    bed->params = params;
    bed->metrics = metrics;
    bed->timeout = dlab_ns(bed->params->timeout);
    bed->first_fault = DLAB_NEVER;
    const int code = run_design(bed);
    if (bed->history.memory != NULL) dlab_history_close(&bed->history);
    dlab_rows_free(&bed->writes, ctx->arena.memory);
    dlab_testbed_shards_close(&bed->shards);
    if (bed->store != NULL) dlab_testbed_design_close(bed->store);
    dlab_testbed_design_close(&bed->design);
    return code;
}

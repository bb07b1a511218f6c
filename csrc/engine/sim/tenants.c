/* See tenants.h. */
#include "engine/sim/tenants.h"

/* The sampler of a work, or NULL if that is off or after an error. */
static const dlab_sampler *open_work(const dlab_distribution *work, dlab_ctx *ctx)
{
    dlab_sampler *sampler = work->kind >= 0 ? dlab_alloc(ctx, 1, sizeof *sampler) : NULL;
    if (sampler == NULL || dlab_sampler_init(sampler, work, ctx->pool, 0, &ctx->arena, &ctx->err))
        return NULL;
    return sampler;
}

int dlab_fleet_open(dlab_fleet *fleet, dlab_work_costs work, dlab_ctx *ctx)
{
    const uint32_t machines = fleet->sites->servers;
    fleet->hardware = dlab_alloc(ctx, machines, sizeof *fleet->hardware);
    fleet->wires_free_at = dlab_alloc(ctx, (size_t)machines * machines, sizeof *fleet->wires_free_at);
    fleet->site_cuts = dlab_alloc(ctx, machines, sizeof *fleet->site_cuts);
    fleet->machine_cuts = dlab_alloc(ctx, machines, sizeof *fleet->machine_cuts);
    fleet->read_work = open_work(work.read, ctx);
    fleet->write_work = open_work(work.write, ctx);
    if (fleet->read_work == NULL && fleet->write_work == NULL) return ctx->err.code;
    for (uint32_t machine = 0; machine < machines && ctx->err.code == DLAB_OK; machine++) {
        dlab_hardware *hardware = &fleet->hardware[machine];
        hardware->workers = dlab_alloc(ctx, work.workers, sizeof *hardware->workers);
        hardware->worker_count = work.workers;
        dlab_stream(ctx, &hardware->work_rng, dlab_purpose_of("sim.machines.work"), machine);
    }
    return ctx->err.code;
}

int dlab_world_move_in(dlab_world *world)
{
    dlab_tenancy *tenancy = dlab_world_tenancy(world);
    if (tenancy == NULL) return DLAB_OK;
    const bool fits = world->fault_nodes == tenancy->count;
    if (fits) {
        tenancy->world = world;
        return DLAB_OK;
    }
    if (tenancy->fleet->is_shared || dlab_world_has_workers(world))
        return dlab_fail(
            &world->ctx->err, DLAB_EINVAL,
            "this design has %u servers, but shards and work need one on each of its %u machines",
            world->fault_nodes, tenancy->count);
    /* A store with a fixed number of servers keeps machines of its own. */
    world->ctx->port->tenancy = NULL;
    return DLAB_OK;
}

uint32_t dlab_tenancy_leader(const dlab_tenancy *tenancy)
{
    if (!dlab_tenancy_has_leaders(tenancy)) return DLAB_NO_NODE;
    dlab_world *world = tenancy->world;
    dlab_view view;
    dlab_world_view(world, &view);
    const uint32_t replica = world->core->leader(world->core, &view);
    return replica < tenancy->count ? tenancy->machine_of[replica] : DLAB_NO_NODE;
}

void dlab_fleet_count_leads(const dlab_fleet *fleet, uint32_t leads[DLAB_FLEET_MACHINES_MAX])
{
    memset(leads, 0, DLAB_FLEET_MACHINES_MAX * sizeof *leads);
    for (uint32_t tenant = 0; tenant < fleet->tenant_count; tenant++) {
        const uint32_t machine = dlab_tenancy_leader(&fleet->tenants[tenant]);
        if (machine != DLAB_NO_NODE && fleet->tenants[tenant].role != DLAB_TENANT_CALLER) leads[machine]++;
    }
}

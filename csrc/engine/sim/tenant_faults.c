/* The faults of shared machines (tenants.h). The fleet runs the plan. Each tenant has a copy of the plan's
 * processes, in which a fault is aimed at the tenant's replicas, and carries that out like one of its own. */
#include "engine/sim/assumptions.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/tenants.h"
#include "engine/sim/world_internal.h"

/* --- Targets */

static bool is_machine_up(const dlab_fleet *fleet, uint32_t machine)
{
    const dlab_faults *faults = &fleet->faults;
    for (const dlab_fault *fault = faults->processes; fault < faults->processes + faults->count; fault++) {
        const bool stops = fault->blow.kind == DLAB_FAULT_CRASH || fault->blow.kind == DLAB_FAULT_PAUSE;
        if (fault->active && stops && fault->blow.victim == machine) return false;
    }
    return true;
}

static uint32_t machine_with_most(const dlab_fleet *fleet, const uint32_t *leads)
{
    uint32_t most = 0;
    for (uint32_t machine = 1; machine < fleet->sites->servers; machine++)
        if (leads[machine] > leads[most]) most = machine;
    return leads[most] > 0 ? most : DLAB_NO_NODE;
}

static uint32_t leading_machine(void *self)
{
    uint32_t leads[DLAB_FLEET_MACHINES_MAX];
    dlab_fleet_count_leads(self, leads);
    return machine_with_most(self, leads);
}

static bool has_replica(const dlab_fleet *fleet, uint32_t machine)
{
    for (uint32_t tenant = 0; tenant < fleet->tenant_count; tenant++)
        if (fleet->tenants[tenant].replica_on[machine] != DLAB_NO_REPLICA) return true;
    return false;
}

/* Does this machine run a replica, and lead no more tenants than any other that does? */
static bool leads_fewest(void *self, uint32_t machine)
{
    const dlab_fleet *fleet = self;
    uint32_t leads[DLAB_FLEET_MACHINES_MAX];
    if (!is_machine_up(fleet, machine) || !has_replica(fleet, machine)) return false;
    dlab_fleet_count_leads(fleet, leads);
    for (uint32_t other = 0; other < fleet->sites->servers; other++)
        if (leads[other] < leads[machine] && is_machine_up(fleet, other) && has_replica(fleet, other))
            return false;
    return true;
}

static const char *objection_of_tenants(void *self, int32_t kind, uint32_t machine)
{
    const dlab_fleet *fleet = self;
    for (uint32_t tenant = 0; tenant < fleet->tenant_count && machine != DLAB_NO_NODE; tenant++) {
        const dlab_tenancy *tenancy = &fleet->tenants[tenant];
        if (tenancy->replica_on[machine] == DLAB_NO_REPLICA) continue;
        const char *assumption = dlab_world_objection(tenancy->world, kind, tenancy->replica_on[machine]);
        if (assumption != NULL) return assumption;
    }
    return NULL;
}

static const char *name_of_machine(void *self, uint32_t machine)
{
    const dlab_sites *sites = ((const dlab_fleet *)self)->sites;
    return dlab_site_name(sites, dlab_site_of_server(sites, machine));
}

/* --- Injecting */

static bool cuts_links(int32_t kind) { return (DLAB_FAULTS_THAT_CUT >> kind & 1) != 0; }

static bool is_link_cut(const dlab_faults *faults, uint32_t from, uint32_t to)
{
    for (const dlab_fault *fault = faults->processes; fault < faults->processes + faults->count; fault++)
        if (fault->striking && cuts_links(fault->blow.kind) && dlab_fault_affects(&fault->blow, from, to))
            return true;
    return false;
}

/* The clients at a site are cut off from a machine if all machines of that site are. */
static void update_site_cuts(dlab_fleet *fleet)
{
    const dlab_sites *sites = fleet->sites;
    for (uint32_t machine = 0; machine < sites->servers; machine++) {
        uint64_t with_machines = 0;
        uint64_t reaching = 0;
        uint64_t reached = 0;
        dlab_site_cuts cuts = { 0, 0 };
        for (uint32_t other = 0; other < sites->servers; other++) {
            const uint64_t site = UINT64_C(1) << dlab_site_of_server(sites, other);
            with_machines |= site;
            if (is_link_cut(&fleet->faults, other, machine)) cuts.to_server |= UINT64_C(1) << other;
            else reaching |= site;
            if (is_link_cut(&fleet->faults, machine, other)) cuts.from_server |= UINT64_C(1) << other;
            else reached |= site;
        }
        fleet->machine_cuts[machine] = cuts;
        fleet->site_cuts[machine] = (dlab_site_cuts){ with_machines & ~reaching, with_machines & ~reached };
    }
}

static uint32_t replica_or_none(const dlab_tenancy *tenancy, uint32_t machine)
{
    if (machine == DLAB_NO_NODE || tenancy->replica_on[machine] == DLAB_NO_REPLICA) return DLAB_NO_NODE;
    return tenancy->replica_on[machine];
}

/* A fault of machines in terms of a tenant's replicas. It has no nodes if it misses them. */
static dlab_blow aim_at_tenant(const dlab_blow *blow, const dlab_tenancy *tenancy)
{
    const uint32_t victim = replica_or_none(tenancy, blow->victim);
    const uint32_t peer = replica_or_none(tenancy, blow->peer);
    const bool lacks_peer = blow->peer != DLAB_NO_NODE && peer == DLAB_NO_NODE;
    const bool misses = dlab_fault_is_local(blow) && (victim == DLAB_NO_NODE || lacks_peer);
    return (dlab_blow){ .kind = blow->kind,
                        .nodes = misses ? 0 : tenancy->count,
                        .victim = victim,
                        .peer = peer,
                        .of_machines = blow,
                        .machine_of = tenancy->machine_of };
}

static int inject_into_tenant(const dlab_tenancy *tenancy, const dlab_fault *fault, bool begins)
{
    const dlab_fleet *fleet = tenancy->fleet;
    dlab_world *world = tenancy->world;
    const dlab_blow blow = aim_at_tenant(&fault->blow, tenancy);
    if (blow.nodes == 0 && !cuts_links(blow.kind)) return DLAB_OK;
    dlab_fault *copy = &world->faults.processes[fault - fleet->faults.processes];
    *copy = *fault;
    copy->blow = blow;
    copy->active = copy->striking = begins && blow.nodes > 0 && !dlab_fault_is_instant(blow.kind);
    world->faults.begun += begins;
    world->scheduler.now = fleet->fault_queue.now;
    if (dlab_world_take_fault(world, copy, begins)) return world->ctx->err.code;
    /* Invariants and a model's monitors look at the world after each event, and so must see this change. */
    return dlab_world_at(world, fleet->fault_queue.now, DLAB_EVENT_FAULT, 0, 0, 0);
}

static int inject_into_machines(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_fleet *fleet = self;
    dlab_ctx *ctx = faults->host.ctx;
    if (begins && fault->blow.kind == DLAB_FAULT_CRASH)
        dlab_hardware_halt(&fleet->hardware[fault->blow.victim], fleet->fault_queue.now);
    const bool has_placed_clients = fleet->sites->count > 0 || fleet->tenants[0].role == DLAB_TENANT_CALLER;
    if (has_placed_clients && cuts_links(fault->blow.kind)) update_site_cuts(fleet);
    for (uint32_t tenant = 0; tenant < fleet->tenant_count; tenant++) {
        const dlab_error *err = &fleet->tenants[tenant].world->ctx->err;
        if (inject_into_tenant(&fleet->tenants[tenant], fault, begins) == DLAB_OK) continue;
        return tenant == 0 ? err->code : dlab_fail(&ctx->err, err->code, "%s", err->text);
    }
    return dlab_step(ctx, fleet->tenant_count);
}

int dlab_fleet_take_fault(dlab_fleet *fleet)
{
    return dlab_fault_entry_apply(dlab_fault_queue_pop(&fleet->fault_queue), &fleet->faults);
}

/* --- Opening */

static int open_fleet_faults(dlab_fleet *fleet, const dlab_world *first, const dlab_fault_host *own)
{
    const dlab_fault_host host = { .self = fleet,
                                   .ctx = own->ctx,
                                   .name = own->name,
                                   .nodes = fleet->sites->servers,
                                   .kinds = own->kinds,
                                   .now = dlab_fault_queue_now,
                                   .at = dlab_fault_queue_add,
                                   .strike = inject_into_machines,
                                   .leader = own->leader != NULL ? leading_machine : NULL,
                                   .follows = leads_fewest,
                                   .objection = own->objection != NULL ? objection_of_tenants : NULL,
                                   .node_name = fleet->sites->count > 0 ? name_of_machine : NULL };
    fleet->fault_queue.ctx = own->ctx;
    return dlab_faults_open(&fleet->faults, fleet->plan, first->setup->more_faults,
                            first->setup->more_fault_count, &host);
}

int dlab_world_share_faults(dlab_world *world, const dlab_fault_host *own)
{
    const dlab_tenancy *tenancy = dlab_world_tenancy(world);
    dlab_fleet *fleet = tenancy->fleet;
    if (tenancy->role == DLAB_TENANT_STORE && world->setup->more_fault_count > 0)
        return dlab_fail(
            &world->ctx->err, DLAB_EINVAL,
            "store: rates of faults are those of the machines, so give them to the nodes in model");
    if (tenancy == fleet->tenants && open_fleet_faults(fleet, world, own)) return world->ctx->err.code;
    const dlab_faults *shared = &fleet->faults;
    dlab_fault *copies = dlab_alloc(world->ctx, shared->count, sizeof *copies);
    if (copies == NULL) return world->ctx->err.code;
    world->faults = (dlab_faults){ .host = *own,
                                   .rows = shared->rows,
                                   .row_count = shared->row_count,
                                   .durations = shared->durations,
                                   .processes = copies,
                                   .count = shared->count };
    return DLAB_OK;
}

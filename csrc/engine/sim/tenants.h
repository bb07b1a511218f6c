/* Machines that a host owns and lends to worlds through their ports (<distlab/component.h>). The machines
 * together are a fleet. Each world on it is a tenant, and each of its servers is a replica on one machine.
 *
 * Tenants never schedule each other's events. They share a processor, card, link, disk or worker by reserving
 * its time, so the host only has to run their events in the order of time. The faults of shared machines are
 * drawn once, and then strike every tenant (tenant_faults.c). */
#ifndef DISTLAB_SIM_TENANTS_H
#define DISTLAB_SIM_TENANTS_H
#include <distlab/component.h>

#include "engine/sim/faults_queue.h"
#include "engine/sim/machines.h"
#include "engine/sim/sites.h"

enum { DLAB_FLEET_MACHINES_MAX = 64, DLAB_NO_REPLICA = UINT8_MAX };

/* How the replicas on a machine use its disk. */
#define DLAB_FSYNC_SHARINGS(X)        \
    X(DLAB_FSYNCS_ONE_LOG, "one log") \
    X(DLAB_FSYNCS_IN_TURN, "in turn") \
    X(DLAB_FSYNCS_SIDE_BY_SIDE, "side by side")
enum { DLAB_FSYNC_SHARINGS(DLAB_CODE) };

typedef enum dlab_tenant_role {
    DLAB_TENANT_DESIGN, /* it serves the host's clients */
    DLAB_TENANT_CALLER, /* it does so by calling a store, which pays the work */
    DLAB_TENANT_STORE   /* it serves a caller: its group of clients k is on machine k */
} dlab_tenant_role;

typedef struct dlab_tenancy {
    dlab_tenant_role role;
    struct dlab_fleet *fleet;
    dlab_world *world;                           /* NULL until it opens */
    uint32_t count;                              /* of replicas */
    uint8_t machine_of[DLAB_FLEET_MACHINES_MAX]; /* by replica */
    uint8_t replica_on[DLAB_FLEET_MACHINES_MAX]; /* by machine; DLAB_NO_REPLICA: none */
} dlab_tenancy;

typedef struct dlab_fleet {
    dlab_fault_queue fault_queue; /* first, as faults_queue.h requires */

    /* The host sets these members before dlab_fleet_open. */
    const dlab_sites *sites; /* the map of all machines; its `servers` is their number */
    dlab_tenancy *tenants;   /* the first opens first and closes last */
    uint32_t tenant_count;
    /* False if one tenant has all machines in their order. It then keeps its own faults and clocks. */
    bool is_shared;
    int32_t fsync_sharing; /* DLAB_FSYNCS_* */
    dlab_ref plan;         /* the faults of shared machines, in the pool of the first tenant */

    dlab_hardware *hardware;
    const dlab_sampler *read_work, *write_work; /* NULL: none */
    bool has_executed;                          /* a tenant has marked a read or a write */
    int64_t *wires_free_at;                     /* [from][to] */
    dlab_site_cuts *site_cuts;                  /* by machine */
    dlab_site_cuts *machine_cuts;               /* likewise, with a bit for each machine */
    dlab_faults faults;
    /* Tenants take their steps in turn, so they share one list. It is in the arena of the tenant that first
     * needed its size, which outlives the later ones. */
    dlab_outputs outputs;
} dlab_fleet;

/* What it costs to execute operations. A distribution that is off costs nothing. */
typedef struct dlab_work_costs {
    const dlab_distribution *read, *write;
    uint32_t workers;
} dlab_work_costs;

/* Build the machines, with the host's memory and random streams. */
int dlab_fleet_open(dlab_fleet *fleet, dlab_work_costs work, dlab_ctx *ctx);

/* Enter an opening world as the tenant that its port names, if it names one. */
int dlab_world_move_in(dlab_world *world);

/* NULL if the world has machines of its own. */
static inline dlab_tenancy *dlab_world_tenancy(const dlab_world *world)
{
    return world->ctx->port != NULL ? world->ctx->port->tenancy : NULL;
}

/* NULL unless the world is a tenant of shared machines. */
static inline dlab_tenancy *dlab_world_shared_tenancy(const dlab_world *world)
{
    dlab_tenancy *tenancy = dlab_world_tenancy(world);
    return tenancy != NULL && tenancy->fleet->is_shared ? tenancy : NULL;
}

static inline bool dlab_world_has_workers(const dlab_world *world)
{
    const dlab_tenancy *tenancy = dlab_world_tenancy(world);
    return tenancy != NULL && tenancy->role != DLAB_TENANT_CALLER &&
           tenancy->fleet->hardware[0].workers != NULL;
}

static inline bool dlab_world_calls_store(const dlab_world *world)
{
    const dlab_tenancy *tenancy = dlab_world_tenancy(world);
    return tenancy != NULL && tenancy->role == DLAB_TENANT_CALLER;
}

/* The time at which the link between the machines of two replicas is free. */
static inline int64_t *dlab_tenancy_wire(const dlab_tenancy *tenancy, uint32_t from, uint32_t to)
{
    const dlab_fleet *fleet = tenancy->fleet;
    const size_t row = (size_t)tenancy->machine_of[from] * fleet->sites->servers;
    return &fleet->wires_free_at[row + tenancy->machine_of[to]];
}

/* Does the tenant's protocol have leaders? */
static inline bool dlab_tenancy_has_leaders(const dlab_tenancy *tenancy)
{
    return tenancy->world != NULL && tenancy->world->core->leader != NULL;
}

/* The machine that leads a tenant now; DLAB_NO_NODE if none does. */
uint32_t dlab_tenancy_leader(const dlab_tenancy *tenancy);

/* Count the tenants that each machine leads, without a caller. */
void dlab_fleet_count_leads(const dlab_fleet *fleet, uint32_t leads[DLAB_FLEET_MACHINES_MAX]);

/* tenant_faults.c: let a tenant's faults be those of the shared machines. `own` is what would carry out its
 * own plan. The first tenant opens the fleet's plan, and adds the rows of its model, such as crash_rate. */
int dlab_world_share_faults(dlab_world *world, const dlab_fault_host *own);

/* The time at which the next fault of shared machines begins or ends; INT64_MAX: there is none. */
static inline int64_t dlab_fleet_next_fault(const dlab_fleet *fleet)
{
    return fleet->fault_queue.pending.count > 0 ? fleet->fault_queue.pending.rows[0].key : INT64_MAX;
}

/* Begin or end that fault in all tenants, which have no earlier event left. An error is in the context of the
 * first tenant. */
int dlab_fleet_take_fault(dlab_fleet *fleet);

#endif

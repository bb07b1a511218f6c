/* What the test bed adds to the scene of its store: sites, requests, and the load of each machine.
 * With shards, only the first group records, and its servers are drawn on their machines. */
#include "engine/scene/hosting.h"
#include "engine/scene/recording.h"
#include "models/lab/testbed/internal.h"

enum { OUTCOMES_SHOWN = 4 };
static const int64_t USAGE_SPAN_NS = 100000000; /* the shortest time over which a utilisation is shown */

static uint32_t clients_of(const testbed *bed, const bed_request *request)
{
    return DLAB_FIRST_GROUP_ACTOR + request->routed.access.user % bed->design.sites.groups;
}

int dlab_testbed_scene_open(testbed *bed)
{
    dlab_scene *scene = bed->ctx->scene;
    dlab_scene_gather(scene, bed->design.sites.groups);
    const dlab_fleet *fleet = &bed->shards.fleet;
    if (fleet->is_shared) dlab_scene_place(scene, fleet->tenants[0].machine_of, fleet->tenants[0].count);
    const double failure_timeout = dlab_testbed_design_traits(&bed->design).failure_timeout;
    if (isfinite(failure_timeout)) dlab_scene_await_failover(scene, failure_timeout);
    dlab_scene_outcome(scene, "param.hosted", 0, dlab_setup_model(bed->design.fitted)->name);
    return dlab_scene_parameters(scene, bed->design.fitted, bed->ctx);
}

static bool has_many_leaders(const testbed *bed)
{
    return bed->shards.count > 1 &&
           dlab_tenancy_has_leaders(&bed->shards.fleet.tenants[bed->shards.first_shard]);
}

/* Show how many groups each machine leads. */
static void show_leads(const testbed *bed, int64_t now)
{
    dlab_scene *scene = bed->ctx->scene;
    uint32_t leads[DLAB_FLEET_MACHINES_MAX];
    if (!has_many_leaders(bed)) return;
    dlab_fleet_count_leads(&bed->shards.fleet, leads);
    for (uint32_t node = 0; node < bed->params->nodes; node++)
        dlab_scene_value(scene, now, dlab_scene_machine(scene, node), "shards_led", leads[node]);
}

void dlab_testbed_show_sites(const testbed *bed)
{
    dlab_scene *scene = bed->ctx->scene;
    const dlab_sites *map = &bed->design.sites;
    const dlab_fleet *fleet = &bed->shards.fleet;
    const char *role = fleet->is_shared ? "bystander" : "machine";
    for (uint32_t node = 0; node < bed->params->nodes; node++) {
        const uint32_t machine = dlab_scene_machine(scene, node);
        dlab_scene_actor(scene, machine, machine, "%s", role); /* unless the store has declared it */
        if (fleet->is_shared && fleet->tenants[0].replica_on[node] != DLAB_NO_REPLICA)
            dlab_scene_value(scene, 0, machine, "replica_number", fleet->tenants[0].replica_on[node]);
        if (map->count > 0)
            dlab_scene_state(scene, 0, machine, "site=%s",
                             dlab_site_name(map, dlab_site_of_server(map, node)));
    }
    for (uint32_t group = 0; group < map->groups; group++)
        dlab_scene_actor(scene, DLAB_FIRST_GROUP_ACTOR + group, DLAB_NOBODY, "clients%s%s",
                         map->count > 0 ? " site=" : "", dlab_site_name(map, dlab_site_of_group(map, group)));
    if (fleet->is_shared && bed->store == NULL)
        dlab_scene_value(scene, 0, DLAB_NOBODY, "shard_count", fleet->tenant_count);
    if (has_many_leaders(bed)) dlab_scene_value(scene, 0, DLAB_NOBODY, "shows_leaders", 1);
    show_leads(bed, 0);
}

/* Show the busiest resource of each machine since the last call. */
static void show_usage(testbed *bed, int64_t now)
{
    bed_reading reading;
    dlab_testbed_read_totals(bed, now, &reading);
    for (uint32_t node = 0; node < reading.machines; node++) {
        const bed_bottleneck busiest = dlab_testbed_busiest_of_machine(&bed->shown_reading, &reading, node);
        const uint32_t machine = dlab_scene_machine(bed->ctx->scene, node);
        dlab_scene_state(bed->ctx->scene, now, machine, "busiest=%s",
                         dlab_testbed_bottlenecks[busiest.resource]);
        dlab_scene_value(bed->ctx->scene, now, machine, "utilisation", busiest.utilisation);
    }
    show_leads(bed, now);
    bed->shown_reading = reading;
}

void dlab_testbed_show_arrival(testbed *bed, const bed_request *request)
{
    const int64_t now = request->arrived;
    dlab_scene_sample(bed->ctx->scene, now, clients_of(bed, request), "offered", 1);
    if (now - bed->shown_reading.time >= USAGE_SPAN_NS) show_usage(bed, now);
}

void dlab_testbed_show_end(const testbed *bed, const bed_request *request, bool is_stale)
{
    dlab_scene *scene = bed->ctx->scene;
    const uint32_t clients = clients_of(bed, request);
    const int64_t now = request->ended;
    const double latency = dlab_seconds(now - request->arrived);
    const char *operation = request->routed.access.writes ? "write" : "read";
    const char *outcome = is_stale ? "stale" : "answered";
    if (request->has_succeeded) {
        dlab_scene_sample(scene, now, clients, "answered", 1);
        dlab_scene_sample(scene, now, clients, "latency", latency);
    } else {
        outcome = now - request->arrived < bed->timeout ? "failed" : "timeout";
        dlab_scene_sample(scene, now, clients, "failed", 1);
        dlab_scene_event(scene, now, clients, DLAB_NOBODY, "request fails operation=%s outcome=%s", operation,
                         outcome);
    }

    const dlab_place outcomes = DLAB_PLACE("outcomes", DLAB_NOBODY);
    const dlab_sites *map = &bed->design.sites;
    const uint32_t site = dlab_site_of_group(map, clients - DLAB_FIRST_GROUP_ACTOR);
    dlab_scene_remove(scene, now, outcomes, (int64_t)bed->ended - OUTCOMES_SHOWN, DLAB_ITEM_LEFT);
    dlab_scene_put(scene, now, outcomes, bed->ended,
                   "request serial=%u operation=%s outcome=%s latency=%.3g placed=%d origin=%s",
                   request->number + 1, operation, outcome, latency, map->count > 0,
                   dlab_site_name(map, site));
}

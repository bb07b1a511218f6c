/* See component.h. */
#include "components/raft/component.h"

#include "components/raft/connections.h"
#include "components/raft/internal.h"
#include "components/raft/lost.h"
#include "components/raft/probe.h"
#include "engine/containers/rows.h"
#include "engine/protocol/log_growth.h"
#include "engine/protocol/server_choice.h"
#include "engine/sim/world_enlarge.h"

int dlab_raft_component_check(const dlab_raft_driver_params *driver, const dlab_demand *demand,
                              dlab_error *err)
{
    if (isfinite(driver->leader_crash) || driver->stop_at_leader)
        return dlab_fail(err, DLAB_EINVAL,
                         "leader_crash and stop_at_leader are an experiment on Raft alone: give the %s a "
                         "fault such as kind=crash, node=%s",
                         demand->terms != NULL ? "test bed" : "graph",
                         demand->terms != NULL ? "leader" : "db.leader");
    return DLAB_OK;
}

static int begin_component(void *arg, dlab_world *world)
{
    dlab_raft_component *component = arg;
    if (dlab_raft_driver_begin(&component->driver, world)) return world->ctx->err.code;
    /* Scan twice: the first scan finds the leader, and the second finds that the logs agree. */
    dlab_raft_monitor_leader(&component->driver.monitor, world);
    dlab_raft_monitor_leader(&component->driver.monitor, world);
    return DLAB_OK;
}

static void measure_component_from(void *arg, dlab_world *world, int64_t from)
{
    dlab_raft_monitor *monitor = &((dlab_raft_component *)arg)->driver.monitor;
    (void)world;
    monitor->from = monitor->outage.from = from;
}

/* The trial's output hook: pass the output to the driver, and record the effect of a write that is
 * applied. */
static int handle_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_raft_component *component = arg;
    if (dlab_raft_driver_output(&component->driver, world, node, output)) return world->ctx->err.code;
    if (output->kind != DLAB_APPLY || output->message.kind != DLAB_RAFT_OP_WRITE) return DLAB_OK;
    return dlab_raft_effects_execute(&component->effects, dlab_world_state(world, node),
                                     dlab_raft_applied_index(&output->message));
}

/* After each event, record what the acting server has applied, and adopt the log of a new serving leader.
 * Leaders are compared by node and not by term, because terms begin again after a loss of disks. */
static bool follow_leader(void *arg, dlab_world *world)
{
    dlab_raft_component *component = arg;
    const dlab_raft_outage *outage = &component->driver.monitor.outage;
    (void)dlab_raft_driver_after(&component->driver, world);
    if (world->actor < component->driver.raft->servers)
        dlab_raft_effects_follow(&component->effects, world->actor);
    if (outage->server == component->leader) return false;
    component->leader = outage->server;
    if (component->leader != 0)
        dlab_raft_effects_adopt(&component->effects, dlab_world_state(world, component->leader - 1));
    return false;
}

/* The hook after each event for clients that know the members, and so leave a server alone until it joins. */
static bool follow_leader_and_members(void *arg, dlab_world *world)
{
    const dlab_raft_driver *driver = arg;
    if (driver->monitor.leader != 0)
        dlab_raft_connections_follow_members(driver->raft, world, driver->monitor.leader - 1);
    return follow_leader(arg, world);
}

/* --- Logs that grow */

void dlab_raft_component_fit_logs(dlab_raft *cluster, const dlab_demand *demand)
{
    enum { REMEMBERED_MIN = 512 };
    const dlab_raft_params *params = &cluster->p;
    /* Rot can strike every slot, and initial logs are written before the first event. */
    if (cluster->disks_may_rot || params->initial_logs.divergence > 0 ||
        params->initial_logs.rival_entries > 0)
        return;
    const double logged_reads = params->read_mode == DLAB_RAFT_READ_LOG_MODE ? demand->read_rate : 0;
    const double entries = (demand->write_rate + logged_reads) * demand->duration;
    dlab_raft_store_slots(cluster, dlab_log_slots_for(entries, cluster->log_slots));
    if (cluster->stored_slots < cluster->log_slots && entries < REMEMBERED_MIN)
        cluster->remembered = REMEMBERED_MIN;
}

static int enlarge_logs(dlab_raft_component *component, dlab_world *world, uint32_t slots)
{
    dlab_raft *cluster = component->cluster;
    dlab_raft_monitor *monitor = &component->driver.monitor;
    const dlab_raft before = *cluster;
    void *old_states[DLAB_RAFT_SERVERS_MAX];
    for (uint32_t node = 0; node < cluster->servers; node++) old_states[node] = dlab_world_state(world, node);
    int64_t *put_at = dlab_rows_enlarge(monitor->put_at, before.stored_slots, slots, sizeof *put_at,
                                        &world->ctx->arena, &world->ctx->err);
    if (put_at == NULL) return world->ctx->err.code;
    monitor->put_at = put_at;
    dlab_raft_store_slots(cluster, slots);
    component->core->durable = cluster->durable;
    component->core->state_bytes = cluster->state_bytes;
    if (dlab_world_enlarge(world, before.durable)) return world->ctx->err.code;

    /* The chain has grown into the windows, which move to their new places. */
    for (uint32_t node = 0; node < cluster->servers; node++) {
        const raft old = raft_open(&before, node, old_states[node], NULL, NULL);
        const raft server = raft_open(cluster, node, dlab_world_state(world, node), NULL, NULL);
        memset(server.chain + before.stored_slots, 0, before.state_bytes - before.windows_offset);
        for (uint32_t peer = 0; peer < cluster->servers; peer++)
            memcpy(raft_window(&server, peer), raft_window(&old, peer),
                   before.window_stride * sizeof(dlab_raft_flight));
    }
    return DLAB_OK;
}

static __attribute__((noinline)) int check_space(dlab_raft_component *component, dlab_world *world)
{
    const dlab_raft *cluster = component->cluster;
    uint32_t last = 0;
    if (cluster->stored_slots == cluster->log_slots) return DLAB_OK;
    for (uint32_t node = 0; node < cluster->servers; node++) {
        const dlab_raft_live *live = dlab_raft_live_of(cluster, dlab_world_state(world, node));
        if (live->last > last) last = live->last;
    }
    const uint32_t slots = dlab_log_slots_needed(world, last, cluster->stored_slots, cluster->log_slots);
    return slots > cluster->stored_slots ? enlarge_logs(component, world, slots) : DLAB_OK;
}

/* The hook after each event while the logs may have to grow. */
static bool keep_space(void *arg, dlab_world *world)
{
    dlab_raft_component *component = arg;
    if (++component->events % DLAB_LOG_CHECK_EVENTS == 0 && check_space(component, world)) return true;
    return component->after(arg, world);
}

/* --- Attaching and ending */

static bool has_serving_leader(void *arg, dlab_world *world, uint32_t key)
{
    const dlab_raft_driver *driver = arg;
    (void)world;
    (void)key;
    return driver->monitor.outage.server != 0;
}

void dlab_raft_component_attach(dlab_raft_component *component, dlab_trial *trial)
{
    component->effects = (dlab_raft_effects){ .raft = component->driver.raft, .trial = trial };
    trial->begin = begin_component;
    trial->on_output = handle_output;
    trial->after = follow_leader;
    trial->component.measure_from = measure_component_from;
    trial->component.probe = &dlab_raft_probe;
    trial->component.takes_write = has_serving_leader;

    const dlab_raft *cluster = component->driver.raft;
    const uint32_t outsiders = ((UINT32_C(1) << cluster->servers) - 1) & ~cluster->members.voters;
    if (outsiders != 0 && component->driver.ctx->port->demand.from_sites) {
        cluster->clients.choice->absent = outsiders;
        trial->after = follow_leader_and_members;
    }
    component->after = trial->after;
    if (cluster->stored_slots < cluster->log_slots) trial->after = keep_space;
}

int dlab_raft_component_end(dlab_raft_component *component)
{
    const dlab_world *world = component->driver.world;
    /* Without a serving leader, the log that would win the next election decides which writes remain. */
    void *surviving_state = component->leader != 0 ? dlab_world_state(world, component->leader - 1)
                                                   : dlab_raft_most_up_to_date(component->driver.raft, world);
    if (surviving_state != NULL) dlab_raft_effects_adopt(&component->effects, surviving_state);
    return world->ctx->err.code;
}

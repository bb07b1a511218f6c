/* See machines.h. */
#include "engine/sim/machines.h"

#include "engine/base/assertion.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/tenants.h"
#include "engine/sim/workers.h"
#include "engine/sim/world_cards.h"

/* A flow's turn on a card lasts TURN_NS, or the time of one packet if that is longer. */
enum { TURN_NS = 250000, PACKET_BYTES = 1500 };

/* The queues of all machines together must stay below the world's limit of messages. */
enum { QUEUE_MAX = 1 << 16, ALL_QUEUES_MAX = DLAB_FLIGHTS_MAX / 4 };

/* Whether a cost sets a limit. Both 0 and infinity mean no limit, so a zeroed dlab_costs has none. */
static bool is_limit(double value) { return value > 0 && isfinite(value); }

/* Set up the processing time, if there is one. Servers and services pay it, and clients do not. */
static int open_processors(dlab_world *world, const dlab_distribution *processing)
{
    const dlab_world_setup *setup = world->setup;
    world->processes = processing != NULL && processing->kind >= 0;
    if (!world->processes) return DLAB_OK;
    for (uint32_t node = 0; node < world->core->nodes; node++)
        world->nodes[node].processes =
            node < world->fault_nodes || node >= world->core->nodes - setup->services;
    return dlab_sampler_init(&world->processing, processing, world->ctx->pool, 0, &world->ctx->arena,
                             &world->ctx->err);
}

/* Put a server on its machine: that of its host, or a new one. */
static int install_server(dlab_world *world, uint32_t server)
{
    const dlab_tenancy *tenancy = dlab_world_tenancy(world);
    dlab_machine_state *state = &world->machines->at[server];
    state->hardware = tenancy != NULL ? &tenancy->fleet->hardware[tenancy->machine_of[server]]
                                      : dlab_alloc(world->ctx, 1, sizeof *state->hardware);
    if (state->hardware == NULL) return world->ctx->err.code;
    for (int direction = 0; direction < DLAB_DIRECTIONS; direction++)
        state->card[direction].wire = &state->hardware->wires[direction];
    world->nodes[server].has_card = world->has_cards;
    if (world->disks == NULL) return DLAB_OK;

    dlab_disk *disk = &world->disks[server];
    const dlab_costs *costs = world->setup->costs;
    if (costs != NULL && is_limit(costs->fsync_bytes)) disk->fsync_bytes = costs->fsync_bytes;
    if (tenancy == NULL) return DLAB_OK;
    const dlab_fleet *fleet = tenancy->fleet;
    if (fleet->fsync_sharing == DLAB_FSYNCS_IN_TURN) disk->device_free_at = &state->hardware->device_free_at;
    world->shares_logs = fleet->fsync_sharing == DLAB_FSYNCS_ONE_LOG && fleet->is_shared;
    if (world->shares_logs) disk->shared_queue = &state->hardware->log;
    return DLAB_OK;
}

int dlab_world_open_machines(dlab_world *world)
{
    const dlab_costs *costs = world->setup->costs;
    const dlab_distribution *processing = costs != NULL ? &costs->processing : world->setup->processing;
    const uint32_t count = world->fault_nodes;
    if (open_processors(world, processing)) return world->ctx->err.code;
    world->has_cards = costs != NULL && is_limit(costs->node_bandwidth);
    const bool has_costs = costs != NULL && (world->processes || world->has_cards || world->disks != NULL);
    if (!has_costs && !dlab_world_has_workers(world) && dlab_world_shared_tenancy(world) == NULL)
        return DLAB_OK;
    dlab_machines *machines = dlab_alloc(world->ctx, 1, sizeof *machines + count * sizeof *machines->at);
    if (machines == NULL) return world->ctx->err.code;
    world->machines = machines;
    machines->processing = processing;
    machines->queue_max = (uint32_t)fmin(QUEUE_MAX, ALL_QUEUES_MAX / count);
    for (uint32_t server = 0; server < count; server++)
        if (install_server(world, server)) return world->ctx->err.code;
    if (world->has_cards) {
        machines->ns_per_byte = 1e9 / costs->node_bandwidth;
        machines->turn_ns = (int64_t)fmax(TURN_NS, PACKET_BYTES * machines->ns_per_byte);
    }
    if (world->has_cards || dlab_world_has_workers(world))
        machines->body = dlab_alloc(world->ctx, (size_t)world->core->body_max + 1, 1);
    return world->ctx->err.code;
}

static int64_t work_done(const dlab_meter *meter, int64_t now)
{
    return meter->total_ns - dlab_meter_backlog(meter, now);
}

static int64_t bounded_ns(double ns) { return ns < (double)DLAB_TIME_MAX ? (int64_t)ns : DLAB_TIME_MAX; }

/* The time that each resource of a machine needs for the work that it has. */
static void measure_backlogs(const dlab_world *world, int64_t now, uint32_t machine, int64_t *backlog_ns)
{
    const dlab_machine_state *state = &world->machines->at[machine];
    const dlab_node *node = &world->nodes[machine];
    double processor = (double)dlab_meter_backlog(&state->hardware->processor, now);
    /* The inbox of a paused node does not wait for its processor. */
    if (node->processes && node->status == DLAB_NODE_UP)
        processor += node->waiting * node->slow * 1e9 *
                     dlab_distribution_mean(world->machines->processing, world->ctx->pool);
    backlog_ns[DLAB_RESOURCE_PROCESSOR] = bounded_ns(processor);
    backlog_ns[DLAB_RESOURCE_NETWORK_CARD] =
        bounded_ns(fmax(state->card[DLAB_SENDING].waiting_ns, state->card[DLAB_RECEIVING].waiting_ns));
    backlog_ns[DLAB_RESOURCE_DISK] = dlab_meter_backlog(&state->hardware->fsyncs, now);
}

bool dlab_world_usage(const dlab_world *world, int64_t now, uint32_t machine, dlab_usage *usage)
{
    if (world->paths != NULL && machine < world->fault_nodes) dlab_paths_report(world, now, machine, usage);
    if (!dlab_world_is_machine(world, machine)) return machine < world->fault_nodes;
    const dlab_machine_state *state = &world->machines->at[machine];
    usage->processing_ns = work_done(&state->hardware->processor, now);
    usage->sending_ns = work_done(state->card[DLAB_SENDING].wire, now);
    usage->receiving_ns = work_done(state->card[DLAB_RECEIVING].wire, now);
    usage->disk_ns = work_done(&state->hardware->disk, now);
    usage->fsync_ns = work_done(&state->hardware->fsyncs, now);
    measure_backlogs(world, now, machine, usage->backlog_ns);
    dlab_workers_report(state->hardware, now, usage);
    return true;
}

void dlab_world_count_write(dlab_world *world, uint32_t machine, const dlab_output *write, int64_t done_at)
{
    DLAB_ASSERT(world->disks != NULL && dlab_world_is_machine(world, machine));
    const dlab_disk *disk = &world->disks[machine];
    dlab_meter *meter = &dlab_hardware_of(world, machine)->disk;
    dlab_meter *fsyncs = &dlab_hardware_of(world, machine)->fsyncs;
    const int64_t now = dlab_world_now(world);

    /* A disk never rests while a write waits, so it is busy from now until done_at. */
    const int64_t further_ns = done_at - now - dlab_meter_backlog(fsyncs, now);
    if (further_ns > 0) (void)dlab_meter_add(fsyncs, now, further_ns);

    double work_ns = (double)(done_at - now - dlab_meter_backlog(meter, now));

    /* With group commit, a write takes only its share of an fsync's bandwidth. That also holds if its node
     * waits, because a node that batches would write more with the same fsync. */
    if (disk->p->group_commit)
        work_ns = fmin(work_ns, write->message.wire / disk->fsync_bytes * disk->latency_ns);
    if (work_ns > 0) (void)dlab_meter_add(meter, now, (int64_t)(work_ns + 0.5));
}

/* Drop the work that a resource has accepted but not done by `now`. */
static void abandon_work(dlab_meter *meter, int64_t now)
{
    *meter = (dlab_meter){ .free_at = now, .total_ns = work_done(meter, now) };
}

void dlab_hardware_halt(dlab_hardware *hardware, int64_t now)
{
    abandon_work(&hardware->processor, now);
    abandon_work(&hardware->disk, now);
    abandon_work(&hardware->fsyncs, now);
    hardware->log.busy_until = hardware->log.batch_until = 0;
    hardware->device_free_at = 0;
    dlab_workers_halt(hardware, now);
}

void dlab_world_halt_machine(dlab_world *world, uint32_t machine)
{
    if (dlab_world_shared_tenancy(world) == NULL)
        dlab_hardware_halt(dlab_hardware_of(world, machine), dlab_world_now(world));
    (void)dlab_world_release_answers(world, machine);
    world->machines->at[machine].taken_in = 0;
    dlab_world_empty_card(world, machine, DLAB_DROP_DOWN);
}

void dlab_world_note_overflow(dlab_world *world, uint32_t machine, const char *resource)
{
    if (world->machines->has_overflowed) return;
    world->machines->has_overflowed = true;
    dlab_happened(world->ctx, "messages:overload", 1,
                  "%u messages waited for the %s of node %u, so it dropped further ones",
                  world->machines->queue_max, resource, machine);
}

dlab_machine_backlog dlab_world_backlog(const dlab_world *world, int64_t now)
{
    dlab_machine_backlog longest = { 0, 0 };
    for (uint32_t machine = 0; dlab_world_is_machine(world, machine); machine++) {
        const dlab_machine_state *state = &world->machines->at[machine];
        for (int direction = 0; direction < DLAB_DIRECTIONS; direction++)
            longest.card = fmax(longest.card, state->card[direction].waiting_ns * 1e-9);
        if (is_limit(world->setup->costs->fsync_bytes))
            longest.disk = fmax(longest.disk, dlab_seconds(dlab_meter_backlog(&state->hardware->disk, now)));
    }
    return longest;
}

bool dlab_world_lift_limits(dlab_world *world)
{
    if (world->machines == NULL) return false;
    world->has_cards = false;
    for (uint32_t machine = 0; machine < world->fault_nodes; machine++) {
        dlab_world_empty_card(world, machine, DLAB_DROP_QUEUE);
        world->nodes[machine].has_card = false;
        if (world->disks != NULL) world->disks[machine].fsync_bytes = INFINITY;
    }
    return is_limit(world->setup->costs->node_bandwidth) || is_limit(world->setup->costs->fsync_bytes);
}

bool dlab_world_is_next_expired(dlab_world *world, uint32_t node)
{
    const dlab_event *event = &world->inbox[world->nodes[node].inbox_first].event;
    if (event->kind != DLAB_EVENT_DELIVER) return false;
    dlab_flight *flight = dlab_world_flight(world, dlab_event_flight(event));
    flight->message.body = dlab_world_body(world, flight);
    return world->machines->is_expired(&flight->message,
                                       dlab_clock_wall(&world->nodes[node].clock, world->scheduler.now));
}

/* See run.h. */
#include "models/consensus/coordination_service/run.h"

#include "engine/containers/rows.h"
#include "models/consensus/coordination_service/internal.h"

enum { EVENT_PAUSE = DLAB_EVENT_MODEL, EVENT_WAKE, EVENT_CUT, EVENT_REJOIN };

int dlab_coordination_service_driver_open(dlab_coordination_service_driver *driver)
{
    const uint32_t clients = driver->config->clients;
    dlab_ctx *ctx = driver->ctx;
    driver->rngs = dlab_alloc(ctx, clients, sizeof *driver->rngs);
    driver->wanted_at = dlab_alloc(ctx, clients, sizeof *driver->wanted_at);
    driver->finished_rounds = dlab_alloc(ctx, clients, sizeof *driver->finished_rounds);
    driver->ended = dlab_alloc(ctx, clients, sizeof *driver->ended);
    driver->given_up = dlab_alloc(ctx, clients, sizeof *driver->given_up);
    driver->learned = dlab_alloc(ctx, clients, sizeof *driver->learned);
    driver->waits = dlab_alloc(ctx, clients, sizeof *driver->waits);
    driver->released_at = driver->overlap_since = -1;
    if (ctx->err.code || dlab_sampler_init_optional(&driver->pause, &driver->pauses->client_pause, ctx->pool,
                                                    &ctx->arena, &ctx->err))
        return ctx->err.code;
    for (uint32_t i = 0; i < clients; i++)
        dlab_stream(ctx, &driver->rngs[i], dlab_purpose_of("consensus.keeper.pauses"), i);
    if (driver->pauses->client_partition_rate == 0) return DLAB_OK;
    driver->partition_rngs = dlab_alloc(ctx, clients, sizeof *driver->partition_rngs);
    if (ctx->err.code || dlab_sampler_init_optional(&driver->partition, &driver->pauses->client_partition,
                                                    ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    for (uint32_t i = 0; i < clients; i++)
        dlab_stream(ctx, &driver->partition_rngs[i], dlab_purpose_of("consensus.keeper.partitions"), i);
    return DLAB_OK;
}

/* --- Pauses and partitions of clients, and closed connections */

/* Schedule a client's next pause or partition after an exponential time with this rate. */
static int schedule_client_event(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t event,
                                 uint32_t client, dlab_rng *rng, double rate)
{
    const double gap = dlab_rng_exponential(rng) / rate;
    const int64_t at = dlab_world_now(world) + dlab_ns(gap < 1e6 ? gap : 1e6);
    return dlab_world_at(world, at, event, driver->config->raft.servers + client, 0, 0);
}

static int plan_pause(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t client)
{
    return schedule_client_event(driver, world, EVENT_PAUSE, client, &driver->rngs[client],
                                 driver->pauses->client_pause_rate);
}

static int plan_partition(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t client)
{
    return schedule_client_event(driver, world, EVENT_CUT, client, &driver->partition_rngs[client],
                                 driver->pauses->client_partition_rate);
}

/* Begin or end holding back the messages between a client and all servers. */
static int set_partition(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t node,
                         bool begins)
{
    const uint32_t client = node - driver->config->raft.servers;
    dlab_world_tell(world, begins ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, DLAB_FAULT_ISOLATE, node,
                    DLAB_NO_NODE, 0, 0, 0);
    for (uint32_t i = 0; i < driver->config->raft.servers; i++) {
        dlab_net_clog(&world->net, node, i, begins ? 1 : -1);
        dlab_net_clog(&world->net, i, node, begins ? 1 : -1);
        if (!begins && (dlab_world_unclog(world, node, i) || dlab_world_unclog(world, i, node))) break;
    }
    if (driver->ctx->err.code) return driver->ctx->err.code;
    if (dlab_recording(driver->ctx)) {
        dlab_scene_event(driver->ctx->scene, dlab_world_now(world), node, DLAB_NOBODY, "%s",
                         begins ? "unreachable" : "reachable");
        dlab_scene_own_fault(driver->ctx->scene, dlab_world_now(world), node, "isolate", begins);
    }
    driver->metrics->client_partitions += !begins && !driver->is_over;
    if (!begins) return plan_partition(driver, world, client);
    const int64_t length = dlab_sample_wait(&driver->partition, &driver->partition_rngs[client]);
    return dlab_world_at(world, dlab_world_now(world) + length, EVENT_REJOIN, node, 0, 0);
}

/* The operating system closes the connections of a process that dies, and refuses new ones until it is back.
 * All other nodes learn of the crash, and of the restart, one message delay later. */
static int announce_crashes(dlab_coordination_service_driver *driver, dlab_world *world)
{
    for (uint32_t i = 0; i < driver->config->raft.servers; i++) {
        const bool down = world->nodes[i].status == DLAB_NODE_DOWN;
        if (down == ((driver->down >> i & 1u) != 0)) continue;
        driver->down ^= 1u << i;
        for (uint32_t node = 0; node < world->core->nodes; node++)
            if (node != i && dlab_world_request(world, node, dlab_world_later(world, driver->delay), 0,
                                                down ? DLAB_COORDINATION_SERVICE_PORT_CLOSED
                                                     : DLAB_COORDINATION_SERVICE_PORT_OPEN,
                                                i, 0))
                return driver->ctx->err.code;
    }
    return DLAB_OK;
}

/* Tell a client that a server has accepted its TCP connection. The operating system does so even while the
 * server's process is paused. */
static int accept_socket(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t node,
                         uint32_t server)
{
    const dlab_link *forward = dlab_net_link(&world->net, node, server),
                    *back = dlab_net_link(&world->net, server, node);
    if (world->nodes[server].status == DLAB_NODE_DOWN || forward->cut || forward->clogged || back->cut ||
        back->clogged)
        return DLAB_OK;
    return dlab_world_request(world, node, dlab_world_later(world, driver->delay), 0,
                              DLAB_COORDINATION_SERVICE_PORT_OPEN, server, 0);
}

int dlab_coordination_service_driver_begin(void *arg, dlab_world *world)
{
    dlab_coordination_service_driver *driver = arg;
    for (uint32_t i = 0; driver->pauses->client_pause_rate > 0 && i < driver->config->clients; i++)
        if (plan_pause(driver, world, i)) return driver->ctx->err.code;
    for (uint32_t i = 0; driver->partition_rngs != NULL && i < driver->config->clients; i++)
        if (plan_partition(driver, world, i)) return driver->ctx->err.code;
    return DLAB_OK;
}

static int apply_client_fault(dlab_coordination_service_driver *driver, dlab_world *world,
                              const dlab_event *event)
{
    const uint32_t client = event->node - driver->config->raft.servers;
    if (event->kind >= EVENT_CUT) return set_partition(driver, world, event->node, event->kind == EVENT_CUT);
    if (event->kind == EVENT_WAKE)
        return dlab_world_wake(world, event->node) ? driver->ctx->err.code
                                                   : plan_pause(driver, world, client);
    const int64_t length = dlab_sample_wait(&driver->pause, &driver->rngs[client]);
    if (dlab_world_pause(world, event->node)) return driver->ctx->err.code;
    return dlab_world_at(world, dlab_world_now(world) + length, EVENT_WAKE, event->node, 0, 0);
}

/* Apply a pause or a partition. After a model's event the world checks the invariants of all nodes; with many
 * clients, restrict that to the client concerned. */
int dlab_coordination_service_driver_event(void *arg, dlab_world *world, const dlab_event *event)
{
    dlab_coordination_service_driver *driver = arg;
    const int code = apply_client_fault(driver, world, event);
    if (driver->config->clients > DLAB_COORDINATION_SERVICE_FEW_CLIENTS) world->actor = event->node;
    return code;
}

/* --- What is measured */

/* Does the recipe allow only one holder at a time? */
static bool is_exclusive(const dlab_coordination_service_driver *driver)
{
    return driver->config->params.recipe <= DLAB_COORDINATION_SERVICE_RECIPE_LEADER;
}

static void record_duration(dlab_histogram *histogram, int64_t ns)
{
    dlab_histogram_record(histogram, ns > 0 ? ns : 0);
}

static void count_finished_round(dlab_coordination_service_driver *driver, uint32_t client)
{
    driver->metrics->finished += ++driver->finished_rounds[client] == driver->config->params.rounds &&
                                 driver->config->params.recipe != DLAB_COORDINATION_SERVICE_RECIPE_LEADER;
}

/* Candidates for leadership are meant to wait for as long as the leader lives, so they are not followed. */
static void begin_wait(dlab_coordination_service_driver *driver, int64_t now, uint32_t client)
{
    driver->wanted_at[client] = now;
    if (driver->config->params.recipe == DLAB_COORDINATION_SERVICE_RECIPE_LEADER) return;
    driver->waiting += !driver->waits[client];
    driver->waits[client] = true;
}

static void end_wait(dlab_coordination_service_driver *driver, int64_t now, uint32_t client)
{
    record_duration(&driver->metrics->acquire_latency, now - driver->wanted_at[client]);
    driver->metrics->unanswered.den++;
    driver->waiting -= driver->waits[client];
    driver->waits[client] = false;
}

/* A client gets its turn after the measurement. If its recipe has no queue, it begins no further round,
 * because it could go on winning against a waiting client without end. */
static void follow_hold(dlab_coordination_service_driver *driver, dlab_world *world, uint32_t node)
{
    const dlab_coordination_service *service = driver->config;
    const uint32_t client = node - service->raft.servers;
    if (driver->waits[client]) end_wait(driver, dlab_world_now(world), client);
    if (service->params.recipe < DLAB_COORDINATION_SERVICE_RECIPE_CAS) return;
    char *state = dlab_world_state(world, node);
    dlab_coordination_service_client *winner = (void *)(state + service->client_offset);
    winner->phase = DLAB_COORDINATION_SERVICE_DONE;
}

static void count_hold(dlab_coordination_service_driver *driver, int64_t now, uint32_t client)
{
    driver->metrics->acquired++;
    if (driver->config->params.recipe >= DLAB_COORDINATION_SERVICE_RECIPE_CAS)
        count_finished_round(driver, client); /* these recipes have no release */
    end_wait(driver, now, client);
    if (!is_exclusive(driver)) return;
    if (driver->holders == 0 && driver->released_at >= 0)
        record_duration(&driver->metrics->handoff, now - driver->released_at);
    if (++driver->holders == 2) driver->overlap_since = now;
    if (dlab_recording(driver->ctx))
        dlab_scene_value(driver->ctx->scene, now, DLAB_NOBODY, "holders", (double)driver->holders);
}

static void count_release(dlab_coordination_service_driver *driver, int64_t now, uint32_t client)
{
    count_finished_round(driver, client);
    if (!is_exclusive(driver)) return;
    driver->holders--;
    if (driver->holders == 0) driver->released_at = now;
    if (driver->holders != 1 || driver->overlap_since < 0) return;
    driver->metrics->two_holders += (double)(now - driver->overlap_since) * 1e-9;
    driver->overlap_since = -1;
}

/* Count an expired session. Every server reports it, so repeats are ignored. */
static void count_expired_session(dlab_coordination_service_driver *driver, const dlab_world *world,
                                  uint32_t node, uint32_t session)
{
    const uint32_t client = node - driver->config->raft.servers;
    if (session <= driver->ended[client]) return;
    driver->ended[client] = session;
    driver->metrics->expired_sessions++;
    if (dlab_recording(driver->ctx))
        dlab_scene_event(driver->ctx->scene, dlab_world_now(world), node, DLAB_NOBODY, "expires");
    driver->metrics->false_expiries +=
        world->nodes[node].status != DLAB_NODE_DOWN &&
        (dlab_coordination_service_client_of(driver->config, dlab_world_state(world, node))->session ==
             session ||
         driver->given_up[client] == session);
}

/* Record when a revision of the value was first written. Every server reports it, so repeats are ignored. */
static void record_change(dlab_coordination_service_driver *driver, int64_t now, uint32_t revision)
{
    if (revision <= driver->written) return;
    if (revision >= driver->revisions) {
        const size_t capacity = 2 * (size_t)revision + 64;
        int64_t *enlarged = dlab_rows_enlarge(driver->written_at, driver->revisions, capacity,
                                              sizeof *enlarged, &driver->ctx->arena, &driver->ctx->err);
        if (enlarged == NULL) return;
        driver->written_at = enlarged;
        driver->revisions = capacity;
    }
    driver->written = revision;
    driver->written_at[revision] = now;
}

/* A client has learned the value of `revision` from an event that covers `changes` changes. Its first read
 * and revisions that it already knew add nothing to update_lag. */
static void count_learned_value(dlab_coordination_service_driver *driver, int64_t now, uint32_t client,
                                uint32_t changes, uint32_t revision)
{
    const uint32_t known_revision = driver->learned[client];
    /* One message of a stream can hold several events. */
    driver->metrics->notifications +=
        changes > 1 ? (changes - 1) * (int64_t)dlab_coordination_service_watchers(driver->config, client) : 0;
    driver->learned[client] = revision;
    /* Record the lag of every change that the client had missed. */
    for (uint32_t missed = known_revision + 1;
         known_revision > 0 && missed <= revision && missed <= driver->written; missed++)
        record_duration(&driver->metrics->update_lag, now - driver->written_at[missed]);
}

int dlab_coordination_service_driver_output(void *arg, dlab_world *world, uint32_t node,
                                            const dlab_output *output)
{
    dlab_coordination_service_driver *driver = arg;
    const int64_t now = dlab_world_now(world);
    const uint32_t client = node - driver->config->raft.servers;
    const uint32_t note = output->kind == DLAB_NOTE ? output->message.kind : UINT32_MAX;
    if (note == DLAB_COORDINATION_SERVICE_NOTE_SOCKET)
        return accept_socket(driver, world, node, socket_server(&output->message));
    if (driver->is_over) {
        if (note == DLAB_COORDINATION_SERVICE_NOTE_HOLDS) follow_hold(driver, world, node);
        return DLAB_OK;
    }
    if (output->kind == DLAB_APPLY && output->message.kind == DLAB_COORDINATION_SERVICE_LEARNS)
        count_learned_value(driver, now, client, learned_changes(&output->message),
                            observed_revision(&output->message));
    if (output->kind == DLAB_APPLY && output->message.kind == DLAB_COORDINATION_SERVICE_SEES_BOTH) {
        driver->metrics->torn_reads.num += is_torn_read(&output->message);
        driver->metrics->torn_reads.den++;
    }
    switch (note) {
    case DLAB_COORDINATION_SERVICE_NOTE_WANTS: begin_wait(driver, now, client); break;
    case DLAB_COORDINATION_SERVICE_NOTE_HOLDS: count_hold(driver, now, client); break;
    case DLAB_COORDINATION_SERVICE_NOTE_RELEASES: count_release(driver, now, client); break;
    case DLAB_COORDINATION_SERVICE_NOTE_WOKEN:
        driver->metrics->notifications += dlab_coordination_service_watchers(driver->config, client);
        break;
    case DLAB_COORDINATION_SERVICE_NOTE_LOST:
        driver->given_up[client] = message_session(&output->message);
        break;
    case DLAB_COORDINATION_SERVICE_NOTE_TRIES: driver->metrics->attempts++; break;
    case DLAB_COORDINATION_SERVICE_NOTE_LISTS: driver->metrics->relists++; break;
    case DLAB_COORDINATION_SERVICE_NOTE_REFUSED: driver->metrics->refused_writes++; break;
    case DLAB_COORDINATION_SERVICE_NOTE_ENDS:
        count_expired_session(driver, world, ended_client(&output->message), ended_session(&output->message));
        break;
    case DLAB_COORDINATION_SERVICE_NOTE_CHANGES:
        record_change(driver, now, observed_revision(&output->message));
        break;
    default: break;
    }
    return DLAB_OK;
}

/* Count elections: each new term that has a leader is one. */
static void count_elections(dlab_coordination_service_driver *driver, dlab_world *world)
{
    const dlab_raft *raft = &driver->config->raft;
    for (uint32_t i = 0; i < raft->servers; i++) {
        const void *state = dlab_world_state(world, i);
        const uint32_t term = dlab_raft_hard_of(state)->term;
        if (term <= driver->term || dlab_raft_live_of(raft, state)->role != DLAB_RAFT_ROLE_LEADER) continue;
        driver->term = term;
        driver->metrics->elections += dlab_world_now(world) >= driver->from;
        dlab_faults_failed_over(&world->faults);
    }
}

/* Returns true, which ends the run, when all clients have finished their rounds. */
bool dlab_coordination_service_driver_after(void *arg, dlab_world *world)
{
    dlab_coordination_service_driver *driver = arg;
    if (!driver->is_over) count_elections(driver, world);
    if (driver->config->zab && announce_crashes(driver, world)) return true;
    if (dlab_recording(driver->ctx)) dlab_coordination_service_show_tree(driver, world);
    return driver->metrics->finished == driver->config->clients;
}

uint64_t dlab_coordination_service_driver_waiting(void *arg, const dlab_world *world)
{
    (void)world;
    return ((const dlab_coordination_service_driver *)arg)->waiting;
}

void dlab_coordination_service_driver_end(dlab_coordination_service_driver *driver)
{
    driver->metrics->unanswered.num = driver->waiting;
    driver->metrics->unanswered.den += driver->waiting;
}

void dlab_coordination_service_driver_measured(void *arg, dlab_world *world, int64_t end)
{
    dlab_coordination_service_driver *driver = arg;
    (void)end;
    driver->is_over = true;
    driver->metrics->granted_timeout = dlab_coordination_service_granted_timeout(&driver->config->params);
    if (driver->overlap_since >= 0)
        driver->metrics->two_holders += (double)(dlab_world_now(world) - driver->overlap_since) * 1e-9;
    for (uint32_t i = 0; i < driver->config->raft.servers; i++) {
        const double bytes =
            (double)dlab_coordination_service_tree_of(driver->config, dlab_world_state(world, i))->allocated;
        if (bytes > driver->metrics->memory) driver->metrics->memory = bytes;
    }
}

/* The coordination service as a core. A server's state is that of a Raft server, followed by its
 * connections. */
#include <math.h>
#include <stddef.h>

#include "models/consensus/coordination_service/internal.h"

/* One step of a server can run up to this many steps of Raft, because the leader submits commands of its own.
 * The list of outputs is sized accordingly. */
enum { RAFT_STEPS_MAX = 8 };
/* A snapshot grows with the clients, so it is taken after at least as many entries as there are clients. */
enum { SNAPSHOT_EVERY = 64 };
/* Up to this many clients, a server scans all of them for watches. An index would multiply the states of a
 * search. */
enum { UNINDEXED_CLIENTS_MAX = 32 };
/* Entries that etcd keeps for a follower that is behind. If the follower got a snapshot instead, its watches
 * would miss changes. */
enum { CATCH_UP_ENTRIES = 5000 };
/* The maximum number of appends that etcd has in flight to a follower. */
enum { ETCD_PIPELINE = 512 };

#define NODES(X) X(SERVER, "server") X(CLIENT, "client")
const dlab_trace_schema dlab_coordination_service_schema = {
    .messages = DLAB_LABELS(DLAB_COORDINATION_SERVICE_MESSAGES),
    .timers = DLAB_LABELS(DLAB_COORDINATION_SERVICE_TIMERS),
    .requests = DLAB_LABELS(DLAB_COORDINATION_SERVICE_REQUESTS),
    .applies = DLAB_LABELS(DLAB_COORDINATION_SERVICE_OPERATIONS),
    .notes = DLAB_LABELS(DLAB_COORDINATION_SERVICE_NOTES),
    .states = DLAB_LABELS(DLAB_COORDINATION_SERVICE_LANES),
    .roles = DLAB_NAMES(NODES),
    .invariants = DLAB_NAMES(DLAB_COORDINATION_SERVICE_INVARIANTS)
};

static uint32_t aligned(size_t bytes) { return (uint32_t)((bytes + 15u) & ~(size_t)15u); }

/* The Raft settings of etcd and ZooKeeper that are not parameters of the model. */
static dlab_raft_params raft_params(const dlab_coordination_service_params *settings, uint32_t clients)
{
    const int64_t catch_up_entries = dlab_coordination_service_has_streams(settings) ? CATCH_UP_ENTRIES : 0;
    const int64_t snapshot_every = clients > SNAPSHOT_EVERY ? clients : SNAPSHOT_EVERY;
    const int64_t in_flight = 4 * ((int64_t)clients + 1);
    const bool counts_ticks = settings->system == DLAB_COORDINATION_SERVICE_ETCD;
    return (dlab_raft_params){
        .read_mode = DLAB_RAFT_READ_INDEX_MODE,
        .reads_anywhere = true,
        .pre_vote = true,
        .check_quorum = true,
        .forward = true,
        .lease_margin = 0.1,
        .election_timeout = dlab_coordination_service_election_timeout(settings),
        .election_spread = dlab_coordination_service_election_timeout(settings),
        .heartbeat_interval = dlab_coordination_service_heartbeat_interval(settings),
        .timeout_restart = counts_ticks ? DLAB_RAFT_RESTART_TICKS : DLAB_RAFT_RESTART_NEW_TERM,
        .log_backtrack = DLAB_RAFT_BACKTRACK_TERM,
        .storage = DLAB_RAFT_STORAGE_BATCHED,
        .batch = 64,
        .pipeline = in_flight < ETCD_PIPELINE ? in_flight : ETCD_PIPELINE,
        /* A leader fills only half of the space beyond `snapshot_every` with commands. That half must hold
         * two entries for each client: a command, and the end of its session. */
        .log_capacity = 2 * snapshot_every + 4 * (int64_t)clients + catch_up_entries,
        .snapshot_every = snapshot_every,
        .batch_bytes = 1 << 20,
        .pipeline_bytes = 1 << 24,
        .uncommitted_bytes = 1 << 24,
        .command_bytes = 64,
        .chunk_bytes = 4096
    };
}

static void set_times(dlab_coordination_service *service, double start)
{
    const dlab_coordination_service_params *settings = &service->params;
    service->session_ns = dlab_ns(dlab_coordination_service_granted_timeout(settings));
    service->expiry_ns = dlab_ns(dlab_coordination_service_expiry_step(settings));
    service->start_ns = dlab_ns(start);
    service->restart_ns = dlab_ns(settings->client_restart);
    service->retry_ns = dlab_ns(settings->retry_timeout);
    service->pace_ns = dlab_ns(settings->interval);
    service->notify_ns = dlab_ns(settings->notify_time);
    service->poll_ns = isfinite(settings->poll_interval) ? dlab_ns(settings->poll_interval) : 0;
}

uint32_t dlab_coordination_service_watchers(const dlab_coordination_service *service, uint32_t client)
{
    const uint32_t total = (uint32_t)service->params.watch_fanout, watching = service->clients - 1;
    if (total == 0 || service->params.recipe != DLAB_COORDINATION_SERVICE_RECIPE_CONFIG) return 1;
    return client == 0 ? 0 : total / watching + (client <= total % watching);
}

void dlab_coordination_service_lay_out(dlab_coordination_service *service)
{
    service->buckets = service->clients > UNINDEXED_CLIENTS_MAX ? 4 * service->clients : 0;
    service->nodes_max = service->clients * DLAB_COORDINATION_SERVICE_SESSIONS + 16;
    service->service = (dlab_raft_service){
        .bytes = (uint32_t)(sizeof(dlab_coordination_service_tree) +
                            service->clients * DLAB_COORDINATION_SERVICE_SESSIONS * sizeof(uint32_t) +
                            (service->nodes_max + 1) * sizeof(dlab_coordination_service_node)),
        .execute = dlab_coordination_service_execute,
        .answer = dlab_coordination_service_answer
    };
    service->raft.service = &service->service;
    dlab_raft_lay_out(&service->raft);
    service->core = dlab_raft_core(&service->raft);
    service->live_offset = aligned(service->raft.state_bytes);
    service->client_offset = aligned(dlab_client_bytes(&service->rules));
}

void dlab_coordination_service_open(dlab_coordination_service *service,
                                    const dlab_coordination_service_params *settings, uint32_t servers,
                                    uint32_t clients, double start, int32_t bug)
{
    *service = (dlab_coordination_service){ .params = *settings, .clients = clients, .bug = bug };
    service->zab = dlab_coordination_service_is_zab(settings);
    service->params.read = dlab_coordination_service_read_mode(settings);
    /* Raft has one extra client for the leader's own commands. Its keys are the directories. */
    service->raft = (dlab_raft){ .p = raft_params(settings, clients),
                                 .servers = servers,
                                 .clients = { .servers = servers,
                                              .clients = clients + 1,
                                              .keys = DLAB_COORDINATION_SERVICE_DIRECTORIES },
                                 .members = { .voters = (UINT32_C(1) << servers) - 1 },
                                 .ignores_stale_votes = settings->system == DLAB_COORDINATION_SERVICE_ETCD };
    service->rules = (dlab_client_rules){
        .servers = servers, .clients = clients, .keys = 1, .notes = DLAB_RAFT_NOTE_INVOKE
    };
    set_times(service, start);
    dlab_coordination_service_lay_out(service);
}

static void take_step(const dlab_core *core, uint32_t node, void *state, const dlab_input *input,
                      dlab_outputs *out)
{
    const dlab_coordination_service *service = core->config;
    if (node < service->raft.servers) dlab_coordination_service_server_step(core, node, state, input, out);
    else dlab_coordination_service_client_step(service, node, state, input, out);
}

static uint32_t lane_of(const dlab_core *core, uint32_t node, const void *state, uint32_t *number,
                        uint64_t *commit)
{
    const dlab_coordination_service *service = core->config;
    if (node < service->raft.servers) return service->core.lane(core, node, state, number, commit);
    const dlab_coordination_service_client *client = dlab_coordination_service_client_of(service, state);
    *number = client->round + 1;
    if (client->phase == DLAB_COORDINATION_SERVICE_HOLD) return DLAB_COORDINATION_SERVICE_LANE_HOLDS;
    if (!client->connected || client->session == 0) return DLAB_COORDINATION_SERVICE_LANE_AWAY;
    const bool waits =
        client->phase != DLAB_COORDINATION_SERVICE_REST && client->phase != DLAB_COORDINATION_SERVICE_DONE;
    return waits ? DLAB_COORDINATION_SERVICE_LANE_WAITS : DLAB_COORDINATION_SERVICE_LANE_IDLE;
}

dlab_core dlab_coordination_service_core(const dlab_coordination_service *service)
{
    const uint32_t clients = service->clients;
    const size_t server_bytes =
        service->live_offset + sizeof(dlab_coordination_service_live) +
        clients *
            (DLAB_COORDINATION_SERVICE_SESSIONS * sizeof(int64_t) + sizeof(dlab_coordination_service_link)) +
        coordination_sync_words(service) * sizeof(uint64_t) + service->buckets * sizeof(uint16_t);
    const size_t client_bytes = service->client_offset + sizeof(dlab_coordination_service_client);
    dlab_core core = service->core;
    core.name = "keeper";
    core.nodes = service->raft.servers + clients;
    core.timers = DLAB_COORDINATION_SERVICE_TIMER_COUNT;
    core.state_bytes = aligned(server_bytes > client_bytes ? server_bytes : client_bytes);
    core.small_bytes = client_bytes;
    core.ghost_bytes = dlab_coordination_service_ghost_bytes(service);
    /* Allow for a burst of the leader's own commands, and for a reply, an event and a touch for each
     * client. */
    core.outputs_max = RAFT_STEPS_MAX * core.outputs_max + 4 * clients;
    core.bytes_max =
        RAFT_STEPS_MAX * core.bytes_max + 4 * clients * (uint32_t)sizeof(dlab_coordination_service_body);
    if (core.body_max < sizeof(dlab_coordination_service_body))
        core.body_max = sizeof(dlab_coordination_service_body);
    core.schema = &dlab_coordination_service_schema;
    core.step = take_step;
    core.observe = dlab_coordination_service_observe;
    core.check = dlab_coordination_service_check;
    core.lane = lane_of;
    core.show = dlab_coordination_service_show;
    core.describe = dlab_coordination_service_describe;
    return core;
}

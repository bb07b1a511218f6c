/* What the groups on a machine have done together. See shards.h. */
#include "models/lab/testbed/replicas.h"
#include "models/lab/testbed/shards.h"

/* Every replica reports the same use of the hardware, and its own waits, inputs and links. */
static void add_replica_usage(dlab_usage *total, const dlab_usage *replica)
{
    const dlab_usage others = *total;
    *total = *replica;
    for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++) {
        total->waited_ns[resource] += others.waited_ns[resource];
        if (others.backlog_ns[resource] > total->backlog_ns[resource])
            total->backlog_ns[resource] = others.backlog_ns[resource];
    }
    total->replay_ns += others.replay_ns;
    total->link_ns += others.link_ns;
    total->client_inputs += others.client_inputs;
    total->other_inputs += others.other_inputs;
    total->client_resends += others.client_resends;
}

static bool read_machine_usage(void *self, int64_t now, uint32_t machine, dlab_usage *usage)
{
    const dlab_testbed_shards *shards = self;
    if (machine >= shards->fleet.sites->servers) return false;
    int64_t replicas = 0;
    for (uint32_t shard = 0; shard < shards->count; shard++) {
        const uint32_t replica = shards->fleet.tenants[shard].replica_on[machine];
        const dlab_server *server = &shards->groups[shard].server;
        dlab_usage own = { .processing_ns = 0 };
        if (replica == DLAB_NO_REPLICA || !server->usage(server->self, now, replica, &own)) continue;
        add_replica_usage(usage, &own);
        replicas++;
    }
    if (replicas > 0) usage->replay_ns /= replicas; /* each has its own workers for replay */
    return true;
}

static void read_all_traffic(void *self, uint64_t *messages, uint64_t *bytes)
{
    const dlab_testbed_shards *shards = self;
    for (uint32_t shard = 0; shard < shards->count; shard++) {
        const dlab_server *server = &shards->groups[shard].server;
        uint64_t own_messages = 0;
        uint64_t own_bytes = 0;
        server->traffic(server->self, &own_messages, &own_bytes);
        *messages += own_messages;
        *bytes += own_bytes;
    }
}

static void read_machine_status(void *self, uint32_t machine, dlab_replica_status *status)
{
    const dlab_testbed_shards *shards = self;
    for (uint32_t shard = 0; shard < shards->count; shard++) {
        const uint32_t replica = shards->fleet.tenants[shard].replica_on[machine];
        if (replica == DLAB_NO_REPLICA) continue;
        const dlab_replica_status own = dlab_testbed_read_status(&shards->groups[shard].server, replica);
        status->lag = fmax(status->lag, own.lag);
        status->is_down = fmin(status->is_down, own.is_down);
        add_if_defined(&status->leads, own.leads);
        add_if_defined(&status->election_attempts, own.election_attempts);
        add_if_defined(&status->leader_changes, own.leader_changes);
        add_if_defined(&status->logged_entries, own.logged_entries);
        add_if_defined(&status->fsyncs, own.fsyncs);
        add_if_defined(&status->client_resends, own.client_resends);
        add_if_defined(&status->server_resends, own.server_resends);
        add_if_defined(&status->snapshots_sent, own.snapshots_sent);
    }
}

void dlab_testbed_add_readings(const dlab_testbed_shards *shards, dlab_server *server)
{
    const dlab_server *first = &shards->groups[0].server;
    if (first->usage != NULL) server->usage = read_machine_usage;
    if (first->traffic != NULL) server->traffic = read_all_traffic;
    if (first->replica != NULL) server->replica = read_machine_status;
}

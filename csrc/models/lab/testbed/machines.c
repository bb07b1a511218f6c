/* Which resource of which machine limits the design, and whether the load exceeds that limit. */
#include "engine/frame/overload.h"
#include "models/lab/testbed/internal.h"

/* Utilisations. An overloaded disk can stay below 1, because whole writes seldom fill an fsync exactly. */
static const double NEVER_IDLE = 0.999;
static const double NEARLY_FULL = 0.9;

/* A kind of resource that causes less than this share of the requests' time is a minor cause. */
static const double MINOR_SHARE = 0.25;

static double share_of_time(int64_t busy_ns, const bed_reading *start, const bed_reading *end)
{
    return fmin(fmax((double)busy_ns / (double)(end->time - start->time), 0), 1);
}

/* The share of its capacity that each resource of a machine has used between two readings. */
static void measure_machine(const bed_reading *start, const bed_reading *end, uint32_t node, double *shares)
{
    const dlab_usage *before = &start->usage[node];
    const dlab_usage *after = &end->usage[node];
    const int64_t sending = after->sending_ns - before->sending_ns;
    const int64_t receiving = after->receiving_ns - before->receiving_ns;
    const int64_t busy[DLAB_RESOURCE_COUNT] = {
        [DLAB_RESOURCE_PROCESSOR] = after->processing_ns - before->processing_ns,
        [DLAB_RESOURCE_NETWORK_CARD] = sending > receiving ? sending : receiving,
        [DLAB_RESOURCE_DISK] = after->disk_ns - before->disk_ns,
        [DLAB_RESOURCE_REPLAY] = after->replay_ns - before->replay_ns,
        [DLAB_RESOURCE_LINK] = 0, /* several links have no common capacity */
        [DLAB_RESOURCE_WORKERS] = after->work_ns - before->work_ns,
    };
    for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++)
        shares[resource] = share_of_time(busy[resource], start, end);
}

/* The share of time in which a resource was busy. A disk can be busy with little of its bandwidth. */
static double busy_share(const bed_reading *start, const bed_reading *end, uint32_t node, int resource)
{
    const int64_t in_fsyncs = end->usage[node].fsync_ns - start->usage[node].fsync_ns;
    if (resource == DLAB_RESOURCE_DISK && in_fsyncs > 0) return share_of_time(in_fsyncs, start, end);
    if (resource == DLAB_RESOURCE_LINK)
        return share_of_time(end->usage[node].link_ns - start->usage[node].link_ns, start, end);
    double shares[DLAB_RESOURCE_COUNT];
    measure_machine(start, end, node, shares);
    return shares[resource];
}

/* The resource of a machine that has used the largest share of its capacity. */
static bed_bottleneck fullest_of_machine(const bed_reading *start, const bed_reading *end, uint32_t node)
{
    bed_bottleneck fullest = { .utilisation = 0 };
    double shares[DLAB_RESOURCE_COUNT];
    measure_machine(start, end, node, shares);
    for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++)
        if (shares[resource] > fullest.utilisation)
            fullest = (bed_bottleneck){ resource + 1, (int32_t)node, shares[resource] };
    return fullest;
}

static bed_bottleneck find_fullest(const bed_reading *start, const bed_reading *end)
{
    bed_bottleneck fullest = { .utilisation = end->machines > 0 ? 0 : NAN };
    for (uint32_t node = 0; node < end->machines; node++) {
        const bed_bottleneck own = fullest_of_machine(start, end, node);
        if (own.utilisation > fullest.utilisation) fullest = own;
    }
    return fullest;
}

/* Have the links of a machine been nearly always busy of late? A span is at least a quarter of a timeout. */
static bool are_links_full(const testbed *bed, bed_link_use *use, int64_t now, int64_t busy_ns)
{
    const int64_t span = now - use->time;
    if (span > bed->timeout / 4)
        *use = (bed_link_use){ now, busy_ns, (double)(busy_ns - use->busy_ns) >= NEARLY_FULL * (double)span };
    return use->is_full;
}

/* A request without a reply has no critical path. It counts as having waited for every backlog of its group.
 * A sender's window hides the backlog of a full link, so that counts for the whole timeout. */
void dlab_testbed_charge_timeout(testbed *bed, uint32_t shard, int64_t now)
{
    const dlab_fleet *fleet = &bed->shards.fleet;
    const dlab_server *server = fleet->is_shared ? &bed->shards.groups[shard].server : &bed->server;
    /* A store with a fixed number of servers can have more than the test bed has machines. */
    const uint32_t size = fleet->is_shared ? fleet->tenants[shard].count : DLAB_TESTBED_NODES_MAX;
    if (bed->link_use == NULL)
        bed->link_use = dlab_alloc(bed->ctx, (size_t)bed->shards.count * size, sizeof *bed->link_use);
    for (uint32_t replica = 0; server->usage != NULL && bed->link_use != NULL && replica < size; replica++) {
        const uint32_t node = fleet->is_shared ? fleet->tenants[shard].machine_of[replica] : replica;
        dlab_usage usage = { .processing_ns = 0 };
        if (!server->usage(server->self, now, replica, &usage)) return;
        if (are_links_full(bed, &bed->link_use[shard * size + replica], now, usage.link_ns))
            usage.backlog_ns[DLAB_RESOURCE_LINK] = bed->timeout;
        for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++) {
            const int64_t backlog = usage.backlog_ns[resource];
            bed->unanswered_ns[node][resource] += backlog < bed->timeout ? backlog : bed->timeout;
        }
    }
}

/* The mean number of requests that waited for a resource, by Little's law. If the store does not say, one
 * request counts as waiting while the resource is busy. */
static double mean_waiting(const bed_reading *start, const bed_reading *end, uint32_t node, int resource)
{
    if (!end->usage[node].reports_waits) return busy_share(start, end, node, resource);
    const int64_t waited = end->usage[node].waited_ns[resource] - start->usage[node].waited_ns[resource];
    return (double)waited / (double)(end->time - start->time);
}

/* The mean number of requests under way, including those that fail. */
static double mean_under_way(const bed_reading *start, const bed_reading *end)
{
    return (end->request_ns - start->request_ns) / (double)(end->time - start->time);
}

/* A resource holds requests up if one waits for it most of the time, on average. It must also be busy most of
 * the time, or take most of their time: a burst of replies can queue at an idle card, and lose little. */
static bool holds_requests_up(const bed_reading *start, const bed_reading *end, double waiting, double busy)
{
    return 2 * waiting > 1 && (2 * busy > 1 || 2 * waiting > mean_under_way(start, end));
}

/* Does a resource have capacity to spare, while its kind on all machines causes little of the requests' time?
 * A disk with group commit is nearly always busy, also while requests wait for something else. */
static bool is_minor_cause(const bed_reading *start, const bed_reading *end, uint32_t node, int resource)
{
    double shares[DLAB_RESOURCE_COUNT];
    measure_machine(start, end, node, shares);
    if (!end->usage[node].reports_waits || shares[resource] >= NEARLY_FULL) return false;
    double waiting = 0;
    for (uint32_t machine = 0; machine < end->machines; machine++)
        waiting += mean_waiting(start, end, machine, resource);
    return waiting < MINOR_SHARE * mean_under_way(start, end);
}

/* The resource of the machines from `first` to before `last` for which most requests waited, or none. */
static bed_bottleneck find_most_awaited(const bed_reading *start, const bed_reading *end, uint32_t first,
                                        uint32_t last)
{
    bed_bottleneck found = { .resource = 0 };
    double most_waiting = 0;
    for (uint32_t node = first; node < last; node++) {
        for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++) {
            const double waiting = mean_waiting(start, end, node, resource);
            const double busy = busy_share(start, end, node, resource);
            if (waiting <= most_waiting || !holds_requests_up(start, end, waiting, busy)) continue;
            if (is_minor_cause(start, end, node, resource)) continue;
            most_waiting = waiting;
            found = (bed_bottleneck){ resource + 1, (int32_t)node, busy };
        }
    }
    return found;
}

bed_bottleneck dlab_testbed_busiest_of_machine(const bed_reading *start, const bed_reading *end,
                                               uint32_t node)
{
    const bed_bottleneck awaited = find_most_awaited(start, end, node, node + 1);
    return awaited.resource != 0 ? awaited : fullest_of_machine(start, end, node);
}

/* If there is no bottleneck, the node and the utilisation are those of the fullest resource. */
bed_bottleneck dlab_testbed_find_bottleneck(const bed_reading *start, const bed_reading *end)
{
    const bed_bottleneck awaited = find_most_awaited(start, end, 0, end->machines);
    if (awaited.resource != 0) return awaited;
    const bed_bottleneck fullest = find_fullest(start, end);
    return (bed_bottleneck){ .resource = 0, .node = fullest.node, .utilisation = fullest.utilisation };
}

/* The resource that the load exceeds, or none. Timeouts keep the clients' backlog from growing, and a
 * failover moves the load to another machine. So it is enough that the store falls behind at a full resource
 * in half of the quarters. A resource for which no client waits, such as replay, must be full in all of
 * them. */
static bed_bottleneck find_overloaded_resource(const testbed *bed)
{
    bed_bottleneck fullest = { .utilisation = 0 };
    int quarters_behind = 0;
    bool is_never_idle = true;
    for (const bed_reading *start = bed->quarters; start < bed->quarters + DLAB_BACKLOG_PARTS; start++) {
        const bed_bottleneck busiest = find_fullest(start, start + 1);
        quarters_behind += busiest.utilisation >= NEARLY_FULL && bed_falls_behind(start, start + 1);
        is_never_idle &= busiest.utilisation >= NEVER_IDLE;
        if (busiest.utilisation > fullest.utilisation) fullest = busiest;
    }
    /* A processor that is never idle can still keep up, because its batches grow with the load. */
    if (fullest.resource == DLAB_RESOURCE_PROCESSOR + 1)
        is_never_idle &= bed_falls_behind(&bed->quarters[0], &bed->quarters[DLAB_BACKLOG_PARTS]);
    return is_never_idle || 2 * quarters_behind >= DLAB_BACKLOG_PARTS ? fullest : (bed_bottleneck){ 0 };
}

/* Did the store serve requests at first, but none in the last quarter? Then all wait beyond their timeout. */
static bool has_collapsed(const testbed *bed)
{
    const bed_reading *end = &bed->quarters[DLAB_BACKLOG_PARTS];
    return end->succeeded > 0 && end->succeeded == end[-1].succeeded && bed_falls_behind(end - 1, end);
}

static bool has_limited_links(const testbed *bed)
{
    const dlab_network *network = &bed->params->network;
    const dlab_link_row *links = dlab_link_rows(network, bed->ctx->pool);
    for (uint32_t k = 0; k < network->links.count; k++)
        if (links[k].bandwidth > 0 && isfinite(links[k].bandwidth)) return true;
    return isfinite(network->bandwidth);
}

/* The machine that a warning names for a full resource. If the bottleneck is of that kind and full too, it is
 * the bottleneck's, so that the warning agrees with the table. */
static int32_t machine_to_name(const testbed *bed, bed_bottleneck full)
{
    const bool is_alike =
        bed->metrics->bottleneck == full.resource && bed->metrics->utilisation >= NEARLY_FULL;
    return is_alike ? (int32_t)bed->metrics->bottleneck_node : full.node;
}

static void account_for_overload(testbed *bed)
{
    const bed_reading *end = &bed->quarters[DLAB_BACKLOG_PARTS];
    const bed_bottleneck at_end = dlab_testbed_find_bottleneck(end - 1, end);
    if (at_end.resource != 0 && at_end.utilisation >= NEARLY_FULL &&
        dlab_testbed_account_for_collapse(bed, at_end))
        return;
    dlab_queue_load load = { .subject = "arrival_rate", .utilisation = 1 };
    const bed_bottleneck overloaded = find_overloaded_resource(bed);
    if (overloaded.resource != 0) {
        dlab_account_for_load(bed->ctx, &load,
                              "the %s of machine %d cannot keep up: its queue grows, so results depend on "
                              "duration and timeout, and latency leaves out the requests that time out",
                              dlab_testbed_bottlenecks[overloaded.resource],
                              machine_to_name(bed, overloaded));
        return;
    }
    if (bed->first_fault != DLAB_NEVER || bed->ctx->load != NULL) return;
    dlab_backlog_trend trend = { 0 };
    for (const bed_reading *reading = bed->quarters; reading <= bed->quarters + DLAB_BACKLOG_PARTS; reading++)
        dlab_backlog_sample(&trend, reading->arrived, reading->arrived - reading->ended);
    if (!has_collapsed(bed)) load.utilisation = dlab_backlog_utilisation(&trend);
    dlab_account_for_load(
        bed->ctx, &load,
        "the design cannot keep up, although no resource of a machine stays full: look at %s. "
        "Latency leaves out the requests that time out",
        has_limited_links(bed) ? "the bandwidth of the links" : "its windows and timers, and at connections");
}

/* The clients of a closed loop bound every backlog for which they wait. One that grows in every quarter, by
 * a noticeable share of the time, is that of a replica which falls behind. */
static bed_bottleneck find_growing_backlog(const testbed *bed)
{
    static const double NOTICEABLE_GROWTH = 0.02;
    for (uint32_t node = 0; node < bed->quarters[0].machines; node++) {
        for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++) {
            int growing = 0;
            for (const bed_reading *start = bed->quarters; start < bed->quarters + DLAB_BACKLOG_PARTS;
                 start++) {
                const int64_t growth =
                    start[1].usage[node].backlog_ns[resource] - start->usage[node].backlog_ns[resource];
                growing += share_of_time(growth, start, start + 1) > NOTICEABLE_GROWTH;
            }
            if (growing == DLAB_BACKLOG_PARTS) return (bed_bottleneck){ resource + 1, (int32_t)node, 1 };
        }
    }
    return (bed_bottleneck){ .resource = 0 };
}

static void account_for_growing_backlog(testbed *bed)
{
    const bed_bottleneck behind = find_growing_backlog(bed);
    if (behind.resource == 0) return;
    dlab_account_for_load(
        bed->ctx, &(dlab_queue_load){ .subject = "clients", .utilisation = 1 },
        "the queue for the %s of machine %d keeps growing, and clients do not wait for it: the "
        "design cannot sustain this throughput",
        dlab_testbed_bottlenecks[behind.resource], behind.node);
}

/* A closed loop is meant to fill a resource, and its clients wait for it. It is overloaded only if most
 * requests fail while a resource is full, in half of the quarters. */
static void account_for_closed_overload(testbed *bed)
{
    bed_bottleneck fullest = { .utilisation = 0 };
    int full_quarters = 0;
    uint64_t ended = 0;
    uint64_t succeeded = 0;
    for (const bed_reading *start = bed->quarters; start < bed->quarters + DLAB_BACKLOG_PARTS; start++) {
        const bed_reading *end = start + 1;
        const bed_bottleneck busiest = find_fullest(start, end);
        if (!(busiest.utilisation >= NEARLY_FULL)) continue;
        full_quarters++;
        ended += end->ended - start->ended;
        succeeded += end->succeeded - start->succeeded;
        if (busiest.utilisation > fullest.utilisation) fullest = busiest;
    }
    if (2 * full_quarters < DLAB_BACKLOG_PARTS || 2 * succeeded >= ended) {
        account_for_growing_backlog(bed);
        return;
    }
    dlab_account_for_load(bed->ctx, &(dlab_queue_load){ .subject = "clients", .utilisation = 1 },
                          "most requests fail while the %s of machine %d is full, so throughput is not the "
                          "design's capacity: lower clients, raise timeout, or look for messages that the "
                          "design repeats",
                          dlab_testbed_bottlenecks[fullest.resource], machine_to_name(bed, fullest));
}

static uint32_t count_replicas(const dlab_fleet *fleet, uint32_t machine)
{
    if (!fleet->is_shared) return 1;
    uint32_t replicas = 0;
    for (uint32_t tenant = 0; tenant < fleet->tenant_count; tenant++)
        replicas += fleet->tenants[tenant].replica_on[machine] != DLAB_NO_REPLICA &&
                    fleet->tenants[tenant].role != DLAB_TENANT_CALLER;
    return replicas;
}

int dlab_testbed_machines_report(testbed *bed)
{
    const bed_reading *start = &bed->quarters[0];
    const bed_reading *end = &bed->quarters[DLAB_BACKLOG_PARTS];
    const bed_bottleneck busiest = dlab_testbed_find_bottleneck(start, end);
    bed->metrics->bottleneck = busiest.resource;
    bed->metrics->bottleneck_node = busiest.node;
    bed->metrics->utilisation = busiest.utilisation;
    if (bed->params->clients == 0) account_for_overload(bed);
    else account_for_closed_overload(bed);

    for (uint32_t node = 0; node < end->machines && bed->ctx->err.code == DLAB_OK; node++) {
        double shares[DLAB_RESOURCE_COUNT];
        measure_machine(start, end, node, shares);
        const dlab_testbed_machine row = { .node = node,
                                           .processor = shares[DLAB_RESOURCE_PROCESSOR],
                                           .network_card = shares[DLAB_RESOURCE_NETWORK_CARD],
                                           .disk = busy_share(start, end, node, DLAB_RESOURCE_DISK),
                                           .replay = shares[DLAB_RESOURCE_REPLAY],
                                           .disk_bandwidth = shares[DLAB_RESOURCE_DISK],
                                           .workers = shares[DLAB_RESOURCE_WORKERS],
                                           .replicas = count_replicas(&bed->shards.fleet, node),
                                           .leads = bed->has_leaders ? (double)bed->leads[node] : NAN };
        (void)dlab_emit(bed->ctx, DLAB_TESTBED_MACHINES, &row);
    }
    return bed->ctx->err.code;
}

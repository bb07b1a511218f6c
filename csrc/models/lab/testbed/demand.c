/* What the test bed expects to ask of a design, and of each of its shards. A store takes its sizes from this.
 * See design.h. */
#include <distlab/clients.h>
#include <distlab/keys.h>
#include <distlab/real.h>

#include "engine/containers/text.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/load_model.h"
#include "engine/frame/setup_internal.h"
#include "models/lab/testbed/design.h"

enum { OPEN_LOOP_USERS = 1000 };
static const double SHORTEST_REQUEST = 1e-6; /* s, assumed in a closed loop in which nothing takes time */

static double mean_time(const dlab_distribution *time, const dlab_pool *pool)
{
    return dlab_takes_time(time) ? dlab_distribution_mean(time, pool) : 0;
}

/* A request of a closed loop takes about two round trips, unless a resource limits the rate.
 * Shards can use the resources of all machines. */
static double estimate_rate(const dlab_testbed_design *design, const dlab_pool *pool)
{
    const dlab_testbed_params *params = design->params;
    if (params->clients == 0) return params->arrival_rate;
    const double latency =
        2 * design->terms.round_trip + (1 - params->read_fraction) * mean_time(&params->fsync, pool);
    const dlab_work_costs costs = dlab_testbed_work(params);
    const double executing = params->read_fraction * mean_time(costs.read, pool) +
                             (1 - params->read_fraction) * mean_time(costs.write, pool);
    const double leaders = fmin(dlab_testbed_shard_count(params), (double)params->nodes);
    const double handling =
        fmax(2 * mean_time(&params->processing, pool), params->value_size / params->node_bandwidth);
    const double work = fmax(handling / leaders, executing / (double)(params->nodes * params->workers));
    return 1 / fmax(fmax(latency / (double)params->clients, work), SHORTEST_REQUEST);
}

/* Each group of clients gets an equal part of the `given` connections. If that is 0, it gets one for each
 * request that arrives within the timeout, as in an outage. That number has a Poisson distribution. */
static int64_t count_connections(const dlab_testbed_params *params, int64_t given, double peak_rate,
                                 uint32_t groups)
{
    const double waiting = peak_rate * fmin(params->timeout, params->duration) / groups;
    const double wanted = given > 0 ? (double)given / groups : waiting + 6 * sqrt(waiting) + 8;
    return (int64_t)fmin(ceil(wanted), floor((double)DLAB_CLIENTS_MAX / groups)) * groups;
}

void dlab_testbed_write_demand(dlab_testbed_design *design, const dlab_pool *pool)
{
    const dlab_testbed_params *params = design->params;
    const dlab_setup *given = design->given;
    dlab_appender chosen = dlab_appender_of(design->chosen, sizeof design->chosen);
    for (int k = 0; k < given->params.count; k++)
        if (given->chosen[k]) dlab_append(&chosen, "%s ", given->params.names[k]);
    design->terms = (dlab_terms){ .nodes = dlab_testbed_group_size(params),
                                  .value_size = params->value_size,
                                  .timeout = params->timeout,
                                  .round_trip = dlab_sites_longest_round_trip(&design->sites),
                                  .chosen = design->chosen,
                                  .read_path = params->read_path };

    const uint32_t groups = design->client_groups;
    const int64_t users = params->clients > 0 ? params->clients : OPEN_LOOP_USERS;
    const double rate = estimate_rate(design, pool);
    const dlab_load_growth growth = dlab_load_growth_of(params->faults, pool, params->duration);
    const int64_t given_connections = params->connections > 0 ? params->connections : params->clients;
    /* A read can take one round trip, where the estimate assumes two. */
    design->peak_rate = params->clients > 0 ? 2 * rate : params->arrival_rate * growth.peak;
    dlab_zipf keys;
    dlab_error ignored = { .code = DLAB_OK };
    if (params->shards > 1 && params->zipf > 0 &&
        !dlab_zipf_init(&keys, params->keys, params->zipf, &ignored))
        design->hottest_key = dlab_zipf_share(&keys, 0);

    /* A store takes its sizes from rate times duration, so added load counts as added time. */
    design->demand =
        (dlab_demand){ .keys = params->keys,
                       .users = (users + groups - 1) / groups * groups,
                       .zipf = params->zipf,
                       .connections = count_connections(params, given_connections, design->peak_rate, groups),
                       .read_rate = rate * params->read_fraction,
                       .write_rate = rate * (1 - params->read_fraction),
                       .duration = params->duration * growth.mean,
                       .terms = &design->terms,
                       .from_sites = true };
}

dlab_testbed_share dlab_testbed_share_of(const dlab_testbed_design *design, uint32_t shard)
{
    const dlab_testbed_params *params = design->params;
    dlab_testbed_share share = { .machines = dlab_testbed_place(params, &design->sites, shard),
                                 .demand = design->demand };
    share.machines.role = design->role;
    if (params->shards <= 1) return share;
    dlab_demand *demand = &share.demand;
    demand->keys = (params->keys - shard + params->shards - 1) / params->shards;

    /* Each key of a shard but the first has at most the mean share of the `shards` keys up to it. */
    double part = (double)demand->keys / (double)params->keys;
    if (params->zipf > 0)
        part = fmin(1, design->hottest_key * dlab_pow(shard + 1, -params->zipf) + 1 / (double)params->shards);
    demand->read_rate *= part;
    demand->write_rate *= part;
    const int64_t ample = count_connections(params, 0, design->peak_rate * part, design->client_groups);
    const bool is_limited = params->connections > 0 || params->clients > 0;
    if (!is_limited || ample < demand->connections) demand->connections = ample;
    if (params->clients == 0) return share;

    /* All clients can come to wait at one group, but a connection for each in each group takes too much
     * memory. Far beyond a group's share, clients can as well wait for a connection. */
    enum { TIMES_ITS_SHARE = 8, SPARE_CONNECTIONS = 40000 };
    const double enough =
        TIMES_ITS_SHARE * part * (double)params->clients + SPARE_CONNECTIONS / (double)params->shards;
    if (enough < (double)demand->connections)
        demand->connections = count_connections(params, (int64_t)enough, 0, design->client_groups);
    return share;
}

/* Fits the parameters to the load of a graph, or to the equal terms of the test bed. */
#include <math.h>

#include "engine/protocol/resending.h"
#include "engine/sim/sites.h"
#include "models/replication/leader_follower_store/parameters.h"

/* Set the load, and *seconds to a length of the run that the model's check accepts. */
static int fit_load(dlab_leader_follower_store_params *store,
                    dlab_leader_follower_store_driver_params *driver, double *seconds,
                    const dlab_demand *demand, dlab_error *err)
{
    if (demand->keys > DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "keys = %lld, but this model stores at most %d",
                         (long long)demand->keys, DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX);
    store->keys = demand->keys;
    store->reads = demand->read_rate > 0;
    driver->write_rate = fmin(demand->write_rate, 1e6);
    driver->read_rate = fmin(demand->read_rate, 1e6);
    const double longest = DLAB_LEADER_FOLLOWER_STORE_LOG_MAX / 2 / fmax(driver->write_rate, 10);
    *seconds = fmin(fmax(demand->duration, 1e-3), longest);
    return DLAB_OK;
}

static int fit_protocol(dlab_leader_follower_store_params *store, const dlab_terms *terms, dlab_error *err)
{
    const int64_t fewest = store->witnesses + 1, most = fewest + DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX;
    if (terms->nodes < fewest || terms->nodes > most)
        return dlab_fail(
            err, DLAB_ERANGE,
            "nodes = %lld, but a leader, its followers and %lld witnesses take %lld to %lld machines",
            (long long)terms->nodes, (long long)store->witnesses, (long long)fewest, (long long)most);
    store->followers = terms->nodes - fewest;
    store->write_size = terms->value_size;
    store->op_timeout = fmin(fmax(terms->timeout, 1e-3), 1e6);
    store->slow_follower = 1; /* all machines are alike */
    return DLAB_OK;
}

/* The leader's reads are unchecked if it has no lease. Fencing by tokens remains. */
static void fit_reads(dlab_leader_follower_store_params *store, const dlab_terms *terms)
{
    if (terms->read_path != DLAB_READ_PATH_LEASE && terms->read_path != DLAB_READ_PATH_LEADER) return;
    if (!dlab_terms_has_chosen(terms, "read_routing"))
        store->read_routing = DLAB_LEADER_FOLLOWER_STORE_READ_LEADER;
    const bool drops_lease = terms->read_path == DLAB_READ_PATH_LEADER && leader_follower_has_leases(store);
    if (drops_lease && !dlab_terms_has_chosen(terms, "fencing"))
        store->fencing = DLAB_LEADER_FOLLOWER_STORE_BY_TOKEN;
}

static int apply_terms(leader_follower_params *row, const dlab_terms *terms, dlab_error *err)
{
    if (!row->own_connections) row->client_delay = row->delay;
    row->driver.applications = 1; /* in each group of clients */
    row->driver.beside_servers = false;
    return fit_protocol(&row->store, terms, err);
}

static void set_dependent(void *params_, const dlab_pool *pool, dlab_terms terms)
{
    leader_follower_params *row = params_;
    dlab_leader_follower_store_params *store = &row->store;
    const dlab_network network = { .delay = row->delay, .links = row->network.links };
    terms.timeout = store->op_timeout;
    terms.round_trip =
        dlab_network_longest_round_trip(&network, (uint32_t)(1 + store->followers + store->witnesses), pool);
    store->failover_timeout = dlab_terms_timeout(&terms, "failover_timeout", store->failover_timeout);
    /* A candidate waits for its votes for one heartbeat_interval or more. */
    store->heartbeat_interval =
        fmax(store->heartbeat_interval, fmin(terms.round_trip, store->failover_timeout / 4));
    fit_reads(store, &terms);

    if (dlab_terms_has_chosen(&terms, "client_delay")) {
        row->own_connections = false;
        terms.round_trip = fmax(terms.round_trip, 2 * dlab_distribution_mean(&row->client_delay, pool));
    }
    dlab_fit_retry_timeout(&terms, &row->retry_timeout);
    /* The clients of the other stores wait for their retry too, when no server names a leader. */
    row->timing.retry_delay = row->retry_timeout > 0 ? row->retry_timeout : LEADER_FOLLOWER_RETRY_DELAY;
}

static void state_traits(const void *params_, const dlab_pool *pool, dlab_traits *traits)
{
    const leader_follower_params *row = params_;
    (void)pool;
    if (row->store.failover != DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE)
        traits->failure_timeout = row->store.failover_timeout;
    traits->heartbeat_interval = row->store.heartbeat_interval;
    if (row->retry_timeout > 0) traits->retry_timeout = row->retry_timeout;
    dlab_driver_state(&row->client_driver, traits);
    traits->copies = (double)(1 + row->store.followers);
    traits->storage = row->store.ack_level == DLAB_LEADER_FOLLOWER_STORE_MEMORY ? DLAB_DISK_USE_DEFERRED
                                                                                : DLAB_DISK_USE_ASYNC;
    traits->batches = dlab_feature_if(row->batch_while_busy);
    traits->quorum_check = dlab_feature_if(leader_follower_has_leases(&row->store));
    if (row->store.read_routing != DLAB_LEADER_FOLLOWER_STORE_READ_LEADER)
        traits->read_path = DLAB_READ_PATH_REPLICA;
    else
        traits->read_path =
            leader_follower_has_leases(&row->store) ? DLAB_READ_PATH_LEASE : DLAB_READ_PATH_LEADER;
}

static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
{
    leader_follower_params *row = params_;
    row->warmup = 0;
    if (demand->terms != NULL && apply_terms(row, demand->terms, err)) return err->code;
    return fit_load(&row->store, &row->driver, &row->duration, demand, err);
}

const dlab_adapter dlab_leader_follower_store_adapter = {
    .replaced = "keys reads think_time read_gap write_rate read_rate profile peak_factor period burst_share "
                "duration warmup heal_time",
    .unmeasured = DLAB_TRIAL_UNMEASURED,
    .takes_reads = true,
    .fit = fit,
    .traits = state_traits,
    .dependent = "failover_timeout heartbeat_interval read_routing fencing own_connections retry_timeout "
                 "retry_delay",
    .set_dependent = set_dependent,
};

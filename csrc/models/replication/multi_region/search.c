/* See multi_region.h. The store as a search target (distlab/cluster.h). */
#include "models/replication/multi_region/internal.h"

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_multi_region *store = core->config;
    if (node < store->regions) {
        multi_region_region *region = multi_region_region_of(store, state);
        region->lease_until = dlab_older(region->lease_until, ns);
        region->filled_at = dlab_older(region->filled_at, ns);
        for (uint32_t i = 0; i < MULTI_REGION_ROUNDS; i++)
            region->beats[i] = dlab_older(region->beats[i], ns);
    } else if (node == store->control) {
        multi_region_control *own = state;
        for (uint32_t i = 0; i < store->regions; i++) own->heard[i] = dlab_older(own->heard[i], ns);
    }
}

/* A summary of a node's state: a user's last reply, the controller's map, or a region's version of the first
 * key. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_multi_region *store = core->config;
    const dlab_client *client = state;
    if (node >= store->first_client)
        return (uint64_t)client->sequence << 40 | (uint64_t)client->waiting << 32 | (uint32_t)client->answer;
    if (node == store->control) return ((const multi_region_control *)state)->map.version;
    return multi_region_cell_at(state, 0)->version << 1 | multi_region_region_of(store, state)->ready;
}

void dlab_multi_region_search_target_open(dlab_multi_region_search_target *search,
                                          const dlab_multi_region *like)
{
    search->store = *like;
    search->store.clients.popularity = NULL;
    search->core = dlab_multi_region_core(&search->store);
    const dlab_multi_region *store = &search->store;
    search->target = (dlab_subject){
        .core = &search->core,
        .servers = store->first_client,
        .clients = &search->store.clients,
        .linearizable = -1,
        .requests = search->requests,
        .requests_text = "Each operation is a read or a write of one key, by any user from their own region.",
        .age = age,
        .outline = outline
    };
    for (uint32_t client = 0; client < store->clients.clients; client++)
        for (uint32_t kind = DLAB_MULTI_REGION_ASK_READ; kind <= DLAB_MULTI_REGION_ASK_WRITE; kind++)
            if (search->target.request_count < DLAB_CLUSTER_REQUESTS_MAX)
                search->requests[search->target.request_count++] = client_request(
                    store->first_client + client, kind, dlab_multi_region_place_of(store, client));
}

const dlab_recipe dlab_multi_region_recipes[] = {
    { "failover_without_fencing", "strategy=breadth_first operations=1 timeouts=1 in_flight=3 tick=5s" },
    { "failback_before_catch_up", "strategy=breadth_first operations=1 timeouts=2 in_flight=3 tick=5s" },
    { "half_is_a_majority", "strategy=breadth_first operations=1 timeouts=0 in_flight=3 pattern=quorum" },
    { NULL, NULL },
};

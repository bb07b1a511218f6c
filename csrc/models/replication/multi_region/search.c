/* See multi_region.h. The store as a search target (distlab/cluster.h). */
#include "models/replication/multi_region/internal.h"

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_multi_region *c = core->config;
    if (node < c->regions) {
        multi_region_region *own = multi_region_region_of(c, state);
        own->lease_until = dlab_older(own->lease_until, ns);
        own->filled_at = dlab_older(own->filled_at, ns);
        for (uint32_t i = 0; i < MULTI_REGION_ROUNDS; i++) own->beats[i] = dlab_older(own->beats[i], ns);
    } else if (node == c->control) {
        multi_region_control *own = state;
        for (uint32_t i = 0; i < c->regions; i++) own->heard[i] = dlab_older(own->heard[i], ns);
    }
}

/* A summary of a node's state: a user's last reply, the controller's map, or a region's version of the first
 * key. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_multi_region *c = core->config;
    const dlab_client *s = state;
    if (node >= c->first_client)
        return (uint64_t)s->sequence << 40 | (uint64_t)s->waiting << 32 | (uint32_t)s->answer;
    if (node == c->control) return ((const multi_region_control *)state)->map.version;
    return multi_region_cell_at(state, 0)->version << 1 | multi_region_region_of(c, state)->ready;
}

void dlab_multi_region_search_target_open(dlab_multi_region_search_target *s, const dlab_multi_region *like)
{
    s->store = *like;
    s->store.clients.popularity = NULL;
    s->core = dlab_multi_region_core(&s->store);
    const dlab_multi_region *c = &s->store;
    s->target = (dlab_subject){
        .core = &s->core,
        .servers = c->first_client,
        .clients = &s->store.clients,
        .linearizable = -1,
        .requests = s->requests,
        .requests_text = "Each operation is a read or a write of one key, by any user from their own region.",
        .age = age,
        .outline = outline
    };
    for (uint32_t client = 0; client < c->clients.clients; client++)
        for (uint32_t kind = DLAB_MULTI_REGION_ASK_READ; kind <= DLAB_MULTI_REGION_ASK_WRITE; kind++)
            if (s->target.request_count < DLAB_CLUSTER_REQUESTS_MAX)
                s->requests[s->target.request_count++] =
                    client_request(c->first_client + client, kind, dlab_multi_region_place_of(c, client));
}

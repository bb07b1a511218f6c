/* See multi_leader_store.h. The store as a search target (distlab/cluster.h). */
#include "models/replication/multi_leader_store/internal.h"

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_multi_leader_store *c = core->config;
    if (node >= c->sites) return;
    multi_leader_peer *peers = (multi_leader_peer *)(void *)((unsigned char *)state + c->peers);
    for (uint32_t i = 0; i < c->sites; i++) {
        peers[i].waits = dlab_older(peers[i].waits, ns);
        peers[i].asks = dlab_older(peers[i].asks, ns);
        peers[i].tried = dlab_older(peers[i].tried, ns);
    }
}

/* A summary of a node's state: a site's value of the first key, or a client's last reply. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_multi_leader_store *c = core->config;
    const dlab_client *s = state;
    if (node >= c->sites)
        return (uint64_t)s->sequence << 40 | (uint64_t)s->waiting << 32 | (uint32_t)s->answer;
    const multi_leader_cell *cell = multi_leader_cell_at(c, state, 0);
    return (uint64_t)cell->live << 32 | dlab_multi_leader_store_visible(c, cell);
}

void dlab_multi_leader_store_search_target_open(dlab_multi_leader_store_search_target *s,
                                                const dlab_multi_leader_store *like, bool linearizable)
{
    s->store = *like;
    s->store.clients.popularity = NULL;
    s->store.clients.write_until_ns = 0;
    s->store.persists = true;
    s->core = dlab_multi_leader_store_core(&s->store);
    const dlab_multi_leader_store *c = &s->store;
    s->target =
        (dlab_subject){ .core = &s->core,
                        .servers = c->sites,
                        .clients = &s->store.clients,
                        .linearizable = linearizable ? DLAB_MULTI_LEADER_STORE_LINEARIZABLE : -1,
                        .requests = s->requests,
                        .requests_text =
                            "Each operation is a read or a write of one key, by any client at its own site.",
                        .age = age,
                        .outline = outline };
    /* A client asks its own site. */
    for (uint32_t client = 0; client < c->clients.clients; client++)
        for (uint32_t kind = DLAB_MULTI_LEADER_STORE_ASK_READ; kind <= DLAB_MULTI_LEADER_STORE_ASK_WRITE;
             kind++)
            if (s->target.request_count < DLAB_CLUSTER_REQUESTS_MAX)
                s->requests[s->target.request_count++] =
                    client_request(c->sites + client, kind, client % c->sites);
}

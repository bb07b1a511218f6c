/* See search.h. The requests that a search may issue, and how it ages and summarises states. */
#include "models/replication/leaderless_quorum_kv/search.h"

#include "models/replication/leaderless_quorum_kv/internal.h"

/* Make the times in a state older by `ns`. Timestamps only order writes, so they stay as they are. */
static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_leaderless_quorum_kv *c = core->config;
    if (node >= c->servers) return;
    int64_t *silent = (int64_t *)(void *)((unsigned char *)state + c->silent);
    for (uint32_t i = 0; i < c->servers; i++) silent[i] = dlab_older(silent[i], ns);
    for (uint32_t key = 0; key < c->clients.keys; key++) {
        leaderless_cell *cell = (leaderless_cell *)(void *)((unsigned char *)state + key * c->cell);
        cell->since = dlab_older(cell->since, ns);
    }
}

/* A summary of a node's state: a server's copy of the first key, or a client's last reply. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_leaderless_quorum_kv *c = core->config;
    const leaderless_cell *cell = state;
    const dlab_client *s = state;
    return node < c->servers ? dlab_leaderless_quorum_kv_cell_digest(c, cell)
                             : (uint64_t)s->sequence << 40 | (uint64_t)s->waiting << 32 | (uint32_t)s->answer;
}

/* A search checks the history. Only runs judge whether versions are exact. */
static int check_nothing_else(const dlab_core *core, const dlab_view *view)
{
    (void)core;
    (void)view;
    return -1;
}

void dlab_leaderless_quorum_kv_search_target_open(dlab_leaderless_quorum_kv_search_target *s,
                                                  const dlab_leaderless_quorum_kv *like, bool linearizable)
{
    s->kv = *like;
    s->core = dlab_leaderless_quorum_kv_core(&s->kv);
    if (linearizable) s->core.check = check_nothing_else;
    const dlab_leaderless_quorum_kv *c = &s->kv;
    s->target =
        (dlab_subject){ .core = &s->core,
                        .servers = c->servers,
                        .clients = &s->kv.clients,
                        .linearizable = linearizable ? DLAB_LEADERLESS_QUORUM_KV_LINEARIZABLE : -1,
                        .requests = s->requests,
                        .requests_text =
                            "Each operation is a read, a write or (if delete_fraction is above 0) a delete "
                            "of one key, by any client through any coordinator; none is a compare-and-set.",
                        .age = age,
                        .outline = outline };
    /* Clients that coordinate have no server to choose. */
    const uint32_t servers = c->p.coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT ? 1 : c->servers;
    for (uint32_t client = 0; client < c->clients.clients; client++)
        for (uint32_t server = 0; server < servers; server++)
            for (uint32_t kind = DLAB_LEADERLESS_QUORUM_KV_ASK_READ;
                 kind <= DLAB_LEADERLESS_QUORUM_KV_ASK_DELETE; kind++) {
                const bool asks = kind != DLAB_LEADERLESS_QUORUM_KV_ASK_CAS &&
                                  (kind != DLAB_LEADERLESS_QUORUM_KV_ASK_DELETE || c->p.delete_fraction > 0);
                if (!asks || s->target.request_count == DLAB_CLUSTER_REQUESTS_MAX) continue;
                s->requests[s->target.request_count++] = client_request(c->servers + client, kind, server);
            }
}

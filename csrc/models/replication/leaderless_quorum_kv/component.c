/* See component.h. */
#include "models/replication/leaderless_quorum_kv/component.h"

#include <math.h>

#include "engine/sim/sites.h"

void dlab_leaderless_quorum_kv_set_dependent(dlab_leaderless_quorum_kv_params *store, bool has_quorums,
                                             const dlab_terms *terms)
{
    const int64_t wanted = has_quorums ? DLAB_LEADERLESS_QUORUM_KV_REPLICAS_MAX : store->n;
    if (!dlab_terms_has_chosen(terms, "n")) store->n = terms->nodes < wanted ? terms->nodes : wanted;
    if (!dlab_terms_has_chosen(terms, "r") && !has_quorums)
        store->r = terms->read_path == DLAB_READ_PATH_REPLICA ? 1 : store->n / 2 + 1;
    if (!dlab_terms_has_chosen(terms, "w") && !has_quorums) store->w = store->n / 2 + 1;
    store->replica_timeout = dlab_terms_timeout(terms, "replica_timeout", store->replica_timeout);
    /* A single lost message must not count against a server that answers other requests. */
    if (store->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT) return;
    if (!dlab_terms_has_chosen(terms, "failure_timeout")) store->failure_timeout = store->replica_timeout;
    else if (isfinite(store->failure_timeout)) store->heartbeat_interval = 1;
}

void dlab_leaderless_quorum_kv_traits(const dlab_leaderless_quorum_kv_params *store, bool has_quorums,
                                      dlab_traits *traits)
{
    const bool reads_one = store->r == 1 && !has_quorums && !store->write_back;
    if (isfinite(store->replica_timeout)) traits->failure_timeout = store->replica_timeout;
    if (isfinite(store->failure_timeout)) traits->failure_timeout = store->failure_timeout;
    if (leaderless_has_heartbeats(store)) traits->heartbeat_interval = store->heartbeat_interval;
    if (isfinite(store->retry_timeout)) traits->retry_timeout = store->retry_timeout;
    traits->read_path = reads_one ? DLAB_READ_PATH_REPLICA : DLAB_READ_PATH_QUORUM;
    traits->copies = (double)store->n;
    traits->storage =
        store->storage == DLAB_LEADERLESS_QUORUM_KV_STORAGE_ASYNC ? DLAB_DISK_USE_ASYNC : DLAB_DISK_USE_SYNC;
    if (store->flush_interval > 0) traits->storage = DLAB_DISK_USE_DEFERRED;
    traits->batches = traits->quorum_check = DLAB_FEATURE_NO_LEADER;
}

/* The mean delay in s from one server to another. Of the rows of `links` that apply, the last one holds. */
static double delay_between(const dlab_sites *sites, uint32_t from, uint32_t to)
{
    const dlab_link_row *rows = dlab_link_rows(sites->network, sites->pool);
    const uint32_t of_sites =
        sites->row_between[dlab_site_of_server(sites, from)][dlab_site_of_server(sites, to)];
    for (size_t number = sites->network->links.count; number > 0; number--) {
        const dlab_link_row *row = &rows[number - 1];
        const bool names_both = (row->from < 0 || row->from == from) && (row->to < 0 || row->to == to);
        if (!(dlab_is_map_row(row) ? number == of_sites : names_both)) continue;
        if (row->delay.kind >= 0) return dlab_distribution_mean(&row->delay, sites->pool);
        break;
    }
    return dlab_distribution_mean(&sites->network->delay, sites->pool);
}

int dlab_leaderless_quorum_kv_measure_distances(dlab_leaderless_quorum_kv *store, const dlab_network *network,
                                                dlab_ctx *ctx)
{
    const uint32_t servers = store->servers;
    const bool by_client = store->p.coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT;
    if (by_client ? !dlab_network_has_sites(network, ctx->pool) : network->links.count == 0) return DLAB_OK;
    dlab_sites *sites = dlab_alloc(ctx, 1, sizeof *sites);
    if (sites == NULL || dlab_sites_read(sites, network, servers, ctx->pool, &ctx->err)) return ctx->err.code;
    store->client_groups = sites->groups;
    store->round_trips = dlab_alloc(ctx, (size_t)(servers + sites->groups) * servers, sizeof(double));
    if (store->round_trips == NULL) return ctx->err.code;
    for (uint32_t server = 0; server < servers; server++) {
        double *column = store->round_trips + server;
        for (uint32_t peer = 0; peer < servers; peer++)
            column[peer * servers] = delay_between(sites, peer, server) + delay_between(sites, server, peer);
        for (uint32_t group = 0; group < sites->groups; group++)
            column[(servers + group) * servers] = dlab_sites_round_trip(sites, group, server);
        if (dlab_step(ctx, network->links.count * servers / 64 + 1)) return ctx->err.code;
    }
    return DLAB_OK;
}

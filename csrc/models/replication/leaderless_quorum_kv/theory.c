/* Closed forms of the leaderless store: stale reads by chance, and latencies from round trips. */
#include <math.h>

#include "models/replication/leaderless_quorum_kv/params.h"

static bool quorums_overlap(const dlab_leaderless_quorum_kv_params *store)
{
    return store->r + store->w > store->n && !store->sloppy;
}

/* Return the probability that r random replicas include none of the w that have the last write: C(n - w, r) /
 * C(n, r). */
static double chance_to_miss(const dlab_leaderless_quorum_kv_params *store)
{
    double p = 1;
    for (int64_t i = 0; i < store->r; i++)
        p *= fmax(0, (double)(store->n - store->w - i)) / (double)(store->n - i);
    return p;
}

/* Return the probability of a stale read, or NaN if it has no closed form. A closed form requires that
 * quorums overlap, or that only the random choice of replicas can make a read miss a write. A coordinator
 * takes its own copy first, but it is drawn at random itself, so all sets of replicas are equally likely. */
static double stale_by_chance(const params *settings, const dlab_pool *pool)
{
    const dlab_leaderless_quorum_kv_params *store = &settings->store;
    const dlab_trial_params *trial = &settings->trial;
    const dlab_distribution *processing = &settings->costs.processing;
    const double delay = dlab_distribution_mean(&trial->network.delay, pool) +
                         (processing->kind < 0 ? 0 : dlab_distribution_mean(processing, pool));
    const bool one_by_one = settings->clients.clients == 1 && trial->network.loss == 0 &&
                            trial->network.links.count == 0 && delay * 100 < settings->clients.op_timeout &&
                            delay * 100 < fmin(store->replica_timeout, store->read_timeout);
    const bool random = !store->write_to_all && !store->read_from_all && !store->write_back &&
                        store->read_repair == DLAB_LEADERLESS_QUORUM_KV_REPAIR_NONE &&
                        isinf(store->latency_tolerance) && isinf(store->hedge_quantile) &&
                        delay * 100 < store->retry_timeout;
    const bool in_order =
        store->timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_CLOCK && dlab_clocks_agree(&trial->clocks) &&
        trial->faults.count == 0 &&
        trial->rates.crash_rate + trial->rates.partition_rate + trial->rates.pause_rate == 0;
    const bool plain = store->conflict == DLAB_LEADERLESS_QUORUM_KV_LAST_WRITER &&
                       store->delete_fraction == 0 && !store->sloppy;
    return in_order && plain && (quorums_overlap(store) || (one_by_one && random)) ? chance_to_miss(store)
                                                                                   : NAN;
}

/* The latencies with constant delays. Each phase takes a round trip, and so does reaching a coordinating
 * server. They are NaN if a server coordinates and one replica is enough, because the server may be that
 * replica. */
static void count_round_trips(const params *settings, const dlab_pool *pool, double *read, double *write)
{
    const dlab_leaderless_quorum_kv_params *store = &settings->store;
    const dlab_trial_params *trial = &settings->trial;
    const double delay = dlab_distribution_mean(&trial->network.delay, pool);
    const bool by_client = store->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT;
    dlab_disks disks;
    *read = *write = NAN;
    if (settings->clients.client_rate > 0 && settings->clients.clients >= 0) return; /* requests may wait */
    if (trial->network.delay.kind != DLAB_DIST_CONSTANT || !dlab_trial_is_quiet(trial) ||
        dlab_leaderless_quorum_kv_disks(store, &disks) ||
        store->conflict != DLAB_LEADERLESS_QUORUM_KV_LAST_WRITER ||
        4 * delay >= fmin(fmin(store->replica_timeout, store->read_timeout), settings->clients.op_timeout) ||
        6 * delay >= store->retry_timeout || (!by_client && (store->r < 2 || store->w < 2)))
        return;
    const double way = by_client ? 0 : 1;
    const bool may_repair =
        !store->write_back && store->read_repair == DLAB_LEADERLESS_QUORUM_KV_REPAIR_BLOCKING;
    if (!may_repair && !store->digest_reads) *read = 2 * delay * (way + 1 + store->write_back);
    *write = 2 * delay * (way + 1 + (store->timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM));
}

int dlab_leaderless_quorum_kv_theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    dlab_assume(ctx, settings->store.timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_CLOCK, "stale_fraction",
                "timestamps = clock");
    dlab_assume(ctx, dlab_trial_is_quiet(&settings->trial), "read_latency write_latency",
                "no faults, and a perfect network: no loss, duplicate, reorder, corrupt, links or bandwidth");
    const bool is_plain =
        dlab_assume(ctx, isinf(settings->costs.node_bandwidth) && settings->quorum_system.count == 0,
                    "stale_fraction read_latency write_latency", "no node_bandwidth or quorum_system");
    const bool costs_nothing = dlab_assume(ctx, settings->costs.processing.kind < 0,
                                           "read_latency write_latency", "processing = None");
    dlab_explain_nan(ctx, "stale_fraction",
                     "last-writer-wins by perfect clocks without faults, deletes or sloppy quorums, and "
                     "quorums that overlap, or one client that asks random replicas and repairs nothing");
    dlab_explain_nan(ctx, NULL,
                     "last-writer-wins, a constant delay far below the timeouts, no faults or disks, r and w "
                     "of at least 2 if a server coordinates, and for reads no blocking repair or digests");
    values[0] = is_plain ? stale_by_chance(params_, ctx->pool) : NAN;
    values[1] = values[2] = NAN;
    if (is_plain && costs_nothing) count_round_trips(params_, ctx->pool, &values[1], &values[2]);
    return DLAB_OK;
}

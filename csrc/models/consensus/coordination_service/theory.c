/* Closed forms: if n clients watch one node, the first release wakes n - 1 of them, the second n - 2, and so
 * on: n (n - 1) / 2 in all. If each watches its predecessor, every release wakes one: n - 1 in all. */
#include "models/consensus/coordination_service/theory.h"

#include <math.h>

#define USUAL_DURATION 60.0

/* Time until a request of a client is committed and answered, roughly. */
static double round_trip(const dlab_coordination_service_model_params *p, const dlab_pool *pool)
{
    return 20 * dlab_distribution_mean(&p->delay, pool) + 4 * dlab_distribution_mean(&p->fsync, pool);
}

double dlab_coordination_service_rounds_time(const dlab_coordination_service_model_params *p, double trip,
                                             const dlab_pool *pool)
{
    const dlab_coordination_service_params *k = &p->service;
    const double rounds = k->rounds > 0 ? (double)k->rounds : INFINITY, n = (double)p->clients;
    const double round_time = dlab_distribution_mean(&k->hold, pool) + trip;
    switch (k->recipe) {
    case DLAB_COORDINATION_SERVICE_RECIPE_LOCK:
    case DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK: return p->warmup + rounds * n * round_time;
    case DLAB_COORDINATION_SERVICE_RECIPE_BARRIER: return p->warmup + rounds * round_time;
    case DLAB_COORDINATION_SERVICE_RECIPE_CAS: return p->warmup + rounds * n * fmax(k->interval, trip);
    case DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER: return p->warmup + rounds * (k->interval + n * trip);
    default: return INFINITY;
    }
}

double dlab_coordination_service_duration(const dlab_coordination_service_model_params *p,
                                          const dlab_pool *pool)
{
    const double rounds = dlab_coordination_service_rounds_time(p, round_trip(p, pool), pool);
    const double ample = isfinite(rounds) ? 3 * rounds : 2 * p->warmup;
    return isfinite(p->duration) ? p->duration
                                 : fmin(fmax(USUAL_DURATION, ample), DLAB_COORDINATION_SERVICE_DURATION_MAX);
}

/* Every change notifies all watchers, those of one server one after another. An event takes one delay,
 * reading the value again two more. Followers hear of a change one delay after the leader. */
static void theory_of_watchers(const dlab_coordination_service_model_params *p, double *values, dlab_ctx *ctx)
{
    const dlab_coordination_service_params *k = &p->service;
    const bool etcd = k->system == DLAB_COORDINATION_SERVICE_ETCD;
    const double servers = (double)p->nodes, clients = (double)(p->clients - 1);
    const double all = k->watch_fanout > 0 ? (double)k->watch_fanout : clients;
    const double delay = dlab_distribution_mean(&p->delay, ctx->pool), trip = round_trip(p, ctx->pool);
    const double time = dlab_coordination_service_duration(p, ctx->pool) - p->warmup,
                 busy = k->notify_time * all / servers;
    const double changes = ceil(time / k->interval - 1e-9);
    /* Several etcd servers are excluded, because a first read at a follower can outlast the first change. */
    if (clients < 1 || isfinite(k->poll_interval) || busy + trip > k->interval ||
        (changes - 1) * k->interval + busy + trip > time || (etcd && p->nodes > 1))
        return;
    values[0] = changes * all;
    if (fmod(all, clients) == 0 && fmod(clients, servers) == 0 &&
        k->read != DLAB_COORDINATION_SERVICE_READ_SYNC)
        values[2] = (etcd ? 1 : 3) * delay + (servers - 1) / servers * delay +
                    (busy + k->notify_time * all / clients) / 2;
}

/* The closed forms hold if there are no faults, all rounds finish in time, and a woken client sets its watch
 * again before the next release (for a counter: reads again before the next attempt). */
int dlab_coordination_service_theory(const dlab_coordination_service_model_params *p, double *values,
                                     dlab_ctx *ctx)
{
    const dlab_coordination_service_params *k = &p->service;
    const double n = (double)p->clients,
                 woken = k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK ? n : 1;
    const double trip = round_trip(p, ctx->pool) + woken * k->notify_time;
    const double round = trip + (k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CAS
                                     ? k->interval
                                     : dlab_distribution_mean(&k->hold, ctx->pool));
    const double settled = p->warmup - (dlab_coordination_service_is_zab(k) ? k->sync_time : 0);
    const double election =
        dlab_coordination_service_is_zab(k) ? DLAB_COORDINATION_SERVICE_ELECTION_WAIT : k->election_timeout;
    const bool calm = p->pauses.client_pause_rate + p->pauses.client_partition_rate == 0 &&
                      p->faults.count == 0 &&
                      p->rates.crash_rate + p->rates.partition_rate + p->rates.pause_rate == 0 &&
                      p->clocks.drift == 0 && p->delay.kind == DLAB_DIST_CONSTANT &&
                      p->fsync.kind == DLAB_DIST_CONSTANT && k->hold.kind == DLAB_DIST_CONSTANT &&
                      settled >= 5 * election && settled >= 4 * k->retry_timeout + trip;
    const bool fits = round > 2 * trip && trip < k->retry_timeout && k->rounds == 1 && trip < election / 2 &&
                      p->warmup + (n + 1) * round < dlab_coordination_service_duration(p, ctx->pool);
    const double pairs = n * (n - 1) / 2;
    values[0] = values[1] = values[2] = NAN;
    dlab_assume(ctx, calm, NULL,
                "no faults, pauses or drift, constant times, and a warmup of several timeouts");
    dlab_explain_nan(
        ctx, "update_lag",
        "recipe = config with watchers that are spread evenly, do not poll or sync and finish before "
        "the next change (with etcd: one node)");
    dlab_explain_nan(ctx, "attempts",
                     "the recipe herd_lock or cas (with etcd: on one node), and one round that is slow "
                     "against a round trip and ends in time");
    dlab_explain_nan(
        ctx, "notifications",
        "a lock with one round that is slow against a round trip and ends in time, or recipe = config with "
        "watchers that do not poll and finish before the next change (with etcd: one node)");
    if (calm && k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG) theory_of_watchers(p, values, ctx);
    if (!calm || !fits) return DLAB_OK;
    if (k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_LOCK) values[0] = n - 1;
    if (k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK) values[0] = pairs;
    /* Reads take longer at etcd's followers than at its leader, so the clients of a counter lose their
     * synchrony. */
    const bool in_step = k->system != DLAB_COORDINATION_SERVICE_ETCD || p->nodes == 1;
    if (k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK ||
        (k->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CAS && in_step))
        values[1] = pairs + n;
    return DLAB_OK;
}

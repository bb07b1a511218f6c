/* Closed forms: if n clients watch one node, the first release wakes n - 1 of them, the second n - 2, and so
 * on: n (n - 1) / 2 in all. If each watches its predecessor, every release wakes one: n - 1 in all. */
#include "models/consensus/coordination_service/theory.h"

#include <math.h>

#define USUAL_DURATION 60.0

/* Time until a request of a client is committed and answered, roughly. */
static double round_trip(const dlab_coordination_service_model_params *settings, const dlab_pool *pool)
{
    return 20 * dlab_distribution_mean(&settings->delay, pool) +
           4 * dlab_distribution_mean(&settings->fsync, pool);
}

double dlab_coordination_service_rounds_time(const dlab_coordination_service_model_params *settings,
                                             double trip, const dlab_pool *pool)
{
    const dlab_coordination_service_params *service = &settings->service;
    const double rounds = service->rounds > 0 ? (double)service->rounds : INFINITY,
                 clients = (double)settings->clients;
    const double round_time = dlab_distribution_mean(&service->hold, pool) + trip;
    switch (service->recipe) {
    case DLAB_COORDINATION_SERVICE_RECIPE_LOCK:
    case DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK: return settings->warmup + rounds * clients * round_time;
    case DLAB_COORDINATION_SERVICE_RECIPE_BARRIER: return settings->warmup + rounds * round_time;
    case DLAB_COORDINATION_SERVICE_RECIPE_CAS:
        return settings->warmup + rounds * clients * fmax(service->interval, trip);
    case DLAB_COORDINATION_SERVICE_RECIPE_TRANSFER:
        return settings->warmup + rounds * (service->interval + clients * trip);
    default: return INFINITY;
    }
}

double dlab_coordination_service_duration(const dlab_coordination_service_model_params *settings,
                                          const dlab_pool *pool)
{
    const double rounds = dlab_coordination_service_rounds_time(settings, round_trip(settings, pool), pool);
    const double ample = isfinite(rounds) ? 3 * rounds : 2 * settings->warmup;
    return isfinite(settings->duration)
               ? settings->duration
               : fmin(fmax(USUAL_DURATION, ample), DLAB_COORDINATION_SERVICE_DURATION_MAX);
}

/* The closed forms for watchers of a value. Every change notifies all watchers, and each server notifies its
 * watchers one after another. An event takes one delay, and reading the value again takes two more. Followers
 * learn of a change one delay after the leader. */
static void theory_of_watchers(const dlab_coordination_service_model_params *settings, double *values,
                               dlab_ctx *ctx)
{
    const dlab_coordination_service_params *service = &settings->service;
    const bool etcd = service->system == DLAB_COORDINATION_SERVICE_ETCD;
    const double servers = (double)settings->nodes, clients = (double)(settings->clients - 1);
    const double watchers = service->watch_fanout > 0 ? (double)service->watch_fanout : clients;
    const double delay = dlab_distribution_mean(&settings->delay, ctx->pool),
                 trip = round_trip(settings, ctx->pool);
    const double time = dlab_coordination_service_duration(settings, ctx->pool) - settings->warmup,
                 notify_time = service->notify_time * watchers / servers;
    const double changes = ceil(time / service->interval - 1e-9);
    /* There is no closed form for etcd with several servers, because a first read at a follower can outlast
     * the first change. */
    if (clients < 1 || isfinite(service->poll_interval) || notify_time + trip > service->interval ||
        (changes - 1) * service->interval + notify_time + trip > time || (etcd && settings->nodes > 1))
        return;
    values[0] = changes * watchers;
    if (fmod(watchers, clients) == 0 && fmod(clients, servers) == 0 &&
        service->read != DLAB_COORDINATION_SERVICE_READ_SYNC)
        values[2] = (etcd ? 1 : 3) * delay + (servers - 1) / servers * delay +
                    (notify_time + service->notify_time * watchers / clients) / 2;
}

/* The closed forms hold if there are no faults, all rounds finish in time, and a woken client sets its watch
 * again before the next release (for a counter: reads again before the next attempt). */
int dlab_coordination_service_theory(const dlab_coordination_service_model_params *settings, double *values,
                                     dlab_ctx *ctx)
{
    const dlab_coordination_service_params *service = &settings->service;
    const double clients = (double)settings->clients,
                 woken = service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK ? clients : 1;
    const double trip = round_trip(settings, ctx->pool) + woken * service->notify_time;
    const double round = trip + (service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CAS
                                     ? service->interval
                                     : dlab_distribution_mean(&service->hold, ctx->pool));
    const double settled =
        settings->warmup - (dlab_coordination_service_is_zab(service) ? service->sync_time : 0);
    const double election = dlab_coordination_service_is_zab(service)
                                ? DLAB_COORDINATION_SERVICE_ELECTION_WAIT
                                : dlab_coordination_service_election_timeout(service);
    const bool is_undisturbed =
        settings->pauses.client_pause_rate + settings->pauses.client_partition_rate == 0 &&
        settings->faults.count == 0 &&
        settings->rates.crash_rate + settings->rates.partition_rate + settings->rates.pause_rate == 0 &&
        settings->clocks.drift == 0 && settings->delay.kind == DLAB_DIST_CONSTANT &&
        settings->fsync.kind == DLAB_DIST_CONSTANT && service->hold.kind == DLAB_DIST_CONSTANT &&
        settled >= 5 * election && settled >= 4 * service->retry_timeout + trip;
    const bool rounds_fit =
        round > 2 * trip && trip < service->retry_timeout && service->rounds == 1 && trip < election / 2 &&
        settings->warmup + (clients + 1) * round < dlab_coordination_service_duration(settings, ctx->pool);
    const double pairs = clients * (clients - 1) / 2;
    values[0] = values[1] = values[2] = NAN;
    dlab_assume(ctx, is_undisturbed, NULL,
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
    if (is_undisturbed && service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG)
        theory_of_watchers(settings, values, ctx);
    if (!is_undisturbed || !rounds_fit) return DLAB_OK;
    if (service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_LOCK) values[0] = clients - 1;
    if (service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK) values[0] = pairs;
    /* Reads take longer at etcd's followers than at its leader, so the clients of a counter no longer make
     * their attempts at the same time. */
    const bool in_step = service->system != DLAB_COORDINATION_SERVICE_ETCD || settings->nodes == 1;
    if (service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK ||
        (service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CAS && in_step))
        values[1] = pairs + clients;
    return DLAB_OK;
}

/* How long things take with the settings of consensus.paxos. */
#ifndef DISTLAB_CONSENSUS_PAXOS_PACE_H
#define DISTLAB_CONSENSUS_PAXOS_PACE_H
#include <math.h>

#include "models/consensus/paxos/settings.h"

/* The number of rounds of heartbeats within one lease. An answer to an older round renews nothing. */
static inline uint32_t paxos_rounds_in_lease(const dlab_paxos_params *config)
{
    enum { ROUNDS_MAX = 1 << 16 };
    return (uint32_t)fmin(floor(config->lease / config->heartbeat_interval) + 1, ROUNDS_MAX);
}

/* Estimate the time of one ballot: a proposer waits for its timeout, a lease and its back-off, and then for
 * two round trips. */
static inline double paxos_ballot_time(const dlab_paxos_settings *settings, const dlab_pool *pool)
{
    const dlab_distribution *backoff = &settings->paxos.backoff;
    const double lease = settings->paxos.protocol == DLAB_PAXOS_MULTI ? settings->paxos.lease : 0;
    return settings->paxos.timeout * (1 + paxos_timeout_spread(settings) / 2) + lease +
           4 * dlab_distribution_mean(&settings->trial.network.delay, pool) +
           (dlab_takes_time(backoff) ? dlab_distribution_mean(backoff, pool) : 0);
}

/* Is progress expected? Single-decree proposers may duel indefinitely. The other protocols make progress if
 * timeouts exceed round trips and heartbeat intervals, and clients try another proposer before giving up. */
static inline bool paxos_expects_progress(const dlab_paxos_settings *settings, const dlab_pool *pool)
{
    const dlab_paxos_params protocol = paxos_protocol_of(settings);
    return settings->paxos.protocol != DLAB_PAXOS_SINGLE && !paxos_heartbeats_are_late(&protocol) &&
           paxos_costs_are_light(settings, pool) &&
           settings->clients.retry_timeout < settings->clients.basic.op_timeout &&
           2 * dlab_distribution_mean(&settings->trial.network.delay, pool) < settings->paxos.timeout;
}

/* The interval of the series. The default for a single decree must resolve a decision, which takes a few
 * round trips, and still cover a duel that lasts for all of `duration`. */
static inline double paxos_interval_of(const dlab_paxos_settings *settings, const dlab_pool *pool)
{
    if (settings->interval > 0 || settings->paxos.protocol != DLAB_PAXOS_SINGLE) return settings->interval;
    return fmax(dlab_distribution_mean(&settings->trial.network.delay, pool) / 2,
                settings->trial.duration / 1e5);
}

static inline double paxos_steps(const void *params_, const dlab_pool *pool)
{
    const dlab_paxos_settings *settings = params_;
    const double acceptors = (double)paxos_protocol_of(settings).acceptors;
    (void)pool;
    return settings->paxos.protocol == DLAB_PAXOS_SINGLE
               ? (double)settings->paxos.proposers * acceptors * 4
               : (settings->trial.duration + settings->trial.heal_time) *
                     dlab_client_load(&settings->clients.basic) * (2 * acceptors + 3);
}

#endif

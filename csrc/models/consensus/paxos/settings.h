/* The parameters of consensus.paxos, which the model shares with its adapter. */
#ifndef DISTLAB_CONSENSUS_PAXOS_SETTINGS_H
#define DISTLAB_CONSENSUS_PAXOS_SETTINGS_H
#include <distlab/trial.h>

#include "models/consensus/paxos/paxos.h"

typedef struct dlab_paxos_settings {
    dlab_paxos_params paxos;
    double stagger;
    dlab_retrying_clients clients;
    dlab_driver client_driver;
    dlab_trial_params trial;
    double interval;
    int32_t bug;
    int64_t log_capacity, nodes;
    dlab_phrase quorum_system;
    bool thrifty;
    dlab_costs costs;
    dlab_distribution fsync;
    double value_size;
    double fsync_spread, timeout_spread;
    int32_t storage;
    bool batch_while_busy, cold_start;
} dlab_paxos_settings;

static inline bool paxos_has_machines(const dlab_paxos_settings *settings)
{
    return settings->nodes > 0 && settings->paxos.protocol == DLAB_PAXOS_MULTI;
}

static inline bool paxos_has_costs(const dlab_paxos_settings *settings)
{
    return dlab_takes_time(&settings->fsync) || dlab_takes_time(&settings->costs.processing) ||
           isfinite(settings->costs.node_bandwidth);
}

/* The parameter that says how many acceptors there are. */
static inline const char *paxos_acceptors_name(const dlab_paxos_settings *settings)
{
    return paxos_has_machines(settings) ? "nodes" : "acceptors";
}

/* The protocol's parameters with the numbers of its roles and the sizes of its quorums filled in. */
static inline dlab_paxos_params paxos_protocol_of(const dlab_paxos_settings *settings)
{
    dlab_paxos_params protocol = settings->paxos;
    if (paxos_has_machines(settings)) protocol.proposers = protocol.acceptors = settings->nodes;
    return dlab_paxos_with_quorums(&protocol);
}

/* The random part of the timeouts, as a fraction. A back-off takes its place, and a lone proposer has nobody
 * to fall in step with. */
static inline double paxos_timeout_spread(const dlab_paxos_settings *settings)
{
    const bool has_rivals =
        settings->paxos.protocol == DLAB_PAXOS_MULTI && paxos_protocol_of(settings).proposers > 1;
    return has_rivals && !dlab_takes_time(&settings->paxos.backoff) ? settings->timeout_spread : 0;
}

static inline int64_t paxos_server_count(const dlab_paxos_settings *settings)
{
    return paxos_has_machines(settings) ? settings->nodes
                                        : settings->paxos.proposers + settings->paxos.acceptors;
}

static inline bool paxos_heartbeats_are_late(const dlab_paxos_params *config)
{
    return config->protocol == DLAB_PAXOS_MULTI && config->proposers > 1 &&
           config->heartbeat_interval >= config->timeout;
}

/* Do processors and disks leave the timers a wide margin? Clients that wait for their replies have only so
 * many messages under way. */
static inline bool paxos_costs_are_light(const dlab_paxos_settings *settings, const dlab_pool *pool)
{
    enum { MARGIN = 10 };
    if (!paxos_has_costs(settings)) return true;
    const dlab_costs *costs = &settings->costs;
    const dlab_clients *clients = &settings->clients.basic;
    if (clients->client_rate > 0 || isfinite(costs->node_bandwidth) || isfinite(costs->fsync_bytes))
        return false;
    const double processing =
        dlab_takes_time(&costs->processing) ? dlab_distribution_mean(&costs->processing, pool) : 0;
    const double fsync =
        dlab_takes_time(&settings->fsync) ? dlab_distribution_mean(&settings->fsync, pool) : 0;
    const double round = (double)(2 * paxos_server_count(settings) + 3) * processing;
    const double wait = (double)dlab_client_count(clients) * round + 2 * fsync;
    return MARGIN * round < settings->paxos.heartbeat_interval &&
           MARGIN * wait < fmin(settings->paxos.timeout, settings->clients.retry_timeout);
}

#endif

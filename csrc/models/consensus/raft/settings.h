/* The parameters of consensus.raft, which model.c describes, and how long things take with them. */
#ifndef DISTLAB_CONSENSUS_RAFT_SETTINGS_H
#define DISTLAB_CONSENSUS_RAFT_SETTINGS_H
#include <math.h>

#include <distlab/trial.h>

#include "components/raft/run.h"
#include "engine/protocol/resending.h"

typedef struct raft_settings {
    int64_t nodes, outsiders;
    dlab_retrying_clients clients;
    dlab_raft_params raft;
    dlab_costs costs;
    dlab_disks disks;
    dlab_raft_driver_params driver;
    dlab_trial_params trial;
    int32_t bug, endpoint;
    dlab_distribution client_delay;
    bool ignore_stale_votes, cold_start;
    dlab_driver client_driver;
} raft_settings;

static inline double raft_mean_of(const dlab_distribution *d, const dlab_pool *pool)
{
    return dlab_takes_time(d) ? dlab_distribution_mean(d, pool) : 0;
}

/* The mean time from a candidate's timeout until it receives a vote. Candidate and voter both write to
 * disk. */
static inline double raft_vote_time(const raft_settings *p, const dlab_pool *pool)
{
    return 2 * (raft_mean_of(&p->trial.network.delay, pool) + raft_mean_of(&p->disks.fsync, pool) +
                raft_mean_of(&p->costs.processing, pool));
}

static inline double raft_election_round(const raft_settings *p, const dlab_pool *pool)
{
    return p->raft.election_timeout + dlab_raft_election_spread(&p->raft) + raft_vote_time(p, pool);
}

/* Progress may need a follower that is a snapshot behind, and each chunk of that takes a round trip. */
static inline double raft_transfer_time(const raft_settings *p, const dlab_raft *raft, const dlab_pool *pool)
{
    return 2 * raft_vote_time(p, pool) * raft->machine_bytes / (double)p->raft.chunk_bytes;
}

/* Raft makes progress if "broadcastTime << electionTimeout" (section 5.6), and with random timeouts (5.2). */
static inline bool raft_timers_allow_progress(const raft_settings *p, const dlab_pool *pool)
{
    const dlab_raft_params *r = &p->raft;
    return dlab_raft_election_spread(r) > 0 &&
           fmax(raft_vote_time(p, pool), r->heartbeat_interval) < r->election_timeout;
}

#endif

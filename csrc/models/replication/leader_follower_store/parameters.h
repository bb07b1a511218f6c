/* The parameters of the model, which model.c describes, and the adapter that fits them to a host. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_PARAMETERS_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_PARAMETERS_H
#include <distlab/guarantee.h>

#include "models/replication/leader_follower_store/places.h"
#include "models/replication/leader_follower_store/run.h"

typedef struct leader_follower_params {
    dlab_leader_follower_store_params store;
    dlab_leader_follower_store_driver_params driver;
    dlab_distribution delay, client_delay, fsync;
    double loss, bandwidth;
    dlab_clocks clocks;
    dlab_fault_rates rates;
    dlab_ref faults;
    double duration, warmup, heal_time;
    bool check_history;
    int32_t bug;
    dlab_leader_follower_store_timing timing;
    double retry_timeout;
    dlab_driver client_driver;
    dlab_costs costs;
    leader_follower_links network;
    double fsync_spread;
    bool batch_while_busy, own_connections;
} leader_follower_params;

static inline dlab_trial_params leader_follower_trial_params_of(const leader_follower_params *p)
{
    return (dlab_trial_params){ .network = { .delay = p->delay,
                                             .loss = p->loss,
                                             .bandwidth = p->bandwidth,
                                             .duplicate = p->network.duplicate,
                                             .reorder = p->network.reorder,
                                             .corrupt = p->network.corrupt,
                                             .link_queue = p->network.link_queue,
                                             .checksum = true,
                                             .ordering = p->network.ordering,
                                             .links = p->network.links },
                                .clocks = p->clocks,
                                .rates = p->rates,
                                .faults = p->faults,
                                .duration = p->duration,
                                .warmup = p->warmup,
                                .heal_time = p->heal_time,
                                .stop_on_violation = true,
                                .check_history = p->check_history };
}

extern const dlab_adapter dlab_leader_follower_store_adapter;
extern const dlab_guarantee dlab_leader_follower_store_guarantees[];

/* Do these parameters guarantee the invariant with this name? */
bool dlab_leader_follower_store_guarantees_that(const leader_follower_params *p, const dlab_pool *pool,
                                                const char *name);

#endif

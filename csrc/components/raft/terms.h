/* The parameters of Raft that follow from its machines, its network and its load. */
#ifndef DISTLAB_RAFT_TERMS_H
#define DISTLAB_RAFT_TERMS_H
#include <distlab/component.h>

#include "components/raft/fields.h"

typedef struct dlab_raft_surroundings {
    const dlab_costs *costs;
    bool has_disk;              /* an fsync takes time */
    bool followers_take_writes; /* and answer them when they have applied them */
    int64_t keys;
    double read_rate, write_rate; /* 1/s; estimates */
    double duration;              /* s at these rates; INFINITY: unknown */
    double round_trip;            /* s; the longest */
} dlab_raft_surroundings;

/* Give the limits that are None values that do not decide the capacity, and decide commit_notice=as_needed.
 * None of them depends on the number of connections. */
void dlab_raft_derive(dlab_raft_params *params, const dlab_raft_surroundings *surroundings);

/* Choose the storage, the reads and the timers, as far as the user has left them open. */
#define DLAB_RAFT_DEPENDENT \
    "storage read_mode reads_anywhere election_timeout election_spread heartbeat_interval"
void dlab_raft_set_dependent(dlab_raft_params *params, const dlab_terms *terms,
                             const dlab_raft_surroundings *surroundings);

/* State the traits that follow from these parameters: timers, reads, storage, batches and quorum check. */
void dlab_raft_state_traits(const dlab_raft_params *params, bool followers_take_writes, dlab_traits *traits);

/* Were the limits on uncommitted entries fitted to the terms? Then only an overload can reach them. */
bool dlab_raft_has_fitted_limits(const dlab_ctx *ctx);

#endif

/* See formats.h. This is the only C file that knows which release wrote which format. A format is told by the
 * features in its recipe. Schedules of the explorer have no recipe: those up to 0.4.0 have no crash between
 * two writes, and omit a start that only such a crash could interrupt. */
#include "engine/swarm/formats.h"

#include "engine/swarm/internal.h"

enum {
    FORMAT_OF_0_4 = 0,
    FORMAT_OF_0_5 = 1 << FEATURE_CRASH_IN_STEP | 1 << FEATURE_CLOCK_JUMPS | 1 << FEATURE_MESSAGE_RULES,
    FORMAT_OF_0_6 =
        FORMAT_OF_0_5 | 1 << FEATURE_OWN_MESSAGES | 1 << FEATURE_COPIED_REQUESTS | 1 << FEATURE_GIVEN_FAULTS
};

#define CLOCKS "drift clock_spread sync_interval clock_error"

/* A schedule does not store what its run varied: a replay draws that again. So these lists never change, even
 * if a model gains a parameter or another default. To vary more, append a feature, and rows for that format.
 * A row also holds for earlier formats that have no row of their own. */
static const struct {
    uint64_t format;
    const char *model;
    dlab_swarm_variables variables;
} VARIABLES[] = {
    { FORMAT_OF_0_4,
      "consensus.raft",
      { "pre_vote check_quorum batch pipeline group_commit", CLOCKS " sector read_fraction retry_timeout" } },
    { FORMAT_OF_0_4, "replication.leaderless_quorum_kv", { "write_to_all", CLOCKS " read_fraction" } },
    { FORMAT_OF_0_6, "consensus.coordination_service", { "", CLOCKS " retry_timeout" } },
    { FORMAT_OF_0_6, "consensus.leader_election", { "", CLOCKS } },
    { FORMAT_OF_0_6, "consensus.lease_lock", { "", CLOCKS } },
    { FORMAT_OF_0_6, "consensus.paxos", { "", CLOCKS " read_fraction retry_timeout" } },
    { FORMAT_OF_0_6,
      "consensus.raft",
      { "cold_start pre_vote check_quorum batch pipeline group_commit",
        CLOCKS " sector read_fraction retry_timeout" } },
    { FORMAT_OF_0_6, "replication.causal_store", { "", "retry_timeout" } },
    { FORMAT_OF_0_6, "replication.crdt_replica", { "", CLOCKS } },
    { FORMAT_OF_0_6, "replication.leader_follower_store", { "", CLOCKS " retry_timeout" } },
    { FORMAT_OF_0_6,
      "replication.leaderless_quorum_kv",
      { "write_to_all", CLOCKS " read_fraction retry_timeout" } },
    { FORMAT_OF_0_6, "replication.multi_leader_store", { "", CLOCKS " read_fraction" } },
    { FORMAT_OF_0_6, "replication.multi_region", { "", CLOCKS " retry_timeout" } },
    { FORMAT_OF_0_6, "transactions.atomic_commit", { "thrifty", "" } },
};

const dlab_swarm_variables *dlab_swarm_find_variables(const dlab_swarm_run *run, const char *model)
{
    for (size_t k = 0; k < sizeof VARIABLES / sizeof *VARIABLES; k++)
        if (run->recipe.features <= VARIABLES[k].format && strcmp(VARIABLES[k].model, model) == 0)
            return &VARIABLES[k].variables;
    return NULL;
}

bool dlab_swarm_heals_after_final_reply(const dlab_swarm_run *run)
{
    return run->recipe.features != FORMAT_OF_0_4;
}

bool dlab_swarm_spares_own_messages(const dlab_swarm_run *run)
{
    return run == NULL || swarm_has(run, FEATURE_OWN_MESSAGES);
}

bool dlab_swarm_allows_for_copies(const dlab_swarm_run *run)
{
    return run == NULL || swarm_has(run, FEATURE_COPIED_REQUESTS);
}

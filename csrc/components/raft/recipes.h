/* Search settings that find each planted bug of Raft. Each scope allows the schedule in
 * tests/components/raft/scripts/bugs and little else. Bugs that violate `progress` have no recipe: they show
 * only after all faults have ended, which takes a simulation. For snapshot_keeps_conflicting_suffix, a
 * breadth-first search with two timeouts and a crash needs 14 steps. Its script has 11, but starts with
 * nearly full logs, which the model refuses. */
#ifndef DISTLAB_RAFT_RECIPES_H
#define DISTLAB_RAFT_RECIPES_H
#include <distlab/model.h>

static const dlab_recipe dlab_raft_recipes[] = {
    { "commit_old_term_by_count", "strategy=guided runs_max=1000000 steps_max=70 timeouts=4" },
    { "vote_not_persisted", "strategy=lineage runs_max=1000000 steps_max=30 timeouts=2 crashes=1" },
    { "skip_log_up_to_date_check", "strategy=guided runs_max=1000000 steps_max=30 timeouts=2" },
    { "log_length_before_term", "strategy=guided runs_max=1000000 steps_max=50 timeouts=3 operations=1" },
    { "accept_stale_term_append", "strategy=guided runs_max=1000000 steps_max=40 timeouts=2" },
    { "truncate_on_delayed_append", "strategy=guided runs_max=1000000 steps_max=40 timeouts=1 operations=1" },
    { "apply_before_commit", "strategy=guided runs_max=1000000 steps_max=30 timeouts=1 operations=1" },
    { "read_index_without_quorum", "strategy=guided runs_max=1000000 steps_max=70 timeouts=2 operations=2 "
                                   "clients=1 read_mode=read_index batch=3" },
    { "read_index_before_first_commit", "strategy=guided runs_max=1000000 steps_max=70 timeouts=2 "
                                        "operations=2 clients=1 read_mode=read_index" },
    { "lease_without_drift_margin", "strategy=causal runs_max=1000000 steps_max=90 timeouts=8 operations=2 "
                                    "tick=50ms ticks_apart=2 clients=1 read_mode=lease lease_margin=0.9 "
                                    "check_quorum=true batch=3" },
    { "overlapping_membership_change", "strategy=guided runs_max=1000000 steps_max=40 timeouts=2 "
                                       "operations=2 change_rate=1" },
    { "config_effective_when_applied", "strategy=causal runs_max=1000000 steps_max=54 timeouts=3 "
                                       "operations=3 crashes=1 change_rate=1" },
    { "snapshot_drops_config", "strategy=causal runs_max=1000000 steps_max=50 timeouts=3 operations=2 "
                               "crashes=1 change_rate=1 snapshot_every=2" },
    { "snapshot_keeps_conflicting_suffix", "strategy=causal runs_max=1000000 steps_max=60 timeouts=4 "
                                           "operations=3 crashes=1 divergence=3 rival_entries=1 "
                                           "snapshot_every=3 log_capacity=32" },
    { "heartbeat_commit_not_clamped", "strategy=guided runs_max=1000000 steps_max=40 timeouts=3" },
    { "late_ack_of_truncated_entry", "strategy=causal runs_max=1000000 steps_max=45 timeouts=3 crashes=1 "
                                     "storage=async" },
    { "retry_without_session", "strategy=lineage runs_max=1000000 steps_max=40 timeouts=1 operations=1 "
                               "duplicates=1 clients=1 batch=2" },
    { "torn_tail_taken_as_durable", "strategy=lineage runs_max=1000000 steps_max=30 timeouts=1 crashes=1 "
                                    "storage=async torn_writes=true" },
    { NULL, NULL },
};

#endif

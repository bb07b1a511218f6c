/* Initial logs: entries on which the servers already disagree when the run begins. */
#ifndef DISTLAB_RAFT_INITIAL_LOGS_H
#define DISTLAB_RAFT_INITIAL_LOGS_H
#include <distlab/model.h>

typedef struct dlab_raft_initial_logs {
    int64_t divergence, divergent_terms, rival_entries; /* rival_entries -1: as many as divergence */
} dlab_raft_initial_logs;

extern const dlab_field dlab_raft_initial_logs_fields[];

/* Check that `voters` servers with logs of this capacity could have produced these initial logs. */
int dlab_raft_initial_logs_check(const dlab_raft_initial_logs *initial_logs, int64_t voters,
                                 int64_t log_capacity, dlab_error *err);

#endif

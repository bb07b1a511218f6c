/* The series of a Raft run: what clients get, beside the leader and the faults. */
#ifndef DISTLAB_RAFT_SERIES_H
#define DISTLAB_RAFT_SERIES_H
#include <distlab/trial.h>

typedef struct dlab_raft_series_row {
    double time;
    dlab_ratio throughput, waiting, has_leader, message_rate, nodes_up;
} dlab_raft_series_row;
extern const dlab_field dlab_raft_series_columns[];

/* The `read` of a dlab_trial_series, for a trial whose `arg` is the driver (run.h). */
void dlab_raft_read_series(const dlab_trial *trial, void *row);

#endif

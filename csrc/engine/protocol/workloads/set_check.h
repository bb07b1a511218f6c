/* The check of a set that only grows, shared by the workloads g-set and broadcast. */
#ifndef DISTLAB_PROTOCOL_WORKLOADS_SET_CHECK_H
#define DISTLAB_PROTOCOL_WORKLOADS_SET_CHECK_H
#include "engine/protocol/workloads/workload.h"

extern const char *const dlab_set_invariants[], *const dlab_set_results[];

/* Check the history of a set. Every call that is not hidden must be a read (DLAB_F_READ) that returns a list,
 * or an add of an integer that no other call adds. `noun` is the word for an element in messages. */
int dlab_set_check(dlab_workload_run *run, const char *noun, dlab_workload_run_verdict *verdict);

#endif

/* The check of a set that only grows, shared by the workloads g-set and broadcast. */
#ifndef DISTLAB_PROTOCOL_WORKLOADS_SET_CHECK_H
#define DISTLAB_PROTOCOL_WORKLOADS_SET_CHECK_H
#include "engine/protocol/workloads/workload.h"

extern const char *const dlab_set_invariants[], *const dlab_set_results[];

/* Every call that is not hidden is a read (DLAB_F_READ) whose result is a list, or adds its argument, an
 * integer that no other call adds. `noun` is what sentences call an element. */
int dlab_set_check(dlab_workload_run *run, const char *noun, dlab_workload_run_verdict *verdict);

#endif

/* For a model that splices dlab_open_workload_fields. There `load` is no parameter, so its bytes may hold
 * anything, and the workload must not be checked or run as it stands in the row. */
#ifndef DISTLAB_SIM_OPEN_WORKLOAD_H
#define DISTLAB_SIM_OPEN_WORKLOAD_H
#include <distlab/workload.h>

/* The workload of these parameters, open and at this rate. */
static inline dlab_workload dlab_open_workload(const dlab_workload *given, double arrival_rate)
{
    dlab_workload w = *given;
    w.load = DLAB_LOAD_OPEN;
    w.arrival_rate = arrival_rate;
    return w;
}

#endif

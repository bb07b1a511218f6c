/* Elections, lag, fsyncs and resends over time: the table `replicas`, with a row for each machine and
 * interval, and the same columns for all machines together in the series. */
#ifndef DISTLAB_TESTBED_REPLICAS_H
#define DISTLAB_TESTBED_REPLICAS_H
#include <distlab/intervals.h>

#include "models/lab/testbed/testbed.h"

typedef struct dlab_testbed_replicas {
    dlab_intervals intervals;
    uint32_t count;
    dlab_testbed_replica *rows;
    dlab_replica_status *at_start; /* of each machine, when the interval under way began */
    int64_t start;                 /* ns */
} dlab_testbed_replicas;

/* Add a value to a sum, which is NaN until there is such a value. */
static inline void add_if_defined(double *sum, double value)
{
    if (!isnan(value)) *sum = isnan(*sum) ? value : *sum + value;
}

/* The status of a machine, as far as the server reports it. */
dlab_replica_status dlab_testbed_read_status(const dlab_server *server, uint32_t machine);

/* Begin with intervals of this length in s. */
int dlab_testbed_replicas_open(dlab_testbed_replicas *replicas, uint32_t count, double length, dlab_ctx *ctx);

/* End an interval: ask the store for the status of its machines, emit their rows if the table is kept, and
 * fill in the columns of the series. */
int dlab_testbed_replicas_read(dlab_testbed_replicas *replicas, const dlab_server *server, int64_t now,
                               dlab_testbed_replication *together);

#endif

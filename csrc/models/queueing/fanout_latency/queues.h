/* How requests come to servers with queues; the recursion and the event simulation draw the same. */
#ifndef DISTLAB_QUEUEING_FANOUT_LATENCY_QUEUES_H
#define DISTLAB_QUEUEING_FANOUT_LATENCY_QUEUES_H
#include "models/queueing/fanout_latency/fanout_latency.h"

typedef struct dlab_fanout_door {
    dlab_fanout *f;
    double gap;            /* mean time between requests, ns */
    int64_t next, arrived; /* time of the next request, and how many came before */
    int64_t skip;          /* the first ones are not measured */
    dlab_rng arrivals;
} dlab_fanout_door;

int dlab_fanout_door_open(dlab_fanout_door *d, dlab_fanout *f);
int dlab_fanout_next_arrival(dlab_fanout_door *d);

#endif

/* The upper limit of a fleet, whether or not `max_replicas` is off. */
#ifndef DISTLAB_SCALER_LIMIT_H
#define DISTLAB_SCALER_LIMIT_H
#include <distlab/scaler.h>

enum { DLAB_SCALER_REPLICAS_MAX = 1000000 };

/* The most replicas that the autoscaler can ask for. */
static inline int64_t dlab_scaler_most(const dlab_scaler *rule)
{
    return rule->max_replicas > 0 ? rule->max_replicas : DLAB_SCALER_REPLICAS_MAX;
}

#endif

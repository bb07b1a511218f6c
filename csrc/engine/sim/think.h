/* The start of a closed loop: clients that think, send a request, wait for the reply and think again. */
#ifndef DISTLAB_SIM_THINK_H
#define DISTLAB_SIM_THINK_H
#include <distlab/distribution.h>

/* Nanoseconds until the first request of a client that has been going on for long: what is left of a think
 * time that is under way. `sampler` is that of `think_time`. */
int64_t dlab_think_first(const dlab_distribution *think_time, const dlab_sampler *sampler, dlab_rng *rng);

/* Clients that overload a station fill its queue only gradually. Whether more than a little of that falls
 * into the measurement: `filling` is its time constant, in the unit of `warmup` and `measured`. */
bool dlab_think_is_unsettled(double filling, double warmup, double measured);

#endif

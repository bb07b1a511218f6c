/* The start of a closed loop: clients that think, send a request, wait for the reply and think again. */
#ifndef DISTLAB_SIM_THINK_H
#define DISTLAB_SIM_THINK_H
#include <distlab/distribution.h>

/* Nanoseconds until a client's first request in steady state: the remainder of a think time that is in
 * progress. `sampler` must be the sampler of `think_time`. */
int64_t dlab_think_first(const dlab_distribution *think_time, const dlab_sampler *sampler, dlab_rng *rng);

/* Does the initial transient noticeably bias the measurement? Clients that overload a station fill its queue
 * only gradually. `filling` is the time constant of that process, in the unit of `warmup` and `measured`. */
bool dlab_think_is_unsettled(double filling, double warmup, double measured);

#endif

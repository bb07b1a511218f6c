/* See think.h. Clients that all began a think time at once would send in waves, until randomness spreads them
 * out. A random moment falls into a think time with a probability in proportion to its length, and leaves a
 * uniform share of it: the residual life of a renewal process. */
#include "engine/sim/think.h"

#include <distlab/real.h>

enum { CANDIDATES = 64 }; /* think times among which one is chosen by its length */
static const double BIAS_MAX = 0.05;

int64_t dlab_think_first(const dlab_distribution *think_time, const dlab_sampler *sampler, dlab_rng *rng)
{
    const bool forgets = think_time->kind == DLAB_DIST_EXPONENTIAL && think_time->shift == 0;
    if (forgets || !dlab_takes_time(think_time)) return dlab_sample_wait(sampler, rng);
    double total = 0, chosen = 0;
    for (int i = 0; i < (think_time->kind == DLAB_DIST_CONSTANT ? 1 : CANDIDATES); i++) {
        const double length = (double)dlab_sample_wait(sampler, rng);
        total += length;
        if (dlab_rng_unit(rng) * total <= length) chosen = length;
    }
    return (int64_t)(chosen * dlab_rng_unit(rng));
}

bool dlab_think_is_unsettled(double filling, double warmup, double measured)
{
    return filling > 0 && filling * dlab_exp(-warmup / filling) > BIAS_MAX * measured;
}

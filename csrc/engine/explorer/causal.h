/* A random choice that mostly goes on with what the step before has made possible, so that a protocol gets
 * somewhere before something else comes in between. */
#ifndef DISTLAB_EXPLORER_CAUSAL_H
#define DISTLAB_EXPLORER_CAUSAL_H
#include <string.h>

#include <distlab/machine.h>

typedef struct dlab_causal {
    dlab_choice *before; /* what was possible before the last step; room for actions_max */
    uint32_t count;
    double loyalty; /* probability that the next step is one of those that were not */
} dlab_causal;

/* A run begins: how loyal it is differs from run to run. */
static inline void dlab_causal_begin(dlab_causal *c, dlab_rng *rng)
{
    c->count = 0;
    c->loyalty = 1 - 0.5 * dlab_rng_unit(rng);
}

static inline uint32_t dlab_causal_choose(dlab_causal *c, dlab_rng *rng, const dlab_choice *now, uint32_t n)
{
    uint32_t fresh = 0, chosen = (uint32_t)dlab_rng_below(rng, n);
    if (dlab_rng_unit(rng) < c->loyalty)
        for (uint32_t i = 0; i < n; i++) {
            uint32_t k = 0;
            while (k < c->count && c->before[k] != now[i]) k++;
            if (k == c->count && dlab_rng_below(rng, ++fresh) == 0) chosen = i;
        }
    memcpy(c->before, now, n * sizeof *now);
    c->count = n;
    return chosen;
}

#endif

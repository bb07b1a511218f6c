/* A random choice that prefers the actions that the previous step enabled, so that a protocol makes progress
 * before something else interferes. */
#ifndef DISTLAB_EXPLORER_CAUSAL_H
#define DISTLAB_EXPLORER_CAUSAL_H
#include <string.h>

#include <distlab/machine.h>

typedef struct dlab_causal {
    dlab_choice *before; /* the actions enabled before the last step; space for actions_max */
    uint32_t count;
    double bias; /* probability of choosing a newly enabled action */
} dlab_causal;

/* Start a run. Each run draws its own bias. */
static inline void dlab_causal_begin(dlab_causal *c, dlab_rng *rng)
{
    c->count = 0;
    c->bias = 1 - 0.5 * dlab_rng_unit(rng);
}

static inline uint32_t dlab_causal_choose(dlab_causal *c, dlab_rng *rng, const dlab_choice *now, uint32_t n)
{
    uint32_t fresh = 0, chosen = (uint32_t)dlab_rng_below(rng, n);
    if (dlab_rng_unit(rng) < c->bias)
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

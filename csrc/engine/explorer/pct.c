/* See pct.h. Priorities are d and more at the beginning, and i after change i. */
#include "engine/explorer/pct.h"

void dlab_pct_begin(dlab_pct *p, const dlab_exploration *x, dlab_rng *rng)
{
    const uint64_t k = x->steps_max != 0 ? x->steps_max : p->longest;
    p->m = x->machine;
    p->salt = dlab_rng_u64(rng);
    p->depth = x->depth != 0 ? x->depth : 1;
    p->changes = p->moments = p->before_count = 0;
    p->threads = 0;
    for (uint32_t i = 0; i + 1 < p->depth; i++) {
        if (k == 0) p->at[i] = 0;
        else if (x->bug == DLAB_EXPLORER_BUG_CHANGE_POINTS_FIXED) p->at[i] = 2 + k * i / p->depth;
        else p->at[i] = 1 + dlab_rng_below(rng, k);
    }
}

/* The first priorities are fingerprints of 56 bits, so two threads almost never share one. */
static uint64_t priority(const dlab_pct *p, uint64_t thread)
{
    unsigned char bytes[sizeof thread];
    for (uint32_t i = p->changes; i-- > 0;)
        if (p->changed[i].thread == thread) return p->changed[i].priority;
    for (unsigned i = 0; i < sizeof thread; i++) bytes[i] = (unsigned char)(thread >> 8 * i);
    return p->depth + dlab_fingerprint56(p->salt, bytes, sizeof bytes);
}

/* Make each action a thread. One that was enabled in the last step and not taken keeps its number. Actions
 * mostly keep their order, so each search starts at the previous match. */
static void number_actions(dlab_pct *p, const dlab_choice *actions, uint32_t n)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t left = p->before_count;
        for (; left > 0 && p->before[at].action != actions[i]; left--)
            at = at + 1 < p->before_count ? at + 1 : 0;
        p->offers[i] = (dlab_pct_offer){ actions[i], left > 0 ? p->before[at].thread : p->threads++ };
    }
}

static uint64_t highest_thread(const dlab_pct *p, uint32_t n)
{
    uint64_t highest = 0, thread = 0;
    for (uint32_t i = 0; i < n; i++) {
        const uint64_t its = priority(p, p->offers[i].thread);
        if (its <= highest) continue;
        highest = its;
        thread = p->offers[i].thread;
    }
    return thread;
}

/* This thread is about to act. Returns true if a change of priority holds it back. A step counts as one
 * moment, even if it comes up again after being held back. */
static bool hold_back(dlab_pct *p, uint64_t thread)
{
    for (uint32_t i = 0; i < p->changes; i++) {
        if (p->changed[i].thread != thread || !p->changed[i].holds) continue;
        p->changed[i].holds = false;
        return false;
    }
    if (++p->moments > p->longest) p->longest = p->moments;
    for (uint32_t i = 0; i + 1 < p->depth; i++) {
        if (p->at[i] != p->moments) continue;
        p->changed[p->changes].thread = thread;
        p->changed[p->changes].priority = i + 1;
        p->changed[p->changes++].holds = true;
        return true;
    }
    return false;
}

static uint32_t any_action_of(const dlab_pct *p, dlab_rng *rng, uint64_t thread, uint32_t n)
{
    uint32_t chosen = 0, count = 0;
    for (uint32_t i = 0; i < n; i++)
        if (p->offers[i].thread == thread && (++count == 1 || dlab_rng_below(rng, count) == 0)) chosen = i;
    return chosen;
}

uint32_t dlab_pct_choose(dlab_pct *p, dlab_rng *rng, const dlab_choice *actions, uint32_t n)
{
    const dlab_machine *m = p->m;
    if (m->actor == NULL || m->unordered) number_actions(p, actions, n);
    else
        for (uint32_t i = 0; i < n; i++)
            p->offers[i] = (dlab_pct_offer){ actions[i], m->actor(m, actions[i]) };

    uint64_t thread = highest_thread(p, n);
    while (hold_back(p, thread)) thread = highest_thread(p, n);
    const uint32_t chosen = any_action_of(p, rng, thread, n);

    dlab_pct_offer *const offered = p->offers;
    offered[chosen].action = DLAB_CHOICE_NONE;
    p->offers = p->before;
    p->before = offered;
    p->before_count = n;
    return chosen;
}

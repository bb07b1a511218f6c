/* PCT scheduling: random priorities that change at d - 1 random moments. A bug that needs d ordering
 * constraints is found by each run with probability 1 / (n k^(d-1)) or more, for n threads and k steps
 * (Burckhardt, Kothari, Musuvathi, Nagarakatte: "A Randomized Scheduler with Probabilistic Guarantees of
 * Finding Bugs", ASPLOS 2010).
 *
 * In an `unordered` machine, and in one without actors, every action is a thread of its own: it draws a
 * priority when it becomes possible, and n is the number of actions that do so in a run. Any order of them is
 * an order of priorities, so every schedule can occur at any depth.
 *
 * In other machines the actors are the threads, and every schedule can occur if the depth exceeds its length.
 * An actor that has several possible actions takes any of them with equal probability.
 *
 * A change holds back the step that would be next. So it can also delay the first step of a thread, which in
 * the paper follows the start of that thread. */
#ifndef DISTLAB_EXPLORER_PCT_H
#define DISTLAB_EXPLORER_PCT_H
#include <distlab/explorer.h>

enum { DLAB_PCT_DEPTH_MAX = 64 };

/* A possible action, and the thread that it belongs to. */
typedef struct dlab_pct_offer {
    dlab_choice action;
    uint64_t thread;
} dlab_pct_offer;

typedef struct dlab_pct {
    const dlab_machine *m;
    /* The actions of this step and of the previous one. The caller gives each actions_max entries. */
    dlab_pct_offer *offers, *before;
    uint32_t before_count;
    uint64_t threads; /* actions that have become possible in this run */
    uint64_t salt;
    uint32_t depth, changes;
    uint32_t moments, longest;       /* steps that came up as next: in this run, and in the longest run */
    uint64_t at[DLAB_PCT_DEPTH_MAX]; /* the moment of change i + 1, from 1; 0: never */
    struct {
        uint64_t thread;
        uint32_t priority;
        bool holds; /* the thread has not acted since */
    } changed[DLAB_PCT_DEPTH_MAX];
} dlab_pct;

/* Start a run. k is steps_max. If that is not given, the first run changes no priority, and later k is the
 * length of the longest run so far. */
void dlab_pct_begin(dlab_pct *p, const dlab_exploration *x, dlab_rng *rng);

/* Which of the n possible actions is next. */
uint32_t dlab_pct_choose(dlab_pct *p, dlab_rng *rng, const dlab_choice *actions, uint32_t n);

#endif

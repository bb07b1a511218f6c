/* What the strategies share that run one schedule after another. */
#ifndef DISTLAB_EXPLORER_RUNS_H
#define DISTLAB_EXPLORER_RUNS_H
#include "engine/explorer/causal.h"
#include "engine/explorer/explorer.h"

typedef struct dlab_runs {
    dlab_chooser coins; /* first member, so that its callback can find the struct */
    dlab_exploration *x;
    const dlab_machine *m;
    dlab_memory memory;
    dlab_runner runner;
    dlab_visited seen;
    dlab_choices record; /* the schedule of this run */
    dlab_rng rng;
    dlab_causal causal;
    uint32_t steps, steps_max, longest, until_poll;
    int32_t broken;
    bool fresh; /* the state was not met before */
} dlab_runs;

/* DLAB_ENOMEM is a limit, not an error. To be closed in any case. */
int dlab_runs_open(dlab_runs *r, dlab_exploration *x);
void dlab_runs_close(dlab_runs *r);

/* Count the current state if it is new, as long as there is memory to remember it. */
void dlab_runs_count_state(dlab_runs *r);

/* Take an action and record it; `coins` decides its coins. Returns false if the step exceeded a limit of the
 * machine, which ends the run. */
bool dlab_runs_step(dlab_runs *r, dlab_choice action, dlab_chooser *coins);

/* Returns which of the n enabled actions is next, or n to end the run. */
typedef uint32_t dlab_runs_choose(void *arg, uint32_t n);
/* Run one schedule from the initial state. It ends when no action is enabled, an invariant is violated (see
 * r->broken), the schedule is too long, or a step exceeds a limit of the machine. Returns a
 * DLAB_EXPLORER_LIMIT_*; anything but NONE ends the search. */
int dlab_runs_run(dlab_runs *r, dlab_runs_choose *choose, void *arg, dlab_chooser *coins);

/* Count a run that violated an invariant, and keep the first such schedule. Returns false if memory runs
 * out. */
bool dlab_runs_failed(dlab_runs *r);

#endif

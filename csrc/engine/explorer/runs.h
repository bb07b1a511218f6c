/* What the strategies share that run one schedule after another. */
#ifndef DISTLAB_EXPLORER_RUNS_H
#define DISTLAB_EXPLORER_RUNS_H
#include "engine/explorer/causal.h"
#include "engine/explorer/explorer.h"

typedef struct dlab_runs {
    dlab_chooser coins; /* first: a coin is asked of the runs */
    dlab_exploration *x;
    const dlab_machine *m;
    dlab_memory memory;
    dlab_runner runner;
    dlab_visited seen;
    dlab_choices record; /* the schedule of this run */
    dlab_rng rng;
    dlab_causal causal;
    uint32_t steps, steps_max, longest, patience;
    int32_t broken;
    bool fresh; /* the state was not met before */
} dlab_runs;

/* DLAB_ENOMEM is a limit, not an error. To be closed in any case. */
int dlab_runs_open(dlab_runs *r, dlab_exploration *x);
void dlab_runs_close(dlab_runs *r);

/* Count the state if it is a new one, as long as there is memory for it. */
void dlab_runs_meet(dlab_runs *r);

/* Carry out an action and note it; the chooser throws its coins. False: that passed a limit of the machine,
 * and the run is over. */
bool dlab_runs_step(dlab_runs *r, dlab_choice action, dlab_chooser *coins);

/* One schedule from the first state, until nothing is possible, a promise is broken (see r->broken) or it is
 * too long. choose says which of n actions is next, n: the run is over. So it is after a step that passes a
 * limit of the machine. The result is a DLAB_EXPLORER_LIMIT_*: not NONE, the search has to end. */
typedef uint32_t dlab_runs_choose(void *arg, uint32_t n);
int dlab_runs_run(dlab_runs *r, dlab_runs_choose *choose, void *arg, dlab_chooser *coins);

/* The run broke a promise. False: there is no memory for its schedule. */
bool dlab_runs_failed(dlab_runs *r);

#endif

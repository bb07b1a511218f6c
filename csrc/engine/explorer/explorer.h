/* What the strategies of the explorer share. */
#ifndef DISTLAB_EXPLORER_EXPLORER_H
#define DISTLAB_EXPLORER_EXPLORER_H
#include <distlab/explorer.h>

#include "engine/explorer/visited.h"

enum { DLAB_MEMORY_DEFAULT = 1 << 30, DLAB_STEPS_DEFAULT = 1000, DLAB_RUNS_DEFAULT = 10000 };
enum { DLAB_SCHEDULES_DEFAULT = 100000000 }; /* when depth first counts them */

/* Has the caller asked to stop? Only the calling thread may ask. */
static inline bool dlab_explorer_stopped(const dlab_exploration *x)
{
    if (x->token != NULL && atomic_load_explicit(&x->token->cancelled, memory_order_relaxed) != 0)
        return true;
    return x->host != NULL && x->host->poll(x->host->arg, 0);
}

/* The fingerprint that identifies a state. `scratch` has space for one state. */
static inline uint64_t dlab_explorer_fingerprint(const dlab_exploration *x, const void *state, void *scratch)
{
    const dlab_machine *m = x->machine;
    if (x->symmetry) return dlab_fingerprint64(scratch, m->canonical(m, state, scratch));
    return dlab_fingerprint64(state, dlab_machine_length(m, state));
}

/* The invariant that a state violates, or -1. */
static inline int32_t dlab_explorer_check(const dlab_machine *m, const void *state)
{
    return m->check != NULL ? m->check(m, state) : -1;
}

/* Advance `state` to its successor number `ordinal`, counting every outcome of the coins of every action, and
 * append the action and its coins to the schedule. `actions` has space for all actions, and `scratch` for one
 * state. */
void dlab_explorer_follow(dlab_exploration *x, void *state, uint32_t ordinal, dlab_choice *actions,
                          void *scratch);

/* Set a budget to what the machine's own memory leaves of the limit. Returns false if more than that is in
 * use. */
static inline bool dlab_explorer_share(const dlab_exploration *x, dlab_memory *memory)
{
    const size_t all = x->memory_max != 0 ? x->memory_max : DLAB_MEMORY_DEFAULT;
    const size_t taken = x->machine->memory != NULL ? x->machine->memory->used : 0;
    memory->budget = taken < all ? all - taken : 1; /* 0 would be no limit */
    return memory->used <= memory->budget;
}

/* Record the peak memory, including that of the machine. */
static inline void dlab_explorer_note_bytes(dlab_exploration *x, const dlab_memory *memory)
{
    const size_t bytes = memory->peak + (x->machine->memory != NULL ? x->machine->memory->used : 0);
    if (bytes > x->bytes) x->bytes = bytes;
}

/* Is it a deadlock if this state has no actions? */
static inline bool dlab_explorer_stuck(const dlab_machine *m, const void *state)
{
    return m->may_end != NULL && !m->may_end(m, state);
}

/* Buffers for running a schedule step by step: a state, its enabled actions, and a second state. */
typedef struct dlab_runner {
    const dlab_machine *m;
    dlab_choice *actions;
    unsigned char *state, *scratch;
    size_t bytes;
} dlab_runner;
int dlab_runner_open(dlab_runner *r, const dlab_machine *m, dlab_memory *memory, dlab_error *err);
void dlab_runner_close(dlab_runner *r, dlab_memory *memory);

/* Reset to the initial state. */
void dlab_runner_start(dlab_runner *r);

/* Run the list from the initial state, as dlab_replay_schedule does, for at most `most` steps. The entries
 * that were enabled are appended to `record`, which may be NULL. */
void dlab_runner_replay(dlab_runner *r, const dlab_choice *list, size_t count, size_t most,
                        dlab_choices *record, dlab_replayed *out);

/* The strategies. Each fills in the counts, and limit, broken and schedule. */
int dlab_explore_breadth(dlab_exploration *x, dlab_error *err);
int dlab_explore_depth(dlab_exploration *x, dlab_error *err);
int dlab_explore_runs(dlab_exploration *x, dlab_error *err);
int dlab_explore_guided(dlab_exploration *x, dlab_error *err);
int dlab_explore_lineage(dlab_exploration *x, dlab_error *err);

/* Shorten the schedule that was found, so that it still violates the same invariant. */
void dlab_explorer_shrink(dlab_exploration *x);

/* Search the whole graph for a fair schedule that does not reach the goal infinitely often. */
void dlab_explore_liveness(dlab_exploration *x);

#endif

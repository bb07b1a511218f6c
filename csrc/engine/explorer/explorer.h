/* What the strategies of the explorer share. */
#ifndef DISTLAB_EXPLORER_EXPLORER_H
#define DISTLAB_EXPLORER_EXPLORER_H
#include <distlab/explorer.h>

#include "engine/explorer/visited.h"

enum { DLAB_MEMORY_DEFAULT = 1 << 30, DLAB_STEPS_DEFAULT = 1000, DLAB_RUNS_DEFAULT = 10000 };
enum { DLAB_SCHEDULES_DEFAULT = 100000000 }; /* when depth first counts them */

/* Has the caller had enough? For the calling thread alone. */
static inline bool dlab_explorer_stopped(const dlab_exploration *x)
{
    if (x->token != NULL && atomic_load_explicit(&x->token->cancelled, memory_order_relaxed) != 0)
        return true;
    return x->host != NULL && x->host->poll(x->host->arg, 0);
}

/* What a state is remembered by; scratch has room for one. */
static inline uint64_t dlab_explorer_fingerprint(const dlab_exploration *x, const void *state, void *scratch)
{
    const dlab_machine *m = x->machine;
    if (x->symmetry) return dlab_fingerprint64(scratch, m->canonical(m, state, scratch));
    return dlab_fingerprint64(state, dlab_machine_length(m, state));
}

/* The promise that a state breaks, -1: none. */
static inline int32_t dlab_explorer_check(const dlab_machine *m, const void *state)
{
    return m->check != NULL ? m->check(m, state) : -1;
}

/* Carry out one successor of a state, counted as the coins of its actions fall; its action and coins go
 * on the schedule. There is room for all actions, and in scratch for a state. */
void dlab_explorer_follow(dlab_exploration *x, void *state, uint32_t ordinal, dlab_choice *actions,
                          void *scratch);

/* Give an account what the machine itself has left of the memory limit; false: less than is in use. */
static inline bool dlab_explorer_share(const dlab_exploration *x, dlab_memory *memory)
{
    const size_t all = x->memory_max != 0 ? x->memory_max : DLAB_MEMORY_DEFAULT;
    const size_t taken = x->machine->memory != NULL ? x->machine->memory->used : 0;
    memory->budget = taken < all ? all - taken : 1; /* 0 would be no limit */
    return memory->used <= memory->budget;
}

/* Most bytes in use, those of the machine included. */
static inline void dlab_explorer_note_bytes(dlab_exploration *x, const dlab_memory *memory)
{
    const size_t bytes = memory->peak + (x->machine->memory != NULL ? x->machine->memory->used : 0);
    if (bytes > x->bytes) x->bytes = bytes;
}

/* Is this a state without actions in which the machine must not stop? */
static inline bool dlab_explorer_stuck(const dlab_machine *m, const void *state)
{
    return m->may_end != NULL && !m->may_end(m, state);
}

/* Room to carry out schedules one step at a time: a state, what is possible in it, and a second state. */
typedef struct dlab_runner {
    const dlab_machine *m;
    dlab_choice *actions;
    unsigned char *state, *scratch;
    size_t bytes;
} dlab_runner;
int dlab_runner_open(dlab_runner *r, const dlab_machine *m, dlab_memory *memory, dlab_error *err);
void dlab_runner_close(dlab_runner *r, dlab_memory *memory);

/* Back to the first state. */
void dlab_runner_start(dlab_runner *r);

/* Run the list from the first state, as dlab_replay_schedule does, for at most `most` steps. The entries that
 * were possible go on `record`, which may be NULL. */
void dlab_runner_replay(dlab_runner *r, const dlab_choice *list, size_t count, size_t most,
                        dlab_choices *record, dlab_replayed *out);

/* The strategies. Each fills in the counts, and limit, broken and schedule. */
int dlab_explore_breadth(dlab_exploration *x, dlab_error *err);
int dlab_explore_depth(dlab_exploration *x, dlab_error *err);
int dlab_explore_runs(dlab_exploration *x, dlab_error *err);
int dlab_explore_guided(dlab_exploration *x, dlab_error *err);
int dlab_explore_lineage(dlab_exploration *x, dlab_error *err);

/* Make the schedule that was found shorter; it still breaks the same promise. */
void dlab_explorer_shrink(dlab_exploration *x);

/* Breadth first, with the question whether the goal comes again and again. */
void dlab_explore_liveness(dlab_exploration *x);

#endif

/* How hard a script is to read. shorten.c looks for the script with the lowest cost. */
#ifndef DISTLAB_SWARM_COST_H
#define DISTLAB_SWARM_COST_H
#include "engine/swarm/internal.h"

/* A tick costs 1. Among scripts that fit on a page, the clients' operations decide, then the faults, and then
 * the steps. The weights are finite, because one operation less is not worth several pages more. */
enum { STEP_COST = 8, FAULT_COST = 30 * STEP_COST, OPERATION_COST = 200 * STEP_COST };

/* Does a client begin an operation in this step? */
static inline bool begins_operation(const dlab_swarm_run *run, const swarm_step *step)
{
    return step->kind == STEP_TIMER && step->node >= run->servers && step->sends;
}

/* Does a fault begin in this step? A copy of a message counts as one. */
static inline bool begins_fault(const dlab_swarm_run *run, const swarm_step *step)
{
    (void)run;
    if (is_input(step)) return step->is_copy;
    return step->kind != STEP_WAKE && step->kind != STEP_HEAL && step->kind != STEP_GIVEN_END;
}

typedef bool step_test(const dlab_swarm_run *run, const swarm_step *step);

static inline size_t count_steps_that(step_test *test, const dlab_swarm_run *run, const swarm_step *steps,
                                      size_t count)
{
    size_t matches = 0;
    for (size_t k = 0; k < count; k++) matches += test(run, &steps[k]);
    return matches;
}

/* The cost of the first `count` steps of the run that has just ended, of which `ticks` only count. */
static inline size_t cost_of_run(const dlab_swarm_run *run, size_t count, size_t ticks)
{
    const size_t operations = count_steps_that(begins_operation, run, run->taken.rows, count);
    const size_t faults = count_steps_that(begins_fault, run, run->taken.rows, count);
    return OPERATION_COST * operations + FAULT_COST * faults + STEP_COST * (count - ticks) + ticks;
}

#endif

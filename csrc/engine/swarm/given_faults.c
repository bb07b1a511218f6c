/* See internal.h. The faults of the world's own plan, which come from `faults` and from rates.
 *
 * A drawn run records their beginnings and ends as steps. In a script the plan begins and ends nothing by
 * itself, so shortening can delete or move these faults like any others. A step names a process of the plan
 * and the random numbers of one of its faults. The plan then aims that fault again, so that it still strikes
 * only what its row and the protocol's assumptions allow. */
#include "engine/swarm/internal.h"

enum { WORDS_PER_FAULT = 2 }; /* that a process takes from its stream */

/* The number of words that a stream has given, apart from a constant. */
static uint64_t position_of(const dlab_rng *rng) { return rng->s[3]; }

/* Does this event begin or end a fault of the plan? The changes of one that flaps follow by themselves. */
static bool is_of_plan(const dlab_world *w, const dlab_event *event)
{
    return (event->kind == DLAB_EVENT_FAULT || event->kind == DLAB_EVENT_HEAL) &&
           dlab_event_fault_process(event) < w->faults.count;
}

/* The node at which shortening looks for a fault. */
static uint32_t node_of(const dlab_world *w, const dlab_fault *process)
{
    return process->blow.victim < w->fault_nodes ? process->blow.victim : 0;
}

int dlab_swarm_follow_plan(dlab_swarm_run *run)
{
    dlab_world *w = run->world;
    const dlab_faults *plan = &w->faults;
    if (plan->count == 0 || !swarm_has(run, FEATURE_GIVEN_FAULTS)) return DLAB_OK;
    if (run->first_faults == NULL) {
        run->first_faults = dlab_alloc(w->ctx, plan->count, sizeof *run->first_faults);
        if (run->first_faults == NULL) return w->ctx->err.code;
        memcpy(run->first_faults, plan->processes, plan->count * sizeof *run->first_faults);
    }

    /* The victim of a fault is known only after its step. */
    swarm_step *last = run->taken.count > 0 ? &run->taken.rows[run->taken.count - 1] : NULL;
    if (last != NULL && last->kind == STEP_GIVEN) last->node = node_of(w, &plan->processes[last->label]);

    for (uint32_t k = w->planned_count; run->recipe.mode >= MODE_ENDS && k-- > 0;)
        if (is_of_plan(w, &w->planned[k].event))
            (void)dlab_world_unplan_listed(w, (dlab_handle){ w->planned[k].word });
    return DLAB_OK;
}

bool dlab_swarm_can_take_given(const dlab_swarm_run *run, const swarm_step *step)
{
    const dlab_faults *plan = &run->world->faults;
    if (run->first_faults == NULL || step->label >= plan->count) return false;
    const bool is_active = plan->processes[step->label].active;
    return step->kind == STEP_GIVEN ? !is_active && !plan->healed : is_active;
}

int dlab_swarm_record_given(dlab_swarm_run *run, const dlab_event *event, int64_t wanted)
{
    const dlab_world *w = run->world;
    if (run->first_faults == NULL || !is_of_plan(w, event)) return DLAB_OK;
    const uint32_t index = (uint32_t)dlab_event_fault_process(event);
    const dlab_fault *process = &w->faults.processes[index];
    const bool begins = event->kind == DLAB_EVENT_FAULT;
    swarm_step step = { .kind = begins ? STEP_GIVEN : STEP_GIVEN_END,
                        .node = node_of(w, process),
                        .label = index };
    const bool is_stale = !begins && process->repaired && event->time < process->ends_at;
    if (is_stale || !dlab_swarm_can_take_given(run, &step)) return DLAB_OK;
    const uint64_t words = position_of(&process->rng) - position_of(&run->first_faults[index].rng);
    if (begins) step.amount = (int64_t)(words / WORDS_PER_FAULT);
    else if (process->blow.kind == DLAB_FAULT_CRASH && w->nodes[step.node].crashes == 1)
        run->nodes[step.node].last_step = (uint32_t)run->taken.count + 1; /* the node restarts in this step */
    run->given_steps++;
    return dlab_swarm_record(run, step, wanted);
}

/* Give a process the random numbers that it had after this many of its faults. */
static void rewind_process(dlab_fault *process, const dlab_fault *first, int64_t earlier_faults)
{
    process->rng = first->rng;
    memcpy(process->words, first->words, sizeof process->words);
    for (int64_t k = 0; k < WORDS_PER_FAULT * earlier_of(earlier_faults, STEPS_MAX); k++)
        process->words[k % WORDS_PER_FAULT] = dlab_rng_u64(&process->rng);
}

int dlab_swarm_take_given(dlab_swarm_run *run, const swarm_step *step, int64_t time, int64_t wanted,
                          dlab_event *event)
{
    dlab_world *w = run->world;
    dlab_fault *process = &w->faults.processes[step->label];
    const bool begins = step->kind == STEP_GIVEN;
    if (begins) rewind_process(process, &run->first_faults[step->label], later_of(0, step->amount));
    process->repaired = false;
    /* Only the first fault of a row is at a time that the user has chosen, and must not be refused. */
    if (process->order == 0) process->order = 1;
    const uint32_t node = process->node == DLAB_NO_NODE ? 0 : process->node;
    if (dlab_world_at(w, time, begins ? DLAB_EVENT_FAULT : DLAB_EVENT_HEAL, node, step->label, 0)) return -1;
    return dlab_swarm_take(run, w->planned_count - 1, time, wanted, 0, event);
}

/* See overlap.h. */
#include "engine/sim/overlap.h"

#include "engine/base/assertion.h"
#include "engine/sim/world_outputs.h"

/* Charge the processor for one input, unless it would still be busy when the write ends. */
static bool process_during_write(dlab_world *world, uint32_t machine)
{
    dlab_node *node = &world->nodes[machine];
    if (!node->processes) return true;
    dlab_machine_state *state = &world->machines->at[machine];
    const int64_t now = dlab_world_now(world);
    const int64_t idle_ns = state->write_ends - now - dlab_meter_backlog(&state->hardware->processor, now);
    const double work_ns = (double)dlab_sample_ns_inline(&world->processing, &node->rng) * node->slow;
    if (!(work_ns <= (double)idle_ns)) return false;
    (void)dlab_meter_add(&state->hardware->processor, now, (int64_t)work_ns);
    return true;
}

static bool runs_beside(dlab_world *world, const dlab_event *input)
{
    if (input->kind == DLAB_EVENT_TIMER)
        return world->machines->runs_beside(world->core, NULL, (uint32_t)dlab_event_timer(input));
    if (input->kind != DLAB_EVENT_DELIVER) return false;
    dlab_flight *flight = dlab_world_flight(world, dlab_event_flight(input));
    flight->message.body = dlab_world_body(world, flight);
    return world->machines->runs_beside(world->core, &flight->message, 0);
}

dlab_intake dlab_world_take_in(dlab_world *world, const dlab_event *input)
{
    const dlab_node *node = &world->nodes[input->node];
    dlab_machine_state *state = &world->machines->at[input->node];
    DLAB_ASSERT(node->waits_for_disk && dlab_world_overlaps(world, input->node));

    /* The processor takes inputs in order, so those that it has taken in are the first of the inbox. */
    const bool is_next = node->status == DLAB_NODE_UP && state->taken_in == node->waiting;
    if (!is_next || !process_during_write(world, input->node)) return DLAB_INPUT_WAITS;
    if (runs_beside(world, input)) return DLAB_INPUT_RUNS_BESIDE;
    state->taken_in++;
    return DLAB_INPUT_WAITS;
}

/* See world.h. Timers of nodes. Most time-outs never fire: they are set anew or cancelled long before, and in
 * the scheduler each would be sorted in, slow down the insertion of every message and be removed again. So,
 * if the setup allows it, a timer that is not due soon is parked in a slab, where setting and cancelling it
 * are a few stores. It keeps the sequence number it would have had, and moves to the scheduler before any
 * event of that time is processed: events happen in the same order as without parking. For a timer that does
 * fire, such as a think time, the slab would be a detour. So a timer is not parked if the last one with its
 * id has fired.
 *
 * The threshold `soon` adapts to the run. It doubles if the slab is scanned again after fewer events than it
 * has slots, and halves after that many timers were cancelled in the scheduler. So scanning costs constant
 * time per event. */
#include "engine/base/assertion.h"
#include "engine/sim/spare.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/world_outputs.h"

enum { PARKED_MAX = 1 << 21 }; /* more than all timers and alarms */
enum { SOON_FIRST = 1 << 23 }; /* ns */
enum { SCAN_COST = 32 };       /* the fixed cost of a scan, in slots */

void dlab_world_open_timers(dlab_world *world)
{
    world->free_parked = DLAB_NONE;
    world->soon = dlab_world_parks(world) ? SOON_FIRST : INT64_MAX;
    world->unparked_until = INT64_MAX;
}

void dlab_world_close_timers(dlab_world *world)
{
    if (world->parked == NULL) return;
    dlab_memory_free(world->ctx->arena.memory, world->parked, world->parked_capacity * sizeof *world->parked);
}

bool dlab_world_add_parked(dlab_world *world)
{
    if (world->parked_count == world->parked_capacity) {
        if (!dlab_can_spare(world->ctx->arena.memory,
                            2 * ((size_t)world->parked_capacity + 32) * sizeof *world->parked))
            return false;
        void *larger = dlab_world_grow(world, world->parked, &world->parked_capacity, sizeof *world->parked,
                                       PARKED_MAX, "timers");
        if (larger == NULL) return false;
        world->parked = larger;
    }
    dlab_world_free_parked(world, world->parked_count++);
    return true;
}

dlab_handle dlab_world_schedule_timer(dlab_world *world, int64_t time, uint32_t kind, uint32_t node,
                                      uint64_t a, uint64_t b)
{
    return dlab_world_plan(world, time, kind, node, a, b);
}

void dlab_world_unplan_soon(dlab_world *world, dlab_node *node, uint32_t timer, dlab_handle handle)
{
    if (dlab_world_picks(world)) {
        (void)dlab_world_unplan_listed(world, handle);
        return;
    }
    (void)dlab_cancel_inline(&world->scheduler, handle);
    /* If the timer was kept out of the slab because it fired last time, allow it to be parked again.
     * Otherwise it went to the scheduler in vain, and enough such timers halve the threshold `soon`. */
    if (dlab_timer_fires(node, timer)) {
        node->fired &= ~(1u << timer);
    } else if (world->soon != INT64_MAX && ++world->wasted >= world->parked_count + SCAN_COST) {
        world->wasted = 0;
        world->soon -= world->soon / 2;
    }
}

/* Move a parked timer to the scheduler, with the sequence number that was reserved for it. */
static int schedule_parked(dlab_world *world, uint32_t slot)
{
    dlab_scheduler *scheduler = &world->scheduler;
    const dlab_event *event = &world->parked[slot].event;
    DLAB_ASSERT(event->time != INT64_MAX);
    const uint64_t latest_sequence = scheduler->sequence;
    dlab_handle *handle = event->kind == DLAB_EVENT_TIMER
                              ? &world->nodes[event->node].timers[dlab_event_timer(event)]
                              : dlab_world_alarm_handle(world, event);
    /* dlab_schedule takes the next sequence number, so the counter is set back for this one call. */
    scheduler->sequence = world->parked[slot].sequence - 1;
    *handle = dlab_schedule(scheduler, event, 0);
    scheduler->sequence = latest_sequence;
    dlab_world_free_parked(world, slot);
    return handle->word != 0 ? DLAB_OK : world->ctx->err.code;
}

int dlab_world_unpark(dlab_world *world)
{
    /* Too few events have passed since the last scan to justify its cost. Look further ahead, so that
     * scans become rarer. */
    if (world->events - world->unparked_at < world->parked_count + SCAN_COST &&
        world->soon < DLAB_TIME_MAX / 4) {
        world->soon *= 2;
        world->wasted = 0;
    }
    world->unparked_at = world->events;
    const int64_t until = world->unparked_until + world->soon;
    int64_t earliest_parked = INT64_MAX;
    /* Free slots have the time INT64_MAX, so they are skipped like timers that stay parked. */
    for (uint32_t slot = 0; slot < world->parked_count; slot++) {
        const int64_t time = world->parked[slot].event.time;
        if (time > until) earliest_parked = time < earliest_parked ? time : earliest_parked;
        else if (schedule_parked(world, slot)) return world->ctx->err.code;
    }
    world->unparked_until = earliest_parked == INT64_MAX ? INT64_MAX : earliest_parked - 1;
    return DLAB_OK;
}

/* Set a timer to fire in `local_ns` ns of its node's clock. */
static __attribute__((noinline)) int arm_timer(dlab_world *world, uint32_t node_id, uint32_t timer,
                                               int64_t local_ns)
{
    dlab_node *node = &world->nodes[node_id];
    const int64_t now = world->scheduler.now, due_at = dlab_clock_after(&node->clock, now, local_ns);
    DLAB_ASSERT(timer < DLAB_TIMERS_MAX && local_ns >= 0);
    node->timer_local[timer] = dlab_clock_mono(&node->clock, now) + local_ns;
    dlab_world_tell(world, DLAB_TRACE_SET, timer, node_id, DLAB_NO_NODE, 0, 0, (uint64_t)due_at);
    if (node->timers[timer].word != 0) dlab_world_unplan(world, node, timer, node->timers[timer]);
    const dlab_event event = { due_at, DLAB_EVENT_TIMER, node_id, timer, ++node->generation[timer] };
    return dlab_world_plan_timer(world, timer, event, &node->timers[timer]);
}

int dlab_world_hasten_timers(dlab_world *world, int64_t longest_ns, double share)
{
    for (uint32_t server = 0; server < world->fault_nodes; server++) {
        const dlab_node *node = &world->nodes[server];
        const int64_t local_now = dlab_clock_mono(&node->clock, world->scheduler.now);
        for (uint32_t timer = 0; timer < world->core->timers; timer++) {
            const int64_t left_ns = node->timer_local[timer] - local_now;
            if (node->timers[timer].word == 0 || left_ns <= 0 || left_ns > longest_ns) continue;
            if (arm_timer(world, server, timer, (int64_t)(share * (double)left_ns)))
                return world->ctx->err.code;
        }
    }
    return DLAB_OK;
}

/* The fast path of `arm_timer`, for the common case that the timer can be parked without a function call.
 * In any other case, return false and change nothing. */
static inline bool arm_parked(dlab_world *world, uint32_t node_id, uint32_t timer, int64_t local_ns)
{
    dlab_node *node = &world->nodes[node_id];
    const int64_t now = world->scheduler.now;
    const uint64_t old_handle = node->timers[timer].word;
    if (!dlab_clock_is_even(&node->clock) || local_ns > DLAB_TIME_MAX - now ||
        !dlab_world_would_park(world, node, timer, now + local_ns) || dlab_tracing(&world->trace) ||
        world->scheduler.sequence >= DLAB_SEQUENCE_MAX ||
        (old_handle == 0 ? world->free_parked == DLAB_NONE : (old_handle & DLAB_PARKED) == 0))
        return false;
    node->timer_local[timer] = dlab_clock_mono(&node->clock, now) + local_ns;
    const dlab_event event = { now + local_ns, DLAB_EVENT_TIMER, node_id, timer, ++node->generation[timer] };
    /* A timer that is parked already keeps its slot. */
    node->timers[timer] =
        dlab_world_park(world, old_handle == 0 ? dlab_world_take_parked(world) : (uint32_t)old_handle, event);
    return true;
}

DLAB_ALWAYS_INLINE int set_timer_to(dlab_world *world, uint32_t node, const dlab_output *output,
                                    int64_t local_ns)
{
    if (output->ticket != 0)
        return dlab_world_set_alarm(world, node, output->timer, output->ticket, local_ns);
    return arm_parked(world, node, output->timer, local_ns) ? DLAB_OK
                                                            : arm_timer(world, node, output->timer, local_ns);
}

/* Set a timer, and note what has led to it (critical_path.h). */
static __attribute__((noinline)) int set_followed_timer(dlab_world *world, uint32_t node,
                                                        const dlab_output *output, int64_t local_ns)
{
    const dlab_cause cause = dlab_paths_set_timer(world, node, output, local_ns);
    if (set_timer_to(world, node, output, local_ns)) return world->ctx->err.code;
    if (output->ticket != 0 && cause != 0)
        dlab_world_explain_alarm(world, node, output->timer, output->ticket, cause);
    return DLAB_OK;
}

/* Every call in this function is a tail call, so it needs to save no registers. */
int dlab_world_set_timer(dlab_world *world, uint32_t node, const dlab_output *output)
{
    int64_t local_ns = output->least;
    if (output->timer >= world->core->timers || local_ns < 0 || output->most < local_ns)
        return dlab_core_check_output(world->core, node, output, &world->ctx->err);
    if (output->most > local_ns)
        local_ns +=
            (int64_t)(dlab_rng_unit(&world->nodes[node].timer_rng) * (double)(output->most - local_ns));
    if (world->paths != NULL && node < world->fault_nodes)
        return set_followed_timer(world, node, output, local_ns);
    return set_timer_to(world, node, output, local_ns);
}

void dlab_world_cancel_timer(dlab_world *world, uint32_t node_id, const dlab_output *output)
{
    dlab_node *node = &world->nodes[node_id];
    const uint32_t timer = output->timer;
    if (output->ticket != 0) {
        dlab_world_cancel_alarm(world, node_id, timer, output->ticket);
        return;
    }
    node->generation[timer]++; /* invalidates an event that is already in the inbox */
    if (node->timers[timer].word == 0) return;
    dlab_world_unplan(world, node, timer, node->timers[timer]);
    node->timers[timer].word = 0;
    dlab_world_tell(world, DLAB_TRACE_CANCEL, timer, node_id, DLAB_NO_NODE, 0, 0, 0);
}

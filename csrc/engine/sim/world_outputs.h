/* Carry out the outputs of a step in order. The loop and the sending of an undisturbed message are here, to
 * be inlined; the rest is in world_outputs.c and world_timers.c. */
#ifndef DISTLAB_SIM_WORLD_OUTPUTS_H
#define DISTLAB_SIM_WORLD_OUTPUTS_H
#include "engine/sim/workers.h"
#include "engine/sim/world_cards.h"
#include "engine/sim/world_deliveries.h"
#include "engine/sim/world_work.h"
#include "engine/swarm/hooks.h"

/* Send a message that may be lost, delayed, duplicated or corrupted. It enters its link at `leaves`. */
int dlab_world_transmit_slow(dlab_world *world, const dlab_message *message, uint64_t name, int64_t leaves);

/* Schedule the arrivals that the network has decided on, or trace the loss. */
int dlab_world_follow_fate(dlab_world *world, const dlab_message *message, uint64_t name,
                           const dlab_fate *fate);

int dlab_world_set_timer(dlab_world *world, uint32_t node, const dlab_output *output);
void dlab_world_cancel_timer(dlab_world *world, uint32_t node, const dlab_output *output);

/* Carry out the write at this position in `out`. *waits is set if the later outputs are held until the disk
 * has answered. */
int dlab_world_persist(dlab_world *world, uint32_t node, const dlab_outputs *out, uint32_t position,
                       bool *waits);
/* Carry out the work at this position in `out`. The later outputs are held until it is done. */
int dlab_world_work(dlab_world *world, uint32_t node, const dlab_outputs *out, uint32_t position);
/* Set the timer of a DLAB_SYNC_FILE to the time of an fsync. */
int dlab_world_sync_file(dlab_world *world, uint32_t node, const dlab_output *output);
/* Crash a node at its own request, and schedule its restart if the output asks for one. */
int dlab_world_die(dlab_world *world, uint32_t node, const dlab_output *output);

/* Keep a node's processor busy for `work_ns`, multiplied by the node's slowness, once it has done the work
 * of the machine's other tenants. The node then resumes. */
DLAB_ALWAYS_INLINE int dlab_world_occupy(dlab_world *world, uint32_t node_id, int64_t work_ns)
{
    dlab_node *node = &world->nodes[node_id];
    const double slowed = (double)work_ns * node->slow;
    const int64_t now = world->scheduler.now,
                  busy_ns = slowed < (double)DLAB_TIME_MAX ? (int64_t)slowed : DLAB_TIME_MAX;
    node->busy = true;
    const int64_t ready_at = dlab_world_is_machine(world, node_id)
                                 ? dlab_meter_add(&dlab_hardware_of(world, node_id)->processor, now, busy_ns)
                                 : dlab_later(now, busy_ns);
    (void)dlab_world_plan(world, ready_at, DLAB_EVENT_READY, node_id, dlab_incarnation_word(node, 0), 0);
    return world->ctx->err.code;
}

/* Carry out outputs from `next` on. */
int dlab_world_carry(dlab_world *world, uint32_t node, const dlab_outputs *out, uint32_t next);

/* Schedule the delivery of a message and return its copy; NULL with the error set at a limit. */
DLAB_ALWAYS_INLINE dlab_flight *dlab_world_launch(dlab_world *world, const dlab_message *message,
                                                  uint64_t name, int64_t arrive)
{
    uint32_t slot;
    const uint32_t to = message->to;
    dlab_flight *flight = dlab_world_new_flight(world, message, name, &slot);
    if (flight == NULL) return NULL;
    if (__builtin_expect(dlab_world_queues(world, arrive), 1)) {
        if (dlab_world_plan_delivery(world, flight, arrive, DLAB_EVENT_DELIVER, to, slot,
                                     world->regular_delays))
            return NULL;
    } else if (dlab_world_plan(world, arrive, DLAB_EVENT_DELIVER, to, slot, 0).word == 0) {
        return NULL;
    }
    return dlab_world_store_body(world, flight, message->body) ? NULL : flight;
}

/* Trace a message that is sent now, and let it enter its link at `leaves`. */
DLAB_ALWAYS_INLINE int dlab_world_send_at(dlab_world *world, bool instrumented, const dlab_message *message,
                                          uint64_t name, int64_t leaves)
{
    int64_t arrive;
    if (__builtin_expect(!dlab_net_send_plain(&world->net, leaves, message, &arrive), 0))
        return dlab_world_transmit_slow(world, message, name, leaves);
    dlab_world_record(world, instrumented, DLAB_TRACE_SEND, message->kind, message->from, message->to,
                      message->id, message->a, message->b);
    return dlab_world_launch(world, message, name, arrive) != NULL ? DLAB_OK : world->ctx->err.code;
}

/* Check a SEND output, give its message an id and a sender, and pass it to the card or the link. */
DLAB_ALWAYS_INLINE int dlab_world_transmit(dlab_world *world, bool instrumented, uint32_t node,
                                           dlab_output *output)
{
    dlab_message *message = &output->message;
    if (__builtin_expect(message->to >= world->core->nodes || message->length > world->core->body_max, 0))
        return dlab_core_check_output(world->core, node, output, &world->ctx->err);
    if (__builtin_expect(++world->last_id == UINT32_MAX, 0))
        return dlab_fail(&world->ctx->err, DLAB_ELIMIT, "more than %u messages in one run", UINT32_MAX - 1);
    message->id = world->last_id;
    message->from = (uint16_t)node;
    if (instrumented) world->sending = message;
    if (instrumented && world->ctx->swarm != NULL) return dlab_swarm_send(world, message);
    const uint64_t name = instrumented && world->names ? dlab_message_name(message) : 0;
    if (__builtin_expect(world->has_cards, 0)) return dlab_card_send(world, message, name);
    return dlab_world_send_at(world, instrumented, message, name, world->scheduler.now);
}

/* Is this an APPLY, REPLY or NOTE? A mask decides, because gcc turns a long chain of comparisons into an
 * indirect jump, which is predicted worse. */
static inline bool dlab_is_announced(const dlab_output *output)
{
    return (1u << output->kind & (1u << DLAB_APPLY | 1u << DLAB_REPLY | 1u << DLAB_NOTE)) != 0;
}

/* Pass an APPLY, REPLY or NOTE output to the trace, the invariants' observer and the model's hook. */
DLAB_ALWAYS_INLINE int dlab_world_announce(dlab_world *world, bool instrumented, uint32_t node,
                                           const dlab_output *output)
{
    const unsigned type = output->kind == DLAB_APPLY   ? DLAB_TRACE_APPLY
                          : output->kind == DLAB_REPLY ? DLAB_TRACE_REPLY
                                                       : DLAB_TRACE_NOTE;
    const uint32_t ticket = output->kind == DLAB_REPLY ? (uint32_t)output->ticket : 0;
    if (instrumented)
        dlab_world_tell(world, type, output->message.kind, node, DLAB_NO_NODE, ticket, output->message.a,
                        output->message.b);
    if (output->kind != DLAB_NOTE && world->core->observe != NULL)
        world->core->observe(world->core, world->ghost, node, output);
    return world->setup->on_output != NULL ? world->setup->on_output(world->setup->arg, world, node, output)
                                           : DLAB_OK;
}

/* Carry out a write that is durable at once and that needs no PERSISTED event. Returns false for any other
 * write. */
DLAB_ALWAYS_INLINE bool dlab_world_persist_at_once(dlab_world *world, uint32_t node,
                                                   const dlab_output *output)
{
    if (world->stable == NULL || output->async ||
        (size_t)output->offset + output->length > dlab_world_durable(world, node))
        return false;
    world->nodes[node].writes++;
    memcpy(world->stable + node * world->core->durable + output->offset,
           world->nodes[node].state + output->offset, output->length);
    return true;
}

/* The inlined form of dlab_world_carry. */
DLAB_ALWAYS_INLINE int dlab_world_carry_inline(dlab_world *world, bool instrumented, uint32_t node,
                                               const dlab_outputs *out, uint32_t next)
{
    const dlab_output *end = out->at + out->count;
    for (dlab_output *output = out->at + next; output < end; output++) {
        if (__builtin_expect(output->kind == DLAB_SEND, 1)) {
            if (dlab_world_transmit(world, instrumented, node, output)) return world->ctx->err.code;
        } else if (output->kind == DLAB_SET_TIMER) {
            if (instrumented && world->ctx->swarm != NULL ? dlab_swarm_set_timer(world, node, output)
                                                          : dlab_world_set_timer(world, node, output))
                return world->ctx->err.code;
        } else if (dlab_is_announced(output)) {
            if (dlab_world_announce(world, instrumented, node, output)) return world->ctx->err.code;
            end = out->at + out->count; /* the hook may have stepped a node */
        } else if (output->kind == DLAB_PERSIST) {
            bool waits;
            if (!instrumented && dlab_world_persist_at_once(world, node, output)) continue;
            if (dlab_world_persist(world, node, out, (uint32_t)(output - out->at), &waits))
                return world->ctx->err.code;
            if (waits) break;
        } else if (output->kind == DLAB_CANCEL_TIMER) {
            if (output->timer >= DLAB_TIMERS_MAX)
                return dlab_core_check_output(world->core, node, output, &world->ctx->err);
            dlab_world_cancel_timer(world, node, output);
        } else if (output->kind == DLAB_CRASH) {
            return dlab_world_die(world, node, output);
        } else if (output->kind == DLAB_WORK) {
            return dlab_world_work(world, node, out, (uint32_t)(output - out->at));
        } else if (output->kind == DLAB_SYNC_FILE) {
            if (dlab_world_sync_file(world, node, output)) return world->ctx->err.code;
        } else if (output->kind == DLAB_EXECUTE) {
            if (dlab_world_execute(world, node, output, end)) return world->ctx->err.code;
            output += !output->async; /* its answer is sent later */
        }
    }
    return DLAB_OK;
}

#endif

/* The rarer outputs of a step: messages that may be disturbed, writes, work, and crashes. See
 * world_outputs.h. */
#include <string.h>

#include "engine/base/assertion.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/disk_inline.h"
#include "engine/sim/world_outputs.h"

/* Corrupt a message: flip one bit of its body, or of its payload if it has no body. */
static void flip_bit(dlab_world *world, dlab_flight *flight)
{
    dlab_message *message = &flight->message;
    dlab_rng *rng = &world->nodes[message->from].rng;
    message->corrupt = 1;
    if (message->length == 0) {
        message->b ^= UINT64_C(1) << dlab_rng_below(rng, 64);
        return;
    }
    const uint64_t bit = dlab_rng_below(rng, (uint64_t)message->length * 8);
    unsigned char *byte = dlab_world_body(world, flight) + bit / 8;
    *byte = (unsigned char)(*byte ^ 1u << bit % 8);
}

/* Schedule the arrival of one copy of a message, and corrupt that copy if asked to. */
static __attribute__((noinline)) int launch_copy(dlab_world *world, const dlab_message *message,
                                                 uint64_t name, int64_t arrive, bool corrupt)
{
    dlab_flight *flight = dlab_world_launch(world, message, name, arrive);
    if (flight == NULL) return world->ctx->err.code;
    if (corrupt) flip_bit(world, flight);
    return DLAB_OK;
}

int dlab_world_transmit_slow(dlab_world *world, const dlab_message *message, uint64_t name, int64_t leaves)
{
    dlab_fate fate;
    if (dlab_net_send_slow(&world->net, leaves, message, name, &fate)) return world->ctx->err.code;
    dlab_world_tell(world, DLAB_TRACE_SEND, message->kind, message->from, message->to, message->id,
                    message->a, message->b);
    return dlab_world_follow_fate(world, message, name, &fate);
}

int dlab_world_follow_fate(dlab_world *world, const dlab_message *message, uint64_t name,
                           const dlab_fate *fate)
{
    if (fate->copy != 0) {
        dlab_world_tell(world, DLAB_TRACE_DUPLICATE, message->kind, message->from, message->to, message->id,
                        message->a, message->b);
        if (launch_copy(world, message, name, fate->copy, fate->corrupt)) return world->ctx->err.code;
    }
    if (fate->lost >= 0) {
        dlab_world_tell(world, DLAB_TRACE_DROP, message->kind, message->from, message->to, message->id,
                        (uint32_t)fate->lost, message->b);
        return DLAB_OK;
    }
    return launch_copy(world, message, name, fate->arrive, fate->corrupt);
}

/* The capacity for `needed` items: as before if that is enough, otherwise twice the need, up to the limit. */
static uint32_t capacity_for(uint32_t needed, uint32_t before, uint32_t limit)
{
    if (needed <= before && before > 0) return before;
    return needed + UINT64_C(4) < limit / 2 ? 2 * (needed + 4) : limit;
}

/* Make space for a node's held outputs and their bodies; what it held before is lost. The space grows with
 * the need, because the core's limits may be a thousand times what most of its nodes use. */
static int reserve_held(dlab_world *world, dlab_outputs *held, uint32_t count, uint32_t bytes)
{
    if (held->at != NULL && count <= held->count_max && bytes <= held->bytes_max) return DLAB_OK;
    return dlab_world_open_outputs(world, held,
                                   capacity_for(count, held->count_max, world->outputs.count_max),
                                   capacity_for(bytes, held->bytes_max, world->core->bytes_max));
}

/* Hold the outputs from `next` on until the disk has answered, or the work is done. */
static int hold_outputs(dlab_world *world, uint32_t node_id, const dlab_outputs *out, uint32_t next)
{
    dlab_node *node = &world->nodes[node_id];
    DLAB_ASSERT(next <= out->count);
    node->busy = node->waits_for_disk = true;
    /* The node is already working through held outputs, so only the position changes. */
    if (out == &node->held) {
        node->held_next = next;
        return DLAB_OK;
    }
    /* The next step of any node overwrites `out`, so the outputs and their bodies are copied. */
    if (reserve_held(world, &node->held, out->count - next, out->bytes_used)) return world->ctx->err.code;
    node->held_next = 0;
    node->held.count = out->count - next;
    memcpy(node->held.bytes, out->bytes, out->bytes_used);
    for (uint32_t k = next; k < out->count; k++) {
        dlab_output *copy = &node->held.at[k - next];
        *copy = out->at[k];
        if ((copy->kind == DLAB_SEND || copy->kind == DLAB_REPLY) && copy->message.length > 0)
            copy->message.body =
                node->held.bytes + ((const unsigned char *)out->at[k].message.body - out->bytes);
    }
    return DLAB_OK;
}

/* Without disks a write is durable at once. With disks, or if the write is asynchronous, a PERSISTED event
 * reports its completion. */
int dlab_world_persist(dlab_world *world, uint32_t node_id, const dlab_outputs *out, uint32_t position,
                       bool *waits)
{
    const dlab_output *output = &out->at[position];
    DLAB_ASSERT(output->kind == DLAB_PERSIST);
    dlab_node *node = &world->nodes[node_id];
    const unsigned char *state = dlab_world_state(world, node_id);
    int64_t durable_at = world->scheduler.now;
    *waits = world->disks != NULL && !output->async;
    if (dlab_core_check_output(world->core, node_id, output, &world->ctx->err)) return world->ctx->err.code;
    const uint64_t write = ++node->writes;
    if (world->shares_logs && node_id < world->fault_nodes)
        world->disks[node_id].hands_over = world->persisted_in == world->events && output->async;
    dlab_world_tell(world, DLAB_TRACE_PERSIST, 0, node_id, DLAB_NO_NODE, (uint32_t)output->ticket,
                    output->length, 0);
    if (world->disks == NULL) {
        if (output->length > 0) /* a core without durable state has no `stable` */
            memcpy(world->stable + node_id * world->core->durable + output->offset, state + output->offset,
                   output->length);
        if (!output->async) return DLAB_OK;
    } else if (dlab_disk_put_sized(&world->disks[node_id], world->scheduler.now, output->offset,
                                   state + output->offset, output->length, output->message.wire, write,
                                   &durable_at, world->ctx)) {
        return world->ctx->err.code;
    } else if (dlab_world_is_machine(world, node_id)) {
        dlab_world_count_write(world, node_id, output, durable_at);
        if (*waits) world->machines->at[node_id].write_ends = durable_at;
        if (world->paths != NULL && *waits) dlab_paths_hold(world, node_id, DLAB_RESOURCE_DISK, durable_at);
        else if (world->paths != NULL) dlab_paths_write(world, node_id, durable_at);
    }
    if (dlab_world_at(world, durable_at, DLAB_EVENT_PERSISTED, node_id,
                      dlab_persisted_payload(node, write, output->async), output->ticket))
        return world->ctx->err.code;
    return *waits ? hold_outputs(world, node_id, out, position + 1) : DLAB_OK;
}

int dlab_world_work(dlab_world *world, uint32_t node, const dlab_outputs *out, uint32_t position)
{
    world->processes = true; /* From now on a `slow` fault affects processing, and inboxes can fill */
    if (dlab_world_occupy(world, node, out->at[position].least)) return world->ctx->err.code;
    if (world->paths != NULL && dlab_world_is_machine(world, node))
        dlab_paths_hold(world, node, DLAB_RESOURCE_PROCESSOR,
                        dlab_hardware_of(world, node)->processor.free_at);
    return hold_outputs(world, node, out, position + 1);
}

int dlab_world_sync_file(dlab_world *world, uint32_t node, const dlab_output *output)
{
    const int64_t now = world->scheduler.now;
    dlab_output timer = { .kind = DLAB_SET_TIMER, .timer = output->timer };
    timer.least = timer.most =
        world->disks != NULL ? dlab_disk_sync_other_file(&world->disks[node], now) - now : 0;
    const int code = world->ctx->swarm != NULL ? dlab_swarm_set_timer(world, node, &timer)
                                               : dlab_world_set_timer(world, node, &timer);
    if (code == DLAB_OK && world->paths != NULL) dlab_paths_sync_file(world, node, timer.timer, timer.least);
    return code;
}

int dlab_world_die(dlab_world *world, uint32_t node, const dlab_output *output)
{
    const double fraction = dlab_rng_unit(&world->nodes[node].rng);
    if (dlab_core_check_output(world->core, node, output, &world->ctx->err) ||
        dlab_world_crash(world, node, DLAB_KEEP_SYNCED))
        return world->ctx->err.code;
    /* A negative `most` means that the node stays down. */
    if (output->most < 0) return DLAB_OK;
    const int64_t downtime_ns = output->least + (int64_t)(fraction * (double)(output->most - output->least));
    const int64_t now = world->scheduler.now, time_left = DLAB_TIME_MAX - now;
    return dlab_world_at(world, now + (downtime_ns < time_left ? downtime_ns : time_left), DLAB_EVENT_RESTART,
                         node, 0, 0);
}

int dlab_world_carry(dlab_world *world, uint32_t node, const dlab_outputs *out, uint32_t next)
{
    return dlab_world_carry_inline(world, true, node, out, next);
}

/* See workers.h. */
#include "engine/sim/workers.h"

#include "engine/containers/heap.h"
#include "engine/sim/critical_path.h"
#include "engine/sim/tenants.h"
#include "engine/sim/world_outputs.h"

enum { PAUSED_ANSWERS_FIRST = 16 };

static inline bool is_free_earlier(const int64_t *time, const int64_t *other) { return *time < *other; }
DLAB_DEFINE_HEAP(worker_heap, int64_t, is_free_earlier);

/* Queue `count` operations on a node's machine, and return the time at which all are done. */
static int64_t queue_work(dlab_world *world, uint32_t node, const dlab_sampler *work, uint32_t count)
{
    dlab_hardware *hardware = dlab_hardware_of(world, node);
    const int64_t now = dlab_world_now(world);
    int64_t done_at = now;
    for (uint32_t k = 0; work != NULL && k < count; k++) {
        const double work_ns = (double)dlab_sample_ns(work, &hardware->work_rng) * world->nodes[node].slow;
        const int64_t start = hardware->workers[0] > now ? hardware->workers[0] : now;
        const int64_t end = dlab_later(start, (int64_t)fmin(work_ns, (double)DLAB_TIME_MAX));
        worker_heap_sink(hardware->workers, hardware->worker_count, 0, end);
        hardware->work_ns = (int64_t)((uint64_t)hardware->work_ns + (uint64_t)(end - start));
        if (end > done_at) done_at = end;
    }
    return done_at;
}

/* Keep a message until `done_at`. Its event has the message's slot and its cause (critical_path.h). */
static int keep_answer(dlab_world *world, uint32_t node, const dlab_output *answer, int64_t done_at)
{
    dlab_ctx *ctx = world->ctx;
    uint32_t slot;
    if (dlab_core_check_output(world->core, node, answer, &ctx->err)) return ctx->err.code;
    dlab_flight *flight = dlab_world_new_flight(world, &answer->message, 0, &slot);
    if (flight == NULL || dlab_world_store_body(world, flight, answer->message.body)) return ctx->err.code;
    const dlab_cause cause = world->paths != NULL ? dlab_paths_await_workers(world, node, done_at) : 0;
    const uint64_t payload = dlab_incarnation_word(&world->nodes[node], slot);
    return dlab_world_at(world, done_at, DLAB_EVENT_EXECUTED, node, payload, cause);
}

int dlab_world_execute(dlab_world *world, uint32_t node, const dlab_output *work, const dlab_output *end)
{
    const bool answers = !work->async;
    if (node >= world->fault_nodes || (answers && (work + 1 == end || work[1].kind != DLAB_SEND)))
        return dlab_fail(&world->ctx->err, DLAB_EINVAL,
                         "%s: node %u calls dlab_execute, but is no server or does not send its answer next",
                         dlab_core_name(world->core), node);
    dlab_fleet *fleet = dlab_world_tenancy(world)->fleet;
    fleet->has_executed = true;
    const int64_t written_at = queue_work(world, node, fleet->write_work, work->length);
    const int64_t read_at = queue_work(world, node, fleet->read_work, work->offset);
    const int64_t done_at = read_at > written_at ? read_at : written_at;
    dlab_machine_state *state = &world->machines->at[node];
    if (state->work_incarnation != world->nodes[node].lives || done_at > state->work_ends)
        state->work_ends = done_at;
    state->work_incarnation = world->nodes[node].lives;
    if (!answers) return DLAB_OK;
    /* An answer without work of its own waits for what the node has marked before. */
    return keep_answer(world, node, work + 1, work->offset + work->length > 0 ? done_at : state->work_ends);
}

int dlab_world_send_answer(dlab_world *world, const dlab_event *event)
{
    dlab_ctx *ctx = world->ctx;
    const dlab_node *node = &world->nodes[event->node];
    const bool is_alive = dlab_is_of_this_incarnation(node, event);
    if (is_alive && node->status == DLAB_NODE_PAUSED) {
        dlab_machine_state *state = &world->machines->at[event->node];
        if (dlab_ring_reserve(&state->paused_answers, PAUSED_ANSWERS_FIRST, &ctx->arena, &ctx->err))
            return ctx->err.code;
        *dlab_ring_push(&state->paused_answers) = *event;
        return DLAB_OK;
    }
    /* Sending can move all slots in memory, so the message is copied first. */
    dlab_flight *flight = dlab_world_flight(world, dlab_event_flight(event));
    dlab_output answer = { .kind = DLAB_SEND, .message = flight->message };
    answer.message.body =
        memcpy(world->machines->body, dlab_world_body(world, flight), answer.message.length);
    dlab_world_free_flight(world, flight, dlab_event_flight(event));
    if (!is_alive) return DLAB_OK;
    if (world->paths != NULL) dlab_paths_continue(world, event->b);
    return dlab_world_transmit(world, true, event->node, &answer);
}

int dlab_world_release_answers(dlab_world *world, uint32_t server)
{
    dlab_machine_state *state = &world->machines->at[server];
    while (state->paused_answers.count > 0) {
        const dlab_event *event = dlab_ring_pop(&state->paused_answers);
        if (dlab_world_at(world, dlab_world_now(world), event->kind, server, event->a, event->b)) break;
    }
    return world->ctx->err.code;
}

/* The work that is done by `now`. The sum of what was accepted may wrap around, but this difference does
 * not. */
static int64_t work_done_by(const dlab_hardware *hardware, int64_t now)
{
    uint64_t done_ns = (uint64_t)hardware->work_ns;
    for (uint32_t worker = 0; worker < hardware->worker_count; worker++)
        if (hardware->workers[worker] > now) done_ns -= (uint64_t)(hardware->workers[worker] - now);
    return (int64_t)done_ns;
}

void dlab_workers_report(const dlab_hardware *hardware, int64_t now, dlab_usage *usage)
{
    if (hardware->workers == NULL) return;
    usage->work_ns = work_done_by(hardware, now) / hardware->worker_count;
    usage->backlog_ns[DLAB_RESOURCE_WORKERS] = hardware->workers[0] > now ? hardware->workers[0] - now : 0;
}

void dlab_workers_halt(dlab_hardware *hardware, int64_t now)
{
    hardware->work_ns = work_done_by(hardware, now);
    for (uint32_t worker = 0; worker < hardware->worker_count; worker++) hardware->workers[worker] = now;
}

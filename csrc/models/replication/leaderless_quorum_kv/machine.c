/* See machine.h. */
#include "models/replication/leaderless_quorum_kv/machine.h"

#include <math.h>
#include <string.h>

#include "engine/protocol/answer_work.h"
#include "models/replication/leaderless_quorum_kv/latencies.h"

enum { QUEUE_FIRST = 8 };

int dlab_leaderless_quorum_kv_open_machines(dlab_leaderless_quorum_kv *store, dlab_ctx *ctx)
{
    dlab_disks disks;
    const bool has_commit_log = store->p.storage == DLAB_LEADERLESS_QUORUM_KV_STORAGE_ASYNC &&
                                dlab_leaderless_quorum_kv_disks(&store->p, &disks) &&
                                store->p.flush_interval <= 0;
    const double longest_timeout = fmax(store->p.replica_timeout, leaderless_query_timeout(&store->p));
    store->ctx = ctx;
    store->operation_lifetime_ns =
        store->clients.give_up_ns + (isfinite(longest_timeout) ? dlab_ns(longest_timeout) : 0);
    store->timestamps = dlab_alloc(ctx, 1, sizeof *store->timestamps);
    store->machines = dlab_alloc(ctx, store->servers, sizeof *store->machines);
    for (uint32_t server = 0; has_commit_log && store->machines != NULL && server < store->servers; server++)
        store->machines[server].visible = dlab_alloc(ctx, store->clients.keys, sizeof(leaderless_cell));
    return ctx->err.code ? ctx->err.code : dlab_leaderless_quorum_kv_open_latencies(store, ctx);
}

void dlab_leaderless_quorum_kv_report_drops(const dlab_leaderless_quorum_kv *store)
{
    for (uint32_t server = 0; store->machines != NULL && server < store->servers; server++)
        dlab_happened(store->ctx, "fsync", store->machines[server].dropped,
                      "a replica dropped a write, because %d others were waiting for its disk",
                      LEADERLESS_UNSYNCED_MAX);
}

void dlab_leaderless_quorum_kv_restart_machine(const step_context *step)
{
    leaderless_machine *machine = step->machine;
    /* Operation numbers are not reset, so that a reply from before the crash matches no new operation. */
    machine->first_number += (uint32_t)machine->operations.count;
    machine->operations.count = 0;
    /* The writes that were waiting for the disk were never confirmed, so they may be lost. */
    machine->unsynced.count = 0;
    machine->synced = machine->issued;
    memset(machine->quiet_beats, 0, sizeof machine->quiet_beats);
    for (uint32_t peer = 0; peer < step->c->servers; peer++) machine->heard_at[peer] = step->in->now;
    machine->hints_ready = UINT64_MAX; /* what it finds on its disk needs no round to become ready */
    dlab_leaderless_quorum_kv_forget_latencies(step);
    for (uint32_t key = 0; machine->visible != NULL && key < step->c->clients.keys; key++)
        machine->visible[key] = *leaderless_cell_of(step, key);
}

/* --- Operations */

/* Drop operations from the front of the queue while they have all their replies, or are so old that neither a
 * client nor a timer can still wait for them. */
static void forget_operations(const step_context *step)
{
    leaderless_machine *machine = step->machine;
    while (machine->operations.count > 0) {
        const leaderless_numbered_operation *oldest = dlab_ring_at(&machine->operations, 0);
        const leaderless_operation *operation = &oldest->operation;
        const bool is_settled =
            operation->phase == PHASE_DONE && operation->answered == operation->asked && oldest->unheard == 0;
        if (!is_settled && step->in->now - oldest->begun <= step->c->operation_lifetime_ns) return;
        (void)dlab_ring_pop(&machine->operations);
        machine->first_number++;
    }
}

bool dlab_leaderless_quorum_kv_add_operation(const step_context *step, const leaderless_header *request,
                                             uint32_t *number)
{
    leaderless_machine *machine = step->machine;
    dlab_ctx *ctx = step->c->ctx;
    /* Operations are kept in the machine's queue. The server's state holds only each
     * client's last sequence number. */
    uint32_t *last_sequence = (uint32_t *)(void *)step->ops + request->client;
    const bool is_duplicate = request->sequence == *last_sequence && !isfinite(step->p->retry_timeout);
    if (request->sequence < *last_sequence || is_duplicate) return false;
    *last_sequence = request->sequence;

    if (machine->latencies != NULL) dlab_leaderless_quorum_kv_expire_fetches(step);
    forget_operations(step);
    if (dlab_ring_reserve(&machine->operations, QUEUE_FIRST, &ctx->arena, &ctx->err)) return false;
    *number = machine->first_number + (uint32_t)machine->operations.count;
    *dlab_ring_push(&machine->operations) =
        (leaderless_numbered_operation){ .begun = step->in->now, .client = request->client };
    return true;
}

int64_t dlab_leaderless_quorum_kv_keep_timestamp(const step_context *step, const leaderless_operation *write,
                                                 int64_t proposed)
{
    dlab_ctx *ctx = step->c->ctx;
    leaderless_timestamps *all = step->c->timestamps;
    while (all->by_writer.count <= dlab_value_writer(write->value)) {
        if (dlab_ring_reserve(&all->by_writer, QUEUE_FIRST, &ctx->arena, &ctx->err)) return proposed;
        *dlab_ring_push(&all->by_writer) = (leaderless_writer){ .by_number.count = 0 };
    }
    leaderless_writer *writer = dlab_ring_at(&all->by_writer, dlab_value_writer(write->value));
    while (writer->by_number.count <= dlab_value_number(write->value)) {
        if (dlab_ring_reserve(&writer->by_number, QUEUE_FIRST, &ctx->arena, &ctx->err)) return proposed;
        *dlab_ring_push(&writer->by_number) = (leaderless_timestamp){ .sequence = 0 };
    }
    /* A writer that has used up its numbers begins again, so the sequence number identifies the request. */
    leaderless_timestamp *timestamp = dlab_ring_at(&writer->by_number, dlab_value_number(write->value));
    if (timestamp->sequence != write->sequence)
        *timestamp = (leaderless_timestamp){ .time = proposed, .sequence = write->sequence };
    return timestamp->time;
}

/* --- The failure detector */

/* Silence is counted in this server's own heartbeats, so that a pause of its own convicts no peer. */
void dlab_leaderless_quorum_kv_send_heartbeats(const step_context *step)
{
    DLAB_ASSERT(step->machine != NULL && leaderless_has_heartbeats(step->p));
    for (uint32_t peer = 0; peer < step->c->servers; peer++) {
        if (peer == step->node) continue;
        dlab_send(step->out, peer, DLAB_LEADERLESS_QUORUM_KV_HEARTBEAT, 0, 0, NULL, 0);
        if (leaderless_is_given_up(step, peer)) continue;
        const double silence = ++step->machine->quiet_beats[peer] * step->p->heartbeat_interval;
        if (silence > step->p->failure_timeout) leaderless_silent(step)[peer] = step->in->now;
    }
    const int64_t interval_ns = dlab_ns(step->p->heartbeat_interval);
    dlab_set_timer(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HEARTBEAT, interval_ns, interval_ns);
}

/* --- The commit log */

void dlab_leaderless_quorum_kv_await_sync(const step_context *step, leaderless_unsynced waiting)
{
    leaderless_machine *machine = step->machine;
    dlab_ctx *ctx = step->c->ctx;
    if (dlab_ring_reserve(&machine->unsynced, QUEUE_FIRST, &ctx->arena, &ctx->err)) return;
    DLAB_ASSERT(leaderless_has_commit_log(step) && machine->synced <= machine->issued);
    /* Tickets only grow, so the queue stays in the order in which its entries become durable. */
    waiting.ticket = machine->issued;
    *dlab_ring_push(&machine->unsynced) = waiting;
}

bool dlab_leaderless_quorum_kv_defer_confirmation(const step_context *step, uint32_t coordinator,
                                                  const leaderless_header *header,
                                                  const leaderless_cell *cell)
{
    if (!leaderless_has_commit_log(step)) return false;
    const leaderless_machine *machine = step->machine;
    if (machine->issued == machine->synced && machine->unsynced.count == 0) return false;
    /* Reads see only what is durable. If that is this write or a newer one, no crash can take it back. */
    const bool is_durable =
        !dlab_leaderless_quorum_kv_cell_lacks(step->c, &machine->visible[header->key], cell);
    if (is_durable && !header->stands_in) return false; /* a stand-in also waits for its hint */
    dlab_leaderless_quorum_kv_await_sync(
        step, (leaderless_unsynced){ .cell = *cell, .header = *header, .coordinator = coordinator });
    return true;
}

static void release(const step_context *step, const leaderless_unsynced *synced)
{
    const leaderless_header *header = &synced->header;
    const leaderless_cell *cell = &synced->cell;
    /* Nothing is shown or confirmed before it is durable. */
    DLAB_ASSERT(synced->ticket <= step->machine->synced);
    if (synced->coordinator == DLAB_NO_NODE) {
        step->machine->visible[header->key] = *cell;
        if (step->c->notes_writes)
            dlab_remark(step->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_TAKES, cell->value, 0);
    } else if (synced->coordinator != step->node) {
        dlab_answer_after_work(step->out);
        dlab_send(step->out, synced->coordinator, DLAB_LEADERLESS_QUORUM_KV_STORED,
                  leaderless_visible(cell->value), (uint64_t)cell->time, header, sizeof *header);
    } else if (leaderless_remembers(step, header->client)) {
        dlab_leaderless_quorum_kv_handle_replica_reply(step, header, cell);
    }
}

void dlab_leaderless_quorum_kv_release_synced(const step_context *step)
{
    leaderless_machine *machine = step->machine;
    while (machine->unsynced.count > 0 && dlab_ring_at(&machine->unsynced, 0)->ticket <= machine->synced) {
        if (step->out->count >= LEADERLESS_RELEASED_MAX) {
            dlab_set_timer(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_FLUSH, 0, 0);
            return;
        }
        const leaderless_unsynced synced = *dlab_ring_pop(&machine->unsynced);
        release(step, &synced);
    }
}

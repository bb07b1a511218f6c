/* See leader_follower_store.h. Reads at a server: they may wait for the position that their token names, and
 * then for a worker. Both queues grow as needed, so they lie outside the server's state, which only counts
 * them. In a search, one read can wait, inside the state. */
#include <stdlib.h>

#include "engine/containers/heap.h"
#include "engine/containers/ring.h"
#include "engine/containers/rows.h"
#include "models/replication/leader_follower_store/internal.h"

enum { FIRST_QUEUE_CAPACITY = 16 };

typedef struct leader_follower_held {
    dlab_ctx *ctx;
    leader_follower_wait *waits, *queue; /* a heap by needed_position; a ring */
    uint32_t wait_capacity, queue_capacity;
    uint64_t arrivals;
    /* Used to tell when all waiting reads must be checked again. A token's entry can be lost before it is
     * replayed, but only through a truncation or an entry of a later epoch. `generation` is the log's
     * generation at the last full check. `least_epoch` is the lowest epoch of the tokens that point beyond
     * the end of the log. */
    uint32_t generation, least_epoch;
} leader_follower_held;

#define NEEDS_LESS(a, b)                                                                        \
    ((a)->needed_position != (b)->needed_position ? (a)->needed_position < (b)->needed_position \
                                                  : (a)->arrival < (b)->arrival)
DLAB_DEFINE_HEAP(by_need, leader_follower_wait, NEEDS_LESS);

int dlab_leader_follower_store_hold_reads(dlab_leader_follower_store *store, dlab_ctx *ctx)
{
    store->held = dlab_alloc(ctx, store->servers, sizeof *store->held);
    for (uint32_t i = 0; store->held != NULL && i < store->servers; i++) store->held[i].ctx = ctx;
    return ctx->err.code;
}

static leader_follower_wait *waiting_reads(const step_context *step)
{
    return step->store->in_search ? leader_follower_part(step, step->store->waits_offset)
                                  : step->store->held[step->node].waits;
}

static inline void answer_read(const step_context *step, const leader_follower_wait *read)
{
    const uint32_t position = leader_follower_keys(step)[read->key];
    /* The value comes from the replayed part of the log, and that part reaches the read's token. */
    DLAB_ASSERT(position <= step->live->applied && read->needed_position <= step->live->applied);
    const leader_follower_entry *entry = &step->log[position];
    const bool written = position > 0;
    const leader_follower_header header = { .session = read->session,
                                            .sequence = read->sequence,
                                            .epoch = step->hard->epoch,
                                            .leader = step->live->leader,
                                            .entry_epoch = written ? entry->epoch : 0,
                                            .applied = step->store->in_search ? 0 : step->live->applied };
    dlab_execute(step->out, 1, 0, true);
    dlab_send(step->out, read->node, DLAB_LEADER_FOLLOWER_STORE_VALUE, written ? entry->value : 0, position,
              &header, sizeof header);
}

/* Answer a read at once, or queue it for a worker if reads take time. */
static void serve(const step_context *step, const leader_follower_wait *read)
{
    leader_follower_live *live = step->live;
    if (step->store->read_time == NULL) {
        answer_read(step, read);
        return;
    }
    leader_follower_held *held = &step->store->held[step->node];
    if (live->queued_reads == held->queue_capacity) {
        const uint32_t capacity = live->queued_reads > 0 ? 2 * live->queued_reads : FIRST_QUEUE_CAPACITY;
        leader_follower_wait *larger = dlab_alloc(held->ctx, capacity, sizeof *larger);
        if (larger == NULL) return;
        dlab_ring_unwrap(larger, held->queue, live->first_queued, live->queued_reads, held->queue_capacity,
                         sizeof *larger);
        held->queue = larger;
        held->queue_capacity = capacity;
        live->first_queued = 0;
    }
    held->queue[dlab_ring_slot(live->first_queued, live->queued_reads++, held->queue_capacity)] = *read;
}

enum { IS_VISIBLE, COMES_LATER, IS_GONE };

/* Return whether the entry that the read's token names IS_VISIBLE at this server, COMES_LATER, or IS_GONE
 * because an entry of a newer leader has replaced it. */
static int token_status(const step_context *step, const leader_follower_wait *read)
{
    const leader_follower_live *live = step->live;
    if (read->needed_position == 0) return IS_VISIBLE;
    const bool is_in_log = read->needed_position <= live->end;
    const uint32_t epoch = is_in_log ? step->log[read->needed_position].epoch : 0;
    /* An entry of an older epoch may still be replaced by the token's, so only a newer epoch is final. */
    if (is_in_log && read->epoch != 0 && epoch > read->epoch) return IS_GONE;
    return live->applied >= read->needed_position && (read->epoch == 0 || epoch == read->epoch) ? IS_VISIBLE
                                                                                                : COMES_LATER;
}

static void report_gone(const step_context *step, const leader_follower_wait *read)
{
    const leader_follower_header header = { .session = read->session,
                                            .sequence = read->sequence,
                                            .epoch = step->hard->epoch,
                                            .leader = step->live->leader };
    dlab_send(step->out, read->node, DLAB_LEADER_FOLLOWER_STORE_GONE, 0, read->needed_position, &header,
              sizeof header);
}

/* Put a read into the heap, which has space for it. */
static void keep_waiting(const step_context *step, const leader_follower_wait *read)
{
    leader_follower_wait *waits = waiting_reads(step);
    DLAB_ASSERT(step->store->in_search ||
                step->live->waiting_reads < step->store->held[step->node].wait_capacity);
    by_need_push(waits, step->live->waiting_reads++, *read);
    step->live->lowest_needed = waits[0].needed_position;
    if (step->store->in_search || read->needed_position <= step->live->end || read->epoch == 0) return;
    leader_follower_held *held = &step->store->held[step->node];
    if (read->epoch < held->least_epoch) held->least_epoch = read->epoch;
}

static void count_as_checked(const step_context *step, leader_follower_held *held)
{
    held->generation = step->live->generation;
    held->least_epoch = UINT32_MAX;
}

/* Make a read wait until replay reaches its token. If memory runs out, the run ends with that error. */
static void wait_for(const step_context *step, leader_follower_wait read)
{
    if (!step->store->in_search) {
        leader_follower_held *held = &step->store->held[step->node];
        const uint32_t count = step->live->waiting_reads;
        if (count == held->wait_capacity) {
            const uint32_t capacity = count > 0 ? 2 * count : FIRST_QUEUE_CAPACITY;
            void *larger = dlab_rows_enlarge(held->waits, count, capacity, sizeof read, &held->ctx->arena,
                                             &held->ctx->err);
            if (larger == NULL) return;
            held->waits = larger;
            held->wait_capacity = capacity;
        }
        read.arrival = held->arrivals++;
        if (count == 0) count_as_checked(step, held);
    }
    keep_waiting(step, &read);
}

/* The read's token is checked again, because the log may have been truncated meanwhile. */
void dlab_leader_follower_store_finish_read(const step_context *step, const leader_follower_wait *read)
{
    const int status = token_status(step, read);
    if (status == IS_VISIBLE) answer_read(step, read);
    else if (status == IS_GONE) report_gone(step, read);
    else wait_for(step, *read);
}

static int by_arrival(const void *a, const void *b)
{
    const uint64_t first = ((const leader_follower_wait *)a)->arrival,
                   second = ((const leader_follower_wait *)b)->arrival;
    return (first > second) - (first < second);
}

/* Remove from the heap the reads whose token may now be visible or gone. They remain in the same array, after
 * the end of the heap. */
static void take_candidates(const step_context *step)
{
    leader_follower_live *live = step->live;
    leader_follower_wait *waits = waiting_reads(step);
    leader_follower_held *held = step->store->in_search ? NULL : &step->store->held[step->node];
    if (held != NULL && held->generation == live->generation &&
        held->least_epoch >= step->log[live->end].epoch) {
        /* Take one read more than a step can answer. That read is then postponed, which triggers another step
         * for the rest. */
        const uint32_t limit = step->store->read_time == NULL ? 2 * step->store->waits + 1 : UINT32_MAX;
        for (uint32_t k = 0;
             k < limit && live->waiting_reads > 0 && waits[0].needed_position <= live->applied; k++) {
            const leader_follower_wait read = by_need_pop(waits, live->waiting_reads);
            waits[--live->waiting_reads] = read;
        }
        return;
    }
    /* Any token may be gone now, so every read is a candidate. A search always checks its only read. */
    live->waiting_reads = 0;
    if (held != NULL) count_as_checked(step, held);
}

void dlab_leader_follower_store_wake_reads(const step_context *step)
{
    leader_follower_live *live = step->live;
    if (live->applied < live->lowest_needed) return;
    leader_follower_wait *waits = waiting_reads(step);
    const uint32_t count = live->waiting_reads;
    bool any_postponed = false;
    take_candidates(step);
    /* The heap orders reads by position, but they are answered in the order in which they arrived. */
    if (count - live->waiting_reads > 1)
        qsort(waits + live->waiting_reads, count - live->waiting_reads, sizeof *waits, by_arrival);
    for (uint32_t k = live->waiting_reads; k < count; k++) {
        const leader_follower_wait read = waits[k];
        const int status = token_status(step, &read);
        const bool postponed =
            status != COMES_LATER && !step->store->in_search && step->out->count >= 2 * step->store->waits;
        if (status == COMES_LATER || postponed) keep_waiting(step, &read);
        else if (status == IS_VISIBLE) serve(step, &read);
        else report_gone(step, &read);
        if (postponed && status == IS_GONE) step->store->held[step->node].least_epoch = 0;
        any_postponed |= postponed;
    }
    memset(&waits[live->waiting_reads], 0, (count - live->waiting_reads) * sizeof *waits);
    live->lowest_needed = any_postponed ? 0 : live->waiting_reads > 0 ? waits[0].needed_position : UINT32_MAX;
    if (any_postponed) dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_WAKE, 0, 0);
}

/* Is this server's data fresh enough for the read? */
static bool may_read(const step_context *step, const leader_follower_header *header)
{
    const leader_follower_live *live = step->live;
    const bool leads =
        live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING &&
        (!dlab_leader_follower_store_needs_lease(step->store) || dlab_leader_follower_store_has_lease(step));
    /* A new leader knows what is committed only when the first entry of its epoch has been acknowledged. */
    if (header->freshness == LEADER_FOLLOWER_OF_LEADER) return leads && live->acked >= live->epoch_start;
    if (header->freshness == LEADER_FOLLOWER_BOUNDED)
        return leads || step->in->wall - live->fresh_time <= step->store->stale_ns;
    return true;
}

void dlab_leader_follower_store_take_read(const step_context *step)
{
    const dlab_message *message = step->in->message;
    const leader_follower_header *header = message->body;
    leader_follower_live *live = step->live;
    leader_follower_wait read = { .node = message->from,
                                  .session = header->session,
                                  .sequence = header->sequence,
                                  .key = message_key(message),
                                  .needed_position = message_position(message),
                                  .epoch = header->entry_epoch };
    if (step->store->bugs.ignores_old_tokens && read.epoch < step->hard->epoch)
        read.needed_position = read.epoch = 0;
    if (!may_read(step, header)) {
        dlab_leader_follower_store_refuse(step, message->from, header);
        return;
    }
    const int status = token_status(step, &read);
    if (status == IS_GONE) {
        report_gone(step, &read);
    } else if (status == IS_VISIBLE) {
        serve(step, &read);
        if (step->store->read_time != NULL) dlab_leader_follower_store_replay(step);
    } else if (step->store->in_search && live->waiting_reads > 0) {
        dlab_leader_follower_store_refuse(step, message->from, header);
    } else {
        wait_for(step, read);
    }
}

leader_follower_wait dlab_leader_follower_store_next_read(const step_context *step)
{
    DLAB_ASSERT(step->live->queued_reads > 0);
    const leader_follower_held *held = &step->store->held[step->node];
    const leader_follower_wait read = held->queue[step->live->first_queued];
    step->live->first_queued = (uint32_t)dlab_ring_slot(step->live->first_queued, 1, held->queue_capacity);
    step->live->queued_reads--;
    return read;
}

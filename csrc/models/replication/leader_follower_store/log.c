/* See leader_follower_store.h. The log of a server: writing it to disk, appending the leader's entries, and
 * truncating it where it conflicts with the leader's. */
#include <math.h>
#include <stddef.h>

#include "models/replication/leader_follower_store/internal.h"
#include "models/replication/leader_follower_store/scene.h"

enum { RESTART_DELAY_NS = 1000000000 }; /* a server whose disk fails starts again after this time */
enum { QUEUED_GROUPS = 16 };            /* most groups queued at the disk; further entries wait in memory */

/* The ticket of a write to disk: the log's generation, and the last position written. */
static uint64_t disk_ticket(uint32_t generation, uint32_t position)
{
    return (uint64_t)generation << 32 | position;
}
static uint32_t ticket_generation(uint64_t ticket) { return (uint32_t)(ticket >> 32); }
static uint32_t ticket_position(uint64_t ticket) { return (uint32_t)ticket; }

void dlab_leader_follower_store_save_hard(const step_context *step)
{
    if (!step->store->skips_disk) dlab_persist(step->out, 0, sizeof *step->hard, false, 0);
}

void dlab_leader_follower_store_persist(const step_context *step, uint32_t from, uint32_t to,
                                        uint32_t durable)
{
    DLAB_ASSERT(from <= to);
    const size_t length = (to - from + 1) * sizeof *step->log;
    /* A log entry does not contain the bytes of its values, so add their size to what the disk has to
     * write. */
    double bytes = (double)length;
    for (uint32_t position = from; position <= to; position++)
        bytes += step->log[position].weight * step->store->params.write_size;
    dlab_persist_sized(step->out, sizeof *step->hard + from * sizeof *step->log, length,
                       !step->store->durable_at_once, disk_ticket(step->live->generation, durable), bytes);
}

/* Group commit. An idle disk gets all pending entries, and a busy disk only full groups. So each fsync has
 * one completion event, and a disk with a backlog never has to wait for the CPU to queue more. */
void dlab_leader_follower_store_persist_groups(const step_context *step)
{
    leader_follower_live *live = step->live;
    const uint32_t group = step->store->disk_group;
    if (live->syncing < live->flushed) live->syncing = live->flushed;
    while (live->syncing < live->written && live->syncing - live->flushed < QUEUED_GROUPS * group) {
        const bool is_full = live->written - live->syncing >= group;
        if (!is_full && live->syncing > live->flushed && !step->out->write_is_queued) break;
        const uint32_t last = is_full ? live->syncing + group : live->written;
        dlab_leader_follower_store_persist(step, live->syncing + 1, last, last);
        live->syncing = last;
    }
}

/* The last position of a periodic flush. PostgreSQL's XLogBackgroundFlush stops at the last complete page,
 * and writes the incomplete one only in a round that finds no new complete page. */
static uint32_t flush_limit(const step_context *step)
{
    leader_follower_live *live = step->live;
    const double page_bytes = step->store->timing.flush_page, write_bytes = step->store->params.write_size;
    const uint64_t pages_before = live->pages;
    if (page_bytes == 0) return live->end;
    live->pages = (uint64_t)fmin(live->end * write_bytes / page_bytes, 1e18);
    return live->pages > pages_before
               ? (uint32_t)fmin((double)live->pages * page_bytes / write_bytes, live->end)
               : live->end;
}

/* With ack_level=memory nothing waits for the disk, so the log is written periodically. */
void dlab_leader_follower_store_flush(const step_context *step)
{
    dlab_leader_follower_store_save(step, step->live->written + 1, flush_limit(step));
    if (leader_follower_has_followers(step->live)) dlab_leader_follower_store_ship_all(step);
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_FLUSH, step->store->flush_ns, step->store->flush_ns);
}

/* Write the next batch of entries if the disk is idle. This is used when settings can change during the run
 * (levers): entries that still wait in memory then benefit if the disk becomes faster. */
static void save_next(const step_context *step)
{
    const leader_follower_live *live = step->live;
    const uint32_t batch_end = live->written + step->store->levers[step->node].flush_batch;
    if (live->flushed >= live->written)
        dlab_leader_follower_store_save(step, live->written + 1,
                                        batch_end < live->end ? batch_end : live->end);
}

/* A completion from before the last truncation is ignored. */
void dlab_leader_follower_store_persisted(const step_context *step)
{
    leader_follower_live *live = step->live;
    const uint32_t to = ticket_position(step->in->ticket);
    /* After a failed write, memory no longer tells what is durable. So the server restarts from its disk. */
    if (step->in->status != DLAB_DISK_OK) {
        dlab_die(step->out, RESTART_DELAY_NS, RESTART_DELAY_NS);
        return;
    }
    if (ticket_generation(step->in->ticket) != live->generation || to <= live->flushed) return;
    DLAB_ASSERT(to <= live->written);
    live->flushed = to;
    if (step->store->disk_group > 0) dlab_leader_follower_store_persist_groups(step);
    if (step->store->levers != NULL) save_next(step);
    if (leader_follower_has_followers(live) &&
        step->store->timing.ship_level == DLAB_LEADER_FOLLOWER_STORE_SHIP_FLUSHED)
        dlab_leader_follower_store_ship_all(step);
    if (leader_follower_has_followers(live)) dlab_leader_follower_store_advance(step);
    else if (step->store->params.ack != DLAB_LEADER_FOLLOWER_STORE_ASYNC &&
             step->store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_FLUSHED)
        dlab_leader_follower_store_confirm_now(step);
    dlab_leader_follower_store_replay(step);
}

/* Truncate the log after position `end`, on the disk too. */
static __attribute__((noinline)) void truncate_log(const step_context *step, uint32_t end)
{
    leader_follower_live *live = step->live;
    const uint32_t old_end = live->end;
    /* A leader only ever appends to its log. */
    DLAB_ASSERT(live->role == DLAB_LEADER_FOLLOWER_STORE_FOLLOWING);
    DLAB_ASSERT(end < old_end);
    if (step->out->scene != NULL)
        dlab_leader_follower_store_show_truncation(step->out, step->node, end, old_end);
    memset(&step->log[end + 1], 0, (old_end - end) * sizeof *step->log);
    /* Writes that are under way must not mark the positions of the removed entries as durable. */
    live->generation++;
    live->end = end;
    if (live->flushed > end) live->flushed = end;
    if (!step->store->skips_disk) dlab_leader_follower_store_persist(step, end + 1, old_end, 0);
    if (live->written > end || !step->store->batches) live->written = end;
    live->syncing = 0; /* groups under way are written again, because their completions are ignored */
    /* Replay cannot be undone entry by entry, so the data is built again from the rest of the log. */
    if (live->started > end)
        dlab_leader_follower_store_rebuild(step, live->applied < end ? live->applied : end);
}

/* Could a leader have written this entry? Entries have no checksums, so other damage goes unnoticed. */
static bool is_well_formed(const dlab_leader_follower_store *store, const leader_follower_entry *entry)
{
    if (leader_follower_has_key(entry) && leader_follower_key(entry) >= store->params.keys) return false;
    return entry->value < store->capacity && (entry->weight <= 1 || entry->weight == store->long_weight);
}

/* Cut the log before the first entry that disk_rot has made impossible. The leader sends the rest again. */
static void drop_malformed_entries(const step_context *step)
{
    uint32_t intact = 0;
    while (intact < step->live->end && is_well_formed(step->store, &step->log[intact + 1])) intact++;
    if (intact < step->live->end) truncate_log(step, intact);
}

/* A restarted server replays the log that its disk holds, up to the first gap. */
void dlab_leader_follower_store_recover(const step_context *step)
{
    leader_follower_live *live = step->live;
    DLAB_ASSERT(live->end == 0 && live->role == DLAB_LEADER_FOLLOWER_STORE_FOLLOWING);
    while (live->end + 1 < step->store->capacity && step->log[live->end + 1].epoch != 0) live->end++;
    live->written = live->flushed = live->end;
    drop_malformed_entries(step);
    for (uint32_t position = 1; step->store->positions != NULL && position <= live->end; position++)
        *leader_follower_position_of(step, step->log[position].value) = position;
    dlab_leader_follower_store_rebuild(step, live->end);
}

/* --- From a leader */

static void send_confirm(const step_context *step, const leader_follower_confirm *body, uint32_t leader)
{
    dlab_send(step->out, leader, DLAB_LEADER_FOLLOWER_STORE_CONFIRM, body->matched, body->applied, body,
              sizeof *body);
}

static uint32_t lower_position(uint32_t a, uint32_t b) { return a < b ? a : b; }

void dlab_leader_follower_store_confirm_now(const step_context *step)
{
    leader_follower_live *live = step->live;
    /* Entries beyond `matched` may be those of an earlier leader, so they are not confirmed. */
    const leader_follower_confirm body = { .epoch = step->hard->epoch,
                                           .matched = live->matched,
                                           .flushed = lower_position(live->flushed, live->matched),
                                           .applied = lower_position(live->applied, live->matched),
                                           .agrees = 1,
                                           .round = live->round,
                                           .attempt = live->attempt };
    DLAB_ASSERT(!leader_follower_has_followers(live));
    if (live->leader == 0) return;
    live->last_confirmed = live->matched;
    send_confirm(step, &body, live->leader - 1);
}

/* Reject entries that do not follow on from this log, with a hint at where the two logs may match. */
static __attribute__((noinline)) void reject_entries(const step_context *step,
                                                     const leader_follower_ship *shipment)
{
    uint32_t hint = lower_position(step->live->end, shipment->prev_position);
    /* Epochs never decrease along a log, so the leader has no entry newer than prev_epoch up to
     * prev_position. Local entries of a newer epoch cannot match: skip them. */
    while (hint > 0 && step->log[hint].epoch > shipment->prev_epoch) hint--;
    const leader_follower_confirm body = { .epoch = step->hard->epoch,
                                           .hint = hint,
                                           .hint_epoch = step->log[hint].epoch,
                                           .round = shipment->round,
                                           .attempt = shipment->attempt };
    send_confirm(step, &body, shipment->leader);
}

/* Write a batch when its last message has come, so that it takes one fsync. If that message is lost, the next
 * one that fits the log ends the batch. A server without a disk has nothing to wait for. */
static void save_batch(const step_context *step, const leader_follower_ship *shipment)
{
    DLAB_ASSERT(step->live->written <= step->live->end);
    if (!shipment->is_continued || step->store->durable_at_once)
        dlab_leader_follower_store_save(step, step->live->written + 1, step->live->end);
}

/* Append the entries of a message, and return the position of the first new one, or 0. Entries that the log
 * already has are skipped, so that an old message cannot truncate newer ones. */
static uint32_t take_entries(const step_context *step, const leader_follower_ship *shipment)
{
    leader_follower_live *live = step->live;
    const leader_follower_entry *entries = (const leader_follower_entry *)(const void *)(shipment + 1);
    DLAB_ASSERT(shipment->epoch == step->hard->epoch && live->leader == shipment->leader + 1);
    uint32_t first_new = 0;
    for (uint32_t k = 0; k < shipment->count; k++) {
        const uint32_t position = shipment->prev_position + 1 + k;
        if (position <= live->end && step->log[position].epoch == entries[k].epoch) continue;
        /* An entry of another epoch conflicts with the leader's, and so does all that follows it. */
        if (position <= live->end) truncate_log(step, position - 1);
        DLAB_ASSERT(position == live->end + 1);
        dlab_leader_follower_store_append(step, &entries[k]);
        if (step->store->delay_ns > 0)
            leader_follower_stamps(step)[position] =
                ((const int64_t *)(const void *)(entries + shipment->count))[k];
        if (first_new == 0) first_new = position;
    }
    /* The message vouches only for the log up to its last entry. Later entries may be an earlier leader's. */
    if (shipment->prev_position + shipment->count > live->matched)
        live->matched = shipment->prev_position + shipment->count;
    if (step->store->levers != NULL) save_next(step);
    else if (step->store->batches) save_batch(step, shipment);
    else if (first_new > 0) dlab_leader_follower_store_save(step, first_new, live->end);
    return first_new;
}

/* For bounded staleness, remember the leader's wall time in this message. Once the message's entries are
 * replayed, the data is up to date as of that time. */
static void note_age(const step_context *step, const leader_follower_ship *shipment)
{
    leader_follower_live *live = step->live;
    const uint32_t end = shipment->prev_position + shipment->count;
    if (live->next_end == 0) {
        live->next_end = end + 1;
        live->next_time = shipment->wall;
    } else {
        live->later_end = end + 1;
        live->later_time = shipment->wall;
    }
}

/* May the confirmation of this message wait? A heartbeat is always answered, because the leader checks the
 * connection by it. If no write waits for followers, confirmations only keep the window open. */
static bool defers_confirm(const step_context *step, const leader_follower_ship *shipment)
{
    const dlab_leader_follower_store *store = step->store;
    if (shipment->is_heartbeat) return false;
    if (!leader_follower_waits_for_followers(store))
        return step->live->matched - step->live->last_confirmed <
               LEADER_FOLLOWER_UNCONFIRMED_BATCHES * store->batch;
    return store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_FLUSHED &&
           step->live->flushed < step->live->matched;
}

void dlab_leader_follower_store_handle_log(const step_context *step)
{
    const leader_follower_ship *shipment = step->in->message->body;
    leader_follower_live *live = step->live;
    /* Nothing arrives over a closed connection. */
    if (live->closed_to != 0 && live->closed_to - 1 == step->in->message->from) return;
    if (shipment->epoch < step->hard->epoch) { /* tell a replaced leader about the newer epoch */
        const leader_follower_confirm body = { .epoch = step->hard->epoch };
        send_confirm(step, &body, shipment->leader);
        return;
    }
    /* Only the leader of an epoch ships in it, so a follower can learn of an election from this message. */
    DLAB_ASSERT(shipment->epoch % step->store->servers == shipment->leader && shipment->leader != step->node);
    if (shipment->epoch > step->hard->epoch || live->role != DLAB_LEADER_FOLLOWER_STORE_FOLLOWING ||
        live->leader != shipment->leader + 1)
        dlab_leader_follower_store_adopt(step, shipment->epoch, shipment->leader + 1);
    live->heard = step->in->now;
    live->round = shipment->round;
    live->attempt = shipment->attempt;
    if (step->store->in_search) dlab_leader_follower_store_arm_election_timer(step);
    /* A witness has no log to compare. Its confirmation counts towards the leader's lease. */
    if (!leader_follower_stores(step->store, step->node)) {
        dlab_leader_follower_store_confirm_now(step);
        return;
    }
    /* Logs that have the same epoch at a position are equal up to it, so one comparison is enough. */
    if (shipment->prev_position > live->end ||
        step->log[shipment->prev_position].epoch != shipment->prev_epoch) {
        reject_entries(step, shipment);
        return;
    }
    const uint32_t first_new = take_entries(step, shipment);
    if (step->store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED) note_age(step, shipment);
    if (first_new > 0 && step->store->params.ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN)
        dlab_leader_follower_store_forward(step, shipment, first_new);
    if (shipment->is_continued) return; /* a batch is confirmed and replayed as a whole */
    if (!defers_confirm(step, shipment)) dlab_leader_follower_store_confirm_now(step);
    dlab_leader_follower_store_replay(step);
}

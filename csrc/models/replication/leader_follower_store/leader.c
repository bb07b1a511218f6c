/* See leader_follower_store.h. What a leader does: it takes writes, ships its log, and acknowledges writes
 * when enough followers have confirmed them. */
#include "engine/protocol/answer_work.h"
#include "models/replication/leader_follower_store/internal.h"

static uint32_t min_position(uint32_t a, uint32_t b) { return a < b ? a : b; }

/* --- Shipping the log */

/* Add bytes to the body of the message that was sent last. */
static inline void extend_body(dlab_outputs *out, dlab_message *message, const void *bytes, uint32_t length)
{
    if (length > out->bytes_max - out->bytes_used) {
        out->overflow = true;
        return;
    }
    memcpy(out->bytes + out->bytes_used, bytes, length);
    out->bytes_used += length;
    message->length += length;
}

/* Send the `count` entries that follow prev_position, with a header copied from `common`. */
static void send_entries(const step_context *step, uint32_t to, const leader_follower_ship *common,
                         uint32_t prev_position, uint32_t count)
{
    const dlab_leader_follower_store *store = step->store;
    DLAB_ASSERT(count <= store->batch);
    DLAB_ASSERT(!common->is_continued || (store->batches && !common->is_heartbeat));
    DLAB_ASSERT(to != step->node && prev_position + count < store->capacity);
    const leader_follower_entry *entries = &step->log[prev_position + 1];
    leader_follower_ship header = *common;
    double value_bytes = 0;
    /* The follower appends only if its entry at this position has the same epoch. */
    header.prev_position = prev_position;
    header.prev_epoch = entries[-1].epoch;
    header.count = count;
    /* If this message does not reach the end of the log, the follower will be up to date only as of the time
     * at which the first unsent entry was accepted. Send that time. */
    if (header.wall != 0 && store->stamps_offset > 0 && header.leader == step->node &&
        prev_position + count < step->live->end)
        header.wall = leader_follower_stamps(step)[prev_position + count + 1];
    dlab_message *message = dlab_send(step->out, to, DLAB_LEADER_FOLLOWER_STORE_SHIP, prev_position + count,
                                      header.epoch, &header, sizeof header);
    for (uint32_t k = 0; k < count; k++) {
        extend_body(step->out, message, &entries[k], sizeof *entries);
        value_bytes += (double)entries[k].weight * store->params.write_size;
    }
    for (uint32_t k = 0; store->delay_ns > 0 && k < count; k++)
        extend_body(step->out, message, &leader_follower_stamps(step)[prev_position + 1 + k],
                    sizeof(int64_t));
    if (store->levers != NULL) value_bytes /= store->levers[to].compression;
    message->wire = leader_follower_wire_bytes(value_bytes);
}

/* The last position that has reached the stage that ship_level asks for. */
static uint32_t last_ready(const step_context *step)
{
    const int32_t level = step->store->timing.ship_level;
    return level == DLAB_LEADER_FOLLOWER_STORE_SHIP_WRITTEN   ? step->live->written
           : level == DLAB_LEADER_FOLLOWER_STORE_SHIP_FLUSHED ? step->live->flushed
                                                              : step->live->end;
}

/* The last position that may be shipped. */
static uint32_t last_shippable(const step_context *step)
{
    const uint32_t batch_start = step->live->batch_start;
    return batch_start == 0 ? last_ready(step) : min_position(last_ready(step), batch_start - 1);
}

/* The header of a SHIP message, without the members that depend on the receiver. */
static leader_follower_ship ship_header(const step_context *step, bool is_heartbeat)
{
    const bool tracks_age = step->store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED;
    return (leader_follower_ship){ .leader = step->node,
                                   .epoch = step->hard->epoch,
                                   .is_heartbeat = is_heartbeat,
                                   .round = step->live->round,
                                   .wall = tracks_age ? step->in->wall : 0 };
}

/* Has the follower answered a heartbeat that was sent within failover_timeout? */
static bool is_connected(const step_context *step, const leader_follower_peer *peer)
{
    return step->in->now - peer->heard < step->store->failover_ns;
}

/* Are too many entries on their way to the follower? A disconnected follower gets only the smallest window,
 * because what is sent to it is probably lost. */
static inline bool is_window_full(const step_context *step, uint32_t to, const leader_follower_peer *peer)
{
    if (step->store->levers != NULL) return peer->sent > peer->received + step->store->levers[to].window;
    return peer->sent > peer->received + step->store->least_window &&
           (peer->sent > peer->received + step->store->window || !is_connected(step, peer));
}

/* Send a follower the entries up to position `last` that it has not been sent yet, as far as its window
 * allows. */
static inline void ship_with_header(const step_context *step, uint32_t to, leader_follower_ship *header,
                                    uint32_t last)
{
    leader_follower_peer *peer = &leader_follower_peers(step)[to];
    DLAB_ASSERT(leader_follower_has_followers(step->live) && leader_follower_stores(step->store, to));
    DLAB_ASSERT(last <= step->live->end);
    /* The outputs of a step are limited. The follower's next confirmation continues the shipping. */
    header->attempt = peer->attempt;
    for (int k = 0; k < LEADER_FOLLOWER_MESSAGES_AT_ONCE && peer->sent < last; k++) {
        const uint32_t count = min_position(last - peer->sent, step->store->batch);
        if (is_window_full(step, to, peer)) break;
        peer->sent += count;
        if (step->store->batches)
            header->is_continued = peer->sent < last && k + 1 < LEADER_FOLLOWER_MESSAGES_AT_ONCE &&
                                   !is_window_full(step, to, peer);
        send_entries(step, to, header, peer->sent - count, count);
    }
}

static void ship(const step_context *step, uint32_t to)
{
    leader_follower_ship header = ship_header(step, false);
    ship_with_header(step, to, &header, last_shippable(step));
}

/* The server that follows `node` in the chain. */
static uint32_t successor(uint32_t node, uint32_t leader)
{
    uint32_t next = node == leader ? 0 : node + 1;
    return next == leader ? next + 1 : next;
}

/* Does the leader send the log directly to this server? In a chain, it feeds only the first follower and each
 * one whose predecessor is disconnected. */
static inline bool is_linked(const step_context *step, uint32_t to)
{
    if (step->store->params.ack != DLAB_LEADER_FOLLOWER_STORE_CHAIN ||
        to == successor(step->node, step->node))
        return true;
    return !is_connected(step, &leader_follower_peers(step)[to - 1 == step->node ? to - 2 : to - 1]);
}

void dlab_leader_follower_store_ship_all(const step_context *step)
{
    leader_follower_ship header = ship_header(step, false);
    const uint32_t last = last_shippable(step);
    for (uint32_t i = 0; i < step->store->copies; i++)
        if (i != step->node && is_linked(step, i)) ship_with_header(step, i, &header, last);
}

/* If inputs wait behind the write that was just accepted, hold it back until they have been handled. A timer
 * of no length joins the back of their queue. Writes that wait for the leader's disk form batches anyway. */
static void begin_batch_if_busy(const step_context *step)
{
    leader_follower_live *live = step->live;
    if (step->in->waiting == 0 || live->batch_start != 0 || last_ready(step) < live->end) return;
    live->batch_start = live->end;
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_BATCH, 0, 0);
}

void dlab_leader_follower_store_end_batch(const step_context *step)
{
    DLAB_ASSERT(step->store->batches && step->live->batch_start != 0);
    step->live->batch_start = 0;
    if (leader_follower_has_followers(step->live)) dlab_leader_follower_store_ship_all(step);
}

void dlab_leader_follower_store_forward(const step_context *step, const leader_follower_ship *received,
                                        uint32_t from)
{
    const uint32_t next = successor(step->node, received->leader);
    DLAB_ASSERT(from > received->prev_position && from <= received->prev_position + received->count);
    leader_follower_ship forwarded = *received;
    /* `attempt` counts the leader's retries for one follower, so clear it before forwarding to the next
     * follower. */
    forwarded.attempt = 0;
    forwarded.is_heartbeat = 0;
    if (next < step->store->copies)
        send_entries(step, next, &forwarded, from - 1,
                     received->prev_position + received->count - (from - 1));
}

/* A heartbeat names the last position shipped, so a follower that has missed entries reports the gap. */
void dlab_leader_follower_store_heartbeat(const step_context *step)
{
    leader_follower_live *live = step->live;
    if (live->role != DLAB_LEADER_FOLLOWER_STORE_LEADING &&
        live->role != DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP)
        return;
    /* A new leader has no lease yet, so it gets the length of one lease to collect confirmations. */
    if (dlab_leader_follower_store_needs_lease(step->store) && !dlab_leader_follower_store_has_lease(step) &&
        step->in->now - live->leader_since >= step->store->lease_ns) {
        dlab_leader_follower_store_adopt(step, step->hard->epoch, 0);
        return;
    }
    /* The lease counts from when a heartbeat was sent, because its confirmation can be delayed. */
    *leader_follower_beat(step, ++live->round) = step->in->now;
    leader_follower_ship header = ship_header(step, true);
    for (uint32_t i = 0; i < step->store->servers; i++) {
        leader_follower_peer *peer = &leader_follower_peers(step)[i];
        if (i == step->node) continue;
        header.attempt = peer->attempt;
        const bool stores = leader_follower_stores(step->store, i), linked = stores && is_linked(step, i);
        const bool awaits_chain = stores && !linked && peer->received < live->end;
        if (awaits_chain &&
            peer->received <= peer->received_at_beat) { /* it made no progress through the chain */
            peer->sent = peer->received;
            ship(step, i);
        }
        peer->received_at_beat = peer->received;
        send_entries(step, i, &header, !stores ? 0 : linked ? peer->sent : peer->received, 0);
    }
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_BEAT, step->store->beat_ns, step->store->beat_ns);
}

/* The last position, at most `hint`, whose entry is not from a later epoch than `epoch`. */
static uint32_t last_match(const step_context *step, uint32_t hint, uint32_t epoch)
{
    uint32_t position = min_position(hint, step->live->end);
    while (position > 0 && step->log[position].epoch > epoch) position--;
    return position;
}

void dlab_leader_follower_store_handle_confirm(const step_context *step)
{
    const leader_follower_confirm *confirm = step->in->message->body;
    const uint32_t from = step->in->message->from;
    leader_follower_live *live = step->live;
    leader_follower_peer *peer = &leader_follower_peers(step)[from];
    /* A newer epoch means that an election has taken place without this server. */
    if (confirm->epoch > step->hard->epoch && !step->store->bugs.forgets_fencing)
        dlab_leader_follower_store_adopt(step, confirm->epoch, 0);
    /* A confirmation from another epoch compares the follower's log with another leader's. */
    if ((live->role != DLAB_LEADER_FOLLOWER_STORE_LEADING &&
         live->role != DLAB_LEADER_FOLLOWER_STORE_CATCHING_UP) ||
        confirm->epoch != step->hard->epoch)
        return;
    /* The ring keeps the send times of only the latest heartbeat rounds. The slot of an older round has been
     * overwritten with a later time, which must not extend the lease. */
    const int64_t beat_sent_at = *leader_follower_beat(step, confirm->round);
    if (live->round - confirm->round < step->store->rounds && beat_sent_at > peer->heard)
        peer->heard = beat_sent_at;
    if (!leader_follower_stores(step->store, from)) {
        if (step->store->acks_need_lease)
            dlab_leader_follower_store_advance(step); /* a witness also renews the lease */
        return;
    }
    if (confirm->agrees) {
        DLAB_ASSERT(confirm->flushed <= confirm->matched && confirm->applied <= confirm->matched);
        /* Confirmations can overtake each other, so they never move a position back. */
        if (confirm->matched > peer->received) peer->received = confirm->matched;
        if (confirm->flushed > peer->flushed) peer->flushed = confirm->flushed;
        if (confirm->applied > peer->applied) peer->applied = confirm->applied;
        if (peer->sent < peer->received) peer->sent = peer->received;
        dlab_leader_follower_store_advance(step);
    } else if (confirm->attempt == peer->attempt || confirm->attempt == 0) {
        /* The follower rejected the entries: ship again from where the logs may match. Raising `attempt`
         * makes the leader ignore the rejections of other messages still in flight. */
        peer->sent = last_match(step, confirm->hint, confirm->hint_epoch);
        peer->received = min_position(peer->received, peer->sent);
        peer->attempt++;
    }
    if (!confirm->agrees || is_linked(step, from)) ship(step, from);
}

/* --- Acknowledgements */

/* The position that a follower has confirmed at the level that ack_level asks for. */
static uint32_t confirmed_at_level(const dlab_leader_follower_store *store, const leader_follower_peer *peer)
{
    return store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_APPLIED   ? peer->applied
           : store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_FLUSHED ? peer->flushed
                                                                           : peer->received;
}

/* Return the k-th highest position, or 0 if k > count. Each pass handles all copies of one value, so few
 * passes are needed: most positions are equal. */
static uint32_t kth_highest(const uint32_t *positions, uint32_t count, uint32_t k)
{
    uint32_t level = UINT32_MAX;
    if (k > count) return 0;
    for (uint32_t reached = 0; reached < k;) {
        uint32_t next_level = 0;
        for (uint32_t i = 0; i < count; i++)
            next_level = positions[i] < level && positions[i] > next_level ? positions[i] : next_level;
        for (uint32_t i = 0; i < count; i++) reached += positions[i] == next_level;
        level = next_level;
    }
    return level;
}

/* The highest position that the followers required by `ack` have confirmed. With `first` and `chain`, only
 * connected followers count, so that a failed one is passed over. */
static uint32_t confirmed_by_followers(const step_context *step)
{
    const dlab_leader_follower_store *store = step->store;
    const leader_follower_peer *peers = leader_follower_peers(step);
    uint32_t positions[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX], counted = 0, lowest = step->live->end;
    const uint32_t required = (uint32_t)store->params.ack_count;
    const bool skips_disconnected = store->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST ||
                                    store->params.ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN;
    for (uint32_t i = 0; i < store->copies; i++) {
        if (i == step->node || (skips_disconnected && !is_connected(step, &peers[i]))) continue;
        if (store->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST && counted == required) break;
        positions[counted++] = confirmed_at_level(store, &peers[i]);
        lowest = min_position(lowest, positions[counted - 1]);
    }
    switch (store->params.ack) {
    case DLAB_LEADER_FOLLOWER_STORE_FIRST: return counted == required ? lowest : 0;
    case DLAB_LEADER_FOLLOWER_STORE_CHAIN: return lowest;
    case DLAB_LEADER_FOLLOWER_STORE_ANY: return kth_highest(positions, counted, required);
    case DLAB_LEADER_FOLLOWER_STORE_MAJORITY:
        /* The leader's own copy completes the majority. */
        return store->copies / 2 == 0 ? step->live->end : kth_highest(positions, counted, store->copies / 2);
    default: return lowest;
    }
}

/* The highest position that enough followers have confirmed for the `ack` setting. */
static inline uint32_t position_confirmed(const step_context *step)
{
    return leader_follower_waits_for_followers(step->store) ? confirmed_by_followers(step) : step->live->end;
}

/* The highest position that followers hold as a majority without the leader. It counts only if servers elect
 * their leader. Otherwise the leader resumes after a crash with what its own disk has, and followers drop the
 * rest. An election instead finds a follower that has the write, because majorities overlap. */
static uint32_t confirmed_without_leader(const step_context *step)
{
    const dlab_leader_follower_store *store = step->store;
    if (store->params.ack != DLAB_LEADER_FOLLOWER_STORE_MAJORITY ||
        store->params.failover < DLAB_LEADER_FOLLOWER_STORE_FAILOVER_ALONE)
        return 0;
    uint32_t positions[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX], counted = 0;
    for (uint32_t i = 0; i < store->copies; i++)
        if (i != step->node)
            positions[counted++] = confirmed_at_level(store, &leader_follower_peers(step)[i]);
    return kth_highest(positions, counted, store->copies / 2 + 1);
}

static inline void reply_written(const step_context *step, const leader_follower_pending *write)
{
    DLAB_ASSERT(step->live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING);
    /* A read at the leader that follows this reply must see the write. */
    DLAB_ASSERT(write->position <= step->live->acked && write->position <= step->live->applied);
    const leader_follower_entry *entry = &step->log[write->position];
    const leader_follower_header header = { .session = write->session,
                                            .sequence = write->sequence,
                                            .epoch = step->hard->epoch,
                                            .leader = step->node + 1,
                                            .entry_epoch = entry->epoch };
    dlab_answer_after_work(step->out);
    dlab_send(step->out, write->node, DLAB_LEADER_FOLLOWER_STORE_WRITTEN, entry->value, write->position,
              &header, sizeof header);
}

static void leader_acknowledge(const step_context *step, uint32_t position)
{
    const leader_follower_pending *write =
        &leader_follower_pendings(step)[position & (step->store->pending - 1)];
    if (write->position != position) return; /* its slot was reused, or no session waits for it */
    /* A leader forgets the waiting writes when it steps down, so this is still the session's entry. */
    DLAB_ASSERT(step->log[position].epoch == step->hard->epoch);
    dlab_apply(step->out, DLAB_LEADER_FOLLOWER_STORE_ACKNOWLEDGES, position, step->log[position].epoch);
    reply_written(step, write);
}

/* Set the acknowledgement timer for the oldest unacknowledged write, unless it waits only for the leader's
 * own disk. `replicated` is the last position that enough followers have confirmed. */
static void arm_ack_timer(const step_context *step, uint32_t replicated)
{
    leader_follower_live *live = step->live;
    if (step->store->ack_timeout_ns == 0 || live->fell_back || live->ack_timer_armed ||
        replicated > live->acked || live->acked >= live->end)
        return;
    const leader_follower_pending *write =
        &leader_follower_pendings(step)[(live->acked + 1) & (step->store->pending - 1)];
    const int64_t waited_ns = write->position == live->acked + 1 ? step->in->now - write->accepted_at : 0;
    const int64_t remaining_ns =
        waited_ns < step->store->ack_timeout_ns ? step->store->ack_timeout_ns - waited_ns : 0;
    live->ack_timer_armed = 1;
    dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_LAPSE, remaining_ns, remaining_ns);
}

void dlab_leader_follower_store_ack_timeout(const step_context *step)
{
    leader_follower_live *live = step->live;
    const leader_follower_pending *write =
        &leader_follower_pendings(step)[(live->acked + 1) & (step->store->pending - 1)];
    live->ack_timer_armed = 0;
    if (live->role != DLAB_LEADER_FOLLOWER_STORE_LEADING || live->acked >= live->end ||
        position_confirmed(step) > live->acked)
        return;
    /* The timer may have been set for an earlier write, so check how long the oldest write has waited. */
    if (step->store->in_search || write->position != live->acked + 1 ||
        step->in->now - write->accepted_at >= step->store->ack_timeout_ns) {
        live->fell_back = 1;
        dlab_apply(step->out, DLAB_LEADER_FOLLOWER_STORE_FALLS_BACK, 1, 0);
    }
    dlab_leader_follower_store_advance(step);
}

/* Acknowledge the writes that have enough confirmations. A write becomes visible at the leader when it is
 * acknowledged, so nobody reads what only the leader has (AFTER_SYNC in MySQL). With early_reads it becomes
 * visible before that (AFTER_COMMIT). */
void dlab_leader_follower_store_advance(const step_context *step)
{
    leader_follower_live *live = step->live;
    DLAB_ASSERT(leader_follower_has_followers(live));
    DLAB_ASSERT(live->acked <= live->end && live->flushed <= live->end);
    const uint32_t local =
        step->store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_MEMORY ? live->end : live->flushed;
    const uint32_t replicated = position_confirmed(step);
    if (live->fell_back && replicated >= live->end) { /* the followers have caught up */
        live->fell_back = 0;
        dlab_apply(step->out, DLAB_LEADER_FOLLOWER_STORE_FALLS_BACK, 0, 0);
    }
    /* A write needs the leader's own copy as well as the followers'. After a fallback it has only the former,
     * so a failover can lose it. */
    uint32_t committed = step->store->bugs.acks_early ? live->end
                         : live->fell_back            ? local
                                                      : min_position(local, replicated);
    if (local < replicated) { /* the leader's disk is behind */
        const uint32_t without_leader = confirmed_without_leader(step);
        if (without_leader > committed) committed = without_leader;
    }
    /* No session waits here for the entries of earlier epochs, so they need no replies. */
    if (live->acked < live->epoch_start) live->acked = min_position(committed, live->epoch_start);
    if (live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING &&
        (!step->store->acks_need_lease || dlab_leader_follower_store_has_lease(step))) {
        while (step->store->params.early_reads && live->applied < local)
            dlab_leader_follower_store_make_visible(step, live->applied + 1);
        for (int k = 0; live->acked < committed && k < LEADER_FOLLOWER_ACKS_AT_ONCE; k++) {
            if (++live->acked > live->applied) dlab_leader_follower_store_make_visible(step, live->acked);
            leader_acknowledge(step, live->acked);
        }
        /* The outputs of a step are limited, so the rest follows in another step at the same time. */
        if (live->acked < committed) dlab_set_timer(step->out, DLAB_LEADER_FOLLOWER_STORE_GO_ON, 0, 0);
    }
    arm_ack_timer(step, replicated);
    if (live->waiting_reads > 0) dlab_leader_follower_store_wake_reads(step);
}

/* --- Writes */

static inline void leader_accept(const step_context *step, const leader_follower_entry *entry)
{
    leader_follower_live *live = step->live;
    DLAB_ASSERT(live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING);
    DLAB_ASSERT(live->end + 1 < step->store->capacity);
    DLAB_ASSERT(entry->epoch == step->hard->epoch && live->applied >= live->epoch_start);
    dlab_leader_follower_store_append(step, entry);
    if (step->store->stamps_offset > 0) leader_follower_stamps(step)[live->end] = step->in->wall;
    dlab_apply(step->out, DLAB_LEADER_FOLLOWER_STORE_ACCEPTS, live->end, entry->value);
    if (step->store->params.ack_level != DLAB_LEADER_FOLLOWER_STORE_MEMORY)
        dlab_leader_follower_store_save(step, live->end, live->end);
    if (step->store->bugs.acks_early) dlab_leader_follower_store_advance(step);
    if (step->store->batches) begin_batch_if_busy(step);
    dlab_leader_follower_store_ship_all(step);
    dlab_leader_follower_store_advance(step);
}

static bool may_write(const step_context *step)
{
    return step->live->role == DLAB_LEADER_FOLLOWER_STORE_LEADING &&
           step->live->end + 1 < step->store->capacity &&
           (!dlab_leader_follower_store_needs_lease(step->store) ||
            dlab_leader_follower_store_has_lease(step));
}

/* If the log already holds this resent write, handle it and return true; otherwise return false. The write
 * gets its reply if it is committed. A write from an earlier epoch counts as committed only once the first
 * entry of the current epoch is. */
static bool take_repeated_write(const step_context *step)
{
    const dlab_message *request = step->in->message;
    const leader_follower_header *header = request->body;
    DLAB_ASSERT(step->store->positions != NULL);
    const uint32_t position = *leader_follower_position_of(step, written_value(request));
    if (position > step->live->end || step->log[position].value != written_value(request)) return false;
    if (step->live->acked >= position && step->live->acked >= step->live->epoch_start)
        reply_written(step, &(leader_follower_pending){ .position = position,
                                                        .node = request->from,
                                                        .session = header->session,
                                                        .sequence = header->sequence });
    return true;
}

void dlab_leader_follower_store_take_write(const step_context *step)
{
    const dlab_message *message = step->in->message;
    const leader_follower_header *header = message->body;
    const dlab_leader_follower_store_params *settings = &step->store->params;
    leader_follower_live *live = step->live;
    /* The application's epoch is a fencing token: a newer one proves that this leader has been replaced. */
    if (!step->store->bugs.forgets_fencing && header->epoch > step->hard->epoch)
        dlab_leader_follower_store_adopt(step, header->epoch, header->leader);
    if (!may_write(step)) {
        dlab_leader_follower_store_refuse(step, message->from, header);
        return;
    }
    if (step->store->positions != NULL && take_repeated_write(step)) return;
    const bool conflicts =
        settings->apply_conflicts > 0 && dlab_rng_unit(step->in->rng) < settings->apply_conflicts;
    /* Remember the session first, because accepting the entry may acknowledge it at once. */
    leader_follower_pendings(step)[(live->end + 1) & (step->store->pending - 1)] =
        (leader_follower_pending){ .position = live->end + 1,
                                   .node = message->from,
                                   .session = header->session,
                                   .sequence = header->sequence,
                                   .accepted_at = step->in->now };
    leader_follower_entry entry =
        leader_follower_write(step->hard->epoch, message_key(message), written_value(message));
    entry.flags = conflicts ? LEADER_FOLLOWER_CONFLICTS : 0;
    leader_accept(step, &entry);
}

void dlab_leader_follower_store_bulk_write(const step_context *step)
{
    if (!may_write(step)) return;
    leader_accept(step, &(leader_follower_entry){ .epoch = step->hard->epoch,
                                                  .value = written_value(step->in->message),
                                                  .key_low = LEADER_FOLLOWER_NO_KEY,
                                                  .flags = LEADER_FOLLOWER_CONFLICTS,
                                                  .weight = step->store->long_weight });
}

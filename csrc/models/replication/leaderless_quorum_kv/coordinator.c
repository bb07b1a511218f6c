/* Coordinators: the phases of an operation, which servers stand in for silent replicas, and when they reply
 * to the client. An argument `client` is the number of an operation, see leaderless_op. */
#include <math.h>
#include <string.h>

#include "components/quorum_sets/quorum_rule.h"
#include "engine/protocol/answer_work.h"
#include "engine/protocol/server_choice.h"
#include "models/replication/leaderless_quorum_kv/latencies.h"

static inline bool is_silent(const step_context *step, uint32_t key, uint32_t slot)
{
    return leaderless_is_given_up(step, leaderless_replica(step->c, key, slot));
}

static uint32_t own_slot(const step_context *step, uint32_t key)
{
    return leaderless_slot(step->c, key, step->node);
}

/* Does this phase ask replicas for their copies? */
static inline bool is_query(uint32_t phase) { return phase == PHASE_QUERY || phase == PHASE_DATA; }

/* The replicas that have not confirmed a write. */
static uint32_t unconfirmed(const leaderless_operation *op)
{
    const bool is_storing = op->phase == PHASE_STORE || (op->phase == PHASE_DONE && op->value != 0);
    return is_storing ? op->asked & ~op->answered : 0;
}

/* The time in s for which an operation waits for replicas in its present phase. */
static double timeout_of(const step_context *step, const leaderless_operation *op)
{
    return is_query(op->phase) ? leaderless_query_timeout(step->p) : step->p->replica_timeout;
}

/* Set the replica timeout. It runs until every replica that might need a hint has confirmed. */
static void arm_replica_timeout(const step_context *step, uint32_t client)
{
    if (!isfinite(step->p->replica_timeout)) return;
    const int64_t ns = dlab_ns(timeout_of(step, leaderless_op(step, client)));
    dlab_set_timer_for(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE, client + 1, ns, ns);
}
static void cancel_replica_timeout(const step_context *step, uint32_t client)
{
    if (isfinite(step->p->replica_timeout) && unconfirmed(leaderless_op(step, client)) == 0)
        dlab_cancel_timer_for(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE, client + 1);
}

/* --- Asking replicas */

static const dlab_sets *quorums_of(const step_context *step, uint32_t phase)
{
    return phase == PHASE_QUERY ? &step->c->quorums->reads : &step->c->quorums->writes;
}

/* The next server on the ring that stands in for a replica; DLAB_NO_NODE: there is none. */
static uint32_t next_stand_in(const step_context *step, leaderless_operation *op)
{
    const uint32_t replicas = (uint32_t)step->p->n, spare_servers = step->c->servers - replicas;
    while (step->p->sloppy && op->stand_ins_tried < spare_servers) {
        const uint32_t server = leaderless_replica(step->c, op->key, replicas + op->stand_ins_tried++);
        if (server == step->node || !leaderless_is_given_up(step, server)) return server;
    }
    return DLAB_NO_NODE;
}

/* Send the current phase's request to one replica, or to a stand-in if the replica is silent or `by_stand_in`
 * is set. A request to the coordinator itself is added to *local. Returns false if no stand-in is left. */
static bool send_one(const step_context *step, uint32_t client, uint32_t slot, bool by_stand_in,
                     uint32_t *local)
{
    leaderless_operation *op = leaderless_op(step, client);
    DLAB_ASSERT(slot < step->p->n);
    leaderless_header header = { .client = client,
                                 .sequence = op->sequence,
                                 .key = op->key,
                                 .phase = (uint8_t)op->phase,
                                 .slot = (uint8_t)slot,
                                 .is_repair = op->value == 0 };
    uint32_t server = leaderless_replica(step->c, op->key, slot);
    if ((by_stand_in || is_silent(step, op->key, slot)) && op->phase != PHASE_DONE) {
        server = next_stand_in(step, op);
        if (server == DLAB_NO_NODE) return false;
        /* A stand-in's reply counts in the replica's place. That keeps the store available, but a later read
         * may miss the write even if r + w > n. */
        DLAB_ASSERT(step->p->sloppy);
        header.stands_in = 1;
        op->stood_in |= leaderless_bit(slot);
    }
    if (leaderless_ranks_by_latency(step) && op->phase == PHASE_QUERY && server != step->node &&
        !header.stands_in)
        dlab_leaderless_quorum_kv_note_fetch(step, client, slot);
    if (server == step->node) *local |= leaderless_bit(slot);
    else if (is_query(op->phase))
        dlab_leaderless_quorum_kv_add_expiry(
            step,
            dlab_send(step->out, server, DLAB_LEADERLESS_QUORUM_KV_FETCH, 0, 0, &header, sizeof header));
    else
        dlab_leaderless_quorum_kv_send_cell(step, server, DLAB_LEADERLESS_QUORUM_KV_STORE, &header,
                                            leaderless_best(op));
    return true;
}

/* --- Phases */

/* Carry out the requests that the coordinator has for itself, without messages. `local` is a set of
 * replicas. */
static void serve_itself(const step_context *step, uint32_t client, uint32_t local)
{
    leaderless_operation *op = leaderless_op(step, client);
    const leaderless_header header = { .client = client, .sequence = op->sequence, .key = op->key };
    const uint32_t phase = op->phase;
    if (local == 0 || (!is_query(phase) && leaderless_drop_if_behind(step))) return;
    if (is_query(phase)) dlab_execute(step->out, 1, 0, false);
    else leaderless_mark_write(step, op->key, leaderless_best(op), op->value == 0);
    for (uint32_t remaining = local; remaining != 0 && !is_query(phase); remaining &= remaining - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(remaining);
        if (slot == own_slot(step, op->key))
            dlab_leaderless_quorum_kv_store_cell(step, op->key, leaderless_best(op), false);
        else dlab_leaderless_quorum_kv_add_hints(step, op->key, leaderless_best(op), leaderless_bit(slot));
    }
    /* A reply can complete the quorum and end the phase, and then the remaining replies are not needed. */
    for (uint32_t remaining = local; remaining != 0 && phase != PHASE_DONE && op->phase == phase;
         remaining &= remaining - 1) {
        leaderless_header reply = header;
        reply.phase = (uint8_t)phase;
        reply.slot = (uint8_t)__builtin_ctz(remaining);
        if (phase == PHASE_STORE &&
            dlab_leaderless_quorum_kv_defer_confirmation(step, step->node, &reply, leaderless_best(op)))
            continue;
        dlab_leaderless_quorum_kv_handle_replica_reply(step, &reply,
                                                       dlab_leaderless_quorum_kv_read_cell(step, op->key));
    }
}

/* Ask more replicas in this phase. */
static void ask_more(const step_context *step, uint32_t client, uint32_t replicas, bool by_stand_in)
{
    leaderless_operation *op = leaderless_op(step, client);
    uint32_t local = 0, unreached = 0;
    DLAB_ASSERT((replicas & ~leaderless_all(step->c)) == 0);
    op->asked |= replicas;
    for (uint32_t remaining = replicas; remaining != 0; remaining &= remaining - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(remaining);
        if (!send_one(step, client, slot, by_stand_in, &local)) unreached |= leaderless_bit(slot);
    }
    /* Nobody takes the write for these replicas, so the coordinator keeps the hints itself. */
    if (unreached != 0 && op->phase == PHASE_STORE) {
        dlab_leaderless_quorum_kv_add_hints(step, op->key, leaderless_best(op), unreached);
        if (step->c->bugs.counts_hints && step->state != NULL)
            local |= unreached; /* a client keeps no hints */
    }
    /* The coordinator answers itself last, because its reply can end the phase. */
    serve_itself(step, client, local);
}

/* Begin a phase: ask the set of `replicas`, and wait until `needed` have replied. Those in `settled` count as
 * having replied already. If `needed` is 0, wait for a quorum of the quorum system. */
static void begin_phase(const step_context *step, uint32_t client, uint32_t phase, uint32_t replicas,
                        uint32_t settled, uint32_t needed)
{
    leaderless_operation *op = leaderless_op(step, client);
    DLAB_ASSERT(needed <= step->p->n && (needed > 0 || step->c->quorums != NULL));
    op->phase = phase;
    /* Each phase needs a quorum of its own: a replica that has shown its copy has not stored the new one. */
    op->answered = op->asked = settled;
    op->stood_in = op->stand_ins_tried = 0;
    op->needed = needed;
    if (phase != PHASE_DONE) arm_replica_timeout(step, client);
    ask_more(step, client, replicas, false);
}

static void begin_store(const step_context *step, uint32_t client)
{
    const dlab_leaderless_quorum_kv_params *settings = step->p;
    begin_phase(step, client, PHASE_STORE,
                dlab_leaderless_quorum_kv_choose_replicas(step, client, PHASE_STORE, settings->write_to_all,
                                                          settings->w),
                0, step->c->quorums != NULL ? 0 : (uint32_t)settings->w);
}

/* Ask replicas for their copies. If some are left over, prepare to hedge. */
static void begin_query(const step_context *step, uint32_t client)
{
    const dlab_leaderless_quorum_kv_params *settings = step->p;
    const uint32_t replicas = dlab_leaderless_quorum_kv_choose_replicas(step, client, PHASE_QUERY,
                                                                        settings->read_from_all, settings->r);
    begin_phase(step, client, PHASE_QUERY, replicas, 0, step->c->quorums != NULL ? 0 : (uint32_t)settings->r);
    if (!leaderless_hedges(step) || replicas == leaderless_all(step->c)) return;
    if (leaderless_op(step, client)->phase != PHASE_QUERY) return; /* its own copy was enough */
    const double delay = dlab_leaderless_quorum_kv_hedge_delay(step);
    if (delay < leaderless_query_timeout(settings))
        dlab_set_timer_for(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HEDGE, client + 1, dlab_ns(delay),
                           dlab_ns(delay));
}

void dlab_leaderless_quorum_kv_hedge(const step_context *step, uint32_t client)
{
    if (!leaderless_remembers(step, client)) return;
    const leaderless_operation *op = leaderless_op(step, client);
    if (op->phase == PHASE_QUERY)
        ask_more(step, client, dlab_leaderless_quorum_kv_choose_another(step, op), false);
}

/* The timestamp that a clock gives a write: the one in the client's request, or this node's wall time. */
static int64_t clock_timestamp(const step_context *step)
{
    const bool is_given =
        step->p->timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_CLIENT && step->client == NULL;
    DLAB_ASSERT(!is_given || step->in->message->kind == DLAB_LEADERLESS_QUORUM_KV_WRITE);
    const int64_t time = is_given ? (int64_t)message_version(step->in->message) : step->in->wall;
    return time != 0 ? time : 1; /* 0 means "never written" */
}

/* Give the client's write this timestamp, and send it to the replicas. */
static void write_at(const step_context *step, uint32_t client, int64_t time)
{
    leaderless_operation *op = leaderless_op(step, client);
    const bool may_be_repeated = step->machine != NULL && isfinite(step->p->retry_timeout);
    if (may_be_repeated && step->p->timestamps != DLAB_LEADERLESS_QUORUM_KV_STAMP_CLIENT)
        time = dlab_leaderless_quorum_kv_keep_timestamp(step, op, time);
    /* A replica would take a cell with value 0 or timestamp 0 for a key that was never written. */
    DLAB_ASSERT(op->value != 0 && time != 0);
    *leaderless_best(op) = (leaderless_cell){ .time = time, .value = op->value };
    if (op->value == LEADERLESS_TOMBSTONE) leaderless_best(op)->since = step->in->wall;
    op->version = (uint64_t)time;
    begin_store(step, client);
}

/* --- Replies */

/* Is the coordinator's own copy among those that have answered? */
static bool counts_itself(const step_context *step, const leaderless_operation *op)
{
    const uint32_t slot = own_slot(step, op->key);
    return slot < step->p->n && (op->answered & leaderless_bit(slot)) != 0;
}

static void reply_to_client(const step_context *step, uint32_t client, bool refused)
{
    const dlab_leaderless_quorum_kv *store = step->c;
    leaderless_operation *op = leaderless_op(step, client);
    const leaderless_cell *best = leaderless_best(op);
    const bool reads = op->value == 0;
    uint32_t body[(sizeof(leaderless_result) / sizeof(uint32_t)) + DLAB_LEADERLESS_QUORUM_KV_WIDTH_MAX];
    leaderless_result result = { .header = { .client = client, .sequence = op->sequence, .key = op->key },
                                 .refused = refused };
    const uint32_t value = leaderless_visible(reads ? best->value : op->value);
    const uint64_t version = reads ? (uint64_t)best->time : op->version;
    if (store->width > 0) {
        result.stale =
            dlab_leaderless_quorum_kv_siblings_read(store, best, body + sizeof result / sizeof *body);
        for (uint32_t i = 0; i < best->count; i++)
            result.siblings += leaderless_sibling_at(store, best, i)->value != LEADERLESS_TOMBSTONE;
    }
    /* A result is given once, and only when the last phase has all the replies that it needs. */
    DLAB_ASSERT(refused || (op->phase != PHASE_DONE && leaderless_size(op->answered) >= op->needed));
    op->phase = PHASE_DONE;
    cancel_replica_timeout(step, client);
    if (reads && leaderless_hedges(step)) dlab_leaderless_quorum_kv_note_read(step, client);
    if (step->client != NULL) {
        const dlab_client_result own_result = { .sequence = op->sequence,
                                                .from = step->client->server,
                                                .failed = refused,
                                                .value = value,
                                                .version = version };
        dlab_client_reply(&store->clients, step->client, &own_result, step->out);
        return;
    }
    if (step->out->counts_work && !refused && counts_itself(step, op)) dlab_answer_after_work(step->out);
    memcpy(body, &result, sizeof result);
    dlab_message *reply = dlab_send(step->out, store->servers + leaderless_client_of(step, client),
                                    DLAB_LEADERLESS_QUORUM_KV_RESULT, value, version, body,
                                    (uint32_t)(sizeof result + store->width * sizeof *body));
    if (reads && !refused) reply->wire += leaderless_value_bytes(store, best);
}

/* The query phase has enough replies. Continue with the write, a write-back or a read repair, or reply. */
static void end_query(const step_context *step, uint32_t client)
{
    leaderless_operation *op = leaderless_op(step, client);
    if (leaderless_hedges(step))
        dlab_cancel_timer_for(step->out, DLAB_LEADERLESS_QUORUM_KV_TIMER_HEDGE, client + 1);
    DLAB_ASSERT(is_query(op->phase) && (op->behind & ~op->answered) == 0);
    if (op->value != 0) {
        /* The query was for a timestamp: the write must win over every value that the replies showed. */
        write_at(step, client, leaderless_best(op)->time + 1);
    } else if (step->p->digest_reads && op->phase == PHASE_QUERY && op->behind != 0) {
        /* Digests show that copies differ, but not which is newer. The data decide anew who is behind. */
        op->behind = 0;
        begin_phase(step, client, PHASE_DATA, op->answered, 0, leaderless_size(op->answered));
    } else if (step->p->write_back && !step->c->bugs.forgets_write_back) {
        /* The newest value may be on one replica only. It reaches a write quorum before the client sees it,
         * so that no later read of an intersecting quorum returns an older one. */
        begin_store(step, client);
    } else if (step->p->read_repair == DLAB_LEADERLESS_QUORUM_KV_REPAIR_BLOCKING && op->behind != 0) {
        /* A repair cannot undo a newer write, because a replica merges the cell into its own copy.
         * Those that have the value are settled, so that none of them confirms for one that is behind. */
        begin_phase(step, client, PHASE_STORE, op->behind, op->answered & ~op->behind,
                    leaderless_size(op->answered));
    } else {
        const uint32_t behind = op->behind;
        reply_to_client(step, client, false);
        if (step->p->read_repair == DLAB_LEADERLESS_QUORUM_KV_REPAIR_ASYNC && behind != 0)
            ask_more(step, client, behind, false);
    }
}

/* Handle a reply from an earlier phase. It may confirm a write, or show that the replica needs a repair. */
static void handle_late_reply(const step_context *step, const leaderless_header *header, bool is_old)
{
    leaderless_operation *op = leaderless_op(step, header->client);
    uint32_t local = 0;
    if (header->phase == PHASE_STORE && op->phase == PHASE_DONE) {
        op->answered |= leaderless_bit(header->slot);
        cancel_replica_timeout(step, header->client);
    }
    if (is_old && header->stands_in == 0 && op->phase == PHASE_DONE && op->value == 0 &&
        step->p->read_repair == DLAB_LEADERLESS_QUORUM_KV_REPAIR_ASYNC)
        (void)send_one(step, header->client, header->slot, false, &local);
    serve_itself(step, header->client, local);
}

void dlab_leaderless_quorum_kv_handle_replica_reply(const step_context *step, const leaderless_header *header,
                                                    const leaderless_cell *cell)
{
    const dlab_leaderless_quorum_kv *store = step->c;
    const uint32_t client = header->client, replica = leaderless_bit(header->slot);
    leaderless_operation *op = leaderless_op(step, client);
    leaderless_cell *best = leaderless_best(op);
    const bool queries = is_query(header->phase),
               is_old = queries && dlab_leaderless_quorum_kv_cell_lacks(store, cell, best);
    DLAB_ASSERT(header->sequence == op->sequence && header->slot < step->p->n);
    if (header->phase == PHASE_QUERY && leaderless_ranks_by_latency(step) && !header->stands_in)
        dlab_leaderless_quorum_kv_note_fetched(step, client, header->slot);
    if (op->phase != header->phase) {
        handle_late_reply(step, header, is_old);
        return;
    }
    /* If this reply brings something new, all replicas that replied before it are behind. */
    if (queries && dlab_leaderless_quorum_kv_cell_merge(store, best, cell)) op->behind = op->answered;
    if (is_old) op->behind |= replica;
    /* Replies are counted by replica, so a duplicate, or a replica and its stand-in, count only once. */
    op->answered |= replica;
    if (leaderless_size(op->answered) < op->needed) return;
    if (op->needed == 0 && !dlab_sets_has(quorums_of(step, op->phase), op->answered)) return;
    if (step->out->scene != NULL && queries == (op->value == 0))
        dlab_leaderless_quorum_kv_show_quorum(step, op);
    if (queries) end_query(step, client);
    else reply_to_client(step, client, false);
}

/* --- Beginning an operation, and timeouts */

/* Are there enough replicas that answer, as far as the coordinator knows? */
static bool has_enough_replicas(const step_context *step, const leaderless_operation *op)
{
    const dlab_leaderless_quorum_kv_params *settings = step->p;
    const bool queries = op->value == 0 || settings->timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM;
    if (step->c->quorums != NULL && !step->c->bugs.counts_hints) {
        const bool stores = op->value != 0 || settings->write_back;
        uint32_t answering = 0;
        for (uint32_t slot = 0; slot < settings->n; slot++)
            if (!is_silent(step, op->key, slot)) answering |= leaderless_bit(slot);
        return (!queries || dlab_sets_has(&step->c->quorums->reads, answering)) &&
               (!stores || dlab_sets_has(&step->c->quorums->writes, answering));
    }
    const int64_t needed = op->value == 0 && !settings->write_back ? settings->r
                           : queries && settings->r > settings->w  ? settings->r
                                                                   : settings->w;
    int64_t available = 0;
    for (uint32_t i = 0; i < settings->n; i++) available += !is_silent(step, op->key, i);
    for (uint32_t i = (uint32_t)settings->n; i < step->c->servers && settings->sloppy; i++)
        available += !is_silent(step, op->key, i);
    return available >= needed || step->c->bugs.counts_hints;
}

/* Add a write as a sibling at the coordinator, then send the whole cell to the other replicas. So a replica
 * that has one of the coordinator's writes also has the earlier ones. */
static void put_sibling(const step_context *step, uint32_t client, const uint32_t *context)
{
    const dlab_leaderless_quorum_kv *store = step->c;
    leaderless_operation *op = leaderless_op(step, client);
    /* A write is numbered by the counts in a server's copy, and a client has none. */
    DLAB_ASSERT(step->state != NULL);
    leaderless_cell *own_copy = leaderless_cell_of(step, op->key);
    uint32_t storage[(sizeof(leaderless_sibling) / sizeof(uint32_t)) + DLAB_LEADERLESS_QUORUM_KV_WIDTH_MAX];
    leaderless_sibling *added = (leaderless_sibling *)(void *)storage;
    const bool by_client = step->p->siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_CLIENTS;
    *added = (leaderless_sibling){ .value = op->value, .writer = by_client ? client : step->node };
    added->number = by_client ? op->sequence : leaderless_seen(own_copy)[step->node] + 1;
    DLAB_ASSERT(context != NULL);
    memcpy(added->read, context, store->width * sizeof *context);
    if (!dlab_leaderless_quorum_kv_siblings_put(step, own_copy, added)) {
        dlab_remark(step->out, DLAB_LEADERLESS_QUORUM_KV_NOTE_REFUSED, op->key, 0);
        reply_to_client(step, client, true);
        return;
    }
    if (op->value == LEADERLESS_TOMBSTONE) own_copy->since = step->in->wall;
    op->version = dot_version(added->writer, added->number);
    memcpy(leaderless_best(op), own_copy, dlab_leaderless_quorum_kv_cell_length(store, own_copy));
    dlab_execute(step->out, 0, 1, false);
    dlab_leaderless_quorum_kv_persist(step, op->key);
    begin_store(step, client);
}

void dlab_leaderless_quorum_kv_begin_operation(const step_context *step, const leaderless_header *header,
                                               uint32_t value, const uint32_t *context)
{
    uint32_t client = header->client;
    if (step->machine != NULL && !dlab_leaderless_quorum_kv_add_operation(step, header, &client)) return;
    leaderless_operation *op = leaderless_op(step, client);
    if (header->sequence <= op->sequence) return; /* a duplicate */
    /* The client's previous operation is overwritten below, so its missing confirmations become hints now. */
    if (isfinite(step->p->replica_timeout) && unconfirmed(op) != 0)
        dlab_leaderless_quorum_kv_add_hints(step, op->key, leaderless_best(op), unconfirmed(op));
    memset(op, 0, sizeof *op + dlab_leaderless_quorum_kv_cell_length(step->c, leaderless_best(op)));
    op->sequence = header->sequence;
    op->key = header->key;
    op->value = value;
    if (!has_enough_replicas(step, op)) reply_to_client(step, client, true);
    else if (value != 0 && step->p->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS)
        put_sibling(step, client, context);
    else if (value != 0 && step->p->timestamps != DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM)
        write_at(step, client, clock_timestamp(step));
    else begin_query(step, client);
}

void dlab_leaderless_quorum_kv_repeat_phase(const step_context *step, uint32_t client)
{
    const leaderless_operation *operation = leaderless_op(step, client);
    ask_more(step, client, leaderless_all(step->c) & ~operation->answered, false);
}

/* Give up a server that has not answered an operation in time, unless heartbeats decide that. */
static void note_silence(const step_context *step, const leaderless_operation *op, uint32_t server)
{
    dlab_server_choice *choice = step->c->clients.choice;
    if (leaderless_has_heartbeats(step->p)) return;
    if (isfinite(step->p->failure_timeout)) {
        /* If the server has sent something else meanwhile, only a message was lost. */
        DLAB_ASSERT(step->machine != NULL);
        if (step->in->now - step->machine->heard_at[server] < dlab_ns(step->p->failure_timeout)) return;
    }
    if (step->state != NULL) {
        if (leaderless_silent(step)[server] == 0) leaderless_silent(step)[server] = step->in->now;
        dlab_leaderless_quorum_kv_schedule_handoff(step);
    } else if (dlab_server_choice_has_begun(choice)) {
        const int64_t asked_at = dlab_world_now(choice->world) - dlab_ns(timeout_of(step, op));
        dlab_server_failed(choice, step->node - step->c->servers, server, asked_at);
    }
}

void dlab_leaderless_quorum_kv_replica_timeout(const step_context *step, uint32_t client)
{
    if (!leaderless_remembers(step, client)) return;
    leaderless_operation *op = leaderless_op(step, client);
    uint32_t missing = op->phase == PHASE_DONE ? unconfirmed(op) : op->asked & ~op->answered;
    if (leaderless_has_commit_log(step))
        missing &= ~leaderless_bit(own_slot(step, op->key)); /* the coordinator's own disk is just slow */
    const uint32_t unasked = op->phase == PHASE_DONE ? 0 : leaderless_all(step->c) & ~op->asked;
    /* Mark the replicas that did not answer as silent, except where the request went to a stand-in
     * instead. */
    for (uint32_t remaining = missing & ~op->stood_in; remaining != 0; remaining &= remaining - 1)
        note_silence(step, op, leaderless_replica(step->c, op->key, (uint32_t)__builtin_ctz(remaining)));
    if (op->phase == PHASE_DONE || (op->phase == PHASE_STORE && !step->p->sloppy)) {
        dlab_leaderless_quorum_kv_add_hints(step, op->key, leaderless_best(op), missing);
        if (step->c->bugs.counts_hints && op->phase == PHASE_STORE && step->state != NULL)
            serve_itself(step, client, missing);
    }
    if (op->phase == PHASE_DONE) return;
    const bool asks_again = unasked != 0 || (step->p->sloppy && missing != 0);
    if (asks_again) arm_replica_timeout(step, client);
    const uint32_t phase = op->phase;
    if (unasked != 0) ask_more(step, client, unasked, false);
    /* Asking the others can end the phase at once, if the coordinator is one of them. */
    if (step->p->sloppy && op->phase == phase) ask_more(step, client, missing, true);
}

/* See monitor.h. Compares each reply with the acknowledged writes, and samples the replicas. */
#include "models/replication/leaderless_quorum_kv/monitor.h"

#include <distlab/vocabulary.h>

#include "components/quorum_sets/quorum_rule.h"
#include "engine/protocol/trial_series.h"
#include "engine/sim/machines.h"
#include "models/replication/leaderless_quorum_kv/internal.h"

enum { EVENT_SAMPLE = DLAB_EVENT_MODEL, EVENT_COUNT_LOST };
enum { KEYS_RECOUNTED_MAX = 1000 };

#define METRIC(m, ...) DLAB_FIELD(dlab_leaderless_quorum_kv_metrics, m, __VA_ARGS__)
const dlab_field dlab_leaderless_quorum_kv_metric_fields[] = {
    METRIC(stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",
           .doc = "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                  "they began. Reads without such a write do not count."),
    METRIC(lost, DLAB_COUNTED, .label = "Lost writes",
           .doc = "Number of acknowledged writes that no read can return: an older write has the newer "
                  "version, or crashes "
                  "took them from all servers that had them."),
    METRIC(staleness, .unit = "s", .display = "ms", .max = INFINITY, .label = "Staleness of reads",
           .doc = "How long the value that a read returned had been out of date when the read began: since "
                  "the first newer write was acknowledged. 0 if it was up to date."),
    METRIC(divergent_fraction, DLAB_MEASURED_SHARE, .label = "Share of divergent keys",
           .doc = "Fraction of keys whose running replicas differ, over time."),
    METRIC(divergent_keys, DLAB_COUNTED, .label = "Divergent keys at the end",
           .doc = "Number of keys whose running replicas differ at the end."),
    METRIC(hints, DLAB_COUNTED, .label = "Hints stored",
           .doc =
               "Hints kept for replicas that did not answer. One stands for all writes of a key until it is "
               "handed over."),
    METRIC(resurrected, DLAB_COUNTED, .label = "Undone deletes",
           .doc = "Deletes that were undone: after gc_grace a read returned an older value."),
    METRIC(siblings, .max = INFINITY, .label = "Siblings per reply",
           .doc = "Number of values that a reply returns, where siblings are kept."),
    METRIC(false_siblings, DLAB_MEASURED_SHARE,
           .doc = "Share of the returned siblings that another one had replaced: its client had read them."),
    DLAB_END,
};

#define COLUMN(m, ...) DLAB_FIELD(leaderless_replicas_row, m, __VA_ARGS__)
static const dlab_field replicas_columns[] = {
    COLUMN(time, .unit = "s", .max = INFINITY, .doc = "When."),
    COLUMN(divergent, .max = INFINITY, .label = "Divergent keys",
           .doc = "Keys whose running replicas differ."),
    COLUMN(hints, .max = INFINITY, .label = "Waiting hints",
           .doc = "Hints that wait for a replica to answer again."),
    COLUMN(tombstones, .max = INFINITY, .doc = "Deleted keys that running replicas remember, each counted."),
    COLUMN(siblings, .max = INFINITY, .label = "Most siblings of a key", .doc = "Most siblings of a key."),
    COLUMN(suspected, .max = INFINITY, .label = "Servers taken for down",
           .doc = "Servers that some running server takes for down. What clients believe does not count."),
    DLAB_END,
};
#undef COLUMN
#define COLUMN(m, ...) DLAB_FIELD(dlab_leaderless_quorum_kv_visibility, m, __VA_ARGS__)
static const dlab_field visibility_columns[] = {
    COLUMN(age, .unit = "s", .display = "ms", .max = INFINITY, .label = "Time since the last write",
           .doc =
               "Time from the acknowledgement of the last write to the start of the read: at least this, and "
               "less than that of the next row."),
    COLUMN(reads, .max = INFINITY, .doc = "Number of reads."),
    COLUMN(consistent, .max = INFINITY, .label = "Up-to-date reads",
           .doc = "Number of them that returned this write or a newer one."),
    DLAB_END,
};
const dlab_table dlab_leaderless_quorum_kv_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_HISTORY_TABLE,
    { .name = "replicas",
      .doc = "The replicas over time.",
      .columns = replicas_columns,
      .row_size = sizeof(leaderless_replicas_row),
      .series = true },
    { .name = "visibility",
      .doc = "How soon reads see the last write.",
      .columns = visibility_columns,
      .row_size = sizeof(dlab_leaderless_quorum_kv_visibility),
      .keys = 1 },
    DLAB_THROUGHPUT_TABLE,
    { .name = NULL },
};

int dlab_leaderless_quorum_kv_monitor_open(dlab_leaderless_quorum_kv_monitor *monitor, bool crashes,
                                           dlab_ctx *ctx)
{
    const size_t keys = monitor->kv->clients.keys, clients = monitor->kv->clients.clients + 1;
    monitor->ctx = ctx;
    monitor->latest = dlab_alloc(ctx, keys, sizeof *monitor->latest);
    monitor->newest = dlab_alloc(ctx, keys, sizeof *monitor->newest);
    monitor->undone = dlab_alloc(ctx, keys, sizeof *monitor->undone);
    monitor->newest_at_start = dlab_alloc(ctx, clients, sizeof *monitor->newest_at_start);
    monitor->invoked = dlab_alloc(ctx, clients, sizeof *monitor->invoked);
    if (crashes) monitor->last = dlab_alloc(ctx, keys, sizeof *monitor->last);
    for (int i = 1; i < DLAB_LEADERLESS_QUORUM_KV_AGES; i++)
        monitor->ages[i] = dlab_ns(1e-4 * pow(10, (i - 1) / 4.));
    return ctx->err.code ? ctx->err.code
                         : dlab_leaderless_quorum_kv_replicas_open(&monitor->replicas, monitor->kv, ctx);
}

void dlab_leaderless_quorum_kv_monitor_close(dlab_leaderless_quorum_kv_monitor *monitor)
{
    dlab_rows_free(&monitor->chains, monitor->ctx->arena.memory);
    dlab_rows_free(&monitor->acked, monitor->ctx->arena.memory);
}

int dlab_leaderless_quorum_kv_monitor_begin(void *monitor, dlab_world *world)
{
    const dlab_leaderless_quorum_kv_monitor *self = monitor;
    if (leaderless_drops_late_messages(&self->kv->p))
        dlab_world_skip_expired(world, dlab_leaderless_quorum_kv_is_expired);
    return isfinite(self->sample_interval) ? dlab_world_at(world, 0, EVENT_SAMPLE, 0, 0, 0) : DLAB_OK;
}

void dlab_leaderless_quorum_kv_monitor_measure_from(void *monitor, dlab_world *world, int64_t from)
{
    (void)world;
    ((dlab_leaderless_quorum_kv_monitor *)monitor)->from = from;
}

void dlab_leaderless_quorum_kv_monitor_measured(void *monitor, dlab_world *world, int64_t end)
{
    (void)world;
    (void)end;
    ((dlab_leaderless_quorum_kv_monitor *)monitor)->over = true;
}

/* --- Reads and writes */

/* A reply: its version and value, and with siblings its version vector. */
typedef struct answer {
    uint64_t version;
    uint32_t value;
    const uint32_t *seen; /* NULL: the last writer wins */
} answer;

/* Return the rank that breaks a tie of timestamps: a delete (value 0) wins, then the higher value. */
static uint32_t rank(uint32_t value) { return value == 0 ? LEADERLESS_TOMBSTONE : value; }

/* Does this reply lack the write? It does if it is older, or if its version vector does not cover it. */
static bool misses(const answer *reply, const dlab_leaderless_quorum_kv_write *write)
{
    if (write->time == 0) return false;
    if (reply->seen != NULL) return reply->seen[dot_writer(write->version)] < dot_number(write->version);
    if (write->version != reply->version)
        return leaderless_is_later((int64_t)write->version, (int64_t)reply->version);
    return rank(write->value) > rank(reply->value);
}

static bool is_stale(const answer *reply, const dlab_leaderless_quorum_kv_write *last)
{
    const bool is_gone = last->value == 0 && reply->value == 0; /* its tombstone may have expired */
    return !is_gone && misses(reply, last);
}

static answer answer_of(const dlab_leaderless_quorum_kv *store, const leaderless_cell *cell)
{
    return (answer){ .version = (uint64_t)cell->time,
                     .value = leaderless_visible(cell->value),
                     .seen = store->width > 0 ? leaderless_seen(cell) : NULL };
}

bool dlab_leaderless_quorum_kv_is_outdated(const dlab_leaderless_quorum_kv_monitor *monitor, uint32_t key,
                                           const leaderless_cell *cell)
{
    const answer copy = answer_of(monitor->kv, cell);
    return is_stale(&copy, &monitor->newest[key]);
}

static leaderless_chained *chain_row(const dlab_leaderless_quorum_kv_monitor *monitor, uint32_t link)
{
    return &monitor->chains.rows[link - 1];
}

/* Return the earliest acknowledgement time among the writes that this read missed, but at most `begun`. */
static int64_t outdated_since(const dlab_leaderless_quorum_kv_monitor *monitor, uint32_t key,
                              const answer *reply, int64_t begun)
{
    int64_t since = begun;
    for (uint32_t last = monitor->latest[key]; last != 0; last = chain_row(monitor, last)->next_chain) {
        const leaderless_chained *first = chain_row(monitor, last);
        if (!misses(reply, &first->write)) continue;
        while (first->before != 0 && misses(reply, &chain_row(monitor, first->before)->write))
            first =
                chain_row(monitor, misses(reply, &chain_row(monitor, first->jump)->write) ? first->jump
                                                                                          : first->before);
        if (first->write.time < since) since = first->write.time;
    }
    return since;
}

static uint32_t age_class_of(const dlab_leaderless_quorum_kv_monitor *monitor, int64_t ns)
{
    uint32_t i = 0;
    while (i + 1 < DLAB_LEADERLESS_QUORUM_KV_AGES && ns >= monitor->ages[i + 1]) i++;
    return i;
}

/* Was the client's operation due after the measurement? */
static bool is_late(const dlab_leaderless_quorum_kv_monitor *monitor, uint32_t client)
{
    return monitor->over && monitor->trial->watch.invoked[client] > monitor->trial->watch.until;
}

static void count_read(dlab_leaderless_quorum_kv_monitor *monitor, const dlab_world *world, uint32_t key,
                       uint32_t client, const answer *reply)
{
    const dlab_leaderless_quorum_kv_write *last = &monitor->newest_at_start[client];
    const int64_t begun = monitor->invoked[client];
    if (last->time == 0) return;
    const bool stale = is_stale(reply, last);
    const uint32_t age = age_class_of(monitor, begun - last->time);
    if (stale && last->value == 0 && begun - last->time >= monitor->kv->grace_ns &&
        monitor->undone[key] != last->version) {
        monitor->undone[key] = last->version;
        monitor->m->resurrected++;
    }
    if (is_late(monitor, client)) return;
    if (dlab_recording(monitor->ctx) && stale)
        dlab_leaderless_quorum_kv_show_stale(world, client, key, reply->value, last->value);
    dlab_ratio_add(&monitor->m->stale_fraction, stale, 1);
    dlab_histogram_record(&monitor->m->staleness,
                          stale ? begun - outdated_since(monitor, key, reply, begun) : 0);
    monitor->reads[age]++;
    monitor->fresh[age] += !stale;
}

static void count_siblings(dlab_leaderless_quorum_kv_monitor *monitor, dlab_world *world, uint32_t client,
                           const leaderless_reader *reader)
{
    const int32_t policy = monitor->kv->p.siblings_policy;
    const bool exact =
        policy == DLAB_LEADERLESS_QUORUM_KV_DVV || policy == DLAB_LEADERLESS_QUORUM_KV_VV_CLIENTS;
    if (reader->siblings == 0) return;
    if (exact && !monitor->forgets && reader->stale > 0)
        dlab_world_break(world, DLAB_LEADERLESS_QUORUM_KV_VERSIONS_EXACT);
    if (is_late(monitor, client)) return;
    dlab_histogram_record(&monitor->m->siblings, reader->siblings);
    monitor->m->false_siblings.num += reader->stale;
    monitor->m->false_siblings.den += reader->siblings;
}

/* Keep an acknowledged write, so that count_lost can look for it after a crash. */
static int remember_acknowledged(dlab_leaderless_quorum_kv_monitor *monitor, uint32_t key,
                                 const dlab_leaderless_quorum_kv_write *write)
{
    if (monitor->last == NULL || write->time < monitor->from) return DLAB_OK;
    const leaderless_acked_write row = { .version = write->version,
                                         .value = write->value,
                                         .before = monitor->last[key] };
    if (dlab_rows_push(&monitor->acked, monitor->ctx->arena.memory, &monitor->ctx->err, row))
        return monitor->ctx->err.code;
    monitor->last[key] = (uint32_t)monitor->acked.count;
    return DLAB_OK;
}

/* Is the write newer than the last one of its chain? */
static bool extends_chain(bool siblings, const dlab_leaderless_quorum_kv_write *write,
                          const dlab_leaderless_quorum_kv_write *last)
{
    if (siblings) return dot_number(write->version) > dot_number(last->version);
    return misses(&(answer){ .version = last->version, .value = last->value }, write);
}

/* Append a write to its chain, unless the chain has a newer one. The `jump` links form a skip structure:
 * after two jumps of equal length, the new row gets a jump across both. */
static int add_to_chain(dlab_leaderless_quorum_kv_monitor *monitor, uint32_t key,
                        const dlab_leaderless_quorum_kv_write *write)
{
    const bool siblings = monitor->kv->width > 0;
    if (dlab_rows_reserve(&monitor->chains, 1, monitor->ctx->arena.memory, &monitor->ctx->err))
        return monitor->ctx->err.code;
    uint32_t *last = &monitor->latest[key];
    while (siblings && *last != 0 &&
           dot_writer(chain_row(monitor, *last)->write.version) != dot_writer(write->version))
        last = &chain_row(monitor, *last)->next_chain;
    leaderless_chained row = { .write = *write,
                               .before = *last,
                               .jump = (uint32_t)monitor->chains.count + 1 };
    if (*last != 0) {
        const leaderless_chained *before = chain_row(monitor, *last), *far = chain_row(monitor, before->jump);
        if (!extends_chain(siblings, write, &before->write)) return DLAB_OK;
        const bool equal =
            before->length - far->length == far->length - chain_row(monitor, far->jump)->length;
        row.jump = equal ? far->jump : *last;
        row.length = before->length + 1;
        row.next_chain = before->next_chain;
    }
    monitor->chains.rows[monitor->chains.count++] = row;
    *last = (uint32_t)monitor->chains.count;
    return DLAB_OK;
}

static int record_reply(dlab_leaderless_quorum_kv_monitor *monitor, dlab_world *world, uint32_t client,
                        const dlab_client *client_state)
{
    const int64_t now = dlab_world_now(world);
    const dlab_leaderless_quorum_kv *store = monitor->kv;
    const leaderless_reader *reader = leaderless_reader_of(store, client_state);
    const uint32_t *seen = store->width > 0 ? leaderless_context(store, client_state) : NULL;
    const answer reply = { .version = client_state->version,
                           .value = (uint32_t)client_state->answer,
                           .seen = seen };
    dlab_leaderless_quorum_kv_write *newest = &monitor->newest[client_state->key];
    const bool measured = now >= monitor->from;
    if (measured && seen != NULL) count_siblings(monitor, world, client, reader);
    if (client_state->kind == DLAB_CLIENT_READ) {
        if (measured) count_read(monitor, world, client_state->key, client, &reply);
        if (dlab_recording(monitor->ctx))
            dlab_leaderless_quorum_kv_show_reply(
                monitor, world, client,
                is_stale(&reply, &monitor->newest_at_start[client]) ? "outdated" : "current");
        return DLAB_OK;
    }
    const dlab_leaderless_quorum_kv_write write = { .time = now,
                                                    .version = client_state->version,
                                                    .value = (uint32_t)client_state->value };
    if (seen != NULL || misses(&(answer){ .version = newest->version, .value = newest->value }, &write) ||
        newest->time == 0)
        *newest = write;
    if (dlab_recording(monitor->ctx)) dlab_leaderless_quorum_kv_show_reply(monitor, world, client, "saved");
    if (add_to_chain(monitor, client_state->key, &write)) return monitor->ctx->err.code;
    if (seen != NULL || !misses(&reply, &monitor->newest_at_start[client]))
        return is_late(monitor, client) ? DLAB_OK : remember_acknowledged(monitor, client_state->key, &write);
    /* A write acknowledged before this one began has a newer version, so this one is lost. */
    monitor->m->lost += measured && !is_late(monitor, client);
    dlab_trial_undo(monitor->trial, write.value);
    return DLAB_OK;
}

/* --- Writes lost in crashes */

/* Is this write, or a newer one, held by a replica or by a server with a hint? A crashed server holds what
 * its disk has. */
static bool is_kept(const dlab_leaderless_quorum_kv *store, const dlab_world *world, uint32_t key,
                    const dlab_leaderless_quorum_kv_write *write)
{
    for (uint32_t i = 0; i < store->servers; i++) {
        const leaderless_cell *cell = leaderless_cell_at(store, world, i, key);
        const answer copy = answer_of(store, cell);
        const bool counts = leaderless_slot(store, key, i) < store->p.n ||
                            leaderless_hints_at(store, world, i)[key].owed != 0;
        if (counts && cell->value != 0 && !misses(&copy, write)) return true;
    }
    return false;
}

/* Count the acknowledged writes that no server holds, newest first. Writes are acknowledged almost in the
 * order of their versions, so the search of a key stops after a few that survive. */
static int count_lost(dlab_leaderless_quorum_kv_monitor *monitor, const dlab_world *world)
{
    enum { SURVIVORS_TO_STOP = 8 };
    const dlab_leaderless_quorum_kv *store = monitor->kv;
    uint64_t work = 0;
    for (uint32_t key = 0; monitor->last != NULL && key < store->clients.keys; key++) {
        const dlab_leaderless_quorum_kv_write *newest = &monitor->newest[key];
        const bool has_expired =
            newest->value == 0 && dlab_world_now(world) - newest->time >= store->grace_ns;
        uint32_t kept = 0;
        for (uint32_t row = has_expired ? 0 : monitor->last[key]; row != 0 && kept < SURVIVORS_TO_STOP;
             work += store->servers) {
            leaderless_acked_write *acked = &monitor->acked.rows[row - 1];
            row = acked->before;
            if (acked->lost) continue;
            acked->lost = !is_kept(store, world, key,
                                   &(dlab_leaderless_quorum_kv_write){ 1, acked->version, acked->value });
            kept += !acked->lost;
            monitor->m->lost += acked->lost;
            if (acked->lost) dlab_trial_undo(monitor->trial, acked->value);
        }
    }
    return dlab_step(monitor->ctx, work / 32 + 1);
}

bool dlab_leaderless_quorum_kv_monitor_after(void *monitor_, dlab_world *world)
{
    dlab_leaderless_quorum_kv_monitor *monitor = monitor_;
    uint32_t running = 0;
    for (uint32_t server = 0; server < monitor->kv->servers; server++) running += world->running[server];
    if (running < monitor->running) {
        /* Count the lost writes only after two round trips, because copies in flight may still save a
         * write. */
        const int64_t landed = dlab_world_later(world, dlab_ns(2 * monitor->round_trip));
        (void)dlab_world_at(world, landed, EVENT_COUNT_LOST, 0, 0, 0);
    }
    monitor->running = running;
    return false;
}

int dlab_leaderless_quorum_kv_monitor_output(void *monitor, dlab_world *world, uint32_t node,
                                             const dlab_output *output)
{
    dlab_leaderless_quorum_kv_monitor *self = monitor;
    const uint32_t client = node - self->kv->servers;
    const dlab_client *client_state = dlab_world_state(world, node);
    const int64_t now = dlab_world_now(world);
    if (output->kind != DLAB_NOTE) return DLAB_OK;
    switch (output->message.kind) {
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_INVOKE:
        self->invoked[client] = now;
        self->newest_at_start[client] = self->newest[client_state->key];
        break;
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_ANSWERED:
        self->completed_since_sample += !client_state->failed;
        if (!client_state->failed) return record_reply(self, world, client, client_state);
        if (dlab_recording(self->ctx)) dlab_leaderless_quorum_kv_show_reply(self, world, client, "refused");
        break;
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_GAVE_UP:
        if (dlab_recording(self->ctx)) dlab_leaderless_quorum_kv_show_reply(self, world, client, "timeout");
        break;
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_HINT: self->m->hints += !self->over; break;
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_TAKES:
        dlab_trial_first_effect(self->trial, note_value(&output->message));
        break;
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_BACK: return count_lost(self, world);
    case DLAB_LEADERLESS_QUORUM_KV_NOTE_LOST: self->m->lost += now >= self->from && !self->over; break;
    default: break;
    }
    return DLAB_OK;
}

/* --- Replicas */

int dlab_leaderless_quorum_kv_monitor_event(void *monitor, dlab_world *world, const dlab_event *event)
{
    dlab_leaderless_quorum_kv_monitor *self = monitor;
    const leaderless_replicas_row *row = &self->replicas.row;
    if (event->kind == EVENT_COUNT_LOST) return count_lost(self, world);
    if (dlab_leaderless_quorum_kv_replicas_sample(&self->replicas, self->kv, world) ||
        dlab_emit(self->ctx, DLAB_LEADERLESS_QUORUM_KV_REPLICAS_TABLE, row))
        return self->ctx->err.code;
    if (dlab_recording(self->ctx))
        dlab_scene_value(self->ctx->scene, event->time, DLAB_NOBODY, "divergent", (double)row->divergent);
    if (event->time >= self->from && !self->over) {
        self->m->divergent_fraction.num += (double)row->divergent;
        self->m->divergent_fraction.den += self->kv->clients.keys;
    }
    if (!self->over && dlab_emit_throughput(world, DLAB_LEADERLESS_QUORUM_KV_OPERATIONS_TABLE,
                                            self->sample_interval, &self->completed_since_sample))
        return self->ctx->err.code;
    return dlab_world_at(world, event->time + dlab_ns(self->sample_interval), EVENT_SAMPLE, 0, 0, 0);
}

/* Do enough replicas of a key run for a read? */
static bool is_readable(const dlab_leaderless_quorum_kv *store, const dlab_world *world, uint32_t key)
{
    uint32_t running = 0;
    for (uint32_t slot = 0; slot < store->p.n; slot++)
        if (world->running[leaderless_replica(store, key, slot)]) running |= leaderless_bit(slot);
    if (store->quorums != NULL) return dlab_sets_has(&store->quorums->reads, running);
    return store->p.sloppy || leaderless_size(running) >= store->p.r;
}

/* Warn of acknowledged writes that only crashed servers have, while others go on without them. */
static void warn_of_stranded_writes(const dlab_leaderless_quorum_kv_monitor *monitor, const dlab_world *world)
{
    const dlab_leaderless_quorum_kv *store = monitor->kv;
    uint32_t crashed = 0;
    for (uint32_t server = 0; server < store->servers; server++)
        crashed += world->nodes[server].status == DLAB_NODE_DOWN;
    if (crashed == 0 || crashed == store->servers) return;
    uint32_t stranded = 0;
    for (uint32_t key = 0; key < store->clients.keys; key++) {
        const dlab_leaderless_quorum_kv_write *newest = &monitor->newest[key];
        if (newest->time == 0 || !is_readable(store, world, key) || !is_kept(store, world, key, newest))
            continue;
        bool is_served = false;
        for (uint32_t server = 0; server < store->servers && !is_served; server++) {
            const answer copy = answer_of(store, leaderless_cell_at(store, world, server, key));
            is_served = world->nodes[server].status != DLAB_NODE_DOWN && !misses(&copy, newest);
        }
        stranded += !is_served;
    }
    dlab_happened(monitor->ctx, "w", stranded > 0,
                  "lost leaves out acknowledged writes of %u keys that only crashed machines have: give the "
                  "crash disk=lost if they never return",
                  stranded);
}

int dlab_leaderless_quorum_kv_monitor_end(dlab_leaderless_quorum_kv_monitor *x, dlab_world *world)
{
    warn_of_stranded_writes(x, world);
    if (count_lost(x, world) || dlab_leaderless_quorum_kv_replicas_sample(&x->replicas, x->kv, world))
        return x->ctx->err.code;
    const leaderless_replicas_row row = x->replicas.row;
    x->m->divergent_keys = row.divergent;
    /* If there are few keys, count everything again to verify the incremental counts. */
    if (x->kv->clients.keys <= KEYS_RECOUNTED_MAX &&
        (dlab_leaderless_quorum_kv_replicas_recount(&x->replicas, x->kv, world) ||
         DLAB_CHECK(&x->ctx->err, row.divergent == x->replicas.row.divergent &&
                                      row.hints == x->replicas.row.hints &&
                                      row.tombstones == x->replicas.row.tombstones &&
                                      row.siblings == x->replicas.row.siblings)))
        return x->ctx->err.code;
    for (uint32_t i = 0; i < DLAB_LEADERLESS_QUORUM_KV_AGES; i++) {
        const dlab_leaderless_quorum_kv_visibility seen = { .age = (double)x->ages[i] * 1e-9,
                                                            .reads = (int64_t)x->reads[i],
                                                            .consistent = (int64_t)x->fresh[i] };
        if (dlab_emit(x->ctx, DLAB_LEADERLESS_QUORUM_KV_VISIBILITY_TABLE, &seen)) return x->ctx->err.code;
    }
    return DLAB_OK;
}

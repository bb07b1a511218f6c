/* See monitor.h. Issues the users' operations, measures the replicas' size, and counts lost operations. */
#include <math.h>
#include <stdlib.h>

#include <distlab/vocabulary.h>

#include "engine/containers/bisect.h"
#include "engine/frame/load_changes.h"
#include "engine/scene/scene.h"
#include "models/replication/crdt_replica/monitor.h"

enum { EVENT_ASK = DLAB_EVENT_MODEL };

const dlab_field dlab_crdt_user_fields[] = {
    DLAB_FIELD(dlab_crdt_users, ops, .dflt = 200, .min = 1, .max = DLAB_CRDT_OPS_MAX, .low = 10, .high = 2000,
               .log_scale = true, .group = "Users", .label = "Operations",
               .doc = "Number of operations of all users together."),
    DLAB_FIELD(dlab_crdt_users, write_rate, DLAB_RATE, .dflt = 10, .low = 1, .high = 100, .log_scale = true,
               .label = "Write rate per replica",
               .doc = "Operations per second of the users of each replica."),
    DLAB_FIELD(dlab_crdt_users, remove_fraction, .is_assumption = true, DLAB_SHARE, .dflt = 0.3, .low = 0,
               .high = 0.5, .label = "Share of removals",
               .doc = "Fraction of operations that remove an element, or decrement a counter. Users remove "
                      "only what they see."),
    DLAB_FIELD(dlab_crdt_users, keys, .dflt = 20, .min = 1, .max = 1000000, .low = 1, .high = 1000,
               .log_scale = true, .label = "Distinct elements",
               .doc = "Number of different elements or values."),
    DLAB_FIELD(dlab_crdt_users, zipf, DLAB_ZIPF, .dflt = 0, .label = "Key skew (Zipf exponent)",
               .doc =
                   "Skew of the popularity of elements: the k-th most popular one has a share proportional "
                   "to k^-zipf. 0: all alike."),
    DLAB_END,
};

const dlab_field dlab_crdt_metric_fields[] = {
    DLAB_FIELD(dlab_crdt_metrics, metadata_bytes, .unit = "byte", .max = INFINITY,
               .label = "Metadata per replica",
               .doc = "Bytes that a replica keeps at the end besides the elements that users see."),
    DLAB_FIELD(dlab_crdt_metrics, state_bytes, .unit = "byte", .max = INFINITY, .label = "State per replica",
               .doc = "Bytes that a replica keeps at the end."),
    DLAB_FIELD(dlab_crdt_metrics, entries, .max = INFINITY, .label = "Entries per replica",
               .doc = "Number of entries in a replica at the end, tombstones included."),
    DLAB_FIELD(dlab_crdt_metrics, tombstones, .max = INFINITY,
               .doc = "Number of entries that are kept although they were removed."),
    DLAB_FIELD(dlab_crdt_metrics, lost_adds, DLAB_COUNTED, .label = "Lost additions and writes",
               .doc = "Additions and writes that are not visible at the end, though nobody who saw them "
                      "removed or replaced them."),
    DLAB_FIELD(dlab_crdt_metrics, lost_removes, DLAB_COUNTED, .label = "Lost removals",
               .doc = "Removals of elements that are visible at the end, though nobody who saw the removal "
                      "added them again. A type that cannot remove loses all; a bounded_counter those that a "
                      "replica refuses for want of rights although it sees some stock."),
    DLAB_FIELD(dlab_crdt_metrics, oversold, DLAB_COUNTED, .label = "Oversold items",
               .doc = "How far a pn_counter fell below 0 because replicas took the same items."),
    DLAB_FIELD(dlab_crdt_metrics, lost_fraction, DLAB_MEASURED_SHARE, .label = "Lost operations",
               .doc = "Fraction of operations that were lost in one of these ways."),
    DLAB_FIELD(dlab_crdt_metrics, convergence_time, DLAB_MEASURED_TIME,
               .doc = "Time from the last operation until all replicas have all operations; NaN if that did "
                      "not happen within `heal_time`."),
    DLAB_FIELD(dlab_crdt_metrics, messages, DLAB_COUNTED, .label = "Messages sent",
               .doc = "Messages sent, including lost ones."),
    DLAB_FIELD(dlab_crdt_metrics, bytes, .unit = "byte", .max = INFINITY, .label = "Data sent",
               .doc = "Bytes sent."),
    DLAB_END,
};

typedef struct growth_row {
    double time, operations, entries, tombstones, state_bytes, metadata_bytes;
} growth_row;
static const dlab_field growth_columns[] = {
    DLAB_FIELD(growth_row, time, .unit = "s", .max = INFINITY, .doc = "Time."),
    DLAB_FIELD(growth_row, operations, .max = INFINITY, .label = "Operations so far",
               .doc = "Number of operations so far."),
    DLAB_FIELD(growth_row, entries, .max = INFINITY, .label = "Entries per replica",
               .doc = "Entries of a replica, tombstones included."),
    DLAB_FIELD(growth_row, tombstones, .max = INFINITY, .doc = "Removed entries that it keeps."),
    DLAB_FIELD(growth_row, state_bytes, .unit = "byte", .max = INFINITY, .label = "State per replica",
               .doc = "Bytes that it keeps."),
    DLAB_FIELD(growth_row, metadata_bytes, .unit = "byte", .max = INFINITY, .label = "Metadata per replica",
               .doc = "Bytes besides the elements that users see."),
    DLAB_END,
};

typedef struct content_row {
    int64_t position, element, replica, count;
} content_row;
static const dlab_field content_columns[] = {
    DLAB_FIELD(content_row, position, .max = INFINITY, .doc = "Place in the order in which users read."),
    DLAB_FIELD(content_row, element, .max = INFINITY, .doc = "The element, value or character."),
    DLAB_FIELD(content_row, replica, .min = -1, .max = INFINITY,
               .doc = "Replica whose user added it; -1: the type does not know."),
    DLAB_FIELD(content_row, count, .max = INFINITY, .doc = "Counters: how often it was counted; else 1."),
    DLAB_END,
};

const dlab_table dlab_crdt_tables[] = {
    DLAB_TRACE_TABLE,
    { .name = "growth",
      .doc = "Size of a replica (mean of all) after each operation.",
      .columns = growth_columns,
      .row_size = sizeof(growth_row),
      .series = true },
    { .name = "content",
      .doc = "What the users of replica 0 see at the end.",
      .columns = content_columns,
      .row_size = sizeof(content_row) },
    { .name = NULL },
};

/* --- Users */

static double gap(const dlab_crdt_users *users, const dlab_crdt_system *config, dlab_rng *rng)
{
    return dlab_rng_exponential(rng) / (users->write_rate * (double)config->replicas);
}

double dlab_crdt_last_time(const dlab_crdt_users *users, const dlab_crdt_system *config, dlab_ctx *ctx)
{
    dlab_rng rng;
    int64_t at = 0;
    dlab_stream(ctx, &rng, dlab_purpose_of("replication.crdt.gaps"), 0);
    for (int64_t k = 0; k < users->ops; k++)
        at = dlab_later(at, dlab_load_gap(ctx, at, dlab_ns(gap(users, config, &rng))));
    return dlab_seconds(at);
}

static int schedule_next(dlab_crdt_monitor *monitor, dlab_world *world)
{
    if (monitor->asked == monitor->users->ops) return DLAB_OK;
    const int64_t wait = dlab_load_gap(world->ctx, dlab_world_now(world),
                                       dlab_ns(gap(monitor->users, monitor->system, &monitor->gaps)));
    return dlab_world_at(world, dlab_world_later(world, wait), EVENT_ASK, 0, 0, 0);
}

int dlab_crdt_monitor_open(dlab_crdt_monitor *monitor, dlab_ctx *ctx)
{
    dlab_stream(ctx, &monitor->gaps, dlab_purpose_of("replication.crdt.gaps"), 0);
    monitor->intents = dlab_alloc(ctx, (size_t)monitor->users->ops, sizeof *monitor->intents);
    monitor->metrics->convergence_time = NAN;
    if (ctx->err.code) return ctx->err.code;
    return dlab_zipf_init(&monitor->popularity, monitor->users->keys, monitor->users->zipf, &ctx->err);
}

int dlab_crdt_monitor_begin(void *arg, dlab_world *world)
{
    if (dlab_recording(world->ctx)) dlab_crdt_show_agreement(arg, world);
    return schedule_next(arg, world);
}

/* The current size of a replica, averaged over all replicas. */
static growth_row size_now(const dlab_crdt_monitor *monitor, const dlab_world *world)
{
    const dlab_crdt_system *config = monitor->system;
    const double replicas = (double)config->replicas;
    double entries = 0, tombstones = 0, bytes = 0, payload = 0;
    for (uint32_t replica = 0; replica < config->replicas; replica++) {
        const dlab_crdt *crdt = dlab_world_state(world, replica);
        bytes += dlab_crdt_kept_bytes(config, crdt, replica, &payload);
        entries += crdt->count;
        for (uint32_t i = 0; i < crdt->count; i++) tombstones += dlab_crdt_entries(crdt)[i].removed != 0;
    }
    return (growth_row){ .time = dlab_seconds(dlab_world_now(world)),
                         .operations = (double)monitor->asked,
                         .entries = entries / replicas,
                         .tombstones = tombstones / replicas,
                         .state_bytes = bytes / replicas,
                         .metadata_bytes = (bytes - payload) / replicas };
}

int dlab_crdt_monitor_event(void *arg, dlab_world *world, const dlab_event *event)
{
    dlab_crdt_monitor *monitor = arg;
    dlab_rng rng;
    (void)event;
    if (dlab_wants(world->ctx, DLAB_CRDT_GROWTH_TABLE)) {
        const growth_row row = size_now(monitor, world);
        if (dlab_emit(world->ctx, DLAB_CRDT_GROWTH_TABLE, &row)) return world->ctx->err.code;
    }
    dlab_stream(world->ctx, &rng, dlab_purpose_of("replication.crdt.operations"), (uint64_t)monitor->asked++);
    const uint32_t replica = (uint32_t)dlab_rng_below(&rng, monitor->system->replicas);
    const bool removes = dlab_rng_unit(&rng) < monitor->users->remove_fraction;
    const uint64_t where = dlab_rng_u64(&rng) >> 1;
    const uint32_t element = (uint32_t)dlab_zipf_draw(&monitor->popularity, &rng);
    monitor->last_at = dlab_world_now(world);
    if (dlab_world_request(world, replica, monitor->last_at, 0, removes ? DLAB_CRDT_REMOVE : DLAB_CRDT_ADD,
                           element, where))
        return world->ctx->err.code;
    return schedule_next(monitor, world);
}

int dlab_crdt_monitor_output(void *arg, dlab_world *world, uint32_t node, const dlab_output *output)
{
    dlab_crdt_monitor *monitor = arg;
    const dlab_crdt *crdt = dlab_world_state(world, node);
    const uint32_t what = output->message.kind;
    if (output->kind != DLAB_APPLY || what == DLAB_CRDT_NOTHING || what == DLAB_CRDT_GAVE) return DLAB_OK;
    if (what == DLAB_CRDT_REFUSED) {
        monitor->refused++;
        return DLAB_OK;
    }
    const int32_t type = monitor->system->params.type;
    const int64_t missing =
        (monitor->taken += what == DLAB_CRDT_REMOVED ? 1 : -1) - monitor->system->params.stock;
    const bool has_stock = type == DLAB_CRDT_PN_COUNTER || type == DLAB_CRDT_BOUNDED;
    if (has_stock && missing > monitor->metrics->oversold) monitor->metrics->oversold = missing;
    dlab_crdt_intent *i = &monitor->intents[monitor->intent_count++];
    *i = (dlab_crdt_intent){ .element = message_element(&output->message),
                             .dot = output_dot(&output->message),
                             .removes = what == DLAB_CRDT_REMOVED };
    memcpy(i->seen, crdt->seen, sizeof i->seen);
    i->seen[node] = dlab_dot_number(i->dot) - 1;
    return DLAB_OK;
}

bool dlab_crdt_monitor_after(void *arg, dlab_world *world)
{
    dlab_crdt_monitor *monitor = arg;
    const dlab_crdt *first = dlab_world_state(world, 0);
    if (dlab_step(world->ctx, first->count / 64)) return true;
    if (dlab_recording(world->ctx)) dlab_crdt_show_agreement(monitor, world);
    if (monitor->asked < monitor->users->ops || !isnan(monitor->metrics->convergence_time)) return false;
    for (uint32_t replica = 0; replica < monitor->system->replicas; replica++) {
        const dlab_crdt *crdt = dlab_world_state(world, replica);
        if (crdt->seen[replica] != first->seen[replica] ||
            memcmp(crdt->seen, first->seen, sizeof crdt->seen) != 0)
            return false;
    }
    monitor->metrics->convergence_time = dlab_seconds(dlab_world_now(world) - monitor->last_at);
    return false;
}

uint64_t dlab_crdt_monitor_lacking(void *arg, const dlab_world *world)
{
    const dlab_crdt_monitor *monitor = arg;
    const uint32_t replicas = monitor->system->replicas;
    uint64_t lacking = 0;
    if (!isnan(monitor->metrics->convergence_time)) return 0;
    for (uint32_t origin = 0; origin < replicas; origin++) {
        uint64_t most = 0, sum = 0;
        for (uint32_t replica = 0; replica < replicas; replica++) {
            const uint32_t seen = ((const dlab_crdt *)dlab_world_state(world, replica))->seen[origin];
            sum += seen;
            if (seen > most) most = seen;
        }
        lacking += most * replicas - sum;
    }
    return lacking;
}

/* --- Lost operations */

static int by_element(const void *a_, const void *b_)
{
    const dlab_crdt_intent *a = a_, *b = b_;
    if (a->element != b->element) return a->element < b->element ? -1 : 1;
    return a->dot < b->dot ? -1 : a->dot > b->dot;
}

static bool is_visible(const dlab_crdt_system *config, const dlab_crdt *crdt, const dlab_crdt_intent *i)
{
    const dlab_crdt_entry *entry = dlab_crdt_entries(crdt);
    if (config->params.type == DLAB_CRDT_LWW) return crdt->count > 0 && entry->origin == i->dot;
    if (config->params.type == DLAB_CRDT_MV) return dlab_crdt_find(crdt, i->dot) != NULL;
    if (config->params.type == DLAB_CRDT_RGA) {
        entry = dlab_crdt_find(crdt, i->element);
        return entry != NULL && entry->removed == 0;
    }
    for (uint32_t k = 0; k < crdt->count; k++)
        if (entry[k].removed == 0 && entry[k].value == i->element) return true;
    return false;
}

/* Count the lost writes of an lww_register: those that are not visible and that no write replaced. The
 * intents are sorted by `element`, which is the dot of the write that each one replaced. */
static void count_lost_writes(dlab_crdt_monitor *monitor, const dlab_crdt *crdt)
{
    const dlab_crdt_intent *all = monitor->intents;
    for (uint32_t k = 0; k < monitor->intent_count; k++) {
        if (!dlab_dot_in(crdt->seen, all[k].dot) || is_visible(monitor->system, crdt, &all[k])) continue;
        const uint32_t low =
            DLAB_FIRST_WHERE(uint32_t, i, 0, monitor->intent_count, all[i].element >= all[k].dot);
        monitor->metrics->lost_adds += low == monitor->intent_count || all[low].element != all[k].dot;
    }
}

/* Count the lost operations among those on one element, or among all writes of an mv_register. */
static void count_lost(dlab_crdt_monitor *monitor, const dlab_crdt *crdt, const dlab_crdt_intent *first,
                       uint32_t count)
{
    /* seen[0] is the union of the version vectors of the additions, and seen[1] that of the removals. */
    uint32_t seen[2][DLAB_CRDT_REPLICAS_MAX] = { { 0 } };
    const int32_t type = monitor->system->params.type;
    const bool is_register = type == DLAB_CRDT_MV;
    bool visible = is_visible(monitor->system, crdt, first);
    for (uint32_t k = 0; k < count; k++)
        for (uint32_t replica = 0;
             replica < monitor->system->replicas && dlab_dot_in(crdt->seen, first[k].dot); replica++)
            if (first[k].seen[replica] > seen[first[k].removes][replica])
                seen[first[k].removes][replica] = first[k].seen[replica];
    for (uint32_t k = 0; k < count; k++) {
        const dlab_crdt_intent *i = &first[k];
        if (is_register) visible = is_visible(monitor->system, crdt, i);
        if (!dlab_dot_in(crdt->seen, i->dot) || visible != i->removes) continue;
        if (dlab_dot_in(seen[is_register ? 0 : !i->removes], i->dot)) continue;
        if (i->removes) monitor->metrics->lost_removes++;
        else monitor->metrics->lost_adds++;
    }
}

static int emit_content(const dlab_crdt_monitor *monitor, dlab_world *world)
{
    const dlab_crdt *crdt = dlab_world_state(world, 0);
    const dlab_crdt_entry *entry = dlab_crdt_entries(crdt);
    const int32_t type = monitor->system->params.type;
    uint32_t *order = dlab_alloc(world->ctx, 3 * (size_t)crdt->count + 2, sizeof *order);
    if (order == NULL) return world->ctx->err.code;
    const uint32_t count = dlab_crdt_read(monitor->system, crdt, order, order + crdt->count);
    for (uint32_t k = 0; k < count; k++) {
        const dlab_crdt_entry *at = &entry[order[k]];
        if (type == DLAB_CRDT_BOUNDED && at->id >= DLAB_CRDT_RIGHTS) break;
        const bool counts = type <= DLAB_CRDT_BOUNDED,
                   named = type != DLAB_CRDT_G_SET && type != DLAB_CRDT_2P_SET;
        const dlab_dot dot = type == DLAB_CRDT_LWW ? at->origin : at->id;
        const content_row row = { .position = k,
                                  .element = counts ? (at->id - 1) % 2 : at->value,
                                  .replica = counts  ? (at->id - 1) / 2
                                             : named ? (int64_t)dlab_dot_replica(dot)
                                                     : -1,
                                  .count = counts ? (int64_t)at->stamp : 1 };
        if (dlab_emit(world->ctx, DLAB_CRDT_CONTENT_TABLE, &row)) return world->ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_crdt_monitor_end(dlab_crdt_monitor *monitor, dlab_world *world)
{
    const int32_t type = monitor->system->params.type;
    const dlab_crdt *crdt = dlab_world_state(world, 0);
    dlab_crdt_metrics *measured = monitor->metrics;
    const growth_row size = size_now(monitor, world);
    const bool is_register = type == DLAB_CRDT_MV;
    measured->state_bytes = size.state_bytes;
    measured->metadata_bytes = size.metadata_bytes;
    measured->entries = size.entries;
    measured->tombstones = size.tombstones;
    measured->messages = (int64_t)world->net.sent;
    measured->bytes = (double)world->net.bytes;
    measured->lost_removes = monitor->refused;
    if (!is_register) qsort(monitor->intents, monitor->intent_count, sizeof *monitor->intents, by_element);
    if (type == DLAB_CRDT_LWW) count_lost_writes(monitor, crdt);
    for (uint32_t i = 0, end; i < monitor->intent_count && type > DLAB_CRDT_LWW; i = end) {
        for (end = i + 1; end < monitor->intent_count; end++)
            if (!is_register && monitor->intents[end].element != monitor->intents[i].element) break;
        count_lost(monitor, crdt, &monitor->intents[i], end - i);
    }
    measured->lost_fraction = (dlab_ratio){ (double)(measured->lost_adds + measured->lost_removes),
                                            (double)(monitor->intent_count + monitor->refused) };
    if (dlab_wants(world->ctx, DLAB_CRDT_GROWTH_TABLE) &&
        dlab_emit(world->ctx, DLAB_CRDT_GROWTH_TABLE, &size))
        return world->ctx->err.code;
    return dlab_wants(world->ctx, DLAB_CRDT_CONTENT_TABLE) ? emit_content(monitor, world) : DLAB_OK;
}

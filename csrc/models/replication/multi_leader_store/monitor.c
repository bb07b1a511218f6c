/* See monitor.h. Follows each write until every site has it, and samples how far the sites differ. */
#include "models/replication/multi_leader_store/monitor.h"

#include <distlab/vocabulary.h>

#include "engine/protocol/trial_series.h"
#include "models/replication/multi_leader_store/internal.h"

enum { EVENT_SAMPLE = DLAB_EVENT_MODEL };

typedef dlab_multi_leader_store_written written_key;

#define METRIC(m, ...) DLAB_FIELD(dlab_multi_leader_store_metrics, m, __VA_ARGS__)
const dlab_field dlab_multi_leader_store_metric_fields[] = {
    METRIC(conflicts, DLAB_COUNTED, .label = "Conflicting writes",
           .doc = "Writes that met a write of another site to the same key, where neither knew of the other. "
                  "Each counts once."),
    METRIC(conflict_keys, DLAB_COUNTED, .label = "Keys with conflicts",
           .doc = "Number of keys with at least one conflict."),
    METRIC(lost, DLAB_COUNTED, .label = "Lost writes",
           .doc = "Number of accepted writes on which the values at the end do not build. A counter that "
                  "each client "
                  "reads, raises by 1 and writes back would be too low by this number."),
    METRIC(writes, DLAB_COUNTED, .label = "Accepted writes", .doc = "Number of accepted writes."),
    METRIC(stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",
           .doc = "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                  "they began. Reads without such a write do not count."),
    METRIC(lag, .unit = "s", .display = "ms", .max = INFINITY, .label = "Replication lag",
           .doc = "Time from a write until another site has it or a later one that replaced it. A write "
                  "counts once for each other site that gets it."),
    METRIC(divergent_fraction, DLAB_MEASURED_SHARE, .label = "Share of divergent keys",
           .doc = "Fraction of keys whose sites show different values, over time."),
    METRIC(convergence_time, DLAB_MEASURED_TIME,
           .doc = "Time from the end of all writes and faults until all sites are equal. NaN if they do not "
                  "become equal within heal_time."),
    METRIC(siblings, .max = INFINITY, .label = "Values per read",
           .doc = "Number of different values that a read returns."),
    DLAB_END,
};

typedef struct sites_row {
    double time;
    int64_t divergent, waiting, siblings;
} sites_row;
#define COLUMN(m, ...) DLAB_FIELD(sites_row, m, __VA_ARGS__)
static const dlab_field sites_columns[] = {
    COLUMN(time, .unit = "s", .max = INFINITY, .doc = "When."),
    COLUMN(divergent, .max = INFINITY, .label = "Divergent keys",
           .doc = "Keys whose sites show different values."),
    COLUMN(waiting, .max = INFINITY, .label = "Writes still to be delivered",
           .doc = "Writes that another site lacks, each counted once for each."),
    COLUMN(siblings, .max = INFINITY, .label = "Keys with siblings",
           .doc = "Keys for which a site holds several values."),
    DLAB_END,
};
#undef COLUMN
#define COLUMN(m, ...) DLAB_FIELD(dlab_multi_leader_store_availability, m, __VA_ARGS__)
static const dlab_field availability_columns[] = {
    COLUMN(site, .max = INFINITY, .doc = "Site of the clients."),
    COLUMN(completed, .max = INFINITY, .label = "Completed operations",
           .doc = "Operations that were completed."),
    COLUMN(failed, .max = INFINITY, .label = "Failed operations",
           .doc = "Operations that were refused, or got no reply in time."),
    DLAB_END,
};
const dlab_table dlab_multi_leader_store_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_HISTORY_TABLE,
    { .name = "sites",
      .doc = "The sites over time.",
      .columns = sites_columns,
      .row_size = sizeof(sites_row),
      .series = true },
    { .name = "availability",
      .doc = "What the clients of each site got.",
      .columns = availability_columns,
      .row_size = sizeof(dlab_multi_leader_store_availability),
      .keys = 1 },
    DLAB_THROUGHPUT_TABLE,
    { .name = NULL },
};

static written_key *written_at(const dlab_multi_leader_store_monitor *monitor, size_t row)
{
    return (written_key *)(void *)(monitor->written.rows + (row - 1) * monitor->written.row_size);
}

int dlab_multi_leader_store_monitor_open(dlab_multi_leader_store_monitor *monitor, dlab_ctx *ctx)
{
    const size_t sites = monitor->store->sites;
    monitor->ctx = ctx;
    monitor->row_of = dlab_alloc(ctx, monitor->store->clients.keys, sizeof *monitor->row_of);
    monitor->written.row_size =
        (sizeof(written_key) + sites * (sizeof written_at(monitor, 1)->of[0] + sites * sizeof(uint32_t)) +
         7) &
        ~(size_t)7;
    monitor->metrics->convergence_time = NAN;
    return ctx->err.code ? ctx->err.code
                         : dlab_rows_extend(&monitor->writes, 1, ctx->arena.memory, &ctx->err);
}

void dlab_multi_leader_store_monitor_close(dlab_multi_leader_store_monitor *monitor)
{
    dlab_rows_free(&monitor->writes, monitor->ctx->arena.memory);
    dlab_buffer_free(&monitor->written, monitor->ctx->arena.memory);
}

int dlab_multi_leader_store_monitor_begin(void *monitor, dlab_world *world)
{
    dlab_multi_leader_store_monitor *self = monitor;
    for (uint32_t site = 0; site < self->store->sites; site++)
        self->states[site] = dlab_world_state(world, site);
    return isfinite(self->sample_interval) ? dlab_world_at(world, 0, EVENT_SAMPLE, 0, 0, 0) : DLAB_OK;
}

void dlab_multi_leader_store_monitor_measured(void *monitor, dlab_world *world, int64_t end)
{
    (void)world;
    (void)end;
    ((dlab_multi_leader_store_monitor *)monitor)->over = true;
}

/* --- Propagation of writes */

static const multi_leader_cell *cell_of(const dlab_multi_leader_store_monitor *monitor, uint32_t site,
                                        uint32_t key)
{
    return multi_leader_cell_at(monitor->store, monitor->states[site], key);
}

/* Return an array that has, for each other site, its first write of the key that `site` lacks. */
static uint32_t *missing_at(written_key *written, uint32_t sites, uint32_t site)
{
    return (uint32_t *)(void *)(written->of + sites) + site * sites;
}

/* Mark a written key as changed, so that the next sample looks at it, and return its record. */
static written_key *note_change(dlab_multi_leader_store_monitor *monitor, uint32_t key)
{
    written_key *written = written_at(monitor, monitor->row_of[key]);
    if (written->changed) return written;
    written->changed = true;
    written->next_changed = monitor->first_changed;
    monitor->first_changed = monitor->row_of[key];
    return written;
}

/* What a write of this site adds to the hash of a version vector. */
static uint32_t hash_of_write(uint32_t site) { return (UINT32_C(0x9e3779b9) >> site) * UINT32_C(0x85ebca6b); }

/* Check the invariants after a site has changed a key. Only cells with the same hash can disagree. */
static inline void check_change(const dlab_multi_leader_store_monitor *monitor, dlab_world *world,
                                uint32_t site, written_key *written, const multi_leader_cell *cell)
{
    const multi_leader_site *head = monitor->states[site];
    const uint32_t hash = written->of[site].hash,
                   value = dlab_multi_leader_store_visible(monitor->store, cell);
    written->of[site].value = value;
    if (head->changes > head->allowed_changes) dlab_world_break(world, DLAB_MULTI_LEADER_STORE_ONCE);
    for (uint32_t other = 0, sites = monitor->store->sites; other < sites; other++) {
        const bool suspect = (written->of[other].hash == hash) & (written->of[other].value != value);
        if (!suspect ||
            !dlab_multi_leader_store_disagree(monitor->store, cell, cell_of(monitor, other, written->key)))
            continue;
        dlab_world_break(world, DLAB_MULTI_LEADER_STORE_AGREE);
        return;
    }
}

/* Release a write that every site has. */
static void release_write(dlab_multi_leader_store_monitor *monitor, written_key *written, uint32_t site,
                          uint32_t write)
{
    if (written->of[site].latest == write) written->of[site].latest = 0;
    dlab_pool_give(&monitor->writes, next, write);
    monitor->travelling--;
}

static __attribute__((noinline)) int accept_write(dlab_multi_leader_store_monitor *monitor, dlab_world *world,
                                                  uint32_t site, uint32_t key)
{
    dlab_ctx *ctx = monitor->ctx;
    const uint32_t sites = monitor->store->sites,
                   own = dlab_pool_take(&monitor->writes, next, ctx->arena.memory, &ctx->err);
    if (own == DLAB_NO_ROW) return ctx->err.code;
    if (monitor->row_of[key] == 0) {
        if (dlab_buffer_push(&monitor->written, ctx->arena.memory, NULL, 1, &ctx->err)) return ctx->err.code;
        monitor->row_of[key] = (uint32_t)monitor->written.count;
        written_at(monitor, monitor->written.count)->key = key;
    }
    const multi_leader_cell *cell = cell_of(monitor, site, key);
    written_key *written = note_change(monitor, key);
    monitor->writes.rows[own] = (dlab_multi_leader_store_write){ .time = dlab_world_now(world),
                                                                 .number = cell->known[site],
                                                                 .lacking = sites - 1 };
    monitor->writes.rows[written->of[site].latest].next = own;
    monitor->travelling++;
    written->of[site].latest = own;
    written->accepted++;
    written->of[site].hash += hash_of_write(site);
    for (uint32_t other = 0; other < sites; other++) {
        if (other == site || (written->of[other].lacks >> site & 1) != 0) continue;
        written->of[other].lacks |= UINT32_C(1) << site;
        missing_at(written, sites, other)[site] = own;
    }
    if (sites == 1) release_write(monitor, written, site, own);
    if (monitor->checks_changes) check_change(monitor, world, site, written, cell);
    return DLAB_OK;
}

static __attribute__((noinline)) int record_arrival(dlab_multi_leader_store_monitor *monitor,
                                                    dlab_world *world, uint32_t site, uint32_t key)
{
    const multi_leader_cell *cell = cell_of(monitor, site, key);
    written_key *written = note_change(monitor, key);
    uint32_t *missing = missing_at(written, monitor->store->sites, site);
    for (uint32_t left = written->of[site].lacks; left != 0; left &= left - 1) {
        const uint32_t from = (uint32_t)__builtin_ctz(left);
        while (missing[from] != 0 && monitor->writes.rows[missing[from]].number <= cell->known[from]) {
            const uint32_t write = missing[from];
            dlab_multi_leader_store_write *known = &monitor->writes.rows[write];
            if (known->time >= monitor->from)
                dlab_histogram_record(&monitor->metrics->lag, dlab_world_now(world) - known->time);
            missing[from] = known->next;
            written->of[site].hash += hash_of_write(from);
            written->of[site].lacks ^= (uint32_t)(known->next == 0) << from;
            if (--known->lacking == 0) release_write(monitor, written, from, write);
        }
    }
    if (monitor->checks_changes) check_change(monitor, world, site, written, cell);
    return DLAB_OK;
}

/* Count the writes in a conflict that `site` has found. Every site finds it, but each write counts once.
 * `live` is the set of sites whose last writes are concurrent. */
static void count_conflict(dlab_multi_leader_store_monitor *monitor, uint32_t site, uint32_t key,
                           uint64_t live)
{
    const multi_leader_cell *cell = cell_of(monitor, site, key);
    const bool combined =
        monitor->store->params.resolution == DLAB_MULTI_LEADER_STORE_MERGE && cell->writer == site;
    written_key *written = written_at(monitor, monitor->row_of[key]);
    for (; live != 0; live &= live - 1) {
        const uint32_t from = (uint32_t)__builtin_ctzll(live);
        const uint32_t number = cell->known[from] - (combined && from == site);
        if (number <= written->of[from].met) continue;
        written->of[from].met = number;
        monitor->metrics->conflicts++;
    }
    if (!written->disputed) monitor->metrics->conflict_keys++;
    written->disputed = true;
}

static void count_reply(dlab_multi_leader_store_monitor *monitor, const dlab_world *world, uint32_t node,
                        uint32_t note)
{
    dlab_multi_leader_store_availability *site =
        &monitor->by_site[(node - monitor->store->sites) % monitor->store->sites];
    const dlab_client *client = dlab_world_state(world, node);
    const bool is_completed = note == DLAB_MULTI_LEADER_STORE_NOTE_ANSWERED && !client->failed;
    monitor->completed_since_sample += is_completed;
    if (note == DLAB_MULTI_LEADER_STORE_NOTE_INVOKE ||
        !dlab_client_watch_measures(monitor->watch, monitor->watch->invoked[node - monitor->store->sites]))
        return;
    if (is_completed) site->completed++;
    else site->failed++;
}

int dlab_multi_leader_store_monitor_output(void *monitor, dlab_world *world, uint32_t node,
                                           const dlab_output *output)
{
    dlab_multi_leader_store_monitor *self = monitor;
    const dlab_message *message = &output->message;
    if (output->kind == DLAB_NOTE && (dlab_wants(self->ctx, DLAB_MULTI_LEADER_STORE_AVAILABILITY_TABLE) ||
                                      dlab_wants(self->ctx, DLAB_MULTI_LEADER_STORE_OPERATIONS_TABLE)))
        count_reply(self, world, node, message->kind);
    if (output->kind != DLAB_APPLY) return DLAB_OK;
    switch (message->kind) {
    case DLAB_MULTI_LEADER_STORE_ACCEPTS: return accept_write(self, world, node, message_key(message));
    case DLAB_MULTI_LEADER_STORE_LEARNS: return record_arrival(self, world, node, message_key(message));
    case DLAB_MULTI_LEADER_STORE_CONFLICTS:
        count_conflict(self, node, message_key(message), conflicting_sites(message));
        break;
    default:
        if (dlab_world_now(world) >= self->from && !self->over && shown_values(message) > 0)
            dlab_histogram_record(&self->metrics->siblings, shown_values(message));
    }
    return DLAB_OK;
}

/* --- The sites */

/* Recompute how far the sites differ on this key, and update the totals over all keys. */
static void sample_key(dlab_multi_leader_store_monitor *monitor, written_key *written)
{
    const dlab_multi_leader_store *store = monitor->store;
    const uint32_t value = dlab_multi_leader_store_visible(store, cell_of(monitor, 0, written->key));
    bool divergent = false, siblings = false;
    int64_t waiting = 0;
    for (uint32_t site = 0; site < store->sites; site++) {
        const multi_leader_cell *cell = cell_of(monitor, site, written->key);
        divergent |= dlab_multi_leader_store_visible(store, cell) != value;
        siblings |= dlab_multi_leader_store_value_count(store, cell) > 1;
        /* Count the missing copies: every site should know all writes of `site`, so add those once for each
         * site, then subtract all the writes that `site` knows. */
        waiting += (int64_t)cell->known[site] * store->sites;
        for (uint32_t from = 0; from < store->sites; from++) waiting -= cell->known[from];
    }
    monitor->divergence.divergent += divergent - written->divergent;
    monitor->divergence.waiting += waiting - written->waiting;
    monitor->divergence.siblings += siblings - written->siblings;
    written->divergent = divergent;
    written->waiting = waiting;
    written->siblings = siblings;
    written->changed = false;
}

int dlab_multi_leader_store_monitor_event(void *monitor, dlab_world *world, const dlab_event *event)
{
    dlab_multi_leader_store_monitor *self = monitor;
    const uint32_t keys = self->store->clients.keys;
    uint64_t sampled = 0;
    for (size_t row = 1; self->samples_all_keys && row <= self->written.count; row++)
        (void)note_change(self, written_at(self, row)->key);
    for (; self->first_changed != 0; sampled++) {
        written_key *written = written_at(self, self->first_changed);
        self->first_changed = written->next_changed;
        sample_key(self, written);
    }
    const dlab_multi_leader_store_divergence all = self->divergence;
    const sites_row row = { dlab_seconds(event->time), all.divergent, all.waiting, all.siblings };
    if (dlab_emit(self->ctx, DLAB_MULTI_LEADER_STORE_SITES_TABLE, &row) ||
        dlab_step(self->ctx, sampled / 16 + 1))
        return self->ctx->err.code;
    if (dlab_recording(self->ctx))
        dlab_scene_state(self->ctx->scene, event->time, DLAB_NOBODY, "divergent=%lld lacking=%lld",
                         (long long)row.divergent, (long long)row.waiting);
    if (event->time >= self->from && event->time <= self->until) {
        self->metrics->divergent_fraction.num += (double)row.divergent;
        self->metrics->divergent_fraction.den += keys;
    }
    if (event->time <= self->until &&
        dlab_emit_throughput(world, DLAB_MULTI_LEADER_STORE_OPERATIONS_TABLE, self->sample_interval,
                             &self->completed_since_sample))
        return self->ctx->err.code;
    return dlab_world_at(world, event->time + dlab_ns(self->sample_interval), EVENT_SAMPLE, 0, 0, 0);
}

/* Check that all sites show the same value of every written key. They must, once each has every write. */
static void compare_all(const dlab_multi_leader_store_monitor *monitor, dlab_world *world)
{
    const dlab_multi_leader_store *store = monitor->store;
    for (size_t row = 1; row <= monitor->written.count; row++) {
        const uint32_t key = written_at(monitor, row)->key,
                       value = dlab_multi_leader_store_visible(store, cell_of(monitor, 0, key));
        for (uint32_t site = 1; site < store->sites; site++)
            if (dlab_multi_leader_store_visible(store, cell_of(monitor, site, key)) != value)
                dlab_world_break(world, DLAB_MULTI_LEADER_STORE_AGREE);
    }
}

bool dlab_multi_leader_store_monitor_converges(dlab_multi_leader_store_monitor *monitor, dlab_world *world)
{
    const int64_t now = dlab_world_now(world);
    double *time = &monitor->metrics->convergence_time;
    if (now <= monitor->healed_at || monitor->travelling > 0) {
        *time = NAN; /* a write that was sent before the end may be accepted after it */
        return false;
    }
    if (!isnan(*time)) return true;
    *time = dlab_seconds(now - monitor->healed_at);
    compare_all(monitor, world);
    return true;
}

/* --- The end */

/* Count the accepted writes that the converged values do not build on. The join of all sites gives those
 * values. */
static int count_lost(dlab_multi_leader_store_monitor *monitor)
{
    const dlab_multi_leader_store *store = monitor->store;
    multi_leader_cell *all = dlab_alloc(monitor->ctx, 1, store->cell_bytes);
    if (all == NULL) return monitor->ctx->err.code;
    for (size_t row = 1; row <= monitor->written.count; row++) {
        const written_key *written = written_at(monitor, row);
        bool conflict;
        uint32_t kept = 0;
        memcpy(all, cell_of(monitor, 0, written->key), store->cell_bytes);
        for (uint32_t site = 1; site < store->sites; site++)
            (void)dlab_multi_leader_store_join(store, all, cell_of(monitor, site, written->key), &conflict);
        for (uint32_t site = 0; site < store->sites; site++) kept += all->known[site];
        if (store->params.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER) kept = all->updates;
        monitor->metrics->writes += written->accepted;
        monitor->metrics->lost += written->accepted - kept;
    }
    return DLAB_OK;
}

int dlab_multi_leader_store_monitor_end(dlab_multi_leader_store_monitor *monitor)
{
    for (uint32_t site = 0; site < monitor->store->sites; site++) {
        monitor->by_site[site].site = site;
        if (dlab_emit(monitor->ctx, DLAB_MULTI_LEADER_STORE_AVAILABILITY_TABLE, &monitor->by_site[site]))
            return monitor->ctx->err.code;
    }
    return count_lost(monitor);
}

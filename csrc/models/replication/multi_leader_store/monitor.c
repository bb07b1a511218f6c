/* See monitor.h. Follows each write until every site has it, and samples how far the sites differ. */
#include "models/replication/multi_leader_store/monitor.h"

#include <distlab/vocabulary.h>

#include "models/replication/multi_leader_store/internal.h"

enum { EVENT_SAMPLE = DLAB_EVENT_MODEL };

#define METRIC(m, ...) DLAB_FIELD(dlab_multi_leader_store_metrics, m, __VA_ARGS__)
const dlab_field dlab_multi_leader_store_metric_fields[] = {
    METRIC(conflicts, DLAB_COUNTED,
           .doc = "Writes that met a write of another site to the same key, where neither knew of the other. "
                  "Each counts once."),
    METRIC(conflict_keys, DLAB_COUNTED, .doc = "Number of keys with at least one conflict."),
    METRIC(lost, DLAB_COUNTED,
           .doc = "Number of accepted writes on which the values at the end do not build. A counter that "
                  "each client "
                  "reads, raises by 1 and writes back would be too low by this number."),
    METRIC(writes, DLAB_COUNTED, .doc = "Number of accepted writes."),
    METRIC(stale_fraction, DLAB_MEASURED_SHARE,
           .doc = "Fraction of reads that missed a write that had been acknowledged, to any client, before "
                  "they began. Reads without such a write do not count."),
    METRIC(lag, .unit = "s", .display = "ms", .max = INFINITY,
           .doc = "Time from a write until another site has it or a later one that replaced it. A write "
                  "counts once for each other site that gets it."),
    METRIC(divergent_fraction, DLAB_MEASURED_SHARE,
           .doc = "Fraction of keys whose sites show different values, over time."),
    METRIC(convergence_time, DLAB_MEASURED_TIME,
           .doc =
               "Time from the end of all writes and faults until all sites are equal. NaN if heal_time was "
               "too short."),
    METRIC(siblings, .max = INFINITY, .doc = "Number of different values that a read returns."),
    DLAB_END,
};

typedef struct sites_row {
    double time;
    int64_t divergent, waiting, siblings;
} sites_row;
#define COLUMN(m, ...) DLAB_FIELD(sites_row, m, __VA_ARGS__)
static const dlab_field sites_columns[] = {
    COLUMN(time, .unit = "s", .max = INFINITY, .doc = "When."),
    COLUMN(divergent, .max = INFINITY, .doc = "Keys whose sites show different values."),
    COLUMN(waiting, .max = INFINITY, .doc = "Writes that another site lacks, each counted once for each."),
    COLUMN(siblings, .max = INFINITY, .doc = "Keys for which a site holds several values."),
    DLAB_END,
};
#undef COLUMN
#define COLUMN(m, ...) DLAB_FIELD(dlab_multi_leader_store_availability, m, __VA_ARGS__)
static const dlab_field availability_columns[] = {
    COLUMN(site, .max = INFINITY, .doc = "Site of the clients."),
    COLUMN(completed, .max = INFINITY, .doc = "Operations that were completed."),
    COLUMN(failed, .max = INFINITY, .doc = "Operations that were refused, or got no reply in time."),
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
    { .name = NULL },
};

int dlab_multi_leader_store_monitor_open(dlab_multi_leader_store_monitor *x, dlab_ctx *ctx)
{
    const size_t keys = x->store->clients.keys, sites = (size_t)x->store->p.sites;
    x->ctx = ctx;
    x->latest = dlab_alloc(ctx, keys * sites, sizeof *x->latest);
    x->missing = dlab_alloc(ctx, keys * sites * sites, sizeof *x->missing);
    x->met = dlab_alloc(ctx, keys * sites, sizeof *x->met);
    x->accepted = dlab_alloc(ctx, keys, sizeof *x->accepted);
    x->disputed = dlab_alloc(ctx, keys, sizeof *x->disputed);
    x->changed = dlab_alloc(ctx, keys / 64 + 1, sizeof *x->changed);
    x->apart = dlab_alloc(ctx, keys, sizeof *x->apart);
    x->m->convergence_time = NAN;
    return ctx->err.code ? ctx->err.code : dlab_rows_extend(&x->writes, 1, ctx->arena.memory, &ctx->err);
}

void dlab_multi_leader_store_monitor_close(dlab_multi_leader_store_monitor *x)
{
    dlab_rows_free(&x->writes, x->ctx->arena.memory);
}

int dlab_multi_leader_store_monitor_begin(void *monitor, dlab_world *w)
{
    const dlab_multi_leader_store_monitor *x = monitor;
    return isfinite(x->sample_interval) ? dlab_world_at(w, 0, EVENT_SAMPLE, 0, 0, 0) : DLAB_OK;
}

void dlab_multi_leader_store_monitor_measured(void *monitor, dlab_world *w, int64_t end)
{
    (void)w;
    (void)end;
    ((dlab_multi_leader_store_monitor *)monitor)->over = true;
}

/* --- Propagation of writes */

static const multi_leader_cell *cell_of(const dlab_multi_leader_store_monitor *x, const dlab_world *w,
                                        uint32_t site, uint32_t key)
{
    return multi_leader_cell_at(x->store, dlab_world_state(w, site), key);
}

static void note_change(dlab_multi_leader_store_monitor *x, uint32_t key)
{
    x->changed[key / 64] |= UINT64_C(1) << key % 64;
}

/* Release a write that every site has. `at` is the index of its key and site. */
static void release_write(dlab_multi_leader_store_monitor *x, uint32_t at, uint32_t write)
{
    if (x->latest[at] == write) x->latest[at] = 0;
    dlab_pool_give(&x->writes, next, write);
}

static int accept_write(dlab_multi_leader_store_monitor *x, const dlab_world *w, uint32_t site, uint32_t key)
{
    const uint32_t sites = x->store->sites, at = key * sites + site;
    const uint32_t own = dlab_pool_take(&x->writes, next, x->ctx->arena.memory, &x->ctx->err);
    if (own == DLAB_NO_ROW) return x->ctx->err.code;
    x->next = 0;
    note_change(x, key);
    x->writes.rows[own] = (dlab_multi_leader_store_write){ .time = dlab_world_now(w),
                                                           .number = cell_of(x, w, site, key)->known[site],
                                                           .lacking = sites - 1 };
    x->writes.rows[x->latest[at]].next = own;
    x->latest[at] = own;
    x->accepted[key]++;
    for (uint32_t other = 0; other < sites; other++)
        if (other != site && x->missing[at * sites + other] == 0) x->missing[at * sites + other] = own;
    if (sites == 1) release_write(x, at, own);
    return DLAB_OK;
}

static void record_arrival(dlab_multi_leader_store_monitor *x, const dlab_world *w, uint32_t site,
                           uint32_t key)
{
    const uint32_t sites = x->store->sites;
    const multi_leader_cell *cell = cell_of(x, w, site, key);
    const int64_t now = dlab_world_now(w);
    note_change(x, key);
    for (uint32_t from = 0; from < sites; from++) {
        const uint32_t at = key * sites + from;
        uint32_t *missing = &x->missing[at * sites + site];
        while (*missing != 0 && x->writes.rows[*missing].number <= cell->known[from]) {
            const uint32_t write = *missing;
            dlab_multi_leader_store_write *known = &x->writes.rows[write];
            if (known->time >= x->from) dlab_histogram_record(&x->m->lag, now - known->time);
            *missing = known->next;
            if (--known->lacking == 0) release_write(x, at, write);
        }
    }
}

/* Count the writes in a conflict that `site` has found. Every site finds it, but each write counts once.
 * `live` is the set of sites whose last writes are concurrent. */
static void count_conflict(dlab_multi_leader_store_monitor *x, const dlab_world *w, uint32_t site,
                           uint32_t key, uint64_t live)
{
    const uint32_t sites = x->store->sites;
    const multi_leader_cell *cell = cell_of(x, w, site, key);
    const bool combined = x->store->p.resolution == DLAB_MULTI_LEADER_STORE_MERGE && cell->writer == site;
    for (uint32_t from = 0; from < sites; from++) {
        uint32_t *met = &x->met[key * sites + from];
        const uint32_t number = cell->known[from] - (combined && from == site);
        if ((live >> from & 1) == 0 || number <= *met) continue;
        *met = number;
        x->m->conflicts++;
    }
    if (!x->disputed[key]) x->m->conflict_keys++;
    x->disputed[key] = true;
}

static void count_reply(dlab_multi_leader_store_monitor *x, const dlab_world *w, uint32_t node, uint32_t note)
{
    dlab_multi_leader_store_availability *site = &x->by_site[(node - x->store->sites) % x->store->sites];
    const dlab_client *s = dlab_world_state(w, node);
    if (dlab_world_now(w) < x->from || x->over) return;
    if (note == DLAB_MULTI_LEADER_STORE_NOTE_ANSWERED && !s->failed) site->completed++;
    else if (note != DLAB_MULTI_LEADER_STORE_NOTE_INVOKE) site->failed++;
}

int dlab_multi_leader_store_monitor_output(void *monitor, dlab_world *w, uint32_t node, const dlab_output *o)
{
    dlab_multi_leader_store_monitor *x = monitor;
    const dlab_message *m = &o->message;
    if (o->kind == DLAB_NOTE && dlab_wants(x->ctx, DLAB_MULTI_LEADER_STORE_AVAILABILITY_TABLE))
        count_reply(x, w, node, m->kind);
    if (o->kind != DLAB_APPLY) return DLAB_OK;
    switch (m->kind) {
    case DLAB_MULTI_LEADER_STORE_ACCEPTS: return accept_write(x, w, node, message_key(m));
    case DLAB_MULTI_LEADER_STORE_LEARNS: record_arrival(x, w, node, message_key(m)); break;
    case DLAB_MULTI_LEADER_STORE_CONFLICTS:
        count_conflict(x, w, node, message_key(m), conflicting_sites(m));
        break;
    default:
        if (dlab_world_now(w) >= x->from && !x->over && shown_values(m) > 0)
            dlab_histogram_record(&x->m->siblings, shown_values(m));
    }
    return DLAB_OK;
}

/* --- The sites */

static dlab_multi_leader_store_divergence divergence_of(const dlab_multi_leader_store_monitor *x,
                                                        const dlab_world *w, uint32_t key)
{
    const dlab_multi_leader_store *c = x->store;
    const uint32_t value = dlab_multi_leader_store_visible(c, cell_of(x, w, 0, key));
    dlab_multi_leader_store_divergence apart = { 0 };
    for (uint32_t site = 0; site < c->sites; site++) {
        const multi_leader_cell *cell = cell_of(x, w, site, key);
        int64_t newest = 0, sum = 0; /* over the numbers of this site's writes that each site knows */
        for (uint32_t other = 0; other < c->sites; other++) {
            const int64_t known = cell_of(x, w, other, key)->known[site];
            newest = known > newest ? known : newest;
            sum += known;
        }
        apart.divergent |= dlab_multi_leader_store_visible(c, cell) != value;
        apart.waiting += newest * c->sites - sum;
        apart.siblings |= dlab_multi_leader_store_value_count(c, cell) > 1;
    }
    return apart;
}

static void sample_key(dlab_multi_leader_store_monitor *x, const dlab_world *w, uint32_t key)
{
    const dlab_multi_leader_store_divergence now = divergence_of(x, w, key), before = x->apart[key];
    x->total_divergence.divergent += now.divergent - before.divergent;
    x->total_divergence.waiting += now.waiting - before.waiting;
    x->total_divergence.siblings += now.siblings - before.siblings;
    x->apart[key] = now;
}

int dlab_multi_leader_store_monitor_event(void *monitor, dlab_world *w, const dlab_event *e)
{
    dlab_multi_leader_store_monitor *x = monitor;
    const uint32_t keys = x->store->clients.keys;
    for (uint32_t key = 0; x->samples_all_keys && key < keys; key++) note_change(x, key);
    for (uint32_t word = 0; word <= keys / 64; word++)
        for (uint64_t *bits = &x->changed[word]; *bits != 0; *bits &= *bits - 1)
            sample_key(x, w, 64 * word + (uint32_t)__builtin_ctzll(*bits));
    const dlab_multi_leader_store_divergence all = x->total_divergence;
    const sites_row row = { dlab_seconds(e->time), all.divergent, all.waiting, all.siblings };
    if (dlab_emit(x->ctx, DLAB_MULTI_LEADER_STORE_SITES_TABLE, &row) || dlab_step(x->ctx, keys / 16 + 1))
        return x->ctx->err.code;
    if (dlab_recording(x->ctx))
        dlab_scene_state(x->ctx->scene, e->time, DLAB_NOBODY, "divergent=%lld lacking=%lld",
                         (long long)row.divergent, (long long)row.waiting);
    if (e->time >= x->from && e->time <= x->until) {
        x->m->divergent_fraction.num += (double)row.divergent;
        x->m->divergent_fraction.den += keys;
    }
    return dlab_world_at(w, e->time + dlab_ns(x->sample_interval), EVENT_SAMPLE, 0, 0, 0);
}

/* Sites that know the same writes must show the same values. */
static void compare_all(const dlab_multi_leader_store_monitor *x, dlab_world *w)
{
    const dlab_multi_leader_store *c = x->store;
    for (uint32_t key = 0; key < c->clients.keys; key++)
        for (uint32_t site = 1; site < c->sites; site++)
            if (dlab_multi_leader_store_visible(c, cell_of(x, w, site, key)) !=
                dlab_multi_leader_store_visible(c, cell_of(x, w, 0, key)))
                dlab_world_break(w, DLAB_MULTI_LEADER_STORE_AGREE);
}

/* Once clients have stopped writing, end the run as soon as every site has every write. */
bool dlab_multi_leader_store_monitor_after(void *monitor, dlab_world *w)
{
    dlab_multi_leader_store_monitor *x = monitor;
    const int64_t now = dlab_world_now(w);
    if (now <= x->until) return false;
    const uint32_t sites = x->store->sites;
    const size_t count = (size_t)x->store->clients.keys * sites * sites;
    for (; x->next < count; x->next++)
        if (x->missing[x->next] != 0) return false;
    x->m->convergence_time = dlab_seconds(now - x->until);
    compare_all(x, w);
    return true;
}

/* --- The end */

/* Count the accepted writes that the converged values do not build on. The join of all sites gives those
 * values. */
static int count_lost(dlab_multi_leader_store_monitor *x, const dlab_world *w)
{
    const dlab_multi_leader_store *c = x->store;
    multi_leader_cell *all = dlab_alloc(x->ctx, 1, c->cell);
    if (all == NULL) return x->ctx->err.code;
    for (uint32_t key = 0; key < c->clients.keys; key++) {
        bool conflict;
        uint32_t kept = 0;
        memcpy(all, cell_of(x, w, 0, key), c->cell);
        for (uint32_t site = 1; site < c->sites; site++)
            (void)dlab_multi_leader_store_join(c, all, cell_of(x, w, site, key), &conflict);
        for (uint32_t site = 0; site < c->sites; site++) kept += all->known[site];
        if (c->p.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER) kept = all->updates;
        x->m->writes += x->accepted[key];
        x->m->lost += x->accepted[key] - kept;
    }
    return DLAB_OK;
}

int dlab_multi_leader_store_monitor_end(dlab_multi_leader_store_monitor *x, dlab_world *w)
{
    for (uint32_t site = 0; site < x->store->sites; site++) {
        x->by_site[site].site = site;
        if (dlab_emit(x->ctx, DLAB_MULTI_LEADER_STORE_AVAILABILITY_TABLE, &x->by_site[site]))
            return x->ctx->err.code;
    }
    return count_lost(x, w);
}

/* One run: requests arrive until `duration`; then no fault begins, and what is under way finishes. */
#include <distlab/client_watch.h>

#include "engine/frame/backlog_trend.h"
#include "engine/frame/final_load.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "models/caching/tier/internal.h"

enum { WRITES_MAX = 2000000000 };

static void note_history(tier *t, const job *j, int32_t type, int64_t value)
{
    if (!dlab_wants(t->ctx, TIER_HISTORY_TABLE)) return;
    const dlab_client_event e = {
        dlab_seconds(now(t)), j->process, type, j->kind == JOB_WRITE, j->key, value, -1
    };
    (void)dlab_emit(t->ctx, TIER_HISTORY_TABLE, &e);
}

static void check_read(tier *t, const job *j)
{
    const record *r = &t->records[j->key];
    const bool stale = j->version < j->due;
    dlab_ratio_add(&t->row.stale_fraction, stale, 1);
    if (dlab_recording(t->ctx) && stale) dlab_tier_show_event(t, j, "stale read", j->due);
    if (dlab_recording(t->ctx) && stale) dlab_tier_show_sample(t, "stale");
    if (!measured(t, j)) return;
    dlab_ratio_add(&t->m->stale_fraction, stale, 1);
    if (!stale) return;
    const int64_t replaced_ns = j->version == 0 ? r->replaced_ns : revision_of(t, j->version)->replaced_ns;
    dlab_histogram_record(&t->m->staleness, j->begun_ns - replaced_ns);
}

/* The row of the interval in which a request has ended for its client, who gives up at the timeout. */
static dlab_tier_load_row *row_of_end(tier *t, const job *j)
{
    if (!late(t, j)) return &t->row;
    const size_t k = (size_t)((j->begun_ns + dlab_ns(t->p->timeout)) / dlab_ns(t->p->interval));
    return k < t->closed_rows.count ? &t->closed_rows.rows[k] : &t->row;
}

void dlab_tier_finish(tier *t, job *j)
{
    session *s = &t->sessions[j->client];
    record *r = &t->records[j->key];
    const bool reads = j->kind == JOB_READ, good = !j->failed && !late(t, j) && !t->gave_up;
    const int32_t outcome = good ? DLAB_HISTORY_OK : j->committed ? DLAB_HISTORY_INFO : DLAB_HISTORY_FAIL;
    note_history(t, j, outcome,
                 !reads ? (int64_t)j->value
                 : good ? (int64_t)revision_of(t, j->version)->value
                        : -1);
    if (s->process == j->process) {
        s->busy = false;
        if (outcome == DLAB_HISTORY_INFO) s->process = t->processes++;
    }
    dlab_ratio_add(&row_of_end(t, j)->success_ratio, good, 1);
    dlab_ratio_add(&t->m->success_ratio, good, measured(t, j));
    t->m->unanswered.num += t->gave_up && measured(t, j) && !late(t, j);
    if (measured(t, j) && !j->failed && !t->gave_up)
        dlab_histogram_record(reads ? &t->m->read_latency : &t->m->write_latency, now(t) - j->begun_ns);
    if (good && reads) check_read(t, j);
    if (j->request != NULL) dlab_tier_reply(t, j, good);
    if (good && !reads && j->version > r->acknowledged) r->acknowledged = j->version;
    dlab_tier_free_job(t, j);
}

static void schedule_arrival(tier *t, uint32_t kind)
{
    const double rate = kind == EVENT_READ ? t->p->read_rate : t->p->write_rate;
    if (rate <= 0) return;
    const double drawn = dlab_rng_exponential(kind == EVENT_READ ? &t->reads : &t->writes) / rate;
    const double wait = dlab_load_wait(t->ctx, dlab_seconds(t->scheduler.now), drawn);
    if (wait < t->p->duration) (void)dlab_tier_schedule(t, dlab_ns(wait), kind, 0);
}

/* The load is open, so a client may still be waiting for an earlier request; the new one then gets its own
 * process number in the history. */
static inline __attribute__((always_inline)) void begin_request(tier *t, job *j)
{
    const dlab_tier_params *p = t->p;
    const bool reads = j->kind == JOB_READ;
    j->edge = (uint32_t)(p->sticky ? j->client % (uint64_t)p->edges
                                   : dlab_rng_below(&t->routes, (uint64_t)p->edges));
    j->node = client_node(t, j);
    j->due = t->records[j->key].acknowledged;

    session *s = &t->sessions[j->client];
    if (!s->announced) {
        *s = (session){ .process = j->client, .announced = true };
        dlab_tier_note(t, DLAB_TRACE_START, ROLE_CLIENT, j->node, 0, 0);
    }
    j->process = s->busy ? t->processes++ : s->process;
    s->busy = true;
    t->row.offered += reads;
    if (dlab_recording(t->ctx) && reads) dlab_tier_show_sample(t, "read");
    note_history(t, j, DLAB_HISTORY_INVOKE, reads ? -1 : (int64_t)j->value);
    (reads ? dlab_tier_read : dlab_tier_write)(t, j);
}

void dlab_tier_begin(tier *t, job *j) { begin_request(t, j); }

static void arrive(tier *t, uint32_t kind)
{
    const dlab_tier_params *p = t->p;
    const bool reads = kind == EVENT_READ;
    dlab_rng *rng = reads ? &t->reads : &t->writes;
    job *j = dlab_tier_new_job(t, (job){ .kind = reads ? JOB_READ : JOB_WRITE, .begun_ns = now(t) });
    if (j == NULL) return;
    j->key = (uint32_t)dlab_zipf_draw(&t->zipf, rng);
    j->item = j->key * (uint32_t)p->variants + (uint32_t)dlab_rng_below(&t->routes, (uint64_t)p->variants);
    j->client = (uint32_t)dlab_rng_below(&t->routes, (uint64_t)p->clients);
    j->value = reads ? 0 : ++t->values;
    if (t->values > WRITES_MAX) (void)dlab_fail(&t->ctx->err, DLAB_ERANGE, "more than %d writes", WRITES_MAX);
    begin_request(t, j);
    schedule_arrival(t, kind);
}

/* Empty intervals are skipped unless the table `load` is kept. */
void dlab_tier_close_rows(tier *t, int64_t time_ns)
{
    const int64_t length_ns = dlab_ns(t->p->interval);
    while (t->row_end_ns <= time_ns && !dlab_step(t->ctx, 1)) {
        dlab_tier_load_row *row = &t->row;
        const int64_t start_ns = t->rows * length_ns;
        const double length = dlab_seconds(t->row_end_ns - start_ns);
        row->time = dlab_seconds(start_ns);
        row->offered /= length;
        row->origin_rate /= length;
        row->origin_write_rate /= length;
        row->unsaved = t->unsaved;
        if (t->row_end_ns > t->warmup_ns && (t->row_end_ns - start_ns == length_ns || t->rows == 0))
            t->m->peak_origin_rate = fmax(t->m->peak_origin_rate, row->origin_rate);
        if (dlab_wants(t->ctx, TIER_LOAD_TABLE) &&
            dlab_rows_push(&t->closed_rows, t->ctx->arena.memory, &t->ctx->err, *row))
            return;
        *row = (dlab_tier_load_row){ .peak_recomputes = t->recomputes };
        t->rows = dlab_wants(t->ctx, TIER_LOAD_TABLE) || t->row_end_ns == t->end_ns ||
                          time_ns / length_ns == t->rows
                      ? t->rows + 1
                      : time_ns / length_ns;
        const int64_t next_ns = (t->rows + 1) * length_ns;
        t->row_end_ns = t->rows * length_ns >= t->end_ns ? INT64_MAX
                        : next_ns < t->end_ns            ? next_ns
                                                         : t->end_ns;
    }
}

static void change_shards(tier *t)
{
    t->placement = &t->placements[1];
    if (dlab_recording(t->ctx)) dlab_tier_show_shards(t);
}

static void purge(tier *t)
{
    if (dlab_recording(t->ctx)) dlab_scene_event(t->ctx->scene, now(t), DLAB_NOBODY, DLAB_NOBODY, "purge");
    for (uint32_t node = 1; node < t->nodes; node++) dlab_tier_empty(t, node);
}

static inline __attribute__((always_inline)) void handle(tier *t, const dlab_event *e)
{
    if (dlab_recording(t->ctx)) dlab_tier_show_expiries(t, now(t));
    if (e->kind == EVENT_JOB) dlab_tier_resume(t, event_job(e));
    else if (e->kind == EVENT_HEAL) (void)dlab_faults_end(&t->faults, event_fault_process(e));
    else if (t->ended) return;
    else if (e->kind <= EVENT_WRITE) arrive(t, e->kind);
    else if (e->kind == EVENT_CHANGE) change_shards(t);
    else if (e->kind == EVENT_FAULT) (void)dlab_faults_begin(&t->faults, event_fault_process(e));
    else if (e->kind == EVENT_PURGE) purge(t);
    else if (now(t) < t->flush_ns) (void)dlab_tier_schedule(t, t->flush_ns - now(t), EVENT_FLUSH, 0);
    else {
        dlab_tier_flush(t);
        (void)dlab_tier_schedule(t, dlab_ns(t->p->flush_interval), EVENT_FLUSH, 0);
    }
}

void dlab_tier_handle(tier *t, const dlab_event *e) { handle(t, e); }

static void start_timers(tier *t)
{
    const dlab_tier_params *p = t->p;
    if (p->change != 0) (void)dlab_tier_schedule(t, dlab_ns(p->change_at), EVENT_CHANGE, 0);
    if (p->purge_at >= 0) (void)dlab_tier_schedule(t, dlab_ns(p->purge_at), EVENT_PURGE, 0);
    if (p->pattern == TIER_WRITE_BEHIND)
        (void)dlab_tier_schedule(t, dlab_ns(p->flush_interval * dlab_rng_unit(&t->coins)), EVENT_FLUSH, 0);
}

typedef struct tier_backlogs {
    dlab_backlog_trend origin, caches;
    int64_t first_ns, next_ns; /* the times of the first and of the next sample */
} tier_backlogs;

/* Sample the queues of the origin and of the caches, and report overload after the last sample. */
static void sample_backlogs(tier *t, tier_backlogs *backlogs)
{
    const dlab_tier_params *p = t->p;
    backlogs->next_ns = INT64_MAX;
    if (p->timeout > 0 && isfinite(p->timeout)) return;
    const double lookup_time =
        p->cache_service.kind < 0 ? 0 : dlab_distribution_mean(&p->cache_service, t->ctx->pool);
    double lookups = 0, waiting_lookups = 0, highest_utilisation = 0;
    for (uint32_t node = 1; node < t->nodes && lookup_time > 0; node++) {
        server *cache = &t->servers[node];
        const double waiting = fmax(0, dlab_seconds(cache->free_ns - now(t))) / lookup_time;
        /* A hot key can overload one cache by less than the noise of all caches together. */
        dlab_backlog_sample_among(&cache->backlog, cache->row.hit_ratio.den + waiting, waiting, t->nodes - 1);
        highest_utilisation = fmax(highest_utilisation, dlab_backlog_utilisation(&cache->backlog));
        lookups += cache->row.hit_ratio.den;
        waiting_lookups += waiting;
    }
    dlab_backlog_sample(&backlogs->caches, lookups + waiting_lookups, waiting_lookups);
    dlab_backlog_sample(&backlogs->origin, t->m->origin_rate + t->m->origin_write_rate,
                        p->queue != 0 ? 0 : (double)t->waiting.length);
    if (backlogs->origin.samples < DLAB_BACKLOG_PARTS)
        backlogs->next_ns = backlogs->first_ns +
                            (t->end_ns - backlogs->first_ns) / DLAB_BACKLOG_PARTS * backlogs->origin.samples;

    const dlab_queue_load origin = { .subject = "workers",
                                     .utilisation = dlab_backlog_utilisation(&backlogs->origin) };
    dlab_account_for_load(t->ctx, &origin,
                          "the origin's queue keeps growing, so latency depends on duration: "
                          "raise workers or set queue");
    highest_utilisation = fmax(highest_utilisation, dlab_backlog_utilisation(&backlogs->caches));
    const dlab_queue_load caches = { .subject = "cache_service", .utilisation = highest_utilisation };
    dlab_account_for_load(
        t->ctx, &caches,
        "a cache gets more lookups than cache_service allows, so latency grows with duration");
}

static void handle_remaining_events(tier *t)
{
    dlab_event e;
    while (!t->ctx->err.code && !dlab_step(t->ctx, 1) && dlab_next(&t->scheduler, INT64_MAX, &e))
        dlab_tier_handle(t, &e);
}

static bool has_parked_jobs(const tier *t)
{
    for (uint32_t node = 0; node < t->nodes; node++)
        if (t->servers[node].parked.length > 0) return true;
    return false;
}

/* After the last arrival, handle the events of jobs and the ends of faults. Requests that a pause holds for
 * good are unanswered. They finish after that, so that the caches can be checked at rest. */
static void follow_requests(tier *t)
{
    t->ended = true;
    dlab_faults_close(&t->faults, t->end_ns);
    /* This event is ignored, but moves the clock to the end of the measured time. */
    (void)dlab_tier_schedule(t, t->end_ns - now(t), EVENT_PURGE, 0);
    handle_remaining_events(t);
    t->gave_up = has_parked_jobs(t);
    if (t->gave_up && dlab_faults_heal(&t->faults) == DLAB_OK) handle_remaining_events(t);
}

static void simulate(tier *t)
{
    dlab_event e;
    const int64_t first_sample_ns = dlab_final_load_start(t->ctx, t->warmup_ns, t->end_ns);
    tier_backlogs backlogs = { .first_ns = first_sample_ns, .next_ns = first_sample_ns };
    schedule_arrival(t, EVENT_READ);
    schedule_arrival(t, EVENT_WRITE);
    start_timers(t);
    while (!t->ctx->err.code && !dlab_step(t->ctx, 1) && dlab_next(&t->scheduler, t->end_ns - 1, &e)) {
        if (now(t) >= t->row_end_ns) dlab_tier_close_rows(t, now(t));
        if (now(t) >= backlogs.next_ns) sample_backlogs(t, &backlogs);
        handle(t, &e);
    }
    if (t->ctx->err.code) return;
    sample_backlogs(t, &backlogs);
    dlab_tier_close_rows(t, t->end_ns);
    t->m->unsaved = t->unsaved;
    follow_requests(t);
}

/* Count the key of an entry as stale if a reader would be sent to this entry and get an old value. */
static void count_if_stale(tier *t, const slot *s)
{
    const uint32_t key = s->item / (uint32_t)t->p->variants;
    record *r = &t->records[key];
    if (r->stale || s->entry.version >= r->stored || !dlab_tier_usable(&t->rules, &s->entry, t->end_ns))
        return;
    const int level = (int)t->servers[s->node].row.level;
    const uint32_t width = level == t->inner ? (uint32_t)dlab_tier_shards_max(t->p) : 1;
    for (uint32_t copy = 0; copy < dlab_tier_copies(t, level, key); copy++)
        r->stale |= s->node == dlab_tier_cache_of(t, level, (s->node - t->first[level]) / width, key, copy);
    t->m->stale_keys += r->stale;
}

/* All requests have finished, so an old entry stays until it expires or its key is written again. */
static void count_stale_keys(tier *t)
{
    for (size_t k = 0; k < t->index_capacity && !dlab_step(t->ctx, k % 2); k++)
        if (t->index[k] != NULL) count_if_stale(t, t->index[k]);
}

/* `span` is the length of the measured time in s. */
static void report(tier *t, double span)
{
    dlab_tier_metrics *m = t->m;
    double most = 0, total = 0;
    m->unanswered.den = m->success_ratio.den;
    m->origin_rate /= span;
    m->origin_write_rate /= span;
    m->utilisation = t->p->workers > 0 ? fmin(1, t->busy_time / span / (double)t->p->workers) : NAN;
    for (size_t k = 0; k < t->closed_rows.count; k++)
        if (dlab_emit(t->ctx, TIER_LOAD_TABLE, &t->closed_rows.rows[k])) return;
    for (uint32_t node = 1; node < t->nodes; node++) {
        dlab_tier_cache_row *row = &t->servers[node].row;
        row->offered = row->hit_ratio.den / span;
        if (dlab_emit(t->ctx, TIER_CACHES_TABLE, row)) return;
        if (row->level < t->inner) continue;
        most = fmax(most, row->offered);
        total += row->offered;
    }
    m->imbalance = total > 0 ? most / total * (t->nodes - t->first[t->inner]) : NAN;
    count_stale_keys(t);
}

static int open_random_streams(tier *t)
{
    const dlab_tier_params *p = t->p;
    dlab_ctx *ctx = t->ctx;
    dlab_rng *const streams[] = { &t->reads, &t->writes,    &t->routes, &t->delays,
                                  &t->work,  &t->lifetimes, &t->coins };
    dlab_sampler *const samplers[] = { &t->recompute, &t->revalidation, &t->write_time, &t->delay,
                                       &t->cache_service };
    const dlab_distribution *const distributions[] = { &p->recompute, &p->revalidation, &p->write_time,
                                                       &p->delay, &p->cache_service };
    for (size_t k = 0; k < sizeof streams / sizeof *streams; k++)
        dlab_stream(ctx, streams[k], dlab_purpose_of("caching.tier.draws"), k);
    for (size_t k = 0; k < sizeof distributions / sizeof *distributions; k++)
        if (dlab_sampler_init_optional(samplers[k], distributions[k], ctx->pool, &ctx->arena, &ctx->err))
            return ctx->err.code;
    t->salt = dlab_rng_u64(&t->routes);
    return dlab_zipf_init(&t->zipf, p->keys, p->zipf, &ctx->err);
}

/* Decide which invariants the design guarantees. Leases order the fills of one cache. They guarantee nothing
 * about updates, or about a level further in that has missed a write. */
static void choose_invariants(tier *t)
{
    const dlab_tier_params *p = t->p;
    const dlab_tier_rules intended = dlab_tier_rules_of(p, (dlab_tier_bugs){ 0 });
    const bool faultless = p->faults.count == 0 && p->crash_rate == 0;
    const bool all_notified = p->invalidate_loss == 0 && faultless && p->change == 0;
    const bool one_home = !dlab_tier_writes_via_cache(p) || p->pattern == TIER_WRITE_BEHIND ||
                          dlab_tier_sites(p, t->inner) == 1;
    t->guarantees_one_flight = intended.one_flight;
    t->guarantees_order = intended.versions || (intended.guards_fills && !intended.updates && one_home &&
                                                (p->levels == 1 || all_notified));
}

static void run_and_report(tier *t)
{
    double span = dlab_seconds(t->end_ns - t->warmup_ns);
    if (t->port == NULL) {
        simulate(t);
    } else {
        start_timers(t);
        span = dlab_tier_serve(t);
    }
    if (!t->ctx->err.code) report(t, span);
}

int dlab_tier_run(const dlab_tier_params *p, dlab_tier_bugs bugs, dlab_tier_metrics *m, dlab_ctx *ctx)
{
    const int64_t clients = ctx->port != NULL ? ctx->port->demand.users : p->clients;
    tier t = { .p = p,
               .m = m,
               .ctx = ctx,
               .rules = dlab_tier_rules_of(p, bugs),
               .resets_flush = bugs.resets_flush,
               .inner = (int)p->levels - 1,
               .nodes = (uint32_t)dlab_tier_nodes(p),
               .processes = clients,
               .port = ctx->port,
               .has_callees = ctx->port != NULL && ctx->port->demand.has_callees,
               .warmup_ns = dlab_ns(p->warmup),
               .end_ns = dlab_ns(p->duration),
               .row_end_ns = dlab_ns(fmin(p->interval, p->duration)) };
    choose_invariants(&t);
    if (open_random_streams(&t) || dlab_step(ctx, (uint64_t)p->keys / 32)) return ctx->err.code;
    t.records = dlab_alloc(ctx, (size_t)p->keys, sizeof(record));
    t.sessions = dlab_alloc(ctx, (size_t)clients, sizeof(session));
    if (ctx->err.code) return ctx->err.code;
    if (!dlab_scheduler_open(&t.scheduler, ctx->arena.memory, &ctx->err) &&
        !dlab_rows_extend(&t.revisions, 1, ctx->arena.memory, &ctx->err) && !dlab_tier_open_caches(&t) &&
        !dlab_tier_open_faults(&t))
        run_and_report(&t);
    ctx->fingerprint = t.scheduler.fingerprint;
    dlab_rows_free(&t.revisions, ctx->arena.memory);
    dlab_rows_free(&t.closed_rows, ctx->arena.memory);
    dlab_rows_free(&t.dirty, ctx->arena.memory);
    dlab_rows_free(&t.versions, ctx->arena.memory);
    dlab_scheduler_close(&t.scheduler);
    if (t.expiries != NULL) dlab_scheduler_close(t.expiries);
    return ctx->err.code;
}

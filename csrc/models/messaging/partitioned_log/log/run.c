/* See log.h. The memory, the events and the trace of one run. */
#include "engine/frame/backlog_trend.h"
#include "engine/frame/final_load.h"
#include "engine/frame/overload.h"
#include "models/messaging/partitioned_log/log/internal.h"

enum { PART_SHIFT = 16, RETRANSMISSIONS_MAX = 15 };
static const double RETRANSMISSION = 0.2; /* s: the shortest timeout of TCP in Linux */
static const double LONGEST_RUN = 1e9;    /* s, where the end is not known in advance */

const dlab_trace_schema dlab_log_schema = { .messages = DLAB_LABELS(DLAB_LOG_MESSAGES),
                                            .timers = DLAB_LABELS(DLAB_LOG_TIMERS),
                                            .requests = DLAB_LABELS(DLAB_LOG_REQUESTS),
                                            .notes = DLAB_LABELS(DLAB_LOG_NOTES),
                                            .states = DLAB_LABELS(DLAB_LOG_STATES),
                                            .roles = DLAB_NAMES(DLAB_LOG_ROLES),
                                            .invariants = DLAB_NAMES(DLAB_LOG_INVARIANTS) };

dlab_handle dlab_log_schedule(cluster *c, int64_t time, uint32_t kind, uint32_t node, uint64_t a, uint64_t b)
{
    const dlab_event e = {
        .time = time <= c->log.end_ns ? time : c->log.end_ns + 1, .kind = kind, .node = node, .a = a, .b = b
    };
    return dlab_schedule(&c->log.scheduler, &e, 0);
}

dlab_handle dlab_log_at(dlab_topic *log, uint32_t part, int64_t time, uint32_t kind, uint32_t node,
                        uint64_t a, uint64_t b)
{
    return dlab_log_schedule(cluster_of(log), time, (part + 1) << PART_SHIFT | kind, node, a, b);
}

uint32_t dlab_log_attach(dlab_topic *log, const dlab_log_part *part)
{
    cluster *c = cluster_of(log);
    if (DLAB_CHECK(&log->ctx->err, c->part_count < DLAB_LOG_PARTS_MAX)) return 0;
    c->parts[c->part_count] = *part;
    return c->part_count++;
}

bool dlab_log_within_limit(cluster *c, size_t rows)
{
    if (rows <= RECORDS_MAX) return true;
    dlab_fail(&c->log.ctx->err, DLAB_ELIMIT,
              "%zu records are too many for one run: lower arrival_rate or duration", rows);
    return false;
}

int64_t dlab_log_delay(const dlab_topic *log, dlab_rng *rng)
{
    return dlab_sample_wait(&((const cluster *)log)->delay, rng);
}

/* TCP sends a lost packet again, and waits twice as long after each loss. */
int64_t dlab_log_draw_delay(cluster *c, const dlab_sampler *delay, dlab_rng *rng, double slow)
{
    double time = dlab_seconds(dlab_sample_wait(delay, rng)) * slow;
    for (int i = 0; c->p.loss > 0 && i < RETRANSMISSIONS_MAX && dlab_rng_unit(&c->error_rng) < c->p.loss; i++)
        time += RETRANSMISSION * (1 << i);
    return span(time);
}

int dlab_log_table(const dlab_topic *log, const char *name)
{
    const dlab_table *tables = log->ctx->model->outputs;
    int k = 0;
    while (tables[k].name != NULL && strcmp(tables[k].name, name) != 0) k++;
    (void)DLAB_CHECK(&log->ctx->err, tables[k].name != NULL);
    return k;
}

uint32_t dlab_log_message(cluster *c, unsigned type, unsigned label, uint32_t node, uint32_t peer,
                          uint32_t id, uint32_t a, uint64_t b)
{
    if (!tracing(c)) return 0;
    if (type == DLAB_TRACE_SEND) id = ++c->last_message;
    const dlab_record record = {
        now(c), (uint16_t)type, (uint16_t)label, (uint16_t)node, (uint16_t)peer, id, a, b
    };
    dlab_ctx *ctx = c->log.ctx;
    if (ctx->trace_window.end == 0) dlab_trace_put(&c->log.trace, &record);
    else if (c->keeps_trace && now(c) >= ctx->trace_window.begin && now(c) <= ctx->trace_window.end)
        (void)dlab_rows_push(&c->windowed, ctx->arena.memory, &ctx->err, record);
    if (recording(c)) dlab_log_show_record(c, &record);
    return id;
}

void dlab_log_trace(dlab_topic *log, unsigned type, unsigned label, uint32_t node, uint32_t a, uint64_t b)
{
    dlab_log_message(cluster_of(log), type, label, node, DLAB_NO_NODE, 0, a, b);
}

void dlab_log_trace_message(dlab_topic *log, unsigned message, uint32_t from, uint32_t to, int64_t delay,
                            uint32_t a, uint64_t b)
{
    cluster *c = cluster_of(log);
    if (recording(c))
        dlab_scene_message(log->ctx->scene,
                           (dlab_hop){ from, to, now(c), dlab_later(delay, now(c)), DLAB_ARRIVED }, "%s",
                           dlab_log_schema.messages[message].name);
    if (!c->keeps_trace) return;
    const uint32_t id = dlab_log_message(c, DLAB_TRACE_SEND, message, from, to, 0, a, b);
    dlab_log_schedule(c, dlab_later(delay, now(c)), ON_ARROW + message, arrow_nodes(from, to),
                      arrow_payload(id, a), b);
}

uint32_t dlab_log_add_nodes(dlab_topic *log, unsigned role, uint32_t count)
{
    cluster *c = cluster_of(log);
    const size_t first = c->roles.count;
    if (count > 0 && RESERVE(c, &c->roles, first + count)) {
        memset(c->roles.rows + first, (int)role, count);
        c->roles.count += count;
    }
    const bool shown = recording(c) && role != DLAB_LOG_CONTROLLER && role != DLAB_LOG_COORDINATOR;
    for (uint32_t node = (uint32_t)first; shown && node < first + count; node++)
        dlab_scene_actor(log->ctx->scene, node, role == DLAB_LOG_BROKER ? node : DLAB_NOBODY, "%s",
                         dlab_log_schema.roles[role]);
    return (uint32_t)first;
}

void dlab_log_break(dlab_topic *log, unsigned invariant)
{
    if (log->violations->violations == 0)
        dlab_log_trace(log, DLAB_TRACE_BROKEN, invariant, DLAB_NO_NODE, 0, 0);
    dlab_break(log->violations, (int32_t)invariant + 1);
}

static int open_partitions(cluster *c, dlab_ctx *ctx)
{
    const uint32_t n = c->log.partitions;
    replica *replicas = dlab_alloc(ctx, n * c->rules.replicas, sizeof *replicas);
    if (ctx->port != NULL) c->unsettled = dlab_alloc(ctx, dlab_marks_words(n), sizeof *c->unsettled);
    const size_t fetchers = (size_t)c->p.replica_fetchers * c->broker_count * c->broker_count;
    if (fetchers > 0 && c->rules.replicas > 1) c->fetchers = dlab_alloc(ctx, fetchers, sizeof *c->fetchers);
    c->log.views = dlab_alloc(ctx, n, sizeof *c->log.views);
    if (failed(c) || (c->partitions = dlab_alloc(ctx, n, sizeof *c->partitions)) == NULL)
        return ctx->err.code;
    for (uint32_t i = 0; i < n; i++) {
        c->log.views[i].stable = INT64_MAX;
        c->partitions[i] = (partition){ .control = dlab_log_control_of(&c->rules),
                                        .replicas = replicas,
                                        .number = i,
                                        .first_fate = NONE,
                                        .isr_size = c->rules.replicas };
        for (uint32_t r = 0; r < c->rules.replicas; r++)
            *replicas++ = (replica){ .state = { .self = r, .leader = NOBODY },
                                     .broker = (i + r) % c->broker_count,
                                     .flush_at = NEVER };
    }
    return DLAB_OK;
}

static int open_producers(cluster *c, dlab_ctx *ctx)
{
    const size_t most = c->log.partitions > c->producer_count ? c->log.partitions : c->producer_count;
    c->selected = dlab_alloc(ctx, most, sizeof *c->selected);
    c->spare = dlab_alloc(ctx, most / 2, sizeof *c->spare);
    c->retries = dlab_retry_calls_open(ctx, c->p.retry, c->p.producers);
    c->producers = dlab_alloc(ctx, c->producer_count, sizeof *c->producers);
    c->connections = dlab_alloc(ctx, c->producer_count * c->broker_count, sizeof *c->connections);
    if (failed(c)) return ctx->err.code;
    for (uint32_t i = 0; i < c->producer_count; i++)
        for (uint32_t n = 0; n < c->broker_count; n++)
            *connection_at(c, i, n) =
                (connection){ .producer = i, .broker = n, .ready_at = NEVER, .open = n < c->log.partitions };
    return DLAB_OK;
}

static int open_random_streams(cluster *c, dlab_ctx *ctx)
{
    dlab_rng *const streams[] = { &c->key_rng,   &c->client_rng, &c->replica_rng, &c->error_rng,
                                  &c->crash_rng, &c->disk_rng,   &c->metadata_rng };
    for (size_t i = 0; i < sizeof streams / sizeof streams[0]; i++)
        dlab_stream(ctx, streams[i], dlab_purpose_of("messaging.log.cluster"), i);
    if (dlab_sampler_init(&c->delay, &c->p.delay, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&c->fsync, &c->p.fsync, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_sampler_init(&c->replica_delay, &c->p.replica_delay, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    return dlab_sampler_init(&c->restart, &c->p.restart, ctx->pool, 0, &ctx->arena, &ctx->err);
}

static int open_outputs(cluster *c, dlab_ctx *ctx)
{
    dlab_topic *log = &c->log;
    c->keeps_trace = dlab_wants(ctx, dlab_log_table(log, "trace"));
    if (c->keeps_trace || recording(c)) {
        /* With a window, or for a scene alone, the ring only says that somebody is tracing. */
        const size_t capacity = c->keeps_trace && ctx->trace_window.end == 0 ? DLAB_TRACE_DEFAULT : 1;
        log->trace.ring = dlab_alloc(ctx, capacity, sizeof(dlab_record));
        if (failed(c)) return ctx->err.code;
        log->trace.capacity = capacity;
    }
    dlab_log_add_nodes(log, DLAB_LOG_BROKER, c->broker_count);
    dlab_log_add_nodes(log, DLAB_LOG_CONTROLLER, 1);
    dlab_log_add_nodes(log, DLAB_LOG_PRODUCER, c->producer_count - 1);
    dlab_log_add_nodes(log, DLAB_LOG_COORDINATOR, 1);
    if (recording(c)) dlab_log_show_cluster(c);
    const int series = dlab_log_table(log, "series");
    c->sample_at = dlab_wants(ctx, series) || dlab_wants(ctx, dlab_log_table(log, "replicas")) ? 0 : NEVER;
    return failed(c) ? ctx->err.code
                     : dlab_intervals_open(&c->series, ctx, series, c->p.interval, &c->row, 1);
}

int dlab_log_open(dlab_topic **log, const dlab_log_params *p, int32_t bug, dlab_log_metrics *m,
                  dlab_violations *violations, dlab_ctx *ctx)
{
    cluster *c = dlab_alloc(ctx, 1, sizeof *c);
    *log = (dlab_topic *)c;
    if (c == NULL) return ctx->err.code;
    c->p = *p;
    /* Added partitions exist from the start, and are empty until they are used. */
    c->p.partitions += p->partitions_added;
    if (ctx->port != NULL) {
        c->p.duration = LONGEST_RUN;
        c->p.heal_time = 0;
    }
    const int64_t stop_ns = dlab_ns(c->p.duration);
    const int64_t after_stop_ns = dlab_ns(fmin(c->p.heal_time, LONGEST_RUN));
    c->log = (dlab_topic){ .ctx = ctx,
                           .port = ctx->port,
                           .p = &c->p,
                           .bug = bug,
                           .pace = 1,
                           .stop_ns = stop_ns,
                           .end_ns = stop_ns + after_stop_ns,
                           .series_end_ns = stop_ns + (follows_records(c) ? 0 : after_stop_ns),
                           .partitions = (uint32_t)c->p.partitions,
                           .violations = violations };
    c->rules = dlab_log_rules_of(p, bug);
    c->m = m;
    c->broker_count = (uint32_t)p->brokers;
    c->producer_count = (uint32_t)p->producers + 1;
    c->batch_size = dlab_log_batch_size(p);
    if (dlab_scheduler_open(&c->log.scheduler, ctx->arena.memory, &ctx->err) || open_partitions(c, ctx) ||
        open_producers(c, ctx) || dlab_log_metadata_open(c) || open_random_streams(c, ctx) ||
        open_outputs(c, ctx) || dlab_log_brokers_open(c))
        return ctx->err.code;
    dlab_log_tally(&c->log, DLAB_LOG_REPLICAS_IN_SYNC, c->p.partitions * c->p.replication_factor);
    return dlab_log_source_open(c);
}

static void handle(cluster *c, const dlab_event *e)
{
    switch (e->kind) {
#define X(code, name) \
    case code: dlab_log_on_##name(c, e); return;
        EVENTS(X)
#undef X
    }
    const dlab_log_part *part = &c->parts[(e->kind >> PART_SHIFT) - 1];
    dlab_event own = *e;
    own.kind &= (1u << PART_SHIFT) - 1;
    part->event(part->self, &own);
}

static void emit_trace(cluster *c)
{
    const int table = dlab_log_table(&c->log, "trace");
    const dlab_record *windowed = c->windowed.rows;
    const size_t nodes = c->roles.count, count = nodes + c->windowed.count + dlab_trace_count(&c->log.trace);
    for (size_t k = 0; k < count; k++) {
        const dlab_record record =
            k >= nodes ? *(windowed ? &windowed[k - nodes] : dlab_trace_at(&c->log.trace, k - nodes))
                       : (dlab_record){ .type = DLAB_TRACE_START,
                                        .label = (uint16_t)c->roles.rows[k],
                                        .node = (uint16_t)k,
                                        .peer = DLAB_NO_NODE };
        dlab_trace_row row;
        dlab_record_to_row(&record, &row);
        if (dlab_step(c->log.ctx, 1) || dlab_emit(c->log.ctx, table, &row)) return;
    }
}

void dlab_log_advance(cluster *c, int64_t until, const bool *interrupted)
{
    dlab_topic *log = &c->log;
    dlab_ctx *ctx = log->ctx;
    uint64_t fingerprint = log->scheduler.fingerprint;
    for (dlab_event e; !ctx->err.code && !*interrupted && dlab_next(&log->scheduler, until, &e);) {
        if (e.kind >= ON_ARROW && e.kind >> PART_SHIFT == 0) {
            dlab_log_message(c, DLAB_TRACE_DELIVER, e.kind - ON_ARROW, arrow_to(&e), arrow_from(&e),
                             arrow_id(&e), arrow_first(&e), arrow_second(&e));
            log->scheduler.fingerprint = fingerprint; /* tracing must not change the fingerprint */
            continue;
        }
        fingerprint = log->scheduler.fingerprint;
        if (e.time >= c->sample_at) dlab_log_sample(c, e.time);
        if (dlab_step(ctx, 1) == DLAB_OK) handle(c, &e);
    }
}

/* Whether the producers have a steady load on limited links, and no random crash or timeout interferes. */
static bool monitors_backlog(const dlab_log_params *p)
{
    if (!dlab_workload_is_steady(&p->workload)) return false;
    if (p->crash_rate + p->producer_crash_rate > 0 || isfinite(p->power_loss_at)) return false;
    return isfinite(p->bandwidth) && p->delivery_timeout > p->duration;
}

/* Simulate until the load ends, and report overload if ever more records wait for their acknowledgement. */
static void advance_watching_backlog(cluster *c)
{
    dlab_backlog_trend trend = { 0 };
    const int64_t first_ns = dlab_final_load_start(c->log.ctx, 0, c->log.stop_ns);
    const int64_t part_ns = (c->log.stop_ns - first_ns) / DLAB_BACKLOG_PARTS;
    for (int part = 0; part <= DLAB_BACKLOG_PARTS; part++) {
        dlab_log_advance(c, first_ns + part_ns * part, &(const bool){ false });
        const int64_t ended = c->m->records_acknowledged + c->m->records_refused + c->m->records_unknown;
        dlab_backlog_sample(&trend, (double)c->m->records_sent, (double)(c->m->records_sent - ended));
    }
    const dlab_queue_load load = { .subject = "bandwidth", .utilisation = dlab_backlog_utilisation(&trend) };
    dlab_account_for_load(c->log.ctx, &load,
                          "records arrive faster than they are acknowledged, so latency grows with duration: "
                          "check bandwidth%s, or lower arrival_rate",
                          c->p.faults.count > 0 ? " and faults" : "");
}

int dlab_log_run(dlab_topic *log)
{
    cluster *c = cluster_of(log);
    dlab_ctx *ctx = log->ctx;
    if (log->port == NULL && monitors_backlog(&c->p)) advance_watching_backlog(c);
    if (log->port != NULL) dlab_log_serve_graph(c);
    else if (follows_records(c)) dlab_log_follow(c);
    else dlab_log_advance(c, log->end_ns, &(const bool){ false });
    if (failed(c)) return ctx->err.code;
    ctx->fingerprint = log->scheduler.fingerprint | 1u;
    log->scheduler.now = log->end_ns;
    dlab_log_sample(c, INT64_MAX);
    if (failed(c)) return ctx->err.code;
    dlab_log_account(c);
    for (uint32_t i = 0; i < c->part_count && !failed(c); i++)
        if (c->parts[i].finish != NULL) c->parts[i].finish(c->parts[i].self);
    if (c->keeps_trace && !failed(c)) emit_trace(c);
    return ctx->err.code;
}

void dlab_log_close(dlab_topic *log)
{
    if (log == NULL) return;
    cluster *c = cluster_of(log);
    dlab_memory *memory = log->ctx->arena.memory;
    for (uint32_t i = 0; i < c->part_count; i++)
        if (c->parts[i].close != NULL) c->parts[i].close(c->parts[i].self);
    for (uint32_t i = 0; c->partitions != NULL && i < log->partitions; i++) {
        partition *p = &c->partitions[i];
        for (uint32_t r = 0; r < c->rules.replicas; r++) dlab_rows_free(&p->replicas[r].entries, memory);
        dlab_rows_free(&p->shown, memory);
        dlab_rows_free(&p->slots, memory);
    }
    for (uint32_t i = 0; c->connections != NULL && i < c->producer_count * c->broker_count; i++)
        dlab_rows_free(&c->connections[i].request_parts, memory);
    dlab_memory_free(memory, c->queues, c->queue_slots * sizeof *c->queues);
    dlab_rows_free(&c->elections, memory);
    dlab_rows_free(&c->records, memory);
    dlab_rows_free(&c->batches, memory);
    dlab_rows_free(&c->roles, memory);
    dlab_rows_free(&c->windowed, memory);
    dlab_rows_free(&c->fates, memory);
    dlab_rows_free(&c->journal, memory);
    dlab_scheduler_close(&log->scheduler);
}

/* One run: changes arrive, processes take their steps, crash and restart, until nothing is left to do. */
#include "components/call_graph/port_scene.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/patience.h"
#include "models/messaging/outbox_relay/internal.h"

/* The load on the database is measured while changes arrive, not while the pipeline drains. */
void dlab_outbox_measure_load(pipeline *s)
{
    const double counted = s->queries;
    for (reader *r = s->readers; r < s->readers + s->relays; r++) {
        const bool idle = r->idle;
        dlab_outbox_relay_wake(s, r);
        r->idle = idle;
    }
    s->m->query_rate = now(s) > 0 ? s->queries / dlab_seconds(now(s)) : NAN;
    s->queries = counted; /* idle relays count their polls again when they wake */
}

static void schedule_arrival(pipeline *s)
{
    const double mean = (double)s->p->writers / s->p->event_rate;
    const int64_t gap = bounded_ns(mean * dlab_rng_exponential(&s->arrivals));
    schedule(s, dlab_load_gap(s->ctx, now(s), gap), EVENT_ARRIVAL, 0, 0);
}

/* Start a group of writers that all change one key. */
static void arrive(pipeline *s)
{
    const dlab_outbox_params *p = s->p;
    const uint32_t key =
        p->keys > 0 ? (uint32_t)dlab_rng_below(&s->arrivals, s->keys) : (uint32_t)(s->arrived / p->writers);
    int64_t wait_ns = 0;
    s->rows[key].touched = true;
    for (int64_t k = 0; k < p->writers && s->arrived < p->events; k++) {
        s->changes[++s->arrived] =
            (change){ .key = key, .deletes = dlab_rng_unit(&s->arrivals) < p->delete_fraction };
        wait_ns = k * dlab_ns(p->writer_gap);
        schedule(s, wait_ns, EVENT_BEGIN, (uint32_t)s->arrived, 0);
    }
    if (s->arrived < p->events) {
        schedule_arrival(s);
        return;
    }
    s->arrivals_end_ns = now(s) + wait_ns;
    dlab_outbox_measure_load(s);
}

static void schedule_crash(pipeline *s, reader *r, int64_t from_ns)
{
    const int64_t wait_ns = dlab_later(from_ns, dlab_outbox_lifetime(s, r->role, &r->crashes));
    schedule(s, wait_ns, EVENT_CRASH, (uint32_t)(r - s->readers), 0);
}

static APART void stop(pipeline *s, reader *r, uint32_t step)
{
    dlab_outbox_crashed(s, r->node, step);
    if (recording(s)) dlab_outbox_show_stop(s, r);
    if (r->role == OUTBOX_RELAY) dlab_outbox_relay_wake(s, r);
    if (r->role == OUTBOX_RELAY && s->calls) dlab_outbox_forget_batch(s, r);
    (void)dlab_cancel(&s->scheduler, r->work);
    (void)dlab_cancel(&s->scheduler, r->flush);
    r->work = r->flush = (dlab_handle){ 0 };
    r->next = r->end = r->stored;
    r->down = true;
    if (recording(s)) dlab_outbox_show_reader(s, r);
}

/* Crash a relay or a task, and return the time until its restart. */
static int64_t crash(pipeline *s, reader *r, uint32_t step)
{
    stop(s, r, step);
    dlab_port_show_crash(s->ctx->port, now(s), r->role == OUTBOX_RELAY ? "relay" : "task");
    if (s->p->restart.kind < 0) return DLAB_TIME_MAX;
    const int64_t wait_ns = dlab_sample_wait(&s->restart, &r->crashes);
    schedule_work(s, r, wait_ns, EVENT_RESTART, 0);
    return wait_ns;
}

/* Schedule the next crash of the fault plan from this time on. */
static void schedule_outage(pipeline *s, reader *r, int64_t from)
{
    const int64_t at = dlab_timeline_next_crash(s->timeline, r->node, from, DLAB_TIME_MAX);
    if (at < INT64_MAX) schedule(s, at - now(s), EVENT_OUTAGE, (uint32_t)(r - s->readers), 0);
}

/* The restart is due at once, and is postponed like every step of a node that is down. */
APART void dlab_outbox_begin_outage(pipeline *s, reader *r)
{
    if (r->down) return;
    stop(s, r, STEP_NONE);
    schedule_work(s, r, 0, EVENT_RESTART, 0);
}

static void on_outage(pipeline *s, reader *r)
{
    dlab_outbox_begin_outage(s, r);
    schedule_outage(s, r, dlab_timeline_done(s->timeline, r->node, now(s), 0));
}

static void trace_node(pipeline *s, int32_t type, uint32_t role, uint32_t node)
{
    dlab_outbox_trace(s, (dlab_trace_row){ .type = type, .label = role, .node = node, .peer = -1 });
}

static APART void start(pipeline *s, reader *r, int32_t type)
{
    trace_node(s, type, r->role, r->node);
    r->down = false;
    if (r->role == OUTBOX_RELAY) dlab_outbox_relay_start(s, r);
    else dlab_outbox_sink_continue(s, r);
}

static void reader_event(pipeline *s, reader *r, const dlab_event *e)
{
    if (e->kind == EVENT_CRASH) {
        schedule_crash(s, r, r->down ? 0 : crash(s, r, STEP_NONE));
        return;
    }
    if (e->kind == STEP_RELAY_OFFSET || e->kind == STEP_SINK_OFFSET) r->flush.word = 0;
    else r->work.word = 0;

    if (e->kind == EVENT_RESTART) start(s, r, DLAB_TRACE_RESTART);
    else if (r->down) return;
    else if (dlab_outbox_crashes(s, r->role)) (void)crash(s, r, e->kind);
    else if (r->role == OUTBOX_RELAY) dlab_outbox_relay_step(s, r, e->kind, event_message_id(e));
    else dlab_outbox_sink_step(s, r, e->kind);
    if (recording(s)) dlab_outbox_show_reader(s, r);
}

/* Is all work done? Each reader always has its next crash scheduled, and any other event is work. */
static bool at_rest(const pipeline *s) { return s->scheduler.live == s->reader_count; }

static inline __attribute__((always_inline)) void handle(pipeline *s, const dlab_event *e)
{
    if (e->kind == EVENT_ARRIVAL) arrive(s);
    else if (e->kind == EVENT_OUTAGE) on_outage(s, &s->readers[e->node]);
    else if (e->kind == EVENT_BEGIN) dlab_outbox_writer_begin(s, (int32_t)e->node);
    else if (e->kind <= STEP_REPLY)
        dlab_outbox_writer_step(s, (int32_t)e->node, e->kind, event_message_id(e));
    else reader_event(s, &s->readers[e->node], e);
}

void dlab_outbox_handle(pipeline *s, const dlab_event *e) { handle(s, e); }

static void run_until(pipeline *s, int64_t until_ns, int64_t events)
{
    dlab_event e;
    while (!s->ctx->err.code && s->arrived < events && !at_rest(s) && !dlab_step(s->ctx, 1)) {
        report_progress(s);
        if (!dlab_next(&s->scheduler, until_ns, &e)) break;
        if (s->timeline == NULL || !dlab_outbox_postpones(s, &e)) handle(s, &e);
    }
}

/* Run alone. The result is whether all work was done in the end. An idle pipeline has no events, so a long
 * patience costs little. */
static bool simulate(pipeline *s)
{
    const dlab_outbox_params *p = s->p;
    dlab_outbox_start(s);
    schedule_arrival(s);
    run_until(s, DLAB_TIME_MAX / 2, p->events);
    const double slowest_step = fmax(fmax(p->poll_interval, p->cdc_lag + p->cdc_poll), p->sink_time);
    const double wait = fmax(OUTBOX_PATIENCE / 2, slowest_step + dlab_outbox_span(p, s->ctx->pool));
    dlab_following following = dlab_following_begin(dlab_terms_of(s->arrivals_end_ns, wait, p->drain_limit));
    while (!s->ctx->err.code &&
           dlab_following_extend(&following, !at_rest(s), s->progress + (uint64_t)s->m->committed))
        run_until(s, following.until_ns, INT64_MAX);
    return at_rest(s);
}

/* In a trace the nodes are the database, the writers, the relays, the broker and the tasks. */
APART void dlab_outbox_start(pipeline *s)
{
    const dlab_outbox_params *p = s->p;
    const double poll = p->pattern == OUTBOX_POLLING ? p->poll_interval : p->cdc_poll;
    s->broker_node = 1 + (uint32_t)p->writers + s->relays;
    s->traced = dlab_wants(s->ctx, OUTBOX_TRACE_TABLE) || recording(s);
    if (recording(s)) dlab_outbox_show_nodes(s);
    trace_node(s, DLAB_TRACE_START, OUTBOX_DATABASE, DATABASE_NODE);
    for (uint32_t k = 1; k <= p->writers; k++) trace_node(s, DLAB_TRACE_START, OUTBOX_WRITER, k);
    trace_node(s, DLAB_TRACE_START, OUTBOX_BROKER, s->broker_node);
    for (uint32_t k = 0; k < s->reader_count; k++) {
        reader *r = &s->readers[k];
        const bool relay = k < s->relays;
        r->role = relay ? OUTBOX_RELAY : OUTBOX_SINK;
        r->node = 1 + (uint32_t)p->writers + k + !relay;
        dlab_stream(s->ctx, &r->crashes, dlab_purpose_of("messaging.outbox.readers"), k);
        r->poll_phase_ns = dlab_ns(poll * dlab_rng_unit(&r->crashes));
        r->offset_phase_ns = dlab_ns(p->offset_interval * dlab_rng_unit(&r->crashes));
        schedule_crash(s, r, 0);
        if (s->component == NULL) schedule_outage(s, r, 0);
        start(s, r, DLAB_TRACE_START);
        if (recording(s)) dlab_outbox_show_reader(s, r);
    }
}

static int open_sampler(dlab_sampler *sampler, const dlab_distribution *d, dlab_ctx *ctx)
{
    return dlab_sampler_init_optional(sampler, d, ctx->pool, &ctx->arena, &ctx->err);
}

static int open_stores(pipeline *s)
{
    const dlab_outbox_params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    const bool filled = p->snapshot_mode != OUTBOX_NEVER;
    s->relays = (uint32_t)dlab_outbox_relays(p);
    s->reader_count = s->relays + (uint32_t)p->tasks;
    s->keys = (uint32_t)dlab_outbox_keys(p);
    const int64_t changes = ctx->port == NULL ? p->events : 0; /* a component grows its array */
    if (dlab_step(ctx, (uint64_t)(changes + s->keys) / 8)) return ctx->err.code;
    /* The wait and the publish after it are one event, so nothing tells which of them is under way. */
    if (dlab_policy_is_own(p->retry)) ctx->policy_place.lacks = "in_flight";
    s->retries = dlab_retry_calls_open(ctx, p->retry, 1);
    s->changes = dlab_alloc(ctx, (size_t)changes + 1, sizeof(change));
    s->rows = dlab_alloc(ctx, s->keys, sizeof(row));
    s->readers = dlab_alloc(ctx, s->reader_count, sizeof(reader));
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t k = 0; k < s->keys; k++)
        s->rows[k] = (row){ .source = filled ? VALUE_ORIGINAL : VALUE_ABSENT, .sink = VALUE_ABSENT };
    if (filled) {
        s->snapshot.chunks = (uint32_t)((p->snapshot_rows + p->chunk_rows - 1) / p->chunk_rows);
        s->m->divergent_keys = p->snapshot_rows;
    }
    return DLAB_OK;
}

int dlab_outbox_run(const dlab_outbox_params *p, dlab_outbox_bugs bugs, dlab_outbox_metrics *m, dlab_ctx *ctx)
{
    pipeline s = { .p = p, .m = m, .bugs = bugs, .ctx = ctx };
    s.report_ns = dlab_wants(ctx, OUTBOX_PROGRESS_TABLE) ? 0 : INT64_MAX;
    s.calls = ctx->port != NULL && ctx->port->demand.has_callees;
    s.fault_nodes = (uint32_t)(dlab_outbox_nodes(p) - (s.calls ? 1 + p->tasks : 0));
    if (open_stores(&s) || open_sampler(&s.database_delay, &p->database_delay, ctx) ||
        open_sampler(&s.transaction_time, &p->transaction_time, ctx) ||
        open_sampler(&s.broker_delay, &p->broker_delay, ctx) || open_sampler(&s.restart, &p->restart, ctx))
        return ctx->err.code;
    dlab_stream(ctx, &s.arrivals, dlab_purpose_of("messaging.outbox.arrivals"), 0);
    dlab_stream(ctx, &s.delays, dlab_purpose_of("messaging.outbox.delays"), 0);
    dlab_stream(ctx, &s.coins, dlab_purpose_of("messaging.outbox.coins"), 0);
    const dlab_node_group nodes[] = { { "database", 1 }, { "writer", p->writers }, { "relay", s.relays },
                                      { "broker", 1 },   { "sink", p->tasks },     { NULL, 0 } };
    const dlab_timeline_plan plan = {
        .faults = p->faults,
        .nodes = s.fault_nodes,
        .kinds = DLAB_KINDS_NODE,
        .names = nodes,
        .calm_from = ctx->port ? 0 : dlab_timeline_until(dlab_outbox_span(p, ctx->pool))
    };
    if (dlab_scheduler_open(&s.scheduler, ctx->arena.memory, &ctx->err) == DLAB_OK &&
        dlab_timeline_open(&s.timeline, &plan, ctx) == DLAB_OK) {
        const bool done = ctx->port != NULL ? dlab_outbox_serve(&s) : simulate(&s);
        if (!ctx->err.code) dlab_outbox_report(&s, done);
    }
    ctx->fingerprint = s.scheduler.fingerprint;
    for (uint32_t k = 0; k < s.reader_count; k++) {
        dlab_rows_free(&s.readers[k].queue, ctx->arena.memory);
        dlab_rows_free(&s.readers[k].records, ctx->arena.memory);
    }
    dlab_scheduler_close(&s.scheduler);
    return ctx->err.code;
}

/* Commands, projections and reads of the event store, and the audit of its streams. See event_store.h. */
#include <distlab/client_watch.h>

#include "engine/frame/load_changes.h"
#include "models/messaging/event_store/internal.h"

static const double LENGTH_MAX = 1e15;

static int64_t draw(simulation *s, int distribution)
{
    return dlab_sample_wait(&s->samplers[distribution], &s->times[distribution]);
}

static bool happens(simulation *s, int coin, double probability)
{
    return probability > 0 && dlab_rng_unit(&s->coins[coin]) < probability;
}

static void schedule(simulation *s, uint32_t kind, uint32_t id, int64_t delay_ns)
{
    const dlab_event e = { .time = dlab_later(s->scheduler.now, delay_ns), .kind = kind, .node = id };
    (void)dlab_schedule(&s->scheduler, &e, 0);
}

/* Call a node after a wait, and schedule the end of the call. */
static void call(simulation *s, uint32_t node, uint32_t kind, uint32_t id, int64_t wait_ns, int64_t work_ns)
{
    const int64_t from = dlab_later(s->scheduler.now, wait_ns);
    const int64_t until = dlab_timeline_done(s->timeline, node, from, work_ns);
    schedule(s, kind, id, until - s->scheduler.now);
    if (dlab_recording(s->ctx)) dlab_event_store_show_call(s, id, kind, node, from, until);
}

/* Add an event to the history. Each command is a session of its own. It writes its number, and reads the
 * command number of the last event that it sees. */
static void record_history(simulation *s, uint32_t id, int32_t type, int32_t f, int64_t value)
{
    if (!dlab_wants(s->ctx, EVENT_STORE_HISTORY_TABLE)) return;
    const dlab_client_event row = { .time = dlab_seconds(s->scheduler.now),
                                    .process = id,
                                    .type = type,
                                    .f = f,
                                    .key = s->commands[id].aggregate,
                                    .value = value,
                                    .expected = -1 };
    (void)dlab_emit(s->ctx, EVENT_STORE_HISTORY_TABLE, &row);
}

static int64_t replay_ns(const dlab_event_store_params *p, const aggregate *a)
{
    const int64_t old = a->initial > a->snapshot_version ? a->initial - a->snapshot_version : 0;
    const int64_t recent = a->version - a->snapshot_version - old;
    return dlab_event_store_ns((double)old * dlab_event_store_old_cost(p) + (double)recent / p->replay_rate);
}

static void schedule_arrival(simulation *s, uint32_t id)
{
    const int64_t gap = dlab_event_store_ns(dlab_rng_exponential(&s->arrivals) / s->p->command_rate);
    schedule(s, ARRIVE, id, dlab_load_gap(s->ctx, s->scheduler.now, gap));
}

static inline void begin_attempt(simulation *s, uint32_t id)
{
    dlab_retry_call_begin(s->retries, id, 0, s->commands[id].attempts + 1, s->scheduler.now);
    call(s, STORE_NODE, LOAD, id, 0, draw(s, STORE));
}

static void arrive(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    c->began_ns = s->scheduler.now;
    c->aggregate = (uint32_t)dlab_zipf_draw(&s->zipf, &s->coins[AGGREGATE]);
    s->sample.offered.num++;
    s->sample.queue_length++;
    record_history(s, id, DLAB_HISTORY_INVOKE, WRITE, id);
    begin_attempt(s, id);
    if (id < s->p->commands) schedule_arrival(s, id + 1);
}

/* The business rule: withdraw an amount if the balance covers it, otherwise deposit it. */
static void load(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    const aggregate *a = &s->aggregates[c->aggregate];
    const int64_t replay = replay_ns(s->p, a);
    const int64_t amount = 1 + (int64_t)dlab_rng_below(&s->coins[AMOUNT], AMOUNT_MAX);
    if (c->attempts++ == 0) {
        dlab_histogram_record(&s->m->load_latency, dlab_later(s->scheduler.now - c->began_ns, replay));
        dlab_histogram_record(&s->m->replayed, a->version - a->snapshot_version);
    }
    c->expected = a->version;
    c->loaded = a->last;
    c->amount = a->balance >= amount ? -amount : amount;
    c->balance = a->balance + c->amount;
    if (dlab_recording(s->ctx)) dlab_event_store_show_load(s, id);
    const int64_t decided = dlab_later(replay, draw(s, SERVICE));
    call(s, STORE_NODE, APPEND, id, decided, draw(s, STORE));
}

/* Decide when each projection shows a new event. That is never earlier than it shows the event `before`. */
static void project(simulation *s, uint32_t key, event *e, const event *before)
{
    const int64_t now = s->scheduler.now;
    s->last_append = dlab_seconds(now);
    s->caught_up = s->caught_up || s->rebuilt <= s->last_append;
    if (!s->caught_up) s->rebuilt += 1 / s->p->replay_rate;
    for (uint32_t k = 0; k < s->p->projections; k++) {
        int64_t visible = dlab_timeline_done(s->timeline, FIRST_PROJECTION + k, now, draw(s, LAG));
        if (before->visible_ns[k] > visible) visible = before->visible_ns[k];
        if (k == 0 && s->p->rebuild_in_place && dlab_event_store_ns(s->rebuilt) > visible)
            visible = dlab_event_store_ns(s->rebuilt);
        e->visible_ns[k] = visible;
        if (visible == DLAB_TIME_MAX && s->timeline != NULL) continue; /* it is down for good */
        dlab_histogram_record(&s->m->lag, visible - now);
        if (!happens(s, SKIP, s->p->skip_probability)) view_of(s, key, k)->balance += e->amount;
    }
}

static void store(simulation *s, uint32_t id)
{
    const dlab_event_store_params *p = s->p;
    command *c = &s->commands[id];
    aggregate *a = &s->aggregates[c->aggregate];
    const uint32_t number = (uint32_t)s->log.count;
    if (number == UINT32_MAX) (void)dlab_fail(&s->ctx->err, DLAB_ELIMIT, "more than 4e9 events in one run");
    if (s->ctx->err.code || dlab_buffer_push(&s->log, s->ctx->arena.memory, NULL, 1, &s->ctx->err)) return;
    event *e = event_at(s, number);
    e->command = id;
    e->amount = c->amount;
    e->balance = c->balance;
    project(s, c->aggregate, e,
            event_at(s, p->projection_order == EVENT_STORE_GLOBAL ? number - 1 : a->last));
    if (a->last != 0) event_at(s, a->last)->next = number;
    else a->first = number;
    s->m->committed++;
    s->sample.throughput.num++;
    s->m->duplicates += c->stored != 0;
    a->last = c->stored = number;
    a->version++;

    /* A snapshot stores the balance that the command computed, even if that is wrong. */
    const bool snapshot = p->snapshot_every > 0 && a->version - a->snapshot_version >= p->snapshot_every;
    a->balance = snapshot ? c->balance : a->balance + c->amount;
    if (snapshot) a->snapshot_version = a->version;
    s->m->snapshots += snapshot;
    dlab_ratio_add(&s->m->written_bytes, p->event_bytes + (snapshot ? p->snapshot_bytes : 0), 1);
    const dlab_event_store_row row = { s->last_append, c->aggregate, a->version, id,
                                       c->amount,      c->balance,   snapshot };
    if (dlab_wants(s->ctx, EVENT_STORE_EVENTS_TABLE)) (void)dlab_emit(s->ctx, EVENT_STORE_EVENTS_TABLE, &row);
    if (dlab_recording(s->ctx)) dlab_event_store_show_stored(s, id);
}

static void append(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    const bool known = s->p->deduplicate && c->stored != 0;
    const bool fits = s->bugs.appends_unchecked || s->aggregates[c->aggregate].version == c->expected;
    if (fits && !known) store(s, id);
    if (happens(s, LOSS, s->p->reply_loss)) {
        call(s, STORE_NODE, APPEND, id, dlab_ns(s->p->timeout), draw(s, STORE));
        return;
    }
    const bool accepted = known || fits;
    dlab_ratio_add(&s->m->conflict_fraction, !accepted, 1);
    dlab_ratio_add(&s->sample.conflict_fraction, !accepted, 1);
    s->m->conflicts += !accepted;
    int64_t wait_ns = !accepted && c->attempts <= s->p->retries ? 0 : -1;
    if (dlab_retry_is_own(s->retries))
        wait_ns = dlab_retry_call_end(s->retries, id, accepted ? DLAB_RETRY_NO_ERROR : DLAB_RETRY_CONFLICT,
                                      s->scheduler.now);
    if (dlab_recording(s->ctx)) dlab_event_store_show_verdict(s, id, accepted, wait_ns >= 0);
    if (wait_ns >= 0) {
        if (wait_ns > 0) schedule(s, RETRY, id, wait_ns);
        else begin_attempt(s, id);
        return;
    }
    dlab_ratio_add(&s->m->success_ratio, accepted, 1);
    s->sample.queue_length--;
    record_history(s, id,
                   accepted    ? DLAB_HISTORY_OK
                   : c->stored ? DLAB_HISTORY_INFO
                               : DLAB_HISTORY_FAIL,
                   WRITE, id);
    if (!accepted) return;
    dlab_histogram_record(&s->m->latency, s->scheduler.now - c->began_ns);
    dlab_ratio_add(&s->sample.latency, dlab_seconds(s->scheduler.now - c->began_ns), 1);
    schedule(s, BEGIN_READ, id, draw(s, THINK));
}

static void begin_read(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    c->began_ns = s->scheduler.now;
    c->latest = s->aggregates[c->aggregate].last;
    c->known = (uint32_t)s->log.count - 1;
    c->projection = (uint32_t)dlab_rng_below(&s->coins[CHOICE], (uint64_t)s->p->projections);
    record_history(s, id, DLAB_HISTORY_INVOKE, READ, -1);
    const uint32_t node =
        s->p->read_source == EVENT_STORE_STREAM ? STORE_NODE : FIRST_PROJECTION + c->projection;
    call(s, node, QUERY, id, 0, draw(s, STORE));
}

static void answer(simulation *s, uint32_t id)
{
    const command *c = &s->commands[id];
    const bool guaranteed = s->p->read_source != EVENT_STORE_PROJECTION && s->p->wait_limit == 0;
    dlab_histogram_record(&s->m->read_latency, s->scheduler.now - c->began_ns);
    dlab_ratio_add(&s->m->read_your_writes, c->seen < c->stored, 1);
    const bool stale = c->seen < c->latest || c->misses_others;
    dlab_ratio_add(&s->m->stale_fraction, stale, 1);
    dlab_ratio_add(&s->sample.stale_fraction, stale, 1);
    if (guaranteed && c->seen < c->stored) dlab_break(&s->m->invariants, EVENT_STORE_READ_YOUR_WRITES);
    record_history(s, id, DLAB_HISTORY_OK, READ, event_at(s, c->seen)->command);
    if (dlab_recording(s->ctx)) dlab_event_store_show_answer(s, id);
}

/* Bring the view of an aggregate up to now, and return the first event that it lacks, or 0. */
static uint32_t first_missing(simulation *s, uint32_t key, uint32_t projection)
{
    view *v = view_of(s, key, projection);
    uint32_t next = v->shown != 0 ? event_at(s, v->shown)->next : s->aggregates[key].first;
    for (; next != 0 && event_at(s, next)->visible_ns[projection] <= s->scheduler.now;
         next = event_at(s, next)->next)
        v->shown = next;
    return next;
}

static void read_projection(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    (void)first_missing(s, c->aggregate, c->projection);
    c->seen = view_of(s, c->aggregate, c->projection)->shown;
    for (uint32_t k = 1; k < group_size(s, c->aggregate) && !c->misses_others && !dlab_step(s->ctx, 1); k++) {
        const uint32_t missing = first_missing(s, read_key(s, c, k), c->projection);
        c->misses_others = missing != 0 && missing <= c->known;
    }
    answer(s, id);
}

/* Load the next aggregate of a read. */
static void read_stream(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    const aggregate *a = &s->aggregates[read_key(s, c, c->folded)];
    if (c->folded++ == 0) c->seen = a->last;
    if (c->folded < group_size(s, c->aggregate))
        call(s, STORE_NODE, QUERY, id, replay_ns(s->p, a), draw(s, STORE));
    else schedule(s, ANSWER, id, replay_ns(s->p, a));
}

static void query(simulation *s, uint32_t id)
{
    command *c = &s->commands[id];
    if (s->p->read_source == EVENT_STORE_STREAM) {
        read_stream(s, id);
        return;
    }
    const uint32_t wanted = s->bugs.waits_for_loaded_version ? c->loaded : c->stored;
    const int64_t wait = event_at(s, wanted)->visible_ns[c->projection] - s->scheduler.now;
    const int64_t limit = s->p->wait_limit > 0 ? dlab_ns(s->p->wait_limit) : DLAB_TIME_MAX;
    if (s->p->read_source == EVENT_STORE_PROJECTION || wait <= 0) read_projection(s, id);
    else call(s, FIRST_PROJECTION + c->projection, QUERY_AGAIN, id, wait < limit ? wait : limit, 0);
}

static int begin(simulation *s)
{
    const dlab_event_store_params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    const dlab_distribution *distributions[DISTRIBUTIONS] = { &p->service, &p->store_delay,
                                                              &p->projection_lag, &p->think_time,
                                                              &p->initial_events };
    for (unsigned k = 0; k < DISTRIBUTIONS; k++) {
        dlab_stream(ctx, &s->times[k], dlab_purpose_of("messaging.sourcing.times"), k);
        if (dlab_sampler_init(&s->samplers[k], distributions[k], ctx->pool, 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
    }
    for (unsigned k = 0; k < COINS; k++)
        dlab_stream(ctx, &s->coins[k], dlab_purpose_of("messaging.sourcing.coins"), k);
    dlab_stream(ctx, &s->arrivals, DLAB_PURPOSE_ARRIVAL, 0);
    if (dlab_zipf_init(&s->zipf, p->aggregates, p->zipf, &ctx->err) ||
        dlab_intervals_open(&s->intervals, ctx, EVENT_STORE_SERIES_TABLE, p->interval, &s->sample, 1))
        return ctx->err.code;
    s->retries = dlab_retry_calls_open(ctx, p->retry, 1);
    s->commands = dlab_alloc(ctx, (size_t)p->commands + 1, sizeof *s->commands);
    s->aggregates = dlab_alloc(ctx, (size_t)p->aggregates, sizeof *s->aggregates);
    s->views = dlab_alloc(ctx, (size_t)(p->aggregates * p->projections), sizeof *s->views);
    if (ctx->err.code || dlab_step(ctx, (uint64_t)p->aggregates / 8)) return ctx->err.code;
    for (aggregate *a = s->aggregates; a < s->aggregates + p->aggregates; a++) {
        const double length = dlab_sample(&s->samplers[LENGTH], &s->times[LENGTH]);
        a->version = a->initial = (int64_t)fmin(fmax(length, 0), LENGTH_MAX);
        if (p->snapshot_every > 0 && !p->discard_snapshots)
            a->snapshot_version = a->initial - a->initial % p->snapshot_every;
        s->rebuilt += (double)a->initial * dlab_event_store_old_cost(p);
    }
    s->log.row_size = sizeof(event) + (size_t)p->projections * sizeof(int64_t);
    return dlab_buffer_push(&s->log, ctx->arena.memory, NULL, 1, &ctx->err);
}

/* Fold a stream from its beginning, without snapshots. At every version the result must equal the balance
 * that the command computed, and at the end the balance that a load returns. */
static void audit_stream(const simulation *s, uint32_t key)
{
    const aggregate *a = &s->aggregates[key];
    dlab_event_store_metrics *m = s->m;
    int64_t fold = 0;
    for (uint32_t number = a->first; number != 0; number = event_at(s, number)->next) {
        const event *e = event_at(s, number);
        fold += e->amount;
        m->overdrafts += e->amount < 0 && fold < 0;
        if (fold != e->balance) dlab_break(&m->invariants, EVENT_STORE_FOLD_EQUALS_STATE);
        if (s->p->deduplicate && s->commands[e->command].stored != number)
            dlab_break(&m->invariants, EVENT_STORE_STORED_ONCE);
    }
    if (fold != a->balance) dlab_break(&m->invariants, EVENT_STORE_FOLD_EQUALS_STATE);
    for (uint32_t k = 0; a->first != 0 && k < s->p->projections; k++)
        dlab_ratio_add(&m->divergent_fraction, view_of(s, key, k)->balance != fold, 1);
    m->storage_bytes +=
        (double)a->version * s->p->event_bytes + (a->snapshot_version > 0 ? s->p->snapshot_bytes : 0);
}

/* If the commands end before the rebuild does, extrapolate with new events arriving at the same rate. */
static double rebuild_time(const simulation *s)
{
    const dlab_event_store_params *p = s->p;
    const double busy = p->command_rate * (double)s->m->committed / (double)p->commands / p->replay_rate;
    if (s->caught_up) return s->rebuilt;
    return busy < 1 ? s->last_append + (s->rebuilt - s->last_append) / (1 - busy) : NAN;
}

/* End the intervals of the series up to now. */
static void advance_series(simulation *s)
{
    while (s->scheduler.now >= s->intervals.end) {
        s->sample.nodes_up = 1 + s->p->projections - dlab_timeline_stopped(s->timeline, s->intervals.end - 1);
        if (dlab_intervals_next(&s->intervals)) return;
    }
}

/* The series ends when the last command arrives. */
static void close_series(simulation *s)
{
    s->sample.nodes_up = 1 + s->p->projections - dlab_timeline_stopped(s->timeline, s->scheduler.now);
    (void)dlab_intervals_close(&s->intervals, s->scheduler.now);
    s->intervals.end = INT64_MAX;
}

int dlab_event_store_run(const dlab_event_store_params *p, int64_t aggregates_per_read,
                         dlab_event_store_bugs bugs, dlab_event_store_metrics *m, dlab_ctx *ctx)
{
    static void (*const handlers[])(simulation *, uint32_t) = {
        [ARRIVE] = arrive,         [LOAD] = load,           [APPEND] = append,
        [BEGIN_READ] = begin_read, [QUERY] = query,         [QUERY_AGAIN] = read_projection,
        [ANSWER] = answer,         [RETRY] = begin_attempt,
    };
    simulation s = { .p = p, .per_read = (uint32_t)aggregates_per_read, .bugs = bugs, .m = m, .ctx = ctx };
    if (begin(&s)) return ctx->err.code;
    if (dlab_recording(ctx)) dlab_event_store_show_open(&s);
    const dlab_node_group nodes[] = { { "store", 1 }, { "projection", p->projections }, { NULL, 0 } };
    const dlab_timeline_plan plan = { .faults = p->faults,
                                      .nodes = 1 + p->projections,
                                      .kinds = DLAB_KINDS_NODE,
                                      .names = nodes,
                                      .calm_from = dlab_timeline_until(dlab_event_store_span(p, ctx->pool)) };
    if (!dlab_scheduler_open(&s.scheduler, ctx->arena.memory, &ctx->err) &&
        !dlab_timeline_open(&s.timeline, &plan, ctx))
        schedule_arrival(&s, 1);
    /* A call to a node that is down for good would end at DLAB_TIME_MAX. */
    const int64_t end = s.timeline != NULL ? DLAB_TIME_MAX - 1 : DLAB_TIME_MAX;
    for (dlab_event e; !ctx->err.code && !dlab_step(ctx, 1) && dlab_next(&s.scheduler, end, &e);) {
        advance_series(&s);
        handlers[e.kind](&s, e.node);
        if (e.kind == ARRIVE && e.node == p->commands) close_series(&s);
    }
    if (s.scheduler.now == DLAB_TIME_MAX)
        (void)dlab_fail(&ctx->err, DLAB_ELIMIT,
                        "the run needs more than 146 years of simulated time: use fewer commands or events");
    for (uint32_t key = 0; !ctx->err.code && key < p->aggregates; key++) audit_stream(&s, key);
    m->unanswered = (dlab_ratio){ (double)p->commands - m->success_ratio.den, (double)p->commands };
    m->success_ratio.den = (double)p->commands;
    m->rebuild_time = rebuild_time(&s);
    ctx->fingerprint = s.scheduler.fingerprint;
    dlab_scheduler_close(&s.scheduler);
    dlab_buffer_free(&s.log, ctx->arena.memory);
    return ctx->err.code;
}

/* The pipeline as a component of a graph (component.h). A write is a change, and its commit is the reply,
 * so a writer that publishes afterwards can lose an acknowledged write. A caller's retry is a new change.
 * The metrics count all changes, including those of the warm-up.
 *
 * With callees, each event is published by a call, and a failed call is a failed publish. A relay makes
 * the calls of a batch in order: as many at once as the row has workers, but only one for each key. After
 * a failure it waits for retry_delay and sends what is not confirmed. The model's broker and sink then
 * only mirror the confirmed calls; they take no time and have no faults.
 *
 * Without callees, a write takes effect when the sink first applies it, and again if the sink appends a
 * copy. */
#include "engine/containers/ahead.h"
#include "engine/containers/pool.h"
#include "engine/sim/scheduler_inline.h"
#include "models/messaging/outbox_relay/internal.h"

/* The write behind a change. */
typedef struct graph_write {
    dlab_access *access; /* NULL: it has its reply */
    int64_t deadline;    /* for its commit */
    uint32_t value, user;
    uint32_t place;          /* among the writes that wait for their reply */
    uint32_t writer_crashes; /* in the fault plan, before its writer began */
    uint32_t confirmed_in;   /* the latest batch in which the callees have confirmed it */
    bool called;
} graph_write;

/* A batch that a relay forwards by calls. */
typedef struct open_batch {
    uint32_t id; /* counted from 1; 0: there is none */
    size_t next; /* entry of the relay's queue */
    int64_t open_calls;
    bool failed;
} open_batch;

typedef struct open_call {
    struct open_call *next; /* among the free ones */
    reader *relay;          /* NULL: the writer has made it */
    int32_t number;
    uint32_t batch;
    bool garbled;
} open_call;

typedef struct outbox_component {
    pipeline *s;
    dlab_port *port;
    dlab_fault_cursor faults;
    bool started;
    size_t capacity;                     /* of the changes */
    DLAB_TYPED_ROWS(graph_write) writes; /* by the number of their change */
    DLAB_TYPED_ROWS(int32_t) waiting;    /* changes without a reply, in no order */
    int64_t publishing;                  /* writers of a dual write that have committed and not ended */
    open_batch *batches;                 /* by relay */
    uint32_t *called_in;                 /* by key: the batch that has a call open for it, or 0 */
    uint32_t batch_count;
    open_call *spare;
} outbox_component;

static graph_write *write_of(const pipeline *s, int32_t number) { return &s->component->writes.rows[number]; }

/* --- Time and faults ------------------------------------------------------------------------------------ */

/* The processes start in the first callback, because the graph hears of no fault before it is served. */
static void pass_time(outbox_component *x, int64_t time)
{
    pipeline *s = x->s;
    if (!x->started && dlab_cursor_open(&x->faults, s->timeline) == DLAB_OK) dlab_outbox_start(s);
    x->started = true;
    if (time > now(s)) report_progress(s);
    s->scheduler.now = time;
    for (dlab_fault_change f; x->faults.due <= time && dlab_cursor_next(&x->faults, time, &f);)
        for (reader *r = s->readers; r < s->readers + s->reader_count; r++)
            if (f.kind == DLAB_FAULT_CRASH && f.begins && f.node == r->node) dlab_outbox_begin_outage(s, r);
}

int64_t dlab_outbox_wait_for_change(const pipeline *s, dlab_node_state node)
{
    const int64_t due = s->component->faults.due;
    if (dlab_node_is_up(node)) return 0;
    return node.stopped_for_good || due >= DLAB_TIME_MAX ? DLAB_TIME_MAX : due - now(s);
}

/* --- Writes --------------------------------------------------------------------------------------------- */

static void reply_to_write(pipeline *s, int32_t number, int outcome)
{
    outbox_component *x = s->component;
    graph_write *w = write_of(s, number);
    if (w->access == NULL) return;
    const int32_t moved = x->waiting.rows[w->place] = x->waiting.rows[--x->waiting.count];
    write_of(s, moved)->place = w->place;
    (void)dlab_port_reply(x->port, now(s), w->access, outcome);
    w->access = NULL;
}

/* A write that is not committed may still take effect if its event was sent. */
static void fail_write(pipeline *s, int32_t number)
{
    const bool sent = write_of(s, number)->called || s->changes[number].copies > 0;
    reply_to_write(s, number, sent ? DLAB_ACCESS_UNKNOWN : DLAB_ACCESS_REFUSED);
}

void dlab_outbox_committed(pipeline *s, int32_t number)
{
    s->component->publishing += s->relays == 0;
    write_of(s, number)->deadline = INT64_MAX;
    reply_to_write(s, number, DLAB_ACCESS_DONE);
}

void dlab_outbox_writer_ended(pipeline *s, int32_t number)
{
    s->component->publishing -= s->relays == 0 && s->changes[number].position != 0;
    fail_write(s, number);
}

void dlab_outbox_applied(const pipeline *s, int32_t number)
{
    if (!s->calls) dlab_port_effect(s->component->port, write_of(s, number)->value);
}

static int add_change(outbox_component *x, dlab_access *access)
{
    pipeline *s = x->s;
    dlab_ctx *ctx = s->ctx;
    const size_t number = (size_t)s->arrived + 1;
    const graph_write w = { .access = access,
                            .deadline = access->deadline,
                            .value = access->value,
                            .user = access->user,
                            .place = (uint32_t)x->waiting.count };
    if (number == INT32_MAX) return dlab_fail(&ctx->err, DLAB_ELIMIT, "more than %d changes", INT32_MAX - 1);
    if (number == x->capacity) {
        const size_t capacity = dlab_capacity_ahead(ctx->arena.memory, dlab_capacity_above(number),
                                                    1.05 * (double)s->p->events, sizeof(change) + sizeof w);
        change *larger =
            dlab_rows_enlarge(s->changes, number, capacity, sizeof *larger, &ctx->arena, &ctx->err);
        if (larger == NULL) return ctx->err.code;
        s->changes = larger;
        x->capacity = capacity;
    }
    if (dlab_rows_push(&x->writes, ctx->arena.memory, &ctx->err, w) ||
        dlab_rows_push(&x->waiting, ctx->arena.memory, &ctx->err, (int32_t)number))
        return ctx->err.code;
    s->changes[++s->arrived] = (change){ .key = access->key };
    s->rows[access->key].touched = true;
    return DLAB_OK;
}

static __attribute__((flatten)) int serve_write(void *self, int64_t time, dlab_access *access)
{
    outbox_component *x = self;
    pipeline *s = x->s;
    pass_time(x, time);
    if (s->ctx->err.code || add_change(x, access)) return s->ctx->err.code;
    (void)schedule(s, 0, EVENT_BEGIN, (uint32_t)s->arrived, 0);
    dlab_outbox_measure_load(s);
    return s->ctx->err.code;
}

/* The writer rolls back at its next step. */
static int serve_cancel(void *self, int64_t time, dlab_access *access)
{
    outbox_component *x = self;
    pipeline *s = x->s;
    pass_time(x, time);
    for (size_t k = 0; k < x->waiting.count; k++) {
        const int32_t number = x->waiting.rows[k];
        if (write_of(s, number)->access != access) continue;
        write_of(s, number)->deadline = time;
        fail_write(s, number);
        break;
    }
    return s->ctx->err.code ? s->ctx->err.code : dlab_step(s->ctx, x->waiting.count / 64);
}

double dlab_outbox_time_left(pipeline *s, int32_t number)
{
    const int64_t deadline = write_of(s, number)->deadline;
    return deadline < DLAB_TIME_MAX ? fmax(0, dlab_policy_seconds(deadline - now(s))) : INFINITY;
}

/* Tell a writer of crashes in the fault plan. False if it gives up because its deadline has passed. */
static bool writer_goes_on(pipeline *s, int32_t number, bool begins)
{
    graph_write *w = write_of(s, number);
    if (now(s) >= w->deadline) {
        dlab_outbox_writer_give_up(s, number);
        return false;
    }
    if (s->timeline == NULL) return true;
    const uint32_t crashes = dlab_cursor_state(&s->component->faults, writer_node(s, number)).crashes;
    if (begins) w->writer_crashes = crashes;
    if (crashes != w->writer_crashes) s->changes[number].dies_ns = -1;
    return true;
}

/* --- Calls ---------------------------------------------------------------------------------------------- */

static void make_call(pipeline *s, open_call what, const dlab_access *cause)
{
    outbox_component *x = s->component;
    graph_write *w = write_of(s, what.number);
    const dlab_access event = {
        .key = s->changes[what.number].key, .user = w->user, .value = w->value, .writes = true
    };
    open_call *call = dlab_free_chain_pop(&x->spare, next);
    if (call == NULL && (call = dlab_alloc(s->ctx, 1, sizeof *call)) == NULL) return;
    *call = what;
    w->called = true;
    (void)dlab_port_call(x->port, now(s), &event, cause, call);
}

void dlab_outbox_call_for_writer(pipeline *s, int32_t number)
{
    make_call(s, (open_call){ .number = number }, write_of(s, number)->access);
}

static open_batch *batch_of(const pipeline *s, const reader *r)
{
    return &s->component->batches[r - s->readers];
}

/* Make the next calls of a batch, or end this attempt to forward it. */
static void continue_batch(pipeline *s, reader *r)
{
    outbox_component *x = s->component;
    open_batch *b = batch_of(s, r);
    for (; !b->failed && b->next < r->end && b->open_calls < x->port->demand.connections; b->next++) {
        const int32_t number = entries(r)[b->next];
        uint32_t *called_in = &x->called_in[s->changes[number].key];
        if (write_of(s, number)->confirmed_in == b->id) continue;
        if (*called_in == b->id || s->ctx->err.code) break;
        *called_in = b->id;
        b->open_calls++;
        make_call(s, (open_call){ NULL, r, number, b->id, b->next < s->readable_from }, NULL);
    }
    if (b->open_calls > 0) return;
    if (!b->failed) b->id = 0;
    dlab_outbox_relay_forwarded(s, r, !b->failed);
}

void dlab_outbox_call_for_relay(pipeline *s, reader *r)
{
    open_batch *b = batch_of(s, r);
    *b = (open_batch){ .id = b->id != 0 ? b->id : ++s->component->batch_count, .next = r->next };
    if (dlab_step(s->ctx, (r->end - r->next) / 64) == DLAB_OK) continue_batch(s, r);
}

void dlab_outbox_forget_batch(pipeline *s, const reader *r) { batch_of(s, r)->id = 0; }

/* A call from before a crash can end after later ones of its key, so its copy is only counted. */
static void end_call_of_relay(pipeline *s, const open_call *call, bool confirmed)
{
    reader *r = call->relay;
    open_batch *b = batch_of(s, r);
    change *c = &s->changes[call->number];
    if (confirmed && (b->id == call->batch || c->copies == 0)) {
        dlab_outbox_publish(s, call->number, call->garbled);
    } else if (confirmed) {
        c->copies++;
        s->m->duplicates++;
    }
    if (b->id != call->batch) return;
    if (s->component->called_in[c->key] == b->id) s->component->called_in[c->key] = 0;
    if (confirmed) write_of(s, call->number)->confirmed_in = b->id;
    b->failed |= !confirmed;
    b->open_calls--;
    if (r->work.word == 0) schedule_work(s, r, 0, EVENT_CALL_ENDED, 0);
}

static int serve_result(void *self, int64_t time, void *cookie, const dlab_access *result)
{
    outbox_component *x = self;
    pipeline *s = x->s;
    open_call *call = cookie;
    const bool confirmed = result->outcome == DLAB_ACCESS_DONE;
    pass_time(x, time);
    s->m->failed_requests += !confirmed;
    if (call->relay != NULL) {
        end_call_of_relay(s, call, confirmed);
    } else {
        if (confirmed) dlab_outbox_publish(s, call->number, false);
        dlab_outbox_writer_published(s, call->number, confirmed);
    }
    dlab_free_chain_push(&x->spare, next, call);
    return s->ctx->err.code;
}

/* --- The run -------------------------------------------------------------------------------------------- */

static int64_t serve_next(void *self)
{
    const outbox_component *x = self;
    const int64_t own = dlab_peek_inline(&x->s->scheduler), time = own < x->faults.due ? own : x->faults.due;
    return !x->started ? 0 : time < DLAB_TIME_MAX ? time : INT64_MAX;
}

static void serve_event(pipeline *s, const dlab_event *e)
{
    const bool of_writer = e->kind == EVENT_BEGIN || e->kind <= STEP_REPLY;
    if (of_writer && !writer_goes_on(s, (int32_t)e->node, e->kind == EVENT_BEGIN)) return;
    if (s->timeline != NULL && dlab_outbox_postpones(s, e)) return;
    if (e->kind != EVENT_CALL_ENDED) {
        dlab_outbox_handle(s, e);
        return;
    }
    reader *r = &s->readers[e->node];
    r->work.word = 0;
    continue_batch(s, r);
    if (recording(s)) dlab_outbox_show_reader(s, r);
}

static __attribute__((flatten)) int serve_until(void *self, int64_t until)
{
    outbox_component *x = self;
    pipeline *s = x->s;
    while (!x->port->has_output && s->ctx->err.code == DLAB_OK && !dlab_step(s->ctx, 1)) {
        const int64_t time = serve_next(x);
        dlab_event e;
        if (time > until || time == INT64_MAX) break;
        pass_time(x, time);
        if (dlab_next_inline(&s->scheduler, time, &e)) serve_event(s, &e);
    }
    return s->ctx->err.code;
}

static int64_t serve_backlog(void *self)
{
    const outbox_component *x = self;
    int64_t sum = x->publishing;
    for (const reader *r = x->s->readers; r < x->s->readers + x->s->reader_count; r++)
        sum += (int64_t)(r->queue.count + r->records.count - r->next);
    return sum;
}

bool dlab_outbox_serve(pipeline *s)
{
    dlab_ctx *ctx = s->ctx;
    outbox_component x = { .s = s, .port = ctx->port, .capacity = 1 };
    const dlab_server server = { .self = &x,
                                 .next = serve_next,
                                 .advance = serve_until,
                                 .access = serve_write,
                                 .cancel = serve_cancel,
                                 .resume = serve_result,
                                 .backlog = serve_backlog,
                                 .reports_effects = true,
                                 .coalesces = s->p->sink == OUTBOX_VERSIONED };
    s->component = &x;
    s->m->query_rate = NAN;
    x.batches = dlab_alloc(ctx, s->relays, sizeof *x.batches);
    x.called_in = dlab_alloc(ctx, s->calls ? s->keys : 0, sizeof *x.called_in);
    if (ctx->err.code == DLAB_OK && !dlab_rows_extend(&x.writes, 1, ctx->arena.memory, &ctx->err) &&
        !dlab_port_serve(ctx, &server) && x.port->end > now(s))
        s->scheduler.now = x.port->end;
    const bool done = serve_backlog(&x) == 0 && x.waiting.count == 0;
    dlab_rows_free(&x.writes, ctx->arena.memory);
    dlab_rows_free(&x.waiting, ctx->arena.memory);
    s->component = NULL;
    return done;
}

/* `events` only estimates steps and memory. So does its rate. */
static int fit_pipeline(void *settings, const dlab_demand *demand, dlab_error *err)
{
    dlab_outbox_params *p = settings;
    if (p->snapshot_mode != OUTBOX_NEVER)
        return dlab_fail(err, DLAB_EINVAL,
                         "a system begins without rows that a snapshot could copy: leave out snapshot_mode");
    if (demand->has_callees && p->pattern != OUTBOX_LOG_TAILING &&
        p->offset_interval != OUTBOX_OFFSET_INTERVAL)
        return dlab_fail(err, DLAB_EINVAL,
                         "with callees, only a connector stores offsets: leave out offset_interval, or set "
                         "pattern = log_tailing");
    if (demand->has_callees && p->crashing == 1u << OUTBOX_SINK)
        return dlab_fail(err, DLAB_EINVAL, "crashing = sink, but its callees take the place of the sink");
    p->keys = demand->keys;
    p->events = (int64_t)fmin(fmax(demand->write_rate * demand->duration, 1000), 1e6);
    p->event_rate = (double)p->events / 1e6;
    p->drain_limit = 1;
    if (!demand->has_callees) return DLAB_OK;
    p->broker_delay = (dlab_distribution){ .kind = DLAB_DIST_CONSTANT };

    /* Calls can fail, so the settings of retries apply. The value is not used. */
    p->broker_error = 1e-4;
    return DLAB_OK;
}

const dlab_adapter dlab_outbox_adapter = {
    .replaced = "events event_rate keys writers writer_gap delete_fraction client_retry drain_limit duration",
    .replaced_by_calls = "broker_delay broker_error reply_loss sink tasks sink_time",
    .makes_calls = true,
    .fit = fit_pipeline,
};

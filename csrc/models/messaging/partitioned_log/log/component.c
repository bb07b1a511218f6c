/* The log as a component of a graph. A write is a record, and its reply is the outcome that the producer
 * learns. Consumers pass records on to the callees. Without callees a write takes effect when it is
 * processed, and without consumers when the high watermark passes it.
 *
 * At its deadline a record leaves a batch that was never sent. A batch that was sent cannot change, so it is
 * retried as long as somebody waits for one of its records. */
#include "engine/containers/pool.h"
#include "models/messaging/partitioned_log/log/internal.h"

/* What the graph has put into a record. */
typedef struct payload {
    dlab_access *access; /* NULL: it has its reply */
    dlab_handle deadline;
    uint32_t value, user, batch;
    uint32_t abandoned; /* in the first record of a batch that was sent: those that nobody waits for */
} payload;

typedef struct pending_call {
    dlab_event then;
    uint32_t part;
    struct pending_call *next;
} pending_call;

typedef struct log_component {
    cluster *c;
    uint32_t part;
    size_t first_waiting;              /* no earlier record waits for its reply */
    DLAB_TYPED_ROWS(payload) payloads; /* by record */
    pending_call *free_calls;
} log_component;

/* --- Writes --------------------------------------------------------------------------------------------- */

/* The graph acts at this time, which is not after the next event of the log. */
static int catch_up(cluster *c, int64_t time)
{
    if (time >= c->log.end_ns)
        return dlab_fail(&c->log.ctx->err, DLAB_ELIMIT, "a log cannot run for more than %g s: lower jobs",
                         c->p.duration);
    if (time >= c->sample_at) dlab_log_sample(c, time);
    c->log.scheduler.now = time;
    return c->log.ctx->err.code;
}

static int take_write(void *self, int64_t time, dlab_access *access)
{
    log_component *x = self;
    cluster *c = x->c;
    dlab_ctx *ctx = c->log.ctx;
    const uint32_t record = c->log.record_count;
    if (catch_up(c, time)) return ctx->err.code;
    if (access->deadline <= time) return dlab_port_reply(c->log.port, time, access, DLAB_ACCESS_REFUSED);
    payload own = { .access = access, .value = access->value, .user = access->user };
    if (access->deadline != NEVER)
        own.deadline = dlab_log_at(&c->log, x->part, access->deadline, 0, 0, record, 0);
    if (dlab_rows_push(&x->payloads, ctx->arena.memory, &ctx->err, own)) return ctx->err.code;
    dlab_log_produce(c, access->key);
    if (failed(c)) return ctx->err.code;
    const dlab_log_record *r = &c->log.records[record];
    x->payloads.rows[record].batch = dlab_log_find_queue(c, r->producer, r->partition)->newest;
    return DLAB_OK;
}

static void reply_to(log_component *x, uint32_t record, int outcome)
{
    payload *own = &x->payloads.rows[record];
    if (own->access == NULL) return;
    if (own->deadline.word != 0) (void)dlab_cancel(&x->c->log.scheduler, own->deadline);
    (void)dlab_port_reply(x->c->log.port, now(x->c), own->access, outcome);
    own->access = NULL;
}

static void on_settled(void *self, uint32_t record)
{
    static const int outcomes[] = { [DLAB_LOG_ACKNOWLEDGED] = DLAB_ACCESS_DONE,
                                    [DLAB_LOG_REFUSED] = DLAB_ACCESS_REFUSED,
                                    [DLAB_LOG_UNKNOWN] = DLAB_ACCESS_UNKNOWN };
    log_component *x = self;
    reply_to(x, record, outcomes[x->c->log.records[record].outcome]);
}

static void stop_waiting(log_component *x, uint32_t record)
{
    cluster *c = x->c;
    const uint32_t id = x->payloads.rows[record].batch;
    const batch *b = batch_at(c, id);
    if (b->attempts == 0) dlab_log_withdraw(c, id, record);
    else if (++x->payloads.rows[b->first].abandoned == b->count) dlab_log_abandon(c, id);
    reply_to(x, record, DLAB_ACCESS_UNKNOWN);
}

/* The only event of this part is the deadline of the record `a`. */
static void on_deadline(void *self, const dlab_event *e) { stop_waiting(self, (uint32_t)e->a); }

/* Callers mostly give up on the writes that have waited longest, so the search begins with those. */
static int cancel_write(void *self, int64_t time, dlab_access *access)
{
    log_component *x = self;
    const payload *all = x->payloads.rows;
    if (catch_up(x->c, time)) return x->c->log.ctx->err.code;
    while (x->first_waiting < x->payloads.count && all[x->first_waiting].access == NULL) x->first_waiting++;
    size_t record = x->first_waiting;
    while (record < x->payloads.count && all[record].access != access) record++;
    charge(x->c, (record - x->first_waiting) / 256);
    if (record < x->payloads.count) stop_waiting(x, (uint32_t)record);
    return x->c->log.ctx->err.code;
}

/* --- Calls and effects ---------------------------------------------------------------------------------- */

void dlab_log_call(dlab_topic *log, uint32_t record, uint32_t part, const dlab_event *then)
{
    log_component *x = cluster_of(log)->component;
    const payload *own = &x->payloads.rows[record];
    const dlab_access write = {
        .key = log->records[record].key, .user = own->user, .value = own->value, .writes = true
    };
    pending_call *call = dlab_free_chain_pop(&x->free_calls, next);
    if (call == NULL && (call = dlab_alloc(log->ctx, 1, sizeof *call)) == NULL) return;
    *call = (pending_call){ .then = *then, .part = part };
    (void)dlab_port_call(log->port, dlab_log_now(log), &write, NULL, call);
}

static int resume_part(void *self, int64_t time, void *cookie, const dlab_access *result)
{
    log_component *x = self;
    pending_call *call = cookie;
    const dlab_log_part *part = &x->c->parts[call->part];
    dlab_event e = call->then;
    e.time = time;
    if (result->outcome == DLAB_ACCESS_DONE) e.b |= DLAB_LOG_CALL_SUCCEEDED;
    dlab_free_chain_push(&x->free_calls, next, call);
    if (catch_up(x->c, time) == DLAB_OK) part->event(part->self, &e);
    return x->c->log.ctx->err.code;
}

void dlab_log_report_effect(dlab_topic *log, uint32_t record)
{
    if (!dlab_log_has_callees(log))
        dlab_port_effect(log->port, cluster_of(log)->component->payloads.rows[record].value);
}

/* Without consumers. The slots that a view has just lost still hold their records. */
static void on_stored(void *self, uint32_t number, int64_t before)
{
    const log_component *x = self;
    const dlab_log_view *v = &x->c->log.views[number];
    for (int64_t k = before; k < v->end; k++)
        dlab_port_effect(x->c->log.port, x->payloads.rows[v->slots[k].record].value);
    for (int64_t k = v->end; k < before; k++)
        dlab_port_undo(x->c->log.port, x->payloads.rows[v->slots[k].record].value);
}

static int64_t count_backlog(void *self)
{
    cluster *c = ((log_component *)self)->c;
    int64_t sum = 0;
    for (const dlab_log_part *part = c->parts; part < c->parts + c->part_count; part++)
        if (part->backlog != NULL) sum += part->backlog(part->self);
    const uint32_t count = c->log.partitions;
    for (uint32_t n = 0; (n = dlab_marks_next(c->unsettled, n, count)) < count; n++) {
        const int64_t offsets = dlab_log_unsettled_offsets(c, &c->partitions[n]);
        if (offsets == 0) dlab_marks_remove(c->unsettled, n);
        sum += offsets;
    }
    return sum + (c->p.acks == DLAB_LOG_ACKS_NONE ? dlab_log_count_unserved(c) : 0);
}

/* --- The run -------------------------------------------------------------------------------------------- */

static int64_t next_event(void *self)
{
    dlab_topic *log = &((log_component *)self)->c->log;
    const int64_t time = dlab_peek(&log->scheduler);
    return time < log->end_ns ? time : NEVER;
}

static int advance_log(void *self, int64_t until)
{
    cluster *c = ((log_component *)self)->c;
    dlab_log_advance(c, until < c->log.end_ns ? until : c->log.end_ns, &c->log.port->has_output);
    return c->log.ctx->err.code;
}

/* Delays are measured from now on. Counts cover the whole run, because the accounting balances them. */
static int begin_measuring(void *self, int64_t time)
{
    cluster *c = ((log_component *)self)->c;
    (void)time;
    dlab_histogram_clear(&c->m->latency);
    dlab_histogram_clear(&c->m->watermark_delay);
    for (const dlab_log_part *part = c->parts; part < c->parts + c->part_count; part++)
        if (part->measure != NULL) part->measure(part->self);
    return DLAB_OK;
}

/* The records that a view shows may have been lost in crashes after which no leader was elected. */
static void undo_lost(const log_component *x)
{
    const cluster *c = x->c;
    for (const dlab_log_view *v = c->log.views; v < c->log.views + c->log.partitions; v++)
        for (int64_t k = 0; k < v->end; k++) {
            const payload *own = &x->payloads.rows[v->slots[k].record];
            if (!batch_at(c, own->batch)->survives) dlab_port_undo(c->log.port, own->value);
        }
}

static void on_finish(void *self)
{
    const log_component *x = self;
    const dlab_topic *log = &x->c->log;
    dlab_log_metrics *m = x->c->m;
    m->throughput = dlab_log_rate(log, DLAB_LOG_RECORDS_ACKNOWLEDGED);
    m->writable = dlab_log_mean(log, DLAB_LOG_PARTITIONS_WRITABLE);
    m->isr_size = dlab_log_mean(log, DLAB_LOG_REPLICAS_IN_SYNC);
    m->writable.den *= log->partitions;
    m->isr_size.den *= log->partitions;
    if (!log->has_readers) undo_lost(x);
}

static void on_close(void *self)
{
    log_component *x = self;
    dlab_rows_free(&x->payloads, x->c->log.ctx->arena.memory);
}

void dlab_log_serve_graph(cluster *c)
{
    dlab_topic *log = &c->log;
    log_component *x = c->component = dlab_alloc(log->ctx, 1, sizeof *x);
    if (x == NULL) return;
    const dlab_log_part part = { .self = x,
                                 .event = on_deadline,
                                 .settled = on_settled,
                                 .moved = log->has_readers ? NULL : on_stored,
                                 .finish = on_finish,
                                 .close = on_close };
    const dlab_server server = { .self = x,
                                 .next = next_event,
                                 .advance = advance_log,
                                 .access = take_write,
                                 .cancel = cancel_write,
                                 .resume = resume_part,
                                 .measure = begin_measuring,
                                 .backlog = count_backlog,
                                 .reports_effects = true,
                                 .coalesces = log->compacts && log->has_readers };
    x->c = c;
    x->part = dlab_log_attach(log, &part);
    if (failed(c) || dlab_port_serve(log->ctx, &server) || catch_up(c, log->port->end)) return;
    log->stop_ns = log->series_end_ns = log->end_ns = log->port->end;
}

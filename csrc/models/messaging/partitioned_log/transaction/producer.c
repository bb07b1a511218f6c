/* See transaction.h. Producers that begin, commit, abort and hang, and their coordinator. */
#include "models/messaging/partitioned_log/transaction/internal.h"

enum { EVENT_DUE, EVENT_END, EVENT_MARK, EVENT_READY, EVENT_EXPIRE, EVENT_REPLACE, EVENT_WAKE, EVENT_SAMPLE };

/* Every event carries the tag of its producer's transaction at the time when it was scheduled. */
static inline uint32_t event_tag(const dlab_event *e) { return (uint32_t)e->a; }

enum { IDLE, WRITING, FLUSHING, WAITING };

typedef struct dlab_txn_producer {
    dlab_txn coordinator;
    uint32_t id, state, tag, last_record;
    int64_t records, unsettled, markers; /* of this transaction */
    bool failed, hangs;
    DLAB_TYPED_ROWS(uint64_t) touched; /* the partitions of this transaction */
    DLAB_TYPED_ROWS(uint32_t) held;    /* numbers of records; those from `next` on wait for a transaction */
    size_t next;
    int64_t phase_ns;
    dlab_handle due, expiry;
    dlab_rng rng;
} producer;

static dlab_handle after(dlab_txn_part *t, const producer *x, int64_t ns, uint32_t kind)
{
    return dlab_log_at(t->log, t->number, dlab_later(ns, dlab_log_now(t->log)), kind, x->id, x->tag, 0);
}

/* Time to the next tick of a periodic clock. */
static int64_t to_tick(int64_t time, double period, int64_t phase_ns)
{
    return dlab_ns(period) - (time + phase_ns) % dlab_ns(period);
}

static int begin(dlab_txn_part *t, producer *x)
{
    dlab_ctx *ctx = t->log->ctx;
    const dlab_txn_entry entry = { x->id, x->coordinator.epoch, DLAB_TXN_ONGOING };
    if (dlab_rows_push(&t->entries, ctx->arena.memory, &ctx->err, entry)) return ctx->err.code;
    x->failed = !dlab_txn_add(&x->coordinator, entry.epoch);
    x->tag = (uint32_t)t->entries.count;
    x->state = WRITING;
    x->records = x->unsettled = 0;
    const int64_t now = dlab_log_now(t->log), timeout_ns = dlab_ns(t->p->transaction_timeout);
    const int64_t scan_ns = to_tick(now + timeout_ns, t->p->transaction_scan, t->scan_phase_ns);
    x->due = after(t, x, to_tick(now, t->p->transaction_interval, x->phase_ns), EVENT_DUE);
    x->expiry = after(t, x, timeout_ns + scan_ns, EVENT_EXPIRE);
    return DLAB_OK;
}

static void ask_to_end(dlab_txn_part *t, producer *x)
{
    if (x->state != FLUSHING || x->unsettled > 0 || x->hangs) return;
    x->state = WAITING;
    if (dlab_rng_unit(&x->rng) < t->p->transaction_aborts) x->failed = true;
    const int64_t delay_ns = dlab_log_delay(t->log, &x->rng);
    dlab_log_trace_message(t->log, DLAB_LOG_TXN_END, dlab_log_producer_node(t->log, x->id),
                           dlab_log_coordinator_node(t->log), delay_ns, !x->failed, x->coordinator.epoch);
    after(t, x, delay_ns, EVENT_END);
}

static void flush(dlab_txn_part *t, producer *x)
{
    const dlab_txn_params *p = t->p;
    x->state = FLUSHING;
    dlab_log_end_linger(t->log, x->id);
    if (x->id == 0 && t->hung_tag == 0 && dlab_seconds(dlab_log_now(t->log)) >= p->hang_at) {
        x->hangs = true;
        t->hung_tag = x->tag;
        t->hung_record = x->last_record;
        dlab_log_trace(t->log, DLAB_TRACE_NOTE, DLAB_LOG_TXN_HANGS, dlab_log_producer_node(t->log, 0), 0, 0);
        if (isfinite(p->hang_for)) after(t, x, dlab_ns(p->hang_for), EVENT_WAKE);
        if (p->replace_after < p->hang_for) after(t, x, dlab_ns(p->replace_after), EVENT_REPLACE);
    }
    ask_to_end(t, x);
}

static void send_tagged(dlab_topic *log, uint32_t record, uint32_t tag)
{
    if (record == DLAB_LOG_NONE) return;
    log->records[record].tag = tag;
    log->records[record].flags |= DLAB_TXN_UNDECIDED;
    dlab_log_send(log, record);
}

static int touch(dlab_txn_part *t, producer *x, uint32_t partition)
{
    dlab_ctx *ctx = t->log->ctx;
    dlab_txn_pair *pair = dlab_txn_pair_of(t, x->id, partition);
    if (pair == NULL || pair->touched) return ctx->err.code;
    pair->touched = true;
    return dlab_rows_push(&x->touched, ctx->arena.memory, &ctx->err, partition);
}

static void send_held(dlab_txn_part *t, producer *x)
{
    while (x->next < x->held.count && x->state <= WRITING && !x->hangs) {
        if (dlab_step(t->log->ctx, 1) || (x->state == IDLE && begin(t, x))) return;
        x->last_record = x->held.rows[x->next++];
        if (touch(t, x, t->log->records[x->last_record].partition)) return;
        x->unsettled++;
        t->m->markers_per_record.den++;
        send_tagged(t->log, x->last_record, x->tag);
        if (++x->records == t->p->transaction_records) flush(t, x);
    }
    if (x->next == x->held.count) x->next = x->held.count = 0;
}

/* The coordinator has decided. It writes the markers once its own followers have the decision. */
static void decided(dlab_txn_part *t, producer *x)
{
    const bool commits = x->coordinator.phase == DLAB_TXN_COMMITTING;
    dlab_txn_entry_of(t, x->tag)->decision = x->coordinator.phase;
    x->state = WAITING;
    t->m->transactions_committed += commits;
    t->m->transactions_aborted += !commits;
    t->log->progress++;
    dlab_cancel(&t->log->scheduler, x->due);
    dlab_cancel(&t->log->scheduler, x->expiry);
    dlab_log_trace(t->log, DLAB_TRACE_NOTE, commits ? DLAB_LOG_TXN_COMMITS : DLAB_LOG_TXN_ABORTS,
                   dlab_log_coordinator_node(t->log), x->id, x->coordinator.epoch);
    const int64_t there_ns = dlab_sample_ns(&t->replica_delay, &x->rng);
    const int64_t trip_ns = dlab_later(there_ns, dlab_sample_ns(&t->replica_delay, &x->rng));
    after(t, x, t->log->p->replication_factor > 1 ? trip_ns : 0, EVENT_MARK);
}

static void write_markers(dlab_txn_part *t, producer *x)
{
    dlab_log_sort(t->log, x->touched.rows, x->touched.count);
    for (size_t i = 0; i < x->touched.count; i++) {
        const uint32_t k = (uint32_t)x->touched.rows[i];
        dlab_txn_pair_of(t, x->id, k)->touched = false;
        x->markers++;
        t->m->markers_per_record.num++;
        send_tagged(t->log, dlab_log_create(t->log, (uint32_t)t->log->p->producers, k, 0), x->tag);
    }
    x->touched.count = 0;
}

/* End the hang of a producer. If its transaction was aborted meanwhile, it does not know and writes one more
 * record. */
static void wake(dlab_txn_part *t, producer *x)
{
    x->hangs = false;
    ask_to_end(t, x);
    send_held(t, x);
    if (dlab_txn_entry_of(t, t->hung_tag)->decision != DLAB_TXN_ABORTING) return;
    const dlab_log_record last = t->log->records[t->hung_record];
    if (x->tag == t->hung_tag) x->unsettled++;
    send_tagged(t->log, dlab_log_create(t->log, x->id, last.partition, last.key), t->hung_tag);
}

/* A new instance takes over the transactional id, which aborts what the old one left open. */
static void replace(void *self, uint32_t id)
{
    dlab_txn_part *t = self;
    if (id >= t->producer_count) return;
    producer *x = &t->producers[id];
    x->hangs = false;
    if (dlab_txn_fence(&x->coordinator)) decided(t, x);
    send_held(t, x);
}

static void sample(dlab_txn_part *t, const producer *x)
{
    if (dlab_log_now(t->log) > t->log->series_end_ns) return;
    dlab_txn_sample(t);
    after(t, x, dlab_ns(t->log->p->interval), EVENT_SAMPLE);
}

static void on_event(void *self, const dlab_event *e)
{
    dlab_txn_part *t = self;
    producer *x = &t->producers[e->node];
    switch (e->kind) {
    case EVENT_DUE:
        if (x->state == WRITING) flush(t, x);
        break;
    case EVENT_END:
        if (dlab_txn_end(&x->coordinator, dlab_txn_entry_of(t, event_tag(e))->epoch, !x->failed))
            decided(t, x);
        break;
    case EVENT_MARK: write_markers(t, x); break;
    case EVENT_READY:
        x->state = IDLE;
        send_held(t, x);
        break;
    case EVENT_EXPIRE:
        t->m->transactions_expired++;
        if (dlab_txn_fence(&x->coordinator)) decided(t, x);
        break;
    case EVENT_REPLACE: replace(t, x->id); break;
    case EVENT_WAKE: wake(t, x); break;
    default: sample(t, x);
    }
}

static bool offer(void *self, uint32_t record)
{
    dlab_txn_part *t = self;
    dlab_ctx *ctx = t->log->ctx;
    if (t->log->records[record].producer >= t->producer_count) return false;
    producer *x = &t->producers[t->log->records[record].producer];
    if (dlab_rows_push(&x->held, ctx->arena.memory, &ctx->err, record) == DLAB_OK) send_held(t, x);
    return true;
}

static bool admit(void *self, uint32_t record)
{
    dlab_txn_part *t = self;
    const dlab_log_record *r = &t->log->records[record];
    if (r->tag == 0 || r->control) return true;
    const dlab_txn_entry *e = dlab_txn_entry_of(t, r->tag);
    const bool fenced = dlab_txn_is_fenced(&t->producers[e->producer].coordinator, e->epoch);
    t->m->writes_fenced += fenced;
    return !fenced;
}

static void settled(void *self, uint32_t record)
{
    dlab_txn_part *t = self;
    const dlab_log_record *r = &t->log->records[record];
    if (r->tag == 0) return;
    producer *x = &t->producers[dlab_txn_entry_of(t, r->tag)->producer];
    if (r->tag != x->tag) return;
    if (!r->control) {
        x->unsettled--;
        if (r->outcome != DLAB_LOG_ACKNOWLEDGED) x->failed = true;
        ask_to_end(t, x);
    } else if (--x->markers == 0) {
        dlab_txn_complete(&x->coordinator);
        t->log->progress++;
        after(t, x, dlab_log_delay(t->log, &x->rng), EVENT_READY);
    }
}

static bool is_busy(void *self)
{
    const dlab_txn_part *t = self;
    for (const producer *x = t->producers; x < t->producers + t->producer_count; x++)
        if (x->state != IDLE || x->next < x->held.count || (x->hangs && isfinite(t->p->hang_for)))
            return true;
    return false;
}

static void release(void *self)
{
    dlab_txn_part *t = self;
    dlab_memory *memory = t->log->ctx->arena.memory;
    for (uint32_t i = 0; i < t->producer_count; i++) {
        dlab_rows_free(&t->producers[i].held, memory);
        dlab_rows_free(&t->producers[i].touched, memory);
    }
    for (uint32_t k = 0; k < t->log->partitions; k++) dlab_rows_free(&t->partitions[k].open, memory);
    dlab_rows_free(&t->pairs, memory);
    dlab_rows_free(&t->entries, memory);
}

int dlab_txn_open(dlab_topic *log, const dlab_txn_params *p, dlab_txn_metrics *m)
{
    if (p->transaction_interval == 0) return DLAB_OK;
    dlab_ctx *ctx = log->ctx;
    const uint32_t count =
        (uint32_t)(p->transactional_producers > 0 ? p->transactional_producers : log->p->producers);
    dlab_txn_part *t = dlab_alloc(ctx, 1, sizeof(dlab_txn_part));
    producer *producers = dlab_alloc(ctx, count, sizeof(producer));
    if (t == NULL || producers == NULL) return ctx->err.code;
    *t = (dlab_txn_part){ .log = log, .p = p, .m = m, .producer_count = count, .producers = producers };
    if (dlab_txn_open_partitions(t) ||
        dlab_sampler_init(&t->replica_delay, &log->p->replica_delay, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    for (uint32_t i = 0; i < count; i++) {
        producer *x = &producers[i];
        *x = (producer){ .coordinator.unfenced = log->bug == DLAB_LOG_BUG_ZOMBIE_UNFENCED, .id = i };
        dlab_stream(ctx, &x->rng, dlab_purpose_of("messaging.transaction.producers"), i);
        x->phase_ns = dlab_ns(p->transaction_interval * dlab_rng_unit(&x->rng));
    }
    t->scan_phase_ns = dlab_ns(p->transaction_scan * dlab_rng_unit(&producers->rng));
    const dlab_log_part part = { .self = t,
                                 .event = on_event,
                                 .offer = offer,
                                 .admit = admit,
                                 .settled = settled,
                                 .restarted = replace,
                                 .moved = dlab_txn_moved,
                                 .is_busy = is_busy,
                                 .finish = dlab_txn_finish,
                                 .close = release };
    t->number = dlab_log_attach(log, &part);
    dlab_log_allow_wait(log, 0, p->transaction_interval + p->transaction_timeout + p->transaction_scan);
    dlab_log_allow_wait(log, p->hang_at + fmin(p->hang_for, p->replace_after), 0);
    dlab_log_show_partitions(log);
    if (dlab_recording(ctx))
        dlab_scene_actor(ctx->scene, dlab_log_coordinator_node(log), DLAB_NOBODY, "coordinator");
    if (dlab_wants(ctx, dlab_log_table(log, "stability"))) after(t, producers, 0, EVENT_SAMPLE);
    return ctx->err.code;
}

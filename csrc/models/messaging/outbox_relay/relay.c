/* The relay. A poller fetches the unsent rows of its keys in the order of their ids, forwards them and marks
 * them as sent. A connector reads the log in the order of commits and stores its offset at intervals; it can
 * copy the table first, or between batches. Polls that find nothing are counted, not simulated. */
#include "models/messaging/outbox_relay/internal.h"

static bool polls(const pipeline *s) { return s->p->pattern == OUTBOX_POLLING; }
static const change *entry(const pipeline *s, const reader *r, size_t k)
{
    return &s->changes[entries(r)[k]];
}

static int64_t visible_at(const pipeline *s, const reader *r, size_t k)
{
    return entry(s, r, k)->committed_ns + (polls(s) ? 0 : dlab_ns(s->p->cdc_lag));
}

/* Schedule the first poll that will find something. A connector does not wait once a batch is full. */
static void await_poll(pipeline *s, reader *r)
{
    if (r->next == r->queue.count) return;
    const size_t last = r->next + (size_t)s->p->batch - 1;
    const int64_t first = visible_at(s, r, r->next);
    const int64_t period = dlab_ns(polls(s) ? s->p->poll_interval : s->p->cdc_poll);
    int64_t at = next_tick(first > now(s) ? first : now(s), r->poll_phase_ns, period);
    if (!polls(s) && last < r->queue.count && visible_at(s, r, last) < at) at = visible_at(s, r, last);
    (void)dlab_cancel(&s->scheduler, r->work);
    schedule_work(s, r, at > now(s) ? at - now(s) : 0, STEP_FETCH, 0);
}

void dlab_outbox_relay_wake(pipeline *s, reader *r)
{
    if (r->idle && polls(s) && now(s) > r->idle_since_ns) {
        const int64_t period = dlab_ns(s->p->poll_interval);
        const int64_t first = next_tick(r->idle_since_ns, r->poll_phase_ns, period);
        s->queries += (double)(next_tick(now(s) - 1, r->poll_phase_ns, period) - first) / (double)period;
    }
    r->idle = false;
}

void dlab_outbox_relay_offer(pipeline *s, int32_t number)
{
    const change *c = &s->changes[number];
    reader *r = &s->readers[(s->bugs.splits_by_id ? c->id : c->key) % s->relays];
    if (dlab_rows_push(&r->queue, s->ctx->arena.memory, &s->ctx->err, number)) return;
    /* A poller reads in the order of ids, so the change goes before unfetched ones with a higher id.
     * DLAB_INSERT_SORTED does not tell how many moved, which is charged as steps. */
    size_t k = r->queue.count - 1;
    for (; polls(s) && k > r->end && entry(s, r, k - 1)->id > c->id; k--) entries(r)[k] = entries(r)[k - 1];
    entries(r)[k] = number;
    if (dlab_step(s->ctx, (r->queue.count - k) / 64)) return;
    const size_t waiting = r->queue.count - r->next;
    if (r->idle && (waiting == 1 || (!polls(s) && waiting == (size_t)s->p->batch))) await_poll(s, r);
}

static int64_t first_row(const pipeline *s, uint32_t chunk)
{
    const int64_t start = chunk * s->p->chunk_rows;
    return start < s->p->snapshot_rows ? start : s->p->snapshot_rows;
}

/* The keys that writers change are spread evenly over the table. */
static uint32_t first_key(const pipeline *s, uint32_t chunk)
{
    return (uint32_t)((first_row(s, chunk) * s->keys + s->p->snapshot_rows - 1) / s->p->snapshot_rows);
}

/* Copy the next chunk if there is one, or wait for changes. */
static APART void copy_or_wait(pipeline *s, reader *r)
{
    const uint32_t chunk = s->snapshot.next;
    if (chunk < s->snapshot.chunks) {
        const double rows = (double)(first_row(s, chunk + 1) - first_row(s, chunk));
        schedule_work(s, r, bounded_ns(rows / s->p->snapshot_rate * dlab_outbox_slowness(s, r->node)),
                      STEP_COPY, 0);
        return;
    }
    r->idle = true;
    r->idle_since_ns = now(s);
    await_poll(s, r);
}

static void begin_snapshot(pipeline *s)
{
    s->snapshot.next = s->snapshot.stored = 0;
    s->snapshot.position = (uint32_t)s->m->committed;
    s->m->snapshots++;
    if (recording(s))
        dlab_scene_event(s->ctx->scene, now(s), s->readers->node, DLAB_NOBODY, "begins snapshot position=%u",
                         s->snapshot.position);
}

/* An initial snapshot reads every row as it was at the snapshot's position. An incremental one reads the
 * current row, and skips it if a change of that row is still to be streamed. */
static void copy_row(pipeline *s, const reader *r, uint32_t key)
{
    int32_t number = s->rows[key].latest;
    if (s->p->snapshot_mode == OUTBOX_INITIAL) {
        while (s->changes[number].position > s->snapshot.position) number = s->changes[number].previous;
    } else if (s->changes[number].position > r->next) {
        return;
    }
    if (s->changes[number].deletes) return;
    dlab_outbox_append(
        s, key % s->p->tasks,
        (record){ .key = key, .version = s->changes[number].id, .change = number, .copied = true });
}

static void copy_chunk(pipeline *s, const reader *r)
{
    const uint32_t chunk = s->snapshot.next, from = first_key(s, chunk), to = first_key(s, chunk + 1);
    const int64_t others = first_row(s, chunk + 1) - first_row(s, chunk) - (to - from);
    dlab_outbox_trace_instant(s, STEP_COPY, r->node, s->broker_node, chunk, 0);
    for (uint32_t key = from; key < to && !s->ctx->err.code; key++) copy_row(s, r, key);
    for (int64_t k = 0; k < s->p->tasks; k++) {
        const uint32_t share = (uint32_t)((others + k) / s->p->tasks);
        if (share > 0)
            dlab_outbox_append(s, (k + chunk) % s->p->tasks, (record){ .key = chunk, .bulk = share });
    }
}

static APART void copy(pipeline *s, reader *r)
{
    const attempt a = dlab_outbox_attempt(s);
    if (a.stored) copy_chunk(s, r);
    if (!a.acknowledged) {
        schedule_work(s, r, dlab_ns(s->p->retry_delay), STEP_COPY, 0);
        return;
    }
    s->queries++;
    if (++s->snapshot.next == s->snapshot.chunks) {
        schedule_work(s, r, 0, STEP_END_SNAPSHOT, 0);
    } else if (s->p->snapshot_mode == OUTBOX_INCREMENTAL) {
        dlab_outbox_flush_later(s, r);
        schedule_work(s, r, 0, STEP_FETCH, 0);
    } else {
        copy_or_wait(s, r);
    }
}

static void end_snapshot(pipeline *s, reader *r)
{
    s->snapshot.stored = s->snapshot.chunks;
    s->m->snapshot_time = dlab_seconds(now(s));
    if (s->p->snapshot_mode == OUTBOX_INITIAL)
        r->stored = r->next = r->end =
            s->bugs.position_after_snapshot ? r->queue.count : s->snapshot.position;
    schedule_work(s, r, 0, STEP_FETCH, 0);
}

static double age_of_next(const pipeline *s, const reader *r)
{
    return r->next < r->queue.count ? dlab_seconds(now(s) - entry(s, r, r->next)->committed_ns) : 0;
}

/* Can the connector continue reading the log? If its position was purged and it may not skip, it stops or
 * begins a new snapshot. */
static bool find_position(pipeline *s, reader *r)
{
    s->m->retention_needed = fmax(s->m->retention_needed, age_of_next(s, r));
    if (age_of_next(s, r) <= s->p->log_retention) return true;
    s->m->purges++;
    if (recording(s)) dlab_scene_event(s->ctx->scene, now(s), r->node, DLAB_NOBODY, "purged");
    if (s->p->on_purge == OUTBOX_SKIP) {
        while (age_of_next(s, r) > s->p->log_retention) r->next++;
        r->stored = r->next;
        return true;
    }
    if (s->p->on_purge == OUTBOX_STOP) {
        r->down = true;
    } else {
        begin_snapshot(s);
        copy_or_wait(s, r);
    }
    return false;
}

/* Trace a request about the current batch: its sending if `message` is 0, and otherwise its arrival. */
static uint32_t trace(pipeline *s, const reader *r, uint32_t step, uint32_t message)
{
    const uint32_t store = step == STEP_FORWARD ? s->broker_node : DATABASE_NODE;
    return dlab_outbox_trace(s,
                             (dlab_trace_row){ 0, message ? DLAB_TRACE_DELIVER : DLAB_TRACE_SEND, step,
                                               message ? store : r->node, message ? r->node : store, message,
                                               (int64_t)(r->end - r->next), entries(r)[r->end - 1] });
}

static void request(pipeline *s, reader *r, uint32_t step, int64_t wait_ns)
{
    const int64_t delay =
        dlab_outbox_delay(s, r->node, step == STEP_FORWARD ? &s->broker_delay : &s->database_delay);
    r->message = trace(s, r, step, 0);
    schedule_work(s, r, dlab_later(wait_ns, delay), step, r->message);
}

static void fetch(pipeline *s, reader *r)
{
    dlab_outbox_relay_wake(s, r);
    if (polls(s)) s->queries++;
    else if (!find_position(s, r)) return;
    while (s->bugs.polls_by_id && r->next < r->queue.count && entry(s, r, r->next)->id < r->last_id)
        r->stored = ++r->next;
    const size_t limit = r->next + (size_t)s->p->batch;
    r->end = r->next;
    while (r->end < limit && r->end < r->queue.count && visible_at(s, r, r->end) <= now(s)) r->end++;
    if (dlab_step(s->ctx, (r->end - r->next) / 64)) return;
    if (r->end == r->next) {
        copy_or_wait(s, r);
        return;
    }
    dlab_outbox_trace_instant(s, STEP_FETCH, DATABASE_NODE, r->node, (int64_t)(r->end - r->next),
                              entries(r)[r->end - 1]);
    request(s, r, STEP_FORWARD, 0);
}

static void finish_batch(pipeline *s, reader *r)
{
    const bool full = r->end - r->next == (size_t)s->p->batch;
    r->next = r->end;
    if (full) schedule_work(s, r, 0, STEP_FETCH, 0);
    else copy_or_wait(s, r);
}

void dlab_outbox_relay_forwarded(pipeline *s, reader *r, bool acknowledged)
{
    if (!acknowledged) {
        request(s, r, STEP_FORWARD, dlab_ns(s->p->retry_delay));
    } else if (polls(s)) {
        request(s, r, STEP_MARK, 0);
    } else {
        dlab_outbox_flush_later(s, r);
        finish_batch(s, r);
    }
}

static void forward(pipeline *s, reader *r)
{
    if (s->calls) {
        dlab_outbox_call_for_relay(s, r);
        return;
    }
    const attempt a = dlab_outbox_attempt(s);
    for (size_t k = r->next; a.stored && k < r->end && !s->ctx->err.code; k++)
        dlab_outbox_publish(s, entries(r)[k], k < s->readable_from);
    dlab_outbox_relay_forwarded(s, r, a.acknowledged);
}

static void mark(pipeline *s, reader *r)
{
    s->queries++;
    r->stored = r->end;
    r->last_id = entry(s, r, r->end - 1)->id;
    finish_batch(s, r);
}

void dlab_outbox_relay_start(pipeline *s, reader *r)
{
    const dlab_outbox_params *p = s->p;
    /* Without a schema history, a connector knows only the table's current schema and later ones. */
    if (!polls(s) && !p->schema_history && p->schema_every > 0)
        s->readable_from = (uint32_t)(s->m->committed - s->m->committed % p->schema_every);
    s->snapshot.next = s->snapshot.stored;
    if (s->snapshot.chunks > 0 && s->snapshot.stored == 0) begin_snapshot(s);
    copy_or_wait(s, r);
}

void dlab_outbox_relay_step(pipeline *s, reader *r, uint32_t step, uint32_t message)
{
    if (message != 0) trace(s, r, step, message);
    switch (step) {
    case STEP_FETCH: fetch(s, r); break;
    case STEP_FORWARD: forward(s, r); break;
    case STEP_MARK: mark(s, r); break;
    case STEP_COPY: copy(s, r); break;
    case STEP_END_SNAPSHOT: end_snapshot(s, r); break;
    default:
        r->stored = r->next;
        if (s->p->snapshot_mode == OUTBOX_INCREMENTAL && s->snapshot.next < s->snapshot.chunks)
            s->snapshot.stored = s->snapshot.next;
        dlab_outbox_trace_instant(s, step, r->node, s->broker_node, (int64_t)r->stored, 0);
    }
}

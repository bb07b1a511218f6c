/* See retention.h. Segments and their deletion. Records are assigned to segments only when those are needed,
 * so that writing a record costs nothing here. */
#include "models/messaging/partitioned_log/retention/internal.h"

enum { EVENT_CLEAN, EVENT_REPLAY, EVENT_SAMPLE };

static void after(dlab_retention *r, int64_t ns, uint32_t kind)
{
    const int64_t end_ns = kind == EVENT_SAMPLE ? r->log->series_end_ns : r->log->end_ns;
    if (ns >= 0 && ns <= end_ns - dlab_log_now(r->log))
        dlab_log_at(r->log, r->number, dlab_log_now(r->log) + ns, kind, 0, 0, 0);
}

/* Assign the records that have become visible since the last call to segments. */
static int assign_segments(dlab_retention *r, dlab_log_storage *s, const dlab_log_view *v)
{
    dlab_ctx *ctx = r->log->ctx;
    dlab_log_segment *active =
        s->first < s->segments.count ? dlab_log_segment_at(s, s->segments.count - 1) : NULL;
    if (dlab_step(ctx, 1 + (uint64_t)(v->end - s->end) / 64)) return ctx->err.code;
    for (; s->end < v->end; s->end++) {
        const dlab_log_record *record = &r->log->records[v->slots[s->end].record];
        if (record->control || (v->slots[s->end].hidden & DLAB_RETENTION_HIDDEN)) continue;
        if (active == NULL || dlab_retention_rolls(r, active, record->created)) {
            const dlab_log_segment next = { .base = s->end, .first_ns = record->created };
            if (dlab_rows_push(&s->segments, ctx->arena.memory, &ctx->err, next)) return ctx->err.code;
            active = dlab_log_segment_at(s, s->segments.count - 1);
        }
        if (record->created > active->newest_ns) active->newest_ns = record->created;
        active->end = s->end + 1;
        active->records++;
        s->records++;
        s->dirty_records++;
    }
    return DLAB_OK;
}

/* Bring all segments up to date, and measure them. */
static int measure_segments(dlab_retention *r, int64_t now, dlab_retention_row *row)
{
    const dlab_topic *log = r->log;
    *row = (dlab_retention_row){ .time = dlab_seconds(now), .log_start = log->views[0].start };
    for (uint32_t k = 0; k < log->partitions; k++) {
        dlab_log_storage *s = &r->storage[k];
        const dlab_log_view *v = &log->views[k];
        if (assign_segments(r, s, v)) return log->ctx->err.code;
        row->records_retained += s->records;
        while (s->oldest < v->end && (s->oldest < v->start || v->slots[s->oldest].hidden)) s->oldest++;
        if (s->oldest < v->end)
            row->oldest_age =
                fmax(row->oldest_age, dlab_seconds(now - log->records[v->slots[s->oldest].record].created));
    }
    row->disk_bytes = (double)(row->records_retained * log->p->replication_factor) * log->p->record_size;
    r->m->disk_peak = fmax(r->m->disk_peak, row->disk_bytes);
    return DLAB_OK;
}

/* Delete the oldest segment while its newest record is too old, or the other segments alone reach the size
 * limit. */
static void expire(dlab_retention *r, uint32_t partition)
{
    dlab_topic *log = r->log;
    dlab_log_storage *s = &r->storage[partition];
    dlab_log_view *v = &log->views[partition];
    const int64_t now = dlab_log_now(log), start = v->start;
    for (; s->first < s->segments.count; s->first++) {
        const dlab_log_segment *g = dlab_log_segment_at(s, s->first);
        if ((double)(s->records - g->records) * log->p->record_size < r->p->retention_bytes) {
            const int64_t stamp = log->bug == DLAB_LOG_BUG_EXPIRES_BY_OLDEST ? g->first_ns : g->newest_ns;
            if (dlab_seconds(now - stamp) <= r->p->retention) break;
            if (dlab_seconds(now - log->records[v->slots[g->end - 1].record].created) <= r->p->retention)
                dlab_log_break(log, DLAB_LOG_RETAINED);
        }
        s->records -= g->records;
        r->m->records_expired += g->records;
        v->start = g->end;
        if (s->dirty > s->first) continue;
        s->dirty++;
        s->dirty_records -= g->records;
    }
    if (v->start == start) return;
    if (dlab_recording(log->ctx)) {
        dlab_log_show_removal(log, partition, start, v->start);
        dlab_retention_show_start(r, partition);
    }
    if (v->leader != DLAB_LOG_NONE)
        dlab_log_trace(log, DLAB_TRACE_NOTE, DLAB_LOG_SEGMENTS_DELETED, v->leader, partition,
                       (uint64_t)v->start);
    dlab_log_wake(log, partition);
}

static void on_event(void *self, const dlab_event *e)
{
    dlab_retention *r = self;
    dlab_retention_row row;
    if (e->kind == EVENT_REPLAY) {
        after(r, dlab_retention_replay(r), EVENT_REPLAY);
        return;
    }
    if (measure_segments(r, e->time, &row)) return;
    if (e->kind == EVENT_SAMPLE) {
        (void)dlab_emit(r->log->ctx, dlab_log_table(r->log, "storage"), &row);
        after(r, dlab_ns(r->log->p->interval), EVENT_SAMPLE);
        return;
    }
    for (uint32_t k = 0; k < r->log->partitions; k++) {
        if (r->p->cleanup != DLAB_RETENTION_COMPACT) expire(r, k);
        if (r->p->cleanup != DLAB_RETENTION_DELETE) dlab_retention_compact(r, k);
    }
    after(r, dlab_ns(r->p->cleanup_interval), EVENT_CLEAN);
}

/* If a partition was truncated, discard its segments; they are built again when they are next needed. */
static void moved(void *self, uint32_t partition, int64_t before)
{
    dlab_retention *r = self;
    dlab_log_storage *s = &r->storage[partition];
    dlab_log_view *v = &r->log->views[partition];
    if (dlab_recording(r->log->ctx)) dlab_retention_show_end(r, partition, before);
    dlab_marks_add(r->unread, partition);
    if (v->end >= before) return;
    r->damaged = true;
    if (v->start > v->end) v->start = v->end;
    if (s->position > v->end) s->position = v->end;
    s->segments.count = s->survivors.count = s->first = s->dirty = 0;
    s->records = s->dirty_records = 0;
    s->end = s->oldest = v->start;
}

static bool is_replaying(void *self)
{
    const dlab_retention *r = self;
    return isfinite(r->p->replay_at) && isnan(r->m->replay_time);
}

static void finish(void *self)
{
    dlab_retention *r = self;
    dlab_retention_row row;
    if (measure_segments(r, r->log->end_ns, &row)) return;
    r->m->disk_bytes = row.disk_bytes;
    r->m->oldest_age = row.oldest_age;
    r->m->records_retained = row.records_retained;
    if (r->p->cleanup != DLAB_RETENTION_DELETE) dlab_retention_audit(r);
}

static void release(void *self)
{
    dlab_retention *r = self;
    for (uint32_t k = 0; k < r->log->partitions; k++) {
        dlab_rows_free(&r->storage[k].segments, r->log->ctx->arena.memory);
        dlab_rows_free(&r->storage[k].survivors, r->log->ctx->arena.memory);
    }
}

int dlab_retention_open(dlab_topic *log, const dlab_retention_params *p, dlab_retention_metrics *m)
{
    dlab_ctx *ctx = log->ctx;
    dlab_retention *r = dlab_alloc(ctx, 1, sizeof(dlab_retention));
    if (r == NULL) return ctx->err.code;
    *r = (dlab_retention){ .log = log, .p = p, .m = m };
    r->storage = dlab_alloc(ctx, log->partitions, sizeof(dlab_log_storage));
    r->unread = dlab_alloc(ctx, dlab_marks_words(log->partitions), sizeof(uint64_t));
    if (p->cleanup != DLAB_RETENTION_DELETE || isfinite(p->replay_at)) {
        r->seen = dlab_alloc(ctx, (size_t)log->p->keys, sizeof(uint64_t));
        r->table = dlab_alloc(ctx, (size_t)log->p->keys, sizeof(uint32_t));
    }
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t k = 0; k < log->partitions; k++) r->storage[k].expires_ns = INT64_MAX;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("messaging.retention.tombstones"), 0);
    log->tombstone_key = dlab_rng_u64(&rng);
    log->tombstone_share = p->tombstone_share;
    log->compacts = p->cleanup != DLAB_RETENTION_DELETE;
    m->replay_time = NAN;
    const dlab_log_part part = { .self = r,
                                 .event = on_event,
                                 .moved = moved,
                                 .is_busy = is_replaying,
                                 .finish = finish,
                                 .close = release };
    r->number = dlab_log_attach(log, &part);
    if (dlab_ns(p->cleanup_interval) <= log->series_end_ns) dlab_log_show_partitions(log);
    after(r, dlab_ns(p->cleanup_interval), EVENT_CLEAN);
    if (isfinite(p->replay_at)) {
        after(r, dlab_ns(p->replay_at), EVENT_REPLAY);
        dlab_log_allow_wait(log, p->replay_at, 1 / p->replay_rate);
    }
    if (dlab_wants(ctx, dlab_log_table(log, "storage"))) after(r, 0, EVENT_SAMPLE);
    return ctx->err.code;
}

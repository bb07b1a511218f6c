/* What a run reports: its trace, its progress, the fate of each change, and which invariants were violated. A
 * dual write guarantees nothing, so its damage is measured but is not a violation. */
#include "models/messaging/outbox_relay/internal.h"

uint32_t dlab_outbox_trace(pipeline *s, dlab_trace_row item)
{
    if (!s->traced) return 0;
    const dlab_window *window = &s->ctx->trace_window;
    item.time = dlab_seconds(now(s));
    if (item.type == DLAB_TRACE_SEND) item.id = ++s->messages;
    if (window->end == 0 || item.type == DLAB_TRACE_START ||
        (now(s) >= window->begin && now(s) <= window->end))
        (void)dlab_emit(s->ctx, OUTBOX_TRACE_TABLE, &item);
    if (recording(s)) dlab_outbox_show_record(s, &item);
    return (uint32_t)item.id;
}

void dlab_outbox_trace_instant(pipeline *s, uint32_t step, uint32_t from, uint32_t to, int64_t a, int64_t b)
{
    const uint32_t id = dlab_outbox_trace(s, (dlab_trace_row){ 0, DLAB_TRACE_SEND, step, from, to, 0, a, b });
    dlab_outbox_trace(s, (dlab_trace_row){ 0, DLAB_TRACE_DELIVER, step, to, from, id, a, b });
}

void dlab_outbox_emit_progress(pipeline *s)
{
    const int64_t copied = s->snapshot.next * s->p->chunk_rows;
    dlab_outbox_progress progress = { .time = dlab_seconds(now(s)),
                                      .divergent_keys = s->m->divergent_keys,
                                      .copied_rows =
                                          copied < s->p->snapshot_rows ? copied : s->p->snapshot_rows,
                                      .sink_duplicates = s->m->sink_duplicates };
    for (uint32_t k = 0; k < s->relays; k++)
        progress.backlog += (int64_t)(s->readers[k].queue.count - s->readers[k].next);
    (void)dlab_emit(s->ctx, OUTBOX_PROGRESS_TABLE, &progress);
}

static void count_inversions(pipeline *s, const reader *task)
{
    for (size_t k = 0; k < task->records.count && !dlab_step(s->ctx, 1); k++) {
        const record *item = &task->records.rows[k];
        const uint32_t position = s->changes[item->change].position;
        if (!item->first || position == 0) continue;
        row *r = &s->rows[item->key];
        if (position < r->highest_published) s->m->order_inversions++;
        else r->highest_published = position;
    }
}

static void count_fate(pipeline *s, int64_t number)
{
    dlab_outbox_metrics *m = s->m;
    const change *c = &s->changes[number];
    const dlab_outbox_fate fate = { number, c->key, c->position ? dlab_seconds(c->committed_ns) : NAN,
                                    c->copies ? dlab_seconds(c->published_ns) : NAN, c->copies };
    (void)dlab_emit(s->ctx, OUTBOX_CHANGES_TABLE, &fate);
    if (c->position == 0) {
        m->ghost_events += c->copies > 0;
    } else if (c->copies > 0) {
        m->published++;
        dlab_histogram_record(&m->publish_latency,
                              c->published_ns > c->committed_ns ? c->published_ns - c->committed_ns : 0);
    } else if (c->ahead) {
        m->unpublished++;
    } else if (s->p->snapshot_mode == OUTBOX_INITIAL && c->position <= s->snapshot.position) {
        m->absorbed++;
    } else {
        m->lost_events++;
    }
}

static void check_invariants(const pipeline *s, bool settled)
{
    const dlab_outbox_params *p = s->p;
    dlab_outbox_metrics *m = s->m;
    const bool skipped = m->purges > 0 && p->on_purge == OUTBOX_SKIP;
    /* A second snapshot does not say which rows of the first one have been deleted since. */
    const bool repeated = p->snapshot_mode == OUTBOX_INITIAL && m->snapshots > 1;
    const bool misses_deletes = p->delete_fraction > 0 && (!p->tombstones || repeated);
    if (m->ghost_events > 0) dlab_break(&m->invariants, OUTBOX_NO_GHOST);
    if (m->order_inversions > 0) dlab_break(&m->invariants, OUTBOX_KEY_ORDER);
    if (m->divergent_keys > 0 && settled && !skipped && !misses_deletes && m->misread == 0)
        dlab_break(&m->invariants, OUTBOX_SOURCE_EQUALS_SINK);
    if (m->lost_events > 0 && !skipped) dlab_break(&m->invariants, OUTBOX_NOTHING_LOST);
}

void dlab_outbox_report(pipeline *s, bool at_rest)
{
    dlab_outbox_metrics *m = s->m;
    bool settled = at_rest;
    for (reader *r = s->readers; r < s->readers + s->reader_count; r++) {
        settled = settled && !r->down;
        if (r->role == OUTBOX_SINK) {
            count_inversions(s, r);
            continue;
        }
        for (size_t k = r->next; k < r->queue.count; k++) s->changes[entries(r)[k]].ahead = true;
    }
    for (int64_t number = 1; number <= s->arrived && !dlab_step(s->ctx, 1); number++) count_fate(s, number);
    for (const row *r = s->rows; r < s->rows + s->keys; r++)
        if (r->touched) dlab_ratio_add(&m->divergent_fraction, r->source != r->sink, 1);
    dlab_ratio_add(&m->settled, settled, 1);
    if (s->snapshot.chunks == 0 || s->snapshot.stored < s->snapshot.chunks) m->snapshot_time = NAN;
    if (s->relays > 0) check_invariants(s, settled);
    dlab_outbox_emit_progress(s);
}

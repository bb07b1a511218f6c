/* See retention.h. The cleaner. The cost of a pass depends on the records that are left, not on all
 * offsets. */
#include <string.h>

#include "models/messaging/partitioned_log/retention/internal.h"

static bool has_open_transaction(const dlab_topic *log, const dlab_log_view *v, const dlab_log_segment *g)
{
    for (int64_t k = g->base; k < g->end; k++)
        if (!v->slots[k].hidden && (log->records[v->slots[k].record].flags & DLAB_TXN_UNDECIDED)) return true;
    return false;
}

/* Add the closed segments below the last stable offset to the survivors. */
static int gather(dlab_retention *r, dlab_log_storage *s, const dlab_log_view *v)
{
    dlab_ctx *ctx = r->log->ctx;
    const int64_t expires_ns = dlab_log_now(r->log) + dlab_ns(r->p->tombstone_retention);
    for (; s->dirty + 1 < s->segments.count; s->dirty++) {
        const dlab_log_segment *g = dlab_log_segment_at(s, s->dirty);
        if (dlab_step(ctx, 1 + (uint64_t)(g->end - g->base) / 16)) return ctx->err.code;
        if (has_open_transaction(r->log, v, g)) break;
        for (int64_t k = g->base; k < g->end; k++) {
            const dlab_log_slot slot = v->slots[k];
            if (r->log->records[slot.record].control || (slot.hidden & DLAB_RETENTION_HIDDEN)) continue;
            const dlab_survivor one = { k,
                                        dlab_log_is_tombstone(r->log, slot.record) ? expires_ns : INT64_MAX,
                                        s->dirty };
            if (dlab_rows_push(&s->survivors, ctx->arena.memory, &ctx->err, one)) return ctx->err.code;
        }
        s->dirty_records -= g->records;
    }
    return dlab_step(ctx, s->survivors.count / 16);
}

static bool is_due(const dlab_retention *r, const dlab_log_storage *s)
{
    if (s->first == s->segments.count) return false;
    const int64_t active = dlab_log_segment_at(s, s->segments.count - 1)->records;
    return (double)(s->dirty_records - active) / (double)(s->records - active) > r->p->dirty_ratio ||
           s->expires_ns < dlab_log_now(r->log);
}

void dlab_retention_compact(dlab_retention *r, uint32_t partition)
{
    dlab_topic *log = r->log;
    dlab_log_storage *s = &r->storage[partition];
    dlab_log_view *v = &log->views[partition];
    if (!is_due(r, s) || gather(r, s, v) || s->survivors.count == 0) return;
    dlab_survivor *all = s->survivors.rows;
    size_t kept = s->survivors.count; /* the records that stay are moved to the end */
    r->pass++;
    s->expires_ns = INT64_MAX;
    for (size_t k = kept; k-- > 0 && all[k].offset >= v->start;) {
        const dlab_survivor one = all[k];
        const dlab_log_record *record = &log->records[v->slots[one.offset].record];
        const bool ignored = (record->flags & DLAB_TXN_ABORTED) ||
                             (log->bug == DLAB_LOG_BUG_TOMBSTONE_DROPPED && one.expires_ns != INT64_MAX);
        if (ignored || dlab_retention_mark_seen(r, record->key) || one.expires_ns < dlab_log_now(log)) {
            v->slots[one.offset].hidden |= DLAB_RETENTION_HIDDEN;
            dlab_log_segment_at(s, one.segment)->records--;
            s->records--;
            r->m->records_compacted++;
            if (dlab_recording(log->ctx)) dlab_log_show_removal(log, partition, one.offset, one.offset + 1);
        } else {
            all[--kept] = one;
            if (one.expires_ns < s->expires_ns) s->expires_ns = one.expires_ns;
        }
    }
    s->survivors.count -= kept;
    memmove(all, all + kept, s->survivors.count * sizeof(dlab_survivor));
    if (v->leader != DLAB_LOG_NONE)
        dlab_log_trace(log, DLAB_TRACE_NOTE, DLAB_LOG_COMPACTED, v->leader, partition, (uint64_t)s->records);
}

/* What a scene shows of the storage of partition 0, if the cleaner ever runs: its records by segment, the
 * segments, and the position and the table of the replay. The model assigns records to segments only when it
 * needs them, so the scene follows the active segment by itself, with the same rule. */
#include <inttypes.h>

#include "models/messaging/partitioned_log/retention/internal.h"

enum { KEYS_SHOWN = 26 }; /* as letters */

static dlab_place place_of(const char *name) { return DLAB_PLACE(name, dlab_log_partition_actor(0)); }

static bool is_shown(const dlab_retention *r, uint32_t partition)
{
    return partition == 0 && dlab_ns(r->p->cleanup_interval) <= r->log->series_end_ns;
}

/* Put the latest segment, and its records from offset `first` on. */
static void show_segment(const dlab_retention *r, int64_t first, bool active)
{
    const dlab_topic *log = r->log;
    const dlab_log_segment *g = &r->shown;
    const int64_t now = dlab_log_now(log);
    const unsigned odd = (r->shown_count - 1) % 2;
    dlab_scene_put(log->ctx->scene, now, place_of("segments"), g->base,
                   "segment base=%" PRId64 " last=%" PRId64 " newest=%g odd=%u active=%d", g->base,
                   g->end - 1, dlab_seconds(g->newest_ns), odd, active);
    for (int64_t k = g->end - 1; k >= first && k >= g->end - DLAB_LOG_SHOWN; k--) {
        const dlab_log_slot slot = log->views[0].slots[k];
        if (log->records[slot.record].control || (slot.hidden & DLAB_RETENTION_HIDDEN)) continue;
        dlab_scene_put(log->ctx->scene, now, place_of("disk"), k,
                       "kept record=%u record_key=%u tombstone=%d odd=%u active=%d", slot.record,
                       log->records[slot.record].key, dlab_log_is_tombstone(log, slot.record), odd, active);
    }
}

void dlab_retention_show_end(dlab_retention *r, uint32_t partition, int64_t before)
{
    if (!is_shown(r, partition)) return;
    const dlab_log_view *v = &r->log->views[0];
    dlab_scene *s = r->log->ctx->scene;
    const int64_t now = dlab_log_now(r->log);
    dlab_log_segment *g = &r->shown;
    if (v->end < before) { /* truncated: the segments are built again */
        dlab_scene_clear(s, now, place_of("disk"), DLAB_ITEM_LEFT);
        dlab_scene_clear(s, now, place_of("segments"), DLAB_ITEM_LEFT);
        g->records = r->shown_count = 0;
        before = v->start;
    }
    for (int64_t k = before; k < v->end; k++) {
        const dlab_log_record *record = &r->log->records[v->slots[k].record];
        if (record->control || (v->slots[k].hidden & DLAB_RETENTION_HIDDEN)) continue;
        if (g->records == 0 || dlab_retention_rolls(r, g, record->created)) {
            if (g->records > 0) show_segment(r, g->base, false);
            *g = (dlab_log_segment){ .base = k, .first_ns = record->created };
            int64_t *oldest = &r->shown_bases[r->shown_count % DLAB_SEGMENTS_SHOWN];
            if (r->shown_count++ >= DLAB_SEGMENTS_SHOWN)
                dlab_scene_remove(s, now, place_of("segments"), *oldest, DLAB_ITEM_LEFT);
            *oldest = k;
        }
        if (record->created > g->newest_ns) g->newest_ns = record->created;
        g->end = k + 1;
        g->records++;
        show_segment(r, k, true);
    }
    dlab_scene_remove_range(s, now, place_of("disk"), INT64_MIN, v->end - DLAB_LOG_SHOWN - 1, DLAB_ITEM_LEFT);
}

void dlab_retention_show_start(dlab_retention *r, uint32_t partition)
{
    if (!is_shown(r, partition)) return;
    const int64_t start = r->log->views[0].start;
    dlab_scene_remove_range(r->log->ctx->scene, dlab_log_now(r->log), place_of("segments"), INT64_MIN,
                            start - 1, DLAB_ITEM_LEFT);
    if (r->shown.end <= start) r->shown.records = 0;
}

void dlab_retention_show_read(const dlab_retention *r, uint32_t partition, int64_t offset)
{
    if (!is_shown(r, partition)) return;
    dlab_scene *s = r->log->ctx->scene;
    const int64_t now = dlab_log_now(r->log);
    const uint32_t key = r->log->records[r->log->views[0].slots[offset].record].key;
    dlab_scene_value(s, now, dlab_log_partition_actor(0), "replay", (double)(offset + 1));
    if (r->log->p->keys > KEYS_SHOWN) return;
    if (r->table[key] == 0) dlab_scene_remove(s, now, place_of("table"), key, DLAB_ITEM_LEFT);
    else dlab_scene_put(s, now, place_of("table"), key, "value offset=%" PRId64, offset);
}

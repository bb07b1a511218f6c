/* See transaction.h. The last stable offset of each partition, derived from its records and markers alone. A
 * marker applies to all records that its producer has written since the previous marker. What readers then
 * get is compared with the decisions of the coordinator. */
#include "models/messaging/partitioned_log/transaction/internal.h"

int dlab_txn_open_partitions(dlab_txn_part *t)
{
    dlab_ctx *ctx = t->log->ctx;
    t->partitions = dlab_alloc(ctx, t->log->partitions, sizeof(dlab_txn_partition));
    if (t->partitions == NULL) return ctx->err.code;
    for (size_t k = 0; k < t->log->partitions; k++)
        t->partitions[k] = (dlab_txn_partition){ .reading = 1, .stable = INT64_MAX };
    return DLAB_OK;
}

dlab_txn_pair *dlab_txn_pair_of(dlab_txn_part *t, uint32_t id, uint32_t partition)
{
    dlab_ctx *ctx = t->log->ctx;
    const uint32_t pair = dlab_log_pair(t->log, id, partition);
    if (pair == DLAB_LOG_NONE) return NULL;
    if (pair >= t->pairs.count &&
        dlab_rows_extend(&t->pairs, pair + 1 - t->pairs.count, ctx->arena.memory, &ctx->err))
        return NULL;
    return &t->pairs.rows[pair];
}

static void show_slot(const dlab_txn_part *t, const dlab_log_view *v, int64_t offset, const char *kind)
{
    if (dlab_recording(t->log->ctx)) dlab_log_show_slot(t->log, (uint32_t)(v - t->log->views), offset, kind);
}

/* Apply a marker to the records of its producer from the offset `first` on. */
static void resolve(dlab_txn_part *t, dlab_txn_partition *x, dlab_log_view *v, const dlab_txn_entry *e,
                    uint32_t first)
{
    for (uint32_t k = first, next; (next = x->open.rows[k]) != DLAB_LOG_NONE; k = next) {
        dlab_log_record *r = &t->log->records[v->slots[k].record];
        x->open.rows[k] = DLAB_LOG_NONE;
        r->flags &= (uint8_t)~DLAB_TXN_UNDECIDED;
        show_slot(t, v, k, e->decision == DLAB_TXN_COMMITTING ? "stored" : "aborted");
        if (e->decision == DLAB_TXN_COMMITTING) continue;
        if (t->p->isolation == DLAB_TXN_READ_COMMITTED) v->slots[k].hidden |= DLAB_TXN_HIDDEN;
        r->flags |= DLAB_TXN_ABORTED;
    }
}

static void take_in(dlab_txn_part *t, dlab_txn_partition *x, dlab_log_view *v, uint32_t offset)
{
    const dlab_log_record *records = t->log->records, *r = &records[v->slots[offset].record];
    x->open.rows[offset] = r->tag == 0 || r->control ? DLAB_LOG_NONE : offset;
    if (r->tag == 0) return;
    const dlab_txn_entry *e = dlab_txn_entry_of(t, r->tag);
    dlab_txn_pair *pair = dlab_txn_pair_of(t, e->producer, r->partition);
    if (pair == NULL) return;
    const bool open = pair->open_in == x->reading;
    show_slot(t, v, offset,
              !r->control                          ? "undecided"
              : e->decision == DLAB_TXN_COMMITTING ? "commit"
                                                   : "abort");
    if (!r->control) {
        *(open ? &x->open.rows[pair->last] : &pair->first) = offset;
        pair->last = offset;
        pair->open_in = x->reading;
    } else if (open && r->tag >= records[v->slots[pair->first].record].tag) { /* else a late duplicate */
        resolve(t, x, v, e, pair->first);
        pair->open_in = 0;
    }
}

static void show(dlab_txn_part *t, const dlab_txn_partition *x, const dlab_log_slot *slot)
{
    dlab_log_record *r = &t->log->records[slot->record];
    if (slot->hidden || (r->flags & DLAB_TXN_SEEN)) return;
    r->flags |= DLAB_TXN_SEEN;
    const int64_t delay_ns = dlab_log_now(t->log) - r->created;
    dlab_histogram_record(&t->m->visibility_delay, delay_ns);
    if (r->producer != 0) dlab_histogram_record(&t->m->bystander_delay, delay_ns);
    if (t->p->isolation == DLAB_TXN_READ_COMMITTED && r->tag != 0 && !x->damaged &&
        dlab_txn_entry_of(t, r->tag)->decision != DLAB_TXN_COMMITTING)
        dlab_log_break(t->log, DLAB_LOG_ATOMIC);
}

static void end_block(dlab_txn_part *t, const dlab_txn_partition *x, const dlab_log_view *v, int64_t now)
{
    if (v->stable != INT64_MAX)
        t->m->longest_block = fmax(t->m->longest_block, dlab_seconds(now - x->stable_since));
}

void dlab_txn_moved(void *self, uint32_t partition, int64_t before)
{
    dlab_txn_part *t = self;
    dlab_txn_partition *x = &t->partitions[partition];
    dlab_log_view *v = &t->log->views[partition];
    if (v->end < before) { /* truncated: read the whole log again, as a recovering broker does */
        x->damaged = true;
        if (x->shown > v->end) x->shown = v->end;
        x->reading++;
        x->open.count = x->decided = 0;
        before = 0;
    }
    dlab_ctx *ctx = t->log->ctx;
    if (dlab_step(ctx, (uint64_t)(v->end - before) / 64) ||
        dlab_rows_extend(&x->open, (size_t)(v->end - before), ctx->arena.memory, &ctx->err))
        return;
    for (int64_t k = before; k < v->end; k++) take_in(t, x, v, (uint32_t)k);

    while (x->decided < v->end && x->open.rows[x->decided] == DLAB_LOG_NONE) x->decided++;
    const int64_t stable = x->decided < v->end ? x->decided : INT64_MAX;
    if (stable != x->stable) {
        end_block(t, x, v, dlab_log_now(t->log));
        x->stable = stable;
        x->stable_since = dlab_log_now(t->log);
    }
    if (t->p->isolation == DLAB_TXN_READ_COMMITTED && t->log->bug != DLAB_LOG_BUG_CONSUME_ABOVE_WATERMARK)
        v->stable = stable;
    if (dlab_recording(t->log->ctx))
        dlab_scene_value(t->log->ctx->scene, dlab_log_now(t->log), dlab_log_partition_actor(partition),
                         "stable", v->stable == INT64_MAX ? NAN : (double)v->stable);
    for (; x->shown < dlab_log_limit(v); x->shown++) show(t, x, &v->slots[x->shown]);
}

void dlab_txn_finish(void *self)
{
    dlab_txn_part *t = self;
    dlab_topic *log = t->log;
    for (uint32_t k = 0; k < log->partitions; k++)
        end_block(t, &t->partitions[k], &log->views[k], log->end_ns);
    for (uint32_t k = 0; k < log->record_count; k++) {
        const dlab_log_record *r = &log->records[k];
        if (r->control || r->tag == 0) continue;
        if (dlab_txn_entry_of(t, r->tag)->decision == DLAB_TXN_ABORTING) {
            t->m->records_aborted++;
            t->m->aborted_reads += (r->flags & DLAB_TXN_SEEN) != 0;
        } else if ((r->flags & DLAB_TXN_ABORTED) && !t->partitions[r->partition].damaged) {
            dlab_log_break(log, DLAB_LOG_ATOMIC);
        }
    }
}

void dlab_txn_sample(const dlab_txn_part *t)
{
    const dlab_topic *log = t->log;
    const int64_t end = log->views[0].end, stable = t->partitions[0].stable;
    dlab_txn_row row = { dlab_seconds(dlab_log_now(log)), end, stable < end ? stable : end, 0 };
    for (uint32_t k = 0; k < log->partitions; k++)
        row.held_back += log->views[k].end - dlab_log_limit(&log->views[k]);
    (void)dlab_emit(log->ctx, dlab_log_table(log, "stability"), &row);
}

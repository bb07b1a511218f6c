/* Moving a chunk while it is in use: copy, catch-up and cut-over. See partitioned_store.h. */
#include "models/sharding/partitioned_store/internal.h"

/* The throttle releases batches at random times, so that a shard's queue stays M/M/1. */
static void plan_batch(store *s, uint32_t source)
{
    const double wait = dlab_rng_exponential(&s->pace) / (s->p->migration_share * s->p->node_rate);
    if (wait < dlab_seconds(s->until - s->scheduler.now))
        plan_event(s, s->scheduler.now + dlab_ns(wait), EVENT_BATCH, source);
}

static bool busy(const store_shard *shard) { return shard->sends || shard->receives; }

void dlab_partitioned_store_start_moves(store *s)
{
    const double now = dlab_seconds(s->scheduler.now);
    size_t i = 0;
    for (; i < s->chunks.count && s->moving < s->p->concurrent_moves; i++) {
        store_chunk *c = chunk_at(s, i);
        store_shard *source = &s->shards[c->owner], *target = &s->shards[c->target];
        if (source == target || busy(source) || busy(target)) continue;
        c->moving = source->sends = target->receives = true;
        s->moving++;
        source->move = (store_move){ .low = c->low,
                                     .cursor = c->low,
                                     .row = { now, NAN, NAN, c->owner, c->target, 0, 0 } };
        if (dlab_recording(s->ctx))
            dlab_partitioned_store_show_event(s, c->owner, c->target, "moves", c->keys);
        plan_batch(s, c->owner);
    }
    (void)dlab_step(s->ctx, 1 + i / 128);
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_map(s);
    if (s->moving > 0 || !s->rebalancing) return;
    s->rebalancing = false;
    s->m->migration_time = now - s->p->change_at;
}

static void copy_keys(store *s, store_move *move, uint32_t high)
{
    const uint32_t begin = move->cursor;
    for (int64_t capacity = s->p->batch; move->cursor < high && capacity > 0; move->cursor++) {
        if (s->rows[move->cursor].acknowledged == 0) continue;
        dlab_partitioned_store_copy(&s->rows[move->cursor], (uint32_t)move->row.source,
                                    (uint32_t)move->row.target);
        capacity--;
    }
    if (move->cursor == high) move->row.copied = dlab_seconds(s->scheduler.now);
    (void)dlab_step(s->ctx, (move->cursor - begin) / 64);
}

/* Send a batch of the keys that were written after their copy. If `really` is false (a planted bug), forget
 * all of them instead. */
static void resend_keys(store *s, store_move *move, bool really)
{
    for (int64_t capacity = s->p->batch; move->dirty > 0 && (capacity > 0 || !really);
         capacity--, move->dirty--) {
        store_row *row = &s->rows[move->first];
        if (really) dlab_partitioned_store_copy(row, (uint32_t)move->row.source, (uint32_t)move->row.target);
        move->row.resent += really;
        row->dirty = false;
        if (dlab_recording(s->ctx)) dlab_partitioned_store_show_dirty(s, move->first, false);
        move->first = row->next;
    }
}

/* Queue a batch at a shard; returns when it is done. Its keys are copied at once unless a crash will hit it.
 * A later crash by hand is not foreseen, because that would change what came before it. */
static int64_t queue_batch(store *s, uint32_t shard, bool *failed)
{
    bool hit = false;
    const int64_t end = dlab_partitioned_store_work(s, shard, &s->pace, &hit);
    const dlab_ref plan = s->p->faults;
    for (uint32_t k = plan.first; hit && k < plan.first + plan.count; k++) {
        const dlab_fault_row *row = (const dlab_fault_row *)s->ctx->pool->tables[plan.table].rows + k;
        if (!row->by_hand || row->kind != DLAB_FAULT_CRASH || row->node != shard || isnan(row->time))
            continue;
        hit = dlab_ns(row->time) <= s->scheduler.now || dlab_ns(row->time) > end;
    }
    *failed |= hit;
    return end;
}

void dlab_partitioned_store_batch(store *s, uint32_t source)
{
    store_move *move = &s->shards[source].move;
    const uint32_t target = (uint32_t)move->row.target,
                   high = dlab_partitioned_store_chunk(s, move->low)->high;
    bool failed = false;
    const int64_t read = queue_batch(s, source, &failed);
    const int64_t stored = queue_batch(s, target, &failed);
    s->shards[source].batches++;
    s->shards[target].batches++;
    if (failed || read >= DLAB_TIME_MAX || stored >= DLAB_TIME_MAX) {
        plan_batch(s, source);
        return;
    }
    if (move->cursor < high) copy_keys(s, move, high);
    else resend_keys(s, move, true);
    if (move->cursor == high && s->bugs.skips_catch_up) resend_keys(s, move, false);
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_batch(s, source);
    if (move->cursor < high || move->dirty > 0) {
        plan_batch(s, source);
        return;
    }
    /* Freeze the chunk: this batch is the last one only if no write gets in before the new owner has it. */
    move->frozen_until = (read > stored ? read : stored) + 1;
    if (dlab_recording(s->ctx)) {
        dlab_partitioned_store_show_event(s, source, target, "freezes", 0);
        dlab_partitioned_store_show_map(s);
    }
    dlab_histogram_record(&s->m->freeze_time, move->frozen_until - s->scheduler.now);
    plan_event(s, move->frozen_until, EVENT_CUTOVER, source);
}

void dlab_partitioned_store_cut_over(store *s, uint32_t source)
{
    store_shard *from = &s->shards[source], *to = &s->shards[from->move.row.target];
    store_chunk *c = dlab_partitioned_store_chunk(s, from->move.low);
    c->before = source;
    c->owner = (uint32_t)from->move.row.target;
    c->moved_at = s->scheduler.now;
    c->moving = from->sends = to->receives = false;
    from->keys -= c->keys;
    from->chunks--;
    to->keys += c->keys;
    to->chunks++;
    for (uint32_t position = c->low; position < c->high; position++)
        for (int k = 0; k < 2; k++)
            if (s->rows[position].holder[k] == source + 1 &&
                !dlab_partitioned_store_serves(s, source, position))
                s->rows[position].holder[k] = 0;
    dlab_partitioned_store_audit(s, c->low, c->high, false);

    from->move.row.end = dlab_seconds(s->scheduler.now);
    from->move.row.keys = c->keys;
    s->m->moves++;
    s->m->keys_moved += c->keys;
    s->m->keys_resent += from->move.row.resent;
    s->moving--;
    if (dlab_recording(s->ctx))
        dlab_partitioned_store_show_event(s, source, c->owner, "cut over", from->move.row.resent);
    if (!dlab_emit(s->ctx, TABLE_MOVES, &from->move.row)) dlab_partitioned_store_start_moves(s);
}

/* The copies that shards hold, and the ledger that they are compared with. See partitioned_store.h. */
#include "models/sharding/partitioned_store/internal.h"

static uint32_t version_at(const store_row *row, uint32_t shard)
{
    return row->holder[0] == shard + 1 ? row->version[0] : row->holder[1] == shard + 1 ? row->version[1] : 0;
}

/* Store a version at a shard. A key has two places for copies: the shard's old copy is replaced, or else the
 * place that the shard `other` does not hold. */
static void hold(store_row *row, uint32_t shard, uint32_t version, uint32_t other)
{
    const int k =
        row->holder[0] == shard + 1 ? 0 : row->holder[1] == shard + 1 || row->holder[0] == other + 1;
    row->holder[k] = (uint16_t)(shard + 1);
    row->version[k] = version;
}

void dlab_partitioned_store_copy(store_row *row, uint32_t source, uint32_t target)
{
    hold(row, target, version_at(row, source), source);
}

static void count_twice(store *s, store_row *row)
{
    if (row->twice) return;
    row->twice = true;
    s->m->served_twice++;
    dlab_break(&s->m->invariants, STORE_SERVED_ONCE);
    if (dlab_recording(s->ctx))
        dlab_partitioned_store_show_event(s, DLAB_NOBODY, DLAB_NOBODY, "broken invariant=served_once", 0);
}

/* Count a violation if a shard other than the owner answers for this key. The audit only checks which shards
 * would answer; this checks each actual answer. */
static void note_answer(store *s, uint32_t shard, uint32_t position)
{
    if (shard != dlab_partitioned_store_chunk(s, position)->owner) count_twice(s, &s->rows[position]);
}

void dlab_partitioned_store_get(store *s, uint32_t shard, uint32_t position)
{
    if (s->rows == NULL) return;
    note_answer(s, shard, position);
    if (version_at(&s->rows[position], shard) == s->rows[position].acknowledged) return;
    s->m->stale_reads++;
    if (dlab_recording(s->ctx)) dlab_partitioned_store_show_event(s, shard, DLAB_NOBODY, "stale read", 0);
    dlab_break(&s->m->invariants, STORE_NOTHING_LOST);
}

void dlab_partitioned_store_put(store *s, uint32_t shard, store_chunk *chunk, uint32_t position)
{
    if (s->rows == NULL ? s->p->sequential : s->rows[position].acknowledged == 0) {
        chunk->keys++;
        s->shards[chunk->owner].keys++;
    }
    if (s->rows == NULL) return;
    store_row *row = &s->rows[position];
    store_move *move = &s->shards[chunk->owner].move;
    note_answer(s, shard, position);
    hold(row, shard, ++row->acknowledged, chunk->owner);
    if (!chunk->moving || position >= move->cursor || row->dirty) return;
    row->dirty = true;
    if (dlab_recording(s->ctx)) {
        dlab_partitioned_store_show_event(s, shard, chunk->target, "dirty", 0);
        dlab_partitioned_store_show_dirty(s, position, true);
    }
    if (move->dirty++ == 0) move->first = position;
    else s->rows[move->last].next = position;
    move->last = position;
}

/* Check the keys at positions low .. high - 1: the owner must have the last acknowledged version, and no
 * other shard may serve the key. */
void dlab_partitioned_store_audit(store *s, uint32_t low, uint32_t high, bool final)
{
    const store_chunk *c = dlab_partitioned_store_chunk(s, low), *end = chunk_at(s, s->chunks.count);
    for (uint32_t position = low; position < high; position++) {
        store_row *row = &s->rows[position];
        if (position % 32 == 0 && dlab_step(s->ctx, 1)) return;
        while (c + 1 < end && c[1].low <= position) c++;
        if (row->acknowledged == 0) continue;
        ledger_row seen = { position, row->acknowledged, c->owner, version_at(row, c->owner), 0 };
        for (int k = 0; k < 2; k++)
            seen.servers +=
                row->holder[k] == c->owner + 1 ||
                (row->holder[k] > 0 && dlab_partitioned_store_serves(s, row->holder[k] - 1u, position));
        if (seen.version != seen.acknowledged && !row->lost) {
            row->lost = true;
            s->m->lost++;
            if (dlab_recording(s->ctx))
                dlab_partitioned_store_show_event(s, c->owner, DLAB_NOBODY, "broken invariant=nothing_lost",
                                                  0);
            dlab_break(&s->m->invariants, STORE_NOTHING_LOST);
        }
        if (seen.servers > 1) count_twice(s, row);
        s->m->keys_audited += final;
        if (final && dlab_wants(s->ctx, TABLE_LEDGER) && dlab_emit(s->ctx, TABLE_LEDGER, &seen)) return;
    }
}

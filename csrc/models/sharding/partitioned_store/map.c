/* Positions of keys, chunks of positions, and owners of chunks. See partitioned_store.h. */
#include "components/placement/placement.h"
#include "engine/containers/bisect.h"
#include "models/sharding/partitioned_store/internal.h"

/* Each round permutes the numbers below a power of two. A value of n or more is permuted again (cycle
 * walking). */
uint32_t dlab_partitioned_store_shuffle(uint64_t seed, uint32_t n, uint32_t x)
{
    const int bits = 64 - __builtin_clzll((uint64_t)(n - 1) | 1);
    const uint64_t mask = (UINT64_C(1) << bits) - 1;
    uint64_t y = x;
    do {
        for (int round = 0; round < 4; round++) {
            y = (y + (seed >> 11 * round)) * UINT64_C(0x9e3779b97f4a7c15) & mask;
            y ^= y >> (bits + 1) / 2;
        }
    } while (y >= n);
    return (uint32_t)y;
}

uint32_t dlab_partitioned_store_position(const store *s, uint32_t key)
{
    return s->p->scheme == STORE_HASH ? dlab_partitioned_store_shuffle(s->hash_seed, s->positions, key) : key;
}

store_chunk *dlab_partitioned_store_chunk(const store *s, uint32_t position)
{
    return chunk_at(s, DLAB_FIRST_WHERE(size_t, k, 1, s->chunks.count, chunk_at(s, k)->low > position) - 1);
}

/* Whether a shard answers for a position. A shard knows only the bounds of its own chunks, so if these
 * overlap a neighbour's, both answer. */
bool dlab_partitioned_store_serves(const store *s, uint32_t shard, uint32_t position)
{
    const store_chunk *c = dlab_partitioned_store_chunk(s, position);
    return c->owner == shard || (c != chunk_at(s, 0) && c[-1].owner == shard && position < c[-1].high);
}

/* Set the target of every chunk by the hash of its first position. */
static int place(store *s, uint32_t shards)
{
    const int32_t a = s->p->assignment;
    const dlab_placement_params how = { .algorithm = a == STORE_RING   ? DLAB_PLACE_RING
                                                     : a == STORE_JUMP ? DLAB_PLACE_JUMP
                                                                       : DLAB_PLACE_MODULO,
                                        .nodes = shards,
                                        .vnodes = 100,
                                        .load_factor = 1,
                                        .zones = 1,
                                        .replicas = 1 };
    dlab_placement t = { .p = &how, .nodes = shards, .nodes_max = s->shard_count };
    if (dlab_placement_open(&t, s->ctx)) return s->ctx->err.code;
    for (size_t i = 0; i < s->chunks.count; i++) {
        dlab_rng rng;
        dlab_stream(s->ctx, &rng, dlab_purpose_of("sharding.store.chunks"), chunk_at(s, i)->low);
        uint64_t hash = dlab_rng_u64(&rng), unused;
        dlab_placement_find(&t, &hash, 1, &chunk_at(s, i)->target, &unused);
    }
    return dlab_step(s->ctx, s->chunks.count);
}

static int open_rows(store *s)
{
    s->rows = dlab_alloc(s->ctx, s->positions, sizeof *s->rows);
    if (s->rows == NULL) return s->ctx->err.code;
    for (uint32_t key = 0; key < s->next_key; key++) {
        s->rows[dlab_partitioned_store_position(s, key)].acknowledged = 1;
        if (key % 16 == 0 && dlab_step(s->ctx, 1)) return s->ctx->err.code;
    }
    for (size_t i = 0; i < s->chunks.count; i++) {
        store_chunk *c = chunk_at(s, i);
        c->keys = 0;
        for (store_row *row = s->rows + c->low; row < s->rows + c->high; row++) {
            if (row->acknowledged == 0) continue;
            row->version[0] = 1;
            row->holder[0] = (uint16_t)(c->owner + 1);
            c->keys++;
        }
    }
    return DLAB_OK;
}

int dlab_partitioned_store_open_map(store *s)
{
    const dlab_partitioned_store_params *p = s->p;
    const uint64_t count = s->blocks, keys = s->next_key;
    const uint64_t span = p->scheme == STORE_HASH ? s->positions : keys;
    if (dlab_rows_extend(&s->chunks, (size_t)count, s->ctx->arena.memory, &s->ctx->err))
        return s->ctx->err.code;
    for (uint64_t i = 0; i < count; i++) {
        store_chunk *c = chunk_at(s, i);
        c->low = (uint32_t)(i * span / count);
        c->high = i + 1 < count ? (uint32_t)((i + 1) * span / count) : s->positions;
        c->keys = (uint32_t)((i + 1) * keys / count - i * keys / count);
        c->target = (uint32_t)(p->scheme == STORE_DIRECTORY ? i % s->active : i / (uint64_t)p->chunks);
    }
    if (p->assignment != STORE_EVEN && place(s, s->active)) return s->ctx->err.code;
    for (size_t i = 0; i < count; i++)
        chunk_at(s, i)->owner = chunk_at(s, i)->before = chunk_at(s, i)->target;
    if (dlab_partitioned_store_changes(p) && open_rows(s)) return s->ctx->err.code;
    for (size_t i = 0; i < count; i++) {
        s->shards[chunk_at(s, i)->owner].keys += chunk_at(s, i)->keys;
        s->shards[chunk_at(s, i)->owner].chunks++;
    }
    return dlab_step(s->ctx, 1 + count / 16);
}

/* Give every shard the same number of chunks, with as few moves as possible: first empty the shards that
 * leave and those above the quota, then fill those that are still below it. */
static int even_out(store *s)
{
    uint32_t *held = dlab_alloc(s->ctx, s->shard_count, sizeof *held);
    if (held == NULL) return s->ctx->err.code;
    const uint32_t count = (uint32_t)s->chunks.count, least = count / s->active;
    const uint32_t most = least + (count % s->active != 0);
    for (size_t i = 0; i < count; i++) held[chunk_at(s, i)->target]++;
    for (uint32_t pass = 0, to = 0; pass < 3; pass++) {
        const uint32_t keeps = pass == 1 ? least : most, takes = pass == 2 ? most : least;
        for (size_t i = 0; i < count; i++) {
            store_chunk *c = chunk_at(s, i);
            if (c->target < s->active && held[c->target] <= keeps) continue;
            uint32_t tried = 0;
            for (; tried < s->active && held[to] >= takes; tried++) to = (to + 1) % s->active;
            if (dlab_step(s->ctx, 1 + tried / 256)) return s->ctx->err.code;
            if (tried == s->active) break;
            held[c->target]--;
            held[c->target = to]++;
            to = (to + 1) % s->active;
        }
    }
    return DLAB_OK;
}

int dlab_partitioned_store_rebalance(store *s)
{
    s->active = (uint32_t)(s->p->shards + s->p->change);
    s->rebalancing = true;
    if (s->p->assignment == STORE_EVEN ? even_out(s) : place(s, s->active)) return s->ctx->err.code;
    dlab_partitioned_store_start_moves(s);
    return s->ctx->err.code;
}

/* What a scene shows of the store: the positions as a ring with an arc for each chunk, the part of a moving
 * chunk that has been copied, the most popular key, and each call while it is in the queue of its shard. */
#include "models/sharding/partitioned_store/internal.h"

enum { ROUTERS = STORE_SHARDS_MAX * 2 + 1 }; /* shard i is actor i */
enum { CHUNKS_SHOWN = 1024 };                /* a map with more chunks is only counted */

/* Keys in the place `map`: a chunk has its first position, and these come before. */
#define COPY_KEY(source) (-1 - (int64_t)(source))
#define CALL_KEY(number) (-(int64_t)ROUTERS - (number))
#define TOP_KEY ((int64_t)UINT32_MAX + 1)
#define DIRTY_KEY(position) (TOP_KEY + 1 + (position))
#define MAP DLAB_PLACE("map", DLAB_NOBODY)

static double share_of(const store *s, double position) { return position / s->positions; }

void dlab_partitioned_store_show_open(store *s)
{
    dlab_scene_actor(s->ctx->scene, ROUTERS, DLAB_NOBODY, "routers");
    for (uint32_t i = 0; i < s->shard_count; i++) {
        dlab_scene_actor(s->ctx->scene, i, i, "shard");
        dlab_scene_link(s->ctx->scene, 0, ROUTERS, i, "calls");
    }
    dlab_partitioned_store_show_map(s);
}

static void put_copy(store *s, uint32_t source)
{
    const store_move *move = &s->shards[source].move;
    if (move->cursor > move->low)
        dlab_scene_put(s->ctx->scene, s->scheduler.now, MAP, COPY_KEY(source),
                       "copy at=%.9f upto=%.9f track=1 shard=%d colour=%d", share_of(s, move->low),
                       share_of(s, move->cursor), (int)move->row.target, (int)move->row.target + 1);
}

void dlab_partitioned_store_show_dirty(store *s, uint32_t position, bool dirty)
{
    if (dirty)
        dlab_scene_put(s->ctx->scene, s->scheduler.now, MAP, DIRTY_KEY(position), "outdated at=%.9f track=1",
                       share_of(s, position + 0.5));
    else dlab_scene_remove(s->ctx->scene, s->scheduler.now, MAP, DIRTY_KEY(position), DLAB_ITEM_LEFT);
}

void dlab_partitioned_store_show_top_key(store *s)
{
    const uint32_t keys = (uint32_t)s->p->keys;
    const uint32_t key = s->p->clustered ? (uint32_t)(s->rank_seed % keys)
                                         : dlab_partitioned_store_shuffle(s->rank_seed, keys, 0);
    if (s->epoch >= 0 && s->p->zipf > 0)
        dlab_scene_put(s->ctx->scene, s->scheduler.now, MAP, TOP_KEY, "top key at=%.9f track=0",
                       share_of(s, dlab_partitioned_store_position(s, key) + 0.5));
}

void dlab_partitioned_store_show_map(store *s)
{
    dlab_scene *scene = s->ctx->scene;
    const int64_t now = s->scheduler.now;
    for (size_t i = 0; i < s->chunks.count && s->chunks.count <= CHUNKS_SHOWN; i++) {
        const store_chunk *c = chunk_at(s, i);
        dlab_scene_put(scene, now, MAP, c->low, "chunk at=%.9f upto=%.9f shard=%u colour=%u moving=%d",
                       share_of(s, c->low), share_of(s, c->high), c->owner, c->owner + 1, c->moving);
    }
    for (uint32_t i = 0; i < s->shard_count && i < DLAB_SCENE_ROLE_MAX; i++) {
        const store_shard *h = &s->shards[i];
        if (h->sends) put_copy(s, i);
        for (uint32_t k = 0, at = h->move.first; h->sends && k < h->move.dirty; k++, at = s->rows[at].next)
            dlab_partitioned_store_show_dirty(s, at, true);
        dlab_scene_state(scene, now, i, "status=%s colour=%u chunks=%lld does=%s",
                         i < s->active || h->chunks > 0 ? "up" : "absent", i + 1, (long long)h->chunks,
                         h->sends      ? "sends"
                         : h->receives ? "receives"
                                       : "serves");
    }
    dlab_partitioned_store_show_top_key(s);
    dlab_scene_prune(scene, now, MAP, DLAB_ITEM_LEFT);
    /* Pruning keeps what was put since its last call, which includes the copy of a move that has ended. */
    for (uint32_t i = 0; i < s->shard_count && i < DLAB_SCENE_ROLE_MAX; i++)
        if (!s->shards[i].sends || s->shards[i].move.cursor == s->shards[i].move.low)
            dlab_scene_remove(scene, now, MAP, COPY_KEY(i), DLAB_ITEM_LEFT);
    dlab_scene_state(scene, now, DLAB_NOBODY, "all_chunks=%zu drawn=%d active=%u", s->chunks.count,
                     s->chunks.count <= CHUNKS_SHOWN, s->active);
}

void dlab_partitioned_store_show_call(store *s, uint32_t shard, int64_t position, const store_request *r)
{
    dlab_scene *scene = s->ctx->scene;
    const int64_t now = s->scheduler.now, end = s->shards[shard].free_at, key = CALL_KEY(++s->shown_calls);
    const bool down = s->faults != NULL && dlab_timeline_state(s->faults, shard, now).crashed;
    const char *kind = r->kind == REQUEST_WRITE ? "write" : "read";
    dlab_scene_message(scene, (dlab_hop){ ROUTERS, shard, now, now, down ? DLAB_DISCARDED : DLAB_ARRIVED },
                       "%s all=%d", kind, position == NO_POSITION);
    if (end == now) return;
    dlab_scene_stay(scene, now, end, DLAB_PLACE("queue", shard), s->shown_calls, "%s", kind);
    if (position != NO_POSITION)
        dlab_scene_stay(scene, now, end, MAP, key, "%s at=%.3f track=%.1f", kind,
                        share_of(s, (double)position + 0.5), 2 + 0.4 * (double)(s->shown_calls % 7));
}

void dlab_partitioned_store_show_batch(store *s, uint32_t source)
{
    const store_move *move = &s->shards[source].move;
    const int64_t now = s->scheduler.now;
    dlab_scene_message(s->ctx->scene,
                       (dlab_hop){ source, (uint32_t)move->row.target, now, now, DLAB_ARRIVED },
                       "batch resent=%lld", (long long)move->row.resent);
    if (source < DLAB_SCENE_ROLE_MAX) put_copy(s, source);
}

void dlab_partitioned_store_show_event(store *s, uint32_t shard, uint32_t other, const char *kind,
                                       int64_t count)
{
    dlab_scene_event(s->ctx->scene, s->scheduler.now, shard, other, "%s count=%lld", kind, (long long)count);
}

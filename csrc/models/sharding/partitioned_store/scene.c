/* What a scene shows of the store: the positions as a ring with an arc for each chunk, the part of a moving
 * chunk that has been copied, the most popular key, new keys, and each call while it is in the queue of its
 * shard. */
#include "models/sharding/partitioned_store/internal.h"

enum { ROUTERS = STORE_SHARDS_MAX * 2 + 1 };    /* shard i is actor i */
enum { CHUNKS_SHOWN = 1024 };                   /* a map with more chunks is only counted */
enum { PIECES_SHOWN = 16, INSERTS_SHOWN = 12 }; /* of the most popular key; the latest of a shard */

/* Keys in the place `map`: a chunk has its first position, and these come before. */
#define COPY_KEY(source) (-1 - (int64_t)(source))
#define CALL_KEY(number) (-(int64_t)ROUTERS - (number))
#define TOP_KEY(piece) ((int64_t)UINT32_MAX + 1 + (piece))
#define DIRTY_KEY(position) (TOP_KEY(PIECES_SHOWN) + (position))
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

static uint32_t pieces_shown(const store *s)
{
    if (s->epoch < 0 || s->p->zipf == 0) return 0;
    return s->p->salt < PIECES_SHOWN ? (uint32_t)s->p->salt : PIECES_SHOWN;
}

/* Where call_key in request.c finds a piece of the most popular key. */
static uint32_t top_position(const store *s, uint32_t piece)
{
    const uint32_t keys = (uint32_t)s->p->keys;
    const uint32_t key = s->p->clustered && piece == 0
                             ? (uint32_t)(s->rank_seed % keys)
                             : dlab_partitioned_store_shuffle(s->rank_seed, keys, piece ? keys - piece : 0);
    return dlab_partitioned_store_position(s, key);
}

void dlab_partitioned_store_show_top_key(store *s)
{
    for (uint32_t piece = 0; piece < pieces_shown(s); piece++)
        dlab_scene_put(s->ctx->scene, s->scheduler.now, MAP, TOP_KEY(piece), "top key at=%.9f track=0.7",
                       share_of(s, top_position(s, piece) + 0.5));
}

void dlab_partitioned_store_show_insert(store *s, uint32_t key)
{
    const uint32_t owner = dlab_partitioned_store_chunk(s, dlab_partitioned_store_position(s, key))->owner;
    if (owner < DLAB_SCENE_ROLE_MAX)
        dlab_scene_put(s->ctx->scene, s->scheduler.now, DLAB_PLACE("inserted", owner),
                       s->shards[owner].shown_inserts++ % INSERTS_SHOWN, "new key id=%u colour=%u", key,
                       owner + 1);
}

void dlab_partitioned_store_show_scan(store *s, uint32_t first, uint32_t length, const store_request *r)
{
    if (r->end > s->scheduler.now)
        dlab_scene_stay(s->ctx->scene, s->scheduler.now, r->end, MAP, CALL_KEY(++s->shown_calls),
                        "scan at=%.9f upto=%.9f track=1 first=%u last=%u", share_of(s, first),
                        share_of(s, (double)first + length), first, first + length - 1);
}

/* A shard's chunks are drawn as one if they are neighbours and never move. */
static size_t chunks_per_arc(const dlab_partitioned_store_params *p)
{
    const bool apart = p->scheme == STORE_DIRECTORY || p->assignment != STORE_EVEN;
    return apart || dlab_partitioned_store_changes(p) ? 1 : (size_t)p->chunks;
}

void dlab_partitioned_store_show_map(store *s)
{
    dlab_scene *scene = s->ctx->scene;
    const int64_t now = s->scheduler.now;
    const size_t joined = chunks_per_arc(s->p), arcs = s->chunks.count / joined;
    for (size_t i = 0; i < s->chunks.count && arcs <= CHUNKS_SHOWN; i += joined) {
        const store_chunk *c = chunk_at(s, i);
        dlab_scene_put(scene, now, MAP, c->low,
                       "chunk at=%.9f upto=%.9f shard=%u colour=%u moving=%d frozen=%d", share_of(s, c->low),
                       share_of(s, c[joined - 1].high), c->owner, c->owner + 1, c->moving,
                       c->moving && s->shards[c->owner].move.frozen_until > 0);
    }
    double owned[DLAB_SCENE_ROLE_MAX] = { 0 };
    for (size_t i = 0; i < s->chunks.count && arcs <= CHUNKS_SHOWN; i++) {
        const store_chunk *c = chunk_at(s, i);
        if (c->owner < DLAB_SCENE_ROLE_MAX) owned[c->owner] += c->high - c->low;
    }
    for (uint32_t i = 0; i < s->shard_count && i < DLAB_SCENE_ROLE_MAX; i++) {
        dlab_scene_value(scene, now, i, "owns", arcs <= CHUNKS_SHOWN ? share_of(s, owned[i]) : NAN);
        const store_shard *h = &s->shards[i];
        if (h->sends) put_copy(s, i);
        for (uint32_t k = 0, at = h->move.first; h->sends && k < h->move.dirty; k++, at = s->rows[at].next)
            dlab_partitioned_store_show_dirty(s, at, true);
        dlab_scene_state(scene, now, i, "status=%s colour=%u chunks=%lld does=%s",
                         i < s->active || h->chunks > 0 ? "up" : "absent", i + 1,
                         (long long)((size_t)h->chunks / joined),
                         h->sends      ? (h->move.frozen_until > 0 ? "freezes" : "sends")
                         : h->receives ? "receives"
                                       : "serves");
    }
    dlab_partitioned_store_show_top_key(s);
    dlab_partitioned_store_show_records(s);
    dlab_scene_prune(scene, now, MAP, DLAB_ITEM_LEFT);
    /* Pruning keeps what was put since its last call, which includes the copy of a move that has ended. */
    for (uint32_t i = 0; i < s->shard_count && i < DLAB_SCENE_ROLE_MAX; i++)
        if (!s->shards[i].sends || s->shards[i].move.cursor == s->shards[i].move.low)
            dlab_scene_remove(scene, now, MAP, COPY_KEY(i), DLAB_ITEM_LEFT);
    dlab_scene_state(scene, now, DLAB_NOBODY, "all_chunks=%zu drawn=%d active=%u", arcs, arcs <= CHUNKS_SHOWN,
                     s->active);
}

void dlab_partitioned_store_show_call(store *s, uint32_t shard, int64_t position, const store_request *r)
{
    dlab_scene *scene = s->ctx->scene;
    const int64_t now = s->scheduler.now, key = CALL_KEY(++s->shown_calls);
    /* A call that never ends is shown until the end of the run. */
    const int64_t last = s->until > now ? s->until : now;
    const int64_t end = s->shards[shard].free_at < DLAB_TIME_MAX ? s->shards[shard].free_at : last;
    const bool down = s->faults != NULL && dlab_timeline_state(s->faults, shard, now).crashed;
    const char *kind = r->kind == REQUEST_WRITE ? "write" : "read";
    bool top = false;
    for (uint32_t piece = 0; piece < pieces_shown(s) && r->kind != REQUEST_SCAN; piece++)
        top |= position == top_position(s, piece);
    dlab_scene_message(scene, (dlab_hop){ ROUTERS, shard, now, now, down ? DLAB_DISCARDED : DLAB_ARRIVED },
                       "%s all=%d top=%d", kind, position == NO_POSITION, top);
    if (end == now) return;
    dlab_scene_stay(scene, now, end, DLAB_PLACE("queue", shard), s->shown_calls, "%s top=%d", kind, top);
    if (position != NO_POSITION)
        dlab_scene_stay(scene, now, end, MAP, key, "%s at=%.3f track=%.1f top=%d", kind,
                        share_of(s, (double)position + 0.5), 2 + 0.4 * (double)(s->shown_calls % 7), top);
}

void dlab_partitioned_store_show_held(store *s, uint32_t shard, uint32_t position, const store_request *r)
{
    const int64_t end = s->shards[dlab_partitioned_store_chunk(s, position)->owner].move.frozen_until;
    dlab_partitioned_store_show_event(s, shard, DLAB_NOBODY, "held", 0);
    dlab_scene_stay(s->ctx->scene, s->scheduler.now, end, MAP, CALL_KEY(++s->shown_calls),
                    "%s at=%.3f track=2 top=0", r->kind == REQUEST_WRITE ? "write" : "read",
                    share_of(s, position + 0.5));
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

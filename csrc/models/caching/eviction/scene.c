/* What a scene shows of the cache: the latest requests, the cached keys in the policy's order, and the latest
 * victims and ghosts. A key's `rank` is higher the further it is from eviction.
 *
 * The view remembers each entry as it was shown. A policy changes the entries that it spares on its way to a
 * victim, and those are neighbours in its queue, so a request costs the view as much as the policy. */
#include <distlab/sampler_inline.h>

#include "models/caching/eviction/internal.h"

enum { USERS, CACHE, ORIGIN };
enum { REQUESTS_KEPT = 40, VICTIMS_KEPT = 8 };

typedef struct shown {
    uint64_t rank;
    uint32_t hits;
    uint8_t place, credit;
    bool swept; /* it was evicted for a key of a scan */
} shown;

struct dlab_eviction_view {
    const dlab_eviction_params *p;
    const dlab_demand *demand;
    const dlab_cache *cache;
    dlab_scene *scene;
    shown *keys;
    uint64_t stamps;
    uint32_t request, victims;
    uint32_t hand;         /* of sieve: the key at which the next search begins */
    int64_t previous, now; /* ns: the times of the previous request and of the current one */
    bool open;             /* the window has begun */
};

static int64_t number_of(const dlab_eviction_view *v, uint32_t key)
{
    return v->demand->rank != NULL ? v->demand->rank[key] : key;
}

static bool is_scanned(const dlab_eviction_view *v, uint32_t key)
{
    return v->p->demand.requests.count == 0 && number_of(v, key) >= v->p->demand.keys;
}

/* The fields that name a key. The keys of scans have numbers of their own. */
#define KEY "scan=%d of=%lld"
#define KEY_OF(v, key) \
    is_scanned(v, key), (long long)(number_of(v, key) - is_scanned(v, key) * (v)->p->demand.keys)

static dlab_place place_of(const shown *s)
{
    return DLAB_PLACE(s->place == DLAB_CACHE_SMALL ? "small" : "keys", CACHE);
}

static void put_key(const dlab_eviction_view *v, uint32_t key, int64_t time)
{
    const shown *s = &v->keys[key];
    const int32_t policy = v->cache->policy;
    const bool has_credit = policy >= DLAB_EVICT_CLOCK && policy <= DLAB_EVICT_S3_FIFO;
    if (v->open)
        dlab_scene_put(v->scene, time, place_of(s), key, "entry " KEY " rank=%llu marks=%u hand=%d",
                       KEY_OF(v, key), (unsigned long long)s->rank,
                       policy == DLAB_EVICT_LFU ? s->hits : has_credit * s->credit,
                       policy == DLAB_EVICT_SIEVE && key == v->hand);
}

/* Bring a key up to date. `moved`: it has gone to the young end of its queue. */
static void update(dlab_eviction_view *v, uint32_t key, bool moved)
{
    const dlab_cache_entry *e = &v->cache->entries[key];
    shown *s = &v->keys[key];
    if (s->place != e->place) dlab_scene_remove(v->scene, v->now, place_of(s), key, DLAB_ITEM_LEFT);
    s->place = e->place;
    s->credit = e->credit;
    if (moved) s->rank = ++v->stamps;
    put_key(v, key, v->now);
}

static void move_hand(dlab_eviction_view *v, int64_t time)
{
    const dlab_cache *c = v->cache;
    const uint32_t keys[] = { v->hand, c->hand < c->keys ? c->hand : c->entries[c->hand].newer };
    v->hand = keys[1];
    for (int k = 0; k < 2; k++)
        if (keys[k] < c->keys && v->keys[keys[k]].place != DLAB_CACHE_ABSENT) put_key(v, keys[k], time);
}

static void put_ghosts(const dlab_eviction_view *v, int64_t time)
{
    const dlab_cache *c = v->cache;
    const dlab_place ghosts = DLAB_PLACE("ghosts", CACHE);
    uint32_t key = c->entries[c->keys + DLAB_CACHE_GHOST].older;
    for (int k = 0; k < VICTIMS_KEPT && key < c->keys; k++, key = c->entries[key].older)
        dlab_scene_put(v->scene, time, ghosts, key, "ghost " KEY " rank=%llu", KEY_OF(v, key),
                       (unsigned long long)v->keys[key].rank);
    dlab_scene_prune(v->scene, time, ghosts, DLAB_ITEM_LEFT);
}

/* Go to the time of the next request. The first one within the window records all that is cached. */
static void reach_request(dlab_eviction_view *v)
{
    int64_t before;
    v->previous = v->now;
    if (v->request < v->demand->count) v->now = dlab_to_ns(1e9 * dlab_demand_time(v->demand, v->request));
    const bool opens = dlab_scene_opens(v->scene, v->now, &before);
    v->open |= opens;
    if (v->cache->policy == DLAB_EVICT_SIEVE) move_hand(v, v->previous);
    if (v->cache->policy == DLAB_EVICT_S3_FIFO && v->open) put_ghosts(v, v->previous);
    for (uint32_t key = 0; opens && key < v->demand->keys; key++)
        if (v->keys[key].place != DLAB_CACHE_ABSENT) put_key(v, key, v->previous);
}

dlab_eviction_view *dlab_eviction_show_open(const dlab_eviction_params *p, const dlab_demand *demand,
                                            const dlab_cache *cache, dlab_ctx *ctx)
{
    dlab_eviction_view *v = dlab_alloc(ctx, 1, sizeof *v);
    shown *keys = dlab_alloc(ctx, demand->keys, sizeof *keys);
    if (v == NULL || keys == NULL) return NULL;
    *v = (dlab_eviction_view){ .p = p, .demand = demand, .cache = cache, .scene = ctx->scene, .keys = keys };
    dlab_scene_actor(v->scene, USERS, DLAB_NOBODY, "users");
    dlab_scene_actor(v->scene, CACHE, 0, "cache");
    dlab_scene_actor(v->scene, ORIGIN, DLAB_NOBODY, "origin");
    dlab_scene_link(v->scene, 0, USERS, CACHE, "calls");
    dlab_scene_link(v->scene, 0, CACHE, ORIGIN, "calls");
    for (uint32_t key = demand->keys; key-- > 0;)
        if (dlab_cache_has(cache, key)) update(v, key, true);
    reach_request(v);
    return v;
}

void dlab_eviction_show_crash(dlab_eviction_view *v, dlab_fault_timeline *faults)
{
    const int64_t crash = dlab_timeline_next_crash(faults, 0, v->previous, v->now);
    for (uint32_t key = 0; key < v->demand->keys && v->cache->count > 0; key++) {
        if (v->keys[key].place == DLAB_CACHE_ABSENT) continue;
        dlab_scene_remove(v->scene, crash < v->now ? crash : v->now, place_of(&v->keys[key]), key,
                          DLAB_ITEM_LOST);
        v->keys[key] = (shown){ 0 };
    }
}

void dlab_eviction_show_freed(dlab_eviction_view *v, uint32_t key)
{
    dlab_scene_event(v->scene, v->now, CACHE, DLAB_NOBODY, "frees");
    dlab_scene_remove(v->scene, v->now, place_of(&v->keys[key]), key, DLAB_ITEM_LEFT);
    v->keys[key] = (shown){ 0 };
}

void dlab_eviction_show_evicted(dlab_eviction_view *v, uint32_t key)
{
    const dlab_place victims = DLAB_PLACE("evicted", CACHE);
    const uint32_t hits = v->keys[key].hits;
    const bool for_scan = is_scanned(v, v->demand->key[v->request]);
    dlab_scene_remove(v->scene, v->now, place_of(&v->keys[key]), key, DLAB_ITEM_LEFT);
    v->keys[key] = (shown){ .rank = ++v->stamps, .swept = for_scan };
    if (!v->open) return;
    dlab_scene_remove(v->scene, v->now, victims, (int64_t)v->victims - VICTIMS_KEPT, DLAB_ITEM_LEFT);
    dlab_scene_put(v->scene, v->now, victims, v->victims++, "victim " KEY " hits=%u for_scan=%d",
                   KEY_OF(v, key), hits, for_scan);
}

/* Update the keys that the policy has spared: those before the hand of sieve, or at the young end of the
 * queue. The key of the current request and the head of the queue may stand among them. */
static void update_spared(dlab_eviction_view *v, uint32_t key)
{
    const dlab_cache *c = v->cache;
    const bool in_place = c->policy == DLAB_EVICT_SIEVE;
    const uint32_t head = c->keys + DLAB_CACHE_MAIN, end = in_place ? c->hand : head;
    uint32_t at = c->entries[end].older;
    while (at != end && (at == head || at == key || v->keys[at].credit != c->entries[at].credit ||
                         v->keys[at].place != c->entries[at].place))
        at = c->entries[at].older;
    do {
        at = c->entries[at].newer;
        if (at != head && at != key) update(v, at, !in_place);
    } while (c->entries[at].newer != c->entries[end].newer);
}

static void update_requested(dlab_eviction_view *v, uint32_t key, bool hit)
{
    const int32_t policy = v->cache->policy;
    const bool ranked = policy == DLAB_EVICT_LFU || policy == DLAB_EVICT_MIN;
    shown *s = &v->keys[key];
    s->hits = hit ? s->hits + 1 : 0;
    if (!hit && !ranked && policy >= DLAB_EVICT_CLOCK && policy <= DLAB_EVICT_S3_FIFO) update_spared(v, key);
    if (policy == DLAB_EVICT_LFU) s->rank = (uint64_t)s->hits * v->demand->count + v->request;
    if (policy == DLAB_EVICT_MIN) s->rank = UINT32_MAX - v->cache->next_use;
    update(v, key, !ranked && (!hit || policy == DLAB_EVICT_LRU || policy == DLAB_EVICT_SAMPLED_LRU));
}

void dlab_eviction_show_request(dlab_eviction_view *v, bool hit, bool down)
{
    const uint32_t key = v->demand->key[v->request];
    const bool expired = !hit && v->keys[key].place != DLAB_CACHE_ABSENT,
               stored = dlab_cache_has(v->cache, key), swept = v->keys[key].swept;
    v->keys[key].swept = false;
    if (stored) update_requested(v, key, hit);
    else if (expired && dlab_policy_is_own(v->cache->policy)) dlab_eviction_show_freed(v, key);
    if (dlab_scene_covers(v->scene, v->now)) {
        const dlab_place requests = DLAB_PLACE("requests", DLAB_NOBODY);
        dlab_scene_remove(v->scene, v->now, requests, (int64_t)v->request - REQUESTS_KEPT, DLAB_ITEM_LEFT);
        dlab_scene_put(v->scene, v->now, requests, v->request, "%s " KEY " expired=%d stored=%d swept=%d",
                       hit ? "hit" : "miss", KEY_OF(v, key), expired, stored, swept);
        const dlab_hop hops[] = { { USERS, CACHE, v->now, v->now, down ? DLAB_DISCARDED : DLAB_ARRIVED },
                                  { down ? USERS : CACHE, ORIGIN, v->now, v->now, DLAB_ARRIVED } };
        for (int k = 0; k < 2 - hit; k++) dlab_scene_message(v->scene, hops[k], "get " KEY, KEY_OF(v, key));
        dlab_scene_sample(v->scene, v->now, CACHE, hit ? "hits" : "misses", 1);
        if (v->request > 0 && is_scanned(v, key) && !is_scanned(v, v->demand->key[v->request - 1]))
            dlab_scene_event(v->scene, v->now, DLAB_NOBODY, DLAB_NOBODY, "scan");
    }
    v->request++;
    reach_request(v);
}

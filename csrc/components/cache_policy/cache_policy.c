/* See cache_policy.h. The policies with queues link their entries in circular lists. The others keep their
 * keys in `slots`: lfu and min as a heap with the next victim on top, random and the sampled ones in no
 * order. The sampled policies follow evict.c of Redis. */
#include "components/cache_policy/cache_policy.h"

#include <string.h>

#include "components/cache_policy/own_policy.h"
#include "engine/containers/heap.h"

typedef struct dlab_cache_slot {
    uint64_t rank;
    uint32_t key;
} slot;

enum { GHOST = DLAB_CACHE_GHOST, SMALL = DLAB_CACHE_SMALL, MAIN = DLAB_CACHE_MAIN };
enum { TICK_BITS = 36 };                     /* lfu ranks by hits, then by the tick in these low bits */
enum { CREDIT_MAX = 3, CREDIT_TO_MAIN = 2 }; /* s3_fifo */
enum { COUNTER_FIRST = 5, COUNTER_MAX = 255, MINUTE = 60 }; /* sampled_lfu */

static bool has_heap(const dlab_cache *c)
{
    return c->policy == DLAB_EVICT_LFU || c->policy == DLAB_EVICT_MIN;
}
static uint32_t head(const dlab_cache *c, int place) { return c->keys + (uint32_t)place; }
static uint32_t oldest(const dlab_cache *c, int place) { return c->entries[head(c, place)].newer; }

int dlab_cache_open(dlab_cache *c, uint64_t entity, dlab_ctx *ctx)
{
    c->entries = dlab_alloc(ctx, (size_t)c->keys + DLAB_CACHE_PLACES, sizeof *c->entries);
    if (c->entries == NULL) return ctx->err.code;
    for (int place = 0; place < DLAB_CACHE_PLACES; place++)
        c->entries[head(c, place)].older = c->entries[head(c, place)].newer = head(c, place);
    c->hand = head(c, MAIN);
    if (c->samples == 0) c->samples = DLAB_CACHE_SAMPLES;
    dlab_stream(ctx, &c->rng, dlab_purpose_of("caching.policy.victims"), entity);
    if (dlab_policy_is_own(c->policy)) return dlab_cache_open_own(c, ctx);
    if (dlab_cache_is_sampled(c)) c->phase = MINUTE * dlab_rng_unit(&c->rng);
    if (!has_heap(c) && c->policy != DLAB_EVICT_RANDOM && !dlab_cache_is_sampled(c)) return DLAB_OK;
    c->slots = dlab_alloc(ctx, 1 + (size_t)(c->capacity < c->keys ? c->capacity : c->keys), sizeof(slot));
    return c->slots == NULL ? ctx->err.code : DLAB_OK;
}

static inline void enqueue(dlab_cache *c, uint32_t key, int place)
{
    dlab_cache_entry *e = c->entries;
    const uint32_t first = head(c, place), newest = e[first].older;
    e[key].older = newest;
    e[key].newer = first;
    e[key].place = (uint8_t)place;
    e[newest].newer = e[first].older = key;
    c->filled[place] += dlab_cache_size_of(c, key);
}

static inline void dequeue(dlab_cache *c, uint32_t key)
{
    dlab_cache_entry *e = c->entries;
    if (c->hand == key) c->hand = e[key].newer;
    e[e[key].older].newer = e[key].newer;
    e[e[key].newer].older = e[key].older;
    c->filled[e[key].place] -= dlab_cache_size_of(c, key);
    e[key].place = DLAB_CACHE_ABSENT;
}

static inline void requeue(dlab_cache *c, uint32_t key, int place)
{
    dequeue(c, key);
    enqueue(c, key, place);
}

#define RANKS_LOWER(c, a, b) ((a)->rank < (b)->rank)
#define NOTE_POSITION(c, s, at) ((c)->entries[(s)->key].older = (uint32_t)(at))
DLAB_DEFINE_OWNED_HEAP(victims, slot, dlab_cache *, RANKS_LOWER, NOTE_POSITION);

/* Replace the slot at a position. In a heap, the new slot then moves to where its rank belongs. */
static void replace_slot(dlab_cache *c, uint32_t at, slot s)
{
    if (has_heap(c)) victims_replace(c, c->slots, c->count, at, s);
    else victims_put(c, c->slots, at, s);
}

static slot ranked(const dlab_cache *c, uint32_t key, uint64_t hits)
{
    const uint64_t most = UINT64_MAX >> TICK_BITS, tick = c->ticks & ((UINT64_C(1) << TICK_BITS) - 1);
    if (c->policy == DLAB_EVICT_MIN) return (slot){ UINT32_MAX - c->next_use, key };
    return (slot){ (hits < most ? hits : most) << TICK_BITS | tick, key };
}

/* The clock of a sampled policy: whole seconds for sampled_lru, whole minutes for sampled_lfu. It wraps. */
static uint32_t clock_of(const dlab_cache *c)
{
    const uint64_t seconds = (uint64_t)(c->now + c->phase);
    return (uint32_t)(c->policy == DLAB_EVICT_SAMPLED_LFU ? seconds / MINUTE : seconds);
}

/* The counter of sampled_lfu, less one for each decay_time since the last use (LFUDecrAndReturn). */
static uint32_t decayed(const dlab_cache *c, const dlab_cache_entry *e)
{
    const double periods = c->decay_time > 0 ? (double)(clock_of(c) - e->newer) * MINUTE / c->decay_time : 0;
    return periods < e->credit ? e->credit - (uint32_t)periods : 0;
}

/* The higher the counter is, the less likely a hit raises it (LFULogIncr). */
static void touch_sampled(dlab_cache *c, dlab_cache_entry *e)
{
    if (c->policy == DLAB_EVICT_SAMPLED_LFU) {
        const uint32_t counter = decayed(c, e), above = counter > COUNTER_FIRST ? counter - COUNTER_FIRST : 0;
        const bool rises = counter < COUNTER_MAX && dlab_rng_unit(&c->rng) * (above * c->log_factor + 1) < 1;
        e->credit = (uint8_t)(counter + rises);
    }
    e->newer = clock_of(c);
}

void dlab_cache_touch(dlab_cache *c, uint32_t key)
{
    dlab_cache_entry *e = &c->entries[key];
    e->used = (uint32_t)++c->ticks;
    e->was_hit = true;
    if (c->policy == DLAB_EVICT_LRU) requeue(c, key, MAIN);
    else if (has_heap(c))
        replace_slot(c, e->older, ranked(c, key, (c->slots[e->older].rank >> TICK_BITS) + 1));
    else if (dlab_cache_is_sampled(c)) touch_sampled(c, e);
    else if (dlab_policy_is_own(c->policy)) dlab_cache_touch_own(c, key);
    else if (c->policy != DLAB_EVICT_FIFO && e->credit < (c->policy == DLAB_EVICT_S3_FIFO ? CREDIT_MAX : 1))
        e->credit++;
}

static inline void take_out(dlab_cache *c, uint32_t key)
{
    c->count--;
    if (c->slots == NULL) {
        dequeue(c, key);
        return;
    }
    if (c->entries[key].older < c->count) replace_slot(c, c->entries[key].older, c->slots[c->count]);
    c->entries[key].place = DLAB_CACHE_ABSENT;
    c->filled[MAIN] -= dlab_cache_size_of(c, key);
}

void dlab_cache_remove(dlab_cache *c, uint32_t key)
{
    if (!dlab_cache_has(c, key)) return;
    if (dlab_policy_is_own(c->policy)) dlab_cache_remove_own(c, key);
    else take_out(c, key);
}

/* Find the oldest key of the main queue without credit. Each older key loses one credit and is requeued. */
static uint32_t clock_victim(dlab_cache *c)
{
    uint32_t key;
    while (c->entries[key = oldest(c, MAIN)].credit > 0) {
        c->entries[key].credit--;
        requeue(c, key, MAIN);
    }
    return key;
}

static uint32_t sieve_victim(dlab_cache *c)
{
    for (; c->hand == head(c, MAIN) || c->entries[c->hand].credit > 0; c->hand = c->entries[c->hand].newer)
        c->entries[c->hand].credit = 0;
    return c->hand;
}

static uint32_t s3_fifo_victim(dlab_cache *c)
{
    if (c->filled[MAIN] > c->capacity - c->capacity / 10) return clock_victim(c);
    while (c->filled[SMALL] > 0) {
        const uint32_t key = oldest(c, SMALL);
        if (c->entries[key].credit < CREDIT_TO_MAIN) return key;
        c->entries[key].credit = 0;
        requeue(c, key, MAIN);
    }
    return clock_victim(c);
}

uint32_t dlab_cache_key_at(const dlab_cache *c, uint32_t index) { return c->slots[index].key; }

static uint32_t any_key(dlab_cache *c)
{
    return dlab_cache_key_at(c, (uint32_t)dlab_rng_below(&c->rng, c->count));
}

/* Add a key to the candidates, behind those with the same or a higher score. It may be there already. */
static void add_candidate(dlab_cache *c, uint32_t key)
{
    const dlab_cache_entry *e = &c->entries[key];
    const uint32_t score =
        c->policy == DLAB_EVICT_SAMPLED_LFU ? COUNTER_MAX - decayed(c, e) : clock_of(c) - e->newer;
    int at = c->candidate_count;
    for (; at > 0 && c->candidates[at - 1].score < score; at--) c->candidates[at] = c->candidates[at - 1];
    c->candidates[at] = (struct dlab_cache_candidate){ key, score };
    c->candidate_count += c->candidate_count < DLAB_CACHE_CANDIDATES;
}

/* Redis's performEvictions: sample, then take the best candidate that is still cached. A hit since it was
 * sampled does not save it. */
static uint32_t sampled_victim(dlab_cache *c)
{
    for (;;) {
        for (int k = 0; k < c->samples; k++) add_candidate(c, any_key(c));
        while (c->candidate_count > 0) {
            const uint32_t key = c->candidates[0].key;
            memmove(c->candidates, c->candidates + 1, (size_t)--c->candidate_count * sizeof *c->candidates);
            if (dlab_cache_has(c, key)) return key;
        }
    }
}

static inline uint32_t victim(dlab_cache *c)
{
    switch (c->policy) {
    case DLAB_EVICT_LRU:
    case DLAB_EVICT_FIFO: return oldest(c, MAIN);
    case DLAB_EVICT_CLOCK: return clock_victim(c);
    case DLAB_EVICT_SIEVE: return sieve_victim(c);
    case DLAB_EVICT_S3_FIFO: return s3_fifo_victim(c);
    case DLAB_EVICT_RANDOM: return any_key(c);
    case DLAB_EVICT_SAMPLED_LRU:
    case DLAB_EVICT_SAMPLED_LFU: return sampled_victim(c);
    default: return c->slots[0].key;
    }
}

/* Add a key that left the small queue to the ghost queue, whose keys would fill at most 90 % of the cache. */
static void add_ghost(dlab_cache *c, uint32_t key)
{
    const int64_t capacity = c->capacity * 9 / 10 - dlab_cache_size_of(c, key);
    if (capacity < 0) return;
    while (c->filled[GHOST] > capacity) dequeue(c, oldest(c, GHOST));
    enqueue(c, key, GHOST);
}

/* The fast path for the most common insertion: into a full lru or fifo cache without sizes. */
static void replace_oldest(dlab_cache *c, uint32_t key)
{
    dlab_cache_entry *e = c->entries;
    const uint32_t first = head(c, MAIN), gone = e[first].newer, next = e[gone].newer;
    e[first].newer = next;
    e[next].older = first;
    e[gone].place = DLAB_CACHE_ABSENT;
    const uint32_t newest = e[first].older;
    e[key] =
        (dlab_cache_entry){ .older = newest, .newer = first, .used = (uint32_t)++c->ticks, .place = MAIN };
    e[newest].newer = e[first].older = key;
    c->evictions++;
    if (c->evicted != NULL) c->evicted(c->user, gone);
}

__attribute__((noinline)) static bool insert(dlab_cache *c, uint32_t key)
{
    dlab_cache_entry *e = &c->entries[key];
    const int64_t size = dlab_cache_size_of(c, key);
    const bool returns = e->place == GHOST;
    c->ticks++;
    if (size > c->capacity) return false;
    if (returns) dequeue(c, key);
    while (c->filled[MAIN] + c->filled[SMALL] + size > c->capacity) {
        const uint32_t gone = victim(c);
        const bool on_trial = c->entries[gone].place == SMALL;
        take_out(c, gone);
        if (on_trial) add_ghost(c, gone);
        c->evictions++;
        if (c->evicted != NULL) c->evicted(c->user, gone);
    }
    *e = (dlab_cache_entry){ .used = (uint32_t)c->ticks, .place = MAIN };
    c->count++;
    if (c->slots != NULL) {
        if (dlab_cache_is_sampled(c)) e->newer = clock_of(c);
        if (c->policy == DLAB_EVICT_SAMPLED_LFU) e->credit = COUNTER_FIRST;
        c->filled[MAIN] += size;
        replace_slot(c, c->count - 1, ranked(c, key, 0));
        return true;
    }
    /* Until the first eviction, keys that do not fit into the small queue go to the main queue. */
    const bool overflows = c->evictions == 0 && c->filled[SMALL] >= c->capacity / 10;
    enqueue(c, key, c->policy == DLAB_EVICT_S3_FIFO && !returns && !overflows ? SMALL : MAIN);
    return true;
}

bool dlab_cache_has_space(const dlab_cache *c, uint32_t key, const double *expires, double now)
{
    int64_t lacking = c->filled[MAIN] + dlab_cache_size_of(c, key) - c->capacity;
    for (uint32_t k = oldest(c, MAIN); lacking > 0 && expires != NULL && k < c->keys && now >= expires[k];
         k = c->entries[k].newer)
        lacking -= dlab_cache_size_of(c, k);
    return lacking <= 0;
}

bool dlab_cache_insert(dlab_cache *c, uint32_t key)
{
    const bool in_order = c->policy == DLAB_EVICT_LRU || c->policy == DLAB_EVICT_FIFO;
    if (!in_order && dlab_policy_is_own(c->policy)) return dlab_cache_insert_own(c, key);
    if (!in_order || c->sizes != NULL || c->count == 0 || c->count < c->capacity) return insert(c, key);
    replace_oldest(c, key);
    return true;
}

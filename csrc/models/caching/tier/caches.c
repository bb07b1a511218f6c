/* Which cache has a key, its entries, and how long they live. See tier.h. */
#include <distlab/real.h>

#include "engine/containers/index.h"
#include "models/caching/tier/internal.h"

enum { SLOTS_AT_ONCE = 64, FIRST_CAPACITY = 128 };

uint32_t dlab_tier_site_of(const tier *t, int level, uint32_t edge)
{
    return edge % (uint32_t)dlab_tier_sites(t->p, level);
}

uint32_t dlab_tier_copies(const tier *t, int level, uint32_t key)
{
    return level == t->inner && (t->p->hot_keys == 0 || key < t->p->hot_keys) ? (uint32_t)t->p->replicas : 1;
}

/* The further replicas of a key are on the shards whose numbers follow that of its first shard. */
uint32_t dlab_tier_cache_of(tier *t, int level, uint32_t site, uint32_t key, uint32_t copy)
{
    const uint32_t width = level == t->inner ? (uint32_t)dlab_tier_shards_max(t->p) : 1;
    if (width == 1) return t->first[level] + site;
    const uint64_t hash = dlab_child_key(t->salt, key);
    uint64_t lost = 0;
    uint32_t shard = 0;
    dlab_placement_find(t->placement, &hash, 1, &shard, &lost);
    if (t->p->algorithm == DLAB_PLACE_RENDEZVOUS) (void)dlab_step(t->ctx, width / 32);
    return t->first[level] + site * width + (shard + copy) % t->placement->nodes;
}

static uint64_t slot_key(uint32_t node, uint32_t item)
{
    return (uint64_t)item * (TIER_CACHES_MAX + 1) + node;
}

/* Fibonacci hashing: the top bits of the product spread consecutive keys evenly over the index. */
static uint64_t hash_of_key(const tier *t, uint64_t key)
{
    return (key * UINT64_C(0x9e3779b97f4a7c15) >> 32) * t->index_capacity >> 32;
}

#define SLOT_HAS_KEY(t, s, key) (slot_key((*(s))->node, (*(s))->item) == (key))
#define SLOT_HASH(t, s) hash_of_key(t, slot_key((*(s))->node, (*(s))->item))
DLAB_DEFINE_INDEX(slot_index, slot *, const tier *, uint64_t, DLAB_NONZERO, SLOT_HAS_KEY, SLOT_HASH);

static void index_slot(tier *t, slot *s)
{
    *slot_index_vacancy(t->index, t->index_capacity, SLOT_HASH(t, &s)) = s;
}

static bool grow_index(tier *t)
{
    const size_t capacity = t->index_capacity > 0 ? 4 * t->index_capacity : FIRST_CAPACITY;
    slot **index = dlab_alloc(t->ctx, capacity, sizeof(slot *));
    if (index == NULL) return false;
    t->index = index;
    t->index_capacity = capacity;
    for (uint32_t node = 1; node < t->nodes; node++)
        for (slot *s = t->servers[node].slots; s != NULL && !dlab_step(t->ctx, 1); s = s->sibling)
            index_slot(t, s);
    return t->ctx->err.code == DLAB_OK;
}

slot *dlab_tier_find(const tier *t, uint32_t node, uint32_t item)
{
    const uint64_t key = slot_key(node, item);
    return *slot_index_find(t, t->index, t->index_capacity, hash_of_key(t, key), key);
}

slot *dlab_tier_slot(tier *t, uint32_t node, uint32_t item)
{
    slot *s = dlab_tier_find(t, node, item);
    if (s != NULL) return s;
    if (t->ctx->err.code || (2 * t->slot_count == t->index_capacity && !grow_index(t))) return NULL;
    if (t->slot_count % SLOTS_AT_ONCE == 0)
        t->spare_slots = dlab_arena_alloc_spaced(&t->ctx->arena, SLOTS_AT_ONCE, sizeof(slot), &t->ctx->err);
    if (t->spare_slots == NULL) return NULL;
    s = dlab_spaced_at(t->spare_slots, t->slot_count++ % SLOTS_AT_ONCE);
    *s = (slot){ .node = node, .item = item, .sibling = t->servers[node].slots };
    t->servers[node].slots = s;
    index_slot(t, s);
    return s;
}

bool dlab_tier_exists(const tier *t, uint32_t key)
{
    return t->p->absent_share == 0 ||
           (double)(dlab_child_key(~t->salt, key) >> 11) * 0x1p-53 >= t->p->absent_share;
}

int64_t dlab_tier_draw_ttl(tier *t, uint32_t key, uint32_t version)
{
    const dlab_tier_params *p = t->p;
    const bool negative = version == 0 && !dlab_tier_exists(t, key);
    const double ttl = negative ? p->negative_ttl : p->ttl;
    if (ttl == 0) return negative ? 0 : DLAB_TIME_MAX;
    return dlab_ns(p->ttl_jitter > 0 ? ttl * (1 + p->ttl_jitter * (2 * dlab_rng_unit(&t->lifetimes) - 1))
                                     : ttl);
}

static void evicted(void *user, uint32_t item)
{
    const server *cache = user;
    slot *s = dlab_tier_slot(cache->owner, (uint32_t)cache->row.node, item);
    cache->owner->last_evicted = s;
    if (s != NULL) s->entry.present = false;
    if (s != NULL && dlab_recording(cache->owner->ctx)) {
        dlab_tier_show_gone(cache->owner, s, DLAB_ITEM_LEFT);
        dlab_tier_show_guards(cache->owner, s);
    }
    cache->owner->m->evictions += measuring(cache->owner);
}

/* A time of the scheduler as an own policy sees it. */
static double policy_time(const tier *t, int64_t time)
{
    return time == DLAB_TIME_MAX ? (double)INFINITY : dlab_policy_seconds(time - t->warm_up_ns);
}

static double item_expiry(void *user, uint32_t item)
{
    const server *cache = user;
    const slot *s = dlab_tier_find(cache->owner, (uint32_t)cache->row.node, item);
    return policy_time(cache->owner, s->entry.expiry);
}

/* An entry that has never been fetched counts with the mean of `recompute`. */
static __attribute__((noinline)) void tell_own_policy(tier *t, slot *s, bool filled)
{
    dlab_cache *bound = &t->servers[s->node].bound;
    bound->now = policy_time(t, now(t));
    bound->latency = s->fetch_ns > 0 ? dlab_policy_seconds(s->fetch_ns)
                                     : dlab_distribution_mean(&t->p->recompute, t->ctx->pool);
    bound->replaced = filled;
    if (dlab_cache_has(bound, s->item)) dlab_cache_touch(bound, s->item);
    else if (filled && !dlab_cache_insert(bound, s->item)) s->entry.present = false;
}

void dlab_tier_used(tier *t, slot *s, bool filled)
{
    if (t->p->capacity == 0) return;
    if (dlab_policy_is_own(t->p->policy)) {
        tell_own_policy(t, s, filled);
        return;
    }
    dlab_cache *bound = &t->servers[s->node].bound;
    bound->now = dlab_seconds(now(t)) + t->policy_epoch;
    if (dlab_cache_has(bound, s->item)) dlab_cache_touch(bound, s->item);
    else (void)dlab_cache_insert(bound, s->item);
}

void dlab_tier_deleted(tier *t, slot *s)
{
    if (dlab_recording(t->ctx))
        dlab_tier_show_gone(t, s, t->servers[s->node].faults.crashes > 0 ? DLAB_ITEM_LOST : DLAB_ITEM_LEFT);
    if (t->p->capacity == 0) return;
    dlab_cache *bound = &t->servers[s->node].bound;
    if (dlab_policy_is_own(bound->policy)) bound->now = policy_time(t, now(t));
    dlab_cache_remove(bound, s->item);
}

void dlab_tier_stored(tier *t, slot *s, const job *j)
{
    dlab_tier_used(t, s, true);
    if (dlab_recording(t->ctx)) dlab_tier_show_stored(t, s);
    if (now(t) - j->source_ns > t->transit_ns) t->transit_ns = now(t) - j->source_ns;
    if (s->entry.version >= s->notified || !s->entry.present) return;
    t->m->stale_sets += measured(t, j);
    dlab_tier_note(t, DLAB_TRACE_NOTE, NOTE_STALE, s->node, j->key, j->version);
    if (t->guarantees_order) dlab_tier_break(t, TIER_NO_STALE_SET);
}

void dlab_tier_empty(tier *t, uint32_t node)
{
    for (slot *s = t->servers[node].slots; s != NULL && !dlab_step(t->ctx, 1); s = s->sibling) {
        dlab_tier_deleted(t, s);
        dlab_tier_forget(&s->entry);
        s->notified = 0;
        if (dlab_recording(t->ctx)) dlab_tier_show_guards(t, s);
    }
}

/* Draw the time that an entry has left at the start of the run; 0 if it is absent. In the steady state a key
 * is cached for a mean lifetime and then absent until its next read. The density of an entry's age is
 * proportional to the probability that no write has deleted it. */
static int64_t remaining_lifetime(tier *t, uint32_t key, double reads, double writes)
{
    const dlab_tier_params *p = t->p;
    const int64_t lifetime_ns = dlab_tier_draw_ttl(t, key, 0);
    if (p->initial_cache == TIER_LOADED || lifetime_ns == 0) return lifetime_ns;
    dlab_tier_params drawn = *p;
    drawn.ttl = lifetime_ns == DLAB_TIME_MAX ? 0 : dlab_seconds(lifetime_ns);
    const double deletes = p->invalidate == TIER_DELETE && !dlab_tier_writes_via_cache(p) ? writes : 0;
    const double lifetime = dlab_tier_mean_lifetime(&drawn, deletes);
    if (reads == 0 || dlab_rng_unit(&t->lifetimes) < 1 / (1 + reads * lifetime)) return 0;
    if (lifetime_ns == DLAB_TIME_MAX) return lifetime_ns;
    const double u = dlab_rng_unit(&t->lifetimes);
    const double age = deletes > 0 ? -dlab_log1p(-u * lifetime * deletes) / deletes : u * lifetime;
    return lifetime_ns - dlab_ns(fmin(age, drawn.ttl));
}

/* Fill the innermost level. With a capacity, take the most popular keys that fit, and store the most popular
 * one last. */
static void preload(tier *t)
{
    const dlab_tier_params *p = t->p;
    const uint32_t variants = (uint32_t)p->variants, sites = (uint32_t)dlab_tier_sites(p, t->inner);
    const double fit = p->capacity > 0 ? ceil((double)(p->capacity * p->shards) / variants) : INFINITY;
    const double top = dlab_zipf_share(&t->zipf, 0),
                 fetch = dlab_distribution_mean(&p->recompute, t->ctx->pool);
    for (uint32_t key = (uint32_t)fmin((double)p->keys, fit); key-- > 0;) {
        const uint32_t copies = dlab_tier_copies(t, t->inner, key), caches = sites * copies;
        const double share = top * dlab_pow(key + 1.0, -p->zipf);
        for (uint32_t k = 0; k < caches * variants; k++) {
            if (dlab_step(t->ctx, 1)) return;
            const int64_t lifetime_ns =
                remaining_lifetime(t, key, p->read_rate * share / caches / variants, p->write_rate * share);
            if (lifetime_ns <= 0) continue;
            const uint32_t node = dlab_tier_cache_of(t, t->inner, k % sites, key, k % caches / sites);
            slot *s = dlab_tier_slot(t, node, key * variants + k / caches);
            if (s == NULL) return;
            (void)dlab_tier_fill(&t->rules, &s->entry, 0, 0, lifetime_ns);
            s->fetch_ns = dlab_ns(fetch);
            dlab_tier_used(t, s, true);
            if (dlab_recording(t->ctx)) dlab_tier_show_stored(t, s);
        }
    }
    t->m->evictions = 0;
}

/* Whether some level is too small for all its entries. Only the innermost one has shards and replicas. */
static bool evicts(const dlab_tier_params *p)
{
    if (p->capacity == 0) return false;
    return (p->levels > 1 ? p->capacity : dlab_tier_inner_capacity(p)) < p->keys * p->variants;
}

static int open_placements(tier *t)
{
    const dlab_tier_params *p = t->p;
    t->placement_params = (dlab_placement_params){
        .algorithm = p->algorithm, .nodes = p->shards, .vnodes = p->vnodes, .zones = 1, .replicas = 1
    };
    t->placement = &t->placements[0];
    for (int k = 0; k < 1 + (p->change != 0) && dlab_tier_shards_max(p) > 1; k++) {
        t->placements[k] = (dlab_placement){ .p = &t->placement_params,
                                             .nodes = (uint32_t)(p->shards + k * p->change),
                                             .nodes_max = (uint32_t)dlab_tier_shards_max(p) };
        if (dlab_placement_open(&t->placements[k], t->ctx)) break;
    }
    return t->ctx->err.code;
}

int dlab_tier_open_caches(tier *t)
{
    const dlab_tier_params *p = t->p;
    t->servers = dlab_alloc(t->ctx, t->nodes, sizeof(server));
    if (t->servers == NULL || !grow_index(t) || open_placements(t)) return t->ctx->err.code;
    t->servers[ORIGIN].faults = DLAB_NO_FAULTS;
    dlab_tier_note(t, DLAB_TRACE_START, ROLE_ORIGIN, ORIGIN, 0, 0);
    t->first[0] = 1;
    for (int level = 1; level <= t->inner; level++)
        t->first[level] = t->first[level - 1] + (uint32_t)dlab_tier_sites(p, level - 1);
    int level = 0;
    for (uint32_t node = 1; node < t->nodes; node++) {
        server *s = &t->servers[node];
        level += level < t->inner && node == t->first[level + 1];
        *s = (server){ .faults = DLAB_NO_FAULTS, .owner = t, .row = { .node = node, .level = level } };
        dlab_tier_note(t, DLAB_TRACE_START, ROLE_CACHE, node, 0, 0);
        if (p->capacity == 0) continue;
        s->bound = (dlab_cache){ .policy = p->policy == TIER_SAMPLED_LFU ? DLAB_EVICT_SAMPLED_LFU : p->policy,
                                 .log_factor = DLAB_CACHE_LOG_FACTOR,
                                 .decay_time = DLAB_CACHE_DECAY_TIME,
                                 .keys = (uint32_t)(p->keys * p->variants),
                                 .capacity = p->capacity,
                                 .evicted = evicted,
                                 .user = s };
        if (dlab_policy_is_own(p->policy)) {
            s->bound.expiry = item_expiry;
            t->ctx->policy_place = (dlab_policy_place){ .caller = node };
        }
        if (dlab_step(t->ctx, s->bound.keys / 64) || dlab_cache_open(&s->bound, node, t->ctx))
            return t->ctx->err.code;
    }
    if (dlab_recording(t->ctx)) dlab_tier_show_open(t);
    if (p->initial_cache == TIER_COLD || t->ctx->err.code) return t->ctx->err.code;
    /* The most popular keys are not what a policy keeps in the long run. */
    if (p->initial_cache == TIER_WARM && (t->port != NULL || evicts(p))) dlab_tier_warm_up(t);
    else preload(t);
    return t->ctx->err.code;
}

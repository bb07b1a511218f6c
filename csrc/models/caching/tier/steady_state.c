/* The contents of all caches after a long run at the given rates, to start a component or a full cache.
 *
 * Without a capacity, keys are independent, and each entry is drawn from its renewal process: the last write
 * of its key, and the cycles of fill and expiry since then. Fetches take no time here.
 *
 * With a capacity, the most popular keys go in first. Then the eviction policy itself gets random requests
 * for a few characteristic times, in each of which a cache replaces its contents once (Che, Tung and Wang,
 * JSAC 2002). Further hits of a popular key tell a policy little, so its requests are thinned, and its age is
 * drawn again afterwards. The work is thus proportional to the number of entries, whatever the rates are.
 *
 * lfu, sampled_lfu and sieve remember hits for much longer, so their hit ratio keeps drifting, downwards if
 * writes delete entries. They start as a cache that has filled recently. */
#include <distlab/real.h>

#include "engine/containers/bisect.h"
#include "models/caching/tier/internal.h"

enum {
    BAND_WIDTH = 32,    /* a band of keys spans at most 1/32 of its first rank */
    BANDS_MAX = 512,    /* enough for 10^7 keys */
    CYCLES_DRAWN = 4,   /* of an entry; earlier ones only shift its phase */
    TURNOVERS = 4,      /* characteristic times that a policy sees */
    REQUESTS_KEPT = 16, /* of an entry in each of them, on average; with few, lru evicts popular keys */
    TRIES_MAX = 16      /* of draws that are repeated until they fit */
};
static const double SHORTEST_TURNOVER = 1e-7, LONGEST_TURNOVER = 1e7, LONG_AGO = 1e9, ENDLESS = 1e30; /* s */

/* Keys of about the same popularity. */
typedef struct band {
    uint32_t first, count;
    double share; /* of the requests that go to one of its keys */
    double kept;  /* share of these that thinning leaves */
    double below; /* rate of the thinned requests of this band and all earlier ones */
} band;

typedef struct past {
    tier *t;
    dlab_rng *rng;
    band *bands;
    int count;
    double write_rate;                  /* 0 if writes leave all caches alone */
    uint32_t admitted[TIER_LEVELS_MAX]; /* keys that each level gets at first */
} past;

/* Per second, at one entry. */
typedef struct entry_rates {
    double reads, stores, deletes;
} entry_rates;

typedef struct cached {
    bool present, written; /* written: a write has stored it, not a fill */
    double age, left;      /* s; `left` is negative after the expiry */
} cached;

static void make_bands(past *h)
{
    const dlab_tier_params *p = h->t->p;
    double total = 0;
    for (uint32_t first = 0, count; first < p->keys; first += count) {
        count = (uint32_t)fmin(1 + first / BAND_WIDTH, (double)(p->keys - first));
        const double weight = dlab_pow(first + (count + 1) / 2.0, -p->zipf);
        h->bands[h->count++] = (band){ .first = first, .count = count, .share = weight, .kept = 1 };
        total += weight * count;
    }
    for (int k = 0; k < h->count; k++) h->bands[k].share /= total;
}

/* The number of entries that a key can have in a level. */
static uint32_t entries_of(const tier *t, int level, uint32_t key)
{
    return (uint32_t)(dlab_tier_sites(t->p, level) * t->p->variants) * dlab_tier_copies(t, level, key);
}

/* The rates at an entry if all reads came to its level. */
static entry_rates rates_at(const past *h, int level, const band *b)
{
    const tier *t = h->t;
    const dlab_tier_params *p = t->p;
    const double entries = entries_of(t, level, b->first), writes = h->write_rate * b->share;
    const bool is_home = level == t->inner && dlab_tier_writes_via_cache(p);
    const double own = is_home ? writes * (double)p->variants / entries : 0;
    const double notices =
        p->invalidate == TIER_SILENT ? 0 : fmax(writes - own, 0) * (1 - p->invalidate_loss);
    return (entry_rates){ .reads = p->read_rate * b->share / entries,
                          .stores = own + (t->rules.updates ? notices : 0),
                          .deletes = t->rules.updates ? 0 : notices };
}

/* --- Entries by themselves ------------------------------------------------------------------------------ */

static double wait_for(const past *h, double rate)
{
    return rate > 0 ? dlab_rng_exponential(h->rng) / rate : INFINITY;
}

static cached draw_entry(const past *h, uint32_t key, entry_rates r)
{
    tier *t = h->t;
    const bool exists = dlab_tier_exists(t, key);
    const double ttl = exists ? t->p->ttl : t->p->negative_ttl, ahead = dlab_seconds(t->rules.ahead);
    const double writes = exists ? r.stores + r.deletes : 0;
    cached c = { .age = wait_for(h, writes), .left = INFINITY };
    c.written = writes > 0 && dlab_rng_unit(h->rng) * writes < r.stores;
    if (!c.written) c.age -= wait_for(h, r.reads);
    c.present = c.age >= 0 && (exists || ttl > 0);
    if (!c.present || ttl == 0) return c;

    const double cycle = fmax(ttl - ahead, ttl * t->p->ttl_jitter / 4) + 1 / r.reads;
    if (c.age > CYCLES_DRAWN * cycle)
        c.age = CYCLES_DRAWN * cycle + (isinf(c.age) ? cycle * dlab_rng_unit(h->rng) : fmod(c.age, cycle));
    for (;; c.written = false) {
        const double lifetime = dlab_seconds(dlab_tier_draw_ttl(t, key, 0));
        const double until_fill = fmax(lifetime - ahead, 0) + wait_for(h, r.reads);
        c.left = lifetime - c.age;
        if (until_fill > c.age) return c;
        c.age -= until_fill;
    }
}

/* With age_counts, an outer entry is a copy of the innermost one if a read has come since that was stored. */
static cached copy_entry(const past *h, cached inner, entry_rates r, int64_t sites)
{
    const bool pushed = inner.written && r.stores > 0;
    const bool fetched_it = !inner.written && dlab_rng_below(h->rng, (uint64_t)sites) == 0;
    inner.present &= pushed || fetched_it || wait_for(h, r.reads) < inner.age;
    return inner;
}

/* Without age_counts, a level has cycles of its own, and its reads are the misses of the level before it. */
static entry_rates filtered_rates(const past *h, int level, const band *b)
{
    double passed = 1;
    for (int outer = 0; outer < level && !h->t->p->age_counts; outer++) {
        const entry_rates r = rates_at(h, outer, b);
        if (r.reads > 0) passed /= 1 + passed * r.reads * dlab_tier_mean_lifetime(h->t->p, r.deletes);
        if (passed == 0) return rates_at(h, level, b); /* nothing expires, so it keeps its first fill */
    }
    entry_rates r = rates_at(h, level, b);
    r.reads *= passed;
    return r;
}

static int64_t expiry_of(const tier *t, cached c)
{
    return isinf(c.left) && c.left > 0 ? DLAB_TIME_MAX : now(t) + dlab_ns(fmax(c.left, -LONG_AGO));
}

static void put(tier *t, slot *s, int64_t expiry_ns)
{
    (void)dlab_tier_fill(&t->rules, &s->entry, 0, 0, expiry_ns);
    dlab_tier_used(t, s, true);
}

/* Store a drawn entry, with one hit. An expired one matters only if it takes space or can be revalidated. */
static void put_drawn(tier *t, uint32_t node, uint32_t item, cached c)
{
    const bool usable = c.left > -t->p->stale_while_revalidate;
    if (!c.present || (!usable && t->p->capacity == 0 && t->p->revalidation.kind < 0)) return;
    slot *s = dlab_tier_slot(t, node, item);
    if (s == NULL) return;
    put(t, s, expiry_of(t, c));
    dlab_tier_used(t, s, false);
}

/* Draw the entries of an item in all levels. `again`: only draw the ages of those that are there. */
static void draw_item(const past *h, const band *b, uint32_t key, uint32_t item, bool again)
{
    tier *t = h->t;
    cached inner = { .present = false };
    for (int level = t->inner; level >= 0; level--) {
        const uint32_t sites = (uint32_t)dlab_tier_sites(t->p, level),
                       copies = dlab_tier_copies(t, level, key);
        const bool is_copy = level < t->inner && t->p->age_counts;
        const entry_rates r = filtered_rates(h, level, b);
        if ((is_copy && !inner.present) || (!again && key >= h->admitted[level])) return;
        for (uint32_t k = 0; k < sites * copies && !dlab_step(t->ctx, 1); k++) {
            cached c = !is_copy ? draw_entry(h, key, r) : again ? inner : copy_entry(h, inner, r, sites);
            for (int tries = 0; again && !c.present && tries < TRIES_MAX; tries++) c = draw_entry(h, key, r);
            if (level == t->inner) inner = c;
            if (!c.present) continue;
            const uint32_t node = dlab_tier_cache_of(t, level, k % sites, key, k / sites);
            slot *s = again ? dlab_tier_find(t, node, item) : NULL;
            if (s != NULL) s->entry.expiry = expiry_of(t, c);
            if (!again) put_drawn(t, node, item, c);
        }
    }
}

/* The most popular key comes last. */
static void draw_items(const past *h, bool again)
{
    const uint32_t variants = (uint32_t)h->t->p->variants;
    for (int k = h->count - 1; k >= 0; k--) {
        const band *b = &h->bands[k];
        if (again ? b->kept == 1 : b->first >= h->admitted[h->t->inner]) continue;
        for (uint32_t item = (b->first + b->count) * variants; item-- > b->first * variants;) {
            if (dlab_step(h->t->ctx, 1)) return;
            draw_item(h, b, item / variants, item, again);
        }
    }
}

/* --- Entries that compete for space --------------------------------------------------------------------- */

/* The mean number of entries in a level if each were evicted this long after it came, as by fifo. */
static double occupied(const past *h, int level, double time)
{
    double sum = 0;
    for (const band *b = h->bands; b < h->bands + h->count; b++) {
        const entry_rates r = rates_at(h, level, b);
        const double comes = (r.reads + r.stores) * time;
        sum += (double)b->count * entries_of(h->t, level, b->first) * comes / (1 + comes + r.deletes * time);
    }
    return sum;
}

static double entries_per_site(const tier *t, int level)
{
    return (double)(t->p->capacity * (level == t->inner ? t->p->shards : 1));
}

/* The characteristic time of a level in s; 0 if its caches do not fill up. */
static double turnover_of(const past *h, int level)
{
    const double space = entries_per_site(h->t, level) * (double)dlab_tier_sites(h->t->p, level);
    double low = dlab_log(SHORTEST_TURNOVER), high = dlab_log(LONGEST_TURNOVER);
    if (space == 0 || occupied(h, level, ENDLESS) <= space) return 0;
    DLAB_BISECT(x, low, high, 8, occupied(h, level, dlab_exp(x)) >= space);
    return dlab_exp(high);
}

static int64_t fresh_expiry(tier *t, uint32_t key)
{
    const int64_t lifetime_ns = dlab_tier_draw_ttl(t, key, 0);
    return lifetime_ns == DLAB_TIME_MAX ? lifetime_ns : now(t) + lifetime_ns;
}

/* Store a value. If that evicts a thinned key from an edge, the key returns at once with the probability that
 * makes it as briefly absent as with all its requests. */
static void put_and_refill(const past *h, slot *s, int64_t expiry_ns)
{
    tier *t = h->t;
    t->last_evicted = NULL;
    put(t, s, expiry_ns);
    for (int tries = 0; (s = t->last_evicted) != NULL && tries < TRIES_MAX; tries++) {
        const uint32_t key = s->item / (uint32_t)t->p->variants;
        const band *b = &h->bands[DLAB_FIRST_WHERE(int, k, 1, h->count, h->bands[k].first > key) - 1];
        if (t->servers[s->node].row.level > 0 || dlab_rng_unit(h->rng) < b->kept) return;
        t->last_evicted = NULL;
        put(t, s, fresh_expiry(t, key));
    }
}

static void replay_read(const past *h, uint32_t key, uint32_t edge)
{
    tier *t = h->t;
    const uint32_t variants = (uint32_t)t->p->variants;
    const uint32_t item = key * variants + (uint32_t)dlab_rng_below(h->rng, variants);
    slot *path[TIER_LEVELS_MAX];
    int64_t expiry_ns = fresh_expiry(t, key);
    int level = 0;
    if (expiry_ns == now(t)) return;
    for (; level <= t->inner; level++) {
        const uint32_t copy = (uint32_t)dlab_rng_below(h->rng, dlab_tier_copies(t, level, key));
        const uint32_t node = dlab_tier_cache_of(t, level, dlab_tier_site_of(t, level, edge), key, copy);
        slot *s = path[level] = dlab_tier_slot(t, node, item);
        if (s == NULL) return;
        if (!s->entry.present || s->entry.expiry - t->rules.ahead <= now(t)) continue;
        dlab_tier_used(t, s, false);
        expiry_ns = s->entry.expiry;
        break;
    }
    while (level-- > 0) put_and_refill(h, path[level], t->p->age_counts ? expiry_ns : fresh_expiry(t, key));
}

static void replay_notice(const past *h, uint32_t node, uint32_t key, bool stores)
{
    tier *t = h->t;
    const uint32_t variants = (uint32_t)t->p->variants;
    for (uint32_t item = key * variants; item < (key + 1) * variants && !dlab_step(t->ctx, 1); item++) {
        slot *s = stores ? dlab_tier_slot(t, node, item) : dlab_tier_find(t, node, item);
        if (s == NULL) continue;
        if (stores) {
            put_and_refill(h, s, fresh_expiry(t, key));
        } else {
            s->entry.present = false;
            dlab_tier_deleted(t, s);
        }
    }
}

static void replay_write(const past *h, uint32_t key, uint32_t edge)
{
    tier *t = h->t;
    const dlab_tier_params *p = t->p;
    const uint32_t home = dlab_tier_writes_via_cache(p)
                              ? dlab_tier_cache_of(t, t->inner, dlab_tier_site_of(t, t->inner, edge), key, 0)
                              : ORIGIN;
    if (!dlab_tier_exists(t, key)) return;
    if (home != ORIGIN) replay_notice(h, home, key, true);
    for (int level = t->inner; level >= 0 && p->invalidate != TIER_SILENT; level--) {
        const uint32_t sites = (uint32_t)dlab_tier_sites(p, level);
        for (uint32_t k = 0; k < sites * dlab_tier_copies(t, level, key); k++) {
            const uint32_t node = dlab_tier_cache_of(t, level, k % sites, key, k / sites);
            if (node != home && (p->invalidate_loss == 0 || dlab_rng_unit(h->rng) >= p->invalidate_loss))
                replay_notice(h, node, key, t->rules.updates);
        }
    }
}

/* Let the thinned requests of some characteristic times of a level pass all caches. */
static void replay(past *h, int level, double turnover)
{
    tier *t = h->t;
    const double rate = t->p->read_rate + h->write_rate;
    const int64_t start_ns = now(t);
    double total = 0;
    for (band *b = h->bands; b < h->bands + h->count; b++) {
        const double requests = (rates_at(h, level, b).reads + h->write_rate * b->share) * turnover;
        b->kept = fmin(1, REQUESTS_KEPT / requests);
        b->below = total += rate * b->share * b->kept * b->count;
    }
    for (double time = 0; (time += wait_for(h, total)) < TURNOVERS * turnover;) {
        const double u = total * dlab_rng_unit(h->rng);
        const band *b = &h->bands[DLAB_FIRST_WHERE(int, k, 0, h->count - 1, h->bands[k].below > u)];
        const uint32_t key = b->first + (uint32_t)dlab_rng_below(h->rng, b->count);
        const uint32_t edge = (uint32_t)dlab_rng_below(h->rng, (uint64_t)t->p->edges);
        if (t->ctx->err.code || dlab_step(t->ctx, 1)) return;
        t->scheduler.now = start_ns + dlab_ns(time);
        if (rate * dlab_rng_unit(h->rng) < h->write_rate) replay_write(h, key, edge);
        else replay_read(h, key, edge);
    }
    t->scheduler.now = start_ns + dlab_ns(TURNOVERS * turnover);
    draw_items(h, true);
}

/* --- The whole ------------------------------------------------------------------------------------------ */

/* Make the present time 0. Until an entry is fetched, early expiry takes `recompute` for its fetch time. */
static void reset_clock(tier *t)
{
    const int64_t elapsed_ns = now(t),
                  fetch_ns = dlab_ns(dlab_distribution_mean(&t->p->recompute, t->ctx->pool));
    t->policy_epoch = dlab_seconds(elapsed_ns);
    t->scheduler.now = t->warm_up_ns = t->m->evictions = 0;
    for (uint32_t node = 1; node < t->nodes; node++)
        for (slot *s = t->servers[node].slots; s != NULL && !dlab_step(t->ctx, 1); s = s->sibling) {
            if (s->entry.expiry != DLAB_TIME_MAX) s->entry.expiry -= elapsed_ns;
            s->fetch_ns = fetch_ns;
            if (dlab_recording(t->ctx)) dlab_tier_show_stored(t, s);
        }
}

void dlab_tier_warm_up(tier *t)
{
    const dlab_tier_params *p = t->p;
    const bool writes_matter = p->invalidate != TIER_SILENT || dlab_tier_writes_via_cache(p);
    dlab_scene *scene = t->ctx->scene;
    double turnovers[TIER_LEVELS_MAX];
    past h = { .t = t,
               .rng = &t->lifetimes,
               .bands = dlab_alloc(t->ctx, BANDS_MAX, sizeof(band)),
               .write_rate = writes_matter ? p->write_rate : 0 };
    if (h.bands == NULL) return;
    make_bands(&h);
    for (int level = 0; level <= t->inner; level++) {
        const double fit = ceil(entries_per_site(t, level) / (double)p->variants);
        turnovers[level] = turnover_of(&h, level);
        t->warm_up_ns += dlab_ns(TURNOVERS * turnovers[level]);
        h.admitted[level] = (uint32_t)(turnovers[level] > 0 ? fmin(fit, (double)p->keys) : (double)p->keys);
    }
    t->ctx->scene = NULL;
    draw_items(&h, false);
    for (int level = t->inner; level >= 0; level--)
        if (turnovers[level] > 0) replay(&h, level, turnovers[level]);
    t->ctx->scene = scene;
    reset_clock(t);
}

/* What a scene shows of a tier: the entries of each cache, the origin's versions and its work, and all
 * messages. One actor stands for all clients. An entry is stale while the origin has a newer version.
 *
 * Entries and leases expire without an event of the simulation, so the scene has its own scheduler. */
#include "models/caching/tier/internal.h"

enum { FIRST_ROWS = 12 }; /* the origin shows these keys, and all that are written */
enum { LEASE_ENDS = 1 };  /* marks an event of the scene's scheduler that is not the expiry of an entry */
enum { CROWD_RATE = 16, CROWD_KEY_RATE = 5 }; /* requests a second, in all and for each key */

static uint32_t actor_of(const tier *t, uint32_t node) { return node < t->nodes ? node : t->nodes; }

void dlab_tier_show_shards(tier *t)
{
    const uint32_t first = t->first[t->inner], width = (uint32_t)dlab_tier_shards_max(t->p);
    for (uint32_t node = first; node < t->nodes && width > 1; node++)
        dlab_scene_state(t->ctx->scene, now(t), node, "status=%s",
                         (node - first) % width < t->placement->nodes ? "up" : "absent");
}

/* With cache_aside the clients talk to every server; otherwise each level talks to the next. */
static void show_links(tier *t, uint32_t node)
{
    const int level = (int)t->servers[node].row.level;
    const bool aside = t->p->pattern == TIER_CACHE_ASIDE;
    if (level == 0 || aside) dlab_scene_link(t->ctx->scene, 0, t->nodes, node, "calls");
    if (level == t->inner) dlab_scene_link(t->ctx->scene, 0, aside ? t->nodes : node, ORIGIN, "calls");
    if (level == t->inner || aside) return;
    const uint32_t width = level + 1 == t->inner ? (uint32_t)dlab_tier_shards_max(t->p) : 1;
    const uint32_t first =
        t->first[level + 1] + width * dlab_tier_site_of(t, level + 1, node - t->first[level]);
    for (uint32_t next = first; next < first + width; next++)
        dlab_scene_link(t->ctx->scene, 0, node, next, "calls");
}

/* Are there too many requests to follow one by one? They are then drawn as streams of dots. */
static bool is_crowd(const tier *t)
{
    return t->port != NULL ||
           t->p->read_rate + t->p->write_rate > fmin(CROWD_RATE, CROWD_KEY_RATE * (double)t->p->keys);
}

void dlab_tier_show_open(tier *t)
{
    dlab_scene *scene = t->ctx->scene;
    t->expiries = dlab_alloc(t->ctx, 1, sizeof *t->expiries);
    if (t->expiries == NULL || dlab_scheduler_open(t->expiries, t->ctx->arena.memory, &t->ctx->err)) return;
    dlab_scene_actor(scene, t->nodes, DLAB_NOBODY, "clients");
    dlab_scene_value(scene, 0, DLAB_NOBODY, "crowd", is_crowd(t));
    for (uint32_t node = 1; node < t->nodes; node++) {
        const int level = (int)t->servers[node].row.level;
        const uint32_t count = (level == t->inner ? t->nodes : t->first[level + 1]) - t->first[level];
        const char *name = level == t->inner && dlab_tier_shards_max(t->p) > 1 ? "Shard"
                           : t->inner == 0                                     ? "Cache"
                           : level == 0                                        ? "Edge"
                                                                               : "Shield";
        dlab_scene_actor(scene, node, node, "cache layer=%d numbered=%d name=%s", 1 + level,
                         count > 1 || (level > 0 && t->inner > 1), name);
    }
    /* A single cache aside stands above the origin. */
    dlab_scene_actor(scene, ORIGIN, ORIGIN, "origin layer=%d",
                     t->p->pattern == TIER_CACHE_ASIDE && t->nodes == 2 ? 1 : 2 + t->inner);
    for (uint32_t node = 1; node < t->nodes; node++) show_links(t, node);
    for (uint32_t key = 0; key < t->p->keys && key < FIRST_ROWS; key++) dlab_tier_show_row(t, key);
    dlab_tier_show_shards(t);
}

static void show_entry(tier *t, const slot *s, int64_t time)
{
    const uint32_t key = s->item / (uint32_t)t->p->variants, stored = t->records[key].stored;
    dlab_scene_put(t->ctx->scene, time, DLAB_PLACE("entries", s->node), s->item,
                   "entry of=%u version=%u old=%d is=%s", key, s->entry.version, s->entry.version < stored,
                   time >= s->entry.expiry     ? "expired"
                   : s->entry.version < stored ? "stale"
                   : s->entry.version > stored ? "unsaved"
                                               : "fresh");
}

static void plan_expiry(tier *t, const slot *s, int64_t time)
{
    const dlab_event e = { .time = s->entry.expiry, .a = (uintptr_t)s };
    if (e.time > time && e.time < DLAB_TIME_MAX) (void)dlab_schedule(t->expiries, &e, 0);
}

void dlab_tier_show_stored(tier *t, slot *s)
{
    if (!s->entry.present) return;
    show_entry(t, s, now(t));
    plan_expiry(t, s, now(t));
}

/* What a cache holds beside an entry: a valid lease or the lock of single flight, and a delete's version. */
static void show_guards(tier *t, const slot *s, int64_t time)
{
    dlab_scene *scene = t->ctx->scene;
    const bool leases = t->rules.lease > 0, locks = t->rules.one_flight && t->p->coalesce;
    const dlab_place held = DLAB_PLACE(leases ? "leases" : "locks", s->node);
    const dlab_place markers = DLAB_PLACE("markers", s->node);
    const uint32_t key = s->item / (uint32_t)t->p->variants;
    if (s->entry.fetching && (leases ? time < s->entry.lease_end : locks))
        dlab_scene_put(scene, time, held, s->item, "%s of=%u", leases ? "lease" : "lock", key);
    else if (leases || locks) dlab_scene_remove(scene, time, held, s->item, DLAB_ITEM_LEFT);
    if (t->rules.versions && !s->entry.present && s->entry.newest > 0)
        dlab_scene_put(scene, time, markers, s->item, "marker of=%u version=%u", key, s->entry.newest);
    else if (t->rules.versions) dlab_scene_remove(scene, time, markers, s->item, DLAB_ITEM_LEFT);
}

void dlab_tier_show_guards(tier *t, slot *s)
{
    show_guards(t, s, now(t));
    const dlab_event e = { .time = s->entry.lease_end, .a = (uintptr_t)s, .b = LEASE_ENDS };
    if (s->entry.fetching && e.time > now(t)) (void)dlab_schedule(t->expiries, &e, 0);
}

void dlab_tier_show_expiries(tier *t, int64_t until_ns)
{
    for (dlab_event e; dlab_next(t->expiries, until_ns, &e);) {
        const slot *s = (const slot *)(uintptr_t)e.a;
        if (e.b == LEASE_ENDS) show_guards(t, s, e.time);
        if (e.b == LEASE_ENDS || !s->entry.present) continue;
        const uint32_t key = s->item / (uint32_t)t->p->variants;
        show_entry(t, s, e.time);
        if (e.time == s->entry.expiry && s->entry.version < t->records[key].stored)
            dlab_scene_event(t->ctx->scene, e.time, s->node, DLAB_NOBODY, "stale expires of=%u version=%u",
                             key, s->entry.version);
        if (t->rules.sliding > 0) plan_expiry(t, s, e.time);
    }
}

void dlab_tier_show_gone(tier *t, const slot *s, dlab_item_end end)
{
    dlab_scene_remove(t->ctx->scene, now(t), DLAB_PLACE("entries", s->node), s->item, end);
}

void dlab_tier_show_row(tier *t, uint32_t key)
{
    const uint32_t variants = (uint32_t)t->p->variants, version = t->records[key].stored;
    dlab_scene_put(t->ctx->scene, now(t), DLAB_PLACE("rows", ORIGIN), key, "row of=%u version=%u", key,
                   version);
    for (uint32_t node = 1; node < t->nodes && version > 0; node++)
        for (uint32_t k = 0; k < variants; k++) {
            const slot *s = dlab_tier_find(t, node, key * variants + k);
            if (s != NULL && s->entry.present) show_entry(t, s, now(t));
        }
}

void dlab_tier_show_unsaved(tier *t, uint32_t node)
{
    dlab_scene_value(t->ctx->scene, now(t), node, "unsaved", (double)t->servers[node].unsaved);
}

/* The version that a conditional fetch asks the origin to confirm, as HTTP's If-None-Match; -1: none. */
static int64_t held_version(const tier *t, const job *j)
{
    const bool at_origin = j->node == ORIGIN || j->from == ORIGIN;
    return t->p->revalidation.kind >= 0 && is_fetch(j) && at_origin ? (int64_t)j->held - 1 : -1;
}

/* The whole seconds of the ttl that a value has used up, as HTTP's Age; -1 unless all share one lifetime. */
static int64_t age_of(const tier *t, const job *j)
{
    const dlab_tier_params *p = t->p;
    if (j->expiry_ns == 0 || p->ttl == 0 || p->ttl_jitter > 0 || p->negative_ttl > 0) return -1;
    if (j->version == 0 && !dlab_tier_exists(t, j->key)) return -1; /* such a reply is not cached */
    return (dlab_ns(p->ttl) - (j->expiry_ns - now(t))) / dlab_ns(1);
}

void dlab_tier_show_message(tier *t, const job *j, int64_t delay_ns)
{
    static const char *const names[] = {
#define X(code, name, ...) name,
        TIER_MESSAGES(X)
#undef X
    };
    const dlab_hop hop = { actor_of(t, j->from), actor_of(t, j->node), now(t), dlab_later(now(t), delay_ns),
                           DLAB_ARRIVED };
    /* A crashed cache neither looks a key up nor stores it: its client gets an error. */
    const bool refused =
        (j->message == MESSAGE_MISS || (j->message == MESSAGE_DONE && j->kind != JOB_WRITE)) &&
        j->from < t->nodes && t->servers[j->from].faults.crashes > 0;
    const int64_t held = held_version(t, j);
    dlab_scene_message(t->ctx->scene, hop, "%s of=%u version=%u held=%lld unchanged=%d age=%lld old=%d",
                       names[refused ? MESSAGE_ERROR : j->message], j->key, j->version, (long long)held,
                       j->message == MESSAGE_VALUE && held == j->version, (long long)age_of(t, j),
                       j->version < j->due);
}

void dlab_tier_show_job(tier *t, const job *j, const char *place, const char *state)
{
    const dlab_place at = DLAB_PLACE(place, j->node);
    if (state == NULL) dlab_scene_remove(t->ctx->scene, now(t), at, j->message_id, DLAB_ITEM_LEFT);
    else
        dlab_scene_put(t->ctx->scene, now(t), at, j->message_id, "%s of=%u version=%u is=%s duplicate=%d",
                       j->kind == JOB_READ || j->kind == JOB_REFRESH ? "read" : "write", j->key, j->version,
                       state, j->duplicate);
}

void dlab_tier_show_event(tier *t, const job *j, const char *kind, int64_t count)
{
    dlab_scene_event(t->ctx->scene, now(t), actor_of(t, j->node), DLAB_NOBODY,
                     "%s of=%u version=%u count=%lld", kind, j->key, j->version, (long long)count);
}

void dlab_tier_show_note(tier *t, int label, uint32_t node, int64_t a, int64_t b)
{
    dlab_scene_event(t->ctx->scene, now(t), node, DLAB_NOBODY, "%s=%lld version=%lld",
                     label == NOTE_LOST    ? "lost writes count"
                     : label == NOTE_STALE ? "stale set of"
                                           : "refused set of",
                     (long long)a, (long long)b);
}

void dlab_tier_show_broken(tier *t, int32_t invariant)
{
#define X(code, name) [code] = name,
    static const char *const names[] = { DLAB_TIER_INVARIANTS(X) };
#undef X
    dlab_scene_event(t->ctx->scene, now(t), DLAB_NOBODY, DLAB_NOBODY, "broken invariant=%s",
                     names[invariant]);
}

void dlab_tier_show_sample(tier *t, const char *name)
{
    dlab_scene_sample(t->ctx->scene, now(t), DLAB_NOBODY, name, 1);
}

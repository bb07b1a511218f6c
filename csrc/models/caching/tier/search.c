/* Every interleaving of a few reads and writes of one key in one cache, which starts empty. Of the scope,
 * `operations` is the number of requests, each a read or a write; `crashes` limits crashes of the cache; and
 * `timeouts` is the number of ticks of its clock. An entry and a lease last two ticks, and refreshes can
 * begin one tick before or after the expiry. With invalidate_loss > 0 any invalidation can be lost. */
#include <stdio.h>
#include <string.h>

#include <distlab/cluster.h>

#include "models/caching/tier/tier.h"

enum { CLIENTS_MAX = 6, LIFETIME = 2 };
enum { READ = DLAB_CHOICE_PRIVATE, WRITE, STEP, EARLY, FLUSH, TICK, LOSE, CRASH };
enum { IDLE, FETCHING, FILLING, WAITING, NOTIFYING };
enum { FRESHNESS, SINGLE_FLIGHT, STALENESS_BOUND, NOTHING_LOST };
static const char *const invariants[] = { "freshness", "single flight", "staleness bound", "nothing lost",
                                          NULL };

/* What a client does; # stands for a version. */
#define RESULTS(X)                                                      \
    X(HITS, "reads version # from the cache")                           \
    X(REFRESHES, "reads version # from the cache and starts a refresh") \
    X(MISSES, "misses the cache")                                       \
    X(LEASES, "misses the cache and gets a lease")                      \
    X(WAITS, "misses the cache and waits for the fetch")                \
    X(FETCHES, "reads version # from the origin")                       \
    X(FILLS, "stores version # in the cache")                           \
    X(IS_REFUSED, "offers version #, which the cache refuses")          \
    X(COMMITS, "writes version # to the origin")                        \
    X(BUFFERS, "writes version # to the cache")                         \
    X(DELETES, "deletes the entry")                                     \
    X(UPDATES, "updates the entry to version #")                        \
    X(IS_SILENT, "does not reach the cache")
enum { RESULTS(DLAB_CODE) };

typedef struct config {
    dlab_tier_params p;
    dlab_tier_rules rules;
    bool guarantees_one_flight;
    dlab_scope scope;
} config;

typedef struct client {
    uint8_t position, version, generation, fetcher;
} client;

typedef struct state {
    dlab_tier_entry entry;
    client clients[CLIENTS_MAX];
    uint8_t started, latest, stored, ticks, crashes, fetcher, stored_at, broken; /* broken: 1 + invariant */
} state;

typedef struct outcome {
    unsigned result, version;
} outcome;

static int64_t expiry(const config *c, const state *s)
{
    return c->p.ttl > 0 ? s->ticks + LIFETIME : INT32_MAX;
}

static outcome read_value(const config *c, state *s, uint32_t k, int64_t early)
{
    if (s->latest > s->stored) return (outcome){ HITS, s->latest };
    const bool was_fetching = s->entry.fetching && (c->rules.lease == 0 || s->ticks < s->entry.lease_end);
    const int verdict = dlab_tier_look_up(&c->rules, &s->entry, s->ticks, early);
    if (verdict <= TIER_REFRESH && c->p.ttl > 0 && s->ticks >= s->stored_at + LIFETIME + c->rules.grace)
        s->broken = 1 + STALENESS_BOUND;
    if (verdict == TIER_HIT) return (outcome){ HITS, s->entry.version };
    if (verdict == TIER_WAIT) {
        s->clients[k] = (client){ .position = WAITING, .fetcher = s->fetcher };
        return (outcome){ WAITS, 0 };
    }
    if (was_fetching && c->guarantees_one_flight) s->broken = 1 + SINGLE_FLIGHT;
    s->clients[k] = (client){ .position = FETCHING, .generation = (uint8_t)s->entry.generation };
    s->fetcher = (uint8_t)k;
    return (outcome){ verdict == TIER_REFRESH ? REFRESHES
                      : c->rules.lease > 0    ? LEASES
                                              : MISSES,
                      s->entry.version };
}

static outcome notify_cache(const config *c, state *s, uint32_t version)
{
    const bool own = dlab_tier_writes_via_cache(&c->p);
    if (!own && c->p.invalidate == TIER_SILENT) return (outcome){ IS_SILENT, 0 };
    if (!dlab_tier_notify(&c->rules, &s->entry, version, own, expiry(c, s)))
        return (outcome){ own || c->rules.updates ? IS_REFUSED : DELETES, version };
    s->stored_at = s->ticks;
    return (outcome){ UPDATES, version };
}

static outcome write_value(const config *c, state *s, uint32_t k)
{
    s->latest++;
    if (c->p.pattern == TIER_WRITE_BEHIND) return (outcome){ BUFFERS, notify_cache(c, s, s->latest).version };
    s->stored = s->latest;
    s->clients[k] = (client){ .position = NOTIFYING, .version = s->latest };
    return (outcome){ COMMITS, s->latest };
}

static outcome continue_request(const config *c, state *s, uint32_t k)
{
    const client was = s->clients[k];
    if (was.position == FETCHING) {
        s->clients[k].position = FILLING;
        s->clients[k].version = s->stored;
        return (outcome){ FETCHES, s->stored };
    }
    s->clients[k] = (client){ 0 };
    if (was.position == NOTIFYING) return notify_cache(c, s, was.version);
    for (client *w = s->clients; w < s->clients + CLIENTS_MAX; w++)
        if (w->position == WAITING && w->fetcher == k) *w = (client){ 0 };
    if (!dlab_tier_fill(&c->rules, &s->entry, was.generation, was.version, expiry(c, s)))
        return (outcome){ IS_REFUSED, was.version };
    s->stored_at = s->ticks;
    return (outcome){ FILLS, was.version };
}

/* Crash and restart the cache. A write that was going through it does not reach the new incarnation. */
static void crash_cache(const config *c, state *s)
{
    s->crashes++;
    dlab_tier_forget(&s->entry);
    if (s->latest > s->stored) s->broken = 1 + NOTHING_LOST;
    for (client *w = s->clients; w < s->clients + CLIENTS_MAX; w++)
        if (w->position == NOTIFYING && dlab_tier_writes_via_cache(&c->p)) *w = (client){ 0 };
}

static outcome act(const config *c, state *s, unsigned kind, uint32_t k)
{
    if (kind == READ || kind == EARLY || kind == WRITE) s->started++;
    switch (kind) {
    case READ: return read_value(c, s, k, 0);
    case EARLY: return read_value(c, s, k, LIFETIME);
    case WRITE: return write_value(c, s, k);
    case STEP: return continue_request(c, s, k);
    case LOSE: s->clients[k] = (client){ 0 }; break;
    case FLUSH: s->stored = s->latest; break;
    case TICK: s->ticks++; break;
    default: crash_cache(c, s);
    }
    return (outcome){ IS_SILENT, 0 };
}

/* Encode an action together with its outcome, so that a schedule can be described without replaying it. */
static dlab_choice action_of(const config *c, const state *s, unsigned kind, uint32_t k)
{
    state trial = *s;
    const outcome o = act(c, &trial, kind, k);
    return dlab_choice_of(kind, k | o.result << 4 | o.version << 8);
}

static unsigned action_client(dlab_choice action) { return (unsigned)(action & 15u); }
static unsigned action_result(dlab_choice action) { return (unsigned)(action >> 4 & 15u); }
static unsigned action_version(dlab_choice action) { return (unsigned)(action >> 8 & 15u); }

static uint32_t actions(const dlab_machine *m, const void *state_, dlab_choice *out)
{
    const config *c = m->config;
    const state *s = state_;
    uint32_t n = 0;
    for (uint32_t k = 0; k < s->started; k++) {
        const int position = s->clients[k].position;
        if (position != IDLE && position != WAITING) out[n++] = action_of(c, s, STEP, k);
        if (position == NOTIFYING && c->p.invalidate_loss > 0 && !dlab_tier_writes_via_cache(&c->p))
            out[n++] = action_of(c, s, LOSE, k);
    }
    if (s->latest > s->stored) out[n++] = action_of(c, s, FLUSH, CLIENTS_MAX);
    if (s->started < c->scope.operations) {
        if (c->p.read_rate > 0) out[n++] = action_of(c, s, READ, s->started);
        if (c->p.write_rate > 0) out[n++] = action_of(c, s, WRITE, s->started);
        if (c->p.read_rate > 0 && c->p.xfetch_beta > 0 && s->entry.present)
            out[n++] = action_of(c, s, EARLY, s->started);
    }
    if (n == 0) return 0;
    if (s->ticks < c->scope.timeouts) out[n++] = action_of(c, s, TICK, CLIENTS_MAX);
    if (s->crashes < c->scope.crashes) out[n++] = action_of(c, s, CRASH, CLIENTS_MAX);
    return n;
}

static int step(const dlab_machine *m, void *state_, dlab_choice action, dlab_chooser *chooser)
{
    (void)chooser;
    (void)act(m->config, state_, dlab_choice_kind(action), action_client(action));
    return DLAB_OK;
}

static void init(const dlab_machine *m, void *state_)
{
    (void)m;
    *(state *)state_ = (state){ .started = 0 };
}

static bool at_rest(const dlab_machine *m, const void *state_)
{
    const state *s = state_;
    (void)m;
    for (uint32_t k = 0; k < s->started; k++)
        if (s->clients[k].position != IDLE) return false;
    return true;
}

/* Freshness: when no request is under way, the cache has no old value to serve. */
static int violated_invariant(const dlab_machine *m, const void *state_)
{
    const config *c = m->config;
    const state *s = state_;
    if (s->broken != 0) return s->broken - 1;
    const bool stale = dlab_tier_usable(&c->rules, &s->entry, s->ticks) && s->entry.version < s->latest;
    return stale && at_rest(m, s) ? FRESHNESS : -1;
}

static void describe(const dlab_machine *m, dlab_choice action, char *text, size_t size)
{
    const char *const *results = DLAB_NAMES(RESULTS);
    const unsigned kind = dlab_choice_kind(action);
    const char *words = action_result(action) <= IS_SILENT ? results[action_result(action)] : "?";
    const char *mark = strchr(words, '#');
    const int who = 'A' + (int)action_client(action);
    (void)m;
    if (kind == FLUSH || kind == TICK || kind == CRASH)
        (void)snprintf(text, size, "%s",
                       kind == FLUSH  ? "the cache writes its buffer to the origin"
                       : kind == TICK ? "half a lifetime passes"
                                      : "the cache crashes and restarts empty");
    else if (mark == NULL) (void)snprintf(text, size, "client %c %s", who, words);
    else
        (void)snprintf(text, size, "client %c %.*s%u%s", who, (int)(mark - words), words,
                       action_version(action), mark + 1);
}

static uint32_t actor(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return action_client(action);
}

static bool fault(const dlab_machine *m, dlab_choice action)
{
    (void)m;
    return dlab_choice_kind(action) >= LOSE;
}

static int valid(const dlab_machine *m, dlab_error *err)
{
    const config *c = m->config;
    if (dlab_tier_nodes(&c->p) > 2)
        return dlab_fail(err, DLAB_EINVAL,
                         "a search has one cache: use levels = 1, edges = 1 and shards = 1");
    return dlab_machine_within(m, "operations", (uint32_t)c->scope.operations, 1, CLIENTS_MAX, err);
}

int dlab_tier_target(const dlab_tier_params *p, dlab_tier_bugs bugs, dlab_target *out, dlab_arena *arena,
                     dlab_error *err)
{
    config *c = dlab_arena_alloc(arena, 1, sizeof *c, err);
    if (c == NULL) return err->code;
    c->p = *p;
    c->guarantees_one_flight = dlab_tier_rules_of(p, (dlab_tier_bugs){ 0 }).one_flight;
    c->rules = dlab_tier_rules_of(p, bugs);
    c->rules.lease = c->rules.lease > 0 ? LIFETIME : 0;
    c->rules.sliding = c->rules.sliding > 0 ? LIFETIME : 0;
    c->rules.grace = c->rules.grace > 0;
    c->rules.ahead = c->rules.ahead > 0;
    *out = (dlab_target){ .scope = &c->scope };
    out->machine = (dlab_machine){
        .name = "cache",
        .config = c,
        .size = sizeof(state),
        .actions_max = 2 * CLIENTS_MAX + 6,
        .processes = CLIENTS_MAX + 1,
        .valid = valid,
        .init = init,
        .actions = actions,
        .step = step,
        .check = violated_invariant,
        .promises = invariants,
        .describe = describe,
        .actor = actor,
        .unordered = true,
        .scope_entries = "timeouts operations crashes",
        .requests = "Each operation is a read (if read_rate is above 0) or a write (if write_rate is) of one "
                    "key in one empty cache. Each timeout is half the lifetime of an entry or lease.",
        .caveat = "This search shares only the rules of the cache with the simulation; the code that orders "
                  "the steps of a request is its own.",
        .fault = fault,
        .ends = true,
        .may_end = at_rest
    };
    return DLAB_OK;
}

/* See versions.h. Versions are numbered in the order of their writes, and sets of them are rows of bits. */
#include "models/clocks/logical/versions.h"

#include <string.h>

#include <distlab/vocabulary.h>

#define VERSIONS_PARAM(m, ...) DLAB_FIELD(dlab_versions_params, m, __VA_ARGS__)
const dlab_field dlab_versions_fields[] = {
    VERSIONS_PARAM(
        clients, .dflt = 10, .min = 0, .max = 10000, .low = 1, .high = 50, .group = "Replicated value",
        .doc = "Number of clients that read and write one replicated value in local events. Each uses one "
               "process."),
    VERSIONS_PARAM(
        siblings_policy, .choices = DLAB_NAMES(DLAB_VERSION_POLICIES), .dflt = DLAB_VERSIONS_DVV,
        .when = "clients", .label = "Versioning scheme",
        .doc = "How replicas decide which version replaces which. vv: a version vector for each version, "
               "with an entry for each process; vv_shared: one version vector for all siblings; "
               "vv_clients: as vv, with an entry for each client; dvv: dotted version vectors."),
    DLAB_END,
};

#define METRIC(m, ...) DLAB_FIELD(dlab_versions_metrics, m, __VA_ARGS__)
const dlab_field dlab_versions_metric_fields[] = {
    METRIC(siblings, .max = INFINITY, .label = "Versions per read",
           .doc = "Number of versions that a get returns, after the first write."),
    METRIC(false_siblings, DLAB_MEASURED_SHARE, .label = "Obsolete versions returned",
           .doc = "Share of the returned versions that another returned version had replaced."),
    METRIC(lost_writes, DLAB_MEASURED_SHARE,
           .doc = "Share of the writes that were replaced by a write whose client had not read them."),
    METRIC(context_bytes, .unit = "byte", .max = INFINITY, .may_be_nan = true, .label = "Version vector size",
           .doc = "Size of the version vector that a get returns for the next put: 16 bytes an entry."),
    DLAB_END,
};

#define COLUMN(m, ...) DLAB_FIELD(dlab_get_row, m, __VA_ARGS__)
const dlab_field dlab_get_columns[] = {
    COLUMN(time, .unit = "s", .display = "ms", .max = INFINITY, .doc = "When."),
    COLUMN(process, .max = INFINITY, .doc = "Where."),
    COLUMN(client, .max = INFINITY, .doc = "Who reads."),
    COLUMN(siblings, .max = INFINITY, .doc = "Number of versions returned."),
    COLUMN(false_siblings, .max = INFINITY, .doc = "How many of them another one had replaced."),
    DLAB_END,
};

typedef dlab_version version;

/* What a replica, a message or a client has: versions, and the vector of all of them if that is shared. */
typedef struct version_set {
    uint64_t *versions;
    uint32_t *vector;
} version_set;

typedef struct store {
    const dlab_versions_params *p;
    dlab_ctx *ctx;
    size_t words;
    uint32_t width, count, *written; /* width of vectors; writes so far, and those of each entry */
    version *versions;
    uint64_t *lost, *seen, *before; /* sets: the lost writes, and two for scratch use */
    version_set *replicas, *clients, *messages;
    bool *has_read;
} store;

static void add(uint64_t *set, uint32_t k) { set[k / 64] |= UINT64_C(1) << k % 64; }
static void drop(uint64_t *set, uint32_t k) { set[k / 64] &= ~(UINT64_C(1) << k % 64); }

/* The first element that is not before `from`; `end` if there is none. */
static uint32_t next_in(const uint64_t *set, uint32_t from, uint32_t end)
{
    while (from < end) {
        const uint64_t rest = set[from / 64] >> from % 64;
        if (rest != 0) return from + (uint32_t)__builtin_ctzll(rest);
        from = (from / 64 + 1) * 64;
    }
    return end;
}

#define EACH(k, set, s)                       \
    uint32_t k = next_in(set, 0, (s)->count); \
    k < (s)->count;                           \
    k = next_in(set, k + 1, (s)->count)

static uint32_t size_of(const store *s, const uint64_t *set)
{
    int n = 0;
    for (size_t w = 0; w < s->words; w++) n += __builtin_popcountll(set[w]);
    return (uint32_t)n;
}

static void raise_to(uint32_t *vector, const uint32_t *other, uint32_t width)
{
    for (uint32_t k = 0; k < width; k++)
        if (other[k] > vector[k]) vector[k] = other[k];
}

/* Everything that the clients who wrote these versions had read. */
static void replaced_by(const store *s, const uint64_t *versions, uint64_t *replaced)
{
    memset(replaced, 0, s->words * sizeof *replaced);
    for (EACH(v, versions, s))
        for (size_t w = 0; w < s->words; w++) replaced[w] |= s->versions[v].history[w];
}

/* Does b replace a, as their vectors say? */
static bool is_replaced(const store *s, uint32_t a, uint32_t b)
{
    const version *x = &s->versions[a], *y = &s->versions[b];
    if (a == b || x->number > y->vector[x->writer]) return false;
    return s->p->siblings_policy == DLAB_VERSIONS_DVV || dlab_vector_is_below(x->vector, y->vector, s->width);
}

/* Finish a put or a merge; `seen` holds all versions involved. Unless the vector is shared, remove from
 * `versions` those that others replace. A version that is gone although no writer of the rest had read it is
 * lost. */
static int settle(store *s, uint64_t *versions)
{
    const bool one_by_one = s->p->siblings_policy != DLAB_VERSIONS_SHARED;
    for (EACH(a, s->seen, s)) {
        for (uint32_t b = one_by_one ? next_in(s->seen, 0, s->count) : s->count; b < s->count;
             b = next_in(s->seen, b + 1, s->count)) {
            if (!is_replaced(s, a, b)) continue;
            drop(versions, a);
            break;
        }
        if (dlab_step(s->ctx, 1)) return s->ctx->err.code;
    }
    replaced_by(s, versions, s->before);
    for (size_t w = 0; w < s->words; w++) s->lost[w] |= s->seen[w] & ~(s->before[w] | versions[w]);
    return DLAB_OK;
}

static int open_set(store *s, version_set *b)
{
    b->versions = dlab_alloc(s->ctx, s->words, sizeof *b->versions);
    b->vector = dlab_alloc(s->ctx, s->width, sizeof *b->vector);
    return b->versions == NULL || b->vector == NULL ? s->ctx->err.code : DLAB_OK;
}

static void copy_set(const store *s, version_set *to, const version_set *from)
{
    memcpy(to->versions, from->versions, s->words * sizeof *to->versions);
    memcpy(to->vector, from->vector, s->width * sizeof *to->vector);
}

/* The client takes the versions of its process, and a vector that covers them. */
static int get(store *s, const dlab_logical_event *e, uint32_t client, int table, dlab_versions_metrics *m)
{
    const version_set *from = &s->replicas[e->process];
    version_set *to = &s->clients[client];
    uint32_t entries = 0;
    copy_set(s, to, from);
    if (s->p->siblings_policy != DLAB_VERSIONS_SHARED)
        for (EACH(v, to->versions, s)) {
            const version *this_version = &s->versions[v];
            raise_to(to->vector, this_version->vector, s->width);
            if (this_version->number > to->vector[this_version->writer])
                to->vector[this_version->writer] = this_version->number;
        }
    for (uint32_t k = 0; k < s->width; k++) entries += to->vector[k] != 0;
    replaced_by(s, to->versions, s->before);
    for (size_t w = 0; w < s->words; w++) s->before[w] &= to->versions[w];
    const uint32_t siblings = size_of(s, to->versions), stale = size_of(s, s->before);
    const dlab_get_row row = { (double)e->time / 1e9, e->process, client, siblings, stale };
    if (siblings > 0) {
        dlab_histogram_record(&m->siblings, siblings);
        m->false_siblings.num += stale;
        m->false_siblings.den += siblings;
        dlab_ratio_add(&m->context_bytes, 16.0 * entries, 1);
    }
    return dlab_emit(s->ctx, table, &row);
}

/* The client writes a version that replaces what it has read. */
static int put(store *s, uint32_t process, uint32_t client)
{
    const uint32_t w = s->count++, policy = (uint32_t)s->p->siblings_policy;
    const uint32_t writer = policy == DLAB_VERSIONS_CLIENTS ? client : process;
    version_set *here = &s->replicas[process], *read = &s->clients[client], mine;
    version *this_version = &s->versions[w];
    if (open_set(s, &mine)) return s->ctx->err.code;
    *this_version = (version){ writer, ++s->written[writer], mine.vector, mine.versions, client };
    replaced_by(s, read->versions, this_version->history);
    for (size_t k = 0; k < s->words; k++) this_version->history[k] |= read->versions[k];
    memcpy(this_version->vector, read->vector, s->width * sizeof *this_version->vector);
    if (policy != DLAB_VERSIONS_DVV) this_version->vector[writer] = this_version->number;
    add(here->versions, w);
    memcpy(s->seen, here->versions, s->words * sizeof *s->seen);
    if (policy == DLAB_VERSIONS_SHARED) {
        /* A client that had read everything replaces everything; otherwise all stay. */
        if (dlab_vector_is_below(here->vector, read->vector, s->width)) {
            memset(here->versions, 0, s->words * sizeof *here->versions);
            add(here->versions, w);
        }
        raise_to(here->vector, this_version->vector, s->width);
    }
    return settle(s, here->versions);
}

/* A replica merges the versions in a message with its own. */
static int merge(store *s, version_set *here, const version_set *other)
{
    const bool shared = s->p->siblings_policy == DLAB_VERSIONS_SHARED;
    for (size_t w = 0; w < s->words; w++) s->seen[w] = here->versions[w] | other->versions[w];
    if (shared && dlab_vector_is_below(here->vector, other->vector, s->width)) {
        copy_set(s, here, other);
    } else if (!shared || !dlab_vector_is_below(other->vector, here->vector, s->width)) {
        memcpy(here->versions, s->seen, s->words * sizeof *s->seen);
        raise_to(here->vector, other->vector, s->width);
    }
    return settle(s, here->versions);
}

/* A local event: one of the clients of its process acts, if there are any. */
static int act(store *s, dlab_logical_event *e, uint32_t about, dlab_rng *rng, int table,
               dlab_versions_metrics *m, uint32_t processes)
{
    const uint32_t clients = (uint32_t)s->p->clients;
    if (e->process >= clients) return DLAB_OK;
    const uint32_t here = (clients - e->process + processes - 1) / processes;
    const uint32_t client = e->process + processes * dlab_pick(s->ctx, rng, DLAB_COIN_CLIENT, about, here);
    s->has_read[client] = !s->has_read[client];
    e->kind = s->has_read[client] ? DLAB_LOGICAL_GET : DLAB_LOGICAL_PUT;
    e->peer = client;
    return s->has_read[client] ? get(s, e, client, table, m) : put(s, e->process, client);
}

static int versions_open(store *s, const dlab_computation *c)
{
    dlab_ctx *ctx = s->ctx;
    uint32_t local = 0;
    for (uint32_t e = 0; e < c->count; e++) local += c->events[e].kind == DLAB_LOGICAL_LOCAL;
    const size_t clients = (size_t)s->p->clients, most = local / 2 + 1; /* a put follows a get */
    s->words = most / 64 + 1;
    s->width = s->p->siblings_policy == DLAB_VERSIONS_CLIENTS ? (uint32_t)clients : c->processes;
    s->written = dlab_alloc(ctx, s->width, sizeof *s->written);
    s->versions = dlab_alloc(ctx, most, sizeof *s->versions);
    s->lost = dlab_alloc(ctx, s->words, sizeof *s->lost);
    s->seen = dlab_alloc(ctx, s->words, sizeof *s->seen);
    s->before = dlab_alloc(ctx, s->words, sizeof *s->before);
    s->replicas = dlab_alloc(ctx, c->processes, sizeof *s->replicas);
    s->clients = dlab_alloc(ctx, clients, sizeof *s->clients);
    s->messages = dlab_alloc(ctx, c->count, sizeof *s->messages);
    s->has_read = dlab_alloc(ctx, clients, sizeof *s->has_read);
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t k = 0; k < c->processes; k++)
        if (open_set(s, &s->replicas[k])) return ctx->err.code;
    for (size_t k = 0; k < clients; k++)
        if (open_set(s, &s->clients[k])) return ctx->err.code;
    return DLAB_OK;
}

static void show(const store *s, const dlab_logical_event *e)
{
    const bool acts = e->kind == DLAB_LOGICAL_GET || e->kind == DLAB_LOGICAL_PUT;
    const dlab_replica_view view = { .policy = s->p->siblings_policy,
                                     .width = s->width,
                                     .count = s->count,
                                     .versions = s->versions,
                                     .held = s->replicas[e->process].versions,
                                     .lost = s->lost,
                                     .shared = s->replicas[e->process].vector,
                                     .context = acts ? s->clients[e->peer].vector : NULL };
    dlab_logical_show_versions(s->ctx->scene, e, &view);
}

int dlab_versions_run(const dlab_versions_params *p, dlab_computation *c, int gets_table, uint32_t *siblings,
                      dlab_versions_metrics *measured, dlab_ctx *ctx)
{
    store s = { .p = p, .ctx = ctx };
    dlab_rng rng;
    if (p->clients == 0) return DLAB_OK;
    dlab_stream(ctx, &rng, dlab_purpose_of("clocks.causality.clients"), 0);
    if (versions_open(&s, c)) return ctx->err.code;
    for (uint32_t e = 0; e < c->count; e++) {
        dlab_logical_event *event = &c->events[e];
        version_set *here = &s.replicas[event->process];
        int code = DLAB_OK;
        if (event->kind == DLAB_LOGICAL_LOCAL) {
            code = act(&s, event, e, &rng, gets_table, measured, c->processes);
        } else if (event->kind == DLAB_LOGICAL_RECEIVE) {
            code = merge(&s, here, &s.messages[event->cause]);
        } else {
            code = open_set(&s, &s.messages[e]);
            if (code == DLAB_OK) copy_set(&s, &s.messages[e], here);
        }
        if (code != DLAB_OK) return code;
        siblings[e] = size_of(&s, here->versions);
        if (dlab_recording(ctx)) show(&s, event);
    }
    if (s.count > 0) dlab_ratio_add(&measured->lost_writes, (double)size_of(&s, s.lost) / s.count, s.count);
    return DLAB_OK;
}

/* Guards against too many series, beside the exact count. HyperLogLog (Flajolet et al., AofA 2007) counts
 * label sets; it is read with the estimator of Ertl (arXiv 1702.01284), which needs no switch for small
 * numbers. Space-Saving (Metwally et al., ICDT 2005) finds the users with the most requests. */
#include <distlab/keys.h>
#include <distlab/statistics.h>

#include "engine/base/words.h"
#include "engine/containers/heap.h"
#include "engine/containers/index.h"
#include "models/observability/metric_store/metric_store.h"

/* A hash index that numbers distinct keys 1, 2, ... in the order of their first use. */
typedef struct numbering {
    uint32_t *slots, count; /* a slot holds a number; 0: unused */
    size_t capacity;
    uint64_t *keys; /* by number; they are hashes already */
} numbering;

#define KEY_OF(t, slot) ((t)->keys[*(slot)])
#define HAS_KEY(t, slot, key) (KEY_OF(t, slot) == (key))
DLAB_DEFINE_INDEX(number_index, uint32_t, const numbering *, uint64_t, DLAB_NONZERO, HAS_KEY, KEY_OF);

static int open_numbering(numbering *t, double most, dlab_ctx *ctx)
{
    size_t capacity = 4;
    while ((double)capacity < 1.5 * most) capacity *= 2;
    *t = (numbering){ .keys = dlab_alloc(ctx, capacity, sizeof *t->keys), .capacity = capacity };
    if (t->keys != NULL) t->slots = dlab_alloc(ctx, capacity, sizeof *t->slots);
    return ctx->err.code;
}

static uint32_t number_of(numbering *t, uint64_t hash)
{
    uint32_t *slot = number_index_find(t, t->slots, t->capacity, hash, hash);
    if (*slot == 0) {
        *slot = ++t->count;
        t->keys[*slot] = hash;
    }
    return *slot;
}

static double hll_estimate(const uint8_t *registers, size_t m)
{
    double zeros = 0, sum = 0;
    for (size_t i = 0; i < m; i++) {
        if (registers[i] == 0) zeros++;
        else sum += 1 / (double)(UINT64_C(1) << registers[i]);
    }
    double x = zeros / (double)m, sigma = x;
    for (double factor = 1; x > 1e-30 && x < 1; factor *= 2) {
        x *= x;
        sigma += x * factor;
    }
    return (double)m * (double)m / (2 * M_LN2 * (sum + (double)m * sigma));
}

/* Space-Saving: k counters in a heap, the smallest first. Unused counters belong to user 0. */
typedef struct counter {
    uint32_t user, count;
} counter;

typedef struct top {
    numbering users;
    counter *heap;
    uint32_t *place; /* of each user's counter in the heap, plus one; 0: the user has none */
    int64_t *exact;  /* requests of each user */
    uint32_t k;
} top;

#define IS_SMALLER(t, x, y) ((x)->count < (y)->count)
#define NOTE_PLACE(t, entry, at) ((t)->place[(entry)->user] = (uint32_t)(at) + 1)
DLAB_DEFINE_OWNED_HEAP(counter_heap, counter, top *, IS_SMALLER, NOTE_PLACE);

static int open_top(top *t, const dlab_metric_store *p, dlab_ctx *ctx)
{
    const size_t most = (size_t)(p->users < p->jobs ? p->users : p->jobs);
    t->k = (uint32_t)((size_t)p->top_k < most ? (size_t)p->top_k : most);
    if (open_numbering(&t->users, (double)most, ctx) == DLAB_OK &&
        (t->heap = dlab_alloc(ctx, t->k, sizeof *t->heap)) != NULL &&
        (t->place = dlab_alloc(ctx, most + 1, sizeof *t->place)) != NULL)
        t->exact = dlab_alloc(ctx, most + 1, sizeof *t->exact);
    return ctx->err.code;
}

/* A user without a counter takes over the smallest one, with its count. */
static void count_user(top *t, uint32_t user)
{
    t->exact[user]++;
    const size_t at = t->place[user] > 0 ? t->place[user] - 1 : 0;
    t->place[t->heap[at].user] = 0;
    counter_heap_sink(t, t->heap, t->k, at, (counter){ user, t->heap[at].count + 1 });
}

/* Score the users that Space-Saving kept, and check its error bound of jobs / k. */
static void check_top(dlab_metric_store_run *r, const top *t)
{
    const uint32_t n = t->users.count, k = t->k < n ? t->k : n;
    const int64_t least = dlab_value_of_rank(t->exact + 1, n, n - k + 1), slack = r->p->jobs / t->k;
    double found = 0, requests = 0;
    for (uint32_t user = 1; user <= n; user++) {
        const int64_t exact = t->exact[user];
        if (t->place[user] == 0) {
            r->count_outside_bound |= exact > slack;
            continue;
        }
        const int64_t over = t->heap[t->place[user] - 1].count - exact;
        r->count_outside_bound |= over < 0 || over > slack;
        found += exact >= least;
        requests += (double)exact;
    }
    r->m->top_k_recall = found / k;
    r->m->top_k_share = requests / (double)r->p->jobs;
}

int dlab_metric_store_guards(dlab_metric_store_run *r)
{
    const dlab_metric_store *p = r->p;
    dlab_ctx *ctx = r->ctx;
    double targets;
    const double sets = dlab_metric_store_label_sets(p, ctx->pool, &targets);
    const int64_t users = p->users > 0 ? p->users : 1;
    const int bits = (int)p->hll_precision;
    const bool ranked = p->top_k > 0 && p->users > 0;
    uint8_t *registers = dlab_alloc(ctx, (size_t)1 << bits, 1);
    numbering seen;
    top t = { .k = 0 };
    dlab_zipf zipf;
    if (registers == NULL || open_numbering(&seen, fmin((double)p->jobs, sets * (double)users), ctx) ||
        (ranked && open_top(&t, p, ctx)) || dlab_zipf_init(&zipf, users, p->zipf, &ctx->err))
        return ctx->err.code;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("observability.tsdb.labels"), 0);
    const uint64_t salt = dlab_rng_u64(&rng);
    for (int64_t i = 0; i < p->jobs; i++) {
        const uint64_t user =
            p->zipf > 0 ? (uint64_t)dlab_zipf_draw(&zipf, &rng) : dlab_rng_below(&rng, (uint64_t)users);
        const uint64_t who = dlab_hash_mix(user + salt);
        const uint64_t others = dlab_rng_below(&rng, (uint64_t)sets);
        const uint64_t hash = dlab_hash_mix((r->adds_labels ? user + salt : who) + others);
        const uint8_t rank = (uint8_t)(1 + __builtin_clzll(hash << bits | UINT64_C(1) << (bits - 1)));
        if (rank > registers[hash >> (64 - bits)]) registers[hash >> (64 - bits)] = rank;
        const uint32_t number = number_of(&seen, hash);
        if (dlab_recording(ctx))
            dlab_metric_store_show_request(r, i, number, (dlab_metric_store_label_set){ user, others });
        if (ranked) count_user(&t, number_of(&t.users, who));
        if (i % 64 == 0 && dlab_step(ctx, 16)) return ctx->err.code;
    }
    r->m->seen_label_sets = seen.count;
    r->m->hll_label_sets = hll_estimate(registers, (size_t)1 << bits);
    r->m->hll_error = r->m->hll_label_sets / seen.count - 1;
    r->m->top_k_recall = r->m->top_k_share = NAN;
    if (ranked) check_top(r, &t);
    return DLAB_OK;
}

/* Sorting ids. See id_generator.h. A merge sort takes linear time for keys that are nearly in order, and one
 * pass of a counting sort brings the ids of any scheme that far. */
#include <string.h>

#include "models/clocks/id_generator/id_generator.h"
#include "engine/containers/sort.h"

enum { RUN = 8 };            /* keys that are sorted by insertion */
enum { FIELDS_MAX = 4 };     /* of a digest */
enum { BUCKETS_PER_ID = 2 }; /* at most */
enum { POLL_IDS = 1 << 16 };

static inline bool precedes(const dlab_id_key *a, const dlab_id_key *b)
{
    const dlab_u128 x = (dlab_u128)a->high << 64 | a->low, y = (dlab_u128)b->high << 64 | b->low;
    return __builtin_expect(x == y, 0) ? a->index < b->index : x < y;
}

DLAB_DEFINE_SORT(key_sort, dlab_id_key, precedes);

/* Bottom up, so that each merge charges its steps. */
int dlab_id_sort(dlab_id_key *keys, dlab_id_key *aside, size_t count, dlab_ctx *ctx)
{
    for (size_t from = 0; from < count; from += RUN)
        key_sort_insert(keys + from, count - from < RUN ? count - from : RUN);
    for (size_t width = RUN; width < count; width *= 2)
        for (size_t from = 0; from + width < count; from += 2 * width) {
            const size_t end = from + 2 * width < count ? 2 * width : count - from;
            if (dlab_step(ctx, end / 64)) return ctx->err.code;
            if (precedes(&keys[from + width], &keys[from + width - 1]))
                key_sort_merge(keys + from, width, end, aside);
        }
    return DLAB_OK;
}

/* Neighbouring bits in one half of an id. */
typedef struct field {
    size_t half;       /* its offset in the id */
    unsigned rotation; /* to the left, which brings the bits to their place in the digest */
    uint64_t mask;     /* of that place */
} field;

/* The leading bits in which the ids differ, 63 at most; returns the number of fields. */
static int varying_fields(const dlab_issued *ids, size_t count, field fields[FIELDS_MAX])
{
    uint64_t varies[2] = { 0, 0 };
    for (size_t i = 0; i < count; i++) {
        varies[0] |= ids[i].id.high ^ ids[0].id.high;
        varies[1] |= ids[i].id.low ^ ids[0].id.low;
    }
    int found = 0, bits_left = 63;
    for (int half = 0; half < 2; half++)
        for (int bit = 64; bit > 0 && bits_left > 0 && found < FIELDS_MAX; bit--) {
            const int top = bit;
            for (; bit > 0 && bits_left > 0 && (varies[half] >> (bit - 1) & 1); bit--) bits_left--;
            if (bit == top) continue;
            fields[found++] =
                (field){ half == 0 ? offsetof(dlab_id, high) : offsetof(dlab_id, low),
                         (unsigned)(bits_left - bit) % 64, ((UINT64_C(1) << (top - bit)) - 1) << bits_left };
        }
    return found;
}

/* A digest is the varying bits of an id side by side, so it never falls as the id grows. */
static inline uint64_t digest_of(const dlab_id *id, const field *fields, int count)
{
    uint64_t digest = 0, half;
    for (const field *f = fields; f < fields + count; f++) {
        memcpy(&half, (const char *)id + f->half, sizeof half);
        digest |= (half << f->rotation | half >> -f->rotation % 64) & f->mask;
    }
    return digest;
}

/* The passes of the counting sort cost no steps, but with millions of ids they must let a run be stopped.
 * That is why they do not use DLAB_DEFINE_COUNTING_SORT. */
static bool is_stopped(dlab_ctx *ctx, size_t i) { return (i + 1) % POLL_IDS == 0 && dlab_step_slow(ctx); }

const dlab_id_key *dlab_id_generator_sorted(const dlab_issued *ids, size_t count, dlab_ctx *ctx)
{
    dlab_id_key *keys = dlab_arena_take(&ctx->arena, count, sizeof *keys, &ctx->err);
    void *aside = dlab_arena_take(&ctx->arena, count, sizeof *keys, &ctx->err);
    if (keys == NULL || aside == NULL) return NULL;
    field fields[FIELDS_MAX];
    const int field_count = varying_fields(ids, count, fields);
    uint64_t *digests = aside, least = UINT64_MAX, most = 0; /* aside is free until the merges */
    for (size_t i = 0; i < count; i++) {
        digests[i] = digest_of(&ids[i].id, fields, field_count);
        if (digests[i] < least) least = digests[i];
        if (digests[i] > most) most = digests[i];
    }
    int shift = field_count > 0 ? __builtin_ctzll(fields[field_count - 1].mask) : 0;
    while ((most - least) >> shift >= (uint64_t)count * BUCKETS_PER_ID) shift++;
    const size_t buckets = (size_t)((most - least) >> shift) + 1;
    uint32_t *next = (void *)(digests + count); /* 8 + 4 * (2 + 1) bytes are less than a key */
    memset(next, 0, (buckets + 1) * sizeof *next);
    for (size_t i = 0; i < count; i++) {
        if (is_stopped(ctx, i)) return NULL;
        next[((digests[i] - least) >> shift) + 1]++;
    }
    for (size_t bucket = 0; bucket < buckets; bucket++) next[bucket + 1] += next[bucket];
    for (size_t i = 0; i < count; i++) {
        if (is_stopped(ctx, i)) return NULL;
        keys[next[(digests[i] - least) >> shift]++] = (dlab_id_key){ ids[i].id.high, ids[i].id.low, i };
    }
    return dlab_id_sort(keys, aside, count, ctx) ? NULL : keys;
}

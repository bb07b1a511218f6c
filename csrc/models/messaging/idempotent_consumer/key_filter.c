/* Bloom and cuckoo filters. See key_filter.h. */
#include "models/messaging/idempotent_consumer/key_filter.h"

#include <distlab/real.h>

#include "engine/containers/index.h"

enum { SLOTS = 4, KICKS_MAX = 500 };
static const double OCCUPANCY = 0.95;

static uint64_t hash(uint64_t key, uint64_t k)
{
    return dlab_hash_mix(dlab_hash_mix(key) + (k + 1) * UINT64_C(0x9e3779b97f4a7c15));
}

dlab_key_filter dlab_key_filter_shape(bool cuckoo, double keys, double error)
{
    const double ln2 = dlab_log(2), halvings = -dlab_log(error) / ln2;
    if (!cuckoo) {
        const uint64_t bits = (uint64_t)ceil(keys * halvings / ln2);
        return (dlab_key_filter){ .bits = bits, .hashes = (uint64_t)round(halvings), .words = bits / 64 + 1 };
    }
    /* A lookup compares 2^3 fingerprints. Zero marks an empty slot. */
    const uint64_t width = (uint64_t)ceil(halvings) + 3, buckets = (uint64_t)ceil(keys / (SLOTS * OCCUPANCY));
    return (dlab_key_filter){ .bits = buckets * SLOTS * width,
                              .buckets = buckets,
                              .fingerprints = (UINT64_C(1) << width) - 1,
                              .words = buckets * SLOTS };
}

/* The other bucket of a fingerprint. Unlike the usual XOR, subtraction works for any number of buckets. */
static uint64_t other(const dlab_key_filter *f, uint64_t bucket, uint64_t fingerprint)
{
    return (hash(fingerprint, 0) % f->buckets + f->buckets - bucket) % f->buckets;
}

static uint64_t *find(const dlab_key_filter *f, uint64_t bucket, uint64_t fingerprint, uint64_t wanted)
{
    uint64_t *first = f->cells + SLOTS * bucket, *second = f->cells + SLOTS * other(f, bucket, fingerprint);
    for (int i = 0; i < SLOTS; i++) {
        if (first[i] == wanted) return first + i;
        if (second[i] == wanted) return second + i;
    }
    return NULL;
}

bool dlab_key_filter_has(const dlab_key_filter *f, uint64_t key)
{
    if (f->buckets > 0) {
        const uint64_t fingerprint = 1 + hash(key, 1) % f->fingerprints;
        return find(f, hash(key, 0) % f->buckets, fingerprint, fingerprint) != NULL;
    }
    for (uint64_t k = 0; k < f->hashes; k++) {
        const uint64_t bit = hash(key, k) % f->bits;
        if (!(f->cells[bit / 64] >> bit % 64 & 1)) return false;
    }
    return true;
}

static bool add_fingerprint(dlab_key_filter *f, uint64_t key)
{
    uint64_t bucket = hash(key, 0) % f->buckets, fingerprint = 1 + hash(key, 1) % f->fingerprints;
    for (uint64_t kick = 0; kick < KICKS_MAX; kick++) {
        uint64_t *slot = find(f, bucket, fingerprint, 0);
        if (slot == NULL) slot = f->cells + SLOTS * bucket + hash(key, 2 + kick) % SLOTS;
        const uint64_t evicted = *slot;
        *slot = fingerprint;
        if (evicted == 0) return true;
        fingerprint = evicted;
        bucket = other(f, bucket, fingerprint);
    }
    return false;
}

bool dlab_key_filter_add(dlab_key_filter *f, uint64_t key)
{
    if (f->buckets > 0) return add_fingerprint(f, key);
    for (uint64_t k = 0; k < f->hashes; k++) {
        const uint64_t bit = hash(key, k) % f->bits;
        f->cells[bit / 64] |= UINT64_C(1) << bit % 64;
    }
    return true;
}

double dlab_key_filter_error(const dlab_key_filter *f, double keys)
{
    const double k = (double)f->hashes;
    if (f->buckets == 0) return dlab_pow(1 - dlab_exp(-k * keys / (double)f->bits), k);
    /* Each key that was absent before it was added occupies its own pair of buckets and fingerprint. */
    return keys > OCCUPANCY * (double)f->words ? NAN
                                               : 2 * keys / ((double)f->buckets * (double)f->fingerprints);
}

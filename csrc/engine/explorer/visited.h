/* The set of states seen: a fingerprint of 8 bytes for each, no keys, no pointers.
 *
 * Open addressing with linear probing. The place of a fingerprint is fingerprint * capacity / 2^64, so any
 * capacity will do: the table grows by two fifths, never to double its size, and a growing table is read and
 * written from front to back. Several threads may insert at the same time; one thread alone makes it grow. */
#ifndef DISTLAB_EXPLORER_VISITED_H
#define DISTLAB_EXPLORER_VISITED_H
#include <stdatomic.h>
#include <string.h>

#include <distlab/histogram.h>
#include <distlab/machine.h>

typedef struct dlab_visited {
    _Atomic uint64_t *slots;
    uint64_t capacity;
} dlab_visited;

int dlab_visited_open(dlab_visited *v, uint64_t capacity, dlab_memory *memory, dlab_error *err);
void dlab_visited_close(dlab_visited *v, dlab_memory *memory);

/* Copy the slots first .. end - 1 into a larger set. Several threads can each copy a range. */
void dlab_visited_fill(dlab_visited *to, const dlab_visited *from, uint64_t first, uint64_t end);

/* Grow the set once if `count` states reach its limit. No other thread may use it meanwhile. */
int dlab_visited_reserve(dlab_visited *v, uint64_t count, dlab_memory *memory, dlab_error *err);

/* The number of states that fit. The table is at most four fifths full. */
static inline uint64_t dlab_visited_limit(const dlab_visited *v) { return v->capacity / 5 * 4; }
static inline uint64_t dlab_visited_next(const dlab_visited *v) { return v->capacity / 5 * 7; }

static inline uint64_t dlab_visited_home(const dlab_visited *v, uint64_t fingerprint)
{
    return (uint64_t)(((dlab_u128)fingerprint * v->capacity) >> 64);
}
static inline void dlab_visited_prefetch(const dlab_visited *v, uint64_t fingerprint)
{
    __builtin_prefetch((const void *)&v->slots[dlab_visited_home(v, fingerprint)], 1);
}

/* Insert a fingerprint, which must not be 0. Returns true if it is new. */
static inline bool dlab_visited_insert(dlab_visited *v, uint64_t fingerprint)
{
    for (uint64_t i = dlab_visited_home(v, fingerprint);; i = i + 1 == v->capacity ? 0 : i + 1) {
        uint64_t there = atomic_load_explicit(&v->slots[i], memory_order_relaxed);
        if (there == fingerprint) return false;
        if (there != 0) continue;
        if (atomic_compare_exchange_strong_explicit(&v->slots[i], &there, fingerprint, memory_order_relaxed,
                                                    memory_order_relaxed))
            return true;
        if (there == fingerprint) return false;
    }
}

/* Each step is a bijection of 64 bits: two states of at most 8 bytes never share a fingerprint. */
static inline uint64_t dlab_fingerprint_mix(uint64_t x)
{
    x ^= x >> 32;
    x *= UINT64_C(0xd6e8feb86659fd93);
    return x ^ (x >> 29);
}

/* The fingerprint of the bytes of a state, which is never 0. */
static inline uint64_t dlab_fingerprint64(const void *bytes, size_t size)
{
    const unsigned char *at = bytes;
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15) * size, word;
    for (; size >= sizeof word; at += sizeof word, size -= sizeof word) {
        memcpy(&word, at, sizeof word);
        hash = dlab_fingerprint_mix(hash ^ word) + UINT64_C(0x632be59bd9b4e019);
    }
    if (size > 0) {
        word = 0;
        memcpy(&word, at, size);
        hash = dlab_fingerprint_mix(hash ^ word);
    }
    hash = dlab_fingerprint_mix(hash * UINT64_C(0xff51afd7ed558ccd));
    return hash == 0 ? 1 : hash;
}

#endif

/* Hash indexes with open addressing and linear probing. The caller keeps an array of slots whose capacity is
 * a power of two, and grows it before it is full. A slot is whatever suits: a row number plus one, a key with
 * its value, or a pointer. */
#ifndef DISTLAB_CONTAINERS_INDEX_H
#define DISTLAB_CONTAINERS_INDEX_H
#include <stddef.h>
#include <stdint.h>

#include <distlab/memory.h>

#include "engine/containers/template.h"

/* A bijection of 64-bit words that spreads every bit. */
static inline uint64_t dlab_hash_mix(uint64_t x)
{
    x = (x ^ (x >> 32)) * UINT64_C(0xd6e8feb86659fd93);
    x = (x ^ (x >> 32)) * UINT64_C(0xd6e8feb86659fd93);
    return x ^ (x >> 32);
}

/* As `is_used`, for slots that are numbers or pointers. */
#define DLAB_NONZERO(slot) (*(slot) != 0)

/* The owner is a pointer of type `owner_type`, through which the operations reach the rows; it may be NULL.
 *   is_used(const type *slot)                 false for a slot of zero bytes
 *   matches(owner, const type *slot, key)     the used slot belongs to this key
 *   hash_of(owner, const type *slot)          the hash of the used slot's key
 * It defines these functions:
 *   name_find(owner, slots, capacity, hash, key)     the slot of the key, or the unused one where it belongs
 *   name_vacancy(slots, capacity, hash)              the unused slot for a key that is known to be absent
 *   name_remove(owner, slots, capacity, slot)        frees a slot; other entries may move
 *   name_rehash(owner, old, old_capacity, slots, capacity)   copies all entries to a zeroed array
 *   name_resize(owner, slots, old_capacity, capacity, memory, err)
 *       returns a new array with the same entries and frees the old one; after an error it returns NULL and
 *       frees nothing */
#define DLAB_DEFINE_INDEX(name, type, owner_type, key_type, is_used, matches, hash_of)                    \
    DLAB_INLINE type *name##_find(owner_type owner_, type *slots, size_t capacity, uint64_t hash,         \
                                  key_type key_)                                                          \
    {                                                                                                     \
        size_t at = (size_t)hash & (capacity - 1);                                                        \
        (void)owner_;                                                                                     \
        while (is_used(&slots[at]) && !matches(owner_, &slots[at], key_)) at = (at + 1) & (capacity - 1); \
        return &slots[at];                                                                                \
    }                                                                                                     \
    DLAB_INLINE type *name##_vacancy(type *slots, size_t capacity, uint64_t hash)                         \
    {                                                                                                     \
        size_t at = (size_t)hash & (capacity - 1);                                                        \
        while (is_used(&slots[at])) at = (at + 1) & (capacity - 1);                                       \
        return &slots[at];                                                                                \
    }                                                                                                     \
    DLAB_INLINE void name##_remove(owner_type owner_, type *slots, size_t capacity, type *slot_)          \
    {                                                                                                     \
        const size_t mask = capacity - 1;                                                                 \
        size_t hole_ = (size_t)(slot_ - slots);                                                           \
        (void)owner_;                                                                                     \
        for (size_t at = (hole_ + 1) & mask; is_used(&slots[at]); at = (at + 1) & mask) {                 \
            if (((at - (size_t)hash_of(owner_, &slots[at])) & mask) < ((at - hole_) & mask)) continue;    \
            slots[hole_] = slots[at];                                                                     \
            hole_ = at;                                                                                   \
        }                                                                                                 \
        __builtin_memset(&slots[hole_], 0, sizeof *slots);                                                \
    }                                                                                                     \
    DLAB_INLINE void name##_rehash(owner_type owner_, type *old, size_t old_capacity, type *slots,        \
                                   size_t capacity)                                                       \
    {                                                                                                     \
        (void)owner_;                                                                                     \
        for (size_t at = 0; at < old_capacity; at++)                                                      \
            if (is_used(&old[at])) *name##_vacancy(slots, capacity, hash_of(owner_, &old[at])) = old[at]; \
    }                                                                                                     \
    DLAB_INLINE type *name##_resize(owner_type owner_, type *old, size_t old_capacity, size_t capacity,   \
                                    dlab_memory *memory, dlab_error *err)                                 \
    {                                                                                                     \
        type *slots = dlab_memory_zeroed(memory, capacity * sizeof *slots, err);                          \
        if (slots == NULL) return NULL;                                                                   \
        name##_rehash(owner_, old, old_capacity, slots, capacity);                                        \
        dlab_memory_free(memory, old, old_capacity * sizeof *old);                                        \
        return slots;                                                                                     \
    }                                                                                                     \
    DLAB_NEEDS_SEMICOLON

#endif

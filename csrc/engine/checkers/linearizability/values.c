/* Interns values in a hash index. The hash covers kind and number, and for a list the hashes of its
 * elements. */
#include <string.h>

#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/checkers/linearizability/plan.h"

enum { TABLE_FIRST = 64 };

static uint64_t hash_list(const dlab_history *h, dlab_value list);

static inline uint64_t hash_value(const dlab_history *h, dlab_value v)
{
    return v.kind == DLAB_VALUE_LIST ? hash_list(h, v)
                                     : dlab_hash_mix((uint64_t)v.number + ((uint64_t)v.kind << 60));
}

static uint64_t hash_list(const dlab_history *h, dlab_value list)
{
    uint64_t sum = list.count;
    const dlab_value *elements = dlab_history_elements(h, list);
    for (uint32_t i = 0; i < list.count; i++) sum = dlab_hash_mix(sum ^ hash_value(h, elements[i]));
    return sum + 1;
}

typedef struct hashed_value {
    dlab_value value;
    uint32_t hash;
} hashed_value;

static inline uint32_t hash_of(const dlab_value_ids *ids, const uint32_t *slot)
{
    return ids->hashes[*slot - 1];
}

static inline bool holds(const dlab_value_ids *ids, const uint32_t *slot, const hashed_value *key)
{
    return hash_of(ids, slot) == key->hash &&
           dlab_value_same(ids->history, ids->values.rows[*slot - 1], key->value);
}

DLAB_DEFINE_INDEX(value_index, uint32_t, const dlab_value_ids *, const hashed_value *, DLAB_NONZERO, holds,
                  hash_of);

static __attribute__((noinline)) bool grow(dlab_value_ids *ids, dlab_error *err)
{
    const uint32_t count = ids->slot_count == 0 ? TABLE_FIRST : 4 * ids->slot_count;
    uint32_t *slots = dlab_memory_realloc(ids->memory, NULL, 0, count * sizeof *slots, err);
    if (slots == NULL) return false;
    uint32_t *hashes = dlab_memory_realloc(ids->memory, ids->hashes, ids->hash_capacity * sizeof *hashes,
                                           count / 2 * sizeof *hashes, err);
    if (hashes == NULL) {
        dlab_memory_free(ids->memory, slots, count * sizeof *slots);
        return false;
    }
    ids->hashes = hashes;
    ids->hash_capacity = count / 2;
    memset(slots, 0, count * sizeof *slots);
    for (uint32_t id = 0; id < ids->values.count; id++)
        *value_index_vacancy(slots, count, hashes[id]) = id + 1;
    dlab_memory_free(ids->memory, ids->slots, ids->slot_count * sizeof *slots);
    ids->slots = slots;
    ids->slot_count = count;
    return true;
}

uint32_t dlab_value_id(dlab_value_ids *ids, dlab_value value, dlab_error *err)
{
    if (2 * (ids->values.count + 1) > ids->slot_count && !grow(ids, err)) return DLAB_NONE;
    const uint32_t hash = (uint32_t)(hash_value(ids->history, value) >> 16);
    uint32_t *slot = value_index_find(ids, ids->slots, ids->slot_count, hash, &(hashed_value){ value, hash });
    if (*slot != 0) return *slot - 1;
    const uint32_t id = (uint32_t)ids->values.count;
    if (dlab_rows_push(&ids->values, ids->memory, err, value)) return DLAB_NONE;
    ids->hashes[id] = hash;
    *slot = id + 1;
    return id;
}

void dlab_value_ids_close(dlab_value_ids *ids)
{
    dlab_rows_free(&ids->values, ids->memory);
    dlab_memory_free(ids->memory, ids->slots, ids->slot_count * sizeof *ids->slots);
    dlab_memory_free(ids->memory, ids->hashes, ids->hash_capacity * sizeof *ids->hashes);
}

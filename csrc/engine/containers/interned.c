/* See interned.h. */
#include "engine/containers/interned.h"

#include <string.h>

#include "engine/containers/index.h"

enum { FIRST_STRING_SLOTS = 16, STRINGS_MAX = 1 << 28 };

dlab_byte_string dlab_interned_at(const dlab_interned *set, size_t number)
{
    if (number == 0) return (dlab_byte_string){ "", 0 };
    const size_t begin = number > 1 ? set->ends.rows[number - 2] : 0;
    return (dlab_byte_string){ set->bytes.rows + begin, set->ends.rows[number - 1] - begin };
}

static uint64_t hash_string(dlab_byte_string string)
{
    uint64_t hash = string.size;
    size_t at = 0;
    for (uint64_t word; at + sizeof word <= string.size; at += sizeof word) {
        memcpy(&word, string.bytes + at, sizeof word);
        hash = dlab_hash_mix(hash ^ word);
    }
    for (; at < string.size; at++) hash = hash * 257 + (unsigned char)string.bytes[at];
    return dlab_hash_mix(hash);
}

static bool holds_string(const dlab_interned *set, const uint32_t *slot, dlab_byte_string string)
{
    const dlab_byte_string held = dlab_interned_at(set, *slot);
    return held.size == string.size && memcmp(held.bytes, string.bytes, string.size) == 0;
}

static uint64_t hash_held_string(const dlab_interned *set, const uint32_t *slot)
{
    return hash_string(dlab_interned_at(set, *slot));
}

DLAB_DEFINE_INDEX(strings, uint32_t, const dlab_interned *, dlab_byte_string, DLAB_NONZERO, holds_string,
                  hash_held_string);

/* Keep the index at most half full, also with one more string. */
static int reserve_string_slot(dlab_interned *set, dlab_memory *memory, dlab_error *err)
{
    if (2 * (set->ends.count + 1) <= set->capacity) return DLAB_OK;
    if (set->ends.count >= STRINGS_MAX)
        return dlab_fail(err, DLAB_ELIMIT, "there are more than %d distinct texts", STRINGS_MAX);
    const size_t capacity = set->capacity > 0 ? 2 * set->capacity : FIRST_STRING_SLOTS;
    uint32_t *slots = strings_resize(set, set->slots, set->capacity, capacity, memory, err);
    if (slots == NULL) return err->code;
    set->slots = slots;
    set->capacity = capacity;
    return DLAB_OK;
}

int dlab_interned_add(dlab_interned *set, dlab_byte_string string, uint32_t *number, dlab_memory *memory,
                      dlab_error *err)
{
    *number = 0;
    if (string.size == 0) return DLAB_OK;
    if (reserve_string_slot(set, memory, err)) return err->code;
    uint32_t *slot = strings_find(set, set->slots, set->capacity, hash_string(string), string);
    if (*slot == 0) {
        if (dlab_rows_reserve(&set->bytes, string.size, memory, err) ||
            dlab_rows_push(&set->ends, memory, err, set->bytes.count + string.size))
            return err->code;
        memcpy(set->bytes.rows + set->bytes.count, string.bytes, string.size);
        set->bytes.count += string.size;
        *slot = (uint32_t)set->ends.count;
    }
    *number = *slot;
    return DLAB_OK;
}

void dlab_interned_free(dlab_interned *set, dlab_memory *memory)
{
    dlab_rows_free(&set->bytes, memory);
    dlab_rows_free(&set->ends, memory);
    dlab_memory_free(memory, set->slots, set->capacity * sizeof *set->slots);
    *set = (dlab_interned){ .slots = NULL };
}

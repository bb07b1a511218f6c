/* Interned vectors of words: one long array of words, a row for each vector, and a hash index of ids. */
#include "engine/base/words.h"

#include <stdbool.h>
#include <string.h>

enum { TABLE_FIRST = 64 };

typedef struct span {
    uint64_t start;
    uint32_t count, hash;
} span;

static const span *spans_of(const dlab_words *set) { return DLAB_ROWS_OF(const span, set->spans); }
static const uint32_t *words_of(const dlab_words *set) { return DLAB_ROWS_OF(const uint32_t, set->words); }

/* The key of the index. */
typedef struct wanted_words {
    const uint32_t *words;
    uint32_t count, hash;
} wanted_words;

static inline bool slot_matches(const dlab_words *set, const uint32_t *slot, wanted_words wanted)
{
    const span *s = &spans_of(set)[*slot - 1];
    if (s->hash != wanted.hash || s->count != wanted.count) return false;
    return s->count == 0 || memcmp(words_of(set) + s->start, wanted.words, s->count * sizeof(uint32_t)) == 0;
}

static inline uint64_t slot_hash(const dlab_words *set, const uint32_t *slot)
{
    return spans_of(set)[*slot - 1].hash;
}

DLAB_DEFINE_INDEX(words_index, uint32_t, const dlab_words *, wanted_words, DLAB_NONZERO, slot_matches,
                  slot_hash);

void dlab_words_open(dlab_words *set, dlab_memory *memory)
{
    *set = (dlab_words){ .memory = memory,
                         .words = { .row_size = sizeof(uint32_t) },
                         .spans = { .row_size = sizeof(span) } };
}

void dlab_words_close(dlab_words *set)
{
    dlab_buffer_free(&set->words, set->memory);
    dlab_buffer_free(&set->spans, set->memory);
    dlab_memory_free(set->memory, set->slots, set->slot_count * sizeof *set->slots);
    set->slots = NULL;
    set->slot_count = 0;
}

const uint32_t *dlab_words_at(const dlab_words *set, uint32_t id, uint32_t *count)
{
    const span *s = &spans_of(set)[id];
    static const uint32_t nothing[1];
    *count = s->count;
    if (s->count == 0) return nothing;
    return words_of(set) + s->start;
}

static bool grow(dlab_words *set, dlab_error *err)
{
    const uint32_t count = set->slot_count == 0 ? TABLE_FIRST : 2 * set->slot_count;
    uint32_t *slots = dlab_memory_zeroed(set->memory, count * sizeof *slots, err);

    if (slots == NULL) return false;
    /* In the order of the ids, which reads the spans sequentially. */
    for (uint32_t id = 0; id < set->spans.count; id++)
        *words_index_vacancy(slots, count, spans_of(set)[id].hash) = id + 1;
    dlab_memory_free(set->memory, set->slots, set->slot_count * sizeof *slots);
    set->slots = slots;
    set->slot_count = count;
    return true;
}

static uint32_t hash_words(const uint32_t *words, uint32_t count)
{
    uint64_t h = count;
    for (uint32_t i = 0; i < count; i++) {
        h = (h ^ words[i]) * UINT64_C(0x9e3779b97f4a7c15);
        h ^= h >> 29;
    }
    return (uint32_t)(dlab_hash_mix(h) >> 32);
}

uint32_t dlab_words_intern(dlab_words *set, const uint32_t *words, uint32_t count, dlab_error *err)
{
    if (set->spans.count >= UINT32_MAX / 4) {
        (void)dlab_fail(err, DLAB_ELIMIT, "%zu states are more than a search holds", set->spans.count);
        return UINT32_MAX;
    }
    if (2 * (set->spans.count + 1) > set->slot_count && !grow(set, err)) return UINT32_MAX;
    const uint32_t hash = hash_words(words, count);
    uint32_t *slot =
        words_index_find(set, set->slots, set->slot_count, hash, (wanted_words){ words, count, hash });
    if (*slot != 0) return *slot - 1;

    const span added = { .start = set->words.count, .count = count, .hash = hash };
    if (dlab_buffer_push(&set->words, set->memory, words, count, err)) return UINT32_MAX;
    if (dlab_buffer_push(&set->spans, set->memory, &added, 1, err)) return UINT32_MAX;
    *slot = (uint32_t)set->spans.count;
    return (uint32_t)set->spans.count - 1;
}

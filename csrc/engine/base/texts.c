/* See texts.h. */
#include <string.h>

#include "engine/base/texts.h"
#include "engine/containers/index.h"
#include "engine/containers/rows.h"

enum { TABLE_FIRST = 64 };

typedef struct span {
    uint64_t start;
    uint32_t length, hash;
} span;

static uint32_t hash_text(const char *text, size_t length)
{
    uint64_t h = length, word = 0;
    for (; length >= sizeof word; length -= sizeof word, text += sizeof word) {
        memcpy(&word, text, sizeof word);
        h = dlab_hash_mix(h ^ word);
    }
    word = 0;
    if (length > 0) memcpy(&word, text, length);
    return (uint32_t)(dlab_hash_mix(h ^ word) >> 32);
}

static const span *spans_of(const dlab_texts *t) { return DLAB_ROWS_OF(const span, t->spans); }

/* The key of the index. Its slots hold a text's id plus one. */
typedef struct wanted_text {
    const char *text;
    size_t length;
    uint32_t hash;
} wanted_text;

static inline bool slot_matches(const dlab_texts *t, const uint32_t *slot, wanted_text wanted)
{
    const span *s = &spans_of(t)[*slot - 1];
    if (s->hash != wanted.hash || s->length != wanted.length) return false;
    return wanted.length == 0 || memcmp(t->bytes.rows + s->start, wanted.text, wanted.length) == 0;
}

static inline uint64_t slot_hash(const dlab_texts *t, const uint32_t *slot)
{
    return spans_of(t)[*slot - 1].hash;
}

DLAB_DEFINE_INDEX(text_index, uint32_t, const dlab_texts *, wanted_text, DLAB_NONZERO, slot_matches,
                  slot_hash);

static int grow_table(dlab_texts *t, dlab_memory *memory, dlab_error *err)
{
    const uint32_t count = t->slot_count == 0 ? TABLE_FIRST : 2 * t->slot_count;
    dlab_error why = { 0 };
    uint32_t *slots = text_index_resize(t, t->slots, t->slot_count, count, memory, &why);

    if (slots == NULL) return dlab_fail(err, why.code, "%s", why.text);
    t->slots = slots;
    t->slot_count = count;
    return DLAB_OK;
}

dlab_texts dlab_texts_empty(void)
{
    return (dlab_texts){ .bytes = { .row_size = 1 }, .spans = { .row_size = sizeof(span) } };
}

void dlab_texts_free(dlab_texts *t, dlab_memory *memory)
{
    dlab_buffer_free(&t->bytes, memory);
    dlab_buffer_free(&t->spans, memory);
    dlab_memory_free(memory, t->slots, t->slot_count * sizeof *t->slots);
    *t = dlab_texts_empty();
}

int dlab_texts_intern(dlab_texts *t, const char *text, size_t length, uint32_t *id, dlab_memory *memory,
                      dlab_error *err)
{
    if (2 * (t->spans.count + 1) > t->slot_count && grow_table(t, memory, err))
        return err ? err->code : DLAB_ENOMEM;
    const uint32_t hash = hash_text(text, length);
    uint32_t *slot = text_index_find(t, t->slots, t->slot_count, hash, (wanted_text){ text, length, hash });
    if (*slot != 0) {
        *id = *slot - 1;
        return DLAB_OK;
    }
    const span new = { .start = t->bytes.count, .length = (uint32_t)length, .hash = hash };
    int code = dlab_buffer_push(&t->bytes, memory, text, length, err);
    if (code == DLAB_OK) code = dlab_buffer_push(&t->bytes, memory, "", 1, err);
    if (code == DLAB_OK) code = dlab_buffer_push(&t->spans, memory, &new, 1, err);
    if (code != DLAB_OK) {
        t->bytes.count = (size_t) new.start;
        return code;
    }
    *id = (uint32_t)t->spans.count - 1;
    *slot = *id + 1;
    return DLAB_OK;
}

const char *dlab_texts_at(const dlab_texts *t, uint32_t id, size_t *length)
{
    if (id >= t->spans.count) {
        if (length != NULL) *length = 0;
        return "";
    }
    const span *s = &spans_of(t)[id];
    if (length != NULL) *length = s->length;
    return t->bytes.rows + s->start;
}

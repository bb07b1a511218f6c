/* The index of what lasts in a recording, and its texts. See internal.h. */
#include <string.h>

#include "engine/containers/index.h"
#include "engine/containers/text.h"
#include "engine/scene/internal.h"

enum { SLOTS_FIRST = 1024 };

static inline uint64_t key_hash(entry_key k)
{
    return dlab_hash_mix(dlab_hash_mix((uint64_t)k.name << 36 ^ (uint64_t)k.owner << 4 ^ k.type) ^
                         (uint64_t)k.key);
}

static inline bool slot_matches(const dlab_scene *s, const uint32_t *slot, entry_key k)
{
    const entry_key *is = &s->entries.rows[*slot - 1].is;
    return is->key == k.key && is->type == k.type && is->name == k.name && is->owner == k.owner;
}

static inline uint64_t slot_hash(const dlab_scene *s, const uint32_t *slot)
{
    return key_hash(s->entries.rows[*slot - 1].is);
}

DLAB_DEFINE_INDEX(entry_index, uint32_t, const dlab_scene *, entry_key, DLAB_NONZERO, slot_matches,
                  slot_hash);

entry *dlab_scene_find(dlab_scene *s, entry_key key)
{
    if (s->slot_count == 0) return NULL;
    const uint32_t slot = *entry_index_find(s, s->slots, s->slot_count, key_hash(key), key);
    return slot != 0 ? &s->entries.rows[slot - 1] : NULL;
}

entry *dlab_scene_add(dlab_scene *s, entry_key key)
{
    if (s->err.code != DLAB_OK) return NULL;
    if (2 * (s->used + 1) > s->slot_count) {
        const size_t count = s->slot_count > 0 ? 2 * s->slot_count : SLOTS_FIRST;
        uint32_t *slots = entry_index_resize(s, s->slots, s->slot_count, count, &s->memory, &s->err);
        if (slots == NULL) return NULL;
        s->slots = slots;
        s->slot_count = count;
    }
    const uint32_t number = dlab_pool_take(&s->entries, next, &s->memory, &s->err);
    if (number == DLAB_NO_ROW) return NULL;
    s->entries.rows[number] =
        (entry){ .is = key, .time = INT64_MIN, .text = NO_TEXT, .next = number, .previous = number };
    *entry_index_vacancy(s->slots, s->slot_count, key_hash(key)) = number + 1;
    s->used++;
    return &s->entries.rows[number];
}

void dlab_scene_drop(dlab_scene *s, entry *e)
{
    entry *rows = s->entries.rows;
    rows[e->previous].next = e->next;
    rows[e->next].previous = e->previous;
    entry_index_remove(s, s->slots, s->slot_count,
                       entry_index_find(s, s->slots, s->slot_count, key_hash(e->is), e->is));
    e->is.type = FREE;
    s->used--;
    dlab_pool_give(&s->entries, next, e - rows);
    dlab_unpoison_object(&e->is.type); /* a scan of all entries reads it */
}

void dlab_scene_join(dlab_scene *s, entry_key head, entry *e)
{
    entry *rows = s->entries.rows, *first = dlab_scene_find(s, head);
    e->next = (uint32_t)(first - rows);
    e->previous = first->previous;
    rows[e->previous].next = first->previous = (uint32_t)(e - rows);
}

uint32_t dlab_scene_word(dlab_scene *s, const char *text, size_t length)
{
    uint32_t id = 0;
    recent_word *recent = &s->recent_words[((uintptr_t)text + length) % RECENT];
    if (length > 0 && recent->length == length && memcmp(recent->text, text, length) == 0) return recent->id;
    if (s->err.code == DLAB_OK) (void)dlab_texts_intern(&s->texts, text, length, &id, &s->memory, &s->err);
    if (length > sizeof recent->text) return id;
    recent->id = id;
    recent->length = (uint32_t)length;
    memcpy(recent->text, text, length);
    return id;
}

const char *dlab_scene_format(char *buffer, const char *format, va_list arguments)
{
    if (strchr(format, '%') == NULL) return format;
    if (strcmp(format, "%s") == 0) return va_arg(arguments, const char *);
    dlab_appender to = dlab_appender_of(buffer, TEXT_MAX);
    dlab_append_v(&to, format, arguments);
    return buffer;
}

uint32_t dlab_scene_text(dlab_scene *s, const char *format, va_list arguments)
{
    char buffer[TEXT_MAX];
    const char *text = dlab_scene_format(buffer, format, arguments);
    return dlab_scene_word(s, text, strlen(text));
}

bool dlab_scene_has(dlab_scene *s, uint32_t actor)
{
    uint32_t *recent = &s->recent_actors[actor % RECENT];
    if (actor == DLAB_NOBODY || *recent == actor + 1) return true;
    if (dlab_scene_find(s, (entry_key){ .type = ACTOR, .owner = actor }) == NULL) return false;
    *recent = actor + 1;
    return true;
}

bool dlab_scene_in_order(dlab_scene *s, const entry *e, int64_t time)
{
    if (time >= e->time) return true;
    (void)dlab_fail(&s->err, DLAB_EBROKEN, "the scene records '%s' at %.9f s after %.9f s",
                    dlab_texts_at(&s->texts, e->is.name, NULL), dlab_seconds(time), dlab_seconds(e->time));
    return false;
}

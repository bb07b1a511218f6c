/* See store.h. */
#include "engine/protocol/cluster/store.h"

#include <string.h>

#include "engine/explorer/visited.h"

enum { ANSWERS_FIRST = 1 << 12, SEGMENT_WORDS = 1 << DLAB_SEGMENT_BITS };

static void lock(dlab_store *s)
{
    while (atomic_flag_test_and_set_explicit(&s->writing, memory_order_acquire)) continue;
}
static void unlock(dlab_store *s) { atomic_flag_clear_explicit(&s->writing, memory_order_release); }

static size_t answers_bytes(uint64_t capacity)
{
    return sizeof(dlab_answers) + capacity * sizeof(dlab_answer);
}

static void insert(dlab_answers *t, uint64_t key, uint64_t value)
{
    uint64_t i = key & (t->capacity - 1), there;
    while ((there = atomic_load_explicit(&t->cells[i].key, memory_order_relaxed)) != 0 && there != key)
        i = (i + 1) & (t->capacity - 1);
    if (there == key) return;
    t->count++;
    atomic_store_explicit(&t->cells[i].value, value, memory_order_relaxed);
    atomic_store_explicit(&t->cells[i].key, key, memory_order_release);
}

static int grow(dlab_store *s, uint64_t capacity, dlab_error *err)
{
    dlab_answers *before = atomic_load_explicit(&s->answers, memory_order_relaxed);
    dlab_answers *t = dlab_memory_zeroed(&s->memory, answers_bytes(capacity), err);
    if (t == NULL) return DLAB_ENOMEM;
    t->capacity = capacity;
    t->before = before;
    for (uint64_t i = 0; before != NULL && i < before->capacity; i++) {
        const uint64_t key = atomic_load_explicit(&before->cells[i].key, memory_order_relaxed);
        if (key != 0) insert(t, key, atomic_load_explicit(&before->cells[i].value, memory_order_relaxed));
    }
    atomic_store_explicit(&s->answers, t, memory_order_release);
    return DLAB_OK;
}

int dlab_store_open(dlab_store *s, size_t memory_max, dlab_error *err)
{
    memset(s, 0, sizeof *s);
    s->memory.budget = memory_max;
    atomic_flag_clear(&s->writing);
    return grow(s, ANSWERS_FIRST, err);
}

void dlab_store_close(dlab_store *s)
{
    dlab_answers *t = atomic_load_explicit(&s->answers, memory_order_relaxed);
    while (t != NULL) {
        dlab_answers *before = t->before;
        dlab_memory_free(&s->memory, t, answers_bytes(t->capacity));
        t = before;
    }
    for (uint32_t k = 0; k < s->segment_count; k++)
        dlab_memory_free(&s->memory, atomic_load_explicit(&s->segments[k], memory_order_relaxed),
                         8 * (size_t)SEGMENT_WORDS);
}

static int answer(dlab_store *s, uint64_t key, uint64_t value)
{
    dlab_answers *t = atomic_load_explicit(&s->answers, memory_order_relaxed);
    if (t->count + 1 > t->capacity / 4 * 3 && grow(s, 2 * t->capacity, NULL)) return DLAB_ENOMEM;
    insert(atomic_load_explicit(&s->answers, memory_order_relaxed), key, value);
    return DLAB_OK;
}

int dlab_store_answer(dlab_store *s, uint64_t key, uint64_t value)
{
    lock(s);
    const int code = answer(s, key, value);
    unlock(s);
    return code;
}

/* Allocate this many words and return their number, or 0 if memory runs out. Number 0 is never allocated. */
static uint32_t place(dlab_store *s, uint32_t words)
{
    if (s->segment_count == 0 || s->used + words > SEGMENT_WORDS) {
        unsigned char *segment = s->segment_count < DLAB_SEGMENTS_MAX
                                     ? dlab_memory_zeroed(&s->memory, 8 * (size_t)SEGMENT_WORDS, NULL)
                                     : NULL;
        if (segment == NULL) return 0;
        s->used = s->segment_count == 0;
        atomic_store_explicit(&s->segments[s->segment_count++], segment, memory_order_relaxed);
    }
    const uint32_t number = (s->segment_count - 1) << DLAB_SEGMENT_BITS | s->used;
    s->used += words;
    return number;
}

/* Intern bytes under the lock. If other bytes have the same fingerprint, the next key is tried. */
static uint32_t keep(dlab_store *s, const void *bytes, size_t size, uint64_t key)
{
    const uint32_t words = (uint32_t)((size + 7) / 8);
    uint64_t there;
    for (; dlab_store_knows(s, key, &there); key++)
        if (there >> 32 == size && memcmp(dlab_store_at(s, (uint32_t)there), bytes, size) == 0)
            return (uint32_t)there;
    const uint32_t number = words < SEGMENT_WORDS ? place(s, words) : 0;
    if (number == 0) return 0;
    memcpy((unsigned char *)(uintptr_t)dlab_store_at(s, number), bytes, size);
    return answer(s, key, (uint64_t)size << 32 | number) == DLAB_OK ? number : 0;
}

uint32_t dlab_store_keep(dlab_store *s, const void *bytes, size_t size)
{
    const uint64_t key = dlab_fingerprint64(bytes, size);
    lock(s);
    const uint32_t number = keep(s, bytes, size, key);
    unlock(s);
    return number;
}

/* Interned vectors of 32-bit words: equal vectors get equal ids, counted from 0. A checker uses them to turn
 * a state (the contents of a queue, the values of registers, the positions of processes) into one number. */
#ifndef DISTLAB_BASE_WORDS_H
#define DISTLAB_BASE_WORDS_H
#include <stddef.h>
#include <stdint.h>

#include <distlab/memory.h>

#include "engine/containers/index.h"
#include "engine/containers/rows.h"

/* The size of this struct is part of the linearizability checker's result peak_memory, so its buffers cannot
 * become the smaller DLAB_TYPED_ROWS. */
typedef struct dlab_words {
    dlab_memory *memory;
    dlab_buffer words; /* uint32_t: all vectors, one after the other */
    dlab_buffer spans; /* for each vector: its start, length and hash */
    uint32_t *slots;   /* the hash index: a vector's id plus one */
    uint32_t slot_count;
} dlab_words;

void dlab_words_open(dlab_words *set, dlab_memory *memory);
void dlab_words_close(dlab_words *set);

/* The id of a vector, which is added if it is new; UINT32_MAX with the error set. `words` must not point into
 * the set. */
uint32_t dlab_words_intern(dlab_words *set, const uint32_t *words, uint32_t count, dlab_error *err);

/* The vector of an id; valid until the next intern. */
const uint32_t *dlab_words_at(const dlab_words *set, uint32_t id, uint32_t *count);

#endif

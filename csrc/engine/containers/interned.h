/* A set of byte strings, which are numbered in the order of their arrival. The empty string is number 0. */
#ifndef DISTLAB_CONTAINERS_INTERNED_H
#define DISTLAB_CONTAINERS_INTERNED_H
#include "engine/containers/rows.h"

typedef struct dlab_byte_string {
    const char *bytes; /* not aligned, and not terminated */
    size_t size;
} dlab_byte_string;

/* A zeroed set holds only the empty string. */
typedef struct dlab_interned {
    DLAB_TYPED_ROWS(char) bytes;
    DLAB_TYPED_ROWS(size_t) ends; /* of the strings from number 1 on */
    uint32_t *slots;              /* a hash index of their numbers */
    size_t capacity;
} dlab_interned;

/* Find the number of a string, and add a copy of the string if it is new. */
int dlab_interned_add(dlab_interned *set, dlab_byte_string string, uint32_t *number, dlab_memory *memory,
                      dlab_error *err);

/* The string with this number. It is valid until another one is added. */
dlab_byte_string dlab_interned_at(const dlab_interned *set, size_t number);

/* Release the memory; the set is as if zeroed. */
void dlab_interned_free(dlab_interned *set, dlab_memory *memory);

#endif

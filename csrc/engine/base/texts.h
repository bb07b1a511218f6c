/* Interned texts: each is stored once and found by its content in a hash index, so equal texts have equal
 * ids. Ids count from 0. The struct is in <distlab/history.h>, because a history contains one. */
#ifndef DISTLAB_BASE_TEXTS_H
#define DISTLAB_BASE_TEXTS_H
#include <distlab/history.h>

dlab_texts dlab_texts_empty(void);
void dlab_texts_free(dlab_texts *t, dlab_memory *memory);

/* The id of a text of fewer than 2^31 bytes, which is added if it is new. */
int dlab_texts_intern(dlab_texts *t, const char *text, size_t length, uint32_t *id, dlab_memory *memory,
                      dlab_error *err);

/* A text, ended by a NUL; an empty one if there is no such id. `length` may be NULL. */
const char *dlab_texts_at(const dlab_texts *t, uint32_t id, size_t *length);

#endif

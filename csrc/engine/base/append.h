/* One more row of a buffer, to be filled in place: for loops that add many small rows. */
#ifndef DISTLAB_BASE_APPEND_H
#define DISTLAB_BASE_APPEND_H
#include <distlab/memory.h>

/* The new last row, which holds anything; NULL with the error set. */
static inline void *dlab_buffer_append(dlab_buffer *buffer, dlab_memory *memory, dlab_error *err)
{
    if (__builtin_expect(buffer->count < buffer->capacity, 1)) buffer->count++;
    else if (dlab_buffer_push(buffer, memory, NULL, 1, err)) return NULL;
    return buffer->rows + (buffer->count - 1) * buffer->row_size;
}

#endif

/* Growing arrays of one type. DLAB_TYPED_ROWS(job) jobs = { 0 } is empty, and jobs.rows[k] is a job. The
 * macros take a pointer to it, which they evaluate more than once. Rows move when the array grows.
 *
 * The untyped dlab_buffer of <distlab/memory.h> is for public functions and rows whose size is known only at
 * run time. Both grow by the same rule. */
#ifndef DISTLAB_CONTAINERS_ROWS_H
#define DISTLAB_CONTAINERS_ROWS_H
#include <distlab/memory.h>

#include "engine/base/spaced.h"

#define DLAB_TYPED_ROWS(type)   \
    struct {                    \
        type *rows;             \
        size_t count, capacity; \
    }

/* Make space for `more` rows behind the last one. The result is an error code. */
#define dlab_rows_reserve(array, more, memory, err)                                          \
    __extension__({                                                                          \
        const size_t more_ = (more);                                                         \
        int code_ = DLAB_OK;                                                                 \
        if (__builtin_expect(more_ > (array)->capacity - (array)->count, 0)) {               \
            dlab_buffer grown_ = { (char *)(array)->rows, (array)->count, (array)->capacity, \
                                   sizeof *(array)->rows };                                  \
            code_ = dlab_buffer_reserve(&grown_, memory, more_, err);                        \
            (array)->rows = (void *)grown_.rows;                                             \
            (array)->capacity = grown_.capacity;                                             \
        }                                                                                    \
        code_;                                                                               \
    })

/* A new last row, which holds anything until it is filled; NULL with the error set. */
#define dlab_rows_append(array, memory, err) \
    (dlab_rows_reserve(array, 1, memory, err) ? NULL : &(array)->rows[(array)->count++])

/* Append a value, which may be a compound literal or one of the rows. The result is an error code. */
#define dlab_rows_push(array, memory, err, ...)                       \
    __extension__({                                                   \
        const __typeof__(*(array)->rows) row_ = __VA_ARGS__;          \
        const int failed_ = dlab_rows_reserve(array, 1, memory, err); \
        if (!failed_) (array)->rows[(array)->count++] = row_;         \
        failed_;                                                      \
    })

/* Append `number` rows of zero bytes. The result is an error code. */
#define dlab_rows_extend(array, number, memory, err)                                              \
    __extension__({                                                                               \
        const size_t number_ = (number);                                                          \
        const int failed_ = dlab_rows_reserve(array, number_, memory, err);                       \
        if (!failed_ && number_ > 0) {                                                            \
            __builtin_memset((array)->rows + (array)->count, 0, number_ * sizeof *(array)->rows); \
            (array)->count += number_;                                                            \
        }                                                                                         \
        failed_;                                                                                  \
    })

/* Give the memory back; the array is empty again. */
#define dlab_rows_free(array, memory)                                                       \
    do {                                                                                    \
        dlab_memory_free(memory, (array)->rows, (array)->capacity * sizeof *(array)->rows); \
        (array)->rows = NULL;                                                               \
        (array)->count = (array)->capacity = 0;                                             \
    } while (0)

/* Copy `count` rows to a new block of an arena, with space for `capacity` rows and zeros behind the copies.
 * The old rows must not be used again, but stay charged until the arena is reset. On failure they stay valid,
 * and the result is NULL, with the error set. */
static inline void *dlab_rows_enlarge(const void *rows, size_t count, size_t capacity, size_t row_size,
                                      dlab_arena *arena, dlab_error *err)
{
    void *larger = dlab_arena_alloc(arena, capacity, row_size, err);
    if (larger != NULL && count > 0) __builtin_memcpy(larger, rows, count * row_size);
    if (DLAB_POISONING && larger != NULL) dlab_arena_retire(arena, rows, count * row_size);
    return larger;
}

/* The rows of a dlab_buffer as an array of this type. */
#define DLAB_ROWS_OF(type, buffer) ((type *)(void *)(buffer).rows)

/* Make space for `more` rows in a dlab_buffer. If this fails, the buffer does not change. */
int dlab_buffer_reserve(dlab_buffer *buffer, dlab_memory *memory, size_t more, dlab_error *err);

/* A new last row of a dlab_buffer, which holds anything until it is filled; NULL with the error set. */
static inline void *dlab_buffer_append(dlab_buffer *buffer, dlab_memory *memory, dlab_error *err)
{
    if (__builtin_expect(buffer->count < buffer->capacity, 1)) buffer->count++;
    else if (dlab_buffer_push(buffer, memory, NULL, 1, err)) return NULL;
    return buffer->rows + (buffer->count - 1) * buffer->row_size;
}

#endif

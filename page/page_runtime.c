/* Faster WebAssembly versions of functions of the C library and the compiler's runtime. The standard ones are
 * built for size: calloc clears and realloc copies byte by byte, and a 128-bit product takes two calls. */
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/histogram.h>

#include "engine/base/wide.h"

/* The Makefile renames the calls of calloc and realloc in engine/base/memory.c to these. */
void *page_calloc(size_t count, size_t size);
void *page_realloc(void *old, size_t size);

void *page_calloc(size_t count, size_t size)
{
    size_t bytes;
    if (__builtin_mul_overflow(count, size, &bytes)) return NULL;
    void *volatile out = malloc(bytes); /* volatile, or the compiler turns this into calloc */
    return out == NULL ? NULL : memset(out, 0, bytes);
}

/* A block that doubles would move anyway, so it is copied with memcpy. Smaller changes go to realloc, which
 * may stay in place. */
void *page_realloc(void *old, size_t size)
{
    const size_t had = old == NULL ? 0 : malloc_usable_size(old);
    if (had == 0 || size / 2 < had) return realloc(old, size);
    void *const out = malloc(size);
    if (out == NULL) return NULL;
    memcpy(out, old, had);
    free(old);
    return out;
}

/* The compiler calls this for every product of 128 bits. Most are squares of times below four seconds. */
dlab_i128 __multi3(dlab_i128 a, dlab_i128 b);
dlab_i128 __multi3(dlab_i128 a, dlab_i128 b)
{
    const uint64_t x = (uint64_t)a, y = (uint64_t)b;
    uint64_t high = x * (uint64_t)(b >> 64) + (uint64_t)(a >> 64) * y;
    if ((x | y) >> 32 != 0) {
        const uint64_t x0 = (uint32_t)x, x1 = x >> 32, y0 = (uint32_t)y, y1 = y >> 32;
        const volatile uint64_t first = x1 * y0 + (x0 * y0 >> 32); /* volatile prevents a recursive call */
        const uint64_t second = x0 * y1 + (uint32_t)first;
        high += x1 * y1 + (first >> 32) + (second >> 32);
    }
    return (dlab_i128)((dlab_u128)high << 64 | x * y);
}

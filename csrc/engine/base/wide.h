/* Integers of 128 bits: for exact sums, where order does not matter and nothing is lost to rounding, and for
 * division by multiplication. */
#ifndef DISTLAB_BASE_WIDE_H
#define DISTLAB_BASE_WIDE_H
#include <stdint.h>

__extension__ typedef __int128 dlab_i128;

/* A positive number that a loop divides by. Many processors take ten times as long for a division as for a
 * product. */
typedef struct dlab_divisor {
    int64_t value;
    uint64_t reciprocal; /* (2^64 - 1) / value, rounded down */
} dlab_divisor;

static inline dlab_divisor dlab_divisor_of(int64_t value)
{
    return (dlab_divisor){ value, UINT64_MAX / (uint64_t)value };
}

/* x / d.value. The product is the quotient or one less. WebAssembly has no quick product of this width. */
static inline int64_t dlab_quotient(int64_t x, dlab_divisor d)
{
    if (sizeof(void *) < 8 || __builtin_expect(x < 0, 0)) return x / d.value;
    const int64_t low = (int64_t)(__extension__(unsigned __int128)(uint64_t) x * d.reciprocal >> 64);
    return low + (x - low * d.value >= d.value);
}

#endif

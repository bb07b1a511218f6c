/* Vectors of 16 bytes, which need no check at run time: two 64-bit lanes on every platform, and four 32-bit
 * lanes with SSE2, which every x86-64 processor has. */
#ifndef DISTLAB_BASE_LANES_TWO_H
#define DISTLAB_BASE_LANES_TWO_H
#include "engine/base/lanes.h"

/* Arithmetic is written with operators. A cast between these types keeps the bits. */
typedef uint64_t dlab_two __attribute__((vector_size(16)));
typedef double dlab_two_reals __attribute__((vector_size(16)));

DLAB_LOOP dlab_two dlab_two_load(const void *from)
{
    dlab_two v;
    memcpy(&v, from, sizeof v);
#ifdef __x86_64__
    __asm__("" : "+x"(v)); /* or gcc repeats the load for each use */
#endif
    return v;
}

DLAB_LOOP void dlab_two_store(void *to, dlab_two v) { memcpy(to, &v, sizeof v); }

#if defined(__x86_64__)
#define DLAB_HALVES 4
#include <emmintrin.h>

typedef uint32_t dlab_halves __attribute__((vector_size(16)));
typedef int32_t dlab_signed_halves __attribute__((vector_size(16)));
typedef float dlab_floats __attribute__((vector_size(16)));

/* The low 32 bits of each lane of a, then those of b. */
DLAB_LOOP dlab_halves dlab_low_halves(dlab_two a, dlab_two b)
{
    return (dlab_halves)_mm_shuffle_ps((__m128)a, (__m128)b, 0x88);
}

/* The square of the low 32 bits of each lane. */
DLAB_LOOP dlab_two dlab_two_square(dlab_two v) { return (dlab_two)_mm_mul_epu32((__m128i)v, (__m128i)v); }

/* Convert numbers below 2^31. */
DLAB_LOOP dlab_floats dlab_floats_of(dlab_halves v) { return _mm_cvtepi32_ps((__m128i)v); }

DLAB_LOOP dlab_floats dlab_floats_at_least(dlab_floats x, float least)
{
    return _mm_max_ps(x, _mm_set1_ps(least));
}
#else
#define DLAB_HALVES 0
#endif

#endif

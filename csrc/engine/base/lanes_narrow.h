/* Sixteen 32-bit lanes at once, under the rules of lanes.h. */
#ifndef DISTLAB_BASE_LANES_NARROW_H
#define DISTLAB_BASE_LANES_NARROW_H
#include "engine/base/lanes.h"

#if DLAB_LANES
enum { DLAB_NARROW_LANES = 16 };

/* Arithmetic is written with operators; a comparison, cast to this type, gives all bits or none. */
typedef uint32_t dlab_narrow __attribute__((vector_size(64)));

DLAB_LANE_STEP dlab_narrow dlab_narrow_numbers(void)
{
    return (dlab_narrow){ 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 };
}

/* The low halves of sixteen words. */
DLAB_LANE_STEP dlab_narrow dlab_narrow_of_words(const uint64_t *from)
{
    const __m512i low_halves = (__m512i)(2 * dlab_narrow_numbers());
    return (dlab_narrow)_mm512_permutex2var_epi32(_mm512_loadu_si512(from), low_halves,
                                                  _mm512_loadu_si512(from + DLAB_LANES));
}

/* Load the first n lanes. The memory of the others is not touched, and they are 0. */
DLAB_LANE_STEP dlab_narrow dlab_narrow_load_first(const uint32_t *from, uint32_t n)
{
    return (dlab_narrow)_mm512_maskz_loadu_epi32((__mmask16)((1u << n) - 1), from);
}

DLAB_LANE_STEP dlab_narrow dlab_narrow_at_most(dlab_narrow v, uint32_t most)
{
    return (dlab_narrow)_mm512_min_epu32((__m512i)v, _mm512_set1_epi32((int)most));
}

DLAB_LANE_STEP bool dlab_narrow_any_above(dlab_narrow v, uint32_t most)
{
    return _mm512_cmpgt_epu32_mask((__m512i)v, _mm512_set1_epi32((int)most)) != 0;
}

/* Store the lanes (or, below, the bytes) of v in which `wanted` is not 0, without gaps, and return their
 * number. `to` must have space for a whole vector. */
DLAB_LANE_STEP uint32_t dlab_narrow_store_wanted(uint32_t *to, dlab_narrow v, dlab_narrow wanted)
{
    const __mmask16 some = _mm512_test_epi32_mask((__m512i)wanted, (__m512i)wanted);
    _mm512_storeu_si512(to, _mm512_maskz_compress_epi32(some, (__m512i)v));
    return (uint32_t)__builtin_popcount(some);
}

DLAB_LANE_STEP uint32_t dlab_narrow_store_bytes(unsigned char *to, dlab_narrow v, dlab_narrow wanted)
{
    const __mmask64 some = _mm512_test_epi8_mask((__m512i)wanted, (__m512i)wanted);
    _mm512_storeu_si512(to, _mm512_maskz_compress_epi8(some, (__m512i)v));
    return (uint32_t)__builtin_popcountll(some);
}
#endif

#endif

/* Four 64-bit lanes at once with AVX2, under the rules of lanes.h. Functions marked DLAB_AVX2_CODE are called
 * only if dlab_lane_count() is not 0. */
#ifndef DISTLAB_BASE_LANES_FOUR_H
#define DISTLAB_BASE_LANES_FOUR_H
#include "engine/base/lanes.h"

#if DLAB_LANES
#define DLAB_FOUR_STEP DLAB_AVX2_CODE DLAB_LOOP

enum { DLAB_FOUR = 4 };

/* Arithmetic is written with operators; a comparison, cast to dlab_four, gives all bits or none. */
typedef uint64_t dlab_four __attribute__((vector_size(32)));
typedef double dlab_four_reals __attribute__((vector_size(32)));

DLAB_FOUR_STEP dlab_four dlab_four_of(uint64_t word) { return (dlab_four){ 0 } + word; }
DLAB_FOUR_STEP void dlab_four_store(void *to, dlab_four v) { _mm256_storeu_si256(to, (__m256i)v); }

/* Unlike with a plain load, gcc does not repeat this one for each use. */
DLAB_FOUR_STEP dlab_four dlab_four_load(const void *from) { return (dlab_four)_mm256_lddqu_si256(from); }

DLAB_FOUR_STEP uint64_t dlab_four_sum(dlab_four v) { return v[0] + v[1] + v[2] + v[3]; }
DLAB_FOUR_STEP uint64_t dlab_four_any(dlab_four v) { return v[0] | v[1] | v[2] | v[3]; }

/* AVX2 has a minimum and a maximum only for doubles. They also order words that are the bits of positive
 * doubles. */
DLAB_FOUR_STEP dlab_four dlab_four_min(dlab_four a, dlab_four b)
{
    return (dlab_four)_mm256_min_pd((__m256d)a, (__m256d)b);
}

DLAB_FOUR_STEP dlab_four dlab_four_max(dlab_four a, dlab_four b)
{
    return (dlab_four)_mm256_max_pd((__m256d)a, (__m256d)b);
}

/* The products of the low 32 bits of each lane. */
DLAB_FOUR_STEP dlab_four dlab_four_product(dlab_four a, dlab_four b)
{
    return (dlab_four)_mm256_mul_epu32((__m256i)a, (__m256i)b);
}

/* Broadcast the last lane to all lanes. */
DLAB_FOUR_STEP dlab_four dlab_four_last(dlab_four v)
{
    return (dlab_four)_mm256_permute4x64_epi64((__m256i)v, 0xff);
}

/* In lane i, the sum of the lanes 0 .. i. */
DLAB_FOUR_STEP dlab_four dlab_four_running_sum(dlab_four v)
{
    v += (dlab_four)_mm256_slli_si256((__m256i)v, 8);
    const __m256i odd = _mm256_unpackhi_epi64((__m256i)v, (__m256i)v);
    return v + (dlab_four)_mm256_permute2x128_si256(odd, odd, 0x08);
}

/* In lane i, the dlab_four_min of the lanes 0 .. i. */
DLAB_FOUR_STEP dlab_four dlab_four_running_min(dlab_four v)
{
    v = dlab_four_min(v, (dlab_four)_mm256_movedup_pd((__m256d)v));
    return dlab_four_min(v, (dlab_four)_mm256_permute4x64_pd((__m256d)v, 0x54));
}
#endif

#endif

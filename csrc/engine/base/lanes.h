/* Eight 64-bit lanes at once, on processors that have them. Only this file, lanes_narrow.h, lanes_four.h
 * and lanes_two.h name instructions.
 *
 * The library is built for every x86-64 processor. Functions marked DLAB_LANE_CODE may use AVX-512, stand
 * inside `#if DLAB_LANES`, and are called only if dlab_has_lanes(). Each has a portable loop beside it that
 * gives the same bits. DLAB_LOOP_IN_LANES compiles such a loop once more for each vector width.
 * test_lanes.c compares all versions that the machine can run. -DDLAB_LANES=0 builds without lanes.
 *
 * Requiring VBMI2 and IFMA excludes the older processors that lower their clock for wide instructions. Lanes
 * are used only on Linux, where every compiler has the run-time check and aligns the stack for such
 * vectors. */
#ifndef DISTLAB_BASE_LANES_H
#define DISTLAB_BASE_LANES_H
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#ifndef DLAB_LANES
#if defined(__x86_64__) && defined(__linux__) && (__GNUC__ >= 9 || __clang_major__ >= 10)
#define DLAB_LANES 8
#else
#define DLAB_LANES 0
#endif
#endif

/* A portable loop that is inlined into each caller, and so compiled with that caller's instruction set. */
#define DLAB_LOOP static inline __attribute__((always_inline))

/* Before a short loop that the compiler vectorises. clang unrolls such loops by itself, and would take the
 * pragma as a reason not to vectorise. */
#ifdef __clang__
#define DLAB_UNROLL_VECTORS
#else
#define DLAB_UNROLL_VECTORS _Pragma("GCC unroll 4")
#endif

/* Hide how a value was computed. Otherwise compilers merge the steps of an unrolled loop, run out of
 * registers, and need a third more instructions. */
#ifdef __x86_64__
#define DLAB_OPAQUE(value) __asm__("" : "+r"(value))
#else
#define DLAB_OPAQUE(value) (void)(value)
#endif

/* 8 with AVX-512, 4 with AVX2, otherwise 0. The check includes whether the operating system supports these
 * registers. */
static inline int dlab_lanes_of_processor(void)
{
#if DLAB_LANES
    if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("bmi2")) return 0;
    const bool eight = __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512bw") &&
                       __builtin_cpu_supports("avx512vbmi2") && __builtin_cpu_supports("avx512ifma");
    return eight ? 8 : 4;
#else
    return 0;
#endif
}

/* The same as a function of the library, which tests can replace. */
int dlab_lane_count(void);

#if DLAB_LANES
#include <immintrin.h>

#define DLAB_AVX2_CODE __attribute__((target("avx2,bmi2")))
#define DLAB_LANE_CODE __attribute__((target("avx512f,avx512dq,avx512bw,avx512vbmi2,avx512ifma,popcnt")))
#define DLAB_LANE_STEP DLAB_LANE_CODE DLAB_LOOP

static inline bool dlab_has_lanes(void) { return dlab_lane_count() == DLAB_LANES; }

/* Arithmetic is written with operators. A cast between the two types keeps the bits. Sums of words wrap. */
typedef uint64_t dlab_words __attribute__((vector_size(64)));
typedef double dlab_reals __attribute__((vector_size(64)));
typedef uint8_t dlab_lane_set; /* bit i stands for lane i */

DLAB_LANE_STEP dlab_words dlab_lanes_of(uint64_t word) { return (dlab_words){ 0 } + word; }
DLAB_LANE_STEP dlab_words dlab_lanes_load(const void *from) { return (dlab_words)_mm512_loadu_si512(from); }
DLAB_LANE_STEP void dlab_lanes_store(void *to, dlab_words v) { _mm512_storeu_si512(to, (__m512i)v); }

/* Load or store only some lanes. The memory of the others is not touched, and they are loaded as 0. */
DLAB_LANE_STEP dlab_words dlab_lanes_load_some(const void *from, dlab_lane_set some)
{
    return (dlab_words)_mm512_maskz_loadu_epi64(some, from);
}

DLAB_LANE_STEP void dlab_lanes_store_some(void *to, dlab_words v, dlab_lane_set some)
{
    _mm512_mask_storeu_epi64(to, some, (__m512i)v);
}

/* The conversion, minimum, maximum and comparison below treat words as signed. */
DLAB_LANE_STEP dlab_reals dlab_lanes_real(dlab_words v) { return _mm512_cvtepi64_pd((__m512i)v); }

DLAB_LANE_STEP dlab_words dlab_lanes_min(dlab_words a, dlab_words b)
{
    return (dlab_words)_mm512_min_epi64((__m512i)a, (__m512i)b);
}

DLAB_LANE_STEP dlab_words dlab_lanes_max(dlab_words a, dlab_words b)
{
    return (dlab_words)_mm512_max_epi64((__m512i)a, (__m512i)b);
}

DLAB_LANE_STEP dlab_lane_set dlab_lanes_less(dlab_words a, dlab_words b)
{
    return _mm512_cmplt_epi64_mask((__m512i)a, (__m512i)b);
}

DLAB_LANE_STEP int64_t dlab_lanes_least(dlab_words v) { return _mm512_reduce_min_epi64((__m512i)v); }
DLAB_LANE_STEP int64_t dlab_lanes_greatest(dlab_words v) { return _mm512_reduce_max_epi64((__m512i)v); }

/* The bitwise or of all lanes, and their sum. */
DLAB_LANE_STEP uint64_t dlab_lanes_any(dlab_words v) { return (uint64_t)_mm512_reduce_or_epi64((__m512i)v); }

DLAB_LANE_STEP uint64_t dlab_lanes_sum(dlab_words v)
{
    v += (dlab_words)_mm512_alignr_epi64((__m512i)v, (__m512i)v, 4);
    v += (dlab_words)_mm512_alignr_epi64((__m512i)v, (__m512i)v, 2);
    return v[0] + v[1];
}

/* Lane by lane: a in the lanes of the set, else b. */
DLAB_LANE_STEP dlab_words dlab_lanes_choose(dlab_lane_set set, dlab_words a, dlab_words b)
{
    return (dlab_words)_mm512_mask_blend_epi64(set, (__m512i)b, (__m512i)a);
}

/* Compress the lanes of the set to the low end. The remaining lanes are unspecified. */
DLAB_LANE_STEP dlab_words dlab_lanes_keep(dlab_words v, dlab_lane_set set)
{
    return (dlab_words)_mm512_mask_compress_epi64((__m512i)v, set, (__m512i)v);
}

/* Shift v up by a constant number of lanes, filling in the highest lanes of `below`. */
#define DLAB_LANES_UP(v, below, by) \
    ((dlab_words)_mm512_alignr_epi64((__m512i)(v), (__m512i)(below), 8 - (by)))

/* Broadcast one lane of v to all lanes. */
DLAB_LANE_STEP dlab_words dlab_lanes_spread(dlab_words v, unsigned lane)
{
    return (dlab_words)_mm512_permutexvar_epi64((__m512i)dlab_lanes_of(lane), (__m512i)v);
}

/* Add the low and the high 52 bits of the squares of v < 2^52. */
DLAB_LANE_STEP void dlab_lanes_add_squares(dlab_words *low, dlab_words *high, dlab_words v)
{
    *low = (dlab_words)_mm512_madd52lo_epu64((__m512i)*low, (__m512i)v, (__m512i)v);
    *high = (dlab_words)_mm512_madd52hi_epu64((__m512i)*high, (__m512i)v, (__m512i)v);
}

/* The entries at the low bytes of words 0, 2, 4 and 6, each followed by the next entry of the table. Unless
 * the bytes are volatile, clang picks them out of a vector, and the draws take a tenth longer. */
DLAB_LANE_STEP __m512d dlab_lanes_pairs(const double *table, const uint64_t *words)
{
    const volatile uint8_t *const bytes = (const volatile uint8_t *)words;
    __m512d pairs = _mm512_castpd128_pd512(_mm_loadu_pd(table + bytes[0]));
    pairs = _mm512_insertf64x2(pairs, _mm_loadu_pd(table + bytes[16]), 1);
    pairs = _mm512_insertf64x2(pairs, _mm_loadu_pd(table + bytes[32]), 2);
    return _mm512_insertf64x2(pairs, _mm_loadu_pd(table + bytes[48]), 3);
}

/* Load table[i] and table[i + 1] for the low byte i of each of eight words. This takes a third of the time of
 * two gathers. */
DLAB_LANE_STEP void dlab_lanes_look_up(const double *table, const uint64_t *words, dlab_reals *at,
                                       dlab_reals *next)
{
    const __m512d even = dlab_lanes_pairs(table, words), odd = dlab_lanes_pairs(table, words + 1);
    *at = _mm512_unpacklo_pd(even, odd);
    *next = _mm512_unpackhi_pd(even, odd);
}

/* Write first + i for each bit i that is set, and return how many there are. `places` must have space for
 * 32. */
DLAB_LANE_STEP unsigned dlab_lanes_places(uint16_t *places, uint32_t bits, unsigned first)
{
    static const uint16_t numbers[32] = { 0,  1,  2,  3,  4,  5,  6,  7,  8,  9,  10, 11, 12, 13, 14, 15,
                                          16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31 };
    const __m512i all = _mm512_add_epi16(_mm512_loadu_si512(numbers), _mm512_set1_epi16((short)first));
    _mm512_storeu_si512(places, _mm512_mask_compress_epi16(all, bits, all));
    return (unsigned)__builtin_popcount(bits);
}

/* Define the function `name`, which runs the DLAB_LOOP name_loop over n values, with the widest vectors that
 * the processor has. */
#define DLAB_LOOP_IN_LANES(name, parameters, arguments)                           \
    DLAB_LANE_CODE static void name##_lanes parameters { name##_loop arguments; } \
    DLAB_AVX2_CODE static void name##_avx2 parameters { name##_loop arguments; }  \
    static void name parameters                                                   \
    {                                                                             \
        const int lanes = n >= 2 * DLAB_LANES ? dlab_lane_count() : 0;            \
        if (lanes == DLAB_LANES) name##_lanes arguments;                          \
        else if (lanes > 0) name##_avx2 arguments;                                \
        else name##_loop arguments;                                               \
    }
#else
#define DLAB_LOOP_IN_LANES(name, parameters, arguments) \
    static void name parameters { name##_loop arguments; }
#endif

#endif

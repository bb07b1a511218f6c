/* Recording, merging and reading histograms with a guaranteed relative error.
 *
 * After HdrHistogram (Tene, 2012): the leading bit of a value picks an octave, the next seven bits one of its
 * 128 linear sub-buckets. Two things differ. The sums are exact integers of 128 and 192 bits, so the variance
 * has no cancellation and neither the order of recording nor that of merging can change a bit. And blocks are
 * recorded through the double format, which already stores the leading bit's position and the bits after it:
 * below 2^53 the conversion is exact, so exponent and seven bits of mantissa are the bucket. */
#include <distlab/histogram.h>

#include <math.h>
#include <stdbool.h>
#include <string.h>

#include <distlab/statistics.h>

#include "engine/base/drain.h"
#include "engine/base/filled.h"
#include "engine/base/lanes_four.h"
#include "engine/base/lanes_two.h"
#include "engine/base/listed.h"

enum {
    BLOCK_MAX = 1024, /* values below 2^52: their sum stays below 2^62, that of their squares below 2^114 */
    LAG = 32,         /* values between the one whose bucket is computed and the one that is counted */
    MANTISSA = 52,
    BIAS = 1023
};

/* The exponent and leading mantissa bits of a value from 128 on, read as an integer, exceed its bucket by
 * this. */
#define BUCKET_OFFSET ((uint64_t)(BIAS + DLAB_HISTOGRAM_BITS - 1) << DLAB_HISTOGRAM_BITS)
#define MOVED_OFFSET (BUCKET_OFFSET + DLAB_HISTOGRAM_SUB) /* the same after moved_bucket */
#define FLOAT_OFFSET ((size_t)(127 + DLAB_HISTOGRAM_BITS) << DLAB_HISTOGRAM_BITS) /* and for a float */
#define BITS_OF_2_52 ((uint64_t)(BIAS + MANTISSA) << MANTISSA)

static unsigned log2_of(uint64_t n) { return 63u - (unsigned)__builtin_clzll(n); }

int64_t dlab_histogram_edge(uint32_t index)
{
    if (index < DLAB_HISTOGRAM_SUB) return (int64_t)index;
    if (index >= DLAB_HISTOGRAM_BUCKETS) return INT64_MAX;
    const unsigned shift = (index >> DLAB_HISTOGRAM_BITS) - 1;
    return (int64_t)((index & (DLAB_HISTOGRAM_SUB - 1)) + DLAB_HISTOGRAM_SUB) << shift;
}

int dlab_histogram_open(dlab_histogram *h, dlab_arena *arena, dlab_error *err)
{
    dlab_error why;
    why.code = DLAB_OK;
    uint64_t *const counts = dlab_arena_alloc(arena, DLAB_HISTOGRAM_CELLS, sizeof(uint64_t), &why);
    if (counts == NULL) return dlab_fail(err, why.code, "%s", why.text);
    *h = (dlab_histogram){ .min = INT64_MAX, .max = INT64_MIN, .cells.counts = counts };
    return DLAB_OK;
}

void dlab_histogram_clear(dlab_histogram *h)
{
    uint64_t *counts = h->cells.counts;
    if (h->count > 0) {
        const uint32_t first = dlab_histogram_index(h->min), last = dlab_histogram_index(h->max);
        memset(counts + first, 0, (last - first + 1) * sizeof *counts);
    }
    dlab_histogram_unmark(h);
    *h = (dlab_histogram){ .min = INT64_MAX, .max = INT64_MIN, .cells = { .counts = counts } };
}

/* MOVED_OFFSET plus the bucket of 0 <= value < 2^52, using only operations that every vector unit has. The
 * value is converted to a double as the mantissa of 2^52 + value. Adding 128 moves small values into the
 * octave that has a bucket for each integer, and doubling moves all others to the octaves above it. */
DLAB_LOOP uint64_t moved_bucket(uint64_t value)
{
    uint64_t bits = value | BITS_OF_2_52;
    double x;
    memcpy(&x, &bits, sizeof x);
    x -= 0x1p52;
    const double moved = x + (double)DLAB_HISTOGRAM_SUB, doubled = x + x;
    x = doubled > moved ? doubled : moved;
    memcpy(&bits, &x, sizeof bits);
    return bits >> (MANTISSA - DLAB_HISTOGRAM_BITS);
}

#if DLAB_LANES
/* Record a multiple of eight values, doing everything except the counting in vector lanes. If a value is
 * outside 0 .. 2^52 - 1, it records nothing and returns false. */
DLAB_LANE_CODE static bool record_in_lanes(dlab_histogram *h, const int64_t *values, size_t n)
{
    _Alignas(64) uint64_t buckets[BLOCK_MAX];
    dlab_words min = dlab_lanes_load(values), max = min, sum = { 0 }, low = { 0 }, high = { 0 };
    for (size_t i = 0; i < n; i += DLAB_LANES) {
        const dlab_words v = dlab_lanes_load(values + i), bits = (dlab_words)dlab_lanes_real(v);
        const dlab_lane_set small = dlab_lanes_less(v, dlab_lanes_of(DLAB_HISTOGRAM_SUB));
        const dlab_words large = (bits >> (MANTISSA - DLAB_HISTOGRAM_BITS)) - BUCKET_OFFSET;
        dlab_lanes_store(buckets + i, dlab_lanes_choose(small, v, large));
        min = dlab_lanes_min(min, v);
        max = dlab_lanes_max(max, v);
        sum += v;
        dlab_lanes_add_squares(&low, &high, v);
    }
    const int64_t least = dlab_lanes_least(min), greatest = dlab_lanes_greatest(max);
    if (least < 0 || greatest >> MANTISSA != 0) return false;
    uint64_t *const counts = h->cells.counts;
#pragma GCC unroll 8
    for (size_t i = 0; i < n; i++) counts[buckets[i]]++;
    if (least < h->min) h->min = least;
    if (greatest > h->max) h->max = greatest;
    h->count += (int64_t)n;
    dlab_histogram_add(h, dlab_lanes_sum(sum), ((dlab_u128)dlab_lanes_sum(high) << 52) + dlab_lanes_sum(low));
    return true;
}

/* The same for n >= LAG values, a multiple of four. A value is squared as two halves of 26 bits. The counting
 * overlaps with the vector code, but lags behind it, so that no load waits for the address of an earlier
 * store. */
DLAB_AVX2_CODE static bool record_avx2(dlab_histogram *h, const int64_t *values, size_t n)
{
    _Alignas(32) uint64_t buckets[BLOCK_MAX];
    const dlab_four sub = (dlab_four)((dlab_four_reals){ 0 } + DLAB_HISTOGRAM_SUB);
    uint64_t *const counts = h->cells.counts;
    dlab_four min = dlab_four_load(values) | BITS_OF_2_52, max = min;
    dlab_four any = { 0 }, sum = { 0 }, lows = { 0 }, mixed = { 0 }, highs = { 0 };
#pragma GCC unroll 4
    for (size_t i = 0; i < n; i += DLAB_FOUR) {
        const dlab_four v = dlab_four_load(values + i),
                        bits = (v & ((UINT64_C(1) << MANTISSA) - 1)) | BITS_OF_2_52;
        const dlab_four low = v & ((1u << MANTISSA / 2) - 1), high = v >> MANTISSA / 2;
        const dlab_four_reals x = (dlab_four_reals)bits - 0x1p52;
        const dlab_four moved = (dlab_four)(x + (dlab_four_reals)dlab_four_max((dlab_four)x, sub));
        dlab_four_store(buckets + i, moved >> (MANTISSA - DLAB_HISTOGRAM_BITS));
        min = dlab_four_min(min, bits);
        max = dlab_four_max(max, bits);
        any |= v;
        sum += v;
        lows += dlab_four_product(low, low);
        mixed += dlab_four_product(low, high);
        highs += dlab_four_product(high, high);
        if (i >= LAG)
            for (size_t k = 0; k < DLAB_FOUR; k++) counts[buckets[i - LAG + k] - MOVED_OFFSET]++;
    }
#pragma GCC unroll 8
    for (size_t i = 0; i < LAG; i++) counts[buckets[n - LAG + i] - MOVED_OFFSET]++;
    if (dlab_four_any(any) >> MANTISSA != 0) {
        for (size_t i = 0; i < n; i++) counts[buckets[i] - MOVED_OFFSET]--;
        return false;
    }
    for (int i = 0; i < DLAB_FOUR; i++) {
        const int64_t least = (int64_t)(min[i] - BITS_OF_2_52), greatest = (int64_t)(max[i] - BITS_OF_2_52);
        h->min = least < h->min ? least : h->min;
        h->max = greatest > h->max ? greatest : h->max;
    }
    h->count += (int64_t)n;
    const dlab_u128 upper = ((dlab_u128)dlab_four_sum(highs) << MANTISSA / 2) + 2 * dlab_four_sum(mixed);
    dlab_histogram_add(h, dlab_four_sum(sum), (upper << MANTISSA / 2) + dlab_four_sum(lows));
    return true;
}
#endif

static void widen_range(const int64_t *values, size_t n, int64_t *least, int64_t *greatest)
{
    int64_t min = *least, max = *greatest;
    for (size_t i = 0; i < n; i++) {
        min = values[i] < min ? values[i] : min;
        max = values[i] > max ? values[i] : max;
    }
    *least = min;
    *greatest = max;
}

#if DLAB_HALVES
typedef struct halves {
    dlab_two any, sum;
    dlab_two all, high;        /* the sums of the squares modulo 2^64, and of their upper halves */
    dlab_signed_halves beyond; /* how many values lie outside the range so far */
    uint32_t origin;           /* subtracting it makes the minimum the least int32_t, */
    int32_t top;               /* and the maximum this */
} halves;

/* Sum four values, and return FLOAT_OFFSET plus the buckets of their low 31 bits. This is moved_bucket with
 * floats. Clearing the 16th bit below the leading one keeps the conversion from rounding up into the next
 * bucket. */
DLAB_LOOP dlab_halves sum_halves(halves *s, const int64_t *values)
{
    const dlab_two a = dlab_two_load(values), b = dlab_two_load(values + 2);
    const dlab_halves v = dlab_low_halves(a, b) & INT32_MAX;
    const dlab_floats x = dlab_floats_of(v & ~(v >> 16));
    s->beyond -= (dlab_signed_halves)(v - s->origin) > s->top;
    s->any |= a | b;
    s->sum += a + b;
    const dlab_two squares = dlab_two_square(a) + dlab_two_square(b);
    s->all += squares;
    s->high += squares >> 32;
    return (dlab_halves)(x + dlab_floats_at_least(x, DLAB_HISTOGRAM_SUB)) >> (23 - DLAB_HISTOGRAM_BITS);
}

/* Record n >= LAG values, a multiple of four, in 32-bit lanes. If a value is outside 0 .. 2^31 - 1 (two
 * seconds in ns), it records nothing and returns false. The counting lags as in record_avx2. */
static bool record_in_halves(dlab_histogram *h, const int64_t *values, size_t n)
{
    if (h->count > 0 && (h->min < 0 || h->max > INT32_MAX)) return false;
    _Alignas(16) uint32_t buckets[BLOCK_MAX];
    uint64_t *const counts = h->cells.counts;
    halves s = { .origin = (uint32_t)h->min + (UINT32_C(1) << 31) };
    s.top = (int32_t)((uint32_t)h->max - s.origin);
    for (size_t i = 0; i < LAG; i += DLAB_HALVES)
        dlab_two_store(buckets + i, (dlab_two)sum_halves(&s, values + i));
#pragma GCC unroll 4
    for (size_t i = LAG; i < n; i += DLAB_HALVES) {
        dlab_two_store(buckets + i, (dlab_two)sum_halves(&s, values + i));
        for (size_t k = 0; k < DLAB_HALVES; k++) counts[buckets[i - LAG + k] - FLOAT_OFFSET]++;
    }
#pragma GCC unroll 8
    for (size_t i = 0; i < LAG; i++) counts[buckets[n - LAG + i] - FLOAT_OFFSET]++;
    if ((s.any[0] | s.any[1]) > INT32_MAX) {
        for (size_t i = 0; i < n; i++) counts[buckets[i] - FLOAT_OFFSET]--;
        return false;
    }
    if ((s.beyond[0] | s.beyond[1] | s.beyond[2] | s.beyond[3]) != 0 || h->count == 0)
        widen_range(values, n, &h->min, &h->max);
    h->count += (int64_t)n;
    const uint64_t high = s.high[0] + s.high[1], low = s.all[0] + s.all[1] - (high << 32);
    dlab_histogram_add(h, s.sum[0] + s.sum[1], ((dlab_u128)high << 32) + low);
    return true;
}
#endif

/* Record values below 2^32 (four seconds in ns) on a 32-bit platform: WebAssembly calls a function for a
 * 128-bit product, but has good 32-bit vectors. The counts are updated last, so that no load waits for the
 * address of an earlier store. */
static void record_narrow(dlab_histogram *h, const int64_t *values, size_t n, uint64_t sum)
{
    uint32_t buckets[BLOCK_MAX], min = UINT32_MAX, max = 0;
    uint64_t all = 0, high = 0; /* the sums of the squares modulo 2^64, and of their upper halves */
    for (size_t i = 0; i < n; i++) {
        const uint32_t v = (uint32_t)values[i];
        const float x = (float)(int32_t)((v >> 1) & ~(v >> 17)); /* cannot round up into the next bucket */
        uint32_t bits;
        memcpy(&bits, &x, sizeof bits);
        bits =
            (bits >> (23 - DLAB_HISTOGRAM_BITS)) - ((127 + DLAB_HISTOGRAM_BITS - 2) << DLAB_HISTOGRAM_BITS);
        buckets[i] = v < 2 * DLAB_HISTOGRAM_SUB ? v : bits;
        min = v < min ? v : min;
        max = v > max ? v : max;
        all += (uint64_t)v * v;
        high += (uint64_t)v * v >> 32;
    }
    uint64_t *const counts = h->cells.counts;
#pragma GCC unroll 4
    for (size_t i = 0; i < n; i++) counts[buckets[i]]++;
    if (min < h->min) h->min = min;
    if (max > h->max) h->max = max;
    h->count += (int64_t)n;
    dlab_histogram_add(h, sum, ((dlab_u128)high << 32) + (all - (high << 32)));
}

/* The portable way to record a block. The first loop, which does not touch the counts, is vectorised. The
 * minimum and maximum are recomputed only if a value lies beyond them, which is rare. */
static void record_plainly(dlab_histogram *h, const int64_t *values, size_t n)
{
    uint64_t buckets[BLOCK_MAX], sum = 0, beyond = 0;
    int64_t min = h->min, max = h->max;
    const uint64_t least = (uint64_t)min, greatest = (uint64_t)max;
    DLAB_UNROLL_VECTORS
    for (size_t i = 0; i < n; i++) {
        const uint64_t v = (uint64_t)values[i];
        buckets[i] = moved_bucket(v);
        sum += v;
        beyond |= (v - least) | (greatest - v);
    }
    if (beyond >> 63 != 0 || h->count == 0) widen_range(values, n, &min, &max);
    if ((uint64_t)(min | max) >> MANTISSA != 0) { /* too large, or negative */
        for (size_t i = 0; i < n; i++) dlab_histogram_record(h, values[i]);
        return;
    }
    uint64_t *const counts = h->cells.counts;
    dlab_u128 squares = 0;
#pragma GCC unroll 8
    for (size_t i = 0; i < n; i++) {
        const uint64_t v = (uint64_t)values[i];
        counts[buckets[i] - MOVED_OFFSET]++;
        squares += (dlab_u128)v * v;
    }
    h->min = min;
    h->max = max;
    h->count += (int64_t)n;
    dlab_histogram_add(h, sum, squares);
}

static void record_block(dlab_histogram *h, const int64_t *values, size_t n)
{
#if DLAB_LANES
    const int lanes = n >= LAG ? dlab_lane_count() : 0;
    const size_t whole = n - n % (lanes == DLAB_LANES ? DLAB_LANES : DLAB_FOUR);
    if (lanes > 0 && (lanes == DLAB_LANES ? record_in_lanes : record_avx2)(h, values, whole)) {
        values += whole;
        n -= whole;
    }
#endif
#if DLAB_HALVES
    if (n >= LAG && record_in_halves(h, values, n - n % DLAB_HALVES)) {
        values += n - n % DLAB_HALVES;
        n %= DLAB_HALVES;
    }
#endif
    if (n == 0) return;
    if (sizeof(size_t) < 8) {
        uint64_t any = 0, sum = 0;
        for (size_t i = 0; i < n; i++) {
            any |= (uint64_t)values[i];
            sum += (uint64_t)values[i];
        }
        if (any >> 32 == 0) {
            record_narrow(h, values, n, sum);
            return;
        }
    }
    record_plainly(h, values, n);
}

void dlab_histogram_record_all(dlab_histogram *h, const int64_t *values, size_t n)
{
    while (n > 0) {
        const uint64_t count = (uint64_t)h->count;
        const uint64_t mark = UINT64_C(2) << log2_of(count | (DLAB_HISTOGRAM_FIRST_MARK - 1));
        size_t part = n < BLOCK_MAX ? n : BLOCK_MAX;
        if (part > mark - count) part = (size_t)(mark - count);
        record_block(h, values, part);
        if (count + part == mark) dlab_histogram_mark(h);
        values += part;
        n -= part;
    }
}

/* A mark is the complement of the bits of a double, so that 0 means none. */
void dlab_histogram_mark(dlab_histogram *h)
{
    if (h->count < DLAB_HISTOGRAM_FIRST_MARK) return;
    const double sum = dlab_histogram_sum(h);
    uint64_t bits;
    memcpy(&bits, &sum, sizeof bits);
    h->cells.counts[DLAB_HISTOGRAM_BUCKETS + log2_of((uint64_t)h->count)] = ~bits;
}

/* The sum of the first 2^k values; NaN without a mark. */
static double marked_sum(const dlab_histogram *h, unsigned k)
{
    const uint64_t bits = ~h->cells.counts[DLAB_HISTOGRAM_BUCKETS + k];
    double sum;
    memcpy(&sum, &bits, sizeof sum);
    return sum;
}

double dlab_histogram_early_mean(const dlab_histogram *h)
{
    if (h->count < 4 * DLAB_HISTOGRAM_FIRST_MARK) return NAN;
    const unsigned k = log2_of((uint64_t)h->count) - 2;
    const double quarter = (double)h->count / 4, before = marked_sum(h, k);
    const double beyond = quarter / (double)(UINT64_C(1) << k) - 1;
    return (before + beyond * (marked_sum(h, k + 1) - before)) / quarter;
}

/* Convert a 256-bit number, low word first, to a double that is correct except for the last bit. */
static double wide_double(const uint64_t w[4])
{
    double out = 0;
    for (int i = 3; i >= 0; i--) out = out * 0x1p64 + (double)w[i];
    return out;
}

/* out += a * b * 2^(64 at). The bounds given at dlab_histogram_variance rule out an overflow. */
static void wide_add_product(uint64_t out[4], int at, uint64_t a, uint64_t b)
{
    dlab_u128 carry = (dlab_u128)a * b;
    for (int i = at; i < 4 && carry != 0; i++) {
        carry += out[i];
        out[i] = (uint64_t)carry;
        carry >>= 64;
    }
}

/* Store the magnitude of the sum in `size`, and return whether the sum is negative. */
static bool sum_size(const dlab_histogram *h, uint64_t size[2])
{
    const bool negative = h->sum[1] >> 63 != 0;
    dlab_u128 sum = ((dlab_u128)h->sum[1] << 64) | h->sum[0];
    if (negative) sum = 0 - sum;
    size[0] = (uint64_t)sum;
    size[1] = (uint64_t)(sum >> 64);
    return negative;
}

double dlab_histogram_sum(const dlab_histogram *h)
{
    uint64_t size[4] = { 0 };
    const bool negative = sum_size(h, size);
    return negative ? -wide_double(size) : wide_double(size);
}

double dlab_histogram_mean(const dlab_histogram *h)
{
    return h->count > 0 ? dlab_histogram_sum(h) / (double)h->count : NAN;
}

/* (n sum of squares - square of sum) / (n (n - 1)). With n < 2^63 values below 2^63 in size both terms
 * are below 2^252, and the difference is never negative (Cauchy-Schwarz). */
double dlab_histogram_variance(const dlab_histogram *h)
{
    if (h->count < 2) return NAN;
    uint64_t left[4] = { 0 }, right[4] = { 0 }, size[2];
    for (int i = 0; i < 3; i++) wide_add_product(left, i, h->squares[i], (uint64_t)h->count);
    (void)sum_size(h, size);
    for (int i = 0; i < 2; i++)
        for (int j = 0; j < 2; j++) wide_add_product(right, i + j, size[i], size[j]);
    uint64_t borrow = 0;
    for (int i = 0; i < 4; i++) {
        const dlab_u128 d = (dlab_u128)left[i] - right[i] - borrow;
        left[i] = (uint64_t)d;
        borrow = (uint64_t)(d >> 64) & 1;
    }
    const double n = (double)h->count;
    return wide_double(left) / n / (n - 1);
}

void dlab_histogram_merge(dlab_histogram *into, const dlab_histogram *from, const uint64_t *pool)
{
    if (from->first & DLAB_HISTOGRAM_SQUEEZED) {
        dlab_filled cell = dlab_filled_of(from, pool);
        while (dlab_filled_next(&cell)) into->cells.counts[cell.index] += cell.count;
    } else {
        const uint64_t *const cells = pool + from->cells.at;
        for (uint32_t i = 0; i < from->used; i++) into->cells.counts[from->first + i] += cells[i];
    }
    into->count += from->count;
    if (from->min < into->min) into->min = from->min;
    if (from->max > into->max) into->max = from->max;
    dlab_histogram_add(into, ((dlab_u128)from->sum[1] << 64) | from->sum[0],
                       ((dlab_u128)from->squares[1] << 64) | from->squares[0]);
    into->squares[2] += from->squares[2];
}

/* The least and greatest value a bucket can hold in this histogram. */
static void bucket_range(const dlab_histogram *h, uint32_t index, double *low, double *high)
{
    const int64_t edge = dlab_histogram_edge(index);
    const int64_t last = index + 1 < DLAB_HISTOGRAM_BUCKETS ? dlab_histogram_edge(index + 1) - 1 : INT64_MAX;
    *low = (double)(h->min > edge || index == 0 ? h->min : edge); /* bucket 0 holds negative values */
    *high = (double)(h->max < last ? h->max : last);
}

double dlab_histogram_quantile(const dlab_histogram *h, const uint64_t *pool, double q)
{
    if (h->count <= 0 || !(q >= 0 && q <= 1)) return NAN;
    const uint64_t rank = (uint64_t)dlab_quantile_rank(h->count, q);
    if (rank == 1) return (double)h->min;
    if (rank == (uint64_t)h->count) return (double)h->max;
    const uint64_t *const values = dlab_listed_values(h, pool);
    if (values != NULL) return (double)values[rank - 1];
    dlab_filled cell = dlab_filled_of(h, pool);
    uint64_t below = 0;
    while (dlab_filled_next(&cell) && below + cell.count < rank) {
        below += cell.count;
        for (uint64_t more; (more = dlab_filled_skip(&cell, rank - 1 - below)) > 0;) below += more;
    }
    double low, high;
    bucket_range(h, cell.index, &low, &high);
    return low + (high - low) * (((double)(rank - below) - 0.5) / (double)cell.count);
}

/* Skip cells in groups while they lie below the bucket `index`. Returns the number of values in them. */
static inline uint64_t skip_cells_below(dlab_filled *cell, uint32_t index)
{
    uint64_t skipped = 0;
    dlab_filled ahead = *cell;
    for (uint64_t more; (more = dlab_filled_skip(&ahead, UINT64_MAX)) > 0 && ahead.index < index;) {
        skipped += more;
        *cell = ahead;
    }
    return skipped;
}

double dlab_histogram_cdf(const dlab_histogram *h, const uint64_t *pool, double x)
{
    if (h->count <= 0 || isnan(x)) return NAN;
    if (x < (double)h->min) return 0;
    if (x >= (double)h->max) return 1;
    const uint32_t index = dlab_histogram_index((int64_t)floor(x));
    dlab_filled cell = dlab_filled_of(h, pool);
    uint64_t below = 0;
    while (dlab_filled_next(&cell) && cell.index < index) {
        below += cell.count;
        below += skip_cells_below(&cell, index);
    }
    const uint64_t here = cell.index == index ? cell.count : 0;
    double low, high;
    bucket_range(h, index, &low, &high);
    /* Integers low .. high are taken as equally frequent; floor(x) - low + 1 of them are at or below x. */
    const double share = (floor(x) - low + 1) / (high - low + 1);
    return ((double)below + share * (double)here) / (double)h->count;
}

/* An iterator over the nonzero cells of a packed histogram in ascending order. The pool holds either 64-bit
 * counts or squeezed cells.
 *
 * A squeezed cell usually takes one byte. The high four bits are the number of empty buckets since the
 * previous cell, and the low four bits are the count. A value of 15 means that the remainder follows as a
 * varint (seven bits per byte, low bits first). A count of 0 ends the cells. */
#ifndef DISTLAB_BASE_FILLED_H
#define DISTLAB_BASE_FILLED_H
#include <stdbool.h>
#include <string.h>

#include <distlab/histogram.h>

enum { DLAB_HALF = 15 }; /* the largest value of four bits */

typedef struct dlab_filled {
    const uint64_t *cells;            /* the next 64-bit count */
    const unsigned char *bytes, *end; /* the remaining squeezed bytes; NULL if not squeezed */
    uint32_t left, next;
    uint32_t index; /* bucket of the current cell */
    uint64_t count; /* values in it */
} dlab_filled;

static inline dlab_filled dlab_filled_of(const dlab_histogram *h, const uint64_t *pool)
{
    const uint64_t *const cells = h->used > 0 ? pool + h->cells.at : NULL;
    if (!(h->first & DLAB_HISTOGRAM_SQUEEZED))
        return (dlab_filled){ .cells = cells, .left = h->used, .next = h->first };
    const unsigned char *const bytes = (const unsigned char *)cells;
    return (dlab_filled){ .bytes = bytes,
                          .end = h->used > 0 ? bytes + h->used * sizeof(uint64_t) : bytes,
                          .next = h->first & ~DLAB_HISTOGRAM_SQUEEZED };
}

/* Read a varint. Bits that are missing at the end of the pool, or lie beyond 64, count as zero. */
static inline uint64_t dlab_filled_rest(dlab_filled *f)
{
    uint64_t rest = 0;
    for (unsigned shift = 0; f->bytes < f->end && shift < 64; shift += 7) {
        const unsigned char byte = *f->bytes++;
        rest |= (uint64_t)(byte & 127) << shift;
        if (byte < 128) break;
    }
    return rest;
}

/* Go to the next cell; false after the last one, which then stays the current one. */
static inline bool dlab_filled_next(dlab_filled *f)
{
    while (f->left > 0) {
        const uint64_t count = *f->cells++;
        f->left--;
        f->next++;
        if (count == 0) continue;
        f->index = f->next - 1;
        f->count = count;
        return true;
    }
    if (f->bytes >= f->end || (*f->bytes & DLAB_HALF) == 0) return false;
    const unsigned char byte = *f->bytes++;
    const uint64_t gap = byte >> 4, count = byte & DLAB_HALF;
    f->index = f->next + (uint32_t)(gap == DLAB_HALF ? gap + dlab_filled_rest(f) : gap);
    f->count = count == DLAB_HALF ? count + dlab_filled_rest(f) : count;
    f->next = f->index + 1;
    return true;
}

/* Skip up to eight one-byte cells at once, unless together they hold more than `most` values. Returns the
 * number of values skipped. The last cell skipped becomes the current one, but f->count is not updated. */
static inline uint64_t dlab_filled_skip(dlab_filled *f, uint64_t most)
{
    const uint64_t ones = UINT64_C(0x0101010101010101), halves = DLAB_HALF * ones;
    uint64_t eight;
    if (f->bytes == NULL || f->end - f->bytes < 8 || (*f->bytes & DLAB_HALF) == DLAB_HALF) return 0;
    memcpy(&eight, f->bytes, sizeof eight);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    eight = __builtin_bswap64(eight);
#endif
    const uint64_t gaps = eight >> 4 & halves, counts = eight & halves;
    const uint64_t others = ((gaps + ones) | (counts + ones) | ~(counts + halves)) >> 4 & ones;
    const uint64_t simple = (others - 1) & ~others;         /* masks the leading one-byte cells */
    const uint64_t values = (counts & simple) * ones >> 56; /* the product sums the bytes */
    if (values == 0 || values > most) return 0;
    f->bytes += others == 0 ? 8 : __builtin_ctzll(others) / 8;
    f->next += (uint32_t)(((gaps + ones) & simple) * ones >> 56);
    f->index = f->next - 1;
    return values;
}

#endif

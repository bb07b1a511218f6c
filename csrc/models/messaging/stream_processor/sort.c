/* The sort of the stream job, for its log and its timers. Ranks are times or keys, which are spread fairly
 * evenly: one pass deals them into about as many buckets as there are items, and insertion does the rest. A
 * crowded bucket is dealt again over its own range, which is at least 32 times smaller. */
#include <string.h>

#include "models/messaging/stream_processor/internal.h"

typedef dlab_stream_item item;
enum { FEW = 24, BITS_MAX = 18 }; /* items that insertion sorts; the counters stay in the cache */

static int bits_of(uint64_t x) { return x == 0 ? 0 : 64 - __builtin_clzll(x); }

static int digit_bits(size_t n) { return bits_of(n) < BITS_MAX ? bits_of(n) : BITS_MAX; }

/* `from` may be `to`. */
static void insert_all(item *to, const item *from, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const item next = from[i];
        size_t k = i;
        for (; k > 0 && to[k - 1].rank > next.rank; k--) to[k] = to[k - 1];
        to[k] = next;
    }
}

static void deal(item *items, item *aside, size_t n, uint32_t *first)
{
    int64_t low = items[0].rank, high = low;
    for (size_t i = 1; i < n; i++) {
        low = items[i].rank < low ? items[i].rank : low;
        high = items[i].rank > high ? items[i].rank : high;
    }
    if (low == high) return;
    const int excess = bits_of((uint64_t)(high - low)) - digit_bits(n), shift = excess > 0 ? excess : 0;
    const size_t buckets = (size_t)((high - low) >> shift) + 1;
    memset(first, 0, buckets * sizeof *first);
    for (size_t i = 0; i < n; i++) first[(items[i].rank - low) >> shift]++;
    uint32_t sum = 0, fullest = 0;
    for (size_t b = 0; b < buckets; b++) {
        const uint32_t count = first[b];
        first[b] = sum;
        sum += count;
        fullest = count > fullest ? count : fullest;
    }
    for (size_t i = 0; i < n; i++) aside[first[(items[i].rank - low) >> shift]++] = items[i];
    for (size_t i = 0, end; shift > 0 && fullest > FEW && i + FEW < n; i = end) {
        const int64_t bucket = (aside[i].rank - low) >> shift;
        end = i + 1;
        if ((aside[i + FEW].rank - low) >> shift != bucket) continue;
        while (end < n && (aside[end].rank - low) >> shift == bucket) end++;
        deal(aside + i, items + i, end - i, first);
    }
    insert_all(items, aside, n);
}

void dlab_stream_sort(dlab_stream_job *j, item *items, size_t n)
{
    if (n <= FEW) insert_all(items, items, n);
    else if (STREAM_CAPACITY(j, j->aside, n) && STREAM_CAPACITY(j, j->counters, (size_t)1 << digit_bits(n)))
        deal(items, j->aside.at, n, j->counters.at);
}

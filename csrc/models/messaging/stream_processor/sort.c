/* A bucket sort for the log and the timers. Ranks are times or keys, which are spread fairly evenly. One pass
 * distributes them into about twice as many buckets as there are items, and an insertion sort does the rest.
 * A crowded bucket is distributed again over its own range, which is at least 32 times smaller. */
#include <string.h>

#include "engine/containers/sort.h"
#include "models/messaging/stream_processor/internal.h"

typedef dlab_stream_item item;
enum { FEW = 24 };      /* up to this many items, insertion sort is used */
enum { BITS_MAX = 18 }; /* limits the buckets, so that their counters stay in the processor's cache */

static int bits_of(uint64_t x) { return x == 0 ? 0 : 64 - __builtin_clzll(x); }

static int digit_bits(size_t n) { return bits_of(2 * n) < BITS_MAX ? bits_of(2 * n) : BITS_MAX; }

typedef struct buckets {
    int64_t low;
    int shift;
} buckets;

#define BUCKET_OF(b, x) (((x)->rank - (b)->low) >> (b)->shift)
#define RANKS_LOWER(a, b) ((a)->rank < (b)->rank)
DLAB_DEFINE_COUNTING_SORT(distribute, item, const buckets *, BUCKET_OF);
DLAB_DEFINE_SORT(by_rank, item, RANKS_LOWER);

static bool has_crowded_bucket(const uint32_t *ends, size_t count)
{
    /* A crowded bucket makes its group of eight crowded too, and most groups are not. */
    for (size_t first = 0; first < count; first += 8) {
        const size_t end = first + 8 < count ? first + 8 : count;
        uint32_t start = first > 0 ? ends[first - 1] : 0;
        if (ends[end - 1] - start <= FEW) continue;
        for (size_t b = first; b < end; start = ends[b++])
            if (ends[b] - start > FEW) return true;
    }
    return false;
}

/* An insertion sort into another array, for nearly sorted items. Whether an item passes one other is too hard
 * to predict, so that is done without a branch. */
static void insert_all(const item *from, item *to, size_t n)
{
    item highest = from[0];
    for (size_t i = 1; i < n; i++) {
        const item next = from[i];
        const int64_t swap = -(int64_t)(next.rank < highest.rank), rank = (next.rank ^ highest.rank) & swap;
        const uint32_t id = (next.id ^ highest.id) & (uint32_t)swap;
        const item lower = { highest.rank ^ rank, highest.id ^ id };
        highest = (item){ next.rank ^ rank, next.id ^ id };
        size_t at = i - 1;
        for (; at > 0 && lower.rank < to[at - 1].rank; at--) to[at] = to[at - 1];
        to[at] = lower;
    }
    to[n - 1] = highest;
}

static void bucket_sort(item *items, item *spare, size_t n, uint32_t *ends)
{
    int64_t low = items[0].rank, high = low;
    for (size_t i = 1; i < n; i++) {
        low = items[i].rank < low ? items[i].rank : low;
        high = items[i].rank > high ? items[i].rank : high;
    }
    if (low == high) return;
    const int excess = bits_of((uint64_t)(high - low)) - digit_bits(n), shift = excess > 0 ? excess : 0;
    const buckets b = { low, shift };
    const size_t count = (size_t)((high - low) >> shift) + 1;
    distribute(&b, items, spare, n, ends, count);
    const bool crowded = shift > 0 && has_crowded_bucket(ends, count);
    for (size_t i = 0, end; crowded && i + FEW < n; i = end) {
        const int64_t bucket = BUCKET_OF(&b, &spare[i]);
        end = i + 1;
        if (BUCKET_OF(&b, &spare[i + FEW]) != bucket) continue;
        while (end < n && BUCKET_OF(&b, &spare[end]) == bucket) end++;
        bucket_sort(spare + i, items + i, end - i, ends);
    }
    insert_all(spare, items, n);
}

void dlab_stream_sort(dlab_stream_job *j, item *items, size_t n)
{
    if (n <= FEW) by_rank_insert(items, n);
    else if (STREAM_CAPACITY(j, j->spare, n) && STREAM_RESERVE(j, j->counters, (size_t)1 << digit_bits(n)))
        bucket_sort(items, j->spare.rows, n, j->counters.rows);
}

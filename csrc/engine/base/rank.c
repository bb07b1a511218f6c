/* Selects the value of a given rank among unsorted values.
 *
 * Many values use radix selection: count the values with each highest digit, then continue within the digit
 * that holds the rank. That takes a few passes for any input. For few values, clearing the counts would take
 * longer than Hoare's selection on a copy. */
#include <distlab/statistics.h>

#include <string.h>

enum { FEW = 128, DIGIT_FEW = 5, DIGITS_FEW = 512, DIGIT_MAX = 11 };

/* Hoare's selection; k counts from 0. */
static int64_t quickselect(int64_t *a, int64_t n, int64_t k)
{
    int64_t low = 0, high = n - 1;
    while (low < high) {
        const int64_t x = a[low], y = a[low + (high - low) / 2], z = a[high];
        const int64_t pivot = x < y ? (y < z ? y : x < z ? z : x) : (x < z ? x : y < z ? z : y);
        int64_t i = low, j = high;
        while (i <= j) {
            while (a[i] < pivot) i++;
            while (a[j] > pivot) j--;
            if (i > j) break;
            const int64_t t = a[i];
            a[i++] = a[j];
            a[j--] = t;
        }
        if (k <= j) high = j;
        else if (k >= i) low = i;
        else break;
    }
    return a[k];
}

static int64_t radix_select(const int64_t *values, size_t n, size_t rank)
{
    uint32_t counts[1 << DIGIT_MAX];
    int64_t min = values[0], max = values[0];
    for (size_t i = 1; i < n; i++) {
        min = values[i] < min ? values[i] : min;
        max = values[i] > max ? values[i] : max;
    }
    const uint64_t base = (uint64_t)min, range = (uint64_t)max - base;
    const int digit = n < DIGITS_FEW ? DIGIT_FEW : DIGIT_MAX;
    int shift = range > 0 ? 64 - __builtin_clzll(range) : 0; /* below 64, as no value is negative */
    uint64_t known = 0;                                      /* the digits above shift */
    while (shift > 0) {
        const int take = shift < digit ? shift : digit, next = shift - take;
        const uint64_t mask = (UINT64_C(1) << take) - 1;
        memset(counts, 0, sizeof counts[0] << take);
        for (size_t i = 0; i < n; i++) {
            const uint64_t v = (uint64_t)values[i] - base;
            if (v >> shift == known) counts[v >> next & mask]++;
        }
        uint64_t at = 0;
        while (rank > counts[at]) rank -= counts[at++];
        known = known << take | at;
        shift = next;
    }
    return (int64_t)(base + known);
}

int64_t dlab_value_of_rank(const int64_t *values, size_t n, size_t rank)
{
    int64_t copy[FEW];
    if (n > FEW) return radix_select(values, n, rank);
    memcpy(copy, values, n * sizeof *values);
    return quickselect(copy, (int64_t)n, (int64_t)rank - 1);
}

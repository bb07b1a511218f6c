/* Enumerates the states of two-phase commit with a purpose-built search, as a baseline for the explorer.
 * Usage: two_phase MANAGERS prints the seconds and the number of distinct states. A state is one word, which
 * is stored directly in the table of visited states. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { SAID = 16, PREPARED = 24, DECISION = 32, SENT = 34, COMMIT = 1, ABORT = 2, BATCH = 64 };

static uint64_t *table, capacity = 1 << 14, seen, *next, next_count, next_capacity;
static uint64_t batch[BATCH];
static unsigned waiting;

static uint64_t mix(uint64_t x)
{
    x = (x ^ x >> 32) * 0xd6e8feb86659fd93u;
    x = (x ^ x >> 29) * 0xff51afd7ed558ccdu;
    return x ^ x >> 32;
}

static int insert(uint64_t state)
{
    uint64_t i = mix(state) & (capacity - 1);
    while (table[i] != 0 && table[i] != state + 1) i = (i + 1) & (capacity - 1);
    if (table[i] != 0) return 0;
    table[i] = state + 1;
    return 1;
}

static void grow(void)
{
    uint64_t *before = table, old = capacity;
    capacity *= 2;
    table = calloc(capacity, sizeof *table);
    for (uint64_t i = 0; i < old; i++)
        if (before[i] != 0) insert(before[i] - 1);
    free(before);
}

static void flush(void)
{
    for (unsigned i = 0; i < waiting; i++) {
        if (!insert(batch[i])) continue;
        if (++seen * 4 > capacity * 3) grow();
        if (next_count == next_capacity)
            next = realloc(next, (next_capacity = next_capacity * 2 + 1024) * sizeof *next);
        next[next_count++] = batch[i];
    }
    waiting = 0;
}

static inline void visit(uint64_t state)
{
    __builtin_prefetch(&table[mix(state) & (capacity - 1)], 1);
    batch[waiting++] = state;
    if (waiting == BATCH) flush();
}

static inline uint64_t set(uint64_t s, int i, uint64_t to) { return (s & ~(3ull << 2 * i)) | to << 2 * i; }

static void expand(uint64_t s, int n)
{
    const unsigned decision = s >> DECISION & 3, sent = s >> SENT & 3;
    if (decision == 0) {
        if ((s >> PREPARED & 255) == (1u << n) - 1)
            visit(s | (uint64_t)COMMIT << DECISION | (uint64_t)COMMIT << SENT);
        visit(s | (uint64_t)ABORT << DECISION | (uint64_t)ABORT << SENT);
    }
    for (int i = 0; i < n; i++) {
        if (decision == 0 && (s >> (SAID + i) & 1)) visit(s | 1ull << (PREPARED + i));
        if ((s >> 2 * i & 3) == 0) {
            visit(set(s, i, 1) | 1ull << (SAID + i));
            visit(set(s, i, 3));
        }
        if (sent & COMMIT) visit(set(s, i, 2));
        if (sent & ABORT) visit(set(s, i, 3));
    }
}

int main(int argc, char **argv)
{
    const int n = argc > 1 ? atoi(argv[1]) : 8;
    struct timespec a, b;
    clock_gettime(CLOCK_MONOTONIC, &a);
    table = calloc(capacity, sizeof *table);
    visit(0);
    flush();
    while (next_count > 0) {
        uint64_t *now = next, count = next_count;
        next = NULL;
        next_count = next_capacity = 0;
        for (uint64_t i = 0; i < count; i++) expand(now[i], n);
        flush();
        free(now);
    }
    clock_gettime(CLOCK_MONOTONIC, &b);
    printf("%.6f %llu\n", (double)(b.tv_sec - a.tv_sec) + 1e-9 * (double)(b.tv_nsec - a.tv_nsec),
           (unsigned long long)seen);
    return 0;
}

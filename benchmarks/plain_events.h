/* Units of time and a heap of timers for the plain-C baselines. */
#ifndef DISTLAB_BENCHMARKS_PLAIN_EVENTS_H
#define DISTLAB_BENCHMARKS_PLAIN_EVENTS_H
#include <stdint.h>

#define MS INT64_C(1000000)
#define SECOND (1000 * MS)

/* A binary heap with the smallest word at index 1. Index count + 1 holds INT64_MAX, so an empty heap is never
 * due. A word is time_ns << ID_BITS | id. */
enum { ID_BITS = 12, IDS = 1 << ID_BITS };
typedef struct timers {
    uint32_t count;
    int64_t at[IDS + 2];
} timers;

static inline void timers_open(timers *t) { t->at[(t->count = 0) + 1] = INT64_MAX; }

static inline int64_t timers_next(const timers *t) { return t->at[1] >> ID_BITS; }

static inline void timers_set(timers *t, int64_t time, uint32_t id)
{
    const int64_t word = time << ID_BITS | id;
    uint32_t i = ++t->count;
    t->at[i + 1] = INT64_MAX;
    for (; i > 1 && t->at[i / 2] > word; i /= 2) t->at[i] = t->at[i / 2];
    t->at[i] = word;
}

static inline uint32_t timers_take(timers *t)
{
    const int64_t first = t->at[1], last = t->at[t->count];
    t->at[t->count--] = INT64_MAX;
    uint32_t i = 1;
    for (uint32_t child = 2; child <= t->count; i = child, child *= 2) {
        child += t->at[child + 1] < t->at[child];
        if (t->at[child] >= last) break;
        t->at[i] = t->at[child];
    }
    if (t->count > 0) t->at[i] = last;
    return (uint32_t)first & (IDS - 1);
}

#endif

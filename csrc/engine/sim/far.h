/* The far layer of the scheduler: see scheduler.h. */
#ifndef DISTLAB_SIM_FAR_H
#define DISTLAB_SIM_FAR_H
#include <distlab/scheduler.h>

#include "engine/base/poison.h"

#define DLAB_SLOT_MASK ((UINT64_C(1) << DLAB_SLOT_BITS) - 1)

static inline int64_t dlab_time_of(dlab_entry entry) { return (int64_t)(uint64_t)(entry >> 64); }

static inline bool dlab_entry_is_live(const dlab_scheduler *s, dlab_entry entry)
{
    const uint64_t word = (uint64_t)entry;
    return s->slots[word & DLAB_SLOT_MASK].word == word;
}

/* Copy those of n entries that are live (not cancelled or re-armed) and return their number. The loop has no
 * branch on liveness, which is unpredictable after many re-arms. `to` may equal `from` or lie before it. */
static inline size_t dlab_copy_live(const dlab_scheduler *s, dlab_entry *to, const dlab_entry *from, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        const dlab_entry entry = from[i];
        to[kept] = entry;
        kept += dlab_entry_is_live(s, entry);
    }
    return kept;
}

/* The number of events since the buckets were laid out. It may wrap around, as it only affects their
 * width. */
static inline uint32_t dlab_fired_in_epoch(const dlab_scheduler *s)
{
    return (uint32_t)s->fired - s->far.fired;
}

/* Insert an entry whose time is at or after near_end. */
bool dlab_far_insert(dlab_scheduler *s, dlab_entry entry);

/* Move the start of the far layer back to near_end and reserve space for the `count` entries that the caller
 * then inserts. */
bool dlab_far_open(dlab_scheduler *s, int64_t near_end, size_t count);

/* Find the next batch of entries for the near layer and return its size. 0 means that the far layer is empty
 * and goes out of use. */
size_t dlab_far_advance(dlab_scheduler *s);

/* Move the batch of `count` entries to `to`, dropping dead ones, and return how many were moved. This
 * advances near_end. The entries of an ordinary bucket, or of one instant and priority, are usually nearly
 * sorted. */
size_t dlab_far_take(dlab_scheduler *s, dlab_entry *to, size_t count);

/* Remove the entries of cancelled and re-armed events. */
void dlab_far_compact(dlab_scheduler *s);

int dlab_far_copy(dlab_scheduler *to, const dlab_scheduler *from);
void dlab_far_close(dlab_scheduler *s);

#endif

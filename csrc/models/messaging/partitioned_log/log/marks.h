/* Sets of partitions or cursors, in which the next member is found without a scan. A set is an array of
 * zeroed words: first a summary with a bit for each further word that is not zero, then a bit for each
 * number. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_MARKS_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_MARKS_H
#include "models/messaging/partitioned_log/log/fields.h"

enum { DLAB_MARKS_SUMMARY = (DLAB_LOG_PARTITIONS_MAX + 64 * 64 - 1) / (64 * 64) };

/* The length of a set for the numbers below `end`. */
static inline size_t dlab_marks_words(uint32_t end) { return DLAB_MARKS_SUMMARY + (end + 63) / 64; }

static inline void dlab_marks_add(uint64_t *set, uint32_t number)
{
    set[DLAB_MARKS_SUMMARY + number / 64] |= UINT64_C(1) << number % 64;
    set[number / 64 / 64] |= UINT64_C(1) << number / 64 % 64;
}

static inline void dlab_marks_remove(uint64_t *set, uint32_t number)
{
    if ((set[DLAB_MARKS_SUMMARY + number / 64] &= ~(UINT64_C(1) << number % 64)) == 0)
        set[number / 64 / 64] &= ~(UINT64_C(1) << number / 64 % 64);
}

/* The least member among from .. end - 1; `end` if there is none. */
uint32_t dlab_marks_next(const uint64_t *set, uint32_t from, uint32_t end);

#endif

/* See marks.h. */
#include "models/messaging/partitioned_log/log/marks.h"

static uint32_t lowest_bit(uint64_t word) { return (uint32_t)__builtin_ctzll(word); }

/* The first word from this one on that is not zero; UINT32_MAX if there is none. */
static uint32_t next_word(const uint64_t *summary, uint32_t word)
{
    for (uint32_t k = word / 64, skipped = word % 64; k < DLAB_MARKS_SUMMARY; k++, skipped = 0)
        if (summary[k] >> skipped != 0) return 64 * k + skipped + lowest_bit(summary[k] >> skipped);
    return UINT32_MAX;
}

uint32_t dlab_marks_next(const uint64_t *set, uint32_t from, uint32_t end)
{
    if (from >= end) return end;
    const uint64_t *words = set + DLAB_MARKS_SUMMARY, rest = words[from / 64] >> from % 64;
    const uint32_t word = rest != 0 ? from / 64 : next_word(set, from / 64 + 1);
    if (word == UINT32_MAX) return end;
    const uint32_t found = rest != 0 ? from + lowest_bit(rest) : 64 * word + lowest_bit(words[word]);
    return found < end ? found : end;
}

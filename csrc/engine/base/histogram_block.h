/* Values on their way to a histogram. Recording a block of them takes a third of the time of recording each,
 * and the result is the same. The histogram is complete only after dlab_histogram_block_flush. */
#ifndef DISTLAB_BASE_HISTOGRAM_BLOCK_H
#define DISTLAB_BASE_HISTOGRAM_BLOCK_H
#include <distlab/histogram.h>

enum { DLAB_HISTOGRAM_BLOCK = 128 };

typedef struct dlab_histogram_block {
    uint32_t count;
    int64_t values[DLAB_HISTOGRAM_BLOCK];
} dlab_histogram_block;

/* Record the values that wait. */
static inline void dlab_histogram_block_flush(dlab_histogram_block *block, dlab_histogram *h)
{
    if (block->count > 0) dlab_histogram_record_all(h, block->values, block->count);
    block->count = 0;
}

/* Add a value for the histogram `h`, which is the same in all calls with this block. */
static inline void dlab_histogram_block_add(dlab_histogram_block *block, dlab_histogram *h, int64_t value)
{
    block->values[block->count++] = value;
    if (__builtin_expect(block->count == DLAB_HISTOGRAM_BLOCK, 0)) dlab_histogram_block_flush(block, h);
}

#endif

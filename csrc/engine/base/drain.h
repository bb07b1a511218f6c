/* Packing of a histogram for callers that reuse its cells for the next recording. */
#ifndef DISTLAB_BASE_DRAIN_H
#define DISTLAB_BASE_DRAIN_H
#include <distlab/histogram.h>

/* dlab_histogram_squeeze, which also sets all cells that h recorded into to zero. After an error, the pool is
 * as it was, but the recording is lost. */
int dlab_histogram_drain(dlab_histogram *h, dlab_buffer *pool, dlab_memory *memory, dlab_error *err);

#endif

/* Lindley's recursion over a block of jobs at one server, as sums of integers. */
#ifndef DISTLAB_QUEUEING_STATION_LINDLEY_H
#define DISTLAB_QUEUEING_STATION_LINDLEY_H
#include <stdint.h>

enum { DLAB_LINDLEY_BLOCK = 512 };

/* If all draws and the backlog are below these limits, no sum over a block overflows 64 bits. */
#define DLAB_LINDLEY_DRAW_END (UINT64_C(1) << 43)
#define DLAB_LINDLEY_BACKLOG_END (INT64_C(1) << 52)

/* Sums over the jobs of a block, in ns. They mean nothing unless `draws` is below DLAB_LINDLEY_DRAW_END. */
typedef struct dlab_block_sums {
    uint64_t gaps, works, waits;
    uint64_t waited; /* jobs that had to wait */
    uint64_t draws;  /* the bitwise or of all gaps and works */
} dlab_block_sums;

/* The latencies of n <= DLAB_LINDLEY_BLOCK jobs. backlog: the latency of the job before them, or 0. */
dlab_block_sums dlab_lindley(const int64_t *gap, const int64_t *work, int64_t backlog, int64_t *latency,
                             int n);

#endif

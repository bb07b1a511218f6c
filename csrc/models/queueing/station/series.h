/* The number of jobs over time, from jobs reported in order of arrival: a min-heap holds the starts and
 * departures that still lie ahead, so changes come out in order of time without an event queue. */
#ifndef DISTLAB_QUEUEING_STATION_SERIES_H
#define DISTLAB_QUEUEING_STATION_SERIES_H
#include <distlab/model.h>

/* A row of a series table: the numbers from this time on. */
typedef struct dlab_queue_change {
    double time;
    int64_t queue_length, in_system;
} dlab_queue_change;

typedef struct dlab_queue_series dlab_queue_series;

/* Emit to output table k; NULL with the context's error set. */
dlab_queue_series *dlab_queue_series_open(dlab_ctx *ctx, int k);

/* Add one accepted job, in order of arrival. Times are in nanoseconds. */
int dlab_queue_series_job(dlab_queue_series *s, dlab_ctx *ctx, int64_t arrival, int64_t start,
                          int64_t departure);

/* Add `queue` and `system` to the two counts at this time. Times must not decrease. */
int dlab_queue_series_change(dlab_queue_series *s, dlab_ctx *ctx, int64_t time, int queue, int system);

/* Leave out the changes after this time, which must not precede one that was added. */
void dlab_queue_series_end_at(dlab_queue_series *s, int64_t time);

/* Emit the remaining changes. */
int dlab_queue_series_close(dlab_queue_series *s, dlab_ctx *ctx);

#endif

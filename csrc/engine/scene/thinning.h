/* Thinning: a window with too many rows keeps fewer of them, and all its numbers.
 *
 * Rows of one sort form a stream, and only the busiest streams are thinned.
 *  - Of messages, events and samples, a random sample stays. The others add their weight to a row of the same
 *    interval, so the count of each interval is exact. The first few after each fault always stay.
 *    A fault can be far shorter than an interval. So on a map, long intervals are split at further edges:
 *    where a fault begins or ends, and at doubling distances after that.
 *  - States and places become snapshots: each change moves to the next instant of a set, and what comes and
 *    goes between two instants is dropped. The set has a grid, the faults, and those first few rows.
 *  - In a queue, items that look alike and lie in the same snapshots become one row with a weight.
 *    In a very long list, so do those between the first and the last few.
 *
 * Each level keeps a part of what the level before keeps, so a recording is thinned while it grows. */
#ifndef DISTLAB_SCENE_THINNING_H
#define DISTLAB_SCENE_THINNING_H
#include "engine/base/texts.h"
#include "engine/scene/recording.h"

enum { INSTANTS_MAX = 1024, EDGES_MAX = 200 };

/* Rows of one size under keys of bytes. */
typedef struct keyed_rows {
    dlab_texts keys;
    dlab_buffer rows;
} keyed_rows;

typedef struct instant {
    double time;
    uint32_t rank; /* higher levels keep only the lower ranks */
} instant;

typedef struct thinning {
    bool is_on, by_link, is_map;
    int level;                      /* 0: nothing is thinned yet */
    double interval, settled;       /* ns; changes up to `settled` may have been moved */
    uint32_t episode, rank, firsts; /* changes of faults so far; instants and first rows since the last */
    keyed_rows streams, counters;
    instant instants[INSTANTS_MAX]; /* in order of time */
    double edges[EDGES_MAX];        /* likewise */
    size_t instant_count, edge_count;
} thinning;

/* The row under a key, which begins as zeros; NULL after an error. */
void *dlab_scene_keyed(dlab_scene *s, keyed_rows *from, const void *key, size_t key_size, size_t row_size);
void dlab_scene_free_keyed(dlab_scene *s, keyed_rows *rows);

/* Estimate the bytes of a row in a page, in units of a plain message. A text counts when it is first seen. */
typedef struct seen_texts {
    uint8_t bits[1 << 13];
} seen_texts;
double dlab_scene_size(const dlab_scene *s, int table, const double *row, seen_texts *seen);

/* Assign a new row to its stream. */
void dlab_scene_classify(dlab_scene *s, int table, double *row);

/* A fault begins or ends. */
void dlab_scene_episode(dlab_scene *s, int64_t time);

/* Thin the rows up to a time until they fit, or as far as possible. Returns the number of rows left. */
size_t dlab_scene_thin(dlab_scene *s, double now);

/* Record the interval, the instants and the names of the snapshots. */
void dlab_scene_end_thinning(dlab_scene *s);

#endif

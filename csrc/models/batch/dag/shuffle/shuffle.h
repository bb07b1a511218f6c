/* Map, shuffle, reduce (Dean and Ghemawat, OSDI 2004) on records with Zipf keys and integer values.
 *
 * Each mapper reads an equal part of the records and sends each to the reducer of its key. With a combiner it
 * first folds the records of a key into one (section 4.3). A salted key is cut into pieces that go to
 * different reducers. A tree of merge tasks then joins these pieces, and the reducers' totals over all keys.
 * Every result is computed from the records that really arrive, and compared with a sequential fold.
 *
 * This code has no clock and no workers. It computes the work of each task, and job.h schedules the tasks.
 * Assumptions: all mappers see the same distribution of keys, the hot keys are known in advance, and a
 * combined record is as large as a plain one. */
#ifndef DISTLAB_BATCH_DAG_SHUFFLE_SHUFFLE_H
#define DISTLAB_BATCH_DAG_SHUFFLE_SHUFFLE_H
#include <distlab/vocabulary.h>

#define DLAB_AGGREGATES(X)    \
    X(SHUFFLE_SUM, "sum")     \
    X(SHUFFLE_MAX, "max")     \
    X(SHUFFLE_COUNT, "count") \
    X(SHUFFLE_MEAN, "mean")
enum { DLAB_AGGREGATES(DLAB_CODE) };

#define DLAB_PARTITIONERS(X) \
    X(SHUFFLE_HASH, "hash")  \
    X(SHUFFLE_BALANCED, "balanced")
enum { DLAB_PARTITIONERS(DLAB_CODE) };

enum { SHUFFLE_TASKS_MAX = 100000, SHUFFLE_STAGES_MAX = 2 + 17 }; /* a binary tree has at most 17 levels */

typedef struct dlab_shuffle_params {
    int64_t records, keys; /* records 0: no such job */
    double zipf, record_size;
    int32_t aggregate;
    int64_t mappers, reducers;
    bool combiner;
    int64_t combiner_keys;
    int32_t partitioner;
    int64_t hot_keys, salt, arity;
    double map_time, reduce_time, merge_time, task_overhead;
} dlab_shuffle_params;

typedef struct dlab_shuffle_metrics {
    double shuffle_bytes, top_key_records, busiest_records, imbalance, reduce_speedup, tree_depth;
    int64_t wrong_keys;
} dlab_shuffle_metrics;

extern const dlab_field dlab_shuffle_fields[], dlab_shuffle_metric_fields[];

/* Tasks are numbered through the stages: mappers, reducers, then the levels of the tree up to its root. */
typedef struct dlab_shuffle_plan {
    int stages;
    int64_t first[SHUFFLE_STAGES_MAX + 1]; /* task of each stage; first[stages] is the number of tasks */
    int64_t arity;
} dlab_shuffle_plan;

typedef struct dlab_shuffle_task {
    int64_t records; /* that it reads */
    double work;     /* s, without task_overhead */
} dlab_shuffle_task;

typedef struct dlab_shuffle_faults {
    const int32_t *commits; /* how often the output of each task counts; NULL: once */
    bool combiner_finishes; /* the combiner applies the reducer's function, and sends a plain value */
} dlab_shuffle_faults;

/* The stages of the job. */
dlab_shuffle_plan dlab_shuffle_plan_of(const dlab_shuffle_params *p);

/* Compute the job, and fill in each task of its plan. A second call in a run reads the same records. */
int dlab_shuffle_run(const dlab_shuffle_params *p, dlab_shuffle_faults faults, dlab_shuffle_task *tasks,
                     dlab_shuffle_metrics *m, dlab_ctx *ctx);

/* The exact means of shuffle_bytes and top_key_records; NaN if a combiner can fill up. */
int dlab_shuffle_expect(const dlab_shuffle_params *p, double *bytes, double *top_key_records, dlab_ctx *ctx);

#endif

/* A map-reduce job on the workers of a batch job. Each task takes the time that its records need, and each
 * stage waits for the one before it. All `jobs` of a run read the same records. */
#ifndef DISTLAB_BATCH_DAG_SHUFFLE_JOB_H
#define DISTLAB_BATCH_DAG_SHUFFLE_JOB_H
#include "models/batch/dag/job/job.h"
#include "models/batch/dag/shuffle/shuffle.h"

/* Refuse settings such as `graph` that would define other tasks than those of the map-reduce job. */
int dlab_shuffle_job_check(const dlab_shuffle_params *p, const dlab_dag_params *job, dlab_error *err);

/* Replace the stages of a plan by those of the map-reduce job. While the plan runs, the results of each job
 * are compared with the sequential fold. Without records, the plan stays and the metrics are NaN. */
int dlab_shuffle_job_plan(const dlab_shuffle_params *p, const dlab_dag_params *job, bool combiner_finishes,
                          dlab_dag_plan *plan, dlab_shuffle_metrics *m, dlab_violations *invariants,
                          dlab_ctx *ctx);

#endif

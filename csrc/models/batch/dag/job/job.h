/* A batch job: stages of tasks that a dispatcher hands to one pool of workers.
 *
 * Stages. A stage without inputs has its own tasks, all at once or as a Poisson stream. A stage with inputs
 * either waits until they have ended and then has its own tasks (a barrier), or makes a task of every item
 * that they send: in the order of arrival, or by item number, for which it needs an item from every input
 * that has not ended. A committed task sends its item to all following stages or to one, unless it is
 * filtered out or lost. A strict barrier stays shut if a task of any stage before it was given up, unless
 * that stage has the results that it waits for. The stage behind it then ends without tasks.
 *
 * Stragglers have three causes. The work of a task is the same for every attempt; a slowdown is drawn for
 * each attempt; a slow host slows all attempts on it. An attempt takes the product of the three.
 *
 * Attempts. The first attempt of a task to finish commits, and later results are rejected. If a task has a
 * speculative copy, the loser is killed. Nobody stops an attempt that runs twice because a lease expired.
 * Copies go to another host, and only to workers for which no other task is ready. An error is reported at
 * once; a crash is noticed when the lease expires. Only busy workers crash, and their tasks get no copies.
 *
 * A fault plan strikes idle workers too, and every job meets the same faults. A paused worker makes no
 * progress and renews no lease, but goes on with its attempt when it wakes.
 *
 * Sources: Graham, Bounds on Multiprocessing Timing Anomalies (1969); Dean and Ghemawat, MapReduce (2004),
 * section 3.6; Zaharia et al., Improving MapReduce Performance in Heterogeneous Environments (2008); Young
 * (1974) and Daly (2006) on checkpoints; Burns, Designing Distributed Systems (2018), chapters 10 to 12. */
#ifndef DISTLAB_BATCH_DAG_JOB_JOB_H
#define DISTLAB_BATCH_DAG_JOB_JOB_H
#include <distlab/vocabulary.h>

#include "components/retry/calls.h"

enum { JOB_STAGES_MAX = 64, JOB_TASKS_MAX = 5000000, JOB_WORKERS_MAX = 100000 };

#define JOB_ORDERS(X)   \
    X(JOB_FIFO, "fifo") \
    X(JOB_LPT, "lpt")
#define JOB_ASSIGNMENTS(X) \
    X(JOB_QUEUE, "queue")  \
    X(JOB_STATIC, "static")
#define JOB_SIGNALS(X)        \
    X(JOB_ELAPSED, "elapsed") \
    X(JOB_REMAINING, "remaining")
#define JOB_INPUTS(X)         \
    X(JOB_BARRIER, "barrier") \
    X(JOB_EACH, "each")       \
    X(JOB_ORDERED, "ordered")
#define JOB_ROUTES(X)     \
    X(JOB_COPY, "copy")   \
    X(JOB_SPLIT, "split") \
    X(JOB_SHARD, "shard")
#define JOB_INVARIANTS(X)                       \
    X(OUTPUT_EQUALS_FOLD, "output_equals_fold") \
    X(ITEMS_CONSERVED, "items_conserved")

enum { JOB_ORDERS(DLAB_CODE) };
enum { JOB_ASSIGNMENTS(DLAB_CODE) };
enum { JOB_SIGNALS(DLAB_CODE) };
enum { JOB_INPUTS(DLAB_CODE) };
enum { JOB_ROUTES(DLAB_CODE) };
enum { INVARIANT_NONE, JOB_INVARIANTS(DLAB_INVARIANT_CODE) };

/* The settings that a row of `graph` inherits from the parameters if it leaves them empty. */
typedef struct dlab_dag_tasks {
    int64_t tasks;
    dlab_distribution task_time;
    int64_t wait_for;
    double error_probability;
} dlab_dag_tasks;

typedef struct dlab_dag_row {
    dlab_name name;
    dlab_list after;
    int32_t input, route;
    double share, pass_fraction, loss;
    int64_t concurrency;
    dlab_dag_tasks own;
} dlab_dag_row;

typedef struct dlab_dag_listed {
    double work;
} dlab_dag_listed;

typedef struct dlab_dag_params {
    dlab_dag_tasks stage;
    dlab_ref task_list, graph;
    double arrival_rate;
    int64_t jobs, workers;
    int32_t assignment, order;
    double dispatch_time;
    dlab_distribution slowdown;
    double inherent_share;
    int64_t workers_per_host, slow_hosts;
    double slow_factor, speculate_at, speculate_factor, speculate_cap;
    int32_t speculate_by;
    bool renew_lease;
    double lease;
    int64_t max_attempts;
    double crash_rate, restart_time, checkpoint_interval, checkpoint_time;
    int32_t retry;
} dlab_dag_params;

typedef struct dlab_dag_metrics {
    dlab_histogram makespan, wait, latency;
    dlab_ratio work, critical_path, lower_bound, graham_bound, straggler_share;
    dlab_ratio speedup, efficiency, utilisation, idle_fraction, throughput;
    dlab_ratio worker_time, wasted_fraction, extra_load, copy_wins, expired_fraction;
    dlab_ratio success_ratio, failed_jobs, out_of_order;
    int64_t attempts, crashes, dead_letters, lost, duplicates;
    double young_interval;
    dlab_violations invariants;
    dlab_ratio unanswered;
} dlab_dag_metrics;

extern const dlab_field dlab_dag_fields[], dlab_dag_metric_fields[];
extern const dlab_table dlab_dag_graph_table, dlab_dag_list_table, dlab_dag_tables[];

/* One stage of a plan. */
typedef struct dlab_dag_stage {
    dlab_dag_row row;    /* `after` is not read */
    uint64_t inputs;     /* bit k: it follows stage k, which comes earlier */
    const double *sizes; /* a factor on task_time for each of its own tasks; NULL: all 1 */
} dlab_dag_stage;

/* The stages of a job. The optional callbacks let a caller that computes real results track the job. */
typedef struct dlab_dag_plan {
    dlab_dag_stage stages[JOB_STAGES_MAX];
    uint32_t count;
    bool commits_twice; /* planted bug: every attempt runs to its end and commits */
    bool strict_barriers;
    dlab_ref faults;
    double interval; /* of the series, s */
    void *data;
    int (*committed)(void *data, uint32_t stage, uint32_t item); /* the output of a task became visible */
    int (*ended)(void *data);                                    /* one of the `jobs` is over */
    void (*show_open)(void *data); /* these two add to the scene of the first job */
    void (*show_commit)(void *data, int64_t now, uint32_t stage, uint32_t item);
} dlab_dag_plan;

/* Do the parameters fit together? */
int dlab_dag_check(const dlab_dag_params *p, const dlab_pool *pool, dlab_error *err);

/* A warning about a cell of `graph` that has no effect; NULL if there is none. */
const char *dlab_dag_unused(const dlab_dag_params *p, const dlab_pool *pool);

/* Does a stage of `graph` wait at a barrier for another one? */
bool dlab_dag_has_barrier(const dlab_dag_params *p, const dlab_pool *pool);

/* An estimate of the number of tasks in one job. */
double dlab_dag_size(const dlab_dag_params *p, const dlab_pool *pool);

/* A barrier stage that follows the stages in `inputs` and takes its tasks from the parameters. */
dlab_dag_stage dlab_dag_plain_stage(const dlab_dag_params *p, uint64_t inputs);

/* The plan that `graph` and `task_list` describe; NULL with the error set. */
dlab_dag_plan *dlab_dag_plan_of(const dlab_dag_params *p, dlab_ctx *ctx);

/* Run `jobs` jobs, each starting with idle workers. The output tables describe the first job. */
int dlab_dag_run(const dlab_dag_params *p, const dlab_dag_plan *plan, dlab_dag_metrics *m, dlab_ctx *ctx);

/* Closed forms; NaN where none holds. */
typedef struct dlab_dag_theory {
    double mean, p50, p90, p99; /* of the makespan */
    double work, expired_fraction;
} dlab_dag_theory;

dlab_dag_theory dlab_dag_expect(const dlab_dag_params *p, const dlab_pool *pool);

#endif

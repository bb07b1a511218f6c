/* When is a batch job done, and what does it cost? Tasks in stages share a pool of workers. Some tasks are
 * large, some are unlucky or on a slow host, and workers crash. The remedies are queues, leases, speculative
 * copies and checkpoints.
 *
 * The rules and the assumptions are described in job/job.h and shuffle/shuffle.h, the closed forms in
 * job/theory.c. */
#include <stdio.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/frame/overload.h"
#include "models/batch/dag/shuffle/job.h"

#define BUGS(X)                                                                                     \
    X(NONE, "none", "Exactly one attempt of a task commits.", NULL, NULL)                           \
    X(SPECULATIVE_DOUBLE_COMMIT, "speculative_double_commit",                                       \
      "Every attempt that finishes adds its output, also if another attempt of the task has done.", \
      "output_equals_fold", "tasks=100 speculate_at=0.5 speculate_factor=1 reps=3")                 \
    X(REDUCER_AS_COMBINER, "reducer_as_combiner",                                                   \
      "The combiner sends a finished result, such as a mean, as if it were one value.",             \
      "output_equals_fold", "records=2000 keys=10 combiner=true aggregate=mean reps=2")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_dag_params job;
    dlab_shuffle_params shuffle;
    dlab_ref faults;
    double interval;
    int32_t bug;
    bool strict_barriers;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, job, dlab_dag_fields),
    DLAB_GROUP(params, shuffle, dlab_shuffle_fields),
    DLAB_FIELD(
        params, faults,
        DLAB_PLAN_FIELD("Crashes, pauses and slowdowns; the workers are the nodes. Every job meets the same "
                        "faults.")),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 0.5, .low = 0.1, .high = 60, .group = "Series"),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, strict_barriers, .group = "Barriers",
               .when = "upon error_probability and (graph or records)",
               .doc = "Whether a barrier stays shut if a task before it was given up."),
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("tasks task_time", "not records and (graph or not task_list)"),
    DLAB_WHEN("keys zipf record_size aggregate mappers reducers combiner* partitioner hot_keys salt arity "
              "map_time reduce_time merge_time task_overhead",
              "records"),
    DLAB_WHEN_END,
};

typedef struct metrics {
    dlab_dag_metrics job;
    dlab_shuffle_metrics shuffle;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, job, dlab_dag_metric_fields),
    DLAB_GROUP(metrics, shuffle, dlab_shuffle_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_dag_plan *plan = dlab_dag_plan_of(&p->job, ctx);
    if (plan == NULL) return ctx->err.code;
    plan->faults = p->faults;
    plan->interval = p->interval;
    plan->strict_barriers = p->strict_barriers;
    plan->commits_twice = p->bug == BUG_SPECULATIVE_DOUBLE_COMMIT;
    if (dlab_shuffle_job_plan(&p->shuffle, &p->job, p->bug == BUG_REDUCER_AS_COMBINER, plan, &m->shuffle,
                              &m->job.invariants, ctx))
        return ctx->err.code;
    return dlab_dag_run(&p->job, plan, &m->job, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (dlab_shuffle_job_check(&p->shuffle, &p->job, err)) return err->code;
    if (dlab_timeline_check(p->faults, p->job.workers, pool, err)) return err->code;
    return dlab_dag_check(&p->job, pool, err);
}

/* Warn if the tasks of a single stage arrive faster than the workers can run them. */
static void warn_of_arrivals(const params *p, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_dag_params *job = &p->job;
    if (job->arrival_rate == 0 || job->graph.count + job->task_list.count > 0) return;
    const double task_time = dlab_distribution_mean(&job->stage.task_time, pool);
    const double slowdown = dlab_distribution_mean(&job->slowdown, pool);
    const bool cuts_stragglers = job->speculate_at >= 0 || (job->lease > 0 && !job->renew_lease);
    const double busy = job->arrival_rate * task_time * (cuts_stragglers ? fmin(slowdown, 1) : slowdown);
    const dlab_queue_load queue = { .subject = "arrival_rate", .utilisation = busy / (double)job->workers };
    dlab_warn_of_load(
        to, &queue,
        "arrival_rate is work for %.4g workers, so waits grow with the number of tasks: raise workers = %lld",
        busy, (long long)job->workers);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const char *unused = dlab_dag_unused(&p->job, pool);
    if (p->strict_barriers && p->job.graph.count > 0 && !dlab_dag_has_barrier(&p->job, pool))
        dlab_warn_about(
            to, DLAB_WARNING_UNUSED, "strict_barriers",
            "strict_barriers has no effect unless a stage waits for another one with input = barrier");
    if (unused != NULL) dlab_warn_about(to, DLAB_WARNING_SETTING, "graph.share", "%s", unused);
    warn_of_arrivals(p, pool, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_dag_params *p = &((const params *)params_)->job;
    const dlab_shuffle_params *s = &((const params *)params_)->shuffle;
    const double tasks = s->records > 0 ? (double)(s->mappers + s->reducers) : dlab_dag_size(p, pool);
    const double records = s->records > 0 ? (double)s->records / 16 + (double)s->keys / 10 : 0;
    return records + (double)p->jobs * (3 * tasks + (double)p->workers / 16);
}

static const char *const theory_columns[] = { "makespan_mean",
                                              "makespan_p50",
                                              "makespan_p90",
                                              "makespan_p99",
                                              "work",
                                              "expired_fraction",
                                              "shuffle_bytes",
                                              "top_key_records",
                                              NULL };

static void explain(const dlab_dag_params *p, dlab_ctx *ctx)
{
    const char *timed = "makespan work expired_fraction", *even = "makespan expired_fraction";
    dlab_assume(ctx, p->graph.count + p->task_list.count == 0, timed,
                "a job of one stage, without graph or task_list");
    dlab_assume(ctx, p->stage.error_probability == 0, timed, "error_probability = 0");
    dlab_explain_nan(ctx, "work", "that the job waits for all tasks");
    dlab_assume(ctx,
                p->slow_hosts == 0 &&
                    (p->slowdown.kind == DLAB_DIST_CONSTANT || p->stage.task_time.kind == DLAB_DIST_CONSTANT),
                even, "slow_hosts = 0, and that task_time or slowdown is constant");
    dlab_explain_nan(ctx, "expired_fraction",
                     "leases that are not renewed, no crashes, checkpoints or speculation, and that the job "
                     "waits for all tasks");
    dlab_assume(ctx, p->arrival_rate == 0 && p->dispatch_time == 0 && (p->lease == 0 || p->renew_lease),
                "makespan", "that all tasks are there at the start, dispatch_time = 0, and no lease expires");
    dlab_assume(
        ctx, p->crash_rate == 0 && p->checkpoint_interval == 0, "makespan",
        "no crashes or checkpoints (the mean also holds for one constant task on one worker that crashes)");
    dlab_assume(ctx, p->workers >= p->stage.tasks, "makespan",
                "a worker for each task (the mean also holds for exponential tasks in one FIFO queue, "
                "without speculation)");
    dlab_assume(ctx, p->speculate_at < 0, "makespan",
                "that speculation copies at once the few last tasks of a continuous distribution, each to "
                "its own host (for the mean: exponential durations)");
    dlab_explain_nan(ctx, "makespan",
                     "tasks that take time (for the mean: a constant, or a continuous distribution with a "
                     "finite variance)");
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_dag_theory exact = dlab_dag_expect(&p->job, ctx->pool);
    const double known[] = {
        exact.mean, exact.p50, exact.p90, exact.p99, exact.work, exact.expired_fraction
    };
    const bool timed =
        dlab_assume(ctx, p->shuffle.records == 0, "makespan work expired_fraction", "records = 0") &&
        dlab_assume(ctx, p->faults.count == 0, "makespan work expired_fraction", "no faults");
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = timed ? known[k] : NAN;
    explain(&p->job, ctx);
    dlab_explain_nan(ctx, "shuffle_bytes top_key_records",
                     "a shuffle (records above 0) whose combiner, if any, has no limit");
    values += sizeof known / sizeof known[0];
    return dlab_shuffle_expect(&p->shuffle, &values[0], &values[1], ctx);
}

#define EXPIRES "crash_rate or faults or not renew_lease"

static const dlab_when varying[] = {
    DLAB_WHEN("extra_load", "speculate_at"),
    DLAB_WHEN("crashes", "crash_rate or faults"),
    DLAB_WHEN("expired_fraction", EXPIRES),
    DLAB_WHEN("success_ratio failed_jobs dead_letters", "error_probability or faults or " EXPIRES),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("wasted_fraction", "error_probability or speculate_at or wait_for or " EXPIRES),
    DLAB_WHEN("attempts", "error_probability or speculate_at or wait_for or graph.pass_fraction < 1 or "
                          "graph.loss or graph.route != copy or " EXPIRES),
    DLAB_WHEN("lost", "graph.loss"),
    DLAB_WHEN_NEVER("young_interval"),
    DLAB_WHEN_END,
};

/* Short tasks end first, so only the waits of a single stream of tasks show whether it has settled. */
static const dlab_when transients[] = {
    DLAB_WHEN_ALWAYS("latency"),
    DLAB_WHEN("wait", "not arrival_rate or jobs > 1 or graph or records"),
    DLAB_WHEN_END,
};

const dlab_model dlab_batch_dag = {
    DLAB_DESCRIPTOR,
    .name = "batch.dag",
    .results_version = 1,
    .headline = "x=workers y=speedup by=assignment:queue|static jobs=10 reps=10",
    .essentials = "workers tasks task_time slowdown speculate_at crash_rate",
    .varying = varying,
    .transients = transients,
    .upsets = DLAB_WHENS(DLAB_WHEN("crashes", "crash_rate")),
    .conditions = conditions,
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .what = "tasks are given up", .counted = "the items that leave a last stage" },
        { .times = "makespan",
          .share = "failed_jobs",
          .what = "jobs fail",
          .counted = "the work that was done" }),
    .failures = "violations wrong_keys lost duplicates failed_jobs 1-success_ratio",
    .title = "Batch jobs: work queues, stages and stragglers",
    .doc =
        "A dispatcher hands the tasks of a job to a pool of workers. Stages copy, filter, split, shard and "
        "merge items, or wait for each other at a barrier. A task is slow because of its work, by bad "
        "luck or on a slow host; speculative copies, leases, retries and checkpoints get it done. With "
        "`records`, the job is a map-reduce with skewed keys, combiners and a merge tree.",
    .leaves_out = "data locality, the bandwidth of the shuffle, limits on memory and queues, other jobs on "
                  "the same workers, autoscaling, "
                  "and the loss of committed output in a crash",
    .rules = DLAB_RULES(
        { .text = "A task has the same work at every attempt; only its slowdown is drawn anew." },
        { .text = "Workers do not slow each other down." },
        { .text = "An error is reported at once, but a crash is noticed only when the lease expires.",
          .when = "error_probability or crash_rate or faults" },
        { .text = "A speculative copy runs on another host, and only on a worker for which no other task is "
                  "ready.",
          .when = "speculate_at" }),
    .source = "Graham, Bounds on Multiprocessing Timing Anomalies (1969); Dean and Ghemawat, MapReduce "
              "(2004); Daly, A Higher Order Estimate of the Optimum Checkpoint Interval (2006); Burns, "
              "Designing Distributed Systems (2018); documentation of Spark 4",
    .outputs = dlab_dag_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .course = "series.running|queue_length series.throughput series.nodes_up",
    .load = { .rates = "arrival_rate", .when = "arrival_rate", .length = "tasks" },
};

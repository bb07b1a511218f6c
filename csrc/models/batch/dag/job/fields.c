/* The parameters, metrics and tables of a batch job. */
#include "models/batch/dag/job/internal.h"

typedef dlab_dag_params params;
typedef dlab_dag_metrics metrics;

#define SECONDS .unit = "s", .min = 0, .max = 1e7, .log_scale = true
#define PERIOD .unit = "s", .min = 1e-6, .max = 1e6, .log_scale = true, DLAB_OFF(0)
#define MEASURED .unit = "s", .max = INFINITY, .may_be_nan = true
#define MULTIPLE .max = INFINITY, .may_be_nan = true
#define HOSTS "workers > workers_per_host" /* a copy must run on another host */
#define STAGE .table = &dlab_dag_graph_table, .max = JOB_STAGES_MAX

static const dlab_field task_fields[] = {
    DLAB_FIELD(dlab_dag_tasks, tasks, .dflt = 1000, .min = 1, .max = JOB_TASKS_MAX, .low = 10, .high = 10000,
               .log_scale = true, .group = "Tasks", .label = "Tasks per stage",
               .doc = "Number of tasks in a stage that does not take them from its inputs."),
    DLAB_FIELD(dlab_dag_tasks, task_time, .is_assumption = true, SECONDS,
               .text = "lognormal(median=1s, sigma=1)", .low = 0.1, .high = 100,
               .doc = "Work of a task: its time without slowdown, the same for every attempt."),
    DLAB_FIELD(dlab_dag_tasks, wait_for, DLAB_OFF(0), .min = 1, .max = JOB_TASKS_MAX, .low = 1, .high = 1000,
               .label = "Tasks to wait for",
               .doc = "Number of tasks after which a stage ends and cancels the others. None: all."),
    DLAB_FIELD(dlab_dag_tasks, error_probability, DLAB_SHARE, .high = 0.3,
               .label = "Attempt failure probability",
               .doc = "Probability that an attempt fails, at a uniformly random point."),
    DLAB_END,
};

static const dlab_field graph_columns[] = {
    DLAB_FIELD(dlab_dag_row, name, .doc = "Name of the stage."),
    DLAB_FIELD(dlab_dag_row, after, .table = &dlab_dag_graph_table,
               .doc = "Its inputs: stages listed above."),
    DLAB_FIELD(dlab_dag_row, input, .choices = DLAB_NAMES(JOB_INPUTS), .label = "Input mode",
               .doc = "barrier: its own tasks begin when all inputs have ended; each: every item becomes a "
                      "task at once; ordered: the lowest item does, when every open input offers one."),
    DLAB_FIELD(dlab_dag_row, route, .choices = DLAB_NAMES(JOB_ROUTES), .label = "Routing of items",
               .doc = "Which following stages get an item. copy: all; split: one, at random by `share`; "
                      "shard: one, by the number of the item."),
    DLAB_FIELD(dlab_dag_row, share, .dflt = 1, .max = 1e6, .high = 1, .label = "Routing weight",
               .doc = "Its weight among the stages behind an input with route=split."),
    DLAB_FIELD(dlab_dag_row, pass_fraction, DLAB_SHARE, .dflt = 1, .label = "Items that pass the filter",
               .doc = "Share of items its filter keeps."),
    DLAB_FIELD(dlab_dag_row, loss, DLAB_SHARE, .label = "Silent loss of items",
               .doc = "Probability that a kept item is silently lost."),
    DLAB_FIELD(dlab_dag_row, concurrency, DLAB_OFF(0), .min = 1, .max = JOB_WORKERS_MAX,
               .label = "Concurrency limit", .doc = "Number of workers that it may use at once. None: all."),
    DLAB_GROUP(dlab_dag_row, own, task_fields, .blank = true),
    DLAB_END,
};

const dlab_table dlab_dag_graph_table = {
    .name = "graph",
    .doc = "The stages of a job. Empty cells take the parameters.",
    .columns = graph_columns,
    .row_size = sizeof(dlab_dag_row),
};

static const dlab_field list_columns[] = {
    DLAB_FIELD(dlab_dag_listed, work, SECONDS, .dflt = 1, .label = "Task time",
               .doc = "Time of the task without slowdown."),
    DLAB_END,
};

const dlab_table dlab_dag_list_table = {
    .name = "task_list",
    .doc = "Tasks in the order in which they are queued.",
    .columns = list_columns,
    .row_size = sizeof(dlab_dag_listed),
};

const dlab_field dlab_dag_fields[] = {
    DLAB_GROUP(params, stage, task_fields),
    DLAB_FIELD(params, task_list, .table = &dlab_dag_list_table,
               .doc = "The tasks of the first stage, in place of its `tasks` and `task_time`."),
    DLAB_FIELD(params, graph, .table = &dlab_dag_graph_table,
               .doc = "The stages, as in \"name=map; name=sum, after=map, tasks=1\". None: one stage."),
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", DLAB_OFF(0), .min = 1e-3, .max = 1e7, .low = 1,
               .high = 1000, .log_scale = true,
               .doc = "Tasks per second that reach each stage without inputs. None: all are there at once."),
    DLAB_FIELD(params, jobs, .dflt = 1, .min = 1, .max = 1e7, .low = 1, .high = 1000, .log_scale = true,
               .doc = "Number of independent jobs in a run. Tables show the first."),

    DLAB_FIELD(params, workers, .is_assumption = true, .dflt = 100, .min = 1, .max = JOB_WORKERS_MAX,
               .low = 1, .high = 1000, .log_scale = true, .group = "Workers",
               .doc = "Number of workers; each runs one task at a time."),
    DLAB_FIELD(params, assignment, .choices = DLAB_NAMES(JOB_ASSIGNMENTS), .label = "Task assignment",
               .doc = "queue: a free worker takes the next task; static: tasks are dealt out in advance."),
    DLAB_FIELD(params, order, .choices = DLAB_NAMES(JOB_ORDERS), .label = "Task order",
               .doc = "Which task is next. fifo: the oldest; lpt: the one with the most work."),
    DLAB_FIELD(params, dispatch_time, .unit = "s", .display = "ms", .max = 1e6, .high = 0.1,
               .doc = "Time that the dispatcher needs to start an attempt; it starts one at a time."),

    DLAB_FIELD(params, slowdown, .is_assumption = true, .text = "constant(1)", .min = 0, .max = 1e6, .low = 1,
               .high = 10, .group = "Stragglers", .label = "Slowdown factor",
               .doc = "Factor on the time of an attempt, drawn anew for each, such as pareto(1.5, 1)."),
    DLAB_FIELD(params, inherent_share, DLAB_SHARE, .when = "slowdown varies",
               .label = "Tasks with inherent slowdown",
               .doc =
                   "Share of tasks whose slowdown lies in their data, so that every attempt has the same."),
    DLAB_FIELD(params, workers_per_host, .dflt = 1, .min = 1, .max = 1024, .low = 1, .high = 32,
               .when = "slow_hosts or speculate_at or keep = gantt",
               .doc = "Number of workers that share a host."),
    DLAB_FIELD(params, slow_hosts, .max = JOB_WORKERS_MAX, .high = 10, .on = "1",
               .doc = "Number of hosts, chosen at random, on which every attempt is slow."),
    DLAB_FIELD(params, slow_factor, .dflt = 10, .min = 1, .max = 1e6, .low = 1, .high = 100,
               .log_scale = true, .when = "slow_hosts", .label = "Slowdown factor of slow hosts",
               .doc = "Time of an attempt on a slow host, as a multiple of the others'."),

    DLAB_FIELD(params, speculate_at, DLAB_SHARE, DLAB_OFF(-1), .dflt = -1, .low = 0.5, .high = 1,
               .group = "Speculation", .when = HOSTS, .label = "Progress before speculation",
               .doc = "Share of a stage's tasks that must be done before any gets a copy. None: no copies."),
    DLAB_FIELD(params, speculate_factor, .dflt = 3, .max = 1000, .high = 10,
               .when = "speculate_at and " HOSTS, .label = "Speculation threshold (× median time)",
               .doc =
                   "A task gets a copy if its time exceeds this multiple of the median of finished tasks."),
    DLAB_FIELD(params, speculate_by, .choices = DLAB_NAMES(JOB_SIGNALS), .when = "speculate_at and " HOSTS,
               .label = "Speculation criterion",
               .doc = "Which time counts: that which has elapsed (Spark), or that which remains, known "
                      "exactly from the progress (an ideal Hadoop)."),
    DLAB_FIELD(params, speculate_cap, DLAB_SHARE, .dflt = 1, .when = "speculate_at and " HOSTS,
               .label = "Cap on speculating workers",
               .doc = "Share of the workers that may run copies at once; one always may."),

    DLAB_FIELD(params, lease, PERIOD, .dflt = 60, .low = 1, .high = 600, .group = "Failures",
               .when = "crash_rate or faults or not renew_lease", .label = "Lease duration",
               .doc = "Time without a sign from a worker after which its task is queued again. None: no "
                      "leases, and a crash is noticed at once."),
    DLAB_FIELD(params, renew_lease, .dflt = 1,
               .when = "lease and (crash_rate or faults or result.expired_fraction)",
               .label = "Lease renewal", .doc = "Whether workers renew a lease after each third of it."),
    DLAB_FIELD(params, max_attempts, .dflt = 1, .min = 1, .max = 100, .low = 1, .high = 6,
               .when = "upon error_probability and retry = backoff", .label = "Attempt limit",
               .doc = "Attempts of a task that may fail before it is given up; crashes do not count."),
    DLAB_RETRY_FIELD(
        params, .when = "upon error_probability",
        .doc = "Rule by which each stage repeats failed tasks. backoff: by max_attempts, without a wait."),
    DLAB_FIELD(params, crash_rate, DLAB_RATE, .high = 0.1, .label = "Crash rate per worker",
               .doc = "Crashes or pre-emptions of each worker per second of running time."),
    DLAB_FIELD(params, restart_time, SECONDS, .dflt = 10, .low = 1, .high = 300, .when = "crash_rate",
               .doc = "Time until a crashed worker is replaced."),
    DLAB_FIELD(params, checkpoint_interval, PERIOD, .low = 1, .high = 3600,
               .doc = "Computing time between checkpoints, from which later attempts resume. None: never."),
    DLAB_FIELD(params, checkpoint_time, SECONDS, .dflt = 0.1, .low = 0.01, .high = 60,
               .when = "checkpoint_interval or crash_rate", .label = "Time to write a checkpoint",
               .doc = "Time that writing a checkpoint takes."),
    DLAB_END,
};

DLAB_DEFINE_VIOLATION_FIELDS(JOB_INVARIANTS);

const dlab_field dlab_dag_metric_fields[] = {
    DLAB_FIELD(metrics, makespan, MEASURED, .group = "Time", .doc = "Time until all stages have ended."),
    DLAB_FIELD(metrics, wait, MEASURED, .label = "Wait for the first attempt",
               .doc = "Time from the making of a task to its first attempt."),
    DLAB_FIELD(metrics, latency, MEASURED,
               .doc =
                   "Time until an item leaves a last stage: from its arrival, or behind a barrier from the "
                   "start of the job."),
    DLAB_FIELD(metrics, straggler_share, DLAB_MEASURED_SHARE, .label = "Makespan spent on stragglers",
               .doc = "Share of the makespan that passes after 95 % of the tasks have committed."),
    DLAB_FIELD(metrics, work, MEASURED, .group = "Bounds", .label = "Committed work per job",
               .doc = "Work of the committed tasks of a job."),
    DLAB_FIELD(metrics, critical_path, MEASURED,
               .doc =
                   "Work of the longest chain of tasks that wait for each other; in one stage, the longest."),
    DLAB_FIELD(metrics, lower_bound, MEASURED, .group = "Formulas", .label = "Lower bound on makespan",
               .doc = "The larger of the work per worker and the critical path."),
    DLAB_FIELD(metrics, graham_bound, MEASURED, .label = "Upper bound on makespan",
               .doc = "Graham's upper bound on the makespan, which holds if attempts take exactly their work "
                      "and no worker is idle while a task could run."),
    DLAB_FIELD(metrics, speedup, MULTIPLE, .group = "Workers", .label = "Speed-up",
               .doc = "Work divided by the makespan."),
    DLAB_FIELD(metrics, efficiency, MULTIPLE, .label = "Parallel efficiency (%)",
               .doc = "Speed-up divided by the number of workers."),
    DLAB_FIELD(metrics, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of the time that workers are busy, over the same time as throughput."),
    DLAB_FIELD(metrics, idle_fraction, DLAB_MEASURED_SHARE, .label = "Idle worker time",
               .doc = "Share of the time that they are not."),
    DLAB_FIELD(metrics, worker_time, MEASURED, .label = "Worker time per job",
               .doc = "Time of all attempts of a job together."),
    DLAB_FIELD(metrics, wasted_fraction, DLAB_MEASURED_SHARE, .label = "Wasted worker time",
               .doc =
                   "Share of the worker time in attempts that did not commit, less what checkpoints saved."),
    DLAB_FIELD(metrics, attempts, DLAB_COUNTED, .group = "Attempts", .doc = "Attempts in all jobs."),
    DLAB_FIELD(metrics, extra_load, MULTIPLE, .label = "Extra load from speculation (%)",
               .doc = "Speculative copies, as a share of the tasks."),
    DLAB_FIELD(metrics, copy_wins, DLAB_MEASURED_SHARE, .label = "Copies that finish first",
               .doc = "Share of the copies that finish first."),
    DLAB_FIELD(metrics, expired_fraction, DLAB_MEASURED_SHARE, .label = "Tasks with an expired lease",
               .doc = "Share of tasks whose lease expired."),
    DLAB_FIELD(metrics, crashes, DLAB_COUNTED, .label = "Attempts ended by a crash",
               .doc = "Number of attempts that a crash ended, in all jobs."),
    DLAB_FIELD(metrics, young_interval, MEASURED, .group = "Formulas",
               .label = "Checkpoint interval by Young's rule",
               .doc =
                   "Young's estimate of the best checkpoint_interval: sqrt(2 checkpoint_time / crash_rate)."),
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE, .group = "Output",
               .doc = "Items that leave the last stages per second of makespan. With an arrival_rate and no "
                      "barrier, only the time until the last task arrives counts."),
    DLAB_FIELD(metrics, out_of_order, DLAB_MEASURED_SHARE, .label = "Items out of order",
               .doc = "Share of the items that leave a last stage after one with a higher number."),
    DLAB_FIELD(metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful tasks",
               .doc = "Share of the tasks that commit, without cancelled ones."),
    DLAB_FIELD(metrics, failed_jobs, DLAB_MEASURED_SHARE,
               .doc = "Share of the jobs that gave up a task, or never end."),
    DLAB_FIELD(metrics, dead_letters, DLAB_COUNTED, .label = "Tasks given up",
               .doc = "Tasks given up in all jobs; the others go on."),
    DLAB_FIELD(metrics, lost, DLAB_COUNTED, .label = "Lost items",
               .doc = "Number of items that stages lost silently in all jobs."),
    DLAB_FIELD(metrics, duplicates, DLAB_COUNTED, .label = "Duplicate commits",
               .doc = "Commits of tasks that had already committed."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_FIELD(metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered tasks",
               .doc = "Share of the tasks that never end, because their workers are down for good. Their job "
                      "has no makespan."),
    DLAB_END,
};

static const dlab_field gantt_columns[] = {
    DLAB_FIELD(gantt_row, worker, DLAB_COUNTED, .doc = "The worker."),
    DLAB_FIELD(gantt_row, host, DLAB_COUNTED, .doc = "Its host."),
    DLAB_FIELD(gantt_row, slow_host, .max = 1, .doc = "Whether that host is slow."),
    DLAB_FIELD(gantt_row, stage, STAGE, .doc = "Stage of the task."),
    DLAB_FIELD(gantt_row, item, DLAB_COUNTED, .doc = "Number of the task's item."),
    DLAB_FIELD(gantt_row, reason, .choices = DLAB_NAMES(JOB_REASONS),
               .doc = "A first attempt, a retry after a failure or an expired lease, or a speculative copy."),
    DLAB_FIELD(gantt_row, outcome, .choices = DLAB_NAMES(JOB_OUTCOMES),
               .doc = "How it ended; rejected: it finished, but its result was no longer wanted."),
    DLAB_FIELD(gantt_row, ready, MEASURED, .doc = "When it began to wait."),
    DLAB_FIELD(gantt_row, start, MEASURED, .doc = "When it started."),
    DLAB_FIELD(gantt_row, end, MEASURED, .doc = "When it ended."),
    DLAB_FIELD(gantt_row, work, MEASURED, .doc = "Work of the task."),
    DLAB_END,
};

static const dlab_field stage_totals_columns[] = {
    DLAB_FIELD(stage_totals_row, stage, STAGE, .doc = "The stage."),
    DLAB_FIELD(stage_totals_row, received, DLAB_COUNTED, .label = "Items received",
               .doc = "Items from its inputs."),
    DLAB_FIELD(stage_totals_row, tasks, DLAB_COUNTED, .doc = "Its tasks."),
    DLAB_FIELD(stage_totals_row, committed, DLAB_COUNTED, .label = "Committed tasks",
               .doc = "Tasks that committed."),
    DLAB_FIELD(stage_totals_row, filtered, DLAB_COUNTED, .label = "Items filtered out",
               .doc = "Items that its filter removed."),
    DLAB_FIELD(stage_totals_row, passed, DLAB_COUNTED, .label = "Items passed on",
               .doc = "Items that it passed on, before any copying."),
    DLAB_FIELD(stage_totals_row, lost, DLAB_COUNTED, .label = "Lost items",
               .doc = "Items that it lost silently."),
    DLAB_FIELD(stage_totals_row, dead_letters, DLAB_COUNTED, .label = "Tasks given up",
               .doc = "Tasks that it gave up."),
    DLAB_FIELD(stage_totals_row, cancelled, DLAB_COUNTED, .label = "Cancelled tasks",
               .doc = "Tasks that it did not wait for."),
    DLAB_FIELD(stage_totals_row, peak_backlog, .extreme = DLAB_LARGEST, DLAB_COUNTED,
               .doc = "Most tasks waiting for a first attempt."),
    DLAB_FIELD(stage_totals_row, mean_wait, MEASURED, .doc = "Mean time until a first attempt."),
    DLAB_FIELD(stage_totals_row, start, MEASURED, .label = "Start time",
               .doc = "Start of its first attempt."),
    DLAB_FIELD(stage_totals_row, end, MEASURED, .label = "End time", .doc = "When it ended."),
    DLAB_FIELD(stage_totals_row, worker_time, MEASURED, .doc = "Time of its attempts together."),
    DLAB_END,
};

static const dlab_field flows_columns[] = {
    DLAB_FIELD(flows_row, sender, STAGE, .label = "Sending stage", .doc = "A stage."),
    DLAB_FIELD(flows_row, receiver, STAGE, .label = "Receiving stage", .doc = "A stage that follows it."),
    DLAB_FIELD(flows_row, items, DLAB_COUNTED, .label = "Items sent", .doc = "Items sent."),
    DLAB_END,
};

static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE,
               .doc = "Tasks that commit per second, in all stages."),
    DLAB_FIELD(series_row, queue_length, DLAB_COUNTED, .label = "Waiting tasks", .timing = DLAB_AT_END,
               .doc = "Number of tasks that wait for their first attempt at its end."),
    DLAB_FIELD(series_row, running, DLAB_COUNTED, .label = "Running attempts", .timing = DLAB_AT_END,
               .doc = "Number of attempts that run at its end."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Workers up", .timing = DLAB_AT_END,
               .doc = "Number of workers that are neither crashed nor paused at its end."),
    DLAB_END,
};

const dlab_table dlab_dag_tables[] = {
    DLAB_EVENT_ROWS(gantt, "Every attempt of the first job, in the order of their ends."),
    DLAB_ROWS(stage_totals, "What went into each stage of the first job, and what became of it."),
    DLAB_ROWS(flows, "Items between the stages of the first job."),
    { .name = "series",
      .doc = "The first job in each interval, over the same time as throughput.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

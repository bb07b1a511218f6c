/* The models of the family "batch" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_BATCH_H
#define DISTLAB_MODELS_BATCH_H
#include <distlab/sweep.h>

/* clang-format off */

/* batch.dag: Batch jobs: work queues, stages and stragglers */
enum {
    DLAB_BATCH_DAG_ASSIGNMENT_QUEUE = 0, DLAB_BATCH_DAG_ASSIGNMENT_STATIC = 1,
};
enum {
    DLAB_BATCH_DAG_ORDER_FIFO = 0, DLAB_BATCH_DAG_ORDER_LPT = 1,
};
enum {
    DLAB_BATCH_DAG_SPECULATE_BY_ELAPSED = 0, DLAB_BATCH_DAG_SPECULATE_BY_REMAINING = 1,
};
enum {
    DLAB_BATCH_DAG_RETRY_BACKOFF = 0,
};
enum {
    DLAB_BATCH_DAG_AGGREGATE_SUM = 0, DLAB_BATCH_DAG_AGGREGATE_MAX = 1, DLAB_BATCH_DAG_AGGREGATE_COUNT = 2,
    DLAB_BATCH_DAG_AGGREGATE_MEAN = 3,
};
enum {
    DLAB_BATCH_DAG_PARTITIONER_HASH = 0, DLAB_BATCH_DAG_PARTITIONER_BALANCED = 1,
};
enum {
    DLAB_BATCH_DAG_BUG_NONE = 0, DLAB_BATCH_DAG_BUG_SPECULATIVE_DOUBLE_COMMIT = 1,
    DLAB_BATCH_DAG_BUG_REDUCER_AS_COMBINER = 2,
};
typedef struct dlab_batch_dag_params {
    /* [1 .. 5e+06] Number of tasks in a stage that does not take them from its inputs. */
    int64_t tasks;
    /* [s, 0 .. 1e+07] Work of a task: its time without slowdown, the same for every attempt. */
    dlab_distribution task_time;
    /* [1 .. 5e+06, 0: off] Number of tasks after which a stage ends and cancels the others. None: all. */
    int64_t wait_for;
    /* [0 .. 1] Probability that an attempt fails, at a uniformly random point. */
    double error_probability;
    /* The tasks of the first stage, in place of its `tasks` and `task_time`. */
    dlab_ref task_list;
    /* The stages, as in "name=map; name=sum, after=map, tasks=1". None: one stage. */
    dlab_ref graph;
    /* [1/s, 0.001 .. 1e+07, 0: off] Tasks per second that reach each stage without inputs. None: all are
     * there at once. */
    double arrival_rate;
    /* [1 .. 1e+07] Number of independent jobs in a run. Tables show the first. */
    int64_t jobs;
    /* [1 .. 100000] Number of workers; each runs one task at a time. */
    int64_t workers;
    /* queue: a free worker takes the next task; static: tasks are dealt out in advance. */
    int32_t assignment;
    /* Which task is next. fifo: the oldest; lpt: the one with the most work. */
    int32_t order;
    /* [s, 0 .. 1e+06] Time that the dispatcher needs to start an attempt; it starts one at a time. */
    double dispatch_time;
    /* [0 .. 1e+06] Factor on the time of an attempt, drawn anew for each, such as pareto(1.5, 1). */
    dlab_distribution slowdown;
    /* [0 .. 1] Share of tasks whose slowdown lies in their data, so that every attempt has the same. */
    double inherent_share;
    /* [1 .. 1024] Number of workers that share a host. */
    int64_t workers_per_host;
    /* [0 .. 100000] Number of hosts, chosen at random, on which every attempt is slow. */
    int64_t slow_hosts;
    /* [1 .. 1e+06] Time of an attempt on a slow host, as a multiple of the others'. */
    double slow_factor;
    /* [0 .. 1, -1: off] Share of a stage's tasks that must be done before any gets a copy. None: no
     * copies. */
    double speculate_at;
    /* [0 .. 1000] A task gets a copy if its time exceeds this multiple of the median of finished tasks. */
    double speculate_factor;
    /* [0 .. 1] Share of the workers that may run copies at once; one always may. */
    double speculate_cap;
    /* Which time counts: that which has elapsed (Spark), or that which remains, known exactly from the
     * progress (an ideal Hadoop). */
    int32_t speculate_by;
    /* Whether workers renew a lease after each third of it. */
    bool renew_lease;
    /* [s, 1e-06 .. 1e+06, 0: off] Time without a sign from a worker after which its task is queued again.
     * None: no leases, and a crash is noticed at once. */
    double lease;
    /* [1 .. 100] Attempts of a task that may fail before it is given up; crashes do not count. */
    int64_t max_attempts;
    /* [1/s, 0 .. 1e+07] Crashes or pre-emptions of each worker per second of running time. */
    double crash_rate;
    /* [s, 0 .. 1e+07] Time until a crashed worker is replaced. */
    double restart_time;
    /* [s, 1e-06 .. 1e+06, 0: off] Computing time between checkpoints, from which later attempts resume.
     * None: never. */
    double checkpoint_interval;
    /* [s, 0 .. 1e+07] Time that writing a checkpoint takes. */
    double checkpoint_time;
    /* Rule by which each stage repeats failed tasks. backoff: by max_attempts, without a wait. */
    int32_t retry;
    /* [1 .. 1e+10, 0: off] Number of input records of a map-reduce job, whose mappers, reducers and merge
     * tasks replace `tasks`. None: no such job. */
    int64_t records;
    /* [1 .. 1e+07] Number of keys from which a record draws one. */
    int64_t keys;
    /* [0 .. 3] Zipf exponent of the popularity of the keys; 0: all alike. */
    double zipf;
    /* [byte, 0 .. 1e+12] Size of a record that a mapper sends to a reducer. */
    double record_size;
    /* What the job computes from the values of each key, and of all keys together. */
    int32_t aggregate;
    /* [1 .. 100000] Number of tasks that share the input equally. */
    int64_t mappers;
    /* [1 .. 100000] Number of tasks that share the keys. */
    int64_t reducers;
    /* Whether a mapper folds its records of a key before it sends them. */
    bool combiner;
    /* [1 .. 1e+07, 0: off] Number of keys that a combiner holds before it sends them all. None: no limit. */
    int64_t combiner_keys;
    /* How a key finds its reducer: by a hash, or (balanced) in the order of popularity, each going to the
     * reducer that expects the fewest records. */
    int32_t partitioner;
    /* [1 .. 10000, 0: off] Number of the most popular keys that are salted. None: no key is. */
    int64_t hot_keys;
    /* [1 .. 1000] Number of pieces into which each of the hot_keys is cut. Merge tasks join them. */
    int64_t salt;
    /* [2 .. 100000, 0: off] Number of inputs of a merge task in the tree above the reducers. None: one
     * task merges the results of all reducers. */
    int64_t arity;
    /* [s, 0 .. 1e+06] Time that a mapper needs for a record. */
    double map_time;
    /* [s, 0 .. 1e+06] Time that a reducer or a merge task needs to fetch and fold a record. */
    double reduce_time;
    /* [s, 0 .. 1e+06] Further time that a merge task needs for each of its inputs. */
    double merge_time;
    /* [s, 0 .. 1e+06] Time that a mapper, a reducer or a merge task needs to start. */
    double task_overhead;
    /* Crashes, pauses and slowdowns; the workers are the nodes. Every job meets the same faults. */
    dlab_ref faults;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* Whether a barrier stays shut if a task before it was given up. */
    bool strict_barriers;
} dlab_batch_dag_params;
_Static_assert(sizeof(dlab_batch_dag_params) == 488, "dlab_batch_dag_params");
typedef struct dlab_batch_dag_metrics {
    /* [s, 0 .. inf] Time until all stages have ended. */
    dlab_histogram makespan;
    /* [s, 0 .. inf] Time from the making of a task to its first attempt. */
    dlab_histogram wait;
    /* [s, 0 .. inf] Time until an item leaves a last stage: from its arrival, or behind a barrier from the
     * start of the job. */
    dlab_histogram latency;
    /* [s, 0 .. inf] Work of the committed tasks of a job. */
    dlab_ratio work;
    /* [s, 0 .. inf] Work of the longest chain of tasks that wait for each other; in one stage, the
     * longest. */
    dlab_ratio critical_path;
    /* [s, 0 .. inf] The larger of the work per worker and the critical path. */
    dlab_ratio lower_bound;
    /* [s, 0 .. inf] Graham's upper bound on the makespan, which holds if attempts take exactly their work
     * and no worker is idle while a task could run. */
    dlab_ratio graham_bound;
    /* [0 .. 1] Share of the makespan that passes after 95 % of the tasks have committed. */
    dlab_ratio straggler_share;
    /* [0 .. inf] Work divided by the makespan. */
    dlab_ratio speedup;
    /* [0 .. inf] Speed-up divided by the number of workers. */
    dlab_ratio efficiency;
    /* [0 .. 1] Share of the time that workers are busy, over the same time as throughput. */
    dlab_ratio utilisation;
    /* [0 .. 1] Share of the time that they are not. */
    dlab_ratio idle_fraction;
    /* [1/s, 0 .. inf] Items that leave the last stages per second of makespan. With an arrival_rate and no
     * barrier, only the time until the last task arrives counts. */
    dlab_ratio throughput;
    /* [s, 0 .. inf] Time of all attempts of a job together. */
    dlab_ratio worker_time;
    /* [0 .. 1] Share of the worker time in attempts that did not commit, less what checkpoints saved. */
    dlab_ratio wasted_fraction;
    /* [0 .. inf] Speculative copies, as a share of the tasks. */
    dlab_ratio extra_load;
    /* [0 .. 1] Share of the copies that finish first. */
    dlab_ratio copy_wins;
    /* [0 .. 1] Share of tasks whose lease expired. */
    dlab_ratio expired_fraction;
    /* [0 .. 1] Share of the tasks that commit, without cancelled ones. */
    dlab_ratio success_ratio;
    /* [0 .. 1] Share of the jobs that gave up a task, or never end. */
    dlab_ratio failed_jobs;
    /* [0 .. 1] Share of the items that leave a last stage after one with a higher number. */
    dlab_ratio out_of_order;
    /* [0 .. 9e+15] Attempts in all jobs. */
    int64_t attempts;
    /* [0 .. 9e+15] Number of attempts that a crash ended, in all jobs. */
    int64_t crashes;
    /* [0 .. 9e+15] Tasks given up in all jobs; the others go on. */
    int64_t dead_letters;
    /* [0 .. 9e+15] Number of items that stages lost silently in all jobs. */
    int64_t lost;
    /* [0 .. 9e+15] Commits of tasks that had already committed. */
    int64_t duplicates;
    /* [s, 0 .. inf] Young's estimate of the best checkpoint_interval: sqrt(2 checkpoint_time /
     * crash_rate). */
    double young_interval;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of the tasks that never end, because their workers are down for good. Their job has
     * no makespan. */
    dlab_ratio unanswered;
    /* [byte, 0 .. inf] Bytes that the mappers send to the reducers. */
    double shuffle_bytes;
    /* [0 .. inf] Records of the most popular key that reach the reducers. */
    double top_key_records;
    /* [0 .. inf] Records that reach the busiest reducer. */
    double busiest_records;
    /* [0 .. inf] Records of the busiest reducer, divided by the mean. */
    double imbalance;
    /* [0 .. inf] Records of all reducers, divided by those of the busiest: the speed-up of this stage if
     * each reducer has its own worker. It does not depend on `workers`. */
    double reduce_speedup;
    /* [0 .. inf] Number of levels of merge tasks. */
    double tree_depth;
    /* [0 .. 9e+15] Number of results that differ from a sequential fold, or are not written exactly once.
     * There is one for each key, and one for all keys together. */
    int64_t wrong_keys;
} dlab_batch_dag_metrics;
_Static_assert(sizeof(dlab_batch_dag_metrics) == 664, "dlab_batch_dag_metrics");
typedef struct dlab_batch_dag_gantt_row {
    /* [0 .. 9e+15] The worker. */
    int64_t worker;
    /* [0 .. 9e+15] Its host. */
    int64_t host;
    /* [0 .. 64] Stage of the task. */
    int64_t stage;
    /* [0 .. 9e+15] Number of the task's item. */
    int64_t item;
    /* A first attempt, a retry after a failure or an expired lease, or a speculative copy. */
    int32_t reason;
    /* How it ended; rejected: it finished, but its result was no longer wanted. */
    int32_t outcome;
    /* Whether that host is slow. */
    bool slow_host;
    /* [s, 0 .. inf] When it began to wait. */
    double ready;
    /* [s, 0 .. inf] When it started. */
    double start;
    /* [s, 0 .. inf] When it ended. */
    double end;
    /* [s, 0 .. inf] Work of the task. */
    double work;
} dlab_batch_dag_gantt_row;
_Static_assert(sizeof(dlab_batch_dag_gantt_row) == 80, "dlab_batch_dag_gantt_row");
typedef struct dlab_batch_dag_stage_totals_row {
    /* [0 .. 64] The stage. */
    int64_t stage;
    /* [0 .. 9e+15] Items from its inputs. */
    int64_t received;
    /* [0 .. 9e+15] Its tasks. */
    int64_t tasks;
    /* [0 .. 9e+15] Tasks that committed. */
    int64_t committed;
    /* [0 .. 9e+15] Items that its filter removed. */
    int64_t filtered;
    /* [0 .. 9e+15] Items that it passed on, before any copying. */
    int64_t passed;
    /* [0 .. 9e+15] Items that it lost silently. */
    int64_t lost;
    /* [0 .. 9e+15] Tasks that it gave up. */
    int64_t dead_letters;
    /* [0 .. 9e+15] Tasks that it did not wait for. */
    int64_t cancelled;
    /* [0 .. 9e+15] Most tasks waiting for a first attempt. */
    int64_t peak_backlog;
    /* [s, 0 .. inf] Start of its first attempt. */
    double start;
    /* [s, 0 .. inf] When it ended. */
    double end;
    /* [s, 0 .. inf] Mean time until a first attempt. */
    double mean_wait;
    /* [s, 0 .. inf] Time of its attempts together. */
    double worker_time;
} dlab_batch_dag_stage_totals_row;
_Static_assert(sizeof(dlab_batch_dag_stage_totals_row) == 112, "dlab_batch_dag_stage_totals_row");
typedef struct dlab_batch_dag_flows_row {
    /* [0 .. 64] A stage. */
    int64_t sender;
    /* [0 .. 64] A stage that follows it. */
    int64_t receiver;
    /* [0 .. 9e+15] Items sent. */
    int64_t items;
} dlab_batch_dag_flows_row;
_Static_assert(sizeof(dlab_batch_dag_flows_row) == 24, "dlab_batch_dag_flows_row");
typedef struct dlab_batch_dag_series_row {
    /* [s, 0 .. inf] Start of the interval. */
    double time;
    /* [1/s, 0 .. inf] Tasks that commit per second, in all stages. */
    dlab_ratio throughput;
    /* [0 .. 9e+15] Number of tasks that wait for their first attempt at its end. */
    int64_t queue_length;
    /* [0 .. 9e+15] Number of attempts that run at its end. */
    int64_t running;
    /* [0 .. 9e+15] Number of workers that are neither crashed nor paused at its end. */
    int64_t nodes_up;
} dlab_batch_dag_series_row;
_Static_assert(sizeof(dlab_batch_dag_series_row) == 48, "dlab_batch_dag_series_row");
typedef struct dlab_batch_dag_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_batch_dag_policy_counters_row;
_Static_assert(sizeof(dlab_batch_dag_policy_counters_row) == 112, "dlab_batch_dag_policy_counters_row");
typedef struct dlab_batch_dag_task_list_cell {
    /* [s, 0 .. 1e+07] Time of the task without slowdown. */
    double work;
} dlab_batch_dag_task_list_cell;
_Static_assert(sizeof(dlab_batch_dag_task_list_cell) == 8, "dlab_batch_dag_task_list_cell");
typedef struct dlab_batch_dag_graph_cell {
    /* Name of the stage. */
    dlab_name name;
    /* Its inputs: stages listed above. */
    dlab_list after;
    /* barrier: its own tasks begin when all inputs have ended; each: every item becomes a task at once;
     * ordered: the lowest item does, when every open input offers one. */
    int32_t input;
    /* Which following stages get an item. copy: all; split: one, at random by `share`; shard: one, by the
     * number of the item. */
    int32_t route;
    /* [0 .. 1e+06] Its weight among the stages behind an input with route=split. */
    double share;
    /* [0 .. 1] Share of items its filter keeps. */
    double pass_fraction;
    /* [0 .. 1] Probability that a kept item is silently lost. */
    double loss;
    /* [1 .. 100000, 0: off] Number of workers that it may use at once. None: all. */
    int64_t concurrency;
    /* [1 .. 5e+06] Number of tasks in a stage that does not take them from its inputs. */
    int64_t tasks;
    /* [s, 0 .. 1e+07] Work of a task: its time without slowdown, the same for every attempt. */
    dlab_distribution task_time;
    /* [1 .. 5e+06, 0: off] Number of tasks after which a stage ends and cancels the others. None: all. */
    int64_t wait_for;
    /* [0 .. 1] Probability that an attempt fails, at a uniformly random point. */
    double error_probability;
} dlab_batch_dag_graph_cell;
_Static_assert(sizeof(dlab_batch_dag_graph_cell) == 200, "dlab_batch_dag_graph_cell");
typedef struct dlab_batch_dag_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_batch_dag_faults_cell;
_Static_assert(sizeof(dlab_batch_dag_faults_cell) == 168, "dlab_batch_dag_faults_cell");
extern const dlab_model dlab_batch_dag;

#endif
